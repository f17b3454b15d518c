"""A store that replicates buckets to another site, and the tests that any such site must pass."""

import datetime
import hashlib
import http.client
import http.server
import json
import os
import random
import threading
import time
import unittest

import boto3
import botocore.config
import botocore.exceptions

from harness.ringfort import Store, call, ringfort, ringfort_json
from harness.s3 import Bucket
from harness.uploads import PART, Upload
from harness.waiting import eventually

HEADERS = ("ContentType", "CacheControl", "ContentDisposition", "ContentEncoding", "ContentLanguage")
ONCE = botocore.config.Config(retries={"total_max_attempts": 1}, read_timeout=30)


def client(port, access_key, secret):
    keys = {"aws_access_key_id": access_key, "aws_secret_access_key": secret}
    return boto3.client("s3", endpoint_url=f"http://127.0.0.1:{port}", region_name="us-east-1", config=ONCE, **keys)


class Site(Store):
    """A Ringfort that notices new replication rules at once."""

    def __init__(self, add_cleanup, *options, every=1):
        super().__init__()
        self.arguments += [*options, *(("--replicate-every", str(every)) if every else ())]
        add_cleanup(self.remove)
        self.start()
        facts = self.credentials()
        self.access_key, self.secret = facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]
        self.s3 = client(self.port, self.access_key, self.secret)
        add_cleanup(self.s3.close)


def add_remote(site, name, other, *options, port=None, secret=None, check=True):
    """Registers `other`, for the administrator's account unless the options name accounts."""
    path = site.data.parent / "remote-secret"
    path.write_bytes(f"{secret or other.secret}\r\n".encode())
    accounts = () if "--account" in options else ("--account", "admin")
    keys = ("--access-key", other.access_key, "--secret-key-file", path)
    url = f"http://127.0.0.1:{port or other.port}"
    return ringfort("remote", "add", name, url, *keys, *accounts, *options, "--data", site.data, check=check)


def rule(remote, bucket, **more):
    destination = {"Bucket": f"arn:ringfort:replication::{remote}:{bucket}"}
    markers = {"DeleteMarkerReplication": {"Status": "Enabled"}}
    return {"Status": "Enabled", "Priority": 1, "Filter": {}, "Destination": destination} | markers | more


def replicate(bucket, *rules):
    bucket.put_bucket_replication(ReplicationConfiguration={"Role": "", "Rules": list(rules)})


def versioned(s3, name):
    bucket = Bucket(s3, name)
    bucket.create_bucket()
    bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
    return bucket


def contents(bucket, etags=True):
    """For each key: whether it is deleted, its number of delete markers, and its versions, newest first."""
    keys = {}
    for page in bucket.client.get_paginator("list_object_versions").paginate(Bucket=bucket.name):
        for row in page.get("DeleteMarkers", []):
            key = keys.setdefault(row["Key"], {"deleted": False, "markers": 0, "versions": []})
            key["markers"] += 1
            key["deleted"] |= row["IsLatest"]
        for row in page.get("Versions", []):
            key = keys.setdefault(row["Key"], {"deleted": False, "markers": 0, "versions": []})
            named = {"Key": row["Key"], "VersionId": row["VersionId"]}
            found = bucket.get_object(**named)
            for name in "ringfort-origin", "ringfort-source-key":
                found["Metadata"].pop(name, None)
            tags = {tag["Key"]: tag["Value"] for tag in bucket.get_object_tagging(**named)["TagSet"]}
            version = {name: found.get(name) for name in HEADERS} | {"metadata": found["Metadata"], "tags": tags}
            version |= {"body": hashlib.sha256(found["Body"].read()).hexdigest(), "latest": row["IsLatest"]}
            key["versions"].append(version | ({"etag": row["ETag"]} if etags else {}))
    return keys


def listing(bucket):
    """Every version and delete marker, with what must be the same at two sites."""
    pages = bucket.client.get_paginator("list_object_versions").paginate(Bucket=bucket.name)
    rows = [row for page in pages for row in page.get("Versions", []) + page.get("DeleteMarkers", [])]
    return [tuple(row.get(name) for name in ("Key", "VersionId", "IsLatest", "LastModified", "ETag")) for row in rows]


