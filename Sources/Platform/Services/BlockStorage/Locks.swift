import PlatformKit
import ServiceAPI
import SQL

/// What writes lock on PostgreSQL, besides their resources. All locks are taken in alphabetical order.
enum Lock {
    /// The rows of `archive_lock` for a project.
    static func archive(_ project: String) -> String { "archive \(project)" }
    /// The bases of an image.
    static func image(_ id: ImageID) -> String { "image \(id)" }
    /// A project's quotas and default type, and the names of its restore points.
    static func project(_ id: String) -> String { "project \(id)" }
    /// A server's rewind window.
    static func server(_ id: ServerID) -> String { "server \(id)" }
}

extension Owned {
    static func lock(_ id: ID) -> String { "\(table) \(id)" }
    var lock: String { Self.lock(id) }

    /// Reads a record under its lock.
    static func find(_ id: ID, in change: Change) throws -> Self? {
        guard let item = try find(id, in: change.rows) else { return nil }
        try change.locks.require(item.lock)
        return item
    }
}

extension Snapshot {
    var lock: String { Volume.lock(volumeID) }
}

extension VolumeAttachment {
    var lock: String { Volume.lock(volumeID) }
}

extension VolumeTransfer {
    var lock: String { Volume.lock(volumeID) }
}

extension Call {
    /// Reads a record that the caller sees, under its lock.
    func find<Item: Owned>(_ type: Item.Type, _ id: Item.ID? = nil, in change: Change) throws -> Item {
        let item = try find(type, id, in: change.rows)
        try change.locks.require(item.lock)
        return item
    }
}
