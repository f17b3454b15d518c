internal import Access
internal import JSON

/// What has to be true of a request for a statement to count.
///
///     "Condition": {"IpAddress": {"aws:SourceIp": ["192.0.2.0/24"]}}
///
/// Source: AWS Identity and Access Management User Guide, "IAM JSON policy elements: Condition operators".
struct PolicyCondition: Sendable {
    private enum Comparison: String, Sendable, CaseIterable {
        case stringEquals = "StringEquals"
        case stringEqualsIgnoreCase = "StringEqualsIgnoreCase"
        case stringLike = "StringLike"
        case numericEquals = "NumericEquals"
        case numericLessThan = "NumericLessThan"
        case numericLessThanEquals = "NumericLessThanEquals"
        case numericGreaterThan = "NumericGreaterThan"
        case numericGreaterThanEquals = "NumericGreaterThanEquals"
        case dateEquals = "DateEquals"
        case dateLessThan = "DateLessThan"
        case dateLessThanEquals = "DateLessThanEquals"
        case dateGreaterThan = "DateGreaterThan"
        case dateGreaterThanEquals = "DateGreaterThanEquals"
        case bool = "Bool"
        case ipAddress = "IpAddress"
        case arnEquals = "ArnEquals"
        case arnLike = "ArnLike"
        case null = "Null"

        var kind: ConditionKeys.Kind {
            switch self {
            case .stringEquals, .stringEqualsIgnoreCase, .stringLike, .arnEquals, .arnLike: .string
            case .numericEquals, .numericLessThan, .numericLessThanEquals, .numericGreaterThan,
                .numericGreaterThanEquals:
                .number
            case .dateEquals, .dateLessThan, .dateLessThanEquals, .dateGreaterThan, .dateGreaterThanEquals: .date
            case .bool, .null: .bool
            case .ipAddress: .address
            }
        }

        var hasWildcards: Bool { self == .stringLike || self == .arnEquals || self == .arnLike }
    }

    /// What is asked of several values of the request.
    private enum Quantifier: Sendable { case all, any }

    /// In lower case.
    let key: String
    /// Whether the key names a claim of a web identity token, as in `login.example.org:sub`.
    let isClaim: Bool
    /// The operator and the key, as they are written.
    private let heading: String
    private let comparison: Comparison
    let isNegated: Bool
    /// Without a value it holds.
    private let ifExists: Bool
    private let quantifier: Quantifier?
    private let wanted: [[UInt8]]
    /// One for each of `wanted`; `nil` for a value that the operator can't compare.
    private var patterns: [PolicyPattern?] = []
    private var isKeyKnown = true
    /// Why the condition is refused in a new policy; earlier versions stored it.
    private(set) var problem: String?

    /// The cost of one byte that is not handled in bulk; see `MatchBudget`.
    private static let stepsPerByte = 8

    /// - Throws: `MalformedPolicy`
    static func all(_ document: JSONValue?, allowsClaims: Bool = false) throws(S3Error) -> [PolicyCondition] {
        guard let document else { return [] }
        guard case .object(let operators) = document else {
            throw BucketPolicy.malformed("Invalid condition: Condition must be an object")
        }
        var conditions: [PolicyCondition] = []
        for group in operators {
            guard case .object(let keys) = group.value else {
                throw BucketPolicy.malformed("Invalid condition: \(SavedText.quoted(group.key)) must be an object")
            }
            for member in keys {
                conditions.append(try PolicyCondition(group.name, member.key, member.value, allowsClaims: allowsClaims))
            }
        }
        return conditions
    }

