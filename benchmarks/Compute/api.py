"""Measures the compute API on libvirt's test driver: memory, parallel creates, long lists and scheduling.

The 1,000 servers and the 1,000 hosts are copies of real rows; the hosts' resource providers are made through the API.
`--quick` takes 3 samples instead of 20.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import sqlite3
import statistics
import sys
import time
import uuid
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.compute_api import ComputeAPI, ComputeCloud  # noqa: E402

COUNT = 1000
PARALLEL = 100
SAMPLES = 3 if "--quick" in sys.argv else 20


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def copy_row(database: sqlite3.Connection, table: str, original: str, changes: list[dict[str, Any]]) -> None:
    row = dict(database.execute(f"SELECT * FROM {table} WHERE id = ?", [original]).fetchone())
    marks = ", ".join(f":{name}" for name in row)
    database.executemany(f"INSERT INTO {table} VALUES ({marks})", [row | change for change in changes])
    database.commit()


def parallel_creates(api: Any, image: str) -> None:
    """The simulated host has room for 63 of these servers."""
    flavor, began = api.flavor(ram=4096), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(PARALLEL) as pool:
        servers = list(pool.map(lambda _: api.launch(image, flavorRef=flavor), range(PARALLEL)))
    active = sum(api.settle(server, None)["status"] == "ACTIVE" for server in servers)
    (host,) = api("GET", "os-hypervisors/detail")["hypervisors"]
    if not 0 <= host["free_ram_mb"] < 4096:
        sys.exit(f"The host should be exactly full: {host}")
    print(f"{PARALLEL} parallel creates: {active} active and no overcommit, in {time.monotonic() - began:.1f} s")
    for server in servers:
        api.remove(server)


def long_list(api: Any, image: str, database: sqlite3.Connection, pid: int) -> None:
    user = api.new_user()
    server = user.boot(image, networks=[{"uuid": user.network()}], metadata={"role": "web"})
    # Without a host, so that no agent starts guests for them.
    copies = [{"id": str(uuid.uuid4()), "number": 10_000 + number, "host": None} for number in range(COUNT - 1)]
    copy_row(database, "server", server, copies)
    before = cpu_seconds(pid)
    for _ in range(SAMPLES):
        assert len(user("GET", "servers/detail")["servers"]) == COUNT
    print(f"A detailed page of {COUNT} servers: {(cpu_seconds(pid) - before) / SAMPLES * 1000:.0f} ms of CPU")


def scheduling(api: Any, image: str, database: sqlite3.Connection) -> None:
    copies = []
    inventories = {"VCPU": {"total": 64}, "MEMORY_MB": {"total": 1 << 18}}
    for number in range(COUNT - 1):
        provider = api("POST", "/placement/resource_providers", {"name": f"host{number}"})["uuid"]
        body = {"inventories": inventories, "resource_provider_generation": 0}
        api("PUT", f"/placement/resource_providers/{provider}/inventories", body)
        copies.append({"id": provider, "name": f"host{number}", "number": 10 + number, "updated_at": 1 << 62})
    copy_row(database, "compute_host", api("GET", "os-hypervisors")["hypervisors"][0]["id"], copies)
    database.executescript("""
        CREATE TABLE scheduled (microseconds INTEGER);
        CREATE TRIGGER scheduled AFTER UPDATE OF host ON server WHEN old.host IS NULL AND new.host IS NOT NULL
        BEGIN INSERT INTO scheduled VALUES (new.updated_at - new.created_at); END;""")
    # The volume exceeds the quota, so each create ends after scheduling and never calls one of the copied hosts.
    disks = [{"source_type": "blank", "destination_type": "volume", "volume_size": 5000}]
    for _ in range(SAMPLES):
        api.settle(api.launch(image, block_device_mapping_v2=disks), "ERROR")
    median = statistics.median(row[0] for row in database.execute("SELECT microseconds FROM scheduled"))
    print(f"From recording a server to recording its host, among {COUNT} hosts: {median / 1000:.0f} ms")


def main() -> None:
    store = ComputeCloud().start()
    try:
        print(f"The idle process: {store.resident_mib()} MiB")
        api = ComputeAPI(store, store.cloud_port)
        api("PUT", f"os-quota-sets/{api.project}", {"quota_set": {"instances": -1, "cores": -1, "ram": -1}})
        image = api.public_image()
        parallel_creates(api, image)
        with contextlib.closing(sqlite3.connect(store.data / "cloud/compute.db", timeout=60)) as database:
            database.row_factory = sqlite3.Row
            long_list(api, image, database, store.process.pid)
            scheduling(api, image, database)
    finally:
        store.remove()


if __name__ == "__main__":
    main()
