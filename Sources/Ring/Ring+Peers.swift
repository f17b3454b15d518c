extension Ring {
    /// The partitions of which a device is a primary, in ascending order, by each other primary. A walk over the whole ring.
    package func sharedPartitions(of device: UInt16) -> [UInt16: [UInt32]] {
        var partitions = [[UInt32]](repeating: [], count: devices.count)
        forEachPartition(of: device) { partition, other in
            if partitions[other].last != UInt32(partition) { partitions[other].append(UInt32(partition)) }
        }
        var shared: [UInt16: [UInt32]] = [:]
        for (other, partitions) in partitions.enumerated() where !partitions.isEmpty {
            shared[UInt16(truncatingIfNeeded: other)] = partitions
        }
        return shared
    }

    /// The devices that share a partition with one, in ascending order. A walk over the whole ring.
    package func peers(of device: UInt16) -> [UInt16] {
        var isPeer = [Bool](repeating: false, count: devices.count)
        forEachPartition(of: device) { _, other in isPeer[other] = true }
        return isPeer.indices.filter { isPeer[$0] }.map { UInt16(truncatingIfNeeded: $0) }
    }

    /// Tells of each other primary of the partitions of which a device is one, once for each replica that it holds.
    private func forEachPartition(of device: UInt16, _ body: (_ partition: Int, _ other: Int) -> Void) {
        let device = Int(device)
        for partition in 0..<partitionCount {
            var isPrimary = false
            table.forEachDevice(of: partition) { if Int($0) == device { isPrimary = true } }
            guard isPrimary else { continue }
            table.forEachDevice(of: partition) { if Int($0) != device { body(partition, Int($0)) } }
        }
    }
}
