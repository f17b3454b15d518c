"""How close a limited user gets to the limit on three nodes: `make bench-limits`."""

import argparse
import concurrent.futures
import contextlib
import pathlib
import sys
import tempfile
import time
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))

from harness.ringfort import ringfort  # noqa: E402
from harness.nodes import Node  # noqa: E402
from harness.waiting import eventually  # noqa: E402

# Covers the burst that an idle client may send.
WARM_UP_SECONDS = 3
BODIES = {"requests": bytes(4096), "bytes": bytes(1 << 20)}


class Load(NamedTuple):
    name: str
    method: str
    measure: str
    # For each client, the nodes that it uses in turn.
    clients: list[list[int]]


LOADS = [
    Load("GET of 4 KiB, two clients on each node", "GET", "requests", [[0], [1], [2]] * 2),
    Load("GET of 4 KiB, all clients on one node", "GET", "requests", [[2]] * 4),
    Load("GET of 4 KiB, one client that rotates", "GET", "requests", [[0, 1, 2]]),
    Load("GET of 1 MiB, clients spread 1:1:4", "GET", "bytes", [[0], [1]] + [[2]] * 4),
    Load("PUT of 1 MiB, one client on each node", "PUT", "bytes", [[0], [1], [2]]),
]


def rate(nodes: list[Node], load: Load, seconds: float) -> float:
    """Requests or bytes a second. A request at an edge of the interval counts in proportion."""
    start = time.monotonic() + WARM_UP_SECONDS
    end, body = start + seconds, BODIES[load.measure]

    def run(number: int) -> float:
        clients, done = [nodes[node].client() for node in load.clients[number]], 0.0
        request = (f"/c/{number}", body) if load.method == "PUT" else (f"/c/{load.measure}", None)
        while (began := time.monotonic()) < end:
            clients.append(clients.pop(0))
            status = clients[0](load.method, *request).status
            assert status < 300, status
            ended = time.monotonic()
            done += max(0, min(ended, end) - max(began, start)) / (ended - began)
        for client in clients:
            client.close()
        return done

    with concurrent.futures.ThreadPoolExecutor(len(load.clients)) as pool:
        return sum(pool.map(run, range(len(load.clients)))) / seconds * (len(body) if load.measure == "bytes" else 1)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=10, help="of each load")
    parser.add_argument("--requests", type=int, default=200, help="the limit, in requests a second")
    parser.add_argument("--bytes", type=int, default=10 << 20, help="the limit, in bytes a second")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="ringfort-limits-") as scratch, contextlib.ExitStack() as cleanup:
        first = Node(pathlib.Path(scratch), "one")
        nodes = [first] + [Node(pathlib.Path(scratch), name, first) for name in ("two", "three")]
        for node in nodes:
            cleanup.callback(node.kill)
        first.up()
        for node in nodes[1:]:
            node.join(first.token())
        client = cleanup.enter_context(contextlib.closing(first.client()))
        uploads = [("/c", b"")] + [(f"/c/{name}", body) for name, body in BODIES.items()]
        eventually(lambda: all(client("PUT", *upload).status < 300 for upload in uploads), "the objects are stored")
        print("| Load | Limit | Reached | Ratio |\n|---|--:|--:|--:|")
        subject = ("--data", first.data, "user", "admin:admin")
        for load in LOADS:
            limit = getattr(options, load.measure)
            ringfort("limit", "set", *subject, f"--{load.measure}-per-second", limit)
            reached = rate(nodes, load, options.seconds)
            ringfort("limit", "unset", *subject)
            print(f"| {load.name} | {limit:,} {load.measure}/s | {reached:,.0f} | {reached / limit:.2f} |", flush=True)


if __name__ == "__main__":
    main()
