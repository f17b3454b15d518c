"""Every kind of object stays as it is in a snapshot and in a fork, whatever is written afterwards."""
# run.py: level=ci part=s3

import concurrent.futures
import datetime
import json
import os

from harness.barriers import run_workers, sync_replicas
from harness.ringfort import ringfort
from harness.s3 import Bucket, connect
from harness.uploads import Upload
from harness.waiting import eventually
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

    def test_a_fork_that_is_not_deleted_after_all_keeps_the_parts_of_an_upload(self):
        upload = Upload(self.bucket, "o")
        upload.send(1, b"part")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for number in range(6):
                upload.bucket = fork = self.fork(f"f{number}")
                completion, deletion = pool.submit(upload.complete), pool.submit(fork.delete_bucket)
                concurrent.futures.wait([completion, deletion])
                if completion.exception() is None:
                    self.assertIn("BucketNotEmpty", str(deletion.exception()))
                    self.assertEqual(read(fork, "o"), b"part")
        upload.bucket = self.fork("last")
        upload.bucket.delete_bucket()
        upload.bucket = self.bucket
        upload.complete()
        self.assertEqual(self.get("o"), b"part")

    def fork_with_links(self):
        """A fork whose large objects and symlink have "old", which the parent has replaced."""
        self.put("part/1", b"old")
        self.client("PUT", f"{self.container}/link", b"", {"X-Symlink-Target": f"{self.name}/part/1"})
        self.client("PUT", f"{self.container}/dynamic", b"", {"X-Object-Manifest": f"{self.name}/part/"})
        for key, segment in (("static", "part/1"), ("nested", "static")):
            manifest = json.dumps([{"path": f"{self.container}/{segment}"}])
            self.client("PUT", f"{self.container}/{key}?multipart-manifest=put", manifest)
        fork = self.fork()
        self.put("part/1", b"newer")
        return fork

    def assertLinksHold(self, name):
        for key in ("link", "dynamic", "static", "nested"):
            self.assertEqual(self.client("GET", f"/{name}/{key}").body, b"old", key)

    def test_inherited_links_outlast_changes_restores_and_forks(self):
        fork = self.fork_with_links()
        for key in ("link", "static"):
            self.client("POST", f"/{fork.name}/{key}", b"", {"X-Object-Meta-Colour": "red"})
        self.assertLinksHold(fork.name)
        self.assertLinksHold(self.take(bucket=fork.name).name)
        for key in ("link", "dynamic", "static", "nested"):
            self.client("DELETE", f"/{fork.name}/{key}")
        self.assertEqual(self.send("POST", "name=one", bucket=fork.name, subresource="snapshot-restore")["restored"], 4)
        self.assertLinksHold(fork.name)

        self.client("PUT", f"/{fork.name}/new", b"", {"X-Symlink-Target": f"{self.name}/part/1"})
        second = self.fork("second", of=fork.name)
        fork.put_object(Key="part/1", Body=b"other")
        self.assertLinksHold(second.name)
        self.assertEqual(self.client("GET", f"/{second.name}/new").body, b"newer")

    def test_an_inherited_symlink_names_the_fork(self):
        name = self.fork_with_links().name
        location = self.client("POST", f"/{name}/link", b"", {"X-Object-Meta-Colour": "red"}).headers["Location"]
        self.assertTrue(location.endswith(f"/{name}/part/1"), location)
        self.client("COPY", f"/{name}/link?symlink=get", b"", {"Destination": f"{self.name}/copy"})
        for path in (f"/{name}/link", f"{self.container}/copy"):
            self.assertEqual(self.client("HEAD", f"{path}?symlink=get").headers["X-Symlink-Target"], f"{name}/part/1")
            self.assertEqual(self.client("GET", path).body, b"old")

    def test_a_lock_and_a_replica_have_the_segments_of_the_fork(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        fork, replicas = self.fork_with_links(), Bucket(self.s3, f"{self.account}-replicas")
        fork.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        replicas.create_bucket(ObjectLockEnabledForBucket=True)
        rule = {"Status": "Enabled", "Prefix": "static", "Destination": {"Bucket": f"arn:aws:s3:::{replicas.name}"}}
        fork.put_bucket_replication(ReplicationConfiguration={"Role": "arn:aws:iam::1:role/r", "Rules": [rule]})
        version = fork.head_object(Key="static")["VersionId"]
        fork.put_object_tagging(Key="static", VersionId=version, Tagging=TAGS)
        eventually(lambda: replicas.list_objects_v2().get("Contents"), "the replica arrives", 90)
        self.assertEqual(read(replicas, "static"), b"old")
        fork.put_object_legal_hold(Key="nested", LegalHold={"Status": "ON"})
        fork.delete_object(Key="part/1")
        self.assertEqual(read(fork, "nested"), b"old")

    def test_a_fork_deletes_its_own_segments_and_none_of_its_parent(self):
        shared = f"{self.container}_segments"
        self.client("PUT", shared)
        for key, segment in (("now", f"{self.container}/1"), ("later", f"{self.container}/2"), ("far", f"{shared}/3")):
            self.client("PUT", segment, b"old")
            self.client("PUT", f"{self.container}/{key}?multipart-manifest=put", json.dumps([{"path": segment}]))
        fork = self.fork()
        listed = json.loads(self.client("GET", f"/{fork.name}/now?multipart-manifest=get").body)
        self.assertEqual([segment["name"] for segment in listed], [f"/{fork.name}/1"])
        for key, query in (("now", ""), ("later", "&async=yes"), ("far", "")):
            self.client("DELETE", f"/{fork.name}/{key}?multipart-manifest=delete{query}")
        self.run_workers("account-reaper")
        self.assertEqual(self.client.names(f"/{fork.name}"), [])
        self.assertEqual([self.get(key) for key in ("now", "later", "far")], [b"old"] * 3)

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
