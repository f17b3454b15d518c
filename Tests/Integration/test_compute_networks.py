"""Servers and their ports, on libvirt's test driver."""

from compute_api import DEADLINE_SECONDS
from test_compute import ComputeTestCase
from test_join import eventually


class NetworkTests(ComputeTestCase):
    def addresses(self, server):
        (listed,) = (one for one in self.user("GET", "servers/detail")["servers"] if one["id"] == server)
        return {name: [one["addr"] for one in addresses] for name, addresses in listed["addresses"].items()}

    def test_the_client_runs_a_server(self):
        self.admin.network("home")
        self.run_client("keypair create -f json key")
        self.run_client("volume create --size 1 data")
        self.run_client("security group create web")
        server = self.run_client("server create --image base --flavor m1.tiny --network home --key-name key web")["id"]
        steps = [
            ("server add volume web data", "ACTIVE"), ("server add security group web web", "ACTIVE"),
            ("server image create --name copy web", "ACTIVE"), ("server stop web", "SHUTOFF"),
            ("server start web", "ACTIVE"), ("server resize --flavor m1.small web", "VERIFY_RESIZE"),
            ("server resize confirm web", "ACTIVE"), ("server rebuild --image copy web", "ACTIVE"),
            ("server set --property a=b --tag t web", "ACTIVE"), ("server remove volume web data", "ACTIVE"),
        ]  # fmt: skip
        self.admin.settle(server)
        for command, status in steps:
            self.run_client(command)
            self.admin.settle(server, status)
        (listed,) = self.run_client("server list")
        self.assertEqual((listed["Flavor"], listed["Image"], list(listed["Networks"])), ("m1.small", "copy", ["home"]))
        shown = self.run_client("server show web")
        self.assertEqual((shown["properties"], shown["tags"], shown["key_name"]), ({"a": "b"}, ["t"], "key"))
        self.assertEqual([one["name"] for one in shown["security_groups"]], ["default", "web"])
        self.assertIn("/console?token=", self.run_client("console url show web")["url"])
        self.assertEqual(self.run_client("server event list web")[-1]["Action"], "create")
        self.run_client("server delete web")
        eventually(lambda: self.run_client("server list") == [], "the server is gone", DEADLINE_SECONDS)

    def test_ports_that_the_user_made_outlive_the_server(self):
        first, second = self.user.network("first"), self.user.network("second", "10.2.0.0/24")
        own = self.user.neutron("port", network_id=second, fixed_ips=[{"ip_address": "10.2.0.7"}])["id"]
        self.refused(409, "POST", "servers", self.user.request(self.image, networks="auto"), says="Multiple")
        networks = [{"uuid": first, "fixed_ip": "10.1.0.9"}, {"port": own}]
        server = self.user.boot(self.image, networks=networks, config_drive=True)
        self.assertEqual(self.addresses(server), {"first": ["10.1.0.9"], "second": ["10.2.0.7"]})
        self.assertEqual([port["binding:host_id"] for port in self.admin.ports(f"device_id={server}")], ["one"] * 2)
        self.assertEqual([one["id"] for one in self.user("GET", "servers?ip=10.2.0")["servers"]], [server])
        self.refused(409, "POST", "servers", self.user.request(self.image, networks=[{"port": own}]))
        stranger = self.admin.new_user()
        for networks in ([{"uuid": first}], [{"port": own}]):
            self.refused(400, "POST", "servers", stranger.request(self.image, networks=networks), user=stranger)
        self.user.remove(server)
        self.assertEqual([(port["id"], port["device_id"]) for port in self.user.ports(f"id={own}")], [(own, "")])
        self.assertEqual(self.admin.ports(f"device_id={server}"), [])

    def test_interfaces_come_and_go(self):
        network, server = self.user.network(), self.user.boot(self.image)
        path, ports = f"servers/{server}/os-interface", []
        for address in ("10.1.0.8", "10.1.0.9"):
            request = {"interfaceAttachment": {"net_id": network, "fixed_ips": [{"ip_address": address}]}}
            ports.append(self.user("POST", path, request)["interfaceAttachment"]["port_id"])
            self.user.settle(server)
        self.assertEqual(self.addresses(server), {"private": ["10.1.0.8", "10.1.0.9"]})
        self.user("DELETE", f"{path}/{ports[0]}")
        self.user.settle(server)
        self.assertEqual([port["id"] for port in self.user.ports(f"device_id={server}")], ports[1:])
        self.user("DELETE", f"/networking/v2.0/ports/{ports[1]}")
        self.assertEqual(self.addresses(server), {})

        def is_unplugged():
            return self.admin("GET", f"servers/{server}/diagnostics")["num_nics"] == 0

        eventually(is_unplugged, "the guest loses the deleted port", DEADLINE_SECONDS)

    def test_a_failed_create_deletes_its_ports(self):
        network = self.user.network()
        self.user.neutron("port", network_id=network, fixed_ips=[{"ip_address": "10.1.0.9"}])
        networks = [{"uuid": network, "fixed_ip": address} for address in ("10.1.0.8", "10.1.0.9")]
        server = self.user.launch(self.image, networks=networks)
        self.assertIn("10.1.0.9", self.user.settle(server, "ERROR")["fault"]["message"])
        self.assertEqual(self.admin.ports(f"device_id={server}"), [])
        self.assert_released(server)
