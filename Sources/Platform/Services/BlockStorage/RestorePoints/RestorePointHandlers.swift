import JSON
import PlatformKit
import SQL
import ServiceAPI
import VirtualDisk

/// The routes through which the compute service keeps the snapshots and backups of servers.
struct RestorePointHandlers: Sendable {
    let context: Context

    private static var listing: Listing<RestorePoint> {
        let columns = ["name", "kind", "server_id", "server_name", "status"]
        var filters = Dictionary(
            uniqueKeysWithValues: columns.map { ($0, Listing<RestorePoint>.Filter.text(column: $0)) })
        filters["is_temporary"] = .boolean(column: "is_temporary")
        return Listing("restore_points", filters: filters)
    }

    var routes: [Route] {
        let read = Rule.reader("volume:get_restore_points").throughService
        let rule = Rule.member("volume:change_restore_points").throughService
        return [
            Route("GET", "/restore_points", read) { call in
                try context.read { try Self.listing.reply(call, among: call.visibleProjects, in: $0) { $0.view } }
            },
            Route("GET", "/restore_points/{id}", read) { call in
                try context.read { Reply(200, ["restore_point": try call.find(RestorePoint.self, in: $0).view]) }
            },
            Route("POST", "/restore_points", rule, create),
            Route("POST", "/restore_points/import", rule, ServerBackupImport(context: context).run),
            Route("DELETE", "/restore_points/{id}", rule, delete),
            Route("POST", "/restore_points/{id}/take", rule, take),
            Route("POST", "/restore_points/{id}/complete", rule, complete),
            Route("POST", "/restore_points/{id}/abandon", rule, abandon),
            Route("POST", "/restore_points/{id}/verify", rule, verify),
            Route("POST", "/restore_points/{id}/restore", rule, restore),
            Route("DELETE", "/servers/{id}", rule, forgetServer),
        ]
    }

    private func create(_ call: Call) throws -> Reply {
        let request: NewRestorePoint = try call.decode("restore_point")
        if let time = request.time {
            let volumes = try context.read { rows in
                try request.disks.compactMap { try Volume.find($0.volumeID, in: rows) }
            }
            try Rewinding(context: context).requireInWindow(time, of: volumes)
        }
        return try context.start { change in
            let (point, operation) = try RestorePointCreation(
                context: context, call: call, request: request, change: change
            )
            .prepare()
            return (operation, Reply(202, ["restore_point": point.view]))
        }
    }

    /// It is no operation, because the guest is paused meanwhile. Each call starts afresh: the guest has run since an
    /// interrupted one.
    private func take(_ call: Call) throws -> Reply {
        let lock = RestorePoint.lock(call["id"])
        let parts = try context.write(expecting: [lock]) { change in
            var point = try call.find(RestorePoint.self, in: change)
            guard point.isPending else { throw Fault.conflict("The \(point.kind) has been deleted.") }
            try point.discardSnapshots(change)
            for index in point.parts.indices {
                point.parts[index].snapshot = point.parts[index].origin.map { change.newDisk(in: $0.backend) }
            }
            point.isTaken = false
            try change.save(point)
            return point.parts
        }
        let snapshots = parts.compactMap(\.snapshot)
        let outcome = Result {
            for (disk, snapshot) in zip(parts.compactMap(\.origin), snapshots) {
                try context.backends.library(of: disk).snapshot(disk.id, as: snapshot.id)
            }
        }
        let failure = try context.write(expecting: [lock] + parts.map { Volume.lock($0.volumeID) }) {
            change -> Fault? in
            guard var point = try RestorePoint.find(call["id"], in: change), point.isPending,
                point.parts.compactMap(\.snapshot) == snapshots
            else {
                for snapshot in snapshots { try change.discard(snapshot, isSnapshot: true) }
                return .conflict("The snapshot has been deleted.")
            }
            if case .failure(let error) = outcome { return DiskWork.fault(error) }
            for part in parts {
                let volume = try Volume.find(part.volumeID, in: change)
                guard volume?.size == part.size, volume?.reservedSize == nil else {
                    return .conflict("Volume \(part.volumeID) has been extended meanwhile. Try again.")
                }
            }
            point.isTaken = true
            try change.save(point)
            return nil
        }
        if let failure { throw failure }
        return .done
    }

