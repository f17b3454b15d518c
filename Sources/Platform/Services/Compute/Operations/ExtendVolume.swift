import PlatformKit
import ServiceAPI

/// Makes a guest see that one of its volumes has grown.
struct ExtendVolume: ServerOperation {
    static let kind = "extendVolume"
    static let names = OperationNames(
        task: nil, action: "extend_volume", step: "compute_extend_volume", event: "volume.extend")

    var header: OperationHeader
    /// That volume.
    let replaced: [VolumeID]

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let extend = ServerStep("extend disk") { server in
            // A volume that an earlier operation has detached needs nothing.
            guard let disk = server.disks(among: replaced).first, disk.state == .attached else { return nil }
            return try common.orderingIfHosted(.extendDisk(disk.volumeID))(server)
        }
        return [extend, common.finish()]
    }
}
