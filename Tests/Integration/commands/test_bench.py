"""`ringfort bench` against a store, and against an endpoint that fails on purpose."""
# run.py: level=ci part=store

import http.server
import json
import os
import signal
import subprocess
import threading
import time
import unittest
import urllib.parse

from harness.ringfort import BINARY, Store, free_port
from harness.s3 import S3TestCase, connect, environment

NO_KEYS = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}


def start(*arguments, env=NO_KEYS):
    command = [BINARY, "bench", *map(str, arguments)]
    return subprocess.Popen(command, env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)


def bench(*arguments, env=NO_KEYS):
    """The exit status, the output and the error output."""
    with start(*arguments, env=env) as process:
        try:
            output, errors = process.communicate(timeout=300)
        finally:
            process.kill()
    return process.returncode, output, errors


class BenchTests(S3TestCase):
    uses_admin_account = True

    def report(self, *arguments):
        status, output, errors = bench(*arguments, "--json", "--duration", "1h", env=environment(self.store))
        self.assertEqual(status, 0, errors)
        return json.loads(output)

    def buckets(self):
        return [bucket["Name"] for bucket in self.s3.list_buckets()["Buckets"]]

    def test_all_loads_run_and_leave_nothing(self):
        before = self.buckets()
        report = self.report("--size", "0,1100KiB", "--concurrency", 3, "--requests", 6, "--objects", 2)
        self.assertEqual((report["cleaned_up"], report["interrupted"], report["failures"]), (True, False, []))
        counts = {}
        for result in report["results"]:
            load = result["load"], result["size"]
            counts[load] = counts.get(load, 0) + result["requests"]
            self.assertEqual((result["errors"], result["concurrency"]), (0, 3))
            latencies = list(result["latency_ms"].values())
            self.assertEqual(latencies, sorted(latencies))
            self.assertAlmostEqual(result["requests_per_second"], result["requests"] / result["seconds"], places=2)
        expected = {(load, size): 6 for load in ("put", "get", "mixed") for size in (0, 1100 << 10)}
        self.assertEqual(counts, expected | {("list", 0): 6})
        self.assertEqual(self.buckets(), before)

    def test_a_versioned_bucket_keeps_only_what_it_had(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.put("ringfort-bench-mine/0")
        before = self.bucket.list_object_versions()["Versions"]
        report = self.report(
            "mixed", "--bucket", self.name, "--size", 1, "--requests", 9, "--read-percent", 0, "--objects", 1
        )
        self.assertEqual([(row["operation"], row["requests"]) for row in report["results"]], [("PUT", 9)])
        after = self.bucket.list_object_versions()
        self.assertEqual((after["Versions"], after.get("DeleteMarkers")), (before, None))

    def test_ctrl_c_cleans_up_and_spares_foreign_objects(self):
        arguments = ["put", "--bucket", self.name, "--size", 1, "--concurrency", 1, "--duration", "1h", "--json"]
        with start(*arguments, env=environment(self.store)) as process:
            try:
                deadline = time.monotonic() + 120
                while len(keys := self.keys()) < 3:
                    self.assertLess(time.monotonic(), deadline)
                    time.sleep(0.05)
                prefix = keys[0].partition("/")[0]
                foreign = [f"{prefix}/01", f"{prefix}/999999999", f"{prefix}/notes"]
                for key in foreign:
                    self.put(key)
                process.send_signal(signal.SIGINT)
                output, _ = process.communicate(timeout=120)
            finally:
                process.kill()
        report = json.loads(output)
        self.assertEqual((process.returncode, report["interrupted"], report["cleaned_up"]), (130, True, True))
        self.assertGreaterEqual(report["results"][0]["requests"], 3)
        self.assertEqual(self.keys(), foreign)

    def test_a_bucket_with_default_retention_is_refused(self):
        self.s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        rule = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}}
        self.s3.put_object_lock_configuration(Bucket="locked", ObjectLockConfiguration=rule)
        status, _, errors = bench("--data", self.store.data, "--bucket", "locked")
        self.assertEqual(status, 1)
        self.assertIn("default retention", errors)
        self.assertNotIn("Versions", self.s3.list_object_versions(Bucket="locked"))

    def test_wrong_settings_are_named(self):
        data = ["--data", self.store.data]
        for arguments, status, message in [
            ([], 64, "No endpoint"),
            (["--endpoint", f"http://127.0.0.1:{self.store.port}"], 64, "No keys"),
            ([*data, "--endpoint", "ftp://127.0.0.1"], 64, "http or https"),
            ([*data, "--size", "4KiB,"], 64, "--size"),
            ([*data, "--size", "6GiB"], 64, "--size"),
            ([*data, "--concurrency", 0], 64, "--concurrency"),
            ([*data, "--duration", "nan"], 64, "--duration"),
            ([*data, "--bucket", "a/b"], 64, "bucket or region name"),
            ([*data, "--bucket", "missing"], 1, "404 NoSuchBucket"),
            ([*data, "--access-key", "nobody"], 1, "403 InvalidAccessKeyId"),
            ([*data, "--endpoint", f"http://127.0.0.1:{free_port()}"], 1, "cannot connect"),
        ]:
            with self.subTest(message):
                result = bench(*arguments)
                self.assertEqual(result[0], status, result)
                self.assertIn(message, result[2])
                self.assertNotIn("Cleanup failed", result[2])


