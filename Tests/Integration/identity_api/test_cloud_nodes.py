"""Tokens and key pairs of OpenStack's identity service at the nodes that it does not run on."""
# run.py: level=ci part=cloud

import json
import time

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from harness.mode import assert_faster
from harness.ringfort import call, free_port, ringfort
from harness.nodes import JoinTestCase
from harness.waiting import eventually


class CloudNodeTests(JoinTestCase):
    def setUp(self):
        self.cloud_port = free_port()
        self.options = ["--cloud-port", self.cloud_port]
        super().setUp()
        self.options = []
        self.grow("two", "three")
        self.agree()
        self.token, answer = self.sign_in()
        self.user, self.project = answer["user"]["id"], answer["project"]["id"]

    def identity(self, method, path, body=None, **headers):
        answer = call(self.cloud_port, method, f"/identity{path}", headers=headers, body=json.dumps(body).encode() if body else b"")
        self.assertLess(answer.status, 300, answer.body)
        return answer

    def sign_in(self):
        lines = (self.nodes[0].data / "openrc").read_text().splitlines()
        password = dict(line.removeprefix("export ").split("=", 1) for line in lines)["OS_PASSWORD"]
        domain = {"id": "default"}
        who = {"name": "admin", "domain": domain, "password": password}
        scope = {"project": {"name": "admin", "domain": domain}}
        auth = {"identity": {"methods": ["password"], "password": {"user": who}}, "scope": scope}
        answer = self.identity("POST", "/v3/auth/tokens", {"auth": auth})
        return answer.headers["X-Subject-Token"], json.loads(answer.body)["token"]

    def ask(self, node, method, token=None, container=""):
        return call(node.port, method, f"/v1/AUTH_{self.project}{container}", headers={"X-Auth-Token": token or self.token}).status

    def buckets(self, node, pair, secret=None):
        client = boto3.client(
            "s3", endpoint_url=node.url, region_name="us-east-1", aws_access_key_id=pair["access"],
            aws_secret_access_key=secret or pair["secret"], config=Config(retries={"max_attempts": 1}),
        )
        return [bucket["Name"] for bucket in client.list_buckets()["Buckets"]]

    def test_all_nodes_let_a_service_go_on_for_a_user(self):
        own, end = {"X-Auth-Token": self.token}, int(time.time()) + 8
        role = json.loads(self.identity("GET", "/v3/roles?name=service", **own).body)["roles"][0]["id"]
        program = {"name": "p", "expires_at": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(end))}
        made = self.identity("POST", f"/v3/users/{self.user}/application_credentials", {"application_credential": program}, **own)
        proof = {"methods": ["application_credential"], **json.loads(made.body)}
        expired = self.identity("POST", "/v3/auth/tokens", {"auth": {"identity": proof}}).headers["X-Subject-Token"]
        self.identity("PUT", f"/v3/projects/{self.project}/users/{self.user}/roles/{role}", **own)
        time.sleep(max(0, end + 1 - time.time()))
        for node in self.nodes:
            both = {"X-Auth-Token": expired, "X-Service-Token": self.token}
            self.assertEqual(call(node.port, "HEAD", f"/v1/AUTH_{self.project}", headers=both).status, 204)
            self.assertEqual(self.ask(node, "HEAD", expired), 401)

    def test_all_nodes_know_where_acls_may_use_names(self):
        own = {"X-Auth-Token": self.token}
        other = json.loads(self.identity("POST", "/v3/domains", {"domain": {"name": "other"}}, **own).body)["domain"]["id"]
        role = json.loads(self.identity("GET", "/v3/roles?name=member", **own).body)["roles"][0]["id"]
        for domain, status in (("default", 204), (other, 403)):
            made = self.identity("POST", "/v3/projects", {"project": {"name": "p", "domain_id": domain}}, **own)
            project = json.loads(made.body)["project"]["id"]
            self.identity("PUT", f"/v3/projects/{project}/users/{self.user}/roles/{role}", **own)
            auth = {"identity": {"methods": ["token"], "token": {"id": self.token}}, "scope": {"project": {"id": project}}}
            owner = self.identity("POST", "/v3/auth/tokens", {"auth": auth}).headers["X-Subject-Token"]
            path, headers = f"/v1/AUTH_{project}/c", {"X-Auth-Token": owner, "X-Container-Read": "admin:admin"}
            self.assertEqual(call(self.nodes[0].port, "PUT", path, headers=headers).status, 201)
            self.assertEqual([call(node.port, "HEAD", path, headers=own).status for node in self.nodes], [status] * 3)

    def test_all_nodes_know_who_has_signed_in(self):
        for node in self.nodes:
            self.assertEqual(self.ask(node, "PUT", container=f"/{node.name}"), 201)
            self.assertEqual(self.ask(node, "GET", token=self.token[:-8] + "AAAAAAAA"), 401)
        pair = json.loads(self.identity(
            "POST", f"/v3/users/{self.user}/credentials/OS-EC2", {"tenant_id": self.project}, **{"X-Auth-Token": self.token}
        ).body)["credential"]
        for node in self.nodes:
            self.assertEqual(self.buckets(node, pair), ["one", "three", "two"])
            with self.assertRaisesRegex(ClientError, "SignatureDoesNotMatch"):
                self.buckets(node, pair, secret="x" * 32)
            with self.assertRaisesRegex(ClientError, "InvalidAccessKeyId"):
                self.buckets(node, {"access": "nobody", "secret": "x"})

        other, _ = self.sign_in()
        self.assertEqual(self.ask(self.nodes[1], "GET", other), 200)
        self.identity("DELETE", "/v3/auth/tokens", **{"X-Auth-Token": self.token, "X-Subject-Token": other})
        self.identity("DELETE", f"/v3/users/{self.user}/credentials/OS-EC2/{pair['access']}", **{"X-Auth-Token": self.token})
        began = time.monotonic()
        eventually(lambda: self.ask(self.nodes[1], "GET", other) == 401, "a revoked token opens nothing")

        def is_gone():
            try:
                return self.buckets(self.nodes[1], pair) is None
            except ClientError as error:
                return error.response["Error"]["Code"] == "InvalidAccessKeyId"

        eventually(is_gone, "a deleted key pair signs nothing")
        assert_faster(time.monotonic() - began, 15)

    def test_all_nodes_know_a_projects_keys_and_principals(self):
        def client(service, node, access, secret, token=None):
            keys = {"aws_access_key_id": access, "aws_secret_access_key": secret, "aws_session_token": token}
            made = boto3.client(service, endpoint_url=self.nodes[node].url, region_name="us-east-1", **keys)
            self.addCleanup(made.close)
            return made

        admin = {"X-Auth-Token": self.token}
        pair = self.identity("POST", f"/v3/users/{self.user}/credentials/OS-EC2", {"tenant_id": self.project}, **admin)
        pair = [json.loads(pair.body)["credential"][name] for name in ("access", "secret")]
        group = json.loads(self.identity("POST", "/v3/groups", {"group": {"name": "ops"}}, **admin).body)["group"]
        self.identity("PUT", f"/v3/groups/{group['id']}/users/{self.user}", **admin)
        s3, iam, sts = (client(service, 1, *pair) for service in ("s3", "iam", "sts"))
        s3.create_bucket(Bucket="shared")
        iam.create_user(UserName="app")
        iam.attach_user_policy(UserName="app", PolicyArn="arn:aws:iam::aws:policy/AmazonS3FullAccess")
        key = iam.create_access_key(UserName="app")["AccessKey"]
        denial = {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "*"}
        denial["Principal"] = {"AWS": "arn:aws:identitystore::Default:group/ops"}
        s3.put_bucket_policy(Bucket="shared", Policy=json.dumps({"Statement": denial}))
        with self.assertRaisesRegex(ClientError, "MalformedPolicy"):
            s3.put_bucket_policy(Bucket="shared", Policy=json.dumps({"Statement": denial}).replace("ops", "typo"))

        # The third node has not asked about anybody yet.
        session = sts.get_session_token()["Credentials"]
        temporary = client("s3", 2, *(session[name] for name in ("AccessKeyId", "SecretAccessKey", "SessionToken")))
        temporary.list_objects_v2(Bucket="shared")
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            temporary.put_object(Bucket="shared", Key="o")
        app = client("s3", 2, key["AccessKeyId"], key["SecretAccessKey"])

        def writes():
            try:
                return app.put_object(Bucket="shared", Key="o")
            except ClientError:
                return False

        eventually(writes, "the IAM user's key works on another node")
        self.identity("PATCH", f"/v3/projects/{self.project}", {"project": {"enabled": False}}, **admin)
        eventually(lambda: not writes(), "the key stops with its project")

    def test_who_is_known_goes_on_without_the_service(self):
        other, _ = self.sign_in()
        self.assertEqual(self.ask(self.nodes[1], "PUT", container="/kept"), 201)
        # Until then it may have most replicas of something.
        ringfort("rebalance", "status", "--data", self.nodes[0].data, "--watch")
        self.assertEqual(self.ask(self.nodes[1], "GET", container="/kept"), 204)
        self.nodes[0].kill()
        until = time.monotonic() + 7
        while time.monotonic() < until:
            self.assertEqual(self.ask(self.nodes[1], "GET", container="/kept"), 204)
            time.sleep(0.5)
        # Nobody can say whether that one is good.
        self.assertEqual(self.ask(self.nodes[1], "GET", other), 503)
