import JSON
import PlatformKit
import SQL

/// What namespaces define, of any kind.
struct Definitions: Sendable {
    let namespaces: Namespaces

    private static let most = 1000
    private static let listing = Page.Listing(
        "definition", id: "name", columns: ["created_at", "updated_at"], isNewestFirst: false, limits: (most, most))
    private var database: Database { namespaces.images.database }

    var routes: [Route] {
        DefinitionKind.all.flatMap { kind -> [Route] in
            let all = "/v2/metadefs/namespaces/{namespace}/\(kind.path)"
            let one = "\(all)/{name}"
            func rule(_ verb: String) -> Rule { Rule("\(verb)_metadef_\(kind.schemaPath)") }
            var routes = [
                Route("GET", all, .anybody("get_metadef_\(kind.path)")) { try list(kind, $0) },
                Route("POST", all, rule("add")) { try add(kind, $0) },
                Route("DELETE", one, rule("delete")) { try remove(kind, $0) },
            ]
            guard kind.path != DefinitionKind.resourceTypes.path else { return routes }
            routes += [
                Route("GET", one, .anybody("get_metadef_\(kind.schemaPath)")) { call in
                    try database.read { rows in
                        let namespace = try namespaces.find(call, rows).name
                        guard kind.isByName, let type = call.query("resource_type") else {
                            return Reply(200, Self.view(try Self.find(kind, call, rows), kind, in: namespace))
                        }
                        // By the name that it has on a resource of this type.
                        guard let prefix = try Self.prefix(on: type, of: namespace, rows),
                            call["name"].hasPrefix(prefix)
                        else { throw Fault.missing("metadata definition \(kind.schema.name)", call["name"]) }
                        let name = String(call["name"].dropFirst(prefix.count))
                        let own = call.with(parameters: ["namespace": namespace, "name": name])
                        let view = Self.view(try Self.find(kind, own, rows), kind, in: namespace)
                        return Reply(200, view.with([JSONMember("name", .string(call["name"]))]))
                    }
                },
                Route("PUT", one, rule("modify")) { try replace(kind, $0) },
                Route("DELETE", all, rule("delete")) { call in
                    try database.write(for: call) { rows in
                        let namespace = try namespaces.find(call, rows).name
                        try Self.removeAll(kind, of: namespace, rows)
                        return .done
                    }
                },
            ]
            if kind.path == DefinitionKind.tags.path {
                routes.append(
                    Route("POST", one, rule("add")) { call in
                        try database.write(for: call) { rows in
                            let namespace = try namespaces.find(call, rows).name
                            return Reply(201, try insert(["name": .string(call["name"])], kind, in: namespace, rows))
                        }
                    })
            }
            return routes
        }
    }

    // MARK: Looking

    /// All of a namespace, as they stand in a document.
    static func all(_ kind: DefinitionKind, of namespace: String, _ rows: SQLConnection) throws -> JSONValue {
        let found = try rows.rows(
            "SELECT * FROM definition WHERE namespace = ? AND kind = ? ORDER BY name",
            [.text(namespace), .text(kind.path)])
        return view(found, kind, in: namespace)
    }

    private static func view(_ found: [SQLRow], _ kind: DefinitionKind, in namespace: String) -> JSONValue {
        let views = found.map { view($0, kind, in: namespace) }
        guard kind.isByName else { return .array(views) }
        return .object(
            views.map { view in
                JSONMember(view["name"]?.string ?? "", .object((view.members ?? []).filter { $0.name != "name" }))
            })
    }

    /// What properties of a namespace begin with on a type of resource; `nil` where they are not for it.
    static func prefix(on type: String, of namespace: String, _ rows: SQLConnection) throws -> String? {
        let row = try rows.row(
            "SELECT document FROM definition WHERE namespace = ? AND kind = ? AND name = ?",
            [.text(namespace), .text(DefinitionKind.resourceTypes.path), .text(type)])
        return try row?.text("document").map { try JSONValue(parsing: Array($0.utf8))["prefix"]?.string ?? "" }
    }

    private static func find(_ kind: DefinitionKind, _ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row(
            "SELECT * FROM definition WHERE namespace = ? AND kind = ? AND name = ?",
            [.text(call["namespace"]), .text(kind.path), .text(call["name"])])
        guard let row else { throw Fault.missing("metadata definition \(kind.schema.name)", call["name"]) }
        return row
    }

