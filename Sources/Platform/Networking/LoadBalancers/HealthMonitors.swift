import Addressing
import JSON
import PlatformKit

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
        OctaviaValues.removeZones(from: &view)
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
