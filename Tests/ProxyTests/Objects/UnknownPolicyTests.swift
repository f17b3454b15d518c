import NIOCore
import StorageWire
import Testing

@testable import Proxy

/// Stored names can lead into a storage policy that the cluster map lacks. Every operation then fails, and ends.
struct UnknownPolicyTests {
    enum Operation: CaseIterable {
        case read, head, smallWrite, streamedWrite, conditionalWrite, update, delete, reserve
    }

    private static let upload = [UInt8](repeating: UInt8(ascii: "a"), count: 32)

    @Test(arguments: Operation.allCases)
    func anOperationOnAPartFails(_ operation: Operation) async throws {
        let cluster = try await TestCluster()
        let isUnavailable: Bool = await cluster.run { loop, done in
            let part = cluster.target("o").beside(UploadName.part(1, of: Self.upload, in: 7))
            Self.run(operation, on: part, loop, done)
        }
        #expect(isUnavailable)
        try await cluster.stop()
    }

    /// Policy 0 exists, but what it holds has the wrong length, as if it had lost its erasure coding.
    @Test(arguments: [UInt8(7), 0])
    func aMovedBodyThatIsNotThereIsNotServed(policy: UInt8) async throws {
        let cluster = try await TestCluster()
        var type = StoredType(visible: [])
        type.policy = policy
        type.body = Self.upload
        let (target, time) = (cluster.target("o"), Timestamp(ticks: Clock.ticks(skew: 0)))
        let part = target.beside(UploadName.part(1, of: Self.upload, in: 0))
        let head = ObjectHead(target, etag: [], size: 100, metadata: ObjectMetadata(contentType: type.bytes))
        for device in 0..<3 {
            try cluster.store([1, 2, 3], as: part, at: time, on: device)
            try cluster.store([], as: target, at: time, on: device)
            cluster.update(target, to: head.encoded(), above: time, on: device)
        }
        #expect(await cluster.get("o") == .unavailable)
        try await cluster.stop()
    }

    private static func run(
        _ operation: Operation, on part: ObjectTarget, _ loop: ProxyLoop, _ done: @escaping (Bool) -> Void
    ) {
        var running: AnyObject?
        func end(_ isUnavailable: Bool) {
            loop.eventLoop.assumeIsolated().execute { if running != nil { running = nil } }
            done(isUnavailable)
        }
        func changed(_ outcome: ObjectChanges.Outcome) {
            if case .unavailable = outcome { end(true) } else { end(false) }
        }
        switch operation {
        case .read, .head:
            let read = ObjectRead(loop, target: part, wanted: operation == .read ? .body : .head) { outcome in
                if case .unavailable = outcome { end(true) } else { end(false) }
            }
            running = read
            read.start()
        case .smallWrite, .streamedWrite, .conditionalWrite:
            let length = operation == .streamedWrite ? 1 << 20 : 1
            let upload = ObjectUpload(
                loop, target: part, condition: operation == .conditionalWrite ? { $0 == nil } : nil,
                expectedLength: Int64(length),
                seal: { ObjectHead(part, etag: $0, size: $1, metadata: ObjectMetadata(contentType: [])) },
                completion: { outcome in
                    if case .unavailable = outcome { end(true) } else { end(false) }
                })
            running = upload
            upload.write(ByteBuffer(repeating: 0, count: length))
            upload.finish()
        case .update: ObjectChanges.update(loop, part, change: { _ in nil }, completion: changed)
        case .delete: ObjectChanges.delete(loop, part, completion: changed)
        case .reserve:
            let reservation = ObjectReservation(loop, target: part) { outcome in
                if case .unavailable = outcome { end(true) } else { end(false) }
            }
            running = reservation
            reservation.start()
        }
    }
}
