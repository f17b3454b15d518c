import Addressing
import JSON
import PlatformKit
import SQL

/// Sets of firewall rules for ports: a port group each.
enum SecurityGroups: Resource {
    static let kind = Kind(
        "security_group", "security_groups", title: "SecurityGroup",
        [.name, Attribute("stateful", .bool, default: true), Attribute("shared", .bool, .readOnly, default: false)])
    static let quota: String? = "security_group"
    static let isShareable = true
    static let defaultName = "default"

    /// The project's default group, which is created on first use, whatever the quotas are.
    @discardableResult
    static func defaultGroup(of project: String, _ tx: Transaction) throws -> Entity {
        if let group = try tx.first(Self.self, "project_id = ? AND name = ?", project, defaultName) { return group }
        var own = tx.elevated
        own.checksQuotas = false
        return try own.create(
            Self.self, ["name": .string(defaultName), "description": "Default security group"],
            preset: ["id": .string(tx.world.newID()), "project_id": .string(project)])
    }

    /// Clients expect the default group in the first list that they ask for, administrators also of another project.
    static func ensureDefault(for call: Call, _ context: Context) throws {
        let named = call.caller?.isAdmin == true ? call.query("project_id") ?? call.query("tenant_id") : nil
        guard let project = named ?? call.caller?.project?.id, !project.isEmpty,
            (try? ValueType.hostName.convert(.string(project), of: "project_id"))?.string == project,
            try context.read(
                nil, { try $0.count("security_group", "project_id = ? AND name = ?", project, defaultName) }) == 0
        else { return }
        try context.write { try defaultGroup(of: project, $0) }
    }

    static func prepare(_ group: inout Entity, _ tx: Transaction) throws {
        // Only `defaultGroup` presets the id.
        guard !group.given.contains("id") else { return }
        guard group.text("name").lowercased() != defaultName else { throw defaultExists }
        try defaultGroup(of: group.project, tx)
    }

    static func created(_ group: Entity, _ tx: Transaction) throws {
        for rule in try DefaultSecurityGroupRules.rules(for: group, tx) { try tx.create(SecurityGroupRules.self, rule) }
    }

    static func update(_ group: inout Entity, from old: Entity, _ tx: Transaction) throws {
        if group.changes("name", from: old) {
            guard old.text("name") != defaultName else {
                throw Fault.named(
                    409, "SecurityGroupCannotUpdateDefault", "The default security group cannot be renamed.")
            }
            guard group.text("name").lowercased() != defaultName else { throw defaultExists }
        }
        if group.changes("stateful", from: old) { try requireUnused(group, tx) }
    }

    static func delete(_ group: Entity, _ tx: Transaction) throws {
        try requireUnused(group, tx)
        guard tx.isAdmin || group.text("name") != defaultName else {
            throw Fault.named(
                409, "SecurityGroupCannotRemoveDefault", "Insufficient rights for removing default security group.")
        }
        try tx.deleteAll(SecurityGroupRules.self, "security_group_id = ?", group.id)
        try tx.deleteAll(SecurityGroupRules.self, "remote_group_id = ?", group.id)
    }

    static func complete(_ view: inout [String: JSONValue], of group: Entity, _ tx: Transaction) throws {
        let rules = try tx.all(SecurityGroupRules.self, "security_group_id = ?", group.id)
        view["security_group_rules"] = .array(try rules.map { try tx.view(SecurityGroupRules.self, $0) })
    }

    static func invalidate(_ group: Entity, _ tx: Transaction) throws {
        try tx.markPending(.securityGroup, [group.id])
        try tx.markPending(.rule, tx.texts("SELECT id FROM security_group_rule WHERE security_group_id = ?", group.id))
    }

    private static let defaultExists = Fault.named(
        409, "SecurityGroupDefaultAlreadyExists", "Default security group already exists.")

