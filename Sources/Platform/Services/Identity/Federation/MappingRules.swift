import JSON
import Patterns
import PlatformKit

/// Which user, groups and projects here the claims of an identity provider stand for: the rules of Keystone's mappings.
///
///     [{"remote": [{"type": "preferred_username"}, {"type": "groups", "any_one_of": ["cloud"]}],
///       "local": [{"user": {"name": "{0}"}}, {"group": {"name": "staff", "domain": {"name": "Default"}}}]}]
///
/// Each rule counts whose requirements are met. `{0}` is what the first requirement without a condition has found.
struct MappingRules: Sendable {
    private struct Rule: Sendable {
        let remote: [Requirement]
        let local: [LocalPart]
    }

    private let rules: [Rule]
    /// Whether `domain` beside a user or project says where he is.
    private let hasSharedDomain: Bool

    /// Of Keystone's language. With 3.0 projects that are not named any more are taken away.
    static let versions = ["1.0", "2.0", "3.0"]
    private static let mostRules = 1000
    /// For all regular expressions of a mapping together: bytes when compiled, and matching steps of one sign-in.
    private static let (maxCompiledSize, maxSteps) = (8 << 20, 10_000_000)

    /// Throws for what is no such list.
    init(_ json: JSONValue, version: String) throws(Fault) {
        guard let rules = json.array, (1...Self.mostRules).contains(rules.count) else {
            throw .invalid("Invalid input: 'rules' is a list of 1 to \(Self.mostRules) rules")
        }
        var parsed: [Rule] = []
        var room = Self.maxCompiledSize
        for rule in rules {
            try rule.expectOnly(["remote", "local"], in: "a rule")
            guard let remote = rule["remote"]?.array, !remote.isEmpty, let local = rule["local"]?.array else {
                throw .invalid("Invalid input: a rule has 'remote' with a requirement at least, and 'local'")
            }
            var requirements: [Requirement] = []
            for one in remote { requirements.append(try Requirement(one, room: &room)) }
            let places = requirements.filter(\.isFound).count
            var parts: [LocalPart] = []
            for one in local { parts.append(try LocalPart(one, places: places)) }
            parsed.append(Rule(remote: requirements, local: parts))
        }
        self.rules = parsed
        hasSharedDomain = version != "1.0"
    }

    /// Throws where the claims stand for nobody.
    func apply(to claims: Claims) throws(Fault) -> MappedIdentity {
        var identity = MappedIdentity()
        var isMapped = false
        var budget = RegularExpression.Budget(steps: Self.maxSteps)
        for rule in rules {
            var found: [[String]] = []
            var isMet = true
            for requirement in rule.remote where isMet {
                switch try requirement.check(claims, &budget) {
                case .failed: isMet = false
                case .met: break
                case .found(let values): found.append(values)
                }
            }
            guard isMet else { continue }
            for part in rule.local {
                isMapped = true
                try part.add(to: &identity, found, hasSharedDomain: hasSharedDomain)
            }
        }
        guard isMapped else { throw Fault(401, "No mapping rule matches the identity provider's claims.") }
        return identity
    }
}

/// What a rule wants of one claim.
private struct Requirement: Sendable {
    private enum Condition: String, CaseIterable {
        case anyOneOf = "any_one_of", notAnyOf = "not_any_of", blacklist, whitelist
    }

    enum Outcome {
        case failed
        case met
        case found([String])
    }

    private let type: String
    private let condition: Condition?
    private let values: Set<String>
    /// The compiled values; `nil` if they are plain strings.
    private let patterns: [RegularExpression]?

    /// Some patterns take for ever with a long text.
    private static let longestMatched = 256
    private static let mostValues = 1000

    /// - Parameter room: the bytes that compiled regular expressions may still take.
    init(_ json: JSONValue, room: inout Int) throws(Fault) {
        guard let type = json["type"]?.string, !type.isEmpty else {
            throw .invalid("Invalid input: each part of 'remote' has a 'type'")
        }
        self.type = type
        let conditions = Condition.allCases.filter { json[$0.rawValue] != nil }
        guard conditions.count < 2 else {
            throw .invalid("Invalid input: a part of 'remote' has one condition at most: \(json.text.prefix(200))")
        }
        condition = conditions.first
        try json.expectOnly(["type"] + conditions.flatMap { [$0.rawValue, "regex"] }, in: "'remote'")
        let values = condition.map { json[$0.rawValue]?.array?.compactMap(\.string) } ?? []
        guard let values, values.count <= Self.mostValues else {
            throw .invalid("Invalid input: a condition has a list of \(Self.mostValues) texts at most")
        }
        self.values = Set(values)
        patterns = json["regex"]?.bool ?? false ? try Self.compile(values, room: &room) : nil
    }

