import Daemon
import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Gives what a device has and should not have to the devices that it belongs to, and then gives it up: what was written to a handoff, and
/// what a change of the ring moved.
///
/// Unchecked: bound to its event loop.
final class MisplacedObjects: @unchecked Sendable {
    private let device: UInt16
    private let policy: UInt8
    private let ring: Ring
    private let log: DeviceLog
    private let server: ObjectServer
    private let fetcher: ObjectFetcher
    private let control: WorkerControl
    private let eventLoop: any EventLoop
    /// Objects that all their primaries have, and that are gone from here.
    private(set) var evicted = 0
    /// Objects that are still here: at first all, at the end those that at least one primary did not take.
    private(set) var left: Int64 = 0
    /// Of what was found at first.
    private var found = StoredAmount()
    /// Damaged copies for which a primary has nothing as new.
    private(set) var irreplaceable: Set<PathHash> = []
    /// Whether everything was looked at.
    private(set) var isComplete = true
    /// Told whenever some are gone.
    private let progress: (MisplacedObjects) -> Void

    private static let timeout = TimeAmount.seconds(60)
    private static let page = FetchObjects.maximumHashes
    /// While clients are at work.
    private static let smallPage = 256
    /// Partitions that are given away together, and such groups at once.
    private static let partitionsPerGroup = 64
    private static let width = 2

    init(
        device: UInt16, policy: UInt8, ring: Ring, log: DeviceLog, server: ObjectServer, fetcher: ObjectFetcher,
        control: WorkerControl, on eventLoop: any EventLoop,
        progress: @escaping (MisplacedObjects) -> Void
    ) {
        self.device = device
        self.policy = policy
        self.ring = ring
        self.log = log
        self.server = server
        self.fetcher = fetcher
        self.control = control
        self.eventLoop = eventLoop
        self.progress = progress
    }

    /// Of those that are left, each as large as all were in the mean.
    var leftBytes: Int64 {
        found.objects == 0 ? 0 : Int64(Double(found.bytes) * min(1, Double(left) / Double(found.objects)))
    }

    /// On the event loop; never fails.
    func run() -> EventLoopFuture<Void> {
        let found = log.workers.run(on: eventLoop) { [log, ring, device, policy] in
            let foreign = (0..<ring.partitionCount).filter { !ring.primaries(of: $0).contains(Int(device)) }
            let digests = try log.digests(
                policy: policy, partPower: ring.partPower, partitions: foreign.map { UInt32($0) })
            let partitions = zip(foreign, digests).filter { $0.1 != 0 }.map(\.0)
            let amount = try log.amount(
                policy: policy, partPower: ring.partPower, partitions: partitions.map { UInt32($0) })
            return (partitions, amount)
        }
        return found.assumeIsolated().flatMap { [self] partitions, amount in
            self.found = amount
            left = amount.objects
            progress(self)
            let groups = partitions.map { UInt32($0) }.parts(of: Self.partitionsPerGroup)
            return BoundedTasks.run(groups.count, width: Self.width, on: eventLoop, pause: control.timeToNextStep) {
                [self] in
                give(groups[$0], from: PathHash(high: 0, low: 0)).assumeIsolated().flatMapError { [self] _ in
                    incomplete()
                }.nonisolated()
            }
        }.flatMapError { [self] _ in incomplete() }.nonisolated()
    }

    private func incomplete() -> EventLoopFuture<Void> {
        isComplete = false
        return eventLoop.makeSucceededVoidFuture()
    }

    private func give(_ partitions: [UInt32], from first: PathHash) -> EventLoopFuture<Void> {
        if let time = control.timeToNextStep() {
            return eventLoop.scheduleTask(in: time) {}.futureResult.flatMap { [self] in give(partitions, from: first) }
        }
        let query = VersionQuery(
            device: device, policy: policy, partPower: ring.partPower, partitions: partitions, first: first,
            limit: log.scheduler.isShared(.repair) ? Self.smallPage : Self.page)
        return log.workers.run(on: eventLoop) { [log] in try log.versions(query) }.flatMap { [self] page in
            give(page.versions).map { page }
        }.flatMap { [self] page in
            guard !page.isWhole, let next = page.versions.last?.hash.successor else {
                return eventLoop.makeSucceededVoidFuture()
            }
            return give(partitions, from: next)
        }
    }

