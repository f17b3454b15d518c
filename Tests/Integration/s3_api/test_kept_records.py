"""Every kind of object stays as it is in a snapshot and in a fork, whatever is written afterwards."""
# run.py: level=ci part=s3

import concurrent.futures
import datetime
import os

from harness.barriers import run_workers, sync_replicas
from harness.ringfort import ringfort
from harness.s3 import Bucket, connect
from harness.uploads import Upload
from s3_api.test_bucket_snapshot_access import SnapshotTestCase, read
from s3_api.test_s3_encryption import customer

CUSTOMER = customer()
KINDS = {
    "plain": {"Metadata": {"k": "v"}, "Tagging": "a=b"},
    "secret": {"ServerSideEncryption": "AES256"},
    "customer": CUSTOMER,
    "cold": {"StorageClass": "COLD"},
    "coded": {"StorageClass": "CODED"},
}
TAGS = {"TagSet": [{"Key": "changed", "Value": "1"}]}
SHOWN = ("ETag", "LastModified", "VersionId", "ContentType", "Metadata", "TagCount", "StorageClass")


def contents(bucket):
    """What a client gets of each version."""
    listing, found = bucket.list_object_versions(), {}
    for row in listing.get("Versions", []):
        keys = CUSTOMER if row["Key"].startswith("customer") else {}
        response = bucket.get_object(Key=row["Key"], VersionId=row["VersionId"], **keys)
        listed = [row[field] for field in ("ETag", "Size", "LastModified", "IsLatest")]
        found[row["Key"], row["VersionId"]] = (hash(response["Body"].read()), listed, [*map(response.get, SHOWN)])
    for row in listing.get("DeleteMarkers", []):
        found[row["Key"], row["VersionId"]] = (row["LastModified"], row["IsLatest"])
    return found


def destroy(bucket):
    for key, version in contents(bucket):
        bucket.delete_object(Key=key, VersionId=version)


class KeptRecordTests(SnapshotTestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        ringfort("policy", "create", "cold", "--replicas", 2, "--data", cls.store.data)
        ringfort("policy", "create", "coded", "--erasure", "2+1", "--data", cls.store.data)

    def write_every_kind(self):
        for kind, options in KINDS.items():
            self.put(f"{kind}-small", os.urandom(100), **options)
            self.put(f"{kind}-large", os.urandom(1_200_000), **options)
            upload = Upload(self.bucket, f"{kind}-parts", **options)
            keys = CUSTOMER if kind == "customer" else {}
            upload.parts[1] = self.bucket.upload_part(PartNumber=1, Body=os.urandom(400_000), **upload.named, **keys)[
                "ETag"
            ]
            upload.complete(**keys)
        self.put("k" * 1024)

    def run_workers(self, *names):
        sync_replicas(self.store)
        run_workers(self.store, *names)

    def check_every_kind(self):
        before = contents(self.bucket)
        view, fork = self.take(), self.fork(snapshot="one")
        for row in fork.list_objects_v2()["Contents"]:
            self.bucket.put_object_tagging(Key=row["Key"], Tagging=TAGS)
        self.take("tagged")
        destroy(self.bucket)
        self.run_workers("upload-sweeper", "snapshots")
        self.assertEqual((contents(self.bucket), contents(view), contents(fork)), ({}, before, before))

        for key in ("secret-large", "cold-large", "coded-parts"):
            body = read(fork, key)
            fork.put_object_tagging(Key=key, Tagging=TAGS)
            self.assertEqual((read(fork, key), fork.get_object_tagging(Key=key)["TagSet"]), (body, TAGS["TagSet"]))
        fork.delete_object(Key="plain-parts")
        changed = contents(fork)
        self.assertEqual(contents(view), before)
        for name in ("one", "tagged"):
            self.send("DELETE", f"name={name}", 204)
        self.run_workers("bucket-fill", "snapshots", "upload-sweeper")
        self.assertEqual(contents(fork), changed)

    def test_without_versions(self):
        self.write_every_kind()
        self.check_every_kind()

    def test_with_versions(self):
        self.put("plain-large", os.urandom(300_000))
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.write_every_kind()
        self.bucket.delete_object(Key="plain-small")
        self.check_every_kind()

    def test_a_transition_changes_no_snapshot(self):
        self.put("o", body := os.urandom(400_000))
        before, view, fork = contents(self.bucket), self.take(), self.fork()
        transition = {"Date": datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC), "StorageClass": "CODED"}
        rules = {"Rules": [{"Status": "Enabled", "Filter": {}, "Transitions": [transition]}]}
        for bucket in (self.bucket, fork):
            bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration=rules)
        # A fork first copies the object in.
        self.run_workers("lifecycle", "lifecycle")
        for bucket in (self.bucket, fork):
            self.assertEqual((bucket.head_object(Key="o").get("StorageClass"), read(bucket, "o")), ("CODED", body))
        self.assertEqual(contents(view), before)

    def test_an_open_upload_is_completed_in_a_fork(self):
        upload = Upload(self.bucket, "o")
        upload.send(1, b"part")
        fork = self.fork()
        self.bucket.abort_multipart_upload(**upload.named)
        upload.bucket = fork
        upload.complete()
        self.assertEqual((read(fork, "o"), self.keys()), (b"part", []))

    def test_writers_of_one_key_do_not_notice_snapshots(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        client = connect(self.store, retries={"total_max_attempts": 1})
        self.addCleanup(client.close)
        bucket = Bucket(client, self.name)

        def write(number):
            version = bucket.put_object(Key="o", Body=b"%d" % number)["VersionId"]
            if number % 2:
                bucket.delete_object(Key="o", VersionId=version)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            writes = [pool.submit(write, number) for number in range(60)]
            views = [(view := self.take(f"s{number}"), contents(view)) for number in range(5)]
            for done in writes:
                done.result()
        self.assertEqual(len(contents(self.bucket)), 30)
        for view, seen in views:
            self.assertEqual(contents(view), seen)
