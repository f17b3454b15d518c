"""Who may read an object that was sent in parts may read its parts, and nobody else."""
# run.py: level=test part=s3

import json
import unittest

from swiftclient.utils import generate_temp_url

from harness.ringfort import call
from harness.s3 import Bucket
from s3_api.test_s3_policies import PolicyTestCase
from harness.uploads import Upload


class PartRightTests(PolicyTestCase):
    def upload(self, key, bucket=None, **options):
        upload = Upload(bucket or self.bucket, key, **options)
        upload.send(1, b"parts")
        return upload.complete()

    def assertReads(self, bucket, key, **options):
        self.assertEqual(bucket.get_object(Key=key, **options)["Body"].read(), b"parts")

    def test_by_the_list_of_the_object(self):
        other = Bucket(self.connect_other(), self.name)
        self.bucket.put_bucket_acl(GrantWrite=f"id=AUTH_{self.other_account}")
        for status in ("Suspended", "Enabled"):
            self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": status})
            self.upload("public", ACL="public-read")
            self.upload("private")
            self.upload("theirs", other)
            self.assertReads(self.nobody, "public")
            self.assertReads(other, "theirs")
            other.copy_object(Key="copy", CopySource=f"{self.name}/public")
            self.assertReads(other, "copy")
            self.assertRefused("AccessDenied", other.get_object, Key="private")
            self.assertRefused("AccessDenied", other.copy_object, Key="copy", CopySource=f"{self.name}/private")

    def test_by_policies(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        version = self.upload("mine/o", Tagging="open=yes")["VersionId"]
        self.upload("o")
        for statement, options in (
            (self.statement("s3:GetObject", "/mine/*"), {}),
            (self.statement("s3:GetObject", StringEquals={"s3:ExistingObjectTag/open": "yes"}), {}),
            (self.statement("s3:GetObjectVersion"), {"VersionId": version}),
        ):
            self.allow(statement)
            self.assertReads(self.nobody, "mine/o", **options)
            self.assertRefused("AccessDenied", self.nobody.get_object, Key="o")
        denial = self.statement("s3:GetObject", "/mine/*", effect="Deny")
        denial["NotResource"] = denial.pop("Resource")
        self.allow(denial)
        self.assertReads(self.bucket, "mine/o")

    def test_by_a_temporary_url(self):
        self.upload("o")
        self.client("POST", self.container, headers={"X-Container-Meta-Temp-Url-Key": "key"})
        url = generate_temp_url(f"{self.client.account}{self.container}/o", 60, "key", "GET")
        self.assertEqual(call(self.store.port, "GET", url).body, b"parts")

    def test_segments_have_rights_of_their_own(self):
        self.put("secret")
        manifest = json.dumps([{"path": f"{self.container}/secret"}])
        for key, kind in (("plain", "a/b"), ("forged", f"a/b;=swift_upload={'0' * 32}")):
            path = f"{self.container}/mine/{key}?multipart-manifest=put"
            self.assertEqual(self.client("PUT", path, manifest, {"Content-Type": kind}).status, 201)
            self.allow(self.statement("s3:GetObject", "/mine/*"))
            self.assertRefused("OperationAborted", self.nobody.get_object, Key=f"mine/{key}")

    def test_as_a_segment_of_another_object(self):
        for key in ("mine/o", "secret"):
            self.upload(key)
            manifest = json.dumps([{"path": f"{self.container}/{key}"}])
            self.assertEqual(self.client("PUT", f"{self.container}/mine/of-{key}?multipart-manifest=put", manifest).status, 201)
        self.allow(self.statement("s3:GetObject", "/mine/*"))
        self.assertReads(self.nobody, "mine/of-mine/o")
        self.assertRefused("OperationAborted", self.nobody.get_object, Key="mine/of-secret")

    def test_no_client_says_whose_parts_an_object_has(self):
        self.assertRefused("InvalidArgument", self.put, key="o", ContentType="a/b;swift_upload=0")
        for kind in ("a/b;=swift_bytes=9;=swift_upload=0", "a/b;==swift_link=c/o", "a/b;=swift_body=0"):
            self.put("o", b"own", ContentType=kind)
            answer = self.bucket.get_object(Key="o")
            self.assertEqual((answer["ContentType"], answer["Body"].read()), (kind, b"own"))
            self.assertEqual(self.bucket.list_objects_v2()["Contents"][0]["Size"], 3)


if __name__ == "__main__":
    unittest.main()
