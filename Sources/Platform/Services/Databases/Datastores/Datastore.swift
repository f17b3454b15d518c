import PlatformKit
import SQL
import ServiceAPI

/// A family of versions of one engine.
struct Datastore: Record {
    static let table = "datastore"

    let id: DatastoreID
    let name: String
    var defaultVersionID: DatastoreVersionID?

    /// By id or by name.
    static func named(_ name: String, in rows: SQLConnection) throws -> Datastore? {
        try find(DatastoreID(name), in: rows) ?? all(where: "name = ?", [.text(name)], in: rows).first
    }

    func versions(in rows: SQLConnection) throws -> [DatastoreVersion] {
        try DatastoreVersion.all(where: "datastore_id = ? ORDER BY name, number", [id.sql], in: rows)
    }
}

/// An image that instances can be made of.
struct DatastoreVersion: Record {
    static let table = "datastore_version"

    let id: DatastoreVersionID
    let datastoreID: DatastoreID
    let datastoreName: String
    var name: String
    let number: String
    var manager: String
    var imageID: ImageID?
    /// Without an `imageID`, the newest image with all of these is used.
    var imageTags: [String]
    var isActive: Bool
    var engine: Engine

    /// The active version that a request names. What it leaves out must be the default, or the only one there is.
    static func chosen(_ choice: DatastoreChoice?, in rows: SQLConnection) throws -> DatastoreVersion {
        let stores =
            try choice?.type.map { try Datastore.named($0, in: rows).map { [$0] } ?? [] } ?? Datastore.all(in: rows)
        guard let store = stores.first, stores.count == 1 else {
            throw Fault.invalid(
                choice?.type.map { "Datastore '\($0.prefix(255))' cannot be found." } ?? "Please specify datastore.")
        }
        var found = try store.versions(in: rows).filter { choice?.versionNumber ?? $0.number == $0.number }
        if let name = choice?.version {
            found = found.filter { [$0.id.text, $0.name].contains(name) }
        } else {
            found = found.first { $0.id == store.defaultVersionID }.map { [$0] } ?? found.filter(\.isActive)
        }
        guard let version = found.first else { throw Fault.invalid("The datastore version cannot be found.") }
        guard found.count == 1 else { throw Fault.invalid("Several datastore versions match. Please specify its id.") }
        guard version.isActive else { throw Fault.invalid("Datastore version '\(version.name)' is not active.") }
        return version
    }

    /// `cloud` must be able to see private images.
    static func image(_ id: ImageID?, tags: [String], _ cloud: Cloud) throws -> ImageClient.Image {
        let found: ImageClient.Image?
        if let id {
            found = UUIDText.isOne(id.text) ? try cloud.images.find(id) : nil
        } else {
            guard !tags.isEmpty else { throw Fault.invalid("Either image or image_tags is required.") }
            // Anyone can tag their own images, but only administrators can make one public.
            let filters = tags.map { (name: "tag", value: $0) }
            found = try cloud.images.list(filters + [("status", "active"), ("visibility", "public")]).first
        }
        guard let found, found.status == .active else {
            throw Fault.invalid(id == nil ? "No public image has the tags." : "The image is missing or not active.")
        }
        return found
    }
}
