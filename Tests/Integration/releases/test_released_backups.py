"""Backups in packs, and volume keys, of the fifth release, 1.0.0. `released_backups.py` recorded them."""
# run.py: level=test part=cloud

import unittest

from harness.compute_api import ComputeCloud
from harness.ringfort import ringfort_json
from harness.volume_api import VolumeAPI
from harness.waiting import eventually
from releases.recording import FIFTH, load_responses, restore_directory
from releases.released_backups import CHANGED, FULL, TARGETS, CloudWithPacks, chunks
from releases.released_cloud import IMAGE
from releases.released_data import make_small_rings
from releases.test_released_cloud import differences
from releases.test_released_keys import set_address

RECORDED = load_responses("backups", FIFTH)
IDS = RECORDED["ids"]


class ReleasedBackupsTests(unittest.TestCase):
    maxDiff = None

    def start(self):
        self.cloud = cloud = CloudWithPacks(self.addCleanup).restore()
        restore_directory("mount", cloud.mount, FIFTH)
        for target in TARGETS:
            set_address(cloud, target, str(cloud.mount / target))
        cloud.start().sign_in()
        return cloud, cloud.volumes

    def assert_holds(self, volume, contents):
        self.assertTrue(self.cloud.volumes.read(volume, len(contents)) == contents)

    def assert_restores(self, backup, contents):
        self.assert_holds(self.cloud.volumes.make("volume", backup_id=backup), contents)

    def test_packs_are_restored_continued_and_pruned(self):
        cloud, api = self.start()
        self.assertEqual(list(differences(RECORDED["shown"], cloud.describe(), "")), [])
        disk = ("--disk", "vda", "--new-volume", "root")
        self.assert_holds(cloud.command("server", "backup", "restore", IDS["server"], "nightly", *disk)["id"], IMAGE)
        today = chunks(b"first", b"changed", b"third", b"today")
        api.write(IDS["volume"], today)
        for target in TARGETS:
            with self.subTest(target):
                self.assert_restores(IDS[f"{target} full"], FULL)
                recorded = cloud.packs(target)
                backup = api.make("backup", volume_id=IDS["volume"], container=target, incremental=True)
                # The second part of a pack's name is the number of its chunks.
                self.assertEqual([path.name.split(".")[1] for path in cloud.packs(target) - recorded], ["1"])
                api.delete("backup", IDS[f"{target} full"])
                self.assert_restores(backup, today)
                self.assert_restores(IDS[f"{target} incremental"], CHANGED)

    def test_keys_are_released_and_the_triggers_stay_until_the_finish(self):
        cloud, api = self.start()
        triggers, spare = cloud.key_triggers(), cloud.key_of(IDS["spare"])
        new = cloud.key_of(api.make("volume", size=1, volume_type="secret"))
        api.delete("volume", IDS["spare"])
        eventually(lambda: spare not in cloud.keys(), "the unused key is released", pause=0.5)
        self.assertEqual(cloud.keys(), {new: "enabled", IDS["orphan's key"]: "enabled"})
        # 1.0.0 would read them after a rollback.
        self.assertEqual(cloud.key_triggers(), triggers)
        references = cloud.sql("SELECT key_id FROM key_reference", service="volumes")
        self.assertEqual({key for (key,) in references}, set(cloud.keys()))

        cloud.finish_upgrade()
        restored = api.make("volume", backup_id=IDS["orphan"])
        self.assert_holds(restored, IMAGE)
        needed = {new, cloud.key_of(restored)}
        api.delete("backup", IDS["orphan"])
        eventually(lambda: set(cloud.keys()) == needed, "the backup's key is released", pause=0.5)
        eventually(lambda: not cloud.key_triggers(), "the triggers are dropped", pause=0.5)

    def test_a_new_cloud_recovers_from_the_target(self):
        new = ComputeCloud()
        self.addCleanup(new.remove)
        make_small_rings(new.data, devices=1)
        mount = new.start().scratch / "mount"
        restore_directory("mount", mount, FIFTH)
        target = ("--folder", mount / "encrypted", "--key-file", mount / "key")
        report = ringfort_json("cloud", "recover", "encrypted", "--drill", *target, "--data", new.data)
        states = {one["name"]: one["state"] for one in report["results"]}
        self.assertEqual((states["web"], states["ledger"]), ("running", "restored"))
        api = VolumeAPI(new, new.cloud_port, "carol", "secret", "carol")
        self.assertTrue(api.read(IDS["volume"], len(CHANGED)) == CHANGED)
