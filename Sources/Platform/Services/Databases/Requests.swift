import PlatformKit
import SQL
import ServiceAPI

/// A record that belongs to a project.
protocol Owned: Record {
    /// For errors.
    static var kind: String { get }
    var projectID: String { get }
}

extension Record {
    /// A record that another one refers to.
    static func require(_ id: ID, in rows: SQLConnection) throws -> Self {
        guard let found = try find(id, in: rows) else { throw Fault.notFound("Resource", id) }
        return found
    }
}

/// The page and the order of a list.
struct ListQuery: Query {
    @Field(.inline) var page: PageQuery
    @Field(.inline) var sort: SortQuery
}

/// A page of a list. Unlike in other services, the link to the next one is in `links`.
struct PageView<View: Document>: Document {
    @Field(FieldOption(stringLiteral: View.envelope.listName ?? "items")) var items: [View]
    @Field(.omitsNil) var links: [LinkView]?
}

extension PageView {
    init(_ items: [View], next marker: String?, _ call: Call) {
        self.init()
        self.items = items
        links = marker.map { [LinkView("next", call.url(with: [("marker", $0)]))] }
    }
}

extension Call {
    var isAdmin: Bool { caller?.isAdmin ?? false }
    /// Every rule demands a token that is scoped to a project.
    var projectID: String { caller?.project?.id ?? "" }
    /// The one project whose rows the request can change; `nil` for an administrator.
    var scope: String? { isAdmin ? nil : projectID }
    var userID: String { caller?.user.id ?? "" }

    /// The record with this id, or the one in the path. Those of other projects exist only for administrators.
    func find<Item: Owned>(_ type: Item.Type, _ id: Item.ID? = nil, in rows: SQLConnection) throws -> Item {
        let id = id ?? Item.ID(self["id"])
        guard let item = try Item.find(id, in: rows), isAdmin || item.projectID == projectID else {
            throw Fault.notFound(Item.kind, id)
        }
        return item
    }

    func links<Kind>(_ collection: String, _ id: ResourceID<Kind>) -> [LinkView] {
        let path = "/\(collection)/\(RequestTarget.encoded(id.text))"
        return [LinkView("self", "\(base)/v1.0/\(projectID)\(path)"), LinkView("bookmark", base + path)]
    }

    /// The requested page of the records that pass a filter, newest first.
    func page<Item: Record, View>(
        _ query: ListQuery, where filter: Page.Filter, in rows: SQLConnection, view: (Item) throws -> View
    ) throws -> PageView<View> {
        let listing = Page.Listing(
            Item.table, columns: ["created_at", "name"], isNewestFirst: true,
            limits: (DatabaseLimits.page, DatabaseLimits.page))
        let page = try Page(self, listing, query.page, query.sort)
        let found = try page.rows(where: filter, in: rows)
        return PageView(try found.map { try view(Item($0)) }, next: page.marker(after: found), self)
    }
}

extension Dialect {
    static let trove = Dialect {
        $0.toleratesSpelling = true
        $0.timeFormat = .seconds
        $0.fault = { error in
            // A value of the wrong type may be or hold a password, so the error does not repeat it.
            let reason = error.reason
            let complaint = reason.ranges(of: " is not of type '").last.map { "It\(reason[$0.lowerBound...])" }
            return .invalid(error.field, complaint ?? reason)
        }
    }
}

extension Fault {
    static func notFound(_ kind: String, _ id: some RecordID) -> Fault {
        Fault(404, "\(kind) \(id.description.prefix(255)) could not be found.")
    }

    static func invalid(_ field: String, _ reason: String) -> Fault {
        .invalid("Validation error: \(field.prefix(100)). \(reason)")
    }
}

extension ResourceID {
    /// From an id, or a URL that ends with one.
    init(idOrURL text: String) { self.init(String(text.split(separator: "/").last ?? "")) }
}

extension Moment {
    /// From a time in the service's tables.
    init(milliseconds: Int) { self.init(Int64(milliseconds) * 1000) }
}

extension Double {
    /// Rounded up to a hundredth.
    init(gibibytesIn bytes: Int) { self = (Double(bytes) / 0x1p30 * 100).rounded(.up) / 100 }
}
