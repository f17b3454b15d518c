"""What snapshots, forks and serving from MinIO's drives cost, as ratios within one run: `make bench-snapshots`."""

import argparse
import concurrent.futures
import contextlib
import functools
import itertools
import json
import pathlib
import random
import shutil
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import botocore.auth
import botocore.awsrequest
import botocore.credentials

BENCHMARKS = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(BENCHMARKS.parent / "Tests/Integration"))

from harness import minio  # noqa: E402
from harness.barriers import run_workers, sync_replicas  # noqa: E402
from harness.nodes import Node  # noqa: E402
from harness.operating import scratch_directory  # noqa: E402
from harness.ringfort import BINARY, call  # noqa: E402
from harness.takeover import Drives  # noqa: E402

BODY = b"x" * 4096
PAGE = 1000
ROUNDS = 15


def report(what: str, figures: str, result: str, target: str) -> None:
    print(f"| {what} | {figures} | {result} | {target} |", flush=True)


def report_ratio(what: str, samples: list[float], baseline: list[float], unit: str, target: float) -> None:
    own, other = statistics.median(samples), statistics.median(baseline)
    report(what, f"{own:,.2f} and {other:,.2f} {unit}", f"{own / other:.2f}", str(target))


def key(number: int) -> str:
    """As Scale/load.lua names them."""
    return f"{number * 7919 % 99999989:08d}k"


