"""One store, two APIs: what one of them has written is the same to the other."""
# run.py: level=test part=s3

import io
import json
import os
import unittest

import requests
from swiftclient import ClientException

from harness.s3 import S3TestCase
from harness.uploads import Upload

SEGMENT = 1 << 20


class SameObjectTests(S3TestCase):
    def setUp(self):
        super().setUp()
        self.swift_connection = self.connection()
        self.addCleanup(self.swift_connection.close)

    def test_from_s3(self):
        body = os.urandom(100_000)
        etag = self.put("a b/é+%", body, Metadata={"color": "red"}, ContentType="text/x-a", CacheControl="no-store")["ETag"]
        headers, found = self.swift_connection.get_object(self.name, "a b/é+%")
        self.assertEqual((found == body, headers["etag"]), (True, etag.strip('"')))
        self.assertEqual((headers["x-object-meta-color"], headers["content-type"]), ("red", "text/x-a"))
        self.assertEqual(headers["cache-control"], "no-store")
        _, rows = self.swift_connection.get_container(self.name)
        self.assertEqual([(row["name"], row["bytes"], row["hash"]) for row in rows], [("a b/é+%", 100_000, headers["etag"])])

    def test_from_swift(self):
        body = os.urandom(100_000)
        headers = {"X-Object-Meta-Color": "red", "Content-Disposition": "inline"}
        etag = self.swift_connection.put_object(self.name, "a b/é+%", body, content_type="text/x-a", headers=headers)
        answer = self.bucket.get_object(Key="a b/é+%")
        self.assertEqual((answer["Body"].read() == body, answer["ETag"]), (True, f'"{etag}"'))
        self.assertEqual((answer["Metadata"], answer["ContentType"]), ({"color": "red"}, "text/x-a"))
        self.assertEqual(answer["ContentDisposition"], "inline")
        row = self.bucket.list_objects_v2()["Contents"][0]
        self.assertEqual((row["Key"], row["Size"], row["ETag"]), ("a b/é+%", 100_000, f'"{etag}"'))

    def test_a_checksum_stays_only_with_its_bytes(self):
        for key in ("o", "manifest"):
            self.put(key, b"0123456789")
        upload = Upload(self.bucket, "parts", ChecksumAlgorithm="CRC32")
        upload.send(1, b"parts")
        upload.complete()
        self.put("segment", b"other")
        dynamic = {"X-Object-Manifest": f"{self.name}/segment"}
        self.client("POST", f"{self.container}/manifest", headers=dynamic)
        for key, source, headers in (("whole", "o", {}), ("range", "o", {"Range": "bytes=2-4"}), ("joined", "parts", {}), ("dynamic", "o", dynamic)):
            self.client("COPY", f"{self.container}/{source}", headers={"Destination": f"{self.name}/{key}", **headers})
        bodies = {"whole": b"0123456789", "range": b"234", "joined": b"parts", "dynamic": b"other", "manifest": b"other"}
        for key, body in bodies.items():
            with self.subTest(key):
                # boto3 compares what it reads with the checksum.
                found = self.bucket.get_object(Key=key)
                self.assertEqual(found["Body"].read(), body)
                (row,) = self.bucket.list_objects_v2(Prefix=key)["Contents"]
                self.assertEqual(["ChecksumCRC32" in found, "ChecksumAlgorithm" in row], [key == "whole"] * 2)

    def test_containers_are_buckets(self):
        self.swift_connection.put_container("made-by-swift")
        self.assertIn("made-by-swift", [bucket["Name"] for bucket in self.s3.list_buckets()["Buckets"]])
        self.s3.put_object(Bucket="made-by-swift", Key="o", Body=b"x")
        with self.assertRaises(ClientException) as caught:
            self.swift_connection.delete_container("made-by-swift")
        self.assertEqual(caught.exception.http_status, 409)
        self.s3.delete_object(Bucket="made-by-swift", Key="o")
        self.swift_connection.delete_container("made-by-swift")
        self.assertRefused("404", self.s3.head_bucket, Bucket="made-by-swift")

    def test_large_objects_of_s3(self):
        body = os.urandom(12 << 20)
        self.s3.upload_fileobj(io.BytesIO(body), self.name, "o")
        headers, found = self.swift_connection.get_object(self.name, "o")
        self.assertTrue(found == body)
        self.assertEqual(headers["content-length"], str(len(body)))
        # Nothing but the object is to be seen.
        headers, rows = self.swift_connection.get_container(self.name)
        self.assertEqual([(row["name"], row["bytes"]) for row in rows], [("o", len(body))])
        self.assertNotIn(f"{self.name}_segments", [row["name"] for row in self.swift_connection.get_account()[1]])
        self.swift_connection.delete_object(self.name, "o")
        self.assertRefused("NoSuchKey", self.bucket.get_object, Key="o")

    def test_large_objects_of_swift(self):
        body = os.urandom(3 * SEGMENT + 5)
        (self.work / "o").write_bytes(body)
        for kind in ("--use-slo", "--use-dlo"):
            self.swift("upload", "-S", str(SEGMENT), kind, self.name, "o")
            self.assertTrue(self.get("o") == body, kind)
            part = self.get("o", Range=f"bytes={SEGMENT - 2}-{2 * SEGMENT + 1}")
            self.assertTrue(part == body[SEGMENT - 2 : 2 * SEGMENT + 2], kind)
            self.assertEqual(self.bucket.head_object(Key="o")["ContentLength"], len(body))
            self.bucket.delete_object(Key="o")
            self.assertEqual(self.keys(), [])

    def test_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        made = [self.put("o", body)["VersionId"] for body in (b"one", b"two")]
        _, old = self.swift_connection.get_object(self.name, "o", query_string=f"version-id={made[0]}")
        self.assertEqual(old, b"one")
        rows = json.loads(self.client("GET", f"{self.container}?versions&format=json").body)
        self.assertEqual([row["version_id"] for row in rows], made[::-1])

    def test_containers_that_swift_has_opened(self):
        self.put("o", b"for all")
        self.swift_connection.post_container(self.name, {"X-Container-Read": ".r:*"})
        self.assertEqual(requests.get(f"{self.s3.meta.endpoint_url}/{self.name}/o", timeout=30).content, b"for all")


if __name__ == "__main__":
    unittest.main()
