"""Machines in namespaces of their own, whose power and cables a test can pull. Call `isolation.enter()` first.

Each has its own processes, host name and /run. eth0 is for the nodes, eth1 is on the external network, and eth2 carries
the tunnels. The test process is on the switches between them.
"""

import json
import os
import pathlib
import signal
import subprocess
import time

from harness.ringfort import BINARY

VIRTUAL_IP, EXTERNAL_NETWORK = "10.0.0.100", "172.24.4.0/24"
LINKS = range(3)
METRICS_TOKEN = "the-metrics-token"
READY_SECONDS = 400


def run(*command):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode == 0, (command, done.stdout, done.stderr)
    return done.stdout.strip()


def wait_until(condition, what, seconds=READY_SECONDS, pause=0.5):
    """Returns the condition's first true value."""
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(pause)
    return value


def make_switches():
    for link in LINKS:
        # A bridge without an address of its own changes it when a cable is pulled.
        run("ip", "link", "add", f"switch{link}", "address", f"02:00:00:00:0{link}:fe", "up", "type", "bridge")
    run("ip", "address", "add", "10.0.0.254/24", "dev", "switch0")
    run("ip", "address", "add", "172.24.4.1/24", "dev", "switch1")
    run("ethtool", "-K", "switch1", "tx", "off")


