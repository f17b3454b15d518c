"""The image's scripts and `ringfort minio`, without a container."""
# run.py: level=ci part=store

import subprocess
import unittest

from botocore.exceptions import ClientError
from harness.dashboard_client import Visitor
from harness.operating import s3_client, scratch_directory
from harness.ringfort import BINARY, ROOT, Process, call, free_port, ringfort, ringfort_json
from harness.waiting import eventually

SCRIPTS = ROOT / "packaging/image"


class EntryPointTests(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)
        self.volume, self.port, self.console_port = self.scratch / "volume", free_port(), free_port()
        for name in ("ringfort", "mc"):
            (self.scratch / name).symlink_to(BINARY.resolve())
        path = f"{self.scratch}:{SCRIPTS}:/usr/bin:/bin"
        self.env = ["env", "-i", f"PATH={path}", f"HOME={self.scratch}", f"MC_CONFIG_DIR={self.scratch}/.mc"]

    def run_script(self, *words):
        return subprocess.run([*self.env, *words], cwd=self.scratch, capture_output=True, text=True, timeout=60)

    def start(self, password, *variables):
        addresses = ["--address", f"127.0.0.1:{self.port}", f"--console-address=127.0.0.1:{self.console_port}"]
        server = Process(["server", self.volume, *addresses], self.scratch, "server")
        server.prefix = [*self.env, "MINIO_ROOT_USER=admin", f"MINIO_ROOT_PASSWORD={password}", *variables]
        server.binary = SCRIPTS / "docker-entrypoint.sh"
        self.addCleanup(server.kill)
        return server.start()

    def assert_refused(self, message, *words):
        done = self.run_script("ringfort", *words)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(message, done.stderr)

    def buckets(self, password):
        return [bucket["Name"] for bucket in s3_client(self.port, "admin", password).list_buckets()["Buckets"]]

    def allowed_origin(self, origin):
        headers = {"Origin": origin, "Access-Control-Request-Method": "PUT"}
        return call(self.port, "OPTIONS", "/photos/cat", headers=headers).headers["Access-Control-Allow-Origin"]

    def test_the_command_line_of_minio_starts_a_store(self):
        (self.volume / "photos").mkdir(parents=True)
        server = self.start("first-password", "MINIO_UPDATE=off")
        server.wait_for_log("MINIO_UPDATE", lines=0)
        self.assertIn("one copy", server.out.read_text())
        data = ("--data", self.volume / ".ringfort")
        self.assertIn("keeps one replica", ringfort("status", *data).stdout)
        self.assertEqual(len(ringfort_json("status", *data)["devices"]), 1)
        self.assert_refused(f"is {self.volume}/.ringfort", "ls", "--data", self.volume)
        self.assert_refused(f"is {self.volume}/.ringfort", "user", "create", "admin:bea", "--data", self.volume)
        (self.scratch / "old/.minio.sys").mkdir(parents=True)
        self.assert_refused("MinIO's data", "device", "add", self.scratch / "old", *data)
        self.assertIn(call(self.port, "GET", "/metrics").status, (401, 403))
        self.assertEqual(self.allowed_origin("http://app.test"), "http://app.test")
        script = (
            f"mc alias set a http://127.0.0.1:{self.port} admin first-password; mc ready a; mc mb -p a/logs a/photos"
        )
        done = self.run_script("sh", "-ec", script)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.buckets("first-password"), ["logs", "photos"])
        for words in (["mb", "-p", "a/logs"], ["--json", "ls", "a"], ["mc", "ls", "a"]):
            self.assertIn("logs", self.run_script("docker-entrypoint.sh", *words).stdout)

        location = call(self.port, "GET", "/", headers={"Accept": "text/html"}).headers["Location"]
        self.assertEqual(location, f"http://127.0.0.1:{self.console_port}/dashboard/")
        visitor = Visitor(self.console_port)
        self.assertEqual(visitor.submit(visitor.get(""), user="admin", password="wrong-password").status, 403)
        self.assertIn("photos", visitor.submit(visitor.get(""), user="admin", password="first-password").main.text)

        self.assertEqual(server.stop(), 0)
        self.start("second-password", "MINIO_API_CORS_ALLOW_ORIGIN=https://*.test", "MINIO_BROWSER=off")
        self.assertEqual(self.buckets("second-password"), ["logs", "photos"])
        with self.assertRaisesRegex(ClientError, "SignatureDoesNotMatch"):
            self.buckets("first-password")
        eventually(lambda: self.allowed_origin("http://app.test") is None, "the origins are restricted")
        self.assertEqual(self.allowed_origin("https://app.test"), "https://app.test")
        with self.assertRaises(ConnectionRefusedError):
            call(self.console_port, "GET", "/dashboard/")

    def test_a_variable_for_the_replicas_holds_at_every_start(self):
        for _ in range(2):
            server = self.start("first-password", "RINGFORT_REPLICAS=2", "MINIO_BROWSER=off")
            self.assertNotIn("one copy", server.out.read_text())
            self.assertEqual(server.stop(), 0)

    def test_no_store_is_created_with_a_default_password_for_everybody(self):
        self.assert_refused("set MINIO_ROOT_USER", "minio", "server", self.volume)
        self.assertFalse(self.volume.exists())

    def test_unreadable_data_of_minio_is_left_untouched(self):
        (self.volume / ".minio.sys").mkdir(parents=True)
        for words in (["server", "volume"], ["minio", "server", self.volume], ["--quiet", "server", self.volume]):
            done = self.run_script("docker-entrypoint.sh", *words, "--address", f"127.0.0.1:{self.port}")
            self.assertEqual(done.returncode, 1)
            self.assertIn("MinIO", done.stderr)
        self.assert_refused("MinIO's data", "up", "--data", self.volume, "--port", "0", "--storage-port", "0")
        self.assert_refused("MinIO's data", "join", "--data", self.volume, "--port", "0", "--storage-port", "0")
        self.assertEqual([path.name for path in self.volume.iterdir()], [".minio.sys"])

    def test_a_store_is_not_hidden_by_a_mistake(self):
        server = ("minio", "server", "--address", f"127.0.0.1:{self.port}")
        for folder in ("first/.ringfort/d1", "second/.ringfort/d2"):
            (self.scratch / folder).mkdir(parents=True)
        (self.scratch / "first/.ringfort/object.builder").touch()
        self.assert_refused("has to be named first", *server, "empty", "first")
        self.assert_refused("is directory 2 of a store", *server, "second")
        (self.scratch / "first/.minio.sys").mkdir()
        self.assert_refused("Keep this volume", *server, "first", "second")

    def test_other_commands_keep_their_meaning(self):
        for words in (["server", "list"], ["server"], ["up"], ["minio"], ["ls"], ["policy", "list"]):
            done = self.run_script("docker-entrypoint.sh", *words, "--help")
            self.assertIn("USAGE: ringfort " + " ".join(words), done.stdout)
