"""Block storage on PostgreSQL and RabbitMQ, with API nodes that are killed in the middle of their work."""
# run.py: level=ci part=cloud

import http.server
import json
import threading
import urllib.parse

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.broker import Broker
from harness.mode import full_only
from harness.nodes import JoinTestCase
from harness.postgresql import PostgreSQL
from harness.ringfort import free_port, ringfort
from harness.volume_api import VolumeAPI
from harness.volume_export import Volumes
from harness.waiting import eventually

from block_storage import test_volumes
from block_storage.test_volumes import FIRST


@full_only
class RuleTests(OnPostgreSQL, test_volumes.RuleTests):
    pass


class HoldingBucket(http.server.BaseHTTPRequestHandler):
    """An S3 bucket in memory. It holds the first pack that is uploaded until its client has gone."""

    def respond(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if "/packs/" in self.path and not self.server.held.is_set():
            self.server.held.set()
            self.rfile.read(1)
            return
        self.server.objects[self.path] = body
        self.respond(200)

    def listing(self, query):
        prefix, after = query.get("prefix", ""), query.get("marker", query.get("start-after", ""))
        stored = list(self.server.objects.items())
        sizes = {urllib.parse.unquote(path).split("/", 2)[2]: len(body) for path, body in stored}
        names = sorted(name for name in sizes if name.startswith(prefix) and name > after)
        rows = "".join(f"<Contents><Key>{name}</Key><Size>{sizes[name]}</Size></Contents>" for name in names)
        return f"<ListBucketResult>{rows}</ListBucketResult>".encode()

    def do_GET(self):
        query = dict(urllib.parse.parse_qsl(self.path.partition("?")[2]))
        body = self.listing(query) if "?" in self.path else self.server.objects.get(self.path)
        self.respond(404 if body is None else 200, body or b"")

    def do_HEAD(self):
        self.do_GET()

    def do_DELETE(self):
        self.server.objects.pop(self.path, None)
        self.respond(200)

    def log_message(self, *_):
        pass


class TakeoverTests(JoinTestCase):
    def setUp(self):
        super().setUp()
        server = PostgreSQL()
        self.addCleanup(server.remove)
        server.start()
        self.first, self.second = self.nodes[0], self.node("two")
        self.second.join(self.first.token("--role", "proxy"))
        url, self.apis = server.url(server.make_database()), []
        for node in (self.first, self.second):
            node.stop()
            port = free_port()
            node.up("--cloud-port", port, "--cloud-database", url)
            self.apis.append(VolumeAPI(node, port, password=self.first.credentials()["ST_KEY"]))

    def add_holding_target(self):
        bucket = http.server.ThreadingHTTPServer(("127.0.0.1", 0), HoldingBucket)
        bucket.objects, bucket.held = {}, threading.Event()
        threading.Thread(target=bucket.serve_forever, daemon=True).start()
        self.addCleanup(bucket.server_close)
        self.addCleanup(bucket.shutdown)
        secret = self.first.data.parent / "secret"
        secret.write_text("secret")
        settings = ("--s3", f"http://127.0.0.1:{bucket.server_port}", "--bucket", "b", "--user", "u", "--default")
        settings += ("--no-encrypt",)
        ringfort(
            "volume", "backup-target", "add", "slow", "--data", self.first.data, "--secret-key-file", secret, *settings
        )
        return bucket

    def test_the_other_node_finishes_the_work_and_nothing_is_left_behind(self):
        survivor, victim = self.apis
        broker = Broker(self.first.data.parent, free_port())
        self.addCleanup(broker.stop)
        ringfort("settings", "set", "--data", self.first.data, "cloud.broker", broker.url)
        bucket = self.add_holding_target()
        volumes = [survivor.make("volume", size=1) for _ in range(2)]
        survivor.write(volumes[0], FIRST)
        # So that the jobs begin on the node that will be killed.
        ringfort("workers", "pause", "volume-jobs", "--data", self.first.data)
        backup = victim.begin("backup", volume_id=volumes[0])
        self.assertTrue(bucket.held.wait(60))
        self.assertIn("ringfort:progress", survivor.show("backup", backup)["metadata"])
        upload = victim.act(volumes[1], "os-volume_upload_image", image_name="cut", disk_format="qcow2")
        self.second.kill()
        ringfort("workers", "resume", "volume-jobs", "--data", self.first.data)

        survivor.wait("backup", backup)
        volumes.append(survivor.make("volume", backup_id=backup))
        self.assertTrue(survivor.read(volumes[2], len(FIRST)) == FIRST)
        survivor.wait("volume", volumes[1])
        image = survivor("GET", f"/image/v2/images/{upload['os-volume_upload_image']['image_id']}")
        self.assertEqual((image["status"], image["virtual_size"]), ("active", 1 << 30))

        def is_backup_announced():
            while envelope := broker.take("notifications.info"):
                event = json.loads(envelope["oslo.message"])
                if event["event_type"] == "backup.create.end":
                    return event["payload"]["backup_id"] == backup
            return False

        eventually(is_backup_announced, "the end of the backup is published")
        for volume in volumes:
            survivor.delete("volume", volume)
        survivor.empty_trash()
        stored = Volumes(self.first, survivor.port)
        eventually(lambda: stored.stored_bytes() == 0, "no object of any volume is left", 120)
