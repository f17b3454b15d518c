"""After a failed sync, Linux's page cache shows bytes that the disk does not have. On a real ext4 and XFS."""
# run.py: level=ci part=store

import concurrent.futures
import os
import unittest

from harness import failing_volume, isolation
from harness.operating import scratch_directory
from harness.ringfort import Store, free_port, ringfort, ringfort_json
from harness.volume_export import Export, Volumes
from harness.waiting import eventually

OLD, NEW = os.urandom(200_000), os.urandom(200_000)


def setUpModule():
    isolation.enter()


class FailedSyncs:
    kind = None

    def setUp(self):
        failing_volume.require(self.kind)
        self.volume = failing_volume.FailingVolume(self.kind, scratch_directory(self.addCleanup), self.addCleanup)
        self.node = Store()
        self.addCleanup(self.node.remove)

    def start_with_all_replicas_on_the_volume(self, *arguments):
        for name in ("d1", "d2", "d3"):
            (self.volume.path / name).mkdir()
            self.node.arguments += ["--device", str(self.volume.path / name)]
        self.node.arguments += map(str, arguments)
        client = self.node.start().client()
        self.assertEqual(client("PUT", "/c").status, 201)
        # The log leaves the largest folio that it can share with its seal, which would write that folio again.
        for number in range(16):
            self.assertEqual(client("PUT", f"/c/{number}", OLD).status, 201)

    def device_states(self):
        return {device["state"] for device in ringfort_json("status", "--data", self.node.data)["devices"]}

    def reboot(self):
        self.node.kill()
        self.volume.remount()
        self.node.start()

    def fail_an_overwrite(self):
        client = self.node.client()
        with self.volume.failing():
            self.assertEqual(client("PUT", "/c/0", NEW).status, 503)
            eventually(lambda: self.node.tail(0).count("no longer accepts writes") >= 3, "all replicas have failed")

    def assert_the_old_object_is_durable(self):
        self.assertTrue(self.node.client()("GET", "/c/0").body == OLD)
        self.assertEqual(self.node.client()("PUT", "/c/later", NEW).status, 201)
        self.reboot()
        self.assertTrue([self.node.client()("GET", f"/c/{name}").body for name in (0, 15, "later")] == [OLD, OLD, NEW])
        ringfort("verify", "AUTH_admin/c/0", "--data", self.node.data)

    def test_a_failed_overwrite_and_the_devices_are_reopened(self):
        self.start_with_all_replicas_on_the_volume()
        self.fail_an_overwrite()
        eventually(lambda: self.node.tail(0).count("Serving a device") >= 3, "all devices are reopened")
        eventually(lambda: self.device_states() == {"ok"}, "all devices work")
        self.assert_the_old_object_is_durable()

    def test_a_failed_overwrite_and_the_node_is_restarted(self):
        self.start_with_all_replicas_on_the_volume()
        self.fail_an_overwrite()
        self.node.kill()
        self.node.start()
        self.assert_the_old_object_is_durable()

    def test_the_first_batch_of_a_segment_fails(self):
        self.start_with_all_replicas_on_the_volume()
        self.node.stop()
        self.node.start()
        self.fail_an_overwrite()
        self.node.kill()
        self.node.start()
        self.assert_the_old_object_is_durable()

    def test_a_flush_that_a_volume_acknowledges_after_the_failure(self):
        port = free_port()
        self.start_with_all_replicas_on_the_volume("--cloud-port", port)
        disk = Volumes(self.node, port).create()
        export = Export(self.node.data, disk)
        self.addCleanup(export.kill)
        self.assertEqual(export.start().io("write -P 1 0 64k", "flush"), "")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            with self.volume.failing():
                flushed = pool.submit(export.io, "write -P 2 0 64k", "flush")
                eventually(lambda: "no longer accepts writes" in self.node.tail(0), "the batch has failed")
            self.assertEqual(flushed.result(), "")
        export.kill()
        self.reboot()
        reader = Export(self.node.data, disk)
        self.addCleanup(reader.kill)
        self.assertEqual(reader.start().io("read -P 2 0 64k"), "")

    def test_audit_records_whose_sync_failed_are_written_again(self):
        self.node.data.mkdir()
        (self.node.data / "audit").symlink_to(self.volume.path)
        client = self.node.start().client()
        names = [f"bucket{number}" for number in range(40)]

        def is_failing():
            return "cannot write its audit records" in ringfort("doctor", "--data", self.node.data, check=False).stdout

        with self.volume.failing():
            self.assertEqual({client("PUT", f"/{name}").status for name in names}, {201})
            eventually(is_failing, "doctor reports the journal")
        eventually(lambda: not is_failing(), "the journal works again")
        self.reboot()
        records = ringfort_json("audit", "--data", self.node.data, "--limit", 1000)["records"]
        created = [record["resource"] for record in records if "bucket" in record.get("resource", "")]
        self.assertEqual(sorted(resource.rpartition("/")[2] for resource in created), sorted(names))


class Ext4Tests(FailedSyncs, unittest.TestCase):
    kind = "ext4"


class XFSTests(FailedSyncs, unittest.TestCase):
    kind = "xfs"
