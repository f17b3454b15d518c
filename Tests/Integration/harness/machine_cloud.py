"""A cloud on `machines`, set up with the options of Documentation/getting-started/three-machines.md, and its guests."""

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile

import boto3
import botocore.config
import requests

from harness.guests import BOOT_SECONDS, GUEST, Shell
from harness.machines import EXTERNAL_NETWORK, LINKS, READY_SECONDS, VIRTUAL_IP, Machine, make_switches, run, wait_until
from harness.nodes import make_builders
from harness.ringfort import BINARY

FLAVOR = "nano"


def hypervisor_options(machine):
    tunnels = f"10.1.0.{machine.number}"
    return "--hypervisor", "--tunnel-address", tunnels, "--physical-network", f"tunnels:eth2:{tunnels}/24"


def exported(*files):
    """The variables that these shell files export."""
    return dict(shlex.split(line)[1].split("=", 1) for file in files for line in file.read_text().splitlines())


def aws_client(service, address, *keys):
    """It repeats no request."""
    config = botocore.config.Config(retries={"total_max_attempts": 1}, proxies={})
    names = ("aws_access_key_id", "aws_secret_access_key", "aws_session_token")
    named = dict(zip(names, keys, strict=False))
    return boto3.client(service, "us-east-1", endpoint_url=f"http://{address}:8080", config=config, **named)


class Unavailable(Exception):
    """The API could not be reached, or has responded with 503."""


