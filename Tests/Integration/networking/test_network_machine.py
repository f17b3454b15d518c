"""A hypervisor on a machine that has a LAN, a firewall, and an Open vSwitch and ovn-controller of its own."""
# run.py: level=test part=guests

import contextlib
import fcntl
import http.client
import json
import os
import pathlib
import signal
import struct
import unittest
import urllib.parse

from harness import isolation
from harness.compute_api import SIMULATED_HOST, ComputeAPI
from harness.mode import full_only
from harness.network_api import NetworkAPI
from harness.network_hosts import EXTERNAL_NETWORK, Guest, Hypervisor, Namespace, clean_host, run
from harness.ringfort import BINARY
from harness.waiting import eventually

ROUTER, NEIGHBOR, MACHINE = "192.168.77.1", "192.168.77.2", "192.168.77.10"
POOL, GATEWAY = "192.168.77.200-192.168.77.210", "192.168.77.200"
# Beyond the LAN's router.
FAR = "203.0.113.5"
HOST, LAN = Namespace(), Namespace("lan")


def setUpModule():
    isolation.enter()


def shell(script):
    return run("sh", "-ec", script).stdout


class MachineTestCase(unittest.TestCase):
    def node(self, *options):
        node = Hypervisor(*options)
        node.prefix = SIMULATED_HOST
        self.addCleanup(node.remove)
        return node

    def start(self, node):
        self.api = NetworkAPI(node.start(), node.cloud_port)
        self.public = self.api("GET", "networks?name=public")["networks"][0]["id"]

    def guest(self, node, subnet):
        guest = Guest(node, self.api, subnet, security_groups=self.api.open_group())
        self.addCleanup(run, "ip", "netns", "delete", guest.name)
        self.addCleanup(guest.serve(80))
        return guest

    def routed_guest(self, node):
        subnet = self.api.subnet("10.0.0.0/24")
        self.api.router(subnet, gateway=self.public)
        return self.guest(node, subnet)

    def floating_ip(self, guest):
        return self.api.create("floatingip", floating_network_id=self.public, port_id=guest.port["id"])


