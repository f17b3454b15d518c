import JSON
import PlatformKit
import SQL

/// The five operations that every resource has, and its tags.
struct ResourceRoutes: Sendable {
    /// The resource that others are nested in: `{parent}` in their path.
    struct Parent: Sendable {
        let type: any Resource.Type
        let attribute: String
    }

    let context: Context
    let type: any Resource.Type
    let path: String
    var parent: Parent?
    /// Whether members of a project may not change it.
    var isAdminOnly = false
    /// The key of the resource in requests and responses, if it is not its kind's.
    var member: String?

    private static let maxBulkCount = 1000

    var all: [Route] { [list, create, show, update, delete] }

    var list: Route {
        Route("GET", path, .reader("get_\(type.kind.table)")) { call in
            if type.kind === SecurityGroups.kind || type.kind === SecurityGroupRules.kind {
                try SecurityGroups.ensureDefault(for: call, context)
            }
            return try context.read(call) { tx in
                let within: Condition? = try parent.map {
                    ("\($0.attribute) = ?", [.text(try tx.visible($0.type, call["parent"]).id)])
                }
                return Reply(200, try Listing(type: type, call: call, tx: tx).response(within: within))
            }
        }
    }

    var show: Route {
        Route("GET", path + "/{id}", .reader("get_\(type.kind.table)")) { call in
            try context.read(call) { try reply(200, try find(call, $0), $0, fields: call.values("fields")) }
        }
    }

    var create: Route {
        Route("POST", path, rule("create")) { call in
            let bulk = call.body[type.kind.collection]?.array
            guard bulk.map({ (1...Self.maxBulkCount).contains($0.count) }) ?? true else {
                throw Fault.invalidInput("a request creates 1 to \(Self.maxBulkCount) resources")
            }
            let network = call.body[type.kind.member]?["network_id"]?.string.map(Lock.network)
            let project = (call.caller?.project?.id).map(Lock.project)
            return try context.write(call, expecting: [network, project].compactMap { $0 }) { tx in
                var preset: [String: JSONValue] = [:]
                if let parent {
                    let owner = try tx.owned(parent.type, call["parent"])
                    preset = [parent.attribute: owner["id"], "project_id": owner["project_id"]]
                }
                guard let bulk else {
                    return try reply(201, tx.create(type, call.body[type.kind.member] ?? .null, preset: preset), tx)
                }
                let created = try bulk.enumerated().map { done, body in
                    guard tx.workload.total <= Workload.bulkLimit else {
                        throw Fault.invalidInput(
                            "the request is too much work at once; create fewer than \(done) of these at a time")
                    }
                    return try tx.create(type, body[type.kind.member] ?? body, preset: preset)
                }
                return Reply(201, [type.kind.collection: .array(try created.map { try tx.view(type, $0) })])
            }
        }
    }

    var update: Route {
        change("PUT", "", "update") { entity, call, tx in
            try reply(200, tx.update(type, entity, call.body[member ?? type.kind.member] ?? .null), tx)
        }
    }

    var delete: Route {
        change("DELETE", "", "delete") { entity, _, tx in
            try tx.delete(type, entity)
            return .done
        }
    }

    /// A route that changes one resource of the caller's.
    func change(
        _ method: String, _ suffix: String, _ verb: String,
        _ body: @escaping @Sendable (Entity, Call, Transaction) throws -> Reply
    ) -> Route {
        Route(method, path + "/{id}" + suffix, rule(verb)) { call in
            try context.write(call) { tx in
                try type.lock(call["id"], tx)
                let entity = try find(call, tx)
                guard try verb == "delete" ? type.mayDelete(entity, tx) : tx.owns(entity) else {
                    throw Fault.notAuthorized("\(verb)_\(type.kind.table)")
                }
                try Self.checkRevision(of: entity, call)
                return try body(entity, call, tx)
            }
        }
    }

    /// `PUT …/{id}/name`, which responds with the changed resource.
    func action(_ name: String, _ body: @escaping @Sendable (Entity, JSONValue, Transaction) throws -> Void) -> Route {
        change("PUT", "/" + name, name) { entity, call, tx in
            try body(entity, call.body, tx)
            return try reply(200, tx.get(type, entity.id), tx)
        }
    }

