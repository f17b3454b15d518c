"""Who gets at what through the S3 API: access lists, and what somebody signs for others in URLs and forms."""
# run.py: level=test part=s3

import base64
import hashlib
import json
import socket
import time
import unittest
from unittest import mock

import requests
from botocore import UNSIGNED

from harness import raw
from harness.ringfort import call, ringfort, ringfort_json
from harness.s3 import Bucket, S3TestCase, connect

ALL_USERS = "http://acs.amazonaws.com/groups/global/AllUsers"


class AccessListTests(S3TestCase):
    def setUp(self):
        super().setUp()
        self.nobody = Bucket(connect(self.store, signature_version=UNSIGNED), self.name)
        self.addCleanup(self.nobody.client.close)

    def test_an_object_for_all(self):
        self.put("open", b"for all", ACL="public-read")
        self.put("closed")
        self.assertEqual(self.nobody.get_object(Key="open")["Body"].read(), b"for all")
        for operation, key in (("get_object", "closed"), ("delete_object", "open"), ("get_object_acl", "open")):
            self.assertRefused("AccessDenied", getattr(self.nobody, operation), Key=key)
        self.assertRefused("AccessDenied", self.nobody.put_object, Key="open", Body=b"changed")
        self.assertRefused("AccessDenied", self.nobody.list_objects_v2)
        self.bucket.put_object_acl(Key="open", ACL="private")
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="open")
        self.bucket.put_object_acl(Key="closed", ACL="public-read")
        self.assertEqual(self.nobody.get_object(Key="closed")["Body"].read(), b"x")
        # Written again it is closed again.
        self.put("closed")
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="closed")

    def test_others_say_that_they_pay_where_the_bucket_wants_it(self):
        self.put("o", ACL="public-read")
        other = Bucket(self.connect_other(), self.name)
        self.assertEqual(self.bucket.get_bucket_request_payment()["Payer"], "BucketOwner")
        self.bucket.put_bucket_request_payment(RequestPaymentConfiguration={"Payer": "Requester"})
        self.assertEqual(self.bucket.get_bucket_request_payment()["Payer"], "Requester")
        self.assertEqual(other.get_object(Key="o", RequestPayer="requester")["Body"].read(), b"x")
        self.assertRefused("AccessDenied", other.get_object, Key="o")
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o", RequestPayer="requester")
        self.assertEqual(self.get("o"), b"x")
        self.bucket.put_bucket_request_payment(RequestPaymentConfiguration={"Payer": "BucketOwner"})
        self.assertEqual(self.nobody.get_object(Key="o")["Body"].read(), b"x")

    def test_a_bucket_for_all(self):
        self.put("o")
        self.bucket.put_bucket_acl(ACL="public-read")
        self.assertEqual([row["Key"] for row in self.nobody.list_objects_v2()["Contents"]], ["o"])
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o")
        self.assertRefused("AccessDenied", self.nobody.put_object, Key="new", Body=b"x")
        self.bucket.put_bucket_acl(ACL="public-read-write")
        self.nobody.put_object(Key="new", Body=b"x")
        self.assertEqual(self.get("new"), b"x")
        self.assertRefused("AccessDenied", self.nobody.delete_bucket)

    def test_grants(self):
        other = Bucket(self.connect_other(), self.name)
        self.put("o", GrantRead=f'id="AUTH_{self.other_account}"')
        self.assertEqual(other.get_object(Key="o")["Body"].read(), b"x")
        self.assertRefused("AccessDenied", self.nobody.get_object, Key="o")
        self.assertRefused("AccessDenied", other.put_object_acl, Key="o", ACL="public-read")
        grants = self.bucket.get_object_acl(Key="o")["Grants"]
        self.assertEqual([(grant["Grantee"]["ID"], grant["Permission"]) for grant in grants], [(f"AUTH_{self.other_account}", "READ")])
        # As clients change a list: what they got, and one more.
        owner = self.bucket.get_bucket_acl()["Owner"]
        grants.append({"Grantee": {"Type": "Group", "URI": ALL_USERS}, "Permission": "READ"})
        self.bucket.put_object_acl(Key="o", AccessControlPolicy={"Owner": owner, "Grants": grants})
        self.assertEqual(self.bucket.get_object_acl(Key="o")["Grants"], grants[::-1], "groups come first")
        self.assertEqual(self.nobody.get_object(Key="o")["Body"].read(), b"x")
        self.assertRefused("InvalidArgument", self.put, key="o", GrantRead='id="AUTH_nobody"')
        self.bucket.put_bucket_acl(AccessControlPolicy={"Owner": owner, "Grants": []})
        self.assertEqual(self.bucket.get_bucket_acl()["Grants"], [])

    def test_what_an_account_may_do_is_not_for_all_of_its_users(self):
        ringfort("user", "create", "--data", self.store.data, f"{self.account}:reader", "--key", "k")
        reader = Bucket(connect(self.store, f"{self.account}:reader", "k"), self.name)
        self.addCleanup(reader.client.close)
        self.put("plain")
        self.put("private", ACL="private")
        self.bucket.put_bucket_acl(ACL="private")
        for key in ("plain", "private"):
            self.assertRefused("AccessDenied", reader.get_object, Key=key)
        self.assertRefused("AccessDenied", reader.list_objects_v2)
        self.assertRefused("AccessDenied", reader.put_object, Key="new", Body=b"x")
        self.put("open", ACL="authenticated-read")
        self.assertEqual(reader.get_object(Key="open")["Body"].read(), b"x")

    def test_objects_belong_to_whoever_wrote_them(self):
        other = Bucket(self.connect_other(), self.name)
        self.bucket.put_bucket_acl(ACL="public-read-write")
        other.put_object(Key="theirs", Body=b"x")
        self.assertEqual(other.get_object(Key="theirs")["Body"].read(), b"x")
        acl = other.get_object_acl(Key="theirs")
        self.assertEqual((acl["Owner"]["ID"], acl["Grants"][0]["Grantee"]["ID"]), (f"AUTH_{self.other_account}", f"AUTH_{self.other_account}"))
        other.put_object_acl(Key="theirs", ACL="public-read")
        self.assertEqual(self.nobody.get_object(Key="theirs")["Body"].read(), b"x")
        # It lies in the account of the bucket, whose owner may do everything with it.
        self.assertEqual(self.get("theirs"), b"x")
        upload = other.create_multipart_upload(Key="parts")["UploadId"]
        self.assertEqual(other.list_parts(Key="parts", UploadId=upload)["Owner"]["ID"], f"AUTH_{self.other_account}")
        rules = [{"ObjectOwnership": "BucketOwnerPreferred"}]
        self.bucket.put_bucket_ownership_controls(OwnershipControls={"Rules": rules})
        other.put_object(Key="given", Body=b"x", ACL="bucket-owner-full-control")
        self.assertEqual(self.bucket.get_object_acl(Key="given")["Owner"]["ID"], f"AUTH_{self.account}")
        self.assertRefused("AccessDenied", other.get_object_acl, Key="given")

    def test_copies_of_what_a_list_opens(self):
        other = self.connect_other()
        other.create_bucket(Bucket=self.name[:50] + "-own")
        mine = Bucket(other, self.name[:50] + "-own")
        self.put("shared", GrantRead=f'id="AUTH_{self.other_account}"')
        self.put("closed")
        mine.copy_object(Key="copy", CopySource={"Bucket": self.name, "Key": "shared"})
        self.assertEqual(mine.get_object(Key="copy")["Body"].read(), b"x")
        self.assertRefused("AccessDenied", mine.copy_object, Key="c", CopySource={"Bucket": self.name, "Key": "closed"})
        # A policy that forbids it counts for more.
        resource = f"arn:aws:s3:::{self.name}/*"
        deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": resource}
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
        self.assertRefused("AccessDenied", mine.copy_object, Key="c", CopySource={"Bucket": self.name, "Key": "shared"})


