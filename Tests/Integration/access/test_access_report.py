"""`ringfort access` against real requests, `user policy list`, and the audit records of destroyed versions."""
# run.py: level=ci part=cluster

import collections
import hmac
import json
import random
import time
import unittest

import boto3
from botocore import UNSIGNED
from botocore.exceptions import ClientError
from harness.barriers import run_workers
from harness.cloud import Cloud
from harness.dashboard_client import Visitor
from harness.mode import IS_FULL, SEED
from harness.ringfort import call, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.waiting import eventually

from access.test_audit_log import aws, search

KEYS = ["top", "a/1", "a/b/2.jpg", "a/secret", "ann/3", "bob/4.jpg"]
PATTERNS = ["*", "*", "a/*", "a/b/*", "a/secret", "*.jpg", "a/*.jpg", "?/1", "${aws:username}/*", "${aws:Referer}*"]
ACTIONS = ["*", "Get*", "List*", "GetObject", "GetObjectVersion", "ListBucket", "PutObject", "Delete*", "DeleteObject"]
CONDITIONS = [
    {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}},
    {"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}},
    {"Bool": {"aws:SecureTransport": "false"}},
    {"StringLike": {"s3:prefix": "a/*"}},
    {"StringEquals": {"aws:username": "ann"}},
    {"StringNotEquals": {"aws:PrincipalType": "User"}},
    {"StringNotLike": {"aws:userid": "*:night"}},
    {"Null": {"s3:ExistingObjectTag/kept": "true"}},
]
PASSWORD = "a-password-for-tests"


def setUpModule():
    global cloud
    cloud = Cloud()
    unittest.addModuleCleanup(cloud.remove)
    cloud.start()


def node(*arguments):
    return ringfort(*arguments, "--data", cloud.data).stdout


def report(bucket, *options):
    return ringfort_json("access", "--data", cloud.data, bucket, *options)


