"""Measures metering: measures taken per second, the time to read a month, and bytes per point at rest."""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import random
import sqlite3
import statistics
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.metering_api import MeteringAPI, MeteringCloud  # noqa: E402
from harness.waiting import eventually  # noqa: E402

START = 1_700_006_400
# A month at the five minutes of the policy `low`, in batches of a day.
DAYS, PER_DAY = 30, 288
METRICS_PER_REQUEST = 20
CLIENTS = 2
READS = 20


def requests(metrics: list[str]) -> list[str]:
    """Request bodies in the order of time. Each metric is a random walk with two decimals."""
    chance, levels, bodies = random.Random(1), dict.fromkeys(metrics, 50.0), []
    for day in range(DAYS):
        batch: dict[str, list[dict[str, float]]] = {metric: [] for metric in metrics}
        for metric in metrics:
            for step in range(day * PER_DAY, (day + 1) * PER_DAY):
                levels[metric] = round(levels[metric] + chance.uniform(-5, 5), 2)
                batch[metric].append({"timestamp": START + step * 300, "value": levels[metric]})
        bodies.append(json.dumps(batch))
    return bodies


def measure(cloud: Any, count: int) -> None:
    api: Any = MeteringAPI(cloud, cloud.cloud_port)
    metrics = [api.metric("low") for _ in range(count)]
    groups = [requests(metrics[first : first + METRICS_PER_REQUEST]) for first in range(0, count, METRICS_PER_REQUEST)]
    total, began = count * DAYS * PER_DAY, time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(lambda bodies: [api("POST", "/metric/v1/batch/metrics/measures", one) for one in bodies], groups))
    print(f"{total / (time.monotonic() - began):,.0f} measures/s accepted ({total:,} in all)")
    eventually(lambda: not api("GET", "/metric/v1/status")["storage"]["summary"]["metrics"], "all is archived", 600)
    print(f"{total / (time.monotonic() - began):,.0f} measures/s including archiving")

    if len(api.read(metrics[0])) != DAYS * PER_DAY:
        raise SystemExit("measures are missing")
    times = []
    for _ in range(READS):
        began = time.monotonic()
        api.send("GET", f"/metric/v1/metric/{metrics[0]}/measures")
        times.append(time.monotonic() - began)
    print(f"{statistics.median(times) * 1000:.1f} ms to read a month ({DAYS * PER_DAY} points, median of {READS})")

    with contextlib.closing(sqlite3.connect(cloud.data / "cloud/metering.db")) as database:
        (size,) = database.execute("SELECT (SELECT sum(size) FROM chunk) + sum(length(points)) FROM batch").fetchone()
    print(f"{size / total:.2f} bytes per point with its six aggregates, before replication")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--metrics", type=int, default=120, help="how many metrics get a month of measures")
    count = parser.parse_args().metrics
    cloud: Any = MeteringCloud()
    try:
        measure(cloud.start(), count)
    finally:
        cloud.remove()


if __name__ == "__main__":
    main()