class LANTests(MachineTestCase):
    def setUp(self):
        shell(f"""
            ip netns add lan; ip link add card type veth peer name eth0 netns lan
            for address in {ROUTER}/24 {NEIGHBOR}/24 {FAR}/32; do ip -n lan address add $address dev eth0; done
            ip -n lan link set eth0 up; ip link set card up
        """)
        self.addCleanup(shell, "ip link delete card; ip netns delete lan; nft flush ruleset")
        self.addCleanup(LAN.serve(80))

    def configure(self, device, address=MACHINE):
        shell(f"ip address add {address}/24 dev {device}; ip route add default via {ROUTER}")

    def machine_state(self):
        return shell("""
            ip -4 -brief address; ip -brief link; ip -4 route show table all; ip neighbor show proxy
            nft --stateless list ruleset; sysctl net.ipv4.ip_forward
        """)

    def assert_refused(self, node, message, *options):
        settings = node.data / "host.json"
        before = self.machine_state(), settings.exists() and settings.read_text()
        done = run(*node.prefix, BINARY, *node.arguments, *options, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(message, done.stderr)
        self.assertEqual((self.machine_state(), settings.exists() and settings.read_text()), before)

    def catalog_hosts(self, node, namespace, address):
        with contextlib.closing(http.client.HTTPConnection(address, node.cloud_port, timeout=60)) as connection:
            with namespace.entered():
                connection.connect()
            headers = {"X-Auth-Token": self.api.token, "X-Subject-Token": self.api.token}
            connection.request("GET", "/identity/v3/auth/tokens", headers=headers)
            catalog = json.load(connection.getresponse())["token"]["catalog"]
        return {urllib.parse.urlsplit(one["url"]).hostname for service in catalog for one in service["endpoints"]}

    def test_floating_ips_on_the_lan_behind_a_firewall(self):
        self.configure("card")
        node = self.node()
        node.arguments[node.arguments.index("127.0.0.1")] = "0.0.0.0"
        # As Docker and ufw leave it, with only the cloud port open.
        shell(f"""
            iptables-nft -P FORWARD DROP; iptables-nft -N ufw-user-input; iptables-nft -A INPUT -i lo -j ACCEPT
            iptables-nft -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
            iptables-nft -A INPUT -j ufw-user-input; iptables-nft -P INPUT DROP
            iptables-nft -A ufw-user-input -p tcp --dport {node.cloud_port} -j ACCEPT
            iptables-nft -N DOCKER; iptables-nft -A FORWARD -o docker0 -j DOCKER
            iptables-nft -A FORWARD -i docker0 -j ACCEPT; iptables-nft -A DOCKER -p tcp --dport 81 -j ACCEPT
            ip netns add container; ip link add docker0 up type veth peer name eth0 netns container
            ip address add 172.17.0.1/16 dev docker0; ip -n container address add 172.17.0.2/16 dev eth0
            ip -n container link set eth0 up; ip -n container route add default via 172.17.0.1
        """)
        self.addCleanup(shell, "ip link delete docker0; ip netns delete container")
        for port in (80, 81):
            self.addCleanup(Namespace("container").serve(port))
        before = self.machine_state()
        for message, *options in [
            ("has 192.168.77.0/24 on card", "--lan", "192.168.78.200-192.168.78.210"),
            ("is outside the LAN", "--lan", "192.168.77.250-192.168.77.255"),
            (f"is in use on card: {NEIGHBOR} (", "--lan", f"card:{NEIGHBOR}-192.168.77.9"),
            (f"own address {MACHINE}", "--lan", "192.168.77.5-192.168.77.15"),
            ("eth9, which does not exist", "--lan", f"eth9:{POOL}"),
            ("route to 192.168.77.0/24", "--external-network", "192.168.0.0/16"),
        ]:
            self.assert_refused(node, message, *options)

        node.arguments += ["--lan", POOL]
        self.start(node)
        guest = self.routed_guest(node)
        address = self.floating_ip(guest)["floating_ip_address"]
        self.assertEqual(LAN.reach(address, 80, source=NEIGHBOR), (guest.name, NEIGHBOR))
        self.assertEqual(HOST.reach(address, 80), (guest.name, GATEWAY))
        for server in (NEIGHBOR, FAR):
            self.assertEqual(guest.reach(server, 80), ("lan", address))
        guest.reach("172.17.0.2", 81)
        guest.lose("172.17.0.2", 80)
        direct = self.guest(node, self.api("GET", f"subnets?network_id={self.public}")["subnets"][0])
        self.assertEqual(LAN.reach(direct.address, 80)[0], direct.name)
        self.assertEqual(direct.reach(NEIGHBOR, 80), ("lan", direct.address))

        self.assertEqual(self.catalog_hosts(node, LAN, MACHINE), {MACHINE})
        self.assertEqual(self.catalog_hosts(node, HOST, "127.0.0.1"), {"127.0.0.1"})
        eventually(lambda: f"ufw allow {node.port}/tcp" in node.tail(), "the closed port is named")
        self.assertNotIn(f"ufw allow {node.cloud_port}/tcp", node.tail())
        doctor = (BINARY, "doctor", "--data", node.data)
        eventually(lambda: f"ufw allow {node.port}/tcp" in run(*doctor, check=False).stdout, "doctor names it", pause=1)

        # What a DHCP client does when its lease has run out.
        shell("ip -4 address flush dev card; ip -n lan neighbor flush dev eth0")
        self.configure("card")
        LAN.reach(address, 80)

        node.kill()
        LAN.ip("neighbor flush dev eth0")
        LAN.reach(address, 80)
        self.assertEqual(HOST.reach(FAR, 80), ("lan", MACHINE))
        clean_host(node)
        self.assertEqual(self.machine_state(), before)

    @full_only
    def test_a_cloud_moves_from_nat_to_a_bridged_lan_and_back(self):
        # Another system's guest is on the bridge too.
        shell("""
            ip link add br0 type bridge; ip link set card master br0; ip link set br0 up; ip netns add other
            ip link add vnet0 master br0 up type veth peer name eth0 netns other
            ip -n other address add 192.168.77.3/24 dev eth0; ip -n other link set eth0 up
            iptables-legacy -P FORWARD DROP; iptables-legacy -A FORWARD -i br0 -o br0 -j ACCEPT
        """)
        self.addCleanup(shell, "ip link delete vnet0; ip netns delete other; ip link delete br0")
        self.addCleanup(shell, "iptables-legacy -F; iptables-legacy -P FORWARD ACCEPT")
        self.configure("br0")
        node = self.node("--external-network", EXTERNAL_NETWORK)
        self.start(node)
        guest = self.routed_guest(node)
        floating = self.floating_ip(guest)
        self.assertEqual(guest.reach(FAR, 80), ("lan", MACHINE))
        Namespace("other").reach(NEIGHBOR, 80)
        node.stop()
        self.assert_refused(node, "is a port of br0", "--lan", f"card:{POOL}")
        self.assert_refused(node, f"outside the new range: {floating['floating_ip_address']}", "--lan", POOL)
        self.start(node)
        self.api.remove("floatingip", floating)

        def restart(lan):
            node.stop()
            node.arguments += ["--lan", lan]
            self.start(node)

        restart(POOL)
        eventually(lambda: guest.ask(FAR, 80) == ("lan", "192.168.77.201"), "the router is on the LAN")
        fields = {"floating_network_id": self.public, "port_id": guest.port["id"]}
        floating = self.api.create("floatingip", floating_ip_address="192.168.77.210", **fields)
        LAN.reach("192.168.77.210", 80)
        # The floating IP stays in the new range, and the router does not.
        restart("192.168.77.205-192.168.77.220")
        LAN.ip("neighbor flush dev eth0")
        LAN.reach("192.168.77.210", 80)
        self.assertNotIn("192.168.77.201", HOST.ip("neighbor show proxy"))
        self.api.remove("floatingip", floating)
        restart("none")
        eventually(lambda: guest.ask(FAR, 80) == ("lan", MACHINE), "the router is behind NAT")
        self.assertEqual(HOST.ip("neighbor show proxy"), "")

        shell("""
            nft 'table inet site { chain routed { type filter hook forward priority 0; policy drop; }; }'
            iptables-legacy -N ufw-reject-forward; iptables-legacy -A ufw-reject-forward -j REJECT
        """)
        restart("none")
        for fix in ("nft add rule inet site routed iifname br-public accept", "ufw route allow in on br-public"):
            eventually(lambda fix=fix: fix in node.tail(), "the fix is named")
        clean_host(node)
        self.assertNotIn("br-public", shell("iptables-legacy -S"))

    @full_only
    def test_mtus_follow_the_interfaces(self):
        self.configure("card")
        shell("""
            ip link set card mtu 1400; ip address add fd00::1/64 dev card nodad
            ip link add wire mtu 9000 type veth peer name wire-peer
        """)
        self.addCleanup(HOST.ip, "link delete wire")
        node = self.node("--external-network", EXTERNAL_NETWORK, "--physical-network", "wire:wire")
        for options, geneve, gre in [
            (("--tunnel-address", MACHINE), 1342, 1358),
            (("--tunnel-address", "fd00::1"), 1322, 1338),
            (("--underlay-mtu", "9000"), 8922, 8938),
        ]:
            node.stop()
            node.arguments += options
            self.start(node)
            mtus = [self.api.create("network", provider__network_type=kind)["mtu"] for kind in ("geneve", "gre")]
            self.assertEqual(mtus, [geneve, gre])
        flat = self.api.create("network", provider__network_type="flat", provider__physical_network="wire")
        self.assertEqual((flat["mtu"], self.api.get("network", {"id": self.public})["mtu"]), (9000, 1500))

    @full_only
    def test_a_first_network_avoids_the_lans_range(self):
        HOST.ip("address add 10.100.0.2/16 dev card")
        node = self.node("--lan", "10.100.7.1-10.100.7.9")
        api = ComputeAPI(node.start(), node.cloud_port)
        (port,) = api.ports(f"device_id={api.boot(api.public_image(), networks='auto')}")
        floating = api.neutron(
            "floatingip",
            floating_network_id=api("GET", "/networking/v2.0/networks?name=public")["networks"][0]["id"],
            port_id=port["id"],
        )
        self.assertEqual(floating["fixed_ip_address"], "172.30.100.2")


def process_of(pid_file):
    """The daemon that has locked its pid file, or None."""
    with contextlib.suppress(FileNotFoundError), open(pid_file) as file:
        lock = fcntl.fcntl(file, fcntl.F_GETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0))
        return struct.unpack("hhqqi4x", lock)[4] or None
    return None


