"""AssumeRoleWithWebIdentity, as boto3 and the AWS CLI use it."""
# run.py: level=ci part=s3

import concurrent.futures
import contextlib
import json
import os
import secrets
import time
import unittest.mock
import urllib.parse

import boto3
from harness.cloud_client import run_aws
from harness.openid_provider import Provider
from harness.ringfort import call, free_port, ringfort
from harness.s3 import Bucket

from access.test_iam import IAMTestCase, policy, statement

POD = "system:serviceaccount:shop:backup"


class CountingProvider(Provider):
    requests = 0

    def answer(self, *request):
        self.requests += 1
        return super().answer(*request)


class WebIdentityTestCase(IAMTestCase):
    """Each test has an issuer of its own, which the account has registered."""

    def setUp(self):
        super().setUp()
        # Earlier tests' issuers stay registered, and the kernel may hand out one of their ports again.
        self.issuer = CountingProvider({"pod": ["ops", "dev"]}, free_port())
        self.addCleanup(self.issuer.close)
        self.host = self.issuer.issuer.removeprefix("http://")
        made = self.iam.create_open_id_connect_provider(Url=self.issuer.issuer, ClientIDList=["cloud"])
        self.provider = made["OpenIDConnectProviderArn"]

    def trust(self, effect="Allow", principal=None, **conditions):
        principal = principal or {"Federated": self.provider}
        return {
            "Effect": effect,
            "Principal": principal,
            "Action": "sts:AssumeRoleWithWebIdentity",
            "Condition": conditions,
        }

    def role(self, *trust):
        """A role that can use the test's bucket."""
        name = secrets.token_hex(4)
        made = self.iam.create_role(RoleName=name, AssumeRolePolicyDocument=policy(*trust or [self.trust()]))
        rights = policy(statement("Allow", "s3:*", self.name, f"{self.name}/*"))
        self.iam.put_role_policy(RoleName=name, PolicyName="p", PolicyDocument=rights)
        return made["Role"]["Arn"]

    def assume(self, role, token=None, **more):
        token = token or self.issuer.token("pod")
        return self.sts.assume_role_with_web_identity(
            RoleArn=role, RoleSessionName="job", WebIdentityToken=token, **more
        )


