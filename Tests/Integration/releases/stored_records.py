"""The live objects and listing rows of a stopped store, as text.

The layouts are in device-log.md, object-head.md and table-head.md in Documentation/formats.
"""

import io
import re
import struct

from releases.scripted_store import SECONDS, YEARS

HEADER = struct.Struct("<4sxBBBIII12x16sQ8xII32x")
PUT, TOMBSTONE, UPDATE, ROW, INFO = 1, 2, 3, 4, 5
CONTAINER_TABLE, DELETED_ROW = 1, 4
TIE_BITS, NULL_VERSION = 14, 0x3FFF
# Each spelling of a timestamp, and how to read it.
TIMESTAMPS = [
    (r"(?<=\0)1\d{19}\b", lambda text: ~int(text) % 2**64),
    (r"\b0?[23]\d{18}\b", int),
    (r"(?<=\d\.)[0-9a-z]{12}\b", lambda text: int(text, 36)),
    (r"\b[23][0-9A-Fa-f]{15}\b", lambda text: int(text, 16)),
    (rf"\b{SECONDS}\d{{5}}\b", lambda text: int(text) << TIE_BITS),
    (rf"\b{SECONDS}\.\d{{5}}\w*", lambda text: int(text[:10] + text[11:16]) << TIE_BITS | int("0" + text[17:], 16)),
]
# The ids of uploads and of segment copies, and the digests of manifests, which contain times.
GENERATED = (
    r"\0\0[uc][^\0]+\0(\w{32})|swift_copies=(\w{32})|etag=(\w{32}) .*swift_bytes=|left-segments/\w+-(\w+) .*etag=(\w+)"
)
RANDOM = r"(?<=AES256 )\w{32,}|tx\w{21}-\w{10}"


def log_records(data):
    for path in sorted(data.glob("devices/*/log/*.segment")):
        log, offset = path.read_bytes(), 256
        while offset + HEADER.size <= len(log):
            magic, kind, space, flags, segment, place, length, key, time, *sizes = HEADER.unpack_from(log, offset)
            if (magic, segment, place) != (b"RFDO", int(path.stem, 16), offset):
                break
            content = io.BytesIO(log[offset + HEADER.size : offset + length])
            yield kind, space, flags, key, time, *map(content.read, sizes)
            offset += length


def strings(stream, count):
    return [stream.read(int.from_bytes(stream.read(2))).decode("latin-1") for _ in range(count)]


def live_records(data):
    """The time in seconds and the text of each, oldest first. The newest replica counts."""
    newest, tables = {}, {}
    for kind, space, flags, key, time, metadata, body in log_records(data):
        if kind == INFO and space == CONTAINER_TABLE:
            tables[key] = "/".join(strings(io.BytesIO(body[1:]), 2))
        elif kind in (PUT, TOMBSTONE, UPDATE) or (kind, space) == (ROW, CONTAINER_TABLE):
            name = (space, key, metadata if kind == ROW else None)
            version = (time, kind == TOMBSTONE or bool(flags & DELETED_ROW))
            if version >= newest.get(name, ((0, False),))[0]:
                newest[name] = version, metadata, body
    records = []
    for (space, key, row), ((time, is_deleted), head, body) in newest.items():
        if is_deleted:
            continue
        if row:
            policy, size, count = struct.unpack_from("<Bqq", body)
            etag, content_type = strings(io.BytesIO(body[17:]), 2)
            name, rest = f"row {tables[key]}/{row.decode('latin-1')}", f"count={count}"
        else:
            stream, policy = io.BytesIO(head), space
            version, size, expiry = struct.unpack(">Bqq", stream.read(17))
            etag, *path, content_type = strings(stream, 5)
            items = [": ".join(strings(stream, 2)) for _ in range(int.from_bytes(stream.read(2)))]
            name, rest = "object " + "/".join(path), " | ".join([f"head={version} expiry={expiry}", *items])
        etag = etag.encode("latin-1").hex()
        text = f"{name} time={time} policy={policy} size={size} etag={etag} type={content_type} {rest}"
        records.append(((time >> TIE_BITS) / 100_000, text))
    return sorted(records)


def normalize(lines):
    """Numbers the values that differ between runs by their first appearance, so that equal ones stay equal."""
    # One request can write several keys at once, so only the records of one key keep their order.
    text = "\n".join(sorted(lines, key=lambda line: (line.startswith("row"), re.findall(r"n-\d{6}[\w-]*", line))))
    numbers = {}

    def label(value):
        return f"<{numbers.setdefault(value, len(numbers))}>"

    def timestamp(value):
        return label(value >> TIE_BITS) + "null" * (value & NULL_VERSION == NULL_VERSION)

    generated = [value for groups in re.findall(GENERATED, text) for value in groups if value]
    text = re.sub("|".join([RANDOM, *generated]), lambda match: label(match[0]), text)
    for pattern, read in TIMESTAMPS:
        text = re.sub(pattern, lambda match, read=read: timestamp(read(match[0])), text)
    return "\n".join(sorted(re.sub(rf"{YEARS}-\d\d-\d\dT[\d:.]+", "<time>", text).split("\n")))
