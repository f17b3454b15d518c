"""How fast an image goes into the store, against the same bytes as objects of the Swift API, and with how much memory: `make bench-images`."""

import argparse
import http.client
import itertools
import json
import os
import pathlib
import re
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Tests/Integration"))

from harness.ringfort import call
from harness.cloud import Cloud

MEBIBYTE = os.urandom(1 << 20)


def put(port, path, token, gibibytes):
    headers = {"X-Auth-Token": token, "Content-Type": "application/octet-stream", "Content-Length": gibibytes << 30}
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request("PUT", path, itertools.repeat(MEBIBYTE, gibibytes << 10), headers)
    answer = connection.getresponse()
    if answer.status >= 300:
        sys.exit(f"bench-images: PUT {path}: {answer.status} {answer.read()}")
    connection.close()


def objects(store, token, gibibytes):
    """As large as those that the image service makes."""
    put(store.port, "/v1/AUTH_admin/bench", token, 0)
    for number in range(gibibytes):
        put(store.port, f"/v1/AUTH_admin/bench/{number}", token, 1)


def image(store, token, gibibytes):
    document = json.dumps({"disk_format": "raw", "container_format": "bare"})
    made = call(store.cloud_port, "POST", "/image/v2/images", document, {"X-Auth-Token": token})
    put(store.cloud_port, f"/image/v2/images/{json.loads(made.body)['id']}/file", token, gibibytes)


def measure(upload, gibibytes):
    """MB/s, in a store of its own."""
    store = Cloud().start()
    try:
        token, began = store.token(), time.monotonic()
        upload(store, token, gibibytes)
        rate = (gibibytes << 30) / 1e6 / (time.monotonic() - began)
        memory = re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{store.process.pid}/status").read_text())
        print(f"{upload.__name__}: {rate:.0f} MB/s, {int(memory[1]) >> 10} MiB of memory at most", flush=True)
        return rate
    finally:
        store.remove()
        os.sync()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gibibytes", type=int, default=10, help="of the image; the disk needs three times as many (10)")
    parser.add_argument("--runs", type=int, default=3, help="of each (3)")
    options = parser.parse_args()
    ratios = [measure(image, options.gibibytes) / measure(objects, options.gibibytes) for _ in range(options.runs)]
    print(f"image against objects: {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")


if __name__ == "__main__":
    main()
