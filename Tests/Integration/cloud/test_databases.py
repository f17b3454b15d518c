"""The database API on one node, with simulated guests and agents."""
# run.py: level=test part=cloud

import concurrent.futures
import contextlib
import json
import os
import re
import shlex
import sqlite3
import time
import unittest
from unittest import mock

from harness import isolation, ringfort
from harness.cloud_client import run_client
from harness.compute_api import DEADLINE_SECONDS, ComputeAPI
from harness.dashboard_client import Visitor, check_pages
from harness.database_api import KEYS, SECURE, TABLES, Agents, DatabaseAPI, hang_up, refuse
from harness.mode import full_only
from harness.network_hosts import EXTERNAL_NETWORK
from harness.stack_api import Stack, ref, resource, template
from harness.waiting import eventually
from orchestration.test_stack_servers import SimulatedHypervisor

from cloud.test_cloud_postgresql import OnPostgreSQL

PASSWORD = "it's a $ecret\\ é"
USER = {"name": "app", "password": PASSWORD, "databases": [{"name": "shop"}]}
CONTENTS = {"databases": [{"name": "shop"}], "users": [USER]}
NOTHING = {"instances": 0, "volumes": 0, "backups": 0, "ram": 0}


def setUpModule():
    isolation.enter()
    # A hypervisor starts OVN and libvirt before it is ready.
    ringfort.START_SECONDS = 240


