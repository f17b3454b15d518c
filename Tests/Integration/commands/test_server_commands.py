"""`ringfort server`, and the sizes, user data and count of `ringfort launch`, in the cloud of test_launch.py."""
# run.py: level=ci part=cloud

import base64
import contextlib
import http.server
import json
import threading
import time
import uuid

from harness.command_user import CommandTestCase, Terminal
from harness.image_mirror import qcow2
from harness.volume_api import VolumeAPI
from harness.waiting import eventually

from commands import test_launch

ISO = (bytes(32768) + b"\x01CD001\x01").ljust(65536, b"\0")


def setUpModule():
    global cloud, admin, image
    test_launch.setUpModule()
    cloud, admin = test_launch.cloud, test_launch.admin
    image = admin.public_image(name="tiny", os_distro="alpine")


class ServerTestCase(CommandTestCase):
    role = "member"

    def setUp(self):
        super().setUp()
        self.user = admin.new_user(self.role)
        self.variables |= {
            "OS_AUTH_URL": cloud.variables()["OS_AUTH_URL"],
            "OS_USERNAME": self.user.name,
            "OS_PASSWORD": "secret",
            "OS_PROJECT_ID": self.user.project,
        }
        (self.home / "bin/ssh").write_text('#!/bin/sh\necho "$@"\nexit ${SSH_STATUS:-0}\n')
        (self.home / "bin/ssh").chmod(0o755)
        self.addCleanup(lambda: [admin.remove(server["id"]) for server in self.servers()])

    def servers(self):
        return self.user("GET", "servers/detail")["servers"]

    def server(self, *arguments):
        return self.succeed("server", *arguments, "--json")

    def statuses(self, *arguments):
        return [server["status"] for server in self.server(*arguments)["servers"]]

    def size(self, *arguments):
        shown = self.server(*arguments)
        return shown["cpus"], shown["memory_mib"], shown["flavor_disk_gib"]


