"""Large objects that go at once, and their segments soon after."""
# run.py: level=test part=store

import json
import unittest

from harness.ringfort import Store
from clusters.test_reaper import add_user, until

DELETE = "?multipart-manifest=delete&async=yes"


class LeftSegmentTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += ["--replicate-every", "1"]
        self.store.start()
        self.client = self.store.client()
        for container in ("/c", "/segments", "/other"):
            self.assertEqual(self.client("PUT", container).status, 201)

    def manifest(self, name, paths):
        body = json.dumps([{"path": path} for path in paths])
        self.assertEqual(self.client("PUT", f"/c/{name}?multipart-manifest=put", body).status, 201)

    def segments(self, container, count, name="s"):
        paths = [f"{container}/{name}{number:03}" for number in range(count)]
        for path in paths:
            self.assertEqual(self.client("PUT", path, path.encode()).status, 201)
        return paths

    def assertRefused(self, path, status, text, client=None):
        answer = (client or self.client)("DELETE", path + DELETE)
        self.assertEqual((answer.status, answer.body.decode()), (status, text))

    def test_segments_go_after_a_crash_too(self):
        paths = self.segments("/segments", 100)
        self.assertEqual(self.client("PUT", "/segments/kept", b"x").status, 201)
        self.manifest("large", paths)
        answer = self.client("DELETE", "/c/large" + DELETE)
        self.assertEqual((answer.status, answer.body), (204, b""))
        self.assertEqual(self.client("GET", "/c/large").status, 404)
        self.assertEqual(self.client("PUT", paths[7], b"used again").status, 201)
        self.store.kill()
        self.store.start()
        self.client = self.store.client()
        left = ["kept", paths[7].rsplit("/", 1)[1]]
        until(self, lambda: self.client.names("/segments") == left, "segments are still there")
        self.assertEqual(self.client("GET", paths[7]).body, b"used again")

    def test_what_has_to_wait(self):
        both = self.segments("/segments", 1) + self.segments("/other", 1)
        self.manifest("both", both)
        text = 'All segments must be in one container. Found segments in "segments", "other"'
        self.assertRefused("/c/both", 400, text)
        self.manifest("nested", ["/c/both"])
        self.assertRefused("/c/nested", 400, "No segments may be large objects.")
        self.assertRefused(both[0], 400, "Not an SLO manifest")
        self.assertRefused("/c/missing", 404, "SLO manifest not found")
        self.assertEqual(self.client("GET", "/c/nested").body, "".join(both).encode())

    def test_who_may(self):
        bob = add_user(self, self.store.data, self.store.port, "other:bob", ".admin")
        bob.account = self.client.account
        self.manifest("large", self.segments("/segments", 1))
        write = {"X-Container-Write": "other:bob"}
        self.assertEqual(self.client("POST", "/c", headers=write).status, 204)
        self.assertEqual(bob("DELETE", "/c/large" + DELETE).status, 403)
        self.assertEqual(self.client("GET", "/c/large").status, 200)
        self.assertEqual(self.client("POST", "/segments", headers=write).status, 204)
        self.assertEqual(bob("DELETE", "/c/large" + DELETE).status, 204)
        until(self, lambda: self.client.names("/segments") == [], "the segment is still there")


if __name__ == "__main__":
    unittest.main()
