"""The requests of test_minio_dialect.py, in the order in which they are sent."""

import json

from harness.comparison import Request as R
from harness.comparison import md5
from s3_api.minio_request_parts import (
    PART,
    UNKNOWN_ID,
    PAST,
    FUTURE,
    UNTIL,
    LATER,
    BYPASS,
    CUSTOMER_KEY,
    xml,
    etag,
    crc32,
    tags,
    parts,
    deletion,
    versioning,
    retention,
    lifecycle,
    copy,
    written,
    setting,
    INVALID,
    LAX,
    STRICT,
    EXTRA,
    NAME,
    KEY,
    MISSING,
    LOCKED,
    CONDITION,
    NO_MARKER,
    HEADERS,
    RANGE,
)
from s3_api.minio_access_requests import CORS, RIGHTS, SIGNATURES, STS

BUCKETS = [
    R("GET /"),
    R("PUT /objects"),
    R("PUT /objects"),
    R("HEAD /objects"),
    R("GET /objects?location"),
    R("PUT /slash/"),
    R("PUT /dotted.name"),
    *(R(f"PUT /{name}") for name in ("ab", "Upper", "under_score", "a..b", "a.-b", "10.0.0.1", "a" * 64, "metrics")),
    *(R(f"PUT /{name}", row=NAME) for name in ("info", "healthcheck", "xn--abc")),
    R("PUT /region", xml("CreateBucketConfiguration", LocationConstraint="eu-west-1")),
    R("GET /region?location", row=EXTRA),
    R("PUT /own-region", xml("CreateBucketConfiguration", LocationConstraint="us-east-1")),
    R("GET /own-region?location"),
    R("PUT /broken", "<Create"),
    R("PUT /open", "", {"x-amz-acl": "public-read-write"}),
    R("GET /open", by="anonymous"),
    R("PUT /open/a", "x", by="anonymous"),
    R("DELETE /open"),
    R("PUT /slash/a", "x"),
    R("DELETE /slash"),
    R("DELETE /slash", "", {"x-minio-force-delete": "true"}, row="`x-minio-force-delete`"),
    R("PUT /unfinished"),
    R("POST /unfinished/a?uploads", save="left"),
    R("DELETE /unfinished/a?uploadId=$left"),
    R("DELETE /unfinished"),
    *(R(f"{method} /missing") for method in ("GET", "HEAD", "DELETE")),
    *(R(f"{method} /missing/a") for method in ("GET", "HEAD", "PUT", "DELETE")),
    *(R(f"GET /missing?{name}") for name in ("location", "versioning", "policy", "uploads", "versions")),
    R("GET /missing?tagging", row=INVALID),
    R("POST /missing/a?uploads"),
    R("POST /missing?delete", deletion("a")),
    R("GET /missing/a", by="anonymous", row=MISSING),
]

