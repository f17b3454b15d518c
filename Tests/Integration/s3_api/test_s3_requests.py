"""Legal S3 requests in the spellings that SDKs, browsers and scripts use, and the responses that they act on."""
# run.py: level=test part=s3

import base64
import collections
import datetime
import email.header
import email.utils
import hashlib
import hmac
import json
import re
import subprocess
import urllib.parse
import xml.etree.ElementTree
import zlib

import botocore.session
import requests
from botocore.auth import S3SigV4Auth, S3SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from harness import minio, raw
from harness.ringfort import ROOT, call, ringfort
from harness.s3 import Bucket, S3TestCase, connect
from harness.uploads import PART, Upload
from harness.waiting import eventually

from s3_api.test_s3_encryption import customer
from s3_api.test_s3_hostile import Signer

ORIGIN = "https://app.example"


def encode(digest):
    return base64.b64encode(digest).decode()


def error_code(response):
    found = re.search(r"<Code>(\w+)</Code>", response.text)
    return found and found[1]


def input_table():
    """The names in the server's table of inputs, by place and handling."""
    source = (ROOT / "Sources/Proxy/S3API/Requests/S3Inputs.swift").read_text()
    table = collections.defaultdict(set)
    for place, handling, names in re.findall(r'Row\(\s*\.(\w+),\s*\.(\w+).*?\[\s*(".*?)\]', source, re.DOTALL):
        table[place, handling].update(re.findall(r'"(.+?)"', names))
    return table


def model_inputs(operation):
    """The places and names of an operation's inputs outside its body."""
    for word in filter(None, operation.http["requestUri"].partition("?")[2].split("&")):
        yield "parameter" if "=" in word else "subresource", word.partition("=")[0]
    for member in operation.input_shape.members.values() if operation.input_shape else []:
        location, name = member.serialization.get("location"), member.serialization.get("name")
        if location in ("header", "headers"):
            yield "header", name.lower()
        elif location == "querystring":
            yield "subresource" if name == "uploadId" else "parameter", name


class RequestTestCase(S3TestCase):
    @property
    def keypair(self):
        facts = self.store.credentials()
        return facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]

    def url(self, path):
        return f"http://127.0.0.1:{self.store.port}{path}"

    def signed(self, method, path, headers=None, body=b"", bucket=None):
        prefix = self.container if bucket is None else bucket
        request = AWSRequest(method, self.url(prefix + path), headers or {}, body)
        S3SigV4Auth(Credentials(*self.keypair), "s3", "us-east-1").add_auth(request)
        return requests.request(method, request.url, headers=dict(request.headers), data=body, timeout=60)

    def presign(self, key, query, headers=None):
        query = urllib.parse.urlencode(query, quote_via=urllib.parse.quote)
        request = AWSRequest("PUT", self.url(f"{self.container}/{key}?{query}"), headers or {})
        S3SigV4QueryAuth(Credentials(*self.keypair), "s3", "us-east-1", 600).add_auth(request)
        return request.url

    def post_form(self, key, fields=None, filename="f", bucket=None, suffix=""):
        fields = fields or {}
        conditions = [{name: value} for name, value in fields.items()]
        form = self.s3.generate_presigned_post(bucket or self.name, key, dict(fields), conditions)
        return requests.post(form["url"] + suffix, data=form["fields"], files={"file": (filename, b"x")}, timeout=60)

    def set(self, name, value):
        ringfort("settings", "set", "--data", self.store.data, name, value)
        self.addCleanup(ringfort, "settings", "unset", "--data", self.store.data, name)

    def keep_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})


