import Addressing
import JSON
import PlatformKit
import SQL

/// TCP and UDP ports of a floating IP, or ranges of them, that lead to ports of internal addresses.
enum PortForwardings: Resource {
    static let kind = Kind(
        "port_forwarding", "port_forwardings", title: "PortForwarding",
        [
            Attribute("floatingip_id", .id, .hidden), Attribute("protocol", .choice(["tcp", "udp"]), default: "tcp"),
            // The first and, for a range, the last port.
            Attribute("external_port", .nullable(.port)), Attribute("external_last", .port, .hidden),
            Attribute("internal_port", .nullable(.port)), Attribute("internal_last", .port, .hidden),
            Attribute("external_port_range", .nullable(.textOrNumber), .transient),
            Attribute("internal_port_range", .nullable(.textOrNumber), .transient),
            Attribute("internal_port_id", .id, .required), Attribute("internal_ip_address", .address, .required),
        ])
    /// From one floating IP, and to one port.
    private static let maxCount = 1000
    /// Of one floating IP. OVN has an entry for each.
    private static let maxPorts = 2000
    private static let sides = ["external", "internal"]

    static func prepare(_ rule: inout Entity, _ tx: Transaction) throws { try update(&rule, from: Entity(kind), tx) }

    static func update(_ rule: inout Entity, from old: Entity, _ tx: Transaction) throws {
        for side in sides { try settlePorts(side, of: &rule) }
        guard [1, ports("external", of: rule).count].contains(ports("internal", of: rule).count) else {
            throw Fault.badRequest("A range of ports leads to one port, or to a range of the same length.")
        }
        try check(rule, from: old, tx)
    }

    /// Each external port with the internal one that it leads to.
    static func pairs(of rule: Entity) -> [(external: Int, internal: Int)] {
        let (outer, inner) = (ports("external", of: rule), ports("internal", of: rule))
        return outer.map { ($0, min(inner.lowerBound + $0 - outer.lowerBound, inner.upperBound)) }
    }

    static func complete(_ view: inout [String: JSONValue], of rule: Entity, _ tx: Transaction) {
        for side in sides {
            let range = ports(side, of: rule)
            view["\(side)_port_range"] = .string("\(range.lowerBound):\(range.upperBound)")
            if range.count > 1 { view["\(side)_port"] = JSONValue.null }
        }
    }

    static func filter(_ name: String, _ values: [String], _ tx: Transaction) throws -> Condition? {
        guard let side = sides.first(where: { name == "\($0)_port_range" }) else { return nil }
        let range = try range(values[0], of: name)
        return ("\(side)_port = \(range.lowerBound) AND coalesce(\(side)_last, \(side)_port) = \(range.upperBound)", [])
    }

    private static func ports(_ side: String, of rule: Entity) -> ClosedRange<Int> {
        let first = rule.number("\(side)_port")
        return first...max(first, rule.number("\(side)_last"))
    }

    private static func range(_ text: String, of name: String) throws -> ClosedRange<Int> {
        let ends = text.split(separator: ":", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
        guard let first = ends.first, let last = ends.last, ends.count <= 2, 0 < first, first <= last, last <= 65_535
        else { throw Fault.badRequest("\(name) is a port, or a range such as 8000:8010.") }
        return first...last
    }

    /// A request names a port or a range.
    private static func settlePorts(_ side: String, of rule: inout Entity) throws {
        let (port, last, name) = ("\(side)_port", "\(side)_last", "\(side)_port_range")
        let single = rule.given.contains(port) ? rule[port].integer : nil
        if let range = try rule[name].string.map({ try range($0, of: name) }) {
            guard single.map({ $0...$0 == range }) ?? true else {
                throw Fault.badRequest("Give \(port) or \(name), not both.")
            }
            (rule[port], rule[last]) = (
                .integer(range.lowerBound), range.count > 1 ? .integer(range.upperBound) : .null
            )
        } else if single != nil {
            rule[last] = .null
        }
        guard rule[port] != .null else { throw Fault.badRequest("\(port) or \(name) is required.") }
    }

    static func delete(_ rule: Entity, _ tx: Transaction) throws {
        guard try tx.count("port_forwarding", "floatingip_id = ?", rule.text("floatingip_id")) == 1 else { return }
        try tx.set(
            FloatingIPs.self, tx.get(FloatingIPs.self, rule.text("floatingip_id")),
            ["router_id": .null, "status": "DOWN"])
    }

    static func invalidate(_ rule: Entity, _ tx: Transaction) throws {
        try tx.markPending(.floatingIP, [rule.text("floatingip_id")])
    }

    private static func check(_ rule: Entity, from old: Entity, _ tx: Transaction) throws {
        let floating = try tx.get(FloatingIPs.self, rule.text("floatingip_id"))
        let (port, address) = (rule.text("internal_port_id"), rule.text("internal_ip_address"))
        guard floating["port_id"] == .null,
            try tx.count("floatingip", "port_id = ? AND fixed_ip_address = ?", port, address) == 0
        else {
            throw Fault.named(
                409, "FloatingIPPortAlreadyAssociated", "The floating IP or the port is already associated.")
        }
        let router = try FloatingIPs.path(from: floating, to: port, at: IPAddress(address), tx).router
        let others = try tx.count(kind.table, "floatingip_id = ? AND id <> ?", floating.id, rule.id)
        guard others == 0 || floating.text("router_id") == router else {
            throw Fault.badRequest("All port forwardings of a floating IP must go through the same router.")
        }
        guard others < maxCount,
            try !rule.changes("internal_port_id", from: old)
                || tx.count(kind.table, "internal_port_id = ?", port) < maxCount
        else { throw Fault.badRequest("A floating IP or a port has at most \(maxCount) port forwardings.") }
        let lengths = try tx.select(
            "SELECT sum(external_last - external_port) AS n FROM port_forwarding WHERE floatingip_id = ? AND id <> ?",
            [.text(floating.id), .text(rule.id)])
        guard others + Int(lengths.first?.integer("n") ?? 0) + ports("external", of: rule).count <= maxPorts else {
            throw Fault.badRequest("A floating IP forwards at most \(maxPorts) ports.")
        }
        func overlapping(_ side: String) -> String {
            let range = ports(side, of: rule)
            return "\(side)_port <= \(range.upperBound) AND coalesce(\(side)_last, \(side)_port) >= \(range.lowerBound)"
                + " AND protocol = ? AND id <> ?"
        }
        let name = rule.text("protocol")
        let sameSource = "floatingip_id = ? AND \(overlapping("external"))"
        guard try tx.count(kind.table, sameSource, floating.id, name, rule.id) == 0
        else { throw Fault.badRequest("A duplicate port forwarding entry with same attributes already exists.") }
        try tx.set(FloatingIPs.self, floating, ["router_id": .string(router)])
    }
}