def served(found):
    """What a remote must have of `contents` after interrupted writes.

    Such a write can leave a version that is listed above the current one, or without a current one. At a remote the
    current version is always the newest, and only a delete marker hides it.
    """
    return {
        key: sorted(entry["versions"], key=lambda version: not version["latest"])
        for key, entry in found.items()
        if entry["versions"]
    }


def bodies(bucket, key):
    """Of a key's versions, newest first."""
    rows = [row for row in bucket.list_object_versions(Prefix=key).get("Versions", []) if row["Key"] == key]
    return [bucket.get_object(Key=key, VersionId=row["VersionId"])["Body"].read() for row in rows]


def metric(site, name, remote):
    prefix = f'ringfort_replication_{name}{{remote="{remote}"}} '
    lines = call(site.port, "GET", "/metrics").body.decode().splitlines()
    return next((float(line.removeprefix(prefix)) for line in lines if line.startswith(prefix)), None)


class Relay(http.server.ThreadingHTTPServer):
    """Passes requests on.

    `fault(method, path)` can return a status to respond with, "lose" to drop the response, or a function to call before
    the response is dropped. Without `keeps_ids`, the Ringfort behind it looks like an earlier release.
    """

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def relay(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            fault = self.server.fault(self.command, self.path)
            status, headers, text = fault, [], b""
            if not isinstance(fault, int):
                connection = http.client.HTTPConnection("127.0.0.1", self.server.target, timeout=30)
                connection.request(self.command, self.path, body, dict(self.headers))
                response = connection.getresponse()
                status, headers, text = response.status, response.getheaders(), response.read()
                connection.close()
                self.server.passed.append((self.command, self.path))
                if self.headers.get("x-ringfort-site", "").startswith("link "):
                    self.server.offers.append((body, {"x-ringfort-site": self.headers["x-ringfort-site"]}))
            if callable(fault):
                fault()
            if fault == "lose" or callable(fault):
                self.close_connection = True
                return
            self.send_response_only(status)
            for name, value in headers:
                if name.lower() not in ("content-length", "transfer-encoding", *self.server.hidden):
                    self.send_header(name, value)
            sent = next((value for name, value in headers if name.lower() == "content-length"), "0")
            length = sent if self.command == "HEAD" else str(len(text))
            self.send_header("Content-Length", length)
            self.end_headers()
            self.wfile.write(text)

        do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = relay

    request_queue_size = 128

    def __init__(self, target, keeps_ids=True):
        self.hidden = () if keeps_ids else ("x-ringfort-buckets",)
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.offers = []
        self.target, self.passed, self.fault = target, [], lambda method, path: None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        """The store may close a connection at any time."""


def undo_pointer(site, bucket, key, previous=None):
    """Leaves a key as a crash in its last write would: the version is stored, but the key does not point to it."""
    swift, path = site.client(), f"/{bucket}/{key}?version-id="
    response = swift("PUT", path + previous, b"") if previous else swift("DELETE", path + "null")
    assert response.status < 300, response


def current(bucket):
    keys = [row["Key"] for row in bucket.list_objects_v2().get("Contents", [])]
    return {key: bucket.get_object(Key=key)["Body"].read() for key in keys}


class RemoteTestCase(unittest.TestCase):
    """`self.bucket` is at `self.here`, and `self.copy` at `self.there`, which is the remote `other`."""

    maxDiff = None
    start_other = Site

    @classmethod
    def setUpClass(cls):
        cls.here, cls.there = Site(cls.addClassCleanup), cls.start_other(cls.addClassCleanup)
        add_remote(cls.here, "other", cls.there)

    def setUp(self):
        self.name = self.id().rsplit(".", 1)[1].replace("_", "-")[:50].rstrip("-")
        self.bucket, self.copy = versioned(self.here.s3, self.name), versioned(self.there.s3, self.name)

    def replicate(self, remote="other", **more):
        replicate(self.bucket, rule(remote, self.name, **more))

    def relay(self, keeps_ids=True, back=False, options=("--share-deletes",)):
        """Replicates through a relay: the bucket to its copy, or back."""
        site, other, bucket = (self.there, self.here, self.copy) if back else (self.here, self.there, self.bucket)
        relay = Relay(other.port, keeps_ids)
        self.addCleanup(relay.server_close)
        self.addCleanup(relay.shutdown)
        add_remote(site, self.name, other, *options, port=relay.server_port)
        replicate(bucket, rule(self.name, self.name))
        return relay

    def put(self, key, body=b"x", **options):
        return self.bucket.put_object(Key=key, Body=body, **options)["VersionId"]

    def reports(self, site=None):
        found = ringfort_json("replication", "status", "--data", (site or self.here).data)["destinations"]
        return [report for report in found if report["bucket"] == f"AUTH_admin/{self.name}"]

    def drain(self, site=None, seconds=90):
        def is_idle():
            reports = self.reports(site)
            return reports and not any(report["backlog"] or report["scanning"] for report in reports)

        try:
            eventually(is_idle, "the backlog is empty", seconds, pause=0.3)
        except AssertionError:
            self.fail(f"the backlog does not drain: {self.reports(site)}")

    def await_problem(self, words):
        eventually(lambda: any(words in (report["problem"] or "") for report in self.reports()), words, 60, pause=0.3)

    def verify(self, *options):
        done = ringfort(
            "replication", "verify", f"admin/{self.name}", *options, "--json", "--data", self.here.data, check=False
        )
        self.assertTrue(done.stdout, done.stderr)
        (summary,) = json.loads(done.stdout)["destinations"]
        self.assertEqual(done.returncode, 1 if summary["differences"] else 0)
        return summary

    def status(self, key, **options):
        return self.bucket.head_object(Key=key, **options).get("ReplicationStatus")

    def assert_equal_buckets(self, etags=True):
        self.drain()
        self.assertEqual(contents(self.copy, etags), contents(self.bucket, etags))
        summary = self.verify()
        self.assertEqual((summary["findings"], summary["only_at_remote"]), ([], 0))


class TwoWayTestCase(RemoteTestCase):
    """The bucket and its copy replicate to each other, over links that can be cut."""

    def connect(self):
        self.links = [self.relay(), self.relay(back=True)]

    def cut(self, *links):
        """Cuts these links, and restores the others."""
        for link in self.links:
            status = 503 if link in links else None
            link.fault = lambda method, path, status=status: status

    def converge(self):
        self.cut()
        # A change that is merged at one site is queued there once more.
        for site in (self.here, self.there, self.here):
            self.drain(site)
        # A site shows a date that its clock has not reached as the present.
        now = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
        theirs, ours = (
            [(key, version, is_latest, min(date, now), etag) for key, version, is_latest, date, etag in listing(bucket)]
            for bucket in (self.copy, self.bucket)
        )
        self.assertEqual(theirs, ours)
        self.assertEqual(self.verify()["findings"], [])


class AnyRemoteTests:
    """For a `RemoteTestCase`."""

    def test_versions_arrive_in_order(self):
        self.replicate()
        first = self.put("o", b"1", Tagging="old=1")
        self.put("o", b"2")
        self.bucket.delete_object(Key="o")
        self.put("o", b"3")
        self.put("deleted")
        self.bucket.delete_object(Key="deleted")
        self.put("empty", b"")
        self.put("dir/a b+c%20&?#ü<", os.urandom(1 << 20))
        headers = {"ContentType": "text/plain; charset=utf-8", "CacheControl": "max-age=1", "ContentLanguage": "de"}
        self.put("described", Metadata={"a": "1", "a-b": "two  spaces"}, Tagging="k=a%20b&e=", **headers)
        self.put("full", Metadata={"k": "v" * 2000})
        upload = Upload(self.bucket, "parts", Metadata={"k": "v"}, Tagging="t=1")
        upload.send(1, os.urandom(PART))
        upload.send(3, b"end")
        upload.complete()
        self.assert_equal_buckets()
        self.assertEqual(bodies(self.copy, "o"), [b"3", b"2", b"1"])
        self.assertEqual({self.status("parts"), self.status("o"), self.status("o", VersionId=first)}, {"COMPLETED"})
        self.bucket.put_object_tagging(Key="o", VersionId=first, Tagging={"TagSet": [{"Key": "new", "Value": "2"}]})
        self.bucket.delete_object_tagging(Key="described")
        self.assert_equal_buckets()

    def test_existing_objects_go_below_newer_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Suspended"})
        for key in ("null", "o"):
            self.bucket.put_object(Key=key, Body=b"null")
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.put("o", b"old")
        self.replicate()
        self.put("o", b"new")
        self.drain()
        self.assertEqual((bodies(self.copy, "o"), bodies(self.copy, "null")), ([b"new"], []))
        self.assertIsNone(self.status("null"))
        self.replicate(ExistingObjectReplication={"Status": "Enabled"})
        eventually(lambda: self.status("null") == "COMPLETED", "existing objects are sent")
        self.assert_equal_buckets()
        self.put("null", b"next")
        self.assert_equal_buckets()

    def test_a_repair_restores_the_order_and_keeps_foreign_objects(self):
        self.relay(keeps_ids=False)
        for body in (b"1", b"2", b"3"):
            self.put("o", body)
        for key in ("hidden", "lost", "whole"):
            self.put(key)
        self.drain()
        for key in ("o", "lost"):
            self.copy.delete_object(
                Key=key, VersionId=self.copy.list_object_versions(Prefix=key)["Versions"][-1]["VersionId"]
            )
        self.copy.put_object(Key="foreign", Body=b"theirs")
        self.copy.put_object(Key="hidden", Body=b"theirs")
        found = [(finding["key"], finding["difference"]) for finding in self.verify()["findings"]]
        self.assertEqual(found, [("hidden", "not current"), ("lost", "missing"), ("o", "missing")])
        self.assertEqual(bodies(self.copy, "lost"), [])
        summary = self.verify("--repair")
        self.assertEqual((summary["differences"], summary["keys_queued"], summary["only_at_remote"]), (0, 3, 2))
        wanted = {"o": [b"3", b"2", b"1"], "lost": [b"x"], "hidden": [b"x", b"theirs"], "foreign": [b"theirs"]}
        self.assertEqual({key: bodies(self.copy, key) for key in wanted}, wanted)


class KilledTests:
    """For a `RemoteTestCase`."""

    def write(self, stop, acknowledged, interrupted):
        chance, live = random.Random(1), set()
        while not stop.wait(0.03):
            key, kind = f"key-{chance.randrange(25)}", chance.random()
            body = chance.randbytes(chance.choice((20, 2000, 400_000)))
            try:
                # MinIO makes no delete marker for a key that it does not have, nor a second one.
                if kind < 0.15 and key in live:
                    live.remove(key)
                    self.bucket.delete_object(Key=key)
                elif kind < 0.18:
                    upload = Upload(self.bucket, key)
                    upload.send(1, chance.randbytes(PART))
                    upload.send(2, body)
                    upload.complete()
                else:
                    self.put(key, body, Metadata={"n": str(len(acknowledged))}, Tagging=f"size={len(body)}")
                    acknowledged.append((key, hashlib.sha256(body).hexdigest()))
                    live.add(key)
            except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError) as error:
                if not isinstance(error, botocore.exceptions.EndpointConnectionError):
                    interrupted.add(key)
                time.sleep(0.2)

    def test_both_sites_are_killed_meanwhile(self):
        self.replicate()
        stop, acknowledged, interrupted = threading.Event(), [], set()
        writer = threading.Thread(target=self.write, args=(stop, acknowledged, interrupted))
        writer.start()
        try:
            for victims in ([self.there], [self.here], [self.here, self.there], [self.there], [self.here]):
                time.sleep(4)
                for victim in victims:
                    victim.kill()
                for victim in victims:
                    victim.start()
        finally:
            stop.set()
            writer.join()
        self.assertGreater(len(acknowledged), 30)
        # Until the restarted worker has sent something, its status can be the one from before the kill.
        self.put("after")
        eventually(lambda: self.status("after") == "COMPLETED", "the worker runs again", 90, pause=0.3)
        self.drain()
        here, there = contents(self.bucket), contents(self.copy)
        self.assertEqual(served(there), served(here), f"interrupted: {interrupted}")
        # A kill can leave a surplus delete marker, and MinIO merges adjacent ones.
        fewer = {key for key, found in here.items() if there.get(key, {"markers": 0})["markers"] < found["markers"]}
        self.assertEqual(fewer - interrupted, set())
        self.assertEqual(self.verify()["findings"], [])
        copies = {(key, version["body"]) for key, found in there.items() for version in found["versions"]}
        self.assertEqual(set(acknowledged) - copies, set())
