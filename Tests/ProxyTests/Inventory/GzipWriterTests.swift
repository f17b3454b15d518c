import NIOCore
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct GzipWriterTests {
    @Test func whatIsPackedIsUnpacked() throws {
        var random = SeededGenerator(seed: 7)
        // Nothing, little, and more than comes out at once.
        let pieces = [0, 10, 0, 300_000, 1].map { count in
            (0..<count).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        }
        let writer = GzipWriter()
        let unpacker = try #require(Decompressor(.gzip))
        for piece in pieces { unpacker.feed(writer.pack(piece, isLast: false)) }
        unpacker.feed(writer.pack([], isLast: true))
        var unpacked: [UInt8] = []
        while let bytes = try unpacker.next() { unpacked += bytes.readableBytesView }
        #expect(unpacked == Array(pieces.joined()))
        #expect(unpacker.isComplete)
    }
}
