"""What clients feel of the background workers: p99 of GET and PUT with all of them paused, and with all at work.

One store has the clients, all its devices but one, and most of the work. A second node is away for a while before each
round: without a replica that missed something neither updater nor replicator would have anything to do.
"""

import re
import statistics
import time

from generators import FILL_SLICE, SIZE, check, fill, generator, load, result, walk
from healing import FIRST_PASS, put_large
from nodes import SETTLE_SECONDS, again, cluster, put, workers
from harness.ringfort import call, ringfort

# Between two passes of replicators and expirer, and what an object is left alone after its time: the default.
INTERVAL = 30
# Paused and at work take turns so often that what else goes on in the machine meets both: disks of virtual machines stop for milliseconds now and then.
SECONDS = 8
# Of each, in a round. Together longer than the interval, so that each has a pass.
TURNS = 6
# At least so many of them with all workers at work to the end: the others don't count.
LEAST_TURNS = 2
# Few clients that think: about 700 requests per second of each kind, a small part of what one store does.
CLIENTS = 16
THINK_MILLISECONDS = 20
# What they read: each of them every three seconds, or some kernels take it out of memory (README of Peers), and the disk would be measured.
READ = 2_000
# What the compactor has to do: overwritten at random so often, a third of each old segment is still alive.
MEDIUM_SIZE = 64 << 10
# Enough for old segments on each device.
LEAST_MEDIUM = 10_000
OVERWRITES = 1.1
# Bodies as files, for the auditor.
LARGE = 4
EXPIRING = 9_000
# Only some containers have a replica on the node that is away: of the weight that others have, its device has so many percent.
CONTAINERS, MISSED, LIGHT = 16, 3_000, 30
# The page cache writes out, indexes are merged.
SETTLE = 10
LOOK = 2
# Counted together; `ringfort workers` has one compactor for each device and two replicators.
KINDS = ("auditor", "compactor", "expirer", "replicator", "updater")
STATES = ("paused", "at work")


