package import JSON
package import SQL

package typealias TrashItemID = ResourceID<TrashItem>

/// What a deletion can put into the trash.
package enum TrashKind: String, FieldChoice {
    case server, volume, image, database
}

/// A deleted resource that can still be restored. See Documentation/decisions/0131-the-trash-holds-rows.md.
///
/// Its rows have left their tables for `contents`, so no list, quota or worker sees them. Its data has not moved.
package struct TrashItem: Record {
    package static let table = "trash"

    /// One of the migrations of a service that has a `TrashBin`.
    package static let migration = """
        CREATE TABLE IF NOT EXISTS trash (
            id TEXT PRIMARY KEY, kind TEXT NOT NULL, project_id TEXT NOT NULL, resource_id TEXT NOT NULL, name TEXT,
            user_id TEXT NOT NULL, created_at INTEGER NOT NULL, bytes INTEGER NOT NULL, snapshots INTEGER NOT NULL,
            snapshot_bytes INTEGER NOT NULL, restore_id TEXT, eviction TEXT, updated_at INTEGER, contents TEXT)
        """

    /// The declaration of its table.
    package static let state = StateTables(
        table, owner: .project(),
        .lost(
            .init(
                "item in the trash", name: "kind || ' ' || coalesce(nullif(name, ''), resource_id)",
                where: "eviction IS NULL", "it was only on the lost disks")))

    /// Why an item has been removed before its time.
    package enum Eviction: String, FieldChoice {
        case space, limit

        /// Completes "It was removed early, because ...".
        package var reason: String {
            switch self {
            case .space: "the store was short of space"
            case .limit: "the project's trash was over its limit"
            }
        }
    }

    /// Its own, because a resource can be restored from a backup and deleted again.
    package let id: TrashItemID
    package let kind: TrashKind
    package let projectID, resourceID: String
    package let name: String?
    /// Who has deleted it.
    package let userID: String
    /// When it was deleted, in microseconds since 1970.
    package var createdAt: Int64
    /// As quotas count them, which for a disk is its full size.
    package var bytes = 0
    package var snapshots = 0
    package var snapshotBytes = 0
    /// The operation that is restoring it. Nothing removes it meanwhile.
    package var restoreID: String?
    /// Its data is gone, and the row stays until its time is over to say why.
    package var eviction: Eviction?
    /// When its restore began, it was evicted, or a backup of the database brought its row back.
    package var updatedAt: Int64?
    /// An object that only its bin's service reads. `nil` after an eviction, and in `summaries`.
    package var contents: JSONValue?

    package init(
        id: TrashItemID, kind: TrashKind, projectID: String, resourceID: String, name: String?, userID: String,
        _ world: World
    ) {
        self.id = id
        self.kind = kind
        self.projectID = projectID
        self.resourceID = resourceID
        self.name = name == "" ? nil : name
        self.userID = userID
        createdAt = world.latest
    }

    /// For messages.
    package var title: String { "\(kind.rawValue) \(name ?? resourceID)" }

    /// What a write holds to change it.
    package static func lock(_ id: TrashItemID) -> String { "trash \(id)" }

    package static func missing(_ id: TrashItemID) -> Fault {
        Fault(404, "Item \(id.text.prefix(255)) could not be found in the trash.")
    }

    /// The items that meet a condition, without their contents. They must not be written back.
    package static func summaries(where condition: String, _ values: [SQLValue], in rows: SQLConnection) throws
        -> [TrashItem]
    {
        let columns = """
            id, kind, project_id, resource_id, name, user_id, created_at, bytes, snapshots, snapshot_bytes, restore_id,
            eviction, updated_at, NULL AS contents
            """
        return try rows.rows("SELECT \(columns) FROM trash WHERE \(condition)", values).map { try TrashItem($0) }
    }

    /// Throws unless a restore can begin.
    package func requireRestorable() throws {
        if let eviction { throw Fault.conflict("The \(title) was removed early, because \(eviction.reason).") }
        guard restoreID == nil else { throw Fault.conflict("The \(title) is being restored.") }
    }
}
