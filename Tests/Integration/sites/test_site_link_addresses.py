"""A site link whose address leads to the wrong site."""
# run.py: level=test-all part=s3

import unittest

from harness.remotes import Site
from harness.sites import link
from harness.waiting import eventually
from sites.test_site_link import has


class AddressTests(unittest.TestCase):
    def test_a_site_does_not_take_itself_for_the_other(self):
        east, west = Site(self.addCleanup), Site(self.addCleanup)
        west.s3.create_bucket(Bucket="photos")
        west.s3.put_object(Bucket="photos", Key="o", Body=b"x")
        # As with `--own-url http://localhost:8080` on two hosts.
        result = link(east, west, "--enable-versioning", ports=(west.port, west.port), check=False)
        self.assertEqual(result.returncode, 1, result.stdout)
        self.assertIn("leads to the wrong site", result.stderr)
        link(east, west, "--enable-versioning")
        eventually(lambda: has(east.s3, "photos", "o"), "the object arrives", 90)
