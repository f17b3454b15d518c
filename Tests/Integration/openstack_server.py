"""An `openstack` for shell scripts that runs in a fork of the loaded client, and so saves seconds on each command.

The command hands its arguments, variables, directory and standard streams to this server.
"""

import marshal
import os
import pathlib
import socket
import subprocess
import sys

import cloud_client

MAX_REQUEST_BYTES = 1 << 18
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


def start(folder, add_cleanup):
    """Puts the command into a new folder. It runs in the caller's namespaces, and one at a time."""
    folder.mkdir()
    command, address = folder / "openstack", folder / "socket"
    client = pathlib.Path(sys.executable).with_name("openstack")
    command.write_text(COMMAND.format(python=sys.executable, client=client, address=address))
    command.chmod(0o755)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(str(address))
        listener.listen()
        words = ["setpriv", "--pdeathsig", "KILL", sys.executable, __file__]
        environment = {"PATH": os.defpath, "HOME": folder, "LANG": "C.UTF-8"}
        server = subprocess.Popen(words, stdin=listener, env=environment)
    add_cleanup(server.wait)
    add_cleanup(server.kill)


def run(connection, client):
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
    connection.send(b"%d" % os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))


def main():
    sys.argv[0] = "openstack"
    listener = socket.socket(fileno=0)
    while True:
        with listener.accept()[0] as connection:
            run(connection, cloud_client.load_openstack())


if __name__ == "__main__":
    main()
