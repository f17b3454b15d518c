import JSON
import PlatformKit
import SQL
import ServiceAPI

struct Backup: Resource {
    typealias Status = BackupStatus

    static let (table, kind) = ("backup", "Backup")

    let id: String
    let projectID: String
    let userID: String
    var name: String?
    var description: String?
    let volumeID: String
    var snapshotID: String?
    /// The backup that spared this one reading unchanged ranges. It is not needed for a restore.
    var parentID: String?
    /// In GiB.
    let size: Int
    var status = Status.creating
    var failReason: String?
    var container: String?
    let archive: ArchiveLocation
    var objectCount = 0
    /// How far the running operation has come.
    var percent = 0
    var metadata: [String: String] = [:]
    var jobID: String?
    let dataTimestamp: Int64
    let createdAt: Int64
    var updatedAt: Int64?
    /// A label, as for volumes.
    var zone = HostService.zone

    var usage: JSONValue {
        [
            "volume_id": .string(volumeID), "size": .integer(size), "status": status.stored,
            "parent_id": JSONValue(parentID), "snapshot_id": JSONValue(snapshotID), "backup_percent": .integer(percent),
            "availability_zone": .string(zone),
        ]
    }

    /// Throws unless the backup has one of these states. `action` completes "Cannot ...".
    func require(_ allowed: Status..., to action: String) throws {
        guard !allowed.contains(status) else { return }
        let names = allowed.map(\.rawValue).joined(separator: " or ")
        throw Fault.invalid(
            "Invalid backup: Cannot \(action). Backup \(id) status must be \(names), but is \(status.rawValue).")
    }

    /// Hands the backup to an operation.
    mutating func begin(_ operation: OperationHeader, as status: Status) {
        jobID = operation.id
        self.status = status
        percent = 0
    }

    /// Ends or supersedes the running operation.
    mutating func settle(as status: Status) { (jobID, self.status) = (nil, status) }

    func summary(_ call: Call) -> JSONValue {
        ["id": .string(id), "name": JSONValue(name), "links": call.links("backups", id)]
    }

    /// Cinder has no field for progress, and clients refuse unknown ones, so a running operation shows it as metadata.
    func detail(_ call: Call) -> JSONValue {
        let progress = jobID == nil ? [:] : ["ringfort:progress": "\(percent)%"]
        let view: JSONValue = [
            "description": JSONValue(description), "status": status.stored, "size": .integer(size),
            "volume_id": .string(volumeID), "snapshot_id": JSONValue(snapshotID), "container": JSONValue(container),
            "availability_zone": .string(zone), "object_count": .integer(objectCount),
            "fail_reason": JSONValue(failReason), "is_incremental": .bool(parentID != nil),
            "has_dependent_backups": false,
            "data_timestamp": Timestamp.view(dataTimestamp), "created_at": Timestamp.view(createdAt),
            "updated_at": Timestamp.view(updatedAt), "metadata": metadata.merging(progress) { $1 }.stored,
            "user_id": .string(userID), "os-backup-project-attr:project_id": .string(projectID),
        ]
        return summary(call).with(view.members ?? [])
    }
}

/// What a manifest says about a backup and its volume, so that a cloud with an empty database can restore it.
struct BackupDetails: StoredValue {
    let name: String?
    let description: String?
    let metadata: [String: String]
    let volumeID: String
    let dataTimestamp: Int64
    let volumeName: String?
    let volumeDescription: String?
    let volumeMetadata: [String: String]
    let imageMetadata: [String: String]
    let bootable: Bool

    static func read(_ json: JSONValue) throws -> BackupDetails {
        try ValueDecoder.decode(Self.self, from: json, named: "manifest", source: .lenientRequest)
    }
}
