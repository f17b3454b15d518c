"""The requests that real programs send, beside MinIO and SeaweedFS: `make bench-s3-daily`, as root.

Payloads are signed, as SDKs do. The rows with TLS run on stores of their own, without SeaweedFS. compare.py says what
each system keeps of a write. The last line is a plain write of three synced files, which shows the limit of the disk.
"""

import argparse
import base64
import hashlib
import os
import random
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path

from compare import HERE, KIB, MIB
from stores import PEER_PROGRAMS, REGION, STARTS, Programs, System, enter_own_network, start_ringfort, until

# Runs one round, and returns the requests, the seconds and the errors.
Round = Callable[[], tuple[int, float, int]]
SMALL = [f"/bench/small/{n // 40:03}/{n % 40:02}" for n in range(4000)]
VERSIONED = [f"/versions/kept/{n:04}" for n in range(500)]
PART, PARTS, FILE_MIB = 8 * MIB, 32, 512


class Session:
    """Prepares rounds on one system. Data to read is stored when a row first needs it."""

    def __init__(self, system: System, programs: Programs, seconds: int, file: Path) -> None:
        self.system, self.programs, self.seconds, self.file = system, programs, seconds, file
        self.stored: set[str] = set()
        self.rounds = 0
        for bucket in ("bench", "versions"):
            self.insist("PUT", f"/{bucket}/")
        document = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        self.insist("PUT", "/versions", document, "&versioning=")

    def insist(self, method: str, path: str, body: bytes = b"", query: str = "") -> bytes:
        def attempt() -> list[bytes]:
            digest = {"Content-MD5": base64.b64encode(hashlib.md5(body).digest()).decode()}
            status, response = self.system.request(method, path, body, query, digest)
            return [response] if status in (200, 409) else []

        return until(attempt, f"{method} {path} in {self.system.name}")[0]

    def objects(self, paths: list[str], size: int) -> list[str]:
        if paths[0] not in self.stored:
            self.stored.add(paths[0])
            rest = os.urandom(min(size, 16 * MIB)) * max(1, size // (16 * MIB))
            with ThreadPoolExecutor(16) as pool:
                list(pool.map(lambda path: self.insist("PUT", path, (path.encode() + rest)[:size]), paths))
        return paths

    def fresh(self, bucket: str, count: int) -> list[str]:
        self.rounds += 1
        return [f"/{bucket}/new-{self.rounds}/{n * 7919 % count:08}" for n in range(count)]

    def load(self, heads: Iterable[str], clients: int, body: bytes = b"") -> Round:
        files = self.system.folder / "heads", self.system.folder / "body"
        files[0].write_text("\n".join(heads))
        files[1].write_bytes(body)
        command = [
            "wrk",
            "-t1",
            f"-c{clients}",
            f"-d{self.seconds}s",
            "--timeout",
            "60s",
            "-s",
            str(HERE / "heads.lua"),
        ]

        def run() -> tuple[int, float, int]:
            output = subprocess.check_output([*command, self.system.url, "--", *map(str, files)], text=True)
            requests, microseconds, errors = map(int, output.rpartition("RESULT ")[2].split())
            return requests, microseconds / 1e6, errors

        return run

    def put(self, paths: list[str], size: int, clients: int, headers: dict[str, str] | None = None) -> Round:
        body = os.urandom(size)
        return self.load(self.system.heads("PUT", [(path, "", headers or {}) for path in paths], body), clients, body)

    def get(self, paths: list[str], clients: int, query: str = "") -> Round:
        return self.load(self.system.heads("GET", [(path, query, {}) for path in paths]), clients)

    def ranges(self, size: int, clients: int) -> Round:
        path = "/bench/parts"
        if path not in self.stored:
            self.stored.add(path)
            (upload,) = re.findall("<UploadId>([^<]*)<", self.insist("POST", path, query="&uploads=").decode())
            document = ""
            for number in range(1, PARTS + 1):
                part = os.urandom(PART)
                self.insist("PUT", path, part, f"&partNumber={number}&uploadId={upload}")
                etag = hashlib.md5(part).hexdigest()
                document += f'<Part><PartNumber>{number}</PartNumber><ETag>"{etag}"</ETag></Part>'
            document = f"<CompleteMultipartUpload>{document}</CompleteMultipartUpload>"
            self.insist("POST", path, document.encode(), f"&uploadId={upload}")
            self.insist("GET", path)
        starts = random.Random(1).sample(range(0, PARTS * PART - size, 4099), 2000)
        targets = [(path, "", {"range": f"bytes={start}-{start + size - 1}"}) for start in starts]
        return self.load(self.system.heads("GET", targets), clients)

    def cold(self, work: Round) -> Round:
        os.sync()
        for path in self.system.folder.rglob("*"):
            with suppress(OSError), path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return work

    def copy(self, size: int) -> Round:
        """Of a new source in each round, because a body has a limited number of users."""
        (source,) = self.objects(self.fresh("bench", 1), size)
        return self.put(self.fresh("bench", 4000), 0, 4, {"x-amz-copy-source": source})

    def single_copies(self, size: int) -> Round:
        headers = {"x-amz-copy-source": self.objects([f"/bench/source-{size}"], size)[0]}

        def work() -> None:
            for path in self.fresh("bench", 3):
                self.system.send("PUT", path, headers)

        return timed(work, 3)

    def delete(self) -> Round:
        keys = [path.removeprefix("/bench/") for path in self.objects(self.fresh("bench", 1000), 100)]
        document = "<Delete>" + "".join(f"<Object><Key>{key}</Key></Object>" for key in keys) + "</Delete>"
        return timed(lambda: self.insist("POST", "/bench", document.encode(), "&delete="), len(keys))

    def s5cmd(self, source: str, target: str) -> Round:
        keys = {"AWS_ACCESS_KEY_ID": self.system.access, "AWS_SECRET_ACCESS_KEY": self.system.secret}
        command = [str(self.programs.peers / "s5cmd"), "--endpoint-url", self.system.url, "cp", source, target]
        return timed(lambda: subprocess.check_output(command, env={**keys, "AWS_REGION": REGION}), FILE_MIB)

    def download(self) -> Round:
        if "file" not in self.stored:
            self.stored.add("file")
            self.s5cmd(str(self.file), "s3://bench/read")()
        return self.s5cmd("s3://bench/read", f"{self.file}.back")


def timed(work: Callable[[], object], count: int) -> Round:
    def run() -> tuple[int, float, int]:
        began = time.monotonic()
        work()
        return count, time.monotonic() - began, 0

    return run


LARGE = [f"/bench/large/{n}" for n in range(200)]
ROWS: dict[str, Callable[[Session], Round]] = {
    "GET 4 KiB": lambda s: s.get(s.objects(SMALL, 4 * KIB), 64),
    "GET 4 KiB, versioned": lambda s: s.get(s.objects(VERSIONED, 4 * KIB), 64),
    "GET 64 KiB of a multipart object": lambda s: s.ranges(64 * KIB, 32),
    "GET 8 MiB of a multipart object": lambda s: s.ranges(8 * MIB, 4),
    "Cold GET 64 KiB of it": lambda s: s.cold(s.ranges(64 * KIB, 1)),
    "List 100 folders": lambda s: s.get(["/bench"], 4, "delimiter=%2F&list-type=2&prefix=small%2F"),
    "PUT 4 KiB": lambda s: s.put(s.fresh("bench", 40_000), 4 * KIB, 64),
    "PUT 4 KiB, versioned": lambda s: s.put(s.fresh("versions", 40_000), 4 * KIB, 64),
    "PUT 4 KiB, If-None-Match": lambda s: s.put(s.fresh("bench", 40_000), 4 * KIB, 64, {"if-none-match": "*"}),
    "PUT 4 KiB, one key": lambda s: s.put(["/bench/hot"], 4 * KIB, 16),
    "PUT 1 MiB": lambda s: s.put(s.fresh("bench", 2000), MIB, 16),
    "Copy 16 MiB": lambda s: s.copy(16 * MIB),
    "One copy at a time, 16 MiB": lambda s: s.single_copies(16 * MIB),
    "One copy at a time, 1 GiB": lambda s: s.single_copies(1024 * MIB),
    "DeleteObjects, keys": Session.delete,
    "s5cmd upload, MiB": lambda s: s.s5cmd(str(s.file), "s3://bench/file"),
    "s5cmd download, MiB": Session.download,
    "TLS: GET 4 KiB": lambda s: s.get(s.objects(SMALL, 4 * KIB), 64),
    "TLS: GET 1 MiB": lambda s: s.get(s.objects(LARGE, MIB), 16),
    "TLS: PUT 1 MiB": lambda s: s.put(s.fresh("bench", 2000), MIB, 16),
}


def run_row(row: str, sessions: list[Session], rounds: int) -> None:
    runs: dict[str, list[tuple[float, float, int]]] = {session.system.name: [] for session in sessions}
    for _ in range(rounds):
        for session in sessions:
            work = ROWS[row](session)
            os.sync()
            before = session.system.usage()[0]
            count, seconds, errors = work()
            cpu = (session.system.usage()[0] - before) / max(count, 1) * 1e6
            runs[session.system.name].append(((count - errors) / seconds, cpu, errors))
    for name, figures in runs.items():
        rate, cpu = (statistics.median(run[column] for run in figures) for column in (0, 1))
        print(f"| {row} | {name} | {rate:,.1f} | {cpu:,.0f} | {sum(run[2] for run in figures)} |", flush=True)


def raw_write(directory: Path) -> float:
    """MiB a second, of data that is written three times."""
    began = time.monotonic()
    options = ["if=/dev/zero", "bs=2M", "count=128", "oflag=direct", "conv=fdatasync", "status=none"]
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda n: subprocess.run(["dd", f"of={directory}/raw{n}", *options], check=True), range(3)))
    return 256 / (time.monotonic() - began)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ringfort", type=Path, default=HERE.parents[1] / ".build/release/ringfort")
    parser.add_argument("--previous", type=Path, help="another Ringfort program, which --only then calls `previous`")
    parser.add_argument("--peers", type=Path, default=PEER_PROGRAMS, help="where minio, weed and s5cmd are")
    parser.add_argument("--directory", type=Path, default=Path("/var/tmp"), help="for the stores' data (%(default)s)")
    parser.add_argument("--only", default="ringfort,minio,seaweedfs", help="%(default)s")
    parser.add_argument("--rows", default="", help="a regular expression that the names of the rows must contain")
    parser.add_argument("--seconds", type=int, default=2, help="of a round (%(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    enter_own_network()
    programs = Programs(options.ringfort.resolve(), options.peers.resolve())
    if options.previous:
        STARTS["previous"] = lambda system, _: start_ringfort(system, Programs(options.previous.resolve(), HERE))
    print("| row | system | a second | CPU us | errors |\n|---|---|--:|--:|--:|")
    for has_tls in (False, True):
        rows = [row for row in ROWS if row.startswith("TLS") == has_tls and re.search(options.rows, row)]
        names = [name for name in options.only.split(",") if rows and not (has_tls and name == "seaweedfs")]
        with ExitStack() as stack:
            root = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=options.directory)))
            file = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")), "file")
            if any("s5cmd" in row for row in rows):
                file.write_bytes(os.urandom(MIB) * FILE_MIB)
            sessions = []
            for number, name in enumerate(names):
                system = System(name, 7000 + 100 * number, root / name, has_tls)
                stack.callback(system.stop)
                STARTS[name](system, programs)
                sessions.append(Session(system, programs, options.seconds, file))
            for row in rows:
                run_row(row, sessions, options.rounds)
            if has_tls:
                print(f"| Three plain files, MiB | dd | {raw_write(root):,.1f} | | |")


if __name__ == "__main__":
    main()
