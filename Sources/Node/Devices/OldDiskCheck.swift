import Diagnostics
import Ring
import Storage

/// Decides what becomes of the disks that have just been opened, if they are old copies such as restored snapshots.
struct OldDiskCheck {
    struct Verdict: Sendable {
        /// `.outdated` refuses the disk.
        var age = DiskStamp.Age.current
        /// Whether it is outdated and serves all the same. It then gets a new generation, like another disk.
        var startsAnew = false
        /// The highest generation that another node remembers.
        var reportedGeneration = 0
        var finding: StateReport.OldDisk?
    }

    let stamps: DiskStamps
    let rings: ClusterRings
    /// The node's disks that have been refused before.
    let refused: Set<UInt16>

    /// - Parameter readings: of all of `devices` that have responded.
    func verdicts(on devices: [UInt16: NodeDevice], _ readings: [UInt16: DiskStamps.Reading]) -> [UInt16: Verdict] {
        for reading in readings.values { stamps.learn(reading) }
        let ages = Dictionary(uniqueKeysWithValues: readings.map { ($0.key, stamps.age(of: $0.key, $0.value)) })
        let outdated = refused.subtracting(ages.keys).union(ages.filter { $0.value.byDisks == .outdated }.keys)
        let isWholeStore = ([rings.account, rings.container] + rings.objects).allSatisfy { ring in
            ring.devices.compactMap { $0?.id }.allSatisfy { devices[UInt16(truncatingIfNeeded: $0)] != nil }
        }
        var verdicts: [UInt16: Verdict] = [:]
        for (id, age) in ages {
            guard let device = devices[id] else { continue }
            // The whole store may go back in time. Whether the disks that are not here have done so too is unknown.
            let unconfirmed = isWholeStore ? .current : age.byDirectory
            var verdict = Verdict(
                age: max(age.byDisks, min(unconfirmed, .behind)), reportedGeneration: stamps.reportedGeneration(of: id))
            var finding = StateReport.OldDisk(name: device.name, path: device.directory, isRefused: false)
            if age.byDisks == .outdated {
                // Serving cannot be undone, so a last copy of one policy does not put another policy at risk.
                let isLast = lastCopies(on: Int(id), without: outdated)
                verdict.startsAnew = isLast.contains(true) && !isLast.contains(false)
                if verdict.startsAnew { verdict.age = .behind }
                finding.isRefused = !verdict.startsAnew
                finding.hasLastCopy = isLast.contains(true)
            }
            if max(age.byDisks, unconfirmed) == .outdated { verdict.finding = finding }
            verdicts[id] = verdict
        }
        return verdicts
    }

    /// For each storage policy that the device is in: whether it has objects that only the outdated disks can serve.
    private func lastCopies(on device: Int, without outdated: Set<UInt16>) -> [Bool] {
        // Until a rebalance has ended, data can still be where the previous rings had it.
        let before = rings.before?.placements ?? []
        return rings.objectRings.keys.compactMap { policy -> Bool? in
            let placements = [rings.placements[Int(policy)]] + before.dropFirst(Int(policy)).prefix(1)
            var isLast: Bool?
            for placement in placements {
                let (ring, needed) = (placement.ring, placement.fragments?.scheme.data ?? 1)
                for partition in 0..<ring.partitionCount where isLast != true {
                    let holders = ring.primaries(of: partition)
                    guard holders.contains(device) else { continue }
                    isLast = holders.count { !outdated.contains(UInt16(truncatingIfNeeded: $0)) } < needed
                }
            }
            return isLast
        }
    }
}