def document(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": list(statements)})


def allow(action, resource="*", **more):
    return {"Effect": "Allow", "Action": action, "Resource": resource, **more}


def grants(found, kind, name=None):
    """`None` for somebody who is not listed."""
    matching = [one for one in found["principals"] if one["kind"] == kind and name in (None, one["name"])]
    return matching[0]["grants"] if matching else None


def covers(grant, operation, key):
    if operation not in grant["operations"]:
        return False
    if "key" in grant:
        return key == grant["key"]
    is_excepted = key in grant["except_keys"] or any(map(key.startswith, grant["except_prefixes"]))
    return key.startswith(grant["prefix"]) and not is_excepted


def is_allowed(request, **arguments):
    try:
        request(**arguments)
    except ClientError as error:
        status = error.response["ResponseMetadata"]["HTTPStatusCode"]
        assert status in (403, 404, 405), error
        return status != 403
    return True


def passes(response):
    assert response.status < 300 or response.status in (401, 403, 404), response
    return response.status not in (401, 403)


class OwnedBucketTestCase(unittest.TestCase):
    def setUp(self):
        self.account = cloud.add_account("owner", PASSWORD)
        self.owner = f"{self.account}:owner"
        self.s3, self.iam = (aws(cloud, service, self.owner, PASSWORD) for service in ("s3", "iam"))
        self.swift = cloud.client(self.owner, PASSWORD)

    def mc(self, *arguments):
        mc = ("mc", "-C", cloud.scratch / "mc")
        ringfort(*mc, "alias", "set", "own", f"http://127.0.0.1:{cloud.port}", self.owner, PASSWORD)
        ringfort(*mc, *arguments)

    def make_bucket(self, suffix="", **options):
        bucket = Bucket(self.s3, self.account + suffix)
        bucket.create_bucket(**options)
        bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        return bucket


class RandomRulesTests(OwnedBucketTestCase):
    """Whatever a real request may do is in the report, and whatever the report has without a condition is allowed."""

    def setUp(self):
        super().setUp()
        self.random = random.Random(SEED)
        self.other = cloud.add_account("owner", PASSWORD)
        self.users = [f"{self.account}:ann", f"{self.account}:bob", f"{self.other}:cid"]
        for user in self.users:
            node("user", "create", user, "--key", PASSWORD)
        self.other_iam = aws(cloud, "iam", f"{self.other}:owner", PASSWORD)
        self.iam.create_group(GroupName="team")
        self.iam.add_user_to_group(GroupName="team", UserName="bob")
        trust = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": f"AUTH_{self.account}"}}
        role = self.iam.create_role(RoleName="job", AssumeRolePolicyDocument=document(trust))["Role"]["Arn"]
        # For each way in: its S3 client, and what it adds to a request of the Swift API.
        self.ways = {
            ("user", user): (connect(cloud, user, PASSWORD), {"X-Auth-Token": cloud.client(user, PASSWORD).token})
            for user in (self.owner, f"{self.other}:owner", *self.users)
        }
        self.ways["strangers", None] = (connect(cloud, signature_version=UNSIGNED), {})
        self.ways["role", f"{self.account}:role/job"] = (self.assume(role), None)
        self.ways["service account", "limited"] = (self.limited_key(), None)
        self.ways["link key", None] = (None, {})
        self.seen = collections.Counter()

    def assume(self, role):
        session = aws(cloud, "sts", self.owner, PASSWORD).assume_role(RoleArn=role, RoleSessionName="night")
        keys = [session["Credentials"][name] for name in ("AccessKeyId", "SecretAccessKey", "SessionToken")]
        return boto3.client("s3", "us-east-1", None, True, None, f"http://127.0.0.1:{cloud.port}", *keys)

    def limited_key(self):
        policy = cloud.scratch / "key.json"
        policy.write_text(document(allow(["s3:GetObject", "s3:PutObject"], "arn:aws:s3:::*/a/*")))
        keys = ("--access-key", "limited", "--secret-key", PASSWORD)
        self.mc("admin", "user", "svcacct", "add", "own", "ann", *keys, "--policy", policy)
        return connect(cloud, "limited", PASSWORD)

    def policy(self, bucket, principals=None):
        choose, chance = self.random.choice, self.random.random
        statements = []
        for _ in range(self.random.randint(1, 4)):
            resources = [f"arn:aws:s3:::{bucket}/{pattern}" for pattern in self.random.sample(PATTERNS, 2)]
            statement = {
                "Effect": "Deny" if chance() < 0.3 else "Allow",
                "NotAction" if chance() < 0.1 else "Action": [f"s3:{name}" for name in self.random.sample(ACTIONS, 2)],
                "NotResource" if chance() < 0.15 else "Resource": resources + choose([[], [f"arn:aws:s3:::{bucket}"]]),
            }
            if chance() < 0.35:
                statement["Condition"] = choose(CONDITIONS)
            if principals:
                statement["Principal"] = {"AWS": choose(principals)}
            statements.append(statement)
        return document(*statements)

    def make_rules(self, bucket):
        """Returns the version of each key."""
        choose, name = self.random.choice, bucket.name
        versions = {}
        for key in KEYS:
            acl = choose(["private"] * 6 + ["public-read", "authenticated-read"])
            versions[key] = bucket.put_object(Key=key, Body=b"x", ACL=acl)["VersionId"]
        to_other = [{grant: f"id=AUTH_{self.other}"} for grant in ("GrantWrite", "GrantFullControl")]
        self.acl = choose([{"ACL": "private"}] * 3 + [{"ACL": "public-read"}, *to_other])
        bucket.put_bucket_acl(**self.acl)
        names = ["", "", self.account, self.other, *self.users]
        headers = {
            "X-Container-Read": choose([*names, ".r:*", ".r:example.org,.rlistings"]),
            "X-Container-Write": choose(names),
            "X-Container-Meta-Temp-URL-Key": PASSWORD,
        }
        self.assertEqual(self.swift("POST", f"/{name}", headers=headers).status, 204)
        acl = choose([{}, {}, {choose(["admin", "read-write", "read-only"]): [choose(self.users)]}])
        self.assertEqual(self.swift("POST", headers={"X-Account-Access-Control": json.dumps(acl)}).status, 204)
        self.iam.put_user_policy(UserName="ann", PolicyName="own", PolicyDocument=self.policy(name))
        self.iam.put_group_policy(GroupName="team", PolicyName="shared", PolicyDocument=self.policy(name))
        self.iam.put_role_policy(RoleName="job", PolicyName="own", PolicyDocument=self.policy(name))
        self.other_iam.put_user_policy(UserName="cid", PolicyName="own", PolicyDocument=self.policy(name))
        arns = ["arn:aws:iam::AUTH_{}:user/{}".format(*user.split(":")) for user in self.users]
        principals = ["*", "*", f"AUTH_{self.other}", f"arn:aws:iam::AUTH_{self.account}:role/job", *arns]
        bucket.put_bucket_policy(Policy=self.policy(name, principals))
        return versions

    def requests(self, name, versions, way):
        """The operation, key and result of real requests. It pauses after the reads, with `None`."""
        client, headers = self.ways[way]
        s3 = client and Bucket(client, name)
        is_link = way[0] == "link key"

        def swift(method, key=None, query="", **more):
            path = f"/v1/AUTH_{self.account}/{name}" + (f"/{key}" if key else "")
            if is_link:
                expires = int(time.time()) + 600
                signature = hmac.new(PASSWORD.encode(), f"{method}\n{expires}\n{path}".encode(), "sha256").hexdigest()
                query = f"temp_url_sig={signature}&temp_url_expires={expires}"
            return passes(call(cloud.port, method, f"{path}?{query}", b"", headers | more))

        if s3:
            for prefix in ("", "a/"):
                yield "s3:ListBucket", "", is_allowed(s3.list_objects_v2, Prefix=prefix)
            yield "s3:ListBucketVersions", "", is_allowed(s3.list_object_versions)
        if headers is not None and not is_link:
            yield "swift:ListBucket", "", swift("GET")
            yield "swift:ListBucket", "", swift("GET", Referer="https://example.org/")
        for key, version in versions.items():
            if s3:
                yield "s3:GetObject", key, is_allowed(s3.head_object, Key=key)
                yield "s3:GetObjectVersion", key, is_allowed(s3.head_object, Key=key, VersionId=version)
            if headers is not None:
                yield "swift:GetObject", key, swift("GET", key)
                yield "swift:GetObject", key, swift("GET", key, Referer="https://example.org/")
        yield None
        for key in self.random.sample(KEYS, 2):
            if s3:
                yield "s3:PutObject", key, is_allowed(s3.put_object, Key=key)
                yield "s3:DeleteObject", key, is_allowed(s3.delete_object, Key=key)
                yield "s3:DeleteObjectVersion", key, is_allowed(s3.delete_object, Key=key, VersionId=versions[key])
            if headers is not None:
                yield "swift:PutObject", key, swift("PUT", key)
                yield "swift:DeleteObject", key, swift("DELETE", key)
            if headers is not None and not is_link:
                yield "swift:DeleteObjectVersion", key, swift("DELETE", key, f"version-id={versions[key]}")
        if s3:
            yield "s3:PutBucketAcl", "", is_allowed(s3.put_bucket_acl, **self.acl)

    def compare(self, found, way, operation, key, allowed):
        own = grants(found, *way)
        listed = own if own is not None else grants(found, "strangers" if way[1] is None else "all users") or []
        covering = [grant for grant in listed if covers(grant, operation, key)]
        is_certain = own is not None and any(not grant["conditions"] for grant in covering)
        self.seen["certain" if is_certain else "conditional" if covering else "refused"] += 1
        if (allowed and not covering) or (is_certain and not allowed):
            self.fail(
                f"seed {SEED}: {way} {operation} {key!r}: allowed is {allowed}\n{node('access', found['bucket'])}"
            )

    def test_the_report_agrees_with_real_requests(self):
        for number in range(60 if IS_FULL else 3):
            bucket = self.make_bucket(f"-{number}")
            versions = self.make_rules(bucket)
            found = report(bucket.name)
            runs = {way: self.requests(bucket.name, versions, way) for way in self.ways}
            # All reads come before any write, which would replace objects and their ACLs.
            for _ in ("reads", "writes"):
                for way, run in runs.items():
                    for result in iter(lambda run=run: next(run, None), None):
                        self.compare(found, way, *result)
        self.assertGreater(min(self.seen[kind] for kind in ("certain", "conditional", "refused")), 20, self.seen)


class ReportTests(OwnedBucketTestCase):
    def test_prefixes_conditions_sources_and_outlets(self):
        bucket = self.make_bucket()
        arn = f"arn:aws:s3:::{bucket.name}"
        self.iam.create_user(UserName="ann")
        self.iam.create_user(UserName="idle")
        key = self.iam.create_access_key(UserName="ann")["AccessKey"]["AccessKeyId"]
        self.iam.create_group(GroupName="team")
        self.iam.add_user_to_group(GroupName="team", UserName="ann")
        rules = document(allow("s3:GetObject", f"{arn}/a/*"), allow("s3:*", f"{arn}/a/secret/*", Effect="Deny"))
        managed = self.iam.create_policy(PolicyName="readers", PolicyDocument=rules)["Policy"]["Arn"]
        self.iam.attach_group_policy(GroupName="team", PolicyArn=managed)
        self.iam.attach_user_policy(UserName="ann", PolicyArn="arn:aws:iam::aws:policy/IAMFullAccess")
        office = {"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}}
        bucket.put_bucket_policy(Policy=document(allow("s3:PutObject", f"{arn}/in/*", Principal="*", Condition=office)))
        bucket.put_object(Key="logo", ACL="public-read")
        bucket.put_bucket_acl(ACL="log-delivery-write")
        self.iam.create_user(UserName="next-door")
        elsewhere = document(allow("s3:*", "arn:aws:s3:::elsewhere"))
        self.iam.put_user_policy(UserName="next-door", PolicyName="own", PolicyDocument=elsewhere)
        bucket.put_bucket_website(WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}})

        text = node("access", bucket.name)
        for line in (
            "  read on a/* except a/secret/* [S3]\n    by policy readers of the group team, statement 1",
            "  write on in/* [S3]\n    if IpAddress aws:SourceIp 192.0.2.0/24 (bucket policy, statement 1)",
            "for the objects whose own ACL allows it: logo",
            "May manage or act as other users of the account: policy IAMFullAccess, statement 1.",
            f"Credentials: {key}",
            f"group: {self.account}:group/team\n  Members: ann.",
            "website: ",
            "service: logging.s3.amazonaws.com",
        ):
            self.assertIn(line, text)
        self.assertNotIn("idle", text)
        self.assertNotIn("next-door", text)

        short = ringfort(
            "access", "--data", cloud.data, f"{self.account}/{bucket.name}", "--max-objects", 0, check=False
        )
        self.assertEqual(short.returncode, 1)
        self.assertIn("NOT CHECKED\n  The ACLs of the objects", short.stdout)
        self.assertIn("there is no bucket", ringfort("access", "--data", cloud.data, "absent", check=False).stderr)

        ann = f"{self.account}:ann"
        self.assertEqual(
            node("user", "policy", "list", ann), "IAMFullAccess (attached)\nreaders (attached to the group team)\n"
        )
        self.assertEqual(json.loads(node("user", "policy", "show", ann, "readers")), json.loads(rules))
        refused = ringfort("user", "policy", "delete", ann, "readers", "--yes", "--data", cloud.data, check=False)
        self.assertIn("not an inline policy", refused.stderr)

    def test_the_identity_service_and_who_sees_the_report(self):
        admin = cloud.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})
        project = cloud.ask("POST", "/v3/projects", admin, {"project": {"name": "web"}})[2]["project"]["id"]
        node("user", "create", "carl", "--key", PASSWORD, "--project", "web")
        member = cloud.token("carl", PASSWORD, {"project": {"id": project}})
        carl = cloud.ask("GET", "/v3/users?name=carl", admin)[2]["users"][0]["id"]
        made = {}
        for role in ("member", "reader"):
            body = {"application_credential": {"name": role, "roles": [{"name": role}]}}
            response = cloud.ask("POST", f"/v3/users/{carl}/application_credentials", member, body)[2]
            made[role] = response["application_credential"]["id"]
        self.assertEqual(call(cloud.port, "PUT", f"/v1/AUTH_{project}/site", b"", {"X-Auth-Token": member}).status, 201)

        found = report("web/site")
        for way in (
            ("identity user", "carl in project web"),
            ("application credential", f"{made['member']} of carl in project web"),
        ):
            self.assertTrue(any(covers(grant, "swift:DeleteObject", "x") for grant in grants(found, *way)), way)
        self.assertNotIn(made["reader"], str(found))
        self.assertIn("Administers the cloud", str(found))

        path = "/store/v1/bucket-access?bucket=web/site"
        self.assertEqual(call(cloud.cloud_port, "GET", path, headers={"X-Auth-Token": member}).status, 403)
        remote = call(cloud.cloud_port, "GET", path, headers={"X-Auth-Token": admin})
        self.assertEqual(json.loads(remote.body)["document"], found)

        connect(cloud).create_bucket(Bucket="shown", ACL="public-read")
        for user, password, bucket, text in (
            ("admin", cloud.variables()["OS_PASSWORD"], "shown", "S3 ACL of the bucket"),
            ("carl", PASSWORD, "site", "Only an administrator"),
        ):
            visitor = Visitor(cloud.cloud_port)
            visitor.submit(visitor.get(""), user=user, password=password)
            self.assertIn(text, visitor.get("buckets", id=bucket, tab="access").main.text)


