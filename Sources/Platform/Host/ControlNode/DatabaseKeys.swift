import JSON
import PlatformKit

/// What etcd holds at one moment: Patroni's keys, and those with which the supervisors agree among themselves.
struct DatabaseKeys: Sendable {
    struct Entry: Sendable {
        let value: String
        /// Changes with every write, even of the same value.
        let index: Int
    }

    /// How far a standby has come. A later timeline has all that was acknowledged on an earlier one.
    struct Position: Comparable, Sendable {
        let timeline, offset: Int

        static func < (left: Self, right: Self) -> Bool {
            (left.timeline, left.offset) < (right.timeline, right.offset)
        }
    }

    /// The change to a newer major version of PostgreSQL; see `MajorUpgrade`.
    struct Upgrade: StoredValue {
        enum Stage: String, StoredValue { case preparing, converted, done, failed }

        let version: Int
        /// The member that converts its copy.
        let node: String
        var stage = Stage.preparing
        var problem: String?

        /// Whether a member with a copy of this major version has something to do.
        func concerns(version stored: Int?) -> Bool { stage == .done ? stored ?? version < version : stage != .failed }
    }

    enum Name {
        static let (leader, sync, config) = ("ringfort/leader", "ringfort/sync", "ringfort/config")
        /// What ties Patroni to one database and its history.
        static let history = ["initialize", "status", "history", "optime/leader"].map { "ringfort/\($0)" }
        static let upgrade = "supervisor/upgrade"
        /// The member that prepares an upgrade writes this every second.
        static let upgradeHeartbeat = "supervisor/upgrade-heartbeat"
        /// The member that an operator wants as the primary.
        static let wanted = "supervisor/wanted"

        static func member(_ name: String) -> String { "ringfort/members/\(name)" }
        /// Set for a member whose copy may have changes that the primary lacks.
        static func discard(_ name: String) -> String { "supervisor/discard/\(name)" }
    }

    /// The value of a discard key if those changes may have been acknowledged.
    static let forced = "forced"

    /// By their names below `/service`.
    var entries: [String: Entry] = [:]

    var leader: String? { entries[Name.leader]?.value }

    /// The last primary, and the standby that its commits waited for. Patroni promotes no other member.
    var sync: (leader: String?, standbys: [String]) {
        let value = json(Name.sync)
        return (value["leader"]?.string, (value["sync_standby"]?.string ?? "").split(separator: ",").map(String.init))
    }

    /// A value of `sync` with which Patroni promotes only this member.
    static func syncValue(naming member: String) -> String {
        (["leader": .string(member), "sync_standby": .null] as JSONValue).text
    }

    /// Whether every acknowledged change is on a standby too.
    var isStrict: Bool { json(Name.config)["synchronous_mode_strict"] == true }
    var lifetime: Int? { json(Name.config)["ttl"]?.integer }

    /// A damaged record counts as a failed upgrade, which is reported and does not keep a failover from happening.
    var upgrade: Upgrade? {
        guard let entry = entries[Name.upgrade] else { return nil }
        do { return try JSONValue(parsing: Array(entry.value.utf8)).read(as: Upgrade.self) } catch {
            return Upgrade(version: 0, node: "", stage: .failed, problem: "its record in etcd is damaged: \(error)")
        }
    }

    /// Patroni's word for what a member's PostgreSQL does; `nil` if its Patroni is down.
    func state(of member: String) -> String? { json(Name.member(member))["state"]?.string }

    /// Whether a member's Patroni runs and has a copy of the database.
    func isPresent(_ member: String) -> Bool {
        state(of: member) != nil && json(Name.member(member))["role"] != "uninitialized"
    }

    func position(of member: String) -> Position? {
        let value = json(Name.member(member))
        guard value["state"] == "running", let timeline = value["timeline"]?.integer,
            let offset = value["xlog_location"]?.integer
        else { return nil }
        return Position(timeline: timeline, offset: offset)
    }

    /// Where the log of the last primary ended when it last reported.
    var lastOffset: Int? { json("ringfort/status")["optime"]?.integer }

    private func json(_ name: String) -> JSONValue {
        entries[name].flatMap { try? JSONValue(parsing: Array($0.value.utf8)) } ?? .null
    }
}
