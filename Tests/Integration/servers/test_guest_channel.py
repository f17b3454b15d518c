"""The channel between services and agents in guests, on simulated guests whose agent is the test."""
# run.py: level=test part=guests

import concurrent.futures
import json
import unittest

from harness.compute_api import ComputeAPI, ComputeCloud
from harness.guest_channel import GuestChannels
from harness.ringfort import call
from harness.waiting import eventually


def respond(server, method, arguments):
    if method == "bytes":
        return arguments["text"].encode() * arguments.get("times", 1)
    return None if method == "hang up" else {"server": server, **arguments}


class ChannelTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = ComputeCloud()
        cls.addClassCleanup(cls.cloud.remove)
        cls.api = ComputeAPI(cls.cloud.start(), cls.cloud.cloud_port)
        cls.addClassCleanup(GuestChannels(cls.cloud, respond).close)
        project = ("admin", cls.api.project)
        cls.service = cls.api.new_user("service", project).token
        cls.server = cls.api.boot(cls.api.public_image(hw_guest_channel="true"))
        eventually(lambda: cls.send("echo").status == 200, "the agent listens", 120)

    @classmethod
    def send(cls, method, arguments=None, seconds=60, server=None, tokens=None):
        body = {"request": {"id": "7", "method": method, "arguments": arguments or {}}, "seconds": seconds}
        headers = dict(zip(("X-Auth-Token", "X-Service-Token"), tokens or [cls.service] * 2, strict=False))
        path = f"/compute/v2.1/servers/{server or cls.server}/guest-channel"
        return call(cls.api.port, "POST", path, json.dumps(body), {**headers, "Content-Type": "application/json"})

    def result(self, *request):
        response = self.send(*request)
        self.assertEqual(response.status, 200, response.body)
        return json.loads(response.body)["response"]["result"]

    def test_each_request_gets_its_own_response(self):
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            results = list(pool.map(lambda n: self.result("echo", {"n": n, "text": "é\n" * 9000}), range(12)))
        self.assertEqual(results, [{"server": self.server, "n": n, "text": "é\n" * 9000} for n in range(12)])

    def test_only_services_may_call(self):
        for tokens in ([self.api.token], [self.service], [self.api.token] * 2, [self.api.token, self.service]):
            self.assertEqual(self.send("echo", tokens=tokens).status, 403)

    def test_a_server_needs_the_image_property(self):
        self.assertEqual(self.send("echo", server=self.api.boot(self.api.public_image())).status, 501)

    def test_other_lines_are_skipped(self):
        text = 'noise\n{"id": "old", "result": 1}\n' + "[" * 5000 + '\n{"id": "$ID", "result": 2}\n'
        self.assertEqual(self.result("bytes", {"text": text}), 2)

    def test_a_guest_cannot_hold_a_request_or_fill_memory(self):
        self.assertEqual(self.send("bytes", {"text": "{"}, seconds=1).status, 503)
        self.assertEqual(self.send("hang up").status, 503)
        for text in ("x", "\n"):
            self.assertEqual(self.send("bytes", {"text": text, "times": 300_000}).status, 502)
        self.assertEqual(self.send("echo", seconds=61).status, 400)
        self.assertIn(self.send("echo", {"text": "x" * 300_000}).status, (400, 413))

    def test_it_works_after_a_restart_and_logs_nothing(self):
        self.cloud.stop()
        self.cloud.start()
        self.assertEqual(self.result("echo", {"password": "not-for-logs"})["password"], "not-for-logs")
        self.assertNotIn(b"not-for-logs", self.cloud.log.read_bytes())


if __name__ == "__main__":
    unittest.main()
