import PlatformKit
import SQL
import ServiceAPI

/// `os-instance-actions`.
struct ActionHistory: Sendable {
    private struct ActionQuery: Query {
        @Field([.inline, .since(58)]) var history: HistoryQuery
    }

    /// Unlike in other lists, the links are not named after the items.
    private struct ActionPage: Document {
        @Field("instanceActions") var actions: [ServerActionView]
        @Field([.since(58), .omitsNil]) var links: [LinkView]?
    }

    private static let listing = Page.Listing(
        ServerAction.table, id: "request_id", columns: ["created_at"], isNewestFirst: true, limits: (1000, 1000))

    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/servers/{id}/os-instance-actions", .reader("os-instance-actions:list"), run: list),
            Route(.get, "/servers/{id}/os-instance-actions/{request}", .reader("os-instance-actions:show"), run: show),
        ]
    }

    private func list(_ call: Call, _ query: Deferred<ActionQuery>) throws -> ActionPage {
        try context.read { rows in
            let own = Page.Filter("server_id = ?", [try call.server(in: rows, evenDeleted: call.minor >= 21).id.sql])
            let query = try query.decode().history
            var filter = own
            filter.add(query.changes)
            let page = try Page(call, Self.listing, query.page, query.order)
            let found = try page.rows(where: filter, markers: own, in: rows)
            var result = ActionPage()
            result.actions = try found.map { view(try ServerAction($0), call) }
            result.links = page.marker(after: found).map { [LinkView("next", call.url(with: [("marker", $0)]))] }
            return result
        }
    }

    private func show(_ call: Call) throws -> ServerActionView {
        let (server, found) = try context.read { rows in
            let server = try call.server(in: rows, evenDeleted: call.minor >= 21)
            let values = [server.id.sql, call["request"].sql]
            return (server, try ServerAction.all(where: "server_id = ? AND request_id = ?", values, in: rows).first)
        }
        guard let action = found else { throw Fault.notFound("Action", call["request"]) }
        var view = view(action, call)
        var event = ServerActionView.Event()
        event.event = action.event
        event.startTime = view.startTime
        event.result = action.finishedAt == nil ? nil : action.problem == nil ? "Success" : "Error"
        event.finishTime = action.finishedAt.map { Moment($0) }
        event.hostID = ServerViews.hostID(action.host, in: server.projectID)
        event.details = view.message
        event.traceback = action.problem
        event.host = action.host
        view.events = [event]
        return view
    }

    private func view(_ action: ServerAction, _ call: Call) -> ServerActionView {
        var view = ServerActionView()
        view.action = action.name
        view.serverID = action.serverID
        view.requestID = action.requestID
        view.userID = action.userID
        view.projectID = action.projectID
        view.message = action.problem.map { HostDetail.shown($0, to: call) }
        view.startTime = Moment(action.createdAt)
        view.updatedAt = Moment(action.updatedAt)
        return view
    }
}
