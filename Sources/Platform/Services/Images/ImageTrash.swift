import JSON
import PlatformKit
import SQL

/// The image service's bin of the trash. An image's own row stays where it is, marked as deleted, like any other.
struct ImageTrash: Sendable {
    /// The contents of an item.
    private struct Contents: StoredValue {
        /// The image's rows in other tables. Each is a list of its values, in the order of the columns.
        struct Table: StoredValue {
            let name: String
            let columns: [String]
            let rows: [[JSONValue]]
        }

        /// Objects or a snapshot with its bytes.
        struct Copy: StoredValue {
            let store: Int
            let upload: String
        }

        let tables: [Table]
        let copies: [Copy]
        /// Whether an administrator has deleted it from outside its project.
        let isRemovedByAdmin: Bool
    }

    let data: ImageData
    let world: World

    private var images: ImageStore { data.images }

    var bin: TrashBin {
        TrashBin(images.database) { item, rows in
            for copy in try item.contents?.read(as: Contents.self).copies ?? [] {
                try data.abandon(ImageData.Upload(store: copy.store, name: copy.upload), size: Int64(item.bytes), rows)
            }
        } restore: { item, name, call in
            try images.database.write(locking: [Image.lock(item.resourceID), TrashItem.lock(item.id)]) {
                try restore(item.id, as: name, call, $0)
            }
        }
    }

    /// Deletes an image, and keeps one that has data in the trash.
    func delete(_ image: Image, _ call: Call, _ rows: SQLConnection) throws {
        guard world.isUpgradeFinished(), ["active", "deactivated"].contains(image.status) else {
            return try data.delete(image, rows)
        }
        let owner = image.row.text("owner")
        let tables = try ["property", "tag", "member"].map { table in
            let found = try rows.rows("SELECT * FROM \(table) WHERE image_id = ?", [.text(image.id)])
            return Contents.Table(
                name: table, columns: found.first?.names ?? [],
                rows: found.map { row in row.names.map { JSONValue(row[$0]) } })
        }
        let copies = image.locations.filter { $0.state == .there }.compactMap(\.upload)
        var item = TrashItem(
            id: TrashItemID(world.newID()), kind: .image, projectID: owner ?? "", resourceID: image.id,
            name: image.row.text("name"), userID: call.caller?.user.id ?? "", world)
        item.bytes = Int(image.row.integer("size") ?? 0)
        item.contents =
            Contents(
                tables: tables, copies: copies.map { Contents.Copy(store: $0.store, upload: $0.name) },
                isRemovedByAdmin: call.caller?.project?.id != owner
            ).stored
        try item.insert(in: rows)
        for copy in copies { try ImageLocation.remove(copy.store, of: image.id, rows) }
        try data.delete(Image(image.row, rows, images.backends), rows)
    }

    private func restore(_ id: TrashItemID, as name: String?, _ call: Call, _ rows: SQLConnection) throws
        -> TrashRestoreView
    {
        guard let item = try TrashItem.find(id, in: rows) else { throw TrashItem.missing(id) }
        try item.requireRestorable()
        let image = SQLValue.text(item.resourceID)
        guard let contents = try item.contents?.read(as: Contents.self),
            let row = try rows.row("SELECT * FROM image WHERE id = ? AND is_deleted = 1", [image])
        else { throw Fault.conflict("The \(item.title) exists again, since a recovery has brought it back.") }
        let owner = row.text("owner")
        try data.limits.expectRoom(for: 1, .count, of: owner, rows)
        try data.limits.expectRoom(for: Int64(item.bytes * contents.copies.count), .size, of: owner, rows)
        for table in contents.tables {
            let marks = table.columns.map { _ in "?" }.joined(separator: ", ")
            for values in table.rows {
                try rows.run(
                    "INSERT INTO \(table.name) (\(table.columns.joined(separator: ", "))) VALUES (\(marks))",
                    values.map { SQLValue(json: $0) })
            }
        }
        for copy in contents.copies {
            try ImageLocation.set(
                .there, ImageData.Upload(store: copy.store, name: copy.upload), of: item.resourceID, rows)
        }
        // Only an administrator can make an image public, so its owner cannot overrule one who has removed it.
        let isDemoted = row.text("visibility") == "public" && contents.isRemovedByAdmin && call.caller?.isAdmin != true
        try rows.run(
            "UPDATE image SET is_deleted = 0, name = ?, visibility = ?, updated_at = ? WHERE id = ?",
            [SQLValue(name ?? item.name), isDemoted ? "private" : row["visibility"], .integer(images.now()), image])
        try item.delete(in: rows)
        try ImageEvents(images: images).record(["image.create", "image.activate"], of: item.resourceID, rows)
        let notes = isDemoted ? ["It is private now, because an administrator has deleted it."] : []
        return TrashRestoreView(kind: .image, resourceID: item.resourceID, name: name ?? item.name, notes: notes)
    }
}
