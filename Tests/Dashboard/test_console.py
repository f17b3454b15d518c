"""A real guest, launched and used in Chromium. Runs with `make test-dashboard`, a part of `make test-all`."""

import isolation
import test_browser
from browser import ENTER, SHIFT, TAB
from dashboard_client import Cloud
from guests import BOOT_SECONDS, GUEST
from network_hosts import clean_host

BRIGHT_PIXELS = """const canvas = document.querySelector("#screen canvas");
    return canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data
        .filter((value, index) => index % 4 === 0 && value > 100).length"""


def setUpModule():
    isolation.enter()


class ConsoleTests(test_browser.BrowserTestCase):
    @classmethod
    def setUpClass(cls):
        cloud = Cloud("--hypervisor", "--virt-type", "qemu")
        cls.addClassCleanup(cloud.remove)
        cls.addClassCleanup(clean_host, cloud)
        cls.open_browser(cloud.start())

    def type_line(self, selector, line):
        self.browser.type(selector, line + ENTER)

    def test_launch_type_attach_and_delete(self):
        browser, admin = self.browser, self.admin
        admin.do(admin.get("volumes"), "Create volume", name="data", size="3")
        admin.do(admin.get("key-pairs"), "Create key pair", name="key")
        browser.open("images")
        browser.click("Upload image")
        browser.type("dialog [type=file]", GUEST / "guest.qcow2")
        browser.click("Upload image")
        browser.see("Active", "main")
        browser.click("Overview")
        browser.click(None, ".shortcuts a[href*=servers]")
        browser.see("Flavor", "dialog")
        browser.click("Launch server")
        browser.see("guest: ready", ".log", BOOT_SECONDS)
        browser.click("Attach volume")
        browser.see("data (3 GiB)", "dialog")
        browser.click("Attach volume")
        browser.see("/dev/vdb", "main")

        browser.click("Console")
        browser.see("Connected", "#console-state")
        browser.wait(lambda: browser.run(BRIGHT_PIXELS) > 100, "the screen shows text")
        before = browser.run(BRIGHT_PIXELS)
        browser.type("#screen canvas", "typed")
        browser.wait(lambda: browser.run(BRIGHT_PIXELS) > before + 50, "the screen echoes the keys")
        browser.type("#screen canvas", SHIFT + TAB)
        self.assertEqual(browser.focused(), "Full screen")

        browser.click("Serial")
        browser.see("Connected", "#console-state")
        for line, prompt in (("", "login:"), ("root", "Password:"), ("guest", "#")):
            self.type_line("#screen", line)
            browser.see(prompt, "#screen")
        self.type_line("#screen", 'until [ -e /dev/vdb ]; do sleep 1; done; echo "<b>$(cat /sys/block/vdb/size)"')
        browser.see(f"<b>{3 << 21}", "#screen")

        browser.click("Servers")
        browser.click(None, "td .more")
        browser.click("Delete")
        browser.see("own disks", "dialog")
        browser.click("Delete")
        browser.see("No servers")
