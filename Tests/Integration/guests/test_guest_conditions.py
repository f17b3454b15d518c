"""A real guest that is out of space, panics or loses its hypervisor says so, and it reports and returns its memory."""
# run.py: level=test-all part=guests

import pathlib
import re
import unittest

from harness import isolation
from harness.dashboard_client import Visitor
from harness.guest_faults import FaultyGuest
from harness.guests import BOOT_SECONDS
from harness.ringfort import ringfort
from harness.waiting import eventually


class ConditionTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        isolation.enter()
        cls.guest = FaultyGuest(cls.addClassCleanup)
        cls.api, cls.shell, cloud = cls.guest.api, cls.guest.shell, cls.guest.cloud
        cls.visitor = Visitor(cloud.cloud_port)
        cls.visitor.submit(cls.visitor.get(""), user="admin", password=cloud.credentials()["ST_KEY"])

    def assert_shown(self, condition):
        fault = eventually(lambda: self.api.server(self.guest.id).get("fault"), "the server has a condition")
        self.assertEqual(fault["details"], condition)
        self.assertIn(fault["message"], self.visitor.get("servers", id=self.guest.id).main.text)
        eventually(lambda: f"server-{condition.replace('_', '-')}" in self.guest.findings(), "doctor names the server")

    def test_a_guest_without_space_waits_and_loses_nothing(self):
        boot = self.shell.boot_id()
        with self.guest.out_of_space():
            self.assert_shown("out_of_space")
        self.shell("echo 3 >/proc/sys/vm/drop_caches; for n in $(seq 60); do cmp /run/block /file$n || exit 1; done")
        self.assertEqual(self.shell.boot_id(), boot)

    def test_a_panic_is_shown_also_after_a_restart_of_the_node(self):
        with self.guest.panicked():
            self.assert_shown("panicked")
            self.guest.cloud.stop()
            self.guest.cloud.start()
            self.assert_shown("panicked")

    def test_a_guest_that_is_set_to_reboot_after_a_panic_does_so(self):
        boot, qemu = self.shell.boot_id(), self.guest.qemu
        self.guest.panic(reboots=True)
        eventually(lambda: self.guest.condition() == "panicked", "the panic is shown")
        self.guest.wait_until_well()
        self.assertNotEqual(self.shell.boot_id(), boot)
        self.assertEqual(self.guest.qemu, qemu)

    def test_a_killed_guest_is_shown_although_it_restarts(self):
        with self.guest.crashed():
            eventually(lambda: self.guest.condition() == "crashed", "the crash is shown")

    def test_a_stopped_qemu_is_shown_until_it_continues(self):
        boot = self.shell.boot_id()
        with self.guest.unresponsive():
            self.assert_shown("unresponsive")
            done = ringfort("server", "snapshot", "create", self.guest.id, "--data", self.guest.cloud.data, check=False)
            self.assertIn("The guest's process does not respond", done.stderr)
            self.assertNotIn("hypervisor", done.stderr)
        self.assertEqual(self.shell.boot_id(), boot)

    def test_a_hung_libvirt_makes_the_state_unknown(self):
        with self.guest.hypervisor_unavailable():
            self.assert_shown("hypervisor_unavailable")

    def test_memory_is_the_guests_own_and_returns_to_the_host(self):
        def used():
            return self.api("GET", f"servers/{self.guest.id}/diagnostics")["memory_details"]["used"]

        def resident():
            return (
                int(re.search(r"VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{self.guest.qemu}/status").read_text())[1]) >> 10
            )

        eventually(lambda: used() < 80, "the guest reports that it is idle")
        self.shell("mkdir -p /ram; mount -t tmpfs -o size=130m none /ram; head -c 125829120 /dev/zero >/ram/file")
        eventually(lambda: used() > 120, "the guest reports its use")
        full = resident()
        self.shell("umount /ram")
        eventually(lambda: resident() < full - 80, "the host gets the memory back", BOOT_SECONDS)
        measures = f"/metric/v1/resource/instance/{self.guest.id}/metric/memory.usage/measures"
        eventually(lambda: any(0 < value < 200 for *_, value in self.api("GET", measures)), "metering has the use")
