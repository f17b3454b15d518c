"""upgrade.md: three machines go from 1.0.0 to today's program, back, and forward for good, while they are used.

A second site stays at 1.0.0, whose program RINGFORT_PREVIOUS names.
"""
# run.py: level=test-all part=cloud-rollback alone=always

import json
import os
import re
import shlex
import unittest

from harness import isolation, manual
from harness.machine_clients import APIWriter, Counter, Pinger, S3Writer
from harness.machine_cloud import MachineCloud
from harness.machine_site import BACKUP_TARGET, MachineSite
from harness.machines import METRICS_TOKEN, READY_SECONDS, wait_until
from harness.ringfort import BINARY, call
from releases import cloud_sample

PREVIOUS = os.environ.get("RINGFORT_PREVIOUS")


def setUpModule():
    isolation.enter()
    os.environ["RINGFORT_TEST_SHARD_ROWS"] = str(cloud_sample.SHARD_ROWS)


def follow(block, machine):
    """Runs a block of the page. Returns the commands' output."""
    output = ""
    for line in block.splitlines():
        match shlex.split(line, comments=True):
            case []:
                continue
            case ["systemctl", "stop", "ringfort"]:
                machine.stop()
            case ["systemctl", "start", "ringfort"]:
                machine.start()
                machine.wait_until_ready()
            case ["ringfort", *words]:
                output += machine.run("timeout", READY_SECONDS, machine.program, *words) + "\n"
            case _:
                raise AssertionError(f"no test knows how to run {line}")
    return output


def report(machine, *words):
    return json.loads(machine.ringfort(*words, "--json"))


def sharded_rows(machine):
    """Since its last start."""
    headers = {"Authorization": f"Bearer {METRICS_TOKEN}"}
    metrics = call(8080, "GET", "/metrics", headers=headers, host=machine.address).body.decode()
    return float(re.search(r'^ringfort_worker_done_total{.*"sharder".*} (\S+)', metrics, re.M)[1])


