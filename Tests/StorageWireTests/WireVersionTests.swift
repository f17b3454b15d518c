import NIOCore
import NIOEmbedded
import NIOPosix
import Synchronization
import Testing

@testable import StorageWire

/// Nodes of different versions, and messages that one of them does not have.
@Suite(.timeLimit(.minutes(1)))
struct WireVersionTests {
    private func limits(_ versions: ClosedRange<WireVersion>) -> WireLimits {
        var limits = WireLimits()
        limits.versions = versions
        return limits
    }

    private static let old = WireVersion(rawValue: 2)...WireVersion(rawValue: 11)
    private static let next = WireVersion.spoken.upperBound...WireVersion(rawValue: 200)

    /// The first call waits for the handshake, and the second finds the peer down.
    @Test func anOutdatedServerIsNamedAndGetsNoRequest() async throws {
        let loopback = try await Loopback(serverLimits: limits(Self.old))
        for _ in 0..<2 {
            let reply = await loopback.node.ask(.status, on: loopback.loop)
            guard case .failed(let failure) = reply else { throw Unexpected(reply) }
            #expect(failure == .outdatedPeer)
        }
        #expect(loopback.handler.record.withLock { $0.requests } == 0)
        try await loopback.stop()
    }

    @Test func anOutdatedClientIsNamedAndNotServed() async throws {
        let loopback = try await Loopback(limits: limits(Self.old), serverLimits: WireLimits())
        #expect(loopback.server.outdatedPeers.isEmpty)
        // It fails after its second attempt, with TLS, so the first has been recorded.
        #expect(await loopback.node.ask(.status, on: loopback.loop).failure == .unreachable)
        #expect(loopback.server.outdatedPeers == ["127.0.0.1"])
        #expect(loopback.handler.record.withLock { $0.requests } == 0)
        try await loopback.stop()
    }

    @Test(arguments: [true, false]) func theNextReleaseIsUnderstood(isServer: Bool) async throws {
        let (next, own) = (limits(Self.next), WireLimits())
        let loopback = try await Loopback(limits: isServer ? own : next, serverLimits: isServer ? next : own)
        guard case .status = await loopback.node.ask(.status, on: loopback.loop) else { throw Unexpected(.absent) }
        try await loopback.stop()
    }

    @Test func peersOfOneVersionHaveAllItsMessages() async throws {
        let loopback = try await Loopback()
        for _ in 0..<2 {
            let reply = await loopback.node.ask(.program, on: loopback.loop)
            guard case .program(let report) = reply else { throw Unexpected(reply) }
            #expect(report.wire == WireVersion.spoken)
        }
        try await loopback.stop()
    }

    @Test func aCallThatWaitsForTheHandshakeHasItsDeadline() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let silent = try await ServerBootstrap(group: group).bind(host: "127.0.0.1", port: 0).get()
        let node = RemoteNode(
            host: "127.0.0.1", port: silent.localAddress!.port!, group: group, credentials: Fixture.credentials(),
            logger: Fixture.silent)
        #expect(await node.ask(.program, within: .milliseconds(100), on: group.any()).failure == .deadline)
        #expect(await node.ask(.program, within: .seconds(10), on: group.any()).failure == .unreachable)
        try await node.close().get()
        try await silent.close()
        try await group.shutdownGracefully()
    }

    // MARK: What the serving side does not know

    @Test func whatTheServerDoesNotKnowFailsAndTheConnectionGoesOn() throws {
        let server = try EmbeddedServer()
        #expect(try server.answer(to: [1, 200], call: 1).failure == .unsupported)
        #expect(try server.answer(to: [1, 20, 99], call: 2).failure == .unsupported)
        #expect(try server.answer(to: [1, 14, 0], call: 3).failure == .malformed)
        #expect(try server.answer(to: [9, 14], call: 4).failure == .malformed)
        let open = Array(Fixture.openUpload.encoded().readableBytesView)
        #expect(try server.answer(to: open, call: 5).acceptedBytes == 0)
        #expect(try server.answer(to: [1, 200], call: 5, kind: .followUp).failure == .unsupported)
        let chunk = Array(Fixture.chunk(3).encoded().readableBytesView)
        #expect(try server.answer(to: chunk, call: 5, kind: .followUp).acceptedBytes == 3)
        guard case .status = try server.answer(to: [1, 14], call: 6) else { throw Unexpected(.absent) }
        #expect(server.isActive)
    }
}

/// A serving connection whose client is the test.
private final class EmbeddedServer {
    private let channel = EmbeddedChannel()
    private var decoder = FrameDecoder(maximumPayload: Frame.maximumPayload)

    var isActive: Bool { channel.isActive }

    init() throws {
        let owner = ServerConnection(
            handler: EchoHandler(), limits: WireLimits(), logger: Fixture.silent, recognised: {}, refused: { _ in })
        let connection = WireConnection(
            role: .server, credentials: GoldenSession.credentials, limits: WireLimits(), owner: owner,
            eventLoop: channel.eventLoop)
        try channel.pipeline.syncOperations.addHandler(connection)
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
        var client = Handshake(
            role: .client, credentials: GoldenSession.credentials, versions: WireVersion.spoken)
        var next = client.begin()
        while let message = next {
            let answer = try exchange(Frame(header: FrameHeader(kind: message.kind), payload: message.payload))
            switch try client.receive(answer) {
            case .send(let message): next = message
            case .finish(let message): next = message
            }
        }
    }

    func answer(to message: [UInt8], call: UInt32, kind: Frame.Kind = .request) throws -> StorageReply {
        let header = FrameHeader(kind: kind, call: 1 << 16 | call, remaining: FrameHeader.noDeadline)
        let answer = try exchange(Frame(header: header, payload: ByteBuffer(bytes: message)))
        #expect(answer.header.kind == .reply && answer.header.call == header.call)
        return try StorageReply(decoding: answer.payload)
    }

    private func exchange(_ frame: Frame) throws -> Frame {
        try channel.writeInbound(GoldenSession.encode(frame))
        channel.embeddedEventLoop.run()
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) { decoder.append(bytes) }
        return try #require(try decoder.next())
    }
}
