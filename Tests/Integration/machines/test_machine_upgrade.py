"""A cloud of three hypervisors that 1.0.0 has set up on the site's PostgreSQL and RabbitMQ is upgraded node by node.

RINGFORT_PREVIOUS names that release's program.
"""
# run.py: level=test-all part=cloud-upgrade alone=always

import os
import unittest

from harness import isolation
from harness.broker import Broker
from harness.machine_clients import Counter, Pinger
from harness.machine_cloud import MachineCloud, hypervisor_options
from harness.machines import Machine, wait_until
from harness.nodes import make_builders
from harness.postgresql import PostgreSQL
from harness.ringfort import BINARY

SWITCH = "10.0.0.254"


def setUpModule():
    isolation.enter()


class UpgradeTests(unittest.TestCase):
    def setUp(self):
        self.cloud = cloud = MachineCloud(disk_size="3G")
        database = PostgreSQL(SWITCH).start()
        self.addCleanup(database.remove)
        broker = Broker(database.scratch, 5672, "loopback_users = none\n", SWITCH)
        self.addCleanup(broker.stop)
        self.addCleanup(cloud.remove)
        for number in (1, 2, 3):
            machine = Machine(cloud.scratch, number, cloud.disk_size)
            machine.program = os.environ["RINGFORT_PREVIOUS"]
            # `scripts/build-previous` makes a program that is too slow for rings of the default size.
            if number == 1:
                make_builders(machine.data, machine.address)
            cloud.machines.append(machine)
            machine.power_on()
            first = cloud.machines[0]
            if machine is first:
                machine.start("up", "--listen", machine.address)
            else:
                token = first.ringfort("token", "create").splitlines()[-1]
                machine.start("join", f"http://{first.address}:8080", "--token", token, "--listen", machine.address)
            machine.wait_until_ready()
        first.ringfort("rebalance", "status", "--watch")
        first.ringfort("settings", "set", "cloud.broker", broker.url)
        services = ("--cloud-port", "5000", "--cloud-database", database.url(database.make_database()))
        guests = ("--virt-type", "qemu", "--physical-network", "physnet:eth1")
        for machine in cloud.machines:
            machine.stop()
            machine.start(*machine.arguments, *services, *guests, *hypervisor_options(machine))
            machine.wait_until_ready()
        cloud.address = first.address
        cloud.read_credentials(first)

    def status_at(self, machine, guest):
        shown = self.cloud.retry(lambda: self.cloud("GET", guest.path, origin=f"http://{machine.address}:5000"))
        return shown["server"]["status"]

    def test_no_guest_stops_and_the_upgraded_cloud_survives_the_loss_of_its_first_machine(self):
        cloud = self.cloud
        first, second, third = cloud.machines
        guest = cloud.launch("web", second)
        boot = guest.shell.boot_id()
        with Counter(guest) as counter, Pinger(guest) as pings:
            for machine in cloud.machines:
                machine.stop()
                machine.program = BINARY
                machine.start()
                machine.wait_until_ready()
                for client in (counter, pings):
                    client.wait_for_success()
                for other in cloud.machines:
                    wait_until(lambda other=other: self.status_at(other, guest) == "ACTIVE", f"{other.name} serves")
            cloud.wait_until_healthy()
            first.ringfort("upgrade", "finish")
            cloud.wait_until_healthy()
        self.assertEqual(counter.lost(), 0)
        guest.move_to(first)
        self.assertEqual(guest.shell.boot_id(), boot)

        cloud.address = third.address
        first.power_off()
        guest.wait_until_active(away_from=first)
        guest.check_that_networks_can_change()
