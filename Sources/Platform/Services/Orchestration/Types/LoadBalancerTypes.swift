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
            ], attributes: "loadbalancers default_pool_id"
        ).with(claimPort),
        balancing(.pools).type(
            "OS::Octavia::Pool", "The members among which a load balancer chooses.",
            balancerCommon + [
                .string("description").updatable, .reference("listener", .listeners),
                .reference("loadbalancer", .loadBalancers),
                .string("protocol").required, .string("lb_algorithm").required.updatable,
                .map("session_persistence", [.string("type").required, .string("cookie_name")]).updatable,
                .boolean("tls_enabled").implying(false).updatable,
            ], attributes: "healthmonitor_id listeners members"
        ).with(claimListener),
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

    /// Deleting a listener to make room would also cost its pool the members that others have added, even in a rollback.
    private static func claimPort(_ type: inout ResourceType) {
        type.claims = { listener in
            let isUDP = listener.string("protocol")?.uppercased() == "UDP"
            let place = try ["loadbalancer", "protocol_port"].map { try listener.resolved($0) ?? .null }
            return listener["protocol"] == .unknown ? [] : [listener.key(values: place + [.bool(isUDP)])]
        }
        type.yielding = { listener, _ in
            guard listener.isEstablished, try !listener.context.isRollingBack(), try listener.show() != .null else {
                return .delete
            }
            throw listener.cannotMakeRoom(
                "It has the same port. Remove it in one update, and add the new listener in the next.")
        }
    }

    /// A listener has one default pool. The old one leaves it, and keeps its members for a rollback.
    private static func claimListener(_ type: inout ResourceType) {
        @Sendable func setDefault(to id: JSONValue, for pool: Resource) throws -> Bool {
            guard let listener = try pool.resolved("listener")?.string,
                let shown = try pool.session.show(listener, in: .listeners),
                (shown["default_pool_id"]?.string ?? pool.id) == pool.id
            else { return true }
            try pool.session.send("PUT", .listeners, [listener], body: ["listener": ["default_pool_id": id]])
            return true
        }
        // A mistyped protocol must not cost the listener its pool.
        type.vet = { pool, old, _ in
            guard old == nil, let id = try pool.resolved("listener"), id != .unknown, pool["protocol"] != .unknown,
                let name = try pool.session.show(id.plainText, in: .listeners)?["protocol"]?.string,
                let fitting = poolProtocols[name], !fitting.contains(pool.string("protocol")?.uppercased() ?? "")
            else { return }
            throw Fault.invalid("The protocols that fit a listener of \(name) are \(fitting.joined(separator: ", ")).")
        }
        type.claims = { $0["listener"] == .none ? [] : [try $0.key("listener")] }
        type.yielding = { pool, _ in try pool.isEstablished && pool.show() != .null ? .setAside : .delete }
        type.release = { pool, _ in try setDefault(to: .null, for: pool) }
        type.reclaim = { try setDefault(to: .string($0.id), for: $0) }
    }

    /// By the listener's protocol, as in Octavia.
    private static let poolProtocols = [
        "HTTP": ["HTTP", "PROXY", "PROXYV2"], "TERMINATED_HTTPS": ["HTTP", "PROXY", "PROXYV2"],
        "HTTPS": ["HTTPS", "PROXY", "PROXYV2", "TCP"], "TCP": ["HTTP", "HTTPS", "PROXY", "PROXYV2", "TCP"],
        "UDP": ["UDP"],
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
