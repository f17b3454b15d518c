"""Cuts the power of the machine that has the database's primary, in a cloud of three, and times the recovery.

The machine also has a guest and the virtual IP. A second guest on another machine writes to its volume and is pinged.
--outside repeats the rounds with a broker, Vault, LDAP, mail and a backup target that are dead, and then hung.
"""

import argparse
import contextlib
import pathlib
import statistics
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import isolation  # noqa: E402
from harness.broker import Broker  # noqa: E402
from harness.machine_clients import APIWriter, Counter, Pinger, S3Writer  # noqa: E402
from harness.machine_cloud import MachineCloud  # noqa: E402
from harness.machines import wait_until  # noqa: E402
from harness.outside_services import OutsideServices  # noqa: E402
from harness.ringfort import free_port  # noqa: E402

IDLE_SECONDS = 30
# Where the machines reach this process.
SWITCH = "10.0.0.254"
OUTAGES = (
    "S3 stalls",
    "the surviving guest's disk stalls",
    "the surviving guest's floating IP is silent",
    "the API takes no changes",
    "the lost guest boots elsewhere after",
)


def give_virtual_ip(cloud: Any, machine: Any) -> None:
    """The keepalived of a holder gives the address up when it ends, and the node starts it again."""
    while (holders := cloud.holders_of_virtual_ip()) != [machine]:
        for other in cloud.machines if holders else ():
            if other is not machine:
                other.run("sh", "-c", "pkill -o keepalived || true")
        time.sleep(4)


def cut_power(cloud: Any, lost: Any, survivor: Any, outside: Any = None, state: str = "up") -> list[float]:
    machine = cloud.machine(cloud.primary())
    others = [one for one in cloud.machines if one is not machine]
    lost.move_to(machine)
    survivor.move_to(others[0])
    give_virtual_ip(cloud, machine)
    if outside:
        outside.set(state)
    with APIWriter(cloud) as api, S3Writer(cloud) as s3, Pinger(survivor) as pings, Counter(survivor) as counter:
        began = time.monotonic()
        machine.power_off()
        wait_until(lambda: sum(one.run("ps", "-eo", "comm").count("qemu-system") for one in others) == 2, "it boots")
        booted = time.monotonic() - began
        for client in (api, s3, pings, counter):
            client.wait_for_success()
        times = [s3.longest_pause(began), counter.longest_stall(), pings.longest_pause(began), api.longest_pause(began)]
    lost.wait_until_active(away_from=machine)
    lost.shell("true")
    if outside:
        outside.set("up")
    machine.power_on()
    cloud.wait_until_healthy()
    return [*times, booted]


def report_memory(cloud: Any) -> None:
    """Of the primary, which has the database's connections. libvirt and Open vSwitch count too."""
    time.sleep(IDLE_SECONDS)
    sizes = cloud.machine(cloud.primary()).memory()
    parts = ", ".join(
        f"{name} {size:.0f}" for name, size in sorted(sizes.items(), key=lambda item: -item[1]) if size >= 5
    )
    print(f"an idle control node: {sum(sizes.values()):.0f} MiB PSS: {parts}", flush=True)


def compare_outages(cloud: Any, guests: Any, plain: list[list[float]]) -> None:
    """Compares the time until the lost guest boots with that while no outside service is set. The target is 1.2."""
    with contextlib.ExitStack() as cleanups:
        broker = Broker(cloud.scratch, free_port())
        cleanups.callback(broker.stop)
        outside = OutsideServices(cleanups.callback, cloud.machines[0].ringfort, cloud, broker, cloud.scratch, SWITCH)
        usual = statistics.median(times[-1] for times in plain)
        for state in ("dead", "hung"):
            seconds = statistics.median(cut_power(cloud, guests[0], guests[1], outside, state)[-1] for _ in plain)
            print(f"outside services {state}: {seconds:.1f} s, {seconds / usual:.2f} times {usual:.1f} s", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--outside", action="store_true")
    options = parser.parse_args()
    isolation.enter()
    cloud = MachineCloud()
    try:
        cloud.grow()
        report_memory(cloud)
        guests = cloud.launch("lost", cloud.machines[0]), cloud.launch("survivor", cloud.machines[1])
        rounds = [cut_power(cloud, *guests) for _ in range(options.rounds)]
        if options.outside:
            compare_outages(cloud, guests, rounds)
    finally:
        cloud.remove()
    for name, times in zip(OUTAGES, zip(*rounds, strict=True), strict=True):
        print(f"{name}: {statistics.median(times):.1f} s (longest {max(times):.1f} s)")


if __name__ == "__main__":
    main()
