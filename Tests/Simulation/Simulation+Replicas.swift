import ClusterMap
import Ring
import Storage

/// Runs in which rings gain and lose replicas, one `ReplicaStep` at a time.
extension Simulation {
    /// Faults begin only this soon after a step, so that the cluster settles and the next step comes.
    private static let faultWindow = 4 * second

    /// Takes a step or waits for one. Returns `false` if it is time for a fault instead.
    func changeReplicas() -> Bool {
        let count = Int(rings.container.replicaCount)
        if count == 4, rings.previous?.container.replicaCount == 3, !shape.isSparing, world.chance(0.05) {
            take(.undo, in: 0..<shape.ringsThatGainReplicas)
            return true
        }
        guard world.now >= nextReplicaStep else { return false }
        guard isSettled, nodes.allSatisfy({ $0.isExpected || $0.isWhole }) else { return true }
        let hasRoom = builders[0].devices.count { $0?.weight ?? 0 > 0 } > count
        guard hasRoom || count > 3 else { return false }
        let isShrinking = count == 5 || rings.previous?.container.replicaCount == 5
        take(hasRoom && !isShrinking ? .add : .drop(1), in: 0..<shape.ringsThatGainReplicas)
        return true
    }

    /// The same for a raise in the order of `ReplicaGrowth`: first the listings, then the objects.
    func raiseReplicas(to target: Int) -> Bool {
        let indices = Int(builders[0].replicas) < target ? 0..<2 : 2..<4
        let count = Int(builders[indices.lowerBound].replicas)
        let isRaisingQuorum =
            count.isMultiple(of: 2) && rings.previous?.all[indices.lowerBound].replicaCount == Double(count - 1)
        if isRaisingQuorum, !shape.isSparing, world.chance(0.03) {
            take(.undo, in: indices)
            return true
        }
        // Fewer than three replicas ride out no fault.
        let forbidsFaults = shape.isSparing && shape.firstReplicas.objects < 3
        // The first step waits for data.
        guard count < target, world.now >= max(nextReplicaStep, Self.faultWindow) else { return forbidsFaults }
        if isSettled, nodes.allSatisfy({ $0.isExpected || $0.isWhole }) {
            take(.add, in: indices)
        } else if let node = nodes.first(where: \.isReadOnly) {
            restart(node, after: Self.second, losesPower: false)
        }
        return true
    }

    /// Those of the first storage policy.
    package var objectReplicas: Int { Int(builders[2].replicas) }

    private func take(_ step: ReplicaStep, in indices: Range<Int>) {
        let version = rings.version + 1
        do {
            for index in indices {
                try step.apply(to: &builders[index], now: Int(version))
                if step == .add { try builders[index].rebalance(now: Int(version), seed: version) }
            }
        } catch { return fail("the step \(step) is refused: \(error)") }
        rings = Self.rings(builders, version: version, shape: shape, after: step == .undo ? rings.before : rings)
        timeline.add("\(step): there are \(builders.map(\.replicas)) replicas in rings \(version)")
        faults += 1
        maxListingReplicas = max(maxListingReplicas, Int(rings.container.replicaCount))
        // A replica that is out of sync counts as the one fault.
        if shape.isSparing { quietFrom = world.now + Self.faultWindow }
        nextReplicaStep = max(world.now, quietFrom) + Self.faultWindow
        for node in nodes { tell(node) }
    }
}

extension Simulation.Shape {
    mutating func addReplicaSteps(using random: inout SeededGenerator) {
        nodes = max(nodes, joins ? 6 : 5)
        seconds += 30
        upgrades = false
        ringsThatGainReplicas = erasure == nil && Int.random(in: 0..<4, using: &random) == 0 ? 3 : 2
    }

    mutating func start(with replicas: Int, target: Int? = nil) {
        firstReplicas = (replicas, replicas)
        targetReplicas = target
        erasure = nil
        upgrades = false
        ringsThatGainReplicas = 0
        nodes = max(nodes, minDevices + (joins ? 1 : 0))
        // The one replica that has a write must not lose it.
        if replicas < 2 { (rotten, wiped) = (nil, nil) }
    }

    mutating func raise(from replicas: Int, to target: Int, using random: inout SeededGenerator) {
        start(with: replicas, target: target)
        seconds += 45
        // Few runs have time for all four steps.
        if Bool.random(using: &random) { firstReplicas.listings = target }
    }
}
