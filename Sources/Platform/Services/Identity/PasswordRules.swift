import JSON
import Patterns
import PlatformKit
import SQL
import Throttling

/// What operators want of passwords, and of those who try them. Nothing, unless they say so.
package struct PasswordRules: Equatable, Sendable {
    /// Wrong passwords in a row after which a user is locked out for a while; 0: never.
    package var mostFailures = 0
    /// Seconds of that.
    package var lockSeconds = 1800
    /// Days after which a password has to be changed; 0: never.
    package var days = 0
    /// So many of his last passwords a user can't have again.
    package var remembered = 0
    /// A regular expression that a new password matches as a whole; empty: any will do.
    package var pattern = ""
    /// Whether a password that somebody else has set has to be changed first.
    package var mustBeOwn = false

    /// Comparing with one costs as much as signing in.
    package static let mostRemembered = 24
    private static let longestMatched = 128

    package init() {}

    init(_ rows: SQLConnection) throws {
        for row in try rows.rows("SELECT name, value FROM password_rule") {
            let (text, number) = (row.text("value") ?? "", row.text("value").flatMap { Int($0) } ?? 0)
            switch row.text("name") {
            case "most_failures": mostFailures = number
            case "lock_seconds": lockSeconds = number
            case "days": days = number
            case "remembered": remembered = number
            case "pattern": pattern = text
            case "must_be_own": mustBeOwn = number != 0
            default: break
            }
        }
    }

    func store(_ rows: SQLConnection) throws {
        let values = [
            "most_failures": "\(mostFailures)", "lock_seconds": "\(lockSeconds)", "days": "\(days)",
            "remembered": "\(remembered)", "pattern": pattern, "must_be_own": mustBeOwn ? "1" : "0",
        ]
        for (name, value) in values {
            try rows.run("INSERT OR REPLACE INTO password_rule VALUES (?, ?)", [.text(name), .text(value)])
        }
    }

    /// Throws, with the reason, unless `pattern` is a regular expression that can be used for passwords.
    package static func check(pattern: String) throws { _ = try RegularExpression(pattern) }

    /// Why a password can't be set; `nil` when it can.
    func refusal(of password: String) throws -> Fault? {
        guard !pattern.isEmpty else { return nil }
        let expression = try RegularExpression(pattern)
        guard password.utf8.count <= Self.longestMatched, (try? expression.matchesWhole(password)) == true else {
            return .invalid(
                "The password does not meet the requirements: it has to match \(pattern), with \(Self.longestMatched) bytes at most"
            )
        }
        return nil
    }

    /// Has `ringfort` look at the rules of a database, or change them.
    ///
    /// - Parameter path: of the database of a service, which may be running.
    package static func use(path: String, change: (inout PasswordRules) -> Void) throws -> PasswordRules {
        let database = try Database(path: path, migrations: Schema.migrations)
        return try database.write { rows in
            let before = try PasswordRules(rows)
            var rules = before
            change(&rules)
            if rules != before { try rules.store(rows) }
            return rules
        }
    }
}

/// Passwords that people give to prove who they are.
struct Passwords: Sendable {
    let database: Database
    let credentials: Credentials
    let hashes: PasswordHashes
    let throttle: SignInThrottle
    let now: @Sendable () -> Int64

    /// Of the table of users: what the questions here are about.
    static let columns = "user.id, user.password, user.password_set, user.is_own, user.options"

    /// Whether a password is that of a user who is not locked out. Wrong ones are counted.
    ///
    /// - Parameter user: a row with `columns`; `nil` when there is no such user.
    func isRight(_ password: String, of user: SQLRow?) throws -> Bool {
        let isRight = hashes.isRight(password, for: user?.text("password"))
        guard let user, let id = user.text("id"), user.text("password") != nil else { return false }
        let rules = try database.read { try PasswordRules($0) }
        guard rules.mostFailures > 0, !UserOptions(user).isWanted("ignore_lockout_failure_attempts") else {
            return isRight
        }
        return try admit(id, "password", isRight, most: rules.mostFailures, seconds: rules.lockSeconds)
    }

