import PlatformKit
import ServiceAPI

/// Bandwidth limits and DSCP marks for ports, or for all ports of a network.
struct QoSPolicy: NetworkResource {
    static let name = "policy"
    static let collection = "policies"

    @Field(.assignedID) var id: QoSPolicyID
    @Field(.inline) var common: StandardAttributes
    @Field([.text, .writable]) var name = ""
    @Field([.admin, .writable]) var shared = false
    @Field(.writable) var isDefault = false
    @Field(.computed) var rules: [Either<BandwidthLimitRule, DSCPMarkingRule>] = []
}

/// How QoS policies are checked, shown and deleted.
enum QoSPolicies: Resource {
    typealias Item = QoSPolicy

    static let title = "QosPolicy"
    static let table = "qos_policy"
    static var sharing: WritableKeyPath<Item, Bool>? { \.shared }

    static func prepare(_ policy: inout QoSPolicy, _ tx: Transaction) throws { try checkDefault(policy, tx) }
    static func update(_ policy: inout QoSPolicy, from old: QoSPolicy, _ tx: Transaction) throws {
        try checkDefault(policy, tx)
    }

    static func delete(_ policy: QoSPolicy, _ tx: Transaction) throws {
        func requireUnused(by type: (some Resource).Type) throws {
            guard let user = try tx.first(type, "qos_policy_id = ?", policy.id) else { return }
            throw inUse(policy.id, by: "\(type.table) \(user.id)")
        }
        try requireUnused(by: Networks.self)
        try requireUnused(by: Ports.self)
        try requireUnused(by: FloatingIPs.self)
        try tx.deleteAll(BandwidthLimitRules.self, "qos_policy_id = ?", policy.id)
        try tx.deleteAll(DSCPMarkingRules.self, "qos_policy_id = ?", policy.id)
    }

    static func complete(_ policy: inout QoSPolicy, _ tx: Transaction) throws {
        policy.rules = try BandwidthLimitRules.views(in: policy.id, tx).map { .first($0) }
        policy.rules += try DSCPMarkingRules.views(in: policy.id, tx).map { .second($0) }
    }

    /// Throws unless the caller sees the policy that a request gives to a network, port or floating IP.
    static func checkReference(_ field: Field<QoSPolicyID?>, _ tx: Transaction) throws {
        if field.isGiven, let id = field.wrappedValue { _ = try tx.visible(Self.self, id) }
    }

    private static func checkDefault(_ policy: QoSPolicy, _ tx: Transaction) throws {
        let other = "project_id = ? AND is_default = 1 AND id <> ?"
        guard policy.isDefault, try tx.count("qos_policy", other, policy.projectID, policy.id) > 0 else {
            return
        }
        throw Fault.named(409, "QoSPolicyDefaultAlreadyExists", "The project already has a default QoS policy.")
    }
}
