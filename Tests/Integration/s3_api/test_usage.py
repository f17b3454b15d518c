"""`ringfort usage` gives the figures of a model of what was written, and the other commands agree with it."""
# run.py: level=ci part=s3

import datetime
import json
import os
import random

from harness.barriers import run_workers, sync_replicas
from harness.mode import SEED
from harness.ringfort import ringfort, ringfort_json
from harness.uploads import Upload
from s3_api.test_bucket_snapshot_access import SnapshotTestCase

TERMS = ("current", "old_versions", "snapshots", "uploads", "overhead")
# The second is too large to stay in its record.
SIZES = (0, 1_000, 100_000)


def on_disk(size, storage_class):
    return round(size * 1.5) if storage_class == "CODED" and size > 65_536 else size * 3


class Model:
    """The versions of each key, oldest first. Each is an id, a size (`None` for a delete marker) and a class."""

    def __init__(self):
        self.status, self.keys, self.uploads = None, {}, []

    def add(self, key, response, size=None, storage_class=None):
        version = response["VersionId"] if self.status == "Enabled" else "null"
        self.remove(key, version)
        if size is not None or self.status:
            self.keys[key].append((version, size, storage_class))

    def remove(self, key, version):
        self.keys[key] = [one for one in self.keys.get(key, []) if one[0] != version]

    def figures(self):
        terms = {
            "current": [one for versions in self.keys.values() for one in versions[-1:]],
            "old_versions": [one for versions in self.keys.values() for one in versions[:-1]],
            "uploads": self.uploads,
        }
        figures = {}
        for term, items in terms.items():
            stored = [(size, storage_class) for _, size, storage_class in items if size is not None]
            figures[term] = {
                "bytes": sum(size for size, _ in stored),
                "estimated_disk_bytes": sum(on_disk(*one) for one in stored),
                "count": len(stored),
            }
        return figures


