"""Every basic operation of the S3 API, called with `aws s3api` as it comes."""
# run.py: level=ci part=s3

import json
import unittest

from harness.cloud_client import run_aws
from harness.s3 import S3TestCase, connect, environment

# A part that is not the last one has at least so many bytes.
PART = 5 << 20


class CommandTests(S3TestCase):
    def setUp(self):
        super().setUp()
        self.environment = {**environment(self.store), "HOME": str(self.work)}
        (self.work / "body").write_bytes(b"0123456789")
        (self.work / "part").write_bytes(b"p" * PART)

    def aws(self, operation, *arguments, bucket=None, refusal=None):
        """What an operation answers."""
        command = ["s3api", operation, *arguments]
        if bucket != "":
            command += ["--bucket", bucket or self.name]
        done = run_aws(command, self.environment, self.work)
        if refusal:
            self.assertIn(refusal, done.stderr, command)
            return None
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stderr}")
        return json.loads(done.stdout or "{}")

    def test_buckets(self):
        name = f"{self.name}-2"
        self.assertEqual(self.aws("create-bucket", bucket=name)["Location"], f"/{name}")
        self.assertIn(name, [bucket["Name"] for bucket in self.aws("list-buckets", bucket="")["Buckets"]])
        self.assertEqual(self.aws("head-bucket", bucket=name)["BucketRegion"], "us-east-1")
        self.assertIsNone(self.aws("get-bucket-location", bucket=name)["LocationConstraint"])
        self.aws("put-bucket-acl", "--acl", "public-read", bucket=name)
        grants = self.aws("get-bucket-acl", bucket=name)["Grants"]
        self.assertEqual({grant["Permission"] for grant in grants}, {"FULL_CONTROL", "READ"})
        self.assertEqual(self.aws("get-bucket-versioning", bucket=name), {})
        self.aws("put-bucket-versioning", "--versioning-configuration", "Status=Enabled", bucket=name)
        self.assertEqual(self.aws("get-bucket-versioning", bucket=name)["Status"], "Enabled")
        self.aws("delete-bucket", bucket=name)
        self.aws("head-bucket", bucket=name, refusal="404")

    def test_objects(self):
        put = self.aws("put-object", "--key", "a/1 é", "--body", "body", "--metadata", "colour=red")
        self.assertEqual(put["ETag"], '"781e5e245d69b566979b86e28d23f2c7"')
        got = self.aws("get-object", "--key", "a/1 é", "--range", "bytes=2-4", "back")
        self.assertEqual((got["ContentRange"], got["Metadata"]), ("bytes 2-4/10", {"colour": "red"}))
        self.assertEqual((self.work / "back").read_bytes(), b"234")
        self.assertEqual(self.aws("head-object", "--key", "a/1 é")["ContentLength"], 10)
        self.aws("put-object-acl", "--key", "a/1 é", "--acl", "public-read")
        self.assertEqual(len(self.aws("get-object-acl", "--key", "a/1 é")["Grants"]), 2)
        copied = self.aws("copy-object", "--key", "b", "--copy-source", f"{self.name}/a/1 é")
        self.assertEqual(copied["CopyObjectResult"]["ETag"], put["ETag"])
        listed = self.aws("list-objects", "--delimiter", "/")
        self.assertEqual([row["Key"] for row in listed["Contents"]], ["b"])
        self.assertEqual(listed["CommonPrefixes"], [{"Prefix": "a/"}])
        listed = self.aws("list-objects-v2", "--prefix", "a/")
        self.assertEqual([row["Key"] for row in listed["Contents"]], ["a/1 é"])
        versions = self.aws("list-object-versions")["Versions"]
        self.assertEqual([(row["Key"], row["VersionId"]) for row in versions], [("a/1 é", "null"), ("b", "null")])
        self.aws("delete-object", "--key", "b")
        deleted = self.aws("delete-objects", "--delete", json.dumps({"Objects": [{"Key": "a/1 é"}, {"Key": "no"}]}))
        self.assertEqual({row["Key"] for row in deleted["Deleted"]}, {"a/1 é", "no"})
        self.aws("get-object", "--key", "b", "back", refusal="NoSuchKey")

    def test_uploads(self):
        upload = ("--key", "large", "--upload-id", self.aws("create-multipart-upload", "--key", "large")["UploadId"])
        self.assertEqual([row["Key"] for row in self.aws("list-multipart-uploads")["Uploads"]], ["large"])
        tags = [self.aws("upload-part", *upload, "--part-number", 1, "--body", "part")["ETag"]]
        self.aws("put-object", "--key", "small", "--body", "body")
        copied = self.aws("upload-part-copy", *upload, "--part-number", 2, "--copy-source", f"{self.name}/small")
        tags.append(copied["CopyPartResult"]["ETag"])
        self.assertEqual([row["Size"] for row in self.aws("list-parts", *upload)["Parts"]], [PART, 10])
        parts = [{"PartNumber": number + 1, "ETag": tag} for number, tag in enumerate(tags)]
        whole = self.aws("complete-multipart-upload", *upload, "--multipart-upload", json.dumps({"Parts": parts}))
        self.assertTrue(whole["ETag"].endswith('-2"'))
        self.aws("get-object", "--key", "large", "back")
        self.assertEqual((self.work / "back").read_bytes(), b"p" * PART + b"0123456789")
        other = self.aws("create-multipart-upload", "--key", "left")["UploadId"]
        self.aws("abort-multipart-upload", "--key", "left", "--upload-id", other)
        self.aws("list-parts", "--key", "left", "--upload-id", other, refusal="NoSuchUpload")


