"""A soak's requests for a fixed set of keys, each checked against the model of `torture_load`."""

import hashlib
import urllib.parse
from xml.etree import ElementTree

from harness.s3 import Bucket
from harness.soak_cluster import CONVERTED, KMS_KEY, SHARD_ROWS
from harness.torture_load import Operation, Worker, content
from harness.uploads import PART

BUCKETS = ["plain", "coded", "compressed", "encrypted", "kms", "versioned", "tiered", CONVERTED]
ENCRYPTION = {
    "encrypted": {"SSEAlgorithm": "AES256"},
    "kms": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": KMS_KEY},
}
LIFECYCLE = {
    "versioned": {
        "NoncurrentVersionExpiration": {"NoncurrentDays": 1},
        "Expiration": {"ExpiredObjectDeleteMarker": True},
    },
    "tiered": {"Transitions": [{"Days": 1, "StorageClass": "COLD"}]},
}
# In lifecycle days. No upload that is still wanted takes so long.
ABANDONED = {"AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 9}}
# A transition keeps the old parts of an object for a real day, which is longer than any run.
MAX_TIERED_UPLOADS = 3


def make_buckets(cluster):
    for name in BUCKETS:
        cluster.make_container(name)
        bucket = Bucket(cluster.clients[cluster.members[0]], name)
        if name == "versioned":
            bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        if name in ENCRYPTION:
            rules = [{"ApplyServerSideEncryptionByDefault": ENCRYPTION[name]}]
            bucket.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": rules})
        rule = {"ID": "soak", "Status": "Enabled", "Filter": {"Prefix": ""}, **ABANDONED, **LIFECYCLE.get(name, {})}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})


class S3Worker(Worker):
    """Also copies objects, and uploads them in parts. `did` is told of each feature that has worked."""

    NUMBER_HEADER, CREATED = "X-Amz-Meta-Number", 200

    def __init__(self, *arguments, did):
        super().__init__(*arguments, containers=BUCKETS)
        self.did, self.tiered_uploads = did, 0

    def act(self, node, choice):
        if choice < 0.01:
            self.upload_in_parts(node)
        elif choice < 0.22:
            self.put(node)
        elif choice < 0.3:
            source = self.random.choice(self.own)
            if source.operations[source.acknowledged].size <= PART:
                self.copy(node, source)
        elif choice < 0.38:
            self.delete(node)
        elif choice < 0.96:
            self.read(node, self.random.choice(self.all), "GET" if choice < 0.85 else "HEAD")
        else:
            worker = self.random.choice(self.cluster.workers)
            self.list(node, worker, self.random.choice(worker.containers))

    def pick(self, keys):
        return self.random.choice(keys)

    def copy(self, node, source):
        """To the next key in the same bucket, where a copy can share its source's body."""
        key = self.own[(self.own.index(source) + len(BUCKETS)) % len(self.own)]
        original = source.operations[source.acknowledged]
        if key.waits_for or not source.is_certain or original.kind != "PUT":
            return
        key.operations.append(Operation("PUT", original.seed, original.size))
        number = len(key.operations) - 1
        headers = {"X-Amz-Copy-Source": source.path, "X-Amz-Metadata-Directive": "REPLACE"}
        answer = self.ask(node, "PUT", key.path, None, {self.NUMBER_HEADER: str(number), **headers}, key)
        key.tell(f"copy {number} of {source.name} by {node.name}: {self.outcome(answer)}")
        if self.has_succeeded(answer, key, "a copy"):
            key.acknowledged = number
            self.did("copies")

    def upload_in_parts(self, node):
        """To one key in each bucket, or the live data would swing by more than a leak adds."""
        key = self.random.choice(self.own[: len(BUCKETS)])
        self.tiered_uploads += key.container == "tiered"
        if key.waits_for or (key.container == "tiered" and self.tiered_uploads > MAX_TIERED_UPLOADS):
            return
        number = key.begin("PUT", PART + self.random.randint(1, 300_000))
        body = content(*key.operations[number][1:])
        key.tell(f"multipart upload {number} of {len(body)} by {node.name} begins")
        answer = self.ask(node, "POST", f"{key.path}?uploads", None, {self.NUMBER_HEADER: str(number)})
        if not self.has_succeeded(answer, key, "CreateMultipartUpload"):
            return
        upload = "uploadId=" + urllib.parse.quote(ElementTree.fromstring(answer.body).findtext("{*}UploadId"), safe="")
        parts = ""
        for index, part in enumerate((body[:PART], body[PART:]), 1):
            answer = self.ask(node, "PUT", f"{key.path}?partNumber={index}&{upload}", part)
            if not self.has_succeeded(answer, key, "UploadPart"):
                return
            parts += f"<Part><PartNumber>{index}</PartNumber><ETag>{answer.headers['ETag']}</ETag></Part>"
        document = f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode()
        answer = self.ask(node, "POST", f"{key.path}?{upload}", document, {}, key)
        key.tell(f"multipart upload {number} by {node.name}: {self.outcome(answer)}")
        if self.has_succeeded(answer, key, "CompleteMultipartUpload"):
            key.acknowledged = number
            self.did("multipart uploads")
            self.copy(node, key)

    def has_succeeded(self, answer, key, what):
        """S3 can report the failure of a long request in the body of a 200."""
        if answer and 300 <= answer.status < 500:
            self.tally.violation(f"{key.name}: {what} says {answer.status} {answer.body[:300]}", key)
        return answer and answer.status == 200 and b"<Error>" not in answer.body

    def ask(self, node, method, path, *more):
        answer = super().ask(node, method, path, *more)
        if method == "GET" and "?" not in path and answer and answer.status == 200:
            self.note_read(path.split("/")[1], answer.headers)
        return answer

    def note_read(self, bucket, headers):
        self.did("S3")
        if bucket in ENCRYPTION and headers["X-Amz-Server-Side-Encryption"] == ENCRYPTION[bucket]["SSEAlgorithm"]:
            self.did("SSE-KMS" if bucket == "kms" else "SSE-S3")

    def authorize(self, node, method, path, body, headers):
        return path, self.cluster.sign(node, method, path, body, headers)

    def etags(self, body):
        """A copy of a multipart object keeps its ETag only if it shares the body."""
        if len(body) <= PART:
            return super().etags(body)
        digests = hashlib.md5(body[:PART]).digest() + hashlib.md5(body[PART:]).digest()
        return [*super().etags(body), f"{hashlib.md5(digests).hexdigest()}-2"]

    def listing_query(self, prefix, limit, marker):
        return urllib.parse.urlencode({"marker": marker, "max-keys": limit, "prefix": prefix})

    def rows(self, listing):
        return [
            {
                "name": row.findtext("{*}Key"),
                "bytes": int(row.findtext("{*}Size")),
                "hash": row.findtext("{*}ETag").strip('"'),
                "last_modified": row.findtext("{*}LastModified"),
            }
            for row in ElementTree.fromstring(listing).iterfind("{*}Contents")
        ]


class TideWorker(Worker):
    """Fills a container in the order of its keys and empties it again, so that its listing is split and merged."""

    CONTAINER, KEYS = "sharded", SHARD_ROWS * 3 // 2
    sizes = ((1, 100),)

    def __init__(self, number, *arguments):
        super().__init__(number, self.KEYS, *arguments, containers=[self.CONTAINER])
        self.steps = 0

    def act(self, node, choice):
        if choice < 0.03:
            return self.list(node, self, self.CONTAINER)
        (self.delete if self.steps // self.KEYS % 2 else self.put)(node)
        self.steps += 1

    def pick(self, keys):
        return keys[self.steps % self.KEYS]
