import DiskImages
import JSON
package import Logging
package import PlatformKit
import SQL
import ServiceAPI

/// OpenStack's block storage API (Cinder v3): volumes, snapshots and backups.
package final class BlockStorageService: Sendable {
    let context: Context
    private let logger: Logger

    package init(_ configuration: BlockStorageConfiguration, logger: Logger) throws {
        try ScratchFile.prepare(directory: configuration.scratchDirectory)
        context = try Context(configuration, logger: logger)
        self.logger = logger
        do { try Housekeeping(context: context).heartbeat() } catch {
            context.close()
            throw error
        }
    }

    /// The routes and how errors look.
    package var service: Service {
        var dialect = Dialect()
        dialect.toleratesSpelling = true
        dialect.hidesOtherVersionsActions = true
        var service = Service(
            name: "volume", routes: Routes(context: context).all, dialect: dialect,
            caller: context.configuration.caller, challenge: { _ in "Keystone" },
            fault: { fault, _ in FaultView.body(of: fault) })
        service.countsLastSlash = true
        // Cinder changes a QoS spec's types with GET.
        service.isAudited = { [changes = service.isAudited] route in
            changes(route) || route.path.hasSuffix("associate") || route.path.hasSuffix("/disassociate_all")
        }
        service.owners = ResourceOwner.rows(
            in: context.database,
            [
                Volume.table: ["volumes", "volume_id", "volume_uuid", "source_volid"],
                Snapshot.table: ["snapshots", "snapshot_id"], Backup.table: ["backups", "backup_id"],
                RestorePoint.table: ["restore_points"],
                VolumeTransfer.table: ["os-volume-transfer", "volume-transfers"], "attachment": ["attachments"],
                "message": ["messages"],
            ],
            parents: [
                Snapshot.table: "volume_id", Backup.table: "volume_id", VolumeTransfer.table: "volume_id",
                "attachment": "volume_id",
            ],
            and: [
                "os-quota-sets": .project, "default-types": .project, "project": .project,
                "servers": .service("compute", key: "servers"), "instance_uuid": .service("compute", key: "servers"),
                "imageRef": .service("image", key: "images"), "image_id": .service("image", key: "images"),
                "trash": .oneOf(Trash(context: context).bins.map { .row($0.database, table: TrashItem.table) }),
                "types": .row(context.database, table: "volume_type", column: nil),
                "qos-specs": .row(context.database, table: "qos_spec", column: nil),
            ])
        service.shared = ["os-volume-transfer", "volume-transfers"]
        service.errors = [406, 413]
        service.versions = Versions.all
        return service
    }

    /// Starts the background work. The caller stops the tasks before it closes the service.
    package func startTasks() throws -> [PeriodicTask] {
        let keys = Chore("volume-keys", everySeconds: 10) { [context] in
            try context.keys.reconcile(under: context.leases, goesOn: $0)
            if !context.configuration.hasRelease1Nodes() { try Release1Triggers.drop(from: context.database) }
        }
        return try (Housekeeping(context: context).chores + [keys]).start(logger: logger)
    }

    /// The background work that may wait for a backup target.
    package var verifier: Chore { ScheduledVerification(context: context).chore }

    /// What the trash of all projects holds, with the full size of each disk and snapshot.
    package func trashUsage() throws -> (items: Int, bytes: Int) {
        let kept = try Trash(context: context).entries().map(\.item).filter { $0.eviction == nil }
        return (kept.count, kept.reduce(0) { $0 + $1.countedBytes })
    }

    /// Operations that are stuck, and backups that cannot be relied on.
    package var healthChecks: [HealthCheck] {
        [context.operations.healthCheck(of: "volume"), .writes(of: "volume", to: context.database)]
            + BackupHealth(context: context).checks + [context.keys.healthCheck, QosHealth.check(context.database)]
            + [TrashExpiry(context: context).healthCheck]
    }

    /// Those of these keys that a volume, a snapshot, a backup, an operation or the trash needs.
    package func keysInUse(among keys: Set<String>) throws -> Set<String> {
        keys.subtracting(try context.read { try VolumeKey.unnamed(among: keys, in: $0) })
    }

    /// Starts no more operations, and stops renewing this node's leases.
    package func close() { context.close() }
}

/// An error. The body has it under a name that depends on its status.
private struct FaultView: Document {
    var code = 0
    var message = ""

    static func body(of fault: Fault) -> [String: FaultView] {
        [names[fault.status] ?? "computeFault": FaultView(code: Int(fault.status), message: fault.message)]
    }

    private static let names: [UInt16: String] = [
        400: "badRequest", 401: "unauthorized", 403: "forbidden", 404: "itemNotFound", 405: "badMethod",
        406: "notAcceptable", 409: "conflictingRequest", 413: "overLimit", 503: "serviceUnavailable",
    ]
}
