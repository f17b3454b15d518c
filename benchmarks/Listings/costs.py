"""Compares listing pages in one run: folders beside writers with folders alone, and versions with keys."""

import argparse
import contextlib
import http.client
import itertools
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor

import boto3
import botocore.config

BINARY = os.environ.get("RINGFORT", str(pathlib.Path(__file__).resolve().parents[2] / ".build/release/ringfort"))
PAGE = 1_000
WRITERS = 16


class Store:
    """A node with three replicas. It is written through the Swift API, which needs no signatures."""

    def __init__(self, process: subprocess.Popen[str], data: pathlib.Path) -> None:
        assert process.stdout
        ready = process.stdout.readline()
        if not ready.startswith("ready"):
            sys.exit("the store did not start")
        self.pid, self.url = process.pid, urllib.parse.urlsplit(ready.split()[1])
        values = dict(re.findall(r"(\w+)='?([^'\n]*)", (data / "credentials.env").read_text()))
        self.s3 = boto3.client(
            "s3",
            endpoint_url=self.url.geturl(),
            region_name="us-east-1",
            aws_access_key_id=values["AWS_ACCESS_KEY_ID"],
            aws_secret_access_key=values["AWS_SECRET_ACCESS_KEY"],
            config=botocore.config.Config(signature_version="s3v4"),
        )
        with contextlib.closing(self.connect()) as connection:
            login = {"X-Auth-User": values["ST_USER"], "X-Auth-Key": values["ST_KEY"]}
            connection.request("GET", "/auth/v1.0", headers=login)
            headers = connection.getresponse().headers
        self.token, self.account = headers["X-Auth-Token"], urllib.parse.urlsplit(headers["X-Storage-Url"]).path

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.url.netloc, timeout=60)

    def put(self, bucket: str, names: Iterable[str]) -> None:
        with contextlib.closing(self.connect()) as connection:
            for name in names:
                connection.request("PUT", f"{self.account}/{bucket}/{name}", b"x", {"X-Auth-Token": self.token})
                response = connection.getresponse()
                response.read()
                if response.status != 201:
                    raise RuntimeError(f"PUT {name}: {response.status}")

    def fill(self, bucket: str, names: list[str]) -> None:
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda writer: self.put(bucket, names[writer::WRITERS]), range(WRITERS)))

    @contextlib.contextmanager
    def writing(self, bucket: str, folders: int) -> Iterator[None]:
        """Writes into all folders. Each name is the first of its folder, so replicas disagree as much as they can."""
        stop = threading.Event()

        def write(writer: int) -> None:
            numbers = itertools.takewhile(lambda _: not stop.is_set(), itertools.count(writer, WRITERS))
            self.put(bucket, (f"day-{n % folders:04d}/{10**19 - time.time_ns()}" for n in numbers))

        with ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(write, writer) for writer in range(WRITERS)]
            try:
                yield
            finally:
                stop.set()
            for writer in writers:
                writer.result()

    def cpu_seconds(self) -> float:
        threads = pathlib.Path(f"/proc/{self.pid}/task").glob("*/schedstat")
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e9

    def pages(self, count: int, operation: str, element: str, entries: int, **parameters: str) -> tuple[float, float]:
        """The median latency of a page, and the node's CPU time for each, in ms."""
        target = self.s3.generate_presigned_url(operation, Params=parameters).removeprefix(self.url.geturl())
        latencies, cpu = [], self.cpu_seconds()
        with contextlib.closing(self.connect()) as connection:
            for _ in range(count):
                start = time.perf_counter()
                connection.request("GET", target)
                body = connection.getresponse().read()
                latencies.append(time.perf_counter() - start)
                if body.count(f"<{element}>".encode()) != entries:
                    raise RuntimeError(f"{operation} did not list {entries} entries: {body[:300]!r}")
        return statistics.median(latencies) * 1e3, (self.cpu_seconds() - cpu) / count * 1e3


def measure(store: Store, folders: int, names: int, rounds: int, pages: int) -> None:
    for bucket in "keys", "versions", "folders", "other":
        store.s3.create_bucket(Bucket=bucket)
    store.s3.put_bucket_versioning(Bucket="versions", VersioningConfiguration={"Status": "Enabled"})
    for bucket in "keys", "versions":
        store.fill(bucket, [f"photos/{n:08d}.jpg" for n in range(PAGE + 10)])
    store.fill("folders", [f"day-{n % folders:04d}/x{n:08d}" for n in range(folders * names)])
    keys, current, versions = [], [], []
    alone: list[float] = []
    beside: list[float] = []
    for _ in range(rounds):
        keys.append(store.pages(pages, "list_objects_v2", "Contents", PAGE, Bucket="keys")[1])
        current.append(store.pages(pages, "list_objects_v2", "Contents", PAGE, Bucket="versions")[1])
        versions.append(store.pages(pages, "list_object_versions", "Version", PAGE, Bucket="versions")[1])
    for _ in range(rounds):
        # Both sides have the same load on the node.
        for bucket, results in ("other", alone), ("folders", beside):
            with store.writing(bucket, folders):
                page = store.pages(pages, "list_objects_v2", "CommonPrefixes", folders, Bucket="folders", Delimiter="/")
            results.append(page[0])
    for title, base, other in (
        (f"CPU time of {PAGE:,} unversioned keys, and of as many versions", keys, versions),
        (f"CPU time of {PAGE:,} keys of a versioned bucket, and of their versions", current, versions),
        (f"Latency of {folders:,} folders with writers in another bucket, and in the folders", alone, beside),
    ):
        first, second = statistics.median(base), statistics.median(other)
        print(f"{title}: {first:.2f} ms, {second:.2f} ms, ratio {second / first:.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--folders", type=int, default=200, help="at most 1,000 (200)")
    parser.add_argument("--names", type=int, default=500, help="in each folder (500)")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--pages", type=int, default=50, help="of each kind in a round (50)")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="ringfort-listings-", dir="/var/tmp") as state:
        data = pathlib.Path(state) / "data"
        command = [BINARY, "up", "--data", str(data), "--devices", "3", "--port", "0", "--storage-port", "0"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
            try:
                measure(Store(process, data), options.folders, options.names, options.rounds, options.pages)
            finally:
                process.terminate()


if __name__ == "__main__":
    main()
