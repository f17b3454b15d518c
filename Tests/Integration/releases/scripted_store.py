"""A store with many kinds of users and buckets, which gets scripted requests and returns normalized responses."""

import base64
import gzip
import hashlib
import hmac
import json
import re
import subprocess
import tarfile
import time
import urllib.parse

from harness import raw
from harness.ringfort import Store, sign_in
from harness.waiting import eventually

from releases.scripted_requests import DOCUMENTS

ACCOUNT, KEY, BODY = "/v1/AUTH_admin", "secret", "0123456789"
# Each caller's user and role.
USERS = {
    "owner": ("admin:owner", ".admin"),
    "stranger": ("stranger:u", ".admin"),
    "member": ("admin:member", None),
    "container-read": ("readers:u", ".admin"),
    "container-write": ("writers:u", ".admin"),
    "account-read": ("guests:read", None),
    "account-write": ("guests:write", None),
    "account-admin": ("guests:admin", None),
    "bucket-acl": ("bucketacl:u", ".admin"),
    "object-acl": ("objectacl:u", ".admin"),
    "policy-allow": ("allowed:u", ".admin"),
    "policy-deny": ("denied:u", ".admin"),
    "owner-deny": ("admin:denied", ".admin"),
    "iam-allow": ("admin:iam", None),
    "iam-read": ("admin:reader", None),
    "iam-deny": ("admin:bound", ".admin"),
    "reseller": ("reseller:u", ".reseller_admin"),
}
CALLERS = {
    "S3": ["anonymous", "wrong-key", "presigned", "session", *USERS],
    "Swift": ["anonymous", "wrong-key", "account-url", "container-url", "sync", *USERS],
}
CALLERS["IAM"] = [caller for caller in CALLERS["S3"] if caller != "presigned"]
DENIED = ["s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:Delete*", "s3:ListBucket", "s3:PutBucket*"]
USER_POLICIES = {
    "iam": ("Allow", ["s3:*", "iam:Get*", "iam:List*", "iam:CreateUser", "sts:*"]),
    "reader": ("Allow", ["s3:GetObject", "s3:PutObject"]),
    "bound": ("Deny", DENIED),
}
ACCOUNT_ACL = {"read-only": ["guests:read"], "read-write": ["guests:write"], "admin": ["guests:admin"]}
RESOURCES = ["arn:aws:s3:::{b}", "arn:aws:s3:::{b}/*"]
STATEMENTS = [
    {"Effect": effect, "Principal": {"AWS": f"arn:aws:iam::AUTH_{user}"}, "Action": actions, "Resource": RESOURCES}
    for effect, user, actions in [
        ("Allow", "allowed:user/u", "s3:*"),
        ("Deny", "denied:user/u", DENIED),
        ("Deny", "admin:user/denied", DENIED),
    ]
]
POLICY = "S3 PUT /{b}?policy ; ="
ACLS = [
    "S3 PUT /{b}?acl ; x-amz-grant-full-control: id=AUTH_admin,id=AUTH_bucketacl,id=AUTH_denied",
    "Swift POST /{b} ; X-Container-Read: readers:u,writers:u,denied:u ; X-Container-Write: writers:u,denied:u",
]
SHARED = [*ACLS, POLICY + json.dumps({"Statement": STATEMENTS[:2]}), "S3 PUT /{b}?cors ; ={cors}"]
VERSIONED = [*SHARED, "S3 PUT /{b}?versioning ; ={enabled}"]
SITE = "X-Container-Meta-Web-Index: index.html ; X-Container-Meta-Web-Listings: true"
# What the owner does to a new bucket of each kind. Only one kind denies owners anything, because that also denies it
# to temporary URLs, forms and container sync.
KINDS = {
    "plain": SHARED,
    "denying": [*VERSIONED, POLICY + json.dumps({"Statement": STATEMENTS})],
    "versioned": VERSIONED,
    "locked": [*VERSIONED, "S3 PUT /{b}?object-lock ; ={object-lock}"],
    "archiving": [*SHARED, "Swift PUT /{b}-old", "Swift POST /{b} ; X-Versions-Location: {b}-old"],
    "acl": ACLS,
    "public": [
        "S3 PUT /{b}?acl ; x-amz-acl: public-read-write",
        f"Swift POST /{{b}} ; {SITE} ; X-Container-Meta-Access-Control-Allow-Origin: http://a.test",
        "S3 PUT /{b}?inventory&id=i ; ={inventory}",
        *(f"S3 PUT /{{b}}?{name} ; ={{{name}}}" for name in ("tagging", "lifecycle", "website", "ownershipControls")),
    ],
}
PUT = "S3 PUT /{b}/{it} ; x-amz-meta-a: b ; x-amz-grant-full-control: id=AUTH_admin,id=AUTH_objectacl ; ="
# How the owner makes each thing that a request can name.
FIXTURES = {
    "o": [PUT + "older", PUT + BODY],
    "deleted": [PUT + BODY, "S3 DELETE /{b}/{it}"],
    "slo": [
        "Swift PUT /{b}/{it}-1 ; =" + BODY,
        'Swift PUT /{b}/{it}?multipart-manifest=put ; =[{"path":"/{b}/{it}-1"},{"path":"/{b}/{it}-1","range":"1-3"}]',
    ],
    "dlo": ["Swift PUT /{b}/{it} ; X-Object-Manifest: side/seg"],
    "link": ["Swift PUT /{b}/{it} ; X-Symlink-Target: {b}/{o}"],
    "dangling": ["Swift PUT /{b}/{it} ; X-Symlink-Target: side/none"],
    "part": ["S3 POST /{b}/{it}?uploads", "S3 PUT /{b}/{it}?uploadId={upload}&partNumber=1 ; =" + BODY],
    "full": ["S3 PUT /{it}", "Swift PUT /{it}/o"],
    "user": ["IAM POST /?Action=CreateUser&UserName={it}"],
    "new": [],
}
FIXTURES["multipart"] = [
    line.replace("{upload}", "{finished}")
    for line in [*FIXTURES["part"], "S3 POST /{b}/{it}?uploadId={upload} ; ={parts}"]
]
# Times of the run only, so that the script's own dates are still compared.
YEARS = f"(?:{time.gmtime().tm_year}|{time.gmtime().tm_year + 1})"
SECONDS = f"(?:{int(time.time()) // 10**6}|{int(time.time()) // 10**6 + 1})\\d{{6}}"
VARYING = [
    (re.compile(pattern), replacement)
    for pattern, replacement in [
        (r"<(StringToSign|StringToSignBytes|CanonicalRequest|CanonicalRequestBytes|SignatureProvided)>[^<]+", r"<\1>#"),
        (r"tx[0-9a-f]{21}-[0-9a-f]{10}", "<request>"),
        (rf": \w{{3}}, \d\d \w{{3}} {YEARS} [\d:]{{8}}", ": <date>"),
        (rf"{YEARS}-\d\d-\d\d[T ][\d:]{{8}}(\.\d+)?", lambda match: "<time>" + re.sub(r"\d", "0", match[1] or "")),
        (rf"{SECONDS}\.\d{{5}}(_[0-9a-f]+)?", "<timestamp>"),
        (r"n-\d{6}", "n-#"),
        (r"RFID[A-Z0-9]{16}", "<id>"),
        (r"<(UploadId|NextUploadIdMarker|AccessKeyId|SecretAccessKey|SessionToken)>[^<]+", r"<\1>#"),
        # A stored manifest contains times, so its digest varies.
        (r"\nEtag: \w{32}(?=\n(?:.+\n)*X-Static-Large-Object)", "\nEtag: #"),
        (r"(X-Manifest-Etag: )\w{32}", r"\1#"),
        (r'(-(?:slo|multipart)(?:","hash":"|</name><hash>))\w{32}', r"\1#"),
        (r"(x-ringfort-buckets: )\S+", r"\1#"),
    ]
]


