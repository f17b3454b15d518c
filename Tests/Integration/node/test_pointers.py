"""Objects whose bytes are elsewhere: `ringfort verify` finds those bytes, and losing their policy is only an error."""
# run.py: level=ci part=store

import base64
import json
import os
import shutil
import unittest

from botocore.exceptions import ClientError
from harness.barriers import sync_replicas
from harness.ringfort import Store, ringfort
from harness.s3 import Bucket, connect
from harness.uploads import Upload
from harness.waiting import eventually

# Half of it is still a file of its own on a device.
BODY = os.urandom(600_000)


class PointerTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += ["--replicate-every", "1"]
        self.store.start()
        self.s3 = connect(self.store, retries={"total_max_attempts": 1})
        self.addCleanup(self.s3.close)

    def command(self, *words, **more):
        return ringfort(*words, "--data", self.store.data, **more)

    def bucket(self, name):
        self.s3.create_bucket(Bucket=name)
        return Bucket(self.s3, name)

    def swift(self, path, body=b"", **headers):
        headers = {"X-" + name.replace("_", "-"): value for name, value in headers.items()}
        response = self.store.client()("PUT", path, body, headers)
        self.assertEqual(response.status, 201, response.body)

    def verify(self, name):
        done = self.command("verify", name, "--json", check=False)
        self.assertTrue(done.stdout, done.stderr)
        return done.returncode, json.loads(done.stdout)

    def problems(self, name):
        status, report = self.verify(name)
        found = {
            one["name"].removeprefix("AUTH_admin/"): one["problem"] for one in report["objects"] if "problem" in one
        }
        self.assertEqual((status, report["sums"]["affected"]), (1, len(found)))
        return found

    def multipart(self, bucket, key, **options):
        upload = Upload(bucket, key, **options)
        upload.send(1, BODY)
        upload.complete()

    def move(self, bucket, *keys):
        transition = {"Date": "2020-01-01T00:00:00Z", "StorageClass": "COLD"}
        rule = {"Status": "Enabled", "Filter": {"Prefix": "moved"}, "Transitions": [transition]}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        eventually(lambda: all(bucket.head_object(Key=key).get("StorageClass") for key in keys), "it has moved", 90)
        bucket.delete_bucket_lifecycle()

    def test_verify_finds_damage_behind_every_pointer(self):
        self.command("policy", "create", "cold", "--erasure", "2+1")
        self.command("workers", "pause", "auditor")
        plain, versioned, targets = self.bucket("plain"), self.bucket("versioned"), self.bucket("targets")
        versioned.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        for key in ("static", "nested", "dynamic/1", "link", "source", "coded"):
            targets.put_object(Key=key, Body=BODY)
        for key in ("current", "older", "deleted"):
            versioned.put_object(Key=key, Body=BODY)
        versioned.put_object(Key="older", Body=b"small")
        versioned.delete_object(Key="deleted")
        self.multipart(versioned, "multipart")
        self.multipart(plain, "multipart")
        self.multipart(plain, "cold-parts", StorageClass="COLD")
        plain.put_object(Key="moved", Body=BODY)
        self.move(plain, "moved")
        plain.copy_object(Key="copy", CopySource="targets/source")
        self.swift("/plain/static?multipart-manifest=put", json.dumps([{"path": "targets/static"}]))
        self.swift("/targets/inner?multipart-manifest=put", json.dumps([{"path": "targets/nested"}]))
        self.swift("/plain/nested?multipart-manifest=put", json.dumps([{"path": "targets/inner"}]))
        self.swift("/plain/dynamic", Object_Manifest="targets/dynamic/")
        self.swift("/versioned/link", Symlink_Target="targets/link")
        # This manifest is itself in fragments.
        self.swift("/coded", Storage_Policy="cold")
        inline = {"data": base64.b64encode(BODY[:200_000]).decode()}
        self.swift("/coded/static?multipart-manifest=put", json.dumps([inline, {"path": "targets/coded"}]))
        names = [f"plain/{key}" for key in ("multipart", "cold-parts", "moved", "copy", "static", "nested", "dynamic")]
        names += [f"versioned/{key}" for key in ("current", "older", "deleted", "multipart", "link")] + ["coded/static"]
        sync_replicas(self.store)
        self.assertEqual(self.verify("admin")[0], 0)
        listed = [one["name"] for one in self.verify("admin")[1]["objects"]]
        self.assertEqual(len(listed), len(set(listed)))

        for path in {path.stat().st_ino: path for path in self.store.data.glob("devices/*/blobs/*/*")}.values():
            with path.open("r+b") as file:
                file.seek(5000)
                file.write(b"damage")
        for name in names:
            status, report = self.verify(f"admin/{name}")
            self.assertEqual(status, 1, name)
            self.assertGreater(report["sums"]["damaged"], 0, name)
        affected = {name for name in self.problems("admin") if "\0" not in name}
        # The links of a copy and of a moved object count as their own copies.
        others = {"plain/copy", "plain/moved", "versioned/older", "versioned/deleted"}
        self.assertEqual(affected, {*names, "targets/inner"} - others)
        self.assertIn(
            "plain/multipart: its part 1 is not ok", self.command("verify", "admin/plain", check=False).stdout
        )

    def test_verify_names_pointers_that_lead_nowhere(self):
        bucket = self.bucket("links")
        etags = {key: bucket.put_object(Key=key, Body=key.encode())["ETag"] for key in ("gone", "changed")}
        for key, etag in etags.items():
            self.swift(f"/links/static-{key}?multipart-manifest=put", json.dumps([{"path": f"links/{key}"}]))
            self.swift(f"/links/pinned-{key}", Symlink_Target=f"links/{key}", Symlink_Target_Etag=etag)
            self.swift(f"/links/link-{key}", Symlink_Target=f"links/{key}")
        self.swift("/links/loop-a", Symlink_Target="links/loop-b")
        self.swift("/links/loop-b", Symlink_Target="links/loop-a")
        self.swift("/links/all", Object_Manifest="links/a")
        bucket.delete_object(Key="gone")
        bucket.put_object(Key="changed", Body=b"other")
        wanted = {
            "links/static-gone": "its segment AUTH_admin/links/gone is missing",
            "links/static-changed": "its segment AUTH_admin/links/changed has been replaced",
            "links/pinned-gone": "its symlink target AUTH_admin/links/gone is missing",
            "links/pinned-changed": "its symlink target AUTH_admin/links/changed has been replaced",
        }
        sync_replicas(self.store)
        sums = self.verify("admin")[1]["sums"]
        self.assertEqual(sums["ok"], sums["copies"])
        self.assertEqual(self.problems("admin/links"), wanted)

    def findings(self):
        return [one["check"] for one in json.loads(self.command("doctor", "--json", check=False).stdout)["findings"]]

    def test_a_map_that_lacks_a_policy_gives_errors_until_it_is_added_again(self):
        bucket, backup = self.bucket("files"), self.store.scratch / "backup.tar"
        self.command("backup", "create", backup)
        self.command("policy", "create", "cold")
        bucket.put_object(Key="moved", Body=BODY)
        self.move(bucket, "moved")
        self.multipart(bucket, "parts", StorageClass="COLD")
        upload = Upload(bucket, "unfinished", StorageClass="COLD")
        upload.send(1, BODY)
        self.assertNotIn("unknown-policy", self.findings())
        self.store.stop()
        for path in self.store.data.iterdir():
            if path.name != "devices":
                shutil.rmtree(path) if path.is_dir() else path.unlink()
        # As an earlier release leaves the disks. Otherwise the node would take the newer map from them.
        for path in self.store.data.glob("devices/*/state"):
            shutil.rmtree(path)
        self.command("backup", "restore", backup)
        self.store.start()

        with self.assertRaisesRegex(ClientError, "InvalidStorageClass"):
            upload.send(2, b"more")
        requests = []
        for key in ("moved", "parts"):
            requests.append(lambda key=key: bucket.get_object(Key=key))
            requests.append(lambda key=key: bucket.copy_object(Key="copy", CopySource=f"files/{key}"))
        for number, request in enumerate(requests):
            with self.assertRaises(ClientError, msg=number) as caught:
                request()
            self.assertEqual(caught.exception.response["ResponseMetadata"]["HTTPStatusCode"], 503, number)
        self.assertIn("unknown-policy", self.findings())
        self.assertLessEqual({"files/moved", "files/parts"}, set(self.problems("admin/files")))

        self.command("policy", "create", "cold")
        self.assertEqual([bucket.get_object(Key=key)["Body"].read() == BODY for key in ("moved", "parts")], [True] * 2)
        self.assertNotIn("unknown-policy", self.findings())

    def test_bucket_names_keep_no_policy_from_being_removed(self):
        self.command("policy", "create", "first", "--default")
        self.bucket("files").delete_bucket()
        self.command("policy", "create", "second", "--default")
        self.command("policy", "delete", "first")
        self.bucket("files")
