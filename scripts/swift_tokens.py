"""Splits Swift source into tokens, for the checks of scripts/tidy."""

import re
from collections.abc import Iterator

TOKEN = re.compile(r'//[^\n]*|/\*.*?\*/|#*"""|#*"|\w+|\S', re.DOTALL)


def tokenize(text: str) -> Iterator[tuple[str, int]]:
    """Yields tokens and their offsets, without comments and strings, but with the code in interpolations."""
    position, depth = 0, 0
    suspended: list[tuple[str, int]] = []  # Opening quotes of the strings whose interpolation is being read
    while match := TOKEN.search(text, position):
        token, position = match[0], match.end()
        if token.startswith(("//", "/*")):
            continue
        if token == ")" and suspended and suspended[-1][1] == depth:
            token = suspended.pop()[0]
        elif not token.endswith('"'):
            depth += (token == "(") - (token == ")")
            yield token, match.start()
            continue
        yield '"', match.start()
        hashes = "#" * token.count("#")
        for stop in re.compile(rf"\\{hashes}.|{token.lstrip('#')}{hashes}", re.DOTALL).finditer(text, position):
            position = stop.end()
            if stop[0].endswith("("):
                suspended.append((token, depth))
            if stop[0].endswith("(") or stop[0].startswith('"'):
                break
