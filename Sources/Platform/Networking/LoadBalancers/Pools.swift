import JSON
import PlatformKit

/// The members that a listener's connections go to. OVN picks one by a hash.
enum Pools: LoadBalancerPart {
    static let kind = Kind("pool", "pools", title: "Pool", hasWritableTags: true, Attribute.balancing + own + lacking)
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .nullable(.id), .fixed),
        Attribute("listener_id", .nullable(.id), [.fixed, .transient]),
        Attribute("protocol", .name, [.required, .fixed]),
        Attribute("lb_algorithm", .choice(["SOURCE_IP_PORT", "SOURCE_IP"]), .required),
        Attribute("session_persistence", .nullable(persistence)),
        Attribute("members", .list(.nested, maxCount: Members.maxPerPool), [.fixed, .transient]),
        Attribute("healthmonitor", .nullable(.nested), [.fixed, .transient]), .unsupported("tls_enabled", false),
    ]
    /// Members of `session_persistence` that can only be null.
    private static let persistenceOptions = ["cookie_name", "persistence_timeout", "persistence_granularity"]
    private static let persistence: ValueType = {
        var fields: [(name: String, type: ValueType)] = [("type", .choice(["SOURCE_IP"]))]
        for name in persistenceOptions { fields.append((name + "?", .only(.null))) }
        return .object(fields)
    }()
    private static let lacking: [Attribute] = [
        "alpn_protocols", "ca_tls_container_ref", "crl_container_ref", "tls_ciphers", "tls_container_ref",
        "tls_versions",
    ].map { .unsupported($0) }

    static func prepare(_ pool: inout Entity, _ tx: Transaction) throws {
        let listener = try pool["listener_id"].string.map { try tx.owned(Listeners.self, $0) }
        guard let id = pool["loadbalancer_id"].string ?? listener?.text("loadbalancer_id") else {
            throw Fault.invalid("Must provide at least one of: loadbalancer_id, listener_id")
        }
        try LoadBalancers.adopt(&pool, by: id, tx)
        try Listeners.checkProtocol(&pool)
        guard try tx.count("pool", "loadbalancer_id = ?", id) < LoadBalancers.maxListeners else {
            throw Fault.conflict("A load balancer has at most \(LoadBalancers.maxListeners) pools.")
        }
        guard listener?.text("default_pool_id").isEmpty ?? true else {
            throw Fault.conflict("The listener already has a pool.")
        }
    }

    static func created(_ pool: Entity, _ tx: Transaction) throws {
        if let listener = try tx.find(Listeners.self, pool.text("listener_id")) {
            try tx.update(Listeners.self, listener, ["default_pool_id": pool["id"]])
        }
        for member in pool.list("members") { try tx.create(Members.self, member, preset: ["pool_id": pool["id"]]) }
        if pool["healthmonitor"] != .null {
            try tx.create(HealthMonitors.self, pool["healthmonitor"], preset: ["pool_id": pool["id"]])
        }
    }

    static func delete(_ pool: Entity, _ tx: Transaction) throws {
        try tx.deleteAll(HealthMonitors.self, "pool_id = ?", pool.id)
        try tx.deleteAll(Members.self, "pool_id = ?", pool.id)
        for listener in try tx.all(Listeners.self, "default_pool_id = ?", pool.id) {
            try tx.set(Listeners.self, listener, ["default_pool_id": .null])
        }
    }

    static func complete(_ view: inout [String: JSONValue], of pool: Entity, _ tx: Transaction) throws {
        OctaviaValues.removeZones(from: &view)
        if pool["session_persistence"] != .null {
            view["session_persistence"] = pool["session_persistence"].with(
                persistenceOptions.map { JSONMember($0, .null) })
        }
        view["loadbalancers"] = [["id": pool["loadbalancer_id"]]]
        view["listeners"] = try LoadBalancers.references("listener", "default_pool_id", pool.id, tx)
        view["members"] = try LoadBalancers.references("member", "pool_id", pool.id, tx)
        view["healthmonitor_id"] = JSONValue(
            try tx.texts("SELECT id FROM healthmonitor WHERE pool_id = ?", pool.id).first)
    }
}
