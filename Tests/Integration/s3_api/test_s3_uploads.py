"""Objects that S3's clients send in parts, and what becomes of the parts."""
# run.py: level=test part=s3

import base64
import concurrent.futures
import contextlib
import hashlib
import http.client
import io
import os
import time
import unittest
import urllib.parse

from botocore.exceptions import ClientError

from harness.barriers import sync_replicas
from harness.ringfort import Store, ringfort_json
from harness.s3 import Bucket, S3TestCase, connect
from clusters.test_reaper import until
from harness.uploads import PART, Upload


class UploadTests(S3TestCase):
    def test_pages_of_parts_show_the_last_attempt_of_each(self):
        upload = Upload(self.bucket, "o")
        for attempt, number in enumerate([1, 2, 2, 2, 2, 2, 2, 2, 10, 10, 11, 10_000, 10_000]):
            upload.send(number, bytes([attempt]))
        for marker in (0, 1, 2, 9, 11, 10_000, 123_456):
            for limit in (0, 1, 2, 5):
                page = self.bucket.list_parts(PartNumberMarker=marker, MaxParts=limit, **upload.named)
                rest = [part for part in sorted(upload.parts.items()) if part[0] > marker]
                listed = [(part["PartNumber"], part["ETag"]) for part in page.get("Parts", [])]
                self.assertEqual((listed, page["IsTruncated"]), (rest[:limit], len(rest) > limit), (marker, limit))

    def test_parts_have_the_checksum_that_the_upload_was_begun_with(self):
        plain = connect(self.store, request_checksum_calculation="when_required")
        self.addCleanup(plain.close)
        upload = Upload(Bucket(plain, self.name), "o", ChecksumAlgorithm="SHA256")
        # boto3 sends a CRC32 unless it is told otherwise.
        self.assertRefused("InvalidRequest", self.bucket.upload_part, PartNumber=1, Body=b"x", **upload.named)
        bodies = (os.urandom(PART), b"end")
        for number, body in enumerate(bodies, 1):
            upload.send(number, body)
        whole = hashlib.sha256(b"".join(hashlib.sha256(body).digest() for body in bodies)).digest()
        self.assertEqual(upload.complete()["ChecksumSHA256"], base64.b64encode(whole).decode() + "-2")

    def test_the_list_of_parts_tells_how_the_upload_was_begun(self):
        rule = {"ID": "r", "Filter": {}, "Status": "Enabled", "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 2}}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        begun = self.bucket.create_multipart_upload(Key="o", ChecksumAlgorithm="CRC32", ChecksumType="FULL_OBJECT")
        listed = self.bucket.list_parts(Key="o", UploadId=begun["UploadId"])
        for name in ("ChecksumAlgorithm", "ChecksumType", "AbortDate", "AbortRuleId"):
            self.assertEqual(listed.get(name), begun[name], name)

    def test_a_part_that_comes_late_changes_nothing(self):
        upload = Upload(self.bucket, "o")
        upload.send(1, b"first")
        url = self.s3.generate_presigned_url("upload_part", {"Bucket": self.name, "PartNumber": 1, **upload.named})
        url = urllib.parse.urlsplit(url)
        late = http.client.HTTPConnection(url.netloc, timeout=30)
        self.addCleanup(late.close)
        late.request("PUT", f"{url.path}?{url.query}", b"sec", {"Content-Length": "6"})
        # Until the store has seen that the upload is still there.
        time.sleep(0.5)
        upload.complete()
        late.send(b"ond")
        late.getresponse().read()
        self.assertEqual(self.get("o"), b"first")

    def test_two_completions_leave_one_of_their_objects(self):
        for _ in range(20):
            upload = Upload(self.bucket, "o")
            for number in (1, 2):
                upload.send(number, b"%d" % number)
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                ends = [pool.submit(upload.complete, [part]) for part in upload.parts.items()]
            etags = {end.result()["ETag"] for end in ends if not end.exception()}
            self.assertEqual(etags, {self.bucket.head_object(Key="o")["ETag"]})
            self.assertIn(self.get("o"), (b"1", b"2"))

    def test_copies_have_checksums(self):
        for body in (b"small", os.urandom(1 << 20)):
            wanted = base64.b64encode(hashlib.sha256(body).digest()).decode()
            source = {"CopySource": f"{self.name}/source"}
            crc = self.put("source", body)["ChecksumCRC32"]
            self.assertEqual(self.bucket.copy_object(Key="o", **source)["CopyObjectResult"]["ChecksumCRC32"], crc)
            self.bucket.copy_object(Key="o", ChecksumAlgorithm="SHA256", **source)
            self.assertEqual(self.bucket.head_object(Key="o", ChecksumMode="ENABLED")["ChecksumSHA256"], wanted)
            upload = Upload(self.bucket, "o", ChecksumAlgorithm="SHA256")
            part = self.bucket.upload_part_copy(PartNumber=1, **source, **upload.named)["CopyPartResult"]
            self.assertEqual(part["ChecksumSHA256"], wanted)
            parts = {"MultipartUpload": {"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]}, **upload.named}
            self.assertRefused("BadDigest", self.bucket.complete_multipart_upload, ChecksumSHA256=wanted, **parts)
            self.assertTrue(self.bucket.complete_multipart_upload(**parts)["ChecksumSHA256"].endswith("-1"))

    def test_listings_name_the_kind_of_checksum(self):
        for prefix in ("plain/", "versioned/"):
            self.put(prefix + "put", ChecksumAlgorithm="SHA1", ContentType="text/plain; charset=utf-8")
            self.bucket.put_object_tagging(Key=prefix + "put", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
            self.bucket.copy_object(Key=prefix + "copy", CopySource=f"{self.name}/{prefix}put", ChecksumAlgorithm="SHA256")
            upload = Upload(self.bucket, prefix + "parts", ChecksumAlgorithm="CRC32")
            upload.send(1, b"x")
            upload.complete()
            for rows in (
                self.bucket.list_objects(Prefix=prefix)["Contents"],
                self.bucket.list_objects_v2(Prefix=prefix)["Contents"],
                self.bucket.list_object_versions(Prefix=prefix)["Versions"],
            ):
                self.assertEqual(
                    [(row["ChecksumAlgorithm"], row["ChecksumType"]) for row in rows],
                    [(["SHA256"], "FULL_OBJECT"), (["CRC32"], "COMPOSITE"), (["SHA1"], "FULL_OBJECT")],
                )
            self.assertEqual(self.bucket.head_object(Key=prefix + "copy")["ContentType"], "text/plain; charset=utf-8")
            self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})

    def test_who_names_no_checksum_gets_one(self):
        plain = connect(self.store, request_checksum_calculation="when_required")
        self.addCleanup(plain.close)
        # The check value of CRC-64/NVME.
        answer = plain.put_object(Bucket=self.name, Key="o", Body=b"123456789")
        self.assertEqual(base64.b64decode(answer["ChecksumCRC64NVME"]).hex(), "ae8b14860a799888")

    def test_parts_in_any_order(self):
        upload = Upload(self.bucket, "o", Metadata={"a": "b"}, ContentType="text/x-large")
        bodies = {number: os.urandom(PART + number) for number in (1, 4, 7)} | {10_000: b"end"}
        upload.send(4, b"sent again later")
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda number: upload.send(number, bodies[number]), (10_000, 7, 1, 4)))
        self.assertEqual(self.keys(), [], "it is there only when it is complete")
        etag = hashlib.md5(b"".join(hashlib.md5(body).digest() for body in bodies.values())).hexdigest()
        self.assertEqual(upload.complete()["ETag"], f'"{etag}-4"')
        whole = b"".join(bodies.values())
        answer = self.bucket.get_object(Key="o")
        self.assertEqual((answer["Body"].read() == whole, answer["ETag"]), (True, f'"{etag}-4"'))
        self.assertEqual((answer["Metadata"], answer["ContentType"]), ({"a": "b"}, "text/x-large"))
        row = self.bucket.list_objects_v2()["Contents"][0]
        self.assertEqual((row["Key"], row["Size"], row["ETag"]), ("o", len(whole), f'"{etag}-4"'))
        self.assertEqual(self.get("o", Range=f"bytes={PART - 5}-{PART + 5}"), whole[PART - 5 : PART + 6])
        part = self.bucket.get_object(Key="o", PartNumber=2)
        self.assertEqual((part["Body"].read() == bodies[4], part["PartsCount"]), (True, 4))
        # The client has missed the answer, and asks again.
        self.assertEqual(upload.complete()["ETag"], f'"{etag}-4"')

    def test_what_can_not_be_completed(self):
        upload = Upload(self.bucket, "o")
        upload.send(1, b"small")
        upload.send(2, b"end")
        one, two = sorted(upload.parts.items())
        for code, parts in (
            ("EntityTooSmall", [one, two]),
            ("InvalidPart", [(1, two[1])]),
            ("InvalidPart", [(3, two[1])]),
            ("InvalidPartOrder", [two, one]),
            ("InvalidPartOrder", [one, one]),
            ("MalformedXML", []),
        ):
            self.assertRefused(code, upload.complete, parts=parts)
        self.assertRefused("InvalidArgument", self.bucket.upload_part, PartNumber=10_001, Body=b"x", **upload.named)
        self.assertEqual(self.keys(), [])
        # What is left out is not in the object.
        upload.complete([two])
        self.assertEqual(self.get("o"), b"end")

    def test_checksums_of_parts(self):
        upload = Upload(self.bucket, "o", ChecksumAlgorithm="CRC32", ChecksumType="FULL_OBJECT")
        upload.send(1, b"123456789")
        part = {"PartNumber": 1, "ETag": upload.parts[1], "ChecksumCRC32": "y/Q5Jg=="}

        def complete(checksum="y/Q5Jg==", **options):
            parts = {"Parts": [{**part, "ChecksumCRC32": checksum}]}
            return self.bucket.complete_multipart_upload(MultipartUpload=parts, **upload.named, **options)

        self.assertRefused("InvalidPart", complete, checksum="AAAAAA==")
        self.assertRefused("BadDigest", complete, ChecksumCRC32="AAAAAA==", ChecksumType="FULL_OBJECT")
        self.assertRefused("InvalidRequest", complete, MpuObjectSize=8)
        self.assertEqual(self.keys(), [])
        answer = complete(ChecksumCRC32="y/Q5Jg==", ChecksumType="FULL_OBJECT", MpuObjectSize=9)
        self.assertEqual((answer["ChecksumCRC32"], answer["ChecksumType"]), ("y/Q5Jg==", "FULL_OBJECT"))
        self.assertEqual(self.bucket.head_object(Key="o", ChecksumMode="ENABLED")["ChecksumCRC32"], "y/Q5Jg==")
        again = complete()
        self.assertEqual((again["ETag"], again["ChecksumCRC32"]), (answer["ETag"], "y/Q5Jg=="))
        upload = Upload(self.bucket, "two", ChecksumAlgorithm="CRC32", ChecksumType="FULL_OBJECT")
        upload.send(1, bytes(PART))
        upload.send(2, b"123456789")
        upload.complete()
        part = self.bucket.get_object(Key="two", PartNumber=2)
        self.assertEqual((part["ChecksumCRC32"], part["ChecksumType"]), ("y/Q5Jg==", "FULL_OBJECT"))
        self.assertNotEqual(self.bucket.get_object(Key="two")["ChecksumCRC32"], "y/Q5Jg==")

    def test_lists(self):
        uploads = [Upload(self.bucket, key) for key in ("a", "b/1", "b/2", "c")]
        found = [
            (row["Key"], row["UploadId"])
            for page in self.s3.get_paginator("list_multipart_uploads").paginate(
                Bucket=self.name, PaginationConfig={"PageSize": 3}
            )
            for row in page.get("Uploads", [])
        ]
        self.assertEqual(found, [tuple(upload.named.values()) for upload in uploads])
        page = self.bucket.list_multipart_uploads(Delimiter="/")
        self.assertEqual([row["Prefix"] for row in page["CommonPrefixes"]], ["b/"])
        bodies = {number: b"x" * number for number in (1, 2, 5, 9)}
        for number, body in bodies.items():
            uploads[0].send(number, body)
        parts = [
            (row["PartNumber"], row["Size"], row["ETag"])
            for page in self.s3.get_paginator("list_parts").paginate(
                Bucket=self.name, PaginationConfig={"PageSize": 3}, **uploads[0].named
            )
            for row in page.get("Parts", [])
        ]
        self.assertEqual(parts, [(number, number, uploads[0].parts[number]) for number in bodies])

    def test_whose_uploads_they_are(self):
        other = Bucket(self.connect_other(), self.name)
        self.bucket.put_bucket_acl(ACL="public-read-write")
        Upload(self.bucket, "mine")
        theirs = Upload(other, "theirs")
        for bucket in (self.bucket, other):
            owners = {row["Key"]: row["Initiator"]["ID"] for row in bucket.list_multipart_uploads()["Uploads"]}
            self.assertEqual(owners, {"mine": f"AUTH_{self.account}", "theirs": f"AUTH_{self.other_account}"})
        theirs.send(1, b"x")
        theirs.complete()
        self.assertEqual(other.head_object(Key="theirs")["ContentType"], "binary/octet-stream")

    def test_abort(self):
        upload = Upload(self.bucket, "o")
        upload.send(1, b"x")
        self.bucket.abort_multipart_upload(**upload.named)
        self.assertRefused("NoSuchUpload", upload.send, number=1, body=b"x")
        self.assertRefused("NoSuchUpload", upload.complete)
        self.assertRefused("NoSuchUpload", self.bucket.list_parts, **upload.named)
        self.assertNotIn("Uploads", self.bucket.list_multipart_uploads())
        self.bucket.delete_bucket()

    def test_an_abort_while_it_is_completed(self):
        """Clients do so when they have waited too long for an answer."""

        def outcome(operation, **arguments):
            try:
                operation(**arguments)
            except ClientError as error:
                return error.response["Error"]["Code"]

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for number in range(20):
                upload = Upload(self.bucket, f"o{number}")
                upload.send(1, b"x")
                completed = pool.submit(outcome, upload.complete)
                aborted = pool.submit(outcome, self.bucket.abort_multipart_upload, **upload.named)
                if completed.result() is None:
                    self.assertEqual(self.get(f"o{number}"), b"x")
                else:
                    self.assertEqual((completed.result(), aborted.result()), ("NoSuchUpload", None))
                    self.assertNotIn(f"o{number}", self.keys())

    def test_an_abort_after_a_condition_has_failed(self):
        self.put("o", b"first")
        for status in ("Suspended", "Enabled"):
            self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": status})
            upload = Upload(self.bucket, "o")
            upload.send(1, b"x")
            self.assertRefused("PreconditionFailed", upload.complete, IfNoneMatch="*")
            self.bucket.abort_multipart_upload(**upload.named)
            self.assertNotIn("Uploads", self.bucket.list_multipart_uploads())
            self.assertEqual(self.get("o"), b"first")

    def test_an_abort_takes_nothing_from_a_completion_beside_one_that_fails(self):
        def give_up(upload):
            with contextlib.suppress(ClientError):
                upload.complete(IfNoneMatch="*")
            self.bucket.abort_multipart_upload(**upload.named)

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for _ in range(30):
                self.put("o", b"first")
                upload = Upload(self.bucket, "o")
                upload.send(1, b"second")
                given_up, completed = pool.submit(give_up, upload), pool.submit(upload.complete)
                self.assertNotEqual(given_up.exception() is None, completed.exception() is None)
                self.assertEqual(self.get("o"), b"first" if completed.exception() else b"second")

    def test_one_upload_is_one_version(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for number in range(10):
                upload = Upload(self.bucket, f"o{number}")
                upload.send(1, b"x")
                answers = [*pool.map(lambda _: upload.complete(), range(4)), upload.complete()]
                versions = [row["VersionId"] for row in self.bucket.list_object_versions(Prefix=f"o{number}")["Versions"]]
                self.assertEqual([[answer.get("VersionId")] for answer in answers], [versions] * 5)

    def test_parts_that_are_copies(self):
        body = os.urandom(PART + 100)
        self.put("source", body)
        upload = Upload(self.bucket, "o")
        source = {"Bucket": self.name, "Key": "source"}
        for number, last in ((1, PART + 99), (2, 9)):
            answer = self.bucket.upload_part_copy(
                CopySource=source, CopySourceRange=f"bytes=0-{last}", PartNumber=number, **upload.named
            )
            upload.parts[number] = answer["CopyPartResult"]["ETag"]
        upload.complete()
        self.assertTrue(self.get("o") == body + body[:10])

    def test_files_as_boto3_sends_them(self):
        body = os.urandom((20 << 20) + 1)
        self.s3.upload_fileobj(io.BytesIO(body), self.name, "o")
        self.assertRegex(self.bucket.head_object(Key="o")["ETag"], '-3"$')
        back = io.BytesIO()
        self.s3.download_fileobj(self.name, "o", back)
        self.assertTrue(back.getvalue() == body)
        # A copy of a large object is one in parts too.
        self.s3.copy({"Bucket": self.name, "Key": "o"}, self.name, "copy")
        self.assertTrue(self.get("copy") == body)


class LeftPartTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += ["--replicate-every", "1"]
        self.store.start()
        s3 = connect(self.store)
        self.addCleanup(s3.close)
        self.bucket = Bucket(s3, "parts")
        self.bucket.create_bucket()

    def objects(self):
        """Objects on the disks, parts and marks too, each replica counted."""
        return sum(device["objects"] for device in ringfort_json("status", "--data", self.store.data)["devices"])

    def send(self, key):
        upload = Upload(self.bucket, key)
        for number in (1, 2, 3):
            upload.send(number, os.urandom(PART if number < 3 else 1))
        # The last one is not wanted.
        upload.complete(sorted(upload.parts.items())[:2])
        sync_replicas(self.store)

    def test_parts_go_with_their_object(self):
        self.send("kept")
        kept = self.objects()
        self.send("deleted")
        self.send("replaced")
        self.assertGreater(self.objects(), kept + 2 * 3 * 2)
        self.bucket.delete_object(Key="deleted")
        self.bucket.put_object(Key="replaced", Body=b"small")
        until(self, lambda: self.objects() == kept + 3, "parts of objects that are gone are left")
        self.assertEqual(len(self.bucket.get_object(Key="kept")["Body"].read()), 2 * PART)
        self.assertEqual(self.bucket.get_object(Key="replaced")["Body"].read(), b"small")

    def test_parts_stay_while_anything_needs_them(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        upload = Upload(self.bucket, "o")
        upload.send(1, b"old")
        version = upload.complete()["VersionId"]
        self.bucket.put_object_tagging(Key="o", VersionId=version, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.bucket.put_object(Key="o", Body=b"new")
        passing = Upload(self.bucket, "passing")
        passing.send(1, b"x")
        sync_replicas(self.store)
        before = self.objects()
        self.bucket.delete_object(Key="passing", VersionId=passing.complete()["VersionId"])
        # The worker takes names in order.
        until(self, lambda: self.objects() < before, "parts of a version that is gone are left")
        self.assertEqual(self.bucket.get_object(Key="o", VersionId=version)["Body"].read(), b"old")


if __name__ == "__main__":
    unittest.main()
