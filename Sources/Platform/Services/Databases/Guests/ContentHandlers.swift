import Cryptography
import Encoding
import JSON
import PlatformKit

/// The databases, users and grants in an instance. The guest alone keeps them, and a request returns when it is done.
struct ContentHandlers: Sendable {
    let context: Context

    var routes: [Route] { databaseRoutes + userRoutes + rootRoutes }

    private func route(
        _ method: String, _ path: String, _ operation: String, _ capability: Engine.Capability,
        _ handler: @escaping @Sendable (GuestCall) throws -> Reply
    ) -> Route {
        GuestCall.route(context, method, path, operation, needs: capability, handler)
    }

    /// A route that sends the guest one request with the operation's name, unless `request` is another.
    private func change(
        _ method: String, _ path: String, _ operation: String, _ capability: Engine.Capability, request: String? = nil,
        _ arguments: @escaping @Sendable (GuestCall) throws -> JSONValue
    ) -> Route {
        route(method, path, operation, capability) {
            try $0.guest.send(request ?? operation, arguments($0))
            return .accepted
        }
    }

    private var databaseRoutes: [Route] {
        [
            route("GET", "/databases", "list_databases", .databases) { try $0.list("databases", view: Self.database) },
            change("POST", "/databases", "create_database", .databases, request: "create_databases") {
                ["databases": .array(try $0.engine.databases($0.call.body["databases"], min: 1))]
            },
            change("DELETE", "/databases/{name}", "delete_database", .databases) {
                ["name": try $0.engine.databaseName($0.call["name"])]
            },
        ]
    }

    private var userRoutes: [Route] {
        [
            route("GET", "/users", "list_users", .users) { try $0.list("users", view: Self.user) },
            change("POST", "/users", "create_user", .users, request: "create_users") {
                ["users": .array(try $0.engine.users($0.call.body["users"], min: 1))]
            },
            route("PUT", "/users", "change_passwords", .users, changePasswords),
            route("GET", "/users/{user}", "get_user", .users) { Reply(200, ["user": try show($0)]) },
            change("PUT", "/users/{user}", "update_attributes", .users, request: "update_user", attributes),
            change("DELETE", "/users/{user}", "delete_user", .users) { try $0.user() },
            route("GET", "/users/{user}/databases", "list_access", .grants) {
                $0.call.list("databases", try show($0).items("databases"))
            },
            change("PUT", "/users/{user}/databases", "grant_access", .grants, request: "grant") {
                try $0.user(with: ["databases": $0.engine.grants($0.call.body["databases"], min: 1)])
            },
            change("DELETE", "/users/{user}/databases/{name}", "revoke_access", .grants, request: "revoke") {
                try $0.user(with: ["databases": [["name": $0.engine.databaseName($0.call["name"])]]])
            },
        ]
    }

    private var rootRoutes: [Route] {
        [
            route("GET", "/root", "is_root_enabled", .root) {
                Reply(200, ["rootEnabled": try $0.guest.status().isRootEnabled.stored])
            },
            route("POST", "/root", "enable_root", .root, enableRoot),
            route("DELETE", "/root", "disable_root", .root) {
                try $0.guest.send("disable_root")
                return .done
            },
        ]
    }

    private static func database(_ item: JSONValue) throws -> JSONValue {
        ["name": try Guest.name(item["name"]).stored]
    }

    private static func user(_ item: JSONValue) throws -> JSONValue {
        [
            "name": try Guest.name(item["name"]).stored, "host": try Guest.name(item["host"] ?? "%").stored,
            "databases": .array(try item.items("databases").map(database)),
        ]
    }

    private func show(_ request: GuestCall) throws -> JSONValue {
        try Self.user(request.guest.send("get_user", request.user())["user"].stored)
    }

    private func changePasswords(_ request: GuestCall) throws -> Reply {
        for user in try request.engine.users(request.call.body["users"], min: 1) {
            try request.guest.send("update_user", .object((user.members ?? []).filter { $0.name != "databases" }))
        }
        return .accepted
    }

    private func attributes(_ request: GuestCall) throws -> JSONValue {
        struct Fields: Decodable {
            let name, host: String?
            let password: JSONValue?
        }
        let fields: Fields = try request.call.decode("user")
        var changes: JSONValue = [:]
        if let name = fields.name { changes += ["new_name": try request.engine.userName(name)] }
        if let host = fields.host { changes += ["new_host": try request.engine.host(host)] }
        if let password = fields.password { changes += ["password": try Validation.password(password)] }
        guard changes != [:] else { throw Fault.invalid("user", "It must have a name, a host or a password.") }
        return try request.user(with: changes)
    }

