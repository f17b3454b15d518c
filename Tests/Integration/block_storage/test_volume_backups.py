"""Backups of volumes: in this store, at S3 and Swift endpoints, and restored in another cloud."""
# run.py: level=test part=cloud

import json
import random
import subprocess

from harness import s3
from harness.cloud import Cloud
from harness.remotes import Relay
from harness.ringfort import ringfort
from harness.volume_api import MIB, VolumeAPI

from block_storage.test_volumes import FIRST, SECOND, VolumeTestCase


class BackupTests(VolumeTestCase):
    """A second cloud is the remote endpoint, and also the cloud that imports records."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = Cloud().start()
        cls.addClassCleanup(cls.other.remove)
        cls.remote = cls.other.client()
        cls.secret = cls.other.scratch / "secret.txt"
        cls.secret.write_bytes(b"\xef\xbb\xbf" + cls.other.credentials()["ST_KEY"].encode() + b"\r\n")

    def add_target(self, cloud, name, api, bucket, *more, port=None, **options):
        url = f"http://127.0.0.1:{port or self.other.port}" + ("/auth/v1.0" if api == "swift" else "")
        settings = (f"--{api}", url, "--bucket", bucket, "--user", "admin:admin", "--secret-key-file", self.secret)
        return ringfort("volume", "backup-target", "add", name, "--data", cloud.data, *settings, *more, **options)

    def make_target(self, name, api):
        self.remote("PUT", f"/{name}")
        self.add_target(self.store, name, api, name, "--no-encrypt")

    def stored(self, bucket):
        return {row["name"]: row["bytes"] for row in json.loads(self.remote("GET", f"/{bucket}?format=json").body)}

    def test_a_file_system_comes_back_whole(self):
        tree, image = self.store.scratch / "tree", self.store.scratch / "ext4.raw"
        tree.mkdir()
        for number in range(20):
            (tree / f"file{number}").write_bytes(random.Random(number).randbytes(number * 20_000))
        subprocess.run(["mkfs.ext4", "-q", "-d", tree, image, "24M"], check=True, capture_output=True)
        volume = self.filled(image.read_bytes(), name="root", metadata={"role": "web"})
        backup = self.api.make("backup", volume_id=volume)
        self.api.delete("volume", volume)
        restored = self.api("POST", f"backups/{backup}/restore", {"restore": {}})["restore"]["volume_id"]
        shown = self.api.wait("volume", restored)
        self.assertEqual((shown["name"], shown["metadata"]), ("root", {"role": "web"}))
        self.assert_holds(restored, image.read_bytes())
        subprocess.run(["e2fsck", "-fn", self.store.scratch / "target.raw"], check=True, capture_output=True)

    def test_backups_share_chunks_and_can_be_deleted_in_any_order(self):
        for api in ("s3", "swift"):
            bucket = f"shared-{api}"
            self.make_target(bucket, api)
            volume = self.filled(FIRST + FIRST + b"text " * MIB)
            request = {"volume_id": volume, "container": bucket, "incremental": True}
            self.assertEqual(self.api.status("POST", "backups", {"backup": request}), 400)
            full = self.api.make("backup", volume_id=volume, container=bucket)
            size = sum(self.stored(bucket).values())
            self.assertLess(size, 2.1 * MIB)
            with self.api.export(volume) as export:
                self.assertEqual(export.io("write -P 9 1M 4k", "flush"), "")
                later = self.api.make("backup", force=True, **request)
                self.api.wait("volume", volume, "in-use")
            self.assertLess(sum(self.stored(bucket).values()) - size, 1.1 * MIB)
            self.api.delete("backup", full)
            changed = FIRST[:MIB] + b"\t" * 4096 + FIRST[MIB + 4096 :] + FIRST + b"text " * MIB
            self.assert_holds(self.api.make("volume", backup_id=later), changed)
            self.api.delete("backup", later)
            self.assertEqual(self.stored(bucket), {})

    def test_another_cloud_restores_from_a_record(self):
        self.make_target("offsite", "s3")
        volume = self.filled()
        snapshot = self.api.make("snapshot", volume_id=volume)
        self.api.write(volume, SECOND)
        backup = self.api.make("backup", volume_id=volume, snapshot_id=snapshot, container="offsite", name="kept")
        record = self.api("GET", f"backups/{backup}/export_record")
        elsewhere = VolumeAPI(self.other, self.other.cloud_port)
        self.assertIn(b"backup-target add", elsewhere.send("POST", "backups/import_record", record).body)
        self.add_target(self.other, "old-cloud", "swift", "offsite", "--no-encrypt")
        elsewhere("POST", "backups/import_record", record)
        self.assertEqual(elsewhere.wait("backup", backup)["name"], "kept")
        self.assertTrue(elsewhere.read(elsewhere.make("volume", backup_id=backup), len(FIRST)) == FIRST)
        removal = ringfort("volume", "backup-target", "remove", "offsite", "--data", self.store.data, check=False)
        self.assertIn("still holds 1 backups", removal.stderr)

    def test_backups_from_before_a_target_had_a_key_stay_readable(self):
        self.make_target("later-key", "swift")
        volume = self.filled()
        plain = self.api.make("backup", volume_id=volume, container="later-key")
        self.add_target(self.store, "later-key", "swift", "later-key", "--key-file", self.store.scratch / "key")
        # New credentials alone keep the key.
        self.add_target(self.store, "later-key", "swift", "later-key")
        encrypted = self.api.make("backup", volume_id=volume, container="later-key", incremental=True)
        self.assert_holds(self.api.make("volume", backup_id=plain), FIRST)
        self.api.delete("backup", plain)
        self.assertEqual({name.split("/")[0] for name in self.stored("later-key")}, {"encrypted"})
        self.assert_holds(self.api.make("volume", backup_id=encrypted), FIRST)

    def test_a_damaged_backup_leaves_the_volume_as_it_was(self):
        self.make_target("damaged", "s3")
        volume = self.filled()
        backup = self.api.make("backup", volume_id=volume, container="damaged")
        self.api.write(volume, SECOND)
        stored = self.stored("damaged")
        chunk = f"/damaged/{max(stored, key=stored.get)}"
        self.remote("PUT", chunk, self.remote("GET", chunk).body[:-1] + b"?")
        self.api("POST", f"backups/{backup}/restore", {"restore": {"volume_id": volume}})
        self.api.wait("volume", volume, "error_restoring")
        self.assertIn("is damaged", self.api("GET", f"messages?resource_uuid={volume}")["messages"][0]["user_message"])
        self.api.act(volume, "os-reset_status", status="available")
        self.assert_holds(volume, SECOND)

    def test_a_busy_target_with_object_lock_gets_each_chunk_once(self):
        relay, failed = Relay(self.other.port), set()
        self.addCleanup(relay.server_close)
        self.addCleanup(relay.shutdown)
        remote = s3.connect(self.other)
        self.addCleanup(remote.close)
        remote.create_bucket(Bucket="busy", ObjectLockEnabledForBucket=True)
        rule = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}
        remote.put_object_lock_configuration(Bucket="busy", ObjectLockConfiguration=rule)
        self.add_target(self.store, "busy", "s3", "busy", "--no-encrypt", port=relay.server_port)

        def fail_first(*request):
            if request not in failed:
                failed.add(request)
                return 500

        relay.fault = fail_first
        backup = self.api.make("backup", volume_id=self.filled(), container="busy")
        relay.passed.clear()
        self.assert_holds(self.api.make("volume", backup_id=backup), FIRST)
        chunks = [request for request in relay.passed if "/chunks/" in request[1] or "/packs/" in request[1]]
        self.assertEqual(sorted(chunks), sorted(set(chunks)))
        self.assertGreater(len(chunks), 1)

    def test_a_backup_replaces_chunks_that_have_vanished(self):
        self.make_target("leaky", "s3")
        request = {"volume_id": self.filled(), "container": "leaky"}
        self.api.make("backup", **request)
        for folder in ("/packs/", "/chunks/"):
            self.remote("DELETE", f"/leaky/{min(name for name in self.stored('leaky') if folder in name)}")
            backup = self.api.make("backup", incremental=True, **request)
            self.assert_holds(self.api.make("volume", backup_id=backup), FIRST)

    def test_a_backup_replaces_a_truncated_pack(self):
        volume = self.filled()
        for api in ("s3", "swift"):
            name = f"cut-{api}"
            self.make_target(name, api)
            self.api.make("backup", volume_id=volume, container=name)
            stored = self.stored(name)
            pack = f"/{name}/{max(stored, key=stored.get)}"
            self.remote("PUT", pack, self.remote("GET", pack).body[:-1])
            backup = self.api.make("backup", volume_id=volume, container=name, incremental=True)
            self.assert_holds(self.api.make("volume", backup_id=backup), FIRST)

    def test_a_change_of_a_target_leaves_what_it_does_not_name(self):
        def change(*options):
            ringfort("volume", "backup-target", "add", "usual", *options, "--data", self.store.data)
            return self.api.show("backup", self.api.make("backup", volume_id=volume))["container"]

        volume = self.api.make("volume", size=1)
        self.make_target("usual", "s3")
        changes = ["--default"], ["--secret-key-file", self.secret], ["--no-default"]
        self.assertEqual([change(*options) == "usual" for options in changes], [True, True, False])

    def test_a_target_is_checked_when_it_is_added_and_keeps_its_secret(self):
        self.assertIn(
            "404 (NoSuchBucket)",
            self.add_target(self.store, "wrong", "s3", "no-such-bucket", "--no-encrypt", check=False).stderr,
        )
        self.make_target("secret", "swift")
        listed = ringfort("volume", "backup-target", "list", "--data", self.store.data, "--json").stdout
        self.assertNotIn("wrong", listed)
        files = b"".join(path.read_bytes() for path in self.store.data.glob("cloud/volumes.db*"))
        self.assertNotIn(self.other.credentials()["ST_KEY"].encode(), files + listed.encode())
