"""Hypervisors and stand-ins for guests, in network namespaces with no route out. Call `isolation.enter()` first."""

import contextlib
import ctypes
import itertools
import json
import socket
import subprocess
import threading

from harness.cloud import Cloud
from harness.isolation import CLONE_NEWNET
from harness.network_api import address_of
from harness.ringfort import BINARY
from harness.waiting import eventually

EXTERNAL_NETWORK = "172.24.4.0/24"
NAMES = (f"guest{number}" for number in itertools.count())


def run(*command, check=True, timeout=60):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=timeout)
    assert not check or done.returncode == 0, (command, done.stdout, done.stderr)
    return done


def clean_host(node):
    """Ends a node and what outlives it."""
    node.kill()
    if (node.data / "cluster.json").exists():
        run(*node.prefix, BINARY, "host", "clean", "--data", node.data)


class Hypervisor(Cloud):
    """A cloud on one host, which is the test's own namespace."""

    def __init__(self, *options):
        super().__init__()
        self.arguments += ["--hypervisor", "--host-name", "one", "--virt-type", "qemu", *options]

    def socket(self, name):
        """One of ovnnb, ovnsb and db."""
        node = json.loads((self.data / "member.json").read_text())["node"]
        return f"unix:/run/ringfort-ovn/{node[:12]}/{name}.sock"

    def northbound(self, *command):
        return run("ovn-nbctl", f"--db={self.socket('ovnnb')}", "--timeout=60", *command).stdout.strip()

    def remove(self):
        try:
            clean_host(self)
        finally:
            super().remove()


class Namespace:
    """A named network namespace, or with no name the test's own."""

    def __init__(self, name=None):
        self.name = name
        self.prefix = ("ip", "netns", "exec", name) if name else ()

    def run(self, *command, **options):
        return run(*self.prefix, *command, **options)

    def ip(self, line):
        return self.run("ip", *line.split()).stdout

    @contextlib.contextmanager
    def entered(self):
        """Sockets that this thread makes meanwhile belong to the namespace."""
        libc = ctypes.CDLL(None)
        with open("/proc/thread-self/ns/net") as own:
            with open(f"/run/netns/{self.name}" if self.name else own.name) as other:
                assert libc.setns(other.fileno(), CLONE_NEWNET) == 0
            try:
                yield
            finally:
                assert libc.setns(own.fileno(), CLONE_NEWNET) == 0

    def socket(self, address, udp=False):
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with self.entered():
            return socket.socket(family, socket.SOCK_DGRAM if udp else socket.SOCK_STREAM)

    def serve(self, port, udp=False, address="0.0.0.0"):
        """Answers everything with this namespace's name and the client's address. Returns what stops it."""
        server = self.socket(address, udp)
        server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        server.bind((address, port))
        if not udp:
            server.listen()

        def answer():
            with contextlib.suppress(OSError, TypeError):
                while udp:
                    peer = server.recvfrom(100)[1]
                    server.sendto(f"{self.name} {peer[0]}".encode(), peer)
                while True:
                    connection, peer = server.accept()
                    with connection, contextlib.suppress(OSError):
                        connection.sendall(f"{self.name} {peer[0]}".encode())

        def stop():
            with contextlib.suppress(OSError):
                server.shutdown(socket.SHUT_RDWR)
            server.close()

        threading.Thread(target=answer, daemon=True).start()
        return stop

    def ask(self, address, port, udp=False, source=None, timeout=0.7):
        """The name of who answers and the address that it has seen, or None."""
        with self.socket(address, udp) as client, contextlib.suppress(OSError):
            client.settimeout(timeout)
            if source:
                client.bind((source, 0))
            client.connect((address, port))
            if udp:
                client.send(b"?")
            return tuple(client.recv(100).decode().split()) or None
        return None

    def reach(self, address, port, **options):
        return eventually(lambda: self.ask(address, port, **options), f"{self.name} reaches {address}:{port}")

    def lose(self, address, port, **options):
        """Waits until three attempts in a row fail."""

        def is_blocked():
            return not any(self.ask(address, port, timeout=0.3, **options) for _ in range(3))

        eventually(is_blocked, f"{self.name} is kept from {address}:{port}")


class Guest(Namespace):
    """A namespace on a new port, with the address and routes that DHCP would give, unless `is_bare`."""

    def __init__(self, node, api, subnet, is_bare=False, **fields):
        super().__init__(next(NAMES))
        self.port = api.port_on(subnet, **fields)
        self.address = address_of(self.port)
        run(*node.prefix, BINARY, "host", "plug", self.port["id"], "--namespace", self.name, "--data", node.data)
        self.ip("link set lo up")
        if not is_bare:
            self.ip(f"address add {self.address}/{subnet['cidr'].split('/')[1]} dev eth0")
            self.ip(f"route add default via {subnet['gateway_ip']}")
            self.ip("route add 169.254.169.254 dev eth0")
        api.until("port", self.port, status="ACTIVE")
