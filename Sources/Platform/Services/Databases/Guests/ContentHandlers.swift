import Cryptography
import Encoding
import PlatformKit
import ServiceAPI

/// The root user, just after it has been enabled.
struct RootUserView: Document {
    static let envelope: Envelope = "user"

    var name = ""
    var password = ""
}

/// The databases, users and grants in an instance. The guest alone keeps them, and a request returns when it is done.
struct ContentHandlers: GuestHandlers {
    let context: Context

    var routes: [Route] {
        [
            route(.get, "/databases", "list_databases", needs: .databases, run: listDatabases),
            route(.post, "/databases", "create_database", needs: .databases, 202, run: createDatabases),
            route(.delete, "/databases/{name}", "delete_database", needs: .databases, 202, run: deleteDatabase),
            route(.get, "/users", "list_users", needs: .users, run: listUsers),
            route(.post, "/users", "create_user", needs: .users, 202, run: createUsers),
            route(.put, "/users", "change_passwords", needs: .users, 202, run: changePasswords),
            route(.get, "/users/{user}", "get_user", needs: .users, run: showUser),
            route(.put, "/users/{user}", "update_attributes", needs: .users, 202, run: updateUser),
            route(.delete, "/users/{user}", "delete_user", needs: .users, 202, run: deleteUser),
            route(.get, "/users/{user}/databases", "list_access", needs: .grants, run: listGrants),
            route(.put, "/users/{user}/databases", "grant_access", needs: .grants, 202, run: grant),
            route(.delete, "/users/{user}/databases/{name}", "revoke_access", needs: .grants, 202, run: revoke),
            route(.get, "/root", "is_root_enabled", needs: .root, .returns("rootEnabled"), run: isRootEnabled),
            route(.post, "/root", "enable_root", needs: .root, run: enableRoot),
            route(.delete, "/root", "disable_root", needs: .root, run: disableRoot),
        ]
    }

    // MARK: Databases

    private func listDatabases(_ target: GuestCall, _ query: ContentQuery) throws -> PageView<DatabaseName> {
        let page = try target.guest.send(Agent.listDatabases, query)
        let databases = Array(page.databases.prefix(query.limit))
        try Guest.requireShort(databases.map(\.name))
        return PageView(databases, next: page.more.value == true ? databases.last?.name : nil, target.call)
    }

    private func createDatabases(_ target: GuestCall, _ request: DatabasesRequest) throws -> NoContent {
        let databases = try target.engine.databases(request.databases)
        try target.guest.send(Agent.createDatabases, DatabasesRequest { $0.databases = databases })
        return .done
    }

    private func deleteDatabase(_ target: GuestCall) throws -> NoContent {
        try target.guest.send(Agent.deleteDatabase, target.database())
        return .done
    }

    // MARK: Users

    private func checked(_ user: DatabaseUserView) throws -> DatabaseUserView {
        try Guest.requireShort([user.name, user.host] + user.databases.map(\.name))
        return user
    }

    private func listUsers(_ target: GuestCall, _ query: ContentQuery) throws -> PageView<DatabaseUserView> {
        let page = try target.guest.send(Agent.listUsers, query)
        let users = try page.users.prefix(query.limit).map(checked)
        return PageView(users, next: page.more.value == true ? users.last?.pathName : nil, target.call)
    }

    private func createUsers(_ target: GuestCall, _ request: UsersRequest) throws -> NoContent {
        let users = try target.engine.users(request.users)
        try target.guest.send(Agent.createUsers, UsersRequest { $0.users = users })
        return .done
    }

    private func changePasswords(_ target: GuestCall, _ request: UsersRequest) throws -> NoContent {
        for user in try target.engine.users(request.users) {
            try target.guest.send(
                Agent.updateUser, Agent.User(name: user.name, host: user.host, password: user.password))
        }
        return .done
    }

    private func showUser(_ target: GuestCall) throws -> DatabaseUserView {
        try checked(target.guest.send(Agent.getUser, target.user()).user)
    }

    private func updateUser(_ target: GuestCall, _ request: UpdateUserRequest) throws -> NoContent {
        var user = try target.user()
        user.newName = try request.name.map(target.engine.userName)
        user.newHost = try request.host.map(target.engine.host)
        user.password = request.password
        try target.guest.send(Agent.updateUser, user)
        return .done
    }

    private func deleteUser(_ target: GuestCall) throws -> NoContent {
        try target.guest.send(Agent.deleteUser, target.user())
        return .done
    }

    private func listGrants(_ target: GuestCall) throws -> [DatabaseName] { try showUser(target).databases }

    private func grant(_ target: GuestCall, _ request: GrantsRequest) throws -> NoContent {
        try target.guest.send(Agent.grant, target.user(databases: target.engine.grants(request.databases)))
        return .done
    }

    private func revoke(_ target: GuestCall) throws -> NoContent {
        try target.guest.send(Agent.revoke, target.user(databases: [target.database()]))
        return .done
    }

    // MARK: The root user

    private func isRootEnabled(_ target: GuestCall) throws -> Bool { try target.guest.status().isRootEnabled }

    private func enableRoot(_ target: GuestCall, _ request: RootRequest?) throws -> RootUserView {
        let password = try request?.password ?? String(decoding: ByteText.hex(RandomBytes.make(18)), as: UTF8.self)
        try target.guest.send(Agent.enableRoot, RootRequest { $0.password = password })
        return RootUserView(name: target.engine.rootUser, password: password)
    }

    private func disableRoot(_ target: GuestCall) throws -> NoContent {
        try target.guest.send(Agent.disableRoot)
        return .done
    }
}

extension GuestCall {
    /// The database in the path.
    fileprivate func database() throws -> DatabaseName { DatabaseName(name: try engine.databaseName(call["name"])) }

    /// The user in the path, `name` or `name@host`.
    fileprivate func user(databases: [DatabaseName]? = nil) throws -> Agent.User {
        var name = call["user"]
        var host = DatabaseUserView.anyHost
        if let at = name.lastIndex(of: "@"), engine.has(.userHosts) || name.hasSuffix("@%") {
            host = String(name[at...].dropFirst())
            name = String(name[..<at])
        }
        return Agent.User(name: try engine.userName(name), host: try engine.host(host), databases: databases)
    }
}
