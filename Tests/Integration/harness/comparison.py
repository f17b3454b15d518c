"""Sends a list of S3 requests to a server, and reduces each response to what clients read in it."""

import base64
import dataclasses
import datetime
import hashlib
import hmac
import json
import re
import urllib.parse
from xml.etree import ElementTree

from botocore.auth import HmacV1Auth, HmacV1QueryAuth, S3SigV4Auth, S3SigV4QueryAuth, SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from harness.ringfort import call

# Those of the transport, and those that tell programs or requests apart.
UNREAD_HEADERS = re.compile(
    "date|server|connection|keep-alive|transfer-encoding|vary|x-amz-request-id|x-amz-id-2|x-trans-id"
    "|x-openstack-request-id|x-ratelimit-.*|x-ringfort-.*"
)
BODY_HEADERS = ("content-length", "content-type", "accept-ranges")
# Clients take these from the document.
DOCUMENT_HEADERS = (*BODY_HEADERS, "etag", "last-modified", "x-amz-checksum-crc32")
# Only their presence is compared.
OPAQUE = re.compile(
    "last-modified|x-amz-version-id|x-amz-copy-source-version-id|LastModified|CreationDate|Initiated|Expiration"
    "|(Next)?(VersionId|UploadId)(Marker)?|DeleteMarkerVersionId|(Next)?ContinuationToken|Next(Key)?Marker"
    "|Message|RequestId|AccessKeyId|SecretAccessKey|SessionToken"
)


@dataclasses.dataclass
class Request:
    """`$name` in its line, headers and body stands for what an earlier request has saved."""

    line: str
    body: str | bytes = ""
    headers: dict = dataclasses.field(default_factory=dict)
    # A key of `Conversation.keys`, or "anonymous".
    by: str = "root"
    # "v4", "v2", "url", "url-v2", "sts", or "form" for a form with these `headers` as its fields.
    signing: str = "v4"
    # A name for the new upload's id, the version's id, the continuation token or the temporary keys.
    save: str = ""
    region: str = "us-east-1"
    # Headers that are added after signing.
    unsigned: dict = dataclasses.field(default_factory=dict)
    # The manual's row, if the programs differ.
    row: str = ""

    def __str__(self):
        headers = str(self.headers | self.unsigned)
        return f"{self.line[:120]} {headers[:200]} {self.body[-200:]!r} by {self.by} ({self.signing})"


class Conversation:
    def __init__(self, port, keys):
        self.port, self.keys, self.saved = port, dict(keys), {}

    def fill(self, text):
        return re.sub(r"\$([a-z]\w*)", lambda match: self.saved.get(match[1], match[0]), text)

    def send(self, request):
        """Returns the outcome, such as `404 NoSuchKey`, and the fields of the response."""
        method, target = self.fill(request.line).split(" ", 1)
        body = request.body if isinstance(request.body, bytes) else self.fill(request.body).encode()
        headers = {name: self.fill(value) for name, value in request.headers.items()}
        keys = Credentials(*self.keys[request.by]) if request.by in self.keys else None
        if request.signing == "form":
            headers, body = form(target.strip("/"), headers, body, keys)
        else:
            if body.startswith(b"<"):
                headers = {"Content-MD5": md5(body)} | headers
            headers = {name: value for name, value in headers.items() if value != "-"}
            if keys:
                target, headers = self.sign(request, keys, method, target, headers, body)
            headers |= request.unsigned
        response = call(self.port, method, target, body=body, headers={n: v.encode() for n, v in headers.items()})
        fields = fields_of(response)
        if request.save:
            self.save(request.save, {name.rpartition("/")[2]: values[0] for name, values in fields.items()})
        outcome = " ".join([str(response.status), *fields.pop("Error", [])])
        return outcome, {name: [self.mask(name, value) for value in values] for name, values in fields.items()}

    def sign(self, request, keys, method, target, headers, body):
        origin = f"http://127.0.0.1:{self.port}"
        signed = AWSRequest(method, origin + target, headers=headers, data=b"" if "url" in request.signing else body)
        signer = {
            "v4": S3SigV4Auth(keys, "s3", request.region),
            "v2": HmacV1Auth(keys),
            "url": S3SigV4QueryAuth(keys, "s3", request.region),
            "url-v2": HmacV1QueryAuth(keys),
            "sts": SigV4Auth(keys, "sts", request.region),
        }[request.signing]
        signer.add_auth(signed)
        return signed.url.removeprefix(origin), dict(signed.headers)

    def save(self, name, fields):
        if "SessionToken" in fields:
            self.keys[name] = (fields["AccessKeyId"], fields["SecretAccessKey"], fields["SessionToken"])
        for field in ("x-amz-version-id", "NextContinuationToken", "UploadId"):
            if field in fields:
                self.saved[name] = urllib.parse.quote(fields[field], safe="")

    def mask(self, name, value):
        if OPAQUE.fullmatch(name.rpartition("/")[2]) and value != "null":
            quoted = urllib.parse.quote(value, safe="")
            return next((f"${name}" for name, saved in self.saved.items() if saved == quoted), "...")
        value = value.replace(f":{self.port}", "")
        return sorted(re.split("[?&]", value)) if name == "location" else value


