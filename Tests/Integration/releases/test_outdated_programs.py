"""Volume exports and nodes from before 1.0 are named, and nothing changes. Stand-ins play the old programs."""
# run.py: level=ci part=cluster

import contextlib
import hmac
import json
import os
import shutil
import socket
import socketserver
import struct
import subprocess
import tempfile
import threading
import unittest
import uuid

from harness.nodes import JoinTestCase
from harness.ringfort import BINARY, ROOT, free_port, ringfort

EVERY_RELEASE, SINCE_1_0 = b"ringfort storage wire client\0", b"welcome without an uptime"
OLD_PROTOCOL = 11
HELLO, CHALLENGE, PROOF = 1, 2, 3


def files(folder):
    return {path: path.read_bytes() for path in folder.iterdir() if path.is_file()}


def start_export(add_cleanup, folder, data, texts=(EVERY_RELEASE,), options=("--attachment", "a")):
    """A process with an export's command line, whose program has these texts and has been replaced since its start."""
    folder.mkdir(exist_ok=True)
    program = folder / "ringfort"
    shutil.copy("/bin/sh", program)
    with program.open("ab") as file:
        file.write(b"".join(texts))
    (folder / "volume").write_text("read line\n")
    process = subprocess.Popen(
        [program, "volume", "export", "--data", data, *options], cwd=folder, stdin=subprocess.PIPE
    )
    add_cleanup(lambda: process.returncode is None and process.communicate())
    program.unlink()
    return process


class ExportTests(JoinTestCase):
    def setUp(self):
        super().setUp()
        self.data = self.nodes[0].data
        defaults = self.scratch / "etc/default/ringfort"
        defaults.parent.mkdir(parents=True)
        defaults.write_text(f'# RINGFORT_DATA=/srv\nRINGFORT_DATA="{self.data}"\n')

    def checks(self):
        """The program's verdict and the package's."""
        environment = {**os.environ, "DPKG_ROOT": str(self.scratch)}
        script = [ROOT / "packaging/preinst", "upgrade", "1.0.0"]
        return (
            ringfort("upgrade", "check", "--data", self.data, check=False),
            subprocess.run(script, env=environment, capture_output=True, text=True, timeout=60),
        )

    def assert_may_upgrade(self):
        self.assertEqual([(done.returncode, done.stderr) for done in self.checks()], [(0, "")] * 2)

    def test_their_servers_are_named_until_they_have_ended(self):
        server = str(uuid.uuid4())
        exports = [start_export(self.addCleanup, self.scratch / server, self.data) for _ in range(2)]
        exports.append(start_export(self.addCleanup, self.scratch / "home", f"../{self.data.name}", options=()))
        program, package = self.checks()
        self.assertEqual((program.returncode, package.returncode), (1, 1))
        self.assertEqual(program.stderr, f"Error: {package.stderr}")
        self.assertEqual(package.stderr.splitlines()[1:-1], [f"  process {exports[2].pid}", f"  server {server}"])
        self.assertIn("stop those servers", package.stderr)
        for export in exports:
            export.communicate()
        self.assert_may_upgrade()

    def test_a_node_does_not_start_beside_one(self):
        node = self.nodes[0]
        self.assertEqual(node.stop(), 0)
        server = str(uuid.uuid4())
        export = start_export(self.addCleanup, self.scratch / server, self.data)
        before = files(self.data)
        with self.assertRaisesRegex(AssertionError, f"would freeze with this version:\n  server {server}\n"):
            node.again("up")
        self.assertEqual(files(self.data), before)
        export.communicate()
        node.again("up")

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_root_finds_its_own_exports_of_a_service_users_directory(self):
        data = self.enterContext(tempfile.TemporaryDirectory())
        for path in shutil.copy(self.data / "cluster.json", data), data:
            shutil.chown(path, "nobody")
        export = start_export(self.addCleanup, self.scratch / "root", data, options=())
        self.assertIn(f"  process {export.pid}\n", ringfort("upgrade", "check", "--data", data, check=False).stderr)

    def test_other_processes_do_not_count(self):
        start_export(self.addCleanup, self.scratch / "current", self.data, texts=(EVERY_RELEASE, SINCE_1_0))
        # The tarball's launcher may start the program through its own dynamic loader.
        start_export(self.addCleanup, self.scratch / "loader", self.data, texts=())
        start_export(self.addCleanup, self.scratch / "other", self.scratch / "other")
        self.assert_may_upgrade()

    def test_this_program_has_the_text_that_is_searched_for(self):
        self.assertEqual(subprocess.run(["grep", "-qaF", SINCE_1_0, BINARY]).returncode, 0)


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def send_frame(connection, kind, payload):
    header = struct.pack(">IBBBBIII", len(payload), kind, 0, 1, 0, 0, 0, crc32c(payload))
    connection.sendall(header + struct.pack(">I", crc32c(header)) + payload)


