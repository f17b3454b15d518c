"""An `openstack` for shell scripts that runs in a fork of the loaded client, and so saves seconds on each command.

The command hands its arguments, variables, directory and standard streams to this server.
"""

import contextlib
import marshal
import os
import pathlib
import socket
import sqlite3
import subprocess
import sys
import time

from harness import cloud_client

MAX_REQUEST_BYTES = 1 << 18
MAX_PAUSE_SECONDS = 30
COMMAND = """\
#!{python} -IS
import marshal, os, socket, sys
# The client decides where to look for clouds.yaml while it loads.
if "OS_CLOUD" in os.environ or any(word.startswith("--os-cloud") for word in sys.argv):
    os.execv("{client}", sys.argv)
server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
server.connect("{address}")
socket.send_fds(server, [marshal.dumps((sys.argv[1:], dict(os.environ), os.getcwd()))], [0, 1, 2])
sys.exit(int(server.recv(16)))
"""


def start(folder, data, add_cleanup):
    """Puts the command for the cloud in `data` into a new folder. One runs at a time, in the caller's namespaces."""
    folder.mkdir()
    command, address = folder / "openstack", folder / "socket"
    client = pathlib.Path(sys.executable).with_name("openstack")
    command.write_text(COMMAND.format(python=sys.executable, client=client, address=address))
    command.chmod(0o755)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(str(address))
        listener.listen()
        words = ["setpriv", "--pdeathsig", "KILL", sys.executable, "-m", __name__, data]
        environment = {"PATH": os.defpath, "HOME": folder, "LANG": "C.UTF-8"}
        server = subprocess.Popen(words, stdin=listener, env=environment, cwd=pathlib.Path(__file__).parents[1])
    add_cleanup(server.wait)
    add_cleanup(server.kill)


def pause(data):
    """Examples count on the seconds between two real commands, in which a volume is attached, for instance."""

    def has_operations(file):
        with contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", 60, uri=True)) as database:
            return database.execute("SELECT 1 FROM workflow").fetchall()

    files = [file for name in ("volumes", "compute") for file in data.glob(f"cloud/{name}.db")]
    deadline = time.monotonic() + MAX_PAUSE_SECONDS
    while any(map(has_operations, files)) and time.monotonic() < deadline:
        time.sleep(0.1)


def run(connection, client):
    """Returns the command's exit status."""
    request, streams, *_ = socket.recv_fds(connection, MAX_REQUEST_BYTES, 3)

    def command(arguments):
        os.dup2(streams[0], 0)
        sys.argv[1:] = arguments
        status = client()
        # As the real script's `sys.exit` takes it.
        return status if isinstance(status, int | None) else sys.exit(str(status))

    with open(streams[0]), open(streams[1], "w") as out, open(streams[2], "w") as errors:
        if (child := os.fork()) == 0:
            cloud_client.become(command, *marshal.loads(request), out, errors)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def main():
    sys.argv[0] = "openstack"
    listener, data = socket.socket(fileno=0), pathlib.Path(sys.argv[1])
    while True:
        with listener.accept()[0] as connection:
            pause(data)
            status = run(connection, cloud_client.load_openstack())
            pause(data)
            connection.send(b"%d" % status)


if __name__ == "__main__":
    main()
