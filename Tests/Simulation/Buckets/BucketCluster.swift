import Access
import ClusterMap
import Daemon
import DeviceLog
import HTTPServer
import Logging
import NIOCore
import Proxy
import Ring
import Storage

/// The nodes of one site, which serve HTTP, with the connections to them and their calendar.
final class BucketCluster {
    /// How a request travels. Times are in nanoseconds.
    struct Delivery {
        var delay: UInt64 = 0
        /// Between the two pieces in which it is sent.
        var gap: UInt64 = 0
        /// The client leaves, in place of the second piece or soon after it.
        var disconnects = false
        /// The node that takes it is cut off or paused after this time.
        var faultDelay: UInt64?
    }

    typealias Server = (OutboundMessage, @escaping (OutboundReply?) -> Void) -> Void

    let world: World
    let timeline: Timeline
    let network: Network
    let outside = Life(0)
    /// Of each object and listing.
    let copies: Int
    /// By index.
    let policyNames: [String]
    private let name: String
    private let logger: Logger
    private let hasSingleProxy: Bool
    private(set) var nodes: [SimulatedNode] = []
    private var skews: [Int64] = []
    /// By the number of the process.
    private var servers: [Int: HTTPLoops] = [:]
    private let handlers = HandlerNames()
    /// Those that wait for a response, and the processes that have them.
    private var connections: [(number: Int, life: Life, end: ([UInt8]) -> Void)] = []
    private var connectionCount = 0
    private var pending: [BucketCall] = []
    private var unsent = 0
    /// Of all buckets.
    private(set) var calls: [BucketCall] = []
    /// When each day began.
    private(set) var days: [UInt64] = [0]
    /// When faults began and ended that delay what nodes do.
    var disturbances: [UInt64] = []
    var faults = 0
    /// The features that are no request, as far as they have come about.
    var used: Set<BucketFeature> = []
    /// Whether a fault lasts, and whether a disk has been replaced.
    var isDisturbed = false
    var hasLostDisk = false
    var mayShard = false
    /// When the bucket's own table was lost, with its settings.
    var settingsLost: ClosedRange<UInt64>?
    /// When the tables of other buckets were lost. No repair brings back their settings, such as the mirror's sync key.
    var lostTables: [String: UInt64] = [:]
    /// When a bucket's own table was lost, with its snapshots and its base.
    var historiesLost: UInt64?
    let source: SimulatedSource?
    /// The servers that its nodes can reach, by how the paths of their requests begin.
    var outbound: [(prefix: String, serve: Server)] = []
    /// By their names. To be set before the start.
    var settingValues: [String: String] = [:]
    private var settings: ProxySettings?
    private var failure: (any Error)?

    static let keys = ObjectKeys(clusterKey: ClusterKey(secret: Array("simulation".utf8)))
    private static let second = Simulation.second

