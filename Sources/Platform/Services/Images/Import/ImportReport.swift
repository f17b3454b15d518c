import JSON
import SQL

/// What an image shows of its last import: the progress of the download, or why it failed.
enum ImportReport {
    /// Members of the image's document. They are strings, as the schema requires of additional properties, and only the
    /// service can set names with this prefix.
    static func members(of row: SQLRow) -> [JSONMember] {
        switch row.text("status") {
        case "importing":
            ["bytes", "total_bytes"].compactMap { name in
                row.integer("import_\(name)").map { JSONMember("os_glance_import_\(name)", .string(String($0))) }
            }
        case "queued", "uploading":
            row.text("import_error").map { [JSONMember("os_glance_import_error", .string($0))] } ?? []
        default: []
        }
    }

    /// Another upload or import begins.
    static func clear(of image: String, _ rows: SQLConnection) throws {
        try rows.run(
            "UPDATE image SET import_bytes = NULL, import_total_bytes = NULL, import_error = NULL WHERE id = ?",
            [.text(image)])
    }

    static func setError(_ message: String, of image: String, _ rows: SQLConnection) throws {
        try rows.run("UPDATE image SET import_error = ? WHERE id = ?", [.text(message), .text(image)])
    }
}

/// Counts the bytes of a download, and stores the count once a second, so that every node can show it.
final class ImportProgress {
    private let image: String
    private let total: Int64?
    private let database: Database
    private var bytes: Int64 = 0
    private var lastStored: ContinuousClock.Instant?

    private static let interval = Duration.seconds(1)

    init(of image: String, total: Int64?, in database: Database) {
        self.image = image
        self.total = total
        self.database = database
    }

    func add(_ count: Int) {
        bytes += Int64(count)
        if let lastStored, ContinuousClock.now - lastStored < Self.interval { return }
        // A count that cannot be stored is no reason to repeat the download.
        _ = try? database.write(locking: [Image.lock(image)]) { rows in
            try rows.run(
                "UPDATE image SET import_bytes = ?, import_total_bytes = ? WHERE id = ?",
                [.integer(bytes), total.map { .integer($0) } ?? .null, .text(image)])
        }
        lastStored = .now
    }
}
