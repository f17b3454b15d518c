"""What the features and the client of the Swift API make of objects that were sent in parts."""
# run.py: level=test part=s3

import os
import subprocess
import unittest

from harness.ringfort import CLIENT
from harness.s3 import S3TestCase
from harness.uploads import PART, Upload


class PartsTests(S3TestCase):
    def upload(self, key):
        """Its bytes."""
        upload, bodies = Upload(self.bucket, key), [os.urandom(PART), os.urandom(1000)]
        for number, body in enumerate(bodies, 1):
            upload.send(number, body)
        upload.complete()
        return b"".join(bodies)

    def archive(self, header):
        """The path of the container that has the versions from now on."""
        name = f"{self.name}-archive"
        self.assertEqual(self.client("PUT", f"/{name}").status, 201)
        self.assertEqual(self.client("POST", self.container, headers={header: name}).status, 204)
        return f"/{name}"

    def test_an_archived_version_outlives_its_container(self):
        archive = self.archive("X-History-Location")
        body = self.upload("o")
        self.assertEqual(self.client("DELETE", self.container + "/o").status, 204)
        self.assertEqual(self.client("DELETE", self.container).status, 204)
        version, _mark = self.client("GET", archive).body.decode().split()
        found = self.client("GET", f"{archive}/{version}")
        self.assertEqual((found.status, found.body == body), (200, True))

    def test_a_restored_version_outlives_the_archive(self):
        archive = self.archive("X-Versions-Location")
        body = self.upload("o")
        self.put("o", b"newer")
        self.assertEqual(self.client("DELETE", self.container + "/o").status, 204)
        self.assertEqual(self.client("DELETE", archive).status, 204)
        self.assertTrue(self.get("o") == body)

    def test_it_is_the_completion_that_archives(self):
        archive = self.archive("X-History-Location")
        self.put("o", b"first")
        upload = Upload(self.bucket, "o")
        upload.send(1, b"third")
        self.assertEqual(self.client("GET", archive).body, b"")
        self.put("o", b"second")
        upload.complete()
        versions = self.client("GET", archive).body.decode().split()
        self.assertEqual([self.client("GET", f"{archive}/{name}").body for name in versions], [b"first", b"second"])

    def test_the_client_replaces_one(self):
        self.upload("o")
        command = [CLIENT, "upload", "--object-name", "o", self.name, "/etc/passwd"]
        done = subprocess.run(command, env=self.store.credentials(), capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        self.assertNotIn("-", self.bucket.head_object(Key="o")["ETag"])

    def test_the_longest_key(self):
        key = "k" * 1024
        body = self.upload(key)
        self.assertTrue(self.get(key) == body)
        self.assertEqual(self.keys(), [key])


if __name__ == "__main__":
    unittest.main()
