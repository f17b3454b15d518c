"""Clients that go away while the store still looks up what it needs: nothing of them is left, and others are served."""
# run.py: level=ci part=store

import contextlib
import io
import json
import os
import pathlib
import signal
import socket
import struct
import tarfile
import time
import unittest

from harness import raw
from harness.cluster import Cluster
from harness.mode import IS_FULL

# What is known of a container is asked for anew after this time.
FACTS_SECONDS = 2.5
SIZE = 1_000_000
# Until nothing is left of an upload whose client is gone.
SETTLE_SECONDS = 10


def files_of(node):
    """What a process has open."""
    files = []
    for path in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir():
        # One that was closed meanwhile has no name any more.
        with contextlib.suppress(FileNotFoundError):
            files.append(os.readlink(path))
    return files


class GoneClientTests(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster().start()
        self.addCleanup(self.cluster.remove)
        self.client = self.cluster.client()
        self.addCleanup(self.client.close)
        self.assertEqual(self.client("PUT", "/c").status, 201)
        self.assertEqual(self.client("PUT", "/c/o", bytes(SIZE)).status, 201)

    def go_away(self, method, path, headers=(), body=b""):
        """Resets the connection while no storage node answers."""
        time.sleep(FACTS_SECONDS)
        for node in self.cluster.storage:
            node.signal(signal.SIGSTOP)
        lines = ["X-Auth-Token: " + self.client.token, f"Content-Length: {len(body)}", *headers]
        connection = raw.Connection(self.cluster.proxy.port)
        connection.sendall(raw.request(method, self.client.account + path, lines, body))
        time.sleep(0.3)
        self.reset(connection)
        for node in self.cluster.storage:
            node.signal(signal.SIGCONT)
        time.sleep(0.5)
        self.assertEqual(self.client("GET", "/c/o").body, bytes(SIZE))

    def reset(self, connection):
        """Returns when the proxy has noticed: until then it is right to go on with the request."""
        ends = tuple(f":{port:04X}" for port in (self.cluster.proxy.port, connection.socket.getsockname()[1]))

        def accepted():
            rows = (line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines())
            return [f"socket:[{row[9]}]" for row in rows if (row[1][-5:], row[2][-5:]) == ends and row[9] != "0"]

        name = self.wait_for(accepted, "the proxy takes the connection")[0]
        connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.close()
        self.wait_for(lambda: name not in files_of(self.cluster.proxy), "the proxy closes the connection")

    def wait_for(self, condition, what):
        deadline = time.monotonic() + SETTLE_SECONDS
        while not (found := condition()):
            self.assertLess(time.monotonic(), deadline, what)
            time.sleep(0.01)
        return found

    def open_files(self):
        """Of all nodes; not those of the index, which grow in number now and then."""
        return sorted(name for node in self.cluster.storage for name in files_of(node) if "/index/" not in name)

    def test_reads(self):
        for method in ("GET", "HEAD", "COPY"):
            self.go_away(method, "/c/o", ["Destination: c/copy"])

    def test_uploads(self):
        self.go_away("PUT", "/c/new", body=bytes(100))
        before = self.open_files()
        for _ in range(3):
            self.go_away("PUT", "/c/new", body=bytes(SIZE))
        # What a stopped node had taken in goes when it has seen that nobody wants it.
        deadline = time.monotonic() + SETTLE_SECONDS
        while len(self.open_files()) > len(before) and time.monotonic() < deadline:
            time.sleep(0.1)
        after = self.open_files()
        self.assertLessEqual(len(after), len(before), [before, after])

    def test_archives(self):
        for size in (100, SIZE):
            archive = io.BytesIO()
            with tarfile.open(fileobj=archive, mode="w") as tar:
                info = tarfile.TarInfo("new/file")
                info.size = size
                tar.addfile(info, io.BytesIO(bytes(size)))
            for path in ("", "/c") if IS_FULL else ("" if size == SIZE else "/c",):
                self.go_away("PUT", path + "?extract-archive=tar", body=archive.getvalue())

    def test_manifests(self):
        parts, delete = json.dumps([{"path": "/c/o"}]).encode(), "?multipart-manifest=delete"
        self.go_away("PUT", "/c/all?multipart-manifest=put", body=parts)
        self.assertEqual(self.client("PUT", "/c/all?multipart-manifest=put", parts).status, 201)
        for method, query in [("GET", ""), ("DELETE", delete), ("DELETE", delete + "&async=yes")]:
            self.go_away(method, "/c/all" + query)


if __name__ == "__main__":
    unittest.main()
