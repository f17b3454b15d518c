"""The users of test_minio_dialect.py, and its requests about rights, signatures, sessions and CORS."""

import urllib.parse

from harness.comparison import Request as R
from s3_api.minio_request_parts import (
    ORIGIN,
    tags,
    deletion,
    statement,
    policy,
    public,
    copy,
    INVALID,
    LAX,
    STRICT,
    EXTRA,
    MISSING,
    PUBLIC_RIGHTS,
)

# By user: a built-in policy, a document, or none.
USERS = {
    "reader": "readonly",
    "writer": "writeonly",
    "editor": "readwrite",
    "nobody": None,
    "tenant": policy(
        statement("Allow", "GetObject PutObject DeleteObject", "rights/${aws:username}/*"),
        statement("Allow", "ListBucket", "rights", Condition={"StringLike": {"s3:prefix": ["${aws:username}/*"]}}),
    ),
    "keeper": policy(statement("Allow", "*", "rights/*"), statement("Deny", "DeleteObject", "rights/*")),
}


def attempts(by):
    """What each user tries in the bucket `rights`."""
    is_stranger = by in ("nobody", "anonymous")
    return [
        R("PUT /rights/a", "x"),
        *(R(f"GET /rights{rest}", by=by) for rest in ("", "?prefix=tenant%2F", "?uploads")),
        *(R(f"GET /rights?{name}", by=by) for name in ("location", "versioning", "policy", "acl", "lifecycle")),
        *(R(f"GET /rights/{rest}", by=by) for rest in ("a", "missing", "a?tagging", "a?acl")),
        R("HEAD /rights", by=by),
        R("GET /missing", by=by, row="" if by == "editor" else MISSING),
        R("GET /rights/tenant/missing", by=by),
        R(
            "PUT /rights/tenant/a",
            "x",
            {"x-amz-acl": "public-read"} | ({} if is_stranger else {"x-amz-tagging": "k=v"}),
            by,
        ),
        R("PUT /rights/b", "", copy("rights/a"), by),
        R("PUT /rights/a?tagging", tags(("k", "v")), by=by),
        R("POST /rights/c?uploads", save="shared"),
        R("PUT /rights/c?partNumber=1&uploadId=$shared", "x", by=by),
        R("GET /rights/c?uploadId=$shared", by=by),
        R("DELETE /rights/c?uploadId=$shared", by=by),
        R("DELETE /rights/c?uploadId=$shared"),
        R("DELETE /rights/c?uploadId=$shared", by=by),
        R("DELETE /rights/a", by=by),
        R("PUT /rights?tagging", tags(("k", "v")), by=by),
        R(f"PUT /made-by-{by}", by=by),
        R("DELETE /rights", by=by),
    ]


DOWNLOAD = policy(public("Allow", "GetBucketLocation ListBucket", "rights"), public("Allow", "GetObject", "rights/*"))
UPLOAD = policy(public("Allow", "PutObject AbortMultipartUpload ListMultipartUploadParts", "rights/*"))
ALL_BUT_ONE = policy(public("Allow", "GetObject", "rights/*"), public("Deny", "GetObject", "rights/a"))
RIGHTS = [
    R("PUT /rights"),
    R("PUT /rights/stays", "x"),
    *(request for by in (*USERS, "anonymous") for request in attempts(by)),
    *(R("POST /rights?delete", deletion("tenant/a", "b"), by=by) for by in ("reader", "tenant", "keeper", "editor")),
    *(R("POST /rights?delete", deletion("a"), by=by, row="`DeleteObjects`") for by in ("nobody", "anonymous")),
    *(R("GET /rights?versions&prefix=none", by=by) for by in USERS),
    *(R("GET /versions/c?versionId=$kept", by=by) for by in USERS),
    *(R("GET /", by=by) for by in ("nobody", "writer", "tenant", "keeper", "anonymous")),
    R("PUT /rights?policy", DOWNLOAD),
    R("GET /rights?policy"),
    R("GET /rights?policyStatus", row=EXTRA),
    *(R(f"GET /rights{rest}", by="anonymous", row=PUBLIC_RIGHTS) for rest in ("?versions", "/a?versionId=null")),
    *attempts("anonymous"),
    R("GET /rights/a", by="nobody"),
    R("GET /rights/a?response-content-disposition=attachment", by="anonymous"),
    R("PUT /rights?policy", UPLOAD),
    *attempts("anonymous"),
    R("PUT /rights/tagged", "x", {"x-amz-tagging": "k=v"}, "anonymous", row=PUBLIC_RIGHTS),
    R("POST /rights", "meow", {"key": "form"}, "anonymous", "form", row=STRICT),
    R("PUT /rights?policy", ALL_BUT_ONE, {"User-Agent": "MinIO (linux; amd64) minio-go/v7"}),
    *(R(f"GET /rights/{key}", by=by) for key in ("a", "/a", "missing") for by in ("anonymous", "reader", "root")),
    R("PUT /rights?policy", ALL_BUT_ONE),
    R("GET /rights/a", by="anonymous"),
    R("GET /rights/a", by="reader", row="A signed request"),
    *(
        request
        for document in (policy(), '{"Version": "2012-10-17"}', '{"Version": "2012-10-17", "Statement": null}')
        for request in (
            *(R("PUT /rights?policy", text) for text in (DOWNLOAD, document)),
            R("GET /rights/a", by="anonymous"),
        )
    ),
    R("GET /rights?policy", row="Reading a policy"),
    *(
        R("PUT /rights?policy", document, row=row)
        for document, row in (
            ("", INVALID),
            ("{", ""),
            ("{}", ""),
            ('{"Version": "2012-10-17", "Statment": []}', LAX),
            (policy(public("Allow", "Nonsense", "rights/*")), ""),
            (policy(public("Allow", "GetObject", "other/*")), ""),
            (policy(statement("Allow", "GetObject", "rights/*")), ""),
            (policy(public("Allow", "GetObject", "rights*")), ""),
            (policy(public("Allow", "GetObject", "*")), ""),
            (policy(*[public("Allow", "GetObject", "rights/*", Sid="a b")] * 2), ""),
            (policy(public("Allow", "GetObject", "rights")), STRICT),
            (policy(public("Allow", "GetObject ListBucket", "rights/*")), STRICT),
            (policy(statement("Allow", "GetObject", "rights/*", Principal={"AWS": ["reader"]})), LAX),
        )
    ),
    R("DELETE /rights?policy"),
    R("GET /rights/a", by="anonymous"),
]

