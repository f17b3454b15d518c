/// What two sites compare to find the entries that differ.
///
/// It has a value for each `SharedEntry`, which is equal at both sites when nothing is left to do.
package struct SiteIndex: Sendable {
    package struct Difference: Sendable {
        package let entry: SharedEntry
        /// Of both sites.
        package let values: String
        /// Whether neither site has shared it yet.
        let isNew: Bool

        /// A lower one is exchanged first.
        package var phase: Int { entry.rank * 2 + (isNew ? 1 : 0) }
    }

    /// By the names of the entries, in the buckets of the users file.
    package private(set) var buckets = [[String: String]](repeating: [:], count: UserFile.bucketCount)
    /// One for each bucket.
    package private(set) var sums = [Int](repeating: 0, count: UserFile.bucketCount)
    private var digests = [UInt64](repeating: 0, count: UserFile.bucketCount)

    package init() {}

    /// Visits only the buckets that have changed since the last call.
    package mutating func update(to file: UserFile) {
        for bucket in buckets.indices where digests[bucket] != file.digests[bucket] {
            var values: [String: String] = [:]
            for case let entry? in file.index.buckets[bucket].values.map({ file.entries[$0] }) where !entry.isRemoved {
                guard let shared = SharedEntry(entry.user, in: file) else { continue }
                let state = shared.state(in: file)
                let clean = state.carriesToken ? (state.isClean ? state.token : nil) : entry.user.key.siteText
                // No two sites have the same line, because it is encrypted.
                values[shared.name] = clean ?? "\(state.token == nil ? "!" : "~")\(SiteRecord.digest([entry.line]))"
            }
            buckets[bucket] = values
            sums[bucket] = values.reduce(0) { $0 ^ SiteRecord.digest([Array($1.key.utf8), Array($1.value.utf8)]) }
            digests[bucket] = file.digests[bucket]
        }
    }

    /// The entries that differ from another site's buckets, the most urgent first.
    package func differences(from theirs: [Int: [String: String]]) -> [Difference] {
        var (own, other): ([String: String], [String: String]) = ([:], [:])
        for (bucket, values) in theirs where buckets.indices.contains(bucket) {
            own.merge(buckets[bucket]) { first, _ in first }
            other.merge(values) { first, _ in first }
        }
        let differing = Set(own.keys).union(other.keys).filter { own[$0] != other[$0] }.compactMap {
            SharedEntry(name: $0)
        }
        let all = differing.map { entry in
            let values = [own[entry.name] ?? "!", other[entry.name] ?? "!"]
            return Difference(
                entry: entry, values: values.joined(separator: " "), isNew: values.allSatisfy { $0.hasPrefix("!") })
        }
        // A revocation must not wait until a large directory has been copied.
        func urgency(_ difference: Difference) -> Int { difference.isNew && difference.entry.rank > 0 ? 1 : 0 }
        return all.sorted { (urgency($0), $0.phase, $0.entry.name) < (urgency($1), $1.phase, $1.entry.name) }
    }
}

extension UserFile {
    /// While the site is linked, a client's change is at least so many ticks after the last, so that it beats the link's.
    static let siteStep: UInt64 = 1024
    static let siteMarkName = Array("site-link".utf8)

    /// When this site last had nothing to tell its linked site. No later removal is freed. `nil` without a link.
    package var siteHorizon: UInt64? { mark(Self.siteMarkName).flatMap { UInt64($0.key.siteText) } }

    package mutating func setSiteHorizon(_ time: UInt64?, now: UInt64) throws(Failure) {
        if let time {
            try setMark(Self.siteMarkName, to: "\(time)", now: now)
        } else if let known = mark(Self.siteMarkName) {
            try remove(account: known.account, name: known.name, now: now)
        }
    }
}
