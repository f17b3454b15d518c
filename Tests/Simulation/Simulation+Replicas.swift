import ClusterMap
import Ring
import Storage

/// Runs in which rings go from three replicas to five and back, one `ReplicaStep` at a time.
extension Simulation {
    /// Faults begin only this soon after a step, so that the cluster settles and the next step comes.
    private static let faultWindow = 4 * second

    /// Takes a step or waits for one. Returns `false` if it is time for a fault instead.
    func changeReplicas() -> Bool {
        let count = Int(rings.container.replicaCount)
        if count == 4, rings.previous?.container.replicaCount == 3, !shape.isSparing, world.chance(0.05) {
            take(.undo)
            return true
        }
        guard world.now >= nextReplicaStep else { return false }
        guard isSettled, nodes.allSatisfy({ $0.isExpected || $0.isWhole }) else { return true }
        let hasRoom = builders[0].devices.count { $0?.weight ?? 0 > 0 } > count
        guard hasRoom || count > 3 else { return false }
        let isShrinking = count == 5 || rings.previous?.container.replicaCount == 5
        take(hasRoom && !isShrinking ? .add : .drop(1))
        return true
    }

    private func take(_ step: ReplicaStep) {
        let version = rings.version + 1
        do {
            for index in 0..<shape.ringsThatGainReplicas {
                try step.apply(to: &builders[index], now: Int(version))
                if step == .add { try builders[index].rebalance(now: Int(version), seed: version) }
            }
        } catch { return fail("the step \(step) is refused: \(error)") }
        rings = Self.rings(builders, version: version, shape: shape, after: step == .undo ? rings.before : rings)
        timeline.add("\(step): listings have \(rings.container.replicaCount) replicas in rings \(version)")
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
}