    /// - Parameter scale: for a test of how a bucket spreads over devices, all of which are then in every ring.
    init(
        _ world: World, _ timeline: Timeline, _ features: Set<BucketFeature>, name: String = "",
        scale: (devices: Int, shards: ShardLimits)? = nil
    ) throws {
        self.world = world
        self.timeline = timeline
        self.name = name
        logger = Logger(label: "simulation") { _ in TimelineLog(timeline) }
        network = Network(world)
        let nodeCount = features.contains(.oneDisk) ? 1 : 3
        copies = features.contains(.oneCopy) ? 1 : features.contains(.twoCopies) ? 2 : nodeCount
        hasSingleProxy = features.contains(.singleProxy) || nodeCount == 1
        mayShard = features.contains(.shards)
        source = features.contains(.foreignBase) ? SimulatedSource(keepsVersions: world.chance(0.5)) : nil
        if features.contains(.idleUploads) { settingValues["s3.upload-expiry"] = "\(BucketModel.uploadExpiry)" }
        used = features.intersection(
            BucketFeature.fewerCopies.union([.erasureCoding, .singleProxy, .skew, .previousFormats]))
        let erasure = features.contains(.erasureCoding) ? ErasureScheme(data: 2, parity: 1) : nil
        let devices = scale?.devices ?? (features.contains(.lostListings) ? 9 : nodeCount)
        var policies = [MapPolicy(name: "first", isDefault: true, erasure: erasure), MapPolicy(name: "cold")]
        if features.contains(.conversions), copies == 3 {
            policies.append(MapPolicy(name: "coded", erasure: ErasureScheme(data: 2, parity: 1)))
        }
        policyNames = policies.map(\.name)
        let built = try Self.rings(devices: devices, copies: copies, policies: policies, isUniform: scale != nil)
        var rings = ClusterRings(
            version: 1, hasher: PathHasher(prefix: [], suffix: Array("\(world.random.next())".utf8)),
            account: built[0], container: built[1], objects: Array(built[2...]), previous: nil, policies: policies,
            hasOtherProxies: !hasSingleProxy)
        rings.formats = features.contains(.previousFormats) ? .release1 : .current
        // Tombstones outlast the calendar: a node that is down during a jump has not really been away for days.
        var times = ReplicationTimes(interval: .seconds(2), reclaimAfter: .hours(24 * 365), delayReaping: 0)
        times.orphanAge = .seconds(60)
        times.shards = ShardLimits(maxRows: 4, idleTime: .seconds(-3_600), interval: .milliseconds(500))
        times.shards.stripeEveryWrite(over: 3)
        times.shards.busyRate = 6
        if let scale { times.shards = scale.shards }
        // Ahead only, so that all clocks agree on the day.
        skews = (1...3).map { _ in features.contains(.skew) ? world.pick(0...3 * Int64(WallClock.ticksPerSecond)) : 0 }
        nodes = (1...nodeCount).map { number in
            let node = SimulatedNode(
                number, devices: stride(from: number - 1, to: devices, by: 3).map { UInt16($0) }, world: world,
                network: network, skew: skews[number - 1], rings: rings, times: times, isExpected: false,
                logger: logger,
                onCrash: { [unowned self] in restart($0) })
            node.objectKeys = Self.keys
            node.foreignSource = source
            // As on a real device, the head of a bucket with all its settings has to fit.
            node.maximumMetadata = 8 << 10
            if features.contains(.settings) { (node.maximumMetadata, node.segmentSize) = (128 << 10, 8 << 20) }
            node.mayShard = { [unowned self, isEager = scale != nil] in
                guard mayShard, isEager || world.chance(0.4) else { return false }
                used.insert(.shards)
                return true
            }
            return node
        }
    }

    /// Of accounts, containers and policies. Devices beyond the first three hold the containers, as SSDs would.
    private static func rings(devices: Int, copies: Int, policies: [MapPolicy], isUniform: Bool) throws -> [Ring] {
        try (0..<2 + policies.count).map { index in
            let replicas = index < 2 ? copies : policies[index - 2].erasure?.fragments ?? copies
            var builder = try RingBuilder(partPower: isUniform ? 8 : 3, replicas: Double(replicas), minPartHours: 0)
            for device in 0..<devices {
                let isUsed = isUniform || devices <= 3 || (index == 1) == (device >= 3)
                try builder.add(
                    RingDevice(
                        zone: device % 3, ip: "10.0.0.\(device % 3)", port: 1, device: "d\(device)",
                        weight: isUsed ? 1 : 0))
            }
            _ = try builder.rebalance(now: 0, seed: UInt64(index + 1))
            return builder.ring()
        }
    }

    func start() throws {
        settings = try ProxySettings(settingValues, proxies: nodes.count)
        for node in nodes { start(node) }
    }

    func start(_ node: SimulatedNode) {
        attempt { try node.start(nodes: nodes) }
        guard let process = node.running else { return }
        process.services.use(settings) { try? UserDirectory.simulated() }
        process.loop.outbound = { [unowned self, life = process.life, unowned loop = process.loop] request, then in
            guard let server = outbound.first(where: { request.target.starts(with: $0.prefix.utf8) }) else {
                return then(nil)
            }
            let latency = world.microseconds(1_000...20_000)
            world.after(latency, in: outside) { [self, loop] in
                server.serve(request) { [self] reply in world.after(latency, in: life, on: loop) { then(reply) } }
            }
        }
    }

    func destroy() { for node in nodes { node.destroy() } }

    var modelledCalls: [BucketCall] { calls.filter { $0.bucket == BucketCall.modelledBucket } }

