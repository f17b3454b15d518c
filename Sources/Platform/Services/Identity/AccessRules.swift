import Access
import JSON
import PlatformKit
import SQL

/// What credentials of programs are good for, where their owner does not want them to do all that he may.
struct AccessRules: Sendable {
    let database: Database

    private static let methods: Set<String> = ["DELETE", "GET", "HEAD", "OPTIONS", "PATCH", "POST", "PUT", "COPY"]
    private static let most = 100
    /// Applies to a user's rules, which outlive their credentials, and to their uses. Listings return all of either.
    private static let maxPerUser: Int64 = 10_000

    var routes: [Route] {
        let isOwn: @Sendable (Caller, Call) -> Bool = { $0.user.id == $1["user"] }
        let all = "/v3/users/{user}/access_rules"
        return [
            Route("GET", all, Rule("identity:list_access_rules", or: isOwn)) { call in
                let rows = try database.read {
                    try $0.rows("SELECT * FROM access_rule WHERE user_id = ? ORDER BY id", [.text(call["user"])])
                }
                let links: JSONValue = ["self": .string(call.url()), "next": .null, "previous": .null]
                return Reply(200, ["access_rules": .array(rows.map { Self.view($0, call) }), "links": links])
            },
            Route("GET", "\(all)/{id}", Rule("identity:get_access_rule", or: isOwn)) { call in
                Reply(200, ["access_rule": Self.view(try database.read { try Self.find(call, $0) }, call)])
            },
            Route("DELETE", "\(all)/{id}", Rule("identity:delete_access_rule", or: isOwn)) { call in
                try database.write(for: call, locking: ["user \(call["user"])"]) { rows in
                    _ = try Self.find(call, rows)
                    let isUsed = try rows.row(
                        "SELECT 1 FROM application_credential_rule WHERE rule_id = ?", [.text(call["id"])])
                    guard isUsed == nil else {
                        throw Fault(403, "An application credential has the access rule \(call["id"]).")
                    }
                    try rows.run("DELETE FROM access_rule WHERE id = ?", [.text(call["id"])])
                    return .done
                }
            },
        ]
    }

    private static func find(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row(
            "SELECT * FROM access_rule WHERE id = ? AND user_id = ?", [.text(call["id"]), .text(call["user"])])
        guard let row else { throw Fault.missing("access rule", call["id"]) }
        return row
    }

    private static func view(_ row: SQLRow, _ call: Call) -> JSONValue {
        let id = row.text("id") ?? ""
        let url = "\(call.base)/v3/users/\(row.text("user_id") ?? "")/access_rules/\(id)"
        return view(row).with([JSONMember("links", ["self": .string(url)])])
    }

    private static func view(_ row: SQLRow) -> JSONValue {
        [
            "id": JSONValue(row.text("id")), "service": JSONValue(row.text("service")),
            "method": JSONValue(row.text("method")), "path": JSONValue(row.text("path")),
        ]
    }

    // MARK: Of credentials

    /// Gives a new credential the rules that a client wants: new ones, or some that its owner has.
    static func set(_ json: JSONValue?, of credential: String, _ user: String, _ rows: SQLConnection) throws {
        guard let json, json != .null else { return }
        guard let wanted = json.array, wanted.count <= most else {
            throw Fault.invalid("Invalid input: 'access_rules' is a list of \(most) at most")
        }
        for rule in wanted {
            try rows.run(
                "INSERT OR IGNORE INTO application_credential_rule VALUES (?, ?)",
                [.text(credential), .text(try id(of: rule, user, rows))])
        }
        guard !wanted.isEmpty else { return }
        let counts = try rows.row(
            """
            SELECT count(DISTINCT access_rule.id) AS rules, count(rule_id) AS uses FROM access_rule
            LEFT JOIN application_credential_rule ON rule_id = access_rule.id WHERE user_id = ?
            """, [.text(user)])
        guard ["rules", "uses"].allSatisfy({ counts?.integer($0) ?? 0 <= maxPerUser }) else {
            throw Fault(403, "A user has at most \(maxPerUser) access rules, counting each use. Delete some first.")
        }
    }

    private static func id(of rule: JSONValue, _ user: String, _ rows: SQLConnection) throws -> String {
        if let id = rule[nonEmpty: "id"]?.string {
            let isThere = try rows.row(
                "SELECT 1 FROM access_rule WHERE id = ? AND user_id = ?", [.text(id), .text(user)])
            guard isThere != nil else { throw Fault.missing("access rule", id) }
            return id
        }
        guard let service = rule["service"]?.string, (1...64).contains(service.utf8.count),
            let method = rule["method"]?.string, methods.contains(method), let path = rule["path"]?.string,
            path.hasPrefix("/"), path.utf8.count <= 255
        else {
            throw Fault.invalid("Invalid input: an access rule has a 'service', a 'method' and a 'path' from / on")
        }
        let columns: [SQLValue] = [.text(user), .text(service), .text(method), .text(path)]
        let same = try rows.row(
            "SELECT id FROM access_rule WHERE user_id = ? AND service = ? AND method = ? AND path = ?", columns)
        if let id = same?.text("id") { return id }
        let id = try Resources.makeID()
        try rows.run("INSERT INTO access_rule VALUES (?, ?, ?, ?, ?)", [.text(id)] + columns)
        return id
    }

    private static func all(of credential: String, _ rows: SQLConnection) throws -> [SQLRow] {
        try rows.rows(
            """
            SELECT access_rule.* FROM access_rule JOIN application_credential_rule ON rule_id = access_rule.id
            WHERE credential_id = ? ORDER BY access_rule.id
            """, [.text(credential)])
    }

    /// As a document has them; `nil`: the credential is good for everything.
    static func view(of credential: String, _ rows: SQLConnection) throws -> JSONValue? {
        let rules = try all(of: credential, rows)
        return rules.isEmpty ? nil : .array(rules.map(view))
    }

    /// `nil`: the credential is good for everything.
    static func rules(of credential: String, _ rows: SQLConnection) throws -> [RequestRule]? {
        let rules = try all(of: credential, rows).map { row in
            RequestRule(
                service: row.text("service") ?? "", method: row.text("method") ?? "", path: row.text("path") ?? "")
        }
        return rules.isEmpty ? nil : rules
    }
}
