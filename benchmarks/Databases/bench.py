"""Measures database instances in real guests: the first query, the pause for a backup, and new replicas. Needs root.

The host runs in a network namespace with no route out.
"""

import argparse
import json
import os
import pathlib
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import isolation  # noqa: E402
from harness.cloud_client import load_openstack  # noqa: E402
from harness.database_guests import DatabaseCloud, MariaDB, PostgreSQL, Redis, Writer  # noqa: E402
from harness.guests import BOOT_SECONDS  # noqa: E402
from harness.ringfort import call  # noqa: E402
from harness.waiting import eventually  # noqa: E402

ENGINES: dict[str, Any] = {engine.name: engine for engine in (PostgreSQL, MariaDB, Redis)}


def boot_by_hand(cloud: Any, engine: Any) -> tuple[float, float]:
    """Boots a server with the same image and a new volume. Returns the seconds until its agent and engine answer."""
    api = cloud.api
    versions = cloud.trove("GET", "mgmt/datastore-versions")["versions"]
    image = next(version["image"] for version in versions if version["datastore_name"] == engine.name)
    volume, token = api.new_volume(), api.new_user("service", ("admin", api.project)).token
    headers = {"X-Auth-Token": token, "X-Service-Token": token, "Content-Type": "application/json"}
    disks = [
        {"source_type": "image", "destination_type": "local", "uuid": image, "boot_index": 0},
        {"source_type": "volume", "destination_type": "volume", "uuid": volume},
    ]
    began = time.monotonic()
    fields = {"flavorRef": cloud.flavors[engine], "networks": [{"uuid": cloud.network}]}
    server = api.launch(image, block_device_mapping_v2=disks, **fields)

    def send(method: str, **arguments: Any) -> Any:
        body = json.dumps({"request": {"id": method, "method": method, "arguments": arguments}, "seconds": 20})
        response = call(api.port, "POST", f"/compute/v2.1/servers/{server}/guest-channel", body, headers)
        return json.loads(response.body).get("response", {})

    eventually(lambda: "result" in send("prepare", volume_id=volume, source="empty"), "the agent answers", BOOT_SECONDS)
    booted = time.monotonic() - began
    eventually(lambda: send("status").get("result", {}).get("state") == "running", "the engine answers", BOOT_SECONDS)
    seconds = time.monotonic() - began
    api.remove(server)
    return booted, seconds


def measure(cloud: Any, engine: Any, sizes: list[int]) -> None:
    # The first server of an image also converts it to a volume.
    (_, first), (booted, by_hand) = boot_by_hand(cloud, engine), boot_by_hand(cloud, engine)
    print(f"{engine.name}: by hand, the agent answers after {booted:.1f} s", flush=True)
    print(f"{engine.name}: by hand, the engine answers after {by_hand:.1f} s; the first time {first:.1f} s", flush=True)

    began = time.monotonic()
    primary = cloud.settle(cloud.begin(engine, size=max(sizes) * 2 // 1024 + 1))
    client = cloud.client(engine, primary).wait()
    seconds = time.monotonic() - began
    print(f"{engine.name}: request to first query {seconds:.1f} s, {seconds - by_hand:+.1f} s", flush=True)

    client(engine.schema)
    writer = Writer(client, 0).wait_for(100)
    cloud.back_up(primary)
    writer.wait_for(100).stop()
    print(f"{engine.name}: longest pause between commits during a backup {writer.longest_pause():.2f} s", flush=True)

    loaded = 0
    for mebibytes in sorted(sizes):
        if client.add_mebibytes(mebibytes - loaded, seconds=3600) is None:
            sys.exit(f"The data could not be loaded: {client.error[-500:]}")
        loaded = mebibytes
        cloud.settle(primary)
        began = time.monotonic()
        replica = cloud.settle(cloud.begin(engine, "--replica-of", primary))
        cloud.client(engine, replica).wait()
        print(f"{engine.name}: a replica of {mebibytes} MiB in {time.monotonic() - began:.1f} s", flush=True)
        cloud.delete(replica)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--engine", choices=ENGINES, default="postgresql", help="Redis holds at most 100 MiB here")
    parser.add_argument("--mebibytes", type=int, nargs="+", default=[100, 2048], help="the data of each replica")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("Real guests need root.")
    isolation.enter()
    load_openstack()
    cloud: Any = DatabaseCloud()
    try:
        cloud.open(ENGINES[options.engine])
        measure(cloud, ENGINES[options.engine], options.mebibytes)
    finally:
        cloud.remove()


if __name__ == "__main__":
    main()
