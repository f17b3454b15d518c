import JSON
import PlatformKit
import SQL

extension ResourceType {
    /// A template from the stack's files as a type. Its parameters are the properties, and its outputs the attributes.
    static func provider(named file: String, _ template: Template?) -> ResourceType {
        let json = template?.json ?? .null
        return ResourceType(file, template?.description ?? "", (template?.parameters ?? []).map(Property.init))
            .owningStack { resource, _ in Definition(template: json, given: resource.properties) }
            .with { type in
                type.isProvider = true
                type.attributes = template?.outputs.map(\.name) ?? []
                type.sample = { desired, _ in (Definition(template: json, given: desired.properties), 1) }
                type.forwardsAttribute = { $0.hasPrefix("resource.") }
                type.attribute = { resource, name, path in
                    guard name != "show" else { return .none }
                    return try resource.memberAttribute(name, path) ?? resource.output(name)?.following(path) ?? .null
                }
                type.reference = { try $0.output("OS::stack_id") ?? .string($0.id) }
            }
    }

    static let stack: ResourceType = {
        @Sendable func define(_ properties: JSONValue) throws -> Definition {
            Definition(
                template: try YAML.document(properties["template"] ?? .null, named: "template"),
                given: properties["parameters"] ?? [:])
        }
        let properties: [Property] = [
            Property("template", .any).required.updatable, .map("parameters").or([:]).updatable.secret,
            .integer("timeout").within(1...525_600).updatable,
            .map("context", [.string("region_name").oneOf("RegionOne")]).updatable,
        ]
        return ResourceType(
            "OS::Heat::Stack", "A nested stack from a template that is given as text.", properties,
            attributes: "stack_name outputs"
        )
        .owningStack { resource, _ in try define(resource.properties) }
        .with { type in
            type.sample = { desired, _ in
                desired.properties["template"]?.hasUnknown == true || desired.properties["parameters"] == .unknown
                    ? nil : (try define(desired.properties), 1)
            }
            type.attribute = { resource, name, path in
                guard let scope = try resource.nestedScope(), name != "show" else { return .none }
                if name == "stack_name" { return .string(scope.context.stack.name) }
                return JSONValue(
                    pairs: try scope.template.outputs.map { ($0.name, try resource.output($0.name) ?? .null) }
                ).following(path) ?? .null
            }
        }
    }()

    /// Makes every action on the resource the same action on a nested stack, whose id is the resource's.
    func owningStack(_ define: @escaping @Sendable (Resource, Definition?) throws -> Definition) -> ResourceType {
        with { type in
            type.define = define
            type.converge = { resource in
                try resource.drive { child in
                    let (store, id) = (resource.context.store, child.id)
                    let isLastGood = try resource.context.isRollingBack()
                    let old = try store.database.read { rows -> Definition? in
                        try child.generation == 0 ? nil : store.definition(of: id, isLastGood: isLastGood, in: rows)
                    }
                    let scope = try resource.context.nestedScope(
                        define(resource, old), for: Desired(resource), stack: child)
                    let plan = try scope.context.secrets.guarding { try Plan(scope) }
                    return {
                        try store.begin(
                            $0.generation == 0 ? .create : .update, on: &$0, with: scope, plan: plan,
                            cleanup: .deferred, in: $1)
                    }
                }
            }
            let forward: Progress = { resource in
                let store = resource.context.store
                guard try store.database.read({ try Stack.find(resource.id, in: $0) }) != nil else { return true }
                return try resource.drive { _ in
                    { child, rows in
                        if resource.row.action == .delete, resource.row.deletionPolicy == .retain {
                            try rows.run(
                                "UPDATE resource SET deletion_policy = 'Retain' WHERE stack_id = ?", [.text(child.id)])
                        }
                        // What a failed update has left still waits for an update that succeeds.
                        let isDeferred = resource.row.action != .delete && child.cleanup != nil
                        try store.begin(
                            resource.row.action, on: &child, cleanup: isDeferred ? .deferred : nil, in: rows)
                    }
                }
            }
            (type.delete, type.check, type.pause) = (forward, forward, { resource, _ in try forward(resource) })
        }
    }
}

extension Resource {
    /// Starts an operation on the nested stack, once for each of the parent's, and returns whether it has completed.
    /// `prepare` returns what starts it in a transaction.
    fileprivate func drive(_ prepare: (Stack) throws -> (inout Stack, SQLConnection) throws -> Void) throws -> Bool {
        let (parent, database) = (context.stack, context.store.database)
        let stored = try database.read { try Stack.find(id, in: $0) }
        if let stored, stored.parentGeneration >= parent.generation {
            guard stored.status != .failed else { throw Fault.conflict(stored.reason) }
            awaitsCleanup = stored.cleanup != nil
            return stored.status == .complete
        }
        if stored?.deletedAt != nil { return true }
        let child = stored ?? parent.child(id: id, name: row.physicalName, resource: row.name, at: context.store.now)
        let start = try prepare(child)
        let timeout = (type.name == ResourceType.stack.name ? integer("timeout") : nil) ?? parent.timeoutMinutes
        try session.write { rows in
            var child = try Stack.find(id, in: rows) ?? child
            guard child.parentGeneration < parent.generation else { return }
            (child.parentGeneration, child.timeoutMinutes) = (parent.generation, timeout)
            try start(&child, rows)
        }
        session.engine.wake(id)
        return false
    }

    /// An output of the nested stack, if it has one of that name.
    func output(_ name: String) throws -> JSONValue? {
        guard let scope = try nestedScope(), let output = scope.template.outputs.first(where: { $0.name == name })
        else { return .none }
        return try at("Error in \(row.name) output \(name)") {
            try scope.context.secrets.guarding { try scope.output(output) }
        }
    }

    /// `resource.NAME` is the id of a resource of the nested stack, and `resource.NAME.ATTRIBUTE` its attribute.
    func memberAttribute(_ name: String, _ path: [JSONValue]) throws -> JSONValue? {
        let parts = name.pieces(separatedBy: ".")
        guard parts.count > 1, parts[0] == "resource", let scope = try nestedScope() else { return .none }
        let rest = (parts.count > 2 ? [JSONValue.string(parts[2...].joined(separator: "."))] : []) + path
        return try rest.isEmpty
            ? scope.reference(.string(parts[1])) : scope.attribute(.array([.string(parts[1])] + rest))
    }
}
