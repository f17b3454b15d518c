package import NIOCore

extension WireCredentials {
    /// Encrypts a channel of any protocol between two nodes. No byte passes unless both ends hold the cluster's key.
    package func makeTLSHandler(isServer: Bool) -> any ChannelHandler {
        TLSHandler(TLSEngine(tls, role: isServer ? .server : .client))
    }
}
