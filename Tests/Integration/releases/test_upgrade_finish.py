"""`ringfort upgrade status` and `finish`, on new clusters, ring files and the recorded data of the first release."""
# run.py: level=ci part=cluster

import base64
import json
import os
import pathlib
import shutil
import tempfile
import unittest
import uuid

from harness import directory_dump
from harness.cluster import Cluster
from harness.nodes import Node
from harness.operating import s3_client
from harness.ringfort import BINARY, ROOT, Process, free_port, ringfort, ringfort_json
from harness.waiting import eventually

DIALECT = "x-ringfort-dialect"
PACKED_BODIES = 4
PREVIOUS = os.environ.get("RINGFORT_PREVIOUS")
RELEASE_1 = 1000


def upgrade(node, verb):
    return ringfort_json("upgrade", verb, "--data", node.data)


def directory_format(node):
    """Releases before 1.0 start only if it is 1."""
    return json.loads((node.data / "cluster.json").read_text())["version"]


def map_has_level(node):
    return b'"format-level"' in (node.data / "cluster.map").read_bytes()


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

    def test_an_older_store_is_at_the_level_of_1_0_from_its_first_start(self):
        node = self.released()
        self.assertEqual((directory_format(node), map_has_level(node)), (1, False))
        node.up()
        self.assertEqual(directory_format(node), RELEASE_1)
        self.assertTrue((node.data / "users.json").read_text().startswith("ringfort-users 8\nlog "))
        self.assertEqual(self.device_format_after_a_copy(node), PACKED_BODIES)
        self.assertTrue(any(path.stat().st_nlink > 1 for path in node.data.glob("devices/*/blobs/*/*")))
        eventually(lambda: map_has_level(node), "the node has announced itself")
        ringfort("device", "set-class", "released/d1", "ssd", "--data", node.data)
        ringfort("settings", "set", "audit.project-rate", "5", "--data", node.data)

    def test_new_formats_wait_for_the_finish(self):
        node = self.upgraded()
        eventually(lambda: map_has_level(node), "the node has announced itself")
        self.assertIn("You can roll back to 1.0", ringfort("upgrade", "status", "--data", node.data).stdout)
        self.assertIn("upgrade-unfinished", checks(node))
        new_setting = ("settings", "set", "s3.dialect", "minio", "--data", node.data)
        self.assertIn("ringfort upgrade finish", ringfort(*new_setting, check=False).stderr)

        self.assertFalse(upgrade(node, "finish")["rollback_possible"])
        self.assertNotIn("upgrade-unfinished", checks(node))
        ringfort(*new_setting)

    @unittest.skipUnless(PREVIOUS, "RINGFORT_PREVIOUS names no earlier program: `make upgrade` builds one")
    def test_nodes_of_1_0_follow_the_first_upgraded_node_to_their_own_level(self):
        first = self.released()
        nodes = [first, self.node("two", first), self.node("three", first)]
        for node in nodes:
            node.binary = pathlib.Path(PREVIOUS)
        first.up()
        for node in nodes[1:]:
            node.join(first.token("--role", "proxy"))
        self.assertEqual([directory_format(node) for node in nodes], [1] * 3)
        for binary in BINARY, pathlib.Path(PREVIOUS):
            self.assertEqual(first.stop(), 0)
            first.binary = binary
            first.again("up")
            eventually(lambda: {directory_format(node) for node in nodes} == {RELEASE_1}, "all record the level")
            clients = [node.client() for node in nodes]
            for client in clients:
                self.addCleanup(client.close)
            for writer in clients:
                body = uuid.uuid4().bytes * 5000
                self.assertEqual(writer("PUT", "/versions/mixed", body).status, 201)
                self.assertEqual([reader("GET", "/versions/mixed").body for reader in clients], [body] * 3)

    def test_the_key_of_minio_waits_for_the_finish(self):
        volume = self.scratch / "volume"
        volume.mkdir()
        data = ("--data", self.released().data.rename(volume / ".ringfort"))
        server = Process(["minio", "server", volume, "--address", f"127.0.0.1:{free_port()}"], self.scratch, "minio")
        self.addCleanup(server.kill)

        def start(*variables):
            server.prefix = ["env", "-i", f"HOME={self.scratch}", "MINIO_BROWSER=off", *variables]
            server.start()

        key = "MINIO_KMS_SECRET_KEY=key:" + base64.b64encode(bytes(range(32))).decode()
        with self.assertRaisesRegex(AssertionError, "MINIO_KMS_SECRET_KEY needs `ringfort upgrade finish`"):
            start(key)
        self.assertEqual(server.process.returncode, 1)
        start("MINIO_API_CORS_ALLOW_ORIGIN=https://app.test")
        self.assertIn("https://app.test", ringfort("settings", "list", *data).stdout)
        self.assertTrue(ringfort_json("upgrade", "status", *data)["rollback_possible"])
        ringfort("upgrade", "finish", *data)
        ringfort("backup", "key", *data)
        self.assertEqual(server.stop(), 0)
        start(key)
        self.assertIn("wrapped_key", json.loads((volume / ".ringfort/cluster.json").read_text()))

    def test_the_finish_needs_every_node_and_reaches_all(self):
        first = self.upgraded()
        second, third = (self.node(name, first).join(first.token("--role", "proxy")) for name in ("two", "three"))
        third.kill()
        refused = ringfort("upgrade", "finish", "--data", first.data, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("three is unreachable", refused.stderr)
        status = upgrade(second, "status")
        self.assertEqual((status["format_level"], status["obstacles"]), (RELEASE_1, ["three is unreachable"]))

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

    def new_bucket(self):
        """A client, and a bucket for which it has asked for the dialect `minio`."""
        s3 = s3_client(self.cluster.proxy.port, "admin:admin", self.cluster.key)
        self.addCleanup(s3.close)
        s3.meta.events.register(
            "before-sign.s3.CreateBucket", lambda request, **_: request.headers.add_header(DIALECT, "minio")
        )
        return s3, s3.create_bucket(Bucket=uuid.uuid4().hex)["Location"].lstrip("/")

    def writes_the_newest_formats(self):
        s3, bucket = self.new_bucket()
        return s3.get_bucket_versioning(Bucket=bucket)["ResponseMetadata"]["HTTPHeaders"][DIALECT] == "minio"

    def test_an_older_store_is_at_the_level_of_1_0_from_its_first_start(self):
        self.start(is_new=False)
        self.assertEqual(json.loads((self.cluster.shared / "cluster.json").read_text())["version"], RELEASE_1)
        s3, bucket = self.new_bucket()
        rule = {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NewerNoncurrentVersions": 2}}
        s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [rule]})
        s3.meta.events.register(
            "before-sign.s3.CreateBucket", lambda request, **_: request.headers.add_header("X-Tigris-Snapshot", "true")
        )
        with self.assertRaisesRegex(s3.exceptions.ClientError, "Snapshots and forks need `ringfort upgrade finish`"):
            s3.create_bucket(Bucket=bucket)

    def test_a_storage_process_only_reads_the_cluster_directory(self):
        # It may run as another user than the proxy, which could not open the files that it wrote.
        cluster = Cluster(is_new=False)
        self.addCleanup(cluster.remove)
        cluster.create()
        before = {path: path.read_bytes() for path in cluster.shared.iterdir() if path.is_file()}
        cluster.storage[0].start()
        self.assertEqual({path: path.read_bytes() for path in cluster.shared.iterdir() if path.is_file()}, before)

    def test_a_new_store_starts_finished(self):
        self.start()
        self.assertTrue(self.writes_the_newest_formats())
        status = self.status()
        self.assertEqual((status["finished"], status["rollback_possible"], len(status["processes"])), (True, False, 4))

    def test_the_finish_needs_every_process_and_holds_from_its_next_start(self):
        self.start(is_new=False)
        self.assertFalse(self.writes_the_newest_formats())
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
        self.assertTrue(self.writes_the_newest_formats())
