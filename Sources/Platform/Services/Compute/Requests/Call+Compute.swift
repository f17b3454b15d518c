import JSON
import PlatformKit
import SQL

extension Call {
    /// The microversions in which a member of a document exists, by its name. Others exist in all.
    typealias Members = [String: ClosedRange<Int>]

    var isAdmin: Bool { caller?.isAdmin ?? false }
    var userID: String { caller?.user.id ?? "" }

    var user: Caller {
        get throws {
            guard let caller else { throw Fault.unauthorized }
            return caller
        }
    }

    /// The project that the token is scoped to.
    var projectID: String {
        get throws {
            guard let project = caller?.project else { throw Fault(403, "The token must be scoped to a project.") }
            return project.id
        }
    }

    /// The microversion is 2.`minor`.
    var minor: Int { (version ?? Versions.newest).minor }

    /// The server in the path. Those of other projects do not exist, except for administrators.
    func server(in rows: SQLConnection, evenDeleted: Bool = false) throws -> Server {
        guard let server = try Server.find(self["id"], in: rows), evenDeleted || server.deletedAt == nil,
            isAdmin || server.projectID == caller?.project?.id
        else { throw Fault.notFound("Instance", self["id"]) }
        return server
    }

    /// Decodes the member `name` of the body. `null` counts as an empty object.
    func request<Request: Decodable>(_ name: String, _ members: Members = [:]) throws -> Request {
        guard let value = body[name] else { throw Fault.invalid("Invalid input: '\(name)' is a required property.") }
        return try request(value == .null ? [:] : value, named: name, members)
    }

    /// Refuses members that the client's microversion lacks, and drops the prefixes of extensions from their names.
    func request<Request: Decodable>(_ value: JSONValue, named name: String, _ members: Members) throws -> Request {
        let prefixes = ["OS-DCF:", "OS-FLV-EXT-DATA:", "os-flavor-access:"]
        let plain = try value.members?.map { member in
            guard members[member.name]?.contains(minor) ?? true else {
                throw Fault.invalid(name, "Additional properties are not allowed ('\(member.name)' was unexpected).")
            }
            let prefix = prefixes.first { member.name.hasPrefix($0) }
            return JSONMember(String(member.name.dropFirst(prefix?.count ?? 0)), member.value)
        }
        return try ValueDecoder.decode(Request.self, from: plain.map(JSONValue.object) ?? value, named: name)
    }

    /// A view without the members that the client's microversion lacks.
    func versioned(_ view: JSONValue, _ members: Members) -> JSONValue {
        .object((view.members ?? []).filter { members[$0.name]?.contains(minor) ?? true })
    }

    /// From 2.75 on, query parameters other than these are refused.
    func allowQuery(_ names: Set<String>) throws {
        guard minor >= 75, let unknown = query.first(where: { !names.contains($0.name) }) else { return }
        throw Fault.invalid("Invalid input for query parameters: '\(unknown.name.prefix(100))' was unexpected.")
    }

    /// A query parameter that is true or false.
    func flag(_ name: String) throws -> Bool? {
        guard let text = query(name) else { return nil }
        guard let value = text.isEmpty ? true : ValueDecoder.boolean(text) else {
            throw Fault.invalid(name, "'\(text.prefix(100))' is not a boolean.")
        }
        return value
    }

    /// A query parameter that is a count.
    func number(_ name: String) throws -> Int? {
        try query(name).map { text in
            guard let number = Int(text), number >= 0 else { throw Fault.invalid(name, "It must be 0 or more.") }
            return number
        }
    }

    /// A query parameter that is a time.
    func time(_ name: String) throws -> Int64? {
        try query(name).map { text in
            guard let time = Moment.parse(text) else { throw Fault.invalid(name, "It is not an ISO 8601 time.") }
            return time.seconds * Timestamp.second + Int64(time.microseconds)
        }
    }

    /// Applies `changes-since` and, from 2.66 on, `changes-before`. Returns whether either is given.
    @discardableResult
    func filterChanges(_ filter: inout Page.Filter) throws -> Bool {
        let (since, before) = (try time("changes-since"), minor >= 66 ? try time("changes-before") : nil)
        if let since, let before, since > before { throw Fault.invalid("changes-since is after changes-before.") }
        if let since { filter.add("updated_at >= ?", [.integer(since)]) }
        // Servers show whole seconds, so a time without a fraction includes all of its second.
        if let before {
            let end = before % Timestamp.second == 0 ? before + Timestamp.second - 1 : before
            filter.add("updated_at <= ?", [.integer(end)])
        }
        return (since ?? before) != nil
    }

    /// The size of a page in the lists that have an `offset`.
    var limit: Int {
        get throws { min(try number("limit").flatMap { $0 == 0 ? nil : $0 } ?? 1000, 1000) }
    }

    /// The items from `offset` on, `limit` at most.
    func slice<Item>(_ items: [Item]) throws -> [Item] {
        Array(items.dropFirst(try number("offset") ?? 0).prefix(try limit))
    }

    /// A list, with a link to the next page if there is a marker.
    func list(_ name: String, _ views: [JSONValue], next marker: String? = nil, links: String? = nil) -> Reply {
        var members = [JSONMember(name, .array(views))]
        if let marker {
            let link: JSONValue = ["rel": "next", "href": .string(url(with: [("marker", marker)]))]
            members.append(JSONMember(links ?? "\(name)_links", [link]))
        }
        return Reply(200, .object(members))
    }

    /// The address of a resource. `id` needs no escaping.
    func location(_ collection: String, _ id: String, isBookmark: Bool = false) -> String {
        "\(base)\(isBookmark ? "" : "/v2.1")\(parameters["project"].map { "/\($0)" } ?? "")/\(collection)/\(id)"
    }

    func bookmark(_ collection: String, _ id: String) -> JSONValue {
        ["rel": "bookmark", "href": .string(location(collection, id, isBookmark: true))]
    }

    func links(_ collection: String, _ id: String) -> JSONValue {
        [["rel": "self", "href": .string(location(collection, id))], bookmark(collection, id)]
    }

    /// The cloud port as the client reaches it.
    var origin: String { String(base.dropLast("/compute".count)) }
}

extension JSONValue {
    /// The members of both objects, which have no name in common.
    static func + (left: JSONValue, right: JSONValue) -> JSONValue {
        .object((left.members ?? []) + (right.members ?? []))
    }
}

extension SQLRow {
    /// A column that holds JSON.
    func json(_ name: String) throws -> JSONValue { try JSONValue(parsing: Array((text(name) ?? "null").utf8)) }

    func number(_ name: String) -> Int { Int(integer(name) ?? 0) }
}
