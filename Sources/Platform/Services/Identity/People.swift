import JSON
import PlatformKit
import SQL
import Throttling

/// Users, their passwords, and the groups that they are in.
struct People: Sendable {
    private let database: Database
    private let passwords: Passwords
    private let now: @Sendable () -> Int64
    private let users: Resources
    private let groups: Resources

    init(_ passwords: Passwords, makers: CredentialMakers) {
        let (database, now) = (passwords.database, passwords.now)
        self.database = database
        self.passwords = passwords
        self.now = now
        var users = Resources(kind: .user, database: database)
        users.prepare = { user in
            guard let password = user["password"] else { return [:] }
            guard password != .null else { return ["password": .null] }
            if let text = password.string,
                let refusal = try database.read({ try PasswordRules($0) }).refusal(of: text)
            {
                throw refusal
            }
            return ["password": .text(try Self.hash(password, passwords.hashes)), "password_set": .integer(now()), "is_own": 0]
        }
        users.amend = { columns, call, rows in
            if let options = call.body["user"]?["options"] {
                let present = try rows.row("SELECT options FROM user WHERE id = ?", [.text(call["id"])])
                columns["options"] = .text(
                    try (present.map { UserOptions($0) } ?? UserOptions()).changed(by: options).text)
            }
            if columns["id"] == nil, columns["password"] != nil,
                let present = try rows.row("SELECT id, password FROM user WHERE id = ?", [.text(call["id"])])
            {
                try Passwords.remember(present, now: now(), rows)
            }
            if columns["password"] != nil || columns["enabled"] == 1 {
                try rows.run("DELETE FROM failure WHERE user_id = ?", [.text(call["id"])])
            }
            // Whoever gets another password, or is locked out, loses his tokens.
            guard columns["id"] == nil, columns["password"] != nil || columns["enabled"] == 0 else { return }
            columns["tokens_since"] = .integer(now() + 1)
        }
        users.filters = { name, value in
            name == "password_expires_at" && !value.isEmpty ? try Passwords.filter(expiry: value) : nil
        }
        users.follow = { id, user, call, rows in
            if user["password"] != nil { try makers.addMaker(ofPassword: id, call.caller?.credential, rows) }
            if let links = user["federated"] { try FederatedLinks.set(links, of: id, rows) }
        }
        users.details = { row in
            let expiry = Passwords.expiry(row, days: row.text("days").flatMap { Int($0) } ?? 0)
            return [
                JSONMember("password_expires_at", Passwords.text(expiry: expiry)),
                JSONMember("options", UserOptions(row).json),
            ] + StoreUserCopy.details(row)
        }
        users.release = { id, _, rows in
            try rows.run("DELETE FROM assignment WHERE actor_kind = 'user' AND actor_id = ?", [.text(id)])
        }
        self.users = users
        var groups = Resources(kind: .group, database: database)
        groups.release = { id, _, rows in
            try rows.run("DELETE FROM assignment WHERE actor_kind = 'group' AND actor_id = ?", [.text(id)])
            try Delegations.removeUseless(ofMembersOf: id, rows, now: now())
        }
        self.groups = groups
    }

    private static func hash(_ password: JSONValue, _ hashes: PasswordHashes) throws -> String {
        guard let text = password.string, !text.isEmpty, text.utf8.count <= Password.longest else {
            throw Fault.invalid("A password is a text of 1 to \(Password.longest) bytes.")
        }
        return try hashes.make(text)
    }

