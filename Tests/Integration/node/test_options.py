"""Options from the environment, units, disks, file ownership, and imported key pairs."""
# run.py: level=ci part=store

import json
import os
import pathlib
import re
import socket
import subprocess
import unittest

from access.test_tls import shown, trusting
from botocore.exceptions import ClientError
from harness.operating import (
    NOBODY,
    Server,
    catalog,
    cloud_sign_in,
    give_away,
    run,
    s3_client,
    scratch_directory,
    sourced,
)
from harness.ringfort import CLIENT, Client, Process, Store, call, free_port, ringfort, ringfort_json, sign_in
from harness.waiting import eventually

PASSWORD = 'it\'s "$HOME" \\ #1'
SECRET = "secret/with+signs and spaces"


def has_ipv6():
    try:
        with socket.socket(socket.AF_INET6) as probe:
            probe.bind(("::1", 0))
    except OSError:
        return False
    return True


def start_from_environment(add_cleanup, scratch, command, **variables):
    process = Process([command], scratch, command)
    process.prefix = ["env", *(f"RINGFORT_{name}={value}" for name, value in variables.items())]
    add_cleanup(process.kill)
    return process.start()


class ServiceManagerTests(unittest.TestCase):
    def test_a_node_says_when_it_is_ready(self):
        scratch, port = scratch_directory(self.addCleanup), free_port()
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(scratch / "notify"))
        manager.settimeout(60)
        node = Process(["up", "--data", scratch / "data", "--port", port, "--storage-port", 0], scratch, "up")
        node.prefix = ["env", f"NOTIFY_SOCKET={scratch}/notify"]
        self.addCleanup(node.kill)
        node.start()
        self.assertEqual(manager.recv(100), b"READY=1")
        self.assertEqual(call(port, "GET", "/healthcheck").status, 200)


class LaterDashboardTests(unittest.TestCase):
    def test_a_revoked_key_does_not_become_the_password_of_a_new_cloud(self):
        store, cloud_port = Store(), free_port()
        self.addCleanup(store.remove)
        store.arguments += ["--dashboard-url", "https://cloud.example.com"]
        store.start()
        location = call(store.port, "GET", "/", headers={"Accept": "text/html"}).headers["Location"]
        self.assertEqual(location, "https://cloud.example.com/dashboard/")
        revoked = store.credentials()["ST_KEY"]
        ringfort("user", "set-key", "admin:admin", "--data", store.data, "--key", "the-next-key")
        store.stop()
        store.arguments += ["--cloud-port", str(cloud_port)]
        store.start()
        for password, status in ((revoked, 401), ("the-next-key", 201)):
            self.assertEqual(cloud_sign_in(cloud_port, password).status, status)


