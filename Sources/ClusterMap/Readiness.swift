import Ring
package import StorageWire

/// What one node reports for the decision on readiness. It leaves out counters, so it rarely changes.
package struct NodeCondition: Equatable, Sendable {
    package enum Phase: String, Sendable {
        case starting, serving, stopping
    }

    let phase: Phase
    /// The ids of the nodes that it cannot reach.
    let unreached: Set<String>
    let ringsVersion: UInt64
    /// Device ids.
    let readable, writable, healthy, inSync, settled, backfilling: Set<Int>

    package init(_ status: NodeStatus, phase: Phase = .serving, unreached: Set<String> = []) {
        func devices(where isIncluded: (DeviceStatus) -> Bool) -> Set<Int> {
            Set(status.devices.filter(isIncluded).map { Int($0.device) })
        }
        self.phase = phase
        self.unreached = unreached
        ringsVersion = status.ringsVersion
        readable = devices { !["hung", "failing"].contains($0.state) }
        // A slow device is used if there is no other, and a full one still takes deletes.
        writable = devices { $0.isWorking || $0.state == "slow" }
        healthy = devices { $0.isWorking }
        inSync = devices { $0.isWorking && $0.behindPartitions == 0 && !["full", "index damaged"].contains($0.state) }
        settled = devices { $0.settledVersion >= 0 }
        backfilling = devices { $0.behindPartitions > 0 }
    }
}

/// Whether a node should get clients' requests, and whether it may be stopped. Does no I/O.
///
/// See `Documentation/decisions/0097-readiness-is-decided-on-request.md`.
package struct Readiness: Equatable, Sendable {
    /// Why a node is not ready, the most serious first.
    package enum Obstacle: Comparable, Sendable {
        case stopping, removed, noQuorum, starting
        // A node with one of these still serves, through the others' devices.
        case deviceFailed, unreached, backfilling

        package var reason: String {
            switch self {
            case .stopping: "it is stopping"
            case .removed: "it has been removed from the cluster"
            case .noQuorum: "it reaches too few working devices"
            case .starting: "it is starting"
            case .deviceFailed: "one of its devices is missing or has failed"
            case .unreached: "another node cannot reach it"
            case .backfilling: "it is backfilling"
            }
        }
    }

    /// `nil` if the node is ready.
    package private(set) var obstacle: Obstacle?
    /// Sentences on why the other nodes cannot read and write everything without this one; `nil` if they can.
    package private(set) var whyNeeded: String? = "It is stopping."
    package var isStoppable: Bool { whyNeeded == nil }
    /// Whether this node reaches a quorum of every partition.
    package private(set) var isReadable = false
    package private(set) var isWritable = false

    /// Of a node that is shutting down, and can no longer find out.
    package static let stopped = Readiness(obstacle: .stopping)

    private init(obstacle: Obstacle) { self.obstacle = obstacle }

    /// - Parameter conditions: of the nodes that have responded, and of this one, by id.
    package init(of id: String, in map: ClusterMap, conditions: [String: NodeCondition]) {
        guard map.node(id) != nil, let own = conditions[id] else {
            obstacle = .removed
            whyNeeded = nil
            return
        }
        let view = View(map: map, id: id, reached: conditions.filter { !own.unreached.contains($0.key) })
        let quorums = RingQuorum.all(of: map.rings, policies: map.policies)
        let (readable, writable) = (view.devices(\.readable), view.devices(\.writable))
        isReadable = quorums.allSatisfy { $0.canRead(readable) }
        isWritable = own.phase != .stopping && quorums.allSatisfy { $0.canWrite(writable) }
        whyNeeded = view.whyNeeded(quorums)
        if own.phase == .stopping {
            obstacle = .stopping
        } else if quorums.contains(where: { $0.isDefault && $0.lacksMost(writable) }) {
            obstacle = .noQuorum
        } else {
            obstacle = own.phase == .starting ? .starting : view.ownFault
        }
    }

    /// Takes effect at once, while the rest may be a moment old.
    package mutating func noteStop() {
        obstacle = .stopping
        isWritable = false
    }
}

/// The cluster as one node sees it.
private struct View {
    let map: ClusterMap
    let id: String
    let reached: [String: NodeCondition]
    /// The nodes that serve and reach a majority. One that is cut off itself must not make the others unready.
    private let witnesses: [String: NodeCondition]
    private let unreached: Set<String>

    init(map: ClusterMap, id: String, reached: [String: NodeCondition]) {
        self.map = map
        self.id = id
        self.reached = reached
        let witnesses = reached.filter { $0.value.phase == .serving && 2 * $0.value.unreached.count < map.nodes.count }
        self.witnesses = witnesses
        unreached = Set(witnesses.values.flatMap(\.unreached))
    }