class AccessKeyTests(S3TestCase):
    uses_admin_account = True

    def test_pairs_of_a_user(self):
        own = ["--data", self.store.data, "admin:admin"]
        pair = ringfort_json("key", "create", *own)
        client = connect(self.store, pair["access_key"], pair["secret_key"])
        self.addCleanup(client.close)
        client.put_object(Bucket=self.name, Key="o", Body=b"x")
        self.assertEqual(self.get("o"), b"x")
        self.assertEqual([row["access_key"] for row in ringfort_json("key", "list", *own)], [pair["access_key"]])
        ringfort("key", "delete", *own, pair["access_key"])
        self.assertRefused("InvalidAccessKeyId", client.get_object, Bucket=self.name, Key="o")
        self.assertEqual(ringfort("key", "list", *own).stdout, "")
        self.assertEqual(ringfort("key", "delete", *own, pair["access_key"], check=False).returncode, 1)


class SignedURLTests(S3TestCase):
    def setUp(self):
        super().setUp()
        self.signers = [self.s3, connect(self.store, signature_version="s3v4")]
        self.addCleanup(self.signers[1].close)

    def request(self, method, url, body=None, headers=None):
        return requests.request(method, url, data=body, headers=headers, timeout=30)

    def assertError(self, answer, status, code):
        self.assertEqual((answer.status_code, f"<Code>{code}</Code>" in answer.text), (status, True), answer.text)

    def test_what_is_signed_in_the_address_counts_as_a_header(self):
        nobody = connect(self.store, signature_version=UNSIGNED)
        self.addCleanup(nobody.close)
        named = {"Bucket": self.name, "Key": "open"}
        options = {**named, "ACL": "public-read", "Metadata": {"a": "b"}}
        url = self.signers[0].generate_presigned_url("put_object", options)
        self.assertIn("x-amz-acl=public-read", url)
        self.assertEqual(self.request("PUT", url, b"x").status_code, 200)
        self.assertEqual(nobody.get_object(**named)["Metadata"], {"a": "b"})
        self.assertNotEqual(self.request("PUT", url, b"x", {"x-amz-acl": "private"}).status_code, 200)
        # Version 4 only names the headers: they have to be sent.
        url = self.signers[1].generate_presigned_url("put_object", {**options, "Metadata": {"a": "c"}})
        self.assertEqual(self.request("PUT", url, b"x").status_code, 403)
        sent = {"x-amz-acl": "public-read", "x-amz-meta-a": "c"}
        self.assertEqual(self.request("PUT", url, b"x", sent).status_code, 200)
        self.assertEqual(nobody.get_object(**named)["Metadata"], {"a": "c"})

    def test_reads_and_writes(self):
        for number, signer in enumerate(self.signers):
            named = {"Bucket": self.name, "Key": f"a b/é+{number}"}
            put = signer.generate_presigned_url("put_object", named)
            self.assertEqual(self.request("PUT", put, b"from a browser").status_code, 200)
            wanted = {**named, "ResponseContentType": "text/x-wanted"}
            get = signer.generate_presigned_url("get_object", wanted)
            answer = self.request("GET", get, headers={"Range": "bytes=5-"})
            self.assertEqual((answer.content, answer.headers["Content-Type"]), (b"a browser", "text/x-wanted"))
            # It is good for nothing else.
            self.assertError(self.request("PUT", get, b"x"), 403, "SignatureDoesNotMatch")
            self.assertError(self.request("DELETE", put), 403, "SignatureDoesNotMatch")
            self.assertError(self.request("GET", get.replace("text", "html")), 403, "SignatureDoesNotMatch")
            self.assertError(self.request("GET", get.replace("%20b", "%20c")), 403, "SignatureDoesNotMatch")
            self.assertEqual(self.get(named["Key"]), b"from a browser")

    def test_expired(self):
        self.put("o")
        named = {"Bucket": self.name, "Key": "o"}
        urls = [signer.generate_presigned_url("get_object", named, ExpiresIn=1) for signer in self.signers]
        time.sleep(2.1)
        for url in urls:
            self.assertError(self.request("GET", url), 403, "AccessDenied")

    def test_empty_uploads_are_asked_for_too(self):
        """Otherwise the AWS CLI takes the answer to its next upload for something else, and waits for another one."""
        url = self.s3.generate_presigned_url("put_object", {"Bucket": self.name, "Key": "o"})
        target = url.removeprefix(self.s3.meta.endpoint_url)
        with raw.Connection(self.store.port) as connection:
            connection.sendall(raw.request("PUT", target, ["Content-Length: 0", "Expect: 100-continue"]))
            self.assertEqual(connection.answer()[0], 100)
            self.assertEqual(connection.answer()[0], 200)

    def test_lists(self):
        self.put("o")
        url = self.s3.generate_presigned_url("list_objects_v2", {"Bucket": self.name, "Prefix": "o"})
        self.assertIn("<Key>o</Key>", self.request("GET", url).text)


