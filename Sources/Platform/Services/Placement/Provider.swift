import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A resource provider with all that scheduling needs to know about it, in one row.
struct Provider: Sendable {
    let id: String
    var name: String
    var parent: String?
    var root: String
    var generation = 0
    var inventories: [String: Inventory] = [:]
    /// The sum of the allocations by resource class. It changes in the same transaction as they do.
    var used: [String: Int] = [:]
    var traits: Set<String> = []
    var aggregates: Set<String> = []
    /// By their canonical UUID, the aggregates that a request has spelled differently. Responses repeat that spelling.
    var aggregateSpellings: [String: String] = [:]
    private(set) var updatedAt = 0

    /// Whether one more allocation of this amount is allowed.
    func hasRoom(for amount: Int, of resourceClass: String) -> Bool {
        guard let inventory = inventories[resourceClass] else { return false }
        return inventory.allows(amount) && used[resourceClass, default: 0] + amount <= inventory.capacity
    }

    /// Throws unless the request names the current generation.
    func checkGeneration(in body: Input) throws {
        guard try body.required("resource_provider_generation").integer(in: .min ... .max) == generation else {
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

    /// A response about a part of the provider.
    func reply(_ body: JSONValue, to call: Call, hasGeneration: Bool = true) -> Reply {
        let reply = Reply(200, body.adding("resource_provider_generation", .integer(generation), if: hasGeneration))
        return call.has(15) ? reply.modified(at: updatedAt) : reply
    }
}

extension Provider {
    init(id: String, name: String) { (self.id, self.name, root) = (id, name, id) }

    init(_ row: SQLRow) throws {
        self.init(id: row.text("id") ?? "", name: row.text("name") ?? "")
        (parent, root) = (row.text("parent_id"), row.text("root_id") ?? id)
        (generation, updatedAt) = (Int(row.integer("generation") ?? 0), Int(row.integer("updated_at") ?? 0))
        let state = try JSONValue(parsing: Array((row.text("state") ?? "").utf8))
        for member in state["inventories"]?.members ?? [] {
            inventories[member.name] = try Inventory(Input(member.value))
        }
        for member in state["used"]?.members ?? [] { used[member.name] = member.value.integer }
        traits = Set((state["traits"]?.array ?? []).compactMap(\.string))
        aggregates = Set((state["aggregates"]?.array ?? []).compactMap(\.string))
        for member in state["spellings"]?.members ?? [] { aggregateSpellings[member.name] = member.value.string }
    }

    static func all(where condition: String, _ values: [SQLValue], in rows: SQLConnection) throws -> [Provider] {
        try rows.rows("SELECT * FROM provider WHERE \(condition)", values).map { try Provider($0) }
    }

    static func find(_ id: String, in rows: SQLConnection) throws -> Provider? {
        try all(where: "id = ?", [.text(id.lowercased())], in: rows).first
    }

    /// The provider in a request's path.
    static func of(_ call: Call, in rows: SQLConnection) throws -> Provider {
        guard let provider = try find(call["uuid"], in: rows) else {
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
        let state: JSONValue = [
            "inventories": JSONValue(inventories) { $0.json }, "used": JSONValue(used) { .integer($0) },
            "traits": JSONValue(sorted: traits), "aggregates": JSONValue(sorted: aggregates),
            "spellings": JSONValue(aggregateSpellings) { .string($0) },
        ]
        try rows.run("UPDATE provider_changes SET revision = revision + 1")
        try rows.run(
            """
            INSERT INTO provider VALUES (?, ?, ?, ?, ?, ?, ?, (SELECT revision FROM provider_changes))
            ON CONFLICT (id) DO UPDATE SET name = excluded.name, parent_id = excluded.parent_id,
                root_id = excluded.root_id, generation = excluded.generation, state = excluded.state,
                updated_at = excluded.updated_at, revision = excluded.revision
            """,
            [
                .text(id), .text(name), SQLValue(parent), .text(root), .integer(Int64(generation)), .text(state.text),
                .integer(Int64(updatedAt)),
            ])
    }

    func delete(in rows: SQLConnection) throws {
        try rows.run("UPDATE provider_changes SET revision = revision + 1, deletions = deletions + 1")
        try rows.run("DELETE FROM provider WHERE id = ?", [.text(id)])
    }
}

/// What a provider has of one resource class.
struct Inventory: Sendable {
    static let fields = ["total", "reserved", "min_unit", "max_unit", "step_size", "allocation_ratio"]

    let total, reserved, minUnit, maxUnit, stepSize: Int
    let allocationRatio: Double

    init(_ input: Input) throws {
        let positive = 1...Input.maxAmount
        total = try input.required("total").integer(in: positive)
        reserved = try input.optional("reserved")?.integer(in: 0...Input.maxAmount) ?? 0
        minUnit = try input.optional("min_unit")?.integer(in: positive) ?? 1
        maxUnit = try input.optional("max_unit")?.integer(in: positive) ?? Input.maxAmount
        stepSize = try input.optional("step_size")?.integer(in: positive) ?? 1
        guard let ratio = (input.value["allocation_ratio"] ?? 1).double, (0...3.40282e38).contains(ratio) else {
            throw input.invalid("allocation_ratio must be a number between 0 and 3.40282e38")
        }
        allocationRatio = ratio
    }

    /// Capped far below the point at which a sum of allocations could overflow.
    var capacity: Int { Int(max(0, min(Double(total - reserved) * allocationRatio, 1e18))) }

    func allows(_ amount: Int) -> Bool { minUnit <= amount && amount <= maxUnit && amount.isMultiple(of: stepSize) }

    var json: JSONValue {
        let numbers = [total, reserved, minUnit, maxUnit, stepSize].map { JSONValue.integer($0) }
        return .object(zip(Self.fields, numbers + [.number(allocationRatio)]).map { JSONMember($0, $1) })
    }
}
