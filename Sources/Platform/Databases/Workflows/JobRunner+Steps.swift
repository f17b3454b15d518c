import Cryptography
import Encoding
import JSON
import PlatformKit
import SQL

extension JobRunner {
    /// For copies, whose time depends on the data. The block storage service ends those that make no progress.
    static let noTimeout = Int.max
    /// An engine that exits is started again, and a slow one misses probes, so one failed state is not final.
    private static let failureGraceSeconds = 60

    var steps: [Step] {
        switch job.kind {
        case .create: createSteps
        case .delete: deleteSteps
        case .restart: [repair, applySettings, Step("restart", restartEngine), startEngine, finish()]
        case .reboot: [stopIfPossible, Step("reboot") { try resources().reboot() }, awaitServer, startEngine, finish()]
        case .stop: [stopEngine, finish()]
        case .resizeFlavor: resizeFlavorSteps
        case .resizeVolume: resizeVolumeSteps
        case .rebuild: rebuildSteps
        case .changeAccess: accessSteps
        case .promote: promoteSteps
        case .eject: ejectSteps
        case .assumeRole: roleSteps
        case .backup: backupSteps
        case .deleteBackup: deleteBackupSteps
        }
    }

    func resources(_ id: String? = nil) throws -> Resources {
        Resources(cloud: cloud, fence: fence, instance: try instance(id))
    }

    // MARK: Creating and deleting

    private var createSteps: [Step] {
        [
            // The instance counts against the quota for as long as the undo takes.
            Step(
                "project", timeout: Self.noTimeout, { try resources().liftQuotas() },
                undo: { try resources().release() }),
            Step("port", { try resources().createPort() }, undo: withdrawAddress),
            Step("access") { try resources().applyAccess() },
            Step(
                "snapshot", { if let primary = try instance().replicaOf { try takeSnapshot(of: instance(primary)) } },
                undo: deleteSnapshot),
            Step("volume", timeout: Self.noTimeout, createVolume),
            Step("delete snapshot", deleteSnapshot),
            Step("server") { try resources().ensureServer(image: instance().imageID, marker: job.id) },
            Step("prepare", prepare), Step("populate", populate),
            finish { rows in
                guard try !members(in: rows).isEmpty else { return }
                try change(event: "create", in: rows) { ($0.launchedAt, $0.probedAt) = (Time.now, Time.now) }
            },
        ]
    }

    private func createVolume() throws {
        let instance = try instance()
        var source: JSONValue = instance.replicaOf == nil ? [:] : ["snapshot_id": job.snapshotID.stored]
        if let id = instance.backupID {
            source = ["backup_id": try context.read { try Backup.require(id, in: $0).volumeBackupID.stored }]
        }
        try resources().createVolume(from: source)
    }

    private func prepare() throws {
        try awaitEngine(instance(), needsPrimary: true) { instance in
            let settings = try context.read { try instance.settings(in: $0) }
            let source = instance.replicaOf != nil ? "replica" : instance.backupID != nil ? "backup" : "empty"
            var arguments: JSONValue = [
                "volume_id": instance.volumeID.stored, "source": source.stored, "settings": settings,
            ]
            if let primary = instance.replicaOf { arguments += ["primary": try self.instance(primary).address.stored] }
            try fence.update(instance.id) { $0.appliedSettings = settings.text }
            try guest(instance).send("prepare", arguments)
        }
    }