    /// A route that reads from one resource that the caller sees.
    func read(_ suffix: String, _ body: @escaping @Sendable (Entity, Call, Transaction) throws -> Reply) -> Route {
        Route("GET", path + "/{id}" + suffix, .reader("get_\(type.kind.table)")) { call in
            try context.read(call) { try body(try find(call, $0), call, $0) }
        }
    }

    var tags: [Route] {
        @Sendable func store(_ tags: [JSONValue], _ entity: Entity, _ tx: Transaction) throws -> JSONValue {
            let checked = try ValueType.list(.name, maxCount: 50).convert(.array(tags), of: "tags")
            let unique = JSONValue(Set(checked.array?.compactMap(\.string) ?? []).sorted())
            try tx.set(type, entity, ["tags": unique])
            return ["tags": unique]
        }
        @Sendable func requested(_ call: Call) throws -> [JSONValue] {
            guard let tags = call.body["tags"]?.array else { throw Fault.invalidInput("'tags' must be a list") }
            return tags
        }
        @Sendable func requireTag(_ entity: Entity, _ call: Call) throws {
            guard !entity.texts("tags").contains(call["tag"]) else { return }
            throw Fault.named(404, "TagNotFound", "Tag \(call["tag"].prefix(255)) could not be found.")
        }
        return [
            read("/tags") { entity, _, _ in Reply(200, ["tags": entity["tags"]]) },
            read("/tags/{tag}") { entity, call, _ in
                try requireTag(entity, call)
                return .done
            },
            change("PUT", "/tags", "update_tags") { Reply(200, try store(requested($1), $0, $2)) },
            change("POST", "/tags", "create_tags") { Reply(200, try store($0.list("tags") + requested($1), $0, $2)) },
            change("PUT", "/tags/{tag}", "update_tags") { entity, call, tx in
                _ = try store(
                    entity.list("tags").filter { $0.string != call["tag"] } + [.string(call["tag"])], entity, tx)
                return Reply(201)
            },
            change("DELETE", "/tags", "delete_tags") { entity, _, tx in
                _ = try store([], entity, tx)
                return .done
            },
            change("DELETE", "/tags/{tag}", "delete_tags") { entity, call, tx in
                try requireTag(entity, call)
                _ = try store(entity.list("tags").filter { $0.string != call["tag"] }, entity, tx)
                return .done
            },
        ]
    }

    private func rule(_ verb: String) -> Rule {
        let action = "\(verb)_\(type.kind.table)"
        guard isAdminOnly else { return .member(action) }
        var rule = Rule(action)
        // As in Neutron, bad values and a resource that the caller cannot see are reported before the missing role.
        rule.beforeRefusal = { call in
            for value in call.body[member ?? type.kind.member]?.members ?? [] {
                _ = try type.kind[value.name]?.type.convert(value.value, of: value.name)
            }
            if verb == "update" { try context.read(call) { tx in _ = try find(call, tx) } }
        }
        return rule
    }

    private func find(_ call: Call, _ tx: Transaction) throws -> Entity {
        let owner = try parent.map { try tx.visible($0.type, call["parent"]) }
        let entity = try tx.visible(type, call["id"])
        if let parent, entity.text(parent.attribute) != owner?.id { throw type.kind.notFound(entity.id) }
        return entity
    }

    private func reply(_ status: UInt16, _ entity: Entity, _ tx: Transaction, fields: [String] = []) throws -> Reply {
        Reply(status, [member ?? type.kind.member: try tx.view(type, entity, fields: fields)])
    }

    private static func checkRevision(of entity: Entity, _ call: Call) throws {
        guard let header = call.header("if-match") else { return }
        let parts = header.filter { $0 != "\"" }.split(separator: "=")
        guard parts.count == 2, parts[0] == "revision_number", let revision = Int(parts[1]) else {
            throw Fault.badRequest("If-Match must be revision_number=N.")
        }
        guard revision == entity.number("revision_number") else {
            throw Fault.named(
                412, "RevisionNumberConstraintFailed",
                "Constrained to \(revision), but current revision is \(entity.number("revision_number"))")
        }
    }
}

extension Rule {
    /// Those who may look at a project, and readers of the whole cloud.
    static func reader(_ action: String) -> Rule {
        Rule(action) { caller, _ in
            caller.mayRead || caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
        }
    }

    /// Administrators, and readers of the whole cloud.
    static func auditor(_ action: String) -> Rule { Rule(action) { caller, _ in caller.mayRead } }
}