OBJECTS = [
    *written("/objects/a", {}),
    R("HEAD /objects/a"),
    *written("/objects/empty", {}, ""),
    *written("/objects/typed", {"Content-Type": "text/plain; charset=utf-8", "Cache-Control": "max-age=60"}),
    *written("/objects/h", {"Content-Disposition": 'attachment; filename="é.txt"', "Content-Language": "de"}),
    *written("/objects/h", {"Content-Encoding": "gzip", "Expires": FUTURE}),
    *written("/objects/h", {"Expires": "0"}, row=EXTRA),
    *written("/objects/h", {"x-minio-meta-a": "1", "x-amz-meta-a.b": "2"}),
    *written("/objects/untyped.png", {}),
    *written("/objects/h", {"x-amz-meta-Mixed-Case": "A  b", "x-amz-meta-under_score": "1", "x-amz-meta-none": ""}),
    *written("/objects/h", {"x-amz-meta-name": "Zoë 日本"}),
    *written("/objects/h", {"x-amz-meta-name": "=?UTF-8?Q?Zo=C3=AB?="}),
    *written("/objects/h", {"x-amz-meta-name": "=?UTF-8?B?YWJj?="}),
    *written("/objects/h", {"x-amz-meta-long": "v" * 1900}),
    *written("/objects/too-long", {"x-amz-meta-long": "v" * 2100}),
    *written("/objects/h", {"x-amz-storage-class": "REDUCED_REDUNDANCY"}),
    *written("/objects/h", {"x-amz-storage-class": "STANDARD"}),
    R("PUT /objects/class", "x", {"x-amz-storage-class": "GLACIER"}),
    R("PUT /objects/class", "x", {"x-amz-storage-class": "STANDARD_IA"}, row=STRICT),
    R("PUT /objects/class", "x", {"x-amz-expected-bucket-owner": "123456789012"}, row=CONDITION),
    R("PUT /objects/class", "x", {"x-amz-sdk-checksum-algorithm": "CRC32"}, row=LAX),
    R("PUT /objects/class", "x", {"x-amz-website-redirect-location": "nonsense"}, row=LAX),
    R("PUT /objects/class", "x", {"x-amz-grant-read": "id=nobody", "x-amz-request-payer": "requester"}),
    R("PUT /objects/class", "x", CUSTOMER_KEY, row=STRICT),
    *written("/objects/h", {"x-amz-website-redirect-location": "/a"}, row=EXTRA),
    *written("/objects/h", {"x-amz-acl": "public-read"}),
    R("GET /objects/h", by="anonymous"),
    R("PUT /objects/h", "x", {"x-amz-acl": "nonsense"}),
    R("GET /objects/a?acl"),
    R("PUT /objects/a?acl", "", {"x-amz-acl": "private"}),
    R("PUT /objects/a?acl", "", {"x-amz-acl": "public-read"}),
    R("PUT /objects/a?acl", "", {"x-amz-acl": "bucket-owner-full-control"}, row=STRICT),
    R("GET /objects/missing?acl"),
    *(R("PUT /objects/sum", "hello", {"Content-MD5": value}) for value in (md5(b"hello"), md5(b"other"), "nonsense")),
    R("PUT /objects/sum", "hello", {"x-amz-checksum-crc32": crc32(b"hello")}),
    *(R("PUT /objects/sum", "hello", {"x-amz-checksum-crc32": v}, row=INVALID) for v in (crc32(b"other"), "no")),
    R("GET /objects/sum", "", {"x-amz-checksum-mode": "ENABLED"}),
    R("GET /objects/sum?attributes", "", {"x-amz-object-attributes": "ETag,Checksum,ObjectSize,StorageClass"}),
    R("PUT /objects/secret", "x", {"x-amz-server-side-encryption": "AES256"}),
    R("PUT /objects/secret", "x", {"x-amz-server-side-encryption": "aws:kms"}),
    *(R(f"{method} /objects/missing") for method in ("GET", "HEAD", "DELETE")),
    *(
        R("GET /objects/a", "", {"Range": value})
        for value in ("bytes=1-2", "bytes=2-", "bytes=-2", "bytes=0-99", "bytes=5-", "bytes=-0", "nonsense")
    ),
    *(R("GET /objects/a", "", {"Range": value}, row=RANGE) for value in ("bytes=3-1", "bytes=0-0,2-3")),
    R("GET /objects/a", "", {"Range": "bytes=0-1", "If-Range": '"other"'}, row=RANGE),
    R("HEAD /objects/a", "", {"Range": "bytes=1-2"}),
    R("GET /objects/empty", "", {"Range": "bytes=0-"}),
    R("GET /objects/empty", "", {"Range": "bytes=-1"}, row=RANGE),
    *(R(f"GET /objects/a?partNumber={number}") for number in (1, 2)),
    R("GET /objects/a?partNumber=0", row=INVALID),
    *(
        R(f"{method} /objects/a", "", headers)
        for method in ("GET", "HEAD")
        for headers in (
            *({name: value} for name in ("If-Match", "If-None-Match") for value in (etag(b"hello"), '"other"', "*")),
            *({name: value} for name in ("If-Modified-Since", "If-Unmodified-Since") for value in (PAST, FUTURE, "no")),
            {"If-Match": etag(b"hello").strip('"')},
            {"If-Match": etag(b"hello"), "If-Unmodified-Since": PAST},
        )
    ),
    R("GET /objects/a", "", {"If-None-Match": '"other"', "If-Modified-Since": FUTURE}, row="`If-Modified-Since`"),
    *(R("PUT /objects/once", "1", {"If-None-Match": "*"}) for _ in range(2)),
    *(R("PUT /objects/once", "1", {"If-Match": value}) for value in (etag(b"1"), '"other"')),
    *(R("PUT /objects/once", "1", {"If-None-Match": value}) for value in (etag(b"1"), '"other"')),
    R("PUT /objects/never", "1", {"If-Match": '"other"'}, row=CONDITION),
    R("PUT /objects/once", "1", {"If-Match": ""}, row=LAX),
    R("DELETE /objects/once", "", {"If-Match": '"other"'}, row=CONDITION),
    R("GET /objects/a?response-content-type=a%2Fb&response-content-disposition=inline&response-cache-control=no"),
    *(R(f"GET /objects/a?{query}") for query in ("cachebuster=1", "download", "versionId=", "x-id=GetObject")),
    R("PUT /objects/query?unknown=1", "x"),
    *(R(f"{method} /objects/a", row=INVALID) for method in ("POST", "PATCH")),
    R("GET /objects/a?torrent"),
    R("POST /objects/a?restore", xml("RestoreRequest", Days=1), row=INVALID),
    R("DELETE /objects/a", "", {"x-minio-force-delete": "false"}),
    R("PUT /objects/a", "hello"),
]

