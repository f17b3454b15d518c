import JSON
import PlatformKit
import SQL

/// How much of something projects may have. Services register what they count, with what everybody may have of it; a limit gives one project or domain more, or less. The services ask
/// for both and see to it.
struct Limits: Sendable {
    let database: Database

    private static let range: ClosedRange<Int64> = -1...0x7FFF_FFFF
    /// Of one request, and of one answer.
    private static let most = 1000

    var routes: [Route] {
        let (registered, limits) = ("/v3/registered_limits", "/v3/limits")
        return [
            Route("GET", registered, .anybody("identity:list_registered_limits"), listRegistered),
            Route("POST", registered, Rule("identity:create_registered_limits"), register),
            Route("GET", "\(registered)/{id}", .anybody("identity:get_registered_limit")) { call in
                let row = try database.read { try Self.findRegistered(call["id"], $0) }
                return Reply(200, ["registered_limit": Self.registered(row, call)])
            },
            Route("PATCH", "\(registered)/{id}", Rule("identity:update_registered_limit"), updateRegistered),
            Route("DELETE", "\(registered)/{id}", Rule("identity:delete_registered_limit")) { call in
                try database.write(for: call) { rows in
                    _ = try Self.findRegistered(call["id"], rows)
                    try Self.expectUnused(call["id"], rows)
                    try rows.run("DELETE FROM registered_limit WHERE id = ?", [.text(call["id"])])
                    return .done
                }
            },
            Route("GET", "\(limits)/model", .anybody("identity:get_limit_model")) { _ in
                Reply(
                    200,
                    [
                        "model": [
                            "name": "flat",
                            "description":
                                "Each project has limits of its own, whatever those above and below it have.",
                        ]
                    ])
            },
            Route("GET", limits, .anybody("identity:list_limits"), list),
            Route("POST", limits, Rule("identity:create_limits"), create),
            Route("GET", "\(limits)/{id}", .anybody("identity:get_limit")) { call in
                Reply(200, ["limit": Self.limit(try database.read { try find(call, $0) }, call)])
            },
            Route("PATCH", "\(limits)/{id}", Rule("identity:update_limit"), update),
            Route("DELETE", "\(limits)/{id}", Rule("identity:delete_limit")) { call in
                try database.write(for: call) { rows in
                    _ = try find(call, rows)
                    try rows.run("DELETE FROM project_limit WHERE id = ?", [.text(call["id"])])
                    return .done
                }
            },
        ]
    }

    /// By service, until an administrator registers a limit. Sizes are in MiB.
    private static let builtIn: [String: [String: Int64]] = [
        "image": ["image_count_total": 10_000, "image_size_total": 2 << 20, "image_stage_total": 1 << 20]
    ]

    /// How much of a resource a project may have in this region; `nil`: any.
    ///
    /// - Parameter service: its type, such as `image`.
    func limit(_ resource: String, of service: String, for project: String) throws -> Int64? {
        let row = try database.read { rows in
            try rows.row(
                """
                SELECT ifnull(resource_limit, default_limit) AS amount FROM registered_limit
                JOIN service ON service.id = service_id
                LEFT JOIN project_limit ON registered_id = registered_limit.id AND project_id = ?
                WHERE service.type = ? AND resource_name = ? AND (region_id IS NULL OR region_id = ?)
                ORDER BY region_id IS NULL LIMIT 1
                """, [.text(project), .text(service), .text(resource), .text(Catalog.ownRegion)])
        }
        return (row?.integer("amount") ?? Self.builtIn[service]?[resource]).flatMap { $0 < 0 ? nil : $0 }
    }

    // MARK: What everybody may have

    private func listRegistered(_ call: Call) throws -> Reply {
        let (condition, values) = Self.filter(call, ["service_id", "region_id", "resource_name"])
        let rows = try database.read {
            try $0.rows("SELECT * FROM registered_limit WHERE \(condition) ORDER BY id LIMIT \(Self.most)", values)
        }
        return Self.page("registered_limits", rows.map { Self.registered($0, call) }, call)
    }

    private func register(_ call: Call) throws -> Reply {
        let wanted = try Self.objects("registered_limits", call)
        return try database.write(for: call) { rows in
            let made = try wanted.map { object in
                let id = try Resources.makeID()
                let place = try Self.place(object, rows)
                let columns: [SQLValue] = [
                    .text(id), place.service, place.region, place.resource, try Self.amount("default_limit", object),
                    try Self.description(object),
                ]
                try Self.storing("registered_limit") { () throws(SQLFailure) in
                    try rows.run("INSERT INTO registered_limit VALUES (?, ?, ?, ?, ?, ?)", columns)
                }
                return Self.registered(try Self.findRegistered(id, rows), call)
            }
            return Reply(201, ["registered_limits": .array(made)])
        }
    }

