import DiskImages
import JSON
package import Logging
package import PlatformKit
import SQL

/// OpenStack's block storage API (Cinder v3): volumes, snapshots and backups.
package final class BlockStorageService: Sendable {
    let context: Context
    private let logger: Logger

    package init(_ configuration: BlockStorageConfiguration, logger: Logger) throws {
        try ScratchFile.prepare(directory: configuration.scratchDirectory)
        context = try Context(configuration, logger: logger)
        self.logger = logger
        do { try Housekeeping(context: context).heartbeat() } catch {
            context.leases.close()
            throw error
        }
    }

    /// Copies the tables from a file to a new schema on a PostgreSQL server; see `Database`.
    package static func move(from path: String, to address: String) throws {
        try Database.move(from: path, to: address, migrations: Schema.migrations)
    }

    /// The routes and how errors look.
    package var service: Service {
        var service = Service(
            name: "volume", routes: Routes(context: context).all, caller: context.configuration.caller,
            challenge: { _ in "Keystone" }, countsLastSlash: true
        ) { fault, _ in
            [
                Self.faultNames[fault.status] ?? "computeFault": [
                    "code": .integer(Int(fault.status)), "message": .string(fault.message),
                ]
            ]
        }
        service.versions = Versions.all
        return service
    }

    /// Starts the background work. The caller stops the tasks before it closes the service.
    package func startTasks() throws -> [PeriodicTask] {
        let work = Housekeeping(context: context)
        let tasks: [(name: String, seconds: UInt64, run: @Sendable (() -> Bool) throws -> Void)] = [
            ("volume-jobs", 1, { _ in try work.resumeJobs() }), ("volume-events", 1, { _ in try work.deliverEvents() }),
            ("volume-heartbeat", 15, { _ in try work.heartbeat() }),
            ("volume-garbage", 1, { try work.deleteGarbage(goesOn: $0) }),
            ("volume-sweeper", 60, { try work.sweep(goesOn: $0) }),
        ]
        var started: [PeriodicTask] = []
        do {
            for task in tasks {
                started.append(try PeriodicTask(task.name, everySeconds: task.seconds, logger: logger, task.run))
            }
        } catch {
            for task in started { task.stop() }
            throw error
        }
        return started
    }

    /// Operations that are stuck.
    package var healthChecks: [HealthCheck] {
        [context.workflows.healthCheck(of: "volume"), .writes(of: "volume", to: context.database)]
    }

    /// Stops renewing this node's leases.
    package func close() { context.leases.close() }

    private static let faultNames: [UInt16: String] = [
        400: "badRequest", 401: "unauthorized", 403: "forbidden", 404: "itemNotFound", 405: "badMethod",
        406: "notAcceptable", 409: "conflictingRequest", 413: "overLimit", 503: "serviceUnavailable",
    ]
}
