"""Two sites written by the fourth release open whole and can be used. `released_sites.py` recorded them."""
# run.py: level=test part=cloud

import json
import unittest
import uuid

from harness.waiting import eventually
from harness.remotes import add_remote, bodies, contents, current, listing
from releases import released_sites as released
from releases.recording import load_responses, response
from releases.released_sites import LARGE, PARTS
from releases.test_released_cloud import differences


def read(bucket, key, **options):
    return bucket.get_object(Key=key, **options)["Body"].read()


def delete_newest(bucket, key):
    (version,) = (row[1] for row in listing(bucket) if row[0] == key and row[2])
    bucket.delete_object(Key=key, VersionId=version)


def count_shards(site, bucket):
    """An inventory has a file for each."""
    lists = site.new_bucket(uuid.uuid4().hex)
    configuration = {
        "Id": lists.name, "IsEnabled": True, "IncludedObjectVersions": "Current", "Schedule": {"Frequency": "Daily"},
        "Destination": {"S3BucketDestination": {"Bucket": f"arn:aws:s3:::{lists.name}", "Format": "CSV"}},
    }  # fmt: skip
    bucket.put_bucket_inventory_configuration(Id=lists.name, InventoryConfiguration=configuration)
    manifests = eventually(lambda: [row[0] for row in listing(lists) if row[0].endswith(".json")], "it is complete")
    return len(json.loads(read(lists, manifests[0]))["files"])


