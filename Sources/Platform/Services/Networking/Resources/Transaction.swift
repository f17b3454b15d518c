import JSON
import PlatformKit
import SQL
import ServiceAPI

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
    /// Whether it can create what no request can: managed ports, default groups, and resources without a project.
    private(set) var allowsOwnResources = false
    var locks = WriteLocks.complete
    let workload = Workload()
    let changedBalancers = BalancerChanges()
    let pending = Pending()
    /// What `BalancerCertificates` has fetched for the request.
    var certificates: [String: String] = [:]

    /// The same transaction, for what the service does itself once the caller's request has been authorized.
    var elevated: Transaction {
        var copy = self
        copy.isAdmin = true
        copy.readsAll = true
        return copy
    }

    /// The elevated transaction that creates a resource of the service's own.
    var asService: Transaction {
        var copy = elevated
        copy.allowsOwnResources = true
        return copy
    }

    // Reading, whoever the caller is.

    func all<Rules: Resource>(_ type: Rules.Type, _ condition: String = "1 = 1", _ values: any RecordID...) throws
        -> [Rules.Item]
    {
        try all(type, where: (condition + " ORDER BY created_at, id", values.map(\.sql)))
    }

    func all<Rules: Resource>(_ type: Rules.Type, where condition: Condition) throws -> [Rules.Item] {
        let found = try select("SELECT * FROM \(type.table) WHERE \(condition.sql)", condition.values).map {
            try decode(type, $0)
        }
        try locks.require(found.compactMap(type.lockName))
        return found
    }

    /// Runs a query and counts its work.
    func select(_ sql: String, _ values: [SQLValue] = []) throws -> [SQLRow] {
        let found = try rows.rows(sql, values)
        workload.add(found)
        return found
    }

    func decode<Rules: Resource>(_ type: Rules.Type, _ row: SQLRow) throws -> Rules.Item {
        let item = try Rules.Item(row: row)
        workload.add(listEntries: item.common.tags.count + type.listEntries(of: item))
        return item
    }

    func first<Rules: Resource>(_ type: Rules.Type, _ condition: String, _ values: any RecordID...) throws -> Rules
        .Item?
    {
        try all(type, where: (condition + " LIMIT 1", values.map(\.sql))).first
    }

    func find<Rules: Resource>(_ type: Rules.Type, _ id: Rules.ID?) throws -> Rules.Item? {
        try id.flatMap { try first(type, "id = ?", $0) }
    }

    func get<Rules: Resource>(_ type: Rules.Type, _ id: Rules.ID) throws -> Rules.Item {
        guard let item = try find(type, id) else { throw type.notFound(id) }
        return item
    }

    /// The first column of each row.
    func texts(_ sql: String, _ values: any RecordID...) throws -> [String] {
        try select(sql, values.map(\.sql)).compactMap { row in row.names.first.flatMap(row.text) }
    }

    func count(_ table: String, _ condition: String, _ values: any RecordID...) throws -> Int {
        let row = try rows.row("SELECT count(*) AS n FROM \(table) WHERE \(condition)", values.map(\.sql))
        let count = Int(row?.integer("n") ?? 0)
        // The database counts rows about ten times faster than it returns values.
        workload.add(statements: 1, values: count / 10)
        return count
    }

    // Reading, as the caller.

    /// The rows that the caller sees.
    func scope<Rules: Resource>(_ type: Rules.Type) -> Condition {
        guard !readsAll else { return ("1 = 1", []) }
        guard !project.isEmpty else { return ("1 = 0", []) }
        guard let others = type.visibility(to: project) else { return ("project_id = ?", [.text(project)]) }
        return ("(project_id = ? OR \(others.sql))", [.text(project)] + others.values)
    }

    /// Throws 404 unless the caller sees the resource.
    func visible<Rules: Resource>(_ type: Rules.Type, _ id: Rules.ID) throws -> Rules.Item {
        let scope = scope(type)
        guard let item = try all(type, where: ("id = ? AND \(scope.sql)", [id.sql] + scope.values)).first else {
            throw type.notFound(id)
        }
        return item
    }

    /// Throws 404 unless the caller sees the resource, and 403 unless it is theirs.
    func owned<Rules: Resource>(_ type: Rules.Type, _ id: Rules.ID) throws -> Rules.Item {
        let item = try visible(type, id)
        try requireOwner(of: item, to: "update_\(type.table)")
        return item
    }

    func owns(_ item: some NetworkResource) -> Bool { isAdmin || !project.isEmpty && item.projectID == project }

    func requireOwner(of item: some NetworkResource, to action: String) throws {
        guard owns(item) else { throw Fault.notAuthorized(action) }
    }

    /// What a response shows of a resource.
    func view<Rules: Resource>(_ type: Rules.Type, _ stored: Rules.Item) throws -> Rules.View {
        var item = stored
        item.common.tenantID = item.projectID
        if let shared = type.sharing, !item[keyPath: shared], item.projectID != project {
            item[keyPath: shared] = try RBACPolicies.isShared(item.id, with: project, self)
        }
        try type.complete(&item, self)
        return try type.view(of: item, self)
    }

    /// The views of all that meet a condition.
    func views<Rules: Resource>(_ type: Rules.Type, _ condition: String, _ value: some RecordID) throws -> [Rules.View]
    {
        try all(type, condition, value).map { try view(type, $0) }
    }

    // Storing, without the resource's rules.

    func insert<Rules: Resource>(_ type: Rules.Type, _ item: Rules.Item) throws {
        try lockForChange(type, item)
        let stored = item.fieldValues.filter(\.field.declaration.isStored)
        try rows.run(
            "INSERT INTO \(type.table) (\(stored.map(\.field.column).joined(separator: ", "))) "
                + "VALUES (\(marks(stored.count)))", stored.map { SQLValue(json: $0.value) })
        try link(type, item, replacing: .blank)
        try type.invalidate(item, self)
    }

    /// Writes the fields that differ from `old` and raises the revision.
    @discardableResult
    func save<Rules: Resource>(_ type: Rules.Type, _ item: Rules.Item, over old: Rules.Item) throws -> Rules.Item {
        try lockForChange(type, old)
        let changed = zip(item.fieldValues, old.fieldValues).filter {
            $0.field.declaration.isStored && $0.value != $1.value
        }.map(\.0)
        try rows.run(
            "UPDATE \(type.table) SET \(changed.map { "\($0.field.column) = ?, " }.joined())"
                + "revision_number = revision_number + 1, updated_at = ? WHERE id = ?",
            changed.map { SQLValue(json: $0.value) } + [.text(Moment.text(now)), item.id.sql])
        try link(type, item, replacing: old)
        let cosmetic: Set<String> = ["name", "description", "tags"]
        if changed.contains(where: { !cosmetic.contains($0.field.name) }) {
            try type.invalidate(old, self)
            try type.invalidate(item, self)
        }
        return try get(type, item.id)
    }

    /// Sets some fields of a stored resource.
    @discardableResult
    func set<Rules: Resource>(_ type: Rules.Type, _ old: Rules.Item, _ change: (inout Rules.Item) throws -> Void) throws
        -> Rules.Item
    {
        var item = old
        try change(&item)
        return try save(type, item, over: old)
    }

    /// Raises the revision of a resource whose children have changed.
    func touch<Rules: Resource>(_ type: Rules.Type, _ id: Rules.ID) throws {
        try rows.run(
            "UPDATE \(type.table) SET revision_number = revision_number + 1, updated_at = ? WHERE id = ?",
            [.text(Moment.text(now)), id.sql])
    }

    func remove<Rules: Resource>(_ type: Rules.Type, _ item: Rules.Item) throws {
        try lockForChange(type, item)
        try type.invalidate(item, self)
        try rows.run("DELETE FROM \(type.table) WHERE id = ?", [item.id.sql])
        try rows.run("DELETE FROM link WHERE source_id = ?", [item.id.sql])
    }

    /// Has the reconciler write these resources to OVN again.
    func markPending(_ unit: Unit, _ ids: [some RecordID]) throws {
        workload.add(statements: ids.count)
        pending.owners.formUnion(ids.map(\.description).filter { !$0.isEmpty }.map { Owner(unit, $0).description })
    }

    /// At the end of a write. All writes lock these rows in the same order.
    func storePending() throws {
        guard !pending.owners.isEmpty else { return }
        for owner in pending.owners.sorted() {
            try rows.run(
                "INSERT INTO pending VALUES (?, 1) ON CONFLICT (owner) DO UPDATE SET serial = pending.serial + 1",
                [.text(owner)])
        }
    }

    private func link<Rules: Resource>(_ type: Rules.Type, _ item: Rules.Item, replacing old: Rules.Item) throws {
        func links(of item: Rules.Item) -> [String: [String]] {
            type.links(of: item).merging(["tags": item.common.tags]) { $1 }
        }
        let former = links(of: old)
        for (relation, targets) in links(of: item) where targets != former[relation] {
            let key = [item.id.sql, relation.sql]
            try rows.run("DELETE FROM link WHERE source_id = ? AND relation = ?", key)
            for target in Set(targets) {
                workload.add(statements: 1)
                try rows.run("INSERT INTO link VALUES (?, ?, ?)", key + [target.sql])
            }
        }
    }
}
