"""Runs tests like `python -m unittest NAME`, within a time limit, and counts them."""

import faulthandler
import os
import signal
import unittest

CLEANUP_SECONDS = 120
# How the reasons begin for which a test may be skipped in a part of `make test-all`.
ALLOWED_SKIPS = (
    # The test is for another build, database or release.
    "the release build records no responses",
    "only the development build can fail a part",
    "only the development build has this program",
    "it replaces the files of SQLite",
    "RINGFORT_PREVIOUS names no earlier",
    # The kernel lacks something that no package provides.
    "the kernel has no ",
    "needs root and loop devices",
    "needs to mount a file system",
    "needs /dev/fuse",
    "needs two processors and writable control groups",
    "no IPv6 loopback address",
)
SKIP_PREFIX = "  skipped "


class OutOfTime(BaseException):
    """No `except Exception` in a test takes it for a reason to try again."""


def restore_signals():
    for number in (signal.SIGALRM, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_DFL)


class CountingResult(unittest.TextTestResult):
    """Counts a test once, however many of its subtests fail."""

    passed = 0

    def startTestRun(self):
        super().startTestRun()
        signal.signal(signal.SIGALRM, self.give_up)
        signal.signal(signal.SIGINT, self.interrupt)
        signal.signal(signal.SIGTERM, self.interrupt)
        # Forked clients set an alarm of their own, which must end them.
        os.register_at_fork(after_in_child=restore_signals)

    def interrupt(self, *_):
        """Ends the run with its cleanups, which a second signal does not disturb."""
        if not self.shouldStop:
            self.stop()
            raise RuntimeError("interrupted")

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
        return self.passed, len(names) or int(self.shouldStop), len(self.skipped) + len(self.expectedFailures)


class StrictResult(CountingResult):
    """Fails a test that is skipped for lack of a tool, a file or root."""

    def addSkip(self, test, reason):
        if reason.startswith(ALLOWED_SKIPS):
            super().addSkip(test, reason)
            self.stream.writeln(f"\n{SKIP_PREFIX}{test.id()}: {reason}")
        else:
            self.failures.append((test, f"`make test-all` must run this test, but it was skipped: {reason}\n"))


def run(name, max_seconds, is_strict=False):
    """How many tests passed, failed and were skipped. With 0 seconds there is no limit."""
    if max_seconds:
        signal.alarm(max_seconds)
        faulthandler.dump_traceback_later(max_seconds + CLEANUP_SECONDS, exit=True)
    runner = unittest.TextTestRunner(resultclass=StrictResult if is_strict else CountingResult, warnings="ignore")
    return unittest.main(module=None, argv=["unittest", name], testRunner=runner, exit=False).result.counts()
