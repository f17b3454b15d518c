package import Access
import Daemon
import S3Protocol

/// Someone whom policies can name, with the policies that are attached to them.
package struct PolicySubject: Sendable {
    /// `nil` for an anonymous request.
    var caller: PolicyCaller?
    /// `nil` unless the caller is one of the store's own users.
    var user: UserFile.User?
    /// Stands in for `user` after the removal of a rule's author.
    var formerUser: RuleAuthor.StoreUser?
    /// Of the session in which a role has put a rule.
    var sessionName: [UInt8]?
    var policies: CallerPolicies?
    /// The user's policies that have a `Deny`.
    var denials: [UserPolicy] = []
    /// One of the user's policies cannot be read. It may deny anything.
    var hasUnreadablePolicy = false

    package var hasPolicies: Bool { policies != nil || hasUnreadablePolicy }

    var isOfProject: Bool { user?.isOfProject ?? formerUser?.isOfProject ?? false }

    /// Returns the values of a condition key that describes the principal, as the S3 API has them.
    func conditionValues(_ key: String) -> [[UInt8]]? {
        switch key {
        case "aws:principalarn": caller.map { $0.conditionARNs(first: fullARN(of: $0)) }
        case "aws:principalaccount": caller.map { [$0.accounts.first ?? $0.projectAccount ?? $0.home] }
        case "aws:principaltype": [Array((caller.map { $0.isRole ? "AssumedRole" : "User" } ?? "Anonymous").utf8)]
        case "aws:username": caller.flatMap { $0.isRole ? nil : [$0.conditionName] }
        case "aws:userid": [userID]
        case "aws:principalisawsservice", "aws:viaawsservice": caller.map { _ in [Array("false".utf8)] }
        default: nil
        }
    }

    private var userID: [UInt8] {
        guard let id = user?.id ?? formerUser?.id else { return caller?.user ?? Array("anonymous".utf8) }
        guard let sessionName else { return id }
        return id + [UInt8(ascii: ":")] + sessionName
    }

    /// The ARN with the user's path, or that of the account's root user.
    private func fullARN(of caller: PolicyCaller) -> [UInt8] {
        if let arn = user?.arn ?? formerUser?.arn { return arn }
        return caller.projectARN ?? caller.arn
    }
}

