"""Objects that are encrypted on the disks: with keys of the store, and with those that clients keep."""
# run.py: level=test part=s3

import base64
import hashlib
import json
import os
import pathlib
import time

import requests

from harness.s3 import Bucket, S3TestCase
from harness.uploads import Upload

SMALL, LARGE, PART = 1_000, 1_200_000, 5 << 20
KMS = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "mine"}


def customer(key=None, prefix=""):
    key = key or os.urandom(32)
    return {
        f"{prefix}SSECustomerAlgorithm": "AES256",
        f"{prefix}SSECustomerKey": base64.b64encode(key).decode(),
        f"{prefix}SSECustomerKeyMD5": base64.b64encode(hashlib.md5(key).digest()).decode(),
    }


class EncryptionTests(S3TestCase):
    def on_disk(self, text):
        """Whether any file of the devices has these bytes."""
        for _ in range(100):
            files = [path for path in pathlib.Path(self.store.data).rglob("*") if path.is_file()]
            try:
                return any(text in path.read_bytes() for path in files)
            except FileNotFoundError:
                # The store has removed or compacted a file meanwhile, so the bytes may be in a new one.
                continue
        self.fail("the devices' files keep changing")

    def check(self, key, body, **options):
        """Whole, in parts and from the middle."""
        self.assertEqual(self.get(key, **options), body)
        for start, end in ((0, 0), (5, 20), (15, 17), (len(body) // 2, len(body) - 1)):
            part = self.get(key, Range=f"bytes={start}-{end}", **options)
            self.assertEqual(part, body[start : end + 1], (key, start, end))

    def test_with_keys_of_the_store(self):
        mark = b"nobody reads this on a disk"
        for size in (0, 1, SMALL, LARGE):
            body = (mark + os.urandom(size))[:size] if size < len(mark) else mark + os.urandom(size - len(mark))
            for method in ({"ServerSideEncryption": "AES256"}, {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "mine"}):
                put = self.put("o", body, **method)
                self.assertEqual(put["ETag"].strip('"'), hashlib.md5(body).hexdigest())
                found = self.bucket.head_object(Key="o")
                self.assertEqual({name: found.get(name) for name in method}, method)
                if size >= SMALL:
                    self.check("o", body)
                # The other API reads it too.
                self.assertEqual(self.client("GET", self.container + "/o").body, body)
        self.assertFalse(self.on_disk(mark))
        self.put("plain", mark)
        self.assertTrue(self.on_disk(mark))

    def test_cached_bodies_are_decrypted_for_quick_and_slow_clients(self):
        body = os.urandom(3 * PART + 11)
        self.put("o", body, ServerSideEncryption="AES256")
        # The first read fills the page cache, and later ones decrypt from there.
        for _ in range(2):
            self.check("o", body)
        stream = self.bucket.get_object(Key="o")["Body"]
        time.sleep(0.3)
        self.assertTrue(stream.read() == body)

    def test_with_keys_of_clients(self):
        keys = customer()
        for size in (SMALL, LARGE):
            body = os.urandom(size)
            self.put("o", body, **keys)
            self.check("o", body, **keys)
            self.assertRefused("InvalidRequest", self.bucket.get_object, Key="o")
            self.assertRefused("InvalidRequest", self.bucket.get_object, Key="o", **customer())
            self.assertRefused("400", self.bucket.head_object, Key="o")
            self.assertEqual(self.client("GET", self.container + "/o").status, 403)
        wrong = {**keys, "SSECustomerKeyMD5": customer()["SSECustomerKeyMD5"]}
        self.assertRefused("InvalidArgument", self.put, key="p", **wrong)
        self.put("plain")
        self.assertRefused("InvalidRequest", self.bucket.get_object, Key="plain", **keys)

    def test_a_bucket_blocks_keys_of_clients(self):
        keys = customer()
        self.put("before", **keys)
        self.put("plain")
        blocked = {"BlockedEncryptionTypes": {"EncryptionType": ["SSE-C"]}, "BucketKeyEnabled": False}
        for rule in ({**blocked, "ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}, blocked):
            self.bucket.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [rule]})
            self.assertRefused("AccessDenied", self.put, key="o", **keys)
            self.assertEqual(self.bucket.get_bucket_encryption()["ServerSideEncryptionConfiguration"]["Rules"], [rule])
        self.assertRefused("AccessDenied", self.bucket.copy_object, Key="o", CopySource=f"{self.name}/plain", **keys)
        self.assertRefused("AccessDenied", self.bucket.create_multipart_upload, Key="o", **keys)
        names = (f"x-amz-server-side-encryption-customer-{name}" for name in ("algorithm", "key", "key-MD5"))
        fields = dict(zip(names, keys.values()))
        form = self.s3.generate_presigned_post(self.name, "o", fields, [{name: value} for name, value in fields.items()])
        self.assertIn("blocked", requests.post(form["url"], data=form["fields"], files={"file": b"x"}, timeout=30).text)
        self.assertEqual(self.get("before", **keys), b"x")
        self.bucket.delete_bucket_encryption()
        self.put("o", **keys)

    def test_copies(self):
        keys, others = customer(), customer()
        body = os.urandom(LARGE)
        self.put("o", body, **keys)
        source = {"Bucket": self.name, "Key": "o"}
        self.assertRefused("InvalidRequest", self.bucket.copy_object, Key="c", CopySource=source)
        own = {name.replace("SSE", "CopySourceSSE"): value for name, value in keys.items()}
        for target in ({}, {"ServerSideEncryption": "AES256"}, others):
            self.bucket.copy_object(Key="c", CopySource=source, **own, **target)
            self.check("c", body, **(others if target is others else {}))

    def key_of(self, key, container=None):
        found = self.s3.head_object(Bucket=container or self.name, Key=key)
        return found.get("SSEKMSKeyId", found.get("ServerSideEncryption"))

    def encrypt_by_default(self, container):
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "mine"}}
        self.s3.put_bucket_encryption(Bucket=container, ServerSideEncryptionConfiguration={"Rules": [rule]})

    def test_a_copy_keeps_the_encryption_of_its_source(self):
        mark = b"no copy has this as plaintext"
        self.put("o", mark, **KMS)
        self.put("first", b"plain ")
        manifest = json.dumps([{"path": f"{self.name}/{key}"} for key in ("first", "o")])
        self.assertEqual(self.client("PUT", f"{self.container}/large?multipart-manifest=put", manifest).status, 201)
        for source, key, body in ("o", "o", mark), ("o", "swift", mark), ("large", "joined", b"plain " + mark):
            copied = self.client("COPY", f"{self.container}/{source}", headers={"Destination": f"{self.name}/{key}"})
            self.assertEqual((copied.status, self.get(key), self.key_of(key)), (201, body, "AES256"))
            copied = self.bucket.copy_object(Key="s3", CopySource=f"{self.name}/{source}")
            self.assertEqual((copied["ServerSideEncryption"], self.get("s3", ChecksumMode="ENABLED")), ("AES256", body))
        upload = Upload(self.bucket, "parts")
        part = self.bucket.upload_part_copy(PartNumber=1, CopySource=f"{self.name}/o", **upload.named)
        upload.complete([(1, part["CopyPartResult"]["ETag"])])
        self.assertEqual((self.get("parts"), self.on_disk(mark)), (mark, False))

    def test_swift_segments_get_the_default_of_their_bucket(self):
        body = b"no segment has this as plaintext " * 10
        (self.work / "file").write_bytes(body)
        self.client("PUT", f"{self.container}_segments")
        self.client("PUT", f"{self.container}_segments/earlier", b"x")
        self.encrypt_by_default(self.name)
        for kind, claimed in ("slo", "mine"), ("dlo", None):
            self.swift("upload", "-S", "100", f"--use-{kind}", "--object-name", kind, self.name, "file")
            self.assertEqual((self.get(kind), self.key_of(kind)), (body, claimed))
        self.assertFalse(self.on_disk(body[:32]))
        earlier = json.dumps([{"path": f"{self.name}_segments/earlier"}])
        self.assertEqual(self.client("PUT", f"{self.container}/old?multipart-manifest=put", earlier).status, 201)
        self.assertEqual((self.get("old"), self.key_of("old")), (b"x", None))
        self.swift("delete", self.name, "slo", "dlo")
        self.assertEqual(self.client.names(f"{self.container}_segments"), ["earlier"])

    def test_a_manifest_is_refused_if_its_segments_are_less_protected(self):
        other = Bucket(self.s3, "loose-segments")
        other.create_bucket()
        other.put_object(Key="plain", Body=b"x")
        other.put_object(Key="weak", Body=b"x", ServerSideEncryption="AES256")
        other.put_object(Key="strong", Body=b"x", **KMS)
        self.encrypt_by_default(self.name)
        url, strong = f"{self.container}/o", {"path": f"{other.name}/strong"}
        for segment in {"path": f"{other.name}/plain"}, {"path": f"{other.name}/weak"}, {"data": "eA=="}:
            refused = self.client("PUT", f"{url}?multipart-manifest=put", json.dumps([strong, segment]))
            self.assertEqual((refused.status, b"Not encrypted" in refused.body), (400, True), segment)
        self.assertEqual(self.client("PUT", f"{url}?multipart-manifest=put", json.dumps([strong])).status, 201)
        self.put("o")
        dynamic = {"X-Object-Manifest": f"{other.name}/strong"}
        self.assertEqual([self.client(method, url, b"", dynamic).status for method in ("POST", "PUT")], [400, 400])
        self.encrypt_by_default(other.name)
        self.assertEqual([self.client(method, url, b"", dynamic).status for method in ("POST", "PUT")], [202, 201])

    def test_legacy_versions_get_the_default_of_their_container(self):
        archive = "legacy-archive"
        self.s3.create_bucket(Bucket=archive)
        self.client("POST", self.container, headers={"X-Versions-Location": archive})
        bodies = {"small": b"x", "large": os.urandom(LARGE), "weak": b"y"}
        for key, body in bodies.items():
            self.put(key, body, **({"ServerSideEncryption": "AES256"} if key == "weak" else {}))
        self.put("small", b"newer")
        for container in self.name, archive:
            self.encrypt_by_default(container)
        for key in "large", "weak":
            self.put(key, b"newer")
        (name,) = self.client.names(f"/{archive}", "prefix=005large")
        self.assertEqual(self.key_of(name, archive), "mine")
        for key, body in bodies.items():
            self.assertEqual(self.client("DELETE", f"{self.container}/{key}").status, 204)
            self.assertEqual(self.get(key), body)
        self.assertEqual(self.key_of("small"), "mine")

    def test_uploads_in_parts(self):
        for keys in ({"ServerSideEncryption": "AES256"}, customer()):
            own = keys if "SSECustomerKey" in keys else {}
            upload = self.bucket.create_multipart_upload(Key="o", ChecksumAlgorithm="CRC32", **keys)["UploadId"]
            parts, body = [], b""
            for number, size in ((1, PART), (2, PART + 7), (3, SMALL)):
                piece = os.urandom(size)
                body += piece
                sent = self.bucket.upload_part(Key="o", UploadId=upload, PartNumber=number, Body=piece, **own)
                parts.append({"PartNumber": number, "ETag": sent["ETag"]})
            if own:
                part = {"Key": "o", "UploadId": upload, "PartNumber": 4, "Body": b"x"}
                self.assertRefused("InvalidRequest", self.bucket.upload_part, **part)
                self.assertRefused("InvalidRequest", self.bucket.upload_part, **part, **customer())
            complete = {"Key": "o", "UploadId": upload, "MultipartUpload": {"Parts": parts}}
            if own:
                self.assertRefused("InvalidRequest", self.bucket.complete_multipart_upload, **complete)
                self.assertRefused("InvalidRequest", self.bucket.complete_multipart_upload, **complete, **customer())
            self.bucket.complete_multipart_upload(**complete, **own)
            self.check("o", body, **own)
            self.assertEqual(self.get("o", Range=f"bytes={PART - 3}-{PART + 30}", **own), body[PART - 3 : PART + 31])
            if own:
                self.assertRefused("InvalidRequest", self.bucket.get_object, Key="o")

    def test_a_bucket_has_a_default(self):
        self.assertRefused("ServerSideEncryptionConfigurationNotFoundError", self.bucket.get_bucket_encryption)
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}, "BucketKeyEnabled": False}
        self.bucket.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [rule]})
        self.assertEqual(self.bucket.get_bucket_encryption()["ServerSideEncryptionConfiguration"]["Rules"], [rule])
        self.put("o", b"by S3")
        self.assertEqual(self.client("PUT", self.container + "/swift", b"by Swift").status, 201)
        for key, body in (("o", b"by S3"), ("swift", b"by Swift")):
            self.assertEqual(self.bucket.head_object(Key=key)["ServerSideEncryption"], "AES256")
            self.assertEqual(self.get(key), body)
        mark = b"nor what comes in parts"
        upload = self.bucket.create_multipart_upload(Key="parts")["UploadId"]
        part = self.bucket.upload_part(Key="parts", UploadId=upload, PartNumber=1, Body=mark)
        parts = {"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]}
        self.bucket.complete_multipart_upload(Key="parts", UploadId=upload, MultipartUpload=parts)
        self.assertEqual(self.bucket.head_object(Key="parts")["ServerSideEncryption"], "AES256")
        self.assertEqual((self.get("parts"), self.on_disk(mark)), (mark, False))
        self.bucket.delete_bucket_encryption()
        self.put("o")
        self.assertNotIn("ServerSideEncryption", self.bucket.head_object(Key="o"))
