"""A node with all services lives under a data size limit of 1 GiB, and its threads' stacks suffice for any input."""
# run.py: level=test part=cloud

import concurrent.futures
import unittest

from harness.compute_api import SIMULATED_HOST, ComputeAPI, ComputeCloud
from harness.stack_api import Stack, resource, template

LISTS = (
    "servers/detail",
    "/identity/v3/projects",
    "/image/v2/images",
    "/volume/v3/volumes/detail",
    "/networking/v2.0/networks",
    "/placement/resource_providers",
    "/metric/v1/metric",
)


class CappedCloud(ComputeCloud):
    prefix = ("prlimit", f"--data={1 << 30}", *SIMULATED_HOST)


class MemoryTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = CappedCloud()
        cls.addClassCleanup(cls.store.remove)
        cls.api = ComputeAPI(cls.store.start(), cls.store.cloud_port)

    def tearDown(self):
        self.assertIsNone(self.store.process.poll(), self.store.tail())

    def test_expanding_templates_are_refused_while_other_requests_are_served(self):
        repeat = {"for_each": {"<x>": list(range(1000))}, "template": [[0]] * 100}
        values = {f"r{number}": resource("Value", value={"repeat": repeat}) for number in range(60)}
        preview = {"stack_name": "large", "template": template(values)}
        users = [self.api.new_user() for _ in range(4)]
        with concurrent.futures.ThreadPoolExecutor(64) as pool:
            previews = [
                pool.submit(user.status, "POST", f"/orchestration/v1/{user.project}/stacks/preview", preview)
                for user in users
            ]
            lists = list(pool.map(lambda path: self.api.status("GET", path), LISTS * 20))
        self.assertEqual([preview.result() for preview in previews], [400] * 4)
        self.assertEqual(set(lists), {200})

    def test_the_deepest_template_is_evaluated(self):
        maps, calls = "leaf", "leaf"
        for _ in range(56):
            maps = {"a": maps}
        for _ in range(18):
            calls = {"list_join": ["", [calls]]}
        values = {"maps": resource("Value", value=maps), "calls": resource("Value", value=calls)}
        outputs = {name: {"get_attr": [name, "value"]} for name in values}
        stack = Stack(self.api).create(template(values, outputs))
        self.assertEqual(stack.outputs(), {"maps": maps, "calls": "leaf"})


if __name__ == "__main__":
    unittest.main()
