/// Changes to the number of replicas of a ring that is in use.
extension RingBuilder {
    /// Takes one replica from every partition and moves no other, so it also works with too few devices.
    ///
    /// - Parameter last: takes the replica that was added last. Otherwise it is one on a removed device, or else on a
    ///   device without weight, or else in the most crowded failure domain.
    package mutating func dropReplica(last: Bool, now: Int) throws(RingBuilderError) {
        guard let old = table, Double(old.columns) == replicas else { throw .replicas(replicas) }
        try setReplicas(replicas - 1)
        let columns = old.columns - 1
        var new = AssignmentTable(
            partitionCount: partitionCount, columns: columns, lastColumnCount: partitionCount,
            largestID: devices.count - 1)
        for partition in 0..<partitionCount {
            let dropped = last ? columns : leastNeeded(of: (0...columns).map { Int(old[partition, $0]) })
            for column in 0..<columns { new[partition, column] = old[partition, column == dropped ? columns : column] }
        }
        table = new
        lastMoved = Array(repeating: UInt32(clamping: now), count: partitionCount)
    }

    /// An index of `ids`.
    private func leastNeeded(of ids: [Int]) -> Int {
        let held = ids.map { devices.indices.contains($0) && !removedDevices.contains($0) ? devices[$0] : nil }
        if let unused = held.lastIndex(of: nil) ?? held.lastIndex(where: { $0?.weight == 0 }) { return unused }
        let crowding = held.map { device in
            let region = held.filter { $0?.region == device?.region }
            let zone = region.filter { $0?.zone == device?.zone }
            return (zone.count { $0?.ip == device?.ip && $0?.port == device?.port }, zone.count, region.count)
        }
        return held.indices.reversed().max { crowding[$0] < crowding[$1] } ?? 0
    }

    /// Whether the devices can hold `count` replicas, and keep a majority of them through the loss of as many regions,
    /// zones and nodes as with `fewer`.
    package func isAsAvailable(with count: Int, asWith fewer: Int) -> Bool {
        guard count > 2, count * partitionCount <= RingFile.Limit.assignments, let new = spread(of: count),
            let old = spread(of: fewer)
        else { return false }
        // The zones of a single machine are only its disks.
        guard new[.node]?.count != 1 else { return true }
        func survivedLosses(_ shares: [Int], of replicas: Int) -> Int {
            shares.indices.count { Quorum(replicas: replicas).isMajority(replicas - shares[...$0].reduce(0, +)) }
        }
        return new.allSatisfy { domain, shares in
            // Neither half of an even split is a majority.
            !shares.contains { $0 * 2 == count }
                && survivedLosses(shares, of: count) >= survivedLosses(old[domain, default: []], of: fewer)
        }
    }

    /// The most replicas of one partition in each failure domain, largest first, if they are kept apart whatever the
    /// weights. It is `nil` with too few devices.
    private func spread(of count: Int) -> [FailureDomain: [Int]]? {
        let tree = TierTree(devices: devices, without: removedDevices)
        guard let plan = try? ReplicaPlan(tree: tree, replicas: Double(count), overload: .infinity) else { return nil }
        let roundingError = 1e-6
        var spread: [FailureDomain: [Int]] = [:]
        for domain in FailureDomain.allCases {
            var shares: [String: Double] = [:]
            for (number, id) in tree.ids.enumerated() {
                guard let device = devices[id], device.weight > 0 else { continue }
                let share = plan.target[tree.node(of: number, at: TierTree.deviceLevel)]
                shares[domain.name(of: device), default: 0] += share
            }
            spread[domain] = shares.values.map { Int(($0 - roundingError).rounded(.up)) }.sorted(by: >)
        }
        return spread
    }
}
