import JSON
import PlatformKit
import SQL

/// Namespaces of metadata definitions: which properties images, volumes or servers may have, and what they mean. Dashboards offer them.
struct Namespaces: Sendable {
    let images: ImageStore

    private static let listing = Page.Listing(
        "namespace", id: "name", idKey: "namespace", columns: ["created_at", "updated_at"],
        texts: ["display_name", "visibility", "owner"],
        isNewestFirst: true)
    /// What definitions can be for, besides what any namespace names.
    private static let resourceTypes = [
        "OS::Cinder::Volume", "OS::Glance::Image", "OS::Nova::Aggregate", "OS::Nova::Flavor", "OS::Nova::Server",
        "OS::Trove::Instance",
    ]

    private static let schema = DocumentSchema(
        name: "namespace",
        properties: [
            JSONMember("namespace", ["type": "string", "maxLength": 80]),
            JSONMember("display_name", ["type": ["null", "string"], "maxLength": 80]),
            JSONMember("description", ["type": ["null", "string"], "maxLength": 500]),
            JSONMember("visibility", ["type": "string", "enum": ["public", "private"]]),
            JSONMember("protected", ["type": "boolean"]),
            JSONMember("owner", ["type": ["null", "string"], "maxLength": 255]),
        ]
            + DefinitionKind.all.map { JSONMember($0.list, ["type": .string($0.isByName ? "object" : "array")]) },
        required: ["namespace"])

    var routes: [Route] {
        let all = "/v2/metadefs/namespaces"
        let one = "\(all)/{namespace}"
        return schemas + [
            Route("GET", "/v2/metadefs/resource_types", .anybody("list_metadef_resource_types"), listTypes),
            Route("GET", all, .anybody("get_metadef_namespaces"), list),
            Route("POST", all, Rule("add_metadef_namespace"), create),
            Route("GET", one, .anybody("get_metadef_namespace")) { call in
                try images.database.read { rows in
                    Reply(200, try Self.whole(try find(call, rows), rows, prefixesFor: call.query("resource_type")))
                }
            },
            Route("PUT", one, Rule("modify_metadef_namespace"), change),
            Route("DELETE", one, Rule("delete_metadef_namespace"), delete),
        ]
    }

    private var schemas: [Route] {
        func route(_ name: String, _ json: JSONValue) -> Route {
            Route("GET", "/v2/schemas/metadefs/\(name)", .anybody("get_schema")) { _ in Reply(200, json) }
        }
        return [route("namespace", Self.schema.json), route("namespaces", Self.schema.list("namespaces"))]
            + DefinitionKind.all.flatMap { kind in
                [route(kind.schemaPath, kind.schema.json), route(kind.path, kind.schema.list(kind.list))]
            }
    }

    // MARK: Looking

    struct Namespace {
        let name: String
        let row: SQLRow
    }

    /// The one that a call names, if it may be seen.
    func find(_ call: Call, _ rows: SQLConnection) throws -> Namespace {
        let name = call["namespace"]
        guard let row = try rows.row("SELECT * FROM namespace WHERE name = ?", [.text(name)]),
            row.text("visibility") == "public" || call.caller?.isAdmin ?? false
                || call.caller?.project.map({ $0.id == row.text("owner") }) ?? false
        else { throw Fault.missing("metadata definition namespace", name) }
        return Namespace(name: name, row: row)
    }

    private static func view(_ row: SQLRow) -> JSONValue {
        let name = row.text("name") ?? ""
        return [
            "namespace": .string(name), "display_name": JSONValue(row["display_name"]),
            "description": JSONValue(row["description"]), "visibility": JSONValue(row["visibility"]),
            "protected": .bool(row.bool("protected")), "owner": JSONValue(row["owner"]),
            "created_at": .string(Moment.text(row.integer("created_at") ?? 0)),
            "updated_at": .string(Moment.text(row.integer("updated_at") ?? 0)),
            "self": .string("/v2/metadefs/namespaces/\(name)"), "schema": "/v2/schemas/metadefs/namespace",
        ]
    }

    /// With all that it defines.
    ///
    /// - Parameter type: properties get the names that they have on resources of this type.
    private static func whole(
        _ namespace: Namespace, _ rows: SQLConnection, prefixesFor type: String? = nil
    ) throws -> JSONValue {
        let prefix = try type.flatMap { try Definitions.prefix(on: $0, of: namespace.name, rows) } ?? ""
        let members = try DefinitionKind.all.map { kind in
            JSONMember(kind.list, prefixed(try Definitions.all(kind, of: namespace.name, rows), kind, prefix))
        }
        return view(namespace.row).with(members)
    }

    /// Properties, also those of objects, with the names that they have on a resource.
    private static func prefixed(_ definitions: JSONValue, _ kind: DefinitionKind, _ prefix: String) -> JSONValue {
        func prefixed(_ properties: JSONValue?) -> JSONValue {
            .object((properties?.members ?? []).map { JSONMember(prefix + $0.name, $0.value) })
        }
        guard !prefix.isEmpty else { return definitions }
        if kind.path == DefinitionKind.properties.path { return prefixed(definitions) }
        guard kind.path == DefinitionKind.objects.path else { return definitions }
        return .array(
            (definitions.array ?? []).map { object in
                let required = object["required"]?.array?.compactMap(\.string).map { JSONValue.string(prefix + $0) }
                return object.with(
                    [JSONMember("properties", prefixed(object["properties"]))]
                        + (required.map { [JSONMember("required", .array($0))] } ?? []))
            })
    }

