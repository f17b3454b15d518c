import PlatformClients
import PlatformKit

/// Long work on a volume, a snapshot or a backup: the stored input of a workflow.
///
/// All ids are chosen before the work begins, so that a repeated attempt finds what an earlier one has made, and a
/// failed job knows what to clean up.
struct Job: StoredValue {
    enum Kind: String, StoredValue {
        case createVolume, deleteVolume, extend, retype, revert, restore, upload
        case createSnapshot, deleteSnapshot, createBackup, importBackup, deleteBackup

        /// What a message about a failure is about, and how it begins.
        var subject: (type: String, action: String) {
            switch self {
            case .createVolume: ("VOLUME", "create volume")
            case .deleteVolume: ("VOLUME", "delete volume")
            case .extend: ("VOLUME", "extend volume")
            case .retype: ("VOLUME", "retype volume")
            case .revert: ("VOLUME", "revert volume")
            case .restore: ("VOLUME", "restore backup")
            case .upload: ("VOLUME", "upload volume to image")
            case .createSnapshot: ("VOLUME_SNAPSHOT", "create snapshot")
            case .deleteSnapshot: ("VOLUME_SNAPSHOT", "delete snapshot")
            case .createBackup: ("VOLUME_BACKUP", "create backup")
            case .importBackup: ("VOLUME_BACKUP", "import backup")
            case .deleteBackup: ("VOLUME_BACKUP", "delete backup")
            }
        }
    }

    let id: String
    let kind: Kind
    let projectID: String
    let requestID: String
    /// The volume, snapshot or backup that the job is for.
    let resourceID: String
    /// The disk that the job reads or extends.
    var disk: Disk?
    /// The snapshot that the job reads or takes.
    var snapshot: Disk?
    /// Whether that snapshot is the job's own, and goes with it.
    var isSnapshotTemporary = false
    /// The disk that the job makes, and its size in GiB.
    var target: Disk?
    var size = 0
    /// Other resources that the job holds.
    var volumeID, snapshotID, backupID: String?
    var archive: ArchiveLocation?
    var imageID, imageFormat, imageChecksum: String?
    /// The part of an OVA image that holds the disk, and which disk that is if not the first.
    var ovaFile: ImageClient.OVADisk.File?
    var ovaDisk: Int?
    /// Whether a restored volume takes the name of the one that was backed up.
    var restoresName = false
    var isForced = false
    /// Whether the image has been converted before.
    var hasImageBase = false

    init(_ kind: Kind, for resource: some Resource, _ call: Call) {
        (id, self.kind, projectID, requestID, resourceID) = (
            UUIDText.make(), kind, resource.projectID, call.id, resource.id
        )
    }

    /// Has the job read a disk through a temporary snapshot, so that the disk can be written meanwhile.
    mutating func read(_ disk: Disk) {
        (self.disk, snapshot, isSnapshotTemporary) = (disk, Disk(in: disk.backend), true)
    }

    /// Marks the queues of jobs that copy data. They have threads of their own, so snapshots and clones never wait for them.
    static let copyingPrefix = "copying "

    /// Whose turn the job takes.
    var queue: String {
        let backends = Set([disk, snapshot, target].compactMap { $0?.backend })
        let copies =
            archive != nil || imageID != nil && !hasImageBase || backends.count > 1
            || backends.contains { $0.driver == .file }
        return (copies ? Self.copyingPrefix : "") + projectID
    }

    /// A job runs on one node, which must reach both its source and its target.
    static func requireOneNode(_ source: Backend?, _ target: Backend) throws {
        guard let from = source?.node, let to = target.node, from != to else { return }
        throw Fault.invalid("The file driver cannot copy a volume to another node.")
    }
}
