import Cryptography
import Encoding
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Builds or restores an instance: its port, volume and server, and then its first databases and users.
struct CreateInstance: InstanceOperation {
    /// The first databases and users.
    struct Contents: Document {
        var databases: [NewDatabase] = []
        var users: [NewDatabaseUser] = []
    }

    /// The item of the trash that has the instance's volume.
    struct TrashSource: StoredValue {
        let itemID: TrashItemID
        let volumes: [DiskPair]
    }

    static let kind = "create"

    let header: OperationHeader
    /// Those databases and users, encrypted with the cluster key because they hold passwords.
    let sealedContents: String
    /// The addresses that a restore tries to give back.
    var former: FormerAddress?
    /// For a restore to a time.
    var point: RecoveryPoint?
    var trash: TrashSource?

    init(header: OperationHeader, contents: Contents, _ context: Context) throws {
        self.header = header
        let sealed = try context.box.seal(contents.requestBody().encoded, context: Array(header.id.utf8))
        sealedContents = String(decoding: ByteText.base64(sealed), as: UTF8.self)
    }

    var steps: [InstanceStep] {
        // The instance counts against the quota for as long as the undo takes.
        let project = InstanceStep(
            "project", seconds: nil, { try $0.resources().liftQuotas() },
            undo: { try trash == nil ? $0.resources().release() : $0.resources().releaseAllButVolume() })
        let network = [
            project, InstanceStep.awaitArchive(point).afterUpgrade,
            InstanceStep("port", { try createPorts($0) }, undo: { try $0.withdrawAddress() }),
            InstanceStep("access", { try $0.resources().applyAccess(preferring: former?.publicAddress) }),
        ]
        let server = InstanceStep(
            "server", { try $0.resources().ensureServer(image: $0.instance().imageID, marker: header.id) })
        guard let trash else {
            let snapshot = InstanceStep.snapshot(seconds: InstanceStep.usualSeconds) { work in
                try work.instance().replicaOf.map { try work.instance($0) }
            }
            return network + [
                snapshot, InstanceStep("volume", seconds: nil, { try createVolume($0) }), .deleteSnapshot, server,
                .prepare(replaying: point, from: nil), InstanceStep("populate", { try populate($0) }),
                .finish { try launch($0, $1) },
            ]
        }
        let leave = InstanceStep("leave trash") {
            try $0.cloud.volumes.finishRestore(of: trash.itemID, restoreID: header.id)
        }
        return network + [
            withdraw(trash), server, InstanceStep("detach", { try detach($0) }),
            .prepare(replaying: nil, from: .backup),
            InstanceStep.provision.then { try launch($0, $1) }, leave.retried, .finish(),
        ]
    }

    func isGivenUp(in context: Context) throws -> Bool {
        let instance = try context.instance(header.instanceID)
        return instance.isCancelled && instance.launchedAt == nil
    }

    /// The endpoint comes first if it has an address to take, so that the instance's port cannot get that one.
    private func createPorts(_ work: InstanceWork) throws {
        try work.resources().createEndpoint(preferring: former?.address)
        try work.resources().createPort(preferring: former?.address)
        try work.resources().createEndpoint(preferring: former?.address)
    }

    private func createVolume(_ work: InstanceWork) throws {
        let instance = try work.instance()
        let backup = try instance.backupID.flatMap { id in
            try work.context.read { try Backup.require(id, in: $0).volumeBackupID }
        }
        let snapshot = instance.replicaOf == nil ? nil : header.snapshotID
        try work.resources().createVolume(instance.volumeID, snapshot: snapshot, backup: backup)
    }

    /// The row names the volume only while that is out of the trash, so that deleting a failed instance cannot delete it.
    private func withdraw(_ trash: TrashSource) -> InstanceStep {
        var step = InstanceStep("withdraw") { work in
            let withdrawal = TrashWithdrawal(
                restoreID: header.id, resourceID: header.instanceID.text, volumes: trash.volumes)
            try work.cloud.volumes.takeOutOfTrash(trash.itemID, withdrawal)
            guard let volume = trash.volumes.first?.volumeID else { throw Fault.conflict("The item has no volume.") }
            try work.fence.update(header.instanceID) { $0.volumeID = volume }
        } undo: { work in
            // A deletion that follows the launch puts it back itself.
            guard try work.instance().launchedAt == nil else { return }
            try work.fence.update(header.instanceID) { $0.volumeID = VolumeID(header.id) }
            try work.resources().deleteServers { _ in true }
            try work.cloud.volumes.returnToTrash(trash.itemID, restoreID: header.id)
        }
        step.isAlwaysUndone = true
        return step
    }

    /// A replica from the trash comes back on its own.
    private func detach(_ work: InstanceWork) throws {
        let instance = try work.instance()
        // A volume with a new id is prepared as a primary by the next step.
        if try ignoring(409, 502, 503, body: { try work.guest(instance).status() })?.state == .waiting { return }
        try work.awaitEngine(instance) { _ in }
        if try work.guest(instance).status().isReplica { try work.guest(instance).send(Agent.promote) }
    }

    private func launch(_ work: InstanceWork, _ rows: SQLConnection) throws {
        guard try !header.members(in: rows).isEmpty else { return }
        let now = work.context.now
        try work.change(event: "create", in: rows) { instance in
            instance.launchedAt = now
            instance.probedAt = now
            let differences = former?.differences(from: instance.formerAddress) ?? []
            if !differences.isEmpty { instance.note(fault: differences.joined(separator: " "), at: now) }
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
