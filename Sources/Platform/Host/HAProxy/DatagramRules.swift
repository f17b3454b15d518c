import Addressing

/// The nftables rules that balance a plan's UDP listeners in its network namespace, since HAProxy forwards no UDP.
///
/// As behind an amphora, members see the namespace's address on their subnet. Nothing else is forwarded.
package enum DatagramRules {
    /// Of responses, which must leave where the requests came in.
    package static let responseMark = 1

    /// A script for `nft -f` that replaces the rules in one step.
    ///
    /// - Parameter health: by member. One that has not been checked counts as healthy.
    package static func script(for plan: BalancerPlan, health: [String: Bool]) -> String {
        let family = plan.front.address.version == 6 ? "ip6" : "ip"
        let reset = "table \(family) balancer\ndelete table \(family) balancer\n"
        guard !plan.datagramListeners.isEmpty else { return reset }
        let translations = plan.datagramListeners.compactMap { listener -> String? in
            guard let pool = plan.pools.first(where: { $0.id == listener.pool }),
                let choice = choice(in: pool, health: health, family: family)
            else { return nil }
            return "\(family) daddr \(plan.front.address) udp dport \(listener.port) dnat \(family) to \(choice)"
        }
        // A filter also ends the flows of a client that is no longer allowed. Translation sees only their first packet.
        let refusals = plan.datagramListeners.filter { !$0.allowedClients.isEmpty }.map { listener -> String in
            let allowed = listener.allowedClients.map { "\($0)" }.joined(separator: ", ")
            return "ct direction original udp dport \(listener.port) \(family) saddr != { \(allowed) } drop"
        }
        return reset + """
            table \(family) balancer {
                chain clients {
                    type filter hook prerouting priority mangle;
                    \(refusals.joined(separator: "\n        "))
                }
                chain requests {
                    type nat hook prerouting priority dstnat;
                    \(translations.joined(separator: "\n        "))
                }
                chain responses {
                    type filter hook prerouting priority mangle;
                    ct status dnat ct direction reply meta mark set \(responseMark)
                }
                chain forward {
                    type filter hook forward priority filter; policy drop;
                    ct status dnat accept
                }
                chain sources {
                    type nat hook postrouting priority srcnat;
                    ct status dnat masquerade
                }
            }

            """
    }

    /// An expression that picks a member by weight. Backup members serve when no other does.
    private static func choice(in pool: BalancerPlan.Pool, health: [String: Bool], family: String) -> String? {
        let healthy = pool.members.filter { $0.weight > 0 && (pool.monitor == nil || health[$0.id] != false) }
        let members = healthy.contains { !$0.isBackup } ? healthy.filter { !$0.isBackup } : healthy
        guard !members.isEmpty else { return nil }
        var total = 0
        let shares = members.map { member in
            let range = member.weight == 1 ? "\(total)" : "\(total)-\(total + member.weight - 1)"
            total += member.weight
            return "\(range) : \(member.address) . \(member.port)"
        }
        let number =
            pool.persistence != nil || pool.algorithm == .sourceAddress
            ? "jhash \(family) saddr mod \(total) seed 1"
            : pool.algorithm == .sourceAddressAndPort
                ? "jhash \(family) saddr . udp sport mod \(total) seed 1" : "numgen inc mod \(total)"
        return "\(number) map { \(shares.joined(separator: ", ")) }"
    }
}
