import Addressing
import PlatformKit
import ServiceAPI

/// What a security group allows: an ACL each.
enum SecurityGroupRules: Resource {
    typealias Item = SecurityGroupRuleView

    static let title = "SecurityGroupRule"
    static let hasQuota = true

    fileprivate static let protocols = [
        "hopopt": 0, "icmp": 1, "igmp": 2, "ipip": 4, "tcp": 6, "egp": 8, "udp": 17, "dccp": 33, "ipv6-encap": 41,
        "ipv6-route": 43, "ipv6-frag": 44, "rsvp": 46, "gre": 47, "esp": 50, "ah": 51, "icmpv6": 58, "ipv6-icmp": 58,
        "ipv6-nonxt": 59, "ipv6-opts": 60, "ospf": 89, "vrrp": 112, "pgm": 113, "sctp": 132, "udplite": 136,
    ]
    /// The protocols whose ports OVN can match.
    static let transports = [6: "tcp", 17: "udp", 132: "sctp"]

    static func prepareList(of project: String?, _ call: Call, _ context: Context) throws {
        try SecurityGroups.prepareList(of: project, call, context)
    }

    static func prepare(_ rule: inout SecurityGroupRuleView, _ tx: Transaction) throws {
        let group = try tx.owned(SecurityGroups.self, rule.securityGroupID)
        rule.projectID = group.projectID
        try settleMatch(&rule)
        if let id = rule.remoteGroupID { _ = try tx.visible(SecurityGroups.self, id) }
        if let id = rule.remoteAddressGroupID { _ = try tx.visible(AddressGroups.self, id) }
        let signature = SecurityTranslation.match(of: rule)
        rule.signature = signature
        if let same = try tx.first(Self.self, "security_group_id = ? AND signature = ?", group.id, signature) {
            throw Fault.named(
                409, "SecurityGroupRuleExists", "Security group rule already exists. Rule id is \(same.id).")
        }
        try SizeLimits.requireRoom(forRule: rule, tx)
    }

    static func visibility(to project: String) -> Condition? {
        RBACPolicies.grants("security_group_rule.security_group_id", to: project)
    }

    static func invalidate(_ rule: SecurityGroupRuleView, _ tx: Transaction) throws {
        try tx.touch(SecurityGroups.self, rule.securityGroupID)
        try tx.markPending(.rule, [rule.id])
    }

    /// Checks which packets a rule describes, and writes that in its usual form.
    static func settleMatch(_ rule: inout SecurityGroupRuleView) throws {
        let name = rule.protocol?.lowercased()
        rule.protocol = name == "" || name == "any" ? nil : name
        try checkProtocol(rule)
        let remotes = [rule.remotePrefix, rule.remoteGroupID?.text, rule.remoteAddressGroupID?.text].compactMap(\.self)
        guard remotes.count <= 1 else {
            throw Fault.named(
                400, "SecurityGroupMultipleRemoteEntites",
                "Only one of remote_ip_prefix, remote_group_id and remote_address_group_id may be provided.")
        }
        guard let remote = rule.remotePrefix, let prefix = IPPrefix(remote) else { return }
        guard rule.ethertype == (prefix.version == 6 ? .ipv6 : .ipv4) else {
            throw Fault.named(
                400, "SecurityGroupRuleParameterConflict",
                "Conflicting value ethertype \(rule.ethertype.rawValue) for CIDR \(prefix)")
        }
        rule.normalizedCIDR = prefix
        if !remote.contains("/") { rule.remotePrefix = prefix.description }
    }

    private static func checkProtocol(_ rule: SecurityGroupRuleView) throws {
        func refuse(_ name: String, _ message: String) -> Fault { .named(400, "SecurityGroup" + name, message) }
        let low = rule.portRangeMin
        let high = rule.portRangeMax
        guard let name = rule.protocol else {
            guard low == nil, high == nil else {
                throw refuse("ProtocolRequiredWithPorts", "Must also specify protocol if port range is given.")
            }
            return
        }
        guard let number = rule.protocolNumber, (0...255).contains(number) else {
            throw refuse(
                "RuleInvalidProtocol",
                "Security group rule protocol \(name) not supported. Only protocol values "
                    + "[\(protocols.keys.sorted().joined(separator: ", "))] and integer representations [0 to 255] are supported."
            )
        }
        guard rule.ethertype == .ipv6 || ![43, 44, 58, 59, 60].contains(number) else {
            throw refuse(
                "EthertypeConflictWithProtocol", "Invalid ethertype IPv4 for protocol \(name).")
        }
        guard low != nil || high != nil else { return }
        if transports[number] != nil {
            if let wrong = [low, high].compactMap({ $0 }).first(where: { !(1...65_535).contains($0) }) {
                throw refuse("InvalidPortValue", "Invalid value for port \(wrong)")
            }
            guard let low, let high, low <= high else {
                throw refuse("InvalidPortRange", "For TCP/UDP protocols, port_range_min must be <= port_range_max")
            }
        } else if number == 1 || number == 58 {
            for (name, value) in [("type", low ?? 0), ("code", high ?? 0)] where !(0...255).contains(value) {
                throw refuse("InvalidIcmpValue", "Invalid value for ICMP \(name) \(value). It must be 0 to 255.")
            }
            guard low != nil else {
                throw refuse(
                    "MissingIcmpType",
                    "ICMP code (port-range-max) is provided but ICMP type (port-range-min) is missing.")
            }
        } else {
            throw refuse("InvalidProtocolForPort", "Ports can be given only for TCP, UDP and SCTP.")
        }
    }
}

extension SecurityGroupRuleView {
    /// `nil`: any.
    var protocolNumber: Int? {
        let number = self.protocol.flatMap { SecurityGroupRules.protocols[$0] ?? Int($0) }
        return number == 1 && ethertype == .ipv6 ? 58 : number
    }
}
