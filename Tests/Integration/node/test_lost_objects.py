"""`doctor` fails while an object has no intact replica, and names it."""
# run.py: level=ci part=store

import json
import os
import unittest

from harness.ringfort import Store, ringfort
from harness.waiting import eventually


class LostObjectTests(unittest.TestCase):
    def start(self, *arguments):
        self.node = Store()
        self.addCleanup(self.node.remove)
        self.node.arguments += arguments
        self.client = self.node.start().client()
        self.assertEqual(self.client("PUT", "/c").status, 201)

    def restart(self):
        self.node.stop()
        self.client = self.node.start().client()

    def put(self, path, size=2000):
        body = os.urandom(size)
        self.assertEqual(self.client("PUT", path, body).status, 201)
        return body

    def destroy(self, body, files, with_metadata=False):
        """Zeroes a part of the body in these files of a stopped node. Returns how many had it."""
        count = 0
        for file in files:
            start = file.read_bytes().find(body[:64])
            if start >= 0:
                with open(file, "r+b") as disk:
                    disk.seek(start - 16 if with_metadata else start)
                    disk.write(bytes(48))
                count += 1
        return count

    def destroy_replicas(self, body, **options):
        self.node.stop()
        count = self.destroy(body, self.node.data.glob("devices/*/log/*.segment"), **options)
        self.client = self.node.start().client()
        return count

    def problems(self):
        done = ringfort("doctor", "--data", self.node.data, "--json", check=False)
        found = {f["check"]: f["message"] for f in json.loads(done.stdout)["findings"] if f["severity"] == "problem"}
        self.assertEqual(done.returncode, 1 if found else 0)
        return found

    def assert_lost(self, path):
        ringfort("verify", f"AUTH_admin{path}", "--data", self.node.data, check=False)
        eventually(self.problems, "doctor fails")
        self.assertEqual(list(self.problems()), ["object-lost"])
        self.assertRegex(self.problems()["object-lost"], rf"^1 object.*: AUTH_admin{path}\.$")
        self.assertEqual(ringfort("status", "--check", "--data", self.node.data, check=False).returncode, 1)

    def test_all_replicas_are_damaged_until_the_object_is_uploaded_again(self):
        self.start()
        self.put("/c/other")
        body = self.put("/c/report")
        # Elsewhere than at the end of the log.
        self.put("/c/last")
        self.restart()
        self.assertEqual(self.destroy_replicas(body), 3)
        self.assert_lost("/c/report")
        self.restart()
        self.assertIn("AUTH_admin/c/report", self.problems()["object-lost"])
        self.put("/c/report")
        eventually(lambda: not self.problems(), "the upload ends the problem")

    def test_the_listing_has_the_name_that_the_only_replica_has_lost(self):
        self.start("--devices", "1", "--replicas", "1")
        body = self.put("/c/report")
        self.restart()
        self.assertEqual(self.destroy_replicas(body, with_metadata=True), 1)
        self.assert_lost("/c/report")
        self.put("/c/report", 0)
        self.assertEqual(self.client("DELETE", "/c/report").status, 204)
        eventually(lambda: not self.problems(), "giving it up ends the problem")

    def test_one_intact_replica_is_enough(self):
        self.start("--devices", "3")
        body = self.put("/c/report")
        self.node.stop()
        self.assertEqual(self.destroy(body, sorted(self.node.data.glob("devices/*/log/*.segment"))[1:]), 2)
        self.client = self.node.start().client()
        ringfort("verify", "AUTH_admin/c/report", "--data", self.node.data, check=False)
        self.assertEqual(self.problems(), {})
        self.assertEqual(self.client("GET", "/c/report").body, body)

    def test_too_few_fragments(self):
        self.start()
        ringfort("policy", "create", "coded", "--erasure", "2+1", "--data", self.node.data)
        eventually(lambda: self.client("PUT", "/e", headers={"X-Storage-Policy": "coded"}).status == 201, "the policy")
        for name, damaged in (("some", 2), ("all", 3)):
            with self.subTest(name):
                before = set(self.node.data.glob("devices/*/blobs/*/*"))
                self.put(f"/e/{name}", 4 << 20)
                fragments = sorted(set(self.node.data.glob("devices/*/blobs/*/*")) - before)
                self.assertEqual(len(fragments), 3)
                for file in fragments[:damaged]:
                    with open(file, "r+b") as disk:
                        disk.write(bytes(48))
                self.assert_lost(f"/e/{name}")
                if damaged == 3:
                    # Damaged fragments leave no quarantined record, so only a deletion gives the object up.
                    done = ringfort("device", "accept-loss", "d1", "--data", self.node.data, check=False)
                    self.assertEqual((done.returncode, "no loss to accept" in done.stderr), (1, True), done.stderr)
                    self.assertIn("AUTH_admin/e/all", self.problems()["object-lost"])
                self.assertEqual(self.client("DELETE", f"/e/{name}").status, 204)
                eventually(lambda: not self.problems(), "the deletion ends the problem")
                self.restart()