    private func complete(_ call: Call) throws -> Reply {
        try start(call) { point, header, change in
            guard point.isPending else { return nil }
            guard point.isTaken else { throw Fault.conflict("The server's disks were not taken at one instant.") }
            guard let archive = point.archive else {
                point.status = .available
                try change.notify("create.end", of: point)
                return nil
            }
            point.begin(header, as: .creating)
            return UploadServerBackup(header: header, archive: archive)
        }
    }

    private func verify(_ call: Call) throws -> Reply {
        try start(call) { point, header, _ in
            try point.require(.available, .damaged, to: "verify it")
            guard let archive = point.archive else { throw Fault.invalid("Only a backup can be verified.") }
            defer { point.begin(header, as: .verifying) }
            return VerifyServerBackup(header: header, archive: archive, statusBefore: point.status)
        }
    }

    private func restore(_ call: Call) throws -> Reply {
        let request: DiskRestore = try call.decode("restore")
        return try start(call) { point, header, change in
            guard point.restoreID != request.id else { return nil }
            try point.require(.available, to: "roll back")
            let targets = try request.disks.map { pair in
                guard var volume = try Volume.find(pair.volumeID, in: change) else {
                    throw Fault.notFound(Volume.kind, pair.volumeID)
                }
                try volume.require(.inUse, .errorRestoring, to: "roll it back")
                try volume.requireNoPendingCopy(to: "roll it back", in: change.rows)
                volume.begin(header, as: .reverting)
                try change.save(volume, event: "revert.start")
                return try RestoreDisks.Target(volume, from: point.part(of: pair.sourceID), change)
            }
            point.begin(header, as: .restoring)
            point.restoreID = request.id
            return RestoreDisks(header: header, targets: targets)
        }
    }

    // MARK: Deleting

    private func delete(_ call: Call) throws -> Reply {
        let isForced = try call.flag("force")
        guard !isForced || call.isAdmin else { throw Fault.forbidden("backup:force_delete") }
        return try start(call) { point, header, _ in try deletion(of: &point, header, isForced: isForced) }
    }

    private func abandon(_ call: Call) throws -> Reply {
        try start(call, ifExists: call["id"]) { point, header, _ in
            try point.isPending || point.isTemporary ? deletion(of: &point, header) : nil
        }
    }

    private func forgetServer(_ call: Call) throws -> Reply {
        let (points, window) = try context.read { rows in
            (
                try RestorePoint.all(where: "server_id = ?", [.text(call["id"])], in: rows),
                try ServerWindow.find(call["id"], in: rows)
            )
        }
        if let window { try context.write { try window.delete(in: $0.rows) } }
        for point in points where point.kind == .snapshot || point.isPending {
            _ = try start(call, ifExists: point.id) { point, header, _ in try deletion(of: &point, header) }
        }
        return .done
    }

    /// It supersedes every operation but a rollback, which must not stop halfway.
    private func deletion(of point: inout RestorePoint, _ header: OperationHeader, isForced: Bool = false) throws
        -> DeleteRestorePoint?
    {
        guard point.status != .deleting else { return nil }
        guard point.status != .restoring else { throw Fault(503, "A server is being rolled back to the snapshot.") }
        defer { point.begin(header, as: .deleting) }
        return DeleteRestorePoint(
            header: header, archive: point.isPending ? nil : point.archive, superseded: point.jobID, isForced: isForced)
    }

    private func start(
        _ call: Call, ifExists id: String? = nil,
        _ prepare: (inout RestorePoint, OperationHeader, Change) throws -> (any VolumeOperation)?
    ) throws -> Reply {
        try context.start { change in
            if let id, try RestorePoint.find(id, in: change) == nil { return (nil, .accepted) }
            var point = try call.find(RestorePoint.self, id, in: change)
            let operation = try prepare(&point, OperationHeader(for: point, call, change), change)
            try change.save(point)
            return (operation, .accepted)
        }
    }
}
