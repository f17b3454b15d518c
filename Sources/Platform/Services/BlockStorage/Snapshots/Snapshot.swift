import JSON
import PlatformKit
import SQL
import ServiceAPI

struct Snapshot: Resource {
    typealias Status = SnapshotStatus

    static let (table, kind) = ("snapshot", "Snapshot")

    let id: String
    var projectID: String
    var userID: String
    var name: String?
    var description: String?
    let volumeID: String
    /// That of its volume.
    var typeID: String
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

    var usage: JSONValue { ["volume_id": .string(volumeID), "volume_size": .integer(size), "status": status.stored] }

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
        guard try Volume.count(where: condition, [.text(id)], in: rows) == 0 else {
            throw Fault.invalid("Invalid snapshot: A volume is being created from snapshot \(id).")
        }
    }

    /// Hands the snapshot to an operation.
    mutating func begin(_ operation: OperationHeader, as status: Status) {
        jobID = operation.id
        self.status = status
    }

    /// Ends or supersedes the running operation.
    mutating func settle(as status: Status) { (jobID, self.status) = (nil, status) }

    func view(inDetail: Bool) -> JSONValue {
        let view: JSONValue = [
            "id": .string(id), "name": JSONValue(name), "description": JSONValue(description),
            "volume_id": .string(volumeID), "status": status.stored, "size": .integer(size),
            "metadata": metadata.stored,
            "created_at": Timestamp.view(createdAt), "updated_at": Timestamp.view(updatedAt),
            "user_id": .string(userID),
            "group_snapshot_id": .null, "consumes_quota": true,
        ]
        guard inDetail else { return view }
        return view.with([
            JSONMember("os-extended-snapshot-attributes:project_id", .string(projectID)),
            JSONMember("os-extended-snapshot-attributes:progress", .string(progress)),
        ])
    }
}
