"""A node's CPU time for each request, with and without the audit log: `make bench-audit`."""

import argparse
import http.client
import json
import pathlib
import statistics
import sys
import time
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))

from harness.ringfort import ringfort  # noqa: E402
from harness.cloud import Cloud  # noqa: E402

Load = tuple[int, Callable[[int], int]]


def loads(cloud: Cloud) -> dict[str, Load]:
    """For each load, the number of requests in a round, and a function that makes one and returns its status."""
    swift, api = cloud.client(), http.client.HTTPConnection("127.0.0.1", cloud.cloud_port)
    token = cloud.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})

    def send(path: str, body: object) -> int:
        api.request("POST", path, json.dumps(body), {"X-Auth-Token": token, "Content-Type": "application/json"})
        with api.getresponse() as response:
            response.read()
            return response.status

    swift("PUT", "/plain")
    swift("PUT", "/plain/o", b"x" * 4096)
    swift("PUT", "/audited", headers={"X-Container-Meta-Audit-Objects": "true"})
    swift("PUT", "/audited/o", b"x" * 4096)
    return {
        "Create a project": (60, lambda _: send("/identity/v3/projects", {"project": {"name": f"{time.time_ns()}"}})),
        "Create a volume type": (
            60,
            lambda _: send("/volume/v3/types", {"volume_type": {"name": f"{time.time_ns()}"}}),
        ),
        "Create a container": (60, lambda _: swift("PUT", f"/{time.time_ns()}").status),
        "GET of 4 KiB": (1000, lambda _: swift("GET", "/plain/o").status),
        "GET of 4 KiB, audited bucket": (1000, lambda _: swift("GET", "/audited/o").status),
    }


def microseconds(cloud: Cloud, load: Load) -> float:
    """Of all threads of the node, for one request."""
    assert cloud.process is not None
    # As clock_getcpuclockid(3) makes it.
    clock, (count, request) = ~cloud.process.pid << 3 | 2, load
    start = time.clock_gettime(clock)
    assert all(request(number) < 300 for number in range(count))
    return (time.clock_gettime(clock) - start) / count * 1e6


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=10)
    rounds = parser.parse_args().rounds
    cloud = Cloud()
    try:
        cloud.start()
        work = loads(cloud)
        times: dict[tuple[str, str], list[float]] = {(name, mode): [] for name in work for mode in ("yes", "no")}
        for number in range(rounds):
            for mode in ("yes", "no") if number % 2 else ("no", "yes"):
                ringfort("settings", "set", "--data", cloud.data, "audit.requests", mode)
                for name, load in work.items():
                    times[name, mode].append(microseconds(cloud, load))
        print(f"{'Request':30} {'Off, µs':>8} {'On, µs':>8}  Ratio: median (quartiles)")
        for name in work:
            on, off = times[name, "yes"], times[name, "no"]
            low, middle, high = statistics.quantiles([a / b for a, b in zip(on, off, strict=True)], n=4)
            print(
                f"{name:30} {statistics.median(off):8.0f} {statistics.median(on):8.0f}"
                f"  {middle:.3f} ({low:.3f} to {high:.3f})"
            )
    finally:
        cloud.remove()


if __name__ == "__main__":
    main()