    private func enableRoot(_ request: GuestCall) throws -> Reply {
        struct Fields: Decodable { let password: JSONValue? }
        let fields: Fields? = try Validation.decode(request.call.body, "root")
        let random = String(decoding: ByteText.hex(try RandomBytes.make(18)), as: UTF8.self)
        let password = try Validation.password(fields?.password ?? .string(random))
        try request.guest.send("enable_root", ["password": password])
        return Reply(200, ["user": ["name": request.engine.rootUser.stored, "password": password]])
    }
}

extension GuestCall {
    /// The name and host of the user in the path, `name` or `name@host`, with further arguments.
    fileprivate func user(with arguments: JSONValue = [:]) throws -> JSONValue {
        var (name, host) = (call["user"], "%")
        if let at = name.lastIndex(of: "@"), engine.has(.userHosts) || name.hasSuffix("@%") {
            (name, host) = (String(name[..<at]), String(name[at...].dropFirst()))
        }
        var user: JSONValue = ["name": try engine.userName(name), "host": try engine.host(host)]
        user += arguments
        return user
    }

    fileprivate func list(_ name: String, view: (JSONValue) throws -> JSONValue) throws -> Reply {
        guard let wanted = Int(call.query("limit") ?? "\(Limits.guestPage)"), wanted > 0 else {
            throw Fault.invalid("limit", "It must be a positive number.")
        }
        let limit = min(wanted, Limits.guestPage)
        let arguments: JSONValue = ["limit": limit.stored, "marker": call.query("marker").stored]
        let result = try guest.send("list_\(name)", arguments.withoutNulls)
        let items = try result.items(name).prefix(limit).map(view)
        let last = items.last.map { $0.field("name") + ($0.has("host") ? "@\($0.field("host"))" : "") }
        return call.list(name, items, next: result["more"]?.bool == true ? last : nil)
    }
}

/// Requests, checked and in the form that the agent takes.
extension Engine {
    func databases(_ list: JSONValue?, min: Int = 0) throws -> [JSONValue] {
        struct Fields: Decodable {
            let name: String
            let characterSet, collate: String?
        }
        return try unique(list, "databases", min: min) { item in
            try require(.databases, for: "create_database")
            let fields: Fields = try Validation.decode(item, "databases")
            let database: JSONValue = [
                "name": try databaseName(fields.name),
                "character_set": try fields.characterSet.map { try Validation.name($0, "character_set") }.stored,
                "collate": try fields.collate.map { try Validation.name($0, "collate") }.stored,
            ]
            return database.withoutNulls
        }
    }

    func users(_ list: JSONValue?, min: Int = 0) throws -> [JSONValue] {
        struct Fields: Decodable {
            let name: String
            let password: JSONValue
            let host: String?
            let databases: JSONValue?
        }
        return try unique(list, "users", min: min) { item in
            try require(.users, for: "create_user")
            let fields: Fields = try Validation.decode(item, "users")
            return [
                "name": try userName(fields.name), "host": try host(fields.host ?? "%"),
                "password": try Validation.password(fields.password), "databases": try grants(fields.databases),
            ]
        }
    }

    fileprivate func grants(_ list: JSONValue?, min: Int = 0) throws -> JSONValue {
        struct Fields: Decodable { let name: String }
        let grants = try unique(list, "databases", min: min) { item in
            try require(.grants, for: "grant_access")
            return ["name": try databaseName((Validation.decode(item, "databases") as Fields).name)]
        }
        return .array(grants)
    }

    fileprivate func host(_ host: String) throws -> JSONValue {
        if host != "%" { try require(.userHosts, for: "user_host") }
        return .string(try Validation.name(host, "host"))
    }

    private func unique(_ list: JSONValue?, _ field: String, min: Int, _ convert: (JSONValue) throws -> JSONValue)
        throws -> [JSONValue]
    {
        let items = try Validation.list(list, field, min: min).map(convert)
        guard Set(items.map { [$0.field("name"), $0.field("host")] }).count == items.count else {
            throw Fault.invalid(field, "A name is given twice.")
        }
        return items
    }
}
