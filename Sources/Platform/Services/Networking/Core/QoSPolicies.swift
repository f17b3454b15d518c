import JSON
import PlatformKit
import SQL

/// Bandwidth limits and DSCP marks for ports, or for all ports of a network.
enum QoSPolicies: Resource {
    static let kind = Kind(
        "policy", "policies", title: "QosPolicy", table: "qos_policy",
        [.name, .shared, Attribute("is_default", .bool, default: false)])
    static let isShareable = true
    static let ruleTypes: [(name: String, type: any Resource.Type)] = [
        ("bandwidth_limit", BandwidthLimitRules.self), ("dscp_marking", DSCPMarkingRules.self),
    ]

    static func prepare(_ policy: inout Entity, _ tx: Transaction) throws { try checkDefault(policy, tx) }
    static func update(_ policy: inout Entity, from old: Entity, _ tx: Transaction) throws {
        try checkDefault(policy, tx)
    }

    static func delete(_ policy: Entity, _ tx: Transaction) throws {
        for type in [Networks.self, Ports.self, FloatingIPs.self] as [any Resource.Type] {
            guard let user = try tx.first(type, "qos_policy_id = ?", policy.id) else { continue }
            throw kind.inUse(policy.id, by: "\(type.kind.member) \(user.id)")
        }
        for rules in ruleTypes { try tx.deleteAll(rules.type, "qos_policy_id = ?", policy.id) }
    }

    static func complete(_ view: inout [String: JSONValue], of policy: Entity, _ tx: Transaction) throws {
        view["rules"] = .array(
            try ruleTypes.flatMap { name, type in
                try tx.all(type, "qos_policy_id = ?", policy.id).map {
                    try tx.view(type, $0).with([JSONMember("type", .string(name))])
                }
            })
    }

    /// Throws unless the caller sees the policy that a request gives to a network, port or floating IP.
    static func checkReference(of entity: Entity, _ tx: Transaction) throws {
        guard entity.given.contains("qos_policy_id"), let id = entity["qos_policy_id"].string else { return }
        _ = try tx.visible(Self.self, id)
    }

    /// `GET /qos/rule-types/{type}`
    static func describe(ruleType name: String) throws -> JSONValue {
        guard let type = ruleTypes.first(where: { $0.name == name })?.type else {
            throw Fault.named(404, "QosRuleTypeNotFound", "QoS rule type \(name.prefix(80)) is not supported.")
        }
        let parameters: [JSONValue] = type.kind.attributes.compactMap { attribute in
            let name = JSONValue.string(attribute.name)
            switch attribute.type {
            case .integer where attribute.name == "dscp_mark":
                let values = JSONValue.array(DSCPMarkingRules.marks.map(JSONValue.integer))
                return ["parameter_name": name, "parameter_type": "choices", "parameter_values": values]
            case .choice(let values):
                return ["parameter_name": name, "parameter_type": "choices", "parameter_values": JSONValue(values)]
            case .integer(let range) where !attribute.options.contains(.readOnly):
                let values: JSONValue = ["start": .integer(range.lowerBound), "end": .integer(range.upperBound)]
                return ["parameter_name": name, "parameter_type": "range", "parameter_values": values]
            default: return nil
            }
        }
        return [
            "type": .string(name), "drivers": [["name": "OVNQosDriver", "supported_parameters": .array(parameters)]],
        ]
    }

    private static func checkDefault(_ policy: Entity, _ tx: Transaction) throws {
        let other = "project_id = ? AND is_default = 1 AND id <> ?"
        guard policy.flag("is_default"), try tx.count("qos_policy", other, policy.project, policy.id) > 0 else {
            return
        }
        throw Fault.named(409, "QoSPolicyDefaultAlreadyExists", "The project already has a default QoS policy.")
    }
}

/// A rule of a QoS policy. A policy has one of each type for each direction.
protocol QoSRule: Resource {
    /// Refuses values that the attributes' types allow.
    static func checkValues(_ rule: Entity) throws
}

extension QoSRule {
    static func checkValues(_ rule: Entity) throws {}
    static func prepare(_ rule: inout Entity, _ tx: Transaction) throws { try check(rule, tx) }
    static func update(_ rule: inout Entity, from old: Entity, _ tx: Transaction) throws { try check(rule, tx) }

    static func visibility(to project: String) -> Condition? {
        RBACPolicies.grants("\(kind.table).qos_policy_id", to: project)
    }

    static func invalidate(_ rule: Entity, _ tx: Transaction) throws {
        let policy = rule.text("qos_policy_id")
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

    private static func check(_ rule: Entity, _ tx: Transaction) throws {
        try checkValues(rule)
        let others = try tx.all(Self.self, "qos_policy_id = ? AND id <> ?", rule.text("qos_policy_id"), rule.id)
        guard let other = others.first(where: { !$0.changes("direction", from: rule) }) else { return }
        throw Fault.named(409, "QoSRulesConflict", "The rule conflicts with rule \(other.id) of the same policy.")
    }
}

enum BandwidthLimitRules: QoSRule {
    static let kind = Kind(
        "bandwidth_limit_rule", "bandwidth_limit_rules", title: "QosRule",
        [
            Attribute("qos_policy_id", .id, .readOnly), Attribute("max_kbps", .integer(1...Int(Int32.max)), .required),
            Attribute("max_burst_kbps", .integer(0...Int(Int32.max)), default: 0),
            Attribute("direction", .choice(["egress", "ingress"]), default: "egress"),
        ])
}

enum DSCPMarkingRules: QoSRule {
    static let kind = Kind(
        "dscp_marking_rule", "dscp_marking_rules", title: "QosRule",
        [Attribute("qos_policy_id", .id, .readOnly), Attribute("dscp_mark", .integer(0...63), .required)])
    /// The code points that Neutron lists. The others work too.
    static let marks = [0] + Array(stride(from: 8, through: 40, by: 2)) + [44, 46, 48, 56]
}
