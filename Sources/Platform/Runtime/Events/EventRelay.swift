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
    package enum Consumer: String, CaseIterable, Sendable { case metering, bus }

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

    private struct BrokerUnreachable: Error, CustomStringConvertible {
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
    /// These describe no change, and anybody can cause any number of them. So only a short backlog of the bus takes them.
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
        do {
            for consumer in consumers where consumer == .bus || meter?.concerns(notification) == true {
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
            var last: SQLValue?
            let outcome = Result {
                for row in batch {
                    try hand(JSONValue(parsing: Array((row.text("notification") ?? "").utf8)), to: consumer)
                    last = row["number"]
                }
            }
            if let last {
                try database.write(locking: [consumer.rawValue]) { rows in
                    try lease.check(in: rows)
                    try drop(through: last, of: consumer, in: rows)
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
        case .bus: guard send(notification) else { throw BrokerUnreachable() }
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
        let isAccess = Self.accessEvents.contains(notification["event_type"]?.string ?? "")
        if consumer == .bus, isAccess, number - oldest > Self.accessCapacity { return true }
        let excess = number - Self.capacity
        if excess >= oldest {
            guard consumer == .bus else { return false }
            try drop(through: .integer(excess), of: consumer, in: rows)
        }
        try rows.run("INSERT INTO backlog VALUES (?, ?, ?)", [name, .integer(number), .text(notification.text)])
        return true
    }

    private func drop(through number: SQLValue, of consumer: Consumer, in rows: SQLConnection) throws {
        try rows.run("DELETE FROM backlog WHERE consumer = ? AND number <= ?", [.text(consumer.rawValue), number])
    }
}
