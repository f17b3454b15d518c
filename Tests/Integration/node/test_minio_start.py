"""What the health check of `ringfort minio` promises, in Bitnami's form."""
# run.py: level=ci part=store

import contextlib
import http.server
import ssl
import subprocess
import threading
import unittest

from harness import isolation
from harness.ldap_server import make_certificate
from harness.operating import s3_client, scratch_directory
from harness.ringfort import BINARY, call
from harness.waiting import eventually


def setUpModule():
    # The ports are fixed, and listen on every address.
    isolation.enter()
    # As in most containers, only loopback has IPv6.
    subprocess.run(["ip", "address", "add", "192.0.2.1/32", "dev", "lo"], check=True)


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.bodies.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()


class StartTests(unittest.TestCase):
    def test_the_store_is_complete_when_the_health_check_passes(self):
        scratch = scratch_directory(self.addCleanup)
        for number in range(20):
            (scratch / f"data/folder-{number:02}").mkdir(parents=True)
        (scratch / "certs/CAs").mkdir(parents=True)
        # Its key lies there too, and is passed over.
        certificate = make_certificate(scratch / "certs/CAs", "company")
        hook, context = http.server.HTTPServer(("127.0.0.1", 9443), Hook), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, scratch / "certs/CAs/company.key")
        hook.socket, hook.bodies = context.wrap_socket(hook.socket, server_side=True), []
        threading.Thread(target=hook.serve_forever, daemon=True).start()
        self.addCleanup(hook.server_close)
        self.addCleanup(hook.shutdown)
        variables = {
            "MINIO_ROOT_USER": "ann",
            "MINIO_ROOT_PASSWORD": "a-long-password",
            "MINIO_DATA_DIR": scratch / "data",
            "MINIO_CERTS_DIR": scratch / "certs",
            "MINIO_DEFAULT_BUCKETS": "logs,site:download",
            "MINIO_DOMAIN": "store.test",
            "MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK": "on",
            "MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK": "https://127.0.0.1:9443/",
            "RINGFORT_TEST_SMALL_RINGS": "1",
        }
        server = self.enterContext(subprocess.Popen([BINARY, "minio"], env=variables, stdout=subprocess.DEVNULL))
        self.addCleanup(server.kill)

        def is_healthy(port, host, path="cluster"):
            with contextlib.suppress(OSError):
                return call(port, "GET", f"/minio/health/{path}", host=host).status == 200

        eventually(lambda: is_healthy(9000, "127.0.0.1", "live"), "the health check passes", pause=0.002)
        self.assertEqual(call(9000, "GET", "/", headers={"Host": "site.store.test"}).status, 200)
        s3 = s3_client(9000, "ann", "a-long-password")
        self.assertEqual(len(s3.list_buckets()["Buckets"]), 22)
        self.assertEqual(call(9000, "GET", "/logs/").status, 403)
        self.assertEqual(call(9000, "PUT", "/site/page", b"text").status, 403)
        eventually(lambda: is_healthy(9000, "::1"), "the store is healthy over IPv6")
        eventually(lambda: is_healthy(9001, "::1") and is_healthy(9001, "127.0.0.1"), "the console port is healthy")

        rule = {"QueueArn": "arn:minio:sqs::HOOK:webhook", "Events": ["s3:ObjectCreated:*"]}
        s3.put_bucket_notification_configuration(
            Bucket="logs", NotificationConfiguration={"QueueConfigurations": [rule]}
        )
        s3.put_object(Bucket="logs", Key="today", Body=b"text")
        eventually(lambda: any(b"today" in body for body in hook.bodies), "the company's certificate is trusted")
        self.assertNotIn(b"::ffff:", b"".join(hook.bodies))
