import JSON
import PlatformKit
import SQL

/// How the records of one table are filtered, sorted and paged, in Cinder's way.
struct Listing<Item: Record> {
    /// What a query parameter selects by.
    enum Filter {
        case text(column: String)
        case integer(column: String)
        case boolean(column: String)
        case metadata(column: String)
        /// Comparisons such as `gt:2030-01-01T00:00:00`, separated by commas.
        case time(column: String)
        /// All records have this value.
        case constant(String?)
    }

    /// The member of the response that holds the list.
    let name: String
    let sorting: Page.Listing
    let filters: [String: Filter]

    /// Values that one query compares each row with. A metadata item or a substring takes two.
    private static var maxComparisons: Int { 64 }

    private static var pageParameters: Set<String> {
        ["limit", "marker", "offset", "sort", "sort_key", "sort_dir", "all_tenants", "with_count"]
    }

    /// `sortKeys` are columns that are never NULL, besides `id` and `created_at`.
    init(_ name: String, sortKeys: [String] = [], optionalSortKeys: [String] = [], filters: [String: Filter]) {
        self.name = name
        self.filters = filters
        sorting = Page.Listing(
            Item.table, columns: ["created_at"] + sortKeys, texts: optionalSortKeys.filter { $0 != "updated_at" },
            numbers: optionalSortKeys.filter { $0 == "updated_at" }, isNewestFirst: true, limits: (1000, 1000))
    }

    /// A name that ends with `~` also selects by substring.
    var filterNames: [String] {
        filters.sorted { $0.key < $1.key }.map { name, filter in
            if case .text = filter { "\(name)~" } else { name }
        }
    }

    /// One page of the records that are `visible`.
    func reply(
        _ call: Call, among visible: Page.Filter, in rows: SQLConnection, view: (Item) throws -> JSONValue
    ) throws -> Reply {
        var filter = visible
        for (name, value) in call.query where !Self.pageParameters.contains(name) {
            try add(name, value, to: &filter, isStrict: call.speaks(31))
            guard filter.values.count - visible.values.count <= Self.maxComparisons else {
                throw Fault.invalid("The query has too many filters.")
            }
        }
        guard let offset = Int(call.query("offset") ?? "0"), (0...Int(Int32.max)).contains(offset) else {
            throw Fault.invalid("offset param must be an integer, and not negative")
        }
        if let marker = call.query("marker"),
            try Item.count(where: "\(visible.sql) AND id = ?", visible.values + [.text(marker)], in: rows) == 0
        {
            throw Fault.notFound("Marker", marker)
        }
        let query = call.query.map { name, value in
            (name: name, value: name.hasPrefix("sort") ? value.replacing("display_name", with: "name") : value)
        }
        let page = try Page(call.with(query: query), sorting)
        let found = try page.rows(where: filter, markers: visible, offset: offset, in: rows)
        var members = [JSONMember(name, .array(try found.map { try view(Item($0)) }))]
        if let marker = page.marker(after: found) {
            let next = call.url(with: [("offset", nil), ("marker", marker)])
            members.append(JSONMember("\(name)_links", [["rel": "next", "href": .string(next)]]))
        }
        if call.speaks(45), try call.flag("with_count") {
            members.append(JSONMember("count", .integer(try Item.count(where: filter.sql, filter.values, in: rows))))
        }
        return Reply(200, .object(members))
    }

    /// Before 3.31 Cinder ignores filters that it does not know.
    private func add(_ name: String, _ value: String, to filter: inout Page.Filter, isStrict: Bool) throws {
        let invalid = Fault.invalid("Invalid filters \(name.prefix(100)) are found in query options.")
        if name.hasSuffix("~"), case .text(let column)? = filters[String(name.dropLast())] {
            return filter.add("replace(\(column), ?, '') <> \(column) OR ? = ''", [.text(value), .text(value)])
        }
        switch filters[name] {
        case nil: if isStrict { throw invalid }
        case .text(let column): filter.add("\(column) = ?", [.text(value)])
        case .constant(let constant): if value != constant { filter.add("1 = ?", [.integer(0)]) }
        case .integer(let column):
            guard let number = Int64(value) else { throw invalid }
            filter.add("\(column) = ?", [.integer(number)])
        case .boolean(let column):
            guard let flag = ValueDecoder.boolean(value) else { throw invalid }
            filter.add("\(column) = ?", [SQLValue(flag)])
        case .metadata(let column):
            guard let items = Self.dictionary(value) else { throw invalid }
            for (key, value) in items {
                // Quotes inside JSON strings are escaped, so this text can only match a whole member.
                let member = "\(JSONValue.string(key).text): \(JSONValue.string(value).text)"
                filter.add(
                    "replace(replace(\(column), ?, ''), ?, '') <> \(column)",
                    [.text("{\(member)"), .text(", \(member)")])
            }
        case .time(let column):
            let operators: [Substring: String] = [
                "gt": ">", "gte": ">=", "eq": "=", "neq": "<>", "lt": "<", "lte": "<=",
            ]
            for comparison in value.split(separator: ",") {
                let parts = comparison.split(separator: ":", maxSplits: 1)
                let named = parts.count == 2 ? operators[parts[0]] : nil
                guard let seconds = Moment.seconds(String(named == nil ? comparison : parts[1])) else { throw invalid }
                filter.add("\(column) / 1000000 \(named ?? "=") ?", [.integer(seconds)])
            }
        }
    }

    /// Reads a dictionary of strings as JSON or as Python prints it: `{'key': "it's"}`.
    static func dictionary(_ text: String) -> [String: String]? {
        var (json, quote, isEscaped): (String, Character?, Bool) = ("", nil, false)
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
        return try? ValueDecoder.decode([String: String].self, from: JSONValue(parsing: Array(json.utf8)), named: "")
    }
}

extension Call {
    /// The rows of the caller's project, or of all projects for an administrator who asks for `all_tenants`.
    var visibleProjects: Page.Filter {
        get throws {
            var filter = Page.Filter()
            if try !(flag("all_tenants") && isAdmin) { filter.add("project_id = ?", [.text(try projectID)]) }
            return filter
        }
    }
}
