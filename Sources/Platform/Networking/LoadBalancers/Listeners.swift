import JSON
import PlatformKit

/// TCP and UDP ports of a load balancer.
enum Listeners: LoadBalancerPart {
    static let kind = Kind(
        "listener", "listeners", title: "Listener", hasWritableTags: true, Attribute.balancing + own + lacking)
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .id, [.required, .fixed]), Attribute("protocol", .name, [.required, .fixed]),
        Attribute("protocol_port", .port, [.required, .fixed]), Attribute("default_pool_id", .nullable(.id)),
        Attribute("default_pool", .nullable(.nested), [.fixed, .transient]),
        .unsupported("connection_limit", -1), .unsupported("insert_headers", .object([])),
        .unsupported("l7policies", []), .unsupported("sni_container_refs", []),
        .unsupported("client_authentication", "NONE"), .unsupported("hsts_include_subdomains", false),
        .unsupported("hsts_preload", false),
        // Octavia reports these defaults with its ovn provider too, and clients send them back.
        .unsupported("timeout_client_data", 50_000), .unsupported("timeout_member_connect", 5000),
        .unsupported("timeout_member_data", 50_000), .unsupported("timeout_tcp_inspect", 0),
    ]
    private static let lacking: [Attribute] = [
        "default_tls_container_ref", "allowed_cidrs", "alpn_protocols", "client_ca_tls_container_ref",
        "client_crl_container_ref", "hsts_max_age", "tls_ciphers", "tls_versions",
    ].map { .unsupported($0) }

    /// Throws unless the protocol of a listener or pool is one that OVN balances.
    static func checkProtocol(_ entity: inout Entity) throws {
        let name = entity.text("protocol").uppercased()
        guard ["TCP", "UDP"].contains(name) else {
            throw Fault.invalid(
                "The protocol \(name) is not supported: load balancers work at layer 4, with TCP or UDP. "
                    + "Use TCP for HTTP and HTTPS.")
        }
        entity["protocol"] = .string(name)
    }

    static func prepare(_ listener: inout Entity, _ tx: Transaction) throws {
        let balancer = try LoadBalancers.adopt(&listener, by: listener.text("loadbalancer_id"), tx)
        try checkProtocol(&listener)
        let others = try tx.all(Self.self, "loadbalancer_id = ?", balancer.id)
        guard others.count < LoadBalancers.maxListeners else {
            throw Fault.conflict("A load balancer has at most \(LoadBalancers.maxListeners) listeners.")
        }
        guard others.allSatisfy({ $0.changes("protocol", "protocol_port", from: listener) }) else {
            throw Fault.conflict(
                "Another listener on this load balancer is already using protocol \(listener.text("protocol")) and "
                    + "protocol_port \(listener.number("protocol_port")).")
        }
        let nested = listener["default_pool"]
        if nested != .null {
            // A name alone refers to one of the pools in the same request.
            let named =
                nested.members?.count == 1
                ? try tx.first(Pools.self, "loadbalancer_id = ? AND name = ?", balancer.id, nested.text("name")) : nil
            let pool = try named ?? tx.create(Pools.self, nested.with([JSONMember("loadbalancer_id", balancer["id"])]))
            listener["default_pool_id"] = pool["id"]
        }
        try checkPool(of: listener, replacing: nil, tx)
    }

    static func update(_ listener: inout Entity, from old: Entity, _ tx: Transaction) throws {
        if listener.changes("default_pool_id", from: old) { try checkPool(of: listener, replacing: old, tx) }
    }

    static func complete(_ view: inout [String: JSONValue], of listener: Entity, _ tx: Transaction) {
        OctaviaValues.removeZones(from: &view)
        view["loadbalancers"] = [["id": listener["loadbalancer_id"]]]
    }

    private static func checkPool(of listener: Entity, replacing old: Entity?, _ tx: Transaction) throws {
        guard let id = listener["default_pool_id"].string else { return }
        let pool = try tx.visible(Pools.self, id)
        guard !pool.changes("loadbalancer_id", "protocol", from: listener) else {
            throw Fault.invalid("The pool must belong to the listener's load balancer and have its protocol.")
        }
        let before = try old?["default_pool_id"].string.map { try tx.count("member", "pool_id = ?", $0) } ?? 0
        let added = try tx.count("member", "pool_id = ?", pool.id) - before
        try SizeLimits.requireRoom(forBackends: added, in: pool.text("loadbalancer_id"), tx)
    }
}
