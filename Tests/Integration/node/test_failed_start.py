"""A node whose start fails leaves no listener, descriptor, lock, thread or child process, even before it exits.

With RINGFORT_TEST_FAIL_PART, the development build names its parts, fails at one, and waits once all have stopped.
"""
# run.py: level=test part=store

import collections
import concurrent.futures
import contextlib
import os
import pathlib
import re
import signal
import socket
import subprocess
import time
import unittest

from harness.mode import IS_FULL
from harness.ringfort import BINARY, START_SECONDS, Store, call, free_port

STOPPED = "all parts have stopped"
# Of the whole process: the log, signals, the scheduler of repeated work, and libdispatch, which ends event loops.
PROCESS_THREADS = re.compile(r"^(log|signals|tasks|task watchdog)$|qos|[Dd]ispatch|Queue$|manager$")
DISPATCH_DESCRIPTORS = collections.Counter(f"anon_inode:[{kind}]" for kind in ("eventpoll", "eventfd", "timerfd"))
# A closed device has no lock and no thread, but its segments stay open while a stopped worker refers to it.
SEGMENT = re.compile(r"/devices/[^/]+/log/")
# Some threads are told to end and are not waited for.
SETTLE_SECONDS = 15
NODES_AT_ONCE = 4


def read_all(folder, file, read):
    """Reads `folder/NUMBER/file` for each number, except those that vanish meanwhile."""
    found = []
    for name in filter(str.isdigit, os.listdir(folder)):
        with contextlib.suppress(OSError):
            found.append((int(name), read(pathlib.Path(folder, name, file))))
    return found


def text(path):
    return path.read_text(errors="replace").strip()


class Node(Store):
    """A cloud of one node that is inspected between its stop and its exit."""

    def __init__(self):
        super().__init__()
        self.cloud_port, self.storage_port = free_port(), free_port()
        self.arguments[self.arguments.index("--storage-port") + 1] = str(self.storage_port)
        self.arguments += ["--cloud-port", str(self.cloud_port), "--devices", "1", "--replicas", "1"]

    def launch(self, failing_part="none"):
        self.log = self.scratch / "inspected.log"
        environment = {**os.environ, "RINGFORT_TEST_FAIL_PART": failing_part}
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [BINARY, *self.arguments], stdin=subprocess.PIPE, stdout=log, stderr=log, env=environment
            )

    def wait_for(self, line):
        deadline = time.monotonic() + START_SECONDS
        while line not in self.tail(0):
            assert self.process.poll() is None and time.monotonic() < deadline, f"no {line!r} in:\n{self.tail()}"
            time.sleep(0.02)

    def leftovers(self):
        pid = self.process.pid
        files = collections.Counter(file for number, file in read_all(f"/proc/{pid}/fd", "", os.readlink) if number > 2)
        found = [f"descriptor {file}" for file in files - DISPATCH_DESCRIPTORS if not SEGMENT.search(file)]
        for thread, name in read_all(f"/proc/{pid}/task", "comm", text):
            if thread != pid and not PROCESS_THREADS.search(name):
                found.append(f"thread {name}")
        for _, status in read_all("/proc", "status", text):
            if f"\nPPid:\t{pid}\n" in status:
                found.append(f"child {status.split()[1]}")
        for _, details in read_all(f"/proc/{pid}/fdinfo", "", text):
            found += [f"lock {lock}" for lock in re.findall(r"^lock:\s*(.+)", details, re.MULTILINE)]
        return found + [f"file {name}" for name in ("node.json", "health.json") if (self.data / name).exists()]

    def expect_clean_exit(self, code, message):
        self.wait_for(STOPPED)
        deadline = time.monotonic() + SETTLE_SECONDS
        while found := self.leftovers():
            assert time.monotonic() < deadline, f"left after {message!r}: {found}\n{self.tail(10)}"
            time.sleep(0.05)
        assert self.process.poll() is None, f"it ended before the inspection:\n{self.tail()}"
        self.process.stdin.close()
        assert self.wait() == code and message in self.tail(0), f"exit code {self.process.returncode}:\n{self.tail()}"

    def serve_and_stop(self):
        """Returns the names of the parts."""
        self.launch()
        self.wait_for("ready http")
        assert call(self.cloud_port, "GET", "/identity/v3").status == 200
        kinds = {item.split()[0] for item in self.leftovers()}
        assert kinds >= {"descriptor", "thread", "lock", "file"}, f"the inspection of a running node finds {kinds}"
        self.signal(signal.SIGTERM)
        self.expect_clean_exit(0, "Stopping")
        # The first part may execute the program again, for huge pages.
        log = self.tail(0)
        return re.findall(r"^part: (.+)$", log[log.rindex("part: process\n") :], re.MULTILINE)


@unittest.skipIf(IS_FULL, "only the development build can fail a part")
class FailedStartTests(unittest.TestCase):
    def node(self):
        node = Node()
        self.addCleanup(node.remove)
        return node

    def test_each_part_fails_in_turn(self):
        def fail_share(index, node):
            parts = node.serve_and_stop()
            self.assertEqual(len(parts), len(set(parts)), parts)
            self.assertLess({"process", "devices", "proxy", "cloud/services/compute/host"}, set(parts))
            for part in parts[index::NODES_AT_ONCE]:
                node.launch(part)
                node.expect_clean_exit(1, f"a test has failed the part {part}")
            self.assertEqual(node.serve_and_stop(), parts)

        nodes = [self.node() for _ in range(NODES_AT_ONCE)]
        with concurrent.futures.ThreadPoolExecutor(NODES_AT_ONCE) as pool:
            list(pool.map(fail_share, range(NODES_AT_ONCE), nodes))

    def test_a_port_is_taken(self):
        node = self.node()
        node.serve_and_stop()
        for port in (node.storage_port, node.port, node.cloud_port):
            with socket.create_server(("127.0.0.1", port)):
                node.launch()
                node.expect_clean_exit(1, f"can't listen on 127.0.0.1:{port}")

    def test_a_database_is_damaged(self):
        node = self.node()
        node.serve_and_stop()
        (node.data / "cloud/compute.db").write_bytes(b"no database " * 1000)
        node.launch()
        node.expect_clean_exit(1, "not a database")