class EnvironmentTests(unittest.TestCase):
    """One store, configured only by variables, in a directory with a space in its name."""

    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch_directory(cls.addClassCleanup)
        cls.data, cls.port, cls.cloud_port = cls.scratch / "my data", free_port(), free_port()
        (cls.scratch / "password").write_bytes(f"\ufeff{PASSWORD}\r\n".encode())
        cls.disks = [str(cls.scratch / name) for name in ("a", "b")]
        cls.store = start_from_environment(
            cls.addClassCleanup,
            cls.scratch,
            "up",
            DATA=cls.data,
            PORT=cls.port,
            STORAGE_PORT=0,
            CLOUD_PORT=cls.cloud_port,
            NAME="first",
            DEVICE=", ".join(cls.disks),
            REPLICAS=2,
            ZONE="7\r",
            REGION=3,
            ENCRYPT="Yes",
            TLS="false",
            ADVERTISE="",
            LOG_LEVEL="NOTICE",
            RECLAIM_AFTER="2H",
            ADMIN_PASSWORD_FILE=cls.scratch / "password",
            ADMIN_ACCESS_KEY="minio-root",
            ADMIN_SECRET_KEY=SECRET,
            PROT=1,
        )

    def command(self, *arguments, stdin=None):
        return run(*arguments, stdin=stdin, RINGFORT_DATA=self.data)

    def test_the_node_is_set_up_as_the_variables_say(self):
        status = json.loads(self.command("status", "--json").stdout)
        node = next(node for node in status["nodes"] if node["name"] == "first")
        self.assertEqual((node["zone"], node["region"], status["encryption"]), (7, 3, "on"))
        self.assertEqual([d["name"] for d in status["devices"] if d["node"] == "first"], ["a", "b"])
        for disk in self.disks:
            self.assertTrue(pathlib.Path(disk, "device.json").exists())
        self.assertEqual(re.findall(r"unknown environment variable.* name=(\S+)", self.store.tail()), ["RINGFORT_PROT"])

    def test_the_first_credentials_work_and_survive_the_shell(self):
        self.assertEqual(sourced(self.data / "credentials.env")["ST_KEY"], PASSWORD)
        self.assertEqual(sourced(self.data / "openrc")["OS_PASSWORD"], PASSWORD)
        self.assertIn(f"password: {json.dumps(PASSWORD)}\n", (self.data / "clouds.yaml").read_text())
        self.assertEqual(sign_in(self.port, "admin:admin", PASSWORD).status, 200)
        self.assertEqual(cloud_sign_in(self.cloud_port, PASSWORD).status, 201)
        s3_client(self.port, "minio-root", SECRET).create_bucket(Bucket="first")
        self.assertIn(f". '{self.data}/credentials.env'", self.store.out.read_text())
        self.assertNotIn(SECRET, self.store.tail())

    def test_an_imported_key_pair_signs_requests(self):
        self.assertEqual(self.command("user", "create", "photos:ann", "--role", ".ADMIN").returncode, 0)
        add = ["key", "create", "photos:ann", "--access-key"]
        self.assertEqual(self.command(*add, "app@corp", "--secret-key-file", "-", stdin="old secret\n").returncode, 0)
        client = s3_client(self.port, "app@corp", "old secret")
        eventually(lambda: "app@corp" in self.command("key", "list", "photos:ann").stdout, "the key is listed")
        self.assertEqual(client.list_buckets()["Buckets"], [])
        for key, secret, message in [
            ("minio-root", "12345678", "already in use"),
            ("a:b", "12345678", "3 to 128"),
            ("abc", "short", "8 to 256"),
        ]:
            self.assertIn(message, self.command(*add, key, "--secret-key", secret).stderr)
        self.command("key", "delete", "photos:ann", "app@corp")
        with self.assertRaisesRegex(ClientError, "InvalidAccessKeyId"):
            client.list_buckets()

    def test_units_and_letter_case(self):
        for name, typed, stored in [
            ("s3.log-seconds", "5M", "300"),
            ("images.cache", "512MiB", "0.5"),
            ("Quoted-ETags", "NO", "no"),
        ]:
            self.assertIn(f"{name.lower()} is {stored} ", self.command("settings", "set", name, typed).stdout)
        rules = self.command("identity", "passwords", "--lock-for", "15m", "--expire-after", "26w", "--json").stdout
        self.assertEqual((json.loads(rules)["lock_for"], json.loads(rules)["expire_after"]), (900, 182))
        self.assertEqual(self.command("workers", "pace", "auditor", "32MiB").returncode, 0)
        self.assertIn("33554432", self.command("workers", "list", "--json").stdout)
        self.assertIn("a duration such as", self.command("token", "create", "--ttl", "1y").stderr)


