"""Real guests for tests: a one-host cloud, images, and SSH. Call `isolation.enter()` first."""

import os
import pathlib
import re
import signal
import struct
import subprocess

from harness import ringfort as program
from harness.compute_api import ComputeAPI
from harness.network_hosts import EXTERNAL_NETWORK, Hypervisor
from harness.ringfort import ROOT
from harness.waiting import eventually

GUEST = ROOT / ".build/guest"
# An emulated guest needs ten seconds of processor time to boot, and the machine may be busy.
BOOT_SECONDS = 420
# A hypervisor starts OVN and libvirt before it is ready.
program.START_SECONDS = 240


def print_code(text):
    """Machine code that prints the text on the serial port."""
    return b"\xba\xf8\x03" + b"".join(struct.pack("BBB", 0xB0, byte, 0xEE) for byte in text.encode())


def boot_sector(text):
    """A boot sector that prints the text on the serial port and halts. It takes a guest about a second."""
    return (print_code(text) + b"\xfa\xf4").ljust(510, b"\0") + b"\x55\xaa"


def assert_isolated(test, pid_files, guests, servers):
    """Each server's QEMU has a user of its own, who can open that guest's disks and nothing of another guest's.

    `pid_files` is libvirt's directory of running domains, and `guests` holds the guests' directories.
    """
    statuses = [pathlib.Path(f"/proc/{(pid_files / f'ringfort-{one}.pid').read_text()}/status") for one in servers]
    identities = [re.search(r"Uid:\s(\d+).*\nGid:\s(\d+)", status.read_text()).groups() for status in statuses]
    test.assertEqual([len(set(ids) - {"0"}) for ids in zip(*identities, strict=True)], [len(servers)] * 2)
    for server, (user, group) in zip(servers, identities, strict=True):
        for other in servers:
            names = [str(path.relative_to(guests / other)) for path in (guests / other).rglob("*") if not path.is_dir()]
            # Connecting to a socket takes the right to write it.
            script = 'for name; do if [ -w "$name" ] || [ -r "$name" -a ! -S "$name" ]; then echo "$name"; fi; done'
            identity = ("setpriv", f"--reuid={user}", f"--regid={group}", "--clear-groups")
            command = [*identity, "sh", "-c", script, "-", *names]
            opened = set(subprocess.check_output(command, cwd=guests / other, text=True).split())
            disks = {name for name in opened if name.endswith(".nbd")}
            test.assertTrue(disks if other == server else not opened, (server, other, opened))


def kill_recorded(pid_file):
    """Kills the process that a node has recorded in one of its files."""
    os.kill(int(pid_file.read_text()), signal.SIGKILL)


class GuestCloud(Hypervisor):
    """One hypervisor with the external network `public`, which the test process reaches."""

    def __init__(self):
        super().__init__("--external-network", EXTERNAL_NETWORK)


class GuestAPI(ComputeAPI):
    def tiny_image(self, **fields):
        return self.public_image((GUEST / "guest.qcow2").read_bytes(), disk_format="qcow2", **fields)

    def console_log(self, server):
        return self("POST", f"servers/{server}/action", {"os-getConsoleOutput": {}})["output"]

    def wait_for_console(self, server, text="guest: ready", seconds=BOOT_SECONDS):
        try:
            eventually(lambda: text in self.console_log(server), f"the guest prints {text!r}", seconds, pause=1)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.console_log(server)[-3000:]}\n{self.node.tail()}") from None

    def console_url(self, server, protocol):
        request = {"protocol": protocol, "type": {"vnc": "novnc", "serial": "serial"}[protocol]}
        url = self("POST", f"servers/{server}/remote-consoles", {"remote_console": request})["remote_console"]["url"]
        return url.replace("http://", "ws://")

    def wait_for_status(self, server, status):
        eventually(lambda: self.server(server)["status"] == status, f"the server is {status}", BOOT_SECONDS, pause=1)

    def allow_ingress(self):
        """Opens the project's default security group to all of IPv4."""
        groups = self("GET", f"/networking/v2.0/security-groups?name=default&project_id={self.project}")
        self.neutron("security_group_rule", security_group_id=groups["security_groups"][0]["id"], direction="ingress")

    def routed_network(self):
        """A network with a router to `public`. Returns the ids of both."""
        public = self("GET", "/networking/v2.0/networks?name=public")["networks"][0]["id"]
        network = self.network()
        subnet = self("GET", f"/networking/v2.0/networks/{network}")["network"]["subnets"][0]
        router = self.neutron("router", external_gateway_info={"network_id": public})["id"]
        self("PUT", f"/networking/v2.0/routers/{router}/add_router_interface", {"subnet_id": subnet})
        self.allow_ingress()
        return network, public

    def floating_address(self, server, public):
        port = self.ports(f"device_id={server}")[0]["id"]
        return self.neutron("floatingip", floating_network_id=public, port_id=port)["floating_ip_address"]

    def key_pair(self, name="key"):
        """Registers a new key, and returns the file with its private half."""
        path = self.node.data.parent / name
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
        self("POST", "os-keypairs", {"keypair": {"name": name, "public_key": path.with_suffix(".pub").read_text()}})
        return path


class Shell:
    """Runs commands in a guest through SSH. `prefix` can enter the namespace from which the guest is reached."""

    def __init__(self, address, key, user="root", prefix=()):
        options = ("BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "ConnectTimeout=60")
        self.command = [*prefix, "ssh", "-F", "none", "-i", key, *(f"-o{option}" for option in options)]
        self.command.append(f"{user}@{address}")

    def attempt(self, script):
        return subprocess.run(
            [*self.command, script], capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=BOOT_SECONDS
        )

    def __call__(self, script):
        """Tries again while SSH cannot connect, so the script must be safe to repeat."""

        def connected():
            done = self.attempt(script)
            return done if done.returncode != 255 else None

        done = eventually(connected, "SSH connects", BOOT_SECONDS, pause=1)
        assert done.returncode == 0, (script, done.stdout, done.stderr)
        return done.stdout.strip()

    def boot_id(self):
        return self("cat /proc/sys/kernel/random/boot_id")

    def disk_of(self, volume):
        """The device of a volume, once the guest has noticed it."""
        search = f"grep -l {volume[:20]} /sys/block/vd*/serial | cut -d/ -f4"
        name = eventually(lambda: self(search), "the guest finds the disk", BOOT_SECONDS, pause=1)
        return f"/dev/{name}"
