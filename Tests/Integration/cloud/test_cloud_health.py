"""What `doctor`, `status`, `/healthcheck` and the metrics say about the cloud, and hypervisors that cannot start."""
# run.py: level=test part=cloud

import contextlib
import json
import os
import pathlib
import re
import signal
import sqlite3
import unittest

from harness import isolation
from harness.barriers import run_workers
from harness.cloud import Cloud
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.guests import GuestAPI, boot_sector, kill_recorded
from harness.mode import full_only
from harness.network_hosts import EXTERNAL_NETWORK, Hypervisor, clean_host, run
from harness.ringfort import Store, call, free_port, ringfort, ringfort_json
from harness.waiting import eventually
from node.test_monitoring import CLOUD_METRICS, DASHBOARD, RULES, samples

SECONDS = 240


def setUpModule():
    isolation.enter()


def findings(node):
    """What `doctor` finds, by check."""
    done = ringfort("doctor", "--json", "--data", node.data, check=False)
    report = json.loads(done.stdout)
    assert done.returncode == (0 if report["healthy"] else 1), done
    return {finding["check"]: finding for finding in report["findings"]}


def status(node):
    return ringfort_json("status", "--data", node.data)


def metrics(node):
    return samples(call(node.port, "GET", "/metrics").body.decode())


def is_stopped(process):
    with contextlib.suppress(FileNotFoundError):
        return "(stopped)" in pathlib.Path(f"/proc/{process}/status").read_text()


class HealthTestCase(unittest.TestCase):
    def appears(self, node, check):
        finding = eventually(lambda: findings(node).get(check), f"doctor finds {check}", SECONDS, pause=0.5)
        self.assertTrue(finding["fix"])
        return finding["message"]

    def recovers(self, node):
        eventually(lambda: status(node)["healthy"], "no problem is left", SECONDS, pause=0.5)

    def assert_store_serves(self, node):
        client = node.client()
        self.assertIn(client("PUT", "/c").status, (201, 202))
        self.assertEqual(client("PUT", "/c/o", b"x").status, 201)
        self.assertEqual(call(node.port, "GET", "/healthcheck").status, 200)


