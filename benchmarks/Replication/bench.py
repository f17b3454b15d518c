"""The lag of replication between two stores on this machine, and how fast a backlog drains: `make bench-replication`.

The lag runs from a write's acknowledgement to the moment when the other site points the key at the replica. That site
records the moment itself, so that no polling disturbs it. The backlog is compared with the same uploads made directly
into a versioned bucket there.
"""

import argparse
import json
import os
import pathlib
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from datetime import datetime

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.remotes import Site, add_remote, replicate, rule, versioned
from harness.ringfort import Client, call, ringfort

CLIENTS = 32
TIMEOUT_SECONDS = 600


def upload(clients: list[Client], bucket: str, count: int, size: int, rate: float | None = None) -> dict[str, float]:
    """Returns when each write was acknowledged."""
    body, began = os.urandom(size), time.time()
    acknowledged = {}

    def work(first: int) -> None:
        for number in range(first, count, CLIENTS):
            if rate:
                time.sleep(max(0, began + number / rate - time.time()))
            status = clients[first]("PUT", f"/{bucket}/{number:08}", body).status
            if status != 201:
                sys.exit(f"an upload failed with {status}")
            acknowledged[f"{number:08}"] = time.time()

    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(work, range(CLIENTS)))
    return acknowledged


def arrivals(client: Client, bucket: str, count: int) -> dict[str, float]:
    """Waits for so many keys. A Swift listing has the time at which each was written at this site."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    # The last key first, because a count of a bucket that is being written reads all its rows.
    while (
        client("HEAD", f"/{bucket}/{count - 1:08}").status != 200
        or int(client("HEAD", f"/{bucket}").headers["X-Container-Object-Count"]) < count
    ):
        if time.monotonic() > deadline:
            sys.exit("the backlog does not drain")
        time.sleep(0.2)
    found: dict[str, float] = {}
    while rows := json.loads(client("GET", f"/{bucket}?format=json&marker={max(found, default='')}").body):
        found |= {row["name"]: datetime.fromisoformat(row["last_modified"] + "Z").timestamp() for row in rows}
    return found


def per_second(times: dict[str, float]) -> float:
    return (len(times) - 1) / (max(times.values()) - min(times.values()))


def connect(here: Site, there: Site, bucket: str) -> None:
    """The worker notices a new rule within 5 seconds, and then scans the bucket."""
    versioned(there.s3, bucket)
    replicate(versioned(here.s3, bucket), rule("other", bucket))
    time.sleep(8)


def log_records(*sites: Site) -> int:
    lines = (line for site in sites for line in call(site.port, "GET", "/metrics").body.decode().splitlines())
    return sum(int(float(line.split()[-1])) for line in lines if line.startswith("ringfort_device_committed_records"))


def cpu_seconds(site: Site) -> float:
    assert site.process
    fields = pathlib.Path(f"/proc/{site.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure_lag(here: Site, there: Site, rate: int, seconds: int) -> None:
    clients = [here.client() for _ in range(CLIENTS)]
    connect(here, there, "lag")
    written = upload(clients, "lag", rate * seconds, 4096, rate)
    lags = [arrived - written[key] for key, arrived in arrivals(there.client(), "lag", len(written)).items()]
    median, slow = statistics.median(lags), statistics.quantiles(lags, n=100)[-1]
    print(f"4 KiB at {per_second(written):.0f} writes/s: lag {median:.3f} s (p50), {slow:.3f} s (p99)")


def measure_drain(here: Site, there: Site, count: int, size: int) -> None:
    bucket = f"backlog-{size}"
    versioned(there.s3, f"direct-{size}")
    began = cpu_seconds(there)
    direct = per_second(upload([there.client() for _ in range(CLIENTS)], f"direct-{size}", count, size))
    direct_cpu = cpu_seconds(there) - began
    connect(here, there, bucket)
    ringfort("workers", "pause", "bucket-replication", "--data", here.data)
    before = log_records(here, there)
    upload([here.client() for _ in range(CLIENTS)], bucket, count, size)
    used = [cpu_seconds(site) for site in (here, there)]
    ringfort("workers", "resume", "bucket-replication", "--data", here.data)
    drained = per_second(arrivals(there.client(), bucket, count))
    sender, receiver = ((cpu_seconds(site) - old) / direct_cpu for site, old in zip((here, there), used, strict=True))
    print(f"{size >> 10} KiB: the backlog drains at {drained:.0f}/s, {drained / direct:.0%} of {direct:.0f} uploads/s")
    print(f"    {(log_records(here, there) - before) / count:.0f} log records for each object, at both sites")
    print(f"    CPU time, of a direct upload's: {sender:.1f} at the sender, {receiver:.1f} at the receiver")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rate", type=int, default=500, help="writes a second while the lag is measured")
    parser.add_argument("--seconds", type=int, default=30)
    parser.add_argument("--backlog", type=int, default=10_000, help="objects of 4 KiB; a twentieth as many of 1 MiB")
    options = parser.parse_args()
    with ExitStack() as stack:
        here, there = (Site(stack.callback, every=None) for _ in range(2))
        add_remote(here, "other", there)
        measure_lag(here, there, options.rate, options.seconds)
        measure_drain(here, there, options.backlog, 4096)
        measure_drain(here, there, max(2, options.backlog // 20), 1 << 20)


if __name__ == "__main__":
    main()
