"""Large downloads, which the store sends on the event loop of the client's connection."""
# run.py: level=test part=cloud

import contextlib
import http.client
import json
import os
import time

from harness.cloud import CloudTestCase
from harness.ringfort import call

DATA = os.urandom(24 << 20)


class ImageDownloadTests(CloudTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.headers, cls.port = {"X-Auth-Token": cls.store.token()}, cls.store.cloud_port
        document = json.dumps({"disk_format": "raw", "container_format": "bare"})
        image = json.loads(call(cls.port, "POST", "/image/v2/images", document, cls.headers).body)["id"]
        cls.path = f"/image/v2/images/{image}/file"
        stored = call(cls.port, "PUT", cls.path, DATA, cls.headers | {"Content-Type": "application/octet-stream"})
        assert stored.status == 204, stored

    def connect(self):
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=30))

    def test_ranges_follow_each_other_on_one_connection(self):
        with self.connect() as connection:
            for start, end in [(0, len(DATA)), (1, 3_000_001), (5, 100), (20_000_003, len(DATA)), (0, len(DATA))]:
                connection.request("GET", self.path, headers=self.headers | {"Range": f"bytes={start}-{end - 1}"})
                self.assertTrue(connection.getresponse().read() == DATA[start:end], (start, end))

    def test_a_client_that_pauses_gets_all_bytes(self):
        with self.connect() as connection:
            connection.request("GET", self.path, headers=self.headers)
            response, received = connection.getresponse(), b""
            while piece := response.read(5 << 20):
                received += piece
                time.sleep(0.05)
            self.assertTrue(received == DATA)

    def test_clients_that_leave_free_their_transfers(self):
        # A project may have 16 at a time.
        for number in range(40):
            with self.connect() as connection:
                connection.request("GET", self.path, headers=self.headers)
                response = connection.getresponse()
                self.assertEqual((response.status, response.read(number % 2 * 1000)), (200, DATA[: number % 2 * 1000]))
                response.close()
