"""Runs the object commands in a scratch home, and a relay that puts faults between them and a store."""

import http.server
import json
import os
import pathlib
import random
import subprocess
import tempfile
import threading
import types
import unittest
import uuid

from harness import s3
from harness.ringfort import BINARY, Response, Store, call

PART = 5 << 20
# Three parts.
LARGE = random.Random(1).randbytes(2 * PART + 1234)
IN_PARTS = ("--part-size", "5MiB")


class CommandTestCase(unittest.TestCase):
    """Each test has a bucket, and a home that is also its working directory."""

    @classmethod
    def start_endpoint(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        return cls.store.start().credentials()

    @classmethod
    def setUpClass(cls):
        cls.credentials = cls.start_endpoint()
        cls.s3 = s3.connect(types.SimpleNamespace(credentials=lambda: cls.credentials))
        cls.addClassCleanup(cls.s3.close)

    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.variables = {name: value for name, value in self.credentials.items() if name.startswith("AWS_")}
        self.name = f"b-{uuid.uuid4().hex[:12]}"
        self.url = f"s3://{self.name}"
        self.bucket = s3.Bucket(self.s3, self.name)
        self.bucket.create_bucket()

    @property
    def process_options(self):
        return {"cwd": self.home, "env": {"PATH": os.environ["PATH"], "HOME": str(self.home), **self.variables}}

    def command(self, *arguments, status=0, stdin=b""):
        command = [BINARY.resolve(), *arguments]
        done = subprocess.run(command, input=stdin, capture_output=True, timeout=120, **self.process_options)
        self.assertEqual(done.returncode, status, (arguments, done.stdout[-2000:], done.stderr))
        self.assertNotIn(self.credentials["AWS_SECRET_ACCESS_KEY"].encode(), done.stdout + done.stderr)
        return done

    def text(self, *arguments):
        return self.command(*arguments).stdout.decode()

    def json(self, *arguments, status=0):
        return json.loads(self.command(*arguments, "--json", status=status).stdout)

    def refused(self, reason, *arguments, status=1):
        self.assertIn(reason, self.command(*arguments, status=status).stderr.decode())

    def write(self, files, folder="."):
        for name, content in files.items():
            (self.home / folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / folder / name).write_bytes(content)

    def files(self, folder):
        root = self.home / folder
        return {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()}

    def put(self, objects):
        for key, content in objects.items():
            self.bucket.put_object(Key=key, Body=content)

    def objects(self):
        keys = [row["Key"] for row in self.bucket.list_objects_v2().get("Contents", [])]
        return {key: self.bucket.get_object(Key=key)["Body"].read() for key in keys}

    def assert_same(self, actual, expected):
        """Without a diff, which takes very long for large contents."""
        self.assertEqual(sorted(actual), sorted(expected))
        self.assertEqual([name for name in expected if actual[name] != expected[name]], [])


def error(status, code, message="Injected"):
    return document(f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode(), status)


def document(body, status=200):
    return Response(status, {"Content-Length": len(body)}, body)


class Relay(http.server.ThreadingHTTPServer):
    """Passes requests to a store, unless `fault(request)` returns a response. One connection serves one request."""

    request_queue_size = 128

    def __init__(self, store_port):
        super().__init__(("127.0.0.1", 0), RelayedRequest)
        self.store_port = store_port
        self.inject(lambda request: None)
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def inject(self, fault):
        self.fault, self.requests = fault, []

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class RelayedRequest(http.server.BaseHTTPRequestHandler):
    def forward(self):
        return call(self.server.store_port, self.command, self.path, self.body, dict(self.headers))

    def respond(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(self)
        response = self.server.fault(self) or self.forward()
        try:
            self.send_response_only(response.status)
            for name, value in response.headers.items():
                if name.lower() not in ("connection", "transfer-encoding"):
                    self.send_header(name, value)
            self.end_headers()
            self.wfile.write(response.body)
        except ConnectionError:
            self.close_connection = True

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = respond
