"""What an account or a container may hold, as its owner or a reseller says."""
# run.py: level=test part=store

import base64
import json
import unittest

from harness import raw
from harness.barriers import sync_replicas
from harness.ringfort import StoreTestCase, call
from clusters.test_reaper import add_user, until
from swift_api import test_archives


class QuotaTests(StoreTestCase):
    def put(self, name, size, path=None):
        return self.client("PUT", f"{path or self.container}/{name}", bytes(size)).status

    def test_container(self):
        quota = {"X-Container-Meta-Quota-Bytes": "100", "X-Container-Meta-Quota-Count": "2"}
        self.assertEqual(self.client("POST", self.container, headers=quota).status, 204)
        self.assertEqual(self.put("a", 101), 413)
        self.assertEqual(self.put("a", 60), 201)
        self.assertEqual(self.put("b", 41), 413)
        self.assertEqual(self.put("b", 40), 201)
        # As long as each replica has missed another row, it is the count of one of them.
        sync_replicas(self.store)
        self.assertEqual(self.put("c", 0), 413)
        copy = self.client("COPY", f"{self.container}/a", headers={"Destination": f"{self.container[1:]}/c"})
        self.assertEqual(copy.status, 413)
        self.assertEqual(self.client("DELETE", f"{self.container}/a").status, 204)
        self.assertEqual(self.put("c", 60), 201)
        self.assertEqual(self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "x"}).status, 400)

    def extract(self, client, path, count, size):
        """The number of files that an archive has stored."""
        archive = test_archives.ArchiveTests.tar([(f"file{number}", bytes(size)) for number in range(count)])
        report = json.loads(client("PUT", f"{path}?extract-archive=tar", archive, {"Accept": "application/json"}).body)
        self.assertEqual({status[:3] for _, status in report["Errors"]}, {"413"})
        return report["Number Files Created"]

    def test_a_chunked_body_counts_with_its_real_size(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "600000"})
        url, token = f"{self.client.account}{self.container}/o", {"X-Auth-Token": self.client.token}
        for size, status, names in (600_001, 413, []), (600_000, 201, ["o"]):
            self.assertEqual(call(self.store.port, "PUT", url, iter([bytes(size - 1), b"x"]), token).status, status)
            self.assertEqual(self.client.names(self.container), names)

    def test_an_endless_body_is_refused_when_it_passes_the_quota(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "10"})
        path, token = f"{self.client.account}{self.container}/o", self.client.token
        head = f"PUT {path} HTTP/1.1\r\nHost: h\r\nX-Auth-Token: {token}\r\nTransfer-Encoding: chunked\r\n\r\n"
        with raw.Connection(self.store.port) as connection:
            connection.sendall(f"{head}b\r\n{'x' * 11}\r\n".encode())
            self.assertEqual(connection.answer()[0], 413)

    def test_concurrent_uploads_share_the_room(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "1000"})
        created = self.extract(self.client, self.container, 50, 100)
        # Replicas that have each missed another row may report less for a moment.
        self.assertIn(created, range(10, 20))
        self.assertEqual(len(self.client.names(self.container)), created)

    def test_copies_count_with_what_they_get(self):
        for number in range(3):
            self.assertEqual(self.put(f"part/{number}", 400), 201)
        self.client("PUT", f"{self.container}/dynamic", b"", {"X-Object-Manifest": f"{self.container[1:]}/part/"})
        parts = json.dumps([{"path": f"{self.container}/part/{number}"} for number in range(3)])
        self.assertEqual(self.client("PUT", f"{self.container}/static?multipart-manifest=put", parts).status, 201)
        small = f"{self.container}-small"
        self.assertEqual(self.client("PUT", small, headers={"X-Container-Meta-Quota-Bytes": "1150"}).status, 201)
        for name, status in [("dynamic", 413), ("static", 413), ("static?multipart-manifest=get", 201), ("part/0", 201)]:
            headers = {"Destination": f"{small[1:]}/{name.split('?')[0]}"}
            self.assertEqual(self.client("COPY", f"{self.container}/{name}", headers=headers).status, status, name)

    def test_data_inside_a_manifest_counts(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "10000"})
        self.assertEqual(self.put("segment", 1), 201)
        manifest = json.dumps([{"path": f"{self.container}/segment"}, {"data": base64.b64encode(bytes(4500)).decode()}])
        for name, status in ("a", 201), ("b", 413):
            reply = self.client("PUT", f"{self.container}/{name}?multipart-manifest=put", manifest)
            self.assertEqual(reply.status, status, name)
            sync_replicas(self.store)

    def test_account(self):
        root = add_user(self, self.store.data, self.store.port, "root:root", ".reseller_admin")
        bob = add_user(self, self.store.data, self.store.port, "acme:bob", ".admin")
        path = "/v1/AUTH_acme"

        def set_quota(client, value):
            headers = {"X-Auth-Token": client.token, "X-Account-Quota-Bytes": value}
            return call(self.store.port, "POST", path, headers=headers).status

        self.assertEqual(bob("PUT", "/c").status, 201)
        self.assertEqual(bob("PUT", "/c/a", bytes(60)).status, 201)
        self.assertEqual(set_quota(bob, "100"), 403)
        self.assertEqual(set_quota(root, "100"), 204)
        # The account hears of its containers' objects a little later.
        until(self, lambda: bob("HEAD", "").headers["X-Account-Bytes-Used"] == "60", "the account doesn't know")
        until(self, lambda: bob("PUT", "/c/b", bytes(41)).status == 413, "the quota isn't in force")
        self.assertEqual(bob("HEAD", "").headers["X-Account-Quota-Bytes"], "100")
        self.assertEqual(bob("PUT", "/c/b", bytes(40)).status, 201)
        until(self, lambda: bob("HEAD", "").headers["X-Account-Bytes-Used"] == "100", "the account doesn't know")
        self.assertEqual(set_quota(root, "150"), 204)
        self.assertEqual(self.extract(bob, "/c", 20, 10), 5)
        self.assertEqual(set_quota(root, ""), 204)
        until(self, lambda: bob("PUT", "/c/c", bytes(1000)).status == 201, "the quota doesn't end")


if __name__ == "__main__":
    unittest.main()
