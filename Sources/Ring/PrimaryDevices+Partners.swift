extension PrimaryDevices {
    /// The device of this partition that goes with the one at `place` of another partition: the same one where it is in both, otherwise one that is in this
    /// partition alone, in order. With as many devices here as there, each has one partner; those that are too many there are spread over all here.
    ///
    /// - Returns: `nil` when nothing is assigned here.
    package func partner(of place: Int, in others: [UInt16]) -> UInt16? {
        guard endIndex > 0, others.indices.contains(place) else { return nil }
        if position(of: others[place]) != nil { return others[place] }
        var skipped = others[..<place].count { position(of: $0) == nil }
        for position in 0..<endIndex {
            let device = UInt16(truncatingIfNeeded: self[position])
            guard !others.contains(device) else { continue }
            if skipped == 0 { return device }
            skipped -= 1
        }
        // Of those that are too many, this is the one of that number.
        return UInt16(truncatingIfNeeded: self[skipped % endIndex])
    }

    /// The devices of this partition that are the partner of none of the other partition's, which has fewer.
    package func withoutPartner(in others: [UInt16]) -> [UInt16] {
        guard endIndex > others.count else { return [] }
        return deviceIDs.filter { !others.contains($0) }.suffix(endIndex - others.count)
    }

    private func position(of device: UInt16) -> Int? {
        for position in 0..<endIndex where self[position] == Int(device) { return position }
        return nil
    }
}
