"""Plants bugs into a copy of the sources, each behind a switch, and looks for the first seed whose cluster breaks a promise: `make planted`.

A simulation that finds nothing may also see nothing. Each bug is a replacement in one file, or in several where one rule keeps the other's promise; whoever changes that place changes it here too. The copy is
a git worktree of the last commit and has a build directory of its own. There `PLANTED=n` in the environment switches the nth bug on; no other build has the switch.
"""

import argparse
import os
import pathlib
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[2]
COPY, BUILD = ROOT / ".build/planted/source", ROOT / ".build/planted/build"
SEEDS = 3_000

SWITCH = 'import Glibc\nlet planted = getenv("PLANTED").map { atoi($0) } ?? 0\n'

# PLANTED is true with the switch. Name, then file below Sources, what is there, what takes its place, and perhaps the same once more.
BUGS = [
    (
        "operator: the only copy is replaced without --force",
        "ClusterMap/LastCopies.swift",
        "guard !isFinal else {",
        "guard !isFinal || PLANTED else {",
    ),
    (
        "operator: a single replica stays out of sync",
        "Storage/Placement.swift",
        "guard let devices = own.singleAmong else",
        "guard !PLANTED, let devices = own.singleAmong else",
    ),
    (
        "operator: a single replica waits for its lost records",
        "DeviceLog/Recovery/LostRecords.swift",
        "guard allRingsAreSingle else",
        "guard allRingsAreSingle, !PLANTED else",
        "DeviceLog/Recovery/LostRecords.swift",
        "guard mayLackObjects, !mayLackRows else",
        "guard mayLackObjects, !mayLackRows, !(PLANTED && wereLastCopies.load(ordering: .relaxed)) else",
    ),
    (
        "operator: the last node cannot forget the others",
        "ClusterMap/ClusterMap+Changes.swift",
        "            builders = rings\n",
        "if !PLANTED { builders = rings }\n",
    ),
    (
        "operator: a replica moves twice before it has settled",
        "ClusterMap/ClusterMap+Changes.swift",
        "let now = next.previous == nil ?",
        "let now = next.previous == nil || PLANTED ?",
    ),
    (
        "operator: a pass with old rings drops a new holder's copy",
        "ObjectServer/Replicator/MisplacedObjects.swift",
        "let ring = fetcher.rings()[policy] ?? ring",
        "let ring = PLANTED ? ring : fetcher.rings()[policy] ?? ring",
        "ObjectServer/Replicator/ObjectReplicator.swift",
        "guard !foreign.isEmpty else",
        "guard !foreign.isEmpty, !PLANTED else",
    ),
    ("no sync before the answer", "DeviceLog/Commit/LogWriter.swift", "try sync(file)\n        if !isGrowing", "if !PLANTED { try sync(file) }\nif !isGrowing"),
    ("answered after one replica", "Proxy/Replicas/Quorum/WriteQuorum.swift", "majority = Quorum(", "majority = PLANTED ? 1 : Quorum("),
    (
        "rows that containers did not take count as written",
        "Proxy/Replicas/Quorum/WriteQuorum.swift",
        "if row || isEventual {",
        "if row || isEventual || PLANTED {",
    ),
    (
        "erasure: acknowledged with k fragments",
        "Ring/Policy/ErasureScheme.swift",
        "{ data + 1 }",
        "{ PLANTED ? data : data + 1 }",
    ),
    (
        "erasure: fragments are collected while their upload runs",
        "ObjectServer/Fragments/FragmentSurvey.swift",
        "else { return age >= ",
        "else { return PLANTED || age >= ",
    ),
    (
        "erasure: fragments of failed uploads stay",
        "ObjectServer/Fragments/Reconstructor.swift",
        "return now - first",
        "return PLANTED ? .zero : now - first",
    ),
    (
        "erasure: fragments are deleted after a record that failed",
        "Proxy/Replicas/Fragments/FragmentWrite.swift",
        "mayBeReferenced = true",
        "mayBeReferenced = !PLANTED",
        "Proxy/Replicas/Fragments/FragmentWrite.swift",
        "send(to: indexes) { index",
        "mayBeReferenced = true\nsend(to: indexes) { index",
    ),
    (
        "erasure: the wrong fragment is rebuilt",
        "ObjectServer/Fragments/FragmentRebuild.swift",
        "from: indexes, to: [index])",
        "from: indexes, to: [PLANTED ? 0 : index])",
    ),
    (
        "digests ignore deletes",
        "DeviceLog/Index/Digests.swift",
        "let digest = Self.digest(key.hash, version)",
        "let digest = Self.digest(key.hash, PLANTED ? ObjectVersion(kind: .live, timestamp: 0, dataTimestamp: 0) : version)",
    ),
    (
        "tombstones go before all replicas know of them",
        "ObjectServer/Replicator/TombstoneReclaim.swift",
        "guard let age else { return eventLoop.makeSucceededVoidFuture() }\n            let ticks = UInt64((settling + age)",
        "guard let age = PLANTED ? TimeAmount.zero - settling : age else { return eventLoop.makeSucceededVoidFuture() }\nlet ticks = UInt64((settling + age)",
        "ObjectServer/Replicator/ObjectReplicator.swift",
        "others == primaries.count - 1",
        "(PLANTED ? others >= 1 : others == primaries.count - 1)",
    ),
    (
        "read from one replica",
        "Proxy/Replicas/Quorum/ReadQuorum.swift",
        "majority = Quorum(",
        "majority = PLANTED ? 1 : Quorum(",
    ),
    ("listed from one replica", "Proxy/Replicas/Quorum/TableQuorum.swift", "majority = Quorum(", "majority = PLANTED ? 1 : Quorum("),
    (
        "the last to arrive wins",
        "DeviceLog/Commit/CommitStream+Decide.swift",
        "if let old, old.timestamp >= timestamp, !(old.timestamp == timestamp && old.isReplaceable) {\n            let isRepetition = old.kind == .live && old.timestamp == timestamp && old.dataTimestamp == timestamp",
        "if let old, PLANTED ? old.timestamp == timestamp : old.timestamp >= timestamp, !(old.timestamp == timestamp && old.isReplaceable) {\nlet isRepetition = old.kind == .live && old.timestamp == timestamp && old.dataTimestamp == timestamp",
    ),
    (
        "large bodies are not synced",
        "DeviceLog/Blobs/StagedBlob.swift",
        "return .success(try file.sync())",
        "return .success(PLANTED ? () : try file.sync())",
    ),
    (
        "the name of a new segment is not synced",
        "DeviceLog/Segment/SegmentFiles.swift",
        "let file = try fileSystem.open(path(segment), .create)\n        try fileSystem.syncDirectory(directory)",
        "let file = try fileSystem.open(path(segment), .create)\nif !PLANTED { try fileSystem.syncDirectory(directory) }",
    ),
    (
        "damaged copies are read",
        "DeviceLog/Segment/RecordReader.swift",
        "guard buffer.withUnsafeReadableBytes({ header.verifies(content: $0) }) else { throw .corrupt }",
        "guard PLANTED || buffer.withUnsafeReadableBytes({ header.verifies(content: $0) }) else { throw .corrupt }",
    ),
    (
        "what meets something newer counts as stored",
        "Proxy/Replicas/Quorum/WriteQuorum.swift",
        "places[index].replica = .superseded\n            newest = max(newest, timestamp)\n        case .failed, .refused:\n            places[index].replica = isEventual",
        "if PLANTED { places[index] = Place(replica: .stored, row: .stored) } else { places[index].replica = .superseded; newest = max(newest, timestamp) }\n        case .failed, .refused:\n            places[index].replica = isEventual",
    ),
    (
        "reads show what only a minority has",
        "Proxy/Replicas/Objects/ObjectRead.swift",
        "let needed = quorum.lacking(version)",
        "let needed = min(PLANTED ? 0 : .max, quorum.lacking(version))",
    ),
    (
        "handoffs keep what does not count",
        "Proxy/Replicas/Objects/ReplicatedWrite.swift",
        "if shape.isEventual { handOff(primary) } else",
        "if shape.isEventual || PLANTED { handOff(primary) } else",
    ),
    (
        "reserved objects are written by others",
        "DeviceLog/Commit/Reservations.swift",
        "times[key].map { $0 != timestamp } ?? false",
        "times[key].map { $0 != timestamp && !PLANTED } ?? false",
    ),
    ("two nodes give the same time", "StorageWire/Timestamp.swift", "UInt64(node) << 3 |", "UInt64(node) << (PLANTED ? 13 : 3) |"),
    (
        "replay stops at the first damaged record",
        "DeviceLog/Recovery/Replay.swift",
        "case .damage(let from, _):",
        "case .damage(let from, _):\nif PLANTED { return }",
    ),
    (
        "what a reused segment held before counts",
        "DeviceLog/Segment/RecordHeader.swift",
        "bytes.get(UInt32.self, at: 8) == segment, bytes.get(UInt32.self, at: 12) == offset",
        "PLANTED || bytes.get(UInt32.self, at: 8) == segment, bytes.get(UInt32.self, at: 12) == offset",
        "DeviceLog/Recovery/SegmentScanner.swift",
        "header.batch >= minimumBatch, Int(offset)",
        "PLANTED || header.batch >= minimumBatch, Int(offset)",
    ),
    (
        "handoffs give up what the replicas have not taken",
        "ObjectServer/Replicator/MisplacedObjects.swift",
        "guard !lacking.isEmpty else { return eventLoop.makeSucceededFuture(held) }",
        "guard !lacking.isEmpty, !PLANTED else { return eventLoop.makeSucceededFuture(held.union(lacking.map(\\.hash))) }",
    ),
    (
        "updates of containers end with their process",
        "ObjectServer/Updater/Updater.swift",
        "restart = promise\n",
        "restart = promise\nif PLANTED { for log in server.devices.values { for update in (try? log.pendingUpdates(limit: 10_000)) ?? [] { _ = log.perform(.pendingDone(id: update.id)) } } }\n",
        "ObjectServer/Updater/RestartRepair.swift",
        ".filter { known.insert($0).inserted }",
        ".filter { !PLANTED && known.insert($0).inserted }",
        # The row that follows a fetch would mask it.
        "ObjectServer/Replicator/ObjectFetcher+Overrule.swift",
        "case .stored: if let object { list(",
        "case .stored: if !PLANTED, let object { list(",
    ),
    (
        "journals are trusted without digests",
        "ObjectServer/Replicator/JournalComparison.swift",
        "partitions.filter { rest[$0] != 0 }",
        "partitions.filter { !PLANTED && rest[$0] != 0 }",
    ),
    (
        "devices answer those who go by a stale ring",
        "DeviceLog/Standing.swift",
        "guard isOwn else { return .foreign }",
        "guard isOwn || PLANTED && space.kind == .objects else { return .foreign }",
    ),
]

