"""What an import asks of its source for each object."""
# run.py: level=test part=s3

import collections
import os
import urllib.parse

from harness import s3
from harness.object_commands import CommandTestCase, Relay

OBJECTS = {"empty": b"", "small": os.urandom(4096), "tagged": b"t", "large": os.urandom((8 << 20) + 1)}


class ImportRequestTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.source = s3.Bucket(self.s3, f"{self.name}-old")
        self.source.create_bucket()
        for key, content in OBJECTS.items():
            self.source.put_object(Key=key, Body=content, Tagging="a=b" if key == "tagged" else "")
        self.relay = self.enterContext(Relay(self.store.port))
        keys = "".join(f"{name.lower()} = {self.variables[name]}\n" for name in self.variables if "ACCESS_KEY" in name)
        profile = f"[profile old]\nendpoint_url = http://127.0.0.1:{self.relay.server_port}\n{keys}"
        self.write({".aws/config": profile.encode()})

    def run_import(self):
        """Returns the requests for each key."""
        self.command("bucket", "import", self.name, "--from-profile", "old", "--from-bucket", f"{self.name}-old")
        self.assert_same(self.objects(), OBJECTS)
        self.assertEqual(self.bucket.get_object_tagging(Key="tagged")["TagSet"], [{"Key": "a", "Value": "b"}])
        requests = collections.defaultdict(list)
        for request in self.relay.requests:
            url = urllib.parse.urlsplit(request.path)
            if (key := url.path.rpartition("/")[2]) in OBJECTS:
                requests[key].append("tags" if "tagging" in url.query else request.command)
        return requests

    def test_a_small_object_comes_with_its_headers(self):
        requests = self.run_import()
        # A store with the Swift API is also asked whether the object is a manifest.
        self.assertEqual((requests["empty"], requests["small"]), (["GET", "tags"], ["GET", "tags", "HEAD"]))
        self.assertEqual(requests["large"][0], "HEAD")

    def test_minio_is_asked_only_for_tags_that_exist(self):
        def as_minio(request):
            response = request.forward()
            response.headers["Server"] = "MinIO"
            del response.headers["X-Trans-Id"]
            return response

        self.relay.inject(as_minio)
        requests = self.run_import()
        self.assertEqual((requests["small"], requests["tagged"]), (["GET"], ["GET", "tags"]))

    def test_bytes_that_were_damaged_on_the_way_are_read_again(self):
        damaged = []

        def damage_once(request):
            if request.command != "GET" or not request.path.partition("?")[0].endswith("/small") or damaged:
                return None
            damaged.append(request)
            return request.forward()._replace(body=bytes(4096))

        self.relay.inject(damage_once)
        self.assertEqual(self.run_import()["small"], ["GET", "tags", "HEAD", "tags", "HEAD", "GET"])
