package import JSON
package import SQL

/// The part of a list that a request asks for: `limit`, `marker`, and `sort_key` with `sort_dir`, or `sort=name:asc,size`.
///
/// It begins behind the values that the marker has, never at an offset: what comes and goes meanwhile moves nothing. Unless the order is by id alone, the row of the marker has to be there still.
package struct Page {
    /// How the rows of a table are listed.
    package struct Listing: Sendable {
        let table: String
        let id: String
        /// Expressions that are never NULL, by what clients call them.
        let keys: [String: String]
        let usualKey: String
        let isDescending: Bool
        let limits: (usual: Int, most: Int)

        /// - Parameters:
        ///   - table: its name.
        ///   - id: the column that markers name. No two rows of a list have the same.
        ///   - idKey: what clients call it.
        ///   - columns: to sort by, which are never NULL. They keep their collation and their indices.
        ///   - texts: more of them, which may be NULL.
        ///   - numbers: the same.
        ///   - isNewestFirst: unless they say otherwise, by `created_at`; or else by the id, upwards.
        ///   - limits: rows of a page.
        package init(
            _ table: String, id: String = "id", idKey: String? = nil, columns: [String] = [], texts: [String] = [],
            numbers: [String] = [],
            isNewestFirst: Bool, limits: (usual: Int, most: Int) = (25, 1000)
        ) {
            self.table = table
            self.id = id
            self.limits = limits
            let optional = texts.map { ($0, "ifnull(\($0), '')") } + numbers.map { ($0, "ifnull(\($0), -1)") }
            keys = Dictionary(optional + columns.map { ($0, $0) } + [(idKey ?? id, id)]) { $1 }
            usualKey = isNewestFirst ? "created_at" : idKey ?? id
            isDescending = isNewestFirst
        }
    }

    /// Conditions of a statement that all have to hold.
    package struct Filter {
        private var conditions = ["1 = 1"]
        /// For their question marks.
        package private(set) var values: [SQLValue] = []

        /// Every row.
        package init() {}

        /// One more, with the values for its question marks.
        package mutating func add(_ condition: String, _ values: [SQLValue] = []) {
            conditions.append("(\(condition))")
            self.values += values
        }

        package var sql: String { conditions.joined(separator: " AND ") }
    }

    private let call: Call
    private let listing: Listing
    /// Ends with the id, unless that comes before.
    private let order: [(key: String, isDescending: Bool)]
    /// Rows at most.
    package let limit: Int

    /// - Throws: 400 for a limit or an order that is none.
    package init(_ call: Call, _ listing: Listing) throws(Fault) {
        let call = call.ignoringEmpty(["limit", "marker", "sort", "sort_key", "sort_dir"])
        let text = call.query("limit") ?? String(listing.limits.usual)
        // More than can be counted is more than a page has, too.
        let isNumber = !text.isEmpty && text.allSatisfy { $0.isASCII && $0.isNumber }
        guard let limit = Int(text) ?? (isNumber ? Int.max : nil), limit >= 0 else {
            throw .invalid("limit must be a number, and not negative")
        }
        var order: [(key: String, isDescending: Bool)] = []
        for (name, direction) in try Self.sorting(call, usualKey: listing.usualKey) {
            guard let key = listing.keys[name], !order.contains(where: { $0.key == key }) else {
                throw .invalid("Sort keys are, each once: \(listing.keys.keys.sorted().joined(separator: ", ")).")
            }
            guard [nil, "asc", "desc"].contains(direction) else { throw .invalid("A sort direction is asc or desc.") }
            order.append((key, direction.map { $0 == "desc" } ?? listing.isDescending))
        }
        if !order.contains(where: { $0.key == listing.id }) {
            order.append((listing.id, order.first?.isDescending ?? listing.isDescending))
        }
        self.call = call
        self.listing = listing
        self.order = order
        self.limit = min(limit, listing.limits.most)
    }

    private static func sorting(_ call: Call, usualKey: String) throws(Fault) -> [(name: String, direction: String?)] {
        let names = call.query.filter { $0.name == "sort_key" }.map(\.value)
        let directions = call.query.filter { $0.name == "sort_dir" }.map(\.value)
        guard let sort = call.query("sort") else {
            return (names.isEmpty ? [usualKey] : names).enumerated().map { index, name in
                (name, index < directions.count ? directions[index] : directions.last)
            }
        }
        guard names.isEmpty, directions.isEmpty else { throw .invalid("sort cannot be combined with sort_key or sort_dir") }
        return sort.split(separator: ",").map { field in
            let parts = field.split(separator: ":").map(String.init)
            return (parts.first ?? "", parts.dropFirst().first)
        }
    }

    /// The rows of the page.
    ///
    /// - Parameters:
    ///   - columns: as after `SELECT`.
    ///   - filter: which rows are listed.
    ///   - visible: which may be the marker, if more than those: its place tells what is in it.
    ///   - offset: rows to skip, for APIs that have such a parameter.
    ///   - rows: the database.
    /// - Throws: 400 for a marker whose place is not known.
    package func rows(
        _ columns: String = "*", where filter: Filter, markers visible: Filter? = nil, offset: Int = 0,
        in rows: SQLConnection
    ) throws -> [SQLRow] {
        var filter = filter
        if let marker = call.query("marker") {
            let place = order.count == 1 ? [.text(marker)] : try place(of: marker, among: visible ?? filter, rows)
            // Equal in the first keys, and further in the next one.
            let ways = order.indices.map { index in
                order[..<index].map { "\($0.key) = ? AND " }.joined()
                    + "\(order[index].key) \(order[index].isDescending ? "<" : ">") ?"
            }
            filter.add(ways.joined(separator: " OR "), order.indices.flatMap { place[...$0] })
        }
        let sort = order.map { "\($0.key) \($0.isDescending ? "DESC" : "ASC")" }.joined(separator: ", ")
        return try rows.rows(
            "SELECT \(columns) FROM \(listing.table) WHERE \(filter.sql) ORDER BY \(sort) LIMIT \(limit)"
                + (offset > 0 ? " OFFSET \(offset)" : ""), filter.values)
    }

    private func place(of marker: String, among visible: Filter, _ rows: SQLConnection) throws -> [SQLValue] {
        let columns = order.enumerated().map { "\($1.key) AS k\($0)" }.joined(separator: ", ")
        let row = try rows.row(
            "SELECT \(columns) FROM \(listing.table) WHERE \(visible.sql) AND \(listing.id) = ?",
            visible.values + [.text(marker)])
        guard let row else { throw Fault.invalid("The marker is not in this list: \(marker.prefix(100))") }
        return order.indices.map { row["k\($0)"] }
    }

    /// Where the next page begins; `nil` when these rows are the last ones.
    package func marker(after rows: [SQLRow]) -> String? { rows.count == limit ? rows.last?.text(listing.id) : nil }

    /// `first` and `next` as paths, beside the list: the way of the image API.
    package func paths(next marker: String?) -> [JSONMember] {
        [JSONMember("first", .string(call.path(with: [("marker", nil)])))]
            + (marker.map { [JSONMember("next", .string(call.path(with: [("marker", $0)])))] } ?? [])
    }

    /// `links` with addresses: the way of the identity API.
    package func links(next marker: String?) -> JSONValue {
        let next = marker.map { call.url(with: [("limit", "\(limit)"), ("marker", $0)]) }
        return ["next": JSONValue(next), "self": .string(call.url()), "previous": .null]
    }
}
