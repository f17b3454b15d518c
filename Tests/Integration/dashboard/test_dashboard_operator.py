"""The dashboard's capacity, tasks, hardware and tags, load balancer form and ssh command."""
# run.py: level=ci part=cloud

import csv
import io
import os
import pathlib
import subprocess
import tempfile
import time
import uuid

from harness.compute_api import DEADLINE_SECONDS
from harness.dashboard_client import MARKUP, Cloud
from harness.waiting import eventually

from dashboard.test_dashboard_metering import plot
from dashboard.test_dashboard_tasks import MemberTestCase

NETWORK = "/networking/v2.0"
BALANCING = "/load-balancer/v2/lbaas"


class OperatorTests(MemberTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.image = cls.api.public_image(name="debian-13", os_distro="debian")
        cls.small = cls.api.flavor()
        cls.public = cls.api.neutron("network", name="public", **{"router:external": True})["id"]
        cls.api.neutron("subnet", network_id=cls.public, cidr="203.0.113.0/24", ip_version=4)
        cls.admin = Cloud.visitor(cls.store)

    def boot(self, **fields):
        return self.member.boot(self.image, **{"flavorRef": self.small, **fields})

    def routed_network(self):
        network = self.member.neutron("network", name="private")["id"]
        subnet = self.member.neutron("subnet", network_id=network, cidr="10.1.0.0/24", ip_version=4)["id"]
        router = self.member.neutron("router", external_gateway_info={"network_id": self.public})["id"]
        self.member("PUT", f"{NETWORK}/routers/{router}/add_router_interface", {"subnet_id": subnet})
        return [{"uuid": network}]

    def groups(self):
        return self.member("GET", f"{NETWORK}/security-groups")["security_groups"]

    def test_an_administrator_sees_the_servers_and_the_bills_of_all_projects(self):
        saved, unsaved = self.boot(name="saved"), self.boot(name="unsaved")
        backup = self.member("POST", f"servers/{saved}/os-backups", {"backup": {}})["backup"]["id"]
        eventually(lambda: self.member("GET", f"os-server-backups/{backup}")["backup"]["status"] == "available", "done")
        host = self.api.server(saved)["OS-EXT-SRV-ATTR:host"]
        table = self.admin.get("").table("servers")
        self.assertRegex(table.row("unsaved").text, rf"{host} .*Never .*{self.member.name[:8]}")
        self.assertRegex(next(row for row in table.all("tr") if row["data-key"] == saved).text, "just now|min ago")
        self.assertNotIn("Last backup", self.user.get("").text)
        theirs = self.api("POST", f"servers/{unsaved}/os-backups", {"backup": {}})["backup"]["id"]
        self.member.settle(unsaved)
        pages = [self.user.get("server-backups", id=one).main for one in (backup, theirs)]
        self.assertEqual(["Kept by The operator" in page.text for page in pages], [False, True])
        self.assertEqual([bool(page.control("Delete")) for page in pages], [True, False])

        def billed():
            report = self.admin.click(self.admin.get("project-usage"), "CSV").body.decode()
            rows = {row["Project"]: row for row in csv.DictReader(io.StringIO(report))}
            return rows.get(self.member.name, {}).get("Backup GiB hours") not in (None, "", "0")

        eventually(billed, "the report has the project's name and its backup")

    def test_capacity_and_the_disks_of_all_guests(self):
        now = int(time.time()) // 60 * 60
        for project in (self.member.project, self.api.project):
            disk = {"id": str(uuid.uuid4()), "instance_id": str(uuid.uuid4()), "name": "vda", "project_id": project}
            disk = self.api("POST", "/metric/v1/resource/instance_disk", disk)["id"]
            metric = self.api.metric("collected", resource_id=disk, name="disk.device.write.bytes")
            self.api.add(metric, [(now - 1800 + minute * 60, minute * 60 * (3 << 40)) for minute in range(5)])
        eventually(lambda: "CPUs in use" in self.admin.get("").text, "the host reports", DEADLINE_SECONDS, pause=0.5)
        page, host = self.admin.get(""), self.api("GET", "os-hypervisors/detail")["hypervisors"][0]
        self.assertEqual(page.errors, [])
        self.assertRegex(page.text, rf"CPUs in use [\d.]+ of {host['vcpus']} [\d.]+ free")
        self.assertRegex(page.text, r"Storage in use \S+ \w+ of \S+ \w+ \S+ \w+ free")
        self.assertEqual(self.api("GET", "ringfort/nodes")["nodes"][0]["allocated_memory_mb"], host["memory_mb_used"])
        self.assertRegex(plot(page, "Guests\u2019 disks").with_class("axis")[0].text, r"^(6|8|10) TiB/s")
        own = self.user.get("")
        self.assertNotIn("Capacity", own.text)
        self.assertFalse(own.with_class("plot"))

    def test_tasks_are_those_of_the_project(self):
        self.assertIn("No tasks", self.user.get("tasks").text)
        server = self.boot(name="moving")
        impossible = self.api.flavor({"trait:CUSTOM_ABSENT": "required"})
        self.member.settle(self.member.launch(self.image, name=MARKUP, flavorRef=impossible), "ERROR")
        volume = self.member.new_volume(name="broken")
        self.api("POST", f"/volume/v3/volumes/{volume}/action", {"os-reset_status": {"status": "error"}})
        self.assertIsNone(self.user.get("tasks").row("moving"))
        self.store.sql("UPDATE server_action SET finished_at = NULL WHERE server_id = ?", server)

        page = self.user.get("tasks")
        running, *failed = [row.text for row in page.all("tr") if row["data-key"]]
        self.assertIn("moving Server Create In progress", running)
        self.assertEqual(len(failed), 2, failed)
        self.assertIn("Volume Error Failed", page.row("broken").text)
        self.assertIn("No valid host", page.row(MARKUP).text)
        self.user.click(page.row("moving"), "moving").table("server-history")
        self.assertIsNone(self.user.get("tasks", state="failed").row("moving"))
        self.assertIsNone(self.admin.get("tasks").row("moving"))
        for name in ("moving", "broken"):
            self.assertIn(self.member.name[:8], self.admin.get("tasks", all=1).row(name).text)
        message = f"'m', '{self.member.project}', 'r', 'e', 'VOLUME', '{volume}', 'extend volume: No space'"
        self.store.execute("volumes", f"INSERT INTO message VALUES ({message}, {time.time_ns() // 1000})")
        self.assertRegex(self.user.get("tasks").row("Extend volume").text, "^broken .* No space$")
        stranger = self.api.new_user()
        self.assertIn("No tasks", Cloud.visitor(self.store, stranger.name, "secret").get("tasks", all=1).text)
        self.assertEqual(stranger.send("GET", "ringfort/tasks?all_tenants=1").status, 403)

    def test_hardware(self):
        specs = {"hw:watchdog_action": "reset"}
        server = self.boot(flavorRef=self.api.flavor(specs))
        self.api.flavor(specs, vcpus=2, ram=128)
        form = self.user.click(self.user.get("servers", id=server), "Edit hardware")
        for fields, error in (
            ({}, "already has these sizes"),
            ({"disk": "0"}, "cannot shrink"),
            ({"vcpus": "0"}, "whole number"),
            ({"ram": "256"}, "You can have: 2 vCPU, 128 MiB, 1 GiB"),
        ):
            self.assertIn(error, self.user.submit(form, **fields).text)
        for visitor, ram in ((self.user, 128), (self.user, 96), (self.admin, 192)):
            visitor.do(visitor.get("servers", id=server), "Edit hardware", vcpus="2", ram=str(ram))
            flavor = self.member.settle(server, "VERIFY_RESIZE")["flavor"]
            self.assertEqual((flavor["vcpus"], flavor["ram"], flavor["extra_specs"]), (2, ram, specs))
            self.member.do(server, "confirmResize")
        self.assertNotIn("sized-", str(self.api.new_user()("GET", "flavors")))

    def test_a_server_shows_the_hardware_that_it_was_launched_with(self):
        user = self.user
        public = f"{NETWORK}/networks/{self.public}"
        self.api("PUT", public, {"network": {"is_default": True}})
        self.addCleanup(self.api, "PUT", public, {"network": {"is_default": False}})
        self.api.public_image(name="large", min_ram=4096, min_disk=30)
        form = user.get("servers", action="create")
        for fields, error in (
            ({"imageRef": "large"}, "at least 4096 MiB"),
            ({"imageRef": "large", "ram": "4096"}, "at least 30 GiB"),
            ({"imageRef": "debian", "vcpus": "1000"}, "No flavor has room"),
        ):
            self.assertIn(error, user.submit(form, **fields).errors[0])
        sizes = {"vcpus": "3", "ram": "768", "disk": "170", "disk_bus": "SATA"}
        page = user.submit(form, imageRef="debian", new_key=[], **sizes)
        server = self.member.settle(page.url[-36:])["id"]
        self.member("PUT", f"servers/{server}/os-root-disk", {"root_disk": {"size": 171}})
        self.member.settle(server)
        page = user.get(page.url)
        self.assertIn("vCPUs 3 Memory 768 MiB Root disk 171 GiB Disk bus SATA Firmware BIOS", page.text)
        self.assertRegex(page.text, r"Addresses 203\.0\.113\.\d+ \(floating\) \S+ \(fixed\)")
        for shown in (page, user.tab(page, "Network"), user.get("networks"), user.get("topology")):
            self.assertNotRegex(shown.text, "nova|auto_allocated|sized-")
        self.assertIn("already has these sizes", user.submit(user.click(page, "Edit hardware")).text)

    def test_an_administrator_launches_beyond_the_largest_flavor(self):
        form = self.admin.get("servers", action="create")
        page = self.admin.submit(form, imageRef="debian", vcpus="9", ram="64", disk="1", new_key=[], ssh_access=[])
        self.addCleanup(self.api.remove, page.url[-36:])
        self.addCleanup(self.api, "DELETE", "flavors/sized-9c-64m-1g")
        self.assertIn("vCPUs 9 Memory 64 MiB", page.text)

    def test_a_server_shows_the_schedules_that_cover_it(self):
        server, at = self.boot(name="web"), time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        self.boot(name="other")
        for api, name, scope in (
            (self.member, "own", {"names": ["web"]}),
            (self.member, "unrelated", {"names": ["other"]}),
            (self.api, "everything", {"all_projects": True}),
        ):
            fields = {"name": name, "kind": "snapshot", "resource": "server", "times": [at], "keep": {"last": 1}}
            schedule = api("POST", "os-schedules", {"schedule": fields | scope})["schedule"]["id"]
            self.addCleanup(api, "DELETE", f"os-schedules/{schedule}")
        table = self.user.get("servers", id=server, tab="backups").table("server-schedules")
        self.assertEqual([bool(table.row(name)) for name in ("own", "unrelated", "everything")], [True, False, True])
        page = self.user.click(table.row("everything"), "Open")
        self.assertEqual([page.main.control(title) for title in ("Run now", "Edit", "Pause", "Delete")], [None] * 4)
        self.assertEqual(page.errors, [])
        self.assertIn("Snapshots of servers by the operator", self.user.get("schedules").main.row("everything").text)
        self.assertEqual(self.api.new_user().send("GET", f"servers/{server}/os-schedules").status, 404)

    def test_tags(self):
        user, server = self.user, self.boot(name="tagged")
        page = user.do(user.get("servers", id=server), "Edit tags", tags=" web,, <b>two  words ")
        user.do(page, "Edit tags")
        self.assertCountEqual(self.member.server(server)["tags"], ["web", "<b>two  words"])
        self.assertEqual([bool(user.get("servers", tag=tag).row("tagged")) for tag in ("web", "db")], [True, False])
        for bad in ("a/b", "x" * 61):
            self.assertEqual(user.submit(user.click(page, "Edit tags"), tags=bad).status, 400)
        user.do(page, "Edit tags", tags="")
        self.assertEqual(self.member.server(server)["tags"], [])

    def test_a_load_balancer_in_one_form(self):
        user, networks = self.user, self.routed_network()
        chosen, other = (self.boot(name=name, networks=networks) for name in ("web", "other"))
        before = self.groups()
        for protocol, admitted in (("HTTP", "10.1.0.0/24"), ("TCP", "10.1.0.0/24"), ("UDP", None)):
            fields = {"servers": [chosen], "protocol": protocol, "member_port": "8080"}
            page = user.do(user.get("load-balancers"), "Create load balancer", **fields)
            self.assertIn("Floating IP 203.0.113.", page.text)
            self.assertIn("web 8080", user.click(page.table("pools"), f"{protocol} 80").row("web").text)
            (group,) = (group for group in self.groups() if group not in before)
            (rule,) = group["security_group_rules"]
            self.assertEqual((rule["port_range_max"], rule["remote_ip_prefix"]), (8080, admitted))
            counts = [len(self.member.ports(f"device_id={one}")[0]["security_groups"]) for one in (chosen, other)]
            self.assertEqual(counts, [2, 1])
            user.do(user.get(page.url).with_class("heading")[0], "Delete")
            self.assertEqual(self.groups(), before)
        page = user.do(user.get("load-balancers"), "Create load balancer", floating=[])
        self.assertIn("Floating IP 203.0.113.", user.do(page, "Add floating IP").text)

    def test_the_form_prefers_a_subnet_that_is_not_external(self):
        self.api.network(cidr="10.2.0.0/24")
        form = self.admin.get("load-balancers", action="create").form
        # Other tests leave subnets in this project, and their ids decide the order.
        subnets = self.api("GET", f"/networking/v2.0/subnets?project_id={self.api.project}")["subnets"]
        self.assertIn(self.public, [one["network_id"] for one in subnets])
        first = next(one for one in subnets if one["network_id"] != self.public and one["ip_version"] == 4)
        selected = [one.attributes["value"] for one in form.all("option") if "selected" in one.attributes]
        self.assertEqual(selected, [first["id"]])

    def test_a_refused_load_balancer_leaves_nothing(self):
        server, before = self.boot(networks=self.routed_network()), self.groups()
        self.api("PUT", f"{NETWORK}/quotas/{self.member.project}", {"quota": {"floatingip": 0}})
        form = self.user.click(self.user.get("load-balancers"), "Create load balancer")
        foreign = self.api.boot(self.image, flavorRef=self.small)
        for chosen, status in ((self.boot(), 400), (foreign, 404), (server, 409)):
            self.assertEqual(self.user.submit(form, servers=[chosen]).status, status)
        self.assertEqual(self.groups(), before)
        self.assertEqual(self.member.ports(f"device_id={server}")[0]["security_groups"], [before[0]["id"]])
        eventually(lambda: not self.member("GET", f"{BALANCING}/loadbalancers")["loadbalancers"], "it is gone", 120)

    def test_the_ssh_command_uses_the_saved_key(self):
        created = self.user.do(self.user.get("key-pairs"), "Create key pair", name="my key")
        server = self.boot(key_name="my key", networks=self.routed_network())
        card = self.user.get("servers", id=server).with_class("ssh")[0]
        self.assertIn("do not admit SSH", card.text)
        with tempfile.TemporaryDirectory() as home:
            key = pathlib.Path(home, "Downloads", created.control("Save as file")["data-save"])
            key.parent.mkdir()
            key.write_text(created.result)
            # With -G, ssh prints its settings and connects to nothing.
            script = 'ssh() { command ssh -TG "$@"; }; ' + next(card.all("code")).raw_text
            settings = subprocess.check_output(["sh", "-c", script], env={**os.environ, "HOME": home}, text=True)
            for line in (f"identityfile {key}", "user debian", f"hostkeyalias {server}"):
                self.assertIn(line, settings.splitlines())
            subprocess.run(["ssh-keygen", "-y", "-f", key], check=True, capture_output=True)
        rule = {"direction": "ingress", "protocol": "tcp", "port_range_min": 22, "port_range_max": 22}
        self.member.neutron("security_group_rule", security_group_id=self.groups()[0]["id"], **rule)
        self.assertNotIn("do not admit SSH", self.user.get("servers", id=server).text)
