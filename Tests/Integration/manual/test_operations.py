"""Runs every command of the manual's pages on deployment, upgrades and operations on a small cluster, in their order."""
# run.py: level=ci part=cluster

import collections
import pathlib
import re
import shlex
import shutil
import tempfile
import unittest

from harness import manual
from harness.ringfort import free_port, ringfort
from harness.nodes import Node
from harness.nodes import make_builders

PAGES = ("deployment.md", "upgrade.md", "operations.md")
OBJECTS = 40
# The clusters of the page would wait for half a minute between two comparisons.
REPLICATE = ["--replicate-every", "1"]
WATCH_SECONDS = 60


def commands():
    """Pairs of a machine and a command line."""
    machine = None
    blocks = (block for page in PAGES for block in manual.shell_blocks(f"{page}"))
    for line in "".join(filter(manual.names_its_machine, blocks)).splitlines():
        if found := re.fullmatch(r"# on (\S+)", line):
            machine = found.group(1)
        else:
            yield machine, line


class OperationsTests(unittest.TestCase):
    def setUp(self):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-operations-"))
        self.addCleanup(shutil.rmtree, self.scratch, ignore_errors=True)
        # Where disks are mounted.
        (self.scratch / "disks").mkdir()
        self.nodes, self.token = {}, None
        # What each machine has in /etc/default/ringfort.
        self.variables = collections.defaultdict(dict)

    def test_the_page(self):
        seen = set()
        for machine, line in commands():
            with self.subTest(machine=machine, line=line):
                words = shlex.split(line)
                seen.add(" ".join(words[:3]))
                self.run_line(machine, words)
        # A page that was not understood would pass as well.
        self.assertGreater(len(seen), 20)
        for command in ("node remove", "device replace", "user set-key", "rebalance pace", "verify AUTH_admin/photos"):
            self.assertTrue(any(command in line for line in seen), command)
        self.check()

    def run_line(self, machine, words):
        match words:
            # These write the service's variables and start it. test_systemd.py has `init` itself.
            case ["ringfort", "init", "--yes", "--listen", address]:
                self.variables[machine]["RINGFORT_LISTEN"] = address
                self.start_first_time(machine)
            case ["ringfort", "init", "--yes", "--join", url, "--token", token]:
                self.variables[machine] |= {"RINGFORT_JOIN_URL": url, "RINGFORT_TOKEN": token}
                self.variables[machine]["RINGFORT_LISTEN"] = f"10.0.0.{machine[-1]}"
                self.start_first_time(machine)
            case ["systemctl", "stop", "ringfort"]:
                self.assertEqual(self.nodes[machine].stop(), 0)
            case ["systemctl", "start", "ringfort"]:
                self.nodes[machine].start()
            case ["ringfort", "node", "remove", *_, name, "--force"] | ["ringfort", "node", "forget", *_, name]:
                # These are for a machine that is lost.
                self.nodes.pop(name).kill()
                self.run_here(machine, words)
            case ["ringfort", *_]:
                self.run_here(machine, words)
            case _:
                self.fail(f"no test knows how to run {words}")

    def start_first_time(self, machine):
        """As the systemd unit does, with addresses of this machine."""
        node = self.nodes[machine] = self.node(machine)
        first, variables = self.nodes["store-1"], self.variables[machine]
        actual = {f"10.0.0.{machine[-1]}": "127.0.0.1", "https://10.0.0.1:8080": first.url, "TOKEN": self.token}
        node.prefix = ["env", f"RINGFORT_DATA={node.data}", *(f"{name}={actual[value]}" for name, value in variables.items())]
        node.arguments = ["join" if "RINGFORT_JOIN_URL" in variables else "up", "--name", machine, *REPLICATE]
        node.arguments += ["--port", str(node.port), "--storage-port", str(free_port())]
        if node is first:
            make_builders(node.data)
        node.start()
        if node is first:
            self.upload()

    def run_here(self, machine, words):
        words = [w.replace("/disks/", f"{self.scratch}/disks/") for w in words[1:]] + ["--data", self.nodes[machine].data]
        if "--watch" in words:
            words += ["--timeout", str(WATCH_SECONDS)]
        done = ringfort(*words, timeout=WATCH_SECONDS + 10)
        if words[:2] == ["token", "create"]:
            self.token = done.stdout.strip()

    def node(self, name):
        node = Node(self.scratch, name, self.nodes.get("store-1"))
        self.addCleanup(node.kill)
        return node

    def upload(self):
        client = self.nodes["store-1"].client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/photos").status, 201)
        for name, body in self.objects():
            self.assertEqual(client("PUT", f"/photos/{name}", body).status, 201)

    @staticmethod
    def objects():
        return [("cat.jpg", b"cat" * 100_000)] + [(f"{n}.jpg", f"{n}".encode() * 3000) for n in range(OBJECTS)]

    def check(self):
        """After all that, everything is there, on the one node that is left."""
        client = self.nodes["store-1"].client()
        self.addCleanup(client.close)
        for name, body in self.objects():
            answer = client("GET", f"/photos/{name}")
            self.assertEqual((answer.status, answer.body), (200, body), name)


if __name__ == "__main__":
    unittest.main()
