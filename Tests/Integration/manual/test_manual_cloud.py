"""The manual's examples for servers, unchanged, from the package's files. Each page gets a new cloud."""
# run.py: level=ci part=manual

import json
import unittest

from harness import ova, packaged_cloud
from harness.network_hosts import run
from harness.packaged_cloud import DATA, PackagedCloudTestCase
from harness.ringfort import ROOT


def setUpModule():
    packaged_cloud.install()


class PageTestCase(PackagedCloudTestCase):
    def openstack(self, arguments):
        return json.loads(self.shell(f". {DATA}/openrc; openstack {arguments} -f json"))

    def statuses(self):
        return {server["Name"]: server["Status"] for server in self.openstack("server list")}

    def write_ova(self, first_disk):
        files = ova.vmware(ova.vmdk(first_disk), ova.vmdk(b"second"))
        (self.home / "appliance.ova").write_bytes(ova.archive(files))


class ServerPageTests(PageTestCase):
    """On simulated guests."""

    def setUp(self):
        super().setUp()
        self.start_cloud()
        self.answer_ssh()

    def test_launch(self):
        self.assertRegex(self.follow("launch.md"), r"^ssh .* debian@172\.24\.4\.\d+\n$")

    def test_compute(self):
        self.shell("mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519")
        for name in ("debian", "windows", "virtio-win"):
            run("genisoimage", "-quiet", "-o", self.home / f"{name}.iso", ROOT / "LICENSE")
        self.write_ova(b"first")
        self.assertIn("172.24.4.", self.follow("compute.md"))
        self.assertEqual(self.statuses(), dict.fromkeys(("web", "fresh", "desktop", "appliance", "copy"), "ACTIVE"))
        self.assertEqual(self.openstack("volume show data")["size"], 20)

    def test_guest_properties(self):
        self.follow("guest-properties.md")
        self.assertEqual(self.statuses(), {"web": "ACTIVE"})

    def test_server_snapshots(self):
        self.follow("server-snapshots.md")
        self.assertEqual(self.shell("ringfort server snapshot list web").count("before-rollback-"), 2)

    def test_schedules(self):
        self.follow("schedules.md")
        self.assertIn("nightly", self.shell("ringfort server backup list"))

    def test_metering(self):
        printed = self.follow("metering.md")
        self.assertRegex(printed, r"\| 20\d\d-.* \| +60\.0 \| +\d")
        self.assertIn('"server","m1.small"', printed)
        self.assertEqual([alarm["name"] for alarm in self.openstack("alarm list")], ["busy"])


if __name__ == "__main__":
    unittest.main()
