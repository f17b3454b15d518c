import ServiceAPI
import PlatformKit
import SQL

/// An operation that carries out a `Migration`, or decides it.
protocol MoveOperation: ServerOperation {
    var migrationID: MigrationID { get }
}

extension MoveOperation {
    func moving(_ common: ServerSteps) -> MoveSteps { MoveSteps(common: common, migrationID: migrationID) }

    func abandon(_ change: Change) throws {
        try change.update(migration: migrationID) { $0.status = $0.status == .cancelling ? .cancelled : .error }
    }

    /// Ends the migration as failed, and leaves the server where its row says that it is.
    func failMove(_ server: inout Server, _ change: Change) throws {
        try abandon(change)
        server.use(server.flavor)
        server.otherHost = nil
    }

    /// Whether the server's row names the destination.
    func hasSwitched(_ change: Change) throws -> Bool {
        try Migration.find(migrationID, in: change.rows)?.hasSwitched ?? false
    }
}

/// The steps that move a server to another host. Disks never move: the new host gets its own attachments.
struct MoveSteps: Sendable {
    let common: ServerSteps
    let migrationID: MigrationID

    func migration() throws -> Migration {
        guard let migration = try common.context.read({ try Migration.find(migrationID, in: $0) }) else {
            throw Fault.notFound("Migration", migrationID)
        }
        return migration
    }

    // MARK: Claims

    /// Finds the destination. Until the move is final, the migration holds the claim on the source.
    func schedule(on requested: String?, mayStay: Bool = false) -> ServerStep {
        ServerStep("schedule") { server in
            let placement = try common.placement()
            // An interrupted attempt may have claimed a host.
            try giveBack()
            let scheduler = Scheduler(
                context: common.context, placement: placement, server: server, flavor: try migration().newFlavor,
                requested: requested, excluded: mayStay ? nil : server.host)
            let host = try common.claimHost(scheduler) { try placement.move($0, keepingOldAs: ConsumerID(migrationID)) }
            return { server, change in
                try ServerSteps.requireAllowed(host, scheduler, change)
                server.otherHost = host
                try change.update(migration: migrationID) { migration in
                    migration.destination = host
                    guard migration.status == .accepted else { return }
                    migration.status = migration.kind == .live ? .preparing : .migrating
                }
            }
        } undo: { _ in
            try giveBack()
            return nil
        }
    }

    /// Leaves the server with a claim on the host that it is on.
    func giveBack() throws {
        let placement = try common.placement()
        try migration().hasSwitched
            ? placement.release(ConsumerID(migrationID))
            : placement.moveBack(ConsumerID(common.header.serverID), from: ConsumerID(migrationID))
    }

    /// It comes after the point of no return, and nothing else would give this claim back.
    var releaseSource: ServerStep {
        ServerStep("release source") { _ in
            try common.placement().release(ConsumerID(migrationID))
            return nil
        }.failing(.retry)
    }

    // MARK: Switching

    var clearDestination: ServerStep { common.removeStaleGuest(on: { $0.otherHost == $0.host ? nil : $0.otherHost }) }

    /// The undo comes after the switch has been undone, and reconnects the source.
    var leaveSource: ServerStep {
        ServerStep("leave source") { server in
            try server.host == server.otherHost ? nil : common.leave(server.host)
        } undo: { server in
            try common.connecting(server)
        }
    }

    /// Makes the destination the server's host, with the new flavor's disks in place of those that they replace.
    func switchOver(staged: [VolumeID] = [], replaced: [VolumeID] = [], renewsAttachments: Bool = true) -> ServerStep {
        ServerStep(
            "switch over",
            recording: { server, change in
                try change.update(migration: migrationID) { migration in
                    server.flavor = migration.newFlavor
                    server.flavorID = migration.newFlavor.id
                    migration.hasSwitched = true
                }
                server.setDisks(replaced, to: .kept)
                server.exchangeHosts(renewingAttachments: renewsAttachments, change)
                server.setDisks(staged, to: .attached)
                server.disks.update(where: { staged.contains($0.volumeID) }) { $0.isTentative = true }
            })
    }

    var switchBack: ServerStep {
        ServerStep(
            "switch back",
            recording: { server, change in
                try change.update(migration: migrationID) { migration in
                    guard migration.hasSwitched else { return }
                    server.flavor = migration.oldFlavor
                    server.flavorID = migration.oldFlavor.id
                    migration.hasSwitched = false
                    server.disks.update(where: \.isTentative) { $0.discard() }
                    server.exchangeHosts(renewingAttachments: true, change)
                    server.disks.update(where: { $0.state == .kept }) { $0.state = .attached }
                }
            })
    }

    /// Starts the guest on its new host, unless it was stopped before the move.
    var arrive: ServerStep {
        ServerStep(
            "arrive", { try migration().wasStopped ? nil : common.ordering(.start)($0) },
            undo: common.ordering(.remove))
    }

    /// A resize or a cold migration, up to where the user confirms or reverts it.
    func coldMove(on requested: String?, mayStay: Bool, staged: [VolumeID] = [], replaced: [VolumeID] = [])
        -> [ServerStep]
    {
        let move = [
            schedule(on: requested, mayStay: mayStay), clearDestination, common.shutDown, common.createDisks(staged),
            leaveSource, switchOver(staged: staged, replaced: replaced).undoing(with: switchBack.act), common.connect,
            common.checkBindings(), arrive,
        ]
        // A guest that has been writing to new disks goes back to the old ones only if its user decides so.
        guard staged.isEmpty else { return move + [common.finish(checking: common.requirePortsUp, awaitDecision)] }
        return move + [common.awaitPorts(else: .shutDown), common.finish(awaitDecision)]
    }

    // MARK: Ending

    @Sendable private func awaitDecision(_ server: inout Server, _ change: Change) throws {
        server.settle(as: common.header.resumedState)
        server.vmState = .resized
        try change.update(migration: migrationID) { $0.status = .finished }
    }

    /// Makes the move final.
    func end(as status: Migration.Status, _ server: inout Server, _ change: Change) throws {
        try change.update(migration: migrationID) { migration in
            migration.status = status
            if migration.kind != .live { server.settle(as: migration.wasStopped ? .stopped : .active) }
        }
        server.use(server.flavor)
        server.otherHost = nil
        server.migrationID = nil
    }
}

extension Change {
    func update(migration id: MigrationID, _ body: (inout Migration) throws -> Void) throws {
        guard var migration = try Migration.find(id, in: rows) else { return }
        try body(&migration)
        migration.updatedAt = now
        try migration.update(in: rows)
    }
}

extension Server {
    fileprivate mutating func exchangeHosts(renewingAttachments renews: Bool, _ change: Change) {
        if renews, host != otherHost { renewAttachments(change) }
        (host, otherHost) = (otherHost, host)
    }
}
