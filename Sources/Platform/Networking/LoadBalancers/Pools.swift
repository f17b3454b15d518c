import Addressing
import JSON
import PlatformKit
import SQL

/// The members that a listener's connections go to. OVN picks one by a hash.
enum Pools: LoadBalancerPart {
    static let kind = Kind("pool", "pools", title: "Pool", hasWritableTags: true, Attribute.balancing + own + lacking)
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .nullable(.id), .fixed),
        Attribute("listener_id", .nullable(.id), [.fixed, .transient]),
        Attribute("protocol", .name, [.required, .fixed]),
        Attribute("lb_algorithm", .choice(["SOURCE_IP_PORT", "SOURCE_IP"]), .required),
        Attribute("session_persistence", .nullable(.object([("type", .choice(["SOURCE_IP"]))]))),
        Attribute("members", .list(.nested, maxCount: Members.maxPerPool), [.fixed, .transient]),
        Attribute("healthmonitor", .nullable(.nested), [.fixed, .transient]), .unsupported("tls_enabled", false),
    ]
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
        view["loadbalancers"] = [["id": pool["loadbalancer_id"]]]
        view["listeners"] = try LoadBalancers.references("listener", "default_pool_id", pool.id, tx)
        view["members"] = try LoadBalancers.references("member", "pool_id", pool.id, tx)
        view["healthmonitor_id"] = JSONValue(
            try tx.texts("SELECT id FROM healthmonitor WHERE pool_id = ?", pool.id).first)
    }
}

/// The addresses and ports behind a pool.
enum Members: LoadBalancerPart {
    static let kind = Kind(
        "member", "members", title: "Member", hasWritableTags: true,
        Attribute.balancing + [
            Attribute("loadbalancer_id", .id, .hidden), Attribute("pool_id", .id, .hidden),
            Attribute("address", .address, [.required, .fixed]),
            Attribute("protocol_port", .port, [.required, .fixed]),
            Attribute("subnet_id", .nullable(.id), .fixed),
            // 0 takes no new connections. OVN has no other weights.
            Attribute("weight", .integer(0...1), default: 1), .unsupported("backup", false),
            .unsupported("monitor_address"), .unsupported("monitor_port"), .unsupported("request_sriov", false),
        ])
    static let maxPerPool = 1000
    private static let linkLocal = ["169.254.0.0/16", "fe80::/10"].compactMap { IPPrefix($0) }

    static func prepare(_ member: inout Entity, _ tx: Transaction) throws {
        let pool = try tx.get(Pools.self, member.text("pool_id"))
        let balancer = try LoadBalancers.adopt(&member, by: pool.text("loadbalancer_id"), tx)
        guard let address = member.address("address"), address.version == balancer.address("vip_address")?.version,
            !linkLocal.contains(where: { $0.contains(address) })
        else { throw Fault.invalid("A member's address must have the VIP's IP version and cannot be link-local.") }
        if let id = member["subnet_id"].string {
            _ = try tx.visible(Subnets.self, id)
        } else {
            member["subnet_id"] = JSONValue(try subnet(of: address, near: balancer, tx))
        }
        guard try tx.count("member", "pool_id = ?", pool.id) < maxPerPool else {
            throw Fault.conflict("A pool has at most \(maxPerPool) members.")
        }
        let same = "pool_id = ? AND address = ? AND protocol_port = \(member.number("protocol_port"))"
        guard try tx.count("member", same, pool.id, address.description) == 0 else {
            throw Fault.conflict("The pool already has a member with this address and protocol_port.")
        }
    }

    static func created(_ member: Entity, _ tx: Transaction) throws {
        try HealthMonitors.settleSource(in: member.text("subnet_id"), tx)
    }

    static func delete(_ member: Entity, _ tx: Transaction) throws {
        try HealthMonitors.settleSource(in: member.text("subnet_id"), without: member.id, tx)
    }

    /// `PUT /lbaas/pools/{id}/members`: members are matched by address and port.
    static func replace(in pool: Entity, _ call: Call, _ tx: Transaction) throws {
        let wanted = try ValueType.list(.nested, maxCount: maxPerPool).convert(
            call.body["members"] ?? "missing", of: "members")
        func key(_ address: JSONValue?, _ port: JSONValue?) throws -> [JSONValue] {
            try [
                ValueType.address.convert(address ?? .null, of: "address"),
                ValueType.port.convert(port ?? .null, of: "protocol_port"),
            ]
        }
        let requests = try (wanted.array ?? []).map { (key: try key($0["address"], $0["protocol_port"]), body: $0) }
        var present: [[JSONValue]: Entity] = [:]
        for member in try tx.all(Self.self, "pool_id = ?", pool.id) {
            let own = [member["address"], member["protocol_port"]]
            if call.isWanted("additive_only") || requests.contains(where: { $0.key == own }) {
                present[own] = member
            } else {
                try tx.delete(Self.self, member)
            }
        }
        for request in requests {
            guard let member = present.removeValue(forKey: request.key) else {
                try tx.create(Self.self, request.body, preset: ["pool_id": pool["id"]])
                continue
            }
            let changes = (request.body.members ?? []).filter { kind[$0.name]?.options.contains(.fixed) != true }
            try tx.update(Self.self, member, .object(changes))
        }
    }

