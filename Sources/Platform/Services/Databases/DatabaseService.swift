package import Cryptography
package import Hypervisor
package import JSON
package import Logging
package import PlatformKit
import SQL
package import ServiceAPI
package import VirtualDisk

/// What the database service needs from the node that it runs on.
package struct DatabaseServiceConfiguration: Sendable {
    /// Makes a request of the Swift API.
    package typealias ObjectStore =
        @Sendable (_ method: String, _ path: String, _ headers: [String: String], _ body: [UInt8]?) throws -> (
            status: Int, body: [UInt8]
        )

    /// The path or URL of the service's own tables.
    let database: String
    let nodeID, hostName: String
    let clusterKey: ClusterKey
    /// Another service by name, if it runs.
    let service: @Sendable (_ name: String) -> LocalService?
    let caller: @Sendable (_ token: String) throws -> Caller?
    /// Returns whether the notification was delivered.
    let publish: @Sendable (JSONValue) -> Bool
    /// For operations, and for the monitor's probes, which wait for guests.
    let work, probes: LongWork
    let world: World
    let objectStore: ObjectStore
    /// For the transfers of logs, which must not hold up probes.
    package var transfers: LongWork
    /// Where the archives of logs are.
    package var archiveStore: @Sendable () throws -> any DiskStore = { throw Fault(503, "There is no store.") }
    /// The servers whose guests do not work, or may not.
    package var conditions: @Sendable () throws -> [ServerID: GuestCondition] = { [:] }

    package init(
        database: String, nodeID: String, hostName: String, clusterKey: ClusterKey,
        service: @escaping @Sendable (_ name: String) -> LocalService?,
        caller: @escaping @Sendable (_ token: String) throws -> Caller?,
        publish: @escaping @Sendable (JSONValue) -> Bool, work: @escaping LongWork, probes: @escaping LongWork,
        world: World, objectStore: @escaping ObjectStore
    ) {
        self.database = database
        self.nodeID = nodeID
        self.hostName = hostName
        self.clusterKey = clusterKey
        self.service = service
        self.caller = caller
        self.publish = publish
        self.objectStore = objectStore
        self.work = work
        self.probes = probes
        transfers = probes
        self.world = world
    }
}

/// OpenStack's database API (Trove 1.0).
package final class DatabaseService: Sendable {
    /// The hidden container of the archives of logs.
    package static let container = "database-logs"

    let context: Context

    /// Opens the tables.
    package init(_ configuration: DatabaseServiceConfiguration, logger: Logger) throws {
        context = try Context(configuration, logger: logger)
    }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String {
        try context.database.changeMark(ignoring: ["instance.health", "instance.probed_at", Archive.table])
    }

    /// By project: the bytes of the logs that its instances have archived. What is in the trash is not billed.
    package func archiveBytes() throws -> [String: Int] {
        let archives = try context.read { try Archive.all(where: "instance_id IN (SELECT id FROM instance)", in: $0) }
        return Dictionary(archives.map { ($0.projectID, $0.keptBytes) }, uniquingKeysWith: +)
    }

    /// The routes and how errors look.
    package var service: Service {
        var service = Service(
            name: "database", routes: Routes(context: context).all, dialect: .trove,
            caller: context.configuration.caller,
            challenge: { _ in "Keystone" }
        ) { fault, _ in
            [
                Self.faultNames[fault.status] ?? "instanceFault": ErrorView(
                    code: Int(fault.status), message: fault.message)
            ]
        }
        service.owners = ResourceOwner.rows(
            in: context.database,
            [
                Instance.table: ["instances", "instance"], Backup.table: ["backups"],
                ConfigurationGroup.table: ["configurations"],
            ],
            and: ["quotas": .project])
        service.errors = [413, 422, 501, 502]
        service.path = { Routes.resolve($0) }
        return service
    }

    /// Starts the background work. The caller stops the tasks before it closes the service.
    package func startTasks() throws -> [PeriodicTask] {
        context.operations.listen(to: Self.signals, context.plan)
        return try chores.start(logger: context.logger)
    }

    /// What operations wait for.
    static let signals: Set<Signal.Kind> = [.operation, .server, .volume]

    var chores: [Chore] {
        [
            Chore("database-jobs", everySeconds: 1) { [context] _ in try context.operations.resume(context.plan) },
            Chore("database-monitor", everySeconds: 1) { [context] _ in try Monitor(context: context).probeAllDue() },
            Chore("database-conditions", everySeconds: 1) { [context] _ in
                try Monitor(context: context).followConditions()
            },
            Chore("database-archives", everySeconds: 20) { [context] in
                try ArchiveRetention(context: context).run(while: $0)
            },
            Chore("database-events", everySeconds: 1) { [context] _ in
                try Outbox.deliver(
                    from: context.database, leases: context.leases, publish: context.configuration.publish)
            },
        ]
    }

    /// Operations that are stuck, and archives and certificates that are overdue.
    package var healthChecks: [HealthCheck] {
        [
            context.operations.healthCheck(of: "database"), .writes(of: "database", to: context.database),
            Archiver(context: context).healthCheck, Provision.healthCheck(context),
        ]
    }

    /// Guests keep running. Operations stop after their current step, and go on after the next start or on another node.
    package func close() { context.close() }

    private static let faultNames: [UInt16: String] = [
        400: "badRequest", 401: "unauthorized", 403: "forbidden", 404: "itemNotFound", 405: "badMethod",
        409: "conflict", 413: "overLimit", 422: "unprocessableEntity", 429: "rateLimit", 501: "notImplemented",
        503: "serviceUnavailable",
    ]
}

/// An error. A body has it under the name of its kind.
private struct ErrorView: Document {
    var code = 0
    var message = ""
}
