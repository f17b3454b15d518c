"""`ringfort project`: purges, what they must keep, and what stops while a project is disabled."""
# run.py: level=ci part=cloud

import contextlib
import hashlib
import hmac
import json
import os
import pty
import re
import sqlite3
import subprocess
import time
import types
import unittest
import uuid

import botocore.auth
import botocore.awsrequest
import botocore.exceptions
from harness import isolation, remotes
from harness import ringfort as processes
from harness.barriers import fresh_report, run_workers
from harness.compute_api import ComputeAPI
from harness.database_api import SECURE, Agents, DatabaseAPI
from harness.mode import full_only
from harness.network_hosts import EXTERNAL_NETWORK
from harness.ringfort import BINARY, call, ringfort
from harness.stack_api import Stack, resource, template
from harness.users_file import user_entries
from harness.waiting import eventually
from orchestration.test_stack_servers import SimulatedHypervisor
from servers.test_compute import mapping

from cloud.test_cloud_postgresql import OnPostgreSQL

PROJECT_COLUMN = re.compile(r"project|tenant|^(owner|member_id|target_id|resource_creator)$")
# Every such column must name the project that `fill` has built, and no longer after its purge. The exceptions:
NOT_A_PROJECT = {"networks.pending.owner", "stacks.stack.owner"}
STAYS_FOR_BILLING = {"metering.usage_span.project_id", "metering.tally.project_id"}
# Late events can add these again. They expire like those of any deleted server.
COLLECTED = {"metering.resource.project_id", "metering.metric.resource_project"}
NOT_FILLED = {
    # They go with their server, or with the project's row.
    "compute.server_migration.project_id", "identity.oauth_token.project_id",
    "identity.project_endpoint_group.project_id", "identity.project_limit.project_id",
    # The purge deletes or clears these, but they are short-lived, or no request gives them a project.
    "volumes.message.project_id", "metering.delivery.project_id", "images.task.owner", "networks.agent.project_id",
    "networks.default_security_group_rule.project_id",
}  # fmt: skip


def setUpModule():
    isolation.enter()
    processes.START_SECONDS = 240


