import JSON
import PlatformKit

/// A volume backup of a snapshot of an instance's data volume. It depends on no instance and no other backup.
struct Backup: Owned {
    enum Status: String, StoredValue {
        case new, saving, completed, failed, deleting
        case deleteFailed = "delete_failed"
    }

    static let table = "backup"
    static let kind = "Backup"

    let id, projectID, userID, name: String
    let description: String?
    let instanceID, versionID: String
    /// An earlier backup, if this one is incremental.
    var parentID: String?
    /// In GiB. A restore needs a volume of at least this size.
    var volumeSize: Int
    var usedBytes = 0
    var status = Status.new
    var volumeBackupID, fault: String?
    let createdAt: Int
    var updatedAt: Int
    /// That of the instance at the time. `nil` if it was deleted before backups recorded this.
    var access: Instance.Access?

    /// The payload of its events.
    func notification(state: String) -> JSONValue {
        [
            "id": id.stored, "backup_id": id.stored, "instance_id": instanceID.stored, "tenant_id": projectID.stored,
            "user_id": userID.stored, "display_name": name.stored, "size": volumeSize.stored, "state": state.stored,
        ]
    }

    func view(of version: DatastoreVersion) -> JSONValue {
        var view: JSONValue = [
            "id": id.stored, "name": name.stored, "description": description.stored, "project_id": projectID.stored,
            "instance_id": instanceID.stored, "parent_id": parentID.stored, "datastore": version.reference,
        ]
        view += ["status": status.rawValue.uppercased().stored, "storage_driver": "cinder"]
        view += ["size": JSONValue(gibibytesIn: usedBytes), "volume_size": volumeSize.stored]
        view += [
            "locationRef": volumeBackupID.stored, "created": Time.view(createdAt), "updated": Time.view(updatedAt),
        ]
        if let fault { view += ["fault": fault.stored] }
        return view
    }
}
