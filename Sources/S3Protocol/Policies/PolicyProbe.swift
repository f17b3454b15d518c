/// Turns the evaluation of policies for one request into one for many: for all keys with a prefix, and for all values
/// of the conditions that describe a request. It travels with the request's `MatchBudget`.
///
/// A statement that applies to only some of those requests is open. The probe assumes that it applies or that it does
/// not, as it is told, and notes what that depends on.
package final class PolicyProbe {
    /// A statement that applies, or may.
    package struct Match: Hashable, Sendable {
        /// Such as `bucket policy, statement 2`.
        package let source: String
        package let isDenial: Bool
        /// Whether its policy can only take rights away, as that of a session.
        package let isLimit: Bool
        /// All of these have to hold; empty if it applies in any case.
        package let conditions: [String]
    }

    /// Which open statements count as applying.
    package struct Assumption: Sendable {
        let callerAllows, bucketAllows, denies: Bool

        /// The two extremes, each also with the opposite for the bucket's policy. An `Allow` there can take away what
        /// an ACL grants, if the policy is public and `RestrictPublicBuckets` is set.
        package static let all = [false, true].flatMap { denies in
            [!denies, denies].map { Assumption(callerAllows: !denies, bucketAllows: $0, denies: denies) }
        }
    }

    /// One resource, or all that begin with it.
    package struct Scope: Hashable, Sendable {
        package let arn: [UInt8]
        package let isPrefix: Bool

        /// - Parameter resource: the name of a bucket, perhaps with a slash and a key.
        package init(resource: [UInt8], isPrefix: Bool) {
            self.init(arn: PolicyQuestion.arn + resource, isPrefix: isPrefix)
        }

        package init(arn: [UInt8], isPrefix: Bool) {
            self.arn = arn
            self.isPrefix = isPrefix
        }

        /// What follows the bucket's name and its slash.
        package var key: [UInt8] { Array(arn.drop { $0 != UInt8(ascii: "/") }.dropFirst()) }
    }

    package private(set) var matches: [Match] = []
    /// The parts of the prefix for which the result does not hold, and which have to be probed themselves.
    package private(set) var exceptions: Set<Scope> = []
    /// Whether the policies took more work than a request may cause.
    package private(set) var isExhausted = false

    /// The policy that is being evaluated.
    var policy = (name: "", isLimit: false)
    private let assumption: Assumption
    private let isPrefix, allowsExceptions: Bool
    private let isKnown: (String) -> Bool
    /// Of the statement that is being evaluated.
    private var conditions: [String] = []

    /// - Parameters:
    ///   - isPrefix: whether the resource of each question stands for all that begin with it.
    ///   - allowsExceptions: otherwise a statement for a part of the prefix is open.
    ///   - isKnown: whether a condition key, in lower case, has the same values in all the requests.
    package init(
        assuming assumption: Assumption, isPrefix: Bool, allowsExceptions: Bool, isKnown: @escaping (String) -> Bool
    ) {
        self.assumption = assumption
        self.isPrefix = isPrefix
        self.allowsExceptions = allowsExceptions
        self.isKnown = isKnown
    }

    /// Whether the resources of a statement cover those of the probe. If that is open, they count as covering them.
    func match(_ resources: PolicyStatement.Patterns, _ arn: [UInt8], _ context: PolicyContext) -> PolicyOutcome {
        var open: [[UInt8]] = []
        var found: Set<Scope> = []
        for (text, pattern) in zip(resources.patterns, resources.compiled) {
            let isExact = pattern.isReadable(context) && pattern.variableKeys.allSatisfy(isKnown)
            guard let wildcards = pattern.resolved(context, knowing: isKnown) else { continue }
            switch wildcards.coverage(of: arn, isPrefix: isPrefix, context.budget) {
            case .nothing: break
            case .everything where isExact: return PolicyOutcome(!resources.isInverse)
            case .only(let start, let isPrefix) where allowsExceptions:
                found.insert(Scope(arn: start, isPrefix: isPrefix))
            case .everything, .only, .unknown: open.append(text)
            }
        }
        exceptions.formUnion(found)
        guard !open.isEmpty else { return PolicyOutcome(resources.isInverse) }
        let names = open.map { String(decoding: $0, as: UTF8.self) }.joined(separator: ", ")
        conditions.append((resources.isInverse ? "NotResource " : "Resource ") + names)
        return PolicyOutcome(true)
    }

    /// Whether a condition depends on the request. It is then noted, and counts as holding.
    func leavesOpen(_ condition: PolicyCondition) -> Bool {
        guard !condition.keys.allSatisfy(isKnown) else { return false }
        conditions.append(condition.text)
        return true
    }

    /// Ends the evaluation of a statement, and returns the outcome that counts.
    func conclude(_ statement: PolicyStatement, number: Int, _ outcome: PolicyOutcome, _ budget: MatchBudget)
        -> PolicyOutcome
    {
        let open = exchange(&conditions, with: [])
        isExhausted = budget.isExhausted
        guard statement.isDenial ? outcome.mayHold : outcome.mustHold else { return outcome }
        matches.append(
            Match(
                source: "\(policy.name), statement \(number)", isDenial: statement.isDenial, isLimit: policy.isLimit,
                conditions: open))
        let allows = statement.principals == nil ? assumption.callerAllows : assumption.bucketAllows
        return open.isEmpty || (statement.isDenial ? assumption.denies : allows) ? outcome : PolicyOutcome(false)
    }
}
