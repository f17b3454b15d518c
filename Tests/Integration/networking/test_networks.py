"""The rules of the networking and load balancer APIs. No host runs OVN here."""
# run.py: level=test part=cloud

import concurrent.futures
import ipaddress
import unittest
import uuid

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.cloud import CloudTestCase
from harness.mode import IS_FULL, full_only
from harness.network_api import NetworkAPI, address_of, path_of
from harness.ringfort import ringfort


class NetworkTestCase(CloudTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = NetworkAPI(cls.store, cls.store.cloud_port)
        cls.public = cls.admin.create("network", name="public", router__external=True, is_default=True)["id"]
        cls.admin.subnet("203.0.113.0/24", cls.public, enable_dhcp=False)

    def setUp(self):
        self.api = self.admin.new_user()

    def assert_refused(self, kind, status, error, api=None, **fields):
        api = api or self.api
        before = self.admin("GET", path_of(kind))
        self.assertEqual(api.refusal("POST", path_of(kind), {kind: fields}), (status, error), fields)
        self.assertEqual(self.admin("GET", path_of(kind)), before)


class RuleTests(NetworkTestCase):
    def test_bad_subnets_change_nothing(self):
        network = self.api.subnet("10.0.0.0/24")["network_id"]
        for status, error, fields in [
            (400, "InvalidInput", {"cidr": "10.0.0.128/25"}),
            (400, "InvalidInput", {"cidr": "0.0.0.0/0"}),
            (400, "InvalidInput", {"cidr": "fd00::/64"}),
            (400, "InvalidInput", {"cidr": "10.1.0.0/32"}),
            (400, "HTTPBadRequest", {"cidr": "10.1.0.0/33"}),
            (400, "HTTPBadRequest", {"cidr": "10.01.0.0/24"}),
            (400, "HTTPBadRequest", {"colour": "red"}),
            (400, "BadRequest", {"cidr": None}),
            (400, "InvalidInput", {"gateway_ip": "10.1.0.255"}),
            (400, "InvalidInput", {"ipv6_ra_mode": "slaac"}),
            (400, "InvalidAllocationPool", {"allocation_pools": [{"start": "10.1.0.9", "end": "10.1.0.5"}]}),
            (400, "OutOfBoundsAllocationPool", {"allocation_pools": [{"start": "10.1.0.9", "end": "10.1.0.255"}]}),
            (409, "OverlappingAllocationPools", {"allocation_pools": [{"start": "10.1.0.9", "end": "10.1.0.9"}] * 2}),
            (
                409,
                "GatewayConflictWithAllocationPools",
                {"allocation_pools": [{"start": "10.1.0.1", "end": "10.1.0.9"}]},
            ),
        ]:
            self.assert_refused(
                "subnet", status, error, **{"network_id": network, "ip_version": 4, "cidr": "10.1.0.0/24", **fields}
            )

    def test_parallel_creates_get_different_addresses_until_none_is_left(self):
        subnet = self.api.subnet("10.0.0.0/26")
        self.api.subnet("fd00::/120", subnet["network_id"])
        request = ("POST", "ports", {"port": {"network_id": subnet["network_id"]}})
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            statuses = list(pool.map(lambda _: self.api.status(*request), range(70)))
        self.assertEqual(sorted(statuses), [201] * 61 + [409] * 9)
        ports = self.api("GET", "ports")["ports"]
        self.assertEqual({address_of(port) for port in ports}, {f"10.0.0.{number}" for number in range(2, 63)})
        self.assertEqual(len({address_of(port, 1) for port in ports}), 61)
        self.assertEqual(self.api.refusal(*request), (409, "IpAddressGenerationFailure"))
        freed = next(port for port in ports if address_of(port) == "10.0.0.30")
        self.api.remove("port", freed)
        self.assertEqual(address_of(self.api.port_on(subnet)), "10.0.0.30")

    def test_a_bulk_request_is_all_or_nothing_and_quotas_are_exact(self):
        self.admin("PUT", f"quotas/{self.api.project}", {"quota": {"network": 3}})
        self.assertEqual(self.api.refusal("POST", "networks", {"networks": [{}] * 4}), (409, "OverQuota"))
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            statuses = list(pool.map(lambda _: self.api.status("POST", "networks", {"network": {}}), range(8)))
        self.assertEqual(statuses.count(201), 3)
        details = self.api("GET", f"quotas/{self.api.project}/details.json")["quota"]
        self.assertEqual(details["network"], {"limit": 3, "used": 3, "reserved": 0})
        self.assertEqual(self.api.status("PUT", f"quotas/{self.api.project}", {"quota": {"network": 9}}), 403)

    def test_resources_in_use_stay(self):
        subnet = self.api.subnet("10.0.0.0/24")
        router, group = self.api.router(subnet, gateway=self.public), self.api.create("security_group")
        port = self.api.port_on(subnet, security_groups=[group["id"]])
        floating = self.api.create("floatingip", floating_network_id=self.public, port_id=port["id"])
        interface = self.api("GET", f"ports?device_id={router['id']}")["ports"][0]
        for error, *request in [
            ("NetworkInUse", "DELETE", f"networks/{subnet['network_id']}"),
            ("SubnetInUse", "DELETE", f"subnets/{subnet['id']}"),
            ("GatewayIpInUse", "PUT", f"subnets/{subnet['id']}", {"subnet": {"gateway_ip": None}}),
            ("RouterInUse", "DELETE", f"routers/{router['id']}"),
            ("ServicePortInUse", "DELETE", f"ports/{interface['id']}"),
            ("ServicePortInUse", "PUT", f"ports/{interface['id']}", {"port": {"device_owner": ""}}),
            ("SecurityGroupInUse", "DELETE", f"security-groups/{group['id']}"),
            ("PortInUse", "PUT", f"ports/{port['id']}", {"port": {"fixed_ips": []}}),
            (
                "RouterInterfaceInUseByFloatingIP",
                "PUT",
                f"routers/{router['id']}/remove_router_interface",
                {"subnet_id": subnet["id"]},
            ),
            (
                "RouterExternalGatewayInUseByFloatingIp",
                "PUT",
                f"routers/{router['id']}",
                {"router": {"external_gateway_info": {}}},
            ),
        ]:
            self.assertEqual(self.api.refusal(*request), (409, error))
        # Without OVN, nothing claims to carry packets.
        self.assertEqual((floating["status"], port["status"]), ("DOWN", "DOWN"))
        self.api.remove("port", port)
        self.assertIsNone(self.api.get("floatingip", floating)["port_id"])

    def test_strangers_see_nothing_and_readers_change_nothing(self):
        subnet = self.api.subnet("10.0.0.0/24")
        items = {"subnet": subnet, "network": {"id": subnet["network_id"]}, "port": self.api.port_on(subnet)}
        items["router"], items["security_group"] = self.api.router(), self.api.create("security_group")
        items["floatingip"] = self.api.create("floatingip", floating_network_id=self.public)
        items["loadbalancer"] = self.api.create("loadbalancer", vip_subnet_id=subnet["id"])
        stranger, reader = self.admin.new_user(), self.admin.new_user("reader", (self.api.name, self.api.project))
        for kind, item in items.items():
            path = f"{path_of(kind)}/{item['id']}"
            self.assertNotIn(item["id"], str(stranger("GET", path_of(kind))))
            for user, expected in ((stranger, [404, 404, 404]), (reader, [200, 403, 403])):
                requests = (("GET", path), ("PUT", path, {kind: {"description": "x"}}), ("DELETE", path))
                self.assertEqual([user.status(*request) for request in requests], expected, kind)
            self.assertEqual(self.api.send("GET", path, **{"X-Auth-Token": "wrong"}).status, 401)
        own = stranger.subnet("10.0.0.0/24")["network_id"]
        for kind, status, fields in [
            ("port", 404, {"network_id": subnet["network_id"]}),
            ("port", 403, {"network_id": self.public}),
            ("port", 404, {"network_id": own, "security_groups": [items["security_group"]["id"]]}),
            (
                "port",
                409,
                {"network_id": own, "device_owner": "network:router_interface", "device_id": items["router"]["id"]},
            ),
            ("port", 403, {"network_id": own, "binding:host_id": "one"}),
            ("port", 409, {"network_id": own, "device_owner": "trunk:subport"}),
            ("network", 403, {"project_id": self.api.project}),
            ("network", 403, {"provider:network_type": "flat", "provider:physical_network": "public"}),
            ("floatingip", 404, {"floating_network_id": self.public, "port_id": items["port"]["id"]}),
            ("security_group_rule", 404, {"security_group_id": items["security_group"]["id"], "direction": "ingress"}),
            ("loadbalancer", 404, {"vip_port_id": items["port"]["id"]}),
            ("listener", 404, {"loadbalancer_id": items["loadbalancer"]["id"], "protocol": "TCP", "protocol_port": 1}),
            ("trunk", 404, {"port_id": items["port"]["id"]}),
        ]:
            self.assertEqual(stranger.status("POST", path_of(kind), {kind: fields}), status, (kind, fields))

    def test_a_shared_network_gives_no_more_than_a_port(self):
        subnet, guest = self.api.subnet("10.0.0.0/24"), self.admin.new_user()
        network = subnet["network_id"]
        share = {"object_type": "network", "object_id": network, "action": "access_as_shared"}
        self.assert_refused("rbac_policy", 403, "PolicyNotAuthorized", **share, target_tenant="*")
        policy = self.api.create("rbac_policy", **share, target_tenant=guest.project)
        self.assertEqual([item["id"] for item in guest("GET", "networks?shared=true")["networks"]], [network])
        port = guest.port_on(subnet)
        for fields in (
            {"port_security_enabled": False},
            {"mac_address": "02:00:00:00:00:01"},
            {"fixed_ips": [{"ip_address": "10.0.0.1"}]},
            {"allowed_address_pairs": [{"ip_address": "0.0.0.0/0"}]},
            {"dns_name": "deb", "dns_domain": "debian.org."},
        ):
            self.assert_refused("port", 403, "PolicyNotAuthorized", guest, network_id=network, **fields)
            self.assertEqual(guest.status("PUT", f"ports/{port['id']}", {"port": fields}), 403)
        self.assertEqual(guest.status("DELETE", f"networks/{network}"), 403)
        self.assertEqual(self.api.refusal("DELETE", f"rbac-policies/{policy['id']}"), (409, "RbacPolicyInUse"))
        self.api.port_on(subnet, dns_name="database")
        self.assert_refused("port", 409, "DuplicateRecordSet", guest, network_id=network, dns_name="Database")
        self.api.remove("port", port)
        self.api.remove("rbac_policy", policy)
        self.assertEqual(guest.status("GET", f"networks/{network}"), 404)

    def test_text_cannot_enter_ovns_expressions(self):
        subnet, group = self.api.subnet("10.0.0.0/24"), self.api.create("security_group")
        rule = {"security_group_id": group["id"], "direction": "ingress"}
        self.assert_refused("security_group_rule", 400, "SecurityGroupRuleInvalidProtocol", **rule, protocol="6 || 1")
        self.assert_refused("security_group_rule", 400, "HTTPBadRequest", **rule, remote_ip_prefix="::/0 || 1")
        self.api.allow(group, protocol="tcp")
        self.assert_refused(
            "security_group_rule", 409, "SecurityGroupRuleExists", **rule, protocol=6, remote_ip_prefix="0.0.0.0/0"
        )
        for name, value in (("bootfile-name", 'x"); output; ("'), ("router", "1.1.1.1}; drop"), ("unknown", "1")):
            options = [{"opt_name": name, "opt_value": value}]
            self.assert_refused("port", 400, "InvalidInput", network_id=subnet["network_id"], extra_dhcp_opts=options)

    def test_pages_filters_tags_and_revisions(self):
        made = self.api("POST", "networks", {"networks": [{"name": name} for name in "cabab"]})["networks"]
        order = sorted(made, key=lambda item: (-ord(item["name"]), item["id"]))
        query, found = f"networks?project_id={self.api.project}&sort_key=name&sort_dir=desc&limit=2", []
        while query:
            page = self.api("GET", query)
            found += page["networks"]
            links = {link["rel"]: link["href"].split("/v2.0/")[1] for link in page["networks_links"]}
            query = links.get("next")
        self.assertEqual(found, order)
        self.assertEqual(self.api("GET", links["previous"])["networks"], order[2:4])
        self.api("PUT", f"networks/{made[0]['id']}/tags", {"tags": ["red", "it's"]})
        self.api("PUT", f"networks/{made[1]['id']}/tags/red")
        for query, names in (("tags=red,it%27s", "c"), ("tags-any=red", "ac"), ("not-tags-any=red&name=a&name=c", "a")):
            listed = self.api("GET", f"networks?{query}&fields=name&sort_key=name")["networks"]
            self.assertEqual(listed, [{"name": name} for name in names])
        for query in ("colour=red", "sort_key=colour", "limit=-1", "mtu=large", "provider:network_type=geneve"):
            self.assertEqual(self.api.status("GET", f"networks?{query}"), 400, query)
        stale = {"If-Match": "revision_number=1"}
        self.assertEqual(self.api.refusal("DELETE", f"networks/{made[0]['id']}", **stale)[0], 412)
        self.assertEqual(self.api.status("DELETE", f"networks/{made[2]['id']}", **stale), 204)

    def test_subnet_pools_hand_out_ranges_that_do_not_overlap(self):
        pool = self.api.create("subnetpool", prefixes=["10.0.1.0/24", "10.0.0.0/24"], default_prefixlen=25)
        self.assertEqual(pool["prefixes"], ["10.0.0.0/23"])
        fields = {"network_id": self.api.create("network")["id"], "ip_version": 4, "subnetpool_id": pool["id"]}
        ranges = [self.api.create("subnet", **fields, prefixlen=length)["cidr"] for length in (26, 24, 25, 26)]
        self.assertEqual(ranges, ["10.0.0.0/26", "10.0.1.0/24", "10.0.0.128/25", "10.0.0.64/26"])
        self.assert_refused("subnet", 409, "SubnetAllocationError", **fields)

    def test_slaac_addresses_follow_the_mac_address(self):
        subnet = self.api.subnet("10.0.0.0/24")
        port = self.api.port_on(subnet, mac_address="02:00:00:AA:BB:CC")
        six = self.api.subnet("fd00::/64", subnet["network_id"], ipv6_address_mode="slaac")
        self.assertEqual(address_of(self.api.get("port", port), 1), "fd00::ff:feaa:bbcc")
        changed = self.api.change("port", port, mac_address="02:00:00:00:00:01")
        self.assertEqual([address_of(changed, index) for index in (0, 1)], [address_of(port), "fd00::ff:fe00:1"])
        self.api.remove("subnet", six)
        self.assertEqual(self.api.get("port", port)["fixed_ips"], port["fixed_ips"])

    def test_a_load_balancer_and_its_members(self):
        subnet = self.api.subnet("10.0.0.0/24")
        balancer = self.api.create("loadbalancer", vip_subnet_id=subnet["id"])
        self.assertEqual(balancer["provisioning_status"], "PENDING_CREATE")
        listener = {"loadbalancer_id": balancer["id"], "protocol": "TCP", "protocol_port": 80}
        pool = {"loadbalancer_id": balancer["id"], "protocol": "TCP", "lb_algorithm": "SOURCE_IP"}
        self.assert_refused("listener", 400, None, **listener | {"protocol": "SCTP"})
        self.api.create("listener", **listener)
        self.assert_refused("listener", 409, None, **listener)
        members = f"{path_of('pool')}/{self.api.create('pool', **pool)['id']}/members"
        self.assertEqual(
            self.api.status("POST", members, {"member": {"address": "169.254.169.254", "protocol_port": 80}}), 400
        )
        for numbers in ((5, 6), (6, 7)):
            wanted = [{"address": f"10.0.0.{number}", "protocol_port": 80} for number in numbers]
            self.api("PUT", members, {"members": wanted})
        found = self.api("GET", members + "?sort=address:asc")["members"]
        self.assertEqual(
            [(item["address"], item["subnet_id"]) for item in found], [(f"10.0.0.{n}", None) for n in (6, 7)]
        )
        path = f"{path_of('loadbalancer')}/{balancer['id']}"
        self.assertEqual([self.api.status("DELETE", path + query) for query in ("", "?cascade=true")], [400, 204])
        self.assertEqual(self.api("GET", "ports")["ports"], [])

    def test_new_security_groups_get_the_default_rules(self):
        path, rule = (
            "default-security-group-rules",
            {"direction": "ingress", "protocol": "tcp", "remote_group_id": "PARENT"},
        )
        body = {"default_security_group_rule": rule}
        self.assertEqual(
            (self.api.status("POST", path, body), len(self.api("GET", path)["default_security_group_rules"])), (403, 4)
        )
        before = self.api.create("security_group", name="before")
        made = self.admin("POST", path, body)["default_security_group_rule"]
        self.addCleanup(self.admin, "DELETE", f"{path}/{made['id']}")
        self.assertEqual(self.admin.status("POST", path, body), 409)
        after = self.api.create("security_group", name="after")
        added = [
            (r["protocol"], r["remote_group_id"]) for r in after["security_group_rules"] if r["direction"] == "ingress"
        ]
        self.assertEqual(added, [("tcp", after["id"])])
        self.assertEqual(len(self.api.get("security_group", before)["security_group_rules"]), 2)

    def test_users_see_the_subnets_of_external_networks_and_cannot_use_them(self):
        network = self.admin.create("network", router__external=True)
        self.addCleanup(self.admin.remove, "network", network)
        subnet = self.admin.subnet("203.0.113.0/24", network["id"])
        self.assertIs(self.api.get("subnet", subnet)["router:external"], True)
        self.assert_refused("loadbalancer", 403, None, vip_subnet_id=subnet["id"])

    def test_a_project_gets_a_routed_network_on_request(self):
        path = f"auto-allocated-topology/{self.api.project}"
        self.assertEqual(self.api("GET", path), self.api("GET", path))
        (router,) = self.api("GET", "routers")["routers"]
        self.assertEqual(router["external_gateway_info"]["network_id"], self.public)
        self.assertEqual(self.admin.new_user().status("GET", path), 403)
        self.api("DELETE", path)
        self.assertEqual(self.api("GET", "routers")["routers"], [])

    def test_a_migration_has_two_bindings(self):
        port = self.admin.port_on(self.admin.subnet("10.0.0.0/24"), binding__host_id="one")
        path = f"ports/{port['id']}/bindings"
        self.admin("POST", path, {"binding": {"host": "two"}})
        self.admin("PUT", f"{path}/two/activate")
        states = {item["host"]: item["status"] for item in self.admin("GET", path)["bindings"]}
        self.assertEqual(states, {"one": "INACTIVE", "two": "ACTIVE"})
        self.admin("DELETE", f"{path}/one")
        self.assertEqual(self.admin.refusal("DELETE", f"{path}/one"), (404, "PortBindingNotFound"))


class PostgreSQLRuleTests(OnPostgreSQL, RuleTests):
    # These depend on the database's locks, transactions and queries.
    QUICK = ("test_parallel_creates", "test_a_bulk_request", "test_resources_in_use", "test_pages_filters")

    def setUp(self):
        if not IS_FULL and not self._testMethodName.startswith(self.QUICK):
            self.skipTest("only in make test-all")
        super().setUp()


class ClientTests(NetworkTestCase):
    def run_all(self, script):
        for line in script.strip().splitlines():
            with self.subTest(line.strip()):
                self.openstack(*line.split())

    @full_only
    def test_the_openstack_client_manages_every_kind_of_resource(self):
        self.run_all("""
            address scope create --ip-version 4 scope
            subnet pool create --pool-prefix 10.64.0.0/16 --default-prefix-length 24 --address-scope scope pool
            subnet pool set --pool-prefix 10.65.0.0/16 pool
            network qos policy create --share slow
            network qos rule create --type bandwidth-limit --max-kbps 1000 --ingress slow
            network qos rule create --type dscp-marking --dscp-mark 26 slow
            network create --qos-policy slow --tag blue --dns-domain example.test. --mtu 1400 blue
            subnet create --network blue --subnet-pool pool --dns-nameserver 10.0.0.53 blue
            subnet set --host-route destination=192.0.2.0/24,gateway=10.64.0.9 blue
            network rbac create --type network --action access_as_shared --target-all-projects blue
            address group create --address 10.0.0.0/8 office
            address group set --address 192.0.2.1 office
            security group create --stateless web
            security group rule create --protocol icmp --icmp-type 8 --remote-address-group office web
            port create --network blue --security-group web --dns-name a --fixed-ip subnet=blue,ip-address=10.64.0.7 a
            port set --allowed-address ip-address=10.64.0.8 --extra-dhcp-option name=mtu,value=1300 a
            port create --network blue --disable-port-security b
            network trunk create --parent-port a --subport port=b,segmentation-type=vlan,segmentation-id=5 trunk
            router create --external-gateway public edge
            router add subnet edge blue
            router add route --route destination=198.51.100.0/24,gateway=10.64.0.7 edge
            floating ip create --port a public
            quota set --networks 7 admin
            loadbalancer create --name lb --vip-network-id blue
            loadbalancer quota set --listener 5 admin
        """)
        kinds = "network,subnet,port,router,floating ip,security group,security group rule,address group,address scope"
        kinds += ",subnet pool,network rbac,network trunk,network qos policy,ip availability,loadbalancer"
        for kind in kinds.split(","):
            with self.subTest(kind):
                rows = self.openstack(*kind.split(), "list", *(["-f", "json"] if kind.count(" ") > 1 else []))
                first = rows[0].get("ID") or rows[0].get("id") or rows[0]["Network ID"]
                self.assertIn(first, str(self.openstack(*kind.split(), "show", first)))
        self.assertEqual(self.openstack("router", "show", "edge")["interfaces_info"][0]["ip_address"], "10.64.0.1")
        self.assertEqual(
            [row["Name"] for row in self.openstack("port", "list", "--fixed-ip", "ip-address=10.64.0.7")], ["a"]
        )
        self.assertIn({"Resource": "networks", "Limit": 7}, self.openstack("quota", "show", "--network"))
        self.assertTrue(ipaddress.ip_address(self.openstack("loadbalancer", "show", "lb")["vip_address"]).is_private)
        self.assertIn("No Network found", self.openstack("network", "show", str(uuid.uuid4()), status=1))
        self.run_all("""
            extension list --network
            network agent list
            network qos rule type list
            availability zone list --network
            loadbalancer provider list
            loadbalancer delete lb
            network trunk delete trunk
            port delete a b
            router unset --route destination=198.51.100.0/24,gateway=10.64.0.7 edge
            router remove subnet edge blue
            router delete edge
            network delete blue
            network qos policy delete slow
            subnet pool delete pool
        """)

    def test_bad_host_options_are_refused_at_once(self):
        for options, message in [
            ("--hypervisor", "requires --cloud-port"),
            ("--cloud-port 0 --external-network 172.24.4.0/24", "require --hypervisor"),
            ("--external-network 172.24.4.0/31", "IPv4 range"),
            ("--cloud-port 0 --lan 192.0.2.10-192.0.2.20", "require --hypervisor"),
            ("--lan 192.0.2.20-192.0.2.10", "[INTERFACE:]FIRST-LAST"),
            ("--lan fd00::1-fd00::9", "[INTERFACE:]FIRST-LAST"),
            ("--lan 10.0.0.0-10.0.4.0", "3 to 1024 addresses"),
            ("--underlay-mtu 9k", "1280 to 9216"),
            ("--physical-network int:eth1", "NAME:INTERFACE"),
            ("--ovn-northbound 127.0.0.1:6641", "ssl:HOST:PORT"),
            ("--cloud-port 0 --ovn-northbound unix:/a", "give both"),
            ("--cloud-port 0 --ovn-northbound ssl:127.0.0.1:1 --ovn-southbound unix:/a", "--ovn-certificates"),
        ]:
            done = ringfort("up", "--data", self.store.scratch / "other", *options.split(), check=False)
            self.assertIn(message, done.stderr)


if __name__ == "__main__":
    unittest.main()
