package import Ring

/// One change of an object's version on a device.
package struct JournalEntry: Sendable {
    package let hash: PathHash
    package let timestamp: UInt64
    let oldTimestamp: UInt64
    package let policy: UInt8
    package let kind: ObjectVersion.Kind
    package let oldKind: ObjectVersion.Kind
}

/// Who has a cursor in a device's journal.
package enum JournalReader: Hashable, Sendable {
    /// The device's comparison of a key space with another device.
    case comparison(space: UInt8, with: UInt16)
    /// Another device's comparison with this one.
    case peer(space: UInt8, device: UInt16)
    case fragments(policy: UInt8)
    case tombstones(space: UInt8)
}

/// Consecutive entries of a journal, which can be read without its lock.
package struct JournalSlice: Sendable {
    fileprivate var parts: [ArraySlice<JournalEntry>] = []

    /// Visits the entries, the oldest first.
    package func forEach(_ visit: (JournalEntry) -> Void) {
        for part in parts {
            for entry in part { visit(entry) }
        }
    }
}

/// The recent changes of a device's objects, in the order of their commits, and the cursors of its readers.
///
/// It keeps what any cursor still needs, up to a limit. Not synchronized; `Catalog` holds it under the lock that
/// publishes the changes and their digests.
struct ObjectJournal: Sendable {
    /// The maximum number of entries; 0 during recovery.
    let limit: Int
    /// The first position of this run of the device.
    private let origin: UInt64
    /// Of the oldest entry that is kept.
    private var start: UInt64
    /// Of the next entry.
    private(set) var end: UInt64
    private let chunkSize: Int
    private var fullChunks: [[JournalEntry]] = []
    private var lastChunk: [JournalEntry] = []
    /// At most two for each other device and key space, and two more for each key space.
    private var cursors: [JournalReader: UInt64] = [:]

    /// - Parameter origin: above the positions of earlier runs.
    init(limit: Int = 0, origin: UInt64 = 0) {
        self.limit = limit
        self.origin = origin
        start = origin
        end = origin
        chunkSize = min(max(limit / 16, 1), 1_024)
    }

    /// About how much memory it takes.
    var byteCount: Int { (fullChunks.count * chunkSize + lastChunk.capacity) * MemoryLayout<JournalEntry>.stride }

    /// Compaction moves records without changing their versions, which leaves no entry.
    mutating func note(_ key: ObjectKey, from old: ObjectVersion, to new: ObjectVersion) {
        guard limit > 0, old != new else { return }
        if lastChunk.isEmpty { lastChunk.reserveCapacity(chunkSize) }
        lastChunk.append(
            JournalEntry(
                hash: key.hash, timestamp: new.timestamp, oldTimestamp: old.timestamp, policy: key.policy,
                kind: new.kind, oldKind: old.kind))
        end += 1
        guard lastChunk.count == chunkSize else { return }
        fullChunks.append(lastChunk)
        lastChunk = []
        trim()
    }

    /// A sixteenth of the limit always stays, for readers that have no cursor yet.
    private mutating func trim() {
        var needed = end - min(UInt64(limit / 16), end - start)
        for cursor in cursors.values where cursor >= start { needed = min(needed, cursor) }
        let unneeded = Int(needed - start) / chunkSize
        let count = min(max(unneeded, fullChunks.count + 1 - limit / chunkSize), fullChunks.count)
        fullChunks.removeFirst(count)
        start += UInt64(count * chunkSize)
    }

    /// `nil` if some of the positions are not kept.
    func entries(in positions: Range<UInt64>) -> JournalSlice? {
        guard positions.lowerBound >= start, positions.upperBound <= end else { return nil }
        var slice = JournalSlice()
        var next = Int(positions.lowerBound - start)
        let stop = Int(positions.upperBound - start)
        while next < stop {
            let (number, offset) = next.quotientAndRemainder(dividingBy: chunkSize)
            let chunk = number < fullChunks.count ? fullChunks[number] : lastChunk
            let part = chunk[offset...].prefix(stop - next)
            slice.parts.append(part)
            next += part.count
        }
        return slice
    }

    /// Returns all entries since the reader's last call, or `nil` if there was none or they are not all kept.
    mutating func take(for reader: JournalReader) -> JournalSlice? {
        cursors.updateValue(end, forKey: reader).flatMap { entries(in: $0..<end) }
    }

    /// Returns where a comparison begins, and keeps the entries from there on; `nil` if the cursor has fallen off.
    ///
    /// - Parameter cursor: `nil` for the one that the reader used last. Without one from this run, the comparison
    ///   begins with the oldest entry.
    mutating func hold(for reader: JournalReader, from cursor: UInt64?) -> UInt64? {
        var first = cursor ?? cursors[reader] ?? start
        if first < origin || first > end { first = start }
        cursors[reader] = first >= start ? first : end
        return first >= start ? first : nil
    }
}
