import Daemon
package import JSON
package import SQL

/// Events that are written in the transaction of the change they describe, and delivered at least once. Those of
/// transactions that share a lock are delivered in order.
/// A repeated event has the same `message_id`.
package enum Outbox {
    /// One of the migrations of a service that has an outbox.
    package static let migration = "CREATE TABLE outbox (number INTEGER PRIMARY KEY, notification TEXT NOT NULL);"

    /// While the broker is unreachable, the oldest events beyond this number are dropped.
    package static let capacity: Int64 = 100_000
    private static let batchSize = 100

    /// Records an event. `publisher` is the service and its host, such as `volume.host1`.
    package static func add(
        _ event: Event, from publisher: String, to table: String = "outbox", _ world: World, in rows: SQLConnection
    ) throws {
        var oldest: Int64?
        let number = try rows.newNumber {
            let bounds = try rows.row(
                "SELECT (SELECT min(number) FROM \(table)) AS oldest, (SELECT max(number) FROM \(table)) AS newest")
            oldest = bounds?.integer("oldest")
            return bounds?.integer("newest") ?? 0
        }
        let notification = event.notification(from: publisher, in: world)
        try rows.run("INSERT INTO \(table) VALUES (?, ?)", [.integer(number), .text(notification.text)])
        guard let oldest, oldest <= number - capacity else { return }
        try rows.run("DELETE FROM \(table) WHERE number <= ?", [.integer(number - capacity)])
    }

    /// Hands waiting events to `publish` until none is left or it returns false. One node at a time does this.
    package static func deliver(from database: Database, leases: Leases, publish: (JSONValue) -> Bool) throws {
        try deliver("outbox", of: database, isFenced: true, acquire: { try leases.acquire("outbox") }, publish: publish)
    }

    static func deliver(
        _ table: String, of database: Database, isFenced: Bool, acquire: () throws -> Lease?,
        publish: (JSONValue) -> Bool
    ) throws {
        func next() throws -> [SQLRow] {
            try database.read { try $0.rows("SELECT * FROM \(table) ORDER BY number LIMIT \(batchSize)") }
        }
        guard try !next().isEmpty, let lease = try acquire() else { return }
        defer { lease.release() }
        while lease.isHeld {
            let delivered = try next().prefix {
                try publish(JSONValue(parsing: Array(($0.text("notification") ?? "").utf8)))
            }
            guard !delivered.isEmpty else { return }
            try database.write(locking: []) { rows in
                rows.keepRevision()
                if isFenced { try lease.check(in: rows) }
                // An event with a lower number may have been committed meanwhile.
                try rows.rows("DELETE FROM \(table) WHERE number IN", among: delivered.map { $0["number"] })
            }
            if delivered.count < batchSize { return }
        }
    }
}
