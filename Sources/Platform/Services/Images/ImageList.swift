import JSON
import PlatformKit
import SQL

/// `GET /v2/images` with its filters, its order and its pages.
struct ImageList {
    /// A page ends there, whatever its limit is.
    private static let mostBytes = 2 << 20
    /// A page also ends once the patterns of property protections have taken this long.
    private static let maxPatternTime = Duration.seconds(1)
    /// What filters compare with, together.
    private static let mostValues = 64
    private static let own: Set<String> = [
        "limit", "marker", "sort", "sort_key", "sort_dir", "tag", "visibility", "member_status", "os_hidden",
    ]
    private static let numbers = ["min_disk", "min_ram", "size", "virtual_size", "created_at", "updated_at"]
    private static let listing = Page.Listing(
        "image", columns: ["created_at"],
        texts: ["name", "status", "container_format", "disk_format", "visibility", "owner"], numbers: numbers,
        isNewestFirst: true)

    private var wanted = Page.Filter()

    mutating private func add(_ condition: String, _ values: SQLValue...) { wanted.add(condition, values) }

    static func run(_ call: Call, _ store: ImageStore, _ rows: SQLConnection) throws -> Reply {
        let call = call.ignoringEmpty(own.subtracting(["tag"]).union(numbers + ["size_min", "size_max", "protected"]))
        var list = ImageList()
        try list.limitToVisible(call)
        let withDeleted = list.wanted
        list.add("is_deleted = 0")
        // Who deletes what he lists goes on behind an image that is gone. That keeps its place in every order but that of names.
        let isByName = call.query.contains { $0.name.hasPrefix("sort") && $0.value.contains("name") }
        let visible = isByName ? list.wanted : withDeleted
        try list.filter(call, store)
        guard list.wanted.values.count <= mostValues else {
            throw Fault.invalid("There are more than \(mostValues) filters.")
        }
        let page = try Page(call, listing)
        let found = try page.rows(where: list.wanted, markers: visible, in: rows)
        var images: [JSONValue] = []
        var patternTime = Duration.zero
        var bytes = 0
        for row in found {
            let image = try Image(row, rows, store.backends)
            images.append(store.view(image, call, patternTime: &patternTime))
            bytes += image.weight
            if bytes >= mostBytes || patternTime >= maxPatternTime { break }
        }
        let next = images.count < found.count ? found[images.count - 1].text("id") : page.marker(after: found)
        let document: JSONValue = ["images": .array(images), "schema": "/v2/schemas/images"]
        return Reply(200, document.with(page.paths(next: next)))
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
                wanted.add("\(name) IN (\(words.map { _ in "?" }.joined(separator: ", ")))", words.map { .text($0) })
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
}
