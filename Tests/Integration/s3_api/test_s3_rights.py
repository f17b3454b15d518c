"""What locks, policies and public access blocks of the S3 API promise, tried by those whom it would be of use to get round them."""
# run.py: level=test part=s3

import datetime
import time

import requests

from harness.s3 import Bucket
from s3_api.test_s3_policies import PolicyTestCase

DAY = datetime.timedelta(days=1)


def tomorrow():
    return datetime.datetime.now(datetime.timezone.utc) + DAY


class LockTests(PolicyTestCase):
    def make_container(self):
        container = super().make_container()
        # From before there were versions.
        self.s3.put_object(Bucket=container[1:], Key="old", Body=b"old")
        self.s3.put_object(Bucket=container[1:], Key="free", Body=b"free")
        self.s3.put_bucket_versioning(Bucket=container[1:], VersioningConfiguration={"Status": "Enabled"})
        enabled = {"ObjectLockEnabled": "Enabled"}
        self.s3.put_object_lock_configuration(Bucket=container[1:], ObjectLockConfiguration=enabled)
        return container

    def lock(self, mode="COMPLIANCE", **place):
        retention = {"Mode": mode, "RetainUntilDate": tomorrow()}
        self.bucket.put_object_retention(Retention=retention, **place)

    def test_objects_from_before_there_were_versions(self):
        self.lock(Key="old")
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="old", VersionId="null")
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="old", VersionId="null", IfMatch="*")
        done = self.bucket.delete_objects(Delete={"Objects": [{"Key": "old", "VersionId": "null"}]})
        self.assertEqual([row["Code"] for row in done["Errors"]], ["AccessDenied"])
        self.assertEqual(self.client("DELETE", f"{self.container}/old?version-id=null").status, 403)
        self.assertEqual(self.client("POST", f"{self.container}/old", headers={"X-Delete-After": "1"}).status, 403)
        self.assertEqual(self.get("old"), b"old")
        self.bucket.delete_object(Key="free", VersionId="null")
        self.assertEqual(self.keys(), ["old"])

    def test_what_is_locked_does_not_expire(self):
        self.assertEqual(self.client("POST", f"{self.container}/old", headers={"X-Delete-After": "6"}).status, 202)
        self.lock(Key="old")
        time.sleep(7)
        self.assertEqual(self.get("old"), b"old")

    def test_the_version_without_a_name_is_no_other(self):
        self.put("o", b"a version")
        self.bucket.delete_object(Key="o", VersionId="null")
        self.bucket.delete_object(Key="o", VersionId="null", IfMatch="*")
        self.assertEqual(self.get("o"), b"a version")

    def test_who_may_write_has_no_say_in_locks(self):
        self.bucket.put_bucket_acl(ACL="public-read-write")
        other = Bucket(self.connect_other(), self.name)
        version = self.put("o", ObjectLockLegalHoldStatus="ON")["VersionId"]
        upload = self.bucket.create_multipart_upload(Key="u")["UploadId"]
        for somebody in (other, self.nobody):
            somebody.put_object(Key="by-others", Body=b"x")
            for operation, arguments in (
                ("put_object_legal_hold", {"Key": "o", "LegalHold": {"Status": "OFF"}}),
                (
                    "put_object_retention",
                    {"Key": "o", "Retention": {"Mode": "COMPLIANCE", "RetainUntilDate": tomorrow()}},
                ),
                ("put_object_tagging", {"Key": "o", "Tagging": {"TagSet": []}}),
                ("delete_object_tagging", {"Key": "o"}),
                ("abort_multipart_upload", {"Key": "u", "UploadId": upload}),
                ("list_parts", {"Key": "u", "UploadId": upload}),
                ("put_object", {"Key": "p", "Body": b"x", "ObjectLockLegalHoldStatus": "ON"}),
            ):
                with self.subTest(operation):
                    self.assertRefused("AccessDenied", getattr(somebody, operation), **arguments)
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="o", VersionId=version)
        # His own upload is his.
        own = other.create_multipart_upload(Key="v")["UploadId"]
        other.abort_multipart_upload(Key="v", UploadId=own)
        self.bucket.abort_multipart_upload(Key="u", UploadId=upload)

    def test_governance_ends_for_who_may_end_it(self):
        version = self.put("o")["VersionId"]
        self.lock("GOVERNANCE", Key="o")
        other = Bucket(self.connect_other(), self.name)
        bypass = {"Key": "o", "VersionId": version, "BypassGovernanceRetention": True}
        self.allow(self.statement("s3:DeleteObjectVersion"), self.statement("s3:PutObjectRetention"))
        self.assertRefused("AccessDenied", other.delete_object, **bypass)
        shorter = {"Mode": "GOVERNANCE", "RetainUntilDate": tomorrow() - DAY / 2}
        self.assertRefused(
            "AccessDenied", other.put_object_retention, Key="o", Retention=shorter, BypassGovernanceRetention=True
        )
        self.allow(self.statement("s3:BypassGovernanceRetention", effect="Deny"))
        self.assertRefused("AccessDenied", self.bucket.delete_object, **bypass)
        self.bucket.delete_bucket_policy()
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="o", VersionId=version)
        self.bucket.delete_object(**bypass)


