"""Objects that are encrypted on the disks: with keys of the store, and with those that clients keep."""
# run.py: level=test part=s3

import base64
import hashlib
import os
import pathlib

import requests

from harness.s3 import S3TestCase

SMALL, LARGE, PART = 1_000, 1_200_000, 5 << 20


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
        # By the Swift API an encrypted one becomes a plain one.
        self.put("s", body, ServerSideEncryption="AES256")
        copied = self.client("COPY", self.container + "/s", headers={"Destination": self.name + "/t"})
        self.assertEqual((copied.status, self.get("t")), (201, body))
        self.assertNotIn("ServerSideEncryption", self.bucket.head_object(Key="t"))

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