class FormTests(S3TestCase):
    def form(self, key="up/${filename}", fields=None, conditions=(), **options):
        conditions = [*conditions, *({name: value} for name, value in (fields or {}).items())]
        return self.s3.generate_presigned_post(self.name, key, dict(fields or {}), conditions, **options)

    def send(self, form, body=b"of a browser", name="a b.txt", **changes):
        fields = {**form["fields"], **changes}
        return requests.post(form["url"], data=fields, files={"file": (name, body)}, allow_redirects=False, timeout=30)

    def assertError(self, answer, status, code):
        self.assertEqual((answer.status_code, f"<Code>{code}</Code>" in answer.text), (status, True), answer.text)

    def test_grants_count(self):
        other = Bucket(self.connect_other(), self.name)
        other.client.list_buckets()
        self.assertEqual(self.send(self.form("o", {"x-amz-grant-read": f"id=AUTH_{self.other_account}"})).status_code, 204)
        self.assertEqual(other.get_object(Key="o")["Body"].read(), b"of a browser")
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        self.assertError(self.send(self.form("o", {"x-amz-grant-read": f"uri={ALL_USERS}"})), 403, "AccessDenied")

    def test_the_checksum_is_kept(self):
        checksum = base64.b64encode(hashlib.sha256(b"of a browser").digest()).decode()
        for fields in ({"x-amz-checksum-sha256": checksum}, {"x-amz-checksum-algorithm": "SHA256"}):
            answer = self.send(self.form("o", fields))
            self.assertEqual(self.bucket.head_object(Key="o", ChecksumMode="ENABLED").get("ChecksumSHA256"), checksum)
            self.assertEqual(answer.headers["x-amz-checksum-sha256"], checksum)

    def test_browser(self):
        fields = {"acl": "public-read", "Content-Type": "text/x-form", "x-amz-meta-color": "red"}
        self.assertEqual(self.send(self.form(fields=fields)).status_code, 204)
        answer = call(self.store.port, "GET", f"/{self.name}/up/a%20b.txt")
        self.assertEqual((answer.status, answer.body), (200, b"of a browser"))
        self.assertEqual((answer.headers["Content-Type"], answer.headers["x-amz-meta-color"]), ("text/x-form", "red"))

    def test_answers(self):
        created = self.send(self.form("o", {"success_action_status": "201"}))
        self.assertEqual(created.status_code, 201)
        self.assertIn(f"<Bucket>{self.name}</Bucket><Key>o</Key>", created.text)
        moved = self.send(self.form("o", {"success_action_redirect": "https://example.com/done?a=b"}))
        self.assertEqual(moved.status_code, 303)
        self.assertRegex(moved.headers["Location"], rf"^https://example.com/done\?a=b&bucket={self.name}&key=o&etag=%22")

    def test_what_the_policy_does_not_allow(self):
        limited = self.form("o", conditions=[["content-length-range", 2, 10]])
        self.assertError(self.send(limited, b"1"), 400, "EntityTooSmall")
        self.assertError(self.send(limited, b"x" * 11), 400, "EntityTooLarge")
        self.assertError(self.send(limited, b"12", key="other"), 403, "AccessDenied")
        self.assertError(self.send(limited, b"12", acl="public-read"), 403, "AccessDenied")
        policy = self.form("another")["fields"]["policy"]
        self.assertError(self.send(limited, b"12", policy=policy), 403, "SignatureDoesNotMatch")
        self.assertError(self.send(self.form("o", ExpiresIn=-1)), 403, "AccessDenied")
        self.assertError(self.send({"url": limited["url"], "fields": {"key": "o"}}), 403, "AccessDenied")
        self.assertEqual(self.keys(), [])
        self.assertEqual(self.send(limited, b"12").status_code, 204)


