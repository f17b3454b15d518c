import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Where the next comparison of two devices begins in their journals. It only saves work, and need not be right.
struct ComparisonCursor {
    static let maxDiffering = 4096

    var own: UInt64?
    var other: UInt64?
    /// The keys that differed at those positions, and may do so still without a further change.
    var differing: [PathHash] = []
}

/// Finds the keys in which some partitions of two devices differ from their journals, without walking their indexes.
///
/// The journals only suggest keys. A partition counts as compared if its two digests are equal once the versions of
/// those keys are taken out. All steps refer to the positions of the digests, so later writes do not disturb them.
/// Unchecked: bound to its event loop.
final class JournalComparison: @unchecked Sendable {
    /// One of the two devices.
    struct Side: Sendable {
        /// One for each partition, at the end of `changes`.
        var digests: [UInt64]
        var changes: Range<UInt64>
    }

    struct Outcome {
        /// In the order of their hashes, without those of the unexplained partitions.
        var own: [ReplicaVersion]
        var other: [ReplicaVersion]
        /// Partitions that also differ in other keys.
        var unexplained: [UInt32]
    }

    private let own: Side
    private let other: Side
    private let otherDevice: UInt16
    private let policy: UInt8
    private let partPower: Int
    private let partitions: [UInt32]
    private let log: DeviceLog
    private let node: any StorageNode
    private let eventLoop: any EventLoop
    private var ownVersions: [ReplicaVersion] = []
    private var otherVersions: [ReplicaVersion] = []
    private(set) var comparedKeys = 0

    private static let timeout = TimeAmount.seconds(30)

    /// - Parameter partitions: in ascending order.
    init(
        own: Side, other: Side, on otherDevice: UInt16, _ node: any StorageNode, policy: UInt8, partPower: Int,
        partitions: [UInt32], log: DeviceLog, eventLoop: any EventLoop
    ) {
        self.own = own
        self.other = other
        self.otherDevice = otherDevice
        self.policy = policy
        self.partPower = partPower
        self.partitions = partitions
        self.log = log
        self.node = node
        self.eventLoop = eventLoop
    }

    /// On the event loop. Fails if the other device does not reply.
    ///
    /// - Parameter known: keys that are compared whether they have changed or not.
    func run(including known: [PathHash]) -> EventLoopFuture<Outcome> {
        let sketched = log.workers.run(on: eventLoop) { [log, own, query = query(.sketch(own.changes, cells: []))] in
            let changes = try ChangedKeys(log, query, in: own.changes)
            return (changes, changes.sketch(cells: min(max(changes.count, 1), JournalQuery.maxCells)))
        }
        return sketched.flatMap { [self] changes, cells in
            ask(query(.sketch(other.changes, cells: cells))).flatMapThrowing { [self] reply -> [PathHash] in
                guard case .changedKeys(let differing, let hashes) = reply else { throw StorageFailure(.malformed) }
                let all = Set(changes.hashes(in: differing, of: cells.count) + hashes + known)
                let wanted = Set(partitions)
                return all.filter { wanted.contains(partition(of: $0)) }.sorted()
            }
        }.flatMap { [self] hashes in lookUp(hashes[...]) }.map { [self] in outcome() }
    }

    private func lookUp(_ hashes: ArraySlice<PathHash>) -> EventLoopFuture<Void> {
        guard !hashes.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
        let page = Array(hashes.prefix(JournalQuery.maxLookups))
        comparedKeys += page.count
        let found = log.workers.run(on: eventLoop) { [log, policy, own] in
            try DeviceJournal(log).replicaVersions(policy: policy, of: page, at: own.changes.upperBound)
        }
        let asked = ask(query(.lookUp(page, position: other.changes.upperBound)))
        return asked.and(found).flatMap { [self] reply, versions in
            guard case .versions(let theirs) = reply else {
                return eventLoop.makeFailedFuture(StorageFailure(.malformed))
            }
            ownVersions += versions
            otherVersions += theirs.versions
            return lookUp(hashes.dropFirst(page.count))
        }
    }

    private func outcome() -> Outcome {
        var rest = Dictionary(uniqueKeysWithValues: zip(partitions, zip(own.digests, other.digests).map { $0 ^ $1 }))
        for version in ownVersions + otherVersions {
            rest[partition(of: version.hash), default: 0] ^= DeviceJournal.digest(
                version.hash, timestamp: version.timestamp.rawValue, kind: ObjectVersion.Kind(version.kind))
        }
        func isExplained(_ version: ReplicaVersion) -> Bool { rest[partition(of: version.hash)] == 0 }
        return Outcome(
            own: ownVersions.filter(isExplained), other: otherVersions.filter(isExplained),
            unexplained: partitions.filter { rest[$0] != 0 })
    }

    private func partition(of hash: PathHash) -> UInt32 { UInt32(hash.partition(partPower: partPower)) }

