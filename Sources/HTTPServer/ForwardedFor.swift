package import NIOCore

/// Finds the client's address behind reverse proxies.
package enum ForwardedFor {
    /// The maximum number of proxies in front of the server.
    package static let maxHops = 16

    /// Returns the rightmost address in `X-Forwarded-For` that is not a trusted proxy.
    ///
    /// Each proxy appends the address of its peer, so everything further left is the client's own claim. Returns `nil`
    /// when a trusted proxy appended something that is not an address: the client is then unknown.
    package static func client(of head: RequestHead, peer: SocketAddress, isTrusted: (String) -> Bool) -> SocketAddress?
    {
        var hops: [String] = []
        head.forEachField { name, value in
            guard name.lazy.map({ $0 | 0x20 }).elementsEqual("x-forwarded-for".utf8) else { return }
            let entries = value.split { $0 == UInt8(ascii: ",") || $0 == 32 || $0 == 9 }.suffix(maxHops)
            hops += entries.map { String(decoding: $0, as: UTF8.self) }
        }
        var client = peer
        for hop in hops.suffix(maxHops).reversed() {
            guard let address = client.ipAddress, isTrusted(address) else { break }
            guard let next = try? SocketAddress(ipAddress: withoutPort(hop), port: 0) else { return nil }
            client = next
        }
        return client
    }

    /// Some proxies write `192.0.2.1:4711` or `[2001:db8::1]:4711`.
    private static func withoutPort(_ hop: String) -> String {
        if hop.hasPrefix("[") { return String(hop.dropFirst().prefix { $0 != "]" }) }
        return hop.count(where: { $0 == ":" }) == 1 ? String(hop.prefix { $0 != ":" }) : hop
    }
}
