"""Objects whose clients name a storage class: their bytes go to that storage policy at once."""
# run.py: level=ci part=s3

import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import time

import botocore.exceptions
import requests

from harness.barriers import run_workers, sync_replicas
from harness.operating import run
from harness.ringfort import Client, ringfort
from harness.s3 import Bucket, S3TestCase, connect, environment
from clusters.test_reaper import until
from s3_api.test_s3_encryption import customer
from harness.uploads import PART, Upload
from harness.waiting import eventually

FROZEN = {"StorageClass": "FROZEN"}


class StorageClassTests(S3TestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # With two replicas, where all else has three: the disks tell where the bytes are.
        ringfort("policy", "create", "frozen", "--replicas", 2, "--alias", "standard-ia", "--data", cls.store.data)

    def copies(self, body):
        """How many files of the devices have the end of a body."""
        found = subprocess.run(["grep", "-rlaF", "-e", body[-32:], self.store.data], capture_output=True)
        return len(found.stdout.splitlines())

    def text(self, size):
        return os.urandom(size // 2).hex().encode()

    def assertFrozen(self, key, body, **options):
        found = self.bucket.get_object(Key=key, **options)
        self.assertEqual((found["Body"].read(), found.get("StorageClass")), (body, "FROZEN"))
        row = self.bucket.list_objects_v2(Prefix=key)["Contents"][0]
        self.assertEqual((row["Size"], row["ETag"], row["StorageClass"]), (len(body), found["ETag"], "FROZEN"))
        self.assertEqual(self.bucket.list_multipart_uploads().get("Uploads", []), [])
        return found

    def used(self):
        return int(self.client("HEAD", self.container).headers["X-Container-Bytes-Used"])

    def test_put(self):
        for size in (0, 1000, 3 << 20):
            body = self.text(size)
            put = self.put("o", body, ContentType="text/plain", Metadata={"k": "v"}, Tagging="a=b", **FROZEN)
            found = self.assertFrozen("o", body, ChecksumMode="ENABLED")
            self.assertEqual({put["ETag"], found["ETag"]}, {f'"{hashlib.md5(body).hexdigest()}"'})
            self.assertEqual((found["ContentType"], found["Metadata"], found["TagCount"]), ("text/plain", {"k": "v"}, 1))
            self.assertEqual(found["ChecksumCRC32"], put["ChecksumCRC32"])
            self.assertEqual(self.client("GET", self.container + "/o").body, body)
        self.assertEqual(self.get("o", Range="bytes=5-9"), body[5:10])
        self.assertEqual(self.copies(body), 2)
        self.put("plain", body := self.text(1000))
        sync_replicas(self.store)
        self.assertEqual(self.copies(body), 3)
        self.assertRefused("InvalidStorageClass", self.put, key="o", StorageClass="GLACIER")

    def test_a_deprecated_policy_takes_nothing_new(self):
        ringfort("policy", "create", "former", "--data", self.store.data)
        self.put("o", StorageClass="FORMER")
        ringfort("policy", "set", "former", "--deprecated", "--data", self.store.data)
        self.assertRefused("InvalidStorageClass", self.put, key="o", StorageClass="FORMER")

    def test_what_is_refused_leaves_nothing(self):
        self.put("o", b"first")
        self.assertRefused("PreconditionFailed", self.put, key="o", IfNoneMatch="*", **FROZEN)
        self.assertRefused("PreconditionFailed", self.bucket.copy_object, Key="o", CopySource=f"{self.name}/o", IfNoneMatch="*", **FROZEN)
        self.assertRefused("BadDigest", self.put, key="o", ContentMD5="A" * 22 + "==", **FROZEN)
        self.assertEqual((self.get("o"), self.used()), (b"first", 5))
        self.assertEqual(self.bucket.list_multipart_uploads().get("Uploads", []), [])

    def test_the_bytes_go_with_the_object(self):
        self.put("o", bytes(1000), **FROZEN)
        self.put("o", b"new")
        sync_replicas(self.store)
        run_workers(self.store, "upload-sweeper")
        sync_replicas(self.store)
        self.assertEqual(self.used(), 3)

    def test_copies_and_forms(self):
        self.put("o", b"text", Metadata={"k": "v"})
        self.bucket.copy_object(Key="o", CopySource=f"{self.name}/o", **FROZEN)
        self.assertEqual(self.assertFrozen("o", b"text")["Metadata"], {"k": "v"})
        self.bucket.copy_object(Key="back", CopySource=f"{self.name}/o")
        self.assertNotIn("StorageClass", self.bucket.head_object(Key="back"))
        field = {"x-amz-storage-class": "FROZEN"}
        form = self.s3.generate_presigned_post(self.name, "form", dict(field), [field])
        requests.post(form["url"], data=form["fields"], files={"file": b"sent"}, timeout=30).raise_for_status()
        self.assertFrozen("form", b"sent")

    def test_uploads_in_parts(self):
        self.put("end", b"end")
        upload = Upload(self.bucket, "o", **FROZEN)
        upload.send(1, body := self.text(PART))
        copied = self.bucket.upload_part_copy(PartNumber=2, CopySource=f"{self.name}/end", **upload.named)
        upload.parts[2] = copied["CopyPartResult"]["ETag"]
        self.assertEqual(self.bucket.list_parts(**upload.named)["StorageClass"], "FROZEN")
        self.assertEqual(self.bucket.list_multipart_uploads()["Uploads"][0]["StorageClass"], "FROZEN")
        upload.complete()
        self.assertFrozen("o", body + b"end")
        self.assertEqual(self.copies(body), 2)

    def test_the_command_line_names_an_alias(self):
        command = [pathlib.Path(sys.executable).with_name("aws"), "s3", "cp", "--storage-class", "STANDARD_IA", "-"]
        for body in (b"small", os.urandom(9 << 20)):
            subprocess.run([*command, f"s3://{self.name}/o"], input=body, env=environment(self.store), check=True)
            self.assertFrozen("o", body)

    def test_encrypted(self):
        keys = customer()
        for asked, shown in (({"ServerSideEncryption": "AES256"}, {}), (keys, keys)):
            self.put("o", body := self.text(400_000), **asked, **FROZEN)
            self.assertFrozen("o", body, **shown)
            self.assertEqual(self.copies(body), 0)
        self.assertRefused("InvalidRequest", self.bucket.get_object, Key="o")

    def test_a_replica_is_where_its_bucket_is(self):
        other = Bucket(self.s3, "replicas")
        other.create_bucket()
        for bucket in (self.bucket, other):
            bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        rule = {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": "arn:aws:s3:::replicas"}}
        self.bucket.put_bucket_replication(ReplicationConfiguration={"Role": "arn:aws:iam::1:role/r", "Rules": [rule]})
        self.put("o", b"text", **FROZEN)
        until(self, lambda: other.list_objects_v2()["KeyCount"], "not copied")
        self.assertEqual(other.list_objects_v2()["Contents"][0]["StorageClass"], "STANDARD")
        self.assertEqual(other.get_object(Key="o")["Body"].read(), b"text")

    def test_a_transfer_takes_every_kind_of_object(self):
        node = ("--data", self.store.data)
        ringfort("policy", "create", "coded", "--erasure", "2+1", *node)
        ringfort("user", "create", "giver:ann", "--key", "k", "--role", ".admin", *node)
        giver = connect(self.store, "giver:ann", "k", retries={"total_max_attempts": 1})
        self.addCleanup(giver.close)
        old, new = Bucket(giver, "given"), Bucket(self.connect_other(), "given")
        old.create_bucket()
        bodies, secret = {}, {"ServerSideEncryption": "AES256"}
        for key, options in (("frozen", FROZEN), ("coded", {"StorageClass": "CODED"}), ("secret", secret)):
            bodies[key], bodies[f"{key}-parts"] = self.text(400_000), self.text(2000)
            old.put_object(Key=key, Body=bodies[key], **options)
            upload = Upload(old, f"{key}-parts", **options)
            upload.send(1, bodies[f"{key}-parts"])
            upload.complete()
        old.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        kept = bodies | {"version": b"first"}
        version = old.put_object(Key="version", Body=b"first")["VersionId"]
        keys = {"AWS_ACCESS_KEY_ID": "giver:ann", "AWS_SECRET_ACCESS_KEY": "k", "AWS_ENDPOINT_URL": giver.meta.endpoint_url}
        self.assertEqual(run("bucket", "snapshot", "create", "given", "early", **keys).returncode, 0)
        old.delete_object(Key="version", VersionId=version)
        for key in ("coded", "secret-parts"):
            old.put_object_tagging(Key=key, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        old.delete_object(Key="frozen-parts", VersionId="null")
        del bodies["frozen-parts"]
        unfinished = Upload(old, "unfinished")
        unfinished.send(1, b"part")

        transfer = ("bucket", "transfer", "giver/given", "--to", self.other_account, *node)
        swift = Client(self.store.port, "giver:ann", "k")
        self.addCleanup(swift.connection.close)
        swift("PUT", "/links")
        for header in ("X-Symlink-Target", "X-Object-Manifest"):
            self.assertEqual(swift("PUT", "/links/link", b"", {header: "given/coded"}).status, 201)
            eventually(lambda: "links/link" in ringfort(*transfer, "--dry-run", check=False).stdout, "it is named")
        self.assertEqual(swift("PUT", "/links/link", b"body", {"X-Object-Manifest": "given/coded"}).status, 201)
        self.assertIn("links/link", ringfort(*transfer, "--dry-run", check=False).stdout)
        swift("DELETE", "/links/link")
        foreign = {"X-Symlink-Target": "given/coded", "X-Symlink-Target-Account": "AUTH_giver"}
        self.assertEqual(self.client("PUT", f"{self.container}/link", b"", foreign).status, 201)
        self.assertIn(f"a symlink to it in AUTH_{self.account}/{self.name}", ringfort(*transfer, "--dry-run").stdout)
        service = {"Effect": "Allow", "Principal": {"Service": "logging.s3.amazonaws.com"}, "Action": "s3:PutObject"}
        old.put_bucket_policy(Policy=json.dumps({"Statement": [{**service, "Resource": "arn:aws:s3:::given/*"}]}))
        self.bucket.put_bucket_logging(BucketLoggingStatus={"LoggingEnabled": {"TargetBucket": "given", "TargetPrefix": ""}})
        self.assertIn(f"access logs of AUTH_{self.account}/{self.name}", ringfort(*transfer, "--dry-run", check=False).stdout)
        self.bucket.put_bucket_logging(BucketLoggingStatus={})
        old.delete_bucket_policy()

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            running = pool.submit(ringfort, *transfer, timeout=180)
            # Each write is either refused or transferred.
            with contextlib.suppress(botocore.exceptions.ClientError):
                while not running.done():
                    key = f"late-{len(bodies)}"
                    old.put_object(Key=key, Body=b"late")
                    bodies[key] = b"late"
                    time.sleep(0.1)
            running.result()
        unfinished.bucket, bodies["unfinished"] = new, b"part"
        unfinished.complete()
        for key, body in bodies.items():
            self.assertEqual(new.get_object(Key=key)["Body"].read(), body, key)
        self.assertEqual(new.head_object(Key="coded-parts")["StorageClass"], "CODED")
        early = Bucket(self.connect_other(), "given--at-early")
        self.assertEqual([row["Key"] for row in early.list_objects_v2()["Contents"]], sorted(kept))
        for key, body in kept.items():
            self.assertEqual(early.get_object(Key=key)["Body"].read(), body, key)
        self.assertEqual(early.get_object_tagging(Key="coded")["TagSet"], [])

    def test_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        old = self.put("o", b"old", **FROZEN)["VersionId"]
        self.assertFrozen("o", b"old")
        self.put("o", b"new")
        self.assertEqual([row["StorageClass"] for row in self.bucket.list_object_versions()["Versions"]], ["STANDARD", "FROZEN"])
        self.assertEqual(self.get("o", VersionId=old), b"old")
