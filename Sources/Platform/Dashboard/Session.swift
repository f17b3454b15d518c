import JSON
import PlatformKit

/// A signed-in user, as the identity service describes their token now.
struct Session {
    let token: String
    let details: JSONValue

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
        return scope
    }
}
