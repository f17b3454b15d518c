import JSON
import PlatformKit
import SQL
import ServiceAPI

struct ServerHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route("GET", "/servers", .reader("servers:index")) {
                try ServerList(context: context, call: $0).reply(inDetail: false)
            },
            Route("GET", "/servers/detail", .reader("servers:detail")) {
                try ServerList(context: context, call: $0).reply(inDetail: true)
            },
            Route("POST", "/servers", .writer("servers:create")) {
                try ServerCreation(context: context, call: $0).run()
            },
            Route("GET", "/servers/{id}", .reader("servers:show")) { call in
                try? NetworkCache(context: context).refresh(id: context.server(call).id)
                return try context.read { rows in
                    _ = try call.server(in: rows)
                    return Reply(
                        200, ["server": try ServerViews.reply(call, for: .show, in: rows, at: context.world.now)])
                }
            },
            Route("PUT", "/servers/{id}", .writer("servers:update"), update),
            Route("DELETE", "/servers/{id}", .writer("servers:delete"), delete),
        ]
    }

    private func update(_ call: Call) throws -> Reply {
        let request: ServerFields = try call.request("server", ServerFields.members)
        return try context.write(locking: [.server(call["id"])]) { change in
            var server = try call.server(in: change.rows)
            try server.requireUnlocked(call)
            try request.apply(to: &server, given: call.body["server"], call)
            try change.save(&server, event: "update")
            return Reply(200, ["server": try ServerViews.reply(call, for: .update, in: change.rows, at: change.now)])
        }
    }

    func delete(_ call: Call) throws -> Reply {
        var cancelled: [ServerAction] = []
        try context.operations.begin(locking: [Lock.server(call["id"]).name]) { rows in
            var server = try call.server(in: rows)
            try rows.lock(Lock.project(server.projectID).name)
            try server.requireUnlocked(call)
            guard server.taskState != .deleting else { return nil }
            cancelled = try ServerAction.all(
                where: "server_id = ? AND finished_at IS NULL", [.text(server.id)], in: rows)
            let change = context.change(in: rows)
            let operation = DeleteServer(header: OperationHeader(for: server, call, change))
            return try context.enqueue(operation, on: &server, call, change)
        }
        for action in cancelled { context.operations.wake(action.id) }
        return .done
    }
}

/// What creating, updating and rebuilding a server can all set.
struct ServerFields: Decodable {
    enum DiskConfig: String, Decodable {
        case auto = "AUTO"
        case manual = "MANUAL"
    }

    static let members: Call.Members = ["description": 19...latest, "hostname": 90...latest]

    let name, hostname, description, accessIPv4, accessIPv6: String?
    let diskConfig: DiskConfig?

    /// `given` is the object that this was decoded from: a description that is `null` there clears the server's.
    func apply(to server: inout Server, given: JSONValue?, _ call: Call) throws {
        server.hostname =
            try hostname.map { try Validation.hostname($0, allowsDomain: call.minor >= 94) } ?? server.hostname
        server.name = try name.map { try Validation.name($0) } ?? server.name
        server.accessV4 = try Validation.address(accessIPv4, "accessIPv4", version: 4) ?? server.accessV4
        server.accessV6 = try Validation.address(accessIPv6, "accessIPv6", version: 6) ?? server.accessV6
        server.diskConfig = diskConfig?.rawValue ?? server.diskConfig
        if given?.has("description") == true { server.description = try Validation.length(description, "description") }
    }
}

/// What creating and rebuilding a server can both set for its guest.
struct GuestFields: Decodable {
    static let members: Call.Members = ["personality": 1...56, "trusted_image_certificates": 63...latest]

    let adminPass, keyName, userData: String?
    let metadata: [String: String]?
    let personality, trustedImageCertificates: JSONValue?

    /// Returns the administrator's password.
    func apply(to server: inout Server, given: JSONValue?, _ call: Call, _ rows: SQLConnection) throws -> String {
        guard personality ?? [] == [] else { throw Fault.invalid("File injection is not supported. Use user_data.") }
        guard trustedImageCertificates ?? [] == [] else { throw Fault.invalid("Image signatures are not supported.") }
        if let metadata {
            try Usage.require("metadata_items", total: metadata.count, in: server.projectID, rows)
            server.metadata = try Validation.metadata(metadata)
        }
        if given?.has("user_data") == true { server.userData = try Validation.userData(userData) }
        if given?.has("key_name") == true {
            let key = try keyName.flatMap { try KeyPair.find(named: $0, of: call.userID, in: rows) }
            guard keyName == nil || key != nil else { throw Fault.invalid("Invalid key_name provided.") }
            (server.keyName, server.keyType, server.publicKey) = (key?.name, key?.kind.rawValue, key?.publicKey)
        }
        let password = try Validation.password(adminPass)
        server.adminPass = password
        return password
    }
}

/// A request that has the members of two others, and no more.
struct Both<First: Decodable, Second: Decodable>: Decodable {
    let first: First
    let second: Second

    init(from decoder: any Decoder) throws { (first, second) = (try First(from: decoder), try Second(from: decoder)) }
}

extension JSONValue {
    /// Whether an object has a member, even if it is `null`.
    func has(_ name: String) -> Bool { members?.contains { $0.name == name } ?? false }
}
