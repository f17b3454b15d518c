import JSON
import PlatformKit
import SQL
import ServiceAPI
import VirtualDisk

extension RestorePointQuery: RecordQuery {
    typealias Item = RestorePoint
    static let listing = sorted(by: [])

}

/// The routes through which the compute service keeps the snapshots and backups of servers.
struct RestorePointHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let read = Rule.reader("volume:get_restore_points").throughService
        let rule = Rule.member("volume:change_restore_points").throughService
        return [
            Route(.get, "/restore_points", read, run: list),
            Route(.get, "/restore_points/{id}", read, run: show),
            Route(.post, "/restore_points", rule, 202, run: create),
            Route(.post, "/restore_points/import", rule, run: ServerBackupImport(context: context).run),
            Route(.delete, "/restore_points/{id}", rule, 202, run: delete),
            Route(.post, "/restore_points/{id}/take", rule, .errors(507), run: take),
            Route(.post, "/restore_points/{id}/complete", rule, 202, run: complete),
            Route(.post, "/restore_points/{id}/abandon", rule, 202, run: abandon),
            Route(.post, "/restore_points/{id}/verify", rule, 202, run: verify),
            Route(.post, "/restore_points/{id}/protect", rule) { try setProtection($0, to: true) },
            Route(.post, "/restore_points/{id}/unprotect", rule) { try setProtection($0, to: false) },
            Route(.post, "/restore_points/{id}/forget", rule, 202, run: forget),
            Route(.post, "/restore_points/{id}/restore", rule, 202, run: restore),
            Route(.delete, "/servers/{id}", rule, run: forgetServer),
        ]
    }

    private func list(_ call: Call, _ query: RestorePointQuery) throws -> Paged<RestorePointView> {
        try context.page(call, query) { point, _ in RestorePointView(point, context.world) }
    }

    private func show(_ call: Call) throws -> RestorePointView {
        try context.read { RestorePointView(try call.find(RestorePoint.self, in: $0), context.world) }
    }

    private func create(_ call: Call, _ request: NewRestorePoint) throws -> RestorePointView {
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
            return (operation, RestorePointView(point, context.world))
        }
    }

    /// It is no operation, because the guest is paused meanwhile. Each call starts afresh: the guest has run since an
    /// interrupted one.
    private func take(_ call: Call) throws -> NoContent {
        let lock = RestorePoint.lock(try call.pathID())
        let parts = try context.write(expecting: [lock]) { change in
            var point = try call.find(RestorePoint.self, in: change)
            guard point.isPending else { throw Fault.conflict("The \(point.kind) has been deleted.") }
            try point.discardSnapshots(change)
            for index in point.parts.indices {
                point.parts[index].snapshot = point.parts[index].origin.map { change.newDisk(like: $0) }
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
            guard var point = try RestorePoint.find(call.pathID(), in: change), point.isPending,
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

    private func complete(_ call: Call) throws -> NoContent {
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

    private func verify(_ call: Call) throws -> NoContent {
        try start(call) { point, header, _ in
            try point.require(.available, .damaged, to: "verify it")
            guard let archive = point.archive else { throw Fault.invalid("Only a backup can be verified.") }
            defer { point.begin(header, as: .verifying) }
            return VerifyServerBackup(header: header, archive: archive, statusBefore: point.status)
        }
    }

    private func restore(_ call: Call, _ request: DiskRestore) throws -> NoContent {
        try start(call) { point, header, change in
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

    private func delete(_ call: Call, _ query: ForceQuery) throws -> NoContent {
        guard !query.force || call.isAdmin else { throw Fault.forbidden("backup:force_delete") }
        return try start(call) { point, header, change in
            try OperatorBackup.requireAccess(call, toBackupOf: point.userID)
            try point.requireDeletable(isForced: query.force, context, in: change.rows)
            return try deletion(of: &point, header, isForced: query.force)
        }
    }

    private func setProtection(_ call: Call, to isProtected: Bool) throws -> NoContent {
        try start(call) { point, _, _ in
            try OperatorBackup.requireAccess(call, toBackupOf: point.userID)
            if isProtected { try point.require(.available, .verifying, .damaged, to: "protect it") }
            point.metadata[BackupProperty.protected] = isProtected ? "true" : nil
            return nil
        }
    }

    /// Leaves the backup at its target, from where it can be imported again.
    private func forget(_ call: Call) throws -> NoContent {
        try start(call) { point, header, change in
            try point.requireForgettable(in: change.rows)
            try point.require(.available, .verifying, .damaged, .error, .errorDeleting, to: "forget it")
            defer { point.begin(header, as: .deleting) }
            return DeleteRestorePoint(header: header, archive: nil, superseded: point.jobID, isForced: false)
        }
    }

    private func abandon(_ call: Call) throws -> NoContent {
        try start(call, ifExists: call.pathID()) { point, header, _ in
            try point.isPending || point.isTemporary ? deletion(of: &point, header) : nil
        }
    }

    private func forgetServer(_ call: Call) throws -> NoContent {
        let (points, window) = try context.read { rows in
            (
                try RestorePoint.all(where: "server_id = ?", [.text(call["id"])], in: rows),
                try ServerWindow.find(call.pathID(), in: rows)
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
            header: header, archive: point.isPending ? nil : point.archive, superseded: point.jobID, isForced: isForced,
            statusBefore: [.verifying: .available, .creating: .error][point.status] ?? point.status)
    }

    private func start(
        _ call: Call, ifExists id: RestorePointID? = nil,
        _ prepare: (inout RestorePoint, OperationHeader, Change) throws -> (any VolumeOperation)?
    ) throws -> NoContent {
        try context.start { change in
            if let id, try RestorePoint.find(id, in: change) == nil { return (nil, .done) }
            var point = try call.find(RestorePoint.self, id, in: change)
            let operation = try prepare(&point, OperationHeader(for: point, call, change), change)
            try change.save(point)
            return (operation, .done)
        }
    }
}
