import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Takes an instance back to a backup or to a time, on a new volume. The old volume goes to the trash once that has worked.
struct RestoreInstance: InstanceOperation {
    static let kind = "restore"

    let header: OperationHeader
    let userID: String
    let oldVolumeID, newVolumeID: VolumeID
    let copyID: BackupID
    let point: RecoveryPoint?

    var steps: [InstanceStep] {
        let create = InstanceStep("volume", seconds: nil) { work in
            try work.resources().createVolume(newVolumeID, snapshot: nil, backup: copyID)
        } undo: { work in
            guard try work.instance().volumeID != newVolumeID else { return }
            try work.cloud.remove(work.cloud.volumes.find(VolumeView.self, newVolumeID))
        }
        let swap = InstanceStep(
            "server", { try boot(newVolumeID, marker: header.id, $0) },
            undo: { work in
                if try work.instance().backupID != nil { try boot(oldVolumeID, marker: "undo-\(header.id)", work) }
            })
        // Without the backup's id it is past the point of no return.
        let prepare = InstanceStep.prepare(replaying: point, from: .backup).then { work, rows in
            try work.change(event: "restore", in: rows) {
                $0.backupID = nil
                $0.launchedAt = work.context.now
            }
        }
        return [
            InstanceStep("queue", seconds: nil, { try $0.awaitBackups() }), .awaitArchive(point), create,
            .stopIfPossible, swap, prepare, InstanceStep("keep", seconds: nil, { try keepOldVolume($0) }).retried,
            .finish(),
        ]
    }

    func isGivenUp(in context: Context) throws -> Bool {
        let instance = try context.instance(header.instanceID)
        return instance.isCancelled && instance.backupID != nil
    }

    private func boot(_ volume: VolumeID, marker: String, _ work: InstanceWork) throws {
        if try work.instance().volumeID != volume {
            try work.fence.update(header.instanceID) {
                $0.volumeID = volume
                $0.appliedSettings = nil
            }
        }
        try work.resources().ensureServer(image: work.instance().imageID, marker: marker)
    }

    /// It can be restored as another instance.
    private func keepOldVolume(_ work: InstanceWork) throws {
        guard let volume = try work.cloud.volumes.find(VolumeView.self, oldVolumeID) else { return }
        var former = try work.instance()
        former.id = DatabaseInstanceID(header.id)
        former.name = "\(String(former.name.unicodeScalars.prefix(240)))-before-restore"
        former.volumeID = oldVolumeID
        former.endpoint = nil
        former.addresses = []
        former.publicAddress = nil
        // A volume that is being deleted has been refused by a trash that is turned off.
        if volume.condition != .deleting {
            try work.cloud.volumes.putInTrash(former.trashItem(TrashItemID(header.id), by: userID, work.context))
        }
        try work.cloud.remove(work.cloud.volumes.find(VolumeView.self, oldVolumeID))
    }
}

extension Instance {
    /// The instance and its data volume, as the trash keeps them.
    func trashItem(_ item: TrashItemID, by user: String, _ context: Context) throws -> NewTrashItem {
        // Its version may be deleted, and registered again, while it is there.
        let version = try context.read { try self.version(in: $0) }
        let datastore = DatastoreChoice {
            $0.type = version.datastoreName
            $0.version = version.engine.version
        }
        return NewTrashItem {
            $0.id = item
            $0.kind = .database
            $0.resourceID = id.text
            $0.name = name
            $0.projectID = projectID
            $0.userID = user
            $0.details = stored.with([JSONMember("datastore", datastore.stored)])
            $0.volumeIDs = [volumeID]
            $0.addresses = [formerAddress.publicAddress, formerAddress.address].compactMap(\.self)
        }
    }
}
