// Walks over the whole ring. They are in this module because a lookup costs many times as much from another one.
extension Ring {
    /// The partitions of which each of these devices is a primary. A device without any has no entry.
    package func partitions(of wanted: Set<UInt16>) -> [UInt16: Set<UInt32>] {
        guard !wanted.isEmpty else { return [:] }
        let isWanted = devices.indices.map { UInt16(exactly: $0).map(wanted.contains) ?? false }
        var lists = [[UInt32]](repeating: [], count: devices.count)
        for partition in 0..<partitionCount {
            table.forEachDevice(of: partition) { if isWanted[Int($0)] { lists[Int($0)].append(UInt32(partition)) } }
        }
        var partitions: [UInt16: Set<UInt32>] = [:]
        for (device, list) in lists.enumerated() where !list.isEmpty { partitions[UInt16(device)] = Set(list) }
        return partitions
    }

    /// The partitions that have fewer than `needed` primaries among these devices.
    package func partitions(withFewerThan needed: Int, of available: Set<Int>) -> Set<Int> {
        let isAvailable = devices.indices.map(available.contains)
        return Set((0..<partitionCount).filter { primaries(of: $0).count(where: { isAvailable[$0] }) < needed })
    }

    /// Of how many partitions each device is a primary, by its id.
    package func partitionCounts() -> [Int] {
        var counts = [Int](repeating: 0, count: devices.count)
        for partition in 0..<partitionCount {
            for device in primaries(of: partition) { counts[device] += 1 }
        }
        return counts
    }
}
