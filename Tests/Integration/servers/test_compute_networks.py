"""Servers and their ports, on libvirt's test driver."""
# run.py: level=ci part=cloud

import concurrent.futures

from harness.compute_api import DEADLINE_SECONDS
from harness.mode import full_only
from harness.waiting import eventually

from servers.test_compute import ComputeTestCase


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
        self.assertEqual([port["dns_name"] for port in self.user.ports(f"device_id={server}")], ["server"] * 2)
        self.assertEqual([one["id"] for one in self.user("GET", "servers?ip=10.2.0")["servers"]], [server])
        self.refused(409, "POST", "servers", self.user.request(self.image, networks=[{"port": own}]))
        stranger = self.admin.new_user()
        for networks in ([{"uuid": first}], [{"port": own}]):
            self.refused(400, "POST", "servers", stranger.request(self.image, networks=networks), user=stranger)
        self.user.remove(server)
        self.assertEqual([(port["device_id"], port["dns_name"]) for port in self.user.ports(f"id={own}")], [("", "")])
        self.assertEqual(self.admin.ports(f"device_id={server}"), [])

    def test_a_first_server_gets_a_network_although_its_project_owns_the_external_one(self):
        owner = self.admin.new_user()
        external = self.admin.neutron("network", project_id=owner.project, **{"router:external": True})["id"]
        self.addCleanup(self.admin, "DELETE", f"/networking/v2.0/networks/{external}")
        owner.neutron("subnet", network_id=external, cidr="192.0.2.0/24", ip_version=4)
        server = owner.boot(self.image, networks="auto")
        self.assertEqual(list(owner.server(server)["addresses"]), ["auto_allocated_network"])

    def test_an_automatic_network_gets_its_router_once_there_is_a_default_external_network(self):
        owner = self.admin.new_user()
        path = f"/networking/v2.0/auto-allocated-topology/{owner.project}"
        network = owner("GET", path)["auto_allocated_topology"]["id"]
        external = self.admin.neutron("network", is_default=True, **{"router:external": True})["id"]
        self.addCleanup(self.admin, "DELETE", f"/networking/v2.0/networks/{external}")
        self.admin.neutron("subnet", network_id=external, cidr="192.0.2.0/24", ip_version=4)
        for _ in range(2):
            self.assertEqual(owner("GET", path)["auto_allocated_topology"]["id"], network)
        self.assertEqual(len(owner("GET", "/networking/v2.0/routers")["routers"]), 1)
        owner("DELETE", path)

    def test_projects_on_a_shared_network_can_have_servers_of_the_same_name(self):
        first, second = self.admin.new_user(), self.admin.new_user()
        network = first.network()
        grant = {"object_type": "network", "object_id": network, "action": "access_as_shared"}
        first("POST", "/networking/v2.0/rbac-policies", {"rbac_policy": {**grant, "target_tenant": second.project}})
        for user, name in ((first, "server"), (second, "")):
            server = user.boot(self.image, networks=[{"uuid": network}])
            self.assertEqual([port["dns_name"] for port in user.ports(f"device_id={server}")], [name])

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

    def test_a_failed_detach_gives_the_guest_its_port_back(self):
        server = self.user.boot(self.image, networks=[{"uuid": self.user.network()}])
        (port,) = self.user.ports(f"device_id={server}")
        self.user.neutron("trunk", port_id=port["id"])
        self.user("DELETE", f"servers/{server}/os-interface/{port['id']}")
        self.user.settle(server)
        self.assertIn("trunk", self.user.actions(server)[0]["message"])
        self.assertEqual(len(self.user("GET", f"servers/{server}/os-interface")["interfaceAttachments"]), 1)
        self.assertEqual(self.admin("GET", f"servers/{server}/diagnostics")["num_nics"], 1)
        self.user.remove(server)
        self.assertEqual(self.user.ports(f"id={port['id']}")[0]["device_id"], "")

    def test_an_attach_that_loses_its_port_or_its_server_is_no_server_error(self):
        network, server = self.user.network(), self.user.boot(self.image)
        # The attach then waits for a port that never comes up.
        self.store.sql("UPDATE compute_host SET virt_type = 'qemu'")
        self.addCleanup(self.store.sql, "UPDATE compute_host SET virt_type = 'test'")
        request = ("POST", f"servers/{server}/os-interface", {"interfaceAttachment": {"net_id": network}})
        waiting = "SELECT 1 FROM workflow WHERE signal LIKE 'port %'"
        for deleted, status in (("/networking/v2.0/ports/{id}", 404), ("servers/{device_id}", 409)):
            with self.subTest(deleted), concurrent.futures.ThreadPoolExecutor(1) as pool:
                attach = pool.submit(self.user.send, *request)
                eventually(lambda: self.store.sql(waiting), "the attach waits", DEADLINE_SECONDS)
                (port,) = self.user.ports(f"device_id={server}")
                self.user("DELETE", deleted.format(**port))
                self.assertEqual(attach.result().status, status, attach.result().body)
                self.assertEqual(self.user.ports(f"device_id={server}"), [])

    def make_ports_time_out(self):
        """The host passes for a real one, whose ports count, and every wait for them has already lasted too long."""
        self.store.sql("UPDATE compute_host SET virt_type = 'qemu'")
        self.addCleanup(self.store.sql, "UPDATE compute_host SET virt_type = 'test'")
        self.store.sql(
            """CREATE TRIGGER late AFTER UPDATE OF signal ON workflow WHEN NEW.signal LIKE 'port %' BEGIN
            UPDATE workflow SET timers = '{"wait": 0}', wake_at = unixepoch() * 1000000 WHERE id = NEW.id; END"""
        )
        self.addCleanup(self.store.sql, "DROP TRIGGER late")

    def test_a_port_that_stays_down_fails_a_create_an_attach_and_a_rebuild(self):
        network = self.user.network()
        server = self.user.boot(self.image, networks=[{"uuid": network}])
        (disk,) = self.admin.local_disks(server)
        self.make_ports_time_out()
        failed = self.user.launch(self.image, networks=[{"uuid": network}])
        self.assertIn("did not become ACTIVE", self.user.settle(failed, "ERROR")["fault"]["message"])
        self.assertEqual(self.admin.ports(f"device_id={failed}"), [])
        self.assert_released(failed)

        path = f"servers/{server}/os-interface"
        self.refused(500, "POST", path, {"interfaceAttachment": {"net_id": network}}, says="did not become ACTIVE")
        self.assertEqual(len(self.admin.ports(f"device_id={server}")), 1)
        self.assertEqual(self.admin("GET", f"servers/{server}/diagnostics")["num_nics"], 1)
        # Ports that are meant to be down hold nothing up.
        self.user(
            "POST",
            path,
            {
                "interfaceAttachment": {
                    "port_id": self.user.neutron("port", network_id=network, admin_state_up=False)["id"]
                }
            },
        )
        closed = self.user.network("closed", "10.2.0.0/24")
        self.user("PUT", f"/networking/v2.0/networks/{closed}", {"network": {"admin_state_up": False}})
        self.user("POST", path, {"interfaceAttachment": {"net_id": closed}})

        shown = self.user.do(server, "rebuild", "ERROR", "Error", imageRef=self.admin.public_image())
        self.assertEqual(shown["image"]["id"], self.image)
        self.assertEqual([one["id"] for one in self.admin.local_disks(server)], [disk["id"]])

    @full_only
    def test_a_port_that_stays_down_fails_every_other_way_to_become_active(self):
        networks = [{"uuid": self.user.network()}]
        server, shelved, resized, grown = (self.user.boot(self.image, networks=networks) for _ in range(4))
        larger = self.admin.flavor(disk=2)
        self.user.do(shelved, "shelve", "SHELVED_OFFLOADED")
        self.user.do(resized, "resize", "VERIFY_RESIZE", flavorRef=larger)
        self.make_ports_time_out()
        self.user.do(shelved, "unshelve", "SHELVED_OFFLOADED", "Error")
        self.assertEqual(self.admin.claims(shelved), {})
        self.user.do(resized, "revertResize", "ERROR", "Error")
        same_disk = self.admin.flavor()
        self.assertEqual(self.user.do(server, "resize", result="Error", flavorRef=same_disk)["flavor"]["ram"], 512)
        # What the guest has written to a new disk is not discarded unasked.
        self.user.do(grown, "resize", "VERIFY_RESIZE", "Error", flavorRef=larger)
        self.assertEqual(sorted(one["size"] for one in self.admin.local_disks(grown)), [1, 2])
        self.user.do(server, "suspend", "SUSPENDED")
        self.user.do(server, "resume", "SUSPENDED", "Error")
        self.user.do(server, "reboot", "ERROR", "Error", type="HARD")
        self.user.do(server, "os-stop", "SHUTOFF")
        self.user.do(server, "os-start", "SHUTOFF", "Error")
        self.assertIn("did not become ACTIVE", self.user.actions(server)[0]["message"])
        # A stopped server's ports are down anyway.
        self.user.do(server, "resize", "VERIFY_RESIZE", flavorRef=larger)
