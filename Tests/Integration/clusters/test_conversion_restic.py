"""A restic repository stays whole during a conversion to 4+2 with kills, and afterwards without any two disks."""
# run.py: level=test-all part=tools

import contextlib
import itertools
import json
import os
import random
import shutil
import subprocess
import unittest

from harness import s3
from harness.barriers import run_workers, sync_replicas
from harness.ringfort import Store, ringfort
from harness.waiting import eventually

MIB = 1 << 20
KILLS = 4


def copy_or_link(source, target):
    """The files of bodies are not changed."""
    (os.link if "/blobs/" in source else shutil.copy2)(source, target)


class ResticConversionTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += ["--replicate-every", "1", "--devices", "6"]
        self.store.start()
        del self.store.arguments[-2:]

    def command(self, *words, **options):
        return ringfort(*words, "--data", self.store.data, **options)

    def restic(self, *words, **options):
        variables = s3.environment(self.store) | {"RESTIC_PASSWORD": "secret"}
        command = ["restic", "--no-cache", "--repo", f"s3:{variables['AWS_ENDPOINT_URL']}/restic", *words]
        done = subprocess.run(command, env=variables, capture_output=True, timeout=300, **options)
        self.assertEqual(done.returncode, 0, f"{words}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")

    def back_up(self, seed, size):
        self.restic("backup", "--stdin", "--pack-size", "4", input=random.Random(seed).randbytes(size))

    def conversion(self):
        return json.loads(self.command("bucket", "show", "restic", "--json").stdout).get("conversion")

    def moved_bytes(self):
        report = json.loads(self.command("workers", "list", "--json").stdout)
        return sum(worker["done"] for worker in report["workers"] if worker["name"] == "bucket-conversion")

    def test_restic_checks_its_data(self):
        self.restic("init")
        self.back_up(0, 160 * MIB)
        self.command("policy", "create", "cold", "--erasure", "4+2")
        change = ("bucket", "set", "restic", "--storage-policy", "cold")
        self.command("workers", "pace", "bucket-conversion", MIB // 16)
        self.command(*change, "--no-wait")
        for number in range(KILLS):
            eventually(self.moved_bytes, "it moves bodies", pause=0.05)
            self.back_up(1 + number, 5 * MIB)
            self.restic("check", "--read-data")
            self.assertIsNotNone(self.conversion())
            self.store.kill()
            self.store.start()
        self.command("workers", "pace", "bucket-conversion", 0)
        self.assertIn("`ringfort policy set Policy-0 --replicas 5`", self.command(*change, timeout=300).stderr)
        self.command("policy", "set", "Policy-0", "--replicas", 5, "--yes")
        self.command("rebalance", "status", "--watch", timeout=300)
        run_workers(self.store, "bucket-conversion")
        self.assertIsNone(self.conversion())
        self.assertNotIn("records-below-policy", self.command("doctor", "--json", check=False).stdout)
        run_workers(self.store, "object-replicator")
        sync_replicas(self.store)
        self.command("verify", "AUTH_admin/restic", timeout=300)
        with contextlib.closing(self.store.client()) as swift:
            packs = [row["name"] for row in json.loads(swift("GET", "/restic?format=json").body) if row["bytes"] > MIB]
        self.assertGreater(len(packs), 20)
        for name in packs:
            places = json.loads(self.command("object", "where", f"AUTH_admin/restic/{name}", "--json").stdout)
            self.assertEqual([place["holds"]["state"] for place in places["shared"]], ["ok"] * 6, name)

        self.command("rebalance", "pause")
        self.store.stop()
        whole = self.store.data.rename(self.store.scratch / "whole")
        for pair in itertools.combinations(sorted(path.name for path in whole.glob("devices/*")), 2):
            with self.subTest(lost=pair):
                shutil.copytree(whole, self.store.data, copy_function=copy_or_link)
                try:
                    for name in pair:
                        shutil.rmtree(self.store.data / "devices" / name)
                    self.store.start()
                    self.restic("--no-lock", "check", "--read-data")
                finally:
                    self.store.kill()
                    shutil.rmtree(self.store.data)


if __name__ == "__main__":
    unittest.main()
