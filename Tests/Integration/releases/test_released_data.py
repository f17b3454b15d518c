"""A data directory written by the first release opens whole. `released_data.py` recorded it."""
# run.py: level=test part=cloud

import json
import unittest

from harness import directory_dump, s3
from harness.cloud import Cloud
from harness.ringfort import call, free_port, ringfort
from harness.waiting import eventually

from releases import released_data as released


class ReleasedDataTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Cloud()
        cls.addClassCleanup(cls.store.remove)
        # Without a number the store would take the recorded port, which may be in use.
        cls.store.arguments[cls.store.arguments.index("--storage-port") + 1] = str(free_port())
        directory_dump.restore(released.FIXTURE.read_text(), cls.store.data)
        cls.recorded = cls.store.credentials()
        cls.store.start()
        cls.s3 = s3.connect(cls.store, cls.recorded["AWS_ACCESS_KEY_ID"], cls.recorded["AWS_SECRET_ACCESS_KEY"])
        cls.addClassCleanup(cls.s3.close)

    def read(self, bucket, key, **options):
        return self.s3.get_object(Bucket=bucket, Key=key, **options)["Body"].read()

    def test_objects_through_both_apis(self):
        listed = self.s3.list_objects_v2(Bucket="plain")["Contents"]
        self.assertEqual({o["Key"]: o["Size"] for o in listed}, {k: len(v) for k, v in released.OBJECTS.items()})
        for key, body in released.OBJECTS.items():
            found = self.s3.get_object(Bucket="plain", Key=key)
            self.assertEqual(found["Body"].read(), body)
            self.assertEqual((found["ContentType"], found["Metadata"]), ("text/x-old", {"color": "blue"}))
        swift = self.store.client(self.recorded["ST_USER"], self.recorded["ST_KEY"])
        self.assertEqual(swift("GET", "/plain/large").body, released.OBJECTS["large"])
        self.assertEqual(swift("GET", "/plain/deleted").status, 404)

    def test_the_bucket_policy_grants_what_it_did(self):
        self.assertEqual(call(self.store.port, "GET", "/plain/empty").status, 200)
        self.assertEqual(call(self.store.port, "GET", "/plain/large").status, 403)

    def test_versions(self):
        listing = self.s3.list_object_versions(Bucket="versions")
        self.assertEqual([marker["IsLatest"] for marker in listing["DeleteMarkers"]], [True])
        bodies = [self.read("versions", "page", VersionId=version["VersionId"]) for version in listing["Versions"]]
        self.assertEqual(bodies, released.VERSIONS[::-1])

    def test_a_multipart_object(self):
        self.assertEqual(self.read("multipart", "joined"), b"".join(released.PARTS))
        self.assertEqual(self.read("multipart", "joined", PartNumber=2), released.PARTS[1])

    def test_encrypted_objects(self):
        self.assertEqual(self.read("encrypted", "sse-s3"), released.SECRET)
        self.assertEqual(self.read("encrypted", "sse-c", **released.CUSTOMER_KEY), released.SECRET)

    def test_a_user_signs_in_and_writes(self):
        bob = self.store.client("acme:bob", "bobs-key")
        self.assertEqual([bob("PUT", "/new").status, bob("PUT", "/new/o", b"today").status], [201, 201])
        self.assertEqual(bob("GET", "/new/o").body, b"today")

    def test_a_project_member_downloads_their_image(self):
        headers = {"X-Auth-Token": released.carols_token(self.store)}
        (image,) = json.loads(call(self.store.cloud_port, "GET", "/image/v2/images", headers=headers).body)["images"]
        self.assertEqual((image["name"], image["status"]), ("seedling", "active"))
        answer = call(self.store.cloud_port, "GET", f"/image/v2/images/{image['id']}/file", headers=headers)
        self.assertEqual((answer.status, answer.body), (200, released.IMAGE))

    def test_every_replica_passes_verification(self):
        def verifies():
            return ringfort("verify", "--data", self.store.data, "AUTH_admin", check=False).returncode == 0

        # The cluster map learns the new storage port a moment after the start.
        eventually(verifies, "all replicas are intact", 60)


if __name__ == "__main__":
    unittest.main()
