/// Carrying the entries to a cluster with another key.
extension UserFile {
    /// Calls `body` with each entry and its secrets in the clear. What only concerns this cluster's tokens, freed
    /// names or site link is left out, and so are the `SiteIdentities` but one.
    package func exportEntries(_ body: ([UInt8]) throws -> Void) rethrows {
        for entry in entries.values where entry.user.signOut == nil && !SiteIdentities.isLocal(entry, to: self) {
            guard entry.user.account != FreedNames.account else { continue }
            let end = entry.line.lastIndex(of: UInt8(ascii: " ")) ?? 0
            var text = Array(entry.line[..<end])
            text.append(UInt8(ascii: "\n"))
            try body(text + entry.user.secrets)
        }
    }

    /// Adds what `exportEntries` has produced, as it is.
    package mutating func insertExported(_ text: [UInt8]) throws(Failure) {
        let number = entries.count + 1
        guard number <= Self.maximumEntries else { throw .tooManyUsers }
        guard let end = text.firstIndex(of: UInt8(ascii: "\n")) else { throw .damagedLine(number) }
        var line = Array(text[..<end])
        let sealed: [UInt8]
        do { sealed = try box.seal(Array(text[(end + 1)...]), context: line) } catch { throw .cryptography(error) }
        line.append(UInt8(ascii: " "))
        line += ByteText.base64URL(sealed)
        put(try UserEntry(parsing: line[...], number: number, box: box))
    }
}

