import JSON
import PlatformKit
import SQL

/// The actions that move a server to another flavor or host. A named host must pass the scheduler, even with `force`.
struct MigrationActions: Sendable {
    let context: Context

    var all: [Action] {
        [
            Action("resize", .writer("servers:resize"), resize),
            Action("confirmResize", .writer("servers:confirm_resize")) { try decide($0, .confirmResize) },
            Action("revertResize", .writer("servers:revert_resize")) { try decide($0, .revertResize) },
            Action("migrate", .admin("os-migrate-server:migrate"), migrate),
            Action("os-migrateLive", .admin("os-migrate-server:migrate_live"), migrateLive),
            Action("evacuate", .admin("os-evacuate"), evacuate),
        ]
    }

    private func begin(
        _ kind: Job.Kind, _ type: Migration.Kind, _ server: inout Server, host: String? = nil, flavor: Flavor? = nil,
        _ call: Call, _ change: Change
    ) throws -> Job {
        var job = Job(kind, for: server, call)
        job.host = try Host.requested(host, in: change.rows)?.name
        guard host == nil || host != server.host else { throw Fault.invalid("The target host can't be the same one.") }
        let isUp = try Host.find(named: server.host, in: change.rows)?.isUp ?? false
        guard isUp || type == .evacuation else { throw Fault.conflict("The server's host is down.") }
        guard !isUp || type != .evacuation else {
            throw Fault.invalid("Compute service of \(server.host ?? "") is still in use.")
        }
        let migration = Migration(
            id: UUIDText.make(), number: try change.nextNumber(of: Migration.table), serverID: server.id,
            projectID: call.caller?.project?.id ?? server.projectID, userID: call.userID, kind: type,
            source: server.host,
            oldFlavor: server.flavor, newFlavor: flavor ?? server.flavor, wasStopped: server.vmState == .stopped,
            createdAt: change.now, updatedAt: change.now)
        try migration.insert(in: change.rows)
        (server.migrationID, job.migrationID) = (migration.id, migration.id)
        return job
    }

    private func resize(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let flavorRef: JSONValue
            let diskConfig: ServerFields.DiskConfig?
        }
        let request: Request = try call.request("resize")
        try context.start(call) { server, change in
            let (old, new) = (server.flavor, try Flavor.referenced(by: request.flavorRef, call, in: change.rows))
            try server.require([.active, .stopped], to: "resize", call)
            guard new.number != old.number else { throw Fault.invalid("When resizing, instances must change flavor!") }
            guard new.ram >= Int(server.image.properties["min_ram"] ?? "") ?? 0 else {
                throw Fault.invalid("Flavor's memory is too small for the server's image.")
            }
            try PropertyRules.check(flavor: new.specs)
            try GuestProperties(image: server.image.properties, flavor: new).checkCombination()
            let growth = ["cores": new.vcpus - old.vcpus, "ram": new.ram - old.ram]
            try Usage.require(growth, in: server.projectID, user: server.userID, change.rows)
            (server.cores, server.ram) = (max(old.vcpus, new.vcpus), max(old.ram, new.ram))
            server.diskConfig = request.diskConfig?.rawValue ?? server.diskConfig
            var job = try begin(.resize, .resize, &server, flavor: new, call, change)
            try stageDisks(for: new, &server, &job)
            return job
        }
        return .accepted
    }

    /// A disk grows by a larger clone, so that reverting can go back to the original.
    private func stageDisks(for flavor: Flavor, _ server: inout Server, _ job: inout Job) throws {
        let local = Array(server.disks.filter { $0.isLocal && $0.isInGuest })
        let sizes: [(ServerDisk.Role, Int, Int)] = [
            (.root, server.flavor.disk, flavor.disk), (.ephemeral, server.flavor.ephemeral, flavor.ephemeral),
        ]
        for (role, before, after) in sizes where after != before {
            guard let disk = local.first(where: { $0.role == role }) else { continue }
            guard after > before, after >= disk.size else { throw Fault.invalid("Unable to resize disk down.") }
            var larger = disk
            (larger.volumeID, larger.attachmentID, larger.state) = (UUIDText.make(), UUIDText.make(), .staged)
            (larger.source, larger.sourceID) = (.clone, disk.volumeID)
            larger.size = role == .root ? after : disk.size + after - before
            job.stage([larger], replacing: [disk], in: &server)
        }
        if !local.contains(where: { $0.role == .firmware }) {
            job.stage(GuestProperties(image: server.image.properties, flavor: flavor).firmwareDisks, in: &server)
        }
        let swap = flavor.swap == server.flavor.swap ? [] : local.filter { $0.role == .swap }
        job.stage([], replacing: swap, in: &server)
        for var disk in DiskPlan.scratchDisks(flavor) {
            let replaced = disk.role == .swap ? swap.first : nil
            guard replaced != nil || !local.contains(where: { $0.role == disk.role }) else { continue }
            disk.device = try replaced?.device ?? DiskPlan.freeDevice(among: server.disks)
            job.stage([disk], in: &server)
        }
    }

    private func decide(_ call: Call, _ kind: Job.Kind) throws -> Reply {
        try context.start(call) { server, change in
            try server.require([.resized], to: kind.names.action, call)
            guard try kind == .confirmResize || Host.find(named: server.otherHost, in: change.rows)?.isUp == true
            else { throw Fault.conflict("The server's previous host is down.") }
            var job = Job(kind, for: server, call)
            job.migrationID = server.migrationID
            return job
        }
        return kind == .confirmResize ? .done : .accepted
    }

    private func migrate(_ call: Call) throws -> Reply {
        struct Request: Decodable { let host: String? }
        let host = call.minor >= 56 ? try (call.request("migrate") as Request).host : nil
        try context.start(call) { server, change in
            try server.require([.active, .stopped], to: "migrate", call)
            return try begin(.migrate, .migration, &server, host: host, call, change)
        }
        return .accepted
    }

    private func migrateLive(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let host: String?
            let blockMigration: JSONValue?
            let diskOverCommit, force: Bool?
        }
        let request: Request = try call.request("os-migrateLive", ["disk_over_commit": 1...24, "force": 30...67])
        try context.start(call) { server, change in
            try server.require([.active, .paused], to: "os-migrateLive", call)
            guard request.blockMigration.flatMap({ ValueDecoder.boolean($0.string ?? $0.text) }) != true else {
                throw Fault.invalid("Block migration can not be used with shared storage.")
            }
            return try begin(.liveMigrate, .live, &server, host: request.host, call, change)
        }
        return .accepted
    }

    private func evacuate(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let host, adminPass: String?
            let onSharedStorage, force: Bool?
        }
        let request: Request = try call.request("evacuate", ["onSharedStorage": 1...13, "force": 29...67])
        guard request.adminPass == nil else { throw Fault.invalid("The server keeps its disks, and so its password.") }
        try context.start(call) { server, change in
            try server.require([.active, .stopped, .error], to: "evacuate", call)
            return try begin(.evacuate, .evacuation, &server, host: request.host, call, change)
        }
        return Reply(200)
    }
}
