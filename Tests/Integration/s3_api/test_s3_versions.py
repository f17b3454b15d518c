"""The version that is called `null`, deletions with conditions, and what counts as a change of an object."""
# run.py: level=test part=s3

import concurrent.futures
import datetime
import socket
import time
import urllib.parse

import botocore.exceptions

from harness.s3 import Bucket, S3TestCase, connect


class VersionTestCase(S3TestCase):
    def versioning(self, status):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": status})

    def versions(self, kind="Versions"):
        """The same, however long the pages are."""
        paginate = self.s3.get_paginator("list_object_versions").paginate
        whole, single = (
            [row["VersionId"] for page in paginate(Bucket=self.name, MaxKeys=size) for row in page.get(kind, [])]
            for size in (1000, 1)
        )
        self.assertEqual(whole, single)
        return whole


class ProtectionTests(VersionTestCase):
    def test_an_upload_from_before_there_were_versions_destroys_none(self):
        self.put("o", b"precious")
        url = urllib.parse.urlsplit(self.s3.generate_presigned_url("put_object", {"Bucket": self.name, "Key": "o"}))
        with socket.create_connection(("127.0.0.1", self.store.port), 30) as slow, slow.makefile("rb") as answers:
            head = f"PUT {url.path}?{url.query} HTTP/1.1\r\nHost: {url.netloc}\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n"
            slow.sendall(head.encode())
            self.assertIn(b" 100 ", answers.readline() + answers.readline())
            time.sleep(0.5)
            self.versioning("Enabled")
            slow.sendall(b"x")
            self.assertIn(b" 503 ", answers.readline())
        self.assertEqual(self.get("o"), b"precious")

    def test_an_empty_condition_is_not_none(self):
        self.put("o", b"precious")
        for operation in (self.bucket.put_object, self.bucket.delete_object):
            self.assertRefused("InvalidArgument", operation, Key="o", IfMatch="")
        self.assertEqual(self.get("o"), b"precious")

    def test_each_version_has_its_own_list(self):
        self.versioning("Enabled")
        public, private, _ = (self.put("o", ACL=acl)["VersionId"] for acl in ("public-read", "private", "public-read"))
        other = Bucket(self.connect_other(), self.name)
        other.head_object(Key="o", VersionId=public)
        for more in ({}, {"IfNoneMatch": "*"}, {"Range": "bytes=5-"}):
            self.assertRefused("AccessDenied", other.get_object, Key="o", VersionId=private, **more)

    def test_versions_are_copied_by_whom_their_lists_let_read_them(self):
        self.versioning("Enabled")
        public, private = (self.put("o", acl.encode(), ACL=acl)["VersionId"] for acl in ("public-read", "private"))
        self.versioning("Suspended")
        self.put("o", ACL="public-read")
        other = Bucket(self.connect_other(), "copies-of-versions")
        other.create_bucket()
        source = {"Bucket": self.name, "Key": "o"}
        for readers in ("", ".r:*"):
            self.client("POST", self.container, headers={"X-Container-Read": readers})
            other.copy_object(Key="copy", CopySource={**source, "VersionId": public})
            self.assertRefused("AccessDenied", other.copy_object, Key="copy", CopySource={**source, "VersionId": private})
            self.assertEqual(other.get_object(Key="copy")["Body"].read(), b"public-read")

    def test_a_mark_takes_no_tags(self):
        self.versioning("Enabled")
        mark = {"Key": "o", "VersionId": self.bucket.delete_object(Key="o")["VersionId"]}
        tags = {"TagSet": [{"Key": "a", "Value": "b"}]}
        self.assertRefused("MethodNotAllowed", self.bucket.put_object_tagging, Tagging=tags, **mark)

    def test_there_is_no_second_factor(self):
        configuration = {"Status": "Enabled", "MFADelete": "Enabled"}
        self.assertRefused("NotImplemented", self.bucket.put_bucket_versioning, VersioningConfiguration=configuration)

    def test_an_upload_in_parts_ends_under_conditions(self):
        etag = self.put("o")["ETag"]
        upload = {"Key": "o", "UploadId": self.bucket.create_multipart_upload(Key="o")["UploadId"]}
        part = self.bucket.upload_part(**upload, PartNumber=1, Body=b"new")["ETag"]
        upload["MultipartUpload"] = {"Parts": [{"PartNumber": 1, "ETag": part}]}
        for condition in ({"IfNoneMatch": "*"}, {"IfMatch": part}):
            self.assertRefused("PreconditionFailed", self.bucket.complete_multipart_upload, **upload, **condition)
        self.bucket.complete_multipart_upload(**upload, IfMatch=etag)
        self.assertEqual(self.get("o"), b"new")

    def test_quotas_count(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "10"})
        self.assertRefused("EntityTooLarge", self.put, key="o", body=bytes(11))


