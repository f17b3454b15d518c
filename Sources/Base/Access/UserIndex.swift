/// Totals and secondary indexes of a `UserFile`, so that no change and no lookup has to visit all entries.
struct UserIndex: Sendable {
    /// What one account has.
    struct Usage: Sendable {
        /// Removed ones count until they are freed.
        var names = 0
        /// See `UserEntry.chargedBytes`.
        var bytes = 0
        /// Of the entries that are not removed.
        var kinds: [PrincipalKind: Int] = [:]
        var digest: UInt64 = 0

        var liveNames: Int { kinds.values.reduce(0, +) }
    }

    private(set) var accounts = ByteTree<Usage>()
    /// Each account is its own key.
    private(set) var suspended = ByteTree<[UInt8]>()
    /// The qualified names in each bucket of the digests. Each is its own key.
    private(set) var buckets = [ByteTree<[UInt8]>](repeating: ByteTree(), count: UserFile.bucketCount)
    /// The qualified names of the users that no project has made. Each is its own key.
    private(set) var people = ByteTree<[UInt8]>()
    /// Of their entries, and of the marks that lock users out.
    private(set) var peopleDigest: UInt64 = 0
    private(set) var chargedBytes = 0
    /// Of all lines, with their ends.
    private(set) var storedBytes = 0
    /// Qualified names, each under a `Topic`, a space and itself.
    private var topics = ByteTree<[UInt8]>()
    /// The qualified names of sign-outs, each under its token's expiry and itself.
    private var expiries = ByteTree<[UInt8]>()

    /// What several entries of an account can have in common.
    enum Topic {
        /// A name, whatever its case.
        case spelling([UInt8])
        case group(id: [UInt8])
        case attachedPolicy(name: [UInt8])
        case signOut(owner: [UInt8])
        /// See `UserFile.User.SiteMark.origin`.
        case origin([UInt8])

        fileprivate func prefix(in account: [UInt8]) -> [UInt8] {
            var key = account
            switch self {
            case .spelling(let name):
                key += ":s".utf8
                key += name.map { (byte: UInt8) -> UInt8 in byte &- 65 < 26 ? byte | 32 : byte }
            case .group(let id):
                key += ":g".utf8
                key += id
            case .attachedPolicy(let name):
                key += ":p".utf8
                key += name
            case .signOut(let owner):
                key += ":o".utf8
                key += owner
            case .origin(let name):
                key += ":r".utf8
                key += name
            }
            key.append(UInt8(ascii: " "))
            return key
        }
    }

    /// In order, and without removed ones.
    func names(with topic: Topic, in account: [UInt8]) -> [[UInt8]] {
        topics.values(withPrefix: topic.prefix(in: account))
    }

    /// The marks of tokens that expired before a time in seconds since 1970, oldest first.
    func signOuts(expiredBefore time: UInt64, limit: Int) -> [[UInt8]] {
        let end = Self.key(ofExpiry: time)
        var names: [[UInt8]] = []
        expiries.scan(from: []) { key, name in
            guard names.count < limit, key.lexicographicallyPrecedes(end) else { return false }
            names.append(name)
            return true
        }
        return names
    }

    private static func key(ofExpiry time: UInt64) -> [UInt8] {
        var key: [UInt8] = []
        key.append(bigEndian: time)
        return key
    }

