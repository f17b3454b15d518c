import DeviceLog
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
    typealias Bring = ([ReplicaVersion], _ source: UInt16, ClientPace) -> EventLoopFuture<[PathHash]>

    private static let sourcesAtOnce = 16
    private static let timeout = TimeAmount.seconds(30)

    private let device: UInt16
    private let log: DeviceLog
    private let policy: UInt8
    private let ring: Ring
    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let bring: Bring

    init(
        _ device: UInt16, _ log: DeviceLog, policy: UInt8, _ ring: Ring, server: ObjectServer,
        on eventLoop: any EventLoop, bring: @escaping Bring
    ) {
        self.device = device
        self.log = log
        self.policy = policy
        self.ring = ring
        self.server = server
        self.eventLoop = eventLoop
        self.bring = bring
    }

    /// Spreads the partitions evenly over their other replicas and former holders.
    static func shares(of behind: [UInt32: UInt16?], on device: UInt16, in ring: Ring) -> [UInt16: [UInt32]] {
        var shares: [UInt16: [UInt32]] = [:]
        for (partition, former) in behind.sorted(by: { $0.key < $1.key }) where partition < ring.partitionCount {
            let holders = ring.primaries(of: Int(partition)).deviceIDs + [former].compactMap(\.self)
            let source = holders.filter { $0 != device }.min { shares[$0]?.count ?? 0 < shares[$1]?.count ?? 0 }
            if let source { shares[source, default: []].append(partition) }
        }
        return shares
    }

    /// Never fails.
    func run() -> EventLoopFuture<Void> {
        let shares = Self.shares(of: log.behind(.objects(policy), partPower: ring.partPower), on: device, in: ring)
            .sorted { $0.key < $1.key }
        return BoundedTasks.run(shares.count, width: Self.sourcesAtOnce, on: eventLoop) { [self] index in
            let (source, partitions) = shares[index]
            guard let node = server.nodes.node(ofDevice: source) else { return eventLoop.makeSucceededVoidFuture() }
            let pace = ClientPace(on: eventLoop) { [server] in server.clientRequestCount }
            let query = WalkQuery(
                device: source, policy: policy, partPower: UInt8(ring.partPower),
                partitions: Array(partitions.prefix(DigestQuery.maximumPartitions)))
            let done = eventLoop.makePromise(of: Void.self)
            walk(ask(query, node), query, node, pace, done)
            return done.futureResult.flatMap { [self] in
                PairComparison(
                    own: device, other: source, policy: policy, partPower: ring.partPower, isSuccessor: false, log: log,
                    node: node, on: eventLoop
                ) { [self] in bring($0, source, pace) }.run(partitions)
            }
        }
    }

    private func ask(_ query: WalkQuery, _ node: any StorageNode) -> EventLoopFuture<StorageReply> {
        node.ask(.replication(.walk(query)), within: Self.timeout, on: eventLoop)
    }

    /// The source reads its next page while this one is fetched.
    private func walk(
        _ page: EventLoopFuture<StorageReply>, _ query: WalkQuery, _ node: any StorageNode, _ pace: ClientPace,
        _ done: EventLoopPromise<Void>
    ) {
        page.whenSuccess { [self] reply in
            guard case .replication(.walked(let versions, let position)) = reply else { return done.succeed() }
            var next = query
            next.position = position
            let following = position > query.position ? ask(next, node) : nil
            log.workers.run(on: eventLoop, inBackground: false) { [log, policy] in
                versions.filter {
                    (try? log.version(of: ObjectKey(policy: policy, hash: $0.hash)))?.timestamp ?? 0
                        < $0.timestamp.rawValue
                }
            }.flatMap { [self] in bring($0, query.device, pace) }.whenComplete { [self, next] result in
                guard let following, (try? result.get())?.isEmpty == true else { return done.succeed() }
                walk(following, next, node, pace, done)
            }
        }
    }
}

extension ObjectServer {
    func walk(_ query: WalkQuery, call: ServerCall) {
        guard let log = device(query.device, call: call) else { return }
        guard query.position != 0 || log.isWorthWalking(policy: query.policy, partitions: query.partitions.count) else {
            return call.reply(.replication(.walked([], next: 0)))
        }
        log.reply(to: call, inBackground: true) {
            let wanted = Set(query.partitions)
            let (found, next) = try log.walk(
                policy: query.policy, from: LogPosition(rawValue: query.position), limit: VersionQuery.maximumLimit
            ) { wanted.contains(UInt32(truncatingIfNeeded: $0.partition(partPower: Int(query.partPower)))) }
            let versions = found.map {
                ReplicaVersion(hash: $0.hash, timestamp: Timestamp(rawValue: $0.timestamp), kind: .live)
            }
            return .replication(.walked(versions, next: next?.rawValue ?? 0))
        }
    }
}
