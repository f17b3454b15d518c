import JSON
import PlatformKit
import SQL

/// Projects that an image is shared with, and whether they want it.
struct ImageMembers: Sendable {
    let images: ImageStore

    private static let most: Int64 = 128

    var routes: [Route] {
        let all = "/v2/images/{id}/members"
        let one = "\(all)/{member}"
        return [
            Route("GET", all, .anybody("get_members"), list),
            Route("POST", all, .member("add_member"), add),
            Route("GET", one, .anybody("get_member")) { call in
                Reply(200, Self.view(try images.database.read { try find(call, $0).member }))
            },
            Route("PUT", one, .member("modify_member"), answer),
            Route("DELETE", one, .member("delete_member"), remove),
        ]
    }

    private static func view(_ row: SQLRow) -> JSONValue {
        [
            "image_id": JSONValue(row.text("image_id")), "member_id": JSONValue(row.text("member_id")),
            "status": JSONValue(row.text("status")), "created_at": .string(Moment.text(row.integer("created_at") ?? 0)),
            "updated_at": .string(Moment.text(row.integer("updated_at") ?? 0)), "schema": "/v2/schemas/member",
        ]
    }

    private static func expectShared(_ image: Image) throws(Fault) {
        guard image.visibility == "shared" else { throw Fault(403, "Only shared images have members.") }
    }

    /// A member sees himself, and whoever the image belongs to sees all.
    private func find(_ call: Call, _ rows: SQLConnection) throws -> (image: Image, member: SQLRow) {
        let image = try images.find(call, .see, rows)
        let row = try rows.row(
            "SELECT * FROM member WHERE image_id = ? AND member_id = ?", [.text(image.id), .text(call["member"])])
        guard let row, image.isOwned(by: call.caller) || call.caller?.project?.id == call["member"] else {
            throw Fault(404, "\(call["member"]) not found in the member list of the image \(image.id).")
        }
        return (image, row)
    }

    private func list(_ call: Call) throws -> Reply {
        let members = try images.database.read { rows in
            let image = try images.find(call, .see, rows)
            try Self.expectShared(image)
            let all = try rows.rows("SELECT * FROM member WHERE image_id = ? ORDER BY member_id", [.text(image.id)])
            return image.isOwned(by: call.caller)
                ? all : all.filter { $0.text("member_id") == call.caller?.project?.id }
        }
        return Reply(200, ["members": .array(members.map(Self.view)), "schema": "/v2/schemas/members"])
    }

    private func add(_ call: Call) throws -> Reply {
        guard let member = call.body["member"]?.string, (1...255).contains(member.unicodeScalars.count) else {
            throw Fault.invalid("'member' is the id of a project.")
        }
        return try images.database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            let image = try images.find(call, .change, rows)
            try Self.expectShared(image)
            let count = try rows.row("SELECT count(*) AS n FROM member WHERE image_id = ?", [.text(image.id)])
            guard count?.integer("n") ?? 0 < Self.most else {
                throw Fault(413, "An image has \(Self.most) members at most.")
            }
            do throws(SQLFailure) {
                try rows.run(
                    "INSERT INTO member VALUES (?, ?, 'pending', ?, ?)",
                    [.text(image.id), .text(member), .integer(images.now()), .integer(images.now())])
            } catch {
                guard error.kind == .unique else { throw error }
                throw Fault.conflict("\(member) is already associated with the image \(image.id).")
            }
            let row = try rows.row(
                "SELECT * FROM member WHERE image_id = ? AND member_id = ?", [.text(image.id), .text(member)])
            return Reply(200, row.map(Self.view))
        }
    }

    private func answer(_ call: Call) throws -> Reply {
        guard let status = call.body["status"]?.string, ["pending", "accepted", "rejected"].contains(status) else {
            throw Fault.invalid("status is pending, accepted or rejected.")
        }
        return try images.database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            try Self.expectShared(try find(call, rows).image)
            guard let caller = call.caller, caller.isAdmin || caller.project?.id == call["member"] else {
                throw Fault(403, "Only the member itself can accept or reject the image.")
            }
            try rows.run(
                "UPDATE member SET status = ?, updated_at = ? WHERE image_id = ? AND member_id = ?",
                [.text(status), .integer(images.now()), .text(call["id"]), .text(call["member"])])
            return Reply(200, Self.view(try find(call, rows).member))
        }
    }

    private func remove(_ call: Call) throws -> Reply {
        try images.database.write(for: call, locking: [Image.lock(call["id"])]) { rows in
            let image = try images.find(call, .change, rows)
            try Self.expectShared(image)
            let removed = try rows.run(
                "DELETE FROM member WHERE image_id = ? AND member_id = ?", [.text(image.id), .text(call["member"])])
            guard removed == 1 else { throw Fault(404, "\(call["member"]) is not a member of the image \(image.id).") }
            return .done
        }
    }
}
