extension PrimaryDevices {
    /// The device of this partition that goes with the one at `place` of another partition: the same one where it is in both, otherwise one that is in this
    /// partition alone, on the same node if possible, and else in order. With as many devices here as there, each has one partner; those that are too many there are spread over all here.
    ///
    /// - Parameter nodes: see `Ring.nodes`.
    /// - Returns: `nil` when nothing is assigned here.
    package func partner(of place: Int, in others: [UInt16], nodes: [UInt16] = []) -> UInt16? {
        guard endIndex > 0, others.indices.contains(place) else { return nil }
        if position(of: others[place]) != nil { return others[place] }
        // One bit for each position here, and for each place there.
        var (taken, paired): (UInt64, UInt64) = (0, 0)
        for (index, other) in others.enumerated() {
            guard let position = position(of: other) else { continue }
            (taken, paired) = (taken | 1 << position, paired | 1 << index)
        }
        for round in 0..<2 {
            for (index, other) in others.enumerated() where paired & 1 << index == 0 {
                let free = (0..<endIndex).first { position in
                    let (own, other) = (self[position], Int(other))
                    let isNear = own < nodes.count && other < nodes.count && nodes[own] == nodes[other]
                    return taken & 1 << position == 0 && (isNear || round == 1)
                }
                guard let free else { continue }
                if index == place { return UInt16(truncatingIfNeeded: self[free]) }
                (taken, paired) = (taken | 1 << free, paired | 1 << index)
            }
        }
        // Of those that are too many, this is the one of that number.
        return UInt16(truncatingIfNeeded: self[(0..<place).count { paired & 1 << $0 == 0 } % endIndex])
    }

    /// The devices of this partition that are the partner of none of the other partition's, which has fewer.
    package func withoutPartner(in others: [UInt16], nodes: [UInt16] = []) -> [UInt16] {
        guard endIndex > others.count else { return [] }
        let partners = others.indices.map { partner(of: $0, in: others, nodes: nodes) }
        return deviceIDs.filter { !partners.contains($0) }
    }

    private func position(of device: UInt16) -> Int? {
        for position in 0..<endIndex where self[position] == Int(device) { return position }
        return nil
    }
}
