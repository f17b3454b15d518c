"""Lists of all objects of a bucket, written into another one."""
# run.py: level=test part=s3

import csv
import gzip
import hashlib
import io
import json
import unittest

from harness.ringfort import ringfort
from harness.s3 import Bucket, S3TestCase, connect
from harness.waiting import eventually


class InventoryTests(S3TestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.store.stop()
        cls.store.arguments += ["--replicate-every", "1"]
        cls.store.start()

    def setUp(self):
        super().setUp()
        name = self.name[:50] + "-lists"
        self.s3.create_bucket(Bucket=name)
        self.lists = Bucket(self.s3, name)

    def want(self, versions="Current", fields=("Size", "ETag", "IsMultipartUploaded"), bucket=None, **options):
        destination = {"Bucket": f"arn:aws:s3:::{bucket or self.lists.name}", "Format": "CSV", "Prefix": "in"}
        configuration = {
            "Id": "daily",
            "IsEnabled": True,
            "Destination": {"S3BucketDestination": destination},
            "IncludedObjectVersions": versions,
            "Schedule": {"Frequency": "Daily"},
            "OptionalFields": list(fields),
            **options,
        }
        self.bucket.put_bucket_inventory_configuration(Id="daily", InventoryConfiguration=configuration)
        return configuration

    def rows(self):
        """Of the first list, once it is there."""
        start = f"in/{self.name}/daily/"
        names = lambda: [row["Key"] for row in self.lists.list_objects_v2(Prefix=start).get("Contents", [])]
        eventually(lambda: any(name.endswith("manifest.checksum") for name in names()), "a list comes", seconds=60)
        read = lambda name: self.lists.get_object(Key=name)["Body"].read()
        manifest = read(next(name for name in names() if name.endswith("manifest.json")))
        checksum = read(next(name for name in names() if name.endswith("manifest.checksum")))
        self.assertEqual(hashlib.md5(manifest).hexdigest(), checksum.decode())
        manifest = json.loads(manifest)
        self.assertEqual(manifest["sourceBucket"], self.name)
        (file,) = manifest["files"]
        packed = read(file["key"])
        self.assertEqual((len(packed), hashlib.md5(packed).hexdigest()), (file["size"], file["MD5checksum"]))
        columns = manifest["fileSchema"].split(", ")
        return [dict(zip(columns, row)) for row in csv.reader(io.StringIO(gzip.decompress(packed).decode()))]

    def test_objects(self):
        # More than one page of the listing.
        for number in range(1100):
            self.client("PUT", f"/{self.name}/n{number:04}", b"x")
        etag = self.put('ü "1", 2', b"12345")["ETag"].strip('"')
        configuration = self.want()
        shown = self.bucket.get_bucket_inventory_configuration(Id="daily")["InventoryConfiguration"]
        self.assertEqual(shown, configuration)
        self.assertEqual(len(self.bucket.list_bucket_inventory_configurations()["InventoryConfigurationList"]), 1)
        rows = self.rows()
        self.assertEqual(len(rows), 1101)
        self.assertEqual({row["Bucket"] for row in rows}, {self.name})
        self.assertEqual([row["Key"] for row in rows[:1100]], [f"n{number:04}" for number in range(1100)])
        self.assertEqual(
            rows[-1],
            {
                "Bucket": self.name,
                "Key": "%C3%BC%20%221%22%2C%202",
                "Size": "5",
                "ETag": etag,
                "IsMultipartUploaded": "false",
            },
        )
        self.bucket.delete_bucket_inventory_configuration(Id="daily")
        self.assertRefused("NoSuchConfiguration", self.bucket.get_bucket_inventory_configuration, Id="daily")
        # A list of versions is as long where there are none.
        self.lists.delete_objects(
            Delete={"Objects": [{"Key": row["Key"]} for row in self.lists.list_objects_v2()["Contents"]]}
        )
        self.want("All", ["Size"])
        versions = self.rows()
        self.assertEqual([row["Key"] for row in versions], [row["Key"] for row in rows])
        self.assertEqual({row["IsLatest"] for row in versions}, {"true"})

    def test_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        first = self.put("a", b"1")["VersionId"]
        second = self.put("a", b"12")["VersionId"]
        mark = self.bucket.delete_object(Key="a")["VersionId"]
        third = self.put("b", b"123")["VersionId"]
        self.want("All", ["Size"])
        rows = [
            tuple(row[name] for name in ("Key", "VersionId", "IsLatest", "IsDeleteMarker", "Size"))
            for row in self.rows()
        ]
        self.assertEqual(
            rows,
            [
                ("a", mark, "true", "true", ""),
                ("a", second, "false", "false", "2"),
                ("a", first, "false", "false", "1"),
                ("b", third, "true", "false", "3"),
            ],
        )

    def test_buckets_of_others_have_to_allow_it(self):
        other = self.connect_other()
        name = self.name[:50] + "-other"
        other.create_bucket(Bucket=name)
        self.assertRefused("AccessDenied", lambda: self.want(bucket=name))
        statement = {
            "Effect": "Allow",
            "Principal": {"Service": "s3.amazonaws.com"},
            "Action": "s3:PutObject",
            "Resource": f"arn:aws:s3:::{name}/*",
            "Condition": {
                "ArnLike": {"aws:SourceArn": f"arn:aws:s3:::{self.name}"},
                "StringEquals": {"aws:SourceAccount": f"AUTH_{self.account}", "s3:x-amz-acl": "bucket-owner-full-control"},
            },
        }
        other.put_bucket_policy(Bucket=name, Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
        self.put("o")
        self.want(bucket=name)
        self.lists = Bucket(other, name)
        self.assertEqual([row["Key"] for row in self.rows()], ["o"])

    def test_a_deny_for_the_author_stops_lists_and_expiry(self):
        def findings():
            found = json.loads(ringfort("doctor", "--json", "--data", self.store.data, check=False).stdout)["findings"]
            return [finding for finding in found if finding["check"] == "rule-denied"]

        ringfort("user", "create", "--data", self.store.data, f"{self.account}:bob", "--key", "k", "--role", ".admin")
        owner, self.bucket = self.bucket, Bucket(connect(self.store, f"{self.account}:bob", "k"), self.name)
        self.addCleanup(self.bucket.client.close)
        for key in ("kept", "old"):
            owner.put_object(Key=key, Body=b"x")
        denied = {"Effect": "Deny", "Principal": {"AWS": f"arn:aws:iam::AUTH_{self.account}:user/bob"}}
        statements = [
            denied | {"Action": "s3:ListBucket", "Resource": f"arn:aws:s3:::{self.name}"},
            denied | {"Action": "s3:DeleteObject", "Resource": f"arn:aws:s3:::{self.name}/kept"},
            denied | {"Principal": "*", "Action": "s3:DeleteObject", "Resource": f"arn:aws:s3:::{self.name}/old"},
        ]
        owner.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": statements}))
        self.want()
        expiry = {"Status": "Enabled", "Filter": {}, "Expiration": {"Date": "2020-01-01T00:00:00Z"}}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [expiry]})
        eventually(lambda: len(findings()) == 2, "doctor reports both", pause=0.5)
        self.assertEqual([row["Key"] for row in owner.list_objects_v2()["Contents"]], ["kept"])
        self.assertNotIn("Contents", self.lists.list_objects_v2())
        owner.delete_bucket_lifecycle()
        owner.delete_bucket_policy()
        self.assertEqual([row["Key"] for row in self.rows()], ["kept"])
        eventually(lambda: not findings(), "doctor is content", pause=0.5)

    def test_a_list_waits_for_room_in_a_quota(self):
        self.put("o")
        self.client("POST", f"/{self.lists.name}", headers={"X-Container-Meta-Quota-Bytes": "1"})
        self.want()
        eventually(
            lambda: "exceeds quota" in ringfort("workers", "--json", "--data", self.store.data).stdout,
            "the worker names the quota",
            pause=0.5,
        )
        self.assertNotIn("Contents", self.lists.list_objects_v2())
        self.client("POST", f"/{self.lists.name}", headers={"X-Remove-Container-Meta-Quota-Bytes": "x"})
        self.assertEqual([row["Key"] for row in self.rows()], ["o"])

    def test_what_is_refused(self):
        self.assertRefused("NotImplemented", lambda: self.want(fields=["ObjectLockMode"]))
        self.assertRefused("InvalidArgument", lambda: self.want(bucket="not-there"))
        self.assertRefused("InvalidArgument", lambda: self.want(Id="other"))


if __name__ == "__main__":
    unittest.main()
