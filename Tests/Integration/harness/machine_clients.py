"""Clients that keep using a `MachineCloud` through a fault, and note what was acknowledged and when."""

import itertools
import subprocess
import threading
import time
import uuid

import boto3
import botocore.config
import botocore.exceptions

from harness.machine_cloud import Unavailable
from harness.machines import READY_SECONDS, VIRTUAL_IP, wait_until


class Client:
    """Runs while it is entered. `times` has the moment of each success."""

    def __init__(self):
        self.times, self.failure, self.is_over = [], None, threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)

    def run(self):
        try:
            self.work()
        except Exception as error:
            self.failure = error

    def __enter__(self):
        self.thread.start()
        self.wait_for_success()
        return self

    def __exit__(self, kind, *_):
        self.is_over.set()
        self.end()
        self.thread.join()
        if self.failure and not kind:
            raise self.failure

    def end(self):
        """Interrupts `work`."""

    def wait_for_success(self, seconds=READY_SECONDS):
        began = time.monotonic()
        wait_until(
            lambda: self.failure or (self.times and self.times[-1] > began),
            f"{type(self).__name__} succeeds",
            seconds,
            pause=0.1,
        )
        if self.failure:
            raise self.failure

    def longest_pause(self, since):
        times = [since, *(moment for moment in self.times if moment > since), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


class APIWriter(Client):
    """Creates flavors at the virtual IP."""

    def __init__(self, cloud):
        super().__init__()
        self.cloud, self.created = cloud, []

    def work(self):
        while not self.is_over.wait(0.5):
            name = str(uuid.uuid4())
            flavor = {"id": name, "name": name, "vcpus": 1, "ram": 1, "disk": 1}
            try:
                self.cloud("POST", "/compute/v2.1/flavors", {"flavor": flavor}, timeout=(1, 3))
            except Unavailable:
                continue
            self.created.append(name)
            self.times.append(time.monotonic())

    def lost(self):
        # A flavor that is created while the pages are read may be on none of them.
        created = list(self.created)
        found, path = set(), "/compute/v2.1/flavors?limit=1000"
        while page := self.cloud.retry(self.cloud, "GET", path)["flavors"]:
            found |= {flavor["id"] for flavor in page}
            path = f"/compute/v2.1/flavors?limit=1000&marker={page[-1]['id']}"
        return [name for name in created if name not in found]


class S3Writer(Client):
    """Stores objects at the virtual IP."""

    def __init__(self, cloud, pause=0.2):
        super().__init__()
        self.pause = pause

        def connect(seconds, attempts):
            retries = {"total_max_attempts": attempts}
            config = botocore.config.Config(connect_timeout=0.5, read_timeout=seconds, retries=retries, proxies={})
            keys = (cloud.variables["AWS_ACCESS_KEY_ID"], cloud.variables["AWS_SECRET_ACCESS_KEY"])
            session = boto3.Session(*keys, region_name="us-east-1")
            return session.client("s3", endpoint_url=f"http://{VIRTUAL_IP}:8080", config=config)

        self.hasty, self.patient = connect(1, 1), connect(60, 5)
        self.bucket, self.stored = str(uuid.uuid4()), []
        self.patient.create_bucket(Bucket=self.bucket)

    def work(self):
        for number in itertools.takewhile(lambda _: not self.is_over.wait(self.pause), itertools.count()):
            try:
                self.hasty.put_object(Bucket=self.bucket, Key=str(number), Body=str(number))
            except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError):
                continue
            self.stored.append(str(number))
            self.times.append(time.monotonic())

    def lost(self):
        return [
            key
            for key in self.stored
            if self.patient.get_object(Bucket=self.bucket, Key=key)["Body"].read() != key.encode()
        ]


class Lines(Client):
    """Each line of a program that `accepts` likes is a success."""

    def __init__(self, command):
        super().__init__()
        self.lines = []
        self.process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        )

    def work(self):
        for line in self.process.stdout:
            if self.accepts(line):
                self.lines.append(line.strip())
                self.times.append(time.monotonic())

    def end(self):
        self.process.kill()
        self.process.wait()


class Pinger(Lines):
    def __init__(self, guest):
        super().__init__(["ping", "-n", "-i", "0.2", guest.address])

    def accepts(self, line):
        return "bytes from" in line

    def duplicates(self):
        return [line for line in self.lines if "DUP" in line]


class Counter(Lines):
    """The guest writes a counter to its volume, and reports each value once it is flushed, with its own uptime."""

    SCRIPT = """n=0; while :; do n=$((n + 1)); echo $n | dd of=/dev/vdb bs=512 conv=sync,fsync 2>/dev/null || exit
        read up rest </proc/uptime; echo $n $up; sleep 0.3; done"""

    def __init__(self, guest):
        self.guest = guest
        guest.shell("kill $(cat /tmp/counter) 2>/dev/null; true")
        super().__init__([*map(str, guest.shell.command), "echo $$ >/tmp/counter; " + self.SCRIPT])

    def accepts(self, line):
        return line.endswith("\n")

    def lost(self):
        """How many flushed writes the volume lacks."""
        flushed = int(self.lines[-1].split()[0])
        stored = int(self.guest.shell("dd if=/dev/vdb bs=512 count=1 iflag=direct 2>/dev/null | head -n 1"))
        return max(0, flushed - stored)

    def longest_stall(self):
        """By the guest's own clock, so a pause of the network does not count."""
        times = [float(line.split()[1]) for line in self.lines]
        return max(later - earlier for earlier, later in itertools.pairwise(times)) - 0.3
