"""Images in several storage policies, as OpenStack's own clients see them."""
# run.py: level=ci part=cloud

import os
import pathlib
import tempfile
import unittest

from harness.cloud_client import run_client
from harness.ringfort import ringfort
from harness.cloud import Cloud
from images.test_images import MIB, connect
from harness.waiting import eventually


class ImageStoreTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Cloud().start()
        cls.addClassCleanup(cls.store.remove)
        cls.cloud = connect(cls.store)
        cls.scratch = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ringfort-images-")))
        cls.disk = cls.scratch / "disk.raw"
        cls.disk.write_bytes(os.urandom(9 * MIB))
        # One that was there when there was nothing to choose.
        cls.first = cls.cloud.image.create_image("first", filename=str(cls.disk), disk_format="raw", container_format="bare")
        for name in ("deep", "safe"):
            ringfort("policy", "create", "--data", cls.store.data, name)

    def openstack(self, *arguments, status=0):
        done = run_client(arguments, {**os.environ, **self.store.variables()})
        self.assertEqual(done.returncode, status, f"openstack {arguments}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def wait(self, image, stores, cloud=None):
        def is_there():
            found = (cloud or self.cloud).image.get_image(image)
            return found.status == "active" and found.properties["stores"] == stores

        eventually(is_there, f"the image is in {stores}", 60)

    def same(self, image, *options):
        back = self.scratch / "back"
        self.openstack("image", "save", "--file", back, *options, image)
        self.assertEqual(back.read_bytes(), self.disk.read_bytes())
        back.unlink()

    def test_an_image_is_copied(self):
        listed = self.openstack("image", "stores", "list")
        for name in ("Policy-0", "deep", "safe"):
            self.assertIn(name, listed)
        self.openstack("image", "import", "first", "--method", "copy-image", "--store", "deep")
        self.wait(self.first, "Policy-0,deep")
        self.same("first", "--store-preference", "deep")
        self.openstack("image", "delete", "--store", "Policy-0", "first")
        self.wait(self.first, "deep")
        self.same("first")
        self.openstack("image", "delete", "--store", "deep", "first", status=1)

    def test_imports_reach_all_stores(self):
        wide = self.cloud.image.create_image("wide", disk_format="raw", container_format="bare")
        self.openstack("image", "stage", "wide", "--file", self.disk)
        self.openstack("image", "import", "wide", "--all-stores", "--disallow-failure")
        self.wait(wide, "Policy-0,deep,safe")
        self.same("wide")

    def test_a_killed_copy_goes_on(self):
        store = Cloud().start()
        self.addCleanup(store.remove)
        cloud = connect(store)
        ringfort("policy", "create", "--data", store.data, "deep", "--default")
        disk = self.scratch / "large"
        with open(disk, "wb") as file:
            file.truncate(300 * MIB)
        image = cloud.image.create_image("large", filename=str(disk), disk_format="raw", container_format="bare")
        cloud.image.import_image(image, method="copy-image", stores=["Policy-0"])
        self.assertEqual(cloud.image.get_image(image).properties["os_glance_importing_to_stores"], "Policy-0")
        store.kill()
        store.start()
        self.wait(image, "Policy-0,deep", cloud)
        eventually(lambda: [task.status for task in cloud.image.image_tasks(image)] == ["success"], "the task is over", 60)
        eventually(lambda: store.count("images", "leftover") == 0, "what was copied at first is gone", 60)


if __name__ == "__main__":
    unittest.main()