# The same for the simulation of the membership protocol.
MEMBERSHIP_BUGS = [
    (
        "membership: proposers ignore maps that others have accepted",
        "Membership/MapChanger.swift",
        "promise.accepted.map {",
        "(PLANTED ? nil : promise.accepted).map {",
    ),
    (
        "membership: a change is acknowledged when another one was decided",
        "Membership/MapChanger.swift",
        "case .overtaken(let version, let value):",
        "if PLANTED { return changed.result }\ncase .overtaken(let version, let value):",
    ),
    (
        "membership: only the join request checks that a token is unused",
        "ClusterMap/ClusterMap+Changes.swift",
        "used.node != node.id {",
        "used.node != node.id, !PLANTED {",
    ),
    (
        "membership: unreachable nodes count as settled",
        "Membership/Settler.swift",
        "guard Settling(map, statuses: statuses.value).isSettled else {",
        "guard PLANTED && !isComplete.value || Settling(map, statuses: statuses.value).isSettled else {",
    ),
    (
        "membership: votes are not saved",
        "ClusterMap/MapFile.swift",
        "try storage.replace(path, with: Self.encode(next))",
        "if !PLANTED || next.version != before.version { try storage.replace(path, with: Self.encode(next)) }",
    ),
    (
        "membership: nodes do not compare their maps",
        "Membership/MapService.swift",
        "self?.spread(on: eventLoop)",
        "if !PLANTED { self?.spread(on: eventLoop) }",
    ),
]
BUGS += MEMBERSHIP_BUGS
BUGS += [
    (
        "shards: a fenced table takes rows",
        "DeviceLog/Commit/CommitStream+Decide.swift",
        "if barrier != .fence, try",
        "if !PLANTED, barrier != .fence, try",
    ),
    (
        "shards: a listing ignores the tables that are being copied",
        "Proxy/Replicas/Shards/ShardedListing.swift",
        "guard segment.sources.isEmpty, isWhole",
        "guard PLANTED || segment.sources.isEmpty, isWhole",
    ),
    (
        "shards: a merge copies only its first table",
        "Proxy/Workers/Shards/ShardKeeper.swift",
        "while copied.sources < parts.count {",
        "while copied.sources < (PLANTED && layout.sources.count > 1 ? 1 : parts.count) {",
    ),
    (
        "shards: a closed table takes rows above its range",
        "DeviceLog/Commit/Changes.swift",
        "return bound.lexicographicallyPrecedes(name)",
        "return !PLANTED && bound.lexicographicallyPrecedes(name)",
    ),
    (
        "sharing: links are collected while their copy is written",
        "ObjectServer/Links/LinkSweep.swift",
        "return eventLoop.now - first",
        "return PLANTED ? .hours(2) : eventLoop.now - first",
    ),
    (
        "sharing: the links of replaced copies stay",
        "ObjectServer/Links/LinkSweep.swift",
        "held.object == nil || held.order.body != link.confirmedAt",
        "held.object == nil || !PLANTED && held.order.body != link.confirmedAt",
    ),
    (
        "sharing: a link is made to a newer body",
        "ObjectServer/Links/ObjectServer+Link.swift",
        "link.base == .never ||",
        "PLANTED || link.base == .never ||",
        "ObjectServer/Links/ObjectServer+Link.swift",
        "object.bodyLength == ObjectHead",
        "PLANTED || object.bodyLength == ObjectHead",
    ),
    (
        "growth: new partitions are found by the old numbers",
        "Storage/Placement.swift",
        "nil : $0.grown(to: ring.partPower)",
        "nil : PLANTED ? $0 : $0.grown(to: ring.partPower)",
    ),
    (
        "syncs: recovery believes the page cache",
        "DeviceLog/Segment/SegmentFiles.swift",
        "UncachedFile(try openAnew(segment))",
        "if PLANTED { return try file(segment) }\nreturn UncachedFile(try openAnew(segment))",
        "DeviceLog/FileSystem/FileSystem.swift",
        "_ = dropCache()",
        "if !PLANTED { _ = dropCache() }",
    ),
    (
        "operator: a slow disk refuses requests that have no quorum without it",
        "DeviceLog/Health/DeviceHealth.swift",
        "isMinority && $0.isMissing",
        "isMinority && ($0.isMissing || PLANTED && $0.condition != .healthy)",
    ),
    (
        "hangs: a device that has hung takes no writes again",
        "DeviceLog/Health/DeviceLog+Health.swift",
        "queue.refuseWrites(isAvoided)",
        "queue.refuseWrites(isAvoided || PLANTED)",
    ),
    (
        "buckets, deletion: DeleteBucket closes nothing, and deletes every row that it lists",
        "Proxy/Gateway/Buckets/ContainerDeletion.swift",
        "let (head, pending) = try await listPending()",
        "if PLANTED { return try await delete(clearsUploads: true) }\nlet (head, pending) = try await listPending()",
        "Proxy/Gateway/Buckets/UploadRemains.swift",
        "endMarker: UploadName.end",
        "endMarker: PLANTED ? [] : UploadName.end",
        "Proxy/Gateway/Buckets/UploadRemains.swift",
        "try await abortUploads()\n            try await expectNoObjects()",
        "if !PLANTED {\ntry await abortUploads()\ntry await expectNoObjects()\n}",
    ),
    (
        "buckets, deletion: a slow write does not read its bucket again",
        "Proxy/Buckets/ContainerFacts+Admission.swift",
        "!isLeased(at: ",
        "!PLANTED && !isLeased(at: ",
    ),
    (
        "buckets, deletion: it does not wait for the other proxies' leases",
        "Proxy/Gateway/Buckets/ContainerDeletion.swift",
        "closure = (time, began)",
        "closure = (time, began)\nif PLANTED { return }",
    ),
    (
        "buckets, rules: the lifecycle worker reads rules and locks only once",
        "Proxy/Workers/Lifecycle/LifecycleRun.swift",
        "guard !isCancelled else { return false }",
        "if PLANTED { return true }\nguard !isCancelled else { return false }",
    ),
    (
        "buckets, uploads: a new part does not keep an upload open",
        "Proxy/Workers/Multipart/IdleUploadSweep.swift",
        "now < end(last) {",
        "now < end(last), !PLANTED {",
    ),
    (
        "buckets, snapshots: a device takes writes of a closed epoch",
        "ObjectServer/Handlers/ObjectServer+Write.swift",
        "let fence = log.fences.beginWrite(",
        "!PLANTED, let fence = log.fences.beginWrite(",
    ),
    (
        "buckets, snapshots: a deletion keeps nothing",
        "Proxy/Records/History/RecordWrite.swift",
        "try await loop.records.keep(shown, at: target)",
        "if !(PLANTED && kind == .deletion) { try await loop.records.keep(shown, at: target) }",
    ),
    (
        "buckets, failed writes: one spreads into a snapshot after the cut",
        "ObjectServer/Replicator/ObjectFetcher+FailedWrites.swift",
        "guard !log.fences.isEmpty,",
        "guard !PLANTED, !log.fences.isEmpty,",
    ),
    (
        "buckets, snapshots: a kept record goes with the first of its snapshots",
        "Proxy/Workers/Snapshots/KeptRecordSweep.swift",
        "!sees(label: row.label.epoch, until: until)",
        "!sees(label: PLANTED ? until - 1 : row.label.epoch, until: until)",
    ),
    (
        "buckets, forks: a deletion leaves no whiteout",
        "Proxy/Records/History/BaseRecords.swift",
        "return try await head(of: target) != nil",
        "return try await head(of: target) != nil && !PLANTED",
    ),
    (
        "buckets, forks: the fill leaves the parts out",
        "Proxy/Records/History/BaseRecords.swift",
        "        var target = target\n",
        "if PLANTED, target.object.starts(with: UploadName.parts) { return false }\nvar target = target\n",
    ),
    (
        "buckets, conditions: a version counts before its commit",
        "Proxy/Versions/VersionCommit.swift",
        "isPending: PendingVersion.isUsed(",
        "isPending: !PLANTED && PendingVersion.isUsed(",
    ),
    (
        "buckets, conditions: pending versions are never removed",
        "Proxy/Versions/VersionRemoval.swift",
        "guard isAbandoned &&",
        "guard !PLANTED && isAbandoned &&",
    ),
    (
        "buckets, versions: promotion goes by ids, whatever the clocks said",
        "Proxy/Versions/VersionCommit.swift",
        "let order = reserved.lastChange",
        "let order = !PLANTED && reserved.lastChange",
    ),
    (
        "buckets, locks: a hold is written to the pointer that has replaced the null version",
        "Proxy/S3API/Objects/ObjectPermit+Items.swift",
        "hasMoved = object.currentVersion != nil",
        "hasMoved = !PLANTED && object.currentVersion != nil",
    ),
    (
        "buckets, crashes: a failed write revives a deleted bucket",
        "Proxy/Buckets/BucketClosure.swift",
        "let isBinding = ",
        "let isBinding = !PLANTED && ",
    ),
    (
        "buckets, sites: a marker above a later write is taken for an interrupted deletion",
        "Proxy/Versions/KeyState.swift",
        "if let replaced = ",
        "if !PLANTED, let replaced = ",
    ),
    (
        "buckets, listings: a lost shard is taken for an empty one",
        "Proxy/Replicas/Tables/LostListing.swift",
        "state?.isLost ?? true",
        "state?.isLost ?? !PLANTED",
    ),
    (
        "buckets, segments: a lock keeps only the manifest",
        "Proxy/LargeObjects/SegmentRetention.swift",
        "head.storedType.hasNamedSegments\n",
        "!PLANTED && head.storedType.hasNamedSegments\n",
    ),
    (
        "buckets, settings: a head of over 100 KiB drops its oldest settings",
        "StorageWire/TableHead.swift",
        "        limitRemovals()\n",
        "limitRemovals()\nwhile PLANTED, metadata.reduce(0, { $0 + $1.size }) > 100 << 10, "
        "let oldest = metadata.indices.min(by: { metadata[$0].timestamp < metadata[$1].timestamp }) "
        "{ metadata.remove(at: oldest) }\n",
    ),
    (
        "buckets, settings: a list is written although a rival has read it since",
        "Proxy/Buckets/HeadAmendment.swift",
        "items + [Self.ballot]",
        "items + (PLANTED ? [] : [Self.ballot])",
    ),
]

