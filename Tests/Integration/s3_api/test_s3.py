"""The S3 API as boto3 uses it: objects, listings, copies, versions, and what is refused."""
# run.py: level=test part=s3

import base64
import concurrent.futures
import datetime
import hashlib
import unittest
import zlib

from botocore.exceptions import ClientError

from harness.s3 import Bucket, S3TestCase, connect

ODD_NAMES = (
    "a b+c",
    "é☃𝄞",
    "a//b",
    "/front",
    "end/",
    "..",
    "../up",
    "a/./b",
    "a%2Fb",
    "100%",
    "a?b=c&d",
    "#a",
    "<&>'\"",
    "~*()!$;:@=,[]{}|^`\\",
    "\x01\t\n\x7f",
    "null",
    "k" * 1024,
)


class BucketTests(S3TestCase):
    def test_life_of_a_bucket(self):
        self.assertIn(self.name, [bucket["Name"] for bucket in self.s3.list_buckets()["Buckets"]])
        self.assertEqual(self.bucket.head_bucket()["BucketRegion"], "us-east-1")
        self.assertIsNone(self.bucket.get_bucket_location()["LocationConstraint"])
        self.s3.create_bucket(Bucket="far", CreateBucketConfiguration={"LocationConstraint": "eu-west-1"})
        self.assertEqual(self.s3.get_bucket_location(Bucket="far")["LocationConstraint"], "eu-west-1")
        self.s3.delete_bucket(Bucket="far")
        self.put("o")
        self.assertRefused("BucketNotEmpty", self.bucket.delete_bucket)
        self.bucket.delete_object(Key="o")
        self.bucket.delete_bucket()
        self.assertNotIn(self.name, [bucket["Name"] for bucket in self.s3.list_buckets()["Buckets"]])
        self.assertRefused("404", self.bucket.head_bucket)
        self.assertRefused("NoSuchBucket", self.bucket.delete_bucket)

    def test_pages_of_buckets(self):
        names = [f"{self.name}-{number}" for number in range(5)]
        for name in names:
            self.s3.create_bucket(Bucket=name)
        pages = self.s3.get_paginator("list_buckets").paginate(
            Prefix=self.name + "-", PaginationConfig={"PageSize": 2}
        )
        self.assertEqual([[bucket["Name"] for bucket in page["Buckets"]] for page in pages], [names[:2], names[2:4], names[4:]])

    def test_buckets_of_a_region(self):
        far = [f"{self.name}-{number}" for number in range(2)]
        for name in far:
            self.s3.create_bucket(Bucket=name, CreateBucketConfiguration={"LocationConstraint": "eu-west-1"})
        for region, names in (("eu-west-1", far), ("us-east-1", [self.name]), ("mars", [])):
            pages = self.s3.get_paginator("list_buckets").paginate(
                Prefix=self.name, BucketRegion=region, PaginationConfig={"PageSize": 2}
            )
            found = [(bucket["Name"], bucket.get("BucketRegion")) for page in pages for bucket in page["Buckets"]]
            self.assertEqual(found, [(name, region) for name in names])

    def test_a_bucket_is_not_made_again_with_another_ownership(self):
        enforced = {"ObjectOwnership": "BucketOwnerEnforced"}
        self.assertRefused("BucketAlreadyOwnedByYou", self.bucket.create_bucket, **enforced)
        self.bucket.put_bucket_ownership_controls(OwnershipControls={"Rules": [enforced]})
        self.bucket.create_bucket(**enforced)

    def test_names_that_no_bucket_has(self):
        for name in ("ab", "Upper", "under_score", "a..b", "-a-", "192.168.0.1", "b" * 64):
            self.assertRefused("InvalidBucketName", self.s3.create_bucket, Bucket=name)

    def test_two_accounts_can_not_have_the_same_bucket(self):
        other = self.connect_other()
        self.assertRefused("BucketAlreadyExists", other.create_bucket, Bucket=self.name)
        self.put("o")
        self.assertRefused("AccessDenied", other.get_object, Bucket=self.name, Key="o")
        self.assertEqual(other.list_buckets()["Buckets"], [])
        self.bucket.delete_object(Key="o")
        self.bucket.delete_bucket()
        other.create_bucket(Bucket=self.name)
        self.assertRefused("AccessDenied", self.put, key="o")
        other.delete_bucket(Bucket=self.name)


