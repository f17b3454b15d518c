"""Three real nodes and a real guest, through the loss of each machine in every way, while clients keep working."""
# run.py: level=test-all part=failover alone=always

import contextlib
import re
import time
import unittest

from harness import isolation
from harness.machine_clients import APIWriter, Counter, Pinger, S3Writer
from harness.machine_cloud import MachineCloud, Unavailable
from harness.machines import wait_until

# Each fault, and what ends it.
FAULTS = {"power_off": "power_on", "cut_off": "reconnect", "freeze": "thaw"}
LINK_IS_DOWN = r"tap\S+: <(?![^>]*\bUP\b)"


def setUpModule():
    isolation.enter()


class FaultTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = MachineCloud(disk_size="3G")
        cls.addClassCleanup(cls.cloud.remove)
        cls.cloud.grow()
        cls.guest = cls.cloud.launch("web", cls.cloud.machines[0])

    def setUp(self):
        self.cloud.wait_until_healthy()

    @contextlib.contextmanager
    def clients(self, migrates=False):
        """Whatever they have been told is stored must be there at the end, and only one guest may ever answer."""
        cloud, guest = self.cloud, self.guest
        with APIWriter(cloud) as api, S3Writer(cloud) as s3, Pinger(guest) as pings:
            with Counter(guest) as counter:
                yield api, s3, counter
            cloud.wait_until_healthy()
            guest.wait_until_active()
            for client in (api, s3, pings):
                client.wait_for_success()
        # During a migration OVN also delivers to the destination, where the guest finds those packets when it resumes.
        self.assertEqual(
            (api.lost(), s3.lost(), counter.lost(), migrates or pings.duplicates()), ([], [], 0, migrates or [])
        )
        wait_until(lambda: self.hosts_with_a_guest() == [guest.host()], "only one guest is left")
        self.assertEqual(len(cloud.holders_of_virtual_ip()), 1)

    def hosts_with_a_guest(self):
        return [machine for machine in self.cloud.machines if "qemu-system-x86" in machine.memory()]

    def others(self, machine):
        return [other for other in self.cloud.machines if other is not machine]

    def lose(self, machine, fault):
        self.guest.move_to(machine)
        with self.clients() as (api, s3, _):
            getattr(machine, fault)()
            try:
                self.guest.wait_until_active(away_from=machine)
                for client in (api, s3):
                    client.wait_for_success()
                self.guest.shell("true")
                findings = self.others(machine)[0].status()["problems"]
                self.assertIn("host-lost", [finding["check"] for finding in findings])
                if fault == "cut_off":
                    self.assertRegex(machine.run("ip", "-o", "link"), LINK_IS_DOWN)
                    with self.assertRaisesRegex(AssertionError, "no majority"):
                        machine.run("curl", "-sS", "--fail-with-body", f"http://{machine.address}:5000/compute/")
            finally:
                getattr(machine, FAULTS[fault])()
        action = self.cloud("GET", f"{self.guest.path}/os-instance-actions")["instanceActions"][0]
        self.assertEqual((action["action"], action["user_id"], action["message"]), ("evacuate", "ringfort", None))

    def lose_each(self, fault):
        """The database's primary comes first."""
        primary = self.cloud.machine(self.cloud.primary())
        for machine in (primary, *self.others(primary)):
            self.lose(machine, fault)

    def test_each_machine_loses_its_power(self):
        self.lose_each("power_off")

    def test_each_machine_is_cut_off(self):
        self.lose_each("cut_off")

    def test_each_machine_is_frozen_and_thawed(self):
        self.lose_each("freeze")

    def test_a_node_that_starts_while_it_is_cut_off_takes_its_guest_off_the_network(self):
        machine = self.guest.host()
        with self.clients():
            machine.stop()
            machine.cut_off()
            try:
                machine.start()
                wait_until(lambda: re.search(LINK_IS_DOWN, machine.run("ip", "-o", "link")), "the link goes down")
                self.guest.wait_until_active(away_from=machine)
            finally:
                machine.reconnect()

    def test_each_machine_fills_its_disk(self):
        boot = self.guest.shell.boot_id()
        primary = self.cloud.machine(self.cloud.primary())
        for machine in (primary, *self.others(primary)):
            self.guest.move_to(machine)
            with self.clients() as clients:
                machine.fill_disk()
                try:
                    # Longer than the primary's lease, and than it takes to declare a host lost.
                    time.sleep(35)
                    for client in clients:
                        client.wait_for_success()
                finally:
                    machine.free_disk()
        self.assertEqual(self.guest.shell.boot_id(), boot)

    def test_all_machines_lose_their_power_and_return_with_the_primary_last(self):
        primary = self.cloud.machine(self.cloud.primary())
        first, second = self.others(primary)
        with self.clients() as (api, _, _):
            for machine in self.cloud.machines:
                machine.power_off()
            first.power_on()

            def says_why():
                try:
                    self.cloud("GET", "/compute/v2.1/servers", origin=f"http://{first.address}:5000", timeout=5)
                except Unavailable as error:
                    return "no majority: 2 of its 3 control nodes" in str(error)

            wait_until(says_why, "the API explains its 503")
            self.assertIn("no-majority", first.problems())
            self.assertEqual(self.cloud.holders_of_virtual_ip(), [])
            second.power_on()
            api.wait_for_success(60)
            primary.power_on()

    def test_the_source_and_then_the_destination_of_a_migration_is_lost(self):
        for is_source in (True, False):
            source = self.guest.host()
            destination = self.others(source)[0]
            machine = source if is_source else destination
            with self.clients(migrates=True):
                self.guest.act("os-migrateLive", {"host": destination.name, "block_migration": "auto"})
                wait_until(lambda: len(self.hosts_with_a_guest()) == 2, "the migration has begun", pause=0.02)
                machine.power_off()
                try:
                    self.guest.wait_until_active(away_from=machine)
                    self.guest.shell("true")
                finally:
                    machine.power_on()

    def test_the_node_that_runs_a_stack_update_and_a_backup_is_lost(self):
        cloud = self.cloud
        machine = self.others(self.guest.host())[0]
        origin = f"http://{machine.address}:5000"

        def template(count):
            volumes = {f"v{n}": {"type": "OS::Cinder::Volume", "properties": {"size": 1}} for n in range(count)}
            delay = {"type": "OS::Heat::TestResource", "properties": {"value": str(count), "wait_secs": 3}}
            return {"heat_template_version": "2018-08-31", "resources": {**volumes, "delay": delay}}

        def status(path, kind, name):
            return cloud.retry(cloud, "GET", path)[kind][name]

        stacks, volumes = f"/orchestration/v1/{cloud.project}/stacks", "/volume/v3"
        made = cloud("POST", stacks, {"stack_name": "kept", "template": template(1)})["stack"]
        stack = f"{stacks}/kept/{made['id']}"
        wait_until(lambda: status(stack, "stack", "stack_status") == "CREATE_COMPLETE", "the stack is created")
        volume = self.guest.show()["os-extended-volumes:volumes_attached"][0]["id"]
        with self.clients():
            cloud("PUT", stack, {"template": template(4)}, origin=origin)
            request = {"backup": {"volume_id": volume, "force": True}}
            backup = cloud("POST", f"{volumes}/backups", request, origin=origin)["backup"]["id"]
            machine.power_off()
            try:
                wait_until(lambda: status(stack, "stack", "stack_status") != "UPDATE_IN_PROGRESS", "the update ends")
                wait_until(
                    lambda: status(f"{volumes}/backups/{backup}", "backup", "status") != "creating", "the backup ends"
                )
            finally:
                machine.power_on()
        self.assertEqual(status(stack, "stack", "stack_status"), "UPDATE_COMPLETE")
        self.assertEqual(status(f"{volumes}/backups/{backup}", "backup", "status"), "available")
        self.assertEqual(len(cloud("GET", f"{volumes}/volumes")["volumes"]), 5)
