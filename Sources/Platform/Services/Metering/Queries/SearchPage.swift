import JSON
import PlatformKit
import SQL

/// Selects a page by a user's filter and sort order, and holds little more than that page.
///
/// Both can name fields that have no column, such as attributes, so the kit's `Page` alone cannot do it.
struct SearchPage: Sendable {
    /// How the database can sort by a field.
    enum Column {
        /// It is never NULL, and an index has the rows of each scope in this order.
        case indexed(String)
        case required(String)
        /// `zero` is any literal of the column's type.
        case optional(String, zero: String)

        var isIndexed: Bool { if case .indexed = self { true } else { false } }
    }

    private struct Term {
        let field: String
        let isAscending, nullsFirst: Bool
    }

    private static let maxTerms = 8

    let limit: Int
    let marker: String?
    let sort: [String]
    /// Ends with the field that identifies a document.
    private let terms: [Term]

    /// `key` identifies a document, and `fields` are what `sort` may name besides.
    init(key: String, fields: [String], sort: [String], limit: Int, marker: String? = nil) throws {
        guard sort.count <= Self.maxTerms else {
            throw Fault.invalid("Invalid pagination: there are at most \(Self.maxTerms) sort keys")
        }
        let all = try (sort + [key]).map { try Self.term($0, among: fields + [key]) }
        terms = Array(all[...(all.firstIndex { $0.field == key } ?? sort.count)])
        self.sort = sort
        self.limit = limit
        self.marker = marker?.lowercased()
    }

    /// `order` is the default for `sort`.
    init(_ query: ListQuery, key: String, fields: [String], order: [String]) throws {
        try self.init(
            key: key, fields: fields, sort: query.sort.isEmpty ? order : query.sort,
            limit: min(query.limit, Limits.page), marker: query.marker)
    }

    /// Reads `name`, `name:desc` or `name:asc-nullslast`. Null is the lowest value unless the term says otherwise.
    private static func term(_ text: String, among fields: [String]) throws -> Term {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        let direction = parts.count == 2 ? parts[1] : "asc"
        let known = ["asc", "desc"].flatMap { [$0, $0 + "-nullsfirst", $0 + "-nullslast"] }
        guard fields.contains(parts[0]), known.contains(direction) else {
            throw Fault.invalid("Invalid pagination: cannot sort by \(text.prefix(100))")
        }
        return Term(
            field: parts[0], isAscending: direction.hasPrefix("asc"),
            nullsFirst: direction == "asc" || direction.hasSuffix("first"))
    }

    /// The page among the rows of a scan. Where the database can sort them, only as many are read as the page needs.
    /// `fields` gives what filters and sort terms apply to.
    func rows(
        of scan: Scan, columns: [String: Column], filter: Filter = .everything, in rows: SQLConnection,
        fields: (SQLRow) throws -> JSONValue
    ) throws -> LinkedPage<SQLRow> {
        let budget = Budget()
        // A filter can need many batches, and without an index the database would sort again for each.
        let isSortedByDatabase =
            terms.allSatisfy { columns[$0.field] != nil }
            && (filter.isEmpty || columns[terms[0].field]?.isIndexed == true)
        var scan = scan
        if isSortedByDatabase { scan.order = Page.Order(terms.flatMap { Self.keys($0, columns[$0.field]) }) }
        let start = try marker.map { id in
            guard let row = try scan.row(id, in: rows) else { throw Fault.unknownMarker }
            return row
        }
        guard isSortedByDatabase else {
            return try select(after: start.map(fields)) { offer in
                try scan.run(budget, in: rows) { row in
                    let document = try fields(row)
                    if try filter.matches(document, budget) { offer((try row.id(), row), document) }
                    return true
                }
            }
        }
        var found: [LinkedPage<SQLRow>.Entry] = []
        try scan.run(after: start, expecting: limit + 1, budget, in: rows) { row in
            if try filter.isEmpty || filter.matches(fields(row), budget) { found.append((try row.id(), row)) }
            return found.count <= limit
        }
        return LinkedPage(request: self, entries: Array(found.prefix(limit)), hasMore: found.count > limit)
    }

    /// The page among entries that are offered with their fields, in any order. `start` has the fields of the marker.
    func select<Item>(
        after start: JSONValue?, of source: (_ offer: (LinkedPage<Item>.Entry, JSONValue) -> Void) throws -> Void
    ) throws -> LinkedPage<Item> {
        func values(_ document: JSONValue) -> [JSONValue] { terms.map { document.field($0.field) } }
        let lowest = start.map(values)
        var best: [(values: [JSONValue], entry: LinkedPage<Item>.Entry)] = []
        func trim() {
            best.sort { precedes($0.values, $1.values) }
            best.removeLast(max(0, best.count - limit - 1))
        }
        try source { entry, document in
            let own = values(document)
            if let lowest, !precedes(lowest, own) { return }
            best.append((own, entry))
            if best.count > 2 * limit + 1 { trim() }
        }
        trim()
        return LinkedPage(request: self, entries: best.prefix(limit).map { $0.entry }, hasMore: best.count > limit)
    }

    private func precedes(_ left: [JSONValue], _ right: [JSONValue]) -> Bool {
        for (index, term) in terms.enumerated() where left[index] != right[index] {
            if left[index] == .null || right[index] == .null { return (left[index] == .null) == term.nullsFirst }
            return Comparison.lt.holds(left[index], right[index]) == term.isAscending
        }
        return false
    }

    private static func keys(_ term: Term, _ column: Column?) -> [Page.Term] {
        switch column {
        case .indexed(let name), .required(let name): [Page.Term(name, isDescending: !term.isAscending)]
        case .optional(let name, let zero):
            Page.Term.nullable(name, zero: zero, isDescending: !term.isAscending, nullsFirst: term.nullsFirst)
        case nil: []
        }
    }
}

extension Fault {
    static let unknownMarker = Fault.invalid("Invalid pagination: the marker is not in the list")
}
