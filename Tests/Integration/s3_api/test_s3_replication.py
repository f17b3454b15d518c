"""Objects of one bucket that go to another one by themselves, with all their versions."""
# run.py: level=test part=s3

import json
import os

import boto3
from harness.ringfort import ringfort
from harness.s3 import Bucket, S3TestCase, connect
from harness.uploads import Upload
from harness.waiting import eventually


class ReplicationTests(S3TestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.store.stop()
        cls.store.arguments += ["--replicate-every", "1"]
        cls.store.start()

    def setUp(self):
        super().setUp()
        self.copies = Bucket(self.s3, f"{self.name}-copies")
        self.copies.create_bucket()

    def rule(self, marks="Enabled", **more):
        destination = {"Bucket": f"arn:aws:s3:::{self.copies.name}"}
        rule = {"ID": "all", "Status": "Enabled", "Priority": 1, "Destination": destination, "Filter": {"Prefix": "a"}}
        return {"Role": "arn:aws:iam::1:role/r", "Rules": [rule | {"DeleteMarkerReplication": {"Status": marks}} | more]}

    def replicate(self):
        for bucket in (self.bucket, self.copies):
            bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.bucket.put_bucket_replication(ReplicationConfiguration=self.rule())

    def versions(self, bucket):
        found = bucket.list_object_versions()
        return sorted(
            [(row["Key"], row["VersionId"], row["ETag"]) for row in found.get("Versions", [])]
            + [(row["Key"], row["VersionId"], None) for row in found.get("DeleteMarkers", [])]
        )

    def keys(self):
        return [row["Key"] for row in self.copies.list_objects_v2().get("Contents", [])]

    def assertCopied(self, *keys):
        wanted = [row for row in self.versions(self.bucket) if row[0] in keys]
        eventually(lambda: self.versions(self.copies) == wanted, f"{wanted} and not {self.versions(self.copies)}")

    def test_versions_go_to_the_other_bucket(self):
        self.assertRefused("ReplicationConfigurationNotFoundError", self.bucket.get_bucket_replication)
        self.assertRefused("InvalidRequest", self.bucket.put_bucket_replication, ReplicationConfiguration=self.rule())
        self.replicate()
        self.assertEqual(self.bucket.get_bucket_replication()["ReplicationConfiguration"]["Rules"], self.rule()["Rules"])
        bodies = {"a1": b"first", "a-large": os.urandom(3 << 20)}
        for key, body in bodies.items():
            self.put(key, body, Metadata={"k": "v"}, Tagging="t=1", ContentType="text/plain")
        self.put("other")
        part = os.urandom(5 << 20)
        upload = self.bucket.create_multipart_upload(Key="a-parts")["UploadId"]
        sent = [
            {"PartNumber": n, "ETag": self.bucket.upload_part(Key="a-parts", UploadId=upload, PartNumber=n, Body=body)["ETag"]}
            for n, body in ((1, part), (2, b"end"))
        ]
        self.bucket.complete_multipart_upload(Key="a-parts", UploadId=upload, MultipartUpload={"Parts": sent})
        bodies["a-parts"] = part + b"end"
        self.put("a1", b"second")
        bodies["a1"] = b"second"
        self.assertCopied(*bodies)
        eventually(lambda: self.keys() == sorted(bodies), "all names lead to them")
        for key, body in bodies.items():
            # A version is there a moment before the name leads to it.
            eventually(lambda: self.copies.get_object(Key=key)["Body"].read() == body, f"{key} is the newest version")
            self.assertEqual(self.copies.head_object(Key=key)["ReplicationStatus"], "REPLICA")
            eventually(lambda: self.bucket.head_object(Key=key)["ReplicationStatus"] == "COMPLETED", "it is noted")
        self.assertEqual(self.copies.get_object(Key="a-parts", PartNumber=2)["Body"].read(), b"end")
        self.assertEqual(self.copies.get_object_tagging(Key="a-large")["TagSet"], [{"Key": "t", "Value": "1"}])
        # The copy stands for itself.
        self.bucket.delete_object(Key="a-parts", VersionId=self.bucket.head_object(Key="a-parts")["VersionId"])
        self.assertEqual(self.copies.get_object(Key="a-parts")["Body"].read(), bodies["a-parts"])

    def test_marks_of_deletion_go_too_if_they_are_wanted(self):
        self.replicate()
        self.put("a1")
        self.bucket.delete_object(Key="a1")
        self.assertCopied("a1")
        eventually(lambda: self.keys() == [], "the name leads nowhere")
        self.assertRefused("NoSuchKey", self.copies.get_object, Key="a1")
        self.put("a1", b"again")
        self.assertCopied("a1")
        eventually(lambda: self.keys() == ["a1"], "the name leads to the new version")
        self.assertEqual(self.copies.get_object(Key="a1")["Body"].read(), b"again")
        self.bucket.put_bucket_replication(ReplicationConfiguration=self.rule(marks="Disabled"))
        self.bucket.delete_object(Key="a1")
        self.put("a2")
        eventually(lambda: "a2" in self.keys(), "the next object is there")
        self.assertEqual(self.copies.get_object(Key="a1")["Body"].read(), b"again")
        self.bucket.delete_bucket_replication()
        self.put("a3")
        self.assertNotIn("ReplicationStatus", self.bucket.head_object(Key="a3"))

    def test_waiting_copies_outlast_a_disabled_rule(self):
        self.replicate()
        denied = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject"}
        denied["Resource"] = f"arn:aws:s3:::{self.copies.name}/a-waiting"
        self.copies.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [denied]}))
        self.put("a-waiting")
        self.bucket.put_bucket_replication(ReplicationConfiguration=self.rule(Status="Disabled"))
        self.copies.delete_bucket_policy()

        def is_held_back():
            return "the rule is disabled" in ringfort("workers", "list", "--json", "--data", self.store.data).stdout

        eventually(is_held_back, "the worker meets the disabled rule", 90, pause=0.5)
        self.bucket.put_bucket_replication(ReplicationConfiguration=self.rule())
        eventually(lambda: self.keys() == ["a-waiting"], "it is copied", 90)

    def test_a_rule_acts_as_its_author(self):
        def deny(bucket, action, key, principal="*", **more):
            resource = f"arn:aws:s3:::{bucket.name}/{key}"
            return {"Effect": "Deny", "Principal": principal, "Action": action, "Resource": resource} | more

        def restrict(bucket, *statements):
            # A denial would stay the worker's last error.
            self.addCleanup(bucket.delete_bucket_policy)
            bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": statements}))

        ringfort("user", "create", "--data", self.store.data, f"{self.account}:bob", "--key", "k", "--role", ".admin")
        as_bob = connect(self.store, f"{self.account}:bob", "k")
        self.addCleanup(as_bob.close)
        self.replicate()
        as_bob.put_bucket_replication(Bucket=self.name, ReplicationConfiguration=self.rule())
        bob = {"AWS": f"arn:aws:iam::AUTH_{self.account}:user/bob"}
        elsewhere = {"NotIpAddress": {"aws:SourceIp": "192.0.2.0/24"}}
        restrict(
            self.bucket,
            deny(self.bucket, "s3:GetObject", "a-secret*", bob),
            deny(self.bucket, "s3:GetObject", "*", Condition=elsewhere),
        )
        restrict(
            self.copies, deny(self.copies, "s3:PutObject", "a-frozen"), deny(self.copies, "s3:DeleteObject", "a-kept")
        )
        for key in ("a-secret", "a-frozen", "a-kept"):
            self.put(key)
        self.bucket.delete_object(Key="a-kept")
        self.put("a-last", os.urandom(1 << 20))
        eventually(lambda: "a-last" in self.keys(), "an allowed object is copied")
        self.assertEqual(self.keys(), ["a-kept", "a-last"])
        self.bucket.put_bucket_replication(ReplicationConfiguration=self.rule())
        self.put("a-secret-too")
        eventually(lambda: "a-secret-too" in self.keys(), "the rule acts as its new author")

    def test_rights_on_one_bucket_open_no_other(self):
        def client(service, *keys):
            named = dict(zip(("aws_access_key_id", "aws_secret_access_key", "aws_session_token"), keys, strict=False))
            made = boto3.client(service, "us-east-1", endpoint_url=self.s3.meta.endpoint_url, **named)
            self.addCleanup(made.close)
            return made

        facts = self.store.credentials()
        iam, sts = (client(name, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]) for name in ("iam", "sts"))
        self.replicate()
        statement = {"Effect": "Allow", "Action": "s3:*", "Resource": [f"arn:aws:s3:::{self.name}{end}" for end in ("", "/*")]}
        policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        iam.create_user(UserName="neighbor")
        iam.put_user_policy(UserName="neighbor", PolicyName="one", PolicyDocument=policy)
        user = iam.create_access_key(UserName="neighbor")["AccessKey"]
        session = sts.get_federation_token(Name="limited", Policy=policy)["Credentials"]
        inventory = {
            "Id": "daily",
            "IsEnabled": True,
            "IncludedObjectVersions": "Current",
            "Schedule": {"Frequency": "Daily"},
            "Destination": {"S3BucketDestination": {"Bucket": f"arn:aws:s3:::{self.copies.name}", "Format": "CSV"}},
        }
        logging = {"LoggingEnabled": {"TargetBucket": self.copies.name, "TargetPrefix": ""}}
        for keys in (user, session):
            bucket = Bucket(client("s3", keys["AccessKeyId"], keys["SecretAccessKey"], keys.get("SessionToken")), self.name)
            bucket.get_bucket_replication()
            self.assertRefused("AccessDenied", bucket.put_bucket_replication, ReplicationConfiguration=self.rule())
            self.assertRefused(
                "AccessDenied", bucket.put_bucket_inventory_configuration, Id="daily", InventoryConfiguration=inventory
            )
            self.assertRefused("AccessDenied", bucket.put_bucket_logging, BucketLoggingStatus=logging)

    def test_a_copy_gets_the_default_encryption(self):
        default = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}
        self.copies.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        self.replicate()
        bodies = {"a-small": b"small", "a-large": os.urandom(3 << 20), "a-parts": os.urandom((5 << 20) + 9)}
        for key in ("a-small", "a-large"):
            self.put(key, bodies[key])
        upload = Upload(self.bucket, "a-parts")
        upload.send(1, bodies["a-parts"][:-9])
        upload.send(2, bodies["a-parts"][-9:])
        upload.complete()
        self.assertCopied(*bodies)
        eventually(lambda: self.keys() == sorted(bodies), "the copies are current")
        for key, body in bodies.items():
            copy = self.copies.get_object(Key=key)
            self.assertEqual((copy["ServerSideEncryption"], copy["Body"].read()), ("AES256", body))
        # Only the source's three replicas have the plaintext.
        files = [path for path in self.store.data.glob("devices/*/blobs/**/*") if path.is_file()]
        for key in ("a-large", "a-parts"):
            self.assertEqual(sum(bodies[key][:32] in path.read_bytes() for path in files), 3)

    def test_locks_of_the_copy_are_its_own(self):
        self.copies.delete_bucket()
        self.copies.create_bucket(ObjectLockEnabledForBucket=True)
        default = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}}
        self.copies.put_object_lock_configuration(ObjectLockConfiguration=default)
        self.replicate()
        version = self.put("a1", b"kept")["VersionId"]
        eventually(lambda: self.keys() == ["a1"], "the copy is there")
        self.assertEqual(self.copies.get_object_retention(Key="a1")["Retention"]["Mode"], "COMPLIANCE")
        # New tags go after it, and the lock stays.
        tags = [{"Key": "new", "Value": "1"}]
        self.bucket.put_object_tagging(Key="a1", Tagging={"TagSet": tags})
        eventually(lambda: self.copies.get_object_tagging(Key="a1")["TagSet"] == tags, "the tags have come")
        self.assertRefused("AccessDenied", self.copies.delete_object, Key="a1", VersionId=version)
        self.assertEqual(self.copies.get_object(Key="a1")["Body"].read(), b"kept")

    def test_segments_of_the_swift_api_stay_where_they_are(self):
        self.replicate()
        segments = []
        for number in range(3):
            self.assertEqual(self.client("PUT", f"{self.container}/segment{number}", b"%d" % number * 100).status, 201)
            segments.append({"path": f"{self.container}/segment{number}", "size_bytes": 100})
        manifest = json.dumps(segments).encode()
        self.assertEqual(self.client("PUT", f"{self.container}/a-large?multipart-manifest=put", manifest).status, 201)
        eventually(lambda: self.keys() == ["a-large"], "the copy is there")
        self.assertEqual(self.copies.get_object(Key="a-large")["Body"].read(), b"0" * 100 + b"1" * 100 + b"2" * 100)
