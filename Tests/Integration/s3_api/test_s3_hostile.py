"""What no client of the S3 API sends: each gets the error that S3 has for it, changes nothing, and the store goes on."""
# run.py: level=test part=s3

import base64
import hashlib
import hmac
import random
import re
import time
import unittest
import urllib.parse
import zlib

from harness import raw
from harness.mode import assert_faster
from harness.s3 import S3TestCase

UNSIGNED = "UNSIGNED-PAYLOAD"
SIGNED_CHUNKS = "STREAMING-AWS4-HMAC-SHA256-PAYLOAD"
UNSIGNED_CHUNKS = "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
# None but the last of signed chunks may be smaller.
CHUNK = 8192


def sha256(data):
    return hashlib.sha256(data).hexdigest()


class Signer:
    """Signature version 4 by hand, so that anything about it can be wrong."""

    def __init__(self, access_key, secret, when=None, region="us-east-1", service="s3"):
        self.time = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() if when is None else when))
        self.scope = f"{self.time[:8]}/{region}/{service}/aws4_request"
        self.credential = f"{access_key}/{self.scope}"
        self.key = f"AWS4{secret}".encode()
        for part in self.scope.split("/"):
            self.key = hmac.digest(self.key, part.encode(), "sha256")

    def sign(self, kind, *lines):
        text = "\n".join([kind, self.time, self.scope, *lines])
        return hmac.new(self.key, text.encode(), "sha256").hexdigest()

    def sign_request(self, method, target, headers, payload):
        path, _, query = target.partition("?")
        query = "&".join(sorted(part if "=" in part else part + "=" for part in query.split("&") if part))
        lines = "".join(f"{name}:{value}\n" for name, value in sorted(headers.items()))
        request = "\n".join([method, path, query, lines, ";".join(sorted(headers)), payload])
        return self.sign("AWS4-HMAC-SHA256", sha256(request.encode()))

    def headers(self, method, target, headers=None, payload=UNSIGNED):
        """Lines of a request with all that is needed, and its signature."""
        signed = {"host": "localhost", "x-amz-date": self.time, "x-amz-content-sha256": payload, **(headers or {})}
        self.last = self.sign_request(method, target, signed, payload)
        names = ";".join(sorted(signed))
        authorization = f"AWS4-HMAC-SHA256 Credential={self.credential}, SignedHeaders={names}, Signature={self.last}"
        lines = [f"{name}: {value}" for name, value in signed.items() if name != "host"]
        return [*lines, f"Authorization: {authorization}"]

    def url(self, method, target, expires=60):
        """A target that anybody may use."""
        fields = {
            "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
            "X-Amz-Credential": self.credential,
            "X-Amz-Date": self.time,
            "X-Amz-Expires": expires,
            "X-Amz-SignedHeaders": "host",
        }
        target += "?" + urllib.parse.urlencode(fields, quote_via=urllib.parse.quote, safe="")
        return f"{target}&X-Amz-Signature={self.sign_request(method, target, {'host': 'localhost'}, UNSIGNED)}"

    def chunk(self, data):
        """The next one of a body, after the headers."""
        self.last = self.sign("AWS4-HMAC-SHA256-PAYLOAD", self.last, sha256(b""), sha256(data))
        return f"{len(data):x};chunk-signature={self.last}\r\n".encode() + data + b"\r\n"


