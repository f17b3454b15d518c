"""A site link beside `cloud recover`, a start from bare disks and `migrate --serve`."""
# run.py: level=test-all part=s3

import json
import unittest

from cloud.test_cloud_recover import NewCloud, notes
from harness.operating import run
from harness.remotes import Site, add_remote, current, replicate, rule, versioned
from harness.ringfort import ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.sites import error_of, key_client, link, owners_client
from harness.waiting import eventually
from sites.test_site_link import add_application, has


class RecoveryTests(unittest.TestCase):
    def add_target(self, cloud, folder):
        """Returns the arguments with which another cloud finds it."""
        (folder / "nas").mkdir()
        target = ("offsite", "--folder", folder / "nas", "--key-file", folder / "key")
        self.assertEqual(cloud.run("volume", "backup-target", "add", *target, "--default").returncode, 0)
        return target

    def test_a_drill_is_not_linked_and_a_recovered_cloud_can_be(self):
        west, lost = Site(self.addCleanup), NewCloud(self.addCleanup)
        target = self.add_target(lost, west.scratch)
        link(lost, west)
        photos = Bucket(connect(lost), "photos")
        photos.create_bucket()
        photos.put_object(Key="early", Body=b"1")
        revoked = add_application(owners_client("iam", lost), "app")
        eventually(lambda: has(west.s3, "photos", "early"), "the object arrives", 60)
        lost.command("cloud", "backup", "create")
        lost.kill()
        west.s3.put_object(Bucket="photos", Key="late", Body=b"2")
        owners_client("iam", west).delete_access_key(UserName="app", AccessKeyId=revoked["AccessKeyId"])

        drill = NewCloud(self.addCleanup)
        drill.command("cloud", "recover", *target, "--drill", "--contact", "remotes")
        self.assertEqual(drill.command("site", "status"), {"linked": False})
        drill.kill()

        cloud = NewCloud(self.addCleanup)
        self.assertIn("run `ringfort site unlink` at that site", notes(cloud.command("cloud", "recover", *target)))
        self.assertEqual(cloud.command("site", "status"), {"linked": False})
        ringfort("site", "unlink", "--data", west.data)
        link(cloud, west)
        photos = Bucket(connect(cloud), "photos")
        eventually(lambda: current(photos) == {"early": b"1", "late": b"2"}, "the objects come back", 90)
        self.assertEqual(error_of(key_client(cloud, revoked).list_buckets), "InvalidAccessKeyId")
        photos.put_object(Key="new", Body=b"3")
        eventually(lambda: has(west.s3, "photos", "new"), "a new object arrives", 60)

    def test_a_recovered_fork_keeps_its_parents_denials(self):
        site, lost = Site(self.addCleanup), NewCloud(self.addCleanup)
        target = self.add_target(lost, site.scratch)
        iam = owners_client("iam", lost)
        key = add_application(iam, "app")
        denial = {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::parent/secret"}
        policy = json.dumps({"Version": "2012-10-17", "Statement": [denial]})
        iam.put_user_policy(UserName="app", PolicyName="no-secret", PolicyDocument=policy)
        parent, copy = versioned(connect(lost), "parent"), versioned(site.s3, "copy")
        for name in ("open", "secret"):
            parent.put_object(Key=name, Body=b"x")
        lost.command("bucket", "fork", "parent", "child")
        add_remote(lost, "far", site)
        replicate(Bucket(connect(lost), "child"), rule("far", "copy", ExistingObjectReplication={"Status": "Enabled"}))
        eventually(lambda: len(current(copy)) == 2, "the fork is replicated", 60)
        lost.command("cloud", "backup", "create")
        lost.kill()

        cloud = NewCloud(self.addCleanup)
        cloud.command("cloud", "recover", *target)
        s3 = key_client(cloud, key)
        eventually(lambda: error_of(s3.get_object, Bucket="child", Key="open") is None, "the fork opens")
        self.assertEqual(error_of(s3.get_object, Bucket="child", Key="secret"), "AccessDenied")


class BareDiskTests(unittest.TestCase):
    def test_a_site_without_its_recovery_key_gets_its_users_back(self):
        east, west = Site(self.addCleanup), Site(self.addCleanup)
        key = add_application(owners_client("iam", east), "app")
        link(east, west)
        east.s3.create_bucket(Bucket="photos")
        east.s3.put_object(Bucket="photos", Key="early", Body=b"1")
        eventually(lambda: has(west.s3, "photos", "early"), "the object arrives", 60)
        self.assertEqual(east.stop(), 0)
        for path in east.data.iterdir():
            if path.is_file():
                path.unlink()
        west.s3.put_object(Bucket="photos", Key="late", Body=b"2")
        east.arguments.append("--without-recovery-key")
        east.start()
        status = ringfort("site", "status", "--data", east.data, check=False)
        self.assertEqual(status.returncode, 1, status.stdout)
        self.assertIn("cannot decrypt the link's secret", status.stderr)

        link(east, west)
        s3 = key_client(east, key)
        eventually(lambda: has(s3, "photos", "late"), "the user reads what the site has missed", 90)
        s3.put_object(Bucket="photos", Key="new", Body=b"3")
        eventually(lambda: has(west.s3, "photos", "new"), "a new object arrives", 60)


class ServingTests(unittest.TestCase):
    def test_what_a_shared_bucket_begins_to_serve_reaches_the_other_site(self):
        east, west, source = (Site(self.addCleanup) for _ in range(3))
        versioned(source.s3, "files").put_object(Key="old", Body=b"1")
        link(east, west)
        east.s3.create_bucket(Bucket="files")

        def is_scanned():
            reports = ringfort_json("replication", "status", "--data", east.data)["destinations"]
            return reports and not reports[0]["scanning"]

        eventually(is_scanned, "the empty bucket has been scanned", 60)
        ringfort("workers", "pause", "bucket-fill", "--data", east.data)
        variables = {"MINIO_ROOT_USER": source.access_key, "MINIO_ROOT_PASSWORD": source.secret}
        words = (f"http://127.0.0.1:{source.port}", "--serve", "--skip", "users", "--data", east.data)
        done = run("migrate", *words, HOME=east.scratch, **variables)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        eventually(lambda: has(west.s3, "files", "old"), "the source's object arrives", 40)