    /// The same for a code that a device shows. There are so few codes that trying them all has a limit, whatever operators want.
    func isRight(code: String, of user: SQLRow?) throws -> Bool {
        guard let id = user?.text("id") else { return false }
        let secrets = try database.read {
            try $0.rows(
                "SELECT * FROM credential WHERE user_id = ? AND type = 'totp' ORDER BY id LIMIT \(Self.mostDevices)",
                [.text(id)])
        }
        let isRight = secrets.compactMap { try? credentials.open($0) }.contains { secret in
            OneTimePassword.isRight(code, secret: secret, now: now())
        }
        return try admit(id, "code", isRight, most: Self.mostWrongCodes, seconds: Self.codeLock)
    }

    private static let mostDevices = 10
    private static let (mostWrongCodes, codeLock) = (10, 300)

    /// Counts a wrong try, and forgets those before a right one. False for who is locked out: he costs nothing more, and learns nothing.
    ///
    /// - Parameter kind: each is counted by itself. Else who knows the password could try codes for good.
    private func admit(_ user: String, _ kind: String, _ isRight: Bool, most: Int, seconds: Int) throws -> Bool {
        let (now, place): (Int64, [SQLValue]) = (now(), [.text(user), .text(kind)])
        return try database.write(locking: ["user \(user)"]) { rows in
            let known = try rows.row("SELECT count, last FROM failure WHERE user_id = ? AND kind = ?", place)
            let isOver = known.map { now - ($0.integer("last") ?? 0) >= Int64(seconds) } ?? true
            let count = isOver ? 0 : known?.integer("count") ?? 0
            guard count < Int64(most) else { return false }
            if !isRight {
                try rows.run(
                    "INSERT OR REPLACE INTO failure VALUES (?, ?, ?, ?)", place + [.integer(count + 1), .integer(now)])
            } else if known != nil {
                try rows.run("DELETE FROM failure WHERE user_id = ? AND kind = ?", place)
            }
            return isRight
        }
    }

    /// Throws where a right password has to be changed before anything else.
    func expectCurrent(_ user: SQLRow) throws {
        let rules = try database.read { try PasswordRules($0) }
        let options = UserOptions(user)
        let isUnused =
            rules.mustBeOwn && !user.bool("is_own") && !options.isWanted("ignore_change_password_upon_first_use")
        let isOld = Self.expiry(user, days: rules.days).map { $0 <= now() } ?? false
        guard isUnused || isOld else { return }
        throw Fault(401, "The password is expired and needs to be changed for user: \(user.text("id") ?? "").")
    }

    /// When the password of a user ends, in seconds since 1970.
    static func expiry(_ user: SQLRow, days: Int) -> Int64? {
        guard days > 0, let since = user.integer("password_set"), !UserOptions(user).isWanted("ignore_password_expiry")
        else {
            return nil
        }
        return since + Int64(days) * 86_400
    }

    static func expiry(of user: String, _ rows: SQLConnection) throws -> Int64? {
        let row = try rows.row("SELECT password_set, options FROM user WHERE id = ?", [.text(user)])
        return try row.flatMap { expiry($0, days: try PasswordRules(rows).days) }
    }

    /// `lt:2026-12-24T10:00:00Z`: those whose password has to be changed before that.
    static func filter(expiry text: String) throws(Fault) -> (sql: String, [SQLValue]) {
        let signs = ["lt": "<", "lte": "<=", "gt": ">", "gte": ">=", "eq": "=", "neq": "<>"]
        let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
        let sign = parts.count == 2 ? signs[parts[0]] : nil
        guard let seconds = Moment.seconds(sign == nil ? text : parts[1]) else {
            throw .invalid("password_expires_at is a time such as lt:2026-12-24T10:00:00Z")
        }
        let days = "(SELECT CAST(value AS INTEGER) FROM password_rule WHERE name = 'days')"
        return ("\(days) > 0 AND password_set + 86400 * \(days) \(sign ?? "=") ?", [.integer(seconds)])
    }