class Machine:
    """With `disk_size`, its disk is a tmpfs of that size, which can be filled."""

    def __init__(self, scratch, number, disk_size=None):
        self.number, self.name, self.address = number, f"store-{number}", f"10.0.0.{number}"
        self.folder = scratch / self.name
        self.disk = self.folder / "disk"
        self.data = self.disk / "data"
        self.disk.mkdir(parents=True)
        if disk_size:
            run("mount", "-t", "tmpfs", "-o", f"size={disk_size},mode=755", "tmpfs", self.disk)
        self.has_own_disk = bool(disk_size)
        self.program, self.arguments = BINARY, None
        self.system = self.init = self.node = None

    def remove(self):
        if self.system:
            self.power_off()
        if self.has_own_disk:
            run("umount", "--lazy", self.disk)

    # Commands

    def command(self, *words):
        entry = ("nsenter", "-t", self.init, "-n", "-p", "-m", "-u", "env", f"RINGFORT_DATA={self.data}")
        return list(map(str, (*entry, f"RINGFORT_METRICS_TOKEN={METRICS_TOKEN}", *words)))

    def run(self, *words):
        return run(*self.command(*words))

    def ringfort(self, *words):
        return self.run(self.program, *words)

    def status(self):
        """None while the node does not respond."""
        done = subprocess.run(self.command(self.program, "status", "--json"), capture_output=True, text=True)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def problems(self):
        """The checks of the problems that `doctor` reports."""
        done = subprocess.run(self.command(self.program, "doctor", "--json"), capture_output=True, text=True)
        return {one["check"] for one in json.loads(done.stdout)["findings"] if one["severity"] == "problem"}

    def control(self, *words):
        return json.loads(self.ringfort("control", *words, "--json"))

    def tail(self):
        logs = (self.folder / "log", *self.data.glob("control/*.log"))
        return "\n".join(
            f"--- {log}\n" + "".join(log.read_text(errors="replace").splitlines(True)[-25:]) for log in logs
        )

    # The node

    def start(self, *arguments):
        """Without arguments, as it was started last. Like the service, it is restarted when it fails."""
        self.arguments = arguments or self.arguments
        script = 'pid=$1; shift; while :; do "$@" & echo $! >"$pid"; wait $! && break; sleep 2; done'
        command = self.command("sh", "-c", script, "sh", self.folder / "pid", self.program, *self.arguments)
        with (self.folder / "output").open("w") as output, (self.folder / "log").open("a") as log:
            self.node = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=log)

    def wait_until_ready(self):
        try:
            wait_until(lambda: (self.folder / "output").read_text().startswith("ready"), f"{self.name} is ready")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.tail()}") from None

    def stop(self):
        self.run("kill", (self.folder / "pid").read_text().strip())
        self.node.wait(120)

    # Faults

    def power_on(self):
        booted = self.folder / "booted"
        booted.unlink(missing_ok=True)
        script = f"""hostname {self.name}; mount -t tmpfs -o mode=755 tmpfs /run; mount -t tmpfs tmpfs /dev/shm
            ip link set lo up; touch "$0"; while :; do sleep 3600 & wait; done"""
        namespaces = ("--net", "--pid", "--mount-proc", "--uts", "--kill-child")
        self.system = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "unshare", *namespaces, "bash", "-c", script, booted],
            stderr=subprocess.DEVNULL,
        )
        wait_until(booted.exists, f"{self.name} boots", pause=0.02)
        self.init = int(run("pgrep", "-P", self.system.pid))
        for link in LINKS:
            cable, mac = f"{self.name}-{link}", f"02:00:00:00:0{link}:{self.number:02}"
            far_end = ("peer", f"eth{link}", "netns", self.init, "address", mac)
            run("ip", "link", "add", cable, "master", f"switch{link}", "up", "type", "veth", *far_end)
            # Open vSwitch's userspace datapath fills in no checksums.
            run("ethtool", "-K", cable, "tx", "off")
            self.run("ethtool", "-K", f"eth{link}", "tx", "off")
        self.run("sh", "-ec", f"ip address add {self.address}/24 dev eth0; ip link set eth0 up")
        if self.arguments:
            self.start()

    def power_off(self):
        # The cables go first, so that no peer is told.
        self.cut_off()
        os.kill(self.init, signal.SIGKILL)
        for link in LINKS:
            subprocess.run(["ip", "link", "delete", f"{self.name}-{link}"], capture_output=True)
        self.system.wait()
        if self.node:
            self.node.kill()
            self.node.wait()
        self.system = self.init = self.node = None

    def cut_off(self):
        for link in LINKS:
            run("ip", "link", "set", f"{self.name}-{link}", "nomaster")

    def reconnect(self):
        for link in LINKS:
            run("ip", "link", "set", f"{self.name}-{link}", "master", f"switch{link}")

    def processes(self):
        return [int(word) for word in run("pgrep", "--ns", self.init, "--nslist", "pid").split()]

    def find(self, pattern):
        """Its processes whose command lines match."""
        command = ["pgrep", "--ns", str(self.init), "--nslist", "pid", "-f", pattern or "."]
        return [int(word) for word in subprocess.run(command, capture_output=True, text=True).stdout.split()]

    def signal_all(self, number):
        # nsenter would stop with its child, and the node is such a child's child.
        spared = {self.init, *map(int, run("pgrep", "-P", self.node.pid).split())}
        for process in set(self.processes()) - spared:
            try:
                os.kill(process, number)
            except ProcessLookupError:
                continue

    def freeze(self):
        """The kernel of a frozen machine does not respond either."""
        self.cut_off()
        self.signal_all(signal.SIGSTOP)

    def thaw(self):
        self.reconnect()
        self.signal_all(signal.SIGCONT)

    def fill_disk(self):
        subprocess.run(["dd", "if=/dev/zero", f"of={self.disk}/ballast", "bs=1M"], capture_output=True)

    def free_disk(self):
        (self.disk / "ballast").unlink()

    def memory(self):
        """The proportional set size of each program, in MiB."""
        sizes = {}
        for process in self.processes():
            folder = pathlib.Path(f"/proc/{process}")
            try:
                name, lines = (folder / "comm").read_text().strip(), (folder / "smaps_rollup").read_text().splitlines()
            except OSError:
                continue
            sizes[name] = (
                sizes.get(name, 0) + sum(int(line.split()[1]) for line in lines if line.startswith("Pss:")) / 1024
            )
        return sizes
