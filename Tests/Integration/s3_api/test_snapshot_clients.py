"""restic, PyIceberg and Delta Lake open snapshots that were taken while they wrote, and go on writing in a fork."""
# run.py: level=test-all part=tools

import concurrent.futures
import random
import subprocess
import threading
import time
import unittest

from harness import s3
from harness.ringfort import ROOT, Store, ringfort
from harness.waiting import eventually

TABLES = [ROOT / ".build/tables/bin/python", ROOT / "Tests/Integration/harness/table_clients.py"]
SNAPSHOTS = 4


class SnapshotClientTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        cls.s3 = s3.connect(cls.store.start())
        cls.variables = s3.environment(cls.store) | {"AWS_EC2_METADATA_DISABLED": "true", "RESTIC_PASSWORD": "secret"}

    def run_tool(self, *command, **options):
        done = subprocess.run(command, env=self.variables, capture_output=True, text=True, timeout=300, **options)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
        return done.stdout

    def bucket(self, *words):
        ringfort("bucket", *words, "--data", self.store.data)

    def etags(self, bucket):
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
        return {row["Key"]: row["ETag"] for page in pages for row in page.get("Contents", [])}

    def prove(self, bucket, commits, read, go_on):
        """`commits` writes for ever and yields each commit's number, and `read` checks a bucket and returns that."""
        acknowledged, is_done, bounds = [], threading.Event(), {}

        def write():
            for number in commits:
                acknowledged.append(number)
                if is_done.is_set():
                    return

        def wait_for(count):
            eventually(lambda: len(acknowledged) >= count or writer.done() and writer.result(), "it writes", 300)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writer = pool.submit(write)
            try:
                for name in (f"s{number}" for number in range(SNAPSHOTS)):
                    wait_for(len(acknowledged) + 1)
                    began = time.monotonic()
                    wait_for(len(acknowledged) + 1)
                    # Anywhere within a commit.
                    time.sleep(random.uniform(0, time.monotonic() - began))
                    low = acknowledged[-1]
                    self.bucket("snapshot", "create", bucket, name)
                    bounds[name] = low, len(acknowledged)
                wait_for(len(acknowledged) + 4)
            finally:
                is_done.set()
            writer.result()
        commits.close()
        live = self.etags(bucket)
        for name, (low, index) in bounds.items():
            with self.subTest(name):
                view, fork = f"{bucket}--at-{name}", f"{bucket}-{name}"
                frozen, found = self.etags(view), read(view)
                self.assertTrue(frozen.keys() - live.keys(), "the writer has deleted nothing since")
                # The report of a commit can come later than the next commit.
                self.assertIn(found, range(low, acknowledged[index] + 2))
                self.bucket("fork", bucket, fork, "--snapshot", name)
                go_on(fork, found)
                self.assertEqual(read(fork), found + 3)
                self.assertEqual((self.etags(view), self.etags(bucket)), (frozen, live))

    def prove_table(self, kind):
        def commits():
            command = [*TABLES, kind, kind, "1000000"]
            with subprocess.Popen(command, env=self.variables, stdout=subprocess.PIPE) as process:
                try:
                    yield from map(int, process.stdout)
                    raise AssertionError(f"{kind} has stopped writing")
                finally:
                    process.kill()

        self.s3.create_bucket(Bucket=kind)
        self.prove(
            kind,
            commits(),
            read=lambda bucket: int(self.run_tool(*TABLES, kind, bucket)),
            go_on=lambda bucket, _: self.run_tool(*TABLES, kind, bucket, "3"),
        )

    def test_delta_lake(self):
        self.prove_table("delta")

    def test_iceberg(self):
        self.prove_table("iceberg")

    def test_restic(self):
        def restic(bucket, *words, **options):
            repository = f"s3:{self.variables['AWS_ENDPOINT_URL']}/{bucket}"
            return self.run_tool("restic", "--no-cache", "--repo", repository, *words, **options)

        def content(number):
            return f"{number} {random.Random(number).randbytes(3 << 20).hex()}"

        def back_up(bucket, numbers):
            for number in numbers:
                restic(bucket, "backup", "--stdin", input=content(number))
                yield number
                restic(bucket, "forget", "--keep-last", "1", "--prune")

        def read(bucket):
            restic(bucket, "--no-lock", "check", "--read-data")
            text = restic(bucket, "--no-lock", "dump", "latest", "stdin")
            number = int(text.partition(" ")[0])
            self.assertTrue(text == content(number))
            return number

        def go_on(bucket, last):
            restic(bucket, "unlock", "--remove-all")
            list(back_up(bucket, range(last + 1, last + 4)))

        restic("restic", "init")
        self.prove("restic", back_up("restic", range(1_000_000)), read, go_on)


if __name__ == "__main__":
    unittest.main()
