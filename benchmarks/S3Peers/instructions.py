"""Instructions of a whole node for one small S3 request, counted by callgrind: `make bench-instructions`.

Unlike CPU time, the count hardly depends on what else the machine does. It leaves out the kernel.
"""

import argparse
import hashlib
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests/Integration"))

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from harness import raw, ringfort


class Row(NamedTuple):
    method: str
    # `{}` stands for the number of the request.
    path: str
    headers: tuple[tuple[str, str], ...] = ()


# Later rows use the objects of earlier ones.
ROWS = {
    "PUT": Row("PUT", "/plain/{}/key"),
    "PUT, versioned": Row("PUT", "/versions/{}"),
    "PUT, versioned, again": Row("PUT", "/versions/{}"),
    "PUT, If-None-Match": Row("PUT", "/plain/new/{}", (("If-None-Match", "*"),)),
    "GET": Row("GET", "/plain/{}/key"),
    "GET, versioned": Row("GET", "/versions/{}"),
    "List 100 folders": Row("GET", "/plain?delimiter=%2F&list-type=2&max-keys=100"),
    "DELETE": Row("DELETE", "/plain/{}/key"),
}
BODY = hashlib.shake_128().digest(4096)
VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
WARM_UP, BATCHES, BATCH = 20, 5, 40


class Node:
    """A store with default settings under callgrind."""

    store: Any

    def __init__(self, program: Path) -> None:
        self.store = ringfort.Store()
        self.output = self.store.scratch / "counts"
        callgrind = ("valgrind", "--tool=callgrind", "--instr-atstart=no", f"--callgrind-out-file={self.output}")
        self.store.binary, self.store.prefix = program, callgrind
        self.dumps = 0

    def send(self, connection: raw.Connection, row: Row, number: int, body: bytes = BODY) -> None:
        facts = self.store.credentials()
        path, body = row.path.format(f"{number:04}"), body if row.method == "PUT" else b""
        signed = AWSRequest(row.method, "http://localhost" + path, dict(row.headers), body)
        credentials = Credentials(facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
        S3SigV4Auth(credentials, "s3", facts["AWS_DEFAULT_REGION"]).add_auth(signed)
        lines = [f"{name}: {value}" for name, value in signed.headers.items()]
        connection.sendall(raw.request(row.method, path, [*lines, f"Content-Length: {len(body)}"], body))
        if (status := connection.answer()[0]) not in (200, 204):
            raise RuntimeError(f"{row.method} {path}: {status}")

    def control(self, *arguments: str) -> None:
        subprocess.run(["callgrind_control", *arguments, str(self.store.process.pid)], check=True, capture_output=True)

    def dump(self) -> tuple[int, Path]:
        """The instructions since the last dump, and its profile."""
        self.control("--dump")
        self.dumps += 1
        profile = Path(f"{self.output}.{self.dumps}")
        return int(re.findall(r"^totals: (\d+)", profile.read_text(), re.M)[0]), profile

    def measure(self, row: Row) -> tuple[int, Path]:
        """The cheapest batch, because background work only adds."""
        batches = []
        with raw.Connection(self.store.port, timeout=120) as connection:
            for number in range(WARM_UP + BATCHES * BATCH):
                self.send(connection, row, number)
                if number + 1 >= WARM_UP and (number + 1 - WARM_UP) % BATCH == 0:
                    batches.append(self.dump())
        count, profile = min(batches[1:])
        return count // BATCH, profile


def count_rows(program: Path, profiles: Path | None) -> list[int]:
    node = Node(program)
    try:
        node.store.start()
        with raw.Connection(node.store.port, timeout=120) as connection:
            for path, body in (("/plain", b""), ("/versions", b""), ("/versions?versioning", VERSIONING)):
                node.send(connection, Row("PUT", path), 0, body)
        node.control("--instr=on")
        counts = []
        for name, row in ROWS.items():
            count, profile = node.measure(row)
            counts.append(count)
            if profiles:
                shutil.copy(profile, profiles / f"{program.parent.name} {name}")
        return counts
    finally:
        node.store.remove()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, nargs="+", help="a column for each")
    parser.add_argument("--profiles", type=Path, help="a folder for each row's profile, for callgrind_annotate")
    options = parser.parse_args()
    ringfort.START_SECONDS = 300
    columns = [count_rows(program.resolve(), options.profiles) for program in options.programs]
    print("| request |", " | ".join(map(str, options.programs)), "|\n|---|" + "--:|" * len(columns))
    for name, *counts in zip(ROWS, *columns, strict=True):
        print(f"| {name} |", " | ".join(f"{count:,}" for count in counts), "|")


if __name__ == "__main__":
    main()
