"""The first inputs of each target, from the literals in our unit tests, from our fixtures and from qemu-img."""

import base64
import gzip
import io
import json
import re
import struct
import subprocess
import sys
import tarfile
import tempfile
import zlib
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))

from harness import directory_dump  # noqa: E402

INTERPOLATION = r"\\\((?:[^()\n]|\((?:[^()\n]|\([^()\n]*\))*\))*\)"
LITERAL = re.compile(rf'#?"""\n(.*?)\n( *)"""|#"([^\n]*?)"#|"((?:{INTERPOLATION}|[^"\\\n]|\\.)*)"', re.S)
ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "0": "\0", "\n": ""}


def literals(*globs, like=b""):
    """The string literals of these Swift files that match a pattern. An interpolation becomes `1`."""
    found = []
    for path in sorted(path for glob in globs for path in ROOT.glob(f"{glob}.swift")):
        for match in LITERAL.finditer(path.read_text()):
            lines, indent, raw, plain = match.groups()
            text = re.sub(f"(?m)^{indent}", "", lines) if lines else plain or ""
            text = re.sub(
                r"(?s)\\(.)", lambda escape: ESCAPES.get(escape[1], escape[1]), re.sub(INTERPOLATION, "1", text)
            )
            found.append((raw or text).encode())
    return [text for text in dict.fromkeys(found) if text and re.search(like, text)]


def golden_wire(*kinds):
    lines = map(str.split, (ROOT / "Tests/Fixtures/wire-12.txt").read_text().splitlines())
    return [bytes.fromhex(words[-1]) for words in lines if words[0] in kinds]


@cache
def released(glob):
    """Files of a node that an earlier release wrote."""
    with tempfile.TemporaryDirectory() as folder:
        directory_dump.restore((ROOT / "Tests/Fixtures/646bfce8/east-1.txt").read_text(), Path(folder, "node"))
        return [path.read_bytes() for path in sorted(Path(folder, "node").glob(glob))]


def signed_chunks():
    chunks = [b"2000;chunk-signature=GOOD\r\n~\r\n1;chunk-signature=GOOD\r\na\r\n0;chunk-signature=GOOD\r\n"]
    trailers = [
        b"",
        b"x-amz-checksum-crc32:6Le+Qw==\r\n",
        b"x-amz-checksum-crc32:6Le+Qw==\nx-amz-trailer-signature:GOOD\r\n",
    ]
    bodies = [chunks[0] + trailer + b"\r\n" for trailer in trailers]
    bodies += literals("Tests/S3ProtocolTests/Payloads/*", like=rb"\r\n")
    return [bytes([kind]) + body for kind in (0, 1, 4, 7) for body in bodies]


def forms():
    def form(fields):
        part = '--b\r\nContent-Disposition: form-data; name="{}"; filename="a/b"\r\nContent-Type: a/b\r\n\r\n{}\r\n'
        return ("".join(part.format(*field.split("=")) for field in fields.split()) + "--b--").encode()

    return literals("Tests/ProxyTests/Swift/Forms/*", like=rb"^--") + [
        form("key=${filename} policy=e30 AWSAccessKeyId=a signature=s file=x"),
        form("max_file_size=9 max_file_count=1 expires=9 x_delete_at=1 x_delete_after=1 file=x"),
        form(
            "policy=e30 x-amz-algorithm=AWS4-HMAC-SHA256 x-amz-credential=a/20130524/r/s3/aws4_request "
            "x-amz-date=20130524T000000Z x-amz-signature=00"
        ),
    ]


def policies():
    texts = literals("Tests/S3ProtocolTests/*", "Tests/ProxyTests/**/*Polic*", like=rb'"\s*:')
    statement = b'{"Effect":"%s",%s"Action":"s3:Get*","Resource":"arn:aws:s3:::b/*","Condition":%s}'
    conditions = [b"{%s}" % text.strip(b" ,") if text[:1] == b'"' else text for text in texts if b"Effect" not in text]
    statements = [text for text in texts if b"Effect" in text and b"Statement" not in text]
    for effect, principal in (b"Allow", b'"Principal":"*",'), (b"Deny", b""):
        statements += [statement % (effect, principal, condition) for condition in conditions]
    documents = [text for text in texts if b"Statement" in text]
    documents += [b'{"Version":"2012-10-17","Statement":[%s]}' % text for text in statements]
    return [document + b"\0" + b"10.0.0.1" for document in documents]


