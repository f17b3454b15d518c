import TestRun
import Testing

@testable import Proxy

@Suite struct AliasAnswerTests {
    /// The question for www.Example.org, and one alias that ends like it.
    private static let message: [UInt8] =
        [0, 1, 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0] + label("www") + label("Example") + label("org") + [0, 0, 5, 0, 1]
        + [0xC0, 12, 0, 5, 0, 1, 0, 0, 1, 44, 0, 7] + label("cats") + [0xC0, 16]

    private static func label(_ text: String) -> [UInt8] { [UInt8(text.utf8.count)] + text.utf8 }

    @Test func isRead() throws {
        let answer = try #require(AliasAnswer(parsing: Self.message))
        #expect(String(decoding: answer.name, as: UTF8.self) == "cats.example.org")
        #expect(answer.lifetime == 300)
    }

    @Test func otherRecordsAreSkipped() throws {
        var message = Self.message
        message[7] = 2
        let address: [UInt8] = [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 9, 0, 4, 1, 2, 3, 4]
        message.insert(contentsOf: address, at: 12 + 17 + 4)
        #expect(AliasAnswer(parsing: message)?.lifetime == 300)
        message[7] = 1
        #expect(AliasAnswer(parsing: message) == nil)
    }

    /// A name server may say anything.
    @Test func hostileBytesEnd() {
        for length in 0..<Self.message.count { #expect(AliasAnswer(parsing: Array(Self.message[..<length])) == nil) }
        let seed = TestRun.seed
        print("aliases: seed \(seed)")
        var generator = SeededGenerator(seed: seed)
        for _ in 0..<20_000 {
            var message = Self.message
            for _ in 0..<3 {
                message[Int.random(in: 0..<message.count, using: &generator)] = .random(in: 0...255, using: &generator)
            }
            if let answer = AliasAnswer(parsing: message) { #expect(answer.name.count <= 255) }
        }
        // A name that points to itself.
        var loop = Self.message
        loop[12] = 0xC0
        loop[13] = 12
        #expect(AliasAnswer(parsing: loop) == nil)
    }
}
