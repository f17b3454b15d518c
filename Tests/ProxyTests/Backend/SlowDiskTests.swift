import NIOCore
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// No request waits for a slow disk while others can serve, and every request uses it when they cannot.
struct SlowDiskTests {
    /// Several pieces of a download, and many windows of an upload.
    private static let large = (0..<2_200_000).map { UInt8(truncatingIfNeeded: $0 / 251) }

    /// No replica is ever late, so a request that waits for a silent one waits until that times out.
    private func cluster() async throws -> TestCluster {
        var limits = TestCluster.limits
        limits.patienceInterval = .hours(1)
        limits.uploadStall = .hours(1)
        limits.readTimeout = .seconds(60)
        limits.writeTimeout = .seconds(60)
        limits.commitTimeout = .seconds(60)
        let cluster = try await TestCluster(limits: limits)
        try #require(await cluster.create().isStored)
        _ = await cluster.commits {}
        return cluster
    }

    /// A write returns before its third replica has it, and a read would then choose other sources.
    private func putOnAllReplicas(in cluster: TestCluster) async throws {
        try #require(await cluster.put("large", Self.large, paces: true).isStored)
        func isEverywhere() throws -> Bool { try cluster.isOnAllDevices(cluster.target("large")) }
        for _ in 0..<6_000 where try !isEverywhere() { try await Task.sleep(for: .milliseconds(10)) }
        try #require(try isEverywhere())
    }

    private func expectRequestsToSucceed(in cluster: TestCluster) async {
        #expect(await cluster.put("o", [1], ifAbsent: true).isStored)
        #expect(await cluster.put("o", [2], ifAbsent: true) == .exists)
        #expect(await cluster.get("o") == .body([1]))
        #expect(await cluster.put("large", Self.large, paces: true).isStored)
        #expect(await cluster.get("large") == .body(Self.large))
        #expect(await cluster.list() == ["large", "o"])
        #expect(await cluster.delete("o").isStored)
    }

    @Test(arguments: 0..<3) func nothingWaitsForIt(device: Int) async throws {
        let cluster = try await cluster()
        cluster.nodes[device].hasSlowDisk = true
        cluster.nodes[device].fault = .silent
        await expectRequestsToSucceed(in: cluster)
        #expect(cluster.nodes[device].timeouts == 0)
        try await cluster.stop()
    }

    @Test func aQuorumUsesIt() async throws {
        let cluster = try await cluster()
        cluster.nodes[0].hasSlowDisk = true
        cluster.nodes[1].fault = .refuses(.unreachable)
        await expectRequestsToSucceed(in: cluster)
        try await cluster.stop()
    }

    @Test func ofTwoTheOneThatRespondsIsUsed() async throws {
        let cluster = try await cluster()
        for device in 0..<2 { cluster.nodes[device].hasSlowDisk = true }
        cluster.nodes[1].fault = .silent
        #expect(await cluster.put("large", Self.large, paces: true).isStored)
        #expect(await cluster.list() == ["large"])
        #expect(cluster.nodes[1].timeouts == 0)
        try await cluster.stop()
    }

    /// The source turns slow once the download has begun.
    @Test(arguments: [true, false]) func aDownloadLeavesItOnlyForOneThatWorks(othersWork: Bool) async throws {
        let cluster = try await cluster()
        try await putOnAllReplicas(in: cluster)
        let primaries = cluster.target("large").primaries.map { Int($0) }
        let opened = Opened()
        for device in primaries {
            cluster.nodes[device].fault = .drops { request in
                guard case .readObject(let read) = request, read.wanted == .body else { return false }
                cluster.nodes[primaries[0]].hasSlowDisk = true
                opened.devices.withLock { $0.append(device) }
                return device != primaries[0] && !othersWork
            }
        }
        #expect(await cluster.get("large") == .body(Self.large))
        #expect(
            opened.devices.withLock { $0 } == (othersWork ? [primaries[0], primaries[1]] : primaries + [primaries[0]]))
        cluster.heal()
        try await cluster.stop()
    }

    @Test func aDownloadReturnsToSourcesThatHaveFailedBefore() async throws {
        let cluster = try await cluster()
        try await putOnAllReplicas(in: cluster)
        for node in cluster.nodes { node.fault = .breaksAfterOnePiece }
        #expect(await cluster.get("large") == .body(Self.large))
        try await cluster.stop()
    }

    private final class Opened: Sendable {
        let devices = Mutex<[Int]>([])
    }
}
