"""A cloud written by the third release opens whole and can be used. `released_protection.py` recorded it."""
# run.py: level=test part=cloud

import base64
import json
import time
import unittest

from harness import directory_dump, s3
from harness.compute_api import ComputeAPI
from harness.remotes import bodies
from harness.ringfort import free_port, ringfort_json
from harness.waiting import eventually

from releases import released_protection as released
from releases.test_released_cloud import differences


class ReleasedProtectionTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store, cls.other = store, other = released.ReleasedCloud(), released.OtherSite()
        cls.addClassCleanup(store.remove)
        cls.addClassCleanup(other.remove)
        recorded = json.loads(released.RESPONSES.read_text().replace("//HOST/", f"//127.0.0.1:{store.cloud_port}/"))
        for key, body in recorded["bucket"].items():
            other.backups.put_object(Key=key, Body=base64.b64decode(body))
        # Without a number the store would take the recorded port, which may be in use.
        store.arguments[store.arguments.index("--storage-port") + 1] = str(free_port())
        store.arguments += ["--replicate-every", "1"]
        directory_dump.restore(released.FIXTURE.read_text(), store.data)
        # On any date, the schedule runs only when a test asks for it.
        store.sql("UPDATE schedule SET next_at = ?", int((time.time() + 850) * 1e6))
        store.start()
        cls.api, cls.recorded = ComputeAPI(store, store.cloud_port), recorded["responses"]
        # Before any test changes a resource.
        cls.shown = {name: cls.api("GET", response["path"]) for name, response in cls.recorded.items()}

    def command(self, *words):
        return ringfort_json(*words, "--data", self.store.data)

    def contents(self, volume):
        return self.api.read(self.api.new_volume(source_volid=volume), len(released.BEFORE))

    def test_every_resource_is_shown_as_it_was(self):
        for name, response in self.recorded.items():
            self.assertEqual(list(differences(response["body"], self.shown[name], name)), [])

    def test_the_server_rolls_back_and_its_window_goes_on(self):
        volume = self.shown["volume"]["volume"]["id"]
        self.assertEqual(self.contents(volume), released.AFTER)
        self.command("server", "snapshot", "restore", "web", "first")
        self.assertEqual(self.contents(volume), released.BEFORE)
        self.assertEqual(self.command("server", "rewind", "web")["seconds"], 3600)

    def test_backups_here_and_encrypted_at_the_other_site(self):
        for name in ("local", "offsite"):
            new = self.command("server", "backup", "restore", "web", name, "--new-server", name)["id"]
            server = self.api.server(new)
            (volume,) = server["os-extended-volumes:volumes_attached"]
            self.assertEqual(self.contents(volume["id"]), released.BEFORE)
            self.assertEqual(server["security_groups"], [{"name": "web"}])

    def test_the_schedule_replaces_its_backup_at_the_other_site(self):
        def scheduled():
            backups = self.api("GET", "os-server-backups")["backups"]
            return {one["id"]: one["target"] for one in backups if one["name"].startswith("weekly")}

        (old,) = scheduled()
        self.command("schedule", "run", "weekly")
        eventually(lambda: old not in scheduled(), "the old backup is deleted")
        self.assertEqual(set(scheduled().values()), {"offsite"})

    def test_the_next_backup_builds_on_the_chunks_of_the_release(self):
        def chunks():
            rows = self.other.backups.list_objects_v2()["Contents"]
            return {row["Key"]: row["ETag"] for row in rows if "/chunks/" in row["Key"] and "cloud-" not in row["Key"]}

        before = chunks()
        self.command("server", "backup", "create", "web", "later")
        # With encryption, a chunk that is sent again has another ETag.
        self.assertEqual({key: tag for key, tag in chunks().items() if key in before}, before)
        new = self.command("server", "backup", "restore", "web", "later", "--new-server", "later")["id"]
        (volume,) = self.api.server(new)["os-extended-volumes:volumes_attached"]
        self.assertEqual(self.contents(volume["id"]), self.contents(self.shown["volume"]["volume"]["id"]))

    def test_the_secret(self):
        self.assertEqual(
            self.api.send("GET", f"{self.recorded['secret']['path']}/payload").body.decode(), released.PASSWORD
        )

    def test_the_backup_of_the_cloud_can_be_restored(self):
        backups = self.command("cloud", "backup", "list")["backups"]
        (name,) = [one["name"] for one in backups if one["name"].endswith("manual")]
        self.assertIn("resources", self.command("cloud", "restore", name, "--dry-run"))

    def test_compressed_objects_are_read_and_their_replication_goes_on(self):
        client = s3.connect(self.store)
        self.addCleanup(client.close)
        logs = s3.Bucket(client, "logs")
        self.assertEqual(bodies(logs, "small") + bodies(logs, "large"), [released.LOG[:5000], released.LOG])
        self.assertEqual(logs.head_object(Key="large")["ReplicationStatus"], "COMPLETED")
        (remote,) = self.command("remote", "list")["remotes"]
        self.assertEqual((remote["name"], remote["accounts"]), ("other", ["AUTH_admin"]))
        logs.put_object(Key="new", Body=b"today")
        eventually(lambda: bodies(self.other.copies, "new") == [b"today"], "a new object is replicated")
