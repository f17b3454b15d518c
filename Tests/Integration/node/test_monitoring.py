"""A store behind a reverse proxy: public URLs, forwarded addresses, the access log, metrics, alerts and dashboard."""
# run.py: level=test part=store

import http.client
import json
import re
import shutil
import signal
import ssl
import subprocess
import time
import unittest

from botocore.exceptions import ClientError
from harness.nodes import Node
from harness.operating import (
    Server,
    catalog,
    cloud_sign_in,
    make_certificate,
    s3_client,
    scratch_directory,
    sourced,
    use_small_rings,
)
from harness.ringfort import ROOT, Client, call, ringfort, sign_in
from harness.waiting import eventually

PASSWORD, TOKEN = "the-password", "the-metrics-token"
RULES, DASHBOARD = ROOT / "monitoring/prometheus-alerts.yml", ROOT / "monitoring/grafana-dashboard.json"
# Only nodes with the OpenStack services export these; test_cloud_health.py checks them.
CLOUD_METRICS = r"ringfort_(?:cloud|hypervisor|ovn|compute)_\w+"
PROMTOOL = shutil.which("promtool") or shutil.which(ROOT / ".build/promtool")


def samples(text):
    lines = (line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))
    return {series: float(value) for series, value in lines}


class ProxiedStoreTests(unittest.TestCase):
    """Connections from 127.0.0.1 play the proxy; those from 127.0.0.2 are somebody else's."""

    @classmethod
    def setUpClass(cls):
        scratch = scratch_directory(cls.addClassCleanup)
        cls.access_log = scratch / "access.log"
        options = [
            *("--public-url", "HTTPS://S3.example.com/", "--cloud-public-url", "https://cloud.example.com:5443"),
            *("--trusted-proxy", "127.0.0.1", "--trusted-proxy", "10.9.0.0/16", "--access-log", cls.access_log),
            *("--metrics-token", TOKEN, "--admin-password", PASSWORD),
        ]
        cls.store = Server(cls.addClassCleanup, scratch, *options).with_cloud().start()
        # Everything above has to be remembered.
        cls.store.restart("--log-format", "json", "--replicate-every", "1s")
        cls.s3 = s3_client(cls.store.port, "admin:admin", PASSWORD)

    def entry(self, request_id):
        def find():
            lines = self.access_log.read_text().splitlines() if self.access_log.exists() else []
            return [json.loads(line) for line in lines if request_id in line]

        entries = eventually(find, "the request is in the access log")
        self.assertEqual(len(entries), 1)
        return entries[0]

    def assert_logged(self, request_id, **expected):
        entry = self.entry(request_id)
        self.assertEqual({name: entry[name] for name in expected}, expected)

    def metrics(self):
        response = call(self.store.port, "GET", "/metrics", headers={"Authorization": f"Bearer {TOKEN}"})
        return samples(response.body.decode())

    def get(self, path, source, *headers):
        connection = http.client.HTTPConnection("127.0.0.1", self.store.port, source_address=(source, 0))
        self.addCleanup(connection.close)
        connection.putrequest("GET", path)
        for header in headers:
            connection.putheader(*header)
        connection.endheaders()
        return connection.getresponse()

    def test_clients_are_told_the_public_urls(self):
        self.assertEqual(sourced(self.store.data / "credentials.env")["AWS_ENDPOINT_URL"], "https://s3.example.com")
        cloud = "https://cloud.example.com:5443"
        self.assertEqual(sourced(self.store.data / "openrc")["OS_AUTH_URL"], f"{cloud}/identity/v3")
        storage_url = sign_in(self.store.port, "admin:admin", PASSWORD).headers["X-Storage-Url"]
        self.assertEqual(storage_url, "https://s3.example.com/v1/AUTH_admin")
        urls = catalog(cloud_sign_in(self.store.cloud_port, PASSWORD, path="/v3"))
        self.assertEqual(urls["image"], f"{cloud}/image")
        self.assertTrue(urls["object-store"].startswith("https://s3.example.com/v1/AUTH_"))
        version = json.loads(call(self.store.cloud_port, "GET", "/v3").body)["version"]
        self.assertTrue(version["links"][0]["href"].startswith(f"{cloud}/identity/v3"))
        self.assertEqual(call(self.store.cloud_port, "GET", "/").status, 300)

    def test_only_trusted_proxies_name_the_client(self):
        self.s3.create_bucket(Bucket="office")
        self.s3.put_object(Bucket="office", Key="plan", Body=b"x")
        condition = {"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}, "Bool": {"aws:SecureTransport": "true"}}
        statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Condition": condition}
        policy = {"Version": "2012-10-17", "Statement": [{**statement, "Resource": "arn:aws:s3:::office/*"}]}
        self.s3.put_bucket_policy(Bucket="office", Policy=json.dumps(policy))
        for source, forwarded, client in [
            ("127.0.0.1", ["192.0.2.7"], "192.0.2.7"),
            ("127.0.0.1", ["198.51.100.1, 192.0.2.7:4711, 10.9.1.1"], "192.0.2.7"),
            ("127.0.0.1", ["192.0.2.7, 198.51.100.1"], "198.51.100.1"),
            ("127.0.0.1", ["192.0.2.7", "[2001:db8::1]:80"], "2001:db8::1"),
            ("127.0.0.1", ["192.0.2.7, unknown"], "-"),
            ("127.0.0.1", [], "127.0.0.1"),
            ("127.0.0.2", ["192.0.2.7"], "127.0.0.2"),
        ]:
            headers = [("X-Forwarded-Proto", "https"), *(("X-Forwarded-For", value) for value in forwarded)]
            response = self.get("/office/plan", source, *headers)
            self.assertEqual(response.status, 200 if client == "192.0.2.7" else 403, forwarded)
            self.assert_logged(response.headers["X-Trans-Id"], client=client)

        condition["IpAddress"]["aws:SourceIp"] = "127.0.0.0/8"
        self.s3.put_bucket_policy(Bucket="office", Policy=json.dumps(policy))
        self.assertEqual(self.get("/office/plan", "127.0.0.1", ("X-Forwarded-Proto", "https")).status, 200)
        self.assertEqual(self.get("/office/plan", "127.0.0.2", ("X-Forwarded-Proto", "https")).status, 403)

    def test_every_api_is_logged_and_counted(self):
        before = self.metrics()
        self.s3.create_bucket(Bucket="logged")
        put = self.s3.put_object(Bucket="logged", Key="k", Body=b"x" * 1000)["ResponseMetadata"]["RequestId"]
        self.assert_logged(put, api="s3", operation="PutObject", user="admin:admin", status=200, received_bytes=1000)
        url = self.s3.generate_presigned_url("get_object", {"Bucket": "logged", "Key": "k"})
        signed = call(self.store.port, "GET", url.split(str(self.store.port), 1)[1]).headers["X-Trans-Id"]
        self.assert_logged(signed, operation="GetObject", path="/logged/k", sent_bytes=1000)
        listing = self.s3.list_objects_v2(Bucket="logged")["ResponseMetadata"]["RequestId"]
        self.assert_logged(listing, operation="ListObjectsV2")
        swift = Client(self.store.port, "admin:admin", PASSWORD)
        self.addCleanup(swift.close)
        head = swift("HEAD", "/logged/none").headers["X-Trans-Id"]
        self.assert_logged(head, api="swift", operation="HeadObject", user="admin:admin", status=404, sent_bytes=0)
        sts = s3_client(self.store.port, "admin:admin", PASSWORD, "sts").get_caller_identity()
        self.assert_logged(sts["ResponseMetadata"]["RequestId"], api="iam", operation="GetCallerIdentity")
        token = cloud_sign_in(self.store.cloud_port, PASSWORD, headers={"X-Forwarded-For": "192.0.2.9"}).headers
        self.assert_logged(token["x-openstack-request-id"], client="192.0.2.9", user="admin", status=201)
        user = call(self.store.cloud_port, "GET", "/v3/users/none", headers={"X-Auth-Token": token["X-Subject-Token"]})
        route = "GET /v3/users/{id}"
        self.assert_logged(user.headers["x-openstack-request-id"], operation=route, sent_bytes=len(user.body))
        for secret in (PASSWORD, "Signature", swift.token, token["X-Subject-Token"]):
            self.assertNotIn(secret, self.access_log.read_text())

        after = self.metrics()
        for series, growth in {
            'ringfort_api_requests_total{api="s3",operation="PutObject",status="2xx"}': 1,
            'ringfort_api_request_seconds_count{api="swift",operation="HeadObject"}': 1,
            'ringfort_api_sent_bytes_total{api="s3",operation="GetObject"}': 1000,
            f'ringfort_api_requests_total{{api="identity",operation="{route}",status="4xx"}}': 1,
        }.items():
            self.assertEqual(after[series] - before.get(series, 0), growth, series)

    def test_failed_sign_ins_are_logged(self):
        sign_in(self.store.port, "admin:admin", "wrong-1")
        sign_in(self.store.port, "typed-in-the-wrong-field", "wrong-2")
        with self.assertRaisesRegex(ClientError, "SignatureDoesNotMatch"):
            s3_client(self.store.port, "admin:admin", "wrong-3").list_buckets()
        self.assertEqual(cloud_sign_in(self.store.cloud_port, "wrong-4").status, 401)

        def failures():
            lines = [json.loads(line) for line in self.store.tail(100).splitlines() if "Authentication failed" in line]
            return len(lines) == 4 and [(line["api"], line["user"], line["client"]) for line in lines]

        admin = json.loads(cloud_sign_in(self.store.cloud_port, PASSWORD).body)["token"]["user"]["id"]
        expected = [("swift", "admin:admin"), ("swift", "-"), ("s3", "admin:admin"), ("identity", admin)]
        self.assertCountEqual(eventually(failures, "four failures"), [(*pair, "127.0.0.1") for pair in expected])
        self.assertNotIn("wrong-", self.store.tail(100))
        self.assertEqual(self.metrics()['ringfort_auth_failures_total{api="swift"}'], 2)

    def test_usage_by_account(self):
        ringfort("user", "create", "--data", self.store.data, "usage:u", "--key", "key", "--role", ".admin")
        client = s3_client(self.store.port, "usage:u", "key")
        client.create_bucket(Bucket="usage")
        for size in (100, 23):
            client.put_object(Bucket="usage", Key=str(size), Body=b"x" * size)
        names = [f'ringfort_account_{name}{{account="AUTH_usage"}}' for name in ("bytes", "objects", "containers")]
        eventually(lambda: list(map(self.metrics().get, names)) == [123, 2, 1], "the usage is reported")

    def test_metrics_need_the_token(self):
        for headers in ({}, {"Authorization": "Bearer another-token"}, {"Authorization": TOKEN}):
            response = call(self.store.port, "GET", "/metrics", headers=headers)
            self.assertEqual(response.status, 401)
            self.assertEqual(response.body, b"Send the node's --metrics-token as a bearer token.\n")
        self.assertNotIn(TOKEN, (self.store.data / "member.json").read_text())
        self.assertEqual(call(self.store.port, "GET", "/healthcheck").status, 200)

    def test_sighup_reopens_the_access_log(self):
        self.access_log.rename(self.access_log.with_suffix(".1"))
        self.store.signal(signal.SIGHUP)
        eventually(lambda: call(self.store.port, "GET", "/info") and self.access_log.exists(), "a new file")
        eventually(lambda: call(self.store.port, "GET", "/info") and "Info" in self.access_log.read_text(), "lines")


class AlertTests(unittest.TestCase):
    def promtool(self, *arguments, stdin=None):
        if not PROMTOOL:
            self.skipTest("no promtool: run scripts/install-dependencies test")
        done = subprocess.run([PROMTOOL, *arguments], input=stdin, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_rules_and_dashboard_queries_pass_promtool(self):
        self.promtool("check", "rules", RULES)
        queries = [
            target["expr"] for panel in json.loads(DASHBOARD.read_text())["panels"] for target in panel["targets"]
        ]
        rules = [{"record": f"q{n}", "expr": q.replace("$__rate_interval", "5m")} for n, q in enumerate(queries)]
        path = scratch_directory(self.addCleanup) / "dashboard.yml"
        path.write_text(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}))
        self.promtool("check", "rules", path)

    def test_rules_and_dashboard_use_metrics_that_exist(self):
        scratch = scratch_directory(self.addCleanup)
        first = Node(scratch, "one")
        second = Node(scratch, "two", first)
        for node in (first, second):
            self.addCleanup(node.kill)
        use_small_rings(first.data)
        first.up()
        client = first.client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/c").status, 201)
        expiry = time.time() + 10 * 86400
        second.join(first.token(), "--replicate-every", 1, *make_certificate(scratch, 10))

        def scrape():
            context = ssl.create_default_context(cafile=scratch / "certificate.pem")
            connection = http.client.HTTPSConnection("localhost", second.port, context=context)
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
            connection.close()
            return samples(text)

        used = set(re.findall(r"\b(?:ringfort|process)_\w+", RULES.read_text() + DASHBOARD.read_text()))
        used = {name for name in used if not re.fullmatch(CLOUD_METRICS, name)}
        self.assertGreater(len(used), 15)
        eventually(lambda: used <= {series.split("{")[0] for series in scrape()}, f"all of {sorted(used)} are exported")
        metrics = scrape()
        self.assertAlmostEqual(metrics["ringfort_tls_certificate_expiry_timestamp_seconds"], expiry, delta=3600)
        self.assertEqual((metrics["ringfort_peers"], metrics['ringfort_device_up{device="d1"}']), (1, 1))
        eventually(lambda: scrape()["ringfort_peers_up"] == 1, "the peer is up")
        first.kill()
        eventually(lambda: scrape()['ringfort_peer_up{node="one"}'] == 0, "the peer is down")
