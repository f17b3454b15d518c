/// Pairs the versions of one key at the source with their copies here. No I/O.
struct KeyMatch {
    struct Version {
        let original: ObjectEntry
        /// Under which it is copied.
        let id: VersionStamp
        var copy: ObjectEntry?
    }

    /// Oldest first.
    private(set) var versions: [Version] = []
    /// What is here and is no version of the source, oldest first.
    private(set) var extra: [ObjectEntry] = []

    /// Versions with one listed time get consecutive ids, which shift when one of them is deleted.
    private static let maxShift: Int64 = 1000

    /// - Parameter mark: reads the mark of an entry here. It is called only where the listings disagree.
    init(_ source: ObjectHistory, here: [ObjectEntry], mark: (ObjectEntry) throws -> ImportMark?) throws {
        var free: [Int: [(index: Int, ticks: Int64)]] = [:]
        for (index, entry) in here.enumerated() {
            guard let stamp = entry.versionID.flatMap({ VersionStamp(parsing: $0) }) else { continue }
            free[stamp.tieBreak, default: []].append((index, stamp.ticks))
        }
        var taken: Set<Int> = []
        var lowest: Int64 = 0
        for (original, text) in source.importIDs {
            // A time before 1970 gives no valid id.
            var id = VersionStamp(parsing: text) ?? VersionStamp(ticks: VersionStamp.ticksPerSecond)
            let listed = original.milliseconds * 100
            // 1.0 gave copies the next whole second if the source had no versions, or was a Ringfort.
            let roundedUp = (original.milliseconds / 1000 + 1) * VersionStamp.ticksPerSecond
            var found: Int?
            for (index, ticks) in free[id.tieBreak] ?? []
            where !taken.contains(index) && here[index].kind == original.kind
                && (ticks == id.ticks || [listed, roundedUp].contains { ($0..<$0 + Self.maxShift).contains(ticks) })
            {
                if try Self.isCopy(here[index], of: original, mark) {
                    found = index
                    id.ticks = ticks
                    break
                }
                // An object that was overwritten within the resolution of the source's times.
                lowest = max(lowest, ticks + 1)
            }
            if found == nil { id.ticks = max(id.ticks, lowest) }
            // A copy from before versioning has no place among other versions.
            if found == nil, original.isNullVersion, source.entries.count == 1,
                let index = here.firstIndex(where: \.isNullVersion), here[index].kind == original.kind,
                try Self.hasTime(here[index], of: id, mark), try Self.isCopy(here[index], of: original, mark)
            {
                found = index
            }
            if let found { taken.insert(found) }
            versions.append(Version(original: original, id: id, copy: found.map { here[$0] }))
            lowest = max(lowest, id.ticks + 1)
        }
        extra = here.indices.reversed().filter { !taken.contains($0) }.map { here[$0] }
    }

    /// Has a version copied again, in place of its present copy.
    mutating func discardCopy(at index: Int) {
        if let copy = versions[index].copy.take() { extra.insert(copy, at: 0) }
    }

    /// Whether a copy without an id was dated by this one, exactly or rounded up.
    private static func hasTime(_ copy: ObjectEntry, of id: VersionStamp, _ mark: (ObjectEntry) throws -> ImportMark?)
        throws -> Bool
    {
        guard let listed = copy.modified?.seconds else { return false }
        // If the source's clock is ahead, the copy is listed with the present time.
        return try listed < id.seconds ? mark(copy)?.id == id.text : listed <= id.seconds + 1
    }

    private static func isCopy(
        _ copy: ObjectEntry, of original: ObjectEntry, _ mark: (ObjectEntry) throws -> ImportMark?
    )
        throws -> Bool
    {
        if copy.hasListedContent(of: original) { return true }
        if let mark = try mark(copy) { return mark.content == ImportMark.content(of: original) }
        // Earlier releases wrote no marks, and imported only into buckets with versions.
        return !copy.isNullVersion && copy.size == original.size
    }
}
