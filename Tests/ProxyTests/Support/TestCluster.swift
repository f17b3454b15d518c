import ContainerServer
import Daemon
import DeviceLog
import Logging
import NIOCore
import NIOPosix
import ObjectServer
import Ring
import StorageWire
import Synchronization

@testable import Proxy

/// The whole store in one process: devices in memory, each on a node of its own that can be made to fail, and proxies.
final class TestCluster: @unchecked Sendable {
    // Unchecked: set up in `init`, after that each part is used as its own rules say.
    let nodes: [FaultyNode]
    let cluster: Cluster
    let eventLoop: any EventLoop
    private let group: MultiThreadedEventLoopGroup
    private let workers: WorkerPool
    private let logs: [DeviceLog]
    private let containers: [ContainerServer]
    /// They fetch what is asked for, and make no passes.
    private let replicators: [ObjectReplicator]
    private let directory = Directory()
    private var proxies: [NIOLoopBound<ProxyLoop>] = []

    /// Three quick replicas of everything.
    static let limits = {
        var limits = StoreLimits()
        limits.inlineBody = 4 << 10
        limits.writeTimeout = .seconds(3)
        limits.commitTimeout = .seconds(3)
        limits.readTimeout = .seconds(3)
        limits.sweepInterval = .milliseconds(10)
        limits.uploadWindow = 64 << 10
        limits.uploadStall = .milliseconds(200)
        return limits
    }()

