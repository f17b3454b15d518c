import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The rewind window that a server gives all its disks.
struct ServerWindow: Record {
    static let table = "server_window"

    /// That of the server.
    let id: ServerID
    let projectID: String
    let seconds: Int
    let createdAt: Int64
}

/// A disk that may have a history. The row is there before the history, and until it is gone.
struct RewindHistory: Record, Equatable {
    static let table = "rewind_history"

    /// That of the disk.
    let id: String
    /// Who pays for it.
    var projectID: String
    let volumeID: VolumeID
    let disk: Disk
    /// The window that the disk has; 0 while that is being changed.
    var seconds: Int
    var bytes = 0

    var gibibytes: Int { (bytes + (1 << 30) - 1) >> 30 }

    /// Whether the volume has been transferred since. The new owner must not see what the old one has erased.
    func isForeign(to project: String) -> Bool {
        projectID != project && ![projectID, project].contains(VolumeClient.serverDiskProject)
    }

    /// What types and servers ask for, by disk. The longer window counts.
    static func wanted(in rows: SQLConnection) throws -> [String: RewindHistory] {
        var wanted: [String: RewindHistory] = [:]
        func add(_ volumes: [Volume], seconds: Int, project: String? = nil) {
            for volume in volumes where volume.status != .deleting {
                guard let disk = volume.disk, disk.backend.driver == .store else { continue }
                wanted[disk.id] = RewindHistory(
                    id: disk.id, projectID: project ?? volume.projectID, volumeID: volume.id, disk: disk,
                    seconds: max(seconds, wanted[disk.id]?.seconds ?? 0))
            }
        }
        for type in try VolumeType.all(where: "json_has(specs, ?)", [.text(VolumeType.rewindSpec)], in: rows) {
            guard let seconds = try type.specs[VolumeType.rewindSpec].map(VolumeType.rewindSeconds) else { continue }
            add(try Volume.all(where: "type_id = ?", [type.id.sql], in: rows), seconds: seconds)
        }
        for window in try ServerWindow.all(in: rows) {
            add(try Volume.all(ofServer: window.id, in: rows), seconds: window.seconds, project: window.projectID)
        }
        return wanted
    }
}

extension Volume {
    static func all(ofServer id: ServerID, in rows: SQLConnection) throws -> [Volume] {
        try all(
            where:
                "origin_id IS NULL AND id IN (SELECT volume_id FROM attachment WHERE instance_id = ? AND is_managed = 1)",
            [id.sql],
            in: rows)
    }
}
