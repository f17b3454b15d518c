import Access
import Proxy
import S3Protocol

/// The actions of IAM that are alike for users, groups and roles.
enum IAMPrincipals {
    static func list(_ permit: IAMPermit, _ kind: PrincipalKind) throws -> IAMResult {
        let prefix = permit.form.pathPrefix
        let entries = permit.entries(kind).filter { !$0.isRoot && $0.path.starts(with: prefix) }
        return try .list("\(kind.noun)s", entries, permit.form)
    }

    static func emptyList(_ name: String) -> IAMRoute.Handler<UserFile.User> {
        { permit, _ in try .list(name, [], permit.form) }
    }

    static func get(_ permit: IAMPermit, _ entry: UserFile.User) -> IAMResult { IAMResult { $0.add(entry) } }

    static func create(_ permit: IAMPermit, _ new: NewEntry) async throws -> IAMResult {
        get(permit, try await new.add(permit) { _ in })
    }

    static func rename(_ permit: IAMPermit, _ old: UserFile.User) async throws -> IAMResult {
        let (kind, path) = (old.kind, permit.form.optional("NewPath"))
        let name = permit.form.optional(kind == .group ? "NewGroupName" : "NewUserName") ?? old.shortName
        try permit.caller.require(on: kind.arn(old.account, path: path ?? old.path, name: name))
        // Entries are merged by name, so a renaming could undo a revocation that the other site makes meanwhile.
        guard name == old.shortName || permit.users.siteHorizon == nil else {
            throw IAMError.invalidInput("A \(kind.rawValue) cannot be renamed while the site is linked to another.")
        }
        let forwards = permit.isUpgradeFinished
        try await permit.edit { users, now throws(UserFile.Failure) in
            guard users.principal(kind, name, of: old.account)?.name ?? old.name == old.name else { throw .userExists }
            if let path, path != old.path { try users.setPath(path, account: old.account, name: old.name, now: now) }
            guard name != old.shortName else { return }
            try users.rename(account: old.account, name: old.name, to: name, forwards: forwards, now: now)
        }
        return .empty
    }

    /// A user need not leave their groups first.
    static func delete(_ permit: IAMPermit, _ entry: UserFile.User) async throws -> IAMResult {
        let users = permit.users
        guard entry.accessKeys.isEmpty, entry.policies.isEmpty, users.attachedPolicies(of: entry).isEmpty,
            users.members(of: entry).isEmpty
        else {
            throw IAMError(
                "DeleteConflict", 409,
                "The \(entry.kind.rawValue) still has access keys, policies or members: remove them first.")
        }
        return try await permit.remove(entry)
    }

    static func summarize(_ permit: IAMPermit) -> IAMResult {
        var figures = [
            ("AccessKeysPerUserQuota", UserFile.User.maximumAccessKeys),
            ("GroupsPerUserQuota", UserFile.User.maximumGroups),
            ("Policies", permit.entries(.policy).count),
            ("PoliciesQuota", PrincipalKind.policy.quota),
            ("PolicySizeQuota", NamedPolicy.limit),
            ("VersionsPerPolicyQuota", PolicyVersions.maxCount),
        ]
        for kind in PrincipalKind.identities {
            figures.append(("\(kind.noun)s", permit.entries(kind).count { !$0.isRoot }))
            figures.append(("\(kind.noun)sQuota", kind.quota))
            figures.append(("\(kind.noun)PolicySizeQuota", NamedPolicy.limit))
            figures.append(("AttachedPoliciesPer\(kind.noun)Quota", IAMAttachments.maxCount))
        }
        return IAMResult { xml in
            xml.add("SummaryMap") { xml in
                for (name, number) in figures {
                    xml.add("entry") { xml in
                        xml.add("key", name.utf8)
                        xml.add("value", number)
                    }
                }
            }
        }
    }
}

/// A user, group, role or managed policy that is to be created.
struct NewEntry {
    let kind: PrincipalKind
    let name, path: [UInt8]

    /// Every entry of the user file has a key. Nobody learns this one, so it signs nothing.
    static func makeKey() throws(IAMError) -> [UInt8] {
        do { return try RandomBytes.makeKeyText() } catch { throw IAMError(.badKey) }
    }

    func add(_ permit: IAMPermit, fill: @escaping @Sendable (inout UserFile.User) -> Void) async throws -> UserFile.User
    {
        let (account, isOfProject, key) = (permit.account, permit.caller.signer.isOfProject, try Self.makeKey())
        return try await permit.edit { users, now throws(UserFile.Failure) in
            guard users.principal(kind, name, of: account) == nil else { throw .userExists }
            try users.add(kind, account: account, name: name, key: key, roles: [], now: now)
            try users.setPath(path, account: account, name: kind.name(name), now: now)
            try users.change(account, kind.name(name), now: now) { entry throws(UserFile.Failure) in
                entry.isOfProject = isOfProject
                fill(&entry)
            }
            return try users.user(account, kind.name(name))
        }
    }
}
