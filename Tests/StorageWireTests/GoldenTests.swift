import Foundation
import NIOCore
import Testing

@testable import StorageWire

/// Today's program against what release 1.0.0 sent, byte for byte. `scripts/record-golden` has recorded `Tests/Fixtures/wire-12.txt`.
@Suite(.timeLimit(.minutes(1)))
struct GoldenTests {
    private let lines: [[String]]

    init() throws {
        let path = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .appendingPathComponent("Fixtures/wire-12.txt")
        lines = try String(contentsOf: path, encoding: .utf8).split(separator: "\n").map {
            $0.split(separator: " ").map(String.init)
        }
    }

    private func recorded(_ kind: String) throws -> [String: ByteBuffer] {
        let found = lines.filter { $0.count == 3 && $0[0] == kind }
        return try Dictionary(uniqueKeysWithValues: found.map { ($0[1], try #require(Hex.decode($0[2]))) })
    }

    @Test func requestsAreWrittenAndReadAsTheyWere() throws {
        let recorded = try recorded("request")
        #expect(recorded.count == GoldenMessages.requests.count)
        for (name, message) in GoldenMessages.requests {
            let bytes = try #require(recorded[name], "\(name)")
            #expect(message.encoded() == bytes, "\(name)")
            #expect(try StorageRequest(decoding: bytes).encoded() == bytes, "\(name)")
        }
    }

    @Test func repliesAreWrittenAndReadAsTheyWere() throws {
        let recorded = try recorded("reply")
        #expect(recorded.count == GoldenMessages.replies.count)
        for (name, message) in GoldenMessages.replies {
            let bytes = try #require(recorded[name], "\(name)")
            #expect(message.encoded() == bytes, "\(name)")
            #expect(try StorageReply(decoding: bytes).encoded() == bytes, "\(name)")
        }
    }

    private var conversation: [String] {
        lines.filter { ["client", "server"].contains($0[0]) }.map { $0.joined(separator: " ") }
    }

    /// A node of 1.0.0 at either end would notice no difference.
    @Test func aConversationIsAsItWas() async throws {
        let today = try await GoldenSession.record(client: WireLimits(), server: WireLimits())
        #expect(conversation.count > 80)
        #expect(today == conversation)
    }
}