class DestructionTests(OwnedBucketTestCase):
    def destroyed(self, **filters):
        records = search(cloud, action="DestroyVersion", project=self.account, **filters)
        return sorted((one["resource"].partition("/")[2], one["targets"][0]["id"], one["detail"]) for one in records)

    def test_each_way_to_destroy_a_version_is_recorded(self):
        bucket, locked = self.make_bucket(), self.make_bucket("-locked", ObjectLockEnabledForBucket=True)
        key = self.iam.create_access_key(UserName="owner")["AccessKey"]
        client = connect(cloud, key["AccessKeyId"], key["SecretAccessKey"])
        thief = Bucket(client, bucket.name)
        ids = {name: bucket.put_object(Key=name)["VersionId"] for name in ("one", "swift", *map(str, range(100)))}
        thief.delete_object(Key="one", VersionId=ids["one"])
        thief.delete_object(Key="one", VersionId=ids["one"])
        thief.delete_objects(Delete={"Objects": [{"Key": str(n), "VersionId": ids[str(n)]} for n in range(100)]})
        thief.put_object(Key="kept")
        thief.put_object(Key="kept")
        thief.delete_object(Key="kept")
        hold = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": "2099-01-01T00:00:00Z"}
        held = {"Bucket": locked.name, "Key": "held", "VersionId": locked.put_object(Key="held", **hold)["VersionId"]}
        self.assertFalse(is_allowed(client.delete_object, **held))
        client.delete_object(**held, BypassGovernanceRetention=True)
        bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Suspended"})
        for name in ("replaced", "replaced", "deleted"):
            thief.put_object(Key=name)
        thief.delete_object(Key="deleted")
        expected = [(str(n), ids[str(n)], "DeleteObjects") for n in range(100)] + [
            ("one", ids["one"], "DeleteObject"),
            ("held", held["VersionId"], "DeleteObject, governance bypassed"),
            ("replaced", "null", "PutObject"),
            ("deleted", "null", "DeleteObject"),
        ]
        self.assertEqual(self.destroyed(credential=key["AccessKeyId"], user=self.owner), sorted(expected))

        self.assertEqual(self.swift("DELETE", f"/{bucket.name}/swift?version-id={ids['swift']}").status, 204)
        self.assertEqual(self.swift("PUT", f"/{bucket.name}/replaced", b"").status, 201)
        self.assertEqual(
            [one[:2] for one in self.destroyed(service="swift")], [("replaced", "null"), ("swift", ids["swift"])]
        )

    def test_lifecycle_rules_and_a_forced_deletion(self):
        node("settings", "set", "s3.lifecycle-day", 1)
        self.addCleanup(node, "settings", "unset", "s3.lifecycle-day")
        bucket = self.make_bucket()
        old, new = (bucket.put_object(Key="log")["VersionId"] for _ in range(2))
        rule = {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NoncurrentDays": 1}}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        eventually(
            lambda: run_workers(cloud, "lifecycle") or len(bucket.list_object_versions()["Versions"]) == 1,
            what="the old version expires",
        )
        self.assertEqual(self.destroyed(user=self.owner, service="store"), [("log", old, "lifecycle rule")])

        self.mc("rb", "--force", f"own/{bucket.name}")
        self.assertEqual([one[:2] for one in self.destroyed(service="s3")], [("log", new)])
