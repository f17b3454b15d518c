import Addressing
import JSON
import OVSDB

/// A load balancer as rows of OVN's, and its operating status from OVN's health checks.
struct BalancerTranslation {
    /// What OVN's southbound database knows a health check by.
    struct Probe: Hashable, Sendable {
        let port: String
        let address: String
        let protocolPort: Int
        let transport: String
    }

    private let balancer: Entity
    private let listeners, pools, members, monitors: [Entity]
    /// By the id of the member.
    private var probes: [String: (probe: Probe, source: IPAddress)] = [:]
    private let tx: Transaction

    init(_ balancer: Entity, _ tx: Transaction) throws {
        (self.balancer, self.tx) = (balancer, tx)
        listeners = try tx.all(Listeners.self, "loadbalancer_id = ?", balancer.id)
        pools = try tx.all(Pools.self, "loadbalancer_id = ?", balancer.id)
        members = try tx.all(Members.self, "loadbalancer_id = ?", balancer.id)
        monitors = try tx.all(HealthMonitors.self, "loadbalancer_id = ?", balancer.id)
        for pool in pools where monitor(of: pool) != nil {
            for member in members where member.text("pool_id") == pool.id {
                probes[member.id] = try probe(of: member, in: pool)
            }
        }
    }

    func rows() throws -> [DesiredRow] {
        guard let vip = balancer.address("vip_address"), balancer.flag("admin_state_up") else { return [] }
        let routers = try routers()
        var rows = routers.isEmpty ? try ownRouter(at: vip) : []
        var fronts = [(address: vip, parents: try parents(routers))]
        // An address has at most one floating IP on each external network.
        let ofVIP = "port_id = ? AND fixed_ip_address = ?"
        for floating in try tx.all(FloatingIPs.self, ofVIP, balancer.text("vip_port_id"), vip.description) {
            guard let address = floating.address("floating_ip_address") else { continue }
            fronts.append((address, try parents([floating.text("router_id")])))
        }
        for listener in listeners where listener.flag("admin_state_up") {
            for front in fronts { rows += self.rows(of: listener, at: front.address, in: front.parents) }
        }
        return rows
    }

    /// The operating status of the load balancer and of each part.
    func statuses(health: [Probe: String]) -> [(entity: Entity, status: String)] {
        var result: [(entity: Entity, status: String)] = []
        func add(_ entity: Entity, _ status: String) -> String {
            result.append((entity, entity.flag("admin_state_up") ? status : "OFFLINE"))
            return entity.flag("admin_state_up") ? status : "OFFLINE"
        }
        func combine(_ parts: [String]) -> String {
            let serving = parts.filter { $0 != "OFFLINE" && $0 != "DRAINING" }
            guard serving.contains("ERROR") || serving.contains("DEGRADED") else { return "ONLINE" }
            return serving.allSatisfy { $0 == "ERROR" } ? "ERROR" : "DEGRADED"
        }
        var ofPools: [String: String] = [:]
        for pool in pools {
            let parts = members.filter { $0.text("pool_id") == pool.id }.map { member in
                guard member.number("weight") > 0 else { return add(member, "DRAINING") }
                guard let target = probes[member.id] else {
                    return add(member, "NO_MONITOR")
                }
                return add(
                    member,
                    ["online": "ONLINE", "offline": "ERROR", "error": "ERROR"][health[target.probe] ?? ""] ?? "OFFLINE")
            }
            ofPools[pool.id] = add(pool, combine(parts))
        }
        for monitor in monitors { _ = add(monitor, "ONLINE") }
        let parts = listeners.map { add($0, combine([ofPools[$0.text("default_pool_id")] ?? "ONLINE"])) }
        _ = add(balancer, combine(parts))
        return result
    }

