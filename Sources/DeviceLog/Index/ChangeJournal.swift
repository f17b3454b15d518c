internal import Ring

/// The keys that recent commits have changed, for readers that each keep a position in it.
///
/// It is emptied when it is full, and its readers then start over. Not synchronized; `Catalog` holds it under the lock
/// that publishes the changes.
struct ChangeJournal<Key: Hashable & Sendable>: Sendable {
    static var maxKeys: Int { 8_192 }

    /// Counts the changes.
    private(set) var position: UInt64 = 0
    /// The changes up to this position are forgotten.
    private var start: UInt64 = 0
    private var lastChanges: [Key: UInt64] = [:]

    /// About how much memory it takes.
    var byteCount: Int { lastChanges.capacity * MemoryLayout<(Key, UInt64)>.stride }

    mutating func note(_ key: Key) {
        if lastChanges.count >= Self.maxKeys {
            lastChanges.removeAll(keepingCapacity: true)
            start = position
        }
        position += 1
        lastChanges[key] = position
    }

    /// The keys that have changed since a position, in no order; `nil` if some are forgotten.
    func keys(after known: UInt64) -> [Key]? {
        guard known >= start else { return nil }
        return known == position ? [] : lastChanges.compactMap { $0.value > known ? $0.key : nil }
    }
}

extension ObjectKey {
    /// Whether the hash has the mark that all links have (Documentation/formats/shared-body.md).
    var mayBeLink: Bool { hash.low >> 48 == 0xB0D1 }
}
