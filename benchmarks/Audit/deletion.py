"""A mass deletion of versions, and a reader beside it, with and without the audit log: `make bench-audit`."""

import argparse
import concurrent.futures
import pathlib
import statistics
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))

from harness.ringfort import Store, ringfort, ringfort_json  # noqa: E402
from harness.s3 import Bucket, connect  # noqa: E402


def measure(store: Store, name: str, count: int) -> tuple[float, float]:
    """The seconds that the deletion takes, and the 99th percentile of those of a GET beside it."""
    bucket, reader = Bucket(connect(store), name), store.client()
    bucket.create_bucket()
    bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        keys = [str(number) for number in range(count)]
        versions = list(pool.map(lambda key: {"Key": key, "VersionId": bucket.put_object(Key=key)["VersionId"]}, keys))
        batches = [{"Objects": versions[first : first + 1000], "Quiet": True} for first in range(0, count, 1000)]
        start, reads = time.monotonic(), list[float]()
        running = [pool.submit(bucket.delete_objects, Delete=batch) for batch in batches]
        while len(reads) < 2 or not all(one.done() for one in running):
            before = time.monotonic()
            assert reader("GET", "/plain/o").status == 200
            reads.append(time.monotonic() - before)
        assert not any(one.result().get("Errors") for one in running)
    return time.monotonic() - start, statistics.quantiles(reads, n=100, method="inclusive")[98]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--versions", type=int, default=20_000)
    options = parser.parse_args()
    store = Store()
    try:
        store.start()
        store.client()("PUT", "/plain")
        store.client()("PUT", "/plain/o", b"x" * 4096)
        ratios = []
        for number in range(options.rounds):
            found = {}
            for mode in ("yes", "no") if number % 2 else ("no", "yes"):
                ringfort("settings", "set", "--data", store.data, "audit.requests", mode)
                found[mode] = measure(store, f"{mode}-{number}", options.versions)
            ratios.append([on / off for on, off in zip(found["yes"], found["no"], strict=True)])
            filters = ("--action", "DestroyVersion", "--resource", f"yes-{number}/", "--limit", 100_000)
            records = ringfort_json("audit", "--data", store.data, *filters)["records"]
            assert len(records) == options.versions, f"{len(records)} records for {options.versions} versions"
        duration, latency = (statistics.median(column) for column in zip(*ratios, strict=True))
        print(f"With the log, of that without: the deletion's time {duration:.2f}, a reader's p99 {latency:.2f}")
    finally:
        store.remove()


if __name__ == "__main__":
    main()
