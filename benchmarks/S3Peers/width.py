"""The CPU time of every kind of request, beside the best peer that has it: `make bench-width`, as root.

The systems take turns in each round, with the same requests. A server's time includes its work after the responses.
The rows of clients compare `ringfort` with mc and s5cmd, all against Ringfort. Sizes are drawn anew for each run.
compare.py says what each system keeps of a write. The exit status is 1 if a system fails a row that it should have.
"""

import argparse
import hashlib
import http.server
import itertools
import json
import random
import re
import resource
import statistics
import sys
import tempfile
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import NamedTuple

import floors
from calls import RefusedError
from floors import AT_REST, MD5, P256, P384, SHA256, TLS
from stores import BUILD, ELLIPTIC_KEY, ERASURE_CODED, PEER_PROGRAMS, STARTS, Programs, System, enter_own_network
from workloads import MIB, Round, Workloads, encoded

ALL, WITH_MINIO, ALONE = ("ringfort", "minio", "seaweedfs"), ("ringfort", "minio"), ("ringfort",)
CLIENTS = ("ringfort", "mc", "s5cmd")
# Each group of rows has new stores.
GROUPS = ("plain", "erasure", "degraded", "tls", "clients")
HOOK_PORT = 7900
HOOK = f"http://127.0.0.1:{HOOK_PORT}/"
ENVIRONMENTS = {
    "minio": {
        "MINIO_KMS_SECRET_KEY": "bench:" + encoded(bytes(range(32))),
        "MINIO_SCANNER_SPEED": "slowest",
        "MINIO_NOTIFY_WEBHOOK_ENABLE_hook": "on",
        "MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook": HOOK,
    },
    "seaweedfs": {"WEED_S3_SSE_KEY": "bench"},
}

SSE = "x-amz-server-side-encryption"
SSE_S3, SSE_KMS = {SSE: "AES256"}, {SSE: "aws:kms", f"{SSE}-aws-kms-key-id": "bench"}
SSE_C = {
    f"{SSE}-customer-algorithm": "AES256",
    f"{SSE}-customer-key": encoded(bytes(range(32))),
    f"{SSE}-customer-key-md5": encoded(hashlib.md5(bytes(range(32))).digest()),
}
TAGS = b"<Tagging><TagSet><Tag><Key>team</Key><Value>storage</Value></Tag></TagSet></Tagging>"
HALF, LIMITED, AHEAD, BEHIND = "at most half", "limited", "ahead", "behind"


class Sizes(NamedTuple):
    small: int
    medium: int
    large: int


class Row(NamedTuple):
    name: str
    prepare: Callable[[Workloads], Round]
    systems: tuple[str, ...] = ALL
    group: str = "plain"
    # The hashes and ciphers that the protocol demands, and the bytes that pass through them.
    demands: tuple[str, ...] = ()
    size: int = 0


class ClientRow(NamedTuple):
    name: str
    # Takes Ringfort's store, the client, and the stores by their names.
    prepare: Callable[[Workloads, str, dict[str, Workloads]], Round]
    systems: tuple[str, ...] = CLIENTS
    group: str = "clients"


class Webhook(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    lock, events = threading.Lock(), 0

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("content-length", 0)))
        with Webhook.lock:
            Webhook.events += 1
        self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")

    def do_HEAD(self) -> None:
        self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")


