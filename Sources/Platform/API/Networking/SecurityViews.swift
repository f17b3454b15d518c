package import Addressing
package import PlatformKit

/// A set of firewall rules for ports.
package struct SecurityGroupView: NetworkResource {
    package static let name = "security_group"

    @Field(.assignedID) package var id: SecurityGroupID
    @Field(.inline) package var common: StandardAttributes
    @Field([.text, .writable]) package var name = ""
    @Field(.writable) package var stateful = true
    @Field(.readOnly) package var shared = false
    @Field(.computed) package var securityGroupRules: [SecurityGroupRuleView] = []

    package init() {}
}

/// Packets that a security group allows.
package struct SecurityGroupRuleView: NetworkResource {
    /// The IP version of the packets.
    package enum Ethertype: String, NeutronChoice {
        case ipv4 = "IPv4"
        case ipv6 = "IPv6"
    }

    package static let name = "security_group_rule"

    @Field(.assignedID) package var id: SecurityGroupRuleID
    @Field(.inline) package var common: StandardAttributes
    @Field([.canonicalID, .writable]) package var securityGroupID: SecurityGroupID
    @Field(.writable) package var direction: TrafficDirection
    @Field(.writable) package var ethertype = Ethertype.ipv4
    /// A name or a number.
    @Field([.shortTextOrInteger, .writable]) package var `protocol`: String?
    @Field(.writable) package var portRangeMin: Int?
    @Field(.writable) package var portRangeMax: Int?
    @Field(["remote_ip_prefix", .emptyIsNil, .addressOrPrefix, .writable]) package var remotePrefix: String?
    @Field(.readOnly) package var normalizedCIDR: IPPrefix?
    @Field([.emptyIsNil, .text, .writable]) package var remoteGroupID: SecurityGroupID?
    @Field([.canonicalID, .writable]) package var remoteAddressGroupID: AddressGroupID?
    /// Equal for rules that allow the same packets.
    @Field package var signature = ""

    package init() {}

    /// The request for a rule that admits incoming packets.
    package init(ingressTo groupID: SecurityGroupID, remotePrefix: String?) {
        self.init()
        securityGroupID = groupID
        direction = .ingress
        ethertype = remotePrefix?.contains(":") == true ? .ipv6 : .ipv4
        self.remotePrefix = remotePrefix
    }
}
