"""Machines of a cloud of three are lost in turn, or return without their data, their address or the time."""
# run.py: level=test-all part=losses alone=always

import shutil
import subprocess

from harness import isolation
from harness.machine_clients import APIWriter, S3Writer
from harness.machines import VIRTUAL_IP, wait_until
from harness.sick_cloud import SickCloudTestCase


def setUpModule():
    isolation.enter()


class LossTests(SickCloudTestCase):
    def test_two_machines_are_lost_in_turn_and_the_first_returns(self):
        first = self.primary()

        def is_primary(machine):
            ask = ["curl", "-ksf", "--noproxy", "*", "-m1", f"https://{machine.address}:6203/primary"]
            return subprocess.run(ask, capture_output=True).returncode == 0

        with APIWriter(self.cloud) as self.api, S3Writer(self.cloud) as self.s3:
            first.power_off()
            second = wait_until(
                lambda: next(filter(is_primary, self.others(first)), None), "one is promoted", pause=0.1
            )
            second.power_off()
            (third,) = set(self.others(first)) - {second}
            self.doctor_says(third, "no-majority")
            first.power_on()
            self.serves()
            self.doctor_says(third, "control-plane-degraded")
            second.power_on()
            self.cloud.wait_until_healthy()
        self.assertEqual((self.api.lost(), self.s3.lost()), ([], []))

    def test_a_primary_is_forced_when_no_complete_copy_is_left(self):
        primary = self.primary()
        roles = {member["role"]: self.cloud.machine(member["name"]) for member in primary.control()["members"]}
        wiped, stale = roles["synchronous"], roles["standby"]
        for machine in (primary, wiped):
            machine.power_off()
        shutil.rmtree(wiped.data / "control/postgresql/data")
        wiped.power_on()
        self.doctor_says(stale, "no-primary")
        safe = [one["name"] for one in stale.control()["members"] if one["may_be_promoted"]]
        self.assertEqual(safe, [primary.name])
        with self.assertRaisesRegex(AssertionError, "nothing was changed. Changes that .* has not received are lost"):
            stale.control("promote", stale.name)
        stale.control("promote", stale.name, "--force")
        self.assertIn("An operator has forced", (stale.folder / "log").read_text())
        earlier = primary.data / "control/postgresql/abandoned/earlier"
        earlier.mkdir(parents=True)
        with self.clients():
            primary.power_on()
        self.assertTrue(earlier.exists() and (primary.data / "control/postgresql/abandoned-2/PG_VERSION").exists())

    def test_all_are_off_and_two_return_while_the_first_has_lost_its_data_directory(self):
        first, *others = self.cloud.machines
        with APIWriter(self.cloud) as api, S3Writer(self.cloud) as s3:
            for machine in self.cloud.machines:
                machine.power_off()
        first.data.rename(first.disk / "unmounted")
        try:
            first.power_on()
            wait_until(lambda: self.cloud.holders_of_virtual_ip() == [first], "it has founded another cloud")
            for machine in others:
                machine.power_on()
            self.doctor_says(first, "virtual-ip-taken")
            wait_until(lambda: first not in self.cloud.holders_of_virtual_ip(), "it gives the address up", 15)
            with APIWriter(self.cloud):
                self.assertEqual(len(self.cloud.holders_of_virtual_ip()), 1)
            self.doctor_says(others[0], "control-plane-degraded")
            self.assertEqual((api.lost(), s3.lost()), ([], []))
        finally:
            first.power_off()
            shutil.rmtree(first.data)
            (first.disk / "unmounted").rename(first.data)
            first.power_on()

    def test_the_first_machine_boots_without_its_data_directory(self):
        machine = self.cloud.machines[0]
        with self.clients():
            machine.power_off()
            self.serves()
            machine.data.rename(machine.disk / "unmounted")
            try:
                machine.power_on()
                log = machine.folder / "log"
                wait_until(lambda: f"another machine responds at {VIRTUAL_IP}" in log.read_text(), "it refuses", 30)
                self.doctor_says(self.others(machine)[0], "node-unreachable")
                self.serves()
            finally:
                machine.power_off()
                (machine.disk / "unmounted").rename(machine.data)
                machine.power_on()

    def test_the_primary_boots_without_its_database(self):
        machine = self.primary()
        with self.clients():
            machine.power_off()
            shutil.rmtree(machine.data / "control")
            machine.power_on()
            self.doctor_says(self.others(machine)[0], "control-plane-degraded")

    def test_a_machine_boots_with_another_address(self):
        machine = self.primary()
        with self.clients():
            machine.power_off()
            old, machine.address = machine.address, f"10.0.0.{machine.number + 50}"
            machine.arguments = [machine.address if word == old else word for word in machine.arguments]
            machine.power_on()
            # If it is back before a standby has taken over, it is the primary again, and no standby is ever missing.
            self.doctor_says(self.others(machine)[0], "control-plane-degraded|database-unavailable")
        # It counts as one of the three again.
        other = self.others(machine)[0]
        with self.clients():
            other.power_off()
            self.serves()
            other.power_on()

    def test_a_clock_is_an_hour_ahead(self):
        machine = self.primary()
        arguments = machine.arguments
        with self.clients():
            machine.stop()
            machine.start(*arguments, "--clock-offset-ms=3600000")
            self.doctor_says(self.others(machine)[0], "clock-skew")
            self.serves()
            machine.stop()
            machine.start(*arguments)
