/// What replaces the tombstones of one bucket: every entry from before `horizon` is removed, unless its name is listed.
///
/// So a restored file cannot revive a user whose tombstone is gone. It is stored and replicated as an entry, the mark.
/// See `Documentation/formats/users.md`.
struct FreedNames: Sendable {
    /// Of the marks. No other account begins with a period.
    static let account = Array(".freed".utf8)
    static let minAge = 3600 * UserFile.ticksPerSecond
    /// Of a user or role who had a `Deny`. Their rules resume unless a worker has noted that in each bucket by then.
    static let minAgeWithDenials = 30 * 24 * minAge
    /// A mark has to fit into a `Page`. Only names that were chosen for their hash can fill a bucket so far.
    private static let maxKept = 50_000
    private static let hasher = MessageAuthenticator(key: Array("ringfort freed names".utf8))
    private static let fingerprintLength = 8

    let bucket: Int
    /// In ticks.
    let horizon: UInt64
    private let kept: Set<[UInt8]>

    /// `nil` unless the entry is a mark.
    init?(_ mark: UserFile.User) {
        guard mark.account == Self.account, let bucket = Int(String(decoding: mark.shortName, as: UTF8.self)),
            (0..<UserFile.bucketCount).contains(bucket), let list = ByteText.bytes(base64URL: mark.groups.first ?? [])
        else { return nil }
        self.bucket = bucket
        horizon = mark.created
        let starts = stride(from: 0, to: list.count, by: Self.fingerprintLength)
        kept = Set(starts.map { Array(list[$0...].prefix(FreedNames.fingerprintLength)) })
    }

    /// Whether an entry of this bucket counts as removed.
    func covers(_ entry: UserEntry) -> Bool { entry.user.changed < horizon && !keeps(entry.user.qualifiedName) }

    func keeps(_ name: [UInt8]) -> Bool { kept.contains(Self.fingerprint(of: name)) }

    /// `nil` if no name can be freed.
    fileprivate static func nextMark(
        of bucket: Int, in users: UserFile, others: [[UInt64]], now: UInt64
    ) -> UserFile.User? {
        let markBucket = UserFile.bucket(of: Self.mark(bucket: bucket, horizon: 0, keeping: []).qualifiedName)
        for theirs in others {
            guard theirs.count >= UserFile.bucketCount, theirs[bucket] == users.digests[bucket],
                theirs[markBucket] == users.digests[markBucket]
            else { return nil }
        }
        let all = users.index.buckets[bucket].values.compactMap { users.entries[$0] }
        let isNeeded = all.map { !$0.isRemoved || keepsTombstone(of: $0.user, in: users, now: now) }
        let removals = zip(all, isNeeded).filter { !$0.1 }.map { $0.0.user.changed }
        // A linked site has to learn of a removal first.
        let shared = min(now, users.siteHorizon ?? now)
        guard let last = removals.filter({ $0 + Self.minAge <= shared }).max() else { return nil }
        let horizon = max(last + 1, users.freed[bucket]?.horizon ?? 0)
        let kept = zip(all, isNeeded).filter { $0.1 && $0.0.user.changed < horizon }.map { $0.0 }
        guard kept.count <= Self.maxKept, horizon < UserFile.maximumTime else { return nil }
        return mark(bucket: bucket, horizon: horizon, keeping: kept)
    }

    private static func keepsTombstone(of removed: UserFile.User, in users: UserFile, now: UInt64) -> Bool {
        // The dialect of the buckets of release 1.0 depends on it.
        guard removed.qualifiedName != MinIORootUser.qualifiedName else { return true }
        return switch removed.kind {
        // An attached policy that has no entry at all denies everything.
        case .policy: !users.dependents(of: removed).isEmpty
        case .user, .role:
            users.wasRemovedWithDenials(removed.qualifiedName) && now < removed.changed + minAgeWithDenials
        case .group, .provider: false
        }
    }

    /// It has the form of a group, which cannot sign in.
    private static func mark(bucket: Int, horizon: UInt64, keeping kept: [UserEntry]) -> UserFile.User {
        var mark = UserFile.User(
            account: account, name: PrincipalKind.group.name("\(bucket)".utf8), roles: [], created: horizon, changed: 0,
            generation: 0, key: [UInt8(ascii: "-")])
        let list: [UInt8] = kept.flatMap { fingerprint(of: $0.user.qualifiedName) }
        if !list.isEmpty { mark.groups = [ByteText.base64URL(list)] }
        return mark
    }

    private static func fingerprint(of name: [UInt8]) -> [UInt8] {
        Array(hasher.code(name).prefix(fingerprintLength))
    }
}

extension UserFile {
    /// Frees the names of a bucket that were removed at least an hour ago, and returns whether there were any.
    ///
    /// Only one node of a cluster may do this.
    /// - Parameter others: the recent digests of every other node. Nothing is freed unless all agree on the bucket,
    ///   because the mark would also remove an entry that this node has not seen.
    @discardableResult
    package mutating func freeNames(inBucket bucket: Int, others: [[UInt64]], now: UInt64) throws(Failure) -> Bool {
        guard let mark = FreedNames.nextMark(of: bucket, in: self, others: others, now: now) else { return false }
        try write(mark, isRemoved: false, now: now)
        return true
    }

    func isFreed(_ entry: UserEntry) -> Bool {
        entry.user.account != FreedNames.account
            && freed[Self.bucket(of: entry.user.qualifiedName)]?.covers(entry) == true
    }
}
