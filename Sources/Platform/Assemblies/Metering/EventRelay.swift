package import JSON
package import Logging
import Messaging
package import Metering
package import PlatformKit
import SQL

/// Hands the services' notifications to metering and to the message bus. What one of them cannot take waits in a backlog
/// of its own, in order, so that its outage costs the other nothing.
package final class EventRelay: Sendable {
    package enum Consumer: String, CaseIterable, Sendable { case metering, bus }

    private struct BrokerUnreachable: Error, CustomStringConvertible {
        let description = "the message broker is not accepting events"
    }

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
    /// Beyond this the bus loses its oldest events, and those for metering stay in the services' outboxes. Sign-ins and
    /// downloads are dropped from half of it on.
    private static let capacity: [Consumer: Int64] = [.metering: 1_000_000, .bus: 100_000]
    private static let batchSize = 100

    package let leases: Leases
    private let database: Database
    private let metering: MeteringService
    private let send: @Sendable (JSONValue) -> Bool
    private let logger: Logger

    /// The caller closes `leases`. `send` blocks until the bus has a notification, and returns false if it has not.
    package init(
        database path: String, node: String, metering: MeteringService, world: World, logger: Logger,
        send: @escaping @Sendable (JSONValue) -> Bool
    ) throws {
        database = try Database(path: path, migrations: Self.migrations)
        leases = try Leases(database: database, node: node, world: world)
        self.metering = metering
        self.logger = logger
        self.send = send
    }

    /// Stores a notification for the bus without trying to deliver it. Returns false if the database has failed.
    package func enqueue(_ notification: JSONValue) -> Bool { offer(notification, to: [.bus], triesAtOnce: false) }

    /// Returns whether every consumer has the notification or will get it.
    func offer(_ notification: JSONValue, to consumers: [Consumer], triesAtOnce: Bool = true) -> Bool {
        do {
            for consumer in consumers where consumer == .bus || metering.concerns(notification) {
                if triesAtOnce, try waiting(for: consumer, limit: 1).isEmpty,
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
        case .metering: try metering.record(notification)
        case .bus: guard send(notification) else { throw BrokerUnreachable() }
        }
    }

    private func waiting(for consumer: Consumer, limit: Int) throws -> [SQLRow] {
        try database.read {
            try $0.rows(
                "SELECT * FROM backlog WHERE consumer = ? ORDER BY number LIMIT \(limit)", [.text(consumer.rawValue)])
        }
    }

    private func keep(_ notification: JSONValue, for consumer: Consumer, in rows: SQLConnection) throws -> Bool {
        let name = SQLValue.text(consumer.rawValue)
        func end(_ function: String) throws -> Int64 {
            try rows.row("SELECT \(function)(number) AS n FROM backlog WHERE consumer = ?", [name])?.integer("n") ?? 0
        }
        let number = try end("max") + 1
        let (capacity, oldest) = (Self.capacity[consumer] ?? 0, try end("min"))
        let isReport = EventSender.reports.contains(notification["event_type"]?.string ?? "")
        if consumer == .bus, isReport, number - oldest > capacity / 2 { return true }
        let excess = number - capacity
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

extension EventRelay: EventKeeper {
    package func offer(_ notification: JSONValue, toBroker: Bool) -> Bool {
        offer(notification, to: toBroker ? [.metering, .bus] : [.metering])
    }
}
