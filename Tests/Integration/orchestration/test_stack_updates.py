"""An update destroys nothing until all of it has succeeded, and a rollback returns the very same resources."""
# run.py: level=test part=cloud

import base64
import json

from harness.mode import full_only
from harness.stack_api import Stack, ref, resource, template
from harness.waiting import eventually

from orchestration.test_stack_servers import NETWORK, ServerStackTestCase, setUpModule  # noqa: F401

ROUTED = {
    **NETWORK,
    "router": resource("Neutron::Router", external_gateway_info={"network": "public"}),
    "interface": resource("Neutron::RouterInterface", router=ref("router"), subnet=ref("subnet")),
}


def server(**properties):
    return resource("Nova::Server", **{"image": "guest", "flavor": "m1.tiny", "networks": [], **properties})


def ending(resources, **last):
    """A template whose resource `last` comes after all others."""
    return template({**resources, "last": resource("TestResource", list(resources), **last)})


class UpdateTests(ServerStackTestCase):
    maxDiff = None

    def create(self, resources, **fields):
        return Stack(self.api).create(ending(resources), **fields)

    def state(self, stack):
        """What a user would miss."""
        fields = ("id", "mac_address", "fixed_ips", "device_id", "security_groups", "admin_state_up")
        return {
            "resources": stack.resources(),
            "ports": {one["id"]: [one[field] for field in fields] for one in self.listed("ports")},
            "floating": {one["floating_ip_address"]: one["port_id"] for one in self.listed("floatingips")},
            "gateways": {one["id"]: one["external_gateway_info"] for one in self.listed("routers")},
            "volumes": {one["id"]: (one["status"], one["size"]) for one in self.api.volumes()},
            "servers": {
                one["id"]: [
                    one["status"],
                    {disk["device"]: disk for disk in self.attachments(one["id"])},
                    sorted(disk["id"] for disk in self.admin.local_disks(one["id"])),
                    [port["port_id"] for port in self.interfaces(one["id"])],
                ]
                for one in self.api("GET", "servers/detail")["servers"]
            },
        }

    def attachments(self, server):
        attached = self.api("GET", f"servers/{server}/os-volume_attachments")["volumeAttachments"]
        return [{field: one[field] for field in ("device", "volumeId", "delete_on_termination")} for one in attached]

    def interfaces(self, server):
        return self.api("GET", f"servers/{server}/os-interface")["interfaceAttachments"]

    def assert_rolls_back(self, stack, resources, **fields):
        before, marker = self.state(stack), stack.get("/events")["events"][-1]["id"]
        stack.update(ending(resources, fail=True), "ROLLBACK_COMPLETE", disable_rollback=False, **fields)
        failures = stack.events(f"marker={marker}&resource_status=FAILED")
        failures = [event for event in failures if event[1] != "CHECK_FAILED"]
        self.assertEqual({name for name, _, _ in failures}, {"last", stack.name}, failures)
        self.assertEqual(self.state(stack), before)

    def assert_refused(self, stack, resources, cause, **fields):
        before = stack.get("/events")
        for path in (stack.path, f"{stack.path}/preview"):
            response = self.api.send("PUT", path, {"template": ending(resources), **fields})
            self.assertEqual(response.status, 400, cause)
            self.assertIn(cause, json.loads(response.body)["error"]["message"])
        self.assertEqual(stack.get("/events"), before)

    @staticmethod
    def equipped(name="server", **properties):
        """A server with one of everything that only one server can have."""
        networks = [{"network": ref("net"), "fixed_ip": "10.1.0.60"}, {"port": ref("port")}]
        disks = [{"volume_id": ref("data"), "delete_on_termination": True}]
        return {
            **NETWORK,
            "port": resource("Neutron::Port", network=ref("net")),
            "data": resource("Cinder::Volume", size=1),
            "extra": resource("Cinder::Volume", size=1),
            name: server(networks=networks, block_device_mapping_v2=disks, **properties),
            "link": resource("Cinder::VolumeAttachment", instance_uuid=ref(name), volume_id=ref("extra")),
        }

    def assert_handed_over(self, before, after):
        (old,), (new,) = before["servers"], after["servers"]
        self.assertNotEqual(old, new)
        self.assertEqual(after["volumes"], before["volumes"])
        self.assertEqual(
            json.dumps(after["ports"], sort_keys=True), json.dumps(before["ports"], sort_keys=True).replace(old, new)
        )

    def test_a_server_is_set_aside_for_its_replacement(self):
        stack = self.create(self.equipped())
        before = self.state(stack)
        self.assert_rolls_back(stack, self.equipped(user_data="new"))
        self.assert_handed_over(before, self.state(stack.update(ending(self.equipped(user_data="new")))))
        stack.delete()
        self.assert_nothing_left()

    def test_typos_and_impossible_changes_are_refused_and_harmless_edits_change_nothing(self):
        def resources(size=2, nested="guest", **properties):
            disks = [{"volume_id": ref("root"), "delete_on_termination": True}]
            member = {"type": "OS::Cinder::Volume", "properties": {"size": 1, "image": nested}}
            return {
                "root": {**resource("Cinder::Volume", size=size, image="guest"), "deletion_policy": "Retain"},
                "server": server(**{"image": None, "block_device_mapping_v2": disks, **properties}),
                "group": resource("ResourceGroup", resource_def=member),
                "password": resource("RandomString"),
            }

        stack = self.create(resources())
        image = {"type": "string", "default": "typo", "constraints": [{"custom_constraint": "glance.image"}]}
        for changes, cause in (
            ({"key_name": "typo"}, 'key_name: No keypair has the name or id "typo"'),
            ({"flavor": "typo"}, "No flavor"),
            ({"networks": [{"network": "typo"}]}, "No network"),
            ({"availability_zone": "typo"}, "No zone"),
            ({"nested": "typo"}, "resources.group.0: properties: image: No image"),
            ({"size": 1}, "Shrinking"),
            ({"user_data": "new"}, "boots from the same volume"),
            ({"user_data": "new", "user_data_update_policy": "REBUILD"}, "boots from a volume"),
        ):
            self.assert_refused(stack, resources(**changes), cause)
        self.assertEqual(self.api.status("PUT", stack.path, {"template": template(parameters={"i": image})}), 400)

        disk = {"volume_id": ref("root"), "delete_on_termination": "true", "boot_index": "0", "device_type": "disk"}
        spelled = {"availability_zone": "nova", "config_drive": False, "user_data": "", "scheduler_hints": {}}
        same = resources("2", flavor="1", block_device_mapping_v2=[disk], **spelled)
        same["root"]["properties"] |= {"image": self.image, "availability_zone": "nova"}
        same["password"]["properties"] = {"length": "32", "character_classes": [{"class": "lettersdigits"}]}
        changes = self.api("PUT", f"{stack.path}/preview", {"template": ending(same)})["resource_changes"]
        self.assertEqual([kind for kind in changes if changes[kind]], ["unchanged"])
        before = self.state(stack)
        self.assertEqual(self.state(stack.update(ending(same))), before)
        self.assertEqual(self.state(stack.update(ending(resources()))), before)
        stack.delete()
        self.assertEqual([one["id"] for one in self.api.volumes()], [before["resources"]["root"]])

    def test_a_rebuild_comes_last_and_an_attached_volume_grows(self):
        def resources(size=1, **properties):
            return {
                "server": server(**{"user_data_update_policy": "REBUILD", **properties}),
                "data": resource("Cinder::Volume", size=size),
                "link": resource("Cinder::VolumeAttachment", instance_uuid=ref("server"), volume_id=ref("data")),
            }

        stack, image = self.create(resources()), self.admin.public_image(os_shutdown_timeout="0")
        ids = stack.resources()
        self.assert_rolls_back(stack, resources(image=image, user_data="new"))
        self.assert_refused(stack, resources(image=self.admin.public_image(min_ram=9999)), "too little memory")
        self.assertEqual(stack.update(ending(resources(2, user_data="new"))).resources(), ids)
        shown = self.admin.server(ids["server"])
        self.assertEqual(
            (base64.b64decode(shown["OS-EXT-SRV-ATTR:user_data"]), shown["image"]["id"]), (b"new", self.image)
        )
        self.assertEqual([one["action"] for one in self.api.actions(ids["server"])].count("rebuild"), 1)
        self.assertEqual(self.state(stack)["volumes"], {ids["data"]: ("in-use", 2)})
        stack.update(ending(resources(3, user_data="new"), fail=True), "ROLLBACK_COMPLETE", disable_rollback=False)
        self.assertIn("keeps its size of 3 GiB", stack.resources("resource_status_reason")["data"])
        stack.delete()

    @full_only
    def test_a_failed_update_is_followed_by_a_restart_another_update_or_a_deletion(self):
        def fail(**properties):
            stack.update(ending(self.equipped(**properties), fail=True), "UPDATE_FAILED", disable_rollback=True)

        def kill_at(event):
            eventually(lambda: event in [one[::2] for one in stack.events(f"marker={marker}")], str(event), 240)
            self.store.kill()
            self.store.start()

        stack = self.create(self.equipped())
        before, marker = self.state(stack), stack.get("/events")["events"][-1]["id"]
        stack.update(ending(self.equipped(user_data="new"), fail=True), None, disable_rollback=False)
        eventually(lambda: len(self.api.actions(before["resources"]["server"])) > 2, "it is being set aside", 240)
        self.store.kill()
        self.store.start()
        kill_at((stack.name, "Stack ROLLBACK started"))
        self.assertEqual(self.state(stack.wait("ROLLBACK_COMPLETE")), before)
        fail(user_data="one")
        fail(user_data="two")
        self.assertEqual(self.state(stack.update(ending(self.equipped()))), before)
        fail(user_data="three")
        stack.delete()
        self.assert_nothing_left()

    @full_only
    def test_a_renamed_an_unhealthy_and_an_unschedulable_server(self):
        stack = self.create(self.equipped())
        before = self.state(stack)
        self.assert_rolls_back(stack, self.equipped("renamed"))
        self.assert_rolls_back(stack, self.equipped(flavor=self.admin.flavor(), flavor_update_policy="REPLACE"))
        huge = self.admin.flavor(specs={"resources:VCPU": "9999"})
        stack.update(ending(self.equipped(flavor=huge, user_data="new")), "ROLLBACK_COMPLETE")
        self.assertEqual(self.state(stack), before)
        self.api("PATCH", f"{stack.path}/resources/server", {"mark_unhealthy": True})
        self.assert_rolls_back(stack, self.equipped())
        self.admin("POST", f"servers/{before['resources']['server']}/action", {"os-resetState": {"state": "error"}})
        self.assert_handed_over(before, self.state(stack.update(ending(self.equipped("renamed")))))
        stack.delete()
        self.assert_nothing_left()

    @full_only
    def test_a_cancelled_replacement_and_values_that_turn_out_wrong(self):
        stack = self.create(self.equipped())
        before = self.state(stack)
        stack.update(ending(self.equipped(user_data="new"), wait_secs=-1), None)
        eventually(
            lambda: stack.resources()["server"] not in ("", before["resources"]["server"]), "it is replaced", 240
        )
        self.assertEqual(self.state(stack.act("cancel_update", "ROLLBACK_COMPLETE")), before)

        late = {"value": resource("Value", value={"image": "typo"})}
        missing = {"get_attr": ["value", "value", "missing"]}
        broken = resource("Cinder::VolumeAttachment", instance_uuid=ref("server"), volume_id=missing)
        for resources in (
            {**self.equipped(user_data="new"), **late, "broken": broken},
            {**self.equipped(image={"get_attr": ["value", "value", "image"]}), **late},
        ):
            stack.update(ending(resources), "ROLLBACK_COMPLETE", disable_rollback=False)
            self.assertEqual(self.state(stack), before)
        stack.delete()

    @full_only
    def test_the_oldest_server_stays_if_no_operation_has_succeeded(self):
        stack = Stack(self.api).create(ending({"server": server()}, fail=True), "CREATE_FAILED")
        first = stack.resources()["server"]
        replaced = server(flavor=self.admin.flavor(), flavor_update_policy="REPLACE")
        stack.update(ending({"server": replaced}, fail=True), "UPDATE_FAILED")
        self.assertEqual(stack.update(ending({"server": server()})).resources()["server"], first)
        stack.delete()

    @full_only
    def test_servers_in_a_group_of_nested_stacks(self):
        def resources(count=2, image="guest", text="old"):
            member = {"type": "inner.yaml", "properties": {"image": image, "text": text}}
            return {**NETWORK, "group": resource("ResourceGroup", "subnet", count=count, resource_def=member)}

        properties = {"image": {"get_param": "image"}, "user_data": {"get_param": "text"}}
        inner = template(
            {
                "port": resource("Neutron::Port", network="own"),
                "server": server(networks=[{"port": ref("port")}], **properties),
            },
            parameters={"image": {"type": "string"}, "text": {"type": "string"}},
        )
        files, image = {"inner.yaml": json.dumps(inner)}, self.admin.public_image(os_shutdown_timeout="0")
        # The network that the members name does not exist before this update.
        stack = self.create({}).update(ending(resources()), files=files)
        self.assert_rolls_back(stack, resources(1, text="new"), files=files)
        self.assert_rolls_back(stack, resources(image=image), files=files)
        servers = self.state(stack)["servers"]
        stack.update(ending(resources(image=image)), files=files)
        self.assertEqual([self.api.server(one)["image"]["id"] for one in servers], [image] * 2)
        stack.delete()
        self.assert_nothing_left()

    @full_only
    def test_addresses_are_given_up_last(self):
        def resources(networks, address="10.1.0.9", port="port", gateway=None):
            return {
                **ROUTED,
                "spare": resource("Neutron::Router", external_gateway_info=gateway),
                port: resource(
                    "Neutron::Port", network=ref("net"), fixed_ips=[{"ip_address": address}] if address else None
                ),
                "floating": resource("Neutron::FloatingIP", floating_network="public"),
                "server": server(networks=networks),
            }

        def addresses():
            ports = [one for one in self.listed("ports") if not one["device_owner"].startswith("network:")]
            return sorted(fixed["ip_address"] for one in ports for fixed in one["fixed_ips"])

        plain, public = [{"network": ref("net"), "floating_ip": ref("floating")}], {"network": "public"}
        pinned = [{"network": ref("net"), "fixed_ip": "10.1.0.70"}]
        stack = self.create(resources(plain, gateway=public))
        before = addresses()
        self.assert_rolls_back(stack, resources(pinned, "10.1.0.80"))
        self.assert_rolls_back(stack, resources([], port="renamed", gateway=public))
        disabled = [{**plain[0], "port_extra_properties": {"admin_state_up": False}}]
        self.assert_rolls_back(stack, resources(disabled, gateway=public))
        stack.update(ending(resources(disabled, None, gateway=public)))
        self.assertEqual(addresses(), before)
        stack.update(ending(resources(pinned, "10.1.0.80")))
        self.assertEqual(addresses(), ["10.1.0.70", "10.1.0.80"])
        self.assertIsNone(self.state(stack)["gateways"][stack.resources()["spare"]])
        self.assert_rolls_back(stack, resources(pinned, "10.1.0.80", gateway=public))
        stack.delete()
        self.assert_nothing_left()

    @full_only
    def test_a_rollback_keeps_what_the_template_has_left_to_the_services(self):
        volume = self.api.new_volume()
        resources = {**NETWORK, "port": resource("Neutron::Port", network=ref("net")), "server": server(networks=None)}
        stack = self.create(resources)
        open_port = resource("Neutron::Port", network=ref("net"), security_groups=[], port_security_enabled=False)
        borrower = server(block_device_mapping_v2=[{"volume_id": volume, "delete_on_termination": True}])
        changed = server(networks=[{"port": ref("port")}], user_data="new", user_data_update_policy="IGNORE")
        self.assert_rolls_back(stack, {**NETWORK, "port": open_port, "server": changed, "borrower": borrower})
        before = self.state(stack)
        stack.update(ending({**resources, "server": server(networks=[{"network": ref("net")}])}))
        self.assertEqual(self.state(stack), before)
        stack.delete()

    @full_only
    def test_resources_with_a_unique_name_or_key(self):
        def resources(version, container="files"):
            return {
                **NETWORK,
                "key": resource("Nova::KeyPair", name="key", save_private_key=version == 1),
                "flavor": resource("Nova::Flavor", name="own", ram=64 * version, vcpus=1, extra_specs={"a": 1}),
                "group": resource(
                    "Nova::ServerGroup", name="own", policies=[["affinity", "soft-affinity"][version - 1]]
                ),
                "security": resource("Neutron::SecurityGroup"),
                "rule": resource(
                    "Neutron::SecurityGroupRule",
                    security_group=ref("security"),
                    port_range_min=version,
                    port_range_max=9,
                ),
                container: resource("Swift::Container", name="files", PurgeOnDelete=True),
            }

        def shown():
            key = self.admin("GET", "os-keypairs/key")["keypair"]["public_key"]
            secret = stack.get("/resources/key")["resource"]["attributes"]["private_key"]
            return key, secret, self.admin("GET", f"flavors/{stack.resources()['flavor']}")["flavor"]

        self.api = self.admin
        stack = self.create(resources(1))
        before = shown()
        self.assert_rolls_back(stack, resources(2))
        self.assertEqual(shown(), before)
        self.assert_refused(stack, resources(1, "renamed"), "cannot be renamed")
        stack.update(ending(resources(2)))
        self.assertEqual((shown()[0] == before[0], shown()[2]["ram"]), (False, 128))
        rule = self.admin("GET", f"/networking/v2.0/security-group-rules/{stack.resources()['rule']}")
        self.assertEqual(rule["security_group_rule"]["protocol"], "tcp")
        stack.delete()
        self.assertEqual(self.admin.status("GET", "os-keypairs/key"), 404)
