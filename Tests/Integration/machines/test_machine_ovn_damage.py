"""Machines of a cloud of three boot with a Raft log that OVN cannot read, as a full disk can leave it."""
# run.py: level=test-all part=losses alone=always

import hashlib
import json
import subprocess

from harness import isolation
from harness.machines import wait_until
from harness.sick_cloud import SickCloudTestCase


def setUpModule():
    isolation.enter()


def commit_a_missing_entry(file):
    record = b'{"commit_index":1000000}\n'
    with file.open("ab") as log:
        log.write(b"OVSDB CLUSTER %d %s\n%s" % (len(record), hashlib.sha1(record).hexdigest().encode(), record))


def datapaths(machine):
    """From the machine's own southbound server, to which ovn-northd has passed them."""
    node = json.loads((machine.data / "member.json").read_text())["node"]
    options = (f"--db=unix:/run/ringfort-ovn/{node[:12]}/ovnsb.sock", "--no-leader-only", "--timeout=5")
    command = machine.command("ovn-sbctl", *options, "list", "datapath_binding")
    return subprocess.run(command, capture_output=True, text=True).stdout


class DamageTests(SickCloudTestCase):
    def damage(self, *names, after_boot=lambda: None):
        """The file of each name, on one machine after the other."""
        cloud = self.cloud
        networks = [cloud.neutron("network", name="before")["id"]]
        files = {machine: machine.data / "ovn" / name for machine, name in zip(cloud.machines, names, strict=False)}
        for machine, file in files.items():
            machine.power_off()
            commit_a_missing_entry(file)
        for machine in files:
            machine.power_on()
        after_boot()
        cloud.wait_until_healthy()
        for file in files.values():
            self.assertIn(b'{"commit_index":1000000}', file.with_suffix(".db.damaged").read_bytes())
        networks.append(cloud.neutron("network", name="after")["id"])
        for machine in cloud.machines:
            wait_until(
                lambda machine=machine: all(network in datapaths(machine) for network in networks),
                f"{machine.name} has both networks",
            )

    def test_one_rejoins_the_others(self):
        self.damage("ovnnb.db")

    def test_one_rejoins_after_it_could_not_save_the_others_data(self):
        folder = self.cloud.machines[0].data / "ovn"
        # OVN writes a snapshot under this name first, and fails as it does on a full disk.
        obstacle = folder / "ovnsb.db.tmp"
        obstacle.mkdir()

        def remove_obstacle():
            try:
                wait_until(lambda: "could not save snapshot" in (folder / "ovnsb.log").read_text(), "the join fails")
            finally:
                obstacle.rmdir()

        self.damage("ovnnb.db", after_boot=remove_obstacle)

    def test_two_rejoin_the_last(self):
        self.damage("ovnnb.db", "ovnsb.db")

    def test_all_three_start_anew(self):
        self.damage("ovnnb.db", "ovnsb.db", "ovnnb.db")