    private static func view(_ row: SQLRow, _ kind: DefinitionKind, in namespace: String) -> JSONValue {
        let document = row.text("document").flatMap { try? JSONValue(parsing: Array($0.utf8)) } ?? .null
        guard !kind.isByName else { return document }
        let place = "/v2/metadefs/namespaces/\(namespace)/\(kind.path)/\(row.text("name") ?? "")"
        return document.with([
            JSONMember("self", .string(place)),
            JSONMember("schema", .string("/v2/schemas/metadefs/\(kind.schemaPath)")),
            JSONMember("created_at", .string(Moment.text(row.integer("created_at") ?? 0))),
            JSONMember("updated_at", .string(Moment.text(row.integer("updated_at") ?? 0))),
        ])
    }

    private func list(_ kind: DefinitionKind, _ call: Call) throws -> Reply {
        try database.read { rows in
            let namespace = try namespaces.find(call, rows).name
            var own = Page.Filter()
            own.add("namespace = ? AND kind = ?", [.text(namespace), .text(kind.path)])
            let found = try Page(call, Self.listing).rows(where: own, in: rows)
            return Reply(200, [kind.list: Self.view(found, kind, in: namespace)])
        }
    }

    // MARK: Changing

    func insert(
        _ document: JSONValue, _ kind: DefinitionKind, in namespace: String, _ rows: SQLConnection
    ) throws -> JSONValue {
        try kind.schema.check(document)
        let name = document["name"]?.string ?? ""
        guard !name.isEmpty, !name.contains("/") else {
            throw Fault.invalid("A \(kind.schema.name) has a name, without /.")
        }
        let count = try rows.row("SELECT count(*) AS n FROM definition WHERE namespace = ?", [.text(namespace)])
        guard count?.integer("n") ?? 0 < Self.most else {
            throw Fault(413, "A namespace has \(Self.most) definitions at most.")
        }
        do throws(SQLFailure) {
            let now = SQLValue.integer(namespaces.images.now())
            try rows.run(
                "INSERT INTO definition VALUES (?, ?, ?, ?, ?, ?)",
                [.text(namespace), .text(kind.path), .text(name), .text(document.text), now, now])
        } catch {
            guard error.kind == .unique else { throw error }
            throw Fault.conflict("The namespace \(namespace) has a \(kind.schema.name) \(name) already.")
        }
        let row = try rows.row(
            "SELECT * FROM definition WHERE namespace = ? AND kind = ? AND name = ?",
            [.text(namespace), .text(kind.path), .text(name)])
        return row.map { Self.view($0, kind, in: namespace) } ?? .null
    }

    private func add(_ kind: DefinitionKind, _ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            let namespace = try namespaces.find(call, rows).name
            // Tags come together, and are all that there are then.
            guard kind.path == DefinitionKind.tags.path, let tags = call.body["tags"]?.array else {
                return Reply(201, try insert(call.body, kind, in: namespace, rows))
            }
            if call.header("x-openstack-append")?.lowercased() != "true" {
                try Self.removeAll(kind, of: namespace, rows)
            }
            return Reply(201, ["tags": .array(try tags.map { try insert($0, kind, in: namespace, rows) })])
        }
    }

    private func replace(_ kind: DefinitionKind, _ call: Call) throws -> Reply {
        try kind.schema.check(call.body)
        return try database.write(for: call) { rows in
            let namespace = try namespaces.find(call, rows).name
            let old = try Self.find(kind, call, rows)
            try Self.remove(kind, call, rows)
            let made = try insert(call.body, kind, in: namespace, rows)
            try rows.run(
                "UPDATE definition SET created_at = ? WHERE namespace = ? AND kind = ? AND name = ?",
                [old["created_at"], .text(namespace), .text(kind.path), SQLValue(made["name"]?.string)])
            guard made["created_at"] != nil else { return Reply(200, made) }
            let created = Moment.text(old.integer("created_at") ?? 0)
            return Reply(200, made.with([JSONMember("created_at", .string(created))]))
        }
    }

    private func remove(_ kind: DefinitionKind, _ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            _ = try namespaces.find(call, rows)
            _ = try Self.find(kind, call, rows)
            try Self.remove(kind, call, rows)
            return .done
        }
    }

    private static func remove(_ kind: DefinitionKind, _ call: Call, _ rows: SQLConnection) throws {
        try rows.run(
            "DELETE FROM definition WHERE namespace = ? AND kind = ? AND name = ?",
            [.text(call["namespace"]), .text(kind.path), .text(call["name"])])
    }

    private static func removeAll(_ kind: DefinitionKind, of namespace: String, _ rows: SQLConnection) throws {
        try rows.run("DELETE FROM definition WHERE namespace = ? AND kind = ?", [.text(namespace), .text(kind.path)])
    }
}