class ReleasedSitesTests(unittest.TestCase):
    maxDiff = None
    finishes_upgrade = True

    @classmethod
    def open(cls, name, add_cleanup):
        site = released.RecordedSite(name, add_cleanup).restore().start()
        # Everything is then old enough for the workers that collect garbage.
        site.run("clock", "confirm")
        eventually(lambda: site.run("verify", "admin", check=False).returncode == 0, "all is intact", pause=0.5)
        if cls.finishes_upgrade:
            site.finish_upgrade()
        return site

    @classmethod
    def setUpClass(cls):
        cls.east, cls.west = sites = [cls.open(name, cls.addClassCleanup) for name in ("east", "west")]
        # Before any test changes a bucket.
        cls.shown, cls.shared_files = released.describe(*sites), cls.east.shared_files()

    def test_every_bucket_and_version_is_shown_as_it_was(self):
        self.assertEqual(list(differences(load_responses("sites"), self.shown, "")), [])

    def test_a_sharded_bucket_splits_again_and_is_deleted(self):
        # The sharder also splits the replicated bucket, whose backlog would then wait for a lease.
        site = self.open("east", self.addCleanup)
        bucket = site.bucket("sharded")
        shards = count_shards(site, bucket)
        self.assertGreater(shards, 1)
        added = [f"b/3/{number}" for number in range(released.SHARD_ROWS + 1)]
        for key in added:
            bucket.put_object(Key=key)
        site.run("workers", "resume", "sharder")
        eventually(lambda: count_shards(site, bucket) > shards, "a shard splits")
        keys = sorted({*released.SHARDED_KEYS, *added} - {*released.DELETED_KEYS})
        pages = site.s3.get_paginator("list_objects_v2").paginate(Bucket="sharded", MaxKeys=5)
        self.assertEqual([row["Key"] for page in pages for row in page["Contents"]], keys)
        self.assertEqual(site.client().names("/sharded", "delimiter=/"), ["a/", "b/", "\u00e9/"])
        bucket.delete_objects(Delete={"Objects": [{"Key": key} for key in keys[:-1]]})
        self.assertEqual(response(bucket.delete_bucket), "BucketNotEmpty")
        bucket.delete_object(Key=keys[-1])
        bucket.delete_bucket()
        self.assertEqual(listing(site.new_bucket("sharded")), [])

    def test_versions_keep_their_order_across_shards(self):
        bucket = self.east.bucket("sharded-versions")
        bucket.put_object(Key="page", Body=b"14")
        for number in reversed(range(15)):
            self.assertEqual(read(bucket, "page"), b"%d" % number)
            delete_newest(bucket, "page")
        self.assertEqual(listing(bucket), [])

    def test_copies_outlive_their_sources_and_free_their_files(self):
        def files():
            return sum(path.exists() for path in self.shared_files)

        self.assertEqual(files(), 18)
        for bucket, key in released.SOURCES:
            self.east.bucket(bucket).delete_object(Key=key)
        eventually(lambda: files() == 9, "only the copies have the files")
        for (bucket, key), body in (released.SOURCES | {("sources", "deleted"): LARGE}).items():
            copies = self.east.bucket(f"{bucket}-copies")
            self.assertTrue(read(copies, key) == body, key)
            self.east.bucket(bucket).copy_object(Key=key, CopySource=f"{copies.name}/{key}")
            copies.delete_object(Key=key)
        eventually(lambda: files() == 0, "the recorded links are gone")
        for (bucket, key), body in released.SOURCES.items():
            self.assertTrue(read(self.east.bucket(bucket), key) == body, key)

    def test_earlier_versions_become_current(self):
        bucket = self.east.bucket("versions")
        for key, body in ("hidden", b"null"), ("parts", b"".join(PARTS)):
            delete_newest(bucket, key)
            self.assertTrue(read(bucket, key) == body, key)
        self.assertEqual(read(bucket, "parts", PartNumber=2), PARTS[1])
        bucket.put_object(Key="null", Body=b"today")
        self.assertEqual(bodies(bucket, "null"), [b"today", b"null"])

    def test_a_suspended_bucket_replaces_only_null_versions(self):
        bucket = self.east.bucket("suspended")
        for key in "replaced", "deleted":
            bucket.put_object(Key=key, Body=b"today")
            self.assertEqual(bodies(bucket, key), [b"today", b"version"])
        self.assertNotIn("DeleteMarkers", bucket.list_object_versions())

    def test_an_open_upload_is_completed(self):
        bucket = self.east.bucket("versions")
        (row,) = bucket.list_multipart_uploads()["Uploads"]
        upload = {"Key": "open", "UploadId": row["UploadId"]}
        bucket.upload_part(**upload, PartNumber=2, Body=b"today")
        parts = [{name: part[name] for name in ("PartNumber", "ETag")} for part in bucket.list_parts(**upload)["Parts"]]
        bucket.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertTrue(read(bucket, "open") == PARTS[0] + b"today")
        self.assertEqual(bucket.head_object(Key="open")["Metadata"], {"color": "blue"})

    def test_locks_hold_until_they_end_or_are_lifted(self):
        bucket = self.east.bucket("locked")

        def survivors(**options):
            for row in bucket.list_object_versions()["Versions"]:
                response(bucket.delete_object, Key=row["Key"], VersionId=row["VersionId"], **options)
            return [row["Key"] for row in bucket.list_object_versions()["Versions"]]

        bucket.put_object(Key="today")
        self.assertEqual(response(bucket.delete_bucket), "BucketNotEmpty")
        self.assertEqual(survivors(), ["compliance", "governance", "held", "today"])
        self.assertEqual(survivors(BypassGovernanceRetention=True), ["compliance", "held", "today"])
        self.assertTrue(read(bucket, "held") == b"".join(PARTS))
        bucket.put_object_legal_hold(Key="held", LegalHold={"Status": "OFF"})
        self.assertEqual(survivors(), ["compliance", "today"])
        self.assertEqual(bodies(bucket, "compliance"), [b"kept"])

    def test_transitions_go_on_above_moved_versions(self):
        bucket = self.east.bucket("moved")
        moved = {"old/null": LARGE, "old/encrypted": b"secret", "old/parts": b"".join(PARTS)}
        for key in moved:
            bucket.put_object(Key=key, Body=b"today")
        self.east.run("workers", "resume", "lifecycle")
        eventually(lambda: released.storage_classes(bucket) == {"COLD"}, "the new versions move")
        for key, body in moved.items():
            self.assertTrue(bodies(bucket, key) == [b"today", body], key)

    def test_both_backlogs_drain(self):
        for site, other in (self.east, self.west), (self.west, self.east):
            add_remote(site, "other", other, "--replace")
            site.run("workers", "resume", "bucket-replication")
        ours, theirs = self.east.bucket("mirrored"), self.west.bucket("mirrored")
        theirs.put_object(Key="new", Body=b"today")
        eventually(lambda: listing(ours) == listing(theirs), "both sites have the same version ids", pause=0.3)
        for site in self.east, self.west:
            site.drain()
        self.assertEqual(contents(theirs), contents(ours))
        wanted = {"both": b"west", "new": b"today", "parts": b"".join(PARTS), "tagged": b"first"}
        self.assertTrue(current(theirs) == wanted)
        self.assertEqual(bodies(theirs, "both"), [b"west", b"east", b"first"])
        self.assertEqual(theirs.get_object_tagging(Key="tagged")["TagSet"], [{"Key": "state", "Value": "final"}])
        locked = theirs.list_object_versions(Prefix="both")["Versions"][1]["VersionId"]
        self.assertEqual(response(theirs.delete_object, Key="both", VersionId=locked), "AccessDenied")

    def test_a_quota_counts_what_was_stored(self):
        swift = self.east.client()
        self.assertEqual([swift("PUT", "/capped/more", bytes(size)).status for size in (600, 100)], [413, 201])


class UnfinishedUpgradeTests(ReleasedSitesTests):
    finishes_upgrade = False
