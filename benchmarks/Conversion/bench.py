"""What converting a bucket from replicas to 4+2 costs, as ratios within one run: `make bench-conversion`."""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import statistics
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.barriers import sync_replicas  # noqa: E402
from harness.nodes import Node  # noqa: E402
from harness.operating import scratch_directory  # noqa: E402
from harness.ringfort import ringfort  # noqa: E402

MIB = 1 << 20
UPLOADERS = 8
SIZE_HELP = "the size of each. From 4 on, each device keeps up to 1 GiB of freed files, so use 120 GiB for the space"
SMALL_BODY = b"x" * 4096


class Store:
    """One node with six devices and default settings. Objects go through the Swift API."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.node: Any = Node(scratch_directory(stack.callback), "node")
        stack.callback(self.node.kill)
        self.node.up("--devices", 6)
        self.command("policy", "create", "cold", "--erasure", "4+2")
        sync_replicas(self.node)

    def command(self, *words: object, check: bool = True) -> None:
        ringfort(*words, "--data", self.node.data, check=check, timeout=3600)

    def upload(self, bucket: str, count: int, body: bytes) -> None:
        def send(first: int) -> None:
            with contextlib.closing(self.node.client()) as client:
                for number in range(first, count, UPLOADERS):
                    if (status := client("PUT", f"/{bucket}/{number}", body).status) != 201:
                        sys.exit(f"PUT /{bucket}/{number}: {status}")

        with concurrent.futures.ThreadPoolExecutor(UPLOADERS) as pool:
            list(pool.map(send, range(UPLOADERS)))

    def convert(self, bucket: str) -> float:
        """Returns its seconds, without the wait for the worker's next pass."""
        self.command("bucket", "set", bucket, "--storage-policy", "cold", "--no-wait")
        # The pass ends with a reminder to raise the records' replicas.
        seconds = timed(lambda: self.command("workers", "run", "bucket-conversion", "--wait", check=False))
        self.command("bucket", "set", bucket, "--storage-policy", "cold")
        return seconds

    def disk_bytes(self) -> int:
        """Of the files of bodies, also unfinished and freed ones. The logs are allocated ahead, whatever they hold."""
        blocks = {}
        for path in self.node.data.glob("devices/*/blobs/*/*"):
            with contextlib.suppress(FileNotFoundError):
                info = path.stat()
                blocks[info.st_ino] = info.st_blocks
        return 512 * sum(blocks.values())


def timed(work: Callable[[], object]) -> float:
    began = time.perf_counter()
    work()
    return time.perf_counter() - began


def sampled(sample: Callable[[], float], work: Callable[[], object], pause: float = 0) -> list[float]:
    """Takes samples for as long as the work lasts."""
    samples, is_done = [sample()], threading.Event()

    def repeat() -> None:
        while not is_done.wait(pause):
            samples.append(sample())

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        sampler = pool.submit(repeat)
        try:
            work()
        finally:
            is_done.set()
        sampler.result()
    return samples


def report(what: str, figures: str, ratio: float, target: str) -> None:
    print(f"| {what} | {figures} | {ratio:.2f} | {target} |", flush=True)


def measure_space(store: Store, count: int, body: bytes) -> None:
    size, empty = count * len(body), store.disk_bytes()
    store.command("bucket", "create", "space")
    store.upload("space", count, body)
    sync_replicas(store.node)
    samples = sampled(store.disk_bytes, lambda: store.convert("space"), pause=0.02)
    extra = max(samples) - samples[0]
    report("Extra space, of the bucket's size", f"{extra / MIB:,.0f} of {size / MIB:,.0f} MiB", extra / size, "0.05")
    sync_replicas(store.node)
    used = store.disk_bytes() - empty
    report("Space afterwards", f"{used / MIB:,.0f} MiB", used / size, "1.55")


def measure_rate(store: Store, count: int, body: bytes) -> None:
    store.command("bucket", "create", "anew", "--storage-policy", "cold")
    store.command("bucket", "create", "rate")
    store.upload("rate", count, body)
    sync_replicas(store.node)
    uploading = timed(lambda: store.upload("anew", count, body))
    converting, size = store.convert("rate"), count * len(body) / MIB
    figures = f"{size / converting:,.0f} and {size / uploading:,.0f} MiB/s"
    report("Rate, of uploading anew", figures, uploading / converting, "at least 1")


def measure_latency(store: Store, count: int, body: bytes) -> None:
    for bucket in ("beside", "clients"):
        store.command("bucket", "create", bucket)
    store.upload("beside", count, body)
    sync_replicas(store.node)
    client = store.node.client()

    def request() -> float:
        return 1e3 * timed(lambda: (client("PUT", "/clients/o", SMALL_BODY), client("GET", "/clients/o")))

    def p99(work: Callable[[], object]) -> float:
        return statistics.quantiles(sampled(request, work), n=100)[98]

    alone, beside = p99(lambda: time.sleep(10)), p99(lambda: store.convert("beside"))
    report("p99 of a small PUT and GET beside it", f"{beside:.1f} and {alone:.1f} ms", beside / alone, "2")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--objects", type=int, default=400)
    parser.add_argument("--mib", type=int, default=3, help=SIZE_HELP)
    options = parser.parse_args()
    print("| What | Figures | Result | Target |\n|---|---|--:|--:|")
    for measure in (measure_space, measure_rate, measure_latency):
        with contextlib.ExitStack() as stack:
            measure(Store(stack), options.objects, os.urandom(options.mib * MIB))


if __name__ == "__main__":
    main()