KEYS = [
    R("PUT /keys"),
    *(
        request
        for key in ("/lead", "//two", "a%20b", "a%2Bc", "%C3%A9", "a%25b", "a%3Fb%23", "a%5Cb", "q%26%3C", "t%09")
        for request in written(f"/keys/{key}", {})
    ),
    R("GET /keys/lead"),
    *written("/keys/folder/", {}, ""),
    R("GET /keys/folder"),
    R("PUT /keys/tree/leaf", "x"),
    R("HEAD /keys/tree/"),
    R("HEAD /keys/tree"),
    R("DELETE /keys/tree/"),
    R("GET /keys/tree/leaf"),
    R("GET /keys"),
    R("GET /keys?encoding-type=url"),
    R("GET /keys?list-type=2&encoding-type=url&delimiter=%2F&prefix=a%20"),
    R("GET /keys?prefix=%2F"),
    R("GET /keys?prefix=%2Ftree%2F&delimiter=%2F&list-type=2"),
    R("GET /keys?prefix=folder%2F&delimiter=%2F"),
    *(R(f"PUT /keys/{key}", "x", row=KEY) for key in ("a//b", "a/./b", "a/../b", "k" * 256)),
    R("PUT /keys/" + "k/" * 513, "x"),
    *(R(f"PUT /keys/{key}", "x", row=INVALID) for key in ("a%00", "/")),
    R("GET /keys/tree//leaf", row=KEY),
    *written("/keys/full/", {}),
    *written("/keys/tree/leaf/below", {}),
    R("GET /keys?prefix=tree", row="Listing `a`"),
]

COPIES = [
    R("PUT /objects/source", "hello", {"Content-Type": "a/b", "x-amz-meta-a": "é", "x-amz-tagging": "k=v"}),
    *written("/objects/copy", copy("objects/source"), ""),
    *written("/objects/copy", copy("/objects//source", metadata_directive="REPLACE", meta_b="2"), ""),
    *written("/objects/copy", copy("objects%2Fsource", tagging_directive="REPLACE", tagging="a=1&b=2"), ""),
    R("GET /objects/copy?tagging"),
    R("PUT /objects/copy", "", copy("objects/copy")),
    *written("/objects/copy", copy("objects/copy", metadata_directive="REPLACE") | {"Content-Type": "c/d"}, ""),
    *(R("PUT /objects/copy", "", copy(source)) for source in ("objects/missing", "missing/a", "objects", "keys/a%20b")),
    *(
        R("PUT /objects/copy", "", copy(source))
        for source in ("keys/a+b", "keys/a+c", "keys/é", "objects/a?versionId=")
    ),
    R("PUT /objects/copy", "", copy("objects/source?versionId=null"), row=HEADERS),
    R("PUT /objects/copy", "", copy("objects/copy", tagging_directive="REPLACE", tagging="c=3")),
    R("GET /objects/copy?tagging"),
    R("GET /objects/copy"),
    R("PUT /objects/copy", "", copy("objects/source", metadata_directive="nonsense")),
    R("PUT /objects/copy", "", copy("objects/source", copy_source_if_match='"other"')),
    R("PUT /objects/copy", "", copy("objects/source", copy_source_if_none_match=etag(b"hello"))),
    R("PUT /objects/copy", "", copy("objects/source", copy_source_if_modified_since=FUTURE)),
    R("PUT /objects/copy", "", copy("objects/source", copy_source_if_unmodified_since=PAST)),
    R("POST /objects?delete", deletion("copy", "missing", "/source")),
    R("GET /objects/source"),
    R("POST /objects?delete", deletion("h", Quiet="true")),
    R("POST /objects?delete", deletion(xml("Object", Key="h", VersionId=""))),
    R("POST /objects?delete", deletion(xml("Object", Key="h", StorageClass="STANDARD")), row=LAX),
    R("POST /objects?delete", deletion("", "h"), row=LAX),
    R("POST /objects?delete", deletion()),
    R("POST /objects?delete", deletion("h"), {"Content-MD5": "-"}, row=INVALID),
    R("POST /objects?delete", deletion(*map(str, range(1001)))),
    R("POST /objects?delete", "<Delete"),
]

