import PlatformKit
import ServiceAPI

/// Takes a volume or a CD away from a server.
struct DetachVolume: ServerOperation {
    static let kind = "detachVolume"
    static let names = OperationNames(
        task: nil, action: "detach_volume", step: "compute_detach_volume", event: "volume.detach")

    var header: OperationHeader
    /// That volume.
    let replaced: [VolumeID]

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let unplug = replaced.prefix(1).map { volume in
            ServerStep(
                "unplug disk", common.orderingIfHosted(.detachDisk(volume)),
                undo: common.orderingIfHosted(.attachDisk(volume)))
        }
        return unplug + [detach(common), common.finish()]
    }

    /// Takes back what the request has recorded, even if the guest cannot be reached. The reconciler then plugs the disk.
    func fail(_ problem: String, _ server: inout Server, _ change: Change) { server.setDisks(replaced, to: .attached) }

    /// A user's volume stays. A local disk, which is a CD or an attached backup, is deleted.
    private func detach(_ common: ServerSteps) -> ServerStep {
        ServerStep("detach disk") { server in
            var disks = server.disks(among: replaced)
            for index in disks.indices { disks[index].deletesWithServer = disks[index].isLocal }
            return try common.release(disks)
        } undo: { server in
            // The attachment may be gone although the call has failed.
            try common.resources.restoreAttachments(of: server.disks(among: replaced), on: server.host)
            return nil
        }
    }
}
