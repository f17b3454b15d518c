"""Times a stack of ports and volumes against the same calls made eight at a time: `make bench-orchestration`."""

import argparse
import concurrent.futures
import pathlib
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.network_api import NetworkAPI  # noqa: E402
from harness.stack_api import Stack, resource, template  # noqa: E402
from harness.cloud import Cloud  # noqa: E402


def directly(api: Any, network: str, count: int) -> None:
    def make(index: int) -> str:
        if index % 2:
            api.create("port", network_id=network)
            return ""
        return str(api("POST", "/volume/v3/volumes", {"volume": {"size": 1}})["volume"]["id"])

    def wait(volume: str) -> None:
        while api("GET", f"/volume/v3/volumes/{volume}")["volume"]["status"] == "creating":
            time.sleep(0.05)

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(wait, filter(None, list(pool.map(make, range(count))))))


def as_stack(api: Any, network: str, count: int) -> None:
    kinds = [resource("Cinder::Volume", size=1), resource("Neutron::Port", network=network)]
    Stack(api).create(template({f"r{index}": kinds[index % 2] for index in range(count)}))


def measure(create: Callable[[Any, str, int], None], count: int) -> float:
    """Seconds until everything is ready, on a new cloud."""
    store = Cloud().start()
    try:
        api = NetworkAPI(store, store.cloud_port)
        api("PUT", f"/volume/v3/os-quota-sets/{api.project}", {"quota_set": {"volumes": -1, "gigabytes": -1}})
        api("PUT", f"quotas/{api.project}", {"quota": {"port": -1}})
        network = api.subnet("10.0.0.0/16")["network_id"]
        began = time.monotonic()
        create(api, network, count)
        return time.monotonic() - began
    finally:
        store.remove()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("counts", nargs="*", type=int, default=[200, 2000], help="resources of a stack (%(default)s)")
    print("| Resources | Direct calls | Stack | Stack, per resource |\n|--:|--:|--:|--:|")
    for count in parser.parse_args().counts:
        direct, stack = measure(directly, count), measure(as_stack, count)
        print(f"| {count:,} | {direct:.2f} s | {stack:.2f} s | {stack / count * 1000:.1f} ms |", flush=True)


if __name__ == "__main__":
    main()
