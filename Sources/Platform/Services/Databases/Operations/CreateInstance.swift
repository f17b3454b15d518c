import Cryptography
import Encoding
import JSON
import PlatformKit
import SQL

/// Builds an instance: its port, volume and server, and then its first databases and users.
struct CreateInstance: InstanceOperation {
    static let kind = "create"

    let header: OperationHeader
    /// Those databases and users, encrypted with the cluster key because they hold passwords.
    let sealedContents: String

    var steps: [InstanceStep] {
        [
            // The instance counts against the quota for as long as the undo takes.
            InstanceStep(
                "project", seconds: nil, { try $0.resources().liftQuotas() }, undo: { try $0.resources().release() }),
            InstanceStep("port", { try $0.resources().createPort() }, undo: { try $0.withdrawAddress() }),
            InstanceStep("access", { try $0.resources().applyAccess() }),
            .snapshot(seconds: InstanceStep.usualSeconds) { work in
                try work.instance().replicaOf.map { try work.instance($0) }
            },
            InstanceStep("volume", seconds: nil, { try createVolume($0) }), .deleteSnapshot,
            InstanceStep(
                "server", { try $0.resources().ensureServer(image: $0.instance().imageID, marker: header.id) }),
            InstanceStep("prepare", { try prepare($0) }), InstanceStep("populate", { try populate($0) }),
            .finish { work, rows in
                guard try !header.members(in: rows).isEmpty else { return }
                let now = work.context.now
                try work.change(event: "create", in: rows) { ($0.launchedAt, $0.probedAt) = (now, now) }
            },
        ]
    }

    func isGivenUp(in context: Context) throws -> Bool { try context.instance(header.instanceID).isCancelled }

    private func createVolume(_ work: InstanceWork) throws {
        let instance = try work.instance()
        let backup = try instance.backupID.flatMap { id in
            try work.context.read { try Backup.require(id, in: $0).volumeBackupID }
        }
        try work.resources().createVolume(snapshot: instance.replicaOf == nil ? nil : header.snapshotID, backup: backup)
    }

    private func prepare(_ work: InstanceWork) throws {
        try work.awaitEngine(work.instance(), needsPrimary: true) { instance in
            let settings = try work.context.read { try instance.settings(in: $0) }
            let source = instance.replicaOf != nil ? "replica" : instance.backupID != nil ? "backup" : "empty"
            var arguments: JSONValue = [
                "volume_id": instance.volumeID.stored, "source": source.stored, "settings": settings,
            ]
            if let primary = instance.replicaOf { arguments += ["primary": try work.instance(primary).address.stored] }
            try work.fence.update(instance.id) { $0.appliedSettings = settings.text }
            try work.guest(instance).send("prepare", arguments)
        }
    }

    /// What exists is from an interrupted attempt or from the backup. A user gets the requested password either way.
    private func populate(_ work: InstanceWork) throws {
        let sealed = ByteText.bytes(base64: Array(sealedContents.utf8)) ?? []
        let contents = try JSONValue(parsing: work.context.box.open(sealed, context: Array(header.id.utf8)))
        let guest = try work.guest(work.instance())
        for database in contents.items("databases") {
            try ignoring(409) { try guest.send("create_databases", ["databases": [database]]) }
        }
        for user in contents.items("users") {
            if case .some = try ignoring(409, body: { try guest.send("create_users", ["users": [user]]) }) { continue }
            let members = user.members ?? []
            try guest.send("update_user", .object(members.filter { $0.name != "databases" }))
            if !user.items("databases").isEmpty {
                try guest.send("grant", .object(members.filter { $0.name != "password" }))
            }
        }
    }
}
