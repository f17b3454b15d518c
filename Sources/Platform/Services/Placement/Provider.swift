import PlatformKit
import SQL
import ServiceAPI

/// A resource provider with all that scheduling needs to know about it, in one row.
struct Provider: Sendable {
    let id: ProviderID
    var name: String
    var parent: ProviderID?
    var root: ProviderID
    var generation = 0
    var inventories: [String: ResourceInventory] = [:] {
        didSet { bounds = inventories.mapValues(InventoryBounds.init) }
    }
    private(set) var bounds: [String: InventoryBounds] = [:]
    /// The sum of the allocations by resource class. It changes in the same transaction as they do.
    var used: [String: Int] = [:]
    var traits: Set<String> = []
    var aggregates: Set<AggregateID> = []
    /// By their canonical UUID, the aggregates that a request has spelled differently. Responses repeat that spelling.
    var aggregateSpellings: [AggregateID: AggregateID] = [:]
    private(set) var updatedAt = 0
    /// For the newest microversion. Only `ProviderCache` sets it.
    var cachedSummary: Preencoded<ProviderSummary>?

    var path: String { "/resource_providers/\(id.text)" }

    /// Whether one more allocation of this amount is allowed.
    func hasRoom(for amount: Int, of resourceClass: String) -> Bool {
        guard let inventory = bounds[resourceClass] else { return false }
        return inventory.allows(amount) && used[resourceClass, default: 0] + amount <= inventory.capacity
    }

    /// Throws unless the request names the current generation.
    func check(generation given: Int) throws {
        guard given == generation else {
            throw Fault.conflict("resource provider generation conflict: \(id) is at generation \(generation).")
                .coded("concurrent_update").with(PlacementFault.generationConflict)
        }
    }

    /// Throws if an allocation has lost its inventory.
    func checkInventoriesCoverAllocations() throws {
        let lost = used.keys.filter { inventories[$0] == nil }.sorted().joined(separator: ", ")
        guard lost.isEmpty else {
            throw Fault.conflict("Inventory for '\(lost)' on resource provider '\(id)' in use.").coded(
                "inventory.inuse")
        }
    }

    /// Does not save it.
    mutating func replaceInventories(_ request: ProviderInventories, in rows: SQLConnection) throws {
        try NameKind.resourceClass.check(request.inventories.keys.sorted(), in: rows)
        try check(generation: request.generation)
        inventories = request.inventories
    }
}

extension Provider {
    /// The JSON in the column `state`.
    private struct State: Document {
        var inventories: [String: ResourceInventory] = [:]
        var used = ResourceAmounts()
        var traits: [String] = []
        var aggregates: [AggregateID] = []
        var spellings: [AggregateID: AggregateID] = [:]
    }

    init(_ row: SQLRow) throws {
        let state: State = try row.value("state")
        id = ProviderID(try row.requiredText("id"))
        name = try row.requiredText("name")
        root = ProviderID(try row.requiredText("root_id"))
        parent = row.text("parent_id").map { ProviderID($0) }
        generation = Int(row.integer("generation") ?? 0)
        updatedAt = Int(row.integer("updated_at") ?? 0)
        inventories = state.inventories
        bounds = inventories.mapValues(InventoryBounds.init)
        used = state.used
        traits = Set(state.traits)
        aggregates = Set(state.aggregates)
        aggregateSpellings = state.spellings
    }

    static func all(where condition: String, _ values: [SQLValue], in rows: SQLConnection) throws -> [Provider] {
        try rows.rows("SELECT * FROM provider WHERE \(condition)", values).map { try Provider($0) }
    }

    static func find(_ id: ProviderID, in rows: SQLConnection) throws -> Provider? {
        try all(where: "id = ?", [.text(id.text.lowercased())], in: rows).first
    }

    /// The provider in a request's path.
    static func of(_ call: Call, in rows: SQLConnection) throws -> Provider {
        guard let provider = try find(call.pathID("uuid"), in: rows) else {
            throw Fault(404, "No resource provider with uuid \(call["uuid"].prefix(100)) found.")
        }
        return provider
    }

    /// Changes the provider in a request's path, and advances its generation.
    static func change(
        _ call: Call, _ world: World, in database: Database, _ change: (inout Provider, SQLConnection) throws -> Void
    ) throws -> Provider {
        try database.write { rows in
            var provider = try of(call, in: rows)
            try change(&provider, rows)
            try provider.checkInventoriesCoverAllocations()
            provider.generation += 1
            try provider.save(at: world.seconds, in: rows)
            return provider
        }
    }

    mutating func save(at now: Int, in rows: SQLConnection) throws {
        updatedAt = now
        let state = State(
            inventories: inventories, used: used, traits: traits.sorted(), aggregates: aggregates.sorted(),
            spellings: aggregateSpellings)
        try rows.run("UPDATE provider_changes SET revision = revision + 1")
        try rows.run(
            """
            INSERT INTO provider VALUES (?, ?, ?, ?, ?, ?, ?, (SELECT revision FROM provider_changes))
            ON CONFLICT (id) DO UPDATE SET name = excluded.name, parent_id = excluded.parent_id,
                root_id = excluded.root_id, generation = excluded.generation, state = excluded.state,
                updated_at = excluded.updated_at, revision = excluded.revision
            """,
            [
                id.sql, .text(name), SQLValue(parent?.text), root.sql, .integer(Int64(generation)),
                SQLValue(json: state.stored), .integer(Int64(updatedAt)),
            ])
    }

    func delete(in rows: SQLConnection) throws {
        try rows.run("UPDATE provider_changes SET revision = revision + 1, deletions = deletions + 1")
        try rows.run("DELETE FROM provider WHERE id = ?", [id.sql])
    }
}

/// What an inventory allows, as plain numbers that a search reads for every provider.
struct InventoryBounds: Sendable {
    /// Capped far below the point at which a sum of allocations could overflow.
    let capacity: Int
    private let minUnit, maxUnit, stepSize: Int

    init(_ inventory: ResourceInventory) {
        capacity = Int(max(0, min(Double(inventory.total - inventory.reserved) * inventory.allocationRatio, 1e18)))
        minUnit = inventory.minUnit
        maxUnit = inventory.maxUnit
        stepSize = inventory.stepSize
    }

    func allows(_ amount: Int) -> Bool { minUnit <= amount && amount <= maxUnit && amount.isMultiple(of: stepSize) }
}

extension SQLRow {
    /// A column that is never NULL.
    func requiredText(_ column: String) throws -> String {
        guard let text = text(column) else { throw Fault(500, "A stored record is not readable.", detail: column) }
        return text
    }
}
