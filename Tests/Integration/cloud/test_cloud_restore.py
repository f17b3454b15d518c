"""`ringfort cloud restore` on a running node with simulated guests. test_machines.py has real ones on three nodes."""
# run.py: level=ci part=cloud

import contextlib
import json
import os
import shutil
import sqlite3
import unittest
import unittest.mock

from harness.cloud import Cloud
from harness.compute_api import DEADLINE_SECONDS, ComputeAPI, ComputeCloud
from harness.postgresql import PostgreSQL
from harness.ringfort import ringfort, ringfort_json
from harness.stack_api import Stack, ref, resource, template
from harness.waiting import eventually

NEUTRON = "/networking/v2.0"


class RestoreTests(unittest.TestCase):
    def setUp(self):
        self.node = ComputeCloud().start()
        self.addCleanup(self.node.remove)
        self.admin = ComputeAPI(self.node, self.node.cloud_port)
        self.image = self.admin.public_image(name="base")

    def cloud(self, *words):
        return ringfort_json("cloud", *words, "--data", self.node.data)

    def restore(self, name, *options):
        """The ids that it lists, by outcome and kind."""
        listed = {}
        for entry in self.cloud("restore", name, *options)["resources"]:
            listed.setdefault((entry["outcome"], entry["kind"]), set()).add(entry["id"])
        return listed

    def sql(self, service, *statements):
        if self.node.server:
            # Without the notification that the services send with each change, the node keeps what it has cached.
            script = (f"SET search_path TO {service}", *statements, f"NOTIFY {service}")
            self.node.server.sql("; ".join(script), self.node.database)
            return
        with contextlib.closing(sqlite3.connect(self.node.data / f"cloud/{service}.db", 60)) as database:
            database.executescript(";".join(("PRAGMA foreign_keys = ON", *statements)))

    def findings(self):
        done = ringfort("doctor", "--json", "--data", self.node.data, check=False)
        return {finding["check"] for finding in json.loads(done.stdout)["findings"]}

    def assert_no_guest_was_touched(self):
        self.assertNotRegex(self.node.tail(10_000), "Removing a guest|Restarting a guest")

    def test_mistakes_are_undone_and_what_is_newer_stays(self):
        admin = self.admin
        owner, leaver = admin.new_user(), admin.new_user()
        home, spare = owner.network("home"), owner.network("spare", "10.2.0.0/24")
        flavor, group = admin.flavor(), owner.neutron("security_group", name="web")["id"]
        old = owner.boot(self.image, networks=[{"uuid": home}])
        doomed = owner.boot(self.image, networks=[{"uuid": home, "fixed_ip": "10.1.0.9"}])
        gone = owner.new_volume()
        backup = self.cloud("backup", "create")["name"]

        owner.remove(doomed)
        owner("DELETE", f"/volume/v3/volumes/{gone}")
        eventually(lambda: owner.status("GET", f"/volume/v3/volumes/{gone}") == 404, "the volume is deleted")
        for path in (f"flavors/{flavor}", f"{NEUTRON}/networks/{spare}", f"{NEUTRON}/security-groups/{group}"):
            admin("DELETE", path)
        admin("DELETE", f"/identity/v3/projects/{leaver.project}")
        heir = owner.boot(self.image, networks=[{"uuid": home, "fixed_ip": "10.1.0.9"}])
        owner.do(old, "os-stop", "SHUTOFF")
        newcomer, idler, unused = admin.new_user(), admin.new_user(), admin.flavor()
        network, volume = newcomer.network("new"), newcomer.new_volume()
        new = newcomer.boot(self.image, networks=[{"uuid": network}])
        net = {"net": resource("Neutron::Net"), "port": resource("Neutron::Port", network=ref("net"))}
        stack = Stack(owner)
        stack.create(template(net))
        resources = stack.resources()

        changes = self.cloud("restore", backup, "--dry-run")["changes"]
        expected = {("restored", one) for one in (flavor, spare, group, leaver.project)}
        self.assertLessEqual(expected | {("removed", unused)}, {(one["effect"], one["id"]) for one in changes})
        planned = self.restore(backup, "--dry-run")
        self.assertEqual(admin.status("GET", f"flavors/{flavor}"), 404)
        listed = self.restore(backup)
        self.assertEqual(listed, planned)
        expected = {
            ("kept", "server"): {heir, new},
            ("kept", "volume"): {volume},
            ("kept", "project"): {newcomer.project},
            ("kept", "network"): {network, resources["net"]},
            ("deleted", "server"): {doomed},
            ("deleted", "volume"): {gone},
        }
        self.assertEqual({key: listed.get(key) for key in expected}, expected)
        self.assertEqual({outcome for outcome, _ in listed}, {"kept", "deleted"})

        for path in (f"flavors/{flavor}", f"{NEUTRON}/networks/{spare}", f"{NEUTRON}/security-groups/{group}"):
            admin("GET", path)
        numbers = [one["provider:segmentation_id"] for one in admin("GET", f"{NEUTRON}/networks")["networks"]]
        self.assertEqual(len(set(numbers)), 4)
        ComputeAPI(self.node, self.node.cloud_port, leaver.name, "secret", leaver.name)
        for path in (f"flavors/{unused}", f"/identity/v3/projects/{idler.project}", f"servers/{doomed}"):
            self.assertEqual(admin.status("GET", path), 404, path)
        self.assertEqual([owner.server(one)["status"] for one in (old, heir)], ["SHUTOFF", "ACTIVE"])
        self.assertEqual([port["device_id"] for port in owner.ports("fixed_ips=ip_address%3D10.1.0.9")], [heir])
        self.assertEqual(list(newcomer.server(new)["addresses"]), ["new"])
        self.assertEqual(admin.claims(doomed), {})
        self.assert_no_guest_was_touched()

        # All of it still works.
        newcomer.do(new, "reboot", type="HARD")
        newcomer.remove(new)
        self.assertEqual(newcomer.ports(f"device_id={new}"), [])
        stack.delete()
        owner.boot(self.image, networks=[{"uuid": spare}], flavorRef=flavor)

        (previous,) = (
            one["name"] for one in self.cloud("backup", "list")["backups"] if "before-restore" in one["name"]
        )
        self.restore(previous)
        admin("GET", f"flavors/{unused}")

    def test_a_kept_server_keeps_its_router_and_displaces_what_had_its_addresses(self):
        admin = self.admin
        public = admin.neutron("network", name="public", **{"router:external": True})["id"]
        admin.neutron("subnet", network_id=public, cidr="192.0.2.0/24", ip_version=4)
        router = admin.neutron("router", external_gateway_info={"network_id": public})["id"]

        def interface(verb, network):
            (subnet,) = admin("GET", f"{NEUTRON}/networks/{network}")["network"]["subnets"]
            admin("PUT", f"{NEUTRON}/routers/{router}/{verb}_router_interface", {"subnet_id": subnet})

        def floating(**fields):
            return admin.neutron("floatingip", floating_network_id=public, floating_ip_address="192.0.2.50", **fields)

        old, other = admin.network("old"), admin.network("other", "10.2.0.0/24")
        for network in (old, other):
            interface("add", network)
        former = floating()["id"]
        backup = self.cloud("backup", "create")["name"]
        admin("DELETE", f"{NEUTRON}/floatingips/{former}")
        for network in (old, other):
            interface("remove", network)
        new = admin.network("new")
        interface("add", new)
        server = admin.boot(self.image, networks=[{"uuid": new}])
        address = floating(port_id=admin.ports(f"device_id={server}")[0]["id"])

        self.assertEqual(self.restore(backup)[("displaced", "floating IP")], {former})
        (listed,) = admin("GET", f"{NEUTRON}/floatingips")["floatingips"]
        self.assertEqual((listed["id"], listed["router_id"]), (address["id"], router))
        self.assertEqual({port["network_id"] for port in admin.ports(f"device_id={router}")}, {public, new, other})
        self.assertEqual(len(admin.ports("fixed_ips=ip_address%3D192.0.2.50")), 1)

    def test_what_is_kept_keeps_its_owners_and_its_wiring(self):
        admin, identity = self.admin, "/identity/v3"
        owner, leaver = admin.new_user(), admin.new_user()
        network = owner.network()
        subport = owner.neutron("port", network_id=network)["id"]
        team = admin("POST", f"{identity}/groups", {"group": {"name": "team"}})["group"]["id"]

        def firewall(port):
            rule = {"protocol": "tcp", "port_range_min": port, "port_range_max": port}
            return template({"group": resource("Neutron::SecurityGroup", rules=[rule])})

        stack, ended, purged = Stack(owner), Stack(owner), Stack(owner)
        purged.create(template())
        stack.create(firewall(22))
        ended.create(template({"net": resource("Neutron::Net")}))
        former = ended.resources()["net"]
        backup = self.cloud("backup", "create")["name"]

        stack.update(firewall(443))
        ended.delete()
        # As if its rows had been purged.
        self.sql("stacks", f"DELETE FROM stack WHERE name = '{purged.name}'")
        router = owner.neutron("router")["id"]
        (subnet,) = owner("GET", f"{NEUTRON}/networks/{network}")["network"]["subnets"]
        owner("PUT", f"{NEUTRON}/routers/{router}/add_router_interface", {"subnet_id": subnet})
        parent = owner.neutron("port", network_id=network)["id"]
        tagged = {"port_id": subport, "segmentation_type": "vlan", "segmentation_id": 5}
        trunk = owner.neutron("trunk", port_id=parent, sub_ports=[tagged])["id"]
        owner.boot(self.image, networks=[{"port": parent}])
        (gone,) = admin("GET", f"{identity}/users?name={leaver.name}")["users"]
        admin("DELETE", f"{identity}/users/{gone['id']}")
        # A newer project takes the owner's name, and its user has rights through an older group.
        admin("PATCH", f"{identity}/projects/{owner.project}", {"project": {"name": "archived"}})
        heir = admin("POST", f"{identity}/projects", {"project": {"name": owner.name}})["project"]["id"]
        user = admin("POST", f"{identity}/users", {"user": {"name": "heir", "password": "secret"}})["user"]["id"]
        role = admin("GET", f"{identity}/roles?name=member")["roles"][0]["id"]
        admin("PUT", f"{identity}/groups/{team}/users/{user}")
        admin("PUT", f"{identity}/projects/{heir}/groups/{team}/roles/{role}")
        fields = {"name": "gold", "os-volume-type-access:is_public": False}
        gold = admin("POST", "/volume/v3/types", {"volume_type": fields})["volume_type"]["id"]
        admin("POST", f"/volume/v3/types/{gold}/action", {"addProjectAccess": {"project": heir}})
        ComputeAPI(self.node, self.node.cloud_port, "heir", "secret", owner.name).new_volume(volume_type=gold)

        self.assertEqual(len(self.restore(backup)[("deleted", "stack")]), 1)
        self.assertNotIn("before-restore", self.cloud("restore", "latest", "--dry-run")["backup"])
        self.assertEqual(admin("GET", f"{identity}/projects/{owner.project}")["project"]["name"], "archived")
        ComputeAPI(self.node, self.node.cloud_port, "heir", "secret", owner.name).new_volume(volume_type=gold)
        self.assertFalse(admin("GET", f"{identity}/users/{gone['id']}")["user"]["enabled"])
        self.assertEqual(leaver.status("GET", "servers"), 401)
        owner("GET", f"{NEUTRON}/routers/{router}")
        self.assertEqual([port["device_id"] for port in owner.ports(f"id={subport}")], [trunk])
        group = owner("GET", f"{NEUTRON}/security-groups/{stack.resources()['group']}")["security_group"]
        ports = [rule["port_range_min"] for rule in group["security_group_rules"] if rule["direction"] == "ingress"]
        self.assertEqual((ports, owner.status("GET", f"{NEUTRON}/networks/{former}")), ([443], 404))

    def test_lost_rows_come_back_and_a_disk_without_a_row_becomes_a_volume(self):
        admin = self.admin
        network, volume = admin.network(), admin.new_volume()
        disk = {"source_type": "volume", "destination_type": "volume", "uuid": volume}
        server = admin.boot(self.image, networks=[{"uuid": network}], block_device_mapping_v2=[disk])
        backup = self.cloud("backup", "create")["name"]
        newer = admin.new_volume()
        admin.write(newer, b"newer than every row".ljust(4096))
        self.sql("compute", "DELETE FROM server_action", "DELETE FROM server")
        self.sql("volumes", "DELETE FROM attachment", "DELETE FROM volume")
        self.sql("networks", "DELETE FROM port", "DELETE FROM allocation", "DELETE FROM link")
        self.sql("placement", "DELETE FROM allocation", "DELETE FROM consumer")

        listed = self.restore(backup)
        (found,) = listed.pop(("found", "volume"))
        self.assertEqual(listed, {("returned", "server"): {server}, ("returned", "volume"): {volume}})
        self.assertEqual(admin.read(found, 20), b"newer than every row")
        self.assertEqual((admin.server(server)["status"], admin.volume(volume)["status"]), ("ACTIVE", "in-use"))
        self.assertEqual((len(admin.ports(f"device_id={server}")), list(admin.claims(server))), (1, ["one"]))
        self.assert_no_guest_was_touched()
        admin.remove(server)
        self.assertEqual((admin.volume(volume)["status"], admin.local_disks(server)), ("available", []))

        for name, says in (("20200101T000000Z", "there is no such backup"), ("yesterday", "is named as in")):
            self.assertIn(says, ringfort("cloud", "restore", name, "--data", self.node.data, check=False).stderr)

    def test_a_lost_server_comes_back_with_its_snapshots_and_without_its_operation(self):
        admin = self.admin
        server = admin.boot(self.image)
        ringfort("server", "snapshot", "create", server, "kept", "--data", self.node.data)
        self.sql("compute", "UPDATE server SET job_id = 'lost', last_job_id = 'lost', task_state = 'rebuilding'")
        self.sql("volumes", "UPDATE restore_point SET job_id = 'lost', status = 'restoring'")
        backup = self.cloud("backup", "create")["name"]
        self.sql("compute", "DELETE FROM server_action", "DELETE FROM server")
        self.sql("volumes", "DELETE FROM restore_point")
        self.assertEqual(self.restore(backup)[("interrupted", "server")], {server})
        self.assertIn("loss of the cloud's database", admin.settle(server, "ERROR")["fault"]["message"])
        self.assert_no_guest_was_touched()
        ringfort("server", "snapshot", "restore", server, "kept", "--data", self.node.data)
        admin.settle(server)

    def test_a_removed_schedule_comes_back_without_a_claim_on_what_it_made(self):
        server = self.admin.boot(self.image)
        for words in (f"create daily --snapshot --server {server} --at 02:00 --keep-last 1", "run daily"):
            ringfort("schedule", *words.split(), "--data", self.node.data)
        backup = self.cloud("backup", "create")["name"]
        ringfort("schedule", "delete", "daily", "--data", self.node.data)
        self.restore(backup)
        (schedule,) = self.admin("GET", "os-schedules")["schedules"]
        self.assertEqual(self.admin("GET", f"os-schedules/{schedule['id']}/runs")["runs"], [])

    def test_a_guest_without_a_server_runs_until_the_operator_removes_it(self):
        server = self.admin.boot(self.image)
        # What an interrupted command has left long ago. It has to be old by the time that the guest has no server.
        request = self.node.data / f"remove-guest-{server}"
        request.touch()
        os.utime(request, (0, 0))
        self.sql("compute", "DELETE FROM server_action", "DELETE FROM server")
        eventually(lambda: "guests-unknown" in self.findings(), "doctor lists the guest", DEADLINE_SECONDS)
        self.assert_no_guest_was_touched()
        ringfort("host", "remove-guest", server, "--data", self.node.data)
        eventually(lambda: "guests-unknown" not in self.findings(), "the guest is gone", DEADLINE_SECONDS)

    def test_no_old_state_beats_a_newer_one(self):
        if self.node.server:
            self.skipTest("it replaces the files of SQLite")
        admin, users, file = self.admin, "/identity/v3/users", self.node.scratch / "old.tar"
        leaver = admin("POST", users, {"user": {"name": "leaver", "password": "secret"}})["user"]["id"]
        group = admin.neutron("security_group", name="web")["id"]
        rule = admin.neutron("security_group_rule", security_group_id=group, direction="ingress")["id"]
        old = self.cloud("backup", "create")["name"]
        ringfort("backup", "create", file, "--data", self.node.data)
        admin("PATCH", f"{users}/{leaver}", {"user": {"enabled": False}})
        admin("DELETE", f"{NEUTRON}/security-group-rules/{rule}")
        flavor, volume = admin.flavor(), admin.new_volume()
        self.cloud("backup", "create")

        def state():
            """Whether the user signs in, and the rule and the flavor exist."""
            paths = (f"{NEUTRON}/security-group-rules/{rule}", f"flavors/{flavor}")
            return [self.node.token("leaver", "secret") != 401, *(admin.status("GET", one) == 200 for one in paths)]

        def restart_from_file(*options):
            self.node.stop()
            if not options:
                shutil.rmtree(self.node.data / "cloud")
            ringfort("backup", "restore", file, "--data", self.node.data, *options)
            self.node.start()

        restart_from_file()
        self.assertEqual(state(), [False, False, True])
        self.assertEqual(admin.volume(volume)["status"], "available")
        eventually(lambda: "database-caught-up" in self.findings(), "doctor has the note")

        named = {(one["outcome"], one["id"]) for one in self.cloud("restore", old)["revocations"]}
        self.assertEqual(named, {("kept", leaver), ("kept", rule)})
        self.assertEqual(state(), [False, False, False])
        flavor = admin.flavor()
        self.cloud("backup", "create")
        restart_from_file("--force")
        self.assertEqual(state(), [False, False, False])
        self.cloud("restore", old, "--lift-revocations")
        eventually(lambda: state() == [True, True, False], "the revocations are lifted")


