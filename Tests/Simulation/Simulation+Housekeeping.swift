import DeviceLog
import Proxy

/// What nobody asks for, and what would fill disks and memory in the end if it stayed.
extension Simulation {
    /// Longer than a deletion is kept for replicas that may not have heard of it, and some passes of the replicators.
    private static let memory = 120

    /// Longer than anything takes while the node does not stand still itself, whatever the others do.
    private static let longest = 10 * second

    /// Every answer comes in time, also that there is none.
    func checkTime(_ step: Step, _ what: String) {
        let time = world.now - step.began
        // Each of a write's two steps can wait for another hung disk, if faults overlap.
        let longest = shape.sickDisks && !shape.isSparing ? 2 * Self.longest : Self.longest
        guard time > longest, step.began > nodes[step.node - 1].running?.life.stoppedUntil ?? .max else { return }
        fail("\(step.action) of \(what) at node \(step.node) took \(time / 1_000_000) ms")
    }

    func checkHousekeeping() throws {
        try checkCalls()
        for (index, node) in nodes.enumerated() where index != shape.rotten {
            for device in node.devices {
                guard let left = try node.garbage(on: device, verifiesDigests: shape.forgets) else { continue }
                throw Failure(description: "device \(device): \(left)")
            }
        }
    }

    /// Whoever serves a call that nobody ends keeps its memory. Workers may just have some under way.
    private func checkCalls() throws {
        var tries = 0
        while let open = network.openCall, tries < 50 {
            tries += 1
            guard tries < 50 else { throw Failure(description: "a call does not come to its end: \(open)") }
            run(until: world.now + Self.second / 7)
        }
    }

    /// Deletions are forgotten once every replica knows of them.
    func checkDeletions() throws {
        // By a clock that may be that far behind the one which gave a deletion its time.
        let seconds = Self.memory + 2 * Int(shape.skew) / 100_000
        let end = world.now + UInt64(seconds) * Self.second
        while let (device, count) = nodes.lazy.flatMap(\.deletions).first(where: { $0.count > 0 }) {
            guard world.now < end else {
                throw Failure(description: "device \(device) still keeps \(count) deletions after \(seconds) s")
            }
            run(seconds: 5)
        }
    }
}

extension SimulatedNode {
    /// Deletions of objects that its devices keep.
    var deletions: [(device: UInt16, count: Int64)] {
        guard let running else { return [] }
        return running.order.map { ($0, $1.tombstones) }
    }

    /// What is wrong with the space that a device takes once it is compacted, and with its index.
    ///
    /// - Parameter verifiesDigests: which takes longer than everything else.
    func garbage(on device: UInt16, verifiesDigests: Bool) throws -> String? {
        guard let log = running?.logs[device] else { return "it is away" }
        var segments = 0
        while try log.compact() {
            segments += 1
            guard segments < 1_000 else { return "compaction does not come to an end" }
        }
        let statistics = log.statistics()
        guard statistics.unconfirmedWrites == 0 else {
            return "\(statistics.unconfirmedWrites) writes are waited for by nobody, and hold its log"
        }
        // Half of each old segment at most, and the one that is written.
        guard statistics.garbageBytes <= statistics.liveBytes + 2 * Int64(segmentSize) else {
            return "\(statistics.garbageBytes) bytes of garbage beside \(statistics.liveBytes) that count"
        }
        return try !verifiesDigests || log.verifyIndex() ? nil : "its digests are not those of what it has"
    }
}
