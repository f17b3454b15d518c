import PlatformKit
import SQL
import ServiceAPI

/// The actions that move a server to another flavor or host. A named host must pass the scheduler, even with `force`.
struct MigrationActions: Sendable {
    let context: Context

    var all: [RouteAction] {
        let coldRule = Rule.admin("os-migrate-server:migrate")
        return [
            RouteAction("resize", .writer("servers:resize"), 202, run: resize),
            RouteAction("confirmResize", .writer("servers:confirm_resize"), run: confirm),
            RouteAction("revertResize", .writer("servers:revert_resize"), 202, run: revert),
            RouteAction("migrate", coldRule, [202, .until(55)]) { (call: Call) in try migrate(call, MigrateRequest()) },
            RouteAction("migrate", coldRule, [202, .since(56)], run: migrate),
            RouteAction("os-migrateLive", .admin("os-migrate-server:migrate_live"), 202, run: migrateLive),
            RouteAction("evacuate", .admin("os-evacuate"), 200, run: evacuate),
        ]
    }

    /// Records a migration, and returns its id.
    private func begin(
        _ type: Migration.Kind, _ server: inout Server, host: String? = nil, flavor: Flavor? = nil, _ call: Call,
        _ change: Change
    ) throws -> MigrationID {
        _ = try Host.requested(host, in: change.rows)
        guard host == nil || host != server.host else { throw Fault.invalid("The target host can't be the same one.") }
        // A host that returns reconnects its guests once its heartbeat is stored and it finds no evacuation.
        if type == .evacuation, let source = server.host { try change.rows.lock(Lock.host(source).name) }
        let isUp = try Host.find(named: server.host, in: change.rows)?.isUp(at: change.now) ?? false
        guard isUp || type == .evacuation else { throw Fault.conflict("The server's host is down.") }
        guard !isUp || type != .evacuation else {
            throw Fault.invalid("Compute service of \(server.host ?? "") is still in use.")
        }
        let migration = Migration(
            id: change.newID(), number: try change.nextNumber(of: Migration.table), serverID: server.id,
            projectID: call.caller?.project?.id ?? server.projectID, userID: call.userID, kind: type,
            source: server.host,
            oldFlavor: server.flavor, newFlavor: flavor ?? server.flavor, wasStopped: server.vmState == .stopped,
            createdAt: change.now, updatedAt: change.now)
        try migration.insert(in: change.rows)
        server.migrationID = migration.id
        return migration.id
    }

    private func resize(_ call: Call, _ request: ResizeServerRequest) throws -> NoContent {
        try context.start(call) { server, header, change in
            let (old, new) = (server.flavor, try Flavor.referenced(by: request.flavorRef, call, in: change.rows))
            try server.require([.active, .stopped], to: "resize", call)
            guard new.number != old.number || new.id != old.id else {
                throw Fault.invalid("When resizing, instances must change flavor!")
            }
            guard new.ram >= Int(server.image.properties["min_ram"] ?? "") ?? 0 else {
                throw Fault.invalid("Flavor's memory is too small for the server's image.")
            }
            try PropertyRules.check(flavor: new.specs)
            try GuestProperties(image: server.image.properties, flavor: new).checkCombination()
            let growth: [ComputeQuota: Int] = [.cores: new.vcpus - old.vcpus, .ram: new.ram - old.ram]
            try Usage.require(growth, in: server.projectID, user: server.userID, change.rows)
            (server.cores, server.ram) = (max(old.vcpus, new.vcpus), max(old.ram, new.ram))
            server.diskConfig = request.diskConfig ?? server.diskConfig
            var operation = ResizeServer(
                header: header, migrationID: try begin(.resize, &server, flavor: new, call, change))
            try stageDisks(for: new, &server, &operation, change)
            return operation
        }
        return .done
    }

