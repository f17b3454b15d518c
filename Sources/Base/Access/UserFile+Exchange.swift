/// How two nodes come to know the same users: one tells digests of what it has, the other answers with the lines of what differs, and the first
/// takes over what is newer. No line is ever taken back, so it does not matter in which order, how often and through whom they come.
extension UserFile {
    /// Lines that answer a comparison.
    package struct Page: Sendable, Equatable {
        /// As in the file, by name.
        package var lines: [UInt8]
        /// Whether there are none behind them.
        package var isWhole: Bool
    }

    /// What came of lines of another node.
    package struct Merge: Sendable, Equatable {
        /// Names of which something newer is known now.
        package var newer: Int
        /// The greatest name in the lines, behind which the next page begins; empty without lines.
        package var last: [UInt8]
    }

    /// Names are compared in so many groups, so that one change does not bring all users along.
    package static let bucketCount = 64

    /// FNV-1a (Fowler, Noll, Vo) of 32 bits, folded.
    static func bucket(of name: [UInt8]) -> Int {
        let hash = name.reduce(UInt32(2_166_136_261)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return Int(hash ^ hash >> 15) & (bucketCount - 1)
    }

    /// `digests`, and those that buckets had before the latest changes.
    package var digestsWithHistory: [UInt64] { digests + history.digests }

    /// What is known here in the buckets whose digests are others, of names behind `after`.
    /// - Parameters:
    ///   - digests: of the node that asks, perhaps with its history. With fewer than there are buckets, all differ.
    ///   - limit: bytes of lines, but one line comes in any case.
    package func page(differingFrom digests: [UInt64], after: [UInt8], limit: Int) -> Page {
        guard digests != self.digests else { return Page(lines: [], isWhole: true) }
        return history.difference(own: self.digests, theirs: digests).page(of: entries, after: after, limit: limit)
    }

    /// Takes over what is newer in lines of another node.
    /// - Throws: when a line is not sound, or there would be too many; then nothing is changed.
    @discardableResult
    package mutating func merge(_ lines: [UInt8]) throws(Failure) -> Merge {
        try Merge.apply(lines, to: &self)
    }
}

extension UserFile.Merge {
    fileprivate static func apply(_ lines: [UInt8], to users: inout UserFile) throws(UserFile.Failure) -> Self {
        var merge = Self(newer: 0, last: [])
        var newer = ByteTree<UserEntry>()
        var added = 0
        var renamings: [(UserEntry, UserEntry)] = []
        for (index, line) in lines.split(separator: UInt8(ascii: "\n")).enumerated() {
            let entry: UserEntry
            if let opened = users.entry(of: line) {
                entry = opened
            } else {
                entry = try UserEntry(parsing: line, number: index + 1, box: users.box)
            }
            let name = entry.user.qualifiedName
            if merge.last.lexicographicallyPrecedes(name) { merge.last = name }
            let known = newer[name] ?? users.entries[name]
            if let known, known.digest != entry.digest, Forwarding(known) != nil || Forwarding(entry) != nil {
                renamings.append((known, entry))
            }
            guard known.map({ entry.isNewer(than: $0) }) ?? true, !users.isFreed(entry) else { continue }
            if known == nil { added += 1 }
            newer[name] = entry
        }
        guard users.entries.count + added <= UserFile.maximumEntries else { throw .tooManyUsers }
        for entry in newer.values where !users.isFreed(entry) { users.put(entry) }
        merge.newer = newer.count
        for (known, entry) in renamings {
            let before = users.digests
            try Forwarding.reconcile(known, entry, in: &users)
            if users.digests != before { merge.newer += 1 }
        }
        return merge
    }
}