class HypervisorStartTests(HealthTestCase):
    def service(self, *variables):
        """A node that gets its host options from the environment, as under systemd."""
        cloud = Cloud()
        cloud.prefix = ("env", "RINGFORT_HYPERVISOR=true", "RINGFORT_VIRT_TYPE=qemu", *variables)
        self.addCleanup(cloud.remove)
        self.addCleanup(clean_host, cloud)
        return cloud

    def hide(self, path):
        """Returns what brings the file back. Only this process and its children notice."""
        run("mount", "--bind", "/dev/null", path)
        self.addCleanup(run, "umount", "--lazy", path, check=False)
        return lambda: run("umount", "--lazy", path)

    def take_the_external_range(self):
        run("ip", "route", "add", "172.24.0.0/16", "dev", "lo")
        self.addCleanup(run, "ip", "route", "delete", "172.24.0.0/16", check=False)

    def test_a_service_without_libvirt_serves_and_starts_its_hypervisor_once_it_is_installed(self):
        install = self.hide(next(pathlib.Path("/usr/lib").glob("*/libvirt.so.0")).resolve())
        cloud = self.service().start()
        self.assert_store_serves(cloud)
        self.assertEqual(call(cloud.cloud_port, "GET", "/healthcheck").body, b"OK")
        api = GuestAPI(cloud, cloud.cloud_port)
        self.assertEqual(api("GET", "os-hypervisors"), {"hypervisors": []})
        report = status(cloud)
        self.assertEqual((report["healthy"], report["cloud"]["ready"]), (False, True))
        self.assertEqual((report["hypervisor"]["state"], report["hypervisor"]["ready"]), ("failed", False))
        for text in (report["hypervisor"]["reason"], findings(cloud)["hypervisor-failed"]["message"], cloud.tail()):
            self.assertIn("needs libvirt.so.0", text)
        self.assertEqual(metrics(cloud)["ringfort_hypervisor_up"], 0)

        install()
        eventually(lambda: metrics(cloud)["ringfort_hypervisor_up"] == 1, "the hypervisor starts", SECONDS)
        self.recovers(cloud)
        self.assertEqual([host["state"] for host in api("GET", "os-hypervisors")["hypervisors"]], ["up"])
        self.assertNotIn("emulation", findings(cloud))
        workers = {worker["name"] for worker in ringfort_json("workers", "--data", cloud.data)["workers"]}
        self.assertLessEqual({"compute-heartbeat", "network-agent"}, workers)

        # This series exists only while there is a finding.
        used = set(re.findall(CLOUD_METRICS, RULES.read_text() + DASHBOARD.read_text())) - {"ringfort_cloud_findings"}
        self.assertGreater(len(used), 4)
        eventually(lambda: used <= {name.split("{")[0] for name in metrics(cloud)}, f"{sorted(used)} are exported")

    def test_a_service_that_lacks_the_cloud_port_serves(self):
        store = Store()
        store.prefix = ("env", "RINGFORT_HYPERVISOR=true")
        self.addCleanup(store.remove)
        self.assert_store_serves(store.start())
        self.assertIn("requires --cloud-port", status(store)["hypervisor"]["reason"])
        self.assertEqual(store.stop(), 0)
        self.assertFalse((store.data / "health.json").exists())

    @full_only
    def test_a_wrong_range_is_refused_when_typed_and_waited_out_when_remembered(self):
        self.take_the_external_range()
        cloud = Hypervisor("--external-network", EXTERNAL_NETWORK)
        self.addCleanup(cloud.remove)
        refusal = ringfort(*cloud.arguments, check=False, timeout=SECONDS)
        self.assertEqual((refusal.returncode, refusal.stdout), (1, ""))
        self.assertIn("overlaps this machine's route", refusal.stderr)
        self.assertEqual([name for name in ("host.json", "ovn", "hypervisor") if (cloud.data / name).exists()], [])
        self.assertNotIn("br-int", run("ip", "link").stdout)

        run("ip", "route", "delete", "172.24.0.0/16")
        api = GuestAPI(cloud.start(), cloud.cloud_port)
        image = api.public_image(boot_sector("booted"))
        cloud.stop()
        self.take_the_external_range()
        self.assert_store_serves(cloud.start())
        self.assertIn("overlaps this machine's route", status(cloud)["hypervisor"]["reason"])
        server = api.launch(image)
        api.wait_for_status(server, "ERROR")
        self.assertIn("No valid host", api.server(server)["fault"]["message"])
        run("ip", "route", "delete", "172.24.0.0/16")
        self.recovers(cloud)
        api.wait_for_console(api.boot(image), "booted")

    @full_only
    def test_a_libvirt_that_does_not_come_up_is_not_a_mistake_in_the_options(self):
        repair = self.hide("/usr/sbin/libvirtd")
        cloud = Hypervisor()
        self.addCleanup(cloud.remove)
        self.assert_store_serves(cloud.start())
        self.assertIn("libvirt", self.appears(cloud, "hypervisor-failed"))
        repair()
        self.recovers(cloud)

    @full_only
    def test_an_export_that_hangs_is_named_and_restarted(self):
        cloud = self.service().start()
        api = GuestAPI(cloud, cloud.cloud_port)
        server = api.boot(api.public_image(boot_sector("booted")))
        (record,) = (cloud.data / "hypervisor/lib/ringfort" / server).glob("private/*.pid")
        process = record.read_text()
        os.kill(int(process), signal.SIGSTOP)
        self.assertIn(server, self.appears(cloud, "export-hung"))
        self.assertIn(server, self.appears(cloud, "daemon-restarted"))
        self.recovers(cloud)
        self.assertNotEqual(record.read_text(), process)
        self.assertEqual(api.server(server)["status"], "ACTIVE")

    @full_only
    def test_daemons_that_hang_and_an_export_that_cannot_start_are_named(self):
        cloud = self.service("RINGFORT_VIRT_TYPE=").start()
        has_kvm = pathlib.Path("/dev/kvm").exists() and re.search(
            r" (vmx|svm) ", pathlib.Path("/proc/cpuinfo").read_text()
        )
        notes = {note["check"] for note in status(cloud)["notes"]}
        self.assertEqual("emulation" in notes, not has_kvm)
        self.assertEqual("userspace-datapath" in notes, not pathlib.Path("/sys/module/openvswitch").exists())
        api = GuestAPI(cloud, cloud.cloud_port)
        server = api.boot(api.public_image(boot_sector("booted")))
        sockets = pathlib.Path("/run/ringfort-ovn", json.loads((cloud.data / "member.json").read_text())["node"][:12])
        files = [sockets / f"{name}.pid" for name in ("northd", "ovn-controller", "ovnnb")]
        processes = [int(path.read_text()) for path in (*files, cloud.data / "hypervisor/libvirtd.pid")]
        for process in processes:
            os.kill(process, signal.SIGSTOP)
        kill_recorded(next((cloud.data / "hypervisor/lib/ringfort" / server).glob("private/*.pid")))
        self.assertIn(server, self.appears(cloud, "export-down"))

        def are_restarted():
            self.assertEqual(call(cloud.cloud_port, "GET", "/healthcheck").status, 200)
            report = ringfort("doctor", "--data", cloud.data, check=False).stdout
            return all(f"{name} has hung" in report for name in ("northd", "ovn-controller", "ovnnb", "libvirtd"))

        eventually(are_restarted, "doctor names each daemon", SECONDS, pause=0.5)
        self.recovers(cloud)
        self.assertEqual([process for process in processes if is_stopped(process)], [])

        def error():
            workers = ringfort_json("workers", "--data", cloud.data)["workers"]
            return next(
                (worker["errors"], worker["last_error"]) for worker in workers if worker["name"] == "network-ovn"
            )

        eventually(lambda: not error()[1], "the error that has passed is no longer shown", SECONDS, pause=0.5)
        self.assertGreater(error()[0], 0)


