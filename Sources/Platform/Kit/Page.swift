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
    package struct Filter: Sendable {
        private var conditions = ["1 = 1"]
        /// For their question marks.
        package private(set) var values: [SQLValue] = []

        /// Every row.
        package init() {}

        /// The rows that meet one condition.
        package init(_ condition: String, _ values: [SQLValue] = []) { add(condition, values) }

        /// The rows whose column has this value; all of them for `nil`.
        package init(_ column: String, is value: String?) {
            if let value { add("\(column) = ?", [.text(value)]) }
        }

        /// One more, with the values for its question marks.
        package mutating func add(_ condition: String, _ values: [SQLValue] = []) {
            conditions.append("(\(condition))")
            self.values += values
        }

        package var sql: String { conditions.joined(separator: " AND ") }
    }

    private let call: Call
    private let table, id: String
    /// The marker.
    private let start: String?
    /// Ends with the id, unless that comes before.
    private let order: Order
    /// Rows at most.
    package let limit: Int
    /// The service's own error for a marker that is not in the list. With it, every marker is looked up.
    package var unknownMarker: Fault?

    /// For an API that has its own way to name an order and a limit. To page backwards, pass `order.reversed`.
    package init(_ call: Call, table: String, id: String = "id", order: Order, limit: Int, marker: String?) {
        self.call = call
        self.table = table
        self.id = id
        self.order = order
        self.limit = limit
        start = marker
    }

    /// - Throws: 400 for an order that is none.
    package init(_ call: Call, _ listing: Listing, _ page: PageQuery, _ sort: SortQuery = SortQuery()) throws(Fault) {
        var order: [(key: String, isDescending: Bool)] = []
        for (name, direction) in try Self.sorting(sort, usualKey: listing.usualKey) {
            guard let key = listing.keys[name], !order.contains(where: { $0.key == key }) else {
                throw .invalid("Sort keys are, each once: \(listing.keys.keys.sorted().joined(separator: ", ")).")
            }
            guard [nil, "asc", "desc"].contains(direction) else { throw .invalid("A sort direction is asc or desc.") }
            order.append((key, direction.map { $0 == "desc" } ?? listing.isDescending))
        }
        if !order.contains(where: { $0.key == listing.id }) {
            order.append((listing.id, order.first?.isDescending ?? listing.isDescending))
        }
        self.init(
            call, table: listing.table, id: listing.id,
            order: Order(order.map { Term($0.key, isDescending: $0.isDescending) }),
            limit: min(page.limit ?? listing.limits.usual, listing.limits.most), marker: page.marker)
    }

    private static func sorting(_ query: SortQuery, usualKey: String) throws(Fault) -> [(name: String, direction: String?)] {
        let names = query.sortKey.filter { !$0.isEmpty }
        let directions = query.sortDir.filter { !$0.isEmpty }
        guard let sort = query.sort else {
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
        let range = "LIMIT \(limit)" + (offset > 0 ? " OFFSET \(offset)" : "")
        return try select(columns, filter, markers: visible, range, rows)
    }

    /// The same rows, and whether others follow them.
    package func slice(
        _ columns: String = "*", where filter: Filter, markers visible: Filter? = nil, in rows: SQLConnection
    ) throws -> (rows: [SQLRow], hasMore: Bool) {
        let found = try select(columns, filter, markers: visible, "LIMIT \(limit + 1)", rows)
        return (Array(found.prefix(limit)), found.count > limit)
    }

    private func select(
        _ columns: String, _ filter: Filter, markers visible: Filter?, _ range: String, _ rows: SQLConnection
    ) throws -> [SQLRow] {
        var filter = filter
        if let marker = start {
            let later = order.condition(after: try place(of: marker, among: visible ?? filter, rows))
            filter.add(later.sql, later.values)
        }
        return try rows.rows(
            "SELECT \(columns) FROM \(table) WHERE \(filter.sql) ORDER BY \(order.sql) \(range)", filter.values)
    }

    private func place(of marker: String, among visible: Filter, _ rows: SQLConnection) throws -> [SQLValue] {
        if order.terms.count == 1, unknownMarker == nil { return [.text(marker)] }
        let row = try rows.row(
            "SELECT \(order.columns) FROM \(table) WHERE \(visible.sql) AND \(id) = ?", visible.values + [.text(marker)])
        guard let row else {
            throw unknownMarker ?? Fault.invalid("The marker is not in this list: \(marker.prefix(100))")
        }
        return order.place(of: row)
    }

    /// Where the next page begins; `nil` when these rows are the last ones.
    package func marker(after rows: [SQLRow]) -> String? { rows.count == limit ? rows.last?.text(id) : nil }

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
