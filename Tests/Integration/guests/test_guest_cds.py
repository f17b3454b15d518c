"""`ringfort server attach --cd` with real guests, in a network namespace with no route out."""
# run.py: level=test-all part=guests

import unittest

from harness import isolation
from harness.command_user import CommandTestCase
from harness.guests import GuestAPI, GuestCloud, Shell, boot_sector
from harness.network_hosts import run
from harness.waiting import eventually


def setUpModule() -> None:
    global cloud, api
    isolation.enter()
    cloud = GuestCloud()
    unittest.addModuleCleanup(cloud.remove)
    api = GuestAPI(cloud.start(), cloud.cloud_port)


class CDTests(CommandTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.variables["RINGFORT_DATA"] = str(cloud.data)
        for name in ("one", "two", "three"):
            (self.home / "name").write_text(name + "\n")
            run("genisoimage", "-r", "-o", self.home / f"{name}.iso", self.home / "name")

    def await_cds(self, ssh: Shell, *names: str) -> None:
        script = (
            "for cd in /dev/sr*; do mount -r -t iso9660 $cd /mnt && cat /mnt/name && umount /mnt || echo empty; done"
        )
        eventually(lambda: sorted(ssh(script).split()) == sorted(names), f"the drives have {names}", pause=1)

    def test_a_running_guest_gets_drives_and_changes_cds(self) -> None:
        launched = self.succeed("launch", api.tiny_image(), "--name", "web", "--memory", "128", "--json")
        self.addCleanup(api.remove, launched["id"])
        ssh = Shell(launched["address"], launched["identity_file"])
        for command, name, *expected in (
            ("attach", "one", "one"),
            ("attach", "two", "one", "two"),
            ("detach", "one", "empty", "two"),
            ("attach", "three", "three", "two"),
        ):
            self.succeed("server", command, "web", "--cd", f"{name}.iso")
            self.await_cds(ssh, *expected)
        self.succeed("server", "reboot", "web", "--hard")
        self.await_cds(ssh, "three", "two")

    def test_a_sata_drive_is_added_while_the_server_is_stopped(self) -> None:
        image = api.public_image(boot_sector("up"), hw_cdrom_bus="sata", os_shutdown_timeout="0")
        server = api.boot(image, flavorRef=api.flavor())
        self.addCleanup(api.remove, server)
        self.assertIn("Stop the server", self.refuse("server", "attach", server, "--cd", "one.iso"))
        eventually(lambda: not api.volumes(), "the copy is deleted")
        for line in ("stop", "attach --cd one.iso", "start", "detach --cd one", "attach --cd two.iso"):
            self.succeed("server", *line.split(), server)
        self.assertEqual([one["name"] for one in self.succeed("server", "show", server, "--json")["drives"]], ["two"])
