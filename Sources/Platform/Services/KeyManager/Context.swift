import Cryptography
import JSON
import PlatformKit
import SQL

/// The database, and what the routes of secrets and containers share.
struct Context: Sendable {
    typealias Condition = (sql: String, values: [SQLValue])

    let database: Database
    /// Encrypts payloads.
    let box: SealedBox
    let world: World

    /// An item that the caller may read.
    func readable<Value: Item>(_ type: Value.Type, _ id: String, _ call: Call, in rows: SQLConnection) throws -> Value {
        guard let item = try Value.find(id, in: rows), item.expiresAt ?? .max > world.now else {
            throw Fault(404, "The \(Value.table) was not found.")
        }
        guard call.caller.map(item.mayBeRead) == true else { throw Fault.forbidden("\(Value.table):get") }
        return item
    }

    /// The item in the path.
    func read<Value: Item>(_ type: Value.Type, _ call: Call) throws -> Value {
        try database.read { try readable(type, Value.id(in: call), call, in: $0) }
    }

    /// The same for the members of its project alone.
    func owned<Value: Item>(_ type: Value.Type, _ call: Call, in rows: SQLConnection) throws -> Value {
        let item = try readable(type, Value.id(in: call), call, in: rows)
        guard call.caller.map(item.mayBeChanged) == true else { throw Fault.forbidden("\(Value.table):put") }
        return item
    }

    /// A write to the item in the path, under the lock of its project.
    func write<Value: Item, Result: Sendable>(
        _ type: Value.Type, _ call: Call, _ body: (SQLConnection) throws -> Result
    ) throws -> Result {
        try database.write(locking: ["project \(read(type, call).projectID)"], body)
    }

    /// Changes the item in the path, and returns it.
    @discardableResult
    func change<Value: Item>(
        _ type: Value.Type, _ call: Call, isOpenToReaders: Bool = false,
        _ body: (inout Value, SQLConnection) throws -> Void
    ) throws -> Value {
        try write(type, call) { rows in
            let id = Value.id(in: call)
            var item = try isOpenToReaders ? readable(type, id, call, in: rows) : owned(type, call, in: rows)
            try body(&item, rows)
            item.updatedAt = world.now
            try item.update(in: rows)
            return item
        }
    }

    /// The caller's project and user.
    func owner(_ call: Call) throws -> (project: String, user: String) {
        guard let caller = call.caller, let project = caller.project else {
            throw Fault(403, "The key manager needs a token for a project.")
        }
        return (project.id, caller.user.id)
    }

    /// Stores a new item within its project's quota, and responds with its address.
    func create<Value: Item>(_ item: Value, _ call: Call, checking: (SQLConnection) throws -> Void) throws -> Reply {
        try database.write(locking: ["project \(item.projectID)"]) { rows in
            try checking(rows)
            let used = try Value.count(where: "project_id = ?", [.text(item.projectID)], in: rows)
            try QuotaRoutes.requireRoom(for: Value.collection, used: used, in: item.projectID, rows)
            try item.insert(in: rows)
        }
        return Reply(
            201, .object([JSONMember("\(Value.table)_ref", item.url(call))]),
            headers: [("Location", Value.url(of: item.id, call))])
    }

    /// One page of the project's items, or with `acl_only` of those that are shared with the caller.
    func list<Value: Item>(_ type: Value.Type, _ call: Call, where filters: [Condition], order: String = "") throws
        -> Reply
    {
        let (owner, window) = (try owner(call), try Window(call))
        var conditions = filters
        if call.isWanted("acl_only") {
            // A list has no other quoted words than users' ids and the names of its members.
            conditions.append(("acl LIKE ?", [.text("%\"\(owner.user)\"%")]))
        } else {
            conditions.append(("project_id = ?", [.text(owner.project)]))
            if call.caller?.isAdmin != true {
                conditions.append(("(is_private = 0 OR creator_id = ?)", [.text(owner.user)]))
            }
        }
        let (sql, values) = (conditions.map(\.sql).joined(separator: " AND "), conditions.flatMap(\.values))
        return try database.read { rows in
            let range = " ORDER BY \(order)created_at, id LIMIT \(window.limit) OFFSET \(window.offset)"
            let items = try Value.all(where: sql + range, values, in: rows).filter {
                call.caller.map($0.mayBeRead) == true
            }
            let total = try Value.count(where: sql, values, in: rows)
            return window.reply(Value.collection, items.map { $0.view(for: call) }, total: total, call)
        }
    }
}

/// The part of a list that a request asks for.
struct Window {
    let offset, limit: Int

    private static let (usualLimit, maxLimit) = (10, 100)

    init(_ call: Call) throws {
        func number(_ name: String) throws -> Int? {
            try call.query(name).map { text in
                guard let value = Int32(text) else { throw Fault.invalid("\(name) must be a number.") }
                return Int(value)
            }
        }
        offset = max(0, try number("offset") ?? 0)
        limit = min(max(1, try number("limit") ?? Self.usualLimit), Self.maxLimit)
    }

    func reply(_ name: String, _ page: [JSONValue], total: Int, _ call: Call) -> Reply {
        func link(_ name: String, _ start: Int) -> JSONMember {
            JSONMember(name, .string(call.url(with: [("limit", "\(limit)"), ("offset", "\(start)")])))
        }
        var members = [JSONMember(name, .array(page)), JSONMember("total", .integer(total))]
        if offset > 0 { members.append(link("previous", max(0, offset - limit))) }
        if offset + limit < total { members.append(link("next", offset + limit)) }
        return Reply(200, .object(members))
    }

    /// For a list that is in memory.
    func reply(_ name: String, from all: [JSONValue], _ call: Call) -> Reply {
        reply(name, Array(all.dropFirst(offset).prefix(limit)), total: all.count, call)
    }
}

extension Call {
    /// The whole body as a typed request.
    func request<Request: Decodable>(_ type: Request.Type, named name: String) throws -> Request {
        try ValueDecoder.decode(type, from: body, named: name)
    }
}
