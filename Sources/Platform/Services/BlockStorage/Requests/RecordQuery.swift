import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The query of a list whose items are the records of one table.
protocol RecordQuery: VolumeListQuery {
    associatedtype Item: Record
    static var listing: Page.Listing { get }
    /// Applies the filters that have no `.column`.
    func narrow(_ filter: inout RecordFilter, _ call: Call) throws
}

extension RecordQuery {
    func narrow(_ filter: inout RecordFilter, _ call: Call) throws {}

    /// Newest first, or by one of these columns; see `Page.Listing`.
    static func sorted(by columns: [String], texts: [String] = [], numbers: [String] = []) -> Page.Listing {
        Page.Listing(
            Item.table, columns: ["created_at"] + columns, texts: texts, numbers: numbers, isNewestFirst: true,
            limits: (1000, 1000))
    }

    /// A name that ends with `~` also selects by substring.
    static var filterNames: [String] {
        let common = Set(VolumeListOptions.layout.fields.map(\.name))
        return layout.fields.filter { !common.contains($0.name) }.sorted { $0.name < $1.name }.map(\.filterName)
    }

    fileprivate func filter(_ visible: Page.Filter, _ call: Call) throws -> Page.Filter {
        var filter = RecordFilter(rows: visible)
        var substrings = list.substrings
        for (field, values, _) in fieldValues {
            guard let column = field.declaration.column else { continue }
            for value in values.array ?? [] { try filter.add("\(column) = ?", [SQLValue(json: value)]) }
            for part in substrings.removeValue(forKey: field.filterName) ?? [] {
                try filter.add("replace(\(column), ?, '') <> \(column) OR ? = ''", [.text(part), .text(part)])
            }
        }
        // Before 3.31 Cinder ignores filters that it does not know.
        if let name = substrings.keys.min(), call.speaks(31) { throw RecordFilter.invalid(name) }
        try narrow(&filter, call)
        return filter.rows
    }
}

extension DocumentField {
    fileprivate var filterName: String {
        guard declaration.column != nil, case .list(let element) = type.schema, case .string = element.base else {
            return name
        }
        return name + "~"
    }
}

extension Context {
    /// One page of the records that are `visible`, or else of those of the caller's project.
    func page<Wanted: RecordQuery, View: FieldValue>(
        _ call: Call, _ query: Wanted, among visible: Page.Filter? = nil,
        view: (Wanted.Item, SQLConnection) throws -> View
    ) throws -> Paged<View> {
        let list = query.list
        let visible = try visible ?? call.visibleProjects(all: list.allTenants)
        let filter = try query.filter(visible, call)
        var order = list.order
        order.sort = order.sort?.replacing("display_name", with: "name")
        order.sortKey = order.sortKey.map { $0.replacing("display_name", with: "name") }
        var page = try Page(call, Wanted.listing, list.page, order)
        page.unknownMarker = list.page.marker.map { .notFound("Marker", $0) }
        let (views, next, count) = try read { rows in
            let found = try page.rows(where: filter, markers: visible, offset: list.offset, in: rows)
            let count = try list.withCount ? Wanted.Item.count(where: filter.sql, filter.values, in: rows) : nil
            return (try found.map { try view(Wanted.Item($0), rows) }, page.marker(after: found), count)
        }
        var result = Paged(views, next: next, call)
        result.count = count
        return result
    }
}

/// The conditions that Cinder's filters stand for.
struct RecordFilter {
    /// Values that one query compares each row with. A metadata item or a substring takes two.
    private static let maxComparisons = 64

    fileprivate var rows: Page.Filter
    fileprivate var comparisons = 0

    fileprivate static func invalid(_ name: String) -> Fault {
        .invalid("Invalid filters \(name.prefix(100)) are found in query options.")
    }

    fileprivate mutating func add(_ condition: String, _ values: [SQLValue], cost: Int? = nil) throws {
        comparisons += cost ?? values.count
        guard comparisons <= Self.maxComparisons else { throw Fault.invalid("The query has too many filters.") }
        rows.add(condition, values)
    }

    /// For a value that all records have.
    mutating func match(_ wanted: [String], constant: String?) {
        if wanted.contains(where: { $0 != constant }) { rows.add("1 = 0") }
    }

    mutating func match(_ dictionaries: [String], named name: String, itemsOf column: String) throws {
        for text in dictionaries {
            guard let items = Self.dictionary(text) else { throw Self.invalid(name) }
            guard !items.isEmpty else { continue }
            try add("json_contains(\(column), ?)", [.text(items.stored.text)], cost: 2 * items.count)
        }
    }

    mutating func match(_ lists: [String], timeIn column: String) throws {
        let operators: [Substring: String] = ["gt": ">", "gte": ">=", "eq": "=", "neq": "<>", "lt": "<", "lte": "<="]
        for comparison in lists.flatMap({ $0.split(separator: ",") }) {
            let parts = comparison.split(separator: ":", maxSplits: 1)
            let named = parts.count == 2 ? operators[parts[0]] : nil
            guard let seconds = Moment.seconds(String(named == nil ? comparison : parts[1])) else {
                throw Self.invalid(column)
            }
            try add("\(column) / \(Moment.second) \(named ?? "=") ?", [.integer(seconds)])
        }
    }

    /// Reads a dictionary of strings as JSON or as Python prints it: `{'key': "it's"}`.
    private static func dictionary(_ text: String) -> [String: String]? {
        var json = ""
        var quote: Character?
        var isEscaped = false
        for character in text {
            if isEscaped {
                json += character == "'" ? "'" : character == "x" ? "\\u00" : "\\\(character)"
                isEscaped = false
            } else if quote != nil, character == "\\" {
                isEscaped = true
            } else if character == quote || quote == nil && "'\"".contains(character) {
                quote = quote == nil ? character : nil
                json += "\""
            } else {
                json += character == "\"" ? "\\\"" : String(character)
            }
        }
        return try? [String: String](json: JSONValue(parsing: Array(json.utf8)), Coding(.request))
    }
}
