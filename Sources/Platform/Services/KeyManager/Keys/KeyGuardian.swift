import Daemon
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Finds the data that keys still encrypt. Calls block, and throw during an outage.
package struct KeyUsers: Sendable {
    /// Those of these keys that a volume, a snapshot or a backup needs.
    package typealias Volumes = @Sendable (_ keys: Set<String>) throws -> Set<String>
    /// The keys that a project's locked objects need; `nil` if that cannot be established.
    package typealias LockedObjects = @Sendable (_ project: String, _ goesOn: () -> Bool) throws -> Set<String>?

    let volumes: Volumes
    let lockedObjects: LockedObjects

    package init(volumes: @escaping Volumes, lockedObjects: @escaping LockedObjects) {
        self.volumes = volumes
        self.lockedObjects = lockedObjects
    }
}

/// Destroys keys after their waiting period. One that may still be needed waits for an administrator instead.
final class KeyGuardian: Sendable {
    /// Why this node has not destroyed a key.
    private struct Hold {
        let key: Secret
        let reason: String
        let recheckAt: UInt64
    }

    private let context: Context
    private let users: KeyUsers
    /// At most one for each key that is due.
    private let holds = Mutex<[Secret.ID: Hold]>([:])

    /// At most one for each key of objects that is pending deletion. Its reason is empty if nothing needs the key.
    private let warnings = Mutex<[Secret.ID: Hold]>([:])

    /// The search for locked objects is too costly to repeat often during a waiting period.
    private static let warningNanoseconds: UInt64 = 86_400_000_000_000
    private static let recheckNanoseconds: UInt64 = 600_000_000_000
    private static let neededByVolume = "a volume, a snapshot, a backup or an item in the trash needs it"
    /// Of a project's deleted volumes. Older ones wait for only a day.
    private static let maxReleasedKeys = 1000
    /// Further keys of a project share one alert, so that they crowd out no other project's.
    private static let maxAlertsPerProject = 20

    init(_ context: Context, users: KeyUsers) {
        self.context = context
        self.users = users
    }

    func destroyDueKeys(while goesOn: () -> Bool) throws {
        let due = try dueKeys()
        let versions = Dictionary(due.map { ($0.id, $0.updatedAt) }) { first, _ in first }
        let now = context.world.monotonic.nanoseconds
        let held = holds.withLock { holds in
            holds = holds.filter { versions[$0.key] == $0.value.key.updatedAt }
            return Set(holds.filter { now < $0.value.recheckAt }.keys)
        }
        let groups = Dictionary(grouping: due.filter { !held.contains($0.id) }) {
            [$0.projectID, $0.keyUsage?.rawValue ?? ""]
        }
        for keys in groups.values where goesOn() {
            var reasons: [Secret.ID: String] = [:]
            var recheckAt = now + Self.recheckNanoseconds
            do { reasons = try needs(of: keys, while: goesOn) } catch {
                for key in keys { reasons[key.id] = "its use cannot be checked (\(Finding.reason(error)))" }
                recheckAt = now
            }
            for key in keys where goesOn() {
                let hold = reasons[key.id].map { Hold(key: key, reason: $0, recheckAt: recheckAt) }
                holds.withLock { $0[key.id] = hold }
                if hold == nil { try destroy(key) }
            }
        }
    }

    /// Finds out which keys in their waiting period a locked object needs, for their alerts.
    func checkPendingKeys(while goesOn: () -> Bool) throws {
        let (now, trusted) = (context.world.monotonic.nanoseconds, context.world.trusted)
        let pending = try pendingKeys().filter { $0.keyUsage == .objects }
        let versions = Dictionary(pending.map { ($0.id, $0.updatedAt) }) { first, _ in first }
        let checked = warnings.withLock { warnings in
            warnings = warnings.filter { versions[$0.key] == $0.value.key.updatedAt }
            return Set(warnings.filter { now < $0.value.recheckAt }.keys)
        }
        let unchecked = pending.filter { !checked.contains($0.id) && $0.deleteAt ?? 0 > trusted }
        for keys in Dictionary(grouping: unchecked, by: \.projectID).values where goesOn() {
            // An outage has findings of its own, and the next run tries again.
            guard let reasons = try? needs(of: keys, while: goesOn), goesOn() else { continue }
            for key in keys {
                let hold = Hold(key: key, reason: reasons[key.id] ?? "", recheckAt: now + Self.warningNanoseconds)
                warnings.withLock { $0[key.id] = hold }
            }
        }
    }