    /// Adds an entry, or takes one out that was added before.
    mutating func update(_ entry: UserEntry, isPresent: Bool) {
        let (user, name, step) = (entry.user, entry.user.qualifiedName, isPresent ? 1 : -1)
        let bytes = entry.chargedBytes
        chargedBytes += step * bytes
        storedBytes += step * (entry.line.count + 1)
        guard user.account != FreedNames.account else { return }

        buckets[UserFile.bucket(of: name)][name] = isPresent ? name : nil
        var usage = accounts[user.account] ?? Usage()
        usage.names += step
        usage.bytes += step * bytes
        usage.digest ^= entry.digest
        if !entry.isRemoved { usage.kinds[user.kind, default: 0] += step }
        accounts[user.account] = usage.names > 0 ? usage : nil
        guard !entry.isRemoved else { return }

        if user.isPerson { people[name] = isPresent ? name : nil }
        let isProject = user.account == SiteIdentities.account && user.name.starts(with: SiteIdentities.projectPrefix)
        if user.isPerson || isProject || UserFile.isSuspension(user) || UserLocks.isMark(user) {
            peopleDigest ^= entry.digest
        }
        if UserFile.isSuspension(user) { suspended[user.account] = isPresent ? user.account : nil }
        var all: [Topic] = [.spelling(user.name)]
        for id in user.groups { all.append(.group(id: id)) }
        for policy in user.attachedCustom { all.append(.attachedPolicy(name: policy)) }
        if let origin = user.site?.origin, origin != user.name { all.append(.origin(origin)) }
        if let signOut = user.signOut {
            all.append(.signOut(owner: signOut.owner))
            expiries[Self.key(ofExpiry: signOut.expiry) + name] = isPresent ? name : nil
        }
        for topic in all { topics[topic.prefix(in: user.account) + name] = isPresent ? name : nil }
    }
}

extension UserEntry {
    /// Bytes of plaintext, which hold a document of 512 bytes with a name of 64.
    private static let freeDenialBytes = 768

    /// What counts against limits: the line without its first denials, the marks of disabled keys and its edits.
    /// So there is always room to take rights away.
    var chargedBytes: Int {
        let fields = (line.lastIndex(of: UInt8(ascii: " ")) ?? 0) + 1
        var denials = 0
        for policy in user.policies where NamedPolicy.mentionsDenial(policy.document) {
            denials += policy.text.count + 1
        }
        let disabled = user.accessKeys.count(where: { !$0.isActive })
        let edits = user.siteEdits.reduce(0) { $0 + $1.line.count + 1 }
        let free = min(denials, Self.freeDenialBytes) + disabled * " off".utf8.count + edits
        // Decoded and encoded again, so that the rounding of base64 adds nothing.
        let sealed = (line.count - fields) * 3 / 4 - free
        return fields + (sealed * 4 + 2) / 3
    }
}

extension NamedPolicy {
    /// Whether a document has the JSON string `Deny`. It only earns a limited amount of room, so it is not parsed.
    package static func mentionsDenial(_ document: [UInt8]) -> Bool {
        let word = Array(#""Deny""#.utf8)
        var matched = 0
        for byte in document {
            matched = byte == word[matched] ? matched + 1 : (byte == word[0] ? 1 : 0)
            if matched == word.count { return true }
        }
        return false
    }
}

/// Questions that the index answers. Accounts are without `AUTH_`.
extension UserFile {
    package func count(_ kind: PrincipalKind, of account: [UInt8]) -> Int { index.accounts[account]?.kinds[kind] ?? 0 }

    /// Changes whenever an entry of the account does.
    package func digest(ofAccount account: [UInt8]) -> UInt64 { index.accounts[account]?.digest ?? 0 }

    /// Whether a user has this storage account, which is `AUTH_` and an account.
    package func knows(storageAccount name: [UInt8]) -> Bool {
        let prefix = StorageAccount.resellerPrefix
        return name.starts(with: prefix) && count(.user, of: Array(name.dropFirst(prefix.count))) > 0
    }

    /// The members of a group, or the users, groups and roles to which a managed policy is attached.
    package func dependents(of entry: User) -> [User] {
        guard entry.kind == .group || entry.kind == .policy else { return [] }
        let topic: UserIndex.Topic =
            entry.kind == .group ? .group(id: entry.id) : .attachedPolicy(name: entry.shortName)
        return index.names(with: topic, in: entry.account).compactMap { self[$0] }
    }
}
