package import SQL

/// What a service says about its tables, for moving them, backing them up and restoring them.
package struct ServiceTables: Sendable {
    /// Works on the tables of a backup.
    package typealias Step = @Sendable (TableMerge, Restoration) throws -> Void

    package let migrations: [String]
    package let state: [StateTables]
    /// Takes out of the backup what has been revoked since. Runs first, and alone in a rollback to a file.
    package var revocations: Step = { _, _ in }
    /// Runs before any service's `merge`.
    package var prepare: Step = { _, _ in }
    /// Brings in what must not go back in time. All else is restored as the backup has it.
    package let merge: Step
    /// Without one, the tables are neither copied to backup targets nor recovered from there.
    package let recovery: RecoverySteps?

    package init(
        migrations: [String], state: [StateTables] = [], recovery: RecoverySteps? = nil, merge: @escaping Step
    ) {
        self.state = state
        self.migrations = migrations
        self.recovery = recovery
        self.merge = merge
    }
}

extension Database {
    /// A text that changes with any row of any table, and so prompts a backup of the cloud's databases.
    ///
    /// - Parameter selfChanging: the tables and `TABLE.COLUMN` that change while no user does anything, such as
    ///   heartbeats and measurements. They wait for the next backup.
    package func changeMark(ignoring selfChanging: Set<String> = []) throws -> String {
        try digest(ignoring: selfChanging.union(["workflow", "lease", "outbox", AddedOutbox.table]))
    }
}
