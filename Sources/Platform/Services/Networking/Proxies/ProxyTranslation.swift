import Addressing
import HAProxy
import JSON
import PlatformKit

/// A load balancer as the plan for one host's HAProxy. What is disabled is left out.
struct ProxyTranslation {
    private let tree: BalancerTree
    private let certificates: BalancerCertificates
    private let tx: Transaction

    private static let maxProcessesPerSecond = 25

    init(_ tree: BalancerTree, _ certificates: BalancerCertificates, _ tx: Transaction) {
        (self.tree, self.certificates, self.tx) = (tree, certificates, tx)
    }

    func plan(on host: String) throws -> BalancerPlan {
        let balancer = tree.balancer
        let ports = try ProxyPorts.all(of: balancer.id, tx).filter { $0.text("binding:host_id") == host }
        guard let address = balancer.address("vip_address"),
            let home = ports.first(where: { $0.fixedIPs.first?.subnet == balancer.text("vip_subnet_id") }),
            let front = try interface(home)
        else { throw Fault(500, "The load balancer has no port on this host.") }
        var plan = BalancerPlan(serial: balancer.number("serial"), virtualAddress: address, front: front)
        plan.others = try ports.filter { $0.id != home.id }.compactMap(interface)
        guard balancer.flag("admin_state_up") else { return plan }
        let listeners = tree.listeners.filter { $0.flag("is_proxied") && $0.flag("admin_state_up") }
        plan.listeners = try listeners.filter { $0["protocol"] != "UDP" }.map(listener)
        plan.datagramListeners = try listeners.filter { $0["protocol"] == "UDP" }.map(listener)
        plan.pools = try tree.proxiedPools.filter { $0.flag("admin_state_up") }.compactMap(pool)
        return plan
    }

    private func interface(_ port: Entity) throws -> BalancerPlan.Interface? {
        guard let fixed = port.fixedIPs.first else { return nil }
        let subnet = try tx.get(Subnets.self, fixed.subnet)
        var interface = BalancerPlan.Interface(
            port: port.id, mac: port.text("mac_address"),
            mtu: try tx.get(Networks.self, port.text("network_id")).number("mtu"),
            address: fixed.address, subnet: subnet.cidr)
        let gateway = subnet.address("gateway_ip").map { BalancerPlan.Route(to: IPPrefix($0, length: 0), via: $0) }
        interface.routes =
            [gateway].compactMap(\.self)
            + subnet.list("host_routes").compactMap { route in
                guard let destination = IPPrefix(route.text("destination")), let hop = IPAddress(route.text("nexthop"))
                else { return nil }
                return BalancerPlan.Route(to: destination, via: hop)
            }
        return interface
    }

    private func listener(_ row: Entity) throws -> BalancerPlan.Listener {
        var listener = BalancerPlan.Listener(
            id: row.id, port: row.number("protocol_port"), isHTTP: Listeners.readsHTTP(row))
        listener.pool = row["default_pool_id"].string
        listener.connectionLimit = row.number("connection_limit") > 0 ? row.number("connection_limit") : nil
        listener.allowedClients = Listeners.allowedClients(of: row)
        listener.headers = Listeners.headers(of: row)
        listener.timeouts.client = row.number("timeout_client_data")
        listener.timeouts.connect = row.number("timeout_member_connect")
        listener.timeouts.member = row.number("timeout_member_data")
        listener.timeouts.inspection = row.number("timeout_tcp_inspect")
        listener.policies = tree.policies(of: row).filter { $0.flag("admin_state_up") }.map(policy)
        guard row["protocol"] == "TERMINATED_HTTPS" else { return listener }
        var tls = Self.tls(of: row, applicationProtocols: ["h2", "http/1.1", "http/1.0"])
        tls.identities = try certificates.open("default_tls_container_ref", "sni_container_refs", of: row)
        if row["client_authentication"] != "NONE" {
            tls.authorities = try certificates.open("client_ca_tls_container_ref", of: row).first
            tls.revocations = try certificates.open("client_crl_container_ref", of: row).first
            tls.isPeerRequired = row["client_authentication"] == "MANDATORY"
        }
        listener.tls = tls
        listener.transportSecurity = row["hsts_max_age"].integer.map {
            "max-age=\($0)" + (row.flag("hsts_include_subdomains") ? "; includeSubDomains" : "")
                + (row.flag("hsts_preload") ? "; preload" : "")
        }
        return listener
    }

