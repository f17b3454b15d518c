import JSON
import PlatformKit
import SQL

/// The rows of the service within one database transaction, as one caller may see and change them.
struct Transaction {
    final class Pending {
        var owners: Set<String> = []
    }

    let rows: SQLConnection
    /// The project that the caller works in; empty if the token has none.
    var project: String
    var isAdmin: Bool
    /// Sees every project.
    var readsAll: Bool
    let now: Int64
    /// For events: the service and its host.
    let publisher: String
    let world: World
    var checksQuotas = true
    var locks = WriteLocks.complete
    let workload = Workload()
    let changedBalancers = BalancerChanges()
    let pending = Pending()
    /// What `BalancerCertificates` has fetched for the request.
    var certificates: [String: String] = [:]

    /// The same transaction, for what the service does itself once the caller's request has been authorized.
    var elevated: Transaction {
        var copy = self
        (copy.isAdmin, copy.readsAll) = (true, true)
        return copy
    }

    // Reading, whoever the caller is.

    func all(_ type: any Resource.Type, _ condition: String = "1 = 1", _ values: String...) throws -> [Entity] {
        try all(type, where: (condition + " ORDER BY created_at, id", values.map(SQLValue.text)))
    }

    func all(_ type: any Resource.Type, where condition: Condition) throws -> [Entity] {
        let found = try select("SELECT * FROM \(type.kind.table) WHERE \(condition.sql)", condition.values).map {
            try decode(type, $0)
        }
        try locks.require(found.compactMap(Lock.of))
        return found
    }

    /// Runs a query and counts its work.
    func select(_ sql: String, _ values: [SQLValue] = []) throws -> [SQLRow] {
        let found = try rows.rows(sql, values)
        workload.add(statements: 1, values: found.count * (found.first?.names.count ?? 0))
        return found
    }

    func decode(_ type: any Resource.Type, _ row: SQLRow) throws -> Entity {
        let entity = try Entity(type.kind, row)
        workload.add(listEntries: entity.values.values.reduce(0) { $0 + ($1.array?.count ?? 0) })
        return entity
    }

    func first(_ type: any Resource.Type, _ condition: String, _ values: String...) throws -> Entity? {
        try all(type, where: (condition + " LIMIT 1", values.map(SQLValue.text))).first
    }

    func find(_ type: any Resource.Type, _ id: String) throws -> Entity? {
        id.isEmpty ? nil : try first(type, "id = ?", id)
    }

    func get(_ type: any Resource.Type, _ id: String) throws -> Entity {
        guard let entity = try find(type, id) else { throw type.kind.notFound(id) }
        return entity
    }

    /// The first column of each row.
    func texts(_ sql: String, _ values: String...) throws -> [String] {
        try select(sql, values.map(SQLValue.text)).compactMap { row in row.names.first.flatMap(row.text) }
    }

    func count(_ table: String, _ condition: String, _ values: String...) throws -> Int {
        let row = try rows.row("SELECT count(*) AS n FROM \(table) WHERE \(condition)", values.map(SQLValue.text))
        let count = Int(row?.integer("n") ?? 0)
        // The database counts rows about ten times faster than it returns values.
        workload.add(statements: 1, values: count / 10)
        return count
    }

    // Reading, as the caller.

    /// The rows that the caller sees.
    func scope(_ type: any Resource.Type) -> Condition {
        guard !readsAll else { return ("1 = 1", []) }
        guard !project.isEmpty else { return ("1 = 0", []) }
        guard let others = type.visibility(to: project) else { return ("project_id = ?", [.text(project)]) }
        return ("(project_id = ? OR \(others.sql))", [.text(project)] + others.values)
    }

    /// Throws 404 unless the caller sees the resource.
    func visible(_ type: any Resource.Type, _ id: String) throws -> Entity {
        let scope = scope(type)
        guard let entity = try all(type, where: ("id = ? AND \(scope.sql)", [.text(id)] + scope.values)).first else {
            throw type.kind.notFound(id)
        }
        return entity
    }

    /// Throws 404 unless the caller sees the resource, and 403 unless it is theirs.
    func owned(_ type: any Resource.Type, _ id: String) throws -> Entity {
        let entity = try visible(type, id)
        try requireOwner(of: entity, to: "update_\(type.kind.table)")
        return entity
    }

    func owns(_ entity: Entity) -> Bool { isAdmin || !project.isEmpty && entity.project == project }

    func requireOwner(of entity: Entity, to action: String) throws {
        guard owns(entity) else { throw Fault.notAuthorized(action) }
    }

