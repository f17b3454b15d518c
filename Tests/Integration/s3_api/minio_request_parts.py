"""The values and documents from which the requests of test_minio_dialect.py are built."""

import base64
import hashlib
import json
import zlib

from harness.comparison import Request as R
from harness.comparison import md5

PART = b"p" * (5 << 20)
UNKNOWN_ID = "11111111-2222-4333-8444-555555555555"
PAST, FUTURE = "Mon, 01 Jan 2001 00:00:00 GMT", "Fri, 01 Jan 2100 00:00:00 GMT"
UNTIL, LATER = "2090-01-01T00:00:00Z", "2091-01-01T00:00:00Z"
BYPASS = {"x-amz-bypass-governance-retention": "true"}
CUSTOMER_KEY = {
    "x-amz-server-side-encryption-customer-algorithm": "AES256",
    "x-amz-server-side-encryption-customer-key": base64.b64encode(bytes(32)).decode(),
    "x-amz-server-side-encryption-customer-key-MD5": md5(bytes(32)),
}
ORIGIN = {"Origin": "https://app.example"}


def xml(name, *children, **values):
    inner = "".join(children) + "".join(f"<{child}>{value}</{child}>" for child, value in values.items())
    return f"<{name}>{inner}</{name}>"


def etag(body):
    return f'"{hashlib.md5(body).hexdigest()}"'


def crc32(body):
    return base64.b64encode(zlib.crc32(body).to_bytes(4)).decode()


def tags(*pairs):
    return xml("Tagging", xml("TagSet", *(xml("Tag", Key=key, Value=value) for key, value in pairs)))


def parts(*pairs):
    return xml("CompleteMultipartUpload", *(xml("Part", PartNumber=n, ETag=etag(body)) for n, body in pairs))


def deletion(*keys, **options):
    return xml("Delete", *(key if key.startswith("<") else xml("Object", Key=key) for key in keys), **options)


def versioning(status):
    return xml("VersioningConfiguration", Status=status)


def retention(mode, until):
    return xml("Retention", Mode=mode, RetainUntilDate=until)


def lifecycle(*children):
    return xml("LifecycleConfiguration", xml("Rule", *children, ID="r", Status="Enabled"))


def statement(effect, actions, *resources, **more):
    names = {"Action": [f"s3:{name}" for name in actions.split()]}
    return {"Effect": effect, **names, "Resource": [f"arn:aws:s3:::{name}" for name in resources], **more}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def public(effect, actions, *resources, **more):
    return statement(effect, actions, *resources, Principal={"AWS": ["*"]}, **more)


def copy(source, **headers):
    return {"x-amz-copy-source": source} | {f"x-amz-{n.replace('_', '-')}": value for n, value in headers.items()}


def written(path, headers, body="hello", row=""):
    """An upload, and a read that shows the difference of `row`, if any."""
    return [R(f"PUT {path}", body, headers), R(f"GET {path}", row=row)]


def setting(name, document):
    return [R(f"PUT /settings?{name}", document), R(f"GET /settings?{name}")]


# The manual's rows that several requests share, by their first words.
INVALID, LAX, STRICT = "Other invalid requests", "Malformed input", "Input that only MinIO refuses"
EXTRA, NAME, KEY = "Features that MinIO lacks", "A bucket named", "A key or prefix with"
MISSING, LOCKED, CONDITION = "A missing bucket", "Deleting or shortening", "`If-Match`"
NO_MARKER, HEADERS = "Deleting a key that", "The headers"
PUBLIC_RIGHTS, RANGE = "Anonymous requests for versions", "A range"