def end(pid_file):
    if pid := process_of(pid_file):
        os.kill(pid, signal.SIGTERM)
        eventually(lambda: not process_of(pid_file), f"the process of {pid_file} ends")


@full_only
class SystemDaemonTests(MachineTestCase):
    """The test starts the packages' daemons as their units would. `isolation` has given it a `/run` for them."""

    SWITCH = ("/run/openvswitch/ovs-vswitchd.pid", "/run/openvswitch/ovsdb-server.pid")
    CONTROLLER = "/run/ovn/ovn-controller.pid"
    OPTIONS = "--pidfile --detach -vconsole:off -vsyslog:off"

    def start_switch(self):
        shell(f"""
            [ -e {self.database} ] || ovsdb-tool create {self.database} /usr/share/openvswitch/vswitch.ovsschema
            ovsdb-server {self.database} --remote=punix:/run/openvswitch/db.sock {self.OPTIONS}
            ovs-vsctl --no-wait init -- set open . external_ids:system-id=system
            ovs-vswitchd {self.OPTIONS}
        """)

    def start_controller(self):
        shell(f"ovn-controller unix:/run/openvswitch/db.sock {self.OPTIONS}")

    def test_the_systems_daemons_take_over_restart_and_survive_a_reboot(self):
        for pid_file in (*reversed(self.SWITCH), self.CONTROLLER):
            self.addCleanup(end, pid_file)
        node = self.node("--external-network", EXTERNAL_NETWORK)
        self.database = node.scratch / "conf.db"
        self.start(node)
        directory = pathlib.Path(node.socket("db").removeprefix("unix:")).parent
        guest = self.routed_guest(node)
        address = self.floating_ip(guest)["floating_ip_address"]
        HOST.reach(address, 80)

        def own_daemons():
            return {
                name
                for name in ("ovsdb-server", "ovs-vswitchd", "ovn-controller")
                if process_of(directory / f"{name}.pid")
            }

        def wait_for_warning(text):
            eventually(lambda: text in node.tail(), f"the node warns: {text}")

        self.start_switch()
        eventually(lambda: own_daemons() == {"ovn-controller"}, "the node leaves the switch to the system")
        HOST.reach(address, 80)
        self.start_controller()
        eventually(lambda: not own_daemons(), "the node leaves the controller to the system")
        HOST.reach(address, 80)

        end(self.CONTROLLER)
        wait_for_warning("systemctl start ovn-controller")
        for pid_file in self.SWITCH:
            end(pid_file)
        wait_for_warning("systemctl start openvswitch-switch")
        self.assertEqual(own_daemons(), set())
        self.start_switch()
        self.start_controller()
        HOST.reach(address, 80)

        # A reboot leaves only the databases.
        node.kill()
        for pid_file in (self.CONTROLLER, *self.SWITCH, *directory.glob("*.pid")):
            end(pid_file)
        for line in HOST.ip("-brief link").splitlines()[1:]:
            HOST.run("ip", "link", "delete", line.split()[0].split("@")[0], check=False)
        shell(f"rm -r {directory}; nft flush ruleset; sysctl net.ipv4.ip_forward=0")
        self.start_switch()
        self.start_controller()
        self.start(node)
        run(BINARY, "host", "plug", guest.port["id"], "--namespace", guest.name, "--data", node.data)
        guest.ip(f"address add {guest.address}/24 dev eth0")
        guest.ip("route add default via 10.0.0.1")
        HOST.reach(address, 80)
        self.assertEqual(own_daemons(), set())

        clean_host(node)
        self.assertLessEqual(set(shell("ovs-vsctl list-br").split()), {"br-int"})
        self.assertNotIn("ovn-remote", shell("ovs-vsctl get open . external_ids"))
        # The system's controller makes its integration bridge again.
        end(self.CONTROLLER)
        shell("ovs-vsctl --if-exists del-br br-int")


if __name__ == "__main__":
    unittest.main()
