import HAProxy
import Patterns
import PlatformKit
import ServiceAPI

/// One test of a request.
struct L7Rule: LoadBalancerPart {
    /// Clients repeat the policy of the path as a filter.
    struct Filters: Query {
        @Field(.inline) var part: PartFilters
        var l7policyID: [ResourceID<L7Policy>] = []
    }

    static let name = "rule"
    static let table = "l7rule"
    static let title = "L7Rule"
    static let maxPerPolicy = 50

    @Field(.assignedID) var id: ResourceID<L7Rule>
    @Field(.inline) var basics: OctaviaAttributes
    @Field var loadbalancerID: ResourceID<LoadBalancer>
    @Field var l7policyID: ResourceID<L7Policy>
    @Field(.writable) var type: BalancerPlan.Rule.Subject
    @Field(.writable) var compareType: BalancerPlan.Rule.Comparison
    @Field([.httpToken, .writable]) var key: String?
    @Field([.text, .writable]) var value: String
    @Field([.nullIsFalse, .writable]) var invert = false

    static func prepare(_ rule: inout L7Rule, _ tx: Transaction) throws {
        let policy = try tx.get(L7Policy.self, rule.l7policyID)
        try rule.join(policy.loadbalancerID, tx)
        guard try tx.count("l7rule", "l7policy_id = ?", policy.id) < maxPerPolicy else {
            throw Fault.conflict("An L7 policy has at most \(maxPerPolicy) rules.")
        }
        try rule.check()
    }

    static func update(_ rule: inout L7Rule, from old: L7Rule, _ tx: Transaction) throws { try rule.check() }

    static func conditions(_ filters: Filters, _ tx: Transaction) -> [Condition?] {
        filters.part.conditions + [matching("l7policy_id IN (?)", filters.l7policyID)]
    }

    private func check() throws {
        guard !value.isEmpty, !value.utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) else {
            throw Fault.invalid("A rule's value is not empty, and has no control characters.")
        }
        guard key != nil || ![.cookie, .header, .subjectField].contains(type) else {
            throw Fault.invalid("A rule of the type \(type.rawValue) needs a key.")
        }
        if type == .hasCertificate || type == .verifyResult {
            let isValid = type == .hasCertificate ? value.lowercased() == "true" : UInt16(value) != nil
            guard isValid, compareType == .equalTo else {
                throw Fault.invalid("SSL_CONN_HAS_CERT is EQUAL_TO True, and SSL_VERIFY_RESULT is EQUAL_TO a number.")
            }
        }
        guard compareType == .regex else { return }
        do { _ = try RegularExpression(value, isUnicode: false) } catch {
            throw Fault.invalid("The value is not a regular expression: \(error)")
        }
    }
}
