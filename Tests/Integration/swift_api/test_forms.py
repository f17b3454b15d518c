"""Browsers upload by forms that somebody has signed."""
# run.py: level=test part=store

import hashlib
import hmac
import os
import subprocess
import time
import unittest

from harness import raw
from harness.ringfort import StoreTestCase, call

BOUNDARY = "----WebKitFormBoundaryNcxTqxSlX7t4TDkR"


class FormTests(StoreTestCase):
    def setUp(self):
        super().setUp()
        self.path = self.client.account + self.container
        self.client("POST", self.container, headers={"X-Container-Meta-Temp-URL-Key": "ofthecontainer"})
        self.client("POST", headers={"X-Account-Meta-Temp-URL-Key-2": "oftheaccount"})

    def fields(self, path=None, key="ofthecontainer", digest="sha256", **changes):
        """What a page would have in its form, signed; later changes are not."""
        fields = {"redirect": "", "max_file_size": 100, "max_file_count": 2, "expires": int(time.time() + 60)}
        fields.update({name: changes[name] for name in fields if name in changes})
        message = "\n".join(str(value) for value in (path or self.path, *fields.values()))
        fields["signature"] = hmac.new(key.encode(), message.encode(), digest).hexdigest()
        return {**fields, **changes}

    @staticmethod
    def form(fields, files, end="--"):
        """As browsers send it; `files` are (name, body, headers...)."""
        parts = [f'Content-Disposition: form-data; name="{name}"\r\n\r\n{value}'.encode() for name, value in fields.items()]
        for number, (name, body, *headers) in enumerate(files):
            lines = [f'Content-Disposition: form-data; name="file{number}"; filename="{name}"', *headers]
            parts.append("\r\n".join(lines).encode() + b"\r\n\r\n" + body)
        return b"".join(f"--{BOUNDARY}\r\n".encode() + part + b"\r\n" for part in parts) + f"--{BOUNDARY}{end}\r\n".encode()

    def post(self, fields, files, path=None, headers=None, **options):
        headers = {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}", **(headers or {})}
        return call(self.store.port, "POST", path or self.path, self.form(fields, files, **options), headers)

    def assertAnswer(self, answer, status, text):
        self.assertEqual((answer.status, answer.body.decode()), (status, text))

    def test_browser(self):
        files = [("one.txt", b"1" * 100, "Content-Type: text/x-one"), ("zwei ü.png", b"", "Content-Encoding: gzip")]
        answer = self.post(self.fields(x_delete_after=1000), files)
        self.assertAnswer(answer, 201, "201 Created")
        one, two = (self.client("GET", f"{self.container}/{name}") for name in ("one.txt", "zwei%20%C3%BC.png"))
        self.assertEqual((one.body, one.headers["Content-Type"]), (b"1" * 100, "text/x-one"))
        self.assertAlmostEqual(int(one.headers["X-Delete-At"]), time.time() + 1000, delta=30)
        self.assertEqual((two.body, two.headers["Content-Type"], two.headers["Content-Encoding"]), (b"", "image/png", "gzip"))

    def test_redirect_and_prefix(self):
        path = self.path + "/a/b-"
        fields = self.fields(path, "oftheaccount", "sha512", redirect="https://example.com/done?x=1")
        answer = self.post(fields, [("c", b"x")], path)
        self.assertEqual(answer.status, 303)
        self.assertEqual(answer.headers["Location"], "https://example.com/done?x=1&status=201&message=")
        self.assertEqual(self.client("GET", f"{self.container}/a/b-c").body, b"x")
        answer = self.post(fields, [], path)
        self.assertTrue(answer.headers["Location"].endswith("&status=400&message=no%20files%20to%20process"))
        # Nobody is sent anywhere by what is not signed.
        answer = self.post({**fields, "redirect": "https://example.org/"}, [], path)
        self.assertAnswer(answer, 400, "400 Bad Request\r\nFormPost: No Files To Process")

    def test_curl(self):
        """Several files, one of them large, with the signature in front."""
        large = os.urandom(20_000_000)
        source = self.store.scratch / "large"
        source.write_bytes(large)
        fields = self.fields(digest="sha1", max_file_size=len(large), max_file_count=3)
        arguments = [f"-F{name}={value}" for name, value in fields.items()]
        arguments += ["-Fa=@-;filename=small;type=a/b", f"-Fb=@{source}", f"-Fc=@{source};filename=\"d/e;f\""]
        url = f"http://127.0.0.1:{self.store.port}{self.path}/"
        done = subprocess.run(["curl", "-sS", *arguments, url], input=b"small", capture_output=True, timeout=60)
        # With a slash at its end it is another path, which is not signed.
        self.assertEqual(done.stdout, b"FormPost: Invalid Signature", done.stderr)
        done = subprocess.run(["curl", "-sS", *arguments, url[:-1]], input=b"small", capture_output=True, timeout=60)
        self.assertEqual(done.stdout, b"201 Created", done.stderr)
        self.assertEqual(self.client("GET", f"{self.container}/small").headers["Content-Type"], "a/b")
        for name in ("large", "d/e;f"):
            answer = self.client("GET", f"{self.container}/{name}")
            self.assertEqual(hashlib.md5(answer.body).digest(), hashlib.md5(large).digest())

    def test_limits(self):
        files = [(name, b"x" * 100) for name in "abc"]
        answer = self.post(self.fields(), files)
        self.assertAnswer(answer, 400, "400 Bad Request\r\nFormPost: Max File Count Exceeded")
        self.assertEqual(self.client.names(self.container), ["a", "b"])
        for size in (101, 1_000_000):
            answer = self.post(self.fields(), [("d", b"x" * size)])
            self.assertAnswer(answer, 400, "FormPost: max_file_size exceeded")
        self.assertEqual(self.client.names(self.container), ["a", "b"])

    def test_who_may(self):
        other = f"{self.container}-other"
        self.assertEqual(self.client("PUT", other).status, 201)
        path = self.client.account + other
        self.assertAnswer(self.post(self.fields(path), [("a", b"x")], path), 401, "FormPost: Invalid Signature")
        self.assertEqual(self.post(self.fields(path, "oftheaccount"), [("a", b"x")], path).status, 201)
        self.assertAnswer(self.post(self.fields(expires=1), [("a", b"x")]), 401, "FormPost: Form Expired")
        path = f"{self.client.account}/missing"
        self.assertEqual(self.post(self.fields(path, "oftheaccount"), [("a", b"x")], path).status, 404)
        # A token opens nothing that the signature does not.
        headers = {"X-Auth-Token": self.client.token}
        answer = self.post(self.fields(key="wrong"), [("a", b"x")], headers=headers)
        self.assertAnswer(answer, 401, "FormPost: Invalid Signature")
        self.assertEqual(self.client.names(self.container), [])

    def test_quotas(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "150"})
        self.assertEqual(self.post(self.fields(), [("a", b"x" * 100), ("b", b"x" * 51)]).status, 413)
        self.assertEqual(self.client.names(self.container), ["a"])
        self.assertEqual(self.post(self.fields(), [("b", b"x" * 50)]).status, 201)

    def test_scripts_of_other_sites(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Access-Control-Allow-Origin": "https://a.example"})
        answer = self.post(self.fields(), [("a", b"x")], headers={"Origin": "https://a.example"})
        self.assertEqual((answer.status, answer.headers["Access-Control-Allow-Origin"]), (201, "https://a.example"))

    def test_hostile(self):
        fields = self.fields()
        whole = self.form(fields, [("a", b"x" * 50)])
        for body, text in [
            (b"", "unexpected end of form"),
            (b"x" * 100_000, "invalid starting boundary"),
            (whole[:-40], "unexpected end of form"),
            (whole.replace(b"\r\nx", b"x"), "invalid headers"),
            (f"--{BOUNDARY}\r\n".encode() + b"a: b\r\n" * 100_000, "invalid headers"),
        ]:
            with self.subTest(text, size=len(body)):
                headers = {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}"}
                answer = call(self.store.port, "POST", self.path, body, headers)
                self.assertAnswer(answer, 400, "FormPost: " + text)
        self.assertAnswer(self.post(self.fields(), [("a\0", b"x")]), 412, "Invalid UTF8 or contains NULL")
        self.assertEqual(self.post(self.fields(), [("a" * 1025, b"x")]).status, 400)
        # Byte by byte, and a client that goes away in the middle of a file.
        lines = [f"Content-Type: multipart/form-data; boundary={BOUNDARY}", f"Content-Length: {len(whole)}"]
        with raw.Connection(self.store.port) as connection:
            connection.sendall(raw.request("POST", self.path, lines))
            for byte in whole:
                connection.sendall(bytes([byte]))
            self.assertEqual(connection.answer()[0], 201)
        with raw.Connection(self.store.port) as connection:
            connection.sendall(raw.request("POST", self.path, lines, self.form(fields, [("b", b"x" * 50)])[:-60]))
            time.sleep(0.2)
        time.sleep(0.2)
        self.assertEqual(self.client.names(self.container), ["a"])


if __name__ == "__main__":
    unittest.main()
