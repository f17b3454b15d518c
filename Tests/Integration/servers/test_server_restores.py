"""What a restored server gets: its project, surviving volumes, security groups and addresses. Guests are simulated."""
# run.py: level=ci part=cloud

import uuid

from harness.barriers import run_workers
from harness.dashboard_client import Visitor
from harness.ringfort import ringfort, ringfort_json
from harness.waiting import eventually

from servers.test_compute import ComputeTestCase, mapping


class RestoreTestCase(ComputeTestCase):
    def setUp(self):
        super().setUp()
        self.name = f"web-{uuid.uuid4().hex[:8]}"
        self.addCleanup(self.remove_servers, self.user)
        self.addCleanup(self.remove_servers, self.admin)

    @staticmethod
    def remove_servers(api):
        for server in api("GET", "servers")["servers"]:
            api.remove(server["id"])

    def command(self, *words, check=True):
        """As the operator."""
        return ringfort(*words, "--data", self.store.data, check=check, timeout=300)

    def document(self, *words):
        return ringfort_json(*words, "--data", self.store.data)

    def backed_up(self, api=None, **fields):
        """A new server, and its backup."""
        api = api or self.user
        server = api.boot(self.image, name=self.name, **fields)
        return server, self.document("server", "backup", "create", server)["id"]

    def restore(self, backup, api=None, **fields):
        api = api or self.user
        created = api("POST", f"os-server-backups/{backup}/servers", {"server": {}, **fields})["server"]
        return self.admin.settle(created["id"]), created["restore"]

    def visitor(self, user, password):
        visitor = Visitor(self.store.cloud_port)
        visitor.submit(visitor.get(""), user=user, password=password)
        return visitor


def attached(server):
    return [volume["id"] for volume in server["os-extended-volumes:volumes_attached"]]


class SurvivingVolumeTests(RestoreTestCase):
    def setUp(self):
        super().setUp()
        self.volume = self.user.new_volume(name="ledger")
        self.server, self.backup = self.backed_up(block_device_mapping_v2=[mapping("volume", self.volume)])
        self.by_command = ("server", "backup", "restore", self.name, "--new-server", "again")

    def test_the_survivor_is_attached_or_the_user_chooses(self):
        beside, report = self.restore(self.backup)
        self.assertNotEqual(attached(beside), [self.volume])
        self.assertEqual(
            report["surviving_volumes"], [{"device": "/dev/vdb", "volume_id": self.volume, "attached": False}]
        )
        for server in (self.server, beside["id"]):
            self.user.remove(server)

        self.assertIn(f"the surviving volume ledger ({self.volume})", self.command(*self.by_command).stdout)
        (restored,) = self.user("GET", "servers/detail")["servers"]
        self.assertEqual(attached(restored), [self.volume])

        self.user.remove(restored["id"])
        holder = self.user.boot(self.image, block_device_mapping_v2=[mapping("volume", self.volume)])
        path = f"os-server-backups/{self.backup}/servers"
        self.refused(409, "POST", path, {"server": {}}, says="is in-use")
        self.refused(400, "POST", path, {"server": {}, "copy_volumes": ["vdx"]}, says="There is no disk vdx")
        self.assertIn("--copy-volume", self.command(*self.by_command, check=False).stderr)
        self.user.remove(holder)
        copy = self.document(*self.by_command, "--copy-volume", "vdb")["id"]
        self.assertEqual(len(set(attached(self.user.server(copy))) - {self.volume}), 1)
        self.assertEqual(self.user.volume(self.volume)["status"], "available")

    def test_a_survivor_in_another_project_is_named(self):
        self.user.remove(self.server)
        restored, report = self.restore(self.backup, self.admin, project_id=self.admin.project)
        self.assertEqual(
            report["surviving_volumes"], [{"device": "/dev/vdb", "volume_id": self.volume, "attached": False}]
        )
        self.assertIn(f"ledger ({self.volume}) may have newer data", report["message"])
        self.assertNotIn(self.volume, attached(restored))

    def test_a_server_boots_from_its_surviving_root_volume(self):
        root = mapping("image", self.image, boot_index=0, volume_size=1)
        server = self.user.settle(self.user.launch("", block_device_mapping_v2=[root]))
        backup = self.document("server", "backup", "create", server["id"])["id"]
        self.user.remove(server["id"])
        self.assertEqual(attached(self.restore(backup)[0]), attached(server))

    def test_the_dashboard_says_which_it_is(self):
        self.user.remove(self.server)
        visitor = self.visitor(self.user.name, "secret")
        for entered, says in (({}, "the surviving volume ledger"), ({"copy_volumes": "/dev/vdb"}, "is a copy")):
            page = visitor.do(visitor.get("server-backups", id=self.backup), "Restore as a new server", **entered)
            self.assertIn(says, str(page.body))
        servers = [self.user.settle(one["id"]) for one in self.user("GET", "servers")["servers"]]
        self.assertCountEqual([attached(server) == [self.volume] for server in servers], [True, False])


