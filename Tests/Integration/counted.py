"""`counted.py REPORT NAME SECONDS`: runs tests like `python -m unittest NAME`, for at most SECONDS unless that is 0.

It writes "PASSED FAILED SKIPPED" to REPORT.
"""

import faulthandler
import os
import pathlib
import signal
import sys
import unittest

CLEANUP_SECONDS = 120


class OutOfTime(BaseException):
    """No `except Exception` in a test takes it for a reason to try again."""


class CountingResult(unittest.TextTestResult):
    """Counts a test once, however many of its subtests fail."""

    passed = 0

    def startTestRun(self):
        super().startTestRun()
        signal.signal(signal.SIGALRM, self.give_up)
        # Forked clients set an alarm of their own, which must end them.
        os.register_at_fork(after_in_child=lambda: signal.signal(signal.SIGALRM, signal.SIG_DFL))

    def give_up(self, *_):
        """Fails the running test where it is, so that its cleanups run, and starts no other."""
        self.stop()
        raise OutOfTime

    def addSuccess(self, test):
        super().addSuccess(test)
        self.passed += 1

    def counts(self):
        failed = [test for test, _ in self.failures + self.errors] + self.unexpectedSuccesses
        names = {getattr(test, "test_case", test).id() for test in failed}
        return self.passed, len(names), len(self.skipped) + len(self.expectedFailures)


def main():
    report, name, seconds = sys.argv[1:]
    if int(seconds):
        signal.alarm(int(seconds))
        faulthandler.dump_traceback_later(int(seconds) + CLEANUP_SECONDS, exit=True)
    runner = unittest.TextTestRunner(resultclass=CountingResult)
    result = unittest.main(module=None, argv=["unittest", name], testRunner=runner, exit=False).result
    pathlib.Path(report).write_text(" ".join(map(str, result.counts())))
    sys.exit(not result.wasSuccessful())


if __name__ == "__main__":
    main()