class MachineCloud:
    """Starts with one machine. KEEP=DIR in the environment keeps the machines' logs there."""

    scheme, authority = "http", True
    is_broken = False

    def __init__(self, disk_size=None, program=BINARY):
        self.program = program
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-machines-", dir="/var/tmp"))
        self.scratch.chmod(0o755)
        self.disk_size, self.machines, self.token, self.project = disk_size, [], None, None
        self.variables, self.networks, self.address = {}, None, VIRTUAL_IP
        make_switches()

    def remove(self):
        for machine in self.machines:
            if kept := os.environ.get("KEEP"):
                for log in (
                    machine.folder / "log",
                    *machine.data.glob("control/*.log"),
                    *machine.data.glob("ovn/*.log"),
                ):
                    pathlib.Path(kept, machine.name).mkdir(parents=True, exist_ok=True)
                    shutil.copy(log, pathlib.Path(kept, machine.name))
            machine.remove()
        shutil.rmtree(self.scratch, ignore_errors=True)
        for link in LINKS:
            run("ip", "link", "delete", f"switch{link}")

    def add_machine(self, number=None, through=None, is_witness=False):
        """The first one creates the cloud, and each further one joins with the options that `token create` shows."""
        machine = Machine(self.scratch, number or len(self.machines) + 1, self.disk_size)
        machine.program = self.program
        own = ("--listen", machine.address, *(() if is_witness else hypervisor_options(machine)))
        if self.machines:
            shown = json.loads((through or self.machines[0]).ringfort("token", "create", "--json"))["command"]
            program, verb, yes, join, *options = shlex.split(shown)
            assert (program, verb, yes, join) == ("ringfort", "init", "--yes", "--join"), shown
            # As many devices as replicas, so that any machine can go on alone.
            devices = [word for name in "abc" for word in ("--device", machine.disk / name)]
            if is_witness:
                options = options[: options.index("--physical-network")]
            arguments = ("join", *options, *own, *devices)
        else:
            cloud = ("--cloud-port", "5000", "--virtual-ip", VIRTUAL_IP, "--virt-type", "qemu")
            arguments = ("up", *cloud, "--physical-network", "physnet:eth1", *own)
            # `scripts/build-previous` makes a program that is too slow for rings of the default size.
            if self.program != BINARY:
                make_builders(machine.data, machine.address)
        self.machines.append(machine)
        machine.power_on()
        machine.start(*arguments)
        machine.wait_until_ready()
        if not self.variables:
            self.read_credentials(machine)
        return machine

    def read_credentials(self, machine):
        self.variables = exported(machine.data / "openrc", machine.data / "credentials.env")
        self.retry(self.sign_in)

    def drop(self, machine):
        """For good, with its disk."""
        self.machines.remove(machine)
        machine.remove()
        shutil.rmtree(machine.folder)

    def machine(self, name):
        return next(machine for machine in self.machines if machine.name == name)

    def tail(self):
        return "\n".join(machine.tail() for machine in self.machines)

    def wait_until_healthy(self):
        """Every node finds no problem, and the store's replicas agree."""
        seen = {}

        def is_healthy():
            for machine in self.machines:
                status = machine.status()
                seen[machine.name] = status and status["problems"]
                if not status or not status["healthy"] or any(one["behind_partitions"] for one in status["devices"]):
                    return False
            return True

        # A cloud that one test has left broken would otherwise cost each later test the whole wait.
        seconds, self.is_broken = 30 if self.is_broken else READY_SECONDS, True
        try:
            wait_until(is_healthy, "the cloud is healthy", seconds, pause=2)
        except AssertionError as error:
            raise AssertionError(f"{error}: {seen}\n{self.tail()}") from None
        self.is_broken = False

    def grow(self, count=3):
        while len(self.machines) < count:
            self.add_machine()
        self.machines[0].ringfort("rebalance", "status", "--watch")
        self.wait_until_healthy()

    def primary(self, asking=None):
        return (asking or self.machines[0]).status()["cloud_facts"]["database_primary"]

    def holders_of_virtual_ip(self):
        running = [machine for machine in self.machines if machine.init]
        return [machine for machine in running if f"{VIRTUAL_IP}/" in machine.run("ip", "-o", "address")]

    # The APIs

    def request(self, method, path, body=None, origin=None, timeout=60, headers=None, **more):
        headers = {"X-Auth-Token": self.token, "X-OpenStack-Nova-API-Version": "2.74", **(headers or {})}
        origin = origin or f"{self.scheme}://{self.address}:5000"
        try:
            with requests.Session() as session:
                session.trust_env, session.verify = False, self.authority
                response = session.request(method, origin + path, json=body, headers=headers, timeout=timeout, **more)
        except requests.RequestException as error:
            raise Unavailable(error) from None
        if response.status_code == 503:
            raise Unavailable(response.text)
        assert response.ok, f"{method} {path}: {response.status_code} {response.text}"
        return response

    def __call__(self, method, path, body=None, **more):
        response = self.request(method, path, body, **more)
        return response.json() if response.content else None

    def retry(self, call, *arguments):
        """Repeats a call while the API is unavailable."""

        def attempt():
            try:
                return [call(*arguments)]
            except Unavailable:
                return None

        return wait_until(attempt, "the API responds")[0]

    def sign_in(self):
        user = {"name": "admin", "password": self.variables["OS_PASSWORD"], "domain": {"id": "default"}}
        identity = {"methods": ["password"], "password": {"user": user}}
        scope = {"project": {"name": "admin", "domain": {"id": "default"}}}
        response = self.request("POST", "/identity/v3/auth/tokens", {"auth": {"identity": identity, "scope": scope}})
        self.token, self.project = response.headers["X-Subject-Token"], response.json()["token"]["project"]["id"]

    def neutron(self, kind, **fields):
        return self("POST", f"/networking/v2.0/{kind.replace('_', '-')}s", {kind: fields})[kind]

    # Guests

    def prepare_guests(self):
        provider = {"router:external": True, "provider:network_type": "flat", "provider:physical_network": "physnet"}
        public = self.neutron("network", name="public", **provider)["id"]
        self.neutron("subnet", network_id=public, ip_version=4, cidr=EXTERNAL_NETWORK, enable_dhcp=False)
        private = self.neutron("network", name="private")["id"]
        subnet = self.neutron("subnet", network_id=private, ip_version=4, cidr="192.168.0.0/24")["id"]
        router = self.neutron("router", external_gateway_info={"network_id": public})["id"]
        self("PUT", f"/networking/v2.0/routers/{router}/add_router_interface", {"subnet_id": subnet})
        self.group = self.neutron("security_group", name="open")["id"]
        self.neutron("security_group_rule", security_group_id=self.group, direction="ingress")
        self.networks = public, private
        self.image = self("POST", "/image/v2/images", {"disk_format": "qcow2", "container_format": "bare"})["id"]
        content = {
            "data": (GUEST / "guest.qcow2").read_bytes(),
            "headers": {"Content-Type": "application/octet-stream"},
        }
        self("PUT", f"/image/v2/images/{self.image}/file", **content)
        self.key = self.scratch / "key"
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key)
        pair = {"name": "key", "public_key": self.key.with_suffix(".pub").read_text()}
        self("POST", "/compute/v2.1/os-keypairs", {"keypair": pair})
        self(
            "POST",
            "/compute/v2.1/flavors",
            {"flavor": {"id": FLAVOR, "name": FLAVOR, "vcpus": 1, "ram": 128, "disk": 1}},
        )

    def launch(self, name, host):
        if not self.networks:
            self.prepare_guests()
        return Guest(self, name, host)


