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

import descriptions
from mode import IS_FULL, SEED

HERE = pathlib.Path(__file__).parent
# Only in `make test-all`: they need a real guest, several machines or another project's suite. Time is no reason.
NOT_IN_CI = (
    "test_guest_databases", "test_guest_snapshots", "test_manual_guests", "test_manual_proxy", "test_tool_examples",
    "test_systemd", "test_systemd_machines", "test_machines", "test_machine_faults", "test_machine_upgrade",
    "test_machine_hangs", "test_machine_links", "test_machine_losses", "test_machine_roles", "test_machine_debian",
    "test_network_hosts", "test_network_proxy_hosts", "test_containers", "test_guest_commands", "test_guest_cds",
    "test_guest_recovery",
)  # fmt: skip
# CI runs these after `make test`, in this order. The first list guards stored data. Long files lead each list.
GUARDING_DATA = (
    "test_torture", "test_erasure", "test_join", "test_disks", "test_rebalance", "test_encryption", "test_replication",
    "test_cloud_restore", "test_server_snapshots", "test_volume_export", "test_volume_nodes", "test_backup",
    "test_s3_remotes", "test_s3_remote_faults", "test_s3_remote_nodes", "test_s3_remote_minio", "test_s3_races",
    "test_backup_targets", "test_cloud_recover", "test_secrets_keys", "test_attached_backups",
    "test_reaper", "test_policies", "test_users", "test_tls", "test_operations", "test_sync", "test_s3_classes",
    "test_s3_lifecycle", "test_expiry", "test_stopped", "test_tombstones", "test_compression", "test_audit",
    "test_simulation_membership", "test_secrets", "test_image_stores", "test_cloud_postgresql", "test_cloud_locks",
    "test_cloud_cluster", "test_compute_hosts", "test_clock", "test_full_store", "test_sick_disks", "test_shards",
    "test_device_classes", "test_shared_bodies", "test_control_nodes", "test_control_races", "test_peers",
    "test_s3_two_sites", "test_s3_two_sites_model", "test_server_model",
    "test_cloud_projects",
)  # fmt: skip
OTHERS_IN_CI = (
    "test_manual_cloud", "test_manual_services", "test_manual_operator", "test_package", "test_network_packets",
    "test_alerts", "test_object_commands", "test_server_commands", "test_manual_certificate", "test_audit_log",
    "test_network_proxies", "test_s3_clients", "test_metering_outages", "test_admin", "test_alarms", "test_bench",
    "test_client", "test_cloud_broker", "test_cloud_commands", "test_cloud_events", "test_cloud_nodes",
    "test_cluster_settings", "test_compute_hardware", "test_compute_networks", "test_dashboard_buckets",
    "test_limits",
    "test_dashboard_servers", "test_dashboard_tasks", "test_federation", "test_gone_clients", "test_iam_web_identity",
    "test_image_cache", "test_kubernetes", "test_launch", "test_ldap", "test_network_reconciler", "test_options",
    "test_outbound", "test_placement", "test_s3_commands", "test_s3_notifications", "test_settings",
    "test_login", "test_stack_servers", "test_stack_types",
    "test_dashboard_operator",
    "test_iam_managed", "test_iam_projects",
)  # fmt: skip
AFTER_MAKE_TEST = GUARDING_DATA + OTHERS_IN_CI
# They keep every core busy or measure response times.
ALONE = (
    "test_torture", "test_control_races", "test_machine", "test_systemd_machines",
    *(("test_guest_databases", "test_stopped") if IS_FULL else ()),
)  # fmt: skip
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
    "tools": ("test_tool_examples", "test_s3_remote_minio", "test_secrets_keys"),
    "packages": ("test_systemd",),
    "containers": ("test_containers",),
    "failover": ("test_machine_faults",),
    "hangs": ("test_machine_hangs",),
    "links": ("test_machine_links",),
    "losses": ("test_machine_losses",),
    "debian-upgrade": ("test_machine_debian",),
    "cloud-upgrade": ("test_machine_upgrade",),
    "machines": ("test_machines", "test_machine_roles"),
    "engines": ("test_guest_databases",),
    "guests": (
        "test_guest", "test_libvirt", "test_stack_guests", "test_network_hosts", "test_network_packets",
        "test_network_machine", "test_network_prox",
    ),
    "cloud": (
        "test_alarms", "test_cloud", "test_compute", "test_control", "test_dashboard", "test_database", "test_federation",
        "test_identity", "test_image", "test_kubernetes", "test_launch", "test_messaging", "test_metering", "test_network",
        "test_placement", "test_released", "test_secrets", "test_server", "test_stack", "test_volume",
        "test_ldap", "test_login",
    ),
    "s3": ("test_s3", "test_iam", "test_object_"),
    "cluster": (
        "test_admin", "test_audit", "test_clock", "test_cluster", "test_disks", "test_durability", "test_encryption", "test_erasure",
        "test_join", "test_manual", "test_operations", "test_policies", "test_reaper", "test_rebalance",
        "test_replication", "test_shards", "test_sick_disks", "test_device_classes", "test_peers",
        "test_simulation", "test_stopped", "test_tombstones", "test_upgrade", "test_users",
    ),
    "store": ("test_",),
}  # fmt: skip
# What `make build-tests` has built.
PROGRAM = HERE.resolve().parents[1] / (".build/release/ringfort" if IS_FULL else ".build/dev/release/ringfort")
FIRST_PORT, END_PORT = 12_000, 32_000
# In `make test` and CI, a file that hangs must fail before CI is cut off without a verdict.
MAX_FILE_SECONDS = 20 * 60


