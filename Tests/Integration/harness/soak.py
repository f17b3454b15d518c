"""Three nodes, or one disk, with all features in use under the faults of `torture`. It needs root.

    python -m harness.soak --seconds 3600 --seed 7
    python -m harness.soak --single

Every read is checked, and memory, open files, threads and used space have to level off. A restart would hide a leak,
so one node is not restarted until the last sample. Each fault happens at least once, however short the run. The exit
status is 1 if there was a violation.
"""

import argparse
import collections
import contextlib
import os
import random
import signal
import subprocess
import sys
import threading
import time

from harness import isolation, levelling, soak_cloud, soak_history, soak_rounds, torture_faults
from harness import ringfort as program
from harness.soak_cluster import FAILOVER_SECONDS, CloudCluster, SingleStore, repeat
from harness.soak_objects import BUCKETS, S3Worker, TideWorker, make_buckets
from harness.soak_samples import Sampler
from harness.torture import Run
from harness.torture_load import CONTAINERS, Worker
from harness.waiting import eventually

# `power` would restart every node, so it comes once, after the last sample. `grow` would add a node.
FAULTS = [name for name in torture_faults.names() if name not in ("power", "grow")]
WORKER_FEATURES = ("Swift", "S3", "multipart uploads", "copies", "SSE-S3", "SSE-KMS")
# Of each worker. A copy stays in its bucket only with a multiple of their number.
KEYS = 6 * len(BUCKETS)


class CutSite(torture_faults.Cut):
    name = "cut-site"

    def victims(self, run):
        return [run.cluster.site]


class CutLink(torture_faults.Cut):
    name = "cut-link"

    def victims(self, run):
        return run.cluster.linked


class FailLink(torture_faults.Fail):
    name = "fail-link"

    def victims(self, run):
        return [node for node in run.cluster.linked if node.may_restart]


class SwiftWorker(Worker):
    def __init__(self, *arguments, did):
        super().__init__(*arguments)
        self.did = did

    def ask(self, node, method, path, *more):
        answer = super().ask(node, method, path, *more)
        if answer and answer.status == 200:
            self.did("Swift")
        return answer


