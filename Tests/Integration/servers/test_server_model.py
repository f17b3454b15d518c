"""Seeded histories of writes, snapshots, rollbacks, rewinds, backups, pruning and kills keep every byte.

The test plays the guests through `volume export`. A seed fixes the choices, but not the moment at which a kill hits.
"""
# run.py: level=ci part=cloud

import collections
import dataclasses
import datetime
import errno
import os
import random
import subprocess
import time

from harness.compute_api import DEADLINE_SECONDS
from harness.mode import IS_FULL, SEED
from harness.remotes import Site
from harness.ringfort import ringfort
from harness.volume_export import Export
from harness.waiting import eventually

from servers.test_compute import ComputeTestCase, mapping

KIB, MIB, GIB = 1 << 10, 1 << 20, 1 << 30
PAGE = 4 * KIB
ROOT, DATA = "/dev/vda", "/dev/vdb"
# Writes begin near these offsets, so that they overlap each other, the image and the edges of a backup's chunks.
SPOTS = (0, MIB - 64 * KIB, 2 * MIB - PAGE, GIB - MIB - 64 * KIB)
TARGETS = ("local", "bucket", "folder")
KEEP_LAST = 2 if IS_FULL else 1
KILL_CHANCE = 0.25
ROUNDS = 6 if IS_FULL else 1
# Each round takes these steps in a new order, with writes before each.
STEPS = (
    "snapshot", "backup", "roll_back", "roll_back", "restore", "rewind", "rewind", "run_schedule", "run_schedule",
    "run_schedule", "toggle_protection", "delete", "verify", "copy_out", "rewind_into_volume", "replace_server",
)  # fmt: skip


def overlaid(disk, offset, data):
    """A disk is a dictionary of the pages that are not all zeros, by their offset. It is never changed."""
    start = offset - offset % PAGE
    places = range(start, offset + len(data), PAGE)
    region = bytearray(b"".join(disk.get(place, bytes(PAGE)) for place in places))
    region[offset - start : offset - start + len(data)] = data
    written = {place: bytes(region[place - start : place - start + PAGE]) for place in places}
    return {place: page for place, page in (disk | written).items() if page != bytes(PAGE)}


def pages_of(path):
    """The disk in a sparse file."""
    disk, end = {}, 0
    with open(path, "rb", buffering=0) as file:
        while True:
            try:
                start = file.seek(end, os.SEEK_DATA)
            except OSError as error:
                if error.errno != errno.ENXIO:
                    raise
                return disk
            end = file.seek(start, os.SEEK_HOLE)
            disk = overlaid(disk, start, os.pread(file.fileno(), end - start, start))


@dataclasses.dataclass
class Point:
    kind: str
    id: str
    server: str
    disks: dict
    # How often each disk had been replaced by then.
    generations: dict
    is_scheduled: bool = False
    is_protected: bool = False

    @property
    def path(self):
        return f"os-server-{self.kind}s/{self.id}"


class Impossible(Exception):
    """The step has nothing to work on yet."""


