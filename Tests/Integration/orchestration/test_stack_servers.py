"""Stacks of networks, load balancers and servers, on a host with OVN and libvirt's test driver."""
# run.py: level=ci part=cloud

import base64
import email
import json
import unittest
import urllib.parse

from harness import isolation
from harness.cloud import CloudTestCase
from harness.compute_api import SIMULATED_HOST, ComputeAPI
from harness.mode import full_only
from harness.network_hosts import EXTERNAL_NETWORK, Hypervisor
from harness.ringfort import call
from harness.stack_api import Stack, ref, resource, template
from harness.waiting import eventually

from orchestration.test_stacks import EXAMPLES, post

NETWORK = {
    "net": resource("Neutron::Net", name="own", tags=["a"]),
    "subnet": resource("Neutron::Subnet", network=ref("net"), cidr="10.1.0.0/24"),
}


def setUpModule():
    isolation.enter()


class SimulatedHypervisor(Hypervisor):
    prefix = SIMULATED_HOST


class ServerStackTestCase(unittest.TestCase):
    openstack = CloudTestCase.openstack

    @classmethod
    def setUpClass(cls):
        cls.store = SimulatedHypervisor("--external-network", EXTERNAL_NETWORK)
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        cls.admin = ComputeAPI(cls.store, cls.store.cloud_port)
        cls.image = cls.admin.public_image(name="guest", os_shutdown_timeout="0")
        eventually(lambda: cls.admin("GET", "os-hypervisors")["hypervisors"], "the host has registered")

    def setUp(self):
        self.api = self.admin.new_user()

    def listed(self, kind):
        """The project's own networks, ports and so on."""
        (items, *_) = self.api("GET", f"/networking/v2.0/{kind}?project_id={self.api.project}").values()
        return items

    def assert_nothing_left(self):
        for kind in ("networks", "ports", "routers", "floatingips"):
            self.assertEqual(self.listed(kind), [], kind)
        self.assertLessEqual({group["name"] for group in self.listed("security-groups")}, {"default"})
        for path in ("servers", "os-keypairs", "os-server-groups", "/volume/v3/volumes"):
            self.assertFalse(any(self.api("GET", path).values()), path)


