"""Copies that share the files of their sources."""
# run.py: level=ci part=store

import hashlib
import itertools
import os
import unittest

from botocore.exceptions import ClientError
from harness.ringfort import Store, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.waiting import eventually

MIB = 1 << 20
BODY = os.urandom(3 * MIB + 17)


class SharedBodyTests(unittest.TestCase):
    policy, files_of_a_body = (), 3

    def setUp(self):
        self.store = store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--replicate-every", "0.5", "--devices", "6"]
        store.start()
        del store.arguments[-2:]
        if self.policy:
            self.command("policy", "create", "other", "--default", *self.policy)
        self.s3 = connect(store)
        self.addCleanup(self.s3.close)
        self.bucket, self.other = Bucket(self.s3, "bucket"), Bucket(self.s3, "other")
        self.bucket.create_bucket()
        self.other.create_bucket()

    def command(self, *words, **more):
        return ringfort(*words, "--data", self.store.data, **more)

    def blobs(self):
        return list(self.store.data.glob("devices/*/blobs/*/*"))

    def files(self):
        found = set()
        for path in self.blobs():
            try:
                found.add(path.stat().st_ino)
            except FileNotFoundError:
                continue
        return found

    def put(self, key, body=BODY, **options):
        known = len(self.files())
        response = self.bucket.put_object(Key=key, Body=body, **options)
        eventually(lambda: len(self.files()) == known + self.files_of_a_body, "every device has it")
        return response

    def get(self, bucket, key, **options):
        return bucket.get_object(Key=key, **options)["Body"].read()

    def test_a_copy_outlives_its_source_and_is_freed_with_its_last_user(self):
        written = self.put("source", ChecksumAlgorithm="SHA256")
        files = self.files()
        self.other.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        first = self.other.copy_object(Key="first", CopySource="bucket/source")
        result = first["CopyObjectResult"]
        self.assertEqual((result["ETag"], result["ChecksumSHA256"]), (written["ETag"], written["ChecksumSHA256"]))
        self.bucket.put_object(Key="source", Body=b"replaced")
        self.bucket.copy_object(Key="second", CopySource="other/first", ChecksumAlgorithm="CRC32")
        # With compression, a copy onto itself is stored anew; test_compression checks that.
        if "--compression" not in self.policy:
            self.bucket.copy_object(
                Key="second", CopySource="bucket/second", MetadataDirective="REPLACE", Metadata={"a": "b"}
            )
        swift = self.store.client()
        self.assertEqual(swift("PUT", "/bucket/third", b"", {"X-Copy-From": "/other/first"}).status, 201)
        self.assertEqual(swift("POST", "/bucket/third", headers={"X-Delete-After": "1"}).status, 202)
        self.assertLessEqual(self.files(), files)
        # An older release would cut the file with any of its names, so it must refuse these devices.
        for device in {path.parents[2] for path in self.blobs()}:
            self.assertRegex((device / "device.json").read_text(), '"format": [3-9]')
        self.assertEqual(swift("HEAD", "/other").headers["X-Container-Bytes-Used"], str(len(BODY)))
        self.other.delete_object(Key="first", VersionId=first["VersionId"])
        self.store.kill()
        self.store.start()
        eventually(lambda: len(self.blobs()) == self.files_of_a_body, "only the last copy has the files", 90)
        self.assertEqual(self.get(self.bucket, "second", ChecksumMode="ENABLED"), BODY)
        self.assertEqual(self.get(self.bucket, "second", Range=f"bytes={MIB}-{2 * MIB}"), BODY[MIB : 2 * MIB + 1])
        ranges = self.store.client()("GET", "/bucket/second", headers={"Range": "bytes=0-99,-100"}).body
        self.assertTrue(BODY[:100] in ranges and BODY[-100:] in ranges)
        self.assertEqual([row["Size"] for row in self.bucket.list_objects_v2(Prefix="second")["Contents"]], [len(BODY)])
        self.bucket.delete_object(Key="second")
        eventually(lambda: not self.blobs(), "the files are freed")

    def test_whole_parts_are_shared_and_other_ranges_copied(self):
        parts = [os.urandom(5 * MIB), os.urandom(6 * MIB), b"tail"]
        body = b"".join(parts)
        upload = {"Key": "source", "UploadId": self.bucket.create_multipart_upload(Key="source")["UploadId"]}
        sent = [
            {"PartNumber": number, "ETag": self.bucket.upload_part(PartNumber=number, Body=part, **upload)["ETag"]}
            for number, part in enumerate(parts, 1)
        ]
        self.bucket.complete_multipart_upload(MultipartUpload={"Parts": sent}, **upload)
        eventually(lambda: len(self.files()) == 2 * self.files_of_a_body, "every device has the parts")
        files = self.files()

        def copy_in_parts(key, *ends):
            upload = {"Key": key, "UploadId": self.other.create_multipart_upload(Key=key)["UploadId"]}
            copied = []
            for number, (start, end) in enumerate(itertools.pairwise((0, *ends)), 1):
                result = self.other.upload_part_copy(
                    PartNumber=number, CopySource="bucket/source", CopySourceRange=f"bytes={start}-{end - 1}", **upload
                )["CopyPartResult"]
                self.assertEqual(result["ETag"], f'"{hashlib.md5(body[start:end]).hexdigest()}"')
                copied.append({"PartNumber": number, "ETag": result["ETag"]})
            self.other.complete_multipart_upload(MultipartUpload={"Parts": copied}, **upload)

        whole = self.other.copy_object(Key="whole", CopySource="bucket/source")["CopyObjectResult"]
        self.assertEqual(whole["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
        self.other.copy_object(Key="again", CopySource="other/whole")
        copy_in_parts("aligned", 5 * MIB, len(body))
        self.assertEqual(self.files(), files)
        copy_in_parts("cut", 7 * MIB, len(body))
        self.bucket.delete_object(Key="source")
        for key in ("whole", "again", "aligned", "cut"):
            self.assertEqual(self.get(self.other, key, ChecksumMode="ENABLED"), body, key)
            self.assertEqual(self.get(self.other, key, Range=f"bytes={4 * MIB}-"), body[4 * MIB :], key)

    def test_only_copies_with_the_same_key_share(self):
        self.put("source", ServerSideEncryption="AES256")
        files = self.files()
        self.other.copy_object(Key="same", CopySource="bucket/source", ServerSideEncryption="AES256")
        with self.assertRaisesRegex(ClientError, "PreconditionFailed"):
            self.other.copy_object(
                Key="same", CopySource="bucket/source", ServerSideEncryption="AES256", IfNoneMatch="*"
            )
        self.assertEqual(self.files(), files)
        self.other.copy_object(Key="implied", CopySource="bucket/source")
        self.other.copy_object(Key="named", CopySource="bucket/source", ServerSideEncryption="aws:kms", SSEKMSKeyId="k")
        eventually(lambda: len(self.files()) == 2 * self.files_of_a_body, "the last is stored anew")
        for key, method in (("same", "AES256"), ("implied", "AES256"), ("named", "aws:kms")):
            found = self.other.get_object(Key=key)
            self.assertEqual((found.get("ServerSideEncryption"), found["Body"].read() == BODY), (method, True))

    def test_a_new_disk_shares_again_and_damage_is_repaired(self):
        self.put("source")
        for number in range(5):
            self.other.copy_object(Key=str(number), CopySource="bucket/source")
        eventually(lambda: len(self.blobs()) == 6 * self.files_of_a_body, "every device has the links")
        where = ringfort_json("object", "where", "admin/other/0", "--data", self.store.data)
        self.assertEqual([one["holds"]["state"] for one in where["shared"]], ["ok"] * self.files_of_a_body)
        new = self.store.data / "devices/new"
        new.mkdir()
        self.command("device", "replace", where["shared"][0]["device"]["device"], "--with", new, "--force")
        self.command("rebalance", "status", "--watch", "--timeout", 100, timeout=120)
        self.assertEqual([path.stat().st_nlink for path in new.glob("blobs/*/*")], [6] * 6)
        with next(new.glob("blobs/*/*")).open("r+b") as file:
            file.seek(1000)
            file.write(b"damage")
        self.assertEqual(self.command("verify", "admin/other", check=False).returncode, 1)
        for number in range(5):
            self.assertEqual(self.get(self.other, str(number)), BODY)
        eventually(lambda: self.command("verify", "admin/other", check=False).returncode == 0, "it is repaired")

    def test_a_new_disk_shares_the_copies_of_a_key_that_is_often_replaced(self):
        for number in range(80):
            self.bucket.put_object(Key="source", Body=BODY[number : 300_000 + number])
            self.other.copy_object(Key=f"old-{number}", CopySource="bucket/source")
        for number in range(4):
            self.other.copy_object(Key=str(number), CopySource="bucket/source")
        eventually(lambda: len(self.blobs()) == 85 * self.files_of_a_body, "every device has the links")
        where = ringfort_json("object", "where", "admin/other/0", "--data", self.store.data)
        new = self.store.data / "devices/new"
        new.mkdir()
        self.command("device", "replace", where["shared"][0]["device"]["device"], "--with", new, "--force")
        self.command("rebalance", "status", "--watch", "--timeout", 100, timeout=120)
        self.assertEqual(len({path.stat().st_ino for path in new.glob("blobs/*/*")}), 80)


class ErasureCodedTests(SharedBodyTests):
    policy, files_of_a_body = ("--erasure", "3+2", "--compression", "lz4"), 5
