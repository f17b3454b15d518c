"""A fresh Debian machine under real systemd: a container without a network, on a root of scripts/build-debian-host."""

import contextlib
import ctypes
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from harness.machines import LINKS, run
from harness.ringfort import ROOT
from harness.waiting import eventually

ROOTS = ROOT / ".build/hosts"
PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# Where systemd keeps track of its processes: a unified hierarchy, or both of a hybrid one.
HIERARCHIES = [
    path
    for path in map(pathlib.Path, ("/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"))
    if (path / "cgroup.procs").exists()
]


class DebianHost:
    def __init__(self, suite, plug_in=None):
        """`plug_in` gets the machine early in each boot, to give it network interfaces."""
        self.plug_in = plug_in
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-host-", dir="/var/tmp"))
        self.root = self.scratch / "root"
        self.name, self.data = suite, self.root / "var/lib/ringfort"
        self.process = self.systemd = None
        self.groups = [hierarchy / self.scratch.name for hierarchy in HIERARCHIES]
        subprocess.run(["cp", "--archive", "--reflink=auto", (ROOTS / suite).resolve(), self.root], check=True)

    def boot(self):
        for group in self.groups:
            group.mkdir()
        join = "".join(f"echo $$ >{group}/cgroup.procs; " for group in self.groups)
        # --private-network gives it a network namespace with nothing but a loopback device.
        command = ["systemd-nspawn", "--boot", "--private-network", "--register=no", "--keep-unit", "--capability=all"]
        command += ["--directory", self.root, "--machine", self.scratch.name.replace("_", "x"), "--console=pipe"]
        command += ["--timezone=off", "--resolv-conf=off"]
        with (self.scratch / "console.log").open("a") as log:
            self.process = subprocess.Popen(
                ["sh", "-ec", join + 'exec "$@"', "-", *command],
                env={**os.environ, "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1", "SYSTEMD_SECCOMP": "0"},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        eventually(self._find_systemd, "systemd to start", seconds=60)
        if self.plug_in:
            self.plug_in(self)
        eventually(lambda: self.state() in ("running", "degraded"), "the machine to boot", seconds=600, pause=0.5)
        return self

    def _find_systemd(self):
        assert self.process.poll() is None, (self.scratch / "console.log").read_text()
        found = subprocess.run(["pgrep", "-x", "-P", str(self.process.pid), "systemd"], capture_output=True).stdout
        self.systemd = int(found) if found else None
        return self.systemd

    def state(self):
        return self.run("systemctl is-system-running", check=False).stdout.strip()

    def command(self, script):
        enter = ["nsenter", "--target", str(self.systemd), "--mount", "--uts", "--ipc", "--net", "--pid", "--root"]
        return [*enter, "--wd", "env", "-i", PATH, "HOME=/root", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", script]

    def run(self, script, check=True, timeout=900):
        done = subprocess.run(
            self.command(script), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout
        )
        if check and done.returncode != 0:
            log = self.run("journalctl --lines=40 --unit='ringfort*'", check=False).stdout
            raise AssertionError(f"{script}: {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}\n{log}")
        return done

    def output(self, script):
        return self.run(script).stdout.strip()

    # As those of `machines.Machine`

    def ringfort(self, *words):
        return self.output(f"ringfort {' '.join(words)}")

    def status(self):
        done = self.run("ringfort status --json", check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def tail(self):
        script = "hostname; journalctl --lines=25 --unit=ringfort; tail -n 15 /var/lib/ringfort/control/*.log"
        return self.run(script, check=False).stdout

    @contextlib.contextmanager
    def network(self, name=None):
        """Sockets that this thread opens meanwhile belong to the machine's network, or to a namespace that it has."""
        process = pathlib.Path(f"/proc/{self.systemd}")
        path = process / "root" / "run/netns" / name if name else process / "ns/net"
        setns = ctypes.CDLL(None).setns
        with open("/proc/thread-self/ns/net") as own, open(path) as theirs:
            assert setns(theirs.fileno(), 0) == 0
            try:
                yield
            finally:
                assert setns(own.fileno(), 0) == 0

    def put(self, path, directory="/srv"):
        shutil.copy(path, self.root / directory.lstrip("/"))
        return f"{directory}/{pathlib.Path(path).name}"

    def power_off(self):
        self.run("systemctl poweroff", check=False)
        self.process.wait(timeout=600)
        self._remove_groups()

    def reboot(self):
        self.power_off()
        self.boot()

    def _remove_groups(self):
        for group in self.groups:
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)

    def cut_power(self):
        if self.process and self.process.poll() is None:
            # All of the container's processes end with its first one.
            os.kill(self.systemd or self.process.pid, signal.SIGKILL)
            self.process.wait(timeout=60)
        self._remove_groups()

    def remove(self):
        self.cut_power()
        shutil.rmtree(self.scratch)


def new_machine(suite, number):
    """On the switches of `machines.make_switches`."""

    def plug_in(host):
        inside = ("nsenter", "-t", host.systemd, "-n")
        for link in LINKS:
            cable = f"store-{number}-{link}"
            subprocess.run(["ip", "link", "delete", cable], capture_output=True)
            far_end = ("peer", f"eth{link}", "netns", host.systemd, "address", f"02:00:00:00:0{link}:0{number}")
            run("ip", "link", "add", cable, "master", f"switch{link}", "up", "type", "veth", *far_end)
            run("ethtool", "-K", cable, "tx", "off")
            run(*inside, "ethtool", "-K", f"eth{link}", "tx", "off")
        run(*inside, "ip", "address", "add", f"10.0.0.{number}/24", "dev", "eth0")
        run(*inside, "ip", "link", "set", "eth0", "up")

    host = DebianHost(suite, plug_in)
    host.name = f"store-{number}"
    (host.root / "etc/hostname").write_text(host.name + "\n")
    return host