class Soak(Run):
    """What both forms share. `survivor` is the member that is not restarted."""

    nodes, fault_names, round_kinds = 0, (), (*soak_rounds.KINDS, *soak_history.KINDS)
    # Those that `observe` notes.
    node_features = ("shared bodies", "compression")

    def __init__(self, seconds, seed, faults):
        self.cleanups, self.uses = contextlib.ExitStack(), collections.defaultdict(list)
        self.is_disturbed, self.is_recovered = threading.Event(), threading.Event()
        super().__init__(seconds, seed, faults, nodes=self.nodes, threads=2, keys=KEYS, pace=0.1, agree_seconds=300)
        self.faults += [kind(self.say) for kind in (CutSite, CutLink, FailLink)]
        site, east, west = (self.add_member() for _ in range(3))
        self.cluster.site, self.cluster.linked = site, (east, west)
        self.survivor, *others = self.random.sample(self.cluster.members, self.nodes)
        for node in self.survivor, site, east:
            node.may_restart = False
        for node in self.survivor, site, east, west, *others[:1]:
            node.may_wipe = False
        self.rounds = [kind(self) for kind in self.round_kinds]
        self.features = [*WORKER_FEATURES, *self.node_features, *(rounds.feature for rounds in self.rounds)]
        self.is_judged = seconds >= levelling.MIN_SECONDS
        self.sampler = Sampler(10 if self.is_judged else 2, self.scratch / "samples.tsv")
        self.sampler.nodes = self.cluster.made

    def make_workers(self, threads, keys, pace):
        shared = (self.cluster, self.tally, self.seed, pace)
        swift = [SwiftWorker(f"swift{number}", keys, *shared, did=self.did) for number in range(threads)]
        s3 = [S3Worker(f"s3{number}", keys, *shared, did=self.did) for number in range(threads)]
        # Swift shows multipart and transitioned objects as manifests, which its model does not know.
        for worker in swift:
            worker.all = [key for other in swift for key in other.own]
        for worker in s3:
            worker.all = [key for other in swift + s3 for key in other.own]
        return [*swift, *s3, TideWorker("tide", *shared)]

    def reader(self):
        return S3Worker("reader", 0, self.cluster, self.tally, self.seed, 0, did=lambda feature: None)

    def did(self, feature):
        self.uses[feature].append(time.monotonic())

    def go(self):
        faults = ", ".join(fault.name for fault in self.faults)
        self.say(f"seed {self.seed}, {self.seconds:.0f} s, faults: {faults}; {self.survivor.name} is never restarted")
        self.start()
        if self.warm_up():
            self.soak()
            self.recover()
        self.report()

    def start(self):
        self.cluster.start()
        for container in *CONTAINERS, TideWorker.CONTAINER:
            self.cluster.make_container(container)
        make_buckets(self.cluster)
        self.say("all sites run")
        for thread in *self.cluster.workers, *self.rounds:
            thread.start()

    def warm_up(self):
        """Whether every feature works while there is no fault."""
        deadline = time.monotonic() + soak_rounds.DEADLINE_SECONDS
        while not self.tally.violations and (unused := [name for name in self.features if not self.uses[name]]):
            if time.monotonic() > deadline:
                self.tally.violation(f"not in use before the first fault: {', '.join(unused)}")
            else:
                self.say(f"waiting for {', '.join(unused)}")
                time.sleep(10)
                self.observe()
        return not self.tally.violations

    def observe(self):
        """Notes the features that no response shows."""
        node = self.survivor
        if node.metrics()("ringfort_device_compression_saved_bytes"):
            self.did("compression")
        with contextlib.suppress(FileNotFoundError):
            if any(path.is_file() and path.stat().st_nlink > 1 for path in (node.device / "blobs").rglob("*")):
                self.did("shared bodies")

    def soak(self):
        self.say("every feature is in use; the faults begin")
        self.began = time.monotonic()
        self.is_disturbed.set()
        self.sampler.start()
        self.disturb(self.began + self.seconds)
        self.elapsed = time.monotonic() - self.began
        self.sampler.ending.set()
        self.sampler.join()
        self.show_usage()

    def show_usage(self):
        """Says which bucket holds the space, should that have grown."""
        for node in self.survivor, self.cluster.site:
            self.say(f"usage at {node.name}:\n{program.ringfort('usage', '--data', node.data, check=False).stdout}")

    def disturb(self, end):
        for fault in self.random.sample(self.faults, len(self.faults)):
            fault.happen(self)
            self.rest(seconds=3)
        super().disturb(end)

    def rest(self, seconds=None):
        """Some pauses are long enough for a database's failover, and for the operations that wait for it."""
        time.sleep(seconds or self.random.choice((1, 4, 15, FAILOVER_SECONDS) if self.is_judged else (1, 4)))
        for node in self.cluster.made:
            # The next fault could restart it unnoticed.
            if node.process.poll() is not None:
                self.tally.violation(f"{node.name} ended with {node.process.returncode}: {node.tail()}")
                node.again()
        self.observe()

    def agree(self, is_calm=False):
        """Starts the auditors first, which would otherwise meet flipped bytes only by chance."""
        repeat(lambda: self.survivor.run("workers", "resume", "auditor", "--all"), AssertionError)
        super().agree(is_calm)

    def recover(self):
        for rounds in self.rounds:
            rounds.ending.set()
        torture_faults.Power(self.say).happen(self)
        self.calm()
        eventually(self.cluster.is_recovered, "the cluster recovers", 300, pause=3)
        self.is_recovered.set()
        for rounds in self.rounds:
            rounds.join()
        self.agree(is_calm=True)
        self.read_all()
        self.survivor.run("audit", "verify")

    def report(self):
        if self.is_disturbed.is_set():
            self.report_features()
            lines, growing = self.sampler.report(self.elapsed, self.is_judged)
            print(*lines, sep="\n", flush=True)
            for series in growing:
                self.tally.violation(f"{series} has not levelled off")
        if not self.is_judged:
            self.say(f"levelling off was NOT judged: that takes a run of at least {levelling.MIN_SECONDS} s")
        super().report()

    def report_features(self):
        self.say("uses: " + ", ".join(f"{feature} {len(self.uses[feature])}" for feature in self.features))
        self.say(f"interrupted rounds: { {one.feature: one.interrupted for one in self.rounds if one.interrupted} }")
        for feature in self.features if self.is_judged else ():
            if idle := levelling.idle_quarters([moment - self.began for moment in self.uses[feature]], self.elapsed):
                self.tally.violation(f"{feature}: not in use in the quarters {idle}")

    def remove(self, keep=False):
        self.sampler.ending.set()
        self.calm()
        self.tally.say = lambda text: None
        self.cleanups.close()
        for node in self.cluster.made:
            node.power_off()
        super().remove(keep)