    private static func compile(_ values: [String], room: inout Int) throws(Fault) -> [RegularExpression] {
        var patterns: [RegularExpression] = []
        for value in values {
            let pattern: RegularExpression
            do { pattern = try RegularExpression(value) } catch {
                throw .invalid("Invalid input: invalid regular expression (\(error)): \(value.prefix(200))")
            }
            room -= pattern.compiledSize
            guard room >= 0 else { throw .invalid("Invalid input: the mapping's regular expressions are too large") }
            patterns.append(pattern)
        }
        return patterns
    }

    /// Whether the local part can refer to it.
    var isFound: Bool { condition != .anyOneOf && condition != .notAnyOf }

    func check(_ claims: Claims, _ budget: inout RegularExpression.Budget) throws(Fault) -> Outcome {
        let claimed = claims[type]
        guard !claimed.isEmpty else { return .failed }
        guard let condition else { return .found(claimed) }
        var matches: Set<String> = []
        for value in claimed where try fits(value, &budget) { matches.insert(value) }
        switch condition {
        case .anyOneOf: return matches.isEmpty ? .failed : .met
        case .notAnyOf: return matches.isEmpty ? .met : .failed
        case .blacklist: return .found(claimed.filter { !matches.contains($0) })
        case .whitelist: return .found(claimed.filter { matches.contains($0) })
        }
    }

    private func fits(_ value: String, _ budget: inout RegularExpression.Budget) throws(Fault) -> Bool {
        guard let patterns else { return values.contains(value) }
        guard value.utf8.count <= Self.longestMatched else {
            throw Fault(401, "A value of \(type) is too long to be looked at by the mapping.")
        }
        let bytes = Array(value.utf8)
        for pattern in patterns {
            // An unknown result must not count as "no match": `not_any_of` and `blacklist` would let the user in.
            guard let isFound = try? pattern.isFound(in: bytes, budget: &budget) else {
                throw Fault(401, "The mapping's regular expressions take too long to match the values of \(type).")
            }
            if isFound { return true }
        }
        return false
    }
}

/// What an identity provider says of somebody, by the names that mappings know it under.
struct Claims: Sendable {
    private let values: [String: [String]]

    /// What Apache's modules put before the names of claims.
    private static let prefixes = ["http_oidc_claim_", "oidc_claim_", "http_oidc_", "oidc_"]

    init(_ claims: JSONValue) {
        values = Dictionary((claims.members ?? []).map { ($0.name, Self.texts($0.value)) }) { $1 }
    }

    private static func texts(_ value: JSONValue) -> [String] {
        switch value {
        case .string(let text): text.isEmpty ? [] : [text]
        case .bool, .integer, .number: [value.text]
        case .array(let values): values.compactMap(\.string)
        case .null, .object: []
        }
    }

    /// - Parameter type: `groups`, or as mappings have it that were made for Apache: `HTTP_OIDC_GROUPS`, `OIDC-groups`.
    subscript(type: String) -> [String] {
        if let known = values[type] { return known }
        let plain = Self.plain(type)
        guard let prefix = Self.prefixes.first(where: { plain.hasPrefix($0) }) else { return [] }
        let name = plain.dropFirst(prefix.count)
        let fitting = values.filter { Self.plain($0.key) == name }
        // Nobody gets further with a claim that only looks like the one that is meant.
        return fitting.count == 1 ? fitting.first?.value ?? [] : []
    }

    private static func plain(_ name: String) -> String { name.lowercased().replacing("-", with: "_") }
}

extension JSONValue {
    /// Throws where an object has other members, or is none.
    func expectOnly(_ names: [String], in place: String) throws(Fault) {
        guard let members else { throw .invalid("Invalid input: \(place) is an object") }
        if let other = members.first(where: { !names.contains($0.name) }) {
            throw .invalid(
                "Additional properties are not allowed ('\(other.name.prefix(100))' was unexpected in \(place))")
        }
    }
}
