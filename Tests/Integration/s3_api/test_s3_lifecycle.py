"""What goes from buckets by itself, and what may not go: lifecycle rules and object lock."""
# run.py: level=ci part=s3

import datetime
import os
import time
import unittest
from unittest import mock

import botocore.compat
from botocore.exceptions import ClientError

from harness.barriers import run_workers
from harness.ringfort import Store, ringfort
from harness.s3 import Bucket, S3TestCase, connect
from harness.uploads import Upload

SECONDS = 30
# The store's clock may be off by that at most.
DAY = 86_400


def rule(prefix, **actions):
    return {"ID": f"rule of {prefix}", "Filter": {"Prefix": prefix}, "Status": "Enabled", **actions}


class LifecycleTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.plain = [*self.store.arguments, "--replicate-every", "1"]

    def start(self, offset):
        """At another time, to which clients sign too."""
        self.store.arguments = [*self.plain, f"--clock-offset-ms={1000 * offset}"]
        self.store.start()

        def now(remove_tzinfo=True):
            return botocore.compat.get_current_datetime(remove_tzinfo) + datetime.timedelta(seconds=offset)

        clock = mock.patch("botocore.auth.get_current_datetime", now)
        clock.start()
        self.addCleanup(clock.stop)
        self.s3 = connect(self.store)
        self.addCleanup(self.s3.close)

    def until(self, found, wanted):
        deadline = time.monotonic() + SECONDS
        while found() != wanted and time.monotonic() < deadline:
            time.sleep(0.2)
        self.assertEqual(found(), wanted)

    def keys(self, bucket):
        return [row["Key"] for row in self.s3.list_objects_v2(Bucket=bucket).get("Contents", [])]

    def versions(self):
        found = self.s3.list_object_versions(Bucket="versions")
        rows = [(row["Key"], False) for row in found.get("Versions", [])]
        return sorted(rows + [(row["Key"], True) for row in found.get("DeleteMarkers", [])])

    def test_the_last_version_is_an_old_one_behind_null(self):
        self.start(0)
        ringfort("settings", "set", "--data", self.store.data, "s3.lifecycle-day", 2)
        bucket = Bucket(self.s3, "versions")
        bucket.create_bucket()
        for status in ("Enabled", "Enabled", "Suspended"):
            bucket.put_bucket_versioning(VersioningConfiguration={"Status": status})
            bucket.put_object(Key="o", Body=status.encode())
        rules = [rule("", NoncurrentVersionExpiration={"NoncurrentDays": 1})]
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": rules})
        self.until(self.versions, [("o", False)])
        self.assertEqual(bucket.get_object(Key="o")["Body"].read(), b"Suspended")

    def test_marks_stay_where_the_rule_says_false(self):
        self.start(0)
        bucket = Bucket(self.s3, "versions")
        bucket.create_bucket()
        bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        # In the order in which they are looked at.
        goes = {"kept": False, "removed": True}
        for key in goes:
            version = bucket.put_object(Key=key)["VersionId"]
            bucket.delete_object(Key=key)
            bucket.delete_object(Key=key, VersionId=version)
        rules = [rule(key, Expiration={"ExpiredObjectDeleteMarker": flag}) for key, flag in goes.items()]
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": rules})
        run_workers(self.store, "lifecycle")
        self.assertEqual(self.versions(), [("kept", True)])

    def test_what_was_set_is_told(self):
        self.start(0)
        bucket = Bucket(self.s3, "told")
        bucket.create_bucket()
        rules = {"Rules": [rule("a", AbortIncompleteMultipartUpload={"DaysAfterInitiation": 2})]}
        for size in ("all_storage_classes_128K", "varies_by_storage_class"):
            bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration=rules, TransitionDefaultMinimumObjectSize=size)
            self.assertEqual(bucket.get_bucket_lifecycle_configuration()["TransitionDefaultMinimumObjectSize"], size)
        upload = bucket.create_multipart_upload(Key="a", ServerSideEncryption="aws:kms", BucketKeyEnabled=True)
        self.assertEqual((upload["AbortRuleId"], upload["BucketKeyEnabled"]), ("rule of a", True))
        self.assertAlmostEqual(upload["AbortDate"].timestamp() - time.time(), 2.5 * DAY, delta=0.51 * DAY)
        self.assertNotIn("AbortDate", bucket.create_multipart_upload(Key="b"))
        default = {"Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}, "BucketKeyEnabled": True}]}
        bucket.put_bucket_encryption(ServerSideEncryptionConfiguration=default)
        self.assertEqual(bucket.get_bucket_encryption()["ServerSideEncryptionConfiguration"], default)

    def test_what_is_old_goes(self):
        # At noon, so that no day ends while the test runs. All of it is due from the second midnight on.
        noon = DAY // 2 - int(time.time()) % DAY
        self.start(noon)
        plain = Bucket(self.s3, "plain")
        plain.create_bucket()
        for key in ("old/a", "old/big", "tagged/a", "tagged/b", "kept"):
            plain.put_object(Key=key, Body=bytes(1000 if key == "old/big" else 10), Tagging="go=yes" if key == "tagged/a" else "")
        tagged = {"And": {"Prefix": "tagged/", "Tags": [{"Key": "go", "Value": "yes"}]}}
        small = {"And": {"Prefix": "old/", "ObjectSizeLessThan": 100}}
        rules = [
            {"ID": "small", "Filter": small, "Status": "Enabled", "Expiration": {"Days": 1}},
            {"ID": "tagged", "Filter": tagged, "Status": "Enabled", "Expiration": {"Days": 1}},
            rule("", AbortIncompleteMultipartUpload={"DaysAfterInitiation": 1}),
        ]
        plain.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": rules})
        self.assertEqual(plain.get_bucket_lifecycle_configuration()["Rules"], rules)
        self.assertIn('rule-id="small"', plain.head_object(Key="old/a")["Expiration"])
        self.assertNotIn("Expiration", plain.head_object(Key="tagged/b"))
        upload = plain.create_multipart_upload(Key="half")["UploadId"]
        plain.upload_part(Key="half", UploadId=upload, PartNumber=1, Body=b"x")

        versions = Bucket(self.s3, "versions")
        versions.create_bucket()
        versions.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        for key, times in (("many", 5), ("gone", 1)):
            for number in range(times):
                versions.put_object(Key=key, Body=str(number).encode())
        versions.delete_object(Key="gone")
        noncurrent = {"NoncurrentDays": 1, "NewerNoncurrentVersions": 2}
        versions.put_bucket_lifecycle_configuration(
            LifecycleConfiguration={
                "Rules": [
                    rule("many", NoncurrentVersionExpiration=noncurrent),
                    rule("gone", NoncurrentVersionExpiration={"NoncurrentDays": 1}, Expiration={"ExpiredObjectDeleteMarker": True}),
                ]
            }
        )
        # Nothing is due yet.
        run_workers(self.store, "lifecycle")
        self.assertEqual((len(self.keys("plain")), len(self.versions())), (5, 7))
        self.store.kill()
        self.start(noon + 2 * DAY)
        ringfort("clock", "confirm", "--data", self.store.data)
        self.until(lambda: self.keys("plain"), ["kept", "old/big", "tagged/b"])
        self.until(lambda: self.s3.list_multipart_uploads(Bucket="plain").get("Uploads", []), [])
        self.until(lambda: [row for row in self.versions() if row[0] == "many"], [("many", False)] * 3)
        self.assertEqual(self.s3.get_object(Bucket="versions", Key="many")["Body"].read(), b"4")
        # The mark goes when nothing is behind it any more: on the next day.
        self.until(lambda: [row for row in self.versions() if row[0] == "gone"], [("gone", True)])


    def test_objects_move_to_another_policy(self):
        self.start(-300)
        ringfort("policy", "create", "frozen", "--replicas", 2, "--alias", "standard-ia", "--data", self.store.data)
        bucket = Bucket(self.s3, "moving")
        bucket.create_bucket()
        bodies = {"small": b"x" * 1000, "big": os.urandom(3 << 20), "stays": b"here"}
        for key, body in bodies.items():
            bucket.put_object(Key=key, Body=body, Metadata={"k": "v"}, Tagging="a=b", ContentType="text/plain")
        part = os.urandom(5 << 20)
        upload = bucket.create_multipart_upload(Key="parts")["UploadId"]
        sent = [
            {"PartNumber": n, "ETag": bucket.upload_part(Key="parts", UploadId=upload, PartNumber=n, Body=body)["ETag"]}
            for n, body in ((1, part), (2, b"end"))
        ]
        bucket.complete_multipart_upload(Key="parts", UploadId=upload, MultipartUpload={"Parts": sent})
        bodies["parts"] = part + b"end"
        secret = {"ServerSideEncryption": "AES256"}
        bodies["secret"] = os.urandom(400_000)
        bucket.put_object(Key="secret", Body=bodies["secret"], **secret)

        def heads():
            shown = ("ETag", "ContentLength", "LastModified", "Metadata", "ContentType", "ServerSideEncryption")
            found = {key: bucket.head_object(Key=key) for key in bodies}
            return {key: [head.get(name) for name in shown] for key, head in found.items()}

        def classes():
            return {row["Key"]: row["StorageClass"] for row in self.s3.list_objects_v2(Bucket="moving")["Contents"]}

        before = heads()
        gone = {"Date": datetime.datetime(2020, 1, 1), "StorageClass": "STANDARD_IA"}
        rules = [rule(prefix, Transitions=[gone]) for prefix in ("small", "big", "parts", "secret")]
        with self.assertRaises(ClientError) as refused:
            wrong = rule("", Transitions=[{"Days": 1, "StorageClass": "GLACIER"}])
            bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [wrong]})
        self.assertIn("FROZEN", str(refused.exception))
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": rules})
        self.until(classes, {key: "STANDARD" if key == "stays" else "FROZEN" for key in bodies})
        self.assertEqual(heads(), before)
        for key, body in bodies.items():
            found = bucket.get_object(Key=key)
            self.assertEqual(found["Body"].read(), body, key)
            self.assertEqual(found.get("StorageClass"), None if key == "stays" else "FROZEN")
            self.assertEqual(bucket.get_object(Key=key, Range="bytes=2-3")["Body"].read(), body[2:4])
        self.assertEqual(bucket.get_object(Key="parts", PartNumber=2)["Body"].read(), b"end")
        self.assertEqual(bucket.list_multipart_uploads().get("Uploads", []), [])
        # The Swift API has them too, and what it changes stays.
        client = self.store.client()
        self.assertEqual(client("GET", "/moving/big").body, bodies["big"])
        self.assertEqual(client("POST", "/moving/big", headers={"X-Object-Meta-New": "1"}).status, 202)
        self.assertEqual(client("GET", "/moving/big").body, bodies["big"])
        bucket.put_object_tagging(Key="small", Tagging={"TagSet": [{"Key": "c", "Value": "d"}]})
        self.assertEqual(bucket.get_object(Key="small")["Body"].read(), bodies["small"])
        bucket.copy_object(Key="copy", CopySource="moving/parts")
        self.assertEqual(bucket.get_object(Key="copy")["Body"].read(), bodies["parts"])
        self.assertEqual(classes()["copy"], "STANDARD")
        # What is put in their place is where its bucket is, and a day later nothing is left of what was there before.
        bucket.put_object(Key="big", Body=b"new")
        self.assertEqual(bucket.get_object(Key="big")["Body"].read(), b"new")
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule("none", Expiration={"Days": 1})]})
        for key in ("big", "copy", "parts", "secret"):
            bucket.delete_object(Key=key)
        self.store.kill()
        self.start(DAY)
        ringfort("clock", "confirm", "--data", self.store.data)
        # A sweep before the confirmation leaves some parts, and is followed by a rest of 99 times its duration.
        self.assertEqual(self.store.stop(), 0)
        self.start(DAY)
        used = sum(len(bodies[key]) for key in ("small", "stays"))
        self.until(lambda: int(self.store.client()("HEAD", "/moving").headers["X-Container-Bytes-Used"]), used)

    def test_versions_move_too(self):
        self.start(0)
        ringfort("policy", "create", "frozen", "--replicas", 2, "--data", self.store.data)
        bucket = Bucket(self.s3, "moving")
        bucket.create_bucket()
        bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        versions = [bucket.put_object(Key="o", Body=bytes([48 + n]) * 300_000)["VersionId"] for n in range(3)]
        [listed] = bucket.list_objects_v2()["Contents"]
        gone = {"Date": datetime.datetime(2020, 1, 1), "StorageClass": "FROZEN"}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule("", Transitions=[gone])]})

        def classes():
            return {row["VersionId"]: row["StorageClass"] for row in bucket.list_object_versions()["Versions"]}

        self.until(classes, dict(zip(versions, ["STANDARD", "STANDARD", "FROZEN"])))
        self.until(lambda: bucket.list_objects_v2()["Contents"], [{**listed, "StorageClass": "FROZEN"}])
        for number, version in enumerate(versions):
            self.assertEqual(bucket.get_object(Key="o", VersionId=version)["Body"].read(), bytes([48 + number]) * 300_000)
        self.assertEqual(bucket.get_object(Key="o")["StorageClass"], "FROZEN")
        bucket.delete_object(Key="o", VersionId=versions[2])
        self.assertEqual(bucket.get_object(Key="o")["Body"].read(), b"1" * 300_000)

    def test_what_has_moved_is_archived_and_restored(self):
        self.start(0)
        ringfort("policy", "create", "frozen", "--replicas", 2, "--data", self.store.data)
        client, bucket = self.store.client(), Bucket(self.s3, "moving")
        client("PUT", "/archive")
        client("PUT", "/moving", headers={"X-Versions-Location": "archive"})
        bucket.put_object(Key="whole", Body=b"whole")
        upload = Upload(bucket, "parts")
        upload.send(1, b"parts")
        upload.complete()
        gone = {"Date": datetime.datetime(2020, 1, 1), "StorageClass": "FROZEN"}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule("", Transitions=[gone])]})
        self.until(lambda: [row["StorageClass"] for row in bucket.list_objects_v2()["Contents"]], ["FROZEN"] * 2)
        bucket.delete_bucket_lifecycle()
        self.assertEqual(self.keys("archive"), [])
        for key in ("whole", "parts"):
            bucket.put_object(Key=key, Body=b"newer")
            (archived,) = self.s3.list_objects_v2(Bucket="archive")["Contents"]
            self.assertEqual(archived["StorageClass"], "STANDARD")
            bucket.delete_object(Key=key)
            self.assertEqual(bucket.get_object(Key=key)["Body"].read(), key.encode())


