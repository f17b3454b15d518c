import HAProxy
import PlatformKit
import SQL
import ServiceAPI

/// What a host has last reported about its HAProxy for one load balancer.
struct BalancerProcess: Record, Equatable {
    static let table = "balancer_process"

    let id: String
    let loadbalancerID: LoadBalancer.ID
    let host: String
    let serial: Int
    let hasFailed, isDraining: Bool
    let listeners: [String]
    let health: [String: Bool]
    /// By listener.
    var openConnections: [String: Int]

    static func all(of balancer: LoadBalancer.ID, _ tx: Transaction) throws -> [BalancerProcess] {
        try all(where: "loadbalancer_id = ? ORDER BY host", [balancer.sql], in: tx.rows)
    }

    /// The load balancers that a host should run.
    static func serials(on host: String, _ tx: Transaction) throws -> [String: Int] {
        let rows = try tx.select(
            """
            SELECT loadbalancer.id AS id, serial FROM port JOIN loadbalancer ON loadbalancer.id = device_id
            WHERE binding_host_id = ? AND device_owner = ?
            """, [.text(host), .text(DeviceOwner.proxy)])
        let serials = rows.compactMap { row in row.text("id").map { ($0, Int(row.integer("serial") ?? 0)) } }
        return Dictionary(serials) { $1 }
    }

    /// For a host that returns: forgets the processes that have missed a change, so that they get no connections
    /// until they report it.
    static func removeSuperseded(on host: String, _ tx: Transaction) throws {
        for process in try all(where: "host = ?", [.text(host)], in: tx.rows) where try process.isSuperseded(tx) {
            try process.delete(in: tx.rows)
        }
    }

    /// Whether another reachable host already serves a newer plan.
    private func isSuperseded(_ tx: Transaction) throws -> Bool {
        try ProxyState(of: loadbalancerID, tx).processes.contains { $0.serial > serial && !$0.hasFailed }
    }

    /// Writes only if the report has news.
    static func receive(_ report: BalancerReport, _ context: Context) throws -> BalancerAssignments {
        let (assignments, hasNews, hasTraffic) = try context.read { tx in
            let serials = try serials(on: report.host, tx)
            var assignments = serials.mapValues { _ in BalancerAssignment.unchanged }
            for (id, serial) in serials where report.knownSerials[id] != serial {
                // One load balancer whose rows cannot be read must not hold up the host's others.
                do {
                    let tree = try BalancerTree(tx.get(LoadBalancer.self, ResourceID(id)), tx)
                    assignments[id] = .plan(try ProxyTranslation(tree, context.certificates, tx).plan(on: report.host))
                } catch  where !(error is SQLFailure) {}
            }
            let outdated = "host = ? AND (has_haproxy IS NULL OR has_haproxy <> \(report.hasHAProxy ? 1 : 0))"
            let changed = try changes(in: report, among: serials, tx)
            let hasNews = try tx.count("agent", outdated, report.host) > 0 || changed.contains { $0.differs(from: $1) }
            return (assignments, hasNews, !changed.isEmpty || report.hasCounts)
        }
        guard hasNews || hasTraffic else { return assignments }
        // Traffic is reported all the time. It must not hold up other writes, or make idle hosts read their plans.
        try context.write(expecting: [Lock.traffic]) { tx in
            try store(report, tx)
            if !hasNews, tx.pending.owners.isEmpty { tx.rows.keepRevision() }
        }
        return assignments
    }

    /// In more than its traffic.
    private func differs(from old: BalancerProcess?) -> Bool {
        var same = self
        same.openConnections = old?.openConnections ?? [:]
        return same != old
    }

    private static func store(_ report: BalancerReport, _ tx: Transaction) throws {
        try tx.rows.run(
            "UPDATE agent SET has_haproxy = ? WHERE host = ?", [SQLValue(report.hasHAProxy), .text(report.host)])
        for (new, old) in try changes(in: report, among: serials(on: report.host, tx), tx) {
            try old == nil ? new.insert(in: tx.rows) : new.update(in: tx.rows)
            if new.differs(from: old) { try tx.markPending(.loadBalancer, [new.loadbalancerID]) }
        }
        for process in report.processes.values {
            for (listener, traffic) in process.traffic where traffic.hasCounts {
                try ListenerTraffic.add(traffic, to: ResourceID(listener), tx)
            }
        }
    }

    private static func changes(in report: BalancerReport, among assigned: [String: Int], _ tx: Transaction) throws
        -> [(new: BalancerProcess, old: BalancerProcess?)]
    {
        guard !report.processes.isEmpty else { return [] }
        let rows = try all(where: "host = ?", [.text(report.host)], in: tx.rows)
        let stored = Dictionary(rows.map { ($0.loadbalancerID.text, $0) }) { $1 }
        return try report.processes.filter { assigned[$0.key] != nil }.compactMap { id, process in
            let open = process.traffic.mapValues(\.openConnections).filter { $0.value > 0 }
            let new = BalancerProcess(
                id: "\(id) \(report.host)", loadbalancerID: ResourceID(id), host: report.host, serial: process.serial,
                hasFailed: process.hasFailed, isDraining: process.isDraining, listeners: process.listeners.sorted(),
                health: process.health,
                openConnections: process.traffic.isEmpty ? stored[id]?.openConnections ?? [:] : open)
            if stored[id] == nil, try new.isSuperseded(tx) { return nil }
            return new == stored[id] ? nil : (new, stored[id])
        }
    }
}

/// What HAProxy has counted for a listener, on all hosts and since its creation.
struct ListenerTraffic: Record {
    static let table = "listener_traffic"

    let id: Listener.ID
    var bytesIn = 0, bytesOut = 0, totalConnections = 0, requestErrors = 0

    static func add(_ traffic: Traffic, to listener: Listener.ID, _ tx: Transaction) throws {
        guard try tx.count("listener", "id = ?", listener) > 0 else { return }
        let old = try find(listener, in: tx.rows)
        var sum = old ?? ListenerTraffic(id: listener)
        sum.bytesIn += traffic.bytesIn
        sum.bytesOut += traffic.bytesOut
        sum.totalConnections += traffic.connections
        sum.requestErrors += traffic.errors
        try old == nil ? sum.insert(in: tx.rows) : sum.update(in: tx.rows)
    }
}

/// The statistics of some listeners of one load balancer together.
struct TrafficView: Document {
    static let envelope: Envelope = "stats"

    var activeConnections = 0
    var bytesIn = 0
    var bytesOut = 0
    var requestErrors = 0
    var totalConnections = 0
}

extension TrafficView {
    init(of listeners: [Listener], _ tx: Transaction) throws {
        guard let balancer = listeners.first?.loadbalancerID else { return }
        guard listeners.contains(where: \.isProxied) else {
            throw Fault(501, "OVN serves this by itself, and counts nothing.")
        }
        let processes = try ProxyState(of: balancer, tx).processes
        for listener in listeners {
            activeConnections += processes.compactMap { $0.openConnections[listener.id.text] }.reduce(0, +)
            guard let traffic = try ListenerTraffic.find(listener.id, in: tx.rows) else { continue }
            bytesIn += traffic.bytesIn
            bytesOut += traffic.bytesOut
            requestErrors += traffic.requestErrors
            totalConnections += traffic.totalConnections
        }
    }
}
