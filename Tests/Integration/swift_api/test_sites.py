"""Containers as websites, seen by a browser that signs in nowhere."""
# run.py: level=test part=store

import unittest

from harness.ringfort import StoreTestCase, call

HTML = {"Content-Type": "text/html"}


class SiteTests(StoreTestCase):
    def setUp(self):
        super().setUp()
        for name in ("index.html", "docs/index.html", "docs/a b.txt", "pictures/cat.jpg", "404error.html"):
            self.client("PUT", f"{self.container}/{name.replace(' ', '%20')}", name.encode(), HTML)
        self.post({"Read": ".r:*", "Meta-Web-Index": "index.html", "Meta-Web-Error": "error.html"})

    def post(self, values):
        headers = {f"X-Container-{name}": value for name, value in values.items()}
        self.assertEqual(self.client("POST", self.container, headers=headers).status, 204)

    def browse(self, path, headers=None):
        return call(self.store.port, "GET", f"{self.client.account}{self.container}{path}", headers=headers or {})

    def test_a_browser(self):
        for path, status, body in [
            ("/", 200, b"index.html"),
            ("/docs/", 200, b"docs/index.html"),
            ("/pictures/cat.jpg", 200, b"pictures/cat.jpg"),
            ("/pictures/dog.jpg", 404, b"404error.html"),
            ("/pictures/", 404, b"404error.html"),
        ]:
            answer = self.browse(path)
            self.assertEqual((answer.status, answer.body), (status, body), path)
        # A page for an error is not the thing that was asked for.
        answer = self.browse("/none", {"Range": "bytes=0-1", "If-None-Match": "*"})
        self.assertEqual((answer.status, answer.body), (404, b"404error.html"))

    def test_listings(self):
        self.assertEqual(self.browse("/pictures").status, 404)
        self.post({"Read": ".r:*,.rlistings", "Meta-Web-Listings": "true"})
        answer = self.browse("/pictures", {"X-Forwarded-Proto": "https"})
        place = f"https://127.0.0.1:{self.store.port}{self.client.account}{self.container}/pictures/"
        self.assertEqual((answer.status, answer.headers["Location"]), (301, place))
        self.assertIn(b'<a href="./cat.jpg">cat.jpg</a>', self.browse("/pictures/").body)
        self.assertEqual(self.browse("/docs/").body, b"docs/index.html")
        self.assertEqual(self.browse("/nothing/").status, 404)

    def test_who_may_not_read_sees_nothing(self):
        self.post({"Read": "", "Meta-Web-Listings": "true"})
        for path in ("/", "/index.html", "/docs/", "/pictures/", "/none"):
            answer = self.browse(path)
            self.assertIn("WWW-Authenticate", answer.headers)
            self.assertEqual(answer.status, 401, path)
            self.assertNotIn(b"error.html", answer.body)
        # Whoever has a token sees a container.
        self.assertIn("index.html", self.client.names(self.container))


if __name__ == "__main__":
    unittest.main()