TAGS = [
    R("GET /objects/a?tagging"),
    R("PUT /objects/a?tagging", tags(("b", "1 2"), ("a", ""))),
    R("GET /objects/a?tagging"),
    R("HEAD /objects/a"),
    R("PUT /objects/a?tagging", tags(("a", "1"), ("a", "2"))),
    R("PUT /objects/a?tagging", tags(*((f"k{n}", "v") for n in range(11))), row=INVALID),
    *(R("PUT /objects/a?tagging", tags(pair)) for pair in (("", "v"), ("k" * 129, "v"), ("k", "v" * 257))),
    *(R("PUT /objects/a?tagging", tags(pair)) for pair in (("aws:k", "v"), ("k", "+-=._:/@"))),
    *(R("PUT /objects/a?tagging", tags(("k", value)), row=STRICT) for value in ("a,b", "é")),
    R("PUT /objects/a?tagging", tags()),
    R("DELETE /objects/a?tagging"),
    R("GET /objects/a?tagging"),
    *(R(f"{method} /objects/missing?tagging") for method in ("GET", "DELETE")),
    R("PUT /objects/missing?tagging", tags(("a", "1"))),
    R("PUT /objects/tagged", "x", {"x-amz-tagging": "a=b+c&d&e=%2F"}),
    R("GET /objects/tagged?tagging"),
    R("PUT /objects/tagged", "x", {"x-amz-tagging": "a=1&a=2"}),
]

LISTINGS = [
    R("PUT /list"),
    R("GET /list"),
    R("GET /list?list-type=2"),
    *(R(f"PUT /list/{key}", "x") for key in ("a", "b-1", "b/1", "b/2", "b/c/3", "b0", "d/4", "e")),
    *(
        R(f"GET /list?{kind}{query}")
        for kind in ("", "list-type=2&", "versions&")
        for query in (
            *("prefix=", "delimiter=%2F", "prefix=b", "prefix=b%2F&delimiter=%2F", "prefix=b&delimiter=%2F"),
            *("delimiter=-", "prefix=none", "max-keys=0", "max-keys=8", "max-keys=-1", "max-keys=x"),
            *("max-keys=3&delimiter=%2F", "encoding-type=nonsense", "delimiter=&encoding-type=&max-keys="),
        )
    ),
    R("GET /list?max-keys=2"),
    R("GET /list?versions&max-keys=2", row=HEADERS),
    *(R(f"GET /list?prefix={prefix}", row=KEY) for prefix in ("b%2F%2F", ".%2F")),
    R("GET /list?marker=a&prefix=d", row=STRICT),
    *(R(f"GET /list?{query}") for query in ("marker=b%2F1", "marker=b%2F&delimiter=%2F")),
    *(
        R(f"GET /list?list-type=2&{query}")
        for query in ("start-after=b0", "start-after=a&prefix=d", "fetch-owner=true")
    ),
    R("GET /list?list-type=2&max-keys=5", save="token"),
    R("GET /list?list-type=2&continuation-token=$token"),
    R("GET /list?list-type=2&continuation-token=%21"),
    R("GET /list?list-type=2&continuation-token=", row=STRICT),
    R("GET /list?list-type=2&metadata=true&prefix=a"),
    R("GET /list?versions&key-marker=b0"),
    R("GET /list?versions&version-id-marker=null", row=INVALID),
    R("GET /list?unknown", row=LAX),
]

