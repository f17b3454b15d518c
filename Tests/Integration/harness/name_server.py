"""A stand-in for the host's resolver, and DNS queries. Call `isolation.enter()` first."""

import contextlib
import socket
import socketserver
import struct
import subprocess
import tempfile
import threading

NAME, ADDRESS = "mirror.example.test", "192.0.2.7"
# Its response is too large for UDP.
LARGE_NAME, LARGE_COUNT = "large.example.test", 300
# Queries for it get no response.
SILENT_NAME = "silent.example.test"
# Where systemd-resolved listens.
STUB = "127.0.0.53"


def question(name, kind=1):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + struct.pack("!x2H", kind, 1)


def query(name, kind=1):
    return struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + question(name, kind)


def frame(message):
    return struct.pack("!H", len(message)) + message


def read_message(stream):
    return stream.read(int.from_bytes(stream.read(2)))


def respond(packet, is_tcp):
    asked = packet[12 : packet.index(0, 12) + 5]
    count = {question(NAME): 1, question(LARGE_NAME): LARGE_COUNT if is_tcp else 0}.get(asked, 0)
    is_truncated = asked == question(LARGE_NAME) and not is_tcp
    flags = 0x8180 | (0x200 if is_truncated else 0 if asked[:-4] == question(NAME)[:-4] or count else 3)
    record = b"\xc0\x0c" + struct.pack("!2HIH", 1, 1, 60, 4) + socket.inet_aton(ADDRESS)
    return packet[:2] + struct.pack("!5H", flags, 1, count, 0, 0) + asked + record * count


class Datagrams(socketserver.BaseRequestHandler):
    def handle(self):
        packet, server = self.request
        if question(SILENT_NAME) not in packet:
            server.sendto(respond(packet, is_tcp=False), self.client_address)


class Stream(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(frame(respond(read_message(self.rfile), is_tcp=True)))


@contextlib.contextmanager
def host_resolver():
    """Makes the stand-in this mount namespace's second name server. Nothing listens at the first."""
    with contextlib.ExitStack() as stack:
        for kind, handler in ((socketserver.UDPServer, Datagrams), (socketserver.TCPServer, Stream)):
            server = stack.enter_context(kind((STUB, 53), handler))
            threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
            stack.callback(server.shutdown)
        settings = stack.enter_context(tempfile.NamedTemporaryFile("w", buffering=1))
        settings.write(f"# A comment\nnameserver 127.0.0.99\nnameserver\t{STUB}\noptions edns0\n")
        subprocess.run(["mount", "--bind", settings.name, "/etc/resolv.conf"], check=True)
        stack.callback(subprocess.run, ["umount", "/etc/resolv.conf"], check=True)
        yield
