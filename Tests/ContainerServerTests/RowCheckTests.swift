import NIOCore
import NIOPosix
import Ring
import StorageWire
import Testing

@testable import ContainerServer

struct RowCheckTests {
    /// Devices that each give one reply; `nil` for one that is down.
    private final class Replicas: NodeDirectory, StorageHandler {
        let replies: [StorageReply?]

        init(_ replies: [StorageReply?]) { self.replies = replies }

        func node(ofDevice device: UInt16) -> (any StorageNode)? {
            replies[Int(device)].map { _ in LocalNode(handler: self) }
        }

        func handle(_ request: StorageRequest, call: ServerCall) {
            if case .readObject(let read) = request, let reply = replies[Int(read.address.device)] { call.reply(reply) }
        }

        func ended(_ call: ServerCall) {}
    }

    private func head(_ size: Int64) -> ObjectHead {
        ObjectHead(
            account: [97], container: [99], object: [111], size: size, etag: [UInt8](repeating: 1, count: 16),
            contentType: [])
    }

    /// Its size is its time.
    private func object(at ticks: UInt64) -> StorageReply {
        let time = Timestamp(ticks: ticks)
        return .object(
            ObjectReply(
                timestamp: time, dataTimestamp: time, head: head(Int64(ticks)).encoded(), bodyLength: 0, body: nil))
    }

    private var written: TableRow { TableRow(object: head(20), policy: 0, timestamp: Timestamp(ticks: 20)) }
    private var removed: TableRow { TableRow(removed: [111], policy: 0, timestamp: Timestamp(ticks: 20)) }

    /// What two passes store in place of the row.
    private func passes(_ row: TableRow, _ replies: [StorageReply?]) async throws -> [TableRow?] {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let place = ObjectPlace(hash: PathHash(high: 1, low: 1), primaries: replies.indices.map { UInt16($0) })
        let check = RowCheck(Replicas(replies), locate: { _, _, _, _ in place }, settling: .zero, on: loop)
        let table = TableHead(account: [97], container: [99], policy: 0, created: .never, put: .never)
        var stored: [TableRow?] = []
        for _ in 0..<2 { stored.append(try await loop.flatSubmit { check.run([row], of: table) }.get().first) }
        return stored
    }

    @Test func aRowSpreadsOnceTwoReplicasHaveItsObject() async throws {
        #expect(try await passes(written, [object(at: 20), nil, object(at: 30)]) == [written, written])
        #expect(try await passes(written, [object(at: 20), .absent, .absent]) == [nil, nil])
        #expect(try await passes(written, [nil, .absent, .absent]) == [nil, nil])
        #expect(try await passes(removed, [.absent, .absent, .absent]) == [removed, removed])
    }

    @Test func aRowWhoseWriteWasLostIsReplacedByTheObjectsOwn() async throws {
        let older = Array(repeating: object(at: 10), count: 3)
        let cases: [(TableRow, [StorageReply?], Int64)] = [
            (written, older, 10), (removed, older, 10), (written, [.absent, .absent], 0),
        ]
        for (row, replies, size) in cases {
            let stored = try await passes(row, replies)
            let correction = try #require(stored[1])
            #expect(stored[0] == nil && correction.timestamp > row.timestamp)
            #expect(correction.bytes == size && correction.deleted == (size == 0))
            // The other replicas of the listing take it at once.
            #expect(try await passes(correction, replies) == [correction, correction])
        }
    }
}
