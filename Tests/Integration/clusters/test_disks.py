"""Disks that are away, come back, or are not what an operator takes them for."""
# run.py: level=ci part=cluster

import shutil
import subprocess

from harness.ringfort import BINARY, call, ringfort, ringfort_json
from harness.nodes import JoinTestCase
from harness.waiting import eventually
from clusters.test_rebalance import REPLICATE
from harness.nodes import make_builders

NAMES = [f"/c/o{number}" for number in range(60)]


class DiskTestCase(JoinTestCase):
    options = REPLICATE

    def prepare(self, first):
        make_builders(first.data)

    def command(self, *words, node=0, **more):
        return ringfort(*words, "--data", self.nodes[node].data, **more)

    def refusal(self, *words, node=0):
        done = self.command(*words, node=node, check=False)
        self.assertNotEqual(done.returncode, 0, words)
        return done.stderr


class LoneNodeTests(DiskTestCase):
    def test_a_new_store_compacts(self):
        self.assertEqual(self.command("workers", "list").stdout.count("compactor-"), 4)

    def test_a_disk_of_a_newer_program_ends_the_start(self):
        node = self.nodes[0]
        node.stop()
        facts = node.data / "devices/d1/device.json"
        facts.write_text(facts.read_text().replace('"format": ', '"format": 99'))
        with self.assertRaisesRegex(AssertionError, "a newer ringfort wrote it"):
            node.start()

    def test_folders_of_devices_are_not_taken_again(self):
        used = self.nodes[0].data / "devices/d1"
        self.assertIn("current or former device", self.refusal("device", "add", used / "log"))
        self.assertIn("current or former device", self.refusal("device", "replace", "d2", "--with", used, "--force"))
        late, token = self.node("late"), self.nodes[0].token()
        with self.assertRaisesRegex(AssertionError, "current or former device"):
            late.join(token, "--device", used)
        with self.assertRaisesRegex(AssertionError, "has started to join"):
            late.up()
        late.join(token)

    def test_a_node_goes_on_when_nobody_reads_what_it_prints(self):
        node = self.nodes[0]
        node.stop()
        process = subprocess.Popen([BINARY, *node.arguments], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        process.stdout.close()
        eventually(lambda: self.command("status", check=False).returncode == 0, "it answers")
        self.assertRaises(subprocess.TimeoutExpired, process.wait, 1)
        self.assertEqual(call(node.port, "GET", "/healthcheck").status, 200)


class ClusterTests(DiskTestCase):
    """Three machines; the second one has the disks `a` and `b`."""

    def setUp(self):
        super().setUp()
        self.disk, self.away = self.scratch / "b", self.scratch / "away"
        disks = ("--device", self.scratch / "a", "--device", self.disk)
        self.nodes.append(self.node("two").join(self.nodes[0].token(), *self.options, *disks))
        self.grow("three")
        self.settle()
        self.assertEqual(self.ask(0, "PUT", names=["/c"])[0].status, 201)
        self.write(b"old")

    def settle(self):
        self.command("rebalance", "status", "--watch", "--timeout", 100, timeout=120)

    def ask(self, node, method, *body, names=NAMES):
        client = self.nodes[node].client()
        self.addCleanup(client.close)
        return [client(method, name, *body) for name in names]

    def write(self, body):
        self.assertEqual({answer.status for answer in self.ask(0, "PUT", body)}, {201})

    def read(self, node):
        return {answer.body if answer.status == 200 else answer.status for answer in self.ask(node, "GET")}

    def behind(self):
        """Partitions of the disk `b`; `None` when it is not served."""
        devices = ringfort_json("rebalance", "status", "--data", self.nodes[1].data)["devices"]
        return next(device["behind_partitions"] for device in devices if device["name"] == "b")

    def test_a_disk_that_was_away_is_behind(self):
        two, three = self.nodes[1:]
        self.command("rebalance", "pause")
        three.stop()
        self.write(b"new")
        two.stop()
        self.disk.rename(self.away)
        self.disk.write_text("no folder")
        two.start()
        three.start()
        self.command("device", "drain", "two/a")
        self.agree()
        two.stop()
        self.disk.unlink()
        self.away.rename(self.disk)
        two.start()
        self.assertGreater(self.behind(), 0)
        self.assertNotIn(b"old", self.read(1) | self.read(2))
        self.command("rebalance", "resume")
        self.settle()
        self.assertEqual(self.read(1), {b"new"})

    def test_a_disk_whose_mount_point_was_filled_is_refused(self):
        two = self.nodes[1]
        two.stop()
        self.disk.rename(self.away)
        two.start()
        two.wait_for_log("is its disk mounted?", lines=0)
        self.settle()
        # A disk that lacks nothing would have caught up before anybody looks, also while nothing may be moved.
        self.write(b"new")
        self.command("rebalance", "pause")
        two.stop()
        shutil.rmtree(self.disk)
        self.away.rename(self.disk)
        two.start()
        self.assertIsNone(self.behind())
        two.wait_for_log("has been in its place", lines=0)
        # As the log says, for who needs what is on it.
        two.stop()
        (self.disk / "generation").unlink()
        two.start()
        self.assertGreater(self.behind(), 0)

    def test_disks_are_replaced_one_after_the_other(self):
        self.command("rebalance", "pause")
        self.assertIn("/proc/none", self.refusal("device", "replace", "two/b", "--with", "/proc/none"))
        self.command("device", "replace", "two/b", "--with", self.scratch / "new")
        second = ("device", "replace", "three/d1", "--with", self.scratch / "newer")
        self.assertIn("--force", self.refusal(*second))
        self.command("rebalance", "resume")
        self.settle()
        self.command(*second)
        self.settle()
        self.assertEqual(self.read(2), {b"old"})

    def test_a_machine_with_more_disks_may_still_fail(self):
        self.command("device", "add", self.scratch / "c", node=1)
        self.settle()
        self.nodes[1].kill()
        self.assertEqual(self.read(0), {b"old"})
