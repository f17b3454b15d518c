"""The set-up and maintenance of three-machines.md, on three fresh Debian 13 machines under systemd.

The store of deployment.md is set up in the same way. test_machines.py has the guests, on this machine's Debian.
"""
# run.py: level=test-all part=packages alone=always

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

from harness import isolation, manual
from harness.debian_host import new_machine
from harness.machines import VIRTUAL_IP, make_switches, wait_until
from harness.ringfort import BINARY, ROOT


def setUpModule():
    isolation.enter()
    make_switches()


class MachinesTestCase(unittest.TestCase):
    has_hypervisors = True

    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ringfort-packages-")))
        _, *packages = subprocess.check_output([ROOT / "packaging/build", BINARY, self.scratch], text=True).splitlines()
        packages = packages if self.has_hypervisors else packages[:1]
        self.hosts = []
        for number in (1, 2, 3):
            host = new_machine("trixie", number)
            self.addCleanup(host.remove)
            self.hosts.append(host.boot())
            host.run(f"{manual.install_command()} -qy {' '.join(map(host.put, packages))}")


class DeploymentTests(MachinesTestCase):
    has_hypervisors = False

    def test_the_commands_of_the_page(self):
        hosts, token = {f"# on {host.name}": host for host in self.hosts}, ""
        for line in "".join(manual.shell_blocks("deployment.md")).splitlines():
            if line in hosts:
                host = hosts[line]
                continue
            printed = host.output(line.replace("TOKEN", token))
            if line == "ringfort token create":
                token = printed
        self.assertEqual(printed.count("refused"), 3, printed)
        for host in self.hosts:
            wait_until(lambda host=host: not host.run("ringfort status --check", check=False).returncode, "health", 120)


class ThreeMachineTests(MachinesTestCase):
    def openstack(self, arguments):
        """The output, once the virtual IP takes the command."""
        data = self.hosts[0].root / "var/lib/ringfort"
        script = f". {data}/openrc; OS_CACERT={data}/ca.pem timeout 30 {sys.executable} -m openstackclient.shell"

        def attempt():
            done = subprocess.run(["sh", "-ec", f"{script} {arguments}"], capture_output=True, text=True)
            return done.returncode == 0 and [done.stdout.strip()]

        return wait_until(attempt, f"openstack {arguments} succeeds", 180)[0]

    def wait_until_healthy(self):
        for host in self.hosts:
            try:
                wait_until(
                    lambda host=host: not host.run("ringfort status --check", check=False).returncode, "health", 300, 2
                )
            except AssertionError:
                host.run("tail /var/lib/ringfort/control/*.log; ringfort doctor")
                raise

    def primary(self):
        name = json.loads(self.hosts[0].output("ringfort status --json"))["cloud_facts"]["database_primary"]
        return next(host for host in self.hosts if host.name == name)

    def test_the_manual_from_the_packages_to_a_lost_machine(self):
        first, *others = self.hosts
        first.run(f"ringfort init --yes --advertise 10.0.0.1 --virtual-ip {VIRTUAL_IP} --physical-network physnet:eth1")
        for host in others:
            host.run(json.loads(first.output("ringfort token create --json"))["command"])
        first.run("ringfort rebalance status --watch")
        self.wait_until_healthy()
        self.assertIn("Database standbys: store-2, store-3", first.output("ringfort status"))
        self.assertEqual(len(self.openstack("hypervisor list -f value").splitlines()), 3)
        self.openstack("network create kept")
        backup = json.loads(first.output("ringfort cloud backup create --json"))["name"]

        lost = self.primary()
        lost.cut_power()
        self.openstack("network delete kept")
        lost.boot()
        self.wait_until_healthy()

        maintained = self.primary()
        other = next(host for host in self.hosts if host is not maintained)
        other.run(f"ringfort node maintenance {maintained.name} on")
        maintained.reboot()
        other.run(f"ringfort node maintenance {maintained.name} off")
        self.wait_until_healthy()

        self.assertEqual(self.openstack("network list --name kept -f value -c Name"), "")
        other.run(f"ringfort cloud restore {backup}")
        self.assertEqual(self.openstack("network list --name kept -f value -c Name"), "kept")
