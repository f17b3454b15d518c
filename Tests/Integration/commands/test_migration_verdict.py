"""After a migration without differences, the same requests by the same users are allowed and denied alike.

The oracles are real MinIOs of three years, with one drive and with four.
"""
# run.py: level=ci part=s3

import datetime
import json
import subprocess
import unittest

import boto3
from botocore import UNSIGNED
from botocore.config import Config
from botocore.exceptions import ClientError
from harness import minio
from harness.operating import Server, run, s3_client, scratch_directory, sourced
from harness.waiting import eventually

ROOT = ("old-root", "old-root-secret")
OBJECT_ACTIONS = ["GetObject", "PutObject", "DeleteObject"]


def statement(effect, actions, resource, **more):
    return {
        "Effect": effect,
        "Action": [f"s3:{name}" for name in actions],
        "Resource": [f"arn:aws:s3:::{resource}"],
        **more,
    }


ALL = statement("Allow", ["*"], "*")
EVERYBODY = {"Principal": {"AWS": ["*"]}}
USERS = {
    "everything": [ALL],
    "objects": [statement("Allow", OBJECT_ACTIONS, "*/*")],
    "lister": [statement("Allow", ["ListBucket"], "files")],
    "stranger": [statement("Allow", ["*"], "elsewhere/*")],
    "versions": [statement("Allow", ["GetObject", "DeleteObjectVersion"], "files/*")],
    "keeper": [ALL, statement("Deny", ["DeleteObjectVersion"], "files/*")],
    "careful": [
        ALL,
        statement("Deny", ["DeleteObject"], "files/*", Condition={"StringNotEquals": {"s3:versionid": [""]}}),
    ],
    "referred": [statement("Allow", ["GetObject"], "*/*", Condition={"Null": {"aws:Referer": [True]}})],
    "home": [statement("Allow", OBJECT_ACTIONS, "files/${aws:username}*")],
}
BUCKET_POLICY = [
    statement("Allow", ["GetObject"], "site/*", **EVERYBODY),
    statement("Allow", ["ListBucket"], "site", **EVERYBODY),
    statement("Deny", ["GetObject", "PutObject"], "site/private*", **EVERYBODY),
]


