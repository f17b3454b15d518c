package import Addressing
package import JSON
import PlatformKit

/// What a host's agent tells the networking service about itself, every few seconds.
package struct HostReport: StoredValue {
    /// The address that the guest on a port has been seen with.
    package struct PortAddress: StoredValue {
        package let port, address: String

        package init(port: String, address: String) {
            self.port = port
            self.address = address
        }
    }

    package let host: String
    package let nodeID: String
    /// OVN's name for the host.
    package let chassis: String
    /// Where other nodes reach this one.
    package let address: String
    package let tunnelAddress: String
    /// Separated by commas.
    let physicalNetworkNames: String
    /// In the same order.
    let physicalNetworkMtus: String
    let underlayMtu: Int?
    /// Whether it was given the addresses of OVN's databases. If not, it can run them.
    package let usesSiteDatabases: Bool
    /// Seconds since 1970.
    package let startedAt: Int64
    /// The IDs of its servers in OVN's Raft clusters, separated by commas. `nil` if it cannot run any.
    package var ovnServers: String?
    package var isInMaintenance: Bool?
    /// Those of its physical networks whose interface has no link.
    package var downNetworks: [String]?
    /// For `HostPlan.watchedPorts`.
    package var observedAddresses: [PortAddress]?

    /// A control node without guests, which only runs OVN's databases.
    package var isWitness: Bool { chassis.isEmpty }

    package init(
        host: String, nodeID: String, chassis: String, address: String, tunnelAddress: String,
        physicalNetworks: [(name: String, mtu: Int?)], underlayMTU: Int?,
        usesSiteDatabases: Bool, startedAt: Int64
    ) {
        (self.host, self.nodeID, self.chassis, self.address) = (host, nodeID, chassis, address)
        (self.tunnelAddress, self.usesSiteDatabases, self.startedAt) = (tunnelAddress, usesSiteDatabases, startedAt)
        physicalNetworkNames = physicalNetworks.map(\.name).joined(separator: ",")
        physicalNetworkMtus = physicalNetworks.map { "\($0.mtu ?? Self.standardMTU)" }.joined(separator: ",")
        underlayMtu = underlayMTU
    }

    /// Ethernet's, which is assumed where nothing else is known.
    package static let standardMTU = 1500

    /// The MTU of the network that carries the host's tunnels.
    package var underlayMTU: Int { underlayMtu ?? Self.standardMTU }
    /// The MTUs of the host's interfaces to `physicalNetworks`.
    package var physicalMTUs: [Int] { physicalNetworkMtus.split(separator: ",").compactMap { Int($0) } }

    package var physicalNetworks: [String] { physicalNetworkNames.split(separator: ",").map(String.init) }
}

/// What the service answers: all that a host needs beyond what OVN tells it.
package struct HostPlan: Equatable, Sendable {
    /// A host that runs OVN's databases as one of a Raft cluster.
    package struct OVNMember: StoredValue, Equatable {
        package let node, address: String
        /// As in `HostReport.ovnServers`. Empty until the host has created its files.
        package let servers: String

        package init(node: String, address: String, servers: String) {
            self.node = node
            self.address = address
            self.servers = servers
        }
    }

    /// A node that runs OVN's databases, and its address; empty if none does.
    package let centralNode, centralAddress: String
    /// Empty as long as the databases are standalone.
    package var ovnMembers: [OVNMember] = []
    /// The tunnel addresses of the other hosts.
    package let peers: [String]
    /// The keys of the GRE networks, by the VLAN tag that stands for each on the GRE bridge.
    package let greKeys: [Int: Int]
    /// The networks that have ports on this host, by id.
    package let networkMTUs: [String: Int]
    /// The host's ports on networks with an external DHCP server, by id.
    package var watchedPorts: [String: MACAddress] = [:]

    /// OVN has no GRE, so it sees a GRE network as a VLAN on this physical network. Users' names have no dot.
    package static let grePhysicalNetwork = "ringfort.gre"
    /// The physical network of `--external-network` and `--lan`.
    package static let externalPhysicalNetwork = "public"
    package static let metadataAddress = "169.254.169.254"
    package static let metadataMAC = "fa:16:3f:00:00:01"

    /// The switch port of the metadata service on a network.
    package static func metadataPort(of network: String) -> String { "metadata-\(network)" }

    package init(
        centralNode: String, centralAddress: String, peers: [String], greKeys: [Int: Int], networkMTUs: [String: Int]
    ) {
        self.centralNode = centralNode
        self.centralAddress = centralAddress
        self.peers = peers
        self.greKeys = greKeys
        self.networkMTUs = networkMTUs
    }

    package var json: JSONValue {
        [
            "central_node": .string(centralNode), "central_address": .string(centralAddress),
            "ovn_members": .array(ovnMembers.map(\.stored)), "peers": .array(peers.map { .string($0) }),
            "gre_keys": .object(greKeys.sorted(by: <).map { JSONMember("\($0)", .integer($1)) }),
            "network_mtus": networkMTUs.stored, "watched_ports": watchedPorts.mapValues(\.description).stored,
        ]
    }
}

extension HostPlan: Codable {
    /// Drops malformed addresses and IDs: they go into commands, and one host's must not stop the others.
    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        let keys: [String: Int] = try object["gre_keys"]
        let peers: [String] = try object["peers"]
        let mtus: [String: Int] = try object["network_mtus"]
        self.init(
            centralNode: try object["central_node"], centralAddress: try object["central_address"],
            peers: peers.compactMap { IPAddress($0)?.description },
            greKeys: Dictionary(keys.compactMap { tag, key in Int(tag).map { ($0, key) } }) { $1 },
            networkMTUs: mtus.filter { UUIDText.isOne($0.key) })
        ovnMembers = try object["ovn_members", default: [OVNMember]()].filter { IPAddress($0.address) != nil }
        let ports: [String: String] = try object["watched_ports", default: [:]]
        watchedPorts = ports.filter { UUIDText.isOne($0.key) }.compactMapValues { MACAddress($0) }
    }

    package func encode(to encoder: any Encoder) throws { try json.encode(to: encoder) }
}

/// Where OVN's databases are: `unix:`, `tcp:` or `ssl:` addresses, separated by commas.
package struct OVNDatabases: Equatable, Sendable {
    package let northbound, southbound: String
    /// For `ssl:`, a directory with `ca.pem`, `cert.pem` and `key.pem`.
    package let certificates: String?

    package init(northbound: String, southbound: String, certificates: String?) {
        self.northbound = northbound
        self.southbound = southbound
        self.certificates = certificates
    }
}

/// Where a request to the metadata service has come from.
package struct MetadataSource: Sendable, Codable {
    package let host: String
    package let network: String
    package let address: IPAddress
    /// Where the response will go. A guest without port security could claim another's address.
    package let mac: MACAddress

    package init(host: String, network: String, address: IPAddress, mac: MACAddress) {
        (self.host, self.network, self.address, self.mac) = (host, network, address, mac)
    }
}

/// A port as the metadata service needs to know it.
package struct PortIdentity: Sendable, Codable {
    package let port, device, project: String

    package init(port: String, device: String, project: String) {
        (self.port, self.device, self.project) = (port, device, project)
    }
}
