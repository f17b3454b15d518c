package import SQL

/// Finds one kind of access that a backup grants and the present rows do not, and takes it out of the backup.
///
/// Conditions name the backup's row `old` and the present one `new`. See Documentation/decisions/0087-the-database-is-a-cache.md.
package struct RevocationRule: Sendable {
    package enum Policy: Sendable {
        case keptUnlessLifted
        /// Its resource never goes back in time.
        case alwaysKept
        /// It is a part of a deleted resource that the restore brings back.
        case alwaysLifted
    }

    let kind: String
    let query: String
    var statements: [String]
    var policy = Policy.keptUnlessLifted
    /// Whether its statements grant nothing, whatever the present rows are.
    var onlyNarrows = false

    /// - Parameters:
    ///   - query: returns the `id` and the `name` of each revocation.
    ///   - statements: keep them in force. The table `revoked` has their ids.
    package init(_ kind: String, query: String, keep statements: [String]) {
        self.kind = kind
        self.query = query
        self.statements = statements
    }

    /// The rows that only the backup has, among those that meet a condition.
    package static func removed(
        _ kind: String, from table: String, key: [String] = ["id"], where scope: String = "1", id: String = "old.id",
        name: String = "''"
    ) -> RevocationRule {
        let isPresent = "EXISTS (SELECT 1 FROM present.\(table) AS new WHERE \(areEqual(key)))"
        let rows = "FROM main.\(table) AS old WHERE NOT \(isPresent) AND (\(scope))"
        return RevocationRule(kind, query: "SELECT \(id) AS id, \(name) AS name \(rows)", keep: ["DELETE \(rows)"])
            .narrowing
    }

    /// The rows in which some columns have changed, among those that meet a condition. These stay as they are now.
    package static func changed(
        _ kind: String, in table: String, _ columns: [String], key: [String] = ["id"], where scope: String = "1",
        id: String = "old.id", name: String = "old.name"
    ) -> RevocationRule {
        let present = "present.\(table) AS new WHERE \(areEqual(key)) AND NOT (\(areEqual(columns))) AND (\(scope))"
        let assignments = columns.map { "\($0) = new.\($0)" }.joined(separator: ", ")
        return RevocationRule(
            kind, query: "SELECT \(id) AS id, \(name) AS name FROM main.\(table) AS old, \(present)",
            keep: ["UPDATE main.\(table) AS old SET \(assignments) FROM \(present)"])
    }

    /// This rule with further statements.
    package func then(_ more: [String]) -> RevocationRule {
        var rule = self
        rule.statements += more
        rule.onlyNarrows = false
        return rule
    }

    /// This rule, declared to only take access away.
    package var narrowing: RevocationRule {
        var rule = self
        rule.onlyNarrows = true
        return rule
    }

    package func with(_ policy: Policy) -> RevocationRule {
        var rule = self
        rule.policy = policy
        return rule
    }

    private static func areEqual(_ columns: [String]) -> String {
        columns.map { "new.\($0) IS old.\($0)" }.joined(separator: " AND ")
    }
}

extension Restoration {
    /// Access that has been taken away since the backup.
    package struct Revocation: StoredValue, Equatable {
        package enum Outcome: String, StoredValue, CaseIterable { case kept, lifted }

        package let outcome: Outcome
        package let kind, id, name: String
    }

    /// Lists what each rule finds, and keeps it in force unless the operator has asked for the opposite.
    package func apply(_ rules: [RevocationRule], in merge: TableMerge) throws {
        for rule in rules {
            let isKept =
                isPresentTrusted
                ? rule.policy == .alwaysKept || rule.policy == .keptUnlessLifted && !liftsRevocations
                : rule.onlyNarrows && !liftsRevocations
            let found = try merge.rows.rows("SELECT DISTINCT id, name FROM (\(rule.query)) ORDER BY name, id").map {
                Revocation(
                    outcome: isKept ? .kept : .lifted, kind: rule.kind, id: $0.text("id") ?? "",
                    name: $0.text("name") ?? "")
            }
            revocations += found
            guard isKept, !found.isEmpty else { continue }
            try merge.define("revoked", as: found.map(\.id))
            for statement in rule.statements { try merge.rows.run(statement) }
        }
    }
}

extension ServiceTables {
    /// These tables with a step for their `revocations`.
    package func keeping(_ step: @escaping Step) -> ServiceTables {
        var tables = self
        tables.revocations = step
        return tables
    }
}
