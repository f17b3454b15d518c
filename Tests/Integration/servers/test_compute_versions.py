"""What the compute microversions from 2.86 on, and block storage's from 3.68 on, change."""
# run.py: level=test part=cloud

from harness.compute_api import HOST
from harness.waiting import eventually

from servers.test_compute import ComputeTestCase, mapping

HOSTNAME = "OS-EXT-SRV-ATTR:hostname"


class VersionTests(ComputeTestCase):
    def test_a_member_sets_sees_and_finds_a_hostname(self):
        request = self.user.request(self.image, hostname="Web-1", availability_zone="nova")
        self.refused(400, "POST", "servers", request, version="2.89")
        server = self.user("POST", "servers", request, version="2.90")["server"]["id"]
        self.assertNotIn(HOSTNAME, self.user.settle(server))
        for name, version in (
            ("a.example.com", "2.93"),
            ("a..b", "2.94"),
            ("-a", "2.94"),
            ("a\n", "2.94"),
            ("", "2.94"),
        ):
            self.refused(400, "PUT", f"servers/{server}", {"server": {"hostname": name}}, version=version)
        self.user("PUT", f"servers/{server}", {"server": {"hostname": "a.example.com"}}, version="2.94")
        (shown,) = self.user("GET", "servers/detail?hostname=a.example.com", version="2.96")["servers"]
        self.assertEqual((shown[HOSTNAME], shown["pinned_availability_zone"]), ("a.example.com", "nova"))
        self.assertEqual(self.user("GET", "servers?hostname=other", version="2.90")["servers"], [])
        self.refused(400, "POST", "servers", self.user.request(self.image, hostname="a", max_count=2), version="2.90")

    def test_a_server_is_unshelved_to_a_host_and_leaves_its_zone(self):
        server = self.user.boot(self.image, availability_zone="nova")
        self.user.do(server, "shelve", "SHELVED_OFFLOADED")
        action, body = f"servers/{server}/action", {"unshelve": {"host": "one", "availability_zone": None}}
        self.refused(403, "POST", action, body, version="2.91")
        self.admin("POST", action, body, version="2.91")
        self.assertEqual(self.admin.settle(server)[HOST], "one")
        self.assertIsNone(self.user("GET", f"servers/{server}", version="2.96")["server"]["pinned_availability_zone"])

    def test_attachments_hypervisors_key_pairs_and_extra_specs(self):
        volume = self.user.new_volume()
        server = self.user.boot(self.image, block_device_mapping_v2=[mapping("volume", volume)])
        (shown,) = self.user("GET", f"servers/{server}/os-volume_attachments", version="2.89")["volumeAttachments"]
        self.assertNotIn("id", shown)
        self.assertEqual(shown["attachment_id"], self.user.volume(volume)["attachments"][0]["attachment_id"])
        (host,) = self.admin("GET", "os-hypervisors/detail", version="2.88")["hypervisors"]
        self.assertTrue(host["uptime"])
        self.assertFalse({"vcpus", "cpu_info"} & set(host))
        self.refused(404, "GET", f"os-hypervisors/{host['id']}/uptime", user=self.admin, version="2.88")
        self.refused(400, "POST", "os-keypairs", {"keypair": {"name": "a"}}, version="2.92", says="public_key")
        path = f"flavors/{self.admin.flavor()}/os-extra_specs"
        for specs in ({"hw:cpu_socket": "1"}, {"hw:cpu_sockets": "none"}):
            self.refused(400, "POST", path, {"extra_specs": specs}, user=self.admin, version="2.86")
        self.admin("POST", path, {"extra_specs": {"hw:cpu_sockets": "1", "own:name": "x"}}, version="2.86")

    def test_a_volume_is_reimaged_unless_a_server_has_it(self):
        volume, body = self.user.new_volume(), {"os-reimage": {"image_id": self.image}}
        self.user("POST", f"/volume/v3/volumes/{volume}/action", body)
        eventually(lambda: self.user.volume(volume)["status"] == "available", "it has the image")
        empty = {"os-reimage": {"image_id": self.admin.public_image(contents=b"")}}
        self.refused(400, "POST", f"/volume/v3/volumes/{volume}/action", empty, says="no data")
        self.assertEqual((self.user.volume(volume)["bootable"], self.admin.read(volume, 4)), ("true", b"boot"))
        self.user.boot(self.image, block_device_mapping_v2=[mapping("volume", volume)])
        self.refused(400, "POST", f"/volume/v3/volumes/{volume}/action", body)
