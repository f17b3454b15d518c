"""Records the cloud and the backup targets that `test_released_backups.py` opens: backups in packs, copies of the
cloud, and the triggers on the tables of volumes. They have to be written by the fifth release, 1.0.0:

export RINGFORT=$(scripts/build-previous 27c2cfc9) PYTHONPATH=$PWD/Tests/Integration
faketime 2025-01-01 .venv/bin/python -m releases.released_backups
"""

import json

from harness.compute_api import ComputeAPI
from harness.volume_api import MIB, VolumeAPI
from releases.recording import FIFTH, recorder, save_directory, save_responses
from releases.released_cloud import IMAGE, checkpoint_databases
from releases.released_keys import RecordedCloud

TARGETS = ("plain", "encrypted")


def chunks(*texts):
    return b"".join(text.ljust(MIB, b"\0") for text in texts)


FULL = chunks(b"first", b"second", b"third")
CHANGED = chunks(b"first", b"changed", b"third")


class CloudWithPacks(RecordedCloud):
    """Its targets are the folders `TARGETS` in `mount`."""

    folder = FIFTH

    def packs(self, target):
        return set((self.mount / target).glob("**/packs/*"))

    def key_triggers(self):
        """The names of the triggers, and of their table, index and view."""
        return self.sql("SELECT name FROM sqlite_master WHERE name LIKE '%key_reference%'", service="volumes")

    def describe(self):
        paths = ("/volume/v3/volumes/detail", "/volume/v3/backups/detail", "os-server-backups")
        found = json.dumps({path: self.servers("GET", path) for path in paths})
        return json.loads(found.replace(f"127.0.0.1:{self.cloud_port}", "HOST"))


def add_targets(cloud):
    options = {"plain": (), "encrypted": ("--key-file", cloud.mount / "key")}
    for target in TARGETS:
        (folder := cloud.mount / target).mkdir(parents=True)
        cloud.run("volume", "backup-target", "add", target, "--folder", folder, "--no-cloud-backups", *options[target])


def write_backups(cloud, admin):
    api = cloud.volumes
    ids = {"volume": api.make("volume", size=1, name="ledger")}
    for name, contents in ("full", FULL), ("incremental", CHANGED):
        api.write(ids["volume"], contents)
        for target in TARGETS:
            fields = {"volume_id": ids["volume"], "container": target, "incremental": name == "incremental"}
            ids[f"{target} {name}"] = api.make("backup", **fields)
    ids["server"] = cloud.servers.boot(admin.public_image(IMAGE), name="web")
    cloud.command("server", "backup", "create", ids["server"], "nightly", "--target", "encrypted")
    for target in TARGETS:
        assert len(cloud.packs(target)) >= 2, f"the target {target} lacks packs"
    return ids


def write_keys(cloud):
    """A volume with a key, and a key that only a backup needs."""
    api = cloud.volumes
    spare, deleted = (api.make("volume", size=1, name=name, volume_type="secret") for name in ("spare", "deleted"))
    api.write(deleted, IMAGE)
    ids = {"spare": spare, "orphan": api.make("backup", volume_id=deleted, container="local")}
    ids["orphan's key"] = cloud.key_of(deleted)
    api.delete("volume", deleted)
    assert cloud.key_triggers()
    return ids


def main():
    with recorder() as add_cleanup:
        cloud = CloudWithPacks(add_cleanup).create(1)
        # Automatic backups of the database would be most of the fixture.
        cloud.run("settings", "set", "cloud.backup-days", 0)
        admin, volumes = ComputeAPI(cloud, cloud.cloud_port), VolumeAPI(cloud, cloud.cloud_port)
        admin.make_user("carol")
        cloud.sign_in()
        volumes("POST", f"types/{volumes.make_type('secret')}/encryption", {"encryption": {"provider": "luks"}})
        add_targets(cloud)
        ids = write_backups(cloud, admin) | write_keys(cloud)
        cloud.run("volume", "backup-target", "add", "encrypted", "--cloud-backups")
        cloud.command("cloud", "backup")
        shown = cloud.describe()
        assert cloud.stop() == 0
        checkpoint_databases(cloud.data)
        cloud.save()
        save_directory("mount", cloud.mount, FIFTH)
        save_responses("backups", {"ids": ids, "shown": shown}, FIFTH)


if __name__ == "__main__":
    main()
