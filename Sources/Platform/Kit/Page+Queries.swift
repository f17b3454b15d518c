import JSON
import SQL

/// The parameters that choose a page, as an `.inline` field of a list's query.
package struct PageQuery: Query {
    @Field([.emptyIsNil, .pageLimit]) package var limit: Int?
    @Field(.emptyIsNil) package var marker: String?

    package init() {}
}

/// The parameters that order a list: `sort_key` with `sort_dir`, or `sort=name:asc,size`.
package struct SortQuery: Query {
    @Field(.emptyIsNil) package var sort: String?
    package var sortKey: [String] = []
    package var sortDir: [String] = []

    package init() {}
}

extension FieldOption {
    /// More than can be counted is more than a page has, too.
    fileprivate static let pageLimit = convert(String.self, keywords: ["minimum": 0]) { text in
        let isNumber = !text.isEmpty && text.allSatisfy { $0.isASCII && $0.isNumber }
        guard let limit = Int(text) ?? (isNumber ? Int.max : nil), limit >= 0 else {
            throw Fault.invalid("limit must be a number, and not negative")
        }
        return String(limit)
    }
}

extension Page {
    /// For a route that names no type for its query.
    package init(_ call: Call, _ listing: Listing) throws {
        var call = call
        call.dialect = Dialect()
        try self.init(call, listing, PageQuery(from: call), SortQuery(from: call))
    }
}

extension Page.Filter {
    /// Compares the column of each given field that has a `.column`. A list matches any of its values.
    package mutating func add(matching query: some Query, _ call: Call) {
        let coding = call.coding(.query)
        for (field, value, isGiven) in query.fieldValues where isGiven && value != .null {
            guard let column = field.declaration.column, field.declaration.isVisible?(coding) ?? true else { continue }
            let values = (value.array ?? [value]).map { SQLValue(json: $0) }
            guard !values.isEmpty else { continue }
            add("\(column) IN (\(values.map { _ in "?" }.joined(separator: ", ")))", values)
        }
    }
}
