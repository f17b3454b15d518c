import JSON
package import PlatformKit
import SQL

extension ImagesService {
    private typealias Kind = ProjectHoldings.Kind

    /// What a project has in this service.
    package var holdings: ProjectHoldings {
        let database = images.database
        let own = Kind("image", .images, in: database, table: "image", where: "is_deleted = 0", owner: "owner") {
            image, row, _ in
            Self.keepIfOffered(&image, row)
        } remove: { image, purge in
            try purge.send("DELETE", to: "image", "v2", "images", image.id)
        }
        let namespaces = Kind(
            "metadata namespace", .images, in: database, table: "namespace", id: "name", owner: "owner"
        ) { namespace, row, _ in
            Self.keepIfOffered(&namespace, row)
        } remove: { namespace, purge in
            try purge.send("DELETE", to: "image", "v2", "metadefs", "namespaces", namespace.id)
        }
        let rows: [Kind.Rows] = [
            .init("member", where: "member_id = ?1"), .init("task", where: "owner = ?1"),
            // The row of a deleted image stays, so that its id is never used again.
            .init("image", where: "owner = ?1 AND is_deleted = 1", set: "owner = NULL"), TrashBin.evictions,
        ]
        let members = """
            SELECT 'member' AS kind, member_id AS id, member_id AS project_id, image_id AS used
            FROM member JOIN image ON image.id = image_id
            WHERE owner = ?1 AND visibility = 'shared' AND member.status = 'accepted'
            """
        let kinds = [own, namespaces, trashBin.holding, .settings(of: "images", in: database, rows)]
        return ProjectHoldings(kinds) { project in
            try database.uses(of: project, [members]) + database.read { try Self.snapshots(of: project, in: $0) }
        }
    }

    private static func keepIfOffered(_ item: inout ProjectResource, _ row: SQLRow) {
        if row.bool("protected") { return item.mark(.keep, "It is protected. Remove the protection first.") }
        guard let visibility = row.text("visibility"), ["public", "community"].contains(visibility) else { return }
        item.mark(.keep, "Its visibility is \(visibility). Give it another owner, or make it private.")
    }

    /// The image of a server that boots from a volume consists of volume snapshots.
    private static func snapshots(of project: String, in rows: SQLConnection) throws -> [ProjectHoldings.Use] {
        let query = """
            SELECT image_id, value FROM property JOIN image ON image.id = image_id
            WHERE property.name = 'block_device_mapping' AND owner = ?
            """
        return try rows.rows(query, [.text(project)]).flatMap { row -> [ProjectHoldings.Use] in
            guard let id = row.text("image_id"), let text = row.text("value"),
                let mappings = (try? JSONValue(parsing: text.utf8))?.array
            else { return [] }
            return mappings.compactMap { ($0["snapshot_id"]?.string ?? $0["uuid"]?.string) }.map {
                ProjectHoldings.Use(kind: "image", id: id, project: project, used: $0)
            }
        }
    }
}
