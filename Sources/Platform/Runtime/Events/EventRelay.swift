package import JSON
import Logging
package import PlatformKit
import SQL
import Synchronization

/// The durable queues between the services and the consumers of their notifications: metering and the message bus.
///
/// Each consumer has a backlog of its own, in order, so that its outage costs the other nothing. No service ever waits
/// for the bus: only `catchUp` calls it.
package final class EventRelay: Sendable {
    package enum Consumer: String, Sendable {
        case metering, bus
        /// The bus again, for sign-ins and downloads. They describe no change, and anybody can cause any number of
        /// them. So they have a short backlog of their own, which needs no order and is written without a lock.
        case busAccess = "bus-access"
    }

    /// The metering service, in a program that has one.
    package struct Meter: Sendable {
        let concerns: @Sendable (JSONValue) -> Bool
        let record: @Sendable (JSONValue) throws -> Void

        package init(
            concerns: @escaping @Sendable (JSONValue) -> Bool, record: @escaping @Sendable (JSONValue) throws -> Void
        ) {
            self.concerns = concerns
            self.record = record
        }
    }

    /// The bus has not taken an event.
    struct BrokerUnreachable: Error, CustomStringConvertible {
        let description = "the message broker is not accepting events"
    }

    private struct State {
        var meter: Meter?
    }

    static let databaseName = "events"
    /// A restore leaves the events that wait as they are.
    package static let tables = ServiceTables(
        migrations: migrations, state: [StateTables("backlog", "lease", owner: .cloud, .madeAgain)]
    ) { try $1.keepWork(["backlog"], in: $0) }
    static let migrations = [
        Leases.migration,
        """
        CREATE TABLE backlog (
            consumer TEXT NOT NULL, number INTEGER NOT NULL, notification TEXT NOT NULL,
            PRIMARY KEY (consumer, number));
        """,
    ]
    /// Of each backlog. Beyond it the bus loses its oldest events, and those for metering stay in the services' outboxes.
    static let capacity: Int64 = 1_000_000
    private static let accessEvents: Set = ["identity.authenticate", "image.send"]
    private static let accessCapacity: Int64 = 50_000
    private static let batchSize = 100

    package let leases: Leases
    private let database: Database
    private let state = Mutex(State())
    private let send: @Sendable (JSONValue) -> Bool
    private let logger: Logger

    /// The caller closes `leases`. `send` blocks until the bus has a notification, and returns false if it has not.
    init(
        database path: String, node: String, world: World, logger: Logger,
        send: @escaping @Sendable (JSONValue) -> Bool
    ) throws {
        database = try Database(path: path, migrations: Self.migrations)
        leases = try Leases(database: database, node: node, world: world)
        self.logger = logger
        self.send = send
    }

    /// Sets the metering service, or with `nil` releases it.
    package func use(_ meter: Meter?) { state.withLock { $0.meter = meter } }

    private var meter: Meter? { state.withLock { $0.meter } }

    /// Returns whether every consumer has the notification or will get it.
    func offer(_ notification: JSONValue, to consumers: [Consumer]) -> Bool {
        let isAccess = Self.accessEvents.contains(notification["event_type"]?.string ?? "")
        do {
            for consumer in consumers where consumer == .bus || meter?.concerns(notification) == true {
                if consumer == .bus, isAccess {
                    try database.write(locking: []) { try keepAccess(notification, in: $0) }
                    continue
                }
                if consumer == .metering, try waiting(for: consumer, limit: 1).isEmpty,
                    (try? hand(notification, to: consumer)) != nil
                {
                    continue
                }
                let isKept = try database.write(locking: [consumer.rawValue]) {
                    try keep(notification, for: consumer, in: $0)
                }
                guard isKept else { return false }
            }
            return true
        } catch {
            logger.error("Failed to store an event for later delivery", metadata: ["reason": "\(error)"])
            return false
        }
    }

    /// Delivers a consumer's backlog, on one node at a time.
    package func catchUp(_ consumer: Consumer, goesOn: () -> Bool) throws {
        guard try !waiting(for: consumer, limit: 1).isEmpty, let lease = try leases.acquire(consumer.rawValue) else {
            return
        }
        defer { lease.release() }
        while lease.isHeld, goesOn(), case let batch = try waiting(for: consumer, limit: Self.batchSize), !batch.isEmpty
        {
            var handed: [SQLValue] = []
            let outcome = Result {
                for row in batch {
                    try hand(JSONValue(parsing: Array((row.text("notification") ?? "").utf8)), to: consumer)
                    handed.append(row["number"])
                }
            }
            if !handed.isEmpty {
                try database.write(locking: [consumer.rawValue]) { rows in
                    try lease.check(in: rows)
                    // A sign-in with a lower number may have been committed meanwhile.
                    try rows.rows(
                        "DELETE FROM backlog WHERE consumer = ? AND number IN", [.text(consumer.rawValue)],
                        among: handed)
                }
            }
            try outcome.get()
        }
    }

    private func hand(_ notification: JSONValue, to consumer: Consumer) throws {
        switch consumer {
        case .metering:
            guard let meter else { throw Fault.ending }
            try meter.record(notification)
        case .bus, .busAccess: guard send(notification) else { throw BrokerUnreachable() }
        }
    }

    private func waiting(for consumer: Consumer, limit: Int) throws -> [SQLRow] {
        try database.read {
            try $0.rows(
                "SELECT * FROM backlog WHERE consumer = ? ORDER BY number LIMIT \(limit)", [.text(consumer.rawValue)])
        }
    }

    /// How many notifications wait for a consumer.
    func backlog(of consumer: Consumer) throws -> Int64 {
        let (oldest, newest) = try database.read { try numbers(of: consumer, in: $0) }
        return newest == 0 ? 0 : newest - oldest + 1
    }

    /// Both are 0 for an empty backlog.
    private func numbers(of consumer: Consumer, in rows: SQLConnection) throws -> (oldest: Int64, newest: Int64) {
        func end(_ function: String) throws -> Int64 {
            let select = "SELECT \(function)(number) AS n FROM backlog WHERE consumer = ?"
            return try rows.row(select, [.text(consumer.rawValue)])?.integer("n") ?? 0
        }
        return (try end("min"), try end("max"))
    }

    private func keep(_ notification: JSONValue, for consumer: Consumer, in rows: SQLConnection) throws -> Bool {
        let name = SQLValue.text(consumer.rawValue)
        let (oldest, newest) = try numbers(of: consumer, in: rows)
        let number = newest + 1
        let excess = number - Self.capacity
        if excess >= oldest {
            guard consumer == .bus else { return false }
            try rows.run("DELETE FROM backlog WHERE consumer = ? AND number <= ?", [name, .integer(excess)])
        }
        try rows.run("INSERT INTO backlog VALUES (?, ?, ?)", [name, .integer(number), .text(notification.text)])
        return true
    }

    private func keepAccess(_ notification: JSONValue, in rows: SQLConnection) throws {
        let (oldest, newest) = try numbers(of: .busAccess, in: rows)
        guard newest - oldest < Self.accessCapacity else { return }
        let number = try rows.newNumber { newest }
        try rows.run(
            "INSERT INTO backlog VALUES (?, ?, ?)",
            [.text(Consumer.busAccess.rawValue), .integer(number), .text(notification.text)])
    }
}