class RequestTests(RequestTestCase):
    def copy(self, source, **headers):
        return self.signed("PUT", "/copy", {"x-amz-copy-source": f"{self.name}/{source}", **headers})

    def test_plus_in_a_copy_source_is_a_space(self):
        self.put("a b", b"space")
        self.put("a+b", b"plus")
        for source, body in (("a+b", b"space"), ("a%2Bb", b"plus"), ("a%20b", b"space")):
            self.assertEqual((self.copy(source).status_code, self.get("copy")), (200, body), source)
        upload = Upload(self.bucket, "parts")
        target = f"/parts?partNumber=1&uploadId={upload.named['UploadId']}"
        part = self.signed("PUT", target, {"x-amz-copy-source": f"{self.name}/a+b"})
        self.assertIn(hashlib.md5(b"space").hexdigest(), part.text)
        self.assertEqual(self.signed("GET", "/a+b").content, b"plus")

    def test_a_policy_sees_the_source_that_is_copied(self):
        self.put("a b")
        denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject"}
        denial["Resource"] = f"arn:aws:s3:::{self.name}/*"
        denial["Condition"] = {"StringEquals": {"s3:x-amz-copy-source": f"{self.name}/a b"}}
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [denial]}))
        self.assertEqual(error_code(self.copy("a+b")), "AccessDenied")

    def test_a_copy_refuses_what_it_would_ignore(self):
        self.put("o", b"whole")
        for response in (self.copy("o?nonsense"), self.copy("o", Range="bytes=0-1")):
            self.assertEqual(error_code(response), "InvalidArgument")
        self.assertEqual(self.keys(), ["o"])

    def test_every_input_of_the_model_is_in_the_table(self):
        table, model = input_table(), botocore.session.get_session().get_service_model("s3")
        for operation in map(model.operation_model, model.operation_names):
            inputs = set(model_inputs(operation))
            # No bucket can have the name in the path of this one.
            is_refused = operation.name == "WriteGetObjectResponse" or any(
                name in table["subresource", "ofRefusedOperation"] for place, name in inputs if place == "subresource"
            )
            handlings = ["implemented", "harmless", "refused"] + ["ofRefusedOperation"] * is_refused
            for place, name in inputs:
                known = set().union(*(table[place, handling] for handling in handlings))
                prefixes = tuple(one for one in known if one.endswith("-"))
                self.assertTrue(name in known or name.startswith(prefixes), f"{operation.name}: {place} {name}")

    def test_what_is_not_supported_is_refused_and_changes_nothing(self):
        self.put("o", b"kept")
        hold = {"x-amz-object-lock-event-hold": "ON"}
        refused = [
            ("PUT", "/o", hold),
            ("PUT", "/o", {**hold, "x-amz-copy-source": f"{self.name}/o", "x-amz-metadata-directive": "REPLACE"}),
            ("POST", "/o?uploads", {"x-amz-object-lock-event-hold-duration-days": "1"}),
            ("PUT", "/o", {"x-amz-object-lock-event-hold-duration-years": "1"}),
            ("PUT", "/o", {"x-amz-write-offset-bytes": "4"}),
            ("PUT", "/o", {"x-amz-meta-snowball-auto-extract": "true"}),
            ("DELETE", "/o", {"x-minio-force-delete": "true"}),
            ("GET", "/a.zip/inner", {"x-minio-extract": "true"}),
            ("GET", "?list-type=2&prefix=a.zip", {"x-minio-extract": "true"}),
            ("GET", "?events=s3%3AScanner%3ABigPrefix&ping=1", {}),
            ("GET", "?newFeature", {}),
        ]
        for name in input_table()["subresource", "ofRefusedOperation"]:
            refused += [(method, f"{key}?{name}", {}) for method in ("GET", "PUT", "DELETE") for key in ("", "/o")]
        for method, path, headers in refused:
            self.assertEqual(error_code(self.signed(method, path, headers)), "NotImplemented", (method, path, headers))
        self.assertEqual(error_code(requests.put(self.presign("o", hold), timeout=60)), "NotImplemented")
        self.assertEqual(error_code(self.post_form("o", hold)), "NotImplemented")
        self.assertEqual(error_code(self.signed("PUT", "/o?partNumber=1")), "InvalidRequest")
        self.assertEqual(self.signed("GET", "/o?nocache&events=1", {"x-amz-something-new": "1"}).content, b"kept")
        self.assertEqual(error_code(self.signed("DELETE", "", {"x-minio-force-delete": "true"})), "BucketNotEmpty")

    def test_quotas_apply_to_the_bytes_that_arrive(self):
        def use_trailer(params, **_):
            params["context"]["checksum"]["request_algorithm"]["in"] = "trailer"

        # This is how boto3 sends a body over HTTPS.
        streaming = Bucket(connect(self.store), self.name)
        self.addCleanup(streaming.client.close)
        for operation in "PutObject", "UploadPart":
            streaming.client.meta.events.register(f"before-call.s3.{operation}", use_trailer)
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "100"})
        self.assertRefused("EntityTooLarge", streaming.put_object, Key="o", Body=bytes(101))
        self.assertRefused("EntityTooLarge", Upload(streaming, "o").send, number=1, body=bytes(101))
        form = self.s3.generate_presigned_post(self.name, "o")
        posted = requests.post(form["url"], data=form["fields"], files={"file": bytes(101)}, timeout=60)
        self.assertEqual(error_code(posted), "EntityTooLarge")
        self.assertEqual(self.client("HEAD", self.container).headers["X-Container-Bytes-Used"], "0")
        upload = Upload(streaming, "full")
        upload.send(1, bytes(100))
        upload.complete()
        self.assertEqual(self.keys(), ["full"])

    def test_a_completion_obeys_the_quota_of_objects(self):
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Count": "1"})
        first, second = Upload(self.bucket, "first"), Upload(self.bucket, "second")
        for upload in first, second:
            upload.send(1, b"x")
        first.complete()
        self.assertRefused("EntityTooLarge", second.complete)
        self.bucket.delete_object(Key="first")
        second.complete()

    def test_a_copy_names_the_version_of_its_source(self):
        self.put("o")
        self.assertNotIn("x-amz-copy-source-version-id", self.copy("o").headers)
        self.keep_versions()
        old, new = (self.put("o")["VersionId"] for _ in range(2))
        for source, version in (("o", new), (f"o?versionId={old}", old)):
            self.assertEqual(self.copy(source).headers.get("x-amz-copy-source-version-id"), version)

    def test_presigned_checksums(self):
        sdk = {"x-amz-checksum-crc32": "AAAAAA==", "x-amz-sdk-checksum-algorithm": "CRC32"}
        url = self.presign("o", sdk)
        self.assertEqual((requests.put(url, b"body", timeout=60).status_code, self.get("o")), (200, b"body"))
        changed = requests.put(url.replace("AAAAAA", "BBBBBB"), b"body", timeout=60)
        self.assertEqual(error_code(changed), "SignatureDoesNotMatch")
        chosen = self.presign("o", {**sdk, "x-amz-checksum-crc32": encode(zlib.crc32(b"right").to_bytes(4, "big"))})
        self.assertEqual(error_code(requests.put(chosen, b"wrong", timeout=60)), "BadDigest")
        self.assertEqual(requests.put(chosen, b"right", timeout=60).status_code, 200)

    def test_presigned_header_in_the_query(self):
        field = {"x-amz-meta-note": "a b"}
        for listed in (field, {}):
            url = self.presign("o", field, listed)
            for sent in ({}, field):
                self.assertEqual(requests.put(url, b"x", headers=sent, timeout=60).status_code, 200, (listed, sent))
                self.assertEqual(self.bucket.head_object(Key="o")["Metadata"], {"note": "a b"})
            for other in ({"x-amz-meta-note": "c"}, {"x-amz-acl": "public-read"}):
                self.assertEqual(requests.put(url, b"x", headers=other, timeout=60).status_code, 403, (listed, other))

    def test_dates_in_any_zone(self):
        access_key, secret = self.keypair
        path = f"{self.container}/o"
        for minutes in (-300, 0, 345):
            zone = datetime.timezone(datetime.timedelta(minutes=minutes))
            date = email.utils.format_datetime(datetime.datetime.now(zone))
            signature = encode(hmac.digest(secret.encode(), f"PUT\n\n\n{date}\n{path}".encode(), "sha1"))
            headers = {"Date": date, "Authorization": f"AWS {access_key}:{signature}"}
            self.assertEqual(requests.put(self.url(path), b"x", headers=headers, timeout=60).status_code, 200, date)
            modified = self.bucket.head_object(Key="o")["LastModified"].astimezone(zone)
            for seconds, status in ((0, 304), (-1, 200)):
                since = email.utils.format_datetime(modified + datetime.timedelta(seconds=seconds))
                self.assertEqual(self.signed("GET", "/o", {"If-Modified-Since": since}).status_code, status, since)
                self.assertEqual(self.client("GET", path, headers={"If-Modified-Since": since}).status, status, since)

    def test_a_retention_date_is_written_in_utc(self):
        self.s3.create_bucket(Bucket="retained", ObjectLockEnabledForBucket=True)
        lock = {"x-amz-object-lock-mode": "GOVERNANCE", "Content-MD5": encode(hashlib.md5(b"").digest())}
        lock["x-amz-object-lock-retain-until-date"] = "2099-01-01T01:30:00+01:30"
        self.assertEqual(self.signed("PUT", "/o", lock, bucket="/retained").status_code, 200)
        headers = self.signed("HEAD", "/o", bucket="/retained").headers
        self.assertEqual(headers["x-amz-object-lock-retain-until-date"], "2099-01-01T00:00:00.000Z")

    def test_empty_headers_are_absent(self):
        names = ["acl", "tagging", "security-token", "storage-class", "server-side-encryption", "grant-read"]
        names += ["expected-bucket-owner", "website-redirect-location", "object-lock-mode", "checksum-crc32"]
        for name in names:
            self.assertEqual(self.signed("PUT", "/o", {f"x-amz-{name}": ""}, b"x").status_code, 200, name)
        self.assertEqual(self.signed("GET", "/o?partNumber=1", {"Range": ""}).content, b"x")
        fields = {"acl": "", "tagging": "", "x-amz-storage-class": "", "x-amz-meta-blank": ""}
        self.assertEqual(self.post_form("form", fields).status_code, 204)
        self.assertEqual(self.bucket.head_object(Key="form")["Metadata"], {"blank": ""})
        for name in ("X-Delete-At", "X-Delete-After", "ETag"):
            self.assertEqual(self.client("PUT", f"{self.container}/o", b"x", {name: ""}).status, 201, name)

    def test_empty_headers_that_would_lose_data(self):
        self.put("o", b"kept")
        self.assertEqual(error_code(self.signed("PUT", "/o", {"x-amz-copy-source": ""})), "InvalidArgument")
        self.assertEqual(self.signed("DELETE", "/o", {"x-amz-if-match-size": ""}).status_code, 412)
        self.assertEqual(self.get("o"), b"kept")

    def test_a_form_takes_the_file_name_without_its_path(self):
        for number, name in enumerate(("a.txt", "C:\\Users\\x\\a.txt", "folder/a.txt")):
            self.post_form(f"{number}/${{filename}}", filename=name)
        self.assertEqual(self.keys(), ["0/a.txt", "1/a.txt", "2/a.txt"])

    def test_metadata_outside_ascii(self):
        text, path = "Größe_1 = 2?", f"{self.container}/o"

        def through_s3():
            value = self.bucket.head_object(Key="o")["Metadata"]["note"]
            self.assertTrue(value.isascii(), value)
            return str(email.header.make_header(email.header.decode_header(value)))

        self.client("PUT", path, b"x", {"X-Object-Meta-Note": text.encode()})
        self.assertEqual(through_s3(), text)
        self.put("o", Metadata={"note": f"=?utf-8?b?{encode(text.encode())}?="})
        self.assertEqual(through_s3(), text)
        self.assertEqual(self.client("HEAD", path).headers["X-Object-Meta-Note"].encode("latin-1"), text.encode())
        self.put("o", Metadata={"note": "=?UTF-8?Q?a=0D=0Ab?="})
        self.assertEqual(through_s3(), "a\r\nb")

    def test_swift_metadata_names_outside_ascii(self):
        token = f"X-Auth-Token: {self.client.token}"
        self.put("o")
        for path, line in (("/o", "X-Object-Meta-é: v"), ("", "X-Container-Meta-é: v")):
            target = self.client.account + self.container + path
            self.assertIn(raw.send(self.store.port, raw.request("POST", target, [token, line]))[0], (202, 204))
            self.assertIn(line.encode(), raw.send(self.store.port, raw.request("GET", target, [token]))[1])
        self.assertEqual(self.bucket.head_object(Key="o")["MissingMeta"], 1)
        self.assertEqual(raw.send(self.store.port, raw.request("GET", "/info", ["X-é: v"]))[0], 400)

    def test_sha512_and_md5_checksums(self):
        for algorithm in ("SHA512", "MD5"):
            name, digest = f"Checksum{algorithm}", hashlib.new(algorithm.lower(), b"x").digest()
            self.put("o", b"x", **{name: encode(digest)})
            self.assertEqual(self.bucket.head_object(Key="o", ChecksumMode="ENABLED")[name], encode(digest))
            self.assertRefused("BadDigest", self.put, key="o", body=b"y", **{name: encode(digest)})
            upload = Upload(self.bucket, "parts", ChecksumAlgorithm=algorithm)
            part = self.bucket.upload_part(PartNumber=1, Body=b"x", **upload.named, **{name: encode(digest)})
            composite = encode(hashlib.new(algorithm.lower(), digest).digest())
            self.assertEqual(upload.complete([(1, part["ETag"])], **{name: composite})[name], composite + "-1")

    def test_storage_classes_without_a_policy(self):
        def assert_class(key, name):
            self.assertEqual(self.bucket.head_object(Key=key).get("StorageClass", "STANDARD"), name)
            self.assertEqual(self.bucket.list_objects_v2(Prefix=key)["Contents"][0]["StorageClass"], name)
            self.assertEqual(self.client("GET", f"{self.container}/{key}").headers["Content-Type"], "text/plain")
            self.assertEqual(self.get(key), b"x")

        for name in ("REDUCED_REDUNDANCY", "STANDARD_IA"):
            self.put("o", StorageClass=name, ContentType="text/plain")
            assert_class("o", name)
            self.bucket.copy_object(Key="copy", CopySource=f"{self.name}/o")
            assert_class("copy", "STANDARD")
            self.bucket.copy_object(Key="copy", CopySource=f"{self.name}/copy", StorageClass=name)
            assert_class("copy", name)
            upload = Upload(self.bucket, "parts", StorageClass=name, ContentType="text/plain")
            upload.send(1, b"x")
            self.assertEqual(self.bucket.list_multipart_uploads()["Uploads"][0]["StorageClass"], name)
            upload.complete()
            assert_class("parts", name)
            self.keep_versions()

    def test_etag_is_spelled_as_amazon_does(self):
        upload = Upload(self.bucket, "parts").named["UploadId"]
        responses = [self.signed(method, "/o", body=body) for method, body in (("PUT", b"x"), ("GET", b""))]
        responses.append(self.signed("PUT", f"/parts?partNumber=1&uploadId={upload}", body=b"x"))
        responses += [self.signed("GET", "/o", {"If-None-Match": "*"}), self.post_form("form")]
        for response in responses:
            self.assertIn(("ETag", f'"{hashlib.md5(b"x").hexdigest()}"'), list(response.headers.items()))

    def test_not_modified_has_the_cache_headers(self):
        etag = self.put("o", CacheControl="max-age=60", Expires="2035-01-01")["ETag"]
        for tag in (etag, f"W/{etag}"):
            response = self.signed("GET", "/o", {"If-None-Match": tag})
            seen = response.status_code, response.headers.get("Cache-Control"), response.headers.get("Expires")
            self.assertEqual(seen, (304, "max-age=60", "Mon, 01 Jan 2035 00:00:00 GMT"))
        self.assertEqual(self.signed("GET", "/o", {"If-Match": f"W/{etag}"}).status_code, 412)

    def test_errors_have_cors_headers(self):
        rule = {"AllowedOrigins": [ORIGIN], "AllowedMethods": ["PUT"]}
        self.bucket.put_bucket_cors(CORSConfiguration={"CORSRules": [rule]})
        path = f"{self.container}/o"
        expired, forged = Signer(*self.keypair, when=1e9), Signer(self.keypair[0], "wrong")
        for target in (expired.url("PUT", path), forged.url("PUT", path), path):
            for origin, allowed in ((ORIGIN, ORIGIN), ("https://other.example", None)):
                response = call(self.store.port, "PUT", target, b"x", {"Origin": origin, "Host": "localhost"})
                self.assertEqual((response.status, response.headers["Access-Control-Allow-Origin"]), (403, allowed))
        response = self.signed("PUT", "/o", {"Origin": ORIGIN, "x-amz-expected-bucket-owner": "other"})
        self.assertEqual((response.status_code, response.headers.get("Access-Control-Allow-Origin")), (403, ORIGIN))

    def test_a_broken_body_gets_an_s3_error(self):
        path = f"{self.container}/o"
        lines = [*Signer(*self.keypair).headers("PUT", path), "Transfer-Encoding: chunked"]
        status, _, body = raw.send(self.store.port, raw.request("PUT", path, lines, b"no size\r\n"))
        self.assertEqual((status, xml.etree.ElementTree.fromstring(body).findtext("Code")), (400, "BadRequest"))

    def test_the_longest_list_of_deletions(self):
        keys = "".join(f"<Object><Key>{number:04}{'&quot;' * 1020}</Key></Object>" for number in range(1001))
        body = f"<Delete>{keys}</Delete>".encode()
        # One key too many, so that it is read whole and nothing has to be deleted.
        response = self.signed("POST", "?delete", {"Content-MD5": encode(hashlib.md5(body).digest())}, body)
        self.assertEqual(error_code(response), "MalformedXML")


