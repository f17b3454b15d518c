"""The life of a cloud of three real nodes: it grows from one, is maintained, and has machines replaced.

The tests run in order, on one cloud.
"""
# run.py: level=test-all part=machines alone=always

import json
import shutil
import time
import unittest

from harness import isolation
from harness.machine_clients import APIWriter, Counter, Pinger
from harness.machine_cloud import MachineCloud, Unavailable
from harness.machines import wait_until


def setUpModule():
    isolation.enter()


class MachineTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = MachineCloud(disk_size="3G")
        cls.addClassCleanup(cls.cloud.remove)
        cls.guest = cls.cloud.launch("web", cls.cloud.add_machine())
        cls.boot = cls.guest.shell.boot_id()

    def assert_guest_is_untouched(self):
        self.assertEqual(self.guest.shell.boot_id(), self.boot)

    def test_1_one_machine_grows_to_three_while_its_guest_runs(self):
        cloud, first = self.cloud, self.cloud.machines[0]
        with APIWriter(cloud) as api, Counter(self.guest) as counter:
            cloud.add_machine()
            note = "does not survive the loss of store-1"
            wait_until(lambda: note in first.ringfort("status"), "status says what two nodes lack", 30)
            first.ringfort("node", "drain", first.name)
            first.ringfort("rebalance", "status", "--watch")
            with self.assertRaisesRegex(AssertionError, "only copy of the cloud's database"):
                first.ringfort("node", "remove", first.name)
            for number in range(1, 5):
                first.ringfort("device", "set-weight", f"{first.name}/d{number}", "100")
            cloud.grow()
            for client in (api, counter):
                client.wait_for_success()
        self.assertEqual(api.lost(), [])
        self.assert_guest_is_untouched()
        status = first.status()
        self.assertEqual([node["name"] for node in status["nodes"]], ["store-1", "store-2", "store-3"])
        self.assertEqual(status["cloud_facts"]["database_standbys"], "store-2, store-3")
        self.assertEqual(list(first.data.glob("cloud/*.db")), [])
        self.guest.check_that_networks_can_change()

    def test_2_each_machine_is_rebooted_in_turn(self):
        cloud, guest = self.cloud, self.guest
        with APIWriter(cloud) as api, Pinger(guest) as pings:
            for machine in cloud.machines:
                guest.move_to(machine)
                other = next(one for one in cloud.machines if one is not machine)
                machine.ringfort("node", "maintenance", machine.name, "on")
                self.assertIsNot(guest.host(), machine)
                self.assertNotEqual(cloud.primary(machine), machine.name)
                wait_until(lambda machine=machine: machine not in cloud.holders_of_virtual_ip(), "the address moves")
                with self.assertRaisesRegex(AssertionError, f"control node {machine.name} is in maintenance"):
                    other.ringfort("node", "maintenance", other.name, "on")
                machine.stop()
                machine.power_off()
                with self.assertRaisesRegex(AssertionError, f"control node {machine.name} is down"):
                    other.ringfort("node", "maintenance", other.name, "on")
                for client in (api, pings):
                    client.wait_for_success()
                guest.shell("dd if=/dev/zero of=/dev/vdb count=1 conv=fsync")
                machine.power_on()
                other.ringfort("node", "maintenance", machine.name, "off")
                self.assertIs(guest.host(), machine)
                cloud.wait_until_healthy()
        self.assertEqual(api.lost(), [])
        self.assert_guest_is_untouched()

    def test_3_metadata_and_names_work_while_the_database_is_down(self):
        cloud, guest = self.cloud, self.guest
        port = cloud.neutron("port", network_id=cloud.networks[1], dns_name="never-asked-for")
        cloud("PUT", f"{guest.path}/metadata/role", {"meta": {"role": "new"}})
        workers = ("compute-metadata", "network-directory")
        host, changed = guest.host(), time.time()

        def has_copies():
            listed = json.loads(host.ringfort("workers", "--json"))["workers"]
            own = [one for one in listed if one["name"] in workers]
            return [one["last_pass"] > changed + 5 for one in own] == [True, True]

        wait_until(has_copies, "the host has copies")

        def firewall(command):
            for machine in cloud.machines:
                machine.run("nft", command)

        def is_down():
            try:
                cloud("GET", "/compute/v2.1/flavors", timeout=3)
            except Unavailable as error:
                return "no majority" in str(error)

        # Daemons that only hang would be restarted.
        rule = "iif != lo tcp dport 6201-6204 drop"
        firewall(f"table ip fault {{ chain input {{ type filter hook input priority -10; {rule}; }}; }}")
        try:
            wait_until(is_down, "the database is down")
            url = "http://169.254.169.254/openstack/latest/meta_data.json"
            document = guest.shell(f"httpget -O /tmp/document {url} && cat /tmp/document")
            self.assertEqual(json.loads(document)["meta"], {"role": "new"})
            self.assertIn(port["fixed_ips"][0]["ip_address"], guest.shell("nslookup never-asked-for || true"))
        finally:
            firewall("delete table ip fault")
        cloud.wait_until_healthy()
        self.assert_guest_is_untouched()

    def restore(self, machine, *words):
        listed = json.loads(machine.ringfort("cloud", "restore", *words, "--json"))["resources"]
        return [(one["outcome"], one["name"]) for one in listed if one["kind"] == "server"]

    def test_4_a_restore_stops_no_guest_that_has_moved_or_is_newer(self):
        cloud, guest = self.cloud, self.guest
        first, second, third = cloud.machines
        network = cloud.neutron("network", name="deleted-by-mistake")["id"]
        backup = json.loads(first.ringfort("cloud", "backup", "create", "--json"))["name"]
        cloud("DELETE", f"/networking/v2.0/networks/{network}")
        guest.move_to(first if guest.host() is second else second)
        newer = cloud.launch("newer", third)
        with Counter(guest) as counter, Counter(newer) as other, Pinger(newer) as pings:
            self.assertEqual(self.restore(second, backup), [("kept", "newer")])
            cloud("GET", f"/networking/v2.0/networks/{network}")
            self.guest.check_that_networks_can_change()
            for client in (other, pings):
                client.wait_for_success()
        self.assertEqual(counter.lost(), 0)
        self.assert_guest_is_untouched()
        cloud("DELETE", newer.path)
        wait_until(lambda: len(cloud("GET", "/compute/v2.1/servers")["servers"]) == 1, "the newer server is deleted")

    def test_5_the_database_is_lost_on_every_node_and_restored(self):
        cloud, guest = self.cloud, self.guest
        second = cloud.machines[1]
        second.ringfort("cloud", "backup", "create")
        with self.assertRaisesRegex(AssertionError, "still has a database"):
            self.restore(second, "latest", "--new-database")
        with Counter(guest) as counter:
            for machine in cloud.machines:
                machine.stop()
            for machine in cloud.machines:
                shutil.rmtree(machine.data / "control")
                machine.start()
            for machine in cloud.machines:
                machine.wait_until_ready()
            self.assertEqual(self.restore(second, "latest", "--new-database"), [])
            cloud.wait_until_healthy()
            counter.wait_for_success()
        wait_until(lambda: "come from a backup" not in second.ringfort("status"), "the host confirms its guest")
        guest.move_to(next(machine for machine in cloud.machines if machine is not guest.host()))
        self.guest.check_that_networks_can_change()
        self.assert_guest_is_untouched()

    def test_6_a_lost_control_node_is_replaced_by_a_machine_with_its_name_and_address(self):
        cloud, guest = self.cloud, self.guest
        lost = cloud.machine(cloud.primary())
        survivor = next(machine for machine in cloud.machines if machine is not lost)
        guest.move_to(survivor)
        cloud.drop(lost)
        survivor.ringfort("node", "remove", lost.name, "--force")
        new = cloud.add_machine(lost.number, through=survivor)
        cloud.grow()
        guest.move_to(new)
        self.guest.check_that_networks_can_change()
        # The new one counts in all three clusters.
        survivor.power_off()
        try:
            self.guest.check_that_networks_can_change()
        finally:
            survivor.power_on()
        cloud.wait_until_healthy()
        self.assert_guest_is_untouched()

    def test_7_a_further_node_takes_the_place_of_a_control_node(self):
        cloud = self.cloud
        further = cloud.add_machine(4)
        cloud.grow()
        self.assertNotIn(further.name, further.status()["cloud_facts"]["control_nodes"])
        lost = next(machine for machine in cloud.machines if machine not in (further, self.guest.host()))
        cloud.drop(lost)
        further.ringfort("node", "remove", lost.name, "--force")

        def standbys():
            # It knows none between closing its link to the control nodes and starting its own engines.
            return further.status()["cloud_facts"].get("database_standbys", "")

        wait_until(lambda: further.name in standbys(), "it has a copy")
        self.guest.check_that_networks_can_change()

    def test_8_the_last_control_node_goes_on_when_the_others_are_forgotten(self):
        cloud, survivor = self.cloud, self.guest.host()
        lost = [machine for machine in cloud.machines if machine is not survivor]
        for machine in lost:
            cloud.drop(machine)
        survivor.ringfort("node", "forget", *(machine.name for machine in lost))
        with APIWriter(cloud):
            self.assertEqual(self.guest.show()["name"], "web")
        self.guest.check_that_networks_can_change()