def run(name, port_ranges, max_seconds):
    """Runs a file or a test in a process of its own. Returns how many tests passed, failed and were skipped."""
    began, ports = time.monotonic(), port_ranges.get()
    with (
        tempfile.NamedTemporaryFile("r") as report,
        tempfile.NamedTemporaryFile("r") as responses,
        tempfile.TemporaryFile("w+", errors="replace") as output,
    ):
        command = [sys.executable, "-W", "ignore", "counted.py", report.name, name, str(max_seconds)]
        environment = {"RINGFORT": str(PROGRAM), **os.environ, "RINGFORT_TEST_PORTS": ports}
        environment |= {"RINGFORT_TEST_SEED": str(SEED), "RINGFORT_TEST_CHEAP_PASSWORDS": "1"}
        environment["RINGFORT_TEST_TRAP_BLOCKING"] = "1"
        # Tests count objects and bytes, which must not depend on whether a minute has passed.
        environment.setdefault("RINGFORT_TEST_AUDIT_SECONDS", "86400")
        environment["RINGFORT_TEST_RESPONSES"] = responses.name
        # Files import each other, and would all compile the same modules.
        environment.pop("PYTHONDONTWRITEBYTECODE", None)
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
        if mismatches := descriptions.check(responses):
            failed += 1
            details += "\n  ".join(["\nResponses differ from Documentation/api (see `make api`):", *mismatches])
    times = f"{time.monotonic() - began:.0f} s, {usage.ru_utime + usage.ru_stime:.0f} s of CPU"
    print(f"{name}: {summary(passed, failed, skipped)} in {times}{details}", flush=True)
    return passed, failed, skipped


def summary(passed, failed, skipped):
    return f"{passed} passed, {failed} failed, {skipped} skipped"


def all_files():
    """The files of `make test` or `make test-all`. A new file is one of them without being listed."""
    later = () if IS_FULL else AFTER_MAKE_TEST + NOT_IN_CI
    return sorted(path.stem for path in HERE.glob("test_*.py") if path.stem not in later)


def long_first(names):
    def rank(name):
        return next((rank for rank, start in enumerate(LONG) if name.startswith(start)), len(LONG))

    return sorted(names, key=rank)


def part_of(name):
    return next(part for part, starts in PARTS.items() if name.startswith(starts))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tests", nargs="*", help="files, classes or tests, as unittest names them")
    parser.add_argument("--part", choices=PARTS, help="only the files of this part of `make test-all`")
    parser.add_argument("--jobs", type=int, default=3 if IS_FULL else 5, help="files at a time (%(default)s)")
    parser.add_argument("--tally", type=pathlib.Path, help="append 'PASSED FAILED SKIPPED' to this file")
    parser.add_argument("--rest", action="store_true", help="the files that CI runs after `make test`")
    options = parser.parse_args()
    names = AFTER_MAKE_TEST if options.rest else long_first(options.tests or all_files())
    names = [name for name in names if options.part in (None, part_of(name))]
    alone = [name for name in names if name.startswith(ALONE)]
    others = [name for name in names if name not in alone]
    port_ranges, size = queue.SimpleQueue(), (END_PORT - FIRST_PORT) // options.jobs
    for first in range(FIRST_PORT, END_PORT - size + 1, size):
        port_ranges.put(f"{first}-{first + size}")
    max_seconds = 0 if IS_FULL or options.tests else MAX_FILE_SECONDS
    results = [run(name, port_ranges, max_seconds) for name in alone]
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results += pool.map(lambda name: run(name, port_ranges, max_seconds), others)

    by_name = dict(zip(alone + others, results, strict=True))
    totals = [sum(column) for column in zip((0, 0, 0), *results, strict=True)]
    failed = [name for name, counts in by_name.items() if counts[1]]
    if failed:
        print(f"FAILED with RINGFORT_TEST_SEED={SEED}: {', '.join(failed)}")
    print(summary(*totals))
    if options.tally:
        with options.tally.open("a") as tally:
            print(*totals, file=tally)
    sys.exit(bool(failed))


if __name__ == "__main__":
    main()
