import JSON
import PlatformKit
import SQL

/// An image as it is kept, with what has tables of its own.
struct Image: Sendable {
    let row: SQLRow
    let properties: [(name: String, value: String?)]
    let tags: [String]
    let locations: [ImageLocation]
    /// What is said of them, where there are several stores.
    private let stores: [JSONMember]

    init(_ row: SQLRow, _ rows: SQLConnection, _ backends: ImageBackends) throws {
        self.row = row
        locations = try ImageLocation.all(of: row.text("id") ?? "", rows)
        stores = backends.members(of: locations)
        let id = row["id"]
        properties = try rows.rows("SELECT name, value FROM property WHERE image_id = ? ORDER BY name", [id]).map {
            ($0.text("name") ?? "", $0.text("value"))
        }
        tags = try rows.rows("SELECT tag FROM tag WHERE image_id = ? ORDER BY tag", [id]).compactMap { $0.text("tag") }
    }

    /// About how many bytes its document has at most: escapes make characters longer.
    var weight: Int {
        1000 + 6
            * (properties.reduce(0) { $0 + $1.name.utf8.count + ($1.value?.utf8.count ?? 0) }
                + tags.reduce(0) { $0 + $1.utf8.count })
    }

    var id: String { row.text("id") ?? "" }
    var status: String { row.text("status") ?? "" }
    var visibility: String { row.text("visibility") ?? "" }

    /// Whether a store has its bytes.
    func isIn(_ store: Int) -> Bool { locations.contains { $0.store == store && $0.upload != nil } }

    /// The image of a server has no checksum to compare with.
    func has(sha512: String?) -> Bool { row.text("os_hash_value").map { $0 == sha512 } ?? true }

    /// Whether an import has still something to do.
    var isAwaited: Bool { locations.contains { $0.state == .awaited } }

    /// Whether somebody may change it.
    func isOwned(by caller: Caller?) -> Bool {
        guard let caller else { return false }
        return caller.isAdmin || caller.project.map { $0.id == row.text("owner") } ?? false
    }

    /// The columns that clients may set, with what they may be set to.
    static let fields: [(name: String, shape: Shape)] = [
        ("name", .text), ("visibility", .choice(["public", "private", "shared", "community"])), ("owner", .text),
        (
            "disk_format",
            .choiceOrNull(["ami", "ari", "aki", "vhd", "vhdx", "vmdk", "raw", "qcow2", "vdi", "iso", "ploop", "gpt"])
        ),
        ("container_format", .choiceOrNull(["ami", "ari", "aki", "bare", "ovf", "ova", "docker", "compressed"])),
        ("min_disk", .number), ("min_ram", .number), ("protected", .flag), ("os_hidden", .flag),
    ]

    enum Shape: Sendable {
        case text
        case choice([String])
        case choiceOrNull([String])
        case number
        case flag

        func value(_ json: JSONValue, of name: String) throws(Fault) -> SQLValue {
            switch self {
            case .text:
                if json == .null { return .null }
                if let text = json.string, text.unicodeScalars.count <= 255 { return .text(text) }
            case .choice(let words): if let text = json.string, words.contains(text) { return .text(text) }
            case .choiceOrNull(let words):
                if json == .null || json == .string("") { return .null }
                if let text = json.string, words.contains(text) { return .text(text) }
            case .number:
                if case .integer(let number) = json, (0...Int(Int32.max)).contains(number) {
                    return .integer(Int64(number))
                }
            case .flag: if let value = json.bool { return SQLValue(value) }
            }
            throw .invalid("Invalid value for the attribute '\(name)': \(json.text.prefix(200))")
        }

        func json(_ value: SQLValue) -> JSONValue {
            switch self {
            case .flag: .bool(value.integer ?? 0 != 0)
            case .text, .choice, .choiceOrNull, .number: JSONValue(value)
            }
        }
    }

    /// What only the service sets.
    static let readOnly: Set<String> = [
        "id", "status", "size", "virtual_size", "checksum", "os_hash_algo", "os_hash_value", "created_at", "updated_at",
        "self", "file", "schema", "direct_url", "locations", "stores", "deleted", "deleted_at",
    ]

    var json: JSONValue {
        var members = [JSONMember("id", .string(id))]
        members += Self.fields.map { JSONMember($0.name, $0.shape.json(row[$0.name])) }
        members += ["status", "size", "virtual_size", "checksum", "os_hash_value"].map {
            JSONMember($0, JSONValue(row[$0]))
        }
        members += [
            JSONMember("os_hash_algo", row.text("os_hash_value") == nil ? .null : "sha512"),
            JSONMember("created_at", .string(Moment.text(row.integer("created_at") ?? 0))),
            JSONMember("updated_at", .string(Moment.text(row.integer("updated_at") ?? 0))),
            JSONMember("tags", .array(tags.map { .string($0) })), JSONMember("self", .string("/v2/images/\(id)")),
            JSONMember("file", .string("/v2/images/\(id)/file")), JSONMember("schema", "/v2/schemas/image"),
        ]
        members += ImportReport.members(of: row)
        return .object(members + stores + properties.map { JSONMember($0.name, JSONValue($0.value)) })
    }
}

extension JSONValue {
    init(_ value: SQLValue) {
        self =
            switch value {
            case .null, .blob: .null
            case .integer(let number): .integer(Int(number))
            case .text(let text): .string(text)
            }
    }
}
