/// The limits of a head. A change is refused if it exceeds them; a merge keeps every live item.
///
/// Each setting has a room of its own, and a device's record has room for all of them. See "Limits" in
/// Documentation/formats/table-head.md.
extension TableHead {
    /// The room of all items whose names clients choose. It is twice the API's limit, because a replica may have missed
    /// their removal, and a fifth of `maximumItems`, because each replica may have accepted others.
    private static let customRoom = (items: 192, bytes: 32 << 10)
    /// Release 1.0 drops items from a head of over 100 KiB. The rest is for what the store notes itself.
    private static let sharedRoom = 90 << 10
    private static let maxRemovalBytes = 64 << 10

    /// Whether these changes leave the custom items within their room, or at least do not add to them.
    package func hasRoom(forCustom changes: [ObjectHead.Header]) -> Bool {
        let (before, after) = (live(after: []).filter(\.hasChosenName), live(after: changes).filter(\.hasChosenName))
        return after.count <= max(before.count, Self.customRoom.items)
            && after.size <= max(before.size, Self.customRoom.bytes)
    }

    /// Until the upgrade to 1.1 is finished, all items share one room. A change that adds nothing always fits.
    package func hasSharedRoom(for changes: [ObjectHead.Header]) -> Bool {
        live(after: changes).size <= max(live(after: []).size, Self.sharedRoom)
    }

    private func live(after changes: [ObjectHead.Header]) -> [Item] {
        let names = Set(changes.map(\.name))
        let changed = changes.map { Item(name: $0.name, value: $0.value, timestamp: .never) }
        return (metadata.filter { !names.contains($0.name) } + changed).filter { !$0.value.isEmpty }
    }

    /// Forgets the oldest removals where `MetadataCompaction` has not. Those of custom items go first, so that an
    /// outdated replica cannot bring back an ACL, a rule or a key.
    mutating func limitRemovals() {
        // The unnamed item and the boundaries say that others are void.
        func isRemoval(_ item: Item) -> Bool { item.value.isEmpty && !item.name.isEmpty && !item.isBoundary }
        func isSooner(_ left: Item, _ right: Item) -> Bool {
            if left.isCustom != right.isCustom { return left.isCustom }
            if left.timestamp != right.timestamp { return left.timestamp < right.timestamp }
            return left.name.lexicographicallyPrecedes(right.name)
        }
        var size = metadata.reduce(0) { $0 + ($1.value.isEmpty ? $1.size : 0) }
        while metadata.count > Self.maximumItems || size > Self.maxRemovalBytes {
            let removals = metadata.indices.filter { isRemoval(metadata[$0]) }
            guard let index = removals.min(by: { isSooner(metadata[$0], metadata[$1]) }) else { return }
            size -= metadata.remove(at: index).size
        }
    }
}

extension TableHead.Item {
    private static let quotaPrefix = Array("X-Account-Quota-".utf8)

    /// A quota's name can end in that of a storage policy.
    fileprivate var hasChosenName: Bool { isCustom || name.starts(with: Self.quotaPrefix) }
}

extension [TableHead.Item] {
    fileprivate var size: Int { reduce(0) { $0 + $1.size } }
}