    /// Whether the bucket has been neither deleted nor lost.
    var hasKeptSettings: Bool {
        settingsLost == nil && !modelledCalls.contains { $0.action == .deleteBucket && $0.outcome != .refused }
    }

    /// The names of the handlers that have got a request.
    var handlerNames: Set<String> { handlers.all }

    /// Lets time pass until something is the case.
    func wait(for subject: @autoclosure () -> String, seconds: UInt64 = 60, until isOver: () -> Bool) throws {
        let end = world.now + seconds * Self.second
        while failure == nil, !isOver() {
            guard world.now < end else { throw Simulation.Failure(description: "timed out waiting for \(subject())") }
            world.run(until: world.now + Self.second / 200)
        }
        if let failure { throw failure }
    }

    func wait(for calls: [BucketCall]) throws {
        try wait(for: "\(pending)") { calls.allSatisfy { $0.ended > 0 } }
    }

    /// Repeats a check for two minutes, while it returns a complaint.
    func retry(_ check: () throws -> String?) throws {
        let end = world.now + 120 * Self.second
        while let complaint = try check() {
            guard world.now < end else { throw Simulation.Failure(description: complaint) }
            world.run(until: world.now + 4 * Self.second)
        }
    }

    func waitForClients() throws { try wait(for: "\(pending)") { pending.isEmpty && unsent == 0 } }

    func settle() throws {
        try waitForClients()
        try wait(for: "all nodes to recover") { !isDisturbed && serving.count == nodes.count }
        guard hasLostDisk else { return }
        // The row of a failed write is corrected only after a minute.
        try wait(for: "the new disk to be filled: \(nodes.map(\.leftToDo))", seconds: 120) {
            nodes.allSatisfy(\.isWhole)
        }
    }

    var serving: [SimulatedNode.Running] { nodes.compactMap(\.running).filter { $0.proxy != nil } }

    /// The log records that all devices have written since their nodes started.
    var committedRecords: Int { serving.flatMap(\.order).reduce(0) { $0 + Int($1.log.statistics().committedRecords) } }

    private var proxies: [SimulatedNode.Running] { serving.filter { !hasSingleProxy || $0 === nodes[0].running } }

    private func attempt(_ work: () throws -> Void) {
        do { try work() } catch { failure = failure ?? error }
    }

    // MARK: Connections

    /// Sends a request to some node, on a connection of its own.
    func send(_ call: BucketCall, _ delivery: Delivery = Delivery()) {
        unsent += 1
        world.after(delivery.delay + 1, in: outside) { [self] in
            unsent -= 1
            guard !proxies.isEmpty else {
                return send(
                    call, Delivery(delay: Self.second / 10, gap: delivery.gap, disconnects: delivery.disconnects))
            }
            let process = world.pick(proxies)
            if let delay = delivery.faultDelay { breakLinks(after: delay, of: nodes.first { $0.running === process }) }
            (call.number, call.began) = (calls.count, world.now)
            calls.append(call)
            pending.append(call)
            timeline.add("\(name)\(call) at node \(process.life.number / 1_000)")
            let seconds = SimulatedNode.epoch / WallClock.ticksPerSecond + world.now / Self.second
            let isTruncated = delivery.disconnects && world.chance(0.3)
            if isTruncated { call.outcome = .refused }
            let bytes = call.request(now: Int64(seconds) + Int64(today) * 86_400)
            transmit(bytes, to: process, delivery, isTruncated: isTruncated) { [self] in end(call, $0) }
        }
    }

    /// Takes the request of a worker. There is no reply if the connection breaks.
    func receive(_ request: OutboundMessage, breaks: Bool, then: @escaping (OutboundReply?) -> Void) {
        guard !proxies.isEmpty else { return then(nil) }
        transmit(request.bytes, to: world.pick(proxies), Delivery(disconnects: breaks), isTruncated: false) { [self] in
            let response = HTTPResponse($0, hasBody: request.method != "HEAD")
            timeline.add(
                "  \(name)a worker's \(request.method) \(String(decoding: request.target, as: UTF8.self)) "
                    + "\(response?.status ?? 0)")
            then(response.map(OutboundReply.init))
        }
    }

