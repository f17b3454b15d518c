"""The dashboard's panels for servers, networks and stacks, with libvirt's test driver as the hypervisor."""

import unittest

from compute_api import DEADLINE_SECONDS, SIMULATED_HOST
from dashboard_client import MARKUP, Cloud, check_pages
from test_join import eventually


class ServerTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = Cloud(prefix=SIMULATED_HOST)
        cls.addClassCleanup(cls.cloud.remove)
        cls.admin = admin = cls.cloud.start().visitor()
        image = {"name": "base", "disk_format": "raw", "visibility": "Everyone", "file": b"boot" * 1024}
        admin.do(admin.get("images"), "Upload image", **image)

    def setUp(self):
        admin, name = self.admin, self.id().rsplit(".", 1)[1][:60]
        self.project_page = admin.do(admin.get("projects"), "Create project", name=name)
        admin.do(admin.get("users"), "Create user", name=name, password="pw", project=name)
        self.user = self.cloud.visitor(name, "pw")

    def wait(self, page, state, visitor=None):
        """The page of a resource, once it shows this state."""

        def check():
            fresh = (visitor or self.user).get(page.url)
            return fresh if fresh.with_class("title")[0].text.endswith(state) else None

        return eventually(check, f"{page.url} shows {state}", DEADLINE_SECONDS)

    def wait_for_row(self, url, cell, text=""):
        def check():
            row = self.user.get(url).row(cell)
            return row if row and text in row.text else None

        return eventually(check, f"{url} has {cell} {text}", DEADLINE_SECONDS)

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

    def test_every_page_with_names_full_of_markup(self):
        self.launch(name=MARKUP, metadata=f"key={MARKUP}")
        self.assertIn("/dashboard/servers?action=resize", " ".join(check_pages(self, self.user)))
