import JSON
import PlatformKit

/// A signed-in user, as the identity service describes their token now.
struct Session {
    /// An account of the store.
    struct Account {
        /// Without `AUTH_`.
        let id: String
        let name: String
        /// Where clients reach the store.
        let origin: String
        /// Whether the user is one of its own, whom the identity service does not know.
        let isOwn: Bool
        /// Set for its own user in a store of `minio server`.
        var hints: PolicyHints?
        /// Whether the user has signed in with an access key, which the Swift API does not take.
        var hasOnlyS3 = false
    }

    let token: String
    let details: JSONValue
    /// With it, the session has only this account's buckets, and `details` has no project, roles or catalog.
    var account: Account?

    var isOfStoreUser: Bool { account?.isOwn ?? false }
    var hasOnlyS3: Bool { account?.hasOnlyS3 ?? false }
    var userID: String { text("user", "id") }
    var userName: String { text("user", "name") }
    var project: String? { details["project"]?["id"]?.string }

    func text(_ path: String...) -> String { details.at(path[...]).plain }

    /// The public URL of a service in the catalog.
    func url(of type: String) -> String? {
        let service = details["catalog"]?.elements.first { $0["type"]?.string == type }
        return service?["endpoints"]?.elements.first { $0["interface"]?.string == "public" }?["url"]?.string
    }

    /// The variables that every expression can use.
    var scope: Scope {
        let roles = Set(details.at(["roles", "name"]).elements.map(\.plain))
        let isAdmin = roles.contains("admin") && details["domain"] == nil
        let isManager = details["domain"] != nil && !roles.isDisjoint(with: ["admin", "manager"])
        let types = details.at(["catalog", "type"]).elements.map(\.plain).filter { url(of: $0) != nil }
        var scope = Scope()
        scope["$token"] = details
        scope["$user"] = .string(userID)
        scope["$project"] = JSONValue(project)
        scope["$own"] = JSONValue(project)
        scope["$domain"] = details.at(["domain", "id"])
        scope["$admin"] = .bool(isAdmin)
        scope["$manager"] = .bool(isAdmin || isManager)
        scope["$member"] = .bool(isManager || !roles.isDisjoint(with: ["admin", "manager", "member", "swiftoperator"]))
        scope["$has"] = .object(types.map { JSONMember($0, true) })
        scope["$store"] = JSONValue(url(of: "object-store"))
        scope["$s3"] = JSONValue(url(of: "object-store")?.split(separator: "/v1/").first.map(String.init))
        scope["$identity"] = JSONValue(url(of: "identity"))
        scope["$account"] = JSONValue(url(of: "object-store")?.split(separator: "/").last.map(String.init))
        scope["$random"] = .string(String(UUIDText.make().prefix(4)))
        if project == nil { scope["$account"] = .null }
        if let account {
            scope["$member"] = true
            scope["$has"] = ["object-store": true]
            scope["$account"] = .string("AUTH_" + account.id)
            scope["$s3"] = .string(account.origin)
            scope["$store"] = .string("\(account.origin)/v1/AUTH_\(RequestTarget.encoded(account.id))")
            scope["$store_only"] = true
            scope["$s3_only"] = .bool(account.hasOnlyS3)
            scope["$minio"] = .bool(account.hints != nil)
            scope["$may"] = account.hints?.adminRights ?? .null
        }
        return scope
    }
}