class DatabaseTestCase(unittest.TestCase):
    variables = ()

    @classmethod
    def setUpClass(cls):
        cls.store = SimulatedHypervisor("--external-network", EXTERNAL_NETWORK)
        cls.store.prefix += cls.variables
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        cls.agents = Agents(cls.store)
        cls.addClassCleanup(cls.agents.close)
        cls.admin = DatabaseAPI(ComputeAPI(cls.store, cls.store.cloud_port))
        cls.image = cls.admin.register(TABLES, default=True)
        cls.admin.register(KEYS)
        cls.small = cls.admin.cloud.flavor(name="small", ram=128, disk=0)
        eventually(lambda: cls.admin.cloud("GET", "os-hypervisors")["hypervisors"], "the host has registered")

    def setUp(self):
        self.user = DatabaseAPI(self.admin.cloud.new_user())
        self.network = self.user.cloud.network()
        self.agents.overrides = {}

    def tearDown(self):
        """Frees the host, and keeps the monitor from probing for the rest of the run."""
        for shown in sorted(self.user("GET", "instances")["instances"], key=lambda one: "replicas" in one):
            self.user.remove(shown["id"])

    def client(self, command, status=0):
        """Runs `openstack` as the test's user."""
        name, arguments = self.user.cloud.name, shlex.split(command)
        if {"list", "show", "enable"} & set(arguments[:4]) or re.search("(instance|backup) create", command):
            arguments += ["-f", "json"]
        own = {"OS_USERNAME": name, "OS_PROJECT_NAME": name, "OS_PASSWORD": "secret", "HOME": str(self.store.scratch)}
        done = run_client(arguments, {**os.environ, **self.store.variables(), **own})
        self.assertEqual(done.returncode, status, f"{command}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout) if done.stdout.startswith(("{", "[")) else done.stdout + done.stderr

    def refused(self, status, method, path, body=None, user=None, says=""):
        response = (user or self.user).send(method, path, body)
        self.assertEqual(response.status, status, (path, body, response.body))
        self.assertIn(says, response.body.decode())
        return response.body.decode()

    def agent(self, instance):
        server = self.admin.wait(instance, lambda shown: shown.get("server_id") in self.agents.by_server)["server_id"]
        return self.agents.by_server[server]

    def hidden(self, kind):
        """What the user's hidden project has in another service."""
        path = {"servers": "/compute/v2.1/servers/detail?all_tenants=1&"}.get(kind, f"/networking/v2.0/{kind}?")
        if kind in ("volumes", "snapshots", "backups"):
            path = f"/volume/v3/{kind}/detail?all_tenants=1&"
        (items, *_) = self.admin("GET", f"{path}project_id=databases-{self.user.project}").values()
        return [item for item in items if item.get("name") != "default"]

    def admitted(self, instance):
        (group,) = (one for one in self.hidden("security-groups") if one["description"] == instance)
        rules = [rule for rule in group["security_group_rules"] if rule["direction"] == "ingress"]
        self.assertEqual({(rule["port_range_min"], rule["port_range_max"]) for rule in rules}, {(4000, 4000)})
        return {rule["remote_ip_prefix"] for rule in rules}

    def sql(self, statement):
        """Changes the service's tables as another node would."""
        if self.store.server:
            self.store.server.sql(f"SET search_path = databases; {statement}", self.store.database)
            return
        with contextlib.closing(sqlite3.connect(self.store.data / "cloud/databases.db", timeout=60)) as database:
            database.executescript(statement)

    def assert_nothing_left(self):
        for kind in ("servers", "ports", "security-groups", "floatingips", "snapshots", "backups", "volumes"):
            eventually(lambda kind=kind: self.hidden(kind) == [], f"the {kind} are gone", DEADLINE_SECONDS)
        self.assertEqual(self.user.used(), NOTHING)

    def assert_nothing_left_soon(self):
        eventually(lambda: not self.user("GET", "instances")["instances"], "the instances are gone", DEADLINE_SECONDS)
        self.assert_nothing_left()

    def assert_password_is_not_kept(self):
        files = [self.store.log, *self.store.data.glob("cloud/*.db*")]
        self.assertGreater(len(files), 0 if self.store.server else 5)
        self.assertEqual([path for path in files if b"a $ecret" in path.read_bytes()], [])


class DatabaseTests(DatabaseTestCase):
    def test_life_cycle_with_the_client(self):
        self.assertEqual([one["Name"] for one in self.client("datastore list")], ["keys", "tables"])
        self.assertEqual(self.client("datastore show tables")["default_version"], "7")
        made = self.client(
            f"database instance create shop --flavor small --size 1 --datastore tables --nic net-id={self.network} "
            "--databases shop --users app:secret --allowed-cidr 10.1.0.0/25"
        )
        instance = made["id"]
        self.assertEqual(made["status"], "BUILD")
        self.user.settle(instance)
        shown, agent = self.client("database instance show shop"), self.agent(instance)
        self.assertEqual((shown["operating_status"], shown["volume_used"]), ("HEALTHY", 0.25))
        self.assertEqual(shown["ip"], self.hidden("ports")[0]["fixed_ips"][0]["ip_address"])
        self.assertEqual(self.admitted(instance), {"10.1.0.0/25"})
        self.assertEqual((self.user.cloud("GET", "servers")["servers"], self.user.cloud.volumes()), ([], []))
        self.assertEqual(self.user.used(), {**NOTHING, "instances": 1, "volumes": 1, "ram": 128})

        self.client("database db create shop reports")
        self.client("database user create shop a.b@c pw --host 10.% --databases reports")
        self.client("database user update attributes shop a.b@c --host 10.% --new_name ann --new_password new")
        self.client("database user grant access shop ann shop --host 10.%")
        self.client("database user revoke access shop ann reports --host 10.%")
        self.client("database db delete shop reports")
        self.assertEqual(self.client("database db list shop"), [{"Name": "shop"}])
        listed = [tuple(one.values()) for one in self.client("database user list shop")]
        self.assertEqual(listed, [("ann", "10.%", "shop"), ("app", "%", "shop")])
        self.assertEqual([agent.users[key]["password"] for key in ("ann@10.%", "app@%")], ["new", "secret"])
        self.assertNotIn("password", self.user("GET", f"instances/{instance}/users/app")["user"])
        self.assertEqual(self.client("database root enable shop"), {"name": "chief", "password": agent.root})
        self.client("database root disable shop")
        self.assertEqual(self.client("database root show shop"), {"is_root_enabled": False})

        agent.requests.clear()
        for command in ("restart shop", "resize volume shop 2", "resize flavor shop m1.tiny"):
            self.client(f"database instance {command}")
            self.assertNotIn("fault", self.user.settle(instance))
        self.assertEqual(agent.asked(), ["restart", "stop", "start", "stop", "start"])
        (server,), volumes = self.hidden("servers"), self.hidden("volumes")
        self.assertEqual((server["status"], server["flavor"]["original_name"]), ("ACTIVE", "m1.tiny"))
        self.assertEqual(sorted((one["size"], one["status"]) for one in volumes), [(1, "in-use"), (2, "in-use")])
        (listed,) = self.client("database instance list")
        self.assertEqual((listed["Flavor ID"], listed["Size"], listed["Status"]), ("1", 2, "ACTIVE"))
        self.client("database instance force delete shop")
        self.assert_nothing_left_soon()

    def test_bad_requests_are_refused_at_once(self):
        stranger = self.admin.cloud.new_user()
        cases = [
            (400, {"name": " "}), (400, {"name": "a\nb"}), (400, {"flavorRef": "none"}), (400, {"flavorRef": "detail"}),
            (400, {"flavorRef": self.admin.cloud.flavor(ram=64)}),
            (400, {"flavorRef": self.admin.cloud.flavor(ram=256, **{"os-flavor-access:is_public": False})}),
            (400, {"volume": {"size": 0}}), (400, {"volume": {"size": 1 << 62}}), (413, {"volume": {"size": 41}}),
            (400, {"volume": {"size": 1, "type": "none"}}), (400, {"datastore": "none"}), (400, {"modules": []}),
            (400, {"nics": [{"net-id": stranger.network()}]}), (400, {"nics": [{"port-id": self.network}]}),
            (400, {"nics": [{"net-id": self.network, "v4-fixed-ip": "10.2.0.1"}]}), (400, {"nics": [{}, {}]}),
            (400, {"availability_zone": "nova:one"}), (400, {"access": {"allowed_cidrs": ["10.0.0.0/33"]}}),
            (400, {"access": {"is_public": True}}), (400, {"replica_count": 2}), (404, {"configuration": "none"}),
            (404, {"restorePoint": {"backupRef": "none"}}), (404, {"replica_of": "none"}), (400, {"users": [USER]}),
            (400, {"databases": [{"name": "a"}, {"name": "a"}]}), (400, {"databases": [{"name": "SYSTEM"}]}),
            (400, {"databases": [{"name": "sys_a"}]}), (400, {"databases": [{"name": "a/b"}]}),
            (400, {"databases": [{"name": "é" * 9}]}), (400, {"users": [{"name": "a", "password": "a\nb"}]}),
            (501, {"datastore": "keys", "databases": [{"name": "a"}]}),
        ]  # fmt: skip
        for status, fields in cases:
            self.refused(status, "POST", "instances", self.user.request(**fields))
        wrong = self.user.request(users=[{"name": "a", "password": 20261226}])
        self.assertNotIn("20261226", self.refused(400, "POST", "instances", wrong))
        self.assertEqual(self.user("GET", "instances"), {"instances": []})
        version = {"name": "1", "datastore_name": "x", "datastore_manager": "x", "image": stranger.make_image(b"x")}
        self.refused(400, "POST", "mgmt/datastore-versions", {"version": version}, self.admin, "not a database image")

    def test_rights_and_what_an_engine_cannot_do(self):
        instance = self.user.create(datastore="keys")
        reader = DatabaseAPI(self.admin.cloud.new_user("reader", (self.user.cloud.name, self.user.project)))
        stranger, path = DatabaseAPI(self.admin.cloud.new_user()), f"instances/{instance}"
        self.assertEqual(reader.show(instance)["datastore"]["type"], "keys")
        self.assertNotIn("server_id", reader.show(instance))
        changes = [
            ("DELETE", path, None), ("PUT", path, {"instance": {"name": "x"}}), ("POST", f"{path}/root", None),
            ("POST", f"{path}/action", {"restart": {}}), ("POST", f"{path}/log", {"name": "guest"}),
            ("POST", "backups", {"backup": {"name": "x", "instance": instance}}),
            ("POST", "instances", self.user.request(replica_of=instance)),
        ]  # fmt: skip
        for change in changes:
            self.refused(403, *change, reader)
            self.refused(404, *change, stranger)
        self.refused(403, "GET", self.user.path("instances"), user=stranger)
        for forbidden in ("mgmt/instances", "mgmt/datastore-versions", "backups?all_projects=True"):
            self.refused(403, "GET", forbidden)
        self.refused(403, "GET", f"mgmt/quotas/{stranger.project}")
        for request in (("GET", f"{path}/users"), ("GET", f"{path}/databases"), changes[2], *changes[-2:]):
            self.refused(501, *request, says="operation is not supported for the 'keys' datastore")
        version = self.user.show(instance)["datastore"]["version_id"]
        self.refused(400, "DELETE", f"mgmt/datastore-versions/{version}", user=self.admin, says="in use")

    def test_a_failed_create_leaves_nothing(self):
        self.agents.overrides = {"create_users": refuse("invalid", "No users today.")}
        too_large = self.user.launch(flavorRef=self.admin.cloud.flavor(ram=1 << 24), locality="affinity")
        refused = self.user.launch(**CONTENTS)
        self.assertIn("No valid host", self.user.settle(too_large, "ERROR")["fault"]["message"])
        self.assertEqual(self.user.settle(refused, "ERROR")["fault"]["message"], "No users today.")
        self.assert_nothing_left()
        self.assertEqual(self.admin.cloud("GET", "os-server-groups?all_projects=1")["server_groups"], [])
        self.refused(422, "POST", f"instances/{refused}/action", {"restart": {}})

    def test_a_build_survives_a_kill_and_can_be_deleted(self):
        self.agents.overrides = {"*": hang_up}
        kept, doomed = self.user.launch(**CONTENTS), self.user.launch()
        agent = self.agent(kept)
        self.assertEqual(self.user.show(kept)["operating_status"], "BUILD")
        self.assert_password_is_not_kept()
        self.user("DELETE", f"instances/{doomed}")
        self.store.kill()
        self.store.start()
        agent.overrides = {}
        self.user.settle(kept)
        self.assertEqual(agent.users["app@%"]["password"], PASSWORD)
        self.assert_password_is_not_kept()
        self.user.remove(kept)
        self.assert_nothing_left_soon()

    def test_the_status_follows_the_guest(self):
        instance = self.user.create()
        agent = self.agent(instance)
        agent.is_full = True
        shown = self.user.wait(instance, lambda shown: shown["status"] == "BLOCKED")
        self.assertEqual(shown["fault"]["message"], "The data volume is full. Resize it.")
        self.assertNotIn("fault", self.user.act(instance, "resize", volume={"size": 2}))
        agent.overrides = {"status": lambda *_: {"state": "fine"}, "list_users": lambda *_: {"users": [{"name": 7}]}}
        self.refused(502, "GET", f"instances/{instance}/users", says="malformed")
        self.user.wait(instance, lambda shown: shown["status"] == shown["operating_status"] == "ERROR")
        self.refused(422, "POST", "backups", {"backup": {"name": "x", "instance": instance}})
        agent.overrides = {}
        self.user.wait(instance, lambda shown: shown["operating_status"] == "HEALTHY")
        shown = self.user.act(instance, "resize", flavorRef=self.admin.cloud.flavor(ram=1 << 24))
        self.assertEqual((shown["flavor"]["id"], agent.state, self.user.used()["ram"]), ("1", "running", 512))
        self.assertIn("No valid host", shown["fault"]["message"])

    def test_configuration_groups_and_logs(self):
        def group(**values):
            return {"configuration": {"name": "x", "datastore": {"type": "tables"}, "values": values}}

        for values in ({"none": 1}, {"connections": 9}, {"connections": 10.5}, {"ratio": 1.5}, {"strict": 2},
                       {"level": "mid"}, {"zone": "a\nb"}, {"zone": 1}):  # fmt: skip
            self.refused(422, "POST", "configurations", group(**values))
        self.client("""database configuration create tuned '{"ratio": 0.5}' --datastore tables""")
        (tuned,) = (one["ID"] for one in self.client("database configuration list"))
        self.assertEqual(len(self.client("database configuration parameter list 7 --datastore tables")), 8)
        instance = self.user.create(configuration=tuned)
        agent = self.agent(instance)
        self.client(f"""database configuration parameter set {tuned} '{{"connections": "50"}}'""")
        self.assertEqual(agent.settings, {"ratio": 0.5, "connections": 50})
        self.user.settle(instance, "RESTART_REQUIRED")
        self.user.act(instance, "restart")
        self.refused(400, "DELETE", f"configurations/{tuned}")
        agent.overrides = {"configure": refuse("invalid", "Nowhere.")}
        self.refused(
            400, "PATCH", f"configurations/{tuned}", {"configuration": {"values": {"zone": "x"}}}, says="Nowhere."
        )
        self.assertIn("Nowhere.", self.user.act(instance, "restart")["fault"]["message"])
        # A guest that misses a change gets it later.
        agent.overrides = {"configure": hang_up}
        self.client(f"database configuration detach {instance}")
        agent.overrides = {}
        self.user.wait(instance, lambda shown: agent.settings == {} and "configuration" not in shown)
        agent.overrides = {"configure": refuse("invalid", "Not that.")}
        self.refused(400, "PUT", f"instances/{instance}", {"instance": {"configuration": tuned}}, says="Not that.")
        agent.overrides = {}
        self.user("PUT", f"instances/{instance}", {"instance": {"configuration": tuned}})
        self.user("PUT", f"instances/{instance}", {"instance": {}})
        self.assertEqual(agent.settings, {})
        self.client("database configuration delete tuned")

        agent.logs["general"] = "".join(f"line {number}\n" for number in range(9000))
        self.assertEqual([one["Status"] for one in self.client("database log list db")], ["Ready", "Disabled"])
        self.client("database log set db general --publish")
        agent.logs["general"] += "last\n"
        self.assertEqual(self.client("database log show db general")["status"], "Partial")
        self.client("database log set db general --publish")
        self.assertEqual(self.client("database log tail db general --lines 2"), "line 8999\nlast\n")
        self.client("database log set db general --discard")
        self.assertEqual(self.client("object list database_logs"), [])

    def test_settings_as_manuals_spell_them(self):
        def group(name, value):
            return {"configuration": {"name": "x", "datastore": {"type": "tables"}, "values": {name: value}}}

        cases = [
            ("buffer_pages", "128MB", 16384), ("Buffer-Pages", " '1.5 gb' ", 196608), ("buffer_pages", "1M", 128),
            ("buffer_pages", 16.0, 16), ("memory", "2m", 2_000_000), ("memory", "2mb", 2 << 20), ("memory", "0", 0),
            ("timeout", "5min", 300_000), ("timeout", "0.007s", 7), ("timeout", "-1", -1), ("ratio", ".5", 0.5),
            ("STRICT", "On", True), ("strict", 1, True), ("strict", "no", False), ("level", "LOW", "low"),
            ("level", "Top", "high"), ("zone", " 'As Is' ", " 'As Is' "),
        ]  # fmt: skip
        for name, given, expected in cases:
            values = self.user("POST", "configurations", group(name, given))["configuration"]["values"]
            self.assertEqual(json.dumps(values), json.dumps({name.lower().replace("-", "_"): expected}))
        refused = [
            ("buffer_pages", "130kB", "pages of 8 kB"), ("buffer_pages", 1, "pages of 8 kB"), ("memory", 1, "bytes"),
            ("timeout", "5m", "milliseconds"), ("timeout", "1MB", "milliseconds"), ("ratio", "nan", "float"),
            ("memory", "9" * 200 + "GB", "bytes"), ("connections", "1k", "integer"), ("strict", None, "boolean"),
        ]  # fmt: skip
        for name, given, says in refused:
            self.refused(422, "POST", "configurations", group(name, given), says=says)

    def test_a_schedule_covers_all_databases_of_its_project(self):
        def schedule(*words):
            name = self.user.cloud.name
            own = {"OS_USERNAME": name, "OS_PROJECT_NAME": name, "OS_PASSWORD": "secret"}
            with mock.patch.dict(os.environ, self.store.variables() | own):
                ringfort.ringfort("schedule", *words)

        hour_ago = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        schedule("create", "all", "--backup", "--all-databases", "--at", hour_ago, "--keep-last", 1)
        instance = self.user.create(flavorRef=self.small)
        schedule("run", "all")
        backups = self.user("GET", "backups")["backups"]
        self.assertEqual([(one["instance_id"], one["status"]) for one in backups], [(instance, "COMPLETED")])

    def test_an_administrators_restore_belongs_to_the_backups_project(self):
        instance = self.user.create()
        backup = self.user.back_up(instance)["id"]
        self.user.remove(instance)
        restored = self.admin.launch(restorePoint={"backupRef": backup})
        self.assertEqual(self.user.settle(restored)["tenant_id"], self.user.project)
        self.assertEqual(self.admin("GET", "instances")["instances"], [])

    def test_an_administrators_restore_needs_a_network_of_the_backups_project(self):
        instance = self.user.create()
        backup = self.user.back_up(instance)["id"]
        self.user.remove(instance)
        private = self.admin.cloud.network("operators", "10.9.0.0/24")
        request = self.admin.request(restorePoint={"backupRef": backup}, nics=[{"network_id": private}])
        self.refused(400, "POST", "instances", request, user=self.admin, says="in the project that owns the backup")

        visitor = Visitor(self.store.cloud_port)
        visitor.submit(visitor.get("/dashboard/"), user="admin", password=self.store.credentials()["ST_KEY"])
        form = visitor.click(visitor.get("/dashboard/database-backups", id=backup), "Restore")
        self.assertIn(self.network, str(form.body))
        self.assertNotIn(private, str(form.body))

    def test_backups_and_usage(self):
        access = {"allowed_cidrs": ["192.0.2.0/24"]}
        self.admin("POST", "/volume/v3/types", {"volume_type": {"name": "secret"}})
        self.admin("POST", "/volume/v3/types/secret/encryption", {"encryption": {"provider": "luks"}})
        instance = self.user.create(volume={"size": 2, "type": "secret"}, flavorRef=self.small, access=access)
        agent = self.agent(instance)
        first = self.client("database backup create first --instance db")["id"]
        self.user.settle(instance)
        second = self.user.back_up(instance, incremental=1)
        self.assertEqual(agent.asked(), ["prepare", "quiesce", "resume", "quiesce", "resume"])
        self.assertEqual((second["parent_id"], second["size"]), (first, 0.25))
        self.assertEqual(sorted(one["is_incremental"] for one in self.hidden("backups")), [False, True])
        self.admin("PUT", f"mgmt/quotas/{self.user.project}", {"quotas": {"backups": 2}})
        self.refused(413, "POST", "backups", {"backup": {"name": "x", "instance": instance}}, says="['backups']")
        self.user.remove(instance)
        self.user.remove(first, "backups")
        self.assertEqual([one["Status"] for one in self.client("database backup list")], ["COMPLETED"])

        source = {"restorePoint": {"backupRef": second["id"]}}
        self.refused(400, "POST", "instances", self.user.request(**source), says="from 2")
        self.refused(400, "POST", "instances", self.user.request("keys", volume={"size": 2}, **source))
        restored = self.client("database instance create again --flavor small --size 3 --backup saved")["id"]
        self.assertEqual(self.user.settle(restored)["access"]["allowed_cidrs"], access["allowed_cidrs"])
        self.assertEqual(self.agent(restored).requests[0][1]["source"], "backup")
        keys = [key["id"] for key in self.user.cloud("GET", "/key-manager/v1/keys")["keys"]]
        (data,) = [one for one in self.hidden("volumes") if one["name"] == f"database-{restored}"]
        self.assertIn(data["encryption_key_id"], keys)

        def usage():
            lines = self.admin("GET", "/metric/v1/usage?all_projects=true")["usage"]
            return {(one["project_id"], one["item"]) for one in lines if self.user.project in one["project_id"]}

        billed = {(self.user.project, item) for item in ("database", "database_volume", "database_backup")}
        eventually(lambda: usage() >= billed, "the owner is billed", DEADLINE_SECONDS)
        self.assertEqual({project for project, _ in usage()}, {self.user.project})
        self.user.remove(restored)
        self.user.remove(second["id"], "backups")
        self.assert_nothing_left()

    def test_replicas(self):
        primary = self.user.create(flavorRef=self.small, access={"allowed_cidrs": ["192.0.2.1"]})
        self.client("database instance create copy --replica-of db --replica-count 2")
        members = [primary] + [one["id"] for one in self.user.show(primary)["replicas"]]
        addresses = [self.user.settle(member)["ip"][0] for member in members]
        agents = [self.agent(member) for member in members]
        self.assertEqual([agent.primary for agent in agents], [None, addresses[0], addresses[0]])
        self.assertEqual(self.admitted(primary), {f"{one}/32" for one in ["192.0.2.1", *addresses[1:]]})
        self.assertEqual(sum(bool(one["snapshot_id"]) for one in self.hidden("volumes")), 2)
        self.refused(403, "DELETE", f"instances/{primary}")
        self.refused(403, "POST", "instances", self.user.request(replica_of=members[1]))
        self.refused(400, "POST", f"instances/{primary}/action", {"eject_replica_source": {}}, says="still answers")

        # A promotion that fails leaves the primary writable.
        agents[1].overrides = {"has_reached": refuse("failed", "Broken.")}
        self.assertEqual(self.user.act(members[1], "promote_to_replica_source")["fault"]["message"], "Broken.")
        self.assertEqual([agent.is_writable for agent in agents], [True, False, False])
        # A replica is promoted only once it has everything, and the primary is really read-only.
        agents[0].overrides = {"demote": lambda agent, _: agent.overrides.clear() or {}}
        agents[1].overrides, agents[0].position, agents[2].position = {}, 5, 5
        agents[1].requests.clear()
        self.user("POST", f"instances/{members[1]}/action", {"promote_to_replica_source": {}})
        eventually(lambda: agents[1].asked().count("has_reached") > 1, "it waits", DEADLINE_SECONDS)
        self.assertEqual([agent.is_writable for agent in agents], [False] * 3)
        agents[1].position = 5
        self.assertEqual(len(self.user.settle(members[1])["replicas"]), 2)
        self.assertEqual([agent.primary for agent in agents], [addresses[1], None, addresses[1]])

        agents[1].overrides, agents[2].position = {"*": hang_up}, 6
        self.user.wait(members[1], lambda shown: shown["status"] == "ERROR")
        # The replica that has the most misses a request.
        agents[2].overrides = {"status": hang_up}
        self.client(f"database instance eject {members[1]}")

        # Another node takes the job over while this one compares the replicas, so this one's choice must not count.
        def lose_lease(agent, arguments):
            agent.overrides = {}
            # A lease that ends in more than 15 minutes counts as written by a wrong clock, and is taken back at once.
            self.sql(
                "UPDATE lease SET node = 'other', process = 'other', fence = -1, expires_at = expires_at + 600 "
                "WHERE name LIKE 'workflow %'"
            )
            return agent.has_reached(**arguments)

        def interruptions():
            return self.store.log.read_text().count("An operation was interrupted")

        before = interruptions()
        agents[2].overrides = {
            "status": lambda agent, _: agent.overrides.pop("status") and None,
            "has_reached": lose_lease,
        }
        eventually(lambda: interruptions() > before, "it notices", DEADLINE_SECONDS)
        self.assertEqual(len(self.user.show(members[1])["replicas"]), 2)
        self.sql("DELETE FROM lease WHERE node = 'other'")
        self.assertEqual([one["id"] for one in self.user.settle(members[2])["replicas"]], [primary])
        self.assertEqual((agents[0].primary, agents[2].is_writable), (addresses[2], True))
        self.assertEqual(self.admitted(members[1]), {"127.0.0.1/32"})
        self.client("database instance detach db")
        self.assertNotIn("replica_of", self.user.settle(primary))
        self.assertEqual((agents[0].is_writable, self.admitted(members[2])), (True, {"192.0.2.1/32"}))

    @full_only
    def test_a_stack_with_a_public_address(self):
        def stack(size, *databases):
            users = [{"name": "app", "password": PASSWORD, "databases": list(databases)}]
            fields = {"flavor": "small", "size": size, "datastore_type": "tables", "users": users}
            fields |= {"databases": [{"name": name} for name in databases], "networks": [{"network": ref("net")}]}
            resources = {
                "net": resource("Neutron::Net"),
                "subnet": resource("Neutron::Subnet", network=ref("net"), cidr="10.2.0.0/24"),
                "router": resource("Neutron::Router", external_gateway_info={"network": "public"}),
                "link": resource("Neutron::RouterInterface", router=ref("router"), subnet=ref("subnet")),
                "db": resource("Trove::Instance", name="stacked", **fields),
            }
            return template(resources, {"host": {"get_attr": ["db", "hostname"]}})

        made = Stack(self.user.cloud).create(stack(1, "old", "kept"))
        instance = made.resources()["db"]
        self.assertEqual([made.outputs()["host"]], self.user.show(instance)["ip"])
        self.client("database instance update stacked --is-public --allowed-cidr 172.16.0.0/12")
        self.assertEqual(self.user.show(instance)["ip"][1], self.hidden("floatingips")[0]["floating_ip_address"])
        self.assertEqual(self.admitted(instance), {"172.16.0.0/12"})
        made.update(stack(2, "kept", "new"))
        agent = self.agent(instance)
        self.assertEqual((agent.databases, self.user.show(instance)["volume"]["size"]), ({"kept", "new"}, 2))
        self.assertEqual(agent.users["app@%"]["databases"], [{"name": "kept"}, {"name": "new"}])
        self.assert_password_is_not_kept()
        self.user("POST", f"instances/{instance}/databases", {"databases": [{"name": "by hand"}]})
        made.update(stack(2, "kept", "by hand")).update(stack(2, "kept"))
        self.assertEqual(agent.databases, {"kept", "by hand"})
        made.delete()
        self.assert_nothing_left()

    @full_only
    def test_the_dashboard(self):
        visitor = Visitor(self.store.cloud_port)
        visitor.submit(visitor.get("/dashboard/"), user=self.user.cloud.name, password="secret")
        listing = "/dashboard/database-instances"
        # The form suggests the smallest flavor, and another test adds one that is too small.
        fields = {"datastore": "tables", "flavorRef": "small", "allowed_cidrs": "10.0.0.0/8"}
        visitor.do(visitor.get(listing), "Create instance", name="web", **fields)
        (instance,) = (one["id"] for one in self.user("GET", "instances")["instances"])
        self.assertEqual(self.user.settle(instance)["access"]["allowed_cidrs"], ["10.0.0.0/8"])
        page = visitor.get(listing, id=instance)
        visitor.do(page, "Create database", name="<shop>")
        visitor.do(page, "Create user", name="app", password=PASSWORD, databases="<shop>")
        self.assertIn("<shop>", visitor.get(listing, id=instance).table("database-users").text)
        visitor.do(page, "Edit access", allowed_cidrs="")
        self.assertEqual(self.admitted(instance), {"0.0.0.0/0", "::/0"})
        groups = visitor.get("/dashboard/database-configurations")
        visitor.do(groups, "Create configuration", name="tuned", datastore="tables", values="strict=true")
        visitor.do(page, "Attach configuration")
        self.assertEqual(self.agent(instance).settings, {"strict": True})
        visitor.do(visitor.get(listing, id=instance), "Detach configuration")
        self.assertEqual(self.agent(instance).settings, {})
        visitor.do(page, "Back up")
        self.user.settle(instance)
        visitor.do(page, "Restart")
        self.user.settle(instance)
        self.assertLessEqual({"quiesce", "restart"}, set(self.agent(instance).asked()))
        check_pages(self, visitor)

    @full_only
    def test_quotas_are_exact_under_races(self):
        self.admin("PUT", f"mgmt/quotas/{self.user.project}", {"quotas": {"instances": 3}})
        request = self.user.request(flavorRef=self.small)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            statuses = pool.map(lambda _: self.user.send("POST", "instances", request).status, range(8))
        self.assertEqual(sorted(statuses), [200] * 3 + [413] * 5)

    @full_only
    def test_the_commands_of_administrators(self):
        instance = self.user.create()
        before, agent, name = self.admin.show(instance), self.agent(instance), self.user.cloud.name
        self.assertIn("max_instances", self.client("database limit list"))
        self.assertIn("small", [one["Name"] for one in self.client("database flavor list")])
        self.assertIn("4000", self.client("database configuration default db"))
        roles = self.admin("GET", "/identity/v3/roles?name=admin")["roles"]
        user = self.admin("GET", f"/identity/v3/users?name={name}")["users"][0]["id"]
        self.admin("PUT", f"/identity/v3/projects/{self.user.project}/users/{user}/roles/{roles[0]['id']}")
        self.client(f"database quota update {self.user.project} volumes 7")
        self.assertIn(
            {"Resource": "volumes", "In Use": 1, "Reserved": 0, "Limit": 7},
            self.client(f"database quota show {self.user.project}"),
        )
        self.assertIn(
            before["server_id"], [one["Server ID"] for one in self.client("database instance list --all-projects")]
        )
        self.admin("POST", f"mgmt/instances/{instance}/action", {"stop": {}})
        self.user.settle(instance, "SHUTDOWN")
        # The client takes only ids for these two.
        self.client(f"database instance reboot {instance}")
        self.user.settle(instance)
        self.assertEqual(agent.asked(), ["prepare", "stop", "start"])
        self.client(f"database instance rebuild {instance} {self.image}")
        self.user.settle(instance)
        self.assertNotEqual(self.admin.show(instance)["server_id"], before["server_id"])

        # A restart brings back a volume or a server that has gone missing.
        server = self.admin.show(instance)["server_id"]
        self.admin.cloud("DELETE", f"servers/{server}/os-volume_attachments/{before['volume_id']}")
        self.admin.cloud.settle(server)
        self.user.act(instance, "restart")
        self.assertEqual(self.admin.cloud.volume(before["volume_id"])["status"], "in-use")
        self.admin.cloud.remove(server)
        self.assertNotIn("fault", self.user.act(instance, "restart"))
        self.assertEqual(len(self.hidden("servers")), 1)

        self.client(f"datastore version create 1 other tables {self.image} --active")
        (version,) = (one["ID"] for one in self.client("datastore version list other"))
        self.client(f"datastore version set {version} --disable")
        member = DatabaseAPI(self.admin.cloud.new_user())
        self.assertEqual(member("GET", "datastores/other/versions"), {"versions": []})
        self.client(f"datastore version delete {version}")
        self.client("datastore delete other")
        self.refused(404, "GET", "datastores/other")

    @full_only
    def test_an_engine_that_never_starts_and_a_new_image(self):
        def fail(agent, arguments):
            agent.state, agent.message = "failed", "Out of luck."
            return {}

        instance = self.user.create()
        before = self.admin.show(instance)
        self.admin.register(TABLES, "7.1")
        self.admin.register({**TABLES, "version": "8"})
        self.refused(400, "PATCH", f"instances/{instance}", {"instance": {"datastore_version": "8"}})
        self.client("database instance upgrade db 7.1")
        self.assertEqual(self.user.settle(instance)["datastore"]["version"], "7.1")
        after = self.admin.show(instance)
        self.assertEqual([before[key] == after[key] for key in ("ip", "volume_id", "server_id")], [True, True, False])
        self.user.remove(instance)
        self.agents.overrides = {"prepare": fail}
        self.assertIn("Out of luck.", self.user.settle(self.user.launch(), "ERROR")["fault"]["message"])
        self.assert_nothing_left()


@full_only
class PostgreSQLTests(OnPostgreSQL, DatabaseTests):
    """The same with the service's own tables on PostgreSQL."""


@full_only
class CloudRestoreTests(DatabaseTestCase):
    def test_a_restore_of_the_cloud_keeps_newer_instances_and_revives_no_deleted_one(self):
        self.admin.register(SECURE)
        old = self.user.create(datastore="secure")
        backup = ringfort.ringfort_json("cloud", "backup", "create", "--data", self.store.data)["name"]
        self.user.remove(old)
        new = self.user.create(datastore="secure")
        listed = ringfort.ringfort_json("cloud", "restore", backup, "--data", self.store.data)["resources"]
        outcomes = {one["id"]: one["outcome"] for one in listed if one["kind"] == "database instance"}
        self.assertEqual(outcomes, {old: "deleted", new: "kept"})
        endpoints = [port["fixed_ips"][0]["ip_address"] for port in self.hidden("ports") if not port["device_id"]]
        self.assertEqual(endpoints, self.user.show(new)["ip"])
        # The monitor holds the instance for a moment, to route its address again.
        restart = ("POST", f"instances/{new}/action", {"restart": {}})
        eventually(lambda: self.user.send(*restart).status == 202, "the restart is accepted")
        self.user.settle(new)
        self.user.back_up(new)
