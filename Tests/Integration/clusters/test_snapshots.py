"""Members that come back from old snapshots of their machines."""
# run.py: level=ci part=cluster

import json
import shutil
import unittest

from harness.nodes import Node
from harness.operating import run, scratch_directory
from harness.ringfort import ringfort, sign_in
from harness.waiting import eventually

QUICK = ["--replicate-every", "0.5", "--reclaim-after", "6"]
NAMES = [f"object-{number}" for number in range(8)]


class SnapshotTests(unittest.TestCase):
    def start(self, replicas):
        self.scratch = scratch_directory(self.addCleanup)
        one = Node(self.scratch, "one")
        self.nodes = [one, Node(self.scratch, "two", one), Node(self.scratch, "three", one)]
        for node in self.nodes:
            self.addCleanup(node.kill)
            node.disk = self.scratch / f"disk-{node.name}"
        one.up("--replicas", 1, "--device", one.disk, *QUICK)
        if replicas > 1:
            ringfort("policy", "set", "Policy-0", "--replicas", replicas, "--data", one.data)
        for node in self.nodes[1:]:
            node.join(one.token(), "--device", node.disk, *QUICK)
        self.settle()
        client = self.client(one)
        for path in ("/kept", "/gone", *(f"/kept/{name}" for name in NAMES)):
            self.assertEqual(client("PUT", path, b"text" if path.count("/") == 2 else None).status, 201)
        ringfort("user", "create", "old:gone", "--key", "key", "--data", one.data)
        eventually(lambda: sign_in(self.nodes[2].port, "old:gone", "key").status == 200, "the user has spread")
        return self.nodes

    def client(self, node):
        client = node.client()
        self.addCleanup(client.close)
        return client

    def settle(self):
        ringfort("rebalance", "status", "--watch", "--timeout=150", "--data", self.nodes[0].data, timeout=160)

    def snapshot(self, nodes):
        for node in nodes:
            node.stop()
        for node in nodes:
            for folder in (node.data, node.disk):
                shutil.copytree(folder, f"{folder}.snapshot")
        for node in nodes:
            node.again("up", *QUICK)
        self.settle()

    def restore(self, node, with_directory=True):
        node.stop()
        for folder in (node.disk, node.data)[: 1 + with_directory]:
            shutil.rmtree(folder)
            shutil.copytree(f"{folder}.snapshot", folder)

    def outlive_snapshot(self, node):
        """Waits until the others know of a use of the disk for which its snapshot is too old."""

        def stamp(disk, member, device):
            stamps = json.loads((disk / "last-used.json").read_text()).get(member, [])
            return next((stamp for stamp in stamps if stamp["device"] == device), {"oldest": 0})

        device = json.loads((node.disk / "device.json").read_text())["device"]
        time = stamp(self.scratch / f"{node.disk.name}.snapshot", "disks", device)["time"]
        others = [other.disk for other in self.nodes if other is not node]
        eventually(lambda: all(stamp(disk, "neighbors", device)["oldest"] > time for disk in others), "it is old", 60)

    def outdated(self):
        findings = json.loads(run("doctor", "--json", "--data", self.nodes[0].data).stdout)["findings"]
        return [finding for finding in findings if finding["check"] == "disk-outdated"]

    def assert_deleted(self, node):
        client = self.client(node)
        eventually(lambda: client("GET", "/kept").status == 204, "the bucket is served, and is empty")
        for path in ("/gone", *(f"/kept/{name}" for name in NAMES)):
            eventually(lambda path=path: client("GET", path).status == 404, f"{path} is gone")
        eventually(lambda: sign_in(node.port, "old:gone", "key").status == 401, "the user is gone")

    def test_a_restored_member_revives_nothing(self):
        one, two, three = self.start(replicas=3)
        self.snapshot([three])
        client = self.client(one)
        for path in ("/gone", *(f"/kept/{name}" for name in NAMES)):
            self.assertEqual(client("DELETE", path).status, 204)
        ringfort("user", "delete", "old:gone", "--data", one.data)
        eventually(lambda: not any(device["tombstones"] for device in one.status()["devices"]), "a purge", 90)
        self.outlive_snapshot(three)

        for with_directory, starts_first in ((False, False), (True, False), (True, True)):
            with self.subTest(with_directory=with_directory, starts_first=starts_first):
                self.restore(three, with_directory)
                others = [one, two] if starts_first else []
                for node in others:
                    node.stop()
                for node in (three, *others):
                    node.again("up", *QUICK)
                eventually(lambda: ["It is not used" in f["message"] for f in self.outdated()] == [True], "a report")
                self.assertIn(f"move the contents of {three.disk} aside", self.outdated()[0]["fix"])
                self.assert_deleted(three)

        three.stop()
        three.disk.rename(self.scratch / "aside")
        three.disk.mkdir()
        three.again("up", *QUICK)
        self.settle()
        self.assertEqual(self.outdated(), [])
        for node in self.nodes:
            self.assert_deleted(node)

    def assert_served(self):
        self.settle()
        client = self.client(self.nodes[0])
        for name in NAMES:
            eventually(lambda name=name: client("GET", f"/kept/{name}").body == b"text", f"{name} is served")
        self.assertEqual(client.names("/kept"), NAMES)

    def test_a_cluster_is_restored_as_a_whole(self):
        nodes = self.start(replicas=3)
        self.snapshot(nodes)
        for with_directory in (True, False):
            with self.subTest(with_directory=with_directory):
                self.assertEqual(self.client(nodes[0])("DELETE", f"/kept/{NAMES[0]}").status, 204)
                for node in nodes:
                    self.outlive_snapshot(node)
                for node in nodes:
                    self.restore(node, with_directory)
                for node in nodes:
                    node.again("up", *QUICK)
                self.assert_served()
                self.assertEqual(self.outdated(), [])

    def test_a_restored_last_copy_serves(self):
        three = self.start(replicas=1)[2]
        self.snapshot([three])
        self.outlive_snapshot(three)
        self.restore(three)
        three.again("up", *QUICK)
        self.assert_served()
        self.assertEqual([finding["severity"] for finding in self.outdated()], ["note"])
        self.assertIn("records-lost", ringfort("doctor", "--json", "--data", three.data, check=False).stdout)
