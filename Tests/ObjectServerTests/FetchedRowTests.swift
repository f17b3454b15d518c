import DeviceLog
import NIOCore
import Ring
import StorageWire
import Testing

@testable import ObjectServer

struct FetchedRowTests {
    /// The disk that has a failed write may also have its only row. A new disk sends only those of recent writes.
    @Test(arguments: [false, true]) func aFetchedObjectIsListed(isRecent: Bool) async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4, newcomers: [2])
        cluster.setClock(seconds: isRecent ? 0 : 1000)
        let key = ObjectKey(policy: 0, hash: PathHash(high: 1, low: 1))
        let head = ObjectHead(
            account: [97], container: [99], object: [111], size: 0, etag: [UInt8](repeating: 1, count: 16),
            contentType: [])
        _ = cluster.logs[0]!.perform(.put(key, timestamp: 10, metadata: head.encoded(), body: .inline(ByteBuffer())))
        try await cluster.runPasses()
        for (device, expected) in [(1, [[111]]), (2, isRecent ? [[111]] : [])] as [(UInt16, [[UInt8]])] {
            let log = cluster.logs[device]!
            _ = log.perform(.pendingDone(id: .max))
            #expect(try cluster.version(key, on: device).timestamp == 10)
            #expect(
                try log.pendingUpdates(limit: 10).map { try PendingUpdate(decoding: $0.payload).putRow.row.name }
                    == expected)
        }
        try await cluster.close()
    }
}
