"""The manual's examples, unchanged, from the package's files. Each page gets a new cloud."""

import json
import unittest

import ova
import packaged_cloud
from guests import BOOT_SECONDS, boot_sector
from mode import IS_FULL
from network_hosts import run
from packaged_cloud import DATA, PackagedCloudTestCase
from ringfort import ROOT
from test_join import eventually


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


class ServicePageTests(PageTestCase):
    def setUp(self):
        super().setUp()
        self.start_cloud()

    def test_networking(self):
        self.addCleanup(run, "ip", "netns", "delete", "probe", check=False)
        self.assertIn("3 received", self.follow("networking.md"))

    def test_load_balancers(self):
        self.shell(
            "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=site -keyout site.key -out site.crt; >chain.crt"
        )
        self.follow("load-balancers.md")
        self.assertEqual({one["name"] for one in self.openstack("loadbalancer listener list")}, {"www", "secure"})
        eventually(lambda: self.openstack("loadbalancer show web")["provisioning_status"] == "ACTIVE", "it serves", 120)

    def test_secrets(self):
        self.assertIn("swordfish", self.follow("secrets.md"))

    def test_placement(self):
        self.assertRegex(self.follow("placement.md"), "VCPU=4|MEMORY_MB=8192")

    def test_hypervisors(self):
        self.assertRegex(self.follow("hypervisors.md"), r"nova-compute .* enabled +\| up")

    def test_orchestration(self):
        self.assertIn("UPDATE_COMPLETE", self.follow_first_example("orchestration.md"))

    def test_block_storage(self):
        # The example's socket is in /tmp.
        self.addCleanup(run, "rm", "-f", "/tmp/data.sock")
        self.assertIn("ready nbd+unix:", self.follow_first_example("block-storage.md"))

    def test_identity_images_and_the_dashboard(self):
        self.assertIn("| ann ", self.follow_first_example("identity.md"))
        self.assertIn("| debian ", self.follow_first_example("images.md"))
        password = self.follow_first_example("dashboard.md").strip()
        sign_in = f"curl -sS -i --cacert {DATA}/ca.pem -d user=admin --data-urlencode password={password}"
        self.assertIn("303 See Other", self.shell(f"{sign_in} https://127.0.0.1:5000/dashboard/sign-in"))

    def test_kubernetes(self):
        self.follow("install.md")
        self.assertRegex(self.follow_first_example("kubernetes.md"), r"(?i)\| secret +\| \S")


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
            if "--dry-run" in block:
                self.shell("""(
                    export OS_USERNAME=ann OS_PASSWORD='choose one' OS_PROJECT_NAME=shop
                    ringfort launch debian-13
                    openstack volume create --size 1 data
                    openstack container create photos
                    openstack object create --name cat photos /etc/hosts
                )""")
            return type_block(block)

        self.type_block = fill_the_project_first
        self.assertIn("Health: ok", self.follow("operations.md"))
        self.assertNotIn("shop", str(self.openstack("project list")))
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
        self.assertIn("before-restore", self.shell("ringfort cloud backups"))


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


@unittest.skipUnless(IS_FULL, "real guests")
class RealGuestPageTests(PageTestCase):
    def setUp(self):
        super().setUp()
        self.start_cloud(is_simulated=False)

    def wait_for_console(self, server, text):
        eventually(lambda: text in self.shell(f"openstack console log show {server}"), text, BOOT_SECONDS, pause=2)

    def test_migrate_from_proxmox(self):
        """The old machines are boot sectors that print where they come from."""
        (self.home / "old.raw").write_bytes(boot_sector("from Proxmox"))
        self.add_program("pvesm", f"echo {self.home}/old.raw")
        self.shell("truncate -s 32G old.raw; qemu-img create -q -f qcow2 web-data.qcow2 100G")
        self.write_ova(boot_sector("from VMware"))
        self.assertIn("/console?token=", self.follow("migrate-from-proxmox.md"))
        for server, text in (("web", "from Proxmox"), ("legacy", "from Proxmox"), ("appliance", "from VMware")):
            self.wait_for_console(server, text)
        self.assertEqual(self.openstack("volume show web-data")["status"], "in-use")
        self.assertEqual(self.openstack("server show legacy")["addresses"], {"office": ["192.168.7.20"]})

    @unittest.skipUnless((ROOT / ".build/databases/postgresql.qcow2").exists(), "needs the database images")
    def test_databases(self):
        (self.home / "databases").symlink_to(ROOT / ".build/databases")
        self.assertIn("PostgreSQL 15", self.follow("databases.md"))


if __name__ == "__main__":
    unittest.main()
