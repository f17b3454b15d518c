import ClusterMap
import Daemon
import Logging
import NIOCore
import Proxy
import Ring
import Storage
import StorageWire

/// A store as users start it, and an operator who changes its map among faults, from one seed.
///
/// It checks that nothing acknowledged is lost while a copy survives, and that everything is served once the faults
/// have ended and the operator has followed `doctor`'s advice.
package final class OperatorSimulation: SeededRun {
    let world: World
    let network: Network
    let timeline: Timeline
    /// Clients, faults and the operator.
    let outside = Life(0)
    /// At the start.
    package let replicas: Int
    /// The only faults are disks that pause in turn, and no request may fail.
    let isCalm: Bool
    /// Whether the rings change in the middle of the replicators' passes.
    let hasBusyDisks: Bool
    /// Whether nodes with different rings hand an only copy to each other: maps arrive late, and commits are slow.
    let hasLateMaps: Bool

    /// The newest map. Its agreement has a simulation of its own.
    private(set) var map: ClusterMap
    private var devicesByVersion: [UInt64: [MapDevice]] = [:]
    /// The members.
    var nodes: [SimulatedNode] = []
    private var formerNodes: [SimulatedNode] = []
    /// The numbers of the nodes that never start again.
    var deadNodes: Set<Int> = []
    /// The paths of the disks that never come back.
    var deadDisks: Set<String> = []
    /// The one device on which bits change.
    var rottenDevice: UInt16?
    var flippedBits = 0
    /// How often disks have died.
    var deaths = 0
    /// Whether a disk has left with its data, which the other replicas were to replace.
    var hasGivenUpDisk = false
    /// Whether a command has advised `bucket repair`.
    var needsRepair = false
    /// The names of the kinds of `MapChange` that have been made.
    package private(set) var changes: Set<String> = []

    let keys = (0..<24).map { Key(number: $0, isEventual: false, bucket: $0 % 4) }
    var ledger = Ledger(keys: 24)
    /// Bodies by their ETags.
    var bodies: [[UInt8]: Int] = [:]
    var counter = 0
    var (steps, unknown, faults, busyClients) = (0, 0, 0, 0)
    var isLoading = false
    var failure: Simulation.Failure?

    static let second = Simulation.second
    /// The map's clock runs faster, so that `min_part_hours` passes while data moves.
    private static let mapSecondsPerSecond: UInt64 = 1_200
    private static let hasher = PathHasher(prefix: [], suffix: Array("simulation".utf8))

    package init(seed: UInt64, report: ((String) -> Void)? = nil) throws {
        world = World(seed: seed)
        network = Network(world)
        timeline = Timeline(world, report)
        hasBusyDisks = seed % 16 == 7
        hasLateMaps = seed % 16 == 15
        replicas = hasLateMaps ? 1 : world.pick([1, 1, 2, 3, 3])
        isCalm = world.chance(hasLateMaps ? 0 : 0.06)
        let devices = replicas + (isCalm ? 3 : world.pick([0, 0, 1, 2]))
        var builder = try RingBuilder(partPower: 5, replicas: Double(replicas), minPartHours: 1)
        for id in 0..<devices {
            try builder.add(RingDevice(zone: id, ip: "10.0.0.1", port: 1, device: "d\(id)", weight: 100))
        }
        var builders = PerRing(account: builder, container: builder, objects: [builder])
        var ringSeed = seed
        try builders.forEach { (builder) throws(RingBuilderError) in
            ringSeed &+= 1
            try builder.rebalance(now: 0, seed: ringSeed)
        }
        map = try ClusterMap.first(clusterID: "simulation", node: Self.mapNode(1), builders: builders)
        map.finishedFormats = .current
        devicesByVersion[map.version] = map.devices
        timeline.add("\(replicas) replicas on \(devices) devices\(isCalm ? ", calm" : "")")
        nodes = [makeNode(1, isExpected: false)]
    }

    static func mapNode(_ number: Int) -> MapNode {
        var node = MapNode(
            id: "n\(number)", name: "n\(number)", host: "10.0.0.\(number)", storagePort: 1, apiPort: 2, role: .all,
            region: 1, zone: number)
        node.joinsWith = .current
        node.wireVersion = Int(WireVersion.spoken.upperBound.rawValue)
        return node
    }

    var rings: ClusterRings { ClusterRings(map: map, hasher: Self.hasher) }

    var nextNodeNumber: Int { nodes.count + formerNodes.count + 1 }

    private func makeNode(_ number: Int, isExpected: Bool) -> SimulatedNode {
        let node = SimulatedNode(
            number, devices: [], world: world, network: network, skew: 0, rings: rings,
            times: ReplicationTimes(interval: .seconds(5), reclaimAfter: .seconds(20), delayReaping: 0),
            isExpected: isExpected, logger: Logger(label: "simulation") { [timeline] _ in TimelineLog(timeline) },
            onCrash: { [unowned self] in restart($0, losesPower: $0.hasCrashed) })
        node.mapDevices = { [unowned self] in devicesByVersion[$0] ?? [] }
        node.audits = world.chance(0.5)
        node.segmentSize = world.pick([16 << 10, 256 << 10])
        return node
    }

    // MARK: One run

    package func run() throws -> Simulation.Figures {
        defer {
            world.end()
            for node in nodes + formerNodes { node.destroy() }
        }
        do { try runToTheEnd() } catch let failure as Simulation.Failure { throw failure } catch {
            throw Simulation.Failure(description: "a command has failed: \(error)")
        }
        return figures
    }

    private func runToTheEnd() throws {
        Remains.keep(self)
        start(nodes[0])
        settleLater()
        let joiners = hasLateMaps ? 2 : world.pick([0, 0, 1, 2, 2])
        for _ in 0..<joiners { addNode(devices: isCalm ? 3 : world.pick(1...2)) }
        try waitUntilSettled()
        try createContainers()
        isLoading = true
        for client in 0..<3 { act(client) }
        if isCalm { pauseDisksInTurn() } else { misbehaveLater() }
        run(seconds: isCalm ? 90 : world.pick(15...45))
        isLoading = false
        heal()
        try recover()
        if let failure { throw failure }
    }

    package func brokenPromise() -> Simulation.Failure? {
        do { _ = try run() } catch { return error as? Simulation.Failure }
        return nil
    }

    package var figures: Simulation.Figures {
        Simulation.Figures(
            virtualSeconds: Double(world.now) / 1e9, events: world.count, steps: steps, unknown: unknown,
            faults: faults, trace: world.trace)
    }

    func run(seconds: Int) { world.run(until: world.now + UInt64(seconds) * Self.second) }

    func fail(_ reason: String, file: StaticString = #fileID, line: Int = #line) {
        timeline.add("FAILURE: \(reason)")
        if failure == nil { failure = Simulation.Failure(description: reason, file: file, line: line) }
    }

    // MARK: The map

    /// The node on which the operator works.
    var desk: SimulatedNode? { nodes.first { network.answers($0.number, to: $0.number) } }

    /// What the nodes report to the operator.
    var statuses: [String: NodeStatus] {
        guard let desk else { return [:] }
        return nodes.filter { network.answers($0.number, to: desk.number) }
            .reduce(into: [:]) { $0[$1.name] = $1.running?.services.handler.status() }
    }

    /// Does what a command does. Returns whether the map has changed.
    ///
    /// - Parameter confirms: the operator's reply to the list of what would be lost.
    @discardableResult
    func send(_ change: MapChange, force: Bool = false, confirms: (LastCopies) -> Bool = { _ in true }) -> Bool {
        let statuses = statuses
        let changed: ClusterMap
        do {
            if case .forgetNodes(let names) = change {
                try map.checkLoss(of: names, answering: Set(statuses.keys))
            } else if statuses.count * 2 <= nodes.count {
                throw MapRefusal("there is no majority")
            }
            let copies =
                change.mayLoseCopies ? try LastCopies.check(change, in: map, statuses: statuses, force: force) : nil
            guard copies.map(confirms) ?? true else { throw MapRefusal("the operator has declined") }
            let now = SimulatedNode.epoch / 100_000 + world.now / Self.second * Self.mapSecondsPerSecond
            changed = try map.applying(change, id: "\(map.version)", now: Int(now)).map
            if copies?.needsListingRepair == true { needsRepair = true }
        } catch {
            timeline.add("refused: \(change): \(error)")
            return false
        }
        timeline.add("map \(changed.version): \(change)\(force ? " by force" : "")")
        changes.insert(String("\(change)".prefix { $0 != "(" }))
        adopt(changed, decidedBy: Set(statuses.keys))
        return true
    }

    private func adopt(_ changed: ClusterMap, decidedBy deciders: Set<String>) {
        for added in changed.nodes where map.node(added.id) == nil {
            let node = makeNode(nextNodeNumber, isExpected: true)
            node.join(rings)
            nodes.append(node)
            world.after(world.microseconds(1_000...2_000_000), in: outside) { [self] in start(node) }
        }
        if map.devices.contains(where: { old in !changed.devices.contains { $0.path == old.path } }) {
            hasGivenUpDisk = true
        }
        let before = map
        map = changed
        devicesByVersion[map.version] = map.devices
        for node in nodes where map.node(node.name) == nil {
            node.end(losesPower: false)
            deadNodes.insert(node.number)
            formerNodes.append(node)
        }
        nodes.removeAll { map.node($0.name) == nil }
        let rings = rings
        for node in nodes {
            if deciders.contains(node.name) || before.node(node.name) == nil { node.decided = rings }
            tell(node)
        }
    }

    /// A node follows the map a moment later, if it can reach the others.
    func tell(_ node: SimulatedNode) {
        let isLate = world.chance(hasLateMaps && isLoading ? 0.5 : 0.1)
        world.after(world.microseconds(1_000...(isLate ? 6_000_000 : 500_000)), in: outside) { [self] in
            guard node.running != nil, node.rings.version < map.version else { return }
            let isInformed = nodes.contains {
                $0.decided?.version == map.version && network.answers($0.number, to: node.number)
            }
            if isInformed { node.adopt(rings) }
            tell(node)
        }
    }

    /// Does what `Settler` does.
    private func settleLater() {
        world.after(Self.second, in: outside) { [self] in
            settleLater()
            guard map.previous != nil else { return }
            let settling = Settling(map, statuses: statuses)
            if ReplicaGrowth(map).isRaisingQuorum, settling.lacksDevice {
                send(.rebalance(settled: false))
            } else if settling.isSettled {
                send(.settle(version: map.version))
            } else if let partial = PartialSettling(map, statuses: statuses), haveCaughtUp(with: partial) {
                send(partial.change)
            }
        }
    }

    private func haveCaughtUp(with partial: PartialSettling) -> Bool {
        let responding = statuses
        return nodes.filter { responding[$0.name] != nil }.allSatisfy {
            $0.running?.services.handler.hasCaughtUp(with: partial, as: $0.name) == true
        }
    }

    /// `ringfort rebalance status --watch`.
    func waitUntilSettled(seconds: Int = 200, meanwhile: () throws -> Void = {}) throws {
        for _ in 0..<seconds {
            run(seconds: 1)
            try meanwhile()
            let settling = Settling(map, statuses: statuses)
            if settling.isDone, busyClients == 0, nodes.allSatisfy({ $0.running?.proxy != nil }) { return }
        }
        let obstacles = Settling(map, statuses: statuses).obstacles + nodes.compactMap(\.leftToDo)
        throw failure
            ?? Simulation.Failure(description: "the cluster does not settle: \(obstacles), \(busyClients) requests")
    }
}
