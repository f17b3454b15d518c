import Addressing
import HAProxy
import OVSDB
import PlatformKit
import ServiceAPI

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
    private var probes: [Member.ID: (probe: Probe, source: IPAddress)] = [:]
    private let tx: Transaction

    private var balancer: LoadBalancer { tree.balancer }

    init(_ balancer: LoadBalancer, health: [Probe: String], _ tx: Transaction) throws {
        self.health = health
        self.tx = tx
        tree = try BalancerTree(balancer, tx)
        proxies = try ProxyState(of: balancer.id, tx)
        for pool in tree.pools where tree.monitor(of: pool)?.speaksProtocol(of: pool) == true {
            for member in tree.members(of: pool) { probes[member.id] = try probe(of: member, in: pool) }
        }
    }

    func rows() throws -> [DesiredRow] {
        guard balancer.isEnabled else { return [] }
        let vip = balancer.vipAddress
        let routers = try routers()
        var rows = routers.isEmpty ? try ownRouter(at: vip) : []
        var fronts = [(address: vip, parents: try parents(routers))]
        // An address has at most one floating IP on each external network.
        let ofVIP = "port_id = ? AND fixed_ip_address = ?"
        for floating in try tx.all(FloatingIPs.self, ofVIP, balancer.vipPortID, vip.description) {
            guard let router = floating.routerID else { continue }
            fronts.append((floating.address, try parents([router])))
        }
        for listener in tree.listeners where listener.isEnabled {
            for front in fronts { rows += self.rows(of: listener, at: front.address, in: front.parents) }
        }
        return rows
    }

    /// `nil` while a change is still on its way to HAProxy.
    var provisioningStatus: ProvisioningStatus? {
        tree.hasProxiedParts ? proxies.provisioningStatus(of: balancer) : .active
    }

    /// The operating status of the load balancer and of each part.
    func statuses() -> [(part: any OctaviaResource, status: OperatingStatus)] {
        var result: [(part: any OctaviaResource, status: OperatingStatus)] = []
        @discardableResult func add(_ part: some OctaviaResource, _ status: OperatingStatus) -> OperatingStatus {
            result.append((part, part.isEnabled ? status : .offline))
            return part.isEnabled ? status : .offline
        }
        func combine(_ parts: [OperatingStatus]) -> OperatingStatus {
            let serving = parts.filter { $0 != .offline && $0 != .draining }
            guard serving.contains(.error) || serving.contains(.degraded) else { return .online }
            return serving.allSatisfy { $0 == .error } ? .error : .degraded
        }
        let proxied = tree.proxiedPools.map(\.id)
        let used = Set(tree.listeners.flatMap(tree.pools(of:)).map(\.id))
        var ofPools: [Pool.ID: OperatingStatus] = [:]
        for pool in tree.pools {
            let isProxied = proxied.contains(pool.id)
            let parts = tree.members(of: pool).map { member in
                guard member.weight > 0 else { return add(member, .draining) }
                guard isProxied ? tree.monitor(of: pool) != nil : probes[member.id] != nil else {
                    return add(member, .noMonitor)
                }
                let isHealthy = isProxied ? proxies.isHealthy(member) : respondsToOVN(member)
                return add(member, isHealthy.map { $0 ? .online : .error } ?? .offline)
            }
            ofPools[pool.id] = add(pool, used.contains(pool.id) ? combine(parts) : .offline)
        }
        let policies = tree.listeners.flatMap(tree.policies(of:))
        for monitor in tree.monitors.values { add(monitor, .online) }
        for policy in policies { add(policy, .online) }
        for rule in policies.flatMap(tree.rules(of:)) { add(rule, .online) }
        let parts = tree.listeners.map { listener in
            guard !listener.isProxied || !proxyAddresses(of: listener).isEmpty else {
                return add(listener, .offline)
            }
            return add(listener, combine(tree.pools(of: listener).compactMap { ofPools[$0.id] }))
        }
        add(balancer, combine(parts))
        return result
    }

    private func proxyAddresses(of listener: Listener) -> [IPAddress] {
        proxies.addresses(serving: listener, on: balancer.vipSubnetID)
    }

    private func respondsToOVN(_ member: Member) -> Bool? {
        probes[member.id].flatMap { health[$0.probe] }.flatMap {
            ["online": true, "offline": false, "error": false][$0]
        }
    }

    private func rows(of listener: Listener, at address: IPAddress, in parents: [RowKey]) -> [DesiredRow] {
        let port = listener.protocolPort
        func row(_ backends: [String], isSticky: Bool) -> DesiredRow {
            DesiredRow(
                RowKey(.loadBalancer, "\(listener.id)-\(address)"),
                [
                    "protocol": Datum(listener.protocol == .udp ? "udp" : "tcp"),
                    "vips": Datum([address.with(port: port): backends.joined(separator: ",")]),
                    "selection_fields": Datum(isSticky ? ["ip_src"] : ["ip_src", "ip_dst", "tp_src", "tp_dst"]),
                    "options": Datum(["reject": "true"]),
                ], in: parents.map { ($0, "load_balancer") })
        }
        if listener.isProxied, !isMovingToProxy(listener) {
            // Each process has its own stick tables. Only its own cookie is understood by all.
            let isSticky = tree.pools(of: listener).contains { pool in
                guard let type = pool.sessionPersistence?.type else { return false }
                return type != .ownCookie || pool.protocol != .http
            }
            return [row(proxyAddresses(of: listener).map { $0.with(port: port) }, isSticky: isSticky)]
        }
        guard let pool = tree.defaultPool(of: listener), pool.isEnabled else {
            return [row([], isSticky: false)]
        }
        let active = activeMembers(of: pool)
        var direct = row(
            Self.backends(active), isSticky: pool.algorithm == .sourceAddress || pool.sessionPersistence != nil
        )
        guard let monitor = tree.monitor(of: pool), monitor.speaksProtocol(of: pool) else {
            return [direct]
        }
        func text(_ address: String) -> String { address.contains(":") ? "[\(address)]" : address }
        let targets = active.compactMap { probes[$0.id] }
        direct.columns["ip_port_mappings"] = Datum(
            Dictionary(targets.map { (text($0.probe.address), "\($0.probe.port):\(text("\($0.source)"))") }) { $1 })
        let settings = [
            "interval": monitor.delay, "timeout": monitor.timeout, "success_count": monitor.maxRetries,
            "failure_count": monitor.maxRetriesDown,
        ]
        let check = DesiredRow(
            RowKey(.healthCheck, direct.key.name),
            ["vip": Datum(address.with(port: port)), "options": Datum(settings.mapValues { "\($0)" })],
            in: [(direct.key, "health_check")])
        return [direct, check]
    }

    /// OVN goes on serving a listener until HAProxy does, where that admits nobody and sends nothing that it should not.
    private func isMovingToProxy(_ listener: Listener) -> Bool {
        guard let pool = tree.defaultPool(of: listener) else { return false }
        return proxyAddresses(of: listener).isEmpty && listener.basics.provisioningStatus == .active
            && listener.protocol == .tcp && pool.protocol == .tcp && !pool.tlsEnabled
            && listener.allowedClients.isEmpty
    }

    /// OVN leaves out the members that fail its own probes. It knows neither HAProxy's probes nor backup members.
    private func activeMembers(of pool: Pool) -> [Member] {
        let version = balancer.vipAddress.version
        let enabled = tree.members(of: pool).filter { member in
            member.isEnabled && member.weight > 0
                && member.address.ip.version == version
                && (!tree.isCheckedByProxy(udpPool: pool) || proxies.isHealthy(member) != false)
        }
        let regular = enabled.filter { !$0.backup }
        return regular.contains { respondsToOVN($0) != false } ? regular : enabled
    }

    private static func backends(_ members: [Member]) -> [String] {
        let weights = members.map(\.weight)
        let least = weights.min() ?? 1
        let most = weights.max() ?? 1
        let divisor = (1...least).last { divisor in weights.allSatisfy { $0 % divisor == 0 } } ?? 1
        return members.flatMap { member -> [String] in
            let weight = member.weight
            let shares = most / divisor <= maxShares ? weight / divisor : (weight * maxShares + most / 2) / most
            return Array(repeating: member.endpoint, count: max(1, shares))
        }
    }

    /// Probes pass security groups, so they go only to ports of the load balancer's own project.
    private func probe(of member: Member, in pool: Pool) throws -> (probe: Probe, source: IPAddress)? {
        let address = member.address.ip
        guard let subnet = member.subnetID,
            let id = try Allocations(tx).holder(of: address, in: subnet),
            try tx.find(Ports.self, id)?.projectID == balancer.projectID,
            let source = try HealthMonitor.source(in: subnet, tx)?.fixedIPs.first?.ipAddress
        else { return nil }
        let transport = pool.protocol.rawValue.lowercased()
        return (
            Probe(port: id.text, address: "\(address)", protocolPort: member.protocolPort, transport: transport),
            source
        )
    }

    /// The routers with an interface on the VIP's subnet, or with a gateway there and a member behind them.
    private func routers() throws -> [RouterID] {
        let behind = Set(tree.pools.flatMap(tree.members(of:)).map(\.subnetID))
        return try Routers.ports(on: balancer.vipNetworkID, tx).filter { port in
            guard port.fixedIPs.contains(where: { $0.subnetID == balancer.vipSubnetID }) else { return false }
            return try port.deviceOwner == DeviceOwner.interface
                || Routers.ports(of: RouterID(port.deviceID), tx).contains {
                    $0.id != port.id && $0.fixedIPs.contains { behind.contains($0.subnetID) }
                }
        }.map { RouterID($0.deviceID) }
    }

    /// Connections are balanced on the client's own switch, and on a router only when they come through its gateway.
    private func parents(_ routers: [RouterID]) throws -> [RowKey] {
        let interfaces = try routers.flatMap { try Routers.ports(of: $0, tx) }.filter {
            $0.deviceOwner == DeviceOwner.interface
        }
        // On a third project's network, the VIP would capture what its guests send to that address.
        let home = try tx.get(Networks.self, balancer.vipNetworkID)
        let networks = try Set(interfaces.map(\.networkID) + [home.id]).filter {
            try [balancer.projectID, home.projectID].contains(tx.get(Networks.self, $0).projectID)
        }
        return networks.map(RowKey.network) + Set(routers).map(RowKey.router)
    }

    /// Something must answer ARP requests for the VIP and send packets on to the member. Without a router, this does.
    private func ownRouter(at vip: IPAddress) throws -> [DesiredRow] {
        let router = RowKey.router(RouterID(balancer.id.text))
        let port = RouterTranslation.portKey(balancer.id)
        let length = try tx.get(Subnets.self, balancer.vipSubnetID).cidr.length
        let mac = try tx.get(Ports.self, balancer.vipPortID).macAddress
        return [
            DesiredRow(router),
            DesiredRow(
                port, ["mac": Datum(mac.description), "networks": Datum(["\(vip)/\(length)"])], in: [(router, "ports")]),
            DesiredRow(
                RowKey(.switchPort, "vip-\(balancer.id)"),
                [
                    "type": Datum("router"), "addresses": Datum(["router"]),
                    "options": Datum(["router-port": port.name]),
                ],
                in: [(.network(balancer.vipNetworkID), "ports")]),
        ]
    }
}
