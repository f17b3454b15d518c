"""A member makes every kind of credential, one leaks, and an operator ends them. For one node or several."""

import functools
import hmac
import json
import time
import urllib.parse
import uuid

import boto3
import botocore.config
from botocore.exceptions import ClientError

from harness.dashboard_client import Visitor
from harness.ringfort import call, ringfort, ringfort_json
from harness.waiting import eventually

READ = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})


class Incident:
    """`nodes` have `data`, `port` and `cloud_port`. The member has a role in the project and has made nothing yet."""

    def __init__(self, test, nodes, project, name, password, domain="Default"):
        self.test, self.nodes, self.project = test, nodes, project
        self.name, self.password, self.domain = name, password, domain
        self.bucket = "b" + uuid.uuid4().hex
        self.path = f"/v1/AUTH_{project}/{self.bucket}/o"
        self.session = boto3.Session()
        self.client = functools.cache(self.connect)
        # Whether a credential works at a node, by its name.
        self.own, self.of_applications = {}, {}

    def run(self):
        self.make_identity_credentials()
        self.make_keys()
        self.make_links()
        everything = self.own | self.of_applications
        eventually(lambda: self.working() == dict.fromkeys(everything, len(self.nodes)), "every credential works")
        self.leak()

        # The other domain's passwords are in a directory.
        is_local = self.domain == "Default"
        plan = self.revoke(self.user, "--dry-run", "--keep-applications")
        kinds = {"token", "access key", "application credential", "trust", "session", "link key", "share link"}
        self.test.assertEqual({one["kind"] for one in plan["ended"]}, kinds | ({"password"} if is_local else set()))
        self.test.assertEqual({one["kind"] for one in plan["kept"]}, {"access key", "role", "link keys"})
        self.test.assertTrue(next(one for one in plan["ended"] if one["id"] == self.pair[0])["last_used"])
        self.test.assertEqual(self.working(), dict.fromkeys(everything, len(self.nodes)))
        self.revoke(self.user)
        self.test.assertEqual(self.working(), dict.fromkeys(everything, 0))
        if is_local:
            self.test.assertEqual(self.sign_in(self.nodes[0], self.identity).status, 401)
            ringfort("user", "set-key", self.user, "--key", self.password, "--data", self.nodes[0].data)
        self.test.assertEqual([self.set_link_key(key, self.new_token()) for key in ("k", "another")], [400, 204])
        refused = self.audit("--credential", f"user/{self.user}", "--result", "refused")
        self.test.assertLessEqual({"s3", "swift", "identity"}, {record["service"] for record in refused})

    def make_identity_credentials(self):
        user = {"name": self.name, "domain": {"name": self.domain}, "password": self.password}
        password = self.identity = {"methods": ["password"], "password": {"user": user}}
        response = self.sign_in(self.nodes[0], password, {"project": {"id": self.project}})
        token = self.token = response.headers["X-Subject-Token"]
        self.user = json.loads(response.body)["token"]["user"]["id"]
        self.own["token"] = lambda node: self.gets(node, self.path, {"X-Auth-Token": token})

        made = self.create(f"users/{self.user}/application_credentials", {"application_credential": {"name": "a"}})
        program = {"methods": ["application_credential"], "application_credential": {"id": made["id"]}}
        program["application_credential"]["secret"] = made["secret"]
        self.own["application credential"] = lambda node: self.sign_in(node, program).status == 201

        trust = {"trustor_user_id": self.user, "trustee_user_id": self.user, "impersonation": False}
        trust |= {"project_id": self.project, "roles": [{"name": "member"}]}
        scope = {"OS-TRUST:trust": {"id": self.create("OS-TRUST/trusts", {"trust": trust})["id"]}}
        self.own["trust"] = lambda node: self.sign_in(node, password, scope).status == 201

        made = self.create(f"users/{self.user}/credentials/OS-EC2", {"tenant_id": self.project})
        self.pair = (made["access"], made["secret"], None)

    def make_keys(self):
        s3, iam, sts = (self.client(self.nodes[0], service, self.pair) for service in ("s3", "iam", "sts"))
        s3.create_bucket(Bucket=self.bucket)
        s3.put_object(Bucket=self.bucket, Key="o", Body=b"x")
        statement = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": f"AUTH_{self.project}"}}
        trust = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        role = iam.create_role(RoleName="job", AssumeRolePolicyDocument=trust)["Role"]["Arn"]
        iam.put_role_policy(RoleName="job", PolicyName="p", PolicyDocument=READ)
        for name in ("app", "leaky"):
            iam.create_user(UserName=name)
            iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=READ)

        # An application rotates its key.
        first = keys(iam.create_access_key(UserName="app"))
        second = keys(self.client(self.nodes[0], "iam", first).create_access_key())
        self.client(self.nodes[0], "iam", second).delete_access_key(AccessKeyId=first[0])
        self.of_applications["rotated key"] = self.reader(second)
        self.own |= {
            "key pair": self.reader(self.pair),
            "session": self.reader(keys(sts.get_session_token())),
            "federation token": self.reader(keys(sts.get_federation_token(Name="job", Policy=READ))),
            "role session": self.reader(keys(sts.assume_role(RoleArn=role, RoleSessionName="job"))),
        }

    def make_links(self):
        def presigned(node):
            parameters = {"Bucket": self.bucket, "Key": "o"}
            return self.follows(
                node, self.client(node, "s3", self.pair).generate_presigned_url("get_object", parameters)
            )

        self.test.assertEqual(self.set_link_key("k", self.token), 204)
        expires = int(time.time()) + 3600
        signature = hmac.new(b"k", f"GET\n{expires}\n{self.path}".encode(), "sha256").hexdigest()
        temporary = f"{self.path}?temp_url_sig={signature}&temp_url_expires={expires}"

        visitor = Visitor(self.nodes[0].cloud_port)
        visitor.submit(visitor.get(""), user=self.name, password=self.password, domain=self.domain)
        shared = visitor.do(visitor.get("objects", id=f"{self.bucket}/o"), "Share").result

        def dashboard(node):
            copy = Visitor(node.cloud_port)
            copy.cookies = dict(visitor.cookies)
            return copy.send("GET", "session").status == 204

        self.own |= {
            "presigned URL": presigned,
            "temporary URL": lambda node: self.gets(node, temporary),
            "share link": lambda node: self.follows(node, shared),
            "dashboard": dashboard,
        }

    def leak(self):
        """A thief reads with an application's key on every node, and makes a session and a key of their own."""
        test, iam = self.test, self.client(self.nodes[0], "iam", self.pair)
        leaked = keys(iam.create_access_key(UserName="leaky"))

        def last_use():
            return iam.get_access_key_last_used(AccessKeyId=leaked[0])["AccessKeyLastUsed"].get("LastUsedDate")

        test.assertIsNone(last_use())
        session = keys(self.client(self.nodes[0], "sts", leaked).get_session_token())
        stolen = [leaked, session, keys(self.client(self.nodes[0], "iam", leaked).create_access_key())]
        test.assertTrue(last_use())
        for node in self.nodes:
            for key in stolen:
                eventually(lambda node=node, key=key: self.reader(key)(node), "the thief reads")

        def is_logged():
            # A node may still have the bucket's settings from before it was audited.
            test.assertTrue(all(self.reader(key)(node) for key in stolen for node in self.nodes))
            reads = self.audit("--credential", leaked[0], "--action", "GetObject", "--result", "success")
            test.assertLessEqual({record["credential"] for record in reads}, {key[0] for key in stolen})
            return len({(record["credential"], record["node"]) for record in reads}) == len(stolen) * len(self.nodes)

        eventually(is_logged, "the log names each use")
        actions = {record["action"] for record in self.audit("--credential", leaked[0])}
        test.assertEqual(actions, {"GetSessionToken", "CreateAccessKey", "GetObject"})

        iam.delete_access_key(UserName="leaky", AccessKeyId=leaked[0])
        test.assertEqual([self.reader(key)(self.nodes[0]) for key in stolen], [False, False, True])
        report = self.revoke(leaked[0])
        test.assertIn(stolen[2][0], [one["id"] for one in report["ended"]])
        test.assertFalse(any(self.reader(key)(node) for key in stolen for node in self.nodes))
        refused = self.audit("--credential", leaked[0], "--project", self.project, "--result", "refused")
        test.assertEqual({record["credential"] for record in refused}, {key[0] for key in stolen})
        test.assertNotIn(leaked[1], ringfort("audit", "--data", self.nodes[0].data, "--json").stdout)

    def new_token(self):
        return self.sign_in(self.nodes[0], self.identity, {"project": {"id": self.project}}).headers["X-Subject-Token"]

    def set_link_key(self, key, token):
        headers = {
            "X-Auth-Token": token,
            "X-Container-Meta-Temp-URL-Key": key,
            "X-Container-Meta-Audit-Objects": "true",
        }
        return call(self.nodes[0].port, "POST", self.path.removesuffix("/o"), headers=headers).status

    def working(self):
        """At how many nodes each credential works."""
        return {name: sum(map(works, self.nodes)) for name, works in (self.own | self.of_applications).items()}

    def revoke(self, *arguments):
        return ringfort_json("user", "revoke", "--data", self.nodes[-1].data, *arguments)

    def audit(self, *filters):
        return ringfort_json("audit", "--data", self.nodes[0].data, "--limit", 10_000, *filters)["records"]

    def post(self, node, path, body, **headers):
        headers["Content-Type"] = "application/json"
        return call(node.cloud_port, "POST", f"/identity/v3/{path}", json.dumps(body), headers)

    def sign_in(self, node, identity, scope=None):
        return self.post(node, "auth/tokens", {"auth": {"identity": identity, **({"scope": scope} if scope else {})}})

    def create(self, path, body):
        response = self.post(self.nodes[0], path, body, **{"X-Auth-Token": self.token})
        self.test.assertEqual(response.status, 201, response.body)
        return next(iter(json.loads(response.body).values()))

    def connect(self, node, service, key):
        client = self.session.client(
            service,
            endpoint_url=f"http://127.0.0.1:{node.port}",
            region_name="us-east-1",
            aws_access_key_id=key[0],
            aws_secret_access_key=key[1],
            aws_session_token=key[2],
            config=botocore.config.Config(signature_version="s3v4" if service == "s3" else "v4"),
        )
        self.test.addCleanup(client.close)
        return client

    def reader(self, key):
        def reads(node):
            try:
                return self.client(node, "s3", key).get_object(Bucket=self.bucket, Key="o")["Body"].read() == b"x"
            except ClientError as error:
                self.test.assertLess(error.response["ResponseMetadata"]["HTTPStatusCode"], 500)
                return False

        return reads

    def gets(self, node, path, headers=None):
        status = call(node.port, "GET", path, headers=headers).status
        self.test.assertLess(status, 500)
        return status == 200

    def follows(self, node, url):
        parts = urllib.parse.urlsplit(url)
        return self.gets(node, f"{parts.path}?{parts.query}")


def keys(response):
    key = response.get("Credentials") or response["AccessKey"]
    return key["AccessKeyId"], key["SecretAccessKey"], key.get("SessionToken")
