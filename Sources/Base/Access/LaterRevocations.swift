/// Takes from an older users file what a later one of the same cluster no longer grants.
///
/// Nothing is taken over from the later file but its marks, because an intruder can have written it.
package struct LaterRevocations {
    /// What has happened to a user, group, role, policy or provider.
    package struct Fact: Equatable, Sendable {
        package let kind, name, text: String
        /// Whether the older file goes by it now.
        package let holds: Bool
    }

    private let later: UserFile
    private let now: UInt64

    /// - Parameter now: in 10-microsecond ticks since 1970.
    package init(in later: UserFile, now: UInt64) {
        self.later = later
        self.now = now
    }

    /// - Parameter accounts: the only ones to look at, without `AUTH_`; `nil` for all.
    package func apply(to file: inout UserFile, accounts: Set<String>?) throws(UserFile.Failure) -> [Fact] {
        let older = file
        for entry in later.entries.values where entry.user.account == UserFile.revocationAccount {
            guard !entry.isRemoved, !UserLocks.isMark(entry.user), file[entry.user.qualifiedName] == nil else {
                continue
            }
            try file.write(entry.user, isRemoved: false, now: now)
        }
        var facts: [Fact] = []
        for entry in older.entries.values where !entry.isRemoved && entry.user.account != UserFile.revocationAccount {
            let old = entry.user
            let account = String(decoding: old.account, as: UTF8.self)
            guard !UserFile.isSuspension(old), old.account != SiteIdentities.account,
                accounts?.contains(account) ?? true
            else { continue }
            let name = "\(account):\(old.provider?.name ?? String(decoding: old.shortName, as: UTF8.self))"
            for (text, holds) in try revoke(old, of: older, in: &file) {
                facts.append(Fact(kind: "store \(old.kind.rawValue)", name: name, text: text, holds: holds))
            }
        }
        return facts
    }

    private func revoke(_ old: UserFile.User, of older: UserFile, in file: inout UserFile) throws(UserFile.Failure)
        -> [(text: String, holds: Bool)]
    {
        // By its id, so that a user who was renamed is found.
        guard let new = later.principal(id: old.id) else {
            // Their members and holders lose them below, unless they deny something.
            if old.kind == .group || old.kind == .policy { return [] }
            try file.remove(account: old.account, name: old.name, now: now)
            return [("was removed", true)]
        }
        var facts: [(text: String, holds: Bool)] = []
        var user = Self.narrowed(old, to: new, in: older)
        if user != old { facts.append(("lost rights", true)) }
        if Self.hasOtherTerms(new, than: user) { facts.append(("got other policies or terms", false)) }
        for key in old.accessKeys where key.isActive && !new.accessKeys.contains(key) {
            user.accessKeys.removeAll { $0.id == key.id }
            facts.append(("lost the access key \(String(decoding: key.id, as: UTF8.self))", true))
        }
        if old.kind == .user, new.key != old.key {
            // The new one may be an intruder's, so neither is valid.
            do { user.key = try RandomBytes.makeKeyText() } catch { throw .cryptography(error) }
            facts.append(("lost their old password", true))
        }
        if user != old { try file.write(user, isRemoved: false, now: now) }
        if old.kind == .user, UserLocks.isDisabled(new, in: later), !UserLocks.isDisabled(old, in: older) {
            try UserLocks.setDisabled(true, account: old.account, name: old.name, in: &file, now: now)
            facts.append(("was disabled", true))
        }
        return facts
    }

    /// Without what `new` lacks. What may deny something stays.
    private static func narrowed(_ old: UserFile.User, to new: UserFile.User, in older: UserFile) -> UserFile.User {
        var user = old
        user.roles = old.roles.intersection(new.roles)
        user.attached = old.attached.filter { new.attached.contains($0) }
        user.policies = old.policies.filter { new.policies.contains($0) || NamedPolicy.mentionsDenial($0.document) }
        user.groups = old.groups.filter { id in
            new.groups.contains(id) || older.principal(id: id).map { older.hasDenials($0) } == true
        }
        user.attachedCustom = old.attachedCustom.filter { name in
            let document = older.principal(.policy, name, of: old.account)?.versions?.current.document
            return new.attachedCustom.contains(name) || document.map(NamedPolicy.mentionsDenial) ?? true
        }
        return user
    }

    /// Such a change can take rights away or add some, and only its author knows which.
    private static func hasOtherTerms(_ new: UserFile.User, than old: UserFile.User) -> Bool {
        if new.policies != old.policies || new.attachedCustom != old.attachedCustom { return true }
        if new.groups != old.groups || new.provider != old.provider { return true }
        return new.terms?.trust != old.terms?.trust || new.versions?.current != old.versions?.current
    }
}
