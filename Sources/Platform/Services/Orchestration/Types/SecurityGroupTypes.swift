import JSON
import PlatformKit
import ServiceAPI

extension ResourceType {
    private static let ruleProperties: [Property] = [
        .string("direction").oneOf("ingress", "egress").or("ingress"),
        .string("ethertype").oneOf("IPv4", "IPv6").or("IPv4"), .string("protocol"),
        .integer("port_range_min").within(0...65535), .integer("port_range_max").within(0...65535),
        .string("remote_ip_prefix"),
        .reference("remote_group", .securityGroups),
    ]

    static let securityGroup = RESTResource(collection: .securityGroups, special: ["rules"], extra: applyRules)
        .type(
            "OS::Neutron::SecurityGroup", "A security group with its rules.",
            networkCommon + [
                .boolean("stateful").updatable,
                .list(
                    "rules",
                    of: ruleProperties + [
                        .string("remote_mode").oneOf("remote_ip_prefix", "remote_group_id").implying("remote_ip_prefix")
                    ]
                ).unsent.updatable,
            ])

    /// The group's own rules are recognized by their descriptions, so rules that others add stay.
    private static func applyRules(_ group: Resource) throws -> Bool {
        guard group.changed.contains("rules") else { return true }
        var rules = try (group["rules"]?.elements ?? []).map { rule in
            var body = try Property.apiBody(rule, ruleProperties, group.session)
            if rule["remote_mode"] == "remote_group_id" {
                (body[given: "remote_group_id"], body[given: "remote_ip_prefix"]) = (
                    body["remote_group_id"] ?? .string(group.id), .none
                )
            }
            return body
        }
        // A group without egress rules of its own keeps or regains the default ones.
        let hasEgress = rules.contains { $0["direction"] == "egress" }
        if !hasEgress {
            rules += [["direction": "egress", "ethertype": "IPv4"], ["direction": "egress", "ethertype": "IPv6"]]
        }
        var missing = Dictionary(
            rules.map {
                ("\(group.row.physicalName) \(group.context.store.signature(of: "rule " + $0.text).prefix(8))", $0)
            }
        ) { $1 }
        for rule in try group.view(SecurityGroupView.self)?.securityGroupRules ?? [] {
            let description = rule.description
            let isDefault =
                description.isEmpty && rule.direction == .egress
                && rule.protocol == nil && rule.remotePrefix == nil && rule.remoteGroupID == nil
            guard missing.removeValue(forKey: description) == .none,
                description.hasPrefix(group.row.physicalName) || isDefault && hasEgress
            else { continue }
            try group.session.sendUnlessGone("DELETE", .securityRules, [rule.id.text])
        }
        for (description, rule) in missing {
            let body = rule.with([
                JSONMember("description", .string(description)), JSONMember("security_group_id", .string(group.id)),
            ])
            do {
                try group.session.send("POST", .securityRules, body: ["security_group_rule": body])
            } catch NetworkFault.ruleExists {}
        }
        return true
    }

    /// A rule cannot be changed, so its description keeps the generated name.
    static let securityRule: ResourceType = {
        let api = RESTResource(
            collection: .securityRules, identity: .key(["security_group_id", "description"]),
            adjust: { rule, body in
                body[given: "protocol"] = body["protocol"] ?? "tcp"
                let own = rule.string("description").map { "\($0.prefix(180)) " } ?? ""
                body[given: "description"] = .string(own + "(\(rule.row.physicalName))")
            })
        // A rule that an earlier release has created without a protocol allows all of them, and stays as it is.
        let properties =
            ruleProperties.map { $0.name == "protocol" ? $0.implying("tcp").chosen() : $0 }
            + [.reference("security_group", .securityGroups).required]
        return api.type(
            "OS::Neutron::SecurityGroupRule", "One rule of a security group.", properties + [.string("description")]
        ).with { type in
            type.hasNaturalKey = false
            type.delete = { rule in
                guard try api.delete(rule) else { return false }
                // The group's own `rules` may have an equal one, which could not be added beside this.
                let id = try rule.resolvedID("security_group")
                for group in try rule.relatives([securityGroup.name], withID: id)
                where try group["rules"] != .none && group.changed.isEmpty && group.show() != .null {
                    group.changed = ["rules"]
                    _ = try applyRules(group)
                }
                return true
            }
            type.claims = { [try $0.key(properties.map(\.name))] }
        }
    }()
}
