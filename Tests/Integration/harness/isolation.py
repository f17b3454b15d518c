"""Network and mount namespaces for tests that start hosts or guests. There is no route out of them."""

import ctypes
import functools
import os
import pathlib
import subprocess
import threading
import unittest

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


@functools.cache
def enter():
    """Moves this process, and all that it starts, into new namespaces that have only a loopback device.

    Call it from `setUpModule`, before any thread or server is started. Names given to `ip netns add` are private too,
    and their namespaces go when the last process in them ends.
    """
    if os.geteuid() != 0:
        raise unittest.SkipTest("network namespaces need root")
    assert threading.active_count() == 1, "other threads would stay in the machine's network"
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    # The machine's own Open vSwitch, OVN and libvirt, if it has any, must not be found.
    for name in ("netns", "openvswitch", "ovn", "libvirt", "ringfort-ovn", "ringfort-control"):
        directory = pathlib.Path("/run", name)
        directory.mkdir(exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", directory], check=True)
    subprocess.run(["mount", "--make-shared", "/run/netns"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
