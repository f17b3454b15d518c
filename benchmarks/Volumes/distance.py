"""Times a backup and a restore through a delaying proxy, in turn with restic: `protection.py --distant`.

Every run has a new store as its target, in a process of its own. The runs without a delay use the proxy too.
"""

import contextlib
import os
import pathlib
import re
import shutil
import socket
import socketserver
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from harness.cloud import Cloud
from harness.ringfort import Store, ringfort
from harness.volume_api import VolumeAPI

DELAY = 0.1
ROUNDS = 3
# No further round begins after this many seconds.
LAST_START = 120
PIECE = 1 << 20


class DelayingProxy(socketserver.ThreadingTCPServer):
    """Holds each request for `delay` seconds, and once more if it waits for 100 Continue."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, target: int, delay: float) -> None:
        super().__init__(("127.0.0.1", 0), DelayedConnection)
        self.target, self.delay = target, delay
        self.requests: list[bytes] = []
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class DelayedConnection(socketserver.StreamRequestHandler):
    server: DelayingProxy
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with socket.create_connection(("127.0.0.1", self.server.target)) as target, contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.pass_responses, args=(target,), daemon=True).start()
            while head := self.read_head():
                self.server.requests.append(head.split()[0])
                time.sleep(self.server.delay * (2 if b"100-continue" in head else 1))
                target.sendall(head)
                length = re.search(rb"(?im)^content-length: *(\d+)", head)
                rest = int(length[1]) if length else 0
                while rest and (piece := self.rfile.read(min(rest, PIECE))):
                    target.sendall(piece)
                    rest -= len(piece)
            target.shutdown(socket.SHUT_RDWR)

    def read_head(self) -> bytes:
        head = b""
        while not head.endswith(b"\r\n\r\n"):
            if not (line := self.rfile.readline()):
                return b""
            head += line
        return head

    def pass_responses(self, target: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while piece := target.recv(PIECE):
                self.connection.sendall(piece)
            self.connection.shutdown(socket.SHUT_RDWR)


class Run(NamedTuple):
    seconds: float
    requests: int
    peak_mib: int
    # What the process had before the work began.
    idle_mib: int


@contextlib.contextmanager
def new_target(delay: float) -> Iterator[tuple[DelayingProxy, dict[str, str]]]:
    store: Any = Store()
    try:
        store.start().client()("PUT", "/backups")
        with DelayingProxy(store.port, delay) as proxy:
            yield proxy, store.credentials()
            proxy.shutdown()
    finally:
        store.remove()


def measure(proxy: DelayingProxy, work: Callable[[], tuple[int, int]]) -> Run:
    """`work` returns its peak memory, and how much of that was in use before."""
    os.sync()
    proxy.requests.clear()
    began = time.monotonic()
    peak, idle = work()
    return Run(time.monotonic() - began, len(proxy.requests), peak, idle)


def run_ringfort(api: Any, volume: str, delay: float) -> list[Run]:
    """The memory is that of the whole node, which also stores the volume."""
    node, made = api.node, []
    process = pathlib.Path(f"/proc/{node.process.pid}")

    def peak_mib() -> int:
        return int(re.findall(r"VmHWM:\s*(\d+)", (process / "status").read_text())[0]) >> 10

    def make(kind: str, **fields: str) -> tuple[int, int]:
        (process / "clear_refs").write_text("5")
        idle = peak_mib()
        made.append(api.begin(kind, **fields))
        while api.show(kind, made[-1])["status"].startswith(("creating", "restoring")):
            time.sleep(0.05)
        api.wait(kind, made[-1])
        return peak_mib(), idle

    with new_target(delay) as (proxy, credentials):
        secret = node.scratch / "secret"
        secret.write_text(credentials["AWS_SECRET_ACCESS_KEY"])
        place = ["--s3", proxy.url, "--bucket", "backups", "--user", credentials["AWS_ACCESS_KEY_ID"]]
        files = ["--secret-key-file", secret, "--key-file", node.scratch / "key", "--data", node.data]
        ringfort("volume", "backup-target", "add", "bench", "--no-cloud-backups", *place, *files)
        backup = measure(proxy, lambda: make("backup", volume_id=volume, container="bench"))
        restore = measure(proxy, lambda: make("volume", backup_id=made[0]))
        proxy.delay = 0
        api.delete("volume", made[1])
        api.delete("backup", made[0])
        ringfort("volume", "backup-target", "remove", "bench", "--data", node.data)
    return [backup, restore]


def run_restic(source: pathlib.Path) -> list[Run]:
    restored = source.with_name("restored")
    with new_target(DELAY) as (proxy, credentials):

        def restic(*words: str | pathlib.Path) -> tuple[int, int]:
            command = ["restic", "--quiet", "--no-cache", "--repo", f"s3:{proxy.url}/backups", *words]
            environment = {**os.environ, **credentials, "RESTIC_PASSWORD": "bench"}
            with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) as process:
                _, status, usage = os.wait4(process.pid, 0)
            assert status == 0, words
            os.sync()
            return usage.ru_maxrss >> 10, 0

        restic("init")
        runs = [measure(proxy, lambda: restic("backup", source))]
        runs.append(measure(proxy, lambda: restic("restore", "latest", "--target", restored)))
    shutil.rmtree(restored)
    return runs


def report(rounds: list[list[list[Run]]], mebibytes: int) -> None:
    print(f"{mebibytes} MiB of random bytes, encrypted; medians of {len(rounds)} rounds")
    for step, work in enumerate(("Backup", "Restore")):
        rates = []
        for place, name in enumerate(("Ringfort, no delay", "Ringfort, 100 ms", "restic, 100 ms")):
            runs = [one[place][step] for one in rounds]
            rates.append((mebibytes << 20) / 1e6 / statistics.median(run.seconds for run in runs))
            requests = statistics.median(run.requests for run in runs) * 1024 / mebibytes
            peak = max(run.peak_mib for run in runs)
            memory = f"{peak:6} MiB at the peak,{peak - min(run.idle_mib for run in runs):4} over idle"
            print(f"{work:8}{name:20}{rates[-1]:6.0f} MB/s{requests:7.0f} requests a GiB{memory}")
        print(f"{work} at 100 ms: {rates[1] / rates[0]:.2f} of the local rate, {rates[1] / rates[2]:.2f} of restic's")


def compare(mebibytes: int) -> None:
    began = time.monotonic()
    cloud: Any = Cloud()
    try:
        api: Any = VolumeAPI(cloud.start(), cloud.cloud_port)
        source, volume = cloud.scratch / "source.raw", api.make("volume", size=-(-mebibytes // 1024))
        with source.open("wb") as file:
            for _ in range(mebibytes):
                file.write(os.urandom(PIECE))
        with api.export(volume) as export:
            subprocess.run(["nbdcopy", "--flush", source, export.uri], check=True)
        rounds: list[list[list[Run]]] = []
        while not rounds or (len(rounds) < ROUNDS and time.monotonic() - began < LAST_START):
            rounds.append([run_ringfort(api, volume, 0), run_ringfort(api, volume, DELAY), run_restic(source)])
        report(rounds, mebibytes)
    finally:
        cloud.remove()
