"""The audit log: what is recorded, who sees it, and what faults do to it."""
# run.py: level=ci part=cluster

import concurrent.futures
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import shutil
import socket
import socketserver
import subprocess
import time
import unittest
import unittest.mock
import uuid

import boto3
import botocore.config
import yaml
from botocore import xform_name
from botocore.exceptions import ClientError
from harness.alert_receivers import Receiver
from harness.cloud import Cloud
from harness.dashboard_client import Visitor
from harness.nodes import JoinTestCase
from harness.ringfort import BINARY, ROOT, Store, call, ringfort, ringfort_json, sign_in
from harness.s3 import connect
from harness.volume_api import VolumeAPI
from harness.waiting import eventually
from node.test_clock import DAY, checks, shift

QUICK = ("env", "RINGFORT_TEST_AUDIT_SECONDS=1")
# POSTs that only read.
QUERIES = re.compile(r"/metric/v1/(search/|aggregat)|/alarming/v2/query/")
FORGED = {"X-Ringfort-Operator-Token": "MSAgbWFsbG9yeQ.AAAA"}
# Preloaded into the server: each write of the journal takes a second.
SLOW_JOURNAL = r"""
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t pwrite(int file, const void *bytes, size_t count, off_t offset) {
    if (count > 7 && memcmp(bytes, "{\"id\":\"", 7) == 0) sleep(1);
    return syscall(SYS_pwrite64, file, bytes, count, offset);
}
"""

# Keeps a copy of what each sync of a journal has made durable, beside the data directory.
SYNCED_JOURNAL = r"""
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int file) {
    char link[64], path[4096] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 32) > 0 && strstr(path, "/audit/") && strstr(path, ".log")) {
        FILE *journal = fopen(path, "r");
        strcpy(strstr(path, "/audit/"), "/../synced");
        FILE *copy = fopen(path, "a");
        for (int byte; (byte = fgetc(journal)) != EOF;) fputc(byte, copy);
        fclose(journal);
        fclose(copy);
    }
    return syscall(SYS_fdatasync, file);
}
"""


def search(node, **filters):
    options = [word for name, value in filters.items() for word in (f"--{name.replace('_', '-')}", value)]
    return ringfort_json("audit", "--data", node.data, "--limit", 100_000, *options)["records"]


def brief(records, *fields):
    """Oldest first."""
    return [tuple(record.get(field) for field in fields) for record in reversed(records)]


def routes(*methods):
    """The method, path and version header of each route in the API descriptions."""
    for file in sorted((ROOT / "Documentation/api").glob("*.yaml")):
        for route, item in yaml.load(file.read_text(), yaml.CSafeLoader)["paths"].items():
            for method in sorted(item.keys() & set(methods)):
                version = {"OpenStack-API-Version": f"{file.stem} {item[method].get('x-until', 'latest')}"}
                yield method.upper(), f"/{file.stem}{route}", version


def verify(node, *options):
    done = ringfort("audit", "verify", "--json", "--data", node.data, *options, check=False)
    report = json.loads(done.stdout)
    assert done.returncode == (0 if report["intact"] else 1), done
    return report


def aws(store, service, access_key=None, secret=None):
    facts = store.credentials()
    return boto3.client(
        service,
        endpoint_url=facts["AWS_ENDPOINT_URL"],
        aws_access_key_id=access_key or facts["AWS_ACCESS_KEY_ID"],
        aws_secret_access_key=secret or facts["AWS_SECRET_ACCESS_KEY"],
        region_name=facts["AWS_DEFAULT_REGION"],
        config=botocore.config.Config(parameter_validation=False, retries={"total_max_attempts": 1}),
    )


class CloudTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = Cloud()
        cls.addClassCleanup(cls.cloud.remove)
        cls.cloud.start()
        cls.admin = cls.cloud.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})

    def send(self, method, path, token, body=None, **headers):
        headers |= {"X-Auth-Token": token, "Content-Type": "application/json"}
        return call(self.cloud.cloud_port, method, path, None if body is None else json.dumps(body), headers)

    def member(self, role="member"):
        """The name of a new user, which is also that of their project; the project's id; and their token."""
        name, ask = uuid.uuid4().hex, self.cloud.ask
        project = ask("POST", "/v3/projects", self.admin, {"project": {"name": name}})[2]["project"]["id"]
        user = {"name": name, "password": "hunter2-s3cret", "default_project_id": project}
        user = ask("POST", "/v3/users", self.admin, {"user": user})[2]["user"]["id"]
        role = ask("GET", f"/v3/roles?name={role}", self.admin)[2]["roles"][0]["id"]
        ask("PUT", f"/v3/projects/{project}/users/{user}/roles/{role}", self.admin)
        return name, project, self.cloud.token(name, "hunter2-s3cret", {"project": {"id": project}})

    def test_every_route_that_changes_something_is_recorded(self):
        project = self.cloud.ask("GET", "/v3/projects?name=admin", self.admin)[2]["projects"][0]["id"]
        sent = {}
        for method, route, version in routes("post", "put", "patch", "delete"):
            path = re.sub(r"{.*?}", str(uuid.uuid4()), route.replace("{project}", project))
            response = self.send(method, path, self.admin, **version, **FORGED)
            if not QUERIES.match(path):
                sent[response.headers["x-openstack-request-id"]] = (method, path, response.status)
        self.assertGreater(len(sent), 500)
        self.assertEqual([route for route in sent.values() if route[2] == 500], [])
        records = search(self.cloud)
        self.assertEqual([r for r in records if r.get("request_id") in sent and "operator" in r], [])
        found = {r.get("request_id"): (r.get("method"), r.get("resource"), r.get("status")) for r in records}
        missing = [route for id, route in sent.items() if found.get(id) != (route[0], route[1].rstrip("/"), route[2])]
        self.assertEqual(missing, [])

    def test_every_route_of_a_resource_names_it_to_its_project(self):
        name, project, token = self.member()
        made = {}
        for collection, envelope, fields in (
            ("/volume/v3/volumes", "volume", {"size": 1}),
            ("/networking/v2.0/networks", "network", {}),
            ("/networking/v2.0/routers", "router", {}),
            ("/networking/v2.0/security-groups", "security_group", {}),
            ("/compute/v2.1/os-server-groups", "server_group", {"policies": ["affinity"]}),
            ("/image/v2/images", None, {}),
            ("/key-manager/v1/secrets", None, {}),
        ):
            body = {"name": name, **fields}
            view = json.loads(self.send("POST", collection, token, {envelope: body} if envelope else body).body)
            view = view.get(envelope, view)
            made[collection] = view.get("id") or view["secret_ref"].rpartition("/")[2]
        sent = {}
        # A resource's own deletion comes last.
        ordered = sorted(routes("get", "post", "put", "patch", "delete"), key=lambda r: (r[0] == "DELETE", -len(r[1])))
        for method, route, version in ordered:
            collection, _, rest = route.partition("/{")
            if collection not in made or not rest:
                continue
            path = f"{collection}/{made[collection]}" + re.sub(r"{.*?}", "x", rest.partition("}")[2])
            response = self.send(method, path, self.admin, **version)
            if response.status < 400 or (method != "GET" and response.status not in (401, 403, 406)):
                sent[response.headers["x-openstack-request-id"]] = (method, path)
        self.assertGreater(len(sent), 30)
        found = {record.get("request_id") for record in search(self.cloud, project=project, resource=name)}
        self.assertEqual([route for id, route in sent.items() if id not in found], [])

    def test_a_volume_s_history_a_secret_s_reader_and_a_purge_s_operator(self):
        (name, project, token), (taker, other, eve) = self.member(), self.member()
        api = VolumeAPI(self.cloud, self.cloud.cloud_port)

        def post(path, token, envelope, **fields):
            return next(iter(json.loads(self.send("POST", path, token, {envelope: fields}).body).values()))

        volume = post("/volume/v3/volumes", token, "volume", size=1, name=f"disk-{name}")["id"]
        api.wait("volume", volume)
        offer = post("/volume/v3/os-volume-transfer", token, "transfer", volume_id=volume)
        post(f"/volume/v3/os-volume-transfer/{offer['id']}/accept", eve, "accept", auth_key=offer["auth_key"])
        api.wait("volume", post("/volume/v3/volumes", eve, "volume", size=1, source_volid=volume)["id"])
        for text in (volume, f"disk-{name}"):
            changes = [record for record in search(self.cloud, resource=text) if record["method"] == "POST"]
            self.assertEqual(
                brief(changes, "user", "project"), [(name, project)] * 2 + [(taker, project), (taker, other)]
            )

        user = self.cloud.ask("GET", f"/v3/users?name={name}", self.admin)[2]["users"][0]["id"]
        pairs = f"/identity/v3/users/{user}/credentials/OS-EC2"
        pair = json.loads(self.send("POST", pairs, token, {"tenant_id": project}).body)["credential"]
        self.send("GET", "/identity/v3/credentials", self.admin)
        seen = self.send("GET", f"/store/v1/audit-records?owner={user}&resource={pair['access']}", token).body
        self.assertEqual(brief(json.loads(seen)["records"], "user", "project"), [(name, project), ("admin", project)])
        self.assertNotIn(pair["secret"], seen.decode())
        self.assertEqual(self.send("GET", f"/store/v1/audit-records?owner={user}&all_projects=1", eve).status, 403)

        self.send("PATCH", f"/identity/v3/users/{user}", self.admin, {"user": {"enabled": False}})
        self.assertEqual(search(self.cloud, resource=name, action="update_user")[0]["changes"], "enabled=false")
        network = post("/networking/v2.0/networks", eve, "network", name=f"net-{name}")["id"]
        with unittest.mock.patch.dict(os.environ, SUDO_USER="carol"):
            ringfort("project", "delete", other, "--purge", "--yes", "--data", self.cloud.data, timeout=180)
        purged = search(self.cloud, user="carol", resource=network)
        self.assertEqual(set(brief(purged, "action", "project")), {("identity:purge_project", other)})

    def test_exports_and_changes_by_get_are_recorded_and_projects_are_found_by_name(self):
        name, project, token = self.member()
        made = self.send("POST", "/volume/v3/volumes", token, {"volume": {"size": 1}})
        volume, api = json.loads(made.body)["volume"]["id"], VolumeAPI(self.cloud, self.cloud.cloud_port)
        api.wait("volume", volume)
        api.read(volume, 512)
        self.assertIn(("volume export", project), brief(search(self.cloud, resource=volume), "action", "project"))
        self.assertEqual({record["project"] for record in search(self.cloud, project=name)}, {project})
        spec = api("POST", "qos-specs", {"qos_specs": {"name": name}})["qos_specs"]["id"]
        api("GET", f"qos-specs/{spec}/associate?vol_type_id={api.make_type(name)}")
        api("GET", f"qos-specs/{spec}/disassociate_all")
        self.assertEqual(brief(search(self.cloud, resource=f"{spec}/"), "method"), [("GET",)] * 2)

    def test_a_project_sees_its_own_records(self):
        (name, project, token), (_, other, _) = self.member(), self.member()
        made = self.send("POST", "/networking/v2.0/networks", token, {"network": {"name": "n"}})
        network = json.loads(made.body)["network"]["id"]
        self.send("PUT", f"/networking/v2.0/networks/{network}", token, {"network": {"name": "m"}})
        self.send("POST", "/compute/v2.1/servers/none/action", token, {"os-stop": None})
        self.send("GET", "/identity/v3/users", token)
        self.send("GET", "/networking/v2.0/networks", token)
        call(self.cloud.port, "PUT", f"/v1/AUTH_{project}/mine", headers={"X-Auth-Token": token})

        def read(query, token=token):
            response = self.send("GET", f"/store/v1/audit-records?{query}", token)
            return json.loads(response.body) if response.status == 200 else response.status

        *records, grant = read("")["records"]
        self.assertEqual(brief([grant], "user", "action"), [("admin", "identity:create_grant")])
        self.assertEqual(
            brief(records, "service", "result", "created", "detail"),
            [
                ("identity", "success", None, None), ("networking", "success", network, None),
                ("networking", "success", None, "name"), ("compute", "failure", None, None),
                ("identity", "refused", None, None), ("swift", "success", None, None),
            ],
        )  # fmt: skip
        self.assertEqual(set(brief(records, "user", "project", "address")), {(name, project, "127.0.0.1")})
        self.assertEqual(records[-1]["action"], "identity:authenticate")
        self.assertTrue(records[2]["action"].endswith(":os-stop"), records[2])
        self.assertEqual(len(read(f"resource={network}")["records"]), 2)
        self.assertEqual(read(f"limit=4&marker={read('limit=2')['next']}")["records"], records[2:])
        self.assertEqual(read(f"project={project}", self.admin)["records"], [*records, grant])
        self.assertEqual([read(f"project={other}"), read("all_projects=1")], [403] * 2)
        self.assertTrue(read("", self.member("reader")[2])["records"])
        self.assertEqual({read(query) for query in ("limit=0", "since=soon", "result=x", "marker=x", "who=x")}, {400})

        visitor = Visitor(self.cloud.cloud_port)
        visitor.submit(visitor.get(""), user=name, password="hunter2-s3cret")
        page = visitor.get("audit", resource=network, until="2200-01-01")
        self.assertEqual((page.status, page.errors, page.main.text.count("/networking/v2.0/networks")), (200, [], 2))
        self.assertNotIn(other, visitor.get("audit", all="1").main.text)
        self.assertEqual(visitor.post("sign-out", csrf="stale").status, 403)
        eventually(lambda: search(self.cloud, service="dashboard", user=name), "the dashboard's refusal is recorded")

    def test_a_project_sees_what_an_administrator_does_to_it(self):
        (_, project, token), (_, _, stranger) = self.member(), self.member()
        neutron, sent = "/networking/v2.0", []

        def make(path, body):
            return json.loads(self.send("POST", path, token, body).body)

        def change(method, path, body=None):
            response = self.send(method, path, self.admin, body)
            self.assertLess(response.status, 300, response.body)
            sent.append((method, path, "admin", project, "admin"))
            return json.loads(response.body or "null")

        def read(token):
            records = json.loads(self.send("GET", "/store/v1/audit-records", token).body)["records"]
            return brief(records[: len(sent)], "method", "resource", "user", "project", "user_project")

        group = make(f"{neutron}/security-groups", {"security_group": {"name": "g"}})["security_group"]["id"]
        volume = make("/volume/v3/volumes", {"volume": {"size": 1}})["volume"]["id"]
        image = make("/image/v2/images", {"name": "i"})["id"]
        rule = {"security_group_rule": {"security_group_id": group, "direction": "ingress"}}
        rule = change("POST", f"{neutron}/security-group-rules", rule)["security_group_rule"]["id"]
        change("DELETE", f"{neutron}/security-group-rules/{rule}")
        self.assertEqual(self.send("DELETE", f"{neutron}/security-groups/{group}", stranger).status, 404)
        change("DELETE", f"/compute/v2.1/os-security-groups/{group}")
        change("POST", f"{neutron}/networks", {"network": {"project_id": project}})
        change("PUT", f"/volume/v3/admin/volumes/{volume}", {"volume": {"name": "renamed"}})
        change("DELETE", f"/image/v2/images/{image}")
        change("PUT", f"/compute/v2.1/os-quota-sets/{project}", {"quota_set": {"cores": 3}})
        self.assertEqual((read(token), read(self.admin)), (sent, sent))

    def test_the_name_of_a_stack_does_not_decide_whose_record_it_is(self):
        def create(name, project, token):
            body = {"stack_name": name, "template": {"heat_template_version": "2018-08-31"}}
            return json.loads(self.send("POST", f"/orchestration/v1/{project}/stacks", token, body).body)["stack"]["id"]

        (_, project, token), (_, *other) = self.member(), self.member()
        # A name begins with a letter.
        name = next(id for number in range(90) if (id := create(f"s{number}", *other))[0].isalpha())
        path = f"/orchestration/v1/admin/stacks/{name}/{create(name, project, token)}"
        self.send("DELETE", path, self.admin)
        self.assertEqual(brief(search(self.cloud, resource=path), "project"), [(project,)])

    def test_a_change_of_password_names_its_user(self):
        name, _, _ = self.member()
        user = self.cloud.ask("GET", f"/v3/users?name={name}", self.admin)[2]["users"][0]["id"]
        path = f"/identity/v3/users/{user}/password"
        self.send("POST", path, "", {"user": {"original_password": "hunter2-s3cret", "password": "other-s3cret"}})
        self.assertEqual(brief(search(self.cloud, resource=path), "user", "user_id", "status"), [(name, user, 204)])

    def test_a_wrong_signature_and_a_command_name_their_user(self):
        name, project, token = self.member()
        user = self.cloud.ask("GET", f"/v3/users?name={name}", self.admin)[2]["users"][0]["id"]
        pair = self.cloud.ask("POST", f"/v3/users/{user}/credentials/OS-EC2", token, {"tenant_id": project})[2]
        with self.assertRaises(ClientError):
            aws(self.cloud, "s3", pair["credential"]["access"], "wrong").list_buckets()
        self.assertEqual(brief(search(self.cloud, user=name, result="refused"), "user_id"), [(user,)])
        ringfort("user", "disable", "--data", self.cloud.data, name)
        records = search(self.cloud, resource=user, service="command")
        self.assertEqual(brief(records, "action", "project"), [("user disable", project)])

    def test_a_member_reads_the_encryption_of_their_project_without_a_refusal(self):
        name, project, _ = self.member()
        variables = {"OS_AUTH_URL": self.cloud.variables()["OS_AUTH_URL"], "OS_PROJECT_ID": project}
        with unittest.mock.patch.dict(os.environ, variables, OS_USERNAME=name, OS_PASSWORD="hunter2-s3cret"):
            self.assertEqual(ringfort_json("project", "encryption", name), {"id": project, "required": False})
        self.assertEqual(search(self.cloud, user=name, result="refused"), [])

    def test_no_secret_is_recorded(self):
        name, _, token = self.member()
        self.assertEqual([self.cloud.token(name, "wrong-s3cret"), self.cloud.token("typed-s3cret", "x")], [401, 401])
        secret = {"payload": "stored-s3cret", "payload_content_type": "text/plain"}
        path = json.loads(self.send("POST", "/key-manager/v1/secrets", token, secret).body)["secret_ref"]
        path = path[path.index("/key-manager") :]
        self.assertEqual(self.send("GET", f"{path}/payload", token, Accept="text/plain").body, b"stored-s3cret")
        self.send(
            "GET",
            "/compute/v2.1/os-console-auth-tokens/console-s3cret?x=s3cret",
            "token-s3cret",
            **{"OpenStack-API-Version": "compute latest"},
        )
        self.assertEqual(brief(search(self.cloud, resource=path), "method"), [("POST",), ("GET",)])
        self.assertEqual(len(search(self.cloud, user=name, action="authenticate", result="refused")), 1)
        self.assertEqual(len(search(self.cloud, resource="os-console-auth-tokens/***")), 1)
        self.assertNotRegex(json.dumps(search(self.cloud)), f"s3cret|{token}|{self.admin}")


