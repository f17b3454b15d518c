import JSON
import PlatformKit

/// Manages a resource that is one item in a collection of another service.
struct RESTResource: Sendable {
    /// How to recognize the item that an interrupted creation has made.
    enum Identity: Sendable {
        /// It is created with the generated name in this field, which gets its real value once the id is recorded.
        case marker(String)
        /// No two items have the same values in these fields.
        case key([String])
    }

    var collection: APICollection
    var identity = Identity.marker("name")
    /// For a service that works asynchronously.
    var status: Condition.Reader?
    /// The property that names the item whose id is part of the path.
    var parent: (property: String, collection: APICollection)?
    /// Properties that `extra` applies in an update.
    var special: Set<String> = []
    /// Changes the body of a creation or update.
    var adjust: @Sendable (Resource, inout JSONValue) throws -> Void = { _, _ in }
    /// Further steps of a creation or update, once the item has settled.
    var extra: ResourceType.Progress = { _ in true }

    func type(_ name: String, _ description: String, _ properties: [Property], attributes: String = "") -> ResourceType
    {
        ResourceType(name, description, properties, attributes: attributes).with { type in
            type.service = collection.service
            (type.create, type.find, type.converge) = ({ try create($0) }, { try find($0) }, { try converge($0) })
            (type.delete, type.show) = ({ try delete($0) }, { try show($0) })
            type.check = { try isSettled($0) || true }
            guard case .key(let fields) = identity else { return }
            let names = properties.filter { $0.name == parent?.property || $0.field.map(fields.contains) == true }
            type.hasNaturalKey = true
            type.claims = { [try $0.key(names.map(\.name))] }
        }
    }

    func show(_ resource: Resource) throws -> JSONValue? {
        let item = try resource.session.show(resource.id, in: collection(of: resource))
        return try item.flatMap { try status?($0).phase == .deleted ? .none : .some($0) }
    }

    /// Throws if the item is gone or has failed.
    func isSettled(_ resource: Resource) throws -> Bool { try isSettled(resource, shownAs: show(resource) ?? .null) }

    /// The same for an item that has been read already.
    func isSettled(_ resource: Resource, shownAs item: JSONValue) throws -> Bool {
        guard item != .null else {
            throw Fault.unhealthy("The \(collection.singular) \(resource.id) does not exist.")
        }
        guard let condition = try status?(item) else { return true }
        guard condition.phase != .failed else {
            let cause = condition.cause.map { ": \($0)" } ?? "."
            throw Fault.unhealthy("The \(collection.singular) went to status \(condition.status)\(cause)")
        }
        return condition.phase == .settled
    }

    func create(_ resource: Resource) throws -> String {
        var body = try body(resource, resource.type.properties)
        if case .marker(let field) = identity { body[given: field] = .string(resource.row.physicalName) }
        if collection.service == "networking" { body[given: "tags"] = .none }
        let item = try send("POST", resource, [], body)
        guard let id = item[collection.singular]?[collection.idField]?.plainText else {
            throw Fault(502, "The service returned no id.")
        }
        return id
    }

    func find(_ resource: Resource) throws -> String? {
        let (session, collection) = (resource.session, try collection(of: resource))
        switch identity {
        case .marker(let field):
            return try session.list(collection, where: [(field, resource.row.physicalName)]).first?["id"]?.string
        case .key(let fields):
            let body = try body(resource, resource.type.properties)
            let given = fields.compactMap { field in body[given: field].map { (name: field, value: $0.plainText) } }
            let items = try session.list(collection, where: given)
            return items.first { item in fields.allSatisfy { body[given: $0] != .none || item[given: $0] == .none } }?[
                "id"]?.string
        }
    }

    func converge(_ resource: Resource) throws -> Bool {
        if status != nil, try !isSettled(resource) { return false }
        let schema = resource.type.properties.filter {
            resource.changed.contains($0.name) && !special.contains($0.name)
        }
        var update: JSONValue = [:]
        if resource.isCreating {
            if case .marker(let field) = identity, resource.data["is_named"] != true {
                let wanted = field == "name" ? resource.name : resource.string(field) ?? ""
                if wanted != resource.row.physicalName { update[given: field] = .string(wanted) }
            }
        } else if !schema.isEmpty {
            let isRollingBack = try resource.context.isRollingBack()
            guard try isRollingBack || hasRecordedFields(schema, of: resource) else { return false }
            let reset = schema.filter { resource[$0.name] == .none }.compactMap { property in
                let value = property.name == "name" ? .string(resource.name) : property.resetValue
                return property.field.flatMap { field in value.map { JSONMember(field, $0) } }
            }
            update = try JSONValue.object(reset).with(body(resource, schema).entries)
            // The old template does not say what the service had chosen.
            for property in schema where isRollingBack && resource[property.name] == .none {
                guard let field = property.field, let value = resource.data["undo"]?[field] else { continue }
                update[given: field] = .some(value)
            }
        }
        if collection.service == "networking", schema.contains(where: { $0.name == "tags" }) {
            try resource.session.send("PUT", collection, [resource.id, "tags"], body: ["tags": resource["tags"] ?? []])
            update[given: "tags"] = .none
        }
        if update != [:] {
            try send(collection.service == "identity" ? "PATCH" : "PUT", resource, [resource.id], update)
        }
        resource.changed.formIntersection(special)
        resource.data[given: "is_named"] = true
        return try (update == [:] || status == nil) && extra(resource)
    }

    /// Notes the present values of the fields that an update is about to change. False until that is stored.
    private func hasRecordedFields(_ schema: [Property], of resource: Resource) throws -> Bool {
        guard resource.data["undo_generation"] != .integer(resource.row.generation) else { return true }
        let fields = Set(schema.compactMap(\.field))
        let present = try show(resource)?.entries.filter { fields.contains($0.name) } ?? []
        resource.data[given: "undo"] = (resource.data["undo"] ?? [:]).with(present)
        resource.data[given: "undo_generation"] = .integer(resource.row.generation)
        return false
    }

    func delete(_ resource: Resource) throws -> Bool {
        if let status {
            guard let item = try show(resource) else { return true }
            guard try status(item).phase != .unready else { return false }
        }
        do { try send("DELETE", resource, [resource.id], .null) } catch let fault as Fault where fault.status == 404 {
            return true
        }
        return status == nil
    }

    private func collection(of resource: Resource) throws -> APICollection {
        guard let parent else { return collection }
        let id = try resource.data["parent"]?.string ?? resource.reference(parent.property, in: parent.collection) ?? ""
        resource.data[given: "parent"] = .string(id)
        var nested = collection
        nested.path = collection.path.map { $0 == "{parent}" ? id : $0 }
        return nested
    }

    private func body(_ resource: Resource, _ schema: [Property]) throws -> JSONValue {
        var body = try Property.apiBody(resource.properties, schema, resource.session)
        body = body.with(body["value_specs"]?.entries ?? [])
        body[given: "value_specs"] = .none
        try adjust(resource, &body)
        return body
    }

    @discardableResult
    private func send(_ method: String, _ resource: Resource, _ path: [String], _ fields: JSONValue) throws -> JSONValue
    {
        let body = fields == .null ? fields : JSONValue(pairs: [(collection.singular, fields)])
        return try resource.session.send(method, collection(of: resource), path, body: body)
    }
}
