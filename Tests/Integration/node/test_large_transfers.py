"""Bodies that are sent from the page cache, and payloads that are hashed together."""
# run.py: level=test part=store

import concurrent.futures
import hashlib
import http.client
import os
import re
import socket
import time
import unittest

import botocore.auth
import botocore.awsrequest
import botocore.credentials
from harness.ringfort import Store, call

MIB = 1 << 20


class LargeTransferTests(unittest.TestCase):
    def setUp(self):
        self.store = store = Store()
        self.addCleanup(store.remove)
        store.prefix = ("env", "RINGFORT_TEST_SHA_LANES=1")
        store.start()
        self.client = store.client()
        self.client("PUT", "/bucket")

    def warm(self, name, size):
        """Stores an object and brings all its replicas into the page cache."""
        body = os.urandom(size)
        self.assertEqual(self.client("PUT", f"/bucket/{name}", body).status, 201)
        for path in self.store.data.glob("devices/*/blobs/*/*"):
            path.read_bytes()
        self.assertEqual(self.client("GET", f"/bucket/{name}").body, body)
        return body

    def test_a_slow_client_gets_its_bytes_while_the_file_is_deleted_and_others_are_written(self):
        body = self.warm("o", 8 * MIB)
        with socket.create_connection(("127.0.0.1", self.store.port)) as slow:
            request = f"GET {self.client.account}/bucket/o HTTP/1.1\r\nHost: x\r\nX-Auth-Token: {self.client.token}\r\n"
            slow.sendall(f"{request}Range: bytes=-{MIB}\r\n\r\n{request}Connection: close\r\n\r\n".encode())
            received = slow.recv(100)
            time.sleep(0.5)
            with open(f"/proc/{self.store.process.pid}/maps") as maps:
                self.assertIn("/blobs/", maps.read())
            self.client("DELETE", "/bucket/o")
            for number in range(3):
                self.client("PUT", f"/bucket/{number}", bytes(8 * MIB))
            while piece := slow.recv(30_000):
                received += piece
        _, first, second = re.split(rb"HTTP/1.1 20[06] .*?\r\n\r\n", received, flags=re.S)
        self.assertEqual((first == body[-MIB:], second == body), (True, True))

    def test_damage_after_a_verified_read_is_never_served(self):
        def overwrite(file):
            file.seek(2 * MIB + 5)
            file.write(b"damage")

        for name, damage in (("changed", overwrite), ("cut", lambda file: file.truncate(MIB))):
            known = set(self.store.data.glob("devices/*/blobs/*/*"))
            body = self.warm(name, 4 * MIB)
            for path in set(self.store.data.glob("devices/*/blobs/*/*")) - known:
                with path.open("r+b") as file:
                    damage(file)
            with self.assertRaises(http.client.IncompleteRead) as caught:
                self.client("GET", f"/bucket/{name}")
            self.assertTrue(body.startswith(caught.exception.partial))
            self.client = self.store.client()
        self.assertEqual(call(self.store.port, "GET", "/healthcheck").status, 200)

    def test_each_of_many_signed_payloads_is_checked(self):
        facts = self.store.credentials()
        keys = botocore.credentials.Credentials(facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])

        def put(number):
            body = os.urandom(2 * MIB + 37 * number)
            request = botocore.awsrequest.AWSRequest("PUT", f"{facts['AWS_ENDPOINT_URL']}/bucket/{number}", data=body)
            botocore.auth.S3SigV4Auth(keys, "s3", facts["AWS_DEFAULT_REGION"]).add_auth(request)
            sent = body[:-1] + bytes([body[-1] ^ 1]) if number % 3 == 0 else body
            response = call(self.store.port, "PUT", f"/bucket/{number}", sent, dict(request.headers))
            if number % 3 == 0:
                self.assertIn(hashlib.sha256(sent).hexdigest().encode(), response.body)
            return response.status

        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            self.assertEqual(list(pool.map(put, range(36))), [400, 200, 200] * 12)
        self.assertEqual(sorted(map(int, self.client.names("/bucket"))), [n for n in range(36) if n % 3])
