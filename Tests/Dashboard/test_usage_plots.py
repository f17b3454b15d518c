"""The plots of a store's space after 100 days, in Chromium. Runs with `make test-dashboard`."""

import os
import pathlib
import unittest

from harness.barriers import run_workers, sync_replicas
from harness.browser import Browser
from harness.dashboard_client import Cloud
from harness.ringfort import ringfort, ringfort_json

MIB = 1 << 20
# Days ago, and the mebibytes of the version that is written then.
VERSIONS = ((100, 1), (60, 2), (20, 4), (0, 1))
LINES = """return [...document.querySelectorAll('.plot')].map((plot) => ({
    legend: [...plot.querySelectorAll('.legend span')].map((one) => one.innerText),
    start: plot.querySelector('figcaption span').innerText,
    heights: [...plot.querySelectorAll('polyline')].map((line) => [...line.points].slice(1).map(({y}) => 150 - y)),
    widths: [...plot.querySelectorAll('polyline')].map((line) => line.getBoundingClientRect().width),
}))"""


class UsageTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = cloud = Cloud()
        cls.addClassCleanup(cloud.remove)
        arguments = list(cloud.arguments)
        for days, size in VERSIONS:
            cloud.arguments = [*arguments, f"--clock-offset-ms={-days * 86_400_000}"]
            cloud.start()
            ringfort("clock", "confirm", "--data", cloud.data, check=False)
            admin = cloud.visitor()
            if days == VERSIONS[0][0]:
                admin.do(admin.get("buckets"), "Create bucket", name="photos", versions=True)
            admin.upload("photos/cat", os.urandom(size * MIB))
            sync_replicas(cloud)
            run_workers(cloud, "usage")
            if days:
                cloud.stop()
        admin.do(admin.get("space"), "Create access key")
        cls.browser = Browser(cloud.cloud_port)
        cls.addClassCleanup(cls.browser.close)
        cls.browser.sign_in("admin", cloud.credentials()["ST_KEY"])

    def tearDown(self):
        self.assertEqual(self.browser.errors(), [])

    def check_plots(self, name):
        self.browser.see("On disk (estimate)")
        if folder := os.environ.get("SCREENSHOTS"):
            self.browser.screenshot(pathlib.Path(folder, f"{name}.png"))
        sizes, on_disk = self.browser.run(LINES)
        self.assertEqual((sizes["legend"][1], on_disk["legend"][1]), ("Old versions 7 MiB", "Old versions 21 MiB"))
        self.assertEqual(sizes["start"], "90 d ago")
        # The axis ends at 8 MiB.
        old = [round(height * 8 / 150) for height in sizes["heights"][1]]
        self.assertEqual(old, [0] * 30 + [1] * 40 + [3] * 20 + [7])
        self.assertGreater(min(sizes["widths"]), 300)

    def test_a_project_and_its_bucket(self):
        self.browser.open("/dashboard/buckets")
        self.browser.click("Space")
        self.check_plots("project")
        self.browser.click("photos", "table a")
        self.browser.see("7 MiB (3), about 21 MiB on disk")
        self.check_plots("bucket")
        usage = ringfort_json("usage", "photos", "--data", self.cloud.data)
        self.assertEqual((len(usage["history"]), usage["growth_bytes"]), (91, 5 * MIB))

    def test_the_administrator(self):
        self.browser.open("/dashboard/store")
        self.browser.click("Space")
        self.check_plots("store")
        self.browser.command(self.browser.find("table a[href*=account-spaces]") + "/click")
        self.browser.click("photos", "table a")
        self.browser.see("7 MiB (3), about 21 MiB on disk")
        self.check_plots("bucket-of-account")


if __name__ == "__main__":
    unittest.main()
