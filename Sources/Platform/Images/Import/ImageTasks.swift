import PlatformKit
import Ring
import SQL

/// What imports have come to. Each is a task, which can be looked at for two days when it is over.
struct ImageTasks: Sendable {
    let images: ImageStore

    private static let (usual, most, mostOfImage) = (25, 1000, 100)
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
        var conditions = ["1"]
        var values: [SQLValue] = []
        func expect(_ column: String, _ value: String?) {
            guard let value else { return }
            conditions.append("\(column) = ?")
            values.append(.text(value))
        }
        if !(call.caller?.isAdmin ?? false) { expect("owner", call.caller?.project?.id ?? "") }
        expect("status", call.query("status"))
        expect("type", call.query("type"))
        let limit = call.query("limit").map { Int($0) ?? -1 } ?? Self.usual
        guard limit >= 0 else { throw Fault.invalid("limit is a number from 0 on.") }
        let count = min(limit, Self.most)
        return try images.database.read { rows in
            if let marker = call.query("marker") {
                let row = try find(marker, call, rows)
                conditions.append("(created_at, id) < (?, ?)")
                values += [row["created_at"], row["id"]]
            }
            let found = try rows.rows(
                "SELECT \(Self.columns) FROM task WHERE \(conditions.joined(separator: " AND ")) ORDER BY created_at DESC, id DESC LIMIT \(count)",
                values)
            // Lists leave out what may be long.
            let views = found.map { row in
                JSONValue.object(
                    (Self.view(row).members ?? []).filter { !["input", "result", "message"].contains($0.name) })
            }
            var page: [JSONMember] = [
                JSONMember("tasks", .array(views)), JSONMember("schema", "/v2/schemas/tasks"),
                JSONMember("first", .string(call.path(with: [("marker", nil)]))),
            ]
            if found.count == count, let last = found.last?.text("id") {
                page.append(JSONMember("next", .string(call.path(with: [("marker", last)]))))
            }
            return Reply(200, .object(page))
        }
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

    /// Forgets those that are over for long.
    func sweep() throws {
        let now = SQLValue.integer(images.now())
        let isDue = try images.database.read { try $0.row("SELECT 1 FROM task WHERE expires_at < ?", [now]) != nil }
        if isDue { try images.database.write { try $0.run("DELETE FROM task WHERE expires_at < ?", [now]) } }
    }
}
