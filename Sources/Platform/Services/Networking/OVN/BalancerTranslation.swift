import Addressing
import JSON
import OVSDB
import PlatformKit

/// A load balancer as rows of OVN's, and its status from the health checks of OVN and HAProxy.
struct BalancerTranslation {
    /// What OVN's southbound database knows a health check by.
    struct Probe: Hashable, Sendable {
        let port: String
        let address: String
        let protocolPort: Int
        let transport: String
    }

    /// OVN has no weights, so a member is listed up to this many times.
    private static let maxShares = 16

    private let tree: BalancerTree
    private let proxies: ProxyState
    private let health: [Probe: String]
    /// By the id of the member.
    private var probes: [String: (probe: Probe, source: IPAddress)] = [:]
    private let tx: Transaction

    private var balancer: Entity { tree.balancer }

    init(_ balancer: Entity, health: [Probe: String], _ tx: Transaction) throws {
        (self.health, self.tx) = (health, tx)
        (tree, proxies) = (try BalancerTree(balancer, tx), try ProxyState(of: balancer.id, tx))
        for pool in tree.pools where tree.monitor(of: pool)?.text("type").hasPrefix(pool.text("protocol")) == true {
            for member in tree.members(of: pool) { probes[member.id] = try probe(of: member, in: pool) }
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
        for listener in tree.listeners where listener.flag("admin_state_up") {
            for front in fronts { rows += self.rows(of: listener, at: front.address, in: front.parents) }
        }
        return rows
    }

    /// `nil` while a change is still on its way to HAProxy.
    var provisioningStatus: String? { tree.hasProxiedParts ? proxies.provisioningStatus(of: balancer) : "ACTIVE" }

    /// The operating status of the load balancer and of each part.
    func statuses() -> [(entity: Entity, status: String)] {
        var result: [(entity: Entity, status: String)] = []
        @discardableResult func add(_ entity: Entity, _ status: String) -> String {
            result.append((entity, entity.flag("admin_state_up") ? status : "OFFLINE"))
            return entity.flag("admin_state_up") ? status : "OFFLINE"
        }
        func combine(_ parts: [String]) -> String {
            let serving = parts.filter { $0 != "OFFLINE" && $0 != "DRAINING" }
            guard serving.contains("ERROR") || serving.contains("DEGRADED") else { return "ONLINE" }
            return serving.allSatisfy { $0 == "ERROR" } ? "ERROR" : "DEGRADED"
        }
        let (proxied, used) = (tree.proxiedPools.map(\.id), Set(tree.listeners.flatMap(tree.pools(of:)).map(\.id)))
        var ofPools: [String: String] = [:]
        for pool in tree.pools {
            let isProxied = proxied.contains(pool.id)
            let parts = tree.members(of: pool).map { member in
                guard member.number("weight") > 0 else { return add(member, "DRAINING") }
                guard isProxied ? tree.monitor(of: pool) != nil : probes[member.id] != nil else {
                    return add(member, "NO_MONITOR")
                }
                let isHealthy = isProxied ? proxies.isHealthy(member) : respondsToOVN(member)
                return add(member, isHealthy.map { $0 ? "ONLINE" : "ERROR" } ?? "OFFLINE")
            }
            ofPools[pool.id] = add(pool, used.contains(pool.id) ? combine(parts) : "OFFLINE")
        }
        let policies = tree.listeners.flatMap(tree.policies(of:))
        for part in tree.monitors.values + policies + policies.flatMap(tree.rules(of:)) { add(part, "ONLINE") }
        let parts = tree.listeners.map { listener in
            guard !listener.flag("is_proxied") || !proxyAddresses(of: listener).isEmpty else {
                return add(listener, "OFFLINE")
            }
            return add(listener, combine(tree.pools(of: listener).compactMap { ofPools[$0.id] }))
        }
        add(balancer, combine(parts))
        return result
    }

    private func proxyAddresses(of listener: Entity) -> [IPAddress] {
        proxies.addresses(serving: listener, on: balancer.text("vip_subnet_id"))
    }

    private func respondsToOVN(_ member: Entity) -> Bool? {
        probes[member.id].flatMap { health[$0.probe] }.flatMap {
            ["online": true, "offline": false, "error": false][$0]
        }
    }

    private func rows(of listener: Entity, at address: IPAddress, in parents: [RowKey]) -> [DesiredRow] {
        let port = listener.number("protocol_port")
        func row(_ backends: [String], isSticky: Bool) -> DesiredRow {
            DesiredRow(
                RowKey(.loadBalancer, "\(listener.id)-\(address)"),
                [
                    "protocol": Datum(listener["protocol"] == "UDP" ? "udp" : "tcp"),
                    "vips": Datum([address.with(port: port): backends.joined(separator: ",")]),
                    "selection_fields": Datum(isSticky ? ["ip_src"] : ["ip_src", "ip_dst", "tp_src", "tp_dst"]),
                    "options": Datum(["reject": "true"]),
                ], in: parents.map { ($0, "load_balancer") })
        }
        if listener.flag("is_proxied"), !isMovingToProxy(listener) {
            // Each process has its own stick tables. Only its own cookie is understood by all.
            let isSticky = tree.pools(of: listener).contains { pool in
                let type = pool["session_persistence"].text("type")
                return !type.isEmpty && (type != "HTTP_COOKIE" || pool["protocol"] != "HTTP")
            }
            return [row(proxyAddresses(of: listener).map { $0.with(port: port) }, isSticky: isSticky)]
        }
        guard let pool = tree.defaultPool(of: listener), pool.flag("admin_state_up") else {
            return [row([], isSticky: false)]
        }
        let active = activeMembers(of: pool)
        var direct = row(
            Self.backends(active), isSticky: pool["lb_algorithm"] == "SOURCE_IP" || pool["session_persistence"] != .null
        )
        guard let monitor = tree.monitor(of: pool), monitor.text("type").hasPrefix(pool.text("protocol")) else {
            return [direct]
        }
        func text(_ address: String) -> String { address.contains(":") ? "[\(address)]" : address }
        let targets = active.compactMap { probes[$0.id] }
        direct.columns["ip_port_mappings"] = Datum(
            Dictionary(targets.map { (text($0.probe.address), "\($0.probe.port):\(text("\($0.source)"))") }) { $1 })
        let settings = [
            "interval": "delay", "timeout": "timeout", "success_count": "max_retries",
            "failure_count": "max_retries_down",
        ]
        let check = DesiredRow(
            RowKey(.healthCheck, direct.key.name),
            ["vip": Datum(address.with(port: port)), "options": Datum(settings.mapValues { "\(monitor.number($0))" })],
            in: [(direct.key, "health_check")])
        return [direct, check]
    }

    /// OVN goes on serving a listener until HAProxy does, where that admits nobody and sends nothing that it should not.
    private func isMovingToProxy(_ listener: Entity) -> Bool {
        guard let pool = tree.defaultPool(of: listener) else { return false }
        return proxyAddresses(of: listener).isEmpty && listener["provisioning_status"] == "ACTIVE"
            && listener["protocol"] == "TCP" && pool["protocol"] == "TCP" && !pool.flag("tls_enabled")
            && Listeners.allowedClients(of: listener).isEmpty
    }

    /// OVN leaves out the members that fail its own probes. It knows neither HAProxy's probes nor backup members.
    private func activeMembers(of pool: Entity) -> [Entity] {
        let version = balancer.address("vip_address")?.version
        let enabled = tree.members(of: pool).filter { member in
            member.flag("admin_state_up") && member.number("weight") > 0
                && member.address("address")?.version == version
                && (!tree.isCheckedByProxy(udpPool: pool) || proxies.isHealthy(member) != false)
        }
        let regular = enabled.filter { !$0.flag("backup") }
        return regular.contains { respondsToOVN($0) != false } ? regular : enabled
    }

    private static func backends(_ members: [Entity]) -> [String] {
        let weights = members.map { $0.number("weight") }
        let (least, most) = (weights.min() ?? 1, weights.max() ?? 1)
        let divisor = (1...least).last { divisor in weights.allSatisfy { $0 % divisor == 0 } } ?? 1
        return members.flatMap { member -> [String] in
            guard let target = member.address("address")?.with(port: member.number("protocol_port")) else { return [] }
            let weight = member.number("weight")
            let shares = most / divisor <= maxShares ? weight / divisor : (weight * maxShares + most / 2) / most
            return Array(repeating: target, count: max(1, shares))
        }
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
        let behind = Set(tree.pools.flatMap(tree.members(of:)).map { $0.text("subnet_id") })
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
