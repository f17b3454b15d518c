"""A large object whose segment exists, but cannot be read."""
# run.py: level=test part=store

import http.client
import json
import os
import unittest

from harness.ringfort import Store
from harness.waiting import eventually


class UnreadableSegmentTests(unittest.TestCase):
    def test_clients_get_a_status_that_they_retry(self):
        store = Store()
        self.addCleanup(store.remove)
        store.start()
        client = store.client()
        client("PUT", "/files")
        client("PUT", "/files/segment", os.urandom(1 << 20))
        client("PUT", "/files/whole?multipart-manifest=put", json.dumps([{"path": "/files/segment"}]))
        # The third replica may be late. It must not be there to repair the others.
        store.stop()
        for path in store.data.glob("devices/*/blobs/*/*"):
            path.write_bytes(bytes(path.stat().st_size))
        store.start()
        client = store.client()

        def is_unreadable():
            try:
                return client("GET", "/files/segment").status == 503
            except (http.client.IncompleteRead, ConnectionError):
                return False

        eventually(is_unreadable, "the damage is known")
        self.assertEqual(client("GET", "/files/whole").status, 503)
        self.assertEqual(client("PUT", "/files/copy", b"", {"X-Copy-From": "/files/whole"}).status, 503)
