import JSON
import PlatformKit
import SQL

/// An archive policy: which aggregates of a metric are kept, and for how long.
struct Policy: Record {
    /// Without a number of points, a level keeps them all.
    typealias Level = (seconds: Int, points: Int?)

    static let table = "policy"
    static let maxMethods = 32
    /// The policy of what the service collects.
    static let collected = "collected"
    private static let maxLevels = 8
    private static let defaultMethods = ["count", "max", "mean", "min", "std", "sum"]

    let id: String
    /// How many periods of the coarsest granularity before the newest one still accept measures.
    var backWindow: Int
    /// Pairs of granularity and number of points or null, finest first.
    var definition: JSONValue
    /// Separated by spaces.
    let methods: String

    var methodNames: [String] { methods.split(separator: " ").map(String.init) }
    var levels: [Level] {
        (definition.array ?? []).map { (seconds: $0.array?.first?.integer ?? 1, points: $0.array?.last?.integer) }
    }

    /// Measures before this time are dropped.
    func cutoff(newest: Int) -> Int {
        let coarsest = levels.last?.seconds ?? 1
        return Time.floor(newest, to: coarsest) - min(backWindow * coarsest, Time.maxSeconds) * Time.second
    }

    /// The first period that a level keeps.
    static func oldest(_ level: Level, newest: Int) -> Int {
        guard let points = level.points else { return 0 }
        return Time.floor(newest, to: level.seconds) - (points - 1) * level.seconds * Time.second
    }

    var view: JSONValue {
        let items = levels.map { level -> JSONValue in
            let granularity = Time.spanView(level.seconds)
            guard let points = level.points else {
                return ["granularity": granularity, "points": .null, "timespan": .null]
            }
            return [
                "granularity": granularity, "points": .integer(points),
                "timespan": Time.spanView(level.seconds * points),
            ]
        }
        return [
            "name": .string(id), "back_window": .integer(backWindow), "definition": .array(items),
            "aggregation_methods": JSONValue(strings: methodNames),
        ]
    }

    static func require(_ name: String, status: UInt16 = 404, in rows: SQLConnection) throws -> Policy {
        guard let policy = try find(name, in: rows) else { throw Fault.absent("Archive policy", name, status: status) }
        return policy
    }

    static func parse(_ body: JSONValue) throws -> Policy {
        try body.allow(["name", "definition", "back_window", "aggregation_methods"])
        let given = try body.list("aggregation_methods", max: maxMethods).map(\.plainText)
        let isRelative = given.allSatisfy { $0.hasPrefix("+") || $0.hasPrefix("-") }
        var methods = Set(isRelative ? defaultMethods : [])
        for entry in given {
            let name = isRelative ? String(entry.dropFirst()) : entry
            _ = try Aggregation(name)
            if entry.hasPrefix("-") { methods.remove(name) } else { methods.insert(name) }
        }
        guard (1...maxMethods).contains(methods.count) else {
            throw Fault.input("a policy has 1 to \(maxMethods) aggregation methods")
        }
        return Policy(
            id: try body.requiredString("name"),
            backWindow: try body.optionalInteger("back_window", in: 0...1_000_000) ?? 0,
            definition: try definition(of: body), methods: methods.sorted().joined(separator: " "))
    }

    static func definition(of body: JSONValue) throws -> JSONValue {
        let levels = try body.list("definition", max: maxLevels).map(level).sorted { $0.seconds < $1.seconds }
        guard !levels.isEmpty, Set(levels.map { $0.seconds }).count == levels.count else {
            throw Fault.input("definition needs at least one item, and each granularity only once")
        }
        return .array(
            levels.map { level in
                guard let points = level.points else { return .array([.integer(level.seconds), .null]) }
                return .array([.integer(level.seconds), .integer(points)])
            })
    }

    private static func level(_ item: JSONValue) throws -> Level {
        try item.allow(["granularity", "points", "timespan"])
        let granularity = try item.given("granularity").map(Time.seconds)
        let timespan = try item.given("timespan").map(Time.seconds)
        let points = try item.optionalInteger("points", in: 1...100_000_000)
        if let granularity, points == nil, timespan == nil { return (granularity, nil) }
        var level = (seconds: granularity ?? 0, points: points ?? 0)
        if let timespan, let points, granularity == nil { level.seconds = (timespan + points / 2) / points }
        if let timespan, let granularity, points == nil { level.points = timespan / granularity }
        let span = level.seconds * level.points
        guard span > 0, span <= Time.maxSeconds, granularity == nil || points == nil || span == (timespan ?? span)
        else {
            throw Fault.input("a definition needs a granularity, or points and a timespan, and they must agree")
        }
        return (level.seconds, level.points)
    }
}

/// Chooses the policy of new metrics by their name.
struct PolicyRule: Record {
    static let table = "policy_rule"

    var id: String
    let pattern: String
    let policyID: String

    var view: JSONValue {
        ["name": .string(id), "metric_pattern": .string(pattern), "archive_policy_name": .string(policyID)]
    }

    /// In the order in which they are tried.
    static func ordered(in rows: SQLConnection) throws -> [PolicyRule] {
        try all(in: rows).sorted { $0.pattern > $1.pattern }
    }
}
