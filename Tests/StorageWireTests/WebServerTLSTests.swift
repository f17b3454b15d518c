import Access
import NIOCore
import NIOEmbedded
import Testing

@testable import StorageWire

/// TLS with clients that hold no key of the cluster, in channels without a network.
struct WebServerTLSTests {
    private static let identity = makeIdentity(1)

    private static func makeIdentity(_ secret: UInt8) -> ServerIdentity {
        let authority = CertificateAuthority(clusterKey: Access.ClusterKey(secret: [secret]), clusterID: "0123456789")
        do { return try authority.issue(for: ["localhost"], now: 1_800_000_000) } catch {
            preconditionFailure("no certificate: \(error)")
        }
    }

    @Test func whoHasSaidItsLastIsStillAnswered() throws {
        let server = EmbeddedChannel()
        let events = InputClosed()
        let tls = try WebServerTLS(chain: Self.identity.chain, key: Self.identity.key)
        try server.pipeline.syncOperations.addHandlers([tls.handler(), events])
        try server.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()

        let client = TLSEngine(try #require(TLSContext(checksServers: false)), role: .client, host: "localhost")
        while !(try client.shakeHands()) {
            try carry(client, server)
        }
        let question = try client.encrypt(ByteBuffer(string: "question"))
        client.end()
        try server.writeInbound(question)
        try server.writeInbound(try #require(client.takeOutput()))
        #expect(try server.readInbound(as: ByteBuffer.self) == ByteBuffer(string: "question"))
        #expect(events.count == 1)
        // What comes after the end is not kept.
        try server.writeInbound(question)
        #expect(try server.readInbound(as: ByteBuffer.self) == nil)

        #expect(server.isActive)
        server.writeAndFlush(ByteBuffer(string: "answer"), promise: nil)
        while let bytes = try server.readOutbound(as: ByteBuffer.self) { client.receive(bytes) }
        #expect(try client.read() == ByteBuffer(string: "answer"))
    }

    @Test func bytesThatAreNoLongerIntactAreNotSent() throws {
        let server = EmbeddedChannel()
        let tls = try WebServerTLS(chain: Self.identity.chain, key: Self.identity.key)
        try server.pipeline.syncOperations.addHandler(tls.handler())
        try server.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        let body = (0..<40_000).map { UInt8(truncatingIfNeeded: $0) }
        func send(isIntact: Bool) -> Bool {
            body.withUnsafeBytes { WebServerTLS.send($0, on: server.pipeline) { isIntact } }
        }
        #expect(!send(isIntact: true), "before the handshake")

        let client = TLSEngine(try #require(TLSContext(checksServers: false)), role: .client, host: "localhost")
        while !(try client.shakeHands()) { try carry(client, server) }
        try carry(client, server)
        #expect(send(isIntact: true))
        try carry(client, server)
        #expect(try client.read() == ByteBuffer(bytes: body))

        #expect(!send(isIntact: false))
        #expect(try server.readOutbound(as: ByteBuffer.self) == nil)
    }

    private func carry(_ client: TLSEngine, _ server: EmbeddedChannel) throws {
        if let bytes = client.takeOutput() { try server.writeInbound(bytes) }
        while let bytes = try server.readOutbound(as: ByteBuffer.self) { client.receive(bytes) }
    }

    @Test func whatIsNoCertificateWithItsKeyIsRefused() throws {
        let (identity, other) = (Self.identity, Self.makeIdentity(2))
        let half = Array(identity.chain.prefix(identity.chain.count / 2))
        let cases: [(chain: [UInt8], key: [UInt8], reason: String)] = [
            ([], identity.key, "there is no certificate in it"),
            (identity.key, identity.key, "there is no certificate in it"),
            (half, identity.key, "there is no certificate in it"),
            (identity.chain + half, identity.key, "one of its certificates is damaged"),
            (identity.chain, [], "there is no private key in it, or a password is needed for it"),
            (identity.chain, other.key, "the private key is not that of the certificate"),
        ]
        for (chain, key, reason) in cases {
            let error = #expect(throws: CertificateError.self) { try WebServerTLS(chain: chain, key: key) }
            #expect(error?.description == reason)
        }
        // A key may stand in the same file, and others may follow that vouch for the first.
        let file = identity.key + identity.chain + other.chain
        _ = try WebServerTLS(chain: file, key: file)
    }
}

/// Counts how often the other end has closed its side.
private final class InputClosed: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    var count = 0

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let event = event as? ChannelEvent, event == .inputClosed { count += 1 }
    }
}
