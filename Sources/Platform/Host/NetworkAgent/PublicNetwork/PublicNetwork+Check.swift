import Addressing
package import HostNetwork

extension PublicNetwork {
    /// Checks a value of `--lan` or else of `--external-network` against this machine, without changing anything.
    ///
    /// Returns the network that it describes; `nil` if both are `nil` or "none". Throws `HostNetworkError` with a message
    /// for the operator. For `--lan` it sends ARP requests, which needs root and takes about a second.
    @discardableResult
    package static func check(lan: String?, externalNetwork: String?) throws -> PublicNetwork? {
        if let lan, lan.lowercased() != "none" { return try LANRange(lan).check() }
        guard let externalNetwork, externalNetwork.lowercased() != "none" else { return nil }
        let network = try parse(externalNetwork: externalNetwork)
        try network.requireNoRoute(in: "all")
        return network
    }

    /// Checks only the form of a value of `--external-network`.
    package static func parse(externalNetwork: String) throws -> PublicNetwork {
        guard let range = IPPrefix(externalNetwork), range.version == 4, (8...29).contains(range.length) else {
            throw HostNetworkError("--external-network is an IPv4 range from /8 to /29, such as 172.24.4.0/24")
        }
        return PublicNetwork(behindNAT: range)
    }

    func requireNoRoute(in table: String) throws {
        guard let route = try MachineNetwork.routes(table: table).first(where: { $0.destination.overlaps(subnet) })
        else { return }
        throw HostNetworkError(
            "--external-network \(subnet) overlaps this machine's route to \(route.destination); choose another range")
    }
}
