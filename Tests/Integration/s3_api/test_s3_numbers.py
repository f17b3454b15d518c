"""The largest numbers and the latest dates that clients of the S3 API can say: each is answered, and the store goes on."""
# run.py: level=test part=s3

import http.client
import unittest

from harness.s3 import S3TestCase
from harness.uploads import Upload

MOST_DAYS = 2**31 - 1
EDGES = [str(number) for bits in (31, 32, 63, 64) for number in (2**bits - 1, 2**bits, -(2**bits))] + ["0", "9" * 40]


class NumberTests(S3TestCase):
    def test_rules_of_very_many_days(self):
        rule = {"ID": "far", "Status": "Enabled", "Filter": {}, "Expiration": {"Days": MOST_DAYS}}
        rule["AbortIncompleteMultipartUpload"] = {"DaysAfterInitiation": MOST_DAYS}
        rule["NoncurrentVersionExpiration"] = {"NoncurrentDays": MOST_DAYS, "NewerNoncurrentVersions": MOST_DAYS}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        for answer in (self.put("o"), self.bucket.head_object(Key="o")):
            self.assertIn("31 Dec 9999", answer["Expiration"])
        self.assertEqual(self.bucket.create_multipart_upload(Key="o")["AbortDate"].year, 9999)

    def test_the_longest_lock(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        lock = {"ObjectLockEnabled": "Enabled"}
        for period in ("Days", "Years"):
            rule = {"Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", period: MOST_DAYS}}}
            configure = self.bucket.put_object_lock_configuration
            self.assertRefused("InvalidRetentionPeriod", configure, ObjectLockConfiguration=lock | rule)
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration=lock)
        self.put("o", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate="9999-12-31T23:59:59Z")
        self.assertEqual(self.bucket.head_object(Key="o")["ObjectLockRetainUntilDate"].year, 9999)

    def test_numbers_at_the_edges(self):
        allowed = '{"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": ["%s", "%s/*"]}}'
        self.bucket.put_bucket_policy(Policy=allowed % ((f"arn:aws:s3:::{self.name}",) * 2))
        whole, begun = Upload(self.bucket, "m"), Upload(self.bucket, "u")
        for upload in (whole, begun):
            upload.send(1, b"part")
        whole.complete()
        upload, source = f"/u?uploadId={begun.named['UploadId']}", {"x-amz-copy-source": f"{self.name}/m"}
        for n in EDGES:
            date = f"Sun, 06 Nov {n} 08:49:37 GMT"
            part = f"<CompleteMultipartUpload><Part><PartNumber>{n}</PartNumber><ETag>x</ETag></Part></CompleteMultipartUpload>"
            parts = {"x-amz-object-attributes": "ObjectParts", "x-amz-max-parts": n, "x-amz-part-number-marker": n}
            for method, path, headers, body in (
                *(("GET", f"?{query}={n}", {}, "") for query in ("max-keys", "versions&max-keys", "uploads&max-uploads")),
                *(("GET", f"/m?{query}={n}", {}, "") for query in ("partNumber", "versionId")),
                *(("GET", f"{upload}&{query}={n}", {}, "") for query in ("max-parts", "part-number-marker")),
                *(("GET", "/m", {"Range": f"bytes={ends}"}, "") for ends in (f"{n}-", f"-{n}", f"0-{n}", f"{n}-{n}")),
                ("GET", f"?versions&key-marker=m&version-id-marker={n}", {}, ""),
                ("GET", "/m", {"If-Modified-Since": date}, ""),
                ("GET", "/m?attributes", parts, ""),
                ("GET", f"/m?AWSAccessKeyId={self.account}:owner&Signature=x&Expires={n}", {}, ""),
                ("PUT", f"{upload}&partNumber={n}", {}, "x"),
                ("PUT", f"{upload}&partNumber=2", {**source, "x-amz-copy-source-range": f"bytes=0-{n}"}, ""),
                ("PUT", "/o", {"Content-Encoding": "aws-chunked", "x-amz-decoded-content-length": n}, "x"),
                ("PUT", "/o", {"Content-Type": f"a/b;=swift_modified={n};=swift_bytes={n}"}, "x"),
                ("GET", "/o", {}, ""),
                ("GET", "?list-type=2", {}, ""),
                ("POST", upload, {"x-amz-mp-object-size": n}, part),
                ("DELETE", "/m", {"x-amz-if-match-size": n, "x-amz-if-match-last-modified-time": date}, ""),
            ):
                connection = http.client.HTTPConnection("127.0.0.1", self.store.port, timeout=30)
                connection.request(method, f"/{self.name}{path}", body, headers)
                self.assertLess(connection.getresponse().status, 500, (method, path, headers))
                connection.close()


if __name__ == "__main__":
    unittest.main()
