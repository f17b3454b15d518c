"""Samples what the processes and disks of a soak use, and judges the series by `levelling`."""

import collections
import contextlib
import http.client
import os
import pathlib
import re
import threading
import time
from typing import Any

from harness import levelling

# What a resource may gain in the last quarter, however low its level. A disk's segments have 12 MiB.
SLACK = {"memory, MiB": 8, "open files": 4, "threads": 2, "processes": 4, "disk, MiB": 32, "node files, MiB": 8}
# The disk without its garbage, which tells a leak from compaction that is behind.
SLACK["data, MiB"] = SLACK["disk, MiB"]
# Resident and allocated memory, each without the caches. Growth of the second is a leak.
SLACK["uncached, MiB"], SLACK["allocated, MiB"] = 0, 4
# They show where the memory is, and are not judged.
SHOWN = ("kept, MiB", "cached, MiB")
RESET_BY_RESTART = ("memory, MiB", "uncached, MiB", "allocated, MiB", "open files", "threads")


def of_process(process):
    folder = pathlib.Path(f"/proc/{process.process.pid}")
    threads = int(re.search(r"Threads:\s*(\d+)", (folder / "status").read_text())[1])
    return {"memory, MiB": process.resident_mib(), "open files": len(os.listdir(folder / "fd")), "threads": threads}


def node_files_mib(node):
    """The data directory without the disk, and without PostgreSQL and etcd, whose logs fill up over many hours."""
    blocks = 0
    for folder, folders, files in os.walk(node.data):
        if folder == str(node.data):
            folders[:] = set(folders) - {"devices", "control"}
        for name in files:
            with contextlib.suppress(FileNotFoundError):
                blocks += os.lstat(os.path.join(folder, name)).st_blocks
    return blocks / 2048


def own_processes(node):
    """Those of root. PostgreSQL's number changes tenfold with the node's role."""
    count = 0
    for process in node.processes():
        with contextlib.suppress(FileNotFoundError):
            count += os.stat(f"/proc/{process}").st_uid == 0
    return count


def memory_of(node: Any) -> dict[str, float]:
    resident = node.metric("process_resident_memory_bytes") / 2**20
    allocated, kept, cached = (
        node.metric(f"ringfort_memory_{kind}_bytes") / 2**20 for kind in ("allocated", "kept", "cached")
    )
    return {
        "uncached, MiB": resident - cached,
        "allocated, MiB": allocated - cached,
        "kept, MiB": kept,
        "cached, MiB": cached,
    }


def of_node(node):
    garbage, disk = int(node.metric("ringfort_device_garbage_bytes")), os.statvfs(node.device)
    used = (disk.f_blocks - disk.f_bfree) * disk.f_frsize
    return {
        **of_process(node),
        **memory_of(node),
        "processes": own_processes(node),
        "disk, MiB": used >> 20,
        "data, MiB": (used - garbage) >> 20,
        "node files, MiB": node_files_mib(node),
    }


class Sampler(threading.Thread):
    """`log` gets every sample, as tab-separated values."""

    def __init__(self, interval, log):
        super().__init__(daemon=True)
        self.interval, self.log, self.ending = interval, log, threading.Event()
        self.nodes, self.processes, self.series = [], {}, collections.defaultdict(list)

    def watch(self, name, process):
        self.processes[name] = process

    def run(self):
        began = time.monotonic()
        with open(self.log, "w", buffering=1) as log:
            while not self.ending.wait(self.interval):
                for name, values in self.sample():
                    moment = time.monotonic() - began
                    for resource, value in values.items():
                        self.series[name, resource].append((moment, value))
                        log.write(f"{moment:.0f}\t{name}\t{resource}\t{value:.0f}\n")

    def sample(self):
        """A node in a fault has no process, or a disk that is filled or unmounted."""
        for node in self.nodes:
            began = time.monotonic()
            with contextlib.suppress(OSError, AttributeError, http.client.HTTPException):
                if node.is_quiet(began) and (values := of_node(node)) and node.is_quiet(began):
                    yield node.name, values
        for name, process in self.processes.items():
            with contextlib.suppress(OSError, AttributeError):
                yield name, of_process(process)

    def reset_by(self, name, resource):
        """The fault that takes this series back to its start, so that it can show no leak."""
        node = next((node for node in self.nodes if node.name == name), None)
        if node and node.may_wipe and resource in ("disk, MiB", "data, MiB"):
            return "wiped"
        if node and node.may_restart and resource in RESET_BY_RESTART:
            return "restarted"
        return None

    def report(self, seconds, is_judged):
        """The lines of a table, and the series that have not levelled off."""
        lines, growing = [row("", "median of quarter", (1, 2, 3, 4, "limit"), "")], []
        names = [*(node.name for node in self.nodes), *self.processes]
        for name in names:
            for resource in [*SLACK, *SHOWN][: 3 if name in self.processes else None]:
                trend = levelling.trend(self.series[name, resource], seconds, SLACK.get(resource, 0))
                if resource == "uncached, MiB":
                    trend = levelling.Plateau(trend.medians)
                if reason := self.reset_by(name, resource):
                    limit, verdict = None, f"not judged: {reason}"
                elif not is_judged or resource in SHOWN:
                    limit, verdict = None, "not judged"
                elif trend.is_level:
                    limit, verdict = trend.limit, "level"
                else:
                    limit, verdict = trend.limit, "TOO FEW SAMPLES" if trend.limit is None else "GROWS"
                    growing.append(f"{resource} of {name}")
                cells = ["-" if value is None else f"{value:.0f}" for value in (*trend.medians, limit)]
                lines.append(row(name, resource, cells, verdict))
        return lines, growing


def row(name, resource, cells, verdict):
    return f"{name:7}{resource:18}{''.join(f'{cell:>7}' for cell in cells)}  {verdict}".rstrip()
