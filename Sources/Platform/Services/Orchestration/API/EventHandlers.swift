import JSON
import PlatformKit
import SQL

/// The history of a stack and its resources.
struct EventHandlers {
    private static let listing = Page.Listing(
        "event", columns: ["serial", "type_name"], isNewestFirst: false, limits: (50_000, 50_000))
    private static let sortKeys = ["event_time": "serial", "resource_type": "type_name"]

    let engine: Engine

    func list(_ call: Call, _ input: Deferred<EventQuery>) throws -> [EventView] {
        let top = try engine.stack(of: call)
        let query = try input.decode()
        let depth = query.nestedDepth
        let page = try query.paging.page(of: Self.listing, columns: Self.sortKeys, usual: "serial", call)
        return try engine.store.database.read { rows in
            let stacks = Dictionary((try [top] + top.descendants(levels: depth, in: rows)).map { ($0.id, $0) }) { $1 }
            var visible = Page.Filter()
            visible.add("stack_id", among: Array(stacks.keys))
            var filter = visible
            filter.add(matching: query, call)
            if let name = call.parameters["resource"] {
                filter.add("name", among: [name])
                let known = try rows.row(
                    "SELECT 1 FROM resource WHERE stack_id = ?1 AND name = ?2 UNION SELECT 1 FROM event WHERE stack_id = ?1 AND name = ?2",
                    [.text(top.id), .text(name)])
                guard known != nil else { throw Fault.notFound("Resource", name) }
            }
            return try page.rows(where: filter, markers: visible, in: rows).map { row in
                let event = try EventRow(row: row)
                return EventView(event, stacks[event.stackID] ?? top, root: depth > 0 ? top : nil, call)
            }
        }
    }

    func show(_ call: Call) throws -> EventView {
        let stack = try engine.stack(of: call)
        let key = [call["event"], stack.id, call["resource"]].map { SQLValue.text($0) }
        guard
            let row = try engine.store.database.read({
                try $0.row("SELECT * FROM event WHERE id = ? AND stack_id = ? AND name = ?", key)
            })
        else {
            throw Fault.notFound("Event", call["event"])
        }
        let event = try EventRow(row: row)
        var view = EventView(event, stack, root: nil, call)
        view.resourceProperties = try event.sealed.map { try engine.store.open($0, for: event.id) } ?? [:]
        return view
    }
}

/// A row of the table `event`.
private struct EventRow: Document {
    var id = ""
    var stackID = ""
    var name = ""
    var typeName = ""
    var physicalID = ""
    var action = ""
    var status = ""
    var reason = ""
    var sealed: String?
    var createdAt = 0
}

/// An entry in the history of a stack.
struct EventView: Document {
    static let envelope: Envelope = "event"
    var id = ""
    @Field var eventTime: Moment
    var resourceName = ""
    var logicalResourceID = ""
    var resourceType = ""
    var physicalResourceID = ""
    var resourceStatus = ""
    var resourceStatusReason = ""
    var links: [LinkView] = []
    /// Not in a list.
    @Field(.omitsUnset) var resourceProperties = JSONValue.null
}

extension EventView {
    fileprivate init(_ event: EventRow, _ stack: Stack, root: Stack?, _ call: Call) {
        self.init()
        id = event.id
        eventTime = event.createdAt.moment
        resourceName = event.name
        logicalResourceID = event.name
        resourceType = event.typeName
        physicalResourceID = event.physicalID
        resourceStatus = "\(event.action)_\(event.status)"
        resourceStatusReason = event.reason
        let url = stack.url(for: call)
        let resource = "\(url)/resources/\(RequestTarget.encoded(event.name))"
        links = [LinkView("self", "\(resource)/events/\(id)"), LinkView("resource", resource), LinkView("stack", url)]
        if let root { links.append(LinkView("root_stack", root.url(for: call))) }
    }
}
