import PlatformKit
import ServiceAPI

/// Takes a server off its host. It keeps its disks and ports.
struct ShelveServer: PlainOperation {
    static let kind = "shelve"
    static let names = OperationNames.plain("shelve", task: .shelving)

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let offload = ServerStep(
            "offload",
            recording: { server, change in
                server.host = nil
                server.renewAttachments(change)
            })
        return [
            common.shutDown, common.leaveHost, offload, common.connect.optional, common.releaseClaim,
            common.finish(as: .shelved),
        ]
    }
}
