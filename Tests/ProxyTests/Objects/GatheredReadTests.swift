import Daemon
import NIOCore
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// The scattered blocks of a virtual disk share requests.
@Suite(.serialized) struct GatheredReadTests {
    private typealias Ranges = [(name: String, range: Range<Int>)]

    private static let bodies = (0..<8).map { seed in (0..<2000).map { UInt8(truncatingIfNeeded: $0 * 7 + seed) } }
    /// 32 of each object.
    private static let ranges: Ranges = (0..<256).map { ("\($0 / 32)", $0 * 5..<$0 * 5 + 9) }
    private static let expected: [ByteBuffer?] = ranges.enumerated().map {
        ByteBuffer(bytes: bodies[$0 / 32][$1.range])
    }

    private func fill(_ cluster: TestCluster) async throws -> NIOLoopBound<OwnObjects> {
        let objects: NIOLoopBound<OwnObjects> = await cluster.run { loop in
            NIOLoopBound(OwnObjects(loop, container: "disks", policy: 0), eventLoop: loop.eventLoop)
        }
        for (number, body) in Self.bodies.enumerated() {
            let isStored: Bool = try await cluster.run { _ in
                try await objects.value.put("\(number)", [ByteBuffer(bytes: body)], replacing: nil)
            }
            try #require(isStored)
        }
        // The third replicas have them too after this.
        _ = await cluster.commits {}
        return objects
    }

    private func gather(_ ranges: Ranges, _ objects: NIOLoopBound<OwnObjects>, _ cluster: TestCluster) async
        -> [ByteBuffer?]
    {
        await cluster.run { _ in await objects.value.gather(ranges) }
    }

    @Test(arguments: [FormatLevel.release1, .release1Point1])
    func aDeviceGetsFewRequestsOnceAllNodesUnderstandThem(formats: FormatLevel) async throws {
        let cluster = try await TestCluster(formats: formats)
        let objects = try await fill(cluster)
        let parts = Mutex<[Int]>([])
        for node in cluster.nodes {
            node.fault = .overtaken { request in
                if case .readRange(let read) = request { parts.withLock { $0.append(read.parts.count) } }
                return nil
            }
        }
        #expect(await gather(Self.ranges, objects, cluster) == Self.expected)
        let counts = parts.withLock { $0 }
        #expect(formats == .release1 ? counts.count == 256 : counts.count <= 6, "\(counts)")
        try await cluster.stop()
    }

    @Test func whatAReplicaLacksIsLeftOut() async throws {
        let cluster = try await TestCluster()
        let objects = try await fill(cluster)
        let ranges: Ranges = [("0", 0..<2), ("0", 1999..<2001), ("0", 5..<5), ("none", 0..<2), ("1", 1998..<2000)]
        let (first, last) = (ByteBuffer(bytes: Self.bodies[0][..<2]), ByteBuffer(bytes: Self.bodies[1][1998...]))
        #expect(await gather(ranges, objects, cluster) == [first, nil, nil, nil, last])
        try await cluster.stop()
    }

    @Test(arguments: [.silent, .refuses(.unreachable)] as [FaultyNode.Fault])
    func aDeviceThatFailsIsAvoided(fault: FaultyNode.Fault) async throws {
        let cluster = try await TestCluster()
        let objects = try await fill(cluster)
        let device: UInt16 = try await cluster.run { _ in try await objects.value.find("0").primaries[0] }
        cluster.nodes[Int(device)].fault = fault
        #expect(await gather(Self.ranges, objects, cluster)[0] == nil)
        #expect(await gather(Self.ranges, objects, cluster) == Self.expected)
        try await cluster.stop()
    }
}
