"""What differs between `make test`, whose verdict depends only on the commit, and `make test-all`."""

import os
import random
import unittest

# Whether this is `make test-all`: new seeds, long rounds, and limits on elapsed time.
IS_FULL = bool(os.environ.get("RINGFORT_TEST_ALL"))
SEED = int(os.environ.get("RINGFORT_TEST_SEED") or (random.randrange(1 << 32) if IS_FULL else 20261226))
full_only = unittest.skipUnless(IS_FULL, "only in make test-all")


def assert_faster(seconds, limit, what=""):
    """Only a full run enforces the limit, because a busy machine can exceed any."""
    if IS_FULL and seconds >= limit:
        raise AssertionError(f"took {seconds:.2f} s, the limit is {limit} s: {what}")
