"""A site link whose address leads to the wrong site, and forks at a linked site."""
# run.py: level=test-all part=s3

import json
import unittest

from harness.remotes import Site
from harness.ringfort import ringfort
from harness.sites import error_of, key_client, link, owners_client
from harness.waiting import eventually
from sites.test_site_link import add_application, has


class AddressTests(unittest.TestCase):
    def test_a_site_does_not_take_itself_for_the_other(self):
        east, west = Site(self.addCleanup), Site(self.addCleanup)
        west.s3.create_bucket(Bucket="photos")
        west.s3.put_object(Bucket="photos", Key="o", Body=b"x")
        # As with `--own-url http://localhost:8080` on two hosts.
        result = link(east, west, "--enable-versioning", ports=(west.port, west.port), check=False)
        self.assertEqual(result.returncode, 1, result.stdout)
        self.assertIn("leads to the wrong site", result.stderr)
        link(east, west, "--enable-versioning")
        eventually(lambda: has(east.s3, "photos", "o"), "the object arrives", 90)


class ForkTests(unittest.TestCase):
    def test_a_fork_arrives_with_its_objects_and_its_parents_denials(self):
        east, west = Site(self.addCleanup), Site(self.addCleanup)
        iam = owners_client("iam", east)
        key = add_application(iam, "app")
        denial = {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::parent/secret"}
        policy = json.dumps({"Version": "2012-10-17", "Statement": [denial]})
        iam.put_user_policy(UserName="app", PolicyName="no-secret", PolicyDocument=policy)
        link(east, west)
        east.s3.create_bucket(Bucket="parent")
        for name in ("open", "secret"):
            east.s3.put_object(Bucket="parent", Key=name, Body=b"x")
        ringfort("bucket", "fork", "parent", "child", "--data", east.data)
        eventually(lambda: has(west.s3, "child", "open") and has(west.s3, "child", "secret"), "the fork arrives", 40)
        for site in (east, west):
            s3 = key_client(site, key)
            errors = [error_of(s3.get_object, Bucket="child", Key=name) for name in ("open", "secret")]
            self.assertEqual(errors, [None, "AccessDenied"], "east" if site is east else "west")
