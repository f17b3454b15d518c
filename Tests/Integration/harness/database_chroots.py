"""The agent and the engine of a database image as plain processes. Call `isolation.enter()` first."""

import functools
import itertools
import json
import pathlib
import subprocess
import uuid

from harness.database_guests import IMAGES
from harness.guest_channel import AgentError
from harness.ringfort import ROOT
from harness.waiting import eventually

BRIDGE, PREFIX = "databases", "10.77.0"
SECONDS = 180
NUMBERS = itertools.count(10)
BOOT = """set -e
cd "$1"
mount --bind "$2" data
mount -t proc none proc
for directory in run tmp dev; do mount -t tmpfs none $directory; done
mkdir -m 1777 dev/shm
for device in null zero urandom; do touch dev/$device; mount --bind /dev/$device dev/$device; done
touch run/has-address
cp "$3" run/chrooted_agent.py
exec chroot . env -i PATH=/usr/sbin:/usr/bin:/bin PYTHONPATH=/opt:/usr/lib/python3/dist-packages \
    python3.11 -S -B -X utf8 /run/chrooted_agent.py "$4"
"""


def run(*command):
    return subprocess.run([str(word) for word in command], check=True, capture_output=True, text=True).stdout


def make_bridge():
    run("ip", "link", "add", BRIDGE, "up", "type", "bridge")
    run("ip", "address", "add", f"{PREFIX}.1/24", "dev", BRIDGE)


@functools.cache
def unpack(engine, scratch):
    """The files of an engine's image."""
    subprocess.run([ROOT / "scripts/database-images/build", IMAGES, engine], check=True)
    disk, tree = scratch / "disk.raw", scratch / engine
    run("qemu-img", "convert", "-O", "raw", IMAGES / f"{engine}.qcow2", disk)
    offset = json.loads(run("sfdisk", "--json", disk))["partitiontable"]["partitions"][1]["start"] * 512
    tree.mkdir()
    run("debugfs", "-R", f"rdump / {tree}", f"{disk}?offset={offset}")
    disk.unlink()
    return tree


class Machine:
    """A guest on the bridge. Its volume is empty, or a copy of a directory."""

    def __init__(self, engine, scratch, source=None, mebibytes=1024):
        number = next(NUMBERS)
        self.name, self.address, self.volume_id = f"guest{number}", f"{PREFIX}.{number}", str(uuid.uuid4())
        self.tree, self.volume = unpack(engine, scratch), scratch / self.name
        self.volume.mkdir()
        run("mount", "-t", "tmpfs", "-o", f"size={mebibytes}m,mode=755", "none", self.volume)
        if source:
            run("cp", "-a", f"{source}/.", self.volume)
        run("ip", "netns", "add", self.name)
        run("ip", "link", "add", self.name, "up", "master", BRIDGE, "type", "veth", "peer", "eth0", "netns", self.name)
        for words in (f"address add {self.address}/24 dev eth0", "link set eth0 up", "link set lo up"):
            run("ip", "-n", self.name, *words.split())
        self.boot()

    def boot(self):
        agent = pathlib.Path(__file__).with_name("chrooted_agent.py")
        namespaces = f"nsenter --net=/run/netns/{self.name} unshare --mount --ipc --pid --kill-child".split()
        self.process = subprocess.Popen(
            [*namespaces, "sh", "-c", BOOT, "-", self.tree, self.volume, agent, self.volume_id],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )

    def power_off(self):
        self.process.kill()
        self.process.communicate()

    def remove(self):
        self.power_off()
        run("ip", "link", "delete", self.name)
        run("umount", "--lazy", self.volume)

    def __call__(self, method, **arguments):
        self.process.stdin.write(json.dumps({"id": "1", "method": method, "arguments": arguments}).encode() + b"\n")
        self.process.stdin.flush()
        response = json.loads(self.process.stdout.readline())
        if error := response.get("error"):
            raise AgentError(error["code"], error["message"])
        return response["result"]

    def logs(self):
        return "".join(self("read_log", name=name, limit=32768, tail=True)["text"] for name in ("guest", "error"))

    def wait(self, condition, what):
        try:
            return eventually(lambda: condition(status := self("status")) and status, what, SECONDS)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self('status')}\n{self.logs()[-5000:]}") from None

    def settle(self):
        return self.wait(lambda status: status["state"] == "running", "the engine runs")

    def snapshot(self):
        copy = self.volume.with_name(f"snapshot{next(NUMBERS)}")
        self("quiesce", timeout_ms=30_000)
        run("cp", "-a", self.volume, copy)
        self("resume")
        return copy
