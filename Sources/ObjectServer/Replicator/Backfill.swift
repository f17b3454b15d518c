import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Fills a device with the partitions in which it is out of sync, from many sources at once.
///
/// Each partition gets one source. A hard disk lists its share in the order of its log, if that is quicker than seeking.
/// This is only for speed: the comparison that follows decides when the device has caught up.
/// Unchecked: bound to its event loop.
final class Backfill: @unchecked Sendable {
    /// Fetches versions from a source, and returns those that did not come.
    typealias Bring = ([ReplicaVersion], _ source: UInt16) -> EventLoopFuture<[PathHash]>

    /// Partitions that are in the same danger.
    struct Tier: Equatable {
        /// How many more devices they can lose.
        var margin: Int
        /// The partitions of each source, in ascending order.
        var shares: [UInt16: [UInt32]] = [:]
    }

    /// The lacking objects of one page of a walk, and where the next page begins.
    private typealias Page = (versions: [ReplicaVersion], next: UInt64)

    private static let sourcesAtOnce = 16
    /// Of one source, from their reading until they are stored. The page cache has to keep them that long.
    private static let pagesAtOnce = (replicas: 2, fragments: 4)
    private static let timeout = TimeAmount.seconds(30)
    private static let surveyTimeout = TimeAmount.seconds(10)

    private let device: UInt16
    private let log: DeviceLog
    private let space: UInt8
    private let ring: Ring
    private let needed: Int
    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let bring: Bring

    /// - Parameter needed: how many devices it takes to read an object.
    init(
        _ device: UInt16, _ log: DeviceLog, space: UInt8, _ ring: Ring, needed: Int, server: ObjectServer,
        on eventLoop: any EventLoop, bring: @escaping Bring
    ) {
        self.device = device
        self.log = log
        self.space = space
        self.ring = ring
        self.needed = needed
        self.server = server
        self.eventLoop = eventLoop
        self.bring = bring
    }

    // MARK: The plan

    /// Groups partitions by the copies that they have left, the fewest first, and gives each a source.
    ///
    /// Replicas are spread evenly over their sources. A fragment is made from all of them, and each further source would
    /// make the others pass over their logs once more.
    static func tiers(holders: [UInt32: [UInt16]], needed: Int) -> [Tier] {
        var tiers: [Int: Tier] = [:]
        for (partition, holders) in holders.sorted(by: { $0.key < $1.key }) {
            let margin = holders.count - needed
            let loads = holders.map { tiers[margin]?.shares[$0]?.count ?? 0 }
            guard let load = needed == 1 ? loads.min() : loads.max(), let place = loads.firstIndex(of: load) else {
                continue
            }
            tiers[margin, default: Tier(margin: margin)].shares[holders[place], default: []].append(partition)
        }
        return tiers.values.sorted { $0.margin < $1.margin }
    }

    /// Asks the other replicas and former holders which partitions they have. Never fails.
    func plan() -> EventLoopFuture<[Tier]> {
        var candidates: [UInt16: [UInt32]] = [:]
        for (partition, former) in log.behind(.objects(space), partPower: ring.partPower)
        where partition < ring.partitionCount {
            let devices = Set(ring.primaries(of: Int(partition)).deviceIDs + [former].compactMap(\.self))
            for other in devices where other != device { candidates[other, default: []].append(partition) }
        }
        let surveys = candidates.sorted { $0.key < $1.key }.flatMap { other, partitions in
            partitions.sorted().parts(of: DigestQuery.maximumPartitions).map { survey(other, $0) }
        }
        return EventLoopFuture.whenAllSucceed(surveys, on: eventLoop).map { [needed] found in
            var holders: [UInt32: [UInt16]] = [:]
            for (partition, holder) in found.joined() { holders[partition, default: []].append(holder) }
            return Self.tiers(holders: holders, needed: needed)
        }
    }

    /// Those of the partitions in which a device has something.
    private func survey(_ other: UInt16, _ partitions: [UInt32]) -> EventLoopFuture<[(UInt32, UInt16)]> {
        guard let node = server.nodes.node(ofDevice: other) else { return eventLoop.makeSucceededFuture([]) }
        let query = DigestQuery(device: other, policy: space, partPower: UInt8(ring.partPower), partitions: partitions)
        return node.ask(.replication(.digests(query)), within: Self.surveyTimeout, on: eventLoop).map { reply in
            switch reply {
            case .replication(.digests(let digests)): zip(partitions, digests).filter { $1 != 0 }.map { ($0.0, other) }
            // A large device can be slow to say, and is still the better way.
            case .failed(let failure) where failure.reason == .deadline: partitions.map { ($0, other) }
            default: []
            }
        }
    }

    // MARK: Fetching

    /// Never fails.
    func run(_ tier: Tier) -> EventLoopFuture<Void> {
        let shares = tier.shares.sorted { $0.key < $1.key }
        return BoundedTasks.run(shares.count, width: Self.sourcesAtOnce, on: eventLoop) { [self] index in
            let (source, partitions) = shares[index]
            guard let node = server.nodes.node(ofDevice: source) else { return eventLoop.makeSucceededVoidFuture() }
            let query = WalkQuery(
                device: source, policy: space, partPower: UInt8(ring.partPower),
                partitions: Array(partitions.prefix(DigestQuery.maximumPartitions)))
            let done = eventLoop.makePromise(of: Void.self)
            walk(query, node, after: eventLoop.makeSucceededVoidFuture(), fetching: [], done)
            return done.futureResult.flatMap { [self] in
                PairComparison(
                    own: device, other: source, policy: space, partPower: ring.partPower, isSuccessor: false, log: log,
                    node: node, on: eventLoop
                ) { [self] in bring($0, source) }.run(partitions)
            }
        }
    }

