"""`ringfort cloud recover` and buckets whose replicas have what cannot be fetched yet."""
# run.py: level=ci part=cloud

import json
import unittest

from cloud.test_cloud_recover import NewCloud
from harness.remotes import Site, add_remote, current, listing, replicate, rule, versioned
from harness.s3 import Bucket, connect
from harness.waiting import eventually

# The node refuses it while it is still being sent.
LARGE = bytes(20 << 20)
# A version's id at MinIO, and the one that a migration would give it.
MINIO_ID, IMPORTED_ID = "664f02b6-b6e8-4a93-94ab-303a8afb6604", "1700000000.00000_420"


def as_migrated(request, **_):
    request.headers["x-ringfort-origin"] = f"import/{IMPORTED_ID} 2"
    request.headers["x-ringfort-source-version"] = MINIO_ID


class IncompleteBucketTests(unittest.TestCase):
    def test_foreign_objects_close_a_bucket_and_a_disabled_key_does_not(self):
        site, lost = Site(self.addCleanup), NewCloud(self.addCleanup)
        (site.scratch / "nas").mkdir()
        target = ("offsite", "--folder", site.scratch / "nas", "--key-file", site.scratch / "key")
        self.assertEqual(lost.run("volume", "backup-target", "add", *target, "--default").returncode, 0)
        add_remote(lost, "shared", site, "--account", "admin", "--account", "other")
        copy, bucket = versioned(site.s3, "photos"), versioned(connect(lost), "photos")
        copy.put_object(Key="theirs", Body=b"1")
        replicate(bucket, rule("shared", "photos"))
        bucket.put_object(Key="ours", Body=b"2")
        papers = self.fill_papers(lost, site)
        backup = lost.admin("POST", "/volume/v3/backups", {"backup": {"volume_id": lost.admin.new_volume()}})
        path = f"/volume/v3/backups/{backup['backup']['id']}"
        eventually(lambda: lost.admin("GET", path)["backup"]["status"] == "available", "the backup exists", 60)
        eventually(lambda: "ours" in current(copy), "the object is replicated", 60)
        replica = Bucket(site.s3, "papers")
        eventually(lambda: listing(replica) == listing(papers), "the papers are replicated", 60)
        versions = listing(papers)
        notes, thinned = versioned(connect(lost), "notes"), versioned(site.s3, "notes")
        replicate(notes, rule("shared", "notes", ExistingObjectReplication={"Status": "Enabled"}))
        notes.put_object(Key="gone", Body=b"1")
        eventually(lambda: "gone" in current(thinned), "the note is replicated", 60)
        lost.command("kms", "disable", "archive")
        lost.command("cloud", "backup", "create")
        lost.kill()
        thinned.delete_object(Key="gone", VersionId=thinned.head_object(Key="gone")["VersionId"])

        cloud = NewCloud(self.addCleanup)
        first = cloud.run("cloud", "recover", *target, "--json")
        (result,) = (one for one in json.loads(first.stdout)["results"] if one["name"] == "AUTH_admin/photos")
        self.assertEqual((first.returncode, result["state"]), (1, "failed"))
        self.assertIn("may be another account's", result["detail"])
        self.assertEqual(cloud.client()("GET", "/photos").status, 503)
        self.check_papers(cloud, json.loads(first.stdout), versions)
        cloud.command("cloud", "recover", "offsite", "--skip-damaged")
        self.assertEqual(current(Bucket(connect(cloud), "photos")), {"ours": b"2"})
        last = cloud.run("cloud", "recover", "offsite")
        self.assertEqual(last.returncode, 1)
        self.assertIn("AUTH_admin/notes: restored: it has 0 object(s), and had 1", last.stdout)
        self.assertIn("has ended, but 1 bucket(s) have fewer objects", last.stdout.splitlines()[-1])

    def fill_papers(self, lost, site):
        for name in ("archive", "payroll"):
            lost.command("kms", "create", name)
        papers = versioned(connect(lost), "papers")
        versioned(site.s3, "papers")
        encrypted = {"SourceSelectionCriteria": {"SseKmsEncryptedObjects": {"Status": "Enabled"}}}
        replicate(papers, rule("shared", "papers", **encrypted))
        papers.put_object(Key="plain", Body=b"1", ChecksumAlgorithm="SHA256")
        papers.put_object(Key="managed", Body=b"2", ServerSideEncryption="AES256")
        importer = connect(lost)
        importer.meta.events.register("before-sign.s3.PutObject", as_migrated)
        importer.put_object(Bucket="papers", Key="old", Body=b"draft")
        for key, body in ("old", LARGE), ("replaced", b"3"):
            papers.put_object(Key=key, Body=body, ServerSideEncryption="aws:kms", SSEKMSKeyId="archive")
        default = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "payroll"}}
        papers.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        return papers

    def check_papers(self, cloud, report, versions):
        def result(report):
            return next(one for one in report["results"] if one["name"] == "AUTH_admin/papers")

        def encryption(key):
            head = papers.head_object(Key=key)
            return head.get("SSEKMSKeyId", head.get("ServerSideEncryption"))

        def is_filled():
            return result(json.loads(cloud.run("cloud", "recover", "offsite", "--json").stdout))["state"] != "failed"

        papers = Bucket(connect(cloud), "papers")
        self.assertIn(("objects under the key", "archive"), [(n["kind"], n["name"]) for n in report["plan"]["notes"]])
        self.assertIn("3 version(s) need the key archive", result(report)["detail"])
        self.assertEqual(current(papers), {"plain": b"1", "managed": b"2"})
        self.assertEqual([encryption("plain"), encryption("managed")], [None, "AES256"])
        self.assertIn("ChecksumSHA256", papers.head_object(Key="plain", ChecksumMode="ENABLED"))
        papers.put_object(Key="replaced", Body=b"4")
        cloud.command("kms", "enable", "archive")
        eventually(is_filled, "the waiting versions are fetched", 60, pause=1)
        self.assertTrue(current(papers) == {"plain": b"1", "managed": b"2", "old": LARGE, "replaced": b"4"})
        self.assertEqual([encryption("old"), encryption("replaced")], ["archive", "payroll"])
        self.assertEqual(len(listing(papers)), len(versions) + 1)
        self.assertEqual(papers.get_object(Key="old", VersionId=MINIO_ID)["Body"].read(), b"draft")
