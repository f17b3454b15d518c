import Addressing
import JSON
import OVSDB

/// Security groups as OVN's port groups and ACLs. Matches are built from ids, numbers and parsed addresses only.
enum SecurityTranslation {
    /// Every port with port security is in it. Its ACLs drop what no security group allows.
    static let dropGroup = RowKey(.portGroup, "ringfort_drop")
    private static let (dropPriority, allowPriority, guardPriority) = (1001, 1002, 1003)

    static func portGroup(_ id: String) -> RowKey { RowKey(.portGroup, "pg_" + id.replacing("-", with: "_")) }

    static var defaults: [DesiredRow] {
        let (from, to) = ("inport == @\(dropGroup.name)", "outport == @\(dropGroup.name)")
        let requests = "(ip4 && udp.src == 68 && udp.dst == 67) || (ip6 && udp.src == 546 && udp.dst == 547)"
        let offers = "(ip4 && udp.src == 67 && udp.dst == 68) || (ip6 && udp.src == 547 && udp.dst == 546)"
        return [
            DesiredRow(dropGroup), acl("drop-egress", in: dropGroup, dropPriority, "\(from) && ip", "drop"),
            acl("drop-ingress", in: dropGroup, dropPriority, "\(to) && ip", "drop"),
            acl("dhcp-clients", in: dropGroup, allowPriority, "\(from) && (\(requests))", "allow"),
            acl("dhcp-servers", in: dropGroup, guardPriority, "\(from) && (\(offers))", "drop"),
        ]
    }

    static func rows(ofRule rule: Entity, _ tx: Transaction) throws -> [DesiredRow] {
        let group = try tx.get(SecurityGroups.self, rule.text("security_group_id"))
        let action = group.flag("stateful") ? "allow-related" : "allow-stateless"
        return [acl(rule.id, in: portGroup(group.id), allowPriority, match(of: rule), action)]
    }

    static func rows(ofAddressGroup group: Entity) -> [DesiredRow] {
        [4, 6].map { version in
            let addresses = group.texts("addresses").filter { $0.utf8.contains(UInt8(ascii: ":")) == (version == 6) }
            return DesiredRow(
                RowKey(.addressSet, "\(addressSet(group.id))_ip\(version)"), ["addresses": Datum(addresses)])
        }
    }

    static func match(of rule: Entity) -> String {
        let (isIngress, ip) = (rule.text("direction") == "ingress", rule.text("ethertype") == "IPv6" ? "ip6" : "ip4")
        let remote = "\(ip).\(isIngress ? "src" : "dst")"
        var terms = ["\(isIngress ? "outport" : "inport") == @\(portGroup(rule.text("security_group_id")).name)", ip]
        if let prefix = IPPrefix(rule.text("remote_ip_prefix")), prefix.length > 0 {
            terms.append("\(remote) == \(prefix)")
        }
        if let id = rule["remote_group_id"].string { terms.append("\(remote) == $\(portGroup(id).name)_\(ip)") }
        if let id = rule["remote_address_group_id"].string { terms.append("\(remote) == $\(addressSet(id))_\(ip)") }
        let (low, high) = (rule["port_range_min"].integer, rule["port_range_max"].integer)
        let number = SecurityGroupRules.protocolNumber(of: rule)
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

    private static func addressSet(_ id: String) -> String { "ag_" + id.replacing("-", with: "_") }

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
