internal import Access

/// An action, resource or condition value of a policy, which may have variables such as `${aws:username}`.
///
/// Source: AWS Identity and Access Management User Guide, "IAM policy elements: Variables and tags".
struct PolicyPattern: Sendable {
    private enum Piece: Sendable {
        case literal([UInt8])
        case wildcard(UInt8)
        /// The key is in lower case.
        case variable(key: String, fallback: [UInt8]?)
        case claim(key: String, fallback: [UInt8]?)
    }

    private var pieces: [Piece] = []
    /// The pattern itself if it has no variables.
    private var fixed: Wildcards?
    /// Names the first unknown variable. Such a variable matches anything, since it could have meant anything.
    private(set) var problem: String?
    /// The keys of the variables that are claims.
    private(set) var claimKeys: [String] = []

    /// The cost of one piece; see `MatchBudget`.
    private static let stepsPerPiece = 32

    /// - Parameters:
    ///   - hasWildcards: whether `*` and `?` are wildcards.
    ///   - allowsClaims: whether the claims of a web identity token are variables.
    init(_ text: [UInt8], hasWildcards: Bool, allowsClaims: Bool = false) {
        func isWildcard(_ byte: UInt8) -> Bool { hasWildcards && (byte == 0x2A || byte == 0x3F) }
        let lastBrace = text.lastIndex(of: UInt8(ascii: "}")) ?? -1
        var rest = text[...]
        while let byte = rest.first {
            if rest.startIndex < lastBrace, rest.starts(with: "${"), let end = rest.firstIndex(of: UInt8(ascii: "}")) {
                append(variable: rest[(rest.startIndex + 2)..<end], allowsClaims: allowsClaims)
                rest = rest[(end + 1)...]
            } else if isWildcard(byte) {
                pieces.append(.wildcard(byte))
                rest = rest.dropFirst()
            } else {
                let count = 1 + rest.dropFirst().prefix { $0 != UInt8(ascii: "$") && !isWildcard($0) }.count
                pieces.append(.literal(Array(rest.prefix(count))))
                rest = rest.dropFirst(count)
            }
        }
        if !hasVariables { fixed = resolved(PolicyContext({ _ in nil }, budget: MatchBudget())) }
    }

    var hasVariables: Bool {
        !claimKeys.isEmpty || pieces.contains { if case .variable = $0 { true } else { false } }
    }

    /// Those of claims too.
    var variableKeys: [String] {
        pieces.compactMap { piece in
            switch piece {
            case .variable(let key, _), .claim(let key, _): key
            case .literal, .wildcard: nil
            }
        }
    }

    /// `${*}`, `${?}` and `${$}` stand for those characters; `${key, 'text'}` has a default.
    private mutating func append(variable text: ArraySlice<UInt8>, allowsClaims: Bool) {
        if text.count == 1, text.allSatisfy("*?$".utf8.contains) { return pieces.append(.literal(Array(text))) }
        let name = text.prefix { $0 != UInt8(ascii: ",") }
        let key = String(decoding: name.trimmed, as: UTF8.self).lowercased()
        let quoted = text.dropFirst(name.count + 1).trimmed
        let hasFallback = quoted.count >= 2 && quoted.first == UInt8(ascii: "'") && quoted.last == UInt8(ascii: "'")
        let isClaim = allowsClaims && ConditionKeys.isClaim(key)
        guard isClaim || ConditionKeys.kind(of: key) != nil, hasFallback || name.count == text.count else {
            problem = problem ?? "The policy variable \(SavedText.quoted(text)) is not supported"
            return pieces.append(.wildcard(UInt8(ascii: "*")))
        }
        let fallback = hasFallback ? Array(quoted.dropFirst().dropLast()) : nil
        if isClaim { claimKeys.append(key) }
        pieces.append(isClaim ? .claim(key: key, fallback: fallback) : .variable(key: key, fallback: fallback))
    }

