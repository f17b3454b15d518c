"""Samples what the processes and disks of a soak use, and judges the series by `levelling`."""

import collections
import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import threading
import time
from collections.abc import Callable

from harness import levelling
from harness.ringfort import ringfort

# What a resource may gain in the last quarter, however low its level. A disk's segments have 12 MiB.
SLACK = {"memory, MiB": 8, "open files": 4, "threads": 2, "processes": 4, "data, MiB": 32, "node files, MiB": 8}
# Growth of the data is a leak, and growth of the backlog is compaction that is behind.
SLACK["backlog, MiB"] = SLACK["data, MiB"]
# Resident and allocated memory, each without the caches. Growth of the second is a leak.
SLACK["uncached, MiB"], SLACK["allocated, MiB"] = SLACK["memory, MiB"], 4
# They show where the memory and the space are, and are not judged.
SHOWN = ("kept, MiB", "cached, MiB", "mapped, MiB", "disk, MiB", "history, MiB", "log, MiB", "blobs, MiB")
RESET_BY_RESTART = ("memory, MiB", "uncached, MiB", "allocated, MiB", "open files", "threads")
RESET_BY_WIPE = ("data, MiB", "backlog, MiB")
# The store's own containers that keep what has happened for days. Each disk has one copy of them.
HISTORY = ("audit", "cloud-backups")
# A busy disk is compacted slowly up to this multiple of the log's live bytes: `PressureGauge.garbageWhenBehind`.
ALLOWED_GARBAGE = 3
IN_A_FAULT = (OSError, AttributeError, TypeError, http.client.HTTPException, AssertionError, subprocess.TimeoutExpired)


def status_of(process, field):
    return int(re.search(rf"{field}:\s*(\d+)", pathlib.Path(f"/proc/{process.process.pid}/status").read_text())[1])


def open_files(process):
    """Without one for each segment and run that exists. Merges make their number a sawtooth of up to an hour."""
    paths = []
    for link in pathlib.Path(f"/proc/{process.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            paths.append(os.readlink(link))
    return len(paths) - len({path for path in paths if path.endswith((".segment", ".run"))})


def of_process(process):
    return {
        "memory, MiB": status_of(process, "VmRSS") / 1024,
        "open files": open_files(process),
        "threads": status_of(process, "Threads"),
    }


def files_mib(top, without=()):
    """`without` names folders directly below `top`. A file with several names counts once."""
    blocks = {}
    for folder, folders, files in os.walk(top):
        if folder == str(top):
            folders[:] = set(folders) - set(without)
        for name in files:
            with contextlib.suppress(FileNotFoundError):
                facts = os.lstat(os.path.join(folder, name))
                blocks[facts.st_ino] = facts.st_blocks
    return sum(blocks.values()) / 2048


def own_processes(node):
    """Those of root. PostgreSQL's number changes tenfold with the node's role."""
    count = 0
    for process in node.processes():
        with contextlib.suppress(FileNotFoundError):
            count += os.stat(f"/proc/{process}").st_uid == 0
    return count


def memory_of(metric: Callable[[str], float]) -> dict[str, float]:
    resident = metric("process_resident_memory_bytes") / 2**20
    allocated, kept, cached = (
        metric(f"ringfort_memory_{kind}_bytes") / 2**20 for kind in ("allocated", "kept", "cached")
    )
    return {
        "uncached, MiB": resident - cached,
        "allocated, MiB": allocated - cached,
        "kept, MiB": kept,
        "cached, MiB": cached,
    }


def history_bytes(node):
    shown = ringfort("usage", "--account", ".ringfort", "--json", "--data", node.data, timeout=15).stdout
    return sum(bucket["current"]["bytes"] for bucket in json.loads(shown)["buckets"] if bucket["name"] in HISTORY)


def space_of(metric: Callable[[str], float], used: int, history: int) -> dict[str, float]:
    garbage, live = (metric(f"ringfort_device_{kind}_bytes") for kind in ("garbage", "live"))
    return {
        "disk, MiB": used / 2**20,
        "history, MiB": history / 2**20,
        "data, MiB": (used - garbage - history) / 2**20,
        "backlog, MiB": max(0, garbage - ALLOWED_GARBAGE * live) / 2**20,
    }


def of_node(node):
    metric, disk = node.metrics(), os.statvfs(node.device)
    used = (disk.f_blocks - disk.f_bfree) * disk.f_frsize
    return {
        **of_process(node),
        **memory_of(metric),
        "mapped, MiB": status_of(node, "RssFile") / 1024,
        "processes": own_processes(node),
        **space_of(metric, used, history_bytes(node)),
        "log, MiB": files_mib(node.device / "log"),
        "blobs, MiB": files_mib(node.device / "blobs"),
        # The logs of PostgreSQL and etcd fill up over many hours.
        "node files, MiB": files_mib(node.data, without=("devices", "control")),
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
                        log.write(f"{moment:.0f}\t{name}\t{resource}\t{value:.1f}\n")

    def sample(self):
        """A node in a fault has no process, or a disk that is filled or unmounted."""
        for node in self.nodes:
            began = time.monotonic()
            with contextlib.suppress(*IN_A_FAULT):
                if node.is_quiet(began) and (values := of_node(node)) and node.is_quiet(began):
                    yield node.name, values
        for name, process in self.processes.items():
            with contextlib.suppress(OSError, AttributeError, TypeError):
                yield name, of_process(process)

    def reset_by(self, name, resource):
        """The fault that takes this series back to its start, so that it can show no leak."""
        node = next((node for node in self.nodes if node.name == name), None)
        if node and node.may_wipe and resource in RESET_BY_WIPE:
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
                if reason := self.reset_by(name, resource):
                    limit, verdict = None, f"not judged: {reason}"
                elif not is_judged or resource in SHOWN:
                    limit, verdict = None, "not judged"
                elif trend.is_level:
                    limit, verdict = trend.limit, "level"
                else:
                    limit, verdict = trend.limit, "TOO FEW SAMPLES" if trend.limit is None else "GROWS"
                    growing.append(f"{resource} of {name}")
                if resource == "uncached, MiB" and limit is not None:
                    verdict += f" ({trend.growth:+.1%} in the second half)"
                cells = ["-" if value is None else f"{value:.1f}" for value in (*trend.medians, limit)]
                lines.append(row(name, resource, cells, verdict))
        return lines, growing


def row(name, resource, cells, verdict):
    return f"{name:7}{resource:18}{''.join(f'{cell:>8}' for cell in cells)}  {verdict}".rstrip()
