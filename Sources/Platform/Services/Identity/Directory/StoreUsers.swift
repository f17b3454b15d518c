import Access
import JSON
import PlatformKit
import SQL
import Synchronization
import Throttling

/// The store's users as a directory: checks their keys against the users file, and keeps their rows up to date.
package final class StoreUsers: Sendable {
    let database: Database
    let now: @Sendable () -> Int64
    let store: UserDirectory?
    private let throttle: SignInThrottle
    /// Held during an update.
    private let lastSync = Mutex<(digest: UInt64, time: Int64)?>(nil)

    private static let changesPerTransaction = 500
    /// The rows can change without the file, by a restore or through another node.
    private static let recheckSeconds: Int64 = 30

    init(_ store: UserDirectory?, database: Database, throttle: SignInThrottle, now: @escaping @Sendable () -> Int64) {
        self.store = store
        self.database = database
        self.throttle = throttle
        self.now = now
    }

    var seconds: UInt64 { UInt64(clamping: now()) }
    var ticks: UInt64 { seconds * UserFile.ticksPerSecond }
    private var file: UserFile? { store?.users(now: seconds) { $0 } }

    // MARK: Signing in

    /// The id and the `password` column of the user in a sign-in request, if this is their key in the store.
    func authenticate(_ user: JSONValue, key: String, from address: String?) throws -> (id: String, password: String)? {
        guard let name = try name(of: user), let person = try person(named: name, key: key, from: address) else {
            return nil
        }
        let (id, stamp) = (person.id, StoreUserCopy.Stamp(person))
        let row = try database.read { try $0.row("SELECT directory_id, enabled FROM user WHERE id = ?", [.text(id)]) }
        if StoreUserCopy.Stamp(row) != stamp || row?.bool("enabled") != true { try write([.put(person)]) }
        return (id, stamp.password)
    }

    /// Wrong keys count together with those at the store's own doors.
    func person(named name: String, key: String, from address: String?) throws -> StorePerson? {
        let (name, key) = (Array(name.utf8), Array(key.utf8))
        guard let file, let person = StorePeople(file)[name] else { return nil }
        return try throttle.attempt(user: name, password: key, from: address) { () -> StorePerson? in
            file.authenticate(qualifiedName: name, key: key) != nil && person.isEnabled ? person : nil
        }
    }

    private func name(of user: JSONValue) throws -> String? {
        if let id = user[nonEmpty: "id"]?.string { return try database.read { try Self.name(ofID: id, $0) } }
        guard let name = user["name"]?.string, name.utf8.contains(UInt8(ascii: ":")) else { return nil }
        return try database.read { try Authentication.domain(user["domain"], $0) } == StoreUserCopy.domain ? name : nil
    }

    /// The name in the store; `nil` for any other user.
    static func name(ofID id: String, _ rows: SQLConnection) throws -> String? {
        guard id.utf8.count == StorePerson.idLength else { return nil }
        return StoreUserCopy.Stamp(try rows.row("SELECT directory_id FROM user WHERE id = ?", [.text(id)]))?.name
    }

    /// Whether the store's user of this name has a role in an enabled project.
    package func hasProjects(_ name: String) throws -> Bool {
        guard let file, let person = StorePeople(file)[Array(name.utf8)] else { return false }
        let own = Assignments.reachable(.project, by: person.id, now: now())
        return try database.read {
            try $0.row("SELECT 1 FROM project WHERE is_domain = 0 AND enabled = 1 AND \(own.sql) LIMIT 1", own.values)
        } != nil
    }

    // MARK: Updating the rows

    /// Does nothing unless a user has changed, or a recheck is due. Blocks.
    package func sync() throws {
        try lastSync.withLock { last in
            guard let file else { return }
            let (digest, time) = (StorePeople(file).digest, now())
            if let last, last.digest == digest, abs(time - last.time) < Self.recheckSeconds { return }
            // A new installation has no domain yet.
            guard try database.read({ try $0.row("SELECT 1 FROM project WHERE id = 'default'") }) != nil else { return }
            try write(try database.read { try StoreUserCopy.changes(toMatch: StorePeople(file), $0, now: time) })
            for name in UserLocks.pending(in: file) { try lockOut(name) }
            last = (digest, time)
        }
    }

    /// Refuses a name for a local user if the store has it.
    func expectFree(_ name: String, forUser id: String) throws {
        guard file?[Array(name.utf8)] != nil,
            try database.read({ try $0.row("SELECT 1 FROM user WHERE id = ? AND name = ?", [.text(id), .text(name)]) })
                == nil
        else { return }
        throw Fault(409, "The store has a user named \(name). Choose another name.")
    }

    /// The names that stand for a user of the store and for a local one.
    private func namesakes() throws -> [String] {
        let local = try database.read {
            try $0.rows("SELECT name FROM user WHERE name LIKE '%:%' AND NOT (\(StoreUserCopy.isCopy))")
        }
        let file = file
        return local.compactMap { $0.text("name") }.filter { file?[Array($0.utf8)] != nil }.sorted()
    }

    private func write(_ changes: [StoreUserCopy.Change]) throws {
        for start in stride(from: 0, to: changes.count, by: Self.changesPerTransaction) {
            try database.write { rows in
                for change in changes[start...].prefix(Self.changesPerTransaction) {
                    try StoreUserCopy.apply(change, rows, now: now())
                }
            }
        }
    }

    /// Carries out a `ringfort user disable` that has found this service stopped.
    private func lockOut(_ name: String) throws {
        let isDone = try database.write { rows -> Bool in
            let found = try rows.rows(
                "SELECT id, domain_id, directory_id FROM user WHERE id = ? OR name = ?", [.text(name), .text(name)])
            let chosen =
                found.first { $0.text("id") == name } ?? found.first { $0.text("domain_id") == StoreUserCopy.domain }
            guard let user = chosen ?? (found.count == 1 ? found.first : nil), user.text("directory_id") == nil else {
                return false
            }
            let loss = Administrators.Loss(user: user.text("id"))
            guard try !Administrators(rows, now: now()).areLockedOut(by: loss) else { return false }
            try rows.run(
                "UPDATE user SET enabled = 0, tokens_since = ? WHERE id = ?", [.integer(now() + 1), user["id"]])
            return true
        }
        guard isDone, let store else { return }
        let ticks = ticks
        try store.edit { users throws(UserFile.Failure) in
            try UserLocks.setPending(false, of: name, in: &users, now: ticks)
        }
    }

    var healthCheck: HealthCheck {
        HealthCheck("store-users") { [self] outcome in
            try sync()
            let names = file.map { UserLocks.pending(in: $0) } ?? []
            let shared = try namesakes()
            if !shared.isEmpty {
                outcome.findings.append(
                    .problem(
                        "user-name-ambiguous",
                        "The store and the identity service have different users of one name: \(Finding.list(shared)).",
                        fix:
                            "Check whose roles are whose, and rename the identity service's: `openstack user set --name NEW ID`."
                    ))
            }
            guard !names.isEmpty else { return }
            outcome.findings += [
                Finding.problem(
                    "user-not-disabled",
                    "These users were to be disabled, but are unknown, ambiguous, a directory's or the last "
                        + "administrator: \(Finding.list(names)).",
                    fix:
                        "Add another administrator; or disable the right user by id or in the directory, and withdraw "
                        + "this with `ringfort user enable`."
                )
            ]
        }
    }
}
