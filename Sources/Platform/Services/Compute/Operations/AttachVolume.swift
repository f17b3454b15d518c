import PlatformKit
import ServiceAPI

/// Gives a server one of the user's volumes.
struct AttachVolume: ServerOperation {
    static let kind = "attachVolume"
    static let names = OperationNames(
        task: nil, action: "attach_volume", step: "compute_attach_volume", event: "volume.attach")

    var header: OperationHeader
    /// That volume.
    let staged: [VolumeID]

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let plug = staged.prefix(1).map { volume in
            ServerStep(
                "plug disk", common.orderingIfHosted(.attachDisk(volume)),
                undo: common.orderingIfHosted(.detachDisk(volume)))
        }
        return [common.createDisks(staged)] + plug + [
            common.swapDisks(staged), common.completeAttachments(staged), common.finish(),
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) { server.giveUp(staged: staged) }
}