class ObjectTests(S3TestCase):
    def test_odd_names(self):
        for name in ODD_NAMES:
            self.put(name, name.encode())
        for name in ODD_NAMES:
            self.assertEqual(self.get(name), name.encode())
        self.assertEqual(self.keys(), sorted(ODD_NAMES, key=str.encode))
        # No document can have the control characters.
        *names, last = sorted(ODD_NAMES, key=str.isprintable, reverse=True)
        self.bucket.delete_object(Key=last)
        answer = self.bucket.delete_objects(Delete={"Objects": [{"Key": name} for name in names]})
        self.assertEqual([row["Key"] for row in answer["Deleted"]], names)
        self.assertEqual(self.keys(), [])

    def test_metadata(self):
        expires = datetime.datetime(2040, 1, 2, 3, 4, 5, tzinfo=datetime.timezone.utc)
        headers = {
            "CacheControl": "max-age=60, private",
            "ContentDisposition": 'attachment; filename="a b.txt"',
            "ContentEncoding": "gzip",
            "ContentLanguage": "de, en",
            "ContentType": "text/plain; charset=utf-8",
        }
        metadata = {"color": "light  blue", "with_underscore": "1", "with-dash": "=?UTF-8?Q?=E2=98=83?="}
        self.put("o", b"x", Metadata=metadata, Expires=expires, **headers)
        for answer in (self.bucket.get_object(Key="o"), self.bucket.head_object(Key="o")):
            self.assertEqual(answer["Metadata"], metadata)
            self.assertEqual({name: answer[name] for name in headers}, headers)
            self.assertEqual(answer["ExpiresString"], "Mon, 02 Jan 2040 03:04:05 GMT")
        # A new object has nothing of the old one.
        self.put("o")
        answer = self.bucket.head_object(Key="o")
        self.assertEqual((answer["Metadata"], answer["ContentType"]), ({}, "binary/octet-stream"))
        self.assertNotIn("CacheControl", answer)
        self.assertRefused("MetadataTooLarge", self.put, key="o", Metadata={"m": "v" * 2048})

    def test_etag_is_md5(self):
        for body in (b"", b"x" * 3_000_000):
            self.assertEqual(self.put("o", body)["ETag"], f'"{hashlib.md5(body).hexdigest()}"')

    def test_ranges(self):
        body = bytes(range(256)) * 1000
        self.put("o", body)
        for text, part in (
            ("0-0", slice(0, 1)),
            ("100000-100099", slice(100_000, 100_100)),
            ("255000-", slice(255_000, None)),
            ("-7", slice(-7, None)),
            ("255999-9999999", slice(255_999, None)),
        ):
            answer = self.bucket.get_object(Key="o", Range=f"bytes={text}")
            self.assertEqual((answer["ResponseMetadata"]["HTTPStatusCode"], answer["Body"].read()), (206, body[part]), text)
        self.assertEqual(self.get("o", Range="lines=1-2"), body)
        self.assertRefused("InvalidRange", self.bucket.get_object, Key="o", Range="bytes=256000-")
        self.put("empty", b"")
        self.assertRefused("InvalidRange", self.bucket.get_object, Key="empty", Range="bytes=0-5")

    def test_conditional_reads(self):
        etag = self.put("o")["ETag"]
        time = self.bucket.head_object(Key="o")["LastModified"]
        before, after = time - datetime.timedelta(hours=1), time + datetime.timedelta(seconds=1)
        self.assertEqual(self.get("o", IfMatch=etag, IfUnmodifiedSince=before), b"x")
        self.assertRefused("PreconditionFailed", self.bucket.get_object, Key="o", IfMatch='"other"')
        self.assertRefused("PreconditionFailed", self.bucket.get_object, Key="o", IfUnmodifiedSince=before)
        self.assertRefused("304", self.bucket.get_object, Key="o", IfNoneMatch=etag)
        self.assertRefused("304", self.bucket.get_object, Key="o", IfModifiedSince=after)

    def test_headers_that_the_reader_wants(self):
        self.put("o")
        answer = self.bucket.get_object(
            Key="o", ResponseContentType="text/x-mine", ResponseContentDisposition="attachment; filename=ü"
        )
        self.assertEqual(answer["ContentType"], "text/x-mine")

    def test_conditional_writes(self):
        self.assertRefused("NoSuchKey", self.put, key="o", IfMatch='"any"')
        etag = self.put("o", b"1", IfNoneMatch="*")["ETag"]
        self.assertRefused("PreconditionFailed", self.put, key="o", body=b"2", IfNoneMatch="*")
        self.assertRefused("PreconditionFailed", self.put, key="o", body=b"2", IfMatch='"other"')
        self.assertEqual(self.get("o"), b"1")
        self.put("o", b"2", IfMatch=etag)
        self.assertEqual(self.get("o"), b"2")

    def test_one_of_many_makes_the_object(self):
        def make(number):
            try:
                self.put("lock", str(number).encode(), IfNoneMatch="*")
                return str(number).encode()
            except ClientError as error:
                self.assertIn(error.response["Error"]["Code"], ("PreconditionFailed", "ConditionalRequestConflict"))

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            winners = [number for number in pool.map(make, range(24)) if number]
        self.assertEqual(winners, [self.get("lock")])

    def test_checksums(self):
        body = b"123456789"
        expected = {
            "CRC32": base64.b64encode(zlib.crc32(body).to_bytes(4, "big")).decode(),
            "SHA1": base64.b64encode(hashlib.sha1(body).digest()).decode(),
            "SHA256": base64.b64encode(hashlib.sha256(body).digest()).decode(),
        }
        for algorithm, value in expected.items():
            name = "Checksum" + algorithm
            self.assertEqual(self.put("o", body, ChecksumAlgorithm=algorithm)[name], value)
            self.assertEqual(self.bucket.head_object(Key="o", ChecksumMode="ENABLED")[name], value)
            attributes = self.bucket.get_object_attributes(Key="o", ObjectAttributes=["Checksum", "ObjectSize", "ETag"])
            self.assertEqual((attributes["Checksum"][name], attributes["ObjectSize"]), (value, 9))
            self.assertEqual(attributes["ETag"], hashlib.md5(body).hexdigest())
            self.assertRefused("BadDigest", self.put, key="o", body=b"other", **{name: value})
        self.assertRefused("BadDigest", self.put, key="o", body=b"other", ContentMD5=base64.b64encode(bytes(16)).decode())
        self.assertRefused("InvalidDigest", self.put, key="o", body=b"other", ContentMD5="short")
        self.assertEqual(self.get("o"), body)

    def test_delete_many(self):
        keys = [f"k{number:04}" for number in range(1000)]
        for key in keys[:20]:
            self.put(key)
        self.put("kept")
        # What is not there is as good as deleted.
        answer = self.bucket.delete_objects(Delete={"Objects": [{"Key": key} for key in keys]})
        self.assertEqual([row["Key"] for row in answer["Deleted"]], keys)
        self.assertEqual(self.keys(), ["kept"])
        self.assertNotIn("Deleted", self.bucket.delete_objects(Delete={"Objects": [{"Key": "kept"}], "Quiet": True}))
        self.assertEqual(self.keys(), [])
        self.bucket.delete_object(Key="kept")

    def test_tags(self):
        def tags():
            return {tag["Key"]: tag["Value"] for tag in self.bucket.get_object_tagging(Key="o")["TagSet"]}

        def tag_set(tags):
            return {"TagSet": [{"Key": key, "Value": value} for key, value in tags.items()]}

        self.put("o", Tagging="color=light%20blue&empty=")
        self.assertEqual(tags(), {"color": "light blue", "empty": ""})
        self.assertEqual(self.bucket.get_object(Key="o")["TagCount"], 2)
        new = {"a/b": "c+d=e", "é": "☃"}
        self.bucket.put_object_tagging(Key="o", Tagging=tag_set(new))
        self.assertEqual(tags(), new)
        many = tag_set({str(number): "" for number in range(11)})
        with self.assertRaises(ClientError):
            self.bucket.put_object_tagging(Key="o", Tagging=many)
        self.assertRefused("InvalidTag", self.bucket.put_object_tagging, Key="o", Tagging=tag_set({"k" * 129: ""}))
        self.assertEqual(tags(), new)
        self.bucket.delete_object_tagging(Key="o")
        self.assertEqual((tags(), self.get("o")), ({}, b"x"))
        self.assertRefused("NoSuchTagSet", self.bucket.get_bucket_tagging)
        self.bucket.put_bucket_tagging(Tagging=tag_set(new))
        self.assertEqual(len(self.bucket.get_bucket_tagging()["TagSet"]), 2)


