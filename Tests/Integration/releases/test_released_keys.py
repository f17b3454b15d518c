"""Keys, encrypted volumes, backups, IAM and the audit log of the fourth release. `released_keys.py` recorded them."""
# run.py: level=test part=cloud

import base64
import hmac
import json
import os
import unittest

import boto3
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from access.test_audit_log import search, verify
from access.test_secrets_keys import DISABLED, outcome
from harness.waiting import eventually
from harness.compute_api import ComputeCloud
from harness.ringfort import ringfort_json
from harness.s3 import Bucket
from harness.volume_api import VolumeAPI
from releases.recording import RecordedStore, load_responses, restore_directory
from releases.released_cloud import AFTER_SNAPSHOT, BEFORE_SNAPSHOT, IMAGE
from releases.released_data import SECRET, make_small_rings
from releases.released_sites import FOREVER
from releases.released_keys import KEYS, RecordedCloud, describe
from releases.test_released_cloud import differences

RECORDED = load_responses("keys")
IDS, KEY_IDS, PAIRS = RECORDED["ids"], RECORDED["keys"], RECORDED["pairs"]


def set_address(cloud, target, url):
    """Edits the recorded row before the start. Moving the target would rewrite it and the rows of its backups."""
    cluster_key = bytes.fromhex(json.loads((cloud.data / "cluster.json").read_text())["key"])
    extracted = hmac.digest(b"ringfort cluster key", cluster_key, "sha256")
    cipher, nonce = AESGCM(hmac.digest(extracted, b"backup targets\1", "sha256")), os.urandom(12)
    ((stored,),) = cloud.sql("SELECT sealed_endpoint FROM backup_target WHERE id = ?", target, service="volumes")
    box = base64.b64decode(stored)
    endpoint = json.loads(cipher.decrypt(box[:12], box[12:], target.encode())) | {"url": url}
    stored = base64.b64encode(nonce + cipher.encrypt(nonce, json.dumps(endpoint).encode(), target.encode())).decode()
    cloud.sql("UPDATE backup_target SET sealed_endpoint = ? WHERE id = ?", stored, target, service="volumes")


def readable(s3):
    keys = ("logs/public", "logs/private", "orders")
    return [key for key in keys if outcome(s3.get_object, Bucket="shop", Key=key) == b"x"]


