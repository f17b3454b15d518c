"""Damage on a disk of a running store: the auditor finds it, `verify` tells, reads never show it."""
# run.py: level=ci part=cluster

import json
import os
import shutil
import time
import unittest

from harness.barriers import run_workers, sync_replicas
from harness.cluster import Cluster
from harness.mode import assert_faster
from harness.ringfort import Store, call, ringfort, ringfort_json

ACCOUNT = "AUTH_admin"


def flip(file, offset):
    """One bit of a file, as a disk does it."""
    with open(file, "r+b") as disk:
        disk.seek(offset)
        old = disk.read(1)[0]
        disk.seek(offset)
        disk.write(bytes([old ^ 0x10]))
        os.fsync(disk.fileno())


def holds(file, body):
    """Whether a file, that may be removed at any time, has these contents."""
    try:
        return file.read_bytes() == body
    except FileNotFoundError:
        return False


class AuditTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()

    def setUp(self):
        self.client = self.store.client()
        self.container = "/c-" + self.id().rsplit(".", 1)[1]
        self.assertEqual(self.client("PUT", self.container).status, 201)

    def verify(self, name):
        done = ringfort("verify", f"{ACCOUNT}{name}", "--data", self.store.data, check=False)
        return done.returncode, done.stdout.splitlines()

    def metric(self, name):
        lines = call(self.store.port, "GET", "/metrics").body.decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))

    def damaged_body(self, name):
        """Uploads a large object and damages one of its copies: the body, and the device of that copy."""
        body = os.urandom(1 << 20)
        self.assertEqual(self.client("PUT", self.container + name, body).status, 201)
        sync_replicas(self.store)
        self.assertEqual(self.verify(self.container)[0], 0)
        file = next(file for file in self.store.data.glob("devices/*/blobs/*/*") if holds(file, body))
        flip(file, 700_000)
        return body, file.relative_to(self.store.data / "devices").parts[0]

    def pause_the_auditor(self):
        """What is damaged now is found by whoever reads it."""
        ringfort("workers", "pause", "auditor", "--data", self.store.data)
        self.addCleanup(ringfort, "workers", "resume", "auditor", "--data", self.store.data)

    def test_a_damaged_body_is_found_and_healed(self):
        damaged = self.metric("ringfort_auditor_damaged_total")
        body, _ = self.damaged_body("/large")
        run_workers(self.store, "auditor")
        self.assertEqual(self.metric("ringfort_auditor_damaged_total"), damaged + 1)
        self.store.wait_for_log("The audit found a damaged copy")
        self.assertEqual(self.client("GET", self.container + "/large").body, body)
        deadline = time.monotonic() + 20
        while self.verify(self.container)[0] != 0:
            self.assertLess(time.monotonic(), deadline, self.verify(self.container))
            time.sleep(0.2)
        self.assertIn("3 ok", self.verify(self.container)[1][-1])

    def test_verify_finds_a_damaged_body_by_itself(self):
        self.pause_the_auditor()
        body, device = self.damaged_body("/large")
        code, lines = self.verify(self.container)
        self.assertEqual(code, 1)
        state, place, name = lines[0].split()
        self.assertEqual((state, name), ("damaged", f"{ACCOUNT}{self.container}/large"))
        node = ringfort_json("status", "--data", self.store.data)["nodes"][0]["name"]
        self.assertEqual(place, f"{node}/{device}")
        self.assertIn("2 ok", lines[-1])
        self.assertEqual(self.client("GET", self.container + "/large").body, body)

    def test_a_damaged_body_is_never_served(self):
        self.pause_the_auditor()
        body, _ = self.damaged_body("/large")
        for _ in range(8):
            self.assertEqual(self.client("GET", self.container + "/large").body, body)

    def test_verify_finds_a_damaged_record_by_itself(self):
        self.pause_the_auditor()
        needle = os.urandom(64).hex().encode()
        self.assertEqual(self.client("PUT", self.container + "/small", needle * 20).status, 201)
        sync_replicas(self.store)
        answer = ringfort_json("verify", f"{ACCOUNT}{self.container}", "--data", self.store.data)
        self.assertEqual([copy["state"] for copy in answer["objects"][0]["copies"]], ["ok"] * 3)
        self.assertEqual((answer["sums"]["objects"], answer["sums"]["ok"]), (1, 3))
        for file in self.store.data.glob("devices/*/log/*.segment"):
            place = file.read_bytes().find(needle)
            if place >= 0:
                flip(file, place + 100)
                break
        done = ringfort("verify", f"{ACCOUNT}{self.container}/small", "--data", self.store.data, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("2 ok, 0 missing, 0 older, 1 damaged", done.stdout)
        self.assertEqual(self.client("GET", self.container + "/small").body, needle * 20)

    def test_what_is_not_there_is_told(self):
        for name in (f"{ACCOUNT}/none", f"{ACCOUNT}{self.container}/none", "AUTH_nobody"):
            done = ringfort("verify", name, "--data", self.store.data, check=False)
            self.assertEqual(done.returncode, 1, name)
            self.assertIn(f"there is no {name}", done.stderr)
        code, lines = self.verify(self.container)
        self.assertEqual((code, lines[0][:29]), (0, "0 objects, 0 copies: 0 ok, 0 "))
        done = ringfort("workers", "pause", "nobody", "--data", self.store.data, check=False)
        self.assertIn("there is no worker nobody", done.stderr)
        self.assertNotEqual(done.returncode, 0)


class OnlyReplicaTests(unittest.TestCase):
    def test_what_nobody_can_heal_stays_in_quarantine(self):
        store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--devices", "1", "--replicas", "1"]
        store.start()
        client, body = store.client(), os.urandom(1 << 20)
        self.assertEqual(client("PUT", "/c").status, 201)
        self.assertEqual(client("PUT", "/c/o", body).status, 201)
        file = next(file for file in store.data.glob("devices/*/blobs/*/*") if holds(file, body))

        def quarantined():
            return ringfort_json("status", "--data", store.data)["devices"][0]["quarantined"]

        self.assertEqual(quarantined(), 0)
        flip(file, 700_000)
        ringfort("workers", "pace", "auditor", 0, "--data", store.data)
        deadline = time.monotonic() + 20
        while quarantined() == 0:
            self.assertLess(time.monotonic(), deadline, store.tail())
            time.sleep(0.2)
        self.assertEqual(quarantined(), 1)
        store.wait_for_log("The audit found a damaged copy")
        self.assertGreaterEqual(client("GET", "/c/o").status, 500)


class ClusterVerifyTests(unittest.TestCase):
    def test_what_a_node_lost_is_told(self):
        cluster = Cluster()
        self.addCleanup(cluster.remove)
        cluster.start()
        client = cluster.client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/c").status, 201)
        for number in range(12):
            self.assertEqual(client("PUT", f"/c/{number}", b"x" * 1000 * number).status, 201)
        self.assertEqual(client("DELETE", "/c/3").status, 204)

        def verify(code):
            done = ringfort("verify", f"{ACCOUNT}/c", "--data", cluster.shared, "--json", check=False)
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
            return json.loads(done.stdout)["sums"]

        sums = verify(0)
        self.assertEqual((sums["objects"], sums["ok"]), (11, 33))
        cluster.storage[0].kill()
        sums = verify(1)
        self.assertEqual((sums["ok"], sums["unreachable"], sums["unread_listings"]), (22, 11, 1))
        # All of it: a node that remembers its disks would have them filled at once.
        shutil.rmtree(cluster.scratch / "node0")
        # Its first pass would fill it two seconds after the start.
        (cluster.scratch / "node0").mkdir(0o700)
        paused = {"version": 1, "workers": [{"name": "object-replicator", "paused": True}]}
        (cluster.scratch / "node0/workers.json").write_text(json.dumps(paused))
        cluster.storage[0].start()
        sums = verify(1)
        self.assertEqual((sums["objects"], sums["ok"], sums["missing"]), (11, 22, 11))
        # What is written since then is there again.
        self.assertEqual(client("PUT", "/c/4", b"newer").status, 201)
        sums = verify(1)
        self.assertEqual((sums["ok"], sums["missing"]), (23, 10))


class SteeringTests(unittest.TestCase):
    def test_what_an_operator_sets_outlives_the_process(self):
        store = Store()
        self.addCleanup(store.remove)
        store.start()
        ringfort("workers", "pause", "auditor", "--data", store.data)
        ringfort("workers", "pace", "auditor", 12345, "--data", store.data)
        store.stop()
        store.start()
        workers = ringfort_json("workers", "list", "--data", store.data)["workers"]
        auditor = next(worker for worker in workers if worker["name"] == "auditor")
        self.assertEqual((auditor["state"], auditor["pace"]), ("paused", 12345))
        resumed = ringfort_json("workers", "resume", "auditor", "--data", store.data)["workers"][0]
        self.assertIn(resumed["state"], ("idle", "running"))
        # A worker that waits for its pace does not hold up a stop.
        began = time.monotonic()
        self.assertEqual(store.stop(), 0)
        assert_faster(time.monotonic() - began, 10)
