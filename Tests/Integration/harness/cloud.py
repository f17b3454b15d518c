"""A node with the OpenStack services."""

import contextlib
import json
import os
import sqlite3
import unittest
import uuid

from harness.cloud_client import run_client
from harness.ringfort import Store, call, free_port
from harness.volume_api import VolumeAPI


class Cloud(Store):
    """A store with `--cloud-port`."""

    # Has the tables of the services, if they are not in files (`postgresql.py`).
    server = None

    def __init__(self):
        super().__init__()
        self.cloud_port = free_port()
        self.arguments += ["--cloud-port", str(self.cloud_port)]
        if self.server:
            self.database = self.server.make_database()
            self.arguments += ["--cloud-database", self.server.url(self.database)]

    def count(self, service, table):
        """Rows of a service."""
        if self.server:
            return int(self.server.sql(f"SELECT count(*) FROM {service}.{table}", self.database))
        with contextlib.closing(sqlite3.connect(self.data / f"cloud/{service}.db")) as database:
            return database.execute(f"SELECT count(*) FROM {table}").fetchone()[0]

    def variables(self):
        lines = (self.data / "openrc").read_text().splitlines()
        return dict(line.removeprefix("export ").split("=", 1) for line in lines)

    def ask(self, method, path, token=None, body=None, **headers):
        """A request of the identity API; the answer's status, headers and document."""
        if token:
            headers["X-Auth-Token"] = token
        data = json.dumps(body).encode() if body is not None else b""
        answer = call(self.cloud_port, method, f"/identity{path}", headers=headers, body=data)
        return answer.status, answer.headers, json.loads(answer.body) if answer.body else None

    def token(self, user="admin", password=None, scope=None, domain="default"):
        """The token of a user, or the status of the refusal."""
        who = {"name": user, "domain": {"id": domain}, "password": password or self.variables()["OS_PASSWORD"]}
        auth = {"identity": {"methods": ["password"], "password": {"user": who}}}
        if scope:
            auth["scope"] = scope
        status, headers, _ = self.ask("POST", "/v3/auth/tokens", body={"auth": auth})
        return headers["X-Subject-Token"] if status == 201 else status


class CloudTestCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Cloud().start()
        cls.addClassCleanup(cls.store.remove)

    def openstack(self, *arguments, status=0, **variables):
        """What the client prints, as a value."""
        if {"create", "list", "show", "issue"} & set(arguments[:3]):
            arguments += ("-f", "json")
        environment = {**os.environ, **self.store.variables(), **variables}
        done = run_client(arguments, environment)
        self.assertEqual(done.returncode, status, f"openstack {arguments}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout) if done.stdout.startswith(("{", "[")) else done.stdout + done.stderr


class ProjectTestCase(CloudTestCase):
    """Each test has its own project, in which `api` and `openstack` act as an administrator."""

    def setUp(self):
        self.project_name = uuid.uuid4().hex
        self.api = VolumeAPI(self.store, self.store.cloud_port).make_user(self.project_name, "admin")

    def openstack(self, *arguments, **options):
        own = {"OS_USERNAME": self.project_name, "OS_PASSWORD": "secret", "OS_PROJECT_NAME": self.project_name}
        return super().openstack(*arguments, **own | options)


class AdminTestCase(CloudTestCase):
    """With a token of the first user, and the ids of the roles by their names."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = cls.store.token()
        cls.roles = {role["name"]: role["id"] for role in cls.store.ask("GET", "/v3/roles", cls.admin)[2]["roles"]}
