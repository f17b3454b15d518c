import JSON
import PlatformKit

/// `ringfort image list` and `delete`.
package struct ProjectImages {
    private static let pageSize = 200
    private static let maxListed = 100_000
    private static let maxDeleted = 1000

    private let session: CloudSession
    private let log: ProgressLog

    package init(_ session: CloudSession, log: ProgressLog) {
        self.session = session
        self.log = log
    }

    /// The filter for the images of the session's scope.
    private var owned: [(name: String, value: String)] {
        session.scope == .all ? [("visibility", "all")] : [("owner", session.scope.projectID ?? session.project)]
    }

    /// The images that `launch` finds by name, and the project's hidden ones, such as the catalog's earlier builds.
    package func list() throws -> CommandResult {
        let visible = try all(where: owned) + all(where: [("visibility", "public")])
        let hidden = try all(where: owned + [("os_hidden", "true")])
        let hiddenIDs = Set(hidden.map(\.id))
        var seen: Set<String> = []
        let images = (visible + hidden).filter { seen.insert($0.id).inserted }.sorted {
            ($0.title, $0.id) < ($1.title, $1.id)
        }
        let rows = images.map { image -> [String] in
            let size = image.size.map { "\(($0 + (1 << 20) - 1) >> 20) MiB" } ?? "-"
            let visibility = hiddenIDs.contains(image.id) ? "hidden" : image.visibility
            return [image.title, image.status, image.diskFormat ?? "-", size, visibility, image.id]
        }
        let views = images.map { image -> JSONValue in
            [
                "id": .string(image.id), "name": JSONValue(image.name), "status": .string(image.status),
                "format": JSONValue(image.diskFormat), "size_bytes": image.size.stored,
                "visibility": .string(image.visibility), "hidden": .bool(hiddenIDs.contains(image.id)),
                "project_id": JSONValue(image.owner),
            ]
        }
        let table = try session.table(
            [["NAME", "STATUS", "FORMAT", "SIZE", "VISIBILITY", "ID"]] + rows,
            ownedBy: images.map { $0.owner ?? "-" }, in: session.scope)
        return CommandResult(["images": .array(views)], table: table, notes: [])
    }

    /// Finds every image before it calls `confirm`.
    package func delete(_ names: [String], confirm: (_ projects: Set<String>) throws -> Void) throws -> CommandResult {
        guard names.count <= Self.maxDeleted else { throw LaunchError("name at most \(Self.maxDeleted) images") }
        var seen: Set<String> = []
        let images = try names.map { try find($0) }.filter { seen.insert($0.id).inserted }
        for image in images {
            log.step("To be deleted: \(image.title) (\(image.id))\(try session.mention(image.owner))")
        }
        try confirm(Set(images.map { $0.owner ?? session.project }))
        var failures: [String] = []
        for image in images {
            do {
                try session.send(.image, "DELETE", "/v2/images/\(RequestTarget.encoded(image.id))")
            } catch { failures.append("\(image.title): \(error)") }
        }
        guard failures.isEmpty else { throw LaunchError(failures.joined(separator: "; ")) }
        let views = images.map { image -> JSONValue in ["id": .string(image.id), "name": JSONValue(image.name)] }
        let lines = TrashClient(session, log: log)
            .report(deleted: images.map { ($0.id, $0.title, $0.owner ?? session.project) })
        return CommandResult(["images": .array(views)], lines: lines)
    }

    /// Outside the session's scope, a name stands for no image, although an administrator could delete it.
    private func find(_ name: String) throws -> CloudImage {
        if UUIDText.isOne(name), let image = try session.imageIfVisible(name) { return image }
        let found = try all(where: owned + [("name", name)]).filter { $0.name == name }
        let id =
            try found.isEmpty
            ? nil : session.choose(name, among: found.map { ($0.id, $0.name, $0.owner ?? "-") }, "image")
        guard let image = found.first(where: { $0.id == id }) else {
            throw LaunchError("\(session.scope == .all ? "no project has an" : "the project has no") image \(name)")
        }
        return image
    }

    private func all(where filters: [(name: String, value: String)]) throws -> [CloudImage] {
        var images: [CloudImage] = []
        while images.count <= Self.maxListed {
            var query = PageQuery()
            query.limit = Self.pageSize
            query.marker = images.last?.id
            let target = CloudSession.target("/v2/images", filters + query.parameters)
            let page: [CloudImage] = try session.list(.image, target, "images")
            images += page
            if page.count < Self.pageSize { return images }
        }
        throw LaunchError("there are more than \(Self.maxListed) images")
    }
}