def document(statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def decisions(port, root):
    """Whether each user's requests are allowed. Each deletion is of a version of its own."""
    anybody = boto3.client("s3", endpoint_url=f"http://127.0.0.1:{port}", config=Config(signature_version=UNSIGNED))
    clients = {name: s3_client(port, name, f"secret-of-{name}") for name in USERS} | {"anonymous": anybody}
    found = {}
    for name, client in clients.items():
        for bucket, key in (("files", f"{name}-own"), ("files", "shared"), ("site", "index"), ("site", "private")):
            place = {"Bucket": bucket, "Key": key}
            version = place | {"VersionId": root.put_object(**place, Body=b"1")["VersionId"]}
            requests = [
                ("get_object", place),
                ("get_object", place | {"Key": "/" + key}),
                ("get_object", place | {"Key": key + "-missing"}),
                ("get_object", version),
                ("get_object_tagging", place),
                ("list_objects_v2", {"Bucket": bucket}),
                ("list_object_versions", {"Bucket": bucket}),
                ("get_bucket_policy", {"Bucket": bucket}),
                ("put_object", place | {"ACL": "public-read"}),
                ("delete_object", version),
                ("delete_object", place),
            ]
            for number, (operation, arguments) in enumerate(requests):
                try:
                    getattr(client, operation)(**arguments)
                    outcome = "allowed"
                except ClientError as error:
                    outcome = error.response["Error"]["Code"]
                    # MinIO may drop the connection after a refusal, without saying so.
                    client.close()
                found[name, bucket, key, number, operation] = outcome
    return found


@unittest.skipUnless(
    all(minio.RELEASES.values()) and minio.CLIENT, "needs the MinIOs of scripts/install-dependencies ci"
)
class VerdictTests(unittest.TestCase):
    maxDiff = None

    def start(self, year, drives):
        self.scratch = scratch_directory(self.addCleanup)
        self.minio = minio.Server(self.scratch, self.addCleanup, *ROOT, minio.RELEASES[year], drives)
        self.old = s3_client(self.minio.port, *ROOT)
        self.store = Server(self.addCleanup, self.scratch).start()
        keys = sourced(self.store.data / "credentials.env")
        self.new = s3_client(self.store.port, keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"])
        self.variables = {
            "HOME": str(self.scratch),
            "MC_HOST_old": f"http://{':'.join(ROOT)}@127.0.0.1:{self.minio.port}",
        }

    def mc(self, *words):
        return subprocess.run([minio.CLIENT, *words], env=self.variables, capture_output=True, check=True).stdout

    def add_user(self, name, statements):
        (self.scratch / "policy.json").write_text(document(statements))
        self.mc("admin", "policy", "create", "old", name, self.scratch / "policy.json")
        self.mc("admin", "user", "add", "old", name, f"secret-of-{name}")
        self.mc("admin", "policy", "attach", "old", name, "--user", name)

    def migrate(self, *options, status=0):
        done = run("migrate", "old", "--data", self.store.data, *options, **self.variables)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def check(self, year, drives):
        self.start(year, drives)
        for bucket in ("files", "site"):
            self.old.create_bucket(Bucket=bucket)
            self.old.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        self.old.put_object(Bucket="site", Key="private/moved", Body=b"1")
        self.old.put_bucket_policy(Bucket="site", Policy=document(BUCKET_POLICY))
        for name, statements in USERS.items():
            self.add_user(name, statements)
        expiry = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(hours=1)
        keys = ("--access-key", "TEMPORARY", "--secret-key", "a-temporary-secret")
        self.mc("admin", "user", "svcacct", "add", "old", "objects", *keys, "--expiry", expiry.isoformat())

        self.assertIn("found no differences.", self.migrate("--source-drive", self.minio.drives[0]))
        there, here = decisions(self.minio.port, self.old), decisions(self.store.port, self.new)
        self.assertEqual(
            {request: (there[request], outcome) for request, outcome in here.items() if outcome != there[request]}, {}
        )
        self.assertEqual(set(here.values()), {"allowed", "AccessDenied", "NoSuchBucketPolicy", "NoSuchKey"})
        self.variables["MC_HOST_new"] = f"http://{':'.join(ROOT)}@127.0.0.1:{self.store.port}"
        moved = json.loads(self.mc("admin", "user", "svcacct", "info", "--json", "new", "TEMPORARY"))
        self.assertEqual(datetime.datetime.fromisoformat(moved["expiration"]), expiry)

        self.check_unlisted_keys(drives)

    def check_unlisted_keys(self, drives):
        self.old.create_bucket(Bucket="photos")
        keys, photos = ["img/1", "img/1/a", "img/1/b/c"], ("--bucket", "photos")
        for key in keys:
            self.old.put_object(Bucket="photos", Key=key, Body=key.encode())

        def is_counted():
            done = run("migrate", "old", "--data", self.store.data, *photos, "--dry-run", **self.variables)
            return "counts 2 key(s) more" in done.stdout

        gap = "has not checked: keys such as a/b.* in photos"
        if drives == 1:
            eventually(is_counted, "MinIO has scanned", 90)
        self.assertRegex(self.migrate(*photos, status=1 if drives == 1 else 0), gap)
        (self.scratch / "empty/.minio.sys").mkdir(parents=True)
        self.assertRegex(
            self.migrate(*photos, "--source-drive", self.scratch / "empty", status=1 if drives == 1 else 0), gap
        )
        for copied in (2, 0):
            report = self.migrate(*photos, "--source-drive", self.minio.drives[0])
            self.assertRegex(report, f"(?s): {copied} copied.*no differences, but has not checked: other buckets")
        self.assertEqual([self.new.get_object(Bucket="photos", Key=key)["Body"].read().decode() for key in keys], keys)
        dates = [s3.head_object(Bucket="photos", Key="img/1/a")["LastModified"] for s3 in (self.old, self.new)]
        self.assertEqual(dates[0], dates[1])
        self.old.put_object(Bucket="photos", Key="img/1/a", Body=b"changed")
        self.old.delete_object(Bucket="photos", Key="img/1/b/c")
        self.assertRegex(self.migrate(*photos, "--source-drive", self.minio.drives[0]), ": 1 copied.* 1 deleted")
        self.assertEqual(self.new.get_object(Bucket="photos", Key="img/1/a")["Body"].read(), b"changed")

    def test_2023_with_one_drive(self):
        self.check(2023, 1)

    def test_2023_with_four_drives(self):
        self.check(2023, 4)

    def test_2024_with_one_drive(self):
        self.check(2024, 1)

    def test_2024_with_four_drives(self):
        self.check(2024, 4)

    def test_2025_with_one_drive(self):
        self.check(2025, 1)

    def test_2025_with_four_drives(self):
        self.check(2025, 4)

    def test_a_policy_that_means_less_here_is_a_difference(self):
        self.start(2025, 1)
        self.add_user("tagger", [ALL, statement("Deny", ["PutObjectTagging"], "files/*")])
        self.assertIn("the meaning of the policy tagger", self.migrate(status=1))
        self.assertIn("no other differences", self.migrate("--skip", "unmovable"))

    def test_an_unlisted_key_of_a_versioned_bucket(self):
        self.start(2025, 4)
        self.old.create_bucket(Bucket="tables")
        self.old.put_bucket_versioning(Bucket="tables", VersioningConfiguration={"Status": "Enabled"})
        for key, body in (("t", b"0"), ("t/a", b"1"), ("t/a", b"2")):
            self.old.put_object(Bucket="tables", Key=key, Body=body)
        self.old.delete_object(Bucket="tables", Key="t")
        for _ in range(2):
            self.assertIn("not checked: the earlier versions", self.migrate("--source-drive", self.minio.drives[1]))
            self.assertEqual(self.new.get_object(Bucket="tables", Key="t/a")["Body"].read(), b"2")
        self.old.delete_object(Bucket="tables", Key="t/a")
        self.assertNotIn("others have written", self.migrate("--source-drive", self.minio.drives[1]))
        with self.assertRaisesRegex(ClientError, "NoSuchKey"):
            self.new.get_object(Bucket="tables", Key="t/a")