/// Adds the entries of a lost cluster's users file to that of another cluster, whose own entries prevail.
///
/// Users keep their times of creation, from which their ids derive, so their roles in the identity service still apply.
package struct UserAdoption {
    /// Something that is not as it was.
    package struct Note: Equatable, Sendable {
        package let isSkipped: Bool
        package let kind, name, detail: String
    }

    /// How many of each kind have been added.
    package private(set) var counts: [PrincipalKind: Int] = [:]
    package private(set) var notes: [Note] = []
    /// Whether the file has changed.
    package private(set) var hasChanges = false
    /// Why no OpenID Connect provider may come back, if that is so. Those of an earlier adoption are removed.
    package var obstacleToProviders: String?

    private let lost: UserFile
    private let renamed: [String: String]
    private let accounts: Set<String>?
    private let now: UInt64

    private static let firstUser = Array("admin:admin".utf8)

    /// - Parameters:
    ///   - renamed: the ids of the identity service that have changed.
    ///   - accounts: the only ones to add, without `AUTH_`; `nil` for all.
    ///   - now: in 10-microsecond ticks since 1970.
    package init(of lost: UserFile, renamed: [String: String], accounts: Set<String>?, now: UInt64) {
        self.lost = lost
        self.renamed = renamed
        self.accounts = accounts
        self.now = now
    }

    /// Safe to repeat.
    package mutating func apply(to file: inout UserFile) throws(UserFile.Failure) {
        let before = file
        // The marks come first, so that no revoked key is added.
        let all = lost.entries.values
        for entry in all where entry.user.account == UserFile.revocationAccount && !entry.isRemoved {
            if file.entries[entry.user.qualifiedName] == nil { try write(entry.user, to: &file) }
        }
        var shared: Set<[UInt8]> = []
        for entry in all where entry.user.account != UserFile.revocationAccount {
            let namesSite = entry.user.account == SiteIdentities.account
            guard accounts?.contains(Self.text(namesSite ? SiteIdentities.firstProject : entry.user.account)) ?? true
            else { continue }
            guard !namesSite else {
                let digests = file.digests
                try SiteIdentities.noteRecovery(of: entry.user, in: &file, now: now)
                hasChanges = hasChanges || file.digests != digests
                continue
            }
            let user = translated(entry.user)
            if entry.isRemoved {
                // It can say that a `Deny` was removed with the user, which their buckets' rules must not outlive.
                if file.entries[user.qualifiedName] == nil { try write(user, isRemoved: true, to: &file) }
            } else if user.kind == .provider, let obstacle = obstacleToProviders {
                note(entry.user, obstacle)
                guard file[user.qualifiedName]?.created == user.created else { continue }
                try file.remove(account: user.account, name: user.name, now: now)
                hasChanges = true
            } else if let own = file[user.qualifiedName] {
                try reconcile(entry.user, with: own, in: &file)
            } else if try add(user, formerly: entry.user, to: &file), isForeign(user.account, in: before) {
                shared.insert(user.account)
            }
        }
        for account in shared.map(Self.text).sorted() {
            note("account", account, isSkipped: false, "is shared with the users that this cloud has in it")
        }
    }

    private mutating func add(_ given: UserFile.User, formerly old: UserFile.User, to file: inout UserFile)
        throws(UserFile.Failure) -> Bool
    {
        // The namesake of a group or a policy may allow more, or deny less.
        let policies = old.attachedCustom.compactMap { lost.principal(.policy, $0, of: old.account) }
        let groups = lost.groups(of: old)
        let inherited = groups.flatMap(\.attachedCustom).compactMap { lost.principal(.policy, $0, of: old.account) }
        for needed in groups + policies + inherited {
            guard let own = file[translated(needed).qualifiedName], own.created != needed.created else { continue }
            note(old, "this cloud has another \(needed.kind.rawValue) named \(Self.text(needed.shortName))")
            return false
        }
        var user = given
        user.accessKeys = usableKeys(of: given, in: file)
        try write(user, to: &file)
        if user.account != old.account, UserLocks.isDisabled(old, in: lost) {
            try UserLocks.setDisabled(true, account: user.account, name: user.name, in: &file, now: now)
        }
        if !UserFile.isSuspension(user) { counts[user.kind, default: 0] += 1 }
        return true
    }

    private mutating func reconcile(_ old: UserFile.User, with own: UserFile.User, in file: inout UserFile)
        throws(UserFile.Failure)
    {
        guard own.created != old.created, !UserFile.isSuspension(old) else { return }
        guard old.qualifiedName == Self.firstUser, !UserLocks.isDisabled(old, in: lost), !lost.hasDenials(old),
            old.roles.isSuperset(of: own.roles)
        else { return note(old, "this cloud has another of that name, which stays as it is") }
        note(old, isSkipped: false, "is this cloud's, with its key, and gets the access keys")
        var (user, source) = (own, translated(old))
        source.accessKeys.removeAll { key in own.accessKeys.contains { $0.id == key.id } }
        for key in usableKeys(of: source, in: file) {
            user.accessKeys.append(key)
            guard user.keysFit else {
                user.accessKeys.removeLast()
                note("access key", Self.text(key.id), "\(Self.text(own.qualifiedName)) has no room for it")
                continue
            }
            user.makers[key.id] = source.makers[key.id]
        }
        guard user != own else { return }
        try file.write(user, isRemoved: false, now: now, keepsTokens: true)
        hasChanges = true
    }

    private mutating func usableKeys(of user: UserFile.User, in file: UserFile) -> [AccessKey] {
        var usable: [AccessKey] = []
        for key in user.accessKeys {
            let id = Self.text(key.id)
            if file.revocationTime(of: id) != nil {
                note("access key", id, "it has been revoked")
            } else if file.owners[key.id] != nil {
                note("access key", id, "another user of this cloud has it")
            } else {
                usable.append(key)
            }
        }
        return usable
    }

    private mutating func write(_ user: UserFile.User, isRemoved: Bool = false, to file: inout UserFile)
        throws(UserFile.Failure)
    {
        let isKnown = file.entries[user.qualifiedName] != nil
        guard isKnown || file.entries.count < UserFile.maximumEntries else { throw .tooManyUsers }
        // The tokens that ended with a removal in this cluster stay void.
        try file.write(user, isRemoved: isRemoved, now: max(now, user.changed), keepsTokens: !isKnown)
        hasChanges = true
    }

    /// Whether the account has users that the lost cluster did not have. The first account always does.
    private func isForeign(_ account: [UInt8], in file: UserFile) -> Bool {
        !Self.firstUser.starts(with: account + [UInt8(ascii: ":")])
            && file.principals(.user, of: account).contains { lost[$0.qualifiedName]?.created != $0.created }
    }

    /// With this cloud's ids of the identity service.
    private func translated(_ old: UserFile.User) -> UserFile.User {
        var user = old
        user.account = renaming(old.account)
        // The id of a group derives from its account.
        user.groups = old.groups.map { id in
            guard var group = lost.principal(id: id) else { return id }
            group.account = user.account
            return group.id
        }
        user.policies = old.policies.map { NamedPolicy(name: $0.name, document: renaming($0.document)) }
        for (index, key) in old.accessKeys.enumerated() {
            user.accessKeys[index].terms?.policy = renaming(key.terms?.policy ?? [])
        }
        if let trust = old.terms?.trust { user.terms?.trust = renaming(trust) }
        user.versions = old.versions?.mappingDocuments(renaming)
        user.makers = old.makers.mapValues { CredentialChain(text: renaming(Array($0.text.utf8))) }
        return user
    }

    private func renaming(_ bytes: [UInt8]) -> [UInt8] {
        var result = bytes
        for (old, new) in renamed where result.count >= old.utf8.count {
            result = result.replacing(Array(old.utf8), with: Array(new.utf8))
        }
        return result
    }

    private mutating func note(_ user: UserFile.User, isSkipped: Bool = true, _ detail: String) {
        let name = user.provider?.name ?? Self.text(user.shortName)
        note("store \(user.kind.rawValue)", "\(Self.text(user.account)):\(name)", isSkipped: isSkipped, detail)
    }

    private mutating func note(_ kind: String, _ name: String, isSkipped: Bool = true, _ detail: String) {
        notes.append(Note(isSkipped: isSkipped, kind: kind, name: name, detail: detail))
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
