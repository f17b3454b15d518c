"""Limits and quotas of users, projects and buckets, their metrics, and waits after wrong passwords.

Times are only ever lower bounds, which a slow machine cannot break.
"""
# run.py: level=ci part=store

import contextlib
import http.client
import io
import json
import os
import re
import tarfile
import time
import unittest

import boto3
import requests
from botocore.exceptions import ClientError
from harness.cloud import Cloud
from harness.dashboard_client import Visitor
from harness.nodes import JoinTestCase
from harness.ringfort import call, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.waiting import eventually


def metric(node, series):
    found = re.search(rf"^ringfort_{re.escape(series)} (\S+)$", call(node.port, "GET", "/metrics").body.decode(), re.M)
    return found and float(found[1])


def repeat_until(status, request):
    """The first response with this status."""
    return eventually(lambda: [r for r in [request()] if r.status == status], f"status {status}", pause=0)[0]


class OneNodeTests(unittest.TestCase):
    """Each test has an account with the user `ann` and a bucket of the account's name."""

    @classmethod
    def setUpClass(cls):
        cls.store = Cloud()
        cls.store.arguments += ["--trusted-proxy", "127.0.0.1", "--buffer-memory", "64"]
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()
        cls.admin = cls.store.token()

    def setUp(self):
        self.name = "t" + os.urandom(4).hex()
        self.user, self.path = f"{self.name}:ann", f"/{self.name}/o"
        self.command("user", "create", self.user, "--key", "secret", "--role", ".admin")
        eventually(lambda: self.store_sign_in("secret", "192.0.2.9").status == 200, "the user exists")
        self.swift = self.store.client(self.user, "secret")
        self.bucket = Bucket(connect(self.store, self.user, "secret", retries={"total_max_attempts": 1}), self.name)
        self.addCleanup(self.bucket.client.close)
        self.bucket.create_bucket()
        self.bucket.put_object(Key="o", Body=b"x")

    def command(self, *arguments):
        return ringfort_json(*arguments, "--data", self.store.data)

    def setting(self, name, value):
        self.command("settings", "set", name, value)
        self.addCleanup(self.command, "settings", "unset", name)

    def limit(self, kind, name, *rates):
        self.command("limit", "set", kind, name, *(rates or ("--requests-per-second", 1)))
        self.addCleanup(self.command, "limit", "unset", kind, name)

    def identity_user(self):
        user = {"name": self.name, "password": "secret"}
        return self.store.ask("POST", "/v3/users", self.admin, {"user": user})[2]["user"]["id"]

    def store_sign_in(self, key, address):
        headers = {"X-Auth-User": self.user, "X-Auth-Key": key, "X-Forwarded-For": address}
        return call(self.store.port, "GET", "/auth/v1.0", headers=headers)

    def post(self, path, body, address):
        return call(
            self.store.cloud_port, "POST", f"/identity/v3{path}", json.dumps(body), {"X-Forwarded-For": address}
        )

    def sign_in(self, password, address, name=None):
        user = {"name": name or self.name, "domain": {"id": "default"}, "password": password}
        identity = {"methods": ["password"], "password": {"user": user}}
        return self.post("/auth/tokens", {"auth": {"identity": identity}}, address)

    @contextlib.contextmanager
    def taking(self, seconds):
        began = time.monotonic()
        yield
        self.assertGreater(time.monotonic() - began, seconds)

    def test_both_apis_share_a_users_limit(self):
        self.limit("user", self.user, "--requests-per-second", 10)
        self.command("limit", "set", "user", self.user, "--bytes-per-second", "1GiB")
        listed = {"kind": "user", "name": self.user, "requests_per_second": 10, "bytes_per_second": 1 << 30}
        self.assertEqual(self.command("limit", "list")["limits"], [listed])
        with self.taking(1.95):
            for _ in range(5):
                self.assertEqual(self.swift("GET", self.path).body, b"x")
                self.assertEqual(self.swift("COPY", self.path, headers={"Destination": self.path + "2"}).status, 201)
                self.assertEqual(self.swift("HEAD").status, 204)
                self.bucket.put_object(Key="o3", Body=b"y")
                self.bucket.delete_objects(Delete={"Objects": [{"Key": "o3"}]})
                self.bucket.list_objects_v2()

    def test_changes_of_iam_count(self):
        credentials = {"aws_access_key_id": self.user, "aws_secret_access_key": "secret", "region_name": "us-east-1"}
        iam = boto3.client("iam", endpoint_url=self.bucket.client.meta.endpoint_url, **credentials)
        self.addCleanup(iam.close)
        self.limit("user", self.user, "--requests-per-second", 10)
        with self.taking(0.95):
            for number in range(21):
                iam.create_user(UserName=f"u{number}")

    def test_each_key_of_a_batch_delete_counts(self):
        self.setting("rate-limit.container", "1:5")
        with self.taking(1):
            deleted = self.bucket.delete_objects(Delete={"Objects": [{"Key": f"k{n}"} for n in range(15)]})
        self.assertEqual(len(deleted["Deleted"]), 15)

    def test_a_guests_batch_deletes_count_against_the_bucket(self):
        guest = f"guest{self.name}:bob"
        self.command("user", "create", guest, "--key", "secret", "--role", ".admin")
        allow = {"Effect": "Allow", "Principal": "*", "Action": "s3:DeleteObject"}
        allow["Resource"] = f"arn:aws:s3:::{self.name}/*"
        self.bucket.put_bucket_policy(Policy=json.dumps({"Statement": allow}))
        headers = {"X-Auth-User": guest, "X-Auth-Key": "secret"}
        eventually(lambda: call(self.store.port, "GET", "/auth/v1.0", headers=headers).status == 200, "bob exists")
        bucket = Bucket(connect(self.store, guest, "secret"), self.name)
        self.addCleanup(bucket.client.close)
        self.limit("bucket", f"{self.name}/{self.name}", "--requests-per-second", 5)
        with self.taking(1):
            for _ in range(15):
                self.assertIn("Deleted", bucket.delete_objects(Delete={"Objects": [{"Key": "k"}]}))

    def test_bodies_flow_at_the_rate(self):
        body = os.urandom(6 << 20)
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            entry = tarfile.TarInfo("archived")
            entry.size = len(body)
            tar.addfile(entry, io.BytesIO(body))
        form = self.bucket.client.generate_presigned_post(self.name, "posted")
        upload = {"Key": "parts", "UploadId": self.bucket.create_multipart_upload(Key="parts")["UploadId"]}
        self.limit("bucket", f"{self.name}/{self.name}", "--bytes-per-second", "4MiB")
        with self.taking(0.3):
            self.assertEqual(self.swift("PUT", self.path, body).status, 201)
        with self.taking(3.4):
            etag = self.bucket.upload_part(PartNumber=1, Body=body, **upload)["ETag"]
            self.assertEqual(requests.post(form["url"], form["fields"], files={"file": body}).status_code, 204)
            self.assertIn(
                b"Created: 1", self.swift("PUT", f"/{self.name}?extract-archive=tar", archive.getvalue()).body
            )
        self.bucket.complete_multipart_upload(MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]}, **upload)
        with self.taking(1.95):
            self.assertTrue(self.swift("GET", f"/{self.name}/posted").body == body)
            self.assertTrue(self.bucket.get_object(Key="parts")["Body"].read() == body)

    def begin(self, method, body=None, headers=None):
        """A connection with a request whose response has not been read."""
        connection = http.client.HTTPConnection("127.0.0.1", self.store.port, timeout=60)
        self.addCleanup(connection.close)
        headers = {"X-Auth-Token": self.swift.token} if headers is None else headers
        connection.request(method, self.swift.account + self.path, body, headers)
        return connection

    def test_slow_downloads_cannot_take_the_nodes_memory(self):
        self.swift("PUT", self.path, bytes(4 << 20))
        self.limit("account", self.name, "--bytes-per-second", "64KiB")
        first = self.begin("GET")
        responses = [first.getresponse()] + [self.begin("GET").getresponse() for _ in range(8)]
        self.assertEqual([response.status for response in responses], [200] * 8 + [498])
        first.close()
        repeat_until(200, lambda: self.begin("GET").getresponse())

    def test_parallel_uploads_refuse_no_other_request(self):
        self.setting("rate-limit.longest-wait", 1)
        self.limit("account", self.name, "--bytes-per-second", "128KiB")
        with self.taking(2.9):
            uploads = [self.begin("PUT", bytes(128 << 10)) for _ in range(4)]
            self.assertEqual({self.swift("HEAD").status for _ in range(3)}, {204})
            self.assertLess(max(upload.getresponse().status for upload in uploads), 300)

    def test_anonymous_readers_leave_room_for_the_owner(self):
        self.swift("POST", f"/{self.name}", headers={"X-Container-Read": ".r:*"})
        self.limit("account", self.name)
        before = metric(self.store, "limit_refused_total")
        for _ in range(40):
            self.begin("GET", headers={})
        eventually(lambda: metric(self.store, "limit_refused_total") > before, "readers are refused")
        self.assertEqual(self.swift("HEAD").status, 204)

    def test_strangers_use_up_nothing_and_the_excess_is_refused(self):
        self.setting("rate-limit.longest-wait", 0)
        self.limit("account", self.name)
        for path in [self.path, self.path + "?acl", self.swift.account + self.path] * 3:
            self.assertIn(call(self.store.port, "GET", path).status, (401, 403))
        self.assertEqual(self.swift("GET", self.path).status, 200)
        repeat_until(498, lambda: self.swift("GET", self.path))
        with self.assertRaisesRegex(ClientError, "SlowDown"):
            for _ in range(100):
                self.bucket.list_objects_v2()
        self.assertGreaterEqual(metric(self.store, "limit_refused_total"), 2)
        other = self.store.client()
        self.assertEqual({other("HEAD").status for _ in range(5)}, {204})

    def test_defaults_yield_to_named_limits_and_spare_the_cloud(self):
        self.setting("rate-limit.longest-wait", 0)
        for kind in ("user", "account", "bucket"):
            self.limit(kind, "*")
        repeat_until(498, lambda: self.swift("GET", self.path))

        def images(method, path, body=None, kind="application/octet-stream"):
            headers = {"X-Auth-Token": self.admin, "Content-Type": kind}
            return call(self.store.cloud_port, method, f"/image/v2/images{path}", body, headers)

        image = images("POST", "", json.dumps({"disk_format": "raw", "container_format": "bare"}), "application/json")
        file = f"/{json.loads(image.body)['id']}/file"
        self.assertEqual(images("PUT", file, b"disk").status, 204)
        self.assertEqual({images("GET", file).body for _ in range(5)}, {b"disk"})
        self.setting("rate-limit.exempt", "admin")
        exempt = self.store.client()
        self.assertEqual({exempt("HEAD").status for _ in range(5)}, {204})
        self.limit("user", self.user, "--requests-per-second", 1000)
        self.limit("account", self.name, "--requests-per-second", 1000)
        self.assertEqual({self.swift("HEAD").status for _ in range(5)}, {204})

    def test_an_owner_lifts_only_their_own_limit(self):
        self.setting("rate-limit.longest-wait", 0)
        shown = self.command("bucket", "create", "own", "--requests-per-second", 1, "--bytes-per-second", "1MiB")
        shown = self.command("bucket", "show", shown["name"])
        self.assertEqual((shown["requests_per_second"], shown["bytes_per_second"]), (1, 1 << 20))
        owner = self.store.client()
        repeat_until(498, lambda: owner("PUT", "/own/o", b"x"))
        self.assertEqual(owner("POST", "/own", headers={"X-Container-Meta-Rate-Limit-Bytes": "5"}).status, 400)
        self.assertIsNone(self.command("bucket", "set", "own", "--requests-per-second", "none")["requests_per_second"])
        self.assertEqual({owner("GET", "/own/o").status for _ in range(5)}, {200})
        self.limit("bucket", "admin/own")
        self.assertEqual(owner("POST", "/own", headers={"X-Container-Meta-Rate-Limit-Requests": "999"}).status, 204)
        repeat_until(498, lambda: owner("GET", "/own/o"))

    def test_users_and_projects_of_the_identity_service(self):
        self.setting("rate-limit.longest-wait", 0)
        user = self.identity_user()
        project = self.store.ask("POST", "/v3/projects", self.admin, {"project": {"name": "web"}})[2]["project"]["id"]
        role = self.store.ask("GET", "/v3/roles?name=member", self.admin)[2]["roles"][0]["id"]
        self.store.ask("PUT", f"/v3/projects/{project}/users/{user}/roles/{role}", self.admin)
        token = self.store.token(self.name, "secret", {"project": {"id": project}})

        def put(path):
            return call(self.store.port, "PUT", f"/v1/AUTH_{project}{path}", b"", {"X-Auth-Token": token})

        self.command("quota", "set", "project", "web", "--max-objects", 0)
        self.assertEqual([put("/c").status, put("/c/o").status], [201, 413])
        for subject in [("user", self.name), ("project", "web"), ("bucket", "web/c")]:
            self.command("limit", "set", *subject, "--requests-per-second", 1)
            repeat_until(498, lambda: put("/c"))
            self.command("limit", "unset", *subject)

    def test_an_owner_cannot_lift_the_operators_quotas(self):
        for subject in [("account", self.name), ("bucket", f"{self.name}/{self.name}")]:
            self.assertEqual(self.command("quota", "set", *subject, "--size", "1KiB")["quota"], 1024)
            self.assertEqual(self.swift("POST", headers={"X-Account-Quota-Bytes": "9999"}).status, 403)
            lifted = {"X-Container-Quota-Bytes": "9999", "X-Container-Meta-Quota-Bytes": "9999"}
            self.swift("POST", f"/{self.name}", headers=lifted)
            repeat_until(413, lambda: self.swift("PUT", self.path, bytes(2000)))
            self.assertIsNone(self.command("quota", "set", *subject, "--size", "none")["quota"])
            repeat_until(201, lambda: self.swift("PUT", self.path, bytes(2000)))
        shown = self.command("quota", "show", *subject)
        self.assertEqual(shown, {"bytes": 2000, "quota": None, "objects": 1, "max_objects": None})
        self.command("bucket", "create", "capped", "--max-objects", 9)
        self.assertIn(
            "none (its owner has set 9)",
            ringfort("quota", "show", "bucket", "admin/capped", "--data", self.store.data).stdout,
        )
        self.command("quota", "set", "bucket", "admin/capped", "--max-objects", 3)
        self.assertEqual(self.command("bucket", "show", "capped")["max_objects"], 3)

    def test_bad_input(self):
        for words, problem in {
            "limit set user nobody --requests-per-second 1": "no user nobody",
            "limit set bucket admin/nothing --requests-per-second 1": "no bucket",
            "limit set bucket photos --requests-per-second 1": "ACCOUNT/BUCKET",
            "limit set account admin --requests-per-second 0": "from 1 to",
            "limit set account admin --bytes-per-second 100": "64KiB",
            "limit set account admin": "Give --requests-per-second",
            "limit unset account admin": "has no limit",
            "settings set limit.user.x 1": "not a valid limit",
            "quota set user admin:admin --size 1": "a user has no quota",
            "quota set bucket admin/nothing --size 1": "no bucket",
            "quota show project nothing": "no project",
        }.items():
            done = ringfort(*words.split(), "--data", self.store.data, check=False)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn(problem, done.stderr)

    def test_buckets_have_a_bounded_number_of_series(self):
        def value(name, bucket=self.name, account=f"AUTH_{self.name}"):
            return metric(self.store, f'bucket_{name}{{account="{account}",bucket="{bucket}"}}')

        self.assertIsNone(value("writes_total"))
        self.setting("metrics.buckets", 2)
        self.swift("GET", "/made-up/o")
        self.bucket.put_object(Key="o", Body=b"12345")
        self.swift("GET", self.path)
        self.swift("HEAD", self.path + "-missing")
        for name in ("a%22%0Ab", "third", "fourth"):
            self.assertEqual(self.swift("PUT", f"/{name}").status, 201)
        eventually(lambda: value("writes_total", "", "") == 2 and value("bytes"), "all is counted")
        names = "reads_total writes_total client_errors_total received_bytes_total sent_bytes_total bytes objects"
        self.assertEqual([value(name) for name in names.split()], [2, 1, 1, 5, 5, 5, 1])
        self.assertEqual(value("writes_total", "a%22%0Ab"), 1)

    def test_guessing_is_slowed_for_the_guesser_alone(self):
        self.identity_user()
        for sign_in, success in [(self.store_sign_in, 200), (self.sign_in, 201)]:
            self.assertEqual({sign_in(f"guess {number}", "192.0.2.1").status for number in range(10)}, {401})
            refusal = repeat_until(429, lambda sign_in=sign_in: sign_in(os.urandom(8).hex(), "192.0.2.1"))
            self.assertEqual(sign_in("secret", "192.0.2.2").status, success)
            time.sleep(int(refusal.headers["Retry-After"]))
            self.assertEqual(sign_in("secret", "192.0.2.1").status, success)
        self.assertEqual({self.store_sign_in("outdated", "192.0.2.1").status for _ in range(15)}, {401})
        self.setting("sign-in.attempts", 0)
        self.assertEqual({self.store_sign_in(f"guess {number}", "192.0.2.1").status for number in range(15)}, {401})

    def test_every_way_to_try_a_password_is_slowed(self):
        self.setting("sign-in.attempts", 1)
        user, visitor = self.identity_user(), Visitor(self.store.cloud_port)
        form = visitor.get("")

        def credential(secret):
            identity = {"methods": ["application_credential"], "application_credential": {"id": "x", "secret": secret}}
            return self.post("/auth/tokens", {"auth": {"identity": identity}}, "192.0.2.3")

        def change(old):
            body = {"user": {"original_password": old, "password": "new"}}
            return self.post(f"/users/{user}/password", body, "192.0.2.3")

        for attempt in [
            credential,
            change,
            lambda guess: self.sign_in(guess, "192.0.2.3", "nobody"),
            lambda guess: visitor.submit(form, user=self.name, password=guess),
            lambda guess: visitor.submit(form, user=self.user, password=guess),
        ]:
            refusal = repeat_until(429, lambda attempt=attempt: attempt(os.urandom(8).hex()))
            self.assertIn(b"Too many wrong passwords", refusal.body)
        guesser = connect(self.store, self.user, "guess", retries={"total_max_attempts": 1})
        self.addCleanup(guesser.close)

        def is_slowed():
            with self.assertRaises(guesser.exceptions.ClientError) as caught:
                guesser.list_objects_v2(Bucket=self.name, Prefix=os.urandom(8).hex())
            return "Too many wrong passwords" in str(caught.exception)

        eventually(is_slowed, "signatures are slowed", pause=0)


