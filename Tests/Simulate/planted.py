"""Plants one bug after the other into a copy of the sources, and looks for the first seed whose cluster breaks a promise: `make planted`.

A simulation that finds nothing may also see nothing. Each bug is a replacement in one file, or in two where one rule keeps the other's promise; whoever changes that place changes it here too. The copy is
a git worktree of the last commit and has a build directory of its own.
"""

import argparse
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPY, BUILD = ROOT / ".build/planted/source", ROOT / ".build/planted/build"
SEEDS = 1_000

# Name, then file below Sources, what is there, what takes its place, and perhaps the same once more.
BUGS = [
    ("no sync before the answer", "DeviceLog/Commit/LogWriter.swift", "try file.sync()", "_ = try file.length()"),
    ("answered after one replica", "Proxy/Quorum/WriteQuorum.swift", "majority = replicas / 2 + 1", "majority = 1"),
    (
        "rows that containers did not take count as written",
        "Proxy/Quorum/WriteQuorum.swift",
        "if row || isEventual {",
        "if row || index >= 0 {",
    ),
    (
        "digests ignore deletes",
        "DeviceLog/Index/Digests.swift",
        "let digest = Self.digest(key.hash, version)",
        "let digest = Self.digest(key.hash, ObjectVersion(kind: .live, timestamp: 0, dataTimestamp: 0))",
    ),
    (
        "tombstones go before all replicas know of them",
        "ObjectServer/Replicator/TombstoneReclaim.swift",
        "guard let age else { return eventLoop.makeSucceededVoidFuture() }\n            let ticks = UInt64((settling + age)",
        "let ticks = UInt64((TimeAmount.zero + (age.map { _ in .zero } ?? .zero))",
        "ObjectServer/Replicator/ObjectReplicator.swift",
        "others == primaries.count - 1",
        "others >= 1",
    ),
    (
        "read from one replica",
        "Proxy/Quorum/ReadQuorum.swift",
        "majority = (eventualPrimaries ?? replicas) / 2 + 1",
        "majority = 1",
    ),
    ("listed from one replica", "Proxy/Quorum/TableQuorum.swift", "majority = replicas / 2 + 1", "majority = 1"),
    (
        "the last to arrive wins",
        "DeviceLog/Commit/CommitStream+Decide.swift",
        "if let old, old.timestamp >= timestamp, !(old.timestamp == timestamp && old.isReplaceable) {\n            let isRepetition = old.kind == .live && old.timestamp == timestamp && old.dataTimestamp == timestamp",
        "if let old, old.timestamp == timestamp, !old.isReplaceable {\n            let isRepetition = old.kind == .live && old.dataTimestamp == timestamp",
    ),
    (
        "large bodies are not synced",
        "DeviceLog/Blobs/StagedBlob.swift",
        "return .success(try file.sync())",
        "return .success(_ = try file.length())",
    ),
    (
        "the name of a new segment is not synced",
        "DeviceLog/Segment/SegmentFiles.swift",
        "let file = try fileSystem.open(path(segment), .create)\n        try fileSystem.syncDirectory(directory)",
        "let file = try fileSystem.open(path(segment), .create)",
    ),
    (
        "damaged copies are read",
        "DeviceLog/Segment/RecordReader.swift",
        "guard buffer.withUnsafeReadableBytes({ header.verifies(content: $0) }) else { throw .corrupt }",
        "guard buffer.readableBytes >= 0 else { throw .corrupt }",
    ),
    (
        "what meets something newer counts as stored",
        "Proxy/Quorum/WriteQuorum.swift",
        "places[index].replica = .superseded\n            newest = max(newest, timestamp)\n        case .failed, .refused:\n            places[index].replica = isEventual",
        "places[index] = Place(replica: .stored, row: timestamp > .never ? .stored : .stored)\n        case .failed, .refused:\n            places[index].replica = isEventual",
    ),
    (
        "reads show what only a minority has",
        "Proxy/Objects/ObjectRead.swift",
        "let needed = quorum.lacking(version)",
        "let needed = min(0, quorum.lacking(version))",
    ),
    (
        "handoffs keep what does not count",
        "Proxy/Objects/ReplicatedWrite.swift",
        "if shape.isEventual { handOff(primary) } else",
        "if primary >= 0 { handOff(primary) } else",
    ),
    (
        "reserved objects are written by others",
        "DeviceLog/Commit/Reservations.swift",
        "times[key].map { $0 != timestamp } ?? false",
        "times[key].map { $0 == 0 } ?? false",
    ),
    ("two nodes give the same time", "StorageWire/Timestamp.swift", "UInt64(node) << 3 |", "UInt64(node) << 13 |"),
]


def run(*command, **options):
    return subprocess.run([str(word) for word in command], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)


def prepare():
    """A clean copy of the last commit."""
    if not (COPY / ".git").exists():
        run("git", "worktree", "prune", cwd=ROOT, check=True)
        run("git", "worktree", "add", "--detach", COPY, "HEAD", cwd=ROOT, check=True)
    commit = run("git", "rev-parse", "HEAD", cwd=ROOT, check=True).stdout.strip()
    run("git", "checkout", "--force", "--detach", commit, cwd=COPY, check=True)


def build():
    made = run(
        "swift", "build", "-c", "release", "-Xswiftc", "-enforce-exclusivity=unchecked", "--product",
        "ringfort-simulate", "--package-path", COPY, "--scratch-path", BUILD,
    )
    if made.returncode != 0:
        errors = [line for line in made.stdout.splitlines() if "error:" in line]
        sys.exit("\n".join(["planted: the copy does not build", *errors[:5]]))


def plant(places, root=COPY):
    """Returns what to write where to be rid of it again."""
    texts = {}
    for file, old, new in places:
        path = root / "Sources" / file
        text = path.read_text()
        if text.count(old) != 1:
            sys.exit(f"planted: {file} has this {text.count(old)} times, not once:\n{old}")
        texts[path] = text
        if root == COPY:
            path.write_text(text.replace(old, new))
    return texts


def look(seeds):
    """The first broken promise, as the simulation prints it."""
    found = run(BUILD / "release/ringfort-simulate", "--seed", 1, "--seeds", seeds, "--seconds", 3_600, "--jobs", 1, "--shorten", 0)
    return re.search(r"^seed (\d+): (.*)$", found.stdout, re.M) if found.returncode != 0 else None


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", help="bugs whose names have this in them")
    parser.add_argument("--skip", type=int, default=0, help="how many to leave out at the beginning")
    parser.add_argument("--seeds", type=int, default=SEEDS, help=f"tried for each ({SEEDS})")
    parser.add_argument("--check", action="store_true", help="only see whether the places of all bugs are still there")
    options = parser.parse_args()
    if options.check:
        for _, *places in BUGS:
            plant(zip(places[::3], places[1::3], places[2::3]), ROOT)
        return
    prepare()
    missed = 0
    print("| planted | seed | |\n|---|--:|---|")
    for name, *places in BUGS[options.skip :]:
        if options.only and options.only not in name:
            continue
        texts = plant(zip(places[::3], places[1::3], places[2::3]))
        try:
            build()
            found = look(options.seeds)
        finally:
            for path, text in texts.items():
                path.write_text(text)
        missed += found is None
        seed, words = found.groups() if found else ("none", f"not seen in {options.seeds} seeds")
        print(f"| {name} | {seed} | {words[:160]} |", flush=True)
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
