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

    let context: Context

    /// Opens the tables.
    package init(_ configuration: ComputeConfiguration, logger: Logger) throws {
        context = try Context(configuration, logger: logger)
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

    /// Registers this node as a compute host. Returns what to serve at `topic`, and the agent's background work.
    ///
    /// The caller stops the tasks and then calls `closeAgent`. If this throws, it has closed the driver.
    package func startAgent(on driver: any HypervisorDriver) throws -> (endpoint: Endpoint, tasks: [PeriodicTask]) {
        let agent = Agent(context: context, driver: driver)
        do {
            try agent.open()
            context.agent = agent
            return (Endpoint(version: "1.0") { agent.handle($0) }, try agent.chores.start(logger: context.logger))
        } catch {
            context.agent = nil
            agent.close()
            throw error
        }
    }

    /// Ends the agent's work and closes its driver. Guests keep running.
    package func closeAgent() {
        context.agent?.close()
        context.agent = nil
    }

    /// Keeps new servers away from this host at once, instead of when its last heartbeat expires.
    package func markHostDown() throws {
        try context.write { change in
            try change.rows.run(
                "UPDATE compute_host SET updated_at = ?1 WHERE node_id = ?2 AND updated_at > ?1",
                [.integer(change.now - Host.timeout), .text(context.configuration.nodeID)])
        }
    }

    /// Hosts that are down, and operations that are stuck.
    package var healthChecks: [HealthCheck] {
        [
            Host.healthCheck(context), context.operations.healthCheck(of: "compute"),
            .writes(of: "compute", to: context.database),
        ]
    }

    /// Responds to a guest of this host.
    package func metadata(for request: MetadataRequest) -> MetadataResponse {
        MetadataHandler(context: context).respond(to: request)
    }

    /// The console that a token opens; `nil` if it is unknown or has expired.
    package func consoleTarget(token: String) throws -> ConsoleTarget? {
        try context.read { try ConsoleToken.target(of: token, at: context.world.now, in: $0) }
    }

    /// Starts the background work. The caller stops the tasks before it closes the service.
    package func startTasks() throws -> [PeriodicTask] {
        let work = Housekeeping(context: context)
        work.listen()
        return try work.chores.start(logger: context.logger)
    }

    /// Starts no more operations, and stops renewing this node's leases.
    package func close() {
        context.operations.close()
        context.leases.close()
    }

    private static let faultNames: [UInt16: String] = [
        400: "badRequest", 401: "unauthorized", 403: "forbidden", 404: "itemNotFound", 405: "badMethod",
        406: "notAcceptable", 409: "conflictingRequest", 413: "overLimit", 501: "notImplemented",
        503: "serviceUnavailable",
    ]
}