    private func transmit(
        _ bytes: [UInt8], to process: SimulatedNode.Running, _ delivery: Delivery, isTruncated: Bool,
        then: @escaping ([UInt8]) -> Void
    ) {
        connectionCount += 1
        let number = connectionCount
        connections.append((number, process.life, then))
        let socket = SimulatedSocket(on: process.loop) { [self] response in
            world.after(world.microseconds(20...500), in: outside) { [self] in close(number, response) }
        }
        var time = world.now
        func arrive(after pause: UInt64 = 0, _ event: @escaping () -> Void) {
            time += pause + world.microseconds(20...500)
            world.at(time, in: process.life, on: process.loop, event)
        }
        let cut = world.chance(0.5) ? bytes.count - 1 : world.pick(1..<bytes.count)
        arrive { [self] in
            attempt { try accept(socket, in: process) }
            socket.receive(.bytes(bytes[..<cut]))
        }
        if !isTruncated { arrive(after: delivery.gap) { socket.receive(.bytes(bytes[cut...])) } }
        if delivery.gap > 0 { used.insert(.slowClients) }
        guard delivery.disconnects else { return }
        arrive(after: world.microseconds(0...30_000)) { [self] in
            faults += 1
            used.insert(.disconnects)
            close(number, [])
            socket.receive(world.pick([.end, .reset]))
        }
    }

    private func accept(_ socket: SimulatedSocket, in process: SimulatedNode.Running) throws {
        guard let proxy = process.proxy else { return }
        if servers[process.life.number] == nil {
            (proxy.settings, proxy.objectKeys) = (settings, Self.keys)
            servers[process.life.number] = try .serving(proxy, in: world, noting: handlers, logger: logger)
        }
        try servers[process.life.number]?.serve(socket)
        socket.pipeline.fireChannelActive()
    }

    private func close(_ number: Int, _ response: [UInt8]) {
        guard let index = connections.firstIndex(where: { $0.number == number }) else { return }
        connections.remove(at: index).end(response)
    }

    /// Ends the connections of processes that are gone.
    func breakConnections() {
        for connection in connections where connection.life.isOver { close(connection.number, []) }
    }

    private func end(_ call: BucketCall, _ response: [UInt8]) {
        pending.removeAll { $0 === call }
        attempt { try call.read(response: response) }
        let mayGoOn = call.outcome == .unknown && call.status != 404
        call.ended = world.now + (mayGoOn ? BucketModel.aftermath : 0)
        world.note(UInt64(call.status))
        timeline.add(
            "  \(name)#\(call.number) \(call.outcome) \(call.status) \(call.version ?? call.upload ?? call.shown ?? "")"
                + call.entries.map { "[\($0.key) \($0.content?.description ?? "marker") \($0.version ?? "-")]" }
                .joined())
    }

    /// Notes a write that has succeeded elsewhere.
    func assume(_ write: BucketCall) {
        world.run(until: world.now + Self.second / 100)
        (write.number, write.began, write.ended) = (calls.count, world.now, world.now)
        (write.outcome, write.status) = (.done, 200)
        calls.append(write)
        timeline.add("the source has \(write)")
    }

    /// Sends a request without rivals, and waits for its response.
    @discardableResult
    func alone(_ call: BucketCall) throws -> BucketCall {
        send(call)
        try wait(for: [call])
        return call
    }

    /// For requests that must succeed, because there is no fault.
    @discardableResult
    func insist(on request: @autoclosure () -> BucketCall) throws -> BucketCall {
        // A worker may delete an object while it is read.
        let first = try alone(request())
        let call = first.outcome == .done ? first : try alone(request())
        guard call.outcome == .done else {
            throw Simulation.Failure(description: "\(name)\(call) gets \(call.status) without any fault")
        }
        return call
    }

    // MARK: The calendar

    var today: Int { days.count - 1 }

    /// Moves all clocks ahead.
    func skip(days count: Int) {
        days += Array(repeating: world.now, count: count)
        for (node, skew) in zip(nodes, skews) {
            node.skew = skew + Int64(today) * 86_400 * Int64(WallClock.ticksPerSecond)
        }
        timeline.add("\(name)day \(today) begins")
    }
}