class ListingTests(S3TestCase):
    """Compared with what a listing should be by its definition."""

    NAMES = sorted(
        [f"{folder}{number}" for folder in ("", "a/", "a/b/", "a-", "é/", "with space/") for number in range(4)] + ["a/", "z\n"],
        key=str.encode,
    )

    def setUp(self):
        super().setUp()
        for name in self.NAMES:
            self.put(name, name.encode())

    def expected(self, prefix, delimiter, after=""):
        keys, folders = [], []
        for name in self.NAMES:
            if not name.startswith(prefix) or name.encode() <= after.encode():
                continue
            head, found, _ = name[len(prefix) :].partition(delimiter) if delimiter else (name, "", "")
            if not found:
                keys.append(name)
            elif prefix + head + delimiter not in folders:
                folders.append(prefix + head + delimiter)
        return keys, folders

    def test_pages(self):
        for operation, after in (("list_objects", "Marker"), ("list_objects_v2", "StartAfter")):
            pages = self.s3.get_paginator(operation)
            for prefix, delimiter in (("", ""), ("", "/"), ("a", "/"), ("a/", "/"), ("a/b", ""), ("", " "), ("x", "/")):
                for size in (1, 3, 1000):
                    with self.subTest(operation, prefix=prefix, delimiter=delimiter, size=size):
                        options = {"Prefix": prefix, "PaginationConfig": {"PageSize": size}}
                        if delimiter:
                            options["Delimiter"] = delimiter
                        keys, folders = [], []
                        for page in pages.paginate(Bucket=self.name, **options):
                            rows, prefixes = page.get("Contents", []), page.get("CommonPrefixes", [])
                            self.assertLessEqual(len(rows) + len(prefixes), size)
                            keys += [row["Key"] for row in rows]
                            folders += [row["Prefix"] for row in prefixes]
                        self.assertEqual((keys, folders), self.expected(prefix, delimiter))
            answer = getattr(self.bucket, operation)(**{after: "a/b/1"})
            self.assertEqual([row["Key"] for row in answer["Contents"]], self.expected("", "", "a/b/1")[0])

    def test_what_a_page_says(self):
        page = self.bucket.list_objects_v2(MaxKeys=3, Delimiter="/", FetchOwner=True)
        self.assertEqual((page["KeyCount"], page["MaxKeys"], page["IsTruncated"]), (3, 3, True))
        row = page["Contents"][0]
        self.assertEqual((row["Key"], row["Size"], row["StorageClass"]), ("0", 1, "STANDARD"))
        self.assertEqual(row["ETag"], f'"{hashlib.md5(b"0").hexdigest()}"')
        self.assertEqual(row["Owner"]["ID"], f"AUTH_{self.account}")
        self.assertNotIn("Owner", self.bucket.list_objects_v2()["Contents"][0])
        self.assertIn("Owner", self.bucket.list_objects()["Contents"][0])
        none = self.bucket.list_objects_v2(MaxKeys=0)
        self.assertEqual((none["KeyCount"], none["IsTruncated"]), (0, False))
        self.assertRefused("InvalidArgument", self.bucket.list_objects_v2, MaxKeys=-1)
        self.assertRefused("InvalidArgument", self.bucket.list_objects_v2, ContinuationToken="?")


