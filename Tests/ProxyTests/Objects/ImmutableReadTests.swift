import NIOCore
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// A virtual disk reads its batches from one replica, and from a majority when that one fails.
@Suite(.serialized) struct ImmutableReadTests {
    private struct Reader {
        let cluster: TestCluster
        let objects: NIOLoopBound<OwnObjects>
        let primaries: [Int]

        init() async throws {
            cluster = try await TestCluster()
            let objects: NIOLoopBound<OwnObjects> = await cluster.run { loop in
                NIOLoopBound(OwnObjects(loop, container: "disks", policy: 0), eventLoop: loop.eventLoop)
            }
            let isStored: Bool = try await cluster.run { _ in
                try await objects.value.put("batch", [ByteBuffer(string: "0123456789")], replacing: nil)
            }
            try #require(isStored)
            // The third replica has it too after this.
            _ = await cluster.commits {}
            primaries = try await cluster.run { _ in try await objects.value.find("batch").primaries.map { Int($0) } }
            self.objects = objects
        }

        func read() async -> String? {
            let objects = objects
            let bytes = try? await cluster.run { _ in try await objects.value.getImmutable("batch", range: 2..<5) }
            return bytes.map { String(buffer: $0) }
        }
    }

    @Test func oneReplicaIsEnough() async throws {
        let reader = try await Reader()
        for device in reader.primaries.dropFirst() { reader.cluster.nodes[device].fault = .refuses(.unreachable) }
        #expect(await reader.read() == "234")
        try await reader.cluster.stop()
    }

    @Test func theNearestReplicaIsAsked() async throws {
        let reader = try await Reader()
        for device in reader.primaries.dropLast() { reader.cluster.nodes[device].fault = .refuses(.unreachable) }
        reader.cluster.nodes[reader.primaries[2]].distance = .sameMachine
        #expect(await reader.read() == "234")
        try await reader.cluster.stop()
    }

    @Test(arguments: [.silent, .refuses(.unreachable)] as [FaultyNode.Fault])
    func aReplicaThatFailedIsNotAskedAgain(fault: FaultyNode.Fault) async throws {
        let reader = try await Reader()
        let first = reader.cluster.nodes[reader.primaries[0]]
        first.fault = fault
        #expect(await reader.read() == "234")
        let requests = Mutex(0)
        first.fault = .overtaken { request in
            if case .readRange = request { requests.withLock { $0 += 1 } }
            return nil
        }
        #expect(await reader.read() == "234")
        #expect(requests.withLock { $0 } == 0)
        try await reader.cluster.stop()
    }
}
