"""The guests' end of the channel, for a node with simulated guests. See Documentation/formats/database-agent.md."""

import contextlib
import json
import os
import select
import socket
import threading


class AgentError(Exception):
    def __init__(self, code, message="Refused."):
        super().__init__(message)
        self.code = code


class GuestChannels:
    """Listens on the channel of every server that the node runs or will run, until `close`.

    `respond(server, method, arguments)` returns the result or raises AgentError. It returns None for a guest that hangs
    up, and bytes to have them sent as they are, with `$ID` replaced by the request's id.
    """

    def __init__(self, node, respond):
        self.guests = node.data / "hypervisor/lib/simulated"
        self.respond = respond
        self.listeners = {}
        self.closed = threading.Event()
        self.thread = threading.Thread(target=self.accept, daemon=True)
        self.thread.start()

    def close(self):
        self.closed.set()
        self.thread.join()
        for listener in self.listeners:
            listener.close()

    def accept(self):
        while not self.closed.is_set():
            for name in os.listdir(self.guests) if self.guests.exists() else ():
                with contextlib.suppress(OSError):
                    if not (self.guests / name / "channel").exists():
                        self.listen(name)
            for listener in select.select(self.listeners, [], [], 0.1)[0]:
                arguments = (listener.accept()[0], self.listeners[listener])
                threading.Thread(target=self.serve, args=arguments, daemon=True).start()

    def listen(self, server):
        # The whole path is too long for a socket's address.
        directory = os.open(self.guests / server, os.O_RDONLY)
        try:
            listener = socket.socket(socket.AF_UNIX)
            listener.bind(f"/proc/self/fd/{directory}/channel")
        finally:
            os.close(directory)
        listener.listen()
        self.listeners[listener] = server

    def serve(self, connection, server):
        with connection, connection.makefile("rb") as lines, contextlib.suppress(OSError):
            for line in filter(bytes.strip, lines):
                request = json.loads(line)
                try:
                    result = self.respond(server, request["method"], request["arguments"])
                    response = {"result": result}
                except AgentError as error:
                    result, response = {}, {"error": {"code": error.code, "message": str(error)}}
                if result is None:
                    return
                if isinstance(result, bytes):
                    connection.sendall(result.replace(b"$ID", request["id"].encode()))
                else:
                    connection.sendall(json.dumps({"id": request["id"], **response}).encode() + b"\n")
