"""After a failed sync, Linux's page cache shows bytes that the disk does not have. On a real ext4 and XFS."""
# run.py: level=ci part=store

import concurrent.futures
import os
import unittest

from harness import failing_volume, isolation
from harness.operating import scratch_directory
from harness.ringfort import Store, free_port, ringfort, ringfort_json
from harness.volume_api import VolumeAPI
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

    def test_a_file_volume_a_folder_target_and_a_download(self):
        port, folder, file = free_port(), self.volume.path / "backups", self.volume.path / "file"
        self.node.arguments += ["--cloud-port", str(port), "--log-level", "info"]
        (self.node.data / "cloud").mkdir(parents=True)
        for name in ("volumes", "scratch"):
            (self.volume.path / name).mkdir()
            (self.node.data / "cloud" / name).symlink_to(self.volume.path / name)
        api, data = VolumeAPI(self.node.start(), port), ("--data", self.node.data)
        local = api.make("volume", size=1, volume_type=api.make_type("file", volume_backend_name="file"))
        folder.mkdir()
        ringfort("volume", "backup-target", "add", "usb", "--folder", folder, "--no-encrypt", *data)
        source = api.make("volume", size=1)
        api.write(source, OLD)
        api.make("backup", volume_id=source, container="usb")
        api.write(source, NEW)
        file.write_bytes(OLD)
        self.node.client()("PUT", "/bucket")
        self.node.client()("PUT", "/bucket/file", NEW)

        with api.export(local) as export:
            self.assertEqual(export.io("write -P 1 0 64k", "flush"), "")
            with self.volume.failing():
                self.assertIn("Input/output error", export.io("write -P 2 0 64k", "flush"))
                self.assertIn("Input/output error", ringfort("cp", "s3://bucket/file", file, *data, check=False).stderr)
                backup = api.begin("backup", volume_id=source, container="usb")
                eventually(lambda: "cannot be used: Input/output error" in self.node.tail(0), "a chunk has failed")
            self.assertNotEqual(export.io("flush"), "")
        with api.export(local) as export:
            self.assertEqual(export.io("flush", "read -P 1 0 64k"), "")
        api.wait("backup", backup)
        self.volume.remount()
        self.assertTrue(api.read(api.make("volume", backup_id=backup), len(NEW)) == NEW)
        self.assertTrue(file.read_bytes() == OLD)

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
