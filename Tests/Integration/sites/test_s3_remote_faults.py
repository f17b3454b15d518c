"""Replication to another site: faults, several sites, and objects that S3 has no plain equivalent of."""
# run.py: level=ci part=s3

import datetime
import functools
import http.client
import json
import os
import threading
import time

import boto3
import botocore.exceptions
from harness.remotes import (
    AnyRemoteTests,
    KilledTests,
    RemoteTestCase,
    add_remote,
    bodies,
    client,
    contents,
    current,
    metric,
    replicate,
    rule,
    served,
    undo_pointer,
    versioned,
)
from harness.ringfort import ringfort
from harness.uploads import PART, Upload
from harness.waiting import eventually
from s3_api.test_s3_encryption import customer


class FaultTests(KilledTests, RemoteTestCase):
    def findings(self):
        found = json.loads(ringfort("doctor", "--json", "--data", self.here.data, check=False).stdout)["findings"]
        return {finding["check"]: finding["message"] for finding in found if self.name in finding["message"]}

    def test_lost_responses_make_no_duplicates(self):
        relay, seen = self.relay(keeps_ids=False), set()

        def lose_first(method, path):
            if method not in ("GET", "HEAD") and (method, path) not in seen and not path.endswith("?uploads="):
                seen.add((method, path))
                return "lose"

        # Connections are open and can be reused when the first response is lost.
        self.put("warm-up")
        self.drain()
        relay.fault = lose_first
        for key, body in (("empty", b""), ("small", b"x"), ("large", os.urandom(2 << 20))):
            self.put(key, body)
        self.bucket.delete_object(Key="warm-up")
        upload = Upload(self.bucket, "parts")
        upload.send(1, os.urandom(PART))
        upload.send(2, b"end")
        upload.complete()
        self.assert_equal_buckets()
        # The upload resumes after its first part. A short part is safe to repeat, and libcurl may do that.
        writes = [write for write in relay.passed if write[0] not in ("GET", "HEAD") and "partNumber=2" not in write[1]]
        self.assertEqual((len(seen), len(writes)), (7, len(set(writes))), writes)
        self.assertEqual(self.copy.list_multipart_uploads().get("Uploads", []), [])

    def test_writes_that_are_interrupted_here(self):
        self.relay(keeps_ids=False)
        first = self.put("overwritten", b"1")
        self.put("deleted", b"1")
        self.bucket.delete_object(Key="deleted")
        self.drain()
        ringfort("workers", "pause", "bucket-replication", "--data", self.here.data)
        for key, previous in (("overwritten", first), ("deleted", None), ("new", None)):
            self.put(key, b"2")
            undo_pointer(self.here, self.name, key, previous)
        ringfort("workers", "resume", "bucket-replication", "--data", self.here.data)
        self.drain()
        self.assertEqual([current(self.bucket), current(self.copy)], [{"overwritten": b"1"}] * 2)
        self.assertEqual(served(contents(self.copy)), served(contents(self.bucket)))
        markers = {key: found["markers"] for key, found in contents(self.copy).items()}
        self.assertEqual(markers, {"overwritten": 0, "deleted": 2, "new": 1})
        self.assertEqual(
            [bodies(self.bucket, "overwritten"), bodies(self.copy, "overwritten")], [[b"2", b"1"], [b"1", b"2"]]
        )
        self.assertEqual(self.verify()["findings"], [])
        marker = self.copy.list_object_versions(Prefix="new")["DeleteMarkers"][0]["VersionId"]
        self.copy.delete_object(Key="new", VersionId=marker)
        self.assertEqual(self.verify("--repair")["keys_queued"], 1)
        self.assertEqual(current(self.copy), {"overwritten": b"1"})
        for key in markers:
            self.put(key, b"3")
        self.drain()
        self.assertEqual(served(contents(self.copy)), served(contents(self.bucket)))
        self.assertEqual(self.verify()["findings"], [])

    def test_writes_that_are_interrupted_at_the_remote(self):
        relay = self.relay(keeps_ids=False)
        self.put("overwritten", b"1")
        self.drain()
        previous = {"overwritten": self.copy.head_object(Key="overwritten")["VersionId"], "new": None, "parts": None}

        def crash_once(method, path):
            key, _, query = path.rsplit("/", 1)[1].partition("?")
            makes_version = (method == "PUT" and not query) or (method == "POST" and "uploadId" in query)
            if makes_version and key in previous:
                return functools.partial(undo_pointer, self.there, self.name, key, previous.pop(key))

        relay.fault = crash_once
        for key in ("overwritten", "new"):
            self.put(key, b"2")
        upload = Upload(self.bucket, "parts")
        upload.send(1, b"2")
        upload.complete()
        self.drain()
        self.assertEqual((previous, current(self.copy)), ({}, dict.fromkeys(("new", "overwritten", "parts"), b"2")))
        self.assert_equal_buckets()

    def test_tags_that_change_back_after_a_lost_response(self):
        relay = self.relay(keeps_ids=False)
        self.put("o", Tagging="k=old")
        self.drain()
        relay.fault = lambda method, path: "lose" if "tagging" in path else None
        self.bucket.put_object_tagging(Key="o", Tagging={"TagSet": [{"Key": "k", "Value": "new"}]})
        eventually(lambda: any(report["problem"] for report in self.reports()), "the response is lost", 60, pause=0.3)
        self.assertEqual(self.copy.get_object_tagging(Key="o")["TagSet"], [{"Key": "k", "Value": "new"}])
        self.bucket.put_object_tagging(Key="o", Tagging={"TagSet": [{"Key": "k", "Value": "old"}]})
        relay.fault = lambda method, path: None
        self.assert_equal_buckets()

    def test_a_full_remote_or_a_refused_key_loses_nothing(self):
        relay = self.relay()
        self.drain()
        relay.fault = lambda method, path: 507 if method == "PUT" else None
        self.put("o", b"1")
        self.put("o", b"2")
        self.await_problem("507")
        self.assertEqual(self.status("o"), "PENDING")
        self.assertIn("2 change(s) waiting", self.findings()["replication-failing"])
        eventually(lambda: metric(self.here, "lag_seconds", self.name) >= 2, "the lag grows")
        self.assertEqual([metric(self.here, name, self.name) for name in ("backlog", "failing")], [2, 1])
        add_remote(self.here, self.name, self.there, "--replace", port=relay.server_port, secret="not the secret")
        self.await_problem("SignatureDoesNotMatch")
        self.here.stop()
        self.here.start()
        add_remote(self.here, self.name, self.there, "--replace", "--account", "somebody", port=relay.server_port)
        relay.fault = lambda method, path: None
        self.await_problem("that this account may use")
        self.assertEqual(bodies(self.copy, "o"), [])
        add_remote(self.here, self.name, self.there, "--replace", port=relay.server_port)
        self.assert_equal_buckets()
        self.assertEqual(self.findings(), {})
        eventually(lambda: metric(self.here, "backlog", self.name) == 0, "the metric follows")

    def test_a_key_that_is_given_up_is_reported_until_it_is_gone(self):
        self.relay(keeps_ids=False)
        version = self.put("customer", **customer())
        self.put("plain")

        def assert_counted(count):
            eventually(lambda: [one["failed_keys"] for one in self.reports()] == [count], f"{count} failed", pause=0.3)
            eventually(lambda: metric(self.here, "failed_keys", self.name) == count, "the metric follows")
            self.assertEqual('"customer"' in self.findings().get("replication-incomplete", ""), count > 0)

        assert_counted(1)
        self.here.stop()
        self.here.start()
        self.put("after")
        eventually(lambda: self.status("after") == "COMPLETED", "the worker runs again", 90, pause=0.3)
        assert_counted(1)
        self.bucket.delete_object(Key="customer", VersionId=version)
        assert_counted(0)

    def test_locks_are_replicated_or_reported(self):
        lock = {"ObjectLockConfiguration": {"ObjectLockEnabled": "Enabled"}}
        until = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=1)
        self.bucket.put_object_lock_configuration(**lock)
        self.relay(keeps_ids=False)
        self.put("refused", ObjectLockLegalHoldStatus="ON")
        eventually(lambda: "replication-incomplete" in self.findings(), "doctor has it", pause=0.5)
        self.assertEqual(bodies(self.copy, "refused"), [b"x"])
        self.assertIn("lock missing", [finding["difference"] for finding in self.verify()["findings"]])

        self.copy.put_object_lock_configuration(**lock)
        self.put("o", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=until, ObjectLockLegalHoldStatus="ON")
        for days, hold in ((0, "ON"), (1, "OFF")):
            retention = {"Mode": "COMPLIANCE", "RetainUntilDate": until + datetime.timedelta(days=days)}
            if days:
                self.bucket.put_object_retention(Key="o", Retention=retention)
                self.bucket.put_object_legal_hold(Key="o", LegalHold={"Status": hold})
            self.drain()
            self.assertEqual(self.copy.get_object_retention(Key="o")["Retention"], retention)
            self.assertEqual(self.copy.get_object_legal_hold(Key="o")["LegalHold"]["Status"], hold)

    def test_a_refused_object_holds_up_no_other(self):
        relay = self.relay()
        relay.fault = lambda method, path: 403 if path.endswith("/a-refused") else None
        self.put("a-refused")
        self.await_problem('"a-refused": the remote responded with 403')
        self.put("b")
        eventually(lambda: self.status("b") == "COMPLETED", "the other object is sent")
        relay.fault = lambda method, path: None
        self.assert_equal_buckets()

    def test_a_hanging_remote_holds_up_no_other(self):
        relay, release = self.relay(), threading.Event()
        self.addCleanup(release.set)

        def hang(method, path):
            if method == "PUT":
                release.wait()

        relay.fault = hang
        second = versioned(self.there.s3, self.name + "-2")
        replicate(self.bucket, rule(self.name, self.name), rule("other", second.name, Priority=2))
        for number in range(30):
            self.put(f"o{number}")
        eventually(lambda: second.list_objects_v2()["KeyCount"] == 30, "the other remote has everything", 40)
        self.assertEqual((self.copy.list_objects_v2()["KeyCount"], self.status("o0")), (0, "PENDING"))
        release.set()
        self.drain()
        self.assertEqual(contents(self.copy), contents(self.bucket))
        self.assertEqual({self.status(f"o{number}") for number in range(30)}, {"COMPLETED"})

    def test_a_transfer_does_not_bring_a_deleted_bucket_back(self):
        relay, arrived, release = self.relay(), threading.Event(), threading.Event()
        self.addCleanup(release.set)

        def hang(method, path):
            if method == "PUT":
                arrived.set()
                release.wait()

        relay.fault = hang
        version = self.put("o")
        self.assertTrue(arrived.wait(30))
        self.bucket.delete_object(Key="o", VersionId=version)
        self.bucket.delete_bucket()
        release.set()
        time.sleep(2)
        self.assertEqual(self.here.client()("HEAD", "/" + self.name).status, 404)

    def leave_a_version_past_its_expiry(self):
        ringfort("settings", "set", "s3.lifecycle-day", 1, "--data", self.here.data)
        expiry = {"Status": "Enabled", "Filter": {}, "NoncurrentVersionExpiration": {"NoncurrentDays": 1}}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [expiry]})
        self.put("o", b"1")
        self.put("o", b"2")
        time.sleep(6)

    def test_lifecycle_rules_wait_for_the_remote(self):
        relay = self.relay()
        relay.fault = lambda method, path: 503
        self.leave_a_version_past_its_expiry()
        relay.fault = lambda method, path: None
        eventually(lambda: len(self.bucket.list_object_versions()["Versions"]) == 1, "the old version expires", 60)
        self.drain()
        self.assertEqual(bodies(self.copy, "o"), [b"2", b"1"])

    def test_lifecycle_rules_wait_for_a_paused_rule(self):
        self.replicate(Status="Disabled")
        self.leave_a_version_past_its_expiry()
        self.assertEqual(bodies(self.bucket, "o"), [b"2", b"1"])
        self.replicate()
        eventually(lambda: len(self.bucket.list_object_versions()["Versions"]) == 1, "the old version expires", 60)
        self.drain()
        self.assertEqual(bodies(self.copy, "o"), [b"2", b"1"])