    /// The source reads one page, the other holders of fragments an earlier one, and the device writes those before:
    /// no disk waits for another.
    ///
    /// - Parameters:
    ///   - prefetched: ends when the other holders have read the page before.
    ///   - fetching: the last pages, each of which says whether all of it came.
    private func walk(
        _ query: WalkQuery, _ node: any StorageNode, after prefetched: EventLoopFuture<Void>,
        fetching: [EventLoopFuture<Bool>], _ done: EventLoopPromise<Void>
    ) {
        let limit = Fragment.isSpace(space) ? Self.pagesAtOnce.fragments : Self.pagesAtOnce.replicas
        let room = fetching.count < limit ? eventLoop.makeSucceededFuture(true) : fetching[0]
        room.flatMap { [self] in $0 ? read(query, node) : eventLoop.makeSucceededFuture(nil) }.whenComplete {
            [self] result in
            guard let page = try? result.get() else { return EventLoopFuture.andAllComplete(fetching, promise: done) }
            let ready = prefetched.flatMap { [self] in prefetch(page.versions, besides: query.device) }
            let fetched = ready.flatMap { [self] in bring(page.versions, query.device) }.map { $0.isEmpty }
            let pages = Array(fetching.suffix(limit - 1)) + [fetched]
            guard page.next > query.position else { return EventLoopFuture.andAllComplete(pages, promise: done) }
            var next = query
            next.position = page.next
            walk(next, node, after: ready, fetching: pages, done)
        }
    }

    private func read(_ query: WalkQuery, _ node: any StorageNode) -> EventLoopFuture<Page?> {
        node.ask(.replication(.walk(query)), within: Self.timeout, on: eventLoop).flatMap { [self] reply in
            guard case .replication(.walked(let versions, let next)) = reply else {
                return eventLoop.makeSucceededFuture(nil)
            }
            return log.workers.run(on: eventLoop, as: .repair) { [log, space] in
                versions.filter {
                    (try? log.version(of: ObjectKey(policy: space, hash: $0.hash)))?.timestamp ?? 0
                        < $0.timestamp.rawValue
                }
            }.map { ($0, next) }
        }
    }

    /// Has the other devices read their fragments of these bodies in one go. They were written in about the same order,
    /// and rebuilds that run side by side would make a disk seek for each.
    private func prefetch(_ versions: [ReplicaVersion], besides source: UInt16) -> EventLoopFuture<Void> {
        var wanted: [UInt16: [PathHash]] = [:]
        for version in Fragment.isSpace(space) ? versions : [] {
            for other in ring.primaries(of: version.hash).deviceIDs where other != device && other != source {
                wanted[other, default: []].append(version.hash)
            }
        }
        return .andAllSucceed(wanted.sorted { $0.key < $1.key }.map { prefetch($1[...], on: $0) }, on: eventLoop)
    }

    private func prefetch(_ hashes: ArraySlice<PathHash>, on other: UInt16) -> EventLoopFuture<Void> {
        guard !hashes.isEmpty, let node = server.nodes.node(ofDevice: other) else {
            return eventLoop.makeSucceededVoidFuture()
        }
        let query = ObjectsQuery(device: other, policy: space, hashes: Array(hashes.prefix(ObjectsQuery.maximumHashes)))
        return node.ask(.replication(.objects(query)), within: Self.surveyTimeout, on: eventLoop).flatMap {
            [self] reply in
            guard case .replication(.objects(let read)) = reply, !read.isEmpty else {
                return eventLoop.makeSucceededVoidFuture()
            }
            return prefetch(hashes.dropFirst(read.count), on: other)
        }
    }
}

extension ObjectServer {
    func walk(_ query: WalkQuery, call: ServerCall) {
        guard let log = device(query.device, call: call) else { return }
        guard query.position != 0 || LogWalk(log, policy: query.policy).isWorthwhile(partitions: query.partitions.count)
        else {
            return call.reply(.replication(.walked([], next: 0)))
        }
        log.reply(to: call, inBackground: true) { .replication(try query.reply(from: log)) }
    }
}

extension WalkQuery {
    /// Blocks.
    fileprivate func reply(from log: DeviceLog) throws -> ReplicationReply {
        let wanted = Set(partitions)
        // All holders of fragments seek a few times for each page.
        let maxBytes: UInt32 = Fragment.isSpace(policy) ? 6 << 20 : 4 << 20
        let (found, next) = try LogWalk(log, policy: policy).page(
            from: LogPosition(rawValue: position), limit: VersionQuery.maximumLimit, maxBytes: maxBytes,
            walker: wanted.hashValue
        ) { wanted.contains(UInt32(truncatingIfNeeded: $0.partition(partPower: Int(partPower)))) }
        let versions = found.map {
            ReplicaVersion(hash: $0.hash, timestamp: Timestamp(rawValue: $0.timestamp), kind: .live)
        }
        return .walked(versions, next: next?.rawValue ?? 0)
    }
}
