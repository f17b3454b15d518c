"""Records the two stores that `test_released_stores.py` opens. They have to be written by the fifth release, 1.0.0:

export RINGFORT=$(scripts/build-previous 27c2cfc9) PYTHONPATH=$PWD/Tests/Integration
faketime 2025-01-01 .venv/bin/python -m releases.released_stores
"""

import concurrent.futures
import contextlib
import json
import re
import time

from botocore.exceptions import BotoCoreError

from harness.remotes import client, versioned
from harness.ringfort import sign_in
from releases.recording import (
    FIFTH,
    RecordedStore,
    describe_buckets,
    recorder,
    response,
    save_directory,
    save_responses,
)
from releases.released_cloud import CODED as PACKED
from releases.released_sites import FOREVER, upload

ROOT_USER, ROOT_PASSWORD = "minioroot", "recorded-password"
# Each user's key, or None for one who was removed.
USERS = {"admin:ann": "second-key", "acme:bob": "bobs-key", "acme:gone": None}
INTERRUPTED_KEYS = [f"key-{number:02}" for number in range(12)]


class RecordedNode(RecordedStore):
    """`ringfort up`, killed during versioned writes."""

    folder = FIFTH

    def __init__(self, add_cleanup):
        super().__init__("node", add_cleanup)

    def users(self):
        return {name: sign_in(self.port, name, key or "first-key").status for name, key in USERS.items()}


class RecordedVolume(RecordedStore):
    """`ringfort minio server` on one drive. The fixture is the whole drive."""

    folder = FIFTH

    def __init__(self, add_cleanup):
        super().__init__("minio", add_cleanup)
        self.volume = self.data
        self.arguments = ["minio", "server", str(self.volume), "--address", f"127.0.0.1:{self.port}"]
        root = (f"MINIO_ROOT_USER={ROOT_USER}", f"MINIO_ROOT_PASSWORD={ROOT_PASSWORD}")
        self.prefix = ("env", *root, "MINIO_BROWSER=off", "RINGFORT_TEST_SMALL_RINGS=1")

    def start(self):
        self.data = self.volume / ".ringfort"
        super().start()
        self.s3 = client(self.port, ROOT_USER, ROOT_PASSWORD)
        self.add_cleanup(self.s3.close)
        return self


def device_log(store):
    return b"".join(path.read_bytes() for path in sorted(store.data.glob("devices/d1/log/*")))


def write_objects(store):
    # Only a hard disk packs a body of this size.
    store.run("device", "set-class", store.command("status")["nodes"][0]["name"] + "/d1", "hdd")
    assert store.stop() == 0
    bucket = store.start().new_bucket("objects")
    bucket.put_object(Key="small", Body=b"small", Metadata={"color": "blue"}, Tagging="state=final")
    bucket.put_object(Key="packed", Body=PACKED)
    bucket.put_object(Key="secret", Body=b"secret", ServerSideEncryption="AES256")
    assert re.search(rb"RFDO\x01\x01.\x20", device_log(store), re.S), "no record has the flag of a packed body"
    upload(bucket, "parts").complete()
    upload(bucket, "open", [b"part"])

    locked = store.new_bucket("locked", ObjectLockEnabledForBucket=True)
    locked.put_object(Key="kept", Body=b"kept", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=FOREVER)
    locked.put_object(Key="kept", Body=b"newer")
    locked.delete_object(Key="kept")
    rules = [{"Status": "Enabled", "Filter": {"Prefix": "logs/"}, "Expiration": {"Days": 30}}]
    locked.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": rules})
    reads = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::objects/small"}
    bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [reads]}))


def write_users(node):
    for name in USERS:
        node.run("user", "create", name, "--key", "first-key", "--role", ".admin")
    node.run("user", "delete", "acme:gone")
    for name in "admin:ann", "acme:bob":
        node.run("user", "set-key", name, "--key", USERS[name])


def pending_keys(node):
    """Those whose version is marked in its newest record."""
    log = device_log(node)
    marks = dict(re.findall(rb"interrupted\0.\0(key-\d\d)\0\d{20}\0.text/plain(;swift_pending)?", log, re.S))
    return {key.decode() for key, mark in marks.items() if mark}


def interrupt_writes(node, seconds):
    bucket = versioned(node.s3, "interrupted")

    def write(key):
        with contextlib.suppress(BotoCoreError):
            bucket.put_object(Key=key, Body=key.encode(), ContentType="text/plain")

    with concurrent.futures.ThreadPoolExecutor(len(INTERRUPTED_KEYS)) as pool:
        pool.map(write, INTERRUPTED_KEYS)
        time.sleep(seconds)
        node.kill()


def describe(store):
    keys = {key: response(store.bucket("interrupted").get_object, Key=key) for key in INTERRUPTED_KEYS}
    return {"keys": keys, "buckets": describe_buckets(store.s3)}


def record_node(add_cleanup, seconds):
    """Returns whether it has caught a pending version that is committed, and one that is not."""
    node = RecordedNode(add_cleanup).create(1)
    write_objects(node)
    write_users(node)
    node.run("backup", "key", key := node.scratch / "key")
    # A node that stops has written its state to the disk.
    assert node.stop() == 0
    node.start()
    interrupt_writes(node, seconds)
    assert re.search(r"^\t.*gone", (node.data / "users.json").read_text(), re.M), "the changes are not appended"
    pending = pending_keys(node)
    save_directory(node.fixture, node.data, FIFTH)

    # What the release itself makes of the directory.
    shown = describe(node.start())
    save_responses("node", {"shown": shown, "pending": sorted(pending), "recovery key": key.read_text()}, FIFTH)
    node.kill()
    print(seconds, {key: shown["keys"][key] != "NoSuchKey" for key in pending})
    return {shown["keys"][key] == "NoSuchKey" for key in pending} == {True, False}


def record_volume(add_cleanup):
    store = RecordedVolume(add_cleanup)
    (store.volume / "from-folder").mkdir(parents=True)
    write_objects(store.start())
    store.run("user", "create", "admin:app", "--key", "apps-password", "--role", ".admin")
    save_responses("minio", describe_buckets(store.s3), FIFTH)
    assert store.stop() == 0
    save_directory(store.fixture, store.volume, FIFTH)


def main():
    with recorder() as add_cleanup:
        record_volume(add_cleanup)
        assert any(record_node(add_cleanup, step / 500) for step in range(100)), "no kill has left pending versions"


if __name__ == "__main__":
    main()
