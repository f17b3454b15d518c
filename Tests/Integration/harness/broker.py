"""A message broker for tests.

As a program it is for those that are not written in Python: it prints the address of a broker, obeys lines that say `stop` and `start`, and ends with its
standard input, whatever becomes of the one who has started it.
"""

import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
from harness.ringfort import free_port


class Broker:
    """RabbitMQ as Debian has it, with a port and a directory of its own."""

    def __init__(self, directory, port, configuration="", host="127.0.0.1"):
        self.url, self.port = f"amqp://{host}:{port}/", port
        home = pathlib.Path(directory) / "broker"
        home.mkdir(exist_ok=True)
        (home / "rabbitmq.conf").write_text(configuration)
        self.output = home / "output"
        # Erlang's table of ports: one that it starts itself would stay behind.
        self.ports = free_port()
        self.environment = os.environ | {
            "HOME": str(home),
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": str(self.ports),
            "RABBITMQ_NODENAME": f"ringfort{port}@localhost",
            "RABBITMQ_NODE_IP_ADDRESS": host,
            "RABBITMQ_NODE_PORT": str(port),
            # Left alone it is 20,000 above the other, where connections get their ports.
            "RABBITMQ_DIST_PORT": str(free_port()),
            "RABBITMQ_MNESIA_BASE": str(home / "data"),
            "RABBITMQ_LOG_BASE": str(home / "log"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(home / "plugins"),
            "RABBITMQ_CONFIG_FILE": str(home / "rabbitmq.conf"),
        }
        # Under systemd, it would report to the service manager of the tests, and end if it cannot.
        self.environment.pop("NOTIFY_SOCKET", None)
        self.processes = []
        # From then on it has written down the durable queues: it says that it has them a moment before.
        self.settled = 0
        self.start()

    def start(self):
        # The server would start a table of its own if it found none.
        self.spawn("/usr/bin/epmd", "-port", str(self.ports))
        self.wait(lambda: socket.create_connection(("127.0.0.1", self.ports), 1).close())
        self.spawn("/usr/lib/rabbitmq/bin/rabbitmq-server")
        self.wait(lambda: self.run("declare-queue", "--queue", "ready").check_returncode())

    def spawn(self, *command):
        home = self.environment["HOME"]
        with self.output.open("ab") as output:
            self.processes.append(
                subprocess.Popen(
                    command, env=self.environment, cwd=home, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                    start_new_session=True,
                )
            )

    def wait(self, attempt):
        """Until an attempt works."""
        deadline = time.monotonic() + 90
        while True:
            try:
                return attempt()
            except (OSError, subprocess.SubprocessError) as error:
                if time.monotonic() > deadline:
                    self.stop()
                    raise AssertionError(f"the broker does not start: {self.output.read_text()[-4000:]}") from error
                time.sleep(0.2)

    def stop(self):
        """As if it had lost power."""
        time.sleep(max(0, self.settled - time.monotonic()))
        while self.processes:
            process = self.processes.pop()
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        # That was the shell around the server, which may still write its files.
        while True:
            try:
                socket.create_connection(("127.0.0.1", self.port), 1).close()
                time.sleep(0.01)
            except OSError:
                return

    def run(self, action, *arguments):
        done = subprocess.run([f"amqp-{action}", "--url", self.url.rstrip("/"), *arguments], capture_output=True, timeout=30)
        if "--durable" in arguments:
            self.settled = time.monotonic() + 6
        return done

    def control(self, *arguments):
        command = ["/usr/lib/rabbitmq/bin/rabbitmqctl", "--quiet", *arguments]
        return subprocess.run(command, env=self.environment, check=True, capture_output=True, text=True).stdout

    def take(self, queue):
        """The next message of a queue; None when it is empty."""
        done = self.run("get", "--queue", queue)
        return json.loads(done.stdout) if done.returncode == 0 and done.stdout else None


def main():
    scratch = tempfile.mkdtemp(prefix="ringfort-broker-")
    broker = None
    try:
        # A test sends more than a node accepts, which RabbitMQ 4 would refuse by default.
        broker = Broker(scratch, free_port(), f"max_message_size = {128 << 20}\n")
        print(broker.url, flush=True)
        for line in sys.stdin:
            {"stop": broker.stop, "start": broker.start}[line.strip()]()
            print("done", flush=True)
    finally:
        if broker:
            broker.stop()
        shutil.rmtree(scratch, ignore_errors=True)


if __name__ == "__main__":
    main()