    /// Whether it has no unknown variable and no claim without a value. Either could have meant anything.
    func isReadable(_ context: PolicyContext) -> Bool {
        guard problem == nil else { return false }
        return claimKeys.isEmpty
            || pieces.allSatisfy { piece in
                guard case .claim(let key, let fallback) = piece else { return true }
                return context.value(ofClaim: key, or: fallback) != nil
            }
    }

    /// Returns the pattern with the request's values, which stand for themselves; `nil` if a variable has no value.
    ///
    /// - Parameter isKnown: a variable for which it is false matches anything.
    func resolved(_ context: PolicyContext, knowing isKnown: (String) -> Bool = { _ in true }) -> Wildcards? {
        if let fixed { return fixed }
        guard context.budget.spend(pieces.count * Self.stepsPerPiece) else { return nil }
        var pattern = Wildcards()
        for piece in pieces {
            switch piece {
            case .literal(let bytes): pattern.append(literal: bytes)
            case .wildcard(let byte): pattern.append(patternByte: byte)
            case .claim(let key, _) where !isKnown(key), .variable(let key, _) where !isKnown(key):
                pattern.append(patternByte: UInt8(ascii: "*"))
            case .claim(let key, let fallback):
                guard let value = context.value(ofClaim: key, or: fallback) else {
                    pattern.append(patternByte: UInt8(ascii: "*"))
                    continue
                }
                guard context.budget.spend(value.count) else { return nil }
                pattern.append(literal: value)
            case .variable(let key, let fallback):
                guard let value = context.values(of: key).first ?? fallback, context.budget.spend(value.count) else {
                    return nil
                }
                pattern.append(literal: value)
            }
        }
        return pattern
    }
}

/// The values of one request while one policy is evaluated. Each key is looked up once.
final class PolicyContext {
    let budget: MatchBudget
    private let lookUp: (String) -> [[UInt8]]?
    private let claims: Session.Claims?
    private var known: [String: [[UInt8]]]

    /// The cost of looking through the headers of a request; see `MatchBudget`.
    private static let stepsPerLookUp = 256

    init(_ lookUp: @escaping (String) -> [[UInt8]]?, budget: MatchBudget, claims: Session.Claims? = nil) {
        self.lookUp = lookUp
        self.budget = budget
        self.claims = claims
        known = claims ?? [:]
    }

    /// Whether the caller's credentials say nothing about a claim, not even that it was absent.
    func isUnknown(claim key: String) -> Bool { claims != nil && claims?[key] == nil }

    /// Returns the value of a claim as a variable; `nil` if it is unknown, empty or a list of several.
    func value(ofClaim key: String, or fallback: [UInt8]?) -> [UInt8]? {
        guard !isUnknown(claim: key) else { return nil }
        let values = values(of: key)
        guard values.count <= 1 else { return nil }
        return values.first { !$0.isEmpty } ?? fallback
    }

    /// Empty if the request does not have the key.
    func values(of key: String) -> [[UInt8]] {
        if let values = known[key] { return values }
        let values = budget.spend(Self.stepsPerLookUp) ? lookUp(key) ?? [] : []
        known[key] = values
        return values
    }
}

/// Whether part of a statement is true of a request. The three differ only in a stored policy with unreadable values.
struct PolicyOutcome {
    /// If unreadable values match nothing.
    private(set) var holds: Bool
    /// For at least one thing that they could have meant.
    var mayHold: Bool
    /// Whatever they meant.
    var mustHold: Bool

    init(_ holds: Bool) {
        (self.holds, mayHold, mustHold) = (holds, holds, holds)
    }

    /// - Parameter evaluate: takes whether unreadable values count as matching.
    init(isCertain: Bool, _ evaluate: (_ countsUnreadable: Bool) -> Bool) {
        self.init(evaluate(false))
        guard !isCertain, evaluate(true) != holds else { return }
        (mayHold, mustHold) = (true, false)
    }

    mutating func require(_ other: PolicyOutcome) {
        holds = holds && other.holds
        mayHold = mayHold && other.mayHold
        mustHold = mustHold && other.mustHold
    }
}