class CompletionTests(RequestTestCase):
    def upload(self, key="o", body=b"x", **options):
        upload = Upload(self.bucket, key, **options)
        upload.send(1, body)
        return upload

    def test_only_the_same_parts_succeed_again(self):
        upload = self.upload()
        etag, part = upload.complete()["ETag"], upload.parts[1]
        self.assertEqual(upload.complete()["ETag"], etag)
        for parts in ([(1, part), (2, part)], [(2, part)], [(1, "b" * 32)]):
            self.assertRefused("NoSuchUpload", upload.complete, parts=parts)

    def test_no_success_when_the_object_is_gone(self):
        for remove in (lambda: self.bucket.delete_object(Key="o"), lambda: self.put("o", b"other")):
            upload = self.upload()
            upload.complete()
            remove()
            self.assertRefused("NoSuchUpload", upload.complete)

    def test_success_again_while_the_version_exists(self):
        self.keep_versions()
        upload = self.upload()
        version = upload.complete()["VersionId"]
        self.put("o", b"newer")
        self.assertEqual(upload.complete()["VersionId"], version)
        self.bucket.delete_object(Key="o", VersionId=version)
        self.assertRefused("NoSuchUpload", upload.complete)

    def test_root_names_of_older_sdks(self):
        for root, status in (("CompletedMultipartUpload", 200), ("MultipartUpload", 200), ("Other", 400)):
            upload = self.upload()
            body = f"<{root}><Part><PartNumber>1</PartNumber><ETag>{upload.parts[1]}</ETag></Part></{root}>"
            response = self.signed("POST", f"/o?uploadId={upload.named['UploadId']}", body=body.encode())
            self.assertEqual(response.status_code, status, root)

    def test_ten_thousand_parts_with_the_longest_checksum(self):
        upload = Upload(self.bucket, "o", ChecksumAlgorithm="SHA512")
        part = {"ETag": f'"{"a" * 32}"', "ChecksumSHA512": encode(bytes(64))}
        parts = {"Parts": [{**part, "PartNumber": number} for number in range(1, 10_001)]}
        self.assertRefused("InvalidPart", self.bucket.complete_multipart_upload, MultipartUpload=parts, **upload.named)

    def test_a_checksum_that_the_upload_does_not_have(self):
        self.assertRefused("BadDigest", self.upload().complete, ChecksumSHA1=encode(bytes(20)))
        parts = [bytes(range(256)) * (20 << 10), b"end"]
        whole = encode(hashlib.sha1(b"".join(parts)).digest())
        composite = encode(hashlib.sha1(b"".join(hashlib.sha1(part).digest() for part in parts)).digest())
        for checksum, encryption in (whole, {}), (f"{composite}-2", {"ServerSideEncryption": "AES256"}):
            upload = Upload(self.bucket, "o", **encryption)
            for number, part in enumerate(parts, 1):
                upload.send(number, part)
            self.assertRefused("BadDigest", upload.complete, ChecksumSHA1=f"{composite}-3")
            upload.complete(ChecksumSHA1=checksum)
            self.assertEqual(self.get("o"), b"".join(parts))
        keys = customer(bytes(range(32)))
        upload = Upload(self.bucket, "o", **keys)
        listed = [(1, self.bucket.upload_part(PartNumber=1, Body=b"x", **upload.named, **keys)["ETag"])]
        checksum = encode(hashlib.sha1(b"x").digest())
        self.assertRefused("InvalidRequest", lambda: upload.complete(listed, ChecksumSHA1=checksum))
        upload.complete(listed, ChecksumSHA1=checksum, **keys)
        self.assertRefused("BadDigest", self.upload().complete, ChecksumCRC32="AAAAAA==-1")
        named = self.upload(ChecksumAlgorithm="CRC32")
        self.assertRefused("BadDigest", named.complete, ChecksumSHA1=encode(bytes(20)))

    def test_empty_parts_can_be_read(self):
        self.upload(body=b"").complete()
        longer = self.upload("longer", bytes(PART))
        longer.send(2, b"")
        longer.complete()
        for key, number in (("o", 1), ("longer", 2)):
            part = self.bucket.get_object(Key=key, PartNumber=number)
            self.assertEqual((part["Body"].read(), part["PartsCount"]), (b"", number))
            self.assertEqual(self.bucket.head_object(Key=key, PartNumber=number)["ContentLength"], 0)
            self.assertRefused("InvalidPartNumber", self.bucket.get_object, Key=key, PartNumber=number + 1)

    def test_no_customer_key_without_a_checksum_algorithm(self):
        keys = customer(bytes(range(32)))
        upload = Upload(self.bucket, "o", **keys)
        part = self.bucket.upload_part(PartNumber=1, Body=b"secret", **upload.named, **keys)
        upload.complete([(1, part["ETag"])])
        self.assertEqual(self.get("o", **keys), b"secret")
        self.assertRefused("InvalidRequest", self.bucket.get_object, Key="o")
        unpadded = {**keys, "SSECustomerKeyMD5": keys["SSECustomerKeyMD5"].rstrip("=")}
        self.assertRefused("InvalidArgument", self.bucket.get_object, Key="o", **unpadded)


