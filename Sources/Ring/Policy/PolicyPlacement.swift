/// Where a storage policy puts its objects, and how many devices must confirm a write.
package struct PolicyPlacement: Sendable {
    /// Places whole objects. With erasure coding, those are small objects and the records of large ones.
    package let replicas: Ring
    /// Set for a policy with erasure coding.
    package let fragments: FragmentPlacement?

    /// - Parameters:
    ///   - ring: the policy's ring. With erasure coding it has one row for each fragment.
    ///   - devices: the ids of the cluster's devices, if they are known.
    package init(ring: Ring, previous: Ring? = nil, erasure: ErasureScheme? = nil, devices: Set<Int>? = nil) {
        replicas = erasure.map { ring.prefix($0.replicas) } ?? ring
        fragments = erasure.map { scheme in
            let removed = ring.devices.compactMap { $0?.id }.filter { devices?.contains($0) == false }
            return FragmentPlacement(
                scheme: scheme, ring: ring, previous: previous,
                removed: Set(removed.map { UInt16(truncatingIfNeeded: $0) }))
        }
    }

    /// The ring as it is built and stored.
    package var ring: Ring { fragments?.ring ?? replicas }
}

/// Where the fragments of erasure-coded bodies belong: fragment i on primary i of the object's partition.
package struct FragmentPlacement: Sendable {
    package let scheme: ErasureScheme
    package let ring: Ring
    /// The ring before the last change, while data may still be there.
    package let previous: Ring?
    /// Devices that are gone for good. The ring still names them while the cluster has too few others.
    package let removed: Set<UInt16>

    /// Writers use no more handoffs than readers search.
    private static let handoffCount = 16

    /// The primaries, in the order of the fragments.
    package func primaries(of hash: PathHash) -> [UInt16] { ring.primaries(of: hash).deviceIDs }

    /// The handoff for a fragment whose device has failed: an untried one on a node with the fewest other fragments.
    ///
    /// - Parameter devices: where the fragments go so far.
    package func handoff(of hash: PathHash, for index: Int, among devices: [UInt16], tried: Set<UInt16>) -> UInt16? {
        let others = devices.indices.filter { $0 != index }.map { ring.node(of: devices[$0]) }
        func load(_ device: UInt16) -> Int { others.count { $0 == ring.node(of: device) } }
        return handoffs(of: hash, in: ring).filter { !tried.contains($0) && !removed.contains($0) }.min {
            load($0) < load($1)
        }
    }

    /// Every device that may hold a fragment, starting with the primaries.
    package func holders(of hash: PathHash) -> [UInt16] {
        let earlier = previous.map { $0.primaries(of: hash).deviceIDs + handoffs(of: hash, in: $0) } ?? []
        var devices = primaries(of: hash)
        for device in earlier + handoffs(of: hash, in: ring) where !devices.contains(device) && ring.has(device) {
            devices.append(device)
        }
        return devices
    }

    private func handoffs(of hash: PathHash, in ring: Ring) -> [UInt16] {
        ring.handoffs(of: ring.partition(of: hash)).prefix(Self.handoffCount).map { UInt16(truncatingIfNeeded: $0) }
    }
}

extension Ring {
    fileprivate func has(_ device: UInt16) -> Bool { Int(device) < devices.count && devices[Int(device)] != nil }

    fileprivate func node(of device: UInt16) -> String? { devices[Int(device)].map { "\($0.ip):\($0.port)" } }

    /// The same ring with only the first `count` replicas of each partition.
    fileprivate func prefix(_ count: Int) -> Ring {
        guard count < table.columns else { return self }
        var rows = AssignmentTable(
            partitionCount: partitionCount, columns: count, lastColumnCount: partitionCount,
            largestID: devices.count - 1)
        for partition in 0..<partitionCount {
            for column in 0..<count { rows[partition, column] = table[partition, column] }
        }
        return Ring(partPower: partPower, nextPartPower: nextPartPower, version: version, devices: devices, table: rows)
    }
}
