"""`bucket set --storage-policy` converts a bucket in place, and clients see no change."""
# run.py: level=ci part=s3

import contextlib
import http.client
import json
import os
import socket
import pathlib
import shutil
import unittest

import botocore.auth
import botocore.awsrequest
import requests

from harness.barriers import run_workers, sync_replicas
from harness.ringfort import Store, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.uploads import Upload
from harness.waiting import eventually
from s3_api.test_bucket_snapshot_access import SOURCE, SnapshotTestCase, headers, read
from s3_api.test_kept_records import CUSTOMER, TAGS, contents

# Its fragments have files of their own.
SIZE = 1_200_000


class ConversionTests(SnapshotTestCase):
    maxDiff = None
    uses_admin_account = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name, *options in (
            ("coded", "--erasure", "2+1"),
            ("pair", "--replicas", 2),
            ("four", "--replicas", 4),
            ("loose", "--consistency", "eventual"),
        ):
            cls.command("policy", "create", name, *options)

    @classmethod
    def command(cls, *words, **options):
        return ringfort(*words, "--data", cls.store.data, **options)

    def make_container(self):
        name = self.id().rsplit(".", 1)[1].replace("_", "-")[:40].rstrip("-")
        self.s3.create_bucket(Bucket=name)
        return "/" + name

    def shown(self, name=None):
        return json.loads(self.command("bucket", "show", name or self.name, "--json").stdout)

    def start(self, policy):
        self.command("bucket", "set", self.name, "--storage-policy", policy, "--no-wait")

    def convert(self, policy):
        self.start(policy)
        run_workers(self.store, "bucket-conversion")
        shown = self.shown()
        self.assertEqual((shown["storage_policy"], shown.get("conversion")), (policy, None))

    def refusal(self, *words):
        done = self.command(*words, check=False)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr

    def files(self):
        """The sizes of the bodies and fragments on the devices, by inode."""
        sync_replicas(self.store)
        return {(info := path.stat()).st_ino: info.st_size for path in self.store.data.glob("devices/*/blobs/*/*")}

    def meter(self):
        """A function that sums the files written from now on. Other tests' garbage goes, or stays as larger spares."""
        sync_replicas(self.store)
        earlier = set(self.store.data.glob("devices/*/blobs/*/*"))

        def total():
            sync_replicas(self.store)
            sizes = {}
            for path in set(self.store.data.glob("devices/*/blobs/*/*")) - earlier:
                with contextlib.suppress(FileNotFoundError):
                    info = path.stat()
                    sizes[info.st_ino] = info.st_size
            return sum(size for size in sizes.values() if size < 2 * SIZE)

        return total

    def copies(self, key, bucket=None):
        found = json.loads(self.command("object", "where", f"AUTH_admin/{bucket or self.name}/{key}", "--json").stdout)
        return len(found.get("shared", []))

    def test_every_kind_of_record_moves_there_and_back(self):
        stored = self.meter()
        self.put("null", os.urandom(SIZE))
        self.bucket.put_object_tagging(Key="null", Tagging=TAGS)
        self.put("kept", os.urandom(SIZE))
        self.put("small", b"small")
        view, fork = self.take(), self.fork(snapshot="one")
        self.bucket.delete_object(Key="kept")
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.put("customer", os.urandom(SIZE), **CUSTOMER)
        self.put("secret", os.urandom(SIZE), ServerSideEncryption="AES256", ChecksumAlgorithm="SHA256")
        for _ in range(2):
            self.put("versions", os.urandom(SIZE), Metadata={"k": "v"}, Tagging="a=b")
        self.bucket.copy_object(Key="copy", CopySource=f"{self.name}/versions")
        finished, unfinished = Upload(self.bucket, "parts"), Upload(self.bucket, "unfinished")
        finished.send(1, os.urandom(SIZE))
        finished.complete()
        unfinished.send(1, part := os.urandom(SIZE))
        # The copy shares its bytes.
        bodies = 8 * SIZE

        def state():
            used = self.client("HEAD", self.container).headers["X-Container-Bytes-Used"]
            return [contents(bucket) for bucket in (self.bucket, view, fork)], used

        def assert_size(factor):
            def is_right():
                return factor <= stored() / bodies < factor + 0.05

            eventually(is_right, f"the bodies take {factor} times their size")

        before = state()
        assert_size(3)
        for policy, factor in (("coded", 1.5), ("pair", 2), ("Policy-0", 3)):
            self.convert(policy)
            self.assertEqual(state(), before)
            assert_size(factor)
        self.convert("coded")
        unfinished.complete()
        self.assertTrue(read(self.bucket, "unfinished") == part)
        self.command("verify", f"AUTH_admin/{self.name}")

    def test_new_uploads_use_the_policy_at_once(self):
        body = os.urandom(SIZE)
        self.put("old", body)
        self.command("workers", "pause", "bucket-conversion")
        self.addCleanup(self.command, "workers", "resume", "bucket-conversion")
        self.start("pair")
        self.assertEqual(self.shown()["conversion"], {"bytes": 0, "total_bytes": SIZE})
        self.put("s3", body)
        self.assertEqual(self.client("PUT", f"{self.container}/swift", body).status, 201)
        self.bucket.copy_object(Key="copy", CopySource=f"{self.name}/old")
        self.assertEqual([self.copies(key) for key in ("old", "s3", "swift", "copy")], [0, 2, 2, 2])
        self.assertEqual(self.client("HEAD", self.container).headers["X-Storage-Policy"], "pair")
        for policy, status in (("pair", 202), ("Policy-0", 409)):
            self.assertEqual(self.client("PUT", self.container, headers={"X-Storage-Policy": policy}).status, status)
        self.assertIn("uses pair", self.refusal("policy", "delete", "pair", "--yes"))

        # Reversed before it has moved anything.
        self.start("Policy-0")
        self.command("workers", "resume", "bucket-conversion")
        self.command("bucket", "set", self.name, "--storage-policy", "Policy-0", "--no-wait")
        run_workers(self.store, "bucket-conversion")
        for key in ("s3", "swift", "copy"):
            self.assertEqual((self.copies(key), read(self.bucket, key) == body), (0, True))

    def test_an_upload_that_outlasts_it_moves_too(self):
        body = os.urandom(SIZE)
        slow = http.client.HTTPConnection("127.0.0.1", self.store.port, timeout=60)
        self.addCleanup(slow.close)
        headers = {"X-Auth-Token": self.client.token, "Content-Length": SIZE, "Expect": "100-continue"}
        slow.request("PUT", f"{self.client.account}{self.container}/slow", headers=headers)
        self.assertIn(b" 100 ", slow.sock.recv(1000))
        self.convert("pair")
        slow.send(body)
        self.assertEqual(slow.getresponse().status, 201)
        run_workers(self.store, "bucket-conversion")
        self.assertEqual((self.copies("slow"), read(self.bucket, "slow") == body), (2, True))

    def test_a_download_of_a_copy_outlasts_it(self):
        # The copy has a link for each part. The first is longer than the buffers, so the second is opened late.
        parts = [os.urandom(24 << 20), os.urandom(SIZE)]
        earlier, upload = self.files(), Upload(self.bucket, "parts")
        for number, part in enumerate(parts, 1):
            upload.send(number, part)
        upload.complete()
        for key in ("moved", "replaced"):
            self.bucket.copy_object(Key=key, CopySource=f"{self.name}/parts")

        def download(key):
            slow = http.client.HTTPConnection("127.0.0.1", self.store.port, timeout=60)
            self.addCleanup(slow.close)
            slow.connect()
            slow.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 18)
            path = f"{self.client.account}{self.container}/{key}"
            slow.request("GET", path, headers={"X-Auth-Token": self.client.token})
            return slow.getresponse()

        moved, replaced = download("moved"), download("replaced")
        links = self.files().items() - earlier.items()
        second = {(inode, size) for inode, size in links if size < 2 * SIZE}
        self.assertEqual(len(second), 3)
        # The same ETag, but other bytes on the disks.
        self.put("replaced", b"".join(parts), ServerSideEncryption="AES256")
        self.convert("pair")
        eventually(lambda: not second & self.files().items(), "the second part is freed")
        self.assertTrue(moved.read() == b"".join(parts))
        self.assertRaises(http.client.IncompleteRead, replaced.read)

    def test_the_time_of_the_bytes_stays_after_a_post(self):
        def written():
            url = f"{self.s3.meta.endpoint_url}/{self.name}/o?versionId=null&x-ringfort-stored"
            request = botocore.awsrequest.AWSRequest("HEAD", url)
            botocore.auth.S3SigV4Auth(self.s3._get_credentials(), "s3", "us-east-1").add_auth(request)
            return requests.head(url, headers=dict(request.headers), timeout=60).headers["x-ringfort-written"]

        def post():
            self.client("POST", f"{self.container}/o")
            return self.bucket.head_object(Key="o")["LastModified"].timestamp()

        self.put("o", os.urandom(SIZE))
        before = written()
        eventually(lambda: post() > int(before), "it is modified in a later second")
        self.convert("pair")
        self.assertEqual(written(), before)

    def test_a_transfer_keeps_the_bodies_in_the_policy(self):
        self.command("user", "create", "giver:ann", "--key", "k", "--role", ".admin")
        giver = connect(self.store, "giver:ann", "k")
        self.addCleanup(giver.close)
        giver.create_bucket(Bucket="parent")
        url = f"{giver.meta.endpoint_url}/parent?ringfort-storage-policy"
        request = botocore.awsrequest.AWSRequest("PUT", url, headers={"x-ringfort-storage-policy": "pair"})
        botocore.auth.S3SigV4Auth(giver._get_credentials(), "s3", "us-east-1").add_auth(request)
        requests.put(url, headers=dict(request.headers), timeout=60).raise_for_status()
        # A fork has its parent's policy, and no conversion that would move its bodies again.
        with headers(giver, {SOURCE: "parent"}):
            giver.create_bucket(Bucket="given")
        giver.put_object(Bucket="given", Key="o", Body=(body := os.urandom(SIZE)))
        self.command("bucket", "transfer", "giver/given", "--to", "admin", timeout=180)
        self.addCleanup(giver.delete_bucket, Bucket="parent")
        self.addCleanup(self.s3.delete_bucket, Bucket="given")
        self.addCleanup(self.s3.delete_object, Bucket="given", Key="o")
        self.assertEqual(self.shown("given")["storage_policy"], "pair")
        self.assertEqual((self.copies("o", "given"), read(Bucket(self.s3, "given"), "o") == body), (2, True))

    def test_a_transition_leaves_nothing_and_stays_in_its_class(self):
        stored = self.meter()
        self.put("whole", os.urandom(SIZE))
        upload = Upload(self.bucket, "parts")
        upload.send(1, os.urandom(SIZE))
        upload.complete()

        def used():
            return self.client("HEAD", self.container).headers["X-Container-Bytes-Used"]

        before = used()
        rule = {"Status": "Enabled", "Filter": {}, "Transitions": [{"Date": "2020-01-01", "StorageClass": "CODED"}]}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        run_workers(self.store, "lifecycle")
        self.assertEqual({row["StorageClass"] for row in self.bucket.list_objects_v2()["Contents"]}, {"CODED"})
        self.assertEqual(used(), before)
        eventually(lambda: stored() == 3 * SIZE, "the replicas are freed")
        self.convert("pair")
        self.assertEqual(stored(), 3 * SIZE)

    def test_a_transition_takes_the_records_out_of_the_earlier_class(self):
        def policy_of_part():
            (part,) = json.loads(self.client("GET", f"{self.container}/o?multipart-manifest=get").body)
            return ("Policy-0", "coded", "pair")[int(part["name"].rsplit("\0", 1)[1])]

        self.put("o", b"body", StorageClass="PAIR")
        self.assertEqual(policy_of_part(), "pair")
        rule = {"Status": "Enabled", "Filter": {"ObjectSizeGreaterThan": 1}}
        rule["Transitions"] = [{"Date": "2020-01-01", "StorageClass": "CODED"}]
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        run_workers(self.store, "lifecycle")
        self.assertEqual(self.bucket.head_object(Key="o")["StorageClass"], "CODED")
        self.assertEqual((policy_of_part(), read(self.bucket, "o")), ("coded", b"body"))

    def test_a_paced_conversion_shows_its_progress(self):
        for number in range(6):
            self.put(str(number), os.urandom(SIZE))
        self.command("workers", "pace", "bucket-conversion", SIZE // 2)
        self.addCleanup(self.command, "workers", "pace", "bucket-conversion", 0)
        self.start("pair")
        moved = eventually(lambda: self.shown().get("conversion", {"bytes": 6 * SIZE})["bytes"], "it shows progress")
        self.assertLess(moved, 6 * SIZE)
        self.command("workers", "pace", "bucket-conversion", 0)
        run_workers(self.store, "bucket-conversion")

    def test_a_new_bucket_starts_in_its_policy(self):
        self.command("bucket", "create", "born-coded", "--storage-policy", "coded")
        self.addCleanup(Bucket(self.s3, "born-coded").delete_bucket)
        self.assertEqual(self.shown("born-coded")["storage_policy"], "coded")
        self.assertIn("Policy-0, coded", self.refusal("bucket", "create", "other", "--storage-policy", "none"))

    def test_doctor_reports_a_policy_that_is_raised_above_the_records(self):
        def finding():
            found = json.loads(self.command("doctor", "--json", check=False).stdout)["findings"]
            return [each for each in found if each["check"] == "records-below-policy"]

        for policy in ("records", "bodies"):
            self.command("policy", "create", policy, "--replicas", 1)
        self.command("bucket", "create", "raised", "--storage-policy", "records")
        self.addCleanup(Bucket(self.s3, "raised").delete_bucket)
        self.command("bucket", "set", "raised", "--storage-policy", "bodies", "--no-wait")
        run_workers(self.store, "bucket-conversion")
        self.assertEqual(finding(), [])
        self.command("policy", "set", "bodies", "--replicas", 2, "--yes")
        (found,) = eventually(finding, "doctor reports the bucket")
        self.assertIn("AUTH_admin/raised", found["message"])
        self.assertIn("`ringfort policy set records --replicas 2`", found["fix"])
        self.command("policy", "set", "records", "--replicas", 2, "--yes")
        eventually(lambda: not finding(), "the finding ends")
        sync_replicas(self.store)

    def test_refusals_and_a_stalled_conversion(self):
        change = ("bucket", "set", self.name, "--storage-policy")
        self.assertIn("eventual consistency", self.refusal(*change, "loose"))
        self.assertIn("`ringfort policy set Policy-0 --replicas 4`", self.refusal(*change, "four"))
        user = self.user("writer", self.on_bucket("s3:*"))
        self.send("PUT", status=403, by=user, subresource="ringfort-storage-policy")
        self.assertEqual(self.shown()["storage_policy"], "Policy-0")

        earlier = self.files()
        self.put("damaged", os.urandom(SIZE))
        damaged = self.files().keys() - earlier.keys()
        self.put("sound", os.urandom(SIZE))
        for path in self.store.data.glob("devices/*/blobs/*/*"):
            if path.stat().st_ino in damaged:
                with path.open("r+b") as file:
                    file.write(b"damage")
        self.start("pair")
        self.command("workers", "run", "bucket-conversion", "--wait", check=False)
        self.assertIn("damaged cannot be read", self.refusal(*change, "pair"))
        self.assertIn("conversion-stalled", self.command("doctor", "--json", check=False).stdout)
        self.assertEqual(self.copies("sound"), 2)
        self.put("damaged", b"replaced")
        run_workers(self.store, "bucket-conversion")
        self.assertNotIn("conversion", self.shown())


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class SpaceTests(unittest.TestCase):
    def test_a_conversion_that_would_not_fit_is_refused(self):
        store, size = Store(), 600 << 20
        self.addCleanup(store.remove)
        disk = store.scratch / "small"
        disk.mkdir()
        store.arguments += ["--replicas", "2", "--device", f"{disk}/a", "--device", f"{disk}/b"]
        # The mount exists only for the server.
        mount = f'mount -t tmpfs -o size={size} none {disk}; mkdir {disk}/a {disk}/b; exec "$@"'
        store.prefix = ["unshare", "-m", "sh", "-ec", mount, "-"]
        store.start()

        def change(bucket, policy):
            return ringfort("bucket", "set", bucket, "--storage-policy", policy, "--data", store.data, check=False)

        ringfort("policy", "create", "single", "--replicas", 1, "--data", store.data)
        for bucket in ("files", "shrinking"):
            ringfort("bucket", "create", bucket, "--data", store.data)
        self.assertEqual(change("files", "single").returncode, 0)
        for number in range(20):
            self.assertEqual(store.client()("PUT", f"/files/{number}", bytes(2 << 20)).status, 201)
        self.assertEqual(store.client()("PUT", "/shrinking/large", bytes(40 << 20)).status, 201)
        # Besides the reserve, there is room for the share of either device, but not for both.
        ballast = pathlib.Path(f"/proc/{store.process.pid}/root{disk}/ballast")
        with ballast.open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(ballast.parent).free - size // 10 - (30 << 20))

        def free():
            return {device["free_bytes"] for device in ringfort_json("status", "--data", store.data)["devices"]}

        eventually(lambda: free() == {shutil.disk_usage(ballast.parent).free}, "the devices have measured their space")
        self.assertIn("would not fit", change("files", "Policy-0").stderr)
        # The new copy is written before the old ones are freed.
        self.assertIn("would not fit", change("shrinking", "single").stderr)
        self.assertEqual(store.client()("HEAD", "/files").headers["X-Storage-Policy"], "single")
