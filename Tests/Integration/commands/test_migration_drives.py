"""`ringfort migrate DIRECTORY` on the drives that real MinIOs of three years have written."""
# run.py: level=ci part=s3

import base64
import datetime
import hashlib
import json
import random
import shutil
import subprocess
import unittest

from botocore.exceptions import ClientError
from harness import minio
from harness.operating import Server, run, s3_client, scratch_directory, sourced

ROOT = ("old-root", "old-root-secret")
KMS = {"MINIO_KMS_SECRET_KEY": "key:" + base64.b64encode(bytes(range(32))).decode()}
HEADERS = ["ETag", "ContentType", "CacheControl", "Metadata", "LastModified", "DeleteMarker"]
HEADERS += ["ObjectLockMode", "ObjectLockRetainUntilDate", "ObjectLockLegalHoldStatus"]


def content(size):
    return random.Random(size).randbytes(size)


def policy(resource, **more):
    statement = {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": [f"arn:aws:s3:::{resource}"], **more}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def files(directories):
    paths = (path for directory in directories for path in directory.rglob("*") if path.is_file())
    return {path: hashlib.md5(path.read_bytes()).hexdigest() for path in paths}


def flip(path, offset):
    data = bytearray(path.read_bytes())
    data[offset] ^= 1
    path.write_bytes(data)


@unittest.skipUnless(
    all(minio.RELEASES.values()) and minio.CLIENT, "needs the MinIOs of scripts/install-dependencies ci"
)
class DriveTests(unittest.TestCase):
    maxDiff = None

    def start(self, year, drives, **options):
        self.scratch = scratch_directory(self.addCleanup)
        self.minio = minio.Server(self.scratch, self.addCleanup, *ROOT, minio.RELEASES[year], drives, **options)
        self.drives = self.minio.drives
        self.old = s3_client(self.minio.port, *ROOT)
        self.store = Server(self.addCleanup, self.scratch).start()
        keys = sourced(self.store.data / "credentials.env")
        self.new = s3_client(self.store.port, keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"])
        self.written = []
        self.old.create_bucket(Bucket="files")

    def mc(self, *words):
        variables = {"HOME": self.scratch, "MC_HOST_old": f"http://{':'.join(ROOT)}@127.0.0.1:{self.minio.port}"}
        subprocess.run([minio.CLIENT, *words], env=variables, capture_output=True, check=True)

    def put(self, bucket, key, size, **more):
        version = self.old.put_object(Bucket=bucket, Key=key, Body=content(size), **more).get("VersionId")
        self.written.append({"Bucket": bucket, "Key": key} | ({"VersionId": version} if version else {}))

    def migrate(self, *words, status=0, **variables):
        variables |= {"HOME": self.scratch, "MINIO_ROOT_USER": ROOT[0], "MINIO_ROOT_PASSWORD": ROOT[1]}
        done = run("migrate", *words, "--data", self.store.data, "--yes", **variables)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def fill(self, last_part=3):
        self.put("files", "a", 10, Metadata={"color": "red"}, Tagging="a=b+c&d=e%2F", CacheControl="no-cache")
        for size, key in enumerate(["empty", "a/hidden", "a-b", "ü ß/+%", "b/c"]):
            self.put("files", key, size, ChecksumAlgorithm="SHA256", ContentType="image/png")
        self.put("files", "b/", 0)
        self.put("files", "blocks", 2_500_001)
        place = {"Bucket": "files", "Key": "parts"}
        self.written.append(place)
        place = place | {"UploadId": self.old.create_multipart_upload(**place)["UploadId"]}
        parts = [
            {"PartNumber": number, "ETag": self.old.upload_part(**place, PartNumber=number, Body=content(size))["ETag"]}
            for number, size in ((1, (5 << 20) + 1), (last_part, 1000))
        ]
        self.old.complete_multipart_upload(**place, MultipartUpload={"Parts": parts})
        self.old.put_bucket_policy(Bucket="files", Policy=policy("files/b/*", Principal={"AWS": ["*"]}))
        self.old.put_bucket_tagging(Bucket="files", Tagging={"TagSet": [{"Key": "team", "Value": "blue"}]})
        self.mc("ilm", "rule", "add", "--expire-days", "300", "old/files")

        self.old.create_bucket(Bucket="history")
        # The copy of this null version has another id, so only the listing shows it.
        self.old.put_object(Bucket="history", Key="note", Body=b"1")
        self.old.put_bucket_versioning(Bucket="history", VersioningConfiguration={"Status": "Enabled"})
        for size in (2, 300_000):
            self.put("history", "note", size)
        self.old.delete_object(Bucket="history", Key="note")
        self.old.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        until = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=1)
        lock = {"ObjectLockMode": "COMPLIANCE", "ObjectLockRetainUntilDate": until, "ObjectLockLegalHoldStatus": "ON"}
        self.put("locked", "deed", 3, **lock)

        (self.scratch / "a.json").write_text(policy("files/a"))
        self.mc("admin", "user", "add", "old", "reader", "secret-of-reader")
        self.mc("admin", "group", "add", "old", "readers", "reader")
        self.mc("admin", "policy", "attach", "old", "readonly", "--group", "readers")
        keys = ("--access-key", "limited", "--secret-key", "secret-of-limited", "--policy", self.scratch / "a.json")
        self.mc("admin", "user", "svcacct", "add", "old", "reader", *keys)

    def state(self, client, port):
        """What clients see."""
        found = {}
        for place in self.written:
            response = client.get_object(**place)
            headers = {name: response.get(name) for name in HEADERS}
            tags = sorted((tag["Key"], tag["Value"]) for tag in client.get_object_tagging(**place)["TagSet"])
            found[str(place)] = headers, tags, hashlib.md5(response["Body"].read()).hexdigest()
        history = client.list_object_versions(Bucket="history")
        found["history"] = [row["Size"] for row in history["Versions"]], history["DeleteMarkers"][0]["IsLatest"]
        found["tags"] = client.get_bucket_tagging(Bucket="files")["TagSet"]
        found["expiry"] = client.get_bucket_lifecycle_configuration(Bucket="files")["Rules"][0]["Expiration"]
        for user in ("reader", "limited"):
            for key in ("a", "a-b"):
                try:
                    found[user, key] = s3_client(port, user, f"secret-of-{user}").get_object(Bucket="files", Key=key)[
                        "ETag"
                    ]
                except ClientError as error:
                    found[user, key] = error.response["Error"]["Code"]
        return found

    def fill_and_stop(self):
        self.fill()
        self.expected = self.state(self.old, self.minio.port)
        self.assertEqual(self.expected["limited", "a-b"], "AccessDenied")
        self.minio.kill()

    def test_one_drive_is_unchanged_until_its_files_are_deleted(self):
        self.start(2025, 1)
        self.assertIn("a MinIO is running", self.migrate(*self.drives, status=1))
        self.fill_and_stop()
        (self.drives[0] / "files/a/notes.txt").write_text("not MinIO's")
        before = files(self.drives)
        self.migrate(*self.drives)
        self.assertEqual(self.state(self.new, self.store.port), self.expected)
        self.assertEqual(files(self.drives), before)

        self.migrate(*self.drives, "--delete-source")
        self.assertEqual(list(files(self.drives)), [self.drives[0] / "files/a/notes.txt"])
        self.assertEqual(self.state(self.new, self.store.port), self.expected)

    def workers(self, *words):
        return run("workers", words[0], "bucket-fill", *words[1:], "--data", self.store.data)

    def listings(self):
        def rows(call, **query):
            pages = self.new.get_paginator(call).paginate(**query, PaginationConfig={"PageSize": 2})
            fields = ("Key", "Prefix", "Size", "ETag", "LastModified", "VersionId", "IsLatest")
            kinds = ("Contents", "CommonPrefixes", "Versions", "DeleteMarkers")
            return [
                [row.get(name) for name in fields] for page in pages for kind in kinds for row in page.get(kind, [])
            ]

        return {
            (call, bucket, delimiter): rows(call, Bucket=bucket, Delimiter=delimiter)
            for call in ("list_objects_v2", "list_object_versions")
            for bucket in ("files", "history", "locked")
            for delimiter in ("", "/")
        }

    def serve(self, *source, is_frozen):
        """Clients see the same before and after the fill, and it leaves their changes alone."""
        self.assertEqual(self.workers("pause").returncode, 0)
        self.assertIn("serves files, history, locked from it", self.migrate(*source, "--serve"))
        self.assertEqual(self.state(self.new, self.store.port), self.expected)
        part = self.new.get_object(Bucket="files", Key="parts", PartNumber=2)
        self.assertEqual((part["PartsCount"], part["Body"].read()), (2, content(1000)))
        some = self.new.get_object(Bucket="files", Key="blocks", Range="bytes=1048570-1048580")["Body"].read()
        self.assertEqual(some, content(2_500_001)[1048570:1048581])
        with self.assertRaisesRegex(ClientError, "PreconditionFailed"):
            self.new.put_object(Bucket="files", Key="blocks", Body=b"", IfNoneMatch="*")
        with self.assertRaisesRegex(ClientError, "AccessDenied|InvalidRequest"):
            self.new.delete_object(**self.written[-1])
        self.new.delete_object(Bucket="files", Key="empty")
        self.new.put_object(Bucket="files", Key="b/c", Body=b"newer")
        self.new.put_object_tagging(Bucket="files", Key="parts", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.written.remove({"Bucket": "files", "Key": "empty"})
        changed = self.state(self.new, self.store.port), self.listings()
        keys = [row[0] for row in changed[1]["list_objects_v2", "files", ""]]
        self.assertEqual(keys, sorted(place["Key"] for place in self.written if place["Bucket"] == "files"))
        self.assertIn("Pass --serve again", self.migrate(*source, status=1))
        data = ("--data", self.store.data)
        for name in ("AUTH_admin/files", "AUTH_admin/files/blocks"):
            done = run("verify", name, *data)
            self.assertEqual((done.returncode, "is being filled" in done.stderr), (1, True), name)
        if is_frozen:
            self.assertEqual(run("bucket", "snapshot", "create", "files", "early", *data).returncode, 0)
            self.assertRegex(run("bucket", "snapshot", "list", "files", *data).stdout, r"early .* - +- +0 B")
            self.assertEqual(run("bucket", "snapshot", "delete", "files", "early", "--yes", *data).returncode, 0)
        else:
            for words in (("snapshot", "create", "files"), ("fork", "files", "trial")):
                self.assertIn("a store that can change", run("bucket", *words, *data).stderr)

        self.workers("resume")
        self.assertEqual(self.workers("run", "--wait").returncode, 0)
        self.assertIn("No bucket needs the source any more", self.migrate(*source, "--serve"))
        self.assertEqual(run("bucket", "snapshot", "create", "files", *data).returncode, 0)
        return changed

    def test_drives_are_served_while_they_are_copied(self):
        self.start(2025, 4)
        self.fill_and_stop()
        changed = self.serve(*self.drives, is_frozen=True)
        self.migrate(*self.drives, "--serve", "--delete-source")
        self.assertEqual(files(self.drives), {})
        self.assertEqual((self.state(self.new, self.store.port), self.listings()), changed)

    def test_a_running_store_is_served_and_its_changes_are_reported(self):
        self.start(2025, 1)
        # A running MinIO does not tell where parts end if their numbers have gaps.
        self.fill(last_part=2)
        # MinIO does not list it.
        self.old.delete_object(**self.written.pop(2))
        self.expected = self.state(self.old, self.minio.port)
        source = (f"http://127.0.0.1:{self.minio.port}", "--skip", "unlisted-keys")
        changed = self.serve(*source, is_frozen=False)
        stored = b"".join(path.read_bytes() for path in self.store.data.glob("devices/**/*") if path.is_file())
        self.assertNotIn(ROOT[1].encode(), stored)

        self.old.create_bucket(Bucket="busy")
        self.old.put_object(Bucket="busy", Key="early", Body=b"early")
        self.workers("pause")
        self.migrate(*source, "--serve", "--bucket", "busy")
        self.old.put_object(Bucket="busy", Key="late", Body=b"late")
        self.workers("resume")
        self.workers("run", "--wait")
        self.assertIn("its source has changed", run("doctor", "--data", self.store.data).stdout)
        self.assertIn("s3://busy/: the source has changed", self.migrate(*source, "--serve", status=1))
        self.assertIn("comes from the source as it is now", self.migrate(source[0], "--accept-loss"))
        self.minio.kill()
        with self.assertRaisesRegex(ClientError, "503"):
            self.new.head_object(Bucket="busy", Key="absent")
        self.assertEqual((self.state(self.new, self.store.port), self.listings()), changed)
        self.minio.start()
        self.assertEqual(self.workers("run", "--wait").returncode, 0)
        self.minio.kill()
        self.assertEqual([row["Key"] for row in self.new.list_objects_v2(Bucket="busy")["Contents"]], ["early", "late"])

    def test_six_drives_with_one_missing_and_others_damaged(self):
        self.start(2023, 6, variables=KMS)
        self.fill_and_stop()
        shutil.rmtree(self.drives[0])
        # No block loses more than its three shards of parity, but every drive has damage.
        for index, drive in enumerate(self.drives[1:]):
            flip(next(drive.glob("files/blocks/*/part.1")), index // 2 * 350_000 + 100)
        flip(self.drives[1] / "files/a/xl.meta", 100)
        flip(self.drives[2] / "files/a/xl.meta", -1)
        self.assertIn("has only 2 of its 6 drives", self.migrate(*self.drives[:3], status=1))
        self.assertIn("Set MINIO_KMS_SECRET_KEY", self.migrate(*self.drives, "--dry-run", status=1))
        self.assertIn("1 of MinIO's 6 drives are missing", self.migrate(self.scratch / "minio{0...5}", **KMS))
        self.assertEqual(self.state(self.new, self.store.port), self.expected)

    def test_two_pools_of_two_sets(self):
        # Without AES instructions, MinIO encrypts its users with ChaCha20.
        variables = KMS | {"MINIO_ERASURE_SET_DRIVE_COUNT": "2", "GODEBUG": "cpu.aes=off"}
        self.start(2024, 8, variables=variables, pools=2)
        self.fill_and_stop()
        self.assertIn("MinIO has 2 pools", self.migrate(*self.drives[:4], status=1, **KMS))
        self.migrate(*reversed(self.drives[1:]), **KMS)
        self.assertEqual(self.state(self.new, self.store.port), self.expected)

    def test_what_cannot_be_read_is_named_and_kept(self):
        self.start(2025, 1, variables=KMS | {"MINIO_COMPRESSION_ENABLE": "on"})
        self.put("files", "compressed.txt", 50_000, ContentType="text/plain")
        self.put("files", "encrypted", 10, ServerSideEncryption="AES256")
        for key in ("rotten", "unlisted", "whole"):
            self.put("files", key, 200_000, ContentType="image/png")
        self.old.create_bucket(Bucket="intact")
        self.put("intact", "key", 1)
        self.old.create_bucket(Bucket="ruled")
        self.mc("ilm", "rule", "add", "--expire-days", "300", "--expire-all-object-versions", "old/ruled")
        self.old.create_bucket(Bucket="unset")
        self.old.put_bucket_versioning(Bucket="unset", VersioningConfiguration={"Status": "Enabled"})
        self.put("unset", "note", 1)
        self.old.delete_object(Bucket="unset", Key="note")
        self.minio.kill()
        shutil.rmtree(self.drives[0] / ".minio.sys/buckets/unset")
        pools = self.drives[0] / ".minio.sys/pool.bin/xl.meta"
        flip(pools, 100)
        bucket = self.drives[0] / "files"
        flip(next(bucket.glob("rotten/*/part.1")), 100_000)
        flip(bucket / "unlisted/xl.meta", 100)
        before = files([bucket])
        report = self.migrate(*self.drives, "--delete-source", status=1, **KMS)
        for line in (
            "compressed.txt.*MinIO has compressed it",
            "encrypted.*MinIO has encrypted it",
            "pool.bin cannot be read.*further pool",
            "rotten.*block 1 of part 1 is damaged",
            "unlisted.*does not match its checksum",
            "unset/note.*1 earlier version.* need versioning",
        ):
            self.assertRegex(report, line)
        self.assertEqual([row["Key"] for row in self.new.list_objects_v2(Bucket="files")["Contents"]], ["whole"])
        self.assertEqual(files([bucket]), before)
        self.assertFalse((self.drives[0] / "intact").exists())
        self.assertTrue((self.drives[0] / "unset/note/xl.meta").exists())
        self.assertTrue((self.drives[0] / ".minio.sys/buckets/ruled").exists())

        flip(pools, 100)
        self.minio.start()
        self.assertEqual(self.old.get_object(Bucket="files", Key="encrypted")["Body"].read(), content(10))
