package import JSON
package import SQL

/// The `Outbox` of identity and of images, which had none in release 1.0.
///
/// Its table is not counted, so that release still opens the database. It has a name of its own, because that
/// release's restore expects a table `outbox` in both the backup and the present database, or in neither.
package struct AddedOutbox: Sendable {
    package static let table = "unsent_event"
    /// One of the service's migrations.
    package static let migration =
        "CREATE TABLE IF NOT EXISTS unsent_event (number INTEGER PRIMARY KEY, notification TEXT NOT NULL)"

    private let service, host: String
    private let database: Database
    private let world: World

    package init(of service: String, on host: String, in database: Database, _ world: World) {
        self.service = service
        self.host = host
        self.database = database
        self.world = world
    }

    /// Records events in the transaction of their change.
    package func add(_ events: [Event], in rows: SQLConnection) throws {
        for event in events { try Outbox.add(event, from: "\(service).\(host)", to: Self.table, world, in: rows) }
    }

    /// As `Outbox.deliver`. `leases` are those of another database.
    ///
    /// So the deletion of delivered events is not fenced, and need not be: a server never uses a number again, and a
    /// file has one process. A node that has lost the lease can only repeat events.
    package func deliver(leases: Leases, publish: (JSONValue) -> Bool) throws {
        try Outbox.deliver(
            Self.table, of: database, isFenced: false, acquire: { try leases.acquire("outbox \(service)") },
            publish: publish)
    }
}

extension Database {
    /// Makes a request's change, and records its events (`Service.recordEvents`) in the same transaction.
    ///
    /// - Parameters:
    ///   - call: the request.
    ///   - locks: as for `write(locking:)`; `nil` locks the whole service.
    ///   - change: returns the response, from which the events are derived.
    @discardableResult
    package func write(for call: Call, locking locks: [String]? = nil, _ change: (SQLConnection) throws -> Reply) throws
        -> Reply
    {
        func changeAndRecord(_ rows: SQLConnection) throws -> Reply {
            let reply = try change(rows)
            try call.recordEvents(reply, rows)
            return reply
        }
        guard let locks else { return try write(changeAndRecord) }
        return try write(locking: locks, changeAndRecord)
    }
}
