import NIOCore
import Ring
import Testing

@testable import StorageWire

struct JournalMessagesTests {
    private static let hashes = [PathHash(high: 1, low: 2), PathHash(high: 3, low: .max)]
    private static let steps: [JournalQuery.Step] = [
        .open(reader: 4, cursor: nil), .open(reader: 4, cursor: 5), .sketch(6..<7, cells: [8, .max]),
        .lookUp(hashes, position: 9),
    ]

    @Test func requestsSurviveTheirEncoding() throws {
        for step in Self.steps {
            let query = JournalQuery(device: 1, policy: 2, partPower: 10, partitions: [3, 4], step: step)
            guard case .replication(let read) = try StorageRequest(decoding: Self.encoded(query)) else {
                throw WireError.malformed("another kind")
            }
            #expect(read == .journal(query))
        }
    }

    @Test func repliesSurviveTheirEncoding() throws {
        let replies: [ReplicationReply] = [
            .opened(JournalDigests(digests: [1, .max], position: 3, start: 2)),
            .opened(JournalDigests(digests: [], position: 3, start: nil)), .changedKeys(cells: [4, 5], Self.hashes),
        ]
        for reply in replies {
            guard case .replication(let read) = try StorageReply(decoding: StorageReply.replication(reply).encoded())
            else { throw WireError.malformed("another kind") }
            #expect(read == reply)
        }
    }

    @Test func positionsOutOfOrderAreRefused() {
        var bytes = Self.encoded(
            JournalQuery(device: 1, policy: 2, partPower: 10, partitions: [], step: .sketch(6..<7, cells: [])))
        bytes.setInteger(UInt64(5), at: bytes.writerIndex - 12)
        let message = bytes
        #expect(throws: WireError.self) { try StorageRequest(decoding: message) }
    }

    private static func encoded(_ query: JournalQuery) -> ByteBuffer {
        StorageRequest.replication(.journal(query)).encoded()
    }
}