class PostgreSQLRestoreTests(RestoreTests):
    @classmethod
    def setUpClass(cls):
        cls.server = PostgreSQL()
        cls.addClassCleanup(cls.server.remove)
        cls.server.start()
        cls.enterClassContext(unittest.mock.patch.object(Cloud, "server", cls.server))

    def test_a_file_from_before_the_move_to_postgresql_takes_nothing_from_it(self):
        self.cloud("backup", "create")
        flavor = self.admin.flavor()
        self.node.stop()
        mark = {"version": 1, "created": 1, "restored": 1 << 40, "rollback": True, "on_server": False}
        (self.node.data / "cloud/restored-from-file").write_text(json.dumps(mark))
        self.node.start()
        self.admin("GET", f"flavors/{flavor}")
        self.assertNotIn("database-rolled-back", self.findings())

    def test_a_lost_database_is_filled_from_the_automatic_backup(self):
        admin = self.admin
        server = admin.boot(self.image, networks=[{"uuid": admin.network()}])
        eventually(lambda: self.cloud("backup", "list")["backups"], "the node takes a backup", DEADLINE_SECONDS)
        earlier, volume = self.cloud("backup", "list")["backups"], admin.new_volume()

        def has_the_volume():
            return self.cloud("backup", "list")["backups"] != earlier and not self.restore("latest", "--dry-run")

        eventually(has_the_volume, "a change is followed by a backup", DEADLINE_SECONDS)
        self.node.stop()
        self.node.database = self.server.make_database()
        url = self.server.url(self.node.database)
        self.node.arguments[self.node.arguments.index("--cloud-database") + 1] = url
        self.node.start()
        eventually(lambda: "database-caught-up" in self.findings(), "doctor has the note")
        self.assertEqual(self.restore("latest", "--cloud-database", url, "--dry-run"), {})
        eventually(lambda: not self.node.count("compute", "server WHERE is_unconfirmed = 1"), "the host confirms")
        self.assertEqual(admin.volume(volume)["status"], "available")
        admin.do(server, "os-stop", "SHUTOFF")

        # As after a point-in-time recovery under the running node.
        self.cloud("backup", "create")
        self.sql("networks", "UPDATE network SET name = 'outdated'")
        self.sql("backups", "UPDATE newest_backup SET number = 1")

        def has_caught_up():
            return not self.node.count("networks", "network WHERE name = 'outdated'")

        eventually(has_caught_up, "the node catches up", DEADLINE_SECONDS)