class MemberTests(ServerTestCase):
    def test_the_manual(self):
        test_launch.mirror.publish("debian-13", qcow2())
        printed = self.follow("server-commands.md")
        self.assertRegex(printed, r"\nweb +ACTIVE +203\.0\.113\.\d+ +[\d.]+ +1 +2 GiB +20 GiB ")
        self.assertRegex(printed, r"-i \S+/ringfort_ed25519 .* debian@203\.0\.113\.\d+ uptime\n")
        self.assertRegex(printed, r"(?s)Flavor +m1.medium.*Volume +data \(10 GiB\) at /dev/vdb")
        self.assertEqual((self.servers(), [one["status"] for one in self.user.volumes()]), ([], ["available"]))

    def test_a_clone_has_its_own_ports_and_a_restored_server_its_old_address(self):
        address = self.succeed("launch", "tiny", "--name", "web", "--json")["address"]
        self.assertEqual(self.server("open", "web", "443")["open_ports"], ["22/tcp", "443/tcp", "ping"])
        self.assertNotIn(self.server("clone", "web", "copy")["address"], (None, address))
        self.assertEqual(self.server("snapshot", "list"), [])
        self.assertIn("exists", self.refuse("server", "rename", "copy", "web"))
        self.server("rename", "copy", "db")
        self.server("close", "db", "22", "443")
        opened = self.server("open", "db", "5432", "--from", "192.0.2.0/24")
        self.assertEqual(opened["open_ports"], ["5432/tcp from 192.0.2.0/24", "ping"])
        self.assertEqual(len(self.server("address", "detach", "db")["detached"]), 1)
        self.assertEqual(self.server("show", "db")["floating_addresses"], [])
        self.assertIn("is in use", self.refuse("server", "address", "attach", "db", address))
        self.server("backup", "create", "web")
        self.server("delete", "web")
        self.assertEqual(self.server("backup", "restore", "web", "--new-server", "web")["address"], address)
        self.assertEqual(self.server("show", "web")["open_ports"], ["22/tcp", "443/tcp", "ping"])
        self.assertEqual(self.server("address", "attach", "db")["address"], self.server("ssh", "db")["address"])
        self.assertIn("only an administrator", self.refuse("server", "migrate", "db"))
        self.server("delete", "db")
        self.server("clone", "web", "usurper")
        printed = self.succeed("trash", "restore", "db")
        self.assertIn("is no longer free", printed)
        self.assertIn(self.server("show", "db")["fixed_addresses"][0], printed.partition("It is now at")[2])

    def test_scsi_disks_and_the_volumes_of_a_clone_are_named(self):
        self.succeed("launch", "tiny", "--name", "web", "--bus", "scsi")
        self.server("attach", "web", "--volume", "data", "--size", "1")
        self.server("clone", "web", "copy")
        shown = self.succeed("server", "show", "copy")
        self.assertRegex(shown, r"(?s)at /dev/sda, on scsi.*copy-data \(1 GiB\) at /dev/sdb, on scsi")
        for server, device in (("web", "/dev/sdb"), ("copy", "sdb")):
            self.server("detach", server, "--volume", device)
            self.assertEqual(self.server("show", server)["drives"], [])

    def test_the_quota_of_groups_takes_no_ports_from_a_snapshot(self):
        self.succeed("launch", "tiny", "--name", "web")
        quotas = f"/networking/v2.0/quotas/{self.user.project}"
        admin("PUT", quotas, {"quota": {"security_group": 4}})
        self.server("open", "web", "80")
        self.server("snapshot", "create", "web")
        self.server("open", "web", "81")
        self.assertIn("snapshots or backups need", self.refuse("server", "open", "web", "82"))
        admin("PUT", quotas, {"quota": {"security_group": 5}})
        for port in ("82", "83"):
            self.server("open", "web", port)
        self.server("snapshot", "restore", "web", "--new-server", "old")
        self.assertEqual(self.server("show", "old")["open_ports"], ["22/tcp", "80/tcp", "ping"])
        # Without the default group, only that of `launch` lets it send.
        old = self.server("show", "old")["id"]
        self.user("POST", f"servers/{old}/action", {"removeSecurityGroup": {"name": "default"}})
        self.assertIn("ssh-access admits 22", self.refuse("server", "close", "old", "22"))

    def test_an_installer_gets_the_chosen_hardware_and_leads_to_its_screen(self):
        (self.home / "setup.iso").write_bytes(ISO)
        hardware = ("--disk", "161", "--firmware", "uefi", "--bus", "sata", "--mac", "bc:24:11:5e:00:01")
        self.assertIn("/console?token=", self.succeed("launch", "setup.iso", *hardware))
        self.assertIn("another firmware", self.refuse("launch", "setup.iso", "--firmware", "bios"))
        self.server("grow", "setup", "--size", "162")
        shown = self.server("show", "setup")
        self.assertEqual([shown[key] for key in ("cpus", "memory_mib", "disk_gib", "firmware")], [1, 2048, 162, "uefi"])
        self.assertEqual(
            {(disk["role"], disk["bus"]) for disk in shown["disks"]}, {("root", "sata"), ("cdrom", "sata")}
        )
        self.assertEqual([port["mac_address"] for port in self.user.ports(f"device_id={shown['id']}")], [hardware[-1]])
        self.assertEqual(admin.new_user()("GET", f"os-server-hardware?server_id={shown['id']}"), {"hardware": []})

    def test_volumes_and_images_are_listed_and_deleted(self):
        server = self.user.boot(image, name="web")
        (self.home / "old.raw").write_bytes(b"data" * 1024)
        self.server("attach", "web", "--volume", "data", "--image", "old.raw")
        (volume,) = self.succeed("volume", "list", "--json")["volumes"]
        self.assertEqual((volume["name"], volume["server_id"]), ("data", server))
        self.assertIn("is attached", self.refuse("volume", "delete", "data"))
        self.server("detach", "web", "--volume", "data")
        self.assertIn("It is in the trash", self.succeed("volume", "delete", "data"))
        self.assertEqual(self.user.volumes(), [])
        self.assertIn("has no image tiny", self.refuse("image", "delete", "old", "tiny"))
        self.assertRegex(self.succeed("image", "list"), r"(?s)\nold +active +raw.*\ntiny ")
        self.assertIn("It is in the trash", self.succeed("image", "delete", "old"))
        self.assertNotIn("\nold ", self.succeed("image", "list"))
        packed = admin.public_image(b"\x28\xb5\x2f\xfd" + bytes(600))
        self.assertIn(b"vma extract", self.user.send("POST", "servers", self.user.request(packed)).body)

    def test_the_operators_schedule_and_backups_are_marked(self):
        web, volume = self.user.boot(image, name="web"), self.user.new_volume()
        self.server("backup", "create", "web", "mine")
        theirs = admin("POST", f"servers/{web}/os-backups", {"backup": {"name": "theirs"}})["backup"]["id"]
        self.addCleanup(admin, "DELETE", f"os-server-backups/{theirs}")
        eventually(lambda: self.user("GET", f"os-server-backups/{theirs}")["backup"]["status"] == "available", "done")
        listed = self.succeed("server", "backup", "list")
        self.assertRegex(listed, r"(?m)^web +theirs .* by the operator$")
        self.assertRegex(listed, r"(?m)^web +mine .* -$")
        copy = VolumeAPI(cloud, cloud.cloud_port).make("backup", volume_id=volume)
        shown = self.user("GET", f"/volume/v3/backups/{copy}")["backup"]
        self.assertEqual(shown["metadata"], {"ringfort:is_operators": "true"})

        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        fields = {"name": "nightly", "kind": "backup", "resource": "everything", "times": [at], "keep": {"last": 1}}
        schedule = admin("POST", "os-schedules", {"schedule": fields | {"all_projects": True}})["schedule"]["id"]
        self.addCleanup(admin, "DELETE", f"os-schedules/{schedule}")
        self.succeed("schedule", "create", "nightly", "--snapshot", "--all-servers", "--at", at, "--keep-last", "1")
        self.succeed("schedule", "delete", "nightly")
        listed = self.succeed("schedule", "list")
        self.assertRegex(listed, r"(?s)nightly +backup of everything +all projects .*is the operator's schedule")
        for verb in "pause", "run", "delete":
            self.assertIn("This schedule is the operator's", self.refuse("schedule", verb, "nightly"))

    def test_what_only_openstack_does_is_pointed_to(self):
        self.assertIn("Use `openstack database instance list`.", self.refuse("database", "list"))
        self.assertIn("Use `openstack volume backup list`.", self.refuse("volume", "backup", "list"))

    def test_power(self):
        first, _ = (self.user.boot(image, name=name) for name in "ab")
        self.assertIn("there is no server c", self.refuse("server", "stop", "b", "c"))
        for _ in range(2):
            self.assertEqual(self.statuses("stop", "a", first), ["SHUTOFF"])
        self.assertEqual(self.statuses("list"), ["SHUTOFF", "ACTIVE"])
        self.assertIn("is SHUTOFF", self.refuse("server", "ssh", "a"))
        self.assertIn("not running", self.refuse("server", "console", "a"))
        self.assertIn("Error: a: ", self.refuse("server", "reboot", "a", "b"))
        self.assertEqual(self.user.actions(self.server("show", "b")["id"])[0]["action"], "reboot")
        self.assertEqual(self.statuses("start", "a", "b"), ["ACTIVE", "ACTIVE"])
        self.user.do(first, "pause", "PAUSED")
        self.assertEqual(self.statuses("stop", "b", "--hard"), ["SHUTOFF"])
        self.assertEqual(self.statuses("start", "a") + self.statuses("reboot", "a", "--hard"), ["ACTIVE", "ACTIVE"])
        self.assertEqual(self.server("console", "a", "--log")["id"], first)

    def test_delete_checks_everything_first(self):
        first, second = (self.user.boot(image, name="twin") for _ in range(2))
        self.assertIn("several servers", self.refuse("server", "delete", "twin"))
        self.user("POST", f"servers/{second}/action", {"lock": None})
        self.assertIn("is locked", self.refuse("server", "delete", first, second))
        self.server("snapshot", "create", first, "precaution")
        asked = Terminal(self, "server", "delete", first).expect("the snapshot precaution")
        self.assertEqual(asked.expect("[y/N]", "\n").finish(), 1)
        self.assertEqual(len(self.servers()), 2)
        self.assertEqual(Terminal(self, "server", "delete", first).expect("[y/N]", "y\n").finish(), 0)
        self.assertEqual([server["id"] for server in self.servers()], [second])

    def test_a_snapshot_is_deleted_only_after_a_yes(self):
        self.user.boot(image, name="web")
        self.server("snapshot", "create", "web", "monday")
        for reply, status in (("n\n", 1), ("y\n", 0)):
            asked = Terminal(self, "server", "snapshot", "delete", "web", "monday")
            self.assertEqual(asked.expect("monday of web? [y/N]", reply).finish(), status)
            self.assertEqual("monday" in self.succeed("server", "snapshot", "list", "web"), status == 1)

    def test_ssh_takes_a_private_address_only_when_told_to(self):
        self.user.boot(image, name="web", networks=[{"uuid": self.user.network()}])
        self.assertIn("no floating IP", self.refuse("server", "ssh", "web"))
        done = self.execute("ringfort", "server", "ssh", "web", "--private", "--", "df", "-h", SSH_STATUS="7")
        self.assertRegex(done.stdout, r" alpine@10\.1\.0\.\d+ df -h\n")
        self.assertEqual(done.returncode, 7)
        self.assertIn("no valid login name", self.refuse("server", "ssh", "web", "--user=-v"))

    def test_a_resize_reduces_the_next_larger_flavor(self):
        server = self.user.boot(image, name="web")
        self.user.do(server, "resize", "VERIFY_RESIZE", flavorRef="2")
        self.assertIn("--confirm or --revert", self.refuse("server", "resize", "web", "--cpus", "2"))
        self.assertEqual(self.size("resize", "web", "--revert"), (1, 512, 1))
        self.assertEqual(self.size("resize", "web", "--memory", "1G"), (1, 1024, 1))
        self.assertEqual(self.size("resize", "web", "--flavor", "m1.small"), (1, 2048, 20))
        self.assertEqual(self.size("resize", "web", "--memory", "512"), (1, 512, 20))
        self.assertIn("no larger one", self.refuse("server", "resize", "web", "--cpus", "99"))

    def test_a_resize_asks_before_it_adds_a_disk(self) -> None:
        specs = {"hw:watchdog_action": "pause"}
        flavors = [admin.flavor(specs, ram=700), admin.flavor(specs, ram=1500, swap=64)]
        for flavor in flavors:
            self.addCleanup(admin, "DELETE", f"flavors/{flavor}")
        server = self.user.boot(image, name="web", flavorRef=flavors[0])
        self.assertEqual(Terminal(self, "server", "resize", "web", "--memory", "1G").expect("[y/N]", "n\n").finish(), 1)
        self.assertEqual(self.size("resize", "web", "--memory", "1G", "--yes"), (1, 1024, 1))
        self.assertEqual(self.user.server(server)["flavor"]["extra_specs"], specs)

    def test_sizes_stay_within_the_flavors_and_the_quota(self) -> None:
        admin("PUT", f"os-quota-sets/{self.user.project}", {"quota_set": {"ram": 800}})
        self.succeed("launch", "tiny", "--cpus", "2", "--memory", "768", "--disk", "3")
        self.assertEqual((self.size("show", "tiny"), self.user.used()), ((2, 768, 3), (1, 2, 768)))
        self.assertIn("Quota exceeded", self.refuse("server", "resize", "tiny", "--memory", "801"))
        admin("PUT", f"os-quota-sets/{self.user.project}", {"quota_set": {"ram": 1600}})
        self.server("snapshot", "create", "tiny", "first")
        self.server("snapshot", "restore", "tiny", "first", "--new-server", "copy")
        self.assertEqual(self.size("show", "copy"), (2, 768, 3))
        private = admin.flavor(**{"os-flavor-access:is_public": False})
        sizes = ("2c-64m-1g", "1c-513m-1g", "1c-64m-2g", "0c-64m-1g", "1c-63m-1g", "1c-64m-0g", "1-64-1", "")
        for flavor in (f"{private}:1c-64m-1g", *(f"1:{size}" for size in sizes)):
            self.assertEqual(self.user.status("POST", "servers", self.user.request(image, flavorRef=flavor)), 400)
        self.assertEqual([admin.status(method, "flavors/1:1c-64m-1g") for method in ("GET", "DELETE")], [200, 404])

    def test_volumes_and_cds(self):
        server = self.user.boot(admin.public_image(ISO, name="installer", disk_format="iso"), name="web")
        (self.home / "tools.iso").write_bytes(ISO)
        for _ in range(2):
            copy = self.server("attach", "web", "--cd", "tools.iso")
            volume = self.server("attach", "web", "--volume", "data", "--size", "1")
        self.assertEqual(volume["device"], "/dev/vdb")
        drives = {drive["name"]: drive["kind"] for drive in self.server("show", "web")["drives"]}
        self.assertEqual(drives, {"data": "volume", "tools": "iso", "installer": "cdrom"})
        self.assertEqual((len(self.user.volumes()), self.user.volume(copy["id"])["metadata"]["readonly"]), (2, "True"))
        cdroms = f"servers/{server}/cdroms"
        self.assertEqual([one["volume_id"] for one in self.user("GET", cdroms)["cdroms"]], [None, copy["id"]])
        for status, wrong in ((400, "tools"), (400, volume["id"]), (404, admin.new_volume())):
            self.assertEqual(self.user.status("POST", cdroms, {"cdrom": {"volume_id": wrong}}), status)
        self.assertIn("not an ISO image", self.refuse("server", "attach", "web", "--cd", "tiny"))
        self.assertIn("with 1 GiB", self.refuse("server", "attach", "web", "--volume", "data", "--size", "2"))
        self.assertIn("has no CD data", self.refuse("server", "detach", "web", "--cd", "data"))
        for option in ("--cd=./tools.iso", "--cd=installer", f"--volume={volume['device']}"):
            self.server("detach", "web", option)
        self.assertEqual(self.server("show", "web")["drives"], [])
        self.assertEqual([one["name"] for one in self.user.volumes() if one["status"] != "deleting"], ["data"])

    def test_names_reach_neither_the_terminal_nor_the_shell(self):
        odd = [self.user.boot(image, name=name) for name in ("web", "w$(echo x)", "odd")][-1]
        name = "w\x1b[2J\x9b2J é"
        cloud.sql("UPDATE server SET name = ? WHERE id = ?", name, odd)
        for arguments in (["list"], ["list", "--json"], ["show", odd], ["stop", odd]):
            done = self.execute("ringfort", "server", *arguments)
            self.assertIn("2J", done.stdout)
            self.assertNotRegex(done.stdout + done.stderr, "[\x1b\x9b]")
        self.assertEqual(self.server("show", odd)["name"], name)
        (self.home / "completion").write_text(self.succeed("--generate-completion-script", "bash"))
        (self.home / "tin.img").touch()
        self.assertEqual(self.complete("server ssh w"), ["web"])
        self.assertEqual(self.complete("server stop odd w"), ["web"])
        self.assertEqual(self.complete("server resize web --flavor m1.s"), ["m1.small"])
        self.assertEqual(self.complete("launch tin"), ["tiny", "tin.img"])
        self.assertEqual(self.complete("server show --data nowhere w"), [])

    def complete(self, line):
        script = """. ./completion; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); COMP_LINE="$*"; COMP_POINT=${#COMP_LINE}
            _ringfort ringfort "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"; echo "${COMPREPLY[@]}"
        """
        return self.execute("bash", "-c", script, "-", "ringfort", *line.split()).stdout.split()

    def test_a_bad_launch_changes_nothing(self):
        for message, data, *arguments in (
            ("in line 3", "#cloud-config\nusers:\n\t- hunter2\n", "--user-data", "-"),
            ("levels deep", "#cloud-config\n" + "[" * 100 + "]" * 100, "--user-data", "-"),
            ("49149 bytes", "#!" + "x" * 49148, "--user-data", "-"),
            ("has 0", "", "--user-data", "-"),
            ("does not exist", "", "--user-data", "missing"),
            ("1 to 100", "", "--count", "0"),
            ("1 to 1024", "", "--cpus", "0"),
            ("bare number is in MiB", "", "--memory", "4"),
            ("binary units", "", "--disk", "40GB"),
            ("excludes", "", "--cpus", "1", "--flavor", "1"),
        ):
            errors = self.refuse("launch", "tiny", *arguments, typed=data)
            self.assertIn(message, errors)
            self.assertNotIn("hunter2", errors)
        self.assertEqual((self.servers(), (self.home / ".ssh").exists()), ([], False))


