package import HostNetwork
package import Hypervisor
package import JSON
package import Logging
package import PlatformKit
import SQL
package import ServiceAPI

/// OpenStack's compute API (Nova 2.1).
package final class ComputeService: Sendable {
    let context: Context
    private let metadataCopies = MetadataCopies()

    /// Opens the tables.
    package init(_ configuration: ComputeConfiguration, logger: Logger) throws {
        context = try Context(configuration, logger: logger)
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

    /// What the agent of this node's host asks.
    package var controlPlane: any ControlPlane { ownHost }

    /// Gives commands for this node's host to its agent, or with `nil` to nobody.
    package func use(agent: (@Sendable (AgentCommand) -> AgentResponse)?) { context.agent = agent }

    /// Gives this host's agent a command from another node, and returns its response.
    package func receive(command: JSONValue) -> JSONValue { context.receive(command).json }

    /// The service's background work for the servers of this node's host.
    package var hostChores: [Chore] {
        [Chore("compute-addresses", everySeconds: 60) { [ownHost] _ in try ownHost.refreshAddresses() }]
    }

    /// Keeps guests' metadata available while a database on another machine is down.
    package var metadataChore: Chore {
        Chore("compute-metadata", everySeconds: 5) { [self] _ in try metadataCopies.refresh(context) }
    }

    private var ownHost: HostControl {
        let node = context.configuration
        return HostControl(context: context, name: node.hostName, nodeID: node.nodeID, ipAddress: node.address)
    }

    /// Keeps new servers away from this host at once, instead of when its last heartbeat expires.
    package func markHostDown() throws {
        try context.write { change in
            try change.rows.run(
                "UPDATE compute_host SET updated_at = ?1 WHERE node_id = ?2 AND updated_at > ?1",
                [.integer(change.now - Host.timeout), .text(context.configuration.nodeID)])
        }
    }

    /// Hosts that are down, operations that are stuck, and schedules that have failed.
    package var healthChecks: [HealthCheck] {
        [
            Host.healthCheck(context), Headroom.healthCheck(context), context.operations.healthCheck(of: "compute"),
            .writes(of: "compute", to: context.database), ScheduleRun.healthCheck(context),
        ]
    }

    /// Responds to a guest of this host.
    package func metadata(for request: MetadataRequest) -> MetadataResponse {
        MetadataHandler(context: context, copies: metadataCopies).respond(to: request)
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
