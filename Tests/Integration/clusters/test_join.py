"""Nodes that join a running cluster, as processes of their own: tokens, the map that all agree on, rings that follow."""
# run.py: level=ci part=cluster

import json
import signal
import socket
import subprocess
import tempfile
import threading
import time
import unittest

from harness.mode import assert_faster
from harness.ringfort import BINARY, call, free_port, ringfort, ringfort_json
from harness.waiting import eventually
from harness.nodes import JoinTestCase


class JoinTests(JoinTestCase):
    def test_a_cluster_grows(self):
        self.grow("two", "three")
        self.agree()
        for node in self.nodes:
            status = node.status()
            self.assertEqual(len(status["nodes"]), 3)
            self.assertTrue(all(n["reachable"] and abs(n["clock_offset_seconds"]) < 2 for n in status["nodes"]))
            self.assertEqual(len(status["devices"]), 6)
            self.assertEqual(status["warnings"], [])
        self.objects_everywhere("grown")

        # A node that is away while the cluster changes catches up, and none needs its token again.
        self.nodes[2].kill()
        ringfort("node", "rebalance", "--data", self.nodes[0].data, "--settled")
        ringfort("node", "rebalance", "--data", self.nodes[0].data, "--settled")
        changed = ringfort_json("device", "set-weight", "--data", self.nodes[1].data, "one/d1", 300)
        self.assertGreater(changed["moved"]["object"], 0)
        self.nodes[2].again("up")
        self.agree()
        self.assertGreaterEqual(self.nodes[2].status()["map_version"], changed["version"])
        self.nodes[1].stop()
        self.nodes[1].again("join", self.nodes[0].url)
        self.agree()
        self.objects_everywhere("again")

        # Without a majority nothing changes, and who asks hears so soon.
        self.nodes[1].kill()
        self.nodes[2].kill()
        began = time.monotonic()
        refused = ringfort("device", "drain", "--data", self.nodes[0].data, "one/d1", check=False)
        assert_faster(time.monotonic() - began, 15)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("no majority", refused.stderr)
        self.assertIn("two", refused.stderr)
        unreachable = [n["name"] for n in self.nodes[0].status()["nodes"] if not n["reachable"]]
        self.assertEqual(sorted(unreachable), ["three", "two"])

        # All at once, as after a power cut: nobody has to be told where the others are.
        self.nodes[0].stop()
        for node in self.nodes:
            node.again("up", "--storage-port", 0)
        self.agree()
        ringfort("device", "drain", "--data", self.nodes[0].data, "one/d1")
        self.agree()
        self.objects_everywhere("together")

    def test_two_join_at_once(self):
        joining = [self.node(name) for name in ("left", "right")]
        tokens = [self.nodes[0].token() for _ in joining]
        failures = []

        def join(node, token):
            try:
                node.join(token)
            except AssertionError as failure:
                failures.append(str(failure))

        threads = [threading.Thread(target=join, args=pair) for pair in zip(joining, tokens)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(failures, [])
        self.nodes += joining
        self.agree()
        self.assertEqual(len(self.nodes[0].status()["nodes"]), 3)


class RoleTests(JoinTestCase):
    def workers(self, node):
        """State by name."""
        found = ringfort_json("workers", "list", "--data", node.data)["workers"]
        return {worker["name"]: worker["state"] for worker in found}

    def test_proxies_and_storage_nodes(self):
        # Nothing settles by itself while one replicator is held: here it is said by hand.
        ringfort("workers", "pause", "object-replicator", "--data", self.nodes[0].data)
        proxy, storage = self.node("gate"), self.node("store")
        proxy.join(self.nodes[0].token("--role", "proxy"))
        disks = [self.scratch / "disks" / name for name in ("a", "b")]
        storage.join(self.nodes[0].token("--role", "storage"), "--device", disks[0], "--device", disks[1], "--zone", 7)
        self.nodes += [proxy, storage]
        self.agree()
        self.assertTrue((disks[1] / "device.json").exists())
        nodes = {node["name"]: node for node in ringfort_json("node", "list", "--data", proxy.data)["nodes"]}
        self.assertEqual([nodes[n]["role"] for n in ("gate", "store")], ["proxy", "storage"])
        self.assertEqual(nodes["store"]["zone"], 7)
        client = proxy.client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/c").status, 201)
        self.assertEqual(client("PUT", "/c/o", b"by way of the gate").status, 201)
        first = self.nodes[0].client()
        self.addCleanup(first.close)
        self.assertEqual(first("GET", "/c/o").body, b"by way of the gate")

        # Devices come and go on nodes that run.
        path = self.scratch / "disks" / "c"
        added = ringfort_json("device", "add", "--data", storage.data, path)
        self.assertGreater(added["resting"]["object"], 0)
        moved = ringfort_json("node", "rebalance", "--data", proxy.data, "--settled")["moved"]["object"]
        self.assertGreater(moved, 0)
        eventually(lambda: len(self.nodes[0].status()["devices"]) == 7, "the new device is served")
        refused = ringfort("device", "remove", "--data", proxy.data, "store/c", check=False)
        self.assertIn("drain it", refused.stderr)
        # Its partitions rest, since their data may be on the way; nothing is stored, so it is not.
        waiting = ringfort_json("device", "drain", "--data", proxy.data, "store/c")
        self.assertGreater(waiting["unmoved"]["object"], 0)

        def empty():
            done = ringfort_json("node", "rebalance", "--data", proxy.data, "--settled")
            return not any(done["unmoved"].values())

        eventually(empty, "the device has no partitions")
        # What an operator holds does not hold the closing of the device.
        ringfort("workers", "pause", "compactor-c", "--data", storage.data)
        # By force: a row may be there that nothing moves away.
        ringfort("device", "remove", "--data", self.nodes[0].data, "store/c", "--force")
        eventually(lambda: len(self.nodes[0].status()["devices"]) == 6, "the device is gone")
        listed = ringfort_json("device", "list", "--data", storage.data)["devices"]
        self.assertNotIn("c", [device["name"] for device in listed])
        self.assertNotIn("compactor-c", self.workers(storage))
        # Nobody is given a device that can't be used.
        (self.scratch / "disks" / "file").write_text("no folder")
        for path, reason in (("file/e", "no folder"), ("missing/e", "is the disk mounted?"), ("file", "Not a directory")):
            refused = ringfort("device", "add", "--data", storage.data, self.scratch / "disks" / path, check=False)
            self.assertIn(reason, refused.stderr)
        self.assertEqual(len(self.nodes[0].status()["devices"]), 6)
        self.a_node_without_one_of_its_disks(storage, disks[0])

        # A node that leaves is known to nobody afterwards.
        proxy.stop()
        ringfort("node", "remove", "--data", storage.data, "gate")
        eventually(lambda: len(self.nodes[0].status()["nodes"]) == 2, "the node is gone")
        self.assert_left(proxy)

    def a_node_without_one_of_its_disks(self, storage, disk):
        """It serves the others, says what is missing, and takes the disk again when it is back."""
        storage.stop()
        away = disk.with_name("away")
        disk.rename(away)
        disk.write_text("no folder")
        storage.again("up")
        storage.wait_for_log("continuing without it", lines=0)
        self.assertNotIn("stopped", self.workers(storage).values())
        status = self.nodes[0].status()
        self.assertEqual(len(status["devices"]), 5)
        self.assertIn(f"Device store/{disk.name}", " ".join(status["warnings"]))
        storage.stop()
        disk.unlink()
        away.rename(disk)
        storage.again("up")
        eventually(lambda: len(self.nodes[0].status()["devices"]) == 6, "the disk is served again")
        self.assertEqual(self.nodes[0].status()["warnings"], [])

    def test_a_join_that_fails_leaves_nothing_behind(self):
        with socket.create_server(("127.0.0.1", 0)) as taken:
            token = self.nodes[0].token()
            for options in (("--port", taken.getsockname()[1]), ("--device", "/proc/disk")):
                with self.assertRaisesRegex(AssertionError, "can't listen on|cannot create the directory"):
                    self.node("late").join(token, *options)
                self.assertEqual([node["name"] for node in self.nodes[0].status()["nodes"]], ["one"])
        # The token is still good.
        self.nodes.append(self.node("late").join(token))
        self.agree()


class InterruptedCommandTests(JoinTestCase):
    def test_commands_end_when_they_are_asked_to(self):
        # Held, so that there is something to wait for.
        ringfort("rebalance", "pause", "--data", self.nodes[0].data)
        self.grow("two")
        command = [str(BINARY), "rebalance", "status", "--data", str(self.nodes[0].data), "--watch"]
        # As at a terminal: tests that were started in the background would hand down that the signal is ignored.
        watching = subprocess.Popen(["env", "--default-signal=INT", *command], stdout=subprocess.PIPE, text=True)
        self.assertIn("paused", watching.stdout.readline())
        watching.send_signal(signal.SIGINT)
        self.assertEqual(watching.wait(5), -signal.SIGINT)
        watching.stdout.close()
        # `ringfort rebalance status --watch | head -1`
        watching = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        watching.stdout.readline()
        watching.stdout.close()
        self.assertIsNotNone(watching.wait(10))


class ChangeTests(JoinTestCase):
    def test_nodes_move_fail_and_leave(self):
        self.grow("two", "three")
        two, three = self.nodes[1:]
        # What the second one got rests until it is there; only then there is something for the third.
        ringfort("node", "rebalance", "--data", two.data, "--settled")
        # A node comes back at another address.
        two.stop()
        port = free_port()
        two.again("up", "--storage-port", port)
        listed = lambda: ringfort_json("node", "list", "--data", three.data)["nodes"]
        eventually(lambda: port in [node["storage_port"] for node in listed()], "the others know the new port")
        self.agree()
        self.objects_everywhere("moved")

        # An empty disk takes the place of another.
        disk = self.scratch / "disk"
        replaced = ringfort_json("device", "replace", "--data", two.data, "three/d1", "--with", disk, "--force")
        self.assertEqual(replaced["moved"]["object"], 0)
        eventually(lambda: (disk / "device.json").exists(), "the new disk is in use")
        self.objects_everywhere("replaced")

        # A node that is lost is removed by force only; its partitions go to the others at once.
        three.kill()
        refused = ringfort("node", "remove", "--data", two.data, "three", check=False)
        self.assertIn("--force", refused.stderr)
        removed = ringfort_json("node", "remove", "--data", two.data, "three", "--force")
        self.assertGreater(removed["moved"]["object"], 0)
        self.nodes.remove(three)
        self.agree()
        self.assertEqual(self.nodes[0].status()["warnings"], [])
        self.objects_everywhere("removed")


class LostMajorityTests(JoinTestCase):
    def test_the_last_of_three_has_one_disk(self):
        self.grow("two", "three")
        one, two, three = self.nodes
        self.objects_everywhere("before")
        ringfort("rebalance", "status", "--data", two.data, "--watch", "--timeout", 120, timeout=130)
        one.kill()
        three.kill()
        self.assertIn("may lose their latest writes", ringfort("node", "forget", "--data", two.data, "one", "three").stderr)
        self.assertIn("ringfort device add", ringfort("doctor", "--data", two.data, check=False).stdout)
        for name in "xy":
            (self.scratch / name).mkdir()
            ringfort("device", "add", "--data", two.data, self.scratch / name)
        ringfort("rebalance", "status", "--data", two.data, "--watch", "--timeout", 120, timeout=130)
        client = two.client()
        self.addCleanup(client.close)
        for index in range(3):
            self.assertEqual(client.names(f"/before-{index}"), ["0", "1", "2", "3"])
            for number in range(4):
                self.assertEqual(client("GET", f"/before-{index}/{number}").body, f"before {index} {number}".encode() * 1000)

    def test_one_of_two_is_lost(self):
        """The other can't decide anything, until it is told that the first won't come back."""
        self.grow("two")
        one, two = self.nodes
        self.agree()
        self.objects_everywhere("before")
        refused = ringfort("node", "forget", "--data", one.data, "two", check=False)
        self.assertIn("two is reachable", refused.stderr)
        ringfort("rebalance", "status", "--data", one.data, "--watch", "--timeout", 60, timeout=70)
        two.kill()
        refused = ringfort("node", "remove", "--data", one.data, "two", "--force", check=False)
        self.assertIn("ringfort node forget", refused.stderr)
        forgotten = ringfort_json("node", "forget", "--data", one.data, "two")
        self.assertGreater(forgotten["moved"]["object"], 0)
        ringfort("rebalance", "status", "--data", one.data, "--watch", "--timeout", 60, timeout=70)

        client = one.client()
        self.addCleanup(client.close)
        for index in range(2):
            self.assertEqual(client.names(f"/before-{index}"), ["0", "1", "2", "3"])
            for number in range(4):
                answer = client("GET", f"/before-{index}/{number}")
                self.assertEqual((answer.status, answer.body), (200, f"before {index} {number}".encode() * 1000))
        self.nodes.remove(two)
        self.objects_everywhere("after")
        # The map can be changed again, and who was given up finds itself out.
        self.grow("three")
        self.agree()
        self.assert_left(two)


class TokenTests(JoinTestCase):
    def refusal(self, node, token, *options):
        with self.assertRaises(AssertionError) as failure:
            node.join(token, *options)
        return str(failure.exception)

    def test_tokens_that_are_no_good(self):
        late = self.nodes[0].token("--ttl", 1)
        node = self.node("late")
        time.sleep(2.1)
        self.assertIn("expired", self.refusal(node, late))
        self.assertIn("damaged", self.refusal(node, late[:-3]))
        with tempfile.TemporaryDirectory() as other:
            ringfort("user", "create", "--data", other, "a:a")
            foreign = ringfort_json("token", "create", "--data", other)["token"]
        self.assertIn("not issued by this cluster", self.refusal(node, foreign))

        # A join that fails burns nothing: the same token and directory, with what was wrong set right.
        token = self.nodes[0].token()
        self.assertIn("advertise", self.refusal(node, token, "--advertise", "192.0.2.1"))
        node.join(token, "--advertise", "127.0.0.1")
        self.assertIn("used", self.refusal(self.node("second"), token))
        self.assertEqual(len(self.nodes[0].status()["nodes"]), 2)
        self.assertNotIn(token, self.nodes[0].log.read_text() + node.log.read_text())

    def test_a_join_that_is_killed_can_be_repeated(self):
        token, node = self.nodes[0].token(), self.node("late")
        for seconds in (0.02, 0.1, 0.2, 0.4, 0.8):
            killer = threading.Timer(seconds, lambda: node.process and node.kill())
            killer.start()
            try:
                node.join(token)
            except AssertionError:
                pass
            killer.join()
            node.kill()
        node.join(token)
        self.nodes.append(node)
        self.agree()
        self.objects_everywhere("after")
        self.assertEqual(len(self.nodes[0].status()["devices"]), 5)

    def test_the_door_is_for_join_requests(self):
        port = self.nodes[0].port
        self.assertEqual(call(port, "GET", "/ringfort/v1/join").status, 405)
        self.assertEqual(call(port, "POST", "/ringfort/v1/other").status, 404)
        self.assertEqual(call(port, "POST", "/ringfort/v1/join", b"{}").status, 400)
        self.assertEqual(call(port, "POST", "/ringfort/v1/join", bytes(5000)).status, 413)
        wrong = {"version": 1, "id": "00" * 16, "role": 3, "expiry": 2**40, "node": "0" * 32}
        wrong |= {"nonce": "00" * 32, "proof": "00" * 32}
        statuses = [call(port, "POST", "/ringfort/v1/join", json.dumps(wrong)).status for _ in range(12)]
        self.assertEqual(statuses[:10], [403] * 10)
        self.assertEqual(statuses[-1], 429)


if __name__ == "__main__":
    unittest.main()
