import Addressing
import JSON
import PlatformKit
import SQL

extension Attribute {
    /// What all parts of a load balancer have.
    static let balancing: [Attribute] = [
        .name, .adminStateUp, Attribute("provisioning_status", .name, .readOnly, default: "PENDING_CREATE"),
        Attribute("operating_status", .name, .readOnly, default: "OFFLINE"),
    ]

    /// An attribute of Octavia's for a feature that is left out. It accepts null and its default.
    static func unsupported(_ name: String, _ initial: JSONValue = .null) -> Attribute {
        Attribute(name, .only(initial), .transient, default: initial)
    }
}

/// A listener, pool, member, health monitor, L7 policy or rule.
protocol LoadBalancerPart: Resource {}

extension LoadBalancerPart {
    static var quota: String? { kind.table }

    static func invalidate(_ part: Entity, _ tx: Transaction) throws {
        try LoadBalancers.markChanged(part.text("loadbalancer_id"), tx)
    }

    static func filter(_ name: String, _ values: [String], _ tx: Transaction) throws -> Condition? {
        let list = marks(values.count)
        if kind.table == "member", ["address", "monitor_address"].contains(name) {
            return ("\(name) IN (\(list))", values.map { .text(IPAddress($0)?.description ?? $0) })
        }
        let sql: String? =
            switch (kind.table, name) {
            case (_, "loadbalancer_id"), (_, "load_balancer_id"): "loadbalancer_id IN (\(list))"
            case ("pool", "listener_id"): "id IN (SELECT default_pool_id FROM listener WHERE id IN (\(list)))"
            case ("l7rule", "l7policy_id"): "l7policy_id IN (\(list))"
            case ("pool", "healthmonitor_id"): "id IN (SELECT pool_id FROM healthmonitor WHERE id IN (\(list)))"
            default: nil
            }
        guard let sql else { return OctaviaValues.filter(name, values, of: kind) }
        return (sql, values.map { .text($0) })
    }
}

/// Virtual addresses whose connections OVN spreads over members or over HAProxy processes, without a guest.
enum LoadBalancers: Resource {
    static let kind = Kind(
        "loadbalancer", "loadbalancers", title: "LoadBalancer", hasWritableTags: true,
        Attribute.balancing + [
            Attribute("provider", .nullable(.choice(["ovn"] + proxyProviders)), .fixed),
            Attribute("owns_port", .bool, .hidden), Attribute("serial", .integer(0...Int.max), .hidden, default: 1),
            Attribute("vip_address", .nullable(.address), .fixed), Attribute("vip_port_id", .nullable(.id), .fixed),
            Attribute("vip_subnet_id", .nullable(.id), .fixed), Attribute("vip_network_id", .nullable(.id), .fixed),
            Attribute("listeners", .list(.nested, maxCount: maxListeners), [.fixed, .transient]),
            Attribute("pools", .list(.nested, maxCount: maxListeners), [.fixed, .transient]),
            .unsupported("flavor_id"), .unsupported("availability_zone"), .unsupported("vip_qos_policy_id"),
            .unsupported("additional_vips", []), .unsupported("vip_sg_ids", []),
        ])
    static let quota: String? = "loadbalancer"
    /// With these names, members see the load balancer's address for all listeners, as their users expect.
    static let proxyProviders = ["amphora", "amphorav2", "octavia"]
    /// Of one load balancer; also the limit for its pools.
    static let maxListeners = 100

    static func prepare(_ balancer: inout Entity, _ tx: Transaction) throws {
        let (subnet, address) = (balancer["vip_subnet_id"].string, balancer.address("vip_address"))
        let port: Entity
        if let id = balancer["vip_port_id"].string {
            port = try tx.owned(Ports.self, id)
            guard port.text("device_id").isEmpty, port.text("binding:host_id").isEmpty, port["trunk_id"] == .null,
                try tx.count("loadbalancer", "vip_port_id = ?", id) == 0
            else { throw Fault.conflict("Port \(id) is in use by another device.") }
        } else {
            port = try createPort(for: balancer, tx)
        }
        let fixed = port.fixedIPs.first {
            (subnet == nil || subnet == $0.subnet) && (address == nil || address == $0.address)
        }
        guard let fixed, [.null, port["network_id"]].contains(balancer["vip_network_id"]) else {
            throw Fault.invalid(
                "The VIP's network, subnet, address and port do not belong together, or have no address.")
        }
        let values: [String: JSONValue] = [
            "owns_port": .bool(balancer["vip_port_id"] == .null), "vip_port_id": port["id"],
            "provider": .string(balancer["provider"].string ?? "ovn"),
            "vip_network_id": port["network_id"], "vip_subnet_id": .string(fixed.subnet),
            "vip_address": JSONValue(fixed.address),
        ]
        balancer.values.merge(values) { $1 }
    }

    /// Creates what the request has nested in it.
    static func created(_ balancer: Entity, _ tx: Transaction) throws {
        let parent = [JSONMember("loadbalancer_id", balancer["id"])]
        for pool in balancer.list("pools") { try tx.create(Pools.self, pool.with(parent)) }
        for listener in balancer.list("listeners") { try tx.create(Listeners.self, listener.with(parent)) }
    }

