import ClusterMap
import DeviceLog
import Proxy
import Ring
import Storage

/// What goes wrong while the operator works.
extension OperatorSimulation {
    /// Each run has some kinds of faults: what all of them together hide, a few may show.
    func misbehaveLater() {
        let all: [(SimulatedNode) -> Void] = [
            { [self] in restart($0, losesPower: false) }, { [self] in restart($0, losesPower: true) },
            { $0.planCrash(within: 60) }, { $0.planSyncFailure(within: 30) },
            { [self] in $0.pause(for: duration) }, cutOff, fill, pauseDisk, startWithoutDisk, rot, killDisk, killNodes,
        ]
        let kinds = all.filter { _ in world.chance(0.4) }
        if hasBusyDisks || hasLateMaps { keepDisksBusy() }
        repeatWhileLoading(every: 200_000...5_000_000) { [self] in
            guard !kinds.isEmpty, case let node = world.pick(nodes), node.running != nil, !node.disks.isEmpty else {
                return
            }
            faults += 1
            world.pick(kinds)(node)
        }
        repeatWhileLoading(every: 200_000...(world.pick([2, 8, 20]) * 1_000_000)) { [self] in
            guard operate(), world.chance(0.3) else { return }
            // Killed during the change.
            world.after(world.microseconds(100...1_000_000), in: outside) { [self] in
                guard isLoading else { return }
                faults += 1
                let node = world.pick(nodes)
                if world.chance(0.3) {
                    node.planCrash(within: 10)
                } else {
                    restart(node, losesPower: world.chance(0.5))
                }
            }
        }
    }

    private func repeatWhileLoading(every pause: ClosedRange<UInt64>, _ action: @escaping () -> Void) {
        world.after(world.microseconds(pause), in: outside) { [self] in
            guard isLoading else { return }
            action()
            repeatWhileLoading(every: pause, action)
        }
    }

    private var duration: UInt64 { world.microseconds(1_000...6_000_000) }

    // MARK: Processes and links

    func start(_ node: SimulatedNode) {
        guard node.running == nil, !deadNodes.contains(node.number) else { return }
        timeline.add("\(node.name) starts")
        do { try node.start(nodes: nodes) } catch {
            guard node.hasCrashed || node.isShort else { return fail("\(node.name) cannot start: \(error)") }
            node.end(losesPower: node.hasCrashed)
            world.after(duration, in: outside) { [self] in start(node) }
        }
        tell(node)
    }

    func restart(_ node: SimulatedNode, losesPower: Bool) {
        timeline.add("\(node.name) \(losesPower ? "loses power" : "is killed")")
        node.end(losesPower: losesPower)
        world.after(duration / 2, in: outside) { [self] in start(node) }
    }

    private func cutOff(_ node: SimulatedNode) {
        timeline.add("\(node.name) is cut off")
        let ways = nodes.filter { $0 !== node }.map { Network.Way(from: node.number, to: $0.number) }
        for way in ways + ways.map(\.back) {
            network.cut(way)
            world.after(4 * Self.second, in: outside) { [self] in network.heal(way) }
        }
    }

    // MARK: Disks

    private func fill(_ node: SimulatedNode) {
        timeline.add("the disks of \(node.name) are nearly full")
        node.setFree(Int64(world.pick(0...100_000)))
        world.after(duration, in: outside) { node.setFree(nil) }
    }

    /// One pass of the replicators follows the other, on slow disks.
    ///
    /// Slow jobs make a pass outlast its rings. With slow commits instead, a whole pass of one node fits between
    /// another's decision to drop a copy and the commit that drops it.
    private func keepDisksBusy() {
        repeatWhileLoading(every: 100_000...400_000) { [self] in
            for node in nodes {
                if hasLateMaps { node.hasSlowDisks = true } else { node.jobTime = 1_000...300_000 }
                node.running?.services.catchUp()
            }
        }
    }

    private func pauseDisk(of node: SimulatedNode) {
        let index = world.pick(node.disks.indices)
        timeline.add("device \(node.disks[index].id) pauses")
        node.disks[index].pausedUntil = world.now + duration
    }