    /// - Parameters:
    ///   - skews: for each proxy how far its clock is ahead, in ticks of 10 microseconds.
    ///   - isEventual: the consistency of the storage policy.
    init(
        devices: Int = 3, skews: [Int] = [0], limits: StoreLimits = TestCluster.limits, isEventual: Bool = false,
        formats: FormatLevel = .current, objectReplicas: Int = 3
    ) async throws {
        group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        eventLoop = group.next()
        workers = WorkerPool(threads: 2)
        try workers.start()
        var configuration = Configuration()
        configuration.segmentSize = 1 << 20
        configuration.rowClassifier = RowClassifier(revision: RowClass.revision) { RowClass.share($0, $1, $2, $3) }
        configuration.zeroAhead = 0
        configuration.reserve = 0
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        var logs: [DeviceLog] = []
        var nodes: [FaultyNode] = []
        var servers: [ContainerServer] = []
        var replicators: [ObjectReplicator] = []
        let hasher = PathHasher(prefix: [], suffix: Array("test".utf8))
        let containerRing = try Self.ring(devices, seed: 2)
        let ring = try Self.builder(devices, replicas: objectReplicas, seed: 3).ring()
        let rowTarget: ObjectServer.RowTargets = { head, _, device in
            let container = hasher.hash(account: head.account, container: head.container)
            let replicas = ring.devices(
                of: hasher.hash(account: head.account, container: head.container, object: head.object))
            return replicas.firstIndex(of: device).flatMap {
                containerRing.primaries(of: container).partner(of: $0, in: replicas)
            }.map { RowTarget(device: $0, container: container) }
        }
        for device in 0..<devices {
            let log = try DeviceLog.open(
                directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: device),
                fileSystem: MemoryFileSystem(capacity: 1 << 30), configuration: configuration, logger: logger)
            if formats >= .release1Point1 { RowTallies(on: log).allow() }
            logs.append(log)
            let sinks = EventLoopSinks()
            let id = UInt16(device)
            let containers = ContainerServer(devices: [id: log], sinks: sinks, logger: logger)
            let objects = ObjectServer(
                devices: [id: log], nodes: directory, sinks: sinks,
                rowsBeside: RowsBeside(
                    write: { containers.write($0, beside: $1, on: $2) }, stored: { containers.noteChange(of: $0) }),
                logger: logger)
            let replicator = ObjectReplicator(
                server: objects, eventLoop: eventLoop, logger: logger, now: { Timestamp(ticks: Clock.ticks(skew: 0)) },
                rowTarget: rowTarget, isEventual: { _ in isEventual }, rings: { [0: ring] })
            replicator.start(after: .hours(1))
            replicators.append(replicator)
            nodes.append(FaultyNode(LocalNode(handler: BothServers(objects, containers))))
            servers.append(containers)
        }
        self.logs = logs
        containers = servers
        self.replicators = replicators
        self.nodes = nodes
        directory.set(nodes)
        cluster = Cluster(
            hasher: hasher, accounts: try Self.ring(devices, seed: 1), containers: containerRing, objects: [0: ring],
            policies: [StoragePolicy(index: 0, name: "default", isDefault: true, isEventual: isEventual)],
            nodes: directory, formats: formats)
        for (index, skew) in skews.enumerated() {
            let timestamps = TimestampSource(
                tieBreak: TimestampSource.tieBreak(node: index, isOfWorkers: false, start: 0)
            ) { Clock.ticks(skew: skew) }
            let (cluster, eventLoop, workers) = (cluster, eventLoop, workers)
            proxies.append(
                try await eventLoop.submit {
                    let proxy = ProxyLoop(
                        eventLoop: eventLoop, cluster: cluster, timestamps: timestamps, workers: workers,
                        limits: limits)
                    return NIOLoopBound(proxy, eventLoop: eventLoop)
                }.get())
        }
    }

    private static func ring(_ devices: Int, seed: UInt64) throws -> Ring {
        try builder(devices, seed: seed).ring()
    }

    private static func builder(_ devices: Int, replicas: Int = 3, seed: UInt64) throws -> RingBuilder {
        var builder = try RingBuilder(partPower: 5, replicas: Double(replicas), minPartHours: 0)
        for device in 0..<devices {
            try builder.add(
                RingDevice(zone: device, ip: "10.0.0.\(device)", port: 1, device: "d\(device)", weight: 1))
        }
        _ = try builder.rebalance(now: 0, seed: seed)
        return builder
    }

    /// Gives all proxies the rings after a device was drained, while the data stays where it is.
    func drain(device: Int) async throws {
        func ring(seed: UInt64) throws -> Ring {
            var builder = try Self.builder(nodes.count, seed: seed)
            try builder.setWeight(0, of: device)
            try builder.rebalance(now: 1, seed: seed)
            return builder.ring()
        }
        let drained = Cluster(
            hasher: cluster.hasher, accounts: try ring(seed: 1), containers: try ring(seed: 2),
            objects: [0: try ring(seed: 3)], policies: cluster.policies, nodes: directory, formats: cluster.formats)
        let proxies = proxies
        try await eventLoop.submit { for proxy in proxies { proxy.value.cluster = drained } }.get()
    }

    /// The reaper of the node that has a device; it looks at two accounts at a time.
    func reaper(_ device: UInt16, delay: Int64 = 0) -> AccountReaper {
        let (server, cluster, eventLoop) = (containers[Int(device)], cluster, eventLoop)
        return AccountReaper(
            eventLoop: eventLoop, workers: workers, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() },
            delay: delay, timestamps: TimestampSource(tieBreak: 99) { Clock.ticks(skew: 0) },
            source: TableSource(
                devices: { [device] },
                page: { server.deletedAccounts(on: $0, from: $1, limit: 2, eventLoop: eventLoop) },
                cluster: { cluster }, limits: Self.limits))
    }

    /// What syncs containers, on the node that has a device.
    func containerSync(_ device: UInt16) -> ContainerSync {
        let (server, cluster, eventLoop) = (containers[Int(device)], cluster, eventLoop)
        return ContainerSync(
            eventLoop: eventLoop, workers: workers,
            timestamps: TimestampSource(tieBreak: 98) { Clock.ticks(skew: 0) },
            source: TableSource(
                devices: { [device] },
                page: {
                    server.containers(
                        on: $0, from: $1, withItem: TableHead.syncTo, limit: 100, eventLoop: eventLoop)
                },
                cluster: { cluster }, limits: Self.limits))
    }

    /// A pass of the sweeper of uploads over all devices, so many seconds from now.
    func sweepUploads(after seconds: Int = 0, settings: ProxySettings? = nil) async throws {
        // Only a container's first replica sweeps it, and only if it has the marks itself. A write is acknowledged by
        // any two, so the first may still lack them; a real node would find them in its next pass.
        _ = await commits {}
        let sweeper = uploadSweeper(after: seconds)
        defer { sweeper.stop() }
        sweeper.use(settings)
        try await sweeper.run().get()
    }

    /// A sweeper that has been started.
    func uploadSweeper(after seconds: Int = 0) -> UploadSweeper {
        let (servers, cluster, eventLoop) = (containers, cluster, eventLoop)
        let sweeper = UploadSweeper(
            eventLoop: eventLoop, workers: workers, interval: .hours(1),
            timestamps: TimestampSource(tieBreak: 97) { Clock.ticks(skew: seconds * 100_000) },
            source: TableSource(
                devices: { servers.indices.map { UInt16($0) } },
                page: {
                    servers[Int($0)].containers(
                        on: $0, from: $1, withNamesIn: UploadSweeper.names, orItem: UploadSweeper.item, limit: 100,
                        eventLoop: eventLoop)
                },
                cluster: { cluster }, limits: Self.limits))
        sweeper.start()
        return sweeper
    }

    /// A pass of `bucket-fill` and then one of `snapshots` over all devices, so many seconds from now. Returns their errors.
    @discardableResult
    func tendSnapshots(after seconds: Int = 0) async throws -> [String] {
        let (servers, cluster, eventLoop) = (containers, cluster, eventLoop)
        let timestamps = TimestampSource(tieBreak: 96) { Clock.ticks(skew: seconds * 100_000) }
        // Only the first replica's node works, and it may not have the latest head yet.
        _ = await commits {}
        let source = TableSource(
            devices: { servers.indices.map { UInt16($0) } },
            page: { servers[Int($0)].containers(on: $0, from: $1, withItem: SnapshotWorker.item, limit: 100, eventLoop: eventLoop) },
            cluster: { cluster }, limits: Self.limits)
        let fills = FillWorker(eventLoop: eventLoop, workers: workers, interval: .hours(1), timestamps: timestamps, source: source)
        let snapshots = SnapshotWorker(eventLoop: eventLoop, workers: workers, interval: .hours(1), timestamps: timestamps, source: source)
        fills.start()
        snapshots.start()
        defer {
            fills.stop()
            snapshots.stop()
        }
        try await fills.run().get()
        try await snapshots.run().get()
        return [fills.control, snapshots.control].map(\.status.lastError).filter { !$0.isEmpty }
    }

    /// One run of the conversion of the container `c`, whether it fails or not.
    func convert() async throws {
        let (workers, cluster, bucket) = (workers, cluster, container())
        let eventLoop = eventLoop
        try await run { loop in
            let source = TableSource(
                devices: { [] }, page: { _, _ in eventLoop.makeFailedFuture(OperationError.contended) },
                cluster: { cluster }, limits: loop.limits)
            let control = WorkerControl(name: "bucket-conversion", unit: .bytes)
            let walk = ContainerWalk(
                control, eventLoop: eventLoop, workers: workers, interval: .hours(1), timestamps: loop.timestamps,
                source: source)
            guard let head = try await loop.replicas.read(bucket).head, let progress = ConversionProgress(of: head)
            else { return }
            try await loop.value(
                of: walk.loop.future {
                    try? await BucketConversion(walk, control, bucket, head, progress, bytes: 1 << 20) { 1 }.run()
                })
        }
    }

    func stop() async throws {
        for replicator in replicators { replicator.stop() }
        for log in logs { log.close() }
        workers.close()
        try await group.shutdownGracefully()
    }

    /// Group commits of all devices that something takes.
    func commits(of body: () async -> Void) async -> Int {
        // Waits for what is under way, with a commit of its own on each device.
        func settled() -> Int {
            for log in logs { _ = log.perform(.pendingDone(id: 0)) }
            return logs.reduce(0) { $0 + Int($1.statistics().commits) }
        }
        let before = settled()
        await body()
        return settled() - before - logs.count
    }

    func isOnAllDevices(_ target: ObjectTarget) throws -> Bool {
        try logs.allSatisfy { try $0.version(of: ObjectKey(policy: target.policy, hash: target.hash)).kind == .live }
    }

    /// A device reserves an object for a conditional write of a time, and then gives that up.
    func giveUp(_ target: ObjectTarget, at timestamp: Timestamp, on device: Int) {
        let key = ObjectKey(policy: target.policy, hash: target.hash)
        _ = logs[device].perform(.reserve(key, timestamp: timestamp.rawValue))
        _ = logs[device].perform(.giveUp(key, timestamp: timestamp.rawValue))
    }

    /// Has all replicas of a listing store a deletion, and purge it.
    func purgeRow(of target: ObjectTarget, at timestamp: Timestamp) {
        let table = TableKey(kind: .container, hash: target.containerHash)
        let row = Row(name: target.object, timestamp: timestamp.rawValue, deleted: true)
        for log in logs {
            _ = log.perform(.row(table, row))
            _ = log.perform(.evictRow(table, name: row.name, timestamp: row.timestamp))
        }
    }

    /// Has one device alone store an object, or delete it.
    func store(_ body: [UInt8]?, as target: ObjectTarget, at timestamp: Timestamp, on device: Int) throws {
        let (key, log) = (ObjectKey(policy: target.policy, hash: target.hash), logs[device])
        guard let body else {
            _ = log.perform(.delete(key, timestamp: timestamp.rawValue))
            return
        }
        let head = ObjectHead(
            account: target.account, container: target.container, object: target.object, size: Int64(body.count),
            etag: [], contentType: Array("a/b".utf8)
        ).encoded()
        var stored = WriteBody.inline(ByteBuffer(bytes: body))
        if body.count > Configuration().maximumInlineBody {
            let blob = try log.stageBlob(expectedLength: Int64(body.count))
            try blob.append(ByteBuffer(bytes: body))
            try blob.seal()
            stored = .blob(blob)
        }
        _ = log.perform(.put(key, timestamp: timestamp.rawValue, metadata: head, body: stored))
    }

    /// Has one device alone take a new head for the body of that time, right above it unless another time is given.
    func update(
        _ target: ObjectTarget, to head: ByteBuffer, above base: Timestamp, at time: Timestamp? = nil, on device: Int
    ) {
        let (key, time) = (ObjectKey(policy: target.policy, hash: target.hash), time ?? base.next)
        _ = logs[device].perform(
            .updateMetadata(key, timestamp: time.rawValue, baseDataTimestamp: base.rawValue, metadata: head))
    }

    /// Makes a device out of sync everywhere, as a new one is.
    func fallBehind(_ device: Int) throws { try logs[device].fallBehind() }

    /// All devices are well again.
    func heal() { for node in nodes { node.fault = nil } }

    /// Runs an operation on the event loop until it has called back.
    func run<Result: Sendable>(
        proxy: Int = 0, _ body: @escaping @Sendable (ProxyLoop, @escaping (Result) -> Void) -> Void
    ) async -> Result {
        let bound = proxies[proxy]
        return await withCheckedContinuation { continuation in
            eventLoop.execute { body(bound.value) { continuation.resume(returning: $0) } }
        }
    }

    /// Runs a task on the event loop, and returns its result.
    func run<Value: Sendable, Failure: Error>(
        proxy: Int = 0, _ body: @escaping @Sendable (ProxyLoop) async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let result: Result<Value, Failure> = await run(proxy: proxy) { loop, done in
            loop.spawn {
                do throws(Failure) { done(.success(try await body(loop))) } catch { done(.failure(error)) }
            }
        }
        return try result.get()
    }

    private final class Directory: NodeDirectory {
        private let nodes = Mutex<[FaultyNode]>([])

        func set(_ nodes: [FaultyNode]) { self.nodes.withLock { $0 = nodes } }

        func node(ofDevice device: UInt16) -> (any StorageNode)? {
            nodes.withLock { Int(device) < $0.count ? $0[Int(device)] : nil }
        }
    }
}