def s3_documents():
    texts = literals("Tests/S3ProtocolTests/**/*", "Tests/ProxyTests/S3/*", like=rb"^<\w.*>$")
    rule = b"<%sConfiguration><Rule><Status>Enabled</Status>%s</Rule></%sConfiguration>"
    for kind in b"Lifecycle", b"Replication":
        parts = literals(f"Tests/S3ProtocolTests/{kind.decode()}*", like=rb"^<\w.*>$")
        texts += [rule % (kind, part, kind) for part in parts]
    return texts


def archives():
    for layout in tarfile.USTAR_FORMAT, tarfile.GNU_FORMAT, tarfile.PAX_FORMAT:
        for kind in tarfile.REGTYPE, tarfile.LNKTYPE, tarfile.DIRTYPE, tarfile.GNUTYPE_SPARSE:
            output, entry = io.BytesIO(), tarfile.TarInfo("folder/" * 16 + "name")
            entry.type, entry.size, entry.linkname = kind, 3, "other"
            entry.pax_headers = {"SCHILY.xattr.user.a": "b", "size": "3"}
            with tarfile.open(fileobj=output, mode="w", format=layout) as archive:
                archive.addfile(entry, io.BytesIO(b"abc"))
                yield output.getvalue()


def queries():
    for name, kind in ("Db", 1), ("server.internal", 28), ("1.0.0.10.in-addr.arpa", 12):
        labels = b"".join(bytes([len(label)]) + label for label in name.encode().split(b"."))
        yield struct.pack(">6H", 7, 256, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, kind, 1)


