import NIOCore
import NIOEmbedded
import Testing

@testable import ComputeHost

/// A console's WebSocket, by the bytes on the wire.
@Suite struct WebSocketHandlerTests {
    private let channel = EmbeddedChannel()
    private static let key: [UInt8] = [1, 2, 3, 4]

    init() throws { try WebSocketHandler.add(to: channel) }

    /// A short frame as a client sends it.
    private static func masked(_ first: UInt8, _ text: String) -> [UInt8] {
        [first, 0x80 | UInt8(text.utf8.count)] + key + text.utf8.enumerated().map { $1 ^ key[$0 % 4] }
    }

    private func drain(_ next: () throws -> ByteBuffer?) throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let buffer = try next() { bytes += buffer.readableBytesView }
        return bytes
    }

    @Test func fragmentsPassAndPingsAreAnswered() throws {
        let frames = Self.masked(0x02, "RFB 0") + Self.masked(0x89, "hi") + Self.masked(0x80, "03.008")
        for byte in frames { try channel.writeInbound(ByteBuffer(bytes: [byte])) }
        #expect(try drain { try channel.readInbound() } == Array("RFB 003.008".utf8))
        #expect(try drain { try channel.readOutbound() } == [0x8A, 2] + Array("hi".utf8))
    }

    /// Lengths at the bounds of their three encodings.
    private static let lengths: [(Int, [UInt8])] = [
        (0, [0]), (125, [125]), (126, [126, 0, 126]), (65_535, [126, 255, 255]),
        (65_536, [127, 0, 0, 0, 0, 0, 1, 0, 0]),
    ]

    @Test(arguments: lengths)
    func outputIsSentInBinaryFrames(_ length: Int, _ encoded: [UInt8]) throws {
        let payload = [UInt8](repeating: 7, count: length)
        try channel.writeOutbound(ByteBuffer(bytes: payload))
        #expect(try drain { try channel.readOutbound() } == [0x82] + encoded + payload)
    }

    @Test(arguments: lengths)
    func inputOfAnyLengthIsUnmasked(_ length: Int, _ encoded: [UInt8]) throws {
        var frame: [UInt8] = [0x82] + encoded + Self.key + [UInt8](repeating: 0, count: length)
        frame[1] |= 0x80
        for part in [frame.prefix(3), frame.dropFirst(3)] { try channel.writeInbound(ByteBuffer(bytes: part)) }
        #expect(try drain { try channel.readInbound() } == (0..<length).map { Self.key[$0 % 4] })
    }

    private static let endings: [([UInt8], UInt16)] = [
        (masked(0x88, ""), 1000),
        ([0x82, 1, 120], 1002),
        (masked(0xC2, "compressed"), 1002),
        (masked(0x83, "unknown opcode"), 1002),
        (masked(0x09, "part of a ping"), 1002),
        ([0x89, 0xFE, 0, 126], 1002),
        ([0x82, 0xFF, 0, 0, 0, 0, 0, 0x20, 0, 0], 1009),
        ([0x82] + [UInt8](repeating: 0xFF, count: 9), 1009),
    ]

    @Test(arguments: endings)
    func theConnectionClosesWithACode(_ frame: [UInt8], _ code: UInt16) throws {
        try channel.writeInbound(ByteBuffer(bytes: frame + Self.masked(0x82, "late")))
        #expect(try drain { try channel.readOutbound() } == [0x88, 2, UInt8(code >> 8), UInt8(code & 0xFF)])
        #expect(try drain { try channel.readInbound() }.isEmpty)
        #expect(try channel.finish(acceptAlreadyClosed: true).isClean)
    }
}