    private init(_ name: String, _ key: [UInt8], _ values: JSONValue, allowsClaims: Bool) throws(S3Error) {
        heading = name + " " + String(decoding: key, as: UTF8.self)
        var name = name[...]
        func take(prefix: String) -> Bool {
            guard name.hasPrefix(prefix) else { return false }
            name = name.dropFirst(prefix.count)
            return true
        }
        quantifier = take(prefix: "ForAllValues:") ? .all : take(prefix: "ForAnyValue:") ? .any : nil
        ifExists = name.hasSuffix("IfExists")
        if ifExists { name = name.dropLast("IfExists".count) }
        if let plain = Comparison(rawValue: String(name)) {
            (comparison, isNegated) = (plain, false)
        } else if let negated = Self.negated(name) {
            (comparison, isNegated) = (negated, true)
        } else {
            throw BucketPolicy.malformed("Invalid Condition type : \(name)")
        }
        guard let wanted = values.scalars, !wanted.isEmpty else {
            throw BucketPolicy.malformed("Invalid condition value for \(SavedText.quoted(key))")
        }
        self.key = String(decoding: key, as: UTF8.self).lowercased()
        self.wanted = self.key == "aws:principalarn" ? wanted.flatMap(ARNAccount.spellings) : wanted
        isClaim = !(self.key.hasPrefix("aws:") || self.key.hasPrefix("s3:") || self.key.hasPrefix("sts:"))
        guard !isClaim || allowsClaims else {
            throw BucketPolicy.malformed("Policy has an invalid condition key: \(SavedText.quoted(key))")
        }
        for text in wanted where comparison == .ipAddress {
            guard AddressRange(String(decoding: text, as: UTF8.self)) == nil else { continue }
            throw BucketPolicy.malformed("Invalid IP address in Conditions: \(SavedText.quoted(text))")
        }
        compile(operator: String(name), key: SavedText.quoted(key), allowsClaims: allowsClaims)
    }

    /// Sets `patterns`, and `problem` to the first thing that could never work as it is written.
    private mutating func compile(operator name: String, key shownKey: String, allowsClaims: Bool) {
        let kind = isClaim ? .string : ConditionKeys.kind(of: key)
        isKeyKnown = kind != nil
        if !isKeyKnown { problem = "The condition key \(shownKey) is not supported" }
        if let kind, !canCompare(kind) {
            problem = "\(name) can't be used with \(shownKey), whose type is \(kind.rawValue)"
            patterns = wanted.map { _ in nil }
            return
        }
        for text in wanted {
            let pattern = PolicyPattern(text, hasWildcards: comparison.hasWildcards, allowsClaims: allowsClaims)
            let expected = pattern.hasVariables && comparison != .null ? nil : expectation(unmetBy: text, kind)
            patterns.append(expected == nil ? pattern : nil)
            let unmet = expected.map { "\(name) of \(shownKey) takes \($0), not \(SavedText.quoted(text))" }
            problem = problem ?? unmet ?? pattern.problem
        }
    }

    /// Every value is a string, and a string such as a tag may hold anything.
    private func canCompare(_ kind: ConditionKeys.Kind) -> Bool {
        if comparison == .null || comparison.kind == .string || kind == .string { return true }
        return kind == .epochTime ? comparison.kind == .date || comparison.kind == .number : kind == comparison.kind
    }

    /// Returns what a value should be; `nil` if it is that.
    private func expectation(unmetBy text: [UInt8], _ keyKind: ConditionKeys.Kind?) -> String? {
        func isBool(_ text: [UInt8]) -> Bool { text.elementsEqual("true") || text.elementsEqual("false") }
        switch comparison.kind {
        case .bool: return isBool(text.lowercased) ? nil : "true or false"
        case .number:
            let isDecimal = text.allSatisfy { $0 &- 48 < 10 || "+-.eE".utf8.contains($0) }
            return isDecimal && Self.number(text)?.isFinite == true ? nil : "a number"
        case .date, .epochTime: return Self.seconds(text) == nil ? "an ISO 8601 date or seconds since 1970" : nil
        case .address: return nil
        case .string:
            if keyKind == .address, text.contains(UInt8(ascii: "/")) { return "one address (use IpAddress for ranges)" }
            guard keyKind == .bool, !text.contains(UInt8(ascii: "*")) else { return nil }
            return isBool(comparison == .stringEqualsIgnoreCase ? text.lowercased : text) ? nil : "true or false"
        }
    }

