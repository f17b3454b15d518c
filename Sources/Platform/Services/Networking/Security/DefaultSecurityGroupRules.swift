import PlatformKit
import ServiceAPI

/// The template of a security group rule.
struct DefaultSecurityGroupRule: NetworkResource {
    static let name = "default_security_group_rule"

    @Field(.assignedID) var id: ResourceID<DefaultSecurityGroupRule>
    @Field(.inline) var common: StandardAttributes
    @Field(.writable) var direction: TrafficDirection
    @Field(.writable) var ethertype = SecurityGroupRuleView.Ethertype.ipv4
    @Field([.shortTextOrInteger, .writable]) var `protocol`: String?
    @Field(.writable) var portRangeMin: Int?
    @Field(.writable) var portRangeMax: Int?
    @Field(["remote_ip_prefix", .emptyIsNil, .addressOrPrefix, .writable]) var remotePrefix: String?
    /// `PARENT` stands for the new group itself.
    @Field([.emptyIsNil, .oneOf(["PARENT"], ignoringCase: true), .writable]) var remoteGroupID: String?
    @Field([.unstored, .writable]) var remoteAddressGroupID = Null()
    @Field(.writable) var usedInDefaultSG = false
    @Field(.writable) var usedInNonDefaultSG = true

    /// The request for the rule in one group.
    fileprivate func rule(in group: SecurityGroupView) -> SecurityGroupRuleView {
        var rule = SecurityGroupRuleView()
        rule.projectID = group.projectID
        rule.securityGroupID = group.id
        rule.description = description
        rule.direction = direction
        rule.ethertype = ethertype
        rule.protocol = self.protocol
        rule.portRangeMin = portRangeMin
        rule.portRangeMax = portRangeMax
        rule.remotePrefix = remotePrefix
        rule.remoteGroupID = remoteGroupID == nil ? nil : group.id
        return rule
    }
}

/// The rules that new security groups get, in all projects. Groups that exist keep theirs.
enum DefaultSecurityGroupRules: Resource {
    typealias Item = DefaultSecurityGroupRule

    static let title = "DefaultSecurityGroupRule"
    private static let maxCount = 50

    /// The requests for a new group's rules.
    static func rules(for group: SecurityGroupView, _ tx: Transaction) throws -> [SecurityGroupRuleView] {
        let column = group.name == SecurityGroups.defaultName ? "used_in_default_sg" : "used_in_non_default_sg"
        return try tx.all(Self.self, "\(column) = 1").map { $0.rule(in: group) }
    }

    static func lockName(of template: DefaultSecurityGroupRule) -> String? { nil }

    static func prepare(_ template: inout DefaultSecurityGroupRule, _ tx: Transaction) throws {
        var rule = template.rule(in: .blank)
        try SecurityGroupRules.settleMatch(&rule)
        template.projectID = ""
        template.protocol = rule.protocol
        template.remotePrefix = rule.remotePrefix
        let others = try tx.all(Self.self)
        guard others.count < maxCount else { throw Fault.conflict("There are at most \(maxCount) default rules.") }
        let match = SecurityTranslation.match(of: rule)
        let same = others.first { other in
            SecurityTranslation.match(of: other.rule(in: .blank)) == match
                && (other.usedInDefaultSG && template.usedInDefaultSG
                    || other.usedInNonDefaultSG && template.usedInNonDefaultSG)
        }
        guard let same else { return }
        throw Fault.named(
            409, "DefaultSecurityGroupRuleExists", "Default security group rule already exists. Rule id is \(same.id).")
    }

    static func visibility(to project: String) -> Condition? { ("1 = 1", []) }
}