    private func updateRegistered(_ call: Call) throws -> Reply {
        let change = try call.object("registered_limit")
        return try database.write(for: call) { rows in
            let present = Self.registered(try Self.findRegistered(call["id"], rows), call)
            let names = ["service_id", "region_id", "resource_name"]
            if names.contains(where: { change[$0] != nil && change[$0] != present[$0] }) {
                try Self.expectUnused(call["id"], rows)
            }
            let object = present.with(change.members ?? [])
            let place = try Self.place(object, rows)
            let columns: [SQLValue] = [
                place.service, place.region, place.resource, try Self.amount("default_limit", object),
                try Self.description(object), .text(call["id"]),
            ]
            try Self.storing("registered_limit") { () throws(SQLFailure) in
                try rows.run(
                    """
                    UPDATE registered_limit SET service_id = ?, region_id = ?, resource_name = ?, default_limit = ?,
                    description = ? WHERE id = ?
                    """, columns)
            }
            return Reply(
                200, ["registered_limit": Self.registered(try Self.findRegistered(call["id"], rows), call)])
        }
    }

    private static func findRegistered(_ id: String, _ rows: SQLConnection) throws -> SQLRow {
        guard let row = try rows.row("SELECT * FROM registered_limit WHERE id = ?", [.text(id)]) else {
            throw Fault.missing("registered limit", id)
        }
        return row
    }

    private static func expectUnused(_ id: String, _ rows: SQLConnection) throws {
        guard try rows.row("SELECT 1 FROM project_limit WHERE registered_id = ?", [.text(id)]) == nil else {
            throw Fault(
                403, "The registered limit \(id) can't be changed or deleted: projects have limits of their own.")
        }
    }

    // MARK: What some may have

    private static let select = """
        SELECT project_limit.*, service_id, region_id, resource_name, project.is_domain, project.domain_id
        FROM project_limit
        JOIN registered_limit ON registered_limit.id = registered_id JOIN project ON project.id = project_id
        """

    private func list(_ call: Call) throws -> Reply {
        var (condition, values) = Self.filter(call, ["service_id", "region_id", "resource_name"])
        for (name, isDomain) in [("project_id", 0), ("domain_id", 1)] {
            guard let id = call.query(name) else { continue }
            condition += " AND project_id = ? AND is_domain = \(isDomain)"
            values.append(.text(id))
        }
        if let caller = call.caller, !caller.mayRead {
            condition += " AND (project_id = ? OR project.domain_id = ?)"
            values += [.text(Self.own(caller)), .text(Self.own(caller))]
        }
        let rows = try database.read {
            try $0.rows("\(Self.select) WHERE \(condition) ORDER BY project_limit.id LIMIT \(Self.most)", values)
        }
        return Self.page("limits", rows.map { Self.limit($0, call) }, call)
    }

    /// Those of a project, as they stand beside it in a tree.
    func all(of project: String, _ call: Call) throws -> JSONValue {
        let rows = try database.read {
            try $0.rows(
                "\(Self.select) WHERE project_id = ? ORDER BY project_limit.id LIMIT \(Self.most)", [.text(project)])
        }
        return .array(rows.map { ["limit": Self.limit($0, call)] })
    }

    /// The project or domain that a caller may know the limits of. A domain includes its projects.
    private static func own(_ caller: Caller) -> String {
        if case .domain(let domain) = caller.scope { domain.id } else { caller.project?.id ?? "" }
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row("\(Self.select) WHERE project_limit.id = ?", [.text(call["id"])])
        guard let row else { throw Fault.missing("limit", call["id"]) }
        guard let caller = call.caller,
            caller.mayRead || [row.text("project_id"), row.text("domain_id")].contains(Self.own(caller))
        else { throw Fault.forbidden("identity:get_limit") }
        return row
    }

    private func create(_ call: Call) throws -> Reply {
        let wanted = try Self.objects("limits", call)
        return try database.write(for: call) { rows in
            let made = try wanted.map { object in
                let (project, domain) = (object[nonEmpty: "project_id"]?.string, object[nonEmpty: "domain_id"]?.string)
                guard let owner = project ?? domain, project == nil || domain == nil else {
                    throw Fault.invalid("Invalid input: a limit is for one of project_id and domain_id")
                }
                let isThere = try rows.row(
                    "SELECT 1 FROM project WHERE id = ? AND is_domain = ?",
                    [.text(owner), SQLValue(project == nil)])
                guard isThere != nil else { throw Fault.missing(project == nil ? "domain" : "project", owner) }
                let place = try Self.place(object, rows)
                let registered = try rows.row(
                    "SELECT id FROM registered_limit WHERE service_id = ? AND region_id IS ? AND resource_name = ?",
                    [place.service, place.region, place.resource])
                guard let registered else {
                    throw Fault(403, "Unable to create a limit that has no corresponding registered limit.")
                }
                let id = try Resources.makeID()
                let columns: [SQLValue] = [
                    .text(id), registered["id"], .text(owner), try Self.amount("resource_limit", object),
                    try Self.description(object),
                ]
                try Self.storing("limit") { () throws(SQLFailure) in
                    try rows.run("INSERT INTO project_limit VALUES (?, ?, ?, ?, ?)", columns)
                }
                return Self.limit(
                    try rows.row("\(Self.select) WHERE project_limit.id = ?", [.text(id)]) ?? registered, call)
            }
            return Reply(201, ["limits": .array(made)])
        }
    }