def images():
    kinds = ["qcow2", "qcow2 -u -b base -F raw", "qed", "vdi", "parallels", "vhdx", "vpc", "vpc -o subformat=fixed"]
    kinds += [f"vmdk -o subformat={name}" for name in ("monolithicSparse", "streamOptimized", "monolithicFlat")]
    for kind in kinds:
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["qemu-img", "create", "-q", "-f", *kind.split(), "disk", "64K"], cwd=folder, check=True)
            image = Path(folder, "disk").read_bytes()[: 7 << 19]
        yield re.sub(rb"(?:\0{64})+", lambda zeros: b"ZERO" + struct.pack(">H", len(zeros[0]) // 64), image)


def nbd_sessions():
    def option(number, data=b""):
        return b"IHAVEOPT" + struct.pack(">II", number, len(data)) + data

    name = b"\0\0\0\4disk"
    context = name + b"\0\0\0\1\0\0\0\x0fbase:allocation"
    for options in (
        option(1),
        option(3) + option(8) + option(9, context) + option(10, context) + option(7, name + b"\0\0"),
    ):
        for command in range(8):
            request = struct.pack(">IHHQQI", 0x25609513, 0, command, 1, 4096, 4) + b"data" * (command == 1)
            yield b"\0\0\0\3" + options + 2 * request


def virtual_disk_objects():
    lists = re.findall(r'\[([\s",0-9a-f]{40,})\]', (ROOT / "Tests/VirtualDiskTests/FormatTests.swift").read_text())
    return [bytes.fromhex(re.sub(r"\W", "", text)) for text in lists]


def wire_streams():
    for side in "client", "server":
        frames = [frame[:16] + bytes(8) + frame[24:] for frame in golden_wire(side)]
        yield from (b"".join(frames[start : start + 3]) for start in range(0, len(frames), 3))


def log_records():
    """Three records at a time, with at most 200 bytes of metadata and of body."""
    segment, offset, records = released("devices/d1/log/*.segment")[0], 256, []
    while segment[offset : offset + 4] == b"RFDO":
        header = bytearray(segment[offset : offset + 104])
        (length,), (metadata, body) = struct.unpack_from("<I", header, 16), struct.unpack_from("<II", header, 64)
        parts = segment[offset + 104 :][:metadata][:200], segment[offset + 104 + metadata :][:body][:200]
        struct.pack_into("<I", header, 20, 0)
        struct.pack_into("<II", header, 64, *map(len, parts))
        record = bytes(header) + b"".join(parts)
        records.append(record + bytes(-len(record) % 8))
        offset += length
    # One group for each sequence of kinds and flags.
    groups = [records[start : start + 3] for start in range(len(records))]
    return {tuple(record[5:8] for record in group): b"".join(group) for group in groups}.values()


def rings():
    """The fixture's rings and builders, cut down to four partitions."""
    for file in map(gzip.decompress, released("*.ring.gz") + released("*.builder")):
        start = file.index(b'{"')
        metadata = file[start : start + int.from_bytes(file[start - 4 : start])]
        for name, value in (b"part_shift", 30), (b"part_power", 2), (b"last_column_count", 4):
            metadata = re.sub(rb'("%s": )\d+' % name, rb"\g<1>%d" % value, metadata)
        columns = int(re.search(rb'"(?:columns|replica_count)": (\d+)', metadata)[1])
        yield metadata + b"\0" + bytes(8 * columns if file.startswith(b"R1NG") else 16 * columns + 4)


def cluster_maps():
    file = released("cluster.map")[0]
    start = file.index(b"RFMAP") + 10
    return [file[start : start + int.from_bytes(file[start - 4 : start])]]


def minio_files():
    """Lists of versions, an older `xl.meta` with inline data, and the other files of a drive."""

    def pack(value):
        if isinstance(value, int):
            return bytes([value]) if value < 128 else b"\xce" + value.to_bytes(4)
        if isinstance(value, list):
            return bytes([0x90 + len(value)]) + b"".join(map(pack, value))
        if isinstance(value, dict):
            return bytes([0x80 + len(value)]) + b"".join(pack(name) + pack(item) for name, item in value.items())
        data = value.encode() if isinstance(value, str) else value
        return b"\xc5" + len(data).to_bytes(2) + data

    fields = {"ID": bytes(16), "DDir": bytes(range(16)), "MTime": 1, "EcAlgo": 1, "CSumAlgo": 1, "EcM": 1, "Size": 3}
    fields |= {"EcBSize": 1 << 20, "EcIndex": 1, "EcDist": [1, 2], "PartNums": [1, 2], "PartSizes": [1, 2]}
    fields |= {"MetaUsr": {"etag": "1"}, "MetaSys": {"x-minio-internal-crc": b"\x08abcd"}}
    compressed = fields | {"MetaSys": {"x-minio-internal-compression": "s2"}, "PartASizes": [5, 6]}
    marker = {"Type": 2, "DelObj": {"ID": bytes(range(16)), "MTime": 2}}
    versions = [{"Type": 1, "V2Obj": fields}, {"Type": 1, "V2Obj": compressed}, marker]
    header = b'{"kmskey":"%s","algorithm":"AES-256-GCM","nonce":"AAAAAAAAAAA="}' % (b"A" * 104)
    return [b"\3\3\1" + pack(b"") + pack(pack(version)) for version in versions] + [
        b"XL2 \1\0\1\0" + pack(pack({"Versions": versions})) + b"\1" + pack({"null": bytes(35)}),
        pack({"Name": "a", "Created": b"\5" + bytes(12), "LockEnabled": 1, "PolicyConfigJSON": "{}"}),
        b'{"format":"xl","id":"a","xl":{"version":"3","this":"b","sets":[["b","c"]]}}',
        b"\1" + len(header).to_bytes(4, "little") + header + bytes(20),
    ]


def minio_settings():
    webhook = b"endpoint=https://u:p@host/a\nauth_token=Bearer t\nenable=off"
    variables = b'# a\nexport MINIO_ROOT_USER="a"\nMINIO_ROOT_PASSWORD_FILE=/file\nMINIO_STS_DURATION=48h\n'
    return [webhook, variables, *literals("Tests/**/MinIO*", like=rb"MINIO_\w+ *=")]


def wire_messages():
    """The fixture has the messages of 1.0. These are the later ones: journals, comparisons of tables, and fences."""
    table, key = "0001" + "01" + "aa" * 16, "aa" * 16
    one, name = f"{1:016x}", "00000001000161"
    journal = "46" + "0001000a" + "0000000100000003"
    later = [journal + step for step in ("01000201" + one, "02" + one * 2 + "00000001" + one, f"03{one}00000001{key}")]
    later += ["4b01" + "0001000201" + one * 2, f"4b02{table}{name}00000004{one}", f"11{table}0600"]
    later += [f"50000101{one}{key}{one}", f"50000102{one}{key}"]
    later += [f"46{one}01{one}00000001{one}", f"47000000010000000100000001{key}", f"500100000001{key}{one}"]
    later += [f"4b010000000100000003{one}", f"4b02{name}00000000{one}"]
    return golden_wire("request", "reply") + [bytes.fromhex("0114" + text) for text in later]


SITE_FIELDS = {
    "user a u 1": {
        "name": "u", "created": "1", "secret": "key", "path": "/", "role:.admin": "", "group:RFID": "", "attach:p": "",
        "policy:p": '{"Statement":[{"Effect":"Deny","Action":"*","Resource":"*"}]}',
    },
    "user a n 2": {"name": "n", "created": "2", "secret": "key", "path": "/", "maker:-": "a:a"},
    "policy a p": {"name": "policy/p", "created": "2", "secret": "-", "path": "/"},
    "mark ringfort.revoked id-1": {"mark": "off"},
}  # fmt: skip


def site_entries():
    for name, fields in SITE_FIELDS.items():
        yield "\n".join([name, *(f"{field} {value}" for field, value in fields.items())]).encode()


def site_records():
    for past in [], [3, 5]:
        registers = {
            field: {"value": base64.b64encode(value.encode()).decode(), "id": 7, "past": past, "time": 2}
            for field, value in (SITE_FIELDS["user a u 1"] | {"exists": ""}).items()
        }
        yield json.dumps({"registers": registers}).encode()


def bucket_items():
    """A catalog, two bases, the space of snapshots, a usage history, a compressed item, a label and a kept name."""
    snapshot = b"\0\1s" + struct.pack(">QQqqqBQ", 1, 9, 0, 2, 3, 2, 1) + b"\3\0\1i" + b"\0\1\0\1f" + bytes(8)
    return [
        struct.pack(">BQQBH", 1, 2, 2, 0, 1) + snapshot,
        b"\1\0\1a\0\1b" + struct.pack(">QQQB", 0, 1, 9, 0x11),
        b"\2\0\2id",
        struct.pack(">BqQq", 1, 5, 1, 3),
        struct.pack(">BBi10q", 1, 5, 20000, *range(10)),
        b"\0\1\0\0\0\3" + zlib.compress(b"abc"),
        b"a/b;swift_kept=81,2946,2946,0;swift_epoch=3",
        b"\0\0kname\0\1" + b"%016x" % 3,
    ]


def pack_tables():
    table = struct.pack(">BHIQ16x", 1, 2, 7, 9) + 2 * struct.pack(">32xIIQ", 100, 1, 0)
    return [table, 2 * table, b"00000007.2." + b"a" * 32]


def requests():
    texts = literals("Tests/HTTPServerTests/*", like=rb"\r\n")
    head = b"PUT /a HTTP/1.1\r\nHost: h\r\n"
    prefixes = head, head + b"Transfer-Encoding: chunked\r\n\r\n"
    return texts + [prefix + text + b"\r\n" for text in texts if b"HTTP/" not in text for prefix in prefixes]


# Each target's seeds, and the sources whose short literals are its dictionary.
TARGETS = {
    "http-request": (requests, "HTTPServer/*"),
    "http-response": (lambda: literals("Tests/HTTPClientTests/*", like=rb"^HTTP/"), "Base/HTTPClient/HTTPURL"),
    "http-fields": (
        lambda: literals(*(f"Tests/**/*{name}*" for name in ("Range", "Date", "ACL", "Words", "TagSet", "Precond"))),
        "S3Protocol/InternetDate",
    ),
    "signature": (lambda: literals("Tests/S3ProtocolTests/**/*", like=rb"^[A-Z]+ /"), "S3Protocol/[SP][ia]*/*"),
    "signed-chunks": (signed_chunks, "S3Protocol/Payloads/*"),
    "form": (forms, "**/Forms/*"),
    "form-policy": (lambda: literals("Tests/S3ProtocolTests/Forms/*", like=rb"^[\[{]"), "S3Protocol/Forms/*"),
    "policy": (policies, "S3Protocol/Policies/*"),
    "s3-xml": (s3_documents, "S3Protocol/*"),
    "json": (lambda: literals("Tests/AccessTests/*", "Tests/RingTests/*", like=rb"^[\[{]"), "Base/JSON/*"),
    "tar": (archives, "Base/Tar/*"),
    "addresses": (lambda: literals("Tests/NetworkingTests/*", like=rb"^[\da-f]*[.:][\da-f.:/]+$"), "Base/Addressing/*"),
    "dns": (queries, "Platform/Host/NetworkAgent/DNS/*"),
    "disk-image": (images, "Platform/Libraries/DiskImages/[FPV]*"),
    "nbd": (nbd_sessions, "NBD/Negotiation"),
    "virtual-disk": (virtual_disk_objects, None),
    "wire-message": (wire_messages, None),
    "wire-frames": (wire_streams, None),
    "device-log": (log_records, None),
    "ring": (rings, "Ring/**/*"),
    "cluster-map": (cluster_maps, "ClusterMap/*"),
    "minio-drive": (minio_files, "MinIOStorage/**/*"),
    "minio-settings": (minio_settings, "**/MinIO[VW][ae]*"),
    "site-entry": (site_entries, "Base/Access/Sites/*"),
    "site-record": (site_records, "Base/Access/Sites/*"),
    "bucket-history": (bucket_items, "Proxy/Metadata/Snapshots/RecordLabel"),
    "backup-pack": (pack_tables, None),
}
