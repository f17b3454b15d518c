"""What loads and repairs get from modelled hard disks, as a part of what those can do. Prints JSON lines.

The disks run in slow motion, so that two cores can keep up with twelve of them. Put TMPDIR on a tmpfs with 8 GiB.
"""

import argparse
import contextlib
import json
import threading
import time
from collections.abc import Callable, Iterator

from bench import BYTES_PER_SECOND, SEEKS_PER_SECOND, Figures, Node, node

# isort: split
from harness.ringfort import ringfort

SLOWNESS = 3
HARD_DISK = f"hdd {SLOWNESS}"
RATE = BYTES_PER_SECOND / SLOWNESS
HELD = 'ringfort_device_objects{device="d1"'


def command(one: Node, *arguments: object) -> None:
    ringfort(*arguments, "--data", one.store.data)


def use_fragments(one: Node) -> None:
    command(one, "policy", "create", "cold", "--erasure", "4+2")
    command(one, "rebalance", "status", "--watch", "--timeout", "50")
    one.client("DELETE", "/c")
    assert one.client("PUT", "/c", headers={"X-Storage-Policy": "cold"}).status == 201


def fill(one: Node, count: int, size: int) -> None:
    """Writes each name once, so that the logs have no garbage, and empties the caches."""
    body = bytes(size)

    def work(first: int) -> None:
        client = one.store.client()
        for number in range(first, count, 8):
            assert client("PUT", f"/c/{number * 7919 % 99999989:08}", body).status == 201

    threads = [threading.Thread(target=work, args=(first,)) for first in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    # The restart leaves a half-empty segment, whose compaction would take longer than the measurement.
    for number in range(1, one.disks + 1):
        command(one, "workers", "pause", f"compactor-d{number}")
    one.store.stop()
    one.store.start()
    one.client = one.store.client()
    one.become(HARD_DISK)
    time.sleep(0.1)


@contextlib.contextmanager
def trickle(one: Node, per_second: int) -> Iterator[None]:
    """Reads one cached object meanwhile."""
    stop, client = threading.Event(), one.store.client()

    def work() -> None:
        while per_second and not stop.wait(1 / per_second):
            assert client("GET", "/c/00000000").status == 200

    thread = threading.Thread(target=work)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def progress(count: Callable[[], float], total: float, seconds: float = 12) -> float:
    """The growth of `count` in a second, from its first step until it has nearly reached `total`."""
    first, deadline = count(), time.monotonic() + 60
    while count() == first and time.monotonic() < deadline:
        time.sleep(0.02)
    first, began = count(), time.monotonic()
    while count() < 0.98 * total and time.monotonic() < began + seconds:
        time.sleep(0.05)
    return (count() - first) / (time.monotonic() - began)


def replace(one: Node) -> float:
    """Replaces the first disk, and returns the objects that it gets in a second."""
    (one.store.scratch / "new").mkdir()
    objects = one.metric(HELD)
    command(one, "device", "replace", "d1", "--with", one.store.scratch / "new", "--force")
    while one.metric(HELD) == objects:
        time.sleep(0.02)
    return progress(lambda: one.metric(HELD), objects)


def puts() -> Figures:
    with node(3) as one:
        one.become(HARD_DISK)
        return {"270_kB": one.load("PUT", 6, size=270_000)["rate"] * 270_000 / RATE}


def streams() -> Figures:
    with node(3) as one:
        # A new log is filled with zeros first.
        time.sleep(3)
        one.become(HARD_DISK)
        # Without a length: a tmpfs takes a second to allocate the files.
        body = [bytes(1 << 20)] * 128
        uploads = [
            threading.Thread(target=one.store.client(), args=("PUT", f"/c/large{number}", body)) for number in range(4)
        ]
        began = time.monotonic()
        for upload in uploads:
            upload.start()
        for upload in uploads:
            upload.join()
        seconds = time.monotonic() - began
        assert all(one.client("HEAD", f"/c/large{number}").status == 200 for number in range(4))
        return {"four_of_sequential": 4 * sum(map(len, body)) / seconds / RATE}


def syncs() -> Figures:
    with node(12) as one:
        use_fragments(one)
        before = one.metric("ringfort_device_commits{")
        for number in range(200):
            assert one.client("PUT", f"/c/{number}", bytes(100_000)).status == 201
        files = sum(path.is_file() for path in one.store.data.glob("devices/*/blobs/*/*"))
        # A file and its folder are synced.
        return {"100_kB_under_4+2": (one.metric("ringfort_device_commits{") - before + 2 * files) / 200}


def replicas() -> Figures:
    with node(12) as one:
        fill(one, 8000, 100_000)
        return {"rate_of_sequential": replace(one) * 100_000 / RATE}


def fragments() -> Figures:
    with node(6) as one:
        use_fragments(one)
        fill(one, 4000, 200_000)
        (one.store.scratch / "new").mkdir()
        size = 'ringfort_device_live_bytes{device="d1"'
        total = one.metric(size)
        command(one, "device", "replace", "d1", "--with", one.store.scratch / "new", "--force")
        while not 0.02 * total < one.metric(size) < total / 2:
            time.sleep(0.02)
        return {"rate_of_sequential": progress(lambda: one.metric(size), total) / RATE}


def seeks() -> Figures:
    """For a cold GET among 200,000 objects, with the indexes on the hard disks and elsewhere."""
    found: Figures = {}
    with node(3) as one:
        one.fill(200_000, 4096)
        for name, arguments in (("index_on_disk", []), ("index_on_ssd", ["--index-directory", str(one.models)])):
            one.become("ssd")
            one.store.stop()
            one.store.arguments += arguments
            one.store.start()
            one.client = one.store.client()
            one.become(HARD_DISK)
            found[name] = 3 * SEEKS_PER_SECOND / SLOWNESS / one.load("GET", 8, clients=24, names=200_000)["rate"]
    return found


def drain() -> Figures:
    rates = []
    for reads in (0, 40):
        with node(6) as one:
            fill(one, 6000, 16_384)
            with trickle(one, reads):
                objects, began = one.metric(HELD), time.monotonic()
                command(one, "device", "drain", "d1")
                while one.metric(HELD) and time.monotonic() < began + 60:
                    time.sleep(0.05)
                rates.append((objects - one.metric(HELD)) / (time.monotonic() - began))
    return {"alone": rates[0], "beside_40_gets_of_alone": rates[1] / rates[0]}


def shares() -> Figures:
    """Clients that want every seek of the disks, beside a rebuild."""
    with node(4) as one:
        fill(one, 12_000, 100_000)
        one.load("GET", 4, names=12_000)
        alone = one.load("GET", 4, names=12_000)["rate"]
        beside: list[Figures] = []
        clients = threading.Thread(target=lambda: beside.append(one.load("GET", 14, names=12_000)))
        clients.start()
        repair = replace(one) * 100_000 / RATE
        clients.join()
        return {
            "gets_of_alone": beside[0]["rate"] / alone,
            "failed": beside[0]["failed"],
            "rebuild_of_sequential": repair,
        }


PARTS = {part.__name__: part for part in (puts, streams, syncs, replicas, fragments, seeks, drain, shares)}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=list(PARTS))
    for name in parser.parse_args().only:
        print(json.dumps({name: PARTS[name]()}), flush=True)