class PageNameTests(RequestTestCase):
    """Buckets and keys that have the name of one of the server's own pages."""

    def assert_usable(self, name):
        bucket = Bucket(self.s3, name)
        bucket.create_bucket()
        bucket.put_object(Key="v1/join", Body=b"signed")
        self.assertEqual(bucket.get_object(Key="v1/join")["Body"].read(), b"signed")
        for key, suffix in (("form", ""), ("form-with-slash", "/")):
            self.assertEqual(self.post_form(key, bucket=name, suffix=suffix).status_code, 204, name)
            self.assertEqual(bucket.head_object(Key=key)["ContentLength"], 1)

    def test_a_bucket_named_metrics(self):
        self.assert_usable("metrics")
        self.assertIn(b"# TYPE", call(self.store.port, "GET", "/metrics").body)
        self.assertEqual(call(self.store.port, "DELETE", "/metrics").status, 403)

    def test_reserved_names_are_refused_unless_they_exist(self):
        for name in ("info", "healthcheck", "recon", "endpoints", "ringfort", "v1.0"):
            self.assertRefused("InvalidBucketName", self.s3.create_bucket, Bucket=name)
            self.assertEqual(self.client("PUT", f"/{name}").status, 201)
            self.assert_usable(name)

    def test_health_probes_beside_a_bucket_named_minio(self):
        self.s3.create_bucket(Bucket="minio")
        for key in ("health/live", "health/other"):
            self.s3.put_object(Bucket="minio", Key=key, Body=b"x", ACL="public-read")
            self.assertEqual(self.s3.get_object(Bucket="minio", Key=key)["Body"].read(), b"x")
        self.assertEqual(call(self.store.port, "GET", "/minio/health/other").body, b"x")
        statuses = {f"/minio/health/{name}": 200 for name in ("live", "ready", "cluster", "cluster/read")}
        statuses |= {"/minio/health/cluster?maintenance=true": 412}
        statuses |= {"/healthcheck?ready": 200, "/healthcheck?stoppable": 503}
        for path, status in statuses.items():
            for method in ("GET", "HEAD"):
                response = call(self.store.port, method, path)
                self.assertEqual((response.status, response.body), (status, b""), path)

    def test_mc_ready(self):
        if not minio.CLIENT:
            self.skipTest("mc is not installed")
        variables = {"HOME": str(self.store.scratch), "MC_HOST_store": f"http://127.0.0.1:{self.store.port}"}
        for options in ([], ["--cluster-read"]):
            subprocess.run([minio.CLIENT, "ready", "store", *options], env=variables, check=True, timeout=60)

    def test_keys_under_a_bucket_host(self):
        self.set("s3.domains", "s3.test")
        host = {"Host": f"{self.name}.s3.test"}
        keys = ["healthcheck", "minio/health/live", "ringfort/v1/join"]
        for key in keys:
            headers = {**host, "x-amz-acl": "public-read"}
            self.assertEqual(self.signed("PUT", f"/{key}", headers, b"x", bucket="").status_code, 200)
            self.assertEqual(self.signed("GET", f"/{key}", host, bucket="").content, b"x")
        self.assertEqual(self.keys(), keys)
        self.assertEqual(call(self.store.port, "GET", "/ringfort/v1/join", headers=host).body, b"x")
        self.assertEqual(call(self.store.port, "GET", "/minio/health/live", headers=host).body, b"x")
        self.assertEqual(call(self.store.port, "GET", "/healthcheck", headers=host).body, b"OK")


