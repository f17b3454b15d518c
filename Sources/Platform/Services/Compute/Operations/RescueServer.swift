import PlatformKit
import ServiceAPI

/// Boots a server from a further disk, beside its own.
struct RescueServer: ServerOperation {
    static let kind = "rescue"
    static let names = OperationNames.plain("rescue", task: .rescuing)

    var header: OperationHeader
    /// The rescue disk, and any that an earlier rescue has left.
    let staged: [VolumeID]
    let replaced: [VolumeID]

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let swapDisks = common.swapDisks(staged).then { server, _ in
            server.disks.update(where: { replaced.contains($0.volumeID) }) { $0.discard() }
        }.undoing { _ in
            { server, _ in server.disks.update(where: { $0.role == .rescue }) { $0.discard() } }
        }
        return [
            common.createDisks(staged), common.shutDown, common.repair, swapDisks, common.boot,
            common.completeAttachments(staged), common.releaseDisks, common.finish(as: .rescued),
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) { server.giveUp(staged: staged) }
}