class NullTests(VersionTestCase):
    def setUp(self):
        super().setUp()
        self.put("o", b"before")
        self.versioning("Enabled")
        self.new = self.put("o", b"new")["VersionId"]

    def test_it_keeps_its_name_among_others(self):
        self.assertEqual((self.versions(), self.get("o", VersionId="null")), ([self.new, "null"], b"before"))
        self.assertNotIn("Versions", self.bucket.list_object_versions(KeyMarker="o", VersionIdMarker="null"))
        tags = [{"Key": "a", "Value": "b"}]
        self.bucket.put_object_tagging(Key="o", VersionId="null", Tagging={"TagSet": tags})
        copy = self.bucket.copy_object(Key="p", CopySource={"Bucket": self.name, "Key": "o", "VersionId": "null"})
        self.assertEqual((copy["CopySourceVersionId"], self.get("p")), ("null", b"before"))
        self.assertEqual(self.bucket.get_object_tagging(Key="p")["TagSet"], tags)
        self.bucket.delete_object(Key="o", VersionId=self.new)
        self.assertEqual((self.bucket.head_object(Key="o")["VersionId"], self.get("o")), ("null", b"before"))
        self.bucket.delete_objects(Delete={"Objects": [{"Key": "o", "VersionId": "null"}]})
        self.assertEqual((self.versions(), self.keys()), ([copy["VersionId"]], ["p"]))

    def test_a_new_one_replaces_it(self):
        self.versioning("Suspended")
        self.put("o", b"after")
        self.assertEqual((self.versions(), self.get("o", VersionId="null")), (["null", self.new], b"after"))
        self.bucket.delete_object(Key="o", VersionId="null")
        self.assertEqual((self.versions(), self.get("o")), ([self.new], b"new"))

    def test_a_mark_replaces_it(self):
        self.versioning("Suspended")
        for condition in ({"IfMatch": "*"}, {}):
            mark = self.bucket.delete_object(Key="o", **condition)
            self.assertEqual((mark["DeleteMarker"], mark["VersionId"]), (True, "null"))
            self.assertEqual((self.versions(), self.versions("DeleteMarkers"), self.keys()), ([self.new], ["null"], []))
        self.assertRefused("MethodNotAllowed", self.get, key="o", VersionId="null")
        self.assertTrue(self.bucket.delete_object(Key="o", VersionId="null")["DeleteMarker"])
        self.assertEqual(self.get("o"), b"new")

    def test_the_swift_api_deletes_no_version(self):
        self.versioning("Suspended")
        self.assertEqual(self.client("PUT", f"/{self.name}/o", b"swift").status, 201)
        self.assertEqual([self.get("o", VersionId=name) for name in self.versions()], [b"swift", b"new", b"before"])
        self.assertEqual([self.bucket.head_object(Key="o", VersionId=name)["VersionId"] for name in self.versions()], self.versions())

    def test_of_a_write_and_a_deletion_one_is_the_latest(self):
        self.versioning("Suspended")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for _ in range(20):
                list(pool.map(lambda change: change(Key="o"), (self.bucket.delete_object, self.bucket.put_object)))
                listing = self.bucket.list_object_versions()
                rows = listing["Versions"] + listing.get("DeleteMarkers", [])
                self.assertEqual([row["VersionId"] for row in rows if row["IsLatest"]], ["null"])

    def test_a_lock_holds_it(self):
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        self.bucket.put_object_legal_hold(Key="o", VersionId="null", LegalHold={"Status": "ON"})
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="o", VersionId="null")


class DeletionTests(VersionTestCase):
    def test_each_of_many_has_its_condition(self):
        etag = [self.put(key)["ETag"] for key in "abcdef"][0]
        conditions = {
            "a": {"ETag": etag}, "b": {"ETag": '"other"'}, "c": {"Size": 1}, "d": {"Size": 2},
            "e": {"LastModifiedTime": self.bucket.head_object(Key="e")["LastModified"]},
            "f": {"LastModifiedTime": datetime.datetime(2015, 1, 1)}, "g": {"ETag": "*"}, "h": {"Size": 1},
        }
        done = self.bucket.delete_objects(Delete={"Objects": [{"Key": key, **said} for key, said in conditions.items()]})
        refusals = {**dict.fromkeys("bdf", "PreconditionFailed"), "g": "NoSuchKey"}
        self.assertEqual(({row["Key"]: row["Code"] for row in done["Errors"]}, self.keys()), (refusals, list("bdf")))

    def test_one_of_several_makes_the_mark(self):
        bucket = Bucket(connect(self.store), self.name)

        def delete(key):
            try:
                return bucket.delete_object(Key=key, IfMatch="*")["DeleteMarker"]
            except botocore.exceptions.ClientError:
                return False

        self.put("before")
        self.versioning("Enabled")
        for number in range(10):
            self.put(f"o{number}")
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            for key in self.keys():
                self.assertEqual(sum(pool.map(delete, [key] * 6)), 1, key)
        self.assertEqual((len(self.versions("DeleteMarkers")), self.get("before", VersionId="null")), (11, b"x"))


class TimeTests(VersionTestCase):
    def times(self):
        rows = self.bucket.list_objects_v2()["Contents"] + self.bucket.list_object_versions()["Versions"]
        return {row["LastModified"] for row in [*rows, self.bucket.head_object(Key="o")]}

    def test_tags_lists_and_other_versions_are_no_change(self):
        self.put("o", ContentType="text/plain; charset=utf-8")
        (written,) = self.times()
        time.sleep(1.1)
        self.bucket.put_object_tagging(Key="o", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.bucket.put_object_acl(Key="o", ACL="public-read")
        self.assertEqual(self.times(), {written})
        self.versioning("Enabled")
        self.bucket.delete_object(Key="o", VersionId=self.put("o", b"new")["VersionId"])
        self.assertEqual(self.times(), {written})
        self.assertEqual(self.bucket.head_object(Key="o", IfUnmodifiedSince=written)["ContentType"], "text/plain; charset=utf-8")
        self.assertNotIn(b"swift_", self.client("GET", f"/{self.name}?format=json").body)
        self.assertEqual(self.client("POST", f"/{self.name}/o").status, 202)
        self.assertGreater(min(self.times()), written)
