import JSON
import PlatformKit
import SQL

/// What imports have come to. Each is a task, which can be looked at for two days when it is over.
struct ImageTasks: Sendable {
    let images: ImageStore

    private static let mostOfImage = 100
    private static let listing = Page.Listing(
        "task", columns: ["type", "status", "created_at", "updated_at"], numbers: ["expires_at"], isNewestFirst: true)
    /// Bytes of what was asked for.
    private static let longestInput = 8192
    /// Under way or waiting, of one project and of all.
    static let (mostOfProject, mostOfAll): (Int64, Int64) = (100, 1000)
    /// What lists show.
    private static let columns =
        "id, type, status, image_id, owner, user_id, request_id, created_at, updated_at, expires_at"
    /// Seconds.
    private static let life: Int64 = 172_800

    var routes: [Route] {
        [
            Route("GET", "/v2/tasks", .anybody("get_tasks"), list),
            Route("GET", "/v2/tasks/{task}", .anybody("get_task")) { call in
                Reply(200, Self.view(try images.database.read { try find(call["task"], call, $0) }))
            },
            Route("GET", "/v2/images/{id}/tasks", .anybody("get_image_tasks")) { call in
                let rows = try images.database.read { rows in
                    let image = try images.find(call, .see, rows)
                    guard image.isOwned(by: call.caller) else { throw ImageStore.missing(image.id) }
                    return try rows.rows(
                        "SELECT * FROM task WHERE image_id = ? ORDER BY created_at DESC, id LIMIT \(Self.mostOfImage)",
                        [.text(image.id)])
                }
                return Reply(200, ["tasks": .array(rows.map(Self.view))])
            },
        ]
    }

    private func find(_ id: String, _ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row("SELECT * FROM task WHERE id = ?", [.text(id)])
        guard let row, let caller = call.caller,
            caller.isAdmin || caller.project.map({ $0.id == row.text("owner") }) ?? false
        else { throw Fault(404, "Could not find task: \(id).") }
        return row
    }

    private func list(_ call: Call) throws -> Reply {
        var visible = Page.Filter()
        if !(call.caller?.isAdmin ?? false) { visible.add("owner = ?", [SQLValue(call.caller?.project?.id)]) }
        var wanted = visible
        for column in ["status", "type"] {
            if let value = call.query(column) { wanted.add("\(column) = ?", [.text(value)]) }
        }
        let page = try Page(call, Self.listing)
        let found = try images.database.read { try page.rows(Self.columns, where: wanted, markers: visible, in: $0) }
        let views = found.map { Self.view($0, without: ["input", "result", "message"]) }
        let document: JSONValue = ["tasks": .array(views), "schema": "/v2/schemas/tasks"]
        return Reply(200, document.with(page.paths(next: page.marker(after: found))))
    }

    /// Records events of a task. They leave out its input, because addresses may have secrets in them.
    func announce(_ types: [String], of id: String, _ rows: SQLConnection) throws {
        guard let row = try rows.row("SELECT * FROM task WHERE id = ?", [.text(id)]) else { return }
        let payload = Self.view(row, without: ["input", "self", "schema"])
        try ImageEvents(images: images).record(types.map { Event($0, payload) }, rows)
    }

    private static func view(_ row: SQLRow, without names: [String]) -> JSONValue {
        .object((view(row).members ?? []).filter { !names.contains($0.name) })
    }

    static func view(_ row: SQLRow) -> JSONValue {
        let id = row.text("id") ?? ""
        let input = row.text("input").flatMap { try? JSONValue(parsing: Array($0.utf8)) } ?? .null
        let image = JSONValue(row["image_id"])
        let expires = row.integer("expires_at").map { JSONValue.string(Moment.text($0)) } ?? .null
        return [
            "id": .string(id), "type": JSONValue(row["type"]), "status": JSONValue(row["status"]), "input": input,
            "result": row.text("status") == "success" ? ["image_id": image] : .null, "image_id": image,
            "owner": JSONValue(row["owner"]), "user_id": JSONValue(row["user_id"]),
            "request_id": JSONValue(row["request_id"]),
            "message": JSONValue(row["message"]), "expires_at": expires,
            "created_at": .string(Moment.text(row.integer("created_at") ?? 0)),
            "updated_at": .string(Moment.text(row.integer("updated_at") ?? 0)),
            "self": .string("/v2/tasks/\(id)"), "schema": "/v2/schemas/task",
        ]
    }

    // MARK: Keeping them

    /// Notes that an import has begun.
    ///
    /// - Parameter input: what was asked for.
    /// - Returns: the id of the task.
    func begin(_ type: String, _ image: String, _ input: JSONValue, _ call: Call, _ rows: SQLConnection) throws
        -> String
    {
        let text = input.text
        guard text.utf8.count <= Self.longestInput else {
            throw Fault.invalid("The input of a task has \(Self.longestInput) bytes at most.")
        }
        try expectRoom(for: call.caller?.project?.id, rows)
        let id = UUIDText.make()
        let now = SQLValue.integer(images.now())
        try rows.run(
            """
            INSERT INTO task (id, type, status, image_id, owner, user_id, input, message, created_at, updated_at, request_id)
            VALUES (?, ?, 'processing', ?, ?, ?, ?, '', ?, ?, ?)
            """,
            [
                .text(id), .text(type), .text(image), SQLValue(call.caller?.project?.id),
                SQLValue(call.caller?.user.id),
                .text(text), now, now, .text(call.id),
            ])
        return id
    }

    /// Refuses one more than may wait.
    private func expectRoom(for project: String?, _ rows: SQLConnection) throws {
        // Those that go on have no end yet.
        let counts = try rows.row(
            "SELECT count(*) AS n, count(CASE WHEN owner = ? THEN 1 END) AS own FROM task WHERE expires_at IS NULL",
            [SQLValue(project)])
        guard counts?.integer("own") ?? 0 < Self.mostOfProject else {
            throw Fault(
                413, "The project has \(Self.mostOfProject) imports under way, and can't have more. Try again later.")
        }
        guard counts?.integer("n") ?? 0 < Self.mostOfAll else {
            throw Fault(503, "Too many imports are under way. Try again later.")
        }
    }

    /// - Parameter problem: why it has failed; `nil`: it has not.
    func end(_ id: String, _ problem: String?, _ rows: SQLConnection) throws {
        try rows.run(
            "UPDATE task SET status = ?, message = ?, updated_at = ?, expires_at = ? WHERE id = ?",
            [
                .text(problem == nil ? "success" : "failure"), .text(problem ?? ""), .integer(images.now()),
                .integer(images.now() + Self.life), .text(id),
            ])
    }

    /// Forgets some of those that are over for long, and says so.
    func sweep() throws {
        let due = try images.database.read {
            try $0.rows("SELECT id FROM task WHERE expires_at < ? LIMIT \(Self.mostOfAll)", [.integer(images.now())])
        }
        guard !due.isEmpty else { return }
        // Of several nodes, the one that deletes a task reports it.
        try images.database.write(locking: ["expired tasks"]) { rows in
            for id in due.compactMap({ $0.text("id") }) {
                try announce(["task.delete"], of: id, rows)
                try rows.run("DELETE FROM task WHERE id = ?", [.text(id)])
            }
        }
    }
}
