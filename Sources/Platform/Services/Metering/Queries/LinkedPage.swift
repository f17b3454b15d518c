import PlatformKit

/// The parameters that choose a page in both APIs.
struct ListQuery: Query {
    @Field(.atLeast(1).otherwise(.invalid("Invalid pagination: limit must be a positive integer")))
    var limit = Limits.page
    var marker: String?
    /// Each is such as `name`, `name:desc` or `name:asc-nullslast`.
    var sort: [String] = []
}

/// A page that is sent as a bare list, with the address of the next one in a `Link` header.
struct LinkedPage<Item: Sendable>: Sendable {
    typealias Entry = (marker: String, item: Item)

    let request: SearchPage
    var entries: [Entry]
    var hasMore: Bool

    var items: [Item] { entries.map { $0.item } }

    func map<Other>(_ transform: (Item) throws -> Other) rethrows -> LinkedPage<Other> {
        let others = try entries.map { (marker: $0.marker, item: try transform($0.item)) }
        return LinkedPage<Other>(request: request, entries: others, hasMore: hasMore)
    }
}

extension LinkedPage: RouteOutput where Item: FieldValue {
    static func bodySchema(in envelope: Envelope?) -> JSONSchema { [Item].bodySchema(in: envelope) }

    func reply(to call: Call, status: UInt16, in envelope: Envelope?) -> Reply {
        var reply = items.reply(to: call, status: status, in: envelope)
        guard hasMore, let last = entries.last else { return reply }
        let next = ListQuery { query in
            query.limit = request.limit
            query.marker = last.marker
            query.sort = request.sort
        }
        let url = call.url(with: next.parameters.map { (name: $0.name, value: .some($0.value)) })
        reply.headers.append(("Link", "<\(url)>; rel=\"next\""))
        return reply
    }
}
