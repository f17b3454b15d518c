"""Runs fio on a Ringfort volume, on a file behind qemu-nbd and on Ceph RBD, in turn: `make bench-volumes`.

Ringfort and Ceph keep three replicas. qemu-nbd keeps one, and shows what the machine can do. Ceph is measured only if
its packages are installed and this runs as root.
"""

import argparse
import contextlib
import json
import os
import pathlib
import random
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))

from harness.ringfort import free_port, ringfort  # noqa: E402
from harness.cloud import Cloud  # noqa: E402
from harness.volume_export import Export, Volumes  # noqa: E402


class Workload(NamedTuple):
    name: str
    options: str
    unit: str


class Target(NamedTuple):
    name: str
    options: list[str]
    environment: dict[str, str]


# The sequential write comes first, so that reads find data.
FILL = Workload("4 MiB write, depth 8", "--rw=write --bs=4M --iodepth=8 --end_fsync=1", "MB/s")
FLUSHED_WRITES = Workload(
    "4 KiB random write, flush after each", "--rw=randwrite --bs=4k --iodepth=1 --fsync=1", "IOPS"
)
SEQUENTIAL_READS = [
    Workload("4 MiB read, depth 8", "--rw=read --bs=4M --iodepth=8", "MB/s"),
    Workload("128 KiB read, depth 1", "--rw=read --bs=128k --iodepth=1", "MB/s"),
]
WORKLOADS = [
    FILL,
    *SEQUENTIAL_READS,
    Workload("4 KiB random read, depth 1", "--rw=randread --bs=4k --iodepth=1", "IOPS"),
    Workload("4 KiB random read, depth 32", "--rw=randread --bs=4k --iodepth=32", "IOPS"),
    Workload("4 KiB random write, depth 32", "--rw=randwrite --bs=4k --iodepth=32 --end_fsync=1", "IOPS"),
    FLUSHED_WRITES,
]
AGED = [workload._replace(name=f"Aged: {workload.name}") for workload in SEQUENTIAL_READS]


def nbd(name: str, uri: str) -> Target:
    return Target(name, ["--ioengine=nbd", f"--uri={uri}"], {})


def fio(target: Target, mebibytes: int, options: list[str]) -> dict[str, float]:
    """Returns the job's rate in each unit."""
    command = ["fio", "--name=bench", f"--size={mebibytes}M", "--output-format=json", *target.options, *options]
    output = subprocess.check_output(command, env={**os.environ, **target.environment}, text=True)
    job = json.loads(output[output.index("{") :])["jobs"][0]
    return {
        "IOPS": job["read"]["iops"] + job["write"]["iops"],
        "MB/s": (job["read"]["bw_bytes"] + job["write"]["bw_bytes"]) / 1e6,
    }


@contextlib.contextmanager
def qemu_nbd(directory: pathlib.Path, mebibytes: int) -> Iterator[Target]:
    image, socket = directory / "raw", directory / "qemu.sock"
    with image.open("wb") as file:
        file.truncate(mebibytes << 20)
    options = ["--persistent", "--shared=4", "--format=raw", "--cache=none", "--aio=native", f"--socket={socket}"]
    with subprocess.Popen(["qemu-nbd", *options, image]) as server:
        try:
            while not socket.exists():
                if server.poll() is not None:
                    sys.exit("bench-volumes: qemu-nbd did not start")
                time.sleep(0.05)
            yield nbd("qemu-nbd", f"nbd+unix:///?socket={socket}")
        finally:
            server.terminate()


@contextlib.contextmanager
def ceph_rbd(directory: pathlib.Path, mebibytes: int) -> Iterator[Target]:
    scripts, state = ROOT / "benchmarks/Peers/ceph-rgw", directory / "ceph"
    state.mkdir()
    variables = {"STATE": str(state), "PORT": str(free_port()), "CEPH_CONF": str(state / "ceph.conf")}
    environment = {**os.environ, **variables}
    try:
        for command in (
            [str(scripts / "up.sh")],
            ["ceph", "osd", "pool", "create", "rbd", "32"],
            ["rbd", "pool", "init", "rbd"],
            ["rbd", "create", f"--size={mebibytes}M", "bench"],
        ):
            subprocess.run(command, env=environment, check=True, stdout=sys.stderr)
        yield Target("Ceph RBD", ["--ioengine=rbd", "--pool=rbd", "--rbdname=bench", "--clientname=admin"], variables)
    finally:
        subprocess.run([scripts / "down.sh"], env=environment, check=False)


