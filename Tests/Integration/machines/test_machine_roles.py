"""Two hosts with a witness, and a hypervisor beyond the control nodes, with a real guest. The tests run in order."""
# run.py: level=test-all part=machines alone=always

import json
import time
import unittest

from harness import isolation
from harness.machine_clients import APIWriter, Counter
from harness.machine_cloud import MachineCloud
from harness.machines import wait_until

METADATA = "http://169.254.169.254/openstack/latest/meta_data.json"


def setUpModule():
    isolation.enter()


class RoleTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = MachineCloud()
        cls.addClassCleanup(cls.cloud.remove)
        cls.cloud.grow(2)
        cls.witness = cls.cloud.add_machine(is_witness=True)
        cls.cloud.grow()
        cls.guest = cls.cloud.launch("web", cls.cloud.machines[0])

    def test_1_a_witness_lets_two_hosts_survive_the_loss_of_one(self):
        cloud, guest, first = self.cloud, self.guest, self.cloud.machines[0]
        wait_until(lambda: self.witness.find("ovnsb.db"), "the witness has OVN's databases", 120)
        cloud.wait_until_healthy()
        self.assertEqual(self.witness.find("libvirtd |^ovs-vswitchd"), [])
        with APIWriter(cloud) as api:
            first.power_off()
            guest.wait_until_active(away_from=first)
            guest.check_that_networks_can_change()
            first.power_on()
        self.assertEqual(api.lost(), [])
        cloud.wait_until_healthy()

    def test_2_a_further_hypervisor_has_no_database(self):
        cloud, guest = self.cloud, self.guest
        host, boot = cloud.add_machine(), guest.shell.boot_id()
        cloud.grow(4)
        with Counter(guest) as counter:
            guest.move_to(host)
            counter.wait_for_success()
        guest.check_that_networks_can_change()
        self.assertEqual(guest.shell.boot_id(), boot)
        self.assertEqual(host.run("ss", "-Htn", "dport = 6204"), "")
        self.assertEqual(host.find("patroni|^etcd|^keepalived|ovnsb.db"), [])
        self.assertNotIn("postgresql:", (host.data / "member.json").read_text())

    def test_3_it_serves_metadata_and_names_from_its_disk(self):
        cloud, guest, (*controls, host) = self.cloud, self.guest, self.cloud.machines
        port = cloud.neutron("port", network_id=cloud.networks[1], dns_name="never-asked-for")
        cloud("PUT", f"{guest.path}/metadata/role", {"meta": {"role": "new"}})
        wait_until(
            lambda: any("never-asked-for" in path.read_text() for path in host.data.glob("ovn/networks/*")), "copy"
        )
        before = time.time()
        cloud("PUT", f"{guest.path}/metadata/role", {"meta": {"role": "newer"}})
        wait_until(lambda: any(path.stat().st_mtime > before for path in host.data.glob("ovn/guests/*")), "copy", 60)
        # The services stop, and the store goes on.
        for machine in controls:
            machine.run(
                "nft", "table ip fault { chain input { type filter hook input priority -10; tcp dport 6204 reject; }; }"
            )
        try:
            host.stop()
            host.start()
            wait_until(lambda: host.status() and "control-unavailable" in host.problems(), "doctor reports it", 120, 2)
            document = wait_until(
                lambda: guest.shell(f"httpget -O /tmp/document {METADATA} && cat /tmp/document; true"), "metadata", 60
            )
            self.assertEqual(json.loads(document)["meta"], {"role": "newer"})
            self.assertIn(port["fixed_ips"][0]["ip_address"], guest.shell("nslookup never-asked-for || true"))
        finally:
            for machine in controls:
                machine.run("nft", "delete table ip fault")
        cloud.wait_until_healthy()

    def test_4_its_guests_restart_elsewhere_when_it_is_lost(self):
        host = self.cloud.machines[-1]
        # From five nodes on, two more confirm the votes of the control nodes.
        self.cloud.add_machine(is_witness=True)
        self.cloud.grow(5)
        self.guest.move_to(host)
        self.check_that_the_guest_outlasts_two_control_nodes(host)
        host.power_off()
        self.guest.wait_until_active(away_from=host)
        self.guest.shell("true")
        host.power_on()
        self.cloud.wait_until_healthy()

    def check_that_the_guest_outlasts_two_control_nodes(self, host):
        lost = self.cloud.machines[1:3]
        for machine in lost:
            machine.power_off()
        try:
            wait_until(lambda: "control-unavailable" in host.problems(), "doctor reports it", 120, 2)
            time.sleep(20)
            self.guest.shell("true")
        finally:
            for machine in lost:
                machine.power_on()
        self.assertNotIn("taking a guest off the network", (host.folder / "log").read_text())
        self.cloud.wait_until_healthy()

    def test_5_it_takes_the_place_of_a_control_node_that_is_down(self):
        cloud, (first, second, witness, host, _) = self.cloud, self.cloud.machines
        witness.power_off()
        cloud.retry(cloud, "GET", "/compute/v2.1/servers")
        first.control("move", witness.name, host.name)
        wait_until(lambda: host.find("ovnsb.db"), "it has OVN's databases")
        wait_until(lambda: not first.problems() & {"control-plane-degraded", "ovn-member-down"}, "all work", pause=2)
        with APIWriter(cloud) as api:
            second.power_off()
            api.wait_for_success(60)
            self.assertEqual(len(cloud.holders_of_virtual_ip()), 1)
        self.assertEqual(api.lost(), [])