class Guest:
    """A real guest with a floating IP and a blank volume as /dev/vdb."""

    def __init__(self, cloud, name, host):
        self.cloud, self.name = cloud, name
        public, private = cloud.networks
        port = cloud.neutron("port", network_id=private, security_groups=[cloud.group], dns_name=name)
        self.fixed_address = port["fixed_ips"][0]["ip_address"]
        self.address = cloud.neutron("floatingip", floating_network_id=public, port_id=port["id"])[
            "floating_ip_address"
        ]
        root = {"boot_index": 0, "source_type": "image", "destination_type": "local", "uuid": cloud.image}
        volume = {"boot_index": -1, "source_type": "blank", "destination_type": "volume", "volume_size": 1}
        fields = {"name": name, "imageRef": cloud.image, "flavorRef": FLAVOR, "key_name": "key", "host": host.name}
        fields |= {"networks": [{"port": port["id"]}], "block_device_mapping_v2": [root, volume]}
        self.path = (
            "/compute/v2.1/servers/" + cloud("POST", "/compute/v2.1/servers", {"server": fields})["server"]["id"]
        )
        self.shell = Shell(self.address, cloud.key)
        self.wait_until_active()
        self.shell("true")

    def show(self):
        return self.cloud.retry(self.cloud, "GET", self.path)["server"]

    def host(self):
        return self.cloud.machine(self.show()["OS-EXT-SRV-ATTR:host"])

    def act(self, action, arguments=None):
        return self.cloud("POST", f"{self.path}/action", {action: arguments})

    def wait_until_active(self, away_from=None):
        seen = {}

        def is_active():
            seen.update(self.show())
            is_away = away_from is None or seen["OS-EXT-SRV-ATTR:host"] != away_from.name
            return seen["status"] == "ACTIVE" and not seen["OS-EXT-STS:task_state"] and is_away

        try:
            wait_until(is_active, f"{self.name} is active", BOOT_SECONDS)
        except AssertionError as error:
            state = [seen.get(key) for key in ("status", "OS-EXT-STS:task_state", "OS-EXT-SRV-ATTR:host", "fault")]
            raise AssertionError(f"{error}: {state}\n{self.cloud.tail()}") from None

    def move_to(self, machine):
        if self.host() is not machine:
            self.act("os-migrateLive", {"host": machine.name, "block_migration": "auto"})
            self.wait_until_active()
            assert self.host() is machine, self.cloud("GET", f"{self.path}/os-instance-actions")["instanceActions"][0]

    def check_that_networks_can_change(self):
        """Through OVN's databases, ovn-northd and the guest's ovn-controller."""
        cloud = self.cloud

        def answers():
            return subprocess.run(["ping", "-c1", "-W1", self.address], capture_output=True).returncode == 0

        port = cloud.retry(cloud, "GET", f"/networking/v2.0/ports?device_id={self.show()['id']}")["ports"][0]["id"]
        for groups in ([], [cloud.group]):
            cloud.retry(cloud, "PUT", f"/networking/v2.0/ports/{port}", {"port": {"security_groups": groups}})
            wait_until(lambda groups=groups: answers() == bool(groups), "the security group applies")
