import DeviceLog
import NIOCore
import Ring
import StorageWire
import Testing

@testable import ObjectServer

struct UploadTests {
    private static let key = ObjectKey(policy: 0, hash: PathHash(high: 3 << 50, low: 1))
    private static let body = ByteBuffer(repeating: 7, count: 500_000)

    private static let head = ObjectHead(
        account: [97], container: [99], object: [111], size: 500_000, etag: [UInt8](repeating: 1, count: 16),
        contentType: []
    ).encoded()

    private static func commit(_ time: UInt64) -> StorageRequest {
        .commitUpload(CommitUpload(timestamp: Timestamp(rawValue: time), condition: .none, row: nil, head: head))
    }

    /// Whoever had read it elsewhere was faster than the upload itself, and another write has followed. The proxy sends a further commit when yet
    /// another replica holds something newer.
    @Test func aBodyThatWasReplacedBeforeItsCommitCanBeCommittedAgain() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 2)
        let device = cluster.primaries(Self.key)[0]
        let log = try #require(cluster.logs[device])
        for time in [10, 20] as [UInt64] {
            let put = Write.put(
                Self.key, timestamp: time, metadata: Self.head, body: .inline(ByteBuffer(repeating: 1, count: 9)))
            guard case .stored = log.perform(put) else { throw DeviceLogError.closed }
        }
        let address = ObjectAddress(device: device, policy: 0, hash: Self.key.hash)
        let replies = try await cluster.converse(
            [
                .openUpload(OpenUpload(address: address, expectedLength: Int64(Self.body.readableBytes))),
                .chunk(UploadChunk(bytes: Self.body)), Self.commit(10), Self.commit(30),
            ], on: device)
        for reply in replies.suffix(2) {
            guard case .stored = reply else { throw Unanswered(description: "\(reply)") }
        }
        try Self.expectBody(in: log, at: 30)
        try await cluster.close()
    }

    /// Another write came between two commits: the bytes are still those of the upload.
    @Test func aBodyThatWasStoredAndReplacedCanBeCommittedAgain() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 2)
        let device = cluster.primaries(Self.key)[0]
        let log = try #require(cluster.logs[device])
        let address = ObjectAddress(device: device, policy: 0, hash: Self.key.hash)
        let replies = try await cluster.converse(
            [
                .openUpload(OpenUpload(address: address, expectedLength: Int64(Self.body.readableBytes))),
                .chunk(UploadChunk(bytes: Self.body)), Self.commit(10), Self.commit(30),
            ], on: device
        ) {
            let put = Write.put(
                Self.key, timestamp: 20, metadata: Self.head, body: .inline(ByteBuffer(repeating: 1, count: 9)))
            if case .stored = log.perform(put) { return }
            Issue.record("the other write is not stored")
        }
        for reply in replies.suffix(2) {
            guard case .stored = reply else { throw Unanswered(description: "\(reply)") }
        }
        try Self.expectBody(in: log, at: 30)
        try await cluster.close()
    }

    /// As a small fragment is.
    @Test func aShortUploadIsPackedAndCanBeCommittedAgain() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 2)
        let device = cluster.primaries(Self.key)[0]
        let log = try #require(cluster.logs[device])
        try log.allowPackedBodies()
        let (address, body) = (ObjectAddress(device: device, policy: 0, hash: Self.key.hash), ByteBuffer(repeating: 7, count: 25_000))
        _ = try await cluster.converse(
            [
                .openUpload(OpenUpload(address: address, expectedLength: 25_000)), .chunk(UploadChunk(bytes: body)),
                Self.commit(10), Self.commit(30),
            ], on: device)
        guard case .live(let object) = try log.object(Self.key, mayBlock: true), case .blob(let reader) = object.body
        else { throw DeviceLogError.closed }
        #expect(object.timestamp == 30 && reader.isPacked)
        #expect(try reader.read(offset: 0, length: 25_000, mayBlock: true) == body)
        try await cluster.close()
    }

    private static func expectBody(in log: DeviceLog, at time: UInt64) throws {
        guard case .live(let object) = try log.object(key, mayBlock: true), case .blob(let reader) = object.body
        else { throw DeviceLogError.closed }
        #expect(object.timestamp == time)
        #expect(try reader.read(offset: 0, length: 500_000, mayBlock: true) == body)
    }

    private struct Unanswered: Error { var description: String }
}
