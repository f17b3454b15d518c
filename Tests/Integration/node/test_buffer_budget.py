"""Stalled clients of both listeners draw on one memory budget, and other clients are still served."""
# run.py: level=test part=store

import contextlib
import re
import select
import socket
import unittest

from harness import raw
from harness.ringfort import Store, call, free_port, ringfort
from swift_api.test_swift_responses import archive, until

MIB = 1 << 20
BUDGET_MIB = 16


class BufferBudgetTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store, cls.cloud_port = Store(), free_port()
        cls.addClassCleanup(cls.store.remove)
        cls.store.arguments += ["--cloud-port", str(cls.cloud_port), "--buffer-memory", str(BUDGET_MIB)]
        cls.client = cls.store.start().client()
        cls.client("PUT", "/c")

    def setUp(self):
        until(lambda: self.metric("bytes") < MIB, "the buffers of earlier clients to be released")
        # An idle connection may be closed while memory is short.
        self.client.close()
        self.token = f"X-Auth-Token: {self.client.token}"

    def metric(self, name):
        page = call(self.store.port, "GET", "/metrics").body.decode()
        return float(re.search(rf"(?m)^ringfort_buffer_{name} (\S+)", page).group(1))

    def stall(self, port, data, count):
        """Clients that send `data` and then neither send nor read."""
        connections = []
        for _ in range(count):
            connection = raw.Connection(port, timeout=60)
            self.addCleanup(connection.close)
            connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            with contextlib.suppress(ConnectionError):
                connection.sendall(data)
            connections.append(connection)
        return connections

    def check_pressure(self, port, data, count, large_request):
        """Some of the stalled clients are refused and others evicted; small requests pass, and large ones again."""
        refusals, evictions = self.metric("refusals_total"), self.metric("evictions_total")
        connections = self.stall(port, data, count)
        until(lambda: self.metric("refusals_total") > refusals, "a refusal")
        self.assertLess(self.metric("bytes"), 1.5 * BUDGET_MIB * MIB)
        # Its idle connection may have been evicted.
        self.client.close()
        self.assertEqual(self.client("PUT", "/c/small", b"1").status, 201)
        self.assertEqual(self.client("GET", "/c/small").body, b"1")
        self.client.close()
        until(lambda: self.metric("evictions_total") > evictions, "an eviction")
        until(large_request, "a large request to be served")
        return connections

    def test_stalled_sign_ins(self):
        path, lines = "/identity/v3/auth/tokens", ["Content-Type: application/json", "Content-Length: 900000"]
        whole = raw.request("POST", path, lines, b" " * 900_000)
        stalled = self.check_pressure(
            self.cloud_port, whole[:-1], 16, lambda: raw.send(self.cloud_port, whole)[0] == 400
        )
        status, head, _ = self.first_response(stalled)
        self.assertEqual(status, 503)
        self.assertIn(b"Retry-After: 1", head)

    def first_response(self, connections):
        readable = select.select([connection.socket for connection in connections], [], [], 60)[0]
        return next(connection for connection in connections if connection.socket in readable).answer()

    def test_stalled_manifests(self):
        lines = [self.token, "Content-Length: 900000"]
        whole = raw.request("PUT", f"{self.client.account}/c/m?multipart-manifest=put", lines, b" " * 900_000)
        self.check_pressure(self.store.port, whole[:-1], 16, lambda: raw.send(self.store.port, whole)[0] == 400)

    def test_stalled_uploads(self):
        lines = [self.token, f"Content-Length: {2 * MIB}"]
        whole = raw.request("PUT", f"{self.client.account}/c/large", lines, bytes(2 * MIB))
        self.check_pressure(self.store.port, whole[:200_000], 24, lambda: raw.send(self.store.port, whole)[0] == 201)

    def test_stalled_downloads(self):
        self.assertEqual(self.client("PUT", "/c/download", bytes(12 * MIB)).status, 201)
        request = raw.request("GET", f"{self.client.account}/c/download", [self.token])
        self.check_pressure(self.store.port, request, 24, lambda: self.client("GET", "/c/download").status == 200)

    def test_stalled_listings(self):
        # JSON takes six bytes for a control character: the listing is more than a socket's buffers hold.
        names = [(f"{number:04}" + "\x01" * 1000, b"") for number in range(1000)]
        self.assertIn(b"Created: 1000\n", self.client("PUT", "/listed?extract-archive=tar", archive(names)).body)
        path = "/listed?format=json"
        request = raw.request("GET", self.client.account + path, [self.token])
        self.check_pressure(self.store.port, request, 6, lambda: self.client("GET", path).status == 200)

    def test_a_budget_out_of_range_is_refused(self):
        result = ringfort("up", "--data", self.store.scratch / "unused", "--buffer-memory", "1", check=False)
        self.assertNotEqual(result.returncode, 0)
        self.assertIn("--buffer-memory is a number of MiB from 16", result.stderr)


if __name__ == "__main__":
    unittest.main()