UPLOADS = [
    R("PUT /parts"),
    R("GET /parts?uploads"),
    R("POST /parts/big?uploads", "", {"x-amz-meta-a": "é", "x-amz-tagging": "k=v"}, save="big"),
    R("PUT /parts/big?partNumber=1&uploadId=$big", PART),
    R("PUT /parts/big?partNumber=3&uploadId=$big", "old"),
    R("PUT /parts/big?partNumber=3&uploadId=$big", "end"),
    R("PUT /parts/big?partNumber=4&uploadId=$big", "unused"),
    R("PUT /parts/big?partNumber=10001&uploadId=$big", "x"),
    *(R(f"PUT /parts/big?partNumber={number}&uploadId=$big", "x", row=INVALID) for number in (0, "x")),
    *(R(f"GET /parts/big?uploadId=$big{query}") for query in ("", "&max-parts=1", "&part-number-marker=1")),
    *(R(f"GET /parts?uploads{query}") for query in ("", "&prefix=big", "&prefix=none")),
    R("GET /parts?uploads&prefix=b", row="Listing uploads"),
    *(R("POST /parts/big?uploadId=$big", body, row=INVALID) for body in ("", parts())),
    R("GET /parts/big"),
    R("GET /parts/other?uploadId=$big"),
    *(
        R("POST /parts/big?uploadId=$big", body)
        for body in (
            *("<Complete", parts((3, b"end"), (1, PART)), parts((1, PART), (2, b"none"))),
            *(parts((1, PART), (3, b"other")), parts((3, b"end"), (4, b"unused")), parts((1, PART), (3, b"end"))),
        )
    ),
    R("POST /parts/big?uploadId=$big", parts((1, PART), (3, b"end")), row=STRICT),
    R("DELETE /parts/big?uploadId=$big"),
    R("HEAD /parts/big"),
    R("GET /parts/big", "", {"Range": "bytes=-5"}),
    R("HEAD /parts/big?partNumber=1"),
    *(R(f"HEAD /parts/big?partNumber={number}", row="`partNumber`") for number in (2, 3)),
    R(
        "GET /parts/big?attributes",
        "",
        {"x-amz-object-attributes": "ETag,ObjectParts,ObjectSize"},
        row="`GetObjectAttributes`",
    ),
    R("GET /parts"),
    R("PUT /parts/whole", "", copy("parts/big")),
    R("POST /parts//copy?uploads", save="copy"),
    *(
        R("PUT /parts/copy?partNumber=1&uploadId=$copy", "", copy("objects/a", copy_source_range=value))
        for value in ("bytes=9-10", "1-2", "bytes=1-", "bytes=1-2")
    ),
    R("PUT /parts/copy?partNumber=2&uploadId=$copy", "", copy("objects/a", copy_source_range="bytes=1-9"), row=INVALID),
    R("POST /parts/copy?uploadId=$copy", parts((1, b"el"))),
    R("GET /parts/copy"),
    R("POST /parts/copy?uploads", save="again"),
    R("PUT /parts/copy?partNumber=1&uploadId=$again", ""),
    R("POST /parts/copy?uploadId=$again", parts((1, b"")), {"If-None-Match": "*"}),
    *(R("DELETE /parts/copy?uploadId=$again") for _ in range(2)),
    *(
        request
        for upload in ("$again", "nonsense")
        for request in (
            R(f"GET /parts/copy?uploadId={upload}"),
            R(f"PUT /parts/copy?partNumber=1&uploadId={upload}", "x"),
            R(f"POST /parts/copy?uploadId={upload}", parts((1, b"x"))),
            R(f"DELETE /parts/copy?uploadId={upload}"),
        )
    ),
    R("GET /parts/copy"),
    R("POST /parts/sum?uploads", "", {"x-amz-checksum-algorithm": "CRC32"}, save="sum"),
    R("PUT /parts/sum?partNumber=1&uploadId=$sum", "x", {"x-amz-checksum-crc32": crc32(b"x")}),
    R(
        "POST /parts/sum?uploadId=$sum",
        xml("CompleteMultipartUpload", xml("Part", PartNumber=1, ETag=etag(b"x"), ChecksumCRC32=crc32(b"x"))),
    ),
    R("HEAD /parts/sum", "", {"x-amz-checksum-mode": "ENABLED"}),
    R("POST /parts/twice?uploads", save="twice"),
    *(R("PUT /parts/twice?partNumber=1&uploadId=$twice", body) for body in ("first", "second")),
    R("POST /parts/twice?uploadId=$twice", parts((1, b"first")), row=STRICT),
    R("DELETE /parts/twice?uploadId=$twice"),
]

