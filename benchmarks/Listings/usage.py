"""Compares the time of `ringfort usage` for a large bucket with that for a bucket of a thousand objects."""

import argparse
import contextlib
import json
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator

from costs import BINARY, Store

SMALL = 1_000
BATCH = 100_000
OWN_OBJECTS = 50


@contextlib.contextmanager
def filled_store(objects: int, is_versioned: bool) -> Iterator[pathlib.Path]:
    """Yields the data directory of a running node with one bucket of so many objects."""
    with tempfile.TemporaryDirectory(prefix="ringfort-usage-", dir="/var/tmp") as state:
        data = pathlib.Path(state) / "data"
        command = [BINARY, "up", "--data", str(data), "--devices", "3", "--port", "0", "--storage-port", "0"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            try:
                store = Store(process, data)
                store.s3.create_bucket(Bucket="photos")
                if is_versioned:
                    store.s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
                for first in range(0, objects, BATCH):
                    store.fill("photos", [f"{n:08d}.jpg" for n in range(first, min(first + BATCH, objects))])
                subprocess.run([BINARY, "rebalance", "wait", "--data", data], check=True, stdout=subprocess.DEVNULL)
                yield data
            finally:
                process.terminate()


def time_usage(data: pathlib.Path, objects: int, *arguments: str) -> float:
    """The milliseconds of one run of the command."""
    start = time.perf_counter()
    output = subprocess.check_output([BINARY, "usage", *arguments, "--json", "--data", str(data)])
    elapsed = time.perf_counter() - start
    report = json.loads(output)
    # A closed shard counts a few rows twice until its replicas have dropped them, and says so.
    allowed = objects // 100 if report["approximate"] else 0
    # The whole store also has a few objects of its own, such as the audit log.
    allowed += 0 if arguments else OWN_OBJECTS
    if abs(report["current"]["count"] - objects) > allowed:
        raise RuntimeError(f"expected {objects} objects: {report['current']}")
    return elapsed * 1e3


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--objects", type=int, default=1_000_000, help="in the large bucket (1,000,000)")
    parser.add_argument("--versioned", action="store_true")
    parser.add_argument("--rounds", type=int, default=21)
    options = parser.parse_args()
    with filled_store(SMALL, options.versioned) as small, filled_store(options.objects, options.versioned) as large:
        for arguments in ["photos"], []:
            rounds = [
                (time_usage(small, SMALL, *arguments), time_usage(large, options.objects, *arguments))
                for _ in range(options.rounds)
            ]
            first, second = (statistics.median(times) for times in zip(*rounds, strict=True))
            print(
                f"{' '.join(['ringfort usage', *arguments])} with {SMALL:,} objects, and with {options.objects:,}: "
                f"{first:.1f} ms, {second:.1f} ms, ratio {second / first:.2f}; first run {rounds[0][1]:.1f} ms"
            )


if __name__ == "__main__":
    main()