@contextlib.contextmanager
def exported(volumes: Volumes, volume: str) -> Iterator[Export]:
    export = Export(volumes.node.data, volume)
    try:
        yield export.start()
        export.stop()
    finally:
        export.kill()


def compare(targets: list[Target], mebibytes: int, seconds: int, runs: int) -> None:
    print("| median | " + " | ".join(target.name for target in targets) + " |")
    print("|---|" + "--:|" * len(targets))
    measure(WORKLOADS, targets, mebibytes, seconds, runs)
    rounds = [[read_after_aging(target, mebibytes) for target in targets] for _ in range(runs)]
    at_once = [f"{statistics.median(rates):,.0f}" for rates in zip(*rounds, strict=True)]
    print(f"| {AGED[0].name}, the first pass without a pause, MB/s | " + " | ".join(at_once) + " |", flush=True)
    for target in targets:
        age(target, mebibytes)
    time.sleep(min(10, mebibytes / 8))
    measure(AGED, targets, mebibytes, seconds, runs)


def age(target: Target, mebibytes: int) -> None:
    """Writes the whole disk, and then a quarter of it in random 4 KiB blocks, as a database does."""
    fio(target, mebibytes, FILL.options.split())
    options = ["--rw=randwrite", "--bs=4k", "--iodepth=32", f"--io_size={mebibytes // 4}M", "--randseed=7"]
    fio(target, mebibytes, [*options, "--end_fsync=1"])


def read_after_aging(target: Target, mebibytes: int) -> float:
    age(target, mebibytes)
    return fio(target, mebibytes, AGED[0].options.split())["MB/s"]


def measure(workloads: list[Workload], targets: list[Target], mebibytes: int, seconds: int, runs: int) -> None:
    for workload in workloads:
        options = workload.options.split()
        if workload is not FILL:
            options += ["--time_based", f"--runtime={seconds}"]
        rounds = [[fio(target, mebibytes, options)[workload.unit] for target in targets] for _ in range(runs)]
        medians = [f"{statistics.median(rates):,.0f}" for rates in zip(*rounds, strict=True)]
        print(f"| {workload.name}, {workload.unit} | " + " | ".join(medians) + " |", flush=True)


def measure_space(volumes: Volumes, export: Export, mebibytes: int) -> None:
    """Overwrites the only volume five times at random, and reports its space then and when it has been idle."""
    options = ["--rw=randwrite", "--bs=4k", "--iodepth=32", "--norandommap", f"--io_size={5 * mebibytes}M"]
    fio(nbd("Ringfort", export.uri), mebibytes, [*options, "--end_fsync=1"])
    sizes = [volumes.stored_bytes()]
    while len(sizes) < 4 or len(set(sizes[-4:])) > 1:
        time.sleep(1)
        sizes.append(volumes.stored_bytes())
    first, last = (size / (mebibytes << 20) for size in (sizes[0], sizes[-1]))
    print(f"\nSpace after five random overwrites: {first:.2f} times the live data, {last:.2f} once idle")
    print(f"Memory of the export with {mebibytes} MiB written: {export.resident_mib()} MiB, peak {export.peak_mib()}")


