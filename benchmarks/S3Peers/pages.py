"""Prepares the listings whose cost must not grow with what lies outside the page."""

import base64
import hashlib
import http.client
import re
import sys
from concurrent.futures import ThreadPoolExecutor

from stores import System

WRITERS = 32


def put_all(system: System, targets: list[str]) -> None:
    def put(writer: int) -> None:
        connection = http.client.HTTPConnection("127.0.0.1", system.port, timeout=120)
        for target in targets[writer::WRITERS]:
            connection.request("PUT", target, b"x")
            response = connection.getresponse()
            if response.read() or response.status != 200:
                sys.exit(f"a PUT to {system.name} got {response.status}")

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(put, range(WRITERS)))


def expect(system: System, path: str, query: str, element: str, values: list[str]) -> tuple[str, str]:
    """Checks a page, and returns its path and query."""
    page = system.request("GET", path, extra=query)[1].decode()
    if re.findall(f"<{element}>([^<]*)<", page) != values:
        sys.exit(f"{system.name} returned a wrong page: {page[:500]}")
    return path, query


def key_after_deletions(system: System, count: int) -> tuple[str, str]:
    """A page of one key, which follows `count` deleted ones."""
    keys = [f"{n:08d}" for n in range(count + 2)]
    put_all(system, list(system.signed("PUT", (f"/bench/{key}" for key in keys))))
    for start in range(0, count, 1000):
        objects = "".join(f"<Object><Key>{key}</Key></Object>" for key in keys[start : min(start + 1000, count)])
        body = f"<Delete><Quiet>true</Quiet>{objects}</Delete>".encode()
        digest = base64.b64encode(hashlib.md5(body).digest()).decode()
        system.request("POST", "/bench", body, "&delete=", {"Content-MD5": digest})
    return expect(system, "/bench", "&list-type=2&max-keys=1", "Key", [keys[count]])


def parts_among(system: System, count: int) -> tuple[str, str]:
    """A page of ten parts, from the middle of `count`."""
    path, middle = "/bench/upload", count // 2
    (upload,) = re.findall("<UploadId>([^<]*)<", system.request("POST", path, extra="&uploads=")[1].decode())
    queries = (f"&partNumber={number}&uploadId={upload}" for number in range(1, count + 1))
    put_all(system, [next(system.signed("PUT", [path], query)) for query in queries])
    query = f"&max-parts=10&part-number-marker={middle}&uploadId={upload}"
    return expect(system, path, query, "PartNumber", [str(middle + n) for n in range(1, 11)])
