"""The cleanup at the end of an update begins only if it can succeed, and takes nothing that the template still has."""
# run.py: level=test part=cloud

import copy

from harness.mode import full_only
from harness.stack_api import Stack, ref, resource, template

from orchestration.test_stack_servers import ServerStackTestCase, setUpModule  # noqa: F401
from orchestration.test_stack_updates import ROUTED, ending, server

VOLUME = resource("Cinder::Volume", size=1)
EXPOSED = {
    **ROUTED,
    "port": resource("Neutron::Port", network=ref("net"), fixed_ips=[{"ip_address": "10.1.0.10"}]),
    "floating": resource("Neutron::FloatingIP", floating_network="public", port_id=ref("port")),
}
SSH = {"protocol": "tcp", "port_range_min": 22, "port_range_max": 22}


def changed(resources, name, **properties):
    resources = copy.deepcopy(resources)
    resources[name]["properties"].update(properties)
    return resources


def nested(kind, **properties):
    """A group whose one member lives in a nested stack."""
    return resource("ResourceGroup", count=1, resource_def={"type": f"OS::{kind}", "properties": properties})


class CleanupTests(ServerStackTestCase):
    def create(self, resources):
        return Stack(self.api).create(template(resources))

    def volumes(self):
        return {one["id"] for one in self.api.volumes()}

    def assert_rolls_back(self, stack, resources, culprit):
        before, marker = (stack.resources(), self.volumes()), stack.get("/events")["events"][-1]["id"]
        stack.update(template(resources), "ROLLBACK_COMPLETE", disable_rollback=False)
        self.assertIn(f"resources.{culprit}", str(stack.events(f"marker={marker}&resource_status=FAILED")))
        self.assertEqual((stack.resources(), self.volumes()), before)

    def test_a_refused_change_of_addresses_is_rolled_back(self):
        stack = self.create({**EXPOSED, "data": VOLUME})
        pinned = {"network": "public", "external_fixed_ips": [{"ip_address": "192.0.2.50"}]}
        self.assert_rolls_back(stack, changed(EXPOSED, "router", external_gateway_info=pinned), "router")
        self.assert_rolls_back(stack, changed(EXPOSED, "router", external_gateway_info=None), "router")
        moved = changed(EXPOSED, "port", fixed_ips=[{"ip_address": "10.1.0.11"}])
        self.assert_rolls_back(stack, moved, "port")
        self.assertEqual(self.listed("floatingips")[0]["fixed_ip_address"], "10.1.0.10")

        # The floating IP is no obstacle if the same update removes it.
        del moved["floating"]
        stack.update(template(changed(moved, "router", external_gateway_info=None)))
        port = self.api("GET", f"/networking/v2.0/ports/{stack.resources()['port']}")["port"]
        self.assertEqual([one["ip_address"] for one in port["fixed_ips"]], ["10.1.0.11"])
        self.assertEqual((self.listed("routers")[0]["external_gateway_info"], self.volumes()), (None, set()))
        stack.delete()

    def test_a_refused_rebuild_erases_no_other_server(self):
        def resources(first, second):
            member = nested("Nova::Server", image=second, flavor="m1.tiny", networks=[])
            return {"first": server(image=first), "group": member}

        stack = self.create(resources("guest", "guest"))
        good, bad = self.admin.public_image(), self.admin.public_image(hw_cpu_policy="dedicated")
        self.assert_rolls_back(stack, resources(good, bad), "group")
        self.assertEqual([one["action"] for one in self.api.actions(stack.resources()["first"])], ["create"])
        stack.delete()

    def test_a_setting_moves_to_another_resource(self):
        route = {"destination": "10.9.0.0/24", "nexthop": "10.1.0.10"}
        link = {"floatingip_id": ref("floating"), "port_id": ref("port")}
        routes = {"router": ref("router"), "routes": [route]}
        inline = {
            **EXPOSED,
            "group": resource("Neutron::SecurityGroup", rules=[SSH]),
            "far_routes": {**nested("Neutron::ExtraRouteSet", **routes), "depends_on": ["interface"]},
        }
        apart = {
            **changed(EXPOSED, "floating", port_id=None),
            "link": resource("Neutron::FloatingIPAssociation", **link),
            "group": resource("Neutron::SecurityGroup"),
            "rule": resource("Neutron::SecurityGroupRule", security_group=ref("group"), **SSH),
            "routes": resource("Neutron::ExtraRouteSet", **routes),
        }

        def assert_all_is_set():
            ids = stack.resources()
            self.assertEqual(self.listed("floatingips")[0]["port_id"], ids["port"])
            self.assertEqual(self.listed("routers")[0]["routes"], [route])
            group = self.api("GET", f"/networking/v2.0/security-groups/{ids['group']}")["security_group"]
            self.assertIn(22, [rule["port_range_min"] for rule in group["security_group_rules"]])

        stack = self.create(apart)
        stack.update(template(inline))
        assert_all_is_set()
        stack.update(ending(apart, fail=True), "ROLLBACK_COMPLETE", disable_rollback=False)
        assert_all_is_set()
        stack.update(template(apart))
        del apart["link"]
        stack.update(template({**apart, "far_link": nested("Neutron::FloatingIPAssociation", **link)}))
        assert_all_is_set()
        del apart["routes"]
        stack.update(template(apart))
        self.assertEqual((self.listed("floatingips")[0]["port_id"], self.listed("routers")[0]["routes"]), (None, []))
        stack.delete()

    def test_a_volume_that_the_new_template_protects_stays(self):
        stack = self.create({"renamed": VOLUME, "replaced": VOLUME})
        old = stack.resources()
        replaced = {**resource("Cinder::Volume", size=1, image="guest"), "deletion_policy": "Retain"}
        stack.update(template({"kept": {**VOLUME, "external_id": old["renamed"]}, "replaced": replaced}))
        self.assertEqual(self.volumes(), {*old.values(), stack.resources()["replaced"]})
        self.assertEqual(len(self.volumes()), 3)
        stack.delete()

    def test_naming_what_a_resource_has_replaces_nothing(self):
        self.api = self.admin
        kind = self.admin("GET", "/volume/v3/types/default")["volume_type"]
        (subnet,) = self.admin("GET", "/networking/v2.0/networks?name=public")["networks"][0]["subnets"]

        def resources(volume_type, **address):
            disk = {"image": "guest", "volume_size": 1, "volume_type": volume_type, "delete_on_termination": True}
            return {
                "server": server(image=None, block_device_mapping_v2=[disk]),
                "floating": resource("Neutron::FloatingIP", floating_network="public", **address),
            }

        stack = self.create(resources(kind["name"]))
        before = stack.resources()
        self.assertEqual(stack.update(template(resources(kind["id"], floating_subnet=subnet))).resources(), before)
        stack.delete()

    def test_a_server_shuts_down_before_it_loses_an_attached_volume(self):
        def resources(**properties):
            link = resource("Cinder::VolumeAttachment", instance_uuid=ref("server"), volume_id=ref("data"))
            return {"server": server(**properties), "data": VOLUME, "link": link}

        stack = self.create(resources())
        stack.update(ending(resources(user_data="new"), fail=True), "ROLLBACK_COMPLETE", disable_rollback=False)
        actions = [one["action"] for one in reversed(self.api.actions(stack.resources()["server"]))]
        self.assertEqual(actions, ["create", "attach_volume", "stop", "detach_volume", "start", "attach_volume"])
        stack.delete()

    @full_only
    def test_a_role_moves_to_another_resource(self):
        self.api = self.admin
        roles = [{"role": "member", "project": ref("project")}]
        base = {"project": resource("Keystone::Project"), "user": resource("Keystone::User")}
        stack = self.create({**base, "grant": resource("Keystone::UserRoleAssignment", user=ref("user"), roles=roles)})
        ids = stack.resources()
        path = f"/identity/v3/projects/{ids['project']}/users/{ids['user']}/roles"
        stack.update(template(changed(base, "user", roles=roles)))
        self.assertEqual([role["name"] for role in self.admin("GET", path)["roles"]], ["member"])
        stack.update(template(base))
        self.assertEqual(self.admin("GET", path)["roles"], [])
        stack.delete()
