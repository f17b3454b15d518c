"""A store of `minio server`, whose users are made in its dashboard."""

import json
import uuid

from harness.dashboard_client import Visitor
from harness.operating import s3_client, scratch_directory
from harness.ringfort import Process, free_port

ROOT, ROOT_PASSWORD, SECRET = "ann", "ann's password", "a secret/+1"


def statement(actions, *resources, effect="Allow", **more):
    resources = [f"arn:aws:s3:::{resource}" for resource in resources]
    return {"Effect": effect, "Action": [f"s3:{action}" for action in actions.split()], "Resource": resources, **more}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def home_policy(bucket):
    """The usual one for a folder of each user's own."""
    own = {"StringLike": {"s3:prefix": ["team/${aws:username}/*"]}}
    return policy(statement("ListBucket", bucket, Condition=own), statement("*", bucket + "/team/${aws:username}/*"))


class ConsoleStore:
    def __init__(self, add_cleanup):
        self.scratch, self.port, self.console_port = scratch_directory(add_cleanup), free_port(), free_port()
        addresses = ["--address", f"127.0.0.1:{self.port}", "--console-address", f"127.0.0.1:{self.console_port}"]
        self.server = Process(["minio", "server", self.scratch / "volume", *addresses], self.scratch, "server")
        variables = [f"HOME={self.scratch}", f"MINIO_ROOT_USER={ROOT}", f"MINIO_ROOT_PASSWORD={ROOT_PASSWORD}"]
        self.server.prefix = ["env", *variables, f"MINIO_KMS_SECRET_KEY=k:{'A' * 43}="]
        add_cleanup(self.server.kill)
        self.server.start()
        self.s3, self.root = s3_client(self.port, ROOT, ROOT_PASSWORD), self.visitor(ROOT, ROOT_PASSWORD)

    def sign_in(self, name, secret):
        visitor = Visitor(self.console_port)
        return visitor, visitor.submit(visitor.get(""), user=name, password=secret)

    def visitor(self, name, secret=SECRET):
        visitor, page = self.sign_in(name, secret)
        assert page.status == 200, page.errors
        return visitor

    def change(self, url, **fields):
        page = self.root.post(url, **fields)
        assert page.status == 200, page.errors
        return page

    def add_user(self, *policies, name=None):
        """Each policy is a name or a document."""
        name, names = name or "user-" + uuid.uuid4().hex[:8], []
        for one in policies:
            names.append("policy-" + uuid.uuid4().hex[:8] if one.startswith("{") else one)
            if one.startswith("{"):
                self.change("store-policies?action=create", name=names[-1], document=one)
        self.change("store-users?action=create", name=name, secretKey=SECRET, repeated=SECRET, policies=names)
        return name

    def add_bucket(self, objects=None, **options):
        name = "bucket-" + uuid.uuid4().hex[:8]
        self.s3.create_bucket(Bucket=name, **options)
        for key, body in (objects or {}).items():
            self.s3.put_object(Bucket=name, Key=key, Body=body)
        return name
