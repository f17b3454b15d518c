"""Three real nodes through faults that are no clean death, while clients keep working and `doctor` is asked.

RINGFORT_TEST_MACHINES=1 tries each fault only on the machine with the primary.
"""

import contextlib
import os
import time
import unittest

from harness.machine_clients import APIWriter, S3Writer
from harness.machine_cloud import MachineCloud
from harness.machines import wait_until

MAX_OUTAGE_SECONDS = 60


class SickCloudTestCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = MachineCloud()
        cls.addClassCleanup(cls.cloud.remove)
        cls.cloud.grow()

    def setUp(self):
        self.cloud.wait_until_healthy()

    def primary(self):
        return self.cloud.machine(self.cloud.primary())

    def others(self, machine):
        return [other for other in self.cloud.machines if other is not machine]

    def each_machine(self):
        primary = self.primary()
        return [primary, *self.others(primary)][: int(os.environ.get("RINGFORT_TEST_MACHINES", "3"))]

    @contextlib.contextmanager
    def clients(self):
        """Whatever they have been told is stored must be there at the end."""
        with APIWriter(self.cloud) as api, S3Writer(self.cloud) as s3:
            self.api, self.s3, began = api, s3, time.monotonic()
            try:
                yield
                self.serves()
                self.assertLess(max(api.longest_pause(began), s3.longest_pause(began)), MAX_OUTAGE_SECONDS)
            except AssertionError as error:
                raise AssertionError(f"{error}\n{self.cloud.tail()}") from error
            self.cloud.wait_until_healthy()
        self.assertEqual((api.lost(), s3.lost()), ([], []))

    def serves(self):
        """Waits until the cloud takes changes, at one address."""
        wait_until(lambda: len(self.cloud.holders_of_virtual_ip()) == 1, "one machine has the address", 60)
        for client in (self.api, self.s3):
            client.wait_for_success(MAX_OUTAGE_SECONDS)

    def doctor_says(self, machine, *checks):
        """Waits until it has reported each of them. `a|b` stands for either."""
        seen, seconds = set(), []

        def has_all():
            began = time.monotonic()
            seen.update(machine.problems())
            seconds.append(time.monotonic() - began)
            return all(seen & set(check.split("|")) for check in checks)

        try:
            wait_until(has_all, f"doctor reports {checks}", 90, pause=1)
        except AssertionError as error:
            runs = f"{len(seconds)} runs on {machine.name}, of which the longest took {max(seconds):.0f} s"
            raise AssertionError(f"{error}; it has reported {seen} in {runs}") from None
