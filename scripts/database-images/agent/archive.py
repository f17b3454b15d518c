"""Files of the engine's log on their way to the service, and back from it for a restore.

Names sort in the order in which the engine writes the files. One that starts with a dot is incomplete.
"""

import binascii
import contextlib
import os

from agent.rules import JSON, Refusal
from agent.volume import MOUNT, flush, replace, run

# Has a directory for each archive.
OUTBOX = f"{MOUNT}/outbox"
# Has the directory `files`, `last` (the next number and the greatest name so far) and `end` (no more will come).
INBOX = f"{MOUNT}/inbox"
# In Base64, this stays below the limit of a message.
PART_BYTES = 180 << 10
MAX_INBOX_FILES = 6


def names(directory: str) -> list[str]:
    try:
        return sorted(name for name in os.listdir(directory) if not name.startswith("."))
    except FileNotFoundError:
        return []


def make_directories(owner: int, *paths: str) -> None:
    for path in paths:
        if not os.path.isdir(path):
            os.mkdir(path, 0o700)
            flush(os.path.dirname(path))
        os.chown(path, owner, owner)


def clear(*paths: str) -> None:
    if present := [path for path in paths if os.path.exists(path)]:
        run("rm", "-rf", *present)


# The outbox


def pending() -> list[tuple[str, str]]:
    """The archive and the name of each file, oldest first."""
    return sorted(((label, name) for label in names(OUTBOX) for name in names(f"{OUTBOX}/{label}")), key=lambda x: x[1])


def pending_bytes() -> int:
    total = 0
    for label, name in pending():
        with contextlib.suppress(FileNotFoundError):
            total += os.path.getsize(f"{OUTBOX}/{label}/{name}")
    return total


def read(label: str, name: str, offset: int) -> JSON:
    """A part of a file. Without a name, it is the oldest one."""
    found = [one for one in pending() if not name or one == (label, name)]
    if not found:
        raise Refusal("not_found", "No such file waits to be archived.")
    label, name = found[0]
    with open(f"{OUTBOX}/{label}/{name}", "rb") as file:
        data, size = os.pread(file.fileno(), PART_BYTES, offset), file.seek(0, os.SEEK_END)
    encoded = binascii.b2a_base64(data, newline=False).decode()
    return {"label": label, "name": name, "data": encoded, "more": offset + len(data) < size}


def drop(label: str, name: str) -> None:
    if (label, name) in pending():
        os.remove(f"{OUTBOX}/{label}/{name}")


# The inbox


def open_inbox(owner: int, first: int) -> None:
    make_directories(owner, INBOX, f"{INBOX}/files")
    replace(f"{INBOX}/last", f"{first} 0\n", owner)


def _last() -> tuple[int, str]:
    with open(f"{INBOX}/last") as file:
        number, name = file.read().split()
    return int(number), name


def wanted() -> int | None:
    """The number of the file to send next, unless there is no room for it or there is none."""
    if os.path.exists(f"{INBOX}/end") or len(names(f"{INBOX}/files")) >= MAX_INBOX_FILES:
        return None
    return _last()[0]


def write(owner: int, number: int, name: str, offset: int, data: bytes, more: bool) -> None:
    expected, greatest = _last()
    if number != expected:
        raise Refusal("wrong_state", "Another file is due.")
    part = f"{INBOX}/files/.part"
    with open(part, "ab") as file:
        if offset > file.tell():
            raise Refusal("wrong_state", "An earlier part is missing.")
        file.truncate(offset)
        file.write(data)
    if not more:
        os.chown(part, owner, owner)
        flush(part)
        os.rename(part, f"{INBOX}/files/{name}")
        flush(f"{INBOX}/files")
        replace(f"{INBOX}/last", f"{number + 1} {max(name, greatest)}\n", owner)


def close_inbox(owner: int, number: int) -> None:
    if number != _last()[0]:
        raise Refusal("wrong_state", "Another file is due.")
    replace(f"{INBOX}/end", "", owner)
