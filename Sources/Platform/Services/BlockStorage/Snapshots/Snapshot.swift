import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The contents of a volume at one instant.
struct Snapshot: Resource {
    typealias Status = SnapshotStatus

    static let table = "snapshot"
    static let kind = "Snapshot"

    let id: SnapshotID
    var projectID: String
    var userID: String
    var name: String?
    var description: String?
    var volumeID: VolumeID
    /// That of its volume.
    var typeID: VolumeTypeID
    /// In GiB.
    let size: Int
    var status = Status.creating
    var progress = "0%"
    var metadata: [String: String]
    let bootable: Bool
    let imageMetadata: [String: String]
    let disk: Disk
    var jobID: String?
    let createdAt: Int64
    var updatedAt: Int64?

    /// Throws unless the snapshot has one of these states. `action` completes "Cannot ...".
    func require(_ allowed: Status..., to action: String) throws {
        guard !allowed.contains(status) else { return }
        let names = allowed.map(\.rawValue).joined(separator: " or ")
        throw Fault.invalid(
            "Invalid snapshot: Cannot \(action). Snapshot \(id) status must be \(names), but is \(status.rawValue).")
    }

    func requireDeletable(in rows: SQLConnection) throws {
        try require(.available, .error, .errorDeleting, to: "delete it")
        let condition = "snapshot_id = ? AND status = 'creating' AND job_id IS NOT NULL"
        guard try Volume.count(where: condition, [id.sql], in: rows) == 0 else {
            throw Fault.invalid("Invalid snapshot: A volume is being created from snapshot \(id).")
        }
    }

    /// Hands the snapshot to an operation.
    mutating func begin(_ operation: OperationHeader, as status: Status) {
        jobID = operation.id
        self.status = status
    }

    /// Ends or supersedes the running operation.
    mutating func settle(as status: Status) {
        jobID = nil
        self.status = status
    }
}

extension SnapshotView {
    init(_ snapshot: Snapshot, inDetail: Bool = false) {
        self.init()
        id = snapshot.id
        name = snapshot.name
        description = snapshot.description
        volumeID = snapshot.volumeID
        status = snapshot.status
        size = snapshot.size
        metadata = snapshot.metadata
        userID = snapshot.userID
        createdAt = Moment(snapshot.createdAt)
        updatedAt = snapshot.updatedAt.map { Moment($0) }
        guard inDetail else { return }
        projectID = snapshot.projectID
        progress = snapshot.progress
    }
}
