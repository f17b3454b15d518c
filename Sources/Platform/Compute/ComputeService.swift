package import HostNetwork
package import Hypervisor
import JSON
package import Logging
package import Messaging
package import PlatformKit
import SQL

/// OpenStack's compute API (Nova 2.1), and on a hypervisor the agent of that host.
package final class ComputeService: Sendable {
    /// Where agents take commands. Each serves it under the name of its host.
    package static let topic = Topic("ringfort", "compute-agent")

    private let context: Context

    /// Opens the tables, and registers this host if it runs guests.
    package init(_ configuration: ComputeConfiguration, logger: Logger) throws {
        context = try Context(configuration, logger: logger)
        do { try context.agent?.open() } catch {
            context.close()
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
            name: "compute", routes: Routes(context: context).all, caller: context.configuration.caller,
            challenge: { _ in "Keystone" }, countsLastSlash: true
        ) { fault, _ in
            let error: JSONValue = [
                "code": .integer(Int(fault.status)), "message": .string(HostDetail.removed(from: fault.message)),
            ]
            return [Self.faultNames[fault.status] ?? "computeFault": error]
        }
        (service.versions, service.path) = (Versions.all, { Versions.resolve($0) })
        return service
    }

    /// What to serve at `topic`; `nil` unless this node runs guests.
    package var agentEndpoint: Endpoint? {
        context.agent.map { agent in Endpoint(version: "1.0") { agent.handle($0) } }
    }

    /// Responds to a guest of this host.
    package func metadata(for request: MetadataRequest) -> MetadataResponse {
        MetadataHandler(context: context).respond(to: request)
    }

    /// The console that a token opens; `nil` if it is unknown or has expired.
    package func consoleTarget(token: String) throws -> ConsoleTarget? {
        try context.read { try ConsoleToken.target(of: token, in: $0) }
    }

    /// Starts the background work. The caller stops the tasks before it closes the service.
    package func startTasks() throws -> [PeriodicTask] {
        typealias Task = (name: String, seconds: UInt64, run: @Sendable (() -> Bool) throws -> Void)
        let work = Housekeeping(context: context)
        var tasks: [Task] = [
            ("compute-jobs", 1, { _ in try work.resumeJobs() }),
            ("compute-events", 1, { _ in try work.deliverEvents() }),
            ("compute-sweeper", 60, { try work.sweep(goesOn: $0) }),
        ]
        if let agent = context.agent {
            let reconciler = Reconciler(agent: agent)
            tasks.append(("compute-heartbeat", 5, { _ in try agent.heartbeat() }))
            tasks.append(("compute-reconciler", 1, { _ in try reconciler.runIfDue() }))
        }
        var started: [PeriodicTask] = []
        do {
            for task in tasks {
                let logger = context.logger
                started.append(try PeriodicTask(task.name, everySeconds: task.seconds, logger: logger, task.run))
            }
        } catch {
            for task in started { task.stop() }
            throw error
        }
        return started
    }

    /// Ends the agent's work and stops renewing this node's leases. Guests keep running.
    package func close() { context.close() }

    private static let faultNames: [UInt16: String] = [
        400: "badRequest", 401: "unauthorized", 403: "forbidden", 404: "itemNotFound", 405: "badMethod",
        406: "notAcceptable", 409: "conflictingRequest", 413: "overLimit", 501: "notImplemented",
        503: "serviceUnavailable",
    ]
}