    func devices(_ kind: (NodeCondition) -> Set<Int>) -> Set<Int> { Set(reached.values.flatMap(kind)) }

    private var otherGateways: [MapNode] {
        map.nodes.filter { $0.id != id && $0.role.hasAPI && witnesses[$0.id] != nil }
    }

    /// `nil` also if so many nodes have faults that this one has to keep serving. Every node ranks them the same way.
    var ownFault: Readiness.Obstacle? {
        guard let own = fault(of: id) else { return nil }
        let others = otherGateways
        let worse = others.count { node in fault(of: node.id).map { ($0, node.id) < (own, id) } ?? false }
        // Two unready pods keep a disruption budget from evicting any.
        let maxUnready = min(max(2, (others.count + 1) / 3), others.count)
        return worse < maxUnready ? own : nil
    }

    private func fault(of node: String) -> Readiness.Obstacle? {
        guard let condition = reached[node] else { return nil }
        if map.devices(of: node).contains(where: { $0.state == .active && !condition.healthy.contains($0.id) }) {
            return .deviceFailed
        }
        if unreached.contains(node) { return .unreached }
        return condition.backfilling.isEmpty ? nil : .backfilling
    }

    func whyNeeded(_ quorums: [RingQuorum]) -> String? {
        let others = reached.filter { $0.key != id && $0.value.phase == .serving && !unreached.contains($0.key) }
        guard !otherGateways.isEmpty else { return "No other node serves clients." }
        guard keepsControlMajority(with: Set(others.keys)) else {
            return "The control nodes would lose their majority."
        }
        // A node with older rings does not know yet which partitions it lacks.
        let current = others.values.filter { map.previous == nil || $0.ringsVersion == map.version }
        let inSync = Set(current.flatMap(\.inSync))
        // A device misses fragments after any outage, without being out of sync. Only a replication pass shows it.
        let settled = inSync.intersection(current.flatMap(\.settled))
        if let short = quorums.first(where: { !$0.canWrite($0.erasure == nil ? inSync : settled) }) {
            let lasting = Restarts(map).outages(of: id).map(\.message)
            guard lasting.isEmpty else { return lasting.joined(separator: " ") }
            return "Too few of their devices are up, in sync and not full for "
                + (short.policy.map { "policy \($0.name)." } ?? "the listings.")
        }
        guard let previous = map.previous else { return nil }
        let healthy = Set(others.values.flatMap(\.healthy))
        let isReadable = RingQuorum.all(of: previous, policies: map.policies).allSatisfy { $0.canRead(healthy) }
        return isReadable ? nil : "The rebalance still needs its data."
    }

    private func keepsControlMajority(with others: Set<String>) -> Bool {
        let members = map.controlMembers.map(\.id)
        return !members.contains(id) || 2 * members.count(where: others.contains) > members.count
    }
}

/// What the requests to one ring need.
private struct RingQuorum {
    let ring: Ring
    /// `nil` for accounts and containers.
    let policy: MapPolicy?

    var erasure: ErasureScheme? { policy?.erasure }
    var isDefault: Bool { policy?.isDefault == true }

    static func all(of rings: PerRing<Ring>, policies: [MapPolicy]) -> [RingQuorum] {
        let objects = zip(rings.objects, policies).filter { !$0.1.isRemoved }.map {
            RingQuorum(ring: $0.0, policy: $0.1)
        }
        return [RingQuorum(ring: rings.account, policy: nil), RingQuorum(ring: rings.container, policy: nil)] + objects
    }

    func canRead(_ devices: Set<Int>) -> Bool { partitionsWithoutQuorum(devices) == 0 }

    /// Fragments may go to handoffs.
    func canWrite(_ devices: Set<Int>) -> Bool {
        let targets = ring.devices.compactMap { $0 }.count { devices.contains($0.id) && $0.weight > 0 }
        return targets >= (erasure?.writeQuorum ?? 0) && canRead(devices)
    }

    func lacksMost(_ devices: Set<Int>) -> Bool { 2 * partitionsWithoutQuorum(devices) > ring.partitionCount }

    private func partitionsWithoutQuorum(_ devices: Set<Int>) -> Int {
        let isAvailable = ring.devices.map { device in device.map { devices.contains($0.id) } ?? true }
        guard isAvailable.contains(false) else { return 0 }
        let (erasure, isEventual) = (erasure, policy?.isEventual == true)
        return (0..<ring.partitionCount).count { partition in
            let primaries = ring.primaries(of: partition)
            let replicas = min(primaries.count, erasure?.replicas ?? .max)
            var (votes, fragments) = (0, 0)
            for index in 0..<primaries.count where isAvailable[primaries[index]] {
                fragments += 1
                if index < replicas { votes += 1 }
            }
            return votes < (isEventual ? 1 : Quorum(replicas: replicas).majority) || fragments < (erasure?.data ?? 0)
        }
    }
}
