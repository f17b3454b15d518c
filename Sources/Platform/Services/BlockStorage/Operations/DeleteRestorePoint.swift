import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// Deletes a snapshot or a backup of a server, once nothing reads or writes it any more.
struct DeleteRestorePoint: VolumeOperation {
    static let kind = "deleteRestorePoint"
    static let subject = OperationSubject.restorePoint("delete server snapshot or backup")

    let header: OperationHeader
    /// `nil` if nothing has been uploaded, or if the backup is only to be forgotten.
    let archive: ArchiveLocation?
    /// The operation that was working on it.
    let superseded: String?
    /// An administrator can get rid of a backup whose target is gone for good.
    let isForced: Bool
    var statusBefore: RestorePointStatus?

    var copiesData: Bool { archive != nil }
    var backupTarget: String? { archive?.target }

    func perform(_ work: DiskWork) throws -> Commit {
        let point = try work.point()
        if let user = try work.context.read({ try firstUser(of: point, in: $0) }) {
            throw Wait(for: "an operation that uses it", until: Signal(.operation, user))
        }
        if let location = archive {
            let archive = try work.lockArchive(at: location, exclusively: true)
            try archive.requireOwnership()
            do {
                try archive.serverRecords.delete(point.id.text)
            } catch BackupError.locked(let end) where !isForced {
                return { try keep(until: end, $0) }
            }
            do {
                try work.notingDamage(at: location) {
                    try work.delete(point.parts.map(\.id.text), from: archive, at: location)
                }
            } catch BackupError.damaged {
                // Another backup's index is unreadable, so no chunk is known to be unused. A later deletion frees them.
            }
        }
        return forget
    }

    /// The garbage sweeper deletes snapshots, so only a backup can be left behind.
    func fail(_ problem: String, _ change: Change) throws {
        guard archive != nil, !isForced else { return try forget(change) }
        try header.settlePoint(as: .errorDeleting, problem: problem, event: "delete", change)
    }

    func release(_ change: Change) throws { try header.unlockArchive(change) }

    /// Any number of operations can read a restore point at once. Each names what it reads in its input.
    private func firstUser(of point: RestorePoint, in rows: SQLConnection) throws -> String? {
        if let superseded, try Operations.isRunning(superseded, in: rows) { return superseded }
        let ids = point.parts.map { $0.snapshot?.id ?? $0.id.text }
        let user = try rows.rows("SELECT id, input FROM workflow").first { row in
            row.strings(in: "input")?.isDisjoint(with: ids) == false
        }
        return user?.text("id")
    }

    /// The target has refused the first deletion, so the backup is as it was.
    private func keep(until end: Int64, _ change: Change) throws {
        let problem = BackupError.locked(until: end).message
        try header.settlePoint(as: statusBefore ?? .errorDeleting, problem: problem, event: "delete", change) {
            $0.lockedUntil = end * Moment.perSecond
        }
    }

    private func forget(_ change: Change) throws {
        guard var point = try header.held(RestorePoint.self, in: change.rows) else { return }
        try point.discardSnapshots(change)
        try point.delete(in: change.rows)
        try change.notify("delete.end", of: point)
    }
}