@full_only
class ServiceTests(HealthTestCase):
    def setUp(self):
        self.cloud = ComputeCloud().start()
        self.addCleanup(self.cloud.remove)
        self.recovers(self.cloud)

    def test_a_broker_that_is_down_is_named_without_its_password(self):
        setting = ("--data", self.cloud.data, "cloud.broker")
        ringfort("settings", "set", *setting, f"amqp://user:the-password@127.0.0.1:{free_port()}/")
        self.assertRegex(self.appears(self.cloud, "broker-unavailable"), r"127\.0\.0\.1:\d+: Connection refused\.$")
        # With an event waiting, neither worker fails, which would be a further problem.
        ComputeAPI(self.cloud, self.cloud.cloud_port).new_user()
        run_workers(self.cloud, "broker-backlog", "notification-intake")
        self.assertNotIn("the-password", (self.cloud.data / "health.json").read_text() + self.cloud.tail())
        self.assertEqual(metrics(self.cloud)['ringfort_cloud_findings{check="broker-unavailable"}'], 1)
        self.assertEqual(call(self.cloud.cloud_port, "GET", "/healthcheck").status, 200)
        ringfort("settings", "unset", *setting)
        self.recovers(self.cloud)

    def test_a_database_that_can_only_be_read_is_named(self):
        with contextlib.closing(sqlite3.connect(self.cloud.data / "cloud/compute.db", 60)) as database:
            database.execute("BEGIN IMMEDIATE")
            self.assertIn("compute service", self.appears(self.cloud, "database-unwritable"))
            self.assertEqual(call(self.cloud.cloud_port, "GET", "/healthcheck").status, 503)
        self.recovers(self.cloud)

    def test_a_host_that_is_down_counts_until_it_is_disabled(self):
        ringfort("workers", "pause", "compute-heartbeat", "--data", self.cloud.data)
        self.assertIn("compute-heartbeat", self.appears(self.cloud, "worker-paused"))
        self.cloud.sql("UPDATE compute_host SET updated_at = 0")
        self.assertIn("one", self.appears(self.cloud, "host-down"))
        self.assertEqual(ringfort("status", "--check", "--data", self.cloud.data, check=False).returncode, 1)
        api = ComputeAPI(self.cloud, self.cloud.cloud_port)
        service = api("GET", "os-services?binary=nova-compute")["services"][0]["id"]
        api("PUT", f"os-services/{service}", {"status": "disabled"})
        self.recovers(self.cloud)

    def test_a_worker_that_keeps_failing_is_named_until_it_works(self):
        self.cloud.sql("INSERT INTO workflow (id, input, step, attempts) VALUES ('damaged', '{}', 'start', 0)")
        self.assertIn("compute-jobs", self.appears(self.cloud, "worker-failing"))
        self.assertEqual(metrics(self.cloud)['ringfort_cloud_operations{component="compute-operations"}'], 1)
        self.cloud.sql("DELETE FROM workflow")
        self.recovers(self.cloud)
        workers = ringfort_json("workers", "--data", self.cloud.data)["workers"]
        jobs = next(worker for worker in workers if worker["name"] == "compute-jobs")
        self.assertEqual((jobs["errors"] > 0, jobs["last_error"]), (True, ""))