class WebIdentityTests(WebIdentityTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        ringfort("settings", "set", "--data", cls.store.data, "s3.openid-networks", "127.0.0.1")

    def test_a_pod_needs_no_key(self):
        role = self.role(self.trust(StringEquals={f"{self.host}:sub": POD, f"{self.host}:aud": "cloud"}))
        file = self.store.scratch / "token"
        file.write_text(self.issuer.token("pod", sub=POD) + "\n")
        pod = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        pod.update(AWS_ROLE_ARN=role, AWS_WEB_IDENTITY_TOKEN_FILE=str(file), HOME=str(self.store.scratch))
        pod.update(AWS_ENDPOINT_URL=self.store.credentials()["AWS_ENDPOINT_URL"], AWS_DEFAULT_REGION="us-east-1")
        pod.update(AWS_EC2_METADATA_DISABLED="true")
        with unittest.mock.patch.dict(os.environ, pod, clear=True):
            s3 = boto3.Session().client("s3")
            self.addCleanup(s3.close)
            s3.put_object(Bucket=self.name, Key="dump", Body=b"rows")
            self.assertRefused("AccessDenied", s3.create_bucket, Bucket="another")
        self.assertEqual(self.get("dump"), b"rows")
        done = run_aws(["s3", "ls", f"s3://{self.name}"], pod, self.store.scratch)
        self.assertIn("dump", done.stdout, done.stderr)
        done = run_aws(["sts", "get-caller-identity"], pod, self.store.scratch)
        self.assertIn(":assumed-role/", json.loads(done.stdout)["Arn"])
        self.assertEqual(self.issuer.requests, 2)

    def test_claims_are_policy_variables(self):
        trust = self.trust(StringEquals={"sts:RoleSessionName": f"${{{self.host}:task}}"})
        role = self.iam.create_role(RoleName="homes", AssumeRolePolicyDocument=policy(trust))["Role"]["Arn"]

        def grant(name, *statements):
            arn = self.iam.create_policy(PolicyName=name, PolicyDocument=policy(*statements))["Policy"]["Arn"]
            self.iam.attach_role_policy(RoleName="homes", PolicyArn=arn)

        def session(**claims):
            return self.session(self.assume(role, self.issuer.token("pod", task="job", **claims))["Credentials"])

        def writable(client):
            keys = []
            for key in ("ann/o", "bob/o", "team/red/o", "team/blue/o", "ops/o"):
                with contextlib.suppress(client.exceptions.ClientError):
                    client.put_object(Bucket=self.name, Key=key)
                    keys.append(key)
            return keys

        for_ops = {"Condition": {"ForAnyValue:StringEquals": {"jwt:groups": "ops"}}}
        grant(
            "homes",
            statement("Allow", "s3:*", f"{self.name}/${{{self.host}:sub}}/*", self.name + "/team/${jwt:org.team}/*"),
            statement("Allow", "s3:*", f"{self.name}/ops/*") | for_ops,
        )
        ann = session(sub="ann", org={"team": "red"})
        self.assertEqual(writable(ann), ["ann/o", "team/red/o", "ops/o"])
        self.assertEqual(writable(session(sub="*", org={"team": ["red", "blue"]}, groups=[])), [])
        self.assertRefused("AccessDenied", lambda: self.assume(role, self.issuer.token("pod", task="other")))
        self.assertRefused("PackedPolicyTooLarge", session, sub="x" * 4000)

        # A session cannot tell about a claim that no policy used when it began.
        grant(
            "interns", statement("Deny", "s3:*", f"{self.name}/ops/*") | {"Condition": {"Bool": {"jwt:intern": True}}}
        )
        self.assertEqual(writable(ann), ["ann/o", "team/red/o"])
        self.assertEqual(writable(session(sub="bob")), ["bob/o", "ops/o"])
        self.assertEqual(writable(session(sub="bob", intern=True)), ["bob/o"])

        home = statement("Allow", "s3:*", self.name + "/${jwt:sub}/*")
        self.assertRefused("MalformedPolicyDocument", lambda: self.user("no-claims", home))
        self.assertRefused("MalformedPolicy", self.bucket.put_bucket_policy, Policy=policy(home | {"Principal": "*"}))

    def test_sessions_are_limited(self):
        role = self.role()
        granted = self.assume(role, Policy=policy(statement("Allow", "s3:ListBucket")), DurationSeconds=900)
        self.assertEqual((granted["SubjectFromWebIdentityToken"], granted["Audience"]), ("id-of-pod", "cloud"))
        self.assertAlmostEqual(granted["Credentials"]["Expiration"].timestamp(), time.time() + 900, delta=30)
        bucket = Bucket(self.session(granted["Credentials"]), self.name)
        bucket.list_objects_v2()
        self.assertRefused("AccessDenied", bucket.put_object, Key="o")
        self.assertRefused("ValidationError", self.assume, role=role, DurationSeconds=7200)

    def test_only_valid_tokens_count(self):
        role, token = self.role(), self.issuer.token
        other = Provider(self.issuer.users)
        self.addCleanup(other.close)
        other.key_id = self.issuer.key_id
        unsigned = "eyJhbGciOiJub25lIn0." + token("pod").split(".")[1] + "."
        for wrong in (
            "not a token", unsigned, token("pod")[:-8], token("pod", aud="shop"), token("pod", exp=None),
            token("pod", sub=None), token("pod", nbf=time.time() + 600), other.token("pod"),
            other.token("pod", iss=self.issuer.issuer), token("pod", iss=f"https://{self.host}"),
        ):  # fmt: skip
            self.assertRefused("InvalidIdentityToken", self.assume, role=role, token=wrong)
        self.assertRefused("ExpiredTokenException", self.assume, role=role, token=token("pod", exp=time.time() - 120))
        self.assertRefused("AccessDenied", self.assume, role=role + "x")
        self.assume(role, token("pod", aud="account", azp="cloud"))
        self.iam.remove_client_id_from_open_id_connect_provider(
            OpenIDConnectProviderArn=self.provider, ClientID="cloud"
        )
        self.assertRefused("InvalidIdentityToken", self.assume, role=role)
        self.iam.add_client_id_to_open_id_connect_provider(OpenIDConnectProviderArn=self.provider, ClientID="cloud")
        self.assume(role)
        self.iam.delete_open_id_connect_provider(OpenIDConnectProviderArn=self.provider)
        self.assertRefused("InvalidIdentityToken", self.assume, role=role)

    def test_the_trust_policy_decides(self):
        branch = self.trust(StringLike={f"{self.host}:sub": "repo:acme/shop:*"})
        in_group = self.trust(**{"ForAnyValue:StringEquals": {f"{self.host}:groups": "ops"}})
        denial = self.trust("Deny", "*", Bool={f"{self.host}:isFork": "true"})
        nested = self.trust(StringEquals={f"{self.host}:kubernetes.io.namespace": "shop"})
        for trust, claims, is_allowed in [
            ([nested], {"kubernetes.io": {"namespace": "shop"}}, True),
            ([nested], {"kubernetes.io": {"namespace": "other"}}, False),
            ([branch], {"sub": "repo:acme/shop:main"}, True),
            ([branch], {"sub": "repo:acme/shop2:main", "SUB": "repo:acme/shop:main"}, False),
            ([in_group], {}, True),
            ([in_group], {"groups": ["dev"]}, False),
            ([self.trust(), denial], {"isFork": False}, True),
            ([self.trust(), denial], {"isFork": True}, False),
            ([self.trust(principal="*")], {}, False),
            ([{**self.trust(), "Action": "sts:AssumeRole"}], {}, False),
        ]:
            arguments = {"role": self.role(*trust), "token": self.issuer.token("pod", **claims)}
            if is_allowed:
                self.assume(**arguments)
            else:
                self.assertRefused("AccessDenied", self.assume, **arguments)

    def test_policies_that_would_mislead_are_refused(self):
        url = "https://token.actions.githubusercontent.com"
        github = {"Federated": self.iam.create_open_id_connect_provider(Url=url)["OpenIDConnectProviderArn"]}
        for trust in (
            self.trust(StringNotEquals={"typo.example:sub": "x"}),
            self.trust(principal={"Federated": self.provider + "x"}),
            self.trust(principal={"Federated": self.host}),
            self.trust(principal=github, StringEquals={"token.actions.githubusercontent.com:aud": "cloud"}),
        ):
            self.assertRefused("MalformedPolicyDocument", lambda trust=trust: self.role(trust))
        self.role(self.trust(principal=github, StringLike={"token.actions.githubusercontent.com:sub": "repo:acme/*"}))
        grant = {**statement("Allow", "s3:*", self.name), "Principal": {"Federated": self.provider}}
        self.assertRefused("MalformedPolicy", self.bucket.put_bucket_policy, Policy=policy(grant))

    def test_a_shared_issuer_needs_an_owner(self):
        made = self.iam.create_open_id_connect_provider(Url="https://gitlab.com")
        gitlab = {"Federated": made["OpenIDConnectProviderArn"]}
        own = "project_path:acme/*"
        for operator, claim, value, is_accepted in [
            ("StringLike", "sub", own, True),
            ("StringEquals", "namespace_id", "42", True),
            ("StringLike", "sub", "*", False),
            ("StringLike", "sub", "project_path:*:ref:main", False),
            ("StringLike", "sub", [own, "?*"], False),
            ("StringLike", "namespace_id", "*", False),
            ("StringEquals", "sub", "project_path:${sts:RoleSessionName}", False),
            ("StringEquals", "ref", "main", False),
            ("StringNotEquals", "sub", own, False),
            ("StringLikeIfExists", "sub", own, False),
            ("ForAllValues:StringLike", "sub", own, False),
            ("Null", "namespace_id", "false", False),
        ]:
            trust = self.trust(principal=gitlab, **{operator: {f"gitlab.com:{claim}": value}})
            with self.subTest(operator=operator, claim=claim, value=value):
                if is_accepted:
                    self.role(trust)
                else:
                    self.assertRefused("MalformedPolicyDocument", lambda trust=trust: self.role(trust))

    def test_providers_are_kept_and_guarded(self):
        create, named = self.iam.create_open_id_connect_provider, {"OpenIDConnectProviderArn": self.provider}
        self.assertRefused("EntityAlreadyExists", create, Url=self.issuer.issuer)
        for url in ("login.example", "ftp://login.example", "https://a:b@login.example", "https://login.example/?a"):
            self.assertRefused("InvalidInput", create, Url=url)
        self.iam.update_open_id_connect_provider_thumbprint(**named, ThumbprintList=["a" * 40])
        self.store.stop()
        self.store.start()
        shown = self.iam.get_open_id_connect_provider(**named)
        self.assertEqual((shown["ClientIDList"], shown["ThumbprintList"]), (["cloud"], ["a" * 40]))
        self.assertIn({"Arn": self.provider}, self.iam.list_open_id_connect_providers()["OpenIDConnectProviderList"])
        self.assertNotIn("oidc", ringfort("user", "list", "--data", self.store.data).stdout)
        clerk = self.service("iam", *self.user("clerk"))
        self.assertRefused("AccessDenied", clerk.create_open_id_connect_provider, Url="https://login.example")
        self.assertRefused("AccessDenied", clerk.delete_open_id_connect_provider, **named)

    def test_other_unsigned_requests(self):
        fields = {"RoleArn": self.role(), "RoleSessionName": "job", "WebIdentityToken": self.issuer.token("pod")}
        query = urllib.parse.urlencode({"Action": "AssumeRoleWithWebIdentity", **fields})
        self.assertIn(b"<SessionToken>", call(self.store.port, "POST", f"/?{query}", b"").body)
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        for action in ("AssumeRole", "GetSessionToken", "ListUsers"):
            refusal = call(self.store.port, "POST", "/", urllib.parse.urlencode({"Action": action, **fields}), form)
            self.assertEqual(refusal.status, 403)

    def test_keys_are_cached_and_follow_a_rotation(self):
        role = self.role()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(self.assume, [role] * 8))
        old = self.issuer.token("pod")
        self.issuer.rotate()
        self.assertRefused("InvalidIdentityToken", self.assume, role=role)
        self.assertEqual(self.issuer.requests, 2)
        time.sleep(11)
        self.assume(role)
        self.assertRefused("InvalidIdentityToken", self.assume, role=role, token=old)
        self.issuer.close()
        self.assume(role)


class AddressTests(WebIdentityTestCase):
    def test_private_addresses_need_the_setting(self):
        query = urllib.parse.urlencode(
            {"RoleArn": self.role(), "RoleSessionName": "job", "WebIdentityToken": self.issuer.token("pod")}
        )
        refusal = call(self.store.port, "POST", f"/?Action=AssumeRoleWithWebIdentity&{query}", b"")
        self.assertIn(b"IDPCommunicationError", refusal.body)
        self.assertEqual(self.issuer.requests, 0)
        self.store.wait_for_log("s3.openid-networks")
