"""Each daemon of a cloud of three hangs, on each machine."""
# run.py: level=test-all part=hangs alone=always

import contextlib
import os
import signal
import subprocess
import time

from harness import isolation
from harness.machines import wait_until
from harness.sick_cloud import SickCloudTestCase


def setUpModule():
    isolation.enter()


class HangTests(SickCloudTestCase):
    def hang(self, machine, *patterns):
        """Stops processes by their command lines. Returns a wait for the node to have killed them."""
        stopped = [process for pattern in patterns for process in machine.find(pattern)]
        self.assertGreaterEqual(len(stopped), len(patterns))
        for process in stopped:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGSTOP)
        return lambda: wait_until(lambda: not set(stopped) & set(machine.find("")), "they are restarted", 120)

    def test_patroni_hangs(self):
        for machine in self.each_machine():
            with self.clients():
                was_primary = machine is self.primary()
                restarted = self.hang(machine, "patroni.yml")
                if was_primary:
                    wait_until(lambda m=machine: not m.find("bin/postgres"), "its PostgreSQL is stopped", 20)
                self.doctor_says(self.others(machine)[0], "control-plane-degraded")
                self.serves()
                restarted()

    def test_etcd_hangs(self):
        for machine in self.each_machine():
            with self.clients():
                restarted = self.hang(machine, "^etcd ")
                self.doctor_says(machine, "control-plane-degraded|database-unavailable|daemon-restarted")
                restarted()

    def test_postgresql_hangs(self):
        for pattern in ("^postgres: |bin/postgres", "bin/postgres", "walsender"):
            for machine in self.each_machine()[: 1 if pattern == "walsender" else 3]:
                with self.clients():
                    restarted = self.hang(machine, pattern)
                    self.doctor_says(machine, "control-plane-degraded|database-unavailable|daemon-restarted")
                    restarted()

    def test_the_receiver_of_a_standby_hangs(self):
        machine = self.others(self.primary())[0]
        with self.clients():
            restarted = self.hang(machine, "walreceiver")
            self.doctor_says(machine, "control-plane-degraded")
            restarted()

    def test_keepalived_hangs(self):
        for machine in (*self.cloud.holders_of_virtual_ip(), *self.each_machine()[1:]):
            with self.clients():
                restarted = self.hang(machine, "^keepalived")
                self.doctor_says(machine, "daemon-restarted")
                restarted()

    def test_the_daemons_of_a_host_hang(self):
        daemons = (
            "ovnnb.db",
            "ovnsb.db",
            "^ovn-northd",
            "ovsdb-server.db",
            "^ovs-vswitchd",
            "^ovn-controller",
            "libvirtd ",
        )
        for machine in self.each_machine():
            with self.clients():
                restarted = self.hang(machine, *daemons)
                self.doctor_says(self.others(machine)[0], "daemon-restarted", "switch-behind|openvswitch-unavailable")
                restarted()

    def test_the_node_hangs(self):
        for machine in self.each_machine():
            with self.clients():
                (node,) = machine.find(f"^{machine.program} (up|join)")
                os.kill(node, signal.SIGSTOP)
                try:
                    self.doctor_says(self.others(machine)[0], "node-unreachable")
                    self.doctor_says(machine, "node-unusable")
                    self.serves()
                finally:
                    os.kill(node, signal.SIGCONT)

    def test_overload(self):
        with self.clients():
            burners = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(8 * os.cpu_count())]
            try:
                time.sleep(30)
                self.serves()
                self.assertNotIn("daemon-restarted", self.primary().problems())
            finally:
                for burner in burners:
                    burner.kill()
                    burner.wait()
