import ClusterMap
import Daemon
import HTTPServer
import Logging
import NIOCore
import Ring
import Storage

/// Three nodes that serve HTTP, with the connections to them, their calendar and their faults.
final class BucketCluster {
    /// How a request travels. Times are in nanoseconds.
    struct Delivery {
        var delay: UInt64 = 0
        /// Between the two pieces in which it is sent.
        var gap: UInt64 = 0
        /// The client leaves, in place of the second piece or soon after it.
        var disconnects = false
    }

    private let world: World
    private let timeline: Timeline
    private let logger: Logger
    private let outside = Life(0)
    private var nodes: [SimulatedNode] = []
    /// By the number of the process.
    private var servers: [Int: HTTPLoops] = [:]
    /// The requests that wait for a response, and the processes that have them.
    private(set) var pending: [(call: BucketCall, life: Life)] = []
    private(set) var calls: [BucketCall] = []
    /// When each day began.
    private(set) var days: [UInt64] = [0]
    private(set) var crashes: [UInt64] = []
    private(set) var faults = 0
    private var failure: (any Error)?

    private static let second = Simulation.second

    init(_ world: World, _ timeline: Timeline) throws {
        self.world = world
        self.timeline = timeline
        logger = Logger(label: "simulation") { _ in TimelineLog(timeline) }
        let network = Network(world)
        let built = try Simulation.builders(devices: 3, withoutLast: false, erasure: nil).map { $0.ring() }
        var rings = ClusterRings(
            version: 1, hasher: PathHasher(prefix: [], suffix: Array("\(world.random.next())".utf8)),
            account: built[0], container: built[1], objects: [built[2]], previous: nil,
            policies: [MapPolicy(name: "first", isDefault: true)])
        rings.formats = .current
        // Tombstones outlast the calendar: a node that is down during a jump has not really been away for days.
        let times = ReplicationTimes(interval: .seconds(2), reclaimAfter: .hours(24 * 365), delayReaping: 0)
        nodes = (1...3).map { number in
            SimulatedNode(
                number, devices: [UInt16(number - 1)], world: world, network: network, skew: 0, rings: rings,
                times: times, isExpected: false, logger: logger, onCrash: { [unowned self] in restart($0) })
        }
    }

    func start() throws {
        for node in nodes { try node.start(nodes: nodes) }
        // The store counts whole seconds, so it would not round an age from the first one up to the next midnight.
        world.run(until: Self.second)
        try settle()
    }

    func destroy() { for node in nodes { node.destroy() } }

    /// Lets time pass until something is the case, which must not take more than a minute.
    func wait(for subject: @autoclosure () -> String, until isOver: () -> Bool) throws {
        let end = world.now + 60 * Self.second
        while failure == nil, !isOver() {
            guard world.now < end else { throw Simulation.Failure(description: "timed out waiting for \(subject())") }
            world.run(until: world.now + Self.second / 200)
        }
        if let failure { throw failure }
    }

    func wait(for calls: [BucketCall]) throws {
        try wait(for: "\(pending.map(\.call))") { calls.allSatisfy { $0.ended > 0 } }
    }

    func settle() throws {
        try wait(for: pending.map(\.call))
        try wait(for: "all nodes to start") { serving.count == nodes.count }
    }

    private var serving: [SimulatedNode.Running] { nodes.compactMap(\.running).filter { $0.proxy != nil } }

    private func attempt(_ work: () throws -> Void) {
        do { try work() } catch { failure = failure ?? error }
    }

    // MARK: Connections

    /// Sends a request to some node, on a connection of its own.
    func send(_ call: BucketCall, _ delivery: Delivery = Delivery()) {
        world.after(delivery.delay + 1, in: outside) { [self] in connect(call, delivery, to: world.pick(serving)) }
    }

