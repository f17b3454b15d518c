"""Two stores written by the fifth release, 1.0.0, open whole and can be used. `released_stores.py` recorded them."""
# run.py: level=test part=cloud

import json
import shutil
import unittest

from harness.ringfort import call
from harness.waiting import eventually
from releases import released_stores as released
from releases.recording import FIFTH, describe_buckets, load_responses, response
from releases.test_released_cloud import differences

NODE = load_responses("node", FIFTH)


def verify(store):
    eventually(lambda: store.run("verify", "admin", check=False).returncode == 0, "all is intact", pause=0.5)


class ReleasedStoresTests(unittest.TestCase):
    maxDiff = None

    def assert_shown(self, recorded, shown):
        self.assertEqual(list(differences(recorded, shown, "")), [])

    def assert_usable(self, store):
        objects, locked = store.bucket("objects"), store.bucket("locked")
        self.assertEqual([call(store.port, "GET", f"/objects/{key}").status for key in ("small", "packed")], [200, 403])
        part = objects.get_object(Key="packed", Range="bytes=100000-100023")["Body"].read()
        self.assertEqual(part, released.PACKED[100_000:100_024])
        objects.copy_object(Key="copy", CopySource="objects/packed")
        objects.delete_object(Key="packed")
        self.assertTrue(objects.get_object(Key="copy")["Body"].read() == released.PACKED)
        oldest = locked.list_object_versions()["Versions"][-1]["VersionId"]
        self.assertEqual(response(locked.delete_object, Key="kept", VersionId=oldest), "AccessDenied")

    def assert_counted(self, store):
        """The devices count the rows that the earlier release has written."""
        for name in ("objects", "locked"):
            usage = store.command("usage", f"admin/{name}")
            versions = store.bucket(name).list_object_versions()["Versions"]
            for term, is_latest in ("current", True), ("old_versions", False):
                sizes = [row["Size"] for row in versions if row["IsLatest"] == is_latest]
                self.assertEqual((usage[term]["count"], usage[term]["bytes"]), (len(sizes), sum(sizes)), (name, term))

    def assert_users(self, node):
        self.assertEqual(node.users(), {name: 200 if key else 401 for name, key in released.USERS.items()})

    def test_a_killed_node_is_shown_as_it_was_before_and_after_the_finish(self):
        node = released.RecordedNode(self.addCleanup).restore().start()
        node.run("clock", "confirm")
        verify(node)
        self.assertEqual(node.command("upgrade", "status")["rollback_to"], "1.0")
        self.assert_shown(NODE["shown"], released.describe(node))
        node.finish_upgrade()
        self.assertEqual(node.stop(), 0)
        self.assert_shown(NODE["shown"], released.describe(node.start()))
        self.assert_users(node)
        self.assert_usable(node)

    def test_pending_versions_count_only_if_they_were_committed(self):
        node = released.RecordedNode(self.addCleanup).restore()
        self.assertEqual(released.pending_keys(node), set(NODE["pending"]))
        bucket = node.start().bucket("interrupted")
        for key in NODE["pending"]:
            bucket.delete_object(Key=key, VersionId=bucket.put_object(Key=key, Body=b"today")["VersionId"])
            self.assert_shown(NODE["shown"]["keys"][key], response(bucket.get_object, Key=key))
        for row in bucket.list_object_versions()["Versions"]:
            bucket.delete_object(Key=row["Key"], VersionId=row["VersionId"])
        bucket.delete_bucket()

    def test_a_node_comes_back_from_its_disk(self):
        node = released.RecordedNode(self.addCleanup).restore()
        disk = (node.data / "devices/d1").rename(node.scratch / "disk")
        shutil.rmtree(node.data)
        (node.scratch / "key").write_text(NODE["recovery key"])
        node.arguments += ["--device", str(disk), "--recovery-key-file", str(node.scratch / "key")]
        verify(node.start())
        self.assert_shown(NODE["shown"], released.describe(node))
        self.assert_users(node)
        self.assertTrue(node.command("upgrade", "status")["rollback_possible"])

    def test_a_store_in_the_place_of_minio(self):
        store = released.RecordedVolume(self.addCleanup).restore().start()
        verify(store)
        self.assert_shown(load_responses("minio", FIFTH), describe_buckets(store.s3))
        self.assertIn("upgrade finish", store.run("usage", check=False).stderr)
        store.finish_upgrade()
        self.assert_counted(store)
        self.assert_shown(load_responses("minio", FIFTH), describe_buckets(store.s3))
        self.assertEqual(store.client("admin:app", "apps-password")("GET", "/objects/secret").body, b"secret")
        self.assert_usable(store)

    def test_such_a_store_closes_by_itself(self):
        store = released.RecordedVolume(self.addCleanup).restore()
        store.prefix += ("RINGFORT_REPLICATE_EVERY=1",)
        objects = store.start().bucket("objects")
        objects.put_object(Key="upload", Body=b"1", ACL="public-read")
        self.assertEqual(call(store.port, "GET", "/objects/upload").status, 403)
        objects.put_object(Key="/slash", Body=b"1")
        store.finish_upgrade()
        eventually(
            lambda: store.command("bucket", "show", "locked")["dialect"] == "minio", "a bucket ignores leading slashes"
        )

        def problems():
            report = json.loads(store.run("doctor", "--json", check=False).stdout)
            return {row["check"] for row in report["findings"] if row["severity"] == "problem"}

        eventually(lambda: problems() >= {"keys-with-leading-slash", "key-on-data-disk"}, "doctor names the rest")
        store.run("bucket", "set", "objects", "--dialect", "minio")
        self.assertEqual(objects.get_object(Key="slash")["Body"].read(), b"1")
        eventually(lambda: "keys-with-leading-slash" not in problems(), "that is closed")
