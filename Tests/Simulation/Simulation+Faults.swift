import DeviceLog
import Ring
import Storage

/// What goes wrong, and what operators do.
extension Simulation {
    /// Until everybody has noticed that a node is back.
    private static let notice = 2 * second

    func makeFault() {
        let node = world.pick(nodes)
        let other = world.pick(nodes)
        let time = world.microseconds(1_000...8_000_000)
        if shape.ringsThatGainReplicas > 0, world.now >= quietFrom, changeReplicas() { return }
        if let target = shape.targetReplicas, world.now >= quietFrom, raiseReplicas(to: target) { return }
        if shape.isSparing {
            guard world.now >= quietFrom, nodes.allSatisfy({ $0.isExpected || $0.isWhole }) else { return }
            quietFrom = world.now + time + Self.notice
        }
        let kinds: [(Bool, () -> Void)] = [
            (shape.kills, { [self] in restart(node, after: time, losesPower: false) }),
            (shape.powerLosses, { [self] in restart(node, after: time, losesPower: true) }),
            (shape.blackouts, { [self] in blackOut(for: time) }),
            (shape.crashes, { node.planCrash(within: 60) }),
            (shape.pauses, { [self] in pause(node, for: time) }),
            (shape.partitions, { [self] in cut(node, other, for: time) }),
            (shape.partitions && !shape.isSparing, { [self] in split(for: time) }),
            (shape.slowDisks, { [self] in slowDown(node, for: time) }),
            (shape.sickDisks, { [self] in sicken(node, for: time) }),
            (shape.fullDisks, { [self] in fill(node, for: time) }),
            (shape.failingSyncs, { node.planSyncFailure(within: 30) }),
            (shape.sharesVolume, { [self] in failAllSyncs(for: time / 8) }),
            (shape.outages, { [self] in failDisk(of: node, for: time) }),
            (shape.rotten != nil, { [self] in rot(nodes[shape.rotten ?? 0]) }),
            (shape.wiped != nil, { [self] in replaceDisk(of: nodes[shape.wiped ?? 0], after: time) }),
            (shape.slowLinks, { [self] in slowDown(node, other, for: time) }),
            (shape.skew != 0, { [self] in setClock(of: node) }),
        ]
        if shape.joins, world.chance(0.2), let node = nodes.last, node.isExpected { return join(node) }
        if shape.ringChanges, world.chance(0.3) { return changeRings() }
        let possible = kinds.filter(\.0)
        guard !possible.isEmpty else { return }
        faults += 1
        world.pick(possible).1()
    }

    /// With one fault at a time a majority is always there: who is refused, and is not a client of a node that was stopped, has found a mistake.
    func refused(_ what: String, at node: Int, began: UInt64, _ reason: String) {
        guard shape.isSparing, began > (nodes[node - 1].running?.life.stoppedUntil ?? 0) + Self.notice else { return }
        fail("\(what) at node \(node) was refused after \((world.now - began) / 1_000_000) ms: \(reason)")
    }

    /// Whether everything is where the last change of the rings wants it.
    var isSettled: Bool {
        nodes.allSatisfy { $0.isExpected || $0.rings.version == rings.version && $0.isSettled }
    }

    /// A node that none of the others knows yet starts, and gets its share.
    private func join(_ node: SimulatedNode) {
        guard isSettled else { return }
        timeline.add("node \(node.number) joins")
        node.join(rings)
        start(node)
        setWeight(1, of: node.number - 1)
    }

    private func changeRings() {
        guard isSettled, let node = nodes.filter({ !$0.isExpected }).randomElement(using: &world.random) else { return }
        setWeight(world.pick([0, 0.5, 1, 2]), of: node.number - 1)
    }

