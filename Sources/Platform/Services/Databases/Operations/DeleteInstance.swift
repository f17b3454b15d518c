import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Puts an instance's data into the trash and releases all else that it has, once its earlier operation and its backups have ended.
struct DeleteInstance: InstanceOperation {
    static let kind = "delete"

    let header: OperationHeader
    let predecessor: String?
    /// Who deletes it, and the addresses that it had. `nil` if release 1.0 has begun the operation.
    var userID: String?
    var addresses: [String]?

    var steps: [InstanceStep] {
        [
            InstanceStep("queue", seconds: nil, { try awaitOthers($0.context) }),
            InstanceStep("withdraw", { try $0.withdrawAddress() }).optional,
            InstanceStep("release", { try release($0.resources()) }),
            .finish { work, rows in
                let instance = try Instance.require(header.instanceID, in: rows)
                try instance.delete(in: rows)
                try work.context.notify("instance.delete", instance.notification(state: "deleted", in: rows), in: rows)
            },
        ]
    }

    /// A replica has no data of its own, and neither has an instance that has never run.
    private func release(_ resources: Resources) throws {
        var instance = resources.instance
        instance.addresses = addresses ?? []
        if instance.launchedAt != nil, instance.replicaOf == nil {
            try resources.deleteServers { _ in true }
            var item = NewTrashItem()
            item.id = TrashItemID(header.id)
            item.kind = .database
            item.resourceID = instance.id.text
            item.name = instance.name
            item.projectID = instance.projectID
            item.userID = userID ?? instance.userID
            item.details = instance.stored
            item.volumeIDs = [instance.volumeID]
            try resources.cloud.volumes.putInTrash(item)
        }
        try resources.release()
    }

    private func awaitOthers(_ context: Context) throws {
        if let predecessor, try context.read({ try Operations.isRunning(predecessor, in: $0) }) {
            throw Wait(for: "an earlier operation", until: Signal(.operation, predecessor))
        }
        let backups = try context.read {
            try Backup.count(
                where: "project_id = ? AND instance_id = ? AND status IN ('new', 'saving')",
                [.text(header.projectID), header.instanceID.sql], in: $0)
        }
        guard backups == 0 else { throw Wait(for: "a backup") }
    }
}
