"""Buckets that are websites: what a browser sees at their own address."""
# run.py: level=test part=s3

import json

from harness.ringfort import call, ringfort
from harness.s3 import S3TestCase
from harness.waiting import eventually

DOMAIN = "site.example"


class WebsiteTests(S3TestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        ringfort("settings", "set", "--data", cls.store.data, "s3.website-domains", DOMAIN)

    def setUp(self):
        super().setUp()
        self.host = f"{self.name}.{DOMAIN}"
        statement = {
            "Effect": "Allow",
            "Principal": "*",
            "Action": "s3:GetObject",
            "Resource": f"arn:aws:s3:::{self.name}/*",
        }
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))

    def look(self, path, method="GET"):
        """Status, where it leads, and body."""
        answer = call(self.store.port, method, path, headers={"Host": self.host})
        return answer.status, answer.headers["Location"], answer.body

    def set(self, **configuration):
        self.bucket.put_bucket_website(WebsiteConfiguration=configuration)
        self.assertEqual(self.bucket.get_bucket_website().keys() - {"ResponseMetadata"}, configuration.keys())

    def test_an_error_page_that_takes_more_than_one_read(self):
        self.set(IndexDocument={"Suffix": "index.html"}, ErrorDocument={"Key": "oops.html"})
        page = b"<p>oops" * 500_000
        self.put("oops.html", page)
        for path in ("/none", "/none/"):
            self.assertTrue(self.look(path) == (403, None, page), path)

    def test_folders_and_errors(self):
        self.assertEqual(self.look("/")[0], 404)
        self.set(IndexDocument={"Suffix": "index.html"}, ErrorDocument={"Key": "oops.html"})
        self.put("index.html", b"<p>home", ContentType="text/html")
        self.put("docs/index.html", b"<p>docs", ContentType="text/html")
        self.put("a b.txt", b"text")
        self.assertEqual(self.look("/"), (200, None, b"<p>home"))
        self.assertEqual(self.look("/?any=thing"), (200, None, b"<p>home"))
        self.assertEqual(self.look("/docs/"), (200, None, b"<p>docs"))
        self.assertEqual(self.look("/docs")[:2], (302, f"http://{self.host}/docs/"))
        self.assertEqual(self.look("/a%20b.txt"), (200, None, b"text"))
        self.assertEqual(self.look("/a%20b.txt", "HEAD"), (200, None, b""))
        status, _, body = self.look("/none")
        self.assertEqual((status, body[:15]), (403, b"<!DOCTYPE html>"))
        self.put("oops.html", b"<p>oops")
        self.assertEqual(self.look("/none"), (403, None, b"<p>oops"))
        self.assertEqual(self.look("/a%20b.txt", "PUT")[0], 405)
        self.assertEqual(self.get("a b.txt"), b"text")
        self.bucket.delete_bucket_website()
        self.assertRefused("NoSuchWebsiteConfiguration", self.bucket.get_bucket_website)
        eventually(lambda: self.look("/")[0] == 404, "there is no website")

    def test_redirects(self):
        rules = [
            {"Condition": {"KeyPrefixEquals": "old/"}, "Redirect": {"ReplaceKeyPrefixWith": "new/"}},
            {
                "Condition": {"HttpErrorCodeReturnedEquals": "403"},
                "Redirect": {"HostName": "example.org", "Protocol": "https", "HttpRedirectCode": "302"},
            },
        ]
        self.set(IndexDocument={"Suffix": "index.html"}, RoutingRules=rules)
        self.put("there", WebsiteRedirectLocation="/elsewhere?x=1")
        self.assertEqual(self.look("/old/a%20b")[:2], (301, f"http://{self.host}/new/a%20b"))
        self.assertEqual(self.look("/none")[:2], (302, "https://example.org/none"))
        self.assertEqual(self.look("/there")[:2], (301, f"http://{self.host}/elsewhere?x=1"))
        # Programs see the object, and are told.
        self.assertEqual(self.bucket.get_object(Key="there")["WebsiteRedirectLocation"], "/elsewhere?x=1")
        self.set(RedirectAllRequestsTo={"HostName": "example.org"})
        eventually(lambda: self.look("/x")[:2] == (301, "http://example.org/x"), "everything leads elsewhere")

    def test_what_makes_no_sense(self):
        for configuration in (
            {},
            {"ErrorDocument": {"Key": "x"}},
            {"IndexDocument": {"Suffix": "a/b"}},
            {"IndexDocument": {"Suffix": "i"}, "RedirectAllRequestsTo": {"HostName": "example.org"}},
        ):
            with self.assertRaises(self.s3.exceptions.ClientError, msg=configuration) as caught:
                self.bucket.put_bucket_website(WebsiteConfiguration=configuration)
            self.assertEqual(caught.exception.response["ResponseMetadata"]["HTTPStatusCode"], 400)
        with self.assertRaises(self.s3.exceptions.ClientError):
            self.put("o", WebsiteRedirectLocation="javascript:x")
