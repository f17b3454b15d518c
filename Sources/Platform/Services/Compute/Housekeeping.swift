import JSON
import PlatformKit
import SQL

/// The periodic work of the service. Any node may run it at any time.
struct Housekeeping: Sendable {
    /// For how long deleted servers count in usage reports, and history is kept.
    private static let retention = 400 * 86400 * Moment.second

    /// Servers whose passwords are encrypted in one transaction.
    private static let passwordBatch = 100

    let context: Context

    var chores: [Chore] {
        let (voting, recovery) = (HostVoting(context: context), HostRecovery(context: context))
        let (maintenance, retry) = (Maintenance(context: context), MigrationRetry(context: context))
        let (spreading, conditions) = (LoadSpreading(context: context), ConditionWatch(context: context))
        return [
            Chore("compute-failover", everySeconds: 1) { goesOn in
                try voting.run()
                try recovery.run(goesOn: goesOn)
            },
            Chore("compute-maintenance", everySeconds: 2) { _ in
                try retry.run()
                try maintenance.run()
            },
            Chore("compute-conditions", everySeconds: 1) { _ in try conditions.run() },
            Chore("compute-spreading", everySeconds: 60) { _ in try spreading.run() },
            Chore("compute-jobs", everySeconds: 1) { _ in try context.operations.resume(plan) },
            Chore("compute-events", everySeconds: 1) { _ in try deliverEvents() },
            Chore("compute-schedules", everySeconds: 5) { try ScheduleRunner(context: context).run(goesOn: $0) },
            Chore("compute-sweeper", everySeconds: 60) { try sweep(goesOn: $0) },
        ]
    }

    /// Has signals continue operations, until the engine is closed.
    func listen() { context.operations.listen(to: [.operation, .volume, .port, .command], plan) }

    @Sendable private func plan(_ input: JSONValue) throws -> OperationPlan {
        try ServerOperations.read(input).plan(in: context)
    }

    func deliverEvents() throws {
        try Outbox.deliver(from: context.database, leases: context.leases, publish: context.configuration.publish)
    }

    /// Drops what has expired, and releases the disks that failed operations have left.
    func sweep(goesOn: () -> Bool) throws {
        guard let lease = try context.leases.acquire("sweep") else { return }
        defer { lease.release() }
        while goesOn(), try encryptPasswords() == Self.passwordBatch {}
        try context.write(locking: []) { change in
            try change.rows.run("DELETE FROM console_token WHERE expires_at < ?", [.integer(change.now)])
            let expired = SQLValue.integer(context.world.trusted - Self.retention)
            try change.rows.run("DELETE FROM server WHERE deleted_at < ?", [expired])
            try change.rows.run("DELETE FROM server_action WHERE finished_at < ?", [expired])
        }
        try ScheduleRunner(context: context).resumeStalled()
        var failure: (any Error)?
        let condition = "deleted_at IS NULL AND last_job_id IS NULL AND json_contains(disks, ?)"
        for server in try context.read({ try Server.all(where: condition, [#"[{"state": "discarded"}]"#], in: $0) }) {
            guard goesOn() else { return }
            let disks = Array(server.disks.filter { $0.state == .discarded })
            do { try ServerResources(context: context, server: server).release(disks) } catch {
                failure = failure ?? error
                continue
            }
            try context.write(locking: [.server(server.id)]) { change in
                guard var server = try Server.find(server.id, in: change.rows) else { return }
                server.disks.removeAll { disk in disks.contains { $0.attachmentID == disk.attachmentID } }
                try change.save(&server)
            }
        }
        try context.sweepRestorePoints()
        if let failure { throw failure }
    }

    /// Encrypts some of the passwords that an earlier release has stored in clear text. Returns their number.
    private func encryptPasswords() throws -> Int {
        guard try context.read({ try Server.count(where: "admin_pass IS NOT NULL", [], in: $0) }) > 0 else { return 0 }
        return try context.write { change in
            let servers = try Server.all(where: "admin_pass IS NOT NULL LIMIT \(Self.passwordBatch)", in: change.rows)
            for var server in servers {
                try server.encryptPassword(with: change.passwords)
                try server.update(in: change.rows)
            }
            return servers.count
        }
    }
}