    /// Gives a device another weight, or none: everybody hears of new rings.
    private func setWeight(_ weight: Double, of device: Int) {
        let version = rings.version + 1
        let others = builders[0].devices.count { ($0?.weight ?? 0) > 0 && $0?.id != device }
        guard weight > 0 || others >= shape.erasure?.fragments ?? 0 else { return }
        guard weight > 0 || shape.ringsThatGainReplicas == 0 || others >= 5 else { return }
        guard weight > 0 || others >= shape.targetReplicas ?? 0 else { return }
        let grows = shape.grows && builders[0].partPower < 6
        do {
            for index in builders.indices {
                if grows { builders[index].doublePartitions() }
                try builders[index].setWeight(weight, of: device)
                _ = try builders[index].rebalance(now: Int(version), seed: version)
            }
        } catch { return timeline.add("device \(device) can't have the weight \(weight): \(error)") }
        timeline.add("device \(device) has the weight \(weight) in rings \(version)")
        faults += 1
        rings = Self.rings(builders, version: version, shape: shape, after: rings)
        for node in nodes { tell(node) }
        guard shape.partitions, !shape.isSparing, world.chance(0.5) else { return }
        split(for: world.microseconds(3_000_000...15_000_000), around: device + 1)
    }

    /// A node hears of the rings of today, some time later, unless it is cut off from those who have decided on them.
    func tell(_ node: SimulatedNode) {
        let isLate = isLoading && !shape.isSparing && world.chance(0.25)
        world.after(world.microseconds(1_000...(isLate ? 15_000_000 : 3_000_000)), in: outside) { [self] in
            if apart.contains(node.number) { tell(node) } else { node.adopt(rings) }
        }
    }

    private func pause(_ node: SimulatedNode, for time: UInt64) {
        timeline.add("node \(node.number) stops for \(time / 1_000_000) ms")
        node.pause(for: time)
    }

    private func slowDown(_ node: SimulatedNode, for time: UInt64) {
        timeline.add("the disks of node \(node.number) are slow")
        node.hasSlowDisks = true
        world.after(time, in: outside) { node.hasSlowDisks = false }
    }

    /// Often for long enough that a hung one is avoided.
    private func sicken(_ node: SimulatedNode, for time: UInt64) {
        let (time, hangs) = (2 * time, world.chance(0.7))
        timeline.add("the disks of node \(node.number) \(hangs ? "hang" : "crawl") for \(time / 1_000_000) ms")
        node.sickness = (world.now + time, hangs)
        if shape.isSparing { quietFrom = world.now + time + 2 * Self.notice }
    }

    /// An empty disk without any room is none.
    private func fill(_ node: SimulatedNode, for time: UInt64) {
        guard node.running != nil else { return }
        timeline.add("the disks of node \(node.number) are nearly full")
        node.setFree(Int64.random(in: 0...100_000, using: &world.random))
        world.after(time, in: outside) { node.setFree(nil) }
    }

    /// Until an operator mounts it again; what was not synced is lost then.
    private func failDisk(of node: SimulatedNode, for time: UInt64) {
        guard node.running != nil else { return }
        let outage: FaultyFileSystem.Outage = world.pick([.readOnly, .gone])
        timeline.add("a disk of node \(node.number) is \(outage)")
        node.begin(outage)
        world.after(time, in: outside) { [self] in
            if node.hasOutage { restart(node, after: Self.second / 1_000, losesPower: true) }
        }
    }

    private func rot(_ node: SimulatedNode) {
        if let place = node.rot() { timeline.add("a bit changes at node \(node.number): \(place)") }
    }

    private func setClock(of node: SimulatedNode) {
        node.skew = Int64.random(in: -shape.skew...shape.skew, using: &world.random)
        timeline.add("the clock of node \(node.number) jumps")
    }

    /// Only when all have everything, and nothing is on its way: what an empty replica and one that missed it don't have, the third has alone.
    private func replaceDisk(of node: SimulatedNode, after time: UInt64) {
        guard node.running != nil, underWay == 0, isSettled, (try? checkReplicas()) != nil else {
            return
        }
        timeline.add("node \(node.number) stops and gets an empty disk")
        end(node, losesPower: false, for: time)
        node.replaceDisk()
    }

