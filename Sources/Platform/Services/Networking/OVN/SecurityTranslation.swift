import Addressing
import OVSDB
import PlatformKit
import ServiceAPI

/// Security groups as OVN's port groups and ACLs. Matches are built from ids, numbers and parsed addresses only.
enum SecurityTranslation {
    /// Every port with port security is in it. Its ACLs drop what no security group allows.
    static let dropGroup = RowKey(.portGroup, "ringfort_drop")
    private static let dropPriority = 1001
    private static let allowPriority = 1002
    private static let guardPriority = 1003

    static func portGroup(_ id: SecurityGroupID) -> RowKey {
        RowKey(.portGroup, "pg_" + id.text.replacing("-", with: "_"))
    }

    static var defaults: [DesiredRow] {
        let from = "inport == @\(dropGroup.name)"
        let to = "outport == @\(dropGroup.name)"
        let requests = "(ip4 && udp.src == 68 && udp.dst == 67) || (ip6 && udp.src == 546 && udp.dst == 547)"
        let offers = "(ip4 && udp.src == 67 && udp.dst == 68) || (ip6 && udp.src == 547 && udp.dst == 546)"
        return [
            DesiredRow(dropGroup), acl("drop-egress", in: dropGroup, dropPriority, "\(from) && ip", "drop"),
            acl("drop-ingress", in: dropGroup, dropPriority, "\(to) && ip", "drop"),
            acl("dhcp-clients", in: dropGroup, allowPriority, "\(from) && (\(requests))", "allow"),
            acl("dhcp-servers", in: dropGroup, guardPriority, "\(from) && (\(offers))", "drop"),
        ]
    }

    static func rows(ofRule rule: SecurityGroupRuleView, _ tx: Transaction) throws -> [DesiredRow] {
        let group = try tx.get(SecurityGroups.self, rule.securityGroupID)
        let action = group.stateful ? "allow-related" : "allow-stateless"
        return [acl(rule.id.text, in: portGroup(group.id), allowPriority, match(of: rule), action)]
    }

    static func rows(ofAddressGroup group: AddressGroup) -> [DesiredRow] {
        [4, 6].map { version in
            let addresses = group.addresses.filter { $0.utf8.contains(UInt8(ascii: ":")) == (version == 6) }
            return DesiredRow(
                RowKey(.addressSet, "\(addressSet(group.id))_ip\(version)"), ["addresses": Datum(addresses)])
        }
    }

    static func match(of rule: SecurityGroupRuleView) -> String {
        let isIngress = rule.direction == .ingress
        let ip = rule.ethertype == .ipv6 ? "ip6" : "ip4"
        let remote = "\(ip).\(isIngress ? "src" : "dst")"
        var terms = ["\(isIngress ? "outport" : "inport") == @\(portGroup(rule.securityGroupID).name)", ip]
        if let text = rule.remotePrefix, let prefix = IPPrefix(text), prefix.length > 0 {
            terms.append("\(remote) == \(prefix)")
        }
        if let id = rule.remoteGroupID { terms.append("\(remote) == $\(portGroup(id).name)_\(ip)") }
        if let id = rule.remoteAddressGroupID { terms.append("\(remote) == $\(addressSet(id))_\(ip)") }
        let low = rule.portRangeMin
        let high = rule.portRangeMax
        let number = rule.protocolNumber
        if let name = number.flatMap({ SecurityGroupRules.transports[$0] }) {
            terms.append(name)
            if let low, let high, (low, high) != (1, 65_535) {
                terms.append(low == high ? "\(name).dst == \(low)" : "\(name).dst >= \(low) && \(name).dst <= \(high)")
            }
        } else if number == 1 || number == 58 {
            let name = number == 1 ? "icmp4" : "icmp6"
            terms.append(name)
            if let low { terms.append("\(name).type == \(low)") }
            if let high { terms.append("\(name).code == \(high)") }
        } else if let number {
            terms.append("ip.proto == \(number)")
        }
        return terms.joined(separator: " && ")
    }

    private static func addressSet(_ id: AddressGroupID) -> String { "ag_" + id.text.replacing("-", with: "_") }

    private static func acl(_ name: String, in group: RowKey, _ priority: Int, _ match: String, _ action: String)
        -> DesiredRow
    {
        let direction = match.hasPrefix("inport") ? "from-lport" : "to-lport"
        return DesiredRow(
            RowKey(.acl, name),
            [
                "priority": Datum(priority), "direction": Datum(direction), "match": Datum(match),
                "action": Datum(action),
            ],
            in: [(group, "acls")])
    }
}
