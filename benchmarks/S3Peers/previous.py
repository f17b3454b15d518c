"""The CPU time of small S3 requests, as a multiple of an earlier program's: `make bench-previous`, as root.

The two programs take turns in short rounds, and each round is compared with its neighbor.
"""

import argparse
import statistics
import tempfile
from pathlib import Path

from compare import HERE, run_row
from stores import BUILD, STARTS, Programs, enter_own_network, start_ringfort


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", type=Path, default=BUILD / "release/ringfort")
    parser.add_argument("--previous", type=Path, required=True)
    parser.add_argument("--rounds", type=int, default=12)
    parser.add_argument("--seconds", type=int, default=2, help="of a round (%(default)s)")
    options = parser.parse_args()
    enter_own_network()
    STARTS["previous"] = lambda system, _: start_ringfort(system, Programs(options.previous.resolve(), HERE))
    programs, names = Programs(options.program.resolve(), HERE), ["previous", "ringfort"]

    print("| Microseconds of CPU time | Previous | Now | Ratio (quartiles) | Errors |\n|---|--:|--:|--:|--:|")
    for row in ("put4k", "get4k"):
        runs = run_row(row, names, programs, Path(tempfile.gettempdir()), options.rounds, options.seconds)
        before, now = ([run["cpu"] for run in runs[name]] for name in names)
        low, median, high = statistics.quantiles([new / old for new, old in zip(now, before, strict=True)], n=4)
        errors = sum(run["errors"] for name in names for run in runs[name])
        print(
            f"| {row} | {statistics.median(before):.1f} | {statistics.median(now):.1f} | "
            f"{median:.2f} ({low:.2f} to {high:.2f}) | {errors} |",
            flush=True,
        )


if __name__ == "__main__":
    main()