class AdministratorTests(ServerTestCase):
    role = "admin"

    def test_a_resize_keeps_all_but_the_given_sizes(self):
        specs = {"hw:watchdog_action": "reset"}
        server = self.user.boot(image, name="web", flavorRef=admin.flavor(specs, ram=600))
        for _ in range(2):
            self.assertEqual(self.size("resize", "web", "--cpus", "2"), (2, 600, 1))
        self.assertEqual(self.user.settle(server)["flavor"]["extra_specs"], specs)
        self.user("PUT", f"os-quota-sets/{self.user.project}", {"quota_set": {"ram": -1}})
        self.assertIn("No valid host", self.refuse("server", "resize", "web", "--memory", "16TiB"))
        self.assertEqual(self.size("show", "web"), (2, 600, 1))

    def test_a_launch_with_sizes_user_data_and_a_count(self):
        (self.home / "setup").write_bytes("#!/bin/sh\r\necho é\r\n".encode("utf-16"))
        launch = ("launch", "tiny", "--memory", "128", "--disk", "2G", "--user-data", "setup", "--json", "--count")
        first, second = (self.succeed(*launch, count)["servers"] for count in "13")
        self.assertEqual((second[:1], [one["name"] for one in second]), (first, ["tiny-1", "tiny-2", "tiny-3"]))
        self.assertEqual((self.size("show", "tiny-3"), self.server("ssh", "tiny-3")), ((1, 128, 2), second[2]))
        sent = {base64.b64decode(one["OS-EXT-SRV-ATTR:user_data"]).decode() for one in self.servers()}
        self.assertEqual(sent, {"#!/bin/sh\necho é\n"})
        (self.home / "setup").write_text("packages: [nginx]\n")
        self.assertRegex(self.refuse(*launch, "4"), r"(?s)cloud-init will ignore.*with other user data")
        self.assertIn("other sizes", self.refuse("launch", "tiny", "--name", "tiny-1", "--cpus", "2"))
        self.succeed("launch", "tiny", "--user-data", "-", typed="#!" + "x" * 49147)
        self.assertEqual((self.server("show", "tiny")["flavor"], len(self.servers())), ("m1.tiny", 4))


