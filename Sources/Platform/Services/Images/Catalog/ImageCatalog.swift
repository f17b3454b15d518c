import DiskImages
import JSON
import PlatformKit
import SQL

/// Lists the distributions' cloud images, and pulls them: an import that is checked against the published checksum.
///
/// Which images came from the catalog is kept in columns and not in properties, which a server's snapshot would inherit.
struct ImageCatalog: Sendable {
    let imports: ImageImport
    /// The setting `images.catalog`; `nil`: the distributions' own servers.
    let mirror: @Sendable () -> String?
    /// Creates the image that the body of a call describes.
    let create: @Sendable (Call, SQLConnection) throws -> Image

    private var images: ImageStore { imports.data.images }

    var routes: [Route] {
        [
            Route("GET", "/v2/catalog", .anybody("get_catalog")) { call in
                let views = try images.database.read { rows in try CatalogEntry.all.map { try view($0, call, rows) } }
                return Reply(200, ["catalog": .array(views)])
            },
            Route("GET", "/v2/catalog/{name}", .anybody("get_catalog")) { call in
                let entry = try Self.entry(call)
                return Reply(200, try images.database.read { try view(entry, call, $0) })
            },
            // A streaming route has a thread of its own, so that a slow publisher delays no other request.
            Route("POST", "/v2/catalog/{name}/pull", .member("pull_image"), isStreaming: true, pull),
        ]
    }

    private static func entry(_ call: Call) throws(Fault) -> CatalogEntry {
        guard let entry = CatalogEntry.all.first(where: { $0.name == call["name"] }) else {
            let names = CatalogEntry.all.map(\.name).joined(separator: ", ")
            throw Fault(404, "The catalog has no image \(call["name"].prefix(100)). It has \(names).")
        }
        return entry
    }

    // MARK: Pulling

    /// The published build is an image already, or is becoming one.
    private struct AlreadyPulled: Error {
        let image: String
        let isActive: Bool
    }

    private func pull(_ call: Call) throws -> Reply {
        let entry = try Self.entry(call)
        guard try call.pipe?.next() == nil else { throw Fault.invalid("A pull has no request body.") }
        let build = try PublishedBuild(of: entry, mirror: mirror(), downloads: imports.downloads)
        var id = ""
        var isUpToDate = false
        do {
            let input = ImageImport.input("catalog", ["image": .string(entry.name), "uri": .string(build.address)])
            let origin = ImportPlan.Origin.catalog(address: build.address, checksum: build.checksum)
            _ = try imports.fetch(origin, input, as: "catalog_pull") { rows in
                id = try createImage(of: entry, build, call, rows)
                return call.with(parameters: ["id": id])
            }
        } catch let pulled as AlreadyPulled {
            id = pulled.image
            isUpToDate = pulled.isActive
        }
        return try images.database.write(locking: [Image.importsLock]) { rows in
            try rows.run(
                "UPDATE image SET import_error = NULL WHERE catalog_name = ? AND owner = ? AND id <> ?",
                [.text(entry.name), SQLValue(call.caller?.project?.id), .text(id)])
            // A small image may have arrived already, so the entry's status does not tell.
            let body = try view(entry, call, rows, pulled: id).with([JSONMember("up_to_date", .bool(isUpToDate))])
            return Reply(isUpToDate ? 200 : 202, body)
        }
    }

    private func createImage(of entry: CatalogEntry, _ build: PublishedBuild, _ call: Call, _ rows: SQLConnection)
        throws -> String
    {
        let same = try pulls(of: entry, call, rows).first { row in
            !row.bool("is_deleted") && row.text("catalog_checksum") == build.checksum.description
        }
        if let id = same?.text("id") { throw AlreadyPulled(image: id, isActive: same?.text("status") == "active") }
        let own = [
            JSONMember("visibility", call.caller?.isAdmin == true ? "public" : "shared"),
            JSONMember("description", .string("\(entry.title), from \(build.file)")),
        ]
        let image = try create(call.with(body: entry.properties.with(own)), rows)
        try rows.run(
            "UPDATE image SET catalog_name = ?, catalog_checksum = ? WHERE id = ?",
            [.text(entry.name), .text(build.checksum.description), .text(image.id)])
        return image.id
    }

    /// Hides a project's earlier builds of the same name from lists, so that the name means the new one. They keep
    /// their data and their ids, for the servers that use them.
    static func hideEarlierBuilds(of image: Image, now: Int64, _ rows: SQLConnection) throws {
        try rows.run(
            """
            UPDATE image SET os_hidden = 1, updated_at = ?
            WHERE catalog_name = ? AND owner = ? AND name = ? AND id <> ? AND status = 'active' AND os_hidden = 0
            """,
            [.integer(now), image.row["catalog_name"], image.row["owner"], image.row["name"], .text(image.id)])
    }

    // MARK: Listing

    /// The pulls that count for the caller, newest first: the project's own and public ones that are under way or
    /// have succeeded, and the project's last one if it failed. That one's image is deleted.
    private func pulls(of entry: CatalogEntry, _ call: Call, _ rows: SQLConnection) throws -> [SQLRow] {
        let project = SQLValue(call.caller?.project?.id)
        return try rows.rows(
            """
            SELECT * FROM image WHERE catalog_name = ? AND (
                is_deleted = 0 AND os_hidden = 0 AND status IN ('active', 'importing')
                    AND (owner = ? OR visibility = 'public')
                OR is_deleted = 1 AND import_error IS NOT NULL AND owner = ?)
            ORDER BY created_at DESC, id
            """, [.text(entry.name), project, project])
    }

    /// - Parameter pulled: the image that a pull has started or found.
    private func view(_ entry: CatalogEntry, _ call: Call, _ rows: SQLConnection, pulled: String? = nil) throws
        -> JSONValue
    {
        let pulls = try pulls(of: entry, call, rows).filter { pulled == nil || $0.text("id") == pulled }
        let live = pulls.filter { !$0.bool("is_deleted") }
        let active = live.first { $0.text("status") == "active" }
        let running = live.first { $0.text("status") == "importing" }
        let failed = running == nil ? pulls.first { $0.bool("is_deleted") } : nil
        let status = running != nil ? "pulling" : failed != nil ? "failed" : active != nil ? "active" : "not_pulled"
        return [
            "name": .string(entry.name), "title": .string(entry.title), "os_distro": .string(entry.distribution),
            "os_version": .string(entry.version), "os_admin_user": .string(entry.distribution),
            "min_disk": .integer(entry.minDisk), "min_ram": .integer(entry.minRAM),
            "source": .string(entry.directoryURL(mirror: mirror())), "status": .string(status),
            "image_id": JSONValue(active?.text("id")), "pulling_image_id": JSONValue(running?.text("id")),
            "bytes": JSONValue(running?["import_bytes"] ?? SQLValue.null),
            "total_bytes": JSONValue(running?["import_total_bytes"] ?? SQLValue.null),
            "error": JSONValue(failed?.text("import_error")),
        ]
    }
}