    /// To each of their primaries in turn: the second may fetch while the first is done already, but one answer at a time is enough to keep
    /// a node busy. Those that all have are given up.
    private func give(_ versions: [ReplicaVersion]) -> EventLoopFuture<Void> {
        var wanting: [UInt16: [ReplicaVersion]] = [:]
        for version in versions {
            for primary in ring.primaries(of: version.hash).deviceIDs { wanting[primary, default: []].append(version) }
        }
        var missing = eventLoop.makeSucceededFuture(Set<PathHash>())
        for (primary, wanted) in wanting.sorted(by: { $0.key < $1.key }) {
            missing = missing.flatMap { [self] missing in
                // What one did not take stays, and is offered to all with the next pass.
                let offered = wanted.filter { !missing.contains($0.hash) }
                return give(offered, to: primary).map { held in
                    missing.union(offered.map(\.hash).filter { !held.contains($0) })
                }
            }
        }
        return missing.flatMap { [self] missing in
            let given = versions.filter { !missing.contains($0.hash) }
            _ = control.step(Int64(given.count))
            return evict(given)
        }
    }

    /// Those that the primary has in the end.
    private func give(_ versions: [ReplicaVersion], to primary: UInt16) -> EventLoopFuture<Set<PathHash>> {
        guard let node = server.nodes.node(ofDevice: primary), !versions.isEmpty else {
            return eventLoop.makeSucceededFuture([])
        }
        return theirs(among: versions, of: primary, on: node).flatMap { [self] theirs in
            guard let theirs else { return eventLoop.makeSucceededFuture([]) }
            return give(versions, to: primary, on: node, that: theirs)
        }
    }

    /// - Parameter versions: at least one, in the order of their hashes.
    private func theirs(
        among versions: [ReplicaVersion], of primary: UInt16, on node: any StorageNode
    ) -> EventLoopFuture<[PathHash: ReplicaVersion]?> {
        let partitions = Set(versions.map { UInt32(ring.partition(of: $0.hash)) }).sorted()
        let query = VersionQuery(
            device: primary, policy: policy, partPower: ring.partPower, partitions: partitions, first: versions[0].hash,
            // Usually it has little else in these partitions.
            limit: versions.count * 2)
        return theirs(query, through: versions[versions.count - 1].hash, on: node)
    }

    /// What a primary has; nil when it did not say.
    private func theirs(
        _ query: VersionQuery, through last: PathHash, on node: any StorageNode
    ) -> EventLoopFuture<[PathHash: ReplicaVersion]?> {
        node.ask(.replication(.versions(query)), within: Self.timeout, on: eventLoop).flatMap { [self] reply in
            guard case .replication(.versions(let page)) = reply else { return eventLoop.makeSucceededFuture(nil) }
            let known = Dictionary(page.versions.map { ($0.hash, $0) }) { first, _ in first }
            guard !page.isWhole, let end = page.versions.last?.hash, end < last, let next = end.successor else {
                return eventLoop.makeSucceededFuture(known)
            }
            var rest = query
            rest.first = next
            return theirs(rest, through: last, on: node).map { rest in
                rest.map { known.merging($0) { first, _ in first } }
            }
        }
    }

    private func give(
        _ versions: [ReplicaVersion], to primary: UInt16, on node: any StorageNode,
        that theirs: [PathHash: ReplicaVersion]
    ) -> EventLoopFuture<Set<PathHash>> {
        let isLacking = versions.map { own in
            guard let other = theirs[own.hash], other.kind != .quarantined else { return true }
            // Only the primary knows whether its fragment has the right index.
            if Fragment.isSpace(policy), own.kind == .live, other.kind == .live { return true }
            return VersionDifference.isBetter(own, than: other)
        }
        let held = Set(zip(versions, isLacking).filter { !$0.1 }.map(\.0.hash))
        let later = versions.filter { own in
            own.kind != .quarantined && !Fragment.isSpace(policy)
                && theirs[own.hash].map { $0.kind == .live && $0.timestamp > own.timestamp } ?? false
        }
        return overrule(later.map(\.hash), of: primary, on: node).flatMap { [self] void in
            give(versions, isLacking, held: held.subtracting(void), to: primary, on: node)
        }
    }

