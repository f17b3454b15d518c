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
        let type = StoredType(visible: []).with(policy: policy).with(body: Self.upload)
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
        loop.spawn {
            do {
                try await perform(operation, on: part, loop.records)
                done(false)
            } catch {
                done(OperationError(wrapping: error).failure != nil)
            }
        }
    }

    private static func perform(_ operation: Operation, on part: ObjectTarget, _ records: Records) async throws {
        switch operation {
        case .read, .head: _ = try await records.open(part, wantsBody: operation == .read)
        case .smallWrite, .streamedWrite, .conditionalWrite:
            let isAbsent: Precondition = { $0 == nil ? nil : .conditionFailed }
            try await records.put(
                ByteBuffer(repeating: 0, count: operation == .streamedWrite ? 1 << 20 : 1), at: part,
                ObjectMetadata(contentType: []), if: operation == .conditionalWrite ? isAbsent : nil)
        case .update: try await records.update(part) { _ in nil }
        case .delete: try await records.delete(part)
        case .reserve: _ = try await records.reserve(part)
        }
    }
}