    private func slowDown(_ node: SimulatedNode, _ other: SimulatedNode, for time: UInt64) {
        guard node !== other else { return }
        let way = Network.Way(from: node.number, to: other.number)
        let factor = UInt64.random(in: 10...1_000, using: &world.random)
        timeline.add("from node \(way.from) to \(way.to) messages take \(factor) times as long")
        network.slowDown(way, by: factor)
        world.after(time, in: outside) { [self] in network.speedUp(way) }
    }

    func restart(_ node: SimulatedNode, after time: UInt64, losesPower: Bool) {
        guard node.running != nil else { return }
        timeline.add("node \(node.number) \(losesPower ? "loses power" : "is killed")")
        end(node, losesPower: losesPower, for: time)
    }

    /// What was not synced is gone on all disks; whatever was acknowledged has to be there afterwards.
    private func blackOut(for time: UInt64) {
        for node in nodes { restart(node, after: time + world.microseconds(1_000...2_000_000), losesPower: true) }
    }

    func end(_ node: SimulatedNode, losesPower: Bool, for time: UInt64? = nil) {
        node.end(losesPower: losesPower)
        world.after(time ?? world.microseconds(1_000...8_000_000), in: outside) { [self] in start(node) }
    }

    private func start(_ node: SimulatedNode) {
        timeline.add("node \(node.number) starts")
        tell(node)
        do { try node.start(nodes: nodes) } catch {
            // Also while it recovers from the last time. Without room it can't note rings that have changed, and is started until it can.
            guard node.hasCrashed || node.isShort else { return fail("node \(node.number) can't start: \(error)") }
            timeline.add("node \(node.number) ends at its start: \(error)")
            end(node, losesPower: node.hasCrashed)
        }
        // The other replicas would make good for it, and nobody would hear of a log that is misread.
        if node.hasLosses, node.number - 1 != shape.rotten { fail("node \(node.number) finds damage on a sound disk") }
    }

    private func cut(_ node: SimulatedNode, _ other: SimulatedNode, for time: UInt64) {
        guard node !== other else { return }
        let way = Network.Way(from: node.number, to: other.number)
        cut(world.chance(0.5) ? [way] : [way, way.back], for: time)
    }

    /// Less than half of the nodes reach nobody but each other, and have clients all the same.
    ///
    /// - Parameter node: is one of them, with as many others as can be.
    private func split(for time: UInt64, around node: Int? = nil) {
        guard apart.isEmpty else { return }
        var numbers = nodes.filter { !$0.isExpected }.map(\.number).shuffled(using: &world.random)
        if let place = numbers.firstIndex(where: { $0 == node }) { numbers.swapAt(0, place) }
        let most = (numbers.count - 1) / 2
        let few = numbers.prefix(node == nil ? world.pick(1...most) : most)
        let ways = few.flatMap { one in numbers.dropFirst(few.count).map { Network.Way(from: one, to: $0) } }
        apart = Set(few)
        cut(ways + ways.map(\.back), for: time)
        world.after(time, in: outside) { [self] in apart = [] }
    }

    private func cut(_ ways: [Network.Way], for time: UInt64) {
        timeline.add("cut: \(ways.map { "\($0.from) to \($0.to)" })")
        for way in ways { network.cut(way) }
        world.after(time, in: outside) { [self] in
            timeline.add("mended: \(ways.map { "\($0.from) to \($0.to)" })")
            for way in ways { network.heal(way) }
        }
    }

    func heal() {
        timeline.add("everything is mended")
        network.healAll()
        apart = []
        for node in nodes {
            node.mend()
            if node.isExpected { node.join(rings) }
            if node.running == nil { start(node) } else { tell(node) }
        }
        // After a sync that failed nobody knows what the disk has: only a start finds out. It also rebuilds a damaged index.
        for (index, node) in nodes.enumerated()
        where node.isReadOnly || node.hasOutage || index == shape.rotten {
            restart(node, after: Self.second, losesPower: false)
        }
    }
}
