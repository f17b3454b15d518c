"""`ringfort volume export` with real NBD clients, and with its processes killed."""
# run.py: level=ci part=cloud

import json
import os
import random
import signal
import socket
import subprocess
import time
import unittest
import unittest.mock

from harness.cloud import Cloud
from harness.nodes import JoinTestCase, make_builders
from harness.postgresql import PostgreSQL
from harness.ringfort import free_port, ringfort
from harness.torture_disks import Disk, disks_work
from harness.volume_api import VolumeAPI
from harness.volume_export import Export, Volumes
from harness.waiting import eventually

MIB = 1 << 20


def run(*command):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=120, check=False)
    if done.returncode:
        raise AssertionError(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def fio(export, *options):
    """The command line of a job that writes random blocks with checksums, and reads them back."""
    return [
        "fio",
        "--name=verify",
        # One process, so that killing it ends the job.
        "--thread",
        "--ioengine=nbd",
        f"--uri={export.uri}",
        "--rw=randwrite",
        "--bs=4k",
        "--iodepth=16",
        "--randseed=7",
        "--verify=crc32c",
        "--verify_fatal=1",
        "--verify_state_save=0",
        "--end_fsync=1",
        *options,
    ]


class Exporting:
    """For test cases that have `self.volumes`."""

    def export(self, volume, *options):
        export = Export(self.volumes.node.data, volume, *options)
        self.addCleanup(export.kill)
        return export.start()

    def background(self, command):
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def assert_succeeds(self, process):
        self.assertEqual(process.wait(120), 0, process.returncode and process.stdout.read())

    def wait_for_writes(self, more_than):
        eventually(lambda: self.volumes.stored_bytes() > more_than, "the export has stored writes")


class SingleNodeTests(Exporting, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Cloud()
        cls.addClassCleanup(cls.store.remove)
        make_builders(cls.store.data)
        cls.volumes = Volumes(cls.store.start(), cls.store.cloud_port)
        # The tests keep their volumes, and are more than the default quota.
        cls.volumes.request("PUT", f"os-quota-sets/{cls.volumes.project}", {"quota_set": {"volumes": -1}})

    def setUp(self):
        self.volume = self.volumes.create()

    def test_unaligned_writes_trim_and_block_status(self):
        export = self.export(self.volume)
        self.assertEqual(export.socket.stat().st_mode & 0o777, 0o600)
        facts = json.loads(run("nbdinfo", "--json", export.uri))["exports"][0]
        self.assertEqual((facts["export-size"], facts["contexts"]), (1 << 30, ["base:allocation"]))
        for feature in ("flush", "fua", "trim", "zero", "multi_conn"):
            self.assertTrue(facts[f"can_{feature}"], feature)
        self.assertEqual(export.io("write -P 1 0 6M", "write -f -P 2 1001 7", "discard 1M 1M", "write -z 3M 1M"), "")
        self.assertEqual(export.stop(), 0, export.tail())
        self.assertFalse(export.socket.exists())

        export = self.export(self.volume, "--read-only")
        reads = ["read -P 1 0 1001", "read -P 2 1001 7", "read -P 0 1M 1M", "read -P 1 4M 2M", "read -P 0 1023M 1M"]
        self.assertEqual(export.io(*reads, read_only=True), "")
        extents = json.loads(run("qemu-img", "map", "-f", "raw", "--output=json", export.uri))
        data = [(extent["start"] // MIB, extent["length"] // MIB) for extent in extents if extent["data"]]
        self.assertEqual(data, [(0, 1), (2, 1), (4, 2)])
        self.assertNotEqual(export.io("write 0 512"), "")

    def test_a_standby_export_takes_over_at_its_first_request(self):
        def export(*options):
            request = {"volume_uuid": self.volume, "instance_uuid": self.volume, "connector": {"host": "h"}}
            attachment = api("POST", "attachments", {"attachment": request})["attachment"]["id"]
            return self.export(self.volume, "--attachment", attachment, *options)

        api = VolumeAPI(self.store, self.store.cloud_port)
        source, destination = export(), export("--standby")
        # Neither connecting, flushing nor stopping takes the volume.
        self.assertEqual(run("nbdinfo", "--size", destination.uri), f"{1 << 30}\n")
        self.assertEqual(destination.io("flush"), "")
        self.assertEqual(destination.stop(), 0, destination.tail())
        destination.start()
        self.assertEqual(source.io("write -P 7 0 64k", "flush"), "")

        self.assertEqual(destination.io("read -P 7 0 64k", "write -P 8 0 4k", "flush"), "")
        self.assertNotEqual(source.io("write -P 9 0 4k", "flush"), "")
        self.assertNotEqual(source.wait(), 0)

        source.arguments.append("--standby")
        source.start().signal(signal.SIGHUP)
        eventually(lambda: "active" in source.out.read_text(), "SIGHUP hands the volume back", 60)
        self.assertNotEqual(destination.wait(), 0)
        self.assertEqual(source.io("read -P 8 0 4k", "read -P 7 4k 60k"), "")

    def test_an_image_survives_a_killed_export_and_a_snapshot(self):
        image = self.store.scratch / "image.raw"
        with image.open("wb") as file:
            for offset in (0, 300 * MIB + 512):
                file.seek(offset)
                file.write(random.Random(offset).randbytes(9 * MIB))
            file.truncate(1 << 30)
        export = self.export(self.volume)
        run("nbdcopy", "--flush", "--connections=4", "--threads=4", image, export.uri)
        export.kill()
        export.start()
        run("qemu-img", "compare", "-f", "raw", "-F", "raw", image, export.uri)

        snapshot = self.volumes.snapshot(self.volume)
        self.assertEqual(export.io("write -P 9 0 9M", "flush"), "")
        self.assertEqual(export.stop(), 0, export.tail())
        clone = self.export(self.volumes.create(snapshot_id=snapshot))
        run("qemu-img", "compare", "-f", "raw", "-F", "raw", image, clone.uri)

    def test_killing_the_export_under_load_loses_no_flushed_write(self):
        export = self.export(self.volume)
        run(*fio(export, "--size=4M"))
        before = self.volumes.stored_bytes()
        self.background(fio(export, "--offset=8M", "--size=512M", "--fsync=8"))
        self.wait_for_writes(before + MIB)
        export.kill()
        export.start()
        run(*fio(export, "--size=4M", "--verify_only"))

    def test_fio_verifies_sequential_reads_of_scattered_blocks_during_snapshots_and_takeovers(self):
        export = self.export(self.volume)
        for turn in range(1, 4):
            # The pattern tells an older version of a block from the present one.
            job = ["--size=4M", "--verify=pattern", f"--verify_pattern=0x0{turn}%o"]
            run(*fio(export, *job, "--fsync=32", "--do_verify=0"))
            reader = self.background(fio(export, *job, "--rw=read", "--iodepth=2", "--time_based", "--runtime=2"))
            if turn == 2:
                self.volumes.snapshot(self.volume)
            self.assert_succeeds(reader)
            if turn == 1:
                export = self.export(self.volume)
            # This leaves bytes that were read ahead, which the next turn overwrites.
            run(*fio(export, *job, "--rw=read", "--io_size=1536k"))

    def test_a_second_export_fences_the_first(self):
        first = self.export(self.volume)
        self.assertEqual(first.io("write -P 1 0 64k", "flush"), "")
        first.signal(signal.SIGSTOP)
        second = self.export(self.volume)
        self.assertEqual(second.io("read -P 1 0 64k", "write -P 2 0 64k", "flush"), "")
        first.signal(signal.SIGCONT)
        self.assertNotEqual(first.io("write -f -P 3 0 64k"), "")
        self.assertEqual(first.wait(), 1)
        self.assertIn("fenced", first.tail())
        self.assertEqual(second.stop(), 0, second.tail())
        self.assertEqual(self.export(self.volume).io("read -P 2 0 64k"), "")

    def test_bad_clients_and_socket_paths_leave_the_export_running(self):
        export = self.export(self.volume)
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(60)
            client.connect(str(export.socket))
            self.assertEqual(client.recv(18, socket.MSG_WAITALL)[:8], b"NBDMAGIC")
            client.sendall(b"GET / HTTP/1.1\r\n\r\n")
            self.assertEqual(client.recv(1), b"")
        refusals = {export.socket: "listening", export.log: "not a socket", export.log / "x": "cannot create"}
        for path, message in refusals.items():
            done = ringfort("volume", "export", self.volume, "--data", self.store.data, "--socket", path, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)
        self.assertEqual(export.io("write -f -P 1 0 512", "read -P 1 0 512"), "")

    def test_requests_wait_for_a_store_that_restarts_on_another_port(self):
        export = self.export(self.volume)
        self.assertEqual(export.io("write -P 1 0 1M", "flush"), "")
        self.store.kill()
        client = self.background(["qemu-io", "-f", "raw", "-c", "read -P 1 0 1M", "-c", "write -f 0 1M", export.uri])
        with self.assertRaises(subprocess.TimeoutExpired):
            client.wait(1)
        self.store.start()
        self.assert_succeeds(client)

    def test_an_export_asks_its_node_and_opens_no_database(self):
        export = self.export(self.volume, "--read-only")
        self.assertEqual((self.store.data / "exports.sock").stat().st_mode & 0o777, 0o600)
        self.assertIn(str(export.log), export.open_files())
        self.assertEqual([path for path in export.open_files() if ".db" in path], [])
        self.store.kill()
        self.store.start()
        # Nothing fences a reader, so only the restarted node can have told it.
        self.export(self.volume)
        self.assertEqual(export.wait(), 1)

    def test_exports_start_take_over_and_end_while_the_node_is_down(self):
        api = VolumeAPI(self.store, self.store.cloud_port)
        volume = api.make("volume", size=1, volume_type=api.make_type("file", volume_backend_name="file"))
        self.store.kill()
        try:
            first = self.export(volume)
            self.assertEqual(first.io("write -P 1 0 64k", "flush"), "")
            second = self.export(volume)
            self.assertEqual(first.wait(), 1)
            self.assertEqual(second.io("read -P 1 0 64k"), "")
            self.assertEqual([path for path in second.open_files() if ".db" in path], [])
            self.assertEqual(second.stop(), 0, second.tail())
            done = ringfort(
                "volume", "export", "lost", "--data", self.store.data, "--socket", first.socket, check=False
            )
            self.assertIn("lost could not be found", done.stderr)
        finally:
            self.store.start()
        self.assertEqual(VolumeAPI(self.store, self.store.cloud_port).show("volume", volume)["attachments"], [])

    def test_overwritten_data_is_collected(self):
        before = self.volumes.stored_bytes()
        export = self.export(self.volume)
        run(*fio(export, "--size=16M", "--bs=16k"))
        # Without fio's map of written blocks, batches are overwritten only in part and have to be compacted.
        run(*fio(export, "--size=16M", "--bs=16k", "--io_size=80M", "--norandommap", "--do_verify=0"))
        eventually(lambda: self.volumes.stored_bytes() - before < 24 * MIB, "space is 1.5 times the live data", 60)
        run(*fio(export, "--size=16M", "--bs=16k", "--rw=read"))


class PostgreSQLTests(Exporting, unittest.TestCase):
    def test_an_export_has_no_database_connection(self):
        server = PostgreSQL()
        self.addCleanup(server.remove)
        server.start()
        self.enterContext(unittest.mock.patch.object(Cloud, "server", server))
        store = Cloud()
        self.addCleanup(store.remove)
        make_builders(store.data)
        self.volumes = Volumes(store.start(), store.cloud_port)
        export = self.export(self.volumes.create())
        self.assertEqual(export.io("write -P 1 0 64k", "flush"), "")
        # It reaches its node through the data directory, and so needs no TCP at all.
        self.assertEqual([name for name in export.open_files() if name.startswith("port ")], [])
        (store.data / "storage.sock").unlink()
        other = self.export(self.volumes.create())
        self.assertEqual(other.io("write -P 1 0 64k", "flush"), "")
        peers = {name for name in other.open_files() if name.startswith("port ")}
        self.assertTrue(peers, "without that socket, it connects to the node's port")
        self.assertNotIn(f"port {server.port}", peers)


class ClusterTests(Exporting, JoinTestCase):
    def prepare(self, first):
        self.cloud_port = free_port()
        first.places += ["--cloud-port", self.cloud_port]
        make_builders(first.data)

    def test_fio_verifies_while_the_exporting_node_is_killed(self):
        self.volumes = Volumes(self.nodes[0], self.cloud_port)
        volume = self.volumes.create()
        self.grow("two", "three")
        # Until the replicas have moved, the first node has a majority of them.
        ringfort("rebalance", "status", "--data", self.nodes[0].data, "--watch", "--timeout", 200, timeout=220)
        self.agree()
        export = self.export(volume)
        before = self.volumes.stored_bytes()
        client = self.background(fio(export, "--size=8M", "--fsync=16", "--rate_iops=,250"))
        self.wait_for_writes(before + MIB // 4)
        self.nodes[0].kill()
        self.assertIsNone(client.poll())
        self.assert_succeeds(client)
        export.kill()
        run(*fio(self.export(volume), "--size=8M", "--verify_only"))


class FullStoreTests(Exporting, unittest.TestCase):
    def setUp(self):
        if not disks_work(print):
            self.skipTest("needs to mount a file system")
        store = Cloud()
        self.disk = disk = Disk(store.scratch / "image", store.data / "devices").make()
        self.addCleanup(store.remove)
        self.addCleanup(disk.unmount)
        self.addCleanup(store.kill)
        store.arguments += ["--devices", "1", "--replicas", "1"]
        self.volumes = Volumes(store.start(), store.cloud_port)

    def fill_to_reserve(self, objects):
        def is_full():
            status = os.statvfs(self.disk.place)
            room = (status.f_bavail - status.f_blocks // 10) * status.f_frsize
            with open(self.disk.place / "ballast", "ab") as ballast:
                os.posix_fallocate(ballast.fileno(), ballast.tell(), max(1, room + MIB))
            # The device gives up its spare segments first.
            time.sleep(2)
            return room < 0 and objects("PUT", "/other/object", bytes(MIB)).status == 507

        eventually(is_full, "the store is full")

    def test_a_rewind_history_makes_room(self):
        api, objects = VolumeAPI(self.volumes.node, self.volumes.node.cloud_port), self.volumes.node.client()
        api("POST", "types", {"volume_type": {"name": "rewinds", "extra_specs": {"ringfort:rewind_window": "1h"}}})
        volume = self.volumes.create(volume_type="rewinds")
        export = self.export(volume)
        eventually(
            lambda: api("GET", f"volumes/{volume}/os-rewind-window")["rewind_window"]["earliest"], "history begins"
        )
        objects("PUT", "/other")
        self.assertEqual(export.io(*(f"write -P 1 {offset}M 16M" for offset in range(0, 256, 16)), "flush"), "")
        self.fill_to_reserve(objects)
        self.assertEqual(export.io("discard 1M 255M", "flush"), "")
        eventually(lambda: objects("PUT", "/other/object", bytes(MIB)).status == 201, "the store has room", 100)
        self.assertEqual(export.io("read -P 1 0 1M"), "")

    def test_a_volume_opens_and_a_trim_makes_room(self):
        export, objects = self.export(self.volumes.create()), self.volumes.node.client()
        objects("PUT", "/other")
        self.assertEqual(export.io(*(f"write -P 1 {offset}M 16M" for offset in range(0, 256, 16)), "flush"), "")

        self.fill_to_reserve(objects)
        export.kill()
        self.assertEqual(export.start().io("write -f -P 2 512M 8M", "read -P 1 0 1M"), "")
        self.assertIn("No space left", export.io(*(f"write -f -P 3 {offset}M 4M" for offset in range(600, 700, 4))))
        self.assertEqual(export.io("discard 1M 255M", "flush"), "")
        eventually(lambda: objects("PUT", "/other/object", bytes(MIB)).status == 201, "the store has room")
        export.kill()
        self.assertEqual(export.start().io("read -P 1 0 1M", "read -P 0 1M 16M", "read -P 2 512M 8M"), "")

    def test_writes_fail_with_enospc_and_go_on_when_there_is_room(self):
        disk, export = self.disk, self.export(self.volumes.create())
        self.assertEqual(export.io("write -P 1 0 1M", "flush"), "")
        disk.fill()
        self.assertIn("No space left", export.io(*(f"write -f -P 2 {offset}M 4M" for offset in range(4, 64, 4))))
        self.assertEqual(export.io("read -P 1 0 1M", read_only=True), "")
        disk.free()
        eventually(lambda: export.io("write -f -P 3 4M 4M") == "", "writes go on")
        export.kill()
        self.assertEqual(export.start().io("read -P 1 0 1M", "read -P 3 4M 4M"), "")
