"""Networks, firewalls, routers and load balancers on one host: packets arrive where they should, and nowhere else."""
# run.py: level=ci part=guests

import contextlib
import os
import pathlib
import shutil
import signal
import socket
import socketserver
import struct
import tempfile
import threading
import time
import unittest

from harness import isolation, name_server
from harness.cloud import CloudTestCase
from harness.mode import full_only
from harness.network_api import NetworkAPI, address_of, path_of
from harness.network_hosts import EXTERNAL_NETWORK, Guest, Hypervisor, Namespace, clean_host, run
from harness.ringfort import ringfort
from harness.waiting import eventually

# A machine beyond the host, which has no route to the external network.
OUTSIDE, UPLINK, LINK_LOCAL = "198.51.100.2", "198.51.100.1", "169.254.7.7"


def setUpModule():
    isolation.enter()


class HostTestCase(CloudTestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Hypervisor("--external-network", EXTERNAL_NETWORK)
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        cls.admin = NetworkAPI(cls.store, cls.store.cloud_port)
        cls.public = cls.admin("GET", "networks?name=public")["networks"][0]["id"]
        cls.host = Namespace()

    def setUp(self):
        self.api = self.admin.new_user()
        self.guests = []

    def tearDown(self):
        for guest in self.guests:
            run("ip", "netns", "delete", guest.name)

    def guest(self, subnet, api=None, **fields):
        guest = Guest(self.store, api or self.api, subnet, **fields)
        self.guests.append(guest)
        self.addCleanup(guest.serve(80))
        return guest

    def get_metadata(self, guest, seconds):
        command = f"curl -sS -m {seconds} --noproxy * -o /dev/null -w %{{http_code}} http://169.254.169.254/latest/"
        return guest.run(*command.split(), check=False)

    def metadata_status(self, guest):
        """Empty without a response in time."""
        return self.get_metadata(guest, seconds=2).stdout.strip("0")

    def resolve(self, guest, name, kind=1):
        """The response's code, and its last record."""
        query = name_server.query(name, kind)

        def ask():
            with guest.socket("", udp=True) as client, contextlib.suppress(OSError):
                client.settimeout(0.7)
                client.connect(("169.254.169.254", 53))
                client.send(b"\xff" * 20)
                client.send(query)
                return client.recv(512)
            return None

        response = eventually(ask, f"a response for {name}")
        return response[3] & 15, response[12 + len(query) :]


class SlowSetUpTests(HostTestCase):
    """A guest reaches a network's metadata service while the host is still setting that up."""

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        program, slow = shutil.which("sysctl", path="/usr/sbin:/sbin"), folder / "slow"
        delay = 'case "$*" in *neigh.eth0*) sleep 8 ;; esac'
        slow.write_text(f'#!/bin/sh\n{delay}\nexec {shutil.copy(program, folder)} "$@"\n')
        slow.chmod(0o755)
        # Only this process's mount namespace has it.
        run("mount", "--bind", slow, program)
        cls.addClassCleanup(run, "umount", "--lazy", program)
        super().setUpClass()

    def test_the_metadata_service_answers_the_next_owner_of_an_address(self):
        subnet = self.api.subnet("10.3.0.0/24")
        # The first guest keeps the network on this host.
        _, former = self.guest(subnet), self.guest(subnet)
        eventually(lambda: self.metadata_status(former), "a response")
        self.api.remove("port", former.port)
        successor = self.guest(subnet, fixed_ips=[{"ip_address": former.address}])
        # With its defaults, Linux would send to the former MAC address for 23 to 53 seconds.
        curl = self.get_metadata(successor, seconds=15)
        self.assertEqual(curl.stdout, "404", curl.stderr)


class SwitchingTests(HostTestCase):
    def test_projects_with_the_same_range_do_not_meet(self):
        stranger = self.admin.new_user()
        ours, theirs = self.api.subnet("10.0.0.0/24"), stranger.subnet("10.0.0.0/24")
        first, second = self.guest(ours), self.guest(ours)
        twin = self.guest(theirs, stranger, fixed_ips=[{"ip_address": second.address}], port_security_enabled=False)
        other = self.guest(theirs, stranger, fixed_ips=[{"ip_address": "10.0.0.77"}], port_security_enabled=False)
        self.assertEqual(first.reach(second.address, 80), (second.name, first.address))
        self.assertEqual(other.reach(second.address, 80), (twin.name, other.address))
        self.assertIsNone(first.ask(other.address, 80))
        self.assertIsNone(other.ask(first.address, 80))

        self.api.change("port", second.port, admin_state_up=False)
        self.api.until("port", second.port, status="DOWN")
        first.lose(second.address, 80)

    def test_a_port_is_active_only_while_it_is_plugged(self):
        subnet = self.api.subnet("10.0.0.0/24")
        idle, guest = self.api.port_on(subnet), self.guest(subnet)
        self.assertEqual(self.api.get("port", idle)["status"], "DOWN")
        self.assertEqual(self.admin.get("port", guest.port)["binding:vif_type"], "ovs")
        ringfort("host", "unplug", guest.port["id"], "--data", self.store.data)
        self.api.until("port", guest.port, status="DOWN")

    def lease(self, guest, *options):
        """What dhclient receives."""
        script, result = self.store.scratch / "dhclient-script", self.store.scratch / f"{guest.name}.lease"
        script.write_text(
            f'#!/bin/sh\n[ "${{reason%6}}" != BOUND ] || {{ env >{result}.new; mv {result}.new {result}; }}\n'
        )
        script.chmod(0o755)
        files = ["-sf", script, "-lf", f"{result}s", "-pf", f"{result}.pid"]
        guest.run("dhclient", "-1", *options, *files, "eth0", timeout=90)
        pid = pathlib.Path(f"{result}.pid")
        os.kill(int(eventually(lambda: pid.exists() and pid.read_text(), "dhclient runs")), signal.SIGKILL)
        return dict(line.split("=", 1) for line in result.read_text().splitlines())

    def test_dhcp_gives_the_address_mtu_and_routes_even_without_any_rule(self):
        network = self.api.create("network", mtu=1400, dns_domain="example.test.")
        routes = [{"destination": "192.0.2.0/24", "nexthop": "10.1.0.9"}]
        subnet = self.api.subnet("10.1.0.0/24", network["id"], host_routes=routes, dns_nameservers=["10.1.0.53"])
        options = [{"opt_name": "ntp-server", "opt_value": "10.1.0.123"}]
        guest = self.guest(subnet, is_bare=True, security_groups=[], extra_dhcp_opts=options)
        lease = self.lease(guest)
        expected = {
            "new_ip_address": guest.address,
            "new_interface_mtu": "1400",
            "new_routers": "10.1.0.1",
            "new_domain_name_servers": "169.254.169.254 10.1.0.53",
            "new_domain_name": "example.test",
            "new_ntp_servers": "10.1.0.123",
            "new_rfc3442_classless_static_routes": "32 169 254 169 254 0 0 0 0 24 192 0 2 10 1 0 9 0 10 1 0 1",
        }
        self.assertEqual({key: lease.get(key) for key in expected}, expected)

    def test_dhcp_gives_a_route_to_a_gateway_outside_the_subnet(self):
        lease = self.lease(self.guest(self.api.subnet("10.1.0.0/24", gateway_ip="192.0.2.1"), is_bare=True))
        routes = "32 169 254 169 254 0 0 0 0 32 192 0 2 1 0 0 0 0 0 192 0 2 1"
        self.assertEqual(lease["new_rfc3442_classless_static_routes"], routes)

    def test_dhcpv6_gives_the_address(self):
        subnet = self.api.subnet("fd00:6::/64", ipv6_address_mode="dhcpv6-stateful", dns_nameservers=["fd00:6::53"])
        guest = self.guest(subnet, is_bare=True)
        eventually(lambda: guest.ip("-6 address show dev eth0 scope link -tentative"), "a link-local address")
        lease = self.lease(guest, "-6")
        self.assertEqual((lease["new_ip6_address"], lease["new_dhcp6_name_servers"]), (guest.address, "fd00:6::53"))

    def test_a_dscp_rule_marks_a_networks_packets(self):
        policy = self.admin.create("policy", shared=True)
        self.admin("POST", f"qos/policies/{policy['id']}/dscp_marking_rules", {"dscp_marking_rule": {"dscp_mark": 26}})
        subnet = self.api.subnet("10.6.0.0/24", self.api.create("network", qos_policy_id=policy["id"])["id"])
        sender, receiver = self.guest(subnet), self.guest(subnet)
        sender.reach(receiver.address, 80)
        with receiver.socket("", udp=True) as sink, sender.socket("", udp=True) as source:
            sink.bind(("", 9))
            sink.settimeout(60)
            sink.setsockopt(socket.IPPROTO_IP, socket.IP_RECVTOS, 1)
            source.sendto(b"?", (receiver.address, 9))
            self.assertEqual(sink.recvmsg(1, 100)[1][0][2][0] >> 2, 26)

    def test_ports_have_dns_names_on_their_own_network_only(self):
        subnet = self.api.subnet("10.2.0.0/24", self.api.create("network", dns_domain="example.test.")["id"])
        named = self.api.port_on(subnet, dns_name="Database")
        self.assertEqual(named["dns_assignment"][0]["fqdn"], "database.example.test.")
        guest, elsewhere = self.guest(subnet), self.guest(self.api.subnet("10.2.0.0/24"))
        for name in ("database", "DataBase.example.test"):
            self.assertEqual(self.resolve(guest, name), (0, socket.inet_aton(address_of(named))))
        self.assertEqual(self.resolve(guest, "2.0.2.10.in-addr.arpa", 12), (0, b"\x08database\x07example\x04test\0"))
        self.assertEqual(self.resolve(guest, "database", 28), (0, b""))
        self.assertEqual(self.resolve(guest, "database.example.org"), (5, b""))
        self.assertEqual(self.resolve(elsewhere, "database"), (5, b""))

    @full_only
    def test_guests_with_idle_dns_connections_do_not_lock_others_out(self):
        subnet = self.api.subnet("10.2.0.0/24")
        guest, others = self.guest(subnet, dns_name="me"), [self.guest(subnet) for _ in range(4)]
        for other in others:
            self.resolve(other, "me")
        connections = [self.enterContext(other.socket("")) for other in others for _ in range(64)]
        for connection in connections:
            connection.connect(("169.254.169.254", 53))
        self.assertEqual(self.resolve(guest, "me"), (0, socket.inet_aton(guest.address)))
        # The response did not wait for the connections to expire.
        connections[-1].setblocking(False)
        self.assertRaises(BlockingIOError, connections[-1].recv, 1)

    def test_the_metadata_service_knows_a_port_that_is_no_server(self):
        guest = self.guest(self.api.subnet("10.3.0.0/24"))
        self.assertEqual(eventually(lambda: self.metadata_status(guest), "a response"), "404")

    def test_slaac_and_ipv6_routing(self):
        modes = {"ipv6_ra_mode": "slaac", "ipv6_address_mode": "slaac"}
        subnets = [self.api.subnet(f"fd00:{number}::/64", **modes) for number in (1, 2)]
        self.api.router(*subnets)
        first, second = (self.guest(subnet, is_bare=True) for subnet in subnets)
        closed = self.guest(subnets[1], is_bare=True, security_groups=[])
        for guest in (first, second, closed):
            self.addCleanup(guest.serve(81, address="::"))

            def has_address(guest=guest):
                if guest.address in guest.ip("-6 address show dev eth0"):
                    return True
                # Sends another router solicitation.
                guest.ip("link set eth0 down")
                guest.ip("link set eth0 up")
                time.sleep(0.5)
                return guest.address in guest.ip("-6 address show dev eth0")

            guest.run(
                "sysctl", "-qw", *(f"net.ipv6.conf.eth0.{key}=0" for key in ("accept_dad", "router_solicitation_delay"))
            )
            eventually(has_address, "SLAAC")
        self.assertEqual(first.reach(second.address, 81), (second.name, first.address))
        self.assertIsNone(first.ask(closed.address, 81))

    def test_a_trunk_carries_a_subports_network_as_a_vlan(self):
        outer, inner = self.api.subnet("10.4.0.0/24"), self.api.subnet("10.5.0.0/24")
        parent, peer, subport = self.guest(outer), self.guest(inner), self.api.port_on(inner)
        entry = {"port_id": subport["id"], "segmentation_type": "vlan", "segmentation_id": 42}
        trunk = self.api.create("trunk", port_id=parent.port["id"], sub_ports=[entry])
        self.api.until("port", subport, status="ACTIVE")
        with parent.entered():
            wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
        self.addCleanup(wire.close)
        wire.bind(("eth0", 0))
        wire.settimeout(0.5)
        mac, peer_mac = (bytes.fromhex(port["mac_address"].replace(":", "")) for port in (subport, peer.port))

        def is_answered(tag):
            question = b"\0\1\x08\0\6\4\0\1" + mac + socket.inet_aton(address_of(subport)) + bytes(6)
            wire.send(
                b"\xff" * 6 + mac + struct.pack("!3H", 0x8100, tag, 0x806) + question + socket.inet_aton(peer.address)
            )
            with contextlib.suppress(TimeoutError):
                while wire.recv(200)[:12] != mac + peer_mac:
                    pass
                return True
            return False

        self.assertFalse(is_answered(43))
        eventually(lambda: is_answered(42), "an ARP reply on the VLAN")
        self.assertEqual(self.api.get("trunk", trunk)["status"], "ACTIVE")

    def test_a_bandwidth_limit_drops_what_exceeds_it(self):
        policy = self.admin.create("policy", shared=True)
        rule = {"bandwidth_limit_rule": {"max_kbps": 8, "max_burst_kbps": 80}}
        self.admin("POST", f"qos/policies/{policy['id']}/bandwidth_limit_rules", rule)
        subnet = self.api.subnet("10.6.0.0/24")
        sender, receiver = self.guest(subnet), self.guest(subnet)
        sender.reach(receiver.address, 80)

        def delivered():
            with receiver.socket("", udp=True) as sink, sender.socket("", udp=True) as source:
                sink.bind(("", 9))
                sink.settimeout(0.3)
                for _ in range(50):
                    source.sendto(bytes(1000), (receiver.address, 9))
                    time.sleep(0.002)
                count = 0
                with contextlib.suppress(TimeoutError):
                    while sink.recv(2000):
                        count += 1
                return count

        eventually(lambda: delivered() == 50, "all arrive without a limit")
        self.api.change("port", sender.port, qos_policy_id=policy["id"])
        eventually(lambda: 0 < delivered() <= 15, "only a burst arrives")


class FirewallTests(HostTestCase):
    def test_rules_are_stateful_and_follow_groups(self):
        subnet = self.api.subnet("10.0.0.0/24")
        servers, clients = (self.api.create("security_group", name=name) for name in ("servers", 'x" || 1 || "'))
        server = self.guest(subnet, security_groups=[servers["id"]])
        client, stranger = self.guest(subnet, security_groups=[clients["id"]]), self.guest(subnet)
        for stop in (server.serve(81), server.serve(53, udp=True)):
            self.addCleanup(stop)
        self.assertIsNone(client.ask(server.address, 80))

        rule = self.api.allow(
            servers, protocol="tcp", port_range_min=80, port_range_max=80, remote_group_id=clients["id"]
        )
        # The client has no ingress rule, so the response passes as part of the connection.
        client.reach(server.address, 80)
        self.assertIsNone(client.ask(server.address, 81))
        self.assertIsNone(stranger.ask(server.address, 80))
        self.assertIsNone(server.ask(client.address, 80))
        self.api.change("port", stranger.port, security_groups=[clients["id"]])
        stranger.reach(server.address, 80)
        self.api.remove("security_group_rule", rule)
        client.lose(server.address, 80)

        addresses = self.api.create("address_group", addresses=[client.address])
        self.api.allow(servers, protocol="udp", remote_address_group_id=addresses["id"])
        client.reach(server.address, 53, udp=True)
        self.assertIsNone(stranger.ask(server.address, 53, udp=True))
        for egress in self.api.get("security_group", clients)["security_group_rules"]:
            self.api.remove("security_group_rule", egress)
        client.lose(server.address, 53, udp=True)

    def test_a_stateless_group_needs_a_rule_for_responses(self):
        subnet, group = self.api.subnet("10.0.0.0/24"), self.api.create("security_group", stateful=False)
        client = self.guest(subnet, security_groups=[group["id"]])
        server = self.guest(subnet, security_groups=self.api.open_group())
        self.assertIsNone(client.ask(server.address, 80))
        self.api.allow(group, protocol="tcp", remote_ip_prefix=server.address)
        client.reach(server.address, 80)

    def test_spoofed_addresses_are_dropped_unless_they_are_allowed(self):
        subnet, groups = self.api.subnet("10.0.0.0/24"), self.api.open_group()
        liar, server = self.guest(subnet, security_groups=groups), self.guest(subnet, security_groups=groups)
        shared = address_of(self.api.port_on(subnet))
        liar.reach(server.address, 80)
        liar.ip(f"address add {shared}/24 dev eth0")
        self.assertIsNone(liar.ask(server.address, 80, source=shared))
        self.api.change(
            "port", liar.port, allowed_address_pairs=[{"ip_address": shared}, {"ip_address": "10.0.0.65/26"}]
        )

        def is_heard():
            for guest in (liar, server):
                guest.ip("neighbor flush dev eth0")
            return liar.ask(server.address, 80, source=shared)

        self.assertEqual(eventually(is_heard, "the allowed address works")[1], shared)
        liar.ip("address add 10.0.0.99/24 dev eth0")
        self.assertEqual(liar.reach(server.address, 80, source="10.0.0.99")[1], "10.0.0.99")
        liar.ip("link set eth0 address 02:00:00:00:00:01")
        liar.lose(server.address, 80)

    def test_a_dns_name_does_not_open_udp_from_port_53(self):
        subnet = self.api.subnet("10.0.0.0/24")
        sender, receiver = self.guest(subnet, dns_name="sender"), self.guest(subnet, security_groups=[])
        self.store.northbound("--wait=hv", "sync")
        with receiver.socket("", udp=True) as sink, sender.socket("", udp=True) as source:
            sink.bind(("", 9))
            sink.settimeout(1)
            source.bind(("", 53))
            source.sendto(b"?", (receiver.address, 9))
            self.assertRaises(TimeoutError, sink.recv, 10)

    def test_a_guest_cannot_send_past_the_switch_to_the_host(self):
        subnet = self.api.subnet("10.0.0.0/24")
        guest = self.guest(subnet, port_security_enabled=False)
        mac = self.host.ip(f"-brief link show tap{guest.port['id'][:11]}").split()[2]
        guest.ip(f"neighbor replace 10.0.0.1 lladdr {mac} dev eth0")
        with socket.socket(type=socket.SOCK_DGRAM) as sink, guest.socket("", udp=True) as source:
            sink.bind(("", 0))
            sink.settimeout(0.5)
            source.sendto(b"?", ("172.24.4.1", sink.getsockname()[1]))
            self.assertRaises(TimeoutError, sink.recv, 10)


class RoutingTests(HostTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.outside = Namespace("outside")
        run("ip", "netns", "add", "outside")
        cls.addClassCleanup(run, "ip", "netns", "delete", "outside")
        cls.host.ip("link add uplink type veth peer name eth0 netns outside")
        cls.addClassCleanup(cls.host.ip, "link delete uplink")
        for namespace, device, address in ((cls.host, "uplink", UPLINK), (cls.outside, "eth0", OUTSIDE)):
            namespace.ip(f"address add {address}/24 dev {device}")
            namespace.ip(f"link set {device} up")
        cls.outside.ip(f"address add {LINK_LOCAL}/32 dev eth0")
        cls.host.ip(f"route add {LINK_LOCAL} via {OUTSIDE}")
        cls.addClassCleanup(cls.outside.serve(80))

    def test_from_the_openstack_client_to_a_floating_ip(self):
        self.openstack("network", "create", "private")
        subnet = self.openstack("subnet", "create", "--network", "private", "--subnet-range", "10.7.0.0/24", "inner")
        self.openstack("router", "create", "--external-gateway", "public", "edge")
        self.openstack("router", "add", "subnet", "edge", "inner")
        group = self.openstack("security", "group", "create", "web")
        guest = self.guest(subnet, self.admin, name="web", security_groups=[group["id"]])
        self.assertEqual(guest.reach(OUTSIDE, 80), ("outside", UPLINK))
        self.assertTrue(self.host.ask(LINK_LOCAL, 80, timeout=10))
        self.assertIsNone(guest.ask(LINK_LOCAL, 80))

        floating = self.openstack("floating", "ip", "create", "--port", "web", "public")
        address = floating["floating_ip_address"]
        self.admin.until("floatingip", floating, status="ACTIVE")
        self.assertIsNone(self.host.ask(address, 80))
        self.openstack("security", "group", "rule", "create", "--protocol", "tcp", "--dst-port", "80", "web")
        self.assertEqual(self.host.reach(address, 80), (guest.name, "172.24.4.1"))

        def ping(size):
            done = run("ping", "-c1", "-W1", "-Mdo", f"-s{size - 28}", address, check=False)
            return done.stdout + done.stderr

        self.admin.allow(group, protocol="icmp")
        eventually(lambda: " 1 received" in ping(1442), "a packet of the network's MTU passes")
        eventually(lambda: "mtu=1442" in ping(1500).replace(" ", ""), "a larger one gets `fragmentation needed`")
        self.openstack("floating", "ip", "unset", "--port", address)
        self.host.lose(address, 80)

        forwarding = f"--internal-ip-address {guest.address} --port web --protocol tcp --internal-protocol-port 80"
        self.openstack(
            *f"floating ip port forwarding create {forwarding} --external-protocol-port 8000 {address}".split()
        )
        self.assertEqual(self.host.reach(address, 8000)[0], guest.name)
        self.assertIsNone(self.host.ask(address, 80))

    def test_a_floating_ip_forwards_ranges_within_a_bandwidth_limit(self):
        subnet = self.api.subnet("10.1.0.0/24")
        self.api.router(subnet, gateway=self.public)
        guest = self.guest(subnet, security_groups=self.api.open_group())
        floating = self.api.create("floatingip", floating_network_id=self.public)
        address, path = floating["floating_ip_address"], f"floatingips/{floating['id']}/port_forwardings"

        def forward(external, internal, protocol="tcp"):
            target = {"internal_port_id": guest.port["id"], "internal_ip_address": guest.address, "protocol": protocol}
            body = {"port_forwarding": target | {"external_port_range": external, "internal_port_range": internal}}
            return self.api.status("POST", path, body)

        self.assertEqual([forward("8078:8082", "78:82"), forward("9000:9001", "9", "udp")], [201, 201])
        for ranges in [("8082:8083", "1:2"), ("1:3", "1:2"), ("2:1", "5"), ("10000:20000", "5")]:
            self.assertEqual(forward(*ranges), 400, ranges)
        self.assertEqual(self.host.reach(address, 8080)[0], guest.name)
        self.assertIsNone(self.host.ask(address, 8081))

        def delivered():
            with guest.socket("", udp=True) as sink, self.host.socket("", udp=True) as source:
                sink.bind(("", 9))
                sink.settimeout(0.3)
                for _ in range(50):
                    source.sendto(bytes(1000), (address, 9001))
                    time.sleep(0.002)
                count = 0
                with contextlib.suppress(TimeoutError):
                    while sink.recv(2000):
                        count += 1
                return count

        eventually(lambda: delivered() == 50, "all arrive without a limit")
        policy = self.admin.create("policy", shared=True)
        rule = {"bandwidth_limit_rule": {"max_kbps": 8, "max_burst_kbps": 80, "direction": "ingress"}}
        self.admin("POST", f"qos/policies/{policy['id']}/bandwidth_limit_rules", rule)
        self.api.change("floatingip", floating, qos_policy_id=policy["id"])
        eventually(lambda: 0 < delivered() <= 15, "only a burst arrives")
        self.assertEqual(self.admin.status("DELETE", f"qos/policies/{policy['id']}"), 409)

    def test_routed_guests_use_the_hosts_resolvers(self):
        self.enterContext(name_server.host_resolver())
        subnet = self.api.subnet("10.1.0.0/24")
        guest = self.guest(subnet, dns_name="app")
        found, no_such_name, refused = (0, socket.inet_aton(name_server.ADDRESS)), (3, b""), (5, b"")
        self.assertEqual(self.resolve(guest, name_server.NAME), refused)
        self.api.router(subnet, gateway=self.public)
        with guest.socket("", udp=True) as waiting:
            for _ in range(20):
                waiting.sendto(name_server.query(name_server.SILENT_NAME), ("169.254.169.254", 53))
            self.assertEqual(self.resolve(guest, name_server.NAME), found)
        self.assertEqual(self.resolve(guest, "app.openstacklocal"), (0, socket.inet_aton(guest.address)))
        for name in ("missing.example.test", f"{name_server.NAME}.openstacklocal"):
            self.assertEqual(self.resolve(guest, name), no_such_name)
        self.assertEqual(self.resolve(guest, "example.test", 252), refused)

        with guest.socket("") as client, client.makefile("rb") as stream:
            client.settimeout(60)
            client.connect(("169.254.169.254", 53))
            client.sendall(
                b"".join(name_server.frame(name_server.query(name)) for name in (name_server.LARGE_NAME, "app"))
            )
            for address, count in ((name_server.ADDRESS, name_server.LARGE_COUNT), (guest.address, 1)):
                self.assertEqual(name_server.read_message(stream).count(socket.inet_aton(address)), count)
            client.sendall(b"\xff\xff")
            self.assertEqual(stream.read(), b"")

    def test_other_names_go_to_the_subnets_own_server(self):
        network = self.api.create("network", dns_domain="example.test.")["id"]
        subnet, groups = self.api.subnet("10.1.0.0/24", network, dns_nameservers=["10.1.0.53"]), self.api.open_group()
        own = self.guest(subnet, fixed_ips=[{"ip_address": "10.1.0.53"}], security_groups=groups)
        with own.entered():
            server = self.enterContext(socketserver.UDPServer(("", 53), name_server.Datagrams))
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(server.shutdown)
        guest = self.guest(subnet, dns_name="app")
        self.assertEqual(self.resolve(guest, "app.example.test"), (0, socket.inet_aton(guest.address)))
        found = (0, socket.inet_aton(name_server.ADDRESS))
        eventually(lambda: self.resolve(guest, name_server.NAME) == found, "the query is forwarded")
        self.assertEqual(self.resolve(own, name_server.NAME), (5, b""))

    def test_a_router_reaches_a_gateway_outside_the_external_subnet(self):
        network = self.admin.create("network", router__external=True)["id"]
        external = self.admin.subnet("192.0.2.8/29", network, gateway_ip="192.0.2.254")
        upstream = self.guest(external, self.admin, is_bare=True, port_security_enabled=False)
        upstream.ip("address add 192.0.2.254/24 dev eth0")
        upstream.ip("address add 203.0.113.5/32 dev lo")
        subnet = self.api.subnet("10.1.0.0/24")
        (fixed,) = self.api.router(subnet, gateway=network)["external_gateway_info"]["external_fixed_ips"]
        self.assertEqual(self.guest(subnet).reach("203.0.113.5", 80), (upstream.name, fixed["ip_address"]))

    def test_subnets_are_routed_while_they_are_on_a_router(self):
        left, right = self.api.subnet("10.1.0.0/24"), self.api.subnet("10.2.0.0/24")
        first = self.guest(left, security_groups=self.api.open_group())
        second = self.guest(right, port_security_enabled=False)
        self.assertIsNone(first.ask(second.address, 80))
        router = self.api.router(left, right)
        first.ip("neighbor flush dev eth0")
        self.assertEqual(first.reach(second.address, 80), (second.name, first.address))
        self.assertIsNone(first.ask(OUTSIDE, 80))

        second.ip("address add 192.0.2.5/32 dev lo")
        self.assertIsNone(first.ask("192.0.2.5", 80))
        self.api.change("router", router, routes=[{"destination": "192.0.2.0/24", "nexthop": second.address}])
        self.assertEqual(first.reach("192.0.2.5", 80)[0], second.name)

        self.api.change("router", router, routes=[], external_gateway_info={"network_id": self.public})
        gateway = self.api.get("router", router)["external_gateway_info"]["external_fixed_ips"][0]["ip_address"]
        public = self.admin("GET", f"subnets?network_id={self.public}")["subnets"][0]
        neighbor = self.guest(public, self.admin, port_security_enabled=False)
        self.assertEqual(first.reach(neighbor.address, 80)[1], gateway)
        self.addCleanup(self.host.serve(8080))
        self.assertIsNone(first.ask("172.24.4.1", 8080))
        self.admin.change("router", router, external_gateway_info={"network_id": self.public, "enable_snat": False})
        first.lose(neighbor.address, 80)
        self.api("PUT", f"routers/{router['id']}/remove_router_interface", {"subnet_id": right["id"]})
        first.lose(second.address, 80)


class BalancerTests(HostTestCase):
    def servers(self, client, address, port, **options):
        """Who answers twenty connections."""
        return {(client.ask(address, port, timeout=2, **options) or [None])[0] for _ in range(20)}

    def test_from_the_openstack_client_to_a_member_that_dies(self):
        subnet, front = self.admin.subnet("10.8.0.0/24", name="backend"), self.admin.subnet("10.9.0.0/24")
        self.admin.router(subnet, front, gateway=self.public)
        groups = self.admin.open_group()
        first, second = (self.guest(subnet, self.admin, security_groups=groups) for _ in range(2))
        client, remote = self.guest(subnet, self.admin), self.guest(front, self.admin)
        self.addCleanup(first.serve(8080))
        stop = second.serve(8080)
        self.addCleanup(stop)
        balancer = self.openstack(*"loadbalancer create --name web --vip-subnet-id backend".split())
        self.openstack(*"loadbalancer listener create --name www --protocol TCP --protocol-port 80 web".split())
        self.openstack(
            *"loadbalancer pool create --name app --listener www --protocol TCP --lb-algorithm SOURCE_IP_PORT".split()
        )
        for guest in (first, second):
            self.openstack(*f"loadbalancer member create --address {guest.address} --protocol-port 8080 app".split())
        vip, both = balancer["vip_address"], {first.name, second.name}
        floating = self.admin.create("floatingip", floating_network_id=self.public, port_id=balancer["vip_port_id"])
        for source, address in ((client, vip), (remote, vip), (self.host, floating["floating_ip_address"])):
            source.reach(address, 80)
            eventually(lambda s=source, a=address: self.servers(s, a, 80) == both, f"both members answer at {address}")
        self.assertIsNone(client.ask(vip, 81))

        options = "--type TCP --delay 1 --timeout 1 --max-retries 1 --max-retries-down 2"
        self.openstack(*f"loadbalancer healthmonitor create {options} app".split())

        def states():
            tree = self.admin("GET", f"{path_of('loadbalancer')}/{balancer['id']}/status")["statuses"]["loadbalancer"]
            members = {m["address"]: m["operating_status"] for m in tree["listeners"][0]["pools"][0]["members"]}
            return (
                tree["provisioning_status"],
                tree["operating_status"],
                members[first.address],
                members[second.address],
            )

        eventually(lambda: states() == ("ACTIVE", "ONLINE", "ONLINE", "ONLINE"), "both are healthy")
        stop()
        eventually(lambda: states() == ("ACTIVE", "DEGRADED", "ONLINE", "ERROR"), "the dead member is noticed")
        eventually(lambda: self.servers(client, vip, 80) == {first.name}, "the dead member has left the pool")
        self.openstack("loadbalancer", "delete", "--cascade", "web")
        client.lose(vip, 80)
        self.assertEqual(len(self.admin("GET", f"ports?network_id={subnet['network_id']}")["ports"]), 4)

    def test_udp_on_a_network_without_a_router(self):
        subnet = self.api.subnet("10.0.0.0/24")
        client, first, second = (self.guest(subnet) for _ in range(3))
        elsewhere = self.guest(self.api.subnet("10.0.0.0/24"))
        for guest in (first, second):
            self.addCleanup(guest.serve(5353, udp=True))
        members = [{"address": guest.address, "protocol_port": 5353} for guest in (first, second)]
        pool = {"protocol": "UDP", "lb_algorithm": "SOURCE_IP_PORT", "members": members}
        listener = {"protocol": "UDP", "protocol_port": 5300, "default_pool": pool}
        balancer = self.api.create("loadbalancer", vip_subnet_id=subnet["id"], listeners=[listener])
        self.api.until("loadbalancer", balancer, provisioning_status="ACTIVE", operating_status="ONLINE")
        vip = balancer["vip_address"]
        self.assertEqual(client.reach(vip, 5300, udp=True)[1], client.address)
        eventually(lambda: self.servers(client, vip, 5300, udp=True) == {first.name, second.name}, "both answer")
        self.assertIsNone(elsewhere.ask(vip, 5300, udp=True))
        self.api.change("pool", balancer["pools"][0], lb_algorithm="SOURCE_IP")
        eventually(lambda: self.servers(client, vip, 5300, udp=True) in ({first.name}, {second.name}), "one answers")


class FaultTests(HostTestCase):
    def pid(self, name):
        directory = pathlib.Path(self.store.socket("db").removeprefix("unix:")).parent
        return int((directory / f"{name}.pid").read_text())

    def test_traffic_outlives_the_node_and_ovn_is_repaired(self):
        subnet = self.api.subnet("10.0.0.0/24")
        self.api.router(subnet, gateway=self.public)
        group = self.api.create("security_group", name="servers")
        client, server = self.guest(subnet), self.guest(subnet, security_groups=[group["id"]])
        self.addCleanup(server.serve(81))
        self.api.allow(group, protocol="tcp", port_range_min=80, port_range_max=80)
        client.reach(server.address, 80)

        with self.subTest("a change while OVN does not respond is applied when it returns"):
            os.kill(self.pid("ovnnb"), signal.SIGSTOP)
            try:
                rule = self.api.allow(group, protocol="tcp", port_range_min=81, port_range_max=81)
                self.assertIsNone(client.ask(server.address, 81))
            finally:
                os.kill(self.pid("ovnnb"), signal.SIGKILL)
            client.reach(server.address, 81)
            self.api.remove("security_group_rule", rule)
            client.lose(server.address, 81)

        with self.subTest("drift is undone, and others' rows are left alone"):
            self.store.northbound("ls-add", "foreign", "--", "clear", "port_group", "ringfort_drop", "ports")
            eventually(
                lambda: len(self.store.northbound("--bare", "get", "port_group", "ringfort_drop", "ports")) > 70,
                "repair",
            )
            self.assertIn("foreign", self.store.northbound("ls-list"))

        with self.subTest("the node is killed and the northbound database is lost"):
            self.store.kill()
            client.reach(server.address, 80)
            os.kill(self.pid("ovnnb"), signal.SIGKILL)
            (self.store.data / "ovn/ovnnb.db").unlink()
            self.store.start()
            eventually(lambda: server.port["id"] in self.store.northbound("show"), "the database is rebuilt")
            self.store.northbound("--wait=hv", "sync")
            client.reach(server.address, 80)
            self.assertIsNone(client.ask(server.address, 81))

        with self.subTest("a database file that cannot be read is set aside"):
            os.kill(self.pid("ovnnb"), signal.SIGSTOP)
            (self.store.data / "ovn/ovnnb.db").write_bytes(bytes(4096))
            os.kill(self.pid("ovnnb"), signal.SIGKILL)
            eventually((self.store.data / "ovn/ovnnb.db.damaged").exists, "it is set aside")
            show = ("ovn-nbctl", f"--db={self.store.socket('ovnnb')}", "--timeout=5", "show")
            eventually(lambda: server.port["id"] in run(*show, check=False).stdout, "the database is rebuilt")
            self.store.northbound("--wait=hv", "sync")
            client.reach(server.address, 80)
            self.assertIsNone(client.ask(server.address, 81))

        self.assertIn("is in use", ringfort("host", "clean", "--data", self.store.data, check=False).stderr.lower())
        processes = [self.pid(name) for name in ("ovnnb", "ovnsb", "northd", "ovn-controller", "ovs-vswitchd")]
        self.assertEqual(self.store.stop(), 0)
        clean_host(self.store)
        self.assertEqual([line.split()[0] for line in self.host.ip("-brief link").splitlines()], ["lo"])
        self.assertEqual(run("nft", "list", "ruleset").stdout, "")
        self.assertEqual(os.listdir("/run/ringfort-ovn"), [])
        for pid in processes:
            with contextlib.suppress(OSError):
                self.assertEqual(pathlib.Path(f"/proc/{pid}/cmdline").read_text(), "")


if __name__ == "__main__":
    unittest.main()