class ModelTests(ComputeTestCase):
    """The model is what one server's disks hold: now, in each snapshot and backup, and at past moments."""

    # The guest

    def volume_of(self, device):
        if device == ROOT:
            (root,) = eventually(lambda: len(own := self.admin.local_disks(self.server)) == 1 and own, "one root disk")
            return root
        (attached,) = self.user("GET", f"servers/{self.server}/os-volume_attachments")["volumeAttachments"]
        return self.admin.volume(attached["volumeId"])

    def export_of(self, device):
        if device not in self.exports:
            volume = self.volume_of(device)
            attachment = ("--attachment", volume["attachments"][0]["attachment_id"])
            self.exports[device] = Export(self.store.data, volume["id"], *attachment).start()
        return self.exports[device]

    def power_off(self):
        """Everything is flushed, so the exports need not stop in an orderly way."""
        while self.exports:
            self.exports.popitem()[1].kill()

    def write(self):
        disks = {}
        for device, disk in self.disks.items():
            commands = []
            for number in range(self.chance.randint(1, 4)):
                unit = self.chance.choice((1, 512, PAGE))
                offset = self.chance.choice(SPOTS) + self.chance.randrange(96 * KIB // unit) * unit
                length = self.chance.randint(1, 128 * KIB // unit) * unit
                if number and self.chance.random() < 0.4:
                    data, how = bytes(length), self.chance.choice(("-z", "-z -u"))
                else:
                    data, source = self.chance.randbytes(length), self.store.scratch / f"write-{number}"
                    source.write_bytes(data)
                    how = f"-s {source}"
                commands.append(f"write {how} {offset} {length}")
                disk = overlaid(disk, offset, data)
            self.assertEqual(self.export_of(device).io(*commands, "flush"), "")
            disks[device] = disk
        self.disks = disks
        self.moments.append((datetime.datetime.now(datetime.UTC).isoformat(), dict(disks)))

    def compare(self, export, wanted, what):
        copy = self.store.scratch / "copy.raw"
        subprocess.run(["nbdcopy", export.uri, copy], check=True, timeout=120)
        found = pages_of(copy)
        wrong = sorted(place for place in found.keys() | wanted.keys() if found.get(place) != wanted.get(place))
        self.assertFalse(wrong, f"{what}: {len(wrong)} pages differ, the first at {wrong[:1]}")

    def compare_server(self):
        for device, disk in self.disks.items():
            self.compare(self.export_of(device), disk, device)

    def compare_and_delete(self, volume, wanted):
        self.maybe_kill()
        eventually(lambda: self.user.volume(volume)["status"] != "creating", "the volume is made", DEADLINE_SECONDS)
        self.assertEqual(self.user.volume(volume)["status"], "available")
        with self.admin.export(volume, "--read-only") as export:
            self.compare(export, wanted, "the new volume")
        self.user("DELETE", f"/volume/v3/volumes/{volume}")

    # Requests

    def maybe_kill(self):
        """Call it when the node has accepted some work."""
        if self.chance.random() >= self.kill_chance:
            return False
        time.sleep(self.chance.choice((0, 0.03, 0.1, 0.3)))
        self.store.kill()
        self.store.start()
        self.counts["kill"] += 1
        print("  killed the node")
        return True

    def act(self, path, body):
        """Operations resume after a crash, so it must succeed all the same."""
        response = self.user("POST", f"servers/{self.server}/{path}", body)
        self.maybe_kill()
        self.user.settle(self.server)
        self.assertEqual(self.user.last_result(self.server), "Success", self.user.actions(self.server)[0])
        return response

    def await_available(self, point):
        def settled():
            shown = self.user("GET", point.path)[point.kind]
            return shown["status"] not in ("creating", "verifying", "restoring") and shown

        shown = eventually(settled, f"{point.path} settles", DEADLINE_SECONDS)
        self.assertEqual(shown["status"], "available", shown)

    def await_history(self):
        window = f"servers/{self.server}/os-rewind-window"
        eventually(lambda: self.user("GET", window)["rewind_window"]["earliest"], "the history begins", 90)

    def adopt(self, server, disks):
        self.server, self.disks, self.moments = server, disks, []
        self.generations = dict.fromkeys(disks, 0)
        self.user("PUT", f"servers/{server}/os-rewind-window", {"rewind_window": {"seconds": 86_400}})
        self.await_history()
        self.compare_server()

    def await_points(self):
        """Nothing else is pruned, and nothing is left behind."""

        def listed():
            kinds = ("snapshots", "backups")
            return {one["id"] for kind in kinds for one in self.user("GET", f"os-server-{kind}")[kind]}

        wanted = {point.id for point in self.points}
        eventually(lambda: listed() <= wanted, "the surplus snapshots and backups go", DEADLINE_SECONDS)
        self.assertEqual(listed(), wanted)

    def pick(self, items):
        if not (items := list(items)):
            raise Impossible
        return self.chance.choice(items)

    def own(self, kind):
        return [point for point in self.points if point.kind == kind and point.server == self.server]

    def record(self, kind, point, **facts):
        self.points.append(Point(kind, point, self.server, self.disks, dict(self.generations), **facts))
        return self.points[-1]

    def take(self, kind, **fields):
        point = self.record(kind, self.act(f"os-{kind}s", {kind: fields})[kind]["id"])
        # A backup may still be uploading.
        self.write()
        self.await_available(point)

    def go_back(self, past, generations, **request):
        """A disk keeps its history only if it goes back to a state of its own generation."""
        devices = list(past) if self.chance.random() < 0.7 else [self.pick(past)]
        if devices != list(self.disks):
            request["devices"] = devices
        self.power_off()
        self.record("snapshot", self.act("os-rollback", {"rollback": request})["snapshot"]["id"])
        self.disks = self.disks | {device: past[device] for device in devices}
        for device in devices:
            if generations.get(device) != self.generations[device]:
                self.generations[device] += 1
                for _, disks in self.moments:
                    disks.pop(device, None)
        self.await_history()
        self.compare_server()

    def check_disk(self, point, device):
        volume = self.user("POST", f"{point.path}/volumes", {"volume": {"device": device}})["volume"]["id"]
        self.compare_and_delete(volume, point.disks[device])

    def remove_server(self, server):
        volumes = self.user("GET", f"servers/{server}/os-volume_attachments")["volumeAttachments"]
        self.user("DELETE", f"servers/{server}")
        self.maybe_kill()
        eventually(lambda: self.user.status("GET", f"servers/{server}") == 404, "the server goes", DEADLINE_SECONDS)
        self.points = [point for point in self.points if point.kind == "backup" or point.server != server]
        for volume in (one["volumeId"] for one in volumes):
            eventually(lambda volume=volume: self.user.volume(volume)["status"] == "available", "it is detached")
            self.user("DELETE", f"/volume/v3/volumes/{volume}")

    # The steps

    def snapshot(self):
        self.take("snapshot")

    def backup(self):
        self.take("backup", target=self.chance.choice(TARGETS))

    def roll_back(self):
        point = self.pick(self.own("snapshot"))
        self.go_back(point.disks, point.generations, snapshot_id=point.id)

    def restore(self):
        point = self.pick(self.own("backup"))
        self.go_back(point.disks, {}, backup_id=point.id)

    def rewind(self):
        moment, disks = self.pick(one for one in self.moments[:-1] if one[1])
        self.go_back(disks, self.generations, time=moment)

    def rewind_into_volume(self):
        moment, disks = self.pick(one for one in self.moments[:-1] if DATA in one[1])
        path = f"/volume/v3/volumes/{self.volume_of(DATA)['id']}/os-rewind"
        self.compare_and_delete(self.user("POST", path, {"rewind": {"time": moment}})["volume"]["id"], disks[DATA])

    def copy_out(self):
        self.check_disk(self.pick(self.points), self.chance.choice((ROOT, DATA)))

    def verify(self):
        point = self.pick(one for one in self.points if one.kind == "backup")
        self.user("POST", f"{point.path}/verify")
        self.maybe_kill()
        self.await_available(point)

    def toggle_protection(self):
        point = self.pick(one for one in self.points if one.is_scheduled)
        self.user("DELETE" if point.is_protected else "PUT", f"{point.path}/protection")
        point.is_protected = not point.is_protected

    def delete(self):
        point = self.pick(self.points)
        if point.is_protected:
            return self.refused(409, "DELETE", point.path, says="is protected")
        self.user("DELETE", point.path)
        self.maybe_kill()
        self.points.remove(point)

    def run_schedule(self):
        earlier = {run["id"] for run in self.user("GET", f"{self.schedule}/runs")["runs"]}
        self.user("POST", f"{self.schedule}/runs")
        self.maybe_kill()

        def ended():
            runs = self.user("GET", f"{self.schedule}/runs")["runs"]
            return [run for run in runs if run["id"] not in earlier and run["status"] in ("succeeded", "failed")]

        (run,) = eventually(ended, "the run ends", DEADLINE_SECONDS, pause=0.3)
        self.assertEqual(run["status"], "succeeded", run)
        self.record("backup", run["product_id"], is_scheduled=True)
        for old in [point for point in self.own("backup") if point.is_scheduled][:-KEEP_LAST]:
            if not old.is_protected:
                self.points.remove(old)
                self.counts["prune"] += 1

    def replace_server(self):
        point, old = self.pick(self.points), self.server
        new = self.user("POST", f"{point.path}/servers", {"server": {}})["server"]["id"]
        self.maybe_kill()
        self.user.settle(new)
        self.power_off()
        self.remove_server(old)
        self.adopt(new, point.disks)

    # The run

    def add_targets(self):
        self.site, self.folder = Site(self.addCleanup), self.store.scratch / "folder"
        self.site.s3.create_bucket(Bucket="backups")
        self.folder.mkdir()
        secret = self.store.scratch / "secret"
        secret.write_text(self.site.secret)
        bucket = ("--s3", f"http://127.0.0.1:{self.site.port}", "--bucket", "backups", "--user", self.site.access_key)
        shared = ("--no-cloud-backups", "--key-file", self.store.scratch / "key", "--data", self.store.data)
        ringfort("volume", "backup-target", "add", "bucket", *bucket, "--secret-key-file", secret, *shared)
        ringfort("volume", "backup-target", "add", "folder", "--folder", self.folder, *shared)

    def begin(self):
        self.points, self.exports, self.counts = [], {}, collections.Counter()
        self.addCleanup(self.power_off)
        self.add_targets()
        image = random.Random(SEED).randbytes(MIB + 3 * PAGE)
        server = self.user.boot(
            self.admin.public_image(image), block_device_mapping_v2=[mapping("blank", volume_size=1)]
        )
        self.adopt(server, {ROOT: overlaid({}, 0, image), DATA: {}})
        hour_ago = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        fields = {"name": "all", "kind": "backup", "resource": "server", "all": True, "target": "bucket"}
        fields |= {"times": [hour_ago], "keep": {"last": KEEP_LAST}}
        self.schedule = "os-schedules/" + self.user("POST", "os-schedules", {"schedule": fields})["schedule"]["id"]

    def play(self, number):
        steps = collections.deque(random.Random(f"{SEED} {number}").sample(STEPS, len(STEPS)))
        # A step that is impossible waits for the others, which may make what it needs.
        for turn in range(2 * len(STEPS)):
            if not steps:
                return
            name, self.chance = steps.popleft(), random.Random(f"{SEED} {number} {turn}")
            print(f"round {number}: {name}", flush=True)
            self.write()
            try:
                getattr(self, name)()
            except Impossible:
                steps.append(name)
            else:
                self.counts[name] += 1
                self.await_points()

    def finish(self):
        """Reads what has outlived all the deletions, and then expects nothing to be left of it."""
        self.kill_chance = 0
        self.compare_server()
        for point in self.points:
            for device in (ROOT, DATA) if IS_FULL else [self.chance.choice((ROOT, DATA))]:
                self.check_disk(point, device)
        self.power_off()
        self.remove_server(self.server)
        while self.points:
            point = self.points.pop()
            self.user("DELETE", f"{point.path}/protection")
            self.user("DELETE", point.path)
        self.await_points()
        keys = [row["Key"] for row in self.site.s3.list_objects_v2(Bucket="backups")["Contents"]]
        # A kill can leave the notice of a deletion, or a draft.
        self.assertEqual([key for key in keys if "/deletions/" not in key], ["encrypted/key-check"])
        files = {file.name for file in self.folder.rglob("[!.]*") if file.is_file() and file.parent.name != "deletions"}
        self.assertEqual(files, {"key-check", "ringfort-folder"})

    def test_histories(self):
        print("seed", SEED)
        self.kill_chance = KILL_CHANCE
        self.begin()
        for number in range(ROUNDS):
            self.play(number)
        while not self.counts["prune"]:
            self.run_schedule()
            self.await_points()
        print(dict(self.counts))
        self.finish()
        self.assertEqual({*STEPS, "kill"} - set(self.counts), set())