def md5(body):
    return base64.b64encode(hashlib.md5(body).digest()).decode()


def form(bucket, fields, content, keys):
    """The field `file` has the file's content type, and `conditions` replaces those that allow the fields."""
    content_type, conditions = fields.pop("file", ""), fields.pop("conditions", "")
    if keys:
        now = datetime.datetime.now(datetime.UTC)
        scope = [f"{now:%Y%m%d}", "us-east-1", "s3", "aws4_request"]
        signed = {"x-amz-algorithm": "AWS4-HMAC-SHA256", "x-amz-date": f"{now:%Y%m%dT%H%M%SZ}"}
        signed["x-amz-credential"] = "/".join([keys.access_key, *scope])
        allowed = json.loads(conditions) if conditions else [["starts-with", f"${name}", ""] for name in fields]
        policy = {"expiration": f"{now + datetime.timedelta(hours=1):%Y-%m-%dT%H:%M:%S.000Z}"}
        policy["conditions"] = [{"bucket": bucket}, *allowed, *({name: value} for name, value in signed.items())]
        signed["policy"] = base64.b64encode(json.dumps(policy).encode()).decode()
        signature = f"AWS4{keys.secret_key}".encode()
        for part in (*scope, signed["policy"]):
            signature = hmac.digest(signature, part.encode(), "sha256")
        fields |= signed | {"x-amz-signature": signature.hex()}
    start = "--edge\r\nContent-Disposition: form-data; name="
    text = "".join(f'{start}"{name}"\r\n\r\n{value}\r\n' for name, value in fields.items())
    text += f'{start}"file"; filename="cat.png"\r\n' + (content_type and f"Content-Type: {content_type}\r\n")
    return {
        "Content-Type": "multipart/form-data; boundary=edge"
    }, f"{text}\r\n".encode() + content + b"\r\n--edge--\r\n"


def fields_of(response):
    """Headers by their names, and a document's values by their paths. An empty value counts as none."""
    is_document = response.body.startswith(b"<")
    is_object = response.status < 300 and "last-modified" in response.headers and not is_document
    pairs = [(name.lower(), value) for name, value in response.headers.items()]
    pairs = [(name, value) for name, value in pairs if not UNREAD_HEADERS.fullmatch(name)]
    if response.status >= 400:
        pairs = [pair for pair in pairs if pair[0].startswith("access-") or pair == ("x-amz-delete-marker", "true")]
    elif not is_object:
        unread = DOCUMENT_HEADERS if is_document else BODY_HEADERS
        pairs = [(name, value) for name, value in pairs if name not in unread]

    if is_document:
        root = ElementTree.fromstring(response.body)
        if response.status >= 400:
            pairs.append(("Error", root.findtext(".//{*}Code")))
        else:
            decode = urllib.parse.unquote_plus if root.findtext("{*}EncodingType") else str
            pairs += [(path, decode(text)) for path, text in texts(root, "")]
    elif response.body.startswith(b"{"):
        pairs.append(("policy", json.dumps(unordered(json.loads(response.body)), sort_keys=True)))
    elif response.status < 400:
        pairs.append(("body", response.body.decode() if len(response.body) < 99 else md5(response.body)))

    fields = {}
    for name, value in pairs:
        if value:
            fields.setdefault(name, []).append(value)
    return fields


def texts(element, path):
    yield path or "/", (element.text or "").strip().replace(".000Z", "Z")
    for child in element:
        yield from texts(child, f"{path}/{child.tag.rpartition('}')[2]}")


def unordered(value):
    """In a policy, a list has no order, and one of a single item means that item."""
    if isinstance(value, dict):
        return {name: unordered(item) for name, item in value.items()}
    if isinstance(value, list):
        return unordered(value[0]) if len(value) == 1 else sorted(map(unordered, value), key=str)
    return value
