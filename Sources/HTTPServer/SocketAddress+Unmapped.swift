import NIOCore

extension SocketAddress {
    /// An IPv4 client of an IPv6 socket gets its own address back, as logs and policies spell it.
    var unmapped: SocketAddress {
        guard case .v6 = self, let text = ipAddress, text.hasPrefix("::ffff:"), let port else { return self }
        return (try? SocketAddress(ipAddress: String(text.dropFirst("::ffff:".count)), port: port)) ?? self
    }
}