/// Finds the subjects of Swift API requests and of workers, and caches them until their account's entries change.
package final class PolicySubjects: Sendable {
    private struct Entry<Value: Sendable> {
        /// Of all users, which is quicker to compare than the account's digest.
        let revision: UInt64
        let digest: UInt64
        let value: Value
    }

    private struct Cache {
        var users: [[UInt8]: Entry<PolicySubject>] = [:]
        var owners: [[UInt8]: Entry<[PolicySubject]>] = [:]
        var usersByID: [[UInt8]: Entry<PolicySubject>] = [:]
        var projectOwners: [[UInt8]: Entry<[PolicySubject]>] = [:]
    }

    /// Of each table, on each event loop.
    private static let maxEntries = 1024

    let directory: UserDirectory
    private let cache = PerLoop { Cache() }

    package init(_ directory: UserDirectory) { self.directory = directory }

    package func hasMinIORoot(now: UInt64) -> Bool { directory.users(now: now) { $0.hasHadMinIORoot } }

    /// The holder of a token, or an anonymous client.
    package func subject(of identity: Identity?, now: UInt64) -> PolicySubject {
        guard let identity else { return PolicySubject() }
        let name = identity.storeUser ?? identity.user
        func account() -> [UInt8] { Array(name.prefix { $0 != UInt8(ascii: ":") }) }
        var subject = cached(\.users, name, in: account(), now: now) { users in
            users[name].map { Self.subject($0, of: users) } ?? PolicySubject()
        }
        // In a project, a user of the store keeps only their denials.
        subject.caller = PolicyCaller(identity)
        if identity.storeUser != nil, let user = subject.user.take() {
            subject.caller?.storeEntry = (user.arn, user.id)
        }
        return subject
    }

    /// The author of a rule, with the policies that they have now. A later user of the same name is somebody else.
    func subject(ofAuthor author: RuleAuthor, now: UInt64) -> PolicySubject {
        var subject = self.subject(of: author.identity, now: now)
        guard let identity = author.identity, identity.storeUser == nil else { return subject }
        if let user = subject.user, author.storeUser == nil || user.id == author.storeUser?.id { return subject }
        subject = PolicySubject(caller: PolicyCaller(identity))
        subject.hasUnreadablePolicy =
            author.hadDenials || directory.users(now: now) { $0.wasRemovedWithDenials(identity.user) }
        guard !subject.hasUnreadablePolicy, let id = author.storeUser?.id else { return subject }
        let account = Array(identity.user.prefix { $0 != UInt8(ascii: ":") })
        let renamed = cached(\.usersByID, id, in: account, now: now) { users in
            users.principal(id: id).map { Self.subject($0, of: users) } ?? PolicySubject()
        }
        return renamed.user == nil ? subject : renamed
    }

    /// Whom a temporary URL, a form or container sync acts for: every owner of the account.
    ///
    /// All of them can read the key, and its signature does not say who used it. An account without users here, such
    /// as a project of the identity service, acts as its root user. Any user of that service could be an owner,
    /// so a project's keys are also bound by every condition that could single out one of its members.
    func keyHolders(of account: [UInt8], now: UInt64) -> [PolicySubject] {
        let name = Array(account.dropFirst(StorageAccount.resellerPrefix.count))
        let isProject = mayBeProject(name[...])
        return cached(isProject ? \.projectOwners : \.owners, account, in: name, now: now) { users in
            let owners = users.principals(.user, of: name).filter { $0.identity.ownedAccounts.contains(account) }
            let root = PolicyCaller(accounts: [account], user: name + [UInt8(ascii: ":")] + name)
            var holders = owners.isEmpty ? [PolicySubject(caller: root)] : owners.map { Self.subject($0, of: users) }
            holders[0].caller?.mayBeAnyMember = true
            holders[0].caller?.isKeyHolder = true
            guard isProject || owners.isEmpty else { return holders }
            // No user of the store has this name, so a `Deny` that exempts some by name or id does not exempt it.
            var member = PolicyCaller(accounts: [account], user: name + Array(":any member".utf8))
            member.mayBeAnyMember = true
            return holders + [PolicySubject(caller: member)]
        }
    }

    /// The first project shares the account `admin` with the store. The others have ids of 32 hexadecimal digits.
    private func mayBeProject(_ name: ArraySlice<UInt8>) -> Bool {
        if name.elementsEqual("admin".utf8) { return directory.trustsIdentityService }
        return name.count == 32 && name.allSatisfy { "0123456789abcdef".utf8.contains($0) }
    }

    private func cached<Value: Sendable>(
        _ table: WritableKeyPath<Cache, [[UInt8]: Entry<Value>]>, _ key: [UInt8],
        in account: @autoclosure () -> [UInt8],
        now: UInt64, make: (UserFile) -> Value
    ) -> Value {
        // Read before the users, so that an entry is never older than its revision.
        let revision = directory.fileRevision(now: now)
        let known = cache.withValue { $0[keyPath: table][key] }
        if let known, known.revision == revision { return known.value }
        let users = directory.users(now: now) { $0 }
        let digest = users.digest(ofAccount: account())
        let value: Value
        if let known, known.digest == digest { value = known.value } else { value = make(users) }
        cache.withValue { cache in
            if known == nil, cache[keyPath: table].count >= Self.maxEntries { cache[keyPath: table] = [:] }
            cache[keyPath: table][key] = Entry(revision: revision, digest: digest, value: value)
        }
        return value
    }

    private static func subject(_ user: UserFile.User, of users: UserFile) -> PolicySubject {
        let documents = users.policies(of: user)
        let policies = documents.compactMap { try? UserPolicy(stored: $0.document) }
        let denials = policies.filter(\.hasDenials)
        return PolicySubject(
            caller: PolicyCaller(accounts: user.identity.ownedAccounts, user: user.qualifiedName), user: user,
            policies: CallerPolicies(denials, limits: []), denials: denials,
            hasUnreadablePolicy: policies.count < documents.count)
    }
}
