"""Prepares the rounds of `make bench-width` on one store."""

import base64
import functools
import hashlib
import json
import os
import random
import re
import shutil
import subprocess
import time
import zlib
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple

from calls import SIGNED_CHUNKS, UNSIGNED, Call, Caller, Fields, Keys, RefusedError, send
from stores import REGION, Programs, System, administer, lose_devices, until

MIB = 1 << 20
QUIET_SHARE, QUIET_SECONDS, MAX_SETTLING_SECONDS = 0.04, 0.15, 20
# Of one round, at scale 1.
MAX_REQUESTS, WRITTEN_BYTES, READ_BYTES = 2000, 96 * MIB, 384 * MIB
MIN_REQUESTS = 4


class Round(NamedTuple):
    """Only `run` is measured. Its CPU time is divided by `units`."""

    run: Callable[[], object]
    units: int


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def md5_header(body: bytes) -> Fields:
    return {"content-md5": encoded(hashlib.md5(body).digest())}


@functools.cache
def content(size: int) -> bytes:
    return random.Random(size).randbytes(size)


@functools.cache
def checksum(algorithm: str, size: int) -> str:
    if algorithm == "crc32":
        return encoded(zlib.crc32(content(size)).to_bytes(4, "big"))
    # CRC-64/NVME, which Python lacks.
    table = list(range(256))
    for _ in range(8):
        table = [entry >> 1 ^ (0x9A6C9329AC4BC9B5 if entry & 1 else 0) for entry in table]
    state = ones = 2**64 - 1
    for byte in content(size):
        state = state >> 8 ^ table[state & 255 ^ byte]
    return encoded((state ^ ones).to_bytes(8, "big"))


