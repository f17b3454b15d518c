"""The store with a hung disk, with large buckets, on modelled hard disks and with a large map. Prints JSON lines."""

import argparse
import contextlib
import hashlib
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "Tests/Integration"))
from harness.ringfort import BINARY, Store, call, ringfort  # noqa: E402

Figures = dict[str, Any]
SEEKS_PER_SECOND, BYTES_PER_SECOND = 125, 200e6
# `load.lua` names object n after n * STRIDE % PRIME.
STRIDE, PRIME = 7919, 99_999_989
SMALL_STORE, BODY_BYTES = 100_000, 16


class Node:
    """One node whose disks can be told to hang or to behave like hard disks, unless it is `plain`.

    A plain node has the machine's own disk, and one replica.
    """

    def __init__(self, store: Store, disks: int, plain: bool) -> None:
        self.store, self.disks, self.models = store, disks, store.scratch / "models"
        self.models.mkdir()
        if plain:
            os.environ.pop("RINGFORT_TEST_DISKS", None)
            store.arguments += ["--replicas", "1"]
        else:
            os.environ["RINGFORT_TEST_DISKS"] = str(self.models)
        store.arguments += ["--devices", str(disks)]
        store.start()
        self.runs = 0
        self.client = store.client()
        self.client("PUT", "/c")

    def become(self, mode: str, *numbers: int) -> None:
        for number in numbers or range(1, self.disks + 1):
            (self.models / f"d{number}").write_text(mode)

    def load(self, method: str, seconds: int, clients: int = 32, size: int = 8, names: int = 0) -> Figures:
        """Uses the same `names` in every run, or else new ones."""
        self.runs += 1
        output = self.wrk(method, seconds, clients, "" if names else f"-{self.runs}", size, names or 10**7)
        result: Figures = json.loads(output.partition("@@")[2])
        return result | {"rate": result["requests"] / result["seconds"]}

    def each(self, method: str, numbers: range) -> int:
        """Sends one PUT or DELETE for each of these objects, and fails unless all succeed."""
        output = self.wrk(method, 600, 64, "", BODY_BYTES, len(numbers), numbers.start)
        if "@@complete" not in output:
            sys.exit(f"bench-scale: {method} of {numbers} failed: {output}")
        return len(numbers)

    def wrk(self, method: str, seconds: int, clients: int, *arguments: str | int) -> str:
        command = ["wrk", "-t1", f"-c{clients}", f"-d{seconds}s", "--timeout", "30s", "-s", str(HERE / "load.lua")]
        command += [f"http://127.0.0.1:{self.store.port}", "--", method, "/v1/AUTH_admin/c", self.client.token]
        return subprocess.run([*command, *map(str, arguments)], stdout=subprocess.PIPE, text=True, check=False).stdout

    def fill(self, names: int, size: int) -> None:
        seconds = 4
        while self.load("PUT", seconds, size=size, names=names)["requests"] < names + 64:
            seconds *= 2

    def series(self, pattern: str) -> list[float]:
        text = call(self.store.port, "GET", "/metrics").body.decode()
        return [float(value) for value in re.findall(rf"^{pattern}\S* (\S+)$", text, re.M)]

    def metric(self, pattern: str) -> float:
        return sum(self.series(pattern))

    def moved_rows(self) -> float:
        return self.metric('ringfort_worker_done_total{worker="sharder"')

    def cpu_per_request(self, work: Callable[[], float]) -> float:
        """In microseconds. `work` returns its number of requests."""
        before = self.metric("process_cpu_seconds_total")
        requests = work()
        return (self.metric("process_cpu_seconds_total") - before) / requests * 1e6

    def wait_until_idle(self) -> None:
        while self.cpu_per_request(lambda: subprocess.run(["sleep", "12"], check=True).returncode + 12) > 150_000:
            pass


@contextlib.contextmanager
def node(disks: int, plain: bool = False) -> Iterator[Node]:
    store = Store()
    try:
        yield Node(store, disks, plain)
    finally:
        store.kill()
        store.remove()


def hung(_: argparse.Namespace) -> Figures:
    with node(6) as one:
        one.load("PUT", 2, size=4096)
        healthy = one.load("PUT", 5, size=4096)
        one.become("hang", 6)
        first, later = one.load("PUT", 5, size=4096), one.load("PUT", 5, size=4096)
        return {"failed": first["failed"] + later["failed"], "rate_of_healthy": later["rate"] / healthy["rate"]}


def costs(one: Node) -> Figures:
    def pages() -> float:
        client = one.store.client()
        for number in range(300):
            client("GET", f"/c?format=json&limit=1000&marker={number * 7919 * 41 % 10**8:08}")
        return 300

    one.wait_until_idle()
    return {
        "get_us": one.cpu_per_request(lambda: float(one.load("GET", 3, names=10_000)["requests"])),
        "page_us": one.cpu_per_request(pages),
        "put_us": one.cpu_per_request(lambda: float(one.load("PUT", 3)["requests"])),
    }


