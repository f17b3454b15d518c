import Ring

/// Whether a cluster is large enough for an erasure code.
extension ClusterMap {
    func check(_ scheme: ErasureScheme) throws(MapRefusal) {
        guard usableDevices().count >= scheme.fragments else {
            throw MapRefusal(
                "erasure coding \(scheme) needs \(scheme.fragments) devices, and the cluster has "
                    + "\(usableDevices().count): add devices, or choose a smaller code. \(Restarts(self).codeAdvice())")
        }
    }

    /// Refuses to drain devices that a policy needs. Lost ones can always be removed.
    func checkErasureCoding(before: ClusterMap) throws(MapRefusal) {
        guard devices.count == before.devices.count, usableDevices().count < before.usableDevices().count else {
            return
        }
        for policy in policies {
            guard let scheme = policy.erasure, usableDevices().count < scheme.fragments else { continue }
            throw MapRefusal(
                "the storage policy \(policy.name) (\(scheme)) needs \(scheme.fragments) devices, and "
                    + "\(usableDevices().count) would be left: add devices first")
        }
    }

    /// Rebalances the ring of an erasure-coded policy, and returns how many fragments of partitions move.
    ///
    /// With too few devices nothing moves. The ring then keeps the removed ones, because a fragment's index is its place
    /// in the ring.
    func rebalance(
        _ builder: inout RingBuilder, for scheme: ErasureScheme, now: Int, seed: UInt64
    ) throws(RingBuilderError) -> Int {
        guard usableDevices().count >= scheme.fragments else { return 0 }
        let present = Set(devices.map(\.id))
        for case let device? in builder.devices where !present.contains(device.id) { try builder.remove(device.id) }
        // Surviving the loss of a region, zone or node goes before weights. Wider domains are ignored: equal shares
        // for two zones could put half of the fragments on the only node of one.
        let survivable = builder.widestDomain(holdingAtMost: scheme.parity)
        if let survivable { try builder.keepReplicasApart(widest: survivable) }
        return try builder.rebalance(now: now, seed: seed, widest: survivable ?? .region).movedParts
    }

    /// The failures that a policy with erasure coding does not ride out in this cluster, although users may expect it.
    package func weaknesses(ofPolicy index: Int) -> [String] {
        guard let scheme = policies[index].erasure else { return [] }
        var found: [String] = []
        if usableDevices().count < scheme.fragments {
            found.append(
                "It needs \(scheme.fragments) devices, and the cluster has \(usableDevices().count). "
                    + "What the removed ones held is not rebuilt until you add some.")
        }
        let placement = PolicyPlacement(ring: builders.objects[index].ring(), erasure: scheme)
        let perNode = max(mostOnOneNode(placement.ring), leastOnOneNode(scheme, effectiveClass(ofPolicy: index)) ?? 0)
        let spread = "One node holds up to \(perNode) of \(scheme.fragments) fragments."
        if dependsOnOneNode(policy: index) {
            let needed = (scheme.fragments + scheme.parity - 1) / scheme.parity
            found.append(
                "\(spread) Objects are lost with that node; \(scheme) needs \(needed) nodes with \(scheme.parity) "
                    + "device(s) each to survive that.")
        } else if perNode > scheme.parity {
            found.append("\(spread) Objects are lost with that node until the rebalance ends.")
        } else if Set(usableDevices().map(\.node)).count <= scheme.fragments, perNode > 1 || scheme.parity == 1 {
            found.append(
                "\(spread) Objects that are written while a device is down may not survive the loss of a node until "
                    + "they are repaired.")
        }
        let records = mostOnOneNode(placement.replicas)
        if perNode <= scheme.parity, !Quorum(replicas: scheme.replicas).isMajority(scheme.replicas - records) {
            found.append(
                "One node holds up to \(records) of \(scheme.replicas) replicas of metadata and small objects. "
                    + "While a node is down, some reads return 503 too.")
        }
        let metadata = min(scheme.replicas, listingReplicas.planned)
        let tolerated = metadata - Quorum(replicas: metadata).majority
        if tolerated < scheme.parity {
            found.append(
                "Objects survive \(scheme.parity) lost fragments, but requests also need a majority of \(metadata) "
                    + "replicas of metadata. Some return 503 while \(tolerated + 1) or more devices are down.")
        }
        return found
    }

    /// Whether the loss of one node can destroy objects of a policy with erasure coding, even after rebalancing.
    package func dependsOnOneNode(policy index: Int) -> Bool {
        guard let scheme = policies[index].erasure else { return false }
        return
            (leastOnOneNode(scheme, effectiveClass(ofPolicy: index))
            ?? mostOnOneNode(builders.objects[index].ring(), countsRemoved: true))
            > scheme.parity
    }

    /// The most fragments on one node in the best placement; `nil` if there are too few devices.
    private func leastOnOneNode(_ scheme: ErasureScheme, _ deviceClass: DeviceClass?) -> Int? {
        let counts = Dictionary(grouping: usableDevices(deviceClass), by: \.node).values.map(\.count)
        return Restarts.leastInOneGroup(of: counts, scheme)
    }

    /// The most replicas of one partition on one node, plus those on removed devices if they count.
    private func mostOnOneNode(_ ring: Ring, countsRemoved: Bool = false) -> Int {
        let byID = Dictionary(nodes.map { ($0.id, $0.number) }) { first, _ in first }
        let numbers = Dictionary(devices.map { ($0.id, byID[$0.node]) }) { first, _ in first }
        var most = 0
        for partition in 0..<ring.partitionCount {
            let holders = ring.primaries(of: partition).compactMap { numbers[$0] ?? nil }
            let removed = countsRemoved ? ring.primaries(of: partition).count - holders.count : 0
            for holder in holders { most = max(most, removed + holders.count { $0 == holder }) }
        }
        return most
    }
}
