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
            InstanceStep("queue", seconds: nil, { try awaitOthers($0) }),
            InstanceStep("withdraw", { try $0.withdrawAddress() }).optional,
            InstanceStep("release", { try release($0.resources()) }),
            .finish { work, rows in
                let instance = try Instance.require(header.instanceID, in: rows)
                try instance.delete(in: rows)
                try work.context.notify("instance.delete", instance.notification(state: "deleted", in: rows), in: rows)
            },
        ]
    }

    /// An instance that has never run has no data of its own. A replica has only the archive from when it was a primary.
    private func release(_ resources: Resources) throws {
        var instance = resources.instance
        instance.addresses = addresses ?? []
        let hasArchive = try resources.context.read { rows in
            try Archive.all(of: header.instanceID, in: rows).contains { try $0.window(in: rows) != nil }
        }
        if instance.launchedAt != nil, instance.replicaOf == nil || hasArchive {
            try resources.deleteServers { _ in true }
            try resources.cloud.volumes.putInTrash(
                instance.trashItem(TrashItemID(header.id), by: userID ?? instance.userID, resources.context))
        }
        try resources.release()
    }

    private func awaitOthers(_ work: InstanceWork) throws {
        if let predecessor, try work.context.read({ try Operations.isRunning(predecessor, in: $0) }) {
            throw Wait(for: "an earlier operation", until: Signal(.operation, predecessor))
        }
        try work.awaitBackups()
    }
}
