import NIOCore
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// Reads take the nearest replica, and no request waits for a far minority.
struct DistanceTests {
    /// No replica is ever late, so a request that waits for a silent one waits until that times out.
    private static let limits = {
        var limits = TestCluster.limits
        limits.patienceInterval = .hours(1)
        limits.uploadStall = .hours(1)
        limits.readTimeout = .seconds(60)
        limits.writeTimeout = .seconds(60)
        return limits
    }()

    /// The devices that are sent a kind of request.
    private final class Receivers: Sendable {
        let devices = Mutex<[UInt16]>([])

        init(_ cluster: TestCluster, of matches: @escaping @Sendable (StorageRequest) -> Bool) {
            for (device, node) in cluster.nodes.enumerated() {
                node.fault = .overtaken { [self] request in
                    if matches(request) { devices.withLock { $0.append(UInt16(device)) } }
                    return nil
                }
            }
        }

        var all: [UInt16] { devices.withLock { $0 } }
    }

    /// Device 2 is far.
    private func clusterWithFarDevice() async throws -> TestCluster {
        let cluster = try await TestCluster(limits: Self.limits)
        try #require(await cluster.create().isStored)
        _ = await cluster.commits {}
        cluster.nodes[2].distance = .region
        return cluster
    }

    @Test func equallyNearDevicesKeepTheirOrder() async throws {
        let cluster = try await TestCluster(devices: 4)
        #expect(cluster.cluster.nearestFirst([3, 0, 2, 1]) == [3, 0, 2, 1])
        cluster.nodes[3].distance = .city
        cluster.nodes[1].distance = .sameProcess
        #expect(cluster.cluster.nearestFirst([3, 2, 0, 1]) == [1, 2, 0, 3])
        #expect(cluster.cluster.nearestFirst([3, 2, 0, 1], floor: .sameSite) == [2, 0, 1, 3])
        try await cluster.stop()
    }

    @Test func aBodyComesFromTheLocalReplicaAndTheFarOneIsNotAsked() async throws {
        let cluster = try await TestCluster(limits: Self.limits)
        let target = cluster.target("o")
        for device in 0..<3 { try cluster.store([1], as: target, at: Timestamp(ticks: 5), on: device) }
        cluster.nodes[Int(target.primaries[0])].distance = .region
        cluster.nodes[Int(target.primaries[2])].distance = .sameProcess
        let asked = Receivers(cluster) { if case .readObject = $0 { true } else { false } }
        #expect(await cluster.get("o") == .body([1]))
        // The version is asked for first.
        #expect(asked.all == [target.primaries[1], target.primaries[2]])
        try await cluster.stop()
    }

    @Test func aReadRepairsTheReplicaThatIsStale() async throws {
        let cluster = try await TestCluster(limits: Self.limits)
        let target = cluster.target("o")
        let stale = target.primaries[2]
        for device in target.primaries {
            let version: UInt8 = device == stale ? 1 : 2
            try cluster.store([version], as: target, at: Timestamp(ticks: UInt64(version)), on: Int(device))
        }
        cluster.nodes[Int(stale)].distance = .sameProcess
        let repaired = Receivers(cluster) { if case .putObject = $0 { true } else { false } }
        #expect(await cluster.get("o") == .body([2]))
        _ = await cluster.run { _, done in done(true) }
        #expect(repaired.all == [stale])
        try await cluster.stop()
    }

    @Test func aPageComesFromTheNearestReplica() async throws {
        let cluster = try await TestCluster(limits: Self.limits)
        try #require(await cluster.create().isStored)
        _ = await cluster.commits {}
        let nearest = cluster.container().primaries[2]
        cluster.nodes[Int(nearest)].distance = .sameProcess
        let listed = Receivers(cluster) { if case .listTable = $0 { true } else { false } }
        #expect(await cluster.list() == [])
        #expect(listed.all == [nearest])
        try await cluster.stop()
    }

    @Test func onlyAFartherMinorityIsSkipped() async throws {
        let cluster = try await TestCluster()
        func skips(_ progress: [ReplicaProgress]) -> Bool {
            cluster.cluster.hasNearQuorum(2, of: [0, 1, 2]) { progress[$0] }
        }
        cluster.nodes[0].distance = .sameProcess
        cluster.nodes[1].distance = .sameMachine
        #expect(!skips([.replied, .replied, .awaited]) && skips([.replied, .replied, .failed]))
        cluster.nodes[2].distance = .region
        #expect(skips([.replied, .replied, .awaited]))
        #expect(!skips([.replied, .failed, .awaited]) && !skips([.replied, .awaited, .replied]))
        cluster.nodes[1].distance = .region
        #expect(!skips([.replied, .replied, .awaited]))
        try await cluster.stop()
    }

    @Test func writesDoNotWait() async throws {
        let cluster = try await clusterWithFarDevice()
        cluster.nodes[2].fault = .silent
        #expect(await cluster.put("conditional", [1], ifAbsent: true).isStored)
        #expect(await cluster.put("conditional", [2], ifAbsent: true) == .exists)
        // Almost three windows.
        #expect(await cluster.put("large", Array(repeating: 1, count: 190_000), paces: true).isStored)
        #expect(cluster.nodes[2].timeouts == 0)
        let lent: Int = await cluster.run { loop, done in done(loop.limits.farWindowMemory - loop.windowBudget.free) }
        #expect(lent == 190_000)
        try await cluster.stop()
    }

    @Test func tablesWhoseNearReplicasDisagreeDoNotWait() async throws {
        let cluster = try await clusterWithFarDevice()
        cluster.nodes[1].fault = .refuses(.unreachable)
        try #require(await cluster.put("o", [1]).isStored)
        cluster.heal()
        cluster.nodes[2].fault = .silent
        #expect(await cluster.isThere() == true)
        #expect(await cluster.list() == ["o"])
        #expect(cluster.nodes[2].timeouts == 0)
        try await cluster.stop()
    }

    /// Replica 2 is far. Expects who is sent the write under its reservation, and who once the write counts.
    @Test(
        arguments: [
            (nil, [[0, 1], [2], [1]]), (3, [[0, 1, 2], [1], [1]]), (9, [[0, 1], [], [0]]),
        ] as [(UInt64?, [[Int]])])
    func aFarReplicaGetsItsCopyOrTakesThePlaceOfANearOne(farDeletion: UInt64?, expected: [[Int]]) async throws {
        let cluster = try await TestCluster()
        let transcript: [[Int]] = await cluster.run { loop, done in
            let far = FarReservations([2], version: .live(Timestamp(ticks: 5)))
            var shape = ReplicatedWrite.Shape(replicas: 3)
            shape.reserved = [0, 1]
            shape.far = far
            shape.timestamp = loop.timestamps.next()
            var reserved: [Int] = []
            var later: [Int] = []
            var successes: [Int] = []
            let write = ReplicatedWrite(
                loop, shape: shape, send: { index, _ in reserved.append(index) },
                sendToHandoff: { index, _, _ in
                    later.append(index)
                    return true
                }, completion: { if case .stored = $0 { successes.append(1) } else { successes.append(0) } })
            write.start()
            write.receive(.stored(rowStored: true), from: 0)
            write.receive(farDeletion == nil ? .stored(rowStored: true) : .failed(StorageFailure(.full)), from: 1)
            far.receive(farDeletion.map { .tombstone(Timestamp(ticks: $0)) } ?? .absent, from: 2)
            write.receive(.stored(rowStored: true), from: 2)
            done([reserved, later, successes])
        }
        #expect(transcript == expected)
        try await cluster.stop()
    }
}