class ProjectTests(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.store = SimulatedHypervisor("--external-network", EXTERNAL_NETWORK, "--replicate-every", "2")
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        agents = Agents(cls.store)
        cls.addClassCleanup(agents.close)
        cls.admin = ComputeAPI(cls.store, cls.store.cloud_port)
        cls.image = cls.admin.public_image()
        cls.flavor = cls.admin.flavor(ram=128)
        DatabaseAPI(cls.admin).register({**SECURE, "name": "tables"}, default=True)
        eventually(lambda: cls.admin("GET", "os-hypervisors")["hypervisors"], "the host has registered")
        cls.public = cls.admin("GET", "/networking/v2.0/networks?name=public")["networks"][0]["id"]

    def command(self, *words, status=0):
        done = ringfort("project", *words, "--data", self.store.data, check=False, timeout=240)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr + self.store.tail())
        return done

    def purge(self, project, *options, status=0):
        return json.loads(self.command("delete", project, "--purge", "--json", *options, status=status).stdout)

    def states(self):
        return {project["id"]: project["state"] for project in json.loads(self.command("list", "--json").stdout)}

    def enable(self, user, is_enabled):
        self.admin("PATCH", f"/identity/v3/projects/{user.project}", {"project": {"enabled": is_enabled}})

    def user_id(self, user):
        return self.admin("GET", f"/identity/v3/users?name={user.name}")["users"][0]["id"]

    def s3(self, user, made_by=None):
        path = f"/identity/v3/users/{self.user_id(user)}/credentials/OS-EC2"
        pair = (made_by or user)("POST", path, {"tenant_id": user.project})["credential"]
        return self.enterContext(contextlib.closing(remotes.client(self.store.port, pair["access"], pair["secret"])))

    def store_user(self, user):
        """A client with a key of the store itself, in the project's account."""
        name = f"{user.project}:robot"
        ringfort("user", "create", name, "--role", ".admin", "--key", "robots-key", "--data", self.store.data)
        client = self.enterContext(contextlib.closing(remotes.client(self.store.port, name, "robots-key")))
        eventually(lambda: self.works(client), "the store knows the user")
        return client

    @staticmethod
    def works(client):
        try:
            return bool(client.list_buckets())
        except botocore.exceptions.ClientError:
            return False

    @staticmethod
    def secret(user):
        made = user("POST", "/key-manager/v1/secrets", {"payload": "swordfish", "payload_content_type": "text/plain"})
        return "/key-manager/v1/secrets/" + made["secret_ref"].rsplit("/", 1)[1]

    @staticmethod
    def schedule(user):
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        request = {"name": "nightly", "kind": "snapshot", "resource": "volume", "tag": "keep=yes", "times": [at]}
        return (
            "os-schedules/"
            + user("POST", "os-schedules", {"schedule": request | {"keep": {"last": 2}}})["schedule"]["id"]
        )

    @staticmethod
    def cinder(user, kind, **fields):
        item = user("POST", f"/volume/v3/{kind}s", {kind: fields})[kind]["id"]
        eventually(lambda: user("GET", f"/volume/v3/{kind}s/{item}")[kind]["status"] == "available", f"the {kind}", 120)
        return item

    def sql(self, service, query):
        if self.store.server:
            text = self.store.server.sql(f"SET search_path = {service}; {query}", self.store.database)
            return [line for line in text.splitlines() if line != "SET"]
        with contextlib.closing(
            sqlite3.connect(self.store.data / f"cloud/{service}.db", 60, isolation_level=None)
        ) as database:
            return [str(row[0]) for row in database.execute(query)]

    def project_columns(self):
        if self.store.server:
            query = "SELECT table_schema || '.' || table_name || '.' || column_name FROM information_schema.columns"
            names = self.sql("public", query + " WHERE table_schema NOT IN ('pg_catalog', 'information_schema')")
        else:
            query = "SELECT t.name || '.' || c.name FROM sqlite_master t, pragma_table_info(t.name) c"
            query += " WHERE t.type = 'table'"
            services = [path.stem for path in (self.store.data / "cloud").glob("*.db")]
            names = [f"{service}.{name}" for service in services for name in self.sql(service, query)]
        return {name for name in names if PROJECT_COLUMN.search(name.split(".")[2])} - NOT_A_PROJECT

    def rows(self, project):
        """How many rows name the project, or its hidden one, by column."""
        counts = {}
        for name in self.project_columns() - STAYS_FOR_BILLING - COLLECTED:
            service, table, column = name.split(".")
            counts[name] = int(
                self.sql(service, f"""SELECT count(*) FROM "{table}" WHERE {column} LIKE '%{project}%'""")[0]
            )
        return {name: count for name, count in counts.items() if count}

    def fill_networks(self, user):
        def neutron(api, path, kind, **fields):
            return api("POST", f"/networking/v2.0/{path}", {kind: fields})[kind]["id"]

        def octavia(path, kind, **fields):
            return user("POST", f"/load-balancer/v2/lbaas/{path}", {kind: fields})[kind]["id"]

        scope = user.neutron("address_scope", name="scope", ip_version=4)["id"]
        pool = user.neutron("subnetpool", name="pool", prefixes=["10.1.0.0/16"], address_scope_id=scope)["id"]
        policy = neutron(self.admin, "qos/policies", "policy", name="slow", project_id=user.project)
        neutron(self.admin, f"qos/policies/{policy}/bandwidth_limit_rules", "bandwidth_limit_rule", max_kbps=1000)
        neutron(self.admin, f"qos/policies/{policy}/dscp_marking_rules", "dscp_marking_rule", dscp_mark=8)
        network = user.neutron("network", name="private", qos_policy_id=policy)["id"]
        subnet = user.neutron("subnet", network_id=network, cidr="10.1.0.0/24", ip_version=4, subnetpool_id=pool)["id"]
        router = user.neutron("router", name="gate", external_gateway_info={"network_id": self.public})["id"]
        user("PUT", f"/networking/v2.0/routers/{router}/add_router_interface", {"subnet_id": subnet})
        routes = [{"destination": "10.9.0.0/24", "nexthop": "10.1.0.99"}]
        user("PUT", f"/networking/v2.0/routers/{router}", {"router": {"routes": routes}})
        group = user.neutron("security_group", name="web")["id"]
        addresses = user.neutron("address_group", name="office", addresses=["192.0.2.0/24"])["id"]
        user.neutron(
            "security_group_rule", security_group_id=group, direction="ingress", remote_address_group_id=addresses
        )
        port = user.neutron("port", network_id=network, security_groups=[group])
        user.neutron("trunk", port_id=port["id"], admin_state_up=False)
        floating = user.neutron("floatingip", floating_network_id=self.public)["id"]
        inside = {"internal_port_id": port["id"], "internal_ip_address": port["fixed_ips"][0]["ip_address"]}
        forwarding = {"protocol": "tcp", "external_port": 22, "internal_port": 22, **inside}
        neutron(user, f"floatingips/{floating}/port_forwardings", "port_forwarding", **forwarding)
        lent = {"object_type": "network", "action": "access_as_shared", "target_tenant": user.project}
        neutron(self.admin, "rbac-policies", "rbac_policy", object_id=self.admin.neutron("network")["id"], **lent)
        neutron(user, "rbac-policies", "rbac_policy", object_id=network, **lent | {"target_tenant": "admin"})

        balancer = octavia("loadbalancers", "loadbalancer", vip_subnet_id=subnet)
        listener = octavia("listeners", "listener", loadbalancer_id=balancer, protocol="HTTP", protocol_port=80)
        members = octavia("pools", "pool", listener_id=listener, protocol="HTTP", lb_algorithm="ROUND_ROBIN")
        octavia(f"pools/{members}/members", "member", address="10.1.0.50", protocol_port=80, subnet_id=subnet)
        octavia("healthmonitors", "healthmonitor", pool_id=members, type="TCP", delay=60, timeout=1, max_retries=1)
        rejection = octavia("l7policies", "l7policy", listener_id=listener, action="REJECT")
        octavia(f"l7policies/{rejection}/rules", "rule", type="PATH", compare_type="EQUAL_TO", value="/admin")
        return network

    def fill_settings(self, user):
        admin, project = self.admin, user.project
        admin("PUT", f"os-quota-sets/{project}", {"quota_set": {"cores": 33}})
        admin("PUT", f"os-quota-sets/{project}?user_id={self.user_id(user)}", {"quota_set": {"cores": 22}})
        admin("PUT", f"/volume/v3/os-quota-sets/{project}", {"quota_set": {"volumes": 33}})
        admin("PUT", f"/networking/v2.0/quotas/{project}", {"quota": {"network": 33}})
        admin("PUT", f"/key-manager/v1/project-quotas/{project}", {"project_quotas": {"secrets": 33}})
        DatabaseAPI(admin)("PUT", f"mgmt/quotas/{project}", {"quotas": {"instances": 3}})
        flavor = admin.flavor(**{"os-flavor-access:is_public": False})
        admin("POST", f"flavors/{flavor}/action", {"addTenantAccess": {"tenant": project}})
        private = {"name": project, "os-volume-type-access:is_public": False}
        kind = admin("POST", "/volume/v3/types", {"volume_type": private})["volume_type"]["id"]
        admin("POST", f"/volume/v3/types/{kind}/action", {"addProjectAccess": {"project": project}})
        admin("PUT", f"/volume/v3/default-types/{project}", {"default_type": {"volume_type": kind}})
        admin("POST", f"/image/v2/images/{admin.public_image(visibility='shared')}/members", {"member": project})
        admin("POST", "/image/v2/metadefs/namespaces", {"namespace": project, "owner": project})
        admin("PUT", f"/identity/v3/projects/{project}/tags/doomed")
        admin("PATCH", f"/identity/v3/users/{self.user_id(user)}", {"user": {"default_project_id": project}})
        endpoint = admin("GET", "/identity/v3/endpoints")["endpoints"][0]["id"]
        admin("PUT", f"/identity/v3/OS-EP-FILTER/projects/{project}/endpoints/{endpoint}")
        credential = {"application_credential": {"name": "robot"}}
        user("POST", f"/identity/v3/users/{self.user_id(user)}/application_credentials", credential)

    def fill(self, user):
        """Gives a project something of every kind. Returns its server, a secret and a bucket."""
        network = self.fill_networks(user)
        nics = [{"uuid": network}]
        databases = DatabaseAPI(user)
        group = {"name": "tuned", "values": {}, "datastore": {"type": "tables"}}
        group = databases("POST", "configurations", {"configuration": group})["configuration"]["id"]
        database = databases.launch(flavorRef=self.flavor, nics=[{"net-id": network}], configuration=group)
        group = user("POST", "os-server-groups", {"server_group": {"name": "all", "policy": "affinity"}})
        volume, offered = user.new_volume(name="data"), user.new_volume(name="offered")
        encrypted = self.admin("POST", "/volume/v3/types", {"volume_type": {"name": user.name}})["volume_type"]["id"]
        self.admin("POST", f"/volume/v3/types/{encrypted}/encryption", {"encryption": {"provider": "luks"}})
        user.new_volume(volume_type=encrypted)
        self.cinder(user, "snapshot", volume_id=volume)
        self.cinder(user, "backup", volume_id=volume)
        user("POST", "/volume/v3/volume-transfers", {"transfer": {"volume_id": offered}})
        image = user.public_image(visibility="private")
        user("DELETE", f"/image/v2/images/{user.public_image(visibility='private')}")
        user("DELETE", f"/volume/v3/volumes/{user.new_volume(volume_type=encrypted)}")
        hints, disks = {"group": group["server_group"]["id"]}, [mapping("volume", volume)]
        server = user.boot(image, flavorRef=self.flavor, networks=nics, hints=hints, block_device_mapping_v2=disks)
        for words in ("snapshot", "create", server), ("backup", "create", server), ("rewind", server, "--window", "1h"):
            ringfort("server", *words, "--data", self.store.data)
        user("POST", f"servers/{server}/action", {"lock": None})
        databases.settle(database)
        databases.wait(database, lambda shown: "restorable_from" in shown["archive"])
        backup = databases("POST", "backups", {"backup": {"name": "first", "instance": database}})["backup"]["id"]
        eventually(lambda: databases("GET", f"backups/{backup}")["backup"]["status"] == "COMPLETED", "the backup", 120)
        self.schedule(user)
        Stack(user).create(template({"kept": resource("Neutron::Net") | {"deletion_policy": "Retain"}}))
        secret = self.secret(user)
        user("POST", "/key-manager/v1/containers", {"type": "generic", "secret_refs": [{"secret_ref": secret}]})
        user("POST", "/alarming/v2/alarms", {"name": "any", "type": "event", "event_rule": {"event_type": "none"}})
        metrics = {"load": {"archive_policy_name": "low"}}
        user("POST", "/metric/v1/resource/generic", {"id": user.name, "project_id": user.project, "metrics": metrics})
        user("POST", "/metric/v1/metric", {"archive_policy_name": "low"})
        self.fill_settings(user)

        bucket = remotes.versioned(self.s3(user), user.name)
        for body in b"old", b"new":
            bucket.put_object(Key="note", Body=body)
        bucket.delete_object(Key="gone")
        upload = bucket.create_multipart_upload(Key="large")["UploadId"]
        bucket.upload_part(Key="large", UploadId=upload, PartNumber=1, Body=b"part")
        headers = {"X-Auth-Token": user.token, "X-Account-Meta-Temp-URL-Key": "key"}
        self.assertEqual(call(self.store.port, "POST", f"/v1/AUTH_{user.project}", headers=headers).status, 204)
        self.store_user(user)
        run_workers(self.store, "volume-rewind")
        self.assertIn("volumes.rewind_history.project_id", self.rows(user.project))
        return server, secret, bucket

    def test_a_purge_leaves_no_row_and_spares_the_neighbour(self):
        doomed, neighbour = self.admin.new_user(), self.admin.new_user()
        server, secret, bucket = self.fill(neighbour)
        _, _, crowded = self.fill(doomed)
        for number in range(300):
            headers = {"X-Auth-Token": doomed.token}
            call(self.store.port, "PUT", f"/v1/AUTH_{doomed.project}/{crowded.name}/{number}", b"x", headers)
        before, others = self.rows(doomed.project), self.rows(neighbour.project)
        backup = json.loads(ringfort("cloud", "backup", "create", "--json", "--data", self.store.data).stdout)["name"]
        self.assertEqual(
            self.project_columns() - STAYS_FOR_BILLING - COLLECTED - NOT_FILLED - before.keys(),
            set(),
            "Add the table to its service's holdings, and have `fill` put a row in it.",
        )
        self.assertEqual((STAYS_FOR_BILLING | COLLECTED | NOT_FILLED) - self.project_columns(), set())

        plan = self.purge(doomed.name, "--dry-run")["resources"]
        self.assertEqual({item["action"] for item in plan if not item["is_setting"]}, {"delete"})
        kinds = [item["kind"] for item in plan]
        order = ["schedule", "database", "server", "volume", "network", "bucket", "secret"]
        self.assertEqual(sorted(order, key=kinds.index), order)
        self.assertEqual(kinds.count("server"), 1, "that of the database is not listed")
        self.assertIn("--purge deletes them too", self.command("delete", doomed.name, status=1).stderr)
        self.assertIn("pass --yes", self.ask(doomed.name, None))
        self.assertIn("cancelled", self.ask(doomed.name, b"n\n"))
        path = f"/identity/v3/projects/{doomed.project}/purge"
        self.assertEqual((doomed.status("POST", path), self.admin.status("POST", path)), (403, 409))
        self.assertEqual((self.rows(doomed.project), self.states()[doomed.project]), (before, "enabled"))

        words = [BINARY, "project", "delete", doomed.name, "--purge", "--yes", "--data", self.store.data]
        with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as first:
            said = next((line for line in first.stderr if line.startswith("Deleted database ")), "")
            first.kill()
        self.assertIn("Deleted database", said)
        self.assertEqual(self.states()[doomed.project], "disabled")
        self.assertEqual(self.admin.status("POST", path + "?only_settings=true"), 409)
        eventually(lambda: self.is_suspended(doomed.project), "its account is suspended")
        self.assertIn("Deleted project", self.ask(doomed.name, b"y\n"))
        eventually(lambda: not self.is_suspended(doomed.project), "the mark is removed")

        self.assertEqual(self.rows(doomed.project), {})
        self.assertNotIn(doomed.project, self.states())
        # The rows of COLLECTED are metering's settings.
        left = {(one["kind"], one["id"]) for one in self.purge(doomed.project, "--yes")["resources"]}
        self.assertEqual(left - {("settings", "metering")}, set())
        self.assertNotIn(doomed.project, ringfort("user", "list", "--data", self.store.data).stdout)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "NoSuchBucket"):
            bucket.client.list_objects_v2(Bucket=crowded.name)
        self.assertEqual(self.rows(neighbour.project), others)
        self.assertEqual(neighbour.server(server)["status"], "ACTIVE")
        self.assertEqual(neighbour.send("GET", secret + "/payload").body, b"swordfish")
        self.assertEqual(bucket.get_object(Key="note")["Body"].read(), b"new")
        restore = ringfort("cloud", "restore", backup, "--dry-run", "--data", self.store.data).stdout
        self.assertNotIn("Missing from the database", restore)

    def ask(self, project, reply):
        """Purges with a terminal on which `reply` is typed, or without one. Returns all output."""
        words = [BINARY, "project", "delete", project, "--purge", "--data", self.store.data]
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, reply or b"")
        done = subprocess.run(
            words, stdin=terminal if reply else subprocess.DEVNULL, capture_output=True, text=True, timeout=240
        )
        return done.stdout + done.stderr

    def test_what_is_locked_or_used_by_others_stays(self):
        owner, other = self.admin.new_user(), self.admin.new_user()
        shared, _ = owner.network("shared"), owner.network("unused", "10.2.0.0/24")
        subnet = owner("GET", f"/networking/v2.0/networks/{shared}")["network"]["subnets"][0]
        router = owner.neutron("router", name="gate")["id"]
        owner("PUT", f"/networking/v2.0/routers/{router}/add_router_interface", {"subnet_id": subnet})
        policy = {
            "object_type": "network",
            "object_id": shared,
            "action": "access_as_shared",
            "target_tenant": other.project,
        }
        owner("POST", "/networking/v2.0/rbac-policies", {"rbac_policy": policy})
        image = owner.public_image(visibility="shared", name="lent")
        owner("POST", f"/image/v2/images/{image}/members", {"member": other.project})
        server = other.boot(image, flavorRef=self.flavor, networks=[{"uuid": shared}])

        volume, given = owner.new_volume(), owner.new_volume()
        transfer = owner("POST", "/volume/v3/volume-transfers", {"transfer": {"volume_id": given}})["transfer"]
        other(
            "POST",
            f"/volume/v3/volume-transfers/{transfer['id']}/accept",
            {"accept": {"auth_key": transfer["auth_key"]}},
        )
        folder = self.store.scratch / "shelf"
        folder.mkdir()
        target = ("volume", "backup-target", "add", "shelf", "--data", self.store.data)
        ringfort(*target, "--folder", folder, "--no-encrypt")
        self.cinder(owner, "backup", volume_id=volume, name="shelved", container="shelf")
        ringfort(*target, "--read-only")
        files = sorted(folder.rglob("*"))
        protected = self.cinder(owner, "backup", volume_id=volume, name="dear", metadata={"ringfort:protected": "true"})
        s3 = self.s3(owner)
        s3.create_bucket(Bucket="vault", ObjectLockEnabledForBucket=True)
        s3.create_bucket(Bucket="scratch", ObjectLockEnabledForBucket=True)
        s3.put_object(Bucket="scratch", Key="free", Body=b"free")
        until = int(time.time()) + 3600
        held = s3.put_object(
            Bucket="vault", Key="deed", Body=b"deed", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until
        )
        s3.delete_object(Bucket="vault", Key="deed")
        deed = {"Bucket": "vault", "Key": "deed", "VersionId": held["VersionId"]}
        secret = self.secret(owner)

        plan = {item["name"]: item["action"] for item in self.purge(owner.name, "--dry-run")["resources"]}
        self.assertEqual((plan["shelved"], plan["unused"], plan["shared"]), ("forget", "delete", "keep"))
        result = self.purge(owner.name, "--yes", status=1)
        kept = {item["name"] or item["id"]: item["reason"] for item in result["resources"] if item["action"] == "keep"}
        self.assertEqual(
            (result["status"], kept.keys()), ("blocked", {"shared", "10.1.0.0/24", "gate", "lent", "dear", "vault"})
        )
        self.assertIn(other.project, kept["shared"])
        self.assertIn(server, kept["lent"])
        self.assertIn("deed is locked until", kept["vault"])
        left = {item["kind"] for item in result["resources"] if item["action"] != "keep" and not item["is_setting"]}
        self.assertEqual(left, {"secret", "access key"})
        self.assertEqual(sorted(folder.rglob("*")), files)
        self.assertEqual((other.volume(given)["status"], other.server(server)["status"]), ("available", "ACTIVE"))

        self.enable(owner, True)
        owner = eventually(lambda: self.sign_in(owner), "the owner signs in again")
        self.assertEqual(owner.send("GET", secret + "/payload").body, b"swordfish")
        self.assertEqual(s3.get_object(**deed)["Body"].read(), b"deed")
        s3.put_object_retention(**deed, Retention={}, BypassGovernanceRetention=True)
        owner("PUT", f"/volume/v3/backups/{protected}", {"backup": {"metadata": {}}})
        other.remove(server)
        self.assertEqual(self.purge(owner.project, "--yes")["status"], "done")
        self.assertEqual(self.rows(owner.project), {})

    def test_a_locked_snapshot_holds_against_project_keys_and_a_purge(self):
        owner, name = self.admin.new_user(), f"b-{uuid.uuid4().hex}"
        s3 = self.s3(owner)
        reader = self.s3(self.admin.new_user("reader", (owner.name, owner.project)), made_by=self.admin)
        stranger = self.s3(self.admin.new_user())

        def send(client, method, path, headers=None):
            request = botocore.awsrequest.AWSRequest(method, f"{client.meta.endpoint_url}/{path}", headers=headers)
            botocore.auth.S3SigV4Auth(client._get_credentials(), "s3", "us-east-1").add_auth(request)
            return call(self.store.port, method, f"/{path}", b"", dict(request.headers)).status

        s3.create_bucket(Bucket=name)
        s3.put_object(Bucket=name, Key="deed", Body=b"deed")
        until = time.strftime("%Y-%m-%d", time.gmtime(time.time() + 3 * 86400))
        fork = (f"{name}-fork", {"X-Tigris-Fork-Source-Bucket": name})
        self.assertEqual(send(s3, "PUT", f"{name}?snapshots&name=held&lock-until={until}"), 200)
        self.assertEqual((send(s3, "PUT", f"{name}?snapshots&name=free"), send(s3, "PUT", *fork)), (200, 200))
        s3.delete_object(Bucket=name, Key="deed")
        self.assertEqual(send(s3, "DELETE", f"{name}?snapshots&name=held"), 403)
        self.assertEqual(send(stranger, "GET", f"{name}--at-held/deed"), 403)
        for client in (reader, stranger):
            for request in (
                ("PUT", f"{name}?snapshots"),
                ("DELETE", f"{name}?snapshots&name=free"),
                ("POST", f"{name}?snapshots&name=free&lock-until={until}"),
                ("POST", f"{name}?snapshot-restore&name=free"),
                ("PUT", f"{name}?snapshot-schedules&name=daily&times=02%3A30&keep-last=1"),
                ("PUT", f"{name}-other", fork[1]),
            ):
                self.assertEqual(send(client, *request), 403, request)

        result = self.purge(owner.name, "--yes", status=1)
        kept = {item["id"]: item["reason"] for item in result["resources"] if item["action"] == "keep"}
        self.assertEqual(list(kept), [name])
        self.assertIn("snapshot named held is locked until", kept[name])
        self.enable(owner, True)
        eventually(lambda: self.works(s3), "the key works again")
        self.assertEqual([bucket["Name"] for bucket in s3.list_buckets()["Buckets"]], [name])
        self.assertEqual(s3.get_object(Bucket=f"{name}--at-held", Key="deed")["Body"].read(), b"deed")

    def sign_in(self, user):
        """Tokens from the second in which a project was disabled stay invalid."""
        token = self.store.token(user.name, "secret", {"project": {"id": user.project}})
        user.token = token if isinstance(token, str) else user.token
        return user if user.status("GET", "servers") == 200 else None

    def test_a_disabled_project_stands_still_and_goes_on(self):
        owner, outsider = self.admin.new_user(), self.admin.new_user()
        secret = self.secret(owner)
        owner("PUT", secret + "/acl", {"read": {"users": [self.user_id(outsider)]}})
        owner.new_volume(metadata={"keep": "yes"})
        schedule = self.schedule(owner)
        s3, robot = self.s3(owner), self.store_user(owner)
        site = remotes.Site(self.addCleanup)
        remotes.add_remote(self.store, "second", site, "--account", owner.project)
        source, copy = remotes.versioned(s3, "source"), remotes.versioned(site.s3, "copy")
        remotes.replicate(source, remotes.rule("second", "copy"))
        # Another project's writes go on, and show whether replication does.
        writer, path = {"X-Auth-Token": outsider.token}, f"/v1/AUTH_{owner.project}/source"
        settings = {"X-Container-Write": f"{outsider.project}:*", "X-Container-Meta-Temp-URL-Key": "key"}
        call(self.store.port, "POST", path, headers={"X-Auth-Token": owner.token, **settings})
        source.put_object(Key="first", Body=b"1")
        eventually(lambda: "first" in remotes.contents(copy), "replication works")
        expires = int(time.time()) + 3600
        signature = hmac.new(b"key", f"GET\n{expires}\n{path}/first".encode(), hashlib.sha256).hexdigest()
        link = f"{path}/first?temp_url_sig={signature}&temp_url_expires={expires}"

        def access():
            payload = outsider.status("GET", secret + "/payload")
            return self.works(s3), self.works(robot), call(self.store.port, "GET", link).status, payload

        def is_replicating():
            return re.search(
                rb"^ringfort_replication_backlog\{", call(self.store.port, "GET", "/metrics").body, re.MULTILINE
            )

        def make_due():
            self.sql("compute", f"UPDATE schedule SET next_at = 1 WHERE project_id = '{owner.project}'")
            query = f"SELECT next_at FROM schedule WHERE project_id = '{owner.project}'"
            eventually(lambda: self.sql("compute", query) != ["1"], "its time passes")
            return self.admin("GET", schedule + "/runs")["runs"]

        self.assertEqual(access(), (True, True, 200, 200))
        self.assertTrue(is_replicating())
        self.enable(owner, False)
        eventually(lambda: access() == (False, False, 401, 403), "all keys stop")
        eventually(lambda: not is_replicating(), "replication stops")
        self.assertEqual(call(self.store.port, "PUT", path + "/second", b"2", writer).status, 201)
        self.assertEqual((make_due(), self.admin.status("POST", schedule + "/runs")), ([], 409))
        self.assertNotIn("second", remotes.contents(copy))

        self.enable(owner, True)
        eventually(lambda: access() == (True, True, 200, 200), "all keys work again")
        self.assertEqual(len(make_due()), 1)
        eventually(lambda: "second" in remotes.contents(copy), "replication catches up", 120, pause=1)
        self.purge(owner.project, "--yes")
        self.assertEqual(remotes.contents(copy).keys(), {"first", "second"})

    def test_what_a_deleted_project_has_left(self):
        owner, outsider = self.admin.new_user(), self.admin.new_user()
        secret, spare = self.secret(owner), self.secret(owner)
        owner("PUT", secret + "/acl", {"read": {"users": [self.user_id(outsider)]}})
        owner.new_volume()
        self.s3(owner).create_bucket(Bucket="orphan")
        self.admin("DELETE", f"/identity/v3/projects/{owner.project}")
        self.assertEqual([api.status("GET", secret + "/payload") for api in (outsider, self.admin)], [404, 404])
        self.assertEqual(outsider("GET", "/key-manager/v1/secrets?acl_only=true")["secrets"], [])
        self.assertEqual([api.status("DELETE", spare) for api in (outsider, self.admin)], [404, 204])
        self.assertEqual(self.states()[owner.project], "deleted")
        self.assertEqual(self.purge(owner.name, "--dry-run")["id"], owner.project)

        eventually(lambda: self.is_suspended(owner.project), "its account is suspended")
        # As if that were long ago.
        self.sql("identity", f"DELETE FROM deleted_project WHERE id = '{owner.project}'")
        finding = f"{owner.project} (access key, bucket, secret, volume)"
        self.assertIn(finding, fresh_report(self.store))
        self.assertEqual(self.purge(owner.project, "--yes")["status"], "done")
        self.assertEqual(self.rows(owner.project), {})
        self.assertNotIn(owner.project, self.states())

    def is_suspended(self, project):
        return b" .service " in user_entries(self.store.data).get(f"{project}:group/ringfort.suspended", b"")

    def test_an_account_of_the_store_is_not_taken_for_a_project(self):
        account, data = uuid.uuid4().hex, ("--data", self.store.data)
        robot = self.store_user(types.SimpleNamespace(project=account))
        robot.create_bucket(Bucket=account)
        robot.put_object(Bucket=account, Key="o", Body=b"dear")
        purge, path = ("delete", account, "--purge", "--yes"), f"/identity/v3/projects/{account}/purge"
        self.assertIn(f"the user {account}:robot", self.command(*purge, status=1).stderr)
        self.assertEqual(self.admin.status("POST", path + "?unknown_project=true"), 409)
        self.assertEqual(robot.get_object(Bucket=account, Key="o")["Body"].read(), b"dear")

        ringfort("user", "delete", f"{account}:robot", *data)
        eventually(lambda: not self.works(robot), "the user is gone")
        self.assertIn("--unknown-project", self.command(*purge, status=1).stderr)
        self.assertEqual(self.admin.status("POST", path), 409)
        self.assertIn(f"Deleted bucket {account}", self.command(*purge, "--unknown-project").stderr)

    def test_creating_and_refusing(self):
        user = self.admin.new_user()
        self.assertIn("no user nobody", self.command("create", "shop", "--member", "nobody", status=1).stderr)
        shop = json.loads(self.command("create", "shop", "--member", user.name, "--json").stdout)["id"]
        member = ComputeAPI(self.store, self.store.cloud_port, user.name, "secret", "shop")
        # This creates its default security group.
        member("GET", "/networking/v2.0/security-groups")
        child = self.admin("POST", "/identity/v3/projects", {"project": {"name": "till", "parent_id": shop}})["project"]
        refusals = {
            "shop": "till is below it",
            "admin": "first project",
            "server-disks": "no project",
            "default": "domain",
            "": "empty",
        }
        for name, reason in refusals.items():
            self.assertIn(reason, self.command("delete", name, "--purge", "--yes", status=1).stderr)
        self.assertEqual(self.admin.status("POST", "/identity/v3/projects/server-disks/purge"), 404)
        self.assertEqual(self.states()[shop], "enabled")
        self.command("delete", child["id"])
        self.command("delete", "shop")
        self.assertEqual(self.rows(shop), {})


@full_only
class PostgreSQLProjectTests(OnPostgreSQL, ProjectTests):
    """The same as with files."""


if __name__ == "__main__":
    unittest.main()