def read_frame(connection):
    """The payload, or None if the peer has closed."""
    header = connection.recv(24, socket.MSG_WAITALL)
    return connection.recv(int.from_bytes(header[:4]), socket.MSG_WAITALL) if header else None


def with_length(data):
    return struct.pack(">H", len(data)) + data


class OldServer(socketserver.ThreadingTCPServer):
    """The start of an old node's handshake. It keeps what clients send after its challenge."""

    allow_reuse_address = daemon_threads = True

    def __init__(self, port):
        super().__init__(("127.0.0.1", port), None)
        self.received = []
        threading.Thread(target=self.serve_forever).start()

    def finish_request(self, connection, address):
        with contextlib.suppress(ConnectionError):
            hello = read_frame(connection)
            if hello and int.from_bytes(hello[4:6]) <= OLD_PROTOCOL:
                send_frame(connection, CHALLENGE, struct.pack(">H", OLD_PROTOCOL) + with_length(os.urandom(32)))
                self.received += filter(None, [read_frame(connection)])

    def close(self):
        self.shutdown()
        self.server_close()


class PeerTests(JoinTestCase):
    def prepare(self, first):
        # The stand-ins have no TLS.
        first.places.append("--no-encrypt")

    def replace_second_node(self):
        second, port = self.node("two"), free_port()
        second.places[-1] = port
        second.join(self.nodes[0].token("--role", "proxy"))
        self.assertEqual(second.stop(), 0)
        server = OldServer(port)
        self.addCleanup(server.close)
        return server

    def report(self, command):
        done = ringfort(command, "--data", self.nodes[0].data, check=False)
        return done.stdout + done.stderr

    def test_an_old_node_is_named_and_gets_nothing(self):
        server = self.replace_second_node()
        for command in "status", "doctor":
            self.assertIn("Node two runs a release before 1.0", self.report(command))
        self.nodes[0].wait_for_log("A node runs a release before 1.0", lines=0)
        self.assertEqual(server.received, [])
        # An upgraded node starts all the same.
        self.assertEqual(self.nodes[0].stop(), 0)
        self.nodes[0].again("up")

    def test_a_first_start_waits_until_the_old_nodes_have_stopped(self):
        first = self.nodes[0]
        server = self.replace_second_node()
        self.assertEqual(first.stop(), 0)
        identity = first.data / "cluster.json"
        identity.write_text(json.dumps(json.loads(identity.read_text()) | {"version": 1}))
        before = files(first.data)
        with self.assertRaisesRegex(AssertionError, "These nodes run a release before 1.0, .*: two"):
            first.again("up")
        self.assertEqual(files(first.data), before)
        server.close()
        ringfort("upgrade", "check", "--data", first.data)

    def test_an_old_export_on_another_machine_is_reported(self):
        identity = json.loads((self.nodes[0].data / "cluster.json").read_text())
        hello = b"RFW1" + struct.pack(">HH", 2, OLD_PROTOCOL)
        hello += with_length(identity["cluster_id"].encode()) + with_length(os.urandom(32))
        self.assertNotIn("before 1.0", self.report("doctor"))
        (node,) = self.nodes[0].status()["nodes"]
        with socket.create_connection(("127.0.0.1", node["storage_port"]), timeout=10) as connection:
            send_frame(connection, HELLO, hello)
            signed = EVERY_RELEASE + hello + read_frame(connection)
            send_frame(connection, PROOF, hmac.digest(bytes.fromhex(identity["key"]), signed, "sha256"))
            self.assertIsNone(read_frame(connection))
        self.nodes[0].wait_for_log("Rejected a node, proxy or volume export of a release before 1.0")
        for command in "status", "doctor":
            self.assertIn("before 1.0 was rejected from 127.0.0.1", self.report(command))
        self.assertFalse(self.nodes[0].status()["healthy"])


if __name__ == "__main__":
    unittest.main()