SIGNATURES = [
    *(
        request
        for signing in ("v4", "v2", "url", "url-v2")
        for request in (
            R("PUT /objects/signed%20key", "x", signing=signing),
            R("GET /objects/signed%20key", signing=signing),
            *(R("GET /objects/a", by=by, signing=signing) for by in ("impostor", "stranger", "nobody")),
        )
    ),
    *(R("GET /objects/a", region=region, signing=s) for region in ("auto", "eu-west-1", "") for s in ("v4", "url")),
    *(
        R("PUT /objects/signed", "x", signing=signing, unsigned={name: value}, row=row)
        for signing in ("v4", "url")
        for name, value, row in (
            ("Content-Type", "a/b", ""),
            ("x-amz-user-agent", "any", ""),
            ("x-amz-tagging", "k=v", "An unsigned"),
            ("x-amz-storage-class", "STANDARD", "An unsigned"),
            ("x-amz-acl", "public-read", ""),
        )
    ),
    R("GET /objects/signed", by="anonymous"),
    R("PUT /objects/signed", "x", by="impostor", signing="url", unsigned={"x-amz-acl": "public-read"}),
    R("PUT /objects/signed?x-amz-meta-a=1&x-amz-tagging=k%3Dv&Content-Type=a%2Fb&cache-control=no", "x", signing="url"),
    R("GET /objects/signed"),
    R("GET /objects/a", "", {"Authorization": "nonsense"}, "anonymous", row=INVALID),
    R("GET /objects/a?X-Amz-Algorithm=AWS4-HMAC-SHA256", by="anonymous", row=INVALID),
]


def assume_role(by, save="", row="", **parameters):
    body = urllib.parse.urlencode({"Action": "AssumeRole", "Version": "2011-06-15"} | parameters)
    return R("POST /", body, {"Content-Type": "application/x-www-form-urlencoded"}, by, "sts", save, row=row)


STS = [
    assume_role("root", "of-root"),
    assume_role("reader", "of-reader", RoleArn="arn:xxx:xxx:xxx:xxxx", RoleSessionName="any", DurationSeconds=900),
    assume_role("editor", "narrowed", Policy=policy(statement("Allow", "GetObject", "objects/a"))),
    assume_role("reader", "widened", Policy=policy(statement("Allow", "*", "*"))),
    *(
        R(line, by=by)
        for by in ("of-root", "of-reader", "narrowed", "widened")
        for line in ("GET /objects/a", "GET /objects/empty", "PUT /objects/session")
    ),
    *(assume_role(by) for by in ("nobody", "of-root")),
    assume_role("impostor", row=INVALID),
    assume_role("editor", row="`AssumeRole`", RoleArn="arn:aws:iam::admin:role/missing", RoleSessionName="any"),
    assume_role("editor", row=LAX, Policy=policy()),
    *(assume_role("editor", DurationSeconds=seconds) for seconds in (1, 604800, 99999999)),
    assume_role("editor", Policy="{"),
]

PREFLIGHT = ORIGIN | {"Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "content-type"}
CORS = [
    *(R(f"OPTIONS {path}", "", PREFLIGHT, "anonymous") for path in ("/objects/a", "/objects", "/missing/a", "/")),
    *(R("OPTIONS /objects/a", "", headers, "anonymous", row=LAX) for headers in (ORIGIN, {})),
    *(R(line, "", ORIGIN) for line in ("GET /objects/a", "PUT /objects/cors", "GET /objects/missing", "GET /missing")),
    R("GET /objects/a", "", ORIGIN, "anonymous"),
]
