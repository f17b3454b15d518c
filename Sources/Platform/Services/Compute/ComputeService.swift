package import Hypervisor
package import Logging
package import PlatformKit
import SQL
package import ServiceAPI

/// OpenStack's compute API (Nova 2.1).
package final class ComputeService: Sendable {
    let context: Context

    /// Opens the tables.
    package init(_ configuration: ComputeConfiguration, logger: Logger) throws {
        context = try Context(configuration, logger: logger)
    }

    /// The routes and how errors look.
    package var service: Service {
        var service = Service(
            name: "compute", routes: Routes(context: context).all, dialect: Dialect { $0.toleratesSpelling = true },
            caller: context.configuration.caller, challenge: { _ in "Keystone" }, countsLastSlash: true
        ) { fault, _ in
            let view = ComputeFaultView(code: Int(fault.status), message: HostDetail.removed(from: fault.message))
            return [Self.faultNames[fault.status] ?? "computeFault": view]
        }
        service.owners = ResourceOwner.rows(
            in: context.database,
            [
                Server.table: ["servers", "server_id"], ServerGroup.table: ["os-server-groups"],
                Schedule.table: ["os-schedules"],
            ],
            and: [
                "os-quota-sets": .project, "tenant": .project, "images": .service("image", key: "images"),
                "os-server-backups": .service("volume", key: "restore_points"),
                "os-server-snapshots": .service("volume", key: "restore_points"),
                "os-volumes": .service("volume", key: "volumes"), "os-snapshots": .service("volume", key: "snapshots"),
                "os-floating-ips": .service("networking", key: "floatingips"),
                "os-security-groups": .service("networking", key: "security-groups"),
                "os-security-group-rules": .service("networking", key: "security-group-rules"),
            ])
        service.owners.merge(Self.mentionedResources(in: context.database)) { own, _ in own }
        service.versions = Versions.all
        service.path = { Versions.resolve($0) }
        return service
    }

    /// What requests about servers also name.
    private static func mentionedResources(in database: Database) -> [String: ResourceOwner] {
        let image = ResourceOwner.service("image", key: "images")
        let volume = ResourceOwner.service("volume", key: "volumes")
        let snapshot = ResourceOwner.service("volume", key: "snapshots")
        let network = ResourceOwner.service("networking", key: "networks")
        let port = ResourceOwner.service("networking", key: "ports")
        let flavor = ResourceOwner.row(database, table: "flavor", column: nil)
        return [
            "imageRef": image, "image_id": image, "rescue_image_ref": image, "flavors": flavor, "flavorRef": flavor,
            "os-volume_attachments": volume, "volumeId": volume, "volume_id": volume, "snapshot_id": snapshot,
            "block_device_mapping_v2.uuid": .oneOf([volume, snapshot, image]),
            "backup_id": .service("volume", key: "backups"), "networks.uuid": network, "net_id": network,
            "os-interface": port, "networks.port": port, "port_id": port,
        ]
    }

    /// Gives commands for this node's host to its agent, or with `nil` to nobody.
    package func use(agent: (@Sendable (AgentCommand) -> AgentResponse)?) { context.agent = agent }

    /// Hosts that are down, operations that are stuck, schedules that have failed, and missing backups.
    package var healthChecks: [HealthCheck] {
        [
            Host.healthCheck(context), Headroom.healthCheck(context), context.operations.healthCheck(of: "compute"),
            .writes(of: "compute", to: context.database), ScheduleRun.healthCheck(context),
            CoverageCheck(context: context).healthCheck, context.conditions.healthCheck,
        ]
    }

    /// Whether the operator has a backup schedule for all projects.
    package func hasCloudSchedule() throws -> Bool {
        try context.read { try Schedule.count(where: "kind = 'backup' AND scope = 'cloud'", [], in: $0) } > 0
    }

    /// The console that a token opens; `nil` if it is unknown or has expired.
    package func consoleTarget(token: String) throws -> ConsoleTarget? {
        try context.read { try ConsoleToken.target(of: token, at: context.world.now, in: $0) }
    }

    /// Begins to listen for signals, and returns the background work. The caller stops that before it closes the service.
    package func chores() -> [Chore] {
        let work = Housekeeping(context: context)
        work.listen()
        return work.chores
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

/// An error, under the name that its status has.
private struct ComputeFaultView: Document {
    var code = 0
    var message = ""
}
