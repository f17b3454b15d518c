"""`ringfort doctor`, and the capacity and health check of `ringfort status`."""
# run.py: level=test part=store

import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import time
import unittest

from botocore.exceptions import ClientError
from harness.barriers import run_workers
from harness.nodes import Node
from harness.operating import (
    Server,
    cloud_sign_in,
    give_away,
    make_certificate,
    run,
    s3_client,
    scratch_directory,
    use_small_rings,
)
from harness.ringfort import ringfort, ringfort_json
from harness.waiting import eventually


class DoctorTests(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)

    def problems(self, node):
        """The findings that fail the check, by name."""
        done = run("doctor", "--data", node.data, "--json")
        found = {f["check"]: f for f in json.loads(done.stdout)["findings"] if f["severity"] == "problem"}
        self.assertEqual(done.returncode, 1 if found else 0)
        return found

    def check(self, node):
        return run("status", "--check", "--data", node.data).returncode

    def test_a_healthy_store_and_its_capacity(self):
        store = Server(self.addCleanup, self.scratch).start()
        self.assertEqual((self.problems(store), self.check(store)), ({}, 0))
        self.assertIn("No problems found.", ringfort("doctor", "--data", store.data).stdout)
        # Four devices on one file system hold three replicas.
        capacity = ringfort_json("status", "--data", store.data)["capacity"]
        self.assertEqual(capacity["raw_total_bytes"], shutil.disk_usage(store.data).total)
        self.assertAlmostEqual(capacity["usable_total_bytes"], capacity["raw_usable_bytes"] / 3, delta=2)
        self.assertAlmostEqual(capacity["usable_free_bytes"], capacity["raw_free_bytes"] / 3, delta=2)

        for command, is_noted in (("pause", True), ("resume", False)):
            ringfort("rebalance", command, "--data", store.data)
            self.assertEqual("Replication is paused" in ringfort("doctor", "--data", store.data).stdout, is_noted)

        (store.data / "devices/sde").mkdir()
        command = re.search("`ringfort (.*)`", self.problems(store)["unused-disk"]["fix"]).group(1)
        ringfort(*shlex.split(command))
        eventually(lambda: not self.problems(store), "the suggested command has fixed it")
        store.stop()
        self.assertEqual((list(self.problems(store)), self.check(store)), (["not-running"], 1))

    def test_problems_of_the_machine(self):
        store = Server(self.addCleanup, self.scratch, *make_certificate(self.scratch, 5)).start()
        store.stop()
        shutil.rmtree(store.data / "devices/d2")
        (store.data / "devices/d2").write_text("not a directory")
        store.prefix = ["prlimit", "--nofile=1024:1024"]
        store.start()
        found = self.problems(store)
        self.assertEqual(set(found), {"certificate", "open-files", "device-missing", "too-few-replicas"})
        # The certificate has five whole days left during the second in which it was made.
        self.assertRegex(found["certificate"]["message"], r"expires in [45] d")
        self.assertRegex(found["device-missing"]["fix"], r"ringfort device replace \S+/d2 --with")
        self.assertEqual(self.check(store), 1)
        self.assertFalse(ringfort_json("status", "--data", store.data)["healthy"])

    def test_a_device_that_cannot_save_its_reservations(self):
        store = Server(self.addCleanup, self.scratch, "--admin-password", "a long password").with_cloud().start()
        s3 = s3_client(store.port, "admin:admin", "a long password")
        s3.create_bucket(Bucket="locks")
        store.stop()
        # Reservations are saved while a replica is missing.
        shutil.rmtree(store.data / "devices/d2")
        (store.data / "devices/d2").write_text("not a directory")
        store.start()
        obstacle = store.data / "devices/d1/reservations.new"
        obstacle.mkdir()

        def is_refused(key):
            try:
                s3.put_object(Bucket="locks", Key=key, IfNoneMatch="*")
            except ClientError as error:
                self.assertEqual(error.response["ResponseMetadata"]["HTTPStatusCode"], 503)
                return True
            return False

        # Half of the keys have replicas on both devices.
        key = next(filter(is_refused, map(str, range(100))))
        self.assertIn("d1", self.problems(store)["reservations-unsaved"]["message"])
        obstacle.rmdir()
        self.assertFalse(is_refused(key))
        self.assertNotIn("reservations-unsaved", self.problems(store))

    def test_problems_of_other_nodes(self):
        one = Node(self.scratch, "one")
        two = Node(self.scratch, "two", one)
        for node in (one, two):
            self.addCleanup(node.kill)
        use_small_rings(one.data)
        one.up()
        two.join(one.token(), "--clock-offset-ms", 60_000)
        eventually(lambda: list(self.problems(one)) == ["clock-skew"], "the clock is reported")
        self.assertIn("Signatures, tokens, expiry", self.problems(one)["clock-skew"]["message"])
        two.kill()
        found = self.problems(one)
        self.assertEqual((set(found), self.check(one)), ({"node-unreachable", "too-few-replicas"}, 1))
        self.assertIn("node forget two ", found["node-unreachable"]["fix"])
        self.assertFalse(ringfort_json("status", "--data", one.data)["capacity"]["complete"])

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_files_of_another_owner(self):
        store = Server(self.addCleanup, self.scratch)
        give_away(store.data)
        store.start()
        self.assertEqual(self.problems(store), {})
        store.stop()
        os.chown(store.data / "users.json", 0, 0)
        found = self.problems(store)["ownership"]
        self.assertIn(str(store.data / "users.json"), found["message"])
        self.assertIn(f"chown -R nobody {store.data}", found["fix"])
        os.chown(store.data / "cluster.json", 0, 0)
        advice = f"{store.data}/cluster.json belongs to root, and this process runs as nobody"
        for command in ("doctor", "up"):
            self.assertIn(advice, run(command, "--data", store.data).stderr)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_full_disk(self):
        disk = self.scratch / "small"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "none", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        store = Server(self.addCleanup, self.scratch, "--replicas", 1, "--device", disk, small_rings=False)
        store.start()
        self.assertEqual(ringfort_json("status", "--data", store.data)["capacity"]["usable_total_bytes"], 180 << 20)
        # Two days ago, it had 40 MiB more than it is about to have.
        saved = store.data / "space.json"
        eventually(lambda: run_workers(store, "space-history") or saved.exists(), "the first sample")
        store.stop()
        history = json.loads(saved.read_text())
        history["samples"] = [{"time": int(time.time()) - 2 * 86400, "free": {"0": 70 << 20}}]
        saved.write_text(json.dumps(history))
        store.start()
        with open(disk / "most", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(disk).free - (30 << 20))
        eventually(lambda: "device-nearly-full" in self.problems(store), "the warning")
        self.assertRegex(self.problems(store)["device-nearly-full"]["message"], r"last 2 d, .* full on 20\d\d-")
        with open(disk / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(disk).free - (4 << 20))
        eventually(
            lambda: ringfort_json("status", "--data", store.data)["capacity"]["usable_free_bytes"] == 0, "no room"
        )
        self.assertTrue({"device-full", "device-nearly-full"} & set(self.problems(store)))
        self.assertEqual(self.check(store), 1)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_full_system_disk_stops_no_start(self):
        options = ["--replicas", 1, "--device", self.scratch / "disk", "--admin-password", "a long password"]
        store = Server(self.addCleanup, self.scratch, *options, small_rings=False).with_cloud()
        store.data.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "none", store.data], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", store.data], check=True)
        store.start()
        s3 = s3_client(store.port, "admin:admin", "a long password")
        s3.create_bucket(Bucket="photos")
        ringfort("user", "create", "--data", store.data, "photos:ann", "--key", "ann's key")
        store.stop()
        with contextlib.suppress(OSError), open(store.data / "filler", "wb", buffering=0) as filler:
            while True:
                filler.write(bytes(1 << 20))
        store.start()
        s3.put_object(Bucket="photos", Key="cat", Body=b"cat")
        self.assertIn("system-disk-full", self.problems(store))
        ringfort("user", "delete", "--data", store.data, "photos:ann")
        (store.data / "filler").unlink()

        def signs_in():
            with contextlib.suppress(OSError):
                return cloud_sign_in(store.cloud_port, "a long password").status == 201

        eventually(signs_in, "the services start when there is room")
