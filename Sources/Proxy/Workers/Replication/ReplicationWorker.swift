package import Access
package import Daemon
package import NIOCore
import Ring
import S3Protocol
package import StorageWire
import Synchronization

/// Replicates buckets to remotes. It runs a `ReplicationLane` for each destination of the buckets, or shards, that this
/// node is the first reachable primary of.
package final class ReplicationWorker: @unchecked Sendable {
    // Unchecked: everything but the settings and the figures happens on the event loop of `walk`.

    /// What buckets with a remote destination have among their metadata.
    package static let item = S3Item.replicationStarts

    /// Counts the keys that were brought up to date.
    package let control = WorkerControl(name: "bucket-replication", unit: .objects)

    private struct Figures {
        var remote: String
        var backlog: ReplicationLink.BacklogSize
        var isFailing: Bool
        var failedKeys: Int
    }

    private let walk: ContainerWalk
    private let source: TableSource
    private let timestamps: TimestampSource
    private let isSuspended: @Sendable ([UInt8]) -> Bool
    private let settings = Mutex<[String: Remote]>([:])
    /// As the last pass knew them.
    private var knownRemotes: [String: Remote] = [:]
    /// By the names of their leases, as are the figures.
    private var lanes: [String: ReplicationLane] = [:]
    private let figures = Mutex<[String: Figures]>([:])
    private var budgets: [String: RemoteBudget] = [:]
    /// The sharded buckets of which a shard is due again in the next pass.
    private var watched: Set<PathHash> = []

    /// A new configuration, or a change of an idle bucket, is noticed within this time.
    private static let maxInterval = TimeAmount.seconds(5)
    /// After this time a shard is visited in any case: the one that watched its bucket may have gone to another node.
    private static let shardRestSeconds: Int64 = 60

    /// - Parameters:
    ///   - interval: between searches for buckets.
    ///   - keys: decrypt objects and the credentials of remotes.
    ///   - isSuspended: whether nothing of an account may be sent.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        keys: ObjectKeys?, source: TableSource, isSuspended: @escaping @Sendable ([UInt8]) -> Bool = { _ in false }
    ) {
        self.isSuspended = isSuspended
        self.source = source
        self.timestamps = timestamps
        walk = ContainerWalk(
            control, isUrgent: true, eventLoop: eventLoop, workers: workers, interval: min(interval, Self.maxInterval),
            timestamps: timestamps, source: source)
        walk.loop.objectKeys = keys
    }

    package func start() {
        walk.eventLoop.execute { [self] in
            walk.start(if: { [self] in beginPass() }) { [self] bucket, state in
                guard !isSuspended(bucket.account), let head = state.head, let keys = bucket.shareKeys,
                    state.isSharded == (bucket.share != nil)
                else { return }
                let facts = ContainerFacts(of: bucket.hash, head: head)
                // A lane that is awake keeps only the shards that each pass finds.
                guard await open(facts, table: bucket.share?.table, keys: keys) else {
                    return walk.wakeShards(of: bucket)
                }
                walk.rest(bucket, until: endOfRest(of: bucket))
            }
        }
    }

    /// A change of a shard's keys may reach only other stripes or shards. So each pass visits one shard of a bucket,
    /// whose lanes read the backlog for all of them.
    private func endOfRest(of bucket: TableTarget) -> Int64 {
        guard bucket.share != nil else { return .max }
        if watched.insert(bucket.hash).inserted { return 0 }
        return Timestamp(ticks: timestamps.wallTicks()).seconds + Self.shardRestSeconds
    }

    package func stop() {
        walk.eventLoop.execute { [self] in
            walk.stop()
            for lane in lanes.values { lane.stop() }
            lanes = [:]
        }
    }

    /// Takes over the remotes that operators have registered.
    package func use(_ settings: ProxySettings?, subjects: PolicySubjects? = nil) {
        self.settings.withLock { $0 = settings?.remotes ?? [:] }
        walk.use(subjects)
    }

    var remotes: [String: Remote] { settings.withLock { $0 } }

    func refreshCluster() { walk.refreshCluster() }

    /// Ends the lanes that the last pass did not find. Returns whether there can be anything to do.
    private func beginPass() -> Bool {
        for lane in lanes.values { lane.beginPass(wasSought: walk.wasSought) }
        dropStoppedLanes()
        watched = []
        let remotes = remotes
        if remotes != knownRemotes { walk.wakeAll() }
        knownRemotes = remotes
        if lanes.values.allSatisfy(\.retries.problem.isEmpty) { control.noteRecovery() }
        return !lanes.isEmpty || !remotes.isEmpty
    }

    /// Returns whether all lanes of the bucket sleep.
    private func open(_ facts: ContainerFacts, table: UInt64?, keys: KeyRange) async -> Bool {
        var allSleep = true
        for link in ReplicationLink.all(walk.loop, facts) {
            guard !walk.isStopped, let holder = source.devices().min() else { return false }
            let name = ReplicationLease.name(of: link)
            if let lane = lanes[name], !lane.isStopped {
                lane.add(table: table ?? ShardLayout.root, keys: keys)
                if await !lane.visit() { allSleep = false }
                continue
            }
            allSleep = false
            let shared = budgets[link.destination.remote] ?? RemoteBudget(walk.loop.executor)
            budgets[link.destination.remote] = shared
            let lane = ReplicationLane(link, of: self, holder: Int(holder), budget: shared)
            lanes[name] = lane
            lane.add(table: table ?? ShardLayout.root, keys: keys)
            lane.start()
        }
        return allSleep
    }

    // MARK: Metrics

    func publish(_ lane: ReplicationLane) {
        let latest = Figures(
            remote: lane.link.destination.remote, backlog: lane.backlog, isFailing: !lane.retries.problem.isEmpty,
            failedKeys: lane.failedKeys)
        figures.withLock { $0[ReplicationLease.name(of: lane.link)] = latest }
    }

    func dropStoppedLanes() {
        lanes = lanes.filter { !$0.value.isStopped }
        let names = Set(lanes.keys)
        figures.withLock { $0 = $0.filter { names.contains($0.key) } }
    }

    package func register(on registry: MetricsRegistry) throws {
        try registry.gauges("ringfort_replication_backlog", "Changes that wait for a remote", by: "remote") { [self] in
            byRemote(+) { Double($0.backlog.count) }
        }
        try registry.gauges("ringfort_replication_lag_seconds", "Age of the oldest waiting change", by: "remote") {
            [self] in
            let now = Timestamp(ticks: timestamps.wallTicks()).seconds
            return byRemote(max) { Double(max(0, now - ($0.backlog.oldest?.seconds ?? now))) }
        }
        try registry.gauges("ringfort_replication_failed_keys", "Keys with a version that was given up", by: "remote") {
            [self] in byRemote(+) { Double($0.failedKeys) }
        }
        try registry.gauges("ringfort_replication_failing", "Destinations whose last attempt failed", by: "remote") {
            [self] in byRemote(+) { $0.isFailing ? 1 : 0 }
        }
    }

    private func byRemote(_ combine: (Double, Double) -> Double, _ value: (Figures) -> Double) -> [String: Double] {
        Dictionary(figures.withLock { Array($0.values) }.map { ($0.remote, value($0)) }, uniquingKeysWith: combine)
    }
}
