internal import Access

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
    }

    /// What is asked of several values of the request.
    private enum Quantifier: Sendable { case all, any }

    /// In lower case.
    let key: String
    private let comparison: Comparison
    private let isNegated: Bool
    /// Without a value it holds.
    private let ifExists: Bool
    private let quantifier: Quantifier?
    private let wanted: [[UInt8]]

    /// - Throws: `MalformedPolicy`
    static func all(_ document: JSONDocument?) throws(S3Error) -> [PolicyCondition] {
        guard let document else { return [] }
        guard case .object(let operators) = document else { throw BucketPolicy.malformed("Invalid condition") }
        var conditions: [PolicyCondition] = []
        for (name, keys) in operators {
            guard case .object(let keys) = keys else { throw BucketPolicy.malformed("Invalid condition") }
            for (key, values) in keys {
                conditions.append(try PolicyCondition(String(decoding: name, as: UTF8.self), key, values))
            }
        }
        return conditions
    }

    private init(_ name: String, _ key: [UInt8], _ values: JSONDocument) throws(S3Error) {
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
            throw BucketPolicy.malformed("Invalid condition value")
        }
        self.key = String(decoding: key, as: UTF8.self).lowercased()
        self.wanted = self.key == "aws:principalarn" ? wanted.flatMap(ARNAccount.spellings) : wanted
        guard self.key.hasPrefix("aws:") || self.key.hasPrefix("s3:") || self.key.hasPrefix("sts:") else {
            throw BucketPolicy.malformed("Policy has an invalid condition key")
        }
        guard
            comparison != .ipAddress || wanted.allSatisfy({ AddressRange(String(decoding: $0, as: UTF8.self)) != nil })
        else { throw BucketPolicy.malformed("Invalid IP address in Conditions") }
    }

    /// `StringNotEquals`, `NotIpAddress`
    private static func negated(_ name: Substring) -> Comparison? {
        if name == "NotIpAddress" { return .ipAddress }
        for family in ["String", "Numeric", "Date", "Arn"] where name.hasPrefix(family + "Not") {
            return Comparison(rawValue: family + name.dropFirst(family.count + 3))
        }
        return nil
    }

    func holds(_ values: (String) -> [[UInt8]]?) -> Bool {
        let present = values(key).flatMap { $0.isEmpty ? nil : $0 }
        if comparison == .null { return wanted.contains { $0.lowercased.elementsEqual("true") == (present == nil) } }
        guard let present else { return ifExists || isNegated || quantifier == .all }
        let wanted = wanted.compactMap { Wildcards.expanded($0, values) }
        func holds(_ value: [UInt8]) -> Bool { wanted.contains { matches(value, $0) } != isNegated }
        return switch quantifier {
        case .all: present.allSatisfy(holds)
        case .any: present.contains(where: holds)
        // Of several values a negation has to hold for each.
        case nil: isNegated ? present.allSatisfy(holds) : present.contains(where: holds)
        }
    }

    private func matches(_ value: [UInt8], _ wanted: [UInt8]) -> Bool {
        func numbers(_ compare: (Double, Double) -> Bool) -> Bool {
            guard let value = Self.number(value), let wanted = Self.number(wanted) else { return false }
            return compare(value, wanted)
        }
        func moments(_ compare: (Int64, Int64) -> Bool) -> Bool {
            guard let value = Moment.seconds(value), let wanted = Moment.seconds(wanted) else { return false }
            return compare(value, wanted)
        }
        return switch comparison {
        case .stringEquals: value == wanted
        case .stringEqualsIgnoreCase: value.lowercased == wanted.lowercased
        case .stringLike, .arnEquals, .arnLike: Wildcards.match(wanted, value)
        case .numericEquals: numbers(==)
        case .numericLessThan: numbers(<)
        case .numericLessThanEquals: numbers(<=)
        case .numericGreaterThan: numbers(>)
        case .numericGreaterThanEquals: numbers(>=)
        case .dateEquals: moments(==)
        case .dateLessThan: moments(<)
        case .dateLessThanEquals: moments(<=)
        case .dateGreaterThan: moments(>)
        case .dateGreaterThanEquals: moments(>=)
        case .bool: value.lowercased == wanted.lowercased
        case .ipAddress:
            AddressRange(String(decoding: wanted, as: UTF8.self))?.contains(String(decoding: value, as: UTF8.self))
                ?? false
        case .null: false
        }
    }

    private static func number(_ text: [UInt8]) -> Double? { Double(String(decoding: text, as: UTF8.self)) }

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

extension JSONDocument {
    /// Texts, numbers and truth values, as texts.
    fileprivate var scalars: [[UInt8]]? {
        switch self {
        case .string(let text), .number(let text): return [text]
        case .bool(let value): return [Array("\(value)".utf8)]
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