class UsageTests(SnapshotTestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        ringfort("policy", "create", "coded", "--erasure", "2+1", "--data", cls.store.data)

    def usage(self, bucket=None):
        return self.send("GET", bucket=bucket, subresource="ringfort-usage")

    def command(self, *arguments):
        return ringfort_json(*arguments, "--data", self.store.data)

    def change(self, model, chance):
        key, size = chance.choice("abcd"), chance.choice(SIZES)
        storage_class = chance.choice(("STANDARD", "CODED"))
        current = {name: versions[-1] for name, versions in model.keys.items() if versions and versions[-1][1]}
        match chance.choice(("put", "put", "upload", "copy", "delete", "delete-version")):
            case "put":
                model.add(key, self.put(key, os.urandom(size), StorageClass=storage_class), size, storage_class)
            case "upload":
                upload = Upload(self.bucket, key, StorageClass=storage_class)
                upload.send(1, os.urandom(size))
                model.add(key, upload.complete(), size, storage_class)
            case "copy" if sources := sorted(set(current) - {key}):
                source = chance.choice(sources)
                response = self.bucket.copy_object(Key=key, CopySource=f"{self.name}/{source}")
                model.add(key, response, current[source][1], "STANDARD")
            case "delete":
                model.add(key, self.bucket.delete_object(Key=key))
            case "delete-version" if model.status and model.keys.get(key):
                version = chance.choice(model.keys[key])[0]
                self.bucket.delete_object(Key=key, VersionId=version)
                model.remove(key, version)

    def test_the_figures_are_those_of_what_was_written(self):
        model, chance = Model(), random.Random(SEED)
        for status in (None, "Enabled", "Suspended", "Enabled"):
            if status:
                self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": status})
            model.status = status
            for _ in range(25):
                self.change(model, chance)
            Upload(self.bucket, "open").send(1, b"x" * 700)
            model.uploads.append((None, 700, "STANDARD"))
            sync_replicas(self.store)
            run_workers(self.store, "upload-sweeper")
            usage, expected = self.usage(), model.figures()
            self.assertEqual({term: usage[term] for term in expected}, expected, f"seed {SEED}, {status}")
            self.assertFalse(usage["approximate"])
            self.assertLess(usage["overhead"]["bytes"], 20_000)

        size = int(self.swift_head()["X-Container-Bytes-Used"])
        self.assertEqual(size, usage["total"]["bytes"])
        for name in self.name, f"s3://{self.name}/":
            self.assertEqual(self.command("usage", name), usage)

    def swift_head(self):
        return self.client("HEAD", self.container).headers

    def test_all_commands_agree(self):
        name = "agreed"
        self.command("bucket", "create", name, "--versioning", "on")
        for size in (100, 20, 3):
            (self.work / "file").write_bytes(b"x" * size)
            ringfort("cp", self.work / "file", f"s3://{name}/key", "--data", self.store.data)
        usage, shown = self.command("usage", name), self.command("bucket", "show", name)
        self.assertEqual([usage[term]["bytes"] for term in TERMS], [3, 120, 0, 0, 0])
        self.assertEqual({term: shown["usage"][term] for term in TERMS}, {term: usage[term] for term in TERMS})
        self.assertEqual(shown["bytes"], 123)
        self.assertEqual(self.command("du", f"s3://{name}")[0]["bytes"], 3)
        self.assertEqual(self.command("du", f"s3://{name}", "--versions")[0]["bytes"], 123)

        run_workers(self.store, "usage")
        store = self.command("usage")
        buckets = [bucket for account in store["accounts"] for bucket in account["buckets"]]
        self.assertEqual(store["total"]["bytes"], sum(bucket["total"]["bytes"] for bucket in buckets))
        self.assertIn(usage["total"], [bucket["total"] for bucket in buckets if bucket["name"] == name])
        self.assertRegex(ringfort("usage", "--data", self.store.data).stdout, rf"/{name} +3 B +120 B ")
        for arguments, message in ([["nothing"], "no bucket nothing"], [["--account", "nobody"], "no account nobody"]):
            self.assertIn(message, ringfort("usage", *arguments, "--data", self.store.data, check=False).stderr)

    def test_snapshots_forks_and_moved_bodies(self):
        self.put("moved", os.urandom(100_000))
        self.put("kept", b"x" * 50)
        transition = {"Date": datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC), "StorageClass": "CODED"}
        rules = {"Rules": [{"Status": "Enabled", "Filter": {"Prefix": "moved"}, "Transitions": [transition]}]}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration=rules)
        sync_replicas(self.store)
        run_workers(self.store, "lifecycle")
        self.assertEqual(self.usage()["current"], {"bytes": 100_050, "estimated_disk_bytes": 150_150, "count": 2})

        view, fork = self.take(), self.fork(snapshot="one")
        fork.put_object(Key="own", Body=b"1234")
        self.bucket.delete_object(Key="moved")
        self.put("kept", b"new")
        sync_replicas(self.store)
        run_workers(self.store, "upload-sweeper", "snapshots")
        usage, forked = self.usage(), self.usage(fork.name)
        self.assertEqual(usage["snapshots"], {"bytes": 100_050, "estimated_disk_bytes": 150_150, "count": 1})
        self.assertEqual((usage["current"]["bytes"], self.send("GET")["space"]), (3, 100_050))
        self.assertEqual((forked["total"]["bytes"], forked["has_base"], forked["approximate"]), (4, True, True))
        self.send("GET", status=400, bucket=view.name, subresource="ringfort-usage")

    def test_segments_count_once(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.put("segment", b"x" * 1_000)
        manifest = json.dumps([{"path": f"{self.container}/segment"}] * 2)
        for _ in range(2):
            self.assertEqual(self.client("PUT", f"{self.container}/large?multipart-manifest=put", manifest).status, 201)
        usage = self.usage()
        figures = [(usage[term]["bytes"], usage[term]["count"]) for term in ("current", "old_versions")]
        self.assertEqual(figures, [(1_000, 2), (0, 1)])

    def test_parts_that_wait_for_the_sweeper_have_a_limit(self):
        def put():
            return self.client("PUT", f"{self.container}/more", b"x").status

        self.command("workers", "pause", "upload-sweeper")
        self.addCleanup(self.command, "workers", "resume", "upload-sweeper")
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": str(10 << 20)})
        for status in (201, 201, 503):
            upload = Upload(self.bucket, "big")
            upload.send(1, bytes(9 << 20))
            upload.complete()
            self.bucket.delete_object(Key="big")
            sync_replicas(self.store)
            self.assertEqual(put(), status)
        self.command("workers", "resume", "upload-sweeper")
        run_workers(self.store, "upload-sweeper")
        self.assertEqual(put(), 201)

    def test_the_stores_own_account_can_be_shown_and_not_changed(self):
        self.command("usage", ".ringfort/buckets")
        self.assertGreater(self.command("quota", "show", "account", ".ringfort")["objects"], 0)
        for words in (
            ("quota", "set", "account", ".ringfort", "--size", 1),
            ("bucket", "transfer", ".ringfort/x", "--to", "admin"),
        ):
            self.assertIn("belongs to the store", ringfort(*words, "--data", self.store.data, check=False).stderr)

    def test_the_right_to_list_a_prefix_shows_no_usage(self):
        mine = {"StringLike": {"s3:prefix": "mine/*"}}
        user = self.user(
            "usage-tenant", {"Effect": "Allow", "Action": "s3:ListBucket*", "Resource": "*", "Condition": mine}
        )
        self.send("GET", status=403, by=user, subresource="ringfort-usage")
        self.send("GET", "prefix=mine%2F", status=400, by=user, subresource="ringfort-usage")

    def test_a_user_sees_only_the_buckets_that_they_may_list(self):
        for name in ("usage-open", "usage-closed"):
            self.s3.create_bucket(Bucket=name)
        user = self.user(
            "usage-reader",
            {"Effect": "Allow", "Action": "s3:ListAllMyBuckets", "Resource": "*"},
            {"Effect": "Allow", "Action": "s3:ListBucket*", "Resource": "arn:aws:s3:::usage-open"},
        )
        sync_replicas(self.store)
        self.send("GET", by=user, bucket="usage-open", subresource="ringfort-usage")
        self.send("GET", status=403, by=user, bucket="usage-closed", subresource="ringfort-usage")
        account = self.send("GET", by=user, bucket="", subresource="ringfort-usage")
        self.assertEqual(
            ([bucket["name"] for bucket in account["buckets"]], "history" in account), (["usage-open"], False)
        )