def transfer_rows(label: str, size: int) -> Iterator[Row]:
    """The rows that exist both for small and for large objects."""
    row, put, get = partial(Row, size=size), partial(Workloads.put, size=size), partial(Workloads.get, size=size)
    yield row(f"PUT {label}", put, demands=(MD5,))
    yield row(f"GET {label}", get)
    yield row(f"PUT {label}, CRC32 trailer", partial(put, framing="crc32"), demands=(MD5,))
    yield row(f"PUT {label}, CRC64NVME trailer", partial(put, framing="crc64nvme"), demands=(MD5,))
    yield row(f"PUT {label}, signed chunks", partial(put, framing="signed"), demands=(MD5, SHA256))
    yield row(f"PUT {label}, SSE-S3", partial(put, headers=SSE_S3), demands=(MD5, AT_REST))
    yield row(f"GET {label}, SSE-S3", partial(get, written=SSE_S3), demands=(AT_REST,))
    # Swift's clients check an ETag as an MD5, also of these objects.
    yield row(f"PUT {label}, SSE-KMS", partial(put, headers=SSE_KMS), WITH_MINIO, demands=(MD5, AT_REST))
    yield row(f"GET {label}, SSE-KMS", partial(get, written=SSE_KMS), WITH_MINIO, demands=(AT_REST,))
    row = partial(row, group="tls")
    yield row(f"HTTPS PUT {label}, CRC32 trailer", partial(put, framing="crc32"), demands=(TLS, MD5))
    yield row(f"HTTPS GET {label}", get, demands=(TLS,))
    yield row(f"HTTPS PUT {label}, SSE-C", partial(put, headers=SSE_C), demands=(TLS, AT_REST))
    yield row(f"HTTPS GET {label}, SSE-C", partial(get, written=SSE_C, repeats=True), demands=(TLS, AT_REST))


