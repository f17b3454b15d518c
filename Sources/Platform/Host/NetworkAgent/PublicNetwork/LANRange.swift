import Addressing
import HostNetwork

/// The value of `--lan`: `[INTERFACE:]FIRST-LAST`.
package struct LANRange: Sendable {
    private let interface: String?
    private let addresses: ClosedRange<IPAddress>

    /// The machine, one router and one floating IP.
    private static let minAddresses: UInt128 = 3
    private static let maxAddresses: UInt128 = 1024
    /// How many of the addresses in use an error names.
    private static let maxNamed = 5

    package init(_ text: String) throws {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let ends = parts[parts.count - 1].split(separator: "-", omittingEmptySubsequences: false).map { IPAddress($0) }
        interface = parts.count == 2 ? String(parts[0]) : nil
        guard parts.count <= 2, interface.map(Self.isInterfaceName) ?? true, ends.count == 2, let first = ends[0],
            let last = ends[1], first <= last
        else {
            throw HostNetworkError(
                "--lan is [INTERFACE:]FIRST-LAST with IPv4 addresses, such as 192.168.1.200-192.168.1.249")
        }
        guard (Self.minAddresses...Self.maxAddresses).contains(last.value - first.value + 1) else {
            throw HostNetworkError("--lan needs \(Self.minAddresses) to \(Self.maxAddresses) addresses")
        }
        addresses = first...last
    }

    /// Finds the range's LAN, and throws unless its addresses are free there. Changes nothing.
    func check() throws -> PublicNetwork {
        let interfaces = try MachineNetwork.interfaces().filter { $0.name != ExternalNetwork.bridge }
        let (card, own) = try findLAN(among: interfaces)
        guard card.flags.contains("LOWER_UP") else { throw error("is on \(card.name), which is down") }
        guard !card.mac.isEmpty, !card.flags.contains("NOARP") else {
            throw error("is on \(card.name), which is not an Ethernet interface with ARP")
        }
        if let taken = interfaces.flatMap(\.addresses).first(where: { addresses.contains($0.address) }) {
            throw error("contains this machine's own address \(taken.address)")
        }
        for route in try MachineNetwork.routes(table: "all")
        where route.destination.length > own.subnet.length && route.interface != card.name {
            guard addresses.overlaps(route.destination.first...route.destination.last) else { continue }
            throw error("overlaps this machine's route to \(route.destination)")
        }
        let network = PublicNetwork(addresses, in: own.subnet, lanInterface: card.name)
        let all = (addresses.lowerBound.value...addresses.upperBound.value).map(own.subnet.address)
        let holders = try ARPProbe(on: card, from: own.address).holders(of: all).sorted { $0.key < $1.key }
        guard holders.isEmpty else {
            let named = holders.prefix(Self.maxNamed).map { "\($0.key) (\($0.value))" }.joined(separator: ", ")
            let more = holders.count > Self.maxNamed ? " and \(holders.count - Self.maxNamed) more" : ""
            throw error(
                "is in use on \(card.name): \(named)\(more). Choose free addresses outside the LAN's DHCP range")
        }
        return network
    }

    private func findLAN(
        among interfaces: [MachineNetwork.Interface]
    ) throws -> (MachineNetwork.Interface, MachineNetwork.Address) {
        let candidates = interfaces.filter { interface == nil ? !$0.flags.contains("LOOPBACK") : $0.name == interface }
        if let interface {
            guard let named = candidates.first else { throw error("names \(interface), which does not exist") }
            if let master = named.master, !named.addresses.contains(where: { $0.address.version == 4 }) {
                throw error("names \(interface), which is a port of \(master). Name the interface that has the address")
            }
        }
        let subnets = candidates.flatMap { card in card.addresses.filter { $0.address.version == 4 }.map { (card, $0) }
        }
        let matches = subnets.filter { _, own in
            own.subnet.hosts.contains(addresses.lowerBound.value)
                && own.subnet.hosts.contains(addresses.upperBound.value)
        }
        guard let match = matches.first else {
            let known = subnets.map { "\($1.subnet) on \($0.name)" }.joined(separator: ", ")
            throw error(
                "is outside the LAN: \(interface ?? "this machine") has \(known.isEmpty ? "no IPv4 subnet" : known)")
        }
        if let other = matches.first(where: { $0.0.name != match.0.name }) {
            throw error("is on both \(match.0.name) and \(other.0.name). Choose one with --lan INTERFACE:FIRST-LAST")
        }
        return match
    }

    private func error(_ problem: String) -> HostNetworkError {
        HostNetworkError("--lan \(addresses.lowerBound)-\(addresses.upperBound) \(problem)")
    }

    private static func isInterfaceName(_ name: String) -> Bool {
        (1...15).contains(name.utf8.count) && name.first != "-"
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || "-_.".contains($0) }
    }
}
