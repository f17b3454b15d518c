"""Measures an HTTP load balancer on a real OVN, in a network namespace with no route out. Needs root.

The baseline is the same HAProxy, set up by hand on a port of the same network. Samples of the two alternate.
"""

import pathlib
import re
import statistics
import subprocess
import sys
import time
from contextlib import ExitStack
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import isolation  # noqa: E402
from harness.balanced import get  # noqa: E402
from harness.network_api import NetworkAPI  # noqa: E402
from harness.network_hosts import Guest, Hypervisor  # noqa: E402
from networking.test_network_proxies import listener_of, pool_of, processes_of  # noqa: E402

SAMPLES = 7
PREAMBLE = "global\n nbthread 2\n maxconn 2000\ndefaults\n mode http\n"
TIMEOUTS = " timeout client 50s\n timeout server 50s\n timeout connect 5s\n"


def start_haproxy(guest: Any, line: str, directory: pathlib.Path, stack: ExitStack) -> None:
    path = directory / f"{guest.name}.cfg"
    path.write_text(f"{PREAMBLE}{TIMEOUTS}listen web\n bind :80\n {line}\n")
    process = stack.enter_context(subprocess.Popen([*guest.prefix, "haproxy", "-db", "-q", "-f", path]))
    stack.callback(process.terminate)


def first_response(api: Any, subnet: dict[str, Any], client: Any, member: Any) -> tuple[float, dict[str, Any]]:
    began = time.monotonic()
    listener = listener_of(pool_of({"address": member.address, "protocol_port": 80}))
    balancer: dict[str, Any] = api.create("loadbalancer", vip_subnet_id=subnet["id"], listeners=[listener])
    while not get(client, balancer["vip_address"], timeout=0.05):
        if time.monotonic() - began > 60:
            raise TimeoutError("the load balancer does not respond")
        time.sleep(0.01)
    return time.monotonic() - began, balancer


def mebibytes(process: int, kind: str) -> float:
    found = re.search(rf"^{kind}:\s*(\d+)", pathlib.Path(f"/proc/{process}/smaps_rollup").read_text(), re.M)
    return int(found[1]) / 1024 if found else 0


def rate(client: Any, address: str) -> float:
    output = client.run("wrk", "-t1", "-c16", "-d3s", f"http://{address}/").stdout
    if "Non-2xx" in output or "Socket errors" in output:
        raise RuntimeError(output)
    return float(output.split("Requests/sec:")[1].split()[0])


def main() -> None:
    isolation.enter()
    with ExitStack() as stack:
        node = Hypervisor()
        stack.callback(node.remove)
        api = NetworkAPI(node.start(), node.cloud_port)
        subnet, groups = api.subnet("10.0.0.0/24"), api.open_group()
        client, member = (Guest(node, api, subnet, security_groups=groups) for _ in range(2))
        by_hand = Guest(node, api, subnet, port_security_enabled=False)
        start_haproxy(member, "http-request return status 200 content-type text/plain string ok", node.scratch, stack)
        start_haproxy(by_hand, f"server member {member.address}:80", node.scratch, stack)
        times = []
        for sample in range(SAMPLES):
            # Hosts ask every second, so the requests are spread over that second.
            time.sleep(1 + sample / SAMPLES)
            seconds, balancer = first_response(api, subnet, client, member)
            times.append(seconds)
        print(f"first response: median {statistics.median(times):.2f} s, at most {max(times):.2f} s")
        (process,) = processes_of(balancer)
        print(f"idle: {mebibytes(process, 'Rss'):.1f} MiB resident, {mebibytes(process, 'Anonymous'):.1f} MiB its own")
        pairs = [(rate(client, balancer["vip_address"]), rate(client, by_hand.address)) for _ in range(SAMPLES)]
        ours, theirs = (statistics.median(side) for side in zip(*pairs, strict=True))
        ratio = statistics.median(one / other for one, other in pairs)
        print(f"requests a second: {ours:.0f}, by hand {theirs:.0f}, median ratio {ratio:.2f}")


if __name__ == "__main__":
    main()