class Store:
    """Nodes with default settings. Objects go through the Swift API, which needs no signatures."""

    def __init__(self, stack: contextlib.ExitStack, count: int = 1) -> None:
        scratch = scratch_directory(stack.callback)
        self.nodes: list[Any] = []
        for number in range(count):
            node = Node(scratch, f"node{number}", self.nodes[0] if number else None)
            stack.callback(node.kill)
            self.nodes.append(node.join(self.nodes[0].token()) if number else node.up())
        self.first = self.nodes[0]
        if count > 1:
            sync_replicas(self.first)
        self.swift, keys = self.first.client(), self.first.credentials()
        self.keys = botocore.credentials.Credentials(keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"])

    def send(self, method: str, path: str, body: bytes | None = None) -> bytes:
        response = self.swift(method, path, body)
        if response.status >= 300:
            sys.exit(f"{method} {path}: {response.status}")
        return bytes(response.body)

    def put_bucket(self, path: str, headers: dict[str, str] | None = None) -> float:
        """A signed PUT. Returns its milliseconds."""
        request = botocore.awsrequest.AWSRequest("PUT", self.first.url + path, headers)
        botocore.auth.S3SigV4Auth(self.keys, "s3", "us-east-1").add_auth(request)
        began = time.perf_counter()
        response = call(self.first.port, "PUT", path, headers=dict(request.headers))
        if response.status != 200:
            sys.exit(f"PUT {path}: {response.body}")
        return (time.perf_counter() - began) * 1e3

    def snapshot(self, bucket: str, name: str) -> float:
        return self.put_bucket(f"/{bucket}?name={name}&snapshots=")

    def fork(self, bucket: str, name: str) -> float:
        return self.put_bucket(f"/{name}", {"x-tigris-fork-source-bucket": bucket})

    def fill(self, bucket: str, count: int, size: int = 100) -> None:
        """Writes the keys from 0 on."""
        command = [
            "wrk",
            "-t1",
            f"-c{min(count, 64)}",
            "-d10h",
            "--timeout",
            "60s",
            "-s",
            BENCHMARKS / "Scale/load.lua",
        ]
        command += [
            self.first.url,
            "--",
            "PUT",
            f"{self.swift.account}/{bucket}",
            self.swift.token,
            "k",
            size,
            count,
            0,
        ]
        if "@@complete" not in (
            output := subprocess.run([str(word) for word in command], capture_output=True, text=True).stdout
        ):
            sys.exit(f"cannot fill {bucket}: {output}")

    def records(self) -> int:
        """That the devices have committed, once the last replica has caught up."""
        time.sleep(0.1)
        return sum(device["committed_records"] for device in self.first.status()["devices"])

    def cpu_seconds(self) -> float:
        threads = pathlib.Path(f"/proc/{self.first.process.pid}/task").glob("*/schedstat")
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e9

    def compare(self, what: str, requests: dict[str, Callable[[], object]], count: int, target: float) -> None:
        """Reports each kind of request against the first. They take turns, and are sent one at a time."""
        times: dict[str, list[float]] = {name: [] for name in requests}
        cpu: dict[str, list[float]] = {name: [] for name in requests}
        for _ in range(ROUNDS):
            for name, request in requests.items():
                began, used = time.perf_counter(), self.cpu_seconds()
                for _ in range(count):
                    request()
                cpu[name].append((self.cpu_seconds() - used) / count * 1e3)
                times[name].append((time.perf_counter() - began) / count * 1e3)
        baseline, *others = requests
        for name in others:
            report_ratio(f"{what} {name}, of one {baseline}: time", times[name], times[baseline], "ms", target)
            report_ratio("The same: the store's CPU time", cpu[name], cpu[baseline], "ms", target)


def taking(store: Store, count: int) -> None:
    for kind, take in (("snapshot", store.snapshot), ("fork", store.fork)):
        times: dict[str, list[float]] = {"large": [], "small": []}
        records: dict[str, list[float]] = {"large": [], "small": []}
        before = store.records()
        for number, bucket in itertools.product(range(ROUNDS), times):
            times[bucket].append(take(bucket, f"{bucket}-{number}"))
            after = store.records()
            records[bucket].append(after - before)
            before = after
        what = f"A {kind} of {count:,} objects, of one of 10: time"
        report_ratio(what, times["large"], times["small"], "ms", 1.5)
        report_ratio("The same: records written", records["large"], records["small"], "records", 1.5)


def reading(store: Store, count: int) -> None:
    """A tenth of the keys are replaced since the snapshot, and as many in the fork."""
    store.snapshot("large", "old")
    store.fork("large", "forked")
    for bucket in ("large", "forked"):
        store.fill(bucket, count // 10, size=101)
    run_workers(store.first, "snapshots")
    markers = sorted(map(key, range(count)))[:-PAGE]

    def get(bucket: str, replaced_size: int) -> None:
        number = random.randrange(count)
        assert len(store.send("GET", f"/{bucket}/{key(number)}")) == (replaced_size if number < count // 10 else 100)

    def page(bucket: str) -> None:
        assert store.send("GET", f"/{bucket}?limit={PAGE}&marker={random.choice(markers)}").count(b"\n") == PAGE

    places = {"in the bucket": "large", "in a snapshot": "large--at-old", "in a fork": "forked"}
    gets = {name: functools.partial(get, bucket, 100 if "--at-" in bucket else 101) for name, bucket in places.items()}
    store.compare("A GET", dict(gets), 300, 2)
    store.compare("A page", {name: functools.partial(page, bucket) for name, bucket in places.items()}, 20, 2)


def writing(store: Store) -> None:
    for bucket in ("plain", "history"):
        store.put_bucket(f"/{bucket}")
    for number in range(100):
        store.snapshot("history", f"s{number}")
    numbers = itertools.count()

    def put(bucket: str) -> None:
        store.send("PUT", f"/{bucket}/{key(next(numbers))}", BODY)

    places = {"without any": "plain", "beside 100 snapshots": "history"}
    store.compare(
        "A new key's PUT", {name: functools.partial(put, bucket) for name, bucket in places.items()}, 100, 1.5
    )


def waiting(store: Store, target: str) -> None:
    """One writer replaces an object through the last node, and the first node takes the snapshots."""
    store.put_bucket("/waits")
    client, is_done = store.nodes[-1].client(), threading.Event()
    writes: list[tuple[float, float]] = []
    cuts: list[tuple[float, float]] = []

    def write() -> None:
        while not is_done.is_set():
            began = time.perf_counter()
            status = client("PUT", "/waits/key", BODY).status
            assert status == 201, f"a PUT during the snapshots got {status}"
            writes.append((began, time.perf_counter()))

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write)
        try:
            for number in range(ROUNDS):
                time.sleep(0.3)
                began = time.perf_counter()
                store.snapshot("waits", f"s{number}")
                # The writer may learn of the snapshot only with its next request.
                cuts.append((began, time.perf_counter() + 0.05))
            time.sleep(0.3)
        finally:
            is_done.set()
        writer.result()
    longest = {True: 0.0, False: 0.0}
    for began, ended in writes[1:]:
        is_during = any(began < end and start < ended for start, end in cuts)
        longest[is_during] = max(longest[is_during], (ended - began) * 1e3)
    what = f"Longest PUT during {ROUNDS} snapshots, on {len(store.nodes)} node(s)"
    report(what, f"{longest[False]:.0f} ms between them", f"{longest[True]:.0f} ms", target)


def starting(stack: contextlib.ExitStack, count: int) -> None:
    full, empty = (Drives(stack.callback, 1, RINGFORT_REPLICATE_EVERY="30") for _ in range(2))
    with full.minio(), concurrent.futures.ThreadPoolExecutor(8) as pool:
        full.s3.create_bucket(Bucket="bench")
        grant = {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::bench/*"}
        full.s3.put_bucket_policy(Bucket="bench", Policy=json.dumps({"Version": "2012-10-17", "Statement": [grant]}))
        puts = pool.map(lambda number: call(full.port, "PUT", f"/bench/{number // 100}/{number}", BODY), range(count))
        assert {response.status for response in puts} == {200}
    times: dict[Any, list[float]] = {full: [], empty: []}
    for _, drives in itertools.product(range(5), times):
        shutil.rmtree(drives.data, ignore_errors=True)
        began = time.perf_counter()
        drives.server.start()
        if drives is full:
            assert full.s3.get_object(Bucket="bench", Key=f"{(count - 1) // 100}/{count - 1}")["Body"].read() == BODY
        else:
            empty.s3.list_buckets()
        times[drives].append(time.perf_counter() - began)
        drives.server.kill()
    report_ratio(
        f"The start on MinIO's {count:,} objects, of one on an empty volume", times[full], times[empty], "s", 3
    )


def main() -> None:
    rows = ["take", "read", "put", "wait", "start"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--scale", type=float, default=1, help="multiplies the numbers of objects; 0.02 for a short run"
    )
    parser.add_argument("--only", default=",".join(rows), help="(%(default)s)")
    parser.add_argument("--previous", help="an earlier program, for the CPU time without snapshots; needs root")
    options = parser.parse_args()
    chosen, count = set(filter(None, options.only.split(","))), max(2 * PAGE, round(1_000_000 * options.scale))
    if not chosen <= set(rows):
        parser.error(f"--only takes {','.join(rows)}")
    if "start" in chosen and not minio.PROGRAM:
        sys.exit("bench-snapshots: needs the MinIO of scripts/install-dependencies ci")

    print("| What | Figures | Result | Target |\n|---|---|--:|--:|")
    with contextlib.ExitStack() as stack:
        store = Store(stack)
        if "put" in chosen:
            writing(store)
        if "wait" in chosen:
            waiting(store, "50 ms")
        for bucket, size in (("small", 10), ("large", count)) if chosen & {"take", "read"} else ():
            store.put_bucket(f"/{bucket}")
            store.fill(bucket, size)
        if "take" in chosen:
            taking(store, count)
        if "read" in chosen:
            reading(store, count)
    if "wait" in chosen:
        with contextlib.ExitStack() as stack:
            waiting(Store(stack, 3), "2,000 ms")
    if "start" in chosen:
        with contextlib.ExitStack() as stack:
            starting(stack, max(1, count // 10))
    if options.previous:
        print("\nWithout snapshots, against the earlier program. The target is 1.02.\n", flush=True)
        command = [sys.executable, str(BENCHMARKS / "S3Peers/previous.py"), f"--program={BINARY}"]
        shorter = ["--rounds=5", "--seconds=1"] if options.scale < 1 else []
        subprocess.run([*command, f"--previous={options.previous}", *shorter], check=True)


if __name__ == "__main__":
    main()