class CopyTests(S3TestCase):
    def setUp(self):
        super().setUp()
        self.source = {"Bucket": self.name, "Key": "a b/é+%"}
        self.etag = self.put(self.source["Key"], b"body", Metadata={"a": "b"}, ContentType="text/x-a", Tagging="t=1")["ETag"]

    def copy(self, key="copy", **options):
        return self.bucket.copy_object(Key=key, CopySource=self.source, **options)

    def test_directives(self):
        self.assertEqual(self.copy()["CopyObjectResult"]["ETag"], self.etag)
        copy = self.bucket.get_object(Key="copy")
        self.assertEqual((copy["Body"].read(), copy["Metadata"], copy["ContentType"]), (b"body", {"a": "b"}, "text/x-a"))
        self.assertEqual(copy["TagCount"], 1)
        self.copy(MetadataDirective="REPLACE", Metadata={"c": "d"}, TaggingDirective="REPLACE", Tagging="u=1&v=2")
        copy = self.bucket.get_object(Key="copy")
        self.assertEqual((copy["Body"].read(), copy["Metadata"], copy["TagCount"]), (b"body", {"c": "d"}, 2))
        self.assertNotEqual(copy["ContentType"], "text/x-a")

    def test_onto_itself(self):
        key = self.source["Key"]
        self.assertRefused("InvalidRequest", self.copy, key=key)
        self.copy(key, MetadataDirective="REPLACE", Metadata={"c": "d"})
        answer = self.bucket.get_object(Key=key)
        self.assertEqual((answer["Body"].read(), answer["Metadata"]), (b"body", {"c": "d"}))

    def test_conditions(self):
        self.copy(CopySourceIfMatch=self.etag)
        self.assertRefused("PreconditionFailed", self.copy, key="no", CopySourceIfMatch='"other"')
        self.assertRefused("PreconditionFailed", self.copy, key="no", CopySourceIfNoneMatch=self.etag)
        self.source["Key"] = "missing"
        self.assertRefused("NoSuchKey", self.copy, key="no")
        self.source["Bucket"] = "missing"
        self.assertRefused("NoSuchBucket", self.copy, key="no")
        self.assertEqual(self.keys(), ["a b/é+%", "copy"])

    def test_nobody_copies_what_he_may_not_read(self):
        other = Bucket(self.connect_other(), "of-bob")
        other.create_bucket()
        self.assertRefused("AccessDenied", other.copy_object, Key="stolen", CopySource=self.source)


