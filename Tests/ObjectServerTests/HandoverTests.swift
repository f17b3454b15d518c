import DeviceLog
import NIOCore
import Ring
import StorageWire
import Testing

@testable import ObjectServer

struct HandoverTests {
    private let key = ObjectKey(policy: 0, hash: PathHash(high: 1, low: 1))
    private let head = ObjectHead(
        account: [97], container: [99], object: [111], size: 0, etag: [UInt8](repeating: 1, count: 16), contentType: [])

    /// The giver would drop its copy, and so would the taker, which finds it still on the giver.
    @Test func aDeviceTakesNoObjectThatItsRingsPlaceElsewhere() async throws {
        let cluster = try ReplicaCluster(devices: 4, partPower: 4)
        let primaries = cluster.today.primaries(of: key.hash).deviceIDs
        let other = try #require((0..<4).first { !primaries.contains($0) })
        _ = cluster.logs[primaries[0]]!.perform(
            .put(key, timestamp: 10, metadata: head.encoded(), body: .inline(ByteBuffer())))
        for (device, expected) in [(other, ObjectVersion.Kind.absent), (primaries[1], .live)] {
            let fetch = FetchObjects(device: device, source: primaries[0], policy: 0, hashes: [key.hash])
            _ = try await cluster.ask(.replication(.fetch(fetch)), on: device)
            #expect(try cluster.version(key, on: device).kind == expected)
        }
        try await cluster.close()
    }

    /// Its successor may have caught up before the commit.
    @Test func aWriteIsNotAcknowledgedAfterItsPartitionHasLeft() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 4)
        let (log, address) = (cluster.logs[0]!, ObjectAddress(device: 0, policy: 0, hash: key.hash))
        // A reservation holds the write up.
        _ = log.perform(.reserve(key, timestamp: 5))
        let put = PutObject(
            address: address, timestamp: Timestamp(rawValue: 10), condition: .none,
            row: RowTarget(device: 9, container: key.hash), head: head.encoded(), body: ByteBuffer())
        async let reply = cluster.ask(.putObject(put), on: 0)
        for _ in 0..<20 {
            _ = try await cluster.ask(.readObject(ReadObject(address: address, wanted: .version)), on: 0)
        }
        try log.place(.objects(0), partPower: 4, new: [:], all: [])
        _ = log.perform(.release(key, timestamp: 5))
        let outcome = try await reply
        if case .failed(let failure) = outcome { #expect(failure.reason == .busy) } else { Issue.record("\(outcome)") }
        try await cluster.close()
    }
}
