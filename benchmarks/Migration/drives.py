"""Measures `ringfort migrate DIRECTORY` beside `mc mirror` between two MinIOs: `make bench-migration`.

Both run with their defaults, each into a new store with one copy, and they take turns to go first. The source is in
the page cache. Ringfort's time includes its check of the room and its comparison; mc does neither.
"""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import minio  # noqa: E402
from harness.operating import s3_client  # noqa: E402
from harness.ringfort import BINARY, Store  # noqa: E402

ROOT = ("old-root", "old-root-secret")
# The number of objects, and their size.
ROWS = {"4 KiB": (20_000, 4 << 10), "1 MiB": (1000, 1 << 20), "64 MiB": (16, 64 << 20)}


def measure(command: list[str], variables: dict[str, str]) -> tuple[float, float]:
    """Seconds, and the peak memory in MiB, which is at least that of this process."""
    os.sync()
    began = time.monotonic()
    process = subprocess.Popen(command, env=variables, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        sys.exit(f"bench-migration: {' '.join(command)} failed")
    return time.monotonic() - began, usage.ru_maxrss / 1024


def require_objects(port: int, keys: tuple[str, str], count: int, size: int) -> None:
    pages = s3_client(port, *keys).get_paginator("list_objects_v2").paginate(Bucket="bench")
    if [row["Size"] for page in pages for row in page.get("Contents", [])] != [size] * count:
        sys.exit("bench-migration: the copy is not complete")


def mirror(source: minio.Server, scratch: pathlib.Path, count: int, size: int) -> tuple[float, float]:
    with contextlib.ExitStack() as stack:
        source.start()
        stack.callback(source.kill)
        target = minio.Server(scratch, stack.callback, *ROOT, variables={"MINIO_SCANNER_SPEED": "default"})
        s3_client(target.port, *ROOT).create_bucket(Bucket="bench")
        variables = {"HOME": str(scratch)}
        for name, server in (("old", source), ("new", target)):
            variables[f"MC_HOST_{name}"] = f"http://{':'.join(ROOT)}@127.0.0.1:{server.port}"
        sample = measure([str(minio.CLIENT), "mirror", "--quiet", "old/bench", "new/bench"], variables)
        require_objects(target.port, ROOT, count, size)
        return sample


def migrate(source: minio.Server, scratch: pathlib.Path, count: int, size: int) -> tuple[float, float]:
    store = Store(scratch)
    store.arguments += ["--devices=1", "--replicas=1"]
    try:
        keys = store.start().credentials()
        command = [str(BINARY.resolve()), "migrate", *map(str, source.drives), "--data", str(store.data), "--quiet"]
        sample = measure(command, {"HOME": str(scratch), "MINIO_ROOT_USER": ROOT[0], "MINIO_ROOT_PASSWORD": ROOT[1]})
        require_objects(store.port, (keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"]), count, size)
        return sample
    finally:
        store.remove()


def fill(source: minio.Server, count: int, size: int) -> None:
    client = s3_client(source.port, *ROOT)
    client.create_bucket(Bucket="bench")
    with tempfile.NamedTemporaryFile() as file, concurrent.futures.ThreadPoolExecutor(4) as pool:
        for start in range(0, size, 1 << 20):
            file.write(os.urandom(min(size - start, 1 << 20)))
        file.flush()

        def put(number: int) -> None:
            with open(file.name, "rb") as body:
                client.put_object(Bucket="bench", Key=f"{number // 100}/{number}", Body=body)

        for start in range(0, count, 100):
            list(pool.map(put, range(start, min(start + 100, count))))


def run_row(name: str, options: argparse.Namespace) -> None:
    count, size = max(1, round(ROWS[name][0] * options.scale)), ROWS[name][1]
    samples: dict[str, list[tuple[float, float]]] = {"mirror": [], "migrate": []}
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=options.directory)))
        variables = {"MINIO_SCANNER_SPEED": "default"}
        source = minio.Server(directory, stack.callback, *ROOT, drives=options.drives, variables=variables)
        fill(source, count, size)
        source.kill()
        for turn in range(options.rounds):
            for copy in (mirror, migrate) if turn % 2 else (migrate, mirror):
                with tempfile.TemporaryDirectory(dir=directory) as scratch:
                    samples[copy.__name__].append(copy(source, pathlib.Path(scratch), count, size))
    theirs, ours = (statistics.median(seconds for seconds, _ in rounds) for rounds in samples.values())
    memory = max(mebibytes for _, mebibytes in samples["migrate"])
    print(
        f"| {count:,} of {name} | {theirs:.1f} s | {ours:.1f} s | {theirs / ours:.2f} | {memory:.0f} MiB |", flush=True
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", default=",".join(ROWS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--drives", type=int, default=1, help="of the source")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the numbers of objects")
    parser.add_argument("--directory", help="where the stores are made")
    options = parser.parse_args()
    if not (minio.PROGRAM and minio.CLIENT):
        sys.exit("bench-migration: needs the MinIO of scripts/install-dependencies ci")
    print("| Objects | `mc mirror` | `ringfort migrate` | Times as fast | Its memory |\n|---|--:|--:|--:|--:|")
    for name in options.rows.split(","):
        run_row(name, options)


if __name__ == "__main__":
    main()
