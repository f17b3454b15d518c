/// The copies in a bucket that the source no longer has, and whether it is safe to delete them. No I/O.
struct Leftovers {
    /// Each has the versions of one key, oldest first.
    private(set) var keys: [(versions: [ObjectEntry], isGone: Bool)] = []
    /// The keys that were here before the pass.
    var keysHere = 0
    var isSourceEmpty = true

    var count: Int { keys.reduce(0) { $0 + $1.versions.count } }

    mutating func add(_ versions: [ObjectEntry], isGone: Bool) throws {
        if !versions.isEmpty { try keys.appendWithinLimit((versions, isGone)) }
    }

    /// Keeps keys that the source has listed after all, out of order.
    mutating func spare(_ listed: Set<ObjectKey>) {
        keys.removeAll { $0.isGone && listed.contains($0.versions[0].location.key) }
    }

    /// Why nothing may be deleted, if the deletions look like a mistake.
    ///
    /// - Parameters:
    ///   - maximum: the user's limit, which replaces all other checks.
    ///   - created: when the source's bucket was created.
    func objection(maximum: Int?, created: ObjectTime?) -> String? {
        guard !keys.isEmpty else { return nil }
        if let maximum { return count > maximum ? "that is more than --max-delete" : nil }
        if isSourceEmpty { return "the source has no objects" }
        let times = keys.lazy.flatMap(\.versions).compactMap(\.modified)
        if let created, times.contains(where: { $0 < created }) { return "the source's bucket is newer than they are" }
        let gone = keys.filter(\.isGone).count
        let isAllowed = DeletionLimit.standard(of: keysHere).allows(gone, of: keysHere)
        return isAllowed ? nil : "that is more than half of the bucket"
    }
}
