import JSON
import PlatformKit
import SQL

/// The attributes that resources of one kind have.
struct ResourceType: Record {
    static let table = "resource_type"
    static let maxAttributes = 64

    /// `generic`, and the types of what the service collects. They cannot be changed.
    static let builtIn: [ResourceType] = [
        ("generic", ""), ("swift_account", ""),
        ("instance", "display_name flavor_id flavor_name image_ref server_group"),
        ("instance_disk", "instance_id name"), ("instance_network_interface", "instance_id name"),
        ("volume", "display_name volume_type"), ("image", "name container_format disk_format"),
    ].map { (name: String, attributes: String) in
        let schema: JSONValue = ["type": "string", "required": false, "min_length": 0, "max_length": 255]
        return ResourceType(
            id: name, attributes: .object(attributes.split(separator: " ").map { JSONMember(String($0), schema) }))
    }

    let id: String
    var attributes: JSONValue

    var view: JSONValue { ["name": .string(id), "state": "active", "attributes": attributes] }
    var names: [String] { (attributes.members ?? []).map(\.name) }
    /// What queries may name.
    var fields: [String] { Resource.commonFields + names }

    static func require(_ name: String, status: UInt16 = 404, in rows: SQLConnection) throws -> ResourceType {
        guard let type = try builtIn.first(where: { $0.id == name }) ?? find(name, in: rows) else {
            throw Fault.absent("Resource type", name, status: status)
        }
        return type
    }

    static func check(name: String) throws {
        let allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
        guard (1...63).contains(name.utf8.count), name.allSatisfy({ allowed.contains($0) }) else {
            throw Fault.input("a name has 1 to 63 letters, digits, '_' and '-'")
        }
    }

    /// Adds an attribute, or changes the bounds of one or whether it is required.
    mutating func define(_ name: String, _ given: JSONValue) throws {
        try Self.check(name: name)
        guard !Resource.commonFields.contains(name), attributes.has(name) || names.count < Self.maxAttributes else {
            throw Fault.input("\(name) is taken, or the type has \(Self.maxAttributes) attributes")
        }
        _ = try given.requiredString("type")
        let kind = try given.choice("type", ["string", "uuid", "number", "bool", "datetime"])
        guard !attributes.has(name) || attributes.field(name).field("type") == .string(kind) else {
            throw Fault.input("the type of \(name) cannot be changed")
        }
        var schema: JSONValue = ["type": .string(kind), "required": .bool(try given.flag("required", or: true))]
        if kind == "string" {
            schema = schema.merging([
                "min_length": .integer(try given.optionalInteger("min_length", in: 0...255) ?? 0),
                "max_length": .integer(try given.optionalInteger("max_length", in: 0...255) ?? 255),
            ])
        } else if kind == "number" {
            guard ["min", "max"].allSatisfy({ given.field($0) == .null || given.field($0).double != nil }) else {
                throw Fault.input("min and max must be numbers")
            }
            schema = schema.merging(["min": given.field("min"), "max": given.field("max")])
        }
        for (low, high) in [("min", "max"), ("min_length", "max_length")] {
            if let least = schema[low]?.double, let most = schema[high]?.double, least > most {
                throw Fault.input("\(low) of \(name) is greater than \(high)")
            }
        }
        try given.allow((schema.members ?? []).map(\.name))
        attributes = attributes.with([JSONMember(name, schema)])
    }

    /// Checks the attributes of a resource, and returns all of the type's.
    func validated(_ values: JSONValue, now: Int) throws -> JSONValue {
        .object(
            try (attributes.members ?? []).map { attribute in
                let (name, schema, value) = (attribute.name, attribute.value, values.field(attribute.name))
                if value == .null, schema.field("required") == false { return JSONMember(name, .null) }
                func isWithin(_ amount: Double?, _ low: String, _ high: String) -> Bool {
                    guard let amount else { return false }
                    return amount >= schema[low]?.double ?? amount && amount <= schema[high]?.double ?? amount
                }
                let isValid: Bool
                switch schema.field("type").plainText {
                case "string":
                    isValid = isWithin(value.string.map { Double($0.unicodeScalars.count) }, "min_length", "max_length")
                case "number": isValid = isWithin(value.double, "min", "max")
                case "uuid": isValid = UUIDText.isOne(value.plainText)
                case "datetime" where value != .null:
                    return JSONMember(name, Time.view(try Time.parse(value, now: now)))
                default: isValid = value.bool != nil
                }
                guard isValid else { throw Fault.input("\(name) must match \(schema.text)") }
                return JSONMember(name, value)
            })
    }
}

struct ResourceTypeHandlers: Sendable {
    let database: Database
    let world: World

