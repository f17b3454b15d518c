"""The dashboard's scripts in headless Chromium. Runs with `make test-dashboard`, a part of `make test-all`."""

import random
import unittest
import urllib.parse

from browser import Browser
from dashboard_client import MARKUP, Cloud
from ringfort import call

DROP = """const transfer = new DataTransfer();
    transfer.items.add(new File([arguments[1]], arguments[0], {type: arguments[2]}));
    document.body.dispatchEvent(new DragEvent("drop", {dataTransfer: transfer, bubbles: true, cancelable: true}));"""


class BrowserTestCase(unittest.TestCase):
    @classmethod
    def open_browser(cls, cloud):
        cls.cloud, cls.admin = cloud, cloud.visitor()
        cls.browser = Browser(cloud.cloud_port)
        cls.addClassCleanup(cls.browser.close)
        cls.browser.sign_in("admin", cloud.credentials()["ST_KEY"])

    def tearDown(self):
        self.assertEqual(self.browser.errors(), [])


class StorageTests(BrowserTestCase):
    @classmethod
    def setUpClass(cls):
        cloud = Cloud()
        cls.addClassCleanup(cloud.remove)
        cls.open_browser(cloud.start())

    def test_upload_share_and_delete(self):
        browser, album = self.browser, self.cloud.scratch / "album"
        (album / "inner").mkdir(parents=True)
        (album / "inner/small.txt").write_text("small")
        large = random.Random(2).randbytes(33 << 20)
        (self.cloud.scratch / "large.bin").write_bytes(large)
        browser.open("")
        browser.click(None, ".shortcuts a[href*=buckets]")
        browser.fill(name="a/b")
        browser.click("Create bucket")
        browser.see("It cannot contain /", "dialog")
        browser.fill(name="photos")
        browser.click("Create bucket")
        browser.see("Drop files")
        browser.type("[type=file][multiple]", self.cloud.scratch / "large.bin")
        browser.see("33 MiB", "main")
        browser.type("[webkitdirectory]", album)
        browser.see("album", "main")
        browser.run(DROP, "page.html", "<script>document.title = 'ran'</script>", "text/html")
        browser.see("page.html", "main")
        download = self.admin.get("download", id="photos/large.bin")
        self.assertEqual(download.body, large)
        self.assertRegex(self.admin.get("objects", id="photos/large.bin").text, "ETag .?[0-9a-f]{32}-3")
        self.assertEqual(self.admin.get("download", id="photos/album/inner/small.txt").body, b"small")

        browser.click("page.html")
        browser.see("<script>", "main")
        browser.click("Share")
        browser.see("The link works for", "dialog")
        browser.click("Share")
        browser.see("Anyone with this link", "dialog")
        link = urllib.parse.urlsplit(browser.run("return document.querySelector('dialog textarea').value"))
        self.assertEqual(call(link.port, "GET", f"{link.path}?{link.query}").status, 200)
        browser.click("Done")
        browser.click("photos")
        browser.click(None, "[data-all]")
        browser.click("Delete selected")
        browser.see("album\nlarge.bin\npage.html", "dialog")
        browser.click("Delete")
        browser.see("No objects")

    def test_an_image_and_a_volume_change_state_without_a_reload(self):
        browser, disk = self.browser, self.cloud.scratch / "tiny.img"
        disk.write_bytes(b"\1" * 4096)
        browser.open("images")
        browser.click("Upload image")
        browser.type("dialog [type=file]", disk)
        browser.wait(lambda: browser.run("return document.querySelector('[name=disk_format]').value") == "raw", "raw")
        browser.click("Upload image")
        browser.see("Active", "main")
        browser.see("tiny", "main")
        browser.open("volumes")
        self.admin.do(self.admin.get("volumes"), "Create volume", name=MARKUP, size="1")
        browser.see("Available", "main")
        browser.see(MARKUP, "main")
        browser.click(None, "td .more")
        browser.click("Delete")
        browser.see(MARKUP, "dialog")
        browser.click("Delete")
        browser.see("No volumes")

    def test_no_page_is_wider_than_a_phone(self):
        self.admin.do(self.admin.get("groups"), "Create group", name="w" * 64, description=MARKUP)
        self.browser.resize(360, 740)
        self.addCleanup(self.browser.resize, 1280, 800)
        for page in self.admin.crawl():
            if page.children:
                self.browser.open(page.url)
                self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), 360, page.url)