    private func query(_ step: JournalQuery.Step) -> JournalQuery {
        JournalQuery(
            device: otherDevice, policy: policy, partPower: UInt8(partPower), partitions: partitions, step: step)
    }

    private func ask(_ query: JournalQuery) -> EventLoopFuture<ReplicationReply> {
        node.ask(.replication(.journal(query)), within: Self.timeout, on: eventLoop).flatMapThrowing { reply in
            guard case .replication(let reply) = reply else { throw StorageFailure(.unreachable) }
            return reply
        }
    }
}

/// The keys of some partitions that a stretch of a journal has changed, with the digests of their last versions.
private struct ChangedKeys: Sendable {
    private var digests: [PathHash: UInt64] = [:]

    /// Fails if the stretch has fallen off the journal.
    init(_ log: DeviceLog, _ query: JournalQuery, in positions: Range<UInt64>) throws(StorageFailure) {
        guard let entries = DeviceJournal(log).entries(in: positions) else { throw .fellOffJournal }
        let (partitions, partPower) = (Set(query.partitions), Int(query.partPower))
        guard let lowest = query.partitions.first, let highest = query.partitions.last else { return }
        var found: [PathHash: UInt64] = [:]
        entries.forEach { entry in
            let partition = UInt32(entry.hash.partition(partPower: partPower))
            guard entry.policy == query.policy, partition >= lowest, partition <= highest,
                partitions.contains(partition)
            else { return }
            found[entry.hash] = DeviceJournal.digest(entry.hash, timestamp: entry.timestamp, kind: entry.kind)
        }
        digests = found
    }

    var count: Int { digests.count }

    /// The XOR of the digests in each cell. A change that both devices have made leaves its cell equal.
    func sketch(cells count: Int) -> [UInt64] {
        var cells = [UInt64](repeating: 0, count: count)
        for (hash, digest) in digests { cells[Int(Self.cell(of: hash, among: count))] ^= digest }
        return cells
    }

    /// In ascending order.
    func hashes(in cells: [UInt32], of count: Int) -> [PathHash] {
        let cells = Set(cells)
        return digests.keys.filter { cells.contains(Self.cell(of: $0, among: count)) }.sorted()
    }

    /// Both halves count, because links and fragments share the first with their objects.
    private static func cell(of hash: PathHash, among count: Int) -> UInt32 {
        UInt32((hash.high ^ hash.low) % UInt64(count))
    }
}

extension JournalQuery {
    /// What a device replies. Blocks.
    func reply(from log: DeviceLog) throws -> ReplicationReply {
        let journal = DeviceJournal(log)
        switch step {
        case .open(let reader, let cursor):
            let reader = JournalReader.peer(space: policy, device: reader)
            return .opened(
                try journal.open(for: reader, from: cursor, policy: policy, partPower: Int(partPower), partitions))
        case .sketch(let positions, let theirs):
            guard !theirs.isEmpty else { throw StorageFailure(.malformed, "a sketch without cells") }
            let changes = try ChangedKeys(log, self, in: positions)
            let own = changes.sketch(cells: theirs.count)
            let differing = own.indices.filter { own[$0] != theirs[$0] }.map { UInt32($0) }
            // The partitions of the keys that are left out stay unexplained.
            let hashes = changes.hashes(in: differing, of: own.count).prefix(Self.maxChangedKeys)
            return .changedKeys(cells: differing, Array(hashes))
        case .lookUp(let hashes, let position):
            let versions = try journal.replicaVersions(policy: policy, of: hashes, at: position)
            return .versions(VersionPage(versions: versions, isWhole: true))
        }
    }
}

extension DeviceJournal {
    /// Begins a comparison. Blocks.
    func open(
        for reader: JournalReader, from cursor: UInt64?, policy: UInt8, partPower: Int, _ partitions: [UInt32]
    ) throws -> JournalDigests {
        let start = hold(for: reader, from: cursor)
        let (digests, position) = try self.digests(policy: policy, partPower: partPower, partitions: partitions)
        return JournalDigests(digests: digests, position: position, start: start)
    }

    /// Leaves out what was absent. Blocks.
    fileprivate func replicaVersions(
        policy: UInt8, of hashes: [PathHash], at position: UInt64
    ) throws -> [ReplicaVersion] {
        guard let found = try versions(policy: policy, of: hashes, at: position) else {
            throw StorageFailure.fellOffJournal
        }
        return zip(hashes, found).compactMap { hash, version in
            ReplicaVersion.Kind(version.kind).map {
                ReplicaVersion(hash: hash, timestamp: Timestamp(rawValue: version.timestamp), kind: $0)
            }
        }
    }
}

extension StorageFailure {
    fileprivate static var fellOffJournal: Self { Self(.busy, "the journal does not have these changes") }
}

extension ObjectVersion.Kind {
    fileprivate init(_ kind: ReplicaVersion.Kind) {
        switch kind {
        case .live: self = .live
        case .tombstone: self = .tombstone
        case .quarantined: self = .quarantined
        }
    }
}
