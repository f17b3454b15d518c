import Addressing
import HAProxy
import PlatformKit
import ServiceAPI

/// A load balancer as the plan for one host's HAProxy. What is disabled is left out.
struct ProxyTranslation {
    private let tree: BalancerTree
    private let certificates: BalancerCertificates
    private let tx: Transaction

    private static let maxProcessesPerSecond = 25

    init(_ tree: BalancerTree, _ certificates: BalancerCertificates, _ tx: Transaction) {
        self.tree = tree
        self.certificates = certificates
        self.tx = tx
    }

    func plan(on host: String) throws -> BalancerPlan {
        let balancer = tree.balancer
        let ports = try ProxyPorts.all(of: balancer.id, tx).filter { $0.boundHost == host }
        guard let home = ports.first(where: { $0.fixedIPs.first?.subnetID == balancer.vipSubnetID }),
            let front = try interface(home)
        else { throw Fault(500, "The load balancer has no port on this host.") }
        var plan = BalancerPlan(serial: balancer.serial, virtualAddress: balancer.vipAddress, front: front)
        plan.others = try ports.filter { $0.id != home.id }.compactMap(interface)
        guard balancer.isEnabled else { return plan }
        let listeners = tree.listeners.filter { $0.isProxied && $0.isEnabled }
        plan.listeners = try listeners.filter { $0.protocol != .udp }.map(listener)
        plan.datagramListeners = try listeners.filter { $0.protocol == .udp }.map(listener)
        plan.pools = try tree.proxiedPools.filter(\.isEnabled).map(pool)
        return plan
    }

    private func interface(_ port: PortView) throws -> BalancerPlan.Interface? {
        guard let fixed = port.fixedIPs.first else { return nil }
        let subnet = try tx.get(Subnets.self, fixed.subnetID)
        var interface = BalancerPlan.Interface(
            port: port.id.text, mac: port.macAddress.description,
            mtu: try tx.get(Networks.self, port.networkID).mtu,
            address: fixed.ipAddress, subnet: subnet.cidr)
        let gateway = subnet.gatewayIP.map { BalancerPlan.Route(to: IPPrefix($0, length: 0), via: $0) }
        interface.routes =
            [gateway].compactMap(\.self)
            + subnet.hostRoutes.map { BalancerPlan.Route(to: $0.destination, via: $0.nexthop) }
        return interface
    }

    private func listener(_ row: Listener) throws -> BalancerPlan.Listener {
        var listener = BalancerPlan.Listener(
            id: row.id.text, port: row.protocolPort, isHTTP: row.readsHTTP)
        listener.pool = row.defaultPoolID?.text
        listener.connectionLimit = row.connectionLimit > 0 ? row.connectionLimit : nil
        listener.allowedClients = row.allowedClients
        listener.headers = row.headers
        listener.timeouts.client = row.timeouts.client
        listener.timeouts.connect = row.timeouts.connect
        listener.timeouts.member = row.timeouts.member
        listener.timeouts.inspection = row.timeouts.inspection
        listener.policies = tree.policies(of: row).filter(\.isEnabled).map(policy)
        guard row.protocol == .terminatedHTTPS else { return listener }
        let termination = row.termination
        let references = termination.references.filter {
            $0.use == .identity || termination.clientAuthentication != .off
        }
        listener.tls = try tls(row.tls, references, applicationProtocols: ["h2", "http/1.1", "http/1.0"])
        listener.tls?.isPeerRequired = termination.clientAuthentication == .mandatory
        listener.transportSecurity = termination.hstsMaxAge.map {
            "max-age=\($0)" + (termination.hstsIncludeSubdomains ? "; includeSubDomains" : "")
                + (termination.hstsPreload ? "; preload" : "")
        }
        return listener
    }

    private func tls(_ settings: TLSSettings, _ references: [CertificateReference], applicationProtocols: [String])
        throws -> BalancerPlan.TLS
    {
        var tls = BalancerPlan.TLS()
        tls.ciphers = settings.ciphers
        tls.versions = settings.versions ?? ["TLSv1.2", "TLSv1.3"]
        tls.applicationProtocols = settings.alpnProtocols ?? applicationProtocols
        tls.identities = try certificates.open(.identity, of: references, in: settings)
        tls.authorities = try certificates.open(.authorities, of: references, in: settings).first
        tls.revocations = try certificates.open(.revocations, of: references, in: settings).first
        return tls
    }

    private func policy(_ row: L7Policy) -> BalancerPlan.Policy {
        let rules = tree.rules(of: row).filter(\.isEnabled).map {
            BalancerPlan.Rule($0.type, key: $0.key ?? "", $0.compareType, $0.value, isInverted: $0.invert)
        }
        // A policy has the target of its action, and no other.
        if let pool = row.redirectPoolID { return BalancerPlan.Policy(.pool(pool.text), rules: rules) }
        guard let url = row.redirectURL ?? row.redirectPrefix, let status = row.redirectStatus else {
            return BalancerPlan.Policy(.reject, rules: rules)
        }
        return BalancerPlan.Policy(.redirect(url, isPrefix: row.action == .prefix, status: status), rules: rules)
    }

    private func pool(_ row: Pool) throws -> BalancerPlan.Pool {
        var pool = BalancerPlan.Pool(id: row.id.text, row.protocol, row.algorithm)
        pool.persistence =
            switch row.sessionPersistence?.type {
            case .sourceAddress: .sourceAddress
            case .ownCookie: .ownCookie
            case .applicationCookie: row.sessionPersistence?.cookieName.map { .applicationCookie($0) }
            case nil: nil
            }
        pool.monitor = try tree.monitor(of: row).map(monitor)
        pool.members = tree.members(of: row).filter(\.isEnabled).map { row in
            var member = BalancerPlan.Member(id: row.id.text, address: row.address.ip, port: row.protocolPort)
            member.weight = row.weight
            member.isBackup = row.backup
            member.monitorAddress = row.monitorAddress?.ip
            member.monitorPort = row.monitorPort
            return member
        }
        if row.tlsEnabled { pool.tls = try tls(row.tls, row.requestedCertificates, applicationProtocols: []) }
        return pool
    }

    /// In seconds. A project's checks that start a process are slowed down to `maxProcessesPerSecond`.
    private func interval(of monitor: HealthMonitor) throws -> Int {
        guard monitor.type.runsProcess else { return monitor.delay }
        let members = try tx.count(
            "member JOIN healthmonitor ON healthmonitor.pool_id = member.pool_id",
            "healthmonitor.project_id = ? AND healthmonitor.type IN ('PING', 'UDP-CONNECT')", monitor.projectID)
        return max(monitor.delay, (members + Self.maxProcessesPerSecond - 1) / Self.maxProcessesPerSecond)
    }

    private func monitor(_ row: HealthMonitor) throws -> BalancerPlan.Monitor {
        var monitor = BalancerPlan.Monitor(
            row.type, interval: try interval(of: row), timeout: row.timeout, successes: row.maxRetries,
            failures: row.maxRetriesDown)
        guard let method = row.http.method, let path = row.http.urlPath, let statuses = row.http.expectedCodes else {
            return monitor
        }
        monitor.method = method
        monitor.path = path
        monitor.statuses = statuses.filter { $0 != " " }
        monitor.version = row.http.version?.first ?? "1.0"
        // HTTP/1.1 needs a host.
        let vip = tree.balancer.vipAddress
        let address = vip.version == 6 ? "[\(vip)]" : "\(vip)"
        monitor.host = row.http.domainName ?? (monitor.version == "1.1" ? address : nil)
        return monitor
    }
}
