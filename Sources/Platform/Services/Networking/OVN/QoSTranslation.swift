import OVSDB
import PlatformKit
import ServiceAPI

/// A QoS policy as rows on a switch.
enum QoSTranslation {
    private static let priority = 2002

    /// For a port or floating IP. `egress` and `ingress` match its packets. Of the policy's limit and the `flavor`'s,
    /// the lower rate wins.
    static func rows(
        of policy: QoSPolicyID?, for user: some NetworkResource, on network: NetworkID, egress: String, ingress: String,
        flavor: PortLimits? = nil, _ tx: Transaction
    ) throws -> [DesiredRow] {
        let limits = try policy.map { try tx.all(BandwidthLimitRules.self, "qos_policy_id = ?", $0) } ?? []
        let mark = try policy.flatMap { try tx.first(DSCPMarkingRules.self, "qos_policy_id = ?", $0) }
        return [(TrafficDirection.egress, "from-lport", egress), (.ingress, "to-lport", ingress)].compactMap {
            name, direction, match in
            var columns: [String: Datum] = [:]
            let rules = limits.filter { $0.direction == name }.map {
                PortLimits.Limit(rate: $0.maxKbps, burst: $0.maxBurstKbps)
            }
            let all = rules + [name == .egress ? flavor?.egress : flavor?.ingress].compactMap(\.self)
            if let limit = all.filter({ $0.rate > 0 }).min(by: { $0.rate < $1.rate }) {
                let values = ["rate": limit.rate, "burst": limit.burst ?? 0].filter { $0.value > 0 }
                columns["bandwidth"] = Datum(numbers: values.mapValues { min($0, PortLimits.maxKilobits) })
            }
            if let mark, name == .egress { columns["action"] = Datum(numbers: ["dscp": mark.dscpMark]) }
            guard !columns.isEmpty else { return nil }
            columns.merge(["priority": Datum(priority), "direction": Datum(direction), "match": Datum(match)]) { $1 }
            return DesiredRow(
                RowKey(.qos, "\(user.id)-\(name.rawValue)"), columns, in: [(.network(network), "qos_rules")])
        }
    }
}
