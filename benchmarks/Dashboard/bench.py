"""Times the server list and a folder in the dashboard and in Horizon, on one cloud: `make bench-dashboard`."""

import argparse
import io
import pathlib
import statistics
import sys
import tarfile
import time
from collections.abc import Callable

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))

from harness.compute_api import SIMULATED_HOST, ComputeAPI  # noqa: E402
from harness.dashboard_client import Cloud, Visitor  # noqa: E402
from harness.horizon import Horizon  # noqa: E402
from harness.ringfort import call  # noqa: E402

FOLDER_SIZE = 10_000
SERVERS_AT_ONCE = 25


def add_servers(api: ComputeAPI, count: int) -> None:
    api("PUT", f"os-quota-sets/{api.project}", {"quota_set": {"instances": -1, "cores": -1, "ram": -1}})
    api("PUT", f"/networking/v2.0/quotas/{api.project}", {"quota": {"port": -1}})
    provider = api("GET", "/placement/resource_providers")["resource_providers"][0]["uuid"]
    path = f"/placement/resource_providers/{provider}/inventories/VCPU"
    api("PUT", path, {**api("GET", path), "allocation_ratio": 1000.0})
    image, flavor, networks = api.public_image(name="base"), api.flavor(), [{"uuid": api.network(cidr="10.1.0.0/16")}]
    for start in range(0, count, SERVERS_AT_ONCE):
        servers = [
            api.launch(image, name=f"server-{number}", flavorRef=flavor, networks=networks)
            for number in range(start, min(start + SERVERS_AT_ONCE, count))
        ]
        for server in servers:
            api.settle(server)


def add_objects(cloud: Cloud, api: ComputeAPI, count: int) -> None:
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for number in range(FOLDER_SIZE):
            tar.addfile(tarfile.TarInfo(f"object-{number:05}"))
    headers = {"X-Auth-Token": api.token}
    call(cloud.port, "PUT", "/v1/AUTH_admin/big", None, headers)
    for folder in range(count // FOLDER_SIZE):
        path = f"/v1/AUTH_admin/big/folder-{folder}?extract-archive=tar"
        response = call(cloud.port, "PUT", path, archive.getvalue(), headers, timeout=600)
        assert f"Number Files Created: {FOLDER_SIZE}" in response.body.decode(), response.body


def milliseconds(fetch: Callable[[], str], expected: str, runs: int) -> float:
    """The median, after one run to warm up."""
    times = []
    for _ in range(runs + 1):
        began = time.monotonic()
        page = fetch()
        times.append(time.monotonic() - began)
        assert expected in page, page[:2000]
    return statistics.median(times[1:]) * 1000


def first_page_bytes(visitor: Visitor) -> int:
    page = visitor.get("")
    urls = {(node["src"] or node["href"]).split("#")[0] for node in page.all("link", "script", "img", "use")}
    return len(page.body) + sum(len(visitor.send("GET", url).body) for url in urls)


def compare(cloud: Cloud, horizon: Horizon, runs: int) -> None:
    visitor = cloud.visitor()
    cookie = {"Cookie": "; ".join(f"{name}={value}" for name, value in visitor.cookies.items())}
    objects = "/api/swift/containers/big/objects/"
    for title, expected, ours, theirs in (
        ("Server list", "server-", "servers", "/project/instances/"),
        ("Folder", "object-00001", "objects?id=big/folder-0/", f"{objects}?path=folder-0/"),
        ("Top of the bucket", "folder-0", "objects?id=big/", objects),
    ):

        def fetch(path: str = ours) -> str:
            return str(call(cloud.cloud_port, "GET", f"/dashboard/{path}", None, cookie).body.decode())

        def fetch_horizon(path: str = theirs) -> str:
            return str(horizon.send(path))

        own, other = milliseconds(fetch, expected, runs), milliseconds(fetch_horizon, expected, runs)
        print(f"{title:18} {own:7.1f} ms; Horizon {other:7.1f} ms, {other / own:.1f} times as long", flush=True)
    print(f"First page with all its files: {first_page_bytes(visitor) / 1000:.0f} KB")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--servers", type=int, default=1000)
    parser.add_argument("--objects", type=int, default=1_000_000, help=f"a multiple of {FOLDER_SIZE}")
    parser.add_argument("--runs", type=int, default=9)
    options = parser.parse_args()
    cloud = Cloud(prefix=SIMULATED_HOST)
    try:
        api = ComputeAPI(cloud.start(), cloud.cloud_port)
        while not api("GET", "os-hypervisors")["hypervisors"]:
            time.sleep(0.5)
        add_servers(api, options.servers)
        add_objects(cloud, api, options.objects)
        print(f"{options.servers:,} servers, {options.objects:,} objects", flush=True)
        horizon = Horizon(cloud)
        try:
            compare(cloud, horizon.sign_in(), options.runs)
        finally:
            horizon.stop()
    finally:
        cloud.remove()


if __name__ == "__main__":
    main()
