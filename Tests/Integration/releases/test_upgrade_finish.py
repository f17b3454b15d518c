"""`ringfort upgrade status` and `finish`, on new clusters, ring files and the recorded data of the first release."""
# run.py: level=ci part=cluster

import json
import pathlib
import shutil
import tempfile
import unittest
import uuid

from botocore.exceptions import ClientError

from harness import directory_dump
from harness.cluster import Cluster
from harness.nodes import Node
from harness.operating import s3_client
from harness.ringfort import ROOT, Process, free_port, ringfort, ringfort_json
from harness.waiting import eventually

PACKED_BODIES = 4


def upgrade(node, verb):
    return ringfort_json("upgrade", verb, "--data", node.data)


def directory_format(node):
    """Releases before 1.0 start only if it is 1."""
    return json.loads((node.data / "cluster.json").read_text())["version"]


def checks(node):
    """Fails unless `doctor` exits with 0."""
    return [finding["check"] for finding in ringfort_json("doctor", "--data", node.data)["findings"]]


class FinishTests(unittest.TestCase):
    def setUp(self):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-finish-"))
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)

    def node(self, name, first=None):
        node = Node(self.scratch, name, first)
        self.addCleanup(node.kill)
        return node

    def released(self):
        """The recorded store, without its OpenStack services."""
        node = self.node("released")
        directory_dump.restore((ROOT / "Tests/Fixtures/data-948b7b5.txt").read_text(), node.data)
        shutil.rmtree(node.data / "cloud")
        member = json.loads((node.data / "member.json").read_text())
        del member["cloud_port"]
        (node.data / "member.json").write_text(json.dumps(member | {"storage_port": free_port()}))
        return node

    def upgraded(self):
        return self.released().up()

    def device_format_after_a_copy(self, node):
        client = node.client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/plain/copy", b"", {"X-Copy-From": "/plain/large"}).status, 201)
        self.assertEqual(client("GET", "/plain/copy").body, client("GET", "/plain/large").body)
        return max(json.loads(path.read_text())["format"] for path in node.data.glob("devices/*/device.json"))

    def restored(self, node, name):
        """Stops the node, and starts one that is recreated from its backup."""
        copy, archive = self.node(name), self.scratch / f"{name}.tar"
        ringfort("backup", "create", archive, "--data", node.data)
        self.assertEqual(node.stop(), 0)
        ringfort("backup", "restore", archive, "--data", copy.data)
        self.assertEqual(directory_format(copy), directory_format(node))
        shutil.move(node.data / "devices", copy.data)
        return copy.up()

    def test_a_new_cluster_starts_finished_and_refuses_newer_data(self):
        node = self.node("new").up()
        status = upgrade(node, "status")
        self.assertEqual((status["finished"], status["rollback_possible"]), (True, False))
        self.assertEqual(directory_format(node), status["format_level"])
        self.assertNotIn("upgrade-unfinished", checks(node))
        self.assertNotIn("format-level", ringfort("settings", "list", "--data", node.data).stdout)
        node.stop()
        path = node.data / "cluster.json"
        path.write_text(json.dumps(json.loads(path.read_text()) | {"version": status["format_level"] + 1}))
        with self.assertRaisesRegex(AssertionError, "a newer ringfort wrote it"):
            node.up()

    def test_new_formats_wait_for_the_finish(self):
        node = self.upgraded()
        eventually(lambda: b'"class"' in (node.data / "cluster.map").read_bytes(), "the node has described itself")
        status = ringfort("upgrade", "status", "--data", node.data).stdout
        self.assertIn("You can roll back to 0.11 (protocol 9)", status)
        ringfort("user", "revoke", "token/" + "0" * 24, "--data", node.data)
        self.assertEqual(upgrade(node, "status")["rollback_to"], "1.0")
        self.assertIn("upgrade-unfinished", checks(node))
        self.assertEqual((self.device_format_after_a_copy(node), directory_format(node)), (1, 1))
        set_class = ("device", "set-class", "released/d1", "ssd", "--data", node.data)
        new_setting = ("settings", "set", "audit.project-rate", "5", "--data", node.data)
        for command in set_class, new_setting:
            self.assertIn("ringfort upgrade finish", ringfort(*command, check=False).stderr)

        self.assertFalse(upgrade(node, "finish")["rollback_possible"])

        def copies_share_bytes():
            is_raised = self.device_format_after_a_copy(node) == PACKED_BODIES
            return is_raised and any(path.stat().st_nlink > 1 for path in node.data.glob("devices/*/blobs/*/*"))

        eventually(copies_share_bytes, "copies share their bytes")
        self.assertNotIn("upgrade-unfinished", checks(node))
        ringfort(*set_class)
        ringfort(*new_setting)

    def test_the_cors_origins_of_minio_wait_for_the_finish(self):
        volume = self.scratch / "volume"
        volume.mkdir()
        data = ("--data", self.released().data.rename(volume / ".ringfort"))
        server = Process(["minio", "server", volume, "--address", f"127.0.0.1:{free_port()}"], self.scratch, "minio")
        self.addCleanup(server.kill)

        def start(*variables):
            server.prefix = ["env", "-i", f"HOME={self.scratch}", "MINIO_BROWSER=off", *variables]
            server.start()

        origins = "MINIO_API_CORS_ALLOW_ORIGIN=https://app.test"
        with self.assertRaisesRegex(AssertionError, "MINIO_API_CORS_ALLOW_ORIGIN needs `ringfort upgrade finish`"):
            start(origins)
        self.assertEqual(server.process.returncode, 1)
        start()
        self.assertNotIn("app.test", ringfort("settings", "list", *data).stdout)
        self.assertTrue(ringfort_json("upgrade", "status", *data)["rollback_possible"])
        ringfort("upgrade", "finish", *data)
        self.assertEqual(server.stop(), 0)
        start(origins)
        self.assertIn("https://app.test", ringfort("settings", "list", *data).stdout)

    def test_the_finish_needs_every_node_and_reaches_all(self):
        first = self.upgraded()
        second, third = (self.node(name, first).join(first.token("--role", "proxy")) for name in ("two", "three"))
        third.kill()
        refused = ringfort("upgrade", "finish", "--data", first.data, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("three is unreachable", refused.stderr)
        status = upgrade(second, "status")
        self.assertEqual((status["format_level"], status["obstacles"]), (0, ["three is unreachable"]))

        third.again("up")
        eventually(lambda: not upgrade(second, "status")["obstacles"], "all nodes respond")
        level = upgrade(second, "finish")["format_level"]
        self.assertEqual([directory_format(node) for node in (first, second, third)], [level] * 3)
        # A repetition changes nothing, so it needs no majority.
        second.kill()
        third.kill()
        self.assertTrue(upgrade(first, "finish")["finished"])

    def test_a_backup_keeps_either_state(self):
        node = self.restored(self.upgraded(), "before")
        self.assertFalse(upgrade(node, "status")["finished"])
        upgrade(node, "finish")
        self.assertTrue(upgrade(self.restored(node, "after"), "status")["finished"])


class RingFileTests(unittest.TestCase):
    def start(self, **options):
        self.cluster = Cluster(**options)
        self.addCleanup(self.cluster.remove)
        self.cluster.start()

    def run_upgrade(self, verb, *options):
        return ringfort("upgrade", verb, "--data", self.cluster.shared, *options, check=False)

    def status(self):
        return json.loads(self.run_upgrade("status", "--json").stdout)

    def takes_a_newer_rule(self):
        s3 = s3_client(self.cluster.proxy.port, "admin:admin", self.cluster.key)
        self.addCleanup(s3.close)
        bucket = s3.create_bucket(Bucket=uuid.uuid4().hex)["Location"].lstrip("/")
        rule = {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NewerNoncurrentVersions": 2}}
        try:
            s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [rule]})
        except ClientError as error:
            self.assertIn("upgrade finish", str(error))
            return False
        return True

    def test_a_new_store_starts_finished(self):
        self.start()
        self.assertTrue(self.takes_a_newer_rule())
        status = self.status()
        self.assertEqual((status["finished"], status["rollback_possible"], len(status["processes"])), (True, False, 4))

    def test_the_finish_needs_every_process_and_holds_from_its_next_start(self):
        self.start(is_new=False)
        self.assertFalse(self.takes_a_newer_rule())
        self.assertIn("You can roll back to 1.0", self.run_upgrade("status").stdout)
        last = self.cluster.storage[-1]
        last.kill()
        refused = self.run_upgrade("finish")
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"storage 127.0.0.1:{self.cluster.ports[-1]} is unreachable", refused.stderr)
        self.assertTrue(self.status()["rollback_possible"])

        last.start()
        self.assertRegex(self.run_upgrade("finish").stdout, r"restart these one at a time: proxy \d+, storage ")
        for process in self.cluster.proxy, *self.cluster.storage:
            status = self.status()
            self.assertEqual((status["finished"], status["rollback_possible"]), (False, False))
            self.assertEqual(process.stop(), 0)
            process.start()
        eventually(lambda: self.status()["finished"], "the stopped proxy no longer counts", pause=0.5)
        self.assertTrue(self.takes_a_newer_rule())
