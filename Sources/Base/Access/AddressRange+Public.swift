extension AddressRange {
    /// Not reachable from the internet (IANA IPv4 and IPv6 Special-Purpose Address Registries).
    private static let internalNetworks = [
        "0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
        "192.168.0.0/16", "198.18.0.0/15", "224.0.0.0/3", "::/127", "64:ff9b::/96", "64:ff9b:1::/48", "2002::/16",
        "fc00::/7", "fe80::/10", "fec0::/10", "ff00::/8",
    ].compactMap { AddressRange($0) }

    private static let loopbackNetworks = ["127.0.0.0/8", "::1"].compactMap { AddressRange($0) }

    /// Whether a host's name or numeric address stands for this machine alone.
    package static func isLoopback(_ host: String) -> Bool {
        host == "localhost" || loopbackNetworks.contains { $0.contains(host) }
    }

    /// Whether a numeric address is public or in one of `allowed`: the rule for connecting to URLs that users choose.
    /// An address that cannot be parsed, such as one with a zone, is neither.
    package static func isPublic(_ address: String, orIn allowed: [AddressRange]) -> Bool {
        guard AddressRange(address) != nil else { return false }
        return !internalNetworks.contains { $0.contains(address) } || allowed.contains { $0.contains(address) }
    }
}
