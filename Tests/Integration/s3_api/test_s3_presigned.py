"""Presigned URLs of a signer whom the proxy remembers get the same checks as the first one."""
# run.py: level=test part=s3

import datetime
import unittest
from unittest import mock

import botocore.compat
import requests
from clusters.test_reaper import until
from harness.ringfort import ringfort
from harness.s3 import S3TestCase, connect


class RememberedSignerTests(S3TestCase):
    def setUp(self):
        super().setUp()
        # One connection stays on one event loop, and each loop remembers for itself.
        self.session = requests.Session()
        self.addCleanup(self.session.close)

    def url(self, operation, key, minutes_ago=0, user=()):
        signer = connect(self.store, *user, signature_version="s3v4")
        self.addCleanup(signer.close)
        then = botocore.compat.get_current_datetime() - datetime.timedelta(minutes=minutes_ago)
        with mock.patch("botocore.auth.get_current_datetime", return_value=then):
            return signer.generate_presigned_url(operation, {"Bucket": self.name, "Key": key}, 3600)

    def status(self, method, url, **options):
        return self.session.request(method, url, timeout=60, **options).status_code

    def test_each_url_is_checked(self):
        for key in ("a", "b c/é"):
            self.assertEqual(self.status("PUT", self.url("put_object", key), data=key.encode()), 200)
            self.assertEqual(self.session.get(self.url("get_object", key, 5), timeout=60).content, key.encode())
        url = self.url("get_object", "a")
        self.assertEqual(self.status("GET", url), 200)
        self.assertEqual(self.status("DELETE", url), 403)
        self.assertEqual(self.status("GET", url.replace("/a?", "/b?")), 403)
        self.assertEqual(self.status("GET", url + "&acl"), 403)
        self.assertEqual(self.status("GET", self.url("get_object", "a", 61)), 403)
        self.assertEqual(self.status("PUT", self.url("put_object", "a"), headers={"x-amz-acl": "public-read"}), 403)

    def test_a_changed_key_ends_its_urls(self):
        self.put("o")
        ringfort(
            "user", "create", "--data", self.store.data, f"{self.account}:temp", "--key", "old", "--role", ".admin"
        )
        url = self.url("get_object", "o", user=(f"{self.account}:temp", "old"))
        until(self, lambda: self.status("GET", url) == 200, "the user is known")
        self.assertEqual(self.status("GET", url), 200)
        ringfort("user", "set-key", "--data", self.store.data, f"{self.account}:temp", "--key", "new")
        until(self, lambda: self.status("GET", url) == 403, "the old key is refused")

    def test_a_policy_sees_the_age_of_each_url(self):
        self.put("o")
        self.bucket.put_bucket_policy(
            Policy='{"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", '
            f'"Resource": "arn:aws:s3:::{self.name}/*", '
            '"Condition": {"NumericGreaterThan": {"s3:signatureAge": 600000}}}]}'
        )
        statuses = [self.status("GET", self.url("get_object", "o", minutes)) for minutes in (0, 30, 1)]
        self.assertEqual(statuses, [200, 403, 200])


if __name__ == "__main__":
    unittest.main()