class BridgedTests(ServerTestCase):
    """test_guest_commands.py has a real guest on a LAN."""

    def test_only_an_administrator_opens_the_lan(self) -> None:
        launch, path = ("launch", "tiny", "--bridged"), "/networking/v2.0/networks"
        self.assertIn("only an administrator", self.refuse(*launch))
        self.assertIn("--physical-network lan:", self.refuse(*launch, "--data", cloud.data))
        self.assertIn("excludes", self.refuse(*launch, "--network", "public"))
        self.assertFalse((self.home / ".ssh").exists())
        tunnel = {"external_dhcp": True, "port_security_enabled": False}
        flat = {**tunnel, "provider:network_type": "flat", "provider:physical_network": "lan"}
        for fields in (tunnel, flat):
            self.assertEqual(self.user.status("POST", path, {"network": fields}), 403)
        for fields in (tunnel, {**flat, "port_security_enabled": True}, {**flat, "router:external": True}):
            self.assertEqual(admin.status("POST", path, {"network": fields}), 400)
        lan = admin.neutron("network", **flat)["id"]
        subnet = {"network_id": lan, "cidr": "10.9.0.0/24", "ip_version": 4}
        self.assertEqual(admin.status("POST", "/networking/v2.0/subnets", {"subnet": subnet}), 400)
        self.assertIn("only an administrator", self.refuse(*launch))

        admin("PUT", f"{path}/{lan}", {"network": {"shared": True}})
        self.user.boot(image, name="elsewhere", networks="auto")
        self.assertEqual(self.user.ports(f"network_id={lan}"), [])
        self.refuse(*launch, "--timeout", "1s")
        shown = self.user.settle(self.server("show", "tiny")["id"])
        self.assertIn("no address from the LAN's DHCP", self.refuse(*launch, "--timeout", "1s"))
        self.assertEqual((shown["config_drive"], len(self.user.ports(f"network_id={lan}"))), ("True", 1))


