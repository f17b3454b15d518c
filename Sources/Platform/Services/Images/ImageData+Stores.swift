import PlatformKit
import SQL

/// Copies of an image that go while it stays.
extension ImageData {
    /// `DELETE /v2/stores/{store}/{id}`: the others keep the image.
    func deleteCopy(_ call: Call) throws -> Reply {
        let backends = images.backends
        guard backends.areSeveral else { throw Fault(404, "Multi backend is not supported at this site.") }
        guard let place = backends.places.first(where: { $0.answers(to: call["store"]) }) else {
            throw Fault.conflict("The selected store \(call["store"].prefix(100)) is not available on this node.")
        }
        try backends.adopt(in: images.database)
        return try images.database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            let image = try images.find(call, .change, rows)
            guard image.status == "active", !image.isAwaited else {
                throw Fault.conflict("The image is to be active and no import under way: it is \(image.status).")
            }
            let copies = image.locations.filter { $0.state == .there }
            guard copies.contains(where: { $0.store == place.number }) else {
                throw Fault(404, "Image \(image.id) is not stored in store \(place.name).")
            }
            guard copies.count > 1 else {
                throw Fault(403, "The only store with the image can't lose it. Delete the image instead.")
            }
            try remove(image, from: place.number, rows)
            return .done
        }
    }

    /// The bytes that a store has of an image are to go, if it has any.
    func remove(_ image: Image, from store: Int, _ rows: SQLConnection) throws {
        guard let upload = image.locations.first(where: { $0.store == store })?.upload else { return }
        try abandon(upload, size: image.row.integer("size") ?? 0, rows)
        try ImageLocation.remove(store, of: image.id, rows)
    }

    /// An import has failed: the image has what a client has staged, or waits for bytes.
    func takeBack(_ image: Image, _ rows: SQLConnection) throws {
        for location in image.locations where location.state != .staged {
            try remove(image, from: location.store, rows)
        }
        try rows.run(
            image.locations.contains { $0.state == .staged }
                ? "UPDATE image SET status = 'uploading' WHERE id = ?"
                : """
                UPDATE image SET status = 'queued', size = NULL, virtual_size = NULL, checksum = NULL, os_hash_value = NULL
                WHERE id = ?
                """,
            [.text(image.id)])
    }
}
