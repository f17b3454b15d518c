import JSON
import PlatformKit
import SQL

/// The history of a stack and its resources.
struct EventHandlers {
    private static let listing = Page.Listing(
        "event", columns: ["serial", "type_name"], isNewestFirst: false, limits: (50_000, 50_000))
    private static let sortKeys = ["event_time": "serial", "resource_type": "type_name"]

    let engine: Engine

    func list(_ call: Call) throws -> Reply {
        let (top, depth) = (try engine.stack(of: call), try call.nestedDepth())
        let page = try Page(call.paging(Self.sortKeys, usual: "serial"), Self.listing)
        return try engine.store.database.read { rows in
            let stacks = Dictionary((try [top] + top.descendants(levels: depth, in: rows)).map { ($0.id, $0) }) { $1 }
            var visible = Page.Filter()
            visible.add("stack_id", among: Array(stacks.keys))
            var filter = visible
            let columns: KeyValuePairs = [
                "resource_action": "action", "resource_status": "status", "resource_name": "name",
                "resource_type": "type_name",
            ]
            for (name, column) in columns { filter.add(column, among: call.values(name)) }
            if let name = call.parameters["resource"] {
                filter.add("name", among: [name])
                let known = try rows.row(
                    "SELECT 1 FROM resource WHERE stack_id = ?1 AND name = ?2 UNION SELECT 1 FROM event WHERE stack_id = ?1 AND name = ?2",
                    [.text(top.id), .text(name)])
                guard known != nil else { throw Fault.notFound("Resource", name) }
            }
            let views = try page.rows(where: filter, markers: visible, in: rows).map { row in
                Self.view(row, stacks[row.text("stack_id") ?? ""] ?? top, root: depth > 0 ? top : nil, call)
            }
            return Reply(200, ["events": .array(views)])
        }
    }

    func show(_ call: Call) throws -> Reply {
        let stack = try engine.stack(of: call)
        let key = [call["event"], stack.id, call["resource"]].map { SQLValue.text($0) }
        guard
            let row = try engine.store.database.read({
                try $0.row("SELECT * FROM event WHERE id = ? AND stack_id = ? AND name = ?", key)
            })
        else {
            throw Fault.notFound("Event", call["event"])
        }
        let properties = try row.text("sealed").map { try engine.store.open($0, for: call["event"]) } ?? [:]
        return Reply(
            200, ["event": Self.view(row, stack, root: nil, call).with([JSONMember("resource_properties", properties)])]
        )
    }

    private static func view(_ row: SQLRow, _ stack: Stack, root: Stack?, _ call: Call) -> JSONValue {
        func text(_ column: String) -> String { row.text(column) ?? "" }
        let url = stack.url(for: call)
        let resource = "\(url)/resources/\(RequestTarget.encoded(text("name")))"
        let links = [("self", "\(resource)/events/\(text("id"))"), ("resource", resource), ("stack", url)]
        return [
            "id": .string(text("id")), "event_time": .time(row.integer("created_at").map { Int($0) }),
            "resource_name": .string(text("name")), "logical_resource_id": .string(text("name")),
            "resource_type": .string(text("type_name")),
            "physical_resource_id": .string(text("physical_id")),
            "resource_status": .string("\(text("action"))_\(text("status"))"),
            "resource_status_reason": .string(text("reason")),
            "links": .links(links + (root.map { [("root_stack", $0.url(for: call))] } ?? [])),
        ]
    }
}
