"""What applications keep using when a store takes MinIO's place: version ids, temporary keys and webhooks."""
# run.py: level=ci part=s3

import hashlib
import http.server
import itertools
import json
import re
import subprocess
import threading
import unittest
import urllib.parse
import uuid

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from harness import minio
from harness.operating import run, s3_client, scratch_directory
from harness.ringfort import Client, Process, call, free_port
from harness.s3 import Bucket
from harness.waiting import eventually

ROOT = ("root-user", "a-long-root-password")
TOKEN = "a-token-for-the-hook"


class Consumer(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        document = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.posts.append((self.path, self.headers["Authorization"], document))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def outcome(operation, **arguments):
    try:
        operation(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "OK"


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


def statement(effect, action, resource, **more):
    return {"Effect": effect, "Action": [action], "Resource": [f"arn:aws:s3:::{resource}"], **more}


@unittest.skipUnless(minio.PROGRAM and minio.CLIENT, "needs MinIO and mc")
class ApplicationTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch_directory(cls.addClassCleanup)
        cls.hook = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Consumer)
        cls.hook.posts = []
        threading.Thread(target=cls.hook.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.hook.server_close)
        cls.addClassCleanup(cls.hook.shutdown)
        cls.url = f"http://127.0.0.1:{cls.hook.server_port}"
        cls.minio = minio.Server(cls.scratch, cls.addClassCleanup, *ROOT)
        cls.port, cls.data = free_port(), cls.scratch / "volume/.ringfort"
        words = ["minio", "server", cls.scratch / "volume", "--address", f"127.0.0.1:{cls.port}"]
        cls.server = Process(words, cls.scratch, "server")
        cls.addClassCleanup(cls.server.kill)
        (cls.scratch / "token").write_text(TOKEN + "\n")
        cls.start(**cls.webhook("new", AUTH_TOKEN="Basic YTpi"), MINIO_NOTIFY_KAFKA_ENABLE_SCAN="on")
        cls.ports = {"old": cls.minio.port, "new": cls.port}
        cls.variables = {
            f"MC_HOST_{name}": f"http://{':'.join(ROOT)}@127.0.0.1:{port}" for name, port in cls.ports.items()
        }
        cls.variables["HOME"] = str(cls.scratch)

    @classmethod
    def webhook(cls, name, **more):
        """The variables of two targets: one without a name, and SCAN, whose token is in a file."""
        values = {"ENABLE": "on", "ENDPOINT": f"{cls.url}/{name}/default", **more}
        values |= {"ENABLE_SCAN": "on", "ENDPOINT_SCAN": f"{cls.url}/{name}/scan"}
        values |= {"AUTH_TOKEN_SCAN_FILE": cls.scratch / "token"} if name == "new" else {"AUTH_TOKEN_SCAN": TOKEN}
        return {f"MINIO_NOTIFY_WEBHOOK_{key}": str(value) for key, value in values.items()}

    @classmethod
    def start(cls, **variables):
        variables |= {"MINIO_ROOT_USER": ROOT[0], "MINIO_ROOT_PASSWORD": ROOT[1], "MINIO_BROWSER": "off"}
        cls.server.prefix = ["env", *(f"{name}={value}" for name, value in variables.items())]
        cls.server.start()

    def mc(self, line, *more, status=0):
        command = [minio.CLIENT, "--json", *line.split(), *more]
        done = subprocess.run(command, env=self.variables, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, status, done)
        return done.stdout + done.stderr

    def bucket(self, alias, name, **options):
        bucket = Bucket(s3_client(self.ports[alias], *ROOT), name)
        bucket.create_bucket(**options)
        return bucket

    def add_user(self, alias, name, *statements):
        (self.scratch / "policy.json").write_text(policy(*statements))
        self.mc(f"admin policy create {alias} {name}", self.scratch / "policy.json")
        self.mc(f"admin user add {alias} {name} secret-of-{name}")
        self.mc(f"admin policy attach {alias} {name} --user {name}")
        return name, f"secret-of-{name}"

    # Version ids

    def migrate(self, name):
        done = run("migrate", "old", "--data", self.data, "--bucket", name, **self.variables)
        self.assertEqual(done.returncode, 0, done)
        return Bucket(s3_client(self.port, *ROOT), name)

    def migrated(self, name):
        """Returns the bucket here, and MinIO's and Ringfort's ids of three versions and a delete marker of `k`."""
        old = self.bucket("old", name, ObjectLockEnabledForBucket=True)
        uuids = [old.put_object(Key="k", Body=body)["VersionId"] for body in (b"0", b"1", b"2")]
        uuids.append(old.delete_object(Key="k")["VersionId"])
        new = self.migrate(name)
        listing = new.list_object_versions()
        return new, uuids, [row["VersionId"] for row in listing["Versions"][::-1] + listing["DeleteMarkers"]]

    def test_requests_reach_a_version_by_its_old_id(self):
        new, uuids, ids = self.migrated("history")
        first, own = {"Key": "k", "VersionId": uuids[0]}, {"Key": "k", "VersionId": ids[0]}
        response = new.get_object(Key="k", VersionId=uuids[0].upper())
        self.assertEqual((response["Body"].read(), response["VersionId"]), (b"0", uuids[0]))
        self.assertEqual(new.get_object_attributes(**first, ObjectAttributes=["ObjectSize"])["ObjectSize"], 1)
        tags = [{"Key": "a", "Value": "b"}]
        new.put_object_tagging(**first, Tagging={"TagSet": tags})
        self.assertEqual([new.get_object_tagging(**name)["TagSet"] for name in (first, own)], [tags, tags])
        copy = new.copy_object(Key="copy", CopySource={"Bucket": "history", **first})
        self.assertEqual((copy["CopySourceVersionId"], new.get_object(Key="copy")["Body"].read()), (uuids[0], b"0"))
        self.assertEqual(outcome(new.get_object, Key="copy", VersionId=uuids[0]), "NoSuchVersion")
        page = new.list_object_versions(Prefix="k", KeyMarker="k", VersionIdMarker=uuids[1])
        self.assertEqual([row["VersionId"] for row in page["Versions"]], ids[:1])

        new.put_object_legal_hold(**own, LegalHold={"Status": "ON"})
        self.assertEqual(new.get_object_legal_hold(**first)["LegalHold"]["Status"], "ON")
        self.assertNotEqual(outcome(new.delete_object, **first), "OK")
        self.assertEqual(outcome(new.get_object, Key="k", VersionId=uuids[3]), "MethodNotAllowed")
        response = new.delete_object(Key="k", VersionId=uuids[3])
        self.assertEqual((response["DeleteMarker"], response["VersionId"]), (True, uuids[3]))
        response = new.delete_objects(Delete={"Objects": [first, {"Key": "k", "VersionId": uuids[2]}]})
        self.assertEqual(
            [[row["VersionId"] for row in response[kind]] for kind in ("Errors", "Deleted")], [uuids[:1], uuids[2:3]]
        )
        self.assertEqual(new.get_object(Key="k")["Body"].read(), b"1")

        def digest(text):
            return int.from_bytes(hashlib.md5(text.encode()).digest()[:2]) >> 3

        # It shares the part of the version's own id that comes from the UUID.
        alike = next(text for n in itertools.count() if digest(text := str(uuid.UUID(int=n))) == digest(uuids[1]))
        for name in ({"Key": "k", "VersionId": text} for text in (alike, uuids[2])):
            for operation in (new.get_object, new.get_object_tagging, new.get_object_retention):
                self.assertEqual(outcome(operation, **name), "NoSuchVersion")
            self.assertEqual(
                outcome(new.copy_object, Key="c", CopySource={"Bucket": "history", **name}), "NoSuchVersion"
            )
            new.delete_object(**name)
        self.assertEqual([row["VersionId"] for row in new.list_object_versions(Prefix="k")["Versions"]], ids[1::-1])

    def test_an_object_from_before_versioning_is_still_null(self):
        old = self.bucket("old", "early")
        for key in "ab":
            old.put_object(Key=key, Body=b"early")
        old.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        old.put_object(Key="a", Body=b"late")
        new = self.migrate("early")
        response = new.get_object(Key="a", VersionId="null")
        self.assertEqual((response["Body"].read(), response["VersionId"]), (b"early", "null"))
        new.delete_object(Key="a", VersionId="null")
        self.assertEqual([row["Size"] for row in new.list_object_versions(Prefix="a")["Versions"]], [4])
        self.assertEqual(outcome(new.get_object, Key="a", VersionId="null"), "NoSuchVersion")

        new.put_bucket_versioning(VersioningConfiguration={"Status": "Suspended"})
        eventually(lambda: new.put_object(Key="b").get("VersionId", "null") == "null", "versioning is suspended")
        for _ in range(2):
            new.delete_object(Key="b", VersionId="null")
        self.assertIn(5, [row["Size"] for row in new.list_object_versions(Prefix="b")["Versions"]])

    def test_a_denial_of_one_id_binds_the_other(self):
        new, uuids, ids = self.migrated("denials")
        names = {"Condition": {"ForAllValues:StringEquals": {"s3:versionid": [uuids[0], ids[1]]}}, "Principal": "*"}
        actions = ("s3:GetObjectVersion", "s3:DeleteObjectVersion")
        new.put_bucket_policy(Policy=policy(*(statement("Deny", action, "denials/*", **names) for action in actions)))
        for name in ({"Key": "k", "VersionId": text} for text in uuids[:2] + ids[:2]):
            self.assertEqual(outcome(new.get_object, **name), "AccessDenied")
            self.assertEqual(outcome(new.delete_object, **name), "AccessDenied")
            self.assertEqual(
                outcome(new.copy_object, Key="c", CopySource={"Bucket": "denials", **name}), "AccessDenied"
            )
            self.assertEqual(new.delete_objects(Delete={"Objects": [name]})["Errors"][0]["Code"], "AccessDenied")
        self.assertEqual(outcome(new.get_object, Key="k", VersionId=uuids[2]), "OK")
        swift = Client(self.port, "admin:minio-root", ROOT[1])
        self.addCleanup(swift.close)
        self.assertEqual([swift("GET", f"/denials/k?version-id={ids[n]}").status for n in (0, 2)], [403, 200])

    # Sessions

    def assume_role(self, alias, key, **fields):
        """Returns the session's client, or the error's code. MinIO's SDKs sign for an empty region."""
        url, body = f"http://127.0.0.1:{self.ports[alias]}", {"Action": "AssumeRole", "Version": "2011-06-15", **fields}
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        request = AWSRequest("POST", url + "/", headers=headers, data=urllib.parse.urlencode(body))
        SigV4Auth(Credentials(*key), "sts", "").add_auth(request)
        response = call(self.ports[alias], "POST", "/", headers=dict(request.headers), body=request.data.encode())
        found = dict(re.findall(r"<(\w+)>([^<]+)<", response.body.decode()))
        if "Code" in found:
            return found["Code"]
        session = boto3.Session(found["AccessKeyId"], found["SecretAccessKey"], found["SessionToken"], "us-east-1")
        return Bucket(session.client("s3", endpoint_url=url), "lake")

    def test_assume_role_gives_the_callers_rights(self):
        narrow = policy(statement("Allow", "s3:PutObject", "*/a"))
        dummy = {"RoleArn": "arn:aws:iam::123456789012:role/x", "RoleSessionName": "a b"}
        for alias in self.ports:
            self.bucket(alias, "lake")
            ann = self.add_user(alias, "ann", statement("Allow", "s3:*", "lake/*"), statement("Deny", "s3:*", "lake/c"))
            cases = [(ROOT, {}, "abc"), (ROOT, {"Policy": narrow}, "a"), (ann, {"Policy": narrow, **dummy}, "a")]
            for key, fields, allowed in [*cases, (ann, {"DurationSeconds": 365 * 86_400}, "ab")]:
                session = self.assume_role(alias, key, **fields)
                written = [name for name in "abc" if outcome(session.put_object, Key=name) == "OK"]
                self.assertEqual("".join(written), allowed, (alias, key, fields))
            for fields in ({"DurationSeconds": 899}, {"DurationSeconds": 365 * 86_400 + 1}, {"Policy": "{"}):
                self.assertEqual(self.assume_role(alias, ann, **fields), "InvalidParameterValue", alias)
            self.mc(f"admin user disable {alias} ann")
            self.assertNotEqual(outcome(session.put_object, Key="a"), "OK", alias)
            self.mc(f"admin user enable {alias} ann")

        missing = {"RoleArn": "arn:aws:iam::admin:role/deleted", "RoleSessionName": "any"}
        self.assertEqual(self.assume_role("new", ann, **missing), "AccessDenied")
        self.assertEqual(outcome(session.put_object, Key="a"), "ExpiredToken", "unlike at MinIO, it stays ended")
        session = self.assume_role("new", ann)
        self.assertEqual(outcome(session.put_object, Key="a"), "OK")
        done = run("user", "revoke", "admin:ann", "--yes", "--data", self.data)
        self.assertEqual(done.returncode, 0, done)
        eventually(lambda: outcome(session.put_object, Key="a") != "OK", "the session has ended")

    # Webhooks

    def received(self, prefix, count):
        """What consumers rely on, in an order that does not depend on the time."""

        def posts():
            return [post for post in self.hook.posts if post[0].startswith(prefix)]

        eventually(lambda: len(posts()) >= count, f"{count} events arrive at {prefix}")
        rows = []
        for path, authorization, document in posts():
            (record,) = document["Records"]
            about = {name: value for name, value in record["s3"]["object"].items() if name != "sequencer"}
            names = [document["EventName"], record["eventName"], document["Key"], record["eventSource"]]
            rows.append(
                [path.removeprefix(prefix), authorization, *names, record["userIdentity"], about, sorted(record)]
            )
        return sorted(rows, key=lambda row: json.dumps(row, sort_keys=True))

    def test_webhooks(self):
        self.minio.kill()
        self.minio.variables |= self.webhook("old", AUTH_TOKEN="Basic YTpi")
        self.minio.start()
        where = {"Key": "a b/ü+.txt"}
        for alias in self.ports:
            bucket = self.bucket(alias, "inbox")
            self.mc(f"event add {alias}/inbox arn:minio:sqs::SCAN:webhook")
            self.mc(f"event add {alias}/inbox arn:minio:sqs::_:webhook --event put --suffix .txt")
            for arn in ("SCAN:kafka", "scan:webhook"):
                self.mc(f"event add {alias}/inbox arn:minio:sqs::{arn}", status=1)
            bucket.put_object(**where, Body=b"x", ContentType="text/plain", Metadata={"my-owner": "7"})
            bucket.get_object(**where)["Body"].read()
            bucket.put_object_tagging(**where, Tagging={"TagSet": []})
            bucket.delete_object(**where)
        self.assertEqual(self.received("/new/", 6), self.received("/old/", 6))

        self.mc("admin config set new notify_webhook:1", f"endpoint={self.url}/set/", f"auth_token=Key {TOKEN}")
        self.mc("admin config set new notify_webhook:1 queue_limit=10")
        self.mc("admin service restart new")
        self.mc("event add new/inbox arn:minio:sqs::1:webhook --event put")
        shown = self.mc("admin config get new notify_webhook")
        self.assertTrue(f"{self.url}/set/" in shown and f"{self.url}/new/scan" in shown and TOKEN not in shown, shown)
        for line in ("notify_kafka:1 brokers=a:1", "notify_webhook:2 enable=on", "notify_webhook:1 client_cert=/a"):
            self.mc(f"admin config set new {line}", status=1)
        bob = self.add_user("new", "bob", statement("Allow", "s3:*", "*"))
        self.variables["MC_HOST_bob"] = f"http://{':'.join(bob)}@127.0.0.1:{self.port}"
        for line in ("config get bob notify_webhook", "config reset bob notify_webhook:1", "service restart bob"):
            self.assertIn("AccessDenied", self.mc(f"admin {line}", status=1))

        # Without their variables, only the target of `mc admin config` is left.
        self.assertEqual(self.server.stop(), 0)
        self.start()
        self.mc("admin config get new notify_webhook:SCAN", status=1)
        bucket.put_object(Key="later", Body=b"x")
        self.assertEqual([row[1] for row in self.received("/set/", 1)], [f"Key {TOKEN}"])
        self.mc("admin config reset new notify_webhook:1")
        self.mc("admin config get new notify_webhook:1", status=1)
        log = self.server.log.read_text()
        self.assertTrue("MINIO_NOTIFY_KAFKA_ENABLE_SCAN" in log and TOKEN not in log, log)
