/// Nothing changes a snapshot: all its reads agree. So do those of a key that nobody has changed since a fork or a
/// restore.
extension SnapshotModel {
    /// Something about one key that two reads can compare.
    private enum Aspect: Hashable {
        case current, versions, versionIDs
        case version(String)
        case listed(BucketCall.API)
        case headers(BucketCall.API, version: String?)
    }

    /// After a fault, until links are connected again and an empty disk is in sync.
    private static let recoveryTime = 5 * Simulation.second

    func changes() -> [Violation] {
        let sources = cuts + calls.filter { cut(behind: $0) === $0 }
        return sources.flatMap { source in
            let (reads, followers) = (reads(of: source), calls.filter { cut(behind: $0) === source })
            return BucketCall.keys.compactMap { firstChange(of: $0, in: source, reads, followers) }
        }
    }

    /// - Parameter followers: the forks and restores of the snapshot.
    private func firstChange(of key: String, in cut: BucketCall, _ reads: [BucketCall], _ followers: [BucketCall])
        -> Violation?
    {
        let writes = calls.filter { $0.key == key && $0.content != nil }
        // Listings show a symlink's own size, and an expired object for a while.
        let isPlain = !writes.contains { $0.means == .symlink || $0.expiryDay != nil }
        var known: [Aspect: (value: String, read: BucketCall)] = [:]
        func compare(
            _ read: BucketCall, _ aspects: [Aspect: String], _ kind: Violation.Kind, since start: UInt64 = .max
        ) -> Violation? {
            let earlier = aspects.compactMap { aspect, value in
                known[aspect].flatMap { $0.value == value ? nil : $0.read }
            }
            known.merge(aspects.mapValues { ($0, read) }) { first, _ in first }
            guard let other = earlier.min(by: { $0.number < $1.number }) else { return nil }
            let mayDrift = mayDrift(key, in: cut, since: min(start, read.began, other.began))
            return Violation(kind: mayDrift ? .drifted : kind, write: cut, read: read, other: other)
        }
        for read in reads {
            var aspects = aspects(of: key, in: read, isPlain: isPlain)
            if read.action == .listVersions { aspects[.versionIDs] = "\(ids(of: key, in: read))" }
            if read.key == key { aspects[.headers(read.api, version: read.readVersion)] = read.shown }
            if let violation = compare(read, aspects, .snapshotChanged) { return violation }
        }
        guard !writes.contains(where: { $0.expiryDay != nil }) else { return nil }
        let kept = reads.filter { $0.action == .listVersions }.flatMap { ids(of: key, in: $0) }
        for follower in followers {
            for read in undisturbedReads(of: key, after: follower) {
                var aspects = aspects(of: key, in: read, isPlain: isPlain)
                if follower.isRestore {
                    // It adds versions, and destroys none. A second site may still send their deletions back.
                    aspects = aspects.filter { $0.key == .current }
                    if read.action == .listVersions, !calls.contains(where: { $0.action == .replication }) {
                        aspects[.versionIDs] = "\(ids(of: key, in: read).filter(kept.contains))"
                    }
                }
                let kind: Violation.Kind = follower.isRestore ? .notRestored : .forkDiffers
                if let violation = compare(read, aspects, kind, since: follower.began) { return violation }
            }
        }
        return nil
    }

    private func aspects(of key: String, in read: BucketCall, isPlain: Bool) -> [Aspect: String] {
        guard read.key.isEmpty || read.key == key else { return [:] }
        let entries = read.entries.filter { $0.key == key }
        let contents = "\(entries.map(\.content))"
        switch read.action {
        case .get: return [.current: contents]
        case .getVersion(let id): return [.version(id): contents]
        case .list: return [isPlain ? .current : .listed(read.api): contents]
        case .listVersions: return [.versions: "\(contents) \(entries.map(\.version))"]
        default: return [:]
        }
    }

    private func ids(of key: String, in listing: BucketCall) -> [String] {
        listing.entries.filter { $0.key == key }.compactMap(\.version).filter { $0 != "null" }.sorted()
    }

    /// The reads after a fork or a restore that no other request or rule can have affected.
    private func undisturbedReads(of key: String, after start: BucketCall) -> [BucketCall] {
        guard start.outcome == .done, !start.isRestore || start.changes(key) else { return [] }
        let own = calls.filter { $0.bucket == start.bucket && $0 !== start && $0.outcome != .refused }
        let rivals = own.filter { call in
            if case .lifecycle(let rule?) = call.action { return rule.kind != .transition && rule.kind != .uploads }
            return call.changes(key) && !call.precedes(start)
        }
        return own.filter { read in
            read.isRead && read.outcome == .done && start.precedes(read) && rivals.allSatisfy(read.precedes)
                && (read.means != .copy || !read.entries.isEmpty)
        }
    }

    /// The known limit: a failed write may spread while a replica is down. See Documentation/design/consistency.md.
    ///
    /// - Parameter start: when the snapshot was first read without the write. An earlier fault is no excuse.
    private func mayDrift(_ key: String, in cut: BucketCall, since start: UInt64) -> Bool {
        guard disturbances.contains(where: { $0 >= start - min(start, Self.recoveryTime) }) else { return false }
        var bucket = cut.bucket
        if case .fork(let parent, _) = cut.action { bucket = parent }
        return history(of: bucket).contains { write in
            let hasFailed = write.outcome == .unknown && !(200..<300 ~= write.status)
            // Its first attempt has failed at the fence, and a later fault delays the second one.
            let isRepeated = disturbances.contains { $0 >= max(start, cut.ended) && $0 <= write.ended }
            return (hasFailed || isRepeated) && write.key == key && !write.isRead && !cut.precedes(write)
                && disturbances.contains { $0 >= write.began }
        }
    }
}
