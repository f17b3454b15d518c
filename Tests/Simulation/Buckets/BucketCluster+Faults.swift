import Daemon
import Storage

/// Faults of one node at a time.
extension BucketCluster {
    /// Kills a node or cuts its power.
    func crash(after delay: UInt64) {
        disturb(after: delay, .crashes) { [self] node in restart(node) }
    }

    /// Cuts a node off, or pauses it.
    func breakLinks(after delay: UInt64, of chosen: SimulatedNode? = nil) {
        disturb(after: delay, .linkFaults) { [self] any in
            let node = chosen ?? any
            let duration = world.microseconds(100_000...3_500_000)
            if world.chance(0.3) {
                timeline.add("node \(node.number) pauses for \(duration / 1_000_000) ms")
                node.pause(for: duration)
            } else {
                timeline.add("node \(node.number) is cut off for \(duration / 1_000_000) ms")
                for other in nodes where other !== node {
                    let way = Network.Way(from: node.number, to: other.number)
                    for way in [way, way.back] { network.cut(way) }
                }
            }
            recover(after: duration) { [self] in network.healAll() }
        }
    }

    /// Slows a node's disk down, fails one of its syncs, or replaces it with an empty one.
    func breakDisk(after delay: UInt64) {
        disturb(after: delay, .diskFaults) { [self] node in
            switch world.pick(0..<3) {
            case 0 where !hasLostDisk && copies > 1:
                hasLostDisk = true
                restart(node, replacesDisk: true)
            case 1:
                timeline.add("a sync of node \(node.number) is going to fail")
                node.planSyncFailure(within: 4)
                world.after(world.microseconds(100_000...2_000_000), in: outside) { [self] in restart(node) }
            default:
                timeline.add("the disk of node \(node.number) is slow")
                node.hasSlowDisks = true
                recover(after: world.microseconds(500_000...3_000_000)) { node.hasSlowDisks = false }
            }
        }
    }

    private func disturb(after delay: UInt64, _ feature: BucketFeature, _ fault: @escaping (SimulatedNode) -> Void) {
        world.after(delay, in: outside) { [self] in
            guard !isDisturbed, serving.count == nodes.count else { return }
            isDisturbed = true
            faults += 1
            used.insert(feature)
            disturbances.append(world.now)
            fault(world.pick(nodes))
        }
    }

    private func recover(after duration: UInt64, _ repair: @escaping () -> Void) {
        world.after(duration, in: outside) { [self] in
            repair()
            disturbances.append(world.now)
            isDisturbed = false
        }
    }

    func restart(_ node: SimulatedNode, replacesDisk: Bool = false) {
        guard node.running != nil else { return }
        isDisturbed = true
        timeline.add("node \(node.number) crashes" + (replacesDisk ? ", and gets an empty disk" : ""))
        node.end(losesPower: world.chance(0.5))
        if replacesDisk { node.replaceDisk() }
        breakConnections()
        recover(after: world.microseconds(100_000...2_000_000)) { [self] in start(node) }
    }

    func workers(named name: String) -> [WorkerControl] {
        serving.flatMap(\.services.controls).filter { $0.name == name }
    }

    /// Lets time pass until a lifecycle worker is in the bucket, or has had the time to get there.
    func awaitLifecycle() {
        let (end, workers) = (world.now + 3 * Simulation.second, workers(named: "lifecycle"))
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