enum Clock {
    private static let start = ContinuousClock.now

    static func ticks(skew: Int) -> UInt64 {
        let (seconds, attoseconds) = (ContinuousClock.now - start).components
        return UInt64(1_700_000_000 * 100_000 + Int(seconds) * 100_000 + Int(attoseconds / 10_000_000_000_000) + skew)
    }
}

/// Hands each request to the server that it is for.
private final class BothServers: StorageHandler {
    private let objects: ObjectServer
    private let containers: ContainerServer

    init(_ objects: ObjectServer, _ containers: ContainerServer) {
        self.objects = objects
        self.containers = containers
    }

    func handle(_ request: StorageRequest, call: ServerCall) {
        switch request {
        case .putObject, .openUpload, .chunk, .commitUpload, .readObject, .readBody, .deleteObject, .updateObject,
            .readRange, .linkObject,
            .reserveObject, .verifyObject, .replication(.digests), .replication(.versions), .replication(.fetch),
            .replication(.objects), .replication(.range), .replication(.passes), .replication(.reclaim),
            .replication(.walk), .replication(.journal), .replication(.fence):
            objects.handle(request, call: call)
        case .putRow, .updateTable, .restoreTable, .deleteTable, .deleteAccount, .readTable, .listTable, .status,
            .workers, .setWorker,
            .replication(.tables), .replication(.rows), .replication(.fetchTables), .replication(.head),
            .replication(.compareTables),
            .replication(.list), .replication(.tablePasses), .replication(.deletedRows), .replication(.reclaimRows), .replication(.shard),
            .prepareMap, .acceptMap, .learnMap, .readMap, .readMapPart, .changeMap, .program, .users, .identity, .nodeCall, .savings, .clock:
            containers.handle(request, call: call)
        }
    }

    func ended(_ call: ServerCall) { objects.ended(call) }
}
