import PlatformKit
import Ring
import SQL

/// `GET /v2/images` with its filters, its order and its pages.
struct ImageList {
    private static let (usual, most) = (25, 1000)
    /// A page ends there, whatever its limit is.
    private static let mostBytes = 2 << 20
    /// What filters compare with, together.
    private static let mostValues = 64
    private static let own: Set<String> = [
        "limit", "marker", "sort", "sort_key", "sort_dir", "tag", "visibility", "member_status", "os_hidden",
    ]
    private static let numbers = ["min_disk", "min_ram", "size", "virtual_size", "created_at", "updated_at"]
    private static let keys: Set<String> = [
        "name", "status", "container_format", "disk_format", "size", "id", "created_at", "updated_at", "visibility",
        "owner",
        "min_disk", "min_ram",
    ]

    private var conditions = ["is_deleted = 0"]
    private var values: [SQLValue] = []

    mutating private func add(_ condition: String, _ values: SQLValue...) {
        conditions.append("(\(condition))")
        self.values += values
    }

    static func run(_ call: Call, _ store: ImageStore, _ rows: SQLConnection) throws -> Reply {
        var list = ImageList()
        try list.limitToVisible(call)
        // What a marker says would tell of images that he can't see.
        let visible = list
        try list.filter(call, store)
        guard list.values.count <= mostValues else { throw Fault.invalid("There are more than \(mostValues) filters.") }
        let limit = try Self.limit(call)
        let order = try Self.order(call)
        if let marker = call.query("marker") { try list.begin(after: marker, of: visible, order, rows) }
        let sort = order.map { "\($0.key) \($0.isDescending ? "DESC" : "ASC")" }.joined(separator: ", ")
        let found = try rows.rows(
            "SELECT * FROM image WHERE \(list.conditions.joined(separator: " AND ")) ORDER BY \(sort) LIMIT \(limit)",
            list.values)
        var images: [Image] = []
        var bytes = 0
        for row in found {
            let image = try Image(row, rows, store.backends)
            images.append(image)
            bytes += image.weight
            if bytes >= mostBytes { break }
        }
        var members = [
            JSONMember("images", .array(images.map { store.view($0, call) })),
            JSONMember("schema", "/v2/schemas/images"),
            JSONMember("first", .string(call.path(with: [("marker", nil)]))),
        ]
        if images.count == limit || images.count < found.count, let last = images.last {
            members.append(JSONMember("next", .string(call.path(with: [("marker", last.id)]))))
        }
        return Reply(200, .object(members))
    }

    // MARK: What is shown

    private mutating func limitToVisible(_ call: Call) throws {
        let project = call.caller?.project.map { SQLValue.text($0.id) } ?? .null
        let status = call.query("member_status") ?? "accepted"
        guard ["accepted", "pending", "rejected", "all"].contains(status) else {
            throw Fault.invalid("member_status is accepted, pending, rejected or all")
        }
        let shared = """
            visibility = 'shared' AND id IN (SELECT image_id FROM member WHERE member_id = ? AND (? = 'all' OR status = ?))
            """
        if let visibility = call.query("visibility") {
            guard ["public", "private", "shared", "community", "all"].contains(visibility) else {
                throw Fault.invalid("visibility is public, private, shared, community or all")
            }
            if visibility != "all" { add("visibility = ?", .text(visibility)) }
            if call.caller?.isAdmin ?? false { return }
            add(
                "visibility IN ('public', 'community') OR owner = ? OR \(shared)", project, project, .text(status),
                .text(status))
        } else if !(call.caller?.isAdmin ?? false) {
            add("visibility = 'public' OR owner = ? OR \(shared)", project, project, .text(status), .text(status))
        } else {
            // Those of the community are for who looks for them.
            add("visibility <> 'community' OR owner = ?", project)
        }
    }

    private mutating func filter(_ call: Call, _ store: ImageStore) throws {
        add("os_hidden = ?", SQLValue(call.isWanted("os_hidden")))
        for (name, value) in call.query where !Self.own.contains(name) {
            switch name {
            case "size_min", "size_max":
                guard let size = Int64(value), size >= 0 else { throw Fault.invalid("\(name) is a number of bytes") }
                add("size \(name == "size_min" ? ">=" : "<=") ?", .integer(size))
            case "protected": add("protected = ?", SQLValue(["true", "1"].contains(value.lowercased())))
            case "created_at", "updated_at": try filter(name, byTime: value)
            case "name", "id", "status", "disk_format", "container_format", "owner", "checksum", "os_hash_value":
                guard value.hasPrefix("in:") else {
                    add("\(name) = ?", .text(value))
                    continue
                }
                let words = Self.words(value.dropFirst(3))
                guard !words.isEmpty else { throw Fault.invalid("in: wants values") }
                conditions.append("\(name) IN (\(words.map { _ in "?" }.joined(separator: ", ")))")
                values += words.map { .text($0) }
            case let name where Self.numbers.contains(name):
                guard let number = Int64(value) else { throw Fault.invalid("\(name) is a number") }
                add("\(name) = ?", .integer(number))
            default:
                try store.expect(.read, of: name, call)
                add(
                    """
                    id IN (SELECT image_id FROM property JOIN (SELECT ? AS wanted) AS filter
                        ON value = wanted AND substr(value, 1, 100) = substr(wanted, 1, 100) WHERE name = ?)
                    """, .text(value), .text(name))
            }
        }
        for (name, tag) in call.query where name == "tag" {
            add("id IN (SELECT image_id FROM tag WHERE tag = ?)", .text(tag))
        }
    }

