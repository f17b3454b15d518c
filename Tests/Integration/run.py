"""Runs test files, several at a time because they mostly wait. `run.py test_api`, or all of them.

A file's output is shown only if one of its tests fails.
"""

import argparse
import concurrent.futures
import os
import pathlib
import queue
import subprocess
import sys
import tempfile
import time

from mode import IS_FULL, SEED

HERE = pathlib.Path(__file__).parent
# Only in `make test-all`, or when named. `make test` must stay under 30 minutes.
FULL_ONLY = (
    "test_torture", "test_systemd", "test_guest_databases", "test_network_hosts", "test_cloud_broker", "test_cloud_events",
    "test_cloud_cluster", "test_cloud_nodes", "test_cloud_commands", "test_federation", "test_s3_commands",
    "test_s3_notifications", "test_s3_races", "test_users", "test_policies", "test_gone_clients", "test_outbound",
    "test_dashboard_buckets", "test_dashboard_tasks",
    "test_bench", "test_volume_nodes", "test_dashboard_servers", "test_machines", "test_machine_faults",
    "test_network_packets", "test_disks", "test_reaper", "test_sync", "test_machine_upgrade", "test_systemd_machines",
    "test_guest_snapshots", "test_cloud_locks", "test_network_proxies", "test_network_proxy_hosts",
    "test_s3_remote_faults", "test_s3_remote_minio", "test_s3_remote_nodes",
    "test_tool_examples", "test_join", "test_volume_export", "test_erasure", "test_encryption", "test_compute_hosts",
    "test_rebalance", "test_settings", "test_operations", "test_s3_classes", "test_simulation_membership",
    "test_manual_cloud", "test_manual_proxy",
    "test_ldap", "test_iam_web_identity", "test_cloud_postgresql", "test_server_snapshots", "test_image_stores",
    "test_tombstones", "test_replication", "test_compute_networks", "test_stack_types", "test_s3_clients",
    "test_backup", "test_cluster_settings", "test_expiry", "test_image_cache", "test_kubernetes", "test_compression",
    "test_stack_servers", "test_cloud_restore", "test_s3_remotes", "test_stopped", "test_tls", "test_options",
    "test_admin", "test_client", "test_alarms", "test_package", "test_launch", "test_s3_lifecycle", "test_placement",
    "test_network_reconciler", "test_secrets", "test_audit", "test_compute_hardware",
)  # fmt: skip
# They keep every core busy or measure response times.
ALONE = ("test_torture", "test_machine", "test_systemd_machines", *(("test_guest_databases", "test_stopped") if IS_FULL else ()))
# The long ones begin first, in this order. A name also stands for the files whose names begin with it.
LONG = (
    "test_guest", "test_database", "test_network", "test_compute", "test_dashboard", "test_join", "test_manual",
    "test_erasure", "test_server",
    "test_simulation", "test_identity", "test_cloud", "test_users", "test_disks", "test_reaper", "test_policies",
    "test_encryption", "test_images", "test_s3_notifications", "test_s3_races", "test_gone_clients", "test_volume",
    "test_stack", "test_metering", "test_tls", "test_package", "test_rebalance", "test_sync", "test_operations",
    "test_s3_clients", "test_settings", "test_backup", "test_outbound", "test_s3_commands", "test_messaging",
    "test_s3_classes", "test_s3_requests", "test_replication", "test_s3_uploads", "test_expiry", "test_hostile",
    "test_admin", "test_image_stores", "test_client", "test_large_objects", "test_s3_lifecycle", "test_alarms",
    "test_durability", "test_stopped", "test_buffer_budget", "test_tombstones", "test_versions", "test_tools",
)  # fmt: skip
# The parts of `make test-all`. A file belongs to the first one with a name that its own begins with.
PARTS = {
    "torture": ("test_torture",),
    "manual": ("test_manual_",),
    "tools": ("test_tool_examples", "test_s3_remote_minio"),
    "packages": ("test_systemd",),
    "failover": ("test_machine_faults",),
    "cloud-upgrade": ("test_machine_upgrade",),
    "machines": ("test_machines",),
    "engines": ("test_guest_databases",),
    "guests": (
        "test_guest", "test_libvirt", "test_stack_guests", "test_network_hosts", "test_network_packets",
        "test_network_machine", "test_network_prox",
    ),
    "cloud": (
        "test_alarms", "test_cloud", "test_compute", "test_dashboard", "test_database", "test_federation",
        "test_identity", "test_image", "test_kubernetes", "test_launch", "test_messaging", "test_metering", "test_network",
        "test_placement", "test_released", "test_secrets", "test_server", "test_stack", "test_volume",
        "test_ldap",
    ),
    "s3": ("test_s3", "test_iam"),
    "cluster": (
        "test_admin", "test_audit", "test_cluster", "test_disks", "test_durability", "test_encryption", "test_erasure",
        "test_join", "test_manual", "test_operations", "test_policies", "test_reaper", "test_rebalance",
        "test_replication", "test_simulation", "test_stopped", "test_tombstones", "test_upgrade", "test_users",
    ),
    "store": ("test_",),
}  # fmt: skip
# What `make build-tests` has built.
PROGRAM = HERE.resolve().parents[1] / (".build/release/ringfort" if IS_FULL else ".build/check/release/ringfort")
FIRST_PORT, END_PORT = 12_000, 32_000