    /// The caller's subnet with this address, on the VIP's network or behind one of its routers.
    private static func subnet(of address: IPAddress, near balancer: Entity, _ tx: Transaction) throws -> String? {
        let network = balancer.text("vip_network_id")
        let routed = try Routers.ports(on: network, tx).filter { $0.text("device_owner") == DeviceOwner.interface }
            .flatMap { try Routers.subnets(of: Routers.ports(of: $0.text("device_id"), tx), tx) }
        return try (tx.all(Subnets.self, "network_id = ?", network) + routed.filter(tx.owns)).first {
            $0.cidr.contains(address)
        }?.id
    }
}

/// Probes that OVN sends to the members of a pool.
enum HealthMonitors: LoadBalancerPart {
    static let kind = Kind(
        "healthmonitor", "healthmonitors", title: "HealthMonitor", hasWritableTags: true,
        Attribute.balancing + own + lacking)
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .id, .hidden), Attribute("pool_id", .id, [.required, .fixed]),
        Attribute("type", .choice(["TCP", "UDP-CONNECT"]), [.required, .fixed]),
        Attribute("delay", .integer(1...86_400), .required), Attribute("timeout", .integer(1...86_400), .required),
        Attribute("max_retries", .integer(1...10), .required),
        Attribute("max_retries_down", .integer(1...10), default: 3),
    ]
    private static let lacking: [Attribute] = [
        "http_method", "url_path", "expected_codes", "http_version", "domain_name",
    ].map { .unsupported($0) }

    static func prepare(_ monitor: inout Entity, _ tx: Transaction) throws {
        let pool = try tx.owned(Pools.self, monitor.text("pool_id"))
        let balancer = try LoadBalancers.adopt(&monitor, by: pool.text("loadbalancer_id"), tx)
        guard monitor.text("type").hasPrefix(pool.text("protocol")) else {
            throw Fault.invalid("A TCP pool needs a TCP health monitor, and a UDP pool a UDP-CONNECT one.")
        }
        guard balancer.address("vip_address")?.version == 4 else {
            throw Fault.invalid("Health monitors are supported for IPv4 load balancers only.")
        }
        guard try tx.count("healthmonitor", "pool_id = ?", pool.id) == 0 else {
            throw Fault.conflict("The pool already has a health monitor.")
        }
    }

    static func created(_ monitor: Entity, _ tx: Transaction) throws {
        for subnet in try subnets(of: monitor, tx) { try settleSource(in: subnet, tx) }
    }

    static func delete(_ monitor: Entity, _ tx: Transaction) throws {
        for subnet in try subnets(of: monitor, tx) { try settleSource(in: subnet, without: monitor.id, tx) }
    }

    static func complete(_ view: inout [String: JSONValue], of monitor: Entity, _ tx: Transaction) {
        view["pools"] = [["id": monitor["pool_id"]]]
    }

    /// The port that holds the source address of probes in a subnet.
    static func source(in subnet: String, _ tx: Transaction) throws -> Entity? {
        try tx.first(Ports.self, "device_id = ? AND device_owner = ?", subnet, DeviceOwner.healthMonitor)
    }

    /// Creates or deletes that port, as the subnet has monitored members. `leaving` is a member or monitor about to go.
    static func settleSource(in subnetID: String, without leaving: String = "", _ tx: Transaction) throws {
        guard let subnet = try tx.find(Subnets.self, subnetID) else { return }
        let monitored = "subnet_id = ? AND id <> ? AND pool_id IN (SELECT pool_id FROM healthmonitor WHERE id <> ?)"
        let (isNeeded, port) = (
            try tx.count("member", monitored, subnet.id, leaving, leaving) > 0, try source(in: subnet.id, tx)
        )
        if let port, !isNeeded { try Ports.deleteManaged(port.id, tx) }
        guard port == nil, isNeeded else { return }
        _ = try Ports.createManaged(
            DeviceOwner.healthMonitor, device: subnet.id, on: subnet.text("network_id"), project: "",
            fixedIPs: [["subnet_id": subnet["id"]]], tx)
    }

    private static func subnets(of monitor: Entity, _ tx: Transaction) throws -> [String] {
        try tx.texts("SELECT DISTINCT subnet_id FROM member WHERE pool_id = ?", monitor.text("pool_id"))
    }
}