    private func pendingKeys() throws -> [Secret] {
        try context.database.read {
            try Secret.all(where: "delete_at IS NOT NULL AND is_released = 0 ORDER BY delete_at, id", in: $0)
        }
    }

    /// Returns false if the key has changed since it was read. Its tombstone keeps a restore from bringing it back.
    @discardableResult
    func destroy(_ key: Secret) throws -> Bool {
        try context.database.write(locking: ["project \(key.projectID)"]) { rows in
            guard var present = try Secret.find(key.id, in: rows), present.deleteAt == key.deleteAt else {
                return false
            }
            // The row may have gone back in time.
            if let copy = try context.copies.find(key.id) { present.takeState(ifNewer: copy) }
            guard present.deleteAt == key.deleteAt else {
                try present.update(in: rows)
                return false
            }
            let name = key.name ?? key.id.text
            var tombstones = [(key.id.text, name)]
            if KeyReference.folded(name) != name { tombstones.append(("\(key.id) folded", KeyReference.folded(name))) }
            for (id, name) in tombstones {
                let hash = Secret.nameHash(name, in: key.projectID)
                try rows.run("INSERT INTO destroyed_key VALUES (?, ?) ON CONFLICT DO NOTHING", [.text(id), hash])
            }
            try key.delete(in: rows)
            try context.copies.delete(key.id)
            return true
        }
    }

    private func dueKeys() throws -> [Secret] {
        let now = context.world.trusted
        return try context.database.read { rows in
            var due = try Secret.all(where: "delete_at <= ?", [.integer(now)], in: rows)
            let released = "is_released = 1 AND delete_at > ?"
            let crowded = try rows.rows(
                "SELECT project_id FROM secret WHERE \(released) GROUP BY project_id "
                    + "HAVING count(*) > \(Self.maxReleasedKeys)", [.integer(now)])
            for project in crowded.compactMap({ $0.text("project_id") }) {
                let keys = try Secret.all(
                    where: "project_id = ? AND \(released) ORDER BY updated_at DESC, id",
                    [.text(project), .integer(now)], in: rows)
                due += keys.dropFirst(Self.maxReleasedKeys).filter { $0.updatedAt <= now - 86_400 * Moment.second }
            }
            return due
        }
    }

    /// Why some of these keys, which have one project and one usage, must stay.
    private func needs(of keys: [Secret], while goesOn: () -> Bool) throws -> [Secret.ID: String] {
        guard let first = keys.first else { return [:] }
        var reasons: [Secret.ID: String] = [:]
        if first.keyUsage == .volume {
            let used = try users.volumes(Set(keys.map(\.id.text)))
            for key in keys where used.contains(key.id.text) {
                reasons[key.id] = Self.neededByVolume
            }
            // Block storage may have lost its rows.
            for key in keys where reasons[key.id] == nil && !key.wasReleased {
                reasons[key.id] = "block storage has not released it"
            }
        } else if let used = try users.lockedObjects(first.projectID, goesOn) {
            for key in keys where used.contains(key.id.text) { reasons[key.id] = "a locked object needs it" }
        } else {
            for key in keys { reasons[key.id] = "not all locked objects of its project can be checked" }
        }
        return reasons
    }

    // MARK: Findings

    /// The waiting period helps only if somebody hears of it.
    var healthChecks: [HealthCheck] {
        [
            HealthCheck("keys", every: .seconds(10)) { [self] in $0.findings = try pendingFindings() },
            HealthCheck("needed-keys", every: .seconds(10), grace: .seconds(30)) { [self] in
                $0.findings = try heldFindings()
            },
        ]
    }