    private func rows(of listener: Entity, at address: IPAddress, in parents: [RowKey]) -> [DesiredRow] {
        let pool = pools.first { $0.id == listener.text("default_pool_id") && $0.flag("admin_state_up") }
        let active = members.filter {
            $0.text("pool_id") == pool?.id && $0.flag("admin_state_up") && $0.number("weight") > 0
        }
        let front = address.with(port: listener.number("protocol_port"))
        let backends = active.compactMap { $0.address("address")?.with(port: $0.number("protocol_port")) }
        let isSticky =
            pool.map { $0.text("lb_algorithm") == "SOURCE_IP" || $0["session_persistence"] != .null } ?? false
        var row = DesiredRow(
            RowKey(.loadBalancer, "\(listener.id)-\(address)"),
            [
                "protocol": Datum(listener.text("protocol").lowercased()),
                "vips": Datum([front: backends.joined(separator: ",")]),
                "selection_fields": Datum(isSticky ? ["ip_src"] : ["ip_src", "ip_dst", "tp_src", "tp_dst"]),
                "options": Datum(["reject": "true"]),
            ], in: parents.map { ($0, "load_balancer") })
        guard let pool, let monitor = monitor(of: pool) else { return [row] }
        let targets = active.compactMap { probes[$0.id] }
        row.columns["ip_port_mappings"] = Datum(
            Dictionary(targets.map { ($0.probe.address, "\($0.probe.port):\($0.source)") }) { $1 })
        let settings = [
            "interval": "delay", "timeout": "timeout", "success_count": "max_retries",
            "failure_count": "max_retries_down",
        ]
        let check = DesiredRow(
            RowKey(.healthCheck, row.key.name),
            ["vip": Datum(front), "options": Datum(settings.mapValues { "\(monitor.number($0))" })],
            in: [(row.key, "health_check")])
        return [row, check]
    }

    private func monitor(of pool: Entity) -> Entity? {
        monitors.first { $0.text("pool_id") == pool.id && $0.flag("admin_state_up") }
    }

    /// Probes pass security groups, so they go only to ports of the load balancer's own project.
    private func probe(of member: Entity, in pool: Entity) throws -> (probe: Probe, source: IPAddress)? {
        guard let address = member.address("address"),
            let id = try Allocations(tx).holder(of: address, in: member.text("subnet_id")),
            try tx.find(Ports.self, id)?.project == balancer.project,
            let source = try HealthMonitors.source(in: member.text("subnet_id"), tx)?.fixedIPs.first?.address
        else { return nil }
        let transport = pool.text("protocol").lowercased()
        return (
            Probe(port: id, address: "\(address)", protocolPort: member.number("protocol_port"), transport: transport),
            source
        )
    }

    /// The routers with an interface on the VIP's subnet, or with a gateway there and a member behind them.
    private func routers() throws -> [String] {
        let behind = Set(members.map { $0.text("subnet_id") })
        return try Routers.ports(on: balancer.text("vip_network_id"), tx).filter { port in
            guard port.fixedIPs.contains(where: { $0.subnet == balancer.text("vip_subnet_id") }) else { return false }
            return try port.text("device_owner") == DeviceOwner.interface
                || Routers.ports(of: port.text("device_id"), tx).contains {
                    $0.id != port.id && $0.fixedIPs.contains { behind.contains($0.subnet) }
                }
        }.map { $0.text("device_id") }
    }

    /// Connections are balanced on the client's own switch, and on a router only when they come through its gateway.
    private func parents(_ routers: [String]) throws -> [RowKey] {
        let interfaces = try routers.flatMap { try Routers.ports(of: $0, tx) }.filter {
            $0.text("device_owner") == DeviceOwner.interface
        }
        // On a third project's network, the VIP would capture what its guests send to that address.
        let home = try tx.get(Networks.self, balancer.text("vip_network_id"))
        let networks = try Set(interfaces.map { $0.text("network_id") } + [home.id]).filter {
            try [balancer.project, home.project].contains(tx.get(Networks.self, $0).project)
        }
        return networks.map(RowKey.network) + Set(routers).map(RowKey.router)
    }

    /// Something must answer ARP requests for the VIP and send packets on to the member. Without a router, this does.
    private func ownRouter(at vip: IPAddress) throws -> [DesiredRow] {
        let (router, port) = (RowKey.router(balancer.id), RouterTranslation.portKey(balancer.id))
        let length = try tx.get(Subnets.self, balancer.text("vip_subnet_id")).cidr.length
        let mac = try tx.get(Ports.self, balancer.text("vip_port_id")).text("mac_address")
        return [
            DesiredRow(router),
            DesiredRow(port, ["mac": Datum(mac), "networks": Datum(["\(vip)/\(length)"])], in: [(router, "ports")]),
            DesiredRow(
                RowKey(.switchPort, "vip-\(balancer.id)"),
                [
                    "type": Datum("router"), "addresses": Datum(["router"]),
                    "options": Datum(["router-port": port.name]),
                ],
                in: [(.network(balancer.text("vip_network_id")), "ports")]),
        ]
    }
}