class CloudSoak(Soak):
    """Three control nodes. The seed picks the survivor, and a second node whose disk is never wiped."""

    cluster_kind, nodes, fault_names = CloudCluster, 3, FAULTS
    round_kinds = (*Soak.round_kinds, *soak_cloud.KINDS)
    node_features = (*Soak.node_features, "erasure coding", "sharded listings")

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.moved_rows = {}

    def observe(self):
        super().observe()
        for member in self.cluster.members:
            rows = member.metrics()('ringfort_worker_done_total{worker="sharder"')
            if rows > self.moved_rows.get(member.process.pid, 0):
                self.did("sharded listings")
            self.moved_rows[member.process.pid] = rows
        keys = [key for worker in self.cluster.workers for key in worker.own if key.container == "coded"]
        key = max(keys, key=lambda key: key.operations[key.acknowledged].size)
        with contextlib.suppress(AssertionError):
            if self.cluster.where(f"AUTH_admin/coded/{key.name}").get("fragments"):
                self.did("erasure coding")

    def soak(self):
        # The site would keep each deleted image for as long as the copies of the database, which is for days.
        self.survivor.run("settings", "set", "cloud.backup-images", "no")
        super().soak()

    def recover(self):
        """The samples leave the backups of the database out, so this checks that they are pruned."""
        super().recover()
        backups = program.ringfort_json("cloud", "backup", "list", "--data", self.survivor.data)["backups"]
        hours = {backup["name"][: len("20270110T11")] for backup in backups}
        # The newest three and the first of each hour. Each node can have added one since it last pruned.
        if len(backups) > 3 + len(hours) + self.nodes:
            self.tally.violation(f"{len(backups)} backups of the cloud's database are kept")


class SingleSoak(Soak):
    """One disk with one copy. The faults that restart its node come after the last sample, for a sixth of the time."""

    # Nothing could repair a wiped disk or a flipped byte.
    cluster_kind, nodes, fault_names = SingleStore, 1, [name for name in FAULTS if name not in ("wipe", "flip")]

    def soak(self):
        all_faults = self.faults
        self.faults = [fault for fault in all_faults if fault.victims(self)]
        super().soak()
        self.faults, self.survivor.may_restart = all_faults, True
        self.say("the samples are complete; the restarts begin")
        self.disturb(time.monotonic() + self.seconds / 6)
        self.survivor.may_restart = False


def isolate():
    isolation.enter()
    # etcd and PostgreSQL have mount namespaces below this one. Unless an unmount reaches them, a failed disk stays so.
    subprocess.run(["mount", "--make-rshared", "/"], check=True)
    for name in "http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY":
        os.environ.pop(name, None)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    seed = os.environ.get("RINGFORT_TEST_SEED") or random.randrange(1 << 32)
    parser.add_argument("--seconds", type=int, default=3600, help="how long faults happen (3600)")
    parser.add_argument("--seed", type=int, default=seed, help="of an earlier run")
    parser.add_argument("--faults", help=f"some of {','.join(FAULTS)}")
    parser.add_argument("--single", action="store_true", help="one disk with one copy, without the cloud's services")
    arguments = parser.parse_args()
    kind = SingleSoak if arguments.single else CloudSoak
    faults = arguments.faults.split(",") if arguments.faults else kind.fault_names
    if unknown := set(faults) - set(kind.fault_names):
        parser.error(f"no such faults in this form: {', '.join(sorted(unknown))}")
    if arguments.seconds < 1:
        parser.error("--seconds must be at least 1")
    if os.geteuid() != 0:
        parser.error("network namespaces and loop devices need root")
    isolate()
    # A node that joins the cloud waits for its copy of the database.
    program.START_SECONDS = 240
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))
    soak = kind(arguments.seconds, arguments.seed, faults)
    try:
        soak.go()
    except Exception as error:
        soak.tally.violation(f"the run with seed {soak.seed} has broken off: {error!r:.200}")
        raise
    finally:
        soak.remove(keep=True)
    sys.exit(1 if soak.tally.violations else 0)


if __name__ == "__main__":
    main()