def bucket(options: argparse.Namespace) -> Figures:
    with node(4) as one:
        one.fill(10_000, 8)
        found: Figures = {}
        written = 0
        p99: dict[bool, list[float]] = {False: [], True: []}
        for objects in (options.objects // 10, options.objects):
            while written < objects:
                moved = one.moved_rows()
                result = one.load("PUT", 2)
                written += result["requests"]
                p99[one.moved_rows() > moved].append(result["p99_ms"])
                found["failed"] = found.get("failed", 0) + result["failed"]
            found[str(objects)] = costs(one)
        return found | {
            "p99_ms": statistics.median(p99[False]),
            "p99_ms_during_a_split": statistics.median(p99[True] or [0]),
        }


def check_listing(one: Node, count: int) -> None:
    """Names that ascend, belong to numbers below `count`, and are `count` in all, are exactly those written."""
    client, inverse = one.store.client(), pow(STRIDE, -1, PRIME)
    etag = hashlib.md5(b"x" * BODY_BYTES).hexdigest()
    marker, listed = "", 0
    while rows := json.loads(client("GET", f"/c?format=json&limit=10000&marker={marker}").body):
        for row in rows:
            name = row["name"]
            is_written = len(name) == 8 and int(name) < PRIME and int(name) * inverse % PRIME < count
            if name <= marker or not is_written or (row["bytes"], row["hash"]) != (BODY_BYTES, etag):
                sys.exit(f"bench-scale: the listing has {row} after {marker!r}")
            marker = name
        listed += len(rows)
    if listed != count:
        sys.exit(f"bench-scale: the listing has {listed} of {count} objects")


def request_cost(one: Node, count: int, method: str, turn: int) -> float:
    def work() -> float:
        if method != "GET":
            first = turn * count // 5
            return one.each(method, range(first, first + 10_000))
        result = one.load("GET", 3, names=count)
        if result["failed"]:
            sys.exit(f"bench-scale: {result['failed']} GETs among {count} objects failed")
        return float(result["requests"])

    return one.cpu_per_request(work)


def huge(options: argparse.Namespace) -> Figures:
    """The CPU time of requests in one huge bucket and in a small store, in turns. Also checks both listings."""
    with node(4, plain=True) as small, node(4, plain=True) as large:
        stores = [(small, SMALL_STORE), (large, options.huge_objects)]
        for one, count in stores:
            for first in range(0, count, 500_000):
                end = min(first + 500_000, count)
                one.each("PUT", range(first, end))
                print(f"{end:,} of {count:,} objects written", file=sys.stderr, flush=True)
        # The large node would go on replacing tables and compacting for long, and that is not the requests' cost.
        workers = ["auditor", "table-replicator", "sharder", *(f"compactor-d{number}" for number in range(1, 5))]
        ringfort("workers", "pause", *workers, "--data", large.store.data)
        for one, count in stores:
            check_listing(one, count)
        large.wait_until_idle()
        found: Figures = {"objects": options.huge_objects, "listing": "as written"}
        for method in ("GET", "PUT", "DELETE"):
            turns = [[request_cost(one, count, method, turn) for one, count in stores] for turn in range(5)]
            found[method] = {
                "small_us": statistics.median(few for few, _ in turns),
                "huge_us": statistics.median(many for _, many in turns),
                "ratio": statistics.median(many / few for few, many in turns),
            }
        return found


def spread(_: argparse.Namespace) -> Figures:
    rates = {}
    for disks in (6, 48):
        with node(disks) as one:
            one.become("hdd")
            # Long enough for a busy bucket to be split twice.
            one.load("PUT", 35, clients=8 * disks, size=65_536)
            rates[disks] = one.load("PUT", 10, clients=8 * disks, size=65_536)["rate"]
    return {"rates": rates, "ratio": rates[48] / rates[6]}


def ascending(options: argparse.Namespace) -> Figures:
    """For each 5 s of ascending keys on 48 disks: the mean disk's records against those of the busiest."""
    with node(48) as one:
        shares, puts = [], 0
        first = before = one.series("ringfort_device_committed_records")
        for _ in range(options.windows):
            result = json.loads(one.wrk("PUT", 5, 64, "ascending", 1, 1).partition("@@")[2])
            if result["failed"]:
                sys.exit(f"bench-scale: {result['failed']} PUTs failed")
            puts += result["requests"]
            after = one.series("ringfort_device_committed_records")
            each = [new - old for old, new in zip(before, after, strict=True)]
            shares.append(round(statistics.mean(each) / max(each), 2))
            before = after
        return {"puts": puts, "shares": shares, "records_per_replica": (sum(before) - sum(first)) / puts / 3}


def cold(_: argparse.Namespace) -> Figures:
    with node(36) as one:
        one.fill(60_000, 16_384)
        one.store.stop()
        one.store.start()
        one.client = one.store.client()
        one.become("hdd")
        result = one.load("GET", 4, clients=288, names=60_000)
        return {"failed": result["failed"], "rate_of_seeks": result["rate"] / (36 * SEEKS_PER_SECOND)}


def large_map(_: argparse.Namespace) -> Figures:
    command = [os.path.join(os.path.dirname(BINARY), "ringfort-bench"), "--large-map"]
    figures: Figures = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
    return figures


PARTS = {part.__name__: part for part in (hung, bucket, huge, spread, ascending, cold, large_map)}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    usual = [name for name in PARTS if name != "huge"]
    parser.add_argument("--only", nargs="+", choices=PARTS, default=usual, help="`huge` runs only if it is named")
    parser.add_argument("--huge-objects", type=int, default=30_000_000, help="each takes about 1 KB of the disk")
    parser.add_argument("--objects", type=int, default=10_000_000, help="in the large bucket")
    parser.add_argument("--windows", type=int, default=48, help="of 5 s, with ascending keys")
    arguments = parser.parse_args()
    if not SMALL_STORE <= arguments.huge_objects <= PRIME:
        parser.error(f"--huge-objects must be from {SMALL_STORE} to {PRIME}")
    for name in arguments.only:
        print(json.dumps({name: PARTS[name](arguments)}), flush=True)