VERSIONS = [
    R("PUT /versions"),
    R("GET /versions?versioning"),
    R("PUT /versions/a", "before"),
    R("GET /versions/a?versionId=null", row=HEADERS),
    R("PUT /versions?versioning", versioning("Nonsense"), row=INVALID),
    R("PUT /versions?versioning", versioning("Enabled")),
    R("GET /versions?versioning"),
    R("GET /versions/a", row=HEADERS),
    R("PUT /versions/a", "one", save="one"),
    R("PUT /versions/a", "two", save="two"),
    *(R(f"GET /versions/a?versionId={name}") for name in ("$one", UNKNOWN_ID, "nonsense", "")),
    R("GET /versions/a?versionId=null", row=HEADERS),
    R("PUT /versions/a?tagging&versionId=$one", tags(("k", "v"))),
    R("GET /versions/a?tagging&versionId=$one"),
    R("GET /versions/a?tagging", row=HEADERS),
    R("DELETE /versions/a", save="marker"),
    *(R(f"{method} /versions/a{query}") for method in ("GET", "HEAD") for query in ("", "?versionId=$marker")),
    R("GET /versions/a?tagging"),
    R("PUT /versions/b", "", copy("versions/a"), row=HEADERS),
    R("PUT /versions/b", "", copy("versions/a?versionId=$marker"), row=INVALID),
    R("PUT /versions/b", "", copy("versions/a?versionId=$one"), save="copied"),
    R("GET /versions"),
    R("GET /versions?versions"),
    R("GET /versions?versions&key-marker=a&version-id-marker=$two"),
    R("DELETE /versions"),
    R("DELETE /versions/a?versionId=$marker"),
    R("GET /versions/a"),
    *(R(f"DELETE /versions/a?versionId={name}") for name in ("$two", "nonsense", UNKNOWN_ID)),
    R("DELETE /versions/a?versionId=$two", row=HEADERS),
    R("GET /versions/a?versionId=$two"),
    R("GET /versions/a"),
    R("PUT /versions/a", "", copy("versions/a")),
    R("PUT /versions/a", "", copy("versions/a?versionId=$one")),
    R("POST /versions?delete", deletion("b", xml("Object", Key="a", VersionId="$one"))),
    R("POST /versions?delete", deletion(xml("Object", Key="a", VersionId="nonsense"))),
    R("GET /versions?versions&prefix=b"),
    R("DELETE /versions/never", row=NO_MARKER),
    R("GET /versions?versions&prefix=never", row=NO_MARKER),
    *(R(f"{method} /versions/folder/", row="A key that ends") for method in ("PUT", "DELETE")),
    R("GET /versions?versions&prefix=folder", row="A key that ends"),
    R("PUT /versions/c", "kept", save="kept"),
    R("PUT /versions?versioning", versioning("Suspended")),
    *written("/versions/c", {}, row=HEADERS),
    R("GET /versions?versions&prefix=c"),
    R("DELETE /versions/c", row=HEADERS),
    R("GET /versions?versions&prefix=c"),
    R("DELETE /versions/c?versionId=null", row=HEADERS),
    R("GET /versions/c"),
]

LOCK = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": UNTIL}
DEFAULT_LOCK = xml("Rule", xml("DefaultRetention", Mode="GOVERNANCE", Days=1))
LOCKS = [
    R("PUT /locks", "", {"x-amz-bucket-object-lock-enabled": "true"}),
    R("GET /locks?object-lock"),
    R("GET /locks?versioning"),
    R("PUT /locks?versioning", versioning("Suspended"), row=INVALID),
    R("GET /objects?object-lock"),
    R("PUT /objects?object-lock", xml("ObjectLockConfiguration", ObjectLockEnabled="Enabled")),
    R("PUT /objects/locked", "x", LOCK | {"Content-MD5": md5(b"x")}),
    *(R(f"GET /objects/a?{name}") for name in ("retention", "legal-hold")),
    R("PUT /objects/a?retention", retention("GOVERNANCE", UNTIL)),
    R("PUT /locks/free", "x"),
    *(R(f"GET /locks/free?{name}", row=INVALID) for name in ("retention", "legal-hold")),
    *(R(f"GET /locks/missing?{name}") for name in ("retention", "legal-hold")),
    R("PUT /locks/lower-case", "x", {"x-amz-object-lock-legal-hold": "on"}, row=LAX),
    R("PUT /locks/no-sum", "x", LOCK),
    R("PUT /locks/bad", "x", {"x-amz-object-lock-mode": "GOVERNANCE", "Content-MD5": md5(b"x")}, row=INVALID),
    R("PUT /locks/a", "x", LOCK | {"Content-MD5": md5(b"x")}, save="locked"),
    R("HEAD /locks/a"),
    R("GET /locks/a?retention", row=HEADERS),
    R("DELETE /locks/a?versionId=$locked", row=LOCKED),
    R("POST /locks?delete", deletion(xml("Object", Key="a", VersionId="$locked")), row=LOCKED),
    R("PUT /locks/a?retention", retention("GOVERNANCE", LATER), row=HEADERS),
    R("PUT /locks/a?retention", retention("GOVERNANCE", UNTIL), row=LOCKED),
    R("PUT /locks/a?retention", retention("GOVERNANCE", UNTIL), BYPASS, row=HEADERS),
    R("PUT /locks/a?retention", retention("GOVERNANCE", "2001-01-01T00:00:00Z"), BYPASS, row=INVALID),
    R("PUT /locks/a?retention", retention("NONSENSE", UNTIL)),
    R("PUT /locks/a?legal-hold", xml("LegalHold", Status="ON"), row=HEADERS),
    R("GET /locks/a?legal-hold", row=HEADERS),
    R("DELETE /locks/a?versionId=$locked", "", BYPASS, row=LOCKED),
    R("PUT /locks/a?legal-hold", xml("LegalHold", Status="NONSENSE")),
    R("PUT /locks/a?legal-hold", xml("LegalHold", Status="OFF"), row=HEADERS),
    R("DELETE /locks/a?versionId=$locked", "", BYPASS, by="writer"),
    R("DELETE /locks/a?versionId=$locked", "", BYPASS),
    R("PUT /locks/b", "x", save="strict"),
    R("PUT /locks/b?retention", retention("COMPLIANCE", UNTIL), row=HEADERS),
    R("PUT /locks/b?retention", retention("GOVERNANCE", LATER), BYPASS, row=LOCKED),
    R("PUT /locks/b?retention", xml("Retention"), BYPASS, row=LOCKED),
    R("DELETE /locks/b?versionId=$strict", "", BYPASS, row=LOCKED),
    R("DELETE /locks/b"),
    R("GET /locks/b?versionId=$strict"),
    R("PUT /locks?object-lock", xml("ObjectLockConfiguration", DEFAULT_LOCK, ObjectLockEnabled="Enabled")),
    R("GET /locks?object-lock"),
    R("PUT /locks/c", "x", save="default"),
    R("PUT /locks/d", "x", by="writer"),
    R("DELETE /locks/c?versionId=$default", row=LOCKED),
]

