"""The manual's examples for operators and for the store, from the package's files."""
# run.py: level=ci part=manual

import unittest

from harness import packaged_cloud
from harness.waiting import eventually

from manual.test_manual_cloud import PageTestCase


def setUpModule():
    packaged_cloud.install()


class OperatorPageTests(PageTestCase):
    def setUp(self):
        super().setUp()
        self.start_cloud()

    def test_operations(self):
        self.answer_ssh()
        self.follow("install.md")
        self.shell("aws s3 mb s3://kept; openstack volume create --size 1 kept")
        type_block = self.type_block

        def fill_the_project_first(block):
            if "lab --purge --dry-run" in block:
                self.shell("""(
                    export OS_USERNAME=bea OS_PASSWORD='choose one' OS_PROJECT_NAME=lab
                    ringfort launch debian-13
                    openstack volume create --size 1 data
                    openstack container create photos
                    openstack object create --name cat photos /etc/hosts
                )""")
            return type_block(block)

        self.type_block = fill_the_project_first
        self.assertIn("Health: ok", self.follow("operations.md"))
        self.assertIn("Deleted project lab", self.follow("projects.md"))
        self.assertNotIn("lab", [project["Name"] for project in self.openstack("project list")])
        for kind in ("server list --all-projects", "router list", "floating ip list"):
            eventually(lambda kind=kind: self.openstack(kind) == [], f"{kind} is empty", 60)
        for kind, name in (
            ("network list", "public"),
            ("volume list --all-projects", "kept"),
            ("container list", "kept"),
        ):
            self.assertEqual([one["Name"] for one in self.openstack(kind)], [name])
        self.assertEqual(self.openstack("flavor show memory.medium")["ram"], 8192)

    def test_monitoring(self):
        self.assertIn("ringfort_hypervisor_up 1", self.follow("monitoring.md"))

    def test_troubleshooting(self):
        self.assertIn("No problems", self.follow("troubleshooting.md"))

    def test_backup(self):
        self.follow("backup.md")
        self.assertEqual([network["Name"] for network in self.openstack("network list")], ["public"])

    def test_cloud_backups(self):
        self.follow("cloud-backups.md")
        self.assertIn("before-restore", self.shell("ringfort cloud backup list"))


class StorePageTests(PageTestCase):
    """`test_manual.py` runs more of these pages, without TLS."""

    def setUp(self):
        super().setUp()
        self.start_cloud()
        self.assertIn("octavia", self.follow("install.md"))

    def test_erasure_coding(self):
        self.assertIn("fragment", self.follow("erasure-coding.md").lower())
        self.shell("aws s3 cp s3://backups/big.tar back.tar; cmp big.tar back.tar")

    def test_bench(self):
        self.assertRegex(self.follow("bench.md"), r"\nput .* 0\nget .* 0\n")

    def test_the_apis_and_the_settings(self):
        self.assertIn("hello\n", self.follow_first_example("s3-access.md"))
        self.follow_first_example("s3-buckets.md")
        self.assertIn("Enabled", self.shell("aws s3api get-bucket-versioning --bucket photos"))
        self.follow_first_example("swift.md")
        self.assertIn("Temp-Url-Key: secret", self.shell("swift stat photos"))
        self.assertIn("quoted-etags", self.follow_first_example("settings.md"))


class OwnNodePageTests(PageTestCase):
    """This page starts a node of its own."""

    def test_adding_an_endpoint(self):
        self.assertIn('"users":', self.follow_first_example("adding-an-endpoint.md"))


if __name__ == "__main__":
    unittest.main()
