import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A disk that a project can attach to a server.
struct Volume: Resource {
    typealias Status = VolumeStatus

    static let table = "volume"
    static let kind = "Volume"

    var id: VolumeID
    var projectID: String
    var userID: String
    var name: String?
    var description: String?
    /// In GiB.
    var size: Int
    var status: Status
    var typeID: VolumeTypeID
    var bootable = false
    /// `nil` until somebody sets the flag.
    var isReadonly: Bool?
    var metadata: [String: String] = [:]
    var imageMetadata: [String: String] = [:]
    var snapshotID: SnapshotID?
    var sourceVolid: VolumeID?
    /// `nil` until the volume has been created.
    var disk: Disk?
    var migrationStatus: String?
    var jobID: String?
    /// The size and the type that the running operation leads to. They count against quotas meanwhile.
    var reservedSize: Int?
    var reservedTypeID: VolumeTypeID?
    let createdAt: Int64
    var updatedAt: Int64?
    /// A label for clients that place servers near their volumes. Every host reaches every volume.
    var zone = HostService.zone
    /// The restore point or the volume backup that it shows to a server, and keeps from being deleted.
    var originID: String?
    /// Where that is a backup: what its export reads. It then has no disk.
    var manifestID: BackupID?

    /// Throws unless the volume has one of these states. `action` completes "Cannot ...".
    func require(_ allowed: Status..., to action: String) throws {
        guard !allowed.contains(status) else { return }
        let names = allowed.map(\.rawValue).joined(separator: " or ")
        throw Fault.invalid(
            "Invalid volume: Cannot \(action). Volume \(id) status must be \(names), but is \(status.rawValue).")
    }

    /// The disk, which a volume lacks if its creation has failed.
    func existingDisk() throws -> Disk {
        guard let disk else { throw Fault.invalid("Invalid volume: Volume \(id) was never created.") }
        return disk
    }

    /// The disk, for an operation that takes a snapshot of it.
    func diskToCopy(in rows: SQLConnection) throws -> Disk {
        let disk = try existingDisk()
        guard try disk.backend.driver == .store || attachments(in: rows).isEmpty else {
            throw Fault.invalid("Invalid volume: The file driver cannot copy an attached volume. Detach it first.")
        }
        return disk
    }

    func attachments(in rows: SQLConnection) throws -> [VolumeAttachment] {
        try VolumeAttachment.all(where: "volume_id = ? ORDER BY created_at", [id.sql], in: rows)
    }

    func snapshots(in rows: SQLConnection) throws -> [Snapshot] {
        try Snapshot.all(where: "volume_id = ? ORDER BY created_at", [id.sql], in: rows)
    }

    /// Throws if the volume has an attachment, whatever an administrator has set its status to.
    func requireDetached(to action: String, in rows: SQLConnection) throws {
        guard try attachments(in: rows).isEmpty else {
            throw Fault.invalid("Invalid volume: Cannot \(action). Volume \(id) is attached.")
        }
    }

    /// Throws while a snapshot or a clone is about to be taken of the present disk.
    func requireNoPendingCopy(to action: String, in rows: SQLConnection) throws {
        let pending =
            try Volume.count(
                where: "source_volid = ? AND status = 'creating' AND job_id IS NOT NULL", [id.sql], in: rows)
            + Snapshot.count(
                where: "volume_id = ? AND status = 'creating' AND job_id IS NOT NULL", [id.sql], in: rows)
        guard pending == 0 else {
            throw Fault.invalid("Invalid volume: Cannot \(action) while a snapshot or a clone of it is being created.")
        }
    }

    /// Hands the volume to an operation.
    mutating func begin(_ operation: OperationHeader, as status: Status) {
        jobID = operation.id
        self.status = status
    }

    /// Ends or supersedes the running operation. Without a `status` the volume gets the one that its attachments imply.
    mutating func settle(as status: Status? = nil, in rows: SQLConnection) throws {
        let attached = Set(try attachments(in: rows).map(\.status))
        jobID = nil
        reservedSize = nil
        reservedTypeID = nil
        let implied: [(VolumeAttachment.Status, Status)] = [
            (.attached, .inUse), (.attaching, .attaching), (.reserved, .reserved),
        ]
        self.status = status ?? implied.first { attached.contains($0.0) }?.1 ?? .available
    }
}