FORMS = [
    R("PUT /forms"),
    *(
        request
        for fields in (
            {},
            {"file": "image/png"},
            {"file": "image/png", "Content-Type": "a/b"},
            {"x-amz-meta-name": "Zoë", "Cache-Control": "no-cache", "acl": "public-read"},
            {"success_action_status": "200"},
            {"success_action_status": "201"},
            {"tagging": tags(("k", "v"))},
        )
        for request in (R("POST /forms", "meow", {"key": "a"} | fields, signing="form"), R("GET /forms/a"))
    ),
    R(
        "POST /forms",
        "meow",
        {"key": "a", "success_action_redirect": "https://a.test/?a=1"},
        signing="form",
        row=HEADERS,
    ),
    R("GET /forms/a", by="anonymous"),
    R("POST /forms", "meow", {"key": "/up/${filename}"}, signing="form"),
    R("GET /forms/up/cat.png"),
    *(
        request
        for key in ("a.txt", "b.JPG", "c.png/d", "e.unknown")
        for request in (
            R("POST /forms", "meow", {"key": key, "file": "image/png", "Content-Type": ""}, signing="form"),
            R(f"GET /forms/{key}"),
        )
    ),
    *(
        R("POST /forms", "meow", {"key": "b", "conditions": json.dumps(conditions)} | more, signing="form")
        for conditions, more in (
            ([{"key": "other"}], {}),
            ([{"key": "b"}, ["content-length-range", 0, 3]], {}),
            ([{"key": "b"}, ["content-length-range", 5, 9]], {}),
            ([{"key": "b"}], {"x-amz-meta-extra": "1"}),
            ([{"key": "b"}], {"Content-Type": "a/b"}),
            ([{"key": "b"}], {"x-ignore-this": "1"}),
            ([{"key": "b"}, ["starts-with", "$Content-Type", "image/"]], {"file": "text/html"}),
            ([{"key": "b"}, ["starts-with", "$Content-Type", "image/"]], {"file": "image/png"}),
            ([{"key": "b"}], {"bucket": "forms"}),
            ([["eq", "$key", "b"], ["content-length-range", "0", "9"]], {}),
            ([["eq", "$key", "b"], ["eq", "$x-amz-meta-a", "1"]], {}),
            ([], {}),
        )
    ),
    R("POST /forms", "meow", signing="form", row=INVALID),
    *(R("POST /forms", "meow", {"key": "c"}, by, "form") for by in ("writer", "reader", "impostor")),
    R("POST /forms", "meow", {"key": "c"}, "anonymous", "form", row=INVALID),
]

