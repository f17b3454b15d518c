"""Overwrites small objects at random on a store that is 80 % full, so that compaction and index merges have to keep up.

The store gets a file system of its own, in a file. This needs root.
"""

import argparse
import contextlib
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "Tests/Integration"), str(ROOT / "benchmarks/Cluster")]

import generators  # noqa: E402
from harness.ringfort import Store  # noqa: E402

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
        client = store.client()
        client("PUT", "/objects")
        began = time.monotonic()
        generators.fill(store.port, client, "/objects", options.objects)
        print(f"Filled to {used(mount):.0%} in {time.monotonic() - began:.0f} s", flush=True)
        load = {"op": "overwrite", "base": f"{client.account}/objects", "keys": options.objects, "size": 4096}
        rates, failed, fullest = [], 0, 0.0
        for _ in range(options.seconds // INTERVAL):
            done = generators.load([store.port], client.token, INTERVAL, **load)
            rates.append((done["requests"] - done["bad_status"]) / done["seconds"])
            failed += done["bad_status"] + done["errors"]
            fullest = max(fullest, used(mount))
        print(f"Overwrites a second: first {rates[0]:,.0f}, median {statistics.median(rates):,.0f},", end=" ")
        print(f"lowest {min(rates):,.0f}, last {rates[-1]:,.0f}. {failed:,} failed. At most {fullest:.0%} full.")


if __name__ == "__main__":
    main()