class ClusterTests(JoinTestCase):
    options = ["--replicate-every", "1"]

    def test_nodes_share_a_limit_also_without_the_first(self):
        self.grow("two", "three")
        self.agree()
        clients = [node.client() for node in self.nodes]
        for client in clients:
            self.addCleanup(client.close)
        repeat_until(201, lambda: clients[0]("PUT", "/c"))
        repeat_until(201, lambda: clients[0]("PUT", "/c/o", bytes(250 << 10)))
        self.assertEqual([metric(node, "limit_reports_total") for node in self.nodes], [0, 0, 0])
        data = self.nodes[1].data
        ringfort("settings", "set", "--data", data, "rate-limit.longest-wait", 0)

        def is_shared():
            # Alone, the third node would never refuse one byte.
            clients[1]("GET", "/c/o")
            return clients[2]("GET", "/c/o", headers={"Range": "bytes=0-0"}).status == 498

        ringfort("limit", "set", "--data", data, "user", "admin:admin", "--bytes-per-second", "64KiB")
        eventually(is_shared, "the third node knows what the second has sent")
        # Until then, the first node may have most replicas.
        ringfort("rebalance", "status", "--data", data, "--watch", "--timeout=150", timeout=180)
        self.nodes[0].kill()
        # Another rate starts without a backlog.
        ringfort("limit", "set", "--data", data, "user", "admin:admin", "--bytes-per-second", "65KiB")
        eventually(is_shared, "another node coordinates")


if __name__ == "__main__":
    unittest.main()
