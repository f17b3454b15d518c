import PlatformKit
import SQL
import ServiceAPI

/// Replaces inventories and allocations in one transaction.
struct ReshapeRequest: Document {
    @Field(.hasMembers) var inventories: OrderedMap<ProviderInventories>
    @Field var allocations: OrderedMap<ClaimRequest>
}

/// What consumers hold: allocations, the reshaper, and usages by project.
struct AllocationHandlers {
    let database: Database
    let world: World

    func show(_ call: Call) throws -> FullResponse<ConsumerAllocationsView> {
        let (view, time) = try database.read { rows -> (ConsumerAllocationsView, Int?) in
            var view = ConsumerAllocationsView()
            guard let consumer = try Consumer.of(call, in: rows) else { return (view, nil) }
            for (id, resources) in try Allocations.held(by: consumer.id, in: rows) {
                view.allocations[id] = try ConsumerAllocationsView.Share {
                    $0.resources = resources
                    $0.generation = try Provider.find(id, in: rows)?.generation ?? 0
                }
            }
            view.projectID = consumer.projectID
            view.userID = consumer.userID
            view.consumerGeneration = consumer.generation
            view.consumerType = consumer.type
            return (view, consumer.updatedAt)
        }
        return call.response(view, modified: time)
    }

    func listOnProvider(_ call: Call) throws -> FullResponse<ProviderAllocationsView> {
        let (view, time) = try database.read { rows in
            let provider = try Provider.of(call, in: rows)
            var view = ProviderAllocationsView { $0.generation = provider.generation }
            for (id, resources) in try Allocations.held(on: provider.id, in: rows) {
                view.allocations[id] = try ProviderAllocationsView.Share {
                    $0.resources = resources
                    $0.consumerGeneration = try Consumer.find(id, in: rows)?.generation ?? 0
                }
            }
            return (view, provider.updatedAt)
        }
        return call.response(view, modified: time)
    }

    func replace(_ call: Call, _ request: ClaimRequest) throws -> NoContent {
        let claim = try Claim(request, for: call.pathID("consumer"))
        guard call.has(28) || !claim.amounts.isEmpty else { throw InvalidField("'allocations' must not be empty.") }
        try database.write(locking: []) { try Claim.apply([claim], at: world.seconds, in: $0) }
        return .done
    }

    func replaceMany(_ call: Call, _ requests: OrderedMap<ClaimRequest>) throws -> NoContent {
        let claims = try claims(requests)
        guard !claims.isEmpty else { throw InvalidField("It does not have enough properties.") }
        try database.write(locking: []) { try Claim.apply(claims, at: world.seconds, in: $0) }
        return .done
    }

    func delete(_ call: Call) throws -> NoContent {
        try database.write(locking: []) { rows in
            guard let consumer = try Consumer.of(call, in: rows) else {
                throw Fault(404, "No allocations for consumer '\(call["consumer"].prefix(100))'.")
            }
            // As in Placement, this makes no client's copy of a provider outdated.
            try Claim.apply([Claim(consumer: consumer.id)], advancesGenerations: false, at: world.seconds, in: rows)
        }
        return .done
    }

    func reshape(_ call: Call, _ request: ReshapeRequest) throws -> NoContent {
        let claims = try claims(request.allocations)
        try database.write { rows in
            var claimed = Set(claims.flatMap(\.amounts.keys))
            for claim in claims { claimed.formUnion(try Allocations.held(by: claim.consumer, in: rows).keys) }
            var changed: [ProviderID: Provider] = [:]
            for (id, inventories) in request.inventories.entries {
                guard var provider = try Provider.find(ProviderID(id).canonicalUUID(), in: rows) else {
                    throw Fault.invalid("Resource provider \(id) in inventories not found.")
                        .coded("resource_provider.not_found")
                }
                try provider.replaceInventories(inventories, in: rows)
                // Placement reshapes in up to three steps, each with a generation. `Claim.apply` adds the last.
                provider.generation += (provider.inventories.isEmpty ? 0 : 1) + (claimed.contains(provider.id) ? 1 : 0)
                changed[provider.id] = provider
            }
            try Claim.apply(claims, changed: changed, at: world.seconds, in: rows)
        }
        return .done
    }

    func projectUsages(_ call: Call, _ query: AllocationSumsQuery) throws -> AllocationSumsView {
        var filter = Page.Filter("project_id = ?", [.text(query.projectID)])
        if let user = query.userID { filter.add("user_id = ?", [.text(user)]) }
        if let type = query.consumerType, type != "all" {
            guard type == Consumer.unknownType || PlacementLimits.isWellFormed(type) else {
                throw Fault.invalid("Invalid query string parameters: consumer_type must match [A-Z0-9_]+.")
            }
            filter.add("type = ?", [.text(type)])
        }
        let sums = try database.read { rows in
            try rows.rows(
                """
                SELECT type, resource_class AS name, sum(used) AS n FROM allocation JOIN consumer ON id = consumer_id
                WHERE \(filter.sql) GROUP BY type, resource_class
                UNION ALL SELECT type, 'consumer_count', count(*) FROM consumer WHERE \(filter.sql) GROUP BY type
                """, filter.values + filter.values)
        }
        var usages: [String: ResourceAmounts] = [:]
        for row in sums {
            let type = try query.consumerType ?? row.requiredText("type")
            usages[type, default: [:]][try row.requiredText("name"), default: 0] += Int(row.integer("n") ?? 0)
        }
        return AllocationSumsView { $0.usages = usages }
    }

    private func claims(_ requests: OrderedMap<ClaimRequest>) throws -> [Claim] {
        let claims = try requests.entries.map { try Claim($0.value, for: ConsumerID($0.name)) }
        guard Set(claims.map(\.consumer)).count == claims.count else { throw InvalidField("It has a consumer twice.") }
        return claims
    }
}
