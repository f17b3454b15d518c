"""The development build's speed as a share of the package's, in S3 and on a volume: `make bench-builds`, as root.

The two programs take turns in short rounds, and each round is compared with its neighbor.
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from compare import HERE, run_row
from stores import STARTS, Programs, enter_own_network, start_ringfort

sys.path.insert(0, str(HERE.parents[1] / "Tests/Integration"))

from harness.ringfort import Store, free_port
from harness.volume_export import Export, Volumes

S3_ROWS = ("put4k", "get4k", "put1m", "get1m", "list")
# The order matters: reads need data.
VOLUME_ROWS = {
    "write 1 MiB": ("--rw=write", "--bs=1M", "--iodepth=8"),
    "read 1 MiB": ("--rw=read", "--bs=1M", "--iodepth=8"),
    "random read 4 KiB": ("--rw=randread", "--bs=4k", "--iodepth=32"),
    "random write 4 KiB": ("--rw=randwrite", "--bs=4k", "--iodepth=32"),
}


def report(row: str, package: list[float], development: list[float]) -> None:
    shares = [own / other for own, other in zip(development, package, strict=True)]
    print(
        f"| {row} | {statistics.median(package):,.0f} | {statistics.median(development):,.0f} | "
        f"{statistics.median(shares):.2f} ({min(shares):.2f} to {max(shares):.2f}) |",
        flush=True,
    )


def export_volume(stack: ExitStack, program: Path) -> str:
    """Returns the NBD address of a new volume in a new store."""
    port = free_port()
    store = Store()
    store.arguments += ["--cloud-port", str(port)]
    store.binary = program
    stack.callback(store.remove)
    store.start()
    export = Export(store.data, Volumes(store, port).create())
    export.binary = program
    stack.callback(export.kill)
    export.start()
    return str(export.uri)


def fio(uri: str, options: tuple[str, ...], seconds: int) -> float:
    command = ["fio", "--name=bench", "--ioengine=nbd", f"--uri={uri}", "--size=256M", "--output-format=json"]
    output = subprocess.check_output([*command, "--time_based", f"--runtime={seconds}", *options], text=True)
    job = json.loads(output[output.index("{") :])["jobs"][0]
    return float(job["read"]["iops"] + job["write"]["iops"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--package", type=Path, default=HERE.parents[1] / ".build/release/ringfort")
    parser.add_argument("--development", type=Path, default=HERE.parents[1] / ".build/dev/release/ringfort")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=2, help="of a round (%(default)s)")
    options = parser.parse_args()
    enter_own_network()
    package, development = options.package.resolve(), options.development.resolve()
    programs = Programs(package, HERE)
    STARTS["development"] = lambda system, _: start_ringfort(system, Programs(development, HERE))

    print("| Requests a second | Package | Development build | Share |\n|---|--:|--:|--:|")
    directory = Path(tempfile.gettempdir())
    for row in S3_ROWS:
        runs = run_row(row, ["ringfort", "development"], programs, directory, options.rounds, options.seconds)
        report(f"S3 {row}", *([run["rate"] for run in runs[name]] for name in ("ringfort", "development")))
    with ExitStack() as stack:
        uris = [export_volume(stack, program) for program in (package, development)]
        for row, load in VOLUME_ROWS.items():
            rates = [[fio(uri, load, options.seconds) for uri in uris] for _ in range(options.rounds)]
            report(f"Volume {row}", [pair[0] for pair in rates], [pair[1] for pair in rates])


if __name__ == "__main__":
    main()
