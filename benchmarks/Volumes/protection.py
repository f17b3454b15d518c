"""Times snapshots, rollbacks, rewinds and encrypted backups of a server, and what a rewind window costs.

The guest is simulated, so its own restart is not in the times. fio writes to the server's volume in its place.
"""

import argparse
import contextlib
import datetime
import itertools
import os
import statistics
import subprocess
import time
from collections.abc import Callable
from typing import Any

from bench import FILL, FLUSHED_WRITES, fio, nbd

# isort: split
import distance
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.ringfort import ringfort

ROUNDS = 3


def timed(work: Callable[..., object], *arguments: object, **options: object) -> float:
    began = time.monotonic()
    work(*arguments, **options)
    return time.monotonic() - began


class Server:
    """A server with one volume, which can be its root disk."""

    def __init__(self, api: Any, mebibytes: int, is_root: bool = False) -> None:
        self.api = api
        if is_root:
            self.id = api.boot(api.public_image(), flavorRef=api.flavor(disk=-(-mebibytes // 1024)))
            self.volume = api.local_disks(self.id)[0]["id"]
            return
        self.volume = api.new_volume(size=-(-mebibytes // 1024))
        disk = {
            "source_type": "volume",
            "destination_type": "volume",
            "uuid": self.volume,
            "delete_on_termination": True,
        }
        self.id = api.boot(api.public_image(), block_device_mapping_v2=[disk])

    def export(self) -> Any:
        return self.api.export(
            self.volume, "--attachment", self.api.volume(self.volume)["attachments"][0]["attachment_id"]
        )

    def keep_history(self) -> None:
        self.api("PUT", f"servers/{self.id}/os-rewind-window", {"rewind_window": {"seconds": 3600}})

    def act(self, path: str, body: dict[str, Any]) -> None:
        self.api("POST", f"servers/{self.id}/{path}", body)
        while (result := self.api.last_result(self.id)) is None:
            time.sleep(0.01)
        assert result == "Success", self.api.actions(self.id)[0]


def measure_times(api: Any, mebibytes: int) -> None:
    """Each snapshot follows 1,000 flushed writes that no checkpoint has yet."""
    server = Server(api, mebibytes)
    with server.export() as export:
        fio(nbd("Ringfort", export.uri), mebibytes, FILL.options.split())
    server.keep_history()
    rounds = []
    for _ in range(ROUNDS):
        with server.export() as export:
            fio(nbd("Ringfort", export.uri), mebibytes, [*FLUSHED_WRITES.options.split(), "--io_size=2000k"])
            moment = datetime.datetime.now(datetime.UTC).isoformat()
            fio(nbd("Ringfort", export.uri), mebibytes, [*FLUSHED_WRITES.options.split(), "--io_size=2000k"])
            snapshot = timed(server.act, "os-snapshots", {"snapshot": {}})
        newest = api("GET", f"os-server-snapshots?server_id={server.id}")["snapshots"][0]["id"]
        sources = ({"snapshot_id": newest}, {"time": moment})
        rounds.append([snapshot, *(timed(server.act, "os-rollback", {"rollback": source}) for source in sources)])
    medians = [statistics.median(times) for times in zip(*rounds, strict=True)]
    print("With {} MiB written: snapshot {:.2f} s, rollback {:.2f} s, rewind {:.2f} s".format(mebibytes, *medians))
    api.remove(server.id)


def measure_image(api: Any, mebibytes: int) -> None:
    server = Server(api, mebibytes, is_root=True)
    with server.export() as export:
        fio(nbd("Ringfort", export.uri), mebibytes, FILL.options.split())
    times = [timed(server.act, "action", {"createImage": {"name": "image"}}) for _ in range(ROUNDS)]
    print(f"With {mebibytes} MiB written: an image of the server {statistics.median(times):.2f} s")


def measure_window(api: Any, mebibytes: int) -> None:
    servers = [Server(api, mebibytes), Server(api, mebibytes)]
    servers[1].keep_history()
    with contextlib.ExitStack() as stack:
        targets = [nbd("Ringfort", stack.enter_context(server.export()).uri) for server in servers]
        for workload in (FILL, FLUSHED_WRITES):
            options = workload.options.split() + ["--time_based", "--runtime=4"] * (workload.unit == "IOPS")
            rounds = [[fio(target, mebibytes, options)[workload.unit] for target in targets] for _ in range(ROUNDS)]
            plain, kept = (statistics.median(rates) for rates in zip(*rounds, strict=True))
            print(f"{workload.name}: {plain:.0f} {workload.unit}, and {kept:.0f} with a rewind window")
    for server in servers:
        api.remove(server.id)


def measure_backup(api: Any, mebibytes: int) -> None:
    """New random bytes each round, as a volume and as a file for restic. Both go to the node's own S3 API."""
    cloud = api.node
    source, secret, credentials = cloud.scratch / "source.raw", cloud.scratch / "secret", cloud.credentials()
    url = credentials["AWS_ENDPOINT_URL"]
    secret.write_text(credentials["AWS_SECRET_ACCESS_KEY"])
    cloud.client()("PUT", "/backups")

    def ours(*words: object) -> float:
        return timed(ringfort, *words, "--data", cloud.data, timeout=600)

    def restic(*words: object) -> float:
        command = ["restic", "--quiet", "--no-cache", "--repo", f"s3:{url}/restic", *words]
        environment = {**os.environ, **credentials, "RESTIC_PASSWORD": "bench"}
        return timed(subprocess.check_output, command, env=environment) + timed(os.sync)

    target = [
        "--s3",
        url,
        "--bucket",
        "backups",
        "--user",
        credentials["AWS_ACCESS_KEY_ID"],
        "--secret-key-file",
        secret,
    ]
    ours("volume", "backup-target", "add", "bench", "--default", "--key-file", cloud.scratch / "key", *target)
    restic("init")
    server, rounds = Server(api, mebibytes), []
    for number in range(ROUNDS):
        source.write_bytes(os.urandom(mebibytes << 20))
        with server.export() as export:
            subprocess.run(["nbdcopy", "--flush", source, export.uri], check=True)
        os.sync()
        backups = [ours("server", "backup", "create", server.id), restic("backup", source)]
        restore = ours("server", "backup", "restore", server.id)
        rounds.append([*backups, restore, restic("restore", "latest", "--target", cloud.scratch / f"restored{number}")])
    rates = [(mebibytes << 20) / 1e6 / statistics.median(times) for times in zip(*rounds, strict=True)]
    print("Encrypted full backup: {:.0f} MB/s, restic {:.0f}. Restore: {:.0f} MB/s, restic {:.0f}".format(*rates))
    print("Seconds of each restore, and of restic's:", ", ".join(f"{one[2]:.2f} and {one[3]:.2f}" for one in rounds))
    attach = ours("server", "backup", "attach", server.id, "--disk", "vdb")
    (disk,) = api("GET", f"servers/{server.id}/os-attached-backups")["attached_backups"]
    with api.export(disk["id"], "--attachment", api.volume(disk["id"])["attachments"][0]["attachment_id"]) as export:
        rate = fio(nbd("Ringfort", export.uri), mebibytes, ["--rw=read", "--bs=1M", "--readonly"])["MB/s"]
    print(f"Attaching the backup: {attach:.2f} s. Reading it in order: {rate:.0f} MB/s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true", help="only check that it works")
    parser.add_argument("--backups-only", action="store_true", help="only compare backups and restores with restic's")
    parser.add_argument("--distant", action="store_true", help="only compare them at 100 ms a request")
    parser.add_argument("--mebibytes", type=int, default=1024, help="the size of the volume for --distant")
    options = parser.parse_args()
    if options.distant:
        distance.compare(8 if options.quick else options.mebibytes)
        return
    small, *sizes = [8] * 3 if options.quick else [512, 1024, 10240]
    runs = [(measure_backup, small), (measure_window, small), *itertools.product((measure_times, measure_image), sizes)]
    for measure, mebibytes in runs[:1] if options.backups_only else runs:
        cloud: Any = ComputeCloud()
        try:
            measure(ComputeAPI(cloud.start(), cloud.cloud_port), mebibytes)
        finally:
            cloud.remove()


if __name__ == "__main__":
    main()
