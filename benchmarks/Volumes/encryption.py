"""Runs fio on a plain and an encrypted volume in turn, and then on volumes with QoS limits: `make bench-volumes`."""

import argparse
import contextlib
import statistics

from bench import FILL, WORKLOADS, Target, fio, nbd

# isort: split
from harness.cloud import Cloud
from harness.volume_export import Export, Volumes

LIMITS = [
    ("total_iops_sec", 500, "--rw=randrw --bs=4k --iodepth=8", "IOPS", 1),
    ("write_bytes_sec", 10_000_000, "--rw=write --bs=64k --iodepth=4", "MB/s", 1e6),
]


def make_type(volumes: Volumes, name: str) -> str:
    return str(volumes.request("POST", "types", {"volume_type": {"name": name}})["volume_type"]["id"])


def serve(volumes: Volumes, kind: str, stack: contextlib.ExitStack) -> Target:
    export = Export(volumes.node.data, volumes.create(volume_type=kind)).start()
    stack.callback(export.kill)
    return nbd(kind, export.uri)


def compare(volumes: Volumes, rounds: int, mebibytes: int) -> None:
    """Each round has new volumes, one at a time, so that neither pays for the other's compaction."""
    kinds = [make_type(volumes, "plain"), make_type(volumes, "encrypted")]
    volumes.request("POST", f"types/{kinds[1]}/encryption", {"encryption": {"provider": "luks"}})
    rates: dict[tuple[str, str], list[float]] = {}
    for number in range(rounds):
        for kind in kinds[:: -1 if number % 2 else 1]:
            with contextlib.ExitStack() as stack:
                target = serve(volumes, kind, stack)
                for workload in WORKLOADS:
                    length = [] if workload == FILL else ["--time_based", "--runtime=1"]
                    rate = fio(target, mebibytes, workload.options.split() + length)[workload.unit]
                    rates.setdefault((workload.name, kind), []).append(rate)
    print("| Workload | Plain | Encrypted | Ratio |\n|---|--:|--:|--:|")
    for workload in WORKLOADS:
        plain, encrypted = (statistics.median(rates[workload.name, kind]) for kind in kinds)
        print(f"| {workload.name}, {workload.unit} | {plain:,.0f} | {encrypted:,.0f} | {encrypted / plain:.2f} |")


def limit(volumes: Volumes) -> None:
    print("\n| QoS spec | Limit | Measured | Ratio |\n|---|--:|--:|--:|")
    for key, allowed, options, unit, scale in LIMITS:
        kind = make_type(volumes, key)
        spec = volumes.request("POST", "qos-specs", {"qos_specs": {"name": key, key: str(allowed)}})["qos_specs"]["id"]
        volumes.request("GET", f"qos-specs/{spec}/associate?vol_type_id={kind}")
        with contextlib.ExitStack() as stack:
            rate = fio(serve(volumes, kind, stack), 64, [*options.split(), "--time_based", "--runtime=4"])[unit] * scale
        print(f"| `{key}` | {allowed:,} | {rate:,.0f} | {rate / allowed:.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="one round on small volumes")
    parser.add_argument("--rounds", type=int, default=3)
    arguments, _ = parser.parse_known_args()
    cloud = Cloud().start()
    try:
        volumes = Volumes(cloud, cloud.cloud_port)
        volumes.request("PUT", f"os-quota-sets/{volumes.project}", {"quota_set": {"volumes": -1}})
        compare(volumes, *((1, 16) if arguments.quick else (arguments.rounds, 256)))
        limit(volumes)
    finally:
        cloud.remove()


if __name__ == "__main__":
    main()