class StoreTests(unittest.TestCase):
    """Without the cloud's services."""

    @classmethod
    def setUpClass(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        cls.store.prefix = QUICK
        cls.store.start()
        cls.s3 = connect(cls.store)

    def setUp(self):
        self.swift = self.store.client()

    def set(self, name, value):
        ringfort("settings", "set", "--data", self.store.data, name, value)
        self.addCleanup(ringfort, "settings", "unset", "--data", self.store.data, name)

    def test_every_change_of_s3_iam_and_sts_is_recorded(self):
        sent = {}
        for service in ("s3", "iam", "sts"):
            client = aws(self.store, service)
            model = client.meta.service_model
            for name in model.operation_names:
                http = model.operation_model(name).http
                if service == "s3":
                    is_change = http["method"] in ("PUT", "DELETE") and "{Key" not in http["requestUri"]
                else:
                    is_change = name.endswith("Token") or not name.startswith(("Get", "List"))
                if not is_change:
                    continue
                arguments = {"Bucket": "routes"} if service == "s3" else {}
                if service == "s3":
                    self.swift("PUT", "/routes")
                try:
                    response = getattr(client, xform_name(name))(**arguments)
                except ClientError as error:
                    response = error.response
                sent[response["ResponseMetadata"]["HTTPHeaders"]["x-trans-id"]] = name
        self.assertGreater(len(sent), 100)
        found = {record.get("request_id") for record in search(self.store)}
        self.assertEqual([name for id, name in sent.items() if id not in found], [])

    def test_users_keys_and_refusals(self):
        iam, admin = aws(self.store, "iam"), self.store.credentials()["ST_USER"]
        iam.create_user(UserName="carl")
        key = iam.create_access_key(UserName="carl")["AccessKey"]
        iam.get_user(UserName="carl")
        self.s3.create_bucket(Bucket="private")
        for secret in (key["SecretAccessKey"], "wrong-s3cret"):
            with self.assertRaises(ClientError):
                aws(self.store, "s3", key["AccessKeyId"], secret).get_object(Bucket="private", Key="a\nb")
        self.assertEqual(sign_in(self.store.port, "typed:s3cret", "s3cret").status, 401)
        self.swift("POST", "/private", headers={"X-Container-Meta-Temp-URL-Key": "s3cret"})
        self.swift("POST", "?bulk-delete", "private", {"Content-Type": "text/plain"})
        carl = admin.split(":")[0] + ":carl"
        self.assertEqual(
            brief(search(self.store, resource="UserName=carl"), "action", "user"),
            [("CreateUser", admin), ("CreateAccessKey", admin)],
        )
        self.assertEqual(
            brief(search(self.store, resource="private"), "action", "user", "result", "resource", "detail"),
            [
                ("CreateBucket", admin, "success", "private", None),
                ("GetObject", carl, "refused", "private/a%0Ab", "AccessDenied"),
                ("GetObject", carl, "refused", "private/a%0Ab", "SignatureDoesNotMatch"),
                ("PostContainer", admin, "success", "private", "x-container-meta-temp-url-key"),
                ("BulkDelete", admin, "success", "private", None),
            ],
        )
        self.assertEqual(
            brief(search(self.store, action="Authenticate")[:2], "user", "result"),
            [(admin, "success"), (None, "refused")],
        )
        text = json.dumps(search(self.store))
        self.assertFalse("s3cret" in text or key["SecretAccessKey"] in text or self.swift.token in text)

    def test_objects_are_recorded_where_the_bucket_asks(self):
        with unittest.mock.patch.dict(os.environ, SUDO_USER="carol"):
            ringfort("bucket", "create", "watched", "--audit-objects", "on", "--data", self.store.data)
        by_carol = brief(search(self.store, user="carol", resource="watched"), "service", "changes")
        self.assertEqual({service for service, _ in by_carol}, {"s3", "swift"})
        self.assertIn("x-container-meta-audit-objects=on", str(by_carol))
        self.assertIs(ringfort_json("bucket", "show", "watched", "--data", self.store.data)["audit_objects"], True)
        self.s3.create_bucket(Bucket="plain")
        for bucket in ("watched", "plain"):
            self.s3.put_object(Bucket=bucket, Key="o", Body=bytes(1 << 20))
            self.assertEqual(len(self.swift("GET", f"/{bucket}/o").body), 1 << 20)
            self.s3.copy_object(Bucket="plain", Key="copy", CopySource=f"{bucket}/o")
            self.swift("COPY", f"/{bucket}/o", headers={"Destination": "plain/copy"})
            self.s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": "o"}]})
        self.assertEqual(
            brief(search(self.store, resource="watched/o"), "service", "action", "result"),
            [
                ("s3", "PutObject", "success"), ("swift", "GetObject", "success"), ("s3", "CopyObject", "allowed"),
                ("swift", "CopyObject", "allowed"), ("s3", "DeleteObjects", "success"),
            ],
        )  # fmt: skip
        self.assertEqual(brief(search(self.store, resource="plain"), "action"), [("CreateBucket",)])

    def test_indirect_reads_are_recorded(self):
        ringfort("bucket", "create", "lent", "--audit-objects", "on", "--data", self.store.data)
        ringfort("user", "create", "outside:eve", "--key", "k", "--role", ".admin", "--data", self.store.data)
        eve = connect(self.store, "outside:eve", "k")
        self.addCleanup(eve.close)
        for key in ("copied", "part", "linked", "static", "dynamic"):
            self.s3.put_object(Bucket="lent", Key=key, Body=b"x", ACL="authenticated-read")
        eve.create_bucket(Bucket="taken")
        eve.copy_object(Bucket="taken", Key="k", CopySource="lent/copied")
        upload = eve.create_multipart_upload(Bucket="taken", Key="k")["UploadId"]
        eve.upload_part_copy(Bucket="taken", Key="k", UploadId=upload, PartNumber=1, CopySource="lent/part")
        self.swift("PUT", "/pointers")
        self.swift("PUT", "/pointers/linked", b"", {"X-Symlink-Target": "lent/linked"})
        self.swift("PUT", "/pointers/static?multipart-manifest=put", b'[{"path": "lent/static"}]')
        self.swift("PUT", "/pointers/dynamic", b"", {"X-Object-Manifest": "lent/dynamic"})
        for key in ("linked", "static", "dynamic"):
            self.assertEqual(self.swift("GET", f"/pointers/{key}").body, b"x")
        reads = {"copied": "CopyObject", "part": "UploadPartCopy"}
        for key in ("copied", "part", "linked", "static", "dynamic"):
            found = brief(search(self.store, resource=f"lent/{key}"), "action", "result")
            self.assertEqual(found.count((reads.get(key, "GetObject"), "allowed")), 1, (key, found))

    def test_commands(self):
        data = ("--data", self.store.data)
        ringfort("user", "create", "photos:ann", "--role", ".admin", "--key", "s3cret-key", *data)
        ringfort("user", "list", *data)
        ringfort("user", "delete", "photos:nobody", *data, check=False)
        for value in ("ftp://s3cret", "syslog://host/s3cret", "https://host/ s3cret"):
            done = ringfort("settings", "set", "audit.forward", value, *data, check=False)
            self.assertEqual((done.returncode, "s3cret" in done.stderr), (1, False))
        self.assertEqual(
            brief(search(self.store, service="command", action="user"), "action", "resource", "result"),
            [
                ("user add", "name=photos:ann key=*** roles=.admin", "success"),
                ("user remove", "name=photos:nobody", "failure"),
            ],
        )
        self.assertEqual(len(search(self.store, service="command", project="photos")), 2)
        self.assertNotIn("s3cret", json.dumps(search(self.store, service="command")))

        # It waits for somebody to read the pipe.
        os.mkfifo(self.store.scratch / "pipe")
        policy = [BINARY, "user", "policy", "set", "photos:ann", "p", self.store.scratch / "pipe", *data]
        with subprocess.Popen(policy) as command, open(self.store.scratch / "pipe", "w"):
            command.kill()
        self.assertEqual(brief(search(self.store, action="user policy"), "result"), [("unknown",)])

        self.set("audit.requests", "no")
        self.swift("PUT", "/unseen")
        self.assertEqual(search(self.store)[0]["resource"], "name=audit.requests value=no")

    def test_a_webhook_gets_what_it_has_missed(self):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                lines = self.rfile.read(int(self.headers["Content-Length"])).splitlines()
                is_taken = hook.is_up and self.headers["Authorization"] == "Bearer t0ken"
                hook.received += map(json.loads, lines) if is_taken else []
                self.send_response_only(204 if is_taken else 500)
                self.end_headers()

        hook = Receiver(self.addCleanup, Handler)
        hook.is_up = False
        self.set("audit.forward", f"http://127.0.0.1:{hook.port}/in token=t0ken")
        self.swift("PUT", "/hooked")
        (record,) = search(self.store, resource="hooked")
        eventually(lambda: "audit-forwarding" in checks(self.store), "doctor reports it", pause=0.5)
        hook.is_up = True
        eventually(lambda: record in hook.received, "the record arrives")
        eventually(lambda: "audit-forwarding" not in checks(self.store), "doctor is content")

    def test_syslog(self):
        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                self.server.received += self.rfile.read().decode().splitlines()

        message = re.compile(r'<110>1 \d{4}-\S+Z \S+ ringfort - audit - {"id".*"resource":"logged".*}')
        server = Receiver(self.addCleanup, Handler)
        self.set("audit.forward", f"syslog+tcp://127.0.0.1:{server.port}")
        self.swift("PUT", "/logged")
        eventually(lambda: any(map(message.fullmatch, server.received)), "the record arrives by TCP")
        with socket.socket(type=socket.SOCK_DGRAM) as receiver:
            receiver.bind(("127.0.0.1", 0))
            receiver.settimeout(60)
            self.set("audit.forward", f"syslog://127.0.0.1:{receiver.getsockname()[1]}")
            self.swift("DELETE", "/logged")
            eventually(lambda: message.fullmatch(receiver.recv(65536).decode()), "the record arrives by UDP", pause=0)


class FaultTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)

    def test_a_crash_loses_no_acknowledged_change_and_a_flood_is_counted(self):
        store = self.store.start()
        for name, sync in (("written", "no"), ("synced", "yes")):
            ringfort("settings", "set", "audit.sync", sync, "--data", store.data)
            self.assertEqual(store.client()("PUT", f"/{name}").status, 201)
            store.kill()
            ringfort("user", "create", f"offline:{name}", "--data", store.data)
            store.start()
            self.assertEqual(brief(search(store, resource=name), "action"), [("PutContainer",), ("user add",)])
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", store.port)) as stranger:
            for _ in range(1000):
                stranger.request("GET", "/v1/AUTH_x/c/o")
                stranger.getresponse().read()
        store.stop()
        store.start()
        refusals = search(store, result="refused")
        self.assertLess(len(refusals), 250)
        self.assertEqual(sum(record.get("count", 1) for record in refusals), 1000)
        self.assertEqual([record["action"] for record in search(store, service="node")].count("node:stop"), 1)
        self.assertEqual(verify(store)["problems"], [])

    def start_with(self, source):
        library = self.store.scratch / "preloaded.so"
        build = ["clang", "-shared", "-fPIC", "-x", "c", "-", "-o", library]
        subprocess.run(build, input=source, text=True, check=True)
        self.store.prefix = ("env", f"LD_PRELOAD={library}")
        return self.store.start()

    @unittest.skipUnless(shutil.which("clang"), "needs clang")
    def test_a_change_is_acknowledged_only_when_its_record_is_on_disk(self):
        swift = self.start_with(SYNCED_JOURNAL).client()
        for number in range(10):
            self.assertEqual(swift("PUT", f"/durable{number}").status, 201)
            self.assertIn(f"durable{number}", (self.store.data.parent / "synced").read_text())

    @unittest.skipUnless(shutil.which("clang"), "needs clang")
    def test_queued_changes_share_the_writes_of_a_slow_journal(self):
        store = self.start_with(SLOW_JOURNAL)
        swift = store.client()
        swift("PUT", "/busy")
        headers = {"X-Auth-Token": swift.token}
        paths = ["/v1/AUTH_admin", "/v1/AUTH_admin/busy"] * 14
        with concurrent.futures.ThreadPoolExecutor(len(paths)) as pool:
            statuses = set(pool.map(lambda path: call(store.port, "POST", path, headers=headers).status, paths))
        self.assertEqual((statuses, len(search(store, action="Post"))), ({204}, len(paths)))

    def test_until_finds_a_record_that_was_stored_much_later(self):
        store = self.store.start()
        store.stop()
        ringfort("user", "create", "photos:early", "--data", store.data)
        shift(store, DAY)
        self.assertEqual(len(search(store, until="2200-01-01T00:00:00Z", action="node:start")), 2)
        noon = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + DAY / 2))
        self.assertEqual(brief(search(store, until=noon), "action")[-2:], [("node:stop",), ("user add",)])
        self.assertEqual(verify(store)["problems"], [])

    def test_retention_waits_for_a_trusted_time(self):
        store = self.store
        store.prefix = QUICK
        store.start()
        swift = store.client()
        for number in range(12):
            swift("PUT", f"/c{number}")
            search(store)
        shift(store, 400 * DAY)
        # The first pass is due a second after the start, like the first batch.
        eventually(lambda: not list((store.data / "audit").glob("*.log")), "the node stores its start")
        self.assertEqual(len(search(store, resource="c0")), 1)
        ringfort("clock", "confirm", "--data", store.data)
        shift(store, 400 * DAY)
        eventually(lambda: not search(store, resource="c0"), "the oldest record expires")
        report = verify(store)
        self.assertTrue(report["intact"] and report["expired_before"] and report["batches"] >= 10, report)

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_full_disk_stops_no_delete_and_loses_nothing(self):
        store = self.store
        disk, journal = store.scratch / "small", store.data / "audit"
        disk.mkdir()
        store.arguments += ["--replicas", "1", "--device", str(disk)]
        # The mount exists only for the server.
        mount = f'mount -t tmpfs -o size=400m none {disk}; exec "$@"'
        store.prefix = [*QUICK, "unshare", "-m", "sh", "-ec", mount, "-"]
        store.start()
        swift, ballast = store.client(), pathlib.Path(f"/proc/{store.process.pid}/root{disk}/ballast")
        swift("PUT", "/full", headers={"X-Container-Meta-Audit-Objects": "true"})
        swift("PUT", "/full/o", b"x")

        def is_full():
            if (room := shutil.disk_usage(ballast.parent).free - (28 << 20)) > 1 << 20:
                with ballast.open("ab") as file:
                    os.posix_fallocate(file.fileno(), file.tell(), room)
                return False
            return swift("PUT", "/full/probe", b"x").status >= 500

        eventually(is_full, "the store is full", pause=1)
        self.assertEqual(swift("DELETE", "/full/o").status, 204)
        eventually(lambda: "audit-late" in checks(store), "doctor reports it", pause=1)
        self.assertTrue(ringfort_json("audit", "--data", store.data)["warnings"] and list(journal.glob("*.log")))
        ballast.unlink()
        eventually(lambda: search(store, action="DeleteObject", resource="full/o"), "the record is stored", pause=1)
        self.assertNotIn("audit-late", checks(store))
        self.assertEqual(verify(store)["problems"], [])


