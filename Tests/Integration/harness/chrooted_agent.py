"""Runs inside a database image's files, as the first process of its namespaces: see `database_chroots.py`.

The agent, the engine and all tools are the image's. Only the disk and the channel are replaced.
"""

import os
import signal
import sys

import driver
from agent.main import respond, start
from agent.methods import Methods
from agent.volume import STATE, Volume


class Directory(Volume):
    def find(self, seconds):
        return True

    def has_id(self, volume_id):
        return volume_id == sys.argv[1]

    def is_formatted(self):
        return os.path.exists(STATE)

    def mount(self):
        self.is_mounted = True

    def unmount(self):
        self.is_mounted = False

    def format(self):
        pass

    def grow(self):
        pass

    def freeze(self, seconds):
        """A copy of the directory is then one point in time."""
        self.signal_others(signal.SIGSTOP)

    def thaw(self):
        self.signal_others(signal.SIGCONT)
        return {}

    @staticmethod
    def signal_others(number):
        for process in filter(str.isdecimal, os.listdir("/proc")):
            if process != "1":
                try:
                    os.kill(int(process), number)
                except ProcessLookupError:
                    continue


assert os.getpid() == 1, "the agent signals every process that it can see"
methods = Methods(start(driver.Driver(), "/opt", Directory()))
for line in sys.stdin.buffer:
    sys.stdout.buffer.write(respond(methods, line).lstrip())
    sys.stdout.buffer.flush()
