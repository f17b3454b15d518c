import PlatformKit
import ServiceAPI

/// Makes a server's root disk larger. Block storage then has the guest told, as for any volume.
struct GrowRootDisk: ServerOperation {
    static let kind = "growRootDisk"
    static let names = OperationNames(
        task: nil, action: "grow_root_disk", step: "compute_grow_root_disk", event: "root_disk.grow")

    var header: OperationHeader
    let volumeID: VolumeID
    /// In GiB. The request has recorded it in the server, where it counts against the quota.
    let size: Int

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let extend = ServerStep("extend volume") { _ in
            let volumes = try common.volumes()
            let volume = try volumes.show(VolumeView.self, volumeID)
            guard volume.size < size else { return nil }
            guard volume.status != .errorExtending else {
                throw Fault.conflict(try volumes.problem(of: volumeID) ?? "The disk could not be extended.")
            }
            if volume.status != .extending { try volumes.extend(volumeID, to: size) }
            throw Wait(for: "volume \(volumeID)", until: Signal(.volume, volumeID.text))
        }
        return [extend, common.finish()]
    }

    /// A disk cannot shrink, so the server gets the size that it really has.
    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        guard let volume = try common.volumes().find(VolumeView.self, volumeID) else { return nil }
        if volume.status == .extending { throw Wait(for: "volume \(volumeID)") }
        if volume.status == .errorExtending { try common.volumes().reset(volumeID, to: .inUse) }
        return { server, _ in server.disks.update(where: { $0.volumeID == volumeID }) { $0.size = volume.size } }
    }
}
