import PlatformKit
import ServiceAPI

/// A volume backup of a snapshot of an instance's data volume. It depends on no instance and no other backup.
struct Backup: Owned {
    enum Status: String, StoredValue {
        case new, saving, completed, failed, deleting
        case deleteFailed = "delete_failed"
    }

    /// Who could connect to its instance, and where.
    struct Origin: Document {
        var isPublic = false
        var allowedCIDRs: [String] = []
        /// Release 1.0 has not recorded it.
        @Field(.omitsNil) var address: FormerAddress?
    }

    /// Stands for the user of the backups that an `Archive` begins with. Lists, quotas and events leave them out.
    static let baseUser = "archive"
    static let table = "backup"
    static let kind = "Backup"

    let id: DatabaseBackupID
    let projectID, userID, name: String
    let description: String?
    let instanceID: DatabaseInstanceID
    let versionID: DatastoreVersionID
    /// An earlier backup, if this one is incremental.
    var parentID: DatabaseBackupID?
    /// In GiB. A restore needs a volume of at least this size.
    var volumeSize: Int
    var usedBytes = 0
    var status = Status.new
    var volumeBackupID: BackupID?
    var fault: String?
    let createdAt: Int
    var updatedAt: Int
    /// That of the instance at the time. `nil` if it was deleted before backups recorded this.
    var access: Origin?

    var isBase: Bool { userID == Self.baseUser }

    func notification(state: String) -> BackupEvent {
        BackupEvent(
            id: id, backupID: id, instanceID: instanceID, tenantID: projectID, userID: userID, displayName: name,
            size: volumeSize, state: state)
    }

    func view(of version: DatastoreVersion) -> DatabaseBackupView {
        var view = DatabaseBackupView()
        view.id = id
        view.name = name
        view.description = description
        view.projectID = projectID
        view.instanceID = instanceID
        view.parentID = parentID
        view.isOperators = userID == OperatorBackup.user ? true : nil
        view.datastore = version.reference
        view.status = status.rawValue.uppercased()
        view.size = Double(gibibytesIn: usedBytes)
        view.volumeSize = volumeSize
        view.locationRef = volumeBackupID
        view.created = Moment(milliseconds: createdAt)
        view.updated = Moment(milliseconds: updatedAt)
        view.fault = fault
        return view
    }
}

extension Instance {
    /// What a backup records. Release 1.0 could not read the address.
    func origin(_ world: World) -> Backup.Origin {
        Backup.Origin {
            $0.isPublic = access.isPublic
            $0.allowedCIDRs = access.allowedCIDRs
            $0.address = world.isUpgradeFinished() ? formerAddress : nil
        }
    }
}

/// The payload of `trove.backup.*`.
struct BackupEvent: Document {
    var id, backupID: DatabaseBackupID?
    var instanceID: DatabaseInstanceID?
    var tenantID, userID, displayName: String?
    var size: Int?
    var state: String?
}