    /// Of `a,"b,c"`: what is quoted may have commas.
    private static func words(_ text: Substring) -> [String] {
        var words = [""]
        var isQuoted = false
        for character in text {
            switch character {
            case "\"": isQuoted.toggle()
            case "," where !isQuoted: words.append("")
            default: words[words.count - 1].append(character)
            }
        }
        return words.filter { !$0.isEmpty }
    }

    /// `gte:2026-12-24T10:00:00Z`
    private mutating func filter(_ name: String, byTime value: String) throws {
        let operators = ["gt": ">", "gte": ">=", "lt": "<", "lte": "<=", "eq": "=", "neq": "<>"]
        let parts = value.split(separator: ":", maxSplits: 1).map(String.init)
        let (sign, text) = operators[parts.first ?? ""].map { ($0, parts.last ?? "") } ?? ("=", value)
        guard let seconds = Moment.seconds(text) else {
            throw Fault.invalid("\(name) is a time such as 2026-12-24T10:00:00Z")
        }
        add("\(name) \(sign) ?", .integer(seconds))
    }

    // MARK: Order and pages

    private static func limit(_ call: Call) throws -> Int {
        guard let text = call.query("limit") else { return usual }
        guard let limit = Int(text), limit >= 0 else { throw Fault.invalid("limit must be a number, and not negative") }
        return min(limit, most)
    }

    private static func order(_ call: Call) throws -> [(key: String, isDescending: Bool)] {
        let names = call.query.filter { $0.name == "sort_key" }.map(\.value)
        let directions = call.query.filter { $0.name == "sort_dir" }.map(\.value)
        var order: [(key: String, isDescending: Bool)] = []
        if let sort = call.query("sort") {
            guard names.isEmpty, directions.isEmpty else {
                throw Fault.invalid("sort goes without sort_key and sort_dir")
            }
            order = try sort.split(separator: ",").map { field in
                let parts = field.split(separator: ":")
                return (String(parts.first ?? ""), try isDescending(parts.count > 1 ? String(parts[1]) : "desc"))
            }
        } else {
            order = try (names.isEmpty ? ["created_at"] : names).enumerated().map { index, name in
                (name, try isDescending(index < directions.count ? directions[index] : directions.last ?? "desc"))
            }
        }
        guard order.allSatisfy({ keys.contains($0.key) }), Set(order.map(\.key)).count == order.count else {
            throw Fault.invalid("Images can't be sorted by that.")
        }
        if !order.contains(where: { $0.key == "id" }) { order.append(("id", order.first?.isDescending ?? true)) }
        // NULL has no place in a comparison.
        return order.map {
            (numbers.contains($0.key) ? "ifnull(\($0.key), -1)" : "ifnull(\($0.key), '')", $0.isDescending)
        }
    }

    private static func isDescending(_ text: String) throws -> Bool {
        guard ["asc", "desc"].contains(text) else { throw Fault.invalid("Images are sorted asc or desc.") }
        return text == "desc"
    }

    /// What comes behind an image in this order: equal in the first keys, and further in the next one.
    private mutating func begin(
        after marker: String, of visible: ImageList, _ order: [(key: String, isDescending: Bool)], _ rows: SQLConnection
    ) throws {
        let columns = order.enumerated().map { "\($1.key) AS k\($0)" }.joined(separator: ", ")
        let row = try rows.row(
            "SELECT \(columns) FROM image WHERE \(visible.conditions.joined(separator: " AND ")) AND id = ?",
            visible.values + [.text(marker)])
        guard let row else {
            throw Fault.invalid("The marker is no image: \(marker.prefix(100))")
        }
        var alternatives: [String] = []
        for index in order.indices {
            let equal = order[..<index].map { "\($0.key) = ?" }
            alternatives.append(
                "("
                    + (equal + ["\(order[index].key) \(order[index].isDescending ? "<" : ">") ?"]).joined(
                        separator: " AND ") + ")")
            values += (0...index).map { row["k\($0)"] }
        }
        conditions.append("(\(alternatives.joined(separator: " OR ")))")
    }
}
