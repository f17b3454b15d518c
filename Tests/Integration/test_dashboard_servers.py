"""The dashboard's panels for servers, networks and stacks, with libvirt's test driver as the hypervisor."""

import unittest

from compute_api import DEADLINE_SECONDS, SIMULATED_HOST
from dashboard_client import MARKUP, Cloud, check_pages
from mode import full_only
from test_join import eventually


class ServerTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = Cloud(prefix=SIMULATED_HOST)
        cls.addClassCleanup(cls.cloud.remove)
        cls.admin = admin = cls.cloud.start().visitor()
        image = {"name": "base", "disk_format": "raw", "visibility": "Everyone", "file": b"boot" * 1024}
        admin.do(admin.get("images"), "Upload image", **image)
        admin.do(admin.get("networks"), "Create network", name="public", cidr="203.0.113.0/24", external="on")

    def setUp(self):
        admin, name = self.admin, self.id().rsplit(".", 1)[1][:60]
        self.project_page = admin.do(admin.get("projects"), "Create project", name=name)
        admin.do(admin.get("users"), "Create user", name=name, password="pw", project=name)
        self.user = self.cloud.visitor(name, "pw")

    def wait(self, page, state):
        """The page of a resource, once it shows this state."""

        def check():
            fresh = self.user.get(page.url)
            return fresh if fresh.with_class("title")[0].text.endswith(state) else None

        return eventually(check, f"{page.url} shows {state}", DEADLINE_SECONDS, pause=0.3)

    def wait_for_row(self, url, cell, text=""):
        def check():
            row = self.user.get(url).row(cell)
            return row if row and text in row.text else None

        return eventually(check, f"{url} has {cell} {text}", DEADLINE_SECONDS, pause=0.3)

    def launch(self, **fields):
        return self.wait(self.user.do(self.user.get("servers"), "Launch server", **fields), "Active")

    def test_the_defaults_launch_a_server_and_every_action_works(self):
        user, page = self.user, self.launch()
        steps = [
            ("Pause", "Paused"), ("Unpause", "Active"), ("Suspend", "Suspended"), ("Resume", "Active"),
            ("Reboot", "Active"), ("Hard reboot", "Active"), ("Shut off", "Shutoff"), ("Start", "Active"),
            ("Rescue", "Rescue"), ("End rescue", "Active"), ("Shelve", "Shelved offloaded"), ("Unshelve", "Active"),
            ("Resize", "Verify resize"), ("Revert resize", "Active"), ("Resize", "Verify resize"),
            ("Confirm resize", "Active"), ("Rebuild", "Active"), ("Save as image", "Active"), ("Lock", "Active"),
            ("Unlock", "Active"), ("Edit", "Active"),
        ]  # fmt: skip
        for title, state in steps:
            fields = {"flavorRef": "m1.medium"} if title == "Resize" else {}
            page = self.wait(user.do(page.with_class("heading")[0], title, **fields), state)
        self.assertIn("m1.medium: 2 vCPU, 4 GiB memory", page.text)
        self.assertIsNotNone(page.row("rebuild"))
        self.assertIn("vCPUs 2 of", user.get("").text)
        self.assertIn("/console?token=", user.do(user.click(page, "Console"), "Link to the screen").result)
        self.assertEqual(user.post(page.url + "&action=start").status, 409)
        self.assertEqual(user.do(page, "Delete").url, "/dashboard/servers")
        eventually(lambda: "No servers" in user.get("servers").text, "the server is gone", DEADLINE_SECONDS)

    def test_volumes_and_key_pairs(self):
        user = self.user
        self.assertIn("PRIVATE KEY", user.do(user.get("key-pairs"), "Create key pair", name="mine").result)
        refused = user.submit(user.click(user.get("key-pairs"), "Import public key"), name="bad", public_key="x")
        self.assertEqual(refused.status, 400)
        page = self.launch(name="web", user_data="#cloud-config\r\n", metadata="role=web")
        self.assertIn("Key pair mine", page.text)
        self.assertIn("role=web", page.text)
        user.do(user.get("volumes"), "Create volume", name="data", size="1")
        user.do(self.wait_for_row("volumes", "data", "Available"), "Attach")
        self.wait_for_row("volumes", "data", "In use 1 GiB web")
        user.do(self.wait_for_row(page.url, "data"), "Detach")
        self.wait_for_row("volumes", "data", "Available")
        user.do(user.get(page.url), "Attach volume")
        user.do(self.wait_for_row("volumes", "data", "In use"), "Detach")
        self.wait_for_row("volumes", "data", "Available")
        self.assertIn("No key pairs", user.do(user.get("key-pairs"), "Delete").text)

    def test_flavors_hosts_and_quotas(self):
        admin = self.admin
        admin.do(admin.get("flavors"), "Create flavor", name="custom", ram="256", disk="1")
        admin.do(admin.get("flavors").row("custom"), "Add extra specs", extra_specs="a:b=c")
        self.assertIn("256 MiB 1 GiB Yes a:b=c", admin.get("flavors").row("custom").text)
        self.assertIn("Disabled", admin.do(admin.get("hosts"), "Disable", disabled_reason="repair").text)
        failed = self.wait(self.user.do(self.user.get("servers"), "Launch server", flavorRef="custom"), "Error")
        self.assertIn("No valid host", failed.text)
        admin.do(admin.get("hosts"), "Enable")
        admin.do(self.project_page, "Edit compute quotas", instances="0")
        refused = self.user.submit(self.user.click(self.user.get("servers"), "Launch server"), name="kept")
        self.assertRegex(refused.errors[0], "(?i)quota")
        self.assertIn("kept", [field["value"] for field in refused.all("input")])

    def test_networks_routers_and_floating_addresses(self):
        user = self.user
        refused = user.submit(user.click(user.get("networks"), "Create network"), name="half", cidr="10.0.0.300/24")
        self.assertEqual([field["name"] for field in refused.all("input") if field["aria-invalid"]], ["cidr"])
        self.assertIsNone(user.get("networks").row("half"))
        router = user.do(user.get("routers"), "Create router", name="edge")
        user.do(user.get("networks"), "Create network", name="private", router="edge", dns_nameservers="10.9.9.9")
        server = self.launch(name="web")
        self.assertIn("Addresses 192.168.10.", server.text)
        self.assertIn("web now has 203.0.113.", user.do(server, "Add floating IP").message)
        for title in ("Disassociate", "Associate", "Release"):
            user.do(user.get("floating-ips"), title)
        drawing = user.get("topology").with_class("topology")[0]
        self.assertEqual({name.text for name in drawing.all("title")}, {"public", "edge", "private", "web"})
        self.assertEqual(len(drawing.with_class("wire")), 3)

        user.do(user.get("networks"), "Create network", name="second", cidr="")
        second = user.do(user.click(user.get("networks"), "second"), "Create subnet", cidr="10.2.0.0/24")
        user.do(user.do(second, "Create port", ip_address="10.2.0.9").row("10.2.0.9"), "Delete")
        user.do(user.do(user.get(router.url), "Connect subnet", subnet_id="10.2.").row("second"), "Disconnect")
        user.do(server, "Attach interface", net_id="second")
        self.wait(server, "Active")
        user.do(self.wait_for_row(server.url, "second"), "Detach")
        eventually(lambda: not user.get(server.url).row("second"), "the interface is gone", DEADLINE_SECONDS)
        self.assertNotIn("public", user.do(user.get(router.url), "Edit", network_id="None").main.text)
        self.assertIn("public", user.do(user.get(router.url), "Edit", network_id="public").main.text)
        self.admin.do(self.project_page, "Edit network quotas", network="7")
        self.assertIn("Networks 2 of 7", user.get("").text)

    def test_security_groups_and_load_balancers(self):
        user = self.user
        group = user.do(user.get("security-groups"), "Create security group", name="web")
        user.do(group, "Allow a service", service="SSH")
        user.do(group, "Allow a service", service="Ping")
        page = user.do(group, "Add rule", protocol="UDP", port_range_min="53", remote_group_id="web")
        self.assertIn("udp 53–53 web", page.row("udp").text)
        self.assertIsNone(user.do(page.row("22–22"), "Delete").row("tcp"))
        user.do(user.get("networks"), "Create network", name="private")
        chosen = [group.url.rsplit("=", 1)[1]]
        server = self.launch(security_groups=chosen)
        self.assertIsNotNone(user.do(server.row("private"), "Edit security groups").row("web"))
        balancer = user.do(user.get("load-balancers"), "Create load balancer", name="front")
        pool = user.do(balancer, "Add listener", protocol_port="443")
        user.do(pool, "Add member", address="192.168.10.50")
        self.assertIn("Health checks Yes", user.do(pool, "Check health").text)
        user.do(user.get(pool.url).row("192.168.10.50"), "Remove")
        user.do(user.get(balancer.url).with_class("heading")[0], "Delete")
        eventually(lambda: "No load balancers" in user.get("load-balancers").text, "it is gone", DEADLINE_SECONDS)

    @full_only
    def test_stacks(self):
        user = self.user
        form = user.click(user.get("stacks"), "Create stack")
        refused = user.submit(form, template="resources: [")
        self.assertEqual((refused.status, refused.result), (400, "resources: ["))
        page = user.submit(form, template=form.control("Use the example")["data-example"])
        page = self.wait(page, "Create complete")
        self.assertIn(user.get("volumes").row("1 GiB")["data-key"], page.row("volume").text)
        form = user.click(user.get(page.url), "Update")
        page = self.wait(user.submit(form, template=form.result.replace('"size": 1', '"size": 2')), "Update complete")
        self.assertIsNotNone(user.get("volumes").row("2 GiB"))
        for title in ("Check", "Suspend", "Resume"):
            page = self.wait(user.do(user.get(page.url), title), f"{title} complete")
        check_pages(self, user)
        user.do(page, "Delete")
        eventually(lambda: "No stacks" in user.get("stacks").text, "the stack is gone", DEADLINE_SECONDS)

    def test_every_page_with_names_full_of_markup(self):
        user = self.user
        user.do(user.get("routers"), "Create router", name=MARKUP)
        user.do(user.get("networks"), "Create network", name=MARKUP, router=MARKUP)
        user.do(user.get("security-groups"), "Create security group", name=MARKUP, description=MARKUP)
        user.do(user.get("floating-ips"), "Allocate floating IP", description=MARKUP)
        user.do(user.do(user.get("load-balancers"), "Create load balancer", name=MARKUP), "Add listener")
        self.launch(name=MARKUP, metadata=f"key={MARKUP}")
        self.assertIn("/dashboard/servers?action=resize", " ".join(check_pages(self, self.user)))
