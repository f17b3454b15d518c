import Access
import ClusterMap
import JSON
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
        try AllUsers(node).edit { (file, now) throws(UserFile.Failure) in
            try file.removePolicy(Array(name.utf8), account: own.account, name: own.user, now: now)
        }
        return AdminReport(["policy": .string(name), "removed": true], lines: ["\(name) removed"])
    }
}

/// `ringfort user policy list` and `show`
struct ListUserPolicies: AdminRequest {
    struct Response: StoredValue {
        let policies: [Policy]
    }

    struct Policy: StoredValue {
        let name, document: String
    }

    static let route = AdminRoute("GET", "/v1/users/{user}/policies", action: "store:list_user_policies")

    let user: String

    func run(on node: AdminNode) throws -> Response {
        let policies = try AllUsers(node).user(AllUsers.StoreName(withPolicies: user)).policies.map {
            Policy(
                name: String(decoding: $0.name, as: UTF8.self), document: String(decoding: $0.document, as: UTF8.self))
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
