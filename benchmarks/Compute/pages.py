"""`pages.py PROGRAM...`: the CPU time of a detailed page of 1,000 servers and of 1,000 ports, build by build.

Each has its own cloud on libvirt's test driver. The servers are copies of a real row.
"""

import contextlib
import pathlib
import sqlite3
import statistics
import sys
import uuid
from typing import Any

from api import COUNT, copy_row, cpu_seconds

from harness import ringfort  # isort: skip
from harness.compute_api import ComputeAPI, ComputeCloud  # isort: skip

ROUNDS, REQUESTS = 5, 5
PAGES = {"servers": "servers/detail", "ports": "/networking/v2.0/ports"}


def fill(store: Any) -> Any:
    """Returns a member who has the servers and the ports."""
    admin = ComputeAPI(store, store.cloud_port)
    user = admin.new_user()
    admin("PUT", f"/networking/v2.0/quotas/{user.project}", {"quota": {"port": -1}})
    network = user.neutron("network")["id"]
    user.neutron("subnet", network_id=network, cidr="10.0.0.0/16", ip_version=4)
    server = user.boot(admin.public_image(), networks=[{"uuid": network}], metadata={"role": "web"})
    for _ in range(COUNT // 100):
        user("POST", PAGES["ports"], {"ports": [{"network_id": network}] * 100})
    with contextlib.closing(sqlite3.connect(store.data / "cloud/compute.db", timeout=60)) as database:
        database.row_factory = sqlite3.Row
        copies = [{"id": str(uuid.uuid4()), "number": 10_000 + number, "host": None} for number in range(COUNT - 1)]
        copy_row(database, "server", server, copies)
    return user


def milliseconds(user: Any, pid: int, name: str) -> float:
    before = cpu_seconds(pid)
    for _ in range(REQUESTS):
        assert len(user("GET", PAGES[name])[name]) == COUNT
    return (cpu_seconds(pid) - before) / REQUESTS * 1000


def main() -> None:
    clouds = {}
    with contextlib.ExitStack() as stack:
        for program in sys.argv[1:] or sys.exit(__doc__):
            ringfort.BINARY = ComputeCloud.binary = pathlib.Path(program).resolve()
            store = ComputeCloud().start()
            stack.callback(store.remove)
            clouds[program] = fill(store), store.process.pid
        for name in PAGES:
            rounds = [[milliseconds(user, pid, name) for user, pid in clouds.values()] for _ in range(ROUNDS)]
            for program, times in zip(clouds, zip(*rounds, strict=True), strict=True):
                print(f"{COUNT} {name}: {statistics.median(times):.0f} ms of CPU with {program}")


if __name__ == "__main__":
    main()