class HostileTestCase(S3TestCase):
    def setUp(self):
        super().setUp()
        self.put("old", b"old")
        self.object = f"{self.container}/o"

    def tearDown(self):
        self.assertEqual((self.keys(), self.get("old")), (["old"], b"old"), "something has changed")
        self.assertLess(self.store.resident_mib(), 400)
        super().tearDown()

    def signer(self, **options):
        facts = self.store.credentials()
        return Signer(facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"], **options)

    def send(self, method, target, headers=(), body=b"", length=None):
        """The status, and what S3 calls the error."""
        lines = [*headers] if length is False else [*headers, f"Content-Length: {len(body) if length is None else length}"]
        status, _, answer = raw.send(self.store.port, raw.request(method, target, lines, body))
        code = re.search(rb"<Code>(\w+)</Code>", answer)
        return status, code and code[1].decode()

    def request(self, method, target, body=b"", headers=None, payload=UNSIGNED, **options):
        """One that is signed as it should be."""
        return self.send(method, target, self.signer().headers(method, target, headers, payload), body, **options)


class DocumentTests(HostileTestCase):
    """Every operation that reads XML."""

    def post(self, query, body, method="PUT"):
        md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
        return self.request(method, f"{self.container}?{query}", body, {"content-md5": md5})

    def assertMalformed(self, body):
        for query, method in (("delete=", "POST"), ("tagging=", "PUT"), ("versioning=", "PUT"), ("acl=", "PUT")):
            status, code = self.post(query, body, method)
            self.assertEqual(status, 400, (query, body[:60]))
            self.assertIn(code, ("MalformedXML", "MalformedACLError"), (query, body[:60]))

    def test_entities(self):
        names = "abcdefghij"
        grow = "".join(f'<!ENTITY {name} "{f"&{last};" * 10}">' for last, name in zip(names, names[1:]))
        for document_type, entity in (
            (f'[<!ENTITY a "old">{grow}]', "j"),
            ('[<!ENTITY a SYSTEM "file:///etc/passwd">]', "a"),
            ('[<!ENTITY a "old">]', "a"),
            ('SYSTEM "http://127.0.0.1:1/a.dtd"', "amp"),
        ):
            began = time.monotonic()
            keys = f"<Delete><Object><Key>&{entity};</Key></Object></Delete>"
            self.assertMalformed(f"<!DOCTYPE Delete {document_type}>{keys}".encode())
            assert_faster(time.monotonic() - began, 5)

    def test_what_is_no_document(self):
        for body in (
            b"{}",
            b"<Delete>",
            b"<Delete></delete>",
            b"<Delete><Object><Key>old</Key></Object></Delete><more/>",
            b"<Delete><Object><Key>\xff</Key></Object></Delete>",
            b"<Delete><Object><Key>&#0;</Key></Object></Delete>",
            b"<Other/>",
            b"<a>" * 100_000,
            b"<a>" * 1000 + b"</a>" * 1000,
        ):
            self.assertMalformed(body)

    def test_many_keys(self):
        def keys(count):
            rows = "".join(f"<Object><Key>k{number}</Key></Object>" for number in range(count - 1))
            return f"<Delete><Object><Key>old</Key></Object>{rows}</Delete>".encode()

        self.assertEqual(self.post("delete=", keys(1001), "POST"), (400, "MalformedXML"))
        self.assertEqual(self.post("delete=", b"<Delete></Delete>", "POST"), (400, "MalformedXML"))
        # Whoever deletes so much has to say what he sends.
        self.assertEqual(self.request("POST", f"{self.container}?delete=", keys(2)), (400, "InvalidRequest"))

    def test_long_documents(self):
        body = b"<Delete>" + b" " * (8 << 20) + b"</Delete>"
        status, code = self.post("delete=", body, "POST")
        self.assertIn((status, code), ((400, "MalformedXML"), (400, "MaxMessageLengthExceeded"), (400, "EntityTooLarge")))


class ChunkTests(HostileTestCase):
    """Bodies that come in chunks of their own (`aws-chunked`)."""

    def send_chunks(self, make, decoded=2 * CHUNK + 1, payload=SIGNED_CHUNKS, **headers):
        signer = self.signer()
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        if decoded is not None:
            headers["x-amz-decoded-content-length"] = decoded
        lines = signer.headers("PUT", self.object, headers, payload)
        return self.send("PUT", self.object, lines, make(signer))

    @staticmethod
    def good(signer):
        return signer.chunk(b"1" * CHUNK) + signer.chunk(b"2" * CHUNK) + signer.chunk(b"3") + signer.chunk(b"")

    def test_good_ones_are_taken(self):
        self.assertEqual(self.send_chunks(self.good), (200, None))
        self.assertEqual(self.get("o"), b"1" * CHUNK + b"2" * CHUNK + b"3")
        self.bucket.delete_object(Key="o")

    def test_pieces_of_any_length(self):
        signer = self.signer()
        lines = signer.headers("PUT", self.object, {"x-amz-decoded-content-length": 2 * CHUNK + 1}, SIGNED_CHUNKS)
        body = self.good(signer)
        seeded = random.Random(7)
        with raw.Connection(self.store.port) as connection:
            connection.sendall(raw.request("PUT", self.object, [*lines, f"Content-Length: {len(body)}"]))
            while body:
                length = seeded.choice((1, 2, 50, 1000))
                connection.sendall(body[:length])
                body = body[length:]
            self.assertEqual(connection.answer()[0], 200)
        self.assertEqual(self.get("o"), b"1" * CHUNK + b"2" * CHUNK + b"3")
        self.bucket.delete_object(Key="o")

    def test_signatures(self):
        def swapped(signer):
            one, two, *rest = (signer.chunk(data) for data in (b"1" * CHUNK, b"2" * CHUNK, b"3", b""))
            return b"".join([two, one, *rest])

        def others(signer):
            signer.last = "0" * 64
            return self.good(signer)

        for make in (
            swapped,
            others,
            lambda signer: self.good(signer).replace(b"2222", b"2223", 1),
            # The last signature, which covers no bytes.
            lambda signer: self.good(signer)[:-10] + b"000000\r\n\r\n",
            lambda signer: self.good(signer).replace(b"chunk-signature", b"chunk-signaturf"),
        ):
            self.assertEqual(self.send_chunks(make), (403, "SignatureDoesNotMatch"))

    def test_framing(self):
        for make in (
            lambda signer: self.good(signer)[:-90],
            lambda signer: self.good(signer)[: CHUNK + 500],
            lambda signer: self.good(signer).replace(b"\r\n", b"\n"),
            lambda signer: re.sub(rb";chunk-signature=\w+", b"", self.good(signer)),
            lambda signer: b"fffffffffffffff;" + self.good(signer),
            lambda signer: b"-1;" + self.good(signer),
            lambda signer: b"0x" + self.good(signer),
            lambda signer: b"9" * 100_000,
            lambda signer: b"",
        ):
            self.assertEqual(self.send_chunks(make), (400, "IncompleteBody"))

    def test_small_chunks(self):
        def small(signer):
            return b"".join(signer.chunk(data) for data in (b"1", b"2", b""))

        self.assertEqual(self.send_chunks(small, 2), (403, "InvalidChunkSizeError"))

    def test_lengths(self):
        for decoded in (0, 2 * CHUNK, 2 * CHUNK + 2, 1 << 32):
            self.assertEqual(self.send_chunks(self.good, decoded), (400, "IncompleteBody"), decoded)
        self.assertEqual(self.send_chunks(self.good, None), (411, "MissingContentLength"))
        self.assertEqual(self.send_chunks(self.good, 6 << 30), (400, "EntityTooLarge"))
        for decoded in (-1, "x", "9" * 40):
            self.assertIn(self.send_chunks(self.good, decoded)[0], (400, 411), decoded)

    def test_trailers(self):
        def send(*trailer):
            lines = [b"3", b"abc", b"0", *trailer, b"", b""]
            return self.send_chunks(
                lambda _: b"\r\n".join(lines), 3, UNSIGNED_CHUNKS, x_amz_trailer="x-amz-checksum-crc32"
            )

        def checksum(data):
            return b"x-amz-checksum-crc32:" + base64.b64encode(zlib.crc32(data).to_bytes(4, "big"))

        self.assertEqual(send(checksum(b"abd")), (400, "BadDigest"))
        self.assertEqual(send(), (400, "MalformedTrailerError"))
        self.assertEqual(send(b"x-amz-acl:public-read"), (400, "MalformedTrailerError"))
        self.assertEqual(send(b"x-amz-checksum-crc32:?"), (400, "InvalidRequest"))
        self.assertEqual(send(checksum(b"abc")), (200, None))
        self.bucket.delete_object(Key="o")

    def test_an_upload_that_breaks_off(self):
        signer = self.signer()
        lines = signer.headers("PUT", self.object, {"x-amz-decoded-content-length": 2 * CHUNK + 1}, SIGNED_CHUNKS)
        body = self.good(signer)
        with raw.Connection(self.store.port) as connection:
            connection.sendall(raw.request("PUT", self.object, [*lines, f"Content-Length: {len(body)}"], body[:-5]))
            time.sleep(0.2)


class SignatureTests(HostileTestCase):
    def test_bodies(self):
        self.assertEqual(self.request("PUT", self.object, b"x", payload=sha256(b"y")), (400, "XAmzContentSHA256Mismatch"))
        self.assertEqual(self.request("PUT", self.object, b"x", payload="sha"), (400, "InvalidArgument"))
        lines = [line for line in self.signer().headers("PUT", self.object) if "x-amz-content-sha256:" not in line]
        self.assertEqual(self.send("PUT", self.object, lines, b"x"), (400, "InvalidRequest"))

    def test_clocks(self):
        for minutes in (-16, 16):
            lines = self.signer(when=time.time() + minutes * 60).headers("PUT", self.object)
            self.assertEqual(self.send("PUT", self.object, lines, b"x"), (403, "RequestTimeTooSkewed"))

    def test_headers_that_are_added(self):
        for line in ("x-amz-acl: public-read", "x-amz-copy-source: /other/secret", "X-Amz-Meta-A: b"):
            lines = self.signer().headers("PUT", self.object)
            self.assertEqual(self.send("PUT", self.object, [*lines, line], b"x"), (403, "AccessDenied"), line)

    def test_headers_that_are_changed(self):
        good = self.signer().headers("PUT", self.object, {"x-amz-meta-a": "b c"})
        at = good.index("x-amz-meta-a: b c")
        for changed in (["x-amz-meta-a: b d"], ["x-amz-meta-a: b", "x-amz-meta-b: c"], ["x-amz-meta-a: b c"] * 2, []):
            lines = good[:at] + changed + good[at + 1 :]
            status, code = self.send("PUT", self.object, lines, b"x")
            self.assertIn((status, code), ((403, "SignatureDoesNotMatch"), (403, "AccessDenied")), changed)
        # White space doesn't count, and neither does the case of names.
        lines = good[:at] + ["X-AMZ-Meta-A:   b    c  "] + good[at + 1 :]
        self.assertEqual(self.send("PUT", self.object, lines, b"x"), (200, None))
        self.bucket.delete_object(Key="o")

    def test_a_signature_is_good_for_one_request(self):
        lines = self.signer().headers("GET", self.container + "/old")
        self.assertEqual(self.send("GET", self.container + "/old", lines)[0], 200)
        for method, target in (("DELETE", "/old"), ("GET", "/other"), ("GET", "/old?acl"), ("GET", ""), ("PUT", "/old")):
            answer = self.send(method, self.container + target, lines)
            self.assertEqual(answer, (403, "SignatureDoesNotMatch"), (method, target))

    def test_what_is_no_signature(self):
        good = self.signer().headers("GET", self.container)
        for old, new, code in (
            (r"Credential=[^,]*", "Credential=a", "AuthorizationHeaderMalformed"),
            (r"/s3/", "/iam/", "AuthorizationHeaderMalformed"),
            (r"Credential=([^/]*)/\d*", r"Credential=\1/20000101", "AuthorizationHeaderMalformed"),
            (r", Signature=.*", "", "AuthorizationHeaderMalformed"),
            (r"Signature=.*", "Signature=", "SignatureDoesNotMatch"),
            (r"Signature=.*", "Signature=" + "é" * 64, "SignatureDoesNotMatch"),
            (r"SignedHeaders=[^,]*", "SignedHeaders=", "AccessDenied"),
            (r"SignedHeaders=[^,]*", "SignedHeaders=" + "host;" * 1000, "AuthorizationHeaderMalformed"),
        ):
            lines = good[:-1] + [re.sub(old, new, good[-1])]
            self.assertNotEqual(lines, good)
            self.assertEqual(self.send("GET", self.container, lines)[1], code, (old, new))
        both = self.signer().url("GET", self.container)
        self.assertEqual(self.send("GET", both, self.signer().headers("GET", both)), (400, "InvalidArgument"))


class SignedURLTests(HostileTestCase):
    def get_signed(self, when=0, expires=60, added=""):
        target = self.signer(when=time.time() + when).url("GET", self.container + "/old", expires)
        return self.send("GET", target + added)

    def test_replayed_when_its_time_is_over(self):
        self.assertEqual(self.get_signed(-50), (200, None))
        self.assertEqual(self.get_signed(-61), (403, "AccessDenied"))
        self.assertEqual(self.get_signed(-604_801, 604_800), (403, "AccessDenied"))
        self.assertEqual(self.get_signed(3600), (403, "AccessDenied"))

    def test_times_that_are_none(self):
        for expires in (604_801, -1, "x", "9" * 40):
            self.assertEqual(self.get_signed(expires=expires), (400, "AuthorizationQueryParametersError"), expires)

    def test_parameters_that_are_added(self):
        for added in ("&acl", "&versionId=null", "&response-content-type=text/html", "&X-Amz-Expires=9999", "&X-Amz-Date=x"):
            status, code = self.get_signed(added=added)
            self.assertEqual(status // 100, 4, added)
            self.assertIn(code, ("SignatureDoesNotMatch", "AuthorizationQueryParametersError", "InvalidArgument"), added)


class NameTests(HostileTestCase):
    def test_paths(self):
        """They are taken as they come, and lead nowhere else."""
        for path in ("..{}/old", "%2e%2e{}/old", "..%2f{}/old", "x/../..{}/old", ".{}/old", "/old", "old/", "old/."):
            path = f"{self.container}/{path.format(self.container)}"
            self.assertEqual(self.request("GET", path), (404, "NoSuchKey"), path)
        for path in (f"/{self.container}/old", f"/.{self.container}/old", f"/x/..{self.container}/old"):
            status, code = self.request("GET", path)
            self.assertIn((status, code), ((400, "InvalidURI"), (404, "NoSuchBucket")), path)

    def test_names_that_only_the_store_has(self):
        """Parts and versions have names that begin with zero bytes."""
        upload = self.bucket.create_multipart_upload(Key="secret")
        self.bucket.upload_part(Key="secret", UploadId=upload["UploadId"], PartNumber=1, Body=b"part")
        part = f"{self.container}/%00%00p{upload['UploadId']}%0000001"
        for method in ("GET", "PUT", "DELETE"):
            self.assertEqual(self.request(method, part), (400, "InvalidURI"), method)
        source = {"x-amz-copy-source": part}
        self.assertEqual(self.request("PUT", self.object, headers=source)[0], 400)
        for query in ("prefix=%00", "prefix=%00%00p", "marker=%00", "list-type=2&start-after=%00%00", "versions=&prefix=%00"):
            target = f"{self.container}?{query}"
            request = raw.request("GET", target, self.signer().headers("GET", target))
            status, _, body = raw.send(self.store.port, request)
            self.assertNotIn(upload["UploadId"].encode(), body, query)
            self.assertNotIn(b"\0", body, query)
            self.assertIn(status, (200, 400))

    def test_names_that_are_no_text(self):
        for name in ("%ff", "%c0%af", "%ed%a0%80", "a%00b"):
            self.assertEqual(self.request("PUT", f"{self.container}/{name}", b"x"), (400, "InvalidURI"), name)
        self.assertEqual(self.request("PUT", f"{self.container}/{'k' * 1025}", b"x"), (400, "KeyTooLongError"))

    def test_sources_of_copies(self):
        for source in ("/", "bucket", "//", "%", "/%00/a", f"{self.container}/%ff", f"{self.container}/old?versionId=x"):
            answer = self.request("PUT", self.object, headers={"x-amz-copy-source": source})
            self.assertEqual(answer, (400, "InvalidArgument"), source)


class SizeTests(HostileTestCase):
    def test_lengths(self):
        for length in ((5 << 30) + 1, (1 << 63) - 1):
            self.assertEqual(self.request("PUT", self.object, length=length), (400, "EntityTooLarge"))
        self.assertEqual(self.request("PUT", self.object, length=False), (411, "MissingContentLength"))

    def test_metadata(self):
        self.assertEqual(self.request("PUT", self.object, headers={"x-amz-meta-a": "b" * 2048}), (400, "MetadataTooLarge"))
        many = {f"x-amz-meta-{number}": "b" * 10 for number in range(250)}
        self.assertIn(self.request("PUT", self.object, headers=many)[0], (400, 431))
        self.assertIn(self.request("PUT", self.object, headers={"x-amz-meta-a": "b" * 1_000_000})[0], (0, 400, 431))

    def test_documents(self):
        """Each setting of a bucket has a room of its own, and what exceeds it is refused."""

        def expire(prefix):
            rule = {"ID": "r", "Status": "Enabled", "Filter": {"Prefix": prefix}, "Expiration": {"Days": 1}}
            self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})

        def allow(origin):
            rule = {"AllowedOrigins": [origin], "AllowedMethods": ["GET"]}
            self.bucket.put_bucket_cors(CORSConfiguration={"CORSRules": [rule]})

        self.assertRefused("MaxMessageLengthExceeded", lambda: expire("p" * 70_000))
        expire("p" * 50_000)
        self.assertRefused("EntityTooLarge", lambda: allow("o" * 70_000))
        allow("o" * 59_000)
        website = {"IndexDocument": {"Suffix": "i" * 59_000}}
        self.bucket.put_bucket_website(WebsiteConfiguration=website)
        answer = self.client("POST", self.container, headers={"X-Container-Read": ",".join(["a:b"] * 2000)})
        self.assertEqual(answer.status, 204)
        self.assertEqual(self.bucket.get_bucket_website()["IndexDocument"], website["IndexDocument"])
        self.assertEqual(self.bucket.get_bucket_cors()["CORSRules"][0]["AllowedOrigins"], ["o" * 59_000])
        self.assertEqual(len(self.bucket.get_bucket_lifecycle_configuration()["Rules"][0]["Filter"]["Prefix"]), 50_000)

    def test_headers_that_are_kept(self):
        grants = ",".join([f"id=AUTH_{self.account}"] * 2100)
        answer = self.request("PUT", self.object, headers={"x-amz-grant-full-control": grants})
        self.assertEqual(answer, (400, "MalformedACLError"))
        answer = self.request("PUT", self.object, headers={"content-type": "a/" + "b" * 60_000})
        self.assertEqual(answer, (400, "MetadataTooLarge"))

    def test_numbers(self):
        upload = self.bucket.create_multipart_upload(Key="o")["UploadId"]
        for number in ("0", "10001", "-1", "x", "", "9" * 40):
            target = f"{self.object}?partNumber={number}&uploadId={upload}"
            self.assertEqual(self.request("PUT", target, b"x"), (400, "InvalidArgument"), number)
        for query in ("max-keys=-1", "max-keys=x", "max-keys=" + "9" * 40):
            self.assertEqual(self.request("GET", f"{self.container}?{query}"), (400, "InvalidArgument"), query)
        for upload in ("x", "", "0" * 32, "../" * 9, "%00" * 32):
            self.assertEqual(self.request("GET", f"{self.object}?uploadId={upload}"), (404, "NoSuchUpload"), upload)


if __name__ == "__main__":
    unittest.main()
