"""Templates and images that a stack downloads."""
# run.py: level=test part=cloud

import functools
import http.server
import json
import threading

from harness.mode import full_only
from harness.ringfort import ringfort
from harness.stack_api import Stack, resource, template
from harness.waiting import eventually

from orchestration.test_stack_templates import StackTestCase


class Files(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        self.server.requests += 1


class DownloadTests(StackTestCase):
    def serve(self, name, contents, networks="127.0.0.1/32"):
        """The URL of a file on a new web server."""
        directory = self.store.scratch / "site"
        directory.mkdir(exist_ok=True)
        (directory / name).write_bytes(contents)
        self.site = http.server.HTTPServer(("127.0.0.1", 0), functools.partial(Files, directory=directory))
        self.site.requests = 0
        threading.Thread(target=self.site.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(self.site.server_close)
        self.addCleanup(self.site.shutdown)
        if networks:
            ringfort("settings", "set", "--data", self.store.data, "images.networks", networks)
        return f"http://127.0.0.1:{self.site.server_port}/{name}"

    def wait_until_reached(self):
        url = self.serve("empty.json", json.dumps(template()).encode())
        path = f"{Stack(self.api).root}/validate"
        eventually(lambda: self.api.status("POST", path, {"template_url": url}) == 200, "the setting applies", 120)

    @full_only
    def test_an_address_that_is_not_public_is_not_reached(self):
        url = self.serve("a.json", json.dumps(template()).encode(), networks=None)
        self.assertIn("can't be reached", Stack(self.api).refusal(None, template_url=url))
        self.assertEqual(self.site.requests, 0)

    def test_template_url(self):
        self.wait_until_reached()
        members = [".member.0.Name=a", ".member.0.Value=b=c", ".member.1.Name=d", ".member.1.Value="]
        document = template(outputs={"map": {"Fn::MemberListToMap": ["Name", "Value", members]}})
        url = self.serve("a.json", json.dumps({**document, "heat_template_version": "2013-05-23"}).encode())
        self.assertEqual(self.create(None, template_url=url).outputs(), {"map": {"a": "b=c", "d": ""}})
        for bad, message in (
            (url + "x", "status 404"),
            (self.serve("large", b"#" * 600_000, None), "at most 512 KiB"),
            (self.serve("binary", b"\xff", None), "not UTF-8"),
        ):
            self.assertIn(message, Stack(self.api).refusal(None, template_url=bad))

    def test_web_images(self):
        def document(location, **more):
            formats = {"disk_format": "raw", "container_format": "bare"}
            return template({"image": resource("Glance::WebImage", location=location, **formats, **more)})

        self.wait_until_reached()
        url = self.serve("disk", b"disk" * 100)
        stack = self.create(document(url, extra_properties={"a/b": 1}))
        path = f"/image/v2/images/{stack.resources()['image']}"
        self.assertEqual([self.api("GET", path)[key] for key in ("status", "size", "a/b")], ["active", 400, "1"])
        stack.update(document(url, name="renamed", tags=["t"]))
        self.assertEqual([self.api("GET", path).get(key) for key in ("name", "tags", "a/b")], ["renamed", ["t"], None])
        self.assertIn("404", stack.update(document(url + "x"), "UPDATE_FAILED").reason)
        stack.delete()
        self.assertEqual(self.api("GET", "/image/v2/images")["images"], [])