def server_rows(sizes: Sizes) -> Iterator[Row]:
    small, medium, large = sizes
    yield from transfer_rows("small", small)
    yield from transfer_rows("large", large)
    yield Row("PUT medium", lambda w: w.put(medium), demands=(MD5,), size=medium)
    yield Row("GET medium", lambda w: w.get(medium))
    yield Row("GET a small range", lambda w: w.ranges(small, of=large))
    yield Row("HEAD", lambda w: w.about("HEAD", small))
    yield Row("HEAD, no such key", Workloads.missing)
    yield Row("PutObjectTagging", lambda w: w.about("PUT", small, {"tagging": ""}, TAGS))
    yield Row("GetObjectTagging", lambda w: w.about("GET", small, {"tagging": ""}))
    yield Row("PUT small, versioned", lambda w: w.put(small, w.versioned()))
    yield Row("GET small, versioned", lambda w: w.get(small, w.versioned()))
    yield Row("ListObjectsV2, 1,000 keys", lambda w: w.listing(w.bucket(), {"list-type": "2"}))
    yield Row("ListObjectVersions, 1,000", lambda w: w.listing(w.versioned(), {"versions": ""}))
    yield Row("DELETE", Workloads.delete)
    yield Row("DeleteObjects, a key", lambda w: w.delete_many(w.bucket()))
    yield Row("DeleteObjects, versioned, a key", lambda w: w.delete_many(w.versioned()))
    yield Row("Multipart upload of one small part", lambda w: w.multipart(small, w.count() // 4, 1))
    yield Row(
        "Multipart upload, a large part", lambda w: w.multipart(large, 1, w.count(large)), ALL, "plain", (MD5,), large
    )
    yield Row("GET small, IAM user", lambda w: w.get(small, keys=w.reader), WITH_MINIO)
    yield Row("GET small, STS session", lambda w: w.get(small, keys=w.session()), WITH_MINIO)
    yield Row("GET small, bucket policy", lambda w: w.anonymous(small))
    yield Row("PUT small, quota", lambda w: w.put(small, w.with_quota()), WITH_MINIO)
    yield Row("PUT small, notification", lambda w: w.notified(small, HOOK, lambda: Webhook.events), WITH_MINIO)
    yield Row("Swift PUT small", lambda w: w.swift_put(small), ALONE)
    yield Row("Swift GET small", lambda w: w.swift_get(small), ALONE)
    yield Row("Swift GET large, static manifest", lambda w: w.large_object(large, is_static=True), ALONE)
    yield Row("Swift GET large, dynamic manifest", lambda w: w.large_object(large, is_static=False), ALONE)

    for label, size in zip(sizes._fields, sizes, strict=True):
        yield Row(f"PUT {label}, erasure-coded", partial(Workloads.put, size=size), WITH_MINIO, "erasure", (MD5,), size)
        yield Row(f"GET {label}, erasure-coded", partial(Workloads.get, size=size), WITH_MINIO, "erasure")
    yield Row("GET a small range, erasure-coded", lambda w: w.ranges(small, of=large), WITH_MINIO, "erasure")
    yield Row("GET medium, degraded", lambda w: w.degraded(medium, sizes), WITH_MINIO, "degraded")
    yield Row("GET large, degraded", lambda w: w.degraded(large, sizes), WITH_MINIO, "degraded")
    yield Row("HTTPS GET, new connection, P-256", lambda w: w.handshakes(small, "prime256v1"), ALL, "tls", (P256,))
    yield Row("HTTPS GET, new connection, P-384", lambda w: w.handshakes(small, "secp384r1"), ALL, "tls", (P384,))


def client_rows(sizes: Sizes) -> Iterator[ClientRow]:
    small, _, large = sizes
    yield ClientRow("Client: upload, large", lambda w, client, _: w.copy(client, large, is_download=False))
    yield ClientRow("Client: download, large", lambda w, client, _: w.copy(client, large, is_download=True))
    yield ClientRow("Client: sync, a small file", lambda w, client, _: w.sync(client, small, is_unchanged=False))
    yield ClientRow("Client: sync, an unchanged file", lambda w, client, _: w.sync(client, small, is_unchanged=True))
    yield ClientRow(
        "Client: migrate, an object", lambda w, client, stores: w.migrate(client, small, stores["minio"]), CLIENTS[:2]
    )


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_round(row: Row | ClientRow, name: str, stores: dict[str, Workloads]) -> float:
    """Microseconds of CPU time for one unit."""
    if isinstance(row, Row):
        store = stores[name]
        work, clock = row.prepare(store), store.cpu_seconds
    else:
        store = stores["ringfort"]
        work, clock = row.prepare(store, name, stores), children_seconds
    store.settle()
    before = clock()
    work.run()
    store.settle()
    return (clock() - before) / work.units * 1e6


def warm_up(row: Row, store: Workloads) -> None:
    """Fills the caches. SeaweedFS fails some writes while it makes a new bucket's volumes, so a peer may fail here."""
    try:
        row.prepare(store).run()
    except RefusedError:
        if store.is_ringfort:
            raise


def measure(row: Row | ClientRow, names: list[str], stores: dict[str, Workloads], rounds: int) -> dict[str, float]:
    """The median of each system's rounds. A system that fails is left out."""
    samples: dict[str, list[float]] = {name: [] for name in names}
    for number in range(rounds):
        first = number % len(names)
        for name in names[first:] + names[:first]:
            try:
                if number == 0 and isinstance(row, Row):
                    warm_up(row, stores[name])
                if name in samples:
                    samples[name].append(run_round(row, name, stores))
            except RefusedError as error:
                print(f"{row.name}: {name} has failed: {error}", file=sys.stderr)
                del samples[name]
    return {name: statistics.median(values) for name, values in samples.items()}


def judge(own: float, best: float, floor: float) -> str:
    """A row is limited if the demanded hashes and ciphers take at least half of Ringfort's time."""
    if own > best:
        return BEHIND
    return HALF if own <= best / 2 else LIMITED if floor >= own / 2 else AHEAD


def report(row: Row | ClientRow, times: dict[str, float]) -> str | None:
    """Prints a line of the table, and returns the verdict if there is a peer."""
    own, peers = times.get("ringfort"), {name: value for name, value in times.items() if name != "ringfort"}
    cells = [row.name, f"{own:,.0f}" if own else "", ", ".join(f"{name} {value:,.0f}" for name, value in peers.items())]
    if not own or not peers:
        print("| " + " | ".join(cells) + " | | | |", flush=True)
        return None
    best = min(peers.values())
    floor = floors.microseconds(row.demands, row.size) if isinstance(row, Row) and own > best / 2 else 0
    verdict = judge(own, best, floor)
    print(
        "| " + " | ".join([*cells, f"{own / best:.2f}", f"{own / floor:.1f}" if floor else "", verdict]) + " |",
        flush=True,
    )
    return verdict


def start(group: str, names: list[str], options: argparse.Namespace, stack: ExitStack) -> dict[str, Workloads]:
    programs = Programs(options.ringfort.resolve(), options.peers.resolve())
    root = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=options.directory)))
    stores = {}
    for name in names:
        # Each group has its own ports, because those of killed stores linger.
        port = 7000 + 100 * ALL.index(name) + 10 * GROUPS.index(group)
        system = System(name, port, root / name, group == "tls", ELLIPTIC_KEY)
        system.environment = ENVIRONMENTS.get(name, {}) | {"MINIO_NOTIFY_WEBHOOK_QUEUE_DIR_hook": f"{root}/events"}
        stack.callback(system.stop)
        is_coded = name == "ringfort" and group in ("erasure", "degraded")
        STARTS[ERASURE_CODED if is_coded else name](system, programs)
        stores[name] = Workloads(system, programs, options.scale)
    return stores


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ringfort", type=Path, default=BUILD / "release/ringfort")
    parser.add_argument("--peers", type=Path, default=PEER_PROGRAMS, help="where minio, mc, weed and s5cmd are")
    parser.add_argument("--directory", type=Path, default=Path("/var/tmp"), help="for the stores' data (%(default)s)")
    parser.add_argument("--only", default="ringfort,minio,seaweedfs,mc,s5cmd", help="%(default)s")
    parser.add_argument("--rows", default="", help="a regular expression that the names of the rows must contain")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the number of requests in a round")
    parser.add_argument("--seed", type=int, default=random.randrange(10_000), help="repeats the sizes of a run")
    parser.add_argument("--json", type=Path, help="a file for the figures")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    enter_own_network()
    http.server.ThreadingHTTPServer.request_queue_size = 128
    hook = http.server.ThreadingHTTPServer(("127.0.0.1", HOOK_PORT), Webhook)
    threading.Thread(target=hook.serve_forever, daemon=True).start()
    draw = random.Random(options.seed).randrange
    sizes = Sizes(draw(1000, 12_000), draw(100_000, 600_000), draw(6 * MIB, 12 * MIB))
    print(f"Seed {options.seed}: small is {sizes.small:,} bytes, medium {sizes.medium:,}, large {sizes.large:,}.\n")
    print("| CPU time in us | Ringfort | Peers | Of the best peer | Of the hashes and ciphers | Verdict |")
    print("|---|--:|---|--:|--:|---|")

    chosen = options.only.split(",")
    rows: list[Row | ClientRow] = [*server_rows(sizes), *client_rows(sizes)]
    rows = [row for row in rows if re.search(options.rows, row.name) and set(chosen) & set(row.systems)]
    rows.sort(key=lambda row: GROUPS.index(row.group))
    results, verdicts, failures = {}, Counter[str | None](), 0
    for group, members in itertools.groupby(rows, lambda row: row.group):
        listed = list(members)
        servers = [name for name in ALL if name in chosen and any(name in row.systems for row in listed)]
        with ExitStack() as stack:
            stores = start(group, list(WITH_MINIO) if group == "clients" else servers, options, stack)
            for row in listed:
                names = [name for name in row.systems if name in chosen]
                results[row.name] = times = measure(row, names, stores, options.rounds)
                failures += len(names) - len(times)
                verdicts[report(row, times)] += 1

    print(
        f"\nOf {verdicts.total() - verdicts[None]} rows with a peer, {verdicts[HALF]} take at most half of the best "
        f"peer's time. Of the others, {verdicts[LIMITED]} are ahead and limited by a hash or a cipher, "
        f"{verdicts[AHEAD]} are ahead, and {verdicts[BEHIND]} are behind."
    )
    if options.json:
        options.json.write_text(json.dumps({"sizes": sizes._asdict(), "rows": results}, indent=1))
    if failures:
        sys.exit(f"{failures} measurements have failed, so the counts are incomplete.")


if __name__ == "__main__":
    main()
