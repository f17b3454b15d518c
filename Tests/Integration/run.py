"""Runs the files of tests, some side by side: most of the time they wait. `run.py test_api`, or all.

What a file prints is shown when one of its tests fails.
"""

import argparse
import concurrent.futures
import pathlib
import re
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).parent
# They keep every core busy, or measure how long an answer takes.
ALONE = ("test_simulation", "test_stopped", "test_torture")
# The long ones begin first, in this order.
LONG = (
    "test_cloud_postgresql", "test_users", "test_join", "test_disks", "test_reaper", "test_client", "test_policies", "test_gone_clients",
    "test_cloud_commands", "test_large_objects", "test_encryption", "test_s3_clients", "test_cloud_nodes", "test_sync", "test_settings",
)


def run(name):
    """A test file or one of its tests, in a process of its own: its name, output, count, and whether all was well."""
    began = time.monotonic()
    command = [sys.executable, "-W", "ignore", "-m", "unittest", name]
    done = subprocess.run(command, cwd=HERE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    count = re.search(r"^Ran (\d+) tests? in", done.stdout, re.M)
    # A file that nothing was found in has tested nothing.
    count = int(count.group(1)) if count else 0
    is_well = done.returncode == 0 and count > 0
    last = done.stdout.rstrip().rpartition("\n")[2] if count else "no tests ran"
    print(f"{name}: {count} tests in {time.monotonic() - began:.0f} s, {last}", flush=True)
    if not is_well:
        print(done.stdout, flush=True)
    return name, count, is_well


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tests", nargs="*", help="files, classes or tests, as unittest names them")
    parser.add_argument("--jobs", type=int, default=3, help="files at a time (3)")
    options = parser.parse_args()
    began = time.monotonic()
    names = options.tests or sorted(path.stem for path in HERE.glob("test_*.py"))
    alone = [name for name in names if name.startswith(ALONE)]
    others = sorted(
        (name for name in names if name not in alone),
        key=lambda name: LONG.index(name) if name in LONG else len(LONG),
    )
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(run, others))
    results += map(run, alone)
    failed = [name for name, _, is_well in results if not is_well]
    print(f"Ran {sum(count for _, count, _ in results)} tests in {time.monotonic() - began:.0f} s")
    print(f"FAILED: {', '.join(failed)}" if failed else "OK")
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
