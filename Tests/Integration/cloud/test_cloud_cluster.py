"""Several nodes that run the OpenStack services on one PostgreSQL database."""
# run.py: level=ci part=cloud

import contextlib
import http.client
import http.server
import json
import random
import re
import shutil
import threading

from harness.cloud import Cloud
from harness.nodes import JoinTestCase
from harness.postgresql import PostgreSQL
from harness.ringfort import call, free_port, ringfort
from harness.waiting import eventually

MIB = 1 << 20
DISK = random.Random(2).randbytes(8 * MIB)


class StallingMirror(http.server.BaseHTTPRequestHandler):
    """Sends half of DISK to its first client, and all of it to later ones."""

    def do_GET(self):
        is_first = not self.server.asked.is_set()
        self.server.asked.set()
        self.send_response(200)
        self.send_header("Content-Length", str(len(DISK)))
        self.end_headers()
        with contextlib.suppress(OSError):
            self.wfile.write(DISK[: len(DISK) // 2] if is_first else DISK)
            self.rfile.read(1)

    def log_message(self, *_):
        pass


class API:
    """The services at one node."""

    def __init__(self, node):
        self.node, self.port = node, free_port()
        self.options = ("--cloud-port", self.port)

    def call(self, method, path, token=None, body=None):
        headers = {"X-Auth-Token": token} if token else {}
        headers["Content-Type"] = "application/octet-stream" if isinstance(body, bytes) else "application/json"
        return call(self.port, method, path, json.dumps(body) if isinstance(body, dict) else body, headers)

    def json(self, method, path, token, body=None):
        response = self.call(method, path, token, body)
        assert response.status < 300, response
        return json.loads(response.body)

    def sign_in(self):
        domain = {"id": "default"}
        user = {"name": "admin", "domain": domain, "password": self.node.credentials()["ST_KEY"]}
        identity = {"methods": ["password"], "password": {"user": user}}
        auth = {"identity": identity, "scope": {"project": {"name": "admin", "domain": domain}}}
        return self.call("POST", "/identity/v3/auth/tokens", body={"auth": auth}).headers["X-Subject-Token"]

    def accepts(self, token):
        return self.call("GET", "/image/v2/images", token).status == 200

    def create_image(self, token):
        image = self.json("POST", "/image/v2/images", token, {"disk_format": "raw", "container_format": "bare"})
        return f"/image/v2/images/{image['id']}"

    def begin_upload(self, image, token):
        """A connection that has sent half of DISK."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        headers = {"X-Auth-Token": token, "Content-Type": "application/octet-stream", "Content-Length": len(DISK)}
        connection.request("PUT", f"{image}/file", DISK[: len(DISK) // 2], headers)
        eventually(lambda: self.json("GET", image, token)["status"] == "saving", "the upload begins")
        return connection


class SharedDatabaseTests(JoinTestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = PostgreSQL()
        cls.addClassCleanup(cls.server.remove)
        cls.server.start()

    def setUp(self):
        super().setUp()
        self.database = self.server.make_database()
        self.shared = ("--cloud-database", self.server.url(self.database))
        self.first = API(self.nodes[0])
        # Without devices, so that the store does not miss it when it is killed.
        self.second = API(self.node("two"))
        self.second.node.join(self.nodes[0].token("--role", "proxy"))

    def restart(self, api, *options):
        api.node.stop()
        api.node.up(*api.options, *options)

    def sql(self, statement):
        return self.server.sql(statement, self.database)

    def test_tokens_keys_and_the_catalog_are_shared(self):
        first, second = self.first, self.second
        self.restart(first, *self.shared)
        token = first.sign_in()
        user = first.json("GET", "/identity/v3/users?name=admin", token)["users"][0]["id"]
        credential = {"credential": {"type": "cert", "blob": "private", "user_id": user}}
        path = "/identity/v3/credentials"
        path += "/" + first.json("POST", path, token, credential)["credential"]["id"]
        self.restart(second, *self.shared)
        self.assertEqual(second.json("GET", path, token)["credential"]["blob"], "private")
        self.assertTrue(first.accepts(second.sign_in()))

        self.assertEqual(self.sql(f"SELECT count(*) FROM identity.endpoint WHERE url LIKE '%:{second.port}/%'"), "0")
        for api in (first, second):
            catalog = api.json("GET", "/identity/v3/auth/catalog", token)["catalog"]
            urls = {e["url"] for service in catalog if service["type"] == "image" for e in service["endpoints"]}
            self.assertEqual(urls, {f"http://127.0.0.1:{api.port}/image"})

        revoked = first.sign_in()
        self.assertTrue(second.accepts(revoked))
        call(
            first.port, "DELETE", "/identity/v3/auth/tokens", None, {"X-Auth-Token": token, "X-Subject-Token": revoked}
        )
        eventually(lambda: not second.accepts(revoked), "the other node refuses a revoked token")

        ringfort("identity", "rotate-keys", "--data", second.node.data)
        self.assertTrue(first.accepts(token) and first.accepts(second.sign_in()))
        self.assertIn("--force", ringfort("identity", "rotate-keys", "--data", first.node.data, check=False).stderr)
        ringfort("identity", "rotate-keys", "--data", first.node.data, "--force")
        eventually(lambda: not first.accepts(token) and not second.accepts(token), "both nodes drop the oldest key")
        self.assertTrue(first.accepts(second.sign_in()) and second.accepts(first.sign_in()))
        key = (first.node.data / "cloud/fernet-keys/0").read_text()
        self.assertNotIn(key[:40], self.sql("SELECT encode(encrypted, 'escape') FROM identity.shared_key"))

    def test_a_start_leaves_uploads_alone_and_a_killed_node_is_cleaned_up_after(self):
        first, second = self.first, self.second
        self.restart(first, *self.shared)
        ringfort("settings", "set", "--data", first.node.data, "images.networks", "127.0.0.1/32")
        token = first.sign_in()
        kept, broken, imported = (first.create_image(token) for _ in range(3))
        upload = self.enterContext(contextlib.closing(first.begin_upload(kept, token)))
        self.restart(second, *self.shared)
        upload.send(DISK[len(DISK) // 2 :])
        self.assertEqual(upload.getresponse().status, 204)
        self.assertTrue(second.call("GET", f"{kept}/file", token).body == DISK)

        mirror = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), StallingMirror))
        mirror.asked = threading.Event()
        threading.Thread(target=mirror.serve_forever, daemon=True).start()
        self.addCleanup(mirror.shutdown)
        method = {"name": "web-download", "uri": f"http://127.0.0.1:{mirror.server_port}/disk"}
        self.assertEqual(second.call("POST", f"{imported}/import", token, {"method": method}).status, 202)
        self.assertTrue(mirror.asked.wait(30))
        self.enterContext(contextlib.closing(second.begin_upload(broken, token)))
        self.assertEqual(first.call("PUT", f"{broken}/file", token, b"other").status, 409)
        second.node.kill()
        # Instead of waiting for the leases to expire.
        self.sql("UPDATE images.lease SET expires_at = 0")
        eventually(lambda: first.json("GET", broken, token)["status"] == "queued", "the upload is discarded", 60)
        eventually(lambda: first.json("GET", imported, token)["status"] == "active", "the import is finished", 60)
        eventually(lambda: self.sql("SELECT count(*) FROM images.leftover") == "0", "partial data is removed", 60)
        self.assertEqual(first.call("PUT", f"{broken}/file", token, DISK).status, 204)
        for image in (kept, broken, imported):
            self.assertTrue(first.call("GET", f"{image}/file", token).body == DISK)

    def test_a_cluster_has_one_cloud_and_a_database_one_cluster(self):
        first, second = self.first, self.second
        self.restart(first)
        token = first.sign_in()
        image = first.create_image(token)
        for options in (("--cloud-database", "sqlite"), self.shared):
            with self.assertRaisesRegex(AssertionError, "node one already runs .* on its own SQLite"):
                self.restart(second, *options)
        # The refused port was not remembered.
        second.node.again("up")

        # As an earlier release could leave it: both nodes have a database of their own.
        second.node.stop()
        first.node.stop()
        shutil.copytree(first.node.data / "cloud", second.node.data / "cloud")
        self.restart(first)
        self.restart(second)
        second.node.wait_for_log("on a different database")

        self.restart(first, *self.shared)
        self.restart(second, *self.shared)
        self.assertEqual(second.json("GET", image, token)["status"], "queued")
        record = second.node.data / "cluster.map"
        eventually(lambda: re.search(rb'"one"[^}]*"postgresql:', record.read_bytes()), "the map has the move", 60)
        with self.assertRaisesRegex(AssertionError, "node one already runs .* on a PostgreSQL database"):
            self.restart(second, "--cloud-database", "sqlite")

        stranger = Cloud()
        self.addCleanup(stranger.remove)
        stranger.arguments += self.shared
        with self.assertRaisesRegex(AssertionError, "belongs to another cluster"):
            stranger.start()
        # As an earlier release left it.
        self.sql("DELETE FROM identity.database_owner")
        with self.assertRaisesRegex(AssertionError, "filled by an earlier release"):
            stranger.start()
        self.restart(first)
        self.assertTrue(first.accepts(token))
