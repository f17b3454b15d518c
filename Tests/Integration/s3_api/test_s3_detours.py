"""Who has one right of the S3 API tries to make another one of it."""
# run.py: level=test part=s3

import http.client
import urllib.parse

from harness.s3 import Bucket, connect
from access.test_iam import IAMTestCase, statement
from s3_api.test_s3_policies import PolicyTestCase
from s3_api.test_s3_rights import tomorrow


class DetourTests(PolicyTestCase):
    def status(self, method, url, *headers):
        """Of a request that is sent as it is written."""
        url = urllib.parse.urlsplit(url)
        connection = http.client.HTTPConnection("127.0.0.1", self.store.port, timeout=30)
        self.addCleanup(connection.close)
        connection.putrequest(method, f"{url.path}?{url.query}")
        for header in (("Content-Length", "0"), *headers):
            connection.putheader(*header)
        connection.endheaders()
        return connection.getresponse().status

    def keep_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})

    def test_nothing_is_added_to_a_url_of_version_2(self):
        self.put("secret")
        signer = connect(self.store, signature_version="s3")
        for method, additions in {
            "PUT": (f"X-Amz-Copy-Source={self.name}/secret", "%78-amz-acl=public-read", "retention", "legal-hold"),
            "GET": ("%76ersionId=null", "%61cl", "attributes"),
        }.items():
            url = signer.generate_presigned_url(f"{method.lower()}_object", {"Bucket": self.name, "Key": "o"})
            self.assertEqual(self.status(method, url), 200)
            for addition in additions:
                with self.subTest(addition):
                    self.assertEqual(self.status(method, f"{url}&{addition}"), 403)

    def test_a_put_that_names_a_version_is_a_put(self):
        self.allow(self.statement("s3:*"), self.statement("s3:PutObject", effect="Deny"))
        self.assertEqual(self.status("PUT", f"/{self.name}/o?versionId=null"), 403)

    def test_old_versions_are_not_copied_by_who_reads_the_current_one(self):
        self.keep_versions()
        old = {"Bucket": self.name, "Key": "o", "VersionId": self.put("o", b"secret")["VersionId"]}
        self.put("o", b"open")
        self.client("POST", self.container, headers={"X-Container-Read": ".r:*"})
        other = Bucket(self.connect_other(), "loot")
        other.create_bucket()
        other.copy_object(Key="o", CopySource=f"{self.name}/o")
        self.assertRefused("AccessDenied", other.copy_object, Key="o", CopySource=old)
        self.allow(self.statement("s3:GetObjectVersion"))
        self.assertRefused("AccessDenied", other.copy_object, Key="o", CopySource=old, ExpectedSourceBucketOwner=f"AUTH_{self.other_account}")
        other.copy_object(Key="o", CopySource=old)
        self.assertEqual(other.get_object(Key="o")["Body"].read(), b"secret")

    def test_each_lock_has_its_own_right(self):
        self.keep_versions()
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        self.bucket.put_bucket_acl(ACL="public-read-write")
        self.allow(self.statement("s3:PutObjectLegalHold"))
        held = {"Key": "o", "Body": b"x", "ObjectLockLegalHoldStatus": "OFF"}
        self.nobody.put_object(**held)
        self.assertRefused(
            "AccessDenied", self.nobody.put_object, ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=tomorrow(), **held
        )

    def test_conditions_see_what_documents_say(self):
        self.keep_versions()
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        version = self.put("o")["VersionId"]
        self.allow(
            self.statement("s3:PutObjectRetention", effect="Deny", StringEquals={"s3:object-lock-mode": "COMPLIANCE"}),
            self.statement("s3:DeleteObjectVersion", effect="Deny", StringEquals={"s3:VersionId": version}),
        )
        done = self.bucket.delete_objects(Delete={"Objects": [{"Key": "o", "VersionId": version}]})
        self.assertEqual([row["Code"] for row in done.get("Errors", [])], ["AccessDenied"])
        until = {"RetainUntilDate": tomorrow()}
        self.assertRefused("AccessDenied", self.bucket.put_object_retention, Key="o", Retention={"Mode": "COMPLIANCE", **until})
        self.bucket.put_object_retention(Key="o", Retention={"Mode": "GOVERNANCE", **until})

    def test_no_tag_hides_behind_another(self):
        denial = self.statement("s3:PutObject", effect="Deny", StringEquals={"s3:RequestObjectTag/a": "b"})
        self.allow(self.statement("s3:*"), denial)
        for values, status in ((["a=z"], 200), (["A=z&a=b"], 403), (["a=z", "a=b"], 400)):
            self.assertEqual(self.status("PUT", f"/{self.name}/o", *(("x-amz-tagging", value) for value in values)), status)

    def test_all_of_no_names_is_everybody(self):
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicPolicy": True})
        for_all = self.statement("s3:GetObject", **{"ForAllValues:StringEquals": {"aws:username": "ann"}})
        self.assertRefused("AccessDenied", lambda: self.allow(for_all))

    def test_an_upload_is_his_who_has_begun_it(self):
        self.bucket.put_bucket_acl(ACL="public-read-write")
        upload = {"Key": "o", "UploadId": self.bucket.create_multipart_upload(Key="o")["UploadId"]}
        self.assertRefused("AccessDenied", self.nobody.upload_part, PartNumber=1, Body=b"x", **upload)
        self.nobody.abort_multipart_upload(Key="o", UploadId=self.nobody.create_multipart_upload(Key="o")["UploadId"])