    private func list(_ call: Call) throws -> Reply {
        var wanted = Page.Filter()
        if !(call.caller?.isAdmin ?? false) {
            wanted.add("visibility = 'public' OR owner = ?", [SQLValue(call.caller?.project?.id)])
        }
        if let visibility = call.query("visibility") { wanted.add("visibility = ?", [.text(visibility)]) }
        if let types = call.query("resource_types")?.split(separator: ","), !types.isEmpty {
            let places = types.map { _ in "?" }.joined(separator: ", ")
            wanted.add(
                "name IN (SELECT namespace FROM definition WHERE kind = 'resource_types' AND name IN (\(places)))",
                types.map { .text(String($0)) })
        }
        let page = try Page(call, Self.listing)
        return try images.database.read { rows in
            let found = try page.rows(where: wanted, in: rows)
            let views = try found.map { row in
                let types = try Definitions.all(.resourceTypes, of: row.text("name") ?? "", rows)
                return Self.view(row).with([JSONMember(DefinitionKind.resourceTypes.list, types)])
            }
            let document: JSONValue = ["namespaces": .array(views), "schema": "/v2/schemas/metadefs/namespaces"]
            return Reply(200, document.with(page.paths(next: page.marker(after: found))))
        }
    }

    private func listTypes(_ call: Call) throws -> Reply {
        let used = try images.database.read { rows in
            try rows.rows("SELECT DISTINCT name FROM definition WHERE kind = 'resource_types'").compactMap {
                $0.text("name")
            }
        }
        let names = Set(used).union(Self.resourceTypes).sorted()
        return Reply(200, ["resource_types": .array(names.map { ["name": .string($0)] })])
    }

    // MARK: Changing

    private func create(_ call: Call) throws -> Reply {
        try Self.schema.check(call.body)
        let name = call.body["namespace"]?.string ?? ""
        guard !name.isEmpty, !name.contains("/") else { throw Fault.invalid("A namespace has a name, without /.") }
        return try images.database.write(for: call) { rows in
            do throws(SQLFailure) {
                try rows.run(
                    """
                    INSERT INTO namespace (name, visibility, protected, owner, created_at, updated_at)
                    VALUES (?, 'private', 0, ?, ?, ?)
                    """,
                    [.text(name), SQLValue(call.caller?.project?.id), .integer(images.now()), .integer(images.now())])
            } catch {
                guard error.kind == .unique else { throw error }
                throw Fault.conflict("There is a namespace \(name) already.")
            }
            try set(call.body, of: name, rows)
            let definitions = Definitions(namespaces: self)
            for kind in DefinitionKind.all {
                let list = call.body[kind.list]
                let named = list?.members?.map { $0.value.with([JSONMember("name", .string($0.name))]) }
                for document in named ?? list?.array ?? [] {
                    _ = try definitions.insert(document, kind, in: name, rows)
                }
            }
            let row = try rows.row("SELECT * FROM namespace WHERE name = ?", [.text(name)])
            return Reply(
                201, try row.map { try Self.whole(Namespace(name: name, row: $0), rows) },
                headers: [("Location", "\(call.base)/v2/metadefs/namespaces/\(name)")])
        }
    }

    /// Stores the columns that a document has.
    private func set(_ document: JSONValue, of name: String, _ rows: SQLConnection) throws {
        for column in ["display_name", "description", "visibility", "owner"] {
            guard let value = document[column] else { continue }
            try rows.run("UPDATE namespace SET \(column) = ? WHERE name = ?", [SQLValue(value.string), .text(name)])
        }
        if let isProtected = document["protected"]?.bool {
            try rows.run("UPDATE namespace SET protected = ? WHERE name = ?", [SQLValue(isProtected), .text(name)])
        }
        try rows.run("UPDATE namespace SET updated_at = ? WHERE name = ?", [.integer(images.now()), .text(name)])
    }

    private func change(_ call: Call) throws -> Reply {
        try Self.schema.check(call.body)
        return try images.database.write(for: call) { rows in
            let old = try find(call, rows).name
            let name = call.body["namespace"]?.string ?? old
            guard !name.isEmpty, !name.contains("/") else { throw Fault.invalid("A namespace has a name, without /.") }
            try set(call.body, of: old, rows)
            do throws(SQLFailure) {
                // What it defines goes with it.
                try rows.run("UPDATE namespace SET name = ? WHERE name = ?", [.text(name), .text(old)])
            } catch {
                guard error.kind == .unique else { throw error }
                throw Fault.conflict("There is a namespace \(name) already.")
            }
            return Reply(200, try rows.row("SELECT * FROM namespace WHERE name = ?", [.text(name)]).map(Self.view))
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try images.database.write(for: call) { rows in
            let namespace = try find(call, rows)
            guard !namespace.row.bool("protected") else {
                throw Fault(403, "Metadata definition namespace \(namespace.name) is protected and cannot be deleted.")
            }
            try rows.run("DELETE FROM namespace WHERE name = ?", [.text(namespace.name)])
            return .done
        }
    }
}
