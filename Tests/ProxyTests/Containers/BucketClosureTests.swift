import Daemon
import NIOCore
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

/// Writes that meet a bucket which has changed since it admitted them.
@Suite(.serialized) struct BucketClosureTests {
    private static func withDeletedBucket() async throws -> TestCluster {
        let cluster = try await TestCluster(skews: [0, -60 * 100_000, 60 * 100_000])
        #expect(await cluster.create().isStored)
        let closure = try await cluster.run { loop in try await BucketClosure(loop, cluster.container()).close() }
        #expect(closure != nil)
        #expect(await cluster.deleteContainer().isStored)
        return cluster
    }

    @Test func aLateWriteIsRemoved() async throws {
        let cluster = try await Self.withDeletedBucket()
        _ = await cluster.commits { #expect(await cluster.put("late", [1], proxy: 1).isStored) }
        #expect(await cluster.isThere() == false)
        try await cluster.sweepUploads()
        #expect(await cluster.get("late") == .missing)
        try await cluster.stop()
    }

    /// The head of a new bucket may have been lost with its disks.
    @Test func aWriteFromLongAfterTheDeletionIsKept() async throws {
        let cluster = try await Self.withDeletedBucket()
        #expect(await cluster.put("new", [1], proxy: 2).isStored)
        try await cluster.sweepUploads()
        #expect(await cluster.create().isStored)
        #expect(await cluster.list() == ["new"])
        #expect(await cluster.get("new") == .body([1]))
        try await cluster.stop()
    }

    @Test func aCreationOnOneReplicaIsCompletedBeforeItAdmitsAWrite() async throws {
        let cluster = try await Self.withDeletedBucket()
        let state = try #require(await cluster.admittingState())
        _ = await cluster.commits {
            for node in cluster.nodes.dropFirst() { node.fault = .refuses(.unreachable) }
            let table = cluster.container()
            let metadata = state.head.map { [TableHead.madeAnew(after: $0.deleted)] } ?? []
            let reply = try? await cluster.run { loop in
                let creation = UpdateTable(
                    table: table.address(0), timestamp: loop.timestamps.next(), creates: true,
                    account: table.account, container: table.container, policy: 0, metadata: metadata)
                return try await loop.replicas.reply(to: .updateTable(creation), from: 0)
            }
            #expect(reply != nil)
        }
        cluster.nodes[1].fault = nil
        #expect(await cluster.admittingState()?.isLive == true)
        cluster.heal()
        cluster.nodes[0].fault = .refuses(.unreachable)
        #expect(await cluster.isThere() == true)
        try await cluster.stop()
    }

    @Test func versioningOnOneReplicaIsCompletedBeforeItAdmitsAWrite() async throws {
        let cluster = try await TestCluster(formats: .current)
        #expect(await cluster.create().isStored)
        _ = await cluster.commits {
            let table = cluster.container()
            let reply = try? await cluster.run { loop in
                let change = UpdateTable(
                    table: table.address(0), timestamp: loop.timestamps.next(), creates: false,
                    account: table.account, container: table.container, policy: 0, metadata: [Self.versioning("True")])
                return try await loop.replicas.reply(to: .updateTable(change), from: 0)
            }
            #expect(reply != nil)
        }
        for silent in [2, 0] {
            cluster.heal()
            cluster.nodes[silent].fault = .refuses(.unreachable)
            #expect(await cluster.admittingState()?.head.map(Versioning.init) == .kept)
        }
        try await cluster.stop()
    }

    @Test func aWriteIsNotRetriedAboveWhatVersioningProtects() async throws {
        let cluster = try await TestCluster(skews: [0, 30 * 100_000], formats: .current)
        #expect(await cluster.create().isStored)
        let old = ContainerFacts(of: cluster.container().hash, head: try #require(await cluster.admittingState()?.head))
        #expect(await cluster.put("o", [1], proxy: 1).isStored)
        #expect(await cluster.create(metadata: [Self.versioning("True")]).isStored)
        let error = await #expect(throws: OperationError.self) {
            try await cluster.run { loop in try await loop.records.delete(cluster.target("o").admitted(by: old)) }
        }
        #expect(error?.failure != nil)
        #expect(await cluster.get("o") == .body([1]))
        try await cluster.stop()
    }

    @Test func objectLockOutweighsASuspension() throws {
        var head = TableHead(account: [1], container: [1], policy: 0, created: .never, put: .never)
        try head.merge(Self.versioning("False"), at: Timestamp(ticks: 2))
        #expect(Versioning(head) == .off)
        try head.merge(.init(name: S3Item.lock, value: LockConfiguration().stored), at: Timestamp(ticks: 1))
        #expect(Versioning(head) == .kept)
    }

    private static func versioning(_ value: String) -> ObjectHead.Header {
        ObjectHead.Header(name: Array("X-Versions-Enabled".utf8), value: Array(value.utf8))
    }
}

extension TestCluster {
    fileprivate func admittingState() async -> TableState? {
        try? await run { loop in try await BucketClosure(loop, self.container()).read() }
    }
}
