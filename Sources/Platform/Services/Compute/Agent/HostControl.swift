import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Responds to the agent of one host from the tables.
struct HostControl: ControlPlane {
    private static let cpuAllocationRatio = 4.0
    /// For how long a guest is held still while its disks are cloned.
    private static let maxQuiesce = Duration.seconds(30)

    let context: Context
    let name, nodeID, ipAddress: String

    // MARK: The host

    func heartbeat(_ load: HostLoad) throws -> Bool {
        let isKnown = try context.write(locking: [.host(name)]) { change in
            change.rows.keepRevision()
            return try store(load, change)
        }
        if isKnown { context.conditions.receive(load, from: name) }
        return isKnown
    }

    func store(_ load: HostLoad, _ change: Change) throws -> Bool {
        try change.rows.run(
            "UPDATE compute_host SET updated_at = ?, lost_at = NULL, cpu_percent = ?, used_ram = ? "
                + "WHERE name = ? AND node_id = ?",
            [
                .integer(change.now), .integer(Int64(load.cpuPercent)), .integer(Int64(load.usedMemoryMiB)),
                .text(name), .text(nodeID),
            ]) > 0
    }

    func register(_ resources: HostResources) throws {
        var host = try context.write(locking: [.host(name)]) { change in
            let known = try Host.find(named: name, in: change.rows)
            guard known == nil || known?.nodeID == nodeID || known?.isUp(at: change.now) == false else {
                throw Fault.conflict("Another node is running as compute host \(name). Choose another --host-name.")
            }
            if let known { return known }
            let host = Host(id: change.newID(), number: try change.nextNumber(of: Host.table), name: name)
            try host.insert(in: change.rows)
            return host
        }
        // A total that an operator has set stays until that part of the hardware changes.
        var changed: [String: PlacementClient.Inventory] = [:]
        if host.vcpus != resources.vcpus {
            changed["VCPU"] = .init(total: resources.vcpus, allocationRatio: Self.cpuAllocationRatio)
        }
        if host.ram != resources.memoryMiB {
            let total = resources.memoryMiB
            changed["MEMORY_MB"] = .init(total: total, reserved: Host.reservedMemory(of: total))
        }
        if !changed.isEmpty { try context.placement("").ensureProvider(host.id, name: name, totals: changed) }
        try context.write(locking: [.host(name)]) { change in
            host = try Host.find(host.id, in: change.rows) ?? host
            host.nodeID = nodeID
            host.ipAddress = ipAddress
            host.address = resources.address
            host.vcpus = resources.vcpus
            host.ram = resources.memoryMiB
            host.virtType = resources.virtType
            host.architecture = resources.architecture
            host.cpuModel = resources.cpuModel
            host.cpuFeatures = resources.cpuFeatures
            host.hypervisorVersion = resources.hypervisorVersion
            host.updatedAt = change.now
            host.lostAt = nil
            try host.update(in: change.rows)
        }
    }

    // MARK: Its guests

    func summaries(mustBeCurrent: Bool) throws -> [GuestSummary] {
        let columns =
            "id, interfaces, disks, host, vm_state, task_state, power_state, last_job_id, migration_id, metadata, "
            + "is_unconfirmed, project_id"
        return try servers(columns).map { row in
            var guest = GuestSummary(id: try row.value("id"))
            guest.isHere = row.text("host") == name
            guest.hasOperation = row.text("last_job_id") != nil
            guest.isUnconfirmed = row.bool("is_unconfirmed")
            guest.isBeingEvacuated =
                row.text("task_state") == EvacuateServer.names.task?.rawValue && row.text("migration_id") != nil
            let metadata: [String: String] = try row.value("metadata")
            guest.restartsElsewhere = HostRecovery.restarts(metadata)
            guard !guest.hasOperation else { return guest }
            guest.startOrder = StartOrder(project: try row.value("project_id"), metadata: metadata)
            guest.state = try row.value("vm_state")
            guest.power = try row.value("power_state")
            guest.portIDs = try row.value("interfaces", as: [ServerInterface].self).compactMap(\.portID?.text)
            guest.volumeIDs = try row.value("disks", as: [ServerDisk].self).filter { $0.state == .attached }.map(
                \.volumeID.text)
            return guest
        }
    }

    func refreshAddresses() throws { try NetworkCache(context: context).refresh(servers(NetworkCache.columns)) }

    private func servers(_ columns: String) throws -> [SQLRow] {
        let select = "SELECT \(columns) FROM server WHERE deleted_at IS NULL AND (host = ?1 OR other_host = ?1)"
        return try context.read { try $0.rows(select, [.text(name)]) }
    }

    func assignment(of id: String, for operation: String?) throws -> GuestAssignment? {
        try server(id, for: operation).map {
            GuestPlan(context: context, server: $0).assignment(on: name, for: operation)
        }
    }

