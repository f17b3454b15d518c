import PlatformKit

/// The part of a list that a request asks for. Values out of range count as the nearest that is allowed.
struct Window: Query {
    @Field(.range(Int(Int32.min)...Int(Int32.max))) var offset = 0
    @Field(.range(Int(Int32.min)...Int(Int32.max))) var limit = 10

    private static let maxLimit = 100

    mutating func validate(_ coding: Coding) {
        offset = max(0, offset)
        limit = min(max(1, limit), Self.maxLimit)
    }

    func page<View>(_ items: [View], total: Int, _ call: Call) -> WindowView<View> {
        func link(from start: Int) -> String { call.url(with: [("limit", "\(limit)"), ("offset", "\(start)")]) }
        var page = WindowView<View>()
        page.items = items
        page.total = total
        page.previous = offset > 0 ? link(from: max(0, offset - limit)) : nil
        page.next = offset + limit < total ? link(from: offset + limit) : nil
        return page
    }

    /// For a list that is in memory.
    func page<View>(of all: [View], _ call: Call) -> WindowView<View> {
        page(Array(all.dropFirst(offset).prefix(limit)), total: all.count, call)
    }
}

/// A part of a list, with the addresses of its neighbours.
struct WindowView<View: Document>: Document {
    @Field(FieldOption(stringLiteral: View.envelope.listName ?? "items")) var items: [View]
    var total = 0
    @Field(.omitsNil) var previous: String?
    @Field(.omitsNil) var next: String?
}
