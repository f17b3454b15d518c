import PlatformKit
import SQL
import ServiceAPI

/// Takes a server back to a snapshot, a backup or a moment in its rewind window.
struct RollbackHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.post, "/servers/{id}/os-rollback", .writer("os-rollback"), [202, .errors(413)], run: rollBack),
            Route(.get, "/servers/{id}/os-rewind-window", .reader("os-rewind-window:show"), run: showWindow),
            Route(
                .put, "/servers/{id}/os-rewind-window", .writer("os-rewind-window:update"), .errors(413), run: setWindow
            ),
        ]
    }

    private func showWindow(_ call: Call) throws -> RewindWindow {
        try context.volumes(as: .nova, call.id).rewindWindow(of: context.server(call).id)
    }

    private func setWindow(_ call: Call, _ request: Deferred<RewindWindowRequest>) throws -> RewindWindow {
        let server = try context.server(call)
        try server.requireUnlocked(call)
        guard server.taskState != .deleting else { throw Fault.notFound("Instance", server.id) }
        let volumes = try context.volumes(as: .member(call.userID, of: server.projectID), call.id)
        try volumes.setRewindWindow(of: server.id, request.decode())
        return try showWindow(call)
    }

    private func rollBack(_ call: Call, _ request: RollbackRequest) throws -> StartedServerPointView {
        let known = try context.server(call)
        func check(_ server: Server) throws {
            try server.require([.active, .stopped, .error], to: "roll back", call)
            try server.requireSettled(as: known)
        }
        try check(known)
        let source = try source(request, of: known, call)
        let past = try source.map { try ServerDescription(of: $0) } ?? ServerDescription(known)
        var chosen = try Self.disks(of: past, at: request.devices)
        var skipped: [String] = []
        if request.devices == nil, let time = try request.time.map(Moment.instant) {
            let later = try known.protectedDisks.filter { try isAttached($0, to: known, after: time, call) }
            chosen.removeAll { later.map(\.volumeID).contains($0.volumeID) }
            skipped = later.filter { !$0.isReadOnly && $0.role != .cdrom }.map(\.device)
        }
        let hasRoot = chosen.contains { $0.role == .root }
        // Its kernel may have been deleted since, or the flavor become too small.
        if hasRoot { _ = try DiskPlan(context: context, call: call).bootImage(past.image.properties, known.flavor) }
        let (pairs, missing) = try match(chosen, with: known, call)
        let temporary = try temporarySnapshot(request, of: known, pairs)
        let present = try presentSnapshot(of: known, goingTo: source?.name ?? request.time, call)
        guard let sourceID = temporary?.id ?? source?.id else { throw Self.noSource }
        var grown = known
        if let source { try grown.growDisks(pairs, toFit: source) }
        let added = grown.diskBeyondFlavor - known.diskBeyondFlavor
        let free = try added > 0 ? context.volumes(as: .nova, call.id).freeGibibytes(of: known.projectID) : nil
        let points = try context.start(call, creating: [present, temporary].compactMap(\.self), in: known.projectID) {
            server, header, change in
            try check(server)
            try Usage.require(diskBeyondFlavors: added, free: free, in: server.projectID, change.rows)
            return RollBackServer(
                header: header, sourceID: sourceID, presentID: present.id,
                disks: temporary == nil ? pairs : pairs.map { DiskPair($0.volumeID) },
                staged: server.stage(try missing.compactMap { try source?.copy(of: $0) }, change),
                image: hasRoot ? past.image : nil, imageID: past.imageID)
        }
        var view = try StartedServerPointView(points[0], call)
        view.skippedDevices = skipped.isEmpty ? nil : skipped
        return view
    }

    private static let noSource = Fault.invalid("rollback", "Give one of snapshot_id, backup_id and time.")

    /// `nil` for a time.
    private func source(_ request: RollbackRequest, of server: Server, _ call: Call) throws -> RestorePointView? {
        guard [request.snapshotID?.text, request.backupID?.text, request.time].count(where: { $0 != nil }) == 1 else {
            throw Self.noSource
        }
        guard let id = request.snapshotID ?? request.backupID else { return nil }
        let point = try RestorePointHandlers(context: context, kind: request.backupID == nil ? .snapshot : .backup)
            .find(call, id)
        guard point.serverID == server.id else {
            throw Fault.invalid("The \(point.kind) is of another server. Restore it as a new server.")
        }
        try point.requireReadable()
        return point
    }

    /// The firmware's state goes with the root disk, which may be sealed to its TPM.
    private static func disks(of past: ServerDescription, at devices: [String]?) throws -> [ServerDescription.Disk] {
        guard let devices else { return past.disks }
        let named = try devices.map(past.disk)
        return past.disks.filter { disk in
            named.contains { $0.volumeID == disk.volumeID || $0.role == .root && disk.role == .firmware }
        }
    }

    /// Such a volume may hold what others have written since then, so a rewind leaves it as it is.
    private func isAttached(_ disk: ServerDisk, to server: Server, after time: Int64, _ call: Call) throws -> Bool {
        if let addedAt = disk.addedAt { return addedAt > time }
        // Only a volume that did not come with the server has a bus of its own.
        guard !disk.isLocal, !disk.isReadOnly, disk.role == .data, disk.bus != nil else { return false }
        // An earlier release has attached it. A move renews its attachment, so only an early date proves anything.
        let volume = try context.volumes(as: .nova, call.id).show(VolumeView.self, disk.volumeID)
        let dates = volume.attachments.filter { $0.serverID == server.id }.compactMap(\.attachedAt)
        guard dates.contains(where: { $0.microseconds <= time }) else {
            throw Fault.conflict(
                "Volume \(disk.volumeID) may have been attached after that time. Name the disks to rewind.")
        }
        return false
    }

    /// Finds the present volume of each disk. `missing` are those that the server has to get again.
    private func match(_ disks: [ServerDescription.Disk], with server: Server, _ call: Call) throws -> (
        pairs: [DiskPair], missing: [ServerDescription.Disk]
    ) {
        var pairs: [DiskPair] = []
        var missing: [ServerDescription.Disk] = []
        for disk in disks {
            let present = server.protectedDisks.first {
                disk.isLocal
                    ? $0.isLocal && $0.role == disk.role && $0.device == disk.device : $0.volumeID == disk.volumeID
            }
            if let present {
                guard !present.isReadOnly else { continue }
                let status = try context.volumes(as: .nova, call.id).show(VolumeView.self, present.volumeID).status
                guard [.inUse, .errorRestoring].contains(status) else {
                    throw Fault.conflict("Cannot roll back: volume \(present.volumeID) is \(status.rawValue).")
                }
                pairs.append(DiskPair(present.volumeID, from: disk.volumeID))
            } else if disk.role == .firmware {
                missing.append(disk)
            } else if ![.cdrom, .swap].contains(disk.role) {
                let advice = try advice(forMissing: disk, of: server, call)
                throw Fault.conflict(
                    "The server no longer has the disk that was \(disk.device) (volume \(disk.volumeID)). \(advice)")
            }
        }
        guard !pairs.isEmpty else { throw Fault.conflict("None of these disks is attached for writing.") }
        return (pairs, missing)
    }

    private func advice(forMissing disk: ServerDescription.Disk, of server: Server, _ call: Call) throws -> String {
        let client = try context.volumes(as: .member(call.userID, of: server.projectID), call.id)
        if !disk.isLocal {
            if let volume = try client.find(VolumeView.self, disk.volumeID), volume.status != .deleting {
                return "Attach it again, or name the disks to roll back."
            }
            if try client.isInTrash(disk.volumeID) {
                return "Restore it from the trash and attach it, or name the disks to roll back."
            }
        }
        return "It is gone, so name the other disks to roll back. This one can be restored as a new volume."
    }

    private func temporarySnapshot(_ request: RollbackRequest, of server: Server, _ pairs: [DiskPair]) throws
        -> NewRestorePoint?
    {
        guard request.snapshotID == nil else { return nil }
        var point = server.restorePoint(.snapshot, id: RestorePointID(context.world.newID()), named: "temporary")
        point.disks = pairs
        point.backupID = request.backupID
        point.time = try request.time.map(Moment.instant)
        return point
    }

    private func presentSnapshot(of server: Server, goingTo goal: String?, _ call: Call) throws -> NewRestorePoint {
        let id = RestorePointID(context.world.newID())
        var point = server.restorePoint(
            .snapshot, id: id, named: RestorePointHandlers.name("before-rollback", at: context.world.now, id),
            ports: try context.describePorts(of: server, call.id))
        point.description = goal.map { "Before the rollback to \(String($0.unicodeScalars.prefix(200)))" }
        point.mayExceedQuota = true
        return point
    }
}
