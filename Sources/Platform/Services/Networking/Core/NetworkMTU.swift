import Addressing
import HostNetwork
import JSON

/// How large the packets of a network can be.
enum NetworkMTU {
    static let range = 68...9216
    /// What a tunnel adds to a packet besides the outer IP header. Geneve has OVN's option; both have the inner Ethernet header.
    private static let tunnelOverheads = ["geneve": 38, "gre": 22]

    /// The largest MTU that every host can carry for a network of this type.
    static func supported(by network: Entity, _ tx: Transaction) throws -> Int {
        let agents = try tx.all(Agents.self).filter { !Agents.isWitness($0) }
        let standard = HostReport.standardMTU
        let mtu: Int
        if let overhead = tunnelOverheads[network.text("provider:network_type")] {
            let payloads = agents.map { agent in
                (agent["underlay_mtu"].integer ?? standard)
                    - ipHeader(version: agent.address("tunnel_address")?.version)
            }
            mtu = (payloads.min() ?? standard - ipHeader(version: 4)) - overhead
        } else {
            let links = agents.compactMap { agent in
                agent.texts("physical_networks").firstIndex(of: network.text("provider:physical_network")).map {
                    index in
                    agent.list("physical_mtus").dropFirst(index).first?.integer ?? standard
                }
            }
            mtu = links.min() ?? standard
        }
        return min(max(mtu, range.lowerBound), range.upperBound)
    }

    private static func ipHeader(version: Int?) -> Int { version == 6 ? 40 : 20 }
}
