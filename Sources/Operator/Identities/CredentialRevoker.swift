import Access
package import Daemon
import LocalNode

/// Lists and ends all that a user or a credential has made. Blocks.
package struct CredentialRevoker {
    private typealias Prefix = CredentialChain.Prefix

    /// What descends from an origin at one moment.
    private struct Inventory {
        var ofStore, ofIdentity: [CredentialRecord]
        /// From the ledgers, with deleted credentials.
        var seen: [CredentialRecord]
        var silentNodes: [String]
        var identityFailure: (any Error)?
        var isIdentityAsked = false
    }

    /// Whether to end keys and roles that act as someone else, and the link keys that the origin could read.
    package var includesApplications = true
    package var isDryRun = false

    private let sources: any CredentialSources
    private let clock: WallClock

    /// Whoever has a credential can make another until every node knows, so passes repeat until one finds no more.
    private static let maxPasses = 10
    /// Each takes a name in the users file. The other credentials are only deleted.
    private static let maxMarksPerPass = 1000
    /// For how many seconds a token or session of unknown expiry is taken for valid.
    private static let longestLifetime = 129_600

    package init(_ sources: any CredentialSources, clock: WallClock) {
        self.sources = sources
        self.clock = clock
    }

    /// - Parameter name: a user's name or id, or the id of a credential, which may have been deleted.
    /// - Throws: `CommandError`. What has been ended by then stays so, and a second run does the rest.
    package func revoke(_ name: String) throws -> Revocation {
        var report = Revocation(isDryRun: isDryRun)
        let origin = try resolve(name, warnings: &report.warnings)
        report.origin = origin.id
        try revoke(origin, into: &report)
        if let other = try cloudIdentity(of: origin) { try revoke(other, into: &report) }
        // What a user of the identity service makes does not name the maker of their password.
        var done: Set = [origin.id]
        while let user = report.ended.first(where: { Prefix.user.rest(of: $0.id) != nil && !done.contains($0.id) }) {
            done.insert(user.id)
            try revoke(CredentialChain([user.id]), into: &report)
        }
        return report
    }

    /// Why `id` may not be that of a credential. Changes nothing.
    package func doubts(aboutID id: String) -> [String] {
        var warnings: [String] = []
        do {
            let found = try resolve(id, warnings: &warnings).id
            return found == id ? warnings : ["The id of \(id) is \(found). Search for that."]
        } catch {
            return ["\(error). Check the spelling."]
        }
    }

    /// A user of the store as the identity service knows them, if they have a role or a credential there.
    private func cloudIdentity(of origin: CredentialChain) throws -> CredentialChain? {
        let users = try sources.users()
        guard let person = StorePeople(users)[Array(origin.id.utf8)] else { return nil }
        let chain = CredentialChain([Prefix.user.id(person.id)])
        if SiteIdentities(users).keyPairs.contains(where: { $0.credential?.holder == chain.id }) { return chain }
        guard sources.sharesUsers else { return nil }
        do {
            return try sources.stored(matching: chain).contains { $0.kind != "user" || $0.project != nil } ? chain : nil
        } catch {
            throw outage(error)
        }
    }

    private func outage(_ failure: any Error) -> CommandError {
        let done = isDryRun ? "" : " The store's part is done. Run this again when it is back."
        return CommandError("the identity service does not respond: \(failure).\(done)")
    }

    private func revoke(_ origin: CredentialChain, into report: inout Revocation) throws {
        let kept = report.kept
        for pass in 0..<Self.maxPasses {
            let users = try sources.users()
            let found = try inventory(of: origin, users, asksIdentity: Self.concernsIdentity(origin))
            let listed = list(found, origin, users)
            report.add(ended: listed.filter { ends($0, origin) }, kept: kept + listed.filter { !ends($0, origin) })
            report.silentNodes = found.silentNodes
            if !isDryRun { try end(found, listed, origin) }
            if let failure = found.identityFailure { throw outage(failure) }
            if isDryRun || pass > 0 && !(found.ofStore + found.ofIdentity).contains(where: { isLive($0, origin) }) {
                if !isDryRun { sources.waitForNodes() }
                return
            }
            sources.waitForNodes()
        }
        throw CommandError("\(report.ended.count) credentials are ended, but new ones keep appearing. Run this again.")
    }

    // MARK: Finding

    private func resolve(_ name: String, warnings: inout [String]) throws -> CredentialChain {
        let users = try sources.users()
        if let user = users[Array(name.utf8)], user.kind == .user || user.kind == .role { return user.chain }
        if let account = Prefix.linkKeys.rest(of: name), !account.isEmpty { return CredentialChain([name]) }
        var (records, failure): ([CredentialRecord], (any Error)?) = ([], nil)
        let spellings = [name, Prefix.customKey.rest(of: name) ?? Prefix.customKey.id(name)]
        for id in spellings {
            let found = try inventory(of: CredentialChain([id]), users, asksIdentity: !name.contains(":"))
            // What exists comes first, because a ledger may know less.
            records += found.ofStore + found.ofIdentity + found.seen
            failure = failure ?? found.identityFailure
        }
        let credential = records.first {
            spellings.contains($0.id) && $0.kind != "user" && Prefix.user.rest(of: $0.id) == nil
        }
        let people = Self.people(named: name, in: records, hasCredential: credential != nil)
        guard people.count + (credential == nil ? 0 : 1) <= 1 else {
            let choices = people.sorted() + (credential == nil ? [] : [Prefix.customKey.id(name)])
            throw CommandError("\(name) is ambiguous: give one of \(choices.joined(separator: ", "))")
        }
        if let credential { return credential.chain }
        if let person = people.first { return CredentialChain([person]) }
        if let id = spellings.first(where: { id in records.contains { $0.ids.contains(id) } }) {
            return CredentialChain([id])
        }
        guard CredentialRecord(CredentialChain([name])).isStateless else {
            let reason = failure == nil ? "" : " in the store, and no identity service responds"
            throw CommandError("there is no user or credential \(name)\(reason)")
        }
        warnings.append("No node remembers \(name). Check that it is spelt correctly.")
        return CredentialChain([name])
    }

    /// The ids of the identity service's users of this name or id. Deleted users count if nothing else has the name.
    private static func people(named name: String, in records: [CredentialRecord], hasCredential: Bool) -> Set<String> {
        guard Prefix.customKey.rest(of: name) == nil else { return [] }
        let present = Set(records.filter { $0.kind == "user" }.map(\.id))
        guard present.isEmpty, !hasCredential else { return present }
        if records.contains(where: { $0.ids.contains(Prefix.user.id(name)) }) { return [Prefix.user.id(name)] }
        return Set(
            records.filter { $0.user == name }.compactMap(\.chain.holder).filter { Prefix.user.rest(of: $0) != nil })
    }

    /// Whether the identity service has the origin, or can have something that it has made.
    private static func concernsIdentity(_ origin: CredentialChain) -> Bool {
        let record = CredentialRecord(origin)
        guard !record.isStateless || Prefix.token.rest(of: origin.id) != nil, Prefix.linkKeys.rest(of: origin.id) == nil
        else { return false }
        if let holder = origin.holder { return Prefix.user.rest(of: holder) != nil }
        // An id of the identity service, unlike that of a key or token of the store.
        return (Prefix.token.rest(of: origin.id) ?? origin.id).utf8.count == 32
    }

    private func inventory(of origin: CredentialChain, _ users: UserFile, asksIdentity: Bool) throws -> Inventory {
        let (seen, silent) = try sources.seen(matching: origin)
        let ofStore = users.credentialRecords.filter { $0.matches(origin) }
        var found = Inventory(ofStore: ofStore, ofIdentity: [], seen: seen, silentNodes: silent)
        // A store without an identity service can have the key pairs of a linked site.
        if asksIdentity, sources.sharesUsers || !SiteIdentities(users).isInUse {
            found.isIdentityAsked = true
            do { found.ofIdentity = try sources.stored(matching: origin) } catch { found.identityFailure = error }
        }
        return found
    }

    /// What works now, with its last use.
    private func list(_ found: Inventory, _ origin: CredentialChain, _ users: UserFile) -> [CredentialRecord] {
        let seen = found.seen.filter { $0.chain.descends(from: origin) }
        var known: [String: CredentialRecord] = [:]
        for record in seen { known[record.id, default: record].merge(record) }
        let stored = (found.ofStore + found.ofIdentity).filter { $0.kind != "user" && $0.chain.descends(from: origin) }
        var listed = stored.map { record -> CredentialRecord in
            var record = record
            (record.lastUsed, record.service) = (known[record.id]?.lastUsed, known[record.id]?.service)
            return record
        }
        listed += known.values.filter { $0.isStateless && !hasEnded($0, users) }

        // A member can read all of a project's link keys with a token.
        let readers = found.ofIdentity.filter { $0.kind == "user" } + seen.filter { $0.kind == "token" }
        var projects = Set(readers.compactMap(\.project))
        if let user = users[Array(origin.id.utf8)] {
            let account = String(decoding: user.account, as: UTF8.self)
            if user.roles.contains(.admin) { projects.insert(account) } else if user.roles.isEmpty { projects = [] }
            if user.kind == .user, !listed.contains(where: { $0.id == origin.id }) {
                listed.append(CredentialRecord(origin, kind: "password", user: origin.id, project: account))
            }
        }
        if let account = Prefix.linkKeys.rest(of: origin.id) { projects = [account] }
        listed += projects.map {
            CredentialRecord(CredentialChain([Prefix.linkKeys.id($0)]), kind: "link keys", project: $0)
        }
        if listed.allSatisfy({ $0.id != origin.id }), origin.ids.count == 1, CredentialRecord(origin).isStateless {
            listed.append(CredentialRecord(origin))
        }
        return listed.sorted { ($0.kind, $0.id) < ($1.kind, $1.id) }
    }

    /// Whether a token, session or link has expired, or has gone with an earlier revocation.
    private func hasEnded(_ record: CredentialRecord, _ users: UserFile) -> Bool {
        if record.isTemporary, record.expires ?? record.lastSeen + Self.longestLifetime < Int(clock.seconds) {
            return true
        }
        // Further up the chain, a revocation may have spared an application.
        let own = record.ids.prefix { !CredentialChain.isUser($0) } + [record.chain.holder ?? record.id]
        let revoked = own.compactMap { users.revocationTime(of: $0) }.max()
        return revoked.map { record.lastSeen < Int(clamping: $0 / UserFile.ticksPerSecond) } ?? false
    }

    // MARK: Ending

    private func ends(_ record: CredentialRecord, _ origin: CredentialChain) -> Bool {
        if includesApplications || record.id == origin.id { return true }
        guard Prefix.linkKeys.rest(of: record.id) == nil else { return false }
        return origin.holder == nil || record.chain.holder == origin.holder
    }

    private func isLive(_ record: CredentialRecord, _ origin: CredentialChain) -> Bool {
        record.kind != "user" && record.chain.descends(from: origin) && ends(record, origin)
    }

    /// The store comes first, because its marks hold even while the identity service is down.
    private func end(_ found: Inventory, _ listed: [CredentialRecord], _ origin: CredentialChain) throws {
        let ofStore = found.ofStore.filter { isLive($0, origin) }
        let ofIdentity = found.ofIdentity.filter { isLive($0, origin) }
        let accounts = listed.filter { Prefix.linkKeys.rest(of: $0.id) != nil && ends($0, origin) }
        let (now, password) = (UInt64(clamping: clock.ticks), try RandomBytes.makeKeyText())
        try sources.editUsers { users throws(UserFile.Failure) in
            for record in ofStore { try Self.remove(record, from: &users, now: now) }
            if let user = users[Array(origin.id.utf8)] {
                // This also ends the tokens and sessions.
                try users.setKey(account: user.account, name: user.name, key: password, now: now)
            }
            // A member can choose an access key that is somebody else's in the store.
            let keys = (ofStore + ofIdentity).map(\.id).filter { users.signer(Array($0.utf8)) == nil }
            let marked: [String] = accounts.map(\.id) + keys.prefix(Self.maxMarksPerPass)
            for id in Set(marked + [origin.id]) { try users.markRevoked(id, now: now) }
        }
        try sources.remember(ofStore + ofIdentity + found.seen)
        guard found.isIdentityAsked, found.identityFailure == nil else { return }
        try sources.endStored([CredentialRecord(origin)] + ofIdentity)
    }

    private static func remove(_ record: CredentialRecord, from users: inout UserFile, now: UInt64) throws(UserFile
        .Failure)
    {
        guard let holder = users[Array((record.user ?? "").utf8)] else { return }
        let id = Array(record.id.utf8)
        if holder.kind == .role {
            try users.remove(account: holder.account, name: holder.name, now: now)
        } else if id == holder.qualifiedName {
            let password: [UInt8]
            do { password = try RandomBytes.makeKeyText() } catch { throw .cryptography(error) }
            try users.setKey(account: holder.account, name: holder.name, key: password, now: now)
            try users.change(holder.account, holder.name, now: now) { user throws(UserFile.Failure) in
                user.setMaker(nil)
            }
        } else if holder.accessKeys.contains(where: { $0.id == id }) {
            try users.removeAccessKey(id, account: holder.account, name: holder.name, now: now)
        }
    }
}
