import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A copy of a volume at a backup target.
struct Backup: Resource {
    typealias Status = BackupStatus

    static let table = "backup"
    static let kind = "Backup"

    let id: BackupID
    let projectID: String
    let userID: String
    var name: String?
    var description: String?
    let volumeID: VolumeID
    var snapshotID: SnapshotID?
    /// The backup that spared this one reading unchanged ranges. It is not needed for a restore.
    var parentID: BackupID?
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
    var lockedUntil, verifiedAt: Int64?
    /// What the last verification has found. Cinder has no status for it.
    var damage: String?
    /// The type of its volume, if that was encrypted.
    var encryptedTypeID: VolumeTypeID?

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
    mutating func settle(as status: Status) {
        jobID = nil
        self.status = status
    }
}

typealias BackupSummary = VolumeDataSummary<BackupView>

extension BackupView {
    /// Cinder has no field for progress, and clients refuse unknown ones, so a running operation shows it as metadata.
    init(_ backup: Backup, _ call: Call, _ world: World) {
        self.init()
        id = backup.id
        name = backup.name
        description = backup.description
        container = backup.container
        failReason = backup.failReason ?? backup.damage
        links = call.links("backups", backup.id)
        status = backup.status
        size = backup.size
        volumeID = backup.volumeID
        snapshotID = backup.snapshotID
        availabilityZone = backup.zone
        objectCount = backup.objectCount
        projectID = backup.projectID
        userID = backup.userID
        encryptionKeyID = backup.archive.keyID
        dataTimestamp = Moment(backup.dataTimestamp)
        createdAt = Moment(backup.createdAt)
        updatedAt = backup.updatedAt.map { Moment($0) }
        isIncremental = backup.parentID != nil
        metadata = backup.metadata
        let lockedUntil = backup.isLocked(world) ? backup.lockedUntil : nil
        metadata[BackupProperty.lockedUntil] = lockedUntil.map { Moment($0).text(.secondsWithZone) }
        metadata[BackupProperty.isOperators] = backup.userID == OperatorBackup.user ? "true" : nil
        metadata[BackupProperty.damaged] = backup.isDamaged ? "true" : nil
        metadata[BackupProperty.verifiedAt] = backup.verifiedAt.map { Moment($0).text(.secondsWithZone) }
        if backup.jobID != nil { metadata["ringfort:progress"] = "\(backup.percent)%" }
    }
}

/// What a manifest says about a backup and its volume, so that a cloud with an empty database can restore it.
struct BackupDetails: StoredValue {
    let name: String?
    let description: String?
    let metadata: [String: String]
    let volumeID: VolumeID
    let dataTimestamp: Int64
    let volumeName: String?
    let volumeDescription: String?
    let volumeMetadata: [String: String]
    let imageMetadata: [String: String]
    let bootable: Bool
    let encryptedTypeID: VolumeTypeID?
    /// True for an `OperatorBackup`, and otherwise `nil`.
    var isOperators: Bool?

    static func read(_ json: JSONValue) throws -> BackupDetails {
        try ValueDecoder.decode(Self.self, from: json, named: "manifest", source: .lenientRequest)
    }
}
