import PlatformKit
import ServiceAPI

/// Whose security groups or floating IPs are listed.
struct ProxyOwnerQuery: Query {
    @Field([.ignored { $0.isAdmin }, .computeFlag]) var allTenants: Bool?
}

/// Creates or changes a security group.
struct ProxySecurityGroupRequest: Document {
    static let envelope: Envelope = "security_group"
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.notNull) var name: String?
    @Field(.notNull) var description: String?

    /// The same for the networking service.
    var fields: SecurityGroupView {
        var fields = SecurityGroupView()
        if let name { fields.name = name }
        if let description { fields.description = description }
        return fields
    }
}

/// Admits packets from a group, or else from a prefix.
struct ProxyRuleRequest: Document {
    static let envelope: Envelope = "security_group_rule"

    @Field var parentGroupID: SecurityGroupID
    var ipProtocol: String?
    var groupID: SecurityGroupID?
    @Field(.ignoresNull) var cidr = "0.0.0.0/0"
    /// -1 stands for any.
    var fromPort, toPort: Int?
}

/// The name or id of the network that a floating IP is to come from.
struct ProxyPoolRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    var pool: String?
}

/// The actions `addFloatingIp` and `removeFloatingIp`.
struct FloatingIPActionRequest: Document {
    @Field var address: String
    var fixedAddress: String?
}

/// The action `addFixedIp`.
struct AddFixedIPRequest: Document {
    @Field("networkId") var networkID: NetworkID
}

/// The action `removeFixedIp`.
struct RemoveFixedIPRequest: Document {
    @Field var address: String
}
