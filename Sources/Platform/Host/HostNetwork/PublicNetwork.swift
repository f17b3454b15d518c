package import Addressing

/// The external network `public`, which one host routes: behind NAT (`--external-network`) or onto its LAN (`--lan`).
package struct PublicNetwork: Equatable, Sendable {
    package let subnet: IPPrefix
    /// The cloud's part of the subnet, at least two addresses. The host takes the first.
    package let addresses: ClosedRange<IPAddress>
    /// The host's interface on the LAN; `nil` behind NAT.
    package let lanInterface: String?

    package init(_ addresses: ClosedRange<IPAddress>, in subnet: IPPrefix, lanInterface: String?) {
        self.addresses = addresses
        self.subnet = subnet
        self.lanInterface = lanInterface
    }

    package init(behindNAT subnet: IPPrefix) {
        self.init(
            subnet.address(subnet.hosts.lowerBound)...subnet.address(subnet.hosts.upperBound), in: subnet,
            lanInterface: nil)
    }

    package var gateway: IPAddress { addresses.lowerBound }
    /// The addresses for routers, floating IPs and guests.
    package var pool: ClosedRange<IPAddress> { subnet.address(gateway.value + 1)...addresses.upperBound }
}

extension PublicNetwork: LosslessStringConvertible, CodedAsText {
    /// `SUBNET FIRST LAST [INTERFACE]`, as it is stored.
    package var description: String {
        "\(subnet) \(addresses.lowerBound) \(addresses.upperBound)" + (lanInterface.map { " \($0)" } ?? "")
    }

    package init?(_ description: String) {
        let words = description.split(separator: " ").map(String.init)
        guard (3...4).contains(words.count), let subnet = IPPrefix(words[0]), let first = IPAddress(words[1]),
            let last = IPAddress(words[2]), first < last, subnet.contains(first), subnet.contains(last)
        else { return nil }
        self.init(first...last, in: subnet, lanInterface: words.dropFirst(3).first)
    }
}