class RollbackTests(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.assertTrue(PREVIOUS, "RINGFORT_PREVIOUS must name the program of 1.0.0")
        self.check_block, self.restart_block, self.finish_block = manual.shell_blocks("upgrade.md")
        self.cloud = cloud = MachineCloud(disk_size="3G", program=PREVIOUS)
        self.addCleanup(cloud.remove)
        cloud.grow()
        self.keys = cloud_sample.prepare(cloud)
        self.site = MachineSite(cloud, self.keys)
        self.addCleanup(self.site.remove)
        self.site.connect()
        self.guest = cloud.launch("web", cloud.machines[1])
        self.samples, self.guest_sums = [], []

    def test_back_until_the_finish_and_then_forward(self):
        cloud, guest = self.cloud, self.guest
        boot = guest.shell.boot_id()
        with (
            APIWriter(cloud) as api,
            S3Writer(cloud, pause=1) as objects,
            Counter(guest) as counter,
            Pinger(guest) as pings,
        ):
            self.clients = api, objects, counter, pings
            self.upgrade()
            self.roll_back()
            self.assertEqual((api.lost(), objects.lost()), ([], []))
            self.upgrade_and_finish()
        self.assertEqual((api.lost(), objects.lost(), counter.lost()), ([], [], 0))
        self.assertEqual(guest.shell.boot_id(), boot)

    def upgrade(self):
        first, second, third = self.cloud.machines
        old = self.write("old", first)
        self.site.wait_until_equal(first)
        self.assertEqual({node["program"]["version"] for node in first.status()["nodes"]}, {"1.0.0"})
        first.ringfort("backup", "create", first.folder / "before.tar")
        follow(self.check_block, first)
        for machine in self.cloud.machines:
            machine.run(BINARY, "upgrade", "check")

        self.install(BINARY, first)
        old.check(self, first)
        self.write("mixed", first).check(self, second)
        self.site.wait_until_equal(third)
        self.move_guest(first)
        self.install(BINARY, second, third)

    def roll_back(self):
        first, second, third = self.cloud.machines
        self.samples[0].use(third)
        # The old program has to send what the new one has queued.
        self.replication("pause")
        new = self.write("new", second)
        first.ringfort("server", "snapshot", "create", "web", "new")
        first.ringfort("server", "backup", "create", "web", "new", "--target", BACKUP_TARGET)
        wait_until(lambda: any(map(sharded_rows, self.cloud.machines)), "the new program has split a bucket", pause=2)
        tables = report(first, "cloud", "backup", "create")["name"]
        records = report(first, "audit", "--limit", 1000)["records"]
        self.assertIn("You can roll back to 1.0", first.ringfort("upgrade", "status"))

        self.install(PREVIOUS, second)
        with self.assertRaisesRegex(AssertionError, f"cannot finish the upgrade: {second.name} runs 1.0.0"):
            first.ringfort("upgrade", "finish")
        new.check(self, second)
        self.move_guest(second)
        # The guest's exports stay newer than every node.
        self.move_guest(third)
        self.install(PREVIOUS, first, third)

        self.replication("resume")
        self.site.wait_until_equal(first)
        for sample in self.samples[1:]:
            sample.use(first)
        self.check_everything()
        first.ringfort("server", "backup", "verify", "web", "new")
        self.assertEqual([one["name"] for one in report(first, "server", "snapshot", "list", "web")], ["new"])
        first.ringfort("cloud", "restore", tables, "--dry-run")
        found = report(first, "audit", "--limit", 10_000)["records"]
        self.assertTrue(records)
        self.assertLessEqual({one["id"] for one in records}, {one["id"] for one in found})

    def upgrade_and_finish(self):
        first, second, third = self.cloud.machines
        # The guest's exports stay older than every node.
        self.move_guest(first)
        self.replication("pause")
        back = self.write("back", third)
        self.install(BINARY, first, second, third)
        self.replication("resume")
        self.site.wait_until_equal(second)

        self.assertIn("is finished. A rollback is not possible", follow(self.finish_block, first))
        first.ringfort("backup", "key", first.folder / "recovery.key")
        first.ringfort("backup", "create", first.folder / "after.tar")
        # Those exports have to follow a cluster map with the new format level.
        first.ringfort("device", "set-weight", f"{first.name}/d1", 0)
        first.ringfort("rebalance", "status", "--watch", "--timeout", READY_SECONDS)
        finished = self.write("finished", first)
        self.site.wait_until_equal(third)
        for sample in back, finished:
            sample.use(second)
        self.move_guest(second)
        self.check_everything()

    def install(self, program, *machines):
        for machine in machines:
            machine.program = program
            follow(self.restart_block, machine)
            self.cloud.wait_until_healthy()
            for client in self.clients:
                client.wait_for_success()

    def replication(self, verb):
        for machine in self.cloud.machines:
            machine.ringfort("workers", verb, "bucket-replication")

    def write(self, name, machine):
        """To the cloud, to both sides of the shared bucket, and to the next MiB of the guest's volume."""
        self.samples.append(cloud_sample.Sample(name, self.cloud, self.keys, machine))
        self.site.write(name, machine)
        write = f"dd if=/tmp/random of=/dev/vdb bs=1M seek={len(self.samples)} conv=fsync"
        self.guest_sums.append(
            self.guest.shell(f"head -c 1048576 /dev/urandom >/tmp/random; {write} && md5sum </tmp/random")
        )
        return self.samples[-1]

    def move_guest(self, machine):
        self.guest.move_to(machine)
        for number, written in enumerate(self.guest_sums, 1):
            self.assertEqual(
                self.guest.shell(f"dd if=/dev/vdb bs=1M skip={number} count=1 iflag=direct | md5sum"), written
            )

    def check_everything(self):
        cloud, first = self.cloud, self.cloud.machines[0]
        cloud.wait_until_healthy()
        for number, sample in enumerate(self.samples):
            sample.check(self, cloud.machines[number % 3])
        first.ringfort("verify", f"AUTH_{cloud.project}")
        first.ringfort("audit", "verify")
        self.guest.check_that_networks_can_change()
