"""A site link whose address leads to the wrong site, a repeated request to link, and forks at a linked site."""
# run.py: level=test-all part=s3

import json
import unittest

from harness.remotes import Relay, Site
from harness.ringfort import call, ringfort, ringfort_json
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

    def test_a_request_to_link_counts_once(self):
        east, west = Site(self.addCleanup), Site(self.addCleanup)
        relay = Relay(west.port)
        self.addCleanup(relay.server_close)
        self.addCleanup(relay.shutdown)

        def repeat():
            return [call(west.port, "POST", "/ringfort/v1/site", *offer).status for offer in relay.offers]

        for _ in range(2):
            link(east, west, ports=(relay.server_port, east.port))
        self.assertEqual(repeat(), [403, 403])
        ringfort("site", "unlink", "--data", west.data)
        self.assertEqual(repeat(), [403, 403])
        self.assertEqual(ringfort_json("site", "status", "--data", west.data), {"linked": False})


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
