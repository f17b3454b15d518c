"""Grows a cloud by real hypervisor processes with simulated guests, and measures what idle ones cost. Needs root.

All processes run on this machine, in a network namespace with no route out. Each hypervisor has one server,
but no switch and no disks, so the reports of network agents are not in the figures.
"""

import argparse
import pathlib
import subprocess
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import isolation  # noqa: E402
from harness.control_nodes import ControlTestCase  # noqa: E402

TICKS_PER_SECOND = 100
# Connections that a burst has opened close meanwhile.
SETTLING_SECONDS = 20


def cpu_seconds(cloud: Any) -> float:
    """Of the control nodes and all their descendants, also of those that have ended."""
    total, processes = 0, [str(node.process.pid) for node in cloud.nodes[:3]]
    marker = "/run/ringfort-control/"
    listed = subprocess.run(
        ["pgrep", "--ns", processes[0], "--nslist", "net", "-f", f"{marker}|^postgres: "], capture_output=True
    )
    for process in processes + listed.stdout.decode().split():
        try:
            fields = pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
        except OSError:
            continue
        total += sum(map(int, fields[11:15]))
    return total / TICKS_PER_SECOND


def measure(cloud: Any, seconds: int) -> tuple[float, int]:
    """The share of one core that the control nodes use, and the database's connections."""
    time.sleep(SETTLING_SECONDS)
    before, began = cpu_seconds(cloud), time.monotonic()
    time.sleep(seconds)
    share = (cpu_seconds(cloud) - before) / (time.monotonic() - began)
    return share, int(cloud.sql("SELECT count(*) FROM pg_stat_activity WHERE datname = 'cloud'"))


def run(cloud: Any, sizes: list[int], seconds: int) -> None:
    for name in ("two", "three"):
        cloud.add(name)
    api = cloud.api(cloud.nodes[0])
    api("PUT", f"os-quota-sets/{api.project}", {"quota_set": {"instances": -1, "cores": -1, "ram": -1}})
    image = api.public_image()
    for node in cloud.nodes:
        api.boot(image, host=node.name)
    # The first nodes' work after their start would count as the cost of an idle cloud.
    time.sleep(60)
    base, connections = measure(cloud, seconds)
    print(f"3 hosts: the control nodes use {base:.0%} of a core; {connections} connections", flush=True)
    for size in sizes:
        while len(cloud.nodes) < size:
            api.boot(image, host=cloud.add(f"host-{len(cloud.nodes) + 1}").name)
        share, connections = measure(cloud, seconds)
        up = sum(one["state"] == "up" for one in api("GET", "os-hypervisors")["hypervisors"])
        each = (share - base) / (size - 3) * 1000
        print(
            f"{size} hosts, {up} up: {share:.0%} of a core, {each:.1f} ms a second for each further host;",
            f"{connections} connections",
            flush=True,
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--hosts", type=int, nargs="+", default=[20], help="the sizes; 100 need over two cores")
    parser.add_argument("--seconds", type=int, default=60, help="of each measurement")
    options = parser.parse_args()
    isolation.enter()
    cloud: Any = ControlTestCase()
    try:
        cloud.setUp()
        run(cloud, options.hosts, options.seconds)
    finally:
        # Those that are left would keep trying to reach those that have stopped.
        for node in getattr(cloud, "nodes", [])[3:]:
            node.kill()
        cloud.doCleanups()


if __name__ == "__main__":
    main()
