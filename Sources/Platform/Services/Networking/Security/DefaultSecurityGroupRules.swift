import JSON
import PlatformKit

/// The rules that new security groups get, in all projects. Groups that exist keep theirs.
enum DefaultSecurityGroupRules: Resource {
    static let kind = Kind(
        "default_security_group_rule", "default_security_group_rules", title: "DefaultSecurityGroupRule",
        SecurityGroupRules.kind.attributes.filter { copied.dropLast(2).contains($0.name) } + [
            // PARENT stands for the new group itself.
            Attribute("remote_group_id", .unsetBy("", .choice(["PARENT"]))),
            Attribute("remote_address_group_id", .only(.null), .transient),
            Attribute("used_in_default_sg", .bool, default: false),
            Attribute("used_in_non_default_sg", .bool, default: true),
        ])
    private static let copied = [
        "direction", "ethertype", "protocol", "port_range_min", "port_range_max", "remote_ip_prefix", "remote_group_id",
        "description",
    ]
    private static let maxCount = 50

    /// The requests for a new group's rules.
    static func rules(for group: Entity, _ tx: Transaction) throws -> [JSONValue] {
        let column = group.text("name") == SecurityGroups.defaultName ? "used_in_default_sg" : "used_in_non_default_sg"
        return try tx.all(Self.self, "\(column) = 1").map { template in
            var rule = template
            if rule["remote_group_id"] != .null { rule["remote_group_id"] = group["id"] }
            let own = [JSONMember("security_group_id", group["id"]), JSONMember("project_id", group["project_id"])]
            return .object(copied.map { JSONMember($0, rule[$0]) } + own)
        }
    }

    static func prepare(_ rule: inout Entity, _ tx: Transaction) throws {
        rule["project_id"] = ""
        try SecurityGroupRules.settleMatch(&rule)
        let others = try tx.all(Self.self)
        guard others.count < maxCount else { throw Fault.conflict("There are at most \(maxCount) default rules.") }
        let match = SecurityTranslation.match(of: rule)
        let same = others.first { other in
            SecurityTranslation.match(of: other) == match
                && ["used_in_default_sg", "used_in_non_default_sg"].contains { other.flag($0) && rule.flag($0) }
        }
        guard let same else { return }
        throw Fault.named(
            409, "DefaultSecurityGroupRuleExists", "Default security group rule already exists. Rule id is \(same.id).")
    }

    static func visibility(to project: String) -> Condition? { ("1 = 1", []) }
}
