import PlatformKit
import ServiceAPI

/// A rule of a QoS policy. A policy has one of each type for each direction.
protocol QoSRule: NetworkResource {
    static var ruleType: QoSRuleType { get }
    var qosPolicyID: QoSPolicyID { get set }
    /// Only the policy's view has it.
    var type: QoSRuleType? { get set }
    var direction: TrafficDirection { get }
}

/// Limits the traffic of a port in one direction.
struct BandwidthLimitRule: QoSRule {
    static let name = "bandwidth_limit_rule"
    static let ruleType = QoSRuleType.bandwidthLimit
    static let rates = 1...Int(Int32.max)
    static let bursts = 0...Int(Int32.max)

    @Field(.assignedID) var id: ResourceID<BandwidthLimitRule>
    @Field(.inline) var common: StandardAttributes
    @Field(.assignedID) var qosPolicyID: QoSPolicyID
    @Field([.computed, .omitsNil]) var type: QoSRuleType?
    @Field([.range(BandwidthLimitRule.rates), .writable]) var maxKbps: Int
    @Field([.range(BandwidthLimitRule.bursts), .writable]) var maxBurstKbps = 0
    @Field(.writable) var direction = TrafficDirection.egress
}

/// Marks the packets that a port sends.
struct DSCPMarkingRule: QoSRule {
    static let name = "dscp_marking_rule"
    static let ruleType = QoSRuleType.dscpMarking

    @Field(.assignedID) var id: ResourceID<DSCPMarkingRule>
    @Field(.inline) var common: StandardAttributes
    @Field(.assignedID) var qosPolicyID: QoSPolicyID
    @Field([.computed, .omitsNil]) var type: QoSRuleType?
    @Field([.range(0...63), .writable]) var dscpMark: Int

    var direction: TrafficDirection { .egress }
}

typealias BandwidthLimitRules = QoSRules<BandwidthLimitRule>
typealias DSCPMarkingRules = QoSRules<DSCPMarkingRule>

/// How the rules of one type are checked and shown.
enum QoSRules<Item: QoSRule>: Resource {
    static var title: String { "QosRule" }

    /// As their policy shows them.
    static func views(in policy: QoSPolicyID, _ tx: Transaction) throws -> [Item] {
        var rules = try tx.views(Self.self, "qos_policy_id = ?", policy)
        for index in rules.indices { rules[index].type = Item.ruleType }
        return rules
    }

    static func prepare(_ rule: inout Item, _ tx: Transaction) throws { try check(rule, tx) }
    static func update(_ rule: inout Item, from old: Item, _ tx: Transaction) throws { try check(rule, tx) }

    static func visibility(to project: String) -> Condition? {
        RBACPolicies.grants("\(table).qos_policy_id", to: project)
    }

    static func invalidate(_ rule: Item, _ tx: Transaction) throws {
        let policy = rule.qosPolicyID
        // A new port gets the policy of its network without reading it.
        _ = try tx.all(Networks.self, "qos_policy_id = ?", policy)
        try tx.touch(QoSPolicies.self, policy)
        try tx.markPending(
            .port,
            tx.texts(
                "SELECT id FROM port WHERE qos_policy_id = ? OR network_id IN (SELECT id FROM network WHERE qos_policy_id = ?)",
                policy, policy))
        try tx.markPending(.floatingIP, tx.texts("SELECT id FROM floatingip WHERE qos_policy_id = ?", policy))
    }

    private static func check(_ rule: Item, _ tx: Transaction) throws {
        let others = try tx.all(Self.self, "qos_policy_id = ? AND id <> ?", rule.qosPolicyID, rule.id)
        guard let other = others.first(where: { $0.direction == rule.direction }) else { return }
        throw Fault.named(409, "QoSRulesConflict", "The rule conflicts with rule \(other.id) of the same policy.")
    }
}
