"""Repeats the failures of a run briefly, because CI keeps only the end of its log."""

import re

MAX_LINES, MAX_COLUMNS = 150, 300
# What unittest prints for a failure, up to the next one or its summary.
UNITTEST_FAILURE = re.compile(r"^={70}\n(.*)\n((?s:.*?))(?=^={70}$|^-{70}\nRan \d+ test|\Z)", re.M)


def lines_of(text):
    """Without empty lines, rules, and the carets below a traceback's source lines."""
    return [line for line in text.splitlines() if line.strip(" -^~")]


def shortened(lines, limit):
    """Keeps both ends: a traceback begins in the test, and its message may be a long log."""
    if len(lines) <= limit:
        return lines
    tail = limit // 3
    return [*lines[: limit - tail - 1], "[...]", *lines[len(lines) - tail :]] if limit else []


def recap(outputs):
    """The lines for the outputs of failed jobs, by their names. The failures share the lines equally."""
    found = []
    for name, output in outputs.items():
        tests = [(f"{name}: {title}", text, True) for title, text in UNITTEST_FAILURE.findall(output)]
        found += tests or [(f"{name} ended with:", output, False)]
    found = found[:MAX_LINES]
    limit = MAX_LINES // max(len(found), 1) - 1
    lines = []
    for title, text, is_traceback in found:
        details = lines_of(text)
        lines += [title, *(shortened(details, limit) if is_traceback else details[max(len(details) - limit, 0) :])]
    return [line[:MAX_COLUMNS] for line in lines]
