import Hypervisor
import ServiceAPI
import PlatformKit

/// Moves a running guest to another host.
struct LiveMigrateServer: MoveOperation {
    static let kind = "liveMigrate"
    static let names = OperationNames(
        task: .migrating, action: "live-migration", step: "compute_live_migration", event: "live_migration._post")

    var header: OperationHeader
    let migrationID: MigrationID
    /// The host that an administrator has asked for.
    let host: String?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let move = moving(common)
        let finish = common.finish(
            checking: { try requireArrival($0, common) }, { try move.end(as: .completed, &$0, $1) },
            onFailure: { change in try change.update(migration: migrationID) { $0.status = .error } })
        return [
            move.schedule(on: host), move.clearDestination, renewAttachments(common), prepareDestination(common),
            common.checkBindings(on: { $0.otherHost }), expectGuest(common), transfer(common).failing(.undoIfNotDone),
            // The guest runs on the destination now, so no later step may undo the operation.
            move.switchOver(renewsAttachments: false).failing(.retry), activatePorts(common).optional,
            common.command(.finishIncoming).optional, common.leaveOtherHost.optional, common.connect.optional,
            move.releaseSource, finish,
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws {
        try failMove(&server, change)
        guard host == nil else { return }
        try change.update(migration: migrationID) { migration in
            if migration.status == .error, migration.destination != nil, !migration.hasSwitched {
                migration.mayRetry = true
            }
        }
    }

    private func renewAttachments(_ common: ServerSteps) -> ServerStep {
        ServerStep("renew attachments", recording: { server, change in server.renewAttachments(change) }).undoing {
            server in
            var disks = server.disks
            disks.update(where: { $0.staleAttachmentID != nil }) {
                $0.exchangeAttachments()
            }
            // The source's export is still served, so this fences nobody.
            try common.resources.dropStaleAttachments(of: disks)
            return { server, _ in
                server.disks.update(where: { $0.staleAttachmentID != nil }) {
                    $0.exchangeAttachments()
                    $0.staleAttachmentID = nil
                }
            }
        }
    }

    private func prepareDestination(_ common: ServerSteps) -> ServerStep {
        let client = common.context.networks(header.requestID)
        return ServerStep("prepare destination") { server in
            try common.resources.attach(server.disks.filter(\.isInGuest), to: server.otherHost)
            for port in server.portIDs { try client.addBinding(of: port, to: server.otherHost ?? "") }
            return nil
        } undo: { server in
            for port in server.portIDs { try client.deleteInactiveBinding(of: port, on: server.otherHost ?? "") }
            return nil
        }
    }

    private func expectGuest(_ common: ServerSteps) -> ServerStep {
        ServerStep("expect guest") { server in
            try common.order(.prepareIncoming, on: server.otherHost)
            return { _, change in
                try change.update(migration: migrationID) { if $0.status == .preparing { $0.status = .running } }
            }
        } undo: { server in
            try common.leave(server.otherHost)
        }
    }

    private func transfer(_ common: ServerSteps) -> ServerStep {
        ServerStep("transfer") { server in
            do { try common.order(.migrate, on: server.host) } catch let fault as Fault {
                // While the source is alive, only it knows how the migration ends.
                guard fault.status != 503 else { throw Wait(for: fault.message).retrying(within: .seconds(2)) }
                // The source may have been lost, or restarted, after the guest had left it.
                let state: PowerState?
                do { state = try common.powerState(on: server.otherHost) } catch let other as Fault {
                    throw other.status == 503 ? Wait(for: other.message) as any Error : fault.with(Step.notDone)
                }
                guard state != .running, state != .paused else { return nil }
                // A copy that has only arrived is stale unless the source has given the guest up.
                guard (try? common.powerState(on: server.host)) == .migrated else { throw fault.with(Step.notDone) }
            }
            return nil
        }
    }

    private func activatePorts(_ common: ServerSteps) -> ServerStep {
        ServerStep("activate ports") { server in
            let client = common.context.networks(header.requestID)
            for port in server.portIDs {
                try client.activateBinding(of: port, on: server.host ?? "")
                try client.deleteInactiveBinding(of: port, on: server.otherHost ?? "")
            }
            return nil
        }
    }

    /// The steps since `transfer` may have been skipped, so this looks at what has become of the guest.
    private func requireArrival(_ server: Server, _ common: ServerSteps) throws {
        guard [.running, .paused, .shutOff].contains(try common.powerState(on: server.host)) else {
            throw Fault.conflict("The guest did not resume on its new host.")
        }
        try common.requirePortsUp(server)
    }
}
