"""Overwrites small objects at random on a store that is 80 % full, so that compaction and index merges have to keep up.

The store gets a file system of its own, in a file. This needs root.
"""

import argparse
import contextlib
import json
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))

from ringfort import BINARY, Store, call  # noqa: E402

# Three replicas of 4 KiB, with their records, rows and index entries.
BYTES_PER_OBJECT = 3 * 5000
INTERVAL = 10


@contextlib.contextmanager
def file_system(size: int) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="ringfort-sustained-") as directory:
        image, mount = pathlib.Path(directory, "image"), pathlib.Path(directory, "mount")
        mount.mkdir()
        subprocess.run(["fallocate", "--length", str(size), image], check=True)
        subprocess.run(["mkfs.ext4", "-q", "-m0", "-Tlargefile", "-Enodiscard", image], check=True)
        device = subprocess.check_output(["losetup", "--find", "--show", "--direct-io=on", image], text=True).strip()
        try:
            subprocess.run(["mount", device, mount], check=True)
            try:
                yield mount
            finally:
                subprocess.run(["umount", mount], check=True)
        finally:
            subprocess.run(["losetup", "--detach", device], check=True)


def puts(store: Store) -> int:
    lines = call(store.port, "GET", "/metrics").body.decode().splitlines()
    counters = [line for line in lines if line.startswith("ringfort_api_requests_total") and "PutObject" in line]
    return sum(int(float(line.split()[-1])) for line in counters)


def used(mount: pathlib.Path) -> float:
    usage = shutil.disk_usage(mount)
    return 1 - usage.free / usage.total


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--objects", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=int, default=600)
    parser.add_argument("--percent", type=int, default=80, help="how full the file system is at the start")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        mebibytes = options.objects * BYTES_PER_OBJECT * 100 // options.percent >> 20
        mount = stack.enter_context(file_system(mebibytes << 20))
        store = Store(mount)
        store.start()
        stack.callback(store.kill)
        load = ["mixed", "--read-percent", "0", "--size", "4KiB", "--concurrency", "32", "--json", "--quiet"]
        load += ["--objects", str(options.objects), "--duration", f"{options.seconds}s", "--data", str(store.data)]
        bench = stack.enter_context(subprocess.Popen([BINARY, "bench", *load], stdout=subprocess.PIPE, text=True))
        stack.callback(bench.send_signal, signal.SIGKILL)
        began = time.monotonic()
        while (count := puts(store)) < options.objects:
            if bench.poll() is not None:
                sys.exit(f"The store could not be filled: {bench.communicate()[0]}")
            time.sleep(0.5)
        print(f"Filled to {used(mount):.0%} at {count / (time.monotonic() - began):,.0f} PUT/s", flush=True)
        rates, fullest = [], 0.0
        for _ in range(options.seconds // INTERVAL):
            time.sleep(INTERVAL)
            before, count = count, puts(store)
            rates.append((count - before) / INTERVAL)
            fullest = max(fullest, used(mount))
        print(f"PUT/s in each {INTERVAL} s: first {rates[0]:,.0f}, median {statistics.median(rates):,.0f},", end=" ")
        print(f"lowest {min(rates):,.0f}, last {rates[-1]:,.0f}. At most {fullest:.0%} full.", flush=True)
        # Without a store, the load generator reports at once instead of deleting its objects.
        time.sleep(3)
        store.kill()
        result = json.loads(bench.communicate()[0])["results"][-1]
        print(f"{result['requests']:,} requests, {result['errors']:,} failed. Latency in ms: {result['latency_ms']}")


if __name__ == "__main__":
    main()
