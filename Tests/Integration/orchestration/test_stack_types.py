"""Stacks with the types of Heat's public examples: secrets, L7 policies, structured configs and the catalog."""
# run.py: level=ci part=cloud

import unittest

from harness import isolation
from harness.balanced import Identity
from harness.ringfort import call
from harness.stack_api import Stack, ref, resource, template

from orchestration.test_stack_servers import NETWORK, ServerStackTestCase


def setUpModule():
    isolation.enter()


def attribute(*path):
    return {"get_attr": list(path)}


class TypeTests(ServerStackTestCase):
    def test_an_https_load_balancer_with_its_certificate(self):
        site = Identity("site.test", Identity("authority"))

        def secret(payload):
            return resource("Barbican::Secret", payload=payload.decode(), payload_content_type="text/plain")

        def document(path):
            resources = NETWORK | {
                "pem": secret(site.pem),
                "key": secret(site.key_pem()),
                "both": resource(
                    "Barbican::CertificateContainer", certificate_ref=ref("pem"), private_key_ref=ref("key")
                ),
                "bag": resource("Barbican::GenericContainer", name="bag", secrets=[{"name": "a", "ref": ref("pem")}]),
                "balancer": resource("Octavia::LoadBalancer", vip_subnet=ref("subnet")),
                "listener": resource(
                    "Octavia::Listener",
                    loadbalancer=ref("balancer"),
                    protocol="TERMINATED_HTTPS",
                    protocol_port=443,
                    default_tls_container_ref=ref("both"),
                ),
                "pool": resource(
                    "Octavia::Pool", listener=ref("listener"), protocol="HTTP", lb_algorithm="ROUND_ROBIN"
                ),
                "monitor": resource(
                    "Octavia::HealthMonitor", pool=ref("pool"), type="PING", delay=5, timeout=3, max_retries=2
                ),
                "policy": resource(
                    "Octavia::L7Policy", listener=ref("listener"), action="REDIRECT_TO_POOL", redirect_pool=ref("pool")
                ),
                "rule": resource(
                    "Octavia::L7Rule", l7policy=ref("policy"), type="PATH", compare_type="STARTS_WITH", value=path
                ),
            }
            return template(resources, {"pem": ref("pem"), "inside": attribute("bag", "secret_refs", 0, "secret_ref")})

        stack = Stack(self.api).create(document("/a")).update(document("/b"))
        ids, outputs = stack.resources(), stack.outputs()
        self.assertEqual({*outputs.values()}, {f"http://127.0.0.1:{self.api.port}/key-manager/v1/secrets/{ids['pem']}"})
        (rule,) = self.api("GET", f"/load-balancer/v2/lbaas/l7policies/{ids['policy']}/rules")["rules"]
        self.assertEqual((rule["id"], rule["value"]), (ids["rule"], "/b"))
        stack.delete()
        self.assert_nothing_left()
        self.assertEqual(
            [self.api("GET", f"/key-manager/v1/{kind}")["total"] for kind in ("secrets", "containers")], [0, 0]
        )

    def test_a_pool_is_replaced_on_its_listener(self):
        def document(pool_protocol, protocol="HTTP", **more):
            resources = {
                "balancer": resource("Octavia::LoadBalancer", vip_subnet=ref("subnet")),
                "listener": resource(
                    "Octavia::Listener", loadbalancer=ref("balancer"), protocol=protocol, protocol_port=80
                ),
                "pool": resource(
                    "Octavia::Pool", listener=ref("listener"), protocol=pool_protocol, lb_algorithm="ROUND_ROBIN"
                ),
                "member": resource("Octavia::PoolMember", pool=ref("pool"), address="10.1.0.9", protocol_port=80),
            }
            return template(NETWORK | resources | more)

        def pools():
            found = self.api("GET", "/load-balancer/v2/lbaas/pools")["pools"]
            return [(one["id"], one["protocol"], len(one["listeners"]), len(one["members"])) for one in found]

        stack = Stack(self.api).create(document("HTTP"))
        before, failing = pools(), resource("TestResource", ["member"], fail=True)
        stack.update(document("PROXY", failing=failing), "ROLLBACK_COMPLETE", disable_rollback=False)
        self.assertIn("CREATE_FAILED", [status for name, status, _ in stack.events() if name == "failing"])
        self.assertEqual(pools(), before)
        stack.update(document("PROXY"))
        self.assertEqual(pools(), [(stack.resources()["pool"], "PROXY", 1, 1)])
        for mistake, message in [
            (document("PROXY", "TCP"), b"the same port"),
            (document("HTPP"), b"protocols that fit"),
        ]:
            refusal = self.api.send("PUT", stack.path, {"template": mistake})
            self.assertEqual((refusal.status, message in refusal.body), (400, True), refusal.body)
        # A listener that is gone needs to make no room.
        self.api("DELETE", f"/load-balancer/v2/lbaas/listeners/{stack.resources()['listener']}")
        stack.update(document("PROXY", "TCP"))
        self.assertEqual(pools(), [(stack.resources()["pool"], "PROXY", 1, 1)])
        stack.delete()
        self.assert_nothing_left()

    def test_mistakes_are_refused_before_anything_is_made(self):
        for mistake, message in [
            (resource("SoftwareComponent", configs=[]), "needs a config"),
            (resource("SoftwareComponent", configs=[{"actions": [], "tool": "script"}]), "each config an action"),
            (resource("Barbican::Secret", secret_type="pasphrase"), "must be one of"),
        ]:
            self.assertIn(message, Stack(self.api).refusal(template({"one": mistake})))

    def test_an_aggregate_keeps_what_its_template_leaves_out(self):
        stack = Stack(self.admin).create(template({"rack": resource("Nova::HostAggregate", name="old")}))
        self.addCleanup(stack.delete)
        path = f"os-aggregates/{stack.resources()['rack']}"
        for action in ({"add_host": {"host": "one"}}, {"set_metadata": {"metadata": {"a": "b"}}}):
            self.admin("POST", f"{path}/action", action)
        stack.update(template({"rack": resource("Nova::HostAggregate", name="new")}))
        shown = self.admin("GET", path)["aggregate"]
        self.assertEqual((shown["name"], shown["hosts"], shown["metadata"]), ("new", ["one"], {"a": "b"}))

    def test_structured_configs_and_components(self):
        server = resource(
            "Nova::Server", image="guest", flavor="m1.tiny", networks=[], user_data_format="SOFTWARE_CONFIG"
        )
        quiet = {"server": ref("server"), "signal_transport": "NO_SIGNAL"}
        parts = [{"actions": ["CREATE"], "config": "echo", "tool": "script"}]
        resources = {
            "server": server,
            "config": resource("StructuredConfig", config={"a": [{"get_input": "port"}], "b": {"get_input": "none"}}),
            "one": resource("StructuredDeployment", name="1", config=ref("config"), input_values={"port": 80}, **quiet),
            "component": resource("SoftwareComponent", configs=parts),
            "two": resource("SoftwareDeployment", name="2", config=ref("component"), actions=["DELETE"], **quiet),
            "site": resource("Swift::Container", name="site"),
        }
        outputs = {"console": attribute("server", "console_urls", "novnc"), "site": attribute("site", "WebsiteURL")}
        stack = Stack(self.api).create(template(resources, outputs))
        deployments = stack.get("/resources/server/metadata")["metadata"]["deployments"]
        expected = [("Heat::Ungrouped", {"a": [80], "b": None}), ("component", {"configs": parts})]
        self.assertEqual([(one["group"], one["config"]) for one in deployments], expected)
        self.assertTrue(stack.outputs()["console"].endswith(f"/dashboard/console?id={stack.resources()['server']}"))
        self.assertRegex(stack.outputs()["site"], f"^http://127.0.0.1:[0-9]+/v1/AUTH_{self.api.project}/site$")
        strict = resource("StructuredDeployment", config=ref("config"), input_values_validate="STRICT", **quiet)
        self.assertIn("has no value", stack.update(template(resources | {"three": strict}), "UPDATE_FAILED").reason)
        last = resource("SoftwareDeployment", config="mistyped", actions=["DELETE"], **quiet)
        self.assertIn("not the id of a", stack.update(template(resources | {"last": last}), "UPDATE_FAILED").reason)
        stack.delete()

    def test_an_update_does_not_lose_a_payload_that_was_uploaded_separately(self):
        def document(name):
            return template({"key": resource("Barbican::Secret", name=name)})

        stack = Stack(self.api).create(document("a")).update(document("b"))
        path = f"/key-manager/v1/secrets/{stack.resources()['key']}"
        headers = {"X-Auth-Token": self.api.token, "Content-Type": "text/plain"}
        self.assertEqual(call(self.api.port, "PUT", path, b"mine", headers).status, 204)
        refusal = self.api.send("PUT", stack.path, {"template": document("c")})
        self.assertEqual((refusal.status, b"would be lost" in refusal.body), (400, True), refusal.body)
        stack.update(document("b"))
        self.assertEqual(self.api.send("GET", f"{path}/payload").body, b"mine")
        stack.delete()

    def test_the_catalog_and_aggregates(self):
        def document(hosts, metadata):
            resources = {
                "region": resource("Keystone::Region", id="north", description="far"),
                "part": resource("Keystone::Region", parent_region=ref("region")),
                "service": resource("Keystone::Service", name="extra", type="extra"),
                "endpoint": resource(
                    "Keystone::Endpoint",
                    service=ref("service"),
                    region=ref("part"),
                    interface="public",
                    url="http://a.test",
                ),
                "rack": resource("Nova::HostAggregate", name="rack", hosts=hosts, metadata=metadata),
            }
            pattern = {"allowed_pattern": r"[a-z\u00e0-\u00ff]+"}
            return template(resources, parameters={"p": {"type": "string", "default": "é", "constraints": [pattern]}})

        def aggregates():
            return [
                (one["name"], one["hosts"], one["metadata"]) for one in self.admin("GET", "os-aggregates")["aggregates"]
            ]

        stack = Stack(self.admin).create(document([], {"a": 1}))
        self.assertEqual(self.admin("GET", "/identity/v3/regions/north")["region"]["description"], "far")
        self.assertEqual(aggregates(), [("rack", [], {"a": "1"})])
        stack.update(document(["one"], {"b": "2"}))
        self.assertEqual(aggregates(), [("rack", ["one"], {"b": "2"})])
        stack.delete()
        self.assertEqual((aggregates(), self.admin.status("GET", "/identity/v3/regions/north")), ([], 404))


if __name__ == "__main__":
    unittest.main()
