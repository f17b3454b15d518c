import Addressing
import HAProxy
import JSON
import PlatformKit

/// Probes that OVN or HAProxy sends to the members of a pool.
enum HealthMonitors: LoadBalancerPart {
    static let kind = Kind(
        "healthmonitor", "healthmonitors", title: "HealthMonitor", hasWritableTags: true,
        Attribute.balancing + own + http)
    private static let own: [Attribute] = [
        Attribute("loadbalancer_id", .id, .hidden), Attribute("pool_id", .id, [.required, .fixed]),
        Attribute(
            "type", .choice(BalancerPlan.Monitor.Probe.allCases.map(\.rawValue) + ["UDP-CONNECT"]), [.required, .fixed]),
        Attribute("delay", .integer(1...86_400), .required), Attribute("timeout", .integer(1...86_400), .required),
        Attribute("max_retries", .integer(1...10), .required),
        Attribute("max_retries_down", .integer(1...10), default: 3),
    ]
    private static let methods = ["GET", "HEAD", "POST", "PUT", "DELETE", "TRACE", "OPTIONS", "PATCH", "CONNECT"]
    private static let http: [Attribute] = [
        Attribute("http_method", .nullable(.choice(methods))), Attribute("url_path", .nullable(.text(maxLength: 2048))),
        Attribute("expected_codes", .nullable(.word(maxLength: 64, also: "-, "))),
        Attribute("http_version", .nullable(.choice(["1.0", "1.1"]))),
        Attribute("domain_name", .nullable(.word(maxLength: 255, also: ".-_:"))),
    ]
    private static let httpDefaults: [String: JSONValue] = [
        "http_method": "GET", "url_path": "/", "expected_codes": "200",
    ]

    static func prepare(_ monitor: inout Entity, _ tx: Transaction) throws {
        let pool = try tx.owned(Pools.self, monitor.text("pool_id"))
        try LoadBalancers.adopt(&monitor, by: pool.text("loadbalancer_id"), tx)
        guard monitor["type"] != "UDP-CONNECT" || pool["protocol"] == "UDP" else {
            throw Fault.invalid("A UDP-CONNECT health monitor needs a UDP pool.")
        }
        try settleRequest(of: &monitor)
        guard try tx.count("healthmonitor", "pool_id = ?", pool.id) == 0 else {
            throw Fault.conflict("The pool already has a health monitor.")
        }
    }

    static func update(_ monitor: inout Entity, from old: Entity, _ tx: Transaction) throws {
        try settleRequest(of: &monitor)
    }

    /// Checks and completes the HTTP request.
    private static func settleRequest(of monitor: inout Entity) throws {
        guard monitor.text("type").hasPrefix("HTTP") else {
            guard let set = http.first(where: { monitor[$0.name] != .null }) else { return }
            throw Fault.invalid("\(set.name) needs an HTTP or HTTPS health monitor.")
        }
        for (name, value) in httpDefaults where monitor[name] == .null { monitor[name] = value }
        guard monitor.text("url_path").hasPrefix("/"), OctaviaValues.isURLText(monitor.text("url_path")) else {
            throw Fault.invalid("url_path begins with a slash, and has only ASCII characters and no spaces.")
        }
        let ranges = monitor.text("expected_codes").filter { $0 != " " }.split(
            separator: ",", omittingEmptySubsequences: false)
        for range in ranges {
            let codes = range.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
            guard codes.count <= 2, codes == codes.sorted(), codes.allSatisfy((100...599).contains) else {
                throw Fault.invalid(
                    "expected_codes is a status such as 200, a list such as 200,202 or a range such as 200-204.")
            }
        }
        guard monitor["domain_name"] == .null || monitor["http_version"] == "1.1" else {
            throw Fault.invalid("domain_name needs the http_version 1.1.")
        }
    }

    static func created(_ monitor: Entity, _ tx: Transaction) throws {
        for subnet in try subnets(of: monitor, tx) { try settleSource(in: subnet, tx) }
    }

    static func delete(_ monitor: Entity, _ tx: Transaction) throws {
        for subnet in try subnets(of: monitor, tx) { try settleSource(in: subnet, without: monitor.id, tx) }
    }

    static func complete(_ view: inout [String: JSONValue], of monitor: Entity, _ tx: Transaction) {
        OctaviaValues.removeZones(from: &view)
        view["http_version"] = Double(monitor.text("http_version")).map { .number($0) } ?? .null
        view["pools"] = [["id": monitor["pool_id"]]]
    }

    /// The port that holds the source address of OVN's probes in a subnet.
    static func source(in subnet: String, _ tx: Transaction) throws -> Entity? {
        try tx.first(Ports.self, "device_id = ? AND device_owner = ?", subnet, DeviceOwner.healthMonitor)
    }

    /// Creates or deletes that port, as the subnet has monitored members. `leaving` is a member or monitor about to go.
    static func settleSource(in subnetID: String, without leaving: String = "", _ tx: Transaction) throws {
        guard let subnet = try tx.find(Subnets.self, subnetID) else { return }
        let monitored = """
            subnet_id = ? AND id <> ?
            AND pool_id IN (SELECT pool_id FROM healthmonitor WHERE id <> ? AND type IN ('TCP', 'UDP-CONNECT'))
            """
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
