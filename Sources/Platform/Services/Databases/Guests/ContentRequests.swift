import PlatformKit
import ServiceAPI

/// A page of an instance's databases or users.
struct ContentQuery: Query {
    @Field(.atLeast(1)) var limit = DatabaseLimits.guestPage
    var marker: String?

    mutating func validate(_ coding: Coding) { limit = min(limit, DatabaseLimits.guestPage) }
}

/// Databases to create.
struct DatabasesRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.count(1...DatabaseLimits.listItems)) var databases: [NewDatabase]
}

/// Users to create, or to give new passwords.
struct UsersRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.count(1...DatabaseLimits.listItems)) var users: [NewDatabaseUser]
}

/// Databases that a user gets access to.
struct GrantsRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.count(1...DatabaseLimits.listItems)) var databases: [DatabaseName]
}

/// New attributes of a user.
struct UpdateUserRequest: Document {
    static let envelope: Envelope = "user"

    var name, host: String?
    @Field(.trovePassword) var password: String?

    func validate(_ coding: Coding) throws {
        if name == nil, host == nil, password == nil {
            throw InvalidField("It must have a name, a host or a password.")
        }
    }
}

/// Enables the root user, with a random password unless one is given.
struct RootRequest: Document {
    @Field(.trovePassword) var password: String?
}

/// Requests, checked against the engine's rules and in the form that the agent takes.
extension Engine {
    func databases(_ databases: [NewDatabase]) throws -> [NewDatabase] {
        if !databases.isEmpty { try require(.databases, for: "create_database") }
        try requireUnique(databases.map { try databaseName($0.name) }, "databases")
        return databases
    }

    func users(_ given: [NewDatabaseUser]) throws -> [NewDatabaseUser] {
        if !given.isEmpty { try require(.users, for: "create_user") }
        let users = try given.map { user in
            // The agent also gets the fields that the client has left out.
            var complete = user
            complete.name = try userName(user.name)
            complete.host = try host(user.host)
            complete.databases = try grants(user.databases)
            return complete
        }
        try requireUnique(users.map { [$0.name, $0.host] }, "users")
        return users
    }

    func grants(_ grants: [DatabaseName]) throws -> [DatabaseName] {
        if !grants.isEmpty { try require(.grants, for: "grant_access") }
        try requireUnique(grants.map { try databaseName($0.name) }, "databases")
        return grants
    }

    func host(_ host: String) throws -> String {
        if host != DatabaseUserView.anyHost { try require(.userHosts, for: "user_host") }
        return try FieldOption.troveName.check(host, named: "host", in: .trove)
    }

    private func requireUnique(_ names: [some Hashable], _ field: String) throws {
        guard Set(names).count == names.count else { throw Fault.invalid(field, "A name is given twice.") }
    }
}
