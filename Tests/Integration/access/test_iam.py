"""Users, their keys and policies, as the clients of IAM and STS manage them, and what they may do then."""
# run.py: level=test part=s3

import json
import pathlib
import subprocess
import urllib.request

import boto3

from harness.ringfort import CLIENT, ringfort
from harness.s3 import S3TestCase, connect, environment


def statement(effect, actions, *resources):
    resources = [f"arn:aws:s3:::{resource}" for resource in resources] or "*"
    return {"Effect": effect, "Action": actions, "Resource": resources}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


class IAMTestCase(S3TestCase):
    uses_admin_account = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.iam, cls.sts = cls.service("iam"), cls.service("sts")

    @classmethod
    def service(cls, name, access_key=None, secret=None, token=None):
        facts = cls.store.credentials()
        client = boto3.client(
            name,
            endpoint_url=facts["AWS_ENDPOINT_URL"],
            aws_access_key_id=access_key or facts["AWS_ACCESS_KEY_ID"],
            aws_secret_access_key=secret or facts["AWS_SECRET_ACCESS_KEY"],
            aws_session_token=token,
            region_name=facts["AWS_DEFAULT_REGION"],
        )
        cls.addClassCleanup(client.close)
        return client

    def user(self, name, *statements):
        """A new user with a policy, and how he signs."""
        self.iam.create_user(UserName=name)
        if statements:
            self.iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=policy(*statements))
        key = self.iam.create_access_key(UserName=name)["AccessKey"]
        return key["AccessKeyId"], key["SecretAccessKey"]

    def session(self, credentials):
        return self.service("s3", credentials["AccessKeyId"], credentials["SecretAccessKey"], credentials["SessionToken"])


