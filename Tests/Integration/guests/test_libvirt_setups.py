"""Hypervisors on machines with no libvirt, and with a libvirt of their own."""
# run.py: level=test part=guests

import pathlib
import shutil
import subprocess
import tempfile
import unittest

from harness import isolation
from harness.cloud import Cloud
from harness.guests import GuestAPI, assert_isolated, boot_sector
from harness.mode import IS_FULL, full_only
from harness.network_hosts import Hypervisor, clean_host, run
from harness.ringfort import ringfort
from harness.waiting import eventually

VIRSH = ("virsh", "-q", "-c", "qemu:///system")


def setUpModule():
    isolation.enter()


class SetupTests(unittest.TestCase):
    def mount(self, *arguments):
        """Only this process and its children see it."""
        run("mount", *arguments)
        self.addCleanup(run, "umount", "--lazy", arguments[-1])

    def test_without_libvirt_the_cloud_runs_and_a_hypervisor_is_refused(self):
        self.mount("--bind", "/dev/null", next(pathlib.Path("/usr/lib").glob("*/libvirt.so.0")).resolve())
        cloud = Cloud()
        self.addCleanup(cloud.remove)
        self.assertEqual(GuestAPI(cloud.start(), cloud.cloud_port)("GET", "os-hypervisors"), {"hypervisors": []})
        cloud.stop()
        refusal = ringfort(*cloud.arguments, "--hypervisor", check=False, timeout=240)
        self.assertNotEqual(refusal.returncode, 0)
        self.assertIn("apt-get install --no-install-recommends libvirt-daemon", refusal.stderr)

    @full_only
    def test_a_host_without_ovmf_or_swtpm_refuses_the_servers_that_need_them(self):
        self.mount("-t", "tmpfs", "tmpfs", "/usr/share/OVMF")
        self.mount("--bind", "/dev/null", "/usr/bin/swtpm")
        cloud = Hypervisor()
        self.addCleanup(cloud.remove)
        api = GuestAPI(cloud.start(), cloud.cloud_port)
        for package, properties in (("ovmf", {"hw_firmware_type": "uefi"}), ("swtpm", {"hw_tpm_version": "2.0"})):
            server = api.launch(api.public_image(**properties))
            self.assertIn(f"the package {package}", api.settle(server, "ERROR")["fault"]["message"])
            self.assertEqual(api.local_disks(server), [])

    def start_system_libvirt(self):
        scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-libvirt-"))
        self.addCleanup(shutil.rmtree, scratch)
        for name, entry in (("passwd", "libvirt-qemu:x:64055:64055::/:/bin/false"), ("group", "libvirt-qemu:x:64055:")):
            (scratch / name).write_text(f"{pathlib.Path('/etc', name).read_text()}{entry}\n")
            self.mount("--bind", scratch / name, f"/etc/{name}")
        for directory in ("/etc/libvirt", "/var/lib/libvirt", "/var/log/libvirt", "/var/cache/libvirt"):
            pathlib.Path(directory).mkdir(exist_ok=True)
            self.mount("-t", "tmpfs", "-o", "mode=755", "tmpfs", directory)
        # As Debian's package leaves it.
        pathlib.Path("/var/lib/libvirt/qemu").mkdir(0o750)
        if pathlib.Path("/dev/kvm").exists():
            (scratch / "kvm").touch(0o600)
            self.mount("--bind", scratch / "kvm", "/dev/kvm")
        pathlib.Path("/etc/libvirt/qemu.conf").write_text(
            "cgroup_controllers = []\nnamespaces = []\nremember_owner = 0\n"
        )
        for name in ("virtlogd", "libvirtd"):
            command = [f"/usr/sbin/{name}", "--pid-file", scratch / f"{name}.pid"]
            daemon = subprocess.Popen(command, stderr=subprocess.DEVNULL)
            self.addCleanup(daemon.wait)
            self.addCleanup(daemon.kill)
        eventually(lambda: run(*VIRSH, "list", check=False).returncode == 0, "libvirt responds", 240)

    @unittest.skipUnless(IS_FULL, "a second start of libvirt")
    def test_the_system_libvirt_is_used_and_stays(self):
        self.start_system_libvirt()
        cloud = Hypervisor()
        self.addCleanup(cloud.remove)
        api = GuestAPI(cloud.start(), cloud.cloud_port)
        server = api.boot(api.public_image(boot_sector("booted")), config_drive=True)
        api.wait_for_console(server, "booted")
        self.assertEqual(run(*VIRSH, "list", "--uuid").stdout.split(), [server])
        sector = api.public_image(boot_sector("booted"), hw_tpm_version="2.0")
        second = api.boot(sector)
        api.wait_for_console(second, "booted")
        guests = pathlib.Path("/var/lib/libvirt/ringfort")
        assert_isolated(self, pathlib.Path("/run/libvirt/qemu"), guests, [server, second])
        api.do(second, "suspend", "SUSPENDED")
        refusal = ringfort("host", "stop-guests", "--unless-suspended", "--data", cloud.data, check=False)
        self.assertEqual((refusal.returncode, second in refusal.stderr), (1, True), refusal.stderr)
        self.assertEqual(run(*VIRSH, "list", "--uuid").stdout.split(), [server])
        api.remove(second)
        clean_host(cloud)
        self.assertEqual(run(*VIRSH, "list", "--all", "--uuid").stdout.split(), [])
