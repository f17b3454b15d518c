import PlatformKit

/// A long operation: all that a node needs to go on with it after a crash.
struct Job: StoredValue {
    enum Kind: String, StoredValue {
        case create, delete, restart, reboot, stop, resizeFlavor, resizeVolume, rebuild, changeAccess
        case promote, eject, assumeRole, backup, deleteBackup
    }

    let id: String
    let kind: Kind
    let instanceID, projectID, requestID: String
    /// The snapshot that a backup or a replica is made from.
    let snapshotID: String
    /// The job that a deletion waits for.
    var predecessor: String?
    /// The first databases and users, encrypted with the cluster key because they hold passwords.
    var sealedContents: String?
    var backupID, formerPrimary, imageID, versionID: String?
    var flavor: Flavor?
    var size = 0
    var previousAccess: Instance.Access?

    init(_ kind: Kind, instance: String, project: String, _ requestID: String) {
        (id, snapshotID, self.kind) = (UUIDText.make(), UUIDText.make(), kind)
        (instanceID, projectID, self.requestID) = (instance, project, requestID)
    }

    init(_ kind: Kind, for instance: Instance, _ requestID: String) {
        self.init(kind, instance: instance.id, project: instance.projectID, requestID)
    }

    /// Whose turn the job takes. A project has two queues, and so half of the threads at most.
    var queue: String { "\(projectID) \((instanceID.utf8.first ?? 0) % 2)" }
}

/// Thrown by a step that must be tried again. The reason completes "Timed out waiting for ...".
struct Pending: Error {
    let reason: String

    init(_ reason: String) { self.reason = reason }
}
