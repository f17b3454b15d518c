import PlatformKit
import SQL

/// An archive policy: which aggregates of a metric are kept, and for how long.
struct Policy: Record {
    /// Without a number of points, a level keeps them all.
    struct Level {
        let seconds: Int
        let points: Int?
    }

    private enum CodingKeys: String, CodingKey {
        case id, backWindow, methods
        case levels = "definition"
    }

    static let table = "policy"
    static let maxMethods = 32
    /// The policy of what the service collects.
    static let collected = "collected"

    let id: String
    /// How many periods of the coarsest granularity before the newest one still accept measures.
    var backWindow: Int
    /// Finest first.
    var levels: [Level]
    /// Separated by spaces.
    let methods: String

    var methodNames: [String] { methods.split(separator: " ").map(String.init) }

    /// Measures before this time are dropped.
    func cutoff(newest: Int) -> Int {
        let coarsest = levels.last?.seconds ?? 1
        return Period.floor(newest, to: coarsest) - min(backWindow * coarsest, Limits.seconds) * Int.second
    }

    /// The first period that a level keeps.
    static func oldest(_ level: Level, newest: Int) -> Int {
        guard let points = level.points else { return 0 }
        return Period.floor(newest, to: level.seconds) - (points - 1) * level.seconds * Int.second
    }

    static func require(_ name: String, status: UInt16 = 404, in rows: SQLConnection) throws -> Policy {
        guard let policy = try find(name, in: rows) else { throw Fault.absent("Archive policy", name, status: status) }
        return policy
    }
}

/// Stored as a pair of the granularity and the number of points or null.
extension Policy.Level: Codable {
    init(from decoder: any Decoder) throws {
        let pair = try decoder.singleValueContainer().decode([Int?].self)
        guard pair.count == 2, let seconds = pair[0] else { throw Fault.unreadable("a level is no pair") }
        self.init(seconds: seconds, points: pair[1])
    }

    func encode(to encoder: any Encoder) throws { try [seconds, points].stored.encode(to: encoder) }
}

/// Chooses the policy of new metrics by their name.
struct PolicyRule: Record {
    static let table = "policy_rule"

    var id: String
    let pattern: String
    let policyID: String

    /// In the order in which they are tried.
    static func ordered(in rows: SQLConnection) throws -> [PolicyRule] {
        try all(in: rows).sorted { $0.pattern > $1.pattern }
    }
}
