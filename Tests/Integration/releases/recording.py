"""The recorded directories of the releases 646bfce8 and 27c2cfc9, for their recorders and tests.

They are recorded in the past, with libfaketime, so that a node sees the same on any date: a jump of its clock. Until a
test confirms the jump, no lock ends and no key is destroyed. All keys and passwords belong to these throwaway stores.
"""

import contextlib
import datetime
import hashlib
import json
import os
import tempfile

from botocore.exceptions import ClientError

from harness import directory_dump
from harness.remotes import client
from harness.ringfort import ROOT, Store, free_port, ringfort, ringfort_json
from harness.s3 import Bucket
from harness.waiting import eventually
from releases.released_data import make_small_rings

FOURTH, FIFTH = ROOT / "Tests/Fixtures/646bfce8", ROOT / "Tests/Fixtures/27c2cfc9"
# These releases rounded such dates up to a whole second, and today's program rounds them down.
DATES = {"LastModified", "Initiated", "CreateDate", "UpdateDate"}
MAX_FILE_BYTES = 450_000
CONFIGURATIONS = (
    "get_bucket_versioning", "get_object_lock_configuration", "get_bucket_lifecycle_configuration",
    "get_bucket_replication", "get_bucket_encryption", "get_bucket_policy",
)  # fmt: skip


@contextlib.contextmanager
def recorder():
    """Yields a function that adds a cleanup. Temporary paths, which the audit log keeps, name no real folder."""
    assert datetime.date.today().year == 2025, "run the recorder under `faketime 2025-01-01`"
    with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch), contextlib.ExitStack() as stack:
        tempfile.tempdir = "/proc/self/cwd"
        yield stack.callback


def save_directory(name, root, folder=FOURTH):
    text = directory_dump.dump(root)
    for path in root.rglob("*"):
        assert not path.is_file() or os.getcwdb() not in path.read_bytes(), f"{path} names a folder of this machine"
    folder.mkdir(exist_ok=True)
    for path in folder.glob(f"{name}-?.txt"):
        path.unlink()
    for number in range(1, 10):
        end = text.rindex("\n", 0, MAX_FILE_BYTES) + 1
        (folder / f"{name}-{number}.txt").write_text(text[:end])
        if not (text := text[end:]):
            return
    raise AssertionError(f"{name} is too large for a fixture")


def restore_directory(name, root, folder=FOURTH):
    directory_dump.restore("".join(path.read_text() for path in sorted(folder.glob(f"{name}-?.txt"))), root)


def save_responses(name, responses, folder=FOURTH):
    folder.mkdir(exist_ok=True)
    (folder / f"{name}.json").write_text(json.dumps(responses, indent=1) + "\n")


def round_down(fields):
    """An `object_hook` that makes the dates of a response of those releases what today's program shows."""
    dates = {key: datetime.datetime.fromisoformat(fields[key]) for key in DATES & fields.keys()}
    return fields | {key: (date - datetime.timedelta(seconds=1)).isoformat() for key, date in dates.items()}


def load_responses(name, folder=FOURTH):
    return json.loads((folder / f"{name}.json").read_text(), object_hook=round_down)


class RecordedStore(Store):
    """A node whose data directory is the fixture `name`."""

    folder = FOURTH

    def __init__(self, name, add_cleanup):
        super().__init__()
        self.fixture, self.add_cleanup = name, add_cleanup
        add_cleanup(self.remove)
        # Without a number the store would take the recorded port, which may be in use.
        self.arguments[self.arguments.index("--storage-port") + 1] = str(free_port())
        self.arguments += ["--name", name]

    def create(self, devices):
        make_small_rings(self.data, devices)
        return self.start()

    def restore(self):
        restore_directory(self.fixture, self.data, self.folder)
        return self

    def start(self):
        super().start()
        facts = self.credentials()
        self.access_key, self.secret = facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]
        self.s3 = client(self.port, self.access_key, self.secret)
        self.add_cleanup(self.s3.close)
        return self

    def finish_upgrade(self):
        # The cluster map learns the new storage port a moment after the start.
        eventually(lambda: not self.command("upgrade", "status")["obstacles"], "the node responds", pause=0.5)
        assert self.command("upgrade", "finish")["finished"]

    def save(self):
        assert self.stop() == 0
        save_directory(self.fixture, self.data, self.folder)

    def run(self, *words, **options):
        return ringfort(*words, "--data", self.data, **options)

    def command(self, *words):
        return ringfort_json(*words, "--data", self.data)

    def bucket(self, name):
        return Bucket(self.s3, name)

    def new_bucket(self, name, **options):
        self.s3.create_bucket(Bucket=name, **options)
        return self.bucket(name)


def response(operation, **arguments):
    """What a boto3 operation returns, as JSON and with the hash of a body; or the code of its error."""
    try:
        found = operation(**arguments)
    except ClientError as error:
        assert error.response["ResponseMetadata"]["HTTPStatusCode"] < 500, error
        return error.response["Error"]["Code"]
    del found["ResponseMetadata"]
    if "Body" in found:
        found["Body"] = hashlib.sha256(found["Body"].read()).hexdigest()
    return json.loads(json.dumps(found, default=lambda time: time.astimezone(datetime.UTC).isoformat()))


def describe_bucket(bucket):
    """Its configurations, listings and open uploads, and the headers, tags and bytes of each version."""
    listings = ("list_objects_v2", "list_object_versions", "list_multipart_uploads")
    found = {name: response(getattr(bucket, name)) for name in CONFIGURATIONS + listings}
    for row in found["list_object_versions"].get("Versions", []):
        version = {"Key": row["Key"], "VersionId": row["VersionId"]}
        row["object"] = response(bucket.get_object, **version, ChecksumMode="ENABLED")
        if "TagCount" in row["object"]:
            row["tags"] = response(bucket.get_object_tagging, **version)
    for row in found["list_multipart_uploads"].get("Uploads", []):
        row["parts"] = response(bucket.list_parts, Key=row["Key"], UploadId=row["UploadId"], MaxParts=1000)
    # An empty list is left out of a response, and a comparison would then allow any rows.
    found["list_objects_v2"].setdefault("Contents", [])
    found["list_object_versions"].setdefault("DeleteMarkers", [])
    found["list_multipart_uploads"].setdefault("Uploads", [])
    return found


def describe_buckets(s3):
    return [{"name": row["Name"]} | describe_bucket(Bucket(s3, row["Name"])) for row in s3.list_buckets()["Buckets"]]