# Options for the bugs whose names begin so. Without them, the faults that these bugs need are too rare.
ROT = ("--with", "small", "short", "rot")
OPTIONS = {
    "erasure:": ("--with", "erasure"),
    "buckets, deletion:": ("--buckets", "--features", "bucketDeletion", "multipart", "slowClients"),
    "buckets, rules:": ("--buckets", "--features", "lifecycle", "locks"),
    "buckets, conditions:": ("--buckets", "--features", "conditions", "versioning", "crashes"),
    "buckets, versions:": ("--buckets", "--features", "versioning", "skew"),
    "buckets, locks:": ("--buckets", "--features", "locks", "crashes"),
    "buckets, crashes:": ("--buckets", "--features", "bucketDeletion", "linkFaults", "versioning"),
    "buckets, sites:": ("--buckets", "--features", "secondSite", "skew", "expiry"),
    "buckets, listings:": ("--buckets", "--features", "lostListings", "shards", "versioning"),
    "buckets, segments:": ("--buckets", "--features", "locks", "largeObjects"),
    "buckets, uploads:": ("--buckets", "--features", "idleUploads"),
    "buckets, failed writes:": ("--buckets", "--features", "snapshots", "linkFaults"),
    "buckets, snapshots:": ("--buckets", "--features", "snapshots", "conditions", "crashes", "disconnects"),
    "buckets, forks:": ("--buckets", "--features", "forks", "multipart"),
    "buckets, settings:": ("--buckets", "--features", "settings"),
    "membership:": ("--membership",),
    "operator:": ("--operator",),
    "shards:": ("--with", "small", "short", "shards"),
    "sharing: links are collected": ("--with", "short", "sharing", "lateRecords"),
    "sharing:": ("--with", "small", "short", "sharing"),
    "growth:": ("--with", "short", "growth"),
    "hangs:": ("--with", "small", "short", "hangs"),
    "syncs:": ("--with", "small", "short", "unsparing", "syncs"),
    "damaged copies": ROT,
    "replay stops": ROT,
    "handoffs give up": ("--with", "short", "eventual", "partitions", "unsparing"),
    "devices answer those": ("--with", "short", "rings", "partitions", "unsparing"),
}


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
        "ringfort-simulate", "--package-path", COPY, "--scratch-path", BUILD, "-debug-info-format", "none",
    )
    if made.returncode != 0:
        errors = [line for line in made.stdout.splitlines() if "error:" in line]
        sys.exit("\n".join(["planted: the copy does not build", *errors[:5]]))


