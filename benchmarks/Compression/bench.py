"""The server's CPU time for PUT and GET with and without compression: `make bench-compression`.

One store has two storage policies that differ only in compression. They take turns in short runs, and each run is
compared with its neighbor, so that a slow period of the machine affects both alike.
"""

import argparse
import ctypes
import json
import os
import pathlib
import random
import statistics
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.ringfort import Client, Store, ringfort, ringfort_json

POLICIES = ("plain", "compressed")
CLIENTS = 8
KEYS_PER_CLIENT = 4


def log_lines(size: int) -> bytes:
    source = random.Random(size)
    lines = (
        f"10.0.{source.randrange(4)}.{source.randrange(256)} - - [10:{number // 60 % 60:02}:{number % 60:02}] "
        f'"GET /photos/{source.randrange(9999)}.jpg HTTP/1.1" 200 {source.randrange(99999)} "Mozilla/5.0"\n'
        for number in range(size // 70 + 1)
    )
    return "".join(lines).encode()[:size]


def cpu_seconds(store: Store) -> float:
    """Of all threads, in user and kernel mode, more exactly than /proc has it."""
    clock = ctypes.c_int()
    if store.process is None or ctypes.CDLL(None).clock_getcpuclockid(store.process.pid, ctypes.byref(clock)) != 0:
        sys.exit("the store has exited")
    return time.clock_gettime(clock.value)


def run(store: Store, clients: list[Client], method: str, container: str, body: bytes, seconds: float) -> float:
    """Returns microseconds of the server's CPU time per request."""
    deadline = time.monotonic() + seconds

    def work(number: int) -> int:
        count = 0
        while count < KEYS_PER_CLIENT or time.monotonic() < deadline:
            path = f"/{container}/{number}-{count % KEYS_PER_CLIENT}"
            response = clients[number](method, path, body if method == "PUT" else None)
            if response.status >= 300 or (method == "GET" and response.body != body):
                raise RuntimeError(f"{method} {path}: status {response.status}, {len(response.body)} bytes")
            count += 1
        return count

    before = cpu_seconds(store)
    with ThreadPoolExecutor(CLIENTS) as pool:
        requests = sum(pool.map(work, range(CLIENTS)))
    # The last replicas finish after the responses.
    time.sleep(0.05)
    return (cpu_seconds(store) - before) / requests * 1e6


def compare(
    store: Store, clients: list[Client], method: str, body: bytes, options: argparse.Namespace
) -> dict[str, float]:
    times: dict[str, list[float]] = {policy: [] for policy in POLICIES}
    for turn in range(-1, options.runs):
        for policy in POLICIES[:: 1 if turn % 2 else -1]:
            microseconds = run(store, clients, method, policy, body, options.seconds)
            if turn >= 0:
                times[policy].append(microseconds)
    ratios = [compressed / plain for plain, compressed in zip(times["plain"], times["compressed"], strict=True)]
    low, ratio, high = statistics.quantiles(ratios, n=4, method="inclusive")
    medians = {f"{policy}_us": statistics.median(times[policy]) for policy in POLICIES}
    return {**medians, "ratio": ratio, "low": low, "high": high}


def stored_share(store: Store, size: int) -> float:
    devices = ringfort_json("status", "--data", store.data)["devices"]
    return 1 - sum(device["compression_saved_bytes"] for device in devices) / (3 * CLIENTS * KEYS_PER_CLIENT * size)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sizes", default="4,64,1024,16384", help="of the objects, in KiB (%(default)s)")
    parser.add_argument("--data", nargs="+", choices=("random", "text"), default=("random", "text"))
    parser.add_argument("--seconds", type=float, default=0.4, help="of each run (%(default)s)")
    parser.add_argument("--runs", type=int, default=10, help="of each policy in each row, at least 2 (%(default)s)")
    parser.add_argument("--directory", default="/var/tmp", help="on the disk to use (%(default)s)")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.runs < 2:
        parser.error("--runs must be at least 2")
    store = Store(tempfile.mkdtemp(prefix="ringfort-bench-compression-", dir=options.directory))
    rows = []
    try:
        store.start()
        clients = [store.client() for _ in range(CLIENTS)]
        for policy, compression in zip(POLICIES, ("none", "lz4"), strict=True):
            ringfort("policy", "create", policy, "--compression", compression, "--data", store.data)
            clients[0]("PUT", f"/{policy}", headers={"X-Storage-Policy": policy})
        if not options.json:
            print("DATA       KIB  METHOD  PLAIN µs    LZ4 µs  RATIO  QUARTILES     STORED")
        for kind in options.data:
            for kibibytes in map(int, options.sizes.split(",")):
                body = os.urandom(kibibytes << 10) if kind == "random" else log_lines(kibibytes << 10)
                for method in ("PUT", "GET"):
                    row = compare(store, clients, method, body, options) | {"stored": stored_share(store, len(body))}
                    rows.append({"data": kind, "kib": kibibytes, "method": method, **row})
                    if not options.json:
                        print(
                            f"{kind:7}{kibibytes:7}  {method:6}{row['plain_us']:10.0f}{row['compressed_us']:10.0f}"
                            f"{row['ratio']:7.3f}  {row['low']:.3f}-{row['high']:.3f}{row['stored']:9.0%}",
                            flush=True,
                        )
    finally:
        store.remove()
    if options.json:
        print(json.dumps(rows))


if __name__ == "__main__":
    main()