class SiteTests(AnyRemoteTests, RemoteTestCase):
    def test_two_sites_do_not_loop(self):
        add_remote(self.there, "back", self.here)
        self.replicate()
        replicate(self.copy, rule("back", self.name))
        for bucket, body in ((self.bucket, b"1"), (self.copy, b"2"), (self.bucket, None), (self.copy, b"3")):
            bucket.put_object(Key="o", Body=body) if body else bucket.delete_object(Key="o")
            self.drain()
            self.drain(self.there)
        # A copy of a replica is an object of its own.
        self.bucket.copy_object(Key="copied", CopySource=f"{self.name}/o")
        # After a restart, each site scans its bucket and meets the other's replicas.
        for site in (self.here, self.there):
            site.stop()
            site.start()
        time.sleep(3)
        self.drain()
        self.drain(self.there)
        found = contents(self.bucket)
        self.assertEqual(found, contents(self.copy))
        self.assertEqual((bodies(self.bucket, "o"), found["o"]["markers"]), ([b"3", b"2", b"1"], 1))
        self.assertEqual((self.status("o"), self.status("copied")), ("REPLICA", "COMPLETED"))
        self.assertEqual(self.verify()["findings"], [])

    def test_verify_reports_a_replica_that_its_site_has_lost(self):
        self.relay(keeps_ids=False)
        self.relay(keeps_ids=False, back=True)
        version = self.copy.put_object(Key="o", Body=b"1")["VersionId"]
        self.drain(self.there)
        self.assertEqual(self.verify()["findings"], [])
        self.copy.delete_object(Key="o", VersionId=version)
        found = [(finding["key"], finding["difference"]) for finding in self.verify()["findings"]]
        self.assertEqual(found, [("o", "replica not current")])

    def test_writing_a_replica_needs_its_own_permission(self):
        keys = {"aws_access_key_id": self.here.access_key, "aws_secret_access_key": self.here.secret}
        iam = boto3.client("iam", endpoint_url=f"http://127.0.0.1:{self.here.port}", region_name="us-east-1", **keys)
        self.addCleanup(iam.close)

        def writer(name, *more):
            allowed = {"Effect": "Allow", "Action": ["s3:PutObject", "s3:DeleteObject", *more], "Resource": "*"}
            iam.create_user(UserName=name)
            document = json.dumps({"Version": "2012-10-17", "Statement": [allowed]})
            iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=document)
            key = iam.create_access_key(UserName=name)["AccessKey"]
            s3 = client(self.here.port, key["AccessKeyId"], key["SecretAccessKey"])
            self.addCleanup(s3.close)
            s3.meta.events.register(
                "before-sign.s3", lambda request, **_: request.headers.add_header("x-ringfort-origin", "a/1")
            )
            return s3

        named = {"Bucket": self.name, "Key": "o"}
        plain, objects = writer("plain"), writer("objects", "s3:ReplicateObject")
        for refused in (plain.put_object, plain.delete_object, objects.delete_object):
            with self.assertRaisesRegex(botocore.exceptions.ClientError, "s3:Replicate"):
                refused(**named)
        objects.put_object(**named)
        self.assertEqual(self.status("o"), "REPLICA")
        self.assertTrue(writer("markers", "s3:ReplicateDelete").delete_object(**named)["DeleteMarker"])

    def test_a_resent_dynamic_object_keeps_its_full_copy(self):
        self.relay(keeps_ids=False)
        swift, segments = self.here.client(), f"{self.name}_segments"
        swift("PUT", f"/{segments}")
        swift("PUT", f"/{segments}/s1", b"full")
        swift("PUT", f"/{self.name}/o", b"", {"X-Object-Manifest": f"{segments}/s"})
        second = self.put("o", b"2")
        self.drain()
        swift("DELETE", f"/{segments}/s1")
        self.bucket.delete_object(Key="o", VersionId=second)
        self.drain()
        self.assertEqual(self.verify("--repair")["findings"], [])
        self.assertEqual(bodies(self.copy, "o"), [b"", b"2", b"full"])

    def test_a_presigned_url_cannot_write_a_replica(self):
        url = self.here.s3.generate_presigned_url("put_object", {"Bucket": self.name, "Key": "o"})
        connection = http.client.HTTPConnection("127.0.0.1", self.here.port, timeout=30)
        self.addCleanup(connection.close)
        connection.request("PUT", "/" + url.split("/", 3)[3], b"x", {"x-ringfort-origin": "a/1"})
        self.assertEqual(connection.getresponse().status, 403)

    def test_filters(self):
        tag = {"Key": "copy", "Value": "yes"}
        self.replicate(Filter={"And": {"Prefix": "a", "Tags": [tag]}}, DeleteMarkerReplication={"Status": "Disabled"})
        for key, tags in (("a-tagged", "copy=yes"), ("a-later", "copy=no"), ("b", "copy=yes")):
            self.put(key, Tagging=tags)
        self.bucket.delete_object(Key="a-tagged")
        self.drain()
        self.assertEqual({key: found["deleted"] for key, found in contents(self.copy).items()}, {"a-tagged": False})
        self.assertEqual((self.status("a-later"), self.status("b"), self.verify()["findings"]), (None, None, []))
        self.bucket.put_object_tagging(Key="a-later", Tagging={"TagSet": [tag]})
        self.drain()
        self.assertEqual((bodies(self.copy, "a-later"), self.status("a-later")), ([b"x"], "COMPLETED"))

    def test_deleting_a_version_deletes_no_data_there(self):
        self.replicate()
        first, second = self.put("o", b"1"), self.put("o", b"2")
        marker = self.bucket.delete_object(Key="o")["VersionId"]
        for version, body in ((marker, b"2"), (second, b"1"), (first, None)):
            self.drain()
            self.bucket.delete_object(Key="o", VersionId=version)
            self.drain()
            self.assertEqual(current(self.copy).get("o"), body)
        self.assertEqual(sorted(bodies(self.copy, "o")), [b"1", b"2"])
        self.bucket.delete_bucket()
        self.assertEqual(self.reports(), [])

    def purge_in_every_order(self):
        versions = {key: self.put(key) for key in ("marker-first", "version-first", "together", "never-deleted")}
        markers = {key: self.bucket.delete_object(Key=key)["VersionId"] for key in list(versions)[:3]}
        self.drain()
        self.bucket.delete_object(Key="marker-first", VersionId=markers.pop("marker-first"))
        self.bucket.delete_object(Key="version-first", VersionId=versions.pop("version-first"))
        self.drain()
        self.assertEqual(list(current(self.copy)), ["marker-first", "never-deleted"])
        ringfort("workers", "pause", "bucket-replication", "--data", self.here.data)
        for key, version in [*markers.items(), *versions.items()]:
            self.bucket.delete_object(Key=key, VersionId=version)
        ringfort("workers", "resume", "bucket-replication", "--data", self.here.data)
        self.drain()
        self.assertEqual(list(current(self.copy)), ["never-deleted"])
        listed = self.copy.list_object_versions()
        deleted = [marker["Key"] for marker in listed["DeleteMarkers"] if marker["IsLatest"]]
        self.assertEqual((deleted, len(listed["Versions"])), (["marker-first", "together", "version-first"], 4))

    def test_a_purged_key_stays_deleted_at_a_ringfort(self):
        self.replicate()
        self.purge_in_every_order()

    def test_a_purge_invents_no_marker_for_a_version_that_the_remote_deleted(self):
        self.replicate()
        version = self.put("o", b"1")
        self.drain()
        self.copy.delete_object(Key="o", VersionId=self.copy.put_object(Key="o", Body=b"2")["VersionId"])
        self.bucket.delete_object(Key="o", VersionId=version)
        self.drain()
        self.assertEqual(current(self.copy), {"o": b"1"})

    def test_a_purge_invents_no_marker_at_another_store(self):
        self.relay(keeps_ids=False)
        self.copy.delete_object(Key="theirs")
        self.put("theirs", b"1")
        self.put("rewritten", b"1")
        self.bucket.delete_object(Key="rewritten")
        self.put("rewritten", b"2")
        self.drain()
        self.copy.delete_object(Key="theirs", VersionId=self.copy.put_object(Key="theirs", Body=b"2")["VersionId"])
        listed = self.bucket.list_object_versions()
        for row in sorted(listed["Versions"] + listed["DeleteMarkers"], key=lambda row: row["IsLatest"]):
            self.bucket.delete_object(Key=row["Key"], VersionId=row["VersionId"])
        self.drain()
        self.assertEqual(current(self.copy), {"theirs": b"1", "rewritten": b"2"})

    def send_nothing_that_is_denied(self):
        denied = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject"}
        objects = f"arn:aws:s3:::{self.name}/"
        statements = [
            denied | {"Resource": objects + "secret*"},
            denied | {"Resource": objects + "*", "Condition": {"StringEquals": {"s3:ExistingObjectTag/closed": "1"}}},
            denied | {"Resource": objects + "*", "Condition": {"Bool": {"aws:SecureTransport": "false"}}},
        ]
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": statements}))
        # The worker reads the bucket's settings each second.
        time.sleep(1.5)
        self.put("secret")
        self.put("tagged", Tagging="closed=1")
        self.put("open")
        self.here.client()("PUT", f"/{self.name}/manifest", b"", {"X-Object-Manifest": f"{self.name}/secret"})
        self.drain()
        self.assertEqual(current(self.copy), {"open": b"x"})
        eventually(lambda: [report["failed_keys"] for report in self.reports()] == [3], "the keys are counted")
        self.assertIn("a policy denies s3:GetObject", ringfort("doctor", "--data", self.here.data, check=False).stdout)
        self.bucket.delete_bucket_policy()
        eventually(lambda: len(current(self.copy)) == 4, "they are sent once the policy is gone")

    def test_a_deny_binds_replication_to_a_ringfort(self):
        self.replicate()
        self.send_nothing_that_is_denied()

    def test_a_deny_binds_replication_to_another_store(self):
        self.relay(keeps_ids=False)
        self.send_nothing_that_is_denied()

    def change_nothing_that_is_denied(self):
        self.put("tagged")
        self.put("undeleted")
        marker = self.bucket.delete_object(Key="undeleted")["VersionId"]
        self.drain()
        denied = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObjectVersionForReplication", "Resource": "*"}
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [denied]}))
        # The worker reads the bucket's settings each second.
        time.sleep(1.5)
        tags = [{"Key": "a", "Value": "1"}]
        self.bucket.put_object_tagging(Key="tagged", Tagging={"TagSet": tags})
        self.bucket.delete_object(Key="undeleted", VersionId=marker)
        self.await_problem("a policy denies")
        time.sleep(1)
        self.assertEqual(
            (self.copy.get_object_tagging(Key="tagged")["TagSet"], list(current(self.copy))), ([], ["tagged"])
        )
        self.bucket.delete_bucket_policy()
        self.drain()
        self.assertEqual((self.copy.get_object_tagging(Key="tagged")["TagSet"], len(current(self.copy))), (tags, 2))

    def test_later_deny_holds_changes_for_a_ringfort(self):
        self.replicate()
        self.change_nothing_that_is_denied()

    def test_later_deny_holds_changes_for_another_store(self):
        self.relay(keeps_ids=False)
        self.change_nothing_that_is_denied()

    def test_a_replica_gets_the_default_key_of_its_bucket(self):
        default = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "theirs"}}
        self.copy.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        # The sender cannot read the default, so the remote has to apply it.
        self.relay().fault = lambda method, path: 403 if "?encryption" in path else None
        self.put("kms", ServerSideEncryption="aws:kms", SSEKMSKeyId="ours")
        self.put("s3", ServerSideEncryption="AES256")
        self.drain()
        self.assertEqual([self.copy.head_object(Key=key).get("SSEKMSKeyId") for key in ("kms", "s3")], ["theirs"] * 2)
        self.assertEqual([report["lacks_kms_key"] for report in self.reports()], [False])

    def test_the_sender_asks_for_the_default_key(self):
        default = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "theirs"}}
        self.copy.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        other_key = {"StringNotEquals": {"s3:x-amz-server-side-encryption-aws-kms-key-id": "theirs"}}
        denied = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "*", "Condition": other_key}
        self.copy.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [denied]}))
        self.relay(keeps_ids=False)
        self.put("kms", ServerSideEncryption="aws:kms", SSEKMSKeyId="ours")
        self.drain(seconds=20)
        self.assertEqual(self.copy.head_object(Key="kms")["SSEKMSKeyId"], "theirs")

    def test_a_purged_key_stays_deleted_at_another_store(self):
        self.relay(keeps_ids=False)
        self.purge_in_every_order()

    def test_each_kind_of_encryption(self):
        self.relay(keeps_ids=False)
        large = os.urandom(1 << 20)
        self.put("s3", large, ServerSideEncryption="AES256")
        upload = Upload(self.bucket, "kms", ServerSideEncryption="aws:kms", SSEKMSKeyId="ours")
        upload.send(1, os.urandom(PART))
        upload.send(2, b"end")
        upload.complete()
        self.assert_equal_buckets()
        self.assertEqual(
            [self.copy.head_object(Key=key)["ServerSideEncryption"] for key in ("s3", "kms")], ["AES256"] * 2
        )
        eventually(lambda: [report["lacks_kms_key"] for report in self.reports()] == [True], "the status says so")
        self.assertIn(
            "replication-without-key", ringfort("doctor", "--json", "--data", self.here.data, check=False).stdout
        )
        keyed = rule(self.name, self.name)
        keyed["Destination"]["EncryptionConfiguration"] = {"ReplicaKmsKeyID": "theirs"}
        replicate(self.bucket, keyed)
        time.sleep(2)
        self.put("named", ServerSideEncryption="aws:kms")
        key = customer()
        self.put("customer", **key)
        self.drain()
        self.assertEqual(self.copy.head_object(Key="named")["SSEKMSKeyId"], "theirs")
        self.assertEqual((self.status("customer", **key), bodies(self.copy, "customer")), ("FAILED", []))
        (finding,) = self.verify("--repair")["findings"]
        self.assertEqual((finding["key"], finding["difference"]), ("customer", "failed"))
        self.assertIn("SSE-C", finding["reason"])

    def test_writes_through_the_swift_api(self):
        self.replicate()
        swift, container = self.here.client(), "/" + self.name
        for name in ("_segments", "-private"):
            swift("PUT", container + name)
            for number in (1, 2):
                swift("PUT", f"{container}{name}/s{number}", f"part {number} ".encode())
        manifest = json.dumps([{"path": f"{self.name}_segments/s{number}"} for number in (1, 2)]).encode()
        for method, path, body, headers in (
            ("PUT", "/plain", b"1", {"X-Object-Meta-Color": "red"}),
            ("PUT", "/deleted", b"1", {}),
            ("DELETE", "/deleted", None, {}),
            ("PUT", "/static?multipart-manifest=put", manifest, {}),
            ("PUT", "/dynamic", b"", {"X-Object-Manifest": f"{self.name}_segments/s"}),
        ):
            self.assertLess(swift(method, container + path, body, headers).status, 300)
        self.assert_equal_buckets(etags=False)
        self.assertEqual(bodies(self.copy, "static") + bodies(self.copy, "dynamic"), [b"part 1 part 2 "] * 2)
        swift("POST", container + "/plain", headers={"X-Object-Meta-Color": "blue"})
        self.assert_equal_buckets(etags=False)
        ringfort("workers", "pause", "bucket-replication", "--data", self.here.data)
        swift("PUT", container + "/broken?multipart-manifest=put", manifest)
        swift("DELETE", f"{container}_segments/s2")
        swift("PUT", container + "/link", b"", {"X-Symlink-Target": f"{self.name}/plain"})
        swift("PUT", container + "/reaching", b"", {"X-Object-Manifest": f"{self.name}-private/s"})
        ringfort("workers", "resume", "bucket-replication", "--data", self.here.data)
        self.drain()
        failed = [finding["key"] for finding in self.verify()["findings"] if finding["difference"] == "failed"]
        self.assertEqual(failed, ["broken", "link", "reaching"])
        with self.assertRaises(botocore.exceptions.ClientError):
            self.copy.head_object(Key="reaching")

    def test_a_large_object_takes_little_memory(self):
        swift, segment = self.here.client(), os.urandom(4 << 20)
        swift("PUT", f"/{self.name}_segments")
        swift("PUT", f"/{self.name}_segments/s", segment)
        self.replicate()
        before = peak = self.here.resident_mib()
        manifest = json.dumps([{"path": f"{self.name}_segments/s"}] * 50).encode()
        swift("PUT", f"/{self.name}/large?multipart-manifest=put", manifest)
        deadline = time.monotonic() + 120
        while self.status("large") != "COMPLETED" and time.monotonic() < deadline:
            peak = max(peak, self.here.resident_mib())
            time.sleep(0.05)
        self.assertLess(peak - before, 48)
        found = self.copy.get_object(Key="large")
        self.assertTrue(found["ETag"].endswith('-4"'))
        self.assertTrue(found["Body"].read() == segment * 50)

    def test_more_keys_and_versions_than_a_page(self):
        for number in range(600):
            self.put("hot" if number < 260 else f"k/{number}", b"%d" % number)
        self.replicate(ExistingObjectReplication={"Status": "Enabled"})
        self.drain(seconds=180)
        summary = self.verify()
        self.assertEqual((summary["versions"], summary["differences"], summary["only_at_remote"]), (600, 0, 0))
        self.assertEqual(bodies(self.copy, "hot"), [b"%d" % number for number in reversed(range(260))])
