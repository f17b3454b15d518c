import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// TCP and UDP ports of a floating IP, or ranges of them, that lead to ports of internal addresses.
enum PortForwardings: Resource {
    typealias Item = PortForwardingView

    /// Each is a port, or a range such as `8000:8010`.
    struct Filters: Query {
        var externalPortRange, internalPortRange: String?
    }

    static let title = "PortForwarding"
    /// From one floating IP, and to one port.
    private static let maxCount = 1000
    /// Of one floating IP. OVN has an entry for each.
    private static let maxPorts = 2000

    static func prepare(_ rule: inout PortForwardingView, _ tx: Transaction) throws {
        try update(&rule, from: .blank, tx)
    }

    static func update(_ rule: inout PortForwardingView, from old: PortForwardingView, _ tx: Transaction) throws {
        if let ports = try requested("external", rule.$externalPort, rule.externalPortRange) {
            rule.externalPort = ports.lowerBound
            rule.externalLast = ports.count > 1 ? ports.upperBound : nil
        }
        if let ports = try requested("internal", rule.$internalPort, rule.internalPortRange) {
            rule.internalPort = ports.lowerBound
            rule.internalLast = ports.count > 1 ? ports.upperBound : nil
        }
        guard [1, rule.externalPorts.count].contains(rule.internalPorts.count) else {
            throw Fault.badRequest("A range of ports leads to one port, or to a range of the same length.")
        }
        try check(rule, from: old, tx)
    }

    static func complete(_ rule: inout PortForwardingView, _ tx: Transaction) {
        rule.externalPortRange = "\(rule.externalPorts.lowerBound):\(rule.externalPorts.upperBound)"
        rule.internalPortRange = "\(rule.internalPorts.lowerBound):\(rule.internalPorts.upperBound)"
        if rule.externalPorts.count > 1 { rule.externalPort = nil }
        if rule.internalPorts.count > 1 { rule.internalPort = nil }
    }

    static func conditions(_ filters: Filters, _ tx: Transaction) throws -> [Condition?] {
        try [("external", filters.externalPortRange), ("internal", filters.internalPortRange)].map { side, text in
            guard let text else { return nil }
            let ports = try range(text, of: "\(side)_port_range")
            let last = "coalesce(\(side)_last, \(side)_port)"
            return ("\(side)_port = \(ports.lowerBound) AND \(last) = \(ports.upperBound)", [])
        }
    }

    private static func range(_ text: String, of name: String) throws -> ClosedRange<Int> {
        let ends = text.split(separator: ":", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
        guard let first = ends.first, let last = ends.last, ends.count <= 2, 0 < first, first <= last, last <= 65_535
        else { throw Fault.badRequest("\(name) is a port, or a range such as 8000:8010.") }
        return first...last
    }

    /// The port or the range that a request names; `nil` if an update keeps them.
    private static func requested(_ side: String, _ port: Field<Int?>, _ text: String?) throws -> ClosedRange<Int>? {
        let single = port.isGiven ? port.wrappedValue.map { $0...$0 } : nil
        let names = "\(side)_port or \(side)_port_range"
        guard let text else {
            guard port.wrappedValue != nil else { throw Fault.badRequest("\(names) is required.") }
            return single
        }
        let ports = try range(text, of: "\(side)_port_range")
        guard single ?? ports == ports else { throw Fault.badRequest("Give \(names), not both.") }
        return ports
    }

    static func delete(_ rule: PortForwardingView, _ tx: Transaction) throws {
        guard try tx.count("port_forwarding", "floatingip_id = ?", rule.floatingIPID) == 1 else { return }
        try tx.set(FloatingIPs.self, tx.get(FloatingIPs.self, rule.floatingIPID)) {
            $0.routerID = nil
            $0.status = .down
        }
    }

    static func invalidate(_ rule: PortForwardingView, _ tx: Transaction) throws {
        try tx.markPending(.floatingIP, [rule.floatingIPID])
    }

    private static func check(_ rule: PortForwardingView, from old: PortForwardingView, _ tx: Transaction) throws {
        let floating = try tx.get(FloatingIPs.self, rule.floatingIPID)
        let port = rule.portID
        guard floating.portID == nil,
            try tx.count("floatingip", "port_id = ? AND fixed_ip_address = ?", port, rule.address.description) == 0
        else {
            throw Fault.named(
                409, "FloatingIPPortAlreadyAssociated", "The floating IP or the port is already associated.")
        }
        let router = try FloatingIPs.path(from: floating, to: port, at: rule.address, tx).router
        let others = try tx.count(table, "floatingip_id = ? AND id <> ?", floating.id, rule.id)
        guard others == 0 || floating.routerID == router else {
            throw Fault.badRequest("All port forwardings of a floating IP must go through the same router.")
        }
        guard others < maxCount,
            try rule.portID == old.portID
                || tx.count(table, "internal_port_id = ?", port) < maxCount
        else { throw Fault.badRequest("A floating IP or a port has at most \(maxCount) port forwardings.") }
        let lengths = try tx.select(
            "SELECT sum(external_last - external_port) AS n FROM port_forwarding WHERE floatingip_id = ? AND id <> ?",
            [floating.id.sql, rule.id.sql])
        guard others + Int(lengths.first?.integer("n") ?? 0) + rule.externalPorts.count <= maxPorts else {
            throw Fault.badRequest("A floating IP forwards at most \(maxPorts) ports.")
        }
        let overlapping = """
            floatingip_id = ? AND external_port <= \(rule.externalPorts.upperBound)
            AND coalesce(external_last, external_port) >= \(rule.externalPorts.lowerBound) AND protocol = ? AND id <> ?
            """
        guard try tx.count(table, overlapping, floating.id, rule.protocol.rawValue, rule.id) == 0
        else { throw Fault.badRequest("A duplicate port forwarding entry with same attributes already exists.") }
        try tx.set(FloatingIPs.self, floating) { $0.routerID = router }
    }
}

extension PortForwardingView {
    /// Each external port with the internal one that it leads to.
    var pairs: [(external: Int, internal: Int)] {
        let outer = externalPorts
        let inner = internalPorts
        return outer.map { ($0, min(inner.lowerBound + $0 - outer.lowerBound, inner.upperBound)) }
    }

    fileprivate var externalPorts: ClosedRange<Int> { Self.ports(from: externalPort ?? 0, to: externalLast) }
    fileprivate var internalPorts: ClosedRange<Int> { Self.ports(from: internalPort ?? 0, to: internalLast) }

    private static func ports(from first: Int, to last: Int?) -> ClosedRange<Int> { first...max(first, last ?? first) }
}