class VersionTests(S3TestCase):
    def versioning(self, status):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": status})
        self.assertEqual(self.bucket.get_bucket_versioning()["Status"], status)

    def versions(self, kind="Versions"):
        return [(row["VersionId"], row["IsLatest"]) for row in self.bucket.list_object_versions().get(kind, [])]

    def test_life_of_versions(self):
        self.assertNotIn("Status", self.bucket.get_bucket_versioning())
        self.versioning("Enabled")
        one, two = (self.put("o", body)["VersionId"] for body in (b"one", b"two"))
        self.assertEqual(self.versions(), [(two, True), (one, False)])
        self.assertEqual((self.get("o", VersionId=one), self.get("o", VersionId=two)), (b"one", b"two"))
        marker = self.bucket.delete_object(Key="o")
        self.assertTrue(marker["DeleteMarker"])
        self.assertEqual(self.versions("DeleteMarkers"), [(marker["VersionId"], True)])
        headers = self.assertRefused("NoSuchKey", self.bucket.get_object, Key="o")["ResponseMetadata"]["HTTPHeaders"]
        self.assertEqual(headers["x-amz-delete-marker"], "true")
        self.assertRefused("MethodNotAllowed", self.bucket.get_object, Key="o", VersionId=marker["VersionId"])
        self.assertEqual(self.keys(), [])
        # Without its marker the object is back.
        self.assertTrue(self.bucket.delete_object(Key="o", VersionId=marker["VersionId"])["DeleteMarker"])
        self.assertEqual((self.get("o"), self.keys()), (b"two", ["o"]))
        self.bucket.delete_object(Key="o", VersionId=two)
        self.assertEqual(self.get("o"), b"one")
        self.assertRefused("NoSuchVersion", self.bucket.get_object, Key="o", VersionId=two)
        self.assertRefused("BucketNotEmpty", self.bucket.delete_bucket)

    def test_what_is_left_is_the_latest(self):
        self.versioning("Enabled")
        made = [self.put("o", body)["VersionId"] for body in (b"1", b"2", b"3")]
        marker = self.bucket.delete_object(Key="o")["VersionId"]
        self.bucket.delete_object(Key="o", VersionId=marker)
        self.assertEqual((self.get("o"), self.versions()[0]), (b"3", (made[2], True)))
        # One that is not the latest changes nothing else.
        self.bucket.delete_object(Key="o", VersionId=made[1])
        self.assertEqual(self.get("o"), b"3")
        self.bucket.delete_objects(Delete={"Objects": [{"Key": "o", "VersionId": made[2]}]})
        self.assertEqual((self.get("o"), self.keys(), self.versions()), (b"1", ["o"], [(made[0], True)]))
        self.bucket.delete_object(Key="o", VersionId=made[0])
        self.assertRefused("NoSuchKey", self.bucket.get_object, Key="o")
        self.bucket.delete_bucket()

    def test_suspended(self):
        self.versioning("Enabled")
        kept = self.put("o", b"kept")["VersionId"]
        self.versioning("Suspended")
        for body in (b"1", b"2"):
            self.assertNotIn("VersionId", self.put("o", body))
        self.assertEqual(self.bucket.head_object(Key="o")["VersionId"], "null")
        self.assertEqual(self.versions(), [("null", True), (kept, False)])
        self.assertEqual((self.get("o"), self.get("o", VersionId=kept)), (b"2", b"kept"))

    def test_pages_of_versions(self):
        # Some are from before.
        expected = [(key, "null") for key in ("0", "1", "bb", "d", "e")]
        for key, _ in expected:
            self.put(key)
        self.versioning("Enabled")
        for key in ("a", "b/1", "b/2", "c"):
            made = [self.put(key, str(number).encode())["VersionId"] for number in range(3)]
            made.append(self.bucket.delete_object(Key=key)["VersionId"])
            expected += [(key, version) for version in reversed(made)]
        for size in (1, 3, 1000):
            pages = self.s3.get_paginator("list_object_versions").paginate(
                Bucket=self.name, PaginationConfig={"PageSize": size}
            )
            found = [
                (row["Key"], row["VersionId"])
                for page in pages
                for row in page.get("Versions", []) + page.get("DeleteMarkers", [])
            ]
            self.assertEqual(sorted(found), sorted(expected), size)

    def test_copy_of_a_version(self):
        self.versioning("Enabled")
        old = self.put("o", b"old")["VersionId"]
        self.put("o", b"new")
        self.bucket.copy_object(Key="o", CopySource={"Bucket": self.name, "Key": "o", "VersionId": old})
        self.assertEqual((self.get("o"), len(self.versions())), (b"old", 3))


