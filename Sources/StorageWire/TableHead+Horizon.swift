/// Lets a head forget removed custom items, without an outdated replica bringing them back.
///
/// See "Removed items" in Documentation/formats/table-head.md.
extension TableHead {
    package static let floorName = Array("metadata-floor".utf8)
    static let horizonName = Array("metadata-horizon".utf8)
    /// Far below what `limitRemovals` allows.
    private static let maxRemovedBytes = 4096

    /// The replica accepts no change of a custom item with this timestamp or an earlier one.
    package var floor: Timestamp { timestamp(of: Self.floorName) }

    /// The head has every custom item that was set up to this time and has not been removed.
    var horizon: Timestamp { timestamp(of: Self.horizonName) }

    /// The time of the latest removal, if it is time to forget the removed custom items.
    package var dueHorizon: Timestamp? {
        let removed = metadata.filter { $0.value.isEmpty && $0.isCustom }
        return removed.reduce(0) { $0 + $1.size } > Self.maxRemovedBytes ? removed.map(\.timestamp).max() : nil
    }

    /// Whether the floor forbids this change.
    package func isBelowFloor(_ header: ObjectHead.Header, at timestamp: Timestamp) -> Bool {
        Item(name: header.name, value: header.value, timestamp: timestamp).isCustom && timestamp <= floor
    }

    /// Only for the merged head of a majority whose floors have all reached `time`.
    package mutating func forgetRemovals(through time: Timestamp) {
        metadata.removeAll { $0.value.isEmpty && $0.timestamp <= time && $0.isCustom }
        merge(Item(name: Self.horizonName, value: [], timestamp: time))
    }

    mutating func mergeMetadata(of other: TableHead) {
        let (mine, theirs) = (horizon, other.horizon)
        guard max(mine, theirs) > .never else {
            for item in other.metadata { merge(item) }
            return
        }
        let (myNames, theirNames) = (Set(metadata.map(\.name)), Set(other.metadata.map(\.name)))
        metadata.removeAll { $0.timestamp <= theirs && $0.isCustom && !theirNames.contains($0.name) }
        for item in other.metadata where item.timestamp > mine || !item.isCustom || myNames.contains(item.name) {
            merge(item)
        }
        forgetRemovals(through: max(mine, theirs))
    }

    private func timestamp(of name: [UInt8]) -> Timestamp { metadata.first { $0.name == name }?.timestamp ?? .never }
}

extension TableHead.Item {
    /// Whether it is the floor or the horizon.
    var isBoundary: Bool { name == TableHead.floorName || name == TableHead.horizonName }
}