class UserTests(IAMTestCase):
    def test_a_user_comes_and_goes(self):
        made = self.iam.create_user(UserName="Ann", Path="/cats/")["User"]
        self.assertTrue(made["Arn"].endswith(":user/cats/Ann"))
        self.assertEqual(self.iam.get_user(UserName="Ann")["User"], made)
        with self.assertRaises(self.iam.exceptions.EntityAlreadyExistsException):
            self.iam.create_user(UserName="Ann")
        self.iam.update_user(UserName="Ann", NewUserName="Eve")
        renamed = self.iam.get_user(UserName="Eve")["User"]
        self.assertEqual((renamed["UserId"], renamed["Path"]), (made["UserId"], "/cats/"))
        # The command line knows the same users.
        listed = json.loads(ringfort("user", "list", "--data", self.store.data, "--json").stdout)
        self.assertIn({"user": "admin:Eve", "roles": []}, [{key: user[key] for key in ("user", "roles")} for user in listed])
        key = self.iam.create_access_key(UserName="Eve")["AccessKey"]["AccessKeyId"]
        with self.assertRaises(self.iam.exceptions.DeleteConflictException):
            self.iam.delete_user(UserName="Eve")
        self.iam.delete_access_key(UserName="Eve", AccessKeyId=key)
        self.iam.delete_user(UserName="Eve")
        with self.assertRaises(self.iam.exceptions.NoSuchEntityException):
            self.iam.get_user(UserName="Eve")

    def test_pages_of_users(self):
        names = ["page-a", "Page-b", "page-c", "Page-d"]
        for name in reversed(names):
            self.iam.create_user(UserName=name, Path="/pages/")
        for size in (1, 3, 100):
            pages = self.iam.get_paginator("list_users").paginate(PathPrefix="/pages/", PaginationConfig={"PageSize": size})
            self.assertEqual([user["UserName"] for page in pages for user in page["Users"]], names)

    def test_keys(self):
        access_key, secret = self.user("keys", statement("Allow", "s3:*"))
        client = connect(self.store, access_key, secret)
        self.addCleanup(client.close)
        self.assertIn(self.name, [bucket["Name"] for bucket in client.list_buckets()["Buckets"]])
        self.iam.update_access_key(UserName="keys", AccessKeyId=access_key, Status="Inactive")
        self.assertRefused("InvalidAccessKeyId", client.list_buckets)
        self.assertEqual(self.iam.list_access_keys(UserName="keys")["AccessKeyMetadata"][0]["Status"], "Inactive")

    def test_aws_as_it_comes(self):
        """With `credentials.env` alone."""
        for command in (["iam", "create-user", "--user-name", "cli"], ["sts", "get-caller-identity"]):
            done = subprocess.run(
                [CLIENT.with_name("aws"), *command], env=environment(self.store), capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(json.loads(done.stdout)["Arn"].startswith("arn:aws:iam::AUTH_admin:"))

    def test_who_may_not_manage_users(self):
        access_key, secret = self.user("plain")
        powers = self.user("manager", {"Effect": "Allow", "Action": "iam:*", "Resource": "*"})
        ringfort("user", "create", "--data", self.store.data, "admin:owner", "--key", "k", "--role", ".admin")
        for who, what, arguments in (
            ((access_key, secret), "create_user", {"UserName": "x"}),
            ((access_key, secret), "create_access_key", {"UserName": "plain"}),
            # He would have all that the owner has.
            (powers, "create_access_key", {"UserName": "owner"}),
            (powers, "delete_user", {"UserName": "owner"}),
            ((access_key, "wrong"), "list_users", {}),
            (("RFAKAAAAAAAAAAAAAAAA", "wrong"), "list_users", {}),
        ):
            client = self.service("iam", *who)
            code = {"wrong": "SignatureDoesNotMatch"}.get(who[1], "AccessDenied")
            code = "InvalidClientTokenId" if who[0].endswith("AAAA") else code
            self.assertRefused(code, getattr(client, what), **arguments)
        self.service("iam", *powers).create_user(UserName="made-by-manager")
        # Whoever has the name of the account is its root user.
        self.assertRefused("NoSuchEntity", self.iam.delete_user, UserName="admin")
        self.assertTrue(self.iam.get_user()["User"]["Arn"].endswith(":root"))
        self.assertRefused("InvalidAction", self.iam.create_instance_profile, InstanceProfileName="p")


class PolicyTests(IAMTestCase):
    def client_of(self, name, *statements):
        client = connect(self.store, *self.user(name, *statements))
        self.addCleanup(client.close)
        return client

    def test_a_policy_opens_the_account(self):
        self.put("in/a", b"1")
        self.put("b", b"2")
        reader = self.client_of(
            "reader", statement("Allow", "s3:ListBucket", self.name), statement("Allow", "s3:GetObject", self.name + "/in/*"))
        self.assertEqual(len(reader.list_objects_v2(Bucket=self.name)["Contents"]), 2)
        self.assertEqual(reader.get_object(Bucket=self.name, Key="in/a")["Body"].read(), b"1")
        for refused, arguments in (
            (reader.get_object, {"Bucket": self.name, "Key": "b"}),
            (reader.put_object, {"Bucket": self.name, "Key": "in/a"}),
            (reader.copy_object, {"Bucket": self.name, "Key": "in/c", "CopySource": f"{self.name}/in/a"}),
            (reader.create_bucket, {"Bucket": "a-new-one"}),
            (reader.list_buckets, {}),
        ):
            self.assertRefused("AccessDenied", refused, **arguments)
        self.iam.delete_user_policy(UserName="reader", PolicyName="p")
        self.assertRefused("AccessDenied", reader.list_objects_v2, Bucket=self.name)

    def test_a_denial_counts_whatever_he_may(self):
        self.put("a")
        ringfort("user", "create", "--data", self.store.data, "admin:second", "--key", "k", "--role", ".admin")
        client = connect(self.store, "admin:second", "k")
        self.addCleanup(client.close)
        client.get_object(Bucket=self.name, Key="a")
        document = policy(statement("Deny", ["s3:DeleteObject", "s3:ListAllMyBuckets"]))
        file = pathlib.Path(self.store.scratch) / "keep.json"
        file.write_text(document)
        ringfort("user", "policy", "set", "--data", self.store.data, "admin:second", "keep", file)
        self.assertRefused("AccessDenied", client.delete_object, Bucket=self.name, Key="a")
        self.assertRefused("AccessDenied", client.list_buckets)
        errors = client.delete_objects(Bucket=self.name, Delete={"Objects": [{"Key": "a"}]})["Errors"]
        self.assertEqual([error["Code"] for error in errors], ["AccessDenied"])
        client.get_object(Bucket=self.name, Key="a")
        self.assertEqual(self.iam.list_user_policies(UserName="second")["PolicyNames"], ["keep"])
        found = self.iam.get_user_policy(UserName="second", PolicyName="keep")["PolicyDocument"]
        self.assertEqual(found, json.loads(document))

    def test_nobody_opens_what_belongs_to_others(self):
        other = self.connect_other()
        other.create_bucket(Bucket="bobs")
        other.put_object(Bucket="bobs", Key="a", Body=b"x")
        client = self.client_of("greedy", statement("Allow", "*"))
        self.assertRefused("AccessDenied", client.get_object, Bucket="bobs", Key="a")
        self.assertRefused("AccessDenied", client.list_objects_v2, Bucket="bobs")
        # What is given to an account its users have as far as it lets them.
        given = {**statement("Allow", "s3:GetObject", "bobs/*"), "Principal": {"AWS": "arn:aws:iam::AUTH_admin:root"}}
        other.put_bucket_policy(Bucket="bobs", Policy=policy(given))
        self.assertEqual(client.get_object(Bucket="bobs", Key="a")["Body"].read(), b"x")
        self.assertRefused("AccessDenied", client.put_object, Bucket="bobs", Key="a")
        modest = self.client_of("modest")
        self.assertRefused("AccessDenied", modest.get_object, Bucket="bobs", Key="a")

    def test_documents_that_are_none(self):
        self.iam.create_user(UserName="broken")
        put = {"UserName": "broken", "PolicyName": "p"}
        for document in ("{", "{}", policy({**statement("Allow", "s3:*"), "Principal": "*"})):
            with self.assertRaises(self.iam.exceptions.MalformedPolicyDocumentException):
                self.iam.put_user_policy(**put, PolicyDocument=document)
        long = policy(*[statement("Allow", "s3:GetObject")] * 200)
        self.assertRefused("ValidationError", self.iam.put_user_policy, **put, PolicyDocument=long)


class SessionTests(IAMTestCase):
    def test_a_session_is_the_user(self):
        self.put("a", b"1")
        client = self.session(self.sts.get_session_token()["Credentials"])
        self.assertEqual(client.get_object(Bucket=self.name, Key="a")["Body"].read(), b"1")
        url = client.generate_presigned_url("get_object", {"Bucket": self.name, "Key": "a"})
        with urllib.request.urlopen(url) as answer:
            self.assertEqual(answer.read(), b"1")

    def test_a_session_that_is_in_use_ends_at_once(self):
        # A node remembers a session until its clock's next second. Each round is much shorter than that.
        self.put("a", b"1")
        denial = policy(statement("Deny", "s3:*"))
        endings = [
            ("ExpiredToken", lambda user, key: self.iam.delete_access_key(UserName=user, AccessKeyId=key)),
            ("ExpiredToken", lambda user, key: self.iam.update_access_key(UserName=user, AccessKeyId=key, Status="Inactive")),
            ("AccessDenied", lambda user, _: self.iam.put_user_policy(UserName=user, PolicyName="p", PolicyDocument=denial)),
        ]
        for number, (code, end) in enumerate(endings):
            with self.subTest(number):
                user = f"busy{number}"
                key, secret = self.user(user, statement("Allow", "s3:*"))
                client = self.session(self.service("sts", key, secret).get_session_token()["Credentials"])
                for _ in range(2):
                    self.assertEqual(client.get_object(Bucket=self.name, Key="a")["Body"].read(), b"1")
                end(user, key)
                self.assertRefused(code, client.get_object, Bucket=self.name, Key="a")

    def test_an_assumed_user_may_what_both_say(self):
        self.put("a", b"1")
        self.user("worker", statement("Allow", ["s3:GetObject", "s3:PutObject"], self.name + "/*"))
        role = "arn:aws:iam::AUTH_admin:role/worker"
        limit = policy(statement("Allow", "s3:GetObject"))
        for given, may_write in (({}, True), ({"Policy": limit}, False)):
            answer = self.sts.assume_role(RoleArn=role, RoleSessionName="night", **given)
            client = self.session(answer["Credentials"])
            self.assertEqual(client.get_object(Bucket=self.name, Key="a")["Body"].read(), b"1")
            if may_write:
                client.put_object(Bucket=self.name, Key="a", Body=b"1")
            else:
                self.assertRefused("AccessDenied", client.put_object, Bucket=self.name, Key="a")
            self.assertRefused("AccessDenied", client.delete_object, Bucket=self.name, Key="a")
            credentials = answer["Credentials"]
            keys = credentials["AccessKeyId"], credentials["SecretAccessKey"], credentials["SessionToken"]
            own = self.service("sts", *keys)
            self.assertEqual(own.get_caller_identity()["Arn"], answer["AssumedRoleUser"]["Arn"])
            self.assertRefused("AccessDenied", own.get_session_token)
            wrong = self.service("s3", keys[0], keys[1], keys[2][:-2] + "AA")
            self.assertRefused("InvalidToken", wrong.list_buckets)

    def test_whom_nobody_assumes(self):
        access_key, secret = self.user("low")
        low = self.service("sts", access_key, secret)
        for client, role in (
            (low, "arn:aws:iam::AUTH_admin:role/admin"),
            (self.sts, "arn:aws:iam::AUTH_other:role/bob"),
            (self.sts, "arn:aws:iam::AUTH_admin:role/nobody"),
        ):
            self.assertRefused("AccessDenied", client.assume_role, RoleArn=role, RoleSessionName="night")