    static func delete(_ balancer: Entity, _ tx: Transaction) throws {
        try tx.deleteAll(Listeners.self, "loadbalancer_id = ?", balancer.id)
        try tx.deleteAll(Pools.self, "loadbalancer_id = ?", balancer.id)
        guard balancer.flag("owns_port") else { return }
        try tx.set(Self.self, balancer, ["vip_port_id": .null])
        try tx.elevated.delete(Ports.self, tx.get(Ports.self, balancer.text("vip_port_id")))
    }

    static func complete(_ view: inout [String: JSONValue], of balancer: Entity, _ tx: Transaction) throws {
        OctaviaValues.removeZones(from: &view)
        view["vip_vnic_type"] = "normal"
        view["listeners"] = try references("listener", "loadbalancer_id", balancer.id, tx)
        view["pools"] = try references("pool", "loadbalancer_id", balancer.id, tx)
    }

    static func filter(_ name: String, _ values: [String], _ tx: Transaction) -> Condition? {
        OctaviaValues.filter(name, values, of: kind)
    }

    static func invalidate(_ balancer: Entity, _ tx: Transaction) throws {
        try markChanged(balancer.id, tx)
        try tx.markPending(.port, [balancer.text("vip_port_id")])
        try tx.markPending(
            .floatingIP, tx.texts("SELECT id FROM floatingip WHERE port_id = ?", balancer.text("vip_port_id")))
    }

    /// Marks the load balancers that a router may carry, when one of its ports changes.
    static func invalidate(near routerPort: Entity, _ tx: Transaction) throws {
        let networks = try tx.texts("SELECT network_id FROM port WHERE device_id = ?", routerPort.text("device_id"))
        try tx.locks.require(networks.map(Lock.network))
        let ids = try tx.texts(
            """
            SELECT id FROM loadbalancer WHERE vip_network_id = ?
            OR vip_network_id IN (SELECT network_id FROM port WHERE device_id = ?)
            """, routerPort.text("network_id"), routerPort.text("device_id"))
        try tx.markPending(.loadBalancer, ids)
    }

    /// It is `ACTIVE` again once OVN and its HAProxy processes have the change.
    static func markChanged(_ id: String, _ tx: Transaction) throws {
        guard tx.changedBalancers.insert(id) else { return }
        try tx.lock(Self.self, id)
        try tx.markPending(.loadBalancer, [id])
        try tx.rows.run("UPDATE loadbalancer SET serial = serial + 1 WHERE id = ?", [.text(id)])
        try tx.rows.run(
            """
            UPDATE loadbalancer SET provisioning_status = 'PENDING_UPDATE'
            WHERE id = ? AND provisioning_status IN ('ACTIVE', 'ERROR')
            """, [.text(id)])
    }

    /// They take the id of a load balancer that OVN refuses, and end the wait for it and for its new parts.
    static let failureStatements =
        ["UPDATE loadbalancer SET provisioning_status = 'ERROR' WHERE id = ? AND provisioning_status <> 'ERROR'"]
        + ["listener", "pool", "member", "healthmonitor", "l7policy", "l7rule"].map {
            "UPDATE \($0) SET provisioning_status = 'ERROR' WHERE loadbalancer_id = ? AND provisioning_status = 'PENDING_CREATE'"
        }

    /// Makes a new part belong to a load balancer of the caller's.
    @discardableResult
    static func adopt(_ part: inout Entity, by id: String, _ tx: Transaction) throws -> Entity {
        let balancer = try tx.owned(Self.self, id)
        (part["loadbalancer_id"], part["project_id"]) = (balancer["id"], balancer["project_id"])
        return balancer
    }

    /// `[{"id": …}]` of the rows that have a value in a column.
    static func references(_ table: String, _ column: String, _ value: String, _ tx: Transaction) throws -> JSONValue {
        .array(
            try tx.texts("SELECT id FROM \(table) WHERE \(column) = ? ORDER BY created_at, id", value).map {
                ["id": .string($0)]
            })
    }

    private static func createPort(for balancer: Entity, _ tx: Transaction) throws -> Entity {
        let subnet = try balancer["vip_subnet_id"].string.map { try tx.visible(Subnets.self, $0) }
        guard let network = subnet?.text("network_id") ?? balancer["vip_network_id"].string else {
            throw Fault.invalid("VIP must contain one of: vip_port_id, vip_network_id, vip_subnet_id.")
        }
        let home = try tx.visible(Networks.self, network)
        guard
            try tx.isAdmin || home.project == balancer.project
                || RBACPolicies.isShared(network, with: balancer.project, tx)
        else {
            throw Fault(
                403,
                "Network \(network) is neither the project's nor shared with it. Put the load balancer on a subnet of "
                    + "the project, and give its vip_port_id a floating IP.")
        }
        var body: JSONValue = [
            "name": .string("ovn-lb-vip-\(balancer.id)"), "network_id": .string(network),
            "project_id": balancer["project_id"],
            "device_owner": .string(DeviceOwner.loadBalancer), "device_id": .string("lb-\(balancer.id)"),
            "security_groups": [],
        ]
        if subnet != nil || balancer["vip_address"] != .null {
            body = body.with([
                JSONMember(
                    "fixed_ips", [["subnet_id": balancer["vip_subnet_id"], "ip_address": balancer["vip_address"]]])
            ])
        }
        return try tx.create(Ports.self, body)
    }
}