    /// `StringNotEquals`, `NotIpAddress`
    private static func negated(_ name: Substring) -> Comparison? {
        if name == "NotIpAddress" { return .ipAddress }
        for family in ["String", "Numeric", "Date", "Arn"] where name.hasPrefix(family + "Not") {
            return Comparison(rawValue: family + name.dropFirst(family.count + 3))
        }
        return nil
    }

    func outcome(_ context: PolicyContext) -> PolicyOutcome {
        let present = context.values(of: key)
        let isCertain = problem == nil && patterns.allSatisfy { $0?.isReadable(context) ?? true }
        var outcome = PolicyOutcome(isCertain: isCertain) { holds(present, context, countsUnreadable: $0) }
        // The request might have the key that was meant.
        if !isKeyKnown, present.isEmpty { (outcome.mayHold, outcome.mustHold) = (true, false) }
        if isClaim, context.isUnknown(claim: key) { (outcome.mayHold, outcome.mustHold) = (true, false) }
        return outcome
    }

    /// The claims that its key and its variables name.
    var claimKeys: [String] { (isClaim ? [key] : []) + patterns.flatMap { $0?.claimKeys ?? [] } }

    /// Its key, and those of its variables.
    var keys: [String] { [key] + patterns.flatMap { $0?.variableKeys ?? [] } }

    /// Such as `IpAddress aws:SourceIp 192.0.2.0/24`.
    var text: String { heading + " " + wanted.map { String(decoding: $0, as: UTF8.self) }.joined(separator: ", ") }

    private func holds(_ present: [[UInt8]], _ context: PolicyContext, countsUnreadable: Bool) -> Bool {
        if comparison == .null {
            return zip(wanted, patterns).contains { text, pattern in
                pattern == nil ? countsUnreadable : text.lowercased.elementsEqual("true") == present.isEmpty
            }
        }
        guard !present.isEmpty else { return ifExists || isNegated || quantifier == .all }
        func holds(_ value: [UInt8]) -> Bool {
            let matches = matcher(for: value, context.budget)
            return patterns.contains { pattern in
                guard let pattern else { return countsUnreadable }
                guard countsUnreadable || pattern.isReadable(context), let resolved = pattern.resolved(context) else {
                    return false
                }
                guard let matches, let text = resolved.literal else { return resolved.matches(value, context.budget) }
                return context.budget.spend(text.count * Self.stepsPerByte) && matches(text)
            } != isNegated
        }
        // The two ids of a migrated version are one value, so that neither of them escapes a condition on the other.
        return switch key == "s3:versionid" ? nil : quantifier {
        case .all: present.allSatisfy(holds)
        case .any: present.contains(where: holds)
        // Of several values a negation has to hold for each.
        case nil: isNegated ? present.allSatisfy(holds) : present.contains(where: holds)
        }
    }

    /// Parses the request's value once and returns its comparison with a value of the policy; `nil` for the operators
    /// that match patterns.
    private func matcher(for value: [UInt8], _ budget: MatchBudget) -> (([UInt8]) -> Bool)? {
        func compare<Value>(
            _ parse: @escaping ([UInt8]) -> Value?, _ relation: @escaping (Value, Value) -> Bool
        ) -> ([UInt8]) -> Bool {
            guard budget.spend(value.count * Self.stepsPerByte), let given = parse(value) else { return { _ in false } }
            return { wanted in parse(wanted).map { relation(given, $0) } ?? false }
        }
        switch comparison {
        case .stringEquals, .stringLike, .arnEquals, .arnLike, .null: return nil
        case .stringEqualsIgnoreCase, .bool: return compare({ (text: [UInt8]) -> [UInt8]? in text.lowercased }, ==)
        case .numericEquals: return compare(Self.number, ==)
        case .numericLessThan: return compare(Self.number, <)
        case .numericLessThanEquals: return compare(Self.number, <=)
        case .numericGreaterThan: return compare(Self.number, >)
        case .numericGreaterThanEquals: return compare(Self.number, >=)
        case .dateEquals: return compare(Self.seconds, ==)
        case .dateLessThan: return compare(Self.seconds, <)
        case .dateLessThanEquals: return compare(Self.seconds, <=)
        case .dateGreaterThan: return compare(Self.seconds, >)
        case .dateGreaterThanEquals: return compare(Self.seconds, >=)
        case .ipAddress:
            let address = budget.spend(value.count * Self.stepsPerByte) ? String(decoding: value, as: UTF8.self) : ""
            return { AddressRange(String(decoding: $0, as: UTF8.self))?.contains(address) ?? false }
        }
    }