class RateLimitTests(RequestTestCase):
    def count_delayed(self):
        page = call(self.store.port, "GET", "/metrics").body.decode()
        return float(re.search(r"(?m)^ringfort_limit_delayed_total (\S+)", page)[1])

    def test_a_limit_is_slow_down(self):
        self.set("rate-limit.longest-wait", "0.1")
        self.set("rate-limit.container", "0:0.001")
        self.put("first")
        response = self.signed("PUT", "/second")
        self.assertEqual((response.status_code, error_code(response)), (503, "SlowDown"))

    def test_a_denied_account_is_access_denied(self):
        other = self.connect_other()
        self.set("rate-limit.denied", self.other_account)
        self.assertRefused("AccessDenied", other.list_buckets)

    def test_a_slow_copy_keeps_the_connection_alive(self):
        client = self.store.client()
        self.assertEqual(client("PUT", "/limited", headers={"X-Container-Meta-Rate-Limit-Requests": "1"}).status, 201)
        self.assertEqual(client("PUT", "/limited/o", b"slow").status, 201)
        patient = connect(self.store, retries={"total_max_attempts": 1})
        self.addCleanup(patient.close)
        # The copy waits for its source behind these readers, until after the first keep-alive is due.
        readers = [self.enterContext(raw.Connection(self.store.port, timeout=60)) for _ in range(18)]
        before = self.count_delayed()
        for reader in readers:
            reader.sendall(raw.request("GET", f"{client.account}/limited/o", [f"X-Auth-Token: {client.token}"]))
        # Event loops admit them in any order, and only the first may go at once.
        eventually(lambda: self.count_delayed() >= before + len(readers) - 1, "the readers wait", pause=0.01)
        copied = patient.copy_object(Bucket=self.name, Key="copy", CopySource="limited/o")
        self.assertEqual(copied["ResponseMetadata"]["HTTPHeaders"].get("transfer-encoding"), "chunked")
        self.assertEqual(copied["CopyObjectResult"]["ETag"], f'"{hashlib.md5(b"slow").hexdigest()}"')
        self.assertEqual(self.get("copy"), b"slow")
