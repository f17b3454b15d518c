"""Images that are kept in front of the store, as OpenStack's own clients see them."""
# run.py: level=ci part=cloud

import os
import pathlib
import tempfile
import time
import unittest

from harness.cloud_client import run_client
from harness.ringfort import ringfort
from harness.cloud import Cloud
from images.test_images import MIB, connect


class ImageCacheTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Cloud().start()
        cls.addClassCleanup(cls.store.remove)
        cls.cloud = connect(cls.store)
        cls.scratch = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ringfort-images-")))
        cls.disk = cls.scratch / "disk.raw"
        cls.disk.write_bytes(os.urandom(9 * MIB + 1000))

    def openstack(self, *arguments, status=0):
        done = run_client(arguments, {**os.environ, **self.store.variables()})
        self.assertEqual(done.returncode, status, f"openstack {arguments}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def wait(self, *names):
        """Until these are in the folder, and nothing else."""
        folder = self.store.data / "cloud/cache"
        for _ in range(300):
            if sorted(os.listdir(folder)) == sorted(names):
                return
            time.sleep(0.1)
        self.fail(f"{os.listdir(folder)} is in the folder, and not {names}")

    def test_images_are_cached(self):
        image = self.cloud.image.create_image("often", filename=str(self.disk), disk_format="raw", container_format="bare")
        self.openstack("cached", "image", "list", status=1)
        ringfort("settings", "set", "--data", self.store.data, "images.cache", "0.01")
        for _ in range(2):
            self.assertEqual(self.cloud.image.download_image(image).content, self.disk.read_bytes())
        self.wait(f"{image.id}.blocks")
        self.assertEqual(self.cloud.image.download_image(image).content, self.disk.read_bytes())
        self.assertRegex(self.openstack("cached", "image", "list"), f"{image.id}.*cached.*{self.disk.stat().st_size}.* 1 ")
        self.store.kill()
        self.store.start()
        self.wait(f"{image.id}.blocks")
        self.openstack("cached", "image", "delete", "often")
        self.wait()
        self.openstack("cached", "image", "queue", "often")
        self.wait(f"{image.id}.blocks")
        self.openstack("cached", "image", "clear", "--cache")
        self.wait()
        self.openstack("cached", "image", "queue", "often")
        self.wait(f"{image.id}.blocks")
        # There is room for one of them.
        other = self.cloud.image.create_image("other", filename=str(self.disk), disk_format="raw", container_format="bare")
        self.openstack("cached", "image", "queue", "other")
        self.wait(f"{other.id}.blocks")
        ringfort("settings", "unset", "--data", self.store.data, "images.cache")
        self.wait()


if __name__ == "__main__":
    unittest.main()
