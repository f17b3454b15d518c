"""A Swift write that asks for protection gets it, or is refused."""
# run.py: level=test part=store

import hashlib
import json

from harness.ringfort import StoreTestCase, call
from swiftclient.utils import generate_temp_url

from swift_api.test_swift_policies import archive


class WriteConditionTests(StoreTestCase):
    def setUp(self):
        super().setUp()
        self.path = f"{self.container}/o"
        self.client("PUT", self.path, b"old")

    def test_copies_and_archives_overwrite_nothing_if_asked(self):
        folder, absent = self.container, {"If-None-Match": "*"}
        self.client("PUT", f"{folder}/plain", b"new")
        self.client("PUT", f"{folder}/link", b"", {"X-Symlink-Target": f"{folder[1:]}/plain"})
        self.client("PUT", f"{folder}/large?multipart-manifest=put", json.dumps([{"path": f"{folder}/plain"}]))
        for number, source in enumerate(("plain", "large", "link?symlink=get", "large?multipart-manifest=get")):
            with self.subTest(source):
                statuses = [
                    self.client("COPY", f"{folder}/{source}", headers={"Destination": path, **absent}).status
                    for path in (self.path, f"{folder}/copy{number}")
                ]
                self.assertEqual(statuses, [412, 201])
        headers = {"Accept": "application/json", **absent}
        report = json.loads(self.client("PUT", f"{folder}?extract-archive=tar", archive("o", "fresh"), headers).body)
        self.assertEqual((report["Number Files Created"], report["Errors"][0][1][:3]), (1, "412"))
        self.assertEqual(self.client("GET", self.path).body, b"old")

    def test_if_match(self):
        def status(method, content, body=None):
            return self.client(method, self.path, body, {"If-Match": hashlib.md5(content).hexdigest()}).status

        self.client("PUT", f"{self.container}_old")
        history = {"X-History-Location": f"{self.container[1:]}_old"}
        for setting in ({}, history, {"X-Remove-History-Location": "x"}, {"X-Versions-Enabled": "true"}):
            with self.subTest(setting):
                self.assertEqual(self.client("POST", self.container, headers=setting).status, 204)
                self.client("PUT", self.path, b"old")
                self.assertEqual([status("PUT", b"other", b"new"), status("DELETE", b"other")], [412, 412])
                self.assertEqual([status("PUT", b"old", b"new"), status("DELETE", b"new")], [201, 204])
                self.assertEqual([status("PUT", b"new", b"newer"), status("DELETE", b"new")], [412, 404])

    def test_a_temporary_url_changes_no_other_version_than_it_names(self):
        headers = {"X-Versions-Enabled": "true", "X-Container-Meta-Temp-URL-Key": "key"}
        self.client("POST", self.container, headers=headers)
        version = self.client("PUT", self.path, b"first").headers["X-Object-Version-Id"]
        self.client("PUT", self.path, b"second")
        for method in ("DELETE", "POST", "PUT"):
            url = generate_temp_url(self.client.account + self.path, 60, "key", method)
            self.assertEqual(call(self.store.port, method, f"{url}&version-id={version}", b"").status, 400)
        self.assertEqual(self.client("GET", self.path).body, b"second")
