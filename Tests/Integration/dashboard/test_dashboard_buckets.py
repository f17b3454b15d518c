"""The dashboard's forms for a bucket's settings, checked through the S3 API."""
# run.py: level=ci part=cloud

import json
import unittest

import boto3
import botocore.config
from harness.barriers import run_workers
from harness.dashboard_client import MARKUP, Cloud, check_pages
from harness.remotes import Site, add_remote, bodies, versioned
from harness.ringfort import ringfort
from harness.waiting import eventually

TAGGED = {
    "ID": "tagged",
    "Status": "Enabled",
    "Filter": {"And": {"Prefix": " é/", "Tags": [{"Key": "a", "Value": ""}, {"Key": "b", "Value": "<&>"}]}},
    "Expiration": {"Days": 400},
}


class BucketFormTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = Cloud()
        cls.addClassCleanup(cls.cloud.remove)
        cls.admin = cls.cloud.start().visitor()

    def setUp(self):
        admin, self.name = self.admin, self.id().rsplit(".", 1)[1].replace("_", "-")[:50]
        self.project = admin.do(admin.get("projects"), "Create project", name=self.name).url.rsplit("=", 1)[1]
        admin.do(admin.get("users"), "Create user", name=self.name, password="pw", project=self.name)
        self.user = user = self.cloud.visitor(self.name, "pw")
        user.do(user.get("buckets"), "Create bucket", name=self.name)
        # Looking creates no key, even when the page updates itself.
        user.send("GET", self.tab("Lifecycle").url, headers={"X-Requested-With": "idle"})
        settings = user.do(self.tab("Lifecycle"), "Create access key").result
        keys = [line.split("=")[1] for line in settings.splitlines()]
        self.s3 = boto3.client(
            "s3",
            "us-east-1",
            endpoint_url=keys[0],
            aws_access_key_id=keys[1],
            aws_secret_access_key=keys[2],
            config=botocore.config.Config(proxies={}),
        )
        self.addCleanup(self.s3.close)

    def tab(self, title):
        return self.user.tab(self.user.get("buckets", id=self.name), title)

    def test_access_follows_the_policy_and_the_public_access_block(self):
        grant = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject"}
        grant["Resource"] = f"arn:aws:s3:::{self.name}/*"
        self.assertIn("Access Private", self.tab("General").text)
        policy = json.dumps({"Version": "2012-10-17", "Statement": [grant]})
        self.user.do(self.tab("General"), "Edit policy", document=policy)
        self.assertIn("Access Public", self.tab("General").text)
        block = {"RestrictPublicBuckets": True}
        self.s3.put_public_access_block(Bucket=self.name, PublicAccessBlockConfiguration=block)
        self.assertIn("Access Private", self.tab("General").text)

    def test_a_conversion_shows_its_progress(self):
        ringfort("policy", "create", "pair", "--replicas", 2, "--data", self.cloud.data)
        ringfort("workers", "pause", "bucket-conversion", "--data", self.cloud.data)
        self.s3.put_object(Bucket=self.name, Key="o", Body=bytes(1 << 20))
        self.assertNotIn("Conver", self.tab("General").text)
        self.user.do(self.tab("General"), "Change storage policy", policy="pair")
        self.assertRegex(self.tab("General").text, r"Storage policy pair.*Converted 0 \w+ of 1(.0)? MiB")
        ringfort("workers", "resume", "bucket-conversion", "--data", self.cloud.data)
        run_workers(self.cloud, "bucket-conversion")
        self.assertNotIn("Conver", self.tab("General").text)

    def test_lifecycle_rules(self):
        user, small = self.user, "all_storage_classes_128K"
        self.s3.put_bucket_lifecycle_configuration(
            Bucket=self.name, LifecycleConfiguration={"Rules": [TAGGED]}, TransitionDefaultMinimumObjectSize=small
        )
        self.assertIsNone(self.tab("Lifecycle").row("tagged").control("Edit"))
        refused = user.submit(user.click(self.tab("Lifecycle"), "Add lifecycle rule"), rule_id="idle")
        self.assertEqual(refused.status, 400)
        fields = {"rule_id": MARKUP, "key_prefix": "logs/", "expire_days": "30", "abort_days": "7"}
        stale = user.do(self.tab("Lifecycle"), "Add lifecycle rule", **fields).row(MARKUP)
        user.do(stale, "Edit", abort_days="", noncurrent_days="5", kept_versions="2", is_enabled=[])
        self.assertEqual(user.click(stale, "Delete").status, 404)
        stored = self.s3.get_bucket_lifecycle_configuration(Bucket=self.name)
        edited = {
            "ID": MARKUP,
            "Status": "Disabled",
            "Filter": {"Prefix": "logs/"},
            "Expiration": {"Days": 30},
            "NoncurrentVersionExpiration": {"NoncurrentDays": 5, "NewerNoncurrentVersions": 2},
        }
        self.assertEqual((stored["Rules"], stored["TransitionDefaultMinimumObjectSize"]), ([TAGGED, edited], small))
        user.do(self.tab("Lifecycle").row(MARKUP), "Edit")
        self.assertEqual(self.s3.get_bucket_lifecycle_configuration(Bucket=self.name)["Rules"], [TAGGED, edited])
        check_pages(self, user)
        keys = [row["data-key"] for row in self.tab("Lifecycle").all("tr")][1:]
        page = user.submit(user.get("lifecycle-rules", action="delete", id=keys, parent=f"buckets/{self.name}"))
        self.assertEqual(page.message, "Deleted 2 items.")
        self.assertIn("No lifecycle rules", self.tab("Lifecycle").text)

    def test_a_prefix_keeps_the_line_breaks_that_a_browser_drops(self):
        for prefix, sent, saved in (("\n", "", "\n"), ("a\nb", "ab", "a\nb"), ("a\nb", "c", "c")):
            rule = {"ID": "odd", "Status": "Enabled", "Filter": {"Prefix": prefix}, "Expiration": {"Days": 1}}
            self.s3.put_bucket_lifecycle_configuration(Bucket=self.name, LifecycleConfiguration={"Rules": [rule]})
            self.user.do(self.tab("Lifecycle").row("odd"), "Edit", key_prefix=sent)
            (stored,) = self.s3.get_bucket_lifecycle_configuration(Bucket=self.name)["Rules"]
            self.assertEqual(stored["Filter"], {"Prefix": saved})

    def test_cors_rules(self):
        user = self.user
        user.do(
            self.tab("CORS"), "Add CORS rule", origins="https://a.test\r\nhttps://b.test\r\n", request_headers="a, b"
        )
        user.do(self.tab("CORS"), "Add CORS rule", origins="*")
        user.do(self.tab("CORS").row("GET"), "Edit", methods=["GET", "PUT"], max_age="0")
        first = {
            "AllowedOrigins": ["https://a.test", "https://b.test"],
            "AllowedMethods": ["GET", "PUT"],
            "AllowedHeaders": ["a", "b"],
            "MaxAgeSeconds": 0,
        }
        second = {"AllowedOrigins": ["*"], "AllowedMethods": ["GET"]}
        self.assertEqual(self.s3.get_bucket_cors(Bucket=self.name)["CORSRules"], [first, second])

    def test_object_lock(self):
        user, tab = self.user, self.tab("Lock and encryption")
        self.assertIn("Object lock State Off", tab.text)
        self.assertRegex(user.submit(user.click(tab, "Edit object lock")).errors[0], "(?i)versioning")
        user.do(self.tab("General"), "Edit versioning", versions="on")
        self.assertEqual(user.submit(user.click(tab, "Edit object lock"), lock_mode="Governance").status, 400)
        self.assertIn("Choose a default", user.submit(user.click(tab, "Edit object lock"), period="30").errors[0])
        self.assertIn("Object lock State Off", user.get(tab.url).text)
        user.do(tab, "Edit object lock", lock_mode="Governance", period="2", period_unit="Years")
        user.do(tab, "Edit object lock")
        stored = self.s3.get_object_lock_configuration(Bucket=self.name)["ObjectLockConfiguration"]
        self.assertEqual(stored["Rule"], {"DefaultRetention": {"Mode": "GOVERNANCE", "Years": 2}})
        user.upload(f"{self.name}/kept", b"kept")
        self.assertEqual(self.s3.head_object(Bucket=self.name, Key="kept")["ObjectLockMode"], "GOVERNANCE")
        user.do(tab, "Edit object lock", lock_mode="None", period="")
        stored = self.s3.get_object_lock_configuration(Bucket=self.name)["ObjectLockConfiguration"]
        self.assertEqual(stored, {"ObjectLockEnabled": "Enabled"})

    def test_encryption_keys(self):
        user = self.user
        user.do(user.get("encryption-keys"), "Create encryption key", name="ledger")
        for action, shown in (
            ("Rotate", "Enabled 2"),
            ("Disable", "Disabled"),
            ("Schedule deletion", "Pending deletion"),
        ):
            user.do(user.get("encryption-keys"), action)
            self.assertIn(shown, user.get("encryption-keys").text)

    def test_encryption(self):
        user, tab = self.user, self.tab("Lock and encryption")

        def upload():
            user.upload(f"{self.name}/note", b"note")
            head = self.s3.head_object(Bucket=self.name, Key="note")
            return head.get("ServerSideEncryption"), head.get("SSEKMSKeyId")

        self.assertIn("Choose SSE-KMS", user.submit(user.click(tab, "Edit encryption"), key_id="payroll").errors[0])
        user.do(user.get("encryption-keys"), "Create encryption key", name="payroll")
        user.do(tab, "Edit encryption", algorithm="With a named key", key_id="payroll", blocks_clients="on")
        self.assertEqual(upload(), ("aws:kms", "payroll"))
        user.do(user.get("encryption-keys"), "Disable")
        eventually(lambda: user.get("download", id=f"{self.name}/note").status == 409, "the key is refused", pause=0.5)
        self.assertIn("key is disabled", user.get("download", id=f"{self.name}/note").text)
        user.do(tab, "Edit encryption", algorithm="With the cluster", key_id="")
        self.assertEqual(upload(), ("AES256", None))
        self.assertIn("Encrypted (SSE-S3) Refused SSE-C", user.get(tab.url).text)
        user.do(tab, "Edit encryption", algorithm="Only if", blocks_clients=[])
        self.assertEqual(upload(), (None, None))
        self.assertNotIn("SSE-C", user.get(tab.url).text)

    def test_replication(self):
        user = self.user
        user.do(user.get("buckets"), "Create bucket", name="mirror", versions="on")
        form = user.click(self.tab("Replication"), "Add replication rule")
        self.assertRegex(user.submit(form, rule_id="docs").errors[0], "(?i)version")
        user.do(self.tab("General"), "Edit versioning", versions="on")
        user.do(self.tab("Replication"), "Add replication rule", rule_id="docs", key_prefix="docs/")
        user.do(self.tab("Replication").row("docs"), "Edit", copies_markers="on")
        (rule,) = self.s3.get_bucket_replication(Bucket=self.name)["ReplicationConfiguration"]["Rules"]
        self.assertEqual(
            (rule["Filter"], rule["DeleteMarkerReplication"]), ({"Prefix": "docs/"}, {"Status": "Enabled"})
        )
        user.upload(f"{self.name}/docs/a", b"copied")
        eventually(lambda: user.get("download", id="mirror/docs/a").body == b"copied", "the copy arrives", 120)
        self.assertIn("No replication rules", user.do(self.tab("Replication").row("docs"), "Delete").text)

    def test_replication_to_another_site(self):
        user, site = self.user, Site(self.addCleanup)
        copy = versioned(site.s3, "copy")
        add_remote(self.cloud, "offsite", site, "--account", self.project)
        user.do(self.tab("General"), "Edit versioning", versions="on")
        user.upload(f"{self.name}/old", b"existing")
        form = user.click(self.tab("Replication"), "Add rule for another site")
        fields = {"rule_id": "away", "remote_bucket": "copy", "copies_existing": "on"}
        self.assertIn("elsewhere", user.submit(form, remote_name="elsewhere", **fields).errors[0])
        row = user.submit(form, remote_name="offsite", **fields).row("away")
        self.assertIn("copy at offsite", row.text)
        user.do(row, "Edit", copies_markers="on")
        (rule,) = self.s3.get_bucket_replication(Bucket=self.name)["ReplicationConfiguration"]["Rules"]
        self.assertEqual(rule["Destination"], {"Bucket": "arn:ringfort:replication::offsite:copy"})
        self.assertEqual(
            [rule[f"{kind}Replication"]["Status"] for kind in ("ExistingObject", "DeleteMarker")], ["Enabled"] * 2
        )
        eventually(lambda: bodies(copy, "old") == [b"existing"], "the copy arrives", 180)
