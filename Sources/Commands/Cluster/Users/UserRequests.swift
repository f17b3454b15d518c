import Access
import ClusterMap
import Daemon
import Identities
import JSON
import Login

/// `ringfort user list`
struct ListUsers: AdminRequest {
    enum Kinds: String, StoredValue {
        case store, all
        /// Those who have only what policies allow: the IAM users of projects, and the store's users without a role.
        case iam
    }

    static let route = AdminRoute("GET", "/v1/users", action: "store:list_users")

    let kinds: Kinds

    func run(on node: AdminNode) throws -> AdminReport {
        let users = AllUsers(node)
        let file = try users.file()
        var (documents, lines): ([JSONValue], [String]) = ([], [])
        for user in file.list where kinds != .iam || user.isOfProject || user.roles.isEmpty {
            let (name, isDisabled) = (
                String(decoding: user.qualifiedName, as: UTF8.self), UserLocks.isDisabled(user, in: file)
            )
            let (owner, origin) = user.isOfProject ? ("project_id", "project") : ("account", "store")
            let document = JSONValue(omittingNil: [
                "user": name, "roles": user.roles.names, "created": user.created / UserFile.ticksPerSecond,
                "changed": user.changed / UserFile.ticksPerSecond, "kind": kinds == .store ? nil : origin,
                owner: kinds == .iam ? String(decoding: user.account, as: UTF8.self) : nil,
                "enabled": kinds != .store || isDisabled ? !isDisabled : nil,
            ])
            documents.append(document)
            let kind = user.isOfProject ? "(IAM user of a project)" : "(IAM user of the store)"
            let details = user.roles.isEmpty ? [kind] : user.roles.names
            lines.append(name + " " + (details + (isDisabled ? ["(disabled)"] : [])).joined(separator: " "))
        }
        var note: String?
        do {
            for user in try kinds == .all && users.hasCloud ? others(users) : [] {
                let (name, id) = (try IdentityUsers.text("name", in: user), try IdentityUsers.text("id", in: user))
                let isEnabled = user["enabled"]?.bool == true
                documents.append([
                    "user": .string(name), "kind": "identity", "enabled": .bool(isEnabled), "id": .string(id),
                    "domain_id": user["domain_id"] ?? .null,
                ])
                lines.append("\(name) (identity service, id \(id))" + (isEnabled ? "" : " (disabled)"))
            }
        } catch let outage as IdentityUsers.Outage {
            note = "The identity service's users are not listed: \(outage.reason)"
        }
        var report = AdminReport(.array(documents), lines: lines, hasProblems: note != nil)
        report.note = note
        return report
    }

    private func others(_ users: AllUsers) throws -> [JSONValue] {
        guard users.isRunning else { throw IdentityUsers.Outage(reason: "this node is not running") }
        return try IdentityUsers(node: users.node.store).all().sorted {
            ($0["name"]?.string ?? "") < ($1["name"]?.string ?? "")
        }
    }
}

/// `ringfort user create`
struct AddUser: UserChange {
    static let route = AdminRoute("POST", "/v1/users", action: "store:create_user")

    let name: String
    let key: String?
    let roles: [String]?
    let project, domain: String?

    /// Why the options do not suit the kind of user.
    var problem: String? {
        guard AllUsers.StoreName(name) != nil else {
            guard project == nil, roles?.isEmpty == false else { return nil }
            return "a role needs a --project, or a name of the form ACCOUNT:USER"
        }
        guard project == nil, domain == nil else {
            return "--project and --domain are for names without a colon; give this user a role after adding them"
        }
        return roles?.first { UserRoles(name: $0.lowercased()) == nil }
            .map { "there is no role \($0.printable): use .admin, .reseller_admin or .service" }
    }

    var changedUser: String { name }

    func run(on node: AdminNode) throws -> AdminReport {
        if let problem { throw CommandError(problem) }
        let users = AllUsers(node)
        let (maker, secret) = (try users.maker(), try NewKey(key))
        if let own = AllUsers.StoreName(name) {
            // If the identity service cannot be asked, `doctor` reports a namesake later.
            let others = users.hasCloud && users.isRunning ? try? IdentityUsers(node: node.store).all() : nil
            if let other = others?.first(where: { $0["name"]?.string == name && $0["store_user"] == nil }) {
                throw CommandError(
                    "the identity service has a user named \(name.printable), with the id \(other["id"]?.string ?? "?"). "
                        + "Choose another name")
            }
            var given: UserRoles = []
            for role in roles ?? [] { given.formUnion(UserRoles(name: role.lowercased()) ?? []) }
            try users.edit { (file, now) throws(UserFile.Failure) in
                try file.add(account: own.account, name: own.user, key: Array(secret.text.utf8), roles: given, now: now)
                try own.note(maker: maker, in: &file, now: now)
            }
        } else {
            try users.identityService(for: name).run {
                try $0.add(name, password: secret.text, domain: domain, project: project, roles: roles ?? [])
            }
        }
        return AdminReport(user: name, done: "added", key: secret)
    }
}

/// `ringfort user set-key`
struct SetUserKey: UserChange {
    static let route = AdminRoute("PUT", "/v1/users/{name}/key", action: "store:set_user_key")

    let name: String
    let key: String?

    var changedUser: String { name }

