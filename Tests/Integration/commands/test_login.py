"""`ringfort login` and `logout`, clouds.yaml, and the order in which commands look for credentials."""
# run.py: level=ci part=cloud

import base64
import contextlib
import hashlib
import hmac
import json
import shutil
import signal
import sqlite3
import ssl
import time
import unittest

import boto3
from harness import isolation
from harness.cloud import Cloud
from harness.command_user import CommandTestCase, Terminal
from harness.compute_api import ComputeAPI
from harness.dashboard_client import Visitor
from harness.ringfort import call, sign_in
from harness.s3 import connect
from harness.waiting import eventually


def setUpModule():
    global cloud, admin, url
    isolation.enter()
    cloud = Cloud()
    unittest.addModuleCleanup(cloud.remove)
    admin = ComputeAPI(cloud.start(), cloud.cloud_port)
    url = f"http://127.0.0.1:{cloud.cloud_port}"


class UserTestCase(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.user = admin.new_user()
        self.user_id = admin("GET", f"/identity/v3/users?name={self.user.name}")["users"][0]["id"]
        self.path = f"/identity/v3/users/{self.user_id}"
        self.file = self.home / ".config/ringfort/login.json"
        self.login = ("login", url, "--user", self.user.name, "--json")

    def credential_counts(self):
        credentials = admin("GET", f"{self.path}/application_credentials")["application_credentials"]
        return len(credentials), len(admin("GET", f"{self.path}/credentials/OS-EC2")["credentials"])


class EveryDoorTests(CommandTestCase):
    def test_the_manual_s_users_work_at_every_door(self):
        node = ("--data", cloud.data)
        self.succeed("login", url, "--user", "admin", "--name", "root", typed=cloud.variables()["OS_PASSWORD"])
        self.assertIn("carl (identity service", self.follow("users.md"))
        root = ("--login", "root")
        bea, carl = (self.succeed("user", "set-key", name, *root, "--json")["key"] for name in ("lab:bea", "carl"))
        self.assertNotIn("carl", [user["user"] for user in self.succeed("user", "list", *node, "--json")])

        self.succeed("login", url, "--user", "lab:bea", "--name", "bea", typed=bea)
        self.succeed("server", "list")
        self.succeed("bucket", "create", "notes", "--versioning", "on")
        for text in ("first", "second"):
            (self.home / "note").write_text(text)
            self.succeed("cp", "note", "s3://notes/note")
        visitor = Visitor(cloud.cloud_port)
        visitor.submit(visitor.get(""), user="lab:bea", password=bea)
        self.assertEqual(visitor.get("servers").status, 200)
        visitor.post("switch?account=lab")
        self.assertEqual(visitor.get("download", id="notes/note").body, b"second")

        self.succeed("bucket", "transfer", "lab/notes", "--to", "web", *node)
        self.assertNotIn("notes", self.succeed("ls"))
        pair = self.succeed("key", "create", "carl", *root, "--json")
        client = connect(cloud, pair["access_key"], pair["secret_key"])
        self.addCleanup(client.close)
        oldest = client.list_object_versions(Bucket="notes")["Versions"][1]["VersionId"]
        self.assertEqual(client.get_object(Bucket="notes", Key="note", VersionId=oldest)["Body"].read(), b"first")
        self.assertEqual([sign_in(cloud.port, "web:carl", key).status for key in (carl, "wrong")], [200, 401])

        login = self.succeed("login", "--list", "--json")["logins"][-1]["application_credential_id"]
        made = self.succeed("user", "revoke", login, "--dry-run", *root, "--json")["ended"]
        self.assertLessEqual({"lab:bea", pair["access_key"]}, {credential["id"] for credential in made})
        for name in ("lab:bea", "carl"):
            self.succeed("user", "disable", name, *root)
        search = ("audit", "--action", "store:set_user_key", "--resource", "lab:bea", "--project", "lab", *node)
        eventually(lambda: "store:set_user_key" in self.execute("ringfort", *search).stdout, "the change is recorded")
        self.refuse("ls")
        eventually(lambda: self.execute("ringfort", "server", "list").returncode == 1, "the login ends")
        self.assertEqual(sign_in(cloud.port, "web:carl", carl).status, 401)
        self.succeed("user", "enable", "lab:bea", *root)
        self.assertIn("ringfort login", self.refuse("ls"))

        self.succeed("project", "create", "shop", "--member", "lab:bea", *root)
        login = ("login", url, "--user", "lab:bea", "--name", "bea")
        self.assertIn("cannot sign in as lab:bea", self.refuse(*login, typed="wrong"))
        eventually(lambda: self.execute("ringfort", *login, typed=bea).returncode == 0, "she logs in again")
        self.assertRegex(self.refuse("server", "list"), "your projects .*shop.*web")
        self.assertIn("on a node", self.refuse("bucket", "transfer", "web/notes", "--to", "lab"))
        self.assertIn(
            "no user or credential", self.execute("ringfort", "audit", "--credential", "nosuch", *root).stderr
        )

    def test_the_last_administrator_stays(self) -> None:
        password = cloud.variables()["OS_PASSWORD"]
        self.succeed("login", url, "--user", "admin", typed=password)
        for command in ("disable", "delete"):
            self.assertIn("last administrator", self.refuse("user", command, "admin"))
        visitor = Visitor(cloud.cloud_port)
        visitor.submit(visitor.get(""), user="admin", password=password)
        own = admin("GET", "/identity/v3/users?name=admin")["users"][0]["id"]
        page = visitor.submit(visitor.click(visitor.get("users", id=own), "Edit"), enabled=[])
        self.assertIn("last administrator", str(page.errors))
        self.succeed("server", "list")

    def test_a_namesake_in_the_identity_service_is_named(self) -> None:
        node = ("--data", cloud.data)
        self.succeed("user", "create", "old:ann", *node)
        self.assertIn("old:ann (IAM user of the store)", self.succeed("user", "list", *node))
        other = admin("POST", "/identity/v3/users", {"user": {"name": "old", "password": "x"}})["user"]["id"]
        # As release 1.0 has allowed it.
        with contextlib.closing(sqlite3.connect(cloud.data / "cloud/identity.db")) as database, database:
            database.execute("UPDATE user SET name = id WHERE name = 'old:ann'")
            database.execute("UPDATE user SET name = 'old:ann' WHERE id = ?", (other,))
        for command, status in (("revoke", 0), ("disable", 1), ("delete", 0), ("delete", 1)):
            done = self.execute("ringfort", "user", command, "old:ann", *node)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(f"ringfort user {command} {other}", done.stderr)
        self.succeed("user", "delete", other, *node)


class LoginTests(UserTestCase):
    def test_credentials_are_kept_until_they_are_revoked(self):
        password = " pass wörd "
        admin("PATCH", self.path, {"user": {"password": password}})
        self.succeed("login", f"{url}/dashboard/servers", "--user", self.user.name, typed=password)
        done = self.execute("ringfort", *self.login, typed=password + "\r\n")
        saved = json.loads(self.file.read_text())
        self.assertEqual([path.stat().st_mode & 0o777 for path in (self.file, self.file.parent)], [0o600, 0o700])
        self.assertNotIn(password, str(saved))
        for secret in (password, saved["credential"]["secret"], saved["key_pair"]["secret"]):
            self.assertNotIn(secret, done.stdout + done.stderr)
        keys = {"aws_access_key_id": saved["key_pair"]["access"], "aws_secret_access_key": saved["key_pair"]["secret"]}
        s3 = boto3.client("s3", "us-east-1", endpoint_url=saved["store_url"], **keys)
        self.addCleanup(s3.close)
        self.assertEqual(s3.list_buckets()["Buckets"], [])

        self.assertIn("cannot sign in", self.refuse(*self.login, typed="wrong"))
        self.assertEqual(self.succeed("login", "--json"), json.loads(done.stdout))
        self.assertEqual(
            (self.succeed("server", "list", "--json"), self.credential_counts()), ({"servers": []}, (1, 1))
        )
        self.succeed("logout")
        self.assertEqual((self.file.exists(), self.credential_counts()), (False, (0, 0)))
        self.assertIn("not logged in", self.succeed("logout"))

    def test_a_login_revokes_only_what_it_has_the_secrets_of(self) -> None:
        self.succeed(*self.login, typed="secret")
        self.succeed("server", "list")
        saved, cached = (json.loads(path.read_text()) for path in (self.file, self.file.with_name("token.json")))
        path = f"/v3/users/{self.user_id}/application_credentials/{saved['credential']['id']}"
        right = {"secret": saved["credential"]["secret"], "key_pair": saved["key_pair"]}
        for status, token, change in (
            (403, cached["token"], {"secret": "wrong"}),
            (403, cached["token"], {"key_pair": {**saved["key_pair"], "secret": "wrong"}}),
            (400, cached["token"], {"key_pair": {}}),
            (403, admin.new_user().token, {}),
        ):
            self.assertEqual(cloud.ask("POST", f"{path}/revoke", token, right | change)[0], status)
        self.assertEqual(self.credential_counts(), (1, 1))

        admin("DELETE", f"/identity{path}")
        self.assertIn("--local", self.refuse("logout"))
        self.succeed("logout", typed="secret")
        self.assertEqual(self.credential_counts(), (0, 0))

    def test_a_login_that_no_longer_works_says_why(self):
        shown = self.succeed(*self.login, typed="secret")
        self.succeed("server", "list")
        cache = self.file.with_name("token.json")
        token = json.loads(cache.read_text())["token"]
        self.succeed("server", "list")
        self.assertEqual((token in cache.read_text(), cache.stat().st_mode & 0o777), (True, 0o600))
        cloud.ask("DELETE", "/v3/auth/tokens", admin.token, **{"X-Subject-Token": token})
        self.succeed("server", "list")
        self.assertNotIn(token, cache.read_text())
        admin("DELETE", f"{self.path}/application_credentials/{shown['application_credential_id']}")
        self.assertIn("ringfort login", self.refuse("server", "list"))
        self.file.chmod(0o644)
        self.assertIn("chmod 600", self.refuse("server", "list"))
        self.file.chmod(0o600)
        self.file.write_text("{")
        self.assertIn("is damaged", self.refuse("server", "list"))
        self.assertEqual((self.succeed("logout", "--local", "--json"), self.file.exists()), ({"revoked": False}, False))

    def test_a_member_sets_a_buckets_quota(self) -> None:
        self.succeed(*self.login, typed="secret")
        self.succeed("bucket", "create", "limited", "--max-objects", "5")
        shown = self.succeed("bucket", "set", "limited", "--quota", "1KiB", "--json")
        self.assertEqual((shown["quota"], shown["max_objects"]), (1024, 5))
        (self.home / "file").write_bytes(bytes(2000))
        self.assertIn("quota", self.execute("ringfort", "cp", "file", "s3://limited/").stderr)
        self.succeed("bucket", "set", "limited", "--quota", "none")
        self.succeed("cp", "file", "s3://limited/")

    def test_a_failed_login_leaves_no_credentials(self):
        for message, *arguments in (
            ("no identity service", f"http://127.0.0.1:{cloud.port}/photos"),
            ("serve http instead", url.removeprefix("http://")),
            ("without a user or a password", url.replace("//", "//ann:x@")),
            ("64 hex digits", url, "--fingerprint", "AB"),
            ("need an https URL", url, "--fingerprint", "AB" * 32),
            ("no project none", url, "--project", "none"),
        ):
            self.assertIn(message, self.refuse("login", *arguments, "--user", self.user.name, typed="secret"))
        self.file.mkdir(parents=True)
        self.assertIn("login.json", self.refuse(*self.login, typed="secret"))
        self.assertEqual(self.credential_counts(), (0, 0))

    def test_a_reader_of_a_second_project(self):
        other, role = admin.new_user(), admin("GET", "/identity/v3/roles?name=reader")["roles"][0]["id"]
        admin("PUT", f"/identity/v3/projects/{other.project}/users/{self.user_id}/roles/{role}")
        self.assertRegex(self.refuse(*self.login, typed="secret"), f"choose a --project: .*{other.name}")
        shown = self.succeed(*self.login, "--project", other.name, "--domain", "Default", typed="secret")
        self.assertEqual((shown["project_id"], shown["s3_access_key"]), (other.project, None))

    def test_a_second_factor(self):
        seed = b"12345678901234567890"
        credential = {"type": "totp", "user_id": self.user_id, "blob": base64.b32encode(seed).decode()}
        admin("POST", "/identity/v3/credentials", {"credential": credential})
        options = {"multi_factor_auth_enabled": True, "multi_factor_auth_rules": [["password", "totp"]]}
        admin("PATCH", self.path, {"user": {"options": options}})
        self.assertIn("one-time code", self.refuse(*self.login, typed="secret"))
        digest = hmac.digest(seed, int(time.time() // 30).to_bytes(8), "sha1")
        code = (int.from_bytes(digest[digest[19] & 15 :][:4]) & 0x7FFFFFFF) % 1_000_000
        self.succeed(*self.login, typed=f"secret\n{code:06}\n")
        self.succeed("server", "list")

    def test_each_source_of_credentials_overrides_the_next(self):
        self.succeed(*self.login, typed="secret")
        (self.home / "clouds.yaml").write_text("clouds: {}")
        for variable, value, message in (
            ("OS_CLOUD", "absent", "has no cloud absent"),
            ("RINGFORT_DATA", "absent", "absent/openrc"),
            ("OS_AUTH_URL", url, "OS_USERNAME is not set"),
        ):
            self.variables[variable] = value
            self.assertIn(message, self.refuse("server", "list"))
            self.assertIn(f"{variable} is set", self.execute("ringfort", "login").stderr)
        self.succeed("server", "list", "--data", cloud.data)
        self.succeed("server", "list", "--os-cloud", "ringfort", OS_CLIENT_CONFIG_FILE=cloud.data / "clouds.yaml")


class AdministrationTests(UserTestCase):
    def test_an_administrator_works_through_a_login(self) -> None:
        self.assertIn("ringfort login", self.refuse("status"))
        self.succeed(*self.login, typed="secret")
        subject, node = ("project", self.user.name), ("--data", cloud.data)
        for command in (["status"], ["doctor"], ["audit"], ["limit", "unset", *subject], ["quota", "show", *subject]):
            self.assertIn("the role admin", self.refuse(*command))
        self.succeed("login", url, "--user", "admin", "--name", "root", typed=cloud.variables()["OS_PASSWORD"])
        logins = self.succeed("login", "--list", "--json")["logins"]
        self.assertEqual([(one["name"], one["chosen"]) for one in logins], [("default", False), ("root", True)])

        self.succeed("bucket", "create", "logs", "--login", "default")
        bucket = ("bucket", f"{self.user.name}/logs")
        self.assertEqual(self.succeed("quota", "set", *bucket, "--size", "1MiB", "--json")["quota"], 1 << 20)
        done = self.execute("ringfort", "limit", "set", *subject, "--requests-per-second", "500")
        self.assertEqual((done.returncode, done.stderr), (0, f"Using the cloud at {url}.\n"))
        search = ("audit", "--service", "store", "--result", "success", "--user", "admin")
        for command in (("limit", "list"), ("quota", "show", *bucket), search, (*search, "--project", self.user.name)):
            for form in ((), ("--json",)):
                self.assertEqual(self.succeed(*command, *form), self.succeed(*command, *form, *node))
        records = self.succeed(*search, "--project", self.user.name, "--json")["records"]
        self.assertEqual(
            [(record["action"], record["changes"]) for record in records],
            [("store:set_limit", "requests_per_second=500"), ("store:set_quota", "size=1048576")],
        )
        usage = ("usage", bucket[1], "--json")
        self.assertEqual(self.succeed(*usage), self.succeed(*usage, *node))
        self.assertIn("the role admin", self.refuse("usage", "--login", "default"))
        self.assertEqual(self.succeed("status", "--json").keys(), self.succeed("status", "--json", *node).keys())
        doctor = self.execute("ringfort", "doctor", "--json")
        self.assertEqual(doctor.returncode, 0 if json.loads(doctor.stdout)["healthy"] else 1)
        self.assertTrue(self.succeed("audit", "verify", "--json")["intact"])
        self.assertIn("there is no project none", self.refuse("quota", "show", "project", "none"))
        headers = {"X-Auth-Token": admin.token}
        for path, body in (("limits", '{"bytes_per_second": 1}'), ("limits", "{}"), ("quotas", '{"size": -2}')):
            response = call(cloud.cloud_port, "PUT", f"/store/v1/{path}/project/{self.user.name}", body, headers)
            self.assertEqual(response.status, 400)

        self.assertIn("absent is not the data directory", self.refuse("limit", "list", RINGFORT_DATA="absent"))
        self.succeed("limit", "unset", *subject, "--login", "root", RINGFORT_DATA="absent")
        self.succeed("logout")
        self.assertIn("no login is chosen", self.refuse("server", "list"))
        self.succeed("login", "--use", "default")
        self.succeed("server", "list")


class CloudsFileTests(UserTestCase):
    def test_passwords_and_application_credentials(self):
        admin("PATCH", self.path, {"user": {"password": "007"}})
        self.succeed(*self.login, typed="007")
        credential = json.loads(self.file.read_text())["credential"]
        text = f"""
            clouds:
              first: &first
                auth: {{auth_url: "{url}", username: {self.user.name}, project_id: {self.user.project}, password: }}
              second:
                <<: *first
                region_name: RegionOne
              program:
                auth_type: v3applicationcredential
                auth:
                  auth_url: {url}/identity/v3/
                  application_credential_id: {credential["id"]}
                  application_credential_secret: "{credential["secret"]}"
        """
        folder = self.home / ".config/openstack"
        folder.mkdir()
        (folder / "clouds.yaml").write_text(text, "utf-16", newline="\r\n")
        (folder / "secure.yaml").write_text("clouds: {second: {auth: {password: 007}}}")
        self.assertIn("clouds.first.auth.password", self.refuse("server", "list", OS_CLOUD="first"))
        self.succeed("server", "list", OS_CLOUD="first", OS_PASSWORD="007")
        for name in ("second", "program"):
            self.succeed("server", "list", OS_CLOUD=name)

    def test_errors_quote_no_secret(self):
        for message, text in (
            ("in line 2", "clouds:\n  a: password: hunter2"),
            ("clouds.a.auth", "clouds: {a: {auth: hunter2}}"),
            ("repeated key", "clouds: {a: {auth: {password: hunter2, password: hunter2}}}"),
            ("auth_type", "clouds: {a: {auth_type: token}}"),
            ("no section", "export OS_PASSWORD=hunter2"),
            ("no section", ""),
            ("quotes", "clouds: {a: {auth: {password: {{ hunter2 }}}}}"),
            ("exceeds", "#" * 300_000),
        ):
            (self.home / "clouds.yaml").write_text(text)
            errors = self.refuse("server", "list", "--os-cloud", "a")
            self.assertIn(message, errors)
            self.assertNotIn("hunter2", errors)


class CertificateTests(CommandTestCase):
    def start(self, *options):
        self.cloud = Cloud()
        self.addCleanup(self.cloud.remove)
        self.cloud.arguments += options
        self.password = self.cloud.start().variables()["OS_PASSWORD"] + "\n"
        self.url = f"https://127.0.0.1:{self.cloud.cloud_port}"
        self.login = ("login", self.url, "--user", "admin")
        certificate = ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(("127.0.0.1", self.cloud.cloud_port)))
        self.fingerprint = hashlib.sha256(certificate).digest().hex(":").upper()

    def test_the_clusters_own_authority(self):
        self.start("--tls")
        shutil.copy(self.cloud.data / "ca.pem", self.home)
        replacements = [("https://cloud.example:5000", self.url), ("ann", "admin")]
        self.assertIn("revoked", self.follow("login.md", replacements, self.password * 2))
        self.assertIn(self.fingerprint, self.refuse(*self.login, typed=self.password))
        self.assertIn("does not match", self.refuse(*self.login, "--fingerprint", "0" * 64, typed=self.password))
        self.assertEqual(Terminal(self, *self.login).expect("[y/N]", "\n").finish(), 1)
        self.assertEqual(list((self.home / ".config/ringfort").iterdir()), [])
        self.assertIsNone(self.succeed(*self.login, "--json", typed=self.password, SSL_CERT_FILE="ca.pem")["ca_file"])

        terminal = Terminal(self, "login", self.url).expect("[y/N]", "y\n").expect("User:", "admin\n")
        self.assertEqual(terminal.expect("password of admin: ", self.password).expect("Logged in").finish(), 0)
        self.assertNotIn(self.password.strip().encode(), terminal.screen)
        terminal = Terminal(self, *self.login).expect("password of admin: ")
        terminal.process.terminate()
        self.assertEqual(terminal.finish(), -signal.SIGTERM)
        self.succeed("server", "list")
        self.cloud.stop()
        self.cloud.start()
        self.assertIn(self.fingerprint, self.execute("ringfort", *self.login).stderr)

        # Other addresses need another certificate.
        self.addCleanup(self.execute, "ip", "link", "delete", "card")
        card = "ip link add card up type veth; ip address add 192.0.2.1/24 dev card; ip route add default dev card"
        self.execute("sh", "-ec", card).check_returncode()
        self.cloud.stop()
        self.cloud.arguments += ["--listen", "0.0.0.0"]
        self.cloud.start()
        self.succeed("server", "list")
        self.succeed("ls")
        self.assertIn("does not match", self.refuse(*self.login, "--fingerprint", self.fingerprint))
        self.succeed(*self.login, "--fingerprint", self.authority_fingerprint(), typed=self.password)

        def names(host: str) -> bool:
            files = ("credentials.env", "openrc", "clouds.yaml")
            return all(f"https://{host}:" in (self.cloud.data / name).read_text() for name in files)

        self.assertTrue(names("192.0.2.1"))
        move = "ip address flush dev card; ip address add 192.0.2.2/24 dev card; ip route replace default dev card"
        self.execute("sh", "-ec", move).check_returncode()
        eventually(lambda: names("192.0.2.2"), "the files name the new address")
        self.succeed("server", "list", "--data", self.cloud.data)

    def authority_fingerprint(self) -> str:
        script = "openssl x509 -in ca.pem -pubkey -noout | openssl pkey -pubin -outform der | openssl sha256 -c"
        return self.execute("sh", "-ec", script).stdout.split()[-1]

    def test_an_authority_counts_only_for_what_it_has_signed(self) -> None:
        self.issue(is_new_authority=True)
        other, fingerprint = (self.home / "ca.pem").read_text(), self.authority_fingerprint()
        self.issue(is_new_authority=True)
        chain = self.home / "node.pem"
        chain.write_text(chain.read_text().replace((self.home / "ca.pem").read_text(), other))
        self.start("--tls-cert", chain, "--tls-key", self.home / "node.key")
        self.assertIn("does not match", self.refuse(*self.login, "--fingerprint", fingerprint, typed=self.password))

    def issue(self, is_new_authority):
        new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"
        script = f"{new} -subj /CN=authority -keyout ca.key -out ca.pem; " if is_new_authority else ""
        script += f"{new} -subj /CN=node -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 -keyout node.key"
        self.execute("sh", "-ec", f"{script} -out node.pem; cat ca.pem >>node.pem").check_returncode()

    def test_a_login_outlasts_a_renewal_but_not_another_authority(self):
        self.issue(is_new_authority=True)
        self.start("--tls-cert", self.home / "node.pem", "--tls-key", self.home / "node.key")
        self.succeed(*self.login, "--fingerprint", f"sha256 Fingerprint={self.fingerprint}", typed=self.password)
        for is_new_authority, check in ((False, self.succeed), (True, self.refuse)):
            self.cloud.stop()
            self.issue(is_new_authority)
            self.cloud.start()
            check("server", "list")
        self.assertIn("has changed", self.refuse(*self.login, typed=self.password))