class ReleasedKeysTests(unittest.TestCase):
    maxDiff = None
    finishes_upgrade = True

    @classmethod
    def setUpClass(cls):
        cls.offsite = RecordedStore("offsite", cls.addClassCleanup).restore().start()
        # The cloud adds a spare of the server's record, which can only inherit a lock that ends in the future.
        bucket = cls.offsite.bucket("backups")
        for row in bucket.list_objects_v2(Prefix="encrypted/servers/")["Contents"]:
            bucket.put_object_retention(Key=row["Key"], Retention={"Mode": "COMPLIANCE", "RetainUntilDate": FOREVER})
        cls.cloud = cloud = RecordedCloud(cls.addClassCleanup).restore()
        restore_directory("mount", cloud.mount)
        set_address(cloud, "folder", str(cloud.mount / "backups"))
        set_address(cloud, "locked", f"http://127.0.0.1:{cls.offsite.port}")
        cloud.start().sign_in()
        if cls.finishes_upgrade:
            cloud.finish_upgrade()
        cls.api, cls.admin = cloud.volumes, VolumeAPI(cloud, cloud.cloud_port)
        # Before any test changes a resource.
        cls.shown = describe(cloud, PAIRS)

    def assert_holds(self, volume, contents):
        self.assertTrue(self.admin.show("volume", volume)["encrypted"])
        self.assertEqual(self.api.read(volume, len(contents)), contents)

    def assert_restores(self, backup, contents):
        self.assert_holds(self.api.make("volume", backup_id=backup), contents)

    def assert_disk_restores(self, kind, verb, name):
        words = ("server", kind, verb, IDS["server"], name, "--disk", "vda", "--new-volume", name)
        self.assert_holds(self.cloud.command(*words)["id"], IMAGE)

    def test_every_resource_is_shown_as_it_was(self):
        self.assertEqual(list(differences(RECORDED["shown"], self.shown, "")), [])

    def test_policies_allow_and_deny_what_they_did_and_can_be_changed(self):
        s3 = {name: self.cloud.connect("s3", PAIRS[name]) for name in ("dave", "app", "inactive")}
        wanted = {"dave": ["logs/public", "logs/private"], "app": ["logs/public"], "inactive": []}
        self.assertEqual({name: readable(client) for name, client in s3.items()}, wanted)

        role = {"RoleArn": f"arn:aws:iam::AUTH_{self.api.project}:role/clerk", "RoleSessionName": "today"}
        key = self.cloud.connect("sts", PAIRS["app"]).assume_role(**role)["Credentials"]
        session = boto3.Session(key["AccessKeyId"], key["SecretAccessKey"], key["SessionToken"], "us-east-1")
        clerk = session.client("s3", endpoint_url=s3["app"].meta.endpoint_url)
        self.addCleanup(clerk.close)
        self.assertEqual(readable(clerk), ["orders"])

        iam = self.cloud.connect("iam", PAIRS["carol"])
        iam.delete_user_policy(UserName="app", PolicyName="private")
        iam.update_access_key(UserName="app", AccessKeyId=PAIRS["inactive"][0], Status="Active")
        iam.delete_access_key(UserName="app", AccessKeyId=PAIRS["app"][0])
        eventually(lambda: readable(s3["app"]) == [], "the deleted key is refused")
        self.assertEqual(readable(s3["inactive"]), ["logs/public", "logs/private"])

    def test_keys_of_objects_are_enabled_rotated_and_disabled(self):
        bucket = Bucket(self.cloud.connect("s3", PAIRS["carol"]), "salaries")

        def until(expected, *keys):
            for key in keys:
                eventually(lambda key=key: outcome(bucket.get_object, Key=key) == expected, key, pause=0.5)

        for name, action in ("rotated", "rotate"), ("disabled", "enable"), ("pending", "enable"):
            self.api("POST", f"{KEYS}/{KEY_IDS[name]}/{action}")
        bucket.put_object(Key="today", Body=SECRET)
        until(SECRET, "disabled", "pending", "unknown", "rotated", "second-version", "today")
        self.api("POST", f"{KEYS}/{KEY_IDS['rotated']}/disable")
        until(DISABLED, "rotated", "second-version", "today")

    def test_a_volume_is_written_backed_up_incrementally_and_reverted(self):
        volume, changed = IDS["volume"], AFTER_SNAPSHOT + b"\7" * 4096
        # The release's own chunks serve for what has not changed.
        unchanged = self.api.make("backup", volume_id=volume, container="folder", incremental=True)
        self.assertEqual(list(self.cloud.mount.glob("backups/**/packs/*")), [])
        self.assert_restores(unchanged, AFTER_SNAPSHOT)
        with self.api.export(volume) as export:
            self.assertEqual(export.io("write -P 7 4k 4k", "flush"), "")
        self.assert_holds(volume, changed)
        for target in "local", "folder", "locked":
            with self.subTest(target):
                backup = self.api.make("backup", volume_id=volume, container=target, incremental=True)
                shown = self.api.show("backup", backup)
                self.assertEqual("ringfort:locked_until" in shown["metadata"], target == "locked")
                self.assertTrue(shown["is_incremental"])
                self.assert_restores(backup, changed)
                self.assert_restores(IDS[target], BEFORE_SNAPSHOT)
        self.assertEqual(len(list(self.cloud.mount.glob("backups/**/packs/*"))), 1)
        self.assert_restores(IDS["incremental"], AFTER_SNAPSHOT)
        self.api.act(volume, "revert", snapshot_id=IDS["snapshot"])
        self.assert_holds(self.api.wait("volume", volume)["id"], BEFORE_SNAPSHOT)

    def test_a_key_is_released_with_its_last_user_and_no_sooner(self):
        cloud, server = self.cloud, IDS["server"]
        needed = {KEY_IDS[name] for name in ("backup", "server snapshot", "server backup")}
        spare = cloud.key_of(IDS["spare"])
        self.api.delete("volume", IDS["spare"])
        self.api.empty_trash()
        eventually(lambda: spare not in cloud.keys(), "unused keys are released", pause=0.5)
        self.assertEqual({cloud.keys().get(key) for key in needed}, {"enabled"})
        self.assert_restores(IDS["orphan"], BEFORE_SNAPSHOT)
        self.assert_disk_restores("backup", "restore", "local")
        self.assert_disk_restores("snapshot", "restore", "local")

        self.api.delete("backup", IDS["orphan"])
        for kind in "snapshot", "backup":
            cloud.command("server", kind, "delete", server, "local")
        eventually(lambda: needed.isdisjoint(cloud.keys()), "their keys are released", pause=0.5)
        # Its source had the key of the deleted backup.
        self.assert_holds(IDS["clone"], BEFORE_SNAPSHOT)

    def test_locked_backups_are_kept_by_the_cloud_and_by_their_bucket(self):
        refusal = self.api.send("DELETE", f"backups/{IDS['locked']}")
        self.assertIn(b"is locked", refusal.body)
        self.assertIn(
            "is locked", self.cloud.run("server", "backup", "delete", IDS["server"], "locked", check=False).stderr
        )
        bucket = self.offsite.bucket("backups")
        versions = bucket.list_object_versions(Prefix="encrypted/")["Versions"]
        # The indexes of later packs are a cache without a lock: the backup has to restore without them.
        for row in [row for row in versions if "/indexes/" in row["Key"]]:
            bucket.delete_object(Key=row["Key"], VersionId=row["VersionId"])
            versions.remove(row)
        for key in [row["Key"] for row in versions if "/spare-servers/" in row["Key"]]:
            eventually(lambda key=key: not outcome(bucket.get_object_retention, Key=key), "the new spare is locked")
        refusals = {outcome(bucket.delete_object, Key=row["Key"], VersionId=row["VersionId"]) for row in versions}
        self.assertEqual(refusals, {"AccessDenied"})
        self.assert_disk_restores("backup", "restore", "locked")

    def test_deleting_a_backup_in_the_folder_keeps_the_others(self):
        self.assert_disk_restores("backup", "restore", "folder")
        self.cloud.command("server", "backup", "delete", IDS["server"], "folder")
        self.assert_restores(IDS["incremental"], AFTER_SNAPSHOT)

    def test_a_new_cloud_recovers_from_the_folder(self):
        new = ComputeCloud()
        self.addCleanup(new.remove)
        make_small_rings(new.data, devices=1)
        mount = new.start().scratch / "mount"
        restore_directory("mount", mount)
        target = ("--folder", mount / "backups", "--key-file", mount / "key")
        report = ringfort_json("cloud", "recover", "folder", "--drill", *target, "--data", new.data)
        self.assertEqual(
            {one["name"]: one["state"] for one in report["results"]}, {"web": "running", "ledger": "restored"}
        )
        api = VolumeAPI(new, new.cloud_port, "carol", "secret", "carol")
        self.assertTrue(api.show("volume", IDS["volume"])["encrypted"])
        self.assertEqual(api.read(IDS["volume"], len(AFTER_SNAPSHOT)), AFTER_SNAPSHOT)

    def test_the_audit_log_is_whole_and_its_chain_goes_on(self):
        self.cloud.new_bucket("audited")
        records = search(self.cloud)
        self.assertEqual(list(differences(RECORDED["audit"], records[-len(RECORDED["audit"]) :], "")), [])
        for resource in "journal:only", "audited":
            self.assertEqual([one["result"] for one in records if resource in one.get("resource", "")], ["success"])
        checkpoint = self.cloud.scratch / "checkpoint.json"
        checkpoint.write_text(json.dumps(RECORDED["checkpoint"]))
        report = verify(self.cloud, "--against", checkpoint)
        self.assertEqual((report["intact"], len(report["heads"])), (True, 1))


class UnfinishedUpgradeTests(ReleasedKeysTests):
    finishes_upgrade = False
