import PlatformKit
import SQL
import ServiceAPI

/// Something that holds resources, such as a server. It exists as long as it has allocations.
struct Consumer: Record {
    static let table = "consumer"
    /// The type of consumers that clients before microversion 1.38 have created.
    static let unknownType = "unknown"

    let id: ConsumerID
    var projectID, userID, type: String
    var generation, updatedAt: Int

    /// The consumer in a request's path.
    static func of(_ call: Call, in rows: SQLConnection) throws -> Consumer? {
        try find(ConsumerID(call["consumer"].lowercased()), in: rows)
    }
}

/// What one consumer holds.
typealias Amounts = [ProviderID: ResourceAmounts]

/// Replaces all allocations of one consumer. What its request leaves out stays as it is.
struct Claim {
    let consumer: ConsumerID
    var amounts = Amounts()
    var request = ClaimRequest()
}

extension Claim {
    init(_ request: ClaimRequest, for consumer: ConsumerID) throws {
        self.init(consumer: try consumer.canonicalUUID(), request: request)
        for (provider, share) in request.plan.allocations {
            amounts[try provider.canonicalUUID(), default: [:]].merge(share.resources) { $1 }
        }
    }

    /// Applies claims together, so that what one gives up is free for another. It locks their consumers and then
    /// their providers, which makes the capacity check exact, also across nodes.
    ///
    /// - Parameters:
    ///   - claims: what each consumer is to hold.
    ///   - changed: providers with unsaved inventories, which the claims must meet in full.
    ///   - advancesGenerations: whether the providers get a new generation.
    ///   - now: seconds since 1970.
    ///   - rows: the transaction.
    static func apply(
        _ claims: [Claim], changed: [ProviderID: Provider] = [:], advancesGenerations: Bool = true, at now: Int,
        in rows: SQLConnection
    ) throws {
        try lock(claims, in: rows)
        var providers = changed
        var usedBefore = changed.mapValues { _ in [String: Int]() }
        func add(_ amounts: Amounts, sign: Int) throws {
            for (id, resources) in amounts {
                guard var provider = try providers[id] ?? Provider.find(id, in: rows) else {
                    throw Fault.invalid("Unable to allocate on resource provider '\(id)' that does not exist.").with(
                        PlacementFault.noRoom)
                }
                usedBefore[id] = usedBefore[id] ?? provider.used
                for (name, amount) in resources {
                    let sum = provider.used[name, default: 0] + sign * amount
                    provider.used[name] = sum == 0 ? nil : sum
                }
                providers[id] = provider
            }
        }
        var held: Set<[String]> = []
        for claim in claims {
            let old = try Allocations.held(by: claim.consumer, in: rows)
            for (id, resources) in old where changed[id] == nil {
                held.formUnion(resources.map { [id.text, $0.key, "\($0.value)"] })
            }
            try add(old, sign: -1)
            try add(claim.amounts, sign: 1)
            try NameKind.resourceClass.check(claim.amounts.values.flatMap(\.keys), in: rows)
            try claim.save(at: now, in: rows)
        }
        for (id, resources) in claims.flatMap(\.amounts) {
            for (name, amount) in resources {
                let prefix = "Unable to allocate inventory: \(amount) \(name) on resource provider '\(id)'"
                guard let inventory = providers[id]?.bounds[name], let used = providers[id]?.used[name] else {
                    throw Fault.conflict("\(prefix) has no inventory.").with(PlacementFault.noRoom)
                }
                // What is held already may change hands even if the inventory has shrunk: this is how a host is drained.
                guard inventory.allows(amount) || held.contains([id.text, name, "\(amount)"]) else {
                    throw Fault.conflict("\(prefix) would violate inventory constraints.").with(PlacementFault.noRoom)
                }
                guard used <= max(inventory.capacity, usedBefore[id]?[name] ?? 0) else {
                    throw Fault.conflict("\(prefix) would exceed the capacity.").with(PlacementFault.noRoom)
                }
            }
        }
        for var provider in providers.values {
            try provider.checkInventoriesCoverAllocations()
            if advancesGenerations { provider.generation += 1 }
            try provider.save(at: now, in: rows)
        }
    }

    private static func lock(_ claims: [Claim], in rows: SQLConnection) throws {
        var providers = Set(claims.flatMap(\.amounts.keys))
        for consumer in claims.map(\.consumer).sorted() {
            try rows.lock("consumer \(consumer)")
            providers.formUnion(try Allocations.held(by: consumer, in: rows).keys)
        }
        for provider in providers.sorted() { try rows.lock("provider \(provider)") }
    }

    private func save(at now: Int, in rows: SQLConnection) throws {
        let old = try Consumer.find(consumer, in: rows)
        if request.$consumerGeneration.isGiven, request.consumerGeneration != old?.generation {
            let expected = old?.generation.description ?? "null"
            let given = request.consumerGeneration?.description ?? "null"
            throw Fault.conflict("consumer generation conflict - expected \(expected) but got \(given)")
                .coded("concurrent_update").with(PlacementFault.generationConflict)
        }
        try rows.run("DELETE FROM allocation WHERE consumer_id = ?", [consumer.sql])
        try old?.delete(in: rows)
        guard !amounts.isEmpty else { return }
        let nobody = "00000000-0000-0000-0000-000000000000"
        var record = Consumer(
            id: consumer, projectID: old?.projectID ?? nobody, userID: old?.userID ?? nobody,
            type: old?.type ?? Consumer.unknownType, generation: (old?.generation ?? 0) + 1, updatedAt: now)
        request.$projectID.apply(to: &record.projectID)
        request.$userID.apply(to: &record.userID)
        request.$consumerType.apply(to: &record.type)
        try record.insert(in: rows)
        for (provider, resources) in amounts {
            for (name, amount) in resources {
                let values: [SQLValue] = [consumer.sql, provider.sql, .text(name), .integer(Int64(amount))]
                try rows.run("INSERT INTO allocation VALUES (?, ?, ?, ?)", values)
            }
        }
    }
}

/// Reads the table of allocations.
enum Allocations {
    static func held(by consumer: ConsumerID, in rows: SQLConnection) throws -> Amounts {
        try group(rows.rows("SELECT * FROM allocation WHERE consumer_id = ?", [consumer.sql]), by: "provider_id")
    }

    static func held(on provider: ProviderID, in rows: SQLConnection) throws -> [ConsumerID: ResourceAmounts] {
        try group(rows.rows("SELECT * FROM allocation WHERE provider_id = ?", [provider.sql]), by: "consumer_id")
    }

    private static func group<ID: RecordID>(_ found: [SQLRow], by column: String) throws -> [ID: ResourceAmounts] {
        try found.reduce(into: [:]) { amounts, row in
            let id = ID(try row.requiredText(column))
            amounts[id, default: [:]][try row.requiredText("resource_class")] = Int(row.integer("used") ?? 0)
        }
    }
}