class ErrorTests(S3TestCase):
    def test_who_asks(self):
        for key, secret, code in ((None, "wrong", "SignatureDoesNotMatch"), (f"{self.account}:nobody", None, "InvalidAccessKeyId")):
            stranger = connect(self.store, key, secret)
            self.addCleanup(stranger.close)
            self.assertRefused(code, stranger.list_buckets)
            self.assertRefused(code, stranger.put_object, Bucket=self.name, Key="o", Body=b"x")
        self.assertEqual(self.keys(), [])

    def test_what_is_not_there(self):
        for operation in (self.bucket.get_object, self.bucket.get_object_acl, self.bucket.get_object_tagging):
            error = self.assertRefused("NoSuchKey", operation, Key="o")
            self.assertEqual((error["Error"]["Key"], error["ResponseMetadata"]["HTTPStatusCode"]), ("o", 404))
        self.assertRefused("404", self.bucket.head_object, Key="o")
        missing = Bucket(self.s3, "missing")
        for operation in (missing.get_object, missing.put_object, missing.delete_object):
            self.assertEqual(self.assertRefused("NoSuchBucket", operation, Key="o")["Error"]["BucketName"], "missing")
        self.assertRefused("NoSuchBucket", missing.list_objects_v2)

    def test_long_keys(self):
        self.assertRefused("KeyTooLongError", self.put, key="k" * 1025)
        # 342 characters of three bytes.
        self.assertRefused("KeyTooLongError", self.put, key="☃" * 342)

    def test_what_is_not_supported_is_not_ignored(self):
        topics = [{"TopicArn": "arn:aws:sns:us-east-1:1:t", "Events": ["s3:Replication:*"]}]
        notify = self.bucket.put_bucket_notification_configuration
        self.assertRefused("NotImplemented", notify, NotificationConfiguration={"TopicConfigurations": topics})
        self.assertRefused("InvalidStorageClass", self.put, key="o", StorageClass="GLACIER")
        for operation, code in (
            (self.bucket.get_bucket_policy, "NoSuchBucketPolicy"),
            (self.bucket.get_bucket_cors, "NoSuchCORSConfiguration"),
            (self.bucket.get_bucket_lifecycle_configuration, "NoSuchLifecycleConfiguration"),
            (self.bucket.get_bucket_encryption, "ServerSideEncryptionConfigurationNotFoundError"),
        ):
            self.assertRefused(code, operation)
        self.assertEqual(self.keys(), [])


if __name__ == "__main__":
    unittest.main()
