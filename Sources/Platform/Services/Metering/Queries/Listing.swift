import JSON
import PlatformKit
import SQL

/// Selects a page of documents by `sort=field:direction`, `marker` and `limit`, and holds little more than that page.
struct Listing {
    struct Page: Sendable {
        var documents: [JSONValue]
        var hasMore: Bool
    }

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
    private let sort: [String]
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
    init(_ call: Call, key: String, fields: [String], order: [String]) throws {
        guard let limit = Int(call.query("limit") ?? "\(Limits.page)"), limit > 0 else {
            throw Fault.invalid("Invalid pagination: limit must be a positive integer")
        }
        let sort = call.values("sort")
        try self.init(
            key: key, fields: fields, sort: sort.isEmpty ? order : sort, limit: min(limit, Limits.page),
            marker: call.query("marker"))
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
    func page(
        of scan: Scan, columns: [String: Column], filter: Filter = .everything, in rows: SQLConnection,
        view: (SQLRow) throws -> JSONValue
    ) throws -> Page {
        let budget = Budget()
        // A filter can need many batches, and without an index the database would sort again for each.
        let isSortedByDatabase =
            terms.allSatisfy { columns[$0.field] != nil }
            && (filter.isEmpty || columns[terms[0].field]?.isIndexed == true)
        var scan = scan
        if isSortedByDatabase { scan.keys = terms.flatMap { Self.keys($0, columns[$0.field]) } }
        let start = try marker.map { id in
            guard let row = try scan.row(id, in: rows) else { throw Fault.unknownMarker }
            return row
        }
        guard isSortedByDatabase else {
            return try page(after: start.map(view)) { offer in
                try scan.run(budget, in: rows) { row in
                    let document = try view(row)
                    if try filter.matches(document, budget) { offer(document) }
                    return true
                }
            }
        }
        var found: [JSONValue] = []
        try scan.run(after: start, expecting: limit + 1, budget, in: rows) { row in
            let document = try view(row)
            if try filter.matches(document, budget) { found.append(document) }
            return found.count <= limit
        }
        return Page(documents: Array(found.prefix(limit)), hasMore: found.count > limit)
    }

    /// The page among documents that are offered in any order. `start` is the document of the marker.
    func page(after start: JSONValue?, of source: (_ offer: (JSONValue) -> Void) throws -> Void) throws -> Page {
        func values(_ document: JSONValue) -> [JSONValue] { terms.map { document.field($0.field) } }
        let lowest = start.map(values)
        var best: [(values: [JSONValue], document: JSONValue)] = []
        func trim() {
            best.sort { precedes($0.values, $1.values) }
            best.removeLast(max(0, best.count - limit - 1))
        }
        try source { document in
            let own = values(document)
            if let lowest, !precedes(lowest, own) { return }
            best.append((own, document))
            if best.count > 2 * limit + 1 { trim() }
        }
        trim()
        return Page(documents: best.prefix(limit).map { $0.document }, hasMore: best.count > limit)
    }

    /// The response with a page, which links to the next one if there is one. `show` gives a document's public form.
    func reply(_ page: Page, to call: Call, show: (JSONValue) throws -> JSONValue = { $0 }) rethrows -> Reply {
        var reply = Reply(200, .array(try page.documents.map(show)))
        guard page.hasMore, let last = page.documents.last, let key = terms.last else { return reply }
        var query = call.query.filter { !["limit", "marker", "sort"].contains($0.name) }
        query += [("limit", "\(limit)"), ("marker", last.field(key.field).plainText)]
        query += sort.map { ("sort", $0) }
        reply.headers.append(("Link", "<\(call.with(query: query).url())>; rel=\"next\""))
        return reply
    }

    private func precedes(_ left: [JSONValue], _ right: [JSONValue]) -> Bool {
        for (index, term) in terms.enumerated() where left[index] != right[index] {
            if left[index] == .null || right[index] == .null { return (left[index] == .null) == term.nullsFirst }
            return Comparison.lt.holds(left[index], right[index]) == term.isAscending
        }
        return false
    }

    private static func keys(_ term: Term, _ column: Column?) -> [Scan.Key] {
        switch column {
        case .indexed(let name), .required(let name): [Scan.Key(expression: name, isAscending: term.isAscending)]
        case .optional(let name, let zero):
            [
                Scan.Key(expression: "iif(\(name) IS NULL, 0, 1)", isAscending: term.nullsFirst),
                Scan.Key(expression: "ifnull(\(name), \(zero))", isAscending: term.isAscending),
            ]
        case nil: []
        }
    }
}

extension Fault {
    static let unknownMarker = Fault.invalid("Invalid pagination: the marker is not in the list")
}