class ConditionTests(PolicyTestCase):
    def tag(self, value, **place):
        self.bucket.put_object_tagging(Tagging={"TagSet": [{"Key": "open", "Value": value}]}, **place)

    def test_tags_of_the_version_that_is_asked_for(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        first = self.put("o", b"1", Tagging="open=no")["VersionId"]
        second = self.put("o", b"2", Tagging="open=yes")["VersionId"]
        condition = {"StringEquals": {"s3:ExistingObjectTag/open": "yes"}}
        self.allow(self.statement(["s3:GetObject", "s3:GetObjectVersion"], **condition))
        self.assertEqual(self.nobody.get_object(Key="o", VersionId=second)["Body"].read(), b"2")
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o", VersionId=first)

    def test_tags_that_are_sent(self):
        self.put("o")
        condition = {"StringEquals": {"s3:RequestObjectTag/open": "yes"}}
        self.allow(self.statement("s3:PutObjectTagging", effect="Deny", **condition))
        self.assertRefused("AccessDenied", self.tag, value="yes", Key="o")
        self.tag("no", Key="o")

    def test_what_must_be_encrypted(self):
        condition = {"StringNotEquals": {"s3:x-amz-server-side-encryption": "AES256"}}
        self.allow(self.statement("s3:PutObject", effect="Deny", **condition))
        self.assertRefused("AccessDenied", self.put, key="o")
        self.assertRefused("AccessDenied", self.bucket.create_multipart_upload, Key="o")
        self.put("o", ServerSideEncryption="AES256")
        # Parts don't say it again.
        begun = self.bucket.create_multipart_upload(Key="large", ServerSideEncryption="AES256")
        upload = {"Key": "large", "UploadId": begun["UploadId"]}
        part = self.bucket.upload_part(PartNumber=1, Body=b"x", **upload)
        parts = {"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]}
        self.bucket.complete_multipart_upload(MultipartUpload=parts, **upload)
        self.assertEqual(self.get("large"), b"x")

    def test_most_of_the_internet_is_everybody(self):
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicPolicy": True})
        for ranges in (["0.0.0.0/1", "128.0.0.0/1"], "::/16"):
            with self.subTest(ranges):
                statement = self.statement("s3:GetObject", IpAddress={"aws:SourceIp": ranges})
                self.assertRefused("AccessDenied", lambda: self.allow(statement))
        self.allow(self.statement("s3:GetObject", IpAddress={"aws:SourceIp": "10.0.0.0/8"}))


class FormRightsTests(PolicyTestCase):
    def send(self, **fields):
        conditions = [{name: value} for name, value in fields.items()]
        form = self.s3.generate_presigned_post(self.name, "f", dict(fields), conditions)
        return requests.post(form["url"], data=form["fields"], files={"file": ("f", b"x")}, timeout=30).status_code

    def test_a_form_obeys_its_conditions(self):
        self.assertEqual(self.send(**{"x-amz-expected-bucket-owner": f"AUTH_{self.other_account}"}), 403)
        fields = {"x-amz-expected-bucket-owner": f"AUTH_{self.account}", "If-None-Match": "*"}
        self.assertEqual([self.send(**fields), self.send(**fields)], [204, 412])

    def test_forms_are_bound_to_what_holds_for_others(self):
        self.assertEqual(self.send(acl="public-read"), 204)
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        self.assertEqual(self.send(acl="public-read"), 403)
        self.bucket.delete_public_access_block()
        condition = {"StringNotEquals": {"s3:x-amz-server-side-encryption": "AES256"}}
        self.allow(
            self.statement("s3:PutObject", effect="Deny", **condition),
            self.statement("s3:PutObjectAcl", effect="Deny", StringEquals={"s3:x-amz-acl": "public-read"}),
        )
        self.assertEqual(self.send(), 403)
        self.assertEqual(self.send(**{"x-amz-server-side-encryption": "AES256"}), 204)
        self.assertEqual(self.send(**{"x-amz-server-side-encryption": "AES256", "acl": "public-read"}), 403)
        self.bucket.delete_bucket_policy()
        rules = {"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]}
        self.bucket.put_bucket_ownership_controls(OwnershipControls=rules)
        self.assertEqual(self.send(acl="public-read"), 400)


class CopyTests(PolicyTestCase):
    def test_copies_replace_nothing_that_they_should_not(self):
        self.put("a", b"a")
        etag = self.put("b", b"b")["ETag"]
        source = f"{self.name}/a"
        self.assertRefused("PreconditionFailed", self.bucket.copy_object, Key="b", CopySource=source, IfNoneMatch="*")
        self.assertRefused("PreconditionFailed", self.bucket.copy_object, Key="b", CopySource=source, IfMatch='"other"')
        self.assertEqual(self.get("b"), b"b")
        self.bucket.copy_object(Key="b", CopySource=source, IfMatch=etag)
        self.bucket.copy_object(Key="c", CopySource=source, IfNoneMatch="*")
        self.assertEqual([self.get(key) for key in "bc"], [b"a", b"a"])
        # What is there already can be encrypted.
        self.bucket.copy_object(Key="a", CopySource=source, ServerSideEncryption="AES256")
        self.assertEqual(self.bucket.head_object(Key="a")["ServerSideEncryption"], "AES256")
        self.assertRefused("InvalidRequest", self.bucket.copy_object, Key="c", CopySource=f"{self.name}/c")

    def test_conditions_of_many_deletions_are_not_passed_over(self):
        self.put("o")
        done = self.bucket.delete_objects(Delete={"Objects": [{"Key": "o", "ETag": '"other"'}]})
        self.assertEqual([row["Code"] for row in done["Errors"]], ["PreconditionFailed"])
        self.assertEqual(self.keys(), ["o"])