class Bench:
    """Two nodes, their load and the work that is prepared for their workers."""

    def __init__(self, nodes, client, options):
        self.nodes, self.client, self.options = nodes, client, options
        self.names = {node.name: sorted(workers(node)) for node in nodes}
        self.medium = max(LEAST_MEDIUM, options.objects // 5)
        self.states = (*STATES, *KINDS) if options.each else STATES
        self.latencies = {(kind, state): [] for kind in ("get", "put") for state in self.states}
        self.work = []
        self.rests = []
        self.serial = 0

    def fill(self):
        for container in ("/put", "/medium", *(f"/missed-{number}" for number in range(CONTAINERS))):
            put(self.client, container)
        fill(self._port, self.client, "/keys", self.options.objects)
        fill(self._port, self.client, "/medium", self.medium, size=MEDIUM_SIZE)
        put_large(self.client, LARGE)

    def prepare(self):
        """Work for all of them, while they are paused."""
        self.serial += 1
        self._overwrite()
        expiring = f"/expiring-{self.serial}"
        put(self.client, expiring)
        fill(self._port, self.client, expiring, EXPIRING, size=1, expires=1)
        written = time.monotonic()
        away = self.nodes[1]
        away.stop()
        for number in range(CONTAINERS):
            fill(self._port, self.client, f"/missed-{number}", MISSED, size=1)
        away.start()
        time.sleep(max(FIRST_PASS + SETTLE, written + 1 + INTERVAL - time.monotonic()))

    def change(self, what, kind=""):
        """Pauses or resumes the workers of a kind, or all."""
        for node in self.nodes:
            names = [name for name in self.names[node.name] if kind in name]
            if names:
                ringfort("workers", what, *names, "--data", node.data)

    def round(self, order):
        # Nobody has read them while the work was prepared.
        walk(self._port, self.client, "/keys", self._read)
        before = self._done()
        for turn in range(TURNS):
            measured = {state: self._measure(state) for state in order}
            resting = [kind for kind, done in measured["at work"][1].items() if done == 0 and kind != "updater"]
            if resting:
                # Through with all that was prepared: what is measured from now on would tell nothing.
                self.rests.append(f"{', '.join(resting)} after {turn} turns")
                if turn < LEAST_TURNS:
                    raise SystemExit(f"bench-cluster: not at work while p99 was measured: {self.rests[-1]}")
                break
            for state, (latencies, _) in measured.items():
                for kind, latency in latencies.items():
                    self.latencies[kind, state].append(latency)
        self.work.append({kind: done - before[kind] for kind, done in self._done().items()})

    def _measure(self, state):
        """p99 of each kind of request in milliseconds, and what each kind of worker has done meanwhile."""
        before = self._done()
        worker = state if state in KINDS else ""
        if state != "paused":
            self.change("resume", worker)
        account, self.serial = self.client.account, self.serial + 1
        common = {"connections": CLIENTS, "cores": 1, "think": THINK_MILLISECONDS}
        operations = {
            "get": {"base": f"{account}/keys", "keys": self._read},
            "put": {"base": f"{account}/put", "size": SIZE, "seed": f"l{self.serial}"},
        }
        running = {
            kind: generator(self._port, self.client.token, SECONDS, op=kind, **common, **operation)
            for kind, operation in operations.items()
        }
        while any(process.poll() is None for process in running.values()):
            # Looked at in either state, so that looking costs both the same.
            auditor = workers(self.nodes[0])["auditor"]
            if auditor["state"] == "idle" and state in ("at work", "auditor"):
                # Through with everything: it begins again.
                ringfort("workers", "resume", "auditor", "--data", self.nodes[0].data)
            time.sleep(LOOK)
        latencies = {kind: check(result(process))["p99_ms"] for kind, process in running.items()}
        done = {kind: done - before[kind] for kind, done in self._done().items()}
        if state != "paused":
            self.change("pause", worker)
        return latencies, done

    @property
    def _port(self):
        return self.nodes[0].port

    @property
    def _read(self):
        return min(READ, self.options.objects)

    def _overwrite(self):
        # Of each of two threads.
        base, left = f"{self.client.account}/medium", int(self.medium * OVERWRITES / 2)
        while left > 0:
            keys = {"base": base, "keys": self.medium, "limit": left}
            done = check(load([self._port], self.client.token, FILL_SLICE, op="overwrite", size=MEDIUM_SIZE, **keys))
            left -= max(1, done["good"] // 2)

    def _done(self):
        """Units of work that each kind of worker has done since the nodes' starts."""
        done = dict.fromkeys(KINDS, 0)
        for node in self.nodes:
            text = call(node.port, "GET", "/metrics").body.decode()
            for name, value in re.findall(r'^ringfort_worker_done_total\{worker="([^"]+)"\} (\S+)$', text, re.M):
                # The reaper, which is resumed too, has nothing to do: no account is deleted.
                for kind in KINDS:
                    done[kind] += int(float(value)) if kind in name else 0
        return done


def spread(figures, unit=" ms"):
    first, _, third = statistics.quantiles(figures, n=4)
    return f"{min(figures):.2f} to {max(figures):.2f}{unit}, half of them {first:.2f} to {third:.2f}"


def measure(options, figures):
    with cluster("one", "two") as (nodes, _):
        ringfort("device", "set-weight", "--data", nodes[0].data, "two/d1", LIGHT)
        settled = ("rebalance", "status", "--data", nodes[0].data, "--watch", "--timeout", SETTLE_SECONDS)
        ringfort(*settled, timeout=SETTLE_SECONDS + 10)
        for node in nodes:
            again(node, replicate_every=INTERVAL)
        bench = Bench(nodes, nodes[0].client(), options)
        bench.fill()
        bench.change("pause")
        for number in range(options.runs):
            bench.prepare()
            bench.round(bench.states if number % 2 == 0 else bench.states[::-1])
    for kind in ("get", "put"):
        paused, at_work = (bench.latencies[kind, state] for state in STATES)
        figures[f"{kind}_p99"] = statistics.median(at_work)
        # Of neighbours, which have met the same machine: it has good minutes and bad ones.
        ratios = [after / before for before, after in zip(paused, at_work)]
        figures[f"{kind}_p99_ratio"] = statistics.median(ratios)
        figures["notes"].append(f"{kind.upper()} p99 at work, times that of the {SECONDS} s beside them: {spread(ratios, '')}.")
        spans = (f"{state} {spread(latencies)}" for state, latencies in zip(STATES, (paused, at_work)))
        figures["notes"].append(f"{kind.upper()} p99 of {len(paused)} times {SECONDS} s: {', '.join(spans)}.")
        alone = (f"{worker} {statistics.median(bench.latencies[kind, worker]):.2f} ms" for worker in bench.states[2:])
        if bench.states[2:]:
            figures["notes"].append(f"{kind.upper()} p99 with one kind of worker alone, medians: {', '.join(alone)}.")
    if bench.rests:
        figures["notes"].append(f"Through with their work, so that no more was measured: {'; '.join(bench.rests)}.")
    spans = (f"{kind} {min(w[kind] for w in bench.work):,} to {max(w[kind] for w in bench.work):,}" for kind in KINDS)
    figures["notes"].append(f"Work in a round, bytes or objects: {', '.join(spans)}.")