def run(name, port_ranges):
    """Runs a file or a test in a process of its own. Returns how many tests passed, failed and were skipped."""
    began, ports = time.monotonic(), port_ranges.get()
    with tempfile.NamedTemporaryFile("r") as report, tempfile.TemporaryFile("w+", errors="replace") as output:
        command = [sys.executable, "-W", "ignore", "counted.py", report.name, name]
        environment = {"RINGFORT": str(PROGRAM), **os.environ, "RINGFORT_TEST_PORTS": ports}
        environment["RINGFORT_TEST_SEED"] = str(SEED)
        process = subprocess.Popen(command, cwd=HERE, env=environment, stdout=output, stderr=output)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        port_ranges.put(ports)
        passed, failed, skipped = map(int, report.read().split() or (0, 0, 0))
        # A process that crashed, or a file without tests, is a failure too.
        if status != 0 or passed + skipped == 0:
            failed = max(failed, 1)
        output.seek(0)
        details = "\n" + output.read() if failed else ""
    times = f"{time.monotonic() - began:.0f} s, {usage.ru_utime + usage.ru_stime:.0f} s of CPU"
    print(f"{name}: {summary(passed, failed, skipped)} in {times}{details}", flush=True)
    return passed, failed, skipped


def summary(passed, failed, skipped):
    return f"{passed} passed, {failed} failed, {skipped} skipped"


def all_files():
    return sorted(path.stem for path in HERE.glob("test_*.py") if IS_FULL or path.stem not in FULL_ONLY)


def part_of(name):
    return next(part for part, starts in PARTS.items() if name.startswith(starts))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tests", nargs="*", help="files, classes or tests, as unittest names them")
    parser.add_argument("--part", choices=PARTS, help="only the files of this part of `make test-all`")
    parser.add_argument("--jobs", type=int, default=3 if IS_FULL else 5, help="files at a time (%(default)s)")
    parser.add_argument("--tally", type=pathlib.Path, help="append 'PASSED FAILED SKIPPED' to this file")
    options = parser.parse_args()
    names = [name for name in options.tests or all_files() if options.part in (None, part_of(name))]
    alone = [name for name in names if name.startswith(ALONE)]
    others = sorted(
        (name for name in names if name not in alone),
        key=lambda name: next((rank for rank, start in enumerate(LONG) if name.startswith(start)), len(LONG)),
    )
    port_ranges, size = queue.SimpleQueue(), (END_PORT - FIRST_PORT) // options.jobs
    for first in range(FIRST_PORT, END_PORT - size + 1, size):
        port_ranges.put(f"{first}-{first + size}")
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(lambda name: run(name, port_ranges), others))
    results += [run(name, port_ranges) for name in alone]

    totals = [sum(column) for column in zip(*results, strict=True)]
    failed = [name for name, counts in zip(others + alone, results, strict=True) if counts[1]]
    if failed:
        print(f"FAILED with RINGFORT_TEST_SEED={SEED}: {', '.join(failed)}")
    print(summary(*totals))
    if options.tally:
        with options.tally.open("a") as tally:
            print(*totals, file=tally)
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
