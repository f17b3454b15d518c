"""The engine's process."""

import os
import signal
import subprocess
import time

from agent import logs
from agent.engine import DATA, USER


def kill_all() -> None:
    """Kills what runs as the engine's user, such as the children of an engine that has crashed."""
    while True:
        found = False
        for name in filter(str.isdecimal, os.listdir("/proc")):
            try:
                # A zombie has no working directory.
                if os.stat(f"/proc/{name}").st_uid == USER and os.readlink(f"/proc/{name}/cwd"):
                    os.kill(int(name), signal.SIGKILL)
                    found = True
            except (FileNotFoundError, ProcessLookupError):
                continue
        if not found:
            return
        time.sleep(0.1)


def start(command: list[str]) -> "subprocess.Popen[bytes]":
    with open(logs.path("error"), "ab") as log:
        return subprocess.Popen(
            # When memory runs out, the kernel is to kill the engine and not the agent.
            ["sh", "-c", 'echo 0 >/proc/self/oom_score_adj; exec "$@"', "-", *command],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=DATA,
            user=USER,
            group=USER,
            extra_groups=[],
            start_new_session=True,
        )


def stop(process: "subprocess.Popen[bytes]", request: int, seconds: float) -> None:
    process.send_signal(request)
    try:
        process.wait(seconds)
    except subprocess.TimeoutExpired:
        logs.note("The engine has not stopped in time and is killed.")
        process.kill()
        process.wait()
    kill_all()
