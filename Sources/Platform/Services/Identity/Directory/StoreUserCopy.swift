import Access
import JSON
import PlatformKit
import SQL

/// The store's users as rows of the default domain, where everything else finds them. No row has a key.
enum StoreUserCopy {
    /// What a row's `directory_id` says: `store VERSION GENERATION CREATED NAME`.
    struct Stamp: Equatable {
        let version, generation, created: UInt64
        let name: String

        init(_ person: StorePerson) {
            (version, generation, created) = (person.version, person.generation, person.created)
            name = person.name
        }

        /// `nil` for any other user's row.
        init?(_ row: SQLRow?) {
            let words = (row?.text("directory_id") ?? "").utf8.split(separator: 32).map {
                String(decoding: $0, as: UTF8.self)
            }
            guard words.count == 5, words[0] == "store", let version = UInt64(words[1]),
                let generation = UInt64(words[2]), let created = UInt64(words[3])
            else { return nil }
            (self.version, self.generation, self.created) = (version, generation, created)
            name = words[4]
        }

        var text: String { "store \(version) \(generation) \(created) \(name)" }
        /// For the column `password`. It is no hash, so it matches nothing, and it changes whenever the key does.
        var password: String { "store \(generation)" }
    }

    enum Change {
        case put(StorePerson)
        /// The store has removed the user.
        case delete(id: String)
        /// The store does not know the user, as after a recovery. The row keeps its roles in case they come back.
        case suspend(id: String, Stamp)
    }

    static let domain = "default"
    /// The condition for these rows.
    static let isCopy = "directory_id IS NOT NULL AND length(id) = \(StorePerson.idLength)"
    /// The condition for the rows of LDAP directories.
    static let isNoCopy = "directory_id IS NOT NULL AND length(id) <> \(StorePerson.idLength)"

    /// The same person as the user `admin`, so it gets a row only by signing in.
    private static let firstUser = "admin:admin"
    /// For so long a user who is missing here may be one whom another node has just added.
    private static let arrivalSeconds: Int64 = 60

    /// Begins with those that take rights away.
    static func changes(toMatch users: StorePeople, _ rows: SQLConnection, now: Int64) throws -> [Change] {
        var missing: [[UInt8]: StorePerson] = [:]
        for person in users.all { missing[Array(person.name.utf8)] = person }
        var (removals, updates): ([Change], [Change]) = ([], [])
        for row in try rows.rows("SELECT id, name, enabled, directory_id, is_removed FROM user WHERE \(isCopy)") {
            guard let stamp = Stamp(row), let id = row.text("id") else { continue }
            let name = Array(stamp.name.utf8)
            if let person = missing[name], person.created == stamp.created {
                missing[name] = nil
                let isSame =
                    stamp == Stamp(person) && row.bool("enabled") == person.isEnabled && row.text("name") == person.name
                if !isSame, person.version >= stamp.version { updates.append(.put(person)) }
            } else if users.hasRemoved(name, created: stamp.created) {
                removals.append(.delete(id: id))
            } else if !row.bool("is_removed"),
                abs(now - Int64(stamp.created / UserFile.ticksPerSecond)) > arrivalSeconds
            {
                removals.append(.suspend(id: id, stamp))
            }
        }
        let new = missing.values.filter { $0.name != firstUser }.sorted {
            ($0.created, $0.name) < ($1.created, $1.name)
        }
        return removals + updates + new.map(Change.put)
    }

    static func apply(_ change: Change, _ rows: SQLConnection, now: Int64) throws {
        let copy = DirectoryCopy(domain: domain)
        switch change {
        case .delete(let id):
            try rows.run("DELETE FROM assignment WHERE actor_kind = 'user' AND actor_id = ?", [.text(id)])
            try rows.run("DELETE FROM user WHERE id = ?", [.text(id)])
        case .suspend(let id, let stamp):
            try copy.apply([.removeUser(record(id, stamp))], rows, now: now)
        case .put(let person):
            let (id, stamp) = (person.id, Stamp(person))
            let stored = Stamp(try rows.row("SELECT directory_id FROM user WHERE id = ?", [.text(id)]))
            // Nodes share the table, and this one's file may be outdated.
            guard stored?.version ?? 0 <= stamp.version else { return }
            var user = record(id, stamp)
            user.isEnabled = person.isEnabled
            try copy.apply([.putUser(user)], rows, now: now)
            guard stored?.generation != stamp.generation else { return }
            try rows.run(
                "UPDATE user SET password = ?, tokens_since = ? WHERE id = ?",
                [.text(stamp.password), .integer(stored == nil ? now : now + 1), .text(id)])
        }
    }

    /// What the API shows of such a row besides its columns.
    static func details(_ row: SQLRow) -> [JSONMember] {
        guard let stamp = Stamp(row), !row.bool("is_removed") else { return [] }
        return [JSONMember("store_user", .string(stamp.name))]
    }

    private static func record(_ id: String, _ stamp: Stamp) -> DirectoryRecord {
        DirectoryRecord(id: id, directoryID: stamp.text, name: stamp.name, description: nil)
    }
}
