"""Polling for a condition."""

import time

TIMEOUT_SECONDS = 60


def eventually(check, what, seconds=TIMEOUT_SECONDS, pause=0.1):
    """The first true value of `check`."""
    deadline = time.monotonic() + seconds
    while True:
        found = check()
        if found:
            return found
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds} seconds: {what}")
        time.sleep(pause)
