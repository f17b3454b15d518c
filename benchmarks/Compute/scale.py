"""Compares a create, a page and an idle minute in a cloud of 1,000 hosts and 20,000 servers with one a tenth as large.

Both clouds run at once on libvirt's test driver and are measured in turn. All hosts but one, and their servers, are
copies of real rows, so the idle minute is that of one node: other hosts' agents do not run.
"""

import contextlib
import pathlib
import sqlite3
import statistics
import sys
import time
import uuid
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from api import copy_row, cpu_seconds  # noqa: E402
from harness.compute_api import ComputeAPI, ComputeCloud  # noqa: E402

HOSTS = (100, 1000)
SERVERS_PER_HOST = 20
PAGE = 100
SAMPLES = 20


class Filled:
    """A cloud with many hosts and servers, of which the real host has the most room."""

    def __init__(self, store: Any, hosts: int) -> None:
        self.pid: int = store.process.pid
        self.servers = hosts * SERVERS_PER_HOST
        self.api: Any = ComputeAPI(store, store.cloud_port)
        self.api("PUT", f"os-quota-sets/{self.api.project}", {"quota_set": {"instances": -1, "cores": -1, "ram": -1}})
        self.image: str = self.api.public_image()
        server = self.api.boot(self.image)
        own = self.api("GET", "os-hypervisors")["hypervisors"][0]["id"]
        host_rows = [self.provider(number) for number in range(hosts - 1)]
        server_rows = [
            {"id": str(uuid.uuid4()), "number": 10_000 + number, "host": f"host{number % (hosts - 1)}"}
            # Each project has 100 servers.
            | {"project_id": f"project{number // 100}", "created_at": number}
            for number in range(self.servers - 1)
        ]
        with contextlib.closing(sqlite3.connect(store.data / "cloud/compute.db", timeout=60)) as database:
            database.row_factory = sqlite3.Row
            copy_row(database, "compute_host", own, host_rows)
            copy_row(database, "server", server, server_rows)

    def provider(self, number: int) -> dict[str, Any]:
        name = f"host{number}"
        provider = self.api("POST", "/placement/resource_providers", {"name": name})["uuid"]
        inventories = {"VCPU": {"total": 64}, "MEMORY_MB": {"total": 1 << 16}}
        body = {"inventories": inventories, "resource_provider_generation": 0}
        self.api("PUT", f"/placement/resource_providers/{provider}/inventories", body)
        return {"id": provider, "name": name, "node_id": name, "number": 10 + number, "updated_at": 1 << 62}

    def create(self) -> None:
        self.api.boot(self.image)

    def page(self) -> None:
        assert len(self.api("GET", f"servers/detail?all_tenants=1&limit={PAGE}")["servers"]) == PAGE


def report(name: str, costs: list[float]) -> None:
    print(f"{name}: {costs[0] * 1000:.3f} and {costs[1] * 1000:.3f} ms of CPU, {costs[1] / costs[0]:.2f} times as much")


def compare(clouds: list[Filled]) -> None:
    for name, work in (("A create", Filled.create), (f"A page of {PAGE} among all projects", Filled.page)):
        costs: list[list[float]] = [[] for _ in clouds]
        for _ in range(SAMPLES):
            for cloud, samples in zip(clouds, costs, strict=True):
                before = cpu_seconds(cloud.pid)
                work(cloud)
                samples.append(cpu_seconds(cloud.pid) - before)
        # The mean, because the kernel counts in steps of 10 ms. The first sample fills the caches.
        report(name, [statistics.mean(samples[1:]) for samples in costs])
    starts = [cpu_seconds(cloud.pid) for cloud in clouds]
    time.sleep(60)
    idle = [(cpu_seconds(cloud.pid) - start) / cloud.servers for cloud, start in zip(clouds, starts, strict=True)]
    report("An idle minute, for each server", idle)


def main() -> None:
    with contextlib.ExitStack() as stack:
        clouds = []
        for hosts in HOSTS:
            store = ComputeCloud().start()
            stack.callback(store.remove)
            clouds.append(Filled(store, hosts))
        print(f"With {HOSTS[0]} and {HOSTS[1]} hosts of {SERVERS_PER_HOST} servers")
        compare(clouds)


if __name__ == "__main__":
    main()
