import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire

/// A comparison of some partitions of one device with those of another: digests first, then keys and versions where they differ.
///
/// With a cursor it first tries the keys that the journals suggest, and walks only the partitions that those do not explain.
/// Unchecked: bound to its event loop.
final class PairComparison: @unchecked Sendable {
    let own: UInt16
    let other: UInt16
    let policy: UInt8
    private let partPower: Int
    /// Whether the own device took the place of the other.
    private let isSuccessor: Bool
    private let log: DeviceLog
    private let node: any StorageNode
    private let eventLoop: any EventLoop
    /// Brings what is newer there; its future says what of it did not come.
    private let bring: ([ReplicaVersion]) -> EventLoopFuture<[PathHash]>
    private(set) var differingPartitions = 0
    /// Partitions of which both had the same.
    private(set) var alike: [UInt32] = []
    /// Partitions of which something newer may still be there: they could not be compared, or not everything could be brought.
    private(set) var unsettled: Set<UInt32> = []
    /// Own damaged copies, before anything was brought in their place.
    private(set) var damaged: Set<PathHash> = []
    private(set) var comparedKeys = 0
    /// `nil` if the journals are not used.
    private let cursor: ComparisonCursor?
    /// The positions of the first digests, and what has differed; `nil` once some differences are unknown.
    private var reached: ComparisonCursor? = ComparisonCursor()

    /// Where the next comparison begins.
    var nextCursor: ComparisonCursor? { reached?.own == nil ? cursor : reached }

    private static let timeout = TimeAmount.seconds(30)
    private static let partitionsPerQuery = 4096
    /// Partitions that differ whose keys are asked for together, and such groups at once: one is written while the next is asked for.
    private static let partitionsPerGroup = 256
    private static let width = 2
    /// Versions that each is asked for at once.
    private let page: Int

    init(
        own: UInt16, other: UInt16, policy: UInt8, partPower: Int, isSuccessor: Bool, log: DeviceLog,
        node: any StorageNode, cursor: ComparisonCursor? = nil, page: Int = VersionQuery.maximumLimit,
        on eventLoop: any EventLoop,
        bring: @escaping ([ReplicaVersion]) -> EventLoopFuture<[PathHash]>
    ) {
        self.own = own
        self.other = other
        self.policy = policy
        self.partPower = partPower
        self.isSuccessor = isSuccessor
        self.log = log
        self.node = node
        self.cursor = isSuccessor ? nil : cursor
        self.page = page
        self.eventLoop = eventLoop
        self.bring = bring
    }

    /// On the event loop; never fails.
    func run(_ partitions: [UInt32]) -> EventLoopFuture<Void> {
        let parts = partitions.parts(of: Self.partitionsPerQuery)
        return BoundedTasks.run(parts.count, width: 1, on: eventLoop) { [self] in compareDigests(parts[$0]) }
    }

    private func compareDigests(_ partitions: [UInt32]) -> EventLoopFuture<Void> {
        digests(of: partitions).flatMap { [self] own, theirs in
            guard theirs.digests.count == own.digests.count else { return fail(partitions) }
            if cursor != nil, reached != nil, reached?.own == nil {
                reached = ComparisonCursor(own: own.position, other: theirs.position)
            }
            let differing = partitions.indices.filter { own.digests[$0] != theirs.digests[$0] }
            differingPartitions += differing.count
            alike += partitions.indices.filter { own.digests[$0] == theirs.digests[$0] }.map { partitions[$0] }
            let groups = differing.parts(of: Self.partitionsPerGroup)
            return BoundedTasks.run(groups.count, width: Self.width, on: eventLoop) { [self] in
                compareChanges(groups[$0], of: partitions, own, theirs).flatMap { [self] unexplained in
                    guard !unexplained.isEmpty else { return eventLoop.makeSucceededVoidFuture() }
                    return compareVersions(unexplained, from: PathHash(high: 0, low: 0))
                }
            }
        }.flatMapError { [self] _ in fail(partitions) }
    }

