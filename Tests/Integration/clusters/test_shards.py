"""Buckets whose listings are split into shards of 8 rows."""
# run.py: level=ci part=cluster

import concurrent.futures
import csv
import gzip
import hashlib
import json
import random
import re
import threading
import unittest
import urllib.parse

from botocore.exceptions import ClientError
from harness.ringfort import Store, call, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.waiting import eventually


def expected(names, prefix="", delimiter="", marker="", end_marker="", reverse=False, limit=10_000):
    low, high = (end_marker, marker) if reverse else (marker, end_marker)
    entries = []
    for name in sorted(names, reverse=reverse):
        if not name.startswith(prefix) or name <= low or (high and name >= high):
            continue
        cut = name.find(delimiter, len(prefix)) if delimiter else -1
        entry = name[: cut + 1] if cut >= 0 else name
        if entries[-1:] != [entry] and not (cut >= 0 and entry == low):
            entries.append(entry)
    return entries[:limit]


class ShardTests(unittest.TestCase):
    environment = ("RINGFORT_TEST_SHARD_ROWS=8",)

    def setUp(self):
        self.store = store = Store()
        self.addCleanup(store.remove)
        store.prefix = ("env", *self.environment)
        store.arguments += ["--replicate-every", "1"]
        store.start()
        self.swift, self.s3 = store.client(), connect(store)
        self.addCleanup(self.s3.close)
        self.bucket = Bucket(self.s3, "bucket")
        self.bucket.create_bucket()

    def each(self, action, names):
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            return list(pool.map(action, names))

    def put(self, names):
        return self.each(lambda name: self.bucket.put_object(Key=name, Body=b"abc"), names)

    def moved_rows(self):
        text = call(self.store.port, "GET", "/metrics").body.decode()
        return float(re.search(r'^ringfort_worker_done_total{.*"sharder".*} (\S+)', text, re.M)[1])

    def settle(self, rows, has_split=False):
        """Waits until the replaced tables are empty, so that only shards can answer."""

        def stored():
            status = ringfort_json("status", "--data", self.store.data)
            return sum(device["rows"] for device in status["devices"])

        eventually(
            lambda: (has_split or self.moved_rows() > 0) and stored() <= 3 * (rows + 4),
            "the shards have settled",
            pause=0.5,
        )

    def listed(self, **query):
        response = self.swift("GET", "/bucket?format=json&" + urllib.parse.urlencode(query))
        self.assertEqual(response.status, 200)
        return [entry.get("name", entry.get("subdir")) for entry in json.loads(response.body)]

    def test_every_query_gives_what_one_table_would(self):
        chance = random.Random(1)
        names = {"".join(chance.choices("ab/é", k=chance.randint(1, 6))).lstrip("/") or "a" for _ in range(300)}
        self.put(names)
        for has_settled in (False, True):
            for _ in range(200):
                name = chance.choice(sorted(names))
                choices = {
                    "prefix": name[: chance.randint(1, 3)], "delimiter": "/", "marker": name[: chance.randint(1, 6)],
                    "end_marker": chance.choice(sorted(names)), "reverse": True, "limit": chance.randint(1, 30),
                }  # fmt: skip
                query = {key: value for key, value in choices.items() if chance.random() < 0.4}
                self.assertEqual(self.listed(**query), expected(names, **query), (query, has_settled))
            self.settle(len(names))
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket="bucket", Delimiter="/", MaxKeys=3)
        found = [
            one.get("Key") or one["Prefix"]
            for page in pages
            for one in page.get("Contents", []) + page.get("CommonPrefixes", [])
        ]
        self.assertEqual(sorted(found), expected(names, delimiter="/"))
        headers = self.swift("HEAD", "/bucket").headers
        self.assertEqual(
            [int(headers[f"X-Container-{name}"]) for name in ("Object-Count", "Bytes-Used")],
            [len(names), 3 * len(names)],
        )
        eventually(
            lambda: int(self.swift("HEAD").headers["X-Account-Object-Count"]) == len(names), "the account counts them"
        )
        report = ringfort_json("verify", "AUTH_admin/bucket", "--data", self.store.data)
        self.assertEqual(report["sums"]["objects"], len(names))

    def test_a_write_is_listed_at_once_during_splits_and_merges(self):
        def churn(worker):
            for turn in range(3):
                names = [f"{worker}/{turn}/{number:02}" for number in range(15)]
                for count, name in enumerate(names, 1):
                    self.bucket.put_object(Key=name, Body=b"x")
                    self.assertEqual(self.bucket.list_objects_v2(Prefix=f"{worker}/")["KeyCount"], count)
                for count, name in enumerate(names, 1):
                    self.bucket.delete_object(Key=name)
                    self.assertEqual(self.bucket.list_objects_v2(Prefix=f"{worker}/")["KeyCount"], len(names) - count)

        self.each(churn, range(4))
        self.assertGreater(self.moved_rows(), 0)

    def test_kills_during_splits_lose_no_row_and_revive_none(self):
        kept, deleted = set(), set()
        for turn in range(4):
            names = [f"{random.Random(turn * 100 + number).random()}" for number in range(60)]
            self.put(names)
            self.each(lambda name: self.bucket.delete_object(Key=name), names[:10])
            kept, deleted = kept | set(names[10:]), deleted | set(names[:10])
            threading.Event().wait(turn * 0.04)
            self.store.kill()
            self.store.start()
            self.swift = self.store.client()
            self.assertEqual(self.listed(), sorted(kept))
        self.settle(len(kept) + len(deleted), has_split=True)
        self.assertEqual(self.listed(), sorted(kept))

    def test_a_sharded_bucket_is_deleted_only_when_empty_and_can_be_made_again(self):
        names = [f"{number:03}" for number in range(60)]
        self.put(names)
        self.settle(60)
        self.each(lambda name: self.bucket.delete_object(Key=name), names[:-1])
        with self.assertRaisesRegex(ClientError, "BucketNotEmpty"):
            self.bucket.delete_bucket()
        self.bucket.delete_object(Key=names[-1])
        self.bucket.delete_bucket()
        self.assertEqual((self.swift("HEAD", "/bucket").status, self.s3.list_buckets()["Buckets"]), (404, []))
        self.bucket.create_bucket()
        self.assertEqual((self.listed(), self.swift("HEAD", "/bucket").headers["X-Container-Object-Count"]), ([], "0"))
        self.put(["new"])
        self.assertEqual(self.listed(), ["new"])

    def test_lifecycle_keeps_the_newest_versions_across_shards(self):
        ringfort("settings", "set", "s3.lifecycle-day", 1, "--data", self.store.data)
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        versions = {key: [self.put([key])[0]["VersionId"] for _ in range(20)] for key in ("a", "b", "c")}
        uploads = {self.bucket.create_multipart_upload(Key=f"u{number}")["UploadId"] for number in range(12)}
        self.settle(60 + 3 + 12)
        self.assertEqual({upload["UploadId"] for upload in self.bucket.list_multipart_uploads()["Uploads"]}, uploads)
        rule = {
            "Status": "Enabled", "Filter": {"Prefix": ""}, "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1},
            "NoncurrentVersionExpiration": {"NoncurrentDays": 1, "NewerNoncurrentVersions": 2},
        }  # fmt: skip
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})

        def left():
            return [version["VersionId"] for version in self.bucket.list_object_versions()["Versions"]]

        eventually(
            lambda: len(left()) <= 9 and "Uploads" not in self.bucket.list_multipart_uploads(), "lifecycle has run"
        )
        self.assertEqual(left(), [version for key in "abc" for version in versions[key][:-4:-1]])

    def test_an_inventory_has_a_file_for_each_shard_and_every_version_once(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        # The keys in b/ fit into no single range, not even a closed one with three stripes.
        names = [f"{folder}/{number}" for folder, count in (("a", 15), ("b", 65), ("c", 15)) for number in range(count)]
        self.put(names + names[::4])
        self.each(lambda name: self.bucket.delete_object(Key=name), names[::7])
        self.settle(2 * len(names) + len(names[::4]) + len(names[::7]))
        lists = Bucket(self.s3, "lists")
        lists.create_bucket()
        for name, versions, prefix in (("all", "All", ""), ("current", "Current", "b/")):
            configuration = {
                "Id": name, "IsEnabled": True, "IncludedObjectVersions": versions, "Schedule": {"Frequency": "Daily"},
                "Destination": {"S3BucketDestination": {"Bucket": "arn:aws:s3:::lists", "Format": "CSV"}},
                **({"Filter": {"Prefix": prefix}} if prefix else {}),
            }  # fmt: skip
            self.bucket.put_bucket_inventory_configuration(Id=name, InventoryConfiguration=configuration)

        def rows(name):
            def stored():
                return [row["Key"] for row in lists.list_objects_v2(Prefix=f"bucket/{name}/").get("Contents", [])]

            def read(key):
                return lists.get_object(Key=key)["Body"].read()

            (key,) = eventually(lambda: [key for key in stored() if key.endswith(".json")], "the manifest is there")
            files = json.loads(read(key))["files"]
            self.assertGreater(len(files), 1)
            bodies = [read(file["key"]) for file in files]
            self.assertEqual([hashlib.md5(body).hexdigest() for body in bodies], [one["MD5checksum"] for one in files])
            found = csv.reader(b"".join(map(gzip.decompress, bodies)).decode().splitlines())
            return [(urllib.parse.unquote(row[1]), *row[2:3]) for row in found]

        listing = self.bucket.list_object_versions()
        versions = [(one["Key"], one["VersionId"]) for one in listing["Versions"] + listing["DeleteMarkers"]]
        self.assertEqual(sorted(rows("all")), sorted(versions))
        self.assertEqual(rows("current"), [(name,) for name in sorted(set(names[15:80]) - set(names[::7]))])

    def test_counts_follow_while_the_sharder_is_paused(self):
        self.put([f"{number:02}" for number in range(30)])
        self.settle(30)
        ringfort("workers", "pause", "sharder", "--data", self.store.data)
        moved = self.moved_rows()
        self.put([f"later/{number:02}" for number in range(30)])
        eventually(lambda: int(self.swift("HEAD").headers["X-Account-Object-Count"]) == 60, "the account counts them")
        self.assertEqual(self.moved_rows(), moved)

    def test_an_expired_object_leaves_its_shard(self):
        self.put([f"{number:02}" for number in range(30)])
        self.settle(30)
        self.assertEqual(self.swift("PUT", "/bucket/15a", b"x", {"X-Delete-After": "1"}).status, 201)
        eventually(lambda: "15a" not in self.listed(), "its row is gone")


class StripeTests(ShardTests):
    """The same, where every range that is written to has three stripes of 4 rows."""

    environment = ("RINGFORT_TEST_SHARD_ROWS=4", "RINGFORT_TEST_SHARD_STRIPES=3")
