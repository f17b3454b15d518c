"""Bucket policies, the public access block and ownership controls of the S3 API."""
# run.py: level=test part=s3

import json

import requests
from botocore import UNSIGNED

from harness.ringfort import call
from harness.s3 import Bucket, S3TestCase, connect
from harness.uploads import Upload


class PolicyTestCase(S3TestCase):
    def setUp(self):
        super().setUp()
        self.nobody = Bucket(connect(self.store, signature_version=UNSIGNED), self.name)
        self.addCleanup(self.nobody.client.close)

    def statement(self, action, path="/*", effect="Allow", principal="*", **condition):
        resource = f"arn:aws:s3:::{self.name}{path}"
        statement = {"Effect": effect, "Principal": principal, "Action": action, "Resource": resource}
        return {**statement, "Condition": condition} if condition else statement

    def allow(self, *statements):
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": statements}))


class PolicyTests(PolicyTestCase):
    def test_objects_for_all(self):
        self.put("o", b"for all")
        self.assertRefused("NoSuchBucketPolicy", self.bucket.get_bucket_policy)
        self.allow(self.statement("s3:GetObject"))
        self.assertEqual(self.nobody.get_object(Key="o")["Body"].read(), b"for all")
        self.assertRefused("AccessDenied", self.nobody.put_object, Key="o", Body=b"x")
        self.assertRefused("AccessDenied", self.nobody.list_objects_v2)
        # Nobody learns what is not there.
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="none")
        self.assertTrue(self.bucket.get_bucket_policy_status()["PolicyStatus"]["IsPublic"])
        self.assertEqual(json.loads(self.bucket.get_bucket_policy()["Policy"])["Statement"][0]["Effect"], "Allow")
        self.allow(self.statement("s3:GetObject"), self.statement("s3:ListBucket", ""))
        self.assertEqual(len(self.nobody.list_objects_v2()["Contents"]), 1)
        self.assertRefused("NoSuchKey", self.nobody.get_object, Key="none")
        self.bucket.delete_bucket_policy()
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o")

    def test_actions_are_those_of_amazon(self):
        for action in ("s3:GetObjekt", "s3:Fetch*", ["s3:GetObject", "s3:HeadObject"]):
            self.assertRefused("MalformedPolicy", lambda: self.allow(self.statement(action, effect="Deny")))
        self.allow(self.statement(["s3:getobject", "s3:Get*", "s3:RestoreObject", "s3:GetObjectTorrent", "s3:CreateJob"]))

    def test_parts_have_the_key_that_their_upload_named(self):
        wrong = Upload(self.bucket, "o", ServerSideEncryption="aws:kms", SSEKMSKeyId="wrong")
        condition = {"s3:x-amz-server-side-encryption-aws-kms-key-id": "right"}
        self.allow(self.statement("s3:PutObject", effect="Deny", StringNotEquals=condition))
        self.assertRefused("AccessDenied", wrong.send, number=1, body=b"x")
        upload = Upload(self.bucket, "o", ServerSideEncryption="aws:kms", SSEKMSKeyId="right")
        upload.send(1, b"x")
        self.assertEqual(upload.complete()["SSEKMSKeyId"], "right")

    def test_another_account(self):
        other = Bucket(self.connect_other(), self.name)
        self.put("in/o")
        principal = {"AWS": f"arn:aws:iam::AUTH_{self.other_account}:user/bob"}
        actions = ["s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:GetObjectTagging"]
        self.allow(self.statement(actions, "/in/*", principal=principal))
        # Tags and the like of a new object need rights of their own.
        for more in ({"Tagging": "a=b"}, {"ACL": "public-read"}):
            self.assertRefused("AccessDenied", other.put_object, Key="in/new", Body=b"y", **more)
        other.put_object(Key="in/new", Body=b"y")
        self.assertEqual(self.get("in/new"), b"y")
        self.bucket.put_object_tagging(Key="in/new", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.assertEqual(other.get_object_tagging(Key="in/new")["TagSet"], [{"Key": "a", "Value": "b"}])
        self.assertRefused("AccessDenied", other.put_object, Key="out", Body=b"y")
        self.assertRefused("AccessDenied", other.put_object_tagging, Key="in/o", Tagging={"TagSet": []})
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="in/o")
        # Several at once: each by itself.
        self.put("out")
        done = other.delete_objects(Delete={"Objects": [{"Key": "in/new"}, {"Key": "out"}]})
        self.assertEqual([row["Key"] for row in done["Deleted"]], ["in/new"])
        self.assertEqual([(row["Key"], row["Code"]) for row in done["Errors"]], [("out", "AccessDenied")])
        # Copies read with the rights of whoever copies.
        other.client.create_bucket(Bucket=self.name[:50] + "-other")
        mine = Bucket(other.client, self.name[:50] + "-other")
        mine.copy_object(Key="copy", CopySource={"Bucket": self.name, "Key": "in/o"})
        self.assertEqual(mine.get_object(Key="copy")["Body"].read(), b"x")
        self.assertRefused("AccessDenied", mine.copy_object, Key="c", CopySource={"Bucket": self.name, "Key": "out"})

    def test_denials_count_for_the_owner(self):
        self.put("o")
        self.allow(self.statement("s3:DeleteObject", effect="Deny"))
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="o")
        self.assertEqual(self.get("o"), b"x")
        # Whoever shuts himself out can mend that.
        self.allow(self.statement("s3:*", "*", effect="Deny"))
        self.assertRefused("AccessDenied", self.bucket.get_object, Key="o")
        self.bucket.delete_bucket_policy()
        self.bucket.delete_object(Key="o")

    def test_conditions(self):
        self.put("open", Tagging="public=yes")
        self.put("closed")
        tagged = {"StringEquals": {"s3:ExistingObjectTag/public": "yes"}}
        self.allow(self.statement("s3:GetObject", **tagged))
        self.assertEqual(self.nobody.get_object(Key="open")["Body"].read(), b"x")
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="closed")
        url = f"http://127.0.0.1:{self.store.port}/{self.name}/closed"
        self.allow(self.statement("s3:GetObject", StringLike={"aws:Referer": "http://example.org/*"}))
        self.assertEqual(requests.get(url, headers={"Referer": "http://example.org/x"}, timeout=9).status_code, 200)
        self.assertEqual(requests.get(url, timeout=9).status_code, 403)
        self.allow(self.statement("s3:GetObject", IpAddress={"aws:SourceIp": "127.0.0.0/8"}))
        self.assertEqual(requests.get(url, timeout=9).status_code, 200)
        self.assertFalse(self.bucket.get_bucket_policy_status()["PolicyStatus"]["IsPublic"])
        self.allow(self.statement("s3:GetObject", IpAddress={"aws:SourceIp": "10.0.0.0/8"}))
        self.assertEqual(requests.get(url, timeout=9).status_code, 403)

    def test_what_makes_no_sense(self):
        for policy in (
            "{",
            '{"Statement": []}',
            json.dumps({"Statement": [self.statement("s3:GetObject", principal={"AWS": "AUTH_nobody"})]}),
            json.dumps({"Statement": [{**self.statement("s3:GetObject"), "Resource": "arn:aws:s3:::other/*"}]}),
            json.dumps({"Statement": [self.statement("s3:GetObject", StringIs={"aws:Referer": "x"})]}),
        ):
            self.assertRefused("MalformedPolicy", self.bucket.put_bucket_policy, Policy=policy)
        self.assertRefused("NoSuchBucketPolicy", self.bucket.get_bucket_policy)


