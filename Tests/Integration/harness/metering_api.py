"""The metric and alarming APIs, on a cloud that samples, archives and evaluates every second."""

import contextlib
import datetime
import http.server
import json
import os
import sqlite3
import threading
import unittest
import uuid

import aodhclient.shell
import gnocchiclient.shell

from harness.cloud_client import load_openstack, run_forked
from harness.compute_api import SIMULATED_HOST, ComputeAPI, ComputeCloud

# Midnight, UTC.
START = 1_700_006_400
V1 = "/metric/v1"


class MeteringCloud(ComputeCloud):
    prefix = (*SIMULATED_HOST, "RINGFORT_TEST_METERING=1")

    def execute(self, service, statement):
        """Changes the rows of a service."""
        if self.server:
            self.server.sql(f"SET search_path = {service}; {statement}", self.database)
            return
        with contextlib.closing(sqlite3.connect(self.data / f"cloud/{service}.db", 60)) as database:
            database.executescript(statement)


class MeteringAPI(ComputeAPI):
    def send(self, method, path, body=None, version="2.85"):
        return super().send(method, path, json.dumps(body) if isinstance(body, list) else body, version)

    def new_user(self, role="member", project=None):
        user = super().new_user(role, project)
        user.__class__ = MeteringAPI
        return user

    def policy(self, *levels, **fields):
        """`levels` are pairs of granularity and number of points."""
        definition = [{"granularity": granularity, "points": points} for granularity, points in levels]
        body = {"name": uuid.uuid4().hex, "definition": definition, **fields}
        return self("POST", "/metric/v1/archive_policy", body)["name"]

    def metric(self, policy="high", **fields):
        return self("POST", "/metric/v1/metric", {"archive_policy_name": policy, **fields})["id"]

    def add(self, metric, points):
        self("POST", f"/metric/v1/metric/{metric}/measures", [{"timestamp": t, "value": v} for t, v in points])

    def read(self, metric, query=""):
        return series(self("GET", f"/metric/v1/metric/{metric}/measures?{query}"))

    def usage(self, query=""):
        return {
            (one["item"], one["variant"]): one["amount"] for one in self("GET", f"/metric/v1/usage?{query}")["usage"]
        }


def series(measures):
    """Pairs of seconds since 1970 and value."""
    return [(datetime.datetime.fromisoformat(time).timestamp(), value) for time, _, value in measures]


class Receiver(http.server.ThreadingHTTPServer):
    """Collects the bodies of webhooks. `statuses` are those of the first responses."""

    def __init__(self, *statuses):
        super().__init__(("127.0.0.1", 0), ReceiverHandler)
        self.bodies, self.statuses, self.url = [], list(statuses), f"http://127.0.0.1:{self.server_port}/hook"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class ReceiverHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.bodies.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(self.server.statuses.pop(0) if self.server.statuses else 204)
        self.end_headers()

    def log_message(self, *_):
        pass


class MeteringTestCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = MeteringCloud()
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        cls.api = MeteringAPI(cls.store, cls.store.cloud_port)

    def gnocchi(self, *arguments, **options):
        return self.run_client(gnocchiclient.shell.main, arguments, **options)

    def aodh(self, *arguments, **options):
        return self.run_client(aodhclient.shell.main, arguments, **options)

    def run_client(self, main, arguments, status=0):
        """What the client prints, as a value."""
        if not {"delete", "add"} & set(arguments[:2]):
            arguments += ("-f", "json")
        # It loads these clients' commands too, once instead of in every fork.
        load_openstack()
        done = run_forked(main, arguments, {**os.environ, **self.store.variables(), "OS_AUTH_TYPE": "password"})
        self.assertEqual(done.returncode, status, f"{arguments}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout) if done.stdout.startswith(("{", "[")) else done.stdout + done.stderr
