"""Configuration documents, policies and settings: what is not understood is refused, and what is legal is accepted."""
# run.py: level=test part=s3

import base64
import datetime
import hashlib
import json
import os
import random
import subprocess
import unittest
import uuid
from unittest import mock

import botocore.auth
import botocore.awsrequest
import botocore.compat
import botocore.credentials
import requests
from harness.ringfort import BINARY, Store, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.uploads import Upload
from harness.waiting import eventually

from s3_api.test_s3_policies import PolicyTestCase

PREVIOUS = os.environ.get("RINGFORT_PREVIOUS")
EXPIRES = "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration>"


def send(store, method, target, body=b""):
    """Sends a signed request whose body no SDK would write."""
    facts = store.credentials()
    body = body.encode() if isinstance(body, str) else body
    headers = {"Content-MD5": base64.b64encode(hashlib.md5(body).digest()).decode()}
    request = botocore.awsrequest.AWSRequest(method, facts["AWS_ENDPOINT_URL"] + target, headers, body)
    keys = botocore.credentials.Credentials(facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
    botocore.auth.S3SigV4Auth(keys, "s3", "us-east-1").add_auth(request)
    return requests.request(method, request.url, headers=dict(request.headers), data=body, timeout=60)


def element(name, content):
    return f"<{name}>{content}</{name}>"


def lifecycle(*rules):
    return element("LifecycleConfiguration", "".join(element("Rule", rule) for rule in rules))


class DocumentTests(PolicyTestCase):
    def send(self, subresource, body=b"", method="PUT"):
        return send(self.store, method, f"/{self.name}?{subresource}", body)

    def test_what_has_no_place_is_named(self):
        cors = "<AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod>"
        encryption = "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm><KeyID>k</KeyID>"
        topic = "<Topic>arn:aws:sns:us-east-1:a:t</Topic><Event>s3:ObjectCreated:*</Event>"
        twice = "<FilterRule><Name>prefix</Name><Value>a</Value></FilterRule>" * 2
        grantee = "<Grantee><ID>a</ID><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>"
        for subresource, root, content, named in (
            ("lifecycle", "LifecycleConfiguration", f"<Rule><Filter>logs/</Filter>{EXPIRES}</Rule>", "logs/"),
            ("lifecycle", "LifecycleConfiguration", "<Rule><Prefix/><Status>enabled</Status></Rule>", "enabled"),
            ("lifecycle", "Lifecycle", "", "LifecycleConfiguration"),
            ("cors", "CORSConfiguration", f"<CORSRule>{cors}<MaxAgeSeconds>1h</MaxAgeSeconds></CORSRule>", "1h"),
            ("website", "WebsiteConfiguration", "<ErrorDocument>e.html</ErrorDocument>", "e.html"),
            ("tagging", "Tagging", "<TagSet><Key>k</Key><Value>v</Value></TagSet>", "Key"),
            ("publicAccessBlock", "PublicAccessBlockConfiguration", "<BlockPublicACLs/>", "BlockPublicACLs"),
            ("versioning", "VersioningConfiguration", "<Status>Enabled</Status><Status>Suspended</Status>", "repeated"),
            ("logging", "BucketLoggingStatus", "<TargetBucket>logs</TargetBucket>", "TargetBucket"),
            ("object-lock", "ObjectLockConfiguration", "<DefaultRetention/>", "DefaultRetention"),
            ("replication", "ReplicationConfiguration", "<Rule><Filter>public/</Filter></Rule>", "public/"),
            ("inventory&id=i", "InventoryConfiguration", "<IsEnabled>yes</IsEnabled>", "yes"),
            ("requestPayment", "RequestPaymentConfiguration", "<Payer>Owner</Payer>", "Requester"),
            ("ownershipControls", "OwnershipControls", "<Rule>ObjectWriter</Rule>", "ObjectWriter"),
            ("acl", "AccessControlPolicy", f"<AccessControlList><Grant>{grantee}</Grant></AccessControlList>", "URI"),
            (
                "encryption",
                "ServerSideEncryptionConfiguration",
                f"<Rule>{encryption}</ApplyServerSideEncryptionByDefault></Rule>",
                "KeyID",
            ),
            (
                "notification",
                "NotificationConfiguration",
                f"<TopicConfiguration>{topic}<Filter><S3Key>{twice}</S3Key></Filter></TopicConfiguration>",
                "one prefix",
            ),
        ):
            with self.subTest(subresource=subresource, named=named):
                response = self.send(subresource, element(root, "\r\n" + content))
                self.assertEqual(response.status_code, 400, response.text)
                self.assertIn(named, response.text)
                self.assertIn("line 2" if content else "line 1", response.text)

    def test_a_misspelled_version_deletes_nothing(self):
        self.put("o")
        body = "<Delete><Object><Key>o</Key><VersionID>1</VersionID></Object></Delete>"
        self.assertEqual(self.send("delete", body, "POST").status_code, 400)
        self.assertEqual(self.keys(), ["o"])

    def test_empty_fields_are_absent_and_dates_have_one_form(self):
        expiration = "<Expiration><Days/><Date>2030-01-01T01:00:00+01:00</Date></Expiration>"
        body = lifecycle(
            f"<Prefix/><Filter><And/><Prefix>a</Prefix></Filter><Status>Enabled</Status>{expiration}"
            "<NoncurrentVersionExpiration/>"
        )
        for encoding in ("utf-8-sig", "utf-16"):
            response = self.send("lifecycle", body.encode(encoding))
            self.assertEqual(response.status_code, 200, response.text)
        stored = self.send("lifecycle", method="GET").text
        self.assertIn("<Expiration><Date>2030-01-01T00:00:00.000Z</Date></Expiration></Rule>", stored)
        self.assertIn("01 Jan 2030", self.put("a")["Expiration"])
        self.assertNotIn("Expiration", self.put("b"))

    def test_documents_of_the_maximum_size(self):
        generator = random.Random(1)
        names = [str(uuid.UUID(int=generator.getrandbits(128))) for _ in range(1001)]
        rules = [
            {"ID": name, "Filter": {"Prefix": f"tenants/{name}/"}, "Status": "Enabled", "Expiration": {"Days": 30}}
            for name in names
        ]
        put = self.bucket.put_bucket_lifecycle_configuration
        self.assertRefused("MalformedXML", put, LifecycleConfiguration={"Rules": rules})
        put(LifecycleConfiguration={"Rules": rules[:1000]})
        self.assertEqual(self.bucket.get_bucket_lifecycle_configuration()["Rules"], rules[:1000])
        self.assertIn(names[999], self.put(f"tenants/{names[999]}/o")["Expiration"])

        cors = [{"AllowedOrigins": [f"https://{name * 14}.example"], "AllowedMethods": ["GET"]} for name in names[:100]]
        self.bucket.put_bucket_cors(CORSConfiguration={"CORSRules": cors})
        self.assertEqual(self.bucket.get_bucket_cors()["CORSRules"], cors)

        copy = Bucket(self.s3, "copy-of-maximum-size")
        tags = [{"Key": f"{number:02}" + "語" * 126, "Value": "語" * 256} for number in range(50)]
        copy.create_bucket(CreateBucketConfiguration={"Tags": tags})
        self.assertEqual(copy.get_bucket_tagging()["TagSet"], tags)
        for bucket in (self.bucket, copy):
            bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        rule = {"Status": "Enabled", "Destination": {"Bucket": f"arn:aws:s3:::{self.name}"}}
        rules = [{**rule, "Priority": number, "Filter": {"Prefix": name}} for number, name in enumerate(names[:1000])]
        copy.put_bucket_replication(ReplicationConfiguration={"Role": "arn:aws:iam::a:role/r", "Rules": rules})
        self.assertEqual(copy.get_bucket_replication()["ReplicationConfiguration"]["Rules"], rules)

    def test_white_space_does_not_count_toward_a_policy(self):
        policy = {"Statement": [self.statement("s3:GetObject", f"/{number}") for number in range(130)]}
        text = json.dumps(policy, indent=4).replace("\n", "\r\n")
        self.assertGreater(len(text), 20 << 10)
        self.assertEqual(self.send("policy", text.encode("utf-8-sig")).status_code // 100, 2)
        self.assertEqual(json.loads(self.bucket.get_bucket_policy()["Policy"]), policy)
        policy["Statement"] *= 2
        self.assertRefused("MalformedPolicy", self.bucket.put_bucket_policy, Policy=json.dumps(policy))

    def test_conditional_writes_can_be_required(self):
        condition = {"Null": {"s3:if-none-match": "true"}, "Bool": {"s3:ObjectCreationOperation": "true"}}
        self.allow(self.statement("s3:PutObject", effect="Deny", **condition))
        self.assertRefused("AccessDenied", self.put, key="o")
        self.put("o", IfNoneMatch="*")
        self.assertRefused("AccessDenied", self.put, key="o", IfNoneMatch='"other"')
        upload = Upload(self.bucket, "parts")
        upload.send(1, b"x")
        self.assertRefused("AccessDenied", upload.complete)
        upload.complete(IfNoneMatch="*")

    def test_the_age_of_a_presigned_url_can_be_limited(self):
        self.put("o")
        self.allow(self.statement("s3:GetObject", effect="Deny", NumericGreaterThan={"s3:signatureAge": 600_000}))
        signer = connect(self.store, signature_version="s3v4")
        self.addCleanup(signer.close)
        for minutes, status in ((0, 200), (30, 403)):
            then = botocore.compat.get_current_datetime() - datetime.timedelta(minutes=minutes)
            with mock.patch("botocore.auth.get_current_datetime", return_value=then):
                url = signer.generate_presigned_url("get_object", {"Bucket": self.name, "Key": "o"}, 3600)
            self.assertEqual(requests.get(url, timeout=60).status_code, status)

    def test_callers_and_buckets_are_known_by_id(self):
        self.put("o")
        owner = self.bucket.get_bucket_acl()["Owner"]["ID"]
        for user, account, is_allowed in (("anonymous", owner, True), ("x", owner, False), ("anonymous", "x", False)):
            self.allow(self.statement("s3:GetObject", StringEquals={"aws:userid": user, "s3:ResourceAccount": account}))
            response = requests.get(f"{self.s3.meta.endpoint_url}/{self.name}/o", timeout=60)
            self.assertEqual(response.status_code, 200 if is_allowed else 403)

    def test_policy_files(self):
        ringfort("user", "create", "--data", self.store.data, "files:ann", "--key", "k")
        resources = [f"arn:aws:s3:::b/{number}" for number in range(70)]
        policy = {"Statement": {"Effect": "Allow", "Action": "s3:GetObject", "Resource": resources}}
        text, file = json.dumps(policy, indent=8), self.work / "policy.json"
        arguments = ("--data", self.store.data, "files:ann", "p")
        for encoding in ("utf-8-sig", "utf-16"):
            file.write_text(text, encoding, newline="\r\n")
            ringfort("user", "policy", "set", *arguments, file)
            self.assertEqual(json.loads(ringfort("user", "policy", "show", *arguments).stdout), policy)
        file.write_text(text.replace('"Allow",', '"Allow",,'))
        self.assertIn("line 3", ringfort("user", "policy", "set", *arguments, file, check=False).stderr)
        endless = ringfort("user", "policy", "set", *arguments, "/dev/zero", check=False)
        self.assertIn("/dev/zero: File too large", endless.stderr)

    def test_bulk_delete_files(self):
        names = f"/{self.name}/a\r\n/{self.name}/b\r\n"
        headers = {"Content-Type": "text/plain", "Accept": "application/json"}
        for body, status, left in (
            (names.encode("utf-8-sig"), "200", []),
            (names.encode("utf-16"), "200", []),
            (names.replace("\n", "").encode(), "400", ["a", "b"]),
        ):
            self.put("a")
            self.put("b")
            report = json.loads(self.client("POST", "?bulk-delete", headers=headers, body=body).body)
            self.assertEqual((report["Response Status"][:3], self.keys()), (status, left))

    def test_settings(self):
        data = ("--data", self.store.data)
        refused = ringfort("settings", "set", *data, "read-only.accounts", "a b", check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn('"a b"', refused.stderr)
        ringfort("settings", "set", *data, "S3.log-seconds", "1H")
        values = {setting["name"]: setting["value"] for setting in ringfort_json("settings", "list", *data)["settings"]}
        self.assertEqual((values["s3.log-seconds"], values["read-only.accounts"]), ("3600", ""))


class TLSVersionTests(unittest.TestCase):
    def test_policies_see_the_version(self):
        store = Store()
        self.addCleanup(store.remove)
        store.arguments.append("--tls")
        bucket = Bucket(connect(store.start()), "tls")
        self.addCleanup(bucket.client.close)
        bucket.create_bucket()
        denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject"}
        statements = [
            {**denial, "Resource": f"arn:aws:s3:::tls/{key}", "Condition": {"NumericLessThan": {"s3:TlsVersion": key}}}
            for key in ("1.3", "1.4")
        ]
        bucket.put_bucket_policy(Policy=json.dumps({"Statement": statements}))
        bucket.put_object(Key="1.3", Body=b"x")
        with self.assertRaisesRegex(bucket.client.exceptions.ClientError, "AccessDenied"):
            bucket.put_object(Key="1.4", Body=b"x")


@unittest.skipUnless(PREVIOUS, "RINGFORT_PREVIOUS names no earlier binary")
class StoredDocumentTests(unittest.TestCase):
    """Documents that an earlier version accepted and misread."""

    def test_they_open_are_reported_and_do_no_harm(self):
        store = Store()
        self.addCleanup(store.remove)
        store.binary = PREVIOUS
        s3 = connect(store.start())
        self.addCleanup(s3.close)
        reads = '"Principal":"*","Action":"s3:GetObject","Resource":"*"'
        allows, denies = f'"Effect":"Allow",{reads}', f'"Effect":"Deny",{reads}'
        repeated = '"StringLike":{"aws:Referer":"ours"},"StringLike":{"aws:UserAgent":"*"}'
        plain = '"Bool":{"aws:SecureTransport":"no"}'
        past = "<Status>Enabled</Status><Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration>"
        documents = {
            "repeated?policy": f'{{"Statement":{{{allows},"Condition":{{{repeated}}}}}}}',
            "plain?policy": f'{{"Statement":[{{{allows}}},{{{denies},"Condition":{{{plain}}}}}]}}',
            "rules?lifecycle": lifecycle(f"<Filter>logs/</Filter>{past}", f"<Prefix>tmp</Prefix>{past}"),
        }
        subprocess.run([PREVIOUS, "workers", "pause", "--data", store.data, "lifecycle"], check=True)
        for target, body in documents.items():
            bucket = target.partition("?")[0]
            s3.create_bucket(Bucket=bucket)
            for key in ("photo", "tmp"):
                s3.put_object(Bucket=bucket, Key=key, Body=b"x")
            if send(store, "PUT", "/" + target, body).status_code == 400:
                self.skipTest("the earlier version refuses these documents too")
        subprocess.run([PREVIOUS, "settings", "set", "--data", store.data, "read-only.accounts", "a b"], check=True)
        store.stop()

        store.binary = BINARY
        store.arguments += ["--replicate-every", "1"]
        store.start()
        ringfort("workers", "resume", "--data", store.data, "lifecycle")
        for bucket in ("repeated", "plain"):
            self.assertEqual(send(store, "GET", f"/{bucket}?policy").text, documents[f"{bucket}?policy"])
            self.assertEqual(requests.get(f"{s3.meta.endpoint_url}/{bucket}/photo", timeout=60).status_code, 403)
            self.assertEqual(send(store, "GET", f"/{bucket}/photo").content, b"x")
        eventually(lambda: send(store, "HEAD", "/rules/tmp").status_code == 404, "the valid rule applies")
        self.assertEqual(send(store, "GET", "/rules/photo").content, b"x")
        self.assertIn("<Filter>logs/</Filter>", send(store, "GET", "/rules?lifecycle").text)
        ringfort("user", "create", "--data", store.data, "b:bob", "--key", "k", "--role", ".admin")
        self.assertEqual(store.client("b:bob", "k")("PUT", "/c").status, 405)
        for reported in ("is repeated", "true or false", "logs/", "read-only.accounts"):
            store.wait_for_log(reported, lines=0)
