"""One real guest on a small disk, and the ways to stop it behind its owner's back. Call `isolation.enter()` first."""

import contextlib
import json
import os
import shutil
import signal
import subprocess

from harness.guests import BOOT_SECONDS, GuestAPI, GuestCloud, Shell
from harness.ringfort import ringfort
from harness.waiting import eventually


class FaultyGuest:
    """Each fault is a context manager. Its body runs from the moment at which the guest has stopped working."""

    def __init__(self, add_cleanup):
        self.cloud = cloud = GuestCloud()
        self.disk = cloud.scratch / "disk"
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", self.disk], check=True)
        add_cleanup(shutil.rmtree, cloud.scratch, ignore_errors=True)
        add_cleanup(subprocess.run, ["umount", "--lazy", self.disk])
        add_cleanup(cloud.remove)
        cloud.arguments += ["--device", str(self.disk), "--replicas", "1"]
        cloud.prefix = ("env", "RINGFORT_TEST_METERING=1")
        self.api = api = GuestAPI(cloud.start(), cloud.cloud_port)
        (network, public), key = api.routed_network(), api.key_pair()
        fields = {"flavorRef": api.flavor(ram=256), "networks": [{"uuid": network}], "key_name": "key"}
        self.id = api.boot(api.tiny_image(), name="shop", **fields)
        self.shell = Shell(api.floating_address(self.id, public), key)
        api.wait_for_console(self.id)

    def process(self, pid_file):
        return int((self.cloud.data / "hypervisor" / pid_file).read_text())

    @property
    def qemu(self):
        return self.process(f"run/qemu/ringfort-{self.id}.pid")

    def condition(self):
        return self.api.server(self.id).get("fault", {}).get("details")

    def findings(self):
        """Those of `doctor` that name the server."""
        report = json.loads(ringfort("doctor", "--json", "--data", self.cloud.data, check=False).stdout)
        return [one["check"] for one in report["findings"] if self.id in one["message"]]

    def wait_until_well(self):
        eventually(lambda: self.condition() is None, "the condition ends", BOOT_SECONDS)
        self.shell("true")

    def start_in_guest(self, script):
        self.shell(f"setsid sh -c '{script}' >/dev/null 2>&1 </dev/null &")

    def is_paused(self):
        command = ["virsh", "-c", "qemu+unix:///system?socket=libvirt-sock", "domstate", self.id]
        return "paused" in subprocess.check_output(command, cwd=self.cloud.data / "hypervisor/run", text=True)

    @contextlib.contextmanager
    def out_of_space(self):
        with (ballast := self.disk / "ballast").open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(self.disk).free - (150 << 20))
        self.shell("head -c 4194304 /dev/urandom >/run/block; rm -f /run/written")
        self.start_in_guest("for n in $(seq 60); do cp /run/block /file$n; sync; done; touch /run/written")
        eventually(self.is_paused, "the guest is paused", BOOT_SECONDS, pause=0.09)
        yield
        ballast.unlink()
        self.wait_until_well()
        eventually(lambda: self.shell("ls /run").count("written"), "the guest finishes its writes", BOOT_SECONDS)

    def panic(self, reboots):
        panics = self.api.console_log(self.id).count("Kernel panic")
        self.start_in_guest(
            f"echo {-1 if reboots else 0} >/proc/sys/kernel/panic; sleep 1; echo c >/proc/sysrq-trigger"
        )
        eventually(lambda: self.api.console_log(self.id).count("Kernel panic") > panics, "it panics", BOOT_SECONDS)

    @contextlib.contextmanager
    def panicked(self):
        self.panic(reboots=False)
        yield
        self.api.do(self.id, "reboot", type="HARD")
        self.wait_until_well()

    @contextlib.contextmanager
    def crashed(self):
        os.kill(self.qemu, signal.SIGKILL)
        yield
        self.wait_until_well()

    @contextlib.contextmanager
    def unresponsive(self):
        qemu = self.qemu
        os.kill(qemu, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(qemu, signal.SIGCONT)
        self.wait_until_well()

    @contextlib.contextmanager
    def hypervisor_unavailable(self):
        libvirt = self.process("libvirtd.pid")
        os.kill(libvirt, signal.SIGSTOP)
        try:
            yield
        finally:
            # The node's watchdog may have replaced it.
            with contextlib.suppress(ProcessLookupError):
                os.kill(libvirt, signal.SIGCONT)
        self.wait_until_well()