    /// Of the own device and the other one. Without a cursor they name no changes.
    private func digests(of partitions: [UInt32]) -> EventLoopFuture<(JournalDigests, JournalDigests)> {
        let query = DigestQuery(
            device: other, policy: policy, partPower: UInt8(partPower), partitions: partitions,
            mustBeForeign: isSuccessor)
        let opening = cursor.map {
            JournalQuery(
                device: other, policy: policy, partPower: query.partPower, partitions: partitions,
                step: .open(reader: own, cursor: $0.other))
        }
        let request = opening.map(ReplicationRequest.journal) ?? .digests(query)
        let asked = node.ask(.replication(request), within: Self.timeout, on: eventLoop).flatMapThrowing { reply in
            switch reply {
            case .replication(.opened(let opened)): return opened
            case .replication(.digests(let digests)): return JournalDigests(digests: digests, position: 0, start: nil)
            default: throw StorageFailure(.unreachable)
            }
        }
        let counted = log.workers.run(on: eventLoop) { [log, cursor] in
            guard let cursor else { return JournalDigests(digests: try log.digests(query), position: 0, start: nil) }
            return try DeviceJournal(log).open(
                for: .comparison(space: query.policy, with: query.device), from: cursor.own, policy: query.policy,
                partPower: Int(query.partPower), partitions)
        }
        return counted.and(asked)
    }

    /// Compares what has changed in the partitions at these indices, and returns those that have to be walked.
    private func compareChanges(
        _ indices: [Int], of all: [UInt32], _ ours: JournalDigests, _ theirs: JournalDigests
    ) -> EventLoopFuture<[UInt32]> {
        let partitions = indices.map { all[$0] }
        guard let cursor, let ownChanges = ours.changes, let otherChanges = theirs.changes else {
            return eventLoop.makeSucceededFuture(partitions)
        }
        let comparison = JournalComparison(
            own: JournalComparison.Side(digests: indices.map { ours.digests[$0] }, changes: ownChanges),
            other: JournalComparison.Side(digests: indices.map { theirs.digests[$0] }, changes: otherChanges),
            on: other, node, policy: policy, partPower: partPower, partitions: partitions, log: log,
            eventLoop: eventLoop)
        return comparison.run(including: cursor.differing).flatMap { [self] outcome in
            comparedKeys += comparison.comparedKeys
            return compare(outcome.own, outcome.other).map { outcome.unexplained }
        }.recover { _ in partitions }
    }

    /// A page of both, as far as both reach; the next one when what is newer there has come.
    private func compareVersions(_ partitions: [UInt32], from first: PathHash) -> EventLoopFuture<Void> {
        var query = VersionQuery(
            device: other, policy: policy, partPower: partPower, partitions: partitions, first: first,
            limit: page)
        let asked = node.ask(.replication(.versions(query)), within: Self.timeout, on: eventLoop)
        query.device = own
        let walked = log.workers.run(on: eventLoop) { [log, query] in try log.versions(query) }
        return asked.and(walked).flatMap { [self] reply, own in
            guard case .replication(.versions(let theirs)) = reply, theirs.isWhole || !theirs.versions.isEmpty else {
                return fail(partitions)
            }
            let last = [own, theirs].compactMap(\.last).min()
            let (ours, others) = (own.through(last), theirs.through(last))
            comparedKeys += max(ours.count, others.count)
            return compare(ours, others).flatMap { [self] in
                guard let next = last?.successor else { return eventLoop.makeSucceededVoidFuture() }
                return compareVersions(partitions, from: next)
            }
        }.flatMapError { [self] _ in fail(partitions) }
    }

    private func fail(_ partitions: [UInt32]) -> EventLoopFuture<Void> {
        unsettled.formUnion(partitions)
        reached = nil
        return eventLoop.makeSucceededVoidFuture()
    }

    private func compare(_ own: [ReplicaVersion], _ theirs: [ReplicaVersion]) -> EventLoopFuture<Void> {
        let difference = VersionDifference(own: own, other: theirs)
        damaged.formUnion(difference.damaged)
        reached?.differing += difference.differing
        if reached?.differing.count ?? 0 > ComparisonCursor.maxDiffering { reached = nil }
        return bring(difference.wanted).map { [self] missing in
            let hashes = difference.unreadable + missing
            unsettled.formUnion(hashes.map { UInt32($0.partition(partPower: partPower)) })
        }
    }
}

extension VersionPage {
    /// Up to which hash it says everything; nil: to the end.
    fileprivate var last: PathHash? { isWhole ? nil : versions.last?.hash }

    fileprivate func through(_ last: PathHash?) -> [ReplicaVersion] {
        guard let last else { return versions }
        return Array(versions.prefix { !(last < $0.hash) })
    }
}

extension Array {
    /// Its elements in arrays of `size` each, the last of what is left.
    func parts(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0..<Swift.min($0 + size, count)]) }
    }
}