    /// Two disks pause for three seconds in turn, and never together, as shingled hard disks do.
    func pauseDisksInTurn() {
        var disks = nodes.flatMap { node in node.disks.indices.map { (node: node, index: $0) } }
        disks = Array(disks.shuffled(using: &world.random).prefix(2))
        repeatWhileLoading(every: 7_000_000...7_000_000) { [self] in
            disks.reverse()
            faults += 1
            timeline.add("device \(disks[0].node.disks[disks[0].index].id) pauses")
            disks[0].node.disks[disks[0].index].pausedUntil = world.now + 3 * Self.second
        }
    }

    /// The node starts again before one of its disks is mounted.
    private func startWithoutDisk(_ node: SimulatedNode) {
        let index = world.pick(node.disks.indices)
        guard !node.disks[index].isMissing else { return }
        let disk = node.disks[index]
        timeline.add("device \(disk.id) will be mounted late")
        restart(node, losesPower: world.chance(0.5))
        node.disks[index].isMissing = true
        world.after(3 * Self.second + duration, in: outside) { [self] in
            guard !deadDisks.contains(disk.path) else { return }
            timeline.add("device \(disk.id) is mounted")
            node.mount(disk.files)
        }
    }

    private func rot(_ node: SimulatedNode) {
        let device = rottenDevice ?? world.pick(node.disks).id
        guard node.running?.logs[device] != nil, let place = node.rot(device) else { return }
        rottenDevice = device
        flippedBits += 1
        timeline.add("a bit changes on device \(device): \(place)")
        if world.chance(0.5) { restart(node, losesPower: false) }
    }

    private func killDisk(of node: SimulatedNode) {
        let index = world.pick(node.disks.indices)
        guard destroy([node.disks[index]]) else { return }
        restart(node, losesPower: true)
        node.disks[index].isMissing = true
    }

    /// One node, or all but one.
    private func killNodes(_ node: SimulatedNode) {
        let alive = nodes.filter { !deadNodes.contains($0.number) }
        let lost = world.chance(0.5) ? [node] : alive.filter { $0 !== node }
        guard lost.count < alive.count, !lost.isEmpty, destroy(lost.flatMap(\.disks)) else { return }
        for node in lost {
            timeline.add("\(node.name) is lost")
            node.end(losesPower: true)
            deadNodes.insert(node.number)
        }
    }

    /// Excuses the objects whose newest copies are on these disks. Returns `false` if that cannot be seen just now.
    private func destroy(_ disks: [SimulatedNode.Disk]) -> Bool {
        let alive = nodes.filter { !deadNodes.contains($0.number) }
        let logs = alive.flatMap { $0.running?.order ?? [] }
        let living = map.devices.filter { !deadDisks.contains($0.path) }
        guard deaths < 2, world.chance(0.5), alive.allSatisfy({ $0.rings.version == map.version }),
            living.allSatisfy({ device in logs.contains { Int($0.id) == device.id } }),
            disks.contains(where: { !deadDisks.contains($0.path) })
        else { return false }
        let (dying, rings) = (Set(disks.map(\.id)), rings)
        for key in keys {
            let object = ObjectKey(policy: 0, hash: key.hash(rings.hasher))
            let primaries = rings.objects[0].devices(of: object.hash)
            func newest(where isIncluded: (UInt16) -> Bool) -> UInt64 {
                logs.filter { isIncluded($0.id) }.compactMap { try? $0.log.version(of: object).timestamp }.max() ?? 0
            }
            // Another device may be just about to drop its copy.
            let surviving = newest { !dying.contains($0) && primaries.contains($0) }
            if newest(where: dying.contains) > surviving { ledger.lose(key, at: world.now) }
        }
        timeline.add("devices \(dying.sorted()) are lost")
        deaths += dying.count
        deadDisks.formUnion(disks.map(\.path))
        return true
    }

    func heal() {
        timeline.add("the faults end")
        network.healAll()
        for node in nodes {
            node.jobTime = SimulatedNode.work
            node.mend()
            start(node)
        }
        run(seconds: 10)
    }
}