    /// As the API has it, which is without a zone here.
    static func text(expiry: Int64?) -> JSONValue {
        JSONValue(expiry.map { String(Moment.text($0, hasFraction: true).dropLast()) })
    }

    /// What a user's own new password has to be. Takes a while where many are remembered.
    func expectNew(_ password: String, _ user: SQLRow) throws {
        guard !UserOptions(user).isWanted("lock_password") else { throw Fault(403, "The password can't be changed.") }
        let id = SQLValue.text(user.text("id") ?? "")
        let (rules, old) = try database.read { rows in
            let rules = try PasswordRules(rows)
            let last = try rows.rows(
                "SELECT password FROM old_password WHERE user_id = ? ORDER BY since DESC LIMIT ?",
                [id, .integer(Int64(max(0, rules.remembered - 1)))])
            return (rules, last.compactMap { $0.text("password") })
        }
        if let refusal = try rules.refusal(of: password) { throw refusal }
        guard rules.remembered > 0 else { return }
        let used = [user.text("password") ?? ""] + old
        guard !used.contains(where: { hashes.isRight(password, for: $0) }) else {
            throw Fault.invalid("The new password can't be one of the last \(rules.remembered).")
        }
    }

    /// Keeps a password that is about to be replaced, for as long as any rule may ask for it.
    static func remember(_ user: SQLRow, now: Int64, _ rows: SQLConnection) throws {
        guard let id = user.text("id"), let password = user.text("password") else { return }
        let last = try rows.row("SELECT max(since) AS last FROM old_password WHERE user_id = ?", [.text(id)])
        // Two of the same second keep their order.
        let since = max(now, (last?.integer("last") ?? 0) + 1)
        try rows.run("INSERT INTO old_password VALUES (?, ?, ?)", [.text(id), .text(password), .integer(since)])
        try rows.run(
            """
            DELETE FROM old_password WHERE user_id = ?1 AND since NOT IN (
                SELECT since FROM old_password WHERE user_id = ?1 ORDER BY since DESC LIMIT ?2)
            """, [.text(id), .integer(Int64(PasswordRules.mostRemembered))])
    }
}

/// What is special about a user, as administrators say.
struct UserOptions {
    private static let flags: Set<String> = [
        "ignore_change_password_upon_first_use", "ignore_password_expiry", "ignore_lockout_failure_attempts",
        "ignore_user_inactivity", "lock_password", "multi_factor_auth_enabled",
    ]
    private static let rules = "multi_factor_auth_rules"

    let json: JSONValue

    init() { json = [:] }

    init(_ row: SQLRow) { json = (try? JSONValue(parsing: (row.text("options") ?? "").utf8)) ?? [:] }

    func isWanted(_ name: String) -> Bool { json[name]?.bool ?? false }

    /// The ways to sign in of which one is enough, each a list of methods; empty: any method is.
    var factors: [[String]] {
        guard isWanted("multi_factor_auth_enabled") else { return [] }
        return (json[Self.rules]?.array ?? []).map { ($0.array ?? []).compactMap(\.string) }.filter { !$0.isEmpty }
    }

    /// These options with others; null takes one away.
    func changed(by others: JSONValue) throws(Fault) -> JSONValue {
        guard let members = others.members else { throw .invalid("Invalid input: 'options' is an object") }
        for member in members where member.value != .null {
            let isList = member.value.array?.allSatisfy { $0.array?.allSatisfy { $0.string != nil } ?? false } ?? false
            guard Self.flags.contains(member.name) && member.value.bool != nil || member.name == Self.rules && isList
            else {
                throw .invalid("Invalid input: there is no option '\(member.name)' with such a value")
            }
        }
        return .object((json.with(members).members ?? []).filter { $0.value != .null })
    }
}
