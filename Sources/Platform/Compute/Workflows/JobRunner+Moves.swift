import Hypervisor
import JSON
import PlatformClients
import PlatformKit
import SQL

/// The steps that choose a host and move a server there. Disks never move: the new host gets its own attachments.
extension JobRunner {
    /// Hosts to try when others take their capacity between the search and the claim.
    private static let maxClaims = 20

    private func migration() throws -> Migration? {
        try job.migrationID.flatMap { id in try context.read { try Migration.find(id, in: $0) } }
    }

    // MARK: Scheduling

    var schedule: Step {
        Step("schedule") { server in
            let (placement, migration) = (try context.placement(job.requestID), try migration())
            // An interrupted attempt may have claimed a host.
            try giveBack(migration, placement)
            let scheduler = Scheduler(
                context: context, placement: placement, server: server, flavor: migration?.newFlavor ?? server.flavor,
                requested: job.host, excluded: job.kind == .resize ? nil : server.host)
            for host in try scheduler.rank().prefix(Self.maxClaims) {
                let claim = PlacementClient.Allocation(
                    consumer: server.id, project: server.projectID, user: server.userID,
                    resources: [host.provider: scheduler.resources])
                guard try migration.map({ try placement.move(claim, keepingOldAs: $0.id) }) ?? placement.claim([claim])
                else { continue }
                return { server, change in
                    guard try scheduler.groupAllows(host.name, in: change.rows) else {
                        throw Workflow.Wait(for: "a host")
                    }
                    try assign(host.name, &server, change)
                }
            }
            throw Workflow.Wait(for: "a host")
        } undo: { server in
            let migration = try migration()
            try giveBack(migration, context.placement(job.requestID))
            guard migration == nil else { return nil }
            if job.kind == .unshelve {
                // The next host must not get the attachments of this one, which may only be cut off.
                try resources.dropStaleAttachments(of: Array(server.disks))
                _ = try resources.bind(server.portIDs, to: nil)
                return { server, _ in
                    server.host = nil
                    server.disks.update(where: \.isInGuest) { $0.staleAttachmentID = nil }
                    server.renewAttachments()
                }
            }
            // The row forgets ports and disks only once they are released.
            try resources.releasePorts(of: server)
            let forgetDisks = try dropStaged(server)
            return { server, change in
                (server.host, server.interfaces) = (nil, StoredList())
                try forgetDisks?(&server, change)
            }
        }
    }

    /// A rebuild stays on its host, which must suit the new image.
    var checkHost: Step {
        Step("check host") { server in
            guard job.previousImage != nil, job.previousImageID != server.imageID,
                let host = try context.read({ try Host.find(named: server.host, in: $0) })
            else { return nil }
            let placement = try context.placement(job.requestID)
            try Scheduler(context: context, placement: placement, server: server, flavor: server.flavor)
                .requireImageTraits(on: host)
            return nil
        }
    }

    private func assign(_ host: String, _ server: inout Server, _ change: Change) throws {
        if job.migrationID == nil { server.host = host } else { server.otherHost = host }
        if job.kind == .create, server.jobID == job.id { server.taskState = .networking }
        try updateMigration(change) { migration in
            migration.destination = host
            if migration.status == .accepted { migration.status = migration.kind == .live ? .preparing : .migrating }
        }
    }

    /// Leaves the server with a claim on the host that it is on, if any.
    private func giveBack(_ migration: Migration?, _ placement: PlacementClient) throws {
        guard let migration else { return try placement.release(job.serverID) }
        try migration.hasSwitched
            ? placement.release(migration.id) : placement.moveBack(job.serverID, from: migration.id)
    }

    var releaseSource: Step {
        Step("release source") { _ in
            try job.migrationID.map(context.placement(job.requestID).release)
            return nil
        }.optional
    }

    var restoreClaim: Step {
        Step("restore claim") { _ in
            try giveBack(migration(), context.placement(job.requestID))
            return nil
        }
    }

    // MARK: Cold moves

    /// A revert that fails before it has changed anything starts the guest again.
    var shutDownToRevert: Step {
        Step(AgentCommand.Method.shutDown.rawValue, ordering(.shutDown)) { server in
            guard let migration = try migration(), migration.hasSwitched, !migration.wasStopped else { return nil }
            return try ordering(.start)(server)
        }
    }

    /// The undo comes after `switchOver` has been undone, and reconnects the source.
    var leaveSource: Step {
        Step("leave source") { server in
            try server.host == server.otherHost ? nil : leave(\.host).act(server)
        } undo: {
            try connecting($0)
        }
    }

    /// Makes the destination the server's host. A resize can be undone; the other moves have left their source.
    var switchOver: Step {
        Step("switch over") { _ in
            { server, change in
                try updateMigration(change) { migration in
                    (server.flavor, server.flavorID, migration.hasSwitched) = (
                        migration.newFlavor, migration.newFlavor.id, true
                    )
                }
                server.disks.update(where: { job.replaced.contains($0.volumeID) }) { $0.state = .kept }
                exchangeHosts(of: &server)
                server.disks.update(where: { job.staged.contains($0.volumeID) }) {
                    ($0.state, $0.isTentative) = (.attached, true)
                }
            }
        } undo: {
            try [.resize, .migrate].contains(job.kind) ? switchBack.act($0) : nil
        }
    }

