package import SQL

/// What the services tell each other, and the operator, while a backup is merged with the present rows.
///
/// Each service merges before those that it uses. See Documentation/decisions/0049-a-restore-merges.md.
package final class Restoration {
    /// A resource that is not simply as it was at the backup.
    package struct Entry: StoredValue, Equatable {
        package enum Outcome: String, StoredValue, CaseIterable {
            /// It is newer than the backup, and stays.
            case kept
            /// Its rows were lost, and come from the backup.
            case returned
            /// It has been deleted with its data, and cannot come back.
            case deleted
            /// It has been deleted, and something that stays has its address or its place.
            case displaced
            /// An operation on it was running, and nobody knows how that has ended.
            case interrupted
            /// A disk in the store that no row names. It becomes a volume.
            case found
        }

        package let outcome: Outcome
        package let kind, id, name: String
    }

    /// What resources say about an operation that was interrupted.
    package static let interruption = "The operation was interrupted by the loss of the cloud's database."

    /// In microseconds since 1970.
    package let now: Int64
    /// False if the database is empty or outdated, and the newest backup stands in for the present.
    package var isPresentLive = true
    /// Whether the present tables have lost rows. Otherwise what they lack has been deleted.
    package var hasLostRows = false
    /// Whether the cluster's only machine has lost its data directory, and every guest with it.
    package var hasLostGuests = false
    /// Owns the disks that are found.
    package var adminProject = ""
    /// The ids of all that the resources which stay refer to, their projects included.
    package var needed: Set<String> = []
    /// The ids of what stacks have or had that were changed since the backup. Networks follow those stacks.
    package var changedByStacks: Set<String> = []
    /// The ids of all servers, also deleted ones, and of those whose rows were lost.
    package var servers: Set<String> = []
    package var lostServers: Set<String> = []
    package private(set) var entries: [Entry] = []
    /// Whether the operator has asked for access as the backup has it.
    package var liftsRevocations = false
    /// False if an intruder can have written the present rows, so that they may only take access away.
    var isPresentTrusted = true
    package internal(set) var revocations: [Revocation] = []

    package init(now: Int64) { self.now = now }

    /// Lists those of the rows with these ids that meet a condition, and returns their ids.
    @discardableResult
    package func list(
        _ ids: [String], of table: String, as kind: String, _ outcome: Entry.Outcome, where condition: String = "1",
        in merge: TableMerge
    ) throws -> [String] {
        try merge.define("listed", as: ids)
        let found = try merge.rows.rows(
            "SELECT id, name FROM \(table) WHERE id IN listed AND (\(condition)) ORDER BY id"
        )
        .map { Entry(outcome: outcome, kind: kind, id: $0.text("id") ?? "", name: $0.text("name") ?? "") }
        entries += found
        return found.map(\.id)
    }

    /// Defines the temporary table `stale`: the rows that may be out of date, given those that only the backup has.
    package func defineStale(of table: String, missing: [String], in merge: TableMerge) throws {
        try merge.define("stale", as: isPresentLive ? missing : merge.texts("SELECT id FROM \(table)"))
    }

    /// Takes leases, operations, events and garbage as they are now. Those of a backup would repeat what is long done.
    package func keepWork(_ more: [String] = [], in merge: TableMerge) throws {
        let tables = try merge.tables().filter((["workflow", "outbox", AddedOutbox.table] + more).contains)
        try merge.usePresent(tables + merge.tables().filter { $0 == "lease" })
        for table in tables where !isPresentLive { try merge.rows.run("DELETE FROM \(table)") }
    }
}
