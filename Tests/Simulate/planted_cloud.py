"""Plants bugs into a copy of the services, and checks that the cloud's simulation finds each: `make planted-cloud`.

It works like `planted.py`: one build has all of them, and `PLANTED=n` in the environment switches the nth on.
"""

import argparse
import os
import re
import subprocess
import sys

from planted import COPY, ROOT, SWITCH, prepare, run

BUILD = ROOT / ".build/planted/cloud"
STEPS, RANDOM, STACKS, DATABASES = "EveryStepTests", "RandomTests", "StackStepTests", "DatabaseStepTests"
# Name, the tests and cases that must find it, the file below Sources/Platform, what is there, and its replacement.
BUGS = [
    (
        "a rebuild gives up the old disk first",
        (STEPS, "rebuild"),
        "Services/Compute/Operations/RebuildServer.swift",
        "server.setDisks(replaced, to: .kept)",
        "server.setDisks(replaced, to: PLANTED ? .discarded : .kept)",
    ),
    (
        "the undo of new disks changes only the row",
        (STEPS, "rescue"),
        "Services/Compute/Operations/Steps/ServerSteps+Disks.swift",
        "try drop(server.disks(among: staged))",
        "try PLANTED ? { row, _ in row.disks.removeAll { staged.contains($0.volumeID) } }"
        " : drop(server.disks(among: staged))",
    ),
    (
        "the undo of scheduling keeps the claim",
        (STEPS, "create,unshelve"),
        "Services/Compute/Operations/Steps/ServerSteps+Hosts.swift",
        "try placement().release(ConsumerID(server.id))",
        "if !PLANTED { try placement().release(ConsumerID(server.id)) }",
    ),
    (
        "a move does not fence the old host",
        (STEPS, "evacuate"),
        "Services/Compute/Operations/Steps/ServerSteps+Disks.swift",
        "try resources.dropStaleAttachments(of: disks)",
        "if !PLANTED { try resources.dropStaleAttachments(of: disks) }",
    ),
    (
        "a failed resize keeps counting the larger flavor",
        (STEPS, "resize"),
        "Services/Compute/Operations/Steps/MoveSteps.swift",
        "try abandon(change)\n        server.use(server.flavor)",
        "try abandon(change)\nif !PLANTED { server.use(server.flavor) }",
    ),
    (
        "a repeated step creates its ports again",
        (STEPS, "create,attachPort"),
        "Services/Compute/Operations/Steps/ServerResources.swift",
        "filter { !server.portIDs.contains($0.id) }",
        "filter { !PLANTED && !server.portIDs.contains($0.id) }",
    ),
    (
        "a host keeps the guest of an evacuated server",
        (STEPS, "evacuate"),
        "Host/HostAgent/Reconciler.swift",
        "guard try driver.status(of: id) != nil else { return }",
        "guard try !PLANTED && driver.status(of: id) != nil else { return }",
    ),
    (
        "a replaced disk stays in the store",
        (STEPS, "retype"),
        "Services/BlockStorage/Operations/VolumeOperation.swift",
        "try change.discard(volume.disk)",
        "if !PLANTED { try change.discard(volume.disk) }",
    ),
    (
        "a lost signal is never noticed",
        (RANDOM, ""),
        "Services/Compute/Operations/ServerOperation.swift",
        "{ try common.hasHappened($0) ||",
        "{ try !PLANTED && common.hasHappened($0) ||",
    ),
    (
        "a stack deletes a resource before it makes its replacement",
        (STACKS, "new server"),
        "Services/Orchestration/Engine/Steps.swift",
        "let new = try current.row.action == .initial",
        "if PLANTED, current.row.physicalID != nil { return start(.delete, current) }\n"
        "let new = try current.row.action == .initial",
    ),
    (
        "a replica is promoted before it has caught up",
        (DATABASES, "promote"),
        "Services/Databases/Operations/PromoteReplica.swift",
        "where replica.id != formerPrimary {",
        "where replica.id != formerPrimary && !PLANTED {",
    ),
]


def planted(root):
    """The files below `root` that have bugs, with their new texts."""
    texts = {}
    for number, (_, _, file, old, new) in enumerate(BUGS, 1):
        path = root / "Sources/Platform" / file
        text = texts.get(path) or path.read_text()
        if text.count(old) != 1:
            sys.exit(f"planted: {file} has this {text.count(old)} times, not once:\n{old}")
        texts[path] = text.replace(old, new.replace("PLANTED", f"(planted == {number})"))
        texts[root.joinpath("Sources/Platform", *file.split("/")[:2], "Planted.swift")] = SWITCH
    return texts


def first_failure(program, number, tests, cases):
    """What the tests report first with one of the bugs switched on, or None if they pass."""
    command = [
        program,
        "--testing-library",
        "swift-testing",
        "--no-parallel",
        "--filter",
        f"CloudSimulation\\.({tests})",
    ]
    environment = {**os.environ, "PLANTED": str(number), "NO_COLOR": "1", "SWIFT_DETERMINISTIC_HASHING": "1"}
    environment["CASES"] = cases
    with subprocess.Popen(
        command, env=environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    ) as child:
        for line in child.stdout:
            if found := re.search(r"recorded an issue(?: with 1 argument (.*?) at)?.*?\.swift:\d+:\d+: (.*)", line):
                child.kill()
                return f"{found[1]}: {found[2]}" if found[1] else found[2]
    return f"the tests ended with {child.returncode}" if child.returncode else None


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", default="", help="bugs whose names have this in them")
    parser.add_argument("--check", action="store_true", help="only see whether the places of all bugs are still there")
    options = parser.parse_args()
    if options.check:
        planted(ROOT)
        return
    prepare()
    for path, text in planted(COPY).items():
        path.write_text(text)
    build = ["swift", "build", "--build-tests", "--disable-xctest", "--package-path", COPY, "--scratch-path", BUILD]
    made = run(*build, env={**os.environ, "RINGFORT_ONLY": "CloudSimulation"})
    if made.returncode != 0:
        sys.exit(f"planted: the copy does not build\n{made.stdout[-3000:]}")
    program = BUILD / "debug/ringfortPackageTests.xctest"
    suites, cases = zip(*(tests for name, tests, *_ in BUGS if options.only in name), strict=True)
    if found := first_failure(program, 0, "|".join(sorted(set(suites))), ",".join(cases)):
        sys.exit(f"planted: the simulation fails without any of the bugs: {found}")
    missed = 0
    for number, (name, tests, *_) in enumerate(BUGS, 1):
        if options.only in name:
            found = first_failure(program, number, *tests)
            missed += found is None
            print(f"{name}: {(found or 'NOT FOUND')[:200]}", flush=True)
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