    private func connect(_ call: BucketCall, _ delivery: Delivery, to process: SimulatedNode.Running) {
        (call.number, call.began) = (calls.count, world.now)
        calls.append(call)
        pending.append((call, process.life))
        timeline.add("\(call) at node \(process.life.number / 1_000)")
        let seconds = SimulatedNode.epoch / WallClock.ticksPerSecond + world.now / Self.second
        let bytes = call.request(now: Int64(seconds) + Int64(today) * 86_400)
        let socket = SimulatedSocket(on: process.loop) { [self] response in
            world.after(world.microseconds(20...500), in: outside) { [self] in end(call, response) }
        }
        var time = world.now
        func arrive(after pause: UInt64 = 0, _ event: @escaping () -> Void) {
            time += pause + world.microseconds(20...500)
            world.at(time, in: process.life, on: process.loop, event)
        }
        let cut = world.chance(0.5) ? bytes.count - 1 : world.pick(1..<bytes.count)
        let isTruncated = delivery.disconnects && world.chance(0.3)
        if isTruncated { call.outcome = .refused }
        arrive { [self] in
            attempt { try accept(socket, in: process) }
            socket.receive(.bytes(bytes[..<cut]))
        }
        if !isTruncated { arrive(after: delivery.gap) { socket.receive(.bytes(bytes[cut...])) } }
        guard delivery.disconnects else { return }
        arrive(after: world.microseconds(0...30_000)) { [self] in
            faults += 1
            end(call, [])
            socket.receive(world.pick([.end, .reset]))
        }
    }

    private func accept(_ socket: SimulatedSocket, in process: SimulatedNode.Running) throws {
        guard let proxy = process.proxy else { return }
        let server = try servers[process.life.number] ?? .serving(proxy, in: world, logger: logger)
        servers[process.life.number] = server
        try server.serve(socket)
        socket.pipeline.fireChannelActive()
    }

    private func end(_ call: BucketCall, _ response: [UInt8]) {
        guard call.ended == 0 else { return }
        pending.removeAll { $0.call === call }
        attempt { try call.read(response: response) }
        let mayGoOn = call.outcome == .unknown && call.status != 404
        call.ended = world.now + (mayGoOn ? BucketModel.aftermath : 0)
        world.note(UInt64(call.status))
        timeline.add(
            "  #\(call.number) \(call.outcome) \(call.status) \(call.version ?? call.upload ?? "")"
                + call.entries.map { "[\($0.key) \($0.content?.description ?? "marker") \($0.version ?? "-")]" }
                .joined())
    }

    // MARK: The calendar and faults

    var today: Int { days.count - 1 }

    /// Moves all clocks ahead, once no client waits for a response.
    func skip(days count: Int) throws {
        try wait(for: pending.map(\.call))
        days += Array(repeating: world.now, count: count)
        for node in nodes { node.skew = Int64(today) * 86_400 * Int64(WallClock.ticksPerSecond) }
        timeline.add("day \(today) begins")
    }

    /// Kills a node or cuts its power, unless one is down already.
    func crash(after delay: UInt64) {
        world.after(delay, in: outside) { [self] in
            if serving.count == nodes.count { restart(world.pick(nodes)) }
        }
    }

    private func restart(_ node: SimulatedNode) {
        faults += 1
        crashes.append(world.now)
        timeline.add("node \(node.number) crashes")
        node.end(losesPower: world.chance(0.5))
        for (call, life) in pending where life.isOver { end(call, []) }
        world.after(world.microseconds(100_000...2_000_000), in: outside) { [self] in
            attempt { try node.start(nodes: nodes) }
        }
    }

    /// Lets time pass until a lifecycle worker is in the bucket, or has had the time to get there.
    func awaitLifecycle() {
        let (end, workers) = (world.now + 3 * Self.second, serving.compactMap(\.lifecycle))
        while world.now < end, workers.allSatisfy(\.status.activity.isEmpty) { world.run(until: world.now + 1_000_000) }
    }

    /// Pauses each lifecycle worker when it next enters the bucket. That stands for a bucket with many keys.
    func stallLifecycle(for duration: UInt64) {
        for process in serving {
            guard let worker = process.lifecycle else { continue }
            let usual = process.life.afterEvent
            var isArmed = true
            process.life.afterEvent = { [self] in
                usual()
                guard isArmed, !worker.status.activity.isEmpty else { return }
                isArmed = false
                faults += 1
                timeline.add("a lifecycle worker pauses for \(duration / 1_000_000) ms")
                worker.pause()
                world.after(duration, in: outside) { worker.resume() }
            }
        }
    }
}

extension SimulatedNode.Running {
    fileprivate var lifecycle: WorkerControl? { services.controls.first { $0.name == "lifecycle" } }
}
