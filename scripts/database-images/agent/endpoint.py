"""The address that follows the primary. Every member of a replica set knows it, and the writable one holds it."""

import socket

from agent.volume import run

INTERFACE = "eth0"
ARP_REQUEST = bytes.fromhex("0001 0800 06 04 0001")
ETH_P_ARP = 0x0806


class Endpoint:
    def __init__(self) -> None:
        self._held = ""

    def hold(self, address: str) -> None:
        """Makes this the only such address of the guest; an empty one gives it up. It is called every second."""
        if self._held and self._held != address:
            run("ip", "address", "del", f"{self._held}/32", "dev", "lo")
            self._held = ""
        if address and not self._held:
            # The DHCP client flushes the addresses of the interface, and Linux responds to ARP for any local one.
            run("ip", "address", "add", f"{address}/32", "dev", "lo")
            self._held = address
        if address:
            self._announce(socket.inet_aton(address))

    @staticmethod
    def _announce(address: bytes) -> None:
        """The network routes the address to whoever sent this last, and forgets that when the guest moves."""
        with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as link:
            link.bind((INTERFACE, 0))
            packet = ARP_REQUEST + link.getsockname()[4] + address + bytes(6) + address
            link.sendto(packet, socket.MSG_DONTWAIT, (INTERFACE, ETH_P_ARP, 0, 0, b"\xff" * 6))