    private func update(_ call: Call) throws -> Reply {
        let change = try call.object("limit")
        return try database.write(for: call) { rows in
            let object = Self.limit(try find(call, rows), call).with(change.members ?? [])
            try rows.run(
                "UPDATE project_limit SET resource_limit = ?, description = ? WHERE id = ?",
                [try Self.amount("resource_limit", object), try Self.description(object), .text(call["id"])])
            return Reply(200, ["limit": Self.limit(try find(call, rows), call)])
        }
    }

    // MARK: Parts

    private static func objects(_ name: String, _ call: Call) throws(Fault) -> [JSONValue] {
        guard let objects = call.body[name]?.array, (1...most).contains(objects.count),
            objects.allSatisfy({ $0.members != nil })
        else { throw .invalid("Invalid input: '\(name)' is a list of 1 to \(most) objects") }
        return objects
    }

    /// Of which service and region something is limited. What is not there is the client's error, not a thing that was asked for.
    private static func place(
        _ object: JSONValue, _ rows: SQLConnection
    ) throws -> (service: SQLValue, region: SQLValue, resource: SQLValue) {
        guard let resource = object["resource_name"]?.string, (1...255).contains(resource.count) else {
            throw Fault.invalid("Invalid input: 'resource_name' is a text of 1 to 255 characters")
        }
        guard let service = object["service_id"]?.string,
            try rows.row("SELECT 1 FROM service WHERE id = ?", [.text(service)]) != nil
        else { throw Fault.invalid("Invalid input: 'service_id' is that of a service") }
        let region = object[nonEmpty: "region_id"]
        guard region == nil || region == .null || region?.string != nil else {
            throw Fault.invalid("Invalid input: 'region_id' is a text")
        }
        if let region = region?.string, try rows.row("SELECT 1 FROM region WHERE id = ?", [.text(region)]) == nil {
            throw Fault.invalid("Invalid input: 'region_id' is that of a region")
        }
        return (.text(service), SQLValue(region?.string), .text(resource))
    }

    private static func amount(_ name: String, _ object: JSONValue) throws(Fault) -> SQLValue {
        guard case .integer(let value)? = object[name], range.contains(Int64(value)) else {
            throw .invalid("Invalid input: '\(name)' must be a number from -1 (unlimited) to \(range.upperBound)")
        }
        return .integer(Int64(value))
    }

    private static func description(_ object: JSONValue) throws(Fault) -> SQLValue {
        guard let json = object["description"], json != .null else { return .null }
        guard let text = json.string, text.count <= 65_535 else {
            throw .invalid("Invalid input: 'description' is a text")
        }
        return .text(text)
    }

    private static func storing(_ kind: String, _ body: () throws(SQLFailure) -> Int) throws {
        do throws(SQLFailure) { _ = try body() } catch {
            guard error.kind == .unique else { throw error }
            throw Fault.conflict("Conflict occurred attempting to store \(kind) - Duplicate entry.")
        }
    }

    private static func filter(_ call: Call, _ names: [String]) -> (String, [SQLValue]) {
        let given = names.compactMap { name in call.query(name).map { (name, $0) } }
        return ((["1 = 1"] + given.map { "\($0.0) = ?" }).joined(separator: " AND "), given.map { .text($0.1) })
    }

    private static func page(_ name: String, _ items: [JSONValue], _ call: Call) -> Reply {
        let links: JSONValue = ["self": .string(call.url()), "next": .null, "previous": .null]
        return Reply(200, .object([JSONMember(name, .array(items)), JSONMember("links", links)]))
    }

    private static func registered(_ row: SQLRow, _ call: Call) -> JSONValue {
        view(row, "registered_limits", call).with([
            JSONMember("default_limit", .integer(Int(row.integer("default_limit") ?? 0)))
        ])
    }

    private static func limit(_ row: SQLRow, _ call: Call) -> JSONValue {
        let owner = JSONValue(row.text("project_id"))
        let isDomain = row.bool("is_domain")
        return view(row, "limits", call).with([
            JSONMember("resource_limit", .integer(Int(row.integer("resource_limit") ?? 0))),
            JSONMember("project_id", isDomain ? .null : owner), JSONMember("domain_id", isDomain ? owner : .null),
        ])
    }

    private static func view(_ row: SQLRow, _ plural: String, _ call: Call) -> JSONValue {
        let id = row.text("id") ?? ""
        return [
            "id": .string(id), "service_id": JSONValue(row.text("service_id")),
            "region_id": JSONValue(row.text("region_id")), "resource_name": JSONValue(row.text("resource_name")),
            "description": JSONValue(row.text("description")),
            "links": ["self": .string("\(call.base)/v3/\(plural)/\(id)")],
        ]
    }
}
