internal import ClusterMap
internal import Daemon
package import DeviceLog
internal import ErasureCoding
package import Ring

extension ClusterRings {
    /// Tells devices to which partitions they belong, durably.
    ///
    /// - Parameter before: the rings until now: in what is new to it a device is behind.
    package func place(_ logs: [UInt16: DeviceLog], after before: ClusterRings?) throws(DeviceLogError) {
        for (device, placement) in placements(of: Set(logs.keys), after: before).sorted(by: { $0.key < $1.key }) {
            if let log = logs[device] { try placement.apply(to: log) }
        }
    }

    /// The same in two steps. This one does no I/O.
    package func placements(of devices: Set<UInt16>, after before: ClusterRings?) -> [UInt16: DevicePlacement] {
        let earlier = self.before
        let empty = DevicePlacement(compressed: compressedSpaces, keepsTallies: formats >= .release1Point1)
        var found = Dictionary(uniqueKeysWithValues: devices.map { ($0, empty) })
        for (space, ring) in allSpaces {
            let all = ring.partitions(of: devices)
            let former = earlier?.ring(of: space)?.grown(to: ring.partPower)
            // Of the same version there is nothing new, and no walk over the ring to find that out.
            // Without a storage policy that has come since: of that, the rings before the last change have to do.
            let last = before.flatMap { $0.ring(of: space) ?? former }
            let old = last.flatMap { $0.version == ring.version ? nil : $0.grown(to: ring.partPower) }
            let held = old.map { ring.partitionsInSync(on: devices, after: $0, settled: former) } ?? [:]
            let isSingle = ring.replicaCount == 1
            let present = ring.devices.compactMap { $0?.id }.filter { self.devices?.contains($0) ?? true }
            for device in devices {
                var own = DevicePlacement.Space(space: space, partPower: ring.partPower, all: all[device] ?? [], ring: ring)
                if isSingle { own.singleAmong = Set(present.map { UInt16(truncatingIfNeeded: $0) }) }
                for partition in own.all {
                    // In the rings before the changes whose data may still be under way each partition has moved once at most since.
                    let predecessor = ring.formerHolder(of: device, Int(partition), in: former ?? (isSingle ? old : nil))
                    own.predecessors[partition] = predecessor
                    if old != nil, held[device]?.contains(partition) != true { own.new[partition] = .some(predecessor) }
                }
                found[device]?.spaces.append(own)
            }
        }
        for index in policies.indices where policies[index].isRemoved {
            for space in [UInt8(index), Fragment.space(of: UInt8(index))] {
                for device in devices {
                    found[device]?.spaces.append(.init(space: .objects(space), partPower: 0, all: []))
                    found[device]?.removedSpaces.insert(.objects(space))
                }
            }
        }
        return found
    }

    /// Whether a device that was placed in the other rings may have got new partitions.
    package func differ(from other: ClusterRings?) -> Bool {
        allSpaces.contains { other?.ring(of: $0.space)?.version != $0.ring.version }
    }

    /// Of the storage policies with compression: their objects and their fragments.
    private var compressedSpaces: Set<UInt8> {
        let indices = policies.indices.filter { policies[$0].compression != nil }.map { UInt8($0) }
        return Set(indices + indices.map { Fragment.space(of: $0) })
    }

    /// The rings by what of a device they place.
    package var spaces: [(space: PartitionSpace, ring: Ring)] {
        [(.accounts, account), (.containers, container)] + objectRings.sorted { $0.key < $1.key }.map { (.objects($0), $1) }
    }

    /// With those of fragments.
    private var allSpaces: [(space: PartitionSpace, ring: Ring)] {
        spaces + fragments.sorted { $0.key < $1.key }.map { (.objects(Fragment.space(of: $0)), $1.ring) }
    }

    func ring(of space: PartitionSpace) -> Ring? { allSpaces.first { $0.space == space }?.ring }
}

/// The partitions of one device.
package struct DevicePlacement: Sendable {
    /// The arguments of `DeviceLog.place`.
    fileprivate struct Space {
        let space: PartitionSpace
        let partPower: Int
        let all: Set<UInt32>
        var ring: Ring?
        var new: [UInt32: UInt16?] = [:]
        var predecessors: [UInt32: UInt16] = [:]
        /// The ring's devices, if it keeps a single replica.
        var singleAmong: Set<UInt16>?
    }

    fileprivate let compressed: Set<UInt8>
    fileprivate let keepsTallies: Bool
    fileprivate var spaces: [Space] = []
    /// Those of removed storage policies.
    fileprivate var removedSpaces: Set<PartitionSpace> = []

    /// Blocks.
    package func apply(to log: DeviceLog) throws(DeviceLogError) {
        for own in spaces {
            try log.place(own.space, partPower: own.partPower, new: own.new, all: own.all, predecessors: own.predecessors) {
                own.ring?.primaries(of: Int($1)).contains(Int($0)) == true
            }
        }
        try log.placed()
        for own in spaces {
            guard let devices = own.singleAmong else { continue }
            // A single replica is up to date unless a former holder has something to hand over (decision 99).
            let complete = log.behind(own.space).filter { $0.value.map(devices.contains) != true }
            try log.caughtUp(own.space, Set(complete.keys))
        }
        let areSingle = spaces.filter { !removedSpaces.contains($0.space) }.map { $0.singleAmong != nil }
        log.lostRecords.place(someRingsAreSingle: areSingle.contains(true), allRingsAreSingle: !areSingle.contains(false))
        log.compress(spaces: compressed)
        if keepsTallies { RowTallies(on: log).allow() }
        // Until this succeeds, as it may not on a full disk, such bodies get files.
        try? log.allowPackedBodies()
    }
}

extension Ring {
    /// The partitions in which devices keep their vote when this ring follows `old`; see `ReplicaStep`.
    func partitionsInSync(on devices: Set<UInt16>, after old: Ring, settled: Ring?) -> [UInt16: Set<UInt32>] {
        let held = old.partitions(of: devices)
        guard replicaCount < old.replicaCount, replicaCount > 1, let settled else { return held }
        // With two replicas fewer, an acknowledged write may be on a minority of the rest.
        guard max(old.replicaCount, settled.replicaCount) - replicaCount < 2 else { return [:] }
        // The replica of an undone step has missed the writes of proxies that never knew of it.
        guard settled.replicaCount < old.replicaCount else { return held }
        let earlier = settled.partitions(of: devices)
        return Dictionary(uniqueKeysWithValues: held.map { ($0.key, $0.value.intersection(earlier[$0.key] ?? [])) })
    }

    /// The device that had a device's place in a partition in another ring, and has left the partition.
    fileprivate func formerHolder(of device: UInt16, _ partition: Int, in old: Ring?) -> UInt16? {
        guard let old, old.partPower == partPower else { return nil }
        for replica in 0..<Int(replicaCount.rounded(.up))
        where self.device(ofReplica: replica, of: partition) == Int(device) {
            guard let holder = old.device(ofReplica: replica, of: partition), holder != Int(device),
                !primaries(of: partition).contains(holder)
            else { continue }
            return UInt16(truncatingIfNeeded: holder)
        }
        return nil
    }
}
