import Addressing
import HAProxy
import JSON
import PlatformKit
import SQL

/// The ports of a load balancer.
enum Listeners: LoadBalancerPart {
    static let kind = Kind(
        "listener", "listeners", title: "Listener", hasWritableTags: true,
        Attribute.balancing + own + tls + Attribute.tls
            + timeouts.sorted { $0.key < $1.key }.map { Attribute($0, .integer(0...31_536_000), default: .integer($1)) }
    )
    /// With their defaults, in milliseconds.
    static let timeouts = [
        "timeout_client_data": 50_000, "timeout_member_connect": 5000, "timeout_member_data": 50_000,
        "timeout_tcp_inspect": 0,
    ]
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .id, [.required, .fixed]), Attribute("protocol", .name, [.required, .fixed]),
        Attribute("protocol_port", .port, [.required, .fixed]), Attribute("default_pool_id", .nullable(.id)),
        Attribute("default_pool", .nullable(.nested), [.fixed, .transient]),
        Attribute("l7policies", .list(.nested, maxCount: L7Policies.maxPerListener), [.fixed, .transient]),
        Attribute("connection_limit", .integer(-1...1_000_000), default: -1),
        Attribute(
            "insert_headers", .object(BalancerPlan.ForwardedHeader.allCases.map { ($0.rawValue + "?", .textOrNumber) }),
            default: .object([])),
        Attribute("allowed_cidrs", .nullable(.list(.prefix, maxCount: 200))),
        // HAProxy serves it.
        Attribute("is_proxied", .bool, .hidden),
    ]
    private static let tls: [Attribute] = [
        Attribute("default_tls_container_ref", .nullable(.name)),
        Attribute("sni_container_refs", .list(.name, maxCount: 50)),
        Attribute("client_ca_tls_container_ref", .nullable(.name)),
        Attribute("client_crl_container_ref", .nullable(.name)),
        Attribute("client_authentication", .choice(["NONE", "OPTIONAL", "MANDATORY"]), default: "NONE"),
        Attribute("hsts_max_age", .nullable(.integer(0...Int(Int32.max)))),
        Attribute("hsts_include_subdomains", .bool, default: false), Attribute("hsts_preload", .bool, default: false),
    ]
    /// The protocols of the pools that each kind of listener can use.
    private static let poolProtocols = [
        "HTTP": ["HTTP", "PROXY", "PROXYV2"], "TERMINATED_HTTPS": ["HTTP", "PROXY", "PROXYV2"],
        "HTTPS": ["HTTPS", "PROXY", "PROXYV2", "TCP"], "TCP": ["HTTP", "HTTPS", "PROXY", "PROXYV2", "TCP"],
        "UDP": ["UDP"],
    ]

    static func readsHTTP(_ listener: Entity) -> Bool {
        ["HTTP", "TERMINATED_HTTPS"].contains(listener.text("protocol"))
    }

    /// Empty if it admits all.
    static func allowedClients(of listener: Entity) -> [IPPrefix] {
        let prefixes = listener.texts("allowed_cidrs").compactMap { IPPrefix($0) }
        return prefixes.contains { $0.length == 0 } ? [] : prefixes
    }

    static func headers(of listener: Entity) -> [BalancerPlan.ForwardedHeader] {
        BalancerPlan.ForwardedHeader.allCases.filter {
            ValueDecoder.boolean(listener["insert_headers"].text($0.rawValue)) == true
        }
    }

    /// Throws unless the protocol of a listener or pool is one of these. Test suites know the refusal by its wording.
    static func checkProtocol(_ entity: inout Entity, among names: [String]) throws {
        let name = entity.text("protocol").uppercased()
        guard names.contains(name) else {
            throw Fault.invalid(
                "Invalid input for field/attribute protocol. Value: '\(name)'. Value should be one of: "
                    + names.sorted().joined(separator: ", "))
        }
        entity["protocol"] = .string(name)
    }

    static func prepare(_ listener: inout Entity, _ tx: Transaction) throws {
        let balancer = try LoadBalancers.adopt(&listener, by: listener.text("loadbalancer_id"), tx)
        try checkProtocol(&listener, among: Array(poolProtocols.keys))
        let others = try tx.all(Self.self, "loadbalancer_id = ?", balancer.id)
        guard others.count < LoadBalancers.maxListeners else {
            throw Fault.conflict("A load balancer has at most \(LoadBalancers.maxListeners) listeners.")
        }
        let rival = others.first {
            $0["protocol_port"] == listener["protocol_port"]
                && ($0["protocol"] == "UDP") == (listener["protocol"] == "UDP")
        }
        if let rival {
            throw Fault.conflict(
                "Another listener on this load balancer is already using protocol \(rival.text("protocol")) and "
                    + "protocol_port \(listener.number("protocol_port")).")
        }
        if listener["default_pool"] != .null {
            listener["default_pool_id"] = try Pools.nested(listener["default_pool"], in: balancer.id, tx)["id"]
        }
        try checkDefaultPool(of: listener, replacing: nil, tx)
        try settle(&listener, on: balancer, tx)
    }

    static func created(_ listener: Entity, _ tx: Transaction) throws {
        for policy in listener.list("l7policies") {
            try tx.create(L7Policies.self, policy.with([JSONMember("listener_id", listener["id"])]))
        }
    }

    static func update(_ listener: inout Entity, from old: Entity, _ tx: Transaction) throws {
        if listener.changes("default_pool_id", from: old) { try checkDefaultPool(of: listener, replacing: old, tx) }
        try settle(&listener, on: tx.get(LoadBalancers.self, listener.text("loadbalancer_id")), tx)
    }

    static func delete(_ listener: Entity, _ tx: Transaction) throws {
        try tx.deleteAll(L7Policies.self, "listener_id = ?", listener.id)
        try tx.locks.require(Lock.traffic)
        try tx.rows.run("DELETE FROM listener_traffic WHERE id = ?", [.text(listener.id)])
    }

    static func complete(_ view: inout [String: JSONValue], of listener: Entity, _ tx: Transaction) throws {
        OctaviaValues.removeZones(from: &view)
        view["loadbalancers"] = [["id": listener["loadbalancer_id"]]]
        view["l7policies"] = try LoadBalancers.references("l7policy", "listener_id", listener.id, tx)
    }

    /// The pool with this id, if the listener can use it.
    static func pool(_ id: String, for listener: Entity, _ tx: Transaction) throws -> Entity {
        let (pool, name) = (try tx.visible(Pools.self, id), listener.text("protocol"))
        let fitting = poolProtocols[name] ?? []
        guard !pool.changes("loadbalancer_id", from: listener), fitting.contains(pool.text("protocol")) else {
            throw Fault.invalid(
                "The pool must belong to the listener's load balancer. The protocols that fit a listener of \(name) "
                    + "are \(fitting.joined(separator: ", ")).")
        }
        return pool
    }

    private static func checkDefaultPool(of listener: Entity, replacing old: Entity?, _ tx: Transaction) throws {
        guard let id = listener["default_pool_id"].string else { return }
        let pool = try pool(id, for: listener, tx)
        let before = try old?["default_pool_id"].string.map { try tx.count("member", "pool_id = ?", $0) } ?? 0
        let added = try tx.count("member", "pool_id = ?", pool.id) - before
        try SizeLimits.requireRoom(forBackends: added, in: pool.text("loadbalancer_id"), tx)
    }

    /// Checks the settings that can change.
    private static func settle(_ listener: inout Entity, on balancer: Entity, _ tx: Transaction) throws {
        let version = balancer.address("vip_address")?.version
        guard listener.texts("allowed_cidrs").allSatisfy({ IPPrefix($0)?.version == version }) else {
            throw Fault.invalid("allowed_cidrs must have the IP version of the load balancer's address.")
        }
        if listener["protocol"] == "UDP", listener.number("connection_limit") > 0 {
            throw Fault.invalid("A UDP listener has no connection_limit.")
        }
        let values = listener["insert_headers"].members ?? []
        guard values.allSatisfy({ $0.value.string.flatMap(ValueDecoder.boolean) != nil }) else {
            throw Fault.invalid("The values of insert_headers are \"true\" and \"false\".")
        }
        let (headers, isTerminating) = (headers(of: listener), listener["protocol"] == "TERMINATED_HTTPS")
        guard headers.allSatisfy({ $0.rawValue.hasPrefix("X-SSL") ? isTerminating : readsHTTP(listener) }) else {
            throw Fault.invalid(
                "Only HTTP and TERMINATED_HTTPS listeners insert headers, and only the latter X-SSL ones.")
        }
        guard isTerminating else {
            guard let set = (tls + Attribute.tls).first(where: { listener[$0.name] != $0.initial }) else { return }
            throw Fault.invalid("\(set.name) needs a TERMINATED_HTTPS listener.")
        }
        try checkTermination(of: listener)
        try BalancerCertificates.settle(&listener, tx)
    }

    private static func checkTermination(of listener: Entity) throws {
        guard listener["default_tls_container_ref"] != .null || !listener.list("sni_container_refs").isEmpty else {
            throw Fault.invalid("A TERMINATED_HTTPS listener needs default_tls_container_ref or sni_container_refs.")
        }
        guard
            listener["client_ca_tls_container_ref"] != .null
                || listener["client_authentication"] == "NONE" && listener["client_crl_container_ref"] == .null
        else { throw Fault.invalid("Client authentication and a revocation list need client_ca_tls_container_ref.") }
        guard
            listener["hsts_max_age"] != .null
                || !listener.flag("hsts_preload") && !listener.flag("hsts_include_subdomains")
        else { throw Fault.invalid("hsts_preload and hsts_include_subdomains need hsts_max_age.") }
    }
}
