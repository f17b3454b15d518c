import Daemon
package import JSON
package import SQL

/// Events that are written in the transaction of the change they describe, and delivered at least once, in order.
/// A repeated event has the same `message_id`.
package enum Outbox {
    /// One of the migrations of a service that has an outbox.
    package static let migration = "CREATE TABLE outbox (number INTEGER PRIMARY KEY, notification TEXT NOT NULL);"

    /// While the broker is unreachable, the oldest events beyond this number are dropped.
    package static let capacity: Int64 = 100_000
    private static let batchSize = 100

    /// Records an event. `publisher` is the service and its host, such as `volume.host1`.
    package static func add(_ event: Event, from publisher: String, _ world: World, in rows: SQLConnection) throws {
        try rows.lockCounters()
        let number = (try rows.row("SELECT max(number) AS last FROM outbox")?.integer("last") ?? 0) + 1
        let notification = event.notification(from: publisher, in: world)
        try rows.run("INSERT INTO outbox VALUES (?, ?)", [.integer(number), .text(notification.text)])
        try rows.run("DELETE FROM outbox WHERE number <= ?", [.integer(number - capacity)])
    }

    /// Hands waiting events to `publish` until none is left or it returns false. One node at a time does this.
    package static func deliver(from database: Database, leases: Leases, publish: (JSONValue) -> Bool) throws {
        func next() throws -> [SQLRow] {
            try database.read { try $0.rows("SELECT * FROM outbox ORDER BY number LIMIT \(batchSize)") }
        }
        guard try !next().isEmpty, let lease = try leases.acquire("outbox") else { return }
        defer { lease.release() }
        while lease.isHeld {
            let delivered = try next().prefix {
                try publish(JSONValue(parsing: Array(($0.text("notification") ?? "").utf8)))
            }
            guard let last = delivered.last else { return }
            try database.write(locking: []) { rows in
                try lease.check(in: rows)
                try rows.run("DELETE FROM outbox WHERE number <= ?", [last["number"]])
            }
            if delivered.count < batchSize { return }
        }
    }
}
