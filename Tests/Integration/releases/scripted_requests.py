"""The requests of test_same_responses.py.

A line is `METHOD TARGET ; Header: value ; =BODY`. `(a|b)` makes one request for each alternative. `{name}` is a text
from DOCUMENTS or something that scripted_store.py makes when it is first named. Swift's targets are below the account.
"""

import itertools
import re


def table(text):
    requests = []
    for line in text.replace("\n    |", "|").replace("\n    ", " ").strip().splitlines():
        pieces = [piece.split("|") for piece in re.split(r"[()]", line)]
        requests += ["".join(choice) for choice in itertools.product(*pieces)]
    return list(dict.fromkeys(requests))


def xml(path, content):
    for tag in reversed(path.split("/")):
        content = f"<{tag}>{content}</{tag}>"
    return content


PAST, FUTURE = "Sat, 01 Jan 2000 00:00:00 GMT", "Thu, 01 Jan 2099 00:00:00 GMT"
ENABLED = xml("Status", "Enabled")
CONFIGURATIONS = {
    "versioning": xml("VersioningConfiguration/Status", "Suspended"),
    "acl": xml("AccessControlPolicy", xml("Owner/ID", "AUTH_admin") + xml("AccessControlList", "")),
    "tagging": xml("Tagging/TagSet/Tag", xml("Key", "k") + xml("Value", "v")),
    "cors": xml("CORSConfiguration/CORSRule", xml("AllowedOrigin", "http://a.test") + xml("AllowedMethod", "GET")),
    "policy": '{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:Get*","Resource":"arn:aws:s3:::{b}/*"}]}',
    "publicAccessBlock": xml("PublicAccessBlockConfiguration/BlockPublicAcls", "true"),
    "ownershipControls": xml("OwnershipControls/Rule/ObjectOwnership", "BucketOwnerPreferred"),
    "lifecycle": xml("LifecycleConfiguration/Rule", f"<ID>r</ID><Filter/>{ENABLED}" + xml("Expiration/Days", 36500)),
    "object-lock": xml("ObjectLockConfiguration/ObjectLockEnabled", "Enabled"),
    "encryption": xml(
        "ServerSideEncryptionConfiguration/Rule/ApplyServerSideEncryptionByDefault/SSEAlgorithm", "AES256"
    ),
    "logging": xml("BucketLoggingStatus/LoggingEnabled", xml("TargetBucket", "side") + xml("TargetPrefix", "log/")),
    "website": xml("WebsiteConfiguration/IndexDocument/Suffix", "index.html"),
    "notification": "<NotificationConfiguration/>",
    "inventory": xml(
        "InventoryConfiguration",
        "<Id>i</Id><IsEnabled>false</IsEnabled><IncludedObjectVersions>All</IncludedObjectVersions>"
        + xml("Schedule/Frequency", "Daily")
        + xml("Destination/S3BucketDestination", xml("Bucket", "arn:aws:s3:::side") + xml("Format", "CSV")),
    ),
    "requestPayment": xml("RequestPaymentConfiguration/Payer", "Requester"),
    "replication": xml(
        "ReplicationConfiguration",
        xml("Role", "arn:aws:iam::AUTH_admin:role/r")
        + xml("Rule", f"<ID>r</ID><Prefix>never/</Prefix>{ENABLED}" + xml("Destination/Bucket", "arn:aws:s3:::copies")),
    ),
}
DOCUMENTS = CONFIGURATIONS | {
    "past": PAST,
    "future": FUTURE,
    "origin": "Origin: http://a.test",
    "enabled": xml("VersioningConfiguration", ENABLED),
    "retention": xml("Retention", xml("Mode", "GOVERNANCE") + xml("RetainUntilDate", "2098-01-01T00:00:00Z")),
    "legal-hold": xml("LegalHold/Status", "ON"),
    "parts": xml("CompleteMultipartUpload/Part", xml("PartNumber", 1) + xml("ETag", "{etag}")),
    "keys": xml("Delete", xml("Object/Key", "{o}") + xml("Object/Key", "none") + xml("Object/Key", "{slo}")),
    "versions": xml("Delete/Object", xml("Key", "{o}") + xml("VersionId", "{old}")),
    "manifest": '[{"path":"/{b}/{o}"},{"path":"/side/segment","range":"1-3"}]',
    "everything": '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}',
    "trust": '{"Statement":[{"Effect":"Allow","Principal":{"AWS":"AUTH_admin"},"Action":"sts:AssumeRole"}]}',
    "events": xml(
        "NotificationConfiguration/TopicConfiguration",
        "<Id>e</Id><Topic>arn:aws:sns:us-east-1:b:hook</Topic>"
        + "".join(xml("Event", f"s3:Object{name}:*") for name in ("Created", "Removed", "Tagging")),
    ),
    "replica": "x-ringfort-origin: import/1000000000.00000 2",
}
SETTINGS = "|".join(CONFIGURATIONS).replace("inventory", "inventory&id=i")
OBJECTS = "{o}|none|{slo}|{dlo}|{link}|{dangling}|{multipart}|{deleted}"
READ_HEADERS = (
    "Range: bytes=2-5|Range: bytes=0-1,-2|Range: bytes=999-|Range: x|If-Match: x|If-None-Match: {etag}"
    "|If-Modified-Since: {future}|If-Unmodified-Since: {past}|{origin}"
)
PREFLIGHTS = "| ; {origin}| ; {origin} ; Access-Control-Request-Method: GET| ; Origin: http://b.test"
VERSIONS = "{old}|null|1000000000.00000|bad"

