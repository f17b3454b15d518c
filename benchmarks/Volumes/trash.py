"""Times the restore of a server from the trash, with 20 GiB on its root disk against 1 GiB. The target is 1.2.

The guest is simulated, so its boot is not in the times. Each is that of `ringfort trash restore`, to an active server.
"""

import argparse
import statistics
from typing import Any

from bench import FILL, fio, nbd
from protection import Server, timed

# isort: split
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.ringfort import ringfort


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="only check that it works")
    quick = parser.parse_args().quick
    sizes, rounds = ((8, 160), 3) if quick else ((1024, 20480), 15)
    cloud: Any = ComputeCloud()
    try:
        api: Any = ComputeAPI(cloud.start(), cloud.cloud_port)
        servers = [Server(api, mebibytes, is_root=True) for mebibytes in sizes]
        for server, mebibytes in zip(servers, sizes, strict=True):
            with server.export() as export:
                fio(nbd("Ringfort", export.uri), mebibytes, FILL.options.split())
        times: dict[str, list[float]] = {server.id: [] for server in servers}
        for server in servers * rounds:
            api.remove(server.id)
            times[server.id].append(timed(ringfort, "trash", "restore", server.id, "--data", cloud.data))
            assert [disk["id"] for disk in api.local_disks(server.id)] == [server.volume]
    finally:
        cloud.remove()
    small, large = (statistics.median(times[server.id]) for server in servers)
    print(f"Restore with {sizes[0]} MiB written: {small:.2f} s. With {sizes[1]} MiB: {large:.2f} s")
    print(f"Ratio: {large / small:.2f}")


if __name__ == "__main__":
    main()