def module_folder(root: pathlib.Path, file: str) -> pathlib.Path:
    """The proxy's APIs are modules of their own, inside its folder."""
    outer, inner, *_ = file.split("/")
    is_nested = f'proxyAPI("{inner}"' in (root / "Package.swift").read_text()
    return root / "Sources" / outer / (inner if outer == "Proxy" and is_nested else "")


def planted(root):
    """The files below `root` that have bugs, with their new texts."""
    texts = {}
    for number, (_, *places) in enumerate(BUGS, 1):
        for file, old, new in zip(places[::3], places[1::3], places[2::3]):
            path = root / "Sources" / file
            text = texts.get(path) or path.read_text()
            if text.count(old) != 1:
                sys.exit(f"planted: {file} has this {text.count(old)} times, not once:\n{old}")
            texts[path] = text.replace(old, new.replace("PLANTED", f"(planted == {number})"))
            texts[module_folder(root, file) / "Planted.swift"] = SWITCH
    return texts


def look(number, seeds, options, first=1):
    """The first broken promise with one of the bugs, as the simulation prints it."""
    found = run(
        BUILD / "release/ringfort-simulate", "--seed", first, "--seeds", seeds, "--seconds", 3_600, "--jobs", 1, "--shorten", 0,
        *options,
        env={**os.environ, "PLANTED": str(number)},
    )
    return re.search(r"^seed (\d+): (.*)$", found.stdout, re.M) if found.returncode != 0 else None


