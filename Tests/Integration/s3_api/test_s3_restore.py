"""Listing, comparing and restoring the snapshots of a bucket."""
# run.py: level=ci part=s3

import base64
import datetime
import json
import os
import urllib.parse

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.credentials
import requests

from harness.barriers import run_workers
from harness.ringfort import ringfort
from harness.s3 import Bucket, S3TestCase, connect
from harness.uploads import PART, Upload
from s3_api.test_s3_encryption import customer

EXPIRE_ALL = {"ID": "all", "Filter": {}, "Status": "Enabled", "Expiration": {"Days": 1}}


class RestoreTests(S3TestCase):
    def make_container(self):
        name = "b-" + self.account
        self.s3.create_bucket(Bucket=name)
        return "/" + name

    def send(self, method, subresource, keys=None, bucket=None, **parameters):
        facts = self.store.credentials()
        query = {subresource: "", **{name.strip("_").replace("_", "-"): value for name, value in parameters.items()}}
        text = urllib.parse.urlencode(query, quote_via=urllib.parse.quote)
        request = botocore.awsrequest.AWSRequest(method, f"{facts['AWS_ENDPOINT_URL']}/{bucket or self.name}?{text}")
        keys = keys or (facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
        botocore.auth.S3SigV4Auth(botocore.credentials.Credentials(*keys), "s3", "us-east-1").add_auth(request)
        return requests.request(method, request.url, headers=dict(request.headers), timeout=120)

    def pages(self, method, subresource, **parameters):
        while True:
            response = self.send(method, subresource, **parameters)
            self.assertEqual(response.status_code, 200, response.text)
            yield (page := response.json())
            if "next" not in page:
                return
            parameters["continuation_token"] = page["next"]

    def snapshot(self, name="good", **parameters):
        return next(self.pages("PUT", "snapshots", name=name, **parameters))

    def diff(self, from_="good", **parameters):
        pages = self.pages("GET", "snapshot-diff", from_=from_, **parameters)
        return [(change["key"], change["change"]) for page in pages for change in page["changes"]]

    def restore(self, name="good", **parameters):
        """The last page, with the counts of all."""
        pages = list(self.pages("POST", "snapshot-restore", name=name, **parameters))
        self.assertEqual([failure for page in pages for failure in page["failed"]], [])
        counts = ("restored", "deleted", "versions", "skipped", "disabledLifecycleRules")
        return pages[-1] | {count: sum(page[count] for page in pages) for count in counts}

    def assertCounts(self, result, restored=0, deleted=0, versions=0):
        counts = [result[name] for name in ("restored", "deleted", "versions", "skipped")]
        self.assertEqual(counts, [restored, deleted, versions, 0])

    def describe(self, bucket, key, **options):
        keys = self.customer_key if key == "sse-c" else {}
        found = bucket.get_object(Key=key, **keys, **options)
        names = ("ETag", "ContentType", "Metadata", "ServerSideEncryption", "StorageClass")
        tags = bucket.get_object_tagging(Key=key, **options)["TagSet"]
        return hash(found["Body"].read()), tags, [found.get(name) for name in names]

    def contents(self, bucket=None):
        bucket = bucket or self.bucket
        return {row["Key"]: self.describe(bucket, row["Key"]) for row in bucket.list_objects_v2().get("Contents", [])}

    def history(self):
        listing = self.bucket.list_object_versions()
        versions = {
            (row["Key"], row["VersionId"]): (
                row["LastModified"],
                self.describe(self.bucket, row["Key"], VersionId=row["VersionId"]),
            )
            for row in listing.get("Versions", [])
        }
        return versions | {
            (row["Key"], row["VersionId"]): row["LastModified"] for row in listing.get("DeleteMarkers", [])
        }

    def versioning(self, status="Enabled"):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": status})

    def fill(self):
        self.customer_key = customer()
        self.put("a/small", b"first", ContentType="text/plain", Metadata={"colour": "red"}, Tagging="kind=cat")
        self.put("a/empty", b"")
        self.put("b/large", os.urandom(1_200_000))
        self.put("sse-s3", os.urandom(300_000), ServerSideEncryption="AES256")
        self.put("sse-c", b"secret", **self.customer_key)
        upload = Upload(self.bucket, "parts", Metadata={"colour": "blue"})
        upload.send(1, os.urandom(PART))
        upload.send(2, b"end")
        upload.complete()

    def own_keys(self):
        """Those of a user who may do all that S3 has with this bucket."""
        facts = self.store.credentials()
        iam = boto3.client(
            "iam",
            endpoint_url=facts["AWS_ENDPOINT_URL"],
            aws_access_key_id=facts["AWS_ACCESS_KEY_ID"],
            aws_secret_access_key=facts["AWS_SECRET_ACCESS_KEY"],
            region_name="us-east-1",
        )
        self.addCleanup(iam.close)
        iam.create_user(UserName="backup")
        iam.put_user_policy(UserName="backup", PolicyName="p", PolicyDocument=self.policy("Allow"))
        key = iam.create_access_key(UserName="backup")["AccessKey"]
        return key["AccessKeyId"], key["SecretAccessKey"]

    def policy(self, effect, **more):
        resources = [f"arn:aws:s3:::{self.name}", f"arn:aws:s3:::{self.name}/*"]
        statement = {"Effect": effect, "Action": "s3:*", "Resource": resources, **more}
        return json.dumps({"Version": "2012-10-17", "Statement": [statement]})

    def destroy(self, keys, has_versions):
        client = connect(self.store, *keys)
        self.addCleanup(client.close)
        bucket = Bucket(client, self.name)
        listing = bucket.list_object_versions()
        for row in listing.get("Versions", []) + listing.get("DeleteMarkers", []):
            bucket.delete_object(Key=row["Key"], VersionId=row["VersionId"])
        run_workers(self.store, "upload-sweeper")
        self.assertEqual(self.keys(), [])
        # The same bytes have the same ETag under a key that only this client has.
        bucket.put_object(Key="a/small", Body=b"first", **customer())
        if has_versions:
            bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Suspended"})
        bucket.put_object(Key="b/large", Body=b"pay")
        bucket.put_object(Key="ransom-note", Body=b"pay")
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [EXPIRE_ALL]})
        self.assertEqual(self.send("DELETE", "snapshots", keys, name="good").status_code, 403)
        self.assertEqual(self.send("POST", "snapshot-restore", keys, name="good").status_code, 403)
        bucket.put_bucket_policy(Policy=self.policy("Deny", Principal="*"), ConfirmRemoveSelfBucketAccess=True)
        self.assertRefused("AccessDenied", self.bucket.list_objects_v2)

    def test_one_restore_brings_back_what_the_own_key_has_destroyed(self):
        self.fill()
        before = self.contents()
        self.snapshot()
        self.destroy(self.own_keys(), has_versions=False)
        result = self.restore(remove_policy="true")
        self.assertCounts(result, restored=len(before), deleted=1)
        self.assertEqual((result["changedSettings"], result["disabledLifecycleRules"]), (["lifecycle", "policy"], 1))
        self.assertEqual(self.bucket.get_bucket_lifecycle_configuration()["Rules"][0]["Status"], "Disabled")
        self.assertEqual(self.diff(), [])
        self.assertEqual(self.send("DELETE", "snapshots", name="good").status_code, 204)
        run_workers(self.store, "upload-sweeper", "snapshots")
        self.assertEqual(self.contents(), before)

    def test_destroyed_versions_return_with_their_ids(self):
        self.versioning()
        self.put("a/small", b"older")
        self.put("gone", b"deleted")
        self.bucket.delete_object(Key="gone")
        self.fill()
        before, history = self.contents(), self.history()
        self.snapshot()
        self.destroy(self.own_keys(), has_versions=True)
        result = self.restore(remove_policy="true")
        self.assertCounts(result, restored=len(before), deleted=1, versions=len(history))
        self.assertIn("versioning", result["changedSettings"])
        run_workers(self.store, "upload-sweeper")
        self.assertEqual(self.contents(), before)
        # The client's version of a/small stays, and needs its key.
        for row in self.bucket.list_object_versions(Prefix="a/small")["Versions"]:
            if ("a/small", row["VersionId"]) not in history and not row["IsLatest"]:
                self.bucket.delete_object(Key="a/small", VersionId=row["VersionId"])
        after = self.history()
        self.assertEqual({name: after.get(name) for name in history}, history)
        self.assertIn(("parts", self.bucket.head_object(Key="parts")["VersionId"]), history)
        self.assertCounts(self.restore())

    def test_later_versions_stay_below_a_new_one(self):
        self.versioning()
        first = self.put("o", b"good", Tagging="kind=cat")["VersionId"]
        self.put("marked", b"good")
        self.put("unmarked", b"deleted")
        marker = self.bucket.delete_object(Key="unmarked")["VersionId"]
        self.snapshot()
        self.bucket.delete_object_tagging(Key="o")
        second = self.put("o", b"bad")["VersionId"]
        self.bucket.delete_object(Key="marked")
        self.bucket.delete_object(Key="unmarked", VersionId=marker)
        self.put("new")
        changes = [("marked", "added"), ("new", "added"), ("o", "added"), ("o", "metadata"), ("unmarked", "deleted")]
        self.assertEqual(self.diff(all_versions="true"), changes)
        self.assertCounts(self.restore(), restored=2, deleted=2, versions=2)
        self.assertEqual((self.keys(), self.get("o"), self.get("marked")), (["marked", "o"], b"good", b"good"))
        rows = self.bucket.list_object_versions(Prefix="o")["Versions"]
        self.assertEqual([(row["VersionId"], row["IsLatest"]) for row in rows[1:]], [(second, False), (first, False)])
        self.assertEqual(
            self.bucket.get_object_tagging(Key="o", VersionId=first)["TagSet"], [{"Key": "kind", "Value": "cat"}]
        )
        markers = self.bucket.list_object_versions(Prefix="unmarked")["DeleteMarkers"]
        self.assertEqual([(row["VersionId"], row["IsLatest"]) for row in markers], [(marker, True)])

    def test_locks_return_and_none_is_weakened(self):
        self.versioning()
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        now = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)
        day, week = (now + datetime.timedelta(days=days) for days in (1, 7))
        for key in ("lifted", "extended"):
            self.put(key, ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=day)
        self.snapshot()
        self.bucket.put_object_retention(Key="lifted", Retention={}, BypassGovernanceRetention=True)
        self.bucket.put_object_retention(Key="extended", Retention={"Mode": "GOVERNANCE", "RetainUntilDate": week})
        self.assertCounts(self.restore(), versions=1)
        ends = [self.bucket.head_object(Key=key)["ObjectLockRetainUntilDate"] for key in ("lifted", "extended")]
        self.assertEqual(ends, [day, week])

    def test_a_diff_is_paged_and_a_restore_can_be_undone(self):
        for key in ("deleted", "modified", "same", "tagged", "written-again"):
            self.put(key)
        self.snapshot()
        before = self.contents()
        self.bucket.delete_object(Key="deleted")
        self.put("modified", b"y")
        self.bucket.put_object_tagging(Key="tagged", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.put("written-again")
        self.put("added")
        after = self.contents()
        changes = [("added", "added"), ("deleted", "deleted"), ("modified", "modified"), ("tagged", "metadata")]
        self.assertEqual(self.diff(), changes)
        self.assertEqual(self.diff(max_keys=1), changes)
        self.assertEqual(self.diff(prefix="m"), changes[2:3])
        result = self.restore()
        self.assertCounts(result, restored=3, deleted=1)
        self.assertEqual(self.contents(), before)
        self.assertEqual(self.diff(to=result["undo"]), changes)
        self.assertNotIn("undo", self.restore())
        self.restore(result["undo"])
        self.assertEqual(self.contents(), after)

    def test_a_key_or_a_prefix_is_restored_in_spite_of_a_quota(self):
        for key in ("a", "a/1", "a/2", "b/1"):
            self.put(key, b"good")
        self.snapshot()
        for key in ("a", "a/1", "a/2", "a/3", "b/1"):
            self.put(key, b"bad")
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [EXPIRE_ALL]})
        self.assertEqual(self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "1"}).status, 204)
        # Snapshots above their limit fail each pass of the worker, also in other tests.
        self.addCleanup(self.client, "POST", self.container, headers={"X-Remove-Container-Meta-Quota-Bytes": "1"})
        self.assertCounts(self.restore(key="a"), restored=1)
        self.assertCounts(self.restore(prefix="a/", keep_new="true"), restored=2)
        self.assertEqual(self.diff(), [("a/3", "added"), ("b/1", "modified")])
        result = self.restore(prefix="a/")
        self.assertCounts(result, deleted=1)
        self.assertEqual((result["changedSettings"], result["disabledLifecycleRules"]), (["lifecycle", "quota"], 0))

    def test_what_is_written_during_a_restore_stays(self):
        self.versioning()
        versions = [self.put(key, b"good")["VersionId"] for key in ("a", "b")]
        self.snapshot()
        self.bucket.delete_object(Key="a", VersionId=versions[0])
        self.put("b", b"bad")
        undo = self.restore(key="a")["undo"]
        self.put("b", b"newer")
        listed = self.send("GET", "snapshots").json()["snapshots"]
        number = next(snapshot["number"] for snapshot in listed if snapshot["name"] == undo)
        # The token of a restore that has taken this snapshot, and has yet to come to the key.
        token = base64.urlsafe_b64encode(f"{number}::a".encode()).decode().rstrip("=")
        self.assertEqual(self.restore(continuation_token=token)["skipped"], 1)
        self.assertEqual(self.get("b"), b"newer")

    def test_the_kinds_of_objects_of_swift_are_restored(self):
        segments = [f"{self.container}/segments/{number}" for number in (1, 2)]
        for path in segments:
            self.client("PUT", path, path.encode())
        manifest = json.dumps([{"path": path} for path in segments])
        self.client("PUT", f"{self.container}/static?multipart-manifest=put", manifest)
        self.client("PUT", f"{self.container}/dynamic", b"", {"X-Object-Manifest": f"{self.name}/segments/"})
        self.client("PUT", f"{self.container}/link", b"", {"X-Symlink-Target": f"{self.name}/segments/1"})
        self.client("PUT", f"{self.container}/expiring", b"x", {"X-Delete-After": "5000"})
        self.put("posted", Metadata={"colour": "red"})
        before, expiry = self.contents(), self.client("HEAD", f"{self.container}/expiring").headers["X-Delete-At"]
        self.snapshot()
        for key in before.keys() - {"posted"}:
            self.client("DELETE", f"{self.container}/{key}")
        self.client("POST", f"{self.container}/posted", headers={"X-Delete-After": "5000"})
        self.assertCounts(self.restore(), restored=7)
        self.assertEqual(self.contents(), before)
        expiries = [
            self.client("HEAD", f"{self.container}/{key}").headers["X-Delete-At"] for key in ("expiring", "posted")
        ]
        self.assertEqual(expiries, [expiry, None])

    def test_a_multipart_object_keeps_its_storage_class(self):
        ringfort("policy", "create", "cold", "--replicas", 2, "--data", self.store.data)
        self.put("o", os.urandom(300_000), StorageClass="COLD")
        before = self.contents()
        self.snapshot()
        self.bucket.delete_object(Key="o")
        self.restore()
        self.assertEqual(self.contents(), before)

    def test_a_fork_is_listed_counted_and_restored(self):
        self.fill()
        before = self.contents()
        fork = Bucket(self.s3, self.name + "-fork")

        def name_parent(request, **_):
            request.headers["X-Tigris-Fork-Source-Bucket"] = self.name

        self.s3.meta.events.register("before-sign.s3.CreateBucket", name_parent)
        fork.create_bucket()
        self.snapshot(bucket=fork.name)
        for key in ("a/small", "a/empty", "parts"):
            fork.delete_object(Key=key)
        fork.put_object(Key="c/new", Body=b"x")
        self.bucket.delete_object(Key="b/large")
        names = ["b/", "c/", "sse-c", "sse-s3"]
        self.assertEqual(self.client.names(f"/{fork.name}", "delimiter=/"), names)
        self.assertEqual(self.client.names(f"/{fork.name}", "delimiter=/&reverse=true&limit=3"), names[:0:-1])
        self.assertEqual(self.client("HEAD", f"/{fork.name}").headers["X-Container-Object-Count"], "4")
        self.assertEqual(
            self.client.names(f"/{fork.name}--at-good", "delimiter=/"), ["a/", "b/", "parts", "sse-c", "sse-s3"]
        )
        self.assertCounts(self.restore(bucket=fork.name), restored=3, deleted=1)
        self.assertEqual(self.contents(fork), before)

    def test_bad_requests_change_nothing(self):
        self.snapshot()
        self.put("o")
        for status, parameters in (
            (400, {}),
            (404, {"name": "unknown"}),
            (400, {"name": "good", "prefx": "a"}),
            (400, {"name": "good", "key": ""}),
            (400, {"name": "good", "key": "a", "prefix": "a"}),
            (400, {"name": "good", "prefix": "\0"}),
            (400, {"name": "good", "keep_new": "yes"}),
            (400, {"name": "good", "continuation_token": "eA"}),
        ):
            self.assertEqual(self.send("POST", "snapshot-restore", **parameters).status_code, status, parameters)
        self.assertEqual(self.send("GET", "snapshot-diff", from_="good", to="unknown").status_code, 404)
        self.assertEqual(self.keys(), ["o"])