    func pendingFindings() throws -> [Finding] {
        let pending = try pendingKeys()
        guard !pending.isEmpty else { return [] }
        var reasons = warnings.withLock { $0.mapValues(\.reason).filter { !$0.value.isEmpty } }
        let searched = pending.filter { reasons[$0.id] != nil }
        let ofVolumes = Set(pending.filter { $0.keyUsage == .volume }.map(\.id.text))
        let used = ofVolumes.isEmpty ? [] : (try? users.volumes(ofVolumes)) ?? []
        for id in used { reasons[Secret.ID(id)] = Self.neededByVolume }
        let finding = Finding.note(
            "keys-pending-deletion",
            "These encryption keys will be destroyed, with all data that they encrypt: \(Self.list(pending))."
                + Self.explanation(reasons, of: pending),
            fix: "To keep a key, a member of its project or an administrator runs `ringfort kms enable ID`.")
        let subjects = Self.subjects(pending, are: "pending deletion") { key in
            let time = Moment.text((key.deleteAt ?? 0) / Moment.second)
            guard let reason = reasons[key.id] else { return "will be destroyed after \(time), with all of its data" }
            return "is to be destroyed after \(time), but \(reason), so an administrator will have to confirm that"
        }
        // The first alert does not wait for the search, so its result is an alert of its own.
        let found = Self.subjects(searched, are: "pending deletion, and may be needed", tag: " needed") {
            "is pending deletion, but \(reasons[$0.id, default: ""])"
        }
        return [finding.about(subjects: subjects + found)]
    }

    func heldFindings() throws -> [Finding] {
        let reasons = holds.withLock { $0.mapValues(\.reason) }
        guard !reasons.isEmpty else { return [] }
        let now = context.world.trusted
        let due = try context.database.read {
            try Secret.all(where: "delete_at <= ? ORDER BY delete_at, id", [.integer(now)], in: $0)
        }
        let held = due.filter { reasons[$0.id] != nil }
        guard !held.isEmpty else { return [] }
        let finding = Finding.problem(
            "key-still-needed",
            "These encryption keys are due to be destroyed, but may still be needed: \(Self.list(held))."
                + Self.explanation(reasons, of: held),
            fix: "Keep a key with `ringfort kms enable ID`, or give up its data with `ringfort kms destroy ID`.")
        let subjects = Self.subjects(held, are: "waiting for confirmation") {
            "is due to be destroyed, but \(reasons[$0.id, default: ""])"
        }
        return [finding.about(subjects: subjects)]
    }

    private static func list(_ keys: [Secret]) -> String {
        Finding.list(keys.map { "\($0.id) of project \($0.projectID)" })
    }

    /// A sentence for each reason, with its keys.
    private static func explanation(_ reasons: [Secret.ID: String], of keys: [Secret]) -> String {
        let groups = Dictionary(grouping: keys) { reasons[$0.id] ?? "" }.filter { !$0.key.isEmpty }
        return groups.sorted { $0.key < $1.key }.map { " \(Finding.list($0.value.map(\.id.text))): \($0.key)." }
            .joined()
    }

    private static func subjects(_ keys: [Secret], are state: String, tag: String = "", fate: (Secret) -> String)
        -> [Finding.Subject]
    {
        var subjects: [Finding.Subject] = []
        for (project, own) in Dictionary(grouping: keys, by: \.projectID).sorted(by: { $0.key < $1.key }) {
            for key in own.prefix(maxAlertsPerProject) {
                let name = (key.name ?? "").prefix(50)
                let message = "The encryption key \(key.id) (\(name)) of project \(project) \(fate(key))."
                subjects.append(Finding.Subject(key.id.text + tag, project: project, message: message))
            }
            guard own.count > maxAlertsPerProject else { continue }
            // The id has the number, so each further key is a new alert.
            let message = "\(own.count) encryption keys of project \(project) are \(state)."
            subjects.append(
                Finding.Subject("\(own.count) keys of \(project)\(tag)", project: project, message: message))
        }
        return subjects
    }
}