def measure_snapshot(volumes: Volumes, mebibytes: int) -> None:
    """Times a snapshot and a clone through the API, until each is available."""
    gibibytes = -(-mebibytes // 1024)
    volume = volumes.create(gibibytes)
    with exported(volumes, volume) as export:
        fio(nbd("Ringfort", export.uri), mebibytes, FILL.options.split())
    started = time.monotonic()
    snapshot = volumes.snapshot(volume)
    between = time.monotonic()
    volumes.create(gibibytes, snapshot_id=snapshot)
    print(f"With {mebibytes} MiB written: snapshot {between - started:.2f} s, clone {time.monotonic() - between:.2f} s")


def measure_backup(store: Cloud, volumes: Volumes, mebibytes: int) -> None:
    """Backs up the same random bytes as a volume and as a file with restic, both through the store's S3 API."""
    source, secret = store.scratch / "source.raw", store.scratch / "secret"
    with source.open("wb") as file:
        for _ in range(mebibytes):
            file.write(os.urandom(1 << 20))
    credentials, client = store.credentials(), store.client()
    url = credentials["AWS_ENDPOINT_URL"]
    secret.write_text(credentials["AWS_SECRET_ACCESS_KEY"])
    client("PUT", "/backups")
    target = [
        "--s3",
        url,
        "--bucket",
        "backups",
        "--user",
        credentials["AWS_ACCESS_KEY_ID"],
        "--secret-key-file",
        secret,
    ]
    ringfort("volume", "backup-target", "add", "bench", "--data", store.data, "--default", "--no-encrypt", *target)
    restic = ["restic", "--quiet", "--no-cache", "--repo", f"s3:{url}/restic"]
    environment = {**os.environ, **credentials, "RESTIC_PASSWORD": "bench"}
    subprocess.run([*restic, "init"], env=environment, check=True, stdout=subprocess.DEVNULL)
    volume = volumes.create(-(-mebibytes // 1024))
    with exported(volumes, volume) as export:
        subprocess.run(["nbdcopy", "--flush", source, export.uri], check=True)
    started = time.monotonic()
    volumes.make("backup", volume_id=volume)
    between = time.monotonic()
    subprocess.run([*restic, "backup", source], env=environment, check=True)
    ours, theirs = ((mebibytes << 20) / 1e6 / seconds for seconds in (between - started, time.monotonic() - between))
    full = int(client("HEAD", "/backups").headers["X-Container-Bytes-Used"])
    # Runs of 1 MiB that are not aligned to chunks, so that each changes two of them.
    offsets = random.Random(1).sample(range(mebibytes - 1), max(1, mebibytes // 100))
    with exported(volumes, volume) as export:
        if problem := export.io(*(f"write -s {source} {offset * 1024 + 512}k 1M" for offset in offsets), "flush"):
            sys.exit(problem)
    started = time.monotonic()
    volumes.make("backup", volume_id=volume, incremental=True)
    elapsed = time.monotonic() - started
    added = int(client("HEAD", "/backups").headers["X-Container-Bytes-Used"]) - full
    print(f"Full backup of {mebibytes} MiB: {ours:.0f} MB/s, restic {theirs:.0f} MB/s")
    print(f"Incremental backup after 1 % has changed: {100 * added / full:.1f} % of the bytes, {elapsed:.2f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="check in a few seconds that it works, without Ceph")
    parser.add_argument("--fio-only", action="store_true", help="leave out space, backups and snapshots")
    arguments = parser.parse_args()
    quick = arguments.quick
    mebibytes, seconds, runs, snapshot_sizes = (8, 1, 1, [8]) if quick else (1024, 3, 3, [1024, 10240])
    tools = ("ceph-mon", "ceph-mgr", "ceph-osd", "radosgw", "rbd", "jq")
    has_ceph = os.geteuid() == 0 and all(shutil.which(tool) for tool in tools)
    with contextlib.ExitStack() as stack:
        store = Cloud()
        stack.callback(store.remove)
        volumes = Volumes(store.start(), store.cloud_port)
        export = stack.enter_context(exported(volumes, volumes.create()))
        with contextlib.ExitStack() as peers:
            directory = pathlib.Path(peers.enter_context(tempfile.TemporaryDirectory(prefix="ringfort-peers-")))
            targets = [nbd("Ringfort", export.uri), peers.enter_context(qemu_nbd(directory, mebibytes))]
            if has_ceph and not quick:
                targets.append(peers.enter_context(ceph_rbd(directory, mebibytes)))
            elif not quick:
                print(f"Skipping Ceph RBD: it needs root and {', '.join(tools)}\n")
            compare(targets, mebibytes, seconds, runs)
        if arguments.fio_only:
            return
        measure_space(volumes, export, mebibytes)
        measure_backup(store, volumes, mebibytes)
        for size in snapshot_sizes:
            measure_snapshot(volumes, size)


if __name__ == "__main__":
    main()