    private static func requireUnused(_ group: Entity, _ tx: Transaction) throws {
        let ports = try tx.texts(
            "SELECT source_id FROM link WHERE relation = 'security_groups' AND target = ? LIMIT 1", group.id)
        guard ports.isEmpty else { throw kind.inUse(group.id, by: "ports") }
    }
}

/// What a security group allows: an ACL each.
enum SecurityGroupRules: Resource {
    static let kind = Kind(
        "security_group_rule", "security_group_rules", title: "SecurityGroupRule",
        [
            Attribute("security_group_id", .id, .required),
            Attribute("direction", .choice(["ingress", "egress"]), .required),
            Attribute("ethertype", .choice(["IPv4", "IPv6"]), default: "IPv4"),
            Attribute("protocol", .nullable(.textOrNumber)),
            Attribute("port_range_min", .nullable(.integer(.min ... .max))),
            Attribute("port_range_max", .nullable(.integer(.min ... .max))),
            Attribute("remote_ip_prefix", .unsetBy("", .addressOrPrefix)),
            Attribute("normalized_cidr", .prefix, .readOnly), Attribute("remote_group_id", .unsetBy("", .name)),
            Attribute("remote_address_group_id", .nullable(.id)),
            // Equal for rules that allow the same packets.
            Attribute("signature", .name, .hidden),
        ])
    static let quota: String? = "security_group_rule"

    private static let protocols = [
        "hopopt": 0, "icmp": 1, "igmp": 2, "ipip": 4, "tcp": 6, "egp": 8, "udp": 17, "dccp": 33, "ipv6-encap": 41,
        "ipv6-route": 43, "ipv6-frag": 44, "rsvp": 46, "gre": 47, "esp": 50, "ah": 51, "icmpv6": 58, "ipv6-icmp": 58,
        "ipv6-nonxt": 59, "ipv6-opts": 60, "ospf": 89, "vrrp": 112, "pgm": 113, "sctp": 132, "udplite": 136,
    ]
    /// The protocols whose ports OVN can match.
    static let transports = [6: "tcp", 17: "udp", 132: "sctp"]

    /// `nil`: any.
    static func protocolNumber(of rule: Entity) -> Int? {
        let name = rule.text("protocol")
        let number = protocols[name] ?? Int(name)
        return number == 1 && rule.text("ethertype") == "IPv6" ? 58 : number
    }

    static func prepare(_ rule: inout Entity, _ tx: Transaction) throws {
        let group = try tx.owned(SecurityGroups.self, rule.text("security_group_id"))
        rule["project_id"] = group["project_id"]
        try settleMatch(&rule)
        if let id = rule["remote_group_id"].string { _ = try tx.visible(SecurityGroups.self, id) }
        if let id = rule["remote_address_group_id"].string { _ = try tx.visible(AddressGroups.self, id) }
        let signature = SecurityTranslation.match(of: rule)
        rule["signature"] = .string(signature)
        if let same = try tx.first(Self.self, "security_group_id = ? AND signature = ?", group.id, signature) {
            throw Fault.named(
                409, "SecurityGroupRuleExists", "Security group rule already exists. Rule id is \(same.id).")
        }
        try SizeLimits.requireRoom(forRule: rule, tx)
    }

    static func visibility(to project: String) -> Condition? {
        RBACPolicies.grants("security_group_rule.security_group_id", to: project)
    }

    static func invalidate(_ rule: Entity, _ tx: Transaction) throws {
        try tx.touch(SecurityGroups.self, rule.text("security_group_id"))
        try tx.markPending(.rule, [rule.id])
    }

