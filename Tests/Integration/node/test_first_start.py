"""A first start that is killed gives a working, empty store at the next start."""
# run.py: level=ci part=store

import contextlib
import shutil
import signal
import subprocess
import unittest

from harness.mode import IS_FULL
from harness.operating import run, s3_client, scratch_directory
from harness.ringfort import Process, Store, free_port

# A start makes each file visible with `rename`, so the states that a kill can leave lie between those calls.
KILLER = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <signal.h>
#include <stdlib.h>

static _Atomic int count;

int rename(const char *from, const char *to) {
    if (++count == atoi(getenv("KILL_AT_RENAME"))) raise(SIGKILL);
    return ((int (*)(const char *, const char *))dlsym(RTLD_NEXT, "rename"))(from, to);
}
"""
# Later kills are those of a store that has served, which other tests cover.
LAST_FILE = "object.ring.gz"


@unittest.skipUnless(shutil.which("clang"), "needs clang")
class FirstStartTests(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)
        self.library = self.scratch / "killer.so"
        command = ["clang", "-shared", "-fPIC", "-x", "c", "-", "-o", self.library]
        subprocess.run(command, input=KILLER, text=True, check=True)

    def kill_everywhere(self, make):
        """`make` returns a server that has not started, its data directory, and a function for its S3 keys."""
        for number in range(1, 200):
            folder = self.scratch / str(number)
            folder.mkdir()
            server, data, keys = make(folder)
            self.addCleanup(server.kill)
            prefix = server.prefix
            server.prefix = ("env", f"LD_PRELOAD={self.library}", f"KILL_AT_RENAME={number}", *prefix)
            with contextlib.suppress(AssertionError):
                server.start()
            if server.process.poll() is None:
                break
            self.assertEqual(server.process.returncode, -signal.SIGKILL, server.tail())
            is_last = (data / LAST_FILE).exists() and not IS_FULL
            server.prefix = prefix
            with self.subTest(killed_before=[path.name for path in folder.rglob("*.new")], number=number):
                server.start()
                self.assertEqual(list(folder.rglob("behind")), [])
                s3 = s3_client(server.port, *keys())
                self.assertEqual(s3.list_buckets()["Buckets"], [])
                s3.create_bucket(Bucket="demo")
                s3.put_object(Bucket="demo", Key="new", Body=b"text", IfNoneMatch="*")
                self.assertEqual(s3.get_object(Bucket="demo", Key="new")["Body"].read(), b"text")
                self.assertNotIn("device-", run("doctor", "--json", "--data", data).stdout)
            server.kill()
            shutil.rmtree(folder)
            if is_last:
                break
        self.assertTrue(10 < number < 199, number)

    def test_several_disks(self):
        def make(folder):
            store = Store(folder)
            store.arguments += ["--replicas", "1", "--device", str(folder / "a"), "--device", str(folder / "b")]
            return store, store.data, lambda: ("admin:admin", store.credentials()["AWS_SECRET_ACCESS_KEY"])

        self.kill_everywhere(make)

    def test_the_command_line_of_minio(self):
        def make(folder):
            port = free_port()
            server = Process(["minio", "server", folder / "data", f"--address=127.0.0.1:{port}"], folder, "minio")
            server.port = port
            server.prefix = ("env", "MINIO_ROOT_USER=ann", "MINIO_ROOT_PASSWORD=a-long-password", "MINIO_BROWSER=off")
            return server, folder / "data/.ringfort", lambda: ("ann", "a-long-password")

        self.kill_everywhere(make)
