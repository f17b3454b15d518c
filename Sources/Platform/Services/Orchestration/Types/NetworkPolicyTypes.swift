import JSON
import PlatformKit

extension ResourceType {
    /// Quality of service, address scopes and sharing.
    static let networkPolicies: [ResourceType] = [
        RESTResource(collection: .qosPolicies).type(
            "OS::Neutron::QoSPolicy", "Rules for the traffic of ports.", shareable + [.string("description").updatable],
            attributes: "rules"),
        qosRule(
            "BandwidthLimit", "bandwidth_limit", "Limits the rate in one direction.", key: ["direction"],
            [
                .integer("max_kbps").required.updatable, .integer("max_burst_kbps").or(0).updatable,
                .string("direction").oneOf("egress", "ingress").or("egress").updatable,
            ]),
        qosRule(
            "DscpMarking", "dscp_marking", "Marks outgoing packets.", key: [],
            [.integer("dscp_mark").within(0...63).required.updatable]),
        RESTResource(collection: .addressScopes).type(
            "OS::Neutron::AddressScope", "Subnet pools whose addresses do not overlap.",
            shareable + [.integer("ip_version").oneOf("4", "6").or(4)]),
        RESTResource(collection: .rbacPolicies, identity: .key(["object_id", "action", "target_tenant"])).type(
            "OS::Neutron::RBACPolicy", "Shares a network or another object with a project.",
            [
                .string("object_type").required, .string("object_id").required, .string("action").required,
                .string("target_tenant").required.updatable, .string("tenant_id").chosen(),
            ]),
    ]

    private static let shareable: [Property] = [
        .string("name").updatable, .boolean("shared").or(false).updatable, .string("tenant_id").chosen(),
    ]

    private static func qosRule(
        _ name: String, _ kind: String, _ description: String, key: [String], _ properties: [Property]
    ) -> ResourceType {
        RESTResource(collection: .qosRules(kind), identity: .key(key), parent: ("policy", .qosPolicies)).type(
            "OS::Neutron::QoS\(name)Rule", description,
            [.string("policy").naming(.qosPolicies).required.unsent] + properties)
    }
}
