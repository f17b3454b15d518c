"""A node's metrics say where its memory is, and what its background work takes."""
# run.py: level=test part=store

import os
import unittest

from harness.ringfort import Store, call, ringfort
from harness.waiting import eventually

MIB = 1 << 20


class ResourceTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        client, body = cls.store.client(), os.urandom(128 << 10)
        assert client("PUT", "/c").status == 201
        for number in range(200):
            assert client("PUT", f"/c/{number}", body).status == 201

    def metric(self, start):
        lines = call(self.store.port, "GET", "/metrics").body.decode().splitlines()
        values = [float(line.split()[-1]) for line in lines if line.startswith(start)]
        self.assertTrue(values, start)
        return sum(values)

    def test_the_caches_are_a_part_of_the_allocated_memory(self):
        self.assertGreaterEqual(self.metric('ringfort_memory_cached_bytes{cache="recent_log"}'), 2 * MIB)
        self.assertGreaterEqual(self.metric('ringfort_memory_cached_bytes{cache="index_blocks"}'), 0)
        self.assertGreater(self.metric('ringfort_memory_cached_bytes{cache="journals"}'), 200 * 40)
        self.assertGreater(self.metric("ringfort_memory_allocated_bytes"), self.metric("ringfort_memory_cached_bytes"))
        self.assertLess(self.metric("ringfort_memory_kept_bytes"), self.metric("process_resident_memory_bytes"))

    def test_the_audit_is_charged_to_the_budget(self):
        before = self.metric("ringfort_background_cpu_seconds_total")
        ringfort("workers", "run", "auditor", "--wait", "--data", self.store.data)
        eventually(lambda: self.metric("ringfort_background_cpu_seconds_total") > before, "the audit is charged")


if __name__ == "__main__":
    unittest.main()
