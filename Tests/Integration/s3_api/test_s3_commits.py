"""A write counts only once it is committed, and only in the bucket that admitted it."""
# run.py: level=ci part=s3

import datetime
import http.client
import json
import select
import time
import unittest
from urllib.parse import urlsplit

from botocore.exceptions import ClientError

from harness.ringfort import Store, ringfort
from harness.s3 import Bucket, connect
from harness.uploads import Upload
from harness.waiting import eventually

LONG_AGO = datetime.datetime(2020, 1, 1)


class CommitTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += ["--replicate-every", "1"]
        self.start()
        self.bucket.create_bucket()

    def start(self):
        self.store.start()
        self.s3 = connect(self.store)
        self.addCleanup(self.s3.close)
        self.bucket = Bucket(self.s3, "files")
        self.swift = self.store.client()
        self.addCleanup(self.swift.close)

    def keep_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})

    def begin(self, key, body, **headers):
        """A PUT that the store has admitted, and that lacks its body."""
        url = urlsplit(self.s3.generate_presigned_url("put_object", Params={"Bucket": "files", "Key": key}))
        connection = http.client.HTTPConnection(url.netloc, timeout=60)
        self.addCleanup(connection.close)
        headers.update({"Content-Length": str(len(body)), "Expect": "100-continue"})
        connection.request("PUT", f"{url.path}?{url.query}", None, headers)
        response = b""
        while not response.endswith(b"\r\n\r\n"):
            response += connection.sock.recv(1) or self.fail(f"closed after {response}")
        self.assertIn(b" 100 ", response)
        return connection

    def read(self, key):
        try:
            return self.bucket.get_object(Key=key)["Body"].read()
        except ClientError as error:
            return error.response["Error"]["Code"]

    def versions(self):
        return [(row["Key"], row["VersionId"]) for row in self.bucket.list_object_versions().get("Versions", [])]

    def move_everything(self):
        ringfort("policy", "create", "cold", "--data", self.store.data)
        rule = {"Status": "Enabled", "Filter": {}, "Transitions": [{"Date": LONG_AGO, "StorageClass": "COLD"}]}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        eventually(
            lambda: {row["StorageClass"] for row in self.bucket.list_objects_v2()["Contents"]} == {"COLD"},
            "all objects move",
        )

    def test_a_write_that_has_lost_is_no_version_after_a_crash(self):
        self.keep_versions()
        keys = [f"key-{number}" for number in range(8)]
        losers = [self.begin(key, b"loser", **{"If-None-Match": "*"}) for key in keys for _ in range(4)]
        winners = [(key, self.bucket.put_object(Key=key, Body=b"winner")["VersionId"]) for key in keys]
        for connection in losers:
            connection.send(b"loser")
        select.select([connection.sock for connection in losers], [], [], 60)
        self.store.kill()
        self.start()
        self.assertEqual(self.versions(), winners)
        for key, version in winners:
            self.bucket.delete_object(Key=key, VersionId=self.bucket.put_object(Key=key, Body=b"mistake")["VersionId"])
            self.assertEqual(self.read(key), b"winner")
            self.bucket.delete_object(Key=key, VersionId=version)
        # What the losers have left keeps nobody from deleting the bucket.
        self.bucket.delete_bucket()

    def test_an_upload_does_not_outlive_its_bucket(self):
        ringfort("policy", "create", "other", "--data", self.store.data)
        uploads = [self.begin(key, b"late") for key in ("deleted", "recreated")]
        self.bucket.delete_bucket()
        uploads[0].send(b"late")
        self.assertEqual(uploads[0].getresponse().status, 503)
        self.assertEqual(self.swift("HEAD", "/files").status, 404)
        self.assertEqual(self.swift("PUT", "/files", headers={"X-Storage-Policy": "other"}).status, 201)
        uploads[1].send(b"late")
        self.assertEqual(uploads[1].getresponse().status, 503)
        self.assertEqual(self.swift.names("/files"), [])

    def test_a_refused_deletion_leaves_the_bucket_as_it_was(self):
        upload = Upload(self.bucket, "large")
        upload.send(1, b"part")
        self.bucket.put_object(Key="small", Body=b"small")
        slow = self.begin("slow", b"slow")
        self.assertEqual(self.swift("DELETE", "/files").status, 409)
        slow.send(b"slow")
        self.assertEqual(slow.getresponse().status, 200)
        upload.complete()
        self.assertEqual([self.read(key) for key in ("large", "slow", "small")], [b"part", b"slow", b"small"])

    def test_an_upload_does_not_miss_a_new_default_retention(self):
        self.keep_versions()
        slow = self.begin("slow", b"slow")
        rule = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}
        self.bucket.put_object_lock_configuration(
            ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": rule}
        )
        slow.send(b"slow")
        self.assertEqual((slow.getresponse().status, self.versions()), (503, []))

    def test_deleting_a_locked_large_object_leaves_its_segments(self):
        self.keep_versions()
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        self.swift("PUT", "/segments")
        self.swift("PUT", "/segments/1", b"held")
        for option in ("", "&async=yes"):
            self.swift("PUT", "/files/big?multipart-manifest=put", json.dumps([{"path": "/segments/1"}]))
            version = self.bucket.head_object(Key="big")["VersionId"]
            self.bucket.put_object_legal_hold(Key="big", LegalHold={"Status": "ON"})
            delete = f"/files/big?multipart-manifest=delete{option}"
            refused = self.swift("DELETE", f"{delete}&version-id={version}")
            self.assertTrue(refused.status == 403 or b"403 Forbidden" in refused.body, refused.body)
            self.swift("DELETE", delete)
            self.assertEqual(self.swift("HEAD", "/files/big").status, 404)
            self.assertEqual(self.bucket.get_object(Key="big", VersionId=version)["Body"].read(), b"held")

    def test_the_upload_that_ends_last_is_the_newer_version(self):
        self.keep_versions()
        slow = self.begin("key", b"slow")
        self.bucket.put_object(Key="key", Body=b"quick")
        slow.send(b"slow")
        self.assertEqual(slow.getresponse().status, 200)
        self.bucket.delete_object(Key="key", VersionId=self.bucket.put_object(Key="key", Body=b"mistake")["VersionId"])
        self.assertEqual(self.read("key"), b"slow")

    def test_deleting_an_old_version_revives_no_expired_key(self):
        self.keep_versions()
        old = self.bucket.put_object(Key="key", Body=b"old")["VersionId"]
        self.assertEqual(self.swift("PUT", "/files/key", b"new", {"X-Delete-After": "2"}).status, 201)
        eventually(lambda: self.read("key") == "NoSuchKey", "the key expires")
        self.bucket.delete_object(Key="key", VersionId=old)
        self.assertEqual(self.read("key"), "NoSuchKey")

    def test_a_transition_keeps_ids_and_static_symlinks(self):
        written = self.swift("PUT", "/files/tagged", b"tagged").headers["X-Timestamp"]
        time.sleep(0.01)
        self.bucket.put_object_tagging(Key="tagged", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        upload = Upload(self.bucket, "large")
        upload.send(1, b"part")
        upload.complete()
        etag = self.swift("HEAD", "/files/large").headers["X-Manifest-Etag"]
        self.assertEqual(self.swift("PUT", "/links").status, 201)
        link = {"X-Symlink-Target": "files/large", "X-Symlink-Target-Etag": etag}
        self.assertEqual(self.swift("PUT", "/links/large", b"", link).status, 201)
        self.move_everything()
        self.assertEqual(self.swift("GET", "/links/large").body, b"part")
        self.keep_versions()
        self.bucket.put_object(Key="tagged", Body=b"newer")
        self.assertEqual(self.swift("GET", f"/files/tagged?version-id={written}_3fff").body, b"tagged")


if __name__ == "__main__":
    unittest.main()
