"""The key manager, and the certificates that load balancers take from it."""
# run.py: level=ci part=cloud

import json
import subprocess
import tempfile
import unittest
import urllib.parse

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.balanced import Identity
from harness.cloud import CloudTestCase
from harness.mode import full_only
from harness.network_api import NetworkAPI, path_of
from harness.ringfort import call

BASE = "/key-manager/v1"
PASSWORD = {"payload": "correct horse ä", "payload_content_type": "text/plain"}


def path(reference):
    return reference[reference.index(BASE) :]


class SecretTests(CloudTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = NetworkAPI(cls.store, cls.store.cloud_port)

    def setUp(self):
        self.api = self.admin.new_user()

    def secret(self, **fields):
        return path(self.api("POST", f"{BASE}/secrets", fields)["secret_ref"])

    def test_the_openstack_client(self):
        def run(line):
            return self.openstack("secret", *line.split())

        with tempfile.NamedTemporaryFile() as file:
            file.write(bytes(range(256)))
            file.flush()
            binary = run(f"store --name key --file {file.name} -f json")["Secret href"]
            run(f"get {binary} --payload_content_type application/octet-stream --file {file.name}.out")
            self.assertEqual(subprocess.run(["cmp", file.name, f"{file.name}.out"]).returncode, 0)
            subprocess.run(["rm", f"{file.name}.out"], check=True)
        text = run("store --name password -f json")["Secret href"]
        run(f"update {text} swordfish")
        self.assertEqual(run(f"get {text} --payload -f json"), {"Payload": "swordfish"})
        self.assertEqual([item["Name"] for item in run("list --name key")], ["key"])
        container = run(f"container create --name both --secret a={binary} --secret b={text}")["Container href"]
        self.assertIn(text, run(f"container get {container} -f json")["Secrets"])
        self.openstack("acl", "user", "add", "--user", "a" * 32, text)
        self.assertEqual(self.openstack("acl", "get", text, "-f", "json")[0]["Users"], ["a" * 32])
        consumer = f"{text} --service-type-name image --resource-type image --resource-id 1"
        self.openstack("--os-interface", "public", "secret", "consumer", "create", *consumer.split())
        self.assertIn("consumers", self.openstack("secret", "delete", text, status=1))
        run(f"container delete {container}")
        run(f"delete --force {text}")
        self.assertEqual([item["Name"] for item in run("list")], ["key"])

    def test_project_cleanup_which_sends_addresses_as_ids(self):
        secret = self.secret(**PASSWORD)
        self.api("POST", f"{BASE}/containers", {"type": "generic"})
        mistaken = urllib.parse.quote(f"http://cloud.test{secret}".replace("/secrets/", "/containers/"), safe="")
        self.assertEqual(self.api.status("DELETE", f"{BASE}/secrets/{mistaken}"), 404)
        user = {"OS_USERNAME": self.api.name, "OS_PASSWORD": "secret", "OS_PROJECT_NAME": self.api.name}
        self.openstack("project", "cleanup", "--auth-project", "--auto-approve", **user)
        for kind in ("secrets", "containers"):
            self.assertEqual(self.api("GET", f"{BASE}/{kind}")["total"], 0, kind)

    def test_who_has_access(self):
        secret = self.secret(**PASSWORD)
        colleague, reader = (
            self.admin.new_user(role, (self.api.name, self.api.project)) for role in ("member", "reader")
        )
        stranger = self.admin.new_user()
        users = {
            "creator": self.api,
            "colleague": colleague,
            "reader": reader,
            "stranger": stranger,
            "admin": self.admin,
        }

        def allowed():
            return {name for name, user in users.items() if user.send("GET", f"{secret}/payload").status == 200}

        self.assertEqual(allowed(), {"creator", "colleague"})
        self.assertEqual(self.api.send("GET", f"{secret}/payload").body.decode(), PASSWORD["payload"])
        (user,) = self.admin("GET", f"/identity/v3/users?name={stranger.name}")["users"]
        self.api("PUT", f"{secret}/acl", {"read": {"users": [user["id"]], "project-access": False}})
        self.assertEqual(allowed(), {"creator", "stranger"})
        totals = [
            u("GET", f"{BASE}/secrets{q}")["total"]
            for u, q in [(colleague, ""), (stranger, ""), (stranger, "?acl_only=true")]
        ]
        self.assertEqual(totals, [0, 0, 1])
        for user in (colleague, stranger, self.admin):
            for method, suffix in [("DELETE", ""), ("DELETE", "/acl"), ("GET", "/acl")]:
                self.assertEqual(user.status(method, secret + suffix), 403)
        container = {"type": "generic", "secret_refs": [{"secret_ref": secret}]}
        self.assertEqual(colleague.status("POST", f"{BASE}/containers", container), 403)
        self.api("DELETE", f"{secret}/acl")
        self.assertEqual(allowed(), {"creator", "colleague"})

    def test_payloads_are_set_once_and_are_encrypted(self):
        secret = self.secret()
        self.assertEqual(self.api.status("GET", f"{secret}/payload"), 404)
        headers = {"X-Auth-Token": self.api.token, "Content-Type": "application/octet-stream"}
        bodies = (b"", bytes(65_537), b"\0plain-marker", b"again")
        self.assertEqual(
            [call(self.api.port, "PUT", secret, body, headers).status for body in bodies], [400, 413, 204, 409]
        )
        self.assertEqual(self.api.send("GET", f"{secret}/payload").body, b"\0plain-marker")
        for file in [self.store.log, *self.store.data.glob("cloud/secrets*")]:
            self.assertNotIn(b"plain-marker", file.read_bytes())

    def test_bad_input_stores_nothing(self):
        binary = {"payload_content_type": "application/octet-stream"}
        for fields in [
            {"payload": "a"},
            {"payload": "a", **binary},
            {"payload": "not base64!", **binary, "payload_content_encoding": "base64"},
            PASSWORD | {"payload": ""},
            {"expiration": "2001-01-01T00:00:00"},
            {"expiration": "soon"},
            {"bit_length": 0},
            {"secret_type": "other"},
            {"name": "n" * 256},
            {"colour": "red"},
        ]:
            self.assertEqual(self.api.status("POST", f"{BASE}/secrets", fields), 400, fields)
        self.assertEqual(self.api("GET", f"{BASE}/secrets"), {"secrets": [], "total": 0})
        self.assertEqual(self.api.status("POST", f"{BASE}/containers", {"type": "certificate"}), 400)

    def test_an_error_does_not_quote_a_misplaced_request(self):
        response = self.api.send("POST", f"{BASE}/containers", {"type": "generic", "secret_refs": [[PASSWORD]]})
        self.assertEqual(response.status, 400)
        self.assertNotIn(b"correct horse", response.body)

    def test_lists_and_quotas(self):
        for name in "bca":
            self.secret(name=name, expiration="2100-01-01T00:00:00Z", metadata={"Key": name})
        page = self.api("GET", f"{BASE}/secrets?sort=name:desc&limit=2&expiration=gt:2099-01-01T00:00:00")
        rest = self.api("GET", path(page["next"]))
        self.assertEqual([item["metadata"]["key"] for item in page["secrets"] + rest["secrets"]], list("cba"))
        self.admin("PUT", f"{BASE}/project-quotas/{self.api.project}", {"project_quotas": {"secrets": 3}})
        self.assertEqual(self.api.status("POST", f"{BASE}/secrets", {}), 403)

    def test_a_listener_takes_only_certificates_that_work_and_that_its_user_may_read(self):
        authority = Identity("authority")
        site = Identity("site.test", authority)
        balancer = self.api.create("loadbalancer", vip_subnet_id=self.api.subnet("10.0.0.0/24")["id"])
        ports = iter(range(1, 100))

        def create(reference, **fields):
            listener = {"loadbalancer_id": balancer["id"], "protocol": "TERMINATED_HTTPS", "protocol_port": next(ports)}
            body = {"listener": listener | {"default_tls_container_ref": reference} | fields}
            response = self.api.send("POST", path_of("listener"), body)
            self.assertNotIn(b"certificates", response.body)
            return response.status, json.loads(response.body).get("faultstring", "")

        def exported(*options):
            with tempfile.NamedTemporaryFile() as file:
                file.write(site.key_pem() + site.pem)
                file.flush()
                command = ["openssl", "pkcs12", "-export", "-in", file.name, "-passout", "pass:", *options]
                return subprocess.run(command, capture_output=True, check=True).stdout

        store = self.api.store_secret
        windows = b"\xef\xbb\xbf" + (site.pem + site.key_pem()).replace(b"\n", b"\r\n")
        unusual = exported("-iter", "600000"), site.pem.strip() + site.key_pem(), windows.decode().encode("utf-16")
        broken = authority.pem[:100] + authority.pem[140:]
        for payload in (site.pkcs12(), exported(), exported("-legacy"), windows, *unusual):
            self.assertEqual(create(store(payload)), (201, ""))
        good = store(site.pkcs12())
        for reference, fields, reason in [
            (self.admin.new_user().store_secret(site.pkcs12()), {}, "not authorized"),
            ("http://192.0.2.1/v1/secrets/none", {}, "not found"),
            (store(site.pkcs12(b"password")), {}, "has a password"),
            (store(exported("-iter", "1000001")), {}, "iterations"),
            (store(site.pkcs12()[:-200]), {}, "PKCS #12"),
            (store(site.pem + authority.key_pem()), {}, "belongs to the private key"),
            (store(site.pem), {}, "no private key"),
            (store(site.pem + site.key_pem(b"closed")), {}, "is encrypted"),
            (store(site.pem + broken + site.key_pem()), {}, "certificate"),
            (None, {}, "needs default_tls_container_ref"),
            (good, {"client_ca_tls_container_ref": good}, "in PEM"),
            (good, {"client_authentication": "MANDATORY"}, "client_ca_tls_container_ref"),
            (good, {"tls_ciphers": "NOTHING"}, "no cipher"),
            (good, {"tls_versions": ["TLSv1", "TLSv1.3"]}, "leave out"),
            (good, {"protocol": "HTTP"}, "needs a TERMINATED_HTTPS"),
        ]:
            status, message = create(reference, **fields)
            self.assertEqual(status, 400, reason)
            self.assertIn(reason, message)


@full_only
class PostgreSQLTests(OnPostgreSQL, SecretTests):
    """The same as with files."""


if __name__ == "__main__":
    unittest.main()