    /// What exists is from an interrupted attempt or from the backup. A user gets the requested password either way.
    private func populate() throws {
        let sealed = ByteText.bytes(base64: Array((job.sealedContents ?? "").utf8)) ?? []
        let contents = try JSONValue(parsing: context.box.open(sealed, context: Array(job.id.utf8)))
        let guest = try guest(instance())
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

    /// Peers stop admitting the address before another port can get it.
    private func withdrawAddress() throws {
        try fence.update(job.instanceID) { $0.addresses = [] }
        try resources().admitClients()
    }

    private var deleteSteps: [Step] {
        let queue = Step("queue", timeout: Self.noTimeout) {
            let earlier = try context.read {
                try $0.row("SELECT 1 FROM workflow WHERE id = ?", [SQLValue(job.predecessor)])
            }
            guard earlier == nil else { throw Pending("an earlier operation") }
            let backups = try context.read {
                try Backup.count(
                    where: "project_id = ? AND instance_id = ? AND status IN ('new', 'saving')",
                    [.text(job.projectID), .text(job.instanceID)], in: $0)
            }
            guard backups == 0 else { throw Pending("a backup") }
        }
        let end = finish { rows in
            let instance = try Instance.require(job.instanceID, in: rows)
            try instance.delete(in: rows)
            try context.notify("instance.delete", instance.notification(state: "deleted", in: rows), in: rows)
        }
        return [queue, Step("withdraw", withdrawAddress).optional, Step("release") { try resources().release() }, end]
    }

    // MARK: The engine

    /// Throws `Pending` until the engine answers a query, and starts it if it is not running.
    ///
    /// - Parameters:
    ///   - instance: whose engine.
    ///   - needsPrimary: whether it must also have its role, and a replica be connected.
    ///   - prepare: what to do for a guest that has no volume yet.
    func awaitEngine(_ instance: Instance, needsPrimary: Bool = false, prepare: ((Instance) throws -> Void)? = nil)
        throws
    {
        guard let status = try ignoring(409, 502, 503, body: { try guest(instance).status() }) else {
            try Resources(cloud: cloud, fence: fence, instance: instance).powerOn()
            throw Pending("the guest to respond")
        }
        let (timer, isReplica) = ("\(job.id) \(instance.id) failed", instance.replicaOf != nil)
        if status.state != .failed { context.resetTimer(timer) }
        switch status.state {
        case .running:
            guard !needsPrimary || status.isReplica == isReplica && (!isReplica || status.isConnected) else {
                throw Pending(isReplica ? "the replica to connect to its primary" : "the database to become writable")
            }
            return try record(status, of: instance)
        case .waiting, .stopped:
            if let prepare, status.state == .waiting {
                try prepare(instance)
            } else {
                try guest(instance).send("start")
            }
        case .failed:
            guard context.seconds(since: timer) < Self.failureGraceSeconds else {
                context.resetTimer(timer)
                try record(status, of: instance)
                throw Fault(502, status.problem)
            }
        case .busy: break
        }
        throw Pending("the database to start")
    }

    private func record(_ status: Guest.Status, of instance: Instance) throws {
        try fence.update(instance.id) { ($0.health, $0.probedAt) = (Health(status), Time.now) }
    }

    private var startEngine: Step { Step("start") { try awaitEngine(instance()) } }
    private var awaitServer: Step { Step("await server") { try resources().awaitServer() } }

    /// Puts back what an operation whose undo has failed may have left missing.
    private var repair: Step {
        Step("repair") {
            try resources().replaceMissingServer(marker: job.id)
            try resources().attachVolume()
        }
    }

    private var applySettings: Step {
        Step("settings", timeout: 0) { try fence.applySettings(to: job.instanceID, job.requestID) }.optional
    }

    private var stopEngine: Step { Step("stop", timeout: 300, stop, undo: { try awaitEngine(instance()) }) }

    /// Before the guest is shut down anyway. Nothing that was committed depends on it.
    private var stopIfPossible: Step {
        var step = stopEngine.optional
        step.timeout = 60
        return step
    }

    private func stop() throws {
        let instance = try instance()
        let status = try guest(instance).status()
        guard status.state != .stopped, status.state != .waiting else { return try record(status, of: instance) }
        if status.state != .busy { try guest(instance).send("stop") }
        throw Pending("the database to stop")
    }

    /// A guest that does not respond is reset.
    private func restartEngine() throws {
        let instance = try instance()
        guard let status = try ignoring(409, 502, 503, body: { try guest(instance).status(seconds: 60) }) else {
            return try resources().reboot()
        }
        if status.state != .stopped, status.state != .waiting { try guest(instance).send("restart") }
    }

    // MARK: Changes

    private var resizeFlavorSteps: [Step] {
        [
            stopIfPossible,
            Step(
                "resize", { try resources().resize(to: job.flavor ?? instance().flavor) },
                undo: { try decide("revertResize") }),
            Step("await resize") { try resources().awaitResize() }, startEngine,
            Step("confirm") { try decide("confirmResize") }.optional,
            finish { try change(event: "modify_flavor", in: $0) { $0.flavor = job.flavor ?? $0.flavor } },
        ]
    }

    private func decide(_ action: String) throws { try resources().endResize(with: action) }

    /// A volume cannot grow while it is attached.
    private var resizeVolumeSteps: [Step] {
        [
            stopEngine,
            Step("detach", timeout: 300, { try resources().detachVolume() }, undo: { try resources().attachVolume() }),
            Step("extend") { try resources().extendVolume(to: job.size) }.then { rows in
                try change(event: "modify_volume", in: rows) { $0.size = job.size }
            },
            Step("attach") { try resources().attachVolume() }, startEngine, finish(),
        ]
    }

    /// All state is on the data volume, so a new image only needs a new server.
    private var rebuildSteps: [Step] {
        let replace = Step(
            "server", { try resources().ensureServer(image: job.imageID ?? "", marker: job.id) },
            undo: { try resources().ensureServer(image: instance().imageID, marker: "undo-\(job.id)") })
        let end = finish { rows in
            try change(in: rows) { ($0.imageID, $0.versionID) = (job.imageID ?? "", job.versionID ?? $0.versionID) }
        }
        return [stopIfPossible, replace, startEngine, end]
    }

    private var accessSteps: [Step] {
        [Step("access", { try resources().applyAccess() }, undo: restoreAccess), finish()]
    }

    func restoreAccess() throws {
        try fence.update(job.instanceID) { $0.access = job.previousAccess ?? $0.access }
        try resources().applyAccess()
    }
}
