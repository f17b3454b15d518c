"""A real file system whose disk refuses writes for a while, as a full thin pool or a lost iSCSI path does."""

import contextlib
import os
import shutil
import subprocess
import unittest


def run(*command):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


def require(kind):
    """Skips the test unless this machine can mount such a file system from a file."""
    if os.geteuid() != 0 or subprocess.run(["losetup", "--find"], capture_output=True, check=False).returncode != 0:
        raise unittest.SkipTest("needs root and loop devices")
    if shutil.which("modprobe"):
        subprocess.run(["modprobe", kind], capture_output=True, check=False)
    with open("/proc/filesystems") as known:
        if kind not in known.read().split():
            raise unittest.SkipTest(f"the kernel has no {kind}")


@contextlib.contextmanager
def loop_device(image):
    """It stays for as long as a file system uses it."""
    device = run("losetup", "--find", "--show", image)
    try:
        yield device
    finally:
        run("losetup", "--detach", device)


class FailingVolume:
    """An ext4 or XFS at `path`. Its journal is on a disk that never fails, so the kernel does not shut it down."""

    def __init__(self, kind, directory, add_cleanup):
        self.kind, self.path, pool = kind, directory / "volume", directory / "pool"
        self.image, self.journal = pool / "image", pool / "journal"
        self.path.mkdir()
        pool.mkdir()
        # ext4 refuses writes to an immutable file even if it is open already. The test's own directory may not.
        run("truncate", "--size", "3G", directory / "pool.image")
        run("mkfs.ext4", "-q", "-E", "lazy_journal_init=1", directory / "pool.image")
        run("mount", "-o", "loop,noinit_itable", directory / "pool.image", pool)
        add_cleanup(run, "umount", "--lazy", pool)
        run("truncate", "--size", "2G", self.image)
        run("truncate", "--size", "64M", self.journal)
        with loop_device(self.journal) as journal:
            if kind == "xfs":
                run("mkfs.xfs", "-q", "-l", f"logdev={journal}", self.image)
            else:
                run("mkfs.ext4", "-q", "-b", 4096, "-O", "journal_dev", journal)
                run("mkfs.ext4", "-q", "-b", 4096, "-E", "lazy_itable_init=0", "-J", f"device={journal}", self.image)
        self.mount()
        add_cleanup(run, "umount", "--lazy", self.path)

    def mount(self):
        with loop_device(self.journal) as journal:
            option = "logdev" if self.kind == "xfs" else "journal_path"
            run("mount", "-t", self.kind, "-o", f"loop,{option}={journal}", self.image, self.path)

    def remount(self):
        """Empties the page cache, as a reboot does."""
        run("umount", self.path)
        self.mount()

    @contextlib.contextmanager
    def failing(self):
        # Without dirty metadata, whose loss would abort the journal.
        run("fsfreeze", "--freeze", self.path)
        run("fsfreeze", "--unfreeze", self.path)
        run("chattr", "+i", self.image)
        try:
            yield
        finally:
            run("chattr", "-i", self.image)