    func run(on node: AdminNode) throws -> AdminReport {
        let users = AllUsers(node)
        let (maker, secret) = (try users.maker(), try NewKey(key))
        if let own = AllUsers.StoreName(name) {
            return try users.change(storeUser: name, command: "set-key", locksOut: false) {
                try users.edit { (file, now) throws(UserFile.Failure) in
                    try file.setKey(account: own.account, name: own.user, key: Array(secret.text.utf8), now: now)
                    try own.note(maker: maker, in: &file, now: now)
                }
                if name == "admin:admin" {
                    try users.directory.replacePassword("ST_KEY", in: "credentials.env", with: secret.text)
                }
                return AdminReport(user: name, done: "changed", key: secret)
            }
        }
        try users.identityService(for: name).run {
            let user = try $0.find("user", name)
            try $0.update(IdentityUsers.text("id", in: user), ["password": .string(secret.text)])
            guard user["name"] == "admin", user["domain_id"] == "default" else { return }
            try users.directory.replacePassword("OS_PASSWORD", in: "openrc", with: secret.text)
        }
        return AdminReport(user: name, done: "changed", key: secret)
    }
}

/// `ringfort user disable` and `enable`
struct SetUserState: UserChange {
    static let route = AdminRoute("PUT", "/v1/users/{name}/state", action: "store:set_user_state")

    let name: String
    let enabled: Bool

    var changedUser: String { name }

    func run(on node: AdminNode) throws -> AdminReport {
        let users = AllUsers(node)
        let done = AdminReport(user: name, done: enabled ? "enabled" : "disabled")
        if let own = AllUsers.StoreName(name) {
            return try users.change(storeUser: name, command: enabled ? "enable" : "disable", locksOut: !enabled) {
                try users.edit { (file, now) throws(UserFile.Failure) in
                    try UserLocks.setDisabled(!enabled, account: own.account, name: own.user, in: &file, now: now)
                }
                return done
            }
        }
        let isWithdrawn = try enabled && UserLocks.pending(in: users.file()).contains(name)
        if isWithdrawn { try setPendingLock(false, users) }
        guard users.isRunning || enabled || !users.hasCloud else { return try postpone(users) }
        do {
            let identity = try users.identityService(for: name)
            let id = try enabled ? identity.id(of: "user", name) : users.dispensableID(of: name, in: identity)
            try identity.update(id, ["enabled": .bool(enabled)])
        } catch is CommandError where isWithdrawn {
            return AdminReport(["user": .string(name), "withdrawn": true], lines: ["\(name) will not be disabled"])
        } catch let outage as IdentityUsers.Outage {
            guard enabled else { return try postpone(users) }
            throw CommandError("the identity service does not respond: \(outage.reason)")
        }
        return done
    }

    private func postpone(_ users: AllUsers) throws -> AdminReport {
        try setPendingLock(true, users)
        var report = AdminReport(["user": .string(name), "pending": true], lines: ["\(name) will be disabled"])
        report.note =
            "The identity service cannot be asked now. It acts as soon as it and this node run, "
            + "and `ringfort doctor` then reports a name that it does not know, or that of the last administrator."
        return report
    }

    private func setPendingLock(_ isPending: Bool, _ users: AllUsers) throws {
        try users.edit { (file, now) throws(UserFile.Failure) in
            try UserLocks.setPending(isPending, of: name, in: &file, now: now)
        }
    }
}

/// `ringfort user delete`
struct RemoveUser: UserChange {
    static let route = AdminRoute("DELETE", "/v1/users/{name}", action: "store:delete_user")

    let name: String

    var changedUser: String { name }

    func run(on node: AdminNode) throws -> AdminReport {
        let users = AllUsers(node)
        if let own = AllUsers.StoreName(name) {
            return try users.change(storeUser: name, command: "delete", locksOut: true) {
                try users.edit { (file, now) throws(UserFile.Failure) in
                    try file.remove(account: own.account, name: own.user, now: now)
                }
                return AdminReport(user: name, done: "removed")
            }
        }
        _ = try users.identityService(for: name).run {
            try $0.request(IdentityRequest("DELETE", ["users", users.dispensableID(of: name, in: $0)]))
        }
        return AdminReport(user: name, done: "removed")
    }
}

/// `ringfort user revoke`
struct RevokeCredentials: UserChange {
    static let route = AdminRoute("POST", "/v1/revocations", action: "store:revoke_credentials")

    let name: String
    let applications, dryRun: Bool

    var changedUser: String { name }

    func run(on node: AdminNode) throws -> AdminReport {
        guard AllUsers.StoreName(name) != nil else { return try report(on: node) }
        return try AllUsers(node).change(storeUser: name, command: "revoke", locksOut: false) { try report(on: node) }
    }

    private func report(on node: AdminNode) throws -> AdminReport {
        func revoke(through cluster: ClusterClient?) throws -> Revocation {
            let sources = try ClusterCredentials(ClusterDirectory(node.store.data), cluster: cluster)
            var revoker = CredentialRevoker(sources, clock: .system)
            revoker.includesApplications = applications
            revoker.isDryRun = dryRun
            return try revoker.revoke(name)
        }
        let result = try AllUsers(node).isRunning ? node.store.ask { try revoke(through: $0) } : revoke(through: nil)
        let table = result.ended.isEmpty && result.kept.isEmpty ? ["No credentials."] : result.table
        return AdminReport(result.json, lines: table + result.notes)
    }
}

/// A user's key: the given one, or else a random one, which the report shows.
private struct NewKey {
    let text: String
    let isRandom: Bool

    init(_ given: String?) throws {
        text = try given ?? String(decoding: RandomBytes.makeKeyText(), as: UTF8.self)
        isRandom = given == nil
    }
}

extension AdminReport {
    fileprivate init(user: String, done: String, key: NewKey? = nil) {
        let shown = key.flatMap { $0.isRandom ? [$0.text] : nil } ?? []
        self.init(
            JSONValue(omittingNil: ["user": user, done: true, "key": shown.first]),
            lines: ["\(user) \(done)"] + shown.map { "key: \($0)" })
    }
}
