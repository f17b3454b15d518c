"""A data directory moves between x86-64 and arm64. Run it through `scripts/arm64 run`."""
# run.py: level=test-all part=arm64

import hashlib
import os
import random
import shutil
import subprocess
import unittest

from harness.ringfort import BINARY, Store, ringfort
from harness.s3 import connect
from harness.waiting import eventually

ARM64 = os.environ.get("RINGFORT_ARM64")
POLICIES = {"plain": ("--replicas", 3), "coded": ("--erasure", "4+2"), "packed": ("--compression", "lz4")}
SIZES = (0, 17, 5_000, 100_003, (2 << 20) + 5)
KINDS = {name.lower(): {"ChecksumAlgorithm": name} for name in ("CRC32", "SHA1", "SHA256")}
KINDS["encrypted"] = {"ServerSideEncryption": "AES256"}


def objects(writer):
    for bucket in POLICIES:
        for kind, options in KINDS.items():
            for size in SIZES:
                key = f"{writer}/{kind}/{size}"
                yield bucket, key, (random.Random(key).randbytes(1000) * (size // 1000 + 1))[:size], options


@unittest.skipUnless(ARM64, "RINGFORT_ARM64 names no program")
class ArchitectureTests(unittest.TestCase):
    def move_to(self, program):
        """The log is replayed after the kill."""
        self.store.kill()
        self.store.binary = program
        self.store.start()
        self.s3 = connect(self.store)
        self.addCleanup(self.s3.close)

    def write(self, writer):
        for bucket, key, body, options in objects(writer):
            self.s3.put_object(Bucket=bucket, Key=key, Body=body, **options)

    def check(self, *writers):
        expected = [row for writer in writers for row in objects(writer)]
        for bucket, key, body, _ in expected:
            read = self.s3.get_object(Bucket=bucket, Key=key, ChecksumMode="ENABLED")
            self.assertEqual(read["Body"].read(), body, f"{bucket}/{key}")
            self.assertEqual(read["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
        for name in POLICIES:
            listed = [entry["Key"] for entry in self.s3.list_objects_v2(Bucket=name)["Contents"]]
            self.assertEqual(listed, sorted(key for bucket, key, *_ in expected if bucket == name))

    def verify(self):
        """The last write before the kill may still lack a replica."""
        command = [self.store.binary, "verify", "AUTH_admin", "--data", self.store.data]
        eventually(lambda: subprocess.run(command).returncode == 0, "all replicas are ok", 120)

    def test_each_reads_what_the_other_has_written(self):
        with open(ARM64, "rb") as program:
            self.assertEqual(program.read(20)[18], 0xB7, "not an arm64 program")
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += ["--devices", "6"]
        self.move_to(BINARY)
        del self.store.arguments[-2:]
        for name, options in POLICIES.items():
            ringfort("policy", "create", name, *options, "--data", self.store.data)
            self.assertEqual(self.store.client()("PUT", f"/{name}", headers={"X-Storage-Policy": name}).status, 201)
        self.write("x86")

        self.move_to(ARM64)
        self.check("x86")
        self.verify()
        self.write("arm")

        self.move_to(BINARY)
        self.check("x86", "arm")
        self.verify()

        # Without a device's files, some objects have to be decoded from their parity.
        self.assertEqual(self.store.stop(), 0)
        shutil.rmtree(min(self.store.data.glob("devices/*")))
        self.move_to(ARM64)
        self.check("x86", "arm")


if __name__ == "__main__":
    unittest.main()
