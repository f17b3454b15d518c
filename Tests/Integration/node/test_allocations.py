"""The heap allocations of a whole node for one small GET or PUT stay at their recorded numbers.

RINGFORT_TEST_SHOW_ALLOCATIONS=1 prints the counts, if unittest runs this file directly.
"""
# run.py: level=ci part=store

import hashlib
import mmap
import os
import pathlib
import subprocess
import time
import unittest

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from harness import raw
from harness.ringfort import BINARY, Store

# Tenth percentiles in the development build, which RINGFORT_TEST_SHOW_ALLOCATIONS=1 prints.
# Lower a number when the code gets cheaper; raising one needs a reason in the commit.
RECORDED = {"S3 GET": 36, "S3 PUT": 87, "Swift GET": 37, "Swift PUT": 80}
SLACK = 3
BODY = hashlib.shake_128().digest(4096)
WARM_UP, REQUESTS = 20, 120
COUNTER_SOURCE = pathlib.Path(__file__).parents[1] / "harness/allocation_counter.c"


def is_development_build():
    with open(BINARY, "rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as program:
        return program.find(b"RINGFORT_TEST_FAIL_PART") >= 0


class AllocationTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        library, counter = self.store.scratch / "counter.so", self.store.scratch / "counter"
        subprocess.run(["clang", "-O2", "-shared", "-fPIC", COUNTER_SOURCE, "-o", library], check=True)
        counter.write_bytes(bytes(8))
        with open(counter, "rb") as file:
            self.counter = memoryview(mmap.mmap(file.fileno(), 8, access=mmap.ACCESS_READ)).cast("Q")
        self.store.prefix = ("env", f"LD_PRELOAD={library}", f"ALLOCATION_COUNTER={counter}")
        self.client = self.store.start().client()
        self.assertEqual(self.client("PUT", "/bucket").status, 201)
        self.assertEqual(self.client("PUT", "/bucket/object", BODY).status, 201)

    def request(self, api, method, number):
        """Each PUT makes a new object."""
        path, body = (f"/bucket/{api[:2]}{number:04}", BODY) if method == "PUT" else ("/bucket/object", b"")
        if api == "Swift":
            path, headers = self.client.account + path, {"X-Auth-Token": self.client.token}
        else:
            facts = self.store.credentials()
            credentials = Credentials(facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
            signed = AWSRequest(method, "http://localhost" + path, data=body)
            S3SigV4Auth(credentials, "s3", facts["AWS_DEFAULT_REGION"]).add_auth(signed)
            headers = signed.headers
        lines = [f"{name}: {value}" for name, value in headers.items()]
        return raw.request(method, path, [*lines, f"Content-Length: {len(body)}"], body)

    def settled_count(self):
        """The server may still work on a request after its response."""
        while True:
            count = self.counter[0]
            time.sleep(0.001)
            if count == self.counter[0]:
                return count

    def measure(self, api, method):
        """The least and the median count. Background work raises many, and a thread that is late lowers a few."""
        counts = []
        with raw.Connection(self.store.port, timeout=60) as connection:
            before = self.settled_count()
            for number in range(WARM_UP + REQUESTS):
                connection.sendall(self.request(api, method, number))
                self.assertIn(connection.answer()[0], (200, 201))
                after = self.settled_count()
                counts.append(after - before)
                before = after
        counts = sorted(counts[WARM_UP:])
        least, median = counts[0], counts[REQUESTS // 2]
        if os.environ.get("RINGFORT_TEST_SHOW_ALLOCATIONS"):
            print(f"{api} {method}: {counts[REQUESTS // 10]} allocations (least {least}, median {median})")
        return least, median

    def test_small_requests(self):
        # The release build optimizes more modules, so it may allocate less.
        has_lower_limit = is_development_build()
        for name, recorded in RECORDED.items():
            with self.subTest(name):
                least, median = self.measure(*name.split())
                self.assertGreater(median, 0, "the counter does not see the program's allocator")
                self.assertLessEqual(least, recorded + SLACK, f"{name} allocated {recorded} times before")
                if has_lower_limit:
                    self.assertGreaterEqual(median, recorded - SLACK, f"lower {name} in RECORDED to {median}")


if __name__ == "__main__":
    unittest.main()
