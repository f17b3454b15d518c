"""Object lock keeps the bytes of a Swift static large object or symlink, whatever becomes of the originals."""
# run.py: level=ci part=s3

import datetime
import json
import os
from concurrent.futures import ThreadPoolExecutor

from clusters.test_reaper import add_user
from harness.operating import s3_client
from harness.ringfort import call, ringfort
from harness.s3 import Bucket, S3TestCase
from harness.waiting import eventually


class LockedSegmentTests(S3TestCase):
    uses_admin_account = True

    def setUp(self):
        super().setUp()
        self.segments = Bucket(self.s3, self.name[:50] + "-seg")
        self.segments.create_bucket()
        self.big = f"/{self.name}/big"

    def enable_lock(self, **rule):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", **rule})

    def hold(self, key="big"):
        self.bucket.put_object_legal_hold(Key=key, LegalHold={"Status": "ON"})

    def manifest(self, path, *keys):
        entries = [{"path": f"/{self.segments.name}/{key}"} for key in keys]
        self.assertEqual(self.client("PUT", f"{path}?multipart-manifest=put", json.dumps(entries)).status, 201)

    def delete_segments(self):
        for row in self.segments.list_objects_v2()["Contents"]:
            self.segments.delete_object(Key=row["Key"])
        self.segments.delete_bucket()

    def read(self, **options):
        return self.bucket.get_object(Key="big", **options)["Body"].read()

    def test_a_later_lock_keeps_every_kind_of_segment(self):
        large = os.urandom(300_000)
        self.segments.put_object(Key="large", Body=large)
        self.segments.put_object(Key="encrypted", Body=large, ServerSideEncryption="AES256")
        self.segments.put_object(Key="small", Body=b"small")
        upload = {"Key": "parts", "UploadId": self.segments.create_multipart_upload(Key="parts")["UploadId"]}
        etag = self.segments.upload_part(**upload, PartNumber=1, Body=b"part")["ETag"]
        self.segments.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        self.client("PUT", f"/{self.segments.name}/link", b"", {"X-Symlink-Target": f"{self.segments.name}/small"})
        self.manifest(f"/{self.segments.name}/nested", "link", "parts")
        self.manifest(self.big, "large", "nested", "encrypted", "large")
        whole = large + b"smallpart" + large + large
        listed = self.client("GET", f"{self.big}?multipart-manifest=get").body

        self.enable_lock()
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
        self.bucket.put_object_retention(Key="big", Retention={"Mode": "COMPLIANCE", "RetainUntilDate": until})
        self.segments.put_object(Key="large", Body=b"replaced")
        self.assertEqual(self.read(), whole)
        self.delete_segments()
        self.assertEqual(self.client("POST", self.big, b"", {"Content-Type": "a/b"}).status, 202)
        self.assertEqual(self.client("GET", self.big).body, whole)
        self.assertEqual(self.client("GET", f"{self.big}?multipart-manifest=get").body, listed)
        ringfort("verify", f"AUTH_admin{self.big}", "--data", self.store.data)
        self.put("big", b"newer")
        self.assertEqual(self.read(VersionId="null"), whole)

    def test_a_default_retention_keeps_segments_and_opens_them_to_nobody(self):
        self.enable_lock(Rule={"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}})
        self.client("POST", f"/{self.name}", b"", {"X-Container-Read": ".r:*"})
        self.segments.put_object(Key="1", Body=b"private")
        self.manifest(self.big, "1")
        self.assertEqual(call(self.store.port, "GET", f"/v1/AUTH_admin{self.big}").status, 409)
        self.delete_segments()
        self.assertEqual(call(self.store.port, "GET", f"/v1/AUTH_admin{self.big}").status, 409)
        self.assertEqual(self.read(), b"private")

    def test_the_policies_of_users_outlast_the_container_of_the_segments(self):
        self.enable_lock(Rule={"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}})
        self.segments.put_object(Key="1", Body=b"segment")
        self.manifest(self.big, "1")
        self.delete_segments()
        keys = self.store.credentials()
        iam = s3_client(self.store.port, keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"], service="iam")

        def client(user, effect):
            resource = f"arn:aws:s3:::{self.segments.name}/*" if effect == "Deny" else "*"
            document = {"Statement": {"Effect": effect, "Action": "s3:GetObject", "Resource": resource}}
            iam.put_user_policy(UserName=user, PolicyName="segments", PolicyDocument=json.dumps(document))
            key = iam.create_access_key(UserName=user)["AccessKey"]
            return s3_client(self.store.port, key["AccessKeyId"], key["SecretAccessKey"])

        iam.create_user(UserName="reader")
        self.assertEqual(client("reader", "Allow").get_object(Bucket=self.name, Key="big")["Body"].read(), b"segment")
        owner = add_user(self, self.store.data, self.store.port, "admin:denied", ".admin")
        self.assertEqual(owner("GET", self.big).body, b"segment")
        denied = client("denied", "Deny")
        self.assertRaises(denied.exceptions.ClientError, denied.get_object, Bucket=self.name, Key="big")
        self.assertEqual(self.store.client("admin:denied", "k")("GET", self.big).status, 409)

    def test_a_lock_says_so_if_a_segment_is_missing(self):
        self.enable_lock()
        self.segments.put_object(Key="1", Body=b"segment")
        self.manifest(self.big, "1")
        self.segments.delete_object(Key="1")
        self.assertRaisesRegex(self.s3.exceptions.ClientError, "lacks a segment", self.hold)
        self.segments.put_object(Key="1", Body=b"segment")
        self.hold()
        self.delete_segments()
        self.assertEqual(self.read(), b"segment")

    def link(self, path, key):
        target = f"{self.segments.name}/{key}"
        etag = self.client("HEAD", f"/{target}?multipart-manifest=get").headers["etag"].strip('"')
        return self.client("PUT", path, b"", {"X-Symlink-Target": target, "X-Symlink-Target-Etag": etag}).status

    def test_a_lock_keeps_the_target_of_a_static_symlink(self):
        self.enable_lock()
        self.segments.put_object(Key="plain", Body=b"target", Metadata={"color": "red"}, ContentType="a/b")
        self.manifest(f"/{self.segments.name}/large", "plain", "plain")
        self.assertEqual(self.link(f"/{self.segments.name}/link", "plain"), 201)
        for key in ("plain", "large", "link"):
            self.assertEqual(self.link(f"/{self.name}/{key}", key), 201)
            self.hold(key)
        self.enable_lock(Rule={"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}})
        self.assertEqual(self.link(f"/{self.name}/default", "plain"), 201)
        self.delete_segments()
        for key, body in {"plain": b"target", "link": b"target", "default": b"target", "large": b"target" * 2}.items():
            self.assertEqual(self.client("GET", f"/{self.name}/{key}").body, body, key)
            self.assertEqual(self.bucket.get_object(Key=key)["Body"].read(), body, key)
            ringfort("verify", f"AUTH_admin/{self.name}/{key}", "--data", self.store.data)
        found = self.bucket.head_object(Key="plain")
        self.assertEqual((found["Metadata"], found["ContentType"]), ({"color": "red"}, "a/b"))

    def test_a_failed_lock_keeps_no_wrong_symlink(self):
        def point_to(key):
            self.client("PUT", f"/{self.segments.name}/link", b"", {"X-Symlink-Target": f"{self.segments.name}/{key}"})

        self.enable_lock()
        for key in ("good", "other"):
            self.segments.put_object(Key=key, Body=key.encode())
        point_to("good")
        self.manifest(self.big, "link")
        point_to("other")
        self.assertRaisesRegex(self.s3.exceptions.ClientError, "lacks a segment", self.hold)
        point_to("good")
        self.hold()
        self.delete_segments()
        self.assertEqual(self.read(), b"good")

    def set_quota(self, size):
        self.client("POST", f"/{self.name}", b"", {"X-Container-Meta-Quota-Bytes": str(size)})

    def test_a_restored_symlink_keeps_its_target_or_changes_nothing(self):
        self.enable_lock()
        body = os.urandom(20_000)
        self.segments.put_object(Key="1", Body=body)
        self.link(self.big, "1")
        self.hold()
        before = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=1)
        eventually(lambda: datetime.datetime.now(datetime.UTC) > before + datetime.timedelta(seconds=1), "it is later")
        self.put("big", b"newer")
        self.delete_segments()
        rewind = [
            "bucket",
            "rewind",
            self.name,
            "--to",
            before.strftime("%Y-%m-%dT%H:%M:%SZ"),
            "--data",
            self.store.data,
        ]
        self.set_quota(30_000)
        self.assertEqual((ringfort(*rewind, check=False).returncode, self.read()), (1, b"newer"))
        self.assertEqual(len(self.bucket.list_object_versions()["Versions"]), 2)
        self.set_quota(50_000)
        count = int(self.client("HEAD", f"/{self.name}").headers["x-container-object-count"])
        self.client("POST", f"/{self.name}", b"", {"X-Container-Meta-Quota-Count": str(count + 1)})
        replicas = Bucket(self.s3, "restored")
        replicas.create_bucket(ObjectLockEnabledForBucket=True)
        rule = {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": "arn:aws:s3:::restored"}}
        self.bucket.put_bucket_replication(ReplicationConfiguration={"Role": "arn:aws:iam::1:role/r", "Rules": [rule]})
        ringfort(*rewind)
        self.assertEqual(self.read(), body)
        eventually(lambda: replicas.list_objects_v2().get("Contents"), "the replica arrives", 120, pause=0.5)
        self.assertEqual(replicas.get_object(Key="big")["Body"].read(), body)

    def test_simultaneous_locks_share_the_quota(self):
        def link(number):
            headers = {"X-Symlink-Target": f"{self.segments.name}/1", "X-Symlink-Target-Etag": etag}
            return self.store.client()("PUT", f"/{self.name}/{number}", b"", headers).status

        self.enable_lock(Rule={"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}})
        etag = self.segments.put_object(Key="1", Body=os.urandom(20_000))["ETag"].strip('"')
        self.set_quota(50_000)
        with ThreadPoolExecutor(10) as pool:
            statuses = list(pool.map(link, range(10)))
        self.assertEqual(set(statuses), {201, 413})
        self.assertEqual(len(self.bucket.list_object_versions()["Versions"]), statuses.count(201))
        self.assertLessEqual(int(self.client("HEAD", f"/{self.name}").headers["x-container-bytes-used"]), 50_000)

    def test_the_copies_obey_the_quota(self):
        self.enable_lock()
        self.segments.put_object(Key="1", Body=os.urandom(20_000))
        self.manifest(self.big, "1")
        self.set_quota(10_000)
        self.assertRaisesRegex(self.s3.exceptions.ClientError, "locked, but .* quota", self.hold)
        self.assertLess(int(self.client("HEAD", f"/{self.name}").headers["x-container-bytes-used"]), 10_000)
        self.set_quota(30_000)
        self.hold()
        self.enable_lock(Rule={"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}})
        entries = json.dumps([{"path": f"/{self.segments.name}/1"}])
        self.assertEqual(self.client("PUT", f"/{self.name}/more?multipart-manifest=put", entries).status, 413)
        self.assertEqual(self.link(f"/{self.name}/more", "1"), 413)
        self.assertEqual([row["Key"] for row in self.bucket.list_object_versions()["Versions"]], ["big"])

    def test_a_replica_in_another_bucket_has_its_own_copies(self):
        self.enable_lock(Rule={"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}})
        replicas = Bucket(self.s3, "replicas")
        replicas.create_bucket(ObjectLockEnabledForBucket=True)
        rule = {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": "arn:aws:s3:::replicas"}}
        self.bucket.put_bucket_replication(ReplicationConfiguration={"Role": "arn:aws:iam::1:role/r", "Rules": [rule]})
        self.segments.put_object(Key="1", Body=b"segment")
        self.manifest(self.big, "1")
        self.delete_segments()
        eventually(lambda: replicas.list_objects_v2().get("Contents"), "the replica arrives", 90)
        self.assertEqual(replicas.get_object(Key="big")["Body"].read(), b"segment")

    def test_a_post_cannot_change_what_a_locked_version_stands_for(self):
        self.enable_lock()
        self.segments.put_object(Key="1", Body=b"segment")
        dynamic = {"X-Object-Manifest": f"{self.segments.name}/1"}
        self.put("big", b"own", ContentType="a/b")
        self.hold()
        self.assertEqual(self.client("POST", self.big, b"", {**dynamic, "Content-Type": "c/d"}).status, 403)
        self.assertEqual(self.read(), b"own")
        self.assertEqual(json.loads(self.client("GET", f"/{self.name}?format=json").body)[0]["content_type"], "a/b")
        self.client("PUT", self.big, b"", dynamic)
        self.hold()
        for headers in (dynamic, {}):
            self.assertEqual(self.client("POST", self.big, b"", headers).status, 202)
            self.assertEqual(self.read(), b"segment")