    var routes: [Route] {
        let (read, write) = (Rule.anybody("metric:get_resource_type"), Rule("metric:change_resource_type"))
        return [
            Route("GET", "/v1/resource_type", read) { _ in Reply(200, .array(try all().map(\.view))) },
            Route("GET", "/v1/resource", read) { call in
                Reply(200, .object(try all().map { JSONMember($0.id, .string("\(call.base)/v1/resource/\($0.id)")) }))
            },
            Route("POST", "/v1/resource_type", write, create),
            Route("GET", "/v1/resource_type/{type}", read) { call in
                Reply(200, try database.read { try ResourceType.require(call["type"], in: $0) }.view)
            },
            Route("PATCH", "/v1/resource_type/{type}", write, update),
            Route("DELETE", "/v1/resource_type/{type}", write, delete),
        ]
    }

    private func all() throws -> [ResourceType] {
        try (ResourceType.builtIn + database.read { try ResourceType.all(in: $0) }).sorted { $0.id < $1.id }
    }

    private func changeable(_ call: Call, in rows: SQLConnection) throws -> ResourceType {
        guard !ResourceType.builtIn.contains(where: { $0.id == call["type"] }) else {
            throw Fault.invalid("Resource type \(call["type"]) is built in")
        }
        return try ResourceType.require(call["type"], in: rows)
    }

    private func create(_ call: Call) throws -> Reply {
        try call.body.allow(["name", "attributes"])
        var type = ResourceType(id: try call.body.requiredString("name"), attributes: [:])
        try ResourceType.check(name: type.id)
        for entry in try call.body.given("attributes")?.entries() ?? [] { try type.define(entry.name, entry.value) }
        try database.write { rows in
            guard try !(ResourceType.builtIn + ResourceType.all(in: rows)).contains(where: { $0.id == type.id }) else {
                throw Fault.conflict("Resource type \(type.id) already exists")
            }
            try type.insert(in: rows)
        }
        return call.created(type.view, at: "v1", "resource_type", type.id)
    }

    /// Takes a JSON patch. Existing resources and their history get `options.fill` for a new attribute.
    private func update(_ call: Call) throws -> Reply {
        guard let operations = call.body.array, operations.count <= 2 * ResourceType.maxAttributes else {
            throw Fault.input("expected a JSON patch of at most \(2 * ResourceType.maxAttributes) operations")
        }
        return try database.write { rows in
            var type = try changeable(call, in: rows)
            var fills: JSONValue = [:]
            var removed: [String] = []
            for operation in operations {
                let (path, verb) = (try operation.requiredString("path"), try operation.requiredString("op"))
                let (name, value) = (String(path.dropFirst("/attributes/".count)), operation.field("value"))
                let isNew = !type.attributes.has(name)
                guard path.hasPrefix("/attributes/"), verb == "add" || verb == "remove" && !isNew else {
                    throw Fault.input("only attributes can be added, and existing ones removed")
                }
                guard verb == "add" else {
                    type.attributes = type.attributes.without([name])
                    fills = fills.without([name])
                    removed.append(name)
                    continue
                }
                try type.define(name, value.without(["options"]))
                guard isNew else { continue }
                fills = fills.with([JSONMember(name, .null)])
                guard value.has("options") else { continue }
                let alone = ResourceType(
                    id: type.id, attributes: .object([JSONMember(name, type.attributes.field(name))]))
                fills = fills.merging(
                    try alone.validated(
                        .object([JSONMember(name, value.field("options").field("fill"))]), now: world.time))
            }
            try rewriteResources(of: type, in: rows) { $0.without(removed).merging(fills) }
            try type.update(in: rows)
            return Reply(200, type.view)
        }
    }

    /// Throws if a resource does not meet the type after the change.
    private func rewriteResources(of type: ResourceType, in rows: SQLConnection, _ change: (JSONValue) -> JSONValue)
        throws
    {
        try Scan(table: Resource.table, scopes: [Condition("type", is: type.id)]).run(nil, in: rows) { row in
            var resource = try Resource(row)
            resource.attributes = try type.validated(change(resource.attributes), now: world.time)
            try resource.update(in: rows)
            for revision in try rows.rows("SELECT * FROM revision WHERE resource_id = ?", [row["id"]]) {
                try rows.run(
                    "UPDATE revision SET document = ? WHERE resource_id = ? AND number = ?",
                    [.text(change(revision.document()).text), row["id"], revision["number"]])
            }
            return true
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write { rows in
            let type = try changeable(call, in: rows)
            guard try Resource.count(where: "type = ?", [.text(type.id)], in: rows) == 0 else {
                throw Fault.invalid("Resource type \(type.id) is still in use")
            }
            try type.delete(in: rows)
        }
        return .done
    }
}
