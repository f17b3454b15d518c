"""Measures networking on a real OVN, in a network namespace with no route out. Needs root.

The baseline makes the same switch port with `ovn-nbctl --wait=hv` in the same OVN. Samples of the two alternate.
"""

import argparse
import concurrent.futures
import pathlib
import statistics
import sys
import time
import uuid
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import isolation  # noqa: E402
from harness.network_api import NetworkAPI, address_of  # noqa: E402
from harness.network_hosts import Guest, Hypervisor, Namespace, run  # noqa: E402

SAMPLES = 15
PARALLEL = 200


class Probe:
    """A namespace whose device is on the bridge already, so that only the making of its port is measured."""

    def __init__(self, node: Any, target: str) -> None:
        self.node, self.target, self.space, self.number = node, target, Namespace("probe"), 0
        run("ip", "netns", "add", "probe")
        run("ip", "link", "add", "probe", "up", "type", "veth", "peer", "eth0", "netns", "probe")
        self.space.run("ethtool", "-K", "eth0", "tx", "off")
        self.switch("add-port", "br-int", "probe")

    def switch(self, *command: str) -> None:
        run("ovs-vsctl", f"--db={self.node.socket('db')}", *command)

    def first_packet(self, create: Callable[[str, str, Callable[[str], None]], None]) -> float:
        """`create` gets a MAC address, an IP address, and what plugs a port by its name."""
        self.number += 1
        mac, address = f"02:00:00:00:00:{self.number:02x}", f"10.0.200.{self.number}"
        for line in ("address flush dev eth0", f"link set eth0 address {mac} up", f"address add {address}/16 dev eth0"):
            self.space.ip(line)
        self.space.run("sysctl", "-qw", "net.ipv4.neigh.eth0.retrans_time_ms=10")
        self.node.northbound("--wait=hv", "sync")
        began = time.monotonic()
        create(
            mac,
            address,
            lambda port: self.switch("--no-wait", "set", "interface", "probe", f"external_ids:iface-id={port}"),
        )
        while not self.space.ask(self.target, 53, udp=True, timeout=0.005):
            if time.monotonic() - began > 120:
                raise TimeoutError("no packet has arrived")
        return time.monotonic() - began


def first_packets(node: Any, api: Any, subnet: dict[str, Any]) -> None:
    target = Guest(node, api, subnet, port_security_enabled=False)
    target.serve(53, udp=True)
    probe, network = Probe(node, target.address), subnet["network_id"]
    group = "pg_" + api("GET", "security-groups?name=default")["security_groups"][0]["id"].replace("-", "_")

    def through_api(mac: str, address: str, plug: Callable[[str], None]) -> None:
        plug(api.port_on(subnet, mac_address=mac, fixed_ips=[{"ip_address": address}])["id"])

    def by_hand(mac: str, address: str, plug: Callable[[str], None]) -> None:
        name, addresses = "port-" + uuid.uuid4().hex, f'"{mac} {address}"'
        plug(name)
        command = ["--id=@p", "create", "logical_switch_port", f"name={name}"]
        command += [f"addresses={addresses}", f"port_security={addresses}"]
        for table, row in (
            ("logical_switch", f"neutron-{network}"),
            ("port_group", group),
            ("port_group", "ringfort_drop"),
        ):
            command += ["--", "add", table, row, "ports", "@p"]
        node.northbound("--wait=hv", "--", *command)

    samples = [(probe.first_packet(through_api), probe.first_packet(by_hand)) for _ in range(SAMPLES)]
    ours, baseline = (statistics.median(column) * 1000 for column in zip(*samples, strict=True))
    print(f"new port to first packet: {ours:.0f} ms, ovn-nbctl {baseline:.0f} ms, ratio {ours / baseline:.2f}")


def parallel_creates(api: Any) -> None:
    subnet = api.subnet("10.1.0.0/24")
    with concurrent.futures.ThreadPoolExecutor(PARALLEL) as pool:
        addresses = set(pool.map(lambda _: address_of(api.port_on(subnet)), range(PARALLEL)))
    print(f"{PARALLEL} parallel creates: {len(addresses)} different addresses")


def cpu_seconds(pid: int) -> float:
    return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


class Scale:
    """A cloud with a number of ports on one network and in one security group."""

    def __init__(self, node: Any, ports: int) -> None:
        self.node, self.api = node, NetworkAPI(node, node.cloud_port)
        self.api("PUT", "quotas/admin", {"quota": {"port": -1, "security_group_rule": -1}})
        self.subnet, self.group = self.api.subnet("10.0.0.0/16"), self.api.create("security_group")
        self.port, self.rules = {"network_id": self.subnet["network_id"], "security_groups": [self.group["id"]]}, 0
        for _ in range(ports // 100):
            self.api("POST", "ports", {"ports": [self.port] * 100})
        self.settle()

    def settle(self) -> None:
        while self.node.count("networks", "pending"):
            time.sleep(0.02)
        self.node.northbound("--wait=sb", "sync")

    def request(self, name: str) -> None:
        if name == "new port":
            self.api.create("port", **self.port)
        elif name == "new rule":
            self.rules += 1
            self.api.allow(self.group, protocol="tcp", port_range_min=self.rules, port_range_max=self.rules)
        else:
            self.api("GET", "ports?limit=100")

    def measure(self, name: str) -> tuple[float, float, float]:
        """The time of the request, the node's CPU time until OVN has the change, and the time until then."""
        cpu, began = cpu_seconds(self.node.process.pid), time.monotonic()
        self.request(name)
        elapsed = time.monotonic() - began
        while self.node.count("networks", "pending"):
            time.sleep(0.002)
        cpu = cpu_seconds(self.node.process.pid) - cpu
        self.settle()
        return elapsed, cpu, time.monotonic() - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ports", type=int, default=5000, help="compared with a tenth as many (%(default)s)")
    count = parser.parse_args().ports
    isolation.enter()
    node = Hypervisor()
    try:
        api = NetworkAPI(node.start(), node.cloud_port)
        first_packets(node, api, api.subnet("10.0.0.0/16"))
        parallel_creates(api)
    finally:
        node.remove()
    small, large = Hypervisor(), Hypervisor()
    run("ip", "netns", "add", "large")
    try:
        clouds = [Scale(small.start(), count // 10)]
        with Namespace("large").entered():
            Namespace().ip("link set lo up")
            clouds.append(Scale(large.start(), count))
        for name in ("new port", "new rule", "page of 100 ports"):
            samples = []
            for _ in range(SAMPLES):
                with Namespace("large").entered():
                    second = clouds[1].measure(name)
                samples.append(clouds[0].measure(name) + second)
            medians = [statistics.median(column) * 1000 for column in zip(*samples, strict=True)]
            for index, what in enumerate(("request", "CPU of ringfort", "until ovn-northd is done")):
                few, many = medians[index], medians[index + 3]
                print(
                    f"{name}, {what}: {few:.1f} ms at {count // 10}, {many:.1f} ms at {count}, ratio {many / few:.2f}"
                )
    finally:
        small.remove()
        with Namespace("large").entered():
            large.remove()


if __name__ == "__main__":
    main()
