"""Machines of a cloud of three have a Raft log that OVN cannot read or write, as during and after a full disk."""
# run.py: level=test-all part=losses alone=always

import hashlib
import itertools
import json
import subprocess

from harness import isolation
from harness.machines import run, wait_until
from harness.sick_cloud import SickCloudTestCase


def setUpModule():
    isolation.enter()


def commit_a_missing_entry(file):
    record = b'{"commit_index":1000000}\n'
    with file.open("ab") as log:
        log.write(b"OVSDB CLUSTER %d %s\n%s" % (len(record), hashlib.sha1(record).hexdigest().encode(), record))


def southbound(machine, suffix):
    node = json.loads((machine.data / "member.json").read_text())["node"]
    return f"/run/ringfort-ovn/{node[:12]}/ovnsb.{suffix}"


def tell_southbound(machine, *words):
    return machine.run("ovs-appctl", "-t", southbound(machine, "ctl"), *words)


def datapaths(machine):
    """From the machine's own southbound server, to which ovn-northd has passed them."""
    options = (f"--db=unix:{southbound(machine, 'sock')}", "--no-leader-only", "--timeout=5")
    command = machine.command("ovn-sbctl", *options, "list", "datapath_binding")
    return subprocess.run(command, capture_output=True, text=True).stdout


def server_count(machine):
    """0 while the machine's server restarts."""
    command = machine.command("ovs-appctl", "-t", southbound(machine, "ctl"), "cluster/status", "OVN_Southbound")
    status = subprocess.run(command, capture_output=True, text=True).stdout
    return len(status.partition("Servers:")[2].strip().splitlines())


def is_whole(file):
    """Whether the entries of a Raft log follow each other. A term may overwrite those of an earlier one."""
    records = [json.loads(line) for line in file.read_bytes().split(b"\n")[1:-1:2]]
    indexes = [records[0]["prev_index"], *(record["index"] for record in records[1:] if "index" in record)]
    return all(later <= earlier + 1 for earlier, later in itertools.pairwise(indexes))


class DamageTests(SickCloudTestCase):
    def setUp(self):
        super().setUp()
        # A replaced server stays listed for two checks. Meanwhile `cluster/leave` can miss its confirmation and hang.
        wait_until(lambda: all(server_count(m) == 3 for m in self.cloud.machines), "former servers are removed")

    def damage(self, *names, after_boot=lambda: None):
        """The file of each name, on one machine after the other."""
        cloud = self.cloud
        before = cloud.neutron("network", name="before")["id"]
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
        self.assert_changes_reach_all(before)

    def assert_changes_reach_all(self, *earlier):
        networks = [*earlier, self.cloud.neutron("network", name="after")["id"]]
        for machine in self.cloud.machines:
            wait_until(
                lambda machine=machine: all(network in datapaths(machine) for network in networks),
                f"{machine.name} has the networks",
            )

    def test_a_server_whose_write_has_failed_comes_back_with_its_file(self):
        folder = self.cloud.machines[2].data / "ovn"
        server = run("ovsdb-tool", "db-sid", folder / "ovnsb.db")
        symptom = "entering failure mode"
        earlier = (folder / "ovnsb.log").read_text().count(symptom)
        run("chattr", "+i", folder / "ovnsb.db")
        try:
            # A server gives up when it cannot record an election.
            for machine in reversed(self.cloud.machines):
                tell_southbound(machine, "cluster/failure-test", "transfer-leadership")
            wait_until(lambda: (folder / "ovnsb.log").read_text().count(symptom) > earlier, "the write fails")
        finally:
            run("chattr", "-i", folder / "ovnsb.db")
        self.assert_changes_reach_all()
        self.cloud.wait_until_healthy()
        self.assertEqual(run("ovsdb-tool", "db-sid", folder / "ovnsb.db"), server)

    def test_a_follower_that_could_not_append_an_entry_catches_up(self):
        self.fail_an_append("follower", "past last synced index")

    def test_a_leader_that_could_not_append_an_entry_catches_up(self):
        machine = self.fail_an_append("leader", "entering failure mode")
        # It is a problem from the node's next health check on, and later a note.
        doctor = machine.command(machine.program, "doctor")
        wait_until(
            lambda: "ovnsb has hung" in subprocess.run(doctor, capture_output=True, text=True).stdout,
            "doctor reports the restart",
        )
        self.cloud.wait_until_healthy()

    def fail_an_append(self, role, symptom):
        statuses = {m: tell_southbound(m, "cluster/status", "OVN_Southbound") for m in self.cloud.machines}
        machine = next(m for m, status in statuses.items() if f"Role: {role}" in status)
        folder = machine.data / "ovn"
        server = run("ovsdb-tool", "db-sid", folder / "ovnsb.db")
        earlier = (folder / "ovnsb.log").read_text().count(symptom)
        run("chattr", "+i", folder / "ovnsb.db")
        try:
            during = self.cloud.neutron("network", name="during")["id"]
            wait_until(lambda: (folder / "ovnsb.log").read_text().count(symptom) > earlier, "the write fails")
        finally:
            run("chattr", "-i", folder / "ovnsb.db")
        self.assert_changes_reach_all(during)
        self.cloud.wait_until_healthy()
        # A gap in the file would make its next start fail, and the server would come back under a new ID.
        wait_until(lambda: is_whole(folder / "ovnsb.db"), "the file has every entry")
        self.assertEqual(run("ovsdb-tool", "db-sid", folder / "ovnsb.db"), server)
        return machine

    def test_a_server_that_has_left_its_cluster_joins_again(self):
        machine = self.cloud.machines[2]
        tell_southbound(machine, "cluster/leave", "OVN_Southbound")
        wait_until(lambda: "finished leaving" in (machine.data / "ovn/ovnsb.log").read_text(), "it has left")
        self.assert_changes_reach_all()
        self.cloud.wait_until_healthy()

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
