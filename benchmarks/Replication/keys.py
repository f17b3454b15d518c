"""How soon a new key works, and a revoked one fails, at a linked site: `make bench-site-keys`.

Both stores run on this machine with their default settings. The time runs from IAM's response at one site until the
other site accepts or refuses the key.
"""

import argparse
import json
import pathlib
import random
import statistics
import sys
import time
from contextlib import ExitStack
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.remotes import Site
from harness.sites import is_known, key_client, link, owners_client

TIMEOUT_SECONDS = 60


def seconds_until(s3: Any, known: bool, since: float) -> float:
    while is_known(s3) != known:
        if time.monotonic() - since > TIMEOUT_SECONDS:
            sys.exit("the change did not arrive")
        time.sleep(0.02)
    return time.monotonic() - since


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=30)
    parser.add_argument("--users", type=int, default=1000, help="in the directory")
    arguments = parser.parse_args()
    times: dict[str, list[float]] = {"new_key": [], "revoked_key": []}
    with ExitStack() as stack:
        sites = [Site(stack.callback, every=None) for _ in range(2)]
        iams = [owners_client("iam", site) for site in sites]
        for number in range(arguments.users):
            iams[0].create_user(UserName=f"user{number}")
        link(*sites)
        for number in range(arguments.rounds):
            iam, other, user = iams[number % 2], sites[1 - number % 2], f"user{number % arguments.users}"
            # The change falls anywhere between two comparisons.
            time.sleep(random.random())
            key = iam.create_access_key(UserName=user)["AccessKey"]
            created = time.monotonic()
            s3 = key_client(other, key)
            times["new_key"].append(seconds_until(s3, True, created))
            time.sleep(random.random())
            iam.delete_access_key(UserName=user, AccessKeyId=key["AccessKeyId"])
            times["revoked_key"].append(seconds_until(s3, False, time.monotonic()))
    print(
        json.dumps(
            {
                name: {"median_seconds": round(statistics.median(all), 2), "max_seconds": round(max(all), 2)}
                for name, all in times.items()
            }
        )
    )


if __name__ == "__main__":
    main()