    /// A disk grows by a larger clone, so that reverting can go back to the original.
    private func stageDisks(
        for flavor: Flavor, _ server: inout Server, _ operation: inout ResizeServer, _ change: Change
    ) throws {
        let local = Array(server.disks.filter { $0.isLocal && $0.isInGuest })
        let sizes: [(ServerDisk.Role, Int, Int)] = [
            (.root, server.flavor.disk, flavor.disk), (.ephemeral, server.flavor.ephemeral, flavor.ephemeral),
        ]
        for (role, before, after) in sizes where after != before {
            guard let disk = local.first(where: { $0.role == role }) else { continue }
            // A root disk that its user has grown keeps its size.
            if role == .root, before > 0, after > before, after <= disk.size { continue }
            guard after > before, after >= disk.size else { throw Fault.invalid("Unable to resize disk down.") }
            var larger = disk
            larger.source = .clone
            larger.sourceID = disk.volumeID.text
            larger.size = role == .root ? after : disk.size + after - before
            operation.staged += server.stage([larger], change)
            operation.replaced.append(disk.volumeID)
        }
        if !local.contains(where: { $0.role == .firmware }) {
            let firmware = GuestProperties(image: server.image.properties, flavor: flavor).firmwareDisks
            operation.staged += server.stage(firmware, change)
        }
        let swap = flavor.swap == server.flavor.swap ? [] : local.filter { $0.role == .swap }
        operation.replaced += swap.map(\.volumeID)
        for var disk in DiskPlan.scratchDisks(flavor) {
            let replaced = disk.role == .swap ? swap.first : nil
            guard replaced != nil || !local.contains(where: { $0.role == disk.role }) else { continue }
            disk.device = try replaced?.device ?? DiskPlan.freeDevice(among: server.disks)
            operation.staged += server.stage([disk], change)
        }
    }

    private func confirm(_ call: Call) throws -> NoContent {
        try context.start(call) { server, header, _ in
            try server.require([.resized], to: ConfirmResize.names.action, call)
            return ConfirmResize(header: header, migrationID: try server.pendingMigration())
        }
        return .done
    }

    private func revert(_ call: Call) throws -> NoContent {
        try context.start(call) { server, header, change in
            try server.require([.resized], to: RevertResize.names.action, call)
            guard try Host.find(named: server.otherHost, in: change.rows)?.isUp(at: change.now) == true else {
                throw Fault.conflict("The server's previous host is down.")
            }
            return RevertResize(header: header, migrationID: try server.pendingMigration())
        }
        return .done
    }

    private func migrate(_ call: Call, _ request: MigrateRequest) throws -> NoContent {
        try context.start(call) { server, header, change in
            try server.require([.active, .stopped], to: "migrate", call)
            let migration = try begin(.migration, &server, host: request.host, call, change)
            return MigrateServer(header: header, migrationID: migration, host: request.host)
        }
        return .done
    }

    private func migrateLive(_ call: Call, _ request: LiveMigrateRequest) throws -> NoContent {
        try context.start(call) { server, header, change in
            try server.require([.active, .paused], to: "os-migrateLive", call)
            guard request.blockMigration?.first != true else {
                throw Fault.invalid("Block migration can not be used with shared storage.")
            }
            let migration = try begin(.live, &server, host: request.host, call, change)
            return LiveMigrateServer(header: header, migrationID: migration, host: request.host)
        }
        return .done
    }

    private func evacuate(_ call: Call, _ request: EvacuateRequest) throws -> NoContent {
        try context.start(call) { server, header, change in
            let states: [Server.State] = [.active, .stopped, .error] + (call.isByService ? [.paused] : [])
            try server.require(states, to: "evacuate", call)
            let migration = try begin(.evacuation, &server, host: request.host, call, change)
            return EvacuateServer(
                header: header, migrationID: migration, host: request.host,
                stops: call.minor >= 95 && !call.isByService ? true : nil)
        }
        return .done
    }
}

extension Server {
    fileprivate func pendingMigration() throws -> MigrationID {
        guard let migrationID else { throw Fault.conflict("Instance \(id) has not been resized.") }
        return migrationID
    }
}
