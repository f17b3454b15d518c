"""The same requests go to the real MinIO and to `ringfort minio server`. The manual lists every difference."""
# run.py: level=ci part=s3

import concurrent.futures
import fnmatch
import http.server
import re
import subprocess
import threading
import unittest

from harness import minio
from harness.comparison import Conversation, Request
from harness.operating import s3_client, scratch_directory
from harness.ringfort import ROOT, Process, free_port, ringfort
from harness.waiting import eventually

from s3_api.minio_access_requests import USERS
from s3_api.minio_requests import REQUESTS

KEYS = {"root": ("root-user", "a-long-password")} | {user: (user, "a-long-secret") for user in USERS}
KEYS |= {"impostor": ("root-user", "another-password"), "stranger": ("unknown", "a-long-password")}


def table(first_heading):
    """The rows of a table in the manual, as lists of cells."""
    text = (ROOT / "Documentation/reference/minio.md").read_text()
    lines = re.search(rf"^\| {first_heading} \|.*\n.*\n((?:\|.*\n)+)", text, re.MULTILINE)[1].splitlines()
    return [line.strip("| ").split(" | ") for line in lines]


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204)
        self.end_headers()

    do_HEAD = do_POST

    def log_message(self, *_):
        pass


@unittest.skipUnless(minio.PROGRAM and minio.CLIENT, "needs MinIO and mc")
class DialectTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch_directory(cls.addClassCleanup)
        webhook = cls.enterClassContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook))
        threading.Thread(target=webhook.serve_forever, daemon=True).start()
        cls.addClassCleanup(webhook.shutdown)
        variables = {"MINIO_SCANNER_SPEED": "slowest"}
        for name in ("one", "two"):
            variables[f"MINIO_NOTIFY_WEBHOOK_ENABLE_{name}"] = "on"
            variables[f"MINIO_NOTIFY_WEBHOOK_ENDPOINT_{name}"] = f"http://127.0.0.1:{webhook.server_port}/{name}"

        class Original(minio.Server):
            def start(self):
                self.variables |= variables
                super().start()

        original = Original(cls.scratch, cls.addClassCleanup, *KEYS["root"])
        cls.port, cls.volume = free_port(), cls.scratch / "ringfort"
        ours = Process(["minio", "server", cls.volume, "--address", f"127.0.0.1:{cls.port}"], cls.scratch, "server")
        ours.prefix = ["env", *(f"{name}={value}" for name, value in original.variables.items())]
        cls.addClassCleanup(ours.kill)
        ours.start()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            cls.exchanges = list(zip(REQUESTS, *pool.map(cls.converse, (original.port, cls.port)), strict=True))
        cls.rows = table("Request")
        cls.fields = [pattern for row in table("Field") for pattern in re.findall("`(.*?)`", row[0])]

    @classmethod
    def converse(cls, port):
        variables = {"HOME": cls.scratch / str(port), "MC_HOST_s": f"http://{':'.join(KEYS['root'])}@127.0.0.1:{port}"}

        def admin(*words, text=None):
            command = [minio.CLIENT, "admin", *words]
            subprocess.run(command, input=text, env=variables, capture_output=True, text=True, timeout=60, check=True)

        for user, policy in USERS.items():
            admin("user", "add", "s", *KEYS[user])
            if policy and policy.startswith("{"):
                admin("policy", "create", "s", user, "/dev/stdin", text=policy)
            if policy:
                admin("policy", "attach", "s", user if policy.startswith("{") else policy, "--user", user)
        conversation = Conversation(port, KEYS)
        return [conversation.send(request) for request in REQUESTS]

    def patterns(self, field):
        return [pattern for pattern in self.fields if fnmatch.fnmatchcase(field, f"*{pattern}")]

    def differences(self, theirs, ours):
        """By field, the values of both. Those of responses with different outcomes are not compared."""
        if theirs[0] != ours[0]:
            return {"outcome": (theirs[0], ours[0])}
        pairs = {name: (theirs[1].get(name), ours[1].get(name)) for name in theirs[1] | ours[1]}
        return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}

    def test_each_difference_has_its_row(self):
        problems = []
        for request, theirs, ours in self.exchanges:
            found = {name: pair for name, pair in self.differences(theirs, ours).items() if not self.patterns(name)}
            rows = [row for row in self.rows if request.row and row[0].startswith(request.row)]
            if found and len(rows) != 1:
                problems.append(f"{request} needs a row for {found}")
            elif request.row and not found:
                problems.append(f"{request} no longer differs")
            elif "outcome" in found and not (theirs[0][:3] in rows[0][1] and ours[0][:3] in rows[0][2]):
                problems.append(f"{request} has other statuses than its row: {found}")
            elif any(name not in " ".join(rows[0]) for name in found if name != "outcome" and name[0] != "/"):
                problems.append(f"{request} differs in a header that its row does not name: {found}")
        self.assertEqual(len(problems), 0, "\n" + "\n".join(problems))

    def test_each_row_has_its_difference(self):
        named = tuple(request.row for request in REQUESTS if request.row)
        self.assertEqual([row[0] for row in self.rows if not row[0].startswith(named)], [])
        different = {name for _, theirs, ours in self.exchanges for name in self.differences(theirs, ours)}
        self.assertEqual(set(self.fields), {pattern for name in different for pattern in self.patterns(name)})

    def test_an_idle_upload_expires_only_in_the_dialect(self):
        s3, data = s3_client(self.port, *KEYS["root"]), self.volume / ".ringfort"
        for dialect in ("s3", "minio"):
            Conversation(self.port, KEYS).send(Request(f"PUT /idle-{dialect}", "", {"x-ringfort-dialect": dialect}))
            s3.create_multipart_upload(Bucket=f"idle-{dialect}", Key="a")
        ringfort("settings", "set", "s3.upload-expiry", "1s", "--data", data)

        def has_expired():
            ringfort("workers", "run", "upload-sweeper", "--wait", "--data", data)
            return "Uploads" not in s3.list_multipart_uploads(Bucket="idle-minio")

        eventually(has_expired, "the upload has expired")
        self.assertEqual(len(s3.list_multipart_uploads(Bucket="idle-s3")["Uploads"]), 1)
