import PlatformKit
import ServiceAPI

/// How operations change the record of a server's disks and ports.
extension Server {
    func disks(among ids: [VolumeID]) -> [ServerDisk] { disks.filter { ids.contains($0.volumeID) } }

    /// Records disks that an operation is to create or attach, and returns the ids of their volumes.
    mutating func stage(_ new: [ServerDisk], _ change: Change) -> [VolumeID] {
        new.map { disk in
            var disk = disk
            if disk.source != .existing { disk.volumeID = change.newID() }
            disk.attachmentID = change.newID()
            disk.state = .staged
            disks.append(disk)
            return disk.volumeID
        }
    }

    mutating func setDisks(_ ids: [VolumeID], to state: ServerDisk.State) {
        disks.update(where: { ids.contains($0.volumeID) }) { $0.state = state }
    }

    /// Leaves to the sweeper the disks that a failed undo has left, or that no step has come to.
    mutating func giveUp(staged ids: [VolumeID]) {
        disks.update(where: { $0.state == .staged && ids.contains($0.volumeID) }) { $0.discard() }
    }

    /// Chooses new attachments for another host. One that an interrupted move has not dropped yet is reused.
    mutating func renewAttachments(_ change: Change) {
        disks.update(where: \.isInGuest) {
            ($0.attachmentID, $0.staleAttachmentID) = ($0.staleAttachmentID ?? change.newID(), $0.attachmentID)
        }
    }

    mutating func markPlugged(_ port: PortID) {
        interfaces.update(where: { $0.portID == port }) { $0.isInGuest = true }
    }
}
