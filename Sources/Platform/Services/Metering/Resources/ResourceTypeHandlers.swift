import JSON
import PlatformKit
import SQL

/// Resource types.
struct ResourceTypeHandlers: Sendable {
    let database: Database
    let world: World

    var routes: [Route] {
        let read = Rule.anybody("metric:get_resource_type")
        let write = Rule("metric:change_resource_type")
        return [
            Route(.get, "/v1/resource_type", read, run: list),
            Route(.get, "/v1/resource", read, run: listURLs),
            Route(.post, "/v1/resource_type", write, 201, run: create),
            Route(.get, "/v1/resource_type/{type}", read, run: show),
            Route(.patch, "/v1/resource_type/{type}", write, run: update),
            Route(.delete, "/v1/resource_type/{type}", write, run: delete),
        ]
    }

    private func list(_ call: Call) throws -> [ResourceTypeView] {
        let types = try ResourceType.builtIn + database.read { try ResourceType.all(in: $0) }
        return types.sorted { $0.id < $1.id }.map { ResourceTypeView($0) }
    }

    private func listURLs(_ call: Call) throws -> OrderedMap<String> {
        OrderedMap(try list(call).map { ($0.name, "\(call.base)/v1/resource/\($0.name)") })
    }

    private func show(_ call: Call) throws -> ResourceTypeView {
        ResourceTypeView(try database.read { try ResourceType.require(call["type"], in: $0) })
    }

    private func changeable(_ call: Call, in rows: SQLConnection) throws -> ResourceType {
        guard !ResourceType.builtIn.contains(where: { $0.id == call["type"] }) else {
            throw Fault.invalid("Resource type \(call["type"]) is built in")
        }
        return try ResourceType.require(call["type"], in: rows)
    }

    private func create(_ call: Call, _ request: CreateResourceTypeRequest) throws -> FullResponse<ResourceTypeView> {
        var type = ResourceType(id: request.name, attributes: OrderedMap())
        for (name, rule) in request.attributes.entries { try type.define(name, rule) }
        try database.write { rows in
            guard try !(ResourceType.builtIn + ResourceType.all(in: rows)).contains(where: { $0.id == type.id }) else {
                throw Fault.conflict("Resource type \(type.id) already exists")
            }
            try type.insert(in: rows)
        }
        return FullResponse(ResourceTypeView(type), headers: [call.location("v1", "resource_type", type.id)])
    }

    private func update(_ call: Call, _ request: Deferred<[AttributePatch]>) throws -> ResourceTypeView {
        try database.write { rows in
            var type = try changeable(call, in: rows)
            let operations = try request.decode()
            guard operations.count <= 2 * ResourceType.maxAttributes else {
                throw Fault.input("expected a JSON patch of at most \(2 * ResourceType.maxAttributes) operations")
            }
            var changes: [(name: String, value: AttributeValue?)] = []
            for operation in operations {
                let name = operation.name
                let isNew = type.attributes[name] == nil
                guard let addition = operation.addition else {
                    guard !isNew else { throw Fault.input("only existing attributes can be removed") }
                    type.attributes[name] = nil
                    changes.append((name, nil))
                    continue
                }
                try type.define(name, addition.rule)
                if isNew { changes.append((name, try fill(name, addition))) }
            }
            try rewriteResources(of: type, in: rows) { attributes in
                for (name, value) in changes { attributes[name] = value }
            }
            try type.update(in: rows)
            return ResourceTypeView(type)
        }
    }

    /// Without options it is null, which a required attribute allows only while the type has no resources.
    private func fill(_ name: String, _ addition: AttributePatch.Addition) throws -> AttributeValue {
        guard addition.$options.isGiven else { return .null }
        return try addition.rule.validated(addition.options?.first?.fill, named: name, now: world.time)
    }

    /// Throws if a resource does not meet the type after the change.
    private func rewriteResources(of type: ResourceType, in rows: SQLConnection, _ change: (inout Attributes) -> Void)
        throws
    {
        try Scan(table: Resource.table, scopes: [Page.Filter("type", is: type.id)]).run(nil, in: rows) { row in
            var resource = try Resource(row)
            change(&resource.attributes)
            resource.attributes = try type.validated(resource.attributes, now: world.time)
            try resource.update(in: rows)
            for revision in try rows.rows("SELECT * FROM revision WHERE resource_id = ?", [resource.id.sql]) {
                var view = try revision.document(as: ResourceView.self)
                change(&view.attributes)
                try rows.run(
                    "UPDATE revision SET document = ? WHERE resource_id = ? AND number = ?",
                    [.text(view.storedText), resource.id.sql, revision["number"]])
            }
            return true
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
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
