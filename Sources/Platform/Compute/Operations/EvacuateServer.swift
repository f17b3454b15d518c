import PlatformKit
import ServiceAPI

/// Boots a server whose host is down on another one, with the same disks.
struct EvacuateServer: MoveOperation {
    static let kind = "evacuate"
    static let names = OperationNames(
        task: .rebuilding, action: "evacuate", step: "compute_rebuild_instance", event: "evacuate")

    var header: OperationHeader
    let migrationID: String
    /// The host that an administrator has asked for.
    let host: String?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let move = moving(common)
        // Deletes the attachments that a failed move has left, so that the next host gets new ones.
        let fence = ServerStep("fence earlier hosts") { server in
            try common.resources.dropStaleAttachments(of: server.disks)
            return { server, _ in server.disks.update(where: \.isInGuest) { $0.staleAttachmentID = nil } }
        }
        return [
            move.schedule(on: host), common.endRescue, fence, move.switchOver(), common.connect, common.checkBindings(),
            move.arrive, move.releaseSource, common.awaitPorts(else: .shutDown),
            common.finish { try move.end(as: .done, &$0, $1) },
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws {
        if try hasSwitched(change) { server.fail(with: problem, at: change.now) }
        try failMove(&server, change)
    }
}
