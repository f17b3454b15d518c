import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Something that holds resources, such as a server. It exists as long as it has allocations.
struct Consumer: Record {
    static let table = "consumer"
    /// The type of consumers that clients before microversion 1.38 have created.
    static let unknownType = "unknown"

    let id: String
    var projectID, userID, type: String
    var generation, updatedAt: Int
}

/// Amounts by provider or consumer, and then by resource class.
typealias Amounts = [String: [String: Int]]

/// A request to replace all allocations of one consumer. What it leaves out stays as it is.
struct Claim {
    let consumer: String
    var amounts = Amounts()
    var project, user, type: String?
    /// The generation that the client has seen, or null for a new consumer.
    var generation: JSONValue?
}

extension Claim {
    init(consumer: String, _ input: Input, _ call: Call, allowEmpty: Bool) throws {
        self.init(consumer: try Input.uuid(consumer))
        let fields = call.known([
            "allocations": 0, "project_id": 8, "user_id": 8, "consumer_generation": 28, "mappings": 34,
            "consumer_type": 38,
        ])
        let allocations = try input.allowing(fields).required("allocations")
        if call.has(8) {
            (project, user) = try (input.required("project_id").string(), input.required("user_id").string())
        }
        if call.has(28) {
            let given = try input.required("consumer_generation")
            generation = try given.value == .null ? .null : .integer(given.integer(in: .min ... .max))
        }
        if call.has(38) {
            type = try input.required("consumer_type").string()
            guard NameKind.isWellFormed(type ?? "") else { throw input.invalid("consumer_type must match [A-Z0-9_]+") }
        }
        // Mappings are allowed so that a candidate can be sent back as it is. They are not kept.
        for (_, providers) in try input.optional("mappings")?.members(allowEmpty: false) ?? [] {
            for provider in try providers.elements() { _ = try provider.uuid() }
        }
        let entries: [(name: String, value: Input)] =
            if call.has(12) {
                try allocations.members().map { ($0.name, try $0.value.allowing(["resources", "generation"])) }
            } else {
                try allocations.elements().map {
                    let provider = try $0.allowing(["resources", "resource_provider"]).required("resource_provider")
                    return (try provider.allowing(["uuid"]).required("uuid").string(), $0)
                }
            }
        guard allowEmpty || !entries.isEmpty else { throw allocations.invalid("It must not be empty") }
        for (provider, entry) in entries {
            for (name, amount) in try entry.required("resources").members(allowEmpty: false) {
                amounts[try Input.uuid(provider), default: [:]][name] = try amount.integer(in: 1...Input.maxAmount)
            }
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
        _ claims: [Claim], changed: [String: Provider] = [:], advancesGenerations: Bool = true, at now: Int,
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
            let old = try Amounts(by: "provider_id", where: "consumer_id", is: claim.consumer, in: rows)
            for (id, resources) in old where changed[id] == nil {
                held.formUnion(resources.map { [id, $0.key, "\($0.value)"] })
            }
            try add(old, sign: -1)
            try add(claim.amounts, sign: 1)
            try NameKind.resourceClass.check(claim.amounts.values.flatMap(\.keys), in: rows)
            try claim.save(at: now, in: rows)
        }
        for (id, resources) in claims.flatMap(\.amounts) {
            for (name, amount) in resources {
                let prefix = "Unable to allocate inventory: \(amount) \(name) on resource provider '\(id)'"
                guard let inventory = providers[id]?.inventories[name], let used = providers[id]?.used[name] else {
                    throw Fault.conflict("\(prefix) has no inventory.").with(PlacementFault.noRoom)
                }
                // What is held already may change hands even if the inventory has shrunk: this is how a host is drained.
                guard inventory.allows(amount) || held.contains([id, name, "\(amount)"]) else {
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
            providers.formUnion(try Amounts(by: "provider_id", where: "consumer_id", is: consumer, in: rows).keys)
        }
        for provider in providers.sorted() { try rows.lock("provider \(provider)") }
    }

    private func save(at now: Int, in rows: SQLConnection) throws {
        let old = try Consumer.find(consumer, in: rows)
        let current: JSONValue = old.map { .integer($0.generation) } ?? .null
        if let generation, generation != current {
            throw Fault.conflict("consumer generation conflict - expected \(current.text) but got \(generation.text)")
                .coded("concurrent_update").with(PlacementFault.generationConflict)
        }
        try rows.run("DELETE FROM allocation WHERE consumer_id = ?", [.text(consumer)])
        try old?.delete(in: rows)
        guard !amounts.isEmpty else { return }
        let nobody = "00000000-0000-0000-0000-000000000000"
        try Consumer(
            id: consumer, projectID: project ?? old?.projectID ?? nobody, userID: user ?? old?.userID ?? nobody,
            type: type ?? old?.type ?? Consumer.unknownType, generation: (old?.generation ?? 0) + 1,
            updatedAt: now
        ).insert(in: rows)
        for (provider, resources) in amounts {
            for (name, amount) in resources {
                let values: [SQLValue] = [.text(consumer), .text(provider), .text(name), .integer(Int64(amount))]
                try rows.run("INSERT INTO allocation VALUES (?, ?, ?, ?)", values)
            }
        }
    }
}

extension Amounts {
    /// Reads the allocations that have `id` in one column, and groups them by another.
    init(by key: String, where column: String, is id: String, in rows: SQLConnection) throws {
        self.init()
        for row in try rows.rows("SELECT * FROM allocation WHERE \(column) = ?", [.text(id)]) {
            self[row.text(key) ?? "", default: [:]][row.text("resource_class") ?? ""] = Int(row.integer("used") ?? 0)
        }
    }
}
