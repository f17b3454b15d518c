import Daemon
import NIOCore
import Ring
import Testing

@testable import StorageWire

struct FenceMessagesTests {
    private static let stamp = ContainerEpoch(container: PathHash(high: 1, low: .max), epoch: 3)

    private static func stamp(of request: StorageRequest) -> ContainerEpoch? {
        switch request {
        case .putObject(let message): message.stamp
        case .commitUpload(let message): message.stamp
        case .deleteObject(let message): message.stamp
        case .updateObject(let message): message.stamp
        case .reserveObject(let message): message.stamp
        case .readObject(let message): message.stamp
        default: nil
        }
    }

    @Test(arguments: [stamp, nil])
    func stampsSurviveTheirEncoding(stamp: ContainerEpoch?) throws {
        let address = ObjectAddress(device: 4, policy: 5, hash: PathHash(high: 6, low: 7))
        let (time, bytes) = (Timestamp(ticks: 8), ByteBuffer(string: "bytes"))
        var read = ReadObject(address: address, wanted: .version, isOwn: true)
        read.stamp = stamp
        let put = PutObject(
            address: address, timestamp: time, condition: .reserved, row: nil, head: bytes, body: bytes,
            reserveAccess: .essential, stamp: stamp)
        let requests: [StorageRequest] = [
            .putObject(put), .readObject(read),
            .commitUpload(CommitUpload(timestamp: time, condition: .none, row: nil, head: bytes, stamp: stamp)),
            .deleteObject(DeleteObject(address: address, timestamp: time, row: nil, name: [9], stamp: stamp)),
            .updateObject(
                UpdateObject(address: address, timestamp: time, base: time, row: nil, head: bytes, stamp: stamp)),
            .reserveObject(ReserveObject(address: address, timestamp: time, isHeld: true, stamp: stamp)),
        ]
        for request in requests {
            let decoded = try StorageRequest(decoding: request.encoded())
            #expect(Self.stamp(of: decoded) == stamp)
            #expect(decoded.encoded() == request.encoded())
        }
    }

    @Test(arguments: [
        FenceRequest.Step.raise(stamp, ringsVersion: 2), .list(after: nil, unlessDigest: 4),
        .list(after: stamp.container, unlessDigest: .max),
    ])
    func requestsSurviveTheirEncoding(step: FenceRequest.Step) throws {
        let request = ReplicationRequest.fence(FenceRequest(device: 1, step))
        guard case .replication(let read) = try StorageRequest(decoding: StorageRequest.replication(request).encoded())
        else { throw WireError.malformed("another kind") }
        #expect(read == request)
    }

    @Test func repliesSurviveTheirEncoding() throws {
        let reply = ReplicationReply.fences([Self.stamp, Self.stamp], isInSync: true)
        guard case .replication(let read) = try StorageReply(decoding: StorageReply.replication(reply).encoded()),
            case .failed(let failure) = try StorageReply(decoding: StorageReply.failed(.closed(fence: .max)).encoded())
        else { throw WireError.malformed("another kind") }
        #expect(read == reply)
        #expect(failure.fence == .max)
    }
}
