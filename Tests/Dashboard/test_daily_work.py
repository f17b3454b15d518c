"""A member's tasks in Chromium, on simulated guests. Runs with `make test-dashboard`, a part of `make test-all`."""

import pathlib
import unittest

from harness import isolation
from harness.browser import ENTER, Browser
from harness.compute_api import ComputeAPI
from harness.network_hosts import EXTERNAL_NETWORK
from harness.waiting import eventually
from orchestration.test_stack_servers import SimulatedHypervisor

EXAMPLES = pathlib.Path(__file__).parents[2] / "Documentation/examples/stacks"
MAIN = """heat_template_version: 2021-04-16
resources:
  part:
    type: lib/part.yaml
outputs:
  text: {value: {get_attr: [part, text]}}
"""
PART = """heat_template_version: 2021-04-16
parameters:
  word: {type: string}
outputs:
  text: {value: {list_join: [" ", [{get_param: word}, {get_file: "../notes/my note.txt"}]]}}
"""


def setUpModule():
    isolation.enter()


class DailyWorkTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = SimulatedHypervisor("--external-network", EXTERNAL_NETWORK)
        cls.addClassCleanup(cls.cloud.remove)
        cls.admin = ComputeAPI(cls.cloud.start(), cls.cloud.cloud_port)
        cls.image = cls.admin.public_image(name="debian", os_distro="debian", os_shutdown_timeout="0")
        eventually(lambda: cls.admin("GET", "os-hypervisors")["hypervisors"], "the host has registered")
        cls.browser = Browser(cls.cloud.cloud_port)
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.member = self.admin.new_user()
        self.browser.devtools("Network.clearBrowserCookies")
        self.browser.sign_in(self.member.name, "secret")

    def tearDown(self):
        self.assertEqual(self.browser.errors(), [])

    def open_dialog(self, title):
        self.browser.click(title)
        self.browser.find("dialog[open] h2, h2#form-title")

    def test_sorting_and_shutting_off_several_servers(self):
        browser = self.browser
        servers = [self.member.boot(self.image, name=name) for name in ("b", "a", "c")]
        browser.open("/")
        browser.see("3 of 3 running")
        browser.click("Servers", "#navigation a")
        browser.click("Name")
        browser.find("th[aria-sort]")
        self.assertEqual(
            browser.run("return [...document.querySelectorAll('.select + td')].map((cell) => cell.innerText)"),
            list("abc"),
        )
        for name in "ab":
            browser.click(None, f"[aria-label='Select {name}']")
        browser.click("Shut off selected")
        browser.see("a\nb", ".names")
        browser.click("Shut off")
        browser.see("Shutting off 2 servers")
        states = [self.member.settle(server, None)["status"] for server in servers]
        self.assertEqual(states, ["SHUTOFF", "SHUTOFF", "ACTIVE"])
        browser.open(f"servers?id={servers[0]}&tab=console")
        browser.see("Waiting for the server to run")
        browser.click("Summary")
        browser.find("dl")
        browser.click("Start")
        browser.see("Active", ".title")

    def test_the_manuals_stack_from_its_two_files(self):
        browser = self.browser
        browser.open("stacks")
        self.open_dialog("Create stack")
        browser.type(".files [multiple]", f"{EXAMPLES / 'web-server.yaml'}\n{EXAMPLES / 'web.yaml'}")
        browser.see("Template: web.yaml\nFiles: web-server.yaml", ".files")
        browser.click("Create stack")
        browser.find("[role=alert]")
        browser.see("Files: web-server.yaml", ".files")
        browser.fill(parameters="image=debian")
        browser.click("Create stack")
        browser.see("Create complete", ".title")
        self.assertEqual(len(self.member("GET", "servers")["servers"]), 2)

        changed = self.cloud.scratch / "web-server.yaml"
        changed.write_text((EXAMPLES / "web-server.yaml").read_text().replace("port: 80", "port: 8080"))
        self.open_dialog("Update")
        browser.type(".files [multiple]", changed)
        browser.see("Files: web-server.yaml", ".files")
        browser.click("Preview changes")
        browser.see("member (OS::Octavia::PoolMember)", ".loss")
        browser.click("Update")
        browser.see("Update complete", ".title")

    def test_a_stack_from_a_folder_as_windows_saves_it(self):
        browser, folder = self.browser, self.cloud.scratch / "site"
        files = {
            "main.yaml": MAIN.replace("\n", "\r\n").encode("utf-8-sig"),
            "other.yaml": MAIN.encode(),
            "env.yaml": b"parameter_defaults:\n  word: hello\n",
            "lib/part.yaml": PART.encode(),
            "notes/my note.txt": "café".encode("utf-16"),
            "logo.png": b"\x89PNG\xff",
        }
        for name, contents in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(contents)
        browser.open("stacks")
        self.open_dialog("Create stack")
        browser.type(".files [webkitdirectory]", folder)
        browser.click("site/main.yaml")
        browser.see("Environment: site/env.yaml", ".files")
        browser.type("[name=stack_name]", ENTER)
        browser.see("hello café", "main")

    def test_the_navigation_fits_a_laptop(self):
        browser = self.browser
        browser.devtools("Network.clearBrowserCookies")
        browser.sign_in("admin", self.cloud.credentials()["ST_KEY"])
        browser.resize(1366, 650)
        self.addCleanup(browser.resize, 1280, 800)
        self.assertLessEqual(browser.run("return document.getElementById('navigation').scrollHeight"), 650)
        titles = browser.run("return [...document.querySelectorAll('#navigation a')].map((link) => link.innerText)")
        self.assertEqual(len(titles), len(set(titles)))

    def test_only_use_is_reported(self):
        browser = self.browser
        count = "return performance.getEntriesByName(location.origin + '/dashboard/session').length"
        browser.open("volumes")
        browser.run("return reportUse()")
        self.assertEqual(browser.run(count), 0)
        browser.press("x")
        browser.run("return reportUse()")
        browser.wait(lambda: browser.run(count) == 1, "the key is reported")
