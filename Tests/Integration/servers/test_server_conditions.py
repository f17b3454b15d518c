"""A server that waits for its turn after a reboot says so in the API, on its pages and in `doctor`."""
# run.py: level=ci part=cloud

import unittest

from harness.barriers import fresh_report
from harness.compute_api import SIMULATED_HOST, ComputeAPI
from harness.dashboard_client import Cloud
from harness.waiting import eventually


class ConditionTests(unittest.TestCase):
    def test_a_server_that_is_not_running_yet_says_so(self):
        cloud = Cloud(prefix=SIMULATED_HOST)
        self.addCleanup(cloud.remove)
        api = ComputeAPI(cloud.start(), cloud.cloud_port)
        image = api.public_image()
        first = api.boot(image, name="first", metadata={"ringfort:start_order": "1", "ringfort:start_delay": "600"})
        second = api.boot(image, name="second")
        bad = {"ringfort:start_order": "soon"}
        self.assertEqual(api.status("POST", f"servers/{second}/metadata", {"metadata": bad}), 400)
        self.assertEqual(api.status("POST", "servers", api.request(image, metadata=bad)), 400)
        # Simulated guests end with their node.
        cloud.kill()
        cloud.start()

        fault = eventually(lambda: api.server(second).get("fault"), "the server has a condition")
        shown = api.server(second)
        self.assertEqual((shown["status"], shown["OS-EXT-STS:power_state"], fault["details"]), ("ACTIVE", 4, "queued"))
        self.assertNotIn("fault", api.server(first))
        visitor = cloud.visitor()
        self.assertIn(fault["message"], visitor.get("servers", id=second).main.text)
        self.assertIn("Queued", visitor.get("servers").main.row("second").text)
        self.assertIn("1 of 2", visitor.get("").main.text)
        self.assertIn(f"second ({second})", fresh_report(cloud))

        api.do(second, "reboot", type="HARD")
        eventually(lambda: "fault" not in api.server(second), "the condition ends")
        self.assertNotIn(second, fresh_report(cloud))
