"""Requests that begin before something is locked or forbidden, and end after that."""
# run.py: level=test part=s3

import base64
import hashlib
import http.client
import io
import json
import tarfile
import time
import unittest

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from access.test_iam import IAMTestCase, policy, statement
from s3_api.test_s3_rights import tomorrow
from harness.uploads import Upload


class SlowBodyTests(IAMTestCase):
    def setUp(self):
        super().setUp()
        self.put("o", b"precious")

    def begin(self, method, path, body, headers):
        """Sends the head of a request. What it gives sends the body, and gives the status."""
        connection = http.client.HTTPConnection("127.0.0.1", self.store.port, timeout=30)
        self.addCleanup(connection.close)
        length = {} if "Transfer-Encoding" in headers else {"Content-Length": str(len(body))}
        connection.request(method, path, None, {**headers, **length})
        time.sleep(0.5)

        def end():
            connection.send(body)
            answer = connection.getresponse()
            answer.read()
            return answer.status

        return end

    def begin_s3(self, path, text, is_signed=True, keys=None):
        body, facts = text.encode(), self.store.credentials()
        headers = {"Content-MD5": base64.b64encode(hashlib.md5(body).digest()).decode()}
        request = AWSRequest("POST", f"http://127.0.0.1:{self.store.port}/{self.name}{path}", headers, body)
        if is_signed:
            keys = keys or (facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
            S3SigV4Auth(Credentials(*keys), "s3", "us-east-1").add_auth(request)
        return self.begin("POST", f"/{self.name}{path}", body, dict(request.headers))

    def begin_swift(self, method, path, body, headers=None):
        return self.begin(method, self.client.account + path, body, {"X-Auth-Token": self.client.token, **(headers or {})})

    def keep_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})

    def lock(self):
        self.keep_versions()
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        self.bucket.put_object_retention(Key="o", Retention={"Mode": "COMPLIANCE", "RetainUntilDate": tomorrow()})

    def assertKept(self, version="null"):
        self.assertEqual(self.get("o", VersionId=version), b"precious")

    def test_a_slow_body_alone_is_no_reason_to_refuse(self):
        end = self.begin_s3("?delete", "<Delete><Object><Key>o</Key></Object></Delete>")
        # Until the bucket has to be looked up again.
        time.sleep(2)
        self.assertEqual((end(), self.keys()), (200, []))

    def test_deletion_of_a_version(self):
        self.keep_versions()
        version = self.put("o", b"precious")["VersionId"]
        end = self.begin_s3("?delete", f"<Delete><Object><Key>o</Key><VersionId>{version}</VersionId></Object></Delete>")
        self.lock()
        self.assertEqual(end(), 503)
        self.assertKept(version)

    def test_deletion_by_whom_a_right_was_taken_from(self):
        self.bucket.put_bucket_acl(ACL="public-read-write")
        end = self.begin_s3("?delete", "<Delete><Object><Key>o</Key></Object></Delete>", is_signed=False)
        self.bucket.put_bucket_acl(ACL="private")
        self.assertEqual(end(), 503)
        self.assertKept()

    def test_deletion_by_a_user_who_has_lost_his_policy_or_his_key(self):
        users = {name: self.user(name, statement("Allow", "s3:*")) for name in ("denied", "keyless", "unchanged")}
        self.put("other")
        ends = [
            self.begin_s3("?delete", f"<Delete><Object><Key>{key}</Key></Object></Delete>", keys=keys)
            for key, keys in zip(("o", "o", "other"), users.values())
        ]
        self.iam.put_user_policy(UserName="denied", PolicyName="p", PolicyDocument=policy(statement("Deny", "s3:*")))
        self.iam.delete_access_key(UserName="keyless", AccessKeyId=users["keyless"][0])
        for end in ends:
            end()
        self.assertEqual(self.keys(), ["o"])

    def test_completion(self):
        upload = Upload(self.bucket, "o")
        upload.send(1, b"other")
        part = f"<Part><PartNumber>1</PartNumber><ETag>{upload.parts[1]}</ETag></Part>"
        end = self.begin_s3(f"/o?uploadId={upload.named['UploadId']}", f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>")
        self.lock()
        self.assertEqual(end(), 503)
        upload.complete()
        self.assertKept()

    def test_a_form(self):
        self.bucket.put_bucket_acl(ACL="public-read-write")
        fields = (('"key"', "new"), ('"acl"', "public-read"), ('"file"; filename="f"', "x"))
        body = "".join(f"--b\r\nContent-Disposition: form-data; name={name}\r\n\r\n{value}\r\n" for name, value in fields)
        end = self.begin("POST", f"/{self.name}", f"{body}--b--\r\n".encode(), {"Content-Type": "multipart/form-data; boundary=b"})
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        self.assertEqual((end(), self.keys()), (503, ["o"]))

    def test_manifests_and_links_of_swift(self):
        self.put("segment", b"other")
        manifest = json.dumps([{"path": f"{self.container}/segment"}]).encode()
        link = {"X-Symlink-Target": f"{self.name}/segment", "Transfer-Encoding": "chunked"}
        ends = [
            self.begin_swift("PUT", f"{self.container}/o?multipart-manifest=put", manifest),
            self.begin_swift("PUT", f"{self.container}/o", b"0\r\n\r\n", link),
        ]
        self.lock()
        self.assertEqual([end() for end in ends], [503, 503])
        self.assertKept()

    def test_archives_and_bulk_deletions_of_swift(self):
        """They look at the container for each object."""
        archive, member = io.BytesIO(), tarfile.TarInfo("o")
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.addfile(member)
        ends = [
            self.begin_swift("PUT", f"{self.container}?extract-archive=tar", archive.getvalue()),
            self.begin_swift("POST", "?bulk-delete", f"{self.name}/o".encode()),
        ]
        self.lock()
        self.assertEqual([end() for end in ends], [200, 200])
        self.assertKept()


if __name__ == "__main__":
    unittest.main()