    /// What a response shows of a resource. `fields` may be empty for all.
    func view(_ type: any Resource.Type, _ entity: Entity, fields: [String] = []) throws -> JSONValue {
        var view: [String: JSONValue] = ["tenant_id": entity["project_id"]]
        view.reserveCapacity(entity.values.count + 8)
        for attribute in type.kind.stored where !attribute.options.contains(.hidden) {
            if readsAll || !attribute.options.contains(.adminView) { view[attribute.name] = entity[attribute.name] }
        }
        for attribute in type.kind.attributes {
            if case .only(let value) = attribute.type { view[attribute.name] = value }
        }
        if type.isShareable, !entity.flag("shared"), entity.project != project {
            view["shared"] = .bool(try RBACPolicies.isShared(entity.id, with: project, self))
        }
        try type.complete(&view, of: entity, self)
        let names = fields.isEmpty ? view.keys.sorted() : Set(fields).sorted()
        return .object(names.compactMap { name in view[name].map { JSONMember(name, $0) } })
    }

    // Storing, without the resource's rules.

    func insert(_ type: any Resource.Type, _ entity: Entity) throws {
        try lockForChange(entity)
        let stored = type.kind.stored
        try rows.run(
            "INSERT INTO \(type.kind.table) (\(stored.map(\.column).joined(separator: ", "))) "
                + "VALUES (\(marks(stored.count)))", stored.map { SQLValue(json: entity[$0.name]) })
        try link(entity, replacing: nil)
        try type.invalidate(entity, self)
    }

    /// Writes the attributes that differ from `old` and raises the revision.
    @discardableResult
    func save(_ type: any Resource.Type, _ entity: Entity, over old: Entity) throws -> Entity {
        try lockForChange(old)
        let changed = type.kind.stored.filter { entity[$0.name] != old[$0.name] }
        try rows.run(
            "UPDATE \(type.kind.table) SET \(changed.map { "\($0.column) = ?, " }.joined())"
                + "revision_number = revision_number + 1, updated_at = ? WHERE id = ?",
            changed.map { SQLValue(json: entity[$0.name]) } + [.text(Moment.text(now)), .text(entity.id)])
        try link(entity, replacing: old)
        let cosmetic: Set<String> = ["name", "description", "tags"]
        if changed.contains(where: { !cosmetic.contains($0.name) }) {
            try type.invalidate(old, self)
            try type.invalidate(entity, self)
        }
        return try get(type, entity.id)
    }

    /// Sets some attributes of a stored resource.
    @discardableResult
    func set(_ type: any Resource.Type, _ old: Entity, _ values: [String: JSONValue]) throws -> Entity {
        var entity = old
        entity.values.merge(values) { $1 }
        return try save(type, entity, over: old)
    }

    /// Raises the revision of a resource whose children have changed.
    func touch(_ type: any Resource.Type, _ id: String) throws {
        try rows.run(
            "UPDATE \(type.kind.table) SET revision_number = revision_number + 1, updated_at = ? WHERE id = ?",
            [.text(Moment.text(now)), .text(id)])
    }

    func remove(_ type: any Resource.Type, _ entity: Entity) throws {
        try lockForChange(entity)
        try type.invalidate(entity, self)
        try rows.run("DELETE FROM \(type.kind.table) WHERE id = ?", [.text(entity.id)])
        try rows.run("DELETE FROM link WHERE source_id = ?", [.text(entity.id)])
    }

    /// Has the reconciler write these resources to OVN again.
    func markPending(_ unit: Unit, _ ids: [String]) throws {
        workload.add(statements: ids.count)
        pending.owners.formUnion(ids.filter { !$0.isEmpty }.map { Owner(unit, $0).description })
    }

    /// At the end of a write. All writes lock these rows in the same order.
    func storePending() throws {
        guard !pending.owners.isEmpty else { return }
        try rows.shareCounters()
        for owner in pending.owners.sorted() {
            try rows.run(
                "INSERT INTO pending VALUES (?, 1) ON CONFLICT (owner) DO UPDATE SET serial = pending.serial + 1",
                [.text(owner)])
        }
    }

    private func link(_ entity: Entity, replacing old: Entity?) throws {
        for attribute in entity.kind.stored
        where attribute.options.contains(.linked) && entity[attribute.name] != old?[attribute.name] ?? .array([]) {
            let key: [SQLValue] = [.text(entity.id), .text(attribute.name)]
            try rows.run("DELETE FROM link WHERE source_id = ? AND relation = ?", key)
            for target in Set(entity.list(attribute.name).map { $0.string ?? $0.text("ip_address") }) {
                workload.add(statements: 1)
                try rows.run("INSERT INTO link VALUES (?, ?, ?)", key + [.text(target)])
            }
        }
    }
}

/// `?, ?, ?`
func marks(_ count: Int) -> String { Array(repeating: "?", count: count).joined(separator: ", ") }
