"""A cloud of three with broken links, and with a host that boots without its node."""
# run.py: level=test-all part=links alone=always

import contextlib
import threading
import time

from harness import isolation
from harness.machine_clients import Pinger
from harness.machines import run, wait_until
from harness.sick_cloud import MAX_OUTAGE_SECONDS, SickCloudTestCase


def setUpModule():
    isolation.enter()


class LinkTests(SickCloudTestCase):
    @contextlib.contextmanager
    def dropping(self, *rules):
        """Each rule is a machine, and what it does not receive."""
        for machine, match in rules:
            machine.run(
                "nft", f"table ip fault {{ chain input {{ type filter hook input priority -10; {match} drop; }}; }}"
            )
        try:
            yield
        finally:
            for machine, _ in rules:
                machine.run("nft", "delete table ip fault")

    def test_a_firewall_closes_the_port_of_the_primary(self):
        machine = self.primary()
        with self.clients(), self.dropping((machine, "iif != lo tcp dport 6204")):
            self.doctor_says(self.others(machine)[0], "control-plane-degraded")
            self.serves()
            # A node's status is from its last health check, which may have fallen into the handover.
            names = {other.name for other in self.others(machine)}
            wait_until(lambda: self.cloud.primary() in names, "the status names another primary", 30)

    def test_two_machines_do_not_reach_each_other(self):
        for is_one_way in (False, True):
            first = self.primary()
            second = next(one for one in (*self.cloud.holders_of_virtual_ip(), *self.others(first)) if one is not first)
            (third,) = set(self.others(first)) - {second}
            rules = [(first, f"ip saddr {second.address}"), (second, f"ip saddr {first.address}")]
            with self.clients(), self.dropping(*rules[: 1 if is_one_way else 2]):
                self.doctor_says(third, "link-broken")
                wait_until(lambda m=third: self.cloud.holders_of_virtual_ip() == [m], "the third has the address", 30)
                self.serves()

    def test_a_link_flaps(self):
        machine, is_over = self.primary(), threading.Event()

        def flap():
            while not is_over.is_set():
                machine.cut_off()
                is_over.wait(6)
                machine.reconnect()
                is_over.wait(4)

        flapping = threading.Thread(target=flap)
        with self.clients():
            flapping.start()
            try:
                self.doctor_says(self.others(machine)[0], "node-unreachable")
                time.sleep(40)
                self.api.wait_for_success(MAX_OUTAGE_SECONDS)
            finally:
                is_over.set()
                flapping.join()

    def test_a_firewall_closes_the_port_of_the_apis(self):
        (holder,) = self.cloud.holders_of_virtual_ip()
        with self.dropping((holder, "iif != lo tcp dport 5000")):
            self.doctor_says(holder, "virtual-ip-blocked")

    def test_a_firewall_drops_vrrp(self):
        with self.clients(), self.dropping(*((machine, "ip protocol 112") for machine in self.cloud.machines)):
            self.doctor_says(self.primary(), "vrrp-blocked")
            self.serves()


class GuestTests(SickCloudTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.guest = cls.cloud.launch("web", cls.cloud.machines[0])

    def test_a_firewall_drops_the_tunnels(self):
        # On the switch, because the userspace datapath takes the packets before a machine's own firewall does.
        run(
            "nft", "table bridge fault { chain forward { type filter hook forward priority 0; udp dport 6081 drop; }; }"
        )
        try:
            self.doctor_says(self.primary(), "tunnel-down")
        finally:
            run("nft", "delete table bridge fault")

    def test_the_external_cable_is_pulled(self):
        for machine in self.cloud.machines:
            with self.clients(), Pinger(self.guest) as pings:
                run("ip", "link", "set", f"{machine.name}-1", "down")
                try:
                    self.doctor_says(self.others(machine)[0], "uplink-down")
                    pings.wait_for_success(30)
                finally:
                    run("ip", "link", "set", f"{machine.name}-1", "up")

    def test_a_host_counts_as_lost_if_it_boots_without_its_node_but_not_if_that_is_stopped(self):
        machine, boot = self.guest.host(), self.guest.shell.boot_id()
        with self.clients():
            machine.stop()
            time.sleep(40)
            self.assertEqual((self.guest.host(), self.guest.shell.boot_id()), (machine, boot))
            machine.power_off()
            arguments, machine.arguments = machine.arguments, None
            machine.power_on()
            try:
                self.guest.wait_until_active(away_from=machine)
                self.doctor_says(self.others(machine)[0], "host-lost")
            finally:
                machine.start(*arguments)