class HostTests(S3TestCase):
    """Buckets in the names of hosts."""

    def test_virtual_hosts(self):
        ringfort("settings", "set", "--data", self.store.data, "s3.domains", "store.example")
        self.addCleanup(ringfort, "settings", "unset", "--data", self.store.data, "s3.domains")
        time.sleep(1.5)
        resolve = socket.getaddrinfo
        names = mock.patch("socket.getaddrinfo", lambda host, *rest, **more: resolve("127.0.0.1", *rest, **more))
        names.start()
        self.addCleanup(names.stop)
        facts = self.store.credentials()
        facts["AWS_ENDPOINT_URL"] = f"http://store.example:{self.store.port}"
        for version in ("s3v4", "s3"):
            with mock.patch.object(self.store, "credentials", lambda: facts):
                client = connect(self.store, signature_version=version, s3={"addressing_style": "virtual"})
            self.addCleanup(client.close)
            hosts = []
            client.meta.events.register("before-send.s3.*", lambda request, **_: hosts.append(request.url))
            client.put_object(Bucket=self.name, Key="a b/c", Body=version.encode())
            self.assertTrue(hosts[0].startswith(f"http://{self.name}.store.example"), hosts)
            self.assertEqual(self.get("a b/c"), version.encode())
            self.assertEqual(len(client.list_objects_v2(Bucket=self.name)["Contents"]), 1)
            self.assertIn(self.name, [bucket["Name"] for bucket in client.list_buckets()["Buckets"]])
        self.assertEqual(call(self.store.port, "GET", "/", headers={"Host": "store.example"}).status, 403)


if __name__ == "__main__":
    unittest.main()
