package import SQL
import Synchronization

extension HealthCheck {
    /// Whether a service with the table of `Leases` can write, although its database can be read.
    ///
    /// On a server it writes a row every ten seconds. A file is written only after a write of the service has failed, so
    /// an idle machine stays idle.
    package static func writes(of service: String, to database: Database) -> HealthCheck {
        let examinedFailures = Mutex(0)
        let runs = Mutex(0)
        return HealthCheck("\(service)-writes", impact: .apis, every: .seconds(2)) { outcome in
            let failures = database.failedWriteCount
            let hasFailed = examinedFailures.withLock { $0 != failures }
            let isDue =
                database.isOnServer
                && runs.withLock { count in
                    defer { count = (count + 1) % 5 }
                    return count == 0
                }
            // The check `database` reports one that cannot be read.
            guard hasFailed || isDue, isReadable(database) else { return }
            func change(_ rows: SQLConnection) throws {
                rows.keepRevision()
                try rows.run("UPDATE lease SET expires_at = 1 - expires_at WHERE name = ''")
            }
            do {
                // A write that has failed may have needed the lock of the whole service.
                try hasFailed ? database.write(change) : database.write(locking: [], change)
                examinedFailures.withLock { $0 = failures }
            } catch {
                guard isReadable(database) else { return }
                let finding = Finding.problem(
                    "database-unwritable", "The \(service) service cannot write to its database",
                    fix: "Free space on the database's disk, or end the process that holds its lock. "
                        + "With control nodes, `ringfort control` must show a synchronous standby. "
                        + "The service recovers by itself.")
                outcome.findings.append(finding.because(Finding.reason(error)))
            }
        }
    }

    private static func isReadable(_ database: Database) -> Bool {
        (try? database.read { try $0.row("SELECT 1") != nil }) == true
    }
}
