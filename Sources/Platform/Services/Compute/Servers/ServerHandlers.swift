import PlatformKit
import SQL
import ServiceAPI

/// Lists, creates, shows, updates and deletes servers.
struct ServerHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/servers", .reader("servers:index"), run: list),
            Route(.get, "/servers/detail", .reader("servers:detail"), run: listInDetail),
            Route(.post, "/servers", .writer("servers:create"), 202, run: create),
            Route(.get, "/servers/{id}", .reader("servers:show"), run: show),
            Route(.put, "/servers/{id}", .writer("servers:update"), .until(74), run: updateBriefly),
            Route(.put, "/servers/{id}", .writer("servers:update"), .since(75), run: update),
            Route(.delete, "/servers/{id}", .writer("servers:delete"), run: delete),
        ]
    }

    private func list(_ call: Call, _ query: ServerQuery) throws -> Paged<ServerSummary> {
        let (found, next) = try ServerList(context: context, call: call, query: query).load(inDetail: false)
        return Paged(try found.map { try ServerViews.summary($0, call) }, next: next, call)
    }

    private func listInDetail(_ call: Call, _ query: ServerQuery) throws -> Paged<ServerView> {
        let (found, next) = try ServerList(context: context, call: call, query: query).load(inDetail: true)
        let views = try context.read { try found.map(ServerViews(call, $0, at: context.world.now).detail) }
        return Paged(views, next: next, call)
    }

    private func create(_ call: Call, _ body: CreateServerBody) throws -> ServerCreation.Response {
        try ServerCreation(context: context, call: call, body: body).run()
    }

    private func show(_ call: Call) throws -> ServerView {
        try? NetworkCache(context: context).refresh(id: context.server(call).id)
        return try context.read { rows in
            _ = try call.server(in: rows)
            return try ServerViews.view(call, in: rows, at: context.world.now)
        }
    }

    private func update(_ call: Call, _ request: UpdateServerRequest) throws -> ServerView {
        try context.write(locking: [.server(call.serverID)]) { change in
            var server = try call.server(in: change.rows)
            try server.requireUnlocked(call)
            server.name = request.name ?? server.name
            server.apply(request.settings)
            try change.save(&server, event: "update")
            return try ServerViews.view(call, in: change.rows, at: change.now)
        }
    }

    private func updateBriefly(_ call: Call, _ request: UpdateServerRequest) throws -> ServerView.Basics {
        var view = try update(call, request).basics
        view.addresses = view.addresses.brief
        return view
    }

    func delete(_ call: Call) throws -> NoContent {
        var cancelled: [ServerAction] = []
        try context.operations.begin(locking: [Lock.server(call.serverID).name]) { rows in
            var server = try call.server(in: rows)
            try rows.lock(Lock.project(server.projectID).name)
            try server.requireUnlocked(call)
            guard server.taskState != .deleting else { return nil }
            cancelled = try ServerAction.all(
                where: "server_id = ? AND finished_at IS NULL", [server.id.sql], in: rows)
            let change = context.change(in: rows)
            let operation = DeleteServer(header: OperationHeader(for: server, call, change))
            return try context.enqueue(operation, on: &server, call, change)
        }
        for action in cancelled { context.operations.wake(action.id) }
        return .done
    }
}