class TLSTests(unittest.TestCase):
    def test_https_needs_a_trusted_certificate(self):
        store = Store()
        self.addCleanup(store.remove)
        store.arguments.append("--tls")
        store.start()
        status, output, errors = bench("get", "--data", store.data, "--size", "4KiB", "--objects", 2, "--requests", 4)
        self.assertEqual(status, 0, errors)
        self.assertRegex(output, r"P99 MS.*\nget +4.0 KiB +16 .* 0\n")
        untrusting = environment(store)
        del untrusting["AWS_CA_BUNDLE"]
        status, _, errors = bench(env=untrusting)
        self.assertEqual(status, 1)
        self.assertIn("certificate", errors)
        s3 = connect(store)
        self.addCleanup(s3.close)
        self.assertEqual(s3.list_buckets()["Buckets"], [])


class Faulty(http.server.BaseHTTPRequestHandler):
    """A bucket without versions that lists two keys a page, refuses every third object and returns wrong bytes."""

    protocol_version = "HTTP/1.1"

    def respond(self, status, body=""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    @property
    def key(self):
        return self.path.partition("/scratch/")[2]

    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if int(self.key.rpartition("/")[2]) % 3 == 2:
            return self.respond(503, "<Error><Code>SlowDown</Code></Error>")
        self.server.keys.add(self.key)
        self.respond(200)

    def do_GET(self):
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)
        if self.key:
            return self.respond(200, "x")
        if "list-type" not in query:
            return self.respond(403 if any(word in self.path for word in self.server.forbidden) else 501)
        keys = [key for key in sorted(self.server.keys) if key > query.get("continuation-token", [""])[0]]
        page = "".join(f"<Contents><Key>{key}</Key></Contents>" for key in keys[:2])
        if len(keys) > 2:
            page += f"<IsTruncated>true</IsTruncated><NextContinuationToken>{keys[1]}</NextContinuationToken>"
        self.respond(200, f"<ListBucketResult>{page}</ListBucketResult>")

    def do_DELETE(self):
        if self.key.endswith(self.server.undeletable):
            return self.respond(403, "<Error><Code>AccessDenied</Code></Error>")
        self.server.keys.discard(self.key)
        self.respond(200)

    def log_message(self, *_):
        pass


class FaultyEndpointTests(unittest.TestCase):
    def setUp(self):
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Faulty)
        self.server.keys, self.server.undeletable, self.server.forbidden = {"foreign"}, (), ()
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)

    def bench(self, *arguments):
        keys = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
        place = ["--endpoint", f"http://127.0.0.1:{self.server.server_port}", "--bucket", "scratch"]
        return bench(*arguments, *place, "--size", 1, "--concurrency", 2, "--duration", "1h", env=NO_KEYS | keys)

    def test_errors_are_counted_and_shown(self):
        status, output, errors = self.bench("get", "put", "--objects", 1, "--requests", 15, "--json")
        self.assertEqual(status, 1)
        self.assertIn("20 requests failed", errors)
        get, put = json.loads(output)["results"]
        self.assertEqual((get["error_kinds"], get["latency_ms"]["p50"]), ({"wrong content": 15}, None))
        self.assertEqual((put["requests"], put["error_kinds"]), (10, {"503 SlowDown": 5}))
        self.assertEqual(self.server.keys, {"foreign"})
        self.assertIn("1 failed: 503 SlowDown", self.bench("put", "--requests", 3)[1])

    def test_no_load_runs_where_objects_cannot_be_deleted(self):
        self.server.undeletable = ("/0",)
        status, output, errors = self.bench("put", "--json")
        self.assertEqual((status, json.loads(output)["cleaned_up"]), (1, False))
        (left,) = self.server.keys - {"foreign"}
        self.assertIn(f"left in s3://scratch/{left[:-1]}: 403 AccessDenied", errors)

    def test_one_object_that_cannot_be_deleted_does_not_keep_the_others(self):
        self.server.undeletable = ("/1",)
        status, _, errors = self.bench("put", "--requests", 9)
        self.assertEqual(status, 1)
        self.assertIn("Cleanup failed", errors)
        self.assertEqual(sorted(key.rpartition("/")[2] for key in self.server.keys), ["1", "foreign"])

    def test_nothing_is_written_with_a_key_that_could_not_clean_up(self):
        for word, step in (("version", "list the bucket"), ("object-lock", "read the bucket's object lock")):
            self.server.forbidden = (word,)
            status, _, errors = self.bench("put", "--requests", 1)
            self.assertEqual((status, self.server.keys), (1, {"foreign"}))
            self.assertIn(f"Cannot {step}", errors)


if __name__ == "__main__":
    unittest.main()
