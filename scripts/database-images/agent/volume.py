"""The data volume: the guest's second disk, with an ext4 file system."""

import fcntl
import json
import os
import subprocess
import threading
import time

from agent.rules import JSON, Refusal

MOUNT = "/data"
STATE = f"{MOUNT}/state.json"
FIFREEZE, FITHAW = 0xC0045877, 0xC0045878
# Engines fail before the last block is taken, because they allocate megabytes at a time.
MIN_FREE_BYTES = 24 << 20
SERIAL_LENGTH = 20


def run(*command: str, user: int | None = None) -> None:
    done = subprocess.run(command, capture_output=True, text=True, user=user, group=user)
    if done.returncode != 0:
        raise Refusal("failed", f"{command[0]} has failed: {done.stderr.strip()[-300:]}")


def flush(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def replace(path: str, content: str, owner: int = 0) -> None:
    """After a crash, the file has either its old content or the new."""
    with open(f"{path}.new", "w", encoding="utf-8") as file:
        os.fchmod(file.fileno(), 0o600)
        os.fchown(file.fileno(), owner, owner)
        file.write(content)
    flush(f"{path}.new")
    os.rename(f"{path}.new", path)
    flush(os.path.dirname(path))


class Volume:
    def __init__(self) -> None:
        self.device = ""
        self.serial = ""
        self.is_mounted = False
        self._lock = threading.RLock()
        self._timer: threading.Timer | None = None
        self._frozen_at = 0.0
        self._last_pause: JSON = {"paused_ms": 0, "expired": True}

    def find(self, seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        while True:
            for name in sorted(os.listdir("/sys/block")):
                if name.startswith("vd") and name != "vda" and os.path.exists(f"/dev/{name}"):
                    with open(f"/sys/block/{name}/serial") as file:
                        self.device, self.serial = f"/dev/{name}", file.read().strip()
                    return True
            if time.monotonic() >= deadline:
                return False
            time.sleep(0.2)

    def has_id(self, volume_id: str) -> bool:
        return volume_id[:SERIAL_LENGTH] == self.serial

    def is_formatted(self) -> bool:
        with open(self.device, "rb", buffering=0) as disk:
            return os.pread(disk.fileno(), 2, 1080) == b"\x53\xef"

    def format(self) -> None:
        # The blocks reserved for root let the agent save its state when the engine has filled the volume.
        options = "nodiscard,assume_storage_prezeroed=1" if not self.is_formatted() else "nodiscard"
        run("mke2fs", "-q", "-F", "-t", "ext4", "-b", "4096", "-m", "1", "-E", options, self.device)

    def mount(self) -> None:
        with open(self.device, "rb", buffering=0) as disk:
            has_errors = os.pread(disk.fileno(), 1, 1082)[0] & 2
        # Until it has been checked, a file system that has seen an I/O error cannot grow.
        if has_errors:
            subprocess.run(["e2fsck", "-p", self.device])
        run("mount", "-t", "ext4", "-o", "noatime,nosuid,nodev,errors=remount-ro", self.device, MOUNT)
        self.is_mounted = True

    def grow(self) -> None:
        with open(self.device, "rb", buffering=0) as disk:
            blocks = int.from_bytes(os.pread(disk.fileno(), 4, 1028), "little")
            is_smaller = blocks * 4096 < disk.seek(0, os.SEEK_END)
        if is_smaller:
            run("resize2fs", self.device)

    def unmount(self) -> None:
        if self.is_mounted:
            self.thaw()
            run("umount", MOUNT)
            self.is_mounted = False

    def load(self) -> JSON:
        """The agent's state. It is empty until the volume has been prepared."""
        try:
            with open(STATE, "rb") as file:
                state: JSON = json.load(file)
        except FileNotFoundError:
            return {}
        if state.get("version") != 1:
            raise Refusal("failed", "A newer agent has written the volume's state.")
        return state

    def save(self, state: JSON) -> None:
        replace(STATE, json.dumps(state))

    def usage(self) -> JSON:
        space = os.statvfs(MOUNT)
        return {
            "size_bytes": space.f_blocks * space.f_frsize,
            "used_bytes": (space.f_blocks - space.f_bfree) * space.f_frsize,
            "full": space.f_bavail * space.f_frsize < MIN_FREE_BYTES or space.f_favail == 0,
        }

    def freeze(self, seconds: float) -> None:
        with self._lock:
            if self._timer:
                return
            # Most dirty pages are written while clients still run.
            os.sync()
            began = time.monotonic()
            os.sync()
            self._frozen_at = time.monotonic()
            # Freezing flushes once more while it holds writers, and cannot be interrupted.
            if self._frozen_at - began > seconds / 4:
                self._last_pause = {"paused_ms": 0, "expired": True}
                return
            self._control(FIFREEZE)
            self._timer = threading.Timer(self._frozen_at + seconds - time.monotonic(), self._expire)
            self._timer.start()

    def _expire(self) -> None:
        with self._lock:
            if self._timer is threading.current_thread():
                self.thaw()["expired"] = True

    def thaw(self) -> JSON:
        """Returns how the last pause has ended."""
        with self._lock:
            if self._timer:
                self._control(FITHAW)
                self._timer.cancel()
                self._timer = None
                self._last_pause = {"paused_ms": round((time.monotonic() - self._frozen_at) * 1000), "expired": False}
            return self._last_pause

    @staticmethod
    def _control(request: int) -> None:
        directory = os.open(MOUNT, os.O_RDONLY)
        try:
            fcntl.ioctl(directory, request, 0)
        finally:
            os.close(directory)