class SameMachineTests(RestoreTestCase):
    """A web server with all that OpenTofu could have given it."""

    def setUp(self):
        super().setUp()
        user = self.user
        public = self.admin.neutron("network", name=self.name, **{"router:external": True})["id"]
        self.admin.neutron("subnet", network_id=public, cidr="203.0.113.0/24", ip_version=4)
        self.network = user.network()
        (subnet,) = user("GET", f"/networking/v2.0/networks/{self.network}")["network"]["subnets"]
        router = user.neutron("router", external_gateway_info={"network_id": public})["id"]
        user("PUT", f"/networking/v2.0/routers/{router}/add_router_interface", {"subnet_id": subnet})
        user.neutron("security_group", name="web")
        group = user("POST", "os-server-groups", {"server_group": {"name": "web", "policy": "soft-anti-affinity"}})
        self.volume = user.new_volume()
        self.server = user.boot(
            self.image,
            name=self.name,
            networks=[{"uuid": self.network, "fixed_ip": "10.1.0.20"}],
            security_groups=[{"name": "web"}],
            hints={"group": group["server_group"]["id"]},
            block_device_mapping_v2=[mapping("volume", self.volume)],
            user_data="IyEvYmluL3No",
        )
        (self.port,) = (port["id"] for port in user.ports(f"device_id={self.server}"))
        settings = {"name": "front", "allowed_address_pairs": [{"ip_address": "10.1.0.99"}]}
        user("PUT", f"/networking/v2.0/ports/{self.port}", {"port": settings})
        self.floating = user.neutron("floatingip", floating_network_id=public, port_id=self.port)
        balancer = self.octavia("loadbalancers", vip_subnet_id=subnet)
        pool = self.octavia("pools", loadbalancer_id=balancer, protocol="TCP", lb_algorithm="ROUND_ROBIN")
        self.members = f"pools/{pool}/members"
        self.member = self.octavia(self.members, address="10.1.0.20", protocol_port=80, weight=7)

    def octavia(self, path, **fields):
        kind = path.split("/")[-1][:-1]
        return self.user("POST", f"/load-balancer/v2/lbaas/{path}", {kind: fields})[kind]["id"]

    def state(self):
        """What a client that manages these resources reads."""
        user = self.user
        documents = [
            user.server(self.server),
            *user.ports(f"device_id={self.server}"),
            *user("GET", "/networking/v2.0/floatingips")["floatingips"],
            *user("GET", f"/load-balancer/v2/lbaas/{self.members}")["members"],
            *user("GET", f"servers/{self.server}/os-volume_attachments")["volumeAttachments"],
        ]
        changing = {"created", "updated", "created_at", "updated_at", "revision_number", "OS-SRV-USG:launched_at"}
        changing |= {"provisioning_status", "operating_status"}
        return [{key: value for key, value in one.items() if key not in changing} for one in documents]

    def from_trash(self, status="ACTIVE"):
        item = self.user("GET", "/volume/v3/trash?kind=server")["items"][0]["id"]
        restore = self.user("POST", f"/volume/v3/trash/{item}/restore", {"restore": {}})["restore"]
        self.user.settle(restore["resource_id"], status)
        return restore

    def test_it_comes_back_from_the_trash_and_from_a_backup(self):
        backup = self.document("server", "backup", "create", self.server)["id"]
        user, before = self.user, self.state()
        self.maxDiff = None
        user.remove(self.server)
        shown = self.command("trash", "show", self.server, "--project", user.name).stdout
        page = self.visitor(user.name, "secret").get("trash", id=user("GET", "/volume/v3/trash")["items"][0]["id"])
        for address in (self.floating["floating_ip_address"], "10.1.0.20"):
            self.assertIn(f"{address}, if it is still free", shown)
            self.assertIn(address, page.main.text)
        self.assertRegex(shown, rf"(?s) by {user.name}\n.*\nVolume [^\n]*{self.volume}")
        self.assertEqual(self.from_trash()["notes"], [])
        self.assertEqual(self.state(), before)
        self.assertEqual(self.admin.server(self.server)["OS-EXT-SRV-ATTR:user_data"], "IyEvYmluL3No")

        def is_metered():
            return user("GET", f"/metric/v1/resource/instance/{self.server}")["ended_at"] is None

        run_workers(self.store, "compute-events")
        eventually(is_metered, "its measures go on")

        # What was tidied away after the deletion comes back too, and the operator's restore changes no owner.
        user.remove(self.server)
        user("DELETE", f"/networking/v2.0/floatingips/{self.floating['id']}")
        user("DELETE", f"/load-balancer/v2/lbaas/{self.members}/{self.member}")
        said = self.command("server", "backup", "restore", self.name, "--new-server", self.name).stdout
        self.assertIn(f"The trash has a newer state of the server {self.name}", said)
        self.assertIn(f"with the floating IP {self.floating['floating_ip_address']}", said)
        self.assertEqual(self.state(), before)

        # The id is taken now, so the item of the trash becomes a copy and disturbs nothing.
        copy = self.from_trash()
        self.assertNotEqual(copy["resource_id"], self.server)
        self.assertIn(f"{self.volume}, which was /dev/vdb, is in-use", " ".join(copy["notes"]))
        self.assertEqual(self.state(), before)

        visitor = self.visitor(user.name, "secret")
        for server in (self.server, self.restore(backup)[0]["id"]):
            self.assertIn(backup, str(visitor.get("servers", id=server, tab="backups").body))

    def test_a_backup_of_release_1_0_gives_back_the_id_and_the_server_group(self):
        backup = self.document("server", "backup", "create", self.server)["id"]
        older = "json_remove(server, '$.identity', '$.trashed', '$.ports[0].saved', '$.ports[0].is_preexisting')"
        self.store.sql(f"UPDATE restore_point SET server = {older} WHERE id = ?", backup, service="volumes")
        groups = self.user.server(self.server)["server_groups"]
        self.user.remove(self.server)
        restored, report = self.restore(backup)
        self.assertEqual((restored["id"], restored["server_groups"]), (self.server, groups))
        self.assertIn("has not recorded its addresses", report["message"])

    def test_an_administrators_lock_outlasts_the_trash(self):
        self.admin.do(self.server, "pause", "PAUSED")
        self.admin("POST", f"servers/{self.server}/action", {"lock": None})
        self.admin.remove(self.server)
        self.from_trash("SHUTOFF")
        self.refused(409, "POST", f"servers/{self.server}/action", {"os-start": None}, says="locked")
        self.admin.remove(self.server)

    def test_what_has_been_given_away_is_named_and_not_taken(self):
        user, address = self.user, self.floating["floating_ip_address"]
        mac = user.ports(f"id={self.port}")[0]["mac_address"]
        self.document("server", "backup", "create", self.server)
        user.remove(self.server)
        other = user.neutron("port", network_id=self.network, mac_address=mac, fixed_ips=[{"ip_address": "10.1.0.20"}])
        floating = f"/networking/v2.0/floatingips/{self.floating['id']}"
        user("PUT", floating, {"floatingip": {"port_id": other["id"]}})

        (item,) = user("GET", "/volume/v3/trash?kind=server")["items"]
        restore, quotas = f"/volume/v3/trash/{item['id']}/restore", f"/networking/v2.0/quotas/{user.project}"
        self.admin("PUT", quotas, {"quota": {"port": 0, "force": True}})
        self.refused(409, "POST", restore, {"restore": {}}, says="Quota exceeded")
        self.admin("DELETE", quotas)
        self.admin("PUT", f"os-quota-sets/{user.project}", {"quota_set": {"instances": 0}})
        self.refused(403, "POST", restore, {"restore": {}}, says="Quota exceeded")
        self.admin("DELETE", f"os-quota-sets/{user.project}")
        self.refused(403, "POST", f"os-trash/{item['id']}/restore", {"restore": {}})
        self.refused(403, "GET", f"/networking/v2.0/saved-ports/{other['id']}", user=self.admin)

        notes = " ".join(self.from_trash()["notes"])
        for lost in (f"MAC address {mac}", "address 10.1.0.20 is", f"floating IP {address}", "member 10.1.0.20:80"):
            self.assertIn(lost, notes)
        self.assertEqual(user("GET", floating)["floatingip"]["port_id"], other["id"])
        (port,) = user.ports(f"device_id={self.server}")
        members = user("GET", f"/load-balancer/v2/lbaas/{self.members}")["members"]
        self.assertEqual(
            [(one["address"], one["weight"]) for one in members if one["id"] != self.member],
            [(port["fixed_ips"][0]["ip_address"], 7)],
        )

        user.remove(self.server)
        said = self.command("server", "backup", "restore", self.name, "--new-server", self.name).stdout
        (port,) = user.ports(f"device_id={self.server}")
        self.assertIn("The address 10.1.0.20 is no longer free", said)
        place = f"{port['fixed_ips'][0]['ip_address']} (MAC {port['mac_address']})"
        self.assertIn(place, said.partition("It is now at")[2])

    def test_a_member_gets_a_shared_networks_address_their_own_port_and_a_forwarding_back(self):
        user = self.user
        shared = self.admin.neutron("network", name="lan", shared=True)["id"]
        self.addCleanup(self.admin, "DELETE", f"/networking/v2.0/networks/{shared}")
        self.admin.neutron("subnet", network_id=shared, cidr="10.8.0.0/24", ip_version=4)
        automatic = {"ip_version": 6, "ipv6_address_mode": "slaac", "ipv6_ra_mode": "slaac"}
        self.admin.neutron("subnet", network_id=shared, cidr="fd00:8::/64", **automatic)
        earlier = user.neutron("port", network_id=shared)["id"]
        own = user.neutron("port", network_id=user.network("back", "10.2.0.0/24"))["id"]
        for attachment in ({"net_id": shared}, {"port_id": own}):
            user("POST", f"servers/{self.server}/os-interface", {"interfaceAttachment": attachment})
            user.settle(self.server)
        floating = f"/networking/v2.0/floatingips/{self.floating['id']}"
        user("PUT", floating, {"floatingip": {"port_id": None}})
        rule = {"external_port": 2222, "internal_port": 22, "internal_ip_address": "10.1.0.20", "protocol": "tcp"}
        user("POST", f"{floating}/port_forwardings", {"port_forwarding": {**rule, "internal_port_id": self.port}})

        def connections():
            rules = user("GET", f"{floating}/port_forwardings")["port_forwardings"]
            return user.server(self.server)["addresses"], [(one["id"], one["external_port"]) for one in rules]

        before = connections()
        user.remove(self.server)
        # Unless it asks for its own, the new port gets this lower address.
        user("DELETE", f"/networking/v2.0/ports/{earlier}")
        self.assertEqual((self.from_trash()["notes"], connections()), ([], before))
        user.remove(self.server)
        self.assertEqual([port["device_id"] for port in user.ports(f"id={own}")], [""])


