"""The key pairs and IAM users of a cloud's projects at a linked site."""
# run.py: level=test-all part=s3

import json
import unittest

import boto3
from harness.barriers import fresh_report, run_workers
from harness.cloud import Cloud
from harness.remotes import ONCE, Site
from harness.ringfort import call, ringfort
from harness.sites import error_of, is_known, key_client, link
from harness.volume_api import VolumeAPI
from harness.waiting import eventually
from sites.test_site_link import add_application, has


class Member:
    """A user with a project of their own."""

    def __init__(self, admin, name):
        self.admin, self.api = admin, admin.make_user(name)
        self.project = self.api.project
        self.id = admin("GET", f"/identity/v3/users?name={name}")["users"][0]["id"]
        self.pairs = f"/identity/v3/users/{self.id}/credentials/OS-EC2"

    def make_pair(self):
        pair = self.api("POST", self.pairs, {"tenant_id": self.project})["credential"]
        return {"AccessKeyId": pair["access"], "SecretAccessKey": pair["secret"]}

    def enable(self, kind, is_enabled):
        path = f"/identity/v3/{kind}s/{self.id if kind == 'user' else self.project}"
        self.admin("PATCH", path, {kind: {"enabled": is_enabled}})


def service(name, site, key):
    keys = {"aws_access_key_id": key["AccessKeyId"], "aws_secret_access_key": key["SecretAccessKey"]}
    return boto3.client(name, "us-east-1", endpoint_url=f"http://127.0.0.1:{site.port}", config=ONCE, **keys)


def start_cloud(add_cleanup):
    cloud = Cloud()
    cloud.arguments += ["--replicate-every", "1"]
    add_cleanup(cloud.remove)
    return cloud.start()


def delete_project(cloud, *arguments):
    options = ("--purge", "--yes", "--data", cloud.data)
    return ringfort("project", "delete", *arguments, *options, check=False, timeout=240)


class TwoCloudsTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.east, cls.west = start_cloud(cls.addClassCleanup), start_cloud(cls.addClassCleanup)
        cls.admin = VolumeAPI(cls.east, cls.east.cloud_port)
        link(cls.east, cls.west)

    def wait_until(self, is_valid, *keys):
        clients = [key_client(self.west, key) for key in keys]
        eventually(lambda: all(is_known(s3) == is_valid for s3 in clients), f"the keys' validity is {is_valid}")

    def test_keys_and_their_revocations_arrive(self):
        bea = Member(self.admin, "bea")
        pair, deleted = bea.make_pair(), bea.make_pair()
        iam_key = add_application(service("iam", self.east, pair), "app")
        self.wait_until(True, pair, deleted, iam_key)
        blob = json.dumps({"access": pair["AccessKeyId"], "secret": "another"})
        namesake = {"credential": {"type": "ec2", "blob": blob, "project_id": "admin"}}
        west_admin = VolumeAPI(self.west, self.west.cloud_port)
        self.assertEqual(west_admin.status("POST", "/identity/v3/credentials", namesake), 409)
        bea.api("DELETE", f"{bea.pairs}/{deleted['AccessKeyId']}")
        self.wait_until(False, deleted)
        for kind, keys in (("user", [pair]), ("project", [pair, iam_key])):
            for is_enabled in (False, True):
                bea.enable(kind, is_enabled)
                self.wait_until(is_enabled, *keys)
        self.assertIn("application credentials and trusts of the identity service", fresh_report(self.east))

    def test_a_key_pair_has_the_same_rights(self):
        owner, reader = Member(self.admin, "owner"), Member(self.admin, "outsider")
        keys = [owner.make_pair(), reader.make_pair()]
        s3 = key_client(self.east, keys[0])
        s3.create_bucket(Bucket="rights")
        denial = {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::rights/secret"}
        denial["Principal"] = {"AWS": "arn:aws:identitystore::default:user/owner"}
        s3.put_bucket_policy(Bucket="rights", Policy=json.dumps({"Version": "2012-10-17", "Statement": [denial]}))
        for name in ("secret", "open"):
            s3.put_object(Bucket="rights", Key=name, Body=b"x")
        own, other = (key_client(self.west, key) for key in keys)
        eventually(lambda: has(own, "rights", "open") and is_known(other), "the bucket arrives")
        self.assertEqual(error_of(own.get_object, Bucket="rights", Key="secret"), "AccessDenied")
        self.assertEqual(error_of(other.get_object, Bucket="rights", Key="open"), "AccessDenied")
        report = ringfort("access", f"{owner.project}/rights", "--data", self.west.data).stdout
        self.assertEqual([key["AccessKeyId"] in report for key in keys], [True, False], report)
        self.assertNotIn(owner.project, fresh_report(self.west))
        refused = delete_project(self.west, owner.project, "--unknown-project")
        self.assertIn("project of the linked site", refused.stderr)

    def test_a_purge_stays_at_its_site(self):
        member = Member(self.admin, "purged")
        pair, account = member.make_pair(), f"/v1/AUTH_{member.project}"
        ringfort("user", "create", "ops:root", "--role", ".reseller_admin", "--key", "secret", "--data", self.east.data)

        def swift(site, method, path="", **headers):
            proof = {"X-Auth-User": "ops:root", "X-Auth-Key": "secret"}
            token = call(site.port, "GET", "/auth/v1.0", headers=proof).headers.get("X-Auth-Token", "none")
            return call(site.port, method, account + path, headers=headers | {"X-Auth-Token": token})

        def quota(site):
            return swift(site, "HEAD").headers.get("X-Account-Meta-Quota-Bytes")

        s3 = key_client(self.east, pair)
        s3.create_bucket(Bucket="purged")
        s3.put_object(Bucket="purged", Key="o", Body=b"x")
        eventually(
            lambda: swift(self.east, "POST", **{"X-Account-Meta-Quota-Bytes": "1000"}).status == 204, "it is set"
        )
        eventually(lambda: quota(self.west) and has(key_client(self.west, pair), "purged", "o"), "all is copied")
        result = delete_project(self.east, member.project)
        self.assertEqual(result.returncode, 0, result)
        self.wait_until(False, pair)
        for site in (self.east, self.west, self.east):
            run_workers(site, "project-accounts", "site-accounts", "site-link")
        self.assertEqual([quota(self.east), quota(self.west)], [None, "1000"])
        self.assertEqual([swift(site, "HEAD", "/purged/o").status for site in (self.east, self.west)], [404, 200])


class LossTests(unittest.TestCase):
    def test_a_store_serves_the_clients_of_a_lost_cloud(self):
        east, west = start_cloud(self.addCleanup), Site(self.addCleanup)
        bea = Member(VolumeAPI(east, east.cloud_port), "bea")
        pair, leaked = bea.make_pair(), bea.make_pair()
        iam_key = add_application(service("iam", east, pair), "app")
        key_client(east, pair).create_bucket(Bucket="photos")
        key_client(east, pair).put_object(Bucket="photos", Key="o", Body=b"x")
        link(east, west, "--enable-versioning")
        clients = [key_client(west, key) for key in (pair, leaked, iam_key)]
        eventually(lambda: all(has(s3, "photos", "o") for s3 in clients), "all is copied")

        east.kill()
        for number, s3 in enumerate(clients):
            s3.put_object(Bucket="photos", Key=f"meanwhile{number}", Body=b"x")
        session = service("sts", west, leaked).get_session_token()["Credentials"]
        keys = {"aws_access_key_id": session["AccessKeyId"], "aws_secret_access_key": session["SecretAccessKey"]}
        temporary = boto3.client(
            "s3", endpoint_url=f"http://127.0.0.1:{west.port}", aws_session_token=session["SessionToken"], **keys
        )
        self.assertTrue(has(temporary, "photos", "o"))
        ringfort("user", "revoke", leaked["AccessKeyId"], "--data", west.data)
        self.assertEqual([has(s3, "photos", "o") for s3 in (*clients, temporary)], [True, False, True, False])
        later = service("iam", west, pair).create_access_key(UserName="app")["AccessKey"]

        east.start()
        eventually(
            lambda: has(key_client(east, later), "photos", "meanwhile0") and not is_known(key_client(east, leaked)),
            "the sites converge",
        )
        self.assertFalse(is_known(clients[1]))
        ringfort("user", "revoke", "bea", "--data", west.data)
        self.assertEqual([is_known(s3) for s3 in clients], [False, False, False])