class SetupError(Exception):
    pass


def mac(key, text, digest="sha256"):
    return hmac.new(key.encode() if isinstance(key, str) else key, text.encode(), digest)


def form(fields):
    parts = [f'name="{name}"\r\n\r\n{value}' for name, value in fields.items()]
    parts.append('name="file"; filename="f"\r\nContent-Type: a/b\r\n\r\nform')
    return "".join(f"--B\r\nContent-Disposition: form-data; {part}\r\n" for part in parts) + "--B--\r\n"


def archive():
    member = tarfile.TarInfo("file")
    member.size = len(BODY)
    return gzip.compress(member.tobuf() + BODY.encode().ljust(1536, b"\0"), mtime=0).decode("latin-1")


class ScriptedStore(Store):
    def __init__(self, binary, directory):
        super().__init__(directory)
        self.binary, self.connection, self.count = binary, None, 0
        self.kind, self.caller, self.made = "plain", "owner", {}
        # If set, the S3 API writes every object with it.
        self.storage_class = None
        self.constants = DOCUMENTS | {"etag": hashlib.md5(BODY.encode()).hexdigest(), "tar": archive()}

    def command(self, *arguments):
        subprocess.run([self.binary, *arguments, "--data", self.data], check=True, capture_output=True)

    def prepare(self):
        self.start()
        for user, role in USERS.values():
            self.command("user", "create", user, "--key", KEY, *(["--role", role] if role else []))
        self.command("settings", "set", "sync.realms", f"us key={KEY} here=http://127.0.0.1:{self.port}/v1/")
        # A new process has read all of that.
        self.stop()
        self.start()
        self.keys = {caller: (user, KEY, None) for caller, (user, _) in USERS.items()}
        self.tokens = {
            caller: sign_in(self.port, *key[:2]).headers["X-Auth-Token"] for caller, key in self.keys.items()
        }
        self.keys |= {"presigned": self.keys["owner"], "wrong-key": ("admin:owner", "wrong", None)}
        self.tokens["wrong-key"] = "AUTH_tk" + "0" * 32
        for user, (effect, actions) in USER_POLICIES.items():
            resource = "*" if effect == "Allow" else "arn:aws:s3:::*-denying*"
            policy = json.dumps({"Statement": [{"Effect": effect, "Action": actions, "Resource": resource}]})
            self.must(f"IAM POST /?Action=PutUserPolicy&UserName={user}&PolicyName=p&PolicyDocument={policy}")
        self.must("IAM POST /?Action=CreateRole&RoleName=r&AssumeRolePolicyDocument={trust}")
        self.must("IAM POST /?Action=PutRolePolicy&RoleName=r&PolicyName=p&PolicyDocument={everything}")
        session = self.must("IAM POST /?Action=AssumeRole&RoleSessionName=s1&RoleArn=arn:aws:iam::AUTH_admin:role/r")
        tags = ("AccessKeyId", "SecretAccessKey", "SessionToken")
        self.keys["session"] = [re.search(f"<{tag}>([^<]+)", session)[1] for tag in tags]
        self.must(f"Swift POST  ; X-Account-Access-Control: {json.dumps(ACCOUNT_ACL)}")
        self.must("Swift POST  ; X-Account-Meta-Temp-URL-Key: account-url")
        self.must("S3 PUT /side ; x-amz-acl: log-delivery-write")
        for request in (f"/side/segment ; ={BODY}", "/copies", "/copies?versioning ; ={enabled}"):
            self.must("S3 PUT " + request)
        eventually(lambda: "X-Account-Object-Count: 1" in self.must("Swift HEAD "), "the account has its totals", 60)

    def forget(self, bucket_too):
        """Later requests get new objects, or a new bucket, in place of those that may have changed."""
        self.made = {} if bucket_too or "b" not in self.made else {"b": self.made["b"]}

    def value(self, name):
        if name in self.constants:
            return self.fill(self.constants[name])
        if name in ("caller", "s3-form", "swift-form"):
            return self.caller if name == "caller" else getattr(self, name.replace("-", "_"))()
        if name not in self.made:
            self.make({"old": "o", "upload": "part"}.get(name, name))
        return self.made[name]

    def make(self, name):
        self.count += 1
        it = self.made[name] = f"n-{self.count:06}-{self.kind if name == 'b' else name}"
        keys = f"Swift POST /{{b}} ; X-Container-Meta-Temp-URL-Key: container-url ; X-Container-Sync-Key: {KEY}"
        for request in ["S3 PUT /{b}", keys, *KINDS[self.kind]] if name == "b" else FIXTURES[name]:
            response = self.must(request.replace("{it}", it))
            if upload := re.search("<UploadId>([^<]+)", response):
                self.made["upload" if name == "part" else "finished"] = upload[1]
            if name == "o" and "old" not in self.made:
                version = re.search(r"x-amz-version-id: (\S+)", response)
                self.made["old"] = version[1] if version else "1000000001.00000"
        if name == "o" and self.kind == "locked":
            self.must("S3 PUT /{b}/{o}?retention&versionId={old} ; ={retention}")

    def fill(self, text):
        return re.sub(r"\{([a-z][\w-]*)\}", lambda match: self.value(match[1]), text)

    def must(self, request):
        response = self.send(request, "owner")
        if not response.startswith("2"):
            self.forget(bucket_too=True)
            raise SetupError(f"setup failed: {request}\n{self.normalize(response)}")
        return response

    def signer(self, caller):
        """The date, the credential, and the key that signs."""
        (user, secret, _), date = self.keys[caller], time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        scope, key = f"{date[:8]}/us-east-1/{self.service}/aws4_request", "AWS4" + secret
        for part in scope.split("/"):
            key = mac(key, part).digest()
        return date, f"{user}/{scope}", key

    def s3_form(self):
        fields = {"key": self.value("new"), "success_action_status": "201"}
        if self.caller == "anonymous":
            return form(fields)
        self.service = "s3"
        date, credential, key = self.signer(self.caller)
        fields |= {"x-amz-algorithm": "AWS4-HMAC-SHA256", "x-amz-credential": credential, "x-amz-date": date}
        if token := self.keys[self.caller][2]:
            fields["x-amz-security-token"] = token
        conditions = [["starts-with", "$" + name, ""] for name in ("bucket", *fields)]
        policy = json.dumps({"expiration": "2099-01-01T00:00:00Z", "conditions": conditions})
        policy = base64.b64encode(policy.encode()).decode()
        return form(fields | {"policy": policy, "x-amz-signature": mac(key, policy).hexdigest()})

    def swift_form(self):
        """The names of the callers with temporary URLs are their keys."""
        fields = {"redirect": "", "max_file_size": "100", "max_file_count": "1", "expires": "4000000000"}
        return form(fields | {"signature": mac(self.caller, "\n".join([self.path, *fields.values()])).hexdigest()})

    def sign_for_s3(self, caller, method, path, query, headers, body):
        date, credential, key = self.signer(caller)
        payload = "UNSIGNED-PAYLOAD" if caller == "presigned" else hashlib.sha256(body).hexdigest()
        proof = {"X-Amz-Date": date} | ({"X-Amz-Security-Token": token} if (token := self.keys[caller][2]) else {})
        if caller != "presigned":
            headers |= proof | {"x-amz-content-sha256": payload}
        signed = sorted({"host": "localhost", **{name.lower(): value for name, value in headers.items()}}.items())
        names = ";".join(name for name, _ in signed)
        if caller == "presigned":
            query |= proof | {"X-Amz-Algorithm": "AWS4-HMAC-SHA256", "X-Amz-Credential": credential}
            query |= {"X-Amz-Expires": "600", "X-Amz-SignedHeaders": names}
        lines = [method, path, encode(query), *(f"{name}:{value}" for name, value in signed), "", names, payload]
        digest = hashlib.sha256("\n".join(lines).encode()).hexdigest()
        signature = mac(key, f"AWS4-HMAC-SHA256\n{date}\n{credential.partition('/')[2]}\n{digest}").hexdigest()
        if caller == "presigned":
            query["X-Amz-Signature"] = signature
        else:
            proof = f"Credential={credential}, SignedHeaders={names}, Signature={signature}"
            headers["Authorization"] = "AWS4-HMAC-SHA256 " + proof

    def sign_for_swift(self, caller, method, path, query, headers, _):
        if caller.endswith("-url"):
            signature = mac(caller, f"{method}\n4000000000\n{path}").hexdigest()
            query |= {"temp_url_sig": signature, "temp_url_expires": "4000000000"}
        elif caller == "sync":
            stamp = f"{time.time() + 1:016.5f}"
            signature = mac(KEY, "\n".join([method, path, stamp, "nonce", KEY]), "sha1").hexdigest()
            headers |= {"X-Timestamp": stamp, "X-Container-Sync-Auth": f"US nonce {signature}"}
        else:
            headers["X-Auth-Token"] = self.tokens[caller]

    def send(self, request, caller):
        """`request` is the API's name and a line of the script. Returns the status, sorted headers and body as text."""
        line, *items = request.split(" ; ")
        api, method, target = line.split(" ", 2)
        path, _, query = self.fill(target).partition("?")
        path = ACCOUNT + path if api == "Swift" else path
        query = dict(pair.partition("=")[::2] for pair in query.split("&") if pair)
        headers = dict(self.fill(item).split(": ", 1) for item in items if item[0] != "=")
        if self.storage_class and re.fullmatch(r"S3 (PUT /\S+/[^?]+|POST \S+\?uploads)", line):
            headers.setdefault("x-amz-storage-class", self.storage_class)
        self.path = path
        body = "".join(self.fill(item[1:]) for item in items if item[0] == "=").encode("latin-1")
        self.service = "s3"
        if api == "IAM":
            self.service = "sts" if re.match("Assume|GetCaller|GetSession", query["Action"]) else "iam"
            body, query, headers = encode(query).encode(), {}, {"Content-Type": "application/x-www-form-urlencoded"}
        elif api == "S3" and body.startswith(b"<"):
            headers["Content-MD5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
        if caller != "anonymous" and not request.endswith("-form}"):
            sign = self.sign_for_swift if api == "Swift" else self.sign_for_s3
            sign(caller, method, path, query, headers, body)
        lines = [f"{name}: {value}" for name, value in headers.items()] + [f"Content-Length: {len(body)}"]
        return self.exchange(method, raw.request(method, path + "?" * bool(query) + encode(query), lines, body))

    def exchange(self, method, data):
        if not self.connection:
            self.connection = raw.Connection(self.port, timeout=20)
            self.reader = self.connection.socket.makefile("rb")
        self.connection.sendall(data)
        status, headers, body = self.reader.readline().decode()[9:].strip(), [], b""
        while line := self.reader.readline().decode("latin-1").rstrip("\r\n"):
            headers.append(line)
        fields = dict(line.lower().partition(": ")[::2] for line in headers)
        if method != "HEAD" and status[:3] not in ("204", "304"):
            body = self.reader.read(int(fields.get("content-length", 0)))
            while "transfer-encoding" in fields:
                size = int(self.reader.readline(), 16)
                body += self.reader.read(size + 2)[:size]
                if not size:
                    break
        if not status or fields.get("connection") == "close":
            self.disconnect()
        return "\n".join([status or "no response", *sorted(headers, key=str.lower), "", body.decode("latin-1")])

    def disconnect(self):
        if self.connection:
            self.reader.close()
            self.connection.close()
            self.connection = None

    def normalize(self, response):
        if boundary := re.search(r"boundary=(\w{8,})", response):
            response = response.replace(boundary[1], "<boundary>")
        # Ids vary in length.
        if body := response.partition("\n\n")[2]:
            response = response.replace(f"Content-Length: {len(body)}\n", "Content-Length: <of the body>\n", 1)
        if '"last_modified": ' in body:
            digest = hashlib.md5(body.encode("latin-1")).hexdigest()
            response = response.replace(digest, "<digest of the body>")
        for name in ("old", "upload"):
            if name in self.made:
                response = response.replace(self.made[name], f"[{name}]")
        for pattern, replacement in VARYING:
            response = pattern.sub(replacement, response)
        return response.replace(f"127.0.0.1:{self.port}", "<address>")


def encode(query):
    return urllib.parse.urlencode(sorted(query.items()), quote_via=urllib.parse.quote)
