"""Serves requests on the virtio-serial port, one at a time."""

import json
import os
import select
import signal
import sys
import threading
import time

from agent import logs
from agent.engine import RUN, USER, Engine
from agent.instance import Instance
from agent.methods import Methods
from agent.rules import JSON, Declaration, Refusal, argument
from agent.volume import MOUNT, Volume

PORT_NAME = "org.ringfort.channel.0"
MAX_LINE_BYTES = 256 << 10
WRITE_SECONDS = 10


def open_port() -> int:
    ports = "/sys/class/virtio-ports"
    while True:
        for name in os.listdir(ports):
            try:
                with open(f"{ports}/{name}/name") as file:
                    if file.read().strip() == PORT_NAME:
                        return os.open(f"/dev/{name}", os.O_RDWR | os.O_NONBLOCK)
            except FileNotFoundError:
                continue
        time.sleep(0.2)


def respond(methods: Methods, line: bytes) -> bytes:
    try:
        request = json.loads(line)
        response: JSON = {"id": request["id"]}
    except (ValueError, TypeError, KeyError, RecursionError):
        return b""
    try:
        response["result"] = methods.call(argument(request, "method", str), argument(request, "arguments", dict, {}))
    except Refusal as error:
        response["error"] = {"code": error.code, "message": str(error)}
    except Exception as error:
        logs.note(f"{request['method']} has failed: {error}")
        response["error"] = {"code": "failed", "message": f"The agent has failed: {error}"}
    return b"\n" + json.dumps(response, ensure_ascii=False).encode(errors="replace") + b"\n"


def send(port: int, data: bytes) -> None:
    """Gives up when the host has hung up."""
    writable = select.poll()
    writable.register(port, select.POLLOUT)
    while data and [event for _, event in writable.poll(WRITE_SECONDS * 1000)] == [select.POLLOUT]:
        try:
            data = data[os.write(port, data) :]
        except BlockingIOError:
            continue


def serve(methods: Methods, port: int) -> None:
    # While no host is connected the port reads as empty and polls as hung up, so only changes may wake the agent.
    changes = select.epoll()
    changes.register(port, select.EPOLLIN | select.EPOLLET)
    pending = b""
    while True:
        try:
            data = os.read(port, 1 << 16)
        except BlockingIOError:
            data = b""
        if not data:
            changes.poll(1)
            continue
        *lines, pending = (pending[:MAX_LINE_BYTES] + data).split(b"\n")
        for line in filter(None, lines):
            send(port, respond(methods, line))


def start(engine: Engine, directory: str, volume: Volume) -> Instance:
    declaration = Declaration(directory)
    for path in (RUN, logs.DIRECTORY):
        os.makedirs(path, exist_ok=True)
    os.chown(RUN, USER, USER)
    for name in declaration.logs:
        open(logs.path(name), "ab").close()
        os.chown(logs.path(name), USER, USER)
    instance = Instance(declaration, engine, volume)
    instance.submit("boot", instance.boot)
    threading.Thread(target=instance.run, daemon=True).start()
    return instance


def main(engine: Engine, directory: str) -> None:
    """`directory` has the engine's declaration."""
    if os.path.ismount(MOUNT):
        # An earlier agent has died. A reboot also thaws the volume.
        logs.note("The agent has been restarted; rebooting.")
        os.execvp("reboot", ["reboot", "-n", "-f"])
    instance = start(engine, directory, Volume())
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        serve(Methods(instance), open_port())
    finally:
        instance.submit("stop", instance.stop)
        while instance.is_busy:
            time.sleep(0.1)
