"""Networks between two hosts, as they look on the wire."""
# run.py: level=test-all part=guests

import shutil
import socket
import ssl
import struct
import subprocess
import unittest

from harness import isolation
from harness.cloud import Cloud
from harness.network_api import NetworkAPI
from harness.network_hosts import Guest, Namespace, clean_host, run
from harness.ringfort import free_port
from harness.two_hosts import FIRST, TwoHosts
from harness.waiting import eventually

SOL_PACKET, PACKET_AUXDATA, ALL_PROTOCOLS = 263, 8, 3


def setUpModule():
    isolation.enter()


class TwoHostTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.hosts = TwoHosts(cls.addClassCleanup)
        cls.api = NetworkAPI(cls.hosts.one, cls.hosts.port)

    def guest(self, node, subnet, **fields):
        guest = Guest(node, self.api, subnet, **fields)
        self.addCleanup(guest.serve(80))
        return guest

    def subnet(self, kind, cidr="10.0.0.0/24", segment=None):
        physical = "wire" if kind in ("vlan", "flat") else None
        fields = {"provider__network_type": kind, "provider__physical_network": physical}
        return self.api.subnet(cidr, self.api.create("network", provider__segmentation_id=segment, **fields)["id"])

    def frame_between(self, subnet):
        """The VLAN tag and the bytes of a frame that carries a response from host two to host one."""
        client, server = self.guest(self.hosts.one, subnet), self.guest(self.hosts.two, subnet)
        client.reach(server.address, 80)
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS)) as wire:
            wire.bind(("wire", 0))
            wire.setsockopt(SOL_PACKET, PACKET_AUXDATA, 1)
            wire.settimeout(60)
            self.assertEqual(client.reach(server.address, 80), (server.name, client.address))
            while True:
                frame, extra, _, _ = wire.recvmsg(2000, 100)
                if server.name.encode() in frame:
                    self.client, self.server = client, server
                    return struct.unpack_from("H", extra[0][2], 16)[0] & 0xFFF, frame

    def assert_separate(self, other_subnet):
        """A guest with the same range on another network reaches nobody on this one."""
        fields = {"fixed_ips": [{"ip_address": "10.0.0.99"}], "port_security_enabled": False}
        stranger = self.guest(self.hosts.one, other_subnet, **fields)
        self.assertIsNone(stranger.ask(self.server.address, 80))
        self.assertIsNone(self.server.ask(stranger.address, 80))

    def test_geneve(self):
        tag, frame = self.frame_between(self.subnet("geneve"))
        self.assertEqual((tag, frame[23], frame[36:38]), (0, socket.IPPROTO_UDP, struct.pack("!H", 6081)))
        self.assert_separate(self.subnet("geneve"))

    def test_gre(self):
        tag, frame = self.frame_between(self.subnet("gre", segment=77))
        self.assertEqual((tag, frame[23], frame[38:42]), (0, socket.IPPROTO_GRE, struct.pack("!I", 77)))
        self.assert_separate(self.subnet("gre"))

    def test_vlan(self):
        tag, frame = self.frame_between(self.subnet("vlan", segment=100))
        self.assertEqual((tag, frame[23]), (100, socket.IPPROTO_TCP))
        self.assert_separate(self.subnet("vlan", segment=101))

    def test_flat(self):
        tag, frame = self.frame_between(self.subnet("flat"))
        self.assertEqual((tag, frame[23]), (0, socket.IPPROTO_TCP))
        self.assert_separate(self.subnet("vlan", segment=102))

    def test_routing_between_hosts_and_network_types(self):
        subnets = [self.subnet("geneve", "10.1.0.0/24"), self.subnet("gre", "10.2.0.0/24")]
        self.api.router(*subnets)
        client, server = self.guest(self.hosts.one, subnets[0]), self.guest(self.hosts.two, subnets[1])
        self.assertEqual(client.reach(server.address, 80), (server.name, client.address))

    def test_agents_report_and_only_hosts_reach_ovn(self):
        agents = self.api("GET", "agents?alive=true&sort_key=host")["agents"]
        found = [(agent["host"], agent["configurations"]["runs_ovn_databases"]) for agent in agents]
        self.assertEqual(found, [("one", True), ("two", False)])

        def schemas(wrap):
            with Namespace("two").socket(FIRST) as plain:
                plain.settimeout(60)
                plain.connect((FIRST, 6642))
                try:
                    with wrap(plain) as connection:
                        connection.sendall(b'{"method": "list_dbs", "params": [], "id": 1}')
                        return b"OVN_Southbound" in connection.recv(1000)
                except OSError:
                    return False

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self.assertFalse(schemas(lambda plain: plain))
        self.assertFalse(schemas(context.wrap_socket))
        context.load_cert_chain(*(self.hosts.two.data / f"ovn/{name}.pem" for name in ("cert", "key")))
        eventually(lambda: schemas(context.wrap_socket), "a host's certificate is accepted")
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection((FIRST, 6641))

    def test_z_another_host_takes_over_ovn_from_one_that_is_removed(self):
        """The last test: it ends host one."""
        subnet = self.subnet("geneve")
        server = self.guest(self.hosts.two, subnet)
        (agent,) = self.api("GET", "agents?host=one")["agents"]
        clean_host(self.hosts.one)
        links = {line.split()[1].split("@")[0].strip(":"): line for line in Namespace().ip("-o link").splitlines()}
        self.assertEqual(set(links), {"lo", "nodes", "wire"})
        self.assertNotIn("NOARP", links["wire"])
        self.assertIn("group default", links["wire"])
        with Namespace("two").entered():
            self.api.remove("agent", agent)
            client = self.guest(self.hosts.two, subnet)
        client.reach(server.address, 80)


class SiteOVNTests(unittest.TestCase):
    def certificates(self, directory):
        directory.mkdir()
        files = ("-keyout", directory / "key.pem", "-out", directory / "cert.pem")
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=ovn", *files)
        shutil.copy(directory / "cert.pem", directory / "ca.pem")
        return directory

    def serve(self, name, directory):
        database, port = directory / f"{name}.db", free_port()
        run("ovsdb-tool", "create", database, f"/usr/share/ovn/ovn-{name}.ovsschema")
        tls = ["-p", directory / "key.pem", "-c", directory / "cert.pem", "-C", directory / "ca.pem"]
        remotes = [f"--remote=pssl:{port}:127.0.0.1", f"--remote=punix:{database}.sock", f"--unixctl={database}.ctl"]
        server = subprocess.Popen(["ovsdb-server", database, "-vconsole:off", *remotes, *tls])
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        return f"ssl:127.0.0.1:{free_port()},ssl:127.0.0.1:{port}"

    def test_a_sites_databases_are_written_over_tls_if_they_are_trusted(self):
        cloud = Cloud()
        self.addCleanup(cloud.remove)
        site, other = (self.certificates(cloud.scratch / name) for name in ("site", "other"))
        cloud.arguments += ["--ovn-northbound", self.serve("nb", site), "--ovn-southbound", self.serve("sb", site)]
        cloud.arguments += ["--ovn-certificates", str(other)]
        network = NetworkAPI(cloud.start(), cloud.cloud_port).create("network")

        def is_written():
            return network["id"] in run("ovn-nbctl", f"--db=unix:{site}/nb.db.sock", "ls-list", check=False).stdout

        eventually(lambda: "network-ovn" in cloud.tail(), "the failure is logged")
        self.assertFalse(is_written())
        cloud.stop()
        cloud.arguments[-1] = str(site)
        cloud.start()
        eventually(is_written, "the network is in the site's OVN")


if __name__ == "__main__":
    unittest.main()
