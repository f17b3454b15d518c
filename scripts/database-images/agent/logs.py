"""Logs are files in memory. Old parts become holes, so that an offset stays valid while a writer appends."""

import codecs
import mmap
import os
import time

from agent.rules import JSON

DIRECTORY = "/run/log"
STEP_BYTES = 2 << 20
# Tells cursors from those of an earlier boot.
EPOCH = os.urandom(4).hex()


def path(name: str) -> str:
    return f"{DIRECTORY}/{name}.log"


def note(message: str) -> None:
    """Writes to the guest log and the console. A message must hold no password."""
    line = f"{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())} agent: {message}\n"
    for target in (path("guest"), "/dev/console"):
        try:
            with open(target, "a", encoding="utf-8") as file:
                file.write(line)
        except OSError:
            continue


def _first_offset(size: int) -> int:
    return max(0, size // STEP_BYTES - 1) * STEP_BYTES


def trim(name: str) -> None:
    with open(path(name), "r+b") as file:
        if length := _first_offset(file.seek(0, os.SEEK_END)):
            with mmap.mmap(file.fileno(), length) as old:
                old.madvise(mmap.MADV_REMOVE)


def read(name: str, cursor: str, limit: int, tail: bool) -> JSON:
    epoch, _, digits = cursor.partition(":")
    with open(path(name), "rb") as file:
        size = file.seek(0, os.SEEK_END)
        offset = min(size, max(_first_offset(size), int(digits) if epoch == EPOCH and digits.isdecimal() else 0))
        offset = max(offset, size - limit) if tail else offset
        data = os.pread(file.fileno(), min(limit, size - offset), offset)
    # A character that the limit cuts is left for the next call.
    content, used = codecs.utf_8_decode(data, "replace", offset + len(data) == size)
    return {"text": content.replace("\0", ""), "cursor": f"{EPOCH}:{offset + used}", "pending": size - offset - used}


def last_lines(name: str) -> str:
    with open(path(name), "rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - 400))
        return " ".join(file.read().decode(errors="replace").replace("\0", "").split())