    func specification(of assignment: GuestAssignment) throws -> GuestSpecification {
        // Otherwise a host could boot a server that has left it, with the attachments of its new host.
        guard let server = try server(assignment.id, for: assignment.operation),
            assignment.operation != nil || server.updatedAt == assignment.generation
        else { throw Fault.cancelled }
        return try GuestPlan(context: context, server: server).specification()
    }

    private func server(_ id: String, for operation: String? = nil) throws -> Server? {
        try context.read { rows in
            try operation == nil || ServerAction.isRunning(operation, in: rows)
                ? Server.find(ServerID(id), in: rows) : nil
        }
    }

    func report(_ power: ServerPower, of seen: GuestAssignment) throws {
        let states: [ServerPower: ServerState] = [
            .running: .active, .paused: .paused, .shutDown: .stopped, .suspended: .suspended,
        ]
        let state = [.active, .paused, .suspended].contains(seen.state) ? states[power] ?? seen.state : seen.state
        guard power != seen.power || state != seen.state else { return }
        try context.write(locking: [.server(ServerID(seen.id))]) { change in
            guard var server = try Server.find(ServerID(seen.id), in: change.rows), server.updatedAt == seen.generation
            else {
                return
            }
            server.vmState = state
            server.powerState = power
            try change.save(&server, event: state == .stopped && seen.state != .stopped ? "power_off.end" : "update")
        }
    }

    func confirm(_ seen: GuestAssignment, isRunning: Bool, hasSameDevices: Bool) throws {
        guard let known = try server(seen.id), known.updatedAt == seen.generation else { return }
        let hasMoved = known.host != name
        guard hasMoved ? isRunning : hasSameDevices else { return }
        // Before the row, which is what makes this happen again.
        if hasMoved {
            _ = try ServerResources(context: context, server: known).bind(
                known.portIDs, to: name, limits: known.flavor.portLimits)
        }
        try context.write(locking: [.server(ServerID(seen.id))]) { change in
            guard var server = try Server.find(ServerID(seen.id), in: change.rows), server.updatedAt == seen.generation
            else {
                return
            }
            server.host = name
            if isRunning, server.vmState == .stopped { server.settle(as: .active) }
            if hasSameDevices { server.isUnconfirmed = nil }
            if server.migrationID == nil { server.otherHost = nil }
            try change.save(&server, event: "update")
        }
    }

    // MARK: For operations

    func size(ofVolume id: String) throws -> Int {
        guard let volume = try context.volumes(as: .nova, "").find(VolumeView.self, VolumeID(id)) else {
            throw Fault.notFound("Volume", id)
        }
        return volume.size << 30
    }

    func migrationTarget(of id: String) throws -> MigrationTarget {
        try context.read { rows in
            guard let server = try Server.find(ServerID(id), in: rows),
                let host = try Host.find(named: server.otherHost, in: rows)
            else { throw Context.hostDown }
            let migration = try server.migrationID.flatMap { try Migration.find($0, in: rows) }
            return MigrationTarget(host: host.name, address: host.address, isWanted: migration?.status == .running)
        }
    }

    func activatePorts(of id: String, on host: String) throws {
        // A port that fails does not keep the others down. The migration's own step repeats all of them.
        for port in try server(id)?.portIDs ?? [] { try? context.networks("").activateBinding(of: port, on: host) }
    }

    /// The work clones the root disk or takes snapshots of the volumes.
    func prepareCopy(of id: String, input: String) throws -> @Sendable () throws -> Void {
        let stored = try ServerOperations.read(JSONValue(parsing: Array(input.utf8)))
        if let operation = stored as? any RestorePointOperation {
            let volumes = try context.volumes(as: .nova, operation.header.requestID)
            return { try volumes.perform(.take, on: operation.pointID) }
        }
        guard let operation = stored as? any ImageOperation
        else { throw Fault(501, "The compute host does not know this command.") }
        let header = operation.header
        let copy = operation.copy
        guard let clones = try server(id, for: header.id)?.disks(among: copy.staged) else { throw Fault.cancelled }
        let resources = ServerResources(context: context, header)
        let volumes = try context.volumes(as: header.caller, header.requestID)
        let imageName = try context.images(as: .nova, header.requestID).find(copy.imageID)?.name ?? ""
        let name = "snapshot for \(String(imageName.unicodeScalars.prefix(200)))"
        @Sendable func areTaken() throws -> Bool {
            let statuses = try copy.snapshots.map { volume, snapshot in
                let status = try volumes.ensure(NewSnapshot(id: snapshot, volumeID: volume, name: name)).status
                guard status == .error else { return status }
                throw Fault.conflict("A volume snapshot has failed: \(try volumes.problem(of: snapshot) ?? "")")
            }
            return try resources.firstUnready(of: clones) == nil && !statuses.contains(.creating)
        }
        return { [context] in
            try resources.create(clones)
            guard try context.world.block(on: .volume, upTo: Self.maxQuiesce, until: areTaken) else {
                throw Fault.conflict("The block storage service took too long to copy the server's disks.")
            }
        }
    }
}