    private static func number(_ text: [UInt8]) -> Double? { Double(String(decoding: text, as: UTF8.self)) }

    /// A date in ISO 8601 or in seconds since 1970. Shorter numbers are refused: `20300101` is not meant to be in 1970.
    private static func seconds(_ text: [UInt8]) -> Int64? {
        guard text.allSatisfy({ $0 &- 48 < 10 }) else { return S3Date.seconds(text) }
        return 9...11 ~= text.count || text.elementsEqual("0") ? Int64(String(decoding: text, as: UTF8.self)) : nil
    }

    /// The text of each value before its first wildcard or variable; `nil` if the condition can hold without a match.
    var requiredPrefixes: [[UInt8]]? {
        guard !isNegated, !ifExists, quantifier != .all, comparison.kind == .string else { return nil }
        let special: [UInt8] = Array("*?$".utf8)
        return wanted.map { (text: [UInt8]) -> [UInt8] in Array(text.prefix(while: { !special.contains($0) })) }
    }

    /// Whether it picks callers by a name, an id or an ARN that a member of this project's account could have.
    func mayName(memberOf account: [UInt8]) -> Bool {
        // A list of exempt names exempts no IAM user, since any member can create one with such a name.
        guard !isNegated || key == "aws:username", comparison.kind == .string else { return false }
        switch key {
        case "aws:username": return true
        case "aws:userid":
            // The others are of IAM users, root users, sessions and unsigned requests.
            return wanted.contains { (id: [UInt8]) -> Bool in
                if id.starts(with: "RFID") || id.starts(with: StorageAccount.resellerPrefix) { return false }
                return !id.contains(UInt8(ascii: ":")) && !id.elementsEqual("anonymous")
            }
        case "aws:principalarn":
            let byName: [UInt8] = Array("arn:aws:iam::".utf8) + account + Array(":user/".utf8)
            let starts: [[UInt8]] = [byName.lowercased, IdentityPrincipal(.user, id: "").arn]
            return wanted.contains { (arn: [UInt8]) -> Bool in
                let fixed = Array(arn.prefix { !"*?$".utf8.contains($0) }).lowercased
                if starts.contains(where: { fixed.starts(with: $0) }) { return true }
                let resource = Array(arn.split(separator: UInt8(ascii: ":")).last ?? [])
                if resource.starts(with: "role/") || resource.elementsEqual("root") { return false }
                return fixed.count < arn.count && starts.contains { $0.starts(with: fixed) }
            }
        default: return false
        }
    }

    /// Whether it lets in only who comes from a certain place or is somebody certain.
    var isNarrow: Bool {
        guard !isNegated, !ifExists, quantifier != .all, comparison != .null else { return false }
        return switch key {
        case "aws:sourceip":
            !wanted.contains { AddressRange(String(decoding: $0, as: UTF8.self))?.isVast ?? false }
        case "aws:principalarn", "aws:username", "aws:userid", "aws:sourcearn", "aws:sourceaccount":
            !wanted.contains { $0.contains(where: "*$".utf8.contains) }
        default: false
        }
    }
}

extension JSONValue {
    /// Texts, numbers and truth values, as texts.
    fileprivate var scalars: [[UInt8]]? {
        switch self {
        case .string(let text): return [Array(text.utf8)]
        case .bool, .integer, .number: return [encoded]
        case .array(let elements):
            let scalars = elements.compactMap { element -> [UInt8]? in
                if case .array = element { return nil }
                return element.scalars?.first
            }
            return scalars.count == elements.count ? scalars : nil
        case .null, .object: return nil
        }
    }
}
