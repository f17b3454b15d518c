"""Disks that pause for seconds, as shingled ones do: a request that has no quorum without them waits for them."""
# run.py: level=ci part=cluster

import concurrent.futures
import pathlib
import re
import shutil
import tempfile
import time
import unittest

from harness.mode import assert_faster
from harness.nodes import Node
from harness.ringfort import call, ringfort
from harness.waiting import eventually

SMALL, LARGE = b"small", bytes(range(256)) * 20_000
# A disk counts as hung after 2 s, and a read times out after 5 s.
PAUSE_SECONDS = 3.5
CONTAINERS = 8


class PausingDiskTestCase(unittest.TestCase):
    def setUp(self):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-pauses-"))
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)
        self.nodes = []

    def add_node(self, disks, *options):
        name = f"node{len(self.nodes) + 1}"
        node = Node(self.scratch, name, self.nodes[0] if self.nodes else None)
        self.addCleanup(node.kill)
        node.models = self.scratch / f"{name}-models"
        node.models.mkdir()
        node.prefix = ("env", f"RINGFORT_TEST_DISKS={node.models}")
        for number in range(1, disks + 1):
            (node.data / f"devices/d{number}").mkdir(parents=True)
        options = ("--replicate-every", 1, *options)
        self.nodes.append(node.join(self.nodes[0].token(), *options) if self.nodes else node.up(*options))
        return node

    def settle(self):
        ringfort("rebalance", "status", "--watch", "--timeout", 200, "--data", self.nodes[0].data, timeout=220)

    def fill(self, headers=None):
        """So many containers that every disk has some of their listings and objects."""
        self.clients = [self.nodes[0].client() for _ in range(CONTAINERS)]
        for number, client in enumerate(self.clients):
            self.addCleanup(client.close)
            self.assertEqual(client("PUT", f"/c{number}", None, headers).status, 201)
            self.assertEqual(client("PUT", f"/c{number}/old", LARGE).status, 201)

    def use(self, number, label):
        client, path = self.clients[number], f"/c{number}"
        steps = [
            lambda: self.assertEqual(client("PUT", f"{path}/{label}", SMALL).status, 201),
            lambda: self.assertTrue(client("GET", f"{path}/old").body == LARGE),
            lambda: self.assertEqual(client("PUT", f"{path}/{label}-new", SMALL, {"If-None-Match": "*"}).status, 201),
            lambda: self.assertEqual(client("PUT", f"{path}/{label}-large", LARGE).status, 201),
            lambda: self.assertIn("old", client.names(path)),
        ]
        # Each client begins with another kind of request.
        for step in steps[number % 5 :] + steps[: number % 5]:
            step()

    def use_all(self, pool, label):
        return [pool.submit(self.use, number, label) for number in range(CONTAINERS)]

    def assert_requests_survive_a_pause(self, *disks):
        """The disks pause together, and then serve while they are still reported as sick."""
        with concurrent.futures.ThreadPoolExecutor(CONTAINERS) as pool:
            for node, disk in disks:
                (node.models / disk).write_text("hang")
            during = self.use_all(pool, "during")
            time.sleep(PAUSE_SECONDS)
            for node, disk in disks:
                (node.models / disk).write_text("well")
            for future in during:
                future.result()
            for future in self.use_all(pool, "after"):
                future.result()
        for node, _ in disks:
            node.wait_for_log("A device is sick", lines=0)


class OneNodeTests(PausingDiskTestCase):
    def test_the_only_copy(self):
        node = self.add_node(3, "--replicas", 1)
        self.fill()
        self.assert_requests_survive_a_pause((node, "d1"))

    def test_one_of_two_copies(self):
        node = self.add_node(3, "--replicas", 2)
        self.fill()
        self.assert_requests_survive_a_pause((node, "d1"))

    def test_two_of_three_copies_and_fragments(self):
        node = self.add_node(5)
        ringfort("policy", "create", "--data", node.data, "coded", "--erasure", "3+2")
        self.fill({"X-Storage-Policy": "coded"})
        self.assert_requests_survive_a_pause((node, "d1"), (node, "d2"))


class ClusterTests(PausingDiskTestCase):
    def test_the_only_copy_of_a_listing_is_on_another_node(self):
        self.add_node(1, "--replicas", 1)
        second = self.add_node(1)
        self.settle()
        self.fill()
        self.assert_requests_survive_a_pause((second, "d1"))

    def test_a_disk_on_each_of_two_nodes(self):
        _, second, third = [self.add_node(3) for _ in range(3)]
        self.settle()
        self.fill()
        self.assert_requests_survive_a_pause((second, "d1"), (third, "d1"))

        (third.models / "d2").write_text("crawl")
        with concurrent.futures.ThreadPoolExecutor(CONTAINERS) as pool:

            def is_reported():
                for future in self.use_all(pool, f"slowing{time.monotonic_ns()}"):
                    future.result()
                metrics = call(third.port, "GET", "/metrics").body.decode()
                return re.search(r'^ringfort_device_up\{device="d2"\} 0', metrics, re.M)

            eventually(is_reported, "the crawling disk is reported")
        # One of these downloads would take 10 s from that disk.
        began = time.monotonic()
        for number, client in enumerate(self.clients):
            self.assertTrue(client("GET", f"/c{number}/old").body == LARGE)
        assert_faster(time.monotonic() - began, 5, "downloads beside another node's crawling disk")
