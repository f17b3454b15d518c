import Addressing
import HostNetwork
import PlatformKit
import ServiceAPI

/// How large the packets of a network can be.
enum NetworkMTU {
    /// What a tunnel adds to a packet besides the outer IP header. Geneve has OVN's option; both have the inner Ethernet header.
    private static let tunnelOverheads: [NetworkView.SegmentType?: Int] = [.geneve: 38, .gre: 22]

    /// The largest MTU that every host can carry for a network of this type.
    static func supported(by network: NetworkView, _ tx: Transaction) throws -> Int {
        let agents = try tx.all(Agent.self).filter { !$0.isWitness }
        let standard = HostReport.standardMTU
        let mtu: Int
        if let overhead = tunnelOverheads[network.segment.type] {
            let payloads = agents.map { agent in
                (agent.underlayMTU ?? standard)
                    - ipHeader(version: IPAddress(agent.tunnelAddress)?.version)
            }
            mtu = (payloads.min() ?? standard - ipHeader(version: 4)) - overhead
        } else {
            let links = agents.compactMap { agent in
                let index = agent.physicalNetworks.firstIndex { $0 == network.segment.physicalNetwork }
                return index.map { agent.physicalMTUs.dropFirst($0).first ?? standard }
            }
            mtu = links.min() ?? standard
        }
        return min(max(mtu, NetworkView.mtuRange.lowerBound), NetworkView.mtuRange.upperBound)
    }

    private static func ipHeader(version: Int?) -> Int { version == 6 ? 40 : 20 }
}