EVERYTHING = xml("Filter", Prefix="")
CORS_RULE = xml("CORSRule", AllowedOrigin="https://app.example", AllowedMethod="GET")
ENCRYPTION = xml("Rule", xml("ApplyServerSideEncryptionByDefault", SSEAlgorithm="AES256"))
SETTINGS = [
    R("PUT /settings"),
    *(
        R(f"GET /settings?{name}")
        for name in (
            *("acl", "tagging", "policy", "lifecycle", "encryption", "replication", "notification"),
            *("cors", "website", "logging", "accelerate", "requestPayment", "metrics", "analytics"),
        )
    ),
    *(R(f"GET /settings?{name}", row=EXTRA) for name in ("publicAccessBlock", "ownershipControls", "inventory")),
    *(R(f"DELETE /settings?{name}", row=EXTRA) for name in ("website", "cors")),
    *(R(f"DELETE /settings?{name}") for name in ("tagging", "policy", "lifecycle", "encryption")),
    *(R("PUT /settings?acl", "", {"x-amz-acl": value}) for value in ("private", "public-read")),
    *setting("tagging", tags(("team", "a"))),
    R("PUT /settings?tagging", tags(("a", "1"), ("a", "2")), row=INVALID),
    *setting("lifecycle", lifecycle(xml("Filter", Prefix="tmp/"), xml("Expiration", Date=UNTIL))),
    *written("/settings/tmp/a", {}),
    *setting("lifecycle", lifecycle(xml("Expiration", Days=30))),
    *setting("lifecycle", lifecycle(xml("Prefix", "a"), xml("NoncurrentVersionExpiration", NoncurrentDays=3))),
    *setting("lifecycle", lifecycle(EVERYTHING, xml("NoncurrentVersionExpiration", NewerNoncurrentVersions=3))),
    *setting("lifecycle", lifecycle(EVERYTHING, xml("Expiration", ExpiredObjectDeleteMarker="true"))),
    *setting("lifecycle", lifecycle(xml("Filter", xml("Tag", Key="k", Value="v")), xml("Expiration", Days=1))),
    *(
        R("PUT /settings?lifecycle", lifecycle(EVERYTHING, action), row=row)
        for action, row in (
            ("", INVALID),
            (xml("Expiration", Days=0), ""),
            (xml("Expiration", Date="2090-01-01T01:00:00Z"), ""),
            (xml("Expiration", Days=1, ExpiredObjectDeleteMarker="true"), INVALID),
            (xml("Expiration", Days=1, ExpiredObjectAllVersions="false"), ""),
            (xml("Expiration", Days=1, ExpiredObjectAllVersions="true"), "`ExpiredObjectAllVersions`"),
            (xml("DelMarkerExpiration", Days=1), "`ExpiredObjectAllVersions`"),
            (xml("NoncurrentVersionExpiration", NoncurrentDays=1, NewerNoncurrentVersions=0), ""),
            (xml("Transition", Days=1, StorageClass="COLD"), ""),
            (xml("AbortIncompleteMultipartUpload", DaysAfterInitiation=1), EXTRA),
        )
    ),
    R("PUT /settings?lifecycle", lifecycle(xml("Expiration", Days=1)).replace("Lifecycle", "BucketLifecycle")),
    R("DELETE /settings?lifecycle"),
    R("PUT /settings?encryption", xml("ServerSideEncryptionConfiguration", ENCRYPTION)),
    R("PUT /settings?cors", xml("CORSConfiguration", CORS_RULE), row=EXTRA),
    R("PUT /settings?website", xml("WebsiteConfiguration", xml("IndexDocument", Suffix="index.html")), row=EXTRA),
    R("PUT /settings?publicAccessBlock", xml("PublicAccessBlockConfiguration", BlockPublicAcls="true"), row=EXTRA),
    R(
        "PUT /settings?versioning",
        xml("VersioningConfiguration", Status="Enabled", ExcludeFolders="true"),
        row="`ExcludeFolders`",
    ),
]


def notification(*targets, event="s3:ObjectCreated:*"):
    rules = (
        xml("QueueConfiguration", Id=n, Queue=f"arn:minio:sqs::{t}:webhook", Event=event) for n, t in enumerate(targets)
    )
    return xml("NotificationConfiguration", *rules)


EVENTS = [
    *setting("notification", notification("one")),
    *setting("notification", notification("one", "two")),
    R("PUT /settings?notification", notification("unknown")),
    R("PUT /settings?notification", notification("one", event="s3:Nonsense")),
    R("PUT /settings?notification", notification("one", event="s3:ObjectAccessed:*")),
    R("PUT /settings?notification", notification("one", event="s3:ObjectAccessed:GetRetention"), row="The events"),
    R("PUT /settings?notification", notification("one", "one"), row=LAX),
    *setting("notification", notification()),
]


HEALTH = [
    R(f"{method} /minio/health/{path}", by="anonymous", row="" if "?" in path else HEADERS)
    for method in ("GET", "HEAD")
    for path in ("live", "ready", "cluster", "cluster/read", "cluster?maintenance=true")
]

REQUESTS = [
    *(*BUCKETS, *OBJECTS, *KEYS, *COPIES, *TAGS, *LISTINGS, *UPLOADS, *VERSIONS, *LOCKS, *FORMS, *SETTINGS),
    *(*EVENTS, *RIGHTS, *SIGNATURES, *STS, *CORS, *HEALTH),
]
