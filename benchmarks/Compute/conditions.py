"""Measures how soon the API and `doctor` show that an emulated guest has stopped working. Needs root.

The host runs in a network namespace with no route out. The target is 15 seconds for each fault.
"""

import argparse
import contextlib
import pathlib
import random
import sys
import time
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness import isolation  # noqa: E402
from harness.guest_faults import FaultyGuest  # noqa: E402
from harness.waiting import eventually  # noqa: E402

CONDITIONS = ("out_of_space", "panicked", "crashed", "hypervisor_unavailable")
HEARTBEAT_SECONDS = 5


def measure(guest: Any, condition: str) -> tuple[float, float]:
    time.sleep(random.uniform(0, HEARTBEAT_SECONDS))
    with getattr(guest, condition)():
        began = time.monotonic()
        eventually(lambda: guest.condition() == condition, "the API shows it", pause=0.09)
        shown = time.monotonic() - began
        eventually(lambda: f"server-{condition.replace('_', '-')}" in guest.findings(), "doctor shows it", pause=0.09)
        return shown, time.monotonic() - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    rounds = parser.parse_args().rounds
    isolation.enter()
    with contextlib.ExitStack() as cleanups:
        guest = FaultyGuest(cleanups.callback)
        for condition in CONDITIONS:
            api, doctor = map(max, zip(*(measure(guest, condition) for _ in range(rounds)), strict=True))
            print(f"{condition}: in the API after at most {api:.1f} s, in doctor after {doctor:.1f} s", flush=True)


if __name__ == "__main__":
    main()
