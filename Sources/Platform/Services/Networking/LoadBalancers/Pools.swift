import HAProxy
import JSON
import PlatformKit

/// The members that a listener's connections go to.
enum Pools: LoadBalancerPart {
    static let kind = Kind(
        "pool", "pools", title: "Pool", hasWritableTags: true, Attribute.balancing + own + tls + Attribute.tls)
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .nullable(.id), .fixed),
        Attribute("listener_id", .nullable(.id), [.fixed, .transient]),
        Attribute("protocol", .name, [.required, .fixed]),
        Attribute("lb_algorithm", .choice(BalancerPlan.Pool.Algorithm.allCases.map(\.rawValue)), .required),
        Attribute("session_persistence", .nullable(persistence)),
        Attribute("members", .list(.nested, maxCount: Members.maxPerPool), [.fixed, .transient]),
        Attribute("healthmonitor", .nullable(.nested), [.fixed, .transient]),
    ]
    private static let persistence = ValueType.object([
        ("type", .choice(["SOURCE_IP", "HTTP_COOKIE", "APP_COOKIE"])), ("cookie_name?", .token),
        ("persistence_timeout?", .only(.null)), ("persistence_granularity?", .only(.null)),
    ])
    private static let tls: [Attribute] = [
        Attribute("tls_enabled", .bool, default: false), Attribute("tls_container_ref", .nullable(.name)),
        Attribute("ca_tls_container_ref", .nullable(.name)), Attribute("crl_container_ref", .nullable(.name)),
    ]

    /// A pool within the request for a listener or policy. A name alone refers to another pool of that request.
    static func nested(_ body: JSONValue, in balancer: String, _ tx: Transaction) throws -> Entity {
        let named =
            body.members?.count == 1
            ? try tx.first(Self.self, "loadbalancer_id = ? AND name = ?", balancer, body.text("name")) : nil
        return try named ?? tx.create(Self.self, body.with([JSONMember("loadbalancer_id", .string(balancer))]))
    }

    static func prepare(_ pool: inout Entity, _ tx: Transaction) throws {
        let listener = try pool["listener_id"].string.map { try tx.owned(Listeners.self, $0) }
        guard let id = pool["loadbalancer_id"].string ?? listener?.text("loadbalancer_id") else {
            throw Fault.invalid("Must provide at least one of: loadbalancer_id, listener_id")
        }
        try LoadBalancers.adopt(&pool, by: id, tx)
        try Listeners.checkProtocol(&pool, among: BalancerPlan.Pool.Transport.allCases.map(\.rawValue))
        try settle(&pool, tx)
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

    static func update(_ pool: inout Entity, from old: Entity, _ tx: Transaction) throws { try settle(&pool, tx) }

    static func delete(_ pool: Entity, _ tx: Transaction) throws {
        if let policy = try tx.first(L7Policies.self, "redirect_pool_id = ?", pool.id) {
            throw kind.inUse(pool.id, by: "L7 policy \(policy.id)")
        }
        try tx.deleteAll(HealthMonitors.self, "pool_id = ?", pool.id)
        try tx.deleteAll(Members.self, "pool_id = ?", pool.id)
        for listener in try tx.all(Listeners.self, "default_pool_id = ?", pool.id) {
            try tx.set(Listeners.self, listener, ["default_pool_id": .null])
        }
    }

    static func complete(_ view: inout [String: JSONValue], of pool: Entity, _ tx: Transaction) throws {
        OctaviaValues.removeZones(from: &view)
        if pool["session_persistence"] != .null {
            let unset: JSONValue = [
                "cookie_name": .null, "persistence_timeout": .null, "persistence_granularity": .null,
            ]
            view["session_persistence"] = unset.with(pool["session_persistence"].members ?? [])
        }
        view["loadbalancers"] = [["id": pool["loadbalancer_id"]]]
        view["listeners"] = .array(
            try tx.texts(
                """
                SELECT id FROM listener WHERE loadbalancer_id = ?2 AND (default_pool_id = ?1
                OR id IN (SELECT listener_id FROM l7policy WHERE redirect_pool_id = ?1)) ORDER BY created_at, id
                """, pool.id, pool.text("loadbalancer_id")
            ).map { ["id": .string($0)] })
        view["members"] = try LoadBalancers.references("member", "pool_id", pool.id, tx)
        view["healthmonitor_id"] = JSONValue(
            try tx.texts("SELECT id FROM healthmonitor WHERE pool_id = ?", pool.id).first)
    }

    /// Checks the settings that can change.
    private static func settle(_ pool: inout Entity, _ tx: Transaction) throws {
        let (type, cookie) = (pool["session_persistence"].text("type"), pool["session_persistence"].text("cookie_name"))
        guard (type == "APP_COOKIE") == !cookie.isEmpty else {
            throw Fault.invalid("The session persistence APP_COOKIE needs a cookie_name, and no other type has one.")
        }
        guard pool["protocol"] != "UDP" || !type.hasSuffix("COOKIE") && !pool.flag("tls_enabled") else {
            throw Fault.invalid("A UDP pool has no cookies and no TLS.")
        }
        guard pool["crl_container_ref"] == .null || pool["ca_tls_container_ref"] != .null else {
            throw Fault.invalid("A revocation list needs ca_tls_container_ref.")
        }
        try BalancerCertificates.settle(&pool, tx)
    }
}
