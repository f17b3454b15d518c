/// Decides which versions of a key exist, from what the drives of one erasure set say. No I/O.
///
/// A version exists if as many drives agree on it as it has data shards. One that most drives are known to lack is the
/// remnant of a failed write or of a deletion. Anything between is named, because it may have been acknowledged.
struct VersionQuorum {
    /// One write. A null version has several.
    private struct Write: Hashable {
        let id: String
        let modified: Int
        let isDeleteMarker: Bool
        let layout: ObjectVersion.Layout
    }

    private struct Votes {
        /// Tags and locks change in place, and a drive may have missed that.
        var variants: [(version: ObjectVersion, count: Int)] = []
        var shards: [ObjectVersion.Shard] = []
    }

    private let size: Int
    private var writes: [Write: Votes] = [:]
    private var answered = 0
    private var unknown = 0
    private var damage: String?

    /// - Parameter size: of the set.
    init(size: Int) { self.size = size }

    /// For a drive that is missing, or that may not have been healed yet.
    mutating func addUnknown() { unknown += 1 }

    mutating func add(damage reason: String) {
        unknown += 1
        damage = damage ?? reason
    }

    /// - Parameter position: of the drive in its set.
    mutating func add(_ records: [MetadataFile.Record], position: Int, path: FilePath) {
        answered += 1
        var seen: Set<String> = []
        for record in records where records.count == 1 || seen.insert(record.version.id).inserted {
            let (version, layout) = (record.version, record.version.layout)
            let write = Write(
                id: version.id, modified: version.modified, isDeleteMarker: version.isDeleteMarker, layout: layout)
            var votes = writes.removeValue(forKey: write) ?? Votes()
            if let index = votes.variants.firstIndex(where: {
                $0.version.metadata == version.metadata && $0.version.problem == version.problem
            }) {
                votes.variants[index].count += 1
            } else {
                votes.variants.append((version, 1))
            }
            // A shard's hash does not tell which one it is, so the drive's place has to confirm that.
            if layout.distribution.dropFirst(position).first == record.shard {
                votes.shards.append(
                    .init(index: record.shard - 1, path: path, inline: record.inline, isOnlyInline: record.isOnlyInline)
                )
            }
            writes[write] = votes
        }
    }

    /// In no order. Throws if it is not known what the key's current version is.
    func versions() throws(VolumeError) -> [ObjectVersion] {
        if let damage, answered == 0, unknown * 2 >= size { throw VolumeError(damage) }
        var chosen: [String: (version: ObjectVersion, isCertain: Bool)] = [:]
        for (write, votes) in writes {
            guard case (var version, let count)? = votes.variants.max(by: { $0.count < $1.count }) else { continue }
            let needed = write.isDeleteMarker ? (size + 1) / 2 : write.layout.dataShards
            let isCertain = count >= needed
            guard isCertain || (votes.variants.reduce(unknown) { $0 + $1.count }) * 2 >= size else { continue }
            version.shards = votes.shards.sorted { $0.index < $1.index }
            if !isCertain {
                version.problem = "only \(count) of the \(needed) drives that it needs agree on it. \(Self.remedy)"
            }
            if let other = chosen[write.id],
                (other.isCertain ? 1 : 0, other.version.modified) > (isCertain ? 1 : 0, version.modified)
            {
                continue
            }
            chosen[write.id] = (version, isCertain)
        }
        guard !chosen.values.contains(where: { $0.version.isDeleteMarker && !$0.isCertain }) else {
            throw VolumeError("the drives disagree on whether it was deleted. \(Self.remedy)")
        }
        return chosen.values.map(\.version)
    }

    static let remedy = "Add the drives that are missing, or restore it from a backup"
}
