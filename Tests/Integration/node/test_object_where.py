"""`ringfort object where` and the other commands that ask a node's devices, on a store with default settings."""
# run.py: level=ci part=store

import json
import unittest

from harness.ringfort import Store, ringfort


class WhereTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        client = self.store.start().client()
        self.assertEqual(client("PUT", "/bucket", headers={"X-Versions-Enabled": "true"}).status, 201)
        self.version = client("PUT", "/bucket/key", b"body").headers["X-Object-Version-Id"]

    def run_command(self, *words):
        return ringfort(*words, "--data", self.store.data).stdout

    def test_a_pointer_names_its_version(self):
        self.assertIn(f"points to version {self.version}", self.run_command("object", "where", "admin/bucket/key"))
        found = json.loads(self.run_command("object", "where", "admin/bucket/key", "--json"))
        self.assertEqual(found["version"]["id"], self.version)
        for record in (found, found["version"]):
            self.assertIn(4, [one["holds"].get("bytes") for one in record["primaries"]])

    def test_the_node_logs_no_rejected_peer(self):
        self.run_command("object", "where", "admin/bucket/key")
        self.run_command("verify", "admin")
        self.run_command("workers", "pause", "sharder")
        self.store.stop()
        self.assertNotIn("Rejected a peer", self.store.log.read_text())


if __name__ == "__main__":
    unittest.main()