    var routes: [Route] {
        let isSelf: @Sendable (Caller, Call) -> Bool = { $0.user.id == $1["id"] }
        let member = "/v3/groups/{id}/users/{user}"
        return [
            Route("GET", "/v3/users", Rule("identity:list_users")) { call in
                guard let (condition, values) = FederatedLinks.condition(call) else { return try users.list(call) }
                return try users.list(call, where: condition, values)
            },
            Route("POST", "/v3/users", Rule("identity:create_user"), users.create),
            Route("GET", "/v3/users/{id}", Rule("identity:get_user", or: isSelf)) { call in
                try database.read { rows in
                    let user = users.view(try users.find(call["id"], rows), call)
                    let links = JSONMember("federated", try FederatedLinks.view(of: call["id"], rows))
                    return Reply(200, ["user": user.with([links])])
                }
            },
            Route("PATCH", "/v3/users/{id}", Rule("identity:update_user"), users.update),
            Route("DELETE", "/v3/users/{id}", Rule("identity:delete_user"), users.delete),
            // Whoever knows the old password needs no token.
            Route("POST", "/v3/users/{id}/password", .open, changePassword),
            Route("GET", "/v3/users/{id}/groups", Rule("identity:list_groups_for_user", or: isSelf)) { call in
                _ = try database.read { try users.find(call["id"], $0) }
                return try groups.list(
                    call,
                    where: """
                        id IN (SELECT group_id FROM membership WHERE user_id = ?
                            UNION SELECT group_id FROM expiring_membership WHERE user_id = ? AND until > ?)
                        """, [.text(call["id"]), .text(call["id"]), .integer(now())])
            },
            Route("GET", "/v3/users/{id}/projects", Rule("identity:list_user_projects", or: isSelf), projects),
            Route("GET", "/v3/groups", Rule("identity:list_groups"), groups.list),
            Route("POST", "/v3/groups", Rule("identity:create_group"), groups.create),
            Route("GET", "/v3/groups/{id}", Rule("identity:get_group"), groups.show),
            Route("PATCH", "/v3/groups/{id}", Rule("identity:update_group"), groups.update),
            Route("DELETE", "/v3/groups/{id}", Rule("identity:delete_group"), groups.delete),
            Route("GET", "/v3/groups/{id}/users", Rule("identity:list_users_in_group")) { call in
                _ = try database.read { try groups.find(call["id"], $0) }
                return try users.list(
                    call,
                    where: """
                        id IN (SELECT user_id FROM membership WHERE group_id = ?
                            UNION SELECT user_id FROM expiring_membership WHERE group_id = ? AND until > ?)
                        """, [.text(call["id"]), .text(call["id"]), .integer(now())])
            },
            Route("PUT", member, Rule("identity:add_user_to_group"), join),
            Route("HEAD", member, Rule("identity:check_user_in_group"), isMember),
            Route("DELETE", member, Rule("identity:remove_user_from_group"), leave),
        ]
    }

    private func changePassword(_ call: Call) throws -> Reply {
        let user = try call.object("user")
        guard let old = user["original_password"]?.string, let new = user["password"] else {
            throw Fault.invalid("Invalid input: 'original_password' and 'password' are required")
        }
        let known = try database.read {
            try $0.row(
                """
                SELECT \(Passwords.columns), user.name FROM user JOIN project ON project.id = user.domain_id
                WHERE user.id = ? AND user.enabled = 1 AND project.enabled = 1
                """, [.text(call["id"])])
        }
        let isRight: Bool
        do {
            isRight = try passwords.isRight(old, of: known, named: [call["id"]], from: call.address)
        } catch let refusal as SignInThrottle.Refusal {
            return Reply(refusal)
        }
        guard isRight, let known else {
            call.tell(IdentityEvents(now: now).authentication("failure", of: known?.text("id"), call, .unauthorized))
            throw Fault.unauthorized
        }
        call.noteUser(Caller.Named(id: call["id"], name: try known.value("name")))
        let hash = try Self.hash(new, passwords.hashes)
        try passwords.expectNew(new.string ?? "", known)
        return try database.write(for: call, locking: ["user \(call["id"])"]) { rows in
            guard let present = try passwords.hashes.user(call["id"], stillWith: known.text("password"), rows) else {
                throw Fault.unauthorized
            }
            try rows.run(
                "UPDATE user SET password = ?1, tokens_since = ?2 + 1, password_set = ?2, is_own = 1 WHERE id = ?3",
                [.text(hash), .integer(now()), .text(call["id"])])
            try Passwords.remember(present, now: now(), rows)
            return .done
        }
    }

    private func projects(_ call: Call) throws -> Reply {
        _ = try database.read { try users.find(call["id"], $0) }
        let own = Assignments.reachable(.project, by: call["id"], now: now())
        return try Resources(kind: .project, database: database).list(call, where: own.sql, own.values)
    }

    // MARK: Members

    private func join(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            _ = try groups.find(call["id"], rows)
            _ = try users.find(call["user"], rows)
            try Delegations.removeUseless(of: call["user"], rows, now: now())
            try rows.run("INSERT OR IGNORE INTO membership VALUES (?, ?)", [.text(call["user"]), .text(call["id"])])
            return .done
        }
    }

    private func isMember(_ call: Call) throws -> Reply {
        let row = try database.read {
            try $0.row(
                "SELECT 1 FROM membership WHERE user_id = ? AND group_id = ?", [.text(call["user"]), .text(call["id"])])
        }
        guard row != nil else { throw Fault.missing("user in group", call["user"]) }
        return .done
    }

    private func leave(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            let removed = try rows.run(
                "DELETE FROM membership WHERE user_id = ? AND group_id = ?", [.text(call["user"]), .text(call["id"])])
            guard removed > 0 else { throw Fault.missing("user in group", call["user"]) }
            try Delegations.removeUseless(of: call["user"], rows, now: now())
            return .done
        }
    }
}
