import Daemon
import DeviceLog
import Logging
import NIOCore
import NIOPosix
import Ring
import StorageWire
import Synchronization
import Testing

@testable import ObjectServer

/// Some nodes in one process, each with one device in memory, and a ring over them. Replication passes are run by hand.
final class ReplicaCluster: Sendable {
    private static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    let logs: [UInt16: DeviceLog]
    let files: [UInt16: FaultyFileSystem]
    let replicators: [UInt16: ObjectReplicator]
    private let servers: [UInt16: ObjectServer]
    private let nodes = Nodes()
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)

    init(
        devices: Int, partPower: Int, newcomers: Set<UInt16> = [], policies: ClosedRange<UInt8> = 0...0,
        isEventual: Bool = false, reclaimAfter: TimeAmount = .milliseconds(60),
        queuedWrites: Int? = nil, journalEntries: Int? = nil, usesJournals: Bool = true,
        fetchLoops: [any EventLoop] = [], fenceHooks: FenceHooks? = nil, beforeStart: ((DeviceLog) -> Void)? = nil
    ) throws {
        let ring = try Self.ring(Array(0..<devices), partPower: partPower)
        nodes.ring.withLock { $0 = ring }
        var logs: [UInt16: DeviceLog] = [:]
        var files: [UInt16: FaultyFileSystem] = [:]
        var replicators: [UInt16: ObjectReplicator] = [:]
        var servers: [UInt16: ObjectServer] = [:]
        for device in 0..<UInt16(devices) {
            let fileSystem = FaultyFileSystem(seed: UInt64(device))
            if let beforeStart {
                let earlier = try Self.open(device, fileSystem, isNewcomer: false)
                beforeStart(earlier)
                earlier.close()
            }
            let log = try Self.open(
                device, fileSystem, isNewcomer: newcomers.contains(device), queuedWrites: queuedWrites,
                journalEntries: journalEntries)
            let partitions = (0..<ring.partitionCount).filter { ring.primaries(of: $0).contains(Int(device)) }
            for policy in policies {
                try log.place(.objects(policy), partPower: partPower, new: [:], all: Set(partitions.map { UInt32($0) }))
            }
            try log.placed()
            let server = ObjectServer(
                devices: [device: log], nodes: nodes, sinks: EventLoopSinks(), fenceHooks: fenceHooks, logger: Self.logger)
            let node = LocalNode(handler: CountingServer(server, nodes))
            nodes.all.withLock { $0[device] = node }
            logs[device] = log
            servers[device] = server
            files[device] = fileSystem
            replicators[device] = ObjectReplicator(
                server: server, eventLoop: group.next(), fetchLoops: fetchLoops, usesJournals: { usesJournals },
                logger: Self.logger, interval: .hours(1),
                reclaimAfter: reclaimAfter,
                now: { [nodes] in Timestamp(ticks: nodes.clock.load(ordering: .relaxed)) },
                rowTarget: { RowTarget(device: $2, container: PathHash(high: 0, low: 0)) },
                isEventual: { _ in isEventual }
            ) { [nodes] in
                nodes.ring.withLock { ring in
                    ring.map { ring in Dictionary(uniqueKeysWithValues: policies.map { ($0, ring) }) } ?? [:]
                }
            }
        }
        self.logs = logs
        self.files = files
        self.replicators = replicators
        self.servers = servers
        for replicator in replicators.values { replicator.start(after: .hours(1)) }
        // They start on the event loop, and would miss damage that a test's first read reports before that.
        try group.next().submit {}.wait()
    }

    /// A ring of three replicas over some devices, each a zone of its own.
    static func ring(_ devices: [Int], partPower: Int) throws -> Ring {
        var builder = try RingBuilder(partPower: partPower, replicas: 3, minPartHours: 0)
        for device in 0...(devices.max() ?? 0) {
            _ = try builder.add(
                RingDevice(
                    zone: device, ip: "127.0.0.1", port: 6200 + device, device: "d\(device)",
                    weight: devices.contains(device) ? 100 : 0))
        }
        _ = try builder.rebalance(now: 0, seed: 1)
        return builder.ring()
    }

    /// Where everything of the replicators happens.
    var eventLoop: any EventLoop { group.next() }

    func use(_ ring: Ring) { nodes.ring.withLock { $0 = ring } }
    var today: Ring { nodes.ring.withLock { $0! } }

    /// No message reaches a device that is away.
    func setAway(_ device: UInt16, _ isAway: Bool) {
        nodes.away.withLock { away in
            if isAway { away.insert(device) } else { away.remove(device) }
        }
    }

    func setClock(seconds: UInt64) { nodes.clock.store(seconds * 100_000, ordering: .relaxed) }

    /// One pass of every node.
    func runPasses() async throws {
        for (_, replicator) in replicators.sorted(by: { $0.key < $1.key }) { try await replicator.runPass().get() }
    }

    /// A comparison of all partitions of two devices by pages of so many versions.
    func comparison(
        _ own: UInt16, with other: UInt16, cursor: ComparisonCursor? = nil, page: Int,
        bring: @escaping ([ReplicaVersion]) -> EventLoopFuture<[PathHash]>
    ) -> PairComparison {
        PairComparison(
            own: own, other: other, policy: 0, partPower: today.partPower, isSuccessor: false, log: logs[own]!,
            node: nodes.all.withLock { $0[other]! }, cursor: cursor, page: page, on: group.next(), bring: bring)
    }

    func run(_ comparison: PairComparison, _ partitions: [UInt32]) async throws {
        try await group.next().flatSubmit { comparison.run(partitions) }.get()
    }

    /// An expirer of a device's node, with passes of 30 seconds, that believes it is this second.
    func expirer(_ device: UInt16, at seconds: Int64, eventFailure: StorageFailure? = nil) -> Expirer {
        let eventLoop = group.next()
        return Expirer(
            server: servers[device]!, eventLoop: eventLoop, logger: Self.logger, now: { seconds },
            rings: { [nodes] in nodes.ring.withLock { $0.map { [0: $0] } ?? [:] } },
            rowTarget: { RowTarget(device: $2, container: PathHash(high: 0, low: 0)) },
            replicas: { [nodes] hash, _, _ in
                nodes.ring.withLock { $0!.primaries(of: hash).deviceIDs }.map {
                    ObjectReplica(device: $0, container: $0)
                }
            }, announce: { _, _ in eventLoop.makeSucceededFuture(eventFailure) })
    }

    /// A pass over a device's misplaced objects that began with this ring.
    func giveAway(from device: UInt16, by ring: Ring) async throws {
        try await eventLoop.flatSubmit { [self] in
            MisplacedObjects(
                device: device, policy: 0, ring: ring, log: logs[device]!, server: servers[device]!,
                fetcher: replicators[device]!.fetcher, control: WorkerControl(name: "test", unit: .bytes),
                on: eventLoop, progress: { _ in }
            ).run()
        }.get()
    }

    func updater(_ device: UInt16) -> Updater {
        Updater(
            server: servers[device]!, eventLoop: group.next(), logger: Self.logger, rowTarget: { _, _, _ in nil },
            replicas: { _, _, _ in [] })
    }

    /// The link sweep of a device's node.
    func linkSweep(_ device: UInt16) -> LinkSweep {
        let placement = PolicyPlacement(ring: today)
        let settings = FragmentSettings(orphanAge: .hours(1), lostRecordAge: .hours(1)) { _ in placement }
        return LinkSweep(servers[device]!, settings: settings, now: { .never }, on: group.next())
    }

    /// Reads of single objects, on all nodes.
    var objectRequests: Int { nodes.reads.load(ordering: .relaxed) }

    /// Calls back on the event loop before a node handles a request.
    func observeRequests(_ observer: (@Sendable (StorageRequest, ServerCall) -> Void)?) {
        nodes.observer.withLock { $0 = observer }
    }

    /// The answer of a device to anything.
    func ask(_ request: StorageRequest, on device: UInt16) async throws -> StorageReply {
        let loop = group.next()
        return try await loop.flatSubmit { [nodes] in
            nodes.all.withLock { $0[device]! }.ask(request, within: .seconds(5), on: loop)
        }.get()
    }

    /// The answers of a device to the messages of one call, each of which has one and is sent after the answer to the last.
    ///
    /// - Parameter before: happens before the last message.
    func converse(
        _ messages: [StorageRequest], on device: UInt16, before: @escaping @Sendable () -> Void = {}
    ) async throws -> [StorageReply] {
        let loop = group.next()
        return try await loop.flatSubmit { [nodes] in
            let talk = Talk(messages, before, loop.makePromise(of: [StorageReply].self))
            talk.start(nodes.all.withLock { $0[device]! }, on: loop)
            return talk.done.futureResult
        }.get()
    }

    private final class Talk: CallReceiver {
        let done: EventLoopPromise<[StorageReply]>
        private var rest: ArraySlice<StorageRequest>
        private var replies: [StorageReply] = []
        private var call: (any StorageCall)?

        private let before: () -> Void

        init(
            _ messages: [StorageRequest], _ before: @escaping () -> Void, _ done: EventLoopPromise<[StorageReply]>
        ) {
            rest = messages[...]
            self.before = before
            self.done = done
        }

        func start(_ node: any StorageNode, on eventLoop: any EventLoop) {
            let first = rest.removeFirst()
            call = node.call(first, deadline: eventLoop.now + .seconds(5), on: eventLoop, receiver: self, tag: 0)
            next()
        }

        func received(_ reply: StorageReply, tag: Int) {
            replies.append(reply)
            next()
        }

        /// The first answer may come before the call is known.
        private func next() {
            guard let call, !replies.isEmpty else { return }
            if rest.count == 1 { before() }
            if let message = rest.popFirst() { return call.send(message) }
            call.end()
            done.succeed(replies)
        }
    }

    /// The answer of a device to a read.
    func read(_ key: ObjectKey, on device: UInt16, _ wanted: ReadObject.Wanted) async throws -> StorageReply {
        let address = ObjectAddress(device: device, policy: key.policy, hash: key.hash)
        return try await ask(.readObject(ReadObject(address: address, wanted: wanted)), device)
    }

    func ask(_ request: StorageRequest, _ device: UInt16) async throws -> StorageReply {
        let loop = group.next()
        return try await loop.flatSubmit { [nodes] in
            nodes.all.withLock { $0[device]! }.ask(request, within: .seconds(5), on: loop)
        }.get()
    }

    func primaries(_ key: ObjectKey) -> [UInt16] { today.primaries(of: key.hash).deviceIDs }

    func version(_ key: ObjectKey, on device: UInt16) throws -> ObjectVersion { try logs[device]!.version(of: key) }

    func close() async throws {
        for replicator in replicators.values { replicator.stop() }
        for log in logs.values { log.close() }
        try await group.shutdownGracefully()
    }

    private static func open(
        _ device: UInt16, _ files: FaultyFileSystem, isNewcomer: Bool, queuedWrites: Int? = nil, journalEntries: Int? = nil
    ) throws -> DeviceLog {
        var configuration = Configuration()
        if let journalEntries { configuration.journalEntries = journalEntries }
        if let queuedWrites { configuration.maximumQueuedWrites = queuedWrites }
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        return try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: Int(device)),
            isNewcomer: isNewcomer,
            fileSystem: files, configuration: configuration, logger: logger)
    }

    private final class CountingServer: StorageHandler {
        private let server: ObjectServer
        private let nodes: Nodes

        init(_ server: ObjectServer, _ nodes: Nodes) { (self.server, self.nodes) = (server, nodes) }

        func handle(_ request: StorageRequest, call: ServerCall) {
            if case .readObject = request { nodes.reads.add(1, ordering: .relaxed) }
            let observer = nodes.observer.withLock { $0 }
            observer?(request, call)
            server.handle(request, call: call)
        }

        func ended(_ call: ServerCall) { server.ended(call) }
    }

    private final class Nodes: NodeDirectory {
        let reads = Atomic(0)
        let observer = Mutex<(@Sendable (StorageRequest, ServerCall) -> Void)?>(nil)
        let all = Mutex<[UInt16: LocalNode]>([:])
        let away = Mutex<Set<UInt16>>([])
        let ring = Mutex<Ring?>(nil)
        /// What the nodes believe to be the time, in ticks: by that tombstones are old.
        let clock = Atomic<UInt64>(0)

        func node(ofDevice device: UInt16) -> (any StorageNode)? {
            away.withLock { $0.contains(device) } ? nil : all.withLock { $0[device] }
        }
    }
}
