import PlatformKit

/// A new archive policy.
struct CreatePolicyRequest: Document {
    private static let defaultMethods = ["count", "max", "mean", "min", "std", "sum"]

    @Field(.name) var name: String
    @Field(.inline) var settings: PolicySettings
    /// Either all methods, or changes to the default ones such as `+last` and `-std`.
    @Field([.ignoresNull, .maxCount(Policy.maxMethods)]) var aggregationMethods: [String] = []

    func policy() throws -> Policy {
        let isRelative = aggregationMethods.allSatisfy { $0.hasPrefix("+") || $0.hasPrefix("-") }
        var methods = Set(isRelative ? Self.defaultMethods : [])
        for entry in aggregationMethods {
            let method = isRelative ? String(entry.dropFirst()) : entry
            _ = try Aggregation(method)
            if entry.hasPrefix("-") { methods.remove(method) } else { methods.insert(method) }
        }
        guard (1...Policy.maxMethods).contains(methods.count) else {
            throw Fault.input("a policy has 1 to \(Policy.maxMethods) aggregation methods")
        }
        return Policy(
            id: name, backWindow: settings.backWindow, levels: try settings.levels(),
            methods: methods.sorted().joined(separator: " "))
    }
}

/// What can be changed in an archive policy.
struct PolicySettings: Document {
    @Field(.count(1...8)) var definition: [LevelRequest]
    @Field([.ignoresNull, .range(0...1_000_000)]) var backWindow = 0

    func levels() throws -> [Policy.Level] {
        let levels = try definition.map { try $0.level() }.sorted { $0.seconds < $1.seconds }
        guard Set(levels.map(\.seconds)).count == levels.count else {
            throw Fault.input("definition has each granularity only once")
        }
        return levels
    }
}

/// A level of a policy. Any two fields determine the third.
struct LevelRequest: Document {
    var granularity, timespan: TimeSpan?
    @Field(.range(1...100_000_000)) var points: Int?

    func level() throws -> Policy.Level {
        let granularity = granularity?.seconds
        let timespan = timespan?.seconds
        if let granularity, points == nil, timespan == nil { return Policy.Level(seconds: granularity, points: nil) }
        var level = (seconds: granularity ?? 0, points: points ?? 0)
        if let timespan, let points, granularity == nil { level.seconds = (timespan + points / 2) / points }
        if let timespan, let granularity, points == nil { level.points = timespan / granularity }
        let span = level.seconds * level.points
        guard span > 0, span <= Limits.seconds, granularity == nil || points == nil || span == (timespan ?? span)
        else {
            throw Fault.input("a definition needs a granularity, or points and a timespan, and they must agree")
        }
        return Policy.Level(seconds: level.seconds, points: level.points)
    }
}

/// An archive policy.
struct PolicyView: Document {
    /// Its time spans are formatted once, since a list repeats them for each metric.
    struct Level: Document {
        var granularity = ""
        var points: Int?
        var timespan: String?
    }

    var name = ""
    var backWindow = 0
    var definition: [Level] = []
    var aggregationMethods: [String] = []
}

extension PolicyView {
    init(_ policy: Policy) {
        let levels = policy.levels.map { level in
            Level(
                granularity: TimeSpan(seconds: level.seconds).text, points: level.points,
                timespan: level.points.map { TimeSpan(seconds: level.seconds * $0).text })
        }
        self.init(
            name: policy.id, backWindow: policy.backWindow, definition: levels, aggregationMethods: policy.methodNames)
    }
}

/// An archive policy rule, as it is created and shown.
struct PolicyRuleView: Document {
    @Field(.name) var name: String
    @Field(.name) var metricPattern: String
    @Field(.name) var archivePolicyName: String
}

extension PolicyRuleView {
    init(_ rule: PolicyRule) {
        self.init()
        name = rule.id
        metricPattern = rule.pattern
        archivePolicyName = rule.policyID
    }
}

/// The new name of an archive policy rule.
struct RenameRuleRequest: Document {
    @Field(.name) var name: String
}
