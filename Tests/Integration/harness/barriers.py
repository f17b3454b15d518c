"""Commands that return when a node's background work is done, so that a test need not poll or sleep for it."""

from harness.ringfort import ringfort

TIMEOUT_SECONDS = 120


def wait_for(node, *command):
    ringfort(*command, "--timeout", TIMEOUT_SECONDS, "--data", node.data, timeout=2 * TIMEOUT_SECONDS)


def run_workers(node, *names, everywhere=False):
    """Runs one new pass of each worker to its end, in this order, and fails if a pass fails."""
    wait_for(node, "workers", "run", *names, "--wait", *(["--all"] if everywhere else []))


def sync_replicas(node):
    """Returns when all replicas of objects and listings in the node's cluster have every acknowledged write."""
    wait_for(node, "rebalance", "wait")


def fresh_report(node):
    """What `doctor` prints after the cloud's health checks have all run again."""
    run_workers(node, "health-refresh")
    return ringfort("doctor", "--data", node.data, check=False).stdout
