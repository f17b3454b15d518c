import PlatformKit
import ServiceAPI

/// Shares a resource with one project or all.
struct RBACPolicy: NetworkResource {
    static let name = "rbac_policy"
    static let collection = "rbac_policies"

    @Field(.assignedID) var id: ResourceID<RBACPolicy>
    @Field(.inline) var common: StandardAttributes
    @Field(.fixed) var objectType: ObjectType
    /// Of the kind that `objectType` names.
    @Field([.canonicalID, .fixed]) var objectID: String
    @Field(.fixed) var action: Action
    /// A project's id, or `*`.
    @Field([.text, .word(or: ".-_*"), .writable]) var targetTenant: String
}

extension RBACPolicy {
    /// What the other projects may use the resource as.
    enum Action: String, NeutronChoice {
        case shared = "access_as_shared"
        case external = "access_as_external"
    }

    /// The resources that can be shared, by their tables.
    enum ObjectType: String, NeutronChoice {
        case addressGroup = "address_group"
        case addressScope = "address_scope"
        case network
        case qosPolicy = "qos_policy"
        case securityGroup = "security_group"
        case subnetpool

        var rules: any Resource.Type {
            switch self {
            case .addressGroup: AddressGroups.self
            case .addressScope: AddressScopes.self
            case .network: Networks.self
            case .qosPolicy: QoSPolicies.self
            case .securityGroup: SecurityGroups.self
            case .subnetpool: SubnetPools.self
            }
        }
    }

    /// The query for the projects that use the object `?1` in the way that the policy allows.
    var usersQuery: String {
        switch objectType {
        case .addressGroup: "SELECT project_id FROM security_group_rule WHERE remote_address_group_id = ?1"
        case .addressScope: "SELECT project_id FROM subnetpool WHERE address_scope_id = ?1"
        case .subnetpool: "SELECT project_id FROM subnet WHERE subnetpool_id = ?1"
        case .network where action == .external:
            """
            SELECT project_id FROM floatingip WHERE floating_network_id = ?1
            UNION SELECT router.project_id FROM router JOIN port ON port.id = gateway_port_id WHERE network_id = ?1
            """
        case .network:
            """
            SELECT project_id FROM port WHERE network_id = ?1
            UNION SELECT member.project_id FROM member JOIN subnet ON subnet.id = subnet_id WHERE network_id = ?1
            """
        case .qosPolicy:
            """
            SELECT project_id FROM port WHERE qos_policy_id = ?1
            UNION SELECT project_id FROM network WHERE qos_policy_id = ?1
            """
        case .securityGroup:
            """
            SELECT project_id FROM port JOIN link ON source_id = port.id
            WHERE relation = 'security_groups' AND target = ?1
            UNION SELECT project_id FROM security_group_rule WHERE remote_group_id = ?1
            """
        }
    }
}
