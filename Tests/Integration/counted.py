"""`counted.py REPORT NAME`: runs tests like `python -m unittest NAME` and writes "PASSED FAILED SKIPPED" to REPORT."""

import faulthandler
import pathlib
import sys
import unittest

from mode import IS_FULL

# A file that hangs must fail, with its stacks, before CI is cut off without a verdict.
MAX_SECONDS = 20 * 60


class CountingResult(unittest.TextTestResult):
    """Counts a test once, however many of its subtests fail."""

    passed = 0

    def addSuccess(self, test):
        super().addSuccess(test)
        self.passed += 1

    def counts(self):
        failed = [test for test, _ in self.failures + self.errors] + self.unexpectedSuccesses
        names = {getattr(test, "test_case", test).id() for test in failed}
        return self.passed, len(names), len(self.skipped) + len(self.expectedFailures)


def main():
    report, name = sys.argv[1:]
    if not IS_FULL:
        faulthandler.dump_traceback_later(MAX_SECONDS, exit=True)
    runner = unittest.TextTestRunner(resultclass=CountingResult)
    result = unittest.main(module=None, argv=["unittest", name], testRunner=runner, exit=False).result
    pathlib.Path(report).write_text(" ".join(map(str, result.counts())))
    sys.exit(not result.wasSuccessful())


if __name__ == "__main__":
    main()