    private static func tls(of row: Entity, applicationProtocols: [String]) -> BalancerPlan.TLS {
        var tls = BalancerPlan.TLS()
        tls.ciphers = row["tls_ciphers"].string
        tls.versions = row["tls_versions"] == .null ? ["TLSv1.2", "TLSv1.3"] : row.texts("tls_versions")
        tls.applicationProtocols = row["alpn_protocols"] == .null ? applicationProtocols : row.texts("alpn_protocols")
        return tls
    }

    private func policy(_ row: Entity) -> BalancerPlan.Policy {
        let status = row.number("redirect_http_code")
        let action: BalancerPlan.Policy.Action =
            switch row.text("action") {
            case "REDIRECT_TO_POOL": .pool(row.text("redirect_pool_id"))
            case "REDIRECT_TO_URL": .redirect(row.text("redirect_url"), isPrefix: false, status: status)
            case "REDIRECT_PREFIX": .redirect(row.text("redirect_prefix"), isPrefix: true, status: status)
            default: .reject
            }
        let rules: [BalancerPlan.Rule] = tree.rules(of: row).filter { $0.flag("admin_state_up") }.compactMap { rule in
            guard let subject = BalancerPlan.Rule.Subject(rawValue: rule.text("type")),
                let comparison = BalancerPlan.Rule.Comparison(rawValue: rule.text("compare_type"))
            else { return nil }
            return .init(
                subject, key: rule.text("key"), comparison, rule.text("value"), isInverted: rule.flag("invert"))
        }
        return BalancerPlan.Policy(action, rules: rules)
    }

    private func pool(_ row: Entity) throws -> BalancerPlan.Pool? {
        guard let transport = BalancerPlan.Pool.Transport(rawValue: row.text("protocol")),
            let algorithm = BalancerPlan.Pool.Algorithm(rawValue: row.text("lb_algorithm"))
        else { return nil }
        var pool = BalancerPlan.Pool(id: row.id, transport, algorithm)
        let persistence = row["session_persistence"]
        pool.persistence =
            switch persistence.text("type") {
            case "SOURCE_IP": .sourceAddress
            case "HTTP_COOKIE": .ownCookie
            case "APP_COOKIE": .applicationCookie(persistence.text("cookie_name"))
            default: nil
            }
        pool.monitor = try tree.monitor(of: row).flatMap(monitor)
        pool.members = tree.members(of: row).filter { $0.flag("admin_state_up") }.compactMap { row in
            guard let address = row.address("address") else { return nil }
            var member = BalancerPlan.Member(id: row.id, address: address, port: row.number("protocol_port"))
            (member.weight, member.isBackup) = (row.number("weight"), row.flag("backup"))
            (member.monitorAddress, member.monitorPort) = (row.address("monitor_address"), row["monitor_port"].integer)
            return member
        }
        guard row.flag("tls_enabled") else { return pool }
        var tls = Self.tls(of: row, applicationProtocols: [])
        tls.identities = try certificates.open("tls_container_ref", of: row)
        tls.authorities = try certificates.open("ca_tls_container_ref", of: row).first
        tls.revocations = try certificates.open("crl_container_ref", of: row).first
        pool.tls = tls
        return pool
    }

    /// In seconds. A project's checks that start a process are slowed down to `maxProcessesPerSecond`.
    private func interval(of monitor: Entity, _ probe: BalancerPlan.Monitor.Probe) throws -> Int {
        guard probe.runsProcess else { return monitor.number("delay") }
        let members = try tx.count(
            "member JOIN healthmonitor ON healthmonitor.pool_id = member.pool_id",
            "healthmonitor.project_id = ? AND healthmonitor.type IN ('PING', 'UDP-CONNECT')", monitor.project)
        return max(monitor.number("delay"), (members + Self.maxProcessesPerSecond - 1) / Self.maxProcessesPerSecond)
    }

    private func monitor(_ row: Entity) throws -> BalancerPlan.Monitor? {
        guard let probe = BalancerPlan.Monitor.Probe(rawValue: row.text("type")) else { return nil }
        var monitor = BalancerPlan.Monitor(
            probe, interval: try interval(of: row, probe), timeout: row.number("timeout"),
            successes: row.number("max_retries"),
            failures: row.number("max_retries_down"))
        guard [.http, .https].contains(probe) else { return monitor }
        (monitor.method, monitor.path) = (row.text("http_method"), row.text("url_path"))
        monitor.statuses = row.text("expected_codes").filter { $0 != " " }
        monitor.version = row["http_version"].string ?? "1.0"
        // HTTP/1.1 needs a host.
        let address = tree.balancer.address("vip_address").map { $0.version == 6 ? "[\($0)]" : "\($0)" }
        monitor.host = row["domain_name"].string ?? (monitor.version == "1.1" ? address : nil)
        return monitor
    }
}
