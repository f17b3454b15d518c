import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A snapshot or a backup of all disks of a server. It depends on none of their volumes.
struct RestorePoint: Resource {
    /// What a user has said about a volume.
    struct Label: StoredValue {
        let name, description: String?
        let metadata: [String: String]
        let typeName: String
    }

    /// One of the disks.
    struct Part: StoredValue {
        /// In a backup, the id of its manifest.
        let id: BackupID
        let volumeID: VolumeID
        /// In GiB.
        var size: Int
        let typeID: VolumeTypeID
        var bootable: Bool
        var imageMetadata: [String: String]
        /// A backup has one only until it is uploaded.
        var snapshot: Disk?
        /// The disk that the snapshot is of.
        var origin: Disk?
        /// `nil` for a disk of the server's flavor, and if 0.11 or earlier has made it.
        var label: Label?
        /// True or `nil`.
        var isEncrypted: Bool?

        func existingSnapshot() throws -> Disk {
            guard let snapshot else { throw Fault.conflict("The snapshot of volume \(volumeID) was never taken.") }
            return snapshot
        }
    }

    static let table = "restore_point"
    static let kind = "Server snapshot or backup"

    let id: RestorePointID
    let projectID, userID: String
    var name, description: String?
    let kind: RestorePointKind
    var serverID: ServerID
    let serverName: String
    let server: JSONValue
    var parts: [Part]
    /// Of all parts, in GiB.
    let size: Int
    /// Of a backup.
    var archive: ArchiveLocation?
    var status = RestorePointStatus.creating
    /// Why its last operation has failed.
    var failReason: String?
    var isTemporary = false
    /// Whether all snapshots of its parts are of one call of `take`.
    var isTaken = false
    var percent = 0
    var metadata: [String: String] = [:]
    var restoreID, jobID: String?
    let createdAt: Int64
    var updatedAt, verifiedAt, lockedUntil: Int64?

    var isPending: Bool { status == .creating && jobID == nil }

    func part(of volume: VolumeID) throws -> Part {
        guard let part = parts.first(where: { $0.volumeID == volume }) else { throw Fault.notFound("Disk", volume) }
        return part
    }

    /// Throws unless it has one of these states. `action` completes "Cannot ...".
    func require(_ allowed: RestorePointStatus..., to action: String) throws {
        guard !allowed.contains(status) else { return }
        throw Fault.conflict("Cannot \(action): the status of \(kind) \(name ?? id.text) is \(status.rawValue).")
    }

    func requireReadable() throws { try require(.available, .verifying, .restoring, .damaged, to: "restore it") }

    /// Hands it to an operation.
    mutating func begin(_ operation: OperationHeader, as status: RestorePointStatus) {
        jobID = operation.id
        self.status = status
        failReason = nil
        percent = 0
    }

    /// After its upload, a backup needs neither its snapshots nor the keys of their disks.
    mutating func releaseDisks(_ change: Change) throws {
        try discardSnapshots(change)
        for index in parts.indices { parts[index].origin?.keyID = nil }
    }

    mutating func discardSnapshots(_ change: Change) throws {
        for index in parts.indices { try change.discard(parts[index].snapshot.take(), isSnapshot: true) }
    }
}

extension RestorePointView {
    init(_ point: RestorePoint, _ world: World) {
        self.init()
        id = point.id
        name = point.name ?? point.id.text
        description = point.description
        projectID = point.projectID
        serverID = point.serverID
        serverName = point.serverName
        server = point.server
        kind = point.kind
        status = point.status
        failReason = point.failReason
        isPending = point.isPending
        percent = point.percent
        createdAt = point.createdAt
        verifiedAt = point.verifiedAt
        lockedUntil = point.isLocked(world) ? point.lockedUntil : nil
        isProtected = point.isProtected
        isOperators = point.userID == OperatorBackup.user ? true : nil
        restoreID = point.restoreID
        target = point.archive.map { $0.target ?? BackupTargetView.local }
        parts = point.parts.map { part in
            Part {
                $0.volumeID = part.volumeID
                $0.size = part.size
            }
        }
    }
}

extension OperationSubject {
    static func restorePoint(_ action: String) -> Self {
        Self(table: RestorePoint.table, resourceType: "RESTORE_POINT", action: action)
    }
}

extension OperationHeader {
    /// Ends the operation's hold on its restore point, unless it has been superseded.
    func settlePoint(
        as status: RestorePointStatus, problem: String? = nil, event: String, _ change: Change,
        _ edit: (inout RestorePoint) throws -> Void = { _ in }
    ) throws {
        guard var point = try held(RestorePoint.self, in: change.rows) else { return }
        point.jobID = nil
        point.status = status
        point.failReason = problem
        try edit(&point)
        try change.save(point, event: "\(event).\(problem == nil ? "end" : "error")")
    }
}

extension DiskWork {
    /// The restore point that the operation is for.
    func point() throws -> RestorePoint { try context.read { try header.subject(RestorePoint.self, in: $0) } }

    /// Works on each disk in turn. Each has a share of the progress by its size.
    func forEachPart(of point: RestorePoint, _ body: (RestorePoint.Part) throws -> Void) throws {
        var done = 0.0
        for part in point.parts {
            let end = done + Double(part.size) / Double(max(1, point.size))
            share = done...end
            try body(part)
            done = end
        }
    }
}