class EchoConsole(http.server.BaseHTTPRequestHandler):
    """Simulated hosts have no consoles. This is a cloud with only a console, which echoes in capitals."""

    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        host = self.headers["Host"]
        catalog = [{"type": "compute", "endpoints": [{"interface": "public", "url": f"http://{host}"}]}]
        body = json.dumps(
            {"token": {"project": {"id": "p"}, "catalog": catalog}, "remote_console": {"url": f"ws://{host}"}}
        )
        self.wfile.write(f"HTTP/1.1 200 OK\r\nX-Subject-Token: t\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def do_GET(self):
        self.close_connection = True
        frames = b"\x82\x7f" + (70_000).to_bytes(8) + b"." * 70_000 + b"\x82\x7e\x00\xc8" + b"login:".rjust(200, b".")
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\n\r\n" + frames)
        with contextlib.suppress(ConnectionError):
            while head := self.rfile.read(6):
                text = bytes(byte ^ head[2 + index % 4] for index, byte in enumerate(self.rfile.read(head[1] & 127)))
                self.wfile.write(bytes([0x82, len(text)]) + text.upper())


class ConsoleTests(ServerTestCase):
    def test_keys_go_to_the_guest_until_the_escape(self):
        console = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), EchoConsole))
        threading.Thread(target=console.serve_forever, daemon=True).start()
        self.addCleanup(console.shutdown)
        self.variables["OS_AUTH_URL"] = f"http://127.0.0.1:{console.server_port}"
        terminal = Terminal(self, "server", "console", str(uuid.uuid4()))
        terminal.expect("." * 70_194 + "login:", "x" * 300 + "\x03").expect("X" * 300 + "\x03", "\x1d")
        self.assertEqual(terminal.finish(), 0)


