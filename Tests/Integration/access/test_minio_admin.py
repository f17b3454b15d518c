"""MinIO's admin API, as the real `mc` calls it."""
# run.py: level=ci part=s3

import json
import pathlib
import subprocess
import tempfile
import unittest

from harness import minio
from harness.ringfort import ringfort_json
from harness.waiting import eventually

from access.test_iam import IAMTestCase, policy, statement

SECRET = "a/secret+key"


@unittest.skipUnless(minio.CLIENT, "needs mc")
class AdminTests(IAMTestCase):
    uses_admin_account = True

    def setUp(self):
        super().setUp()
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        facts = self.store.credentials()
        self.alias("root", facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])

    def mc(self, *words):
        command = [minio.CLIENT, "--json", "--config-dir", self.home, *words]
        return subprocess.run(command, env={"HOME": self.home}, capture_output=True, text=True, timeout=60, check=False)

    def alias(self, name, key, secret):
        url = self.store.credentials()["AWS_ENDPOINT_URL"]
        done = self.mc("alias", "set", name, url, key, secret, "--api", "s3v4")
        self.assertEqual(done.returncode, 0, done)

    def admin(self, line, *more):
        done = self.mc("admin", *line.split(), *more)
        self.assertEqual(done.returncode, 0, done)
        return [json.loads(text) for text in done.stdout.splitlines()]

    def assertFails(self, line, text):
        done = self.mc("admin", *line.split())
        self.assertEqual(done.returncode, 1, done)
        self.assertIn(text, done.stdout + done.stderr)

    def document(self, *statements):
        path = self.home / "policy.json"
        path.write_text(policy(*statements))
        return path

    def test_users_groups_and_policies(self):
        self.put("o")
        where = {"Bucket": self.name, "Key": "o"}
        self.assertEqual(self.admin("info root")[0]["info"]["mode"], "online")
        self.assertFails("config get root region", "Use `ringfort settings`")
        self.assertFails("config export root", "Ringfort does not support")
        self.admin("user add root app/one", SECRET)
        app = self.service("s3", "app/one", SECRET)
        self.assertRefused("AccessDenied", app.get_object, **where)
        for _ in range(2):
            self.admin("policy attach root readonly --user app/one")
        self.assertEqual(app.get_object(**where)["Body"].read(), b"x")
        self.assertRefused("AccessDenied", app.put_object, **where)

        for action in ("s3:ListBucket", "s3:PutObject"):
            self.admin("policy create root more", self.document(statement("Allow", action, f"{self.name}/*")))
        self.admin("group add root staff app/one")
        self.admin("policy attach root more --group staff")
        app.put_object(**where)
        self.assertFails("policy remove root more", "Detach it first")
        self.assertIn("s3:PutObject", str(self.admin("policy info root more")))
        self.assertIn("more", [row["policy"] for row in self.admin("policy list root")])
        self.assertIn("staff", str(self.admin("policy entities root --user app/one")))
        self.admin("policy detach root more --group staff")
        self.admin("policy remove root more")
        self.assertRefused("AccessDenied", app.put_object, **where)

        self.admin("user disable root app/one")
        self.assertRefused("InvalidAccessKeyId", app.get_object, **where)
        listed = {row["accessKey"]: row["userStatus"] for row in self.admin("user list root")}
        self.assertEqual(listed["app/one"], "disabled")
        self.admin("user enable root app/one")
        app.get_object(**where)["Body"].read()
        self.admin("user remove root app/one")
        self.assertFails("user info root app/one", "no such user")
        self.admin("group remove root staff")

        def deletions():
            records = ringfort_json("audit", "--data", self.store.data, "--action", "deleteuser")["records"]
            return "UserName=app=2Fone" in str(records)

        eventually(deletions, "the removal is in the audit log")

    def test_stat_and_watch(self):
        self.put("o")
        bucket = f"root/{self.name}"
        eventually(lambda: '"objectsCount":1' in self.mc("stat", bucket).stdout, "the object is counted")
        # mc signs its default events in an order of its own.
        command, output = [minio.CLIENT, "--config-dir", self.home, "watch", bucket], self.home / "events"
        with output.open("w") as file, subprocess.Popen(command, env={"HOME": self.home}, stdout=file) as watch:

            def is_reported():
                self.put("o")
                return "s3:ObjectCreated:Put" in output.read_text()

            try:
                eventually(is_reported, "the upload is reported")
            finally:
                watch.kill()

    def test_a_restricted_application(self):
        for name in ("aaa-hidden", "zzz-hidden"):
            self.s3.create_bucket(Bucket=name)
        rights = statement("Allow", ["s3:GetObject", "s3:PutObject", "s3:ListBucket"], f"{self.name}/*")
        self.admin("accesskey create root --access-key narrow --secret-key", SECRET, "--policy", self.document(rights))
        narrow = self.service("s3", "narrow", SECRET)
        page = narrow.list_buckets(MaxBuckets=1)
        self.assertEqual(([row["Name"] for row in page["Buckets"]], page.get("ContinuationToken")), ([self.name], None))
        narrow.put_object(Bucket=self.name, Key="o", Tagging="a=b")
        self.assertRefused("AccessDenied", narrow.put_object_tagging, Bucket=self.name, Key="o", Tagging={"TagSet": []})

        self.admin("user add root reading", SECRET)
        self.admin("policy attach root readonly --user reading")
        self.assertRefused("NoSuchKey", self.service("s3", "reading", SECRET).get_object, Bucket=self.name, Key="none")

    def test_access_keys(self):
        self.put("o")
        where = {"Bucket": self.name, "Key": "o"}
        reading = self.document(statement("Allow", "s3:GetObject", "*"))
        self.admin("accesskey create root --access-key reader --secret-key", SECRET, "--policy", reading)
        reader = self.service("s3", "reader", SECRET)
        reader.get_object(**where)["Body"].read()
        self.assertRefused("AccessDenied", reader.put_object, **where)
        self.admin("accesskey create root --access-key brief --expiry-duration 24h --secret-key", SECRET)
        self.assertRefused("AccessDenied", self.service("iam", "brief", SECRET).create_access_key)
        self.assertRefused("AccessDenied", self.service("sts", "reader", SECRET).get_session_token)
        self.admin("accesskey edit root reader --expiry-duration 24h --name backups")
        self.assertEqual(self.admin("accesskey info root reader")[0]["name"], "backups")
        self.assertRefused("AccessDenied", reader.put_object, **where)
        self.admin("accesskey disable root reader")
        self.assertRefused("InvalidAccessKeyId", reader.get_object, **where)
        self.admin("accesskey remove root reader")

        self.admin("user add root bea", SECRET)
        self.alias("bea", "bea", SECRET)
        self.admin("user svcacct add bea bea --access-key of-bea --secret-key", SECRET)
        self.assertIn("of-bea", str(self.admin("accesskey list bea")))
        self.assertFails("user remove bea nobody", "not authorized")
        self.admin("policy attach root consoleAdmin --user bea")
        self.assertFails("user remove bea nobody", "no such user")
        # Users that IAM has made still need a policy for their own keys.
        self.alias("carl", *self.user("carl"))
        self.assertFails("accesskey create carl", "not authorized")
