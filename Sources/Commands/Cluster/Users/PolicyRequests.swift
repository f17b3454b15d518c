import Access
import ClusterMap
import JSON
import Login
import S3Protocol

/// `ringfort user policy set`
struct SetUserPolicy: UserChange {
    static let route = AdminRoute("PUT", "/v1/users/{user}/policies/{name}", action: "store:set_user_policy")

    let user, name, document: String

    var changedUser: String { user }
    var changedPart: (type: String, id: String)? { ("policy", name) }

    func run(on node: AdminNode) throws -> AdminReport {
        let (users, own) = (AllUsers(node), try AllUsers.StoreName(withPolicies: user))
        let policy = NamedPolicy(name: Array(name.utf8), document: Array(document.utf8))
        do { try UserPolicy.check(policy.document) } catch { throw CommandError(error.message) }
        try users.edit { (file, now) throws(UserFile.Failure) in
            try file.setPolicy(policy, account: own.account, name: own.user, now: now)
        }
        return AdminReport(["policy": .string(name), "set": true], lines: ["\(name) set"])
    }
}

/// `ringfort user policy delete`
struct RemoveUserPolicy: UserChange {
    static let route = AdminRoute("DELETE", "/v1/users/{user}/policies/{name}", action: "store:delete_user_policy")

    let user, name: String

    var changedUser: String { user }
    var changedPart: (type: String, id: String)? { ("policy", name) }

    func run(on node: AdminNode) throws -> AdminReport {
        let own = try AllUsers.StoreName(withPolicies: user)
        let namesakes = try ListUserPolicies(user: user).run(on: node).policies.filter { $0.name == name }
        if let origin = namesakes.first?.origin {
            throw CommandError(
                "\(name.printable) (\(origin)) is not an inline policy of the user: remove it with `aws iam` or `mc admin`"
            )
        }
        try AllUsers(node).edit { (file, now) throws(UserFile.Failure) in
            try file.removePolicy(Array(name.utf8), account: own.account, name: own.user, now: now)
        }
        var report = AdminReport(["policy": .string(name), "removed": true], lines: ["\(name) removed"])
        report.note = namesakes.last?.origin.map { "The user still has another policy \(name) (\($0))." }
        return report
    }
}

/// `ringfort user policy list` and `show`
struct ListUserPolicies: AdminRequest {
    struct Response: StoredValue {
        let policies: [Policy]
    }

    struct Policy: StoredValue {
        let name, document: String
        /// `inline` or `attached`. A node of 1.0 sends only the user's inline policies, and leaves this out.
        let kind: String?
        /// Set if the user has it through a group.
        let group: String?

        /// `nil` for the user's own inline policy.
        var origin: String? {
            if let group { return kind == "attached" ? "attached to the group \(group)" : "of the group \(group)" }
            return kind == "attached" ? kind : nil
        }
    }

    static let route = AdminRoute("GET", "/v1/users/{user}/policies", action: "store:list_user_policies")

    let user: String

    func run(on node: AdminNode) throws -> Response {
        let users = AllUsers(node)
        let entry = try users.user(AllUsers.StoreName(withPolicies: user))
        let policies = try users.file().policiesWithOrigins(of: entry).map { policy, group, isManaged in
            Policy(
                name: String(decoding: policy.name, as: UTF8.self),
                document: String(decoding: policy.document, as: UTF8.self), kind: isManaged ? "attached" : "inline",
                group: group)
        }
        return Response(policies: policies)
    }
}

extension AllUsers.StoreName {
    fileprivate init(withPolicies text: String) throws {
        guard let name = Self(text) else {
            throw CommandError("only ACCOUNT:USER has policies; name other users in a bucket's policy")
        }
        self = name
    }
}
