"""Measures what small requests keep of their rate beside large transfers, and what the transfers keep of theirs.

Each round measures the small requests alone, the transfers alone, and both together.
"""

import argparse
import collections
import contextlib
import functools
import http.client
import os
import pathlib
import shutil
import statistics
import tempfile
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator

import boto3
from bench import exported, fio, nbd

# isort: split
from harness.ringfort import ringfort_json
from harness.cloud import Cloud
from harness.volume_export import Volumes

TRANSFERS, LARGE = 4, 16 << 20


class Transfers:
    """Four S3 clients that each upload or download a 16 MiB object again and again."""

    def __init__(self, store: Cloud) -> None:
        keys = store.credentials()
        self.s3 = boto3.client(
            "s3",
            endpoint_url=keys["AWS_ENDPOINT_URL"],
            aws_access_key_id=keys["AWS_ACCESS_KEY_ID"],
            aws_secret_access_key=keys["AWS_SECRET_ACCESS_KEY"],
            region_name="us-east-1",
        )
        self.body = os.urandom(LARGE)
        self.completed: list[bool] = []
        self.s3.create_bucket(Bucket="bulk")
        for number in range(TRANSFERS):
            self.s3.put_object(Bucket="bulk", Key=str(number), Body=self.body)

    def repeat(self, method: str, number: int, stop: threading.Event) -> None:
        signed = self.s3.generate_presigned_url(f"{method.lower()}_object", {"Bucket": "bulk", "Key": str(number)})
        url, buffer = urllib.parse.urlsplit(signed), bytearray(1 << 20)
        with contextlib.closing(http.client.HTTPConnection(url.netloc)) as connection:
            while not stop.is_set():
                connection.request(method, f"{url.path}?{url.query}", self.body if method == "PUT" else None)
                response = connection.getresponse()
                while response.readinto(buffer):
                    pass
                self.completed.append(response.status == 200)

    def beside(self, method: str, work: Callable[[], float]) -> tuple[float, float]:
        """Returns the result of the work, and the transfers' MB/s meanwhile."""
        stop = threading.Event()
        threads = [threading.Thread(target=self.repeat, args=(method, number, stop)) for number in range(TRANSFERS)]
        for thread in threads:
            thread.start()
        try:
            time.sleep(1)
            first, began = len(self.completed), time.monotonic()
            result = work()
            rate = (len(self.completed) - first) * LARGE / 1e6 / (time.monotonic() - began)
        finally:
            stop.set()
            for thread in threads:
                thread.join()
        if not all(self.completed):
            raise RuntimeError("a large transfer has failed")
        return result, rate


@contextlib.contextmanager
def flushes(volumes: Volumes, seconds: int, *more: str) -> Iterator[Callable[[], float]]:
    """Yields a measurement on a new volume, so that no earlier measurement has left it small batches to merge."""
    options = ["--rw=randwrite", "--bs=4k", "--iodepth=1", "--fsync=1", "--time_based", f"--runtime={seconds}"]
    with exported(volumes, volumes.create()) as export:
        yield lambda: fio(nbd("Ringfort", export.uri), 1024, [*options, *more])["IOPS"]


