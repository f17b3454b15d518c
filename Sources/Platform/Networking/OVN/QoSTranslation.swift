import OVSDB

/// A QoS policy as rows on a switch.
enum QoSTranslation {
    private static let priority = 2002

    /// For a port or floating IP. `egress` and `ingress` match its packets.
    static func rows(
        of policy: String, for user: Entity, on network: String, egress: String, ingress: String, _ tx: Transaction
    ) throws -> [DesiredRow] {
        let limits = try tx.all(BandwidthLimitRules.self, "qos_policy_id = ?", policy)
        let mark = try tx.first(DSCPMarkingRules.self, "qos_policy_id = ?", policy)
        return [("egress", "from-lport", egress), ("ingress", "to-lport", ingress)].compactMap {
            name, direction, match in
            var columns: [String: Datum] = [:]
            if let limit = limits.first(where: { $0.text("direction") == name }) {
                let values = ["rate": limit.number("max_kbps"), "burst": limit.number("max_burst_kbps")]
                columns["bandwidth"] = Datum(numbers: values.filter { $0.value > 0 })
            }
            if let mark, name == "egress" { columns["action"] = Datum(numbers: ["dscp": mark.number("dscp_mark")]) }
            guard !columns.isEmpty else { return nil }
            columns.merge(["priority": Datum(priority), "direction": Datum(direction), "match": Datum(match)]) { $1 }
            return DesiredRow(RowKey(.qos, "\(user.id)-\(name)"), columns, in: [(.network(network), "qos_rules")])
        }
    }
}