class ClusterTests(JoinTestCase):
    def test_every_node_has_a_chain(self):
        one = self.nodes[0]
        two = self.node("two").join(one.token("--role", "storage"))
        three = self.node("three").join(one.token("--role", "proxy"))
        with contextlib.closing(three.client()) as client:
            eventually(lambda: client("PUT", "/far").status < 300, "the new proxy serves")
        ringfort("user", "create", "photos:ann", "--data", two.data)
        eventually(lambda: verify(one)["intact"], "all nodes store their records")
        self.assertEqual(search(two, resource="far")[0]["node"], "three")
        self.assertEqual(brief(search(three, action="user add"), "node"), [("two",)])

        report, checkpoint = verify(one), self.scratch / "checkpoint.json"
        self.assertEqual({head["node"] for head in report["heads"]}, {"one", "two", "three"})
        # As PowerShell saves a command's output.
        checkpoint.write_text(json.dumps(report), encoding="utf-16")
        self.assertTrue(verify(two, "--against", checkpoint)["intact"])
        report["heads"][0]["sequence"] += 100
        checkpoint.write_text(json.dumps(report))
        self.assertRegex(verify(two, "--against", checkpoint)["problems"][0], "was removed")
        three.kill()
        self.assertRegex(verify(one)["problems"][0], "The newest records of three may be missing")

    def test_a_removed_node_leaves_its_last_records(self):
        one = self.nodes[0]
        leaving = self.node("leaving").join(one.token("--role", "proxy"))
        with contextlib.closing(leaving.client()) as client:
            eventually(lambda: client("PUT", "/last").status < 300, "the new proxy serves")
        ringfort("node", "remove", "leaving", "--data", one.data)
        leaving.kill()
        self.assertEqual(search(one, resource="last")[0]["node"], "leaving")
