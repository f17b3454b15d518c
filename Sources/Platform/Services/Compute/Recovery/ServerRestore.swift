package import PlatformKit
import SQL
import ServiceAPI

extension ComputeService {
    /// Servers and hosts stay as they are now. Flavors, key pairs, aggregates and quotas go back.
    package static var tables: ServiceTables {
        var tables = ServiceTables(migrations: Schema.migrations, state: Schema.state, recovery: LostServers.steps) {
            try ServerRestore(merge: $0, restoration: $1).run()
        }
        tables.prepare = { merge, restoration in
            // A deleted server keeps its row for over a year, so one that has none has lost it.
            restoration.lostServers = Set(
                try merge.texts("SELECT id FROM server WHERE deleted_at IS NULL EXCEPT SELECT id FROM present.server"))
            restoration.hasLostRows = restoration.hasLostRows || !restoration.lostServers.isEmpty
        }
        return tables
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String {
        try context.database.changeMark(ignoring: [
            "host_vote", "console_token", "compute_host.updated_at", "compute_host.lost_at", "compute_host.cpu_percent",
            "compute_host.used_ram",
        ])
    }
}

/// Merges the compute tables of a backup with the present ones.
private struct ServerRestore {
    let merge: TableMerge
    let restoration: Restoration

    private static let isLive = "deleted_at IS NULL"

    func run() throws {
        let before = try merge.texts("SELECT id FROM server WHERE \(Self.isLive)")
        let parts = ["server_action", "server_migration", "console_token"].map { (table: $0, column: "server_id") }
        let servers = try merge.unite(Server.table, with: parts)
        try list(servers.new, .kept, where: Self.isLive)
        try list(servers.missing, .returned, where: Self.isLive)
        try list(before, .deleted, where: "deleted_at IS NOT NULL")
        for table in ["compute_host", "server_group"] { try merge.unite(table) }
        let schedules = try merge.unite(Schedule.table, with: [(ScheduleRun.table, "schedule_id")])
        // What a removed schedule has left is its user's now, and must not be pruned when the schedule returns.
        for id in schedules.missing {
            try merge.rows.run("DELETE FROM schedule_run WHERE schedule_id = ?", [.text(id)])
        }
        try restoration.keepWork(["host_vote"], in: merge)
        try merge.take(
            "counter", where: "n > ifnull((SELECT n FROM main.counter AS old WHERE old.name = counter.name), 0)")

        try restoration.defineStale(of: Server.table, missing: servers.missing, in: merge)
        // No guest is left to confirm a row or to share its disks, so the only host boots them as after a power cut.
        let hostCount = try merge.rows.rows("SELECT 1 FROM compute_host").count
        let isDoubtful = restoration.hasLostGuests && hostCount == 1 ? "last_job_id IS NOT NULL" : "1"
        try merge.rows.run(
            "UPDATE server SET is_unconfirmed = 1 "
                + "WHERE id IN stale AND \(Self.isLive) AND host IS NOT NULL AND \(isDoubtful)")
        try endOperations()

        restoration.servers = Set(try merge.texts("SELECT id FROM server"))
        for row in try merge.rows.rows("SELECT project_id, flavor_id, interfaces FROM server WHERE \(Self.isLive)") {
            restoration.needed.formUnion(
                try row.value("interfaces", as: [ServerInterface].self).compactMap(\.portID?.text))
            restoration.needed.formUnion(["project_id", "flavor_id"].compactMap(row.text))
        }
        try merge.define("needed", as: restoration.needed)
        try merge.define("taken", as: merge.takeNew("flavor", where: "id IN needed"))
        try merge.take("flavor_access", where: "flavor_id IN taken")
        try merge.takeNew("key_pair", where: "name IN needed")
        try merge.takeNew("host_aggregate", where: "id IN needed OR CAST(number AS TEXT) IN needed")
    }

    private func list(_ ids: [String], _ outcome: Restoration.Entry.Outcome, where condition: String) throws {
        try restoration.list(ids, of: Server.table, as: "server", outcome, where: condition, in: merge)
    }

    /// Neither going on nor undoing is safe for an operation that has come further than its rows say.
    private func endOperations() throws {
        let interrupted = try Server.all(where: "id IN stale AND last_job_id IS NOT NULL", in: merge.rows)
        try list(interrupted.map(\.id.text), .interrupted, where: Self.isLive)
        for var server in interrupted {
            server.fail(with: Restoration.interruption, at: restoration.now)
            // Nobody could detach these, and they would keep their backups from being deleted.
            server.disks.update(where: { $0.role == .backup && $0.state == .staged }) { $0.discard() }
            server.disks.update(where: { $0.role == .backup && $0.state == .detaching }) { $0.state = .attached }
            server.jobID = nil
            server.lastJobID = nil
            server.taskState = nil
            server.migrationID = nil
            server.status = server.impliedStatus
            try server.update(in: merge.rows)
            try merge.rows.run(
                "UPDATE server_action SET finished_at = ?, problem = ? WHERE server_id = ? AND finished_at IS NULL",
                [.integer(restoration.now), .text(Restoration.interruption), server.id.sql])
            try merge.rows.run(
                "UPDATE server_migration SET status = 'error' WHERE server_id = ? "
                    + "AND status IN ('accepted', 'migrating', 'preparing', 'running', 'cancelling')",
                [server.id.sql])
        }
    }
}