class AnswerTests(S3TestCase):
    def test_copies_and_completions_tell_what_they_have_made(self):
        large = {**rule("", Expiration={"Days": 5}), "Filter": {"ObjectSizeGreaterThan": 3}}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [large]})
        for body in (b"x", b"large"):
            self.put("source", body)
            copy = self.bucket.copy_object(Key="copy", CopySource=f"{self.name}/source")
            self.assertEqual(copy["CopyObjectResult"].get("ChecksumType"), "FULL_OBJECT")
            upload = Upload(self.bucket, "whole")
            upload.send(1, body)
            for key, answer in (("copy", copy), ("whole", upload.complete())):
                self.assertEqual("Expiration" in answer, body == b"large")
                self.assertEqual(answer.get("Expiration"), self.bucket.head_object(Key=key).get("Expiration"))


class LockTests(S3TestCase):
    def make_container(self):
        name = self.id().rsplit(".", 1)[1].replace("_", "-")
        self.s3.create_bucket(Bucket=name, ObjectLockEnabledForBucket=True)
        return "/" + name

    def test_nobody_deletes_what_is_locked(self):
        until = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=2)
        lock = {"ObjectLockMode": "COMPLIANCE", "ObjectLockRetainUntilDate": until}
        version = self.put("o", b"kept", **lock)["VersionId"]
        head = self.bucket.head_object(Key="o")
        self.assertEqual((head["ObjectLockMode"], head["ObjectLockRetainUntilDate"]), ("COMPLIANCE", until))
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="o", VersionId=version, BypassGovernanceRetention=True)
        errors = self.bucket.delete_objects(Delete={"Objects": [{"Key": "o", "VersionId": version}]})["Errors"]
        self.assertEqual([row["Code"] for row in errors], ["AccessDenied"])
        # Nor through the other API.
        self.assertEqual(self.client("DELETE", f"{self.container}/o?version-id={version}").status, 403)
        for value in ("false", ""):
            self.assertEqual(self.client("POST", self.container, headers={"X-Versions-Enabled": value}).status, 409)
        # A mark may come above it, and the object is there again when that goes.
        mark = self.bucket.delete_object(Key="o")["VersionId"]
        self.assertRefused("NoSuchKey", self.bucket.get_object, Key="o")
        self.bucket.delete_object(Key="o", VersionId=mark)
        self.assertEqual(self.get("o"), b"kept")
        shorter = {"Mode": "COMPLIANCE", "RetainUntilDate": until - datetime.timedelta(days=1)}
        self.assertRefused("AccessDenied", self.bucket.put_object_retention, Key="o", Retention=shorter)
        longer = {"Mode": "COMPLIANCE", "RetainUntilDate": until + datetime.timedelta(days=1)}
        self.bucket.put_object_retention(Key="o", Retention=longer)
        self.assertEqual(self.bucket.get_object_retention(Key="o")["Retention"], longer)

    def test_defaults_governance_and_holds(self):
        default = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration=default)
        self.assertEqual(self.bucket.get_object_lock_configuration()["ObjectLockConfiguration"], default)
        version = self.put("o")["VersionId"]
        self.assertEqual(self.bucket.get_object_retention(Key="o")["Retention"]["Mode"], "GOVERNANCE")
        self.assertEqual(self.client("PUT", f"{self.container}/swift", b"x").status, 201)
        self.assertEqual(self.bucket.head_object(Key="swift")["ObjectLockMode"], "GOVERNANCE")
        self.assertRefused("AccessDenied", self.bucket.delete_object, Key="o", VersionId=version)
        self.bucket.put_object_legal_hold(Key="o", LegalHold={"Status": "ON"})
        refused = {"Key": "o", "VersionId": version, "BypassGovernanceRetention": True}
        self.assertRefused("AccessDenied", self.bucket.delete_object, **refused)
        self.bucket.put_object_legal_hold(Key="o", LegalHold={"Status": "OFF"})
        self.assertEqual(self.bucket.get_object_legal_hold(Key="o")["LegalHold"]["Status"], "OFF")
        self.bucket.delete_object(**refused)
        self.assertRefused("NoSuchKey", self.bucket.get_object, Key="o")
        self.assertRefused("InvalidBucketState", self.bucket.put_bucket_versioning, VersioningConfiguration={"Status": "Suspended"})

    def test_a_copy_has_the_locks_of_its_bucket(self):
        default = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 30}}}
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration=default)
        until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
        self.put("o", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until, ObjectLockLegalHoldStatus="ON")
        self.assertEqual(self.client("COPY", f"{self.container}/o", headers={"Destination": f"{self.name}/copy"}).status, 201)
        head = self.bucket.head_object(Key="copy")
        self.assertEqual((head["ObjectLockMode"], head.get("ObjectLockLegalHoldStatus")), ("COMPLIANCE", None))

    def test_other_buckets_lock_nothing(self):
        other = Bucket(self.s3, "unlocked")
        other.create_bucket()
        other.put_object(Key="o", Body=b"x")
        enabled = {"ObjectLockEnabled": "Enabled"}
        self.assertRefused("ObjectLockConfigurationNotFoundError", other.get_object_lock_configuration)
        self.assertRefused("InvalidBucketState", other.put_object_lock_configuration, ObjectLockConfiguration=enabled)
        self.assertRefused("InvalidRequest", other.put_object_legal_hold, Key="o", LegalHold={"Status": "ON"})
        self.assertRefused("InvalidRequest", other.put_object, Key="o", Body=b"x", ObjectLockLegalHoldStatus="ON")
        other.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        other.put_object_lock_configuration(ObjectLockConfiguration=enabled)
        other.put_object(Key="o", Body=b"x", ObjectLockLegalHoldStatus="ON")
