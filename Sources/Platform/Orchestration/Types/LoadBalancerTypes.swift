import JSON
import PlatformKit

extension ResourceType {
    static let loadBalancers: [ResourceType] = [
        balancing(.loadBalancers).type(
            "OS::Octavia::LoadBalancer", "A load balancer.",
            balancerCommon + [
                .string("description").updatable, .reference("vip_subnet", .subnets).required,
                .string("vip_address").chosen(),
                .string("provider").chosen(),
            ],
            attributes: "vip_address vip_port_id vip_subnet_id pools"
        ).with { $0.follows = ["OS::Neutron::RouterInterface"] },
        balancing(.listeners).type(
            "OS::Octavia::Listener", "A port on which a load balancer accepts connections.",
            balancerCommon + [
                .string("description").updatable, .reference("loadbalancer", .loadBalancers).required,
                .string("protocol").required,
                .integer("protocol_port").within(1...65535).required, .reference("default_pool", .pools).updatable,
                .integer("connection_limit").implying(-1).updatable, .list("allowed_cidrs").updatable,
                .string("default_tls_container_ref").updatable, .list("sni_container_refs").updatable,
            ], attributes: "loadbalancers default_pool_id"),
        balancing(.pools).type(
            "OS::Octavia::Pool", "The members among which a load balancer chooses.",
            balancerCommon + [
                .string("description").updatable, .reference("listener", .listeners),
                .reference("loadbalancer", .loadBalancers),
                .string("protocol").required, .string("lb_algorithm").required.updatable,
                .map("session_persistence", [.string("type").required, .string("cookie_name")]).updatable,
                .boolean("tls_enabled").implying(false).updatable,
            ], attributes: "healthmonitor_id listeners members"),
        balancing(.members, parent: ("pool", .pools)).type(
            "OS::Octavia::PoolMember", "An address and port in a pool.",
            balancerCommon + [
                .reference("pool", .pools).required.unsent, .string("address").required,
                .integer("protocol_port").within(1...65535).required,
                .reference("subnet", .subnets), .integer("weight").within(0...256).implying(1).updatable,
                .string("monitor_address").updatable,
                .integer("monitor_port").updatable,
            ], attributes: "address pool_id"
        ).unique(by: "pool", "address", "protocol_port").with { type in
            type.attribute = { member, name, _ in name == "pool_id" ? member.data["parent"] : .none }
        },
        balancing(.healthMonitors).type(
            "OS::Octavia::HealthMonitor", "Takes members that do not respond out of a pool.",
            balancerCommon + [
                .reference("pool", .pools).required, .string("type").required, .integer("delay").required.updatable,
                .integer("timeout").required.updatable, .integer("max_retries").required.updatable,
                .integer("max_retries_down").implying(3).updatable, .string("http_method").updatable,
                .string("url_path").updatable, .string("expected_codes").updatable,
            ]
        ).unique(by: "pool"),
        balancing(.l7Policies).type(
            "OS::Octavia::L7Policy", "Rejects or redirects the requests that match its rules.",
            balancerCommon + [
                .string("description").updatable, .reference("listener", .listeners).required,
                .string("action").oneOf("REJECT", "REDIRECT_TO_POOL", "REDIRECT_TO_URL").required.updatable,
                .reference("redirect_pool", .pools).updatable, .string("redirect_url").updatable,
                .integer("position").within(1...Int(Int32.max)).chosen().updatable,
            ], attributes: "rules"),
        balancing(.l7Rules, parent: ("l7policy", .l7Policies)).type(
            "OS::Octavia::L7Rule", "One test of a request.",
            balancerCommon + [
                .reference("l7policy", .l7Policies).required.unsent, .string("type").required.updatable,
                .string("compare_type").required.updatable, .boolean("invert").or(false).updatable,
                .string("key").updatable, .string("value").required.updatable,
            ]),
    ]

    private static let balancerCommon: [Property] = [
        .string("name").updatable, .boolean("admin_state_up").or(true).updatable, .list("tags").updatable,
    ]

    private static func balancing(
        _ collection: APICollection, parent: (property: String, collection: APICollection)? = nil
    ) -> RESTResource {
        RESTResource(collection: collection, status: Condition.ofLoadBalancer, parent: parent)
    }
}
