package import SQL

/// The part of the trash that is in one service's database, so that a deletion and a restore are one transaction each.
package struct TrashBin: Sendable {
    /// Has an item's data deleted in the background.
    package typealias Discard = @Sendable (TrashItem, SQLConnection) throws -> Void
    /// Restores an item for a caller who may, under its old name unless another is given.
    package typealias Restore = @Sendable (TrashItem, _ name: String?, Call) throws -> TrashRestoreView

    package let database: Database
    package let restore: Restore
    private let discard: Discard

    package init(_ database: Database, discard: @escaping Discard, restore: @escaping Restore) {
        self.database = database
        self.discard = discard
        self.restore = restore
    }

    /// Deletes an item for good, unless it is gone. Throws 409 while it is being restored.
    package func delete(_ id: TrashItemID) throws {
        try database.write(locking: [TrashItem.lock(id)]) { rows in
            guard let item = try TrashItem.find(id, in: rows) else { return }
            if item.eviction == nil {
                try item.requireRestorable()
                try discard(item, rows)
            }
            try item.delete(in: rows)
        }
    }

    /// Deletes an item's data, and keeps the reason. Returns false if it is gone or being restored.
    package func evict(_ id: TrashItemID, for reason: TrashItem.Eviction, at now: Int64) throws -> Bool {
        try database.write(locking: [TrashItem.lock(id)]) { rows in
            guard var item = try TrashItem.find(id, in: rows), item.eviction == nil, item.restoreID == nil else {
                return false
            }
            try discard(item, rows)
            item.contents = nil
            item.eviction = reason
            item.updatedAt = now
            try item.update(in: rows)
            return true
        }
    }

    /// For the service's `ProjectHoldings`.
    package var holding: ProjectHoldings.Kind {
        ProjectHoldings.Kind(
            "item in the trash", .trash, in: database, table: TrashItem.table, where: "eviction IS NULL"
        ) { resource, row, _ in
            resource.name = try TrashItem(row).title
            if row.text("restore_id") != nil { resource.action = .wait }
        } remove: { resource, _ in
            try delete(TrashItemID(resource.id))
        }
    }

    /// For the service's `ProjectHoldings.Kind.settings`.
    package static let evictions = ProjectHoldings.Kind.Rows(
        TrashItem.table, where: "project_id = ?1 AND eviction IS NOT NULL")
}

/// Restores an item of the trash.
package struct TrashRestoreRequest: Document {
    package static let envelope: Envelope = "restore"

    /// In place of its old one.
    @Field([.trimmed, .length(1...255)]) package var name: String?

    package init() {}
}

/// What has come out of the trash. A server or a database is still starting.
package struct TrashRestoreView: Document {
    package static let envelope: Envelope = "restore"

    @Field package var kind: TrashKind
    /// The id that it had, if that was free.
    @Field package var resourceID: String
    package var name: String?
    /// A sentence for whatever is not as it was.
    package var notes: [String] = []

    package init() {}

    package init(kind: TrashKind, resourceID: String, name: String?, notes: [String]) {
        self.init()
        self.kind = kind
        self.resourceID = resourceID
        self.name = name
        self.notes = notes
    }
}