class PublicAccessTests(PolicyTestCase):
    def block(self, **settings):
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration=settings)

    def test_lists_are_refused_or_ignored(self):
        self.put("o", ACL="public-read")
        self.assertEqual(self.nobody.get_object(Key="o")["Body"].read(), b"x")
        self.block(IgnorePublicAcls=True)
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o")
        # The lists of the Swift API too.
        place = f"{self.client.account}/{self.name}/o"
        self.assertEqual(self.client("POST", self.container, headers={"X-Container-Read": ".r:*"}).status, 204)
        self.assertEqual(call(self.store.port, "GET", place).status, 401)
        self.block(BlockPublicAcls=True)
        self.assertEqual(call(self.store.port, "GET", place).status, 200)
        self.assertEqual(self.client("POST", self.container, headers={"X-Container-Read": ""}).status, 204)
        self.assertEqual(self.nobody.get_object(Key="o")["Body"].read(), b"x")
        self.assertRefused("AccessDenied", self.put, key="p", ACL="public-read")
        self.assertRefused("AccessDenied", self.bucket.put_bucket_acl, ACL="public-read-write")
        self.put("p", ACL="private")
        found = self.bucket.get_public_access_block()["PublicAccessBlockConfiguration"]
        self.assertEqual([name for name, value in found.items() if value], ["BlockPublicAcls"])
        self.bucket.delete_public_access_block()
        self.assertRefused("NoSuchPublicAccessBlockConfiguration", self.bucket.get_public_access_block)
        self.put("p", ACL="public-read")

    def test_policies_are_refused_or_restricted(self):
        self.put("o")
        self.allow(self.statement("s3:GetObject"))
        self.block(RestrictPublicBuckets=True)
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o")
        self.block(BlockPublicPolicy=True)
        self.assertEqual(self.nobody.get_object(Key="o")["Body"].read(), b"x")
        policy = json.dumps({"Statement": [self.statement("s3:GetObject")]})
        self.assertRefused("AccessDenied", self.bucket.put_bucket_policy, Policy=policy)

    def test_a_bucket_without_lists(self):
        self.put("o", ACL="public-read")
        self.assertRefused("OwnershipControlsNotFoundError", self.bucket.get_bucket_ownership_controls)
        enforced = {"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]}
        self.bucket.put_bucket_acl(ACL="public-read")
        self.assertRefused(
            "InvalidBucketAclWithObjectOwnership", self.bucket.put_bucket_ownership_controls, OwnershipControls=enforced
        )
        self.bucket.put_bucket_acl(ACL="private")
        self.bucket.put_bucket_ownership_controls(OwnershipControls=enforced)
        self.assertEqual(self.bucket.get_bucket_ownership_controls()["OwnershipControls"], enforced)
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o")
        self.assertRefused("AccessControlListNotSupported", self.put, key="p", ACL="public-read")
        self.put("p", ACL="bucket-owner-full-control")
        self.bucket.delete_bucket_ownership_controls()
        self.assertEqual(self.nobody.get_object(Key="o")["Body"].read(), b"x")
