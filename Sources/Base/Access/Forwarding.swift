/// What the tombstone of a renamed entry says. It is stored as its key.
///
/// Nodes merge the file by name. Without this, a change that another node makes meanwhile would stay with the old name,
/// and the new one would keep what has been revoked.
struct Forwarding {
    /// The `changed` of the entry as it was renamed.
    let base: UInt64
    let name: [UInt8]

    init(base: UInt64, name: [UInt8]) {
        self.base = base
        self.name = name
    }

    /// `BASE NAME`
    var text: [UInt8] { Array("\(base) ".utf8) + name }

    /// `nil` unless the entry is such a tombstone.
    init?(_ entry: UserEntry) { self.init(entry.isRemoved ? entry.user.key : []) }

    init?(_ text: [UInt8]) {
        let words = text.split(separator: 32)
        guard words.count == 2, let base = UInt64(String(decoding: words[0], as: UTF8.self)) else { return nil }
        self.init(base: base, name: Array(words[1]))
    }

    /// Takes two lines of one name that have met in a merge. If one is a renaming and the other was written meanwhile,
    /// that one moves to the new name.
    static func reconcile(_ one: UserEntry, _ other: UserEntry, in file: inout UserFile) throws(UserFile.Failure) {
        guard one.user.created == other.user.created, let first = successor(of: one, in: file),
            let second = successor(of: other, in: file), first.entry.user.name != second.entry.user.name
        else { return }
        // Of two renamings, every node chooses the same.
        let isEarlier = first.entry.user.name.lexicographicallyPrecedes(second.entry.user.name)
        let isFirst = Forwarding(other) == nil || Forwarding(one) != nil && isEarlier
        let (tombstone, rival) = isFirst ? (one, other) : (other, one)
        let (target, renamedAt) = isFirst ? first : second
        let source = isFirst ? second : first
        var user = source.entry.user
        guard let base = Forwarding(tombstone)?.base, rival.user.changed > base || Forwarding(rival) != nil,
            !target.isRemoved || target.user.changed >= user.changed
        else { return }
        let time = min(max(user.changed, renamedAt) + 1, UserFile.maximumTime)
        let left = UserFile.User(
            account: user.account, name: user.name, roles: [], created: user.created, changed: time,
            generation: tombstone.user.generation, key: Forwarding(base: user.changed, name: target.user.name).text)
        try putIfNewer(left, isRemoved: true, in: &file)
        // The old name has taken the ids with it.
        file.put(target)
        guard !target.isRemoved, user.changed > source.renamedAt else { return }
        let isDisabled = UserLocks.isDisabled(user, in: file)
        user.name = target.user.name
        user.changed = source.entry.isRemoved ? min(max(time, target.user.changed + 1), UserFile.maximumTime) : time
        try putIfNewer(user, isRemoved: source.entry.isRemoved, in: &file)
        // A file without room for the mark must still merge.
        if isDisabled { try? UserLocks.setDisabled(true, account: user.account, name: user.name, in: &file, now: time) }
    }

    /// Follows forwardings. Up to `renamedAt`, only the name has changed. `nil` if the entry has its old name again, or
    /// is not known here.
    private static func successor(of line: UserEntry, in file: UserFile) -> (entry: UserEntry, renamedAt: UInt64)? {
        var (entry, time, names) = (line, Forwarding(line)?.base ?? 0, Set([line.user.name]))
        while let forwarding = Forwarding(entry) {
            guard names.insert(forwarding.name).inserted,
                let next = file.entries[entry.user.account + [UInt8(ascii: ":")] + forwarding.name],
                next.user.created == entry.user.created
            else { return nil }
            if forwarding.base <= time { time = max(time, entry.user.changed) }
            entry = next
        }
        return (entry, time)
    }

    /// Every node that does this writes the same fields.
    private static func putIfNewer(_ user: UserFile.User, isRemoved: Bool, in file: inout UserFile)
        throws(UserFile.Failure)
    {
        let entry: UserEntry
        do { entry = try UserEntry(user, isRemoved: isRemoved, box: file.box) } catch { throw .cryptography(error) }
        if file.entries[user.qualifiedName].map({ entry.isNewer(than: $0) }) ?? true { file.put(entry) }
    }
}

extension UserFile {
    /// Gives a user or a group another name. Everything goes along but the tokens.
    ///
    /// - Parameter forwards: whether it leaves a `Forwarding`, which release 1.0 cannot read.
    package mutating func rename(account: [UInt8], name: [UInt8], to new: [UInt8], forwards: Bool = true, now: UInt64)
        throws(Failure)
    {
        var renamed = try user(account, name)
        let isDisabled = UserLocks.isDisabled(renamed, in: self)
        try add(renamed.kind, account: account, name: new, key: renamed.key, roles: renamed.roles, now: now)
        renamed.name = renamed.kind.name(new)
        // A site link takes an entry that is older than its predecessor for a restored one.
        try write(renamed, isRemoved: false, now: max(now, renamed.changed + Self.siteStep), keepsTokens: true)
        if isDisabled { try UserLocks.setDisabled(true, account: account, name: new, in: &self, now: now) }
        let time = try user(account, renamed.name).changed
        try remove(account: account, name: name, forwardingTo: forwards ? renamed.name : nil, now: time)
    }
}
