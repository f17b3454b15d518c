import PlatformKit
import SQL
import ServiceAPI

/// Chooses a part of one of the lists that have no marker.
struct SliceQuery: Query {
    private static let maxSize = 1000

    /// 0 is the maximum.
    @Field(.atLeast(0)) var limit = 0
    @Field(.atLeast(0)) var offset = 0

    var size: Int { limit == 0 ? Self.maxSize : min(limit, Self.maxSize) }

    func slice<Item>(_ items: [Item]) -> [Item] { Array(items.dropFirst(offset).prefix(size)) }
}

/// Chooses a page of actions or migrations.
struct HistoryQuery: Query {
    @Field(.inline) var page: PageQuery
    @Field(.inline) var order: SortQuery
    @Field(.inline) var changes: ServerChangesQuery
}

extension Page.Filter {
    mutating func add(_ changes: ServerChangesQuery) { add("updated_at", from: changes.since, through: changes.before) }

    /// Servers show whole seconds, so an end without a fraction includes all of its second.
    mutating func add(_ column: String, from start: Moment?, through end: Moment?) {
        if let start { add("\(column) >= ?", [.integer(start.microseconds)]) }
        guard let end = end?.microseconds else { return }
        add("\(column) <= ?", [.integer(end % Moment.second == 0 ? end + Moment.second - 1 : end)])
    }
}
