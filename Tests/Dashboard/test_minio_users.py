"""The root user of `minio server` and a user with one folder, in Chromium. Runs with `make test-dashboard`."""

import os
import unittest
import urllib.request
import zipfile

from harness.browser import ENTER, Browser
from harness.minio_console import ROOT, ROOT_PASSWORD, SECRET, ConsoleStore, home_policy
from harness.operating import s3_client
from harness.waiting import eventually


class MinIOUserTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = ConsoleStore(cls.addClassCleanup)
        cls.browser = Browser(cls.store.console_port)
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.browser.devtools("Network.clearBrowserCookies")

    def tearDown(self):
        self.assertEqual(self.browser.errors(), [])

    def results(self):
        self.browser.find("textarea[readonly]")
        return self.browser.run("return [...document.querySelectorAll('textarea[readonly]')].map((one) => one.value)")

    def test_the_root_user_adds_a_user(self):
        browser, bucket = self.browser, self.store.add_bucket({"team/bea/note": b"hers"})
        browser.sign_in(ROOT, ROOT_PASSWORD)
        links = browser.run("return [...document.querySelectorAll('nav div a')].map((link) => link.innerText)")
        self.assertEqual(links, ["Overview", "Buckets", "Keys and secrets", "Users and policies", "Disks and usage"])
        browser.click("Users and policies")
        browser.click("Policies")
        browser.click("Create policy")
        browser.fill(name="homes", document=home_policy(bucket))
        browser.click("Create policy", "button")
        browser.see("Created homes.")
        browser.click("Users")
        browser.click("Create user")
        browser.fill(name="bea", secretKey=SECRET, repeated=SECRET)
        browser.click("homes", "label")
        browser.click("Create user", "button")
        browser.see("Created bea.")
        client = s3_client(self.store.port, "bea", SECRET)
        self.assertEqual(client.get_object(Bucket=bucket, Key="team/bea/note")["Body"].read(), b"hers")
        browser.click("Disks and usage")
        browser.see("Devices")
        browser.click("Usage")
        browser.see(bucket)

    def test_a_user_works_in_their_folder(self):
        browser, scratch, bucket = self.browser, self.store.scratch, self.store.add_bucket({"top": b"not theirs"})
        name = self.store.add_user(home_policy(bucket))
        files = {"small.txt": b"hello", "large.bin": os.urandom(33 << 20)}
        for file, content in files.items():
            (scratch / file).write_bytes(content)
        browser.sign_in(name, SECRET)
        for folder in (bucket, "team", name):
            browser.click(folder, "table a")
        browser.see("No objects")
        browser.type("[data-folder] input[multiple]", "\n".join(str(scratch / file) for file in files))
        browser.see("Uploaded 2 files.")

        browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(scratch))
        browser.command(browser.find(".heading [popovertarget]") + "/click")
        browser.click("Download as zip")
        eventually((scratch / f"{name}.zip").exists, "the folder has been downloaded")
        with zipfile.ZipFile(scratch / f"{name}.zip") as archive:
            self.assertTrue({file: archive.read(f"{name}/{file}") for file in files} == files)

        browser.open(f"objects?id={bucket}/team/{name}/small.txt")
        browser.click("Share")
        browser.click("Share", "dialog button")
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.results()[0]) as response:
            self.assertEqual(response.read(), b"hello")

        browser.open("account")
        browser.click("Create access key")
        browser.fill(name="laptop" + ENTER)
        client = s3_client(self.store.port, *self.results())
        self.assertEqual(client.list_objects_v2(Bucket=bucket, Prefix=f"team/{name}/")["KeyCount"], 2)
        self.store.change(f"store-users?action=disable&id={name}")
        browser.open("buckets")
        browser.see("Sign in to Ringfort")
