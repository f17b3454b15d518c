import PlatformKit
import ServiceAPI

/// Boots a server whose host is down on another one, with the same disks.
struct EvacuateServer: MoveOperation {
    static let kind = "evacuate"
    static let names = OperationNames(
        task: .rebuilding, action: "evacuate", step: "compute_rebuild_instance", event: "evacuate")

    var header: OperationHeader
    let migrationID: MigrationID
    /// The host that an administrator has asked for.
    let host: String?
    /// From microversion 2.95 on, the guest is not started.
    var stops: Bool?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let move = moving(common)
        // Deletes the attachments that a failed move has left, so that the next host gets new ones.
        let fence = ServerStep("fence earlier hosts") { server in
            try common.resources.dropStaleAttachments(of: server.disks)
            return { server, _ in server.disks.update(where: \.isInGuest) { $0.staleAttachmentID = nil } }
        }
        let first = [
            move.schedule(on: host), move.clearDestination, common.endRescue, fence, move.switchOver(), common.connect,
            common.checkBindings(),
        ]
        let finish = common.finish { server, change in
            try move.end(as: .done, &server, change)
            if stops == true { server.settle(as: .stopped) }
        }
        guard stops != true else { return first + [move.releaseSource, finish] }
        return first + [move.arrive, move.releaseSource, common.awaitPorts(else: .shutDown), finish]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws {
        if try hasSwitched(change) { server.fail(with: problem, at: change.now) }
        try failMove(&server, change)
    }
}