# What changes something and is there. Everything else of the client is not.
CHANGES = """
AbortMultipartUpload CompleteMultipartUpload CopyObject CreateBucket CreateMultipartUpload DeleteBucket DeleteBucketCors
DeleteBucketEncryption DeleteBucketInventoryConfiguration DeleteBucketLifecycle DeleteBucketOwnershipControls
DeleteBucketPolicy DeleteBucketReplication DeleteBucketTagging DeleteBucketWebsite DeleteObject DeleteObjectTagging
DeleteObjects DeletePublicAccessBlock PutBucketAcl PutBucketCors PutBucketEncryption PutBucketInventoryConfiguration
PutBucketLifecycle PutBucketLifecycleConfiguration PutBucketLogging PutBucketNotification
PutBucketNotificationConfiguration PutBucketOwnershipControls PutBucketPolicy PutBucketReplication
PutBucketRequestPayment PutBucketTagging PutBucketVersioning PutBucketWebsite PutObject PutObjectAcl PutObjectLegalHold
PutObjectLockConfiguration PutObjectRetention PutObjectTagging PutPublicAccessBlock UploadPart UploadPartCopy
""".split()
# Sent to a host of its own.
ELSEWHERE = ["WriteGetObjectResponse"]


class MissingOperationTests(S3TestCase):
    """Some operations have the path of an object, and name what they want of it behind a question mark."""

    def arguments(self, shape, name=""):
        """The least that an operation takes."""
        known = {"Bucket": self.name, "Key": "key", "RenameSource": "key"}
        if name in known:
            return known[name]
        match shape.type_name:
            case "structure":
                names = list(shape.members)[:1] if shape.is_tagged_union else shape.required_members
                return {key: self.arguments(shape.members[key], key) for key in names}
            case "list":
                return [self.arguments(shape.member)]
            case "string":
                return shape.enum[0] if shape.enum else "x"
            case "timestamp":
                return "2030-01-01T00:00:00Z"
            case other:
                return {"integer": 1, "long": 1, "boolean": True, "blob": b"x", "float": 1.0, "map": {}}[other]

    def test_what_is_not_there_changes_nothing(self):
        self.put("key", b"body")
        s3 = connect(self.store, parameter_validation=False)
        self.addCleanup(s3.close)
        model = s3.meta.service_model
        methods = {operation: name for name, operation in s3.meta.method_to_api_mapping.items()}
        refused = 0
        for operation in map(model.operation_model, sorted(set(model.operation_names) - {*CHANGES, *ELSEWHERE})):
            if operation.http["method"] in ("GET", "HEAD"):
                continue
            with self.subTest(operation.name):
                call = getattr(s3, methods[operation.name])
                self.assertRefused("NotImplemented", call, **self.arguments(operation.input_shape))
                refused += 1
        self.assertGreater(refused, 10)
        self.assertEqual((self.get("key"), self.keys()), (b"body", ["key"]))


if __name__ == "__main__":
    unittest.main()
