"""Measures the time from a create request to ACTIVE, beside `virsh create` of the same domain. Needs root.

The host runs in a network namespace with no route out. The images are raw: a boot sector that halts, and random bytes.
"""

import argparse
import http.client
import json
import os
import pathlib
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import isolation  # noqa: E402
from harness.guests import GuestAPI, GuestCloud, boot_sector  # noqa: E402

MIB = 1 << 20


def upload(api: Any, mebibytes: int) -> str:
    def contents() -> Iterator[bytes]:
        yield boot_sector("booted").ljust(MIB, b"\0")
        for _ in range(mebibytes - 1):
            yield os.urandom(MIB)

    image: str = api("POST", "/image/v2/images", {"disk_format": "raw", "container_format": "bare"})["id"]
    connection = http.client.HTTPConnection("127.0.0.1", api.port, timeout=1800)
    headers = {"X-Auth-Token": api.token, "Content-Type": "application/octet-stream"}
    connection.request("PUT", f"/image/v2/images/{image}/file", contents(), headers)
    if connection.getresponse().status != 204:
        sys.exit("The image could not be uploaded.")
    connection.close()
    return image


def create(api: Any, image: str, fields: dict[str, Any]) -> tuple[str, float]:
    began = time.monotonic()
    server = api.launch(image, **fields)
    while (shown := api.server(server))["status"] == "BUILD":
        time.sleep(max(0.02, (time.monotonic() - began) / 100))
    if shown["status"] != "ACTIVE":
        sys.exit(json.dumps(shown))
    return server, time.monotonic() - began


def virsh_seconds(api: Any, server: str, samples: int) -> float:
    """Starts the server's own domain again. Its export and tap stay, because the node is stopped meanwhile."""
    data = api.node.data
    virsh = ["virsh", "-q", "-c", f"qemu+unix:///system?socket={data}/hypervisor/run/libvirt-sock"]
    xml = subprocess.check_output([*virsh, "dumpxml", "--inactive", server], text=True)
    # With the node stopped, the export could serve no read, and the guest could not be ended.
    disk = data / "hypervisor/lib/ringfort" / server / "disk.raw"
    disk.write_bytes(boot_sector("booted").ljust(MIB, b"\0"))
    source = f"<source file='/var/lib/libvirt/ringfort/{server}/disk.raw'/>"
    xml = re.sub(r"<source protocol='nbd'.*?</source>", source, xml, flags=re.S).replace("'network'", "'file'")
    (data.parent / "domain.xml").write_text(xml.replace(" cache='none'", ""))
    api.wait_for_console(server, "booted")
    api.node.stop()
    times = []
    for _ in range(samples):
        subprocess.run([*virsh, "destroy", server], check=True, stdout=subprocess.DEVNULL)
        began = time.monotonic()
        subprocess.run([*virsh, "create", data.parent / "domain.xml"], check=True, stdout=subprocess.DEVNULL)
        times.append(time.monotonic() - began)
    return statistics.median(times)


def measure(cloud: Any, sizes: list[int], samples: int) -> None:
    api: Any = GuestAPI(cloud.start(), cloud.cloud_port)
    fields = {"flavorRef": api.flavor(ram=128, disk=max(sizes) // 1024 + 1), "networks": [{"uuid": api.network()}]}
    for mebibytes in sizes:
        image, times = upload(api, mebibytes), []
        for _ in range(samples + 1):
            server, seconds = create(api, image, fields)
            times.append(seconds)
            api.remove(server)
        later = statistics.median(times[1:])
        print(f"Request to ACTIVE, {mebibytes} MiB image: {later:.2f} s; the first time {times[0]:.2f} s", flush=True)
    print(f"virsh create of the same domain: {virsh_seconds(api, create(api, image, fields)[0], samples):.2f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mebibytes", type=int, nargs="+", default=[100, 5120], help="the sizes of the images")
    parser.add_argument("--samples", type=int, default=5, help="of which the median is taken")
    options = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("Real guests need root.")
    isolation.enter()
    cloud: Any = GuestCloud()
    try:
        measure(cloud, options.mebibytes, options.samples)
    finally:
        cloud.remove()


if __name__ == "__main__":
    main()