class ServerStackTests(ServerStackTestCase):
    def test_a_colleagues_key_pair_of_the_same_name_survives(self):
        colleague = self.admin.new_user(project=(self.api.name, self.api.project))
        colleague("POST", "os-keypairs", {"keypair": {"name": "deploy"}})
        stack = Stack(self.api).create(template({"key": resource("Nova::KeyPair", name="deploy")}))
        Stack(colleague, stack.name).find().delete("DELETE_FAILED")
        stack.delete()
        self.assertEqual([api.status("GET", "os-keypairs/deploy") for api in (colleague, self.api)], [200, 404])

    def test_the_example_of_web_servers(self):
        user = {"OS_USERNAME": self.api.name, "OS_PROJECT_NAME": self.api.name, "OS_PASSWORD": "secret"}
        self.openstack(
            "stack",
            "create",
            "-t",
            EXAMPLES / "web.yaml",
            "--parameter",
            "image=guest",
            "--parameter",
            "busy_percent=100",
            "web",
            **user,
        )
        stack = Stack(self.api, "web").find().wait("CREATE_COMPLETE")

        def assert_balanced(count):
            members = self.api("GET", f"/load-balancer/v2/lbaas/pools/{stack.resources()['pool']}/members")["members"]
            servers = self.api("GET", "servers/detail")["servers"]
            addresses = [one[0]["addr"] for server in servers for one in server["addresses"].values()]
            self.assertCountEqual([member["address"] for member in members], addresses)
            self.assertEqual([(server["status"], server["tags"]) for server in servers], [("ACTIVE", [])] * count)
            return servers

        server = self.admin.server(assert_balanced(2)[0]["id"])
        self.assertIn(b"nginx", base64.b64decode(server["OS-EXT-SRV-ATTR:user_data"]))
        (address,) = self.listed("floatingips")
        self.assertEqual(
            (stack.outputs()["url"], address["description"]), (f"http://{address['floating_ip_address']}", "")
        )
        self.assertEqual(post(stack.outputs()["scale_out_url"]), 200)
        stack.nested("servers").wait("UPDATE_COMPLETE")
        assert_balanced(3)
        stack.delete()
        self.assert_nothing_left()

    def test_a_server_changes_in_place(self):
        def document(**changes):
            properties = {
                "name": "one",
                "image": "guest",
                "flavor": "m1.tiny",
                "key_name": ref("key"),
                "networks": [{"network": ref("net")}],
            }
            resources = {
                **NETWORK,
                "key": resource("Nova::KeyPair", name="key", save_private_key=True),
                "group": resource("Nova::ServerGroup", policies=["soft-affinity"]),
                "port": resource("Neutron::Port", network=ref("net"), fixed_ips=[{"ip_address": "10.1.0.50"}]),
                "server": resource(
                    "Nova::Server", scheduler_hints={"group": ref("group")}, **{**properties, **changes}
                ),
                "volume": resource("Cinder::Volume", size=1),
                "attachment": resource(
                    "Cinder::VolumeAttachment", instance_uuid=ref("server"), volume_id=ref("volume")
                ),
            }
            return template(
                resources,
                {"key": {"get_attr": ["key", "private_key"]}, "addresses": {"get_attr": ["server", "networks", "own"]}},
            )

        stack = Stack(self.api).create(document())
        ids = stack.resources()
        self.assertIn("PRIVATE KEY", stack.outputs()["key"])
        self.assertEqual([(one["name"], one["tags"]) for one in self.listed("networks")], [("own", ["a"])])
        image, flavor = self.admin.public_image(os_shutdown_timeout="0"), self.admin.flavor(ram=768)
        changes = {"name": "two", "metadata": {"n": 1}, "tags": ["t"], "networks": [{"port": ref("port")}]}
        stack.update(document(image=image, flavor=flavor, **changes))
        server = self.api.server(ids["server"])
        shown = [server["name"], server["metadata"], server["tags"], server["image"]["id"], server["flavor"]["ram"]]
        self.assertEqual(shown, ["two", {"n": "1"}, ["t"], image, 768])
        self.assertEqual((stack.resources(), stack.outputs()["addresses"]), (ids, ["10.1.0.50"]))
        for action, status in (("suspend", "SUSPENDED"), ("resume", "ACTIVE"), ("check", "ACTIVE")):
            stack.act(action, f"{action.upper()}_COMPLETE")
            self.assertEqual(self.api.server(ids["server"])["status"], status)

        new = stack.update(document(user_data="new", **changes)).resources()["server"]
        self.assertEqual([one["id"] for one in self.api("GET", "servers")["servers"]], [new])
        self.assertEqual(
            [
                one["server_id"]
                for one in self.api("GET", f"/volume/v3/volumes/{ids['volume']}")["volume"]["attachments"]
            ],
            [new],
        )
        stack.delete()
        self.assert_nothing_left()

    def test_software_deployments(self):
        def document(greeting):
            config = resource("SoftwareConfig", group="script", config="echo", inputs=[{"name": "a", "default": 1}])
            server = resource(
                "Nova::Server", image="guest", flavor="m1.tiny", networks=[], user_data_format="SOFTWARE_CONFIG"
            )
            deployment = resource(
                "SoftwareDeployment",
                config=ref("config"),
                server=ref("server"),
                input_values={"b": greeting, "c": {"get_param": "secret"}},
                actions=["CREATE", "UPDATE", "DELETE"],
            )
            return template(
                {"config": config, "server": server, "deployment": deployment},
                {"out": {"get_attr": ["deployment", "deploy_stdout"]}},
                parameters={"secret": {"type": "string", "hidden": True, "default": "s3cret"}},
            )

        def poll(suffix=""):
            return call(url.port, "GET", f"{url.path}?{url.query}{suffix}")

        def run_next(code=0):
            """What the agent in a guest does."""
            (new,) = eventually(
                lambda: [one for one in json.loads(poll().body)["deployments"] if one["id"] not in done],
                "there is work",
            )
            done.add(new["id"])
            inputs = {one["name"]: one["value"] for one in new["inputs"]}
            self.assertEqual(
                post(inputs["deploy_signal_id"], {"deploy_status_code": code, "deploy_stdout": "x" * 20_000}), 200
            )
            return [inputs[name] for name in ("deploy_action", "a", "b", "c")]

        stack, done = Stack(self.api).create(document("one"), None), set()
        server = self.admin.server(eventually(lambda: stack.resources()["server"], "the server exists"))
        (hook,) = email.message_from_bytes(base64.b64decode(server["OS-EXT-SRV-ATTR:user_data"])).get_payload()
        settings = json.loads(base64.b64decode(hook.get_payload(decode=True).split(b"echo ")[1].split()[0]))
        url = urllib.parse.urlsplit(settings["os-collect-config"]["request"]["metadata_url"])
        self.assertEqual(poll("0").status, 401)
        self.assertEqual(run_next(), ["CREATE", 1, "one", "s3cret"])
        self.assertEqual(stack.wait("CREATE_COMPLETE").outputs()["out"], "x" * 20_000)
        shown = json.dumps(stack.get("/resources/server/metadata"))
        self.assertEqual(("deploy_signal_id" in shown, "s3cret" in shown), (True, False))
        reader = self.admin.new_user("reader", (self.api.name, self.api.project))
        self.assertNotIn("deploy_signal_id", json.dumps(reader("GET", f"{stack.path}/resources/server/metadata")))
        stack.update(document("two"), None)
        self.assertEqual(run_next(code=3)[:3], ["UPDATE", 1, "two"])
        self.assertIn("deploy_status_code: 3", stack.wait("UPDATE_FAILED").reason)
        stack.delete(None)
        self.assertEqual(run_next()[0], "DELETE")
        stack.wait("DELETE_COMPLETE")

    def test_gateways_policies_volume_types_and_quotas(self):
        def document(rate, projects):
            project, zones = self.api.project, {"Fn::GetAZs": ""}
            forward = {
                "external_port": 2200,
                "protocol": "tcp",
                "internal_port_number": rate,
                "internal_ip_address": "10.1.0.9",
            }
            resources = {
                **NETWORK,
                "router": resource("Neutron::Router"),
                "gateway": resource("Neutron::RouterGateway", router_id=ref("router"), network="public"),
                "interface": resource("Neutron::RouterInterface", router=ref("router"), subnet=ref("subnet")),
                "policy": resource("Neutron::QoSPolicy"),
                "limit": resource("Neutron::QoSBandwidthLimitRule", policy=ref("policy"), max_kbps=rate),
                "mark": resource("Neutron::QoSDscpMarkingRule", policy=ref("policy"), dscp_mark=10),
                "port": resource(
                    "Neutron::Port",
                    network=ref("net"),
                    qos_policy=ref("policy"),
                    fixed_ips=[{"ip_address": "10.1.0.9"}],
                ),
                "address": resource("Neutron::FloatingIP", floating_network="public"),
                "forward": resource(
                    "Neutron::FloatingIPPortForward", floating_ip=ref("address"), internal_port=ref("port"), **forward
                ),
                "scope": resource("Neutron::AddressScope"),
                "share": resource(
                    "Neutron::RBACPolicy",
                    object_type="network",
                    object_id=ref("net"),
                    action="access_as_shared",
                    target_tenant=project,
                ),
                "type": resource(
                    "Cinder::VolumeType", name="own", is_public=False, projects=projects, metadata={f"k{rate}": 1}
                ),
                "nova": resource("Nova::Quota", project=project, cores=rate),
                "cinder": resource("Cinder::Quota", project=project, volumes=rate),
                "neutron": resource("Neutron::Quota", project=project, port=rate),
            }
            return template(resources, {"zones": zones}, heat_template_version="2013-05-23")

        def quotas():
            return [
                self.admin("GET", f"os-quota-sets/{self.api.project}")["quota_set"]["cores"],
                self.admin("GET", f"/volume/v3/os-quota-sets/{self.api.project}")["quota_set"]["volumes"],
                self.admin("GET", f"/networking/v2.0/quotas/{self.api.project}")["quota"]["port"],
            ]

        def neutron(path):
            (value, *_) = self.admin("GET", f"/networking/v2.0/{path}").values()
            return value

        defaults, stack = quotas(), Stack(self.admin).create(document(77, [self.api.project]))
        ids = stack.resources()
        volume_type = f"/volume/v3/types/{ids['type']}"
        self.assertEqual((stack.outputs()["zones"], quotas()), (["nova"], [77] * 3))
        self.assertEqual(
            [self.api.status("GET", path) for path in (volume_type, f"/networking/v2.0/networks/{ids['net']}")],
            [200, 200],
        )
        self.assertEqual(stack.update(document(88, [])).act("check", "CHECK_COMPLETE").resources(), ids)
        self.assertEqual((quotas(), self.api.status("GET", volume_type)), ([88] * 3, 404))
        self.assertEqual(self.admin("GET", volume_type)["volume_type"]["extra_specs"], {"k88": "1"})
        self.assertCountEqual(
            [one.get("max_kbps") or one["dscp_mark"] for one in neutron(f"qos/policies/{ids['policy']}")["rules"]],
            [88, 10],
        )
        self.assertEqual(
            [one["internal_port"] for one in neutron(f"floatingips/{ids['address']}/port_forwardings")], [88]
        )
        stack.delete()
        self.assertEqual(
            [neutron(path) for path in ("qos/policies", "address-scopes", f"routers?id={ids['router']}")], [[]] * 3
        )
        self.assertEqual((quotas(), self.admin.status("GET", volume_type)), (defaults, 404))

    @full_only
    @full_only
    def test_security_group_rules_and_floating_addresses(self):
        def document(port, *rules):
            resources = {
                **NETWORK,
                "router": resource("Neutron::Router", external_gateway_info={"network": "public"}),
                "interface": resource("Neutron::RouterInterface", router=ref("router"), subnet=ref("subnet")),
                "group": resource("Neutron::SecurityGroup", name="web", rules=rules),
                "rule": resource("Neutron::SecurityGroupRule", security_group=ref("group"), protocol="icmp"),
                **{
                    name: resource("Neutron::Port", network=ref("net"), security_groups=[ref("group")]) for name in "ab"
                },
                "address": resource("Neutron::FloatingIP", floating_network="public"),
                "link": resource("Neutron::FloatingIPAssociation", floatingip_id=ref("address"), port_id=ref(port)),
            }
            return template(resources)

        def check(port, *expected):
            ids = stack.resources()
            rules = [one for one in self.listed("security-group-rules") if one["security_group_id"] == ids["group"]]
            self.assertCountEqual(
                [f"{one['direction']} {one['protocol']}" for one in rules], ["ingress icmp", *expected]
            )
            self.assertEqual([one["port_id"] for one in self.listed("floatingips")], [ids[port]])

        stack = Stack(self.api).create(document("a", {"protocol": "tcp", "remote_mode": "remote_group_id"}))
        check("a", "ingress tcp", "egress None", "egress None")
        stack.update(document("b", {"protocol": "udp", "direction": "egress"}))
        check("b", "egress udp")
        stack.update(document("b"))
        check("b", "egress None", "egress None")
        stack.act("check", "CHECK_COMPLETE").delete()
        self.assert_nothing_left()

    @full_only
    def test_a_flavor(self):
        def specs(**wanted):
            access = {"is_public": False, "tenants": [self.api.project] if "a" in wanted else []}
            return template({"flavor": resource("Nova::Flavor", ram=64, vcpus=1, extra_specs=wanted, **access)})

        stack = Stack(self.admin).create(specs(a=1))
        path = f"flavors/{stack.resources()['flavor']}"
        self.assertEqual(self.api.status("GET", path), 200)
        stack.update(specs(b=2))
        self.assertEqual(self.api.status("GET", path), 404)
        self.assertEqual(self.admin("GET", path)["flavor"]["extra_specs"], {"b": "2"})
        stack.delete()
        self.assertNotIn(path.split("/")[1], [one["id"] for one in self.admin("GET", "flavors")["flavors"]])

    @full_only
    def test_the_remaining_types(self):
        grants = [{"role": ref("role"), "domain": ref("domain")}]
        server = resource(
            "Nova::Server",
            flavor="m1.tiny",
            networks=[{"subnet": ref("subnet")}],
            block_device_mapping_v2=[{"image": "guest", "volume_size": 1, "delete_on_termination": True}],
            user_data=ref("script"),
            diskConfig="AUTO",
        )
        resources = {
            "prefixes": resource("Neutron::SubnetPool", prefixes=["10.64.0.0/16"]),
            "net": resource("Neutron::ProviderNet", network_type="geneve"),
            "subnet": resource("Neutron::Subnet", network=ref("net"), subnetpool=ref("prefixes"), prefixlen=26),
            "balancer": resource("Octavia::LoadBalancer", vip_subnet=ref("subnet"), name="named"),
            "pool": resource("Octavia::Pool", loadbalancer=ref("balancer"), protocol="TCP", lb_algorithm="SOURCE_IP"),
            "monitor": resource(
                "Octavia::HealthMonitor", pool=ref("pool"), type="TCP", delay=5, timeout=3, max_retries=2
            ),
            "script": resource("SoftwareConfig", config="#!/bin/sh"),
            "server": server,
            "delay": resource("Delay", min_wait=0.2),
            "domain": resource("Keystone::Domain"),
            "role": resource("Keystone::Role"),
            "user": resource("Keystone::UserRoleAssignment", user=self.api.name, roles=grants),
        }
        stack = Stack(self.admin).create(template(resources, {"cidr": {"get_attr": ["subnet", "cidr"]}}))
        ids, shown = stack.resources(), self.admin.server(stack.resources()["server"])
        self.assertEqual(stack.outputs()["cidr"], "10.64.0.0/26")
        self.assertEqual(base64.b64decode(shown["OS-EXT-SRV-ATTR:user_data"]), b"#!/bin/sh")
        self.assertEqual(shown["OS-DCF:diskConfig"], "AUTO")
        self.assertEqual((shown["image"], len(shown["os-extended-volumes:volumes_attached"])), ("", 1))
        self.assertEqual(
            len(self.admin("GET", f"/identity/v3/role_assignments?role.id={ids['role']}")["role_assignments"]), 1
        )
        paths = [
            f"/load-balancer/v2/lbaas/healthmonitors/{ids['monitor']}",
            f"/networking/v2.0/subnetpools/{ids['prefixes']}",
            f"/identity/v3/domains/{ids['domain']}",
        ]
        self.assertEqual([self.admin.status("GET", path) for path in paths], [200] * 3)
        stack.delete()
        self.assertEqual([self.admin.status("GET", path) for path in paths], [404] * 3)
