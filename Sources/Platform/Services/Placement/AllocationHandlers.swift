import JSON
import PlatformKit
import SQL

/// What consumers hold: allocations, the reshaper, and usages by project.
struct AllocationHandlers {
    let database: Database
    let world: World

    func show(_ call: Call) throws -> Reply {
        try database.read { rows in
            guard let consumer = try Consumer.find(call["consumer"].lowercased(), in: rows) else {
                return Reply(200, ["allocations": [:]])
            }
            let amounts = try Amounts(by: "provider_id", where: "consumer_id", is: consumer.id, in: rows)
            let members = try amounts.map { id, resources in
                let generation = try Provider.find(id, in: rows)?.generation ?? 0
                return JSONMember(id, view(resources).adding("generation", .integer(generation)))
            }
            let body = JSONValue.object([JSONMember("allocations", .object(members))])
                .adding("project_id", .string(consumer.projectID), if: call.has(12))
                .adding("user_id", .string(consumer.userID), if: call.has(12))
                .adding("consumer_generation", .integer(consumer.generation), if: call.has(28))
                .adding("consumer_type", .string(consumer.type), if: call.has(38))
            return call.has(15) ? Reply(200, body).modified(at: consumer.updatedAt) : Reply(200, body)
        }
    }

    func listOnProvider(_ call: Call) throws -> Reply {
        try database.read { rows in
            let provider = try Provider.of(call, in: rows)
            let amounts = try Amounts(by: "consumer_id", where: "provider_id", is: provider.id, in: rows)
            let members = try amounts.map { id, resources in
                let generation = try Consumer.find(id, in: rows)?.generation ?? 0
                return JSONMember(
                    id, view(resources).adding("consumer_generation", .integer(generation), if: call.has(28)))
            }
            return provider.reply(["allocations": .object(members)], to: call)
        }
    }

    func replace(_ call: Call) throws -> Reply {
        let claim = try Claim(consumer: call["consumer"], Input(call.body), call, allowEmpty: call.has(28))
        try database.write(locking: []) { try Claim.apply([claim], at: world.seconds, in: $0) }
        return .done
    }

    func replaceMany(_ call: Call) throws -> Reply {
        let claims = try claims(Input(call.body), call, allowEmpty: false)
        try database.write(locking: []) { try Claim.apply(claims, at: world.seconds, in: $0) }
        return .done
    }

    func delete(_ call: Call) throws -> Reply {
        try database.write(locking: []) { rows in
            guard let consumer = try Consumer.find(call["consumer"].lowercased(), in: rows) else {
                throw Fault(404, "No allocations for consumer '\(call["consumer"].prefix(100))'.")
            }
            // As in Placement, this makes no client's copy of a provider outdated.
            try Claim.apply([Claim(consumer: consumer.id)], advancesGenerations: false, at: world.seconds, in: rows)
        }
        return .done
    }

    /// Replaces inventories and allocations in one transaction.
    func reshape(_ call: Call) throws -> Reply {
        let body = try Input(call.body).allowing(["inventories", "allocations"])
        let claims = try claims(body.required("allocations"), call, allowEmpty: true)
        try database.write { rows in
            var claimed = Set(claims.flatMap(\.amounts.keys))
            for claim in claims {
                claimed.formUnion(
                    try Amounts(by: "provider_id", where: "consumer_id", is: claim.consumer, in: rows).keys)
            }
            var changed: [String: Provider] = [:]
            for (id, inventories) in try body.required("inventories").members(allowEmpty: false) {
                guard var provider = try Provider.find(Input.uuid(id), in: rows) else {
                    throw Fault.invalid("Resource provider \(id) in inventories not found.")
                        .coded("resource_provider.not_found")
                }
                try InventoryHandlers.replace(&provider, with: inventories, call, rows)
                // Placement reshapes in up to three steps, each with a generation. `Claim.apply` adds the last.
                provider.generation += (provider.inventories.isEmpty ? 0 : 1) + (claimed.contains(provider.id) ? 1 : 0)
                changed[provider.id] = provider
            }
            try Claim.apply(claims, changed: changed, at: world.seconds, in: rows)
        }
        return .done
    }

    func projectUsages(_ call: Call) throws -> Reply {
        try call.allowQuery(["project_id": 0, "user_id": 0, "consumer_type": 38])
        guard let project = call.query("project_id"), !project.isEmpty else {
            throw Fault.invalid("Invalid query string parameters: 'project_id' is a required property.")
        }
        for (name, value) in call.query where !(1...255).contains(value.unicodeScalars.count) {
            throw Fault.invalid("Invalid query string parameters: '\(name)' must have 1 to 255 characters.")
        }
        var (condition, values) = ("project_id = ?", [SQLValue.text(project)])
        if let user = call.query("user_id") {
            (condition, values) = (condition + " AND user_id = ?", values + [.text(user)])
        }
        let type = call.has(38) ? call.query("consumer_type") : "all"
        if let type, type != "all" {
            guard type == Consumer.unknownType || NameKind.isWellFormed(type) else {
                throw Fault.invalid("Invalid query string parameters: consumer_type must match [A-Z0-9_]+.")
            }
            (condition, values) = (condition + " AND type = ?", values + [.text(type)])
        }
        let sums = try database.read { rows in
            try rows.rows(
                """
                SELECT type, resource_class AS name, sum(used) AS n FROM allocation JOIN consumer ON id = consumer_id
                WHERE \(condition) GROUP BY type, resource_class
                UNION ALL SELECT type, 'consumer_count', count(*) FROM consumer WHERE \(condition) GROUP BY type
                """, values + values)
        }
        var usages = Amounts()
        for row in sums where call.has(38) || row.text("name") != "consumer_count" {
            let group = type ?? row.text("type") ?? ""
            usages[group, default: [:]][row.text("name") ?? "", default: 0] += Int(row.integer("n") ?? 0)
        }
        let byType = JSONValue(usages) { amounts in JSONValue(amounts) { .integer($0) } }
        return Reply(200, ["usages": call.has(38) ? byType : byType["all"] ?? [:]])
    }

    private func claims(_ input: Input, _ call: Call, allowEmpty: Bool) throws -> [Claim] {
        let members = try input.members(allowEmpty: allowEmpty)
        let claims = try members.map { try Claim(consumer: $0.name, $0.value, call, allowEmpty: true) }
        guard Set(claims.map(\.consumer)).count == claims.count else { throw input.invalid("It has a consumer twice") }
        return claims
    }

    private func view(_ resources: [String: Int]) -> JSONValue { ["resources": JSONValue(resources) { .integer($0) }] }
}