class OwnerTests(RestoreTestCase):
    def groups(self, server):
        return [set(port["security_groups"]) for port in self.admin.ports(f"device_id={server}")]

    def test_the_operator_restores_a_server_for_its_project(self):
        user, network = self.user, self.user.network()
        web, gone = (user.neutron("security_group", name=name)["id"] for name in ("web", "gone"))
        user("POST", "os-keypairs", {"keypair": {"name": "team"}})
        fields = {"key_name": "team", "security_groups": [{"name": "web"}, {"name": "gone"}]}
        server, backup = self.backed_up(networks=[{"uuid": network, "fixed_ip": "10.1.0.20"}], **fields)
        addresses = user.server(server)["addresses"]
        user.remove(server)
        user("DELETE", f"/networking/v2.0/security-groups/{gone}")
        user.neutron("security_group", name="gone")

        said = self.command("server", "backup", "restore", self.name, "--new-server", self.name).stdout
        self.assertIn(f"in the project {user.name}", said)
        self.assertIn("The security group gone is missing", said)
        (restored,) = user("GET", "servers/detail")["servers"]
        self.assertEqual((restored["key_name"], restored["addresses"]), ("team", addresses))
        self.assertEqual(self.groups(restored["id"]), [{web}])

        # The addresses are taken now, and without any group the server is closed.
        user("POST", f"servers/{restored['id']}/action", {"removeSecurityGroup": {"name": "web"}})
        user("DELETE", f"/networking/v2.0/security-groups/{web}")
        second, report = self.restore(backup, self.admin)
        self.assertEqual((report["project_id"], report["missing_security_groups"]), (user.project, ["gone", "web"]))
        self.assertEqual(self.groups(second["id"]), [set()])
        self.assertNotEqual(second["addresses"]["private"][0]["addr"], "10.1.0.20")

        path = f"os-server-backups/{backup}/servers"
        self.admin("PUT", f"os-quota-sets/{user.project}", {"quota_set": {"instances": 2}})
        self.refused(403, "POST", path, {"server": {}}, user=self.admin, says="Quota exceeded")
        self.refused(403, "POST", path, {"server": {}, "project_id": self.admin.project}, says="administrator")
        self.refused(400, "POST", path, {"server": {}, "project_id": "none"}, user=self.admin, says="no such project")

        own = self.admin.network("own", "10.9.0.0/24")
        words = ("server", "backup", "restore", self.name, "--new-server", "mine", "--to-project", "admin")
        (port,) = self.admin.ports(f"device_id={self.document(*words)['id']}")
        self.assertEqual((port["project_id"], port["network_id"]), (self.admin.project, own))

    def test_a_server_from_the_trash_outlives_its_flavor_but_not_the_access_to_it(self):
        user, flavor = self.user, self.admin.flavor(**{"os-flavor-access:is_public": False})
        self.admin("POST", f"flavors/{flavor}/action", {"addTenantAccess": {"tenant": user.project}})
        server = user.boot(self.image, flavorRef=flavor)
        user.remove(server)
        self.admin("POST", f"flavors/{flavor}/action", {"removeTenantAccess": {"tenant": user.project}})
        (item,) = user("GET", "/volume/v3/trash")["items"]
        request = ("POST", f"/volume/v3/trash/{item['id']}/restore", {"restore": {}})
        self.refused(403, *request, says="may no longer use the flavor")
        self.admin("DELETE", f"flavors/{flavor}")
        user(*request)
        self.assertEqual(user.settle(server)["flavor"]["ram"], 64)

    def test_an_imported_backup_returns_to_its_project(self):
        user, network, folder = self.user, self.user.network(), self.store.scratch / "usb"
        folder.mkdir()
        target = ("usb", "--folder", folder, "--key-file", self.store.scratch / "key", "--no-cloud-backups")
        self.command("volume", "backup-target", "add", *target)
        web = user.neutron("security_group", name="web")["id"]
        server = user.boot(self.image, name=self.name, networks=[{"uuid": network}], security_groups=[{"name": "web"}])
        backup = self.document("server", "backup", "create", server, "--target", "usb")["id"]
        user.remove(server)

        def import_again(*options):
            self.admin("POST", f"os-server-backups/{backup}/forget")
            eventually(lambda: self.admin.status("GET", f"os-server-backups/{backup}") == 404, "it is forgotten")
            self.assertEqual(self.document("server", "backup", "import", "usb", *options)["imported"], [backup])
            return self.admin("GET", f"os-server-backups/{backup}")["backup"]["project_id"]

        self.assertEqual(import_again("--source-project", user.project), self.admin.project)
        self.assertIn("other projects have already: 1", self.command("server", "backup", "import", "usb").stderr)
        self.assertEqual(import_again(), user.project)
        self.assertNotIn("other projects", self.command("server", "backup", "import", "usb").stderr)
        self.command("server", "backup", "restore", self.name, "--new-server", self.name)
        (restored,) = user("GET", "servers")["servers"]
        self.assertEqual(self.groups(restored["id"]), [{web}])
        forgotten = self.document("server", "backup", "forget", "--target", "usb", "--all-projects")["forgotten"]
        self.assertEqual(forgotten, [backup])

    def test_the_operator_does_not_give_back_what_is_no_longer_shared(self):
        user, owner = self.user, self.admin.new_user()
        network, group = owner.network("lent", "10.7.0.0/24"), owner.neutron("security_group", name="lent")["id"]
        grant = {"action": "access_as_shared", "target_tenant": user.project}
        shares = [
            owner("POST", "/networking/v2.0/rbac-policies", {"rbac_policy": {**grant, **what}})["rbac_policy"]["id"]
            for what in (
                {"object_type": "network", "object_id": network},
                {"object_type": "security_group", "object_id": group},
            )
        ]
        server, backup = self.backed_up(networks=[{"uuid": network}], security_groups=[{"name": group}])
        user.remove(server)
        restored = self.restore(backup, self.admin)[0]["id"]
        (port,) = self.admin.ports(f"device_id={restored}")
        self.assertEqual((port["network_id"], port["security_groups"]), (network, [group]))
        user.remove(restored)
        for share in shares:
            owner("DELETE", f"/networking/v2.0/rbac-policies/{share}")

        own, words = user.network(), ("server", "backup", "restore", self.name, "--new-server", "again")
        self.assertIn(f"{network}. Name one with --network", self.command(*words, check=False).stderr)
        self.assertEqual(user("GET", "servers")["servers"], [])
        made = self.document(*words, "--network", own)
        (port,) = self.admin.ports(f"device_id={made['id']}")
        self.assertEqual((port["network_id"], port["security_groups"]), (own, []))
        self.assertEqual(made["restore"]["missing_security_groups"], ["lent"])

    def test_the_operator_looks_into_projects(self):
        other = self.admin.new_user()
        self.addCleanup(self.remove_servers, other)
        volume, (server, backup) = self.user.new_volume(), self.backed_up()
        self.backed_up(other)
        for words, item in ((["server"], server), (["volume"], volume), (["server", "backup"], self.name)):
            self.assertNotIn(item, self.command(*words, "list").stdout)
            _, row = self.command(*words, "list", "--project", self.user.name).stdout.splitlines()
            self.assertIn(item, row)
            self.assertRegex(self.command(*words, "list", "--all-projects").stdout, rf"{self.user.name} .*{item}")
        self.assertNotIn("server-disks", self.command("volume", "list", "--all-projects").stdout)
        restore = ("server", "backup", "restore", self.name)
        self.assertIn("--project", self.command(*restore, check=False).stderr)
        restore += ("--disk", "vda", "--new-volume", "root")
        self.assertIn("several projects", self.command(*restore, check=False).stderr)
        self.command(*restore, "--project", other.project)
        self.assertEqual([one["name"] for one in other.volumes()], ["root"])

        visitor = self.visitor("admin", self.store.credentials()["ST_KEY"])
        self.assertIn(backup, str(visitor.get("server-backups", all="1").body))
        visitor.do(visitor.get("server-backups", id=backup), "Restore as a new server")
        self.assertEqual(len(self.user("GET", "servers")["servers"]), 2)

    def test_the_operator_restores_volumes_for_their_project(self):
        user, volume = self.user, self.user.new_volume()

        def make(kind):
            made = user("POST", f"/volume/v3/{kind}s", {kind: {"volume_id": volume}})[kind]["id"]
            eventually(lambda: user("GET", f"/volume/v3/{kind}s/{made}")[kind]["status"] == "available", kind)
            return made

        snapshot, backup = make("snapshot"), make("backup")
        restored = [self.admin.new_volume(snapshot_id=snapshot), self.admin.new_volume(backup_id=backup)]
        restored.append(
            self.admin("POST", f"/volume/v3/backups/{backup}/restore", {"restore": {}})["restore"]["volume_id"]
        )
        self.assertCountEqual([one["id"] for one in user.volumes()], [volume, *restored])
