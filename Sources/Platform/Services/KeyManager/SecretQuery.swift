import PlatformKit
import SQL

/// The filters and the order of a list of secrets. Every value that is not empty must match.
struct SecretQuery: Query {
    @Field(.inline) var common: ItemQuery
    var alg: [String] = []
    var algorithm: [String] = []
    var mode: [String] = []
    var secretType: [String] = []
    /// 0 matches any.
    var bits: [String] = []
    // One or two times each, as in `gte:2030-01-01,lt:2031-01-01`.
    var created: [String] = []
    var updated: [String] = []
    var expiration: [String] = []
    var sort = ""

    private static let sortColumns = [
        "name": "name", "alg": "algorithm", "algorithm": "algorithm", "mode": "mode", "secret_type": "secret_type",
        "bit_length": "bit_length", "created": "created_at", "updated": "updated_at", "expiration": "expires_at",
    ]
    private static let comparisons = ["gt:": ">", "gte:": ">=", "lt:": "<", "lte:": "<="]
    private static let maxSortKeys = 10

    func filter() throws -> Page.Filter {
        var filter = Page.Filter()
        filter.require("algorithm", toEqual: alg + algorithm)
        filter.require("mode", toEqual: mode)
        filter.require("secret_type", toEqual: secretType)
        for text in bits where !text.isEmpty && text != "0" {
            filter.add("bit_length = ?", [.integer(Int64(text) ?? -1)])
        }
        for (column, values) in [("created_at", created), ("updated_at", updated), ("expires_at", expiration)] {
            for term in values.flatMap({ $0.split(separator: ",", maxSplits: 1) }) {
                let comparison = Self.comparisons.first { term.hasPrefix($0.key) } ?? ("", "=")
                let time = String(term.dropFirst(comparison.key.count))
                guard let seconds = Moment.seconds(time) else {
                    throw Fault.invalid("\(time.prefix(80)) is no ISO 8601 time.")
                }
                filter.add("\(column) / 1000000 \(comparison.value) ?", [.integer(seconds)])
            }
        }
        return filter
    }

    /// The terms of `ORDER BY`.
    func order() throws -> [String] {
        let terms = try sort.split(separator: ",").map { key in
            let parts = key.split(separator: ":").map(String.init)
            guard let name = parts.first, let column = Self.sortColumns[name],
                [[], ["asc"], ["desc"]].contains(Array(parts.dropFirst()))
            else { throw Fault.invalid("Secrets cannot be sorted by \(key.prefix(80)).") }
            return parts.last == "desc" ? column + " DESC" : column
        }
        return Array(terms.prefix(Self.maxSortKeys))
    }
}
