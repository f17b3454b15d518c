"""A second site that applications can use: one link, the loss of a site, and its return."""
# run.py: level=ci part=s3

import json
import unittest

from harness.remotes import Site, listing
from harness.ringfort import ringfort, ringfort_json
from harness.s3 import Bucket
from harness.sites import error_of, is_known, key_client, link, owners_client
from harness.waiting import eventually

ALLOW_ALL = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]})


def denying(bucket, prefix):
    statement = {
        "Effect": "Deny",
        "Principal": "*",
        "Action": "s3:GetObject",
        "Resource": f"arn:aws:s3:::{bucket}/{prefix}*",
    }
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def add_application(iam, name):
    """A user who may do everything through a group and a managed policy. Returns their key."""
    arn = iam.create_policy(PolicyName=name, PolicyDocument=ALLOW_ALL)["Policy"]["Arn"]
    iam.create_group(GroupName=name)
    iam.attach_group_policy(GroupName=name, PolicyArn=arn)
    iam.create_user(UserName=name)
    iam.add_user_to_group(GroupName=name, UserName=name)
    return iam.create_access_key(UserName=name)["AccessKey"]


def has(s3, bucket, key):
    return error_of(s3.head_object, Bucket=bucket, Key=key) is None


class SiteLinkTests(unittest.TestCase):
    def test_a_client_changes_only_its_endpoint(self):
        east, west = Site(self.addCleanup), Site(self.addCleanup)
        east_iam, west_iam = owners_client("iam", east), owners_client("iam", west)
        key, leaked = add_application(east_iam, "app"), east_iam.create_access_key(UserName="app")["AccessKey"]
        photos = Bucket(key_client(east, key), "photos")
        photos.create_bucket()
        photos.put_object(Key="old", Body=b"before the link")
        photos.put_object(Key="secret/a", Body=b"denied")
        photos.put_bucket_policy(Policy=denying("photos", "secret/"))
        photos.put_bucket_tagging(Tagging={"TagSet": [{"Key": "team", "Value": "a"}]})

        west.s3.create_bucket(Bucket="photos")
        west_iam.create_user(UserName="app")
        refused = link(east, west, "--enable-versioning", "--json", check=False)
        names = ["bucket AUTH_admin/photos", "user admin:app"]
        self.assertEqual((refused.returncode, json.loads(refused.stdout)["conflicts"]), (1, names))
        west.s3.delete_bucket(Bucket="photos")
        west_iam.delete_user(UserName="app")
        self.assertIn("AUTH_admin/photos", link(east, west, check=False).stderr)
        for site in (east, west):
            self.assertEqual(ringfort_json("site", "status", "--data", site.data), {"linked": False})
        self.assertNotIn("Status", photos.get_bucket_versioning())

        link(east, west, "--enable-versioning")
        s3 = key_client(west, key)
        copy = Bucket(s3, "photos")
        east.s3.create_bucket(Bucket="later")
        east.s3.put_object(Bucket="later", Key="new", Body=b"after the link")
        eventually(
            lambda: has(s3, "later", "new") and len(listing(copy)) == 2 if has(s3, "photos", "old") else False,
            "all is copied",
        )
        self.assertEqual(ringfort_json("site", "status", "--data", west.data)["problems"], [])

        east.kill()
        self.assertEqual(copy.get_object(Key="old")["Body"].read(), b"before the link")
        self.assertEqual(error_of(copy.get_object, Key="secret/a"), "AccessDenied")
        self.assertEqual(copy.get_bucket_tagging()["TagSet"], [{"Key": "team", "Value": "a"}])
        copy.put_object(Key="old", Body=b"during the outage")
        s3.create_bucket(Bucket="meanwhile")
        s3.put_object(Bucket="meanwhile", Key="o", Body=b"x")
        west_iam.delete_access_key(UserName="app", AccessKeyId=leaked["AccessKeyId"])
        status = ringfort("site", "status", "--data", west.data, check=False)
        self.assertEqual(
            (status.returncode, "unreachable" in status.stdout or "connect" in status.stdout), (1, True), status
        )

        findings = json.loads(ringfort("doctor", "--json", "--data", west.data, check=False).stdout)["findings"]
        waiting = rf"AUTH_admin/photos has \d+ change\(s\) waiting for the linked site http://127.0.0.1:{east.port},"
        self.assertRegex(str(findings), waiting)
        self.assertNotIn("remote list", str(findings))
        self.assertIn("bucket photos at the linked site", ringfort("access", "photos", "--data", west.data).stdout)

        east.start()
        eventually(lambda: has(east.s3, "meanwhile", "o") and listing(photos) == listing(copy), "the sites converge")
        self.assertEqual(photos.get_object(Key="old")["Body"].read(), b"during the outage")
        self.assertEqual([is_known(key_client(site, leaked)) for site in (east, west)], [False, False])
        for iam in (east_iam, west_iam):
            self.assertEqual(error_of(iam.update_user, UserName="app", NewUserName="other"), "InvalidInput")
        for site in (east, west):
            self.assertNotIn(key["SecretAccessKey"], site.tail(100_000))
