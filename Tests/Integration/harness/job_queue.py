"""Runs jobs in forks of this process, as many at a time as keep the cores busy."""

import contextlib
import dataclasses
import os
import pathlib
import signal
import socket
import sys
import tempfile
import time
import traceback
from collections.abc import Callable

PORT_RANGES = [range(first, first + 1250) for first in range(12_000, 32_000, 1250)]
# One more job starts if this share of a core was idle for this long.
IDLE_CORES, IDLE_SECONDS = 0.1, 1


@dataclasses.dataclass(eq=False)
class Job:
    name: str
    # Runs in the fork, and returns its exit status. It writes "PASSED FAILED SKIPPED" to the path that it is given.
    work: Callable[[pathlib.Path], int]
    is_alone: bool = False


@dataclasses.dataclass
class Result:
    name: str
    counts: tuple[int, int, int]
    output: str
    seconds: float = 0
    cpu_seconds: float = 0


def next_job(waiting, running):
    """The first job that can start. Those that run alone come last, when the others have ended anyway."""
    if any(job.is_alone for job in running):
        return None
    shared = [job for job in waiting if not job.is_alone]
    return next(iter(shared if shared or running else waiting), None)


def reserve_ports():
    """A range of ports and the socket whose name keeps other runners from it, or None if all are taken."""
    for ports in PORT_RANGES:
        lock = socket.socket(socket.AF_UNIX)
        try:
            lock.bind(f"\0ringfort-test-ports-{ports.start}")
            return ports, lock
        except OSError:
            lock.close()
    return None


class IdleMeter:
    def __init__(self):
        self.restart()

    def restart(self):
        names = {f"cpu{core}" for core in os.sched_getaffinity(0)}
        rows = [line.split() for line in pathlib.Path("/proc/stat").read_text().splitlines()]
        self.idle = sum(int(row[4]) + int(row[5]) for row in rows if row[0] in names) / os.sysconf("SC_CLK_TCK")
        self.since = time.monotonic()

    def has_room(self):
        idle, since = self.idle, self.since
        if time.monotonic() - since < IDLE_SECONDS:
            return False
        self.restart()
        return (self.idle - idle) / (self.since - since) > IDLE_CORES


class Fork:
    def __init__(self, job, ports, lock, others):
        self.job, self.lock, self.began = job, lock, time.monotonic()
        self.output = tempfile.TemporaryFile("w+", errors="replace")
        self.report = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-job-"), "report")
        self.report.touch()
        sys.stdout.flush()
        self.pid = os.fork()
        if self.pid == 0:
            self.work(ports, others)

    def work(self, ports, others):
        status = 1
        try:
            for fork in (self, *others):
                fork.lock.close()
            # Commands would ask their questions at the developer's terminal.
            os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
            os.dup2(self.output.fileno(), 1)
            os.dup2(self.output.fileno(), 2)
            os.environ["RINGFORT_TEST_PORTS"] = f"{ports.start}-{ports.stop}"
            status = self.job.work(self.report)
        except BaseException:
            traceback.print_exc()
        finally:
            with contextlib.suppress(OSError, ValueError):
                sys.stdout.flush()
                sys.stderr.flush()
            os._exit(status)

    def result(self):
        """None while it runs."""
        pid, status, usage = os.wait4(self.pid, os.WNOHANG)
        if not pid:
            return None
        passed, failed, skipped = map(int, self.report.read_text().split() or (0, 0, 0))
        self.report.unlink()
        self.report.parent.rmdir()
        # A process that crashed, or a file without tests, is a failure too.
        if status != 0 or passed + skipped == 0:
            failed = max(failed, 1)
        with self.lock, self.output:
            self.output.seek(0)
            times = (time.monotonic() - self.began, usage.ru_utime + usage.ru_stime)
            return Result(self.job.name, (passed, failed, skipped), self.output.read(), *times)


def run(jobs, min_jobs, max_jobs):
    """Starts the jobs in their order, and yields each result. When interrupted, it lets them clean up."""
    forks = []
    try:
        yield from schedule(list(jobs), forks, min_jobs, max_jobs)
    finally:
        for fork in forks:
            os.kill(fork.pid, signal.SIGTERM)
        for fork in forks:
            while not fork.result():
                time.sleep(0.05)


def schedule(waiting, forks, min_jobs, max_jobs):
    meter = IdleMeter()
    while waiting or forks:
        for fork in list(forks):
            if result := fork.result():
                forks.remove(fork)
                yield result
        job = next_job(waiting, [fork.job for fork in forks])
        has_room = len(forks) < (max_jobs if meter.has_room() else min_jobs)
        if job and has_room and (reserved := reserve_ports()):
            waiting.remove(job)
            forks.append(Fork(job, *reserved, forks))
            meter.restart()
        else:
            time.sleep(0.05)