S3_READS = table(f"""
(GET|HEAD) /(|{{b}}|missing|{{b}}/{{o}}|missing/o|B_)
GET /{{b}}?(list-type=2&fetch-owner=true|delimiter=/&encoding-type=url|max-keys=2|max-keys=x|versions|uploads)
GET /{{b}}?(list-type=2&continuation-token=x|versions&prefix={{o}}&max-keys=1|location|accelerate|policyStatus)
GET /{{b}}?({SETTINGS}|inventory|analytics)
GET /missing?(acl|policy|versions|uploads|location)
GET /(|{{b}}|{{b}}/none) ; {{origin}}
(GET|HEAD) /{{b}}/({OBJECTS})
GET /{{b}}/({{o}}|{{slo}}) ; ({READ_HEADERS})
(GET|HEAD) /{{b}}/{{o}}?versionId=({VERSIONS})
GET /{{b}}/({{o}}|{{multipart}})?(partNumber=1|partNumber=2|response-content-type=a/b) ; x-amz-checksum-mode: ENABLED
GET /{{b}}/({{o}}?|none?|{{deleted}}?|{{o}}?versionId={{old}}&)(acl|tagging|retention|legal-hold)
GET /{{b}}/({{o}}|none|{{multipart}})?attributes(| ; x-amz-object-attributes: ETag,ObjectSize,ObjectParts,Checksum)
GET /{{b}}/{{part}}?uploadId=({{upload}}|{{upload}}&max-parts=x|none)
OPTIONS /({{b}}|{{b}}/{{o}}|missing)({PREFLIGHTS})
(PATCH|POST) /(|{{b}}/{{o}})
""")
S3_OBJECT_WRITES = table(f"""
PUT /({{b}}/{{new}}|{{b}}/{{o}}|{{b}}/{{multipart}}|{{b}}/{{link}}|missing/o) ; =new
PUT /{{b}}/{{o}} ; (If-None-Match: *|If-Match: {{etag}}|If-Match: x|x-amz-acl: public-read|x-amz-acl: x
    |x-amz-tagging: a=b|x-amz-storage-class: x|x-amz-checksum-crc32: AAAAAA==|x-amz-object-lock-legal-hold: ON
    |x-amz-server-side-encryption: AES256|{{origin}}|{{replica}}|x-ringfort-origin: x|Content-MD5: {"A" * 22}==) ; =new
PUT /{{b}}/{{o}} ; Content-MD5: x
PUT /{{b}}/{{new}} ; x-amz-copy-source: ({{b}}/{{o}}|{{b}}/{{slo}}|{{b}}/{{link}}|{{b}}/none|missing/o|side/segment|x
    |{{b}}/{{o}}?versionId={{old}}|{{b}}/{{o}} ; x-amz-copy-source-if-match: x)
PUT /{{b}}/{{o}} ; x-amz-copy-source: {{b}}/{{o}}(| ; x-amz-metadata-directive: REPLACE ; x-amz-meta-b: c)
DELETE /{{b}}/({OBJECTS}|{{o}} ; If-Match: x)
DELETE /{{b}}/{{o}}?versionId=({VERSIONS}|{{old}} ; x-amz-bypass-governance-retention: true)
POST /({{b}}|missing)?delete ; =({{keys}}|{{versions}}|<bad)
POST /({{b}}|missing)/{{new}}?uploads
PUT /{{b}}/{{part}}?uploadId=({{upload}}&partNumber=2|{{upload}}&partNumber=0|none&partNumber=1) ;
    (=new|x-amz-copy-source: {{b}}/{{o}} ; x-amz-copy-source-range: bytes=1-3|x-amz-copy-source: {{b}}/none)
POST /{{b}}/{{part}}?uploadId=({{upload}}|none) ; =({{parts}}|<bad)
DELETE /{{b}}/{{part}}?uploadId=({{upload}}|none)
PUT /{{b}}/({{o}}?|none?|{{o}}?versionId={{old}}&)(acl ; ={{acl}}|tagging ; ={{tagging}}|retention ; ={{retention}}
    |legal-hold ; ={{legal-hold}})
PUT /({{b}}/{{o}}|missing/o)?(acl|tagging|retention|legal-hold) ; =<bad
DELETE /{{b}}/({{o}}|none)?tagging
(POST|DELETE) /{{b}}/{{o}}?ringfort-replica(|&versionId=1000000000.00000)(| ; {{replica}})
""")
S3_BUCKET_WRITES = [f"PUT /{{b}}?{name}{'&id=i' * (name == 'inventory')} ; ={{{name}}}" for name in CONFIGURATIONS]
S3_BUCKET_WRITES += table(f"""
PUT /{{b}}?({SETTINGS}) ; =<bad
DELETE /{{b}}?({SETTINGS})
(PUT|DELETE) /missing?(tagging|policy)
PUT /{{b}}?acl ; x-amz-acl: (public-read|x)
PUT /({{b}}|B_|{{new}}|{{new}} ; =<bad|{{new}} ; x-amz-acl: public-read)
PUT /{{new}} ; x-amz-bucket-object-lock-enabled: true
DELETE /({{b}}|missing|{{full}})
""")
SWIFT_READS = table(f"""
(GET|HEAD) /({{b}}|missing|missing/o|{{b}}/|{{b}}/folder/)
GET /{{b}}?(format=json|format=xml&delimiter=/|limit=2&reverse=true|limit=99999|prefix=none|versions&format=json)
GET /{{b}}(|/none|/{{o}}) ; (Accept: text/xml|Accept: a/b|X-Web-Mode: true|{{origin}})
(GET|HEAD) /{{b}}/({OBJECTS})
GET /{{b}}/({{o}}|{{slo}}|{{dlo}}|{{link}}) ; ({READ_HEADERS})
(GET|HEAD) /{{b}}/{{o}}?version-id=({VERSIONS})
GET /{{b}}/({{o}}|{{slo}}|{{link}})?(multipart-manifest=get|multipart-manifest=get&format=raw|symlink=get|part-number=2)
GET /{{b}}/{{o}}?(filename=a.txt|inline)
OPTIONS /({{b}}|{{b}}/{{o}}|missing)({PREFLIGHTS})
PATCH /{{b}}(|/{{o}})
""")
SWIFT_OBJECT_WRITES = table(f"""
PUT /({{b}}/{{new}}|{{b}}/{{o}}|{{b}}/{{multipart}}|{{b}}/{{link}}|missing/o) ; =new
PUT /{{b}}/{{o}} ; (If-None-Match: *|If-None-Match: x|ETag: x|X-Delete-At: 4000000000|X-Delete-At: 1|{{origin}}
    |X-Object-Manifest: side/seg|X-Object-Manifest: x) ; =new
PUT /{{b}}/{{new}} ; X-Copy-From: ({{b}}/{{o}}|{{b}}/{{slo}}|{{b}}/{{link}}|{{b}}/none|side/segment|x)
COPY /{{b}}/({{o}}|none|{{slo}}?multipart-manifest=get|{{o}}?version-id={{old}}) ; Destination: ({{b}}|missing)/{{new}}
COPY /{{b}}/{{o}}
PUT /{{b}}/{{new}} ; X-Symlink-Target: (x|side/segment|{{b}}/{{o}} ; X-Symlink-Target-Etag: {{etag}}
    |{{b}}/{{o}} ; X-Symlink-Target-Etag: x)
PUT /{{b}}/{{new}}?multipart-manifest=put ; =({{manifest}}|[{{"path":"/{{b}}/{{o}}"}}]|[{{"path":"/{{b}}/none"}}]|bad)
PUT /{{b}}/{{new}} ; X-Static-Large-Object: true ; =[{{"name":"/side/segment","hash":"{{etag}}","bytes":10}}]
POST /{{b}}/({OBJECTS}) ; X-Object-Meta-B: c
POST /{{b}}/{{o}} ; (X-Delete-After: x|X-Delete-At: 4000000000|Content-Type: a/b)
DELETE /({{b}}|missing)/({{o}}|none)
DELETE /{{b}}/({OBJECTS})
DELETE /{{b}}/({{slo}}|{{o}}|none)?multipart-manifest=delete(|&async=true)
(PUT|POST|DELETE) /{{b}}/{{o}}?version-id=({VERSIONS})
(POST|DELETE) ?bulk-delete ; Accept: (application/json|text/plain) ; =({{b}}/{{o}}|missing/o|{{b}}/none)
PUT /{{b}}/{{new}}?extract-archive=(tar|tar.gz|zip) ; Accept: application/json ; ={{tar}}
""")
SWIFT_BUCKET_WRITES = table("""
(PUT|POST) /({b}|{new}) ; (X-Container-Meta-A: b|X-Container-Read: .r:*|X-Container-Read: .r:|X-Storage-Policy: x
    |X-Versions-Enabled: true|X-Versions-Enabled: false|X-History-Location: side|X-Container-Meta-Temp-URL-Key: other
    |X-Container-Meta-Quota-Bytes: x)
DELETE /({b}|missing|{full})
""")
S3_FORMS = table("POST /({b}|missing) ; Content-Type: multipart/form-data; boundary=B ; =({s3-form}|bad)")
SWIFT_FORMS = table("POST /{b}(|/{new}) ; Content-Type: multipart/form-data; boundary=B ; =({swift-form}|bad)")
MALFORMED = r"missing|bad|none[?&]|=none|(?<!If-Match): x|Number=0|=1000000000.00000$|replica$|Swift POST \S+version-id"
# The writes whose records are compared. Most malformed ones are left out to save time.
RECORDED_WRITES = [f"S3 {line}" for line in S3_OBJECT_WRITES] + [f"Swift {line}" for line in SWIFT_OBJECT_WRITES]
RECORDED_WRITES = [line for line in RECORDED_WRITES if not re.search(MALFORMED, line)]
RECORDED_WRITES += table("""
S3 PUT /{b}/({slo}|{multipart}|{link})?(legal-hold ; ={legal-hold}|tagging ; ={tagging})
S3 (PUT /{b}/{new}|POST /{b}/{new}?uploads) ; x-amz-storage-class: STANDARD_IA ; x-amz-tagging: a=b ; Expires: {future}
S3 PUT /{b}/{new} ; x-amz-copy-source: {b}/{multipart}
""")
ACCOUNT_READS = table("(GET|HEAD|OPTIONS) (|?format=json|?format=xml&limit=1|?prefix=none|?limit=99999| ; {origin})")
ACCOUNT_WRITES = table("""
(POST|PUT)  ; (X-Account-Meta-A: {caller}|X-Account-Meta-Temp-URL-Key-2: {caller}|X-Account-Access-Control: bad)
(PUT|POST|DELETE) -spare
""")
SERVICE_ACTIONS = table("""
POST /?Action=(GetCallerIdentity|GetSessionToken|GetSessionToken&DurationSeconds=1|AssumeRoleWithWebIdentity)
POST /?Action=AssumeRole&RoleSessionName=session&RoleArn=arn:aws:iam::AUTH_admin:role/(r|none)
POST /?Action=(ListUsers|ListRoles|ListGroups|ListPolicies|ListOpenIDConnectProviders|GetUser|Unknown|CreateUser)
POST /?Action=(GetUser|ListAccessKeys|ListUserPolicies|CreateAccessKey|DeleteUser)&UserName=({user}|none)
POST /?Action=(CreateUser&UserName|CreateGroup&GroupName|CreateRole&AssumeRolePolicyDocument={trust}&RoleName)={new}
POST /?Action=(PutUserPolicy&UserName={user}|CreatePolicy)&PolicyName={new}&PolicyDocument=({everything}|bad)
""")