class StartTests(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)

    def test_bad_values_are_refused_before_anything_is_created(self):
        data = self.scratch / "data"
        for variables, message in [
            ({"RINGFORT_PORT": "http"}, "RINGFORT_PORT"),
            ({"\ufeffRINGFORT_PORT": "8080"}, "byte order mark"),
            ({"RINGFORT_ENCRYPT": "perhaps"}, "true or false"),
            ({"RINGFORT_ADMIN_PASSWORD_FILE": self.scratch / "none"}, "does not exist"),
            ({"RINGFORT_NAME": "a", "RINGFORT_NAME_FILE": "b"}, "not both"),
            ({"RINGFORT_ADMIN_ACCESS_KEY": "alone"}, "together"),
            ({"RINGFORT_PUBLIC_URL": "https://example.com/path"}, "without a path"),
            ({"RINGFORT_TRUSTED_PROXY": "proxy.example.com"}, "an IP address"),
            ({"RINGFORT_DEVICE": self.scratch / "disk"}, "--replicas 1"),
        ]:
            done = run("up", RINGFORT_DATA=data, **variables)
            self.assertNotEqual(done.returncode, 0, variables)
            self.assertIn(message, done.stderr)
            self.assertFalse(data.exists(), variables)

    def test_a_node_joins_from_the_environment_and_uses_its_mounted_disks(self):
        credentials = ["--admin-password", PASSWORD, "--admin-access-key", "minio-root", "--admin-secret-key", SECRET]
        first = Server(self.addCleanup, self.scratch, *credentials).start()
        data, port = self.scratch / "second", free_port()
        for name in ("sdb", "sdc"):
            (data / "devices" / name).mkdir(parents=True)
        token = ringfort("token", "create", "--data", first.data, "--ttl", "5m", "--role", "ALL").stdout
        (self.scratch / "token").write_text(token)
        variables = {"JOIN_URL": f"http://127.0.0.1:{first.port}", "TOKEN_FILE": self.scratch / "token"}
        start_from_environment(
            self.addCleanup, self.scratch, "join", DATA=data, PORT=port, STORAGE_PORT=0, NAME="two", **variables
        )
        devices = ringfort_json("status", "--data", data)["devices"]
        self.assertEqual([d["name"] for d in devices if d["node"] == "two"], ["sdb", "sdc"])
        self.assertEqual(sourced(data / "credentials.env")["ST_KEY"], PASSWORD)
        client = s3_client(port, "minio-root", SECRET, "sts")
        self.assertEqual(client.get_caller_identity()["UserId"], "AUTH_admin")

    def test_disks_under_devices_are_used_or_reported(self):
        store = Server(self.addCleanup, self.scratch, small_rings=False)
        # The command line overrides the variable.
        store.prefix = ["env", "RINGFORT_PORT=none"]
        for name in ("sdb", "sdc", "sdd", "lost+found"):
            (store.data / "devices" / name).mkdir(parents=True)
        self.assertIn("sdb would not be used", run(*store.arguments, "--devices", 3).stderr)
        store.start()
        devices = ringfort_json("status", "--data", store.data)["devices"]
        self.assertEqual([device["name"] for device in devices], ["sdb", "sdc", "sdd"])
        store.stop()
        self.assertIn("device add", run(*store.arguments, "--device", self.scratch / "other").stderr)
        self.assertIn("in zone 1", run(*store.arguments, "--zone", 2).stderr)
        # A removed disk that the service's environment still lists does not keep the node from starting.
        store.prefix.append(f"RINGFORT_DEVICE={self.scratch / 'other'}")
        (store.data / "devices/sde").mkdir()
        store.start().wait_for_log("is not used")
        self.assertRegex(store.tail(), r"is not used.*devices/sde")

    @unittest.skipUnless(has_ipv6(), "no IPv6 loopback address")
    def test_ipv6_addresses_have_brackets(self):
        store = Server(self.addCleanup, self.scratch, "--listen", "::1").with_cloud().start()
        variables = sourced(store.data / "credentials.env")
        self.assertEqual(variables["AWS_ENDPOINT_URL"], f"http://[::1]:{store.port}")
        self.assertEqual(sourced(store.data / "openrc")["OS_AUTH_URL"], f"http://[::1]:{store.cloud_port}/identity/v3")
        urls = catalog(cloud_sign_in(store.cloud_port, variables["ST_KEY"], host="::1"))
        self.assertTrue(urls["object-store"].startswith(f"http://[::1]:{store.port}/v1/"), urls)
        self.assertEqual(call(store.port, "GET", "/healthcheck", host="::1").status, 200)

    def test_a_public_url_may_have_a_certificate_of_the_machines_authorities(self):
        other = Server(self.addCleanup, self.scratch, "--tls", name="proxy").start()
        for number, option in enumerate(("--public-url", "--cloud-public-url")):
            store = Server(self.addCleanup, self.scratch, "--tls", option, "https://cloud.test", name=f"node-{number}")
            store.prefix = ["env", f"SSL_CERT_FILE={other.data / 'ca.pem'}"]
            store.with_cloud().start()
            files = [sourced(store.data / file) for file in ("credentials.env", "openrc")]
            (trusted,) = {files[0]["AWS_CA_BUNDLE"], files[0]["OS_CACERT"], files[1]["OS_CACERT"]}
            self.assertIn(f"cacert: {trusted}\n", (store.data / "clouds.yaml").read_text())
            for server in (store, other):
                self.assertIn("subject", shown(server.port, trusting(trusted)))

    def test_swift_and_rclone_work_with_both_files_loaded(self):
        store = Server(self.addCleanup, self.scratch).with_cloud().start()
        script = f"""
            . {store.data}/openrc; . {store.data}/credentials.env
            {CLIENT} post photos
            unset ${{!OS_@}}
            rclone --config /dev/null lsf :swift,env_auth=true:
        """
        done = subprocess.run(["bash", "-ec", script], capture_output=True, text=True, timeout=120)
        self.assertEqual(done.stdout, "photos/\n", done.stderr)

    def test_the_authority_file_is_quoted(self):
        store = Server(self.addCleanup, self.scratch, "--tls", name="with space").with_cloud().start()
        for file in ("credentials.env", "openrc"):
            self.assertEqual(sourced(store.data / file)["OS_CACERT"], str(store.data / "ca.pem"))

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_root_leaves_a_service_users_directory_usable(self):
        store = Server(self.addCleanup, self.scratch).with_cloud()
        give_away(store.data)
        store.start()
        self.assertRegex(pathlib.Path(f"/proc/{store.process.pid}/status").read_text(), rf"Uid:(\s+{NOBODY}){{4}}\n")
        store.stop()
        private = self.scratch / "private"
        private.mkdir(mode=0o700)
        (private / "secret").write_text("only root reads this")
        for command in [
            ["user", "create", "photos:ann", "--key", "ann's key", "--role", ".admin"],
            ["key", "create", "photos:ann", "--access-key", "app", "--secret-key-file", private / "secret"],
            ["identity", "rotate-keys"],
            ["identity", "passwords", "--lock-after", 5],
            ["backup", "create", private / "backup.tar"],
            ["backup", "restore", private / "backup.tar", "--force"],
        ]:
            ringfort(*command, "--data", store.data)
        self.assertEqual([path for path in store.data.rglob("*") if path.lstat().st_uid != NOBODY], [])
        self.assertEqual((private / "backup.tar").stat().st_uid, 0)
        store.start()
        Client(store.port, "photos:ann", "ann's key").close()