    var switchBack: Step {
        Step("switch back") { _ in
            { server, change in
                try updateMigration(change) { migration in
                    guard migration.hasSwitched else { return }
                    (server.flavor, server.flavorID, migration.hasSwitched) = (
                        migration.oldFlavor, migration.oldFlavor.id, false
                    )
                    server.disks.update(where: \.isTentative) { $0.discard() }
                    exchangeHosts(of: &server)
                    server.disks.update(where: { $0.state == .kept }) { $0.state = .attached }
                }
            }
        }
    }

    private func exchangeHosts(of server: inout Server) {
        if server.host != server.otherHost, job.kind != .liveMigrate { server.renewAttachments() }
        (server.host, server.otherHost) = (server.otherHost, server.host)
    }

    /// Starts the guest on its new host, unless it was stopped before the move.
    var arrive: Step {
        Step("arrive", { try migration()?.wasStopped == true ? nil : ordering(.start)($0) }, undo: ordering(.remove))
    }

    var discardKeptDisks: Step {
        Step("discard kept disks") { _ in
            { server, _ in
                server.disks.update(where: { $0.state == .kept }) { $0.discard() }
                server.disks.update(where: \.isTentative) { $0.isTentative = false }
            }
        }
    }

    @Sendable func awaitDecision(_ server: inout Server, _ change: Change) throws {
        server.settle(as: resumedState)
        server.vmState = .resized
        try updateMigration(change) { $0.status = .finished }
    }

    @Sendable func endResize(_ server: inout Server, _ change: Change) throws {
        try updateMigration(change) { migration in
            migration.status = job.kind == .confirmResize ? .confirmed : .reverted
            server.settle(as: migration.wasStopped ? .stopped : .active)
        }
        server.use(server.flavor)
        (server.otherHost, server.migrationID) = (nil, nil)
    }

    @Sendable func endMove(_ server: inout Server, _ change: Change) throws {
        if job.kind == .evacuate { server.settle(as: resumedState) }
        try updateMigration(change) { $0.status = job.kind == .evacuate ? .done : .completed }
        (server.otherHost, server.migrationID) = (nil, nil)
    }

    // MARK: Live migration

    var renewAttachments: Step {
        Step("renew attachments") { _ in
            { server, _ in server.renewAttachments() }
        } undo: { server in
            var disks = server.disks
            disks.update(where: { $0.staleAttachmentID != nil }) {
                ($0.attachmentID, $0.staleAttachmentID) = ($0.staleAttachmentID ?? "", $0.attachmentID)
            }
            // The source's export is still served, so this fences nobody.
            try resources.dropStaleAttachments(of: Array(disks))
            return { server, _ in
                server.disks.update(where: { $0.staleAttachmentID != nil }) {
                    ($0.attachmentID, $0.staleAttachmentID) = ($0.staleAttachmentID ?? "", nil)
                }
            }
        }
    }

    var prepareDestination: Step {
        let client = context.networks(job.requestID)
        return Step("prepare destination") { server in
            try resources.attach(server.disks.filter(\.isInGuest), to: server.otherHost)
            for port in server.portIDs { try client.addBinding(of: port, to: server.otherHost ?? "") }
            return nil
        } undo: { server in
            for port in server.portIDs { try client.deleteInactiveBinding(of: port, on: server.otherHost ?? "") }
            return nil
        }
    }

    var expectGuest: Step {
        Step("expect guest") { server in
            try order(.prepareIncoming, on: server.otherHost)
            return { _, change in try updateMigration(change) { if $0.status == .preparing { $0.status = .running } } }
        } undo: {
            try leave(\.otherHost).act($0)
        }
    }

    /// After this step the guest runs on the destination, and no later step may fail the job.
    var transfer: Step {
        Step("transfer") { server in
            do { try order(.migrate, on: server.host) } catch let fault as Fault {
                // While the source is alive, only it knows how the migration ends.
                guard fault.status != 503 else { throw Workflow.Wait(for: fault.message, maxPause: 2) }
                // The source may have been lost, or restarted, after the guest had left it.
                let status = AgentCommand(.status, server: server.id)
                let state: String?
                do { state = try context.ask(server.otherHost, status).string } catch let other as Fault {
                    throw other.status == 503 ? Workflow.Wait(for: other.message) as any Error : fault
                }
                guard state != "running", state != "paused" else { return nil }
                // A copy that has only arrived is stale unless the source has given the guest up.
                guard (try? context.ask(server.host, status).string) == "migrated" else { throw fault }
            }
            return nil
        }
    }

    /// The steps since `transfer` may have been skipped, so this looks at what has become of the guest.
    @Sendable func requireArrival(_ server: Server) throws {
        guard [.running, .paused, .shutOff].contains(try powerState(of: server)) else {
            throw Fault.conflict("The guest did not resume on its new host.")
        }
        try requirePortsUp(server)
    }

    var activatePorts: Step {
        Step("activate ports") { server in
            let client = context.networks(job.requestID)
            for port in server.portIDs {
                try client.activateBinding(of: port, on: server.host ?? "")
                try client.deleteInactiveBinding(of: port, on: server.otherHost ?? "")
            }
            return nil
        }.optional
    }
}

extension Server {
    /// Chooses new attachments for another host. One that an interrupted move has not dropped yet is reused.
    mutating func renewAttachments() {
        disks.update(where: \.isInGuest) {
            ($0.attachmentID, $0.staleAttachmentID) = ($0.staleAttachmentID ?? UUIDText.make(), $0.attachmentID)
        }
    }
}