class AcrossProjectsTests(ServerTestCase):
    role = "admin"

    def test_names_resolve_in_other_projects_and_their_backups_are_the_operators(self):
        shop, blog = admin.new_user(), admin.new_user()
        web, twin = (team.boot(image, name="shared-name") for team in (shop, blog))
        self.addCleanup(lambda: [admin.remove(server) for server in (web, twin)])
        there, everywhere = ("--project", shop.name), "--all-projects"
        self.assertIn("see --project", self.refuse("server", "stop", "shared-name"))
        refusal = self.refuse("server", "stop", "shared-name", everywhere)
        for candidate in (f"{web} in {shop.name}", f"{twin} in {blog.name}"):
            self.assertIn(candidate, refusal)
        self.assertEqual(self.server("rename", "shared-name", "till", *there)["id"], web)
        self.assertEqual(self.server("show", "till", everywhere)["project_id"], shop.project)
        shop.new_volume(name="files")
        self.server("attach", "till", "--volume", "files", everywhere)
        self.assertIn("would belong to yours", self.refuse("server", "attach", web, "--volume", "new", "--size", "1"))

        backup = self.server("backup", "create", "till", *there)["id"]
        for method, path in (("DELETE", ""), ("DELETE", "/protection")):
            self.assertEqual(shop.status(method, f"os-server-backups/{backup}{path}"), 403)
        self.server("backup", "delete", "till", backup, *there)

        archive = shop.new_volume(name="archive")
        timetable = ("--at", time.strftime("%H:%M", time.gmtime(time.time() - 3600)), "--keep-last", "1")
        self.succeed("schedule", "create", "theirs", "--backup", "--everything", *timetable, *there)
        self.assertRegex(self.succeed("schedule", "list", everywhere), rf"{shop.name} +theirs +backup of everything")
        self.succeed("schedule", "run", "theirs", everywhere)
        self.assertEqual([one["volume_id"] for one in shop("GET", "/volume/v3/backups/detail")["backups"]], [archive])
        self.assertEqual([one["server_id"] for one in shop("GET", "os-server-backups")["backups"]], [web])
        self.succeed("schedule", "delete", "theirs", *there)
        self.succeed("volume", "delete", "archive", *there)
        self.assertIn("tiny", self.succeed("image", "list", everywhere))
