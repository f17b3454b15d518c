import JSON
import PlatformKit
import SQL

/// Words that projects are found by.
struct ProjectTags: Sendable {
    let database: Database

    private static let most = 80
    private static let longest = 255

    var routes: [Route] {
        let all = "/v3/projects/{id}/tags"
        return [
            Route("GET", all, Rule("identity:list_project_tags") { $0.project?.id == $1["id"] || $0.mayRead }, list),
            Route("PUT", all, Rule("identity:update_project_tags")) { call in
                try database.write(for: call) { rows in
                    try expectChangeable(call, rows)
                    try Self.store(call["id"], call.body, rows)
                    return .done
                }
                return try list(call)
            },
            Route("DELETE", all, Rule("identity:delete_project_tags")) { call in
                try database.write(for: call) { rows in
                    try expectChangeable(call, rows)
                    try rows.run("DELETE FROM project_tag WHERE project_id = ?", [.text(call["id"])])
                    return .done
                }
            },
            Route("GET", "\(all)/{tag}", Rule("identity:get_project_tag") { $0.project?.id == $1["id"] || $0.mayRead })
            {
                call in
                let tags = try database.read { try Self.tags(of: call["id"], $0) }
                guard tags.contains(call["tag"]) else { throw Fault.missing("project tag", call["tag"]) }
                return .done
            },
            Route("PUT", "\(all)/{tag}", Rule("identity:create_project_tag")) { call in
                try database.write(for: call) { rows in
                    try expectChangeable(call, rows)
                    let tags = try Self.tags(of: call["id"], rows) + [call["tag"]]
                    try Self.store(call["id"], ["tags": .array(tags.map { .string($0) })], rows)
                    let location = "\(call.base)/v3/projects/\(call["id"])/tags/\(call["tag"])"
                    return Reply(201, headers: [("Location", location)])
                }
            },
            Route("DELETE", "\(all)/{tag}", Rule("identity:delete_project_tag")) { call in
                try database.write(for: call) { rows in
                    try expectChangeable(call, rows)
                    let removed = try rows.run(
                        "DELETE FROM project_tag WHERE project_id = ? AND tag = ?",
                        [.text(call["id"]), .text(call["tag"])])
                    guard removed > 0 else { throw Fault.missing("project tag", call["tag"]) }
                    return .done
                }
            },
        ]
    }

    private func project(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row("SELECT name, immutable FROM project WHERE id = ?", [.text(call["id"])])
        guard let row else { throw Fault.missing("project", call["id"]) }
        return row
    }

    private func expectChangeable(_ call: Call, _ rows: SQLConnection) throws {
        try ImmutableOption.expectNone(try project(call, rows), [:])
    }

    private func list(_ call: Call) throws -> Reply {
        let tags = try database.read { rows in
            _ = try project(call, rows)
            return try Self.tags(of: call["id"], rows)
        }
        return Reply(
            200,
            [
                "tags": .array(tags.map { .string($0) }),
                "links": [
                    "self": .string("\(call.base)/v3/projects/\(call["id"])/tags"), "next": .null, "previous": .null,
                ],
            ])
    }

    private static func tags(of project: String, _ rows: SQLConnection) throws -> [String] {
        try rows.rows("SELECT tag FROM project_tag WHERE project_id = ? ORDER BY tag", [.text(project)]).compactMap {
            $0.text("tag")
        }
    }

    /// Replaces the tags of a project by those of an object, if it has any.
    static func store(_ project: String, _ object: JSONValue, _ rows: SQLConnection) throws {
        guard let json = object["tags"] else { return }
        let tags = Set((json.array ?? []).compactMap(\.string))
        let isValid = tags.allSatisfy { tag in
            (1...longest).contains(tag.unicodeScalars.count)
                && !tag.contains { $0 == "/" || $0 == "," || $0.isNewline }
        }
        guard let array = json.array, array.count <= most, array.allSatisfy({ $0.string != nil }), isValid else {
            throw Fault.invalid(
                "tags is a list of \(most) texts at most, each of 1 to \(longest) characters without slash and comma.")
        }
        try rows.run("DELETE FROM project_tag WHERE project_id = ?", [.text(project)])
        for tag in tags { try rows.run("INSERT INTO project_tag VALUES (?, ?)", [.text(project), .text(tag)]) }
    }

    /// `tags=a,b`: all of them; `tags-any`: one of them; `not-` in front: those that are left.
    static func filter(_ name: String, _ value: String) -> (sql: String, [SQLValue])? {
        let tags = Set(value.split(separator: ",").map(String.init))
        let conditions = [
            "tags": "= \(tags.count)", "tags-any": "> 0", "not-tags": "< \(tags.count)", "not-tags-any": "= 0",
        ]
        guard let condition = conditions[name], !tags.isEmpty else { return nil }
        let places = tags.map { _ in "?" }.joined(separator: ", ")
        let count = "SELECT count(*) FROM project_tag WHERE project_id = project.id AND tag IN (\(places))"
        return ("(\(count)) \(condition)", tags.map { .text($0) })
    }

    /// As documents of projects have them.
    static func member(_ row: SQLRow) -> JSONMember {
        let tags = (row.text("tags") ?? "").split(separator: "\n").sorted()
        return JSONMember("tags", .array(tags.map { .string(String($0)) }))
    }
}
