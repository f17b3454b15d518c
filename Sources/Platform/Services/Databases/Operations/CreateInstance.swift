import Cryptography
import Encoding
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Builds an instance: its port, volume and server, and then its first databases and users.
struct CreateInstance: InstanceOperation {
    /// The first databases and users.
    struct Contents: Document {
        var databases: [NewDatabase] = []
        var users: [NewDatabaseUser] = []
    }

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
                try work.change(event: "create", in: rows) {
                    $0.launchedAt = now
                    $0.probedAt = now
                }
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
            var arguments = Agent.Preparation(volumeID: instance.volumeID, settings: settings)
            arguments.source = instance.replicaOf != nil ? .replica : instance.backupID != nil ? .backup : .empty
            arguments.primary = try instance.replicaOf.map { try work.instance($0).address }
            try work.fence.update(instance.id) { $0.appliedSettings = settings.text }
            try work.guest(instance).send(Agent.prepare, arguments)
        }
    }

    /// What exists is from an interrupted attempt or from the backup. A user gets the requested password either way.
    private func populate(_ work: InstanceWork) throws {
        let sealed = ByteText.bytes(base64: Array(sealedContents.utf8)) ?? []
        let json = try JSONValue(parsing: work.context.box.open(sealed, context: Array(header.id.utf8)))
        let contents = try Contents(json: json, Coding(.stored))
        let guest = try work.guest(work.instance())
        for database in contents.databases {
            try ignoring(409) { try guest.send(Agent.createDatabases, DatabasesRequest { $0.databases = [database] }) }
        }
        for user in contents.users {
            let request = UsersRequest { $0.users = [user] }
            guard try ignoring(409, body: { try guest.send(Agent.createUsers, request) }) == nil else { continue }
            try guest.send(Agent.updateUser, Agent.User(name: user.name, host: user.host, password: user.password))
            if !user.databases.isEmpty {
                try guest.send(Agent.grant, Agent.User(name: user.name, host: user.host, databases: user.databases))
            }
        }
    }
}
