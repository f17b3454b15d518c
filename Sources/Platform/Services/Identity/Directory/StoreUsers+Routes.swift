import Access
import JSON
import PlatformKit
import SQL
import Throttling

/// What the API does for the store's users. Keystone has neither of the two routes.
extension StoreUsers {
    /// Both requests prove themselves by their secrets.
    func routes(_ endpoints: LocalEndpoints) -> [Route] {
        [
            Route("POST", "/v3/store_sessions", .open) { [self] in try beginSession($0, endpoints) },
            Route("POST", "/v3/store_sessions/revoke", .open) { [self] in try endSession($0) },
        ]
    }

    /// Makes a route see the latest changes of the store's users, or refuse the name of one.
    func apply(to route: Route) -> Route {
        switch route.rule.action {
        case "identity:list_users", "identity:get_user":
            return Route(route.method, route.path, route.rule) { [self] call in
                // The rows can be read even if they cannot be written.
                try? sync()
                return try route.handler(call)
            }
        case "identity:create_user", "identity:update_user":
            return Route(route.method, route.path, route.rule) { [self] call in
                if let name = call.body["user"]?["name"]?.string { try expectFree(name, forUser: call["id"]) }
                return try route.handler(call)
            }
        default: return route
        }
    }

    private func beginSession(_ call: Call, _ endpoints: LocalEndpoints) throws -> Reply {
        guard let name = call.body["name"]?.string, let key = call.body["key"]?.string else {
            throw Fault.invalid("Invalid input: 'name' and 'key' are required")
        }
        let proven: StorePerson?
        do { proven = try person(named: name, key: key, from: call.address) } catch let refusal
            as SignInThrottle.Refusal
        {
            return Reply(refusal)
        }
        guard let proven, let store, let session = try store.beginLogin(of: proven, now: seconds),
            let user = store.users(now: seconds, { $0[Array(name.utf8)] })
        else { throw Fault.unauthorized }
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        let (who, domain) = (Caller.Named(id: proven.id, name: name), Caller.Named(id: "default", name: "Default"))
        call.noteUser(who)
        // Only for the catalog, whose URLs need an account.
        let account = Caller.Named(id: RequestTarget.encoded(text(user.account)), name: text(user.account))
        let caller = Caller(user: who, domain: domain, scope: .project(account, domain: domain), roles: [])
        let catalog = try database.read { try Catalog.document(for: caller, call, endpoints, $0) }
        let view: JSONValue = [
            "access": .string(text(session.accessKey)), "secret": .string(text(session.secret)),
            "token": .string(text(session.token)), "account": .string(account.name),
            "is_owner": .bool(user.roles.contains(.admin)),
            "expires_at": .string(Moment.text(Int64(clamping: session.expiry))),
        ]
        return Reply(201, ["store_session": view, "catalog": catalog], headers: [("Cache-Control", "no-store")])
    }

    private func endSession(_ call: Call) throws -> Reply {
        let fields = ["access", "secret", "token"].compactMap { call.body[$0]?.string }.map { Array($0.utf8) }
        guard fields.count == 3 else {
            throw Fault.invalid("Invalid input: 'access', 'secret' and 'token' are required")
        }
        guard let store, try store.endLogin(accessKey: fields[0], secret: fields[1], token: fields[2], now: ticks)
        else {
            throw Fault.unauthorized
        }
        return .done
    }
}
