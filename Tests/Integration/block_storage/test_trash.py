"""The trash, through its commands and the dashboard. Its expiry and its faults are in the cloud's simulation."""
# run.py: level=ci part=cloud

import json
import random
import unittest

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.command_user import CommandTestCase, Terminal
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.dashboard_client import Cloud
from harness.mode import full_only
from harness.ringfort import ringfort, ringfort_json
from harness.volume_api import MIB, VolumeAPI
from harness.waiting import eventually

DATA = random.Random(1).randbytes(MIB)


class TrashTests(CommandTestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = ComputeCloud().start()
        cls.addClassCleanup(cls.store.remove)
        cls.admin = ComputeAPI(cls.store, cls.store.cloud_port)
        cls.image = cls.admin.public_image()

    def setUp(self):
        super().setUp()
        self.api = self.admin.new_user()
        self.volumes = VolumeAPI(self.store, self.store.cloud_port, self.api.name, "secret", self.api.name)
        own = {"OS_USERNAME": self.api.name, "OS_PASSWORD": "secret", "OS_PROJECT_NAME": self.api.name}
        self.variables |= self.store.variables() | own

    def trash(self, *words):
        return self.succeed("trash", *words, "--json")

    def refusal(self, *words):
        return self.refuse("trash", *words)

    def as_admin(self, *words):
        return ringfort_json(*words, "--data", self.store.data)

    def deleted_volume(self, name):
        volume = self.volumes.make("volume", size=1, name=name)
        self.volumes.delete("volume", volume)
        return volume

    def test_a_volume_and_an_image_come_back_with_their_data(self):
        volume = self.volumes.make("volume", size=1, name="reports")
        self.volumes.write(volume, DATA)
        snapshot = self.volumes.make("snapshot", volume_id=volume)
        image = self.volumes.make_image(DATA)
        self.volumes.delete("volume", volume, "?cascade=true")
        self.api("DELETE", f"/image/v2/images/{image}")
        listed = [(item["kind"], item["resource_id"], item["snapshots"]) for item in self.trash("list")["items"]]
        self.assertEqual(listed, [("image", image, 0), ("volume", volume, 1)])
        printed = self.succeed("trash", "list")
        self.assertIn("keeps items for 3 days", printed)
        self.assertRegex(printed, r"\nimage .* 1 MiB +0 .*\nvolume +reports +1 GiB +1 \(1 GiB\) ")
        self.assertIn("These count as 2 GiB 1 MiB: 1 GiB 1 MiB, and 1 GiB of snapshots.", printed)
        self.assertEqual(
            self.trash("show", "reports")["volumes"], [{"volume_id": volume, "size": 1, "name": "reports"}]
        )

        self.assertEqual(self.trash("restore", "reports")["resource_id"], volume)
        self.assertTrue(self.volumes.read(volume, MIB) == DATA)
        self.volumes.wait("snapshot", snapshot)
        self.trash("restore", image, "--name", "again")
        self.assertEqual(self.api("GET", f"/image/v2/images/{image}")["name"], "again")
        self.assertTrue(self.api.send("GET", f"/image/v2/images/{image}/file").body == DATA)
        self.assertEqual(self.trash("list")["items"], [])

    def test_usage_shows_what_the_trash_holds(self):
        before = self.as_admin("usage")["trash"]
        self.deleted_volume("large")
        after = {"items": before["items"] + 1, "bytes": before["bytes"] + (1 << 30)}
        self.assertEqual(self.as_admin("usage")["trash"], after)
        self.assertIn(f"In the trash: {after['items']} item", ringfort("usage", "--data", self.store.data).stdout)

    def test_an_administrator_restores_a_server_into_its_project(self):
        server = self.api.boot(self.image, name="web", user_data="c2VjcmV0")
        disks = [disk["id"] for disk in self.admin.local_disks(server)]
        self.assertIn("web is deleted. It is in the trash", self.succeed("server", "delete", "web"))
        self.assertEqual(self.api.used(), (0, 0, 0))
        self.assertNotIn("c2VjcmV0", json.dumps(self.trash("show", "web")))
        self.assertRegex(self.succeed("trash", "show", "web"), rf"Deleted +\S+ by {self.api.name}\n")
        self.as_admin("trash", "restore", "web", "--project", self.api.name)
        self.assertEqual(self.api.server(server)["status"], "ACTIVE")
        self.assertEqual([disk["id"] for disk in self.admin.local_disks(server)], disks)

    def test_only_its_project_reaches_an_item(self):
        self.deleted_volume("private")
        path = f"/volume/v3/trash/{self.trash('show', 'private')['id']}"
        stranger, reader = self.admin.new_user(), self.admin.new_user("reader", (self.api.name, self.api.project))
        requests = (("GET", path), ("DELETE", path), ("POST", f"{path}/restore", {"restore": {}}))
        self.assertEqual([stranger.status(*request) for request in requests], [404] * 3)
        self.assertEqual([reader.status(*request) for request in requests], [200, 403, 403])
        self.assertEqual(stranger("GET", "/volume/v3/trash?all_tenants=true")["items"], [])
        self.assertEqual(stranger.status("GET", f"/volume/v3/trash?project_id={self.api.project}"), 403)
        self.assertEqual(self.admin.status("POST", f"{path}/withdraw", {"withdrawal": {"restore_id": "x"}}), 403)
        self.assertIn("only an administrator", self.refusal("set", "--expire-after", "30d"))
        for time in "7", "7 days":
            self.assertIn("a duration with a unit", self.refusal("set", "--expire-after", time))
        self.assertIn("a size with a unit", self.refusal("set", "--size", "5"))
        self.assertIn("give --expire-after 0", self.refusal("set", "--size", "0"))

    def test_deleting_for_good_and_purging(self):
        first, _ = self.deleted_volume("twice"), self.deleted_volume("twice")
        self.assertIn("2 items are named twice", self.refusal("restore", "twice"))
        self.assertIn("the trash has no other", self.refusal("delete", first, "other"))
        self.trash("delete", first)
        self.assertEqual(len(self.trash("list")["items"]), 1)
        self.assertEqual(Terminal(self, "trash", "empty").expect("cannot be undone").expect("[y/N]", "y\n").finish(), 0)
        self.assertEqual(self.trash("list")["items"], [])

        self.deleted_volume("old")
        self.volumes.make("volume", size=1, name="live")
        self.volumes.make_image(DATA)
        self.as_admin("project", "delete", self.api.name, "--purge", "--yes")
        self.assertEqual(self.admin("GET", f"/volume/v3/trash?project_id={self.api.project}")["items"], [])

    def test_the_question_before_a_deletion_says_what_is_true(self):
        volume = self.volumes.make("volume", size=1, name="data")
        for time, notice in (("12h", "keeps what you delete for 12 hours"), ("0", "This cannot be undone.")):
            self.as_admin("trash", "set", "--expire-after", time, "--project", self.api.name)
            # The administrator's own project keeps the default.
            for words in (["data"], [volume, "--data", self.store.data]):
                terminal = Terminal(self, "volume", "delete", *words).expect("[y/N]", "\n")
                self.assertIn(notice.encode(), terminal.screen)
                self.assertEqual(terminal.finish(), 1)
        self.assertEqual(self.succeed("volume", "delete", "data").strip(), "data is deleted.")
        eventually(lambda: not self.api("GET", "/volume/v3/trash")["items"], "the trash is swept")

    def test_the_manual(self):
        self.variables |= self.store.variables()
        volume = self.admin.new_volume(name="reports")
        self.addCleanup(self.as_admin, "trash", "set", "--expire-after", "3d", "--size", "2000GiB")
        self.assertIn("keeps items for 7 days, up to 5120 GiB", self.follow("trash.md"))
        self.assertEqual(self.admin.volume(volume)["status"], "available")

    def test_the_dashboard(self):
        volume = self.volumes.make("volume", size=1, name="data")
        visitor = Cloud.visitor(self.store, self.api.name, "secret")
        dialog = visitor.click(visitor.get("volumes").row("data"), "Delete")
        self.assertIn("keeps what you delete for 3 days", dialog.main.text)
        self.assertNotIn("cannot be undone", dialog.main.text)
        visitor.submit(dialog)
        page = visitor.do(visitor.get("trash").row("data"), "Restore")
        self.assertEqual((page.url, page.message), (f"/dashboard/volumes?id={volume}", "Restored data."))
        self.volumes.delete("volume", volume)
        dialog = visitor.click(visitor.get("trash").row("data"), "Delete for good")
        self.assertIn("This cannot be undone.", dialog.main.text)
        self.assertIsNone(visitor.submit(dialog).row("data"))


@full_only
class PostgreSQLTests(OnPostgreSQL, TrashTests):
    """The same as with files."""


if __name__ == "__main__":
    unittest.main()
