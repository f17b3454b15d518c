package import NIOCore

/// TLS for clients that are in no cluster with this server: it shows them a certificate.
package struct WebServerTLS: Sendable {
    private let context: TLSContext

    /// - Parameters:
    ///   - chain: the server's certificate, then those of who vouches for it, as PEM.
    ///   - key: the private key of the first, as PEM without a password.
    package init(chain: [UInt8], key: [UInt8]) throws(CertificateError) {
        context = try TLSContext(chain: chain, key: key)
    }

    /// Encrypts a connection that a client has opened. When the client has said its last it can still be answered, as if it had closed its side.
    package func handler() -> any ChannelHandler {
        TLSHandler(TLSEngine(context, role: .server), answersLast: true)
    }

    /// Returns the TLS version of a connection, such as `1.3`, or `nil` without TLS. Call it on the event loop.
    package static func version(of pipeline: ChannelPipeline) -> String? {
        (try? pipeline.syncOperations.handler(type: TLSHandler.self))?.version
    }

    /// Encrypts bytes where they are, such as in the page cache, and sends them. Call it on the event loop.
    ///
    /// - Parameter isIntact: asked after the bytes were read. If it says no, none of them is sent.
    /// - Returns: `false` if nothing was sent. The connection must then be closed.
    package static func send(
        _ bytes: UnsafeRawBufferPointer, on pipeline: ChannelPipeline, isIntact: () -> Bool
    ) -> Bool {
        guard let context = try? pipeline.syncOperations.context(handlerType: TLSHandler.self),
            let handler = context.handler as? TLSHandler
        else { return false }
        return handler.send(bytes, context, isIntact: isIntact)
    }
}

/// Why a server can't show a certificate, in words for who configured it.
package struct CertificateError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
