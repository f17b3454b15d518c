import PlatformKit
import ServiceAPI

/// The volumes of a snapshot or a backup that still exist. They hold newer data, so a restored server gets those of
/// its project instead of copies.
struct SurvivingVolumes {
    private struct Survivor {
        let disk: ServerDescription.Disk
        let volume: VolumeView
        let isAttached: Bool

        var title: String { volume.name.nonEmpty.map { "\($0) (\(volume.id))" } ?? volume.id.text }
    }

    private let point: RestorePointView
    private var survivors: [Survivor] = []

    /// Throws if one cannot be attached and the user has not chosen a copy. A server beside its original needs no such
    /// choice, because the original keeps running on its volumes.
    ///
    /// - Parameters:
    ///   - copied: devices, or `all`.
    ///   - original: the old server, unless it is deleted or being deleted.
    init(
        of point: RestorePointView, _ past: ServerDescription, copying copied: [String], beside original: Server?,
        _ context: Context, _ call: Call
    ) throws {
        self.point = point
        let chosen = try copied.flatMap { try $0 == "all" ? past.disks : [past.disk(at: $0)] }.map(\.volumeID)
        let kept = original?.disks.map(\.volumeID) ?? []
        let (client, project) = (try context.volumes(as: call.user, call.id), try call.projectID)
        for disk in past.disks where !disk.isLocal && disk.role != .cdrom {
            guard let volume = try client.find(VolumeView.self, disk.volumeID), volume.status != .deleting else {
                continue
            }
            // Only an administrator sees a volume of another project. It is named, but stays where it is.
            let isAttached = volume.projectID == project && !(chosen + kept).contains(volume.id)
            survivors.append(Survivor(disk: disk, volume: volume, isAttached: isAttached))
        }
        let busy = survivors.filter { $0.isAttached && $0.volume.status != .available }
        guard !busy.isEmpty else { return }
        let states = busy.map { "Volume \($0.title), which was \($0.disk.device), is \($0.volume.status.rawValue)." }
        throw Fault.conflict(
            states.joined(separator: " ") + " It may have newer data than the \(point.kind). Make it available to have "
                + "it attached, or name its device in copy_volumes to get the \(point.kind)'s copy.")
    }

    /// The new server's disk for one of the old server's.
    func disk(for disk: ServerDescription.Disk) throws -> ServerDisk {
        guard let survivor = survivors.first(where: { $0.isAttached && $0.volume.id == disk.volumeID }) else {
            return try point.copy(of: disk)
        }
        var attached = disk.attached(from: .existing)
        // The restore has not made it, so deleting the new server must not delete it.
        attached.deletesWithServer = false
        attached.isReadOnly = survivor.volume.isReadOnly
        return attached
    }

    var views: [ServerRestoreView.Volume] {
        survivors.map { survivor in
            var view = ServerRestoreView.Volume()
            view.device = survivor.disk.device
            view.volumeID = survivor.volume.id
            view.attached = survivor.isAttached
            return view
        }
    }

    /// A sentence for each.
    var notes: [String] {
        survivors.map {
            $0.isAttached
                ? "\($0.disk.device) is the surviving volume \($0.title) with its present data, not the \(point.kind)'s."
                : "\($0.disk.device) is a copy from the \(point.kind); the volume \($0.title) may have newer data."
        }
    }
}