def flushes_by_second(volumes: Volumes, seconds: int) -> list[int]:
    with tempfile.TemporaryDirectory() as directory:
        with flushes(volumes, seconds, f"--write_lat_log={directory}/fio") as measure:
            measure()
        lines = pathlib.Path(directory, "fio_lat.1.log").read_text().splitlines()
    counts = collections.Counter(int(line.split(",")[0]) // 1000 for line in lines)
    return [counts[second] for second in range(seconds)]


@contextlib.contextmanager
def small_requests(store: Cloud, load: str, seconds: int) -> Iterator[Callable[[], float]]:
    options = ["--size", "4KiB", "--concurrency", "4", "--objects", "16", "--duration", f"{seconds}s", "--quiet"]
    command = ["bench", load, "--data", store.data, *options]
    yield lambda: float(ringfort_json(*command)["results"][0]["requests_per_second"])


def wait(seconds: int) -> float:
    time.sleep(seconds)
    return 0


def row(small: str, large: str, rounds: list[tuple[float, ...]]) -> None:
    """Prints the medians of pairs of rates, alone and together."""
    medians = [statistics.median(values) for values in zip(*rounds, strict=True)]
    pairs = zip(medians[::2], medians[1::2], strict=True)
    cells = [f"{alone:,.0f}; {both:,.0f} ({both / alone:.2f})" for alone, both in pairs]
    print(f"| {small} | {large} | " + " | ".join(cells) + " |", flush=True)


@contextlib.contextmanager
def backup(volumes: Volumes, volume: str) -> Iterator[None]:
    made = volumes.request("POST", "backups", {"backup": {"volume_id": volume}})["backup"]["id"]
    yield
    if volumes.request("GET", f"backups/{made}")["backup"]["status"] != "creating":
        print("The backup ended before the measurement did.")
    while volumes.request("GET", f"backups/{made}")["backup"]["status"] == "creating":
        time.sleep(0.2)


@contextlib.contextmanager
def rebuild(store: Cloud) -> Iterator[None]:
    """Empties one of the four devices, which the replicator then fills again."""

    def stored(device: str) -> int:
        return sum(path.stat().st_size for path in (store.data / "devices" / device / "blobs").glob("*/*"))

    store.stop()
    before = stored("d1")
    shutil.rmtree(store.data / "devices/d1")
    (store.data / "devices/d1").mkdir()
    store.start()
    deadline = time.monotonic() + 60
    # A few new objects arrive before the rebuild begins.
    while stored("d1") < before // 50:
        if time.monotonic() > deadline:
            raise RuntimeError("the rebuild does not begin")
        time.sleep(0.1)
    yield
    print(f"The rebuild had copied {stored('d1') / before:.0%} when the measurement ended.")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="check in a minute that it works")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--transfers-only", action="store_true", help="leave out merging, the backup and the rebuild")
    parser.add_argument("--merging-only", action="store_true", help="measure only a volume's flushes while it merges")
    options = parser.parse_args()
    seconds, rounds, mebibytes = (1, 1, 64) if options.quick else (4, options.rounds, 2048)
    with contextlib.ExitStack() as stack:
        store = Cloud()
        stack.callback(store.remove)
        volumes = Volumes(store.start(), store.cloud_port)
        volumes.request("PUT", f"os-quota-sets/{volumes.project}", {"quota_set": {"volumes": -1}})
        transfers = Transfers(store)
        flush = functools.partial(flushes, volumes, seconds)
        put, get = (functools.partial(small_requests, store, load, seconds) for load in ("put", "get"))
        print("| Small requests | Beside | A second: alone; together | Transfers' MB/s: alone; together |")
        print("|---|---|--:|--:|")
        for name, small, method in (
            ("A volume's flushes", flush, "PUT"),
            ("4 KiB PUTs", put, "PUT"),
            ("4 KiB GETs", get, "PUT"),
            ("4 KiB GETs", get, "GET"),
        ):
            if options.merging_only:
                break
            results: list[tuple[float, ...]] = []
            for _ in range(rounds):
                with small() as measure:
                    small_alone = measure()
                _, large_alone = transfers.beside(method, functools.partial(wait, seconds))
                with small() as measure:
                    small_both, large_both = transfers.beside(method, measure)
                results.append((small_alone, small_both, large_alone, large_both))
            row(name, f"Four 16 MiB {method}s", results)
        if options.transfers_only:
            return
        # Long enough for the volume to merge its small batches several times.
        rates = flushes_by_second(volumes, 15 * seconds)
        first = statistics.mean(rates[:seconds])
        row("A volume's flushes", "Its own merging", [(first, statistics.mean(rates))])
        row("The same", "Its best second; its worst", [(max(rates), min(rates))])
        if options.merging_only:
            return
        full = volumes.create(-(-mebibytes // 1024))
        with exported(volumes, full) as export:
            fio(nbd("Ringfort", export.uri), mebibytes, ["--rw=write", "--bs=4M", "--refill_buffers", "--end_fsync=1"])
        for name, work in (("A backup", backup(volumes, full)), ("A disk's rebuild", rebuild(store))):
            with flush() as measure:
                alone = measure()
            with flush() as measure, work:
                row("A volume's flushes", name, [(alone, measure())])


if __name__ == "__main__":
    main()
