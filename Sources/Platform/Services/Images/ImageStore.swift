import Access
import JSON
import PlatformKit
import SQL

/// The rows of images: looking one up is asking whether one may see it.
struct ImageStore: Sendable {
    let database: Database
    let backends: ImageBackends
    /// `nil`: properties are for everybody who may change the image.
    var protections: PropertyProtections?
    /// `nil` outside the service, where nothing is changed that has an event.
    var outbox: AddedOutbox?
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    enum Intent {
        case see
        /// Only its project may, and administrators.
        case change
    }

    private static let mostProperties = 128
    /// Bytes of all properties with their names: lists have those of many images.
    private static let mostOfProperties = 64 << 10

    static func missing(_ id: String) -> Fault { Fault(404, "No image found with ID \(id)") }

    /// The owner of an image that was deleted because it could not be filled is told why.
    private func missing(_ call: Call, _ rows: SQLConnection) throws -> Fault {
        let row = try rows.row("SELECT owner, import_error FROM image WHERE id = ?", [.text(call["id"])])
        guard let problem = row?.text("import_error"), let caller = call.caller,
            caller.isAdmin || caller.project.map({ $0.id == row?.text("owner") }) == true
        else { return Self.missing(call["id"]) }
        return Fault(404, "\(Self.missing(call["id"]).message). Saving it has failed: \(problem)")
    }

    func find(_ call: Call, _ intent: Intent, _ rows: SQLConnection) throws -> Image {
        let id = call["id"]
        guard let image = try image(id, rows) else { throw try missing(call, rows) }
        guard !image.isOwned(by: call.caller) else { return image }
        var isVisible = ["public", "community"].contains(image.visibility)
        if image.visibility == "shared", let project = call.caller?.project {
            let member = try rows.row(
                "SELECT 1 FROM member WHERE image_id = ? AND member_id = ?", [.text(id), .text(project.id)])
            isVisible = member != nil
        }
        guard isVisible else { throw Self.missing(id) }
        guard intent == .see else { throw Fault(403, "You are not permitted to modify this image.") }
        return image
    }

    /// For the service itself, whoever may see it; `nil`: there is none.
    func image(_ id: String, _ rows: SQLConnection) throws -> Image? {
        try rows.row("SELECT * FROM image WHERE id = ? AND is_deleted = 0", [.text(id)]).map {
            try Image($0, rows, backends)
        }
    }

    // MARK: Changing

    /// Stores what a client says of an image: columns, tags, and properties of any other name. The value of one may be `null`.
    ///
    /// - Parameter id: of a row that is there.
    func set(_ members: [JSONMember], of id: String, _ call: Call, isNew: Bool, _ rows: SQLConnection) throws {
        guard Set(members.map(\.name)).count == members.count, members.count <= 2 * Self.mostProperties else {
            throw Fault.invalid("Attributes are given twice, or there are more than \(2 * Self.mostProperties).")
        }
        for member in members where Image.readOnly.contains(member.name) && !(isNew && member.name == "id") {
            throw Fault(403, "Attribute '\(member.name)' is read-only.")
        }
        for member in members where member.name.hasPrefix("os_glance") {
            throw Fault(403, "Attribute '\(member.name)' is reserved.")
        }
        for member in members {
            if member.name == "tags" {
                try setTags(member.value, of: id, rows)
            } else if let field = Image.fields.first(where: { $0.name == member.name }) {
                if isNew, member.value == .string(""), ["owner", "visibility"].contains(field.name) { continue }
                let value = try field.shape.value(member.value, of: member.name)
                try check(member.name, value, call)
                if !isNew, ["disk_format", "container_format"].contains(field.name) {
                    try checkIsQueued(id, field.name, rows)
                }
                try rows.run("UPDATE image SET \(field.name) = ? WHERE id = ?", [value, .text(id)])
            } else if !(isNew && member.name == "id") {
                // Afterwards it would never be verified.
                if member.name.hasPrefix(ImageSignature.prefix) { try checkIsQueued(id, member.name, rows) }
                try setProperty(member, of: id, call, rows)
            }
        }
        try noteChange(of: id, rows)
    }

    /// Clients find what has changed by `updated_at`.
    func noteChange(of id: String, _ rows: SQLConnection) throws {
        try rows.run("UPDATE image SET updated_at = ? WHERE id = ?", [.integer(now()), .text(id)])
    }

    private func check(_ name: String, _ value: SQLValue, _ call: Call) throws(Fault) {
        guard let caller = call.caller, !caller.isAdmin else { return }
        if name == "visibility", value == "public" { throw .forbidden("publicize_image") }
        if name == "owner", value.text != caller.project?.id { throw Fault(403, "Attribute 'owner' is reserved.") }
    }

    /// Bytes were looked at for what they were said to be.
    private func checkIsQueued(_ id: String, _ name: String, _ rows: SQLConnection) throws {
        let row = try rows.row("SELECT status FROM image WHERE id = ?", [.text(id)])
        guard row?.text("status") == "queued" else {
            throw Fault(403, "Attribute \(name) can be only replaced for a queued image.")
        }
    }

    private func setTags(_ json: JSONValue, of id: String, _ rows: SQLConnection) throws {
        guard let array = json.array, array.allSatisfy({ $0.string.map { $0.unicodeScalars.count <= 255 } ?? false })
        else {
            throw Fault.invalid("tags is a list of texts of 255 characters at most.")
        }
        let tags = Set(array.compactMap(\.string))
        guard tags.count <= Self.mostProperties else {
            throw Fault(413, "An image has \(Self.mostProperties) tags at most.")
        }
        try rows.run("DELETE FROM tag WHERE image_id = ?", [.text(id)])
        guard !tags.isEmpty else { return }
        // One statement, because a patch may set all tags in each of its steps while other writes wait.
        try rows.run(
            "INSERT INTO tag VALUES \(tags.map { _ in "(?, ?)" }.joined(separator: ", "))",
            tags.flatMap { [SQLValue.text(id), .text($0)] })
    }

    private func setProperty(_ member: JSONMember, of id: String, _ call: Call, _ rows: SQLConnection) throws {
        if protections != nil {
            let known = try rows.row(
                "SELECT 1 FROM property WHERE image_id = ? AND name = ?", [.text(id), .text(member.name)])
            try expect(known == nil ? .create : .update, of: member.name, call)
        }
        let value = member.value.string
        guard !member.name.isEmpty, member.name.unicodeScalars.count <= 255, value != nil || member.value == .null
        else {
            throw Fault.invalid("The property '\(member.name.prefix(100))' is not a string, or its name is too long.")
        }
        try rows.run(
            "INSERT OR REPLACE INTO property VALUES (?, ?, ?)", [.text(id), .text(member.name), SQLValue(value)])
        let row = try rows.row(
            """
            SELECT count(*) AS n, sum(length(CAST(name || ifnull(value, '') AS BLOB))) AS bytes FROM property
            WHERE image_id = ?
            """, [.text(id)])
        guard row?.integer("n") ?? 0 <= Self.mostProperties, row?.integer("bytes") ?? 0 <= Self.mostOfProperties else {
            throw Fault(
                413, "An image has \(Self.mostProperties) properties of \(Self.mostOfProperties) bytes at most.")
        }
    }
}
