"""Backup targets that are locked, read-only, moved, unmounted or damaged."""
# run.py: level=ci part=store

import datetime
import random
import shutil
import time
import unittest

import botocore.exceptions
from harness import minio, s3
from harness.barriers import fresh_report
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.remotes import Relay, Site, listing
from harness.ringfort import ringfort, ringfort_json
from harness.volume_api import VolumeAPI
from harness.waiting import eventually
from servers.test_compute import ComputeTestCase, mapping
from sites import test_s3_remote_minio

MIB = 1 << 20
# Only the middle chunk does not compress, so it fills most of the largest pack.
DATA = b"a" * MIB + random.Random(1).randbytes(MIB) + b"c" * MIB


def versions(site, bucket):
    pages = site.s3.get_paginator("list_object_versions").paginate(Bucket=bucket)
    return [
        {"Bucket": bucket, "Key": row["Key"], "VersionId": row["VersionId"]}
        for page in pages
        for row in page.get("Versions", [])
        if not row["Key"].startswith("ringfort-check/")
    ]


def largest_pack(folder):
    return max(folder.glob("**/packs/*"), key=lambda file: file.stat().st_size)


def rot(file):
    contents = bytearray(file.read_bytes())
    contents[len(contents) // 2] ^= 1
    file.write_bytes(contents)


class TargetTestCase(ComputeTestCase):
    def command(self, *words, cloud=None):
        return ringfort_json(*words, "--data", (cloud or self.store).data)

    def backup(self, *words, cloud=None):
        return self.command("server", "backup", *words, cloud=cloud)

    def fails(self, says, *words, cloud=None):
        done = ringfort(*words, "--data", (cloud or self.store).data, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(says, done.stderr)

    def target(self, name, *options, cloud=None, fails=None):
        words = ("volume", "backup-target", "add", name, "--key-file", self.store.scratch / "key", *options)
        # The tests count the objects of backups. test_cloud_recover.py covers the copies of the database.
        words += ("--no-cloud-backups",)
        if fails:
            return self.fails(fails, *words, cloud=cloud)
        return ringfort(*words, "--data", (cloud or self.store).data)

    def relay(self, site):
        relay = Relay(site.port)
        self.addCleanup(relay.server_close)
        self.addCleanup(relay.shutdown)
        return relay

    def bucket(self, site, name, locks=True, relay=None):
        site.s3.create_bucket(Bucket=name, ObjectLockEnabledForBucket=locks)
        secret = self.store.scratch / f"secret-{site.port}"
        secret.write_text(site.secret)
        url = f"http://127.0.0.1:{relay.server_port if relay else site.port}"
        return "--s3", url, "--bucket", name, "--user", site.access_key, "--secret-key-file", secret

    def folder(self, name):
        path = self.store.scratch / name
        path.mkdir()
        self.target(name, "--folder", path)
        return path

    def server_with_data(self, name):
        volume = self.admin.new_volume(name=name)
        self.admin.write(volume, DATA)
        server = self.admin.boot(self.image, name=name, block_device_mapping_v2=[mapping("volume", volume)])
        self.addCleanup(self.admin.remove, server)
        return server

    def restored(self, *words, cloud=None):
        volume = self.backup("restore", *words, "--disk", "vdb", "--new-volume", "back", cloud=cloud)["id"]
        api = ComputeAPI(cloud, cloud.cloud_port) if cloud else self.admin
        contents = api.read(volume, len(DATA))
        api("DELETE", f"/volume/v3/volumes/{volume}")
        return contents

    def schedule(self, name, *options):
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        self.command("schedule", "create", name, "--backup", "--at", at, "--keep-last", 1, *options)
        return lambda: self.command("schedule", "run", name)

    def volume_backups(self, target):
        response = self.admin("GET", "/volume/v3/backups/detail")
        return [one for one in response["backups"] if one["container"] == target]

    def await_finding(self, text, without=None):
        def is_reported():
            report = fresh_report(self.store)
            return text in report and not (without and without in report)

        eventually(is_reported, f"doctor says: {text}", 60, pause=1)


class BackupTargetTests(TargetTestCase):
    def test_locked_backups_outlive_their_cloud_and_its_credentials(self):
        self.check_locks(Site(self.addCleanup), "vault")

    @unittest.skipUnless(minio.PROGRAM, "needs minio")
    def test_minio_locks_them_too(self):
        self.check_locks(test_s3_remote_minio.MinIO(self.addCleanup), "safe")

    def check_locks(self, site, name):
        place, plain = self.bucket(site, name), self.bucket(site, "plain", locks=False)
        self.target(name, *plain, "--lock", "1d", fails="does not have object lock")
        self.target(name, *place, "--lock", "30", fails="with a unit")
        self.server_with_data(name)
        for backup, lock in ("brief", "15s"), ("long", "2d"), ("same", "2d"), ("shorter", "1d"):
            self.target(name, *place, "--lock", lock)
            self.assertTrue(self.backup("create", name, backup, "--target", name)["locked_until"])
        self.fails("is locked at its target until", "server", "backup", "delete", name, "long")
        eventually(lambda: not self.backup("list", name)[-1]["locked_until"], "the first lock ends", pause=1)
        self.backup("delete", name, "brief")

        stored, now = versions(site, name), datetime.datetime.now(datetime.UTC)
        # An index only saves requests, so it is not locked.
        for version in (one for one in stored if "/indexes/" not in one["Key"]):
            end = site.s3.get_object_retention(**version)["Retention"]["RetainUntilDate"]
            is_shared = version["Key"].split("/")[-2:][0] in ("chunks", "spares", "packs")
            self.assertGreater(end - now, datetime.timedelta(hours=47 if is_shared else 23))
            with self.assertRaises(botocore.exceptions.ClientError):
                site.s3.delete_object(**version, BypassGovernanceRetention=True)
        for version in stored:
            site.s3.put_object(Bucket="plain", Key=version["Key"], Body=site.s3.get_object(**version)["Body"].read())
            site.s3.put_object(Bucket=name, Key=version["Key"], Body=b"overwritten")
        self.backup("verify", name)
        # With these, the records are on the second page of a listing.
        for keys in [one["Key"] for one in stored], [f"encrypted/servers/- é{number}" for number in range(1000)]:
            site.s3.delete_objects(Bucket=name, Delete={"Objects": [{"Key": key} for key in keys]})
        self.assertEqual([one["Key"] for one in site.s3.list_objects_v2(Bucket=name).get("Contents", [])], [])

        fresh, before = ComputeCloud().start(), versions(site, name)
        self.addCleanup(fresh.remove)
        self.target("old", *place, "--read-only", cloud=fresh)
        self.assertEqual(len(self.backup("import", "old", cloud=fresh)["imported"]), 3)
        self.assertTrue(self.restored(name, cloud=fresh) == DATA)
        self.fails("is locked", "server", "backup", "delete", name, "long", cloud=fresh)
        self.assertEqual(len(self.backup("forget", "--target", "old", cloud=fresh)["forgotten"]), 3)
        ringfort("volume", "backup-target", "remove", "old", "--data", fresh.data)
        self.assertEqual(versions(site, name), before)

        self.target(name, *plain, "--lock", "off", fails="would lose their lock: 3")
        self.target(name, *plain, "--lock", "off", "--force")
        for backup in "long", "same", "shorter":
            self.backup("delete", name, backup)
        self.assertEqual([one["Key"] for one in versions(site, "plain")], ["encrypted/key-check", "ringfort-locked"])

    def test_a_schedule_keeps_what_is_protected_or_locked(self):
        self.server_with_data("kept")
        run = self.schedule("servers", "--server", "kept")
        run()
        first = self.backup("list", "kept")[0]["id"]
        self.assertTrue(self.backup("protect", "kept", first)["protected"])
        self.fails("is protected", "server", "backup", "delete", "kept", first, "--force")
        self.fails("Delete it instead", "server", "backup", "forget", "kept", first)
        self.refused(404, "DELETE", f"os-server-backups/{first}/protection")
        run()
        run()
        eventually(lambda: [one["protected"] for one in self.backup("list", "kept")] == [False, True], "one is pruned")
        self.backup("unprotect", "kept", first)
        run()
        eventually(lambda: len(self.backup("list", "kept")) == 1, "the others are pruned")

        self.target("worm", *self.bucket(Site(self.addCleanup), "worm"), "--lock", "1d")
        run = self.schedule("volumes", "--volume", "kept", "--target", "worm")
        run()
        (locked,) = self.volume_backups("worm")
        self.assertIn("ringfort:locked_until", str(self.run_client(f"volume backup show {locked['id']}")))
        self.refused(409, "DELETE", f"/volume/v3/backups/{locked['id']}", user=self.admin, says="is locked")
        self.target("worm", "--lock", "200d")
        add = ("schedule", "create", "more", "--backup", "--volume", "kept", "--at", "02:00", "--keep-last", 1)
        self.fails("would need a quota", *add, "--target", "worm")
        self.target("worm", "--read-only")
        self.fails("read-only", *add, "--target", "worm")
        self.target("worm", "--lock", "off", "--no-read-only")
        run()
        protected = self.volume_backups("worm")[0]["id"]
        self.run_client(f"volume backup set --property ringfort:protected=true {protected}")
        run()
        run()
        kept = [protected, locked["id"]]
        eventually(lambda: [one["id"] for one in self.volume_backups("worm")[1:]] == kept, "one is pruned")

    def test_a_folder_is_unmounted_moved_and_made_read_only(self):
        folder = self.folder("usb")
        away, copy = folder.with_name("away"), folder.with_name("copy")
        self.target("other", "--folder", "relative", fails="absolute path")
        self.target("other", "--folder", away, fails="No such file")
        self.target("usb", "--lock", "1d", fails="Only an S3 bucket")
        self.server_with_data("mobile")
        path = "os-server-backups/" + self.backup("create", "mobile", "first", "--target", "usb")["id"]
        folder.rename(away)
        folder.mkdir()
        self.admin("POST", f"{path}/verify")
        self.target("usb", "--folder", folder, fails="not mounted")
        self.await_finding("not mounted")
        self.assertEqual(list(folder.iterdir()), [])
        away.rename(folder)
        eventually(lambda: self.admin("GET", path)["backup"]["verified_at"], "the verification goes on")
        self.assertEqual(self.admin("GET", path)["backup"]["status"], "available")

        shutil.copytree(folder, copy)
        largest_pack(copy).unlink()
        self.target("usb", "--folder", copy, fails="Chunks missing")
        shutil.copytree(folder, copy, dirs_exist_ok=True)
        shutil.rmtree(folder)
        self.target("usb", "--folder", copy, "--read-only")
        self.target("usb", "--default", fails="cannot be the default")
        self.fails("read-only", "server", "backup", "create", "mobile", "--target", "usb")
        self.fails("read-only", "server", "backup", "delete", "mobile", "first")
        self.refused(403, "POST", f"{path}/forget")
        self.backup("forget", "mobile", "first")
        self.assertEqual(self.backup("list", "mobile"), [])
        originals = [*copy.glob("**/backups/*"), *copy.glob("**/servers/*")]
        self.assertEqual(len(originals), 3)
        for file in originals:
            file.unlink()
        self.backup("import", "usb")
        self.assertTrue(self.restored("mobile") == DATA)
        self.target("usb", "--no-read-only")
        self.backup("verify", "mobile", "first")
        self.assertTrue(all(file.exists() for file in originals))
        self.backup("delete", "mobile", "first")
        self.assertEqual({file.name for file in copy.rglob("*") if file.is_file()}, {"key-check", "ringfort-folder"})

    def test_damage_is_found_skipped_and_repaired(self):
        folder = self.folder("nfs")
        self.server_with_data("rotting")
        self.backup("create", "rotting", "first", "--target", "nfs")
        self.schedule("rotting", "--volume", "rotting", "--target", "nfs")()
        rot(largest_pack(folder))
        ringfort("workers", "pause", "volume-backup-verifier", "--data", self.store.data)
        self.target("nfs", "--verify-every", "10s")
        self.store.sql(
            "UPDATE backup SET created_at = created_at - 100000000 WHERE container = 'nfs'", service="volumes"
        )
        self.await_finding("The verification of backups at target nfs is overdue")
        ringfort("workers", "resume", "volume-backup-verifier", "--data", self.store.data)
        self.await_finding("These backups are damaged: first", without="target nfs is overdue")
        self.assertIn("is damaged", self.volume_backups("nfs")[0]["fail_reason"])

        restore = ("server", "backup", "restore", "rotting", "first", "--disk", "vdb", "--new-volume", "rest")
        self.fails("is damaged", *restore)
        done = ringfort(*restore, "--skip-damaged", "--data", self.store.data)
        self.assertIn(f"read as zeros: {MIB}-{2 * MIB - 1}.", done.stderr)
        self.assertTrue(self.restored("rotting", "first", "--skip-damaged") == DATA[:MIB] + bytes(MIB) + DATA[-MIB:])

        self.backup("create", "rotting", "second", "--target", "nfs")
        eventually(lambda: self.backup("list", "rotting")[1]["status"] == "available", "it is whole again", pause=1)
        self.assertTrue(self.restored("rotting", "first") == DATA)
        files = set(folder.rglob("*"))
        self.admin("POST", f"/volume/v3/backups/{self.volume_backups('nfs')[0]['id']}/action", {"os-forget": {}})
        self.assertEqual((self.volume_backups("nfs"), set(folder.rglob("*"))), ([], files))

    def test_a_sample_finds_damage_without_being_asked_for(self):
        ringfort("workers", "pause", "volume-backup-verifier", "--data", self.store.data)
        folder = self.folder("sampled")
        self.server_with_data("sampled")
        self.backup("create", "sampled", "aged", "--target", "sampled")
        self.addCleanup(self.backup, "delete", "sampled", "aged")
        rot(largest_pack(folder))
        self.store.sql(
            "UPDATE restore_point SET created_at = created_at - 4000000000 WHERE name = 'aged'", service="volumes"
        )
        ringfort("workers", "resume", "volume-backup-verifier", "--data", self.store.data)
        self.await_finding("These backups are damaged: aged")

    def test_deletions_that_arrive_after_the_next_backup_take_nothing_from_it(self):
        site, late = Site(self.addCleanup), set()
        relay = self.relay(site)
        self.target("slow", *self.bucket(site, "slow", locks=False, relay=relay))
        self.server_with_data("late")
        self.backup("create", "late", "first", "--target", "slow")

        def time_out_once(method, path):
            if method == "DELETE" and path not in late:
                late.add(path)
                return 504

        relay.fault = time_out_once
        self.backup("delete", "late", "first")
        relay.fault = lambda *_: None
        self.backup("create", "late", "second", "--target", "slow")
        for path in late:
            site.s3.delete_object(Bucket="slow", Key=path.removeprefix("/slow/"))
        self.assertEqual([one for one in versions(site, "slow") if "/chunks/" in one["Key"]], [])
        self.assertTrue(self.restored("late") == DATA)
        self.backup("delete", "late", "second")
        # The notices of the unconfirmed deletions stay: one each for chunks, spares and packs.
        keys = [one["Key"] for one in versions(site, "slow")]
        self.assertEqual(([key for key in keys if "/deletions/" not in key], len(keys)), (["encrypted/key-check"], 4))

    def test_a_deletion_frees_the_space_in_a_versioned_bucket(self):
        site = Site(self.addCleanup)
        relay, bucket = self.relay(site), s3.Bucket(site.s3, "billed")
        place = self.bucket(site, "billed", locks=False, relay=relay)
        bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        relay.fault = lambda method, path: 403 if method == "DELETE" and "versionId" in path else None
        self.assertIn("s3:DeleteObjectVersion", self.target("billed", *place).stderr)
        api = VolumeAPI(self.store, self.store.cloud_port)
        volume = api.make("volume", size=1)
        self.addCleanup(api.delete, "volume", volume)
        api.write(volume, DATA)
        # This deletion leaves versions behind, as those of earlier releases do.
        api.delete("backup", api.make("backup", volume_id=volume, container="billed"))
        self.assertTrue([one for one in versions(site, "billed") if "/packs/" in one["Key"]])
        self.await_finding("Deleted backups stay in the bucket of target billed")

        relay.fault = lambda *_: None
        self.assertNotIn("versions", self.target("billed", *place).stderr)
        # A backup whose manifests somebody has hidden outlasts the deletion of another.
        hidden, other = (api.make("backup", volume_id=volume, container="billed") for _ in range(2))
        for key in {one["Key"] for one in versions(site, "billed") if one["Key"].endswith(f"backups/{hidden}")}:
            bucket.delete_object(Key=key)
        api.delete("backup", other)
        for marker in bucket.list_object_versions(Prefix="encrypted/")["DeleteMarkers"]:
            if "backups/" not in marker["Key"] or marker["Key"].endswith(hidden):
                bucket.delete_object(Key=marker["Key"], VersionId=marker["VersionId"])
        restored = api.make("volume", backup_id=hidden)
        self.addCleanup(api.delete, "volume", restored)
        self.assertTrue(api.read(restored, len(DATA)) == DATA)

        api.delete("backup", hidden)
        folders = {row[0].split("/")[-2] for row in listing(bucket)}
        self.assertEqual(folders & {"packs", "indexes", "chunks", "spares", "backups", "spare-backups"}, set())
        ringfort("volume", "backup-target", "remove", "billed", "--data", self.store.data)

    def test_a_lock_is_not_renewed_on_a_pack_whose_chunks_have_moved(self):
        site = Site(self.addCleanup)
        self.target("thin", *self.bucket(site, "thin"), "--lock", "1d")
        self.target("thin", "--lock", "off")
        api = VolumeAPI(self.store, self.store.cloud_port)
        volume = api.make("volume", size=1)
        self.addCleanup(api.delete, "volume", volume)
        api.write(volume, random.Random(2).randbytes(3 * MIB))
        first = api.make("backup", volume_id=volume, container="thin")
        (old,) = (one for one in versions(site, "thin") if "/packs/" in one["Key"])
        soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
        site.s3.put_object_retention(**old, Retention={"Mode": "COMPLIANCE", "RetainUntilDate": soon})
        contents = random.Random(3).randbytes(2 * MIB) + random.Random(2).randbytes(3 * MIB)[2 * MIB :]
        api.write(volume, contents)
        api.make("backup", volume_id=volume, container="thin")
        api.delete("backup", first)
        self.target("thin", "--lock", "2d")
        locked = api.make("backup", volume_id=volume, container="thin")
        packs = [one for one in versions(site, "thin") if "/packs/" in one["Key"]]
        ends = [site.s3.get_object_retention(**one)["Retention"]["RetainUntilDate"] for one in packs]
        self.assertEqual([end - soon > datetime.timedelta(days=1) for end in ends], [False, True, True])
        site.s3.put_object(Bucket="thin", Key=packs[2]["Key"], Body=b"overwritten")
        restored = api.make("volume", backup_id=locked)
        self.addCleanup(api.delete, "volume", restored)
        self.assertTrue(api.read(restored, len(contents)) == contents)

    def test_a_deletion_that_the_bucket_refuses_leaves_the_backup_as_it_was(self):
        site = Site(self.addCleanup)
        self.target("held", *self.bucket(site, "held"), "--lock", "1d")
        self.target("held", "--lock", "off")
        self.server_with_data("held")
        self.backup("create", "held", "first", "--target", "held")
        stored = {one["Key"].split("/")[-2]: one for one in versions(site, "held") if "/" in one["Key"]}
        tomorrow = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
        site.s3.put_object_retention(**stored["servers"], Retention={"Mode": "COMPLIANCE", "RetainUntilDate": tomorrow})
        for version in versions(site, "held"):
            if "/packs/" in version["Key"]:
                site.s3.delete_object(**version)
        self.fails("is missing", "server", "backup", "verify", "held")
        self.fails("is locked", "server", "backup", "delete", "held", "first")
        self.assertEqual(self.backup("list", "held")[0]["status"], "damaged")
        self.backup("forget", "held", "first")
