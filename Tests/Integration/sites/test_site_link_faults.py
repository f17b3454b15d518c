"""Linked sites that are apart, replaced, of several nodes or in MinIO's place; and users in a migration."""
# run.py: level=test-all part=s3

import json
import os
import unittest
from unittest import mock

import boto3
from harness.barriers import run_workers
from harness.minio_console import ROOT, ROOT_PASSWORD, ConsoleStore
from harness.nodes import JoinTestCase
from harness.operating import use_small_rings
from harness.remotes import Relay, Site, current, listing
from harness.ringfort import call, ringfort, ringfort_json
from harness.s3 import Bucket
from harness.sites import error_of, is_known, key_client, link, owners_client
from harness.waiting import eventually
from sites.test_site_link import add_application, denying, has

SETTINGS = {
    "bucket_policy": {"Policy": denying("settings", "x")},
    "public_access_block": {"PublicAccessBlockConfiguration": {"BlockPublicAcls": True, "BlockPublicPolicy": True}},
    "bucket_cors": {"CORSConfiguration": {"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]}},
    "bucket_lifecycle_configuration": {
        "LifecycleConfiguration": {"Rules": [{"ID": "a", "Status": "Enabled", "Filter": {}, "Expiration": {"Days": 9}}]}
    },
    "bucket_encryption": {
        "ServerSideEncryptionConfiguration": {
            "Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]
        }
    },
    "object_lock_configuration": {
        "ObjectLockConfiguration": {
            "ObjectLockEnabled": "Enabled",
            "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}},
        }
    },
    "bucket_website": {"WebsiteConfiguration": {"IndexDocument": {"Suffix": "index.html"}}},
    "bucket_ownership_controls": {"OwnershipControls": {"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]}},
}


def site_status(site):
    return json.loads(ringfort("site", "status", "--json", "--data", site.data, check=False).stdout)


def checks(site):
    return {
        finding["check"]
        for finding in json.loads(ringfort("doctor", "--json", "--data", site.data, check=False).stdout)["findings"]
    }


def exists(site, bucket):
    return error_of(site.s3.head_bucket, Bucket=bucket) is None


class ApartTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.east, cls.west = cls.sites = Site(cls.addClassCleanup), Site(cls.addClassCleanup)
        cls.relays = [Relay(cls.west.port), Relay(cls.east.port)]
        for relay in cls.relays:
            cls.addClassCleanup(relay.server_close)
            cls.addClassCleanup(relay.shutdown)
        cls.link()

    @classmethod
    def link(cls):
        link(cls.east, cls.west, ports=[relay.server_port for relay in cls.relays])

    def cut(self, is_cut=True):
        for relay in self.relays:
            relay.fault = lambda method, path: 503 if is_cut else None

    def tearDown(self):
        self.cut(False)

    def shared(self, name, **options):
        buckets = [Bucket(site.s3, name) for site in self.sites]
        buckets[0].create_bucket(**options)
        eventually(lambda: exists(self.west, name), "the bucket is copied")
        return buckets

    def test_settings_and_their_removal_arrive(self):
        here, there = self.shared("settings", ObjectLockEnabledForBucket=True)
        for name, parameters in SETTINGS.items():
            getattr(here, f"put_{name}")(**parameters)
        headers = {"X-Container-Meta-Quota-Bytes": "5", "X-Container-Meta-Temp-Url-Key": "link-key"}
        self.assertEqual(self.east.client()("POST", "/settings", headers=headers).status, 204)
        swift = self.west.client()
        eventually(
            lambda: all(swift("HEAD", "/settings").headers.get(name) == value for name, value in headers.items()),
            "all arrive",
        )
        for name in SETTINGS:
            found = [getattr(bucket, f"get_{name}")() | {"ResponseMetadata": None} for bucket in (here, there)]
            self.assertEqual(*found)
        self.assertEqual(error_of(there.put_object, Key="o", Body=b"too long"), "EntityTooLarge")
        self.assertEqual(
            error_of(there.put_bucket_versioning, VersioningConfiguration={"Status": "Suspended"}), "InvalidBucketState"
        )
        there.delete_bucket_cors()
        eventually(lambda: error_of(here.get_bucket_cors) == "NoSuchCORSConfiguration", "the removal arrives")

    def test_an_emptied_bucket_is_deleted_at_both_sites(self):
        here, there = self.shared("emptied")
        version = here.put_object(Key="o", Body=b"x")["VersionId"]
        eventually(lambda: has(self.west.s3, "emptied", "o"), "the object is copied")
        here.delete_object(Key="o", VersionId=version)
        here.delete_bucket()
        here.create_bucket()
        here.put_object(Key="successor", Body=b"x")
        eventually(lambda: has(self.west.s3, "emptied", "successor"), "the new bucket replaces the old one")
        self.assertEqual(listing(there), listing(here))

    def test_a_bucket_that_keeps_failing_is_reported(self):
        here, _ = self.shared("stuck")
        self.relays[0].fault = lambda method, path: 503 if method == "DELETE" else None
        here.delete_bucket()
        eventually(lambda: "stuck" in str(site_status(self.east)["problems"]), "the status names it", 40, pause=1)
        self.cut(False)
        eventually(lambda: "stuck" not in str(site_status(self.east)["problems"]), "the report ends", 90, pause=1)
        self.assertFalse(exists(self.west, "stuck"))

    def test_a_bucket_that_was_written_meanwhile_comes_back(self):
        here, there = self.shared("revived")
        here.put_bucket_policy(Policy=denying("revived", "secret/"))
        eventually(lambda: error_of(there.get_bucket_policy) is None, "the policy arrives")
        self.cut()
        here.delete_bucket()
        there.put_object(Key="o", Body=b"x")
        self.cut(False)
        eventually(lambda: has(self.east.s3, "revived", "o"), "the bucket is back", 90)
        self.assertEqual(here.get_bucket_policy()["Policy"], denying("revived", "secret/"))

    def test_objects_wait_for_the_policy_that_restricts_them(self):
        here, there = self.shared("restricted")
        here.put_object(Key="first", Body=b"x")
        eventually(lambda: has(self.west.s3, "restricted", "first"), "objects are sent")
        for relay in self.relays:
            relay.fault = lambda method, path: 503 if path.startswith("/ringfort/") else None
        here.put_bucket_policy(Policy=denying("restricted", "secret"))
        eventually(lambda: "site-link-down" in checks(self.east), "doctor reports the outage", 90, pause=1)
        here.put_object(Key="secret", Body=b"x")
        eventually(lambda: site_status(self.east)["lag_seconds"] >= 3, "the object waits", pause=1)
        self.assertEqual(len(listing(there)), 1)
        self.cut(False)
        eventually(lambda: len(listing(there)) == 2, "the object arrives", 90)
        self.assertEqual(error_of(there.get_object, Key="secret"), "AccessDenied")

    def test_namesakes_stay_apart_until_one_is_deleted(self):
        self.cut()
        buckets = [Bucket(site.s3, "twins") for site in self.sites]
        for bucket in buckets:
            bucket.create_bucket()
        buckets[0].put_object(Key="east", Body=b"x")
        self.cut(False)
        eventually(lambda: "site-link-conflict" in checks(self.west), "doctor names the conflict", 90, pause=1)
        self.assertEqual(current(buckets[1]), {})
        buckets[1].delete_bucket()
        eventually(lambda: has(self.west.s3, "twins", "east"), "the other bucket takes its place", 90)
        eventually(lambda: site_status(self.east)["problems"] == [], "the conflict ends", 90, pause=1)

    def test_a_revocation_wins_over_a_later_change(self):
        east, west = (owners_client("iam", site) for site in self.sites)
        old = add_application(east, "rotated")
        eventually(lambda: is_known(key_client(self.west, old)), "the key arrives")
        self.cut()
        east.delete_access_key(UserName="rotated", AccessKeyId=old["AccessKeyId"])
        new = west.create_access_key(UserName="rotated")["AccessKey"]
        self.cut(False)
        eventually(
            lambda: is_known(key_client(self.east, new)) and not is_known(key_client(self.west, old)),
            "both changes arrive",
        )
        self.assertFalse(is_known(key_client(self.east, old)))

    def test_linking_again_carries_what_happened_in_between(self):
        here, _ = self.shared("relinked")
        iam = owners_client("iam", self.east)
        key = add_application(iam, "relinked")
        eventually(lambda: is_known(key_client(self.west, key)), "the key arrives")
        self.assertTrue(ringfort_json("site", "unlink", "--data", self.west.data)["other_site_unlinked"])
        eventually(
            lambda: error_of(here.put_bucket_versioning, VersioningConfiguration={"Status": "Suspended"}) is None,
            "the bucket is free",
        )
        here.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        here.put_object(Key="unlinked", Body=b"x")
        iam.delete_access_key(UserName="relinked", AccessKeyId=key["AccessKeyId"])
        self.link()
        self.assertEqual([is_known(key_client(site, key)) for site in self.sites], [False, False])
        eventually(lambda: has(self.west.s3, "relinked", "unlinked"), "the object arrives", 90)

    def test_old_versions_expire_unless_the_owner_wants_them(self):
        buckets = [Bucket(self.east.s3, name) for name in ("expiring", "kept")]
        for bucket in buckets:
            bucket.create_bucket()
        buckets[1].put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        for bucket in buckets * 2:
            bucket.put_object(Key="o", Body=b"x")
        ringfort("settings", "set", "s3.lifecycle-day", "1", "--data", self.east.data)
        self.addCleanup(ringfort, "settings", "set", "s3.lifecycle-day", "86400", "--data", self.east.data)
        eventually(lambda: len(listing(buckets[0])) == 1, "the old version expires", 90, pause=1)
        run_workers(self.east, "lifecycle")
        self.assertEqual(len(listing(buckets[1])), 2)

    def test_strangers_are_refused(self):
        for operation in ("survey 99999999999.00", "index 00", "link 1.00"):
            self.assertEqual(
                call(self.east.port, "POST", "/ringfort/v1/site", b"x" * 40, {"x-ringfort-site": operation}).status, 403
            )
        self.assertIn("itself", link(self.east, self.east, check=False).stderr)


class ReplacementTests(JoinTestCase):
    options = ["--replicate-every", "1"]

    def prepare(self, first):
        use_small_rings(first.data)

    def test_an_empty_site_of_three_nodes_replaces_a_lost_one(self):
        survivor, lost = Site(self.addCleanup), Site(self.addCleanup)
        link(survivor, lost)
        key = add_application(owners_client("iam", lost), "app")
        lost.s3.create_bucket(Bucket="photos")
        lost.s3.put_object(Bucket="photos", Key="replica", Body=b"1")
        eventually(lambda: has(key_client(survivor, key), "photos", "replica"), "all is copied")
        survivor.s3.put_object(Bucket="photos", Key="own", Body=b"2")
        eventually(lambda: has(lost.s3, "photos", "own"), "it is copied back")
        lost.kill()

        self.grow("two", "three")
        ringfort("rebalance", "status", "--data", self.nodes[0].data, "--watch", "--timeout", "2m", timeout=150)
        self.assertIn("site unlink", link(survivor, self.nodes[0], check=False).stderr)
        self.assertFalse(ringfort_json("site", "unlink", "--data", survivor.data)["other_site_unlinked"])
        link(survivor, self.nodes[0])
        s3 = key_client(self.nodes[1], key)
        eventually(lambda: has(s3, "photos", "own") and has(s3, "photos", "replica"), "the new site is filled", 120)
        self.assertEqual(listing(Bucket(s3, "photos")), listing(Bucket(survivor.s3, "photos")))
        self.nodes[2].kill()
        owners_client("iam", self.nodes[0]).delete_access_key(UserName="app", AccessKeyId=key["AccessKeyId"])
        eventually(lambda: not is_known(key_client(survivor, key)), "the revocation arrives")


class MinIOTests(unittest.TestCase):
    def test_two_stores_in_minios_place(self):
        east, west = sites = ConsoleStore(self.addCleanup), ConsoleStore(self.addCleanup)
        self.enterContext(mock.patch.dict(os.environ, MINIO_KMS_SECRET_KEY=f"k:{'A' * 43}="))
        for site in sites:
            site.data = site.scratch / "volume/.ringfort"
        self.assertIn("ringfort minio server", link(east, Site(self.addCleanup), check=False).stderr)
        link(east, west)
        iam = boto3.client(
            "iam",
            "us-east-1",
            endpoint_url=f"http://127.0.0.1:{east.port}",
            aws_access_key_id=ROOT,
            aws_secret_access_key=ROOT_PASSWORD,
        )
        s3 = key_client(west, add_application(iam, "app"))
        east.s3.create_bucket(Bucket="photos")
        east.s3.put_object(Bucket="photos", Key="o", Body=b"x", ServerSideEncryption="AES256")
        eventually(lambda: has(s3, "photos", "o"), "the object and the user arrive")
        # In MinIO's dialect, a leading slash is no part of the key.
        self.assertEqual(west.s3.get_object(Bucket="photos", Key="/o")["ServerSideEncryption"], "AES256")


class MigrationTests(unittest.TestCase):
    def test_users_move_between_two_ringforts(self):
        old, new = Site(self.addCleanup), Site(self.addCleanup)
        iam = owners_client("iam", old)
        key = add_application(iam, "app")
        old.s3.create_bucket(Bucket="photos")
        old.s3.put_object(Bucket="photos", Key="o", Body=b"x")
        root = iam.create_access_key()["AccessKey"]
        variables = {"MC_HOST_old": f"http://{root['AccessKeyId']}:{root['SecretAccessKey']}@127.0.0.1:{old.port}"}
        self.enterContext(mock.patch.dict(os.environ, variables))
        record = new.data.parent / "record"
        ringfort("migrate", "old", "--record", record, "--data", new.data)
        self.assertTrue(has(key_client(new, key), "photos", "o"))
        iam.delete_access_key(UserName="app", AccessKeyId=key["AccessKeyId"])
        ringfort("migrate", "old", "--record", record, "--data", new.data)
        self.assertFalse(is_known(key_client(new, key)))
