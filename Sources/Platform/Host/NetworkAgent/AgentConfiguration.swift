import Glibc
package import Addressing
package import HostNetwork

/// A physical network and the host's interface to it: `NAME:INTERFACE[:ADDRESS/LENGTH]`.
package struct PhysicalNetwork: Sendable {
    package let name: String
    let interface: String
    /// For the host itself, on the bridge.
    let address: String?

    var bridge: String { "br-\(name)" }

    package init?(_ text: some StringProtocol) {
        let parts = String(text).split(separator: ":" as Character, maxSplits: 2, omittingEmptySubsequences: false).map(
            String.init)
        func isName(_ name: String, _ limit: Int, also: String) -> Bool {
            (1...limit).contains(name.count) && name.first != "-"
                && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || also.contains($0) }
        }
        guard parts.count >= 2, isName(parts[0], 12, also: "-_"), isName(parts[1], 15, also: "-_."),
            !["int", "gre"].contains(parts[0]),
            parts.count == 2 || parts[2].contains("/") && IPPrefix(parts[2]) != nil
        else { return nil }
        (name, interface, address) = (parts[0], parts[1], parts.count > 2 ? parts[2] : nil)
    }
}

/// What the agent needs to know about its node.
package struct AgentConfiguration: Sendable {
    /// For OVN's databases, logs and certificates.
    let directory: String
    let nodeID, hostName: String
    package let address, tunnelAddress: IPAddress
    package var physicalNetworks: [PhysicalNetwork] = []
    package var publicNetwork: PublicNetwork?
    /// The MTU of the network that carries the tunnels; `nil`: that of the interface with the tunnel address.
    package var underlayMTU: Int?
    /// The TCP ports of this host that guests on the external network may reach.
    package var openPorts: [Int] = []
    /// Whether those ports listen on an address that other machines can reach.
    package var servesOtherMachines = false
    /// The site's own OVN; `nil`: one of the hosts runs the databases.
    package var siteDatabases: OVNDatabases?
    /// Whether other hosts may join.
    package var isShared = false

    package init(directory: String, nodeID: String, hostName: String, address: IPAddress, tunnelAddress: IPAddress) {
        (self.directory, self.nodeID, self.hostName) = (directory, nodeID, hostName)
        (self.address, self.tunnelAddress) = (address, tunnelAddress)
    }

    /// Those whose interface is up, but has no carrier.
    func unpluggedNetworks() -> [PhysicalNetwork] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard !physicalNetworks.isEmpty, getifaddrs(&list) == 0 else { return [] }
        defer { freeifaddrs(list) }
        let names = sequence(first: list) { $0?.pointee.ifa_next }.compactMap { $0?.pointee }
            .filter { $0.ifa_flags & UInt32(IFF_UP | IFF_RUNNING) == UInt32(IFF_UP) }.map {
                String(cString: $0.ifa_name)
            }
        return physicalNetworks.filter { names.contains($0.interface) }
    }

    /// The MTUs of the tunnels' network and of each physical network. A tunnel address on loopback has none.
    func linkMTUs() throws -> (underlay: Int?, physical: [String: Int]) {
        let interfaces = try MachineNetwork.interfaces().filter { !$0.flags.contains("LOOPBACK") }
        var underlay = interfaces.first { $0.addresses.map(\.address).contains(tunnelAddress) }?.mtu
        var physical: [String: Int] = [:]
        for network in physicalNetworks {
            physical[network.name] = interfaces.first { $0.name == network.interface }?.mtu
            // The bridge with this address may not exist yet.
            if network.address.flatMap({ IPAddress($0.prefix { $0 != "/" }) }) == tunnelAddress {
                underlay = physical[network.name]
            }
        }
        return (underlayMTU ?? underlay, physical)
    }
}
