"""What networking requests keep, what they return, and how much work they may be. No host runs OVN here."""
# run.py: level=test part=cloud

import unittest

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.mode import full_only
from harness.network_api import address_of, path_of

from networking.test_networks import NetworkTestCase


def gateway_addresses(router):
    return [fixed["ip_address"] for fixed in router["external_gateway_info"]["external_fixed_ips"]]


class ValueTests(NetworkTestCase):
    def routed_port(self):
        subnet = self.api.subnet("10.0.0.0/24")
        return subnet, self.api.router(subnet, gateway=self.public), self.api.port_on(subnet)

    def floating_ip(self, **fields):
        return self.api.create("floatingip", floating_network_id=self.public, **fields)

    def test_a_floating_ip_keeps_its_port_forwardings(self):
        _, _, port = self.routed_port()
        floating = self.floating_ip()
        path = f"floatingips/{floating['id']}/port_forwardings"
        rule = {"external_port": 2222, "internal_port": 22, "internal_port_id": port["id"]}
        rule["internal_ip_address"] = address_of(port)
        made = self.api("POST", path, {"port_forwarding": rule})["port_forwarding"]
        self.assertEqual(self.api.status("POST", path, {"port_forwarding": rule | {"internal_port": 23}}), 400)
        self.api.change("floatingip", floating)
        self.assertEqual(self.api("GET", path)["port_forwardings"], [made])
        self.api("PUT", f"{path}/{made['id']}", {"port_forwarding": {"external_port": 2223}})
        self.api("POST", path, {"port_forwarding": rule})
        self.api("DELETE", f"{path}/{made['id']}")
        self.api.remove("floatingip", floating)
        self.api.remove("port", port)

    def test_only_an_empty_update_or_null_disassociates_a_floating_ip(self):
        _, _, port = self.routed_port()
        floating = self.floating_ip(port_id=port["id"])
        self.assertEqual(self.api.change("floatingip", floating, description="web")["port_id"], port["id"])
        self.assertIsNone(self.api.change("floatingip", floating)["port_id"])

    def test_a_router_keeps_its_external_address(self):
        router = self.api.create("router", external_gateway_info={"network_id": self.public, "external_fixed_ips": []})
        (fixed,) = router["external_gateway_info"]["external_fixed_ips"]
        # With a higher address in use, a new allocation could not return the same one.
        self.floating_ip()
        for user in (self.api, self.admin):
            for named in ([fixed], [], None, *([{name: fixed[name]}] for name in fixed)):
                info = {"network_id": self.public, "external_fixed_ips": named}
                changed = user.change("router", router, external_gateway_info=info)
                self.assertEqual(gateway_addresses(changed), [fixed["ip_address"]], named)
        other = {"network_id": self.public, "external_fixed_ips": [{"ip_address": "203.0.113.250"}]}
        path = f"routers/{router['id']}"
        self.assertEqual(self.api.status("PUT", path, {"router": {"external_gateway_info": other}}), 403)
        changed = self.admin.change("router", router, external_gateway_info=other)
        self.assertEqual(gateway_addresses(changed), ["203.0.113.250"])
        changed = self.api.change("router", router, external_gateway_info={"network_id": None})
        self.assertIsNone(changed["external_gateway_info"])
        self.api.remove("router", router)

    def test_the_default_external_network_stays_open_to_all(self):
        (policy,) = self.admin("GET", f"rbac-policies?object_id={self.public}")["rbac_policies"]
        path, change = f"rbac-policies/{policy['id']}", {"rbac_policy": {"target_tenant": self.api.project}}
        for request in (("DELETE", path), ("PUT", path, change)):
            self.assertEqual(self.admin.refusal(*request), (409, "RbacPolicyInUse"))

    def test_null_does_not_take_a_ports_addresses(self):
        port = self.api.port_on(self.api.subnet("10.0.0.0/24"))
        self.assertEqual(self.api.change("port", port, fixed_ips=None)["fixed_ips"], port["fixed_ips"])

    def test_a_routers_port_keeps_its_settings_and_can_have_a_floating_ip(self):
        subnet, _, _ = self.routed_port()
        second = self.api.subnet("10.1.0.0/24", subnet["network_id"])
        port = self.api.port_on(subnet, fixed_ips=[{"subnet_id": item["id"]} for item in (subnet, second)])
        inner = f"routers/{self.api.router()['id']}"
        self.api("PUT", f"{inner}/add_router_interface", {"port_id": port["id"]})
        self.assertEqual(self.api.get("port", port)["security_groups"], port["security_groups"])
        floating = self.floating_ip(port_id=port["id"], fixed_ip_address=address_of(port))
        request = ("PUT", f"{inner}/remove_router_interface")
        self.assertEqual(self.api.refusal(*request, {"subnet_id": subnet["id"]}), (409, "PortInUse"))
        self.api(*request, {"port_id": port["id"]})
        self.assertIsNone(self.api.get("floatingip", floating)["port_id"])

    def test_ranges_come_back_as_given(self):
        group, subnet = self.api.create("security_group"), self.api.subnet("10.0.0.0/24")
        for given, kept, normalized in [
            ("192.0.2.7/24", "192.0.2.7/24", "192.0.2.0/24"),
            ("192.0.2.7", "192.0.2.7/32", "192.0.2.7/32"),
            ("", None, None),
        ]:
            rule = self.api.allow(group, remote_ip_prefix=given)
            self.assertEqual((rule["remote_ip_prefix"], rule["normalized_cidr"]), (kept, normalized))
        found = self.api("GET", "security-group-rules?normalized_cidr=192.0.2.0/24&fields=remote_ip_prefix")
        self.assertEqual(found["security_group_rules"], [{"remote_ip_prefix": "192.0.2.7/24"}])
        same = {"security_group_id": group["id"], "direction": "ingress", "remote_ip_prefix": "192.0.2.8/24"}
        self.assert_refused("security_group_rule", 409, "SecurityGroupRuleExists", **same)
        port = self.api.port_on(subnet, allowed_address_pairs=[{"ip_address": "10.0.0.9/29"}])
        self.assertEqual(port["allowed_address_pairs"][0]["ip_address"], "10.0.0.9/29")
        routes = [{"destination": "192.0.2.7/24", "nexthop": "10.0.0.9"}]
        (route,) = self.api.change("subnet", subnet, host_routes=routes)["host_routes"]
        self.assertEqual(route["destination"], "192.0.2.0/24")

    def test_a_member_is_told_why_a_load_balancer_cannot_be_on_the_external_network(self):
        response = self.api.send("POST", path_of("loadbalancer"), {"loadbalancer": {"vip_network_id": self.public}})
        self.assertEqual(response.status, 403)
        self.assertIn(b"floating IP", response.body)

    def test_every_part_of_a_load_balancer_has_a_default_quota(self):
        self.assertNotIn(-1, self.api("GET", "/load-balancer/v2/lbaas/quotas/defaults")["quota"].values())

    def test_a_route_is_removed_with_or_without_host_bits(self):
        path = f"routers/{self.api.router(self.api.subnet('10.0.0.0/24'))['id']}"
        for action, destination, count in (("add", "10.9.0.0/24", 1), ("remove", "10.9.0.1/24", 0)):
            body = {"router": {"routes": [{"destination": destination, "nexthop": "10.0.0.9"}]}}
            self.assertEqual(len(self.api("PUT", f"{path}/{action}_extraroutes", body)["router"]["routes"]), count)

    def test_a_gateway_can_be_outside_its_subnet(self):
        for cidr, gateway in (("198.51.100.8/29", "192.0.2.254"), ("fd00::/64", "fe80::1")):
            self.assertEqual(self.api.subnet(cidr, gateway_ip=gateway)["gateway_ip"], gateway)
        fields = {"network_id": self.api.create("network")["id"], "ip_version": 4, "cidr": "10.0.0.0/24"}
        for gateway in ("10.0.0.0", "10.0.0.255", "127.0.0.1", "224.0.0.1", "fd00::1"):
            self.assert_refused("subnet", 400, "InvalidInput", **fields, gateway_ip=gateway)

    def test_mac_addresses_as_vendors_write_them(self):
        port = self.api.port_on(self.api.subnet("10.0.0.0/24"))
        for text in ("fa16.3eaa.bb02", "FA-16-3E-AA-BB-02", "fa163eaabb02", "fa163e-aabb02", "fa:16:3e:aa:bb:2"):
            self.assertEqual(self.api.change("port", port, mac_address=text)["mac_address"], "fa:16:3e:aa:bb:02")
        for text in ("", "fa16.3eaa.bb0", "fa16.3eaa:bb02", "fa:16:3e:aa:bb:+2", "fa:16:3e:aa:bb", "fa163eaabb0203"):
            self.assertEqual(self.api.status("PUT", f"ports/{port['id']}", {"port": {"mac_address": text}}), 400, text)

    def test_a_list_of_one_segment_gives_the_provider_attributes(self):
        names = ("provider:network_type", "provider:physical_network", "provider:segmentation_id")
        for given, shown in [(("vlan", "rack", 321),) * 2, (("flat", "rack", 0), ("flat", "rack", None))]:
            segment = dict(zip(names, given, strict=True))
            network = self.admin.create("network", segments=[segment])
            self.assertEqual(tuple(network[name] for name in names), shown)
            changed = self.admin.change("network", network, segments=[segment], mtu=0)
            self.assertEqual((*(changed[name] for name in names), changed["mtu"]), (*shown, 1500))
        other = segment | {"provider:physical_network": "other"}
        self.assertEqual(self.admin.status("PUT", f"networks/{network['id']}", {"network": {"segments": [other]}}), 400)
        self.assert_refused("network", 400, "InvalidInput", self.admin, segments=[other, other])
        self.assert_refused(
            "network", 400, "SegmentsSetInConjunctionWithProviders", self.admin, segments=[other], **other
        )
        self.assert_refused("network", 403, "PolicyNotAuthorized", segments=[other])

    def test_computed_lists_have_filters_and_neutrons_paths(self):
        for query, names in (("service_type=VPN", []), ("service_type=L3_ROUTER_NAT&default=True", ["ovn"])):
            found = self.api("GET", f"service-providers?{query}&fields=name")["service_providers"]
            self.assertEqual(found, [{"name": name} for name in names])
        self.assertEqual(self.api.status("GET", "service-providers?colour=red"), 400)
        pools = self.api("GET", f"floatingip-pools?network_id={self.public}")["floatingip_pools"]
        self.assertEqual([pool["cidr"] for pool in pools], ["203.0.113.0/24"])
        self.assertEqual(self.api("GET", "quotas/project"), {"project": {"project_id": self.api.project}})
        policy = self.admin.create("policy")
        self.admin("PUT", f"policies/{policy['id']}/tags", {"tags": ["red"]})
        self.assertEqual(self.admin.get("policy", policy)["tags"], ["red"])

    def test_the_size_of_an_ipv6_subnet_is_exact(self):
        network = self.api.subnet("fd00::/64")["network_id"]
        (found,) = self.admin("GET", f"network-ip-availabilities?network_id={network}")["network_ip_availabilities"]
        self.assertEqual((found["total_ips"], found["subnet_ip_availability"][0]["total_ips"]), (2**64 - 2,) * 2)

    def test_a_member_cannot_learn_a_ports_host(self):
        port = self.api.port_on(self.api.subnet("10.0.0.0/24"))
        path = f"ports/{port['id']}"
        self.admin("PUT", path, {"port": {"binding:host_id": "rack7"}})
        self.admin("PUT", f"{path}/bindings/rack7", {"binding": {"profile": {"near": "rack7"}}})
        self.assertEqual(self.admin.get("port", port)["binding:profile"], {"near": "rack7"})
        for listing in (path, "ports", "agents"):
            self.assertNotIn("rack7", str(self.api("GET", listing)))
        for guess in ("rack7", "rack8"):
            self.assertEqual(self.api.status("PUT", path, {"port": {"binding:host_id": guess}}), 403)
            self.assertEqual(self.api.status("GET", f"ports?binding:host_id={guess}"), 400)
            self.assertEqual(self.api.status("GET", f"{path}/bindings/{guess}"), 403)

    def test_the_pools_of_a_scope_are_limited_and_do_not_overlap(self):
        scope = self.api.create("address_scope", ip_version=4)["id"]
        pools = [
            {"address_scope_id": scope, "prefixes": [f"10.{number}.{part}.0/25" for part in range(200)]}
            for number in range(10)
        ]
        first, *_ = self.api("POST", "subnetpools", {"subnetpools": pools})["subnetpools"]
        fields = {"address_scope_id": scope, "prefixes": ["10.9.199.64/26"]}
        self.assert_refused("subnetpool", 400, "InvalidInput", **fields)
        holes = {"prefixes": ["10.0.0.0/17", "10.0.128.32/27"]}
        rest = self.api("PUT", f"subnetpools/{first['id']}/remove_prefixes", holes)["prefixes"]
        self.assertEqual(rest, ["10.0.128.0/27", "10.0.128.64/26", *first["prefixes"][129:]])
        self.assert_refused("subnetpool", 409, "AddressScopePrefixConflict", **fields)
        self.api.create("subnetpool", address_scope_id=scope, prefixes=["10.9.199.128/25"])

    def test_several_addresses_come_from_the_end_of_each_pool_and_then_from_gaps(self):
        pools = [{"start": f"10.0.0.{start}", "end": f"10.0.0.{start + 2}"} for start in (10, 20)]
        subnet = self.api.subnet("10.0.0.0/24", allocation_pools=pools)
        self.api.port_on(subnet, fixed_ips=[{"ip_address": "10.0.0.11"}])
        request = {"subnet_id": subnet["id"]}
        fields = {"network_id": subnet["network_id"], "fixed_ips": [request] * 6}
        self.assert_refused("port", 409, "IpAddressGenerationFailure", **fields)
        port = self.api.port_on(subnet, fixed_ips=[request] * 5)
        self.assertEqual([address_of(port, n) for n in range(5)], [f"10.0.0.{n}" for n in (12, 20, 21, 22, 10)])

    def test_a_network_has_few_subnets_that_give_every_port_an_address(self):
        fields = {"network_id": self.api.create("network")["id"], "ip_version": 6, "ipv6_address_mode": "slaac"}
        self.api("POST", "subnets", {"subnets": [fields | {"cidr": f"fd00:{n}::/64"} for n in range(16)]})
        self.assert_refused("subnet", 400, "InvalidInput", **fields, cidr="fd01::/64")

    @full_only
    def test_a_bulk_request_that_is_too_much_work_changes_nothing(self):
        scope = self.api.create("address_scope", ip_version=4)["id"]
        pools = [{"address_scope_id": scope, "prefixes": [f"10.{n // 250}.{n % 250}.0/24"]} for n in range(1000)]
        response = self.api.send("POST", "subnetpools", {"subnetpools": pools})
        self.assertEqual(response.status, 400)
        self.assertIn(b"too much work", response.body)
        self.assertEqual(self.api("GET", "subnetpools")["subnetpools"], [])
        self.admin("PUT", f"quotas/{self.api.project}", {"quota": {"port": 1000}})
        ports = [{"network_id": self.api.subnet("10.0.0.0/16")["network_id"]}] * 1000
        self.assertEqual(len(self.api("POST", "ports", {"ports": ports})["ports"]), 1000)

    @full_only
    def test_a_page_of_large_resources_ends_early_and_links_to_the_rest(self):
        pool = {"prefixes": [f"10.0.{part}.0/25" for part in range(200)]}
        made = []
        for _ in range(7):
            made += [
                item["id"] for item in self.api("POST", "subnetpools", {"subnetpools": [pool] * 100})["subnetpools"]
            ]
        first = self.api("GET", "subnetpools?fields=id")
        (link,) = first["subnetpools_links"]
        second = self.api("GET", link["href"].split("/v2.0/")[1])
        self.assertEqual([item["id"] for item in first["subnetpools"] + second["subnetpools"]], sorted(made))


@full_only
class PostgreSQLValueTests(OnPostgreSQL, ValueTests):
    pass


if __name__ == "__main__":
    unittest.main()
