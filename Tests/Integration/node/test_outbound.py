"""Connections that a node opens: image imports, proxies, names with several addresses, several database hosts."""
# run.py: level=ci part=store

import http.server
import json
import random
import socket
import subprocess
import threading
import unittest

from harness.cloud import Cloud
from harness.nodes import JoinTestCase
from harness.postgresql import PostgreSQL
from harness.ringfort import call, ringfort
from harness.waiting import eventually

DISK = random.Random(1).randbytes(3_000_000)
ADMIN_PROJECT = {"project": {"name": "admin", "domain": {"id": "default"}}}
# The servers of these tests listen on 127.0.0.1 only, so the first address of dual.test refuses.
HOSTS = "127.0.0.1 localhost\n::1 dual.test\n127.0.0.1 dual.test proxied.test\n127.0.0.2 forbidden.test\n"


def with_hosts(directory):
    """A command prefix under which names resolve as in HOSTS."""
    if subprocess.run(["unshare", "-rm", "true"], capture_output=True, check=False).returncode != 0:
        raise unittest.SkipTest("mount namespaces are not available")
    (directory / "hosts").write_text(HOSTS)
    return ("unshare", "-rm", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', directory / "hosts")


class Mirror(http.server.BaseHTTPRequestHandler):
    """Serves DISK at /d/disk, and is also a proxy whose tunnels all end at itself."""

    def do_CONNECT(self):
        self.server.tunnels.append(self.path)
        self.send_response(200)
        self.end_headers()
        self.close_connection = False

    def do_GET(self):
        redirects = {
            "/d/sibling": "disk",
            "/d/e/parent": "../disk#part",
            "/d/space": "/d/a disk",
            "/loop": "loop",
            "/file": "file:///nonexistent",
            "/forbidden": f"http://forbidden.test:{self.server.server_port}/d/disk",
        }
        self.server.hosts.append(self.headers["Host"].partition(":")[0])
        if self.path in redirects:
            self.send_response(302)
            self.send_header("Location", redirects[self.path])
            self.end_headers()
            return
        self.send_response(200 if self.path in ("/d/disk", "/d/a%20disk", "/no-length") else 404)
        if self.path != "/no-length":
            self.send_header("Content-Length", str(len(DISK)))
        self.end_headers()
        self.wfile.write(DISK)

    def log_message(self, *_):
        pass


class ImportTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.mirror = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Mirror)
        cls.mirror.tunnels, cls.mirror.hosts = [], []
        cls.addClassCleanup(cls.mirror.server_close)
        threading.Thread(target=cls.mirror.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.mirror.shutdown)
        cls.port = cls.mirror.server_port
        cls.store = Cloud()
        cls.addClassCleanup(cls.store.remove)
        proxy = (f"http_proxy=http://127.0.0.1:{cls.port}", "no_proxy=dual.test")
        cls.store.prefix = (*with_hosts(cls.store.scratch), "env", *proxy)
        cls.store.start()
        ringfort("settings", "set", "--data", cls.store.data, "images.networks", "127.0.0.1/32,::1/128")
        cls.token = cls.store.token(scope=ADMIN_PROJECT)

    def api(self, method, path, body=None):
        headers = {"X-Auth-Token": self.token, "Content-Type": "application/json"}
        return call(self.store.cloud_port, method, f"/image/v2/images{path}", body and json.dumps(body), headers)

    def begin(self, url):
        """The ID of a new image, and the status of the request to import it."""
        image = json.loads(self.api("POST", "", {"disk_format": "raw", "container_format": "bare"}).body)["id"]
        return image, self.api("POST", f"/{image}/import", {"method": {"name": "web-download", "uri": url}}).status

    def outcome(self, url):
        """The data of the imported image, or the message of the failed task."""
        image, status = self.begin(url)
        self.assertEqual(status, 202)

        def finished():
            task = json.loads(self.api("GET", f"/{image}/tasks").body)["tasks"][0]
            return task if task["status"] in ("success", "failure") else None

        task = eventually(finished, f"the import of {url} ends", 60)
        return self.api("GET", f"/{image}/file").body if task["status"] == "success" else task["message"]

    def assert_imported(self, url):
        outcome = self.outcome(url)
        self.assertTrue(outcome == DISK, f"{url}: {outcome[:200]!r}")

    def test_relative_redirects_and_bodies_without_a_length(self):
        for path in ("/d/sibling", "/d/e/parent", "/d/space", "/no-length"):
            self.assert_imported(f"http://127.0.0.1:{self.port}{path}")

    def test_bad_redirects_fail_the_import(self):
        self.assertIn("more than 5 redirects", self.outcome(f"http://127.0.0.1:{self.port}/loop"))
        self.assertIn("no valid http", self.outcome(f"http://127.0.0.1:{self.port}/file"))

    def test_the_second_address_of_a_name_is_tried(self):
        before = len(self.mirror.tunnels)
        self.assert_imported(f"http://dual.test:{self.port}/d/disk")
        self.assertEqual(self.mirror.tunnels[before:], [])

    def test_a_proxy_is_given_only_addresses_that_are_allowed(self):
        before = len(self.mirror.tunnels)
        self.assertIn("no public address", self.outcome(f"http://proxied.test:{self.port}/forbidden"))
        self.assertEqual(self.mirror.tunnels[before:], [f"127.0.0.1:{self.port}"])
        self.assertIn("proxied.test", self.mirror.hosts)
        self.assertNotIn("forbidden.test", self.mirror.hosts)

    def test_a_host_that_is_too_long_is_refused(self):
        self.assertEqual(self.begin(f"https://{'a' * 250}.test:{self.port}/d/disk")[1], 400)


class NodeNameTests(JoinTestCase):
    def test_a_node_is_reached_at_the_second_address_of_its_name(self):
        first = self.nodes[0]
        first.stop()
        first.prefix = with_hosts(self.scratch)
        first.up("--advertise", "dual.test")
        eventually(lambda: "dual.test" in (first.data / "cluster.map").read_text("latin-1"), "the name is in the map")
        second = self.node("two")
        second.prefix = first.prefix
        second.join(first.token(), "--advertise", "dual.test")
        client = second.client()
        self.addCleanup(client.close)
        eventually(lambda: client("PUT", "/c").status in (201, 202), "a write reaches both nodes")


class DatabaseHostTests(unittest.TestCase):
    def test_a_silent_host_is_skipped(self):
        server = PostgreSQL()
        self.addCleanup(server.remove)
        server.start()
        # It completes connections and never reads from them.
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=64))
        url = server.url(server.make_database()).replace("@", f"@127.0.0.1:{silent.getsockname()[1]},")
        store = Cloud()
        self.addCleanup(store.remove)
        store.arguments += ["--cloud-database", f"{url}?connect_timeout=2"]
        store.start()
        self.assertIsInstance(store.token(), str)
