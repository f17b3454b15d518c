import PlatformKit
import SQL

/// Releases all that an instance has, once its earlier operation and its backups have ended.
struct DeleteInstance: InstanceOperation {
    static let kind = "delete"

    let header: OperationHeader
    let predecessor: String?

    var steps: [InstanceStep] {
        [
            InstanceStep("queue", seconds: nil, { try awaitOthers($0.context) }),
            InstanceStep("withdraw", { try $0.withdrawAddress() }).optional,
            InstanceStep("release", { try $0.resources().release() }),
            .finish { work, rows in
                let instance = try Instance.require(header.instanceID, in: rows)
                try instance.delete(in: rows)
                try work.context.notify("instance.delete", instance.notification(state: "deleted", in: rows), in: rows)
            },
        ]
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