class UserDetourTests(IAMTestCase):
    def test_users_are_known_by_the_path_that_they_have(self):
        account = self.iam.create_user(UserName="boss", Path="/admins/")["User"]["Arn"].rpartition(":")[0]
        keys = self.user(
            "climber", statement("Allow", "iam:*"),
            {"Effect": "Deny", "Action": "iam:*", "Resource": f"{account}:user/admins/*"},
            {"Effect": "Allow", "Action": "sts:AssumeRole", "Resource": f"{account}:role/dev-*"},
        )
        self.assertRefused("AccessDenied", self.service("iam", *keys).create_access_key, UserName="boss")
        role = {"RoleArn": f"{account}:role/dev-x/boss", "RoleSessionName": "try"}
        self.assertRefused("AccessDenied", self.service("sts", *keys).assume_role, **role)

    def test_a_session_makes_no_lasting_key(self):
        given = self.sts.get_session_token()["Credentials"]
        iam = self.service("iam", given["AccessKeyId"], given["SecretAccessKey"], given["SessionToken"])
        self.assertRefused("AccessDenied", iam.create_access_key)

    def test_a_new_user_is_there_at_once(self):
        for number in range(150):
            self.iam.create_user(UserName=f"quick{number}")
            self.iam.get_user(UserName=f"quick{number}")

    def test_what_opens_nothing_needs_no_further_right(self):
        keys = self.user("writer", statement("Allow", ["s3:CreateBucket", "s3:PutObject", "s3:GetObject"]))
        bucket = Bucket(self.service("s3", *keys), "of-a-writer")
        self.assertRefused("AccessDenied", bucket.create_bucket, ACL="public-read-write")
        self.assertRefused("AccessDenied", bucket.create_bucket, ObjectLockEnabledForBucket=True)
        bucket.create_bucket()
        # As rclone does it.
        bucket.create_bucket(ACL="private")
        bucket.put_object(Key="o", Body=b"x", ACL="private")
        bucket.copy_object(Key="p", CopySource="of-a-writer/o", TaggingDirective="COPY")
        self.assertRefused("AccessDenied", bucket.put_object, Key="o", Body=b"x", ACL="public-read")

    def test_inventories_go_where_their_user_may_write(self):
        self.s3.create_bucket(Bucket="of-others")
        keys = self.user("lister", statement("Allow", "s3:*", self.name, f"{self.name}/*"))

        def configure(bucket):
            destination = {"S3BucketDestination": {"Bucket": f"arn:aws:s3:::{bucket}", "Format": "CSV"}}
            self.service("s3", *keys).put_bucket_inventory_configuration(Bucket=self.name, Id="i", InventoryConfiguration={
                "Id": "i", "IsEnabled": False, "IncludedObjectVersions": "Current", "Schedule": {"Frequency": "Daily"},
                "Destination": destination,
            })

        self.assertRefused("AccessDenied", configure, bucket="of-others")
        configure(self.name)

    def test_what_is_said_of_a_new_bucket_counts(self):
        tags = [{"Key": "a", "Value": "b"}]
        self.s3.create_bucket(Bucket="tagged", CreateBucketConfiguration={"Tags": tags})
        self.assertEqual(self.s3.get_bucket_tagging(Bucket="tagged")["TagSet"], tags)
        self.assertRefused("BucketAlreadyOwnedByYou", self.s3.create_bucket, Bucket="tagged", ObjectLockEnabledForBucket=True)
