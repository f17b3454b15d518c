"""A directory tree as text, so that a fixture can be read and compared. Runs of zero bytes are left out.

dir MODE PATH
file MODE SIZE PATH
OFFSET BYTES          (percent-encoded; as many lines as the file needs)
link EARLIER PATH     (a hard link)
"""

import re
import string
from urllib.parse import quote, unquote, unquote_to_bytes

PRINTABLE = string.punctuation.replace("%", "") + " "
# Up to 96 bytes that begin and end with a non-zero byte and hold no long run of zeros.
PIECE = re.compile(rb"[^\0](?:\0{0,3}[^\0]){0,95}")


def dump(root):
    lines, first_names = [], {}
    for path in sorted(root.rglob("*")):
        name, mode = quote(str(path.relative_to(root))), path.stat().st_mode & 0o777
        if path.is_dir():
            lines.append(f"dir {mode:o} {name}")
        elif (first := first_names.setdefault(path.stat().st_ino, name)) != name:
            lines.append(f"link {first} {name}")
        elif path.is_file():
            content = path.read_bytes()
            lines.append(f"file {mode:o} {len(content)} {name}")
            for piece in PIECE.finditer(content):
                lines.append(f"{piece.start()} " + re.sub(" $", "%20", quote(piece.group(), PRINTABLE)))
    return "\n".join(lines) + "\n"


def restore(text, root):
    root.mkdir(mode=0o700)
    contents = {}
    for line in text.splitlines():
        match line.split(" "):
            case ["dir", mode, name]:
                (root / unquote(name)).mkdir(mode=int(mode, 8))
            case ["file", mode, size, name]:
                path = root / unquote(name)
                path.touch(mode=int(mode, 8))
                content = contents[path] = bytearray(int(size))
            case ["link", first, name]:
                (root / unquote(name)).hardlink_to(root / unquote(first))
            case _:
                offset, _, encoded = line.partition(" ")
                piece = unquote_to_bytes(encoded)
                content[int(offset) : int(offset) + len(piece)] = piece
    for path, content in contents.items():
        path.write_bytes(content)
