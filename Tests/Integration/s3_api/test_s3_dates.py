"""No response dates an object after its own `Date` (RFC 9110 8.8.2.1), and conditions agree with what is shown."""
# run.py: level=ci part=s3

import datetime
import email.utils
import json
import subprocess
import unittest

from harness import minio
from harness.ringfort import Store
from harness.s3 import Bucket, S3TestCase, connect
from harness.waiting import eventually

SECOND = datetime.timedelta(seconds=1)


def dates(value):
    """All that a response of boto3 has."""
    if isinstance(value, datetime.datetime):
        yield value
    elif isinstance(value, dict | list):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from dates(inner)


def write(bucket):
    bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
    for key in "object", "deleted":
        bucket.put_object(Key=key, Body=b"x")
    bucket.delete_object(Key="deleted")
    upload = {"Key": "upload", "UploadId": bucket.create_multipart_upload(Key="upload")["UploadId"]}
    bucket.upload_part(**upload, PartNumber=1, Body=b"x")
    return upload


def late_dates(bucket, upload, swift):
    """The requests whose responses have a date after their own, or none."""
    responses = {
        name: getattr(bucket, name)()
        for name in ("list_objects", "list_objects_v2", "list_object_versions", "list_multipart_uploads")
    } | {
        "list_buckets": bucket.client.list_buckets(),
        "list_parts": bucket.list_parts(**upload),
        "head_object": bucket.head_object(Key="object"),
        "copy_object": bucket.copy_object(Key="deleted", CopySource=f"{bucket.name}/object"),
        "upload_part_copy": bucket.upload_part_copy(**upload, PartNumber=1, CopySource=f"{bucket.name}/object"),
    }
    parse = email.utils.parsedate_to_datetime
    found = {name: (list(dates(one)), one["ResponseMetadata"]["HTTPHeaders"]) for name, one in responses.items()}
    for method in "HEAD", "PUT":
        headers = swift(method, f"/{bucket.name}/object", b"").headers
        found[f"Swift {method}"] = [parse(headers["Last-Modified"])], headers
    for query in "format=json", "format=json&versions":
        listing = swift("GET", f"/{bucket.name}?{query}")
        times = [row["last_modified"][:19] + "Z" for row in json.loads(listing.body)]
        found[f"Swift {query}"] = [datetime.datetime.fromisoformat(time) for time in times], listing.headers
    return [name for name, (shown, headers) in found.items() if not shown or max(shown) > parse(headers["date"])]


class NewObjectTests(S3TestCase):
    def test_dates_are_not_rounded_into_the_future(self):
        self.assertEqual(late_dates(self.bucket, write(self.bucket), self.client), [])

    def test_the_date_of_a_response_changes_with_the_second(self):
        seen = set()

        def has_crossed_two_seconds():
            headers = self.client("PUT", f"{self.container}/o", b"").headers
            modified, date = (email.utils.parsedate_to_datetime(headers[name]) for name in ("Last-Modified", "Date"))
            self.assertLessEqual(modified, date)
            seen.add(date)
            return len(seen) > 2

        eventually(has_crossed_two_seconds, "two seconds have begun", pause=0.01)

    def test_conditions_go_by_the_listed_date(self):
        self.put("o")
        date = self.bucket.list_objects_v2()["Contents"][0]["LastModified"]
        self.assertEqual(self.get("o", IfUnmodifiedSince=date, IfModifiedSince=date - SECOND), b"x")
        self.assertRefused("304", self.bucket.get_object, Key="o", IfModifiedSince=date)
        self.assertRefused("PreconditionFailed", self.bucket.get_object, Key="o", IfUnmodifiedSince=date - SECOND)
        self.bucket.copy_object(Key="copy", CopySource=f"{self.name}/o", CopySourceIfUnmodifiedSince=date)
        delete = self.bucket.delete_object
        self.assertRefused("PreconditionFailed", delete, Key="o", IfMatchLastModifiedTime=date + SECOND)
        delete(Key="o", IfMatchLastModifiedTime=date)
        self.assertEqual(self.keys(), ["copy"])

    @unittest.skipUnless(minio.CLIENT, "mc is not installed")
    def test_mc_holds_a_version_that_was_just_written(self):
        bucket, facts = Bucket(self.s3, "held"), self.store.credentials()
        bucket.create_bucket(ObjectLockEnabledForBucket=True)

        def mc(*words):
            command = [minio.CLIENT, "--config-dir", self.work, *words]
            done = subprocess.run(command, env={"HOME": self.work}, capture_output=True, text=True, timeout=60)
            self.assertEqual(done.returncode, 0, done.stderr)

        mc(
            "alias",
            "set",
            "here",
            *(facts[f"AWS_{name}"] for name in ("ENDPOINT_URL", "ACCESS_KEY_ID", "SECRET_ACCESS_KEY")),
        )
        for key in "abcde":
            bucket.put_object(Key=key, Body=b"x")
            mc("legalhold", "set", "-r", "--versions", "here/held")
            self.assertEqual(bucket.head_object(Key=key).get("ObjectLockLegalHoldStatus"), "ON", key)


class ClockAheadTests(unittest.TestCase):
    def test_what_a_clock_that_was_ahead_has_dated_is_shown_with_the_present(self):
        store = Store()
        self.addCleanup(store.remove)
        store.arguments.append("--clock-offset-ms=200000")
        bucket = Bucket(connect(store.start()), "ahead")
        self.addCleanup(bucket.client.close)
        bucket.create_bucket()
        upload = write(bucket)
        self.assertEqual(store.stop(), 0)
        store.arguments.pop()
        self.assertEqual(late_dates(bucket, upload, store.start().client()), [])
