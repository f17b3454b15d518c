"""Compares background costs in one run: idle buckets with none, and lifecycle expiry with DeleteObjects."""

import argparse
import contextlib
import datetime
import http.client
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from costs import BINARY, PAGE, WRITERS, Store

PASS_SECONDS = 2


@contextlib.contextmanager
def node(devices: int) -> Iterator[tuple[Store, pathlib.Path]]:
    with tempfile.TemporaryDirectory(prefix="ringfort-idle-", dir="/var/tmp") as state:
        data = pathlib.Path(state) / "data"
        command = [BINARY, "up", "--data", str(data), "--devices", str(devices), "--port", "0", "--storage-port", "0"]
        command += ["--replicate-every", str(PASS_SECONDS)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            try:
                store = Store(process, data)
                workers(data, "pause", "auditor")
                yield store, data
            finally:
                process.terminate()


def workers(data: pathlib.Path, *arguments: str) -> None:
    subprocess.run([BINARY, "workers", *arguments, "--data", str(data)], check=True, stdout=subprocess.DEVNULL)


def create_buckets(store: Store, count: int) -> None:
    def create(writer: int) -> None:
        with contextlib.closing(store.connect()) as connection:
            for number in range(writer, count, WRITERS):
                connection.request("PUT", f"{store.account}/bucket-{number}", b"", {"X-Auth-Token": store.token})
                response = connection.getresponse()
                response.read()
                if response.status != http.client.CREATED:
                    raise RuntimeError(f"PUT bucket-{number}: {response.status}")

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(create, range(WRITERS)))


def add_rule(store: Store, bucket: str, expiration: dict[str, object]) -> None:
    rule = {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": expiration}
    store.s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [rule]})


def report(title: str, base: list[float], other: list[float], unit: str) -> None:
    first, second = statistics.median(base), statistics.median(other)
    print(f"{title}: {first:.1f} {unit}, {second:.1f} {unit}, ratio {second / first:.2f}", flush=True)


def idle(devices: int, buckets: int, rules: int, rounds: int) -> None:
    """Two nodes are measured during the same seconds."""
    with node(devices) as (empty, _), node(devices) as (full, _):
        create_buckets(full, buckets)
        for number in range(min(rules, buckets)):
            add_rule(full, f"bucket-{number}", {"Days": 30})
        time.sleep(8 * PASS_SECONDS)
        samples: tuple[list[float], list[float]] = [], []
        for _ in range(rounds):
            before = empty.cpu_seconds(), full.cpu_seconds()
            time.sleep(3 * PASS_SECONDS)
            for store, start, results in zip((empty, full), before, samples, strict=True):
                results.append((store.cpu_seconds() - start) / (3 * PASS_SECONDS) * 1e3)
        report(f"Idle CPU time on {devices} disks without buckets, and with {buckets:,}", *samples, "ms/s")


def expiry(keys: int, rounds: int) -> None:
    names = [f"tmp/{number:08d}" for number in range(keys)]
    deleted, expired = [], []
    with node(3) as (store, data):
        for number in range(rounds):
            for bucket in f"deleted-{number}", f"expired-{number}":
                store.s3.create_bucket(Bucket=bucket)
                store.fill(bucket, names)
            start = store.cpu_seconds()
            for first in range(0, keys, PAGE):
                objects = [{"Key": name} for name in names[first : first + PAGE]]
                store.s3.delete_objects(Bucket=f"deleted-{number}", Delete={"Objects": objects, "Quiet": True})
            middle = store.cpu_seconds()
            add_rule(store, f"expired-{number}", {"Date": datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)})
            workers(data, "run", "lifecycle", "--wait")
            if store.s3.list_objects_v2(Bucket=f"expired-{number}", MaxKeys=1)["KeyCount"]:
                raise RuntimeError("the lifecycle pass has left objects")
            deleted.append((middle - start) / keys * 1e6)
            expired.append((store.cpu_seconds() - middle) / keys * 1e6)
    report("CPU time of a key of DeleteObjects, and of an expiry", deleted, expired, "µs")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--devices", type=int, default=48)
    parser.add_argument("--buckets", type=int, default=20_000, help="0 skips the idle nodes (20,000)")
    parser.add_argument("--rules", type=int, default=2_000, help="buckets that get a lifecycle rule (2,000)")
    parser.add_argument("--keys", type=int, default=10_000, help="that expire in a round; 0 skips that (10,000)")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    if options.buckets:
        idle(options.devices, options.buckets, options.rules, options.rounds)
    if options.keys:
        expiry(options.keys, options.rounds)


if __name__ == "__main__":
    main()