def policy(bucket: str, statements: int, **more: str) -> str:
    """Only its last statement applies to the rows' keys."""
    common = {"Effect": "Allow", "Action": "s3:GetObject", **more}
    condition = {"Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}}
    patterns = [f"department-{number}/*" for number in range(1, statements)] + ["*"]
    listed = [{**common, **condition, "Resource": f"arn:aws:s3:::{bucket}/{pattern}"} for pattern in patterns]
    return json.dumps({"Version": "2012-10-17", "Statement": listed})


class Workloads:
    """Buckets, users and objects are made when a row first needs them."""

    def __init__(self, system: System, programs: Programs, scale: float) -> None:
        self.system, self.programs, self.scale = system, programs, scale
        self.is_ringfort = system.name.startswith("ringfort")
        self.done: set[str] = set()
        self.stored: dict[str, list[str]] = {}
        self.folders = 0
        until(self.is_ready, system.name)

    def is_ready(self) -> bool:
        try:
            self.ask("PUT", f"/{self.bucket()}/ready", body=b"ready")
        except RefusedError:
            return False
        return True

    def cpu_seconds(self) -> float:
        # The id of a process's CPU clock, as clock_getcpuclockid makes it. /proc counts only hundredths of a second.
        return sum(time.clock_gettime(~process.pid << 3 | 2) for process in self.system.processes)

    def settle(self) -> None:
        """Waits for the work that the store does after its responses."""
        for _ in range(int(MAX_SETTLING_SECONDS / QUIET_SECONDS)):
            before = self.cpu_seconds()
            time.sleep(QUIET_SECONDS)
            if self.cpu_seconds() - before < QUIET_SHARE * QUIET_SECONDS:
                return
        # Its figure would include that work, and flatter the others.
        raise RefusedError(f"{self.system.name} is still busy after {MAX_SETTLING_SECONDS} s")

    # Preparation

    def ask(self, method: str, path: str, query: Fields | None = None, body: bytes = b"") -> bytes:
        return send(self.system, [Caller(self.system).call(method, path, query, md5_header(body), body)])[0]

    def once(self, name: str, work: Callable[[], object]) -> None:
        if name not in self.done:
            work()
            self.done.add(name)

    def bucket(self, name: str = "plain", **configurations: str) -> str:
        def create() -> None:
            self.ask("PUT", f"/{name}")
            for subresource, document in configurations.items():
                self.ask("PUT", f"/{name}", {subresource: ""}, document.encode())

        self.once(name, create)
        return name

    def versioned(self) -> str:
        document = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        return self.bucket("versioned", versioning=document)

    def with_quota(self) -> str:
        name = self.bucket("limited")
        if self.is_ringfort:
            administer(self.system, self.programs, "bucket", "set", name, "--quota", "1TiB")
        else:
            self.command("mc", "quota", "set", f"store/{name}", "--size", "1TiB")
        return name

    def command(self, program: str, *words: object, source: System | None = None) -> None:
        """Runs a client. For mc the store has the alias `store`, and for all clients `source` has `old`."""
        system = self.system
        variables = {"HOME": str(system.folder), "AWS_REGION": REGION, "PATH": os.environ["PATH"]}
        variables |= {"AWS_ACCESS_KEY_ID": system.access, "AWS_SECRET_ACCESS_KEY": system.secret}
        variables |= {"AWS_ENDPOINT_URL": system.url, "S3_ENDPOINT_URL": system.url}
        if source:
            variables["MC_HOST_old"] = source.url.replace("//", f"//{source.access}:{source.secret}@")

        def run(*arguments: object) -> None:
            path = self.programs.ringfort if program == "ringfort" else self.programs.peers / program
            done = subprocess.run([path, *map(str, arguments)], env=variables, capture_output=True, text=True)
            if done.returncode:
                raise RefusedError(f"{program} {arguments[0]}: {done.stderr or done.stdout}")

        if program == "mc":
            self.once("mc alias", lambda: run("alias", "set", "store", system.url, system.access, system.secret))
        run(*words)

    def count(self, size: int = 1, volume: int = WRITTEN_BYTES) -> int:
        return max(MIN_REQUESTS, int(self.scale * min(MAX_REQUESTS, volume // size)))

    def new_paths(self, count: int, bucket: str = "") -> list[str]:
        self.folders += 1
        numbers = random.Random(self.folders).sample(range(10**9), count)
        return [f"/{bucket or self.bucket()}/{self.folders}/{number:09}" for number in numbers]

    def store(self, count: int, size: int, bucket: str = "", headers: Fields | None = None) -> list[str]:
        paths, caller = self.new_paths(count, bucket), Caller(self.system)
        self.load([caller.call("PUT", path, {}, headers, content(size)) for path in paths], size).run()
        return paths

    def objects(self, size: int, bucket: str = "", headers: Fields | None = None, count: int = 0) -> list[str]:
        """Objects to read, which all rounds share."""
        name = repr((size, bucket, headers, count))
        if name not in self.stored:
            self.stored[name] = self.store(count or (4 if size > MIB else 100), size, bucket, headers)
        return self.stored[name]

    def repeated(self, calls: list[Call], count: int) -> list[Call]:
        return [calls[index % len(calls)] for index in range(count)]

    def load(self, calls: Sequence[Call], size: int = 0) -> Round:
        return Round(lambda: send(self.system, calls, 4 if size > MIB else 16), len(calls))

    # Objects

    def put(self, size: int, bucket: str = "", headers: Fields | None = None, framing: str = "") -> Round:
        """`framing` is "signed" for signed chunks, or the algorithm of a checksum in a trailer."""
        body, fields, payload = content(size), dict(headers or {}), UNSIGNED
        if framing:
            fields |= {"content-encoding": "aws-chunked", "x-amz-decoded-content-length": str(size)}
            payload = SIGNED_CHUNKS
        if framing not in ("", "signed"):
            fields["x-amz-trailer"], payload = f"x-amz-checksum-{framing}", "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
            chunks = (body[start : start + MIB] for start in range(0, size, MIB))
            trailer = f"0\r\n{fields['x-amz-trailer']}:{checksum(framing, size)}\r\n\r\n"
            body = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks) + trailer.encode()
        caller, paths = Caller(self.system), self.new_paths(self.count(size), bucket)
        return self.load([caller.call("PUT", path, {}, fields, body, payload) for path in paths], size)

    def get(
        self,
        size: int,
        bucket: str = "",
        written: Fields | None = None,
        keys: Keys | None = None,
        repeats: bool = False,
    ) -> Round:
        """The objects were `written` with those headers, which each GET `repeats` or not."""
        caller, headers = Caller(self.system, keys), written if repeats else None
        calls = [caller.call("GET", path, {}, headers) for path in self.objects(size, bucket, written)]
        return self.reads(calls, size)

    def reads(self, calls: list[Call], size: int) -> Round:
        checked = [call._replace(length=size) for call in calls]
        return self.load(self.repeated(checked, self.count(size, READ_BYTES)), size)

    def ranges(self, size: int, of: int) -> Round:
        caller, paths, choice = Caller(self.system), self.objects(of), random.Random(size)
        spans = [f"bytes={start}-{start + size - 1}" for start in choice.sample(range(of - size), 400)]
        return self.reads([caller.call("GET", choice.choice(paths), {}, {"range": span}) for span in spans], size)

    def handshakes(self, size: int, group: str) -> Round:
        caller = Caller(self.system)
        calls = self.repeated([caller.call("GET", path) for path in self.objects(size)], self.count() // 8 + 1)
        return Round(lambda: send(self.system, calls, 16, reconnects=True, group=group), len(calls))

    def degraded(self, size: int, sizes: Sequence[int]) -> Round:
        """Ringfort loses two of six devices for good. MinIO loses one of four before each round, since it heals."""
        for each in sizes:
            self.objects(each)
        if self.is_ringfort:
            self.settle()
            self.once("devices lost", lambda: lose_devices(self.system, self.programs))
        else:
            for path in self.objects(size):
                shutil.rmtree(self.system.folder / f"d1{path}", ignore_errors=True)
        return self.get(size)

    def about(self, method: str, size: int, query: Fields | None = None, body: bytes = b"") -> Round:
        caller, headers = Caller(self.system), md5_header(body) if body else None
        calls = [caller.call(method, path, query, headers, body) for path in self.objects(size, count=200)]
        return self.load(self.repeated(calls, self.count()))

    def missing(self) -> Round:
        caller = Caller(self.system)
        return self.load([caller.call("HEAD", path)._replace(status=404) for path in self.new_paths(self.count())])

    def listing(self, bucket: str, query: Fields) -> Round:
        prefix = self.objects(1, bucket, count=1000)[0].split("/")[2] + "/"
        call = Caller(self.system).call("GET", f"/{bucket}", {"prefix": prefix, "encoding-type": "url", **query})
        calls = [call] * (self.count() // 50 + 1)
        return Round(lambda: send(self.system, calls, 4), len(calls))

    def delete(self) -> Round:
        caller = Caller(self.system)
        return self.load([caller.call("DELETE", path) for path in self.store(self.count(), 1)])

    def delete_many(self, bucket: str) -> Round:
        keys = [path.split("/", 2)[2] for path in self.store(min(1000, self.count()), 1, bucket)]
        document = "<Delete><Quiet>true</Quiet>" + "".join(f"<Object><Key>{key}</Key></Object>" for key in keys)
        body = f"{document}</Delete>".encode()
        return Round(lambda: self.ask("POST", f"/{bucket}", {"delete": ""}, body), len(keys))

    def multipart(self, size: int, uploads: int, parts: int) -> Round:
        caller, paths, numbers = Caller(self.system), self.new_paths(uploads), range(1, parts + 1)
        etag = hashlib.md5(content(size)).hexdigest()
        listed = "".join(f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>" for number in numbers)
        document = f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode()

        def run() -> None:
            responses = send(self.system, [caller.call("POST", path, {"uploads": ""}) for path in paths], 16)
            ids = [{"uploadId": re.findall("<UploadId>([^<]*)", response.decode())[0]} for response in responses]
            opened = list(zip(paths, ids, strict=True))
            calls = [
                caller.call("PUT", path, {"partNumber": str(number), **query}, {}, content(size))
                for path, query in opened
                for number in numbers
            ]
            self.load(calls, size).run()
            self.load([caller.call("POST", path, query, {}, document) for path, query in opened]).run()

        return Round(run, uploads * parts)

    # Access

    @functools.cached_property
    def reader(self) -> Keys:
        """A user with a policy of 20 statements."""
        document = policy(self.bucket(), 20)
        if self.is_ringfort:
            iam = Caller(self.system, service="iam")
            common = {"Version": "2010-05-08", "UserName": "reader"}
            iam.action(Action="CreateUser", **common)
            iam.action(Action="PutUserPolicy", PolicyName="reading", PolicyDocument=document, **common)
            key = iam.action(Action="CreateAccessKey", **common)
            return Keys(key["AccessKeyId"], key["SecretAccessKey"])
        keys, file = Keys("reader", "reader-" * 5), self.system.folder / "policy.json"
        file.write_text(document)
        self.command("mc", "admin", "user", "add", "store", keys.access, keys.secret)
        self.command("mc", "admin", "policy", "create", "store", "reading", file)
        self.command("mc", "admin", "policy", "attach", "store", "reading", "--user", keys.access)
        return keys

    def session(self) -> Keys:
        """Temporary credentials of that user. In MinIO only users assume themselves."""
        reader = self.reader
        found = Caller(self.system, None if self.is_ringfort else reader, "sts").action(
            Action="AssumeRole",
            Version="2011-06-15",
            RoleArn="arn:aws:iam::AUTH_admin:role/reader",
            RoleSessionName="bench",
            Policy=policy(self.bucket(), 5),
        )
        return Keys(found["AccessKeyId"], found["SecretAccessKey"], found["SessionToken"])

    def anonymous(self, size: int) -> Round:
        bucket = self.bucket("public", policy=policy("public", 20, Principal="*"))
        return self.reads([Call("GET", path, {}) for path in self.objects(size, bucket)], size)

    # Background work

    def notified(self, size: int, url: str, events: Callable[[], int]) -> Round:
        """`events` counts what has arrived at the webhook, which MinIO knows from its start."""
        arn = "arn:aws:sqs:us-east-1:admin:hook" if self.is_ringfort else "arn:minio:sqs::hook:webhook"
        if self.is_ringfort:
            administer(self.system, self.programs, "settings", "set", "notifications.targets", f"hook={url}")
        rule = f"<QueueConfiguration><Queue>{arn}</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration>"
        bucket = self.bucket("notified", notification=f"<NotificationConfiguration>{rule}</NotificationConfiguration>")
        puts = self.put(size, bucket)

        def run() -> None:
            wanted = events() + puts.units
            puts.run()
            until(lambda: events() >= wanted, f"the events of {self.system.name}")

        return Round(run, puts.units)

    # The Swift API

    def swift(self, method: str, path: str, headers: Fields | None = None, body: bytes = b"") -> Call:
        account, token = self.swift_login
        return Call(method, account + path, {"x-auth-token": token, **(headers or {})}, body)

    @functools.cached_property
    def swift_login(self) -> tuple[str, str]:
        """The path of the account, and a token."""
        text = (self.system.folder / "data/credentials.env").read_text()
        values = {name: value.strip("'\"") for name, value in re.findall(r"export (\w+)=(.*)", text)}
        connection = self.system.connect()
        connection.request(
            "GET", "/auth/v1.0", headers={"x-auth-user": values["ST_USER"], "x-auth-key": values["ST_KEY"]}
        )
        headers = connection.getresponse().headers
        connection.close()
        return "/v1/" + headers["x-storage-url"].partition("/v1/")[2], headers["x-auth-token"]

    def swift_put(self, size: int) -> Round:
        return self.load([self.swift("PUT", path, {}, content(size)) for path in self.new_paths(self.count(size))])

    def swift_get(self, size: int) -> Round:
        return self.reads([self.swift("GET", path) for path in self.objects(size)], size)

    def large_object(self, size: int, is_static: bool) -> Round:
        segments, (path,) = self.objects(size // 8, count=8), self.new_paths(1)
        if is_static:
            manifest = json.dumps([{"path": segment} for segment in segments]).encode()
            send(self.system, [self.swift("PUT", f"{path}?multipart-manifest=put", {}, manifest)])
        else:
            folder = segments[0].removeprefix("/").rpartition("/")[0]
            send(self.system, [self.swift("PUT", path, {"x-object-manifest": f"{folder}/"})])
        return self.reads([self.swift("GET", path)], size // 8 * 8)

    # Clients

    def url(self, client: str, path: str) -> str:
        return ("store" if client == "mc" else "s3:/") + path

    def copy(self, client: str, size: int, is_download: bool) -> Round:
        """Of one file that has `size` bytes many times."""
        times, file = self.count(size) * 2, self.system.folder / "file"
        self.once("large file", lambda: file.write_bytes(content(size) * times))
        url, copy = self.url(client, self.new_paths(1)[0]), file.with_name("copy")
        if not is_download:
            return Round(lambda: self.command(client, "cp", file, url), times)
        self.command(client, "cp", file, url)
        copy.unlink(missing_ok=True)
        return Round(lambda: self.command(client, "cp", url, copy), times)

    def sync(self, client: str, size: int, is_unchanged: bool) -> Round:
        tree, count = self.system.folder / "tree", self.count()
        self.once("small files", lambda: write_files(tree, count, size))
        words = ["mirror" if client == "mc" else "sync", f"{tree}/", self.url(client, self.new_paths(1)[0]) + "/"]
        if is_unchanged:
            self.command(client, *words)
        return Round(lambda: self.command(client, *words), count)

    def migrate(self, client: str, size: int, source: "Workloads") -> Round:
        self.folders += 1
        bucket = source.bucket(f"migrated-{self.folders}")
        count = len(source.store(self.count(), size, bucket))
        words = ["migrate", "old", "--bucket", bucket]
        if client == "mc":
            words = ["mirror", f"old/{bucket}", f"store/{self.bucket(bucket)}"]
        return Round(lambda: self.command(client, *words, source=source.system), count)


def write_files(folder: Path, count: int, size: int) -> None:
    folder.mkdir()
    for number in range(count):
        (folder / f"{number:05}").write_bytes(content(size))