    /// Checks which packets a rule describes, and writes that in its usual form.
    static func settleMatch(_ rule: inout Entity) throws {
        let name = rule.text("protocol").lowercased()
        rule["protocol"] = name.isEmpty || name == "any" ? .null : .string(name)
        try checkProtocol(rule)
        let remotes = ["remote_ip_prefix", "remote_group_id", "remote_address_group_id"].compactMap { rule[$0].string }
        guard remotes.count <= 1 else {
            throw Fault.named(
                400, "SecurityGroupMultipleRemoteEntites",
                "Only one of remote_ip_prefix, remote_group_id and remote_address_group_id may be provided.")
        }
        guard let prefix = IPPrefix(rule.text("remote_ip_prefix")) else { return }
        guard "IPv\(prefix.version)" == rule.text("ethertype") else {
            throw Fault.named(
                400, "SecurityGroupRuleParameterConflict",
                "Conflicting value ethertype \(rule.text("ethertype")) for CIDR \(prefix)")
        }
        rule["normalized_cidr"] = JSONValue(prefix)
        if !rule.text("remote_ip_prefix").contains("/") { rule["remote_ip_prefix"] = JSONValue(prefix) }
    }

    private static func checkProtocol(_ rule: Entity) throws {
        func refuse(_ name: String, _ message: String) -> Fault { .named(400, "SecurityGroup" + name, message) }
        let (low, high) = (rule["port_range_min"].integer, rule["port_range_max"].integer)
        guard rule["protocol"] != .null else {
            guard low == nil, high == nil else {
                throw refuse("ProtocolRequiredWithPorts", "Must also specify protocol if port range is given.")
            }
            return
        }
        guard let number = protocolNumber(of: rule), (0...255).contains(number) else {
            throw refuse(
                "RuleInvalidProtocol",
                "Security group rule protocol \(rule.text("protocol")) not supported. Only protocol values "
                    + "[\(protocols.keys.sorted().joined(separator: ", "))] and integer representations [0 to 255] are supported."
            )
        }
        guard rule.text("ethertype") == "IPv6" || ![43, 44, 58, 59, 60].contains(number) else {
            throw refuse(
                "EthertypeConflictWithProtocol", "Invalid ethertype IPv4 for protocol \(rule.text("protocol")).")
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

/// Named sets of prefixes for security group rules: two address sets each.
enum AddressGroups: Resource {
    static let kind = Kind(
        "address_group", "address_groups", title: "AddressGroup",
        [.name, Attribute("addresses", addresses, .fixed), Attribute("shared", .bool, .readOnly, default: false)])
    static let isShareable = true
    static let quota: String? = "address_group"
    private static let addresses = ValueType.list(.addressOrPrefix, maxCount: 10_000)

    static func prepare(_ group: inout Entity, _ tx: Transaction) throws {
        group["addresses"] = .array(prefixes(group["addresses"]).sorted().map(JSONValue.init))
        try SizeLimits.requireRoom(forAddresses: group.list("addresses").count, in: group, tx)
    }

    static func delete(_ group: Entity, _ tx: Transaction) throws {
        guard try tx.count("security_group_rule", "remote_address_group_id = ?", group.id) > 0 else { return }
        throw kind.inUse(group.id, by: "security group rules")
    }

    static func invalidate(_ group: Entity, _ tx: Transaction) throws { try tx.markPending(.addressGroup, [group.id]) }

    /// `add_addresses` and `remove_addresses`.
    static func changeAddresses(_ group: Entity, _ body: JSONValue, isAdding: Bool, _ tx: Transaction) throws {
        let named = prefixes(try addresses.convert(body["addresses"] ?? "missing", of: "addresses"))
        let present = prefixes(group["addresses"])
        if let wrong = (isAdding ? named.intersection(present) : named.subtracting(present)).min() {
            throw isAdding
                ? Fault.named(400, "AddressesAlreadyExist", "Address \(wrong) is already in the address group.")
                : Fault.named(404, "AddressesNotFound", "Address \(wrong) is not in the address group.")
        }
        if isAdding { try SizeLimits.requireRoom(forAddresses: named.count, in: group, tx) }
        let result = JSONValue.array(present.symmetricDifference(named).sorted().map(JSONValue.init))
        try tx.set(Self.self, group, ["addresses": addresses.convert(result, of: "addresses")])
    }

    private static func prefixes(_ list: JSONValue) -> Set<IPPrefix> {
        Set((list.array ?? []).compactMap { IPPrefix($0.string ?? "") })
    }
}
