import NIOCore
import Ring
import Testing

@testable import StorageWire

struct TableComparisonTests {
    private let table = TableAddress(device: 1, kind: .container, hash: PathHash(high: 2, low: 3))

    private func decoded(_ request: TableComparison) throws -> TableComparison {
        var buffer = ByteBuffer()
        request.encode(into: &buffer)
        var reader = WireReader(buffer)
        return try TableComparison(from: &reader)
    }

    @Test func requestsAreReadAsWritten() throws {
        let requests: [TableComparison] = [
            .partitions(.init(device: 1, peer: 2, kind: .account, placement: 3, digest: 4)),
            .recentRows(.init(table: table, names: [[5], [6, 7]], limit: 8, difference: 9)),
        ]
        for request in requests { #expect(try decoded(request) == request) }
    }

    @Test func tooManyNamesAreRefused() {
        let names = [[UInt8]](repeating: [1], count: TableComparison.RecentRowsQuery.maxNames + 1)
        #expect(throws: WireError.self) {
            try decoded(.recentRows(.init(table: table, names: names, limit: 1, difference: 0)))
        }
    }

    @Test func repliesAreReadAsWritten() throws {
        let row = TableRow(
            name: [1], timestamp: Timestamp(rawValue: 2), deleted: false, policy: 3, bytes: 4, count: 5,
            value: ByteBuffer(bytes: [6]))
        let replies: [TableComparison.Reply] = [
            .partitions([]), .partitions([.init(partition: 1, digest: 2)]),
            .recentRows(added: [[1], [7]], rows: [row], rest: 8),
        ]
        for reply in replies {
            var buffer = ByteBuffer()
            reply.encode(into: &buffer)
            var reader = WireReader(buffer)
            #expect(try TableComparison.Reply(from: &reader) == reply)
        }
    }
}