    private func give(
        _ versions: [ReplicaVersion], _ isLacking: [Bool], held: Set<PathHash>, to primary: UInt16,
        on node: any StorageNode
    ) -> EventLoopFuture<Set<PathHash>> {
        let lacking = zip(versions, isLacking).filter { $0.1 && $0.0.kind != .quarantined }.map(\.0)
        irreplaceable.formUnion(zip(versions, isLacking).filter { $0.1 && $0.0.kind == .quarantined }.map(\.0.hash))
        guard !lacking.isEmpty else { return eventLoop.makeSucceededFuture(held) }
        let fetch = FetchObjects(device: primary, source: device, policy: policy, hashes: lacking.map(\.hash))
        return node.ask(.replication(.fetch(fetch)), within: Self.timeout, on: eventLoop).flatMap { [self] reply in
            guard case .replication(.fetched(let flags)) = reply, flags.count == lacking.count else {
                return eventLoop.makeSucceededFuture(held)
            }
            let fetched = zip(lacking, flags).filter(\.1).map(\.0)
            return notOverruled(among: fetched, at: primary, on: node).map { stale in
                held.union(fetched.map(\.hash).filter { !stale.contains($0) })
            }
        }
    }

    /// The fetched copies that are stale metadata, and that the primary has yet to overrule; all if it does not say.
    ///
    /// Their rows are newer than the primary's. It tries once for each fetch, so without these copies those rows would stay.
    private func notOverruled(
        among fetched: [ReplicaVersion], at primary: UInt16, on node: any StorageNode
    ) -> EventLoopFuture<Set<PathHash>> {
        let live = fetched.filter { $0.kind == .live }
        guard !live.isEmpty, !Fragment.isSpace(policy) else { return eventLoop.makeSucceededFuture([]) }
        return theirs(among: live, of: primary, on: node).flatMap { [self] theirs in
            guard let theirs else { return eventLoop.makeSucceededFuture(Set(live.map(\.hash))) }
            let older = live.compactMap { own in theirs[own.hash].flatMap { $0.timestamp < own.timestamp ? $0 : nil } }
            guard !older.isEmpty else { return eventLoop.makeSucceededFuture([]) }
            return log.workers.run(on: eventLoop) { [log, policy] in
                let stale = try older.filter {
                    try !Self.isBodyNewer(ObjectKey(policy: policy, hash: $0.hash), than: $0.timestamp, in: log)
                }
                return Set(stale.map(\.hash))
            }
        }
    }

    /// What a primary has may be later by its time alone: metadata that came, while the others were away, for a body that what is here has replaced or deleted. Then that is
    /// written again above it, and given with the next pass.
    ///
    /// - Returns: those of which this is so, or can't be told now.
    private func overrule(
        _ hashes: [PathHash], of primary: UInt16, on node: any StorageNode
    ) -> EventLoopFuture<Set<PathHash>> {
        let questions = hashes.map { hash -> EventLoopFuture<PathHash?> in
            let question = ReadObject(
                address: ObjectAddress(device: primary, policy: policy, hash: hash), wanted: .head, isOwn: true)
            return node.ask(.readObject(question), within: Self.timeout, on: eventLoop).flatMap { [self] reply in
                guard case .object(let theirs) = reply else { return eventLoop.makeSucceededFuture(hash) }
                let key = ObjectKey(policy: policy, hash: hash)
                return log.workers.run(on: eventLoop) { [log] in
                    try Self.isBodyNewer(key, than: theirs.dataTimestamp, in: log)
                }.map { [self] isNewer in
                    if isNewer { fetcher.overrule(key, above: .void(theirs), on: device, log) }
                    return isNewer ? hash : nil
                }
            }
        }
        return EventLoopFuture.whenAllSucceed(questions, on: eventLoop).map { Set($0.compactMap { $0 }) }
    }

    /// Blocks.
    private static func isBodyNewer(_ key: ObjectKey, than other: Timestamp, in log: DeviceLog) throws -> Bool {
        switch try log.object(key, body: .none, mayBlock: true) {
        case .absent: false
        case .tombstone(let written): Timestamp(rawValue: written) > other
        case .live(let object): Timestamp(rawValue: object.dataTimestamp) > other
        }
    }

    private func evict(_ versions: [ReplicaVersion]) -> EventLoopFuture<Void> {
        // A write that the last stop has cut off gets its row from this copy, and not from those that were fetched.
        if log.awaitsRestartRepair { return eventLoop.makeSucceededVoidFuture() }
        // The rings may have changed during the pass, and the former holder then relies on this copy.
        let ring = fetcher.rings()[policy] ?? ring
        let outcomes = versions.filter { !ring.primaries(of: $0.hash).contains(Int(device)) }.map { version in
            server.evict(
                ObjectKey(policy: policy, hash: version.hash), version.timestamp, log, on: eventLoop)
        }
        return EventLoopFuture.whenAllSucceed(outcomes, on: eventLoop).map { [self] outcomes in
            let gone = outcomes.count { $0 }
            evicted += gone
            left = max(0, left - Int64(gone))
            progress(self)
        }
    }
}
