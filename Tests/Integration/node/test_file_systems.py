"""A store on file systems that are unlike ext4: btrfs, mergerfs, and those that report no real size."""
# run.py: level=ci part=store

import fcntl
import os
import pathlib
import shutil
import struct
import subprocess
import unittest

from harness import isolation
from harness.dashboard_client import Visitor
from harness.operating import s3_client, scratch_directory
from harness.ringfort import Process, Store, free_port, ringfort, ringfort_json
from harness.waiting import eventually

LARGE = bytes(range(256)) * 20_000
ONE_COPY = ("--devices", "1", "--replicas", "1")
# The ioctl with which ext4 stops as at a power loss, and its flag for leaving the journal unwritten.
SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2


def setUpModule():
    isolation.enter()


def run(*words):
    subprocess.run([str(word) for word in words], check=True, capture_output=True)


def log_size(store):
    return sum(file.stat().st_size for file in (store.data / "devices/d1/log").iterdir())


class FileSystemTestCase(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)

    def require(self, program, file_system):
        if not shutil.which(program) or file_system not in pathlib.Path("/proc/filesystems").read_text().split():
            self.skipTest(f"needs {program}, and {file_system} in the kernel")

    def mount(self, name, *command):
        path = self.scratch / name
        path.mkdir(exist_ok=True)
        run(*command, path)
        self.addCleanup(subprocess.run, ["umount", "--lazy", path], capture_output=True, check=False)
        return path

    def image(self, kind):
        run("truncate", "-s", "600M", self.scratch / "image")
        run(f"mkfs.{kind}", "-q", self.scratch / "image")
        return self.scratch / "image"

    def store(self, path, *options):
        store = Store(self.scratch)
        store.name = path.name
        store.data = path / "data"
        store.arguments[store.arguments.index("--data") + 1] = str(store.data)
        store.arguments += options
        self.addCleanup(store.kill)
        return store.start()

    def fill(self, store):
        client = store.client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/c").status, 201)
        self.assertEqual(client("PUT", "/c/small", b"small").status, 201)
        self.assertEqual(client("PUT", "/c/large", LARGE).status, 201)
        self.assertEqual(client("PUT", "/c/copy", b"", {"X-Copy-From": "/c/large"}).status, 201)
        self.assertEqual(client("DELETE", "/c/large").status, 204)
        return client

    def assert_survives_a_kill(self, store):
        store.kill()
        client = store.start().client()
        self.addCleanup(client.close)
        self.assertEqual(client("GET", "/c/small").body, b"small")
        self.assertTrue(client("GET", "/c/copy").body == LARGE)
        self.assertEqual(ringfort("doctor", "--data", store.data, check=False).returncode, 0)
        return client


class SizeTests(FileSystemTestCase):
    def check(self, option):
        store = self.store(self.mount("disk", "mount", "-t", "tmpfs", "-o", f"{option},mode=755", "none"))
        self.fill(store)
        self.assert_survives_a_kill(store)
        devices = ringfort_json("status", "--data", store.data)["devices"]
        self.assertEqual({(device["state"], device["total_bytes"]) for device in devices}, {("ok", 0)})

    def test_no_size(self):
        self.check("size=0")

    def test_eight_exbibytes(self):
        self.check(f"nr_blocks={1 << 51}")


class BtrfsTests(FileSystemTestCase):
    def test_no_zeros_are_written_in_advance(self):
        self.require("mkfs.btrfs", "btrfs")
        disk = self.mount("disk", "mount", "-o", "loop", self.image("btrfs"))
        store = self.store(disk, *ONE_COPY)
        self.fill(store)
        # A younger store on tmpfs shows when the zeros would have come.
        other = self.store(self.mount("other", "mount", "-t", "tmpfs", "-o", "size=600M", "none"), *ONE_COPY)
        self.fill(other)
        eventually(lambda: log_size(other) > 1_000_000, "the other store has its zeros")
        self.assertLess(log_size(store), 100_000)
        self.assert_survives_a_kill(store)


class MergerfsTests(FileSystemTestCase):
    def setUp(self):
        super().setUp()
        self.require("mergerfs", "fuse")

    def pool(self, *branches):
        options = "cache.files=off,category.create=rand,minfreespace=1M"
        return self.mount("pool", "mergerfs", "-o", options, ":".join(map(str, branches)))

    def test_the_dashboard_runs_without_shared_mappings(self):
        pool = self.pool(*(self.mount(name, "mount", "-t", "tmpfs", "-o", "size=300M", "none") for name in "ab"))
        port, console = free_port(), free_port()
        addresses = ["--address", f"127.0.0.1:{port}", "--console-address", f"127.0.0.1:{console}"]
        server = Process(["minio", "server", pool, *addresses], self.scratch, "server")
        server.prefix = ("env", "MINIO_ROOT_USER=admin", "MINIO_ROOT_PASSWORD=the-password")
        self.addCleanup(server.kill)
        server.start()
        s3_client(port, "admin", "the-password").create_bucket(Bucket="photos")
        server.kill()
        server.start()
        visitor = Visitor(console)
        self.assertIn("photos", visitor.submit(visitor.get(""), user="admin", password="the-password").main.text)

    def test_new_names_survive_a_power_loss(self):
        """mergerfs reports success for the sync of a directory, and does nothing."""
        mounting = ("mount", "-o", "loop,commit=300", self.image("ext4"))
        disk = self.mount("disk", *mounting)
        store = self.store(self.pool(disk), *ONE_COPY)
        client = self.fill(store)
        # Records that go into zeros leave the journal alone.
        eventually(lambda: log_size(store) > 1_000_000, "the segment has its zeros")
        run("sync", "--file-system", disk)
        self.assertEqual(client("PUT", "/c/last", b"", {"X-Copy-From": "/c/copy"}).status, 201)

        root = os.open(disk, os.O_RDONLY)
        fcntl.ioctl(root, SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        os.close(root)
        store.kill()
        run("umount", self.scratch / "pool")
        eventually(lambda: subprocess.run(["umount", disk], capture_output=True).returncode == 0, "mergerfs has ended")
        self.pool(self.mount("disk", *mounting))
        self.assertTrue(self.assert_survives_a_kill(store)("GET", "/c/last").body == LARGE)