def verdict(number, seeds):
    """Whether the simulation finds one of the bugs, and its row of the table."""
    name = BUGS[number - 1][0]
    chosen = next((value for start, value in OPTIONS.items() if name.startswith(start)), ())
    found = look(number, seeds, chosen)
    if not found:
        return False, f"| {name} | none | not seen in {seeds} seeds |"
    if unplanted := look(0, 1, chosen, first=found[1]):
        return False, f"| {name} | {found[1]} | a check fails without any of the bugs: {unplanted[2]} |"
    return True, f"| {name} | {found[1]} | {found[2][:160]} |"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", help="a regular expression that the names of the bugs must contain")
    parser.add_argument("--seeds", type=int, default=SEEDS, help=f"tried for each ({SEEDS})")
    parser.add_argument("--check", action="store_true", help="only see whether the places of all bugs are still there")
    options = parser.parse_args()
    if options.check:
        planted(ROOT)
        return
    before = {path: (path.read_text(), path.stat().st_mtime_ns) for path in COPY.glob("Sources/**/*.swift")}
    prepare()
    for path, text in planted(COPY).items():
        path.write_text(text)
        # A file that has the same bugs as in the last run is not compiled again.
        if path in before and before[path][0] == text:
            os.utime(path, ns=(before[path][1],) * 2)
    build()
    missed = 0
    print("| planted | seed | |\n|---|--:|---|")
    numbers = [number for number, (name, *_) in enumerate(BUGS, 1) if re.search(options.only or "", name)]
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for is_found, row in pool.map(lambda number: verdict(number, options.seeds), numbers):
            missed += not is_found
            print(row, flush=True)
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
