extension RingBuilder {
    /// Lets partitions whose data has followed their last move be moved again.
    ///
    /// - Parameter previous: the ring before those moves, with as many partitions and replicas as the present one.
    /// - Returns: `previous`, with those partitions where they are today.
    package mutating func settle(_ partitions: Set<Int>, since previous: Ring) -> Ring {
        guard var merged = table, !partitions.isEmpty else { return previous }
        for partition in 0..<partitionCount {
            if !partitions.contains(partition) {
                for column in 0..<merged.columns { merged[partition, column] = previous.table[partition, column] }
            } else if !lastMoved.isEmpty {
                lastMoved[partition] = 0
            }
        }
        var known = devices
        for case let device? in previous.devices where known.indices.contains(device.id) { known[device.id] = device }
        return Ring(partPower: partPower, version: previous.version, devices: known, table: merged)
    }
}
